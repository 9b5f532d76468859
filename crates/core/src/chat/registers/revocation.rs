//! Recognises the register writes that take access away, such as a ban or a password change.
//!
//! A server must not show a message to a user whose access had already ended. So a message lists
//! such writes, and a server that lacks one withholds the message
//! (`sessions/delivery/withheld.rs`). Clients also take them along as restrictions.
//!
//! There are two sorts of register. Those of features are declared in `kinds.rs`, where each kind
//! says what its writes can revoke. *Built-in* registers have no such declaration. Of those, only
//! room membership can revoke access, and its rule is in this file.

use std::ops::RangeInclusive;

use super::{RegisterKind, Revokes, kinds};
use crate::bugs::bug;
use crate::store::register::{Membership, Register, RegisterKey};
use crate::types::event::Merge;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;

/// A write that may have revoked access. The [`Key`] identifies the event that made the write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Revocation {
    /// The write may stop a user from reading the register's room.
    RoomAccess(Key),
    /// The write invalidates tokens of an account.
    Tokens(Key),
}

impl Revocation {
    /// Classifies the write that stored `value` in `register`. Returns `None` if the write revokes
    /// nothing, or if this server does not know the kind of register.
    pub(crate) fn of(register: &RegisterKey, value: &Register) -> Option<Self> {
        match (register, value) {
            (_, Register::Member { key, state }) => {
                (*state != Membership::Joined).then_some(Self::RoomAccess(*key))
            }
            (RegisterKey::Feature(number, _, subject), Register::Feature { key, merge, .. }) => {
                let kind = RegisterKind::of(*number)?;
                match revoked_by(kind) {
                    Revokes::Nothing => None,
                    Revokes::RoomAccess => Some(Self::RoomAccess(*key)),
                    // Only one register of such a kind ends tokens: for example, an account's
                    // password does, but its name doesn't.
                    Revokes::TokensIfSubject(revoking_subject) => {
                        (*subject == revoking_subject).then_some(Self::Tokens(*key))
                    }
                    // A device or an API token is revoked with `Merge::First`, so that no later
                    // write can restore it. Its other writes use `Merge::Last`.
                    Revokes::TokensIfFinal => {
                        (*merge == Merge::First).then_some(Self::Tokens(*key))
                    }
                }
            }
            // No other built-in register counts as a revocation, and there will be no new ones.
            _ => None,
        }
    }
}

/// The key ranges of all registers that can hold a [`Revocation::RoomAccess`] for a room: one range
/// for each kind that declares it, and one for the memberships of all accounts.
pub(crate) fn room_access_registers(
    room: RoomId,
) -> impl Iterator<Item = RangeInclusive<RegisterKey>> {
    let first_member = RegisterKey::Member(room, AccountId::new(0));
    let last_member = RegisterKey::Member(room, AccountId::new(u128::MAX));
    kinds::ALL
        .iter()
        .filter(|kind| revoked_by(kind) == Revokes::RoomAccess)
        .map(move |kind| RegisterKey::all_of(kind.number, room))
        .chain([first_member..=last_member])
}

/// What the writes of a kind can revoke. This is what the kind declares, unless a seeded bug hides
/// the declaration.
fn revoked_by(kind: &RegisterKind) -> Revokes {
    let is_hidden_by_bug = match kind.number {
        kinds::ROOM_MODES | kinds::ROOM_MASKS => bug!(ModesUnnamed),
        kinds::DELETED_ACCOUNT | kinds::ERASED_ACCOUNT => bug!(DeletionUnnamed),
        kinds::ASSIGNMENT => bug!(AssignmentUnnamed),
        kinds::API_TOKEN => bug!(ApiRevocationUnnamed),
        _ => false,
    };
    if is_hidden_by_bug { Revokes::Nothing } else { kind.revokes }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::accounts::{DeviceAccess, NAME, PASSWORD};

    #[test]
    fn only_revoking_writes_end_tokens() {
        for (kind, subject, merge, ends_tokens) in [
            (kinds::ACCOUNT, PASSWORD, Merge::Last, true),
            (kinds::ACCOUNT, NAME, Merge::First, false),
            (kinds::DEVICE, 7, DeviceAccess::TakenBack.merge(), true),
            (kinds::DEVICE, 7, DeviceAccess::Open.merge(), false),
            (kinds::API_TOKEN, 7, Merge::First, true),
            (kinds::API_TOKEN, 7, Merge::Last, false),
            (kinds::FUTURE_FEATURE, 7, Merge::First, false),
        ] {
            let register = RegisterKey::Feature(kind, RoomId::new(1), subject);
            let value = Register::Feature {
                key: Key::MIN,
                merge,
                value: Vec::new(),
                by: AccountId::new(1),
            };
            let expected = ends_tokens.then_some(Revocation::Tokens(Key::MIN));
            assert_eq!(Revocation::of(&register, &value), expected, "{register:?} {merge:?}");
        }
    }
}
