//! Handles what the servers send: client events, timeline entries and feature updates.

use chatty_protocol::client::ClientEvent;
use chatty_protocol::event::Body;
use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::account::second_factor::WrongCodes;
use chatty_protocol::features::admin::external::ExternalStatus;
use chatty_protocol::features::admin::identities::OwnIdentities;
use chatty_protocol::features::admin::server_list::ServersUpdate;
use chatty_protocol::features::durability::{ChangeLost, ChangeStatus, STORED_WARNING};
use chatty_protocol::features::majority::MajorityStatus;
use chatty_protocol::features::members::member_list::MembersUpdate;
use chatty_protocol::features::room::directory::DirectoryMarks;
use chatty_protocol::features::room::imported_direct::ImportedDirect;
use chatty_protocol::features::room::policy::RoomDetails;
use chatty_protocol::features::timeline::annotations::MessagesStale;
use chatty_protocol::features::timeline::conversations::{ConversationsUpdate, LastMessage};
use chatty_protocol::features::timeline::files::{FileSetting, FileTickets};
use chatty_protocol::features::timeline::pins::PinCount;
use chatty_protocol::features::timeline::search::SearchResults;
use chatty_protocol::features::timeline::typing::Typing;
use chatty_protocol::session::{Level, RawUpdate};
use chatty_protocol::types::message::MessageUpdate;

use crate::commands::format;
use crate::commands::moderation::on_room_details;
use crate::connection;
use crate::conversations::timeline::ACTIVE_ENTRIES_MAX;
use crate::model::{ConversationId, EntryKind};
use crate::tr;
use crate::translation::translate;
use crate::view::View;

impl View {
    pub(super) fn on_event(&mut self, event: ClientEvent) {
        match event {
            ClientEvent::Attached(attached) => {
                if self.session.attach_as(attached.account) {
                    self.reset_for_new_account();
                }

                let active = self.navigation.active_or_landing(&self.conversations);
                self.attach_attention(attached.outage);
                self.follower.on_attached(active, &mut self.conversations, &mut self.session);
                self.account.on_attached(active, &mut self.session);
                self.reading.resend_marks(
                    attached.outage.unwrap_or_default(),
                    &mut self.conversations,
                    &self.session,
                );

                self.messages.retry_unanswered(&mut self.conversations);
                self.files.tickets.renew();
                self.rooms.panel.reload();
                self.calls.watch(&mut self.session);
                self.apps.load(&mut self.session);
                self.plans.load(&mut self.session);
                self.reports.load(&mut self.session);
                self.resume_after_login();
                self.account.login_step.on_attached(
                    &mut self.composer,
                    &mut self.conversations,
                    &self.session,
                );
            }
            ClientEvent::Lost { .. } | ClientEvent::Unreachable { .. } => {}
            ClientEvent::Held { server, why: reason } => {
                self.show_in_active(EntryKind::Error, connection::held(server.as_str(), &reason));
            }
            ClientEvent::Line { line, .. } | ClientEvent::Direct { line, .. } => {
                self.on_entry(&line);
                self.conversations.on_topic(&line, &mut self.session);
            }
            ClientEvent::Message(state) => self.conversations.on_delivery_state(
                &state,
                &mut self.files,
                &mut self.messages,
                &self.session,
            ),
            ClientEvent::Answered { ticket, answer } => {
                self.prompts.take_attempt(ticket);
                self.on_answer(ticket, answer);
            }
            ClientEvent::Failed { ticket, failure } => self.on_attempt_failed(ticket, &failure),
            ClientEvent::RoomClosed(closed) => {
                self.attention.panel.iter_mut().for_each(|panel| panel.forget(closed.room));
                self.conversations.on_closed(&closed, &self.session);
                self.sync_imported();
            }
            ClientEvent::Named { nick, taken } => {
                self.show_in_active(EntryKind::Info, format::nick_changed(&nick, taken.as_deref()));
            }
            ClientEvent::Notice(text) => {
                self.account.on_notice(text, &mut self.conversations, &self.session)
            }
            ClientEvent::Unkept(text) => self.show_in_active(EntryKind::Error, text),
            ClientEvent::Ended(_) => {
                self.composer.discard_ahead(&mut self.conversations, &self.session);
                self.keep();
            }
            ClientEvent::Kept(_) => return,
        }
        self.changed = true;
    }

    /// Clears all state after a login to another account.
    fn reset_for_new_account(&mut self) {
        self.conversations.reset();
        self.cache.iter_mut().for_each(|cache| cache.clear());
        self.composer.discard_ahead(&mut self.conversations, &self.session);
        self.account.reset();
        self.push.reset();
        self.people.reset();
        self.messages.reset();
        self.plans.reset();
        self.prompts.reset();
        self.unread = Default::default();
        self.shared_drafts.iter_mut().for_each(|drafts| *drafts = Default::default());
        self.reports.reset();
        self.quotations.reset();
        (self.polls, self.user_groups, self.paging) = Default::default();
        self.navigation.reset();
        self.search.close();
        self.preferences.reset();
        self.rooms = Default::default();
        (self.attention, self.typists, self.files) = Default::default();
        self.composer.save_later(&self.session);
    }

