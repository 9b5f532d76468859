//! An event stream's position, and its encoding as an event ID. A client of the HTTP API resumes a
//! stream, on any server, by sending the last event ID that it saw.
//!
//! A position is a version vector: for each log, the number of events seen, called `upto` or the
//! log's length here. A log holds the events of one run of one server, so the vector gains a log
//! whenever a server restarts. To stay short, an ID *lists* only the logs that may still grow, and
//! *omits* the others. All of its fields are hexadecimal:
//!
//! ```text
//! <horizon><digest>.<origin><length>.<origin><length>...
//! ```
//!
//! The *horizon* is the time at which the newest omitted log started, and the *digest* is a hash of
//! the omitted logs and their lengths. The next server takes the unlisted logs up to the horizon
//! from its own vector. If their digest differs from that in the ID, the stream reports a gap.

use std::collections::BTreeSet;
use std::fmt;

use chatty_core::id::{EventId, Log, Origin};
use chatty_core::types::vector::Vector;

/// The regular expression for an ID in the OpenAPI description. Its numbers follow from the
/// constants below.
pub(super) const PATTERN: &str = r"^[0-9a-f]{28}(\.[0-9a-f]{33,44}){0,96}$";

// The widths of an ID's fields, in hexadecimal digits.
const HORIZON_DIGITS: usize = 12;
const DIGEST_DIGITS: usize = 16;
const ORIGIN_DIGITS: usize = 32;
const LENGTH_DIGITS_MAX: usize = 12;

/// The maximum number of logs that an ID lists. It exceeds the number of servers, and keeps an ID
/// under 5 KB.
const LISTED_MAX: usize = 96;
/// How many of the newest logs are listed although their servers may have stopped, because the end
/// of such a log can arrive late.
const NEWEST_LISTED: usize = 8;

/// A summary of the logs that an ID omits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Omitted {
    /// When the newest log that was ever omitted started, in Unix milliseconds.
    horizon_ms: u64,
    /// The XOR of one hash for each omitted log. The hash covers the log's origin and length.
    digest: u64,
}

/// When a log started. Its origin is a UUIDv7, whose top 48 bits are the Unix time in milliseconds.
fn started_ms(log: Log) -> u64 {
    u64::try_from(log.origin.bits() >> (128 - 48)).unwrap_or_default()
}

impl Omitted {
    /// Adds a log of length `upto` to the digest. A second call with the same arguments removes the
    /// log again, because the digest is an XOR. An empty log is left out.
    fn toggle(&mut self, log: Log, upto: u64) {
        if upto > 0 {
            self.horizon_ms = self.horizon_ms.max(started_ms(log));
            self.digest ^= xxhash_rust::xxh3::xxh3_64_with_seed(&log.origin.to_bytes(), upto);
        }
    }
}

/// The position of an open stream. `Display` writes it as an event ID.
#[derive(Debug)]
pub(super) struct Cursor {
    /// The full position.
    vector: Vector,
    /// The logs that the ID lists.
    listed: BTreeSet<Log>,
    omitted: Omitted,
    /// The logs that servers were writing when the stream started.
    running: Vec<Log>,
}

/// A parsed event ID, which a client has sent to resume its stream.
pub(super) struct LastEventId {
    omitted: Omitted,
    /// Each listed log, with its length.
    listed: Vec<(Log, u64)>,
}

impl LastEventId {
    /// Parses an ID, or returns `None` if it is malformed.
    pub(super) fn parse(id: &str) -> Option<Self> {
        if !id.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f' | b'.')) {
            return None;
        }

        let mut fields = id.split('.');
        let header = fields.next()?;
        if header.len() != HORIZON_DIGITS + DIGEST_DIGITS {
            return None;
        }
        let (horizon, digest) = header.split_at(HORIZON_DIGITS);
        let omitted = Omitted { horizon_ms: parse_hex(horizon)?, digest: parse_hex(digest)? };

