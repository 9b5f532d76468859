//! Turns the client's events and updates into the activities that a program receives.

use std::collections::BTreeMap;

use chatty_protocol::client::{Client, ClientEvent};
use chatty_protocol::id::RoomId;
use chatty_protocol::types::message::MessageUpdate;

use crate::activity::{Activity, DetailedMessage, MessageChange};
use crate::driver::LiveUpdate;
use crate::events::Event;

/// The maximum number of direct conversations whose names are remembered.
const NAMES_MAX: usize = 4096;

/// Decodes activities.
#[derive(Debug, Default)]
pub(super) struct ActivityDecoder {
    /// The names of direct conversations, because updates carry only their IDs.
    direct_names: BTreeMap<RoomId, String>,
}

impl ActivityDecoder {
    pub(super) fn event(&mut self, event: ClientEvent, client: &Client) -> Option<Activity> {
        if let ClientEvent::Line { line: entry, late } | ClientEvent::Direct { line: entry, late } =
            &event
        {
            let room = client.known_room_name(entry.event.room);
            let me = client.account().unwrap_or_default();
            if let Some(message) = DetailedMessage::of(entry, *late, room, me) {
                if message.to.is_some() {
                    self.remember(message.room_id, message.room.clone());
                }
                return Some(Activity::Message(message));
            }
        }
        Event::of(event, client).map(Activity::Event)
    }

    pub(super) fn update(&mut self, update: LiveUpdate, client: &Client) -> Activity {
        match update {
            LiveUpdate::Message(update) => {
                Activity::Changed(MessageChange { room: self.room_name(&update, client), update })
            }
            LiveUpdate::Typing(typing) => Activity::Typing(typing),
            LiveUpdate::Stale(stale) => Activity::Stale(stale),
        }
    }

    fn room_name(&mut self, update: &MessageUpdate, client: &Client) -> Option<String> {
        let room = update.message.room;
        if let Some(name) = client.known_room_name(room) {
            return Some(name.to_owned());
        }

        if let (Some(cause), Some(me)) = (&update.cause, client.account())
            && room == RoomId::direct(me, cause.account)
        {
            self.remember(room, format!("@{}", cause.nick));
        }
        self.direct_names.get(&room).cloned()
    }

    fn remember(&mut self, room: RoomId, name: String) {
        if self.direct_names.len() >= NAMES_MAX && !self.direct_names.contains_key(&room) {
            self.direct_names.pop_first();
        }
        self.direct_names.insert(room, name);
    }
}
