//! Makes off-site copies of the scheduled backups, by running the operator's `[backup] command`
//! with a backup on its standard input.
//!
//! The `schedule` module publishes the latest complete backup in the [`BackupStatus`]. The task in
//! this module polls that status, and reports its own results there. It copies each new backup. It
//! copies the same backup again after a restart, or if the command or its script has changed.
//! Only one command runs at a time, and a failed copy is retried after [`RETRY_INTERVAL`].

use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant, SystemTime};

use chatty_runtime::system::state_file::StateFile;
use chatty_runtime::system::wall_clock::unix_ms;
use rustix::process::{Pid, Signal, kill_process_group};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::schedule::{POLL_INTERVAL, RETRY_INTERVAL};
use crate::backup_status::{BackupStatus, Saved};
use crate::config::{BackupCommand, Config};

/// The file in the data folder that records the last [`Job`] that succeeded.
const STATE_FILE: &str = "offsite-copy.json";
/// How much of the end of the program's error output is logged.
const OUTPUT_BYTES_MAX: usize = 2048;

/// Identifies a copy: which backup is copied, and by which command.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Job {
    file: PathBuf,
    /// When the backup was taken, in Unix milliseconds.
    saved_ms: u64,
    /// A hash of the command. The command itself is not stored, because it may contain a password.
    command_hash: String,
    /// When the program's file was last modified, if known. An edited script may copy to another
    /// destination.
    program_modified: Option<SystemTime>,
}

impl Job {
    fn new(backup: Saved, command: &BackupCommand) -> Self {
        let command_hash = blake3::hash(command.words.join("\0").as_bytes()).to_string();
        let program = command.words.first().map(Path::new);
        let program_modified = program.and_then(|path| path.metadata().ok()?.modified().ok());
        Self { file: backup.file, saved_ms: backup.taken_ms, command_hash, program_modified }
    }

    /// Whether both jobs run the same version of the same program, with the same arguments.
    fn has_same_command(&self, other: &Self) -> bool {
        self.command_hash == other.command_hash && self.program_modified == other.program_modified
    }
}

/// One try to run a job.
struct Attempt {
    job: Job,
    command: BackupCommand,
    started_at: Instant,
}

/// Why a copy failed. In the texts, "it" is the backup command.
#[derive(Debug, thiserror::Error)]
enum CopyError {
    #[error("it could not be run: {0}")]
    Io(#[from] io::Error),
    /// The program's exit status, and the end of its error output.
    #[error("{0}: {1}")]
    Failed(ExitStatus, String),
    #[error("it was stopped after {} s; see `backup.timeout_seconds`", .0.as_secs())]
    TimedOut(Duration),
    #[error("it did not read the whole backup from its standard input")]
    Unread,
}

/// Copies backups until the server stops.
pub(crate) async fn run(config: Config, status: watch::Sender<BackupStatus>) {
    let (state_file, last_copied) = StateFile::open::<Job>(&config.data, STATE_FILE);
    let mut copier = Copier {
        running: None,
        attempt: None,
        last_copied,
        has_copied_since_start: false,
        state_file,
        status,
    };

    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        copier.collect_outcome().await;

        let BackupStatus { interval, last_complete, .. } = copier.status.borrow().clone();
        copier.report_recent_copy(interval);

        let Some(backup) = last_complete else { continue };
        let Some(command) = copier.reload_command(&config.file) else { continue };
        let job = Job::new(backup, &command);

        // Forget a copy that another command made, because the destination may have changed.
        copier.last_copied.take_if(|copied| !copied.has_same_command(&job));

        if copier.has_copied_since_start && copier.last_copied.as_ref() == Some(&job) {
            copier.clear_failure();
            continue;
        }
        if copier.must_wait(&job, &command) {
            continue;
        }

        // If a program is still running, the command has changed since it started. Kill it.
        drop(copier.running.take());
        copier.attempt = Some(Attempt {
            job: job.clone(),
            command: command.clone(),
            started_at: Instant::now(),
        });
        let start = move || RunningCommand::start(&command, &job.file, interval);
        match tokio::task::spawn_blocking(start).await {
            Ok(Ok(started)) => copier.running = Some(started),
            Ok(Err(error)) => copier.report_outcome(&Err(error.into())),
            // The blocking task has panicked, or the runtime is shutting down.
            Err(_) => return,
        }
    }
}

