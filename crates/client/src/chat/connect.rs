//! The options for starting a session, and the setup that precedes its first connection.
//!
//! [`prepare`] loads the account and its outbox from disk, chooses the server to try first, and
//! builds the client's configuration. Both kinds of session use it: a `Chat`, and the `ViewSession`
//! of an interactive client. This file also provides their random numbers.

use std::time::Duration;

use chatty_net::Trust;
use chatty_protocol::client::{Config, Failure, Roam, Timing};
use chatty_protocol::session::{Direct, check_nick};
use ring::rand::{SecureRandom as _, SystemRandom};

use super::stored_account::Account;
use crate::cluster::{Cluster, LearnedServers};
use crate::identity::{IdentityAt, IdentityError};
use crate::outbox::{OutboxAt, OutboxError, OutboxFile};

/// The options for starting a session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// The nickname. It defaults to `$CHATTY_NICK`, and then to the login name.
    ///
    /// With [`IdentityAt::StateFolder`], it selects one of the stored accounts, or names a new
    /// account. It doesn't rename an existing account: [`Chat::nick`](super::Chat::nick) does that.
    /// With [`IdentityAt::File`], the account in the file takes this name.
    pub nick: Option<String>,
    /// Where the account is stored.
    pub identity: IdentityAt,
    /// Which server to try first.
    pub start: Start,
    /// Where sent messages are stored until they are replicated.
    pub outbox: OutboxAt,
    /// Whether the session receives the account's direct messages.
    pub direct: Direct,
    /// The timeout of a call, including failovers.
    pub patience: Duration,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            nick: None,
            identity: IdentityAt::StateFolder,
            start: Start::Anywhere,
            outbox: OutboxAt::Nowhere,
            direct: Direct::Ignore,
            patience: Duration::from_secs(10),
        }
    }
}

/// Which server to try first.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub enum Start {
    /// Any server.
    #[default]
    Anywhere,
    /// The server with this name or address, then any other if it fails.
    At(String),
    /// Only the server with this name or address.
    Only(String),
}

/// Why a session could not be started.
#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    /// The requested server is unknown.
    #[error(transparent)]
    Cluster(#[from] crate::cluster::ClusterError),
    /// The account cannot be read or saved.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The outbox cannot be used.
    #[error(transparent)]
    Outbox(#[from] OutboxError),
    /// The nick is invalid.
    #[error("{0}")]
    Nick(String),
    /// The network cannot be used.
    #[error("{0}")]
    Network(String),
    /// A server refused the session permanently.
    #[error("{0}")]
    Refused(Failure),
    /// No server answered. The text is [`Chat::troubles`](super::Chat::troubles): it is empty, or a
    /// colon followed by the reasons.
    #[error("no server of the cluster answers{0}")]
    NoServer(String),
}

/// Everything needed to start a session.
pub(crate) struct Prepared {
    /// Verifies that a server belongs to the cluster.
    pub(crate) trust: Trust,
    pub(crate) account: Account,
    pub(crate) config: Config,
    /// The outbox's file, or `None` if the outbox is only in memory.
    pub(crate) outbox: Option<OutboxFile>,
    /// The servers that the cluster announced to earlier sessions on this computer.
    pub(crate) learned: LearnedServers,
}

/// Finds the account and its outbox, and builds the client's configuration.
pub(crate) async fn prepare(
    cluster: &Cluster,
    options: &Options,
) -> Result<Prepared, ConnectError> {
    let trust =
        Trust::pinned(cluster.authority).map_err(|e| ConnectError::Network(e.to_string()))?;
    if let Some(nick) = &options.nick {
        check_nick(nick).map_err(ConnectError::Nick)?;
    }

    // Add the servers that earlier sessions learned of, in case the given ones have been replaced.
    // A session without a stored account must leave no files, so it doesn't use that list.
    let learned = match options.identity {
        IdentityAt::Nowhere => LearnedServers::default(),
        _ => LearnedServers::load(cluster),
    };
    let mut cluster = cluster.clone();
    cluster.servers.extend(learned.additional().cloned());
    let cluster = &cluster;

    // `Roam` says which servers the client may attach to, and which it tries first. If servers were
    // added above, some may be unreachable from here, so `learned` suggests where to start.
    let roam = match &options.start {
        Start::Anywhere => learned.first().map_or(Roam::Anywhere, Roam::First),
        Start::At(server) => Roam::First(cluster.address_of(server)?),
        Start::Only(server) => Roam::Only(cluster.address_of(server)?),
    };
    let mut account = Account::find(cluster, options).await?;

    let timing = Timing {
        patience: options.patience,
        // With only one server to wait for, retry more often.
        backoff_max: match &roam {
            Roam::Only(_) => Duration::from_millis(500),
            Roam::Anywhere | Roam::First(_) => Timing::default().backoff_max,
        },
        ..Timing::default()
    };
    let outbox = open_outbox(cluster, &options.outbox, &account)?;
    // If the account is deleted, this file is removed with it.
    account.open_outbox = outbox.as_ref().map(|outbox| outbox.path().to_owned());

    // The journal is the file's content: the messages that an earlier session left.
    let journal = outbox.as_ref().map(|outbox| outbox.journal().clone());
    let config = Config {
        servers: cluster.servers.clone(),
        seeds: cluster.seeds.clone(),
        roam,
        token: account.token.clone(),
        nick: account.requested_nick.take(),
        direct: options.direct,
        timing,
        journal,
        ..Config::default()
    };
    Ok(Prepared { trust, account, config, outbox, learned })
}

/// Opens the account's outbox file. Returns `None` if the outbox is to be only in memory.
fn open_outbox(
    cluster: &Cluster,
    location: &OutboxAt,
    account: &Account,
) -> Result<Option<OutboxFile>, OutboxError> {
    // The outbox's owner is the account whose messages it holds.
    let owner = account.owner();
    match location {
        OutboxAt::Nowhere => Ok(None),
        OutboxAt::File(file) => OutboxFile::open_for(file, cluster, &owner).map(Some),
        OutboxAt::BesideIdentity => {
            let Some(path) = account.outbox_path() else { return Ok(None) };
            match OutboxFile::open_for(&path, cluster, &owner) {
                // Another process holds the file.
                Err(OutboxError::Busy { .. }) => Ok(None),
                opened => opened.map(Some),
            }
        }
    }
}

/// A random number, such as the seed for [`crate::driver::Driver::new`].
///
/// # Errors
/// [`ConnectError::Network`] if the system's random number generator fails.
pub fn seed() -> Result<u64, ConnectError> {
    random_bytes().map(u64::from_be_bytes)
}

/// Bytes from the system's secure random number generator. Fails as [`seed`] does.
pub(super) fn random_bytes<const N: usize>() -> Result<[u8; N], ConnectError> {
    let mut bytes = [0; N];
    match SystemRandom::new().fill(&mut bytes) {
        Ok(()) => Ok(bytes),
        Err(_) => Err(ConnectError::Network("the system's random number generator failed".into())),
    }
}
