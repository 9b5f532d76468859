//! The arguments of `chatty-server serve`, and their form as environment variables.
//!
//! Each option can also be given as a variable: `--web-port` is `CHATTY_WEB_PORT`. Clap only sees
//! flags. [`from_environment`] turns the variables into flags before parsing, and
//! [`name_variables`] turns the flags in an error message back into variables. The commands
//! `create` and `scale-down` take some of the same variables.
//!
//! This file also checks the list of *peers*, which are the servers that form a cluster together,
//! and reads the secret with which they recognise each other.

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

const VARIABLE_PREFIX: &str = "CHATTY_";
/// The variable with the secret that the peers share. It has no flag, because other users can see
/// arguments.
const SECRET_VARIABLE: &str = "CHATTY_SECRET";
const SECRET_CHARS_MIN: usize = 32;
/// The variables that chatty's programs use, but that are not options of `serve`. Any other
/// variable with the prefix is an error.
const OTHER_VARIABLES: [&str; 6] = [
    SECRET_VARIABLE,
    super::CONTINUED,
    "CHATTY_MENDED",
    "CHATTY_PAGE",
    "CHATTY_CLUSTER",
    "CHATTY_NICK",
];

// The options of `serve`. The doc comments are the texts of `--help`, where each follows the one
// before. So "that file" below is `--secret-file`, the last of the `PeerOptions`.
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
    #[arg(long, value_name = "yes|no|on-request", default_value = "yes", value_parser = parse_creation)]
    pub(super) create: Creation,
    /// A folder with backups. While it has any, a server without data waits for its peers or a restore, and creates no cluster.
    #[arg(long, value_name = "FOLDER")]
    pub(super) backups: Option<PathBuf>,
    /// The log's level, from error to trace [default: info].
    #[arg(long, value_name = "LEVEL")]
    pub(super) log_level: Option<String>,
    /// Serve health checks and metrics on this TCP port.
    #[arg(long, value_name = "[IP:]PORT", value_parser = parse_listener)]
    pub(super) monitoring: Option<String>,
    /// Serve IRC on this TCP port.
    #[arg(long, value_name = "[IP:]PORT", value_parser = parse_listener)]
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
    #[arg(long, value_name = "SECONDS", default_value_t = 0, value_parser = parse_seconds)]
    drain: u64,
    /// How long a majority must have missed the member at this address before this server replaces it.
    #[arg(long, value_name = "SECONDS", default_value_t = 120, value_parser = parse_seconds)]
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

/// The value of `--create`: when servers without data create a new cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Creation {
    /// As soon as all peers have answered that they have no data either.
    AtOnce,
    /// Only after the operator has run `chatty-server create`.
    OnRequest,
    /// Never. The server only joins an existing cluster.
    Never,
}

fn parse_creation(text: &str) -> Result<Creation, &'static str> {
    match switch(text) {
        Ok(true) => Ok(Creation::AtOnce),
        Ok(false) => Ok(Creation::Never),
        Err(_) if text.eq_ignore_ascii_case("on-request") => Ok(Creation::OnRequest),
        Err(_) => Err("use yes, no or on-request"),
    }
}

pub(super) fn parse_seconds(text: &str) -> Result<u64, &'static str> {
    parse_number("seconds", text).ok_or("use a number of seconds, or a time such as 5min")
}

/// Parses `[IP:]PORT`. A port alone means all addresses.
fn parse_listener(text: &str) -> Result<String, &'static str> {
    let address = text
        .parse::<SocketAddr>()
        .or_else(|_| text.parse::<u16>().map(|port| SocketAddr::new(any_ip(), port)));
    address
        .map(|address| address.to_string())
        .map_err(|_| "use a port, or an IP address and a port as in 127.0.0.1:6667")
}

/// Reads the peers' secret through `CHATTY_SECRET` or `CHATTY_SECRET_FILE`, for another command
/// that runs in a server's container. `None` if the secret is missing or invalid.
pub(crate) fn secret_in_environment() -> Option<Secret> {
    let file = std::env::var("CHATTY_SECRET_FILE").ok().filter(|file| !file.is_empty());
    let secret_file = file.map(|file| PathBuf::from(unquote(&file)));
    let options = PeerOptions { list: Vec::new(), secret_file };
    options.read_secret().ok().flatten()
}

