//! Access to the console, to systemd and to other hosts.

pub mod console;
pub mod hosts;
pub mod http_client;
pub(crate) mod memory;
pub mod systemd;
pub mod probe;
