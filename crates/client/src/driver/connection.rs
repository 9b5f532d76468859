//! An open connection to a server, over QUIC, TCP or a custom transport.
//!
//! Besides frames, a connection gives the driver early evidence of whether the server is alive.
//! That lets the client leave a dead server quickly, and stay with one that is merely slow.
//!
//! - Over QUIC, the server's process acknowledges every packet. An idle client also sends a
//!   one-byte packet, the *canary*. If the process has died, its kernel answers that the port is
//!   closed.
//! - Over TCP, the death of the process closes the connection. Any progress in receiving, or in
//!   sending data that was blocked, shows that the server is alive.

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

/// The idle time after which a canary is sent. When it finds the port closed, the client gives the
/// server 60 ms to answer, and then dials another in about 10 ms. So an idle client of a killed
/// server is reconnected within 200 ms.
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
    /// The number by which the state machine knows this connection.
    pub(super) conn: Conn,
    pub(super) reader: FrameReader<Incoming>,
    pub(super) writer: FrameWriter<Outgoing>,
    pub(super) transport: Transport,
}

/// The part of a connection's state that depends on its transport.
pub(super) enum Transport {
    Quic(Quic),
    /// TCP, or a custom transport.
    Tcp(Tcp),
}

/// A connection over QUIC.
pub(super) struct Quic {
    pub(super) connection: Connection,
    endpoint: Endpoint,
    /// The addresses that the kernel reports as unreachable from `endpoint`.
    hints: Hints,
    /// The server's address.
    addr: SocketAddr,
    /// When the next canary is due.
    canary_at: Instant,
    /// The estimate of the round-trip time at the last check for a sign of life.
    last_rtt: Duration,
    /// The round-trip time of the handshake. Canaries are sent no more often than this, because
    /// more than one for each round trip would gain little.
    shortest_rtt: Duration,
}

impl Quic {
    pub(super) fn new(endpoint: Endpoint, addr: SocketAddr, connection: Connection) -> Self {
        Self {
            hints: endpoint.hints(),
            canary_at: Instant::now() + CANARY_INTERVAL,
            last_rtt: connection.rtt(),
            shortest_rtt: connection.min_rtt(),
            connection,
            endpoint,
            addr,
        }
    }

    /// Returns whether the server has acknowledged a packet since the last call. That shows in the
    /// estimate of the round-trip time, which only an acknowledgement changes. Unlike a response,
    /// an acknowledgement doesn't wait in the server's queues.
    fn take_acknowledgement(&mut self) -> bool {
        let rtt = self.connection.rtt();
        let has_changed = rtt != self.last_rtt;
        self.last_rtt = rtt;
        has_changed
    }
}

/// A connection over TCP or a custom transport.
pub(super) struct Tcp {
    /// The dialled host:port. `None` for a custom transport, which is never upgraded to QUIC.
    pub(super) addr: Option<String>,
    /// How many bytes of an incomplete frame had arrived at the last check for a sign of life.
    partial_frame_bytes: usize,
    /// How many chunks the kernel had accepted for sending at that check. `None` unless more data
    /// was waiting then.
    chunks_when_blocked: Option<u64>,
}

impl Tcp {
    fn new(addr: Option<String>) -> Self {
        Self { addr, partial_frame_bytes: 0, chunks_when_blocked: None }
    }
}

impl Transport {
    /// When the next canary is due. `None` if the transport needs no canaries.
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

    /// Sends a canary, and schedules the next one.
    pub(super) fn send_canary(&mut self) {
        self.postpone_canary();
        if let Self::Quic(quic) = self {
            // Clients that share an endpoint need only one canary between them, so none is sent if
            // another client has just sent one. An error is ignored: a full socket buffer means
            // that other packets are in flight, and they serve as canaries.
            let _ = quic.endpoint.probe_unless_recent(quic.addr, CANARY_INTERVAL / 2);
        }
    }

    /// Waits until the kernel reports that the server's port is closed. Over TCP, this waits
    /// forever. Cancel-safe.
    pub(super) async fn port_closed(&mut self) {
        if let Self::Quic(quic) = self {
            while let Some(addr) = quic.hints.next().await {
                // An IPv4 address may be in its IPv6-mapped form.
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
            transport: Transport::Quic(quic),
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
            transport: Transport::Tcp(Tcp::new(Some(addr))),
        }
    }

    pub(super) fn over_custom(conn: Conn, Streams { from, to }: Streams) -> Self {
        Self {
            conn,
            reader: FrameReader::new(from),
            writer: FrameWriter::new(Outgoing::Custom(FlushingSink::new(to))),
            transport: Transport::Tcp(Tcp::new(None)),
        }
    }

    /// Returns any evidence since the last call that the server is alive, other than complete
    /// items. It is `Heard` if data has arrived, and `Acknowledged` if the server has received
    /// data.
    pub(super) fn take_sign_of_life(&mut self) -> Option<Input> {
        let conn = self.conn;
        let tcp = match &mut self.transport {
            Transport::Quic(quic) => {
                return quic.take_acknowledgement().then_some(Input::Acknowledged(conn));
            }
            Transport::Tcp(tcp) => tcp,
        };

        let partial_frame_bytes = self.reader.buffered();
        let has_data_arrived = partial_frame_bytes != tcp.partial_frame_bytes;
        tcp.partial_frame_bytes = partial_frame_bytes;

        let chunks = match self.writer.sink() {
            Outgoing::Tcp(stream) => stream.chunks_flushed(),
            Outgoing::Custom(stream) => stream.chunks_flushed(),
            // This doesn't occur with `Transport::Tcp`.
            Outgoing::Quic(_) => 0,
        };

        // Sending alone proves nothing, because the kernel accepts data while it has buffer space,
        // even if the server is dead. But if data that was blocked has since been accepted, the
        // server must have received what came before it.
        let was_blocked_data_sent = tcp.chunks_when_blocked.is_some_and(|before| before != chunks);
        let is_blocked = self.writer.waiting() > 0;
        tcp.chunks_when_blocked = is_blocked.then_some(chunks);

        if has_data_arrived {
            Some(Input::Heard(conn))
        } else if was_blocked_data_sent {
            Some(Input::Acknowledged(conn))
        } else {
            None
        }
    }

    /// Describes why the connection ended. `last_read` is the result of the read that found it
    /// ended.
    pub(super) fn describe_close(&self, last_read: Result<Option<RawFrame>, FrameError>) -> String {
        let quic_reason = match &self.transport {
            Transport::Quic(quic) => quic.connection.close_reason(),
            Transport::Tcp(_) => None,
        };
        match (quic_reason, last_read) {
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
            Transport::Quic(quic) => {
                let error_code = 0u32;
                quic.connection.close(error_code.into(), reason.as_bytes());
                Some(quic.endpoint)
            }
            Transport::Tcp(_) => {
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
