//! Makes sure that one server of a local cluster runs, for `chatty-server up`.
//!
//! [`Server::start`] finds the server's process, or else starts `chatty-server run` in the
//! background, with its output in a log file. The caller then polls the [`Server`], which prints
//! the end of that log if the process exits. Before a start, this module also finishes a wipe that
//! was interrupted, and gives the server its cluster's roster if it lacks one.
//!
//! Commands may run concurrently, so there are two locks: [`lock_server`] for starting one server,
//! and [`lock_folder`] for changing the files that the whole cluster shares.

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
use chatty_services::runtime::crash_loop::{self, WaitingProcess};
use chatty_services::system::console::print_err;
use rustix::process::Signal;

use super::{POLL_INTERVAL, STOP_LIMIT, UpError, location};
use crate::cluster::Outcome;
use crate::process::Process;

/// The name of the file in a server's folder that gets the server's output.
pub(super) const LOG_FILE: &str = "log";
/// A longer log is renamed to `log.old` at the next start.
const LOG_BYTES_MAX: u64 = 32 * 1024 * 1024;
/// How many lines of its log are shown if a server does not start.
const LOG_LINES: usize = 5;
/// How long to wait for an exiting server to release its port. If the port stays in use for longer,
/// another program has it.
const PORT_LIMIT: Duration = Duration::from_millis(300);

/// A server that `up` is waiting for.
pub(super) struct Server {
    /// The paths in the cluster's folder.
    layout: Layout,
    name: ServerName,
    state: State,
}

/// The result of trying to get a server running.
enum State {
    /// The server was already running.
    Found(Process),
    /// This command has started the server.
    Spawned(SpawnedProcess),
    /// The server failed to start, and the reason has been printed.
    Failed,
}

/// A server's process that this command has started.
struct SpawnedProcess {
    child: Child,
    config: Config,
    log: PathBuf,
    /// The byte of the log at which the output of this process starts.
    log_offset: usize,
}

impl Server {
    /// Finds the server's process, or starts one and does not wait for it. A failure is printed.
    pub(super) fn start(layout: &Layout, name: &ServerName) -> Self {
        Self { layout: layout.clone(), name: name.clone(), state: State::start(layout, name) }
    }

    /// Checks whether the process has exited. If this command has started it, the start has failed,
    /// and the reason is printed. If it was found running, the server is started again.
    pub(super) fn poll(&mut self) {
        self.state = match &mut self.state {
            State::Found(process) if process.has_ended() => State::start(&self.layout, &self.name),
            State::Spawned(spawned) => match spawned.exit_reason() {
                Some(reason) => State::report_failure(&self.name, &reason),
                None => return,
            },
            _ => return,
        };
    }

    /// Whether this command has started the server, and its control socket does not answer yet.
    pub(super) fn is_starting(&self) -> bool {
        let State::Spawned(spawned) = &self.state else { return false };
        control::listen_address(&spawned.config).is_err()
    }

    /// Whether the server could not start.
    pub(super) fn has_failed(&self) -> bool {
        matches!(self.state, State::Failed)
    }
}

impl State {
    /// Calls [`find_or_start`], and turns its error into [`Self::Failed`].
    fn start(layout: &Layout, name: &ServerName) -> Self {
        find_or_start(layout, name)
            .unwrap_or_else(|error| Self::report_failure(name, &error.to_string()))
    }

    /// Prints why the server did not start, and returns [`Self::Failed`].
    fn report_failure(name: &ServerName, reason: &str) -> Self {
        print_err(format!("{name} did not start:\n  {reason}"));
        Self::Failed
    }
}

impl SpawnedProcess {
    /// Says why the process has exited, which is usually in the last lines that it has logged.
    /// Returns `None` if it is still running.
    fn exit_reason(&mut self) -> Option<String> {
        let status = self.child.try_wait().ok().flatten()?;

        let log = fs::read(&self.log).unwrap_or_default();
        let output = String::from_utf8_lossy(log.get(self.log_offset..).unwrap_or_default());
        let lines: Vec<&str> = output.lines().collect();
        let last_lines = &lines[lines.len().saturating_sub(LOG_LINES)..];
        Some(if last_lines.is_empty() {
            format!("it exited without any output ({status})")
        } else {
            last_lines.join("\n  ")
        })
    }
}

/// Finds the server's process and resumes it if it is paused, or else starts a new process.
fn find_or_start(layout: &Layout, name: &ServerName) -> Result<State, UpError> {
    let server_layout = layout.server(name);
    let _guard = lock_server(&server_layout)?;
    finish_wipe(layout, name)?;

    let config_file = server_layout.config();
    if let Some(process) = Process::find(&config_file) {
        if process.is_paused() {
            super::signal(name.as_str(), process, Signal::CONT)?;
            print_err(format!("{name} was paused: resuming it"));
        }
        if let Ok(config) = config::load(&config_file)
            && WaitingProcess::find(&config.data).is_some()
        {
            crash_loop::forget(&config.data);
            print_err(format!("{name} was waiting after repeated crashes: starting it now"));
        }
        return Ok(State::Found(process));
    }

    let config = config::load(&config_file)?;
    wait_for_release(&config);
    crash_loop::forget(&config.data);
    adopt_stopped(layout, &config)?;
    Ok(State::Spawned(spawn(&server_layout, &config_file, config)?))
}

