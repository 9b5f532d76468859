//! The types of features that 0.3.0 newly exposes.

use std::fmt::Debug;
use std::hash::Hash;

use chatty_core::chat::features::account::app_passwords::AppPassword;
use chatty_core::chat::features::account::login::{LoginChange, LoginStatus};
use chatty_core::chat::features::account::reset::{PasswordReset, ResetLinkInfo};
use chatty_core::chat::features::account::second_factor::FactorSetup;
use chatty_core::chat::features::admin::account_list::{
    AccountFilter, AccountInfo, AccountPage, ChatRole, ListAccounts, LoginMethod,
};
use chatty_core::chat::features::admin::audit::{AuditEntry, AuditPage, AuditUser, ReadAuditLog};
use chatty_core::chat::features::admin::census::Seen;
use chatty_core::chat::features::admin::identities::{
    IdentityContact, IdentityDetails, ImportedIdentity,
};
use chatty_core::chat::features::admin::sites::{LinkDetails, NetworkStatus};
use chatty_core::chat::features::admin::suspend::Term;
use chatty_core::chat::features::invite::{
    IdentityOffer, InvitationId, InvitationInfo, PersonalInvitation, PersonalInvitations,
    RevokeInvitations,
};
use chatty_core::chat::features::profiles::{
    CustomEmoji, DirectoryPosition, UpdateProfile, UserProfile, UserStatus,
};
use chatty_core::chat::features::room::export_details::ExportDetails;
use chatty_core::chat::features::timeline::flags::MarkAllRead;
use chatty_core::types::audit::AuditCategory;
use chatty_core::types::id::{AccountId, RoomId, Slot};
use chatty_core::types::image::ImageId;
use chatty_core::types::message::MessageRef;
use chatty_core::types::secret::Secret;
use chatty_core::types::time::Key;
use chatty_core::types::translatable::Text;

some_fields! {
    AppPassword { name: String, password: Secret }
}
implements! { AppPassword: Clone + Debug + Eq + Send + Sync }

some_fields! {
    LoginStatus {
        name: String,
        has_password: bool,
        has_second_factor: bool,
        recovery_codes_left: u32,
        requires_second_factor: bool,
        provider: Option<String>,
        is_linked: bool,
        renew_by_ms: Option<u64>,
        confirmation_ms: u64,
    }
}
implements! { LoginStatus: Clone + Debug + Default + Eq + Send + Sync }

some_variants! {
    LoginChange {
        Enrol { setup: FactorSetup, code: Secret },
        RemoveFactor,
        LinkProvider { proof: Secret },
    }
}
implements! { LoginChange: Clone + Debug + Eq + Hash + Send + Sync }

const _: fn(&PasswordReset) -> Text = PasswordReset::to_text;

some_fields! {
    ResetLinkInfo { nick: String, by: Option<String>, expires_ms: u64 }
}
implements! { ResetLinkInfo: Clone + Debug + Eq + Send + Sync }

implements! { FactorSetup: Clone + Debug + Eq + Hash + Send + Sync }
const _: fn([u8; 32]) -> FactorSetup = FactorSetup::new;
const _: fn(&FactorSetup) -> String = FactorSetup::key;
const _: fn(&FactorSetup, &str, &str) -> String = FactorSetup::uri;
const _: fn(&FactorSetup) -> Vec<String> = FactorSetup::recovery_codes;
const _: fn(&FactorSetup, u64) -> Secret = FactorSetup::code_at;

some_variants! {
    AccountFilter { All, Administrators, Suspended, }
}
implements! { AccountFilter: Clone + Copy + Debug + Default + Eq + Send + Sync }

some_fields! {
    AccountInfo {
        account: AccountId,
        nick: String,
        full_name: String,
        role: ChatRole,
        is_provider_admin: bool,
        login: LoginMethod,
        has_second_factor: bool,
        is_login_expired: bool,
        suspension: Option<Term>,
        seen: Seen,
    }
}
implements! { AccountInfo: Clone + Debug + Default + Eq + Send + Sync }

some_fields! {
    AccountPage {
        request: ListAccounts,
        accounts: Vec<AccountInfo>,
        next: Option<DirectoryPosition>,
    }
}
implements! { AccountPage: Clone + Debug + Default + Eq + Send + Sync }

some_variants! {
    ChatRole { Member, Inviter, Administrator, Owner, }
}
implements! { ChatRole: Clone + Copy + Debug + Default + Eq + Send + Sync }

some_fields! {
    ListAccounts { query: String, filter: AccountFilter, after: Option<DirectoryPosition> }
}
implements! { ListAccounts: Clone + Debug + Default + Eq + Send + Sync }
const _: fn(String, AccountFilter, Option<DirectoryPosition>) -> ListAccounts = ListAccounts::new;

some_variants! {
    LoginMethod { Guest, Password, Provider, }
}
implements! { LoginMethod: Clone + Copy + Debug + Default + Eq + Send + Sync }

