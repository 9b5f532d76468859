//! Would this server start? Everything that a start looks at, and nothing changed.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::SystemTime;

use chatty_net::endpoint::{BindError, reaches};
use chatty_net::{CredentialsError, Endpoint, ServerEndpointConfig, in_time};

use crate::config::{self, Config, ConfigError, Guests};
use crate::control;
use crate::credentials::{self, Proof, ProofError};
use crate::data_dir::{self, DataDirError};
use crate::gateway::web;

/// Why a server would not start.
#[derive(Debug, thiserror::Error)]
pub enum CheckError {
    /// The configuration.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The files that say who it is.
    #[error(transparent)]
    Proof(#[from] ProofError),
    /// The port, or the certificate.
    #[error("{}: {source}", file.display())]
    Bind {
        /// The configuration or the certificate.
        file: PathBuf,
        /// What is wrong.
        source: BindError,
    },
    /// The data folder.
    #[error(transparent)]
    DataDir(#[from] DataDirError),
    /// The async runtime.
    #[error("cannot create threads or timers: {0}")]
    Runtime(std::io::Error),
}

/// Checks what a start would: the configuration, the certificate against its key, the authority
/// and the clock, the port, the data folder. Port and folder may be in use by this very server.
///
/// # Errors
/// The first thing that is wrong.
pub fn check(file: &std::path::Path) -> Result<(Config, Proof), CheckError> {
    let config = config::load(file)?;
    check_address(&config)?;
    let proof = credentials::load(&config)?;
    let running = match data_dir::check(&config.data, &proof.identity) {
        Err(in_use @ DataDirError::InUse { .. }) => {
            let listens = control::listens(&config).map_err(|_| in_use)?;
            data_dir::check_owner(&config.data, &proof.identity)?;
            Some(listens)
        }
        checked => {
            checked?;
            None
        }
    };
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(CheckError::Runtime)?;
    // A server that does not say where it listens is taken to have the port.
    let is_own = |listens: Option<SocketAddr>| {
        listens.is_none_or(|address| address.port() == config.listen.port())
    };
    match runtime.block_on(async { bind(&config, &proof).map(drop) }) {
        Err(CheckError::Bind { source: BindError::AddressInUse { .. }, .. })
            if running.is_some_and(is_own) =>
        {
            proof.check_token_key(&config)?;
        }
        bound => bound?,
    }
    // It would start, and take no writes: better to know it before.
    in_time(proof.validity, SystemTime::now()).map_err(|error| CheckError::Bind {
        file: config.certificate.clone(),
        source: BindError::Credentials(error),
    })?;
    Ok((config, proof))
}

/// What keeps people from the page of a server whose configuration is good, in words. It starts all the same.
#[must_use]
pub fn page(config: &Config) -> Vec<String> {
    // Its own ports are taken while it runs.
    let is_running = matches!(data_dir::check_free(&config.data), Err(DataDirError::InUse { .. }));
    let taken = |address: &SocketAddr| {
        let error = web::bind(*address, &config.web.listen).err().filter(|_| !is_running)?;
        Some(format!("cannot listen on {address} (TCP): {error}"))
    };
    let lost = config.web.listen.iter().filter_map(taken);
    lost.chain(web::distrust(&config.web)).chain(shut_out(config)).collect()
}

/// Whom the page turns away. A page that the whole world can open has no guests unless the configuration says so.
fn shut_out(config: &Config) -> Option<String> {
    let is_shut = !config.web.listen.is_empty() && config.web.guests == Guests::Refused;
    let why = "only people with an account or an invitation can join; set guests = \"yes\" in [web] to let \
     anyone join";
    is_shut.then(|| why.to_owned())
}

/// Whether the server listens at all in the address family in which the others look for it. A start does not ask this:
/// such a server still has the links that it dialled itself.
fn check_address(config: &Config) -> Result<(), ConfigError> {
    let listen = config.listen;
    match config.address().parse::<SocketAddr>() {
        Ok(found) if !reaches(listen.ip(), found.ip()) => Err(ConfigError::Value {
            file: config.file.clone(),
            line: None,
            key: "listen".to_owned(),
            what: format!(
                "this server is unreachable: [[servers]] lists it at {found}, but {listen} is in a different \
                 address family; use \"[::]:{}\" for IPv4 and IPv6",
                listen.port()
            ),
        }),
        // Of a name that is found out when it is dialled.
        _ => Ok(()),
    }
}

/// Verifies the certificate and the token key, and takes the port. Must be called inside a tokio
/// runtime.
///
/// # Errors
/// [`CheckError::Bind`], [`CheckError::Proof`].
pub(crate) fn bind(config: &Config, proof: &Proof) -> Result<Endpoint, CheckError> {
    let endpoint = ServerEndpointConfig {
        listen: config.listen,
        credentials: proof.credentials.clone(),
        authority_pem: proof.authority_pem.clone(),
        reset_secret: proof.reset_secret,
    };
    let endpoint = Endpoint::server(endpoint).map_err(|source| {
        // The certificate itself was read before.
        let file = match source {
            BindError::Credentials(CredentialsError::UnreadableKey) => config.key.clone(),
            BindError::Credentials(CredentialsError::Pki(_)) => config.authority.clone(),
            BindError::Credentials(_) => config.certificate.clone(),
            _ => config.file.clone(),
        };
        CheckError::Bind { file, source }
    })?;
    proof.check_token_key(config)?;
    Ok(endpoint)
}

#[cfg(test)]
mod tests;
