//! The server's configuration file, `server.toml`.
//!
//! This module parses and validates the file into a [`Config`]. The `template` module has the file
//! that `init` writes, which documents the keys. The `reader` module hands out the values, and
//! builds the errors: each is one line that names the file, the line and the key, and says how to
//! fix the problem. In the functions here, `top` is the file's top level, and `at` is the location
//! of a value. A call such as `top.text("name", "s1")` reads the string `name`, and shows `"s1"` as
//! an example in errors. `section.number("rooms", 1, default)` reads a number of at least 1.
//!
//! The cluster's servers come from the roster, the numbered list that they keep in their data
//! folders. Only a server without a roster uses the fixed `[[servers]]` list in the file.

mod backup;
mod duplicate;
mod irc;
mod keys;
mod reader;
mod log_level;
mod lookalikes;
mod monitoring;
mod overrides;
mod proxies;
mod push;
mod search;
mod sizes;
mod template;
mod web;

use std::net::SocketAddr;
use std::num::NonZeroU8;
use std::path::{Path, PathBuf};
use std::time::Duration;

use chatty_core::config::{Feeds, Limits, Timing};
use chatty_core::event::Retention;
use chatty_core::id::ServerName;
use chatty_core::node::settings::Settings;
use chatty_core::session::ServerAddr;
use chatty_core::types::file::FILE_BYTES_MAX;
use chatty_core::types::roster::MEMBERS_MAX;
use chatty_net::is_address;
use chatty_runtime::store::roster_file;
use chatty_runtime::system::files::{self, FileError};
use serde::{Deserialize, Serialize};
use toml::de::DeValue;

pub(crate) use backup::BackupCommand;
pub use irc::Irc;
pub use monitoring::Monitoring;
#[doc(hidden)]
pub use overrides::FileKeys;
pub use proxies::Proxies;
pub use push::Push;
use reader::{Section, Source, describe_value};
#[doc(hidden)]
pub use sizes::parse_size;
pub(crate) use sizes::read_memory_from;
use sizes::read_size;
pub(crate) use template::template;
#[doc(hidden)]
pub use template::{Sections, member_template};
use web::ListedServer;
#[doc(hidden)]
pub use web::page as parse_origin;
pub use web::{Acme, Certificate, GuestPolicy, Https, Web};
pub(crate) use web::{is_loopback, loopback_origin};

/// The most servers that a cluster may have.
pub const SERVERS_MAX: usize = MEMBERS_MAX;

/// The default interval between checks for expired messages.
const CHECK_SECONDS: u64 = 3600;
/// The default time from a deletion until its text is purged from the disk: 20 hours, which leaves
/// time to finish within a day.
const PURGE_SECONDS: u64 = 72_000;

const DAY_MS: u64 = 86_400_000;

/// The default free space to keep on the volume, in MiB: enough for the database to flush its
/// memtables and compact its largest tables.
const DISK_RESERVE_MIB: u64 = 256;

/// The default limit of concurrent clients from one address: a quarter of the default limit for
/// the whole server.
const ADDRESS_SESSIONS: usize = 5000;

/// The default time for which the event loop may stall before the server exits.
const WATCHDOG: Duration = Duration::from_secs(30);

/// The minimum size of the client, peer and disk queues in KiB: a few of the longest messages.
const QUEUE_KIB_MIN: u64 = 64;

