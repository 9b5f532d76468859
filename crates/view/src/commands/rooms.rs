//! Resolves room names to conversations, and creates, renames and deletes rooms.
//!
//! Only the servers know which room a name refers to. Until they respond, a conversation opened by
//! name has an ID guessed from that name, which is usually right. It then moves to the real ID.

use chatty_core::chat::features::room::naming::{DeleteRoom, MakeRoom, RenameRoom};
use chatty_core::client::{Ask, Ticket};
use chatty_core::id::RoomId;
use chatty_core::session::check_room;
use chatty_core::types::strings::name::{composed, fold};

use crate::account::cluster_rooms::ClusterRoomAction;
use crate::conversations::state::{Conversation, ConversationStatus, join_drafts};
use crate::model::{ConversationId, EntryKind};
use crate::requests::RequestPurpose;
use crate::view::View;

/// The error for naming a conversation that must be opened first.
pub(crate) const UNLISTED: &str = "That conversation is not in your list. Open it first.";

impl View {
    /// The conversation of the room with this name, or an unused ID if there is none.
    pub(crate) fn room_named(&self, name: &str) -> ConversationId {
        let (mut room, folded) = (RoomId::public(name), fold(name));
        let is_called_so = |conv: &ConversationId, c: &Conversation| {
            matches!(conv, ConversationId::Room(_)) && fold(&c.name) == folded
        };
        let likely = self.conversations.get_key_value(&ConversationId::Room(room));
        let mut all = likely.into_iter().chain(&self.conversations);
        if let Some((conv, _)) = all.find(|(conv, c)| is_called_so(conv, c)) {
            return *conv;
        }
        while self.conversations.contains_key(&ConversationId::Room(room)) {
            room = room.successor();
        }
        ConversationId::Room(room)
    }

    /// Moves a conversation opened by name to its room's real ID.
    pub(crate) fn correct_room_id(&mut self, begun: ConversationId, room: ConversationId) {
        if begun == room {
            return;
        }
        let Some(mut conversation) = self.conversations.remove(&begun) else { return };
        let is_there = |conv: &&mut ConversationId| **conv == begun;
        let asked = self.requests.values_mut().map(|(conv, _)| conv);
        asked.filter(is_there).for_each(|conv| *conv = room);
        self.uploads.correct_conversation(begun, room);
        let saying = self.saying.iter().filter(|(_, conv)| **conv == begun);
        let own: Vec<Ticket> = saying.map(|(ticket, _)| *ticket).collect();
        match self.conversations.get_mut(&room) {
            Some(known) => {
                known.draft = join_drafts(std::mem::take(&mut known.draft), conversation.draft);
                for ticket in &own {
                    if let Some(entry) = conversation.lines.take_outgoing(*ticket) {
                        known.lines.push_outgoing(*ticket, entry);
                    }
                }
            }
            None => {
                // Anything loaded under the guessed ID belongs to another room.
                conversation.lines.clear();
                let Conversation {
                    name,
                    lines,
                    draft,
                    status: standing,
                    is_newly_created: is_made,
                    visited,
                    ..
                } = conversation;
                let fresh = Conversation {
                    lines,
                    draft,
                    status: standing,
                    is_newly_created: is_made,
                    visited,
                    ..Conversation::new(name)
                };
                self.conversations.insert(room, fresh);
            }
        }
        self.saying.extend(own.into_iter().map(|ticket| (ticket, room)));
        if self.active == Some(begun) {
            self.active = Some(room);
        }
        self.save_later();
    }

    /// Applies a room's new name and announces it there, if the room is open.
    pub(crate) fn on_room_renamed(&mut self, conv: ConversationId, name: &str) {
        let known =
            self.conversations.get_mut(&conv).filter(|c| c.status == ConversationStatus::Open);
        let Some(known) =
            known.filter(|c| matches!(conv, ConversationId::Room(_)) && c.name != name)
        else {
            return;
        };
        let before = std::mem::replace(&mut known.name, name.to_owned());
        self.show_note(conv, EntryKind::Info, format!("{before} was renamed to {name}."));
    }

    /// Joins a room that is not listed. If that creates it, the user is told, because the name may
    /// be a typo.
    pub(crate) fn join_unknown(&mut self, name: &str) {
        let (conv, room) = (self.room_named(name), name.to_owned());
        self.request(conv, RequestPurpose::RoomExists, Ask::Topic { room, text: None });
        self.join(name);
    }

    pub(crate) fn run_new_room(&mut self, front: ConversationId, name: String) {
        match check_room(&name) {
            Ok(()) => {
                self.request_feature(
                    front,
                    RequestPurpose::Created(name.clone()),
                    &MakeRoom { name: name.clone() },
                );
                self.type_ahead(name);
            }
            Err(why) => self.show_note(front, EntryKind::Error, why),
        }
    }

    pub(crate) fn rename_room(&mut self, front: ConversationId, room: RoomId, name: &str) {
        let name = composed(name);
        self.request_feature(
            front,
            RequestPurpose::Renamed(name.clone()),
            &RenameRoom { room, name },
        );
    }

    pub(crate) fn delete_room(&mut self, name: &str) {
        let conv = self.room_named(name);
        match conv {
            ConversationId::Room(room) if self.conversations.contains_key(&conv) => {
                self.request_feature(conv, RequestPurpose::Leave, &DeleteRoom { room });
            }
            _ => {
                if let Some(front) = self.active {
                    self.scan_cluster_rooms(front, ClusterRoomAction::Delete(name.to_owned()));
                }
            }
        }
    }
}
