//! Looks at what the server sends before the client drops the duplicates, because a duplicate can be news here:
//!
//! - A message that is sent again after an outage can have a key on each of two servers, and the smallest one counts.
//!   The client reports each message once, under the key that it saw first.
//! - Every copy of a message carries its current edit and reactions.
//! - A page from a lagging server lacks entries that the client has reported before. That server sends them when it
//!   catches up.

use chatty_core::client::{self, Conn};
use chatty_core::session::{ANNOTATIONS_SINCE, Item, Line};

use super::View;
use crate::conversations::state::ConversationStatus;
use crate::conversations::timeline::Timeline;
use crate::model::ConversationId;

/// The connection to the current or last server.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ServerSession {
    conn: Conn,
    /// The server's minor version of the protocol.
    minor: u16,
}

impl View {
    /// Whether the current server knows edits, replies and typing.
    pub(crate) fn has_annotations(&self) -> bool {
        self.session().is_some_and(|session| session.minor >= ANNOTATIONS_SINCE)
    }

    fn session(&self) -> Option<ServerSession> {
        self.session.filter(|_| self.client.server().is_some())
    }

    /// Passes an input to the client.
    pub(super) fn on_net_input(&mut self, input: client::Input) {
        let (mut welcomed, mut live) = (None, None);
        if let client::Input::Item(conn, item) = &input {
            self.follow_moves(item);
            match (self.session(), item) {
                (None, Item::Welcome(welcome)) => {
                    welcomed = Some(ServerSession { conn: *conn, minor: welcome.minor });
                }
                (Some(session), item) if session.conn == *conn => {
                    if let Item::RoomOpened(opened) = item {
                        self.on_subscribed(ConversationId::Room(opened.room.id));
                    }
                    if self.has_annotations() {
                        lines_in(item).iter().for_each(|line| self.absorb(line));
                    }
                    if let Item::Event(shown) = item {
                        live = Some(shown.line.clone());
                    }
                }
                _ => {}
            }
        }
        self.client.handle(self.now, input);
        self.session = welcomed.or(self.session);
        self.last_reported = None;
        self.process_client_outputs();
        if let Some(line) = live.filter(|line| self.last_reported != Some(line.key())) {
            self.on_repeated(&line);
        }
    }

    /// Moves the messages that this item delivers under an earlier key than they have here.
    fn follow_moves(&mut self, item: &Item) {
        if matches!(item, Item::RoomOpened(_)) {
            return;
        }
        for line in lines_in(item) {
            let conversation =
                self.conversation_of(line).and_then(|id| self.conversations.get_mut(&id));
            if let Some(conversation) = conversation
                && let Some(message) = line.identity()
            {
                for lines in conversation.timelines_mut() {
                    self.changed |= lines.move_up(message, line.key(), line.event.wall_ms);
                }
            }
        }
    }

    /// Handles a live event that the client did not report.
    fn on_repeated(&mut self, line: &Line) {
        let Some(conv) = self.conversation_of(line) else { return };
        let Some(conversation) = self.conversations.get(&conv) else { return };
        if conversation.status != ConversationStatus::Open {
            return;
        }
        self.changed = true;
        let Some(message) = line.identity() else { return self.on_topic(line) };
        let is_outgoing = self.client.ticket_of(message.mid).is_some();
        let Some(entry) = self.entry_of(conv, line).filter(|_| !is_outgoing) else { return };
        let (most, lowest) = (self.entries_max(conv), self.lowest.filter(|_| self.is_seen(conv)));
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        let lacks = |lines: &Timeline| lines.message(message.into()).is_none();
        if conversation.thread.as_ref().is_some_and(|thread| lacks(&thread.replies)) {
            conversation.add_to_thread(line.key(), &entry);
        }
        if lacks(&conversation.lines) {
            conversation.lines.insert_live(line.key(), entry);
            conversation.lines.trim_around(most, lowest);
        }
        self.refresher.check(conv);
    }
}

fn lines_in(item: &Item) -> &[Line] {
    match item {
        Item::Event(shown) => std::slice::from_ref(&shown.line),
        Item::Moved(moved) => std::slice::from_ref(&moved.shown.line),
        Item::Page(page) => &page.lines,
        Item::RoomOpened(opened) => &opened.lines,
        _ => &[],
    }
}
