//! The file that a server is started with.
//!
//! The file that `init` writes explains every key (`template`). A mistake is reported in one line with the file, the
//! line, the key and what would be right (`keys`).

mod duplicate;
mod keys;
mod level;
mod pasted;
mod proxies;
mod template;
mod web;

use std::net::SocketAddr;
use std::num::NonZeroU8;
use std::path::{Path, PathBuf};
use std::time::Duration;

use chatty_core::config::{Feeds, Limits, Members, Timing};
use chatty_core::event::Retention;
use chatty_core::id::Slot;
use chatty_core::session::ServerAddr;
use chatty_net::is_address;
use serde::{Deserialize, Serialize};
use toml::de::DeValue;

use crate::files::{self, FileError};

use keys::{Section, Source, shown};
pub use proxies::Proxies;
pub(crate) use template::template;
use web::Listed;
pub(crate) use web::is_loopback;
pub use web::{Certificate, Guests, Web};

/// The most servers that a mesh may have.
pub const SERVERS_MAX: usize = 64;

/// Default for how often rooms are checked for messages that are no longer kept.
const CHECK_SECONDS: u64 = 3600;

/// Default for the MiB left free on the volume: enough for the database to write out what it holds in memory, and to
/// merge its largest tables.
const DISK_RESERVE_MIB: u64 = 256;

/// Default for the most clients at the same time from one address: a quarter of all.
const ADDRESS_SESSIONS: usize = 5000;

/// Default for how long the loop may stand still.
const WATCHDOG: Duration = Duration::from_secs(30);

/// The least that may be set, in KiB, for what waits for a client, a server or the disk: a few of the longest messages.
const QUEUE_KIB_MIN: u64 = 64;

/// The keys outside of sections, and the sections.
const KEYS: [&str; 14] = [
    "name",
    "listen",
    "data",
    "certificate",
    "key",
    "authority",
    "token_key",
    "feeds",
    "guests",
    "web",
    "limits",
    "retention",
    "log",
    "servers",
];
const LIMITS: [&str; 19] = [
    "sessions",
    "address_sessions",
    "attach_lag",
    "session_rate",
    "room_rate",
    "guest_rate",
    "guest_burst",
    "accounts",
    "rooms",
    "rooms_founded",
    "conversations",
    "conversations_each",
    "list_rate",
    "session_queue_kib",
    "live_queue_kib",
    "unsaved_kib",
    "disk_reserve_mib",
    "watchdog_seconds",
    "settled_seconds",
];

/// What a server is started with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// The file it was read from.
    pub file: PathBuf,
    /// This server's slot.
    pub name: Slot,
    /// The UDP address for peers and clients.
    pub listen: SocketAddr,
    /// The folder of the data.
    pub data: PathBuf,
    /// The server's certificate.
    pub certificate: PathBuf,
    /// Its key.
    pub key: PathBuf,
    /// The certificate of the cluster's authority.
    pub authority: PathBuf,
    /// The cluster's key for session tokens.
    pub token_key: PathBuf,
    /// All servers, this one included.
    pub servers: Vec<ServerAddr>,
    /// How many links push each log to this server.
    pub feeds: Feeds,
    /// Whether people without an account may come in with a program.
    pub guests: Guests,
    /// The page, and how it is reached.
    pub web: Web,
    /// Bounds.
    pub limits: Limits,
    /// The most clients at the same time from one address. For IPv6, from one network of 64 bits.
    pub address_sessions: usize,
    /// Bytes of the data's volume that are left free: below that, no writes are taken.
    pub disk_reserve: u64,
    /// How long rooms without a policy of their own keep their messages.
    pub retention: Retention,
    /// How often rooms are checked for what is not kept any longer.
    pub floor_period: Duration,
    /// How long a client must have been here before it may be asked to move to an emptier server; zero: never.
    pub settled: Duration,
    /// How long the loop may stand still.
    pub watchdog: Duration,
    /// What is logged, and how.
    pub log: LogConfig,
}

