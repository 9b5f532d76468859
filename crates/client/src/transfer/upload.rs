//! Uploads a file: sends the parts that a server lacks, and waits until the file is replicated.
//!
//! A *part* is a piece of the file's contents, the list of the pieces' hashes, or the thumbnail.
//! Parts are sent in batches, each followed by a request for the server's *status*. The status
//! acknowledges the batch, and lists the parts that are still missing. Every connection also begins
//! with a status, so an interrupted upload can continue on any server. [`Failover`] chooses which.
//!
//! Once nothing is missing, the upload keeps requesting the status until it says "replicated".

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

/// Another batch is sent while fewer parts than this are unacknowledged. This is enough to keep the
/// connection busy.
const WINDOW_PARTS: usize = 8;
/// A batch has one part, and one more for every this many pieces of the file. A large file has a
/// long list of missing parts, and larger batches make the server send that list less often.
const PIECES_PER_BATCH_PART: usize = 256;
/// How long to stay on a server that makes no progress. It may be cut off from the others.
const STALL_LIMIT: Duration = Duration::from_secs(6);
/// The assumed speed of copying a file between servers. An upload makes no progress while it waits
/// for that copy, so the time for it is added to [`STALL_LIMIT`].
const REPLICATION_BYTES_PER_SECOND: u64 = 10_000_000;

impl FileServers {
    /// Uploads the file of a message that has been sent, with the author's file ticket for it.
    /// Calling this again after an interruption sends only what is missing.
    ///
    /// Returns once the file is replicated. A server at a site without voters may store the file
    /// long before that. This then returns early, with [`Uploaded::is_replicated`] set to `false`,
    /// unless [`Self::with_patience`] was told to wait indefinitely.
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

            // A server at a site without voters reports with this refusal that it has the whole
            // file.
            let is_stored_at_site = interruption.cause() == Some(Cause::StoredAtSite);
            if is_stored_at_site && !self.waits_indefinitely() {
                return Ok(Uploaded {
                    server: upload.failover.server().clone(),
                    replicas: 1,
                    sent_bytes: upload.sent_bytes,
                    is_replicated: false,
                });
            }

            match upload.failover.advance(interruption).await {
                Ok(()) => {}
                Err(TransferFailure::NoServer(reason)) if upload.is_stored => {
                    return Err(TransferFailure::NotReplicated(reason));
                }
                Err(failure) => return Err(failure),
            }
        }
    }
}

/// The state of one upload, which outlives its connections.
struct Upload<'a, P> {
    failover: Failover<'a>,
    source: &'a Source,
    /// The caller's callback, which is called for each status.
    progress: P,
    /// How many bytes were sent to all servers together.
    sent_bytes: u64,
    /// Whether any server has reported that the whole file is on a disk.
    is_stored: bool,
}

impl<P: FnMut(Progress)> Upload<'_, P> {
    /// Continues the upload on the current server, until the file is replicated or the upload is
    /// interrupted.
    async fn attempt(&mut self, ticket: &str) -> Result<Uploaded, Interruption> {
        let size = self.source.attachment().size;
        let stall_limit = STALL_LIMIT + Duration::from_secs(size / REPLICATION_BYTES_PER_SECOND);
        let mut connection = self.failover.connect().await?;
        let mut status = connection.run(|requester| requester.open(ticket)).await?;

        // Progress means that fewer parts are missing than ever before on this connection.
        let mut fewest_missing = status.missing.len();
        let mut progressed_at = Instant::now();
        // The batches whose status has not arrived yet, oldest first.
        let mut unacknowledged = VecDeque::new();
        loop {
            self.is_stored |= status.state >= FileState::Stored;
            self.report_progress(&status);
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

            // Statuses arrive in order, so this one acknowledges the oldest batch.
            status = connection.run(Requester::next_status).await?;
            unacknowledged.pop_front();
        }
    }

    /// Sends batches of `missing` parts and adds them to `unacknowledged`, until [`WINDOW_PARTS`]
    /// parts are unacknowledged or none is left to send.
    ///
    /// Afterwards at least one batch is unacknowledged, so a status will come. If nothing is
    /// missing, that batch is empty.
    async fn fill_window(
        &mut self,
        connection: &mut TransferConnection,
        missing: &[Part],
        unacknowledged: &mut VecDeque<Vec<Part>>,
    ) -> Result<(), Interruption> {
        let pieces = self.source.attachment().pieces() as usize;
        // One batch never fills the window, so another is under way while its status returns.
        let parts_per_batch = (1 + pieces / PIECES_PER_BATCH_PART).min(WINDOW_PARTS - 1);

        while unacknowledged.iter().flatten().count() < WINDOW_PARTS {
            // `missing` is from the last status, so it still lists the parts that are under way.
            let is_unsent = |part: &Part| !unacknowledged.iter().flatten().any(|sent| sent == part);
            let batch: Vec<_> =
                missing.iter().copied().filter(is_unsent).take(parts_per_batch).collect();
            if batch.is_empty() && !unacknowledged.is_empty() {
                break;
            }

            for part in batch.iter().copied() {
                let source = self.source.clone();
                let read = blocking(move || source.read(part)).await;
                let bytes =
                    read.map_err(|error| Interruption::Local(TransferFailure::Read(error)))?;
                self.sent_bytes += bytes.len() as u64;
                connection.run(|requester| requester.put(part, bytes)).await?;
            }
            connection.run(Requester::request_status).await?;
            unacknowledged.push_back(batch);
        }
        Ok(())
    }

    /// Tells the caller how much of the file the server has. Only pieces count, because the hashes
    /// and the thumbnail are not included in the file's size.
    fn report_progress(&mut self, status: &TransferStatus) {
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
