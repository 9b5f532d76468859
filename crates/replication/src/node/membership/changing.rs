//! The steps that servers take by themselves: promoting a newcomer that has caught up, dropping one
//! that is gone, closing or reverting an open change, and finishing an abandoned vote.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{ServerId, ServerName};
use chatty_protocol::types::roster::{Roster, Stage, VOTERS_MAX};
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
    /// Whether this server's ballot decided it.
    leads: bool,
    /// When this server last voted.
    voted_at: Time,
    /// The fewest events and files that were still to be copied, and when there last was progress.
    progress: (u64, Time),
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
            progress: (u64::MAX, now),
            has_handed_over: false,
            reverted: BTreeSet::new(),
            joiners: BTreeMap::new(),
        }
    }

    /// Starts over for a new roster.
    pub(super) fn restart(&mut self, now: Time, old: Option<&Roster>, new: &Roster) {
        let was_reverted = |disk: &ServerId| {
            let (Some(old), Some(member)) = (old, new.member(*disk)) else { return false };
            let Some(next) = &old.next_voters else { return false };
            match member.stage {
                Stage::Joining => next.contains(&member.name),
                Stage::Full => old.member(*disk).is_some_and(|was| was.stage == Stage::Leaving),
                Stage::Leaving => false,
            }
        };
        let reverted = new.members.iter().map(|member| member.disk).filter(was_reverted).collect();
        *self = Self { reverted, joiners: std::mem::take(&mut self.joiners), ..Self::new(now) };
    }

    /// Restarts all timers at `now`. Progress no longer postpones going back.
    #[cfg(feature = "models")]
    pub(super) fn forget_time(&mut self, now: Time) {
        self.since = now;
        self.voted_at = now;
        self.progress = (0, now);
        self.joiners.clear();
    }

    pub(super) const fn lead(&mut self) {
        self.leads = true;
    }

    pub(super) const fn postpone_revert(&mut self, now: Time) {
        self.progress.1 = now;
    }

    pub(super) const fn voted(&mut self, now: Time) {
        self.voted_at = now;
    }

    /// Whether this member's arrival or departure has just been reverted.
    pub(super) fn was_reverted(&self, now: Time, disk: ServerId) -> bool {
        self.reverted.contains(&disk) && now.since(self.since) < RETRY_AFTER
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
        let accepted = state.vote.accepted.as_ref().map(|(_, next)| Roster::clone(next));
        let is_busy = roster.next_voters.is_some() || accepted.is_some();
        let silent_joiner = self.silent_joiner(now, roster);
        let abandoned = accepted.filter(|_| now.since(self.changing.voted_at) >= TAKEOVER_AFTER);

        let next = if let Some(next_voters) = &roster.next_voters {
            self.close_or_revert(broadcast, now, roster, next_voters)
        } else if me.stage == Stage::Joining {
            self.check_marked_files(broadcast, |key| {
                broadcast.files.is_whole(key) || !state.view.may_vote(me.disk)
            });
            self.promotion(broadcast, now, roster)
        } else {
            silent_joiner.map(|disk| without(roster, disk))
        };
        if let Some(next) = next.or(abandoned) {
            self.propose(broadcast, now, next);
        }

        if is_busy || me.stage == Stage::Joining || self.voting.is_proposing() {
            self.schedule_check(now);
        } else if !self.changing.joiners.is_empty() {
            self.check_at = Some(now + IDLE_PERIOD);
        }
    }

    /// A newcomer that has not been linked for too long.
    fn silent_joiner(&mut self, now: Time, roster: &Roster) -> Option<ServerId> {
        let joiners = roster.members.iter().filter(|member| member.stage == Stage::Joining);
        let last_linked = |disk: ServerId| match self.changing.joiners.get(&disk) {
            Some(at) if !self.is_linked(disk) => (disk, *at),
            _ => (disk, now),
        };
        self.changing.joiners = joiners.map(|member| last_linked(member.disk)).collect();
        let mut joiners = self.changing.joiners.iter();
        joiners.find(|(_, at)| now.since(**at) >= JOINER_SILENCE_LIMIT).map(|(disk, _)| *disk)
    }

    /// The roster that promotes this newcomer, once it has the events in a voter's mark, and all
    /// marked files. That includes every ban that was assumed to be on all servers before this one
    /// was among them.
    fn promotion(&self, broadcast: &Broadcast, now: Time, roster: &Roster) -> Option<Roster> {
        let has_mark_of = |voter: ServerId| {
            roster.is_voter(voter)
                && self.marks.has_healthy(broadcast, voter)
                && broadcast
                    .durable()
                    .covers_all(&self.marks.events(broadcast, |holder| holder == voter))
        };

        let has_caught_up = roster.members.iter().any(|member| has_mark_of(member.disk))
            && broadcast.claimed_by_relied().without_imports().ahead_of(broadcast.durable())
                <= PROMOTION_LAG_MAX
            && (self.marks.files.count() == 0 || bug!(PromotedWithoutFiles));
        if !has_caught_up && !bug!(PromotedAtOnce)
            || self.changing.was_reverted(now, self.me.server)
        {
            return None;
        }

        let mut next = roster.clone();
        if roster.voters.len() < VOTERS_MAX && self.may_vote(self.me.server) {
            let voters = roster.voters.iter().chain([&self.me.slot]);
            next.next_voters = Some(voters.cloned().collect());
        } else {
            set_stage(&mut next, self.me.server, Stage::Full);
        }
        self.check_quorum(broadcast, &next).is_ok().then_some(next)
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
        let counts = |disk| self.marks.has_healthy(broadcast, disk);
        let has_majorities = roster.has_majority(&roster.voters, counts)
            && roster.has_majority(next_voters, counts)
            || bug!(MinorityOfMarks);
        let is_early = now.since(self.changing.since) < MARK_WAIT && !bug!(MinorityOfMarks);
        let is_awaited = |disk| match has_majorities {
            true => {
                is_early
                    && self.needs_mark(roster, disk)
                    && self.is_linked(disk)
                    && !self.marks.has(disk)
            }
            false => !counts(disk),
        };

        let awaited = roster.members.iter().filter(|member| is_awaited(member.disk));
        let awaited: Vec<ServerName> = awaited.map(|member| member.name.clone()).collect();
        if !has_majorities || !awaited.is_empty() {
            return Awaited::Marks(awaited);
        }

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
            Awaited::Marks(_) => u64::MAX,
            Awaited::Events(events) => {
                self.check_marked_files(broadcast, |key| {
                    let copies = next_voters.iter().filter(|name| broadcast.has_file(name, key));
                    copies.count() * 2 > next_voters.len() || bug!(ClosedBeforeFiles)
                });
                events.saturating_add(self.marks.files.count())
            }
        };
        let Changing { since, leads, progress, .. } = &mut self.changing;
        if missing < progress.0 {
            *progress = (missing, now);
        }

        let takes_over = roster.is_voter(self.me.server) && now.since(*since) >= TAKEOVER_AFTER;
        let is_stalled = now.since(progress.1) >= STALL_LIMIT && !bug!(NeverReverted);
        let mut next = Roster { next_voters: None, ..roster.clone() };
        if missing == 0 && (*leads || takes_over) {
            next.voters.clone_from(next_voters);
            next.members.retain(|member| member.stage != Stage::Leaving);
            let voters =
                next.members.iter_mut().filter(|member| next_voters.contains(&member.name));
            voters.for_each(|member| member.stage = Stage::Full);
        } else if is_stalled && takes_over {
            let leaving = next.members.iter_mut().filter(|member| member.stage == Stage::Leaving);
            leaving.for_each(|member| member.stage = Stage::Full);
        } else {
            return None;
        }
        Some(next)
    }
}

pub(super) fn set_stage(roster: &mut Roster, disk: ServerId, stage: Stage) {
    roster
        .members
        .iter_mut()
        .filter(|member| member.disk == disk)
        .for_each(|member| member.stage = stage);
}

/// The roster without a newcomer, which has no clients and no vote.
pub(super) fn without(roster: &Roster, joiner: ServerId) -> Roster {
    let mut next = roster.clone();
    next.members.retain(|member| member.disk != joiner);
    next
}
