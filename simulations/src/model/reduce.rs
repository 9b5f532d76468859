//! Reduces the number of states without losing any that violates an invariant. `--full` explores
//! without the reductions. `--compare` explores both ways and checks that the disk contents in all
//! states, and all terminal states, are the same.
//!
//! **States that differ only in irrelevant data are merged.** [`Broadcast::forget_redundant`] and
//! [`Broadcast::forget_shared_holdings`] say what is forgotten of a server, and why. In addition:
//!
//! - A disk's records about other disks are only read at startup, so they are forgotten if no
//!   restart is to come.
//! - Hop counts only rank feeds, so they are forgotten if no server can have too many feeds.
//! - The last request on a link is only compared with digests, so it is forgotten if none is to
//!   come.
//! - The counts for an unlinked server are reported again in full when it links. Only a lower
//!   report would matter, so counts of what is still on its disk are forgotten.
//! - The age of links only decides which of two equally suitable peers to ask. If that cannot
//!   arise, links are named after their other end ([`Cluster::ranks_links`]).
//!
//! **The crashing server is chosen in advance** if exactly one crash is to come, and the
//! exploration starts once for each server. The others are then known not to restart, and a link
//! between them is known to lose nothing.
//!
//! **Steps that conflict with no other are taken immediately** ([`Cluster::settle`]). They lead to
//! the same states whenever they are taken, so a path that takes one later is equivalent to the
//! path with it moved forward. Each consumes a frame or a timer, or creates a server or a link, so
//! they cannot form a cycle that starves other steps. They are:
//!
//! - A crashed server starts. Nothing else depends on that before they connect, and it writes
//!   nothing, since every server wrote its first batch before the exploration began.
//! - A frame is delivered that changes nothing whenever it arrives ([`Redundancy::Total`]), so losing
//!   it doesn't matter either.
//! - A frame is delivered that only reports disk contents that the receiver also holds, and that
//!   cannot be lost ([`Redundancy::ExceptDiskCount`]). Nothing is sent or requested based on that count, and
//!   a count that is too high is only found sooner.
//! - An announcement that is such a frame is sent on a link whose ends have finished comparing.
//!   Only a comparison reads the count. Anything that would have gone with it goes in a separate
//!   frame.
//! - Any step of a server whose disk holds everything ([`Completion::Done`]), once no faults or
//!   messages are to come. It only answers, on each link independently. An incoming frame can
//!   conflict only with that link's announcement. If both are enabled, both orders are explored
//!   before anything else.
//! - While no server can receive an event before the cluster is idle ([`Outlook::quiet`]), the same
//!   holds for a server that is writing nothing, and announcements from others are only recorded,
//!   whether or not they exceed what it holds.
//! - Two servers whose disks hold everything connect.
//! - If a server holds everything and nobody can send it anything relevant, its own steps,
//!   including disk writes, are explored before all others ([`Cluster::independent_steps`]).
//!
//! None of these enables a repair timer that could not otherwise fire. A timer fires when nothing
//! is in flight, each of these frames is in flight until it is delivered, and frames between two
//! finished servers are delivered immediately.
//!
//! **The invariants are unaffected.** All steps of each server are explored with everything that it
//! can have received before, in some order relative to other servers' steps. This preserves
//! invariants about one server and a frame, such as what a frame may announce or what may be
//! counted for it ([`Cluster::check_counts`]), invariants of terminal states, and violations that
//! persist, such as two disks that differ. Feeds are checked when nothing is in flight, and steps
//! are only prioritized where every server pushes to every other.

use std::collections::BTreeMap;
use std::sync::Arc;

use chatty_core::id::{LinkId, Log};
use chatty_core::node::broadcast::{Broadcast, Redundancy, Restarts, Timer};
use chatty_core::vector::Vector;
use chatty_core::wire::frame::{Events, Frame, Range};

use super::cluster::{Action, CLASSES, Cluster, ModelLink, Pair, Server};
use super::scope::{Scope, server_of};
use super::step::end;

