//! The event loop's progress, which the watchdog checks.

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, AtomicU64, Ordering};
use std::time::Duration;

/// The loop iterates at least this often, even when idle. That is far below the shortest limit of
/// one second, because an iteration may be late on a busy machine.
#[doc(hidden)]
pub const BEAT_INTERVAL: Duration = Duration::from_millis(250);

macro_rules! stages {
    ($($name:ident $words:literal,)*) => {
        /// What the loop is doing.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[repr(u8)]
        pub enum Activity {
            $(#[doc = $words] $name,)*
        }

        const DESCRIPTIONS: &[&str] = &[$($words,)*];
    };
}

stages! {
    Waiting "waiting for an input",
    LinkUp "input: a link is up",
    LinkDown "input: a link is down",
    Frame "input: a frame from another server",
    Hint "input: a hint that a server died",
    Wrote "input: bytes were sent to a server",
    SessionUp "input: a client connected",
    Request "input: a client request",
    SessionDown "input: a client disconnected",
    Drained "input: bytes were sent to a client",
    Persisted "input: a batch is on the disk",
    PersistFailed "input: the disk refused a batch",
    Anew "input: events recovered from a damaged database",
    ReadDone "input: a read is done",
    Operator "input: the operator's command",
    Timeout "the replica's timers",
    Flush "end of a tick: collecting sends and writes",
    Send "output: a frame to other servers",
    Close "output: closing a connection",
    Persist "output: a batch to the disk thread",
    Read "output: a query to the disk threads",
    Deliver "output: an item to clients",
    Log "output: a log line",
}

/// The loop's progress and current activity. Clones share their state.
#[derive(Clone, Debug)]
pub struct Heartbeat(Arc<State>);

#[derive(Debug)]
struct State {
    beats: AtomicU64,
    doing: AtomicU8,
}

impl Default for Heartbeat {
    fn default() -> Self {
        Self(Arc::new(State {
            beats: AtomicU64::new(0),
            doing: AtomicU8::new(Activity::Waiting as u8),
        }))
    }
}

impl Heartbeat {
    /// Records the start of a loop iteration.
    pub fn beat(&self) {
        self.0.beats.fetch_add(1, Ordering::Relaxed);
    }

    /// Records the loop's current activity.
    pub fn set_activity(&self, activity: Activity) {
        self.0.doing.store(activity as u8, Ordering::Relaxed);
    }

    /// The number of iterations so far.
    #[doc(hidden)]
    pub fn beats(&self) -> u64 {
        self.0.beats.load(Ordering::Relaxed)
    }

    /// The current activity, in words.
    #[doc(hidden)]
    pub fn description(&self) -> &'static str {
        let doing = usize::from(self.0.doing.load(Ordering::Relaxed));
        DESCRIPTIONS.get(doing).copied().unwrap_or("something unknown")
    }
}
