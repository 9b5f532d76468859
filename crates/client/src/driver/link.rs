//! A connection to a server, over QUIC or TCP, and what it tells of the server beside whole items.
//!
//! Over QUIC every packet is acknowledged, and a canary finds out whether the process is there. Over TCP a
//! killed process ends the connection by itself; that the server lives is seen by what moves.

use std::io;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use bytes::Bytes;
use chatty_core::client::{Conn, Input};
use chatty_net::endpoint::canonical;
use chatty_net::frame::FrameError;
use chatty_net::hint::Hints;
use chatty_net::outlet::{Flushed, Outlet};
use chatty_net::{
    Connection, ConnectionError, Endpoint, FrameReader, FrameWriter, RawFrame, RecvStream,
    SendStream, tcp,
};
use tokio::io::{AsyncRead, AsyncWrite};

use super::door::Streams;

/// Silence on both sides after which a byte is sent. With the probe of 60 ms and a dial of some ten,
/// an idle client of a killed server is talking again within 200 ms.
const CANARY_EVERY: Duration = Duration::from_millis(110);

/// What a server sends.
pub(super) type Incoming = Box<dyn AsyncRead + Send + Unpin>;

/// What goes to a server.
pub(super) enum Outgoing {
    Quic(SendStream),
    Tcp(tcp::Outgoing),
    /// By a door of the program's own.
    Own(Flushed<Box<dyn AsyncWrite + Send + Unpin>>),
}

impl Outlet for Outgoing {
    type Error = io::Error;

    async fn pass(&mut self, bytes: &mut Bytes) -> io::Result<()> {
        match self {
            Self::Quic(stream) => Ok(stream.pass(bytes).await?),
            Self::Tcp(stream) => stream.pass(bytes).await,
            Self::Own(stream) => stream.pass(bytes).await,
        }
    }
}

/// See the module.
pub(super) struct Link {
    pub(super) conn: Conn,
    pub(super) reader: FrameReader<Incoming>,
    pub(super) writer: FrameWriter<Outgoing>,
    pub(super) way: Way,
}

/// Which way a connection goes.
pub(super) enum Way {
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
    /// The round trip as it was estimated when it was last looked at.
    rtt: Duration,
}

impl Quic {
    pub(super) fn new(endpoint: Endpoint, addr: SocketAddr, connection: Connection) -> Self {
        Self {
            hints: endpoint.hints(),
            canary_at: Instant::now() + CANARY_EVERY,
            rtt: connection.rtt(),
            connection,
            endpoint,
            addr,
        }
    }

    /// Whether a packet of ours was acknowledged since the last look: only that changes the estimate,
    /// and it needs none of the server's queues.
    fn was_acknowledged(&mut self) -> bool {
        let rtt = self.connection.rtt();
        std::mem::replace(&mut self.rtt, rtt) != rtt
    }
}

/// A connection over TCP, or over something like it.
pub(super) struct Tcp {
    /// host:port, as it was dialled; `None` by a door of the program's own, from which nobody goes back to QUIC.
    pub(super) addr: Option<String>,
    /// Bytes of a frame that had come when it was last looked at.
    begun: usize,
    /// How much had left then, if more had to wait.
    stuck_at: Option<u64>,
}

impl Way {
    pub(super) fn canary_at(&self) -> Option<Instant> {
        match self {
            Self::Quic(quic) => Some(quic.canary_at),
            Self::Tcp(_) => None,
        }
    }

    /// Something else was sent or has come: no canary is needed for now.
    pub(super) fn put_canary_off(&mut self) {
        if let Self::Quic(quic) = self {
            quic.canary_at = Instant::now() + CANARY_EVERY;
        }
    }

    pub(super) fn send_canary(&mut self) {
        self.put_canary_off();
        if let Self::Quic(quic) = self {
            // A full socket buffer means that other packets are under way: they do as well.
            let _ = quic.endpoint.canary(quic.addr);
        }
    }

    /// Waits until the kernel says that nothing listens there any more. Cancelling loses nothing.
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

impl Link {
    pub(super) fn over_quic(conn: Conn, quic: Quic, streams: (SendStream, RecvStream)) -> Self {
        let (to, from) = streams;
        Self {
            conn,
            reader: FrameReader::new(Box::new(from)),
            writer: FrameWriter::new(Outgoing::Quic(to)),
            way: Way::Quic(quic),
        }
    }

    pub(super) fn over_tcp(
        conn: Conn,
        addr: String,
        (from, to): (tcp::Incoming, tcp::Outgoing),
    ) -> Self {
        Self {
            conn,
            reader: FrameReader::new(Box::new(from)),
            writer: FrameWriter::new(Outgoing::Tcp(to)),
            way: Way::Tcp(Tcp { addr: Some(addr), begun: 0, stuck_at: None }),
        }
    }

    pub(super) fn by_door(conn: Conn, Streams { from, to }: Streams) -> Self {
        Self {
            conn,
            reader: FrameReader::new(from),
            writer: FrameWriter::new(Outgoing::Own(Flushed::new(to))),
            way: Way::Tcp(Tcp { addr: None, begun: 0, stuck_at: None }),
        }
    }

    /// What has shown since the last look that the server is there, beside whole items.
    pub(super) fn sign_of_life(&mut self) -> Option<Input> {
        let conn = self.conn;
        match &mut self.way {
            Way::Quic(quic) => quic.was_acknowledged().then_some(Input::Acknowledged(conn)),
            Way::Tcp(tcp) => {
                let begun = self.reader.begun();
                let has_come = std::mem::replace(&mut tcp.begun, begun) != begun;
                let left = match self.writer.outlet() {
                    Outgoing::Tcp(stream) => stream.passed(),
                    Outgoing::Own(stream) => stream.passed(),
                    Outgoing::Quic(_) => 0,
                };
                // The system takes what it has room for whether anybody is there or not. Where something had
                // to wait and has left, the other side has taken what was before it.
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

    /// Why nothing more comes, in words.
    pub(super) fn end_in_words(&self, last: Result<Option<RawFrame>, FrameError>) -> String {
        let reason = match &self.way {
            Way::Quic(quic) => quic.connection.close_reason(),
            Way::Tcp(_) => None,
        };
        match (reason, last) {
            (Some(ConnectionError::TimedOut), _) => "the server stopped responding".into(),
            (Some(reason), Err(_)) => reason.to_string(),
            // Without a goodbye.
            (None, Err(FrameError::Io(error))) if error.kind() == io::ErrorKind::UnexpectedEof => {
                "the connection was closed".into()
            }
            (None, Err(error)) => error.to_string(),
            (_, Ok(_)) => "the server ended the session".into(),
        }
    }

    /// Says goodbye. Over QUIC it takes a while to leave: the endpoint knows when it has.
    pub(super) fn close(self, why: &str) -> Option<Endpoint> {
        let Self { way, writer, .. } = self;
        match way {
            Way::Quic(quic) => {
                quic.connection.close(0u32.into(), why.as_bytes());
                Some(quic.endpoint)
            }
            Way::Tcp(_) => {
                match writer.into_stream() {
                    Outgoing::Tcp(stream) => stream.end(),
                    Outgoing::Own(stream) => stream.end(),
                    Outgoing::Quic(_) => {}
                }
                None
            }
        }
    }
}
