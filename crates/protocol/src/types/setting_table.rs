//! The table of cluster settings, which apply to all servers. `chatty-server config`, the owner's
//! settings page and `docs/reference/configuration.md` all come from it.
//!
//! Each row of the table defines a constant of the type [`Setting`], and [`ALL`] lists them. A row
//! only describes its setting, and holds no current value. The methods after the table find a
//! setting by its key, check a value for it, translate its texts, and encrypt the values of secret
//! settings.

use crate::types::event::KEEP_MESSAGES_MAX;
use crate::types::file::FILE_BYTES_MAX;
use crate::types::secret::Secret;
use crate::types::setting_kind::Kind::{self, Contact, Folder, Hosts, Name, Number, Size, Switch};
use crate::types::setting_kind::{parse_number, unquote};
use crate::types::strings::nearest::nearest;
use crate::types::token::TokenKey;
use crate::types::translatable::Text;

/// The highest value of a limit that has no specific maximum.
const COUNT_MAX: u64 = 1_000_000_000;
/// The kind of most limits: a positive number.
const COUNT: Kind = Number(1, COUNT_MAX);

/// The description of a setting that applies to all servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Setting {
    /// The setting's name, such as `limits.file_size`. If the setting can be in `server.toml`, this
    /// is also its path there.
    pub key: &'static str,
    /// The type of its values.
    pub kind: Kind,
    /// The default value, or empty if the table has none. Most limits have their defaults in the
    /// server's `Limits` instead.
    #[doc(hidden)]
    pub default: &'static str,
    /// The setting's title on the owner's settings page. With `None`, only an operator can see and
    /// set it.
    pub label: Option<&'static str>,
    /// What the setting does, as it is shown to people.
    pub description: &'static str,
    /// The first minor version of the protocol whose servers apply the setting. Older servers
    /// ignore it.
    pub since: u16,
}

/// The first release whose servers have this minor version of the protocol, such as `0.3.0` for 5.
#[doc(hidden)]
pub fn release_of(minor: u16) -> String {
    // Since 0.2.0, which has version 4, each release has raised the version by one. Earlier
    // versions count as 0.1.0.
    let release = minor.saturating_sub(2).max(1);
    format!("0.{release}.0")
}

/// The highest value that the setting [`FILES`] can have.
pub const FILES_LIMIT_MAX: u64 = 10_000_000;

