//! A background task that prepares, uploads or downloads one file. `Transfers` polls its progress
//! and its result, so that the event loop never waits for it.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use chatty_client::transfer::Progress;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

/// The callback through which a task's work reports its progress.
type ProgressCallback = Box<dyn FnMut(Progress) + Send>;

/// A handle to a background task that produces a `T`. Dropping the handle stops the task.
pub struct Task<T> {
    handle: JoinHandle<()>,
    result: oneshot::Receiver<T>,
    /// The number of transferred bytes that the task last reported.
    bytes: Arc<AtomicU64>,
}

impl<T: Send + 'static> Task<T> {
    /// Spawns the future that `make_work` returns. `make_work` gets the callback that updates
    /// [`Self::bytes`].
    pub fn spawn<F>(make_work: impl FnOnce(ProgressCallback) -> F) -> Self
    where
        F: Future<Output = T> + Send + 'static,
    {
        let bytes = Arc::new(AtomicU64::new(0));
        let reported_bytes = Arc::clone(&bytes);
        let on_progress: ProgressCallback =
            Box::new(move |progress| reported_bytes.store(progress.bytes, Ordering::Relaxed));
        let work = make_work(on_progress);

        let (sender, result) = oneshot::channel();
        let handle = tokio::spawn(async move {
            // An error means that the `Task` was dropped, so nobody wants the result.
            let _ = sender.send(work.await);
        });
        Self { handle, result, bytes }
    }

    /// How many bytes have been transferred so far.
    pub fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }

    /// Takes the result. Returns `None` while the task runs, and once the result has been taken.
    pub fn result(&mut self) -> Option<T> {
        self.result.try_recv().ok()
    }
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        self.handle.abort();
    }
}
