//! Limits how long an HTTP connection stays open.
//!
//! Each connection has a [`Deadline`], and is closed when that passes. The handlers of the
//! connection push the deadline back: with [`Deadline::renew`] for each request, and with
//! [`Deadline::extend`] for each piece of a file that is uploaded or downloaded.
//!
//! The first `extend` also moves the connection to the threads that are reserved for file
//! transfers, so that encrypting a large file doesn't delay chat messages.

use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

/// The time for a request: enough to load the whole web app at 1 KB/s.
const REQUEST_LIMIT: Duration = Duration::from_mins(5);
/// The time for each piece of a file, at the same speed.
const PIECE_LIMIT: Duration = Duration::from_mins(10);

/// The time at which a connection is closed. Clones share the same time.
///
/// The watch channel notifies [`Self::run`] only when the connection transfers a file, not on every
/// change of the time.
#[derive(Clone)]
pub(super) struct Deadline(watch::Sender<Instant>);

impl Deadline {
    /// Creates a deadline that is `limit` from now.
    pub(super) fn after(limit: Duration) -> Self {
        Self(watch::Sender::new(Instant::now() + limit))
    }

    /// Allows at least [`REQUEST_LIMIT`] from now on, for a new request.
    pub(super) fn renew(&self) {
        self.0.send_if_modified(|deadline| {
            *deadline = (*deadline).max(Instant::now() + REQUEST_LIMIT);
            // Don't notify `run`, which would move the connection to the transfer threads.
            false
        });
    }

    /// Allows [`PIECE_LIMIT`] from now on, for one more piece of a file. This also makes
    /// [`Self::run`] move the connection to the transfer threads.
    pub(super) fn extend(&self) {
        self.0.send_replace(Instant::now() + PIECE_LIMIT);
    }

    /// Runs a connection until it ends or the deadline passes. It runs in the caller's task at
    /// first, and on the runtime `transfers` after the first [`Self::extend`].
    pub(super) async fn run(self, connection: impl Future + Send + 'static, transfers: &Handle) {
        let mut connection = Box::pin(connection);
        let mut extended = self.0.subscribe();
        tokio::select! {
            _ = &mut connection => return,
            () = self.passed() => return,
            _ = extended.changed() => {}
        }

        let moved = transfers.spawn(async move {
            tokio::select! {
                _ = connection => {}
                () = self.passed() => {}
            }
        });

        // This fails only when the server stops.
        let _ = moved.await;
    }

    /// Waits until the deadline has passed, however often it is pushed back meanwhile.
    async fn passed(&self) {
        loop {
            let deadline = *self.0.borrow();
            if deadline <= Instant::now() {
                return;
            }
            sleep_until(deadline).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{future, thread};

    use tokio::sync::oneshot;

    use super::*;

    #[tokio::test]
    async fn passed_deadline_ends_a_connection_unless_it_was_renewed() {
        let deadline = Deadline::after(Duration::ZERO);
        let (finish, finished) = oneshot::channel();
        deadline.clone().run(future::pending::<()>(), &Handle::current()).await;
        deadline.renew();
        let connection = async move {
            tokio::task::yield_now().await;
            finish.send(())
        };
        deadline.run(connection, &Handle::current()).await;
        assert_eq!(finished.await, Ok(()));
    }

    #[tokio::test]
    async fn transfer_extends_the_deadline_and_changes_threads() {
        let mut builder = tokio::runtime::Builder::new_multi_thread();
        let transfers = builder.worker_threads(1).enable_time().build().unwrap();
        let began = Instant::now();
        let deadline = Deadline::after(REQUEST_LIMIT);
        let shared_deadline = deadline.clone();
        let first_thread = thread::current().id();
        let (finish, finished) = oneshot::channel();
        let transfer = async move {
            shared_deadline.extend();
            while thread::current().id() == first_thread {
                tokio::task::yield_now().await;
            }
            finish.send(*shared_deadline.0.borrow())
        };
        deadline.run(transfer, transfers.handle()).await;
        transfers.shutdown_background();
        assert!(finished.await.unwrap() >= began + PIECE_LIMIT);
    }

    mod long {
        mod timing {
            use super::super::*;

            #[tokio::test]
            #[ignore = "long"]
            async fn renewed_connection_outlives_the_limit() {
                let limit = Duration::from_millis(200);
                let deadline = Deadline::after(limit);
                let (finish, finished) = oneshot::channel();
                let shared_deadline = deadline.clone();
                let connection = async move {
                    shared_deadline.renew();
                    tokio::time::sleep(2 * limit).await;
                    finish.send(())
                };
                deadline.run(connection, &Handle::current()).await;
                assert_eq!(finished.await, Ok(()));
            }

            #[tokio::test]
            #[ignore = "long"]
            async fn only_a_transfer_outlives_the_limit_and_it_changes_threads() {
                let limit = Duration::from_millis(200);
                Deadline::after(limit).run(future::pending::<()>(), &Handle::current()).await;

                let mut builder = tokio::runtime::Builder::new_multi_thread();
                let transfers = builder.worker_threads(1).enable_time().build().unwrap();
                let deadline = Deadline::after(limit);
                let (finish, finished) = oneshot::channel();
                let shared_deadline = deadline.clone();
                let transfer = async move {
                    shared_deadline.extend();
                    tokio::time::sleep(2 * limit).await;
                    finish.send(thread::current().id())
                };
                deadline.run(transfer, transfers.handle()).await;
                transfers.shutdown_background();
                assert_ne!(finished.await.unwrap(), thread::current().id());
            }
        }
    }
}
