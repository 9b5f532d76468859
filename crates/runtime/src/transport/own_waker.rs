//! Keeps a future that is rarely ready from being polled along with the busy ones in its task.
//!
//! `select!` polls all its branches whenever its task wakes up. A client's task wakes up for every
//! message that it delivers, and would each time also poll the branch that waits for the connection
//! to close.

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;

/// Wraps `future` so that, after the first poll, it is polled only when it has been woken itself.
pub fn with_own_waker<F: Future>(future: F) -> impl Future<Output = F::Output> {
    // `FuturesUnordered` gives each of its futures a separate waker, and polls only the woken ones.
    let mut set = FuturesUnordered::from_iter([future]);
    async move { set.select_next_some().await }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::future::poll_fn;
    use std::pin::pin;

    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn future_is_polled_again_only_after_its_own_wakeup() {
        let polls = Cell::new(0);
        let (sender, mut receiver) = tokio::sync::oneshot::channel();
        let mut quiet = pin!(with_own_waker(poll_fn(|context| {
            polls.set(polls.get() + 1);
            receiver.poll_unpin(context)
        })));
        assert!((0..5).all(|_| quiet.as_mut().now_or_never().is_none()));
        sender.send(7).unwrap();
        assert_eq!((quiet.now_or_never(), polls.get()), (Some(Ok(7)), 2));
    }
}
