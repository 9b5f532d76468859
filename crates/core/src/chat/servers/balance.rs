//! Client load balancing: a server with clearly more clients than the others asks some to move.
//!
//! After a rolling restart the last server has no clients, because clients stay where they moved.
//! Servers exchange client counts ([`Load`]). A server that exceeds the mean by more than a quarter
//! and by more than [`EXCESS_TOLERATED`] clients for [`IMBALANCE_DELAY`] asks a few clients per
//! second to move to the emptiest server (`Leaving`, as at shutdown) until it reaches the mean.
//!
//! Nothing moves unless all linked servers accept clients and writes, and a server joining or
//! leaving restarts the timer. Nothing moves either while a server was withdrawn or cut off so
//! recently that it may happen again, because the clients would only have to come back.
//!
//! Recently attached clients ([`Timing::settled`](crate::config::Timing)) and those waiting for a
//! response are exempt. Of the rest, the longest idle go first. An account is not asked again for
//! [`MOVE_COOLDOWN`]: if it returns, it has a reason.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use crate::bugs::bug;
use crate::chat::Chat;
use crate::io::Severity;
use crate::node::Node;
use crate::types::id::{AccountId, LinkId, SessionId};
use crate::types::time::{Now, Time};
use crate::wire::frame::{Frame, Load};
use crate::wire::session::{Item, LinkState, Moving, ServerAddr, ServerState};

/// An excess of up to this many clients over the mean is not worth a move.
const EXCESS_TOLERATED: u64 = 8;
/// How long the imbalance must last, with all servers connected.
const IMBALANCE_DELAY: Duration = Duration::from_secs(10);
/// The interval between batches of move requests.
const STEP: Duration = Duration::from_secs(1);
/// The batch size, small enough that no server notices.
const STEP_CLIENTS: u64 = 5;
/// How long an account is exempt after being asked to move.
const MOVE_COOLDOWN: Duration = Duration::from_secs(3600);
/// The maximum number of accounts remembered. At the limit, no others are asked.
const COOLDOWNS_MAX: usize = 65_536;

/// The load that servers reported, and the state of rebalancing.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Balance {
    /// The load last sent on each link.
    sent: BTreeMap<LinkId, Load>,
    /// The load last received on each link.
    heard: BTreeMap<LinkId, Load>,
    /// Since when this server has been clearly overloaded.
    uneven_since: Option<Time>,
    /// How many clients have been asked to move, while rebalancing is in progress.
    moving: Option<u64>,
    /// The earliest time for the next batch of move requests.
    step_at: Time,
    /// When each account was last asked to move.
    cooldowns: BTreeMap<AccountId, Time>,
}

/// The next rebalancing action.
#[derive(Clone, Debug, PartialEq, Eq)]
enum BalanceStep {
    /// There is nothing to do now.
    Idle,
    /// Ask one client to move to each of these servers.
    RequestMoves(Vec<LinkId>),
    /// Balance is restored, after this many move requests.
    Done(u64),
}

impl Balance {
    pub(crate) fn record_load(&mut self, link: LinkId, load: Load) {
        self.heard.insert(link, load);
    }

    pub(crate) fn link_down(&mut self, link: LinkId) {
        self.heard.remove(&link);
        self.sent.remove(&link);
        self.reset();
    }

    /// Records the load as sent on a link, and returns whether it changed.
    fn should_send(&mut self, link: LinkId, load: Load) -> bool {
        self.sent.insert(link, load) != Some(load)
    }

    fn reset(&mut self) -> BalanceStep {
        self.uneven_since = None;
        self.moving = None;
        BalanceStep::Idle
    }

    /// Compares the servers' loads. `mine` is the local load, and `links` lists all links with
    /// their states.
    fn next_step(&mut self, now: Time, mine: Load, links: &[(LinkId, LinkState)]) -> BalanceStep {
        if mine.state != ServerState::Ready {
            return self.reset();
        }
        let Some(others) = self.peer_clients(links) else { return self.reset() };

        let own = u64::from(mine.clients);
        let servers = others.len() as u64 + 1;
        let total = others.iter().map(|(_, clients)| clients).sum::<u64>() + own;

        if self.moving.is_none() {
            if !is_clearly_overloaded(own, total, servers) {
                return self.reset();
            }
            let uneven_since = *self.uneven_since.get_or_insert(now);
            if now.since(uneven_since) < IMBALANCE_DELAY {
                return BalanceStep::Idle;
            }
        }

        let moves = *self.moving.get_or_insert(0);
        let mean = total.div_ceil(servers);
        let excess = own.saturating_sub(mean);
        if excess == 0 {
            self.reset();
            return BalanceStep::Done(moves);
        }
        if self.step_at > now {
            return BalanceStep::Idle;
        }

        self.step_at = now + STEP;
        BalanceStep::RequestMoves(choose_targets(&others, total, excess))
    }

    /// The number of clients of each linked server. `None` unless every link is up and every server
    /// has reported that it is ready.
    fn peer_clients(&self, links: &[(LinkId, LinkState)]) -> Option<Vec<(LinkId, u64)>> {
        let mut peers = Vec::new();
        for (link, state) in links {
            let load = self.heard.get(link)?;
            if load.state != ServerState::Ready || *state != LinkState::Up {
                return None;
            }
            peers.push((*link, u64::from(load.clients)));
        }
        Some(peers)
    }

    /// Whether an account is in its cooldown.
    fn is_in_cooldown(&self, now: Time, account: AccountId) -> bool {
        self.cooldowns.get(&account).is_some_and(|at| now.since(*at) < MOVE_COOLDOWN)
    }