/// A server's configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// The file it was read from.
    pub file: PathBuf,
    /// This server's name.
    pub name: ServerName,
    /// The UDP address for peers and clients.
    pub listen: SocketAddr,
    /// The data folder.
    pub data: PathBuf,
    /// The server's certificate.
    pub certificate: PathBuf,
    /// The private key of the server's certificate.
    pub key: PathBuf,
    /// The certificate of the cluster's authority.
    pub authority: PathBuf,
    /// The cluster's key for session tokens.
    pub token_key: PathBuf,
    /// All servers when the file was read, this one included: those of the roster in the data
    /// folder if there is one, and otherwise `[[servers]]`. A running server follows the roster.
    pub servers: Vec<ServerAddr>,
    /// How many links push each log to this server.
    pub feeds: Feeds,
    /// Whether people without an account may join with a native client.
    pub guests: GuestPolicy,
    /// The web app and its listeners.
    pub web: Web,
    /// The IRC gateway, if it is on.
    pub irc: Option<Irc>,
    /// Resource limits.
    pub limits: Limits,
    /// The maximum number of concurrent clients from one address (for IPv6, one /64 network).
    pub address_sessions: usize,
    /// The free bytes to keep on the data volume. Below that, writes are refused.
    pub disk_reserve: u64,
    /// How long rooms without a policy of their own keep their messages.
    pub retention: Retention,
    /// How often rooms are checked for expired messages.
    pub retention_period: Duration,
    /// How long deleted text may stay in the database's files before a purge starts.
    pub purge_delay: Duration,
    /// How long a client must be connected before it can be asked to move to a less loaded server.
    /// Zero disables this.
    pub settled: Duration,
    /// How long the event loop may stall before the server exits.
    pub watchdog: Duration,
    /// Whether the server keeps a search index. Without one, each search scans the newest messages.
    pub has_search_index: bool,
    /// The settings for push notifications.
    pub push: Push,
    /// The log settings.
    pub log: LogConfig,
    /// The listener for health checks and metrics.
    pub monitoring: Monitoring,
}

impl Config {
    /// The values in the file that should be equal on all servers.
    pub(crate) fn shared_settings(&self) -> Settings {
        Settings {
            retention: self.retention,
            admits_guests: Some(self.guests == GuestPolicy::Allowed),
        }
    }

    /// Returns the `host:port` at which the other servers reach this one, from its entry in
    /// `servers`. A parsed configuration always has that entry.
    pub fn address(&self) -> &str {
        let own = self.servers.iter().find(|server| server.name == self.name);
        own.map_or("", |server| &server.addr)
    }
}

/// The log settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogConfig {
    /// A filter as `tracing-subscriber` reads it.
    pub level: String,
    /// The output format.
    pub format: LogFormat,
}

/// The format of log lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum LogFormat {
    /// Human-readable text.
    #[default]
    Human,
    /// One JSON object per line.
    Json,
}

/// Why a configuration was rejected. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The file cannot be read.
    #[error(transparent)]
    File(#[from] FileError),
    /// The file is not valid TOML.
    #[error("{}, line {line} ({text:?}): {what}", file.display())]
    Parse {
        /// The file.
        file: PathBuf,
        /// The line number.
        line: usize,
        /// The text of that line.
        text: String,
        /// What is wrong.
        what: String,
    },
    /// A key is unknown, missing or has an invalid value.
    #[error("{}{}: {key}: {what}", file.display(), on_line(*line))]
    Value {
        /// The file.
        file: PathBuf,
        /// The line number, if the error has one.
        line: Option<usize>,
        /// The key.
        key: String,
        /// What is wrong and what to do.
        what: String,
    },
}

/// The part of an error that names the line, as in `, line 7`. It is empty without a line.
fn on_line(line: Option<usize>) -> String {
    line.map_or(String::new(), |line| format!(", line {line}"))
}

/// A server list entry as it is written in files, before [`servers`] has validated it.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawServer {
    pub(crate) name: String,
    pub(crate) addr: String,
}

/// Reads and validates a configuration. Relative paths are resolved against its folder.
///
/// # Errors
/// See [`ConfigError`].
pub fn load(file: &Path) -> Result<Config, ConfigError> {
    parse_with(file, &files::read(file)?, |data| {
        Ok(roster_file::read(data)?.map(|stored| stored.view.servers()))
    })
}

/// Reads only the server's name from a configuration file, so the other keys may be invalid.
#[doc(hidden)]
pub fn name_in(file: &Path) -> Option<ServerName> {
    let table: toml::Table = files::read(file).ok()?.parse().ok()?;
    ServerName::new(table.get("name")?.as_str()?).ok()
}