/// Defines a constant for each setting, and [`ALL`]. Each row has the form
/// `NAME = "key" since MINOR_VERSION, kind, "default", label, "description";`.
macro_rules! settings {
    ($($name:ident = $key:literal since $since:literal, $kind:expr, $default:literal, $label:expr, $description:literal;)*) => {
        $(
            #[doc = $description]
            pub const $name: Setting =
                Setting { key: $key, since: $since, kind: $kind, default: $default, label: $label, description: $description };
        )*
        /// Every setting.
        pub const ALL: &[Setting] = &[$($name),*];
    };
}
settings! {
    GUESTS = "guests" since 5, Switch, "yes", Some("Anyone can join"),
        "Whether people can join without an invitation.";
    RETENTION_DAYS = "retention.days" since 5, Number(0, 36_500), "0", Some("Days to keep messages"),
        "Older messages are erased, unless their room has its own limit. 0 means no limit.";
    RETENTION_MESSAGES = "retention.messages" since 5, Number(0, KEEP_MESSAGES_MAX), "0", Some("Messages to keep per room"),
        "The oldest beyond this number are erased, unless their room has its own limit. 0 means no limit.";
    AUDIT_DAYS = "audit.days" since 5, Number(0, 36_500), "365", Some("Days to keep the audit log"),
        "Older entries of the audit log are erased. 0 means no limit.";
    PUSH_INCLUDE_TEXT = "push.include_text" since 5, Switch, "yes", Some("Text in notifications"),
        "Whether push notifications show the message, or only its author and room.";
    CALLS = "calls" since 6, Switch, "yes", Some("Calls"),
        "Whether people can call each other and share their screens.";
    LINK_PREVIEWS = "link_previews" since 6, Switch, "no", Some("Link previews"),
        "Whether servers fetch the pages that messages link to, and show their titles.";
    OFFLINE_DAYS = "offline_days" since 5, Number(0, 365), "14", Some("Days of offline history"),
        "How long browsers keep recent messages for reading without a network. 0 turns this off.";
    FILE_SIZE = "limits.file_size" since 5, Size(FILE_BYTES_MAX), "", Some("Largest file"),
        "The maximum size of one file. 0 turns files off.";
    ACCOUNT_FILES_SIZE = "limits.account_files_size" since 5, Size(u64::MAX), "", Some("File storage per person"),
        "The maximum size of all files of one account.";
    CLUSTER_FILES_SIZE = "limits.cluster_files_size" since 5, Size(u64::MAX), "", Some("Total file storage"),
        "The maximum size of all files in the chat.";
    FILES = "limits.files" since 6, Number(1, FILES_LIMIT_MAX), "250000", Some("Number of files"),
        "The maximum number of files, of which one account can have a fifth. Each takes about 500 bytes of every server's memory.";
    PASSWORD_LENGTH = "limits.password_length" since 5, Number(1, 64), "", Some("Shortest password"),
        "The minimum number of characters in a new password.";
    REQUIRE_SECOND_FACTOR = "require_second_factor" since 5, Switch, "no", Some("Require a second factor"),
        "Whether everyone who has a password also needs a code from an authenticator app.";
    ACCOUNTS = "limits.accounts" since 5, COUNT, "", Some("Accounts"),
        "The maximum number of accounts.";
    ROOMS = "limits.rooms" since 5, COUNT, "", Some("Rooms"),
        "The maximum number of rooms.";
    ROOMS_FOUNDED = "limits.rooms_founded" since 5, COUNT, "", Some("Rooms per person"),
        "How many rooms one account can create.";
    CONVERSATIONS = "limits.conversations" since 5, COUNT, "", Some("Direct conversations"),
        "The maximum number of direct conversations.";
    CONVERSATIONS_EACH = "limits.conversations_each" since 5, COUNT, "", Some("Direct conversations per person"),
        "How many one account can start on a server between its restarts.";
    SESSION_RATE = "limits.session_rate" since 5, Number(50, COUNT_MAX), "", Some("Message rate per person"),
        "Messages per second from one account. Other requests count as several messages.";
    ROOM_RATE = "limits.room_rate" since 5, COUNT, "", Some("Message rate per room"),
        "Messages per second to one room through one server.";
    GUEST_RATE = "limits.guest_rate" since 5, COUNT, "", Some("Rate of new accounts"),
        "New accounts per second on one server.";
    GUEST_BURST = "limits.guest_burst" since 5, COUNT, "", Some("Burst of new accounts"),
        "How many accounts can be created at once on one server.";
    LIST_RATE = "limits.list_rate" since 5, Number(1000, COUNT_MAX), "", Some("Rate of list entries"),
        "Entries of room and member lists that one server scans per second.";
    PUBLIC_NAME = "public_name" since 5, Name, "", None,
        "One DNS name with the addresses of all servers.";
    PREVIOUS_NAME = "previous_name" since 5, Name, "", None,
        "An earlier public name that keeps working.";
    PUSH_ENABLED = "push.enabled" since 5, Switch, "yes", None,
        "Whether servers send push notifications.";
    PUSH_CONTACT = "push.contact" since 5, Contact, "", None,
        "Where push services can reach you. Without it, they get the web app's address.";
    PUSH_EXTRA_HOSTS = "push.extra_hosts" since 5, Hosts, "", None,
        "Further push services and ntfy servers that users can subscribe with, even on a private network.";
    PUSH_CA = "push.ca" since 7, Kind::Certificates, "", None,
        "The private certificate authority of those. Set it with `chatty-server config set push.ca FILE`.";
    APPS_PRIVATE_HOSTS = "apps.private_hosts" since 6, Hosts, "", None,
        "The hosts on a private network that the request URLs of apps can name, also without HTTPS.";
    SITE_AWAY_HOURS = "sites.away_hours" since 5, Number(0, 87_600), "168", None,
        "How long a site may be away before `chatty health` fails. 0 means no limit.";
    BACKUP_FOLDER = "backup.folder" since 5, Folder, "", None,
        "The folder in which each server saves scheduled backups.";
    BACKUP_HOURS = "backup.hours" since 5, Number(1, 8760), "24", None,
        "The hours between scheduled backups.";
    BACKUP_KEEP = "backup.keep" since 5, Number(1, 1000), "7", None,
        "How many scheduled backups each server keeps.";
    BACKUP_WITH_KEYS = "backup.with_keys" since 5, Switch, "no", None,
        "Whether scheduled backups contain the cluster's keys.";
    BACKUP_OFFSITE = "backup.offsite" since 7, Switch, "no", None,
        "Whether `chatty health` fails unless a server's backup command has succeeded within two intervals.";
    EMAIL_HOST = "email.host" since 6, Kind::Text, "", None,
        "The SMTP server, as HOST or HOST:PORT. Without it, no email is sent.";
    EMAIL_SECURITY = "email.security" since 6, Kind::Text, "", None,
        "starttls, tls, or none for a relay on a private network. Without it, port 465 uses tls and all others starttls.";
    EMAIL_FROM = "email.from" since 6, Kind::Text, "", None,
        "The sender's address.";
    EMAIL_USER = "email.user" since 6, Kind::Text, "", None,
        "The user name at the SMTP server.";
    EMAIL_PASSWORD = "email.password" since 6, Kind::Secret, "", None,
        "Its password. Set it with `chatty-server email setup --password-file`.";
    EMAIL_CA = "email.ca" since 6, Kind::Certificates, "", None,
        "The SMTP server's private certificate authority. Set it with `chatty-server email setup --ca-file`.";
    EMAIL_DELAY = "email.delay_seconds" since 6, Number(1, 86_400), "900", None,
        "How long a mention or a direct message stays unread before it is emailed.";
    EMAIL_INCLUDE_TEXT = "email.include_text" since 6, Switch, "yes", None,
        "Whether emails can show messages, or only their authors and rooms.";
    SSO_ISSUER = "sso.issuer" since 5, Kind::Text, "", None,
        "The issuer URL of the OpenID Connect provider.";
    SSO_NAME = "sso.name" since 5, Kind::Text, "SSO", None,
        "The provider's name on the login button.";
    SSO_DAYS = "sso.days" since 5, Number(1, 365), "7", None,
        "How long a login at the provider confirms an account and its groups.";
    SSO_ADMIN_GROUP = "sso.admin_group" since 5, Kind::Text, "", None,
        "The provider's group whose members are administrators.";
    SSO_CLIENT_ID = "sso.client_id" since 5, Kind::Text, "", None,
        "The ID of this chat at the provider.";
    SSO_CLIENT_SECRET = "sso.client_secret" since 5, Kind::Secret, "", None,
        "Its secret. Set it with `chatty-server sso setup --secret-file`.";
    SSO_GROUPS = "sso.groups" since 5, Kind::Text, "", None,
        "The groups whose members are admitted, separated by commas. A comma in a name needs a backslash before it.";
    SSO_DOMAINS = "sso.domains" since 5, Kind::Text, "", None,
        "The domains whose verified email addresses are admitted, separated by commas.";
    SSO_EVERYONE = "sso.everyone" since 5, Switch, "no", None,
        "Whether everyone at the provider is admitted.";
    SSO_GROUPS_CLAIM = "sso.groups_claim" since 5, Kind::Text, "groups", None,
        "The claim that lists a user's groups. Dots lead into nested claims.";
    SSO_SCOPES = "sso.scopes" since 5, Kind::Text, "", None,
        "Further scopes to request, separated by commas.";
    SSO_CA = "sso.ca" since 5, Kind::Certificates, "", None,
        "The provider's private certificate authority. Set it with `chatty-server sso setup --ca-file`.";
}

