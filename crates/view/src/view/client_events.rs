//! Handles what the servers send: client events, timeline entries and feature updates.

use chatty_core::chat::features::Tell as _;
use chatty_core::chat::features::account::settings::Settings;
use chatty_core::chat::features::admin::server_list::ServersUpdate;
use chatty_core::chat::features::members::member_list::MembersUpdate;
use chatty_core::chat::features::room::policy::RoomDetails;
use chatty_core::chat::features::timeline::conversations::ConversationsUpdate;
use chatty_core::chat::features::timeline::pins::PinCount;
use chatty_core::client::ClientEvent;
use chatty_core::event::Body;
use chatty_core::session::Fact;
use chatty_core::types::sort;

use super::{Following, View};
use crate::commands::format;
use crate::connection;
use crate::conversations::state::Conversation;
use crate::conversations::timeline::{ACTIVE_ENTRIES_MAX, RawEntry};
use crate::model::{AccountState, ConversationId, EntryKind, RequestStatus};
use crate::requests::RequestPurpose;

impl View {
    pub(super) fn on_event(&mut self, event: ClientEvent) {
        match event {
            ClientEvent::Attached(attached) => {
                self.connection.attached();
                let before = self.account.replace(attached.account);
                if before.is_some_and(|before| before != attached.account) {
                    self.reset_for_new_account();
                }
                if self.account_state.status == RequestStatus::LoggingIn {
                    self.account_state.status = RequestStatus::Done;
                }
                self.following = Following::Requested;
                let front = self.follow_account();
                self.watch(front);
                self.open_link(front);
                self.is_seen_away = false;
                if let Some(why) = self.away.clone() {
                    let away =
                        chatty_core::chat::features::members::away::SetAway { why: Some(why) };
                    self.request_feature(front, RequestPurpose::Nothing, &away);
                }
                self.resend_marks(attached.outage.unwrap_or_default());
                self.retry_unanswered();
                self.file_tickets.renew();
                self.resume_after_login();
            }
            ClientEvent::Lost { server, why } => {
                self.connection.lost(self.now, server.as_str(), &why)
            }
            ClientEvent::Unreachable { addr, why } => {
                self.connection.unreachable(self.now, &addr, &why)
            }
            ClientEvent::Held { server, why } => {
                self.connection.add(server.as_str(), &why);
                self.show_in_active(EntryKind::Error, connection::held(server.as_str(), &why));
            }
            ClientEvent::Line { line, .. } | ClientEvent::Direct { line, .. } => {
                self.last_reported = Some(line.key());
                self.on_entry(&line);
                self.on_topic(&line);
            }
            ClientEvent::Message(state) => self.on_delivery_state(&state),
            ClientEvent::Answered { ticket, answer } => self.on_answer(ticket, answer),
            ClientEvent::Failed { ticket, failure } => self.on_failed(ticket, &failure),
            ClientEvent::RoomClosed(closed) => self.on_closed(&closed),
            ClientEvent::Named { nick, taken } => {
                self.show_in_active(EntryKind::Info, format::nick_changed(&nick, taken.as_deref()));
            }
            ClientEvent::Notice(why) if self.account_state.status == RequestStatus::LoggingIn => {
                self.account_state.status = RequestStatus::Failed(why);
            }
            ClientEvent::Notice(text) | ClientEvent::Unkept(text) => {
                self.show_in_active(EntryKind::Error, text);
            }
            ClientEvent::Ended(why) => {
                self.connection.ended(why.map(|why| why.to_string()).unwrap_or_default());
                self.discard_ahead();
                self.keep();
            }
            ClientEvent::Kept(_) => return,
        }
        self.changed = true;
    }

    /// Clears all state after a login to another account.
    fn reset_for_new_account(&mut self) {
        self.conversations.clear();
        self.closed_directs.clear();
        self.opened_groups.clear();
        (self.active, self.away) = (None, None);
        self.discard_ahead();
        self.account_state =
            AccountState { status: self.account_state.status.clone(), ..AccountState::default() };
        self.settings.clear();
        self.notify_all.clear();
        self.own_identities.clear();
        self.push.reset_for_new_account();
        self.requests.clear();
        self.saying.clear();
        self.orphaned.clear();
        (self.refresher, self.typists) = Default::default();
        (self.file_tickets, self.uploads) = Default::default();
        (self.jump, self.focus, self.search) = (None, None, None);
        self.save_later();
    }

