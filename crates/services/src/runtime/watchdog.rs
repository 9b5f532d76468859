//! Terminates a process whose event loop is stalled. An unresponsive server is worse than none,
//! since peers and clients would wait for it.
//!
//! The loop reports each activity to its [`Heartbeat`], which a separate thread checks. Only time
//! in which that thread ran counts, so a frozen process (`SIGSTOP`, a suspended machine) is not
//! terminated when it resumes.

use std::fmt::Write as _;
use std::io::{self, Write as _};
use std::path::Path;
use std::sync::mpsc;
use std::time::{Duration, Instant};

pub use chatty_runtime::heartbeat::{Activity, Heartbeat};

use crate::logging;

/// The exit code of a terminated process.
pub const EXIT_CODE: u8 = 3;
/// The number of checks within the limit.
const CHECKS: u32 = 30;
/// The time allowed for writing the report, since standard error may be what blocks the loop.
const REPORT_LIMIT: Duration = Duration::from_secs(1);
/// The maximum number of threads in the report.
const THREADS: usize = 64;
// Positions in `/proc/self/task/*/stat`, counted from the first field after the thread's name.
const STAT_STATE: usize = 0;
const STAT_USER_TICKS: usize = 11;
const STAT_SYSTEM_TICKS: usize = 12;

/// Measures how long the loop has been stalled.
#[derive(Debug)]
struct StallDetector {
    limit: Duration,
    /// The longest gap between two checks that counts in full. A longer one means that this thread
    /// was frozen too.
    gap_max: Duration,
    checked_at: Duration,
    /// The heartbeat's count at the last check. It changes whenever the loop makes progress.
    beats: u64,
    stalled: Duration,
}

impl StallDetector {
    fn new(limit: Duration, at: Duration, beats: u64) -> Self {
        Self { limit, gap_max: period(limit) * 2, checked_at: at, beats, stalled: Duration::ZERO }
    }

    /// Performs a check, and returns the stall time if it exceeds the limit.
    fn check(&mut self, at: Duration, beats: u64) -> Option<Duration> {
        let gap = at.saturating_sub(self.checked_at);
        self.checked_at = at;
        if beats != self.beats {
            self.beats = beats;
            self.stalled = Duration::ZERO;
            return None;
        }

        // A longer gap is not the loop's fault, so count one normal period.
        self.stalled += if gap > self.gap_max { period(self.limit) } else { gap };
        (self.stalled >= self.limit).then_some(self.stalled)
    }
}

/// The time between two checks.
fn period(limit: Duration) -> Duration {
    limit / CHECKS
}

/// The watchdog thread, which ends when this is dropped.
#[derive(Debug)]
pub struct Watchdog {
    _alive: mpsc::Sender<()>,
}

impl Watchdog {
    /// Starts the watchdog. `end` receives the report and should terminate the process.
    ///
    /// # Errors
    /// The thread cannot be created.
    pub fn start(
        heartbeat: Heartbeat,
        limit: Duration,
        end: impl FnOnce(String) + Send + 'static,
    ) -> io::Result<Self> {
        // Nothing is ever sent. Dropping the sender wakes the thread and ends it.
        let (alive, gone) = mpsc::channel();
        let began = Instant::now();
        let mut detector = StallDetector::new(limit, Duration::ZERO, heartbeat.beats());
        std::thread::Builder::new().name("watchdog".into()).spawn(move || {
            while gone.recv_timeout(period(limit)) == Err(mpsc::RecvTimeoutError::Timeout) {
                if let Some(stalled) = detector.check(began.elapsed(), heartbeat.beats()) {
                    return end(stall_report(stalled, heartbeat.description()));
                }
            }
        })?;
        Ok(Self { _alive: alive })
    }
}

