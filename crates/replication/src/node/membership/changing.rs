//! The steps that servers take by themselves: promoting a newcomer that has caught up, dropping one
//! that is gone, closing or reverting an open change, and finishing an abandoned vote.
//!
//! A *newcomer*, or joiner, is a member whose stage is [`Stage::Joining`]. Each step is a new roster, which
//! [`Membership::check`] proposes when it is due.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{ServerId, ServerName};
use chatty_protocol::types::roster::{Roster, Stage, VOTERS_MAX, Vote};
use chatty_protocol::types::time::Time;

use super::Membership;
use crate::broadcast::Broadcast;
use crate::config::reached_by_majority;

/// How often a change is checked.
const CHECK_PERIOD: Duration = Duration::from_millis(50);
/// How often to check while this server only waits for a newcomer.
const IDLE_PERIOD: Duration = Duration::from_secs(1);
/// How long voters leave a change or a vote to the server that started it.
const TAKEOVER_AFTER: Duration = Duration::from_secs(5);
/// How long closing waits for linked servers beyond a majority. One with a full disk never marks.
const MARK_WAIT: Duration = Duration::from_secs(20);
/// A change that makes no progress for this long is reverted.
const STALL_LIMIT: Duration = Duration::from_secs(30);
/// How long a reverted change is not tried again.
const RETRY_AFTER: Duration = Duration::from_secs(10);
/// A newcomer that is not linked for this long is dropped.
const JOINER_SILENCE_LIMIT: Duration = Duration::from_secs(3600);
/// A newcomer that lacks more events is not promoted yet, since it would delay acknowledgements.
const PROMOTION_LAG_MAX: u64 = 1000;

/// This server's timers for the current roster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Changing {
    /// When this server learned the roster.
    since: Time,
    /// Whether this server decided the roster. If so, it may close the roster's change without waiting to take over.
    leads: bool,
    /// When this server last voted.
    voted_at: Time,
    /// The fewest events and files that were still to be copied at any check.
    least_missing: u64,
    /// When the open change last made progress.
    progressed_at: Time,
    /// Whether this server, if it is leaving, has stopped accepting writes.
    pub(super) has_handed_over: bool,
    /// The members whose arrival or departure this roster reverted.
    reverted: BTreeSet<ServerId>,
    /// When each newcomer was last linked.
    joiners: BTreeMap<ServerId, Time>,
}

impl Changing {
    pub(super) const fn new(now: Time) -> Self {
        Self {
            since: now,
            leads: false,
            voted_at: now,
            least_missing: u64::MAX,
            progressed_at: now,
            has_handed_over: false,
            reverted: BTreeSet::new(),
            joiners: BTreeMap::new(),
        }
    }

    /// Starts over for a new roster.
    pub(super) fn restart(&mut self, now: Time, old: Option<&Roster>, new: &Roster) {
        let reverted = old.map_or_else(BTreeSet::new, |old| reverted_members(old, new));
        let joiners = std::mem::take(&mut self.joiners);
        *self = Self { reverted, joiners, ..Self::new(now) };
    }

    /// Restarts all timers at `now`. From then on, fewer missing events no longer postpone a revert.
    #[cfg(feature = "models")]
    pub(super) fn forget_time(&mut self, now: Time) {
        self.since = now;
        self.voted_at = now;
        self.least_missing = 0;
        self.progressed_at = now;
        self.joiners.clear();
    }

    /// Records that this server decided the current roster.
    pub(super) const fn lead(&mut self) {
        self.leads = true;
    }

    pub(super) const fn postpone_revert(&mut self, now: Time) {
        self.progressed_at = now;
    }

    /// Records how many events and files are still to be copied. Only a new minimum counts as progress.
    const fn record_missing(&mut self, now: Time, missing: u64) {
        if missing < self.least_missing {
            self.least_missing = missing;
            self.progressed_at = now;
        }
    }

    pub(super) const fn voted(&mut self, now: Time) {
        self.voted_at = now;
    }

    /// Whether this member's arrival or departure has just been reverted.
    pub(super) fn was_reverted(&self, now: Time, disk: ServerId) -> bool {
        self.reverted.contains(&disk) && now.since(self.since) < RETRY_AFTER
    }

    /// A newcomer that has not been linked for too long.
    fn silent_joiner(&self, now: Time) -> Option<ServerId> {
        let (disk, _) = self
            .joiners
            .iter()
            .find(|(_, linked_at)| now.since(**linked_at) >= JOINER_SILENCE_LIMIT)?;
        Some(*disk)
    }

    /// The roster that this voter has accepted, if its proposer has left the vote unfinished for too long.
    fn abandoned_proposal(&self, now: Time, vote: &Vote) -> Option<Roster> {
        let (_, accepted) = vote.accepted.as_ref()?;
        if now.since(self.voted_at) < TAKEOVER_AFTER {
            return None;
        }
        Some(Roster::clone(accepted))
    }
}

