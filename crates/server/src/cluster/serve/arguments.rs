//! The arguments of `chatty-server serve`. Each can also be given as an environment variable:
//! `--web-port` is `CHATTY_WEB_PORT`.

use std::collections::BTreeSet;
use std::error::Error;
use std::ffi::OsString;
use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use chatty_core::id::ServerName;

use chatty_core::types::secret::Secret;
use chatty_core::types::setting_kind::{parse_number, unquote};
use chatty_core::types::strings::nearest::nearest;
use chatty_runtime::system::files::{self, FileError};
use chatty_runtime::system::random;
use chatty_services::enrolment::discovery::Peers;
use clap::{Args, Command};

use super::super::home::Home;
use super::super::options::{ClusterOptions, SiteOptions, switch};
use super::super::{Address, Outcome, any_ip, install, server_name};

const PREFIX: &str = "CHATTY_";
/// The variable with the secret that the peers share. It has no flag, because other users can see
/// arguments.
const SECRET: &str = "CHATTY_SECRET";
const SECRET_CHARS_MIN: usize = 32;
/// The variables that are not options of `serve`.
const OTHER_VARIABLES: [&str; 6] =
    [SECRET, super::CONTINUED, "CHATTY_MENDED", "CHATTY_PAGE", "CHATTY_CLUSTER", "CHATTY_NICK"];

#[derive(Debug, Args)]
pub(crate) struct Serve {
    /// The name or IP address at which clients and other servers reach this one [default port: 7400].
    #[arg(long, value_name = "HOST[:PORT]")]
    pub(super) address: Address,
    /// Another address for clients, if they can't use that one.
    #[arg(long, value_name = "HOST[:PORT]")]
    client_address: Option<Address>,
    #[command(flatten)]
    peers: PeerOptions,
    /// Create that file with a random secret if it is missing.
    #[arg(long, requires = "secret_file")]
    generate_secret: bool,
    /// With no, never create a cluster or let a peer do so: use it once the cluster exists. With on-request, wait for
    /// `chatty-server create`.
    #[arg(long, value_name = "yes|no|on-request", default_value = "yes", value_parser = creation)]
    pub(super) create: Creation,
    /// A folder with backups. While it has any, a server without data waits for its peers or a restore, and creates no cluster.
    #[arg(long, value_name = "FOLDER")]
    pub(super) backups: Option<PathBuf>,
    /// The log's level, from error to trace [default: info].
    #[arg(long, value_name = "LEVEL")]
    pub(super) log_level: Option<String>,
    /// Serve health checks and metrics on this TCP port.
    #[arg(long, value_name = "[IP:]PORT", value_parser = listener)]
    pub(super) monitoring: Option<String>,
    /// Serve IRC on this TCP port.
    #[arg(long, value_name = "[IP:]PORT", value_parser = listener)]
    pub(super) irc: Option<String>,
    /// A program with its arguments, separated by spaces, that gets each scheduled backup on standard input.
    #[arg(long, value_name = "COMMAND")]
    pub(super) backup_command: Option<String>,

    /// Join again although this server was removed.
    #[arg(long)]
    pub(super) rejoin: bool,
    /// An ID that changes when the container is created anew, such as a pod's UID. A removed server joins again once
    /// it has changed.
    #[arg(long, value_name = "ID")]
    pub(super) instance: Option<String>,
    /// How long to drain on SIGTERM before stopping.
    #[arg(long, value_name = "SECONDS", default_value_t = 0, value_parser = seconds)]
    drain: u64,
    /// How long a majority must have missed the member at this address before this server replaces it.
    #[arg(long, value_name = "SECONDS", default_value_t = 120, value_parser = seconds)]
    pub(super) replace_after: u64,
    /// This server's name, if it is new [default: s1, s2, … by its position among the peers].
    #[arg(long, value_parser = server_name)]
    pub(super) name: Option<ServerName>,
    /// The server's folder [default: as for `new`].
    #[arg(long)]
    pub(super) dir: Option<PathBuf>,
    #[command(flatten)]
    pub(super) options: ClusterOptions,
    #[command(flatten)]
    pub(super) site: SiteOptions,
}

/// How to find the servers of `serve`, and to prove their secret.
#[derive(Debug, Args)]
pub(crate) struct PeerOptions {
    /// The addresses of the servers, in the same order on each. The first creates the cluster [default: none].
    #[arg(long = "peers", value_name = "ADDRESSES", value_delimiter = ',')]
    list: Vec<Address>,
    /// The file with the secret that the peers share, of at least 32 characters. CHATTY_SECRET gives it directly.
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
}

/// When empty servers create a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Creation {
    AtOnce,
    OnRequest,
    Never,
}

