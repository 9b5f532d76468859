//! Navigation: the initial conversation, switching to another, and what follows leaving one.

use chatty_core::client::Ask;
use chatty_core::id::AccountId;
use chatty_core::session::{CloseMode, Mode, check_room};

use super::closed::advice_after_leaving;
use super::{CONVERSATIONS_MAX, Following, PAGE, View};
use crate::asked::Asked;
use crate::conversation::{Conversation, Standing};
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::timeline::{Keep, LINES_ASIDE_MAX, LINES_MAX};

/// The maximum number of rooms open for live events. For the others, the conversation list provides
/// unread counts.
const OPEN_MAX: usize = 32;

impl View {
    /// Switches to a listed conversation, or to a user who appears in the active one.
    pub(crate) fn go_to(&mut self, conv: ConversationId) {
        if let ConversationId::Person(account) = conv
            && account != self.me()
            && !self.conversations.contains_key(&conv)
            && let Some(nick) = self.nick_seen(account)
        {
            self.conversation(conv, &nick);
        }
        self.go(conv);
        self.give_up_ahead();
    }

    /// The nickname of a member or author in the active conversation.
    fn nick_seen(&self, account: AccountId) -> Option<String> {
        let front = self.conversations.get(&self.front?)?;
        let here = front.crowd.people.iter().find(|person| person.account == account);
        let spoke = || {
            let mut who = front.lines.upwards().filter_map(|entry| entry.who.as_ref());
            who.find(|(other, _)| *other == account).map(|(_, nick)| nick.clone())
        };
        here.map(|person| person.nick.clone()).or_else(spoke)
    }

    /// Makes a conversation active. Only the user does this, apart from once at startup.
    pub(crate) fn go(&mut self, conv: ConversationId) {
        self.visits += 1;
        self.back_to = None;
        let visits = self.visits;
        #[cfg(chatty_bugs)]
        self.take_draft_along(conv);
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        conversation.visited = visits;
        if conversation.draft.is_empty() {
            conversation.draft = std::mem::take(&mut self.homeless);
        }
        let lowest = self.lowest;
        if self.front != Some(conv) {
            conversation.divider = conversation.beginning_of_news();
            self.lowest = None;
        }
        if let Some(before) = self.front.replace(conv).filter(|before| *before != conv) {
            self.put_aside(before, lowest);
        }
        for (kind, text) in std::mem::take(&mut self.early) {
            self.tell(conv, kind, text);
        }
        self.open(conv);
        self.watch(conv);
        self.keep_later();
        self.changed = true;
    }

    /// Handles switching away from a conversation. A room that the user was removed from was listed
    /// only to show them why.
    fn put_aside(&mut self, conv: ConversationId, lowest: Option<EntryId>) {
        let is_used = self.is_used(conv);
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        // The entries around the scroll position stay, so that a front end can return to it.
        let below = lowest.map_or(0, |id| conversation.lines.window(0, Some(id), |_| true).newer);
        conversation.entries_max = (below + LINES_ASIDE_MAX).min(LINES_MAX);
        conversation.lines.trim(conversation.entries_max, Keep::Newest);
        if let ConversationId::Room(room) = conv
            && conversation.is_empty_group()
            && self.opened_groups.len() < CONVERSATIONS_MAX
        {
            self.opened_groups.insert(room);
        }
        let is_out = matches!(conversation.standing, Standing::Out(_));
        if is_out && conversation.told.is_none() && !is_used {
            self.conversations.remove(&conv);
        }
    }

    /// Requests a conversation's entries, if they are not loaded yet.
    pub(crate) fn open(&mut self, conv: ConversationId) {
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        if conversation.standing != Standing::Listed {
            return;
        }
        conversation.standing = Standing::Opening;
        match conv {
            ConversationId::Room(room) => {
                let (room, mode) = (conversation.said(room), conversation.mode);
                self.close_idle();
                let ask = Ask::Open { room, last: PAGE, mode };
                self.ask(conv, Asked::Open, ask);
            }
            ConversationId::Person(_) => self.read_page(conv, None),
        }
    }

