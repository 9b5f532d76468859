//! Releases held output to the sessions' writers, a few sessions at a time.
//!
//! A write to one client costs a packet, which is far more than the message in it. Waking the
//! thousands of writers of a large room at once would put the event loop, the links and the socket
//! behind them in the runtime's queue, at every step of every message. So this task wakes a slice
//! of them, lets them run, and then rests for as long as they took. Meanwhile, the later sessions
//! collect more messages for their one packet.
//!
//! Servers that compete for a machine's cores rest longer. Otherwise they starve whatever receives
//! the packets there, and the backlog moves to where it cannot be batched.

use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, sleep_until};

use crate::transport::session_queue::SessionQueue;

/// The most writers that are woken at once.
pub(super) const SLICE: usize = 32;
/// Shorter rests are added up, because timers have a resolution of a millisecond.
const REST_MIN: Duration = Duration::from_millis(2);
/// A slice that was interrupted by other work does not cause a longer rest than this.
const REST_MAX: Duration = Duration::from_millis(4);
/// There is no rest while output is this overdue. That also bounds the task's channel, which has at
/// most one entry for each write.
const OVERDUE: Duration = Duration::from_millis(500);

/// Queues whose output is waiting to be released.
struct Held {
    /// The earliest time at which they are released.
    due: Instant,
    queues: Vec<SessionQueue>,
}

/// A handle to the task, which ends when this is dropped.
pub struct Releaser(mpsc::UnboundedSender<Held>);

impl Releaser {
    /// Starts the task. Its rests are multiplied by the number of servers that compete for this machine's cores.
    pub fn spawn(competing_servers: u32) -> Self {
        let (sender, held) = mpsc::unbounded_channel();
        tokio::spawn(run(held, competing_servers));
        Self(sender)
    }

    /// Releases these queues after `delay`, and after those of earlier calls.
    pub(super) fn release_after(&self, delay: Duration, queues: Vec<SessionQueue>) {
        if !queues.is_empty() {
            // The task only ends early if the runtime is shutting down.
            let _ = self.0.send(Held { due: Instant::now() + delay, queues });
        }
    }
}

async fn run(mut held: mpsc::UnboundedReceiver<Held>, competing_servers: u32) {
    let mut woken = 0;
    let mut rest = Duration::ZERO;
    while let Some(Held { due, queues }) = held.recv().await {
        if due > Instant::now() {
            sleep_until(due).await;
        }

        for queue in queues {
            if queue.release() {
                woken += 1;
            }
            if woken < SLICE {
                continue;
            }

            // A slice is full. Let its writers run, and measure how long they take.
            woken = 0;
            let began = Instant::now();
            tokio::task::yield_now().await;
            rest += began.elapsed() * competing_servers;

            if due.elapsed() >= OVERDUE {
                rest = Duration::ZERO;
            } else if rest >= REST_MIN {
                sleep(rest.min(REST_MAX)).await;
                rest = Duration::ZERO;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;
    use crate::transport::send_queue::{EncodedFrame, SendQueue};

    /// Returns queues with one held frame each. Their writers count the writes.
    fn held_queues(count: usize, writes: &Arc<AtomicUsize>) -> Vec<SessionQueue> {
        let held = |_| {
            let queue = Arc::new(<SendQueue>::default());
            let writes = writes.clone();
            queue.hold(EncodedFrame { bytes: vec![0].into(), cost: 1 });
            let writer = queue.clone();
            tokio::spawn(async move {
                writer.next().await;
                writes.fetch_add(1, Ordering::Relaxed);
            });
            queue.into()
        };
        (0..count).map(held).collect()
    }

    #[tokio::test]
    async fn other_tasks_run_between_the_slices_of_a_large_room() {
        let writes = Arc::default();
        let releaser = Releaser::spawn(1);
        releaser.release_after(Duration::ZERO, held_queues(20 * SLICE, &writes));
        let mut seen = vec![0];
        while seen.last() != Some(&(20 * SLICE)) {
            tokio::task::yield_now().await;
            seen.push(writes.load(Ordering::Relaxed));
        }
        assert!(seen.windows(2).all(|pair| pair[1] - pair[0] <= 2 * SLICE), "{seen:?}");
    }

    #[tokio::test]
    async fn output_is_held_for_the_delay() {
        let writes = Arc::default();
        let releaser = Releaser::spawn(1);
        let began = Instant::now();
        let delay = Duration::from_millis(20);
        releaser.release_after(delay, held_queues(1, &writes));
        while writes.load(Ordering::Relaxed) == 0 {
            tokio::task::yield_now().await;
        }
        assert!(began.elapsed() >= delay);
    }
}
