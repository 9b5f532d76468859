//! Handles what the servers send: client events, timeline entries and feature updates.

use chatty_core::chat::features::Tell as _;
use chatty_core::chat::features::doors::RoomIs;
use chatty_core::chat::features::mine::Mine;
use chatty_core::chat::features::people::People;
use chatty_core::chat::features::pins::Pinned;
use chatty_core::chat::features::servers::Servers;
use chatty_core::chat::features::settings::Settings;
use chatty_core::client::ClientEvent;
use chatty_core::event::Body;
use chatty_core::session::Fact;

use super::{Following, View};
use crate::asked::Asked;
use crate::conversation::Conversation;
use crate::line;
use crate::lists;
use crate::model::{AccountState, ConversationId, EntryKind, RequestStatus};
use crate::timeline::{Entry, LINES_MAX};
use crate::trouble;

impl View {
    pub(super) fn on_event(&mut self, event: ClientEvent) {
        match event {
            ClientEvent::Attached(attached) => {
                self.troubles.attached();
                let before = self.account.replace(attached.account);
                if before.is_some_and(|before| before != attached.account) {
                    self.begin_anew();
                }
                if self.affairs.status == RequestStatus::LoggingIn {
                    self.affairs.status = RequestStatus::Done;
                }
                self.following = Following::Asked;
                let front = self.ask_what_there_is();
                self.watch(front);
                self.open_link(front);
                self.is_seen_away = false;
                if let Some(why) = self.away.clone() {
                    let away = chatty_core::chat::features::away::Away { why: Some(why) };
                    self.ask_feature(front, Asked::Nothing, &away);
                }
                self.mark_again(attached.outage.unwrap_or_default());
                self.go_on();
            }
            ClientEvent::Lost { server, why } => {
                self.troubles.lost(self.now, server.as_str(), &why)
            }
            ClientEvent::Unreachable { addr, why } => {
                self.troubles.unreachable(self.now, &addr, &why)
            }
            ClientEvent::Held { server, why } => {
                self.troubles.add(server.as_str(), &why);
                self.tell_front(EntryKind::Error, trouble::held(server.as_str(), &why));
            }
            ClientEvent::Line { line, .. } | ClientEvent::Direct { line, .. } => {
                self.on_line(&line);
                self.on_topic(&line);
            }
            ClientEvent::Message(state) => self.on_state(&state),
            ClientEvent::Answered { ticket, answer } => self.on_answer(ticket, answer),
            ClientEvent::Failed { ticket, failure } => self.on_failed(ticket, &failure),
            ClientEvent::RoomClosed(closed) => self.on_closed(&closed),
            ClientEvent::Named { nick, taken } => {
                self.tell_front(EntryKind::Info, lists::named(&nick, taken.as_deref()));
            }
            ClientEvent::Notice(why) if self.affairs.status == RequestStatus::LoggingIn => {
                self.affairs.status = RequestStatus::Failed(why);
            }
            ClientEvent::Notice(text) | ClientEvent::Unkept(text) => {
                self.tell_front(EntryKind::Error, text);
            }
            ClientEvent::Ended(why) => {
                self.troubles.ended(why.map(|why| why.to_string()).unwrap_or_default());
                self.end_ahead();
                self.keep();
            }
            ClientEvent::Kept(_) => return,
        }
        self.changed = true;
    }

    /// Clears all state after a login to another account.
    fn begin_anew(&mut self) {
        self.conversations.clear();
        self.taken_off.clear();
        self.opened_groups.clear();
        (self.front, self.away) = (None, None);
        self.end_ahead();
        self.affairs =
            AccountState { status: self.affairs.status.clone(), ..AccountState::default() };
        self.settings.clear();
        self.asked.clear();
        self.saying.clear();
        self.left_behind.clear();
        self.keep_later();
    }

    pub(super) fn on_fact(&mut self, fact: &Fact) {
        if let Some(mine) = Mine::read(fact) {
            self.on_mine(mine);
        } else if let Some(people) = People::read(fact) {
            self.see_myself(&people);
            if let Some(conversation) =
                self.conversations.get_mut(&ConversationId::Room(people.room))
            {
                let People { count, here, people, .. } = people;
                let people = people.into_iter().map(Into::into).collect();
                conversation.crowd =
                    crate::model::MemberList { total: count, online: here, people };
            }
        } else if let Some(Settings { mut settings }) = Settings::read(fact) {
            settings.sort_unstable();
            self.settings = settings;
        } else if let Some(Servers { servers }) = Servers::read(fact) {
            self.servers = servers;
        } else if let Some(is) = RoomIs::read(fact) {
            self.on_room_is(is);
        } else if let Some(pinned) = Pinned::read(fact)
            && let Some(conversation) =
                self.conversations.get_mut(&ConversationId::Room(pinned.room))
        {
            conversation.pins = pinned.lines;
        } else {
            self.on_affairs(fact);
        }
        self.changed = true;
    }

