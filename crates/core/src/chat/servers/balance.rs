//! Balances the clients of a site: a server with clearly more clients than the others asks some to
//! move.
//!
//! Clients stay at the server to which they last moved, so after a rolling restart the last server
//! has none. The servers of a site therefore exchange their [`Load`], in which all sessions of one
//! account count as one client.
//!
//! A server is *overloaded* if it exceeds the mean by more than a quarter and by more than
//! [`EXCESS_TOLERATED`] clients. Once that has lasted for [`IMBALANCE_DELAY`], it *rebalances*:
//! every second it sends a batch of clients a `Leaving` item that names a server below the mean,
//! until it has reached the mean itself. For example, servers with 60, 60 and 0 clients end up with
//! 40 each.
//!
//! Nothing moves unless all linked servers accept clients and writes, and the delay starts again
//! when a server joins or leaves. Nothing moves either if a server was withdrawn or cut off so
//! recently that it may happen again, because the clients would only have to come back.
//!
//! Clients that attached recently ([`Timing::settled`](crate::config::Timing)) or wait for a
//! response are not asked. Of the rest, the longest idle go first. An account is not asked again
//! for [`MOVE_COOLDOWN`], because a client that comes back has a reason to prefer this server.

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
/// The most clients in a batch. It is small, so that their handshakes slow no server down.
const STEP_CLIENTS: u64 = 5;
/// How long an account is exempt after being asked to move.
const MOVE_COOLDOWN: Duration = Duration::from_secs(3600);
/// The most accounts that can be in their cooldown. At the limit, no others are asked to move.
const COOLDOWNS_MAX: usize = 65_536;

/// The load that servers reported, and the state of rebalancing.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Balance {
    /// The load last sent on each link.
    sent: BTreeMap<LinkId, Load>,
    /// The load last received on each link.
    received: BTreeMap<LinkId, Load>,
    /// Since when this server has been overloaded, or `None` if it is not.
    overloaded_since: Option<Time>,
    /// How many clients the current rebalancing has asked to move. `None` if none is in progress.
    moves_requested: Option<u64>,
    /// The earliest time for the next batch of move requests.
    next_batch_at: Time,
    /// When each account was last asked to move.
    cooldowns: BTreeMap<AccountId, Time>,
}

/// The next rebalancing action.
#[derive(Clone, Debug, PartialEq, Eq)]
enum BalanceStep {
    /// There is nothing to do now.
    Idle,
    /// Ask one client to move for each entry, to the server at the other end of that link. A link
    /// can occur several times.
    RequestMoves(Vec<LinkId>),
    /// Balance is restored, after this many move requests.
    Done(u64),
}

impl Balance {
    /// Records the load that the server at the other end of `link` has reported.
    pub(crate) fn record_load(&mut self, link: LinkId, load: Load) {
        self.received.insert(link, load);
    }

    /// Forgets a lost link, and stops any rebalancing.
    pub(crate) fn link_down(&mut self, link: LinkId) {
        self.received.remove(&link);
        self.sent.remove(&link);
        self.reset();
    }

    /// Records the load as sent on a link, and returns whether it changed.
    fn should_send(&mut self, link: LinkId, load: Load) -> bool {
        self.sent.insert(link, load) != Some(load)
    }

    /// Stops any rebalancing. The next one has to wait for [`IMBALANCE_DELAY`] again.
    fn reset(&mut self) {
        self.overloaded_since = None;
        self.moves_requested = None;
    }

    /// Compares the servers' loads, starts or ends a rebalancing, and returns what to do now.
    /// `links` has all links within the site, with their states.
    fn next_step(
        &mut self,
        now: Time,
        own_load: Load,
        links: &[(LinkId, LinkState)],
    ) -> BalanceStep {
        if own_load.state != ServerState::Ready {
            self.reset();
            return BalanceStep::Idle;
        }
        let Some(others) = self.peer_clients(links) else {
            self.reset();
            return BalanceStep::Idle;
        };

        let own_clients = u64::from(own_load.clients);
        let servers = others.len() as u64 + 1;
        let total = others.iter().map(|(_, clients)| clients).sum::<u64>() + own_clients;

        // Only the start requires an overload. A rebalancing then continues down to the mean.
        if self.moves_requested.is_none() {
            if !is_clearly_overloaded(own_clients, total, servers) {
                self.reset();
                return BalanceStep::Idle;
            }
            let overloaded_since = *self.overloaded_since.get_or_insert(now);
            if now.since(overloaded_since) < IMBALANCE_DELAY {
                return BalanceStep::Idle;
            }
        }

        // This starts the rebalancing, unless it is already in progress.
        let moves = *self.moves_requested.get_or_insert(0);
        let mean = total.div_ceil(servers);
        let excess = own_clients.saturating_sub(mean);
        if excess == 0 {
            self.reset();
            return BalanceStep::Done(moves);
        }
        if self.next_batch_at > now {
            return BalanceStep::Idle;
        }

        self.next_batch_at = now + STEP;
        BalanceStep::RequestMoves(choose_targets(&others, total, excess))
    }

    /// The number of clients of each linked server. `None` unless every link is up and every server
    /// has reported that it is ready.
    fn peer_clients(&self, links: &[(LinkId, LinkState)]) -> Option<Vec<(LinkId, u64)>> {
        let mut peers = Vec::new();
        for (link, state) in links {
            let load = self.received.get(link)?;
            if load.state != ServerState::Ready || *state != LinkState::Up {
                return None;
            }
            peers.push((*link, u64::from(load.clients)));
        }
        Some(peers)
    }

