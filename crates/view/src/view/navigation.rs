//! Moves the user between conversations: it opens the first one, switches to another, and joins and leaves rooms.
//!
//! It also takes the steps of a *jump*, which is the way to one message from a link, a quote or a search hit. The state
//! of all this is in [`Navigation`](crate::navigation::Navigation).

use chatty_protocol::client::ClientRequest;
use chatty_protocol::features::room::entry::JoinRoom;
use chatty_protocol::session::{CloseMode, Line, Mode, validate_room};

#[cfg(chatty_bugs)]
use crate::composer::take_draft_along;
use crate::conversations::PAGE;
use crate::conversations::removal::advice_after_leaving;
use crate::conversations::state::{Conversation, ConversationStatus};
use crate::follower::Following;
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::navigation::jump::JumpStep;
use crate::reading::send_marks;
use crate::requests::RequestPurpose;
use crate::tr;
use crate::translation::translate;
use crate::view::View;

impl View {
    /// Switches to a listed conversation, or to the direct conversation with a known user. The user's conversation with
    /// themselves holds their notes.
    pub(super) fn go_to(&mut self, conv: ConversationId) {
        // List a new direct conversation, unless the account has a tag, as bots and imported users do.
        if let ConversationId::Person(account) = conv
            && crate::author_tag(account).is_none()
            && !self.conversations.contains_key(&conv)
            && let Some(nick) = self
                .people
                .nick_of(account, &self.conversations)
                .or_else(|| self.conversations.nick_seen(account))
        {
            self.conversations.get_or_insert(conv, &nick);
        }

        self.activate(conv);
        self.navigation.release_mark();
        self.composer.cancel_lookup(&mut self.conversations, &self.session);
    }

    /// Makes a conversation active. Only the user does this, apart from once at startup.
    pub(super) fn activate(&mut self, conv: ConversationId) {
        let conv = self.resolve_imported(conv);
        self.navigation.visit(conv, &mut self.conversations);
        self.prompts.on_opened(conv);
        #[cfg(chatty_bugs)]
        take_draft_along(conv, &mut self.conversations);

        let was_active = self.conversations.active_id() == Some(conv);
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        self.composer.hand_over_draft(conversation);

        // This position belongs to the previous conversation, and is about to be forgotten.
        let lowest_on_screen = self.reading.position();
        if !was_active {
            conversation.divider = conversation.unread_divider();
            self.reading.forget_position();
            self.navigation.clear_focus();
            self.navigation.open_at_first_unread();
            self.attention.screen.set(Vec::new());
        }

        if let Some(previous) = self.conversations.set_active(Some(conv))
            && previous != conv
        {
            self.deactivate(previous, lowest_on_screen);
        }

        self.conversations.show_early_notes(conv, &self.session);
        self.open_history(conv);
        self.conversations.open(conv, &mut self.session);
        self.conversations.fill_page(conv, &mut self.session);
        self.follower.watch(conv, &mut self.conversations, &mut self.session);
        self.composer.save_later(&self.session);
        self.changed = true;
    }

    /// Handles switching away from a conversation. The entries around `lowest_on_screen` stay loaded.
    fn deactivate(&mut self, conv: ConversationId, lowest_on_screen: Option<EntryId>) {
        self.messages.close_thread(conv, &mut self.conversations);
        self.messages.refresher.check(conv);
        if self
            .conversations
            .get(&conv)
            .is_some_and(|conversation| conversation.timeline.is_detached())
        {
            self.navigation.jump_to_latest(conv, &mut self.conversations, &mut self.session);
        }
        self.conversations.shrink(conv, lowest_on_screen);
    }