/// The state of the task that makes the copies.
struct Copier {
    /// The process of `attempt`, while it runs.
    running: Option<RunningCommand>,
    /// The latest attempt, if it is still running or has failed.
    attempt: Option<Attempt>,
    /// The last job that succeeded, possibly before a restart.
    last_copied: Option<Job>,
    /// Whether a job has succeeded since the server started. Until then, `last_copied` does not
    /// prevent a new copy, because the environment may name another destination than before.
    has_copied_since_start: bool,
    /// Stores `last_copied`.
    state_file: StateFile,
    status: watch::Sender<BackupStatus>,
}

impl Copier {
    /// If the running command has ended or timed out, reports that, and records a success.
    async fn collect_outcome(&mut self) {
        let Some(outcome) = self.running.as_mut().and_then(RunningCommand::poll) else { return };
        self.running = None;
        self.report_outcome(&outcome);

        if outcome.is_ok() {
            self.has_copied_since_start = true;
            self.last_copied = self.attempt.take().map(|attempt| attempt.job);
            self.state_file.save(&self.last_copied).await;
        }
    }

    /// Reads the command from `server.toml` again, so that a correction needs no restart. Returns
    /// `None` if there is no command, or if reading fails, which is reported as a failed copy.
    fn reload_command(&self, config_file: &Path) -> Option<BackupCommand> {
        match BackupCommand::read(config_file) {
            Ok(Some(command)) => Some(command),
            Ok(None) => {
                self.clear_failure();
                None
            }
            Err(error) => {
                // Don't log the error again at every poll.
                if !self.status.borrow().has_copy_failed {
                    self.report_outcome(&Err(io::Error::other(error).into()));
                }
                None
            }
        }
    }

    /// Whether `job` must wait, because the command is still running or has recently failed at the
    /// same job. A changed command never waits.
    fn must_wait(&self, job: &Job, command: &BackupCommand) -> bool {
        let Some(attempt) = &self.attempt else { return false };
        if attempt.command != *command {
            return false;
        }
        if self.running.is_some() {
            return true;
        }
        attempt.job == *job && attempt.started_at.elapsed() < RETRY_INTERVAL
    }

    /// Publishes whether the last copied backup is less than twice as old as `backup_interval`, the
    /// time between scheduled backups.
    fn report_recent_copy(&self, backup_interval: Duration) {
        let is_recent = self.last_copied.as_ref().is_some_and(|job| {
            let age_ms = unix_ms(SystemTime::now()).abs_diff(job.saved_ms);
            Duration::from_millis(age_ms) < 2 * backup_interval
        });
        self.status.send_modify(|status| status.has_recent_copy = is_recent);
    }

    /// Logs the outcome of a copy, and publishes whether the copy failed.
    fn report_outcome(&self, outcome: &Result<(), CopyError>) {
        match outcome {
            Ok(()) => tracing::info!("the backup command has copied the backup"),
            Err(error) => tracing::error!("the backup command failed: {error}"),
        }
        self.status.send_modify(|status| status.has_copy_failed = outcome.is_err());
    }

    fn clear_failure(&self) {
        self.status.send_modify(|status| status.has_copy_failed = false);
    }
}

/// The process of a backup command. Dropping it kills a program that still runs, and its children.
struct RunningCommand {
    child: Child,
    /// The backup. This handle shares its position with the program's standard input, so it shows
    /// how far the program has read.
    input: File,
    input_bytes: u64,
    /// The end of the program's error output so far.
    error_output: watch::Receiver<Vec<u8>>,
    started_at: Instant,
    timeout: Duration,
}

