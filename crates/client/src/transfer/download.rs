//! Downloads a message's file or its thumbnail.
//!
//! A server delivers a file in *parts*: the pieces of its contents, the list of those pieces'
//! hashes, and the thumbnail. On each new connection, a download presents its file ticket, fetches
//! the list of hashes, and verifies that against the hash in the message's [`Attachment`]. It then
//! fetches the pieces in order, and verifies each before it is written.
//!
//! After an interruption, [`Failover`] chooses the server on which to continue.

use std::io::{self, Write};

use chatty_net::transfer::Requester;
use chatty_protocol::types::file::{Attachment, Part, PieceHashes};

use super::connection::TransferConnection;
use super::failover::{Failover, Interruption};
use super::{FileServers, Progress, TransferFailure, blocking};

/// How many pieces may be requested but not received yet. This is enough to keep the connection
/// busy.
const WINDOW_PIECES: u32 = 8;
/// The reason for leaving a server whose data fails verification.
const HASH_MISMATCH: &str = "it sent bytes that don't match the file's hash";

impl FileServers {
    /// Downloads a message's file with a file ticket for it. `sink` receives each byte once, in
    /// order, and only after it has been verified. The sink may block, and is returned when it has
    /// the whole file. `progress` is called after each piece.
    ///
    /// # Errors
    /// See [`TransferFailure`]. The sink may have received the start of the file.
    pub async fn download<W: Write + Send + 'static>(
        &self,
        ticket: &str,
        file: &Attachment,
        mut sink: W,
        mut progress: impl FnMut(Progress),
    ) -> Result<W, TransferFailure> {
        let mut download = Download { failover: Failover::new(self)?, ticket, file, stream: None };
        let mut received_bytes = 0;
        for index in 0..file.pieces() {
            let piece = loop {
                match download.fetch_piece(index).await {
                    Ok(piece) => break piece,
                    Err(interruption) => download.failover.advance(interruption).await?,
                }
            };
            received_bytes += piece.len() as u64;

            // The sink moves to a thread that may block, and comes back with the result.
            let write = move || -> io::Result<W> {
                sink.write_all(&piece)?;
                sink.flush()?;
                Ok(sink)
            };
            sink = blocking(write).await.map_err(TransferFailure::Write)?;

            download.failover.record_progress();
            progress(Progress { bytes: received_bytes, total: file.size });
        }
        Ok(sink)
    }

    /// Downloads and verifies the thumbnail of a file that has one.
    ///
    /// # Errors
    /// See [`TransferFailure`].
    pub async fn download_thumbnail(
        &self,
        ticket: &str,
        file: &Attachment,
    ) -> Result<Vec<u8>, TransferFailure> {
        let mut download = Download { failover: Failover::new(self)?, ticket, file, stream: None };
        loop {
            match download.fetch_thumbnail().await {
                Ok(thumbnail) => return Ok(thumbnail),
                Err(interruption) => download.failover.advance(interruption).await?,
            }
        }
    }
}

/// The state of one download, which outlives its connections.
struct Download<'a> {
    failover: Failover<'a>,
    ticket: &'a str,
    file: &'a Attachment,
    /// The open connection. It is `None` at first and after an interruption.
    stream: Option<PieceStream>,
}

/// A connection that is ready to deliver the file's pieces.
struct PieceStream {
    connection: TransferConnection,
    /// The verified hashes of the file's pieces.
    hashes: PieceHashes,
    /// The index of the first piece that has not been requested on this connection.
    next_to_request: u32,
}

impl Download<'_> {
    /// Receives and verifies the piece with this index from the current server, and requests the
    /// following ones ahead. Pieces must be fetched in order.
    async fn fetch_piece(&mut self, index: u32) -> Result<Vec<u8>, Interruption> {
        // The stream is put back only on success, so any interruption closes its connection.
        let mut stream = match self.stream.take() {
            Some(stream) => stream,
            None => self.open_stream(index).await?,
        };

        let window_end = self.file.pieces().min(index + WINDOW_PIECES);
        while stream.next_to_request < window_end {
            let part = Part::Piece(stream.next_to_request);
            stream.connection.run(|requester| requester.request_part(part)).await?;
            stream.next_to_request += 1;
        }

        let piece = stream.connection.run(Requester::next_part).await?.bytes;
        if !stream.hashes.matches(self.file, Part::Piece(index), &piece) {
            return Err(Interruption::unavailable(HASH_MISMATCH));
        }

        self.stream = Some(stream);
        Ok(piece)
    }

    /// Receives and verifies the thumbnail, over a new connection to the current server.
    async fn fetch_thumbnail(&mut self) -> Result<Vec<u8>, Interruption> {
        // No piece will be requested, so the index of the first one doesn't matter.
        let PieceStream { mut connection, hashes, .. } = self.open_stream(0).await?;
        connection.run(|requester| requester.request_part(Part::Thumbnail)).await?;
        let bytes = connection.run(Requester::next_part).await?.bytes;
        if !hashes.matches(self.file, Part::Thumbnail, &bytes) {
            return Err(Interruption::unavailable(HASH_MISMATCH));
        }
        Ok(bytes)
    }

    /// Connects to the current server, and fetches and verifies the hashes of the file's pieces.
    /// `first_piece` is the index at which the download will continue.
    ///
    /// This takes `&mut self` so that the future is `Send`: a connection is not `Sync`.
    async fn open_stream(&mut self, first_piece: u32) -> Result<PieceStream, Interruption> {
        let mut connection = self.failover.connect().await?;
        connection.run(|requester| requester.open(self.ticket)).await?;

        connection.run(|requester| requester.request_part(Part::Hashes)).await?;
        let bytes = connection.run(Requester::next_part).await?.bytes;
        let hashes = PieceHashes::verified(self.file, &bytes);
        let hashes = hashes.ok_or_else(|| Interruption::unavailable(HASH_MISMATCH))?;
        Ok(PieceStream { connection, hashes, next_to_request: first_piece })
    }
}
