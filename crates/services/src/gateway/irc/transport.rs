//! Carries IRC lines over a byte stream (TCP or TLS) or a WebSocket.
//!
//! On a stream, each line ends with CRLF. On a WebSocket, each message is one line without that
//! ending. [`Transport`] hides the difference: it always returns and takes bytes as on a stream.

use std::io;
use std::mem::MaybeUninit;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use chatty_irc::line::Message as IrcMessage;
use chatty_runtime::gateway::sessions::CLOSE_LIMIT;
use futures_util::{SinkExt as _, StreamExt as _};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt as _, ReadBuf};
use tokio::time::timeout;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::protocol::{Role, WebSocketConfig};
use tokio_tungstenite::tungstenite::{Error, Message};

use crate::gateway::web::hang_up;

/// The most bytes that one read takes from a stream.
const READ_BYTES: usize = 8 << 10;
/// The size of a WebSocket's read buffer, which it keeps while idle.
const WEBSOCKET_READ_BYTES: usize = 1 << 10;
/// The size at which a WebSocket's messages are written, even if more follow.
const WEBSOCKET_WRITE_BYTES: usize = 4 << 10;
/// The longest WebSocket message that a client may send. It exceeds the longest IRC line, so that
/// `chatty_irc` can reject a line that is too long without ending the connection.
const MESSAGE_BYTES_MAX: usize = 16 << 10;

/// A two-way stream of bytes, which are already decrypted if the connection uses TLS.
pub(in crate::gateway) trait Stream:
    AsyncRead + AsyncWrite + Unpin + Send
{
}

impl<S: AsyncRead + AsyncWrite + Unpin + Send> Stream for S {}

/// A WebSocket subprotocol of IRCv3. It decides whether the server sends each line as a text
/// message or as a binary one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::gateway) enum Subprotocol {
    Text,
    Binary,
}

impl Subprotocol {
    pub(in crate::gateway) const ALL: [Self; 2] = [Self::Text, Self::Binary];

    /// The subprotocol's name in the `Sec-WebSocket-Protocol` header.
    pub(in crate::gateway) const fn name(self) -> &'static str {
        match self {
            Self::Text => "text.ircv3.net",
            Self::Binary => "binary.ircv3.net",
        }
    }
}

/// A connection to an IRC client.
pub(in crate::gateway) enum Transport {
    Stream(Box<dyn Stream>),
    /// Each message is one line, without its line ending.
    WebSocket(Box<WebSocketStream<Box<dyn Stream>>>, Subprotocol),
}

impl Transport {
    pub(super) fn stream(stream: impl Stream + 'static) -> Self {
        Self::Stream(Box::new(stream))
    }

    /// Wraps a connection whose WebSocket handshake is complete.
    pub(in crate::gateway) async fn websocket(
        stream: impl Stream + 'static,
        subprotocol: Subprotocol,
    ) -> Self {
        let config = WebSocketConfig::default()
            .read_buffer_size(WEBSOCKET_READ_BYTES)
            .write_buffer_size(WEBSOCKET_WRITE_BYTES)
            .max_message_size(Some(MESSAGE_BYTES_MAX))
            .max_frame_size(Some(MESSAGE_BYTES_MAX));
        let stream: Box<dyn Stream> = Box::new(stream);
        let socket = WebSocketStream::from_raw_socket(stream, Role::Server, Some(config)).await;
        Self::WebSocket(Box::new(socket), subprotocol)
    }

    /// Reads some bytes, or returns `None` if the connection has ended or failed. From a stream,
    /// the bytes may end in the middle of a line.
    pub(super) fn poll_read(&mut self, context: &mut Context<'_>) -> Poll<Option<Vec<u8>>> {
        match self {
            Self::Stream(stream) => {
                // The buffer is on the stack, so that an idle connection has none.
                let mut storage = [MaybeUninit::uninit(); READ_BYTES];
                let mut buffer = ReadBuf::uninit(&mut storage);
                let read = ready!(Pin::new(stream).poll_read(context, &mut buffer));
                let bytes = buffer.filled();
                let has_ended = read.is_err() || bytes.is_empty();
                Poll::Ready(if has_ended { None } else { Some(bytes.to_vec()) })
            }
            Self::WebSocket(socket, _) => loop {
                match ready!(socket.poll_next_unpin(context)) {
                    Some(Ok(line @ (Message::Text(_) | Message::Binary(_)))) => {
                        return Poll::Ready(Some([&line.into_data()[..], b"\r\n"].concat()));
                    }
                    // The library answers pings.
                    Some(Ok(Message::Ping(_) | Message::Pong(_) | Message::Frame(_))) => {}
                    Some(Ok(Message::Close(_)) | Err(_)) | None => return Poll::Ready(None),
                }
            },
        }
    }

    /// Writes and flushes `lines`, each of which must end with CRLF.
    pub(super) async fn write(&mut self, lines: &[u8]) -> io::Result<()> {
        match self {
            Self::Stream(stream) => {
                stream.write_all(lines).await?;
                stream.flush().await
            }
            Self::WebSocket(socket, subprotocol) => {
                // The box keeps this function's future small for the other kind of transport.
                let written = Box::pin(write_messages(socket, *subprotocol, lines)).await;
                written.map_err(io::Error::other)
            }
        }
    }

    /// Tells the client why it is not served, and closes the connection.
    pub(super) async fn refuse(mut self, reason: &str) {
        let mut line = Vec::new();
        IrcMessage::new("", "ERROR").text(reason).render(&mut line);
        // The client may be gone.
        let _ = timeout(CLOSE_LIMIT, self.write(&line)).await;
        self.close().await;
    }

    /// Closes the connection in the direction of the client. Later writes fail.
    pub(super) async fn end_output(&mut self) -> io::Result<()> {
        match self {
            Self::Stream(stream) => stream.shutdown().await,
            Self::WebSocket(socket, _) => socket.close().await.map_err(io::Error::other),
        }
    }

    /// Closes the connection without losing what was written.
    pub(super) async fn close(&mut self) {
        match self {
            Self::Stream(stream) => hang_up(stream).await,
            Self::WebSocket(socket, _) => {
                // The client may be gone.
                let _ = timeout(CLOSE_LIMIT, socket.close()).await;
                hang_up(socket.get_mut()).await;
            }
        }
    }
}

/// Sends each of `lines` as one WebSocket message, without its CRLF, and then flushes.
async fn write_messages(
    socket: &mut WebSocketStream<Box<dyn Stream>>,
    subprotocol: Subprotocol,
    lines: &[u8],
) -> Result<(), Error> {
    for line in String::from_utf8_lossy(lines).split_terminator("\r\n") {
        let message = match subprotocol {
            Subprotocol::Text => Message::text(line),
            Subprotocol::Binary => Message::binary(line.as_bytes().to_vec()),
        };
        socket.feed(message).await?;
    }
    socket.flush().await
}
