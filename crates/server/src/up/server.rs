//! Makes sure that one server of a local cluster runs: finds its process or starts one, and reports
//! why a start has failed.

use std::fs::{self, File};
use std::io;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use chatty_core::id::ServerName;
use chatty_runtime::store::roster_file;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError};
use chatty_services::config::{self, Config};
use chatty_services::control;
use chatty_services::data_dir::{self, DataDir, DataDirError};
use chatty_services::enrolment::adoption::store_authority;
use chatty_services::identity::credentials;
use chatty_services::init::{self, Adoption, Layout, ServerLayout};
use chatty_services::system::console::print_err;
use rustix::process::Signal;

use super::process::Process;
use super::{POLL_INTERVAL, STOP_LIMIT, UpError, location};
use crate::cluster::Outcome;

/// A server's log, in its folder.
pub(super) const LOG: &str = "log";
/// A longer log is rotated at the next start.
const LOG_BYTES_MAX: u64 = 32 * 1024 * 1024;
/// How many lines of its log are shown if a server does not start.
const LOG_LINES: usize = 5;
/// A port that stays in use for longer than this is not held by an exiting server.
const PORT_LIMIT: Duration = Duration::from_millis(300);

/// A server that is to run.
pub(super) struct Server {
    layout: Layout,
    name: ServerName,
    state: State,
}

enum State {
    /// It was already running.
    Found(Process),
    /// This process has started it.
    Started(Started),
    /// It failed to start, which was already reported.
    Failed,
}

struct Started {
    child: Child,
    config: Config,
    log: PathBuf,
    /// The log offset at which this run's output starts.
    log_from: usize,
}

impl Server {
    /// Finds its process, or starts one and does not wait for it.
    pub(super) fn start(layout: &Layout, name: &ServerName) -> Self {
        Self { layout: layout.clone(), name: name.clone(), state: State::begin(layout, name) }
    }

    /// Checks the process, and reports why it exited if it failed to start. A server that was
    /// killed just after it was found is restarted.
    pub(super) fn poll(&mut self) {
        self.state = match &mut self.state {
            State::Found(process) if process.has_ended() => State::begin(&self.layout, &self.name),
            State::Started(started) => match started.exit_reason() {
                Some(reason) => State::failed(&self.name, &reason),
                None => return,
            },
            _ => return,
        };
    }

    /// Whether it was started and does not answer yet.
    pub(super) fn is_starting(&self) -> bool {
        let State::Started(started) = &self.state else { return false };
        control::listen_address(&started.config).is_err()
    }

    /// Whether it could not start.
    pub(super) fn has_failed(&self) -> bool {
        matches!(self.state, State::Failed)
    }
}

impl State {
    fn begin(layout: &Layout, name: &ServerName) -> Self {
        find_or_start(layout, name).unwrap_or_else(|error| Self::failed(name, &error.to_string()))
    }

    fn failed(name: &ServerName, reason: &str) -> Self {
        print_err(format!("{name} did not start:\n  {reason}"));
        Self::Failed
    }
}

impl Started {
    /// Returns the last lines that the process has logged, or `None` if it is still running.
    fn exit_reason(&mut self) -> Option<String> {
        let status = self.child.try_wait().ok().flatten()?;
        let log = fs::read(&self.log).unwrap_or_default();
        let log = String::from_utf8_lossy(log.get(self.log_from..).unwrap_or_default());
        let lines: Vec<&str> = log.lines().collect();
        let end = lines.get(lines.len().saturating_sub(LOG_LINES)..).unwrap_or_default();
        Some(if end.is_empty() {
            format!("it exited without any output ({status})")
        } else {
            end.join("\n  ")
        })
    }
}

fn find_or_start(layout: &Layout, name: &ServerName) -> Result<State, UpError> {
    let home = layout.server(name);
    let _guard = lock_server(&home)?;
    finish_wipe(layout, name)?;
    let file = home.config();
    if let Some(process) = Process::of(&file) {
        if process.is_paused() {
            process.signal(name.as_str(), Signal::CONT)?;
            print_err(format!("{name} was paused: resuming it"));
        }
        return Ok(State::Found(process));
    }

    let config = config::load(&file)?;
    wait_for_release(&config);
    adopt_stopped(layout, &config)?;
    Ok(State::Started(spawn(&home, &file, config)?))
}

