//! Recognises the register writes that take access away, such as a ban or a password change.
//!
//! Each kind of register declares in `kinds.rs` what its writes can revoke. Room membership is a
//! built-in register with no such declaration, so it is handled here.

use std::ops::RangeInclusive;

use super::{RegisterKind, Revokes, kinds};
use crate::bugs::bug;
use crate::store::register::{Membership, Register, RegisterKey};
use crate::types::event::Merge;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;

/// A write that may have revoked access, with the key of its event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Revocation {
    /// The write may stop a user from reading the register's room.
    RoomAccess(Key),
    /// The write invalidates tokens of an account.
    Tokens(Key),
}

impl Revocation {
    /// What the write of this value revoked, if anything.
    pub(crate) fn of(register: &RegisterKey, value: &Register) -> Option<Self> {
        match (register, value) {
            (_, Register::Member { key, state }) => {
                (*state != Membership::Joined).then_some(Self::RoomAccess(*key))
            }
            (RegisterKey::Feature(number, _, subject), Register::Feature { key, merge, .. }) => {
                match revokes(RegisterKind::of(*number)?) {
                    Revokes::Nothing => None,
                    Revokes::RoomAccess => Some(Self::RoomAccess(*key)),
                    Revokes::TokensIfSubject(revoking) => {
                        (*subject == revoking).then_some(Self::Tokens(*key))
                    }
                    Revokes::TokensIfFinal => {
                        (*merge == Merge::First).then_some(Self::Tokens(*key))
                    }
                }
            }
            // Messages name no other built-in register, and none can be added.
            _ => None,
        }
    }
}

/// The registers that can hold a [`Revocation::RoomAccess`] for a room.
pub(crate) fn room_access_registers(
    room: RoomId,
) -> impl Iterator<Item = RangeInclusive<RegisterKey>> {
    let first_member = RegisterKey::Member(room, AccountId::new(0));
    let last_member = RegisterKey::Member(room, AccountId::new(u128::MAX));
    let revoking = kinds::ALL.iter().filter(|kind| revokes(kind) == Revokes::RoomAccess);
    revoking
        .map(move |kind| RegisterKey::all_of(kind.number, room))
        .chain([first_member..=last_member])
}

/// What a kind declares, unless an injected bug hides it.
fn revokes(kind: &RegisterKind) -> Revokes {
    let is_hidden = match kind.number {
        kinds::ROOM_MODES | kinds::ROOM_MASKS => bug!(ModesUnnamed),
        kinds::DELETED_ACCOUNT | kinds::ERASED_ACCOUNT => bug!(DeletionUnnamed),
        kinds::ASSIGNMENT => bug!(AssignmentUnnamed),
        kinds::API_TOKEN => bug!(ApiRevocationUnnamed),
        _ => false,
    };
    if is_hidden { Revokes::Nothing } else { kind.revokes }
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
