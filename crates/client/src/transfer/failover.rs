//! Decides which server an upload or a download tries next, and when it gives up.
//!
//! A transfer stays on one server until an [`Interruption`], which it passes to
//! [`Failover::advance`]. If no other server could help, for example because the message was
//! deleted, the transfer fails at once. Otherwise it moves to the next server in the list.
//!
//! A *round* is complete when every server has failed once since the last progress or the last
//! round. The transfer then either gives up, or pauses and starts another round. It gives up at the
//! latest after the round in which its *patience* runs out, which is the time that it may go
//! without progress.

use std::io;
use std::time::Duration;

use chatty_net::transfer::TransferError;
use chatty_protocol::features::cause::Cause;
use chatty_protocol::id::ServerName;
use chatty_protocol::wire::transfer::{RefusalCode, TransferRefusal};
use tokio::time::{Instant, sleep, timeout};

use super::connection::TransferConnection;
use super::{FileServers, TransferFailure};

/// The timeout for a dial in the first round. Each further round adds as much, for slow networks.
const DIAL_LIMIT: Duration = Duration::from_secs(4);
/// The pause between rounds grows by this much with each round, up to [`PAUSE_MAX`].
const PAUSE_STEP: Duration = Duration::from_millis(250);
const PAUSE_MAX: Duration = Duration::from_secs(3);

/// Why a transfer ended on one server.
pub(super) enum Interruption {
    /// The server refused, or the connection to it failed.
    Server(TransferError),
    /// Something failed on this device, such as reading the file, so another server wouldn't help.
    Local(TransferFailure),
}

impl Interruption {
    /// The well-known cause that the server's refusal names. Returns `None` for any other text, and
    /// if the interruption is not a refusal.
    pub(super) fn cause(&self) -> Option<Cause> {
        let Self::Server(TransferError::Refused(refusal)) = self else { return None };
        Cause::from_english(&refusal.reason)
    }

    /// An interruption for a problem that the client has found with a server, such as a failed dial
    /// or damaged data. It counts as if the server had refused as `Unavailable`.
    pub(super) fn unavailable(reason: impl Into<String>) -> Self {
        TransferError::Refused(TransferRefusal::new(RefusalCode::Unavailable, reason)).into()
    }
}

impl From<TransferError> for Interruption {
    fn from(error: TransferError) -> Self {
        Self::Server(error)
    }
}

/// A transfer's position in the list of servers, and what has failed since its last progress.
pub(super) struct Failover<'a> {
    servers: &'a FileServers,
    /// The index of the current server in `servers.targets`.
    current: usize,
    /// The failures in this round, at most one for each server.
    failures: Vec<ServerFailure<'a>>,
    /// How many rounds were completed since the last progress.
    rounds: u32,
    /// When the transfer last made progress, or else when it began.
    progressed_at: Instant,
}

/// Why a transfer left one server.
struct ServerFailure<'a> {
    server: &'a ServerName,
    refusal: TransferRefusal,
}

impl<'a> Failover<'a> {
    /// Starts at the first server. Fails if the session knows no server yet.
    pub(super) fn new(servers: &'a FileServers) -> Result<Self, TransferFailure> {
        if servers.targets.is_empty() {
            return Err(TransferFailure::NoServer("none has answered yet".into()));
        }
        Ok(Self { servers, current: 0, failures: vec![], rounds: 0, progressed_at: Instant::now() })
    }

