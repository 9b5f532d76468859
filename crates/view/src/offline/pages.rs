//! The messages in the offline cache, and the background requests that keep them current. A *page*
//! is the latest messages of one conversation.
//!
//! Every page is checked after each connection, because nothing else reveals what was deleted or
//! has expired in a room that isn't open. The server compares digests of the pages, and only those
//! that differ are fetched. One request is sent at a time, and only while no other request is
//! pending.
//!
//! A fetched page may consist largely of replies that stay in their threads, which the timeline
//! hides. A *top-up* then adds as many older messages from outside threads.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::client::{Answer, ClientRequest, Failure, Ticket};
use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::compare::{
    COMPARE_SINCE, ChangedRanges, CompareMessages, MessageRange, RANGES_MAX, digest,
};
use chatty_protocol::features::timeline::read_messages::Selection;
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::{Line, Target};
use chatty_protocol::time::{Key, Time};
use chatty_protocol::types::message::MessageUpdate;

use crate::conversations::state::Conversation;
use crate::conversations::{Conversations, PAGE};
use crate::model::ConversationId;
use crate::offline::cache::Change;
use crate::offline::records::Extent;
use crate::requests::{RequestPurpose, is_temporary};
use crate::session::{Session, room_of};

/// The most messages of one conversation: a page of the room, and as many replies that stay in
/// their threads.
const MESSAGES_MAX: usize = 2 * PAGE as usize;
/// The most bytes of one conversation's messages.
const PAGE_BYTES_MAX: usize = 64 * 1024;
/// How many messages are requested after a response that took longer than [`SLOW`].
const SLOW_PAGE: u32 = 10;
const SLOW: Duration = Duration::from_secs(3);
/// The pause after a response, as a multiple of the time that it took, and its bounds.
const PAUSE_FACTOR: u32 = 4;
const PAUSE_MIN: Duration = Duration::from_millis(200);
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// How soon a page that has changed is checked again.
const REFETCH_MIN: Duration = Duration::from_secs(10);
/// How soon any page is checked again.
const REFETCH_MAX: Duration = Duration::from_secs(3600);

/// The latest messages of a conversation.
#[derive(Clone, Debug, Default)]
pub(super) struct CachedPage {
    /// Oldest first.
    pub(super) lines: Vec<Line>,
    pub(super) has_older: bool,
    /// `None` if the page can't be compared or is known to differ, so that it must be fetched.
    pub(super) extent: Option<Extent>,
    /// Whether the stored copy differs, or is due to be stored with a new expiry.
    pub(super) is_unsaved: bool,
    /// When the page was last requested on this connection.
    requested_at: Option<Time>,
    /// The last message that the page is known to include.
    upto: Option<Key>,
    /// Whether the page may have missed a change since it was requested.
    is_outdated: bool,
}

impl CachedPage {
    pub(super) fn stored(lines: Vec<Line>, has_older: bool, extent: Option<Extent>) -> Self {
        Self { lines, has_older, extent, ..Self::default() }
    }

    fn unfetched() -> Self {
        Self::stored(Vec::new(), true, None)
    }

    /// The ranges to compare: the part with every message, and the top-up before it, if any.
    fn ranges(&self, room: RoomId) -> Vec<MessageRange> {
        let Some(Extent { whole_from, .. }) = self.extent else { return Vec::new() };
        let count = self.lines.partition_point(|line| line.key() < whole_from);
        let (older, whole) = self.lines.split_at(count);
        let top_up = older.first().map(|first| {
            MessageRange::new(room, first.key(), Some(whole_from), false, digest(older))
        });
        let whole = MessageRange::new(room, whole_from, None, true, digest(whole));
        [whole].into_iter().chain(top_up).collect()
    }

    fn on_requested(&mut self, now: Time, last: Option<Key>) {
        self.requested_at = Some(now);
        self.upto = last;
        self.is_outdated = false;
    }

    /// When to check the page next. One that was not requested on this connection is due at once.
    fn due_at(&self) -> Time {
        let wait = if self.is_outdated { REFETCH_MIN } else { REFETCH_MAX };
        self.requested_at.map_or(Time::default(), |at| at + wait)
    }

    /// Adds messages, and drops the oldest ones over the limits.
    fn add(&mut self, lines: &[Line]) {
        for line in lines.iter().filter(|line| line.identity().is_some()) {
            self.lines.retain(|held| held.identity() != line.identity());
            let at = self.lines.partition_point(|held| held.key() < line.key());
            self.lines.insert(at, line.clone());
        }

        let excess = self.lines.len() - self.count_within_limits();
        self.lines.drain(..excess);
        self.has_older |= excess > 0;

        if excess > 0
            && let Some(extent) = &mut self.extent
            && let Some(first) = self.lines.first()
        {
            extent.whole_from = extent.whole_from.max(first.key());
        }
        self.is_unsaved = true;
    }

