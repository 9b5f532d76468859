//! Message search. [`Searcher`] sends the user's query to the server and collects the *hits*, which
//! are the messages that match. They arrive in pages, newest first. The `query` module parses the
//! filters in a query.
//!
//! A server answers each request twice: first with an update that holds a page of hits, and then
//! with the response that ends the request.
//!
//! Each hit is shown as an *excerpt* of its message around the first match. When a message is
//! edited or deleted, its hit is updated or removed here, without another search.

mod query;

use std::ops::Range;

use chatty_protocol::client::{Failure, Ticket};
use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::search::{Search, SearchHit, SearchResults};
use chatty_protocol::id::RoomId;
use chatty_protocol::session::Target;
use chatty_protocol::time::Key;
use chatty_protocol::types::message::Annotations;

use crate::conversations::timeline::RawEntry;
use crate::conversations::{Conversations, entry_text};
use crate::messages::entries::Deleted;
use crate::messages::{Messages, link};
use crate::model::{ConversationId, EntryId, RequestStatus, SearchMatch, SearchState, TextSpan};
use crate::preferences::Preferences;
use crate::requests::RequestPurpose;
use crate::requests::messages::MessageRequest;
use crate::session::{NO_CONVERSATION, Session};
use crate::text::plain;
use crate::translation::translate;

/// No further page is loaded once a search has this many hits. The user can narrow it with filters.
const HITS_MAX: usize = 1000;
/// The maximum length of an excerpt, in characters.
const EXCERPT_CHARS: usize = 200;
/// About how many characters of an excerpt precede the first match.
const LEAD_CHARS: usize = 40;

/// Runs the user's searches, one at a time.
#[derive(Clone, Debug, Default)]
pub(crate) struct Searcher {
    open: Option<OpenSearch>,
    /// How far the user's time zone is ahead of UTC. It applies to the dates in a query.
    utc_offset_minutes: i32,
}

/// The search that the user has open.
#[derive(Clone, Debug, Default)]
struct OpenSearch {
    /// The query as the user typed it, with its filters.
    query: String,
    /// The latest request, which is sent again with another position for each page.
    request: Search,
    /// The latest request's ticket. Its number is also that request's `id`, which the results
    /// repeat.
    ticket: Ticket,
    /// The status of the latest request, or the error in the query.
    status: RequestStatus,
    hits: Vec<Hit>,
    /// Where the next page of hits starts, if there is one to load.
    next: Option<Key>,
    /// Whether the server has said, for any page, that it did not search all history.
    is_incomplete: bool,
}

/// A message that matches the search.
#[derive(Clone, Debug)]
struct Hit {
    message: Identity,
    /// A copy of the message, to which edits are applied.
    entry: RawEntry,
    /// The parts of the message's text that matched, so that they can be found again after an edit.
    matched_words: Vec<String>,
    /// The hit as the front end shows it.
    shown: SearchMatch,
}

impl Searcher {
    pub(crate) const fn set_utc_offset(&mut self, minutes: i32) {
        self.utc_offset_minutes = minutes;
    }

    pub(crate) const fn is_open(&self) -> bool {
        self.open.is_some()
    }

    pub(crate) fn close(&mut self) {
        self.open = None;
    }

    /// Replaces the open search by one for `query`. A blank query closes the search, and an invalid
    /// one is shown as a failed search.
    pub(crate) fn start(
        &mut self,
        query: &str,
        conversations: &Conversations,
        session: &mut Session,
    ) {
        let query = query.trim();
        if query.is_empty() {
            self.open = None;
            return;
        }

        let mut search = OpenSearch { query: query.to_owned(), ..OpenSearch::default() };
        match query::parse(query, self.utc_offset_minutes) {
            Ok(mut request) => {
                // If `in:` names a room that the view knows, refer to it in a way that keeps the
                // server from choosing another room with the same name.
                if let Some(Target::Room(name)) = &mut request.within
                    && let conv @ ConversationId::Room(room) = conversations.room_named(name)
                    && let Some(conversation) = conversations.get(&conv)
                {
                    *name = conversation.room_reference(room);
                }

                search.request = request;
                self.open = Some(search);
                self.request_hits(None, session);
            }
            Err(error) => {
                search.status = RequestStatus::Failed(error);
                self.open = Some(search);
            }
        }
    }

    /// Requests the next page of hits, if there is one and no request is pending.
    pub(crate) fn load_more(&mut self, session: &mut Session) {
        if let Some(search) = &self.open
            && search.status != RequestStatus::Pending
            && let Some(next) = search.next
        {
            self.request_hits(Some(next), session);
        }
    }

