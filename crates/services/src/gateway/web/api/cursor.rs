//! An event stream's position, and its encoding as an event ID.
//!
//! A position is a version vector, which gains a log whenever a server restarts. An ID lists only the
//! logs that may still grow, and has a digest of all others. The next server takes those from its own
//! vector. If the digest then differs, it reports a gap.

use std::collections::BTreeSet;
use std::fmt;

use chatty_core::id::{EventId, Log, Origin};
use chatty_core::types::vector::Vector;

/// What an ID looks like: the horizon, the digest, and each listed log's origin and length.
pub(super) const PATTERN: &str = r"^[0-9a-f]{28}(\.[0-9a-f]{33,44}){0,96}$";
/// The maximum number of logs in an ID. It exceeds the number of servers, and takes under 5 KB.
const LISTED_MAX: usize = 96;
/// How many of the newest logs are listed although their servers may have stopped, because the end
/// of such a log can arrive late.
const NEWEST_LISTED: usize = 8;

/// The logs that an ID omits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Omitted {
    /// When the newest of them started, in Unix milliseconds.
    horizon_ms: u64,
    /// The XOR of the hashes of their entries.
    digest: u64,
}

fn started_ms(log: Log) -> u64 {
    u64::try_from(log.origin.bits() >> 80).unwrap_or_default()
}

impl Omitted {
    /// Adds an entry, or removes one that was added.
    fn toggle(&mut self, log: Log, upto: u64) {
        if upto > 0 {
            self.horizon_ms = self.horizon_ms.max(started_ms(log));
            self.digest ^= xxhash_rust::xxh3::xxh3_64_with_seed(&log.origin.to_bytes(), upto);
        }
    }
}

#[derive(Debug)]
pub(super) struct Cursor {
    vector: Vector,
    listed: BTreeSet<Log>,
    omitted: Omitted,
    /// The logs that servers were writing when the stream started.
    running: Vec<Log>,
}

/// A parsed event ID.
pub(super) struct LastEventId {
    omitted: Omitted,
    listed: Vec<(Log, u64)>,
}

impl LastEventId {
    pub(super) fn parse(id: &str) -> Option<Self> {
        if !id.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f' | b'.')) {
            return None;
        }

        let hex = |digits| u64::from_str_radix(digits, 16).ok();
        let mut fields = id.split('.');
        let (horizon, digest) = fields.next().filter(|field| field.len() == 28)?.split_at(12);
        let omitted = Omitted { horizon_ms: hex(horizon)?, digest: hex(digest)? };
        let listed = fields.map(|field| {
            let (origin, upto) = field.split_at_checked(32).filter(|(_, upto)| upto.len() <= 12)?;
            Some((Log::of(Origin::new(u128::from_str_radix(origin, 16).ok()?)), hex(upto)?))
        });
        let listed: Vec<_> = listed.collect::<Option<_>>()?;
        (listed.len() <= LISTED_MAX).then_some(Self { omitted, listed })
    }

    /// Its vector on a server that has `durable`, and whether that is exact. If not, events of the
    /// omitted logs may be skipped.
    pub(super) fn expand(&self, durable: &Vector) -> (Vector, bool) {
        let listed: BTreeSet<Log> = self.listed.iter().map(|(log, _)| *log).collect();
        let mut vector = Vector::from_iter(self.listed.clone());
        let mut found = Omitted::default();
        for (log, upto) in durable.iter() {
            if is_ignored(log) {
                vector.raise(log, upto);
            } else if started_ms(log) <= self.omitted.horizon_ms && !listed.contains(&log) {
                vector.raise(log, upto);
                found.toggle(log, upto);
            }
        }
        (vector, found.digest == self.omitted.digest)
    }
}

/// Whether a log is an import, whose events are never streamed.
const fn is_ignored(log: Log) -> bool {
    log.origin.is_import()
}

