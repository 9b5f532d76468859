//! What the operator's export needs besides the messages on disk.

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
    /// The first room or direct conversation after this one, including private ones.
    pub fn export_step(&self, after: Option<RoomId>) -> ExportStep {
        let state = &self.chat.state;
        let room = state.rooms().map(|(room, _)| room).find(|room| Some(*room) > after);
        let next = room.into_iter().chain(state.direct_after(after)).min();
        export_step(self.node.config.me.cluster, state, next)
    }

    /// A room's details, with the favourites of all its members.
    pub fn export_details(&self, room: RoomId) -> ExportDetails {
        let state = &self.chat.state;
        let members = export_step(self.node.config.me.cluster, state, Some(room)).members;
        export_details(state, room, members.into_iter().map(|(account, _)| account))
    }

    /// An account or an imported identity.
    pub fn export_user(&self, now: Now, account: AccountId) -> ExportedUser {
        exported_user(&self.chat, self.time_ms(now), account)
    }

    /// The custom emoji.
    pub fn export_emoji(&self) -> Vec<CustomEmoji> {
        emoji_list(&self.chat.state).emoji
    }

    /// The event that holds an image, or the one that has replaced it.
    pub fn export_image(&self, image: ImageId) -> Option<EventId> {
        images::event_of(&self.chat.state, image.subject)
    }
}
