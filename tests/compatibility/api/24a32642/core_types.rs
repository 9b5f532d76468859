//! What 0.5.0 added to the types of `chatty-core` that `chatty-client` exposes.

use std::fmt::Debug;
use std::hash::Hash;

use chatty_client::chat::accounts::Secret;
use chatty_client::{
    AccountId, AppSetup, AppSurfaces, AuditAction, Reply, RoomId, ScheduledMessage, Shortcut,
    Typing,
};
use chatty_core::chat::features::admin::health::HealthWarnings;
use chatty_core::chat::features::apps::Gesture;
use chatty_core::chat::features::room::export_details::ExportDetails;
use chatty_core::chat::features::room::paging::PagingStatus;
use chatty_core::id::Slot;
use chatty_core::types::problem::Problem;
use chatty_core::types::push::{Ntfy, Subscription};
use chatty_view::{Fallback, NtfyStatus, OnCall, PagingProblem, PagingWebhook, Reach};

some_fields! {
    NtfyStatus { host: Option<String>, shows_text: bool, has_ended: bool }
}
implements! { NtfyStatus: Clone + Debug + Default + Eq + Send + Sync }

some_fields! {
    HealthWarnings { warnings: Vec<Problem> }
}
implements! { HealthWarnings: Clone + Debug + Default + Eq + Send + Sync }

some_fields! {
    AppSurfaces { has_home: bool, shortcuts: Vec<Shortcut> }
}
implements! { AppSurfaces: Clone + Debug + Default + Eq + Hash + Send + Sync }

some_variants! {
    Gesture { Control(value: u16), Submit, Close, CloseAll, }
}
implements! { Gesture: Clone + Copy + Debug + Eq + Hash + Send + Sync }

some_fields! {
    Shortcut { name: String, callback_id: String, is_for_message: bool }
}
implements! { Shortcut: Clone + Debug + Eq + Hash + Send + Sync }

some_fields! {
    AppSetup { surfaces: Option<AppSurfaces> }
}
const _: fn(Vec<String>, String) -> AppSetup = AppSetup::new;

some_fields! {
    ExportDetails { section: String }
}

some_fields! {
    OnCall { nick: String, reach: Reach }
}
implements! { OnCall: Clone + Debug + Eq + Send + Sync }

some_variants! {
    PagingProblem {
        NobodyReachable,
        Paused,
        RoomGone,
        GroupGone,
        OldKeys,
        Revoked,
    }
}
implements! { PagingProblem: Clone + Copy + Debug + Eq + Send + Sync }

some_fields! {
    PagingStatus {
        webhooks: Vec<PagingWebhook>,
        fallbacks: Vec<(String, Fallback)>,
        ntfy: NtfyStatus,
    }
}
implements! { PagingStatus: Clone + Debug + Default + Eq + Send + Sync }

some_fields! {
    PagingWebhook {
        id: String,
        name: String,
        creator: String,
        room: Option<String>,
        group: String,
        fallback: Option<Fallback>,
        members: Vec<OnCall>,
        fallback_members: Vec<OnCall>,
        open_alerts: u32,
        problem: Option<PagingProblem>,
    }
}
implements! { PagingWebhook: Clone + Debug + Eq + Send + Sync }

some_variants! {
    Reach {
        Ntfy,
        Push,
        Session,
        Nothing,
        Failing,
        Silenced,
        NotInRoom,
        NtfyEnded,
    }
}
implements! { Reach: Clone + Copy + Debug + Eq + Send + Sync }
const _: fn(Reach) -> bool = Reach::is_reachable;

some_fields! {
    Typing { status: Option<String> }
}
const _: fn(RoomId, AccountId, String) -> Typing = Typing::new;

some_fields! {
    Fallback { group: String, after_minutes: u8 }
}
implements! { Fallback: Clone + Debug + Eq + Hash + Send + Sync }

const _: fn(String, Option<AccountId>, Option<Reply>, bool, Option<Slot>) -> ScheduledMessage =
    ScheduledMessage::new;

some_fields! {
    Ntfy { url: Secret, token: Secret, shows_text: bool, language: String }
}
implements! { Ntfy: Clone + Debug + Eq + Send + Sync }
const _: fn(&str, &str, bool, String) -> Ntfy = Ntfy::pasted;

const _: fn(&Subscription) -> bool = Subscription::is_ntfy;
const _: fn(&Subscription) -> Option<Ntfy> = Subscription::ntfy;

some_variants! {
    AuditAction {
        RoomSectionChanged,
        PollClosed,
        ProviderRefused,
    }
}
