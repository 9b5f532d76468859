//! Shares out the memory and the threads with which other programs' documents are read, parsed and
//! converted.
//!
//! Each resource is a [`Quota`], of which one sender can only have a part, so that it can't starve
//! the others. Paging webhooks have a [`Lane`] of their own, so that nothing else delays a page.
//!
//! The work runs in [`block_in_place`], which first hands the thread's connections to another thread.

use std::collections::HashMap;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::task::Poll;
use std::time::Duration;

use chatty_core::session::ErrorReason;
use chatty_runtime::gateway::local::Rejection;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::block_in_place;
use tokio::time::timeout;

use super::budget;

/// How many documents a lane works on at once. A sender gets one of these threads.
const THREADS_MAX: usize = 2;
/// The bodies that a lane buffers, in bytes.
const BODIES_BYTES_MAX: usize = 24 << 20;
/// One sender's part of that.
const SENDER_BYTES_MAX: usize = 2 << 20;
/// One paging webhook's part of that, which fits two of its largest bodies.
const PAGING_SENDER_BYTES_MAX: usize = 8 << 20;
/// The memory of the parsed documents that outlive their turn on a thread.
const DOCUMENTS_BYTES_MAX: usize = 2 * budget::MEMORY_BYTES_MAX;
/// Up to this size, a body or a parsed document is like a request's head: the limit on connections
/// bounds its memory, so it needs no quota.
pub(super) const SMALL_BYTES_MAX: usize = 16 << 10;
/// How long a request waits for a quota. The limit on connections bounds how many can wait.
const WAIT_LIMIT: Duration = Duration::from_secs(5);
/// How long a refused sender is asked to wait.
const RETRY_MS: u32 = 1000;

/// The hash of whatever identifies a sender.
type SenderId = blake3::Hash;

/// A gateway's lanes.
pub(super) struct Workers {
    ordinary: Arc<Lane>,
    paging: Arc<Lane>,
}

impl Workers {
    pub(super) fn new() -> Self {
        Self { ordinary: Lane::new(SENDER_BYTES_MAX), paging: Lane::new(PAGING_SENDER_BYTES_MAX) }
    }

    /// The share of a sender. `sender` is an account or a verified credential, or else an address.
    pub(super) fn share(&self, sender: &str) -> Share {
        Share { lane: Arc::clone(&self.ordinary), sender: blake3::hash(sender.as_bytes()) }
    }

    /// The share of the paging webhook with this secret.
    pub(super) fn paging_share(&self, secret: &str) -> Share {
        Share { lane: Arc::clone(&self.paging), sender: blake3::hash(secret.as_bytes()) }
    }
}

/// The resources for one class of requests.
struct Lane {
    threads: Quota,
    bodies: Quota,
    documents: Quota,
}

impl Lane {
    fn new(sender_bytes_max: usize) -> Arc<Self> {
        Arc::new(Self {
            threads: Quota::new(THREADS_MAX, 1),
            bodies: Quota::new(BODIES_BYTES_MAX, sender_bytes_max),
            documents: Quota::new(DOCUMENTS_BYTES_MAX, budget::MEMORY_BYTES_MAX),
        })
    }
}

/// One sender's access to a lane.
pub(super) struct Share {
    lane: Arc<Lane>,
    sender: SenderId,
}

impl Share {
    /// Waits for the memory to buffer a body of at most `bytes_max` bytes. Meanwhile, the body stays
    /// with its sender.
    pub(super) async fn reserve_body(
        &self,
        declared_bytes: Option<u64>,
        bytes_max: usize,
    ) -> Result<Permit, Rejection> {
        let bytes = declared_bytes.map_or(Ok(bytes_max), usize::try_from).unwrap_or(usize::MAX);
        // A body that is declared too large is refused without being read.
        if bytes <= SMALL_BYTES_MAX || bytes > bytes_max {
            return Ok(Permit::default());
        }
        timeout(WAIT_LIMIT, self.lane.bodies.take(self.sender, bytes)).await.map_err(|_| busy())
    }

    /// Accounts for a parsed document that is kept. This doesn't wait, because the document already
    /// takes its memory.
    pub(super) fn reserve_document(&self, bytes: usize) -> Result<Permit, Rejection> {
        if bytes <= SMALL_BYTES_MAX {
            return Ok(Permit::default());
        }
        self.lane.documents.try_take(self.sender, bytes).ok_or_else(busy)
    }

    /// Waits for a thread, and runs a job on it.
    pub(super) async fn run<T>(&self, job: impl FnOnce() -> T) -> Result<T, Rejection> {
        let turn = timeout(WAIT_LIMIT, self.lane.threads.take(self.sender, 1)).await;
        let _turn = turn.map_err(|_| busy())?;
        Ok(block_in_place(job))
    }

