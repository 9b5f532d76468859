//! The transport: opaque frames over QUIC, and the certificates that identify servers. Clients can
//! also use TCP on networks that block UDP.
//!
//! - [`pki`]: the cluster's certificate authority, server certificates and fingerprints.
//! - [`endpoint`]: a UDP socket that accepts and dials, and authenticates servers by certificate.
//! - [`unreachable`](mod@unreachable): ICMP "port unreachable" hints that a server died.
//! - [`frame`]: batched reading and writing of frames (length, kind, body).
//! - [`sink`]: the trait for streams that frames are written to.
//! - [`tcp`]: the client's fallback over TCP and TLS.
//! - [`link`]: the streams between two servers, one for each class and direction.
//! - [`transfer`]: the streams that carry files.
//!
//! Apart from file transfers, this crate does not know the protocol. `chatty-protocol` and the caller interpret frame kinds and
//! handle invalid bodies.

#[doc(hidden)]
pub mod build_profile;
pub mod pki;
mod tls;

pub mod unreachable;

mod resolve;

pub mod endpoint;

pub mod media;

pub mod sink;

pub mod frame;

pub mod tcp;

pub mod link;

pub mod transfer;

mod released;

pub use endpoint::{Accepted, DialError, Endpoint, ServerEndpointConfig};
pub use frame::{FrameReader, FrameWriter, RawFrame};
pub use pki::{Authority, Credentials, Fingerprint, Identity};
pub use quinn::{Connection, ConnectionError, RecvStream, SendStream};
pub use resolve::is_address;
pub use tls::{CredentialsError, Trust, check_validity};
#[doc(hidden)]
pub use unreachable as hint;
