//! The Activity panel, which lists the user's mentions, followed threads and saved messages.
//!
//! The list is loaded from the server a page at a time. When something changes, the newest rows are
//! read again and joined to the older ones that are already loaded.

use std::time::Duration;

use chatty_protocol::client::{Failure, Ticket};
use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::activity::{
    self, ActivityPage, ActivityUpdate, ITEMS_MAX, ListActivity,
};
use chatty_protocol::features::timeline::flags::FlagChange;
use chatty_protocol::id::RoomId;
use chatty_protocol::session::Line;
use chatty_protocol::time::{Key, Time};

use crate::attention::items::Items;
use crate::attention::throttle::Throttle;
use crate::conversations::{Conversations, entry_text};
use crate::messages::entries::Deleted;
use crate::messages::link;
use crate::model::{
    ActivityFilter, ActivityItem, ActivityKind, ActivityPanel, ConversationId, EntryId,
    RequestStatus,
};
use crate::preferences::Preferences;
use crate::requests::{AttentionRequest, RequestPurpose, is_temporary};
use crate::session::Session;
use crate::text::spans;
use crate::tr;
use crate::translation::translate;

/// The number of items in a page.
const PAGE: usize = 30;
/// The maximum number of loaded items. Filters narrow them down further.
const ROWS_MAX: usize = 1000;

/// The time between two requests to a server that is catching up.
const INCOMPLETE_RETRY: Duration = Duration::from_secs(3);

/// How long an outage lasts before a panel says so. A failover is shorter.
const OFFLINE_AFTER: Duration = Duration::from_secs(1);

/// The open panel.
#[derive(Clone, Debug, Default)]
pub(crate) struct Panel {
    filter: ActivityFilter,
    status: RequestStatus,
    /// Newest first.
    rows: Vec<Row>,
    /// Where the next older page starts, if there may be one.
    next: Option<Key>,
    /// Whether a page came from a server that was still catching up.
    is_incomplete: bool,
    /// The pending request, and the position before which it reads (`None` for the newest rows).
    request: Option<(Ticket, Option<Key>)>,
    /// Whether the newest rows must be read again.
    is_stale: bool,
    /// Whether the next refresh drops the older rows, because the user may have lost access to
    /// them.
    drops_older: bool,
    /// Whether the next older page must be requested.
    wants_more: bool,
    throttle: Throttle,
}

/// A loaded item.
#[derive(Clone, Debug)]
pub(crate) struct Row {
    kind: activity::ActivityKind,
    /// The message, or the thread's first message.
    subject: Identity,
    /// The message that the row shows.
    message: Identity,
    /// The position of that message.
    key: Key,
    pub(crate) shown: ActivityItem,
}

impl Row {
    pub(crate) fn is_marked(&self, items: &Items) -> bool {
        self.kind != activity::ActivityKind::Saved
            && items.is_marked(self.subject.room, self.kind, self.key)
    }

    /// The flag change that marks this row as read, or removes it from the saved messages.
    pub(crate) fn dismissal(&self) -> (RoomId, FlagChange) {
        let subject = self.subject.into();
        let change = match self.kind {
            activity::ActivityKind::Thread => FlagChange::ThreadRead(subject, self.key),
            activity::ActivityKind::Saved => FlagChange::Save(subject, false),
            _ => FlagChange::Seen(subject),
        };
        (self.subject.room, change)
    }
}

impl Panel {
    pub(crate) fn new(filter: ActivityFilter, now: Time) -> Self {
        let mut panel =
            Self { filter, status: RequestStatus::Pending, is_stale: true, ..Self::default() };
        panel.throttle.expedite(now);
        panel
    }

    pub(super) const fn deadline(&self) -> Option<Time> {
        self.throttle.deadline()
    }

    pub(crate) fn row(&self, id: &str) -> Option<&Row> {
        self.rows.iter().find(|row| row.shown.id == id)
    }

    pub(crate) fn load_more(&mut self, now: Time) {
        if self.next.is_some() && self.status != RequestStatus::Pending {
            self.wants_more = true;
            self.status = RequestStatus::Pending;
            self.throttle.expedite(now);
        }
    }

    /// Reads the newest rows again.
    pub(crate) const fn refresh(&mut self) {
        self.is_stale = true;
    }

    /// Replaces all rows, because messages or the user's access to them may have changed.
    pub(crate) const fn reload(&mut self) {
        self.is_stale = true;
        self.drops_older = true;
    }

    /// Removes the rows of a conversation that the user may no longer read.
    pub(crate) fn forget(&mut self, room: RoomId) {
        self.rows.retain(|row| row.subject.room != room);
        self.reload();
    }

