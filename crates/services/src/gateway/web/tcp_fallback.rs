//! Serves the session of a native client, such as the `chatty` program, over TCP and TLS. Clients
//! fall back to this on networks that block UDP, and so QUIC.
//!
//! `web.rs` completes the TLS handshake before it calls [`serve`] or [`refuse`]. The stream then
//! carries the same frames as a QUIC stream. Unlike QUIC, TCP has no way to say why a connection
//! closes, so the reason is sent as a last item.

use std::io;
use std::pin::{Pin, pin};
use std::task::{Context, Poll};

use chatty_runtime::gateway::chunks::{Chunk, Chunker};
use chatty_runtime::gateway::sessions::{
    CLOSE_LIMIT, Session, SessionEnd, SessionOptions, Sessions,
};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt as _, ReadBuf};
use tokio::time::Instant;

use super::hang_up;
use super::idle::IdleTimer;

/// Serves a native client until its connection ends.
pub(super) async fn serve<S>(stream: S, sessions: &Sessions, options: SessionOptions)
where
    S: AsyncRead + AsyncWrite + Unpin + Send,
{
    // There is no session if the server is stopping.
    let Some(session): Option<Session> = sessions.open(options).await else { return };
    let (mut read_half, mut write_half) = tokio::io::split(stream);
    let idle = IdleTimer::new();

    // The end of this block drops `writing`, which borrows `write_half`.
    {
        let mut writing = pin!(write_output(&session, &mut write_half, &idle));
        let reader = ActivityReader { inner: &mut read_half, idle: &idle };
        let end_to_report = tokio::select! { biased;
            ended = session.read(reader, options) => Some(ended),
            _ = &mut writing => None,
            () = session.wait_closed() => None,
            // Send no reason for a timeout. A client whose process was only paused would read it
            // later, treat it as a refusal, and stay away.
            () = idle.expired() => None,
        };

        // Queue the reason after the other items, and go on writing until all are sent.
        if let Some(ended) = end_to_report {
            session.finish(ended.as_item());
            // The client may be gone.
            let _ = tokio::time::timeout(CLOSE_LIMIT, writing).await;
        }
    }

    hang_up(&mut read_half.unsplit(write_half)).await;
    session.end().await;
}

/// Tells a native client why it gets no session, and closes the connection.
pub(super) async fn refuse<S>(mut stream: S, ended: &SessionEnd)
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    if let Some(item) = ended.as_item() {
        // The client may be gone.
        let _ = tokio::time::timeout(CLOSE_LIMIT, stream.write_all(&item.bytes)).await;
    }
    hang_up(&mut stream).await;
}

/// Wraps a reader, and runs the connection's idle timer while the reader waits for input.
struct ActivityReader<'a, R> {
    inner: &'a mut R,
    idle: &'a IdleTimer,
}

impl<R: AsyncRead + Unpin> AsyncRead for ActivityReader<'_, R> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let poll = Pin::new(&mut *self.inner).poll_read(context, buffer);
        if poll.is_ready() {
            self.idle.on_received();
        } else {
            self.idle.on_waiting(Instant::now());
        }
        poll
    }
}

/// Writes the session's queued output until that ends. The output is split into small chunks, each
/// in its own TLS record, because a client can read nothing of a record until all of it has
/// arrived.
async fn write_output(
    session: &Session,
    writer: &mut (impl AsyncWrite + Unpin),
    idle: &IdleTimer,
) -> io::Result<()> {
    let mut chunks = Chunker::of(session);
    while let Some(Chunk { bytes, cost }) = chunks.next().await {
        writer.write_all(&bytes).await?;
        writer.flush().await?;
        idle.on_sent(Instant::now());
        // The replica limits the session's unsent output, and the chunk's cost no longer counts.
        session.on_sent(cost);
    }
    Ok(())
}
