//! Details of kicks and bans that the released event types have no fields for.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::client::{Client, ClientEvent};
use chatty_protocol::features::moderation::removed::Rejoin;
use chatty_protocol::id::RoomId;
use chatty_protocol::session::RoomClosed;
use chatty_protocol::time::Key;

use super::Chat;
use crate::events::Happening;

/// The most removals of each kind that are remembered: as many as events may wait for a program.
const REMEMBERED_MAX: usize = 8192;

/// The latest removals.
#[derive(Debug, Default)]
pub(super) struct Removals {
    /// The rooms that were closed for this user.
    rooms: BTreeMap<RoomId, Rejoin>,
    /// The kicks, of any user, that were bans.
    bans: BTreeSet<Key>,
}

impl Removals {
    /// Whether [`Self::note`] has anything to remember about an event.
    pub(super) fn concerns(event: &ClientEvent) -> bool {
        match event {
            ClientEvent::Line { line: message, .. } => message.event.is_ban(),
            event => matches!(event, ClientEvent::RoomClosed(_)),
        }
    }

    /// Remembers a ban or a closed room.
    pub(super) fn note(&mut self, event: &ClientEvent, client: &Client) {
        if self.rooms.len() >= REMEMBERED_MAX {
            self.rooms.pop_first();
        }
        if self.bans.len() >= REMEMBERED_MAX {
            self.bans.pop_first();
        }

        match event {
            ClientEvent::Line { line: message, .. } => {
                self.bans.insert(message.key());
            }
            ClientEvent::RoomClosed(closed) => {
                self.rooms.insert(closed.room, client.rejoin(closed.room));
            }
            _ => {}
        }
    }
}

impl Chat {
    /// Whether the user can join a room again after [`Event::RoomClosed`](crate::Event::RoomClosed).
    pub fn rejoin(&self, closed: &RoomClosed) -> Rejoin {
        self.removals.borrow().rooms.get(&closed.room).copied().unwrap_or_default()
    }

    /// Whether a [`What::Kicked`](crate::What::Kicked) that this session received was a ban.
    pub fn is_ban(&self, room_event: &Happening) -> bool {
        self.removals.borrow().bans.contains(&room_event.key)
    }
}
