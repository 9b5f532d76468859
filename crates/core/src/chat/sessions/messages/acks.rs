//! Tracks the sessions that wait for a message's acknowledgement.
//!
//! There is one wait per session and message. A retry replaces the earlier request, so the number
//! of waits is bounded by messages, not by retries.

use std::collections::{BTreeMap, BTreeSet};

use crate::types::id::{EventId, Log, Mid, RequestId, RoomId, SessionId};
use crate::types::small_map::SmallMap;
use crate::types::time::{Key, Time};
use crate::wire::session::Level;

/// The maximum number of waits for replication. At the limit, sends are refused as busy.
const WAITING_MAX: usize = 1 << 18;

/// A session that waits for a message's acknowledgement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct AckWaiter {
    pub(crate) session: SessionId,
    pub(crate) request: RequestId,
    pub(crate) mid: Mid,
    pub(crate) room: RoomId,
    pub(crate) key: Key,
    /// The level to answer at; `None` once answered as stored.
    pub(crate) answer_at: Option<Level>,
    /// Whether its wait for replication has timed out.
    pub(crate) late: bool,
    /// When the wait for replication times out.
    pub(crate) deadline: Time,
}

/// All pending acknowledgements.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct PendingAcks {
    logs: BTreeMap<Log, LogWaits>,
    count: usize,
    /// The deadlines of those that are not late.
    deadlines: BTreeSet<(Time, EventId, SessionId)>,
    of: BTreeMap<SessionId, BTreeSet<EventId>>,
}

/// The waits for one log's events.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
struct LogWaits {
    waiting: BTreeMap<u64, SmallMap<SessionId, AckWaiter>>,
    /// The sequence number up to which waits for the local disk alone were answered.
    stored: u64,
}

impl PendingAcks {
    pub(crate) const fn is_full(&self) -> bool {
        self.count >= WAITING_MAX
    }

    #[cfg(test)]
    pub(crate) const fn count(&self) -> usize {
        self.count
    }

    pub(crate) fn wait(&mut self, event: EventId, waiter: AckWaiter) {
        let log = self.logs.entry(event.log).or_default();
        let waiters = log.waiting.entry(event.seq).or_default();
        match waiters.insert(waiter.session, waiter) {
            Some(before) => {
                self.deadlines.remove(&(before.deadline, event, waiter.session));
            }
            None => {
                self.count += 1;
                self.of.entry(waiter.session).or_default().insert(event);
            }
        }
        self.deadlines.insert((waiter.deadline, event, waiter.session));
    }

    pub(crate) fn next_deadline(&self) -> Option<Time> {
        self.deadlines.first().map(|(at, ..)| *at)
    }

    /// Whether a session waits.
    pub(crate) fn has(&self, session: SessionId) -> bool {
        self.of.contains_key(&session)
    }

    /// How many sessions wait.
    pub(crate) fn sessions(&self) -> usize {
        self.of.len()
    }

    /// How many events a session waits for.
    pub(crate) fn count_of(&self, session: SessionId) -> usize {
        self.of.get(&session).map_or(0, BTreeSet::len)
    }

    /// Logs with waits.
    pub(crate) fn logs(&self) -> Vec<Log> {
        self.logs.keys().copied().collect()
    }

    /// Ends the waits for events of a log up to `upto`.
    pub(crate) fn replicated(&mut self, log: Log, upto: u64) -> Vec<(u64, Vec<AckWaiter>)> {
        let Some(waits) = self.logs.get_mut(&log) else { return Vec::new() };
        let rest = waits.waiting.split_off(&upto.saturating_add(1));
        let safe = std::mem::replace(&mut waits.waiting, rest);
        if waits.waiting.is_empty() {
            self.logs.remove(&log);
        }

        let mut ended = Vec::with_capacity(safe.len());
        for (seq, waiters) in safe {
            let waiters: Vec<AckWaiter> = waiters.values().copied().collect();
            for waiter in &waiters {
                self.ended(EventId { log, seq }, waiter);
            }
            ended.push((seq, waiters));
        }
        ended
    }

