//! Every public module of 0.3.0, with its main items.

#![allow(unused_imports)]

use chatty_archive::images::{Kind as _, Preview as _};
use chatty_archive::record::{
    Emoji as _, File as _, Header as _, Message as _, Reaction as _, Record as _, Room as _,
    RoomKind as _, Timestamp as _, User as _,
};
use chatty_archive::slack::payload_text as _;
use chatty_archive::{
    Archive as _, Catalog as _, Download as _, Error as _, ExportSummary as _, Format as _,
    Limits as _, Messages as _, NewFile as _, Options as _, STILL_ERASING as _, Selection as _,
    Tally as _, Timestamp as _, Writer as _, source_of as _,
};
use chatty_client::activity::{Activity as _, DetailedMessage as _, MessageChange as _};
use chatty_client::chat::accounts::{
    Device as _, PasswordReset as _, ResetLink as _, Secret as _, Whose as _, taken_name as _,
    this_device as _,
};
use chatty_client::chat::logins::{
    AppPassword as _, Credentials as _, FactorSetup as _, LoginChange as _, LoginStatus as _,
    new_second_factor as _,
};
use chatty_client::chat::{
    ActivityEntries as _, ActivityEntry as _, Chat as _, ConnectError as _, DetailedHistory as _,
    Events as _, History as _, Left as _, Options as _, SearchMatch as _, SearchMatches as _,
    Start as _, State as _, parse_emoji as _, seed as _,
};
use chatty_client::cluster::{Cluster as _, ClusterError as _, unbroken as _};
use chatty_client::driver::{
    Door as _, Driver as _, Machine as _, Opening as _, Sockets as _, Step as _, Streams as _,
};
use chatty_client::events::{Event as _, Happening as _, Message as _, What as _};
use chatty_client::front_end::{Face as _, News as _};
use chatty_client::identity::{
    Found as _, IdentityAt as _, IdentityError as _, IdentityFile as _, Kept as _, Minting as _,
    default_nick as _, known_nick as _, nick_in as _,
};
use chatty_client::outbox::{OutboxAt as _, OutboxError as _, OutboxFile as _, parse as _};
use chatty_client::query::{
    FullStatus as _, Route as _, full_status as _, health as _, identity_offer as _, status as _,
    status_with_files as _, verify as _, verify_by as _,
};
use chatty_client::sanitize::{json as _, one_line as _, rfc3339 as _};
use chatty_client::session::{Update as _, ViewSession as _};
use chatty_client::transfer::{
    FileServers as _, Progress as _, Source as _, TransferFailure as _, Uploaded as _,
};
use chatty_client::{
    AccountFilter as _, AccountId as _, AccountInfo as _, AccountPage as _, Activity as _,
    ActivityEntries as _, ActivityEntry as _, ActivityFilter as _, ActivityKind as _,
    Annotations as _, ApiToken as _, ApiTokenId as _, Attached as _, Attachment as _,
    Attention as _, AuditAction as _, AuditCategory as _, AuditEntry as _, AuditPage as _,
    Chat as _, ChatRole as _, Cluster as _, ClusterError as _, Code as _, ConnectError as _,
    CreatedApiToken as _, DetailedHistory as _, DetailedMessage as _, Dimensions as _, Direct as _,
    Edit as _, Event as _, Events as _, Extras as _, Failure as _, Happening as _, History as _,
    IdentityAt as _, Left as _, Level as _, ListAccounts as _, LostWhy as _, MarkAllRead as _,
    Message as _, MessageAction as _, MessageChange as _, MessageId as _, MessageRef as _,
    MessageState as _, MessageUpdate as _, MessagesStale as _, Mid as _, Mode as _, Options as _,
    OutboxAt as _, OutboxError as _, Reaction as _, ReadAuditLog as _, Rejoin as _, Reply as _,
    RoomId as _, RoomMention as _, RoomRestrictions as _, Search as _, SearchMatch as _,
    SearchMatches as _, Start as _, Target as _, Ticket as _, Typing as _, UpdateCause as _,
    UpdateProfile as _, UserProfile as _, UserStatus as _, What as _, Why as _, parse_emoji as _,
};
use chatty_core::bugs as _;
use chatty_core::chat::access::{AccessLevel as _, Permission as _};
use chatty_core::chat::features::account::api_tokens::{
    ApiToken as _, ApiTokenId as _, ApiTokenList as _, CreateApiToken as _, CreatedApiToken as _,
    ListApiTokens as _, RevokeApiToken as _,
};
use chatty_core::chat::features::account::app_passwords::{
    AppPassword as _, CreateAppPassword as _,
};
use chatty_core::chat::features::account::approval::{
    ApproveDevice as _, AwaitApproval as _, FindApproval as _, WaitingDevice as _,
};
use chatty_core::chat::features::account::certificate::{AddCertificate as _, Fingerprint as _};
use chatty_core::chat::features::account::check_name::CheckName as _;
use chatty_core::chat::features::account::delete::DeleteAccount as _;
use chatty_core::chat::features::account::devices::{
    Device as _, DeviceList as _, ListDevices as _, RevokeDevice as _, Whose as _,
};
use chatty_core::chat::features::account::favourites::{Favourites as _, SetFavourite as _};
use chatty_core::chat::features::account::gateway::{
    Quit as _, StartGateway as _, Synchronize as _,
};
use chatty_core::chat::features::account::login::{
    GetLoginStatus as _, LoggedIn as _, Login as _, LoginChange as _, LoginStatus as _,
    LoginWithCode as _,
};
use chatty_core::chat::features::account::notifications::{
    Alert as _, NotificationPreferences as _, SetNotificationPreferences as _, TimeZone as _,
};
use chatty_core::chat::features::account::password::ChangePassword as _;
use chatty_core::chat::features::account::positions::{
    Cursor as _, GetCursor as _, ReadTime as _, ReadTimeChanged as _, ReadTimes as _,
    ReplayEnd as _, SaveCursor as _,
};
use chatty_core::chat::features::account::provider::{
    AccountChoice as _, ProviderIdentity as _, ProviderLogin as _, UnlinkProvider as _,
};
use chatty_core::chat::features::account::push::{
    GetPushKey as _, NotifyAllRooms as _, PushKey as _, SetNotifyAll as _, SubscribePush as _,
    TestPush as _, UnsubscribePush as _,
};
use chatty_core::chat::features::account::register::RegisterAccount as _;
use chatty_core::chat::features::account::reset::{
    ListResetLinks as _, MakeResetLink as _, PasswordReset as _, PasswordResets as _,
    ResetLink as _, ResetLinkInfo as _, ResetPassword as _, ResetTarget as _, RevokeResetLink as _,
};
use chatty_core::chat::features::account::second_factor::FactorSetup as _;
use chatty_core::chat::features::account::settings::{
    ChangeSetting as _, Setting as _, Settings as _, Switch as _,
};
use chatty_core::chat::features::admin::account_list::{
    AccountFilter as _, AccountInfo as _, AccountPage as _, ChatRole as _, ListAccounts as _,
    LoginMethod as _,
};
use chatty_core::chat::features::admin::administrators::{
    AdministratorStatus as _, SetAdministrator as _,
};
use chatty_core::chat::features::admin::appoint::Appoint as _;
use chatty_core::chat::features::admin::audit::{
    AuditAction as _, AuditCategory as _, AuditEntry as _, AuditPage as _, AuditUser as _,
    ReadAuditLog as _,
};
use chatty_core::chat::features::admin::census::{
    CensusPage as _, GetCensus as _, Kind as _, Place as _, Resident as _, Seen as _,
};
use chatty_core::chat::features::admin::chat_name::{
    ChatInfo as _, GetChatInfo as _, SetChatName as _,
};
use chatty_core::chat::features::admin::cluster_settings::{
    ClusterSettingList as _, ErasureWarning as _, ListClusterSettings as _, SetClusterSetting as _,
    SettingInfo as _,
};
use chatty_core::chat::features::admin::file_status::FileStatus as _;
use chatty_core::chat::features::admin::free_name::FreeName as _;
use chatty_core::chat::features::admin::health::{GetHealth as _, HealthReport as _};
use chatty_core::chat::features::admin::identities::{
    AssignIdentity as _, IdentityContact as _, IdentityDetails as _, IdentityList as _,
    IdentityProfile as _, ImportedIdentity as _, ListIdentities as _, OwnIdentities as _,
};
use chatty_core::chat::features::admin::offline::OfflinePolicy as _;
use chatty_core::chat::features::admin::owner::ClaimOwnership as _;
use chatty_core::chat::features::admin::roster::{GetRoster as _, ServerRoster as _};
use chatty_core::chat::features::admin::server_list::{
    ServerReachability as _, ServersUpdate as _,
};
use chatty_core::chat::features::admin::sites::{
    LinkDetails as _, NetworkStatus as _, SitesUpdate as _,
};
use chatty_core::chat::features::admin::suspend::{Suspend as _, Term as _};
use chatty_core::chat::features::admin::tcp_addresses::TcpAddresses as _;
use chatty_core::chat::features::durability::{ChangeStatus as _, WatchChange as _};
use chatty_core::chat::features::invite::{
    ClaimIdentity as _, CreatedInvitation as _, GetIdentityOffer as _, IdentityOffer as _,
    InvitationId as _, InvitationInfo as _, InvitationIs as _, InvitationList as _, Invite as _,
    InviteIdentities as _, LinkPreview as _, ListInvitations as _, PersonalInvitation as _,
    PersonalInvitations as _, RevokeInvitations as _, UseInvitation as _,
};
use chatty_core::chat::features::members::activity::{
    RoomEntered as _, UserChange as _, UserChanged as _, WatchNicks as _,
};
use chatty_core::chat::features::members::authors::FindAuthors as _;
use chatty_core::chat::features::members::away::SetAway as _;
use chatty_core::chat::features::members::lookup::{
    CountUsers as _, FindUsers as _, FoundUser as _, Privileges as _, User as _, UserCounts as _,
    UserList as _,
};
use chatty_core::chat::features::members::member_list::{
    MembersUpdate as _, Person as _, State as _, WatchMembers as _,
};
use chatty_core::chat::features::members::profile::{Profile as _, SetProfile as _};
use chatty_core::chat::features::moderation::admit::AdmitUser as _;
use chatty_core::chat::features::moderation::ban::{Ban as _, BanAction as _};
use chatty_core::chat::features::moderation::quiet::{
    GetReadOnly as _, ReadOnlyStatus as _, SetReadOnly as _,
};
use chatty_core::chat::features::moderation::removed::{Rejoin as _, Removed as _};
use chatty_core::chat::features::moderation::transfer::TransferRoom as _;
use chatty_core::chat::features::profiles::{
    AddEmoji as _, CustomEmoji as _, DirectoryPosition as _, EmojiList as _, GetImageTicket as _,
    GetProfiles as _, ImageData as _, ImageId as _, ImageSubject as _, ImageTicket as _,
    PeoplePage as _, ProfileList as _, ReadImage as _, RemoveEmoji as _, SearchPeople as _,
    SetPhoto as _, UpdateProfile as _, UserProfile as _, UserStatus as _, WatchEmoji as _,
};
use chatty_core::chat::features::refusal_detail::RefusalDetail as _;
use chatty_core::chat::features::room::add::{
    AddMember as _, AddedBy as _, FindMentionedOutsiders as _, MentionedOutsiders as _,
};
use chatty_core::chat::features::room::archive::{ArchiveStatus as _, SetArchived as _};
use chatty_core::chat::features::room::defaults::{DefaultRooms as _, SetDefaultRoom as _};
use chatty_core::chat::features::room::directory::{
    DirectoryMarks as _, ListAllRooms as _, ListRooms as _,
};
use chatty_core::chat::features::room::entry::{
    InviteUser as _, InvitedRooms as _, JoinRoom as _, ListInvitedRooms as _, UserInvited as _,
};
use chatty_core::chat::features::room::export::{
    ExportStep as _, NextExportStep as _, RoomOutline as _,
};
use chatty_core::chat::features::room::export_details::{
    ExportDetails as _, ExportedUser as _, GetExportDetails as _,
};
use chatty_core::chat::features::room::group::{CreateGroup as _, GroupMembers as _};
use chatty_core::chat::features::room::imported_direct::{
    DirectState as _, ImportedDirect as _, ReadDirectHistory as _,
};
use chatty_core::chat::features::room::leave::LeaveRoom as _;
use chatty_core::chat::features::room::modes::{
    GetRoomModes as _, MaskEntry as _, MaskList as _, ModeChanged as _, RoomMode as _,
    RoomModes as _, SetRoomMode as _, TopicDetails as _,
};
use chatty_core::chat::features::room::naming::{
    DeleteRoom as _, FindRoom as _, MakeRoom as _, RenameRoom as _,
};
use chatty_core::chat::features::room::policy::{
    Door as _, Listing as _, RoomDetails as _, RoomRelation as _, RoomRules as _, SetRoom as _,
    Writers as _,
};
use chatty_core::chat::features::room::room_mentions::{
    RoomMentionRule as _, SetRoomMentions as _,
};
use chatty_core::chat::features::room::webhooks::{
    CreateWebhook as _, CreatedWebhook as _, ListWebhooks as _, PostUrgentWebhook as _,
    PostWebhook as _, RetryIds as _, RevokeWebhook as _, WebhookInfo as _, WebhookList as _,
};
use chatty_core::chat::features::text_code::TextCode as _;
use chatty_core::chat::features::timeline::activity::{
    ActivityFilter as _, ActivityItem as _, ActivityKind as _, ActivityPage as _,
    ActivityUpdate as _, GetThreads as _, ListActivity as _, MarkedUnread as _, RoomActivity as _,
    ThreadSummaries as _, ThreadSummary as _, UnreadItem as _, WatchActivity as _,
};
use chatty_core::chat::features::timeline::annotations::{
    ClearReaction as _, DeleteMessage as _, EditMessage as _, MessagesStale as _, React as _,
};
use chatty_core::chat::features::timeline::conversations::{
    Conversation as _, ConversationKind as _, ConversationsUpdate as _, FollowAccount as _,
    LastMessage as _, ReadUpto as _,
};
use chatty_core::chat::features::timeline::file_list::{FileList as _, ListFiles as _};
use chatty_core::chat::features::timeline::files::{
    CheckUpload as _, FileAccess as _, FileTickets as _, GetFileTickets as _, SendFile as _,
};
use chatty_core::chat::features::timeline::flags::{
    FlagChange as _, MarkAllRead as _, MarkPosition as _, SetFlags as _,
};
use chatty_core::chat::features::timeline::latest::ReadLatest as _;
use chatty_core::chat::features::timeline::pins::{
    ListPins as _, Pin as _, PinCount as _, PinnedMessages as _, Place as _,
};
use chatty_core::chat::features::timeline::read_messages::{ReadMessages as _, Selection as _};
use chatty_core::chat::features::timeline::replies::SendReply as _;
use chatty_core::chat::features::timeline::search::{
    Search as _, SearchHit as _, SearchResults as _,
};
use chatty_core::chat::features::timeline::signals::{
    SendSignal as _, Signal as _, SignalReceived as _,
};
use chatty_core::chat::features::timeline::tagged::SendTagged as _;
use chatty_core::chat::features::timeline::typing::{StartTyping as _, Typing as _};
use chatty_core::chat::features::timeline::urgent::{
    GetMissingSites as _, MissingSites as _, SendMessage as _,
};
use chatty_core::chat::features::user_ref::UserRef as _;
use chatty_core::chat::features::{
    Close as _, Effect as _, Feature as _, History as _, Keep as _, Kick as _, LegacyRequest as _,
    ListRooms as _, Mark as _, Nick as _, Numbered as _, Open as _, Role as _, Tell as _,
    Topic as _, TopicLine as _, Who as _,
};
use chatty_core::chat::imported_messages::{
    ImportReport as _, ImportedMessage as _, MessagePlan as _, Unrepaired as _,
};
use chatty_core::chat::presence::Presence as _;
use chatty_core::chat::push::rank_score as _;
use chatty_core::chat::push::reminders::{INTERVAL_MS as _, LAST_ROUND as _, LATE_MAX_MS as _};
use chatty_core::chat::room_import::{
    ImportError as _, ImportPreview as _, ImportedRoom as _, ImportedRoomKind as _,
    ImportedUser as _, RoomOutcome as _,
};
use chatty_core::chat::rooms::{Applied as _, NameResolution as _, Rooms as _};
use chatty_core::client::{
    Answer as _, Ask as _, Attached as _, Client as _, ClientEvent as _, Command as _, Config as _,
    Conn as _, Failure as _, Input as _, Journal as _, LostWhy as _, MessageState as _, Note as _,
    Output as _, Refusals as _, Roam as _, Ticket as _, Timing as _, Waiting as _,
};
use chatty_core::config::{
    Config as _, Feeds as _, InitialPush as _, Limits as _, LinkKind as _, LinkReliability as _,
    Members as _, Mesh as _, ServerIdentity as _, Timing as _,
};
use chatty_core::event::{
    Besides as _, Body as _, Boot as _, Change as _, Direct as _, Event as _, Floor as _,
    Identity as _, Join as _, Keep as _, Kick as _, Leave as _, Mark as _, Merge as _, Msg as _,
    Nick as _, Rank as _, Retention as _, Role as _, RoomCreate as _, Topic as _,
};
use chatty_core::id::{
    AccountId as _, ClusterId as _, DeviceId as _, EventId as _, Generation as _, LinkId as _,
    Log as _, Mid as _, Origin as _, PersistToken as _, ReadToken as _, RequestId as _,
    RoomId as _, ServerId as _, SessionId as _, Slot as _,
};
use chatty_core::io::{
    ClientSource as _, GuestPolicy as _, Input as _, Output as _, PasswordDone as _,
    PasswordWork as _, Peer as _, Severity as _, Standing as _,
};
use chatty_core::node::DateConfirmation as _;
use chatty_core::node::broadcast::{
    Broadcast as _, BroadcastStats as _, Redundancy as _, Restarts as _, Timer as _,
};
use chatty_core::node::clock::{Clock as _, Fence as _};
use chatty_core::node::files::{FileLedger as _, FileTotals as _, WantedFile as _};
use chatty_core::node::health::{Health as _, HealthAction as _};
use chatty_core::node::import_log::ImportLog as _;
use chatty_core::node::membership::{
    Candidate as _, Greeting as _, MarkedFiles as _, MemberStatus as _, Membership as _,
    Progress as _, RosterChange as _,
};
use chatty_core::node::observation::{Observation as _, PeerObservation as _};
use chatty_core::node::setting_table::{Setting as _, SettingValues as _};
use chatty_core::node::settings::{ClusterSettings as _, PeerSettings as _, Settings as _};
use chatty_core::node::sites::{LinkRecords as _, Traffic as _};
use chatty_core::replica::{
    DrainStatus as _, ImportBlocked as _, ImportedState as _, Replica as _, StateOutcome as _,
};
use chatty_core::rng::Rng as _;
use chatty_core::session::{
    Asked as _, Attach as _, CloseMode as _, ClosedWhy as _, Code as _, Direct as _, Fact as _,
    Gap as _, Item as _, Level as _, Line as _, LinkReport as _, LinkState as _, LinkStatus as _,
    Mode as _, Moved as _, Moving as _, Named as _, Opened as _, OpenedRoom as _, Page as _,
    Participant as _, Participants as _, Plain as _, Pong as _, Refused as _, Replicated as _,
    Report as _, Request as _, RoomClosed as _, RoomDigest as _, RoomInfo as _, RoomList as _,
    RoomOpened as _, RoomReport as _, Send as _, Sent as _, ServerAddr as _, ServerReport as _,
    ServerState as _, Shown as _, Status as _, Target as _, TokenBytes as _, TopicIs as _,
    Verified as _, Welcome as _, Why as _,
};
use chatty_core::store::activity::{
    ActivityFilter as _, ActivityKind as _, ActivityQuery as _, ActivityRecord as _, Detail as _,
    FoundActivity as _, FoundItem as _, FoundThread as _, Membership as _,
};
use chatty_core::store::annotations::{
    AnnotationReader as _, AnnotationRecord as _, StoredReaction as _,
};
use chatty_core::store::audit::{AuditQuery as _, FoundRecords as _};
use chatty_core::store::deleted_accounts::is_discarded as _;
use chatty_core::store::expiring::Expiring as _;
use chatty_core::store::files::{FileLookup as _, FileRow as _};
use chatty_core::store::imports::ImportOutcome as _;
use chatty_core::store::redact::Redactor as _;
use chatty_core::store::register::{Membership as _, Register as _, RegisterKey as _};
use chatty_core::store::salvage::DamagedState as _;
use chatty_core::store::scrub::{
    ChecksumMismatch as _, RoomPosition as _, ScrubPosition as _, ScrubStep as _,
};
use chatty_core::store::search::{CurrentMessages as _, Found as _, SearchQuery as _};
use chatty_core::store::{
    Batch as _, ChainVerifier as _, Committed as _, Compacted as _, Compaction as _, Entry as _,
    EraseProgress as _, FeatureVersions as _, LoadedLog as _, LoadedState as _, NameHolder as _,
    Outcome as _, Query as _, Reader as _, RetentionCount as _, RetentionCutoffs as _,
    RoomChecksum as _, Row as _, Rows as _, SavedTime as _, Selection as _, Store as _,
    StoreError as _, Successor as _, SweepAfter as _, Swept as _, View as _,
};
use chatty_core::text as _;
use chatty_core::time::{Hlc as _, Key as _, Now as _, Time as _};
use chatty_core::token::{AddressHash as _, LoginClaims as _, Token as _, TokenKey as _};
use chatty_core::types::annotation::{Annotation as _, AnnotationKind as _};
use chatty_core::types::attention::{Attention as _, RoomMention as _};
use chatty_core::types::audit::{AuditAction as _, AuditCategory as _};
use chatty_core::types::disk_health::Standing as _;
use chatty_core::types::event::{
    Besides as _, Body as _, Boot as _, Change as _, Direct as _, Event as _, Floor as _,
    Identity as _, Join as _, Keep as _, Kick as _, Leave as _, Mark as _, Merge as _, Msg as _,
    Nick as _, Rank as _, Retention as _, Role as _, RoomCreate as _, Topic as _,
};
use chatty_core::types::file::{
    Attachment as _, Dimensions as _, FileKey as _, FileState as _, Hash as _, Part as _,
    PieceHashes as _, Thumbnail as _,
};
use chatty_core::types::file_ticket::{Bearer as _, FileTicket as _};
use chatty_core::types::flag::Flag as _;
use chatty_core::types::id::{
    AccountId as _, ClusterId as _, DeviceId as _, EventId as _, Generation as _, LinkId as _,
    Log as _, Mid as _, Origin as _, PersistToken as _, ReadToken as _, RequestId as _,
    RoomId as _, ServerId as _, SessionId as _, Slot as _,
};
use chatty_core::types::image::{ImageId as _, ImageSubject as _};
use chatty_core::types::mask::{host as _, matches as _};
use chatty_core::types::message::{
    Annotations as _, Edit as _, Extras as _, MessageAction as _, MessageDetails as _,
    MessageRef as _, MessageUpdate as _, Reaction as _, Reply as _, UpdateCause as _,
};
use chatty_core::types::message_style::Manner as _;
use chatty_core::types::password::{normalize as _, spellings as _};
use chatty_core::types::pattern::{Pattern as _, Phrase as _, Tokens as _};
use chatty_core::types::problem::Problem as _;
use chatty_core::types::push::{
    Authority as _, Endpoint as _, Push as _, PushId as _, PushOutcome as _, PushSettings as _,
    Subscription as _, Urgency as _,
};
use chatty_core::types::rng::Rng as _;
use chatty_core::types::roster::{
    Address as _, Ballot as _, ClusterView as _, Era as _, JoinTicket as _, LinkUse as _,
    Member as _, Roster as _, RosterId as _, RosterKey as _, SignedRoster as _, Stage as _,
    StoredRoster as _, Vote as _,
};
use chatty_core::types::secret::Secret as _;
use chatty_core::types::secret_link::{LinkPurpose as _, OwnerPass as _};
use chatty_core::types::server::{LinkState as _, ServerAddr as _, ServerState as _};
use chatty_core::types::setting_kind::Kind as _;
use chatty_core::types::site::Site as _;
use chatty_core::types::strings::calendar::{civil as _, utc_minute as _};
use chatty_core::types::strings::encoding::decode_text as _;
use chatty_core::types::strings::hex::{decode as _, encode as _};
use chatty_core::types::strings::invisible::{is_invisible as _, is_layout_control as _};
use chatty_core::types::strings::name::{check_direction as _, composed as _, fold as _};
use chatty_core::types::text::{MentionMatcher as _, Span as _};
use chatty_core::types::time::{Hlc as _, Key as _, Now as _, Time as _};
use chatty_core::types::to_bytes as _;
use chatty_core::types::token::{AddressHash as _, LoginClaims as _, Token as _, TokenKey as _};
use chatty_core::types::translatable::{Arg as _, Text as _, ToArg as _};
use chatty_core::types::vector::Vector as _;
use chatty_core::vector::Vector as _;
use chatty_core::wire::codec::{DecodeError as _, Raw as _, Wire as _};
use chatty_core::wire::frame::{
    Class as _, Digest as _, EphemeralBatch as _, Events as _, FileClaims as _, FileRange as _,
    Frame as _, Have as _, Haves as _, Hello as _, Lagging as _, Leaving as _, Load as _,
    Logs as _, OffsetPong as _, Ping as _, PresenceUpdate as _, Push as _, Range as _,
    RawEphemeral as _, RolledBack as _, Settle as _, Settled as _, SharedConfig as _,
    TimePong as _, Want as _,
};
use chatty_core::wire::framing::BadLength as _;
use chatty_core::wire::membership::{Mark as _, VoteMessage as _, VoteStep as _};
use chatty_core::wire::session::{
    Asked as _, Attach as _, CloseMode as _, ClosedWhy as _, Code as _, Direct as _, Fact as _,
    Gap as _, Item as _, Level as _, Line as _, LinkReport as _, LinkState as _, LinkStatus as _,
    Mode as _, Moved as _, Moving as _, Named as _, Opened as _, OpenedRoom as _, Page as _,
    Participant as _, Participants as _, Plain as _, Pong as _, Refused as _, Replicated as _,
    Report as _, Request as _, RoomClosed as _, RoomDigest as _, RoomInfo as _, RoomList as _,
    RoomOpened as _, RoomReport as _, Send as _, Sent as _, ServerAddr as _, ServerReport as _,
    ServerState as _, Shown as _, Status as _, Target as _, TokenBytes as _, TopicIs as _,
    Verified as _, Welcome as _, Why as _,
};
use chatty_core::wire::transfer::{
    PartData as _, RefusalCode as _, TransferRefusal as _, TransferRequest as _,
    TransferResponse as _, TransferStatus as _,
};
use chatty_core::wire::{DecodeError as _, Raw as _, Wire as _};
use chatty_irc::line::{BadLine as _, Line as _, LineReader as _, Message as _, Problem as _};
use chatty_irc::{
    Delivery as _, Disconnected as _, Host as _, Input as _, Rejection as _, Settings as _,
    serve as _,
};
use chatty_net::endpoint::{
    Accepted as _, BindError as _, CloseCode as _, DialError as _, Endpoint as _, ReloadError as _,
    ServerEndpointConfig as _, StillOpen as _,
};
use chatty_net::frame::{
    FrameError as _, FrameReader as _, FrameTooLong as _, FrameWriter as _, RawFrame as _,
};
use chatty_net::link::{ClassStreams as _, LinkError as _, LinkStreams as _};
use chatty_net::pki::{
    Authority as _, Credentials as _, Fingerprint as _, Identity as _, NotAFingerprint as _,
    PkiError as _, Validity as _,
};
use chatty_net::sink::{FlushingSink as _, FrameSink as _};
use chatty_net::tcp::{Incoming as _, Outgoing as _, Port as _};
use chatty_net::transfer::{Channel as _, Requester as _, Responder as _, TransferError as _};
use chatty_net::unreachable::Hints as _;
use chatty_net::{
    Accepted as _, Authority as _, Connection as _, ConnectionError as _, Credentials as _,
    CredentialsError as _, DialError as _, Endpoint as _, Fingerprint as _, FrameReader as _,
    FrameWriter as _, Identity as _, RawFrame as _, RecvStream as _, SendStream as _,
    ServerEndpointConfig as _, Trust as _, check_validity as _, is_address as _,
};
use chatty_server::backup::{BackupError as _, Destination as _, Source as _, Summary as _};
use chatty_server::commands::check::CheckError as _;
use chatty_server::commands::cli::main as _;
use chatty_server::config::{
    Acme as _, Certificate as _, Config as _, ConfigError as _, GuestPolicy as _, Https as _,
    Irc as _, LogConfig as _, LogFormat as _, Monitoring as _, Proxies as _, Push as _, Web as _,
};
use chatty_server::control::{ControlError as _, OnTimeout as _};
use chatty_server::data_dir::{DataDir as _, DataDirError as _};
use chatty_server::identity::credentials::{LoadCredentialsError as _, ServerCredentials as _};
use chatty_server::init::{
    Cluster as _, ClusterSpec as _, InitError as _, Layout as _, ServerLayout as _,
};
use chatty_server::run::RunError as _;
use chatty_server::runtime::watchdog::{Activity as _, Heartbeat as _, Watchdog as _};
use chatty_server::store::roster_file::{paths as _, read as _};
use chatty_server::store::{
    DecodedRow as _, FjallReader as _, FjallStore as _, OpenedStore as _, Table as _,
};
use chatty_server::system::files::{FileError as _, Readable as _};
use chatty_server::system::random::NoRandomness as _;
use chatty_view::account::Affair as _;
use chatty_view::account::deletion::Deletion as _;
use chatty_view::account::user_commands::AccountCommand as _;
use chatty_view::commands::attention::AttentionCommand as _;
use chatty_view::commands::completion::complete as _;
use chatty_view::commands::confirm::{irreversible as _, last_member_warning as _};
use chatty_view::commands::grammar::{
    COMMANDS as _, Command as _, ParsedInput as _, commands as _, parse as _, password_at as _,
    split as _,
};
use chatty_view::commands::help::{HelpRow as _, for_rank as _, specialist_group as _};
use chatty_view::commands::messages::MessageCommand as _;
use chatty_view::commands::moderation::{
    ModerationCommand as _, RoomSetting as _, parse_duration_ms as _,
};
use chatty_view::commands::nearest::nearest as _;
use chatty_view::connection::{held as _, reason as _};
use chatty_view::emoji::{NamedEmoji as _, complete as _, lookup as _};
use chatty_view::model::{
    AccountAction as _, AccountFilter as _, AccountList as _, AccountState as _, Action as _,
    ActiveConversation as _, ActivityFilter as _, ActivityItem as _, ActivityKind as _,
    ActivityPanel as _, ActivityState as _, Alignment as _, AttentionAction as _, AuditItem as _,
    AuditLog as _, Author as _, ChatRole as _, ChatSetting as _, ChatSummary as _,
    ComposerMode as _, ConnectionState as _, ConversationId as _, ConversationSummary as _,
    CredentialList as _, CredentialSummary as _, CustomEmoji as _, DeliveryState as _,
    DeviceSummary as _, Directory as _, DirectoryRoom as _, DoNotDisturb as _, EntryId as _,
    EntryKind as _, FileMessage as _, FileStatus as _, FileSummary as _, Focus as _,
    HistoryState as _, IdentitySummary as _, InvitationSummary as _, LoginRefusal as _,
    LoginSummary as _, ManagedUser as _, Member as _, MemberList as _, MembershipChange as _,
    MessageStatus as _, NewCredential as _, NewFactor as _, Notification as _,
    NotificationSettings as _, OfferedIdentity as _, PanelTab as _, PendingChange as _,
    PeopleAction as _, PeopleChange as _, PeopleSearch as _, PeopleState as _, PreparedFile as _,
    Presence as _, Profile as _, ProfileStatus as _, ProviderAccount as _, PushState as _,
    Quote as _, ReactionSummary as _, ReadOnlyStatus as _, Renewal as _, Request as _,
    RequestStatus as _, ResetSummary as _, RestrictionKind as _, Role as _, RoomAction as _,
    RoomPanel as _, RoomRestrictions as _, RoomSummary as _, RoomsState as _, SearchMatch as _,
    SearchState as _, SecurityAction as _, SecurityChange as _, SecurityState as _,
    ServerProblem as _, ServerStatus as _, SiteAway as _, Snapshot as _, TextSpan as _,
    Thread as _, ThreadPreview as _, TimelineEntry as _, Upload as _, UploadCheck as _,
    UploadId as _, UploadReport as _, Urgency as _, UserSummary as _, Viewport as _,
    Visibility as _, author_label as _, author_tag as _,
};
use chatty_view::offline::{CacheWrite as _, OfflineData as _};
use chatty_view::released::{
    Act as _, Affair as _, Call as _, Conv as _, Crowd as _, Entry as _, Front as _, Kind as _,
    Line as _, LineId as _, Look as _, Older as _, Screen as _, Sees as _, ServerSeen as _,
    Standing as _, State as _, Who as _,
};
use chatty_view::screen::{
    Act as _, Affair as _, Call as _, Conv as _, Crowd as _, Entry as _, Front as _, Kind as _,
    Line as _, LineId as _, Look as _, Older as _, Screen as _, Sees as _, ServerSeen as _,
    Standing as _, State as _, Who as _,
};
use chatty_view::text::{
    MENTION_CHARS_MAX as _, MentionMatcher as _, PEOPLE_MAX as _, Span as _, folded as _,
    mentions_me as _, plain as _, spans as _, url_of as _,
};
use chatty_view::translation::{
    Translator as _, set_translator as _, translate as _, translate_failure as _,
    translate_reason as _,
};
use chatty_view::view::{Call as _, Config as _, Input as _, Output as _, Sees as _, View as _};
use chatty_view::{
    AccountAction as _, AccountFilter as _, AccountList as _, AccountState as _, Act as _,
    Action as _, ActiveConversation as _, ActivityFilter as _, ActivityItem as _,
    ActivityKind as _, ActivityPanel as _, ActivityState as _, Affair as _, Alignment as _,
    AttentionAction as _, AuditItem as _, AuditLog as _, Author as _, Call as _, ChatRole as _,
    ChatSetting as _, ChatSummary as _, ComposerMode as _, Config as _, ConnectionState as _,
    Conv as _, ConversationId as _, ConversationSummary as _, CredentialList as _,
    CredentialSummary as _, Crowd as _, CustomEmoji as _, DeliveryState as _, Destination as _,
    DeviceSummary as _, Directory as _, DirectoryRoom as _, DoNotDisturb as _, Entry as _,
    EntryId as _, EntryKind as _, FileMessage as _, FileStatus as _, FileSummary as _, Focus as _,
    Front as _, HistoryState as _, IdentitySummary as _, Input as _, InvitationSummary as _,
    Kind as _, Line as _, LineId as _, LoginRefusal as _, LoginSummary as _, Look as _,
    ManagedUser as _, Member as _, MemberList as _, MembershipChange as _, MessageStatus as _,
    NewCredential as _, NewFactor as _, Notification as _, NotificationSettings as _,
    OfferedIdentity as _, Older as _, Output as _, PanelTab as _, PendingChange as _,
    PeopleAction as _, PeopleChange as _, PeopleSearch as _, PeopleState as _, PreparedFile as _,
    Presence as _, Profile as _, ProfileStatus as _, ProviderAccount as _, PushState as _,
    Quote as _, ReactionSummary as _, ReadOnlyStatus as _, Renewal as _, Request as _,
    RequestStatus as _, ResetSummary as _, RestrictionKind as _, Role as _, RoomAction as _,
    RoomPanel as _, RoomRestrictions as _, RoomSummary as _, RoomsState as _, Screen as _,
    SearchMatch as _, SearchState as _, SecurityAction as _, SecurityChange as _,
    SecurityState as _, Sees as _, ServerProblem as _, ServerSeen as _, ServerStatus as _,
    SiteAway as _, Snapshot as _, Span as _, Standing as _, State as _, TextSpan as _, Thread as _,
    ThreadPreview as _, TimelineEntry as _, Upload as _, UploadCheck as _, UploadId as _,
    UploadReport as _, Urgency as _, UserSummary as _, View as _, Viewport as _, Visibility as _,
    Who as _, author_label as _, author_tag as _, tr as _,
};