    pub(super) fn on_update(&mut self, update: &RawUpdate) {
        self.people.on_update(update, &self.session);
        self.quotations.on_update(update);
        if self.session.has_activity() {
            self.observe_update(update);
        }

        if let Some(list) = ConversationsUpdate::read(update) {
            self.announce_additions(&list);
            self.follower.on_conversations(
                list,
                &self.reading,
                &self.preferences,
                &mut self.outputs,
                &mut self.conversations,
                &mut self.session,
            );
            self.sync_imported();
            self.on_first_room();
        } else if let Some(imported) = ImportedDirect::read(update) {
            self.session.imported.on_update(imported, &self.conversations);
        } else if let Some(people) = MembersUpdate::read(update) {
            self.account.sync_own_away(&people, &self.session);
            if let Some(conversation) =
                self.conversations.get_mut(&ConversationId::Room(people.room))
            {
                let MembersUpdate { count, here, people, .. } = people;
                let people = people.into_iter().map(Into::into).collect();
                conversation.members =
                    crate::model::MemberList { total: count, online: here, people };
            }
        } else if let Some(ServersUpdate { servers }) = ServersUpdate::read(update) {
            self.session.set_servers(servers);
        } else if let Some(status) = MajorityStatus::read(update) {
            self.session.set_has_majority(status.has_majority);
        } else if let Some(lost) = ChangeLost::read(update) {
            self.conversations.on_change_lost(lost.key, &mut self.session);
        } else if let Some(status) = ChangeStatus::read(update) {
            let text = match status.level {
                Some(Level::Replicated) => tr!(
                    "view-change-replicated",
                    "Your changes are now on a majority of the servers."
                ),
                _ => tr!("view-change-stored", STORED_WARNING),
            };
            self.show_in_active(EntryKind::Info, text);
        } else if let Some(status) = ExternalStatus::read(update) {
            self.on_external_status(status);
        } else if let Some(warning) = WrongCodes::read(update) {
            self.account.on_wrong_codes(warning, &mut self.conversations, &self.session);
        } else if let Some(is) = RoomDetails::read(update) {
            on_room_details(is, &mut self.conversations, &self.session);
        } else if let Some(pinned) = PinCount::read(update)
            && let Some(conversation) =
                self.conversations.get_mut(&ConversationId::Room(pinned.room))
        {
            conversation.pins = pinned.lines;
        } else if let Some(marks) = DirectoryMarks::read(update) {
            self.account.on_directory_marks(marks);
        } else if self.rooms.on_update(update, &self.conversations) {
            self.account.mark_default_rooms(self.rooms.defaults());
        } else if !self.preferences.on_update(update)
            && !self.rooms.panel.on_update(update, &mut self.conversations)
            && !self.push.on_update(update)
            && !self.calls.on_update(update, &mut self.session)
            && !self.apps.on_update(update, &mut self.conversations, &self.session)
            && !self.on_plans_update(update)
            && !self.reports.on_update(update, &mut self.session)
            && !self.on_user_group_update(update)
            && !self.paging.on_update(update)
            && !self.polls.on_update(update)
            && !self.route_message_update(update)
        {
            self.account.on_update(update, &mut self.session);
        }
        self.changed = true;
    }

