//! The roster changes that servers make by themselves, without a request from the operator.
//!
//! [`Membership::check`] runs on a timer, and proposes a new roster when one of these steps is due:
//!
//! - *Promoting* a *newcomer*, which is a member in [`Stage::Joining`]. Once it has caught up, the
//!   newcomer itself proposes to become a full member, and if possible a voter.
//! - Dropping a newcomer that has not been linked for an hour.
//! - *Closing* a change of voters. The change is *open* while the roster has `next_voters`. Each
//!   server then sends its *mark*, which lists the events and files that it holds. Once all of
//!   those are on a majority of the next voters, the next voters replace the old ones.
//! - *Reverting* an open change that makes no progress, so that the old voters remain.
//! - Finishing a Paxos vote that its proposer has abandoned.
//!
//! A member is identified by its *disk*, the ID of its data directory.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{ServerId, ServerName};
use chatty_protocol::types::roster::{Roster, Stage, VOTERS_MAX, Vote};
use chatty_protocol::types::time::Time;

use super::Membership;
use crate::broadcast::Broadcast;
use crate::config::reached_by_majority;

/// How often [`Membership::check`] runs during a change, a vote or this server's own joining.
const CHECK_PERIOD: Duration = Duration::from_millis(50);
/// How often the check runs while it only watches whether the newcomers are still linked.
const NEWCOMER_CHECK_PERIOD: Duration = Duration::from_secs(1);
/// How long voters leave a change or a vote to the server that started it.
const TAKEOVER_AFTER: Duration = Duration::from_secs(5);
/// How long after a change opens it waits for the marks of all linked servers, rather than only for
/// a majority. The wait is limited because a server with a full disk never sends a mark.
const MARK_WAIT: Duration = Duration::from_secs(20);
/// A change that makes no progress for this long is reverted.
const STALL_LIMIT: Duration = Duration::from_secs(30);
/// How long a reverted change is not tried again.
const RETRY_AFTER: Duration = Duration::from_secs(10);
/// A newcomer that is not linked for this long is dropped.
const NEWCOMER_SILENCE_LIMIT: Duration = Duration::from_secs(3600);
/// A newcomer that lacks more events than this is not promoted yet, since it would delay
/// acknowledgements.
const PROMOTION_LAG_MAX: u64 = 1000;

/// The timers and flags from which this server decides when a step is due. All but
/// `newcomers_linked_at` start over with each roster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Changing {
    /// When this server learned the roster.
    learned_at: Time,
    /// Whether this server decided the roster. If so, it may close the roster's change without
    /// waiting for [`TAKEOVER_AFTER`].
    is_own_decision: bool,
    /// When this server last voted.
    voted_at: Time,
    /// The fewest events and files that were still to be copied at any check, or `u64::MAX` while
    /// that is unknown.
    least_missing: u64,
    /// When the open change last made progress.
    progressed_at: Time,
    /// Whether this server, if it is leaving, has stopped accepting writes.
    pub(super) has_handed_over: bool,
    /// The members whose arrival or departure this roster reverted.
    reverted: BTreeSet<ServerId>,
    /// When each newcomer was last linked.
    newcomers_linked_at: BTreeMap<ServerId, Time>,
}

impl Changing {
    pub(super) const fn new(now: Time) -> Self {
        Self {
            learned_at: now,
            is_own_decision: false,
            voted_at: now,
            least_missing: u64::MAX,
            progressed_at: now,
            has_handed_over: false,
            reverted: BTreeSet::new(),
            newcomers_linked_at: BTreeMap::new(),
        }
    }

    /// Starts over for a new roster.
    pub(super) fn restart(&mut self, now: Time, old: Option<&Roster>, new: &Roster) {
        let reverted = old.map_or_else(BTreeSet::new, |old| reverted_members(old, new));
        let newcomers_linked_at = std::mem::take(&mut self.newcomers_linked_at);
        *self = Self { reverted, newcomers_linked_at, ..Self::new(now) };
    }

    /// Restarts all timers at `now`, for the model checker. From then on, fewer missing events no
    /// longer postpone a revert.
    #[cfg(feature = "models")]
    pub(super) fn forget_time(&mut self, now: Time) {
        self.learned_at = now;
        self.voted_at = now;
        self.least_missing = 0;
        self.progressed_at = now;
        self.newcomers_linked_at.clear();
    }

    /// Records that this server decided the current roster.
    pub(super) const fn record_own_decision(&mut self) {
        self.is_own_decision = true;
    }

    /// Records that the open change has made progress, which postpones its revert.
    pub(super) const fn record_progress(&mut self, now: Time) {
        self.progressed_at = now;
    }

