//! Passes network input to the client state machine, and inspects the server's items on the way.
//!
//! The client reports each timeline event to the view only once, and drops its duplicates. But a
//! duplicate can be news to the view, in three ways:
//!
//! - A message that is sent again after an outage can have a key on each of two servers, and the
//!   smallest key counts. The client reports the message only under the key that it saw first.
//!   See `move_to_earlier_keys`.
//! - Every copy of a message carries its current edit and reactions. See `absorb_current_item`.
//! - A page of history from a lagging server may lack events that the client has reported before,
//!   so a timeline that is loaded from that page lacks them too. The server sends them when it
//!   catches up. See `on_duplicate_event`.
//!
//! A *live* event is one that the server sends by itself, and not as part of a page.

use chatty_protocol::client;
use chatty_protocol::session::{Item, Line};

use crate::conversations::state::ConversationStatus;
use crate::conversations::timeline::Timeline;
use crate::view::View;

impl View {
    /// Passes an input to the client, and handles a live event that the client drops as a
    /// duplicate.
    pub(super) fn on_net_input(&mut self, input: client::Input) {
        let mut live_event = None;
        if let client::Input::Item(conn, item) = &input {
            // Remember which messages of direct conversations are stored in imported rooms.
            self.session.imported.observe(lines_in(item));
            self.move_to_earlier_keys(item);

            // Other connections may be open besides the one to the current server.
            if self.session.is_current(*conn) {
                self.absorb_current_item(item);
                if let Item::Event(shown) = item {
                    live_event = Some(shown.line.clone());
                }
            }
        }

        self.session.handle(input);

        // If the client has not just reported the live event, it has dropped it as a duplicate.
        let last_reported_key = self.process_client_outputs();
        if let Some(line) = live_event
            && last_reported_key != Some(line.key())
        {
            self.on_duplicate_event(&line);
        }
    }

    /// Updates the loaded messages with the edits and reactions in an item from the current server.
    fn absorb_current_item(&mut self, item: &Item) {
        if let Item::RoomOpened(opened) = item {
            // No updates arrived while the room was closed, so its loaded messages may be outdated.
            let conv = self.session.imported.conversation_of(opened.room.id);
            self.messages.on_subscribed(conv, &mut self.conversations);
        }

        if self.session.has_annotations() {
            for line in lines_in(item) {
                self.messages.absorb(
                    line,
                    &mut self.files.tickets,
                    &mut self.search,
                    &mut self.conversations,
                    &self.session,
                );
            }
        }
    }

    /// Moves each loaded message up in its timelines, if this item has it under an earlier key.
    fn move_to_earlier_keys(&mut self, item: &Item) {
        if matches!(item, Item::RoomOpened(_)) {
            return;
        }

        for line in lines_in(item) {
            let Some(message) = line.identity() else { continue };
            let Some(conv) = self.session.conversation_of(line) else { continue };
            let Some(conversation) = self.conversations.get_mut(&conv) else { continue };

            for timeline in conversation.timelines_mut() {
                let has_moved = timeline.move_up(message, line.key(), line.event.wall_ms);
                self.changed |= has_moved;
            }
        }
    }

    /// Handles a live event that the client has dropped as a duplicate. A message is inserted into
    /// each of its conversation's timelines that lacks it.
    fn on_duplicate_event(&mut self, line: &Line) {
        let Some(conv) = self.session.conversation_of(line) else { return };
        let Some(conversation) = self.conversations.get(&conv) else { return };
        if conversation.status != ConversationStatus::Open {
            return;
        }

        self.changed = true;
        let Some(message) = line.identity() else {
            // The event is not a message. Of the other events, only a change of topic is applied.
            return self.conversations.on_topic(line, &mut self.session);
        };

        // The user's own message is left alone until it is replicated. There is no entry for a
        // message that is known to be deleted.
        let is_outgoing = self.session.client().ticket_of(message.mid).is_some();
        let entry = self.messages.entry_of(
            conv,
            line,
            &mut self.files.tickets,
            &mut self.conversations,
            &self.session,
        );
        let Some(entry) = entry else { return };
        if is_outgoing {
            return;
        }

        let entries_max = self.conversations.entries_max(conv);
        let lowest_on_screen = self.reading.position_in(conv, &self.conversations);
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };

        let lacks_message = |timeline: &Timeline| timeline.message(message.into()).is_none();
        if conversation.thread.as_ref().is_some_and(|thread| lacks_message(&thread.replies)) {
            conversation.add_to_thread(line.key(), &entry);
        }

        if lacks_message(&conversation.timeline) {
            conversation.timeline.insert_live(line.key(), entry);
            conversation.timeline.trim_around(entries_max, lowest_on_screen);
        }

        // The message may refer to others that must be fetched, such as the one that it answers.
        self.messages.refresher.check(conv);
    }
}

/// The timeline events that an item carries.
fn lines_in(item: &Item) -> &[Line] {
    match item {
        Item::Event(shown) => std::slice::from_ref(&shown.line),
        Item::Moved(moved) => std::slice::from_ref(&moved.shown.line),
        Item::Page(page) => &page.lines,
        Item::RoomOpened(opened) => &opened.lines,
        _ => &[],
    }
}
