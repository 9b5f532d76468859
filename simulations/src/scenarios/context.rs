//! The context of a scenario: control over the servers of a world that otherwise keeps running.

use std::time::Duration;

use chatty_core::chat::state::ReplicatedState;
use chatty_core::id::{LinkId, Log, ServerName};
use chatty_core::io::Input;
use chatty_core::rng::Rng;
use chatty_core::session::ServerState;
use chatty_core::time::Key;

use super::{ScenarioResult, ScenarioStop};
use crate::world::{Failure, World};

/// The timeout of each wait, after which the scenario is inconclusive.
const TIMEOUT: Duration = Duration::from_secs(4);
/// How often a condition is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// The world and the randomness of a running scenario.
pub(super) struct ScenarioContext<'a> {
    pub(super) world: &'a mut World,
    /// The scenario's random generator.
    pub(super) rng: Rng,
}

/// A prefix of a server's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LogPosition {
    log: Log,
    upto: u64,
}

impl LogPosition {
    /// The prefix up to the event with this key.
    pub(super) fn at_key(key: Key) -> Self {
        let event = key.event();
        Self { log: event.log, upto: event.seq }
    }
}

/// The links between two servers, and how many names each has granted provisionally.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct LinkState {
    links: Vec<u64>,
    runs: [u64; 2],
    provisional: [u64; 2],
}

