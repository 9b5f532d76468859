//! Downloads a file. Its pieces are fetched in order, and each is verified against its hash before
//! it is written. After an interruption, `failover` chooses the server on which to continue.

use std::io::Write;

use chatty_net::transfer::Requester;
use chatty_protocol::types::file::{Attachment, Part, PieceHashes};

use super::connection::TransferConnection;
use super::failover::{Failover, Interruption};
use super::{FileServers, Progress, TransferFailure, blocking};

/// How many pieces are requested ahead. This is enough to fill a connection's window.
const WINDOW_PIECES: u32 = 8;
/// The reason for leaving a server whose data fails verification.
const DAMAGED: &str = "it sent bytes that don't match the file's hash";

impl FileServers {
    /// Downloads a message's file with a ticket for it. `sink` receives each byte once, in order,
    /// and only after it has been verified. The sink may block, and is returned when it has the
    /// whole file.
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
        let mut bytes = 0;
        for index in 0..file.pieces() {
            let piece = loop {
                match download.piece(index).await {
                    Ok(piece) => break piece,
                    Err(interruption) => download.failover.advance(interruption).await?,
                }
            };
            bytes += piece.len() as u64;

            // The sink moves to a thread that may block, and comes back with the result.
            let write = move || sink.write_all(&piece).and_then(|()| sink.flush()).map(|()| sink);
            sink = blocking(write).await.map_err(TransferFailure::Write)?;

            download.failover.record_progress();
            progress(Progress { bytes, total: file.size });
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
            match download.thumbnail().await {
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
    /// `None` at first and after a failure.
    stream: Option<PieceStream>,
}

/// A connection that is ready to deliver the file's pieces.
struct PieceStream {
    connection: TransferConnection,
    hashes: PieceHashes,
    /// The first piece that has not been requested.
    next_to_request: u32,
}

impl Download<'_> {
    /// Receives the next piece from the current server.
    async fn piece(&mut self, index: u32) -> Result<Vec<u8>, Interruption> {
        let mut stream = match self.stream.take() {
            Some(stream) => stream,
            None => self.open(index).await?,
        };

        let window_end = self.file.pieces().min(index + WINDOW_PIECES);
        while stream.next_to_request < window_end {
            let part = Part::Piece(stream.next_to_request);
            stream.connection.run(|stream| stream.request_part(part)).await?;
            stream.next_to_request += 1;
        }

        let piece = stream.connection.run(Requester::next_part).await?.bytes;
        if !stream.hashes.matches(self.file, Part::Piece(index), &piece) {
            return Err(Interruption::unavailable(DAMAGED));
        }

        self.stream = Some(stream);
        Ok(piece)
    }

    async fn thumbnail(&mut self) -> Result<Vec<u8>, Interruption> {
        let PieceStream { mut connection, hashes, .. } = self.open(0).await?;
        connection.run(|stream| stream.request_part(Part::Thumbnail)).await?;
        let bytes = connection.run(Requester::next_part).await?.bytes;
        if !hashes.matches(self.file, Part::Thumbnail, &bytes) {
            return Err(Interruption::unavailable(DAMAGED));
        }
        Ok(bytes)
    }

    /// Connects to the current server, and fetches and verifies the hashes of the file's pieces.
    ///
    /// Takes `&mut self` so that the future is `Send`: a connection is not `Sync`.
    async fn open(&mut self, first_piece: u32) -> Result<PieceStream, Interruption> {
        let mut connection = self.failover.connect().await?;
        connection.run(|stream| stream.open(self.ticket)).await?;

        connection.run(|stream| stream.request_part(Part::Hashes)).await?;
        let bytes = connection.run(Requester::next_part).await?.bytes;
        let hashes = PieceHashes::verified(self.file, &bytes);
        let hashes = hashes.ok_or_else(|| Interruption::unavailable(DAMAGED))?;
        Ok(PieceStream { connection, hashes, next_to_request: first_piece })
    }
}
