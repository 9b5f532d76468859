//! The table of actions that the audit log records, and the categories that they are filtered by.
//!
//! Each row of the table gives an action's variant, its *code*, its category and its *template*.
//! The code identifies the action on disk and in JSON. The template is the English sentence that
//! describes a record. In it, `{actor}` stands for the user who acted, `{target}` for the account
//! that was acted on, and `{room}` for the room.

use serde::{Deserialize, Serialize};

/// A group of actions, for filtering.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum AuditCategory {
    /// Owners, administrators, inviters and moderators.
    Roles,
    /// Removals, bans, suspensions and deleted messages.
    Moderation,
    /// Credentials and deleted accounts.
    Accounts,
    /// Invitations.
    Invitations,
    /// API tokens and webhooks.
    Integrations,
    /// Rooms' settings.
    Rooms,
    /// The chat's settings.
    Settings,
    /// Imports, exports and backups.
    Data,
    /// Changes of servers.
    Servers,
}

impl AuditCategory {
    /// Every category.
    pub const ALL: &[Self] = &[
        Self::Roles,
        Self::Moderation,
        Self::Accounts,
        Self::Invitations,
        Self::Integrations,
        Self::Rooms,
        Self::Settings,
        Self::Data,
        Self::Servers,
    ];

    /// The category's name in commands and JSON.
    pub const fn code(self) -> &'static str {
        match self {
            Self::Roles => "roles",
            Self::Moderation => "moderation",
            Self::Accounts => "accounts",
            Self::Invitations => "invitations",
            Self::Integrations => "integrations",
            Self::Rooms => "rooms",
            Self::Settings => "settings",
            Self::Data => "data",
            Self::Servers => "servers",
        }
    }

    /// The category with this code, or `None` if the code is unknown.
    pub fn from_code(code: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|category| category.code() == code)
    }
}

