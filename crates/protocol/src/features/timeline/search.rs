//! The request that searches the messages that the requester may read, and its response. Each
//! message that is found is a *hit*. Hits come newest first, a page at a time.

use std::ops::Range;

use chatty_derive::{Fields, request, update};
use serde::{Deserialize, Serialize};

use crate::types::time::Key;
use crate::wire::session::{Line, Target};

/// The maximum length of a query in bytes.
pub const QUERY_BYTES_MAX: usize = 512;
/// The maximum number of hits in one response.
pub const HITS_MAX: u32 = 50;

/// Finds the messages that match a query and all given filters, newest first.
///
/// - Response: `SearchResults` (33), then `Done`.
#[request(51, Reads, response = SearchResults, matches = |search, results| results.id == search.id)]
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Search {
    /// A number of the client's choice, which the results repeat.
    pub id: u64,
    /// Words and "quoted phrases", all of which must occur in a message. The query may be empty if
    /// one of the filters below is set.
    pub query: String,
    /// Finds only messages in this room or direct conversation.
    pub within: Option<Target>,
    /// Finds only messages by the user with this name.
    pub from: Option<String>,
    /// Finds only messages from this time on, in Unix milliseconds.
    pub since_ms: Option<u64>,
    /// Finds only messages before this time, in Unix milliseconds.
    pub until_ms: Option<u64>,
    /// The [`SearchResults::next`] of the previous page, or `None` for the first page.
    pub before: Option<Key>,
    /// The maximum number of hits to return, up to [`HITS_MAX`].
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
    /// The name of the message's room, or `None` for a direct message.
    pub room_name: Option<String>,
    /// The byte ranges of the message's text that match, in order.
    pub matches: Vec<Range<usize>>,
}

impl SearchHit {
    /// Creates a hit.
    pub const fn new(line: Line, room_name: Option<String>, matches: Vec<Range<usize>>) -> Self {
        Self { line, room_name, matches }
    }
}

/// The response to a [`Search`]. It has no total and no relevance scores, because those would
/// reveal which words occur in rooms that the requester can't read.
#[update(33)]
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct SearchResults {
    /// The request's [`Search::id`].
    pub id: u64,
    /// The hits, newest first.
    pub hits: Vec<SearchHit>,
    /// The [`Search::before`] for the next page, or `None` if there are no older hits.
    pub next: Option<Key>,
    /// Whether all history was searched. This is `false` if the server lacks messages that other
    /// servers have. It is also `false` if the server stopped early, at `next`, as it does while it
    /// builds its index.
    pub is_complete: bool,
}
