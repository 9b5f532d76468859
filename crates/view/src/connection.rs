//! The connection state: which servers were tried, and why none is reachable or accepts messages.

use chatty_protocol::client::{ClientEvent, LostWhy};
use chatty_protocol::time::Time;

use crate::model::ConnectionState;
use crate::tr;
use crate::translation::translate;

/// The maximum number of servers whose errors are remembered.
const ERRORS_MAX: usize = 64;

/// What a front end that can't remove the notice about a cut-off server prints when that is over.
pub const CONTACT_RESTORED_NOTICE: &str = "You are in contact with the other servers again.";

/// Describes a server's error, including its name.
pub fn reason(server: &str, reason: &LostWhy) -> String {
    let reason = match reason {
        // Most of these are failed connection attempts.
        LostWhy::Closed(reason) => reason.clone(),
        LostWhy::Silent => tr!("view-server-silent", "not responding; is UDP let through?"),
        reason => translate(reason),
    };
    if reason.contains(server) { reason } else { format!("{server}: {reason}") }
}

/// The notice that no server accepts messages right now.
pub fn held(server: &str, reason: &LostWhy) -> String {
    tr!(
        "view-messages-queued",
        "{server}: {reason}. No other server is accepting messages, so yours are queued.",
        server,
        reason
    )
}

/// The connection state, and each server's error while disconnected.
#[derive(Clone, Debug, Default)]
pub(crate) struct ConnectionTracker {
    is_attached: bool,
    /// Whether an attempt to connect has failed since the last connection.
    dial_failed: bool,
    /// Whether the client has last reported that it found no server with a majority.
    lacks_majority: bool,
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

    pub(crate) fn on_event(&mut self, now: Time, event: &ClientEvent) {
        match event {
            ClientEvent::Attached(_) => {
                self.is_attached = true;
                self.dial_failed = false;
                self.errors.clear();
            }
            ClientEvent::Lost { server, why: reason } => self.lost(now, server.as_str(), reason),
            ClientEvent::Unreachable { addr, why: reason } => self.unreachable(now, addr, reason),
            ClientEvent::Held { server, why: reason } => self.add(server.as_str(), reason),
            ClientEvent::Ended(failure) => {
                self.ended =
                    Some(failure.as_ref().map(|failure| translate(failure)).unwrap_or_default());
            }
            _ => {}
        }
    }

    fn lost(&mut self, now: Time, server: &str, reason: &LostWhy) {
        if std::mem::take(&mut self.is_attached) {
            self.since = Some(now);
        }
        self.add(server, reason);
    }

    /// An attempt to connect failed. After a server's orderly shutdown, this is the first sign of a problem.
    fn unreachable(&mut self, now: Time, addr: &str, reason: &LostWhy) {
        self.dial_failed = true;
        self.lost(now, addr, reason);
    }

    /// Whether what the last server reported about the others can no longer be trusted.
    pub(crate) const fn is_server_list_stale(&self) -> bool {
        self.dial_failed || self.ended.is_some()
    }

    pub(crate) const fn set_has_majority(&mut self, has_majority: bool) {
        self.lacks_majority = !has_majority;
    }

    /// Whether to say that the server is cut off. Having no server at all has a notice of its own.
    pub(crate) const fn is_cut_off(&self) -> bool {
        self.lacks_majority && self.is_attached && self.ended.is_none()
    }

    fn add(&mut self, server: &str, cause: &LostWhy) {
        self.errors.retain(|(other, _)| other != server);
        if self.errors.len() >= ERRORS_MAX {
            self.errors.remove(0);
        }
        self.errors.push((server.to_owned(), reason(server, cause)));
    }

    pub(crate) fn state(&self, now: Time) -> ConnectionState {
        if let Some(reason) = &self.ended {
            return ConnectionState::Closed(reason.clone());
        }
        if self.is_attached {
            return ConnectionState::Connected;
        }

        let since = self.since.unwrap_or(now);
        let elapsed_ms = u64::try_from(now.since(since).as_millis()).unwrap_or(u64::MAX);
        ConnectionState::Connecting {
            elapsed_ms,
            errors: self.errors.iter().map(|(_, reason)| reason.clone()).collect(),
        }
    }
}