    /// Runs a handler that converts documents between its requests to the core. It has a thread only
    /// while it computes. It is never refused, because it may already have changed something.
    pub(super) async fn drive<F: Future>(&self, mut handler: Pin<Box<F>>) -> F::Output {
        loop {
            let turn = self.lane.threads.take(self.sender, 1).await;
            let step =
                poll_fn(|context| Poll::Ready(block_in_place(|| handler.as_mut().poll(context))));
            if let Poll::Ready(output) = step.await {
                return output;
            }

            // The handler has arranged for this task to be woken when it can continue.
            drop(turn);
            until_woken().await;
        }
    }
}

/// Suspends the current task until something wakes it.
async fn until_woken() {
    let mut has_slept = false;
    poll_fn(
        |_| if std::mem::replace(&mut has_slept, true) { Poll::Ready(()) } else { Poll::Pending },
    )
    .await;
}

fn busy() -> Rejection {
    let reason = "this server is busy with large requests; send fewer at once, and try again";
    Rejection { cause: ErrorReason::Busy, reason: reason.into(), retry_ms: RETRY_MS }
}

/// A part of a quota, which is given back when this is dropped.
#[derive(Default)]
pub(super) struct Permit {
    _of_sender: Option<OwnedSemaphorePermit>,
    _of_total: Option<OwnedSemaphorePermit>,
}

/// An amount of a resource. A request first waits for its sender's part, and only then queues for
/// the total. So a sender's backlog is never ahead of another sender.
struct Quota {
    total: Arc<Semaphore>,
    sender_max: usize,
    /// The parts of the senders. One lives as long as a request holds it or waits for it.
    senders: Mutex<HashMap<SenderId, Weak<Semaphore>>>,
}

impl Quota {
    fn new(total: usize, sender_max: usize) -> Self {
        Self { total: Arc::new(Semaphore::new(total)), sender_max, senders: Mutex::default() }
    }

    fn part_of(&self, sender: SenderId) -> Arc<Semaphore> {
        let mut senders = self.senders.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(part) = senders.get(&sender).and_then(Weak::upgrade) {
            return part;
        }

        senders.retain(|_, part| part.strong_count() > 0);
        let part = Arc::new(Semaphore::new(self.sender_max));
        senders.insert(sender, Arc::downgrade(&part));
        part
    }

    async fn take(&self, sender: SenderId, amount: usize) -> Permit {
        let amount = u32::try_from(amount).unwrap_or(u32::MAX);
        // Acquiring only fails on a closed semaphore, and these are never closed.
        let of_sender = self.part_of(sender).acquire_many_owned(amount).await.ok();
        let of_total = Arc::clone(&self.total).acquire_many_owned(amount).await.ok();
        Permit { _of_sender: of_sender, _of_total: of_total }
    }

    fn try_take(&self, sender: SenderId, amount: usize) -> Option<Permit> {
        let amount = u32::try_from(amount).ok()?;
        let of_sender = self.part_of(sender).try_acquire_many_owned(amount).ok()?;
        let of_total = Arc::clone(&self.total).try_acquire_many_owned(amount).ok()?;
        Some(Permit { _of_sender: Some(of_sender), _of_total: Some(of_total) })
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use tokio::sync::oneshot;

    use super::*;

    #[test]
    fn a_senders_backlog_does_not_delay_another_sender() {
        let quota = Quota::new(2, 1);
        let [ann, bob, cid] = [b"ann", b"bob", b"cid"].map(|name| blake3::hash(name));
        let _running = quota.try_take(ann, 1).unwrap();
        let mut backlog = Box::pin(quota.take(ann, 1));
        assert!(backlog.as_mut().now_or_never().is_none());

        let other = quota.try_take(bob, 1).unwrap();
        assert!(quota.try_take(cid, 1).is_none());
        drop(other);
        assert!(quota.try_take(cid, 1).is_some());
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn a_page_runs_while_all_other_threads_are_taken() {
        let workers = Workers::new();
        let _taken = [b"ann", b"bob"]
            .map(|name| workers.ordinary.threads.try_take(blake3::hash(name), 1).unwrap());
        assert_eq!(workers.paging_share("ann").run(|| 7).await.ok(), Some(7));
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn a_waiting_handler_has_no_thread() {
        let share = Workers::new().share("ann");
        let (sender, receiver) = oneshot::channel();
        let handler = share.drive(Box::pin(receiver));
        let (received, sent) = tokio::join!(handler, share.run(|| sender.send(7)));
        assert_eq!(received, Ok(7));
        assert!(matches!(sent, Ok(Ok(()))));
    }
}