    pub(crate) fn on_message_changed(&mut self, message: Identity) {
        self.is_stale |= self.rows.iter().any(|row| row.message == message);
    }

    /// Applies an update to the rows, because a refresh does not reach the older ones.
    pub(crate) fn on_update(&mut self, update: &ActivityUpdate) {
        // A full list may be cut short, so an item that it lacks can still be unread.
        for state in update.rooms.iter().filter(|state| state.unread.len() < ITEMS_MAX) {
            for row in self.rows.iter_mut().filter(|row| row.subject.room == state.room) {
                let item = (row.kind, row.subject.into());
                row.shown.is_unread &=
                    state.unread.iter().any(|unread| (unread.kind, unread.message) == item);
            }
        }
        self.is_stale = true;
        self.drops_older |= update.is_first;
    }

    /// Sends the next request, if one is due.
    pub(crate) fn advance(&mut self, session: &mut Session) {
        let is_wanted = (self.is_stale || self.wants_more) && self.request.is_none();
        if !self.throttle.poll(is_wanted && session.can_use_activity(), session.now()) {
            return;
        }

        let before = self.next.filter(|_| self.wants_more);
        let limit = if before.is_some() { PAGE } else { self.rows.len().clamp(PAGE, ITEMS_MAX) };
        if before.is_none() {
            self.is_stale = false;
        }
        self.wants_more = false;
        let ticket = session.next_ticket();
        self.request = Some((ticket, before));

        let filter = match self.filter {
            ActivityFilter::All => activity::ActivityFilter::All,
            ActivityFilter::Unread => activity::ActivityFilter::Unread,
            ActivityFilter::Mentions => activity::ActivityFilter::Mentions,
            ActivityFilter::Threads => activity::ActivityFilter::Threads,
            ActivityFilter::Saved => activity::ActivityFilter::Saved,
        };
        let request = ListActivity::new(ticket.0, filter, before, limit as u32);
        let purpose = RequestPurpose::Attention(AttentionRequest::Panel);
        session.request_feature(ConversationId::default(), purpose, &request);
    }

    pub(crate) fn on_page(
        &mut self,
        page: ActivityPage,
        preferences: &Preferences,
        conversations: &Conversations,
        session: &Session,
    ) {
        let Some((_, before)) = self.request.filter(|(ticket, _)| ticket.0 == page.id) else {
            return;
        };

        let items = page.items.into_iter();
        let rows =
            items.filter_map(|item| row_of(item, &page.roots, preferences, conversations, session));
        let (mut newer, older) = match before {
            Some(_) => (std::mem::take(&mut self.rows), rows.collect()),
            None => {
                let older = self.take_rows_older_than(page.next);
                self.is_incomplete = false;
                (rows.collect(), older)
            }
        };

        if before.is_some() || older.is_empty() {
            self.next = page.next;
        }

        // A thread moves up with each reply, and a page may arrive twice after a failover.
        for row in older {
            if newer.iter().all(|other| other.shown.id != row.shown.id) {
                newer.push(row);
            }
        }

        newer.truncate(ROWS_MAX);
        if newer.len() == ROWS_MAX {
            self.next = None;
        }
        self.rows = newer;

        if !page.is_complete {
            self.is_incomplete = true;
            self.is_stale = true;
            self.throttle.defer(session.now() + INCOMPLETE_RETRY);
        }

        // The server may stop before it has found anything.
        self.wants_more |= self.rows.is_empty() && self.next.is_some();
    }

    /// Takes all rows, and returns those that stay below a refreshed first page. `page_end` is
    /// where the list continues after that page.
    fn take_rows_older_than(&mut self, page_end: Option<Key>) -> Vec<Row> {
        let mut rows = std::mem::take(&mut self.rows);

        // The older rows stay only if they follow the page without a gap.
        if let Some(end) = page_end
            && rows.first().is_some_and(|newest| end <= newest.key)
            && !self.drops_older
        {
            rows.retain(|row| row.key < end);
        } else {
            rows.clear();
        }

        // If another refresh is due, the reason to drop rows may be newer than this page.
        self.drops_older &= self.is_stale;
        rows
    }

    pub(crate) fn on_response(&mut self, ticket: Ticket, failure: Option<&Failure>) {
        let Some((_, before)) = self.request.take_if(|(of, _)| *of == ticket) else { return };
        match failure {
            Some(failure) if is_temporary(failure) => {
                self.is_stale |= before.is_none();
                self.wants_more |= before.is_some();
            }
            Some(failure) => self.status = RequestStatus::Failed(translate(&failure)),
            None if self.wants_more => {}
            None => self.status = RequestStatus::Done,
        }
    }

