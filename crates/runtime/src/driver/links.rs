//! Link lifecycle in the driver: which connection becomes a link, and how closed links are logged.
//!
//! A *link* is an accepted connection to another server. A *run* is one process of a server, from
//! its start to its end. If a second run of a linked server connects, either the server has
//! restarted or its disk was copied. The new run therefore waits while the old one is pinged.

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
/// How long a refused connection stays open. Closing discards what the peer has not read, and the
/// peer needs the roster in our hello.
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

        // Another run of this server is linked. Find out whether it still responds.
        let now = self.clock.now().time;
        let old_run = rival.origin;
        let round_trip = self.replica.round_trip(old);
        match self.duplicate_checks.begin(now, old_run, round_trip, ready) {
            Ok(()) => self.handle(Input::Hint(old)),
            Err(ready) => {
                let error = "another process with this server's identity connected first and is being checked";
                close::close(&ready.connection, DUPLICATE, error);
            }
        }
    }

    /// Refuses a server's waiting new run if its old run has responded, since the new one must then
    /// be using a copy of the disk.
    pub(super) fn on_pong(&mut self, link: LinkId, pong: Ping) {
        let Some((old, _)) = self.links.peer(link) else { return };
        let sent = Time::from_micros(pong.sent_micros);
        let Some(copy) = self.duplicate_checks.answered(old, sent) else { return };

        let reason = duplicate_message(old, &copy.peer);
        close::close(&copy.connection, DUPLICATE_DISK, &reason);
        self.log(
            Severity::Error,
            format!("{reason} It is at {}.", copy.connection.remote_address()),
        );
    }

    /// Makes a connection the link to its server, replacing any older link, if it is admitted.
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

        let was_short_lived = self.short_lived.get(&peer.slot) == Some(&peer.origin);
        if !was_short_lived {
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
        let Some((peer, _)) = self.links.peer(link) else { return };
        let server_name = peer.slot.clone();
        if lost.code == Some(DUPLICATE_DISK) {
            let line = format!("{} refused this server: {}", peer.slot, lost.reason);
            self.log(Severity::Error, line);
        }

        self.log_link_end(link, "lost", &lost.reason);
        if lost.code == Some(DUPLICATE) {
            // The link was replaced. Forget that it was short-lived, so that the new one is logged.
            self.short_lived.remove(&server_name);
        }

        self.links.close(link, DONE, "");
        self.handle(Input::LinkDown(link));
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
