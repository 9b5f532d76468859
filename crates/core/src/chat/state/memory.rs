//! Estimates how much memory the replicated state takes, so that a server can warn its operator
//! before the state outgrows the memory budget.

use super::ReplicatedState;

/// The resident memory for one entry, including its share of the indexes. Most entries of a large
/// chat are memberships and read markers. `scripts/bench size` compares the estimate with the
/// memory of real servers.
const BYTES_PER_ENTRY: u64 = 600;

impl ReplicatedState {
    /// Roughly how many bytes of memory this state takes. This does not scan anything.
    pub(crate) fn estimated_bytes(&self) -> u64 {
        // Up to a thousand imported memberships share a register, but each is indexed by itself.
        let entries = self.registers.len() + self.imported_membership_count();
        entries as u64 * BYTES_PER_ENTRY
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::register::{Membership, Register, RegisterKey};
    use crate::types::id::{AccountId, RoomId};
    use crate::types::time::Key;

    #[test]
    fn estimate_counts_joined_left_and_imported_memberships() {
        let room = RoomId::new(7);
        let mut state = ReplicatedState::default();
        for (account, membership) in [(1, Membership::Joined), (2, Membership::Left)] {
            let register = RegisterKey::Member(room, AccountId::new(account));
            state.write(register, Register::Member { key: Key::MIN, state: membership });
        }
        assert_eq!(state.estimated_bytes(), 2 * BYTES_PER_ENTRY);

        let identities = ["ann", "bob", "cid"].map(|id| AccountId::imported("slack", id));
        state.on_members_imported(room, Key::MIN, identities.to_vec());
        assert_eq!(state.estimated_bytes(), 5 * BYTES_PER_ENTRY);
    }
}
