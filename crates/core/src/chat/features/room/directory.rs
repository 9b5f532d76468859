//! The room directory. [`directory_visibility`] decides how much of each room a user sees.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::chat::access::directory_visibility;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::types::id::RequestId;
use crate::wire::session::{Item, RoomInfo, RoomList};

/// Asks for the rooms. Answered by [`RoomList`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ListRooms {
    /// Echoed in the response.
    pub request: RequestId,
}

impl FeatureHandler for ListRooms {
    fn cost(&self) -> u64 {
        2 * cost::READ
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let entries = context.rooms().count() + context.presence().entry_count();
        if !context.pay_list(entries) {
            return Ok(());
        }
        let (rooms, by) = (context.rooms(), context.account());
        let watching =
            context.presence().room_counts(|room, account| rooms.is_member(room, account));
        let seen = rooms.rooms().filter_map(|(room, _)| {
            let watching = watching.get(&room).map_or(0, BTreeSet::len);
            context.room_info(room, directory_visibility(rooms, by, room), watching)
        });
        let mut list: Vec<RoomInfo> = seen.collect();
        list.sort_by(|a, b| a.name.cmp(&b.name));
        context.answer_list(list, |rooms, more| {
            Item::Rooms(RoomList { request: self.request, rooms, more })
        });
        Ok(())
    }
}
