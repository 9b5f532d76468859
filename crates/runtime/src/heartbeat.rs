//! Lets the watchdog see whether the event loop is making progress.
//!
//! The loop counts a *beat* in its [`Heartbeat`] for each iteration, or *tick*, and records each
//! [`Activity`] before it begins. The watchdog is a thread in `chatty-services`. If the count stops
//! for too long, the watchdog logs the last activity and terminates the process.

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, AtomicU64, Ordering};
use std::time::Duration;

/// The loop iterates at least this often, even when idle. This is far below one second, the
/// watchdog's shortest limit, because an iteration may be late on a busy machine.
#[doc(hidden)]
pub const BEAT_INTERVAL: Duration = Duration::from_millis(250);

/// Defines [`Activity`] and [`DESCRIPTIONS`] from one list of variants and their descriptions.
macro_rules! activities {
    ($($name:ident $description:literal,)*) => {
        /// What the loop is doing.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[repr(u8)]
        pub enum Activity {
            $(#[doc = $description] $name,)*
        }

        /// The description of each [`Activity`], indexed by its discriminant.
        const DESCRIPTIONS: &[&str] = &[$($description,)*];
    };
}

activities! {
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
    /// The number of iterations so far.
    beats: AtomicU64,
    /// The discriminant of the current [`Activity`].
    activity: AtomicU8,
}

impl Default for Heartbeat {
    fn default() -> Self {
        Self(Arc::new(State {
            beats: AtomicU64::new(0),
            activity: AtomicU8::new(Activity::Waiting as u8),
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
        self.0.activity.store(activity as u8, Ordering::Relaxed);
    }

    /// The number of iterations so far.
    #[doc(hidden)]
    pub fn beats(&self) -> u64 {
        self.0.beats.load(Ordering::Relaxed)
    }

    /// The current activity, in words.
    #[doc(hidden)]
    pub fn description(&self) -> &'static str {
        let index = usize::from(self.0.activity.load(Ordering::Relaxed));
        DESCRIPTIONS.get(index).copied().unwrap_or("something unknown")
    }
}
