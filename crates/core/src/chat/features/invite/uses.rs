//! An in-memory index of who has used each invitation. Handlers ask it whether an invitation has
//! reached its limit of users.
//!
//! Each use is stored in a register of the kind `USED`. The index is built from those registers
//! when the server starts. After that, a use is added when this server writes it, or when another
//! server's write arrives.

use std::collections::{BTreeMap, BTreeSet};

use crate::chat::features::invite;
use crate::chat::registers;
use crate::chat::state::ReplicatedState;
use crate::types::id::{AccountId, RoomId};

/// The accounts that have used each invitation, by the invitation's ID. A use counts as soon as
/// this server writes it, even before it is on disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct InvitationUses(BTreeMap<u128, BTreeSet<AccountId>>);

impl InvitationUses {
    /// Builds the index from the registers.
    pub(crate) fn of(state: &ReplicatedState) -> Self {
        let mut index = Self::default();
        for (subkey, _value, account) in state.features(registers::USED, RoomId::cluster()) {
            index.record(invite::invitation_of_use(subkey, account), account);
        }
        index
    }

    /// Records that an account has used an invitation. Recording the same use again has no effect.
    pub(crate) fn record(&mut self, invitation: u128, account: AccountId) {
        self.0.entry(invitation).or_default().insert(account);
    }

    /// How many accounts have used an invitation.
    pub(crate) fn uses(&self, invitation: u128) -> usize {
        self.0.get(&invitation).map_or(0, BTreeSet::len)
    }

    pub(crate) fn has_used(&self, invitation: u128, account: AccountId) -> bool {
        self.0.get(&invitation).is_some_and(|accounts| accounts.contains(&account))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::register::{Register, RegisterKey};
    use crate::types::event::Merge;
    use crate::types::time::Key;

    #[test]
    fn uses_are_rebuilt_after_restart() {
        let mut state = ReplicatedState::default();
        let mut recorded = InvitationUses::default();
        for (invitation, account) in [(5, 16), (5, 32), (6, 16)] {
            let by = AccountId::new(account);
            let used = Register::Feature { key: Key::MIN, merge: Merge::First, value: vec![], by };
            let subkey = registers::invitation_use(invitation, by).key.about;
            let register = RegisterKey::Feature(registers::USED, RoomId::cluster(), subkey);
            state.write_for_tests(register, used);
            recorded.record(invitation, by);
        }
        assert_eq!(InvitationUses::of(&state), recorded);
        assert_eq!([5, 6, 7].map(|invitation| recorded.uses(invitation)), [2, 1, 0]);
        assert!(
            recorded.has_used(5, AccountId::new(32)) && !recorded.has_used(6, AccountId::new(32))
        );
    }
}