    /// Closes the least recently active rooms over the limit.
    fn close_idle(&mut self) {
        let is_open = |(conv, c): &(&ConversationId, &Conversation)| {
            matches!(conv, ConversationId::Room(_))
                && c.standing == Standing::Open
                && Some(**conv) != self.front
        };
        let mut open: Vec<(u64, ConversationId)> =
            self.conversations.iter().filter(is_open).map(|(conv, c)| (c.visited, *conv)).collect();
        open.sort_unstable();
        // A user may visit many rooms while offline, which then all open at once.
        let over = (open.len() + 1).saturating_sub(OPEN_MAX);
        for (_, conv) in open.into_iter().take(over) {
            let (ConversationId::Room(room), Some(conversation)) =
                (conv, self.conversations.get_mut(&conv))
            else {
                return;
            };
            conversation.standing = Standing::Listed;
            let room = conversation.said(room);
            self.ask(conv, Asked::Nothing, Ask::Close { room, mode: CloseMode::Keep });
        }
    }

    /// Opens a session's first conversation: where the account left off, or the landing room.
    pub(super) fn land(&mut self) {
        if let Some(front) = self.front {
            if let Some(conversation) = self.conversations.get_mut(&front)
                && conversation.standing == Standing::Listed
            {
                conversation.divider = conversation.beginning_of_news();
            }
            return self.open(front);
        }
        let first = |(conv, c): &(&ConversationId, &Conversation)| {
            (std::cmp::Reverse(c.news.calls), std::cmp::Reverse(c.news.unread), **conv)
        };
        match self.conversations.iter().min_by_key(first).map(|(conv, _)| *conv) {
            Some(conv) => self.go(conv),
            None => {
                let landing = self.landing.clone();
                self.join(&landing);
            }
        }
    }

    /// Joins a room by name and switches to it.
    pub(crate) fn join(&mut self, name: &str) {
        let conv = self.room_called(name);
        let conversation = self.conversation(conv, name);
        (conversation.standing, conversation.mode) = (Standing::Opening, Mode::Join);
        // Let the servers resolve the name, because the old room may have been deleted.
        conversation.has_its_id = false;
        self.go(conv);
        self.close_idle();
        let ask = Ask::Open { room: name.to_owned(), last: PAGE, mode: Mode::Join };
        self.ask(conv, Asked::Open, ask);
    }

    pub(crate) fn go_room(&mut self, name: &str) {
        self.give_up_ahead();
        if let Err(why) = check_room(name) {
            return self.tell_front(EntryKind::Error, why);
        }
        let conv = self.room_called(name);
        self.stop_leaving(conv);
        // A room that was left before this run may still be active. It is then only watched.
        let is_in = |c: &Conversation| match c.standing {
            Standing::Out(_) => false,
            // A room being joined also counts. Old servers do not send the room list.
            _ => c.told.is_some() || c.mode == Mode::Join || self.following == Following::No,
        };
        match self.conversations.get(&conv) {
            Some(conversation) if is_in(conversation) => self.go(conv),
            Some(_) => self.join(name),
            None => self.join_unknown(name),
        }
    }

    /// Returning to a room before the leave completes joins it again. The response to the leave is
    /// ignored.
    fn stop_leaving(&mut self, conv: ConversationId) {
        for (of, asked) in self.asked.values_mut() {
            if *of == conv && *asked == Asked::Leave {
                *asked = Asked::Nothing;
                if let Some(conversation) = self.conversations.get_mut(&conv) {
                    conversation.standing = Standing::Out(String::new());
                }
            }
        }
    }

    pub(crate) fn find_person(&mut self, nick: &str, text: Option<String>) {
        let Some(front) = self.front else { return };
        let ask = Ask::Who { room: format!("@{nick}") };
        self.ask(front, Asked::Person(text), ask);
        self.type_ahead(nick.to_owned());
    }

