//! Client sessions and file transfers, whatever their transport, and clients over QUIC. A gateway
//! decodes requests and encodes items, and makes no decisions.

pub mod address_limit;
pub mod chunks;
pub mod guests;
pub mod local;
pub(crate) mod quic;
pub mod sessions;
mod transfers;

pub use sessions::Sessions;
pub use transfers::Transfers;