    /// Opens a session's first conversation: where the account left off, or the landing room.
    pub(super) fn open_initial(&mut self) {
        if let Some(active) = self.conversations.active_id() {
            if let Some(conversation) = self.conversations.get_mut(&active)
                && conversation.status == ConversationStatus::Listed
            {
                conversation.divider = conversation.unread_divider();
            }
            self.conversations.open(active, &mut self.session);
            return;
        }

        // The choice depends on the unread items of Activity, so it waits until those have arrived.
        self.attention.defers_start =
            self.session.can_use_activity() && !self.attention.items.is_known();
        if self.attention.defers_start {
            return;
        }

        match self.best_initial_conversation() {
            Some(conv) => self.activate(conv),
            None if self.session.external.is_some() => self.open_without_rooms(),
            None => {
                let landing = self.navigation.landing().to_owned();
                self.join(&landing);
            }
        }
    }

    /// The best listed conversation to start in, or `None` if none is listed.
    fn best_initial_conversation(&self) -> Option<ConversationId> {
        let best = self.conversations.iter().min_by_key(|&(&conv, conversation)| {
            let counts = (conversation.counts.unread, conversation.counts.mentions);
            let (unread, mentions) =
                self.attention.items.add_to_counts(conv, counts, &self.session);
            let is_imported = self.session.imported.state(conv).is_some();

            // Archived rooms come last. Otherwise the most mentions win, then the most unread messages, and then the
            // default rooms.
            (
                self.rooms.is_archived(conv),
                std::cmp::Reverse((mentions, unread)),
                self.rooms.landing_order(conv),
                is_imported,
                conv,
            )
        });
        best.map(|(conv, _)| *conv)
    }

    /// Joins a room by name and switches to it.
    pub(super) fn join(&mut self, name: &str) {
        self.join_with(name, None);
    }

    /// Like [`Self::join`], presenting a key if there is one.
    pub(super) fn join_with(&mut self, name: &str, key: Option<String>) {
        let conv = self.conversations.room_named(name);
        let conversation = self.conversations.get_or_insert(conv, name);
        conversation.status = ConversationStatus::Opening;
        conversation.mode = Mode::Join;

        // Let the servers resolve the name, because the old room may have been deleted.
        conversation.has_its_id = false;
        self.activate(conv);
        self.conversations.close_idle(&mut self.session);

        let room = name.to_owned();
        let purpose = RequestPurpose::Open;
        match key {
            Some(key) => {
                self.session.request_feature(conv, purpose, &JoinRoom { room, key, last: PAGE })
            }
            None => self.session.request(
                conv,
                purpose,
                ClientRequest::Open { room, last: PAGE, mode: Mode::Join },
            ),
        }
    }

    /// Switches to a room by name, and joins it unless the user is already in it.
    pub(super) fn go_to_room(&mut self, name: &str) {
        self.composer.cancel_lookup(&mut self.conversations, &self.session);
        if let Err(error) = validate_room(name) {
            self.show_in_active(EntryKind::Error, translate(&error));
            return;
        }

        let conv = self.conversations.room_named(name);
        self.conversations.stop_leaving(conv, &mut self.session);
        match self.conversations.get(&conv) {
            Some(conversation) if self.is_member_of(conversation) => self.activate(conv),
            Some(_) => self.join(name),
            None => self.join_unknown(name),
        }
    }

    /// Whether the user is in a room, or is joining it.
    ///
    /// Having its conversation doesn't prove that: a room that the user left before this run may still be active, and is
    /// then only watched.
    fn is_member_of(&self, room: &Conversation) -> bool {
        if matches!(room.status, ConversationStatus::Removed(_)) {
            return false;
        }

        // Old servers do not send the room list, so with them every room counts.
        room.listed_at.is_some() || room.mode == Mode::Join || self.follower.counts_locally()
    }

    /// Switches to the next conversation with unread messages, or back to where the user started once none is left.
    pub(super) fn go_to_unread(&mut self) {
        if let Some(step) = self.navigation.next_unread(
            &self.attention.items,
            &self.follower,
            &self.rooms,
            &self.preferences,
            &self.conversations,
            &self.session,
        ) {
            self.activate(step.to);
            self.navigation.complete_step(step);
            self.composer.cancel_lookup(&mut self.conversations, &self.session);
        }
    }

