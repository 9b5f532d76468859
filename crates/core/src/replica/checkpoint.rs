//! Lets the driver save the buffered read markers and positions, so that they survive a crash of
//! all servers.
//!
//! Those stay in memory for up to half an hour, because each one that is written to a log takes
//! space on every disk for ever. A *checkpoint* is a copy of the buffers for this server's disk
//! alone, which replaces the previous copy. It holds the same ephemeral events that the servers
//! send each other, and the next run merges them as if a peer had sent them. Merging never moves a
//! position back, so an outdated checkpoint does no harm.
//!
//! The encoding is a checksum, followed by the events.

use std::ops::Bound;
use std::time::Duration;

use super::Replica;
use crate::bugs::bug;
use crate::chat::history::positions::{self, POSITION_EVENT, PositionKey};
use crate::chat::history::read_markers::READ_EVENT;
use crate::chat::state::ReplicatedState;
use crate::types::id::{AccountId, RoomId, ServerId};
use crate::types::time::Now;
use crate::types::to_bytes;
use crate::wire::frame::RawEphemeral;

/// The most events that one step adds, so that it doesn't hold up the event loop.
const STEP_EVENTS: usize = 1000;
/// The shortest time between two checkpoints.
const PAUSE_MIN: Duration = Duration::from_secs(5);
/// Large checkpoints are made less often, so that on average they write no more than this.
const BYTES_PER_SECOND: u64 = 100_000;
/// Is part of the checksum, so that a checkpoint with another encoding is ignored.
const FORMAT: &[u8] = b"chatty checkpoint 1";

/// A copy of a server's buffered read markers and positions, which is made in steps.
#[derive(Debug)]
#[non_exhaustive]
pub struct Checkpoint {
    server: ServerId,
    /// The encoded events, one after the other.
    events: Vec<u8>,
    next: NextStep,
}

/// Where the next step of a checkpoint starts.
#[derive(Clone, Copy, Debug)]
enum NextStep {
    Markers(Bound<(AccountId, RoomId)>),
    Positions(Bound<PositionKey>),
    Done,
}

impl Checkpoint {
    /// The largest size of an encoded checkpoint. Positions that don't fit are left out.
    pub const BYTES_MAX: usize = 16 << 20;

    /// Whether [`Replica::extend_checkpoint`] has nothing more to add.
    pub const fn is_complete(&self) -> bool {
        matches!(self.next, NextStep::Done)
    }

    /// How long to wait before the next checkpoint is made.
    pub fn pause(&self) -> Duration {
        Duration::from_secs(self.events.len() as u64 / BYTES_PER_SECOND).max(PAUSE_MIN)
    }

    /// The bytes to store. There are none if nothing is buffered, and they are the same as last
    /// time if nothing has changed.
    pub fn encode(&self) -> Vec<u8> {
        if self.events.is_empty() {
            return Vec::new();
        }
        [checksum(self.server, &self.events).as_slice(), self.events.as_slice()].concat()
    }

    /// Adds the first [`STEP_EVENTS`] of these events. Returns the key of the last one, or `None`
    /// if there was none.
    fn add<K>(
        &mut self,
        state: &ReplicatedState,
        events: impl Iterator<Item = (K, RawEphemeral)>,
    ) -> Option<K> {
        let mut last_key = None;
        for (key, event) in events.take(STEP_EVENTS) {
            last_key = Some(key);

            let encoded = to_bytes(&event);
            let fits = blake3::OUT_LEN + self.events.len() + encoded.len() <= Self::BYTES_MAX;
            if fits && may_be_stored(state, &event) {
                self.events.extend(encoded);
            }
        }
        last_key
    }
}

/// The checksum covers the server's ID, so that a checkpoint of another disk is ignored too.
fn checksum(server: ServerId, events: &[u8]) -> [u8; blake3::OUT_LEN] {
    let mut hasher = blake3::Hasher::new();
    hasher.update(FORMAT);
    hasher.update(&server.to_bytes());
    hasher.update(events);
    *hasher.finalize().as_bytes()
}

/// Nothing about a deleted account, a deleted room or a visitor goes to disk.
fn may_be_stored(state: &ReplicatedState, event: &RawEphemeral) -> bool {
    // A visitor has no read markers, but can have positions.
    let is_of_visitor =
        event.number == POSITION_EVENT && !positions::has_stored_account(state, event.account);
    !is_of_visitor && !state.is_account_deleted(event.account) && !state.is_deleted(event.room)
}

impl Replica {
    /// Starts an empty checkpoint, for [`Self::extend_checkpoint`] to fill.
    pub fn start_checkpoint(&self) -> Checkpoint {
        Checkpoint {
            server: self.node.config.me.server,
            events: Vec::new(),
            next: NextStep::Markers(Bound::Unbounded),
        }
    }

    /// Adds the next few positions to a checkpoint. The replica may run between the steps.
    pub fn extend_checkpoint(&self, checkpoint: &mut Checkpoint) {
        let chat = &self.chat;
        let step = checkpoint.next;

        checkpoint.next = match step {
            NextStep::Markers(start) => {
                match checkpoint.add(&chat.state, chat.marks.events_from(start)) {
                    Some(last) => NextStep::Markers(Bound::Excluded(last)),
                    None => NextStep::Positions(Bound::Unbounded),
                }
            }
            NextStep::Positions(start) => {
                match checkpoint.add(&chat.state, chat.positions.events_from(start)) {
                    Some(last) => NextStep::Positions(Bound::Excluded(last)),
                    None => NextStep::Done,
                }
            }
            NextStep::Done => NextStep::Done,
        };
    }

    /// Makes a whole checkpoint at once, for a driver that has no event loop to hold up.
    pub fn checkpoint(&self) -> Checkpoint {
        let mut checkpoint = self.start_checkpoint();
        while !checkpoint.is_complete() {
            self.extend_checkpoint(&mut checkpoint);
        }
        checkpoint
    }

    /// Merges the encoded checkpoint of an earlier run. Call this before the first link is up, so
    /// that the peers get its positions too. Returns `false`, and does nothing, if the checkpoint
    /// is damaged or was made on another disk.
    pub fn restore_checkpoint(&mut self, now: Now, encoded: &[u8]) -> bool {
        if encoded.is_empty() || bug!(CheckpointIgnored) {
            return true;
        }

        let Self { node, chat } = self;
        let Some((stored_checksum, mut rest)) = encoded.split_first_chunk::<{ blake3::OUT_LEN }>()
        else {
            return false;
        };
        if *stored_checksum != checksum(node.config.me.server, rest) {
            return false;
        }

        let now = node.cluster_time(now);
        while let Ok((event, following)) = postcard::take_from_bytes::<RawEphemeral>(rest) {
            rest = following;
            match event.number {
                READ_EVENT => chat.on_remote_read(node, now, &event),
                POSITION_EVENT => {
                    positions::on_remote(chat, node, now, &event);
                }
                // This is a kind from a newer version.
                _ => {}
            }
        }
        true
    }
}
