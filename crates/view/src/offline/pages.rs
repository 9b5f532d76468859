//! The latest page of each conversation, and the background requests that keep them current.
//!
//! Every page is fetched again after each connection, because nothing else reveals what was deleted or has expired in a
//! room that isn't open. One request is sent at a time, and only while the user waits for nothing.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::client::{Answer, Ask, Failure, Ticket};
use chatty_protocol::features::timeline::read_messages::Selection;
use chatty_protocol::id::AccountId;
use chatty_protocol::session::{Line, Target};
use chatty_protocol::time::{Key, Time};
use chatty_protocol::types::message::MessageUpdate;

use crate::conversations::Conversations;
use crate::messages::refresh::is_temporary;
use crate::model::ConversationId;
use crate::requests::RequestPurpose;
use crate::session::Session;
use crate::view::PAGE;

/// The most messages of one conversation: a page of the room, and as many replies that stay in their threads.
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
/// How soon a page that has changed is fetched again.
const REFETCH_MIN: Duration = Duration::from_secs(10);
/// How soon any page is fetched again.
const REFETCH_MAX: Duration = Duration::from_secs(3600);

/// The latest messages of a conversation.
#[derive(Clone, Debug, Default)]
pub(super) struct CachedPage {
    /// Oldest first.
    pub(super) lines: Vec<Line>,
    pub(super) has_older: bool,
    /// Whether the stored copy differs.
    pub(super) is_unsaved: bool,
    /// When it was last requested on this connection.
    requested_at: Option<Time>,
    /// The last message that it is known to include.
    upto: Option<Key>,
    /// Whether it may have missed something since it was requested.
    is_outdated: bool,
}

impl CachedPage {
    pub(super) fn stored(lines: Vec<Line>, has_older: bool) -> Self {
        Self { lines, has_older, ..Self::default() }
    }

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
        let mut bytes = 0;
        let newest = self.lines.iter().rev().take(MESSAGES_MAX).take_while(|line| {
            bytes += line.event.cost();
            bytes <= PAGE_BYTES_MAX
        });
        let excess = self.lines.len() - newest.count();
        self.lines.drain(..excess);
        self.has_older |= excess > 0;
        self.is_unsaved = true;
    }

    fn remove(&mut self, is_gone: impl Fn(&Line) -> bool) {
        let before = self.lines.len();
        self.lines.retain(|line| !is_gone(line));
        self.is_unsaved |= self.lines.len() < before;
    }
}

/// The request that is under way.
#[derive(Clone, Copy, Debug)]
struct Fetch {
    ticket: Ticket,
    conv: ConversationId,
    sent_at: Time,
    /// Whether it adds older messages to a page that threads have taken up.
    is_top_up: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Pages {
    pub(super) all: BTreeMap<ConversationId, CachedPage>,
    fetch: Option<Fetch>,
    /// No request is sent before this time.
    paused_until: Time,
    /// When the next request is due, if nothing else holds it back.
    wake_at: Option<Time>,
    /// Since when the connection has been loading what the user waits for, until it is first idle.
    attached_at: Option<Time>,
    is_slow: bool,
}

impl Pages {
    pub(super) const fn deadline(&self) -> Option<Time> {
        self.wake_at
    }

    pub(super) fn on_attached(&mut self, now: Time) {
        self.all.values_mut().for_each(|page| page.requested_at = None);
        (self.attached_at, self.paused_until) = (Some(now), now);
    }

    /// Keeps pages for exactly these conversations, and notes which lack their last message.
    pub(super) fn track(&mut self, wanted: &[ConversationId], conversations: &Conversations) {
        let mut before = std::mem::take(&mut self.all);
        for conv in wanted {
            let unfetched = || CachedPage::stored(Vec::new(), true);
            let mut page = before.remove(conv).unwrap_or_else(unfetched);
            page.is_outdated |= conversations.get(conv).is_some_and(|it| it.last > page.upto);
            self.all.insert(*conv, page);
        }
    }

    pub(super) fn mark_outdated(&mut self, conv: ConversationId) {
        if let Some(page) = self.all.get_mut(&conv) {
            page.is_outdated = true;
        }
    }

    /// The page to which a live event applies. A response that is under way may lack that event.
    fn live(&mut self, conv: ConversationId) -> Option<&mut CachedPage> {
        let page = self.all.get_mut(&conv)?;
        page.is_outdated |= self.fetch.is_some_and(|fetch| fetch.conv == conv);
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
            // It may have grown.
            page.add(&[]);
        }
    }