/// What an open change waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Awaited {
    /// The marks of these servers.
    Marks(Vec<ServerName>),
    /// This many events to reach a majority of the next voters.
    Events(u64),
}

impl Membership {
    /// Records that this leaving server has moved its clients and accepts no more writes.
    pub const fn handed_over(&mut self) {
        self.changing.has_handed_over = true;
    }

    /// Makes sure that [`Self::check`] runs within [`CHECK_PERIOD`].
    pub(super) fn schedule_check(&mut self, now: Time) {
        let at = now + CHECK_PERIOD;
        self.check_at = Some(self.check_at.map_or(at, |due| due.min(at)));
    }

    /// Proposes whatever is due, and sets the timer if more may follow.
    pub(super) fn check(&mut self, broadcast: &mut Broadcast, now: Time) {
        self.check_at = None;
        self.expire_ballot(now);
        let Some(state) = self.state.clone() else { return };
        let roster = &state.view.roster;
        let Some(me) = roster.member(self.me.server) else { return };
        self.track_joiners(now, roster);

        let next = if let Some(next_voters) = &roster.next_voters {
            self.close_or_revert(broadcast, now, roster, next_voters)
        } else if me.stage == Stage::Joining {
            // A site without a vote fetches files only on demand, so it waits for none.
            self.check_marked_files(broadcast, |key| {
                broadcast.files.is_whole(key) || !state.view.may_vote(me.disk)
            });
            self.promotion(broadcast, now, roster)
        } else {
            self.changing.silent_joiner(now).map(|disk| without(roster, disk))
        };
        if let Some(next) = next.or_else(|| self.changing.abandoned_proposal(now, &state.vote)) {
            self.propose(broadcast, now, next);
        }

        let is_unfinished = roster.next_voters.is_some() || state.vote.accepted.is_some();
        if is_unfinished || me.stage == Stage::Joining || self.voting.is_proposing() {
            self.schedule_check(now);
        } else if !self.changing.joiners.is_empty() {
            self.check_at = Some(now + IDLE_PERIOD);
        }
    }

    /// Records when each of the roster's newcomers was last linked. One without a record counts as linked now.
    fn track_joiners(&mut self, now: Time, roster: &Roster) {
        let mut joiners = BTreeMap::new();
        for member in roster.members.iter().filter(|member| member.stage == Stage::Joining) {
            let last_linked = match self.changing.joiners.get(&member.disk) {
                Some(at) if !self.is_linked(member.disk) => *at,
                _ => now,
            };
            joiners.insert(member.disk, last_linked);
        }
        self.changing.joiners = joiners;
    }

    /// The roster that promotes this newcomer, or `None` if it is too early to propose one.
    fn promotion(&self, broadcast: &Broadcast, now: Time, roster: &Roster) -> Option<Roster> {
        let is_ready = self.has_caught_up(broadcast, roster) || bug!(PromotedAtOnce);
        if !is_ready || self.changing.was_reverted(now, self.me.server) {
            return None;
        }

        let mut next = roster.clone();
        if roster.voters.len() < VOTERS_MAX && self.may_vote(self.me.server) {
            // The newcomer becomes a full member when this change of voters is closed.
            let voters = roster.voters.iter().chain([&self.me.slot]);
            next.next_voters = Some(voters.cloned().collect());
        } else {
            set_stage(&mut next, self.me.server, Stage::Full);
        }

        self.check_quorum(broadcast, &next).ok()?;
        Some(next)
    }

    /// Whether this newcomer has the events in some voter's mark, all marked files, and little lag. The mark includes
    /// every ban that was assumed to be on all servers before the newcomer was one of them.
    fn has_caught_up(&self, broadcast: &Broadcast, roster: &Roster) -> bool {
        let mut voters = roster.members.iter().filter(|member| roster.is_voter(member.disk));
        if !voters.any(|voter| self.has_copied_mark_of(broadcast, voter.disk)) {
            return false;
        }

        let lag = broadcast.claimed_by_relied().without_imports().ahead_of(broadcast.durable());
        let has_files = self.marks.files.count() == 0 || bug!(PromotedWithoutFiles);
        lag <= PROMOTION_LAG_MAX && has_files
    }

    /// Whether a healthy disk has sent its mark, and all events in that mark are on this server's disk.
    fn has_copied_mark_of(&self, broadcast: &Broadcast, disk: ServerId) -> bool {
        if !self.marks.has_healthy(broadcast, disk) {
            return false;
        }

        let marked = self.marks.events(broadcast, |holder| holder == disk);
        broadcast.durable().covers_all(&marked)
    }