impl Cluster {
    /// Whether a server can still crash.
    pub(super) fn may_crash(&self, n: usize) -> bool {
        self.budget.crashes > 0 && self.budget.victim.is_none_or(|victim| victim == n)
    }

    pub(super) fn restarts(&self, n: usize) -> Restarts {
        if self.may_crash(n) { Restarts::Maybe } else { Restarts::Never }
    }

    /// Whether everything that is or will be in flight on a link arrives.
    fn is_reliable(&self, pair: Pair) -> bool {
        let whole = |link: &ModelLink| link.intact && link.up == [true, true];
        self.budget.cuts == 0
            && ![pair.0, pair.1].into_iter().any(|n| self.may_crash(n))
            && self.links.get(&pair).is_some_and(|link| whole(link))
    }

    /// The enabled steps that need to be explored.
    pub(super) fn choices(&self, scope: &Scope, into: &mut Vec<Action>) {
        match self.persistent_set().filter(|_| scope.reduced && !scope.has_tiny_queues()) {
            Some(first) => into.extend(first),
            None => self.actions(into),
        }
    }

    /// The state after a step and all following conflict-free steps.
    pub(super) fn after(&self, scope: &Scope, action: Action) -> Self {
        let mut next = self.clone();
        next.step(scope, action);
        next.settle(scope, |_, _| ());
        next
    }

    /// The individual steps that [`Self::after`] takes.
    pub(super) fn steps(&self, scope: &Scope, action: Action) -> Vec<Action> {
        let mut next = self.clone();
        let mut steps = vec![action];
        next.step(scope, action);
        next.settle(scope, |_, action| steps.push(action));
        steps
    }

    /// Takes all conflict-free steps. The invariants are checked between them too.
    pub(super) fn settle(&mut self, scope: &Scope, mut emit: impl FnMut(&Self, Action)) {
        while scope.reduced && !scope.has_tiny_queues() && self.violation.is_none() {
            let Some(action) = self.eager() else { break };
            if let Some(rule) = self.violated_invariant(scope) {
                self.violation = Some(rule.into());
                break;
            }
            self.step(scope, action);
            emit(self, action);
        }

        if scope.reduced {
            self.forget_compared();
        }
        self.servers.iter_mut().for_each(Server::update_fingerprint);
    }

    fn eager(&self) -> Option<Action> {
        if let Some(n) = self.servers.iter().position(|server| server.run.is_none()) {
            return Some(Action::Start(n));
        }

        let outlook = self.outlook();
        let ripe = &outlook.completion;
        let quiet = outlook.quiet;
        for (pair, server_link) in &self.links {
            let safe = self.is_reliable(*pair);
            for side in (0..2).filter(|side| server_link.up[*side]) {
                let n = end(*pair, side);
                let Some(broadcast) = self.servers[n].broadcast() else { continue };
                let link = server_link.ids[side];
                for (class, queue) in CLASSES.iter().zip(&server_link.to[side]) {
                    let Some(first) = queue.front() else { continue };
                    let eager = match (broadcast.redundancy(link, &first.frame), &*first.frame) {
                        (Some(Redundancy::Total), _) => true,
                        (Some(Redundancy::ExceptDiskCount), _) => safe,
                        (None, Frame::Have(_)) => quiet,
                        (None, Frame::Range(_)) => ripe[n] >= Completion::Full,
                        (None, Frame::Want(_)) => ripe[n] == Completion::Done,
                        (None, Frame::Digest(_)) => {
                            let answers =
                                ripe[n] == Completion::Done || quiet && broadcast.is_saved();
                            answers && !announces(broadcast, link)
                        }
                        (None, _) => false,
                    };

                    if eager {
                        return Some(Action::Deliver(*pair, side, *class));
                    }
                }

                // The other end takes it immediately, or after the frames ahead of it.
                let only_counts = safe && self.budget.digests == 0 && !server_link.is_comparing();
                let there = self.servers[end(*pair, 1 - side)].broadcast();
                let held = |(log, upto)| there.is_some_and(|there| there.holds(log, upto));
                if only_counts
                    && announces(broadcast, link)
                    && broadcast.unannounced(link).all(held)
                {
                    return Some(Action::Fire(n, Timer::Announce(link)));
                }
            }
        }

        let done = |n: usize| ripe[n] == Completion::Done;
        let all = 0..self.servers.len();
        let mut pairs = all.clone().flat_map(|n| all.clone().skip(n + 1).map(move |m| (n, m)));
        let pair = pairs.find(|(n, m)| done(*n) && done(*m) && !self.links.contains_key(&(*n, *m)));
        pair.map(Action::Connect).or_else(|| match self.independent_steps(&outlook).as_deref() {
            Some([only]) => Some(*only),
            _ => None,
        })
    }

