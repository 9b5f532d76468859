//! Further paths that 0.2.0 added: re-exports, and new names of earlier items.

#![allow(unused_imports)]

use chatty_client::chat::accounts::{PasswordReset as _, ResetLink as _};
use chatty_client::chat::{
    DetailedHistory as _, SearchMatch as _, SearchMatches as _, parse_emoji as _,
};
use chatty_client::events::{Event as _, Happening as _, Message as _, What as _};
use chatty_client::front_end::{Face as _, News as _};
use chatty_client::query::{status as _, verify as _};
use chatty_client::sanitize::{json as _, one_line as _, rfc3339 as _};
use chatty_client::{
    AccountId as _, Activity as _, Annotations as _, ApiToken as _, ApiTokenId as _,
    Attachment as _, CreatedApiToken as _, DetailedMessage as _, Dimensions as _, Edit as _,
    MessageAction as _, MessageChange as _, MessageId as _, MessageRef as _, MessageUpdate as _,
    MessagesStale as _, Mid as _, Reaction as _, Rejoin as _, Reply as _, RoomId as _, Search as _,
    Typing as _, UpdateCause as _,
};
use chatty_core::chat::features::account::devices::{Device as _, Whose as _};
use chatty_core::chat::features::account::login::Login as _;
use chatty_core::chat::features::admin::census::{Kind as _, Place as _, Resident as _, Seen as _};
use chatty_core::chat::features::admin::suspend::Term as _;
use chatty_core::chat::features::members::member_list::{Person as _, State as _};
use chatty_core::types::disk_health::Standing as _;
use chatty_core::types::message_style::Manner as _;
use chatty_view::account::Affair as _;
use chatty_view::model::{
    AccountAction as _, AccountState as _, Action as _, ActiveConversation as _, Author as _,
    ChatSummary as _, ComposerMode as _, ConnectionState as _, ConversationId as _,
    ConversationSummary as _, CredentialList as _, CredentialSummary as _, DeliveryState as _,
    DeviceSummary as _, Directory as _, DirectoryRoom as _, EntryId as _, EntryKind as _,
    FileMessage as _, FileStatus as _, FileSummary as _, Focus as _, HistoryState as _,
    IdentitySummary as _, InvitationSummary as _, Member as _, MemberList as _, MessageStatus as _,
    NewCredential as _, Notification as _, PreparedFile as _, Presence as _, PushState as _,
    Quote as _, ReactionSummary as _, ReadOnlyStatus as _, RequestStatus as _, ResetSummary as _,
    Role as _, RoomRestrictions as _, RoomSummary as _, SearchMatch as _, SearchState as _,
    ServerProblem as _, ServerStatus as _, Snapshot as _, TextSpan as _, Thread as _,
    TimelineEntry as _, Upload as _, UploadCheck as _, UploadId as _, UploadReport as _,
    UserSummary as _, Viewport as _, Visibility as _,
};
use chatty_view::released::{
    Act as _, Affair as _, Call as _, Conv as _, Crowd as _, Entry as _, Front as _, Kind as _,
    Line as _, LineId as _, Look as _, Older as _, Screen as _, Sees as _, ServerSeen as _,
    Standing as _, State as _, Who as _,
};
use chatty_view::{ConversationId as _, EntryId as _, RoomRestrictions as _};
