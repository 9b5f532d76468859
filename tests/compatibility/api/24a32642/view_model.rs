//! What 0.5.0 added to the types of `chatty-view` that `ViewSession` exposes.

use std::fmt::Debug;
use std::hash::Hash;

use chatty_client::chat::accounts::Secret;
use chatty_client::{AccountId, Mid, RoomId, Shortcut};
use chatty_core::chat::features::apps::Gesture;
use chatty_view::{
    AccountAction, Action, AlertCard, AlertState, AppAction, AppBlock, AppControl, AppEntry,
    AppForm, AppHome, AppLauncher, AppPart, AppSummary, AppSurface, AppsState, AttentionAction,
    Author, CallEnding, CallsState, Capability, ConversationId, ConversationSummary, EmailState,
    EntryId, FailedAction, Fallback, FileSummary, Member, Notification, NtfyStatus, PagingAction,
    PagingState, PagingWebhook, PendingChange, PlanAction, PollOption, PromptAction, PromptsState,
    Quotation, ReportAction, ReportedMessage, RequestStatus, RoomAction, ScheduledItem, Snapshot,
    TextSpan, TimelineEntry,
};

use super::{FromJson, ToJson};

some_variants! {
    AccountAction {
        CreatePagingWebhook(first: RoomId, second: String, third: String),
    }
}

some_variants! {
    Action {
        SetCovered(value: bool),
        Paging(value: PagingAction),
        Prompt(value: PromptAction),
    }
}

some_variants! {
    AppBlock {
        Header(value: String),
        Section { text: Vec<TextSpan>, fields: Vec<Vec<TextSpan>>, accessory: Option<AppControl> },
        Context(value: Vec<TextSpan>),
        Divider,
        Actions(value: Vec<AppControl>),
        Input { label: String, hint: String, control: AppControl },
        Unsupported(value: String),
    }
}
implements! { AppBlock: Clone + Debug + Eq + Send + Sync }
const _: ToJson<AppBlock> = serde_json::to_string;

// The types of `kind` and `choices` are not part of the public API.
some_fields! {
    AppControl {
        index: u16,
        key: String,
        kind: _,
        label: String,
        choices: _,
        initial: Vec<String>,
        min: String,
        max: String,
        is_primary: bool,
        is_dangerous: bool,
        question: String,
        accept_label: String,
        decline_label: String,
        url: String,
        is_required: bool,
        is_reported: bool,
        error: Option<String>,
    }
}
implements! { AppControl: Clone + Debug + Eq + Send + Sync }
const _: ToJson<AppControl> = serde_json::to_string;

some_fields! {
    AppForm {
        id: String,
        surface: AppSurface,
        app: Author,
        title: String,
        submit: String,
        close: String,
        parts: Vec<AppPart>,
        is_submitting: bool,
        error: Option<String>,
    }
}
implements! { AppForm: Clone + Debug + Eq + Send + Sync }
const _: ToJson<AppForm> = serde_json::to_string;

some_fields! {
    AppHome {
        app: Author,
        surface: AppSurface,
        parts: Option<Vec<AppPart>>,
        error: Option<String>,
    }
}
implements! { AppHome: Clone + Debug + Eq + Send + Sync }
const _: ToJson<AppHome> = serde_json::to_string;

some_fields! {
    AppLauncher { app: Author, has_home: bool, shortcuts: Vec<Shortcut> }
}
implements! { AppLauncher: Clone + Debug + Eq + Send + Sync }
const _: ToJson<AppLauncher> = serde_json::to_string;

some_fields! {
    AppPart { bar: Option<String>, blocks: Vec<AppBlock> }
}
implements! { AppPart: Clone + Debug + Eq + Send + Sync }
const _: ToJson<AppPart> = serde_json::to_string;

some_variants! {
    AppSurface {
        Entry(first: EntryId, second: Option<Mid>),
        Form(value: u64),
        Home(value: u64),
    }
}
implements! { AppSurface: Clone + Copy + Debug + Eq + Send + Sync }
const _: ToJson<AppSurface> = serde_json::to_string;
const _: FromJson<AppSurface> = serde_json::from_value;

some_variants! {
    AppAction {
        Use(first: AppSurface, second: Gesture, third: Vec<Vec<String>>),
        Shortcut(first: AccountId, second: String, third: Option<EntryId>),
        OpenHome(value: AccountId),
        CloseHome,
        Refresh,
    }
}

some_fields! {
    AppEntry {
        parts: Option<Vec<AppPart>>,
        surface: Option<AppSurface>,
        text: Option<Vec<TextSpan>>,
    }
}

some_fields! {
    AppSummary { limitation: Option<String> }
}

some_fields! {
    AppsState {
        forms: Vec<AppForm>,
        home: Option<AppHome>,
        launchers: Vec<AppLauncher>,
        statuses: Vec<(String, String)>,
    }
}