fn creation(text: &str) -> Result<Creation, &'static str> {
    match switch(text) {
        Ok(true) => Ok(Creation::AtOnce),
        Ok(false) => Ok(Creation::Never),
        Err(_) if text.eq_ignore_ascii_case("on-request") => Ok(Creation::OnRequest),
        Err(_) => Err("use yes, no or on-request"),
    }
}

pub(super) fn seconds(text: &str) -> Result<u64, &'static str> {
    parse_number("seconds", text).ok_or("use a number of seconds, or a time such as 5min")
}

/// Parses `[IP:]PORT`. A port alone means all addresses.
fn listener(text: &str) -> Result<String, &'static str> {
    let address =
        text.parse().or_else(|_| text.parse().map(|port| SocketAddr::new(any_ip(), port)));
    address
        .map(|address| address.to_string())
        .map_err(|_| "use a port, or an IP address and a port as in 127.0.0.1:6667")
}

/// The secret in the variables of a command that runs in a server's container.
pub(crate) fn secret_in_environment() -> Option<Secret> {
    let file = std::env::var("CHATTY_SECRET_FILE").ok().filter(|file| !file.is_empty());
    let secret_file = file.map(|file| PathBuf::from(unquote(&file)));
    let options = PeerOptions { list: Vec::new(), secret_file };
    options.secret().ok().flatten()
}

impl Serve {
    /// The name from `--name`, or else s1, s2, … by the position of this server among the peers.
    pub(super) fn preferred_name(&self) -> Outcome<ServerName> {
        if let Some(name) = &self.name {
            return Ok(name.clone());
        }

        let list = &self.peers.list;
        let position = list.iter().position(|listed| *listed == self.address).unwrap_or(list.len());
        Ok(server_name(&format!("s{}", position + 1))?)
    }

    /// Checks the options for a new server.
    pub(super) fn check(&self, home: &Home) -> Outcome {
        // With `on-request`, an orchestrator runs the server, and its DNS may still lack the name.
        if self.create != Creation::OnRequest {
            self.address.resolve().map_err(|error| format!("--address: {error}"))?;
        }
        install::check_settings(
            home,
            &self.preferred_name()?,
            &self.address,
            self.options.settings(&self.address)?,
        )
    }

    /// Checks the list of peers, and reads their shared secret.
    pub(super) fn peers(&self) -> Outcome<Peers> {
        let address = self.address.to_string();
        let list = self.peers.list()?;
        if self.create == Creation::AtOnce && !list.is_empty() && !list.contains(&address) {
            return Err(format!(
                "CHATTY_PEERS lacks this server's CHATTY_ADDRESS, {address}; add it, or set CHATTY_CREATE=no to only join"
            )
            .into());
        }

        if self.site.site().is_some() && list.first().is_none_or(|first| *first == address) {
            return Err(
                "with CHATTY_SITE, list the main site's servers first in CHATTY_PEERS".into()
            );
        }

        if let Some(file) = &self.peers.secret_file
            && self.generate_secret
        {
            create_once(file).map_err(|error| format!("CHATTY_SECRET_FILE: {error}"))?;
        }

        let is_alone =
            self.create != Creation::OnRequest && list.iter().all(|listed| *listed == address);
        let secret = match self.peers.secret()? {
            None if !is_alone => return Err(too_short(SECRET)),
            secret => secret,
        };
        let client_address = self.client_address.as_ref().map(Address::to_string);
        let drain_limit = Duration::from_secs(self.drain);
        Ok(Peers { address, client_address, drain_limit, list, secret, is_secret_retired: false })
    }
}

impl PeerOptions {
    /// Returns the peers for a command such as `create`, which is not itself one of the servers.
    pub(super) fn for_command(&self) -> Outcome<Peers> {
        if self.list.is_empty() {
            return Err("name the servers with CHATTY_PEERS".into());
        }
        let secret = Some(self.secret()?.ok_or_else(|| too_short(SECRET))?);
        Ok(Peers { list: self.list()?, secret, ..Peers::default() })
    }

    fn list(&self) -> Outcome<Vec<String>> {
        let list: Vec<_> = self.list.iter().map(Address::to_string).collect();
        if list.iter().collect::<BTreeSet<_>>().len() < list.len() {
            return Err("CHATTY_PEERS lists an address twice".into());
        }
        Ok(list)
    }

