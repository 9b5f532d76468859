//! What 0.3.0 added to the types of `chatty-view` that `ViewSession` exposes.

use std::fmt::Debug;
use std::hash::Hash;

use chatty_core::types::id::{AccountId, RoomId};
use chatty_core::types::secret::Secret;
use chatty_view::{
    AccountAction, AccountFilter, AccountList, AccountState, Action, ActiveConversation,
    ActivityFilter, ActivityItem, ActivityKind, ActivityPanel, ActivityState, Alignment,
    AttentionAction, AuditItem, AuditLog, Author, ChatRole, ChatSetting, ChatSummary, ComposerMode,
    Conv, ConversationSummary, CustomEmoji, DeviceSummary, DirectoryRoom, DoNotDisturb, EntryId,
    Focus, IdentitySummary, LoginRefusal, LoginSummary, ManagedUser, MembershipChange, NewFactor,
    Notification, NotificationSettings, OfferedIdentity, PanelTab, PendingChange, PeopleAction,
    PeopleChange, PeopleSearch, PeopleState, Presence, Profile, ProfileStatus, ProviderAccount,
    PushState, Renewal, Request, RequestStatus, RestrictionKind, RoomAction, RoomPanel, RoomsState,
    SecurityAction, SecurityChange, SecurityState, SiteAway, Snapshot, TextSpan, Thread,
    ThreadPreview, TimelineEntry, Urgency,
};

use super::{FromJson, ToJson};

some_variants! {
    AccountAction {
        ClaimIdentity,
        DismissIdentityOffer,
        SetRestriction { room: RoomId, kind: RestrictionKind, value: String, on: bool },
        LoadSettings,
        ChangeSetting { key: String, value: Option<String>, is_confirmed: bool },
        LoadAccounts { query: String, filter: AccountFilter },
        LoadMoreAccounts,
        SetAdministrator(first: AccountId, second: bool),
        UnlinkProvider(value: AccountId),
        DeleteRoom(value: RoomId),
        LoadAudit { category: Option<String>, user: Option<AccountId> },
        LoadOlderAudit,
        Security(value: SecurityAction),
    }
}

some_fields! {
    AccountState {
        security: SecurityState,
        accounts: AccountList,
        audit: AuditLog,
        settings: Vec<ChatSetting>,
        setting_warning: Option<String>,
    }
}

some_fields! {
    DeviceSummary { app_name: Option<String> }
}

some_variants! {
    Action {
        TestPush,
        Request(value: Request),
        InThread(value: Box<Action>),
        Attention(value: AttentionAction),
        People(value: PeopleAction),
        Rooms(value: RoomAction),
    }
}

some_variants! {
    AccountFilter { All, Administrators, Suspended, }
}
implements! { AccountFilter: Clone + Copy + Debug + Default + Eq + Send + Sync }
const _: FromJson<AccountFilter> = serde_json::from_value;

