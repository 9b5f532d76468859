//! Lets a command such as `restart` stop and start a server that `chatty-server serve` runs.
//!
//! If `serve` exited, its container would end, and the command with it. So `serve` stays and waits
//! while the command holds a [`Pause`]. The two processes coordinate through lock files in the
//! server's folder:
//!
//! 1. `serve` calls [`claim`], by which commands know that it runs this folder.
//! 2. A command calls [`Pause::begin`], which creates a locked pause file and stops the server.
//! 3. `serve` sees that file ([`is_requested`]), executes itself again, and blocks in [`wait`].
//! 4. The command drops its [`Pause`]. `serve` then deletes the file, and starts the server.

use std::fs::{self, File};
use std::io;
use std::io::Write as _;
use std::path::Path;
use std::time::{Duration, Instant};

use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use rustix::io::{FdFlags, fcntl_setfd};

use super::Address;
use super::Outcome;
use super::home::Home;

/// The file that `serve` keeps locked while it runs. It contains the address that `serve` was
/// given.
const SERVE_FILE: &str = "serve.lock";
/// The file that exists while a pause is requested. The command keeps it locked until `serve` may
/// go on.
const PAUSE_FILE: &str = "pause.lock";
/// How long a command waits for `serve` to notice the pause, if `serve` is setting the folder up.
const NOTICE_LIMIT: Duration = Duration::from_secs(20);
/// How long `serve` tries to lock [`SERVE_FILE`]. [`is_served`] also locks it, but only briefly.
const CLAIM_LIMIT: Duration = Duration::from_millis(200);

/// Whether `serve` runs the server in this folder.
pub(super) fn is_served(dir: &Path) -> bool {
    File::open(dir.join(SERVE_FILE)).is_ok_and(|file| file.try_lock_shared().is_err())
}

/// The address that `serve` was given, if it runs the server in this folder.
pub(super) fn served_address(home: &Home) -> Option<Address> {
    if !home.is_served {
        return None;
    }
    fs::read_to_string(home.dir.join(SERVE_FILE)).ok()?.parse().ok()
}

/// Marks the folder as run by `serve` until this process ends, even if the process executes itself
/// again. If another process already holds that mark, this leaves it alone and still succeeds.
pub(super) fn claim(home: &Home, address: &Address) -> Outcome {
    files::create_folder(&home.dir, Readable::ByOwner)?;
    let file = as_owner_of(&home.dir, || {
        File::options().create(true).append(true).open(home.dir.join(SERVE_FILE))
    })
    .map_err(|error| {
        let folder = home.dir.display();
        format!(
            "cannot write to {folder}: {error}; give it to this user with `chown -R {} {folder}`",
            rustix::process::geteuid().as_raw()
        )
    })?;

    if lock_within(&file, CLAIM_LIMIT) {
        file.set_len(0)?;
        // Ignore a failure, because a server with a full disk must still start.
        _ = write!(&file, "{address}");

        // Clear close-on-exec and never close the file, so that the lock lasts across `exec`.
        fcntl_setfd(&file, FdFlags::empty())?;
        std::mem::forget(file);
    }
    Ok(())
}

/// Whether a command has requested a pause that `serve` has not finished waiting for.
pub(super) fn is_requested(home: &Home) -> bool {
    home.dir.join(PAUSE_FILE).exists()
}

/// Waits until no command pauses the server, and then deletes the request.
pub(super) fn wait(home: &Home) -> Outcome {
    let path = home.dir.join(PAUSE_FILE);
    let Ok(file) = File::open(&path) else { return Ok(()) };
    // This blocks until the command has dropped its `Pause`, or has exited.
    file.lock_shared().map_err(FileError::new(&path, "deleting"))?;
    files::remove(&path).map_err(FileError::new(&path, "deleting"))?;
    Ok(())
}

/// Keeps `serve` from starting the server until this value is dropped. It holds the locked
/// [`PAUSE_FILE`], or `None` if `serve` doesn't run the folder.
#[must_use]
pub(super) struct Pause(#[expect(dead_code, reason = "it holds the lock")] Option<File>);

impl Pause {
    /// Requests a pause if `serve` runs this folder. In any case it calls `stop`, which must stop
    /// the server if it is running.
    pub(super) fn begin(home: &Home, stop: impl FnOnce() -> Outcome) -> Outcome<Self> {
        if !home.is_served {
            stop()?;
            return Ok(Self(None));
        }

        let path = home.dir.join(PAUSE_FILE);
        let create_locked = || -> io::Result<File> {
            // The file is locked before it gets its name, so `serve` never finds it unlocked.
            let temporary = tempfile::NamedTempFile::new_in(&home.dir)?;
            temporary.as_file().lock()?;
            Ok(temporary.persist(&path)?)
        };
        let file =
            as_owner_of(&home.dir, create_locked).map_err(FileError::new(&path, "writing"))?;
        if let Err(error) = stop() {
            // The server has not stopped, so withdraw the request.
            _ = fs::remove_file(&path);
            return Err(error);
        }

        // `serve` locks the folder while setting it up, and releases it once it notices the pause.
        // So getting that lock for a moment shows that `serve` is no longer writing there.
        if !lock_within(&File::open(&home.dir)?, NOTICE_LIMIT) {
            return Err("this server is joining its cluster; try again in a moment".into());
        }
        Ok(Self(Some(file)))
    }
}

/// Tries to lock the file exclusively for up to `limit`. Returns whether that succeeded.
fn lock_within(file: &File, limit: Duration) -> bool {
    let began = Instant::now();
    while file.try_lock().is_err() {
        if began.elapsed() > limit {
            return false;
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    true
}
