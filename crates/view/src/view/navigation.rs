//! Navigation: the initial conversation, switching to another, and what follows leaving one.

use chatty_core::chat::features::room::entry::JoinRoom;
use chatty_core::client::Ask;
use chatty_core::id::AccountId;
use chatty_core::session::{CloseMode, Mode, check_room};
use chatty_core::types::sort;

use super::removal::advice_after_leaving;
use super::{CONVERSATIONS_MAX, Following, PAGE, View};
use crate::conversations::state::{Conversation, ConversationStatus};
use crate::conversations::timeline::{ACTIVE_ENTRIES_MAX, INACTIVE_ENTRIES_MAX, KeepEnd};
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::requests::RequestPurpose;

/// The maximum number of rooms open for live events. For the others, the conversation list provides
/// unread counts.
const OPEN_MAX: usize = 32;

impl View {
    /// Switches to a listed conversation, or to a user who appears in the active one.
    pub(crate) fn go_to(&mut self, conv: ConversationId) {
        if let ConversationId::Person(account) = conv
            && account != self.me()
            && crate::author_tag(account).is_none()
            && !self.conversations.contains_key(&conv)
            && let Some(nick) = self.nick_seen(account)
        {
            self.conversation(conv, &nick);
        }
        self.activate(conv);
        self.cancel_lookup();
    }

    /// The nickname of a member or author in the active conversation.
    fn nick_seen(&self, account: AccountId) -> Option<String> {
        let front = self.conversations.get(&self.active?)?;
        let here = front.members.people.iter().find(|person| person.account == account);
        let spoke = || {
            let mut who = front.lines.newest_first().filter_map(|entry| entry.who.as_ref());
            who.find(|(other, _)| *other == account).map(|(_, nick)| nick.clone())
        };
        here.map(|person| person.nick.clone()).or_else(spoke)
    }

    /// Makes a conversation active. Only the user does this, apart from once at startup.
    pub(crate) fn activate(&mut self, conv: ConversationId) {
        self.visits += 1;
        self.back_to = None;
        let visits = self.visits;
        #[cfg(chatty_bugs)]
        self.take_draft_along(conv);
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        conversation.visited = visits;
        if conversation.draft.is_empty() {
            conversation.draft = std::mem::take(&mut self.initial_draft);
        }
        let lowest = self.lowest;
        if self.active != Some(conv) {
            conversation.divider = conversation.unread_divider();
            (self.lowest, self.focus) = (None, None);
        }
        if let Some(before) = self.active.replace(conv).filter(|before| *before != conv) {
            self.deactivate(before, lowest);
        }
        for (kind, text) in std::mem::take(&mut self.early_notes) {
            self.show_note(conv, kind, text);
        }
        self.open(conv);
        self.watch(conv);
        self.save_later();
        self.changed = true;
    }

    /// Handles switching away from a conversation. A room that the user was removed from was listed
    /// only to show them why.
    fn deactivate(&mut self, conv: ConversationId, lowest: Option<EntryId>) {
        let is_used = self.is_used(conv);
        self.close_thread(conv);
        self.refresher.check(conv);
        if self.conversations.get(&conv).is_some_and(|c| c.lines.is_detached()) {
            self.jump_to_latest(conv);
        }
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        // The entries around the scroll position stay, so that a front end can return to it.
        let below = lowest.map_or(0, |id| conversation.lines.window(0, Some(id), |_| true).newer);
        conversation.entries_max = (below + INACTIVE_ENTRIES_MAX).min(ACTIVE_ENTRIES_MAX);
        conversation.lines.trim(conversation.entries_max, KeepEnd::Newest);
        if let ConversationId::Room(room) = conv
            && conversation.is_empty_group()
            && self.opened_groups.len() < CONVERSATIONS_MAX
        {
            self.opened_groups.insert(room);
        }
        let is_out = matches!(conversation.status, ConversationStatus::Removed(_));
        if is_out && conversation.listed_at.is_none() && !is_used {
            self.conversations.remove(&conv);
        }
    }

