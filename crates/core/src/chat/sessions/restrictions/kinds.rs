//! Decides which register writes are restrictions, and which of those a client can take to another server.

use chatty_protocol::features::account::settings::{Setting, Switch};
use chatty_protocol::features::admin::suspend::Term;
use chatty_protocol::features::durability::Dependents;

use crate::chat::access::is_restricted;
use crate::chat::registers;
use crate::chat::registers::revocation::Revocation;
use crate::chat::state::ReplicatedState;
use crate::store::register::{Membership, Register, RegisterKey};
use crate::types::event::{Merge, Rank};
use crate::types::id::{AccountId, RoomId};

/// A write that takes something away from a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct RestrictionKind {
    /// The messages that would reach someone whom it excludes, at a server that lacks it.
    pub(super) dependents: Dependents,
    /// Whether it only restricts. Anything else, such as a new password or a room's settings, may also grant something
    /// that relies on other unreplicated changes.
    pub(super) can_be_resent: bool,
    /// Whether it only concerns the messages of its own account. One user's new password can't be resent, and must not
    /// keep all others at a cut-off server.
    pub(super) is_personal: bool,
}

impl RestrictionKind {
    /// Classifies a write that has been applied to `rooms`.
    pub(super) fn of(
        state: &ReplicatedState,
        register: &RegisterKey,
        value: &Register,
    ) -> Option<Self> {
        let dependents = dependents(state, register, value);
        match direction(register, value) {
            Direction::Restricts => {
                Some(Self { dependents, can_be_resent: true, is_personal: false })
            }
            Direction::Unknown if dependents != Dependents::None => {
                let is_personal =
                    matches!(Revocation::of(register, value), Some(Revocation::Tokens(_)));
                Some(Self { dependents, can_be_resent: false, is_personal })
            }
            Direction::Unknown | Direction::Harmless => None,
        }
    }
}

enum Direction {
    Restricts,
    /// Losing the write shows nothing to anyone whom another user has excluded. That is so for a lift, or a user's own leaving.
    Harmless,
    Unknown,
}

fn direction(register: &RegisterKey, value: &Register) -> Direction {
    let restricts = match (register, value) {
        (_, Register::Member { state, .. }) => matches!(state, Membership::Kicked { .. }),
        (_, Register::Role { rank, .. }) => *rank == Rank::Member,
        (RegisterKey::Feature(kind, room, subject), Register::Feature { merge, value, .. }) => {
            let user = AccountId::new(*subject);
            match *kind {
                registers::BANS => {
                    registers::ban(*room, user).decode(value).is_some_and(|(ban, _)| ban.is_some())
                }
                registers::QUIET => registers::read_only(*room, user)
                    .decode(value)
                    .is_some_and(|(switch, _)| switch == Switch::On),
                registers::SUSPENDED => registers::suspension(user)
                    .decode(value)
                    .is_some_and(|(term, ..)| term != Term::Over),
                // The only setting that restricts someone is a block.
                registers::SETTINGS => matches!(
                    registers::setting(user, *subject).decode(value),
                    Some((Setting::Ignored(_), Switch::On))
                ),
                // A revocation is the only final value of these.
                registers::DEVICE | registers::API_TOKEN => *merge == Merge::First,
                registers::REVOKED | registers::REVOKED_BEFORE | registers::WEBHOOK_REVOKED => true,
                _ => return Direction::Unknown,
            }
        }
        _ => false,
    };
    if restricts { Direction::Restricts } else { Direction::Harmless }
}

fn dependents(state: &ReplicatedState, register: &RegisterKey, value: &Register) -> Dependents {
    let (RegisterKey::Member(room, _) | RegisterKey::Feature(_, room, _)) = register else {
        return Dependents::None;
    };
    match Revocation::of(register, value) {
        Some(Revocation::Tokens(_)) => Dependents::All,
        Some(Revocation::RoomAccess(_)) if *room == RoomId::cluster() => Dependents::All,
        Some(Revocation::RoomAccess(_)) if is_restricted(state, *room) => Dependents::Room(*room),
        Some(Revocation::RoomAccess(_)) | None => Dependents::None,
    }
}
