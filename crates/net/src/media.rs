//! Shares a server's UDP port and its links with calls. QUIC always sets the second bit of its first byte, and STUN,
//! DTLS and RTP never do (RFC 9443).

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use quinn::Connection;

use crate::unreachable::HintSocket;

pub use crate::endpoint::DATAGRAM_BUFFER_BYTES;
pub use crate::unreachable::Datagram;

/// The unidirectional streams that a link's peer can have open, most of them for video.
const STREAMS_MAX: u32 = 40;

/// The side of an endpoint's socket that is not QUIC.
#[derive(Clone, Debug)]
pub struct MediaSocket(Arc<HintSocket>);

impl crate::Endpoint {
    /// The side of its socket that is not QUIC.
    pub fn media_socket(&self) -> MediaSocket {
        MediaSocket(self.socket())
    }
}

impl MediaSocket {
    /// Sets what receives the datagrams. It must not block. Only the first call has an effect.
    pub fn on_datagram(&self, receive: impl Fn(Datagram) + Send + Sync + 'static) {
        self.0.divert_media(Box::new(receive));
    }

    /// Sends a datagram from this local address, or drops it if the socket's buffer is full.
    pub fn send(&self, to: SocketAddr, from: Option<IpAddr>, bytes: &[u8]) {
        let _ = self.0.send_to(to, from, bytes);
    }
}

/// Lets a link's peer open streams for video.
pub fn allow_video_streams(connection: &Connection) {
    connection.set_max_concurrent_uni_streams(STREAMS_MAX.into());
}