    /// Searches again if there are hits in `room`, because they may be outdated. `None` means any
    /// room.
    pub(crate) fn repeat(&mut self, room: Option<RoomId>, session: &mut Session) {
        let is_affected = |hit: &Hit| room.is_none_or(|room| hit.message.room == room);
        if self.open.as_ref().is_some_and(|search| search.hits.iter().any(is_affected)) {
            self.request_hits(None, session);
        }
    }

    /// Requests the open search's hits before a key, or its first page if `before` is `None`.
    fn request_hits(&mut self, before: Option<Key>, session: &mut Session) {
        let ticket = session.next_ticket();
        let Some(search) = &mut self.open else { return };
        search.ticket = ticket;
        search.status = RequestStatus::Pending;
        search.request.id = ticket.0;
        search.request.before = before;
        let purpose = RequestPurpose::Messages(MessageRequest::Search);
        session.request_feature(NO_CONVERSATION, purpose, &search.request);
    }

    /// Handles a page of hits. It is ignored unless it answers the open search's latest request.
    pub(crate) fn on_results(
        &mut self,
        results: SearchResults,
        messages: &Messages,
        conversations: &Conversations,
        session: &Session,
    ) {
        let hits: Vec<Hit> = results
            .hits
            .into_iter()
            .filter_map(|hit| prepare_hit(hit, messages, conversations, session))
            .collect();
        let search = self.open.as_mut().filter(|search| search.ticket.0 == results.id);
        let Some(search) = search else { return };

        // The first page replaces the hits, and later pages add to them.
        if search.request.before.is_none() {
            search.hits = Vec::new();
            search.is_incomplete = false;
        }

        // A request is repeated after a failover, so the same page may arrive twice.
        for hit in hits {
            if search.hits.iter().all(|other| other.message != hit.message) {
                search.hits.push(hit);
            }
        }
        search.is_incomplete |= !results.is_complete;
        search.next = if search.hits.len() < HITS_MAX { results.next } else { None };
    }

    /// Handles the response that ends a request. `failure` is `None` after a success.
    pub(crate) fn on_done(&mut self, ticket: Ticket, failure: Option<&Failure>) {
        if let Some(search) = self.open.as_mut().filter(|search| search.ticket == ticket) {
            search.status = match failure {
                None => RequestStatus::Done,
                Some(failure) => RequestStatus::Failed(translate(failure)),
            };
        }
    }

    /// Applies a message's latest edit to its hit. The hit is removed if none of the words that
    /// matched is left. Returns whether a hit was changed or removed.
    pub(crate) fn update_hit(&mut self, message: Identity, annotations: &Annotations) -> bool {
        let (Some(search), Some(edit)) = (&mut self.open, &annotations.edit) else {
            return false;
        };

        // A later edit has a greater ID. A hit without an edit has `None`, which is less than any.
        let is_outdated = |hit: &Hit| hit.message == message && hit.entry.edit < Some(edit.mid);
        let Some(index) = search.hits.iter().position(is_outdated) else { return false };
        let hit = &mut search.hits[index];
        hit.entry.annotate(annotations);

        let summary = hit.entry.summary();
        let matches = find_words(&summary, &hit.matched_words);
        hit.shown.excerpt = excerpt(&summary, &matches);

        // A search with only filters has no words, so its hits stay whatever their text is.
        if matches.is_empty() && !hit.matched_words.is_empty() {
            search.hits.remove(index);
        }
        true
    }

    pub(crate) fn drop_hits_in(&mut self, conv: ConversationId) {
        if let Some(search) = &mut self.open {
            search.hits.retain(|hit| hit.shown.conversation != conv);
        }
    }

    pub(crate) fn drop_deleted_hits(&mut self, deleted: &Deleted) {
        if let Some(search) = &mut self.open {
            search.hits.retain(|hit| !deleted.contains(&hit.message));
        }
    }

    /// The open search for the snapshot, without the messages of ignored users.
    pub(crate) fn render(&self, preferences: &Preferences) -> Option<SearchState> {
        let search = self.open.as_ref()?;
        let hits = search.hits.iter().filter(|hit| !preferences.is_ignored(hit.message.account));
        Some(SearchState {
            query: search.query.clone(),
            status: search.status.clone(),
            hits: hits.map(|hit| hit.shown.clone()).collect(),
            has_more: search.next.is_some(),
            is_incomplete: search.is_incomplete,
        })
    }
}

