//! The types of `chatty-view` that `ViewSession` exposes in 0.2.0.

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use chatty_client::RoomRestrictions;
use chatty_core::chat::features::account::devices::Device;
use chatty_core::chat::features::account::reset::PasswordReset;
use chatty_core::chat::features::admin::census::{Place, Resident};
use chatty_core::chat::features::admin::chat_name::ChatInfo;
use chatty_core::chat::features::doors::RoomRules;
use chatty_core::chat::features::members::member_list::Person;
use chatty_core::event::Rank;
use chatty_core::session::RoomInfo;
use chatty_core::types::file::Attachment;
use chatty_core::types::id::{AccountId, DeviceId, Mid, RoomId, Slot};
use chatty_core::types::problem::Problem;
use chatty_core::types::secret::Secret;
use chatty_core::types::text::Span;
use chatty_view::released::{Act, Affair, Look, Sees};
use chatty_view::{
    AccountAction, AccountState, Action, ActiveConversation, Author, ChatSummary, ComposerMode,
    ConnectionState, Conv, ConversationSummary, CredentialList, CredentialSummary, DeliveryState,
    Destination, DeviceSummary, Directory, DirectoryRoom, EntryId, EntryKind, FileMessage,
    FileStatus, FileSummary, Focus, HistoryState, IdentitySummary, InvitationSummary, Member,
    MemberList, MessageStatus, NewCredential, Notification, PreparedFile, Presence, PushState,
    Quote, ReactionSummary, ReadOnlyStatus, RequestStatus, ResetSummary, Role, RoomSummary,
    SearchMatch, SearchState, ServerProblem, ServerStatus, Snapshot, TextSpan, Thread,
    TimelineEntry, Upload, UploadCheck, UploadId, UploadReport, UserSummary, Viewport, Visibility,
};

use super::{FromJson, ToJson};

implements! { Destination: Copy + Debug + Eq + Send + Sync }

some_variants! {
    AccountAction {
        Register(first: String, second: Secret),
        LogIn(first: String, second: Secret),
        ChangePassword(first: Secret, second: Secret),
        ResetPassword(first: Secret, second: Secret),
        CreateResetLink(value: AccountId),
        RevokeDevice(value: DeviceId),
        Invite(first: Option<RoomId>, second: u32),
        RevokeInvitation(value: String),
        RevokeAllInvitations,
        LoadInvitations,
        SetChatName(value: String),
        Suspend(first: AccountId, second: String),
        Unsuspend(value: AccountId),
        ReleaseName(value: AccountId),
        DeleteAccount { account: Option<AccountId>, messages: bool },
        SetClusterRole(first: AccountId, second: Role),
        AppointModerator(first: RoomId, second: AccountId),
        CreateRoom { name: String, is_private: bool },
        LoadReadOnly { room: RoomId, account: AccountId },
        LoadDirectory,
        LoadAccount,
        LoadUsers,
        LoadRooms,
        LoadRestrictions(value: RoomId),
        Restrict(first: RoomId, second: String),
        LoadCredentials(value: Option<RoomId>),
        CreateCredential(first: Option<RoomId>, second: String),
        RevokeCredential(first: Option<RoomId>, second: String),
        LoadIdentities,
        AssignIdentity(first: AccountId, second: Option<AccountId>),
    }
}
implements! { AccountAction: Clone + Debug + Eq + From<Affair> + Send + Sync }
const _: FromJson<AccountAction> = serde_json::from_value;

