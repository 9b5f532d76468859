//! Streams that carry the [file transfer protocol](chatty_protocol::wire::transfer), over QUIC or TCP.
//!
//! Transfers use their own connections, so that they never share a window or a queue with chat.

use std::io;
use std::marker::PhantomData;
use std::time::Duration;

use chatty_protocol::types::file::Part;
use chatty_protocol::wire::Wire;
use chatty_protocol::wire::framing::{LENGTH_BYTES, length_prefix};
use chatty_protocol::wire::transfer::{
    PartData, TransferRefusal, TransferRequest, TransferResponse, TransferStatus,
};
use quinn::Connection;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt as _};
use tokio::time::timeout;

use crate::frame::FrameReader;

/// How long a stream may make no progress. A server may first have to fetch a piece, which takes four minutes at 22 kbit/s.
pub const STALL_LIMIT: Duration = Duration::from_mins(10);
/// The time for a refusal to arrive after a write has failed.
const REFUSAL_LIMIT: Duration = Duration::from_secs(1);

/// A stream on which this side sends frames of one family and receives those of another.
pub struct Channel<Out, In> {
    from: FrameReader<Box<dyn AsyncRead + Send + Unpin>>,
    to: Box<dyn AsyncWrite + Send + Unpin>,
    frames: PhantomData<fn(Out) -> In>,
}

/// The requester's side of a transfer.
pub type Requester = Channel<TransferRequest, TransferResponse>;
/// The server's side of a transfer.
pub type Responder = Channel<TransferResponse, TransferRequest>;

/// Why a transfer stopped.
#[derive(Debug, thiserror::Error)]
pub enum TransferError {
    /// The server refused it.
    #[error("{0}")]
    Refused(TransferRefusal),
    /// The connection failed, or the other side broke the protocol.
    #[error("the connection was lost: {0}")]
    Lost(#[from] io::Error),
}

impl<Out: Wire, In: Wire> Channel<Out, In> {
    /// Uses the two halves of a stream.
    pub fn new(
        from: impl AsyncRead + Send + Unpin + 'static,
        to: impl AsyncWrite + Send + Unpin + 'static,
    ) -> Self {
        Self { from: FrameReader::new(Box::new(from)), to: Box::new(to), frames: PhantomData }
    }

    /// Sends a frame. It is not cancel safe.
    ///
    /// # Errors
    /// The stream failed or stalled.
    pub async fn send(&mut self, frame: &Out) -> io::Result<()> {
        let mut bytes = vec![0; LENGTH_BYTES];
        bytes.push(frame.kind());
        frame.encode_body(&mut bytes);
        let prefix =
            length_prefix(bytes.len() - LENGTH_BYTES).ok_or(io::ErrorKind::InvalidInput)?;
        bytes[..LENGTH_BYTES].copy_from_slice(&prefix);

        let mut rest = bytes.as_slice();
        while !rest.is_empty() {
            if timeout(STALL_LIMIT, self.to.write_buf(&mut rest)).await?? == 0 {
                return Err(io::ErrorKind::WriteZero.into());
            }
        }
        timeout(STALL_LIMIT, self.to.flush()).await?
    }

    /// Receives a frame. Cancel safe.
    ///
    /// # Errors
    /// The stream failed, stalled or ended, or the frame is malformed.
    pub async fn receive(&mut self) -> io::Result<In> {
        let frame = loop {
            let buffered = self.from.buffered();
            match timeout(STALL_LIMIT, self.from.next()).await {
                Err(_) if self.from.buffered() > buffered => {}
                read => break read?.map_err(io::Error::other)?,
            }
        };
        let frame = frame.ok_or(io::ErrorKind::UnexpectedEof)?;
        In::decode(frame.kind, &frame.body).map_err(io::Error::other)
    }

    /// Ends the stream, and discards input until the other side does too. Over TCP, unread input
    /// would cause a reset that could destroy the last frame.
    pub async fn close(mut self) {
        let drain = async {
            if self.to.shutdown().await.is_ok() {
                while let Ok(Some(_)) = self.from.next().await {}
            }
        };
        // The other side may be gone.
        let _ = timeout(REFUSAL_LIMIT, drain).await;
    }
}

impl Requester {
    /// Opens a stream on a connection that was dialled for transfers.
    ///
    /// # Errors
    /// The connection is closed.
    pub async fn over_quic(connection: &Connection) -> Result<Self, TransferError> {
        let (to, from) = connection.open_bi().await.map_err(io::Error::other)?;
        Ok(Self::new(from, to))
    }

    /// Presents the ticket, which must be the first request.
    ///
    /// # Errors
    /// See [`TransferError`].
    pub async fn open(&mut self, ticket: &str) -> Result<TransferStatus, TransferError> {
        self.request(&TransferRequest::Open(ticket.to_owned())).await?;
        self.next_status().await
    }

    /// Sends a part, without waiting for the server. A later call reports a refusal.
    ///
    /// # Errors
    /// See [`TransferError`].
    pub async fn put(&mut self, part: Part, bytes: Vec<u8>) -> Result<(), TransferError> {
        self.request(&TransferRequest::Put(PartData { part, bytes })).await
    }

    /// Asks for the status after all earlier requests. See [`TransferRequest::Poll`].
    ///
    /// # Errors
    /// See [`TransferError`].
    pub async fn poll(&mut self) -> Result<TransferStatus, TransferError> {
        self.request_status().await?;
        self.next_status().await
    }

    /// Like [`Self::poll`], without waiting for the status, which [`Self::next_status`] returns.
    ///
    /// # Errors
    /// See [`TransferError`].
    pub async fn request_status(&mut self) -> Result<(), TransferError> {
        self.request(&TransferRequest::Poll(())).await
    }

    /// Requests a part, which [`Self::next_part`] returns. Request a few ahead to fill the path.
    ///
    /// # Errors
    /// See [`TransferError`].
    pub async fn request_part(&mut self, part: Part) -> Result<(), TransferError> {
        self.request(&TransferRequest::Get(part)).await
    }

    /// Receives the oldest requested part. The caller must verify it.
    ///
    /// # Errors
    /// See [`TransferError`].
    pub async fn next_part(&mut self) -> Result<PartData, TransferError> {
        match self.receive().await? {
            TransferResponse::Data(data) => Ok(data),
            other => Err(unexpected(other)),
        }
    }

    /// Receives the oldest requested status.
    ///
    /// # Errors
    /// See [`TransferError`].
    pub async fn next_status(&mut self) -> Result<TransferStatus, TransferError> {
        match self.receive().await? {
            TransferResponse::Status(status) => Ok(status),
            other => Err(unexpected(other)),
        }
    }

    async fn request(&mut self, request: &TransferRequest) -> Result<(), TransferError> {
        let Err(error) = self.send(request).await else { return Ok(()) };
        match timeout(REFUSAL_LIMIT, self.receive()).await {
            Ok(Ok(TransferResponse::Refused(refusal))) => Err(TransferError::Refused(refusal)),
            _ => Err(error.into()),
        }
    }
}

fn unexpected(response: TransferResponse) -> TransferError {
    match response {
        TransferResponse::Refused(refusal) => TransferError::Refused(refusal),
        _ => io::Error::other("the server sent an unexpected frame").into(),
    }
}