/// Prepares a server's hit for display. Returns `None` if its message is deleted or can't be shown.
fn prepare_hit(
    SearchHit { line, room_name, matches, .. }: SearchHit,
    messages: &Messages,
    conversations: &Conversations,
    session: &Session,
) -> Option<Hit> {
    let message = line.identity().filter(|message| !messages.deleted().contains(message))?;
    let conversation = session.conversation_of(&line)?;
    // The entry is never part of a timeline, so it needs no ID of its own.
    let entry = entry_text::entry(EntryId::default(), &line, None)?;

    let text = line.event.text()?;
    let mut matched_words: Vec<_> =
        matches.iter().filter_map(|range| Some(text.get(range.clone())?.to_owned())).collect();
    matched_words.sort();
    matched_words.dedup();

    // The excerpt is cut from the message's summary. That can differ from its text, as it does for
    // a poll or a file, and then the server's byte ranges don't apply.
    let summary = entry.summary();
    let matches = if summary == text { matches } else { find_words(&summary, &matched_words) };
    let shown = SearchMatch {
        link: link::format(message),
        conversation,
        name: conversations.name_or(room_name, conversation, &line, session),
        author: session.author_of(&entry)?,
        time_ms: line.event.wall_ms,
        excerpt: excerpt(&summary, &matches),
    };
    Some(Hit { message, entry, matched_words, shown })
}

/// The byte ranges at which any of `words` occurs in `text`, sorted by their starts.
fn find_words(text: &str, words: &[String]) -> Vec<Range<usize>> {
    let found = words.iter().flat_map(|word| text.match_indices(word.as_str()));
    let mut matches: Vec<_> = found.map(|(start, word)| start..start + word.len()).collect();
    matches.sort_by_key(|range| range.start);
    matches
}

/// The part of `text` around its first match, on one line and with the matches highlighted.
///
/// `matches` are byte ranges, sorted by their starts. A range is ignored if it overlaps an earlier
/// one, or is not a valid range of `text`.
fn excerpt(text: &str, matches: &[Range<usize>]) -> Vec<TextSpan> {
    let matches = matches.iter().filter(|range| text.get((*range).clone()).is_some());
    let first_match_start = matches.clone().next().map_or(0, |range| range.start);
    let Range { start, end } = excerpt_bounds(text, first_match_start);

    let one_line = |range: Range<usize>| plain(&text[range]).replace('\n', " ");
    let mut spans = Vec::new();
    // The text before this byte offset is already in `spans`, or is left out.
    let mut position = start;
    let mut leading_ellipsis = if start > 0 { "…" } else { "" };
    for range in matches.take_while(|range| range.start < end) {
        let overlaps_previous = range.start < position;
        if overlaps_previous {
            continue;
        }

        let before_match = leading_ellipsis.to_owned() + &one_line(position..range.start);
        spans.push(TextSpan::Text(before_match));
        leading_ellipsis = "";

        position = range.end.min(end);
        spans.push(TextSpan::Highlight(one_line(range.start..position)));
    }

    let final_ellipsis = if end < text.len() { "…" } else { "" };
    spans.push(TextSpan::Text(one_line(position..end) + final_ellipsis));
    spans.retain(|span| !span.to_plain().is_empty());
    spans
}

/// The byte range of `text` that an excerpt covers, given the byte offset of the first match. It
/// starts about [`LEAD_CHARS`] characters before that match, and has up to [`EXCERPT_CHARS`].
fn excerpt_bounds(text: &str, first_match_start: usize) -> Range<usize> {
    let first_included = text[..first_match_start].char_indices().nth_back(LEAD_CHARS);
    let start = first_included.map_or(0, |(offset, _)| offset);

    let first_excluded = text[start..].char_indices().nth(EXCERPT_CHARS);
    let end = first_excluded.map_or(text.len(), |(offset, _)| start + offset);
    start..end
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn excerpt_surrounds_the_first_match() {
        let text = format!("{}\nwinch {}", "ä".repeat(100), "ö".repeat(300));
        // Only the first range counts. The second overlaps it, the third starts inside a character,
        // and the fourth is beyond the end.
        let spans = excerpt(&text, &[201..206, 203..205, 208..211, 9000..9001]);
        let before = TextSpan::Text(format!("…{} ", "ä".repeat(40)));
        let after = TextSpan::Text(format!(" {}…", "ö".repeat(153)));
        assert_eq!(spans, [before, TextSpan::Highlight("winch".into()), after]);
    }
}