    /// Records how many events and files are still to be copied. Only a new minimum counts as
    /// progress.
    const fn record_missing(&mut self, now: Time, missing: u64) {
        if missing < self.least_missing {
            self.least_missing = missing;
            self.progressed_at = now;
        }
    }

    pub(super) const fn record_vote(&mut self, now: Time) {
        self.voted_at = now;
    }

    /// Whether this member's arrival or departure was reverted less than [`RETRY_AFTER`] ago.
    pub(super) fn was_reverted(&self, now: Time, disk: ServerId) -> bool {
        self.reverted.contains(&disk) && now.since(self.learned_at) < RETRY_AFTER
    }

    /// The disk of a newcomer that has not been linked for too long, if there is one.
    fn silent_newcomer(&self, now: Time) -> Option<ServerId> {
        let (disk, _) = self
            .newcomers_linked_at
            .iter()
            .find(|(_, linked_at)| now.since(**linked_at) >= NEWCOMER_SILENCE_LIMIT)?;
        Some(*disk)
    }

    /// The roster that this voter has accepted, if its proposer has left the vote unfinished for
    /// too long.
    fn abandoned_proposal(&self, now: Time, vote: &Vote) -> Option<Roster> {
        let (_ballot, accepted) = vote.accepted.as_ref()?;
        if now.since(self.voted_at) < TAKEOVER_AFTER {
            return None;
        }
        Some(Roster::clone(accepted))
    }
}

/// What an open change waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Awaited {
    /// The marks of these servers have not arrived yet.
    Marks(Vec<ServerName>),
    /// The marks are here, but this many events in them are not on a majority of the next voters
    /// yet. With 0, at most files are left to copy.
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

    /// Proposes the next roster if a step is due, and schedules another check if more may follow.
    pub(super) fn check(&mut self, broadcast: &mut Broadcast, now: Time) {
        self.check_at = None;
        self.expire_ballot(now);
        let Some(state) = self.state.clone() else { return };
        let roster = &state.view.roster;
        let Some(me) = roster.member(self.me.server) else { return };
        self.track_newcomers(now, roster);

        let due_roster = if let Some(next_voters) = &roster.next_voters {
            self.close_or_revert(broadcast, now, roster, next_voters)
        } else if me.stage == Stage::Joining {
            // A newcomer needs its own copy of each marked file. But a site without a vote fetches
            // files only on demand, so it waits for none.
            self.prune_marked_files(broadcast, |key| {
                broadcast.files.is_whole(key) || !state.view.may_vote(me.disk)
            });
            self.promotion(broadcast, now, roster)
        } else {
            self.changing.silent_newcomer(now).map(|disk| without_newcomer(roster, disk))
        };

        let proposal = due_roster.or_else(|| self.changing.abandoned_proposal(now, &state.vote));
        if let Some(next) = proposal {
            self.propose(broadcast, now, next);
        }

        let is_unfinished = roster.next_voters.is_some() || state.vote.accepted.is_some();
        if is_unfinished || me.stage == Stage::Joining || self.voting.is_proposing() {
            self.schedule_check(now);
        } else if !self.changing.newcomers_linked_at.is_empty() {
            self.check_at = Some(now + NEWCOMER_CHECK_PERIOD);
        }
    }

    /// Records when each of the roster's newcomers was last linked. For a newcomer that has no
    /// record yet, the time starts now.
    fn track_newcomers(&mut self, now: Time, roster: &Roster) {
        let mut linked_at = BTreeMap::new();
        for member in roster.members.iter().filter(|member| member.stage == Stage::Joining) {
            let last_linked = match self.changing.newcomers_linked_at.get(&member.disk) {
                Some(recorded) if !self.is_linked(member.disk) => *recorded,
                _ => now,
            };
            linked_at.insert(member.disk, last_linked);
        }
        self.changing.newcomers_linked_at = linked_at;
    }

    /// The roster that promotes this server, which is a newcomer. Returns `None` if it is too early
    /// for that, or if too few voters are available.
    fn promotion(&self, broadcast: &Broadcast, now: Time, roster: &Roster) -> Option<Roster> {
        let is_ready = self.has_caught_up(broadcast, roster) || bug!(PromotedAtOnce);
        if !is_ready || self.changing.was_reverted(now, self.me.server) {
            return None;
        }

        let mut next = roster.clone();
        if roster.voters.len() < VOTERS_MAX && self.may_vote(self.me.server) {
            // The newcomer becomes a full member when this change of voters is closed.
            let own_name = &self.me.slot;
            let next_voters = roster.voters.iter().chain([own_name]);
            next.next_voters = Some(next_voters.cloned().collect());
        } else {
            set_stage(&mut next, self.me.server, Stage::Full);
        }

        self.check_quorum(broadcast, &next).ok()?;
        Some(next)
    }

    /// Whether this newcomer has the events in some voter's mark, all marked files, and little lag.
    ///
    /// The mark matters for bans. A session token makes a server wait only for events that some
    /// member may lack. A ban that every member had before the newcomer joined is in no token, but
    /// it is in the mark.
    fn has_caught_up(&self, broadcast: &Broadcast, roster: &Roster) -> bool {
        let mut voters = roster.members.iter().filter(|member| roster.is_voter(member.disk));
        if !voters.any(|voter| self.has_copied_mark_of(broadcast, voter.disk)) {
            return false;
        }

        // The lag is the number of events that peers hold and this disk lacks. Imported events
        // don't count, and neither do peers at other sites without a vote.
        let held_by_peers = broadcast.claimed_by_relied().without_imports();
        let lag = held_by_peers.ahead_of(broadcast.durable());
        let has_files = self.marks.files.count() == 0 || bug!(PromotedWithoutFiles);
        lag <= PROMOTION_LAG_MAX && has_files
    }

    /// Whether a healthy disk has sent its mark, and all events in that mark are on this server's
    /// disk.
    fn has_copied_mark_of(&self, broadcast: &Broadcast, disk: ServerId) -> bool {
        if !self.marks.has_healthy(broadcast, disk) {
            return false;
        }

        let marked = self.marks.events(broadcast, |holder| holder == disk);
        broadcast.durable().covers_all(&marked)
    }

    /// Which marks or events the open change still waits for. The files that it waits for are in
    /// [`Self::marked_files`].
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

        // Then the other linked servers get some time to mark, so that what only they have is
        // copied too.
        if now.since(self.changing.learned_at) < MARK_WAIT && !bug!(MinorityOfMarks) {
            let unmarked = names_where(roster, |disk| {
                self.needs_mark(roster, disk) && self.is_linked(disk) && !self.marks.has(disk)
            });
            if !unmarked.is_empty() {
                return Awaited::Marks(unmarked);
            }
        }

        // Finally, everything in the marks must reach a majority of the next voters.
        let every_disk = |_: ServerId| !bug!(ClosedBeforeCopying);
        let marked = self.marks.events(broadcast, every_disk);
        let mut missing: u64 = 0;
        for (log, marked_count) in marked.iter() {
            let copied_count =
                reached_by_majority(next_voters, |name| broadcast.on_disk_of(name, log));
            missing = missing.saturating_add(marked_count.saturating_sub(copied_count));
        }
        Awaited::Events(missing)
    }

    /// Records the progress of the open change. Returns the roster that closes or reverts it, if it
    /// is time for this server to propose one.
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
                self.prune_marked_files(broadcast, |key| {
                    let holders = next_voters.iter().filter(|name| broadcast.has_file(name, key));
                    let is_on_majority = holders.count() * 2 > next_voters.len();
                    is_on_majority || bug!(ClosedBeforeFiles)
                });
                events.saturating_add(self.marks.files.count())
            }
        };
        self.changing.record_missing(now, missing);

        let changing = &self.changing;
        let may_take_over =
            roster.is_voter(self.me.server) && now.since(changing.learned_at) >= TAKEOVER_AFTER;
        let is_stalled = now.since(changing.progressed_at) >= STALL_LIMIT && !bug!(NeverReverted);
        if missing == 0 && (changing.is_own_decision || may_take_over) {
            Some(with_change_closed(roster, next_voters))
        } else if is_stalled && may_take_over {
            Some(with_change_reverted(roster))
        } else {
            None
        }
    }
}

