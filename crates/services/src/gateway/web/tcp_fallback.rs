//! Native clients over TCP and TLS, for networks that block UDP. The frames are the same as on a
//! QUIC stream. These clients accept only the cluster's own certificate.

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
    let Some(session): Option<Session> = sessions.open(options).await else { return };
    let (mut from, mut to) = tokio::io::split(stream);
    let idle = IdleTimer::new();
    {
        let mut writing = pin!(write(&session, &mut to, &idle));
        let reader = ActivityReader { from: &mut from, idle: &idle };
        let ended = tokio::select! { biased;
            ended = session.read(reader, options) => Some(ended),
            _ = &mut writing => None,
            () = session.wait_closed() => None,
            // Send no reason. A client that was only suspended would treat it as a refusal and stay
            // away.
            () = idle.expired() => None,
        };

        // The reason goes after the queued items, since this transport has no close message.
        if let Some(ended) = ended {
            session.finish(ended.as_item());
            // The client may be gone.
            let _ = tokio::time::timeout(CLOSE_LIMIT, writing).await;
        }
    }
    hang_up(&mut from.unsplit(to)).await;
    session.end().await;
}

/// Tells a native client why it is refused.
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

/// A reader that counts all input as a sign of life.
struct ActivityReader<'a, R> {
    from: &'a mut R,
    idle: &'a IdleTimer,
}

impl<R: AsyncRead + Unpin> AsyncRead for ActivityReader<'_, R> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        to: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let read = Pin::new(&mut *self.from).poll_read(context, to);
        if read.is_ready() {
            self.idle.on_received();
        } else {
            self.idle.on_waiting(Instant::now());
        }
        read
    }
}

/// Writes queued output until the session is to be closed, one TLS record per chunk.
async fn write(
    session: &Session,
    to: &mut (impl AsyncWrite + Unpin),
    idle: &IdleTimer,
) -> io::Result<()> {
    let mut pieces = Chunker::of(session);
    while let Some(Chunk { bytes, cost }) = pieces.next().await {
        to.write_all(&bytes).await?;
        to.flush().await?;
        idle.on_sent(Instant::now());
        session.on_sent(cost);
    }
    Ok(())
}
