//! Finds the writes that revoke access, from what each kind of register declares.

use std::ops::RangeInclusive;

use super::{RegisterKind, Revokes, kinds};
use crate::bugs::bug;
use crate::store::register::{Membership, Register, RegisterKey};
use crate::types::event::Merge;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;

/// A write that may have revoked access.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Revocation {
    /// It may stop a user from reading the register's room.
    RoomAccess(Key),
    /// It ends tokens.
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
    let member = |account: u128| RegisterKey::Member(room, AccountId::new(account));
    let revoking = kinds::ALL.iter().filter(|kind| revokes(kind) == Revokes::RoomAccess);
    revoking
        .map(move |kind| RegisterKey::all_of(kind.number, room))
        .chain([member(0)..=member(u128::MAX)])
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
