//! Remembers two details about users who were removed from a room: whether a kick was in fact a
//! ban, and whether the session's own user can join a room again.
//!
//! The public event types were released without fields for these details. So the session's task
//! records them in [`Removals`] before it passes an event on, and the program looks them up
//! afterwards with [`Chat::is_ban`] and [`Chat::rejoin`].

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::client::{Client, ClientEvent};
use chatty_protocol::features::moderation::removed::Rejoin;
use chatty_protocol::id::RoomId;
use chatty_protocol::session::RoomClosed;
use chatty_protocol::time::Key;

use super::Chat;
use crate::events::Happening;

/// The maximum size of each collection in [`Removals`]. It equals the number of events that the
/// session's task queues for the program.
const REMEMBERED_MAX: usize = 8192;

/// The details of the removals that the session has seen.
#[derive(Debug, Default)]
pub(super) struct Removals {
    /// The rooms from which the session's own user was removed, and whether they can join again.
    closed_rooms: BTreeMap<RoomId, Rejoin>,
    /// The timeline positions of the kicks, of any user, that were bans.
    bans: BTreeSet<Key>,
}

impl Removals {
    /// Whether an event is one that [`Self::note`] must record: a ban, or the removal of the
    /// session's own user from a room.
    pub(super) fn concerns(event: &ClientEvent) -> bool {
        match event {
            ClientEvent::Line { line: entry, .. } => entry.event.is_ban(),
            ClientEvent::RoomClosed(_) => true,
            _ => false,
        }
    }

    /// Records a removal. Call this only if [`Self::concerns`] is true for the event, because every
    /// timeline entry is taken to be a ban.
    pub(super) fn note(&mut self, event: &ClientEvent, client: &Client) {
        // At the limit, forget the room with the lowest ID, and the oldest ban.
        if self.closed_rooms.len() >= REMEMBERED_MAX {
            self.closed_rooms.pop_first();
        }
        if self.bans.len() >= REMEMBERED_MAX {
            self.bans.pop_first();
        }

        match event {
            ClientEvent::Line { line: entry, .. } => {
                self.bans.insert(entry.key());
            }
            ClientEvent::RoomClosed(closed) => {
                self.closed_rooms.insert(closed.room, client.rejoin(closed.room));
            }
            _ => {}
        }
    }
}

impl Chat {
    /// Whether the user can join a room again after [`Event::RoomClosed`](crate::Event::RoomClosed)
    /// has reported their removal from it. If nothing is known, the answer is [`Rejoin::Allowed`].
    pub fn rejoin(&self, closed: &RoomClosed) -> Rejoin {
        self.removals.borrow().closed_rooms.get(&closed.room).copied().unwrap_or_default()
    }

    /// Whether a [`What::Kicked`](crate::What::Kicked) that this session received was a ban.
    pub fn is_ban(&self, room_event: &Happening) -> bool {
        self.removals.borrow().bans.contains(&room_event.key)
    }
}
