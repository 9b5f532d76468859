//! Delays the start of a server that keeps crashing.
//!
//! Every run that writes adds a log to the cluster for ever. A supervisor that restarts a crashing
//! server every second would add tens of thousands in a day, and not every supervisor can back off.
//!
//! A crash leaves no time to record it. So each run counts itself as a crash in a file when it
//! starts, and deletes that file when it stops cleanly or has stayed up for a while. The file holds
//! no dates, so a wrong clock can't affect the wait. If the file is unusable, there is no wait.
//!
//! A waiting process has no control socket yet. Commands find it by a second file, on which it
//! holds a lock until it exits. The process deletes that file when its wait ends. If a command
//! deletes it first, the process exits instead of starting the server.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use chatty_runtime::system::state_file::StateFile;
use serde::{Deserialize, Serialize};

use crate::data_dir;
use crate::system::systemd;

const FILE: &str = "crashes.json";
const WAITING_FILE: &str = "waiting.lock";
/// This many crashes in a row cause no delay.
const FREE_CRASHES: u32 = 10;
/// The delay after one more crash. It doubles with each further one.
const FIRST_DELAY: Duration = Duration::from_secs(1);
const DELAY_MAX: Duration = Duration::from_mins(10);
/// Earlier crashes are forgotten once a run has lasted this long. It equals the longest delay, so
/// that a server that crashes late adds logs no faster than one that crashes at once.
const STABLE_AFTER: Duration = DELAY_MAX;
/// How often a waiting server checks whether one of the files has been deleted.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The contents of the file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Record {
    /// The number of runs in a row that have neither stopped cleanly nor become stable.
    crashes: u32,
    /// Whether a process has begun the wait for the last of them. If it was stopped meanwhile, the
    /// next one doesn't wait again. Otherwise a supervisor whose patience is shorter than the delay
    /// would never let the server start.
    #[serde(default)]
    has_waited: bool,
}

impl Record {
    /// A missing or damaged file counts as no crashes.
    fn read(data: &Path) -> Self {
        let (_file, record) = StateFile::open::<Self>(data, FILE);
        record.unwrap_or_default()
    }

    fn write(self, data: &Path) -> Result<(), FileError> {
        let text = serde_json::to_string(&self).unwrap_or_default();
        as_owner_of(data, || files::write(&data.join(FILE), &text, Readable::ByOwner))
    }

    /// How long the next run must wait, or `None` if it may start at once.
    fn delay(self) -> Option<Duration> {
        if self.has_waited {
            return None;
        }
        let doublings = self.crashes.checked_sub(FREE_CRASHES + 1)?;
        Some(FIRST_DELAY.saturating_mul(2_u32.saturating_pow(doublings)).min(DELAY_MAX))
    }
}

/// How [`wait`] has ended.
pub(crate) enum Wait {
    /// There was no wait.
    Skipped,
    /// The server may start. The caller must keep this locked file open for as long as it runs.
    Over(File),
    /// An operator has stopped the server.
    Cancelled,
}

/// Another process, which was waiting to start its server when it was found.
#[derive(Debug)]
pub struct WaitingProcess {
    path: PathBuf,
    lock: File,
}

impl WaitingProcess {
    /// Finds the process that waits to start the server in this data folder.
    pub fn find(data: &Path) -> Option<Self> {
        let path = data.join(WAITING_FILE);
        let lock = File::open(&path).ok()?;

        // A process that was killed leaves its file behind.
        let process = Self { path, lock };
        if process.has_exited() { None } else { Some(process) }
    }

    /// Whether the process has exited, during its wait or afterwards.
    pub fn has_exited(&self) -> bool {
        self.lock.try_lock_shared().is_ok()
    }

    /// Tells the process to exit. Returns `false` if it has begun to start its server meanwhile.
    ///
    /// # Errors
    /// The file can't be deleted.
    pub fn cancel(&self) -> Result<bool, FileError> {
        match fs::remove_file(&self.path) {
            Ok(()) => Ok(true),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            Err(error) => Err(FileError::new(&self.path, "deleting")(error)),
        }
    }
}

/// Creates and locks the file by which commands find this process.
fn lock_waiting_file(path: &Path) -> io::Result<File> {
    let file = File::options().create(true).truncate(false).write(true).open(path)?;
    file.try_lock()?;
    Ok(file)
}