impl RunningCommand {
    /// Verifies the backup, and starts the command on it. `default_timeout` applies if the command
    /// has no timeout of its own.
    fn start(
        command: &BackupCommand,
        backup: &Path,
        default_timeout: Duration,
    ) -> io::Result<Self> {
        let (program, arguments) =
            command.words.split_first().ok_or(io::ErrorKind::InvalidInput)?;
        super::verify(backup).map_err(|error| {
            io::Error::other(format!(
                "its input is missing or damaged, and will be replaced ({error})"
            ))
        })?;

        // The standard input is the file itself. If it were a pipe and the server died, the program
        // would store a truncated backup.
        let input = File::open(backup)?;
        let input_bytes = input.metadata()?.len();
        let (error_reader, error_writer) = io::pipe()?;
        let child = Command::new(program)
            .args(arguments)
            .env_remove("CHATTY_SECRET")
            .env_remove("NOTIFY_SOCKET")
            .stdin(input.try_clone()?)
            .stdout(Stdio::null())
            .stderr(error_writer)
            // A new process group lets `drop` kill the program's children too.
            .process_group(0)
            .spawn()
            .map_err(|error| {
                io::Error::other(command.problem().unwrap_or_else(|| format!("{program}: {error}")))
            })?;

        Ok(Self {
            child,
            input,
            input_bytes,
            error_output: watch_tail(error_reader),
            started_at: Instant::now(),
            timeout: command.timeout.unwrap_or(default_timeout),
        })
    }

    /// Returns the outcome of the copy, or `None` if the program is running and has time left.
    fn poll(&mut self) -> Option<Result<(), CopyError>> {
        match self.child.try_wait() {
            Ok(Some(exit)) => Some(self.check_success(exit)),
            Ok(None) if self.started_at.elapsed() > self.timeout => {
                Some(Err(CopyError::TimedOut(self.timeout)))
            }
            Ok(None) => None,
            Err(error) => Some(Err(error.into())),
        }
    }

    /// Checks that the program has exited with 0, and has read the whole backup.
    fn check_success(&mut self, exit: ExitStatus) -> Result<(), CopyError> {
        if !exit.success() {
            let output = String::from_utf8_lossy(&self.error_output.borrow()).trim().to_owned();
            return Err(CopyError::Failed(exit, output));
        }
        if self.input.stream_position()? < self.input_bytes {
            return Err(CopyError::Unread);
        }
        Ok(())
    }
}

impl Drop for RunningCommand {
    fn drop(&mut self) {
        let is_running = matches!(self.child.try_wait(), Ok(None));
        if is_running {
            let pid = Pid::from_child(&self.child);
            _ = kill_process_group(pid, Signal::KILL);

            // Reap the process on another thread. If it is waiting for a network drive, even the
            // signal may not end it.
            std::thread::spawn(move || {
                rustix::process::waitpid(Some(pid), rustix::process::WaitOptions::empty())
            });
        }
    }
}

/// Reads `pipe` to its end on a new thread. The returned channel always has the last
/// [`OUTPUT_BYTES_MAX`] bytes that were read.
fn watch_tail(mut pipe: io::PipeReader) -> watch::Receiver<Vec<u8>> {
    let (sender, receiver) = watch::channel(Vec::new());
    std::thread::spawn(move || {
        let mut buffer = [0; OUTPUT_BYTES_MAX];
        while let Ok(count @ 1..) = pipe.read(&mut buffer) {
            sender.send_modify(|tail| {
                tail.extend_from_slice(&buffer[..count]);
                let excess = tail.len().saturating_sub(OUTPUT_BYTES_MAX);
                tail.drain(..excess);
            });
        }
    });
    receiver
}