/// Parses one of our TOML files, with an error that shows the offending line.
#[doc(hidden)]
pub fn from_toml<T: serde::de::DeserializeOwned>(
    file: &Path,
    text: &str,
) -> Result<T, ConfigError> {
    toml::from_str(text).map_err(|error| syntax_error(file, text, &error))
}

/// Converts a TOML error into one that quotes the offending line, with advice for common mistakes.
fn syntax_error(file: &Path, text: &str, error: &toml::de::Error) -> ConfigError {
    let start = error.span().map_or(0, |span| span.start);
    let line_index = text.get(..start).unwrap_or_default().matches('\n').count();
    let line_text = text.lines().nth(line_index).unwrap_or_default();
    let advice = if error.message().starts_with("duplicate key") {
        duplicate::explain(text, line_index)
    } else {
        lookalikes::explain(line_text).map(str::to_owned)
    };
    ConfigError::Parse {
        file: file.to_owned(),
        line: line_index + 1,
        text: line_text.trim().to_owned(),
        what: advice.unwrap_or_else(|| error.message().replace('\n', ", ")),
    }
}

/// Parses and validates the text of the given configuration file. Unlike [`load`], it ignores any
/// roster, so the text needs a `[[servers]]` list.
///
/// # Errors
/// See [`ConfigError`].
pub fn parse(file: &Path, text: &str) -> Result<Config, ConfigError> {
    parse_with(file, text, |_| Ok(None))
}

/// Parses and validates a configuration. `read_roster` is called with the data folder, and returns
/// the servers of the roster there, if there is one.
fn parse_with(
    file: &Path,
    text: &str,
    read_roster: impl FnOnce(&Path) -> Result<Option<Vec<ServerAddr>>, FileError>,
) -> Result<Config, ConfigError> {
    let mut top = Section::parse_file(Source { file, text }, keys::TOP)?;
    let (name, at) = top.text("name", "s1")?;
    let name = ServerName::new(name)
        .map_err(|_| at.error("use 1 to 32 of a-z, 0-9 and '-', as in \"s1\""))?;
    let listen = read_listen(&mut top)?;

    let folder = file.parent().unwrap_or(Path::new("."));
    let mut read_path = |key, example| top.text(key, example).map(|(path, _)| folder.join(path));
    let data = read_path("data", "data")?;
    let certificate = read_path("certificate", "server.pem")?;
    let key = read_path("key", "server.key")?;
    let authority = read_path("authority", "authority.pem")?;
    let token_key = read_path("token_key", "token.key")?;

    let feeds = read_feeds(&mut top)?;
    let memory_bytes = sizes::read_memory(&mut top)?;
    let guests = web::guests(&mut top, GuestPolicy::Allowed)?;

    let has_fixed_list = top.has("servers");
    let ServerList { servers, web_entries } = match read_roster(&data) {
        Ok(Some(members)) => servers_from_roster(&mut top, &name, listen, members)?,
        // With a fixed list, an unreadable data folder is reported by whatever opens it.
        Ok(None) | Err(_) if has_fixed_list => read_fixed_list(&mut top, &name)?,
        Err(error) => return Err(error.into()),
        Ok(None) => {
            if let Some(what) = explain_missing_roster(&data, &key) {
                let key = "data".into();
                return Err(ConfigError::Value { file: file.into(), line: None, key, what });
            }
            // This fails with the error that the list is missing.
            read_fixed_list(&mut top, &name)?
        }
    };
    let web = web::web(&mut top, listen, &web_entries)?;
    let irc = irc::read_section(&mut top, &name, &web)?;

    let mut section = top.section("limits", keys::LIMITS)?;
    let limits = read_core_limits(&mut section)?.within_memory(memory_bytes);
    let address_sessions = section.number("address_sessions", 1, ADDRESS_SESSIONS)?;
    let disk_reserve_mib = section.number("disk_reserve_mib", 0, DISK_RESERVE_MIB)?;
    // With a limit of 0 the watchdog would fire immediately.
    let watchdog = read_seconds(&mut section, "watchdog_seconds", 1, WATCHDOG)?;
    let settled = read_seconds(&mut section, "settled_seconds", 0, Timing::default().settled)?;

    let mut section = top.section("retention", keys::RETENTION)?;
    // The default, 0, means no limit.
    let retention = Retention {
        age_ms: section.number("days", 0, 0_u64)?.saturating_mul(DAY_MS),
        messages: section.number("messages", 0, 0_u64)?,
    };
    let retention_period =
        Duration::from_secs(section.number("check_seconds", 1, CHECK_SECONDS)?);
    let purge_delay = Duration::from_secs(section.number("purge_seconds", 1, PURGE_SECONDS)?);

    let log = read_log(&mut top)?;
    // The backup command is only validated here. Its users read it from the file themselves.
    BackupCommand::parse(&mut top)?;

    Ok(Config {
        file: file.to_owned(),
        name,
        listen,
        data,
        certificate,
        key,
        authority,
        token_key,
        servers,
        feeds,
        guests,
        web,
        irc,
        limits,
        address_sessions,
        retention,
        retention_period,
        purge_delay,
        settled,
        disk_reserve: disk_reserve_mib.saturating_mul(1 << 20),
        watchdog,
        has_search_index: search::read_has_index(&mut top)?,
        push: push::read_section(&mut top)?,
        log,
        monitoring: monitoring::read_section(&mut top)?,
    })
}