    /// Switches to the most recently active conversation other than `left`, which is gone or being left. An archived
    /// room is chosen only if there is nothing else.
    fn go_to_previous(&mut self, left: ConversationId) {
        let previous = self
            .conversations
            .iter()
            .filter(|(conv, _)| **conv != left && self.session.imported.shown_in(**conv).is_none())
            .max_by_key(|(conv, conversation)| {
                (!self.rooms.is_archived(**conv), conversation.visited)
            })
            .map(|(conv, _)| *conv);
        if let Some(conv) = previous {
            self.activate(conv);
        }
    }

    /// Leaves a room, or hides a direct or group conversation.
    pub(super) fn leave(&mut self, conv: ConversationId) {
        let Some(conversation) = self.conversations.get(&conv) else {
            let text = tr!(
                "view-leave-unlisted",
                "You can't leave a conversation that is not in your list."
            );
            self.show_in_active(EntryKind::Error, text);
            return;
        };
        if let Some(reason) = self.reason_not_to_leave(conv, conversation) {
            self.show_in_active(EntryKind::Error, reason);
            return;
        }

        let active_before = self.conversations.active_id();
        match conv {
            ConversationId::Room(room) if room.is_conversation() => {
                let room = conversation.room_reference(room);
                self.session.request(
                    conv,
                    RequestPurpose::Background,
                    ClientRequest::Close { room, mode: CloseMode::Keep },
                );
                self.close_conversation(conv);
            }
            ConversationId::Room(room) if self.conversations.removal_reason(conv).is_none() => {
                let room = conversation.room_reference(room);
                self.session.request(
                    conv,
                    RequestPurpose::Leave,
                    ClientRequest::Close { room, mode: CloseMode::Leave },
                );

                // Switch immediately, or text typed before the response would disappear with the
                // room.
                if self.conversations.active_id() == Some(conv) {
                    self.go_to_previous(conv);
                }
            }
            // The user is no longer in the room, so there is nothing to tell a server.
            ConversationId::Room(_) => self.remove_conversation(conv),
            ConversationId::Person(_) => self.close_conversation(conv),
        }

        if self.conversations.active_id() != active_before && self.composer.is_logging_in() {
            // The input waiting for the login was typed in the room being left.
            self.composer.cancel_lookup(&mut self.conversations, &self.session);
        }
    }

    /// Why the user can't leave a listed conversation now, if they can't.
    fn reason_not_to_leave(
        &self,
        conv: ConversationId,
        conversation: &Conversation,
    ) -> Option<String> {
        let is_only_hidden =
            matches!(conv, ConversationId::Person(_)) || conv.is_group_conversation();
        let has_draft = !conversation.lasting_draft().trim().is_empty()
            || conversation.thread_drafts.iter().any(|(_, draft)| !draft.text.trim().is_empty());
        if is_only_hidden && has_draft {
            return Some(tr!(
                "view-close-with-draft",
                "That conversation has a draft. Send or clear it, and then close the conversation."
            ));
        }

        // A user without conversations joins the landing room, unless they are an external member.
        let would_rejoin = self.conversations.iter().len() == 1
            && self.session.external.is_none()
            && conv == self.navigation.landing_room(&self.conversations);
        if would_rejoin {
            return Some(tr!(
                "view-leave-only-conversation",
                "This is your only conversation. /join another room first, or /quit."
            ));
        }
        None
    }

    /// Hides a direct or group conversation until its next message.
    fn close_conversation(&mut self, conv: ConversationId) {
        self.conversations.close(conv);
        self.composer.save_later(&self.session);
        self.remove_conversation(conv);
    }

