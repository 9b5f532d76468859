//! The types of features that 0.2.0 newly exposes.

use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::str::FromStr;

use chatty_client::Target;
use chatty_core::chat::features::account::api_tokens::{ApiToken, ApiTokenId, CreatedApiToken};
use chatty_core::chat::features::account::reset::{PasswordReset, ResetLink, ResetPassword};
use chatty_core::chat::features::admin::chat_name::ChatInfo;
use chatty_core::chat::features::admin::file_status::FileStatus;
use chatty_core::chat::features::admin::health::HealthReport;
use chatty_core::chat::features::admin::identities::{IdentityProfile, ImportedIdentity};
use chatty_core::chat::features::doors::{Door, Listing, RoomRules, Writers};
use chatty_core::chat::features::invite::{
    CreatedInvitation, InvitationId, InvitationInfo, RevokeInvitations,
};
use chatty_core::chat::features::moderation::removed::Rejoin;
use chatty_core::chat::features::room::export::{ExportStep, RoomOutline};
use chatty_core::chat::features::room::webhooks::{CreatedWebhook, WebhookInfo};
use chatty_core::chat::features::timeline::annotations::MessagesStale;
use chatty_core::chat::features::timeline::files::FileAccess;
use chatty_core::chat::features::timeline::search::Search;
use chatty_core::chat::features::timeline::typing::Typing;
use chatty_core::chat::features::{Feature, Tell};
use chatty_core::types::file::FileState;
use chatty_core::types::id::{AccountId, ClusterId, RoomId};
use chatty_core::types::message::MessageRef;
use chatty_core::types::problem::Problem;
use chatty_core::types::secret::Secret;
use chatty_core::types::time::Key;

use super::{FromJson, ToJson};

some_fields! {
    ApiToken { id: ApiTokenId, name: String, created_ms: u64 }
}
implements! { ApiToken: Clone + Debug + Eq + Hash + Send + Sync }
const _: ToJson<ApiToken> = serde_json::to_string;
const _: FromJson<ApiToken> = serde_json::from_value;
const _: fn(ApiTokenId, String, u64) -> ApiToken = ApiToken::new;

implements! { ApiTokenId: Copy + Debug + Ord + Hash + Display + FromStr + Send + Sync }
const _: ToJson<ApiTokenId> = serde_json::to_string;
const _: FromJson<ApiTokenId> = serde_json::from_value;

some_fields! {
    CreatedApiToken { info: ApiToken, secret: Secret }
}
implements! { CreatedApiToken: Clone + Debug + Eq + Hash + Tell + Send + Sync }
const _: ToJson<CreatedApiToken> = serde_json::to_string;
const _: FromJson<CreatedApiToken> = serde_json::from_value;
const _: fn(ApiToken, Secret) -> CreatedApiToken = CreatedApiToken::new;

some_fields! {
    PasswordReset { by: Option<String>, at_ms: u64 }
}
implements! { PasswordReset: Clone + Debug + Eq + Hash + Send + Sync }
const _: ToJson<PasswordReset> = serde_json::to_string;
const _: FromJson<PasswordReset> = serde_json::from_value;
const _: fn(&PasswordReset) -> &str = PasswordReset::maker;
const _: fn(&PasswordReset) -> String = PasswordReset::describe;

some_fields! {
    ResetLink { name: String, secret: Secret, links: Vec<Secret>, expires_ms: u64 }
}
implements! { ResetLink: Clone + Debug + Eq + Hash + Tell + Send + Sync }
const _: ToJson<ResetLink> = serde_json::to_string;
const _: FromJson<ResetLink> = serde_json::from_value;

fields! {
    ResetPassword { secret: Secret, password: Secret, device: String }
}
implements! { ResetPassword: Clone + Debug + Eq + Feature + Send + Sync }
const _: ToJson<ResetPassword> = serde_json::to_string;
const _: FromJson<ResetPassword> = serde_json::from_value;

some_fields! {
    ChatInfo { name: Option<String>, is_owner: bool, can_invite: bool }
}
implements! { ChatInfo: Clone + Debug + Default + Eq + Hash + Tell + Send + Sync }
const _: ToJson<ChatInfo> = serde_json::to_string;
const _: FromJson<ChatInfo> = serde_json::from_value;

some_fields! {
    FileStatus { count: u64, bytes: u64, to_fetch: u64, incomplete: u64 }
}
implements! { FileStatus: Copy + Debug + Default + Eq + Tell + Send + Sync }
const _: ToJson<FileStatus> = serde_json::to_string;
const _: FromJson<FileStatus> = serde_json::from_value;
const _: fn(&FileStatus) -> u64 = FileStatus::whole;

some_fields! {
    HealthReport { problems: Vec<Problem> }
}
implements! { HealthReport: Clone + Debug + Default + Eq + Tell + Send + Sync }
const _: ToJson<HealthReport> = serde_json::to_string;
const _: FromJson<HealthReport> = serde_json::from_value;

some_fields! {
    ImportedIdentity {
        id: AccountId,
        profile: IdentityProfile,
        holder: Option<(AccountId, String)>,
        public_rooms: u32,
        private_rooms: u32,
    }
}
implements! { ImportedIdentity: Clone + Debug + Default + Eq + Send + Sync }
const _: ToJson<ImportedIdentity> = serde_json::to_string;
const _: FromJson<ImportedIdentity> = serde_json::from_value;