    /// Switches to a conversation with mentions, or else with unread messages, the longest waiting
    /// first. Once nothing is known to be unread, returns to where the user started.
    pub(crate) fn go_to_news(&mut self) {
        let with_news = self.conversations.iter().filter(|(conv, c)| {
            let calls_all_the_same = matches!(conv, ConversationId::Room(_)) && c.news.calls > 0;
            c.news.unread > 0
                && self.front != Some(**conv)
                && (calls_all_the_same || !self.is_quiet(**conv))
        });
        let next = with_news.min_by_key(|(_, c)| (c.news.calls == 0, c.news.first));
        let next = next.map(|(conv, _)| *conv);
        let back = self.back_to.filter(|_| self.knows_news());
        let Some(to) = next.or(back) else { return };
        // Returning clears the way back.
        let back_to = next.and(self.back_to.or(self.front));
        self.go(to);
        self.back_to = back_to;
        self.give_up_ahead();
    }

    /// Switches to the last active conversation other than this one, which is gone or being left.
    pub(crate) fn go_from(&mut self, left: ConversationId) {
        let others = self.conversations.iter().filter(|(conv, _)| **conv != left);
        let last = others.max_by_key(|(_, c)| c.visited);
        if let Some(conv) = last.map(|(conv, _)| *conv) {
            self.go(conv);
        }
    }

    pub(crate) fn leave(&mut self, conv: ConversationId) {
        let Some(conversation) = self.conversations.get(&conv) else {
            let text = "You can't leave a conversation that is not in your list.";
            return self.tell_front(EntryKind::Error, text.into());
        };
        let front = self.front;
        match conv {
            ConversationId::Room(_)
                if self.conversations.len() == 1 && conv == self.landing_room() =>
            {
                let text = "This is your only conversation. /join another room first, or /quit.";
                self.tell_front(EntryKind::Error, text.into());
            }
            ConversationId::Room(room) if self.out_of(conv).is_none() => {
                let room = conversation.said(room);
                self.ask(conv, Asked::Leave, Ask::Close { room, mode: CloseMode::Leave });
                // Switch immediately, or text typed before the response would disappear with the
                // room.
                if self.front == Some(conv) {
                    self.go_from(conv);
                }
            }
            _ => {
                if let ConversationId::Person(account) = conv
                    && self.taken_off.len() < CONVERSATIONS_MAX
                {
                    self.taken_off.insert(account);
                    self.keep_later();
                }
                self.take_away(conv);
            }
        }
        if self.front != front && self.logs_in() {
            // The input waiting for the login was typed in the room being left.
            self.give_up_ahead();
        }
    }

    /// Handles a completed leave. A draft started there meanwhile is kept, and is not sent to any
    /// other room.
    pub(crate) fn was_left(&mut self, conv: ConversationId) {
        let front = self.front;
        let conversation = self.conversations.get_mut(&conv);
        let written = conversation.filter(|c| front == Some(conv) && !c.draft.is_empty());
        let Some(conversation) = written else { return self.take_away(conv) };
        conversation.told = None;
        if !matches!(conversation.standing, Standing::Out(_)) {
            conversation.standing = Standing::Out("You left this room".to_owned());
            let text =
                format!("You left {}. {}", conversation.name, advice_after_leaving(conversation));
            self.tell(conv, EntryKind::Error, text);
        }
    }

    /// Removes a conversation, and switches to the previous one or else the landing room.
    pub(crate) fn take_away(&mut self, conv: ConversationId) {
        self.forget(conv);
        if self.front == Some(conv) {
            self.front = None;
            self.go_from(conv);
            if self.front.is_none() {
                self.land();
            }
        }
    }

    fn landing_room(&self) -> ConversationId {
        self.room_called(&self.landing)
    }
}