impl Setting {
    /// Finds a setting by its key.
    ///
    /// # Errors
    /// No setting has this key. The error suggests a similar key, if there is one.
    pub fn named(key: &str) -> Result<Self, String> {
        if let Some(setting) = ALL.iter().find(|setting| setting.key == key) {
            return Ok(*setting);
        }

        let advice = match similar_key(key) {
            Some(suggestion) => format!("did you mean {suggestion}? "),
            None => String::new(),
        };
        Err(format!(
            "{key:?} is not a cluster setting; {advice}`chatty-server config list` shows them"
        ))
    }

    /// Whether the setting with this key is reserved for the cluster's owner, so that other
    /// administrators can't change it.
    pub fn is_owner_only(key: &str) -> bool {
        // A key without a dot is its own section.
        let section = key.split('.').next();
        matches!(
            section,
            Some("retention" | "audit" | "require_second_factor" | "sso" | "link_previews")
        )
    }

    /// Makes the English `label` of the setting with this key translatable.
    pub fn label_text(key: &str, label: &str) -> Text {
        Text::new(&Self::translation_code(key), label, &[])
    }

    /// Makes the English `description` of the setting with this key translatable.
    pub fn description_text(key: &str, description: &str) -> Text {
        Text::new(&format!("{}-description", Self::translation_code(key)), description, &[])
    }