impl Config {
    /// Who the servers are. A running server asks this, not `servers`, from which it is made.
    pub fn members(&self) -> Members {
        Members { me: self.name.clone(), all: self.servers.clone() }
    }

    /// Where the others find this server.
    pub fn address(&self) -> &str {
        let own = self.servers.iter().find(|server| server.name == self.name);
        own.map_or("", |server| &server.addr)
    }
}

/// What is logged, and how.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogConfig {
    /// A filter as `tracing-subscriber` reads it.
    pub level: String,
    /// How a line looks.
    pub format: LogFormat,
}

/// How a line of the log looks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum LogFormat {
    /// For people.
    #[default]
    Human,
    /// An object a line.
    Json,
}

/// Why a configuration is refused. Nothing was touched.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The file cannot be read.
    #[error(transparent)]
    File(#[from] FileError),
    /// The text is no TOML.
    #[error("{}, line {line} ({text:?}): {what}", file.display())]
    Parse {
        /// Which file.
        file: PathBuf,
        /// Where in it.
        line: usize,
        /// What stands there.
        text: String,
        /// What is wrong.
        what: String,
    },
    /// A key is unknown, is missing, or has a value that cannot be.
    #[error("{}{}: {key}: {what}", file.display(), on_line(*line))]
    Value {
        /// Which file.
        file: PathBuf,
        /// Where in it, if there is a line to look at.
        line: Option<usize>,
        /// Which key.
        key: String,
        /// What is wrong and what to do.
        what: String,
    },
}

fn on_line(line: Option<usize>) -> String {
    line.map_or(String::new(), |line| format!(", line {line}"))
}

/// A server of the list, as files name it.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawServer {
    pub(crate) name: String,
    pub(crate) addr: String,
}

/// Reads and checks a configuration. Relative paths in it begin at its folder.
///
/// # Errors
/// See [`ConfigError`].
pub fn load(file: &Path) -> Result<Config, ConfigError> {
    parse(file, &files::read(file)?)
}

/// Reads a file of ours, with an error that shows the line.
pub(crate) fn from_toml<T: serde::de::DeserializeOwned>(
    file: &Path,
    text: &str,
) -> Result<T, ConfigError> {
    toml::from_str(text).map_err(|error| not_toml(file, text, &error))
}

fn not_toml(file: &Path, text: &str, error: &toml::de::Error) -> ConfigError {
    let start = error.span().map_or(0, |span| span.start);
    let line = text.get(..start).unwrap_or_default().matches('\n').count();
    let wrong = text.lines().nth(line).unwrap_or_default();
    let advice = if error.message().starts_with("duplicate key") {
        duplicate::explain(text, line)
    } else {
        pasted::told(wrong).map(str::to_owned)
    };
    ConfigError::Parse {
        file: file.to_owned(),
        line: line + 1,
        text: wrong.trim().to_owned(),
        what: advice.unwrap_or_else(|| error.message().replace('\n', ", ")),
    }
}