    /// Handles a completed leave. A draft started there meanwhile is kept, and is not sent to any
    /// other room.
    pub(super) fn on_left(&mut self, conv: ConversationId) {
        let is_being_typed_in = self.conversations.active_id() == Some(conv)
            && self.conversations.active().is_some_and(|active| !active.draft.is_empty());
        if !is_being_typed_in {
            self.remove_conversation(conv);
            return;
        }

        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        conversation.listed_at = None;
        if !matches!(conversation.status, ConversationStatus::Removed(_)) {
            conversation.status =
                ConversationStatus::Removed(tr!("view-you-left", "You left this room"));
            let text = tr!(
                "view-you-left-room",
                "You left {name}. {advice}",
                name = conversation.name,
                advice = advice_after_leaving(conversation, &self.session)
            );
            self.show_note(conv, EntryKind::Error, text);
        }
    }

    /// Removes a conversation, and switches to the previous one or else the landing room.
    pub(super) fn remove_conversation(&mut self, conv: ConversationId) {
        self.conversations.forget(conv);
        if self.conversations.active_id() == Some(conv) {
            self.conversations.set_active(None);
            self.go_to_previous(conv);
            if self.conversations.active_id().is_none() {
                self.open_initial();
            }
        }
    }

    /// Moves a conversation to its room's real ID. A room that is opened by name has a guessed ID until a server responds.
    pub(super) fn correct_room_id(&mut self, guessed: ConversationId, room: ConversationId) {
        if guessed != room && self.conversations.contains_key(&guessed) {
            self.session.move_requests(guessed, room);
            self.files.uploads.correct_conversation(guessed, room);
            self.conversations.change_id(guessed, room);
            self.composer.save_later(&self.session);
        }
    }

    /// Joins a room that is not listed. If that creates it, the user is told, because the name may
    /// be a typo.
    fn join_unknown(&mut self, name: &str) {
        let conv = self.conversations.room_named(name);
        let room = name.to_owned();

        // Asking for the topic fails if the room doesn't exist yet.
        self.session.request(
            conv,
            RequestPurpose::RoomExists,
            ClientRequest::Topic { room, text: None },
        );
        self.join(name);
    }

    /// Takes the next steps of a jump, as far as they are possible.
    pub(super) fn advance_jump(&mut self) {
        while let Some(step) = self.navigation.poll_jump(
            &self.follower,
            &self.messages,
            &self.preferences,
            &mut self.conversations,
            &mut self.session,
        ) {
            match step {
                JumpStep::Open(conv) => self.go_to(conv),
                JumpStep::LoadAround(conv, line) => self.load_around(conv, &line),
                JumpStep::OpenThread(root, reply) => {
                    self.open_thread_at(root, reply.map(|reply| *reply))
                }
                JumpStep::Arrived => {
                    self.reading.forget_position();
                    self.changed = true;
                }
            }
        }
    }

    /// Replaces a conversation's entries with a message, and requests the pages around it.
    fn load_around(&mut self, conv: ConversationId, line: &Line) {
        // Read markers refer to loaded entries, so pending markers are sent before those are replaced.
        send_marks(&mut self.conversations, &mut self.session);

        let entry = self.messages.entry_of(
            conv,
            line,
            &mut self.files.tickets,
            &mut self.conversations,
            &self.session,
        );
        let Some(entry) = entry else { return };
        let Some(message) = line.identity() else { return };
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };

        conversation.timeline.detach_at(line.key(), entry);

        // The message may have changed while the conversation opened.
        conversation.staleness.insert(message.into());
        self.messages.refresher.check(conv);

        self.reading.stop_seeking();
        self.conversations.load_older(&mut self.session);
        self.conversations.load_next_page(conv, &mut self.navigation, &mut self.session);
    }

    /// Handles the response to the request for the account's conversations, and opens the first of them.
    pub(super) fn on_followed(&mut self, following: Following) {
        self.follower.on_response(following, &mut self.conversations, &self.session);
        self.sync_imported();
        self.open_initial();
    }
}