/// Reads `listen`, the UDP address.
fn read_listen(top: &mut Section<'_>) -> Result<SocketAddr, ConfigError> {
    let (listen, at) = top.text("listen", "[::]:7400")?;
    let address = listen.parse::<SocketAddr>().ok().filter(|address| address.port() != 0);
    address.ok_or_else(|| {
        at.error(format!(
            "{listen:?} is not address:port; use an IP address of this machine, as in \
             \"10.0.0.1:7400\", or \"[::]:7400\" for all of them"
        ))
    })
}

/// Says what is probably wrong with a server that has neither a roster nor a `[[servers]]` list.
/// Returns `None` if the server does not seem to be one that should have a roster.
fn explain_missing_roster(data: &Path, key_file: &Path) -> Option<String> {
    // Only a server with a roster keeps its key in its data folder.
    if key_file.starts_with(data) {
        return Some(format!(
            "{} has no server list; if this server has lost its data, run `chatty-server join`",
            data.display()
        ));
    }

    // If there is a roster beside the key, that folder is the real data folder.
    let key_folder = key_file.parent()?;
    if !roster_file::paths(key_folder).iter().any(|file| file.exists()) {
        return None;
    }
    Some(format!(
        "{} has no data, but {} has; correct this path",
        data.display(),
        key_folder.display()
    ))
}

/// Reads the keys of `[limits]` that belong to the core's [`Limits`].
fn read_core_limits(section: &mut Section<'_>) -> Result<Limits, ConfigError> {
    let defaults = Limits::default();
    Ok(Limits {
        sessions: section.number("sessions", 1, defaults.sessions)?,
        attach_lag: section.number("attach_lag", 1, defaults.attach_lag)?,
        session_rate: section.number("session_rate", 1, defaults.session_rate)?,
        room_rate: section.number("room_rate", 1, defaults.room_rate)?,
        guest_rate: section.number("guest_rate", 1, defaults.guest_rate)?,
        guest_burst: section.number("guest_burst", 1, defaults.guest_burst)?,
        accounts: section.number("accounts", 1, defaults.accounts)?,
        password_chars: section.number("password_length", 1, defaults.password_chars)?,
        rooms: section.number("rooms", 1, defaults.rooms)?,
        rooms_founded: section.number("rooms_founded", 1, defaults.rooms_founded)?,
        conversations: section.number("conversations", 1, defaults.conversations)?,
        conversations_each: section.number("conversations_each", 1, defaults.conversations_each)?,
        list_rate: section.number("list_rate", 1, defaults.list_rate)?,
        file_bytes: read_size(section, "file_size", FILE_BYTES_MAX, defaults.file_bytes)?,
        account_file_bytes: read_size(
            section,
            "account_files_size",
            u64::MAX,
            defaults.account_file_bytes,
        )?,
        cluster_file_bytes: read_size(
            section,
            "cluster_files_size",
            u64::MAX,
            defaults.cluster_file_bytes,
        )?,
        session_queue_bytes: read_queue_size(
            section,
            "session_queue_kib",
            defaults.session_queue_bytes,
        )?,
        live_queue_bytes: read_queue_size(section, "live_queue_kib", defaults.live_queue_bytes)?,
        unsaved_bytes: read_queue_size(section, "unsaved_kib", defaults.unsaved_bytes)?,
        ..defaults
    })
}

