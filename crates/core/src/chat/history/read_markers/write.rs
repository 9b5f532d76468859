//! Persists read markers.
//!
//! A marker is written as a change that replaces the previous one: see `read_state.rs`. While a
//! first-release server may still reopen this disk, it is written as a legacy mark instead.

use super::{MarkerKey, MarkerState, ReadState, WRITE_SOON, staggered_deadline};
use crate::chat::state::ReplicatedState;
use crate::chat::{Chat, registers};
use crate::io::Severity;
use crate::node::Node;
use crate::types::event::{Body, Event, Mark};
use crate::types::id::Mid;
use crate::types::time::{Hlc, Now};

/// The ID shared by all markers. They are never retried by ID, so it contains no time and is not
/// indexed on disk.
const MARKER_MID: Mid = Mid::new(0x7265_6164);

/// Writes an account's read position in a room.
pub(super) fn write(
    node: &mut Node,
    now: Now,
    state: &ReplicatedState,
    marker: MarkerKey,
    read: &ReadState,
) {
    let (account, room) = marker;
    let about = (room, account, MARKER_MID);
    let before = state.winner(&registers::read_state(room, account).raw());
    let before = before.map_or_else(Hlc::default, |key| key.hlc);

    // A change cannot replace one from a clock that is far ahead, but a legacy mark counts
    // alongside it.
    let written = if node.uses_changes() && node.clock.is_within_skew(now, before) {
        let mut all = ReadState::of(state, room, account);
        all.merge(read);
        all.compact();
        node.append_change(now, before, about, &registers::read_state(room, account).change(&all))
    } else {
        node.append(now, Hlc::default(), about, &Body::Mark(Mark { seen: read.to_vector() }))
    };
    if let Err(error) = written {
        node.log(Severity::Error, format!("could not save a read marker: {error}"));
    }
}

impl Chat {
    /// If an event is a read marker, returns it merged with the stored state from before the event
    /// is applied.
    pub(crate) fn merged_read_state(&self, event: &Event) -> Option<(MarkerKey, ReadState)> {
        let (account, read) = ReadState::from_event(event)?;
        let mut all = ReadState::of(&self.state, event.room, account);
        all.merge(&read);
        all.compact();
        Some(((account, event.room), all))
    }

    /// Of two concurrent read-state changes only one wins, but the loser may hold more, even days
    /// of reading during a partition. That difference is buffered and written again soon.
    ///
    /// Every server with both changes detects this itself, in either order, so nothing needs to be
    /// broadcast.
    pub(crate) fn recover_lost_read_state(
        &mut self,
        node: &Node,
        now: Now,
        marker: MarkerKey,
        all: ReadState,
    ) {
        self.mark_written(node, now, marker);
        let lost = all.difference(&ReadState::with_legacy_marks(&self.state, marker.1, marker.0));
        if !lost.is_empty() {
            self.marks.hold(
                marker,
                &lost,
                MarkerState::Received,
                staggered_deadline(node, now, WRITE_SOON),
            );
        }
    }

    /// Handles a marker that has reached the disk.
    pub(crate) fn mark_written(&mut self, node: &Node, now: Now, marker: MarkerKey) {
        let at = self.marks.write_at(node, now);
        self.marks.written(&self.state, marker, at);
        self.changed_for(now, marker.0, marker.1);
    }
}
