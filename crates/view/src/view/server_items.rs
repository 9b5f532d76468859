//! Looks at what the server sends before the client drops the duplicates, because a duplicate can
//! be news here:
//!
//! - A message that is sent again after an outage can have a key on each of two servers, and the
//!   smallest one counts. The client reports each message once, under the key that it saw first.
//! - Every copy of a message carries its current edit and reactions.
//! - A page from a lagging server lacks entries that the client has reported before. That server
//!   sends them when it catches up.

use chatty_protocol::client;
use chatty_protocol::session::{Item, Line};

use crate::conversations::state::ConversationStatus;
use crate::conversations::timeline::Timeline;
use crate::view::View;

impl View {
    /// Passes an input to the client, and handles a live event that the client drops as a
    /// duplicate.
    pub(super) fn on_net_input(&mut self, input: client::Input) {
        let mut live = None;
        if let client::Input::Item(conn, item) = &input {
            self.session.imported.observe(lines_in(item));
            self.follow_moves(item);
            if self.session.is_current(*conn) {
                self.absorb_current_item(item);
                if let Item::Event(shown) = item {
                    live = Some(shown.line.clone());
                }
            }
        }

        self.session.handle(input);
        let reported = self.process_client_outputs();
        if let Some(line) = live.filter(|line| reported != Some(line.key())) {
            self.on_repeated(&line);
        }
    }

    /// Takes note of an opened room, and of the edits and reactions, in an item from the current
    /// server.
    fn absorb_current_item(&mut self, item: &Item) {
        if let Item::RoomOpened(opened) = item {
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

    /// Moves the messages that this item delivers under an earlier key than they have here.
    fn follow_moves(&mut self, item: &Item) {
        if matches!(item, Item::RoomOpened(_)) {
            return;
        }
        for line in lines_in(item) {
            let conversation =
                self.session.conversation_of(line).and_then(|id| self.conversations.get_mut(&id));
            if let Some(conversation) = conversation
                && let Some(message) = line.identity()
            {
                for timeline in conversation.timelines_mut() {
                    self.changed |= timeline.move_up(message, line.key(), line.event.wall_ms);
                }
            }
        }
    }

    /// Handles a live event that the client did not report.
    fn on_repeated(&mut self, line: &Line) {
        let Some(conv) = self.session.conversation_of(line) else { return };
        let Some(conversation) = self.conversations.get(&conv) else { return };
        if conversation.status != ConversationStatus::Open {
            return;
        }

        self.changed = true;
        let Some(message) = line.identity() else {
            return self.conversations.on_topic(line, &mut self.session);
        };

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

        let limit = self.conversations.entries_max(conv);
        let lowest = self.reading.position_in(conv, &self.conversations);
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        let lacks = |timeline: &Timeline| timeline.message(message.into()).is_none();
        if conversation.thread.as_ref().is_some_and(|thread| lacks(&thread.replies)) {
            conversation.add_to_thread(line.key(), &entry);
        }

        if lacks(&conversation.timeline) {
            conversation.timeline.insert_live(line.key(), entry);
            conversation.timeline.trim_around(limit, lowest);
        }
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
