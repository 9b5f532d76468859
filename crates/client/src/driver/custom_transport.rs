//! Custom transports that replace QUIC and TCP, for benchmarks.

use std::pin::Pin;
use std::sync::Arc;

use tokio::io::{AsyncRead, AsyncWrite};

/// Both directions of a stream that carries frames, like a client's QUIC stream.
pub struct Streams {
    /// Data from the server.
    pub from: Box<dyn AsyncRead + Send + Unpin>,
    /// Data to the server, sent when flushed.
    pub to: Box<dyn AsyncWrite + Send + Unpin>,
}

/// A pending connection attempt.
pub type Opening = Pin<Box<dyn Future<Output = Result<Streams, String>> + Send>>;

/// A custom transport: opens a connection to the server at host:port.
pub type Door = Arc<dyn Fn(String) -> Opening + Send + Sync>;