some_fields! {
    AuditEntry {
        id: String,
        at_ms: u64,
        action: String,
        actor: Option<AuditUser>,
        target: Option<AuditUser>,
        room: Option<String>,
        detail: String,
        until_ms: Option<u64>,
    }
}
implements! { AuditEntry: Clone + Debug + Default + Eq + Send + Sync }
const _: fn(&AuditEntry) -> Option<AuditCategory> = AuditEntry::category;
const _: fn(&AuditEntry) -> Text = AuditEntry::to_text;

some_fields! {
    AuditPage {
        request: ReadAuditLog,
        entries: Vec<AuditEntry>,
        next: Option<Key>,
        is_complete: bool,
    }
}
implements! { AuditPage: Clone + Debug + Default + Eq + Send + Sync }

some_fields! {
    AuditUser { account: AccountId, nick: String }
}
implements! { AuditUser: Clone + Debug + Default + Eq + Send + Sync }

some_fields! {
    ReadAuditLog { category: Option<AuditCategory>, user: Option<AccountId>, before: Option<Key> }
}
implements! { ReadAuditLog: Clone + Copy + Debug + Default + Eq + Hash + Send + Sync }
const _: fn(Option<AuditCategory>, Option<AccountId>, Option<Key>) -> ReadAuditLog =
    ReadAuditLog::new;

some_fields! {
    IdentityDetails {
        full_name: String,
        contact: IdentityContact,
        invitations: Vec<(InvitationId, u64)>,
    }
}
implements! { IdentityDetails: Clone + Debug + Default + Eq + Send + Sync }

some_fields! {
    ImportedIdentity { details: IdentityDetails }
}

some_fields! {
    LinkDetails {
        server: Slot,
        site: Option<Slot>,
        away_since_ms: Option<u64>,
        sent_bytes: u64,
        received_bytes: u64,
        to_send: u64,
    }
}
implements! { LinkDetails: Clone + Debug + Eq + Send + Sync }

some_fields! {
    NetworkStatus { site: Option<Slot>, clock_offset_ms: i64, links: Vec<LinkDetails> }
}
implements! { NetworkStatus: Clone + Debug + Default + Eq + Send + Sync }

some_fields! {
    IdentityOffer { nick: String, full_name: String, public_rooms: u32, private_rooms: u32 }
}
implements! { IdentityOffer: Clone + Debug + Default + Eq + Send + Sync }
const _: fn(&IdentityOffer) -> String = IdentityOffer::label;

const _: fn(&InvitationInfo) -> Text = InvitationInfo::to_text;

some_fields! {
    PersonalInvitation { identity: AccountId, secret: Secret, expires_ms: u64 }
}
implements! { PersonalInvitation: Clone + Debug + Eq + Send + Sync }

some_fields! {
    PersonalInvitations { base_urls: Vec<String>, invitations: Vec<PersonalInvitation> }
}
implements! { PersonalInvitations: Clone + Debug + Default + Eq + Send + Sync }

const _: fn(&RevokeInvitations) -> Text = RevokeInvitations::confirmation_text;
const _: fn(&str) -> Result<RevokeInvitations, Text> = RevokeInvitations::parse;

some_fields! {
    DirectoryPosition { key: String, account: AccountId }
}
implements! { DirectoryPosition: Clone + Debug + Eq + Send + Sync }
const _: fn(String, AccountId) -> DirectoryPosition = DirectoryPosition::new;

some_fields! {
    CustomEmoji { name: String, image: ImageId, creator: AccountId }
}
implements! { CustomEmoji: Clone + Debug + Eq + Hash + Send + Sync }
const _: fn(String, ImageId, AccountId) -> CustomEmoji = CustomEmoji::new;

some_fields! {
    UserProfile {
        account: AccountId,
        nick: String,
        name: String,
        title: String,
        time_zone: String,
        status: Option<UserStatus>,
        photo: Option<ImageId>,
        is_name_ambiguous: bool,
        is_online: bool,
        is_deleted: bool,
    }
}
implements! { UserProfile: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: fn(AccountId, String) -> UserProfile = UserProfile::new;
const _: fn(&UserProfile) -> String = UserProfile::label;

some_fields! {
    UserStatus { emoji: String, text: String, expires_ms: Option<u64> }
}
implements! { UserStatus: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: fn(String, String, Option<u64>) -> UserStatus = UserStatus::new;
const _: fn(&UserStatus, u64) -> bool = UserStatus::is_shown;

some_fields! {
    UpdateProfile {
        name: Option<String>,
        title: Option<String>,
        time_zone: Option<String>,
        status: Option<UserStatus>,
    }
}
implements! { UpdateProfile: Clone + Debug + Default + Eq + Send + Sync }

some_fields! {
    ExportDetails {
        room: RoomId,
        is_direct: bool,
        is_archived: bool,
        is_default: bool,
        pins: Vec<MessageRef>,
        favourite_of: Vec<AccountId>,
    }
}
implements! { ExportDetails: Clone + Debug + Default + Eq + Send + Sync }

some_variants! {
    MarkAllRead {
        Activity,
        Conversation(value: RoomId),
        Everything,
    }
}
implements! { MarkAllRead: Clone + Copy + Debug + Eq + Hash + Send + Sync }
