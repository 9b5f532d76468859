//! The table of cluster settings. `chatty-server config`, the owner's settings page and
//! `docs/reference/configuration.md` all come from it.

use crate::types::event::KEEP_MESSAGES_MAX;
use crate::types::file::FILE_BYTES_MAX;
use crate::types::secret::Secret;
use crate::types::setting_kind::Kind::{self, Contact, Folder, Hosts, Name, Number, Size, Switch};
use crate::types::setting_kind::parse_number;
use crate::types::strings::nearest::nearest;
use crate::types::token::TokenKey;
use crate::types::translatable::Text;

const COUNT_MAX: u64 = 1_000_000_000;
const COUNT: Kind = Number(1, COUNT_MAX);

/// A setting that applies to all servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Setting {
    /// Its name, which is also its path in `server.toml` if it can be there.
    pub key: &'static str,
    /// Its type.
    pub kind: Kind,
    /// The defaults of limits are in the server's `Limits`.
    #[doc(hidden)]
    pub default: &'static str,
    /// Its title on the owner's settings page. Without one, only an operator can see and set it.
    pub label: Option<&'static str>,
    /// What it does.
    pub description: &'static str,
}

/// The highest value of [`FILES`].
pub const FILES_LIMIT_MAX: u64 = 10_000_000;