some_variants! {
    AttentionAction {
        PreviewUnread(value: Vec<ConversationId>),
        RefreshUnread,
    }
}

some_fields! {
    Author { is_external: bool }
}
const _: fn(&Author) -> Option<&'static str> = Author::shown_tag;

some_variants! {
    CallEnding { Unanswered, Declined, Lasted(value: u32), }
}
implements! { CallEnding: Clone + Copy + Debug + Eq + Hash + Send + Sync }
const _: ToJson<CallEnding> = serde_json::to_string;

some_fields! {
    CallsState { lacks_cameras: bool, lacks_screen: bool }
}

some_fields! {
    ConversationSummary {
        section: String,
        external_members: Option<(Author, u32)>,
    }
}

some_fields! {
    Member { tag: Option<&'static str>, is_external: bool }
}

some_fields! {
    EmailState { refused: Vec<String> }
}

some_variants! {
    PendingChange { Vote, Reminder, }
}

some_fields! {
    TimelineEntry {
        summary: Option<String>,
        is_call: bool,
        call_ending: Option<CallEnding>,
        alert: Option<Box<AlertCard>>,
    }
}

some_fields! {
    AlertCard {
        state: AlertState,
        title: String,
        description: String,
        labels: Vec<String>,
        source: String,
        runbook: String,
        started_ms: u64,
        lasted_ms: Option<u64>,
        group: String,
        paged: Vec<Author>,
        escalation: Option<(String, u64)>,
        skipped_group: bool,
        is_unpaged: bool,
        pages_until_ms: u64,
        is_last_of_several: bool,
    }
}
implements! { AlertCard: Clone + Debug + Eq + Send + Sync }
const _: ToJson<AlertCard> = serde_json::to_string;

some_variants! {
    AlertState { Firing, Acknowledged, Resolved, }
}
implements! { AlertState: Clone + Copy + Debug + Eq + Send + Sync }
const _: ToJson<AlertState> = serde_json::to_string;

some_variants! {
    PagingAction {
        Load,
        SetFallback(first: String, second: Option<Fallback>),
        Revoke(value: String),
        SetNtfy { url: Secret, token: Secret, shows_text: bool, language: String },
        RemoveNtfy,
        Test,
        AcknowledgeAll,
    }
}
implements! { PagingAction: Clone + Debug + Eq + Send + Sync }
const _: ToJson<PagingAction> = serde_json::to_string;
const _: FromJson<PagingAction> = serde_json::from_value;

some_fields! {
    PagingState {
        webhooks: Vec<PagingWebhook>,
        fallbacks: Vec<(String, Fallback)>,
        ntfy: NtfyStatus,
        status: RequestStatus,
    }
}
implements! { PagingState: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<PagingState> = serde_json::to_string;

some_variants! {
    PlanAction { OpenThreadDraft(first: ConversationId, second: String), }
}

some_fields! {
    ScheduledItem { warning: Option<String> }
}

some_fields! {
    PollOption { spans: Vec<TextSpan> }
}

some_fields! {
    FailedAction {
        id: u32,
        title: String,
        reason: String,
        can_retry: bool,
        conversation: Option<ConversationId>,
    }
}
implements! { FailedAction: Clone + Debug + Eq + Hash + Send + Sync }
const _: ToJson<FailedAction> = serde_json::to_string;

some_variants! {
    PromptAction { Confirm, Cancel, Retry(value: u32), Dismiss(value: u32), }
}
implements! { PromptAction: Clone + Copy + Debug + Eq + Send + Sync }
const _: FromJson<PromptAction> = serde_json::from_value;

some_fields! {
    PromptsState {
        failures: Vec<FailedAction>,
        question: Option<String>,
        has_unconfirmed: bool,
        has_unsent_text: bool,
    }
}
implements! { PromptsState: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<PromptsState> = serde_json::to_string;

some_fields! {
    Quotation {
        file: Option<FileSummary>,
        is_forward: bool,
        placeholder: Option<String>,
        url: Option<String>,
    }
}
const _: fn(&Quotation) -> Option<String> = Quotation::plain_text;

some_variants! {
    ReportAction { PassOn(value: String), }
}

some_fields! {
    ReportedMessage { is_returned: bool, can_pass_on: bool }
}

some_variants! {
    RoomAction { SetSection(value: String), }
}

some_fields! {
    Notification { account: Option<AccountId> }
}

some_fields! {
    Snapshot {
        paging: PagingState,
        prompts: PromptsState,
        unread: Vec<(ConversationId, Vec<TimelineEntry>)>,
        requires_invitation: bool,
        are_files_off: bool,
    }
}

some_variants! {
    Capability {
        Activity,
        Profiles,
        Calls,
        Apps,
        Plans,
        Reports,
        Quotations,
        Shortcodes,
    }
}
implements! { Capability: Clone + Copy + Debug + Eq + Send + Sync }
