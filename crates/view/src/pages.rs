//! Loads a conversation's history: the newest page when it opens, and older ones as the user
//! scrolls up.

use chatty_core::client::{Ask, Failure, Ticket};
use chatty_core::session::{Mode, Page, RoomOpened, Target};
use chatty_core::time::Key;

use crate::asked::Asked;
use crate::conversation::Standing;
use crate::line;
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::timeline::{Above, Below, Found, Keep, LINES_MAX};
use crate::topic::RoomTopic;
use crate::view::{PAGE, View};

/// A page can be short because it reached the size limit. Such a page has more bytes than this.
const LONG_BYTES: usize = 256 * 1024;

impl View {
    pub(crate) fn on_opened(&mut self, opened: &RoomOpened) {
        let conv = ConversationId::Room(opened.room.id);
        let me = self.client.account();
        let entries: Vec<_> = (opened.lines.iter())
            .filter_map(|line| Some((line.key(), line::entry(self.line_id(), line, me)?)))
            .collect();
        self.forget_who_set(conv);
        let conversation = self.conversation(conv, &opened.room.name);
        conversation.name.clone_from(&opened.room.name);
        conversation.has_its_id = true;
        conversation.topic = RoomTopic::of(&opened.room.topic, &opened.lines);
        (conversation.standing, conversation.mode) = (Standing::Open, Mode::Watch);
        conversation.watched = Ticket::default();
        let is_made = std::mem::take(&mut conversation.is_made);
        let bytes: usize = opened.lines.iter().map(|line| line.event.cost()).sum();
        let is_all = opened.lines.len() < PAGE as usize && bytes < LONG_BYTES;
        conversation.lines.renew(entries, if is_all { Above::Nothing } else { Above::Perhaps });
        conversation.lines.lower_notes();
        if is_made {
            let name = &opened.room.name;
            let text = format!("Created the room {name}. Use /delete {name} to undo this.");
            self.tell(conv, EntryKind::Info, text);
        }
        self.watch(conv);
    }

    pub(crate) fn on_page(&mut self, conv: ConversationId, before: Option<Key>, page: &Page) {
        let me = self.client.account();
        let entries: Vec<_> = (page.lines.iter())
            .filter_map(|line| Some((line.key(), line::entry(self.line_id(), line, me)?)))
            .collect();
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        let above = if page.more { Above::Perhaps } else { Above::Nothing };
        if before.is_none() {
            conversation.lines.renew(entries, above);
            if matches!(conv, ConversationId::Person(_)) {
                conversation.standing = Standing::Open;
            }
        } else if conversation.lines.oldest() == before {
            if matches!(conv, ConversationId::Person(_)) {
                // In a room a read marker covers all earlier messages, but in a direct conversation
                // only those it names.
                conversation.late = conversation.late.max(entries.last().map(|(key, _)| *key));
            }
            conversation.lines.set_above(above);
            for (key, entry) in entries {
                conversation.lines.insert(key, entry);
            }
        } else {
            // The entry after these was evicted meanwhile, so they will be fetched again with those
            // in between.
            conversation.lines.set_above(Above::Perhaps);
        }
        conversation.lines.lower_notes();
        // The user is reading far back, so evict the newest entries.
        conversation.lines.trim(LINES_MAX, Keep::Oldest);
        if self.seeks_new == Some(conv) {
            self.read_to_new();
        }
    }

    /// Handles a failed page request. Older entries are requested again when the user scrolls to
    /// them.
    pub(crate) fn on_no_page(
        &mut self,
        conv: ConversationId,
        before: Option<Key>,
        failure: &Failure,
    ) {
        self.seeks_new = None;
        let is_late = *failure == Failure::TimedOut;
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        if before.is_none() && conversation.lines.below() == Below::Coming {
            if is_late {
                return self.read_page(conv, None);
            }
            conversation.lines.set_below(Below::Cut);
        }
        if matches!(conv, ConversationId::Person(_)) && conversation.standing == Standing::Opening {
            conversation.standing = Standing::Listed;
        }
        conversation.lines.set_above(if is_late { Above::Perhaps } else { Above::Nothing });
        if is_late {
            self.open_again(conv);
        } else {
            // Report a missing read permission once, not on every scroll.
            self.tell(conv, EntryKind::Error, failure.to_string());
        }
    }

    /// Retries the active conversation with a slow server. A new server is asked once it has sent
    /// the conversation list.
    pub(crate) fn open_again(&mut self, conv: ConversationId) {
        if self.front == Some(conv) && self.client.server().is_some() {
            self.open(conv);
        }
    }

    /// Requests the entries before a key, or the newest.
    pub(crate) fn read_page(&mut self, conv: ConversationId, before: Option<Key>) {
        let of = match (conv, self.conversations.get(&conv)) {
            (ConversationId::Person(account), _) => Target::Account(account),
            (ConversationId::Room(room), Some(conversation)) => {
                Target::Room(conversation.said(room))
            }
            (ConversationId::Room(_), None) => return,
        };
        let ask = Ask::History { of, before, limit: PAGE };
        self.ask(conv, Asked::Page(before), ask);
    }

    pub(crate) fn read_above(&mut self) {
        let Some(front) = self.front else { return };
        let Some(conversation) = self.conversations.get_mut(&front) else { return };
        if conversation.lines.above() != Above::Perhaps
            || conversation.lines.below() == Below::Coming
            || conversation.standing == Standing::Opening
        {
            return;
        }
        let Some(before) = conversation.lines.oldest() else { return };
        conversation.lines.set_above(Above::Coming);
        self.read_page(front, Some(before));
    }

    /// Fetches pages until the first unread message is loaded or the user switches conversations.
    pub(crate) fn read_to_new(&mut self) {
        let is_above = |front: &ConversationId| {
            self.conversations.get(front).is_some_and(|c| self.first_new_in(c) == Found::Above)
        };
        self.seeks_new = self.front.filter(is_above);
        if self.seeks_new.is_some() {
            self.read_above();
        }
    }

    /// Reloads the newest entries if they were evicted and the user has scrolled to the end of
    /// those loaded.
    pub(crate) fn read_below(&mut self, id: EntryId) {
        let Some(front) = self.front else { return };
        let Some(conversation) = self.conversations.get(&front) else { return };
        let lines = &conversation.lines;
        let seen = lines.seen_upto(id, |entry| self.is_wanted(entry));
        let is_last = seen.is_some() && seen == lines.newest();
        if lines.below() == Below::Cut && is_last && lines.above() != Above::Coming {
            if let Some(conversation) = self.conversations.get_mut(&front) {
                conversation.lines.set_below(Below::Coming);
            }
            self.read_page(front, None);
        }
    }
}
