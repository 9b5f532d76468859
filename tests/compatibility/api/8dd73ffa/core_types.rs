//! What 0.4.0 added to the types of `chatty-core` that `chatty-client` exposes.

use std::fmt::Debug;
use std::hash::Hash;

use chatty_client::chat::accounts::WrongCodes;
use chatty_client::{
    AccountId, Annotations, AppCredentials, AppDetails, AppInfo, AppSetup, Attention, AuditAction,
    Edit, NotSent, Reaction, Reply, Scheduled, ScheduledMessage, UserGroup, UserProfile,
};
use chatty_core::chat::features::room::export_details::ExportDetails;
use chatty_core::types::attention::GroupMention;
use chatty_core::types::button::{Button, ButtonStyle};
use chatty_core::types::event::Identity;
use chatty_core::types::id::Slot;
use chatty_core::types::mentioned::MentionedUsers;
use chatty_core::types::message::MessageDetails;
use chatty_core::types::note::{Notes, PagePreview};
use chatty_core::types::secret::Secret;

some_fields! {
    WrongCodes { at_ms: u64 }
}
implements! { WrongCodes: Clone + Copy + Debug + Eq + Send + Sync }
const _: fn(WrongCodes) -> String = |this| this.to_text().into();

some_fields! {
    AppCredentials {
        app: AccountId,
        api_url: String,
        bot_token: Secret,
        app_token: Secret,
        signing_secret: Secret,
    }
}
implements! { AppCredentials: Clone + Debug + Eq + Send + Sync }
const _: fn(&AppCredentials) -> String = AppCredentials::environment;

some_fields! {
    AppDetails {
        responsible: String,
        is_own: bool,
        url: String,
        is_paused: bool,
        is_connected: bool,
        missed: u64,
        refusal: Option<(u64, String)>,
    }
}
implements! { AppDetails: Clone + Debug + Default + Eq + Send + Sync }

some_fields! {
    AppInfo {
        app: AccountId,
        name: String,
        commands: Vec<String>,
        details: Option<AppDetails>,
    }
}
implements! { AppInfo: Clone + Debug + Eq + Send + Sync }

some_fields! {
    AppSetup { commands: Vec<String>, url: String }
}
implements! { AppSetup: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: fn(&str, &str) -> AppSetup = AppSetup::parse;

some_fields! {
    UserGroup {
        name: String,
        members: Vec<(AccountId, String)>,
        editors: Vec<(AccountId, String)>,
    }
}
implements! { UserGroup: Clone + Debug + Eq + Send + Sync }

some_fields! {
    UserProfile { pause_ms: Option<(u64, u64)>, is_external: bool }
}

some_fields! {
    ExportDetails { restrictions: (bool, bool) }
}
const _: fn(&ExportDetails, &str) -> Option<String> = ExportDetails::warning;

some_fields! {
    Scheduled {
        message: Identity,
        name: String,
        content: ScheduledMessage,
        failure: Option<NotSent>,
    }
}
implements! { Scheduled: Clone + Debug + Eq + Send + Sync }

some_fields! {
    Attention { groups: Vec<GroupMention> }
}
const _: fn(&Attention, AccountId, fn(AccountId) -> bool) -> bool = Attention::awaits;

some_fields! {
    GroupMention { name: String, any_of: Vec<AccountId> }
}
implements! { GroupMention: Clone + Debug + Eq + Hash + Send + Sync }

some_fields! {
    Button {
        label: String,
        style: ButtonStyle,
        question: String,
        block_id: String,
        action_id: String,
        value: String,
        is_legacy: bool,
    }
}
implements! { Button: Clone + Debug + Default + Eq + Hash + Send + Sync }

some_variants! {
    ButtonStyle { Plain, Primary, Danger, }
}
implements! { ButtonStyle: Clone + Copy + Debug + Default + Eq + Hash + Send + Sync }

implements! { MentionedUsers: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: fn(Vec<(String, AccountId)>) -> MentionedUsers = MentionedUsers::new;
const _: fn(&MentionedUsers) -> bool = MentionedUsers::is_recorded;
const _: fn(&MentionedUsers) -> Vec<(&str, AccountId)> = |this| this.iter().collect();
const _: fn(&MentionedUsers, &str) -> Option<AccountId> = MentionedUsers::account;

some_fields! {
    Edit { mentioned: MentionedUsers, buttons: Vec<Button> }
}

some_fields! {
    Annotations { notes: Notes }
}

some_fields! {
    MessageDetails { mentioned: MentionedUsers, buttons: Vec<Button> }
}
const _: fn(&MessageDetails, AccountId) -> bool = MessageDetails::is_acknowledged_by;

some_fields! {
    Notes {
        votes: Vec<Reaction>,
        voters: u32,
        is_closed: bool,
        preview: Option<Box<PagePreview>>,
    }
}
implements! { Notes: Clone + Debug + Default + Eq + Hash + Send + Sync }

some_fields! {
    PagePreview { link: String, site: String, title: String, description: String }
}
implements! { PagePreview: Clone + Debug + Eq + Hash + Send + Sync }

some_variants! {
    NotSent { Refused, TooManyMentions, LoggedOut, Late, }
}
implements! { NotSent: Clone + Copy + Debug + Eq + Ord + Hash + Send + Sync }
const _: fn(NotSent) -> &'static str = NotSent::code;
const _: fn(NotSent) -> String = |this| this.text().into();

some_fields! {
    ScheduledMessage {
        text: String,
        to: Option<AccountId>,
        reply: Option<Reply>,
        is_thread_only: bool,
        site: Option<Slot>,
    }
}
implements! { ScheduledMessage: Clone + Debug + Eq + Hash + Send + Sync }

some_variants! {
    AuditAction {
        VoiceGiven,
        VoiceRemoved,
        MadeExternal,
        MadeFullMember,
        ReactionCleared,
        EmojiRemoved,
        PasswordSet,
        EmailChanged,
        NameReleased,
        ExternalInvitationCreated,
        UserAdmitted,
        UserAdded,
        AppCreated,
        AppChanged,
        AppTokensReplaced,
        AppRemoved,
        UserGroupChanged,
        UserGroupRemoved,
        PurgeStarted,
    }
}
