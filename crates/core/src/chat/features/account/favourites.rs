//! A user's favourite conversations, which their devices share.

use std::collections::BTreeSet;

pub use chatty_protocol::features::account::favourites::{
    FAVOURITES_MAX, Favourites, SetFavourite,
};

use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::FAVOURITE;
use crate::chat::state::ReplicatedState;
use crate::text;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::ErrorReason;

/// The most favourites that are sent to a client. A partition or an import can leave a user with
/// more than [`FAVOURITES_MAX`], but the update has to fit in a frame.
const SENT_MAX: usize = 4 * FAVOURITES_MAX;

impl FeatureHandler for SetFavourite {
    const ACCESS: Access<Self> = Access::new(Scopes::ACCOUNT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { room, is_favourite, .. } = *self;
        let account = context.account();
        let current = favourites_of(context.state(), account).unwrap_or_default().rooms;
        let is_change = current.contains(&room) != is_favourite;
        let full = text!(
            "rooms-favourites-limit",
            "you have {max} favourites, which is the limit; remove one first",
            max = FAVOURITES_MAX
        );
        if is_favourite && is_change && current.len() >= FAVOURITES_MAX {
            return Err((ErrorReason::Full, full));
        }

        // A server that is behind can't tell whether the write is redundant.
        if is_change || !context.is_caught_up() {
            context.require_capacity(registers::favourite(account, room), FAVOURITES_MAX, full)?;
            context.change(registers::favourite(account, room), &is_favourite)?;
        }
        context.done();
        Ok(())
    }
}

/// A user's favourites, or `None` if neither they nor their imported identities ever chose any.
pub(crate) fn favourites_of(state: &ReplicatedState, account: AccountId) -> Option<Favourites> {
    let users = std::iter::once(account).chain(state.identities_of(account));
    let rooms_of = |user| state.subjects(FAVOURITE, RoomId::own(user)).map(RoomId::new);
    let ever_chosen: BTreeSet<RoomId> = users.flat_map(rooms_of).collect();
    if ever_chosen.is_empty() {
        return None;
    }

    let chosen = ever_chosen.into_iter().filter(|room| is_favourite(state, account, *room));
    Some(Favourites::new(chosen.take(SENT_MAX).collect()))
}

/// The favourites of a user's imported identities count until the user decides otherwise.
pub(crate) fn is_favourite(state: &ReplicatedState, account: AccountId, room: RoomId) -> bool {
    state.profile_value(account, |user| registers::favourite(user, room))
}
