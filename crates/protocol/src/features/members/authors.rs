//! Finds the accounts behind an author's name in the history.
//!
//! A name on an old message need not be anybody's nickname now, and several authors may share it.
//! It can belong to a current user, a webhook, an imported identity, or a user who has since been
//! deleted or renamed.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::wire::session::Participants;

/// Looks up the authors that a name stands for. Answered by [`Participants`] with at least one
/// author, or refused if there is none.
#[request(114, Reads, response = Participants)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FindAuthors {
    /// The author's name, or their account ID as text.
    pub name: String,
    /// Whether to refuse the request if several authors have the name.
    pub must_be_unique: bool,
}

impl FindAuthors {
    /// Builds a request for all authors with this name.
    pub fn all(name: &str) -> Self {
        Self { name: name.to_owned(), must_be_unique: false }
    }

    /// Builds a request for the only author with this name. It is refused if there are several.
    pub fn one(name: &str) -> Self {
        Self { must_be_unique: true, ..Self::all(name) }
    }
}