some_fields! {
    AccountState {
        status: RequestStatus,
        devices: Vec<DeviceSummary>,
        resets: Vec<ResetSummary>,
        reset_links: Vec<Secret>,
        is_guest: bool,
        is_owner: bool,
        links: Vec<Secret>,
        created_invitation: Option<InvitationSummary>,
        invitations: Vec<InvitationSummary>,
        users: Vec<UserSummary>,
        rooms: Vec<RoomSummary>,
        directory: Directory,
        read_only: Option<ReadOnlyStatus>,
        restrictions: Option<RoomRestrictions>,
        credentials: Option<CredentialList>,
        new_credential: Option<NewCredential>,
        identities: Vec<IdentitySummary>,
    }
}
implements! { AccountState: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<AccountState> = serde_json::to_string;

some_fields! {
    DeviceSummary { id: DeviceId, name: String, since_ms: u64, is_current: bool }
}
implements! { DeviceSummary: Clone + Debug + Default + Eq + From<Device> + Send + Sync }
const _: ToJson<DeviceSummary> = serde_json::to_string;

some_fields! {
    ReadOnlyStatus { room: RoomId, account: AccountId, is_read_only: bool }
}
implements! { ReadOnlyStatus: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<ReadOnlyStatus> = serde_json::to_string;

some_variants! {
    RequestStatus {
        Idle,
        Pending,
        LoggingIn,
        Done,
        Failed(value: String),
    }
}
implements! { RequestStatus: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<RequestStatus> = serde_json::to_string;

some_fields! {
    ResetSummary { by: String, at_ms: u64 }
}
implements! { ResetSummary: Clone + Debug + Default + Eq + From<PasswordReset> + Send + Sync }
const _: ToJson<ResetSummary> = serde_json::to_string;

some_fields! {
    RoomSummary { id: RoomId, name: String, members: u32, moderators: u32 }
}
implements! { RoomSummary: Clone + Debug + Default + Eq + From<Place> + Send + Sync }
const _: ToJson<RoomSummary> = serde_json::to_string;

some_fields! {
    UserSummary {
        account: AccountId,
        nick: String,
        is_registered: bool,
        presence: Presence,
        rooms: u32,
        role: Role,
        suspended: Option<String>,
    }
}
implements! { UserSummary: Clone + Debug + Default + Eq + From<Resident> + Send + Sync }
const _: ToJson<UserSummary> = serde_json::to_string;

some_variants! {
    Action {
        SetDraft(value: String),
        Submit,
        SubmitConfirmed,
        RunCommand(value: String),
        Account(value: AccountAction),
        Open(value: Conv),
        OpenByName(value: String),
        NextUnread,
        Leave(value: Conv),
        Mute(value: Conv),
        Unmute(value: Conv),
        LoadPushKey,
        SubscribePush(first: Secret, second: Secret, third: Secret),
        UnsubscribePush(value: Secret),
        MarkRead(value: EntryId),
        LoadOlder,
        LoadFirstUnread,
        Retry(value: EntryId),
        Dismiss(value: EntryId),
        StartEdit(value: EntryId),
        StartEditLast,
        StartReply(value: EntryId),
        CancelComposerMode,
        Edit(first: EntryId, second: String),
        Reply(first: EntryId, second: String),
        DeleteMessage(value: EntryId),
        ToggleReaction(first: EntryId, second: String),
        Pin(value: EntryId),
        OpenThread(value: EntryId),
        CloseThread,
        LoadOlderReplies,
        ReplyInThread(value: String),
        SubmitInThread,
        Typing,
        OpenMessage(value: String),
        ShowLink(value: EntryId),
        JumpToLatest,
        Search(value: String),
        SearchMore,
        CloseSearch,
        SetUtcOffset(value: i32),
        CheckUpload(value: u64),
        SendFile(value: FileMessage),
        ResumeUpload(first: String, second: PreparedFile),
        ReportUpload(first: UploadId, second: UploadReport),
        RetryUpload(value: UploadId),
        CancelUpload(value: UploadId),
        Quit,
    }
}
implements! { Action: Clone + Debug + Eq + From<Act> + Send + Sync }
const _: FromJson<Action> = serde_json::from_value;

some_fields! {
    Viewport { count: usize, last: Option<EntryId> }
}
implements! { Viewport: Copy + Debug + Default + Eq + From<Look> + Send + Sync }
const _: FromJson<Viewport> = serde_json::from_value;
const _: fn(usize, Option<EntryId>) -> Viewport = Viewport::new;

some_variants! {
    Visibility {
        Visible,
        Hidden,
    }
}
implements! { Visibility: Copy + Debug + Eq + From<Sees> + Send + Sync }

some_fields! {
    Author { account: AccountId, nick: String, is_me: bool, tag: Option<&'static str> }
}
implements! { Author: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<Author> = serde_json::to_string;
const _: fn(&Author) -> String = Author::label;

some_fields! {
    ActiveConversation {
        id: Conv,
        name: String,
        is_private: bool,
        rules: Vec<&'static str>,
        role: Option<Role>,
        topic: String,
        pins: u16,
        entries: Vec<TimelineEntry>,
        history: HistoryState,
        newer: usize,
        has_unloaded_newer: bool,
        focus: Option<Focus>,
        thread: Option<Thread>,
        typing: Vec<String>,
        first_unread: Option<EntryId>,
        has_unread_above: bool,
        members: MemberList,
        draft: String,
        composer_mode: Option<ComposerMode>,
        draft_has_password: bool,
        read_only_reason: Option<String>,
        is_draft_pending: bool,
        notifies_all: bool,
    }
}
implements! { ActiveConversation: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<ActiveConversation> = serde_json::to_string;

implements! { Conv: Default }
const _: ToJson<Conv> = serde_json::to_string;
const _: FromJson<Conv> = serde_json::from_value;

some_fields! {
    ConversationSummary {
        id: Conv,
        name: String,
        is_private: bool,
        unread: u8,
        mentions: u8,
        is_new: bool,
        is_muted: bool,
        is_active: bool,
        has_draft: bool,
    }
}
implements! { ConversationSummary: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<ConversationSummary> = serde_json::to_string;

some_variants! {
    HistoryState {
        Loaded,
        Unloaded,
        Loading,
        Complete,
    }
}
implements! { HistoryState: Copy + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<HistoryState> = serde_json::to_string;

some_fields! {
    Member { account: AccountId, nick: String, role: Role, presence: Presence }
}
implements! { Member: Clone + Debug + Default + Eq + From<Person> + Send + Sync }
const _: ToJson<Member> = serde_json::to_string;

some_fields! {
    MemberList { total: u32, online: u32, people: Vec<Member> }
}
implements! { MemberList: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<MemberList> = serde_json::to_string;

some_variants! {
    Presence {
        Online,
        Away { since_ms: u64, reason: String },
        Offline { since_ms: u64 },
    }
}
implements! { Presence: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<Presence> = serde_json::to_string;

some_variants! {
    Role {
        Member,
        Moderator,
        Founder,
    }
}
implements! { Role: Copy + Debug + Default + Eq + From<Rank> + Send + Sync }
const _: ToJson<Role> = serde_json::to_string;
const _: FromJson<Role> = serde_json::from_value;

some_fields! {
    CredentialList { room: Option<RoomId>, items: Vec<CredentialSummary> }
}
implements! { CredentialList: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<CredentialList> = serde_json::to_string;

some_fields! {
    CredentialSummary {
        id: String,
        name: String,
        creator: Option<String>,
        created_ms: u64,
        is_paused: bool,
    }
}
implements! { CredentialSummary: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<CredentialSummary> = serde_json::to_string;

some_fields! {
    NewCredential {
        room: Option<RoomId>,
        id: String,
        secrets: Vec<Secret>,
        warning: Option<String>,
    }
}
implements! { NewCredential: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<NewCredential> = serde_json::to_string;

some_fields! {
    Directory { rooms: Vec<DirectoryRoom>, status: RequestStatus }
}
implements! { Directory: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<Directory> = serde_json::to_string;

some_fields! {
    DirectoryRoom { id: RoomId, name: String, topic: String, members: u32 }
}
implements! { DirectoryRoom: Clone + Debug + Default + Eq + From<RoomInfo> + Send + Sync }
const _: ToJson<DirectoryRoom> = serde_json::to_string;

some_variants! {
    DeliveryState {
        Sending,
        Stored,
        Replicated,
        Rejected(value: String),
        Unconfirmed(value: String),
    }
}
implements! { DeliveryState: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<DeliveryState> = serde_json::to_string;

implements! { EntryId: Default }
const _: ToJson<EntryId> = serde_json::to_string;
const _: FromJson<EntryId> = serde_json::from_value;

some_variants! {
    EntryKind {
        Message,
        Emote,
        Notice,
        Event,
        Info,
        Error,
    }
}
implements! { EntryKind: Copy + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<EntryKind> = serde_json::to_string;

some_variants! {
    TextSpan {
        Text(value: String),
        Link(value: String),
        Mention(value: String),
        Highlight(value: String),
        Code(value: String),
        CodeBlock(value: String),
        Bold(value: Vec<TextSpan>),
        Italic(value: Vec<TextSpan>),
        Strikethrough(value: Vec<TextSpan>),
        LabelledLink { label: Vec<TextSpan>, url: String },
        BlockQuote(value: Vec<TextSpan>),
        List { start: Option<u32>, items: Vec<Vec<TextSpan>> },
    }
}
implements! { TextSpan: Clone + Debug + Eq + From<Span> + Send + Sync }
const _: ToJson<TextSpan> = serde_json::to_string;
const _: fn(&TextSpan) -> bool = TextSpan::is_block;
const _: fn(&[TextSpan]) -> String = TextSpan::plain_text;
const _: fn(&TextSpan) -> String = TextSpan::to_plain;

some_fields! {
    TimelineEntry {
        id: EntryId,
        kind: EntryKind,
        author: Option<Author>,
        time_ms: u64,
        text: Vec<TextSpan>,
        delivery: DeliveryState,
        mentions_me: bool,
        is_first_unread: bool,
        mid: Option<Mid>,
        link: Option<String>,
        is_edited: bool,
        quote: Option<Quote>,
        reactions: Vec<ReactionSummary>,
        reply_count: u32,
        can_edit: bool,
        can_delete: bool,
        can_react: bool,
        can_reply: bool,
        file: Option<FileSummary>,
    }
}
implements! { TimelineEntry: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<TimelineEntry> = serde_json::to_string;
const _: fn(&TimelineEntry) -> String = TimelineEntry::plain_text;

some_fields! {
    FileMessage { conversation: Conv, in_thread: bool, file: PreparedFile, caption: String }
}
implements! { FileMessage: Clone + Debug + Default + Eq + Send + Sync }
const _: FromJson<FileMessage> = serde_json::from_value;

some_variants! {
    FileStatus {
        Unknown,
        Incomplete,
        Uploading,
        Stored,
        Replicated,
    }
}
implements! { FileStatus: Copy + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<FileStatus> = serde_json::to_string;

some_fields! {
    FileSummary {
        name: String,
        size: u64,
        size_text: String,
        media_type: String,
        hash: String,
        dimensions: Option<(u32, u32)>,
        has_thumbnail: bool,
        ticket: Option<String>,
        state: FileStatus,
        upload: Option<Upload>,
    }
}
implements! { FileSummary: Clone + Debug + Eq + Send + Sync }
const _: ToJson<FileSummary> = serde_json::to_string;
const _: fn(Arc<Attachment>) -> FileSummary = FileSummary::new;
const _: fn(&FileSummary) -> &Attachment = FileSummary::attachment;

some_fields! {
    PreparedFile {
        name: String,
        size: u64,
        head: Vec<u8>,
        hash: String,
        dimensions: Option<(u32, u32)>,
        thumbnail: Option<(u32, String)>,
    }
}
implements! { PreparedFile: Clone + Debug + Default + Eq + Send + Sync }
const _: FromJson<PreparedFile> = serde_json::from_value;

some_fields! {
    Upload {
        id: UploadId,
        name: String,
        size: u64,
        hash: String,
        link: Option<String>,
        ticket: Option<String>,
        sent_bytes: u64,
        error: Option<String>,
    }
}
implements! { Upload: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<Upload> = serde_json::to_string;

some_fields! {
    UploadCheck { size: u64, status: RequestStatus }
}
implements! { UploadCheck: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<UploadCheck> = serde_json::to_string;

const _: fn(u64) -> UploadId = UploadId;
implements! { UploadId: Copy + Debug + Default + Ord + Send + Sync }
const _: ToJson<UploadId> = serde_json::to_string;
const _: FromJson<UploadId> = serde_json::from_value;

some_variants! {
    UploadReport {
        Progress(value: u64),
        Failed(value: String),
        Replicated,
    }
}
implements! { UploadReport: Clone + Debug + Eq + Send + Sync }
const _: FromJson<UploadReport> = serde_json::from_value;

some_fields! {
    IdentitySummary {
        id: AccountId,
        name: String,
        source: String,
        source_id: String,
        is_bot: bool,
        holder: Option<String>,
        public_rooms: u32,
        private_rooms: u32,
    }
}
implements! { IdentitySummary: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<IdentitySummary> = serde_json::to_string;

some_fields! {
    ChatSummary { name: Option<String>, is_owner: bool, can_invite: bool }
}
implements! { ChatSummary: Clone + Debug + Default + Eq + From<ChatInfo> + Send + Sync }
const _: ToJson<ChatSummary> = serde_json::to_string;

some_fields! {
    InvitationSummary {
        id: String,
        creator: String,
        has_room: bool,
        room: Option<String>,
        expires_ms: u64,
        people: u32,
        used: u32,
        admits_newcomers: bool,
    }
}
implements! { InvitationSummary: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<InvitationSummary> = serde_json::to_string;

some_variants! {
    ComposerMode {
        Edit(value: EntryId),
        Reply(value: Quote),
    }
}
implements! { ComposerMode: Clone + Debug + Eq + Send + Sync }
const _: ToJson<ComposerMode> = serde_json::to_string;

some_fields! {
    Focus { entry: EntryId, serial: u64 }
}
implements! { Focus: Copy + Debug + Default + Eq + Send + Sync }
const _: ToJson<Focus> = serde_json::to_string;

some_variants! {
    MessageStatus {
        Loading,
        Loaded,
        Deleted,
        Unavailable,
    }
}
implements! { MessageStatus: Copy + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<MessageStatus> = serde_json::to_string;

some_fields! {
    Quote { state: MessageStatus, author: Option<Author>, text: String, link: String }
}
implements! { Quote: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<Quote> = serde_json::to_string;

some_fields! {
    ReactionSummary { emoji: String, count: u32, is_mine: bool, names: Vec<String> }
}
implements! { ReactionSummary: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<ReactionSummary> = serde_json::to_string;

some_fields! {
    Thread {
        root: Option<TimelineEntry>,
        root_status: MessageStatus,
        replies: Vec<TimelineEntry>,
        history: HistoryState,
    }
}
implements! { Thread: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<Thread> = serde_json::to_string;

some_fields! {
    PushState { key: Option<String>, account: Option<AccountId>, status: RequestStatus }
}
implements! { PushState: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<PushState> = serde_json::to_string;

some_fields! {
    RoomRestrictions {
        room: RoomId,
        rules: RoomRules,
        key: Option<String>,
        limit: Option<u32>,
        is_topic_locked: bool,
        voiced: Vec<String>,
        ban_masks: Vec<String>,
        except_masks: Vec<String>,
        invite_masks: Vec<String>,
    }
}
implements! { RoomRestrictions: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<RoomRestrictions> = serde_json::to_string;
const _: fn(&RoomRestrictions) -> Vec<String> = RoomRestrictions::lines;

some_fields! {
    SearchMatch {
        link: String,
        conversation: Conv,
        name: String,
        author: Author,
        time_ms: u64,
        excerpt: Vec<TextSpan>,
    }
}
implements! { SearchMatch: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<SearchMatch> = serde_json::to_string;

some_fields! {
    SearchState {
        query: String,
        status: RequestStatus,
        hits: Vec<SearchMatch>,
        has_more: bool,
        is_incomplete: bool,
    }
}
implements! { SearchState: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<SearchState> = serde_json::to_string;

some_variants! {
    ConnectionState {
        Connected,
        Connecting { elapsed_ms: u64, errors: Vec<String> },
        Closed(value: String),
    }
}
implements! { ConnectionState: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<ConnectionState> = serde_json::to_string;

some_fields! {
    Notification { conversation: Conv, name: String, author: String, text: String, time_ms: u64 }
}
implements! { Notification: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<Notification> = serde_json::to_string;

some_fields! {
    ServerProblem { summary: String, action: String }
}
implements! { ServerProblem: Clone + Debug + Default + Eq + From<Problem> + Send + Sync }
const _: ToJson<ServerProblem> = serde_json::to_string;

some_fields! {
    ServerStatus { name: Slot, is_up: bool, is_current: bool }
}
implements! { ServerStatus: Clone + Debug + Eq + Send + Sync }
const _: ToJson<ServerStatus> = serde_json::to_string;
const _: fn(Slot, bool, bool) -> ServerStatus = ServerStatus::new;

some_fields! {
    Snapshot {
        me: String,
        chat: ChatSummary,
        offers_password: bool,
        connection: ConnectionState,
        servers: Vec<ServerStatus>,
        problems: Vec<ServerProblem>,
        conversations: Vec<ConversationSummary>,
        active: Option<ActiveConversation>,
        search: Option<SearchState>,
        clock_ms: u64,
        push: PushState,
        uploads: Vec<Upload>,
        upload_checks: Vec<UploadCheck>,
    }
}
implements! { Snapshot: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<Snapshot> = serde_json::to_string;