    /// Updates the indexes for a removed wait.
    fn ended(&mut self, event: EventId, waiter: &AckWaiter) {
        self.count -= 1;
        self.deadlines.remove(&(waiter.deadline, event, waiter.session));
        if let Some(events) = self.of.get_mut(&waiter.session) {
            events.remove(&event);
            if events.is_empty() {
                self.of.remove(&waiter.session);
            }
        }
    }

    /// The awaited events that reached the local disk since the last call, given that it holds the
    /// log up to `durable`.
    pub(crate) fn stored(&mut self, log: Log, durable: u64) -> Vec<u64> {
        let Some(waits) = self.logs.get_mut(&log) else { return Vec::new() };
        let from = std::mem::replace(&mut waits.stored, durable).saturating_add(1);
        let fresh = waits.waiting.range(from..).map(|(seq, _)| *seq);
        fresh.take_while(|seq| *seq <= durable).collect()
    }

    /// The waiters that can now be told that an event is stored locally only.
    pub(crate) fn take_stored_acks(&mut self, event: EventId) -> Vec<AckWaiter> {
        let waits = self.logs.get_mut(&event.log);
        let waiters = waits.and_then(|waits| waits.waiting.get_mut(&event.seq));
        let mut answers = Vec::new();
        for waiter in waiters.into_iter().flat_map(SmallMap::values_mut) {
            if waiter.late || waiter.answer_at == Some(Level::Stored) {
                if waiter.answer_at.is_some() {
                    answers.push(*waiter);
                }
                waiter.answer_at = None;
            }
        }
        answers
    }

    /// Marks timed-out waits, which get a weaker acknowledgement, and returns their events.
    pub(crate) fn expire(&mut self, now: Time) -> BTreeSet<EventId> {
        let mut over = BTreeSet::new();
        while let Some((at, event, session)) = self.deadlines.first().copied() {
            if at > now {
                break;
            }

            self.deadlines.pop_first();
            let waits = self.logs.get_mut(&event.log);
            let waiters = waits.and_then(|waits| waits.waiting.get_mut(&event.seq));
            if let Some(waiter) = waiters.and_then(|waiters| waiters.get_mut(&session)) {
                waiter.late = true;
            }
            over.insert(event);
        }
        over
    }

    /// Forgets the waits of a session that is gone.
    pub(crate) fn forget(&mut self, session: SessionId) {
        for event in self.of.remove(&session).unwrap_or_default() {
            let Some(waits) = self.logs.get_mut(&event.log) else { continue };
            let Some(waiters) = waits.waiting.get_mut(&event.seq) else { continue };
            let waiter = waiters.remove(&session);
            if waiters.is_empty() {
                waits.waiting.remove(&event.seq);
            }
            if waits.waiting.is_empty() {
                self.logs.remove(&event.log);
            }
            if let Some(waiter) = waiter {
                self.ended(event, &waiter);
            }
        }
    }

