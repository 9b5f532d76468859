//! Searching the messages that the account may read.

use std::ops::Range;

use chatty_protocol::client::Failure;
use chatty_protocol::features::timeline::search::{HITS_MAX, Search};
use chatty_protocol::time::Key;

use super::Chat;
use crate::activity::DetailedMessage;

/// A message that matches a search.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SearchMatch {
    /// The message.
    pub message: DetailedMessage,
    /// The byte ranges of its text that match, in order.
    pub ranges: Vec<Range<usize>>,
}

/// The result of [`Chat::search`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SearchMatches {
    /// Newest first.
    pub matches: Vec<SearchMatch>,
    /// If there may be older matches, the value of [`Search::before`] that continues with them.
    pub next: Option<Key>,
    /// Whether all history was searched. It is not while the server builds its index or lacks
    /// messages that other servers have.
    pub is_complete: bool,
}

impl Chat {
    /// Finds up to [`Search::limit`] messages, in as many requests as needed.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn search(&self, mut search: Search) -> Result<SearchMatches, Failure> {
        let mut found = SearchMatches { matches: vec![], next: search.before, is_complete: true };
        let mut left = search.limit;
        while left > 0 {
            search.id = self.ticket().0;
            search.before = found.next;
            search.limit = left.min(HITS_MAX);
            let results = self.query(search.clone()).await?;

            let me = self.state.borrow().account.unwrap_or_default();
            for hit in results.hits {
                let message = DetailedMessage::of(&hit.line, false, hit.room_name.as_deref(), me);
                if let Some(message) = message {
                    found.matches.push(SearchMatch { message, ranges: hit.matches });
                    left = left.saturating_sub(1);
                }
            }
            // An earlier page may only have stopped early.
            found.is_complete = results.is_complete;
            found.next = results.next;
            if found.next.is_none() || found.next == search.before {
                break;
            }
        }
        Ok(found)
    }
}