/// Reads a queue size that is written in KiB, and returns it in bytes.
fn read_queue_size(
    section: &mut Section<'_>,
    key: &str,
    default_bytes: usize,
) -> Result<usize, ConfigError> {
    Ok(section.number(key, QUEUE_KIB_MIN, default_bytes / 1024)?.saturating_mul(1024))
}

/// Reads a duration that is written in seconds.
fn read_seconds(
    section: &mut Section<'_>,
    key: &str,
    min_seconds: u64,
    default: Duration,
) -> Result<Duration, ConfigError> {
    // The type of the default also sets the maximum.
    let default_seconds = u32::try_from(default.as_secs()).unwrap_or(u32::MAX);
    let seconds = section.number(key, min_seconds, default_seconds)?;
    Ok(Duration::from_secs(seconds.into()))
}

/// Reads `feeds`, the number of links that push each log to this server.
fn read_feeds(top: &mut Section<'_>) -> Result<Feeds, ConfigError> {
    let Some((at, value)) = top.take("feeds") else { return Ok(Feeds::DEFAULT) };
    let feeds = match &value {
        DeValue::String(text) if text.eq_ignore_ascii_case("all") => Some(Feeds::All),
        DeValue::Integer(digits) => u8::from_str_radix(digits.as_str(), digits.radix())
            .ok()
            .and_then(NonZeroU8::new)
            .map(Feeds::Some),
        _ => None,
    };

    feeds.ok_or_else(|| {
        at.error(format!(
            "{} is not valid; use \"all\" or a number from 1 to 255",
            describe_value(&value)
        ))
    })
}

/// Reads the `[log]` section.
fn read_log(top: &mut Section<'_>) -> Result<LogConfig, ConfigError> {
    let mut section = top.section("log", keys::LOG)?;
    let level = match section.optional_text("level", "info")? {
        None => "info".to_owned(),
        Some((text, at)) => log_level::parse_filter(&text).map_err(|what| at.error(what))?,
    };

    let format = match section.optional_text("format", "human")? {
        None => LogFormat::default(),
        Some((text, at)) => match text.to_lowercase().as_str() {
            "human" => LogFormat::Human,
            "json" => LogFormat::Json,
            _ => {
                return Err(
                    at.error(format!("{text:?} is not a log format; use \"human\" or \"json\""))
                );
            }
        },
    };
    Ok(LogConfig { level, format })
}

/// The cluster's servers. Both lists have one entry for each server, in the same order.
#[derive(Default)]
struct ServerList {
    servers: Vec<ServerAddr>,
    /// What the `[web]` section needs to find each server's web app. `page` is the web app's URL,
    /// if the file gives one.
    web_entries: Vec<ListedServer>,
}