    /// Empties a page, and has it fetched again.
    pub(super) fn discard(&mut self, conv: ConversationId) {
        self.fetch.take_if(|fetch| fetch.conv == conv);
        if let Some(page) = self.all.get_mut(&conv) {
            *page = CachedPage { is_unsaved: true, ..CachedPage::stored(Vec::new(), true) };
        }
    }

    pub(super) fn erase(&mut self, account: AccountId) {
        self.all.values_mut().for_each(|page| page.remove(|line| line.event.actor == account));
    }

    /// Holds back requests until [`Self::fetch_next`] is called again.
    pub(super) const fn suspend(&mut self) {
        self.wake_at = None;
    }

    /// Requests the most important page that is due: the active conversation's, then those that hold text, and among
    /// them the most recent.
    pub(super) fn fetch_next(&mut self, conversations: &Conversations, session: &mut Session) {
        let now = session.now();
        self.wake_at = None;
        if self.fetch.is_some() || session.pending().next().is_some() {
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
        let due = self.all.iter_mut().filter(|(_, page)| page.due_at() <= now);
        let next = due.max_by_key(|(conv, page)| {
            let is_active = conversations.active_id() == Some(**conv);
            let last = conversations.get(conv).and_then(|it| it.last);
            (std::cmp::Reverse(page.requested_at), is_active, !page.lines.is_empty(), last)
        });
        let Some((&conv, page)) = next else { return };
        let Some(conversation) = conversations.get(&conv) else {
            self.all.remove(&conv);
            self.wake_at = Some(now + PAUSE_MIN);
            return;
        };
        (page.requested_at, page.upto, page.is_outdated) = (Some(now), conversation.last, false);
        let of = match conv {
            ConversationId::Room(room) => Target::Room(conversation.room_reference(room)),
            ConversationId::Person(account) => Target::Account(account),
        };
        let (purpose, limit) = (RequestPurpose::Background, self.page_size());
        if session.imported.has_history(conv) {
            session.read(conv, purpose, Selection::Before { key: Key::MAX, limit });
        } else {
            session.request(conv, purpose, Ask::History { of, before: None, limit });
        }
        self.fetch =
            Some(Fetch { ticket: session.last_ticket(), conv, sent_at: now, is_top_up: false });
    }

    const fn page_size(&self) -> u32 {
        if self.is_slow { SLOW_PAGE } else { PAGE }
    }

    /// Handles the response to any request, and returns whether it was for a page.
    pub(super) fn on_response(
        &mut self,
        ticket: Ticket,
        response: Result<&Answer, &Failure>,
        session: &mut Session,
    ) -> bool {
        let Some(fetch) = self.fetch.take_if(|fetch| fetch.ticket == ticket) else { return false };
        let took = session.now().since(fetch.sent_at);
        self.is_slow = took > SLOW;
        self.paused_until = session.now() + (took * PAUSE_FACTOR).clamp(PAUSE_MIN, PAUSE_MAX);
        let page_size = self.page_size();
        let Some(page) = self.all.get_mut(&fetch.conv) else { return false };
        match response {
            Ok(Answer::Page(fetched)) => {
                if !fetch.is_top_up {
                    page.lines.clear();
                }
                page.has_older = fetched.more;
                page.add(&fetched.lines);
            }
            Err(failure) if fetch.is_top_up || is_temporary(failure) || !failure.is_certain() => {
                page.is_outdated = true;
                return false;
            }
            // The user can't read it any longer.
            _ => (page.lines, page.is_unsaved) = (Vec::new(), true),
        }
        let in_threads = page.lines.iter().filter(|line| is_thread_only(line)).count();
        let limit = u32::try_from(in_threads).unwrap_or(PAGE).min(page_size);
        if let Some(key) = page.lines.first().map(Line::key)
            && limit > 0
            && page.has_older
            && !fetch.is_top_up
        {
            session.read(
                fetch.conv,
                RequestPurpose::Background,
                Selection::RoomBefore { key, limit },
            );
            self.fetch = Some(Fetch { ticket: session.last_ticket(), is_top_up: true, ..fetch });
        }
        true
    }
}

fn is_thread_only(line: &Line) -> bool {
    line.event.details().attention.is_thread_only
}
