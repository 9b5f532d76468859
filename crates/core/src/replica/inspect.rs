//! Methods used only by simulations: appending arbitrary events and inspecting state.

use super::Replica;
use crate::chat::state::ReplicatedState;
use crate::node::broadcast::BroadcastStats;
use crate::types::event::Change;
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::time::{Hlc, Key, Now};

impl Replica {
    /// A reading of the host's clocks, corrected for their drift.
    pub fn corrected_clock(&self, host: Now) -> Now {
        self.node.corrected_clock(host)
    }

    /// Appends an event of any kind, even one that no server knows.
    ///
    /// # Errors
    /// The body is longer than other servers accept. Nothing is appended.
    pub fn append_kind(
        &mut self,
        now: Now,
        seen: Hlc,
        about: (RoomId, AccountId, Mid),
        payload: (u16, Vec<u8>),
    ) -> Result<Key, String> {
        self.node.append_kind(now, seen, about, payload).map_err(String::from)
    }

    /// Appends a feature's change.
    ///
    /// # Errors
    /// A configured server does not support the feature or was never seen, or the change is too
    /// long. Nothing is appended.
    pub fn append_change(
        &mut self,
        now: Now,
        seen: Hlc,
        about: (RoomId, AccountId, Mid),
        change: &Change,
    ) -> Result<Key, String> {
        self.node.append_change(now, seen, about, change).map_err(String::from)
    }

    /// The rooms, accounts and settings on this server's disk.
    pub const fn replicated_state(&self) -> &ReplicatedState {
        &self.chat.state
    }

    #[doc(hidden)]
    pub const fn rooms(&self) -> &ReplicatedState {
        self.replicated_state()
    }

    /// How many names were granted provisionally, without a response from every peer.
    pub const fn provisional_names(&self) -> u64 {
        self.node.settled_provisionally()
    }

    /// The broadcast counters so far.
    pub const fn counts(&self) -> BroadcastStats {
        self.node.broadcast.counts()
    }
}