/// Checks the text of a configuration that is in that file.
///
/// # Errors
/// See [`ConfigError`].
pub fn parse(file: &Path, text: &str) -> Result<Config, ConfigError> {
    let mut top = Section::whole(Source { file, text }, &KEYS)?;
    let (name, at) = top.text("name", "s1")?;
    let name =
        Slot::new(name).map_err(|_| at.wrong("use 1 to 32 of a-z, 0-9 and '-', as in \"s1\""))?;
    let (listen, at) = top.text("listen", "[::]:7400")?;
    let address = listen.parse::<SocketAddr>().ok().filter(|address| address.port() != 0);
    let listen = address.ok_or_else(|| {
        at.wrong(format!(
            "{listen:?} is not address:port; use an IP address of this machine, as in \
             \"10.0.0.1:7400\", or \"[::]:7400\" for all of them"
        ))
    })?;
    let folder = file.parent().unwrap_or(Path::new("."));
    let mut path = |key, example| top.text(key, example).map(|(path, _)| folder.join(path));
    let data = path("data", "data")?;
    let certificate = path("certificate", "server.pem")?;
    let key = path("key", "server.key")?;
    let authority = path("authority", "authority.pem")?;
    let token_key = path("token_key", "token.key")?;
    let feeds = feeds(&mut top)?;
    let guests = web::guests(&mut top, Guests::Welcome)?;
    let (servers, listed) = servers_of(&mut top, &name)?;
    let web = web::web(&mut top, listen, &listed)?;

    let mut given = top.section("limits", &LIMITS)?;
    let usual = Limits::default();
    let limits = Limits {
        sessions: given.number("sessions", 1, usual.sessions)?,
        attach_lag: given.number("attach_lag", 1, usual.attach_lag)?,
        session_rate: given.number("session_rate", 1, usual.session_rate)?,
        room_rate: given.number("room_rate", 1, usual.room_rate)?,
        guest_rate: given.number("guest_rate", 1, usual.guest_rate)?,
        guest_burst: given.number("guest_burst", 1, usual.guest_burst)?,
        accounts: given.number("accounts", 1, usual.accounts)?,
        rooms: given.number("rooms", 1, usual.rooms)?,
        rooms_founded: given.number("rooms_founded", 1, usual.rooms_founded)?,
        conversations: given.number("conversations", 1, usual.conversations)?,
        conversations_each: given.number("conversations_each", 1, usual.conversations_each)?,
        list_rate: given.number("list_rate", 1, usual.list_rate)?,
        session_queue_bytes: queue(&mut given, "session_queue_kib", usual.session_queue_bytes)?,
        live_queue_bytes: queue(&mut given, "live_queue_kib", usual.live_queue_bytes)?,
        unsaved_bytes: queue(&mut given, "unsaved_kib", usual.unsaved_bytes)?,
        ..usual
    };
    let address_sessions = given.number("address_sessions", 1, ADDRESS_SESSIONS)?;
    let disk_reserve = given.number("disk_reserve_mib", 0, DISK_RESERVE_MIB)?;
    // Shorter, and the server would end at once.
    let watchdog = seconds(&mut given, "watchdog_seconds", 1, WATCHDOG)?;
    let settled = seconds(&mut given, "settled_seconds", 0, Timing::default().settled)?;

    let mut given = top.section("retention", &["days", "messages", "check_seconds"])?;
    let retention = Retention {
        age_ms: given.number("days", 0, 0_u64)?.saturating_mul(86_400_000),
        messages: given.number("messages", 0, 0_u64)?,
    };
    let floor_period = Duration::from_secs(given.number("check_seconds", 1, CHECK_SECONDS)?);
    let log = log(&mut top)?;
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
        limits,
        address_sessions,
        retention,
        floor_period,
        settled,
        disk_reserve: disk_reserve.saturating_mul(1 << 20),
        watchdog,
        log,
    })
}

fn queue(given: &mut Section<'_>, key: &str, usual: usize) -> Result<usize, ConfigError> {
    Ok(given.number(key, QUEUE_KIB_MIN, usual / 1024)?.saturating_mul(1024))
}

fn seconds(
    given: &mut Section<'_>,
    key: &str,
    least: u64,
    usual: Duration,
) -> Result<Duration, ConfigError> {
    let usual = u32::try_from(usual.as_secs()).unwrap_or(u32::MAX);
    Ok(Duration::from_secs(given.number(key, least, usual)?.into()))
}

fn feeds(top: &mut Section<'_>) -> Result<Feeds, ConfigError> {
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
        at.wrong(format!("{} is not valid; use \"all\" or a number from 1 to 255", shown(&value)))
    })
}