    /// A set of steps that can be explored before all others without missing a conflict.
    fn persistent_set(&self) -> Option<Vec<Action>> {
        if self.violation.is_some() {
            return None;
        }

        let outlook = self.outlook();
        let ripe = &outlook.completion;
        let quiet = outlook.quiet;
        for (pair, server_link) in &self.links {
            for side in 0..2 {
                let n = end(*pair, side);
                let link = server_link.ids[side];
                let first = server_link.to[side][0].front();
                let digest = first.is_some_and(|first| matches!(&*first.frame, Frame::Digest(_)));
                let saved = || self.servers[n].broadcast().is_some_and(Broadcast::is_saved);
                if digest && (ripe[n] == Completion::Done || quiet && saved()) {
                    let deliver = Action::Deliver(*pair, side, CLASSES[0]);
                    return Some(vec![deliver, Action::Fire(n, Timer::Announce(link))]);
                }
            }
        }
        self.independent_steps(&outlook)
    }

    /// The steps of one server that no other server can add to, choosing the server with the
    /// fewest. It holds everything or receives nothing for now, all its links are up, none of its
    /// frames in flight would be answered, and nobody requests anything from it before the cluster
    /// is idle. So something must be in flight to it or to its disk, unless all servers hold
    /// everything.
    fn independent_steps(
        &self,
        Outlook { completion, quiet, asks }: &Outlook,
    ) -> Option<Vec<Action>> {
        if *asks || !self.links.values().all(|link| link.intact && link.up == [true, true]) {
            return None;
        }

        let all_full = completion.iter().all(|completion| *completion >= Completion::Full);
        let own = |n: usize| {
            let broadcast = self.servers[n].broadcast()?;
            let mut links = 0;
            let mut coming = Vec::new();
            for (pair, link) in self.links.iter().filter(|((a, b), _)| *a == n || *b == n) {
                links += 1;
                let side = usize::from(pair.1 == n);
                let mut sent = link.to[1 - side].iter().flatten();
                if sent.any(|sent| matches!(&*sent.frame, Frame::Digest(_) | Frame::Range(_))) {
                    return None;
                }

                let queues = CLASSES.iter().zip(&link.to[side]);
                let heads = queues.filter(|(_, queue)| !queue.is_empty());
                coming.extend(heads.map(|(class, _)| Action::Deliver(*pair, side, *class)));
            }

            coming.extend(broadcast.saving().map(|_| Action::Synced(n)));
            if links + 1 < self.servers.len() || (coming.is_empty() && !all_full) {
                return None;
            }

            let announces = |timer: &Timer| matches!(timer, Timer::Announce(_));
            let timers = broadcast.timers().into_iter().filter(announces);
            coming.extend(timers.map(|timer| Action::Fire(n, timer)));
            Some(coming).filter(|own| !own.is_empty())
        };
        let able = (0..self.servers.len()).filter(|n| *quiet || completion[*n] >= Completion::Full);
        able.filter_map(own).min_by_key(Vec::len)
    }

