//! Keeps a backup from filling the volume that holds the server's data. The server accepts no
//! messages once the free space there falls below its reserve (`disk_reserve`).

use std::fs;
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::MetadataExt as _;

use super::Destination;
use crate::config::Config;

/// A margin for what the file system may need beyond a file's contents, in bytes.
const FILE_OVERHEAD: u64 = 1 << 20;

/// A writer that fails before it would use the server's reserve.
pub(super) struct ReserveGuard<'a> {
    inner: &'a mut dyn Write,
    config: &'a Config,
    /// Whether the backup is written to the volume of the data folder. If not, nothing is checked.
    is_same_volume: bool,
}

impl<'a> ReserveGuard<'a> {
    /// Wraps `inner`, which writes a backup to `destination`. `config` is that of the server that
    /// is backed up.
    pub(super) fn new(
        config: &'a Config,
        destination: &Destination,
        inner: &'a mut dyn Write,
    ) -> Self {
        let is_same_volume = fs::metadata(&config.data)
            .is_ok_and(|data_folder| destination.volume() == Some(data_folder.dev()));
        Self { inner, config, is_same_volume }
    }

    /// Whether the volume of the data folder still has the reserve and the margin free.
    fn has_space(&self) -> bool {
        // If the free space is unknown, let the write itself fail.
        let Ok(volume) = rustix::fs::statvfs(&self.config.data) else { return true };

        // The number of blocks that an unprivileged user can fill, times the size of a block.
        let free_bytes = volume.f_bavail.saturating_mul(volume.f_frsize);
        free_bytes >= self.config.disk_reserve.saturating_add(FILE_OVERHEAD)
    }
}

impl Write for ReserveGuard<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.is_same_volume && !self.has_space() {
            let reserve_mib = self.config.disk_reserve >> 20;
            let reason = format!(
                "this volume is down to the {reserve_mib} MiB that the server keeps free; write \
                 the backup to another volume"
            );
            return Err(io::Error::new(ErrorKind::StorageFull, reason));
        }
        self.inner.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}
