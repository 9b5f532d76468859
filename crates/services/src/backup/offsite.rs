//! Gives each complete scheduled backup to the program in `[backup] command`.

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
use crate::backup_status::BackupStatus;
use crate::config::{BackupCommand, Config};

const STATE_FILE: &str = "offsite-copy.json";
/// How much of the end of the program's error output is logged.
const OUTPUT_BYTES_MAX: usize = 2048;

/// A backup, and the command that copies it.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Job {
    file: PathBuf,
    saved_ms: u64,
    /// Its arguments may contain a password.
    command_hash: String,
    /// An edited script may copy to another place.
    program_modified: Option<SystemTime>,
}

#[derive(Debug, thiserror::Error)]
enum CopyError {
    #[error("it could not be run: {0}")]
    Io(#[from] io::Error),
    #[error("{0}: {1}")]
    Failed(ExitStatus, String),
    #[error("it was stopped after {} s; see `backup.timeout_seconds`", .0.as_secs())]
    TimedOut(Duration),
    #[error("it did not read the whole backup from its standard input")]
    Unread,
}

/// Runs until the server stops. It reads the command again and again, so that a correction needs no restart.
pub(crate) async fn run(config: Config, status: watch::Sender<BackupStatus>) {
    let (mut state_file, mut copied) = StateFile::open::<Job>(&config.data, STATE_FILE);
    let mut attempted: Option<(Job, BackupCommand, Instant)> = None;
    let mut running: Option<Running> = None;

    // The environment may name another destination than before the restart.
    let mut has_copied_since_start = false;
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        if let Some(outcome) = running.as_mut().and_then(|running| running.poll().transpose()) {
            running = None;
            report(&outcome, &status);
            if outcome.is_ok() {
                has_copied_since_start = true;
                copied = attempted.take().map(|(job, ..)| job);
                state_file.save(&copied).await;
            }
        }

        let BackupStatus { interval, last_complete, .. } = status.borrow().clone();
        let age = copied.as_ref().map(|job| unix_ms(SystemTime::now()).abs_diff(job.saved_ms));
        status.send_modify(|status| {
            status.has_recent_copy = age.is_some_and(|ms| Duration::from_millis(ms) < 2 * interval)
        });

        let Some(saved) = last_complete else { continue };
        let command = match BackupCommand::read(&config.file) {
            Ok(Some(command)) => command,
            Ok(None) => {
                status.send_modify(|status| status.has_copy_failed = false);
                continue;
            }
            Err(error) => {
                if !status.borrow().has_copy_failed {
                    report(&Err(io::Error::other(error).into()), &status);
                }
                continue;
            }
        };

        let job = Job {
            file: saved.file,
            saved_ms: saved.taken_ms,
            command_hash: blake3::hash(command.words.join("\0").as_bytes()).to_string(),
            program_modified: command
                .words
                .first()
                .and_then(|program| Path::new(program).metadata().ok()?.modified().ok()),
        };
        copied.take_if(|last| {
            last.command_hash != job.command_hash || last.program_modified != job.program_modified
        });

        if has_copied_since_start && copied.as_ref() == Some(&job) {
            status.send_modify(|status| status.has_copy_failed = false);
            continue;
        }

        let must_wait = attempted.as_ref().is_some_and(|(last, with, at)| {
            *with == command
                && (running.is_some() || (*last == job && at.elapsed() < RETRY_INTERVAL))
        });
        if must_wait {
            continue;
        }

        drop(running.take());
        attempted = Some((job.clone(), command.clone(), Instant::now()));
        let start =
            tokio::task::spawn_blocking(move || Running::start(&command, &job.file, interval));
        match start.await {
            Ok(Ok(started)) => running = Some(started),
            Ok(Err(error)) => report(&Err(error.into()), &status),
            Err(_) => return,
        }
    }
}

fn report(outcome: &Result<(), CopyError>, status: &watch::Sender<BackupStatus>) {
    match outcome {
        Ok(()) => tracing::info!("the backup command has copied the backup"),
        Err(error) => tracing::error!("the backup command failed: {error}"),
    }
    status.send_modify(|status| status.has_copy_failed = outcome.is_err());
}

/// Dropping it ends the program and its children.
struct Running {
    child: Child,
    input: File,
    length: u64,
    output: watch::Receiver<Vec<u8>>,
    began: Instant,
    limit: Duration,
}

impl Running {
    /// The program reads the file itself. If it read a pipe and the server died, it would store a truncated backup.
    fn start(command: &BackupCommand, backup: &Path, interval: Duration) -> io::Result<Self> {
        let (program, arguments) =
            command.words.split_first().ok_or(io::ErrorKind::InvalidInput)?;
        super::verify(backup).map_err(|error| {
            io::Error::other(format!(
                "its input is missing or damaged, and will be replaced ({error})"
            ))
        })?;

        let input = File::open(backup)?;
        let length = input.metadata()?.len();
        let (mut errors, error_writer) = io::pipe()?;
        let child = Command::new(program)
            .args(arguments)
            .env_remove("CHATTY_SECRET")
            .env_remove("NOTIFY_SOCKET")
            .stdin(input.try_clone()?)
            .stdout(Stdio::null())
            .stderr(error_writer)
            .process_group(0)
            .spawn()
            .map_err(|error| {
                io::Error::other(command.problem().unwrap_or_else(|| format!("{program}: {error}")))
            })?;

        let (tail, output) = watch::channel(Vec::new());
        std::thread::spawn(move || {
            let mut buffer = [0; OUTPUT_BYTES_MAX];
            while let Ok(count @ 1..) = errors.read(&mut buffer) {
                tail.send_modify(|tail| {
                    tail.extend_from_slice(&buffer[..count]);
                    tail.drain(..tail.len().saturating_sub(OUTPUT_BYTES_MAX));
                });
            }
        });

        Ok(Self {
            child,
            input,
            length,
            output,
            began: Instant::now(),
            limit: command.timeout.unwrap_or(interval),
        })
    }

    /// Returns `None` while it runs.
    fn poll(&mut self) -> Result<Option<()>, CopyError> {
        match self.child.try_wait()? {
            None if self.began.elapsed() > self.limit => Err(CopyError::TimedOut(self.limit)),
            None => Ok(None),
            Some(exit) if !exit.success() => Err(CopyError::Failed(
                exit,
                String::from_utf8_lossy(&self.output.borrow()).trim().to_owned(),
            )),
            Some(_) if self.input.stream_position()? < self.length => Err(CopyError::Unread),
            Some(_) => Ok(Some(())),
        }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if matches!(self.child.try_wait(), Ok(None)) {
            let pid = Pid::from_child(&self.child);
            _ = kill_process_group(pid, Signal::KILL);
            // A process that waits for a network drive may not end even now.
            std::thread::spawn(move || {
                rustix::process::waitpid(Some(pid), rustix::process::WaitOptions::empty())
            });
        }
    }
}