impl ScenarioContext<'_> {
    /// Reports a violated invariant.
    pub(super) fn violation(&self, what: String) -> ScenarioStop {
        ScenarioStop::Violation(Failure { what, at: self.world.time })
    }

    /// A server's name.
    pub(super) fn server_name(&self, n: usize) -> &ServerName {
        &self.world.servers[n].server_name
    }

    /// Runs the world for this long.
    pub(super) fn advance(&mut self, span: Duration) -> ScenarioResult {
        let end = self.world.time + span;
        self.world.run_to(end).map_err(ScenarioStop::Violation)
    }

    /// Runs the world for a random time of up to `ms` milliseconds.
    pub(super) fn pause(&mut self, ms: u64) -> ScenarioResult {
        let micros = self.rng.below(ms * 1000);
        self.advance(Duration::from_micros(micros))
    }

    /// Runs the world until a condition holds, which may never happen during faults.
    pub(super) fn until(&mut self, holds: impl Fn(&Self) -> bool) -> ScenarioResult {
        let end = self.world.time + TIMEOUT;
        while !holds(self) {
            if self.world.time >= end {
                return Err(ScenarioStop::Inconclusive);
            }
            self.advance(POLL_INTERVAL)?;
        }
        Ok(())
    }

    /// Picks `N` different servers that accept clients.
    pub(super) fn servers<const N: usize>(&mut self) -> ScenarioResult<[usize; N]> {
        let world = &*self.world;
        let is_ready = |n: &usize| {
            let server = &world.servers[*n];
            let state = server.replica.as_ref().map(|replica| replica.state());
            state == Some(ServerState::Ready) && !server.is_paused(world.time)
        };
        let mut ready: Vec<usize> = (0..world.swarm.servers).filter(is_ready).collect();
        if ready.len() < N {
            return Err(ScenarioStop::Inconclusive);
        }
        Ok([(); N].map(|()| ready.swap_remove(self.rng.below(ready.len() as u64) as usize)))
    }

    /// Everything that a server has written so far.
    pub(super) fn log_position(&self, n: usize) -> LogPosition {
        let server = &self.world.servers[n];
        let log = Log::of(server.origin);
        LogPosition { log, upto: server.disk.upto(log) }
    }

    /// Whether a server has those events.
    pub(super) fn knows(&self, n: usize, news: LogPosition) -> bool {
        let replica = self.world.servers[n].replica.as_ref();
        replica.is_some_and(|replica| replica.durable().upto(news.log) >= news.upto)
    }

    /// Whether the events are on any disk. Events that all servers have lost have no effect.
    pub(super) fn is_somewhere(&self, news: LogPosition) -> bool {
        self.world.servers.iter().any(|server| server.disk.upto(news.log) >= news.upto)
    }

    /// Runs the world until a server has these events.
    pub(super) fn wait_for_events(&mut self, n: usize, news: LogPosition) -> ScenarioResult {
        self.until(|context| context.knows(n, news))
    }

    /// Runs the world until these servers have everything that each of them has written.
    pub(super) fn wait_for_sync(&mut self, servers: &[usize]) -> ScenarioResult {
        let news: Vec<LogPosition> = servers.iter().map(|n| self.log_position(*n)).collect();
        self.until(|context| {
            servers.iter().all(|n| news.iter().all(|news| context.knows(*n, *news)))
        })
    }

    /// Runs the world until a server is linked to all others and knows what they hold.
    pub(super) fn wait_for_all_links(&mut self, n: usize) -> ScenarioResult {
        let others = self.world.insiders().count() - 1;
        self.until(|context| {
            let replica = context.world.servers[n].replica.as_ref();
            replica.is_some_and(|replica| replica.broadcast().links_announced() == others)
        })
    }

    /// A server's view of the rooms.
    pub(super) fn state(&self, n: usize) -> ScenarioResult<&ReplicatedState> {
        self.world.servers[n]
            .replica
            .as_ref()
            .map(|replica| replica.replicated_state())
            .ok_or(ScenarioStop::Inconclusive)
    }

    /// Blocks the traffic between two servers.
    pub(super) fn cut(&mut self, a: usize, b: usize) {
        self.world.block(a, b, None);
        self.world.block(b, a, None);
    }

    /// Blocks the traffic between a server and all others.
    pub(super) fn cut_off(&mut self, n: usize) {
        (0..self.world.swarm.servers).filter(|other| *other != n).for_each(|m| self.cut(n, m));
    }

    /// Breaks the link between two servers and prevents a new one.
    pub(super) fn unlink(&mut self, a: usize, b: usize) {
        self.cut(a, b);
        let ends = [a.min(b), a.max(b)];
        let links = self.world.links.iter().filter(|(_, link)| link.ends == ends);
        for id in links.map(|(id, _)| *id).collect::<Vec<_>>() {
            ends.into_iter()
                .for_each(|n| self.world.notify_link(id, n, Input::LinkDown(LinkId(id))));
        }
    }

    /// Removes all blocks that the scenario created.
    pub(super) fn heal(&mut self) {
        let cut = self.world.blocked.iter().filter(|(_, causes)| causes.contains(&None));
        for (from, to) in cut.map(|(way, _)| *way).collect::<Vec<_>>() {
            self.world.unblock(from, to, None);
        }
    }

    /// The state of the links between two servers. While it is unchanged, each learns of the
    /// other's claims before granting a name. Returns `None` if they are not linked or something
    /// else separates them.
    pub(super) fn link_state(&self, a: usize, b: usize) -> Option<LinkState> {
        let world = &*self.world;
        let ends = [a.min(b), a.max(b)];
        let runs = ends.map(|n| world.servers[n].run);
        let linked = world
            .links
            .iter()
            .filter(|(_, link)| link.ends == ends && link.runs == runs && link.up == [true, true]);
        let links: Vec<u64> = linked.map(|(id, _)| *id).collect();
        let provisional = ends.map(|n| {
            let replica = world.servers[n].replica.as_ref();
            replica.map_or(0, |replica| replica.provisional_names())
        });
        let is_healthy = self.clocks_were_correct() && world.servers.len() == world.swarm.servers;
        (is_healthy && (a == b || !links.is_empty())).then_some(LinkState {
            links,
            runs,
            provisional,
        })
    }

    /// Whether no clock has ever exceeded the allowed skew. Such a clock's timestamps would
    /// persist.
    pub(super) fn clocks_were_correct(&self) -> bool {
        self.world.clock_off_until.is_none()
    }
}