    fn on_entry(&mut self, line: &chatty_protocol::session::Line) {
        let me = self.session.me();
        let conv = self.session.conversation_of(line);
        let Some(mut entry) = self.messages.entry_of(
            conv.unwrap_or_default(),
            line,
            &mut self.files.tickets,
            &mut self.conversations,
            &self.session,
        ) else {
            return;
        };
        let Some(conv) = conv else {
            return self.conversations.on_nick_changed(line, entry);
        };

        self.rooms.panel.on_entry(conv, &entry);
        if entry.target.as_ref().is_some_and(|target| target.0 == me) {
            // A kick or a new role changes which reports the user has.
            self.reports.load(&mut self.session);
        }

        if line.event.actor == me
            && entry.mid.is_some()
            && self.conversations.active_id() == Some(conv)
        {
            self.rooms.on_own_message(conv, &entry.text, &self.conversations, &mut self.session);
        }

        let own = (line.event.actor == me)
            .then(|| self.session.client().ticket_of(line.event.mid))
            .flatten();
        #[cfg(chatty_bugs)]
        let own = match chatty_protocol::bugs::is_on(chatty_protocol::bugs::Bug::OwnByText) {
            true if line.event.actor == me => self.own_by_text(conv, &entry.text),
            _ => own,
        };
        let nick = entry.author_label();
        let active = self.conversations.active_id();

        // While the front end is hidden its scroll position does not count, so a returning user
        // finds the newest entries.
        let lowest = self.reading.position_in(conv, &self.conversations);

        let conversation = match conv {
            ConversationId::Room(room) if !self.conversations.contains_key(&conv) => {
                // Either a program opened it outside this view, or the room was just closed.
                let Some(name) = self.session.client().room_name(room).map(str::to_owned) else {
                    return;
                };
                self.conversations.get_or_insert(conv, &name)
            }
            ConversationId::Room(_) => self.conversations.get_or_insert(conv, ""),
            ConversationId::Person(other) if other == line.event.actor => {
                self.conversations.get_or_insert(conv, &nick)
            }
            ConversationId::Person(_) => self.conversations.get_or_insert(conv, &other_nick(line)),
        };

        if let Some(outgoing) = own.and_then(|ticket| conversation.timeline.take_outgoing(ticket)) {
            entry.id = outgoing.id;
            entry.state = outgoing.state;
        }

        let limit =
            if active == Some(conv) { ACTIVE_ENTRIES_MAX } else { conversation.entries_max };
        let key = line.key();
        let text = entry.labelled(&entry.text);
        let by_me = line.event.actor == me;
        let mentions_me =
            entry.mentions_me && self.preferences.accepts_mention(&text, &self.session);
        if let Some(reply) = entry.reply {
            self.attention.summaries.invalidate(|root| root == reply.root.in_room(line.event.room));
        }

        let is_hidden = !self.preferences.is_wanted(&entry);
        let is_message = entry.mid.is_some();
        conversation.add_to_thread(key, &entry);
        let is_new = conversation.timeline.insert_live(key, entry);
        conversation.counts.newest = conversation.counts.newest.max(Some(key));
        if is_new && !by_me && conversation.read.is_some_and(|read| key < read) {
            conversation.late = conversation.late.max(Some(key));
        }
        conversation.timeline.trim_around(limit, lowest);

        // The entry may quote a message that is not loaded, or have displaced one that is quoted.
        if conversation.timeline.had_replies()
            || conversation.thread.is_some()
            || conversation.composer_mode.is_some()
            || conversation.pins_note.is_some()
            || !conversation.in_panel.is_empty()
        {
            self.messages.refresher.check(conv);
        }

        if is_message {
            self.typists.stop(conv, line.event.actor);
        }
        if !is_new || by_me || !is_message || self.preferences.is_ignored(line.event.actor) {
            return;
        }

        let is_muted = self.preferences.is_muted(conv, &self.session);
        let notifies = mentions_me
            || (!is_muted
                && (matches!(conv, ConversationId::Person(_))
                    || self.preferences.has_highlight(&text)));
        if self.follower.counts_locally()
            && !self.reading.is_seen(conv, &self.conversations)
            && let Some(conversation) = self.conversations.get_mut(&conv)
        {
            conversation.counts.add(key, notifies);
        }

        if !notifies && (is_hidden || !self.preferences.notifies_all(conv, &self.session)) {
            return;
        }

        if self.session.has_activity() {
            self.alert_of(conv, line);
        } else {
            let account = line.event.actor;
            let time_ms = line.event.wall_ms;
            let text = translate(&line.event.summary(usize::MAX).unwrap_or_default());
            self.reading.notify(
                conv,
                LastMessage { key, account, nick, text, time_ms },
                &mut self.outputs,
                &mut self.conversations,
            );
        }
    }

    /// The ticket of an outgoing message with the same text.
    /// A deliberately injected bug: see `chatty_protocol::bugs`.
    #[cfg(chatty_bugs)]
    fn own_by_text(
        &self,
        conv: ConversationId,
        text: &str,
    ) -> Option<chatty_protocol::client::Ticket> {
        let timeline = &self.conversations.get(&conv)?.timeline;
        let has_text = |ticket: &chatty_protocol::client::Ticket| {
            timeline.clone().take_outgoing(*ticket).is_some_and(|entry| entry.text == text)
        };
        self.conversations.outbox.iter().map(|(ticket, _)| ticket).find(has_text)
    }

    /// Handles an update if it is about messages, and returns whether it was.
    fn route_message_update(&mut self, received: &RawUpdate) -> bool {
        if let Some(update) = MessageUpdate::read(received) {
            self.messages.on_update(
                &update,
                &mut self.navigation,
                &mut self.search,
                &mut self.conversations,
                &mut self.session,
            );
        } else if let Some(stale) = MessagesStale::read(received) {
            self.messages.on_stale(
                stale,
                &mut self.navigation,
                &mut self.search,
                &mut self.conversations,
                &mut self.session,
            );
        } else if let Some(own) = OwnIdentities::read(received) {
            self.messages.set_own_identities(own.identities);
        } else if let Some(typing) = Typing::read(received) {
            self.typists.on_typing(typing, &self.conversations, &self.session);
        } else if let Some(results) = SearchResults::read(received) {
            self.search.on_results(results, &self.messages, &self.conversations, &self.session);
        } else if let Some(tickets) = FileTickets::read(received) {
            self.files.tickets.on_tickets(self.session.now(), tickets);
        } else if let Some(setting) = FileSetting::read(received) {
            self.files.are_off = setting.is_off;
        } else {
            return false;
        }
        true
    }
}

/// The recipient's nickname in one of the user's own direct messages.
fn other_nick(line: &chatty_protocol::session::Line) -> String {
    match line.event.body() {
        Some(Body::Direct(direct)) => direct.to_nick,
        _ => String::new(),
    }
}
