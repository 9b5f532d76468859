//! Marks the entries that a client has displayed, so that the user's other devices need not show
//! them as new. Direct messages are marked here immediately; rooms are marked in
//! `chat/history/read_markers.rs`.

use std::collections::BTreeSet;

use crate::chat::Chat;
use crate::chat::sessions::context::RequestContext;
use crate::chat::state::Refusal;
use crate::store::register::RegisterKey;
use crate::types::event::{Body, Mark};
use crate::types::id::{RoomId, SessionId};
use crate::types::time::Key;
use crate::types::vector::Vector;

impl RequestContext<'_> {
    /// Marks these entries as displayed by the requester's client. Returns those that a person has seen.
    pub(crate) fn mark(&mut self, shown: &[(RoomId, Key)]) -> Result<Vec<(RoomId, Key)>, Refusal> {
        if self.state().is_visitor(self.account()) {
            return Ok(Vec::new()); // a stored marker would outlast them
        }

        let shown = self.chat.sessions.untranslate(self.id, shown);
        let account = self.account();
        let mine: BTreeSet<RoomId> = self.state().directs(account).collect();
        let rooms: BTreeSet<RoomId> =
            shown.iter().map(|(room, _)| *room).filter(|room| mine.contains(room)).collect();

        let session = self.chat.sessions.all.get(&self.id);
        let unattended = session.is_some_and(|session| session.client.unattended);
        for room in rooms {
            let held = self.chat.seen_by(self.id, room);
            // Write only what is new, so that a mark is no longer than its request. The register
            // merges it with earlier marks.
            let mut news = Vector::new();
            for (_, key) in shown.iter().filter(|(of, _)| *of == room) {
                let event = key.event();
                if self.node.broadcast.durable().covers(event) && !held.covers(event) {
                    news.raise(event.log, event.seq);
                }
            }

            if !news.is_empty() {
                let body = Body::Mark(Mark { seen: news });
                let under = if unattended { room.unattended() } else { room };
                self.write(RegisterKey::Mark(under, account), under, &body)?;
            }
        }

        if unattended {
            return Ok(Vec::new());
        }

        self.chat.mark_rooms(self.node, self.now, account, &shown);
        self.advance_read_times(&shown);
        Ok(shown.to_vec())
    }
}

impl Chat {
    /// What a session need not receive of a conversation: what the user has read and, for an
    /// unattended session, also what unattended clients have received.
    pub(crate) fn seen_by(&self, id: SessionId, room: RoomId) -> Vector {
        let Some(session) = self.sessions.all.get(&id) else { return Vector::new() };
        let mut seen = self.state.legacy_read_marks(room, session.account);
        if session.client.unattended {
            seen.join(&self.state.legacy_read_marks(room.unattended(), session.account));
        }
        seen
    }
}
