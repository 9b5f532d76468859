//! The wire formats between servers, and between a server and its clients. Their meaning is decided
//! elsewhere.

pub mod codec;
pub mod framing;
pub mod frame;
pub mod membership;
pub mod session;
pub mod transfer;

pub use codec::{DecodeError, FRAME_BYTES_MAX, Raw, Wire};
pub(crate) use codec::{Payload, wire};
