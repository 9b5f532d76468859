//! Keeps a backup from filling the volume that holds the server's data. The server accepts no
//! messages once the free space there falls below its reserve (`disk_reserve`).

use std::fs;
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::MetadataExt as _;

use super::Destination;
use crate::config::Config;

/// What the file system may need for a file beyond its bytes.
const FILE_OVERHEAD: u64 = 1 << 20;

/// A writer that fails before it would use the server's reserve.
pub(super) struct ReserveGuard<'a> {
    to: &'a mut dyn Write,
    config: &'a Config,
    /// Whether the backup goes to the volume of the data.
    is_same_volume: bool,
}

impl<'a> ReserveGuard<'a> {
    /// Wraps the writer of a backup of this server to `out`.
    pub(super) fn new(config: &'a Config, out: &Destination, to: &'a mut dyn Write) -> Self {
        let is_same_volume =
            fs::metadata(&config.data).is_ok_and(|data| out.volume() == Some(data.dev()));
        Self { to, config, is_same_volume }
    }

    fn has_space(&self) -> bool {
        // If the free space is unknown, let the write itself fail.
        let Ok(volume) = rustix::fs::statvfs(&self.config.data) else { return true };
        let free = volume.f_bavail.saturating_mul(volume.f_frsize);
        free >= self.config.disk_reserve.saturating_add(FILE_OVERHEAD)
    }
}

impl Write for ReserveGuard<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.is_same_volume && !self.has_space() {
            let reason = format!(
                "this volume is down to the {} MiB that the server keeps free; write the backup to another volume",
                self.config.disk_reserve >> 20
            );
            return Err(io::Error::new(ErrorKind::StorageFull, reason));
        }
        self.to.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.to.flush()
    }
}