/// Starts `chatty-server run` with this configuration file. Its output goes to the log.
fn spawn(
    server_layout: &ServerLayout,
    config_file: &Path,
    config: Config,
) -> Result<SpawnedProcess, FileError> {
    let log = server_layout.dir.join(LOG_FILE);
    let opened = as_owner_of(&server_layout.dir, || open_log(&log));
    let (stdout, log_offset) = opened.map_err(FileError::new(&log, "opening"))?;
    let stderr = stdout.try_clone().map_err(FileError::new(&log, "opening"))?;

    let program = std::env::current_exe().unwrap_or_else(|_| "chatty-server".into());
    let child = Command::new(&program)
        .args(["run", "--config"])
        .arg(config_file)
        .current_dir(&server_layout.dir)
        .stdin(Stdio::null())
        .stdout(stdout)
        .stderr(stderr)
        // Use a separate process group, so that Ctrl-C and closing the terminal do not reach the
        // server.
        .process_group(0)
        .spawn()
        .map_err(FileError::new(&program, "starting"))?;
    Ok(SpawnedProcess { child, config, log, log_offset })
}

/// Waits for a server's lock, which is held until the returned file is dropped. Whatever starts or
/// wipes a server takes this lock first, including `scripts/cluster`.
///
/// # Errors
/// Any I/O error.
pub(super) fn lock_server(server_layout: &ServerLayout) -> Result<File, FileError> {
    let path = server_layout.dir.join("lock");
    let open = || File::options().create(true).truncate(false).write(true).open(&path);
    as_owner_of(&server_layout.dir, || lock_file(&path, open()))
}

/// Waits for the lock on the cluster's folder, which is held until the returned file is dropped.
///
/// # Errors
/// Any I/O error.
pub(super) fn lock_folder(dir: &Path) -> Result<File, FileError> {
    lock_file(dir, File::open(dir))
}

/// Waits for an exclusive lock on a file. `opened` is the result of opening `path`, so that an
/// error of either step is reported as a failure to lock.
fn lock_file(path: &Path, opened: io::Result<File>) -> Result<File, FileError> {
    let locked = opened.and_then(|file| file.lock().map(|()| file));
    locked.map_err(FileError::new(path, "locking"))
}

/// Finishes a `scripts/cluster wipe` that was interrupted. A wipe renames the data to `data.wiped`,
/// gives the server a new identity, and then deletes that folder. The server must not start empty
/// under its old identity, since the others count on what its old disk held.
fn finish_wipe(layout: &Layout, name: &ServerName) -> Result<(), UpError> {
    let wiped = layout.server(name).dir.join("data.wiped");
    if !wiped.exists() {
        return Ok(());
    }

    let dir = layout.dir();
    as_owner_of(dir, || -> Result<(), UpError> {
        let _guard = lock_folder(dir)?;
        // With a fixed list of servers, a new certificate gives the new identity. In an adopted
        // cluster, which has a roster, the server has already got one by joining.
        if !layout.is_adopted() {
            init::reissue(dir, name.as_str())?;
        }
        Ok(files::remove_folder(&wiped).map_err(FileError::new(&wiped, "deleting"))?)
    })
}

/// Gives a stopped server the roster and the key of the cluster's certificate authority, if it has
/// no roster although the cluster is *adopted*. Adoption replaces a cluster's fixed list of servers
/// with a roster, and leaves out the servers that are not running at the time.
pub(super) fn adopt_stopped(layout: &Layout, config: &Config) -> Outcome {
    let Some(adoption) = Adoption::load(layout)? else { return Ok(()) };
    if roster_file::read(&config.data)?.is_some() {
        return Ok(());
    }

    let authority = init::load_authority(layout)?;
    let data = DataDir::open(&config.data, &credentials::load(config)?.identity)?;

    // Storing the authority returns the roster in the form in which it is saved.
    let roster = as_owner_of(&config.data, || store_authority(config, &authority, adoption.view));
    let roster = roster.map_err(|error| error.to_string())?;
    Ok(data.save_roster(&roster)?)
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

/// Opens a server's log for appending, and returns it with its length in bytes. A log that has
/// grown too long is replaced with a new one.
fn open_log(log: &Path) -> io::Result<(File, usize)> {
    if fs::metadata(log).is_ok_and(|metadata| metadata.len() > LOG_BYTES_MAX) {
        fs::rename(log, log.with_extension("old"))?;
    }
    let file = File::options().create(true).append(true).open(log)?;
    let length = usize::try_from(file.metadata()?.len()).unwrap_or(usize::MAX);
    Ok((file, length))
}
