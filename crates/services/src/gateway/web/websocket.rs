//! Serves a client's session over a WebSocket.
//!
//! The concatenated binary messages are the same bytes as a QUIC client's stream, so message
//! boundaries have no meaning. Pings are sent between the chunks of output, and the client's pongs
//! tell the [`SendWindow`] how much more may be sent.

use std::io;
use std::net::IpAddr;
use std::pin::{Pin, pin};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};

use bytes::Bytes;
use chatty_runtime::gateway::chunks::{Chunk, Chunker};
use chatty_runtime::gateway::sessions::{
    CLOSE_LIMIT, Session, SessionEnd, SessionOptions, Sessions,
};
use chatty_runtime::transport::close::{DONE, PROTOCOL};
use chatty_runtime::transport::own_waker::with_own_waker;
use futures_util::stream::{SplitSink, SplitStream};
use futures_util::{SinkExt as _, StreamExt as _};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::Notify;
use tokio::time::Instant;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::protocol::{CloseFrame, Role, WebSocketConfig};
use tokio_tungstenite::tungstenite::{Error, Message};

use super::flow_control::SendWindow;
use super::hang_up;
use super::idle::IdleTimer;

/// The longest message from a client, in bytes.
const MESSAGE_BYTES_MAX: usize = 64 << 10;
/// The read buffer's size. Every socket uses this much memory, even when idle.
const READ_BYTES: usize = 4 << 10;
/// The start of the close code range for applications (RFC 6455, section 7.4.2).
const CLOSE_CODE_BASE: u32 = 4000;
/// The longest reason of a close, in bytes.
const REASON_BYTES_MAX: usize = 123;

/// Serves a client until its socket or its session ends. `arrived_at` is the address of this
/// machine that the client connected to, which is needed if the client joins a call.
pub(super) async fn serve<S>(
    stream: S,
    sessions: &Sessions,
    options: SessionOptions,
    arrived_at: Option<IpAddr>,
) where
    S: AsyncRead + AsyncWrite + Unpin + Send,
{
    let Some(session): Option<Session> = sessions.open(options).await else { return };
    if let Some(address) = arrived_at {
        session.report_arrival(address);
    }

    let (mut to, from) = open(stream).await.split();
    let state = SocketState::new();
    let mut from = Incoming { from, state: &state, unread: Bytes::new() };
    let closed = || SessionEnd::new(DONE, "the session is closed");
    let ended = tokio::select! { biased;
        ended = with_own_waker(session.read(&mut from, options)) => ended,
        // After a write error, the client cannot be told the reason.
        _ = write(&session, &mut to, &state) => closed(),
        () = with_own_waker(session.wait_closed()) => closed(),
        () = state.idle.expired() => {
            SessionEnd::new(PROTOCOL, "timed out after 10 seconds without a response")
        }
    };

    // This cannot fail, because the halves come from one socket.
    if let Ok(socket) = to.reunite(from.from) {
        close(socket, &ended).await;
    }
    session.end().await;
}

/// Tells a client why it is refused. The socket is opened first, because browsers hide the reason
/// for a failed upgrade.
pub(super) async fn refuse<S>(stream: S, ended: &SessionEnd)
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    close(open(stream).await, ended).await;
}

/// Starts the WebSocket protocol on a stream whose HTTP upgrade is complete.
pub(super) async fn open<S>(stream: S) -> WebSocketStream<S>
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let config = WebSocketConfig::default()
        .read_buffer_size(READ_BYTES)
        // Write each message separately. If several shared a TLS record, the client could read
        // none of them until the whole record had arrived.
        .write_buffer_size(0)
        .max_message_size(Some(MESSAGE_BYTES_MAX))
        .max_frame_size(Some(MESSAGE_BYTES_MAX));
    WebSocketStream::from_raw_socket(stream, Role::Server, Some(config)).await
}

