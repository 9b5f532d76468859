//! Writes read markers, and handles those that reach the disk.
//!
//! A marker has two stored formats:
//! - A *change* to a register, which holds the account's whole read state in the room and replaces
//!   the previous one. See `state/read_state.rs`.
//! - A *legacy mark* (`Body::Mark`), which is merged with all earlier ones. It is used while a
//!   server of the first release, which can't read changes, may still reopen this disk.

use super::{MarkerKey, MarkerState, ReadState, WRITE_SOON, staggered_deadline, stored_read_state};
use crate::chat::state::ReplicatedState;
use crate::chat::{Chat, registers};
use crate::io::Severity;
use crate::node::Node;
use crate::types::event::{Body, Event, Mark};
use crate::types::id::Mid;
use crate::types::time::{Hlc, Now};

/// The ID of all marker events: "read" in ASCII. They are never retried by ID, so it contains no
/// time and is not indexed on disk.
const MARKER_MID: Mid = Mid::new(0x7265_6164);

/// Writes an event that adds `read` to what an account has read in a room. A failure is only
/// logged.
pub(super) fn write(
    node: &mut Node,
    now: Now,
    state: &ReplicatedState,
    marker: MarkerKey,
    read: &ReadState,
) {
    let (account, room) = marker;
    let identity = (room, account, MARKER_MID);
    let previous_change = state.winner(&registers::read_state(room, account).raw());
    let previous_time = previous_change.map_or_else(Hlc::default, |key| key.hlc);

    // A change must be stamped later than the one that it replaces. That is impossible if the
    // previous one came from a clock that is far ahead, but a legacy mark counts alongside it.
    let written = if node.uses_changes() && node.clock.is_within_skew(now, previous_time) {
        let mut merged = ReadState::of(state, room, account);
        merged.merge(read);
        merged.compact();
        let change = registers::read_state(room, account).change(&merged);
        node.append_change(now, previous_time, identity, &change)
    } else {
        node.append(now, Hlc::default(), identity, &Body::Mark(Mark { seen: read.to_vector() }))
    };
    if let Err(error) = written {
        node.log(Severity::Error, format!("could not save a read marker: {error}"));
    }
}

impl Chat {
    /// Returns the marker that an event changes, and the event's read state merged with the stored
    /// one. Returns `None` if the event is no such change. Call this before the event is applied,
    /// and pass the result to [`Self::recover_lost_read_state`] afterwards.
    pub(crate) fn merged_read_state(&self, event: &Event) -> Option<(MarkerKey, ReadState)> {
        let (account, read) = ReadState::from_event(event)?;
        let mut merged = ReadState::of(&self.state, event.room, account);
        merged.merge(&read);
        merged.compact();
        Some(((account, event.room), merged))
    }

    /// Handles a marker's change that was just applied, and buffers again what is in `merged` but
    /// no longer stored. Of two concurrent changes only one wins, but the loser may hold more, even
    /// days of reading during a partition.
    ///
    /// Every server with both changes detects this itself, in either order, so nothing needs to be
    /// broadcast.
    pub(crate) fn recover_lost_read_state(
        &mut self,
        node: &Node,
        now: Now,
        marker: MarkerKey,
        merged: ReadState,
    ) {
        self.mark_written(node, now, marker);

        let lost = merged.difference(&stored_read_state(&self.state, marker));
        if !lost.is_empty() {
            let write_at = staggered_deadline(node, now, WRITE_SOON);
            // `Received` says that this server has not broadcast it.
            self.marks.hold(marker, &lost, MarkerState::Received, write_at);
        }
    }

    /// Handles a marker from any server that has reached this disk: drops the stored part from the
    /// buffer, and has the account's clients updated.
    pub(crate) fn mark_written(&mut self, node: &Node, now: Now, marker: MarkerKey) {
        let (account, room) = marker;
        let next_write_at = self.marks.write_at(node, now);
        self.marks.written(&self.state, marker, next_write_at);
        self.changed_for(now, account, room);
    }
}
