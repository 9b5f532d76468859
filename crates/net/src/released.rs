//! Keeps the former names of renamed methods working.
//!
//! Other programs can reach these methods through the released API of `chatty-client`, so the names
//! can't be removed. Each method only calls its successor, and is hidden from the documentation.

use std::net::SocketAddr;
use std::time::{Duration, SystemTime};

use crate::Endpoint;
use crate::pki::Validity;

#[doc(hidden)]
impl Endpoint {
    pub fn canary(&self, address: SocketAddr) -> std::io::Result<()> {
        self.probe(address)
    }
}

#[doc(hidden)]
impl Validity {
    pub const fn begins(self) -> SystemTime {
        self.not_before()
    }

    pub const fn ends(self) -> SystemTime {
        self.not_after()
    }

    pub fn left(self, now: SystemTime) -> Duration {
        self.remaining(now)
    }
}
