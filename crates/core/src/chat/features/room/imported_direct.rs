//! Presents direct messages that were imported from another chat as the earlier history of the two
//! users' direct conversation in this one.
//!
//! An import stores such a conversation as a private room, and *marks* that room. Its members are
//! imported identities. Once accounts have taken over both identities, an [`ImportedDirect`] update
//! tells their clients whose history the room is, and [`ReadDirectHistory`] reads the old and the
//! new messages together.
//!
//! The room stays in the conversation list, and older clients show it as an ordinary private room.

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

/// The update that tells a member's clients how to present a room. Returns `None` if the room was
/// not imported as a direct conversation.
pub(crate) fn imported_direct(
    state: &ReplicatedState,
    room: RoomId,
    account: AccountId,
) -> Option<ImportedDirect> {
    if !is_marked(state, room) {
        return None;
    }

    // The peer is the other side of a conversation between two.
    let presentation = match peer(state, room, account) {
        // No account has taken over the peer's identity yet.
        Some(peer) if peer.is_imported() => DirectState::Waiting,
        Some(peer) => {
            let members = state.imported_members(room).into_iter();
            // The imported identities that the peer has taken over.
            let identities = members.filter(|member| state.is_author(peer, *member)).collect();
            DirectState::History { peer, nick: state.display_name(peer), identities }
        }
        // The conversation had more than two members, or someone has joined or left it.
        None if is_direct(state, room) => DirectState::Group,
        // The room was renamed or made public.
        None => DirectState::Room,
    };
    Some(ImportedDirect::new(room, presentation))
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
        let direct = context.direct_to_read(self.peer);
        let imported_rooms = readable_history(context, direct.room());
        context.read_merged(direct, imported_rooms, self.selection.clone());
        Ok(())
    }
}

/// The imported rooms that hold the earlier history of the requester's direct conversation
/// `direct`, as far as they can read them. The list is empty if `direct` is any other room.
pub(crate) fn readable_history(context: &RequestContext<'_>, direct: RoomId) -> Vec<Readable> {
    context.only_readable(earlier_rooms(context.state(), context.account(), direct))
}

/// Runs after a room was marked as an imported direct conversation. Every message in it now
/// notifies its members, so each member's devices are sent their account's state again.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    for member in context.state().members(context.event.room).collect::<Vec<_>>() {
        context.changed_for_devices_of(member);
    }
}
