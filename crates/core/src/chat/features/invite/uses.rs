//! An index over the registers of who has used each invitation. New uses are checked against it for
//! the limit.

use std::collections::{BTreeMap, BTreeSet};

use crate::chat::features::invite;
use crate::chat::registers;
use crate::chat::state::ReplicatedState;
use crate::types::id::{AccountId, RoomId};

/// The users of each invitation. A use counts as soon as this server writes it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct InvitationUses(BTreeMap<u128, BTreeSet<AccountId>>);

impl InvitationUses {
    /// Builds the index from the registers.
    pub(crate) fn of(state: &ReplicatedState) -> Self {
        let mut invitations = Self::default();
        for (about, _, by) in state.features(registers::USED, RoomId::cluster()) {
            invitations.record(invite::invitation_of_use(about, by), by);
        }
        invitations
    }

    /// Records a use.
    pub(crate) fn record(&mut self, invitation: u128, account: AccountId) {
        self.0.entry(invitation).or_default().insert(account);
    }

    /// How many people have used it.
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
        let mut noted = InvitationUses::default();
        for (invitation, account) in [(5, 16), (5, 32), (6, 16)] {
            let by = AccountId::new(account);
            let used = Register::Feature { key: Key::MIN, merge: Merge::First, value: vec![], by };
            let about = registers::invitation_use(invitation, by).key.about;
            let name = RegisterKey::Feature(registers::USED, RoomId::cluster(), about);
            state.write_for_tests(name, used);
            noted.record(invitation, by);
        }
        assert_eq!(InvitationUses::of(&state), noted);
        assert_eq!([5, 6, 7].map(|invitation| noted.uses(invitation)), [2, 1, 0]);
        assert!(noted.has_used(5, AccountId::new(32)) && !noted.has_used(6, AccountId::new(32)));
    }
}
