//! Which server a transfer tries next, and when it gives up.

use std::io;
use std::time::Duration;

use chatty_net::transfer::TransferError;
use chatty_protocol::features::cause::Cause;
use chatty_protocol::id::ServerName;
use chatty_protocol::wire::transfer::{RefusalCode, TransferRefusal};
use tokio::time::{Instant, sleep, timeout};

use super::connection::TransferConnection;
use super::{FileServers, TransferFailure};

/// The time for a dial in the first round. Later rounds allow more, for slow networks.
const DIAL_LIMIT: Duration = Duration::from_secs(4);
/// The pause between rounds grows by this much, up to the maximum.
const PAUSE_STEP: Duration = Duration::from_millis(250);
const PAUSE_MAX: Duration = Duration::from_secs(3);

/// Why a transfer ended on one server.
pub(super) enum Interruption {
    /// The server refused, or the connection to it failed.
    Server(TransferError),
    /// Another server wouldn't help.
    Local(TransferFailure),
}

impl Interruption {
    pub(super) fn cause(&self) -> Option<Cause> {
        let Self::Server(TransferError::Refused(refusal)) = self else { return None };
        Cause::from_english(&refusal.reason)
    }

    /// A problem with the server that it did not report itself.
    pub(super) fn unavailable(reason: impl Into<String>) -> Self {
        TransferError::Refused(TransferRefusal::new(RefusalCode::Unavailable, reason)).into()
    }
}

impl From<TransferError> for Interruption {
    fn from(error: TransferError) -> Self {
        Self::Server(error)
    }
}

/// Tries the servers in turn. In a round, each of them fails once without making progress.
pub(super) struct Failover<'a> {
    servers: &'a FileServers,
    /// The index of the current server.
    current: usize,
    /// The failures in this round, at most one for each server.
    failures: Vec<(&'a ServerName, TransferRefusal)>,
    /// The rounds since the last progress.
    rounds: u32,
    progressed_at: Instant,
}

impl<'a> Failover<'a> {
    pub(super) fn new(servers: &'a FileServers) -> Result<Self, TransferFailure> {
        if servers.servers.is_empty() {
            return Err(TransferFailure::NoServer("none has answered yet".into()));
        }
        Ok(Self { servers, current: 0, failures: vec![], rounds: 0, progressed_at: Instant::now() })
    }

    /// The current server.
    pub(super) fn server(&self) -> &'a ServerName {
        &self.servers.servers[self.current].0
    }

    /// Connects to the current server.
    pub(super) async fn connect(&self) -> Result<TransferConnection, Interruption> {
        let (_, target) = &self.servers.servers[self.current];
        let dial = TransferConnection::dial(target, self.servers.head_start);
        let dialled = timeout(DIAL_LIMIT * (self.rounds + 1), dial).await.map_err(io::Error::from);
        dialled.flatten().map_err(|error| Interruption::unavailable(error.to_string()))
    }

    /// Records that more of the file has arrived.
    pub(super) fn record_progress(&mut self) {
        self.failures.clear();
        self.rounds = 0;
        self.progressed_at = Instant::now();
    }

    /// Moves to the next server, unless the transfer has failed permanently.
    pub(super) async fn advance(
        &mut self,
        interruption: Interruption,
    ) -> Result<(), TransferFailure> {
        let refusal = match interruption {
            Interruption::Local(failure) => return Err(failure),
            Interruption::Server(TransferError::Refused(refusal)) => refusal,
            Interruption::Server(lost) => {
                TransferRefusal::new(RefusalCode::Unavailable, lost.to_string())
            }
        };
        let depends_on_server =
            [RefusalCode::Unavailable, RefusalCode::NoSpace, RefusalCode::Incomplete];
        if !depends_on_server.contains(&refusal.code) {
            return Err(TransferFailure::Refused(refusal));
        }

        self.failures.push((self.server(), refusal));
        self.current = (self.current + 1) % self.servers.servers.len();
        if self.failures.len() == self.servers.servers.len() {
            self.end_round()?;
            sleep((PAUSE_STEP * self.rounds).min(PAUSE_MAX)).await;
        }
        Ok(())
    }

    fn end_round(&mut self) -> Result<(), TransferFailure> {
        let failures = std::mem::take(&mut self.failures);
        let is_full = failures.iter().all(|(_, refusal)| refusal.code == RefusalCode::NoSpace);
        let is_final =
            |refusal: &&TransferRefusal| is_full || refusal.code == RefusalCode::Incomplete;
        if let Some(refusal) = failures.iter().map(|(_, refusal)| refusal).find(is_final) {
            return Err(TransferFailure::Refused(refusal.clone()));
        }

        let lacks_majority = failures.iter().any(|(_, refusal)| {
            Cause::from_english(&refusal.reason) == Some(Cause::StoredWithoutMajority)
        });
        if self.progressed_at.elapsed() >= self.servers.patience
            || lacks_majority && self.servers.patience != Duration::MAX
        {
            let reasons = failures.iter().map(|(server, refusal)| format!("{server}: {refusal}"));
            return Err(TransferFailure::NoServer(reasons.collect::<Vec<_>>().join("; ")));
        }

        self.rounds += 1;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use chatty_net::Trust;

    use super::*;
    use crate::driver::Sockets;
    use crate::driver::dial::DialTarget;

    /// Two servers that are never dialled.
    fn servers(timeout: Duration) -> FileServers {
        let trust = Trust::pinned("00".repeat(32).parse().unwrap()).unwrap();
        let target =
            DialTarget { sockets: Sockets::Own, trust, addr: String::new(), listeners: vec![] };
        let servers = ["s1", "s2"].map(|name| (ServerName::new(name).unwrap(), target.clone()));
        FileServers::new(servers.into(), Duration::ZERO).with_patience(timeout)
    }

    fn refused(code: RefusalCode) -> Interruption {
        TransferError::Refused(TransferRefusal::new(code, format!("{code:?}"))).into()
    }

    #[tokio::test]
    async fn refusals_end_a_transfer_only_if_no_other_server_can_help() {
        use RefusalCode::{Deleted, Expired, Forbidden, Incomplete, Invalid, NoSpace, Unavailable};
        let servers = servers(Duration::MAX);
        let cases: [(&[RefusalCode], _); 7] = [
            (&[Forbidden], Forbidden),
            (&[Expired], Expired),
            (&[Invalid], Invalid),
            (&[Unavailable, Deleted], Deleted),
            (&[NoSpace, NoSpace], NoSpace),
            (&[Incomplete, Unavailable], Incomplete),
            (&[NoSpace, Unavailable, NoSpace, NoSpace], NoSpace),
        ];
        for (codes, expected) in cases {
            let mut failover = Failover::new(&servers).unwrap();
            let (last, earlier) = codes.split_last().unwrap();
            for code in earlier {
                failover.advance(refused(*code)).await.unwrap();
            }
            let failure = failover.advance(refused(*last)).await.unwrap_err();
            assert_eq!(failure.to_string(), format!("{expected:?}"), "{codes:?}");
        }
    }

    #[tokio::test]
    async fn every_server_is_tried_after_the_last_progress() {
        let servers = servers(Duration::ZERO);
        let mut failover = Failover::new(&servers).unwrap();
        failover.advance(Interruption::unavailable("busy")).await.unwrap();
        failover.record_progress();
        failover.advance(Interruption::unavailable("died")).await.unwrap();
        let failure = failover.advance(Interruption::unavailable("busy")).await.unwrap_err();
        assert_eq!(failure.to_string(), "no server can transfer the file: s2: died; s1: busy");
    }
}