    /// The code under which a setting's label is translated, such as
    /// `chat-setting-limits-file-size`.
    fn translation_code(key: &str) -> String {
        format!("chat-setting-{}", key.replace(['.', '_'], "-"))
    }

    /// Encrypts the value of a [`Kind::Secret`] setting with the cluster's token key, and returns
    /// the text to store.
    pub fn encrypt(self, key: &TokenKey, secret: &Secret) -> String {
        let encrypted = key.encrypt(&self.encryption_context(), secret.reveal().as_bytes());
        // `Secret::of` encodes the bytes in base 32.
        Secret::of(&encrypted).reveal().to_owned()
    }

    /// The inverse of [`Self::encrypt`]. `None` if the value can't be decrypted, for example
    /// because the cluster has had new keys since it was stored.
    pub fn decrypt(self, key: &TokenKey, stored: &str) -> Option<Secret> {
        let encrypted = Secret::new(stored).bytes()?;
        let decrypted = key.decrypt(&self.encryption_context(), &encrypted)?;
        String::from_utf8(decrypted).ok().map(Secret::new)
    }

    /// Ties an encrypted value to this setting, so that it can't be decrypted as the value of
    /// another.
    fn encryption_context(self) -> String {
        format!("chatty 1 setting {}", self.key)
    }

    /// Checks a value, and returns it as it is stored.
    ///
    /// # Errors
    /// The value is not valid for this setting. The error says what to write instead.
    pub fn parse(self, text: &str) -> Result<String, String> {
        // This setting is a choice of words, for which there is no `Kind`.
        if self == EMAIL_SECURITY {
            let choice = ["starttls", "tls", "none"]
                .into_iter()
                .find(|known| known.eq_ignore_ascii_case(unquote(text)));
            return choice.map(str::to_owned).ok_or_else(|| {
                format!("{}: {text:?} is not valid; use starttls, tls or none", self.key)
            });
        }

        // A number can have a unit of time, as in `90d`, which `normalize` doesn't accept.
        let normalized = if matches!(self.kind, Number(..))
            && let Some(number) = parse_number(self.key, text)
        {
            self.kind.normalize(&number.to_string())
        } else {
            self.kind.normalize(text)
        };
        normalized.ok_or_else(|| {
            format!("{}: {text:?} is not valid; use {}", self.key, self.kind.expected())
        })
    }
}

/// The key that was probably meant. That is the typed text with a section before it, such as
/// `limits.file_size` for `file_size`, or else the key with the nearest spelling. `None` if no key
/// is close.
fn similar_key(typed: &str) -> Option<&'static str> {
    for setting in ALL {
        if let Some((_section, name)) = setting.key.split_once('.')
            && name == typed
        {
            return Some(setting.key);
        }
    }
    nearest(typed, ALL.iter().map(|setting| setting.key))
}
