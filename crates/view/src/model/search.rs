//! A message search and its results.
//!
//! A front end starts a search with [`Action::Search`](super::Action::Search), and draws the
//! [`SearchState`] in the snapshot. The server sends the matching messages, the *hits*, one page at
//! a time. Each hit is a [`SearchMatch`].

use serde::Serialize;

use super::{Author, ConversationId, RequestStatus, TextSpan};

/// The search that the user has open. It stays open when they switch conversations.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct SearchState {
    /// The query as typed, with its filters.
    pub query: String,
    /// The status of the latest page. A failure says what is wrong, also with the query itself.
    pub status: RequestStatus,
    /// The hits so far, newest first. They follow edits, and deleted ones disappear.
    pub hits: Vec<SearchMatch>,
    /// Whether [`Action::SearchMore`](super::Action::SearchMore) may find older hits.
    pub has_more: bool,
    /// Whether hits may be missing, because the server is still indexing or catching up.
    pub is_incomplete: bool,
}

/// A message that matches a search.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct SearchMatch {
    /// Its link, for [`Action::OpenMessage`](super::Action::OpenMessage). No two hits have the same.
    pub link: String,
    /// Where it was sent.
    pub conversation: ConversationId,
    /// The conversation's name, without `#` or `@`.
    pub name: String,
    /// Its author.
    pub author: Author,
    /// The servers' time in unix milliseconds.
    pub time_ms: u64,
    /// About 200 characters around the first match, on one line, with `…` where they are cut. The matches are
    /// [`TextSpan::Highlight`], and the rest is [`TextSpan::Text`].
    pub excerpt: Vec<TextSpan>,
}
