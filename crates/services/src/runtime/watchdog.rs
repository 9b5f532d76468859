//! Terminates a process whose event loop is stalled. An unresponsive server is worse than none,
//! since peers and clients would wait for it.
//!
//! The loop counts a *beat* in its [`Heartbeat`] for each iteration, and records its current
//! [`Activity`] there. The [`Watchdog`] thread checks the count regularly. If the count stays the
//! same for a configured time, the *limit*, the watchdog reports the activity and the state of each
//! thread, and ends the process.
//!
//! Only time in which the watchdog's own thread ran counts towards the limit. So a frozen process
//! (`SIGSTOP`, a suspended machine) is not terminated when it resumes.

use std::fmt::Write as _;
use std::io::{self, Write as _};
use std::path::Path;
use std::sync::mpsc;
use std::time::{Duration, Instant};

pub use chatty_runtime::heartbeat::{Activity, Heartbeat};

use crate::logging;

/// The exit code of a process that the watchdog has terminated.
pub const EXIT_CODE: u8 = 3;
/// How many times the heartbeat is checked in a time as long as the limit.
const CHECKS_PER_LIMIT: u32 = 30;
/// The time allowed for writing the report, since standard error may be what blocks the loop.
const REPORT_TIMEOUT: Duration = Duration::from_secs(1);
/// The maximum number of threads in the report.
const REPORTED_THREADS_MAX: usize = 64;

// Positions in `/proc/self/task/*/stat`, counted from the first field after the thread's name.
const STAT_STATE: usize = 0;
const STAT_USER_TICKS: usize = 11;
const STAT_SYSTEM_TICKS: usize = 12;

/// Measures how long the loop has been stalled.
#[derive(Debug)]
struct StallDetector {
    limit: Duration,
    /// The longest gap between two checks that counts in full. A longer gap means that the
    /// watchdog's thread was frozen too.
    gap_max: Duration,
    /// The time of the last check, measured from the watchdog's start.
    checked_at: Duration,
    /// The heartbeat's count at the last check. It changes whenever the loop makes progress.
    beats: u64,
    /// How long `beats` has stayed the same, without the time in which the process was frozen.
    stalled_for: Duration,
}

impl StallDetector {
    fn new(limit: Duration, now: Duration, beats: u64) -> Self {
        let gap_max = check_interval(limit) * 2;
        Self { limit, gap_max, checked_at: now, beats, stalled_for: Duration::ZERO }
    }

    /// Records that the heartbeat's count is `beats` at the time `now`. Returns how long the loop
    /// has been stalled if that has reached the limit, and otherwise `None`.
    fn check(&mut self, now: Duration, beats: u64) -> Option<Duration> {
        let gap = now.saturating_sub(self.checked_at);
        self.checked_at = now;
        if beats != self.beats {
            self.beats = beats;
            self.stalled_for = Duration::ZERO;
            return None;
        }

        // Frozen time is not the loop's fault, so such a gap counts as one normal interval.
        let was_frozen = gap > self.gap_max;
        self.stalled_for += if was_frozen { check_interval(self.limit) } else { gap };
        (self.stalled_for >= self.limit).then_some(self.stalled_for)
    }
}

/// The time between two checks.
fn check_interval(limit: Duration) -> Duration {
    limit / CHECKS_PER_LIMIT
}

/// A handle to the watchdog thread. The thread ends when the handle is dropped.
#[derive(Debug)]
pub struct Watchdog {
    /// Nothing is ever sent. Dropping the sender wakes the thread and ends it.
    _alive: mpsc::Sender<()>,
}

impl Watchdog {
    /// Starts the watchdog thread. Once the loop has been stalled for `limit`, the thread calls
    /// `on_stall` with a report, and ends. A server passes [`end_process`].
    ///
    /// # Errors
    /// The thread cannot be created.
    pub fn start(
        heartbeat: Heartbeat,
        limit: Duration,
        on_stall: impl FnOnce(String) + Send + 'static,
    ) -> io::Result<Self> {
        let (alive_sender, alive_receiver) = mpsc::channel();
        let started_at = Instant::now();
        let interval = check_interval(limit);
        let mut detector = StallDetector::new(limit, Duration::ZERO, heartbeat.beats());

        std::thread::Builder::new().name("watchdog".into()).spawn(move || {
            // This sleeps for one interval, but ends early if the handle is dropped.
            while alive_receiver.recv_timeout(interval) == Err(mpsc::RecvTimeoutError::Timeout) {
                if let Some(stalled_for) = detector.check(started_at.elapsed(), heartbeat.beats()) {
                    on_stall(stall_report(stalled_for, heartbeat.description()));
                    return;
                }
            }
        })?;
        Ok(Self { _alive: alive_sender })
    }
}