impl Serve {
    /// The name from `--name`, or else s1, s2, … by the position of this server among the peers. A
    /// server that is not in their list counts as the one after the last.
    pub(super) fn preferred_name(&self) -> Outcome<ServerName> {
        if let Some(name) = &self.name {
            return Ok(name.clone());
        }

        let list = &self.peers.list;
        let position = list.iter().position(|listed| *listed == self.address).unwrap_or(list.len());
        Ok(server_name(&format!("s{}", position + 1))?)
    }

    /// Checks that these options would give a new server a valid configuration. It writes nothing.
    pub(super) fn check_for_new_server(&self, home: &Home) -> Outcome {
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

    /// Checks the list of peers, and reads their shared secret. With `--generate-secret`, it first
    /// creates the secret's file if that is missing.
    pub(super) fn load_peers(&self) -> Outcome<Peers> {
        let address = self.address.to_string();
        let list = self.peers.addresses()?;
        if self.create == Creation::AtOnce && !list.is_empty() && !list.contains(&address) {
            return Err(format!(
                "CHATTY_PEERS lacks this server's CHATTY_ADDRESS, {address}; add it, or set CHATTY_CREATE=no to only join"
            )
            .into());
        }

        // The first server creates the cluster, so it must not be at a remote site.
        let is_first = list.first().is_none_or(|first| *first == address);
        if self.site.site().is_some() && is_first {
            return Err(
                "with CHATTY_SITE, list the main site's servers first in CHATTY_PEERS".into()
            );
        }

        if let Some(file) = &self.peers.secret_file
            && self.generate_secret
        {
            create_secret_file(file).map_err(|error| format!("CHATTY_SECRET_FILE: {error}"))?;
        }

        // Only a single server can do without a secret, and only if it doesn't have to recognise
        // `chatty-server create`.
        let has_other_servers = list.iter().any(|listed| *listed != address);
        let needs_secret = has_other_servers || self.create == Creation::OnRequest;
        let secret = self.peers.read_secret()?;
        if needs_secret && secret.is_none() {
            return Err(secret_needed_error(SECRET_VARIABLE));
        }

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
        let secret = Some(self.read_secret()?.ok_or_else(|| secret_needed_error(SECRET_VARIABLE))?);
        Ok(Peers { list: self.addresses()?, secret, ..Peers::default() })
    }

    /// The peers' addresses as `host:port`. It is an error if one occurs twice.
    fn addresses(&self) -> Outcome<Vec<String>> {
        let list: Vec<_> = self.list.iter().map(Address::to_string).collect();
        if list.iter().collect::<BTreeSet<_>>().len() < list.len() {
            return Err("CHATTY_PEERS lists an address twice".into());
        }
        Ok(list)
    }

    /// Reads the secret from `CHATTY_SECRET` or from `--secret-file`. `None` if neither is given.
    fn read_secret(&self) -> Outcome<Option<Secret>> {
        let variable = std::env::var(SECRET_VARIABLE).ok().filter(|secret| !secret.is_empty());
        let (source, secret) = match (variable, &self.secret_file) {
            (Some(_), Some(_)) => {
                return Err("set either CHATTY_SECRET or CHATTY_SECRET_FILE, not both".into());
            }
            (Some(secret), None) => (SECRET_VARIABLE, secret),
            (None, Some(file)) => {
                let source = "CHATTY_SECRET_FILE";
                (source, files::read(file).map_err(|error| format!("{source}: {error}"))?)
            }
            (None, None) => return Ok(None),
        };

        if secret.trim().chars().count() < SECRET_CHARS_MIN {
            return Err(secret_needed_error(source));
        }
        Ok(Some(Secret::new(secret.trim())))
    }
}

/// The error for a secret that is missing or too short. `source` is the variable to correct.
fn secret_needed_error(source: &str) -> Box<dyn Error> {
    let reason = format!(
        "{source}: the peers need a shared secret of at least {SECRET_CHARS_MIN} characters; \
         make one with `openssl rand -hex 32`"
    );
    reason.into()
}

/// Creates a file with a random secret, unless it exists or another server does so first.
fn create_secret_file(file: &Path) -> Outcome {
    if files::exists(file)? {
        return Ok(());
    }

    let secret = random::hex_key()?;
    let write = || {
        // The secret is complete on disk before the file gets its name, and the name is only taken
        // if it is free. So all servers that share the file read the same secret.
        let folder = file.with_file_name(".");
        let mut temporary = tempfile::NamedTempFile::new_in(folder)?;
        writeln!(temporary, "{secret}")?;
        temporary.as_file().sync_all()?;
        match temporary.persist_noclobber(file) {
            Err(failed) if failed.error.kind() != io::ErrorKind::AlreadyExists => Err(failed.error),
            _ => files::sync_parent(file),
        }
    };
    Ok(write().map_err(FileError::new(file, "writing"))?)
}

/// An option of `serve`, with its name as an environment variable and as a flag.
struct Variable {
    /// Such as `CHATTY_WEB_PORT`.
    name: String,
    /// Such as `--web-port`.
    flag: String,
    /// `false` for a switch such as `--acme`, whose variable is yes or no.
    takes_value: bool,
}

/// Lists the variables for all options of `serve`.
fn variables() -> Vec<Variable> {
    let command = Serve::augment_args(Command::new("serve"));
    let variables = command.get_arguments().filter_map(|argument| {
        let long = argument.get_long()?;
        Some(Variable {
            name: format!("{VARIABLE_PREFIX}{}", long.to_uppercase().replace('-', "_")),
            flag: format!("--{long}"),
            takes_value: argument.get_action().takes_values(),
        })
    });
    variables.collect()
}

impl Variable {
    /// Whether `command` has this variable's flag.
    fn is_option_of(&self, command: &Command) -> bool {
        command.get_arguments().any(|argument| argument.get_long() == self.flag.strip_prefix("--"))
    }