    fn secret(&self) -> Outcome<Option<Secret>> {
        let variable = std::env::var(SECRET).ok().filter(|secret| !secret.is_empty());
        let (source, secret) = match (variable, &self.secret_file) {
            (Some(_), Some(_)) => {
                return Err("set either CHATTY_SECRET or CHATTY_SECRET_FILE, not both".into());
            }
            (Some(secret), None) => (SECRET, secret),
            (None, Some(file)) => {
                let source = "CHATTY_SECRET_FILE";
                (source, files::read(file).map_err(|error| format!("{source}: {error}"))?)
            }
            (None, None) => return Ok(None),
        };

        if secret.trim().chars().count() < SECRET_CHARS_MIN {
            return Err(too_short(source));
        }
        Ok(Some(Secret::new(secret.trim())))
    }
}

fn too_short(source: &str) -> Box<dyn Error> {
    let reason = format!(
        "{source}: the peers need a shared secret of at least {SECRET_CHARS_MIN} characters; \
         make one with `openssl rand -hex 32`"
    );
    reason.into()
}

/// Creates a file with a random secret, unless it exists or another server does so first.
fn create_once(file: &Path) -> Outcome {
    if files::exists(file)? {
        return Ok(());
    }

    let secret = random::hex_key()?;
    let write = || {
        let mut new = tempfile::NamedTempFile::new_in(file.with_file_name("."))?;
        writeln!(new, "{secret}")?;
        new.as_file().sync_all()?;
        match new.persist_noclobber(file) {
            Err(failed) if failed.error.kind() != io::ErrorKind::AlreadyExists => Err(failed.error),
            _ => files::sync_parent(file),
        }
    };
    Ok(write().map_err(FileError::new(file, "writing"))?)
}

/// An option of `serve`, with its name as an environment variable and as a flag.
struct Variable {
    name: String,
    flag: String,
    takes_value: bool,
}

fn variables() -> Vec<Variable> {
    let command = Serve::augment_args(Command::new("serve"));
    let variables = command.get_arguments().filter_map(|argument| {
        let long = argument.get_long()?;
        Some(Variable {
            name: format!("{PREFIX}{}", long.to_uppercase().replace('-', "_")),
            flag: format!("--{long}"),
            takes_value: argument.get_action().takes_values(),
        })
    });
    variables.collect()
}

impl Variable {
    fn is_taken_by(&self, command: &Command) -> bool {
        command.get_arguments().any(|argument| argument.get_long() == self.flag.strip_prefix("--"))
    }

    fn is_given_as_flag(&self) -> bool {
        std::env::args_os()
            .any(|argument| argument.to_string_lossy().split('=').next() == Some(&self.flag))
    }
}

/// Turns the environment variables that `command` takes into flags. A variable is ignored if it is
/// empty, or if its flag is on the command line.
///
/// # Errors
/// A variable is unknown, or a switch has another value than yes or no.
pub(crate) fn from_environment(command: &Command) -> Result<Vec<OsString>, String> {
    let known = variables();
    let mut flags = Vec::new();
    for (name, value) in std::env::vars_os() {
        let name = name.to_string_lossy();
        let value = value.to_string_lossy();
        let value = unquote(&value).trim_end_matches([',', ' ']);
        match known.iter().find(|variable| variable.name == name) {
            Some(variable) if value.is_empty() || variable.is_given_as_flag() => {}
            Some(variable) if !variable.is_taken_by(command) => {}
            Some(Variable { flag, takes_value: true, .. }) => {
                flags.push(format!("{flag}={value}").into())
            }
            Some(Variable { flag, .. }) => {
                let is_on = switch(value)
                    .map_err(|advice| format!("{name}: {value:?} is not valid; {advice}"))?;
                if is_on {
                    flags.push(flag.into());
                }
            }
            None if !name.starts_with(PREFIX) || OTHER_VARIABLES.contains(&&*name) => {}
            None => return Err(describe_unknown_variable(&name, &known)),
        }
    }
    Ok(flags)
}

fn describe_unknown_variable(name: &str, known: &[Variable]) -> String {
    let names: Vec<&str> = known.iter().map(|variable| variable.name.as_str()).collect();
    let all = names.join(", ");
    let advice = match nearest(name, names.into_iter().chain([SECRET])) {
        Some(suggestion) => format!("did you mean {suggestion}? "),
        None => String::new(),
    };
    format!("{name} is not a known variable; {advice}there are {SECRET}, {all}")
}

/// Rewrites an error so that it names the variables, except for options that were given as flags.
pub(crate) fn name_variables(error: Box<dyn Error>) -> String {
    let mut all = variables();
    all.retain(|variable| !variable.is_given_as_flag());
    let is_separator = |c: char| !c.is_ascii_alphanumeric() && c != '-';
    let rename = |piece: &str| {
        let word = piece.trim_end_matches(is_separator);
        match all.iter().find(|variable| variable.flag == word) {
            Some(variable) => piece.replace(&variable.flag, &variable.name),
            None => piece.to_owned(),
        }
    };
    error.to_string().split_inclusive(is_separator).map(rename).collect()
}