macro_rules! settings {
    ($($name:ident = $key:literal, $kind:expr, $default:literal, $label:expr, $description:literal;)*) => {
        $(
            #[doc = $description]
            pub const $name: Setting =
                Setting { key: $key, kind: $kind, default: $default, label: $label, description: $description };
        )*
        /// Every setting.
        pub const ALL: &[Setting] = &[$($name),*];
    };
}
settings! {
    GUESTS = "guests", Switch, "yes", Some("Anyone can join"),
        "Whether people can join without an invitation.";
    RETENTION_DAYS = "retention.days", Number(0, 36_500), "0", Some("Days to keep messages"),
        "Older messages are erased, unless their room has its own limit. 0 means no limit.";
    RETENTION_MESSAGES = "retention.messages", Number(0, KEEP_MESSAGES_MAX), "0", Some("Messages to keep per room"),
        "The oldest beyond this number are erased, unless their room has its own limit. 0 means no limit.";
    AUDIT_DAYS = "audit.days", Number(0, 36_500), "365", Some("Days to keep the audit log"),
        "Older entries of the audit log are erased. 0 means no limit.";
    PUSH_INCLUDE_TEXT = "push.include_text", Switch, "yes", Some("Text in notifications"),
        "Whether push notifications show the message, or only its author and room.";
    CALLS = "calls", Switch, "yes", Some("Calls"),
        "Whether people can call each other and share their screens.";
    LINK_PREVIEWS = "link_previews", Switch, "no", Some("Link previews"),
        "Whether servers fetch the pages that messages link to, and show their titles.";
    OFFLINE_DAYS = "offline_days", Number(0, 365), "14", Some("Days of offline history"),
        "How long browsers keep recent messages for reading without a network. 0 turns this off.";
    FILE_SIZE = "limits.file_size", Size(FILE_BYTES_MAX), "", Some("Largest file"),
        "The maximum size of one file. 0 turns files off.";
    ACCOUNT_FILES_SIZE = "limits.account_files_size", Size(u64::MAX), "", Some("File storage per person"),
        "The maximum size of all files of one account.";
    CLUSTER_FILES_SIZE = "limits.cluster_files_size", Size(u64::MAX), "", Some("Total file storage"),
        "The maximum size of all files in the chat.";
    FILES = "limits.files", Number(1, FILES_LIMIT_MAX), "250000", Some("Number of files"),
        "The maximum number of files, of which one account can have a fifth. Each takes about 500 bytes of every server's memory.";
    PASSWORD_LENGTH = "limits.password_length", Number(1, 64), "", Some("Shortest password"),
        "The minimum number of characters in a new password.";
    REQUIRE_SECOND_FACTOR = "require_second_factor", Switch, "no", Some("Require a second factor"),
        "Whether everyone who has a password also needs a code from an authenticator app.";
    ACCOUNTS = "limits.accounts", COUNT, "", Some("Accounts"),
        "The maximum number of accounts.";
    ROOMS = "limits.rooms", COUNT, "", Some("Rooms"),
        "The maximum number of rooms.";
    ROOMS_FOUNDED = "limits.rooms_founded", COUNT, "", Some("Rooms per person"),
        "How many rooms one account can create.";
    CONVERSATIONS = "limits.conversations", COUNT, "", Some("Direct conversations"),
        "The maximum number of direct conversations.";
    CONVERSATIONS_EACH = "limits.conversations_each", COUNT, "", Some("Direct conversations per person"),
        "How many one account can start on a server between its restarts.";
    SESSION_RATE = "limits.session_rate", Number(50, COUNT_MAX), "", Some("Message rate per person"),
        "Messages per second from one account. Other requests count as several messages.";
    ROOM_RATE = "limits.room_rate", COUNT, "", Some("Message rate per room"),
        "Messages per second to one room through one server.";
    GUEST_RATE = "limits.guest_rate", COUNT, "", Some("Rate of new accounts"),
        "New accounts per second on one server.";
    GUEST_BURST = "limits.guest_burst", COUNT, "", Some("Burst of new accounts"),
        "How many accounts can be created at once on one server.";
    LIST_RATE = "limits.list_rate", Number(1000, COUNT_MAX), "", Some("Rate of list entries"),
        "Entries of room and member lists that one server scans per second.";
    PUBLIC_NAME = "public_name", Name, "", None,
        "One DNS name with the addresses of all servers.";
    PREVIOUS_NAME = "previous_name", Name, "", None,
        "An earlier public name that keeps working.";
    PUSH_ENABLED = "push.enabled", Switch, "yes", None,
        "Whether servers send push notifications.";
    PUSH_CONTACT = "push.contact", Contact, "", None,
        "Where push services can reach you. Without it, they get the web app's address.";
    PUSH_EXTRA_HOSTS = "push.extra_hosts", Hosts, "", None,
        "Further push services that users can subscribe with, even on a private network.";
    APPS_PRIVATE_HOSTS = "apps.private_hosts", Hosts, "", None,
        "The hosts on a private network that the request URLs of apps can name, also without HTTPS.";
    SITE_AWAY_HOURS = "sites.away_hours", Number(0, 87_600), "168", None,
        "How long a site may be away before `chatty health` fails. 0 means no limit.";
    BACKUP_FOLDER = "backup.folder", Folder, "", None,
        "The folder in which each server saves scheduled backups.";
    BACKUP_HOURS = "backup.hours", Number(1, 8760), "24", None,
        "The hours between scheduled backups.";
    BACKUP_KEEP = "backup.keep", Number(1, 1000), "7", None,
        "How many scheduled backups each server keeps.";
    BACKUP_WITH_KEYS = "backup.with_keys", Switch, "no", None,
        "Whether scheduled backups contain the cluster's keys.";
    EMAIL_HOST = "email.host", Kind::Text, "", None,
        "The SMTP server, as HOST or HOST:PORT. Without it, no email is sent.";
    EMAIL_SECURITY = "email.security", Kind::Text, "", None,
        "starttls, tls, or none for a relay on a private network. Without it, port 465 uses tls and all others starttls.";
    EMAIL_FROM = "email.from", Kind::Text, "", None,
        "The sender's address.";
    EMAIL_USER = "email.user", Kind::Text, "", None,
        "The user name at the SMTP server.";
    EMAIL_PASSWORD = "email.password", Kind::Secret, "", None,
        "Its password. Set it with `chatty-server email setup --password-file`.";
    EMAIL_CA = "email.ca", Kind::Certificates, "", None,
        "The SMTP server's private certificate authority. Set it with `chatty-server email setup --ca-file`.";
    EMAIL_DELAY = "email.delay_seconds", Number(1, 86_400), "900", None,
        "How long a mention or a direct message stays unread before it is emailed.";
    EMAIL_INCLUDE_TEXT = "email.include_text", Switch, "yes", None,
        "Whether emails can show messages, or only their authors and rooms.";
    SSO_ISSUER = "sso.issuer", Kind::Text, "", None,
        "The issuer URL of the OpenID Connect provider.";
    SSO_NAME = "sso.name", Kind::Text, "SSO", None,
        "The provider's name on the login button.";
    SSO_DAYS = "sso.days", Number(1, 365), "7", None,
        "How long a login at the provider confirms an account and its groups.";
    SSO_ADMIN_GROUP = "sso.admin_group", Kind::Text, "", None,
        "The provider's group whose members are administrators.";
    SSO_CLIENT_ID = "sso.client_id", Kind::Text, "", None,
        "The ID of this chat at the provider.";
    SSO_CLIENT_SECRET = "sso.client_secret", Kind::Secret, "", None,
        "Its secret. Set it with `chatty-server sso setup --secret-file`.";
    SSO_GROUPS = "sso.groups", Kind::Text, "", None,
        "The groups whose members are admitted, separated by commas. A comma in a name needs a backslash before it.";
    SSO_DOMAINS = "sso.domains", Kind::Text, "", None,
        "The domains whose verified email addresses are admitted, separated by commas.";
    SSO_EVERYONE = "sso.everyone", Switch, "no", None,
        "Whether everyone at the provider is admitted.";
    SSO_GROUPS_CLAIM = "sso.groups_claim", Kind::Text, "groups", None,
        "The claim that lists a user's groups. Dots lead into nested claims.";
    SSO_SCOPES = "sso.scopes", Kind::Text, "", None,
        "Further scopes to request, separated by commas.";
    SSO_CA = "sso.ca", Kind::Certificates, "", None,
        "The provider's private certificate authority. Set it with `chatty-server sso setup --ca-file`.";
}