/// Builds the server list from the `members` of a roster. If the file also has a `[[servers]]`
/// list, only its `page` keys still apply. `me` and `listen` are this server's name and address.
fn servers_from_roster(
    top: &mut Section<'_>,
    me: &ServerName,
    listen: SocketAddr,
    mut members: Vec<ServerAddr>,
) -> Result<ServerList, ConfigError> {
    let fixed = if top.has("servers") { read_fixed_list(top, me)? } else { ServerList::default() };
    if !members.iter().any(|server| server.name == *me) {
        // This server has been removed, and runs only to make sure that the others know.
        members.push(ServerAddr { name: me.clone(), addr: listen.to_string() });
    }

    let mut web_entries = Vec::with_capacity(members.len());
    for member in &members {
        let fixed_index = fixed.servers.iter().position(|server| server.name == member.name);
        let page = fixed_index.and_then(|index| fixed.web_entries.get(index)?.page.clone());
        web_entries.push(ListedServer {
            is_me: member.name == *me,
            addr: member.addr.clone(),
            page,
        });
    }
    Ok(ServerList { servers: members, web_entries })
}

/// Reads the fixed `[[servers]]` list, which must include this server, `me`.
fn read_fixed_list(top: &mut Section<'_>, me: &ServerName) -> Result<ServerList, ConfigError> {
    let example = "servers = [{ name = \"s1\", addr = \"10.0.0.1:7400\" }]";
    let sections = top.sections("servers", keys::SERVERS, example)?;
    let mut raw = Vec::new();
    let mut locations = Vec::new();
    let mut web_entries = Vec::new();
    for mut section in sections {
        let (name, _) = section.text("name", "s1")?;
        let (addr, _) = section.text("addr", "10.0.0.1:7400")?;
        let page = match section.optional_text("page", "https://s1.example.org")? {
            None => None,
            Some((text, at)) => Some(web::page(&text).map_err(|what| at.error(what))?),
        };
        web_entries.push(ListedServer { is_me: name == me.as_str(), addr: addr.clone(), page });
        raw.push(RawServer { name, addr });
        locations.push(section.location());
    }

    // An error points to the entry with this index, or without one to the list as a whole.
    let list_error = |index: Option<usize>, what: String| match index.and_then(|i| locations.get(i))
    {
        Some(location) => location.error(what),
        None => {
            let file = top.file().to_owned();
            let key = "servers".to_owned();
            ConfigError::Value { file, line: None, key, what }
        }
    };
    let servers = servers(&raw).map_err(|error| list_error(error.index, error.what))?;
    if servers.iter().any(|server| server.name == *me) {
        return Ok(ServerList { servers, web_entries });
    }

    let names: Vec<&str> = servers.iter().map(|server| server.name.as_str()).collect();
    let what = format!("{me} itself is not in the list ({}); add it", names.join(", "));
    Err(list_error(None, what))
}

/// Why a server list is invalid.
pub(crate) struct ServerListError {
    /// The index of the invalid entry, or `None` if the list as a whole is invalid.
    pub(crate) index: Option<usize>,
    /// What is wrong.
    pub(crate) what: String,
}

/// Validates a server list: its length, each name and address, and that none of them repeats.
pub(crate) fn servers(raw: &[RawServer]) -> Result<Vec<ServerAddr>, ServerListError> {
    if raw.is_empty() || raw.len() > SERVERS_MAX {
        let what = format!("a cluster has 1 to {SERVERS_MAX} servers, not {}", raw.len());
        return Err(ServerListError { index: None, what });
    }

    let mut servers: Vec<ServerAddr> = Vec::new();
    for (index, RawServer { name, addr }) in raw.iter().enumerate() {
        let invalid_entry = |what| Err(ServerListError { index: Some(index), what });
        let name = match ServerName::new(name.as_str()) {
            Ok(name) => name,
            Err(name) => {
                return invalid_entry(format!(
                    "{name:?} is not a valid name; use 1 to 32 of a-z, 0-9 and '-'"
                ));
            }
        };
        if !is_address(addr) {
            return invalid_entry(format!("the addr {addr:?} of {name} is not host:port"));
        }

        if servers.iter().any(|other| other.name == name || other.addr == *addr) {
            return invalid_entry(format!(
                "{name} at {addr} has the same name or address as another server"
            ));
        }
        servers.push(ServerAddr { name, addr: addr.clone() });
    }
    Ok(servers)
}

#[cfg(test)]
mod tests;
