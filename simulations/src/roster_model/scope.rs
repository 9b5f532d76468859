//! The scopes to explore: the servers, what the operator and the users do, and the faults.

use serde::Deserialize;

use super::cluster::Step;
use super::server::{Fault, MESSAGES_MAX, RUNS_MAX, SERVERS_MAX};

/// The scopes that the tests and `scripts/release-check` explore.
pub const SCOPES: &str = include_str!("scopes.toml");

/// A small cluster and bounds on what happens to it. Servers are numbered from 1.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Scope {
    /// Its name.
    pub name: String,
    /// Whether it takes too long for every commit.
    pub large: bool,
    /// The number of voters in the first roster.
    pub(super) voters: u8,
    /// The number of newcomers in the first roster. They promote themselves.
    pub(super) joiners: u8,
    /// The operator's commands. Each is given once, at any time.
    pub(super) requests: Vec<Request>,
    /// How many messages are written, each at any time and at any of `writers`.
    pub(super) messages: u8,
    pub(super) writers: Vec<u8>,
    /// How many faults happen, each at any time. The next five fields say which.
    pub(super) faults: u8,
    /// The servers that may crash and restart.
    crash: Vec<u8>,
    /// The servers that may stop permanently.
    kill: Vec<u8>,
    /// The servers whose database may be lost.
    damage: Vec<u8>,
    /// The servers whose whole folder may be rolled back.
    roll_back: Vec<u8>,
    /// Whether a link may break.
    pub(super) cut: bool,
    /// Pairs of servers that never reach each other, the lower number first.
    pub(super) apart: Vec<(u8, u8)>,
    /// How many timeouts expire, each at any time.
    pub(super) timeouts: u8,
    /// How many times a [`Step`] is stalled, for any length of time. Other steps happen in a fixed
    /// order. Without this bound, all steps happen in every order.
    pub(super) delays: Option<u8>,
    /// The steps that are stalled from the start, in addition to `delays`.
    pub(super) stalled: Vec<Step>,
    /// Whether a write is synced within the step that starts it.
    pub(super) instant_sync: bool,
    /// What must happen in some run, so that the scope cannot pass vacuously.
    pub(super) reaches: Vec<Milestone>,
}

/// An operator's command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Request {
    /// The server that is asked.
    pub(super) at: u8,
    /// The server to remove. Without one, the command sets a public name that no other server
    /// proposes, which takes a single vote.
    pub(super) remove: Option<u8>,
}

/// Something that happens in some run of a scope.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Milestone {
    Decided,
    Rejected,
    Inherited,
    Closed,
    ClosedTwice,
    Reverted,
    Replicated,
    Exited,
}

impl Scope {
    /// Reads a list of scopes in the form of [`SCOPES`].
    ///
    /// # Errors
    /// What is wrong with the text.
    pub fn parse_all(text: &str) -> Result<Vec<Self>, String> {
        #[derive(Deserialize)]
        struct File {
            scope: Vec<Scope>,
        }

        let File { scope: scopes } = toml::from_str(text).map_err(|error| error.to_string())?;
        match scopes.iter().find(|scope| !scope.is_valid()) {
            None => Ok(scopes),
            Some(Self { name, .. }) => Err(format!(
                "{name}: a scope has at least one voter, at most {SERVERS_MAX} servers, \
                 {MESSAGES_MAX} messages and {} faults, and names only its own servers",
                RUNS_MAX - 1
            )),
        }
    }

    fn is_valid(&self) -> bool {
        let requests = self.requests.iter().flat_map(|it| it.remove.into_iter().chain([it.at]));
        let lists = [&self.writers, &self.crash, &self.kill, &self.damage, &self.roll_back];
        self.voters > 0
            && self.servers().len() <= usize::from(SERVERS_MAX)
            && self.messages <= MESSAGES_MAX
            && self.faults < RUNS_MAX
            && requests
                .chain(lists.into_iter().flatten().copied())
                .all(|n| self.servers().contains(&n))
    }

    pub(super) const fn servers(&self) -> std::ops::RangeInclusive<u8> {
        1..=self.voters.saturating_add(self.joiners)
    }

    /// Whether this may happen to a server.
    pub(super) fn allows(&self, n: u8, fault: Fault) -> bool {
        let servers = match fault {
            Fault::Crash | Fault::CrashAfterRoster | Fault::CrashAfterWrite => &self.crash,
            Fault::Kill => &self.kill,
            Fault::Damage => &self.damage,
            Fault::RollBack => &self.roll_back,
        };
        servers.contains(&n)
    }

    /// Whether servers have a reason to log errors.
    pub(super) const fn expects_errors(&self) -> bool {
        !self.roll_back.is_empty()
    }
}