    /// Whether an account was asked to move within the last [`MOVE_COOLDOWN`].
    fn is_in_cooldown(&self, now: Time, account: AccountId) -> bool {
        self.cooldowns.get(&account).is_some_and(|at| now.since(*at) < MOVE_COOLDOWN)
    }

    /// Counts a move request, and starts the account's cooldown. Returns `false`, and records
    /// nothing, if too many accounts are in their cooldown. The account must then not be asked.
    fn record_request(&mut self, now: Time, account: AccountId) -> bool {
        if self.cooldowns.len() >= COOLDOWNS_MAX {
            self.cooldowns.retain(|_, at| now.since(*at) < MOVE_COOLDOWN);
        }

        let fits = self.cooldowns.len() < COOLDOWNS_MAX;
        if fits {
            self.cooldowns.insert(account, now);
            self.moves_requested = self.moves_requested.map(|moves| moves + 1);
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

/// This server's part in filling one server that is below the mean.
struct Share {
    /// How many more clients this server may send there.
    places: u64,
    /// The link to that server.
    link: LinkId,
}

/// Chooses a server for each client of the next batch. `others` has the other servers' numbers of
/// clients, `total` includes this server's, and `excess` is how far this server is above the mean.
fn choose_targets(others: &[(LinkId, u64)], total: u64, excess: u64) -> Vec<LinkId> {
    let servers = others.len() as u64 + 1;
    let mean = total.div_ceil(servers);
    let others_excess: u64 = others.iter().map(|(_, clients)| clients.saturating_sub(mean)).sum();

    // Several servers may be above the mean. So that together they don't overfill a server below
    // it, each fills only a share of that server's deficit, in proportion to its own excess. With
    // 60, 60 and 0 clients, the deficit is 40, and each of the first two has a share of 20.
    let mut shares: Vec<Share> = Vec::new();
    for &(link, clients) in others {
        let is_below_mean = clients * servers < total;
        if is_below_mean {
            let deficit = mean - clients;
            let places = (deficit * excess).div_ceil(others_excess + excess);
            shares.push(Share { places, link });
        }
    }

    let mut targets = Vec::new();
    for _ in 0..excess.min(STEP_CLIENTS) {
        // Each client goes where the most places remain. The lowest link ID breaks a tie.
        let largest = shares.iter_mut().max_by_key(|share| (share.places, Reverse(share.link)));
        let Some(share) = largest else { break };
        if share.places == 0 {
            break;
        }
        share.places -= 1;
        targets.push(share.link);
    }
    targets
}

impl Chat {
    /// The load that this server reports.
    fn load(&self, node: &Node) -> Load {
        let clients = u32::try_from(self.sessions.accounts()).unwrap_or(u32::MAX);
        Load { clients, state: node.reported_state() }
    }

    /// Sends this server's load on a link, unless it is unchanged or the link leads to another
    /// site.
    pub(crate) fn send_load(&mut self, node: &mut Node, link: LinkId) {
        let load = self.load(node);
        if node.broadcast.is_remote(link) {
            return;
        }
        let has_changed = self.balance.should_send(link, load);
        if has_changed {
            node.send_control(link, Frame::Load(load));
        }
    }

    /// Sends a changed load to the whole site without waiting for the next ping. Call this when
    /// this server stops or resumes accepting clients.
    pub(crate) fn broadcast_load(&mut self, node: &mut Node) {
        let links: Vec<LinkId> = node.links.keys().copied().collect();
        for link in links {
            self.send_load(node, link);
        }
    }

    /// Asks some clients to move to less loaded servers when due.
    pub(crate) fn balance(&mut self, node: &mut Node, now: Now) {
        // How long a client must have been attached to be moved. Zero disables rebalancing.
        let attached_min = node.config.timing.settled;
        if attached_min.is_zero() || node.links.is_empty() {
            return;
        }

        // A peer is unsteady if it was recently withdrawn or cut off.
        let has_unsteady_peer = node.local_links().any(|(_, peer)| node.is_unsteady(&peer.slot));
        if has_unsteady_peer && !bug!(RebalancesToUnsteady) {
            self.balance.reset();
            return;
        }

        let links: Vec<(LinkId, LinkState)> = node
            .local_links()
            .map(|(link, _)| {
                let (state, _round_trip) = node.health.link(*link);
                (*link, state)
            })
            .collect();
        let own_load = self.load(node);
        let targets = match self.balance.next_step(now.time, own_load, &links) {
            BalanceStep::Idle | BalanceStep::Done(0) => return,
            BalanceStep::Done(moves) => {
                let message = format!("client load is balanced again: {moves} were asked to move");
                return node.log(Severity::Info, message);
            }
            BalanceStep::RequestMoves(targets) => targets,
        };

        let is_exempt = |account| self.balance.is_in_cooldown(now.time, account);
        let movable = self.sessions.movable(now.time, attached_min, is_exempt, targets.len());
        let is_first_batch = self.balance.moves_requested == Some(0);
        if is_first_batch && !movable.is_empty() {
            let clients = own_load.clients;
            let message = format!(
                "this server has far more clients ({clients}) than the others: asking a few per second to move"
            );
            node.log(Severity::Info, message);
        }

        for ((id, account), link) in movable.into_iter().zip(targets) {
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
        let is_recorded = self.balance.record_request(now.time, account);
        if is_recorded {
            self.deliver_answer(node, vec![id], Item::Leaving(Moving { servers: vec![server] }));
        }
    }
}

#[cfg(test)]
mod tests;
