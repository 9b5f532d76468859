//! Lets a command stop and start a server that `serve` runs. In a container, the command would end with that process, so
//! `serve` stays and waits.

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

/// Locked for as long as `serve` runs. It contains the address that `serve` was given.
const SERVE_FILE: &str = "serve.lock";
/// It exists if `serve` has to start over, and is locked until it may.
const PAUSE_FILE: &str = "pause.lock";
/// How long `serve` has to notice a pause while it sets the folder up, or to get its own lock.
const NOTICE_LIMIT: Duration = Duration::from_secs(20);
const CLAIM_LIMIT: Duration = Duration::from_millis(200);

/// Whether `serve` runs the server in this folder.
pub(super) fn is_served(dir: &Path) -> bool {
    File::open(dir.join(SERVE_FILE)).is_ok_and(|file| file.try_lock_shared().is_err())
}

pub(super) fn served_address(home: &Home) -> Option<Address> {
    fs::read_to_string(home.dir.join(SERVE_FILE)).ok().filter(|_| home.is_served)?.parse().ok()
}

/// Marks the folder as served until this process ends, even if it executes itself again.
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
        // A server with a full disk must still start.
        _ = write!(&file, "{address}");
        fcntl_setfd(&file, FdFlags::empty())?;
        std::mem::forget(file);
    }
    Ok(())
}

/// Whether a command wants `serve` to start over.
pub(super) fn is_requested(home: &Home) -> bool {
    home.dir.join(PAUSE_FILE).exists()
}

/// Waits until no command pauses the server.
pub(super) fn wait(home: &Home) -> Outcome {
    let path = home.dir.join(PAUSE_FILE);
    let Ok(file) = File::open(&path) else { return Ok(()) };
    Ok(file
        .lock_shared()
        .and_then(|()| files::remove(&path))
        .map_err(FileError::new(&path, "deleting"))?)
}

/// Keeps `serve` from starting the server until it is dropped.
#[must_use]
pub(super) struct Pause(#[expect(dead_code, reason = "it holds the lock")] Option<File>);

impl Pause {
    /// `stop` stops the server, if it runs.
    pub(super) fn begin(home: &Home, stop: impl FnOnce() -> Outcome) -> Outcome<Self> {
        if !home.is_served {
            return stop().map(|()| Self(None));
        }

        let path = home.dir.join(PAUSE_FILE);
        let create = || -> io::Result<File> {
            let new = tempfile::NamedTempFile::new_in(&home.dir)?;
            new.as_file().lock()?;
            Ok(new.persist(&path)?)
        };
        let file = as_owner_of(&home.dir, create).map_err(FileError::new(&path, "writing"))?;
        stop().inspect_err(|_| drop(fs::remove_file(&path)))?;

        // It locks the folder while it sets that up.
        match lock_within(&File::open(&home.dir)?, NOTICE_LIMIT) {
            true => Ok(Self(Some(file))),
            false => Err("this server is joining its cluster; try again in a moment".into()),
        }
    }
}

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
