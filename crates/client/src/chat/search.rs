//! [`Chat::search`], which searches the messages that the account may read, and its result types.
//!
//! A server returns one page of at most [`HITS_MAX`] matches for each request, newest first. The
//! method requests page after page until it has as many matches as the caller wants.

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
    /// The matching messages, newest first.
    pub matches: Vec<SearchMatch>,
    /// The value of [`Search::before`] that continues the search with older messages. `None` if
    /// there are no older matches.
    pub next: Option<Key>,
    /// Whether all history was searched. This is `false` while the server builds its index or lacks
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
        let mut remaining = search.limit;
        while remaining > 0 {
            // The response repeats this ID, so it must be unique in the session, as tickets are.
            search.id = self.ticket().0;
            search.before = found.next;
            search.limit = remaining.min(HITS_MAX);
            let page = self.query(search.clone()).await?;

            let own_account = self.state.borrow().account.unwrap_or_default();
            for hit in page.hits {
                // Only a message that is delivered live can be late.
                let is_late = false;
                let room_name = hit.room_name.as_deref();
                let message = DetailedMessage::of(&hit.line, is_late, room_name, own_account);
                if let Some(message) = message {
                    found.matches.push(SearchMatch { message, ranges: hit.matches });
                    remaining = remaining.saturating_sub(1);
                }
            }

            // Only the last page's flag counts. An earlier page may be incomplete merely because
            // the server stopped early, and the next page continues from there.
            found.is_complete = page.is_complete;
            found.next = page.next;

            let made_no_progress = found.next == search.before;
            if found.next.is_none() || made_no_progress {
                break;
            }
        }
        Ok(found)
    }
}