    pub(super) fn on_update(&mut self, fact: &Fact) {
        if let Some(mine) = ConversationsUpdate::read(fact) {
            self.on_conversations(mine);
        } else if let Some(people) = MembersUpdate::read(fact) {
            self.sync_own_away(&people);
            if let Some(conversation) =
                self.conversations.get_mut(&ConversationId::Room(people.room))
            {
                let MembersUpdate { count, here, people, .. } = people;
                let people = people.into_iter().map(Into::into).collect();
                conversation.members =
                    crate::model::MemberList { total: count, online: here, people };
            }
        } else if let Some(Settings { mut settings }) = Settings::read(fact) {
            sort::by(&mut settings, Ord::cmp);
            self.settings = settings;
        } else if let Some(ServersUpdate { servers }) = ServersUpdate::read(fact) {
            self.servers = servers;
        } else if let Some(is) = RoomDetails::read(fact) {
            self.on_room_details(is);
        } else if let Some(pinned) = PinCount::read(fact)
            && let Some(conversation) =
                self.conversations.get_mut(&ConversationId::Room(pinned.room))
        {
            conversation.pins = pinned.lines;
        } else if !self.on_push_fact(fact) && !self.on_message_fact(fact) {
            self.on_account_update(fact);
        }
        self.changed = true;
    }

    fn on_entry(&mut self, line: &chatty_core::session::Line) {
        let me = self.me();
        let conv = self.conversation_of(line);
        let Some(mut entry) = self.entry_of(conv.unwrap_or_default(), line) else { return };
        let Some(conv) = conv else {
            return self.on_nick_changed(line, entry);
        };
        let own = (line.event.actor == me).then(|| self.client.ticket_of(line.event.mid)).flatten();
        #[cfg(chatty_bugs)]
        let own = match chatty_core::bugs::is_on(chatty_core::bugs::Bug::OwnByText) {
            true if line.event.actor == me => self.own_by_text(conv, &entry.text),
            _ => own,
        };
        let nick = entry.author_label();
        let front = self.active;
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
        if let Some(said) = own.and_then(|ticket| conversation.lines.take_outgoing(ticket)) {
            (entry.id, entry.state) = (said.id, said.state);
        }
        let most = if front == Some(conv) { ACTIVE_ENTRIES_MAX } else { conversation.entries_max };
        let (key, text, by_me) = (line.key(), entry.labelled(&entry.text), line.event.actor == me);
        let names_me = entry.mentions_me;
        let is_said = entry.mid.is_some();
        conversation.add_to_thread(key, &entry);
        let is_new = conversation.lines.insert_live(key, entry);
        conversation.counts.newest = conversation.counts.newest.max(Some(key));
        if is_new && !by_me && conversation.read.is_some_and(|read| key < read) {
            conversation.late = conversation.late.max(Some(key));
        }
        conversation.lines.trim_around(most, lowest);
        // The entry may quote a message that is not loaded, or have displaced one that is quoted.
        if conversation.lines.had_replies()
            || conversation.thread.is_some()
            || conversation.composer_mode.is_some()
            || conversation.pins_note.is_some()
        {
            self.refresher.check(conv);
        }
        if is_said {
            self.typists.stop(conv, line.event.actor);
        }
        if !is_new || by_me || !is_said || self.is_ignored(line.event.actor) {
            return;
        }
        let is_muted = self.is_muted(conv);
        let calls = names_me
            || (!is_muted
                && (matches!(conv, ConversationId::Person(_)) || self.has_highlight(&text)));
        if self.following == Following::No
            && !self.is_seen(conv)
            && let Some(conversation) = self.conversations.get_mut(&conv)
        {
            conversation.counts.add(key, calls);
        }
        if calls || self.notifies_all(conv) {
            self.notify(conv, key, line.event.wall_ms, nick, text);
        }
    }

    /// The conversation that shows an entry, or `None` for a nickname change, which belongs to no
    /// room.
    pub(crate) fn conversation_of(
        &self,
        line: &chatty_core::session::Line,
    ) -> Option<ConversationId> {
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
    fn on_nick_changed(&mut self, line: &chatty_core::session::Line, entry: RawEntry) {
        let account = line.event.actor;
        // If the servers list the conversation, use their name for it: this event may be late and
        // carry an older one.
        if let Some(conversation) = self.conversations.get_mut(&ConversationId::Person(account))
            && conversation.listed_at.is_none()
            && let Some(Body::Nick(body)) = line.event.body()
        {
            conversation.name = body.nick;
        }
        let is_there =
            |c: &Conversation| c.members.people.iter().any(|person| person.account == account);
        let Some(front) = self.active else { return };
        let Some(conversation) = self.conversations.get_mut(&front) else { return };
        if front == ConversationId::Person(account) || is_there(conversation) {
            conversation.lines.note(RawEntry { key: None, mid: None, ..entry });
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
            lines.clone().take_outgoing(*ticket).is_some_and(|entry| entry.text == text)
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
