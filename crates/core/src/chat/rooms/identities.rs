//! What imported identities have besides their rooms: contact details, profiles and invitations.

use std::iter::once;

use chatty_protocol::features::admin::identities::IdentityContact;

use super::{Rooms, rules};
use crate::chat::register_kinds::{ASSIGNMENT, IDENTITY_CONTACT};
use crate::store::register::RegisterKey;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;

impl Rooms {
    /// An identity's contact details.
    pub fn identity_contact(&self, identity: AccountId) -> IdentityContact {
        let stored = self.feature(IDENTITY_CONTACT, RoomId::own(identity), 0);
        stored.and_then(|(value, _)| rules::read(value)).unwrap_or_default()
    }

    /// Whether an identity is an active person's, and nobody holds it.
    pub(crate) fn is_identity_claimable(&self, identity: AccountId) -> bool {
        self.identity(identity).is_some_and(|profile| !profile.is_bot)
            && self.identity_holder(identity).is_none()
            && !self.identity_contact(identity).is_deactivated
    }

    /// The event that last assigned or unassigned an identity.
    pub(crate) fn last_assignment(&self, identity: AccountId) -> Option<Key> {
        self.winner(&RegisterKey::Feature(ASSIGNMENT, RoomId::cluster(), identity.bits()))
    }

    /// The IDs of all personal invitations that were created for an identity.
    pub(crate) fn invitations_for(&self, identity: AccountId) -> impl Iterator<Item = u128> {
        self.identities.invitations.range((identity, 0)..=(identity, u128::MAX)).map(|(_, id)| *id)
    }

    /// A register of a profile, and whose it is. What an account has never set comes from its identities, so that
    /// correcting a wrong assignment also takes back the name and the photo.
    pub(crate) fn profile_register(
        &self,
        kind: u16,
        account: AccountId,
        about: u128,
    ) -> Option<(&[u8], AccountId)> {
        let is_inherited = |identity: &AccountId| {
            !self.is_account_deleted(account)
                && self.identity(*identity).is_some_and(|profile| !profile.is_bot)
        };
        let mut sources = once(account).chain(self.identities_of(account).filter(is_inherited));
        sources.find_map(|source| Some((self.feature(kind, RoomId::own(source), about)?.0, source)))
    }
}