some_fields! {
    AccountList { users: Vec<ManagedUser>, has_more: bool, status: RequestStatus }
}
implements! { AccountList: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<AccountList> = serde_json::to_string;

some_fields! {
    AuditItem {
        id: String,
        at_ms: u64,
        actor: Option<Author>,
        category: Option<String>,
        text: String,
        detail: String,
        until_ms: Option<u64>,
    }
}
implements! { AuditItem: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<AuditItem> = serde_json::to_string;

some_fields! {
    AuditLog { entries: Vec<AuditItem>, has_more: bool, is_partial: bool, status: RequestStatus }
}
implements! { AuditLog: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<AuditLog> = serde_json::to_string;

some_variants! {
    ChatRole { Member, Inviter, Administrator, Owner, }
}
implements! { ChatRole: Clone + Copy + Debug + Default + Eq + Send + Sync }
const _: ToJson<ChatRole> = serde_json::to_string;

some_fields! {
    ManagedUser {
        account: AccountId,
        nick: String,
        full_name: String,
        role: ChatRole,
        presence: Presence,
        is_guest: bool,
        is_linked: bool,
        is_provider_admin: bool,
        is_login_expired: bool,
        has_second_factor: bool,
        is_suspended: bool,
    }
}
implements! { ManagedUser: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<ManagedUser> = serde_json::to_string;

some_variants! {
    ActivityFilter { All, Unread, Mentions, Threads, Saved, }
}
implements! { ActivityFilter: Clone + Copy + Debug + Default + Eq + Send + Sync }
const _: ToJson<ActivityFilter> = serde_json::to_string;
const _: FromJson<ActivityFilter> = serde_json::from_value;

some_fields! {
    ActivityItem {
        id: String,
        kind: ActivityKind,
        title: String,
        link: String,
        conversation: Conv,
        name: String,
        author: Author,
        time_ms: u64,
        excerpt: Vec<TextSpan>,
        is_unread: bool,
        new_replies: u8,
    }
}
implements! { ActivityItem: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<ActivityItem> = serde_json::to_string;

some_variants! {
    ActivityKind { Urgent, Mention, RoomMention, Thread, Saved, }
}
implements! { ActivityKind: Clone + Copy + Debug + Default + Eq + Send + Sync }
const _: ToJson<ActivityKind> = serde_json::to_string;

some_fields! {
    ActivityPanel {
        filter: ActivityFilter,
        status: RequestStatus,
        items: Vec<ActivityItem>,
        has_more: bool,
        is_incomplete: bool,
    }
}
implements! { ActivityPanel: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<ActivityPanel> = serde_json::to_string;

some_fields! {
    ActivityState { unread: u32, panel: Option<ActivityPanel>, notifications: NotificationSettings }
}
implements! { ActivityState: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<ActivityState> = serde_json::to_string;

some_variants! {
    AttentionAction {
        Shown(value: Vec<EntryId>),
        OpenActivity(value: ActivityFilter),
        LoadMoreActivity,
        CloseActivity,
        OpenItem(value: String),
        DismissItem(value: String),
        MarkActivityRead,
        MarkConversationRead(value: Conv),
        MarkEverythingRead,
        MarkUnread(value: EntryId),
        SetSaved(first: EntryId, second: bool),
        SetFollowing(value: bool),
        SetAlsoSendToRoom(value: bool),
        JumpToLatestReply,
        SetUrgent(value: bool),
        Acknowledge(value: EntryId),
        RestrictRoomMentions(value: bool),
        SetDoNotDisturb(value: DoNotDisturb),
        SetQuietHours(value: Option<(u16, u16)>),
        SetRequiresAt(value: bool),
        SetSilencesUrgent(value: bool),
        SetTimeZone(first: String, second: Vec<(u64, i16)>),
    }
}
implements! { AttentionAction: Clone + Debug + Eq + Send + Sync }
const _: FromJson<AttentionAction> = serde_json::from_value;

some_variants! {
    DoNotDisturb {
        Off,
        On,
        Until(value: u64),
    }
}
implements! { DoNotDisturb: Clone + Copy + Debug + Default + Eq + Send + Sync }
const _: ToJson<DoNotDisturb> = serde_json::to_string;
const _: FromJson<DoNotDisturb> = serde_json::from_value;

some_fields! {
    NotificationSettings {
        do_not_disturb: DoNotDisturb,
        quiet_hours: Option<(u16, u16)>,
        time_zone: String,
        is_quiet: bool,
        requires_at: bool,
        silences_urgent: bool,
    }
}
implements! { NotificationSettings: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<NotificationSettings> = serde_json::to_string;

some_fields! {
    ThreadPreview { repliers: Vec<Author>, last_reply_ms: u64, new_replies: u8 }
}
implements! { ThreadPreview: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<ThreadPreview> = serde_json::to_string;

some_fields! {
    Urgency {
        acknowledged: Vec<Author>,
        waiting: Vec<Author>,
        needs_my_acknowledgement: bool,
        missing_sites: Vec<String>,
    }
}
implements! { Urgency: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<Urgency> = serde_json::to_string;

some_fields! {
    ActiveConversation {
        peer: Option<Profile>,
        is_draft_urgent: bool,
        restricts_room_mentions: bool,
        unread: u8,
        is_favourite: bool,
        is_archived: bool,
        group: Option<Vec<Author>>,
        can_add_people: bool,
        can_archive: bool,
        can_pin: bool,
        added_by: Option<Author>,
        add_offer: Vec<Author>,
        panel: Option<RoomPanel>,
    }
}

some_fields! {
    ConversationSummary {
        is_favourite: bool,
        is_archived: bool,
        group: Option<Vec<Author>>,
        can_add_people: bool,
        is_imported: bool,
        is_dormant: bool,
    }
}

some_fields! {
    DirectoryRoom { is_archived: bool, is_default: bool, can_be_default: bool }
}

some_variants! {
    Alignment { Start, Center, End, }
}
implements! { Alignment: Clone + Copy + Debug + Eq + Send + Sync }
const _: ToJson<Alignment> = serde_json::to_string;

some_variants! {
    PendingChange { Reaction, Edit, Deletion, }
}
implements! { PendingChange: Clone + Copy + Debug + Eq + Hash + Ord + Send + Sync }
const _: ToJson<PendingChange> = serde_json::to_string;

some_variants! {
    TextSpan {
        SourceCode { language: String, code: String },
        Table { columns: Vec<Alignment>, rows: Vec<Vec<Vec<TextSpan>>> },
    }
}

some_fields! {
    TimelineEntry {
        rich_text: Option<Vec<TextSpan>>,
        pending: Option<PendingChange>,
        thread: Option<ThreadPreview>,
        is_placeholder: bool,
        urgency: Option<Urgency>,
        is_saved: bool,
        is_pinned: bool,
        membership: Option<MembershipChange>,
        target: Option<Author>,
    }
}

some_fields! {
    IdentitySummary {
        full_name: String,
        email: String,
        is_deactivated: bool,
        invitations: Vec<String>,
    }
}

some_fields! {
    OfferedIdentity { nick: String, full_name: String, public_rooms: u32, private_rooms: u32 }
}
implements! { OfferedIdentity: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<OfferedIdentity> = serde_json::to_string;

some_fields! {
    ChatSummary { can_administer: bool }
}

some_fields! {
    Focus { is_first_unread: bool }
}

some_fields! {
    Thread {
        draft: String,
        draft_has_password: bool,
        composer_mode: Option<ComposerMode>,
        notes: Vec<TimelineEntry>,
        is_following: bool,
        also_sends_to_room: bool,
        focus: Option<Focus>,
        has_unloaded_newer: bool,
    }
}

some_fields! {
    CustomEmoji { name: String, image: String, can_remove: bool }
}
implements! { CustomEmoji: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<CustomEmoji> = serde_json::to_string;

some_variants! {
    PeopleAction {
        Show { accounts: Vec<String>, nicks: Vec<String> },
        Search(value: Vec<String>),
        SearchMore(value: String),
        Change(value: PeopleChange),
    }
}
implements! { PeopleAction: Clone + Debug + Eq + Send + Sync }
const _: FromJson<PeopleAction> = serde_json::from_value;

some_variants! {
    PeopleChange {
        UpdateProfile { name: Option<String>, title: Option<String>, time_zone: Option<String> },
        SetNick(value: String),
        SetStatus(value: Option<ProfileStatus>),
        SetPhoto(value: Option<Vec<u8>>),
        SetBlocked(first: AccountId, second: bool),
        AddEmoji(first: String, second: Vec<u8>),
        RemoveEmoji(value: String),
    }
}
implements! { PeopleChange: Clone + Debug + Eq + Send + Sync }
const _: FromJson<PeopleChange> = serde_json::from_value;

some_fields! {
    PeopleSearch { query: String, people: Vec<Profile>, has_more: bool, status: RequestStatus }
}
implements! { PeopleSearch: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<PeopleSearch> = serde_json::to_string;

some_fields! {
    PeopleState {
        is_supported: bool,
        me: Option<Profile>,
        profiles: Vec<Profile>,
        searches: Vec<PeopleSearch>,
        blocked: Vec<AccountId>,
        emoji: Vec<CustomEmoji>,
        image_ticket: Option<String>,
        change: RequestStatus,
    }
}
implements! { PeopleState: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<PeopleState> = serde_json::to_string;

some_fields! {
    Profile {
        account: AccountId,
        nick: String,
        name: String,
        title: String,
        time_zone: String,
        status: Option<ProfileStatus>,
        photo: Option<String>,
        is_name_ambiguous: bool,
        is_imported: bool,
        is_online: bool,
        is_deleted: bool,
    }
}
implements! { Profile: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<Profile> = serde_json::to_string;
const _: fn(&Profile) -> String = Profile::summary;

some_fields! {
    ProfileStatus { emoji: String, text: String, expires_ms: Option<u64> }
}
implements! { ProfileStatus: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<ProfileStatus> = serde_json::to_string;
const _: FromJson<ProfileStatus> = serde_json::from_value;

some_fields! {
    PushState { test: RequestStatus }
}

some_variants! {
    Request {
        SetNick(value: String),
        SetAway(value: Option<String>),
        Ignore(value: String),
        CreateGroup(value: Vec<String>),
        SetModerator(first: String, second: bool),
        SetReadOnly(first: String, second: bool),
        Kick { nick: String, reason: String },
        Ban { nick: String, duration_ms: u64, reason: String },
        SetTopic(value: String),
        ListPins,
        SetNotifyAll(value: bool),
        SetPrivate(value: bool),
        SetHidden(value: bool),
        SetModerated(value: bool),
        RenameRoom(value: String),
        DeleteRoom(value: String),
        ClaimOwnership(value: Secret),
        AcceptInvitation(value: Secret),
    }
}
implements! { Request: Clone + Debug + Eq + Send + Sync }
const _: FromJson<Request> = serde_json::from_value;

some_variants! {
    RestrictionKind { Key, Limit, TopicLock, Voice, BanMask, ExceptMask, InviteMask, }
}
implements! { RestrictionKind: Clone + Copy + Debug + Eq + Send + Sync }
const _: FromJson<RestrictionKind> = serde_json::from_value;

some_variants! {
    MembershipChange { Joined, Left, }
}
implements! { MembershipChange: Clone + Copy + Debug + Eq + Send + Sync }
const _: ToJson<MembershipChange> = serde_json::to_string;

some_variants! {
    PanelTab { Pins, Files, }
}
implements! { PanelTab: Clone + Copy + Debug + Default + Eq + Send + Sync }
const _: ToJson<PanelTab> = serde_json::to_string;
const _: FromJson<PanelTab> = serde_json::from_value;

some_variants! {
    RoomAction {
        AddPeople(first: RoomId, second: Vec<String>),
        AcceptAddOffer,
        DismissAddOffer,
        SetFavourite(first: Conv, second: bool),
        SetArchived(value: bool),
        SetDefault(first: RoomId, second: bool),
        OpenPanel(value: PanelTab),
        LoadMoreFiles,
        ClosePanel,
        Unpin(value: String),
        Preview(first: RoomId, second: String),
    }
}
implements! { RoomAction: Clone + Debug + Eq + Send + Sync }
const _: FromJson<RoomAction> = serde_json::from_value;

some_fields! {
    RoomPanel { tab: PanelTab, status: RequestStatus, entries: Vec<TimelineEntry>, has_more: bool }
}
implements! { RoomPanel: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<RoomPanel> = serde_json::to_string;

some_fields! {
    RoomsState { status: RequestStatus, defaults: Vec<RoomId> }
}
implements! { RoomsState: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<RoomsState> = serde_json::to_string;

some_variants! {
    LoginRefusal { CodeRequired, FactorRequired, NoAccount, }
}
implements! { LoginRefusal: Clone + Copy + Debug + Eq + Send + Sync }
const _: ToJson<LoginRefusal> = serde_json::to_string;

some_fields! {
    LoginSummary {
        name: String,
        has_password: bool,
        has_second_factor: bool,
        recovery_codes_left: u32,
        requires_second_factor: bool,
        provider: Option<String>,
        is_linked: bool,
    }
}
implements! { LoginSummary: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<LoginSummary> = serde_json::to_string;

some_fields! {
    NewFactor { key: Secret, uri: Secret, recovery_codes: Vec<Secret> }
}
implements! { NewFactor: Clone + Debug + Eq + Send + Sync }
const _: ToJson<NewFactor> = serde_json::to_string;

some_variants! {
    ProviderAccount { Existing, Current, Create, LinkGuest, }
}
implements! { ProviderAccount: Clone + Copy + Debug + Eq + Send + Sync }
const _: FromJson<ProviderAccount> = serde_json::from_value;

some_fields! {
    Renewal { provider: String, by_ms: u64, is_urgent: bool }
}
implements! { Renewal: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<Renewal> = serde_json::to_string;

some_variants! {
    SecurityAction {
        LogIn { name: String, password: Secret, code: Secret, change: Option<SecurityChange> },
        ProviderLogIn { proof: Secret, account: ProviderAccount },
        AwaitApproval(value: Secret),
        PrepareFactor { seed: Secret, name: String },
        FindDevice(value: String),
        ApproveDevice(value: String),
        CreateAppPassword(value: String),
        ForgetSecrets,
    }
}
implements! { SecurityAction: Clone + Debug + Eq + Send + Sync }
const _: FromJson<SecurityAction> = serde_json::from_value;

some_variants! {
    SecurityChange {
        Enrol { seed: Secret, code: Secret },
        RemoveFactor,
        LinkProvider(value: Secret),
    }
}
implements! { SecurityChange: Clone + Debug + Eq + Send + Sync }
const _: FromJson<SecurityChange> = serde_json::from_value;

some_fields! {
    SecurityState {
        status: Option<LoginSummary>,
        refusal: Option<LoginRefusal>,
        new_factor: Option<NewFactor>,
        approval_code: Option<String>,
        waiting_device: Option<String>,
        app_password: Option<Secret>,
    }
}
implements! { SecurityState: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<SecurityState> = serde_json::to_string;

some_fields! {
    ChatSetting {
        key: String,
        label: String,
        description: String,
        is_switch: bool,
        value: Option<String>,
        default: String,
        is_owner_only: bool,
    }
}
implements! { ChatSetting: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<ChatSetting> = serde_json::to_string;

some_fields! {
    Notification { link: Option<String>, is_urgent: bool, round: u8 }
}

some_fields! {
    SiteAway { name: String, since_ms: u64 }
}
implements! { SiteAway: Clone + Debug + Eq + Send + Sync }
const _: ToJson<SiteAway> = serde_json::to_string;

some_fields! {
    Snapshot {
        identity_offer: Option<OfferedIdentity>,
        renewal: Option<Renewal>,
        sites_away: Vec<SiteAway>,
        activity: Option<ActivityState>,
        rooms: RoomsState,
    }
}
const _: fn(Snapshot) -> Snapshot = Snapshot::with_member_names;
