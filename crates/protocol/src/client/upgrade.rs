//! Upgrading to a better connection to the same server, such as from TCP to QUIC.
//!
//! The upgrade works like a failover, so nothing is lost. It waits until no response is pending,
//! and the application is not notified of a lost connection.

use crate::types::time::Time;

use super::io::{Conn, Output};
use super::{Client, Phase};

impl Client {
    pub(super) fn on_upgrade_available(&mut self, now: Time, conn: Conn) {
        let Phase::Attached(session) = &self.phase else { return };
        let is_busy = session.detach.is_some()
            || self.outbox.len() > 0
            || !self.requests.is_empty()
            || !self.rereads.is_empty();
        if session.conn != conn || is_busy {
            return;
        }

        let addr = session.addr.clone();
        self.outputs.push_back(Output::Hangup(conn));
        // The pacing state belonged to the old connection.
        self.outbox.lost();
        self.dial_addr(now, addr);
    }
}
