//! Suspending an account.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;

/// Suspends an account, or ends its suspension.
#[request(21, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Suspend {
    /// The account.
    pub account: AccountId,
    /// For how long.
    pub term: Term,
    /// The reason, which is shown to the user and may be empty.
    pub reason: String,
}

/// The duration of a suspension.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Term {
    /// The suspension is lifted.
    Over,
    /// Until this time, in unix milliseconds.
    Until(u64),
    /// Until it is lifted.
    ForGood,
}