/// Writes the report to standard error, and exits with [`EXIT_CODE`].
pub fn end_process(report: String) {
    let (written_sender, written_receiver) = mpsc::channel();
    let write_report = move || {
        // Bypass the logger, where the loop may be stuck. `json_line` returns `None` if the log's
        // format is plain text.
        let report = report.trim_end();
        let json_line = logging::json_line("ERROR", report);
        let line = json_line.unwrap_or_else(|| format!("chatty-server: {report}"));
        let _ = writeln!(io::stderr(), "{line}");
        let _ = written_sender.send(());
    };

    // Another thread does the writing, so that the process exits even if the write blocks.
    if std::thread::Builder::new().spawn(write_report).is_ok() {
        let _ = written_receiver.recv_timeout(REPORT_TIMEOUT);
    }
    std::process::exit(EXIT_CODE.into());
}

/// Describes the stall, and what each of the process's threads is doing.
fn stall_report(stalled_for: Duration, activity: &str) -> String {
    let mut report = format!(
        "the event loop has been stalled for {:.1} s; it is stuck at: {activity}. The watchdog is terminating the \
         process. Threads (name, state, CPU ticks, kernel wait channel):\n",
        stalled_for.as_secs_f64()
    );

    let Ok(threads) = std::fs::read_dir("/proc/self/task") else { return report };
    for thread in threads.flatten().take(REPORTED_THREADS_MAX) {
        describe_thread(&thread.path(), &mut report);
    }
    report
}

/// Adds a thread to the report. `folder` is the thread's folder in `/proc`.
fn describe_thread(folder: &Path, report: &mut String) {
    let read_file = |name: &str| std::fs::read_to_string(folder.join(name)).unwrap_or_default();
    let stat = read_file("stat");

    // `stat` looks like `42 (thread name) S 1 …`. The name may contain spaces, so skip past it
    // before splitting the fields.
    let after_name = stat.rsplit_once(") ").map_or("", |(_, rest)| rest);
    let fields: Vec<&str> = after_name.split(' ').collect();
    let field = |index: usize| fields.get(index).copied().unwrap_or("?");
    let _ = writeln!(
        report,
        "  {:<16} {} {}+{} {}",
        read_file("comm").trim(),
        field(STAT_STATE),
        field(STAT_USER_TICKS),
        field(STAT_SYSTEM_TICKS),
        read_file("wchan").trim()
    );

    // Only root can read the kernel stack.
    for line in read_file("stack").lines() {
        let _ = writeln!(report, "    {line}");
    }
}

#[cfg(test)]
mod tests {
    use chatty_runtime::heartbeat::BEAT_INTERVAL;

    use super::*;

    const fn s(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn stall_is_detected_at_the_limit() {
        let mut detector = StallDetector::new(s(30), s(0), 7);
        assert!((1..30).all(|at| detector.check(s(at), 7).is_none()));
        assert_eq!(detector.check(s(30), 7), Some(s(30)));
    }

    #[test]
    fn every_beat_resets_the_count() {
        let mut detector = StallDetector::new(s(30), s(0), 0);
        // The count rises every 29 s, just before the limit is reached.
        for at in 1..200 {
            assert_eq!(detector.check(s(at), at / 29), None, "at {at} s");
        }
    }

    #[test]
    fn idle_loop_may_be_half_a_second_late_at_the_shortest_limit() {
        let mut detector = StallDetector::new(s(1), s(0), 0);
        let check_times = (1_u32..).map(|nth| check_interval(s(1)) * nth);
        for at in check_times.take_while(|at| *at < BEAT_INTERVAL + Duration::from_millis(500)) {
            assert_eq!(detector.check(at, 0), None, "at {at:?}");
        }
    }

    #[test]
    fn frozen_time_does_not_count() {
        let mut detector = StallDetector::new(s(30), s(0), 0);
        assert!((1..=20).all(|at| detector.check(s(at), 0).is_none()));
        // The process is frozen for an hour, which counts as 1 s. After 8 more seconds, the stall
        // is 20 + 1 + 8 = 29 s long.
        assert!((3620..=3628).all(|at| detector.check(s(at), 0).is_none()));
        assert_eq!(detector.check(s(3629), 0), Some(s(30)));
    }

    #[test]
    fn stall_report_names_the_activity() {
        let heartbeat = Heartbeat::default();
        heartbeat.beat();
        heartbeat.set_activity(Activity::Deliver);
        let (report_sender, reports) = mpsc::channel();
        let limit = Duration::from_millis(60);
        let _watchdog =
            Watchdog::start(heartbeat, limit, move |report| report_sender.send(report).unwrap())
                .unwrap();

        let report = reports.recv_timeout(s(20)).expect("the watchdog reports the stall");

        assert!(report.contains("it is stuck at: output: an item to clients"), "{report}");
        assert!(report.contains("watchdog"), "the threads are named: {report}");
    }

    #[test]
    fn dropped_watchdog_does_not_fire() {
        let (report_sender, reports) = mpsc::channel::<String>();
        let limit = Duration::from_secs(30);
        let watchdog = Watchdog::start(Heartbeat::default(), limit, move |report| {
            drop(report_sender.send(report))
        })
        .unwrap();
        drop(watchdog);
        // The thread ends, and drops the sender without having sent a report.
        assert_eq!(reports.recv_timeout(s(20)), Err(mpsc::RecvTimeoutError::Disconnected));
    }
}