/// The roster that closes the open change: the next voters take over, and the leaving members are
/// gone.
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

/// The roster that reverts the open change: the old voters remain, and so do the leaving members.
fn with_change_reverted(roster: &Roster) -> Roster {
    let mut next = Roster { next_voters: None, ..roster.clone() };
    for member in &mut next.members {
        if member.stage == Stage::Leaving {
            member.stage = Stage::Full;
        }
    }
    next
}

/// The members whose arrival or departure was open in the `old` roster, and did not happen in the
/// `new` one.
fn reverted_members(old: &Roster, new: &Roster) -> BTreeSet<ServerId> {
    let Some(next_voters) = &old.next_voters else { return BTreeSet::new() };
    let reverted = new.members.iter().filter(|member| match member.stage {
        // The member was to become a voter, but is still a newcomer.
        Stage::Joining => next_voters.contains(&member.name),
        // The member was leaving, but has stayed.
        Stage::Full => old.member(member.disk).is_some_and(|before| before.stage == Stage::Leaving),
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

/// The roster that drops a newcomer. That takes only one roster, because a newcomer has no clients
/// and no vote.
pub(super) fn without_newcomer(roster: &Roster, newcomer: ServerId) -> Roster {
    let mut next = roster.clone();
    next.members.retain(|member| member.disk != newcomer);
    next
}