    /// The current server.
    pub(super) fn server(&self) -> &'a ServerName {
        let (name, _) = &self.servers.targets[self.current];
        name
    }

    /// Connects to the current server.
    pub(super) async fn connect(&self) -> Result<TransferConnection, Interruption> {
        let (_, target) = &self.servers.targets[self.current];
        let dial = TransferConnection::dial(target, self.servers.head_start);
        let limit = DIAL_LIMIT * (self.rounds + 1);
        let dialled = match timeout(limit, dial).await {
            Ok(dialled) => dialled,
            Err(elapsed) => Err(io::Error::from(elapsed)),
        };
        dialled.map_err(|error| Interruption::unavailable(error.to_string()))
    }

    /// Records that more of the file has arrived, which gives every server a new chance.
    pub(super) fn record_progress(&mut self) {
        self.failures.clear();
        self.rounds = 0;
        self.progressed_at = Instant::now();
    }

    /// Moves to the next server after an interruption, and pauses if that completes a round. An
    /// error means that the transfer has failed permanently.
    pub(super) async fn advance(
        &mut self,
        interruption: Interruption,
    ) -> Result<(), TransferFailure> {
        let refusal = match interruption {
            Interruption::Local(failure) => return Err(failure),
            Interruption::Server(TransferError::Refused(refusal)) => refusal,
            Interruption::Server(connection_error) => {
                TransferRefusal::new(RefusalCode::Unavailable, connection_error.to_string())
            }
        };

        let another_server_may_help = matches!(
            refusal.code,
            RefusalCode::Unavailable | RefusalCode::NoSpace | RefusalCode::Incomplete
        );
        if !another_server_may_help {
            return Err(TransferFailure::Refused(refusal));
        }

        let server = self.server();
        self.failures.push(ServerFailure { server, refusal });
        self.current = (self.current + 1) % self.servers.targets.len();
        if self.failures.len() == self.servers.targets.len() {
            self.end_round()?;
            let pause = (PAUSE_STEP * self.rounds).min(PAUSE_MAX);
            sleep(pause).await;
        }
        Ok(())
    }

    /// Ends a round in which every server has failed. Returns an error if the transfer gives up.
    fn end_round(&mut self) -> Result<(), TransferFailure> {
        let failures = std::mem::take(&mut self.failures);

        // Another round is pointless if no server has space, or if one has answered `Incomplete`:
        // no server that it reaches has the requested part, and nobody is uploading it.
        let are_all_full =
            failures.iter().all(|failure| failure.refusal.code == RefusalCode::NoSpace);
        let final_failure = if are_all_full {
            failures.first()
        } else {
            failures.iter().find(|failure| failure.refusal.code == RefusalCode::Incomplete)
        };
        if let Some(failure) = final_failure {
            return Err(TransferFailure::Refused(failure.refusal.clone()));
        }

        // If a server has the whole upload but can't reach a majority, there is nothing left to
        // send. Only a transfer that waits indefinitely stays until the majority is back.
        let lacks_majority = failures.iter().any(|failure| {
            Cause::from_english(&failure.refusal.reason) == Some(Cause::StoredWithoutMajority)
        });
        let is_out_of_patience = self.progressed_at.elapsed() >= self.servers.patience;
        if is_out_of_patience || (lacks_majority && !self.servers.waits_indefinitely()) {
            let reasons = failures
                .iter()
                .map(|ServerFailure { server, refusal }| format!("{server}: {refusal}"));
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
    fn servers(patience: Duration) -> FileServers {
        let trust = Trust::pinned("00".repeat(32).parse().unwrap()).unwrap();
        let target =
            DialTarget { sockets: Sockets::Own, trust, addr: String::new(), listeners: vec![] };
        let servers = ["s1", "s2"].map(|name| (ServerName::new(name).unwrap(), target.clone()));
        FileServers::new(servers.into(), Duration::ZERO).with_patience(patience)
    }

    /// A refusal whose text is the name of its code.
    fn refused(code: RefusalCode) -> Interruption {
        TransferError::Refused(TransferRefusal::new(code, format!("{code:?}"))).into()
    }

    #[tokio::test]
    async fn refusals_end_a_transfer_only_if_no_other_server_can_help() {
        use RefusalCode::{Deleted, Expired, Forbidden, Incomplete, Invalid, NoSpace, Unavailable};
        let servers = servers(Duration::MAX);
        // Each case has the servers' refusals in order, and the one that the transfer fails with.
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
