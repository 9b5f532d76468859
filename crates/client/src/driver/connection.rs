//! A QUIC or TCP connection to a server, and the liveness signals that it gives besides complete
//! items.
//!
//! Over QUIC, every packet is acknowledged and a canary detects a dead process. Over TCP, killing
//! the process closes the connection, and any data transfer shows that the server is alive.

use std::io;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use bytes::Bytes;
use chatty_net::endpoint::canonical;
use chatty_net::frame::FrameError;
use chatty_net::sink::{FlushingSink, FrameSink};
use chatty_net::unreachable::Hints;
use chatty_net::{
    Connection, ConnectionError, Endpoint, FrameReader, FrameWriter, RawFrame, RecvStream,
    SendStream, tcp,
};
use chatty_protocol::client::{Conn, Input};
use tokio::io::{AsyncRead, AsyncWrite};

use super::custom_transport::Streams;

/// The idle time after which a canary byte is sent. With a 60 ms probe and a dial of about 10 ms,
/// an idle client of a killed server is reconnected within 200 ms.
const CANARY_INTERVAL: Duration = Duration::from_millis(110);

/// The stream from a server.
pub(super) type Incoming = Box<dyn AsyncRead + Send + Unpin>;

/// The stream to a server.
pub(super) enum Outgoing {
    Quic(SendStream),
    Tcp(tcp::Outgoing),
    /// A custom transport.
    Custom(FlushingSink<Box<dyn AsyncWrite + Send + Unpin>>),
}

impl FrameSink for Outgoing {
    type Error = io::Error;

    async fn write_some(&mut self, bytes: &mut Bytes) -> io::Result<()> {
        match self {
            Self::Quic(stream) => Ok(stream.write_some(bytes).await?),
            Self::Tcp(stream) => stream.write_some(bytes).await,
            Self::Custom(stream) => stream.write_some(bytes).await,
        }
    }
}

/// An open connection to a server.
pub(super) struct ServerConnection {
    pub(super) conn: Conn,
    pub(super) reader: FrameReader<Incoming>,
    pub(super) writer: FrameWriter<Outgoing>,
    pub(super) transport: LinkTransport,
}

/// The transport of a connection.
pub(super) enum LinkTransport {
    Quic(Quic),
    Tcp(Tcp),
}

/// A connection over QUIC.
pub(super) struct Quic {
    pub(super) connection: Connection,
    endpoint: Endpoint,
    hints: Hints,
    addr: SocketAddr,
    canary_at: Instant,
    /// The round-trip estimate at the last check.
    rtt: Duration,
    /// The round trip of the handshake. More than one canary in that time would gain little.
    shortest_rtt: Duration,
}

impl Quic {
    pub(super) fn new(endpoint: Endpoint, addr: SocketAddr, connection: Connection) -> Self {
        Self {
            hints: endpoint.hints(),
            canary_at: Instant::now() + CANARY_INTERVAL,
            rtt: connection.rtt(),
            shortest_rtt: connection.min_rtt(),
            connection,
            endpoint,
            addr,
        }
    }

    /// Whether one of our packets was acknowledged since the last check. Only an acknowledgement
    /// changes the estimate, and it bypasses the server's queues.
    fn was_acknowledged(&mut self) -> bool {
        let rtt = self.connection.rtt();
        std::mem::replace(&mut self.rtt, rtt) != rtt
    }
}

/// A connection over TCP or a similar transport.
pub(super) struct Tcp {
    /// The dialled host:port. `None` for a custom transport, which is never upgraded to QUIC.
    pub(super) addr: Option<String>,
    /// How many bytes of a partial frame had arrived at the last check.
    begun: usize,
    /// How many bytes had been sent at the last check, if more were waiting.
    stuck_at: Option<u64>,
}

impl LinkTransport {
    pub(super) fn canary_at(&self) -> Option<Instant> {
        match self {
            Self::Quic(quic) => Some(quic.canary_at),
            Self::Tcp(_) => None,
        }
    }

    /// Delays the next canary, because other data was sent or received.
    pub(super) fn postpone_canary(&mut self) {
        if let Self::Quic(quic) = self {
            quic.canary_at = Instant::now() + CANARY_INTERVAL.max(quic.shortest_rtt);
        }
    }

    pub(super) fn send_canary(&mut self) {
        self.postpone_canary();
        if let Self::Quic(quic) = self {
            // A full socket buffer means that other packets are in flight, and they serve as
            // canaries.
            let _ = quic.endpoint.probe_unless_recent(quic.addr, CANARY_INTERVAL / 2);
        }
    }

