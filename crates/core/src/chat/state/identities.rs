//! Reads what imported identities have besides their rooms: contact details, profiles and personal
//! invitations.
//!
//! An *identity* is the placeholder account of a user of another chat. Once it is assigned to an
//! account here, that account *holds* it. A *personal invitation* is a link that gives one identity
//! to the user who accepts it. `imported.rs` has the assignments and the rooms.

use std::iter::once;

use chatty_protocol::features::admin::identities::IdentityContact;

use super::ReplicatedState;
use crate::chat::registers;
use crate::chat::registers::TypedKey;
use crate::types::id::AccountId;
use crate::types::time::Key;

impl ReplicatedState {
    /// An identity's contact details. They are empty if none were imported.
    pub fn identity_contact(&self, identity: AccountId) -> IdentityContact {
        self.get(registers::identity_contact(identity)).unwrap_or_default()
    }

    /// Whether a user can take over an identity. Nobody must hold it, and in the other chat it must
    /// have been a person whose account was not deactivated.
    pub(crate) fn is_identity_claimable(&self, identity: AccountId) -> bool {
        self.identity(identity).is_some_and(|profile| !profile.is_bot)
            && self.identity_holder(identity).is_none()
            && !self.identity_contact(identity).is_deactivated
    }

    /// Whether an identity was a guest or an external member in the chat that it came from.
    pub(crate) fn was_guest(&self, identity: AccountId) -> bool {
        // The import marks such an identity, so that its invitations create external members.
        self.has(registers::admits_external(identity.bits()))
    }

    /// Whether at least one identity has this email address, and all that have it were guests.
    pub(crate) fn is_address_of_guest(&self, address: &str) -> bool {
        let has_address = |identity: &AccountId| {
            !address.is_empty()
                && self.identity_contact(*identity).email.eq_ignore_ascii_case(address)
        };
        let mut identities =
            self.identities_after(AccountId::new(0)).filter(has_address).peekable();
        identities.peek().is_some() && identities.all(|identity| self.was_guest(identity))
    }

    /// The event that last assigned or unassigned an identity.
    pub(crate) fn last_assignment(&self, identity: AccountId) -> Option<Key> {
        self.winner(&registers::assignment(identity).raw())
    }

    /// The IDs of all personal invitations that were created for an identity.
    pub(crate) fn invitations_for(&self, identity: AccountId) -> impl Iterator<Item = u128> {
        let of_identity = (identity, 0)..=(identity, u128::MAX);
        self.identities.invitations.range(of_identity).map(|(_, invitation_id)| *invitation_id)
    }

    /// The account or identity whose register supplies one part of an account's profile, or `None`
    /// if none of them has set that part. `register` gives the key of that part for a user.
    ///
    /// A part that the account has never set is read from its identities. It is not copied, so
    /// correcting a wrong assignment also removes the name and the photo.
    pub(crate) fn profile_source<V>(
        &self,
        account: AccountId,
        register: impl Fn(AccountId) -> TypedKey<V>,
    ) -> Option<AccountId> {
        let can_inherit_from = |identity: &AccountId| {
            !self.is_account_deleted(account)
                && self.identity(*identity).is_some_and(|profile| !profile.is_bot)
        };
        let mut sources = once(account).chain(self.identities_of(account).filter(can_inherit_from));
        sources.find(|source| self.has(register(*source)))
    }
}
