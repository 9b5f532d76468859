//! The types with which a caller gives a driver its own transport in place of QUIC and TCP. For
//! example, the benchmarks connect over WebSocket in this way.
//!
//! The caller passes a [`Door`] to `Driver::through`. For each dial, the driver calls that
//! function, awaits the [`Opening`] that it returns, and then exchanges frames over the
//! [`Streams`].

use std::pin::Pin;
use std::sync::Arc;

use tokio::io::{AsyncRead, AsyncWrite};

/// Both directions of a stream that carries frames, like a client's QUIC stream.
pub struct Streams {
    /// Data from the server.
    pub from: Box<dyn AsyncRead + Send + Unpin>,
    /// Data to the server. It need not be sent until the stream is flushed.
    pub to: Box<dyn AsyncWrite + Send + Unpin>,
}

/// A connection attempt in progress. Its error says why the attempt failed.
pub type Opening = Pin<Box<dyn Future<Output = Result<Streams, String>> + Send>>;

/// A custom transport: a function that starts connecting to the server at a given host:port. It is
/// unrelated to the protocol's `Door`, which is a room's join policy.
pub type Door = Arc<dyn Fn(String) -> Opening + Send + Sync>;
