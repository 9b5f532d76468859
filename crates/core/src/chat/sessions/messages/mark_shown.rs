//! Records which timeline entries a client has displayed, so that the user's other devices need not
//! show them as new.
//!
//! For a direct conversation, this file writes a *read mark*: a register with a version vector of
//! the events that the user has seen there. Rooms are passed on to `chat/history/read_markers.rs`.
//!
//! An *unattended* client, such as a script, has no human reader, so what it receives must stay
//! unread for the user. Its read marks are therefore stored under a separate ID, which
//! [`RoomId::unattended`] derives from the conversation's.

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
    /// Records that the requester's client has displayed the entries `shown`. Returns the entries
    /// that now count as read by the user, which is none for a visitor or an unattended client.
    pub(crate) fn mark(&mut self, shown: &[(RoomId, Key)]) -> Result<Vec<(RoomId, Key)>, Refusal> {
        // A visitor ends with their connection, and a stored mark would outlast them.
        if self.state().is_visitor(self.account()) {
            return Ok(Vec::new());
        }

        // An old client may know a room under an alias ID. Replace those with the real IDs.
        let shown = self.chat.sessions.untranslate(self.id, shown);
        let account = self.account();
        let all_directs: BTreeSet<RoomId> = self.state().directs(account).collect();
        let shown_directs: BTreeSet<RoomId> =
            shown.iter().map(|(room, _)| *room).filter(|room| all_directs.contains(room)).collect();

        let session = self.chat.sessions.all.get(&self.id);
        let is_unattended = session.is_some_and(|session| session.client.unattended);
        for room in shown_directs {
            // Write only what is new, so that a mark is no longer than its request. The register
            // merges it with earlier marks.
            let newly_seen = self.newly_seen_in(room, &shown);
            if !newly_seen.is_empty() {
                let body = Body::Mark(Mark { seen: newly_seen });
                let marked_room = if is_unattended { room.unattended() } else { room };
                self.write(RegisterKey::Mark(marked_room, account), marked_room, &body)?;
            }
        }

        if is_unattended {
            return Ok(Vec::new());
        }

        self.chat.mark_rooms(self.node, self.now, account, &shown);
        self.advance_read_times(&shown);
        Ok(shown.to_vec())
    }

    /// The vector of those `shown` entries of a direct conversation that no read mark covers yet.
    /// Entries that are not on this server's disk are ignored.
    fn newly_seen_in(&self, room: RoomId, shown: &[(RoomId, Key)]) -> Vector {
        let already_seen = self.chat.seen_by(self.id, room);
        let mut newly_seen = Vector::new();
        for (_, key) in shown.iter().filter(|(shown_room, _)| *shown_room == room) {
            let event = key.event();
            if self.node.broadcast.durable().covers(event) && !already_seen.covers(event) {
                newly_seen.raise(event.log, event.seq);
            }
        }
        newly_seen
    }
}

impl Chat {
    /// The events of a direct conversation that a session need not receive: those that the user has
    /// read and, for an unattended session, also those that unattended clients have received.
    pub(crate) fn seen_by(&self, id: SessionId, room: RoomId) -> Vector {
        let Some(session) = self.sessions.all.get(&id) else { return Vector::new() };
        // The read marks are called "legacy" because they date from the first release.
        let mut seen = self.state.legacy_read_marks(room, session.account);
        if session.client.unattended {
            seen.join(&self.state.legacy_read_marks(room.unattended(), session.account));
        }
        seen
    }
}
