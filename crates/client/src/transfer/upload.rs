//! Uploads a file: sends the parts that a server lacks, and waits until the file is replicated.
//!
//! Parts are sent in batches. The server acknowledges each batch with a status that lists the parts
//! that are still missing, so an interrupted upload can continue on any server.

use std::collections::VecDeque;
use std::time::Duration;

use chatty_net::transfer::Requester;
use chatty_protocol::features::cause::Cause;
use chatty_protocol::types::file::{FileState, Part};
use chatty_protocol::wire::transfer::TransferStatus;
use tokio::time::Instant;

use super::connection::TransferConnection;
use super::failover::{Failover, Interruption};
use super::{FileServers, Progress, Source, TransferFailure, Uploaded, blocking};

/// Another batch is sent while fewer parts than this are unacknowledged. This is enough to fill a
/// connection's window.
const WINDOW_PARTS: usize = 8;
/// A batch grows by one part for every this many pieces of the file. A large file has a long list
/// of missing parts, and larger batches make the server send that list less often.
const PIECES_PER_BATCH_PART: usize = 256;
/// How long to stay on a server that makes no progress. It may be cut off from the others.
const STALL_LIMIT: Duration = Duration::from_secs(6);
/// [`STALL_LIMIT`] grows by the time to copy the file between servers at this speed.
const REPLICATION_BYTES_PER_SECOND: u64 = 10_000_000;

impl FileServers {
    /// Uploads the file of a message that has been sent, with the author's ticket for it. Calling
    /// this again after an interruption sends only what is missing.
    ///
    /// Returns once the file is replicated. Unless these servers are set to wait indefinitely, it
    /// also returns once the file is stored at a site without a vote.
    ///
    /// # Errors
    /// See [`TransferFailure`].
    pub async fn upload(
        &self,
        ticket: &str,
        source: &Source,
        progress: impl FnMut(Progress),
    ) -> Result<Uploaded, TransferFailure> {
        let failover = Failover::new(self)?;
        let mut upload = Upload { failover, source, progress, sent_bytes: 0, is_stored: false };
        loop {
            let interruption = match upload.attempt(ticket).await {
                Ok(uploaded) => return Ok(uploaded),
                Err(interruption) => interruption,
            };

            let waits_indefinitely = self.patience == Duration::MAX;
            if interruption.cause() == Some(Cause::StoredAtSite) && !waits_indefinitely {
                return Ok(Uploaded {
                    server: upload.failover.server().clone(),
                    replicas: 1,
                    sent_bytes: upload.sent_bytes,
                    is_replicated: false,
                });
            }

            upload.failover.advance(interruption).await.map_err(|failure| match failure {
                TransferFailure::NoServer(reason) if upload.is_stored => {
                    TransferFailure::NotReplicated(reason)
                }
                failure => failure,
            })?;
        }
    }
}

/// The state of one upload, which outlives its connections.
struct Upload<'a, P> {
    failover: Failover<'a>,
    source: &'a Source,
    progress: P,
    sent_bytes: u64,
    /// Whether any server has reported that the whole file is on a disk.
    is_stored: bool,
}

impl<P: FnMut(Progress)> Upload<'_, P> {
    /// Continues the upload on the current server.
    async fn attempt(&mut self, ticket: &str) -> Result<Uploaded, Interruption> {
        let size = self.source.attachment().size;
        let stall_limit = STALL_LIMIT + Duration::from_secs(size / REPLICATION_BYTES_PER_SECOND);
        let mut connection = self.failover.connect().await?;
        let mut status = connection.run(|stream| stream.open(ticket)).await?;

        let mut fewest_missing = status.missing.len();
        let mut progressed_at = Instant::now();
        let mut unacknowledged = VecDeque::new();
        loop {
            self.report(&status);
            if status.state == FileState::Replicated {
                let server = self.failover.server().clone();
                return Ok(Uploaded {
                    server,
                    replicas: status.replicas,
                    sent_bytes: self.sent_bytes,
                    is_replicated: true,
                });
            }

            if status.missing.len() < fewest_missing {
                fewest_missing = status.missing.len();
                progressed_at = Instant::now();
                self.failover.record_progress();
            } else if progressed_at.elapsed() >= stall_limit {
                let reason = match status.missing.len() {
                    0 => "it has the file, and is waiting for other servers",
                    _ => "it does not store what it is sent",
                };
                return Err(Interruption::unavailable(reason));
            }

            self.fill_window(&mut connection, &status.missing, &mut unacknowledged).await?;
            status = connection.run(Requester::next_status).await?;
            unacknowledged.pop_front();
        }
    }

    /// Sends batches of parts, each followed by a request for the status. Afterwards at least one
    /// batch is unacknowledged, so a status will come. That batch is empty if nothing is missing.
    async fn fill_window(
        &mut self,
        connection: &mut TransferConnection,
        missing: &[Part],
        unacknowledged: &mut VecDeque<Vec<Part>>,
    ) -> Result<(), Interruption> {
        let pieces = self.source.attachment().pieces() as usize;
        let batch_parts = (1 + pieces / PIECES_PER_BATCH_PART).min(WINDOW_PARTS - 1);
        while unacknowledged.iter().flatten().count() < WINDOW_PARTS {
            let is_unsent = |part: &Part| !unacknowledged.iter().flatten().any(|sent| sent == part);
            let batch: Vec<_> =
                missing.iter().copied().filter(is_unsent).take(batch_parts).collect();
            if batch.is_empty() && !unacknowledged.is_empty() {
                break;
            }

            for part in batch.iter().copied() {
                let source = self.source.clone();
                let bytes = blocking(move || source.read(part)).await;
                let bytes = bytes.map_err(TransferFailure::Read).map_err(Interruption::Local)?;
                self.sent_bytes += bytes.len() as u64;
                connection.run(|stream| stream.put(part, bytes)).await?;
            }
            connection.run(Requester::request_status).await?;
            unacknowledged.push_back(batch);
        }
        Ok(())
    }

    /// Notes whether the file is stored, and passes the progress on to the caller.
    fn report(&mut self, status: &TransferStatus) {
        self.is_stored |= status.state >= FileState::Stored;

        let file = self.source.attachment();
        let missing_bytes: u64 = if status.state == FileState::Replicated {
            0
        } else {
            let pieces = status.missing.iter().filter(|part| matches!(part, Part::Piece(_)));
            pieces.filter_map(|piece| file.part_len(*piece)).map(|len| len as u64).sum()
        };
        let bytes = file.size.saturating_sub(missing_bytes);
        (self.progress)(Progress { bytes, total: file.size });
    }
}
