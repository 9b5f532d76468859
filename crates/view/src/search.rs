//! Message search. This module sends the user's query, collects the pages of hits, and keeps the
//! hits current when messages are edited or deleted. Each hit shows an excerpt around its match.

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
use crate::session::Session;
use crate::text::plain;
use crate::translation::translate;

/// The maximum number of hits of one search. Filters narrow it down further.
const HITS_MAX: usize = 1000;
/// The length of an excerpt, in characters.
const EXCERPT_CHARS: usize = 200;
/// About how many characters of an excerpt precede the first match.
const LEAD_CHARS: usize = 40;

/// Runs the user's searches, one at a time.
#[derive(Clone, Debug, Default)]
pub(crate) struct Searcher {
    open: Option<OpenSearch>,
    /// The user's time zone, for the dates in a query.
    utc_offset_minutes: i32,
}

/// The search that the user has open.
#[derive(Clone, Debug, Default)]
struct OpenSearch {
    query: String,
    request: Search,
    /// The latest request. Its number is also the search's ID.
    ticket: Ticket,
    status: RequestStatus,
    hits: Vec<Hit>,
    /// Where the next page of hits starts, if there is one to load.
    next: Option<Key>,
    is_incomplete: bool,
}

#[derive(Clone, Debug)]
struct Hit {
    message: Identity,
    entry: RawEntry,
    /// The parts of its text that matched, to find them again after an edit.
    words: Vec<String>,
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

    pub(crate) fn start(
        &mut self,
        query: &str,
        conversations: &Conversations,
        session: &mut Session,
    ) {
        let query = query.trim();
        let mut search = OpenSearch { query: query.to_owned(), ..OpenSearch::default() };
        match query::parse(query, self.utc_offset_minutes) {
            _ if query.is_empty() => self.open = None,
            Ok(mut request) => {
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
            Err(problem) => {
                search.status = RequestStatus::Failed(problem);
                self.open = Some(search);
            }
        }
    }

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

    fn request_hits(&mut self, before: Option<Key>, session: &mut Session) {
        let ticket = session.next_ticket();
        let Some(search) = &mut self.open else { return };
        search.ticket = ticket;
        search.status = RequestStatus::Pending;
        search.request.id = ticket.0;
        search.request.before = before;
        let purpose = RequestPurpose::Messages(MessageRequest::Search);
        session.request_feature(ConversationId::default(), purpose, &search.request);
    }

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
            .filter_map(|hit| hit_of(hit, messages, conversations, session))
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
        search.next = results.next.filter(|_| search.hits.len() < HITS_MAX);
    }

    pub(crate) fn on_done(&mut self, ticket: Ticket, failure: Option<&Failure>) {
        if let Some(search) = self.open.as_mut().filter(|search| search.ticket == ticket) {
            search.status = match failure {
                None => RequestStatus::Done,
                Some(reason) => RequestStatus::Failed(translate(&reason)),
            };
        }
    }

    /// Applies an edit to a hit, which disappears if nothing that matched is left. Returns whether
    /// a hit was affected.
    pub(crate) fn update_hit(&mut self, message: Identity, annotations: &Annotations) -> bool {
        let (Some(search), Some(edit)) = (&mut self.open, &annotations.edit) else {
            return false;
        };

        let is_outdated = |hit: &Hit| hit.message == message && hit.entry.edit < Some(edit.mid);
        let Some(at) = search.hits.iter().position(is_outdated) else { return false };
        let hit = &mut search.hits[at];
        hit.entry.annotate(annotations);
        let summary = hit.entry.summary();
        let matches = find_words(&summary, &hit.words);
        hit.shown.excerpt = excerpt(&summary, &matches);
        if matches.is_empty() && !hit.words.is_empty() {
            search.hits.remove(at);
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
fn hit_of(
    SearchHit { line, room_name, matches, .. }: SearchHit,
    messages: &Messages,
    conversations: &Conversations,
    session: &Session,
) -> Option<Hit> {
    let message = line.identity().filter(|message| !messages.deleted().contains(message))?;
    let conversation = session.conversation_of(&line)?;
    let entry = entry_text::entry(EntryId::default(), &line, None)?;
    let text = line.event.text()?;
    let mut words: Vec<_> =
        matches.iter().filter_map(|range| Some(text.get(range.clone())?.to_owned())).collect();
    words.sort();
    words.dedup();

    // The server's ranges refer to the message's text, so they don't fit a summary that differs.
    let summary = entry.summary();
    let matches = if summary == text { matches } else { find_words(&summary, &words) };
    let shown = SearchMatch {
        link: link::format(message),
        conversation,
        name: conversations.name_or(room_name, conversation, &line, session),
        author: session.author_of(&entry)?,
        time_ms: line.event.wall_ms,
        excerpt: excerpt(&summary, &matches),
    };
    Some(Hit { message, entry, words, shown })
}

/// Where these words are in a text, in order.
fn find_words(text: &str, words: &[String]) -> Vec<Range<usize>> {
    let found = words.iter().flat_map(|word| text.match_indices(word.as_str()));
    let mut matches: Vec<_> = found.map(|(start, word)| start..start + word.len()).collect();
    matches.sort_by_key(|range| range.start);
    matches
}

/// The part of a text around its first match. Ranges that overlap or don't fit the text are
/// ignored.
fn excerpt(text: &str, matches: &[Range<usize>]) -> Vec<TextSpan> {
    let matches = matches.iter().filter(|range| text.get((*range).clone()).is_some());
    let first = matches.clone().next().map_or(0, |first| first.start);
    let start = text[..first].char_indices().nth_back(LEAD_CHARS).map_or(0, |(at, _)| at);
    let end =
        text[start..].char_indices().nth(EXCERPT_CHARS).map_or(text.len(), |(at, _)| start + at);

    let one_line = |range: Range<usize>| plain(&text[range]).replace('\n', " ");
    let mut spans = Vec::new();
    let mut at = start;
    let mut ellipsis = if start > 0 { "…" } else { "" };
    for range in matches.take_while(|range| range.start < end) {
        if at <= range.start {
            let before = std::mem::take(&mut ellipsis).to_owned() + &one_line(at..range.start);
            spans.push(TextSpan::Text(before));
            at = range.end.min(end);
            spans.push(TextSpan::Highlight(one_line(range.start..at)));
        }
    }

    let final_ellipsis = if end < text.len() { "…" } else { "" };
    spans.push(TextSpan::Text(one_line(at..end) + final_ellipsis));
    spans.retain(|span| !span.to_plain().is_empty());
    spans
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn excerpt_surrounds_the_first_match() {
        let text = format!("{}\nwinch {}", "ä".repeat(100), "ö".repeat(300));
        // The second range overlaps the first, and the third starts inside a character.
        let spans = excerpt(&text, &[201..206, 203..205, 208..211, 9000..9001]);
        let before = TextSpan::Text(format!("…{} ", "ä".repeat(40)));
        let after = TextSpan::Text(format!(" {}…", "ö".repeat(153)));
        assert_eq!(spans, [before, TextSpan::Highlight("winch".into()), after]);
    }
}
