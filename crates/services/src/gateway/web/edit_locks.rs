//! Makes the calls that edit the same message of an app take turns on this server.
//!
//! An edit depends on the one before it: it needs a greater ID, and a piece of a stream is added to
//! the previous text. Two calls that both read the message before either has written would lose one
//! of their edits.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use chatty_core::event::Identity;
use tokio::sync::{Mutex as AsyncMutex, OwnedMutexGuard};
use tokio::time::timeout;

/// The most calls of one app that can hold a lock or wait for one.
const CALLS_PER_APP_MAX: usize = 256;
/// How long a call waits for the calls before it.
const WAIT_LIMIT: Duration = Duration::from_secs(10);

/// The locks of the messages that are being edited. Only the calls keep a lock alive.
#[derive(Default)]
pub(super) struct EditLocks(Mutex<BTreeMap<Identity, Weak<AsyncMutex<()>>>>);

/// The right to edit a message. Dropping it lets the next call proceed.
pub(super) struct EditLock {
    _guard: OwnedMutexGuard<()>,
}

impl EditLocks {
    /// Waits for the earlier calls that edit this message. Returns `None` if its author has too many
    /// calls in progress, or if the wait takes too long.
    pub(super) async fn lock(&self, message: Identity) -> Option<EditLock> {
        let mutex = self.mutex_of(message)?;
        let guard = timeout(WAIT_LIMIT, mutex.lock_owned()).await.ok()?;
        Some(EditLock { _guard: guard })
    }

    fn mutex_of(&self, message: Identity) -> Option<Arc<AsyncMutex<()>>> {
        let mut locks = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        locks.retain(|_, mutex| mutex.strong_count() > 0);

        let of_app = locks.iter().filter(|(other, _)| other.account == message.account);
        let calls: usize = of_app.map(|(_, mutex)| mutex.strong_count()).sum();
        if calls >= CALLS_PER_APP_MAX {
            return None;
        }

        let mutex = locks.get(&message).and_then(Weak::upgrade).unwrap_or_default();
        locks.insert(message, Arc::downgrade(&mutex));
        Some(mutex)
    }
}

#[cfg(test)]
mod tests {
    use chatty_core::id::{AccountId, Mid, RoomId};
    use futures_util::FutureExt;

    use super::*;

    fn message(app: u128, mid: u128) -> Identity {
        Identity { room: RoomId::new(1), account: AccountId::new(app), mid: Mid::new(mid) }
    }

    #[tokio::test]
    async fn only_edits_of_the_same_message_wait_for_each_other() {
        let locks = EditLocks::default();
        let first = locks.lock(message(1, 1)).await.unwrap();

        let mut second = Box::pin(locks.lock(message(1, 1)));
        assert!(second.as_mut().now_or_never().is_none());
        assert!(locks.lock(message(1, 2)).await.is_some());

        drop(first);
        assert!(second.await.is_some());
    }

    #[test]
    fn calls_are_bounded_for_each_app_and_leave_nothing_behind() {
        let locks = EditLocks::default();
        let calls: Vec<_> =
            (0..CALLS_PER_APP_MAX).map(|nth| locks.mutex_of(message(1, nth as u128 / 2))).collect();
        assert!(calls.iter().all(Option::is_some));
        assert!(locks.mutex_of(message(1, 0)).is_none());
        assert!(locks.mutex_of(message(2, 0)).is_some());

        drop(calls);
        assert!(locks.mutex_of(message(1, 0)).is_some());
        assert_eq!(locks.0.lock().unwrap().len(), 1);
    }
}