/// Writes the report to standard error, and exits with [`EXIT_CODE`].
pub fn end_process(text: String) {
    let (sender, receiver) = mpsc::channel();
    let report = move || {
        // Bypass the logger, where the loop may be stuck.
        let text = text.trim_end();
        let object = logging::json_line("ERROR", text);
        let line = object.unwrap_or_else(|| format!("chatty-server: {text}"));
        let _ = writeln!(io::stderr(), "{line}");
        let _ = sender.send(());
    };
    if std::thread::Builder::new().spawn(report).is_ok() {
        let _ = receiver.recv_timeout(REPORT_LIMIT);
    }
    std::process::exit(EXIT_CODE.into());
}

/// Describes the stall, and what each of the process's threads is doing.
fn stall_report(stalled: Duration, doing: &str) -> String {
    let mut report = format!(
        "the event loop has been stalled for {:.1} s; it is stuck at: {doing}. The watchdog is terminating the \
         process. Threads (name, state, CPU ticks, kernel wait channel):\n",
        stalled.as_secs_f64()
    );

    let Ok(tasks) = std::fs::read_dir("/proc/self/task") else { return report };
    for task in tasks.flatten().take(THREADS) {
        describe_thread(&task.path(), &mut report);
    }
    report
}

/// Adds a thread to the report. `folder` is the thread's folder in `/proc`.
fn describe_thread(folder: &Path, report: &mut String) {
    let file = |name: &str| std::fs::read_to_string(folder.join(name)).unwrap_or_default();
    let stat = file("stat");

    // The thread's name is in parentheses, and may contain spaces.
    let after_name = stat.rsplit_once(") ").map_or("", |(_, rest)| rest);
    let fields: Vec<&str> = after_name.split(' ').collect();
    let field = |index: usize| fields.get(index).copied().unwrap_or("?");
    let _ = writeln!(
        report,
        "  {:<16} {} {}+{} {}",
        file("comm").trim(),
        field(STAT_STATE),
        field(STAT_USER_TICKS),
        field(STAT_SYSTEM_TICKS),
        file("wchan").trim()
    );

    // Only root can read the kernel stack.
    for line in file("stack").lines() {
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
        for at in 1..200 {
            assert_eq!(detector.check(s(at), at / 29), None, "at {at} s");
        }
    }

    #[test]
    fn idle_loop_may_be_half_a_second_late_at_the_shortest_limit() {
        let mut detector = StallDetector::new(s(1), s(0), 0);
        let looks = (1_u32..).map(|nth| period(s(1)) * nth);
        for at in looks.take_while(|at| *at < BEAT_INTERVAL + Duration::from_millis(500)) {
            assert_eq!(detector.check(at, 0), None, "at {at:?}");
        }
    }

    #[test]
    fn frozen_time_does_not_count() {
        let mut detector = StallDetector::new(s(30), s(0), 0);
        assert!((1..=20).all(|at| detector.check(s(at), 0).is_none()));
        // Frozen for an hour, then 9 more seconds: 20 + 1 + 8.
        assert!((3620..=3628).all(|at| detector.check(s(at), 0).is_none()));
        assert_eq!(detector.check(s(3629), 0), Some(s(30)));
    }

    #[test]
    fn stall_report_names_the_activity() {
        let heartbeat = Heartbeat::default();
        heartbeat.beat();
        heartbeat.set_activity(Activity::Deliver);
        let (end, ended) = mpsc::channel();
        let limit = Duration::from_millis(60);
        let _watchdog =
            Watchdog::start(heartbeat, limit, move |report| end.send(report).unwrap()).unwrap();

        let report = ended.recv_timeout(s(20)).expect("it is noticed");

        assert!(report.contains("it is stuck at: output: an item to clients"), "{report}");
        assert!(report.contains("watchdog"), "the threads are named: {report}");
    }

    #[test]
    fn dropped_watchdog_does_not_fire() {
        let (end, ended) = mpsc::channel::<String>();
        let limit = Duration::from_secs(30);
        let watchdog =
            Watchdog::start(Heartbeat::default(), limit, move |report| drop(end.send(report)))
                .unwrap();
        drop(watchdog);
        // The thread is gone, and `end` with it.
        assert_eq!(ended.recv_timeout(s(20)), Err(mpsc::RecvTimeoutError::Disconnected));
    }
}