    pub(crate) fn render(
        &self,
        items: &Items,
        deleted: &Deleted,
        preferences: &Preferences,
        session: &Session,
    ) -> ActivityPanel {
        let render = |row: &Row| {
            let room = row.subject.room;
            let subject = row.subject.into();
            let is_unread =
                row.shown.is_unread && !items.was_read_here(room, row.kind, subject, row.key);
            let unsave = FlagChange::Save(subject, false);
            let is_listed = match self.filter {
                ActivityFilter::Unread => is_unread,
                ActivityFilter::Saved => items.flags.get(room, unsave) != Some(unsave),
                _ => true,
            };

            let is_gone =
                deleted.contains(&row.message) || preferences.is_ignored(row.message.account);
            if !is_listed || is_gone {
                return None;
            }

            let new_replies = if is_unread { row.shown.new_replies } else { 0 };
            Some(ActivityItem { is_unread, new_replies, ..row.shown.clone() })
        };

        let status = match &self.status {
            RequestStatus::Pending if session.outage() >= OFFLINE_AFTER => {
                RequestStatus::Failed(tr!(
                    "view-activity-offline",
                    "You're offline. This list loads when you are connected again."
                ))
            }
            status => status.clone(),
        };
        ActivityPanel {
            filter: self.filter,
            status,
            items: self.rows.iter().filter_map(render).collect(),
            has_more: self.next.is_some(),
            is_incomplete: self.is_incomplete,
        }
    }
}

/// Converts an item from the server. `roots` are the first messages of the page's threads.
fn row_of(
    item: activity::ActivityItem,
    roots: &[Line],
    preferences: &Preferences,
    conversations: &Conversations,
    session: &Session,
) -> Option<Row> {
    let message = item.line.identity()?;
    let conv = session.conversation_of(&item.line)?;
    let entry = entry_text::entry(EntryId::default(), &item.line, None)?;
    let (kind, prefix) = match item.kind {
        activity::ActivityKind::Urgent => (ActivityKind::Urgent, "mention"),
        activity::ActivityKind::RoomMention => (ActivityKind::RoomMention, "mention"),
        activity::ActivityKind::Thread => (ActivityKind::Thread, "thread"),
        activity::ActivityKind::Saved => (ActivityKind::Saved, "saved"),
        _ => (ActivityKind::Mention, "mention"),
    };
    let names = preferences.highlight_names(conv, conversations, session);
    let root = roots
        .iter()
        .find(|root| kind == ActivityKind::Thread && root.identity() == Some(item.message));

    let shown = ActivityItem {
        subject: root
            .and_then(|root| Some(entry_text::entry(EntryId::default(), root, None)?.preview())),
        id: format!("{prefix}/{}", link::format(item.message)),
        kind,
        title: String::new(),
        link: link::format(message),
        conversation: conv,
        name: conversations.name_or(item.room_name, conv, &item.line, session),
        author: session.author_of(&entry)?,
        time_ms: entry.time_ms,
        excerpt: spans(&entry.preview(), &names).into_iter().map(Into::into).collect(),
        is_unread: item.is_unread,
        new_replies: item.new_replies,
    };
    Some(Row { kind: item.kind, subject: item.message, message, key: item.line.key(), shown })
}

/// The heading of an item, such as "Mention in lobby".
pub(crate) fn title(item: &ActivityItem) -> String {
    let what = match (item.kind, item.new_replies) {
        (ActivityKind::Urgent, _) => tr!("view-activity-urgent", "Urgent"),
        (ActivityKind::Mention, _) => tr!("view-activity-mention", "Mention"),
        (ActivityKind::RoomMention, _) => "@channel".to_owned(),
        (ActivityKind::Saved, _) => tr!("view-activity-saved", "Saved"),
        (ActivityKind::Thread, 0) => tr!("view-activity-thread", "Thread"),
        (ActivityKind::Thread, 1) => tr!("view-activity-one-reply", "1 new reply"),
        (ActivityKind::Thread, 100..) => tr!("view-activity-many-replies", "99+ new replies"),
        (ActivityKind::Thread, count) => tr!("view-activity-replies", "{count} new replies", count),
    };
    match item.conversation {
        ConversationId::Room(_) => {
            tr!("view-activity-in-room", "{kind} in {name}", kind = what, name = item.name)
        }
        ConversationId::Person(_) => tr!(
            "view-activity-in-direct",
            "{kind} in your messages with {name}",
            kind = what,
            name = item.name
        ),
    }
}