impl Cursor {
    /// The position `vector`, on a server that has `durable`.
    pub(super) fn new(vector: Vector, durable: &Vector, running: Vec<Log>) -> Self {
        let logs = vector.iter().chain(durable.iter()).map(|(log, _)| log);
        let logs: BTreeSet<Log> =
            logs.chain(running.clone()).filter(|log| !is_ignored(*log)).collect();
        let mut cursor =
            Self { vector, listed: BTreeSet::new(), omitted: Omitted::default(), running };
        for (age, log) in logs.into_iter().rev().enumerate() {
            let upto = cursor.vector.upto(log);
            if age < NEWEST_LISTED || upto != durable.upto(log) || cursor.running.contains(&log) {
                cursor.list(log);
            } else {
                cursor.omitted.toggle(log, upto);
            }
        }
        cursor
    }

    pub(super) fn covers(&self, event: EventId) -> bool {
        self.vector.covers(event)
    }

    pub(super) fn raise(&mut self, log: Log, upto: u64) {
        let before = self.vector.upto(log);
        if !is_ignored(log) && self.vector.raise(log, upto) && !self.listed.contains(&log) {
            self.omitted.toggle(log, before);
            self.list(log);
        }
    }

    /// Lists a log. At the limit, the oldest one that is not running is omitted.
    fn list(&mut self, log: Log) {
        self.listed.insert(log);
        if self.listed.len() > LISTED_MAX
            && let Some(&oldest) = self.listed.iter().find(|log| !self.running.contains(log))
        {
            self.listed.remove(&oldest);
            self.omitted.toggle(oldest, self.vector.upto(oldest));
        }
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:012x}{:016x}", self.omitted.horizon_ms, self.omitted.digest)?;
        let mut listed = self.listed.iter();
        listed.try_for_each(|log| {
            write!(f, ".{:032x}{:x}", log.origin.bits(), self.vector.upto(*log))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(started_ms: u64) -> Log {
        Log::of(Origin::at(started_ms, 7))
    }

    /// A cluster after 20,000 restarts, in which one server has run since the beginning.
    fn old_cluster() -> (Vector, Cursor) {
        let durable: Vector = (1..=20_000).map(|run| (log(run), 10)).collect();
        (durable.clone(), Cursor::new(durable.clone(), &durable, vec![log(1), log(20_000)]))
    }

    fn resume(cursor: &Cursor, durable: &Vector) -> (Vector, bool) {
        LastEventId::parse(&cursor.to_string()).unwrap().expand(durable)
    }

    #[test]
    fn short_id_resumes_exactly_on_a_server_that_is_ahead_or_behind() {
        let (mut durable, mut cursor) = old_cluster();
        cursor.raise(log(20_000), 50);
        // The end of an old log arrives late.
        cursor.raise(log(500), 11);
        for (run, upto) in [(1, 99), (19_999, 11), (20_001, 5)] {
            durable.raise(log(run), upto);
        }
        assert!(cursor.to_string().len() < 400, "{cursor}");
        assert_eq!(resume(&cursor, &durable), (cursor.vector.clone(), true));
    }

    #[test]
    fn change_to_an_omitted_log_is_noticed() {
        let (mut durable, cursor) = old_cluster();
        durable.raise(log(500), 11);
        assert!(!resume(&cursor, &durable).1);
    }

    #[test]
    fn id_stays_bounded_and_exact_while_servers_restart() {
        let (mut durable, mut cursor) = old_cluster();
        for run in 20_001..21_000 {
            cursor.raise(log(run), 3);
            durable.raise(log(run), 3);
        }
        durable.raise(log(1), 99);
        assert!(cursor.to_string().len() < 5000);
        assert_eq!(resume(&cursor, &durable), (cursor.vector.clone(), true));
    }

    #[test]
    fn malformed_ids_are_rejected() {
        let head = "0".repeat(28);
        let origin = "0".repeat(32);
        assert!(LastEventId::parse(&format!("{head}.{origin}1")).is_some());
        let long = format!("{head}{}", format!(".{origin}1").repeat(LISTED_MAX + 1));
        for id in ["", "7", "é", &format!("{head}."), &format!("{head}.{origin}"), &long] {
            assert!(LastEventId::parse(id).is_none(), "{id}");
        }
    }
}
