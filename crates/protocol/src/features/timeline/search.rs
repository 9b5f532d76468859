//! Searches the messages that the requester may read.

use std::ops::Range;

use chatty_derive::{Fields, request, update};
use serde::{Deserialize, Serialize};

use crate::types::time::Key;
use crate::wire::session::{Line, Target};

/// The maximum length of a query in bytes.
pub const QUERY_BYTES_MAX: usize = 512;
/// The maximum number of hits in one response.
pub const HITS_MAX: u32 = 50;

/// Finds messages, newest first. Answered by [`SearchResults`], and then `Done`.
///
/// - Response: Update 33, then `Done`.
#[request(51, Reads, response = SearchResults, matches = |search, results| results.id == search.id)]
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Search {
    /// A number of the client's choice, which the results repeat.
    pub id: u64,
    /// Words and "quoted phrases", all of which must occur. It may be empty if there is a filter.
    pub query: String,
    /// Only in this room or direct conversation.
    pub within: Option<Target>,
    /// Only by the user with this name.
    pub from: Option<String>,
    /// Only messages from this Unix millisecond on.
    pub since_ms: Option<u64>,
    /// Only messages before this Unix millisecond.
    pub until_ms: Option<u64>,
    /// Continues an earlier search: its [`SearchResults::next`].
    pub before: Option<Key>,
    /// The number of hits, up to [`HITS_MAX`].
    pub limit: u32,
}

impl Search {
    /// A search without filters.
    pub fn new(query: String) -> Self {
        Self { query, limit: HITS_MAX, ..Self::default() }
    }
}

/// A message that matches a search.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SearchHit {
    /// The message, in its current state.
    pub line: Line,
    /// The name of its room, or `None` for a direct message.
    pub room_name: Option<String>,
    /// The byte ranges of its text that match, in order.
    pub matches: Vec<Range<usize>>,
}

impl SearchHit {
    /// Creates a hit.
    pub const fn new(entry: Line, room_name: Option<String>, matches: Vec<Range<usize>>) -> Self {
        Self { line: entry, room_name, matches }
    }
}

/// The response to a [`Search`]. It has no total or scores, which would reveal other rooms' words.
#[update(33)]
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct SearchResults {
    /// The search's ID.
    pub id: u64,
    /// The hits, newest first.
    pub hits: Vec<SearchHit>,
    /// Where to continue, if there may be older hits.
    pub next: Option<Key>,
    /// Whether all history was searched. It is not if the server lacks messages that other servers
    /// have, or stopped early at `next`, as it does while it builds its index.
    pub is_complete: bool,
}