    /// How many of the newest messages fit within [`MESSAGES_MAX`] and [`PAGE_BYTES_MAX`].
    fn count_within_limits(&self) -> usize {
        let mut bytes = 0;
        let mut count = 0;
        for line in self.lines.iter().rev().take(MESSAGES_MAX) {
            bytes += line.event.cost();
            if bytes > PAGE_BYTES_MAX {
                break;
            }
            count += 1;
        }
        count
    }

    /// Replaces the messages with the response to a request for `limit` of them. Returns `None`,
    /// and keeps the messages, after a failure that may pass.
    fn on_fetched(&mut self, response: Result<&Answer, &Failure>, limit: u32) -> Option<Change> {
        if response.is_err_and(|failure| is_temporary(failure) || !failure.is_certain()) {
            self.is_outdated = true;
            return None;
        }

        let before = std::mem::take(&mut self.lines);
        self.extent = None;
        self.is_unsaved = true;

        // After any other response the page stays empty, because the user can no longer read it.
        if let Ok(Answer::Page(fetched)) = response {
            let first = fetched.lines.first().filter(|_| fetched.more);
            self.extent = Some(Extent {
                whole_from: first.map_or(Key::MIN, Line::key),
                is_short: fetched.more && limit < PAGE,
            });
            self.has_older = fetched.more;
            self.add(&fetched.lines);
        }

        let whole_from = self.extent.map_or(Key::MIN, |extent| extent.whole_from);
        let newest_missing = before.iter().rfind(|line| !self.lines.contains(line));
        Some(match newest_missing {
            None => Change::Addition,
            // Newer messages have displaced it.
            Some(missing) if missing.key() < whole_from => Change::Replacement,
            Some(_) => Change::Removal,
        })
    }

    fn remove(&mut self, is_gone: impl Fn(&Line) -> bool) {
        let before = self.lines.len();
        self.lines.retain(|line| !is_gone(line));
        self.is_unsaved |= self.lines.len() < before;
    }
}

/// The request that is under way.
#[derive(Clone, Debug)]
struct Request {
    ticket: Ticket,
    sent_at: Time,
    kind: RequestKind,
}

#[derive(Clone, Debug)]
enum RequestKind {
    Compare {
        /// The conversation of each range.
        conversations: Vec<ConversationId>,
        /// The server's result for each range, once it has arrived.
        is_changed: Vec<bool>,
    },
    Fetch {
        conv: ConversationId,
        limit: u32,
        is_active: bool,
    },
    /// Adds older messages to a page that has replies which stay in their threads.
    TopUp(ConversationId),
}

