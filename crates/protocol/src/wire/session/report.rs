//! A server's status as JSON, for `chatty status --json` and the `/live.json` behind the cluster
//! page. Scripts rely on the field names.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;

use super::{LinkStatus, RoomDigest, Status};

const DAY_MS: i64 = 86_400_000;

/// The status of one queried server.
#[derive(Clone, Debug, Serialize)]
pub struct ServerReport {
    /// The server's name.
    pub server: String,
    /// The server's address, as `host:port`.
    pub address: String,
    /// The server's [state](super::ServerState), or `down`.
    pub state: String,
    /// Why the server did not answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The server's answer, if it gave one.
    #[serde(flatten)]
    pub report: Option<Report>,
}

/// What a server answered: see [`Status`].
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// The ID of the server's disk.
    pub disk: String,
    /// The health of its disk.
    pub standing: String,
    /// The ID of the server's current run.
    pub origin: String,
    /// Seconds since it started.
    pub uptime_s: u64,
    /// The number of attached clients.
    pub sessions: u32,
    /// Events that linked servers hold and that are not on its disk yet.
    pub lag: u64,
    /// Whole days until its certificate expires, negative if it has expired.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificate_days_left: Option<i64>,
    /// The links to all other servers.
    pub links: Vec<LinkReport>,
    /// How many events of each log are on its disk, by the log's origin.
    pub vector: BTreeMap<String, u64>,
    /// Each room's timeline.
    pub rooms: Vec<RoomReport>,
}

/// A link to another server: see [`LinkStatus`].
#[derive(Clone, Debug, Serialize)]
pub struct LinkReport {
    /// The other server.
    pub server: String,
    /// The state of the link.
    pub state: String,
    /// Round trip in milliseconds, smoothed.
    pub rtt_ms: f64,
    /// How many events the other server holds that this one lacks.
    pub behind: u64,
}

/// A room's timeline: see [`RoomDigest`].
#[derive(Clone, Debug, Serialize)]
pub struct RoomReport {
    /// The room's name.
    pub room: String,
    /// The number of messages that the room shows.
    pub messages: u64,
    /// The room's checksum in hexadecimal.
    pub digest: String,
}

impl ServerReport {
    /// Builds a report from a server's name, address and response or error.
    pub fn of(
        server: String,
        address: String,
        answer: Result<Status, String>,
        now_ms: u64,
    ) -> Self {
        let (state, reason, report) = match answer {
            Ok(status) => (status.state.to_string(), None, Some(Report::of(&status, now_ms))),
            Err(reason) => ("down".to_owned(), Some(reason), None),
        };
        Self { server, address, state, reason, report }
    }
}

impl Report {
    fn of(status: &Status, now_ms: u64) -> Self {
        let vector = status.vector.iter().map(|(log, upto)| (log.origin.to_string(), upto));
        Self {
            disk: status.disk.to_string(),
            standing: status.standing.to_string(),
            origin: status.origin.to_string(),
            uptime_s: status.uptime_s,
            sessions: status.sessions,
            lag: status.lag,
            certificate_days_left: status.certificate_ends_ms.map(|ms| days_left(ms, now_ms)),
            links: status.links.iter().map(link_report).collect(),
            vector: vector.collect(),
            rooms: status.rooms.iter().map(room_report).collect(),
        }
    }
}

fn link_report(link: &LinkStatus) -> LinkReport {
    LinkReport {
        server: link.server.to_string(),
        state: link.state.to_string(),
        rtt_ms: ms(link.rtt_micros),
        behind: link.behind,
    }
}

fn room_report(room: &RoomDigest) -> RoomReport {
    RoomReport {
        room: room.room.clone(),
        messages: room.messages,
        digest: format!("{:016x}", room.digest),
    }
}

/// Converts microseconds to milliseconds, with at most three decimal places.
fn ms(micros: u64) -> f64 {
    (Duration::from_micros(micros).as_secs_f64() * 1e6).round() / 1e3
}

fn days_left(ends_ms: u64, now_ms: u64) -> i64 {
    let signed = |ms: u64| i64::try_from(ms).unwrap_or(i64::MAX);
    signed(ends_ms).saturating_sub(signed(now_ms)).div_euclid(DAY_MS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_round_trip_has_no_more_digits_than_were_measured() {
        assert_eq!(
            [724, 57, 1_001].map(|micros| ms(micros).to_string()),
            ["0.724", "0.057", "1.001"]
        );
    }

    #[test]
    fn days_left_is_negative_once_expired() {
        const DAY_MS: u64 = 86_400_000;
        let now = 100 * DAY_MS;
        let left = |ends_ms| days_left(ends_ms, now);
        assert_eq!(left(now - 1), -1, "past is past");
        assert_eq!(left(now - DAY_MS), -1);
        assert_eq!((left(now), left(now + DAY_MS - 1), left(now + DAY_MS)), (0, 0, 1));
        assert_eq!(left(0), -100);
    }
}