/// Defines [`AuditAction`] from rows of the form `Variant = "code", Category, "English template";`.
macro_rules! actions {
    ($($name:ident = $code:literal, $category:ident, $template:literal;)*) => {
        /// An action that the audit log records.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        #[non_exhaustive]
        pub enum AuditAction {
            $(#[doc = $template] $name,)*
        }

        impl AuditAction {
            /// Every action.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// The action's name on disk and in JSON. The key of its translated template is
            /// `audit-<code>`.
            pub const fn code(self) -> &'static str {
                match self { $(Self::$name => $code,)* }
            }

            /// The action with this code, or `None` if the code is unknown, as that of a newer
            /// version may be.
            pub fn from_code(code: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|action| action.code() == code)
            }

            /// The category under which the action is listed.
            pub const fn category(self) -> AuditCategory {
                match self { $(Self::$name => AuditCategory::$category,)* }
            }

            /// The English sentence that describes the action, with its placeholders.
            pub(crate) const fn template(self) -> &'static str {
                match self { $(Self::$name => $template,)* }
            }
        }
    };
}
actions! {
    OwnershipClaimed = "ownership-claimed", Roles, "{actor} became the owner with a link";
    OwnershipTransferred = "ownership-transferred", Roles, "{actor} made {target} the owner";
    OwnerLinkCreated = "owner-link-created", Roles, "{actor} created an owner link";
    AdministratorAdded = "administrator-added", Roles, "{actor} made {target} an administrator";
    AdministratorRemoved = "administrator-removed", Roles, "{actor} removed {target} as an administrator";
    AdministratorGroupJoined = "administrator-group-joined", Roles, "{target} became an administrator through single sign-on";
    AdministratorGroupLeft = "administrator-group-left", Roles, "{target} is no longer an administrator through single sign-on";
    InviterAdded = "inviter-added", Roles, "{actor} allowed {target} to invite people";
    InviterRemoved = "inviter-removed", Roles, "{actor} stopped {target} from inviting people";
    ModeratorAdded = "moderator-added", Roles, "{actor} made {target} a moderator of {room}";
    ModeratorRemoved = "moderator-removed", Roles, "{actor} removed {target} as a moderator of {room}";
    RoomTransferred = "room-transferred", Roles, "{actor} transferred {room} to {target}";
    VoiceGiven = "voice-given", Roles, "{actor} let {target} post in {room} while it is moderated";
    VoiceRemoved = "voice-removed", Roles, "{actor} stopped {target} from posting in {room} while it is moderated";
    UserKicked = "user-kicked", Moderation, "{actor} removed {target} from {room}";
    UserBanned = "user-banned", Moderation, "{actor} banned {target} from {room}";
    BanLifted = "ban-lifted", Moderation, "{actor} unbanned {target} from {room}";
    BanMaskAdded = "ban-mask-added", Moderation, "{actor} added a ban mask to {room}";
    BanMaskRemoved = "ban-mask-removed", Moderation, "{actor} removed a ban mask from {room}";
    ReadOnlySet = "read-only-set", Moderation, "{actor} made {target} read-only in {room}";
    ReadOnlyLifted = "read-only-lifted", Moderation, "{actor} let {target} post in {room} again";
    MadeExternal = "made-external", Roles, "{actor} made {target} an external member, or changed their end date";
    MadeFullMember = "made-full-member", Roles, "{actor} made {target} a full member";
    UserSuspended = "user-suspended", Moderation, "{actor} suspended {target}";
    SuspensionLifted = "suspension-lifted", Moderation, "{actor} lifted the suspension of {target}";
    MessageDeleted = "message-deleted", Moderation, "{actor} deleted a message by {target} in {room}";
    ReactionCleared = "reaction-cleared", Moderation, "{actor} removed a reaction from a message by {target} in {room}";
    EmojiRemoved = "emoji-removed", Moderation, "{actor} removed a custom emoji of {target}";
    ResetLinkCreated = "reset-link-created", Accounts, "{actor} created a password reset link for {target}";
    ResetLinkRevoked = "reset-link-revoked", Accounts, "{actor} revoked the password reset link for {target}";
    PasswordReset = "password-reset", Accounts, "{actor} used a password reset link";
    PasswordSet = "password-set", Accounts, "{actor} set a new password";
    EmailChanged = "email-changed", Accounts, "{actor} changed their email address";
    SecondFactorAdded = "second-factor-added", Accounts, "{actor} set up a second factor";
    SecondFactorRemoved = "second-factor-removed", Accounts, "{actor} removed their second factor";
    ProviderLinked = "provider-linked", Accounts, "{actor} started using single sign-on";
    ProviderUnlinked = "provider-unlinked", Accounts, "{actor} unlinked {target} from single sign-on";
    DeviceApproved = "device-approved", Accounts, "{actor} approved a new device";
    DeviceRevoked = "device-revoked", Accounts, "{actor} logged out a device";
    AppPasswordCreated = "app-password-created", Accounts, "{actor} created an app password";
    AppPasswordRevoked = "app-password-revoked", Accounts, "{actor} revoked an app password";
    CertificateAdded = "certificate-added", Accounts, "{actor} added an IRC certificate";
    AccountDeleted = "account-deleted", Accounts, "{actor} deleted the account {target}";
    AccountErased = "account-erased", Accounts, "{actor} deleted the account {target} and its messages";
    NameReleased = "name-released", Accounts, "{actor} released the name of {target}";
    InvitationCreated = "invitation-created", Invitations, "{actor} created an invitation";
    RoomInvitationCreated = "room-invitation-created", Invitations, "{actor} created an invitation to {room}";
    ExternalInvitationCreated = "external-invitation-created", Invitations, "{actor} created an invitation to {room} for external members";
    PersonalInvitationCreated = "personal-invitation-created", Invitations, "{actor} created a personal invitation for the imported identity {target}";
    InvitationUsed = "invitation-used", Invitations, "{actor} accepted an invitation from {target}";
    InvitationRevoked = "invitation-revoked", Invitations, "{actor} revoked an invitation from {target}";
    AllInvitationsRevoked = "all-invitations-revoked", Invitations, "{actor} revoked all invitations in their list";
    UserAdmitted = "user-admitted", Invitations, "{actor} invited {target} to {room}";
    UserAdded = "user-added", Invitations, "{actor} added {target} to {room}";
    TokenCreated = "token-created", Integrations, "{actor} created an API token";
    TokenRevoked = "token-revoked", Integrations, "{actor} revoked an API token";
    WebhookCreated = "webhook-created", Integrations, "{actor} created the webhook {target} in {room}";
    WebhookRevoked = "webhook-revoked", Integrations, "{actor} revoked the webhook {target} in {room}";
    AppCreated = "app-created", Integrations, "{actor} created the app {target}";
    AppChanged = "app-changed", Integrations, "{actor} changed the app {target}";
    AppTokensReplaced = "app-tokens-replaced", Integrations, "{actor} replaced the tokens of the app {target}";
    AppRemoved = "app-removed", Integrations, "{actor} removed the app {target}";
    RoomRenamed = "room-renamed", Rooms, "{actor} renamed {room}";
    RoomAccessChanged = "room-access-changed", Rooms, "{actor} changed who can join, find or post in {room}";
    RoomRetentionChanged = "room-retention-changed", Rooms, "{actor} changed how long {room} keeps messages";
    RoomArchived = "room-archived", Rooms, "{actor} archived {room}";
    RoomUnarchived = "room-unarchived", Rooms, "{actor} unarchived {room}";
    RoomDeleted = "room-deleted", Rooms, "{actor} deleted {room}";
    RoomSectionChanged = "room-section-changed", Rooms, "{actor} changed the section of {room}";
    UserGroupChanged = "user-group-changed", Settings, "{actor} changed a user group";
    UserGroupRemoved = "user-group-removed", Settings, "{actor} removed a user group";
    SettingChanged = "setting-changed", Settings, "{actor} changed a setting";
    SettingReset = "setting-reset", Settings, "{actor} reset a setting to its default";
    ChatRenamed = "chat-renamed", Settings, "{actor} renamed the chat";
    DefaultRoomAdded = "default-room-added", Settings, "{actor} made {room} a default room";
    DefaultRoomRemoved = "default-room-removed", Settings, "{actor} removed {room} from the default rooms";
    ImportStarted = "import-started", Data, "{actor} started an import";
    IdentityAssigned = "identity-assigned", Data, "{actor} assigned an imported identity to {target}";
    IdentityClaimed = "identity-claimed", Data, "{actor} claimed the imported identity {target} with a personal invitation";
    IdentityUnassigned = "identity-unassigned", Data, "{actor} unassigned the imported identity {target}";
    ExportStarted = "export-started", Data, "{actor} started an export";
    BackupStarted = "backup-started", Data, "{actor} started a backup";
    PurgeStarted = "purge-started", Data, "{actor} started a purge";
    JoinLinkCreated = "join-link-created", Servers, "{actor} created a link for adding servers";
    JoinLinksRevoked = "join-links-revoked", Servers, "{actor} revoked all links for adding servers";
    ServerAdded = "server-added", Servers, "{actor} added a server";
    ServerRemovalStarted = "server-removal-started", Servers, "{actor} started removing a server";
    ServerMoved = "server-moved", Servers, "{actor} changed a server's address or site";
    ClusterRecovered = "cluster-recovered", Servers, "{actor} recovered the chat after servers were lost";
    KeysReplaced = "keys-replaced", Servers, "{actor} replaced the servers' keys";
    PollClosed = "poll-closed", Moderation, "{actor} closed a poll by {target} in {room}";
    ProviderRefused = "provider-refused", Accounts, "The sign-on provider ended the access of {target}";
}
