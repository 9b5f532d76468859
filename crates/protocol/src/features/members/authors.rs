//! Finds the authors that a name in the history stands for: a user, webhooks, imported users, or someone who has left
//! or changed their name.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::wire::session::Participants;

/// Looks up authors. Answered by [`Participants`](crate::wire::session::Participants), with at least one.
#[request(114, Reads, response = Participants)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FindAuthors {
    /// A name or an account ID.
    pub name: String,
    /// Whether a name that several authors have is refused.
    pub must_be_unique: bool,
}

impl FindAuthors {
    /// Everyone with this name.
    pub fn all(name: &str) -> Self {
        Self { name: name.to_owned(), must_be_unique: false }
    }

    /// The only one with this name.
    pub fn one(name: &str) -> Self {
        Self { must_be_unique: true, ..Self::all(name) }
    }
}