    fn on_line(&mut self, line: &chatty_core::session::Line) {
        let me = self.me();
        let id = self.line_id();
        let Some(mut entry) = line::entry(id, line, Some(me)) else { return };
        let Some(conv) = self.conv_of(line) else { return self.on_renamed(line, entry) };
        let own = (line.event.actor == me).then(|| self.client.ticket_of(line.event.mid)).flatten();
        #[cfg(chatty_bugs)]
        let own = match chatty_core::bugs::is_on(chatty_core::bugs::Bug::OwnByText) {
            true if line.event.actor == me => self.own_by_text(conv, &entry.text),
            _ => own,
        };
        let nick = entry.who.as_ref().map(|(_, nick)| nick.clone()).unwrap_or_default();
        let front = self.front;
        // While the front end is hidden its scroll position does not count, so a returning user
        // finds the newest entries.
        let lowest = self.lowest.filter(|_| self.is_seen(conv));
        let conversation = match conv {
            ConversationId::Room(room) if !self.conversations.contains_key(&conv) => {
                // Either a program opened it outside this view, or the room was just closed.
                let Some(name) = self.client.room_name(room).map(str::to_owned) else { return };
                self.conversation(conv, &name)
            }
            ConversationId::Room(_) => self.conversation(conv, ""),
            ConversationId::Person(other) if other == line.event.actor => {
                self.conversation(conv, &nick)
            }
            ConversationId::Person(_) => self.conversation(conv, &other_nick(line)),
        };
        if let Some(said) = own.and_then(|ticket| conversation.lines.take_own(ticket)) {
            (entry.id, entry.state) = (said.id, said.state);
        }
        let most = if front == Some(conv) { LINES_MAX } else { conversation.entries_max };
        let (key, text, by_me) = (line.key(), entry.text.clone(), line.event.actor == me);
        let names_me = entry.names_me;
        let is_said = entry.mid.is_some();
        let is_new = conversation.lines.hear(key, entry);
        conversation.news.newest = conversation.news.newest.max(Some(key));
        if is_new && !by_me && conversation.read.is_some_and(|read| key < read) {
            conversation.late = conversation.late.max(Some(key));
        }
        conversation.lines.trim_around(most, lowest);
        if !is_new || by_me || !is_said || self.is_ignored(line.event.actor) {
            return;
        }
        let is_muted = self.is_muted(conv);
        let calls = names_me
            || (!is_muted && (matches!(conv, ConversationId::Person(_)) || self.has_word(&text)));
        if self.following == Following::No
            && !self.is_seen(conv)
            && let Some(conversation) = self.conversations.get_mut(&conv)
        {
            conversation.news.add(key, calls);
        }
        if calls {
            self.call(conv, key, nick, text);
        }
    }

    /// The conversation that shows an entry, or `None` for a nickname change, which belongs to no
    /// room.
    pub(super) fn conv_of(&self, line: &chatty_core::session::Line) -> Option<ConversationId> {
        match line.event.body()? {
            Body::Direct(direct) if line.event.actor == self.me() => {
                Some(ConversationId::Person(direct.to))
            }
            Body::Direct(_) => Some(ConversationId::Person(line.event.actor)),
            Body::Nick(_) => None,
            _ => Some(ConversationId::Room(line.event.room)),
        }
    }

    /// Shows a nickname change where that user is visible.
    fn on_renamed(&mut self, line: &chatty_core::session::Line, entry: Entry) {
        let account = line.event.actor;
        // If the servers list the conversation, use their name for it: this event may be late and
        // carry an older one.
        if let Some(conversation) = self.conversations.get_mut(&ConversationId::Person(account))
            && conversation.told.is_none()
            && let Some(Body::Nick(body)) = line.event.body()
        {
            conversation.name = body.nick;
        }
        let is_there =
            |c: &Conversation| c.crowd.people.iter().any(|person| person.account == account);
        let Some(front) = self.front else { return };
        let Some(conversation) = self.conversations.get_mut(&front) else { return };
        if front == ConversationId::Person(account) || is_there(conversation) {
            conversation.lines.note(Entry { key: None, mid: None, ..entry });
        }
    }
}

/// A deliberately injected bug: see `chatty_core::bugs`.
#[cfg(chatty_bugs)]
impl View {
    /// The ticket of an outgoing message with the same text.
    fn own_by_text(&self, conv: ConversationId, text: &str) -> Option<chatty_core::client::Ticket> {
        let lines = &self.conversations.get(&conv)?.lines;
        let says = |ticket: &chatty_core::client::Ticket| {
            lines.clone().take_own(*ticket).is_some_and(|entry| entry.text == text)
        };
        self.saying.keys().copied().find(says)
    }
}

/// The recipient's nickname in one of the user's own direct messages.
fn other_nick(line: &chatty_core::session::Line) -> String {
    match line.event.body() {
        Some(Body::Direct(direct)) => direct.to_nick,
        _ => String::new(),
    }
}
