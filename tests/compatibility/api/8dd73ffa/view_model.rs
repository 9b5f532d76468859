//! What 0.4.0 added to the types of `chatty-view` that `ViewSession` exposes.

use std::fmt::Debug;

use chatty_client::{AccountId, RoomId};
use chatty_core::types::secret::Secret;
use chatty_view::{
    AccountAction, AccountState, Action, ActiveConversation, ActivityItem, AppAction, AppButton,
    AppEntry, AppSummary, AppsState, AttentionAction, Author, CallAction, CallMedia, CallMember,
    CallOutcome, CallResponse, CallSummary, CallsState, ChatSummary, Click, ConversationId,
    ConversationSummary, DraftItem, EmailAction, EmailState, EntryId, ExternalTerms,
    IdentitySummary, LinkAction, ManagedUser, NotificationSettings, PagePreviewCard, PlanAction,
    PlansState, PollAction, PollOption, PollSummary, Profile, Quotation, ReminderItem,
    ReportAction, ReportRecipients, ReportSummary, ReportedMessage, ReportsState, Request,
    RequestStatus, ScheduledItem, Snapshot, TextSpan, TimelineEntry, UserGroupAction,
    UserGroupSummary, UserGroupsState,
};

use super::{FromJson, ToJson};

some_variants! {
    AccountAction {
        InviteExternal(first: RoomId, second: u32),
        SetExternal(first: AccountId, second: Option<ExternalTerms>),
        Email(value: EmailAction),
    }
}

some_fields! {
    AccountState {
        email_addresses: Vec<(AccountId, String)>,
        emailed_identities: usize,
    }
}

some_variants! {
    Action {
        Apps(value: AppAction),
        Plans(value: PlanAction),
        Poll(value: PollAction),
        Reports(value: ReportAction),
        Link(value: LinkAction),
        UserGroups(value: UserGroupAction),
        Call(value: CallAction),
    }
}

some_fields! {
    ManagedUser { external: Option<ExternalTerms> }
}

some_variants! {
    AppAction {
        Click(value: Click),
        ClickConfirmed(value: Click),
        Dismiss(value: EntryId),
        Load,
        Create(first: String, second: String, third: String),
        Change(first: AccountId, second: String, third: String),
        AddTo(first: AccountId, second: ConversationId),
        ReplaceTokens(value: AccountId),
        Remove(value: AccountId),
        Close,
    }
}
implements! { AppAction: Clone + Debug + Eq + Send + Sync }
const _: ToJson<AppAction> = serde_json::to_string;
const _: FromJson<AppAction> = serde_json::from_value;

some_fields! {
    AppEntry { is_private: bool, buttons: Vec<AppButton> }
}
implements! { AppEntry: Clone + Debug + Eq + Send + Sync }
const _: ToJson<AppEntry> = serde_json::to_string;

