//! Computes each step of each server state only once.
//!
//! A cluster's states are combinations of far fewer server states. So each server state is stored
//! once, with the results of the inputs that it has been given, and most steps of the cluster are
//! lookups that don't run the core at all.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::rules::Facts;
use super::scope::Scope;
use super::server::{Effects, Hello, Input, Server};

/// The search stops at this many server states, which take about 2 GB.
const SERVER_STATES_MAX: usize = 120_000;

/// A 64-bit hash that is stable across runs.
pub(super) fn fingerprint(value: impl Hash) -> u64 {
    ahash::RandomState::with_seeds(1, 2, 3, 4).hash_one(value)
}

/// An immutable value that is compared and hashed by its fingerprint.
pub(super) struct Shared<T>(u64, Arc<T>);

impl<T: Hash> Shared<T> {
    pub(super) fn new(value: T) -> Self {
        Self(fingerprint(&value), Arc::new(value))
    }
}

impl<T> Clone for Shared<T> {
    fn clone(&self) -> Self {
        Self(self.0, self.1.clone())
    }
}

impl<T> Deref for Shared<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.1
    }
}

impl<T> PartialEq for Shared<T> {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}

impl<T> Eq for Shared<T> {}

impl<T> Hash for Shared<T> {
    fn hash<H: Hasher>(&self, into: &mut H) {
        self.0.hash(into);
    }
}

/// A server state, with what has been computed from it.
pub(super) struct Known {
    pub(super) server: Server,
    pub(super) facts: Facts,
    /// Present while it runs.
    pub(super) hello: Option<Shared<Hello>>,
    outcomes: Mutex<Vec<(Input, Arc<Outcome>)>>,
}

/// The result of an input.
pub(super) struct Outcome {
    pub(super) next: Shared<Known>,
    pub(super) effects: Effects,
}

/// The server states of one scope.
pub(super) struct Memo {
    pub(super) scope: Scope,
    states: Mutex<BTreeMap<u64, Shared<Known>>>,
    count: AtomicUsize,
}

impl Memo {
    pub(super) const fn new(scope: Scope) -> Self {
        Self { scope, states: Mutex::new(BTreeMap::new()), count: AtomicUsize::new(0) }
    }

    pub(super) fn server_states(&self) -> usize {
        self.count.load(Ordering::Relaxed)
    }

    pub(super) fn is_full(&self) -> bool {
        self.server_states() >= SERVER_STATES_MAX
    }

    /// The stored copy of a server state.
    pub(super) fn intern(&self, server: Server) -> Shared<Known> {
        let key = fingerprint(&server);
        let store = || {
            self.count.fetch_add(1, Ordering::Relaxed);
            let facts = Facts::of(&self.scope, &server);
            let hello = server.hello().map(Shared::new);
            Shared(key, Arc::new(Known { server, facts, hello, outcomes: Mutex::default() }))
        };
        lock(&self.states).entry(key).or_insert_with(store).clone()
    }

    /// What a server does with an input. A panic in the core counts as a violation.
    pub(super) fn outcome(&self, state: &Known, input: Input) -> Arc<Outcome> {
        let mut outcomes = lock(&state.outcomes);
        if let Some((_, outcome)) = outcomes.iter().find(|(known, _)| *known == input) {
            return outcome.clone();
        }

        let mut server = state.server.clone();
        let handled = catch_unwind(AssertUnwindSafe(|| server.handle(&self.scope, &input)));
        let effects = handled.unwrap_or_else(|panic| Effects {
            violation: Some(crate::describe_panic(&*panic)),
            ..Effects::default()
        });
        let outcome = Arc::new(Outcome { next: self.intern(server), effects });
        outcomes.push((input, outcome.clone()));
        outcome
    }
}

impl Drop for Memo {
    /// Breaks the reference cycles between states.
    fn drop(&mut self) {
        lock(&self.states).values().for_each(|state| lock(&state.outcomes).clear());
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