        let listed: Vec<_> = fields.map(parse_listed_log).collect::<Option<_>>()?;
        if listed.len() > LISTED_MAX {
            return None;
        }
        Some(Self { omitted, listed })
    }

    /// Rebuilds the full vector on a server whose stored events are `durable`. Also returns whether
    /// the result is exact. If it is not, events of the omitted logs may be skipped.
    pub(super) fn expand(&self, durable: &Vector) -> (Vector, bool) {
        let listed: BTreeSet<Log> = self.listed.iter().map(|(log, _)| *log).collect();
        let mut vector = Vector::from_iter(self.listed.clone());
        let mut omitted_here = Omitted::default();
        for (log, upto) in durable.iter() {
            if is_import(log) {
                // Imports are never streamed, so they count as seen.
                vector.raise(log, upto);
            } else if started_ms(log) <= self.omitted.horizon_ms && !listed.contains(&log) {
                // The ID has omitted this log. Assume that the client has seen all of it.
                vector.raise(log, upto);
                omitted_here.toggle(log, upto);
            }
        }

        let is_exact = omitted_here.digest == self.omitted.digest;
        (vector, is_exact)
    }
}

/// Parses the field of an ID that has a log's origin and length.
fn parse_listed_log(field: &str) -> Option<(Log, u64)> {
    let (origin, upto) = field.split_at_checked(ORIGIN_DIGITS)?;
    if upto.len() > LENGTH_DIGITS_MAX {
        return None;
    }
    let origin = Origin::new(u128::from_str_radix(origin, 16).ok()?);
    Some((Log::of(origin), parse_hex(upto)?))
}

fn parse_hex(digits: &str) -> Option<u64> {
    u64::from_str_radix(digits, 16).ok()
}

/// Whether a log holds history that was imported from another chat. Its events are never streamed,
/// so an ID neither lists it nor has it in the digest.
const fn is_import(log: Log) -> bool {
    log.origin.is_import()
}

impl Cursor {
    /// Creates a cursor at `vector`, on a server whose stored events are `durable`. `running` are
    /// the logs that servers are writing now.
    pub(super) fn new(vector: Vector, durable: &Vector, running: Vec<Log>) -> Self {
        let known_logs = vector.iter().chain(durable.iter()).map(|(log, _)| log);
        let logs: BTreeSet<Log> =
            known_logs.chain(running.clone()).filter(|log| !is_import(*log)).collect();
        let mut cursor =
            Self { vector, listed: BTreeSet::new(), omitted: Omitted::default(), running };

        // Logs sort by their start time, so this goes from the newest to the oldest.
        for (newer_logs, log) in logs.into_iter().rev().enumerate() {
            let upto = cursor.vector.upto(log);
            let is_recent = newer_logs < NEWEST_LISTED;
            let differs_from_disk = upto != durable.upto(log);
            let may_grow = is_recent || differs_from_disk || cursor.running.contains(&log);
            if may_grow {
                cursor.list(log);
            } else {
                cursor.omitted.toggle(log, upto);
            }
        }
        cursor
    }

    /// Whether the stream has already passed an event.
    pub(super) fn covers(&self, event: EventId) -> bool {
        self.vector.covers(event)
    }

    /// Advances the position in a log to at least `upto`. If the position changes and the ID did
    /// not list that log, it now does.
    pub(super) fn raise(&mut self, log: Log, upto: u64) {
        if is_import(log) {
            return;
        }

        let old_upto = self.vector.upto(log);
        let has_advanced = self.vector.raise(log, upto);
        if has_advanced && !self.listed.contains(&log) {
            // Remove the log from the digest, which has it with its old length.
            self.omitted.toggle(log, old_upto);
            self.list(log);
        }
    }

    /// Adds a log to the listed ones. If that exceeds [`LISTED_MAX`], the oldest listed log that is
    /// not running is omitted instead.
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
        // The widths are `HORIZON_DIGITS`, `DIGEST_DIGITS` and `ORIGIN_DIGITS`.
        write!(f, "{:012x}{:016x}", self.omitted.horizon_ms, self.omitted.digest)?;
        for log in &self.listed {
            write!(f, ".{:032x}{:x}", log.origin.bits(), self.vector.upto(*log))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(started_ms: u64) -> Log {
        Log::of(Origin::at(started_ms, 7))
    }

    /// The stored events of a cluster after 20,000 restarts, and a cursor that has seen them all.
    /// One server has run since the beginning.
    fn old_cluster() -> (Vector, Cursor) {
        let durable: Vector = (1..=20_000).map(|run| (log(run), 10)).collect();
        (durable.clone(), Cursor::new(durable.clone(), &durable, vec![log(1), log(20_000)]))
    }

    /// Sends the cursor's ID to a server that has `durable`. Returns the position that this server
    /// rebuilds, and whether it is exact.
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
