//! The messages in the offline cache, and the background requests that keep them current. A *page*
//! is the latest messages of one conversation. `cache.rs` owns the [`Pages`], passes them the
//! client's events, and has the front end store them.
//!
//! Live messages and edits are applied to the pages as they arrive. Every page is also *checked*
//! after each connection, and from time to time, because nothing else reveals what was deleted or
//! has expired in a room that isn't open. There are three kinds of request:
//!
//! - A *comparison* sends digests of several pages, and the server says which of them differ.
//! - A *fetch* replaces a page that differs or can't be compared.
//! - A *top-up* may follow a fetch. The timeline hides *thread-only* replies, which are shown only
//!   in their threads. So if 20 of the fetched messages are thread-only, the top-up adds 20 older
//!   messages that are not.
//!
//! One request is sent at a time, and only while the session has no other request pending. A
//! response yields a [`Change`], which tells the cache how urgently the pages must be stored.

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

/// The most messages in a page: a full fetch and a full top-up. [`PAGE`] is the usual number of
/// messages in one request.
const MESSAGES_MAX: usize = 2 * PAGE as usize;
/// The most bytes of messages in a page.
const PAGE_BYTES_MAX: usize = 64 * 1024;
/// How many messages are requested at once on a slow connection.
const SLOW_FETCH_LIMIT: u32 = 10;
/// A response that takes longer than this shows that the connection is slow.
const SLOW_RESPONSE: Duration = Duration::from_secs(3);
/// The pause after a response, as a multiple of the time that it took, and its bounds.
const PAUSE_FACTOR: u32 = 4;
const PAUSE_MIN: Duration = Duration::from_millis(200);
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// The time between two checks of a page that may have missed a change.
const RECHECK_OUTDATED: Duration = Duration::from_secs(10);
/// The time between two checks of any other page.
const RECHECK_CURRENT: Duration = Duration::from_secs(3600);

/// The latest messages of a conversation.
#[derive(Clone, Debug, Default)]
pub(super) struct CachedPage {
    /// The messages, oldest first. Other timeline entries, such as joins, are not cached.
    pub(super) lines: Vec<Line>,
    /// Whether the conversation may have messages before `lines`.
    pub(super) has_older: bool,
    /// Which messages the page holds, as a comparison needs to know. `None` if the page can't be
    /// compared or is known to differ, so that it must be fetched.
    pub(super) extent: Option<Extent>,
    /// Whether the stored copy differs, or is due to be stored with a new expiry.
    pub(super) is_unsaved: bool,
    /// When the latest comparison or fetch of the page was sent on this connection. `None` makes
    /// the next check due at once.
    checked_at: Option<Time>,
    /// The position of the newest message that the page is known to include.
    newest_included: Option<Key>,
    /// Whether the page may have missed a change since its latest check.
    is_outdated: bool,
}

impl CachedPage {
    /// A page as it was restored from storage. It has yet to be checked.
    pub(super) fn stored(lines: Vec<Line>, has_older: bool, extent: Option<Extent>) -> Self {
        Self { lines, has_older, extent, ..Self::default() }
    }

    /// An empty page that has yet to be fetched.
    fn unfetched() -> Self {
        Self { has_older: true, ..Self::default() }
    }

    /// The ranges of messages that a comparison sends for this page: first the newer part, which
    /// has every message, and then the top-up before it, if any. Empty if the page can't be
    /// compared.
    fn ranges(&self, room: RoomId) -> Vec<MessageRange> {
        let Some(Extent { whole_from, .. }) = self.extent else { return Vec::new() };
        let top_up_len = self.lines.partition_point(|line| line.key() < whole_from);
        let (top_up, whole) = self.lines.split_at(top_up_len);

        let top_up_range = top_up.first().map(|first| {
            let has_thread_only = false;
            MessageRange::new(room, first.key(), Some(whole_from), has_thread_only, digest(top_up))
        });

        // This range has no end, so that a new message makes it differ.
        let has_thread_only = true;
        let whole_range = MessageRange::new(room, whole_from, None, has_thread_only, digest(whole));
        [whole_range].into_iter().chain(top_up_range).collect()
    }