/// Closes the socket with a reason.
async fn close<S>(mut socket: WebSocketStream<S>, ended: &SessionEnd)
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let mut reason = ended.reason.clone();
    reason.truncate(reason.floor_char_boundary(REASON_BYTES_MAX));
    let code = u16::try_from(CLOSE_CODE_BASE + ended.code).unwrap_or(u16::MAX).into();
    let sending = async {
        // If the client closed first, it only needs the reply that the library has queued.
        let _ = socket.close(Some(CloseFrame { code, reason: reason.into() })).await;
        let _ = socket.flush().await;
    };
    let _ = tokio::time::timeout(CLOSE_LIMIT, sending).await;
    hang_up(socket.get_mut()).await;
}

/// The state shared by the reading and writing halves.
struct SocketState {
    window: Mutex<SendWindow>,
    idle: IdleTimer,
    /// Signals that the window may have room for another chunk, or that a ping may be due.
    answered: Notify,
}

impl SocketState {
    fn new() -> Self {
        let window = Mutex::new(SendWindow::new());
        Self { window, idle: IdleTimer::new(), answered: Notify::new() }
    }

    fn window(&self) -> MutexGuard<'_, SendWindow> {
        self.window.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The client's messages as a byte stream.
struct Incoming<'a, S> {
    from: SplitStream<WebSocketStream<S>>,
    state: &'a SocketState,
    /// The rest of the last message.
    unread: Bytes,
}

impl<S: AsyncRead + AsyncWrite + Unpin> AsyncRead for Incoming<'_, S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        to: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        while self.unread.is_empty() {
            let Poll::Ready(message) = self.from.poll_next_unpin(context) else {
                self.state.idle.on_waiting(Instant::now() + self.state.window().extra_silence());
                return Poll::Pending;
            };

            self.state.idle.on_received();
            match message {
                Some(Ok(Message::Binary(bytes))) => {
                    self.state.window().on_request(Instant::now());
                    self.state.answered.notify_one();
                    self.unread = bytes;
                }
                Some(Ok(Message::Pong(payload))) => {
                    self.state.window().on_pong(Instant::now(), &payload);
                    self.state.answered.notify_one();
                }
                // The library answers pings.
                Some(Ok(Message::Ping(_) | Message::Frame(_))) => {}
                Some(Ok(Message::Text(_))) => {
                    return Poll::Ready(Err(io::Error::other("only binary messages are accepted")));
                }
                Some(Ok(Message::Close(_))) | None => return Poll::Ready(Ok(())),
                Some(Err(error)) => return Poll::Ready(Err(into_io_error(error))),
            }
        }

        let length = self.unread.len().min(to.remaining());
        to.put_slice(&self.unread.split_to(length));
        Poll::Ready(Ok(()))
    }
}

fn into_io_error(error: Error) -> io::Error {
    match error {
        Error::Io(error) => error,
        Error::Capacity(_) => {
            io::Error::other(format!("a message can have at most {MESSAGE_BYTES_MAX} bytes"))
        }
        error => io::Error::other(error.to_string()),
    }
}

/// Writes queued output until the session is to be closed, with pings between the chunks.
async fn write<S>(
    session: &Session,
    to: &mut SplitSink<WebSocketStream<S>, Message>,
    state: &SocketState,
) -> Result<(), Error>
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let mut chunks = Chunker::of(session);
    // One timer for all chunks, because setting one takes the runtime's lock.
    let mut ping_due = pin!(tokio::time::sleep_until(Instant::now()));
    loop {
        let now = Instant::now();
        let next_ping = state.window().next_ping();
        let Some(next_ping) = next_ping.filter(|at| *at > now) else {
            let payload = state.window().ping(now);
            to.send(Message::Ping(payload)).await?;
            continue;
        };

        if ping_due.deadline() != next_ping {
            ping_due.as_mut().reset(next_ping);
        }

        let has_room = state.window().has_room();
        let chunk = tokio::select! { biased;
            chunk = chunks.next(), if has_room => chunk,
            () = state.answered.notified() => continue,
            () = &mut ping_due => continue,
        };
        let Some(Chunk { bytes, cost }) = chunk else { return Ok(()) };
        state.window().on_sent(bytes.len());
        to.send(Message::Binary(bytes)).await?;
        session.on_sent(cost);
    }
}
