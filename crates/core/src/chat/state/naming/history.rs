//! Resolves a room name as of the time that something was written.
//!
//! Names change hands: `tea` is renamed to `coffee`, and someone creates a new `tea`. After a
//! server crash, a message from before that may arrive late. It belongs to the room that had the
//! name when it was written.

use super::{Claim, ClaimState, NOW};
use crate::chat::state::ReplicatedState;
use crate::store::register::RegisterKey;
use crate::types::id::{AccountId, RoomId};
use crate::types::strings::name::fold;

/// What a name referred to at some time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NameResolution {
    /// This room.
    Room(RoomId),
    /// A room that has been deleted.
    Deleted,
    /// No room has ever had the name.
    Nothing,
}

impl ReplicatedState {
    /// Whether this room's name may have referred to another room. This is a quick lookup for
    /// nearly all rooms.
    pub fn shares_a_name(&self, room: RoomId) -> bool {
        let shared = &self.room_names.shared;
        // A room that does not exist yet may be the successor of a deleted one.
        !shared.is_empty()
            && (shared.contains(&room) || !self.registers.contains_key(&RegisterKey::Room(room)))
    }

    /// The existing rooms that have or had a name, each with the Unix millisecond at which it last
    /// received it.
    pub fn rooms_named(&self, name: &str) -> Vec<(RoomId, u64)> {
        let claims = self.claims(&fold(name), NOW).into_iter();
        let existing = claims.filter(|claim| !matches!(claim.holds, ClaimState::Deleted(..)));
        existing.map(|claim| (claim.room, claim.since.hlc.ms())).collect()
    }

    /// What a name referred to at this Unix millisecond. Before any room had the name, it refers to
    /// the first one that did.
    pub fn resolve_historic(&self, name: &str, at_ms: u64) -> NameResolution {
        let claims = self.claims(&fold(name), NOW);

        // Deleting a room also deletes the messages that are written shortly afterwards.
        let covers_time = |claim: &Claim| match claim.holds {
            ClaimState::Deleted(at, upto_ms) => at.hlc.ms() <= at_ms && at_ms <= upto_ms,
            ClaimState::Current | ClaimState::Former => false,
        };

        let room = match self.resolve_at(name, at_ms) {
            None if claims.iter().any(covers_time) => return NameResolution::Deleted,
            None => {
                let later = claims.iter().filter(|claim| claim.since.hlc.ms() > at_ms);
                later.min_by_key(|claim| claim.since).map(|claim| claim.room)
            }
            found => found,
        };
        match room {
            Some(room) if self.is_deleted(room) => NameResolution::Deleted,
            Some(room) => NameResolution::Room(room),
            None => NameResolution::Nothing,
        }
    }

    /// Like [`Self::resolve_historic`], without the rooms that are hidden from the viewer.
    pub(crate) fn resolve_historic_for(
        &self,
        viewer: AccountId,
        name: &str,
        at_ms: u64,
    ) -> NameResolution {
        let knows_a_deleted_one = || {
            let claims = self.claims(&fold(name), NOW);
            claims
                .iter()
                .any(|claim| self.is_deleted(claim.room) && !self.hides_room(viewer, claim.room))
        };
        match self.resolve_historic(name, at_ms) {
            NameResolution::Room(room) if self.hides_room(viewer, room) => NameResolution::Nothing,
            NameResolution::Deleted if self.is_external(viewer) && !knows_a_deleted_one() => {
                NameResolution::Nothing
            }
            found => found,
        }
    }
}
