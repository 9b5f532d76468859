//! The control socket's file: private from creation, usable at any path length, and never stale.

use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{UnixListener as StdListener, UnixStream as StdStream};
use std::path::{Path, PathBuf};

use chatty_runtime::system::files;
use tokio::net::UnixListener;

/// In the data folder.
const NAME: &str = "control.sock";
/// A socket address holds at most 107 bytes. Paths of this length or more go through the folder's
/// file descriptor.
const PATH_BYTES_MAX: usize = 100;

/// A folder, and a path to it that is short enough for a socket's address.
struct Folder {
    path: PathBuf,
    // The path may go through this descriptor.
    _open: Option<File>,
}

impl Folder {
    fn of(dir: &Path) -> io::Result<Self> {
        if dir.as_os_str().len() + "/".len() + NAME.len() + ".new".len() <= PATH_BYTES_MAX {
            return Ok(Self { path: dir.to_owned(), _open: None });
        }
        let open = File::open(dir)?;
        let path = PathBuf::from(format!("/proc/self/fd/{}", open.as_raw_fd()));
        Ok(Self { path, _open: Some(open) })
    }
}

/// The control socket of a running server. Dropping it removes the file.
pub(crate) struct Socket {
    listener: UnixListener,
    file: PathBuf,
}

impl Socket {
    /// Creates the socket. The caller holds the data folder's lock, so any existing socket is
    /// stale. Must be called inside a tokio runtime.
    ///
    /// # Errors
    /// Any I/O error.
    pub(crate) fn bind(dir: &Path) -> io::Result<Self> {
        let folder = Folder::of(dir)?;
        let new = folder.path.join(format!("{NAME}.new"));
        files::remove(&new)?;
        let listener = StdListener::bind(&new)?;
        listener.set_nonblocking(true)?;

        // Rename it into place only once it is private. That also replaces a stale socket.
        fs::set_permissions(&new, fs::Permissions::from_mode(0o600))?;
        fs::rename(&new, folder.path.join(NAME))?;
        Ok(Self { listener: UnixListener::from_std(listener)?, file: dir.join(NAME) })
    }

    pub(crate) fn listener(&self) -> &UnixListener {
        &self.listener
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        // If this fails, the next start replaces the file.
        let _ = fs::remove_file(&self.file);
    }
}

/// Connects to the server that uses a data folder.
pub(super) fn connect(dir: &Path) -> io::Result<StdStream> {
    StdStream::connect(Folder::of(dir)?.path.join(NAME))
}