    /// Requests a conversation's entries, if they are not loaded yet.
    pub(crate) fn open(&mut self, conv: ConversationId) {
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        if conversation.status != ConversationStatus::Listed {
            return;
        }
        conversation.status = ConversationStatus::Opening;
        match conv {
            ConversationId::Room(room) => {
                let (room, mode) = (conversation.room_reference(room), conversation.mode);
                self.close_idle();
                let ask = Ask::Open { room, last: PAGE, mode };
                self.request(conv, RequestPurpose::Open, ask);
            }
            ConversationId::Person(_) => self.load_page(conv, None),
        }
    }

    /// Closes the least recently active rooms over the limit.
    fn close_idle(&mut self) {
        let is_open = |(conv, c): &(&ConversationId, &Conversation)| {
            matches!(conv, ConversationId::Room(_))
                && c.status == ConversationStatus::Open
                && Some(**conv) != self.active
        };
        let mut open: Vec<(u64, ConversationId)> =
            self.conversations.iter().filter(is_open).map(|(conv, c)| (c.visited, *conv)).collect();
        sort::by(&mut open, Ord::cmp);
        // A user may visit many rooms while offline, which then all open at once.
        let over = (open.len() + 1).saturating_sub(OPEN_MAX);
        for (_, conv) in open.into_iter().take(over) {
            let (ConversationId::Room(room), Some(conversation)) =
                (conv, self.conversations.get_mut(&conv))
            else {
                return;
            };
            conversation.status = ConversationStatus::Listed;
            let room = conversation.room_reference(room);
            self.request(conv, RequestPurpose::Nothing, Ask::Close { room, mode: CloseMode::Keep });
        }
    }

    /// Opens a session's first conversation: where the account left off, or the landing room.
    pub(super) fn open_initial(&mut self) {
        if let Some(front) = self.active {
            if let Some(conversation) = self.conversations.get_mut(&front)
                && conversation.status == ConversationStatus::Listed
            {
                conversation.divider = conversation.unread_divider();
            }
            return self.open(front);
        }
        let first = |(conv, c): &(&ConversationId, &Conversation)| {
            (std::cmp::Reverse(c.counts.mentions), std::cmp::Reverse(c.counts.unread), **conv)
        };
        match self.conversations.iter().min_by_key(first).map(|(conv, _)| *conv) {
            Some(conv) => self.activate(conv),
            None => {
                let landing = self.landing.clone();
                self.join(&landing);
            }
        }
    }

    /// Joins a room by name and switches to it.
    pub(crate) fn join(&mut self, name: &str) {
        self.join_with(name, None);
    }

    /// Like [`Self::join`], presenting a key if there is one.
    pub(crate) fn join_with(&mut self, name: &str, key: Option<String>) {
        let conv = self.room_named(name);
        let conversation = self.conversation(conv, name);
        (conversation.status, conversation.mode) = (ConversationStatus::Opening, Mode::Join);
        // Let the servers resolve the name, because the old room may have been deleted.
        conversation.has_its_id = false;
        self.activate(conv);
        self.close_idle();
        let (room, purpose) = (name.to_owned(), RequestPurpose::Open);
        match key {
            Some(key) => self.request_feature(conv, purpose, &JoinRoom { room, key, last: PAGE }),
            None => self.request(conv, purpose, Ask::Open { room, last: PAGE, mode: Mode::Join }),
        }
    }

    pub(crate) fn go_to_room(&mut self, name: &str) {
        self.cancel_lookup();
        if let Err(why) = check_room(name) {
            return self.show_in_active(EntryKind::Error, why);
        }
        let conv = self.room_named(name);
        self.stop_leaving(conv);
        // A room that was left before this run may still be active. It is then only watched.
        let is_in = |c: &Conversation| match c.status {
            ConversationStatus::Removed(_) => false,
            // A room being joined also counts. Old servers do not send the room list.
            _ => c.listed_at.is_some() || c.mode == Mode::Join || self.following == Following::No,
        };
        match self.conversations.get(&conv) {
            Some(conversation) if is_in(conversation) => self.activate(conv),
            Some(_) => self.join(name),
            None => self.join_unknown(name),
        }
    }

    /// Returning to a room before the leave completes joins it again. The response to the leave is
    /// ignored.
    fn stop_leaving(&mut self, conv: ConversationId) {
        for (of, asked) in self.requests.values_mut() {
            if *of == conv && *asked == RequestPurpose::Leave {
                *asked = RequestPurpose::Nothing;
                if let Some(conversation) = self.conversations.get_mut(&conv) {
                    conversation.status = ConversationStatus::Removed(String::new());
                }
            }
        }
    }

