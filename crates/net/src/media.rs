//! Lets voice and video calls use a server's UDP port, and its links to other servers.
//!
//! The *media* of a call takes two paths, both of which the crate `chatty-media` uses:
//!
//! - Between a participant and a server, it consists of STUN, DTLS and RTP datagrams on the same
//!   port as QUIC. [`MediaSocket`] sends and receives those. The first byte tells them apart: QUIC
//!   always sets its second highest bit, and the others never do (RFC 9443).
//! - Between two servers, it travels on their QUIC connection, the *link*. Video needs extra
//!   streams there: see [`allow_video_streams`].

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use quinn::Connection;

use crate::unreachable::HintSocket;

pub use crate::endpoint::DATAGRAM_BUFFER_BYTES;
pub use crate::unreachable::Datagram;

/// How many unidirectional streams the other server of a link can have open. Most are for video.
const UNIDIRECTIONAL_STREAMS_MAX: u32 = 40;

/// A handle to an endpoint's UDP socket that sends and receives the datagrams that are not QUIC.
#[derive(Clone, Debug)]
pub struct MediaSocket(Arc<HintSocket>);

impl crate::Endpoint {
    /// Returns a handle through which calls can use this endpoint's UDP socket.
    pub fn media_socket(&self) -> MediaSocket {
        MediaSocket(self.socket())
    }
}

impl MediaSocket {
    /// Registers the callback that gets each incoming datagram that is not QUIC. The callback must
    /// not block. Only the first registration has an effect.
    pub fn on_datagram(&self, receive: impl Fn(Datagram) + Send + Sync + 'static) {
        self.0.divert_media(Box::new(receive));
    }

    /// Sends a datagram to `to`, or drops it if the socket's buffer is full. `from` is the local
    /// address to send from. If that is `None`, the system chooses one.
    pub fn send(&self, to: SocketAddr, from: Option<IpAddr>, bytes: &[u8]) {
        let _ = self.0.send_to(to, from, bytes);
    }
}

/// Raises the stream limit of a link, so that the other server can open streams for video.
pub fn allow_video_streams(connection: &Connection) {
    connection.set_max_concurrent_uni_streams(UNIDIRECTIONAL_STREAMS_MAX.into());
}