/// Starts `chatty-server run` with the configuration in `file`. Its output goes to the log.
fn spawn(home: &ServerLayout, file: &Path, config: Config) -> Result<Started, FileError> {
    let log = home.dir.join(LOG);
    let opened = as_owner_of(&home.dir, || open_log(&log));
    let (out, log_from) = opened.map_err(FileError::new(&log, "opening"))?;
    let errors = out.try_clone().map_err(FileError::new(&log, "opening"))?;

    let program = std::env::current_exe().unwrap_or_else(|_| "chatty-server".into());
    let child = Command::new(&program)
        .args(["run", "--config"])
        .arg(file)
        .current_dir(&home.dir)
        .stdin(Stdio::null())
        .stdout(out)
        .stderr(errors)
        // Use a separate process group, so that Ctrl-C and closing the terminal do not reach the
        // server.
        .process_group(0)
        .spawn()
        .map_err(FileError::new(&program, "starting"))?;
    Ok(Started { child, config, log, log_from })
}

/// Takes a server's lock. Everything that starts, stops or wipes a server does this first,
/// including `scripts/cluster`.
///
/// # Errors
/// Any I/O error.
pub(super) fn lock_server(home: &ServerLayout) -> Result<File, FileError> {
    let lock = home.dir.join("lock");
    let open = || File::options().create(true).truncate(false).write(true).open(&lock);
    as_owner_of(&home.dir, || lock_file(&lock, open()))
}

/// Waits for an exclusive lock on the file, which is held until the file is dropped.
///
/// # Errors
/// Any I/O error.
pub(super) fn lock_file(path: &Path, opened: io::Result<File>) -> Result<File, FileError> {
    let locked = opened.and_then(|file| file.lock().map(|()| file));
    locked.map_err(FileError::new(path, "locking"))
}

/// Finishes a `scripts/cluster wipe` that was interrupted: a server must not start empty under its old
/// identity, since the others count on what its old disk held.
fn finish_wipe(layout: &Layout, name: &ServerName) -> Result<(), UpError> {
    let wiped = layout.server(name).dir.join("data.wiped");
    if !wiped.exists() {
        return Ok(());
    }

    let dir = layout.dir();
    as_owner_of(dir, || -> Result<(), UpError> {
        let _guard = lock_file(dir, File::open(dir))?;
        // In an adopted cluster, the server has got its new identity by joining.
        if !layout.is_adopted() {
            init::reissue(dir, name.as_str())?;
        }
        Ok(files::remove_folder(&wiped).map_err(FileError::new(&wiped, "deleting"))?)
    })
}

/// Gives a stopped server the roster, if it was left out when its cluster changed from a fixed list
/// of servers to a roster (the adoption).
pub(super) fn adopt_stopped(layout: &Layout, config: &Config) -> Outcome {
    let Some(adoption) = Adoption::load(layout)? else { return Ok(()) };
    if roster_file::read(&config.data)?.is_some() {
        return Ok(());
    }

    let authority = init::load_authority(layout)?;
    let data = DataDir::open(&config.data, &credentials::load(config)?.identity)?;
    let stored = as_owner_of(&config.data, || store_authority(config, &authority, adoption.view));
    let stored = stored.map_err(|error| error.to_string())?;
    Ok(data.save_roster(&stored)?)
}

/// Waits for a server that was just killed to release its data and port. If something else holds
/// them for longer, the new server reports that.
fn wait_for_release(config: &Config) {
    let began = Instant::now();
    let is_data_held =
        || matches!(data_dir::check_free(&config.data), Err(DataDirError::InUse { .. }));
    let is_port_held = || began.elapsed() < PORT_LIMIT && location::is_taken(config.listen);
    while began.elapsed() < STOP_LIMIT && (is_data_held() || is_port_held()) {
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Opens a server's log, and returns it with its length.
fn open_log(log: &Path) -> io::Result<(File, usize)> {
    if fs::metadata(log).is_ok_and(|log| log.len() > LOG_BYTES_MAX) {
        fs::rename(log, log.with_extension("old"))?;
    }
    let file = File::options().create(true).append(true).open(log)?;
    let length = usize::try_from(file.metadata()?.len()).unwrap_or(usize::MAX);
    Ok((file, length))
}