    /// Records a move request. Returns false if the table is full.
    fn record_request(&mut self, now: Time, account: AccountId) -> bool {
        if self.cooldowns.len() >= COOLDOWNS_MAX {
            self.cooldowns.retain(|_, at| now.since(*at) < MOVE_COOLDOWN);
        }

        let fits = self.cooldowns.len() < COOLDOWNS_MAX;
        if fits {
            self.cooldowns.insert(account, now);
            self.moving = self.moving.map(|moves| moves + 1);
        }
        fits
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(
            self.cooldowns.len() <= COOLDOWNS_MAX,
            "who was asked to move is remembered within a bound"
        );
    }
}

/// Whether a server with `own` of the `total` clients exceeds the mean both by more than a quarter
/// and by more than [`EXCESS_TOLERATED`].
fn is_clearly_overloaded(own: u64, total: u64, servers: u64) -> bool {
    // Both sides are scaled by the number of servers to avoid rounding the mean.
    let own_scaled = own * servers;
    let exceeds_by_a_quarter = own_scaled * 4 > total * 5;
    let exceeds_tolerance = own_scaled > total + EXCESS_TOLERATED * servers;
    exceeds_by_a_quarter && exceeds_tolerance
}

/// Chooses a server for each client of the next batch. `others` has the other servers' numbers of
/// clients, `total` includes this server's, and `excess` is how far this server is above the mean.
fn choose_targets(others: &[(LinkId, u64)], total: u64, excess: u64) -> Vec<LinkId> {
    let servers = others.len() as u64 + 1;
    let mean = total.div_ceil(servers);
    let others_excess: u64 = others.iter().map(|(_, clients)| clients.saturating_sub(mean)).sum();

    // Each server above the mean fills a share of each deficit below it, in proportion to its own
    // excess. All servers compute from the same numbers.
    let mut shares: Vec<(u64, LinkId)> = Vec::new();
    for &(link, clients) in others {
        let is_below_mean = clients * servers < total;
        if is_below_mean {
            let deficit = mean - clients;
            shares.push(((deficit * excess).div_ceil(others_excess + excess), link));
        }
    }

    let mut targets = Vec::new();
    for _ in 0..excess.min(STEP_CLIENTS) {
        let largest = shares.iter_mut().max_by_key(|(share, link)| (*share, Reverse(*link)));
        let Some((share, link)) = largest else { break };
        if *share == 0 {
            break;
        }
        *share -= 1;
        targets.push(*link);
    }
    targets
}

impl Chat {
    /// The load that this server reports.
    fn load(&self, node: &Node) -> Load {
        let clients = u32::try_from(self.sessions.accounts()).unwrap_or(u32::MAX);
        Load { clients, state: node.reported_state() }
    }

    /// Sends the load on a link if it has changed.
    pub(crate) fn send_load(&mut self, node: &mut Node, link: LinkId) {
        let load = self.load(node);
        if !node.broadcast.is_remote(link) && self.balance.should_send(link, load) {
            node.send_control(link, Frame::Load(load));
        }
    }

    /// Sends the load on all links immediately, when this server stops or resumes accepting
    /// clients.
    pub(crate) fn broadcast_load(&mut self, node: &mut Node) {
        let links: Vec<LinkId> = node.links.keys().copied().collect();
        for link in links {
            self.send_load(node, link);
        }
    }

    /// Asks some clients to move to less loaded servers when due.
    pub(crate) fn balance(&mut self, node: &mut Node, now: Now) {
        let settled = node.config.timing.settled;
        if settled.is_zero() || node.links.is_empty() {
            return;
        }
        let has_unsteady_peer = node.local_links().any(|(_, peer)| node.is_unsteady(&peer.slot));
        if has_unsteady_peer && !bug!(RebalancesToUnsteady) {
            self.balance.reset();
            return;
        }

        let links: Vec<(LinkId, LinkState)> =
            node.local_links().map(|(link, _)| (*link, node.health.link(*link).0)).collect();
        let mine = self.load(node);
        let targets = match self.balance.next_step(now.time, mine, &links) {
            BalanceStep::Idle | BalanceStep::Done(0) => return,
            BalanceStep::Done(moves) => {
                let message = format!("client load is balanced again: {moves} were asked to move");
                return node.log(Severity::Info, message);
            }
            BalanceStep::RequestMoves(targets) => targets,
        };

        let is_exempt = |account| self.balance.is_in_cooldown(now.time, account);
        let idle = self.sessions.movable(now.time, settled, is_exempt, targets.len());
        let is_first_batch = self.balance.moving == Some(0);
        if is_first_batch && !idle.is_empty() {
            let clients = mine.clients;
            let message = format!(
                "this server has far more clients ({clients}) than the others: asking a few per second to move"
            );
            node.log(Severity::Info, message);
        }

        for ((id, account), link) in idle.into_iter().zip(targets) {
            self.request_move(node, now, id, account, link);
        }
    }

    /// Asks a session to move to the server at the other end of `link`.
    fn request_move(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        account: AccountId,
        link: LinkId,
    ) {
        let Some(peer) = node.links.get(&link) else { return };
        let is_peer = |server: &&ServerAddr| server.name == peer.slot;
        let Some(server) = node.members().all.iter().find(is_peer).cloned() else { return };
        if self.balance.record_request(now.time, account) {
            self.deliver_answer(node, vec![id], Item::Leaving(Moving { servers: vec![server] }));
        }
    }
}

#[cfg(test)]
mod tests;
