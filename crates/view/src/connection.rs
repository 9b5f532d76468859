//! The connection state: which servers were tried, and why none is reachable or accepts messages.

use chatty_core::client::LostWhy;
use chatty_core::time::Time;

use crate::model::ConnectionState;

/// The maximum number of servers whose errors are remembered.
const ERRORS_MAX: usize = 64;

/// Describes a server's error, including its name.
pub fn reason(server: &str, why: &LostWhy) -> String {
    let why = match why {
        // Most of these are failed connection attempts.
        LostWhy::Closed(why) => why.clone(),
        LostWhy::Silent => "not responding; is UDP let through?".into(),
        why => why.to_string(),
    };
    if why.contains(server) { why } else { format!("{server}: {why}") }
}

/// The notice that no server accepts messages right now.
pub fn held(server: &str, why: &LostWhy) -> String {
    format!("{server}: {why}. No other server is accepting messages, so yours are queued.")
}

/// The connection state, and each server's error while disconnected.
#[derive(Clone, Debug, Default)]
pub(crate) struct ConnectionTracker {
    is_attached: bool,
    /// Whether an attempt to connect has failed since the last connection.
    dial_failed: bool,
    /// Since when the client has been disconnected. `None` before the first attempt.
    since: Option<Time>,
    /// Each server's latest error, by name or address.
    errors: Vec<(String, String)>,
    ended: Option<String>,
}

impl ConnectionTracker {
    /// Records the first connection attempt.
    pub(crate) fn begin(&mut self, now: Time) {
        self.since.get_or_insert(now);
    }

    pub(crate) fn attached(&mut self) {
        (self.is_attached, self.dial_failed) = (true, false);
        self.errors.clear();
    }

    pub(crate) fn lost(&mut self, now: Time, server: &str, why: &LostWhy) {
        if std::mem::take(&mut self.is_attached) {
            self.since = Some(now);
        }
        self.add(server, why);
    }

    /// An attempt to connect failed. After a server's orderly shutdown, this is the first sign of a problem.
    pub(crate) fn unreachable(&mut self, now: Time, addr: &str, why: &LostWhy) {
        self.dial_failed = true;
        self.lost(now, addr, why);
    }

    /// Whether what the last server reported about the others can no longer be trusted.
    pub(crate) const fn is_cut_off(&self) -> bool {
        self.dial_failed || self.ended.is_some()
    }

    pub(crate) fn add(&mut self, server: &str, why: &LostWhy) {
        self.errors.retain(|(other, _)| other != server);
        if self.errors.len() >= ERRORS_MAX {
            self.errors.remove(0);
        }
        self.errors.push((server.to_owned(), reason(server, why)));
    }

    pub(crate) fn ended(&mut self, why: String) {
        self.ended = Some(why);
    }

    pub(crate) fn state(&self, now: Time) -> ConnectionState {
        if let Some(why) = &self.ended {
            return ConnectionState::Closed(why.clone());
        }
        if self.is_attached {
            return ConnectionState::Connected;
        }
        let since = self.since.unwrap_or(now);
        let elapsed_ms = u64::try_from(now.since(since).as_millis()).unwrap_or(u64::MAX);
        ConnectionState::Connecting {
            elapsed_ms,
            errors: self.errors.iter().map(|(_, why)| why.clone()).collect(),
        }
    }
}
