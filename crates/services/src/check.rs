//! `chatty-server check`: runs all startup checks without changing anything.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::SystemTime;

use chatty_core::node::setting_table::GUESTS;
use chatty_net::endpoint::{BindError, can_reach};
use chatty_net::{CredentialsError, Endpoint, ServerEndpointConfig, check_validity};
use chatty_runtime::gateway::guests::GuestRule;

use crate::config::{self, Config, ConfigError, GuestPolicy};
use crate::control;
use crate::data_dir::{self, DataDirError};
use crate::gateway::web;
use crate::identity::credentials::{self, LoadCredentialsError, ServerCredentials};
use crate::runtime::stored_settings;

/// Why a server would not start.
#[derive(Debug, thiserror::Error)]
pub enum CheckError {
    /// The configuration is invalid.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The credential files are unusable.
    #[error(transparent)]
    Credentials(#[from] LoadCredentialsError),
    /// The port or the certificate is unusable.
    #[error("{}: {source}", file.display())]
    Bind {
        /// The file at fault.
        file: PathBuf,
        /// The underlying error.
        source: BindError,
    },
    /// The data folder is unusable.
    #[error(transparent)]
    DataDir(#[from] DataDirError),
    /// The async runtime could not start.
    #[error("cannot create threads or timers: {0}")]
    Runtime(std::io::Error),
}

/// Runs the startup checks: the configuration, the certificate (against its key, the authority and
/// the clock), the port and the data folder. This server may itself be using the port and folder.
///
/// # Errors
/// The first problem found.
pub fn check(file: &std::path::Path) -> Result<(Config, ServerCredentials), CheckError> {
    let config = config::load(file)?;
    check_address(&config)?;
    let credentials = credentials::load(&config)?;

    // Whether this server is already running, and holds the configured port itself.
    let holds_own_port = match data_dir::check(&config.data, &credentials.identity) {
        Err(in_use @ DataDirError::InUse { .. }) => {
            let listens = control::listen_address(&config).map_err(|_| in_use)?;
            data_dir::check_owner(&config.data, &credentials.identity)?;
            // If the running server does not report its address, assume that it holds the port.
            listens.is_none_or(|address| address.port() == config.listen.port())
        }
        checked => {
            checked?;
            false
        }
    };

    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(CheckError::Runtime)?;

    match runtime.block_on(async { bind(&config, &credentials).map(drop) }) {
        Err(CheckError::Bind { source: BindError::AddressInUse { .. }, .. }) if holds_own_port => {
            credentials.check_token_key(&config)?;
        }
        bound => bound?,
    }

    // The server would start but accept no writes, so report it now.
    check_validity(credentials.validity, SystemTime::now()).map_err(|error| CheckError::Bind {
        file: config.certificate.clone(),
        source: BindError::Credentials(error),
    })?;
    Ok((config, credentials))
}

/// Describes settings that are probably mistakes, although the server would start.
#[must_use]
pub fn warnings(config: &Config) -> Vec<String> {
    let command = config::BackupCommand::read(&config.file).ok().flatten();
    let backup_problem = command.and_then(|command| command.problem());

    let mut warnings = Vec::new();
    warnings.extend(other_port(config));
    warnings.extend(shared_ports(config));
    if let Some(problem) = backup_problem {
        warnings.push(format!("the backup command can't run: {problem}"));
    }
    warnings
}

/// Warns if the server's address names another port than the one that it listens on.
fn other_port(config: &Config) -> Option<String> {
    let address = config.address();
    let announced: u16 = address.rsplit_once(':')?.1.parse().ok()?;
    let port = config.listen.port();
    (announced != port).then(|| {
        format!(
            "it listens on UDP port {port}, but its address is {address}; unless that port is forwarded, correct \
             `listen`, or run `chatty-server set-address`"
        )
    })
}

/// Warns about TCP ports that two sections of the configuration both use. A running server occupies
/// its own ports, so binding them would not reveal such a conflict.
fn shared_ports(config: &Config) -> Vec<String> {
    let web = config.web.listen.iter().map(|address| ("web", address));
    let irc = config.irc.iter().flat_map(|irc| &irc.listen).map(|address| ("irc", address));
    let monitoring = config.monitoring.listen.iter().map(|address| ("monitoring", address));
    let all: Vec<_> = web.chain(irc).chain(monitoring).collect();

    let mut shared = Vec::new();
    for (position, (section, address)) in all.iter().enumerate() {
        for (earlier_section, earlier) in &all[..position] {
            let is_wildcard = address.ip().is_unspecified() || earlier.ip().is_unspecified();
            let overlaps = address.port() == earlier.port() && (is_wildcard || address == earlier);
            if section != earlier_section && overlaps {
                let port = address.port();
                shared.push(format!(
                    "[{earlier_section}] and [{section}] both listen on TCP port {port}; give each its own"
                ));
            }
        }
    }
    shared
}

/// Describes what would keep people from using the web app. These problems do not prevent a start.
#[must_use]
pub fn web_problems(config: &Config) -> Vec<String> {
    let unbound = listen_problems(config, &config.web.listen).into_iter();
    let notices = root_notice(config).into_iter().chain(guest_notice(config));
    let calls = crate::calls::loopback_notice(config);
    unbound.chain(web::trust_problem(&config.web)).chain(calls).chain(notices).collect()
}

/// Like [`web_problems`], for the IRC gateway.
#[must_use]
pub fn irc_problems(config: &Config) -> Vec<String> {
    let Some(irc) = &config.irc else { return Vec::new() };
    let mut problems = listen_problems(config, &irc.listen);
    if is_closed_by_file(config, config.guest_rules().irc) {
        let reason = "only people with a password can connect; set guests = \"yes\" in [irc] to let anyone connect";
        problems.push(reason.to_owned());
    }
    problems
}

/// Describes each of these TCP addresses that cannot be bound.
fn listen_problems(config: &Config, addresses: &[SocketAddr]) -> Vec<String> {
    // A running server occupies its own ports.
    let is_running = matches!(data_dir::check_free(&config.data), Err(DataDirError::InUse { .. }));

    let mut problems = Vec::new();
    for address in addresses {
        if let Err(error) = web::bind(*address, addresses)
            && !is_running
        {
            problems.push(format!("cannot listen on {address} (TCP): {error}"));
        }
    }
    problems
}

/// Returns the fingerprint that users compare when they install the private root.
fn root_notice(config: &Config) -> Option<String> {
    let fingerprint = web::root_fingerprint(config)?;
    Some(format!("devices need the root certificate with the SHA-256 fingerprint {fingerprint}"))
}

/// Returns a notice if the web app refuses guests, which is the default when it is publicly
/// reachable.
fn guest_notice(config: &Config) -> Option<String> {
    let is_closed =
        !config.web.listen.is_empty() && is_closed_by_file(config, config.guest_rules().web);
    let reason = "only people with an account or an invitation can join; set guests = \"yes\" in [web] to let \
     anyone join";
    is_closed.then(|| reason.to_owned())
}

/// Whether a listener refuses guests although the cluster setting does not say so.
fn is_closed_by_file(config: &Config, rule: GuestRule) -> bool {
    let stored = stored_settings::read(config);
    stored.switch(GUESTS) != Some(false) && rule.policy(&stored) == GuestPolicy::Refused
}

/// Checks that the server listens in the address family that the others dial. A start skips this
/// check, because such a server still has the links that it dials itself.
fn check_address(config: &Config) -> Result<(), ConfigError> {
    let listen = config.listen;
    match config.address().parse::<SocketAddr>() {
        Ok(found) if !can_reach(listen.ip(), found.ip()) => Err(ConfigError::Value {
            file: config.file.clone(),
            line: None,
            key: "listen".to_owned(),
            what: format!(
                "this server is unreachable: [[servers]] lists it at {found}, but {listen} is in a different \
                 address family; use \"[::]:{}\" for IPv4 and IPv6",
                listen.port()
            ),
        }),
        // A host name is only resolved when it is dialled.
        _ => Ok(()),
    }
}

/// Verifies the certificate and the token key, and takes the port. Must be called inside a tokio
/// runtime.
///
/// # Errors
/// [`CheckError::Bind`], [`CheckError::Credentials`].
pub(crate) fn bind(
    config: &Config,
    credentials: &ServerCredentials,
) -> Result<Endpoint, CheckError> {
    let endpoint = ServerEndpointConfig {
        listen: config.listen,
        credentials: credentials.credentials.clone(),
        authority_pem: credentials.authority_pem.clone(),
        reset_secret: credentials.reset_secret,
    };

    let endpoint = Endpoint::server(endpoint).map_err(|source| {
        // The certificate itself was already parsed.
        let file = match source {
            BindError::Credentials(CredentialsError::UnreadableKey) => config.key.clone(),
            BindError::Credentials(CredentialsError::Pki(_)) => config.authority.clone(),
            BindError::Credentials(_) => config.certificate.clone(),
            _ => config.file.clone(),
        };
        CheckError::Bind { file, source }
    })?;
    credentials.check_token_key(config)?;
    Ok(endpoint)
}

#[cfg(test)]
mod tests;
