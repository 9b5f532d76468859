//! Lets the owner and administrators suspend an account, or lift its suspension.
//!
//! A suspended user's sessions end, and they can't attach again. Their messages remain.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;

/// Suspends an account, or lifts its suspension. Only the owner and administrators can do this.
#[request(21, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Suspend {
    /// The account.
    pub account: AccountId,
    /// How long the suspension lasts. [`Term::Over`] lifts it.
    pub term: Term,
    /// The reason, which is shown to the user and may be empty.
    pub reason: String,
}

/// How long a suspension lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Term {
    /// The suspension is lifted.
    Over,
    /// The suspension lasts until this time, in Unix milliseconds.
    Until(u64),
    /// The suspension lasts until someone lifts it.
    ForGood,
}