impl Setting {
    /// Finds a setting by its key.
    ///
    /// # Errors
    /// There is none.
    pub fn named(key: &str) -> Result<Self, String> {
        ALL.iter().copied().find(|it| it.key == key).ok_or_else(|| {
            let keys = || ALL.iter().map(|it| it.key);
            let in_section = keys().find(|it| it.split_once('.').is_some_and(|(_, it)| it == key));
            let advice = in_section.or_else(|| nearest(key, keys()));
            let advice = advice.map(|it| format!("did you mean {it}? ")).unwrap_or_default();
            format!(
                "{key:?} is not a cluster setting; {advice}`chatty-server config list` shows them"
            )
        })
    }

    /// Whether administrators are barred from changing the setting with this key.
    pub fn is_owner_only(key: &str) -> bool {
        matches!(
            key.split('.').next(),
            Some("retention" | "audit" | "require_second_factor" | "sso" | "link_previews")
        )
    }

    /// The title of the setting with this key, under the code of its translations.
    pub fn label_text(key: &str, label: &str) -> Text {
        Text::new(&Self::text_code(key), label, &[])
    }

    /// Its description, likewise.
    pub fn description_text(key: &str, description: &str) -> Text {
        Text::new(&format!("{}-description", Self::text_code(key)), description, &[])
    }

    fn text_code(key: &str) -> String {
        format!("chat-setting-{}", key.replace(['.', '_'], "-"))
    }

    /// The stored form of a [`Kind::Secret`].
    pub fn encrypt(self, key: &TokenKey, secret: &Secret) -> String {
        Secret::of(&key.encrypt(&self.purpose(), secret.reveal().as_bytes())).reveal().to_owned()
    }

    /// The secret in a stored value, unless the cluster has had new keys since.
    pub fn decrypt(self, key: &TokenKey, stored: &str) -> Option<Secret> {
        let bytes = key.decrypt(&self.purpose(), &Secret::new(stored).bytes()?)?;
        String::from_utf8(bytes).ok().map(Secret::new)
    }

    fn purpose(self) -> String {
        format!("chatty 1 setting {}", self.key)
    }

    /// Checks a value, and returns it as it is stored.
    ///
    /// # Errors
    /// What to write instead.
    pub fn parse(self, text: &str) -> Result<String, String> {
        let number = parse_number(self.key, text).filter(|_| matches!(self.kind, Number(..)));
        self.kind
            .normalize(&number.map_or_else(|| text.to_owned(), |it| it.to_string()))
            .ok_or_else(|| {
                format!("{}: {text:?} is not valid; use {}", self.key, self.kind.expected())
            })
    }
}