impl Request {
    fn fetches(&self, wanted: ConversationId) -> bool {
        match self.kind {
            RequestKind::Fetch { conv, .. } | RequestKind::TopUp(conv) => conv == wanted,
            RequestKind::Compare { .. } => false,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Pages {
    pub(super) all: BTreeMap<ConversationId, CachedPage>,
    request: Option<Request>,
    /// No request is sent before this time.
    paused_until: Time,
    /// When the next request is due, if nothing else holds it back.
    wake_at: Option<Time>,
    /// When the session attached, until it is first idle. The time in between gives the first
    /// estimate for `is_slow`.
    attached_at: Option<Time>,
    /// Whether the last response took longer than [`SLOW`].
    is_slow: bool,
}

impl Pages {
    pub(super) const fn deadline(&self) -> Option<Time> {
        self.wake_at
    }

    pub(super) fn on_attached(&mut self, now: Time) {
        for page in self.all.values_mut() {
            page.requested_at = None;
        }
        self.attached_at = Some(now);
        self.paused_until = now;
    }

    /// Keeps pages for exactly these conversations, and notes which lack their last message.
    pub(super) fn track(&mut self, wanted: &[ConversationId], conversations: &Conversations) {
        let mut before = std::mem::take(&mut self.all);
        for conv in wanted {
            let mut page = before.remove(conv).unwrap_or_else(CachedPage::unfetched);
            page.is_outdated |=
                conversations.get(conv).is_some_and(|conversation| conversation.last > page.upto);
            self.all.insert(*conv, page);
        }
    }

    pub(super) fn mark_outdated(&mut self, conv: ConversationId) {
        if let Some(page) = self.all.get_mut(&conv) {
            page.is_outdated = true;
        }
    }

    /// A room that wasn't open has sent no events, so its page is checked at once.
    pub(super) fn on_opened(&mut self, conv: ConversationId) {
        if let Some(page) = self.all.get_mut(&conv).filter(|page| page.is_outdated) {
            page.requested_at = None;
        }
    }

    /// The page to which a live event applies. A response that is under way may lack that event.
    fn live(&mut self, conv: ConversationId) -> Option<&mut CachedPage> {
        let page = self.all.get_mut(&conv)?;
        page.is_outdated |= self.request.as_ref().is_some_and(|request| request.fetches(conv));
        Some(page)
    }

    pub(super) fn on_message(&mut self, conv: ConversationId, line: &Line) {
        // Until it is fetched, messages may be missing between the page and this one.
        let Some(page) = self.live(conv).filter(|page| page.requested_at.is_some()) else { return };
        if !page.has_older || page.lines.first().is_none_or(|first| first.key() <= line.key()) {
            page.add(std::slice::from_ref(line));
            page.upto = page.upto.max(Some(line.key()));
        }
    }

    pub(super) fn on_update(&mut self, conv: ConversationId, update: &MessageUpdate) {
        let Some(page) = self.live(conv) else { return };
        let is_target = |line: &Line| line.identity() == Some(update.message);
        if update.annotations.is_deleted {
            page.remove(is_target);
        } else if let Some(line) = page.lines.iter_mut().find(|line| is_target(line)) {
            line.event = Arc::new(line.event.with_annotations(&update.annotations));
            // The message may have grown, so apply the limits again.
            page.add(&[]);
        }
    }

    pub(super) fn remove_message(&mut self, conv: ConversationId, message: Identity) {
        if let Some(page) = self.live(conv) {
            page.remove(|line| line.identity() == Some(message));
        }
    }

    /// Empties a page, and has it fetched again.
    pub(super) fn discard(&mut self, conv: ConversationId) {
        self.request.take_if(|request| request.fetches(conv));
        if let Some(page) = self.all.get_mut(&conv) {
            *page = CachedPage { is_unsaved: true, ..CachedPage::unfetched() };
        }
    }

    /// Removes an account's messages from every page.
    pub(super) fn erase(&mut self, account: AccountId) {
        for page in self.all.values_mut() {
            page.remove(|line| line.event.actor == account);
        }
    }

    /// Holds back requests until [`Self::request_next`] is called again.
    pub(super) const fn suspend(&mut self) {
        self.wake_at = None;
    }

    /// Compares or fetches the most important pages that are due. Those that have waited longest
    /// come first, then the active conversation's, then those that have messages, and among them
    /// the most recent.
    pub(super) fn request_next(&mut self, conversations: &Conversations, session: &mut Session) {
        let now = session.now();
        self.wake_at = None;
        if self.request.is_some() || session.pending().next().is_some() {
            return;
        }

        if let Some(at) = self.attached_at.take() {
            self.is_slow = now.since(at) > SLOW;
        }

        let first_due = self.all.values().map(CachedPage::due_at).min();
        self.wake_at = first_due.map(|at| at.max(self.paused_until)).filter(|at| *at > now);
        if self.wake_at.is_some() {
            return;
        }

        self.all.retain(|conv, _| conversations.get(conv).is_some());
        let mut due: Vec<_> = self.all.iter().filter(|(_, page)| page.due_at() <= now).collect();
        due.sort_by_cached_key(|(conv, page)| {
            let is_active = conversations.active_id() == Some(**conv);
            let last = conversations.get(conv).and_then(|conversation| conversation.last);
            (page.requested_at, Reverse((is_active, !page.lines.is_empty(), last)))
        });

        let can_compare = |page: &CachedPage| {
            // A page that was kept short is fetched in full once the connection is fast again.
            let is_long_enough = |extent: Extent| self.is_slow || !extent.is_short;
            session.server_minor() >= Some(COMPARE_SINCE) && page.extent.is_some_and(is_long_enough)
        };

        let kind = match due.first() {
            None => {
                self.wake_at = first_due.map(|_| now + PAUSE_MIN);
                return;
            }
            Some((_, page)) if can_compare(page) => {
                let comparable = due.iter().filter(|(_, page)| can_compare(page));
                let comparable: Vec<_> = comparable.map(|(conv, _)| **conv).collect();
                self.compare(&comparable, conversations, session)
            }
            Some(&(&conv, _)) => {
                let Some(conversation) = conversations.get(&conv) else { return };
                let is_active = conversations.active_id() == Some(conv);
                self.fetch(conv, conversation, is_active, session)
            }
        };
        self.request = Some(Request { ticket: session.last_ticket(), sent_at: now, kind });
    }

    /// Sends the digests of as many of these pages as fit into a request. `due` must not be empty.
    fn compare(
        &mut self,
        due: &[ConversationId],
        conversations: &Conversations,
        session: &mut Session,
    ) -> RequestKind {
        let mut ranges = Vec::new();
        let mut compared = Vec::new();
        for conv in due {
            let Some(page) = self.all.get_mut(conv) else { continue };
            let of_page = page.ranges(room_of(*conv, session.me()));
            if ranges.len() + of_page.len() > RANGES_MAX {
                break;
            }

            ranges.extend(of_page);
            // Record the conversation once for each of its ranges.
            compared.resize(ranges.len(), *conv);
            let last = conversations.get(conv).and_then(|conversation| conversation.last);
            page.on_requested(session.now(), last);
        }
        session.request_feature(due[0], RequestPurpose::Background, &CompareMessages::new(ranges));
        RequestKind::Compare { conversations: compared, is_changed: Vec::new() }
    }

    fn fetch(
        &mut self,
        conv: ConversationId,
        conversation: &Conversation,
        is_active: bool,
        session: &mut Session,
    ) -> RequestKind {
        if let Some(page) = self.all.get_mut(&conv) {
            page.on_requested(session.now(), conversation.last);
        }

        let of = match conv {
            ConversationId::Room(room) => Target::Room(conversation.room_reference(room)),
            ConversationId::Person(account) => Target::Account(account),
        };
        let limit = self.page_size();
        let purpose = RequestPurpose::Background;
        if session.imported.has_history(conv) {
            session.read(conv, purpose, Selection::Before { key: Key::MAX, limit });
        } else {
            session.request(conv, purpose, ClientRequest::History { of, before: None, limit });
        }
        RequestKind::Fetch { conv, limit, is_active }
    }

    const fn page_size(&self) -> u32 {
        if self.is_slow { SLOW_PAGE } else { PAGE }
    }

    pub(super) fn on_compared(&mut self, result: ChangedRanges) {
        if let Some(Request { kind: RequestKind::Compare { is_changed, .. }, .. }) =
            &mut self.request
        {
            *is_changed = result.is_changed;
        }
    }

    /// Handles the response to any request. Returns `None` if it has changed no page.
    pub(super) fn on_response(
        &mut self,
        ticket: Ticket,
        response: Result<&Answer, &Failure>,
        session: &mut Session,
    ) -> Option<Change> {
        let request = self.request.take_if(|request| request.ticket == ticket)?;
        let took = session.now().since(request.sent_at);
        self.is_slow = took > SLOW;
        self.paused_until = session.now() + (took * PAUSE_FACTOR).clamp(PAUSE_MIN, PAUSE_MAX);

        match request.kind {
            RequestKind::Compare { conversations, is_changed } => {
                for (position, conv) in conversations.iter().enumerate() {
                    let Some(page) = self.all.get_mut(conv) else { continue };
                    // After a failure there are no results, and fetching decides.
                    if is_changed.get(position) == Some(&false) {
                        page.is_unsaved = true;
                    } else {
                        page.extent = None;
                        page.requested_at = None;
                    }
                }
                Some(Change::Addition)
            }
            RequestKind::Fetch { conv, limit, is_active } => {
                let change = self.all.get_mut(&conv)?.on_fetched(response, limit)?;
                if self.top_up(conv, session) {
                    let kind = RequestKind::TopUp(conv);
                    self.request = Some(Request { ticket: session.last_ticket(), kind, ..request });
                }
                // What a front end has derived from the active conversation's page is out of date.
                Some(if is_active { change.max(Change::Replacement) } else { change })
            }
            RequestKind::TopUp(conv) => {
                let page = self.all.get_mut(&conv)?;
                let Ok(Answer::Page(fetched)) = response else {
                    page.extent = None;
                    page.is_outdated = true;
                    return None;
                };

                page.has_older = fetched.more;
                page.add(&fetched.lines);
                Some(Change::Addition)
            }
        }
    }

    /// Requests as many older messages of the room as the page has replies that stay in their
    /// threads. Returns whether a request was sent.
    fn top_up(&self, conv: ConversationId, session: &mut Session) -> bool {
        let Some(page) = self.all.get(&conv).filter(|page| page.has_older) else { return false };
        let in_threads = page.lines.iter().filter(|line| is_thread_only(line)).count();
        let limit = u32::try_from(in_threads).unwrap_or(PAGE).min(self.page_size());
        if limit == 0 {
            return false;
        }

        let Some(key) = page.lines.first().map(Line::key) else { return false };
        session.read(conv, RequestPurpose::Background, Selection::RoomBefore { key, limit });
        true
    }
}

fn is_thread_only(line: &Line) -> bool {
    line.event.details().attention.is_thread_only
}