    pub(crate) fn look_up_user(&mut self, nick: &str, text: Option<String>) {
        let Some(front) = self.active else { return };
        let ask = Ask::Who { room: format!("@{nick}") };
        self.request(front, RequestPurpose::Person(text), ask);
        self.type_ahead(nick.to_owned());
    }

    /// Switches to a conversation with mentions, or else with unread messages, the longest waiting
    /// first. Once nothing is known to be unread, returns to where the user started.
    pub(crate) fn go_to_unread(&mut self) {
        let with_news = self.conversations.iter().filter(|(conv, c)| {
            let calls_all_the_same =
                matches!(conv, ConversationId::Room(_)) && c.counts.mentions > 0;
            c.counts.unread > 0
                && self.active != Some(**conv)
                && (calls_all_the_same || !self.is_silenced(**conv))
        });
        let next = with_news.min_by_key(|(_, c)| (c.counts.mentions == 0, c.counts.first));
        let next = next.map(|(conv, _)| *conv);
        let back = self.back_to.filter(|_| self.knows_all_unread());
        let Some(to) = next.or(back) else { return };
        // Returning clears the way back.
        let back_to = next.and(self.back_to.or(self.active));
        self.activate(to);
        self.back_to = back_to;
        self.cancel_lookup();
    }

    /// Switches to the last active conversation other than this one, which is gone or being left.
    pub(crate) fn go_to_previous(&mut self, left: ConversationId) {
        let others = self.conversations.iter().filter(|(conv, _)| **conv != left);
        let last = others.max_by_key(|(_, c)| c.visited);
        if let Some(conv) = last.map(|(conv, _)| *conv) {
            self.activate(conv);
        }
    }

    pub(crate) fn leave(&mut self, conv: ConversationId) {
        let Some(conversation) = self.conversations.get(&conv) else {
            let text = "You can't leave a conversation that is not in your list.";
            return self.show_in_active(EntryKind::Error, text.into());
        };
        let front = self.active;
        match conv {
            ConversationId::Room(_)
                if self.conversations.len() == 1 && conv == self.landing_room() =>
            {
                let text = "This is your only conversation. /join another room first, or /quit.";
                self.show_in_active(EntryKind::Error, text.into());
            }
            ConversationId::Room(room) if self.removal_reason(conv).is_none() => {
                let room = conversation.room_reference(room);
                self.request(
                    conv,
                    RequestPurpose::Leave,
                    Ask::Close { room, mode: CloseMode::Leave },
                );
                // Switch immediately, or text typed before the response would disappear with the
                // room.
                if self.active == Some(conv) {
                    self.go_to_previous(conv);
                }
            }
            _ => {
                if let ConversationId::Person(account) = conv
                    && self.closed_directs.len() < CONVERSATIONS_MAX
                {
                    self.closed_directs.insert(account);
                    self.save_later();
                }
                self.remove_conversation(conv);
            }
        }
        if self.active != front && self.is_logging_in() {
            // The input waiting for the login was typed in the room being left.
            self.cancel_lookup();
        }
    }

    /// Handles a completed leave. A draft started there meanwhile is kept, and is not sent to any
    /// other room.
    pub(crate) fn on_left(&mut self, conv: ConversationId) {
        let front = self.active;
        let conversation = self.conversations.get_mut(&conv);
        let written = conversation.filter(|c| front == Some(conv) && !c.draft.is_empty());
        let Some(conversation) = written else { return self.remove_conversation(conv) };
        conversation.listed_at = None;
        if !matches!(conversation.status, ConversationStatus::Removed(_)) {
            conversation.status = ConversationStatus::Removed("You left this room".to_owned());
            let text =
                format!("You left {}. {}", conversation.name, advice_after_leaving(conversation));
            self.show_note(conv, EntryKind::Error, text);
        }
    }

    /// Removes a conversation, and switches to the previous one or else the landing room.
    pub(crate) fn remove_conversation(&mut self, conv: ConversationId) {
        self.forget(conv);
        if self.active == Some(conv) {
            self.active = None;
            self.go_to_previous(conv);
            if self.active.is_none() {
                self.open_initial();
            }
        }
    }

    fn landing_room(&self) -> ConversationId {
        self.room_named(&self.landing)
    }
}
