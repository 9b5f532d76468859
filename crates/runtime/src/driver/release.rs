//! A task that lets client sessions send their held output, a few sessions at a time.
//!
//! Each session has a queue, and a *writer*: the task that sends the queue's contents to the
//! client. The event loop can *hold* output, which means to queue it without waking the writer. It
//! then passes the queue to the [`Releaser`], which later *releases* it by waking the writer.
//!
//! A write to one client costs a packet, which is far more than the message in it. If the thousands
//! of writers of a large room woke at once, the event loop, the links and the socket would wait
//! behind them in Tokio's run queue. So the releaser wakes one *slice* of writers, lets them run,
//! and then *rests* for as long as they took. Meanwhile, the later sessions collect more messages
//! for their one packet.
//!
//! Servers that compete for a machine's cores rest longer. Otherwise they would starve the programs
//! on that machine that receive the packets, and the backlog would move to where it can't be
//! batched.

use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, sleep_until};

use crate::transport::session_queue::SessionQueue;

/// The number of writers in a slice.
pub(super) const SLICE_WRITERS: usize = 32;
/// The shortest rest. Shorter ones are added up, because timers have a resolution of a millisecond.
const REST_MIN: Duration = Duration::from_millis(2);
/// The longest rest. A slice may seem to take long only because other work ran in between.
const REST_MAX: Duration = Duration::from_millis(4);
/// The task does not rest while it is at least this far behind. Its channel needs no other bound,
/// because a queue is passed to it only once for each write to the client.
const OVERDUE: Duration = Duration::from_millis(500);

/// Queues whose output is waiting to be released.
struct HeldQueues {
    /// The earliest time at which the queues are released.
    due: Instant,
    queues: Vec<SessionQueue>,
}

/// The event loop's handle to the task. The task ends when the handle is dropped.
pub struct Releaser(mpsc::UnboundedSender<HeldQueues>);

impl Releaser {
    /// Starts the task. Its rests are multiplied by the number of servers that compete for this
    /// machine's cores.
    pub fn spawn(competing_servers: u32) -> Self {
        let (sender, held) = mpsc::unbounded_channel();
        tokio::spawn(run(held, competing_servers));
        Self(sender)
    }

    /// Releases these queues after `delay`, and after those of earlier calls.
    pub(super) fn release_after(&self, delay: Duration, queues: Vec<SessionQueue>) {
        if !queues.is_empty() {
            // The task only ends early if the runtime is shutting down.
            let _ = self.0.send(HeldQueues { due: Instant::now() + delay, queues });
        }
    }
}

/// Releases the queues that arrive on `held`, in order, until the channel closes.
async fn run(mut held: mpsc::UnboundedReceiver<HeldQueues>, competing_servers: u32) {
    // Both carry over from one group of queues to the next, so small groups also add up to a slice.
    let mut woken_in_slice = 0;
    let mut rest_owed = Duration::ZERO;
    while let Some(HeldQueues { due, queues }) = held.recv().await {
        if due > Instant::now() {
            sleep_until(due).await;
        }

        for queue in queues {
            let has_woken_writer = queue.release();
            if has_woken_writer {
                woken_in_slice += 1;
            }
            if woken_in_slice < SLICE_WRITERS {
                continue;
            }

            // A slice is full. Let its writers run, and measure how long they take.
            woken_in_slice = 0;
            let began = Instant::now();
            tokio::task::yield_now().await;
            rest_owed += began.elapsed() * competing_servers;

            if due.elapsed() >= OVERDUE {
                rest_owed = Duration::ZERO;
            } else if rest_owed >= REST_MIN {
                sleep(rest_owed.min(REST_MAX)).await;
                rest_owed = Duration::ZERO;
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
        let held_queue = |_| {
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
        (0..count).map(held_queue).collect()
    }

    #[tokio::test]
    async fn other_tasks_run_between_the_slices_of_a_large_room() {
        let writes = Arc::default();
        let releaser = Releaser::spawn(1);
        releaser.release_after(Duration::ZERO, held_queues(20 * SLICE_WRITERS, &writes));

        // Record the number of writes so far, each time that this task gets to run.
        let mut write_counts = vec![0];
        while write_counts.last() != Some(&(20 * SLICE_WRITERS)) {
            tokio::task::yield_now().await;
            write_counts.push(writes.load(Ordering::Relaxed));
        }
        assert!(
            write_counts.windows(2).all(|pair| pair[1] - pair[0] <= 2 * SLICE_WRITERS),
            "{write_counts:?}"
        );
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