    /// Whether this process's command line has the flag, alone or as `--flag=value`.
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
        // Ignore quotes around the value, and a comma after the last item of a list.
        let value = unquote(&value).trim_end_matches([',', ' ']);

        let Some(variable) = known.iter().find(|variable| variable.name == name) else {
            if name.starts_with(VARIABLE_PREFIX) && !OTHER_VARIABLES.contains(&&*name) {
                return Err(describe_unknown_variable(&name, &known));
            }
            continue;
        };
        if value.is_empty() || variable.is_given_as_flag() || !variable.is_option_of(command) {
            continue;
        }

        let flag = &variable.flag;
        if variable.takes_value {
            flags.push(format!("{flag}={value}").into());
            continue;
        }
        let is_on =
            switch(value).map_err(|advice| format!("{name}: {value:?} is not valid; {advice}"))?;
        if is_on {
            flags.push(flag.into());
        }
    }
    Ok(flags)
}

fn describe_unknown_variable(name: &str, known: &[Variable]) -> String {
    let names: Vec<&str> = known.iter().map(|variable| variable.name.as_str()).collect();
    let all = names.join(", ");
    let advice = match nearest(name, names.into_iter().chain([SECRET_VARIABLE])) {
        Some(suggestion) => format!("did you mean {suggestion}? "),
        None => String::new(),
    };
    format!("{name} is not a known variable; {advice}there are {SECRET_VARIABLE}, {all}")
}

/// Returns an error's message with variables in place of flags: `--web-port` becomes
/// `CHATTY_WEB_PORT`. A flag that really is on the command line stays as it is.
pub(crate) fn name_variables(error: Box<dyn Error>) -> String {
    let mut replaceable = variables();
    replaceable.retain(|variable| !variable.is_given_as_flag());

    // The message is split into pieces, each a word with the separator after it. Comparing whole
    // words keeps `--acme` from matching the start of `--acme-email`.
    let is_separator = |c: char| !c.is_ascii_alphanumeric() && c != '-';
    let rename = |piece: &str| {
        let word = piece.trim_end_matches(is_separator);
        match replaceable.iter().find(|variable| variable.flag == word) {
            Some(variable) => piece.replace(&variable.flag, &variable.name),
            None => piece.to_owned(),
        }
    };
    error.to_string().split_inclusive(is_separator).map(rename).collect()
}