    /// How far each server is from its final state.
    pub(super) fn outlook(&self) -> Outlook {
        let left = &self.budget;
        let faults = left.crashes + left.cuts + left.early_timers + left.digests;
        if faults > 0 || left.sends.iter().any(|count| *count > 0) {
            let completion = vec![Completion::Incomplete; self.servers.len()];
            return Outlook { completion, quiet: false, asks: true };
        }

        let mut there: BTreeMap<Log, u64> = BTreeMap::new();
        let mut raise = |log: Log, upto: u64| {
            let most = there.entry(log).or_insert(0);
            *most = upto.max(*most);
        };
        let held = |server: &Server| server.broadcast().map(Broadcast::held).unwrap_or_default();
        let held: Vec<Vector> = self.servers.iter().map(held).collect();
        for (server, held) in self.servers.iter().zip(&held) {
            server.disk.logs().iter().for_each(|(log, held)| raise(*log, held.len() as u64));
            held.iter().for_each(|(log, upto)| raise(log, upto));
            let buffered = server.broadcast().into_iter().flat_map(Broadcast::buffered);
            buffered.for_each(|(log, upto)| raise(log, upto));
        }

        let mut sent = false;
        let mut asks = false;
        for (pair, link) in &self.links {
            let ways = link.to.iter().enumerate();
            let letters = ways.flat_map(|(side, to)| to.iter().flatten().map(move |l| (side, l)));
            for (side, letter) in letters {
                match &*letter.frame {
                    Frame::Events(Events { log, base, events, .. })
                    | Frame::Range(Range { log, base, events, .. }) => {
                        raise(*log, base + events.len() as u64 - 1);
                        sent = true;
                    }
                    Frame::Want(_) => sent = true,
                    Frame::Vector(all) => {
                        let held = &held[end(*pair, side)];
                        asks |= all.haves.iter().any(|have| have.upto > held.upto(have.log));
                    }
                    _ => {}
                }
            }
        }

        let whole = |n: usize| there.iter().all(|(log, upto)| held[n].upto(*log) >= *upto);
        let all = self.servers.len();
        let mut pairs = (0..all).flat_map(|n| (n + 1..all).map(move |m| (n, m)));
        asks |= pairs.any(|(n, m)| {
            let compare = self.links.get(&(n, m)).is_none_or(|link| link.is_comparing());
            compare && !(whole(n) && whole(m))
        });

        let fed = |server: &Server| server.broadcast().is_some_and(Broadcast::has_feeds_for_all);
        let quiet = !sent
            && !asks
            && self.links.values().all(|link| link.intact && link.up == [true, true])
            && self.servers.iter().all(fed);

        let completion = |n: usize| {
            let Some(broadcast) = self.servers[n].broadcast() else {
                return Completion::Incomplete;
            };

            let mut own = self.links.iter().filter(|((a, b), _)| *a == n || *b == n);
            let full = broadcast.has_feeds_for_all()
                && own.all(|(_, link)| link.intact && link.up == [true, true])
                && whole(n)
                && !broadcast.timers().iter().any(|timer| matches!(timer, Timer::Repair(_)));
            match full {
                true if broadcast.is_saved() => Completion::Done,
                true => Completion::Full,
                false => Completion::Incomplete,
            }
        };
        Outlook { completion: (0..all).map(completion).collect(), quiet, asks }
    }

    /// Forgets the state that has become irrelevant because fewer servers can crash.
    pub(super) fn forget(&mut self) {
        for n in 0..self.servers.len() {
            let restarts = self.restarts(n);
            // A crashed server has yet to start from its disk.
            let Some(run) = &mut self.servers[n].run else { continue };
            let broadcast = &mut Arc::make_mut(run).broadcast;
            broadcast.forget_shared_holdings();
            broadcast.forget_redundant(restarts);
            self.forget_disks(n);
            self.servers[n].mark_changed();
        }
    }

