//! Presents an imported direct conversation as the earlier history of the real one.
//!
//! It stays in the conversation list as a private room, which is all that older clients know of it.

pub use chatty_protocol::features::room::imported_direct::{
    DirectState, ImportedDirect, ReadDirectHistory,
};

use crate::chat::access::Permission;
use crate::chat::features::timeline::read_messages::check_selection;
use crate::chat::features::{CommitContext, FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Readable, Scopes};
use crate::chat::state::ReplicatedState;
use crate::chat::state::imported_direct::{earlier_rooms, is_direct, is_marked, peer};
use crate::types::id::{AccountId, RoomId};

pub(crate) fn imported_direct(
    replicated: &ReplicatedState,
    room: RoomId,
    account: AccountId,
) -> Option<ImportedDirect> {
    let state = match is_marked(replicated, room).then(|| peer(replicated, room, account))? {
        Some(peer) if peer.is_imported() => DirectState::Waiting,
        Some(peer) => {
            let members = replicated.imported_members(room).into_iter();
            let identities = members.filter(|member| replicated.is_author(peer, *member)).collect();
            DirectState::History { peer, nick: replicated.display_name(peer), identities }
        }
        None if is_direct(replicated, room) => DirectState::Group,
        None => DirectState::Room,
    };
    Some(ImportedDirect::new(room, state))
}

impl FeatureHandler for ReadDirectHistory {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Permit(Permission::Read), Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_selection(&self.selection)?;
        let room = context.direct_to_read(self.peer);
        let earlier = readable_history(context, room.room());
        context.read_merged(room, earlier, self.selection.clone());
        Ok(())
    }
}

/// The imported rooms that belong to one of the requester's direct conversations. Any other room has none.
pub(crate) fn readable_history(context: &RequestContext<'_>, direct: RoomId) -> Vec<Readable> {
    context.only_readable(earlier_rooms(context.state(), context.account(), direct))
}

/// Tells the members of a room that it is a direct conversation, in which every message notifies them.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    for member in context.state().members(context.event.room).collect::<Vec<_>>() {
        context.changed_for_devices_of(member);
    }
}
