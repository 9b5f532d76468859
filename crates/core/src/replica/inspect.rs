//! Methods that only tests and simulations use, to append arbitrary events and to inspect a
//! server's state. The appending methods bypass the chat's rules.

use super::Replica;
use crate::chat::state::ReplicatedState;
use crate::node::broadcast::BroadcastStats;
use crate::types::event::Change;
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::time::{Hlc, Key, Now};

impl Replica {
    /// Corrects a reading of the host's clocks for their drift.
    pub fn corrected_clock(&self, host: Now) -> Now {
        self.node.corrected_clock(host)
    }

    /// Appends an event of any kind to this server's log, even a kind that no server knows, and
    /// returns its key.
    ///
    /// The event's timestamp is later than `seen`. `identity` is its room, author and ID. `payload`
    /// is the number of its kind and its encoded body.
    ///
    /// # Errors
    /// The body is longer than other servers accept. Nothing is appended.
    pub fn append_kind(
        &mut self,
        now: Now,
        seen: Hlc,
        identity: (RoomId, AccountId, Mid),
        payload: (u16, Vec<u8>),
    ) -> Result<Key, String> {
        self.node.append_kind(now, seen, identity, payload).map_err(String::from)
    }

    /// Appends an event that writes a feature's register, and returns its key. `seen` and
    /// `identity` are as for [`Self::append_kind`].
    ///
    /// # Errors
    /// A configured server does not support the feature or was never seen, or the change is too
    /// long. Nothing is appended.
    pub fn append_change(
        &mut self,
        now: Now,
        seen: Hlc,
        identity: (RoomId, AccountId, Mid),
        change: &Change,
    ) -> Result<Key, String> {
        self.node.append_change(now, seen, identity, change).map_err(String::from)
    }

    /// The rooms, accounts and settings on this server's disk.
    pub const fn replicated_state(&self) -> &ReplicatedState {
        &self.chat.state
    }

    /// An alias of [`Self::replicated_state`].
    #[doc(hidden)]
    pub const fn rooms(&self) -> &ReplicatedState {
        self.replicated_state()
    }

    /// How many names this server has granted provisionally, which means before every peer had
    /// responded. Another server may have granted such a name too.
    pub const fn provisional_names(&self) -> u64 {
        self.node.settled_provisionally()
    }

    /// The counters of this server's broadcast layer.
    pub const fn counts(&self) -> BroadcastStats {
        self.node.broadcast.counts()
    }
}
