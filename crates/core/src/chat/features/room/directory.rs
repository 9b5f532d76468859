//! The room directory. `directory_visibility` decides how much of each room a user sees.

use std::collections::BTreeSet;

pub use chatty_protocol::features::room::directory::{DirectoryMarks, ListAllRooms, ListRooms};

use crate::chat::access::{Permission, directory_visibility, is_public};
use crate::chat::features::{FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::state::imported_direct::is_group_direct;
use crate::chat::state::rules::is_archived;
use crate::wire::session::{Item, RoomInfo, RoomList};

/// The maximum number of rooms that one [`DirectoryMarks`] covers.
const MARKED_MAX: usize = 500;

impl FeatureHandler for ListRooms {
    const ACCESS: Access<Self> =
        Access::new(Scopes::API, Needs::Filtered(Permission::Find), Audit::None);
    const COST: u64 = 2 * cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if let Some(mut list) = visible_rooms(context) {
            list.retain(|room| !is_archived(context.state(), room.id));
            answer(context, list);
        }
        Ok(())
    }
}

impl FeatureHandler for ListAllRooms {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Filtered(Permission::Find), Audit::None);
    const COST: u64 = 2 * cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Some(list) = visible_rooms(context) else { return Ok(()) };
        for part in list.chunks(MARKED_MAX) {
            let state = context.state();
            let ids = part.iter().map(|room| room.id);
            let marks = DirectoryMarks::new(
                ids.clone().filter(|room| is_archived(state, *room)).collect(),
                ids.filter(|room| !is_public(state, *room)).collect(),
            );
            context.answer(marks.to_item());
        }
        answer(context, list);
        Ok(())
    }
}

/// The rooms that the requester can see, by name. `None` if the request was refused as too much work.
fn visible_rooms(context: &mut RequestContext<'_>) -> Option<Vec<RoomInfo>> {
    let entries = context.state().count() + context.presence().entry_count();
    if !context.pay_list(entries) {
        return None;
    }

    let state = context.state();
    let by = context.account();
    let watching = context.presence().room_counts(|room, account| state.is_member(room, account));
    let seen =
        state.rooms().filter(|(room, _)| !is_group_direct(state, *room)).filter_map(|(room, _)| {
            let watching = watching.get(&room).map_or(0, BTreeSet::len);
            context.room_info(room, directory_visibility(state, by, room), watching)
        });
    let mut list: Vec<RoomInfo> = seen.collect();
    list.sort_by(|a, b| a.name.cmp(&b.name));
    Some(list)
}

fn answer(context: &mut RequestContext<'_>, list: Vec<RoomInfo>) {
    let request = context.request;
    context.answer_list(list, |rooms, more| Item::Rooms(RoomList { request, rooms, more }));
}
