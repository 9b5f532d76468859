//! Describes rooms, users and images for the operator's export. The export reads the messages
//! themselves from the disk.
//!
//! The export goes through all conversations with [`Replica::export_step`], and asks for details as
//! it needs them. A *conversation* is a room or a direct conversation, and either has a [`RoomId`].
//! Nothing here checks access, so private rooms are included.

use chatty_protocol::features::profiles::{CustomEmoji, ImageId};
use chatty_protocol::features::room::export::ExportStep;
use chatty_protocol::features::room::export_details::{ExportDetails, ExportedUser};

use super::Replica;
use crate::chat::features::profiles::emoji::emoji_list;
use crate::chat::features::profiles::images;
use crate::chat::features::room::export::export_step;
use crate::chat::features::room::export_details::{export_details, exported_user};
use crate::types::id::{AccountId, EventId, RoomId};
use crate::types::time::Now;

impl Replica {
    /// Describes the conversation with the next ID after `after`, and lists its members. Pass
    /// `None` to get the first conversation. After the last, the returned step has no room.
    pub fn export_step(&self, after: Option<RoomId>) -> ExportStep {
        let state = &self.chat.state;

        // Rooms and direct conversations are listed separately, each in the order of their IDs.
        let next_room = state.rooms_after(after).next().map(|(room, _)| room);
        let next_direct = state.direct_after(after);
        let next = next_room.into_iter().chain(next_direct).min();
        export_step(self.node.config.me.cluster, state, next)
    }

    /// Describes a room's settings and pins, and which of its members have it as a favourite.
    pub fn export_details(&self, room: RoomId) -> ExportDetails {
        let state = &self.chat.state;
        let members = export_step(self.node.config.me.cluster, state, Some(room)).members;
        export_details(state, room, members.into_iter().map(|(account, _)| account))
    }

    /// Describes an account or an imported identity.
    pub fn export_user(&self, now: Now, account: AccountId) -> ExportedUser {
        exported_user(&self.chat, self.time_ms(now), account)
    }

    /// Lists the custom emoji.
    pub fn export_emoji(&self) -> Vec<CustomEmoji> {
        emoji_list(&self.chat.state).emoji
    }

    /// The event that holds a profile photo or a custom emoji. If `image` has been replaced, this
    /// is the event with the current version. Returns `None` if there is no such event.
    pub fn export_image(&self, image: ImageId) -> Option<EventId> {
        images::event_of(&self.chat.state, image.subject)
    }
}
