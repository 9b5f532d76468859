//! Reserves ports for one test among concurrent ones. The tests of `chatty-server` also include
//! this file.

use std::fs::{File, OpenOptions};
use std::net::{TcpListener, UdpSocket};
use std::path::PathBuf;

/// The number of consecutive ports for one cluster. The second half is for IRC.
const BLOCK_SIZE: u16 = 20;
/// The first port. All are below the kernel's ephemeral range, which starts at 32768.
const FIRST: u16 = 20_000;
const BLOCKS: u16 = 600;

/// Free ports on 127.0.0.1 for ten servers and their gateways, reserved by a file lock. The lock is
/// released when the process exits, however it ends.
#[derive(Debug)]
pub struct Ports {
    base: u16,
    _lock: File,
}

impl Ports {
    /// Takes ports that no other test holds and no socket is bound to.
    ///
    /// # Panics
    /// If there are none.
    pub fn take() -> Self {
        let folder = lock_folder();
        let start = u16::try_from(std::process::id() % u32::from(BLOCKS)).unwrap_or(0);
        for row in 0..BLOCKS {
            let base = FIRST + (start + row) % BLOCKS * BLOCK_SIZE;
            let path = folder.join(base.to_string());
            let Ok(lock) = OpenOptions::new().create(true).append(true).open(path) else {
                continue;
            };
            let free = |port| {
                let at = ("127.0.0.1", port);
                UdpSocket::bind(at).is_ok() && TcpListener::bind(at).is_ok()
            };
            if lock.try_lock().is_ok() && (base..base + BLOCK_SIZE).all(free) {
                return Self { base, _lock: lock };
            }
        }
        panic!("no {BLOCK_SIZE} free ports in a row");
    }

    /// The first of them.
    pub fn base(&self) -> u16 {
        self.base
    }
}

/// The lock folder, shared by all tests of this user regardless of their temporary folder.
fn lock_folder() -> PathBuf {
    let folder = PathBuf::from(format!("/tmp/chatty-test-ports-{}", nix::unistd::getuid()));
    std::fs::create_dir_all(&folder).expect("a folder for locks");
    folder
}