    /// Forgets what only a digest comparison would read, on links that will have none. Also forgets
    /// the counts for unlinked servers, which the next comparison reports in full.
    fn forget_compared(&mut self) {
        let ended =
            |server_link: &ModelLink| self.budget.digests == 0 && !server_link.is_comparing();
        let ended = self.links.iter().filter(|(_, server_link)| ended(server_link));
        let ends = ended.flat_map(|(pair, c)| [0, 1].map(|side| (end(*pair, side), c.ids[side])));
        for (n, link) in ends.collect::<Vec<_>>() {
            if self.servers[n]
                .broadcast()
                .is_some_and(|broadcast| broadcast.has_pending_digest(link))
            {
                self.alter(n, |broadcast| broadcast.forget_pending_digest(link));
            }
        }

        let all = 0..self.servers.len();
        for (n, m) in all.clone().flat_map(|n| all.clone().map(move |m| (n, m))) {
            let server_link = self.links.get(&(n.min(m), n.max(m)));
            let linked =
                n == m || server_link.is_some_and(|server_link| server_link.up[usize::from(n > m)]);
            let counts = |broadcast: &Broadcast| broadcast.counts_for(server_of(m));
            if !linked && self.servers[n].broadcast().is_some_and(counts) {
                let disk = self.servers[m].disk.clone();
                let is_there = |log, upto| upto <= disk.upto(log);
                self.alter(n, |broadcast| broadcast.forget_counted(server_of(m), is_there));
            }
        }
    }

    fn alter(&mut self, n: usize, change: impl FnOnce(&mut Broadcast)) {
        if let Some(run) = &mut self.servers[n].run {
            change(&mut Arc::make_mut(run).broadcast);
            self.servers[n].mark_changed();
        }
    }

    /// Whether the age of a server's links can matter. Of two equally suitable peers, the older
    /// link is asked. With three servers, there can only be two for a log whose run has ended.
    pub(super) fn ranks_links(&self, n: usize) -> bool {
        let Some(broadcast) = self.servers[n].broadcast() else { return false };
        if self.servers.len() > 3 || self.budget.crashes > 0 || !broadcast.has_feeds_for_all() {
            return true;
        }

        let over = |log: Log| self.servers.iter().all(|s| s.origin().map(Log::of) != Some(log));
        let lacks = |log: Log, upto: u64| upto > 0 && over(log) && !broadcast.holds(log, upto);
        let letters = self.links.values().flat_map(|link| link.to.iter().flatten().flatten());
        let mut sent = letters.filter_map(|letter| match &*letter.frame {
            Frame::Events(Events { log, base, events, .. })
            | Frame::Range(Range { log, base, events, .. }) => {
                Some((*log, base + events.len() as u64 - 1))
            }
            _ => None,
        });
        let mut held = self.servers.iter().filter_map(Server::broadcast).map(Broadcast::held);
        held.any(|held| held.iter().any(|(log, upto)| lacks(log, upto)))
            || sent.any(|(log, upto)| lacks(log, upto))
    }

    /// Forgets a disk's records about other disks, which are only read at startup.
    pub(super) fn forget_disks(&mut self, n: usize) {
        if self.restarts(n) == Restarts::Never && self.servers[n].disk.knows_peer_disks() {
            Arc::make_mut(&mut self.servers[n].disk).forget_disks();
        }
    }
}

/// What can still happen.
pub(super) struct Outlook {
    pub(super) completion: Vec<Completion>,
    /// Whether no server receives an event before the cluster is idle: none is in flight, none was
    /// or will be requested, and no server has a broken link left to notice.
    quiet: bool,
    /// Whether a server may request an event before the cluster is idle, because a new link
    /// reports, or could report, all that its peer holds.
    asks: bool,
}

/// How close a server is to its final state, if no more faults or messages come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Completion {
    /// It may lack something.
    Incomplete,
    /// It holds everything that exists or is in flight.
    Full,
    /// Its disk holds everything too.
    Done,
}

fn announces(broadcast: &Broadcast, link: LinkId) -> bool {
    broadcast.timers().contains(&Timer::Announce(link))
}

/// Zeroes a frame's hop count where it is irrelevant, because no server can have too many feeds.
pub(super) fn without_hops(sender: &Broadcast, frame: Arc<Frame>) -> Arc<Frame> {
    match &*frame {
        Frame::Events(events) if sender.has_feeds_for_all() => {
            Arc::new(Frame::Events(Events { hops: 0, ..events.clone() }))
        }
        _ => frame,
    }
}
