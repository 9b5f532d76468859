//! Creates and connects to `control.sock`, the Unix socket in the data folder on which a running
//! server takes the operator's commands.
//!
//! The socket is created under a temporary name, and gets its real name only once other users can't
//! access it. That also replaces a socket that a crashed server has left behind.
//!
//! A data folder's path may be too long for a socket address. The folder is then opened, and
//! reached through the short path `/proc/self/fd/N`.

use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{UnixListener as StdListener, UnixStream as StdStream};
use std::path::{Path, PathBuf};

use chatty_runtime::system::files;
use tokio::net::UnixListener;

/// The socket's file name in the data folder.
const NAME: &str = "control.sock";
/// What is appended to [`NAME`] while the socket is being created.
const TEMPORARY_SUFFIX: &str = ".new";
/// The longest socket path that is used directly, in bytes. A socket address holds at most 107.
const PATH_BYTES_MAX: usize = 100;

/// A path to the data folder that is short enough for a socket address. It is valid until this
/// value is dropped.
struct ShortFolderPath {
    path: PathBuf,
    /// The open folder, if `path` goes through its file descriptor.
    _descriptor: Option<File>,
}

impl ShortFolderPath {
    fn new(dir: &Path) -> io::Result<Self> {
        let longest_path_bytes =
            dir.as_os_str().len() + "/".len() + NAME.len() + TEMPORARY_SUFFIX.len();
        if longest_path_bytes <= PATH_BYTES_MAX {
            return Ok(Self { path: dir.to_owned(), _descriptor: None });
        }

        let descriptor = File::open(dir)?;
        let path = PathBuf::from(format!("/proc/self/fd/{}", descriptor.as_raw_fd()));
        Ok(Self { path, _descriptor: Some(descriptor) })
    }
}

/// The control socket of a running server. Dropping it removes the file.
pub(crate) struct Socket {
    listener: UnixListener,
    file: PathBuf,
}

impl Socket {
    /// Creates the socket in the data folder `dir`. Must be called inside a tokio runtime. The
    /// caller must hold the folder's lock, which proves that no server uses an existing socket.
    ///
    /// # Errors
    /// Any I/O error.
    pub(crate) fn bind(dir: &Path) -> io::Result<Self> {
        let folder = ShortFolderPath::new(dir)?;
        let temporary = folder.path.join(format!("{NAME}{TEMPORARY_SUFFIX}"));
        files::remove(&temporary)?;
        let listener = StdListener::bind(&temporary)?;
        listener.set_nonblocking(true)?;

        // Make the socket private before it gets its real name.
        fs::set_permissions(&temporary, fs::Permissions::from_mode(0o600))?;
        fs::rename(&temporary, folder.path.join(NAME))?;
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
    let folder = ShortFolderPath::new(dir)?;
    StdStream::connect(folder.path.join(NAME))
}