some_fields! {
    AppsState {
        apps: Option<Vec<AppSummary>>,
        status: RequestStatus,
        environment: Option<String>,
        draft_recipient: Option<String>,
    }
}
implements! { AppsState: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<AppsState> = serde_json::to_string;

implements! { Click: Clone + Copy + Debug + Eq + Send + Sync }
const _: ToJson<Click> = serde_json::to_string;
const _: FromJson<Click> = serde_json::from_value;

some_fields! {
    AppButton {
        label: String,
        is_primary: bool,
        is_dangerous: bool,
        question: Option<String>,
        click: Click,
    }
}
implements! { AppButton: Clone + Debug + Eq + Send + Sync }
const _: ToJson<AppButton> = serde_json::to_string;

some_fields! {
    AppSummary {
        account: AccountId,
        name: String,
        commands: String,
        url: String,
        responsible: String,
        is_own: bool,
        is_paused: bool,
        is_connected: bool,
        missed: u64,
        refusal: Option<(u64, String)>,
    }
}
implements! { AppSummary: Clone + Debug + Eq + Send + Sync }
const _: ToJson<AppSummary> = serde_json::to_string;

some_variants! {
    AttentionAction { SetWeekendQuietHours(value: Option<(u16, u16)>), }
}

some_fields! {
    ActivityItem { subject: Option<String> }
}

some_fields! {
    NotificationSettings {
        weekend_quiet_hours: Option<(u16, u16)>,
        quiet_until_ms: Option<u64>,
    }
}

some_variants! {
    CallAction {
        Join {
            conversation: ConversationId,
            origin: String,
            device: u32,
            media: CallMedia,
            attempt: u32,
            offer: String,
        },
        Test { attempt: u32, offer: String },
        Update {
            media: CallMedia,
            screen: Option<AccountId>,
            cameras: Vec<Option<AccountId>>,
            is_large: bool,
        },
        Leave,
        Decline(value: ConversationId),
        Open(value: String),
    }
}
implements! { CallAction: Clone + Debug + Eq + Send + Sync }
const _: FromJson<CallAction> = serde_json::from_value;

some_fields! {
    CallsState {
        is_enabled: bool,
        attachment: Option<u32>,
        calls: Vec<CallSummary>,
        connection: Option<CallResponse>,
    }
}
implements! { CallsState: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<CallsState> = serde_json::to_string;

some_fields! {
    CallMedia { has_voice: bool, has_camera: bool, has_screen: bool }
}
implements! { CallMedia: Clone + Copy + Debug + Default + Eq + Send + Sync }
const _: ToJson<CallMedia> = serde_json::to_string;
const _: FromJson<CallMedia> = serde_json::from_value;

some_fields! {
    CallSummary {
        conversation: ConversationId,
        started_ms: u64,
        rings_until_ms: Option<u64>,
        members: Vec<CallMember>,
        declined: Vec<AccountId>,
    }
}
implements! { CallSummary: Clone + Debug + Eq + Send + Sync }
const _: ToJson<CallSummary> = serde_json::to_string;

some_fields! {
    CallResponse { attempt: u32, outcome: CallOutcome }
}
implements! { CallResponse: Clone + Debug + Eq + Send + Sync }
const _: ToJson<CallResponse> = serde_json::to_string;

some_fields! {
    CallMember {
        user: Author,
        speaker: u32,
        can_speak: bool,
        media: CallMedia,
        is_lost: bool,
        site: Option<String>,
        lacks_video: bool,
        lacks_audio: bool,
    }
}
implements! { CallMember: Clone + Debug + Eq + Send + Sync }
const _: ToJson<CallMember> = serde_json::to_string;

some_variants! {
    CallOutcome { Answer(value: String), Failed, Ended(value: String), }
}
implements! { CallOutcome: Clone + Debug + Eq + Send + Sync }
const _: ToJson<CallOutcome> = serde_json::to_string;

some_fields! {
    ConversationSummary { full_name: Option<String> }
}

some_fields! {
    ActiveConversation { is_group_conversation: bool }
}

some_variants! {
    EmailAction {
        SetAddress { address: Option<String>, password: Secret, language: String },
        SetPreferences { sends_missed: bool, includes_text: bool, language: String },
        SendInvitation { addresses: Vec<String>, language: String },
        InviteIdentities { identities: Vec<AccountId>, language: String },
    }
}
implements! { EmailAction: Clone + Debug + Eq + Send + Sync }
const _: FromJson<EmailAction> = serde_json::from_value;

some_fields! {
    EmailState {
        address: Option<String>,
        pending: Option<String>,
        is_from_provider: bool,
        sends_missed: bool,
        includes_text: bool,
        language: String,
    }
}
implements! { EmailState: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<EmailState> = serde_json::to_string;

some_fields! {
    TimelineEntry {
        mentioned: Option<Vec<Author>>,
        app: Option<AppEntry>,
        poll: Option<PollSummary>,
        preview: Option<PagePreviewCard>,
        quotation: Option<Quotation>,
        groups: Option<Vec<String>>,
        reminder_ms: Option<u64>,
    }
}

some_fields! {
    ExternalTerms { ends_ms: Option<u64> }
}
implements! { ExternalTerms: Clone + Copy + Debug + Default + Eq + Send + Sync }
const _: ToJson<ExternalTerms> = serde_json::to_string;
const _: FromJson<ExternalTerms> = serde_json::from_value;

some_fields! {
    IdentitySummary { is_external: bool }
}

some_fields! {
    ChatSummary { external: Option<ExternalTerms> }
}

some_fields! {
    Profile { has_paused_notifications: bool, is_external: bool }
}

some_variants! {
    PlanAction {
        Load,
        Remind(first: String, second: Option<u64>),
        SendLater(value: u64),
        Replace(first: String, second: String, third: Option<u64>),
        Cancel(value: String),
    }
}
implements! { PlanAction: Clone + Debug + Eq + Send + Sync }
const _: ToJson<PlanAction> = serde_json::to_string;
const _: FromJson<PlanAction> = serde_json::from_value;

some_fields! {
    PlansState {
        reminders: Vec<ReminderItem>,
        scheduled: Vec<ScheduledItem>,
        drafts: Vec<DraftItem>,
        status: RequestStatus,
        may_still_be_sent: bool,
    }
}
implements! { PlansState: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<PlansState> = serde_json::to_string;

some_fields! {
    ReminderItem {
        at_ms: u64,
        is_due: bool,
        link: String,
        conversation: ConversationId,
        name: String,
        author: Author,
        time_ms: u64,
        text: String,
    }
}
implements! { ReminderItem: Clone + Debug + Eq + Send + Sync }
const _: ToJson<ReminderItem> = serde_json::to_string;

some_fields! {
    ScheduledItem {
        at_ms: u64,
        link: String,
        conversation: ConversationId,
        name: String,
        text: String,
        failure: Option<String>,
    }
}
implements! { ScheduledItem: Clone + Debug + Eq + Send + Sync }
const _: ToJson<ScheduledItem> = serde_json::to_string;

some_fields! {
    DraftItem {
        conversation: ConversationId,
        name: String,
        thread: Option<String>,
        text: String,
    }
}
implements! { DraftItem: Clone + Debug + Eq + Send + Sync }
const _: ToJson<DraftItem> = serde_json::to_string;

some_variants! {
    PollAction {
        Create(first: String, second: Vec<String>, third: bool),
        Toggle(first: EntryId, second: u8),
        Close(value: EntryId),
        ListVoters(value: EntryId),
    }
}
implements! { PollAction: Clone + Debug + Eq + Send + Sync }
const _: ToJson<PollAction> = serde_json::to_string;
const _: FromJson<PollAction> = serde_json::from_value;

some_fields! {
    PollSummary {
        question: Vec<TextSpan>,
        options: Vec<PollOption>,
        voters: u32,
        is_multiple: bool,
        is_closed: bool,
        can_vote: bool,
        can_close: bool,
    }
}
implements! { PollSummary: Clone + Debug + Eq + Send + Sync }
const _: ToJson<PollSummary> = serde_json::to_string;

some_fields! {
    PollOption { text: String, count: u32, is_mine: bool, voters: Vec<Author> }
}
implements! { PollOption: Clone + Debug + Eq + Send + Sync }
const _: ToJson<PollOption> = serde_json::to_string;

some_variants! {
    LinkAction {
        Load(value: String),
        Forward(first: ConversationId, second: String, third: String),
        RemovePreview(value: EntryId),
    }
}
implements! { LinkAction: Clone + Debug + Eq + Send + Sync }
const _: ToJson<LinkAction> = serde_json::to_string;
const _: FromJson<LinkAction> = serde_json::from_value;

some_fields! {
    PagePreviewCard {
        url: String,
        site: String,
        title: String,
        description: String,
        can_remove: bool,
    }
}
implements! { PagePreviewCard: Clone + Debug + Eq + Send + Sync }
const _: ToJson<PagePreviewCard> = serde_json::to_string;

some_fields! {
    Quotation {
        link: String,
        author: Option<Author>,
        room: Option<String>,
        time_ms: u64,
        text: Vec<TextSpan>,
    }
}
implements! { Quotation: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<Quotation> = serde_json::to_string;

some_variants! {
    ReportAction {
        Prepare(value: String),
        File(first: ReportRecipients, second: String),
        Delete(value: String),
        Kick(value: String),
        Suspend(value: String),
        Close(value: String),
    }
}
implements! { ReportAction: Clone + Debug + Eq + Send + Sync }
const _: ToJson<ReportAction> = serde_json::to_string;
const _: FromJson<ReportAction> = serde_json::from_value;

some_fields! {
    ReportsState {
        queue: Vec<ReportedMessage>,
        choices: Option<Vec<ReportRecipients>>,
        filing: RequestStatus,
    }
}
implements! { ReportsState: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<ReportsState> = serde_json::to_string;

some_variants! {
    ReportRecipients { Moderators, Administrators, Both, }
}
implements! { ReportRecipients: Clone + Copy + Debug + Eq + Send + Sync }
const _: ToJson<ReportRecipients> = serde_json::to_string;
const _: FromJson<ReportRecipients> = serde_json::from_value;

some_fields! {
    ReportedMessage {
        link: String,
        author: Author,
        room: Option<String>,
        reports: Vec<ReportSummary>,
        is_deleted: bool,
        can_open: bool,
        can_delete: bool,
        can_kick: bool,
        can_suspend: bool,
        failure: Option<String>,
    }
}
implements! { ReportedMessage: Clone + Debug + Eq + Send + Sync }
const _: ToJson<ReportedMessage> = serde_json::to_string;

some_fields! {
    ReportSummary { reporter: Author, time_ms: u64, reason: String, text: String }
}
implements! { ReportSummary: Clone + Debug + Eq + Send + Sync }
const _: ToJson<ReportSummary> = serde_json::to_string;

some_variants! {
    Request { OpenGroup(value: Vec<String>), }
}

some_fields! {
    Snapshot {
        calls: CallsState,
        apps: AppsState,
        plans: Option<PlansState>,
        reports: Option<ReportsState>,
        email: Option<EmailState>,
        user_groups: UserGroupsState,
    }
}

some_variants! {
    UserGroupAction {
        Load,
        Set(first: String, second: Vec<String>, third: Option<Vec<String>>),
        Remove(value: String),
    }
}
implements! { UserGroupAction: Clone + Debug + Eq + Send + Sync }
const _: ToJson<UserGroupAction> = serde_json::to_string;
const _: FromJson<UserGroupAction> = serde_json::from_value;

some_fields! {
    UserGroupsState {
        names: Vec<(String, u8)>,
        groups: Option<Vec<UserGroupSummary>>,
        status: RequestStatus,
    }
}
implements! { UserGroupsState: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<UserGroupsState> = serde_json::to_string;

some_fields! {
    UserGroupSummary { name: String, members: Vec<Author>, editors: Vec<Author> }
}
implements! { UserGroupSummary: Clone + Debug + Eq + Send + Sync }
const _: ToJson<UserGroupSummary> = serde_json::to_string;