    /// Records that a comparison or fetch of this page is being sent. `last_message` is the
    /// position of the conversation's last message according to the conversation list.
    fn on_check_sent(&mut self, now: Time, last_message: Option<Key>) {
        self.checked_at = Some(now);
        self.newest_included = last_message;
        self.is_outdated = false;
    }

    /// When to check the page next.
    fn due_at(&self) -> Time {
        let wait = if self.is_outdated { RECHECK_OUTDATED } else { RECHECK_CURRENT };
        self.checked_at.map_or(Time::default(), |at| at + wait)
    }

    /// Adds the messages among `lines`, in place of any earlier copies, and applies the limits.
    fn add(&mut self, lines: &[Line]) {
        // Only messages have an identity.
        for line in lines.iter().filter(|line| line.identity().is_some()) {
            self.lines.retain(|cached| cached.identity() != line.identity());
            let index = self.lines.partition_point(|cached| cached.key() < line.key());
            self.lines.insert(index, line.clone());
        }

        self.apply_limits();
        self.is_unsaved = true;
    }

    /// Drops the oldest messages until the page is within its limits.
    fn apply_limits(&mut self) {
        let excess = self.lines.len() - self.count_within_limits();
        self.lines.drain(..excess);
        self.has_older |= excess > 0;

        // The part with every message can't start before the oldest message that is left.
        if excess > 0
            && let Some(extent) = &mut self.extent
            && let Some(first) = self.lines.first()
        {
            extent.whole_from = extent.whole_from.max(first.key());
        }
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

    /// Replaces the messages with the response to a fetch of `limit` messages, and returns how that
    /// has changed the page. After a failure that may be temporary, it keeps the messages and
    /// returns `None`.
    fn on_fetched(&mut self, response: Result<&Answer, &Failure>, limit: u32) -> Option<Change> {
        if response.is_err_and(|failure| is_temporary(failure) || !failure.is_certain()) {
            self.is_outdated = true;
            return None;
        }

        let previous = std::mem::take(&mut self.lines);
        self.extent = None;
        self.is_unsaved = true;

        // After any other response the page stays empty, because the user can no longer read it.
        if let Ok(Answer::Page(fetched)) = response {
            let has_older = fetched.more;
            let whole_from = match fetched.lines.first() {
                Some(first) if has_older => first.key(),
                _ => Key::MIN,
            };
            self.extent = Some(Extent { whole_from, is_short: has_older && limit < PAGE });
            self.has_older = has_older;
            self.add(&fetched.lines);
        }

        let whole_from = self.extent.map_or(Key::MIN, |extent| extent.whole_from);
        let newest_missing = previous.iter().rfind(|line| !self.lines.contains(line));
        Some(match newest_missing {
            None => Change::Addition,
            // The messages that are missing now were only displaced by newer ones.
            Some(missing) if missing.key() < whole_from => Change::Replacement,
            // A message was deleted or changed, so its stored copy has to go.
            Some(_) => Change::Removal,
        })
    }

    fn remove(&mut self, is_gone: impl Fn(&Line) -> bool) {
        let count_before = self.lines.len();
        self.lines.retain(|line| !is_gone(line));
        self.is_unsaved |= self.lines.len() < count_before;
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
    /// Asks the server which pages differ from its messages.
    Compare {
        /// The conversation of each range in the request. A page with a top-up has two ranges.
        conversations: Vec<ConversationId>,
        /// Whether each range differs. Empty until the server has sent its result.
        is_changed: Vec<bool>,
    },
    /// Requests a conversation's latest messages, to replace its page.
    Fetch {
        conv: ConversationId,
        /// How many messages were requested.
        limit: u32,
        /// Whether `conv` was the active conversation when the request was sent.
        is_active: bool,
    },
    /// Requests older messages for a page that has thread-only replies.
    TopUp(ConversationId),
}

impl Request {
    /// Whether this request is a fetch or a top-up for the conversation `wanted`.
    fn fetches(&self, wanted: ConversationId) -> bool {
        match self.kind {
            RequestKind::Fetch { conv, .. } | RequestKind::TopUp(conv) => conv == wanted,
            RequestKind::Compare { .. } => false,
        }
    }
}

/// The pages of all cached conversations, and the schedule of their checks.
#[derive(Clone, Debug, Default)]
pub(super) struct Pages {
    pub(super) all: BTreeMap<ConversationId, CachedPage>,
    request: Option<Request>,
    /// No request is sent before this time.
    paused_until: Time,
    /// When the next request is due, if nothing else holds it back.
    wake_at: Option<Time>,
    /// When the session attached to its server, until the session is first idle. How long that took
    /// gives the first estimate for `is_slow`.
    attached_at: Option<Time>,
    /// Whether the last response took longer than [`SLOW_RESPONSE`].
    is_slow: bool,
}

impl Pages {
    /// When [`Self::request_next`] should be called next.
    pub(super) const fn deadline(&self) -> Option<Time> {
        self.wake_at
    }

    /// Makes every page due for a check, because the session has a new connection.
    pub(super) fn on_attached(&mut self, now: Time) {
        for page in self.all.values_mut() {
            page.checked_at = None;
        }
        self.attached_at = Some(now);
        self.paused_until = now;
    }

    /// Keeps pages for exactly the `wanted` conversations. A page counts as outdated if the
    /// conversation list has a newer message than the page includes.
    pub(super) fn track(&mut self, wanted: &[ConversationId], conversations: &Conversations) {
        let mut previous = std::mem::take(&mut self.all);
        for conv in wanted {
            let mut page = previous.remove(conv).unwrap_or_else(CachedPage::unfetched);
            let last_message = conversations.get(conv).and_then(|conversation| conversation.last);
            // `None` is less than any position.
            page.is_outdated |= last_message > page.newest_included;
            self.all.insert(*conv, page);
        }
    }

    pub(super) fn mark_outdated(&mut self, conv: ConversationId) {
        if let Some(page) = self.all.get_mut(&conv) {
            page.is_outdated = true;
        }
    }

    /// Handles the opening of a room. The server sent no events while the room wasn't open, so an
    /// outdated page is checked at once.
    pub(super) fn on_opened(&mut self, conv: ConversationId) {
        if let Some(page) = self.all.get_mut(&conv).filter(|page| page.is_outdated) {
            page.checked_at = None;
        }
    }

    /// Returns the page to which a live event is about to be applied. If messages are being fetched
    /// for that page, it also marks the page as outdated, because the response may lack the event.
    fn begin_live_change(&mut self, conv: ConversationId) -> Option<&mut CachedPage> {
        let page = self.all.get_mut(&conv)?;
        page.is_outdated |= self.request.as_ref().is_some_and(|request| request.fetches(conv));
        Some(page)
    }

    /// Adds a message that has just arrived to its conversation's page.
    pub(super) fn on_message(&mut self, conv: ConversationId, line: &Line) {
        let Some(page) = self.begin_live_change(conv) else { return };
        // Until the page is checked, messages may be missing between its end and the new one.
        if page.checked_at.is_none() {
            return;
        }

        // A message that arrives late may belong among the older ones that the page leaves out.
        let is_before_page =
            page.has_older && page.lines.first().is_some_and(|first| line.key() < first.key());
        if !is_before_page {
            page.add(std::slice::from_ref(line));
            page.newest_included = page.newest_included.max(Some(line.key()));
        }
    }

    /// Applies an edit, a reaction or a deletion to the cached copy of its message.
    pub(super) fn on_update(&mut self, conv: ConversationId, update: &MessageUpdate) {
        let Some(page) = self.begin_live_change(conv) else { return };
        let is_target = |line: &Line| line.identity() == Some(update.message);
        if update.annotations.is_deleted {
            page.remove(is_target);
        } else if let Some(line) = page.lines.iter_mut().find(|line| is_target(line)) {
            line.event = Arc::new(line.event.with_annotations(&update.annotations));
            // The message may have grown, so apply the limits again.
            page.apply_limits();
            page.is_unsaved = true;
        }
    }

    pub(super) fn remove_message(&mut self, conv: ConversationId, message: Identity) {
        if let Some(page) = self.begin_live_change(conv) {
            page.remove(|line| line.identity() == Some(message));
        }
    }

    /// Empties a page, and has it fetched again. The response to a fetch or top-up that is under
    /// way will be ignored.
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

    /// Clears the deadline while no request can be sent. [`Self::request_next`] sets it again.
    pub(super) const fn suspend(&mut self) {
        self.wake_at = None;
    }

    /// Sends a comparison or a fetch for the most important pages that are due. If it is too early
    /// for that, sets the deadline instead.
    pub(super) fn request_next(&mut self, conversations: &Conversations, session: &mut Session) {
        let now = session.now();
        self.wake_at = None;
        if self.request.is_some() || session.pending().next().is_some() {
            return;
        }

        if let Some(attached_at) = self.attached_at.take() {
            self.is_slow = now.since(attached_at) > SLOW_RESPONSE;
        }

        let Some(first_due) = self.all.values().map(CachedPage::due_at).min() else { return };
        let send_at = first_due.max(self.paused_until);
        if send_at > now {
            self.wake_at = Some(send_at);
            return;
        }

        self.all.retain(|conv, _| conversations.get(conv).is_some());
        let due = self.due_pages(now, conversations);
        let Some(&(&first_conv, first_page)) = due.first() else {
            // Only pages whose conversations are gone were due. Look at the others again shortly.
            self.wake_at = Some(now + PAUSE_MIN);
            return;
        };

        let kind = if self.can_compare(first_page, session) {
            let comparable: Vec<ConversationId> = due
                .iter()
                .filter(|(_, page)| self.can_compare(page, session))
                .map(|(conv, _)| **conv)
                .collect();
            self.compare(&comparable, conversations, session)
        } else {
            let Some(conversation) = conversations.get(&first_conv) else { return };
            let is_active = conversations.active_id() == Some(first_conv);
            self.fetch(first_conv, conversation, is_active, session)
        };
        self.request = Some(Request { ticket: session.last_ticket(), sent_at: now, kind });
    }

    /// The pages that are due for a check. The unchecked ones come first, and then those whose last
    /// check is longest ago. Ties go to the active conversation, then to pages that have messages,
    /// and then to the conversation with the most recent message.
    fn due_pages(
        &self,
        now: Time,
        conversations: &Conversations,
    ) -> Vec<(&ConversationId, &CachedPage)> {
        let mut due: Vec<_> = self.all.iter().filter(|(_, page)| page.due_at() <= now).collect();
        due.sort_by_cached_key(|(conv, page)| {
            let is_active = conversations.active_id() == Some(**conv);
            let has_messages = !page.lines.is_empty();
            let last_message = conversations.get(conv).and_then(|conversation| conversation.last);
            (page.checked_at, Reverse((is_active, has_messages, last_message)))
        });
        due
    }

    /// Whether a comparison is enough to check `page`. Otherwise it has to be fetched.
    fn can_compare(&self, page: &CachedPage, session: &Session) -> bool {
        let Some(extent) = page.extent else { return false };
        // A page that was kept short is fetched in full once the connection is fast again.
        let is_long_enough = self.is_slow || !extent.is_short;
        session.server_minor() >= Some(COMPARE_SINCE) && is_long_enough
    }

    /// Sends a comparison of as many of the `due` conversations' pages as fit into a request. `due`
    /// must not be empty.
    fn compare(
        &mut self,
        due: &[ConversationId],
        conversations: &Conversations,
        session: &mut Session,
    ) -> RequestKind {
        let mut ranges = Vec::new();
        let mut range_conversations = Vec::new();
        for conv in due {
            let Some(page) = self.all.get_mut(conv) else { continue };
            let page_ranges = page.ranges(room_of(*conv, session.me()));
            if ranges.len() + page_ranges.len() > RANGES_MAX {
                break;
            }

            ranges.extend(page_ranges);
            // Record the conversation once for each of its ranges.
            range_conversations.resize(ranges.len(), *conv);
            let last_message = conversations.get(conv).and_then(|conversation| conversation.last);
            page.on_check_sent(session.now(), last_message);
        }
        session.request_feature(due[0], RequestPurpose::Background, &CompareMessages::new(ranges));
        RequestKind::Compare { conversations: range_conversations, is_changed: Vec::new() }
    }

    /// Sends a fetch of a conversation's latest messages.
    fn fetch(
        &mut self,
        conv: ConversationId,
        conversation: &Conversation,
        is_active: bool,
        session: &mut Session,
    ) -> RequestKind {
        if let Some(page) = self.all.get_mut(&conv) {
            page.on_check_sent(session.now(), conversation.last);
        }

        let target = match conv {
            ConversationId::Room(room) => Target::Room(conversation.room_reference(room)),
            ConversationId::Person(account) => Target::Account(account),
        };
        let limit = self.fetch_limit();
        let purpose = RequestPurpose::Background;
        // Only `read` includes the history that was imported into a direct conversation.
        if session.imported.has_history(conv) {
            session.read(conv, purpose, Selection::Before { key: Key::MAX, limit });
        } else {
            let request = ClientRequest::History { of: target, before: None, limit };
            session.request(conv, purpose, request);
        }
        RequestKind::Fetch { conv, limit, is_active }
    }

    /// The most messages to request at once.
    const fn fetch_limit(&self) -> u32 {
        if self.is_slow { SLOW_FETCH_LIMIT } else { PAGE }
    }

    /// Holds the result of a comparison, which arrives as an update, until the response follows.
    pub(super) fn on_compared(&mut self, result: ChangedRanges) {
        if let Some(Request { kind: RequestKind::Compare { is_changed, .. }, .. }) =
            &mut self.request
        {
            *is_changed = result.is_changed;
        }
    }

    /// Handles a response, and returns how it has changed the pages. Returns `None` if there is
    /// nothing new to store, as for the response to a request of another part of the view.
    pub(super) fn on_response(
        &mut self,
        ticket: Ticket,
        response: Result<&Answer, &Failure>,
        session: &mut Session,
    ) -> Option<Change> {
        let request = self.request.take_if(|request| request.ticket == ticket)?;
        let took = session.now().since(request.sent_at);
        self.is_slow = took > SLOW_RESPONSE;
        self.paused_until = session.now() + (took * PAUSE_FACTOR).clamp(PAUSE_MIN, PAUSE_MAX);

        match request.kind {
            RequestKind::Compare { conversations, is_changed } => {
                self.apply_comparison(&conversations, &is_changed);
                Some(Change::Addition)
            }
            RequestKind::Fetch { conv, limit, is_active } => {
                let change = self.all.get_mut(&conv)?.on_fetched(response, limit)?;
                if let Some(selection) = self.top_up_selection(conv) {
                    session.read(conv, RequestPurpose::Background, selection);
                    let kind = RequestKind::TopUp(conv);
                    self.request = Some(Request { ticket: session.last_ticket(), kind, ..request });
                }
                // A front end may have stored something that it derived from the active
                // conversation's page. Anything above an `Addition` has that deleted.
                Some(if is_active { change.max(Change::Replacement) } else { change })
            }
            RequestKind::TopUp(conv) => {
                let page = self.all.get_mut(&conv)?;
                let Ok(Answer::Page(fetched)) = response else {
                    // The top-up has failed, so the next check starts over with a fetch.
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

    /// Applies the result of a comparison. Both slices have one element for each range, except that
    /// `is_changed` is empty after a failure.
    fn apply_comparison(&mut self, range_conversations: &[ConversationId], is_changed: &[bool]) {
        for (index, conv) in range_conversations.iter().enumerate() {
            let Some(page) = self.all.get_mut(conv) else { continue };
            let is_confirmed = is_changed.get(index) == Some(&false);
            if is_confirmed {
                // Storing the page again renews its expiry.
                page.is_unsaved = true;
            } else {
                // Make a fetch due at once.
                page.extent = None;
                page.checked_at = None;
            }
        }
    }

    /// The messages to request in a top-up: as many older ones as the page has thread-only replies.
    /// `None` if the page needs no top-up.
    fn top_up_selection(&self, conv: ConversationId) -> Option<Selection> {
        let page = self.all.get(&conv).filter(|page| page.has_older)?;
        let thread_only_count = page.lines.iter().filter(|line| is_thread_only(line)).count();
        let limit = u32::try_from(thread_only_count).unwrap_or(PAGE).min(self.fetch_limit());
        if limit == 0 {
            return None;
        }

        // `RoomBefore` leaves out thread-only replies.
        let key = page.lines.first()?.key();
        Some(Selection::RoomBefore { key, limit })
    }
}

fn is_thread_only(line: &Line) -> bool {
    line.event.details().attention.is_thread_only
}