some_fields! {
    CreatedInvitation {
        secret: Secret,
        links: Vec<Secret>,
        info: Option<InvitationInfo>,
        local_link: Option<Secret>,
    }
}
implements! { CreatedInvitation: Clone + Debug + Eq + Hash + Tell + Send + Sync }
const _: ToJson<CreatedInvitation> = serde_json::to_string;
const _: FromJson<CreatedInvitation> = serde_json::from_value;

implements! { InvitationId: Copy + Debug + Default + Eq + Hash + Display + FromStr + TryFrom<String> + Send + Sync }
const _: ToJson<InvitationId> = serde_json::to_string;
const _: FromJson<InvitationId> = serde_json::from_value;

some_fields! {
    InvitationInfo {
        id: InvitationId,
        creator: String,
        has_room: bool,
        room: Option<String>,
        expires_ms: u64,
        people: u32,
        used: u32,
        admits_newcomers: bool,
    }
}
implements! { InvitationInfo: Clone + Debug + Default + Eq + Hash + Display + Send + Sync }
const _: ToJson<InvitationInfo> = serde_json::to_string;
const _: FromJson<InvitationInfo> = serde_json::from_value;

some_variants! {
    RevokeInvitations {
        Id(value: InvitationId),
        Link(value: Secret),
        All,
    }
}
implements! { RevokeInvitations: Clone + Debug + Eq + Feature + FromStr + Send + Sync }
const _: ToJson<RevokeInvitations> = serde_json::to_string;
const _: FromJson<RevokeInvitations> = serde_json::from_value;
const _: fn(&RevokeInvitations) -> &'static str = RevokeInvitations::confirmation;

some_variants! {
    Rejoin {
        Allowed,
        NeedsInvitation,
        Banned,
    }
}
implements! { Rejoin: Copy + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<Rejoin> = serde_json::to_string;
const _: FromJson<Rejoin> = serde_json::from_value;

some_fields! {
    ExportStep { cluster: ClusterId, room: Option<RoomOutline>, members: Vec<(AccountId, String)> }
}
implements! { ExportStep: Clone + Debug + Eq + Tell + Send + Sync }
const _: ToJson<ExportStep> = serde_json::to_string;
const _: FromJson<ExportStep> = serde_json::from_value;

some_fields! {
    RoomOutline {
        id: RoomId,
        name: Option<String>,
        is_public: bool,
        topic: String,
        founder: Option<AccountId>,
    }
}
implements! { RoomOutline: Clone + Debug + Eq + Send + Sync }
const _: ToJson<RoomOutline> = serde_json::to_string;
const _: FromJson<RoomOutline> = serde_json::from_value;

some_fields! {
    CreatedWebhook { room: RoomId, info: WebhookInfo, urls: Vec<Secret>, warning: Option<String> }
}
implements! { CreatedWebhook: Clone + Debug + Default + Eq + Hash + Tell + Send + Sync }
const _: ToJson<CreatedWebhook> = serde_json::to_string;
const _: FromJson<CreatedWebhook> = serde_json::from_value;

some_fields! {
    WebhookInfo { id: String, name: String, creator: String, created_ms: u64, is_paused: bool }
}
implements! { WebhookInfo: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<WebhookInfo> = serde_json::to_string;
const _: FromJson<WebhookInfo> = serde_json::from_value;

some_fields! {
    MessagesStale { room: Option<RoomId>, erased: Option<AccountId> }
}
implements! { MessagesStale: Copy + Debug + Eq + Tell + Send + Sync }
const _: ToJson<MessagesStale> = serde_json::to_string;
const _: FromJson<MessagesStale> = serde_json::from_value;
const _: fn(Option<RoomId>) -> MessagesStale = MessagesStale::missed;
const _: fn(AccountId) -> MessagesStale = MessagesStale::erased;

some_fields! {
    FileAccess { message: MessageRef, ticket: String, state: FileState }
}
implements! { FileAccess: Clone + Debug + Eq + Send + Sync }
const _: ToJson<FileAccess> = serde_json::to_string;
const _: FromJson<FileAccess> = serde_json::from_value;
const _: fn(MessageRef, String, FileState) -> FileAccess = FileAccess::new;

some_fields! {
    Search {
        id: u64,
        query: String,
        within: Option<Target>,
        from: Option<String>,
        since_ms: Option<u64>,
        until_ms: Option<u64>,
        before: Option<Key>,
        limit: u32,
    }
}
implements! { Search: Clone + Debug + Default + Eq + Feature + Send + Sync }
const _: ToJson<Search> = serde_json::to_string;
const _: FromJson<Search> = serde_json::from_value;
const _: fn(String) -> Search = Search::new;

some_fields! {
    Typing { room: RoomId, account: AccountId, nick: String }
}
implements! { Typing: Clone + Debug + Eq + Tell + Send + Sync }
const _: ToJson<Typing> = serde_json::to_string;
const _: FromJson<Typing> = serde_json::from_value;
const _: fn(RoomId, AccountId, String) -> Typing = Typing::new;

some_fields! {
    IdentityProfile { name: String, source: String, source_id: String, is_bot: bool }
}
implements! { IdentityProfile: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<IdentityProfile> = serde_json::to_string;
const _: FromJson<IdentityProfile> = serde_json::from_value;

fields! {
    RoomRules { door: Door, listing: Listing, writers: Writers }
}
implements! { RoomRules: Copy + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<RoomRules> = serde_json::to_string;
const _: FromJson<RoomRules> = serde_json::from_value;