fn log(top: &mut Section<'_>) -> Result<LogConfig, ConfigError> {
    let mut given = top.section("log", &["level", "format"])?;
    let level = match given.text_if_given("level", "info")? {
        None => "info".to_owned(),
        Some((text, at)) => level::filter(&text).map_err(|what| at.wrong(what))?,
    };
    let format = match given.text_if_given("format", "human")? {
        None => LogFormat::default(),
        Some((text, at)) => match text.to_lowercase().as_str() {
            "human" => LogFormat::Human,
            "json" => LogFormat::Json,
            _ => {
                return Err(
                    at.wrong(format!("{text:?} is not a log format; use \"human\" or \"json\""))
                );
            }
        },
    };
    Ok(LogConfig { level, format })
}

fn servers_of(
    top: &mut Section<'_>,
    me: &Slot,
) -> Result<(Vec<ServerAddr>, Vec<Listed>), ConfigError> {
    let example = "servers = [{ name = \"s1\", addr = \"10.0.0.1:7400\" }]";
    let sections = top.sections("servers", &["name", "addr", "page"], example)?;
    let (mut raw, mut places, mut listed) = (Vec::new(), Vec::new(), Vec::new());
    for mut section in sections {
        let (name, _) = section.text("name", "s1")?;
        let (addr, _) = section.text("addr", "10.0.0.1:7400")?;
        let page = match section.text_if_given("page", "https://s1.example.org")? {
            None => None,
            Some((text, at)) => Some(web::page(&text).map_err(|what| at.wrong(what))?),
        };
        listed.push(Listed { is_me: name == me.as_str(), addr: addr.clone(), page });
        raw.push(RawServer { name, addr });
        places.push(section.place());
    }
    let wrong = |at: Option<usize>, what: String| match at.and_then(|at| places.get(at)) {
        Some(place) => place.wrong(what),
        None => {
            let (file, key) = (top.file().to_owned(), "servers".to_owned());
            ConfigError::Value { file, line: None, key, what }
        }
    };
    let servers = servers(&raw).map_err(|error| wrong(error.at, error.what))?;
    if servers.iter().any(|server| server.name == *me) {
        return Ok((servers, listed));
    }
    let names: Vec<&str> = servers.iter().map(|server| server.name.as_str()).collect();
    let what = format!("{me} itself is not in the list ({}); add it", names.join(", "));
    Err(wrong(None, what))
}

/// Why a list of servers cannot be.
pub(crate) struct WrongServers {
    /// Which of them is wrong, counted from 0; `None` if it is the list.
    pub(crate) at: Option<usize>,
    /// What is wrong.
    pub(crate) what: String,
}

/// A list of servers, or what is wrong with it.
pub(crate) fn servers(raw: &[RawServer]) -> Result<Vec<ServerAddr>, WrongServers> {
    if raw.is_empty() || raw.len() > SERVERS_MAX {
        let what = format!("a cluster has 1 to {SERVERS_MAX} servers, not {}", raw.len());
        return Err(WrongServers { at: None, what });
    }
    let mut servers: Vec<ServerAddr> = Vec::new();
    for (at, RawServer { name, addr }) in raw.iter().enumerate() {
        let wrong = |what| Err(WrongServers { at: Some(at), what });
        let name = match Slot::new(name.as_str()) {
            Ok(name) => name,
            Err(name) => {
                return wrong(format!(
                    "{name:?} is not a valid name; use 1 to 32 of a-z, 0-9 and '-'"
                ));
            }
        };
        if !is_address(addr) {
            return wrong(format!("the addr {addr:?} of {name} is not host:port"));
        }
        if servers.iter().any(|other| other.name == name || other.addr == *addr) {
            return wrong(format!(
                "{name} at {addr} has the same name or address as another server"
            ));
        }
        servers.push(ServerAddr { name, addr: addr.clone() });
    }
    Ok(servers)
}

#[cfg(test)]
mod tests;
