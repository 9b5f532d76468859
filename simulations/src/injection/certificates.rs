//! A server's certificate expires. New connections to and from it fail, and existing ones stay. An
//! isolated server then checks its clock against the certificate.

use chatty_core::io::Input;

use super::FaultStep;
use crate::schedule::Injection;
use crate::world::{Action, World};

/// Injections stronger than this also break the server's links.
const ISOLATING_STRENGTH: u8 = 50;
/// The validity of a renewed certificate.
const RENEWED_MS: u64 = 90 * 24 * 3600 * 1000;

/// An expired certificate.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Expired {
    /// The expiry time in Unix milliseconds.
    expires_ms: u64,
    injection: usize,
}

impl World {
    pub(super) fn expire(&mut self, nth: usize, injection: &Injection) -> bool {
        let n = injection.server;
        if !self.servers[n].is_alive() || self.servers[n].expired.is_some() {
            return false;
        }

        let expires_ms = self.now_of(n).wall_ms - 1;
        self.servers[n].expired = Some(Expired { expires_ms, injection: nth });
        self.servers[n].outside_from = None;
        self.send_certificate(n);
        if injection.strength > ISOLATING_STRENGTH {
            self.reset(|ends| ends.contains(&n));
        }
        self.later(injection.micros(), Action::FaultStep(FaultStep::Renew(n, nth)));
        true
    }

    /// Reports the certificate's validity period to the server, as the driver does.
    pub(crate) fn send_certificate(&mut self, n: usize) {
        if let Some(Expired { expires_ms, .. }) = self.servers[n].expired {
            self.send_input(n, Input::Certificate(0, expires_ms));
        }
    }

    pub(super) fn renew(&mut self, n: usize, nth: usize) {
        if self.servers[n].expired.take_if(|expired| expired.injection == nth).is_some() {
            let ends_ms = self.now_of(n).wall_ms + RENEWED_MS;
            self.send_input(n, Input::Certificate(0, ends_ms));
        }
    }

    /// Whether two servers accept each other's certificates. A server whose own has expired cannot
    /// tell whether its clock is wrong, so it accepts another expired one (decision 0010).
    pub(crate) fn certificates_fit(&self, a: usize, b: usize) -> bool {
        self.servers[a].expired.is_some() == self.servers[b].expired.is_some()
    }

    /// Records that a certificate prevented a connection.
    pub(crate) fn record_certificate_effect(&mut self, n: usize) {
        self.record_effect_of(self.servers[n].expired.map(|expired| expired.injection));
    }

    /// Checks that a server writes nothing if it has no quorum and its certificate has expired by
    /// its clock. That is the host's clock with the correction that it has learned from the others.
    pub(crate) fn check_expired_writes_nothing(&mut self, n: usize) -> Result<(), String> {
        let host = self.now_of(n);
        let now =
            self.servers[n].replica.as_ref().map_or(host, |replica| replica.corrected_clock(host));
        let run = self.servers[n].run;
        let links = self.links.values().filter(|link| {
            let side = link.ends.iter().position(|end| *end == n);
            side.is_some_and(|side| link.up[side] && link.runs[side] == run)
        });
        let voters = self.servers[n].replica.as_ref().map(|it| it.members().voters().count());
        let alone = voters.is_some_and(|voters| (links.count() + 1) * 2 <= voters);
        let server = &mut self.servers[n];
        let outside = server.expired.is_some_and(|expired| now.wall_ms > expired.expires_ms);
        let Some(replica) = server.replica.as_ref().filter(|_| alone && outside) else {
            server.outside_from = None;
            return Ok(());
        };

        let next = replica.broadcast().next_seq();
        if *server.outside_from.get_or_insert(next) != next {
            return Err(format!(
                "{} is alone, its certificate has ended by its clock, and it took a write",
                server.server_name
            ));
        }
        Ok(())
    }
}
