//! Protects the names of private rooms, so that a message meant for one never reaches somebody
//! else's room.
//!
//! Scripts keep using a name after its room was renamed or deleted. Two rules cover that:
//!
//! 1. Every name that a private room has or had is reserved. Only its members can give the name to
//!    another room, and only on purpose: sending to the name or joining it creates no room.
//! 2. Another room may get the name anyway: during a partition, on an older server, or before the
//!    room became private. The name is then ambiguous for everyone who has been in the private
//!    room, and their requests are refused.
//!
//! An ambiguous name is not redirected to the private room. Anyone can add a user to a group, so a
//! redirect would be another way to capture messages.

use chatty_protocol::features::room::policy::{Door, RoomRules};

use super::{Claim, ClaimState, NOW, room_suffix};
use crate::bugs::bug;
use crate::chat::registers;
use crate::chat::state::rules::name_subkey;
use crate::chat::state::{Refusal, ReplicatedState, bans};
use crate::store::register::Membership;
use crate::text;
use crate::types::id::{AccountId, RoomId};
use crate::types::strings::name::fold;
use crate::types::time::Key;
use crate::wire::session::ErrorReason;

/// The number at the end of a group conversation's name starts with this many secret digits. In
/// names that version 0.4.0 made, they are the whole number.
pub(crate) const SECRET_DIGITS: usize = 10;

/// How a room is about to get its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Naming {
    /// The user creates or renames a room.
    Explicit,
    /// The user joins or sends to a room that does not exist.
    Implicit,
}

/// The secret digits of the number at the end of a group conversation's name.
fn secret_number(name: &str) -> Option<u64> {
    let (_, digits) = name.rsplit_once('-')?;
    digits.get(..SECRET_DIGITS).unwrap_or(digits).parse().ok()
}

impl ReplicatedState {
    /// Refuses a name that is reserved by a private room.
    pub(crate) fn check_unreserved(
        &self,
        account: AccountId,
        name: &str,
        naming: Naming,
    ) -> Result<(), Refusal> {
        let private = self.private_claims(name);
        if private.is_empty() || bug!(PrivateNameFree) {
            return Ok(());
        }

        // The cluster's owner deletes an abandoned room in order to get its name back.
        let deleted = |room| self.author(registers::room_deletion(room)) == Some(account);
        let may_reuse = |claim: &Claim| self.is_insider(claim.room, account) || deleted(claim.room);
        if !private.iter().all(may_reuse) {
            let reason =
                text!("room-name-taken", "the name {name} is taken; choose another name", name);
            return Err((ErrorReason::NameTaken, reason));
        }
        if naming == Naming::Explicit {
            return Ok(());
        }

        let reason = text!(
            "room-name-was-private",
            "{name} was a private room; to reuse its name, create a room with `new` or `group`",
            name
        );
        Err((ErrorReason::NameTaken, reason))
    }

    /// Refuses a name that leads to `found` if the user may mean a private room instead.
    pub(crate) fn check_unambiguous(
        &self,
        account: AccountId,
        name: &str,
        found: RoomId,
        may_see: impl Fn(RoomId) -> bool,
    ) -> Result<(), Refusal> {
        let private = self.confusable_with(account, name, found).or_else(|| {
            self.conversation_numbered(account, name)
                .filter(|room| *room != found && !bug!(LostNameIsFree))
        });
        let Some(private) = private else { return Ok(()) };

        let mut reason = text!(
            "room-ambiguous",
            "{name} is ambiguous: a private room you have been in has or had that name",
            name
        );

        // Tell the user how to address each of the two rooms, if they may see it.
        for room in [private, found] {
            let is_visible = RoomRules::of(self, room).door == Door::Open || may_see(room);
            let Some(current) = self.name(room).filter(|_| is_visible) else { continue };
            let is_same = fold(current) == fold(name);
            let suffix = if is_same { format!("~{}", room_suffix(room)) } else { String::new() };
            let name = format!("{current}{suffix}");
            reason = if room == private {
                text!("room-ambiguous-private", "{reason}; use {name} for that room", reason, name)
            } else {
                text!(
                    "room-ambiguous-other",
                    "{reason}; use {name} for the other room",
                    reason,
                    name
                )
            };
        }
        Err((ErrorReason::NameTaken, reason))
    }

    /// The user's group conversation whose name ends with the same number as `name`. The two sides
    /// of a partition may have given it different names, of which only one is stored.
    fn conversation_numbered(&self, account: AccountId, name: &str) -> Option<RoomId> {
        let number = secret_number(name)?;
        let has_number = |room: &RoomId| self.name(*room).and_then(secret_number) == Some(number);
        self.memberships(account).filter(|room| room.is_conversation()).find(has_number)
    }

    /// The private room that the user may mean by a name that leads to `found`.
    fn confusable_with(&self, account: AccountId, name: &str, found: RoomId) -> Option<RoomId> {
        if !(self.shares_a_name(found) || name.contains('~')) || bug!(PrivateNameMisleads) {
            return None;
        }
        // A user who has joined `found` means that room. Being added to a group proves nothing,
        // because that needs no consent.
        if self.is_member(found, account) && !found.is_group() {
            return None;
        }

        let taken = self.claim(found, &fold(name), NOW)?;
        let renamed_by = self.author(registers::room_name(found, name_subkey(name)));
        let named_by = renamed_by.or_else(|| self.creator(found))?;
        let is_confusable = |private: &Claim| {
            let room = private.room;
            let has_been_in =
                self.membership(room, account).is_some() || self.is_insider(room, account);
            let was_handed_on = self.precedes(private, &taken) && self.is_insider(room, named_by);
            // A delayed message goes to the room that had the name when it was written.
            let is_delayed = self.precedes(&taken, private);
            room != found && has_been_in && !was_handed_on && !is_delayed
        };
        self.private_claims(name).into_iter().find(is_confusable).map(|claim| claim.room)
    }

    /// The private rooms, deleted ones included, that have or had this name. If the name ends in a
    /// `~` suffix, they include the room that the suffix identifies.
    fn private_claims(&self, name: &str) -> Vec<Claim> {
        let name = fold(name);
        let mut claims = self.claims(&name, NOW);
        if let Some((base, suffix)) = name.rsplit_once('~') {
            let marked = self.claims(base, NOW).into_iter();
            claims.extend(marked.filter(|claim| room_suffix(claim.room) == suffix));
        }
        claims.retain(|claim| RoomRules::of(self, claim.room).door == Door::Invited);
        claims
    }

    /// Whether a user is the founder or a member of a room, or was when it was deleted.
    fn is_insider(&self, room: RoomId, account: AccountId) -> bool {
        let has_joined = |(key, state): (Key, &Membership)| {
            *state == Membership::Joined && !bans::overrides_join(self, room, account, key)
        };
        self.is_unjoined_founder(room, account)
            || self.membership(room, account).is_some_and(has_joined)
    }

    /// Whether one room gave up a name before the next one got it.
    fn precedes(&self, first: &Claim, next: &Claim) -> bool {
        let mut names = self.names_of(first.room).into_iter().map(|(key, _)| key);
        let deleted = match first.holds {
            ClaimState::Deleted(at, _) => Some(at),
            ClaimState::Current | ClaimState::Former => None,
        };
        let renamed = names.find(|key| *key > first.since);
        renamed.or(deleted).is_some_and(|given_up| given_up < next.since)
    }
}
