//! How a session begins: as whom, at which server, and with what an earlier one left.

use std::time::Duration;

use chatty_core::client::{Config, Failure, Roam, Timing};
use chatty_core::session::{Direct, check_nick};
use chatty_net::Trust;
use ring::rand::{SecureRandom as _, SystemRandom};

use super::account::Account;
use crate::cluster::Cluster;
use crate::identity::{IdentityAt, IdentityError};
use crate::outbox::{OutboxAt, OutboxError, OutboxFile};

/// How to attach.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// Who: finds the account in the state folder, and names a new one (an old one keeps its
    /// name, see [`Chat::nick`](super::Chat::nick)). With [`IdentityAt::File`] the account takes this name. `None`:
    /// `$CHATTY_NICK`, else the login name.
    pub nick: Option<String>,
    /// Where the account is kept.
    pub identity: IdentityAt,
    /// Which server to begin with.
    pub start: Start,
    /// Where what is said waits to be replicated.
    pub outbox: OutboxAt,
    /// Whether direct messages are shown by this program.
    pub direct: Direct,
    /// How long a call may wait for its answer, fail-overs included.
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

/// Which server to begin with.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub enum Start {
    /// Any.
    #[default]
    Anywhere,
    /// The one of that name or address, and any when it fails.
    At(String),
    /// The one of that name or address and no other.
    Only(String),
}

/// Why there is no session.
#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    /// The server asked for is not known.
    #[error(transparent)]
    Cluster(#[from] crate::cluster::ClusterError),
    /// The account cannot be read or kept.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The outbox cannot be used.
    #[error(transparent)]
    Outbox(#[from] OutboxError),
    /// The nick cannot be one.
    #[error("{0}")]
    Nick(String),
    /// The network cannot be used.
    #[error("{0}")]
    Network(String),
    /// A server said no for good.
    #[error("{0}")]
    Refused(Failure),
    /// No server answered.
    #[error("no server of the cluster answers{0}")]
    NoServer(String),
}

/// What a session begins with.
pub(crate) struct Prepared {
    pub(crate) trust: Trust,
    pub(crate) account: Account,
    pub(crate) config: Config,
    pub(crate) outbox: Option<OutboxFile>,
}

/// Finds the account and its outbox, and says how to begin.
pub(crate) async fn prepare(
    cluster: &Cluster,
    options: &Options,
) -> Result<Prepared, ConnectError> {
    let trust =
        Trust::pinned(cluster.authority).map_err(|e| ConnectError::Network(e.to_string()))?;
    if let Some(nick) = &options.nick {
        check_nick(nick).map_err(ConnectError::Nick)?;
    }
    let roam = match &options.start {
        Start::Anywhere => Roam::Anywhere,
        Start::At(server) => Roam::First(cluster.address_of(server)?),
        Start::Only(server) => Roam::Only(cluster.address_of(server)?),
    };
    let mut account = Account::find(cluster, options).await?;
    let timing = Timing {
        patience: options.patience,
        // One server alone is waited for: ask it more often.
        backoff_max: match &roam {
            Roam::Only(_) => Duration::from_millis(500),
            Roam::Anywhere | Roam::First(_) => Timing::default().backoff_max,
        },
        ..Timing::default()
    };
    let outbox = open_outbox(cluster, &options.outbox, &account)?;
    let journal = outbox.as_ref().map(|outbox| outbox.journal().clone());
    let config = Config {
        servers: cluster.servers.clone(),
        seeds: cluster.seeds.clone(),
        roam,
        token: account.token.clone(),
        nick: account.wish.take(),
        direct: options.direct,
        timing,
        journal,
        ..Config::default()
    };
    Ok(Prepared { trust, account, config, outbox })
}

fn open_outbox(
    cluster: &Cluster,
    at: &OutboxAt,
    account: &Account,
) -> Result<Option<OutboxFile>, OutboxError> {
    let owner = account.owner();
    match at {
        OutboxAt::Nowhere => Ok(None),
        OutboxAt::File(file) => OutboxFile::open_for(file, cluster, &owner).map(Some),
        OutboxAt::BesideIdentity => {
            let Some(path) = account.outbox_path() else { return Ok(None) };
            match OutboxFile::open_for(&path, cluster, &owner) {
                Err(OutboxError::Busy { .. }) => Ok(None),
                opened => opened.map(Some),
            }
        }
    }
}

/// A seed for [`crate::driver::Driver::new`].
///
/// # Errors
/// [`ConnectError::Network`] if the system gives no random numbers.
pub fn seed() -> Result<u64, ConnectError> {
    let mut bytes = [0; 8];
    match SystemRandom::new().fill(&mut bytes) {
        Ok(()) => Ok(u64::from_be_bytes(bytes)),
        Err(_) => Err(ConnectError::Network("the system's random number generator failed".into())),
    }
}
