//! Counts and latencies computed from a history.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_core::id::RoomId;
use chatty_core::session::Level;
use chatty_core::time::Time;

use super::index::{HistoryIndex, ObservationKind, SendOutcome};
use super::{ClientOp, History, OpKind, Session};

/// The statistics of a history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HistoryStats {
    /// Messages sent.
    pub sent: usize,
    /// Of those, acknowledged as replicated.
    pub replicated: usize,
    /// Acknowledged as stored but never as replicated.
    pub stored_only: usize,
    /// Messages that were definitely not posted.
    pub refused: usize,
    /// Messages with no answer, or an inconclusive one.
    pub unknown: usize,
    /// Acknowledged as replicated and not in every final timeline.
    pub replicated_lost: usize,
    /// Acknowledged only as stored and missing from a final timeline, whether that violates a
    /// guarantee or the only disk was lost.
    pub stored_lost: usize,
    /// Acknowledged, then lost by the servers although no disk was lost, and present only because
    /// the sender resent it.
    pub repaired: usize,
    /// Messages delivered live to sessions, excluding pages.
    pub shown: usize,
    /// Pages read.
    pub pages: usize,
    /// The time from sending a message to its first answer.
    pub answered: Quantiles,
    /// The time from sending a message to `replicated`.
    pub until_replicated: Quantiles,
    /// The time from sending a message to its delivery, for every session and message.
    pub visible: Quantiles,
    /// The time from a message's first answer to its last delivery. It is zero if every session
    /// already had it.
    pub stale: Quantiles,
    /// The longest waits of each session.
    pub stalls: BTreeMap<Session, Stall>,
}

/// A distribution of times.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Quantiles {
    /// The number of samples.
    pub count: usize,
    /// The median.
    pub p50: Duration,
    /// The 99th percentile.
    pub p99: Duration,
    /// The maximum.
    pub max: Duration,
}

impl Quantiles {
    /// Computes the quantiles of these times.
    pub fn of(mut times: Vec<Duration>) -> Self {
        times.sort_unstable();
        // Nearest-rank method: the smallest sample that at least this percentage of samples does
        // not exceed.
        let at = |percent: usize| {
            let rank = (times.len() * percent).div_ceil(100).max(1);
            times.get(rank - 1).copied().unwrap_or_default()
        };
        Self { count: times.len(), p50: at(50), p99: at(99), max: at(100) }
    }
}

/// The longest waits of a session.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stall {
    /// The longest that one of its messages waited for its first answer, or for the end of the run.
    pub answer: Duration,
    /// The longest time that it received nothing although messages were sent to a room that it had
    /// open. A silence counts only if it started before the last message.
    pub silence: Duration,
}

impl Stall {
    /// The longer of the two.
    pub fn longest(&self) -> Duration {
        self.answer.max(self.silence)
    }
}

/// Computes a history's statistics.
pub fn stats(history: &History) -> HistoryStats {
    let index = HistoryIndex::of(history);
    let mut stats = HistoryStats { sent: index.sent.len(), ..HistoryStats::default() };
    let end = history.ops.last().map(|op| op.at).unwrap_or_default();
    let mut answered = Vec::new();
    let mut replicated = Vec::new();

    // When each message was sent and first acknowledged.
    let mut message = BTreeMap::new();
    for ((session, _), sent) in &index.sent {
        let stall = stats.stalls.entry(*session).or_default();
        let first = sent.answers.first().map(|answer| answer.at);
        if first.is_some() || sent.fate == SendOutcome::Unknown {
            stall.answer = stall.answer.max(first.unwrap_or(end).since(sent.at));
        }

        answered.extend(first.map(|at| at.since(sent.at)));
        let Some(best) = HistoryIndex::best(sent) else {
            match sent.fate {
                SendOutcome::Refused => stats.refused += 1,
                SendOutcome::Unknown => stats.unknown += 1,
            }
            continue;
        };

        let is_lost = !index.absent(&best.identity).is_empty();
        stats.repaired += usize::from(!is_lost && index.lost_event(sent).is_some());
        match best.level {
            Level::Replicated => {
                stats.replicated += 1;
                stats.replicated_lost += usize::from(is_lost);
                replicated.push(best.at.since(sent.at));
            }
            Level::Stored => {
                stats.stored_only += 1;
                stats.stored_lost += usize::from(is_lost);
            }
        }
        message.insert(best.identity, (sent.at, first.unwrap_or(best.at)));
    }

    let mut visible = Vec::new();
    let mut last_seen: BTreeMap<_, Time> = BTreeMap::new();
    for observation in
        index.observations.iter().filter(|observation| observation.kind == ObservationKind::Live)
    {
        stats.shown += 1;
        let identity = observation.line.identity(observation.room);
        if let Some((at, _)) = message.get(&identity) {
            visible.push(observation.at.since(*at));
        }
        last_seen.insert(identity, observation.at);
    }

    let stale = message.iter().filter_map(|(identity, (_, first))| {
        last_seen.get(identity).map(|last| last.since(*first))
    });
    stats.stale = Quantiles::of(stale.collect());
    stats.answered = Quantiles::of(answered);
    stats.until_replicated = Quantiles::of(replicated);
    stats.visible = Quantiles::of(visible);
    stats.pages = history.ops.iter().filter(|op| is_page(&op.what)).count();
    for (session, silence) in silences(history, &index) {
        stats.stalls.entry(session).or_default().silence = silence;
    }
    stats
}

const fn is_page(what: &OpKind) -> bool {
    matches!(what, OpKind::Client(_, ClientOp::Read { .. }))
}

/// For each session with an open room, the longest time that it received nothing while messages
/// were sent there.
fn silences(history: &History, index: &HistoryIndex<'_>) -> BTreeMap<Session, Duration> {
    let mut spans: BTreeMap<RoomId, (Time, Time)> = BTreeMap::new();
    for sent in index.sent.values() {
        let span = spans.entry(sent.room).or_insert((sent.at, sent.at));
        *span = (span.0.min(sent.at), span.1.max(sent.at));
    }

    let mut open: BTreeMap<Session, BTreeSet<RoomId>> = BTreeMap::new();
    let mut received: BTreeMap<Session, Vec<Time>> = BTreeMap::new();
    for op in &history.ops {
        let OpKind::Client(session, did) = &op.what else { continue };
        match did {
            ClientOp::Opened { room, .. } => {
                open.entry(*session).or_default().insert(*room);
            }
            ClientOp::Saw { .. } | ClientOp::Answered { .. } => {
                received.entry(*session).or_default().push(op.at);
            }
            _ => {}
        }
    }

    let mut silences = BTreeMap::new();
    for (session, rooms) in open {
        let spoken = rooms.iter().filter_map(|room| spans.get(room));
        let from = spoken.clone().map(|span| span.0).min();
        let Some((from, until)) = from.zip(spoken.map(|span| span.1).max()) else { continue };
        let mut last = from;
        let mut longest = Duration::ZERO;
        let received = received.get(&session).into_iter().flatten().copied();
        for at in received.filter(|at| *at >= from).chain([until]) {
            // Something received after the last message may be late, but it still ends a silence.
            longest = longest.max(at.since(last));
            last = last.max(at);
            if at >= until {
                break;
            }
        }
        silences.insert(session, longest);
    }
    silences
}
