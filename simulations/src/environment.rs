//! The simulated network, disks and randomness.

pub(crate) mod bit_rot;
pub(crate) mod client_connections;
pub mod disk;
pub(crate) mod randomness;
pub(crate) mod server_links;
