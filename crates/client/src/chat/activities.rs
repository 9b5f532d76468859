//! Converts what the protocol's [`Client`] reports into the [`Activity`] values that a program
//! reads from its event stream. The session's task (`task.rs`) passes everything for that stream
//! through an [`ActivityDecoder`].
//!
//! The client reports two things: *events*, such as a new message, and live *updates*, such as an
//! edit or a typing notice. This is unrelated to a user's list of mentions, which is also called
//! Activity (`attention.rs`).

use std::collections::BTreeMap;

use chatty_protocol::client::{Client, ClientEvent};
use chatty_protocol::id::RoomId;
use chatty_protocol::types::alert_repeats::RepeatFilter;
use chatty_protocol::types::message::MessageUpdate;

use crate::activity::{Activity, DetailedMessage, MessageChange};
use crate::driver::LiveUpdate;
use crate::events::Event;

/// The maximum number of direct conversations whose names are remembered.
const DIRECT_NAMES_MAX: usize = 4096;

/// Converts the events and updates of one session into activities.
#[derive(Debug, Default)]
pub(super) struct ActivityDecoder {
    /// The names of direct conversations, such as `@ann`. An update has only its conversation's ID,
    /// and the client only knows the names of rooms.
    direct_names: BTreeMap<RoomId, String>,
    repeats: RepeatFilter,
}

impl ActivityDecoder {
    /// Converts an event. Returns `None` for one that programs don't get, such as an answer. For a
    /// direct message, this also remembers the conversation's name.
    pub(super) fn event(&mut self, event: ClientEvent, client: &Client) -> Option<Activity> {
        if let ClientEvent::Line { line: entry, late } | ClientEvent::Direct { line: entry, late } =
            &event
        {
            let room_name = client.known_room_name(entry.event.room);
            let own_account = client.account().unwrap_or_default();
            // An entry that is not a message, such as a join, becomes a plain event below.
            if let Some(message) = DetailedMessage::of(entry, *late, room_name, own_account) {
                self.repeats.record_message(&entry.event);
                let is_direct = message.to.is_some();
                if is_direct {
                    self.remember_direct_name(message.room_id, message.room.clone());
                }
                return Some(Activity::Message(message));
            }
        }
        Event::of(event, client).map(Activity::Event)
    }

    /// Converts an update. A change to a message gains the name of its conversation, if known.
    pub(super) fn update(&mut self, update: LiveUpdate, client: &Client) -> Activity {
        match update {
            LiveUpdate::Message(mut update) => {
                if !self.repeats.passes(&update) {
                    update.cause = None;
                }
                let room = self.learn_conversation_name(&update, client);
                Activity::Changed(MessageChange { room, update })
            }
            LiveUpdate::Typing(typing) => Activity::Typing(typing),
            LiveUpdate::Stale(stale) => {
                self.repeats.clear();
                Activity::Stale(stale)
            }
        }
    }

    /// Returns the name of the updated message's room or direct conversation, if it is known. If
    /// the update itself reveals a direct conversation's name, that name is remembered.
    fn learn_conversation_name(
        &mut self,
        update: &MessageUpdate,
        client: &Client,
    ) -> Option<String> {
        let conversation = update.message.room;
        if let Some(name) = client.known_room_name(conversation) {
            return Some(name.to_owned());
        }

        // `cause` says who made the change. A direct conversation's ID is made from its two
        // accounts, so the comparison shows whether that user is the other participant.
        if let (Some(cause), Some(own_account)) = (&update.cause, client.account())
            && conversation == RoomId::direct(own_account, cause.account)
        {
            self.remember_direct_name(conversation, format!("@{}", cause.nick));
        }
        self.direct_names.get(&conversation).cloned()
    }

    /// Stores a direct conversation's name. At the limit, the name with the lowest ID is forgotten.
    fn remember_direct_name(&mut self, conversation: RoomId, name: String) {
        let is_full = self.direct_names.len() >= DIRECT_NAMES_MAX;
        if is_full && !self.direct_names.contains_key(&conversation) {
            self.direct_names.pop_first();
        }
        self.direct_names.insert(conversation, name);
    }
}