    /// Waits until the kernel reports that the server's port is closed. Cancel-safe.
    pub(super) async fn hint(&mut self) {
        if let Self::Quic(quic) = self {
            while let Some(addr) = quic.hints.next().await {
                if canonical(addr) == canonical(quic.addr) {
                    return;
                }
            }
        }
        std::future::pending().await
    }
}

impl ServerConnection {
    pub(super) fn over_quic(conn: Conn, quic: Quic, streams: (SendStream, RecvStream)) -> Self {
        let (to, from) = streams;
        Self {
            conn,
            reader: FrameReader::new(Box::new(from)),
            writer: FrameWriter::new(Outgoing::Quic(to)),
            transport: LinkTransport::Quic(quic),
        }
    }

    pub(super) fn over_tcp(
        conn: Conn,
        addr: String,
        from: tcp::Incoming,
        to: tcp::Outgoing,
    ) -> Self {
        Self {
            conn,
            reader: FrameReader::new(Box::new(from)),
            writer: FrameWriter::new(Outgoing::Tcp(to)),
            transport: LinkTransport::Tcp(Tcp { addr: Some(addr), begun: 0, stuck_at: None }),
        }
    }

    pub(super) fn over_custom(conn: Conn, Streams { from, to }: Streams) -> Self {
        Self {
            conn,
            reader: FrameReader::new(from),
            writer: FrameWriter::new(Outgoing::Custom(FlushingSink::new(to))),
            transport: LinkTransport::Tcp(Tcp { addr: None, begun: 0, stuck_at: None }),
        }
    }

    /// Any evidence since the last check that the server is alive, other than complete items.
    pub(super) fn sign_of_life(&mut self) -> Option<Input> {
        let conn = self.conn;
        match &mut self.transport {
            LinkTransport::Quic(quic) => {
                quic.was_acknowledged().then_some(Input::Acknowledged(conn))
            }
            LinkTransport::Tcp(tcp) => {
                let begun = self.reader.buffered();
                let has_come = std::mem::replace(&mut tcp.begun, begun) != begun;
                let left = match self.writer.sink() {
                    Outgoing::Tcp(stream) => stream.chunks_flushed(),
                    Outgoing::Custom(stream) => stream.chunks_flushed(),
                    Outgoing::Quic(_) => 0,
                };

                // The kernel accepts data while it has buffer space, even if the peer is dead. But
                // if blocked data has since been sent, the peer must have received what came before
                // it.
                let stuck_at = (self.writer.waiting() > 0).then_some(left);
                let before = std::mem::replace(&mut tcp.stuck_at, stuck_at);
                let has_left = before.is_some_and(|before| before != left);
                if has_come {
                    Some(Input::Heard(conn))
                } else {
                    has_left.then_some(Input::Acknowledged(conn))
                }
            }
        }
    }

    /// Describes why the connection ended.
    pub(super) fn describe_close(&self, last: Result<Option<RawFrame>, FrameError>) -> String {
        let reason = match &self.transport {
            LinkTransport::Quic(quic) => quic.connection.close_reason(),
            LinkTransport::Tcp(_) => None,
        };
        match (reason, last) {
            (Some(ConnectionError::TimedOut), _) => "the server stopped responding".into(),
            (Some(reason), Err(_)) => reason.to_string(),
            // The connection was not closed cleanly.
            (None, Err(FrameError::Io(error))) if error.kind() == io::ErrorKind::UnexpectedEof => {
                "the connection was closed".into()
            }
            (None, Err(error)) => error.to_string(),
            (_, Ok(_)) => "the server ended the session".into(),
        }
    }

    /// Closes the connection. Over QUIC the close frame takes a while to send, so the endpoint is
    /// returned to wait on.
    pub(super) fn close(self, reason: &str) -> Option<Endpoint> {
        let Self { transport, writer, .. } = self;
        match transport {
            LinkTransport::Quic(quic) => {
                quic.connection.close(0u32.into(), reason.as_bytes());
                Some(quic.endpoint)
            }
            LinkTransport::Tcp(_) => {
                match writer.into_stream() {
                    Outgoing::Tcp(stream) => stream.shutdown(),
                    Outgoing::Custom(stream) => stream.shutdown(),
                    Outgoing::Quic(_) => {}
                }
                None
            }
        }
    }
}