/// Waits if the server in this data folder keeps crashing.
pub(crate) async fn wait(data: &Path) -> Wait {
    let record = Record::read(data);
    let Some(delay) = record.delay() else { return Wait::Skipped };

    // If the server is running already, this process should report that at once.
    if data_dir::check_free(data).is_err() {
        return Wait::Skipped;
    }

    // Without this mark, a restart could not end the wait. A disk that is too full for it takes no
    // new log either.
    let marked = Record { has_waited: true, ..record };
    if let Err(error) = marked.write(data) {
        tracing::warn!("{error}");
        return Wait::Skipped;
    }

    let waiting_file = data.join(WAITING_FILE);
    let lock = match as_owner_of(data, || lock_waiting_file(&waiting_file)) {
        Ok(lock) => lock,
        Err(error) => {
            tracing::warn!("cannot lock {}: {error}", waiting_file.display());
            return Wait::Skipped;
        }
    };

    let file = data.join(FILE);
    tracing::warn!(
        "this server keeps crashing ({} times in a row), so it waits {} s before it starts; its \
         earlier log may show the cause. To skip the wait, restart it or delete {}",
        record.crashes,
        delay.as_secs(),
        file.display()
    );

    // Neither the machine's boot nor a start timeout should have to wait for this.
    systemd::notify_ready();

    let deadline = tokio::time::Instant::now() + delay;
    while tokio::time::Instant::now() < deadline && file.exists() && waiting_file.exists() {
        tokio::time::sleep(POLL_INTERVAL).await;
    }

    // Only one deletion can succeed, so this process and `stop` agree on which came first.
    match fs::remove_file(&waiting_file) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Wait::Cancelled,
        _ => Wait::Over(lock),
    }
}

/// Counts the run that is starting as a crash, until [`forget`] is called. The caller must hold the
/// lock on the data folder.
pub(crate) fn count_run(data: &Path) {
    let crashes = Record::read(data).crashes.saturating_add(1);
    let record = Record { crashes, has_waited: false };

    // A server with a full disk must still start.
    if let Err(error) = record.write(data) {
        tracing::warn!("{error}");
    }
}

/// Forgets the crashes once this run has lasted long enough.
pub(crate) async fn forget_when_stable(data: PathBuf) {
    tokio::time::sleep(STABLE_AFTER).await;

    // A slow disk must not block a thread of the event loop.
    let _ = tokio::task::spawn_blocking(move || forget(&data)).await;
}

/// Forgets the crashes of the server in this data folder, which also ends its wait. The commands by
/// which an operator starts a server call this too.
pub fn forget(data: &Path) {
    let file = data.join(FILE);
    if let Err(error) = as_owner_of(data, || files::remove(&file)) {
        tracing::warn!("cannot delete {}: {error}", file.display());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds_after(crashes: u32) -> Option<u64> {
        Record { crashes, has_waited: false }.delay().map(|delay| delay.as_secs())
    }

    /// A data folder whose server must wait for the longest time.
    fn crashing_server() -> tempfile::TempDir {
        let data = tempfile::tempdir().unwrap();
        Record { crashes: 100, has_waited: false }.write(data.path()).unwrap();
        data
    }

    #[test]
    fn delay_begins_after_ten_crashes_and_doubles_up_to_a_limit() {
        assert_eq!([0, 1, 10].map(seconds_after), [None; 3]);
        assert_eq!([11, 12, 13, 20].map(seconds_after), [1, 2, 4, 512].map(Some));
        assert_eq!([21, 100, u32::MAX].map(seconds_after), [Some(600); 3]);
    }

    #[test]
    fn runs_add_up_until_they_are_forgotten() {
        let data = tempfile::tempdir().unwrap();
        for _ in 0..3 {
            count_run(data.path());
        }
        assert_eq!(Record::read(data.path()).crashes, 3);

        forget(data.path());
        assert_eq!(Record::read(data.path()), Record::default());
    }

    #[tokio::test]
    async fn interrupted_wait_is_not_repeated_until_the_next_crash() {
        let data = crashing_server();
        let interrupted = tokio::time::timeout(Duration::ZERO, wait(data.path())).await;
        assert!(interrupted.is_err());
        assert!(matches!(wait(data.path()).await, Wait::Skipped));

        count_run(data.path());
        assert_eq!(Record::read(data.path()).delay(), Some(DELAY_MAX));
    }

    #[tokio::test]
    async fn damaged_file_causes_no_wait_and_is_replaced() {
        let data = tempfile::tempdir().unwrap();
        for damaged in [&b""[..], b"{\"crashes\": 10", b"{\"crashes\": -1}", b"\xff\x00\xfe"] {
            fs::write(data.path().join(FILE), damaged).unwrap();
            assert!(matches!(wait(data.path()).await, Wait::Skipped));
            count_run(data.path());
            assert_eq!(Record::read(data.path()).crashes, 1);
        }
    }

    #[tokio::test]
    async fn disk_that_takes_no_write_causes_no_wait() {
        let data = crashing_server();
        // A write starts with a temporary file of this name, so the folder makes it fail.
        fs::create_dir(data.path().join(format!("{FILE}.new"))).unwrap();
        assert!(matches!(wait(data.path()).await, Wait::Skipped));
    }
}
