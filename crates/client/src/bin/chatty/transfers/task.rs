//! A background task whose progress and result are read without waiting.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use chatty_client::transfer::Progress;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

/// Receives a transfer's progress.
type Reporter = Box<dyn FnMut(Progress) + Send>;

/// Dropping it stops the task.
pub struct Task<T> {
    handle: JoinHandle<()>,
    result: oneshot::Receiver<T>,
    bytes: Arc<AtomicU64>,
}

impl<T: Send + 'static> Task<T> {
    pub fn spawn<F>(start: impl FnOnce(Reporter) -> F) -> Self
    where
        F: Future<Output = T> + Send + 'static,
    {
        let bytes = Arc::new(AtomicU64::new(0));
        let shared = Arc::clone(&bytes);
        let work = start(Box::new(move |progress| shared.store(progress.bytes, Ordering::Relaxed)));
        let (sender, result) = oneshot::channel();
        let handle = tokio::spawn(async move { drop(sender.send(work.await)) });
        Self { handle, result, bytes }
    }

    /// The bytes that have arrived.
    pub fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }

    /// The result, once the task has finished.
    pub fn result(&mut self) -> Option<T> {
        self.result.try_recv().ok()
    }
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        self.handle.abort();
    }
}