    pub(crate) fn assert_invariants(&self) {
        let each = self.logs.values().flat_map(|log| log.waiting.values());
        assert_eq!(each.map(SmallMap::len).sum::<usize>(), self.count, "waits are counted");
        let known = self.of.values().map(BTreeSet::len).sum::<usize>();
        assert_eq!(known, self.count, "each session's waits are known");
        assert!(self.deadlines.len() <= self.count, "deadlines of waits alone");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::id::Origin;

    const LOG: Log = Log::of(Origin::new(1));

    const fn event(seq: u64) -> EventId {
        EventId { log: LOG, seq }
    }

    fn waiter(session: u64, seq: u64, level: Level, deadline: u64) -> AckWaiter {
        AckWaiter {
            session: SessionId(session),
            request: RequestId(seq),
            mid: Mid::new(seq.into()),
            room: RoomId::new(1),
            key: Key { seq, ..Key::MIN },
            answer_at: Some(level),
            late: false,
            deadline: Time::from_micros(deadline),
        }
    }

    fn answered(waiters: &[AckWaiter]) -> Vec<(u64, u64)> {
        waiters.iter().map(|waiter| (waiter.session.0, waiter.request.0)).collect()
    }

    #[test]
    fn waits_end_when_replicated() {
        let mut waits = PendingAcks::default();
        for (session, seq) in [(1, 1), (2, 1), (1, 3)] {
            waits.wait(event(seq), waiter(session, seq, Level::Replicated, 10 * seq));
        }
        waits.wait(event(1), waiter(1, 1, Level::Replicated, 7));
        waits.assert_invariants();
        assert_eq!((waits.count(), waits.next_deadline()), (3, Some(Time::from_micros(7))));
        assert_eq!(waits.logs(), [LOG]);
        assert_eq!(waits.replicated(LOG, 0), []);
        let ended = waits.replicated(LOG, 2);
        assert_eq!(ended.iter().map(|(seq, all)| (*seq, all.len())).collect::<Vec<_>>(), [(1, 2)]);
        waits.assert_invariants();
        assert_eq!((waits.count(), waits.next_deadline()), (1, Some(Time::from_micros(30))));
        waits.replicated(LOG, 3);
        assert_eq!((waits.count(), waits.next_deadline(), waits.logs()), (0, None, vec![]));
        assert_eq!(waits, PendingAcks::default(), "nothing stays");
    }

    #[test]
    fn local_disk_answers_stored_level_and_timed_out_waits() {
        let mut waits = PendingAcks::default();
        waits.wait(event(1), waiter(1, 1, Level::Stored, 10));
        waits.wait(event(1), waiter(2, 1, Level::Replicated, 20));
        waits.wait(event(2), waiter(1, 2, Level::Stored, 30));
        assert_eq!(waits.stored(LOG, 1), [1]);
        assert_eq!(answered(&waits.take_stored_acks(event(1))), [(1, 1)]);
        assert_eq!(waits.take_stored_acks(event(1)), [], "once");
        assert_eq!(waits.stored(LOG, 1), [] as [u64; 0]);
        assert_eq!(waits.stored(LOG, 9), [2]);
        assert_eq!(waits.expire(Time::from_micros(19)), [event(1)].into());
        assert_eq!(waits.take_stored_acks(event(1)), [], "that was the other one's time");
        assert_eq!(waits.expire(Time::from_micros(20)), [event(1)].into());
        assert_eq!(answered(&waits.take_stored_acks(event(1))), [(2, 1)]);
        waits.assert_invariants();
        assert_eq!(waits.count(), 3, "all wait for the majority still");
    }

    #[test]
    fn ended_session_has_no_waits() {
        let mut waits = PendingAcks::default();
        waits.wait(event(1), waiter(1, 1, Level::Stored, 10));
        waits.wait(event(1), waiter(2, 1, Level::Stored, 10));
        waits.wait(event(2), waiter(1, 2, Level::Stored, 10));
        waits.forget(SessionId(1));
        waits.assert_invariants();
        assert_eq!((waits.count(), waits.deadlines.len()), (1, 1));
        waits.forget(SessionId(2));
        assert_eq!(waits, PendingAcks::default());
    }

    #[test]
    #[should_panic(expected = "waits are counted")]
    fn uncounted_wait_violates_invariant() {
        let mut waits = PendingAcks::default();
        waits.wait(event(1), waiter(1, 1, Level::Stored, 10));
        waits.count = 0;
        waits.assert_invariants();
    }

    #[test]
    fn waits_are_bounded() {
        let waits = |count| PendingAcks { count, ..PendingAcks::default() };
        assert!(!waits(WAITING_MAX - 1).is_full());
        assert!(waits(WAITING_MAX).is_full());
    }
}