    /// What must happen before the voters can be replaced by `next_voters`. At `Events(0)`,
    /// only [`Self::marked_files`] are left.
    pub(super) fn awaited(
        &self,
        broadcast: &Broadcast,
        now: Time,
        roster: &Roster,
        next_voters: &BTreeSet<ServerName>,
    ) -> Awaited {
        // First, a majority of the old voters and a majority of the next voters must have marked.
        let has_marked = |disk: ServerId| self.marks.has_healthy(broadcast, disk);
        let has_majorities = roster.has_majority(&roster.voters, has_marked)
            && roster.has_majority(next_voters, has_marked);
        if !has_majorities && !bug!(MinorityOfMarks) {
            return Awaited::Marks(names_where(roster, |disk| !has_marked(disk)));
        }

        // Then the other linked servers get some time to mark, so that what only they have is copied too.
        if now.since(self.changing.since) < MARK_WAIT && !bug!(MinorityOfMarks) {
            let unmarked = names_where(roster, |disk| {
                self.needs_mark(roster, disk) && self.is_linked(disk) && !self.marks.has(disk)
            });
            if !unmarked.is_empty() {
                return Awaited::Marks(unmarked);
            }
        }

        // Finally, everything in the marks must reach a majority of the next voters.
        let marked = self.marks.events(broadcast, |_| !bug!(ClosedBeforeCopying));
        let missing = marked.iter().map(|(log, upto)| {
            let copied = reached_by_majority(next_voters, |name| broadcast.on_disk_of(name, log));
            upto.saturating_sub(copied)
        });
        Awaited::Events(missing.fold(0, u64::saturating_add))
    }

    /// The roster that ends the open change, if it is time for this server to propose one.
    fn close_or_revert(
        &mut self,
        broadcast: &Broadcast,
        now: Time,
        roster: &Roster,
        next_voters: &BTreeSet<ServerName>,
    ) -> Option<Roster> {
        let missing = match self.awaited(broadcast, now, roster, next_voters) {
            // Without the marks, it is unknown how much has to be copied.
            Awaited::Marks(_) => u64::MAX,
            Awaited::Events(events) => {
                self.check_marked_files(broadcast, |key| {
                    let copies = next_voters.iter().filter(|name| broadcast.has_file(name, key));
                    copies.count() * 2 > next_voters.len() || bug!(ClosedBeforeFiles)
                });
                events.saturating_add(self.marks.files.count())
            }
        };
        self.changing.record_missing(now, missing);

        let changing = &self.changing;
        let takes_over =
            roster.is_voter(self.me.server) && now.since(changing.since) >= TAKEOVER_AFTER;
        let is_stalled = now.since(changing.progressed_at) >= STALL_LIMIT && !bug!(NeverReverted);
        if missing == 0 && (changing.leads || takes_over) {
            Some(with_change_closed(roster, next_voters))
        } else if is_stalled && takes_over {
            Some(with_change_reverted(roster))
        } else {
            None
        }
    }
}

/// The roster that completes the open change: the next voters take over, and the leaving members are gone.
fn with_change_closed(roster: &Roster, next_voters: &BTreeSet<ServerName>) -> Roster {
    let mut next = Roster { next_voters: None, ..roster.clone() };
    next.voters.clone_from(next_voters);
    next.members.retain(|member| member.stage != Stage::Leaving);
    for member in &mut next.members {
        if next_voters.contains(&member.name) {
            member.stage = Stage::Full;
        }
    }
    next
}

/// The roster that cancels the open change: the old voters remain, and so do the leaving members.
fn with_change_reverted(roster: &Roster) -> Roster {
    let mut next = Roster { next_voters: None, ..roster.clone() };
    for member in &mut next.members {
        if member.stage == Stage::Leaving {
            member.stage = Stage::Full;
        }
    }
    next
}

/// The members whose arrival or departure was open in the `old` roster, and did not happen in the `new` one.
fn reverted_members(old: &Roster, new: &Roster) -> BTreeSet<ServerId> {
    let Some(next_voters) = &old.next_voters else { return BTreeSet::new() };
    let reverted = new.members.iter().filter(|member| match member.stage {
        Stage::Joining => next_voters.contains(&member.name),
        Stage::Full => old.member(member.disk).is_some_and(|was| was.stage == Stage::Leaving),
        Stage::Leaving => false,
    });
    reverted.map(|member| member.disk).collect()
}

/// The names of the members whose disks satisfy `is_included`.
fn names_where(roster: &Roster, is_included: impl Fn(ServerId) -> bool) -> Vec<ServerName> {
    let members = roster.members.iter().filter(|member| is_included(member.disk));
    members.map(|member| member.name.clone()).collect()
}

pub(super) fn set_stage(roster: &mut Roster, disk: ServerId, stage: Stage) {
    for member in &mut roster.members {
        if member.disk == disk {
            member.stage = stage;
        }
    }
}

/// The roster without a newcomer, which has no clients and no vote.
pub(super) fn without(roster: &Roster, joiner: ServerId) -> Roster {
    let mut next = roster.clone();
    next.members.retain(|member| member.disk != joiner);
    next
}
