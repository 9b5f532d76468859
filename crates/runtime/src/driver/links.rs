//! Link lifecycle in the driver: which connection becomes a link, and how closed links are logged.

use std::time::Duration;

use chatty_core::id::LinkId;
use chatty_core::io::{Input, Severity};
use chatty_core::time::Time;
use chatty_core::wire::frame::Ping;

use super::Driver;
use crate::inbox::PendingLink;
use crate::links::{Admission, duplicate_message};
use crate::transport::close::{self, CloseReason, DONE, DUPLICATE, DUPLICATE_DISK, REFUSED};

/// A link that closes sooner than this is logged once, however often that repeats.
const SHORT_LIVED: Duration = Duration::from_secs(10);
/// How long a refused connection stays open. Closing discards what the peer has not read, and it
/// needs the roster in our hello.
const REFUSAL_DELAY: Duration = Duration::from_millis(500);

impl Driver {
    /// Handles a peer connection that has sent its hello. The old link stays until the new one is
    /// known to be valid.
    pub(super) fn on_link_ready(&mut self, ready: PendingLink) {
        let peer = &ready.peer;
        if let Err(error) = self.replica.greet(self.clock.now(), peer, &ready.greeting) {
            // A departing server and its former peers exchange hellos until all know of its removal.
            let has_roster = self.replica.membership().roster().is_some();
            let is_expected = has_roster && self.replica.membership().conflict().is_none();
            let severity = if is_expected { Severity::Info } else { Severity::Error };
            self.log(severity, format!("refused {} ({}): {error}", peer.slot, peer.server));
            tokio::spawn(async move {
                if has_roster {
                    tokio::time::sleep(REFUSAL_DELAY + ready.connection.min_rtt() * 4).await;
                }
                close::close(&ready.connection, REFUSED, &error);
            });
            return;
        }

        let Some((old, rival)) = self.links.rival(peer) else { return self.link(ready) };
        let now = self.clock.now().time;
        let run = rival.origin;
        let round_trip = self.replica.round_trip(old);
        match self.duplicate_checks.begin(now, run, round_trip, ready) {
            Ok(()) => self.handle(Input::Hint(old)),
            Err(ready) => {
                let error = "another process with this server's identity connected first and is being checked";
                close::close(&ready.connection, DUPLICATE, error);
            }
        }
    }

    /// If the old run of a server responds, the new one is a copy.
    pub(super) fn on_pong(&mut self, link: LinkId, pong: Ping) {
        let Some((old, _)) = self.links.peer(link) else { return };
        let Some(copy) = self.duplicate_checks.answered(old, Time::from_micros(pong.sent_micros))
        else {
            return;
        };

        let reason = duplicate_message(old, &copy.peer);
        close::close(&copy.connection, DUPLICATE_DISK, &reason);
        self.log(
            Severity::Error,
            format!("{reason} It is at {}.", copy.connection.remote_address()),
        );
    }

    pub(super) fn link(&mut self, ready: PendingLink) {
        let settings = ready.settings;
        let round_trip = ready.connection.min_rtt();
        let connection = ready.connection.clone();
        let Admission::Link(link, peer, old) = self.links.admit(ready, &self.sender) else {
            return;
        };

        if let Some(old) = old {
            self.handle(Input::LinkDown(old));
        }

        if self.short_lived.get(&peer.slot) != Some(&peer.origin) {
            tracing::info!(
                peer = %peer.slot, disk = %peer.server, run = %peer.origin, link = link.0, "linked"
            );
        }

        self.media.add_link(link, connection);
        self.replica.set_peer_settings(peer.slot.clone(), settings);
        self.handle(Input::LinkUp(link, peer));
        if round_trip >= chatty_net::endpoint::LONG_PATH {
            self.replica.set_round_trip(link, round_trip);
        }
    }

    pub(super) fn on_link_lost(&mut self, link: LinkId, lost: &CloseReason) {
        // A link that was closed locally is already removed, and the replica knows.
        if let Some((peer, _)) = self.links.peer(link) {
            let server_name = peer.slot.clone();
            if lost.code == Some(DUPLICATE_DISK) {
                let line = format!("{} refused this server: {}", peer.slot, lost.reason);
                self.log(Severity::Error, line);
            }

            self.log_link_end(link, "lost", &lost.reason);
            if lost.code == Some(DUPLICATE) {
                // The link was replaced, so log its replacement.
                self.short_lived.remove(&server_name);
            }
            self.links.close(link, DONE, "");
            self.handle(Input::LinkDown(link));
        }
    }

    /// Logs why a link closed. A link that keeps opening and closing, for example to a fenced
    /// server, is logged only once.
    pub(super) fn log_link_end(&mut self, link: LinkId, how: &str, reason: &str) {
        let Some((peer, age)) = self.links.peer(link) else { return };
        let server_name = peer.slot.clone();
        let run = peer.origin;
        if age > SHORT_LIVED {
            self.short_lived.remove(&server_name);
            tracing::info!(peer = %server_name, link = link.0, "link {how}: {reason}");
        } else {
            self.log(Severity::Info, format!("link to {server_name} {how}: {reason}"));
            self.short_lived.insert(server_name, run);
        }
    }
}
