//! Delays erasing in a room while a competing creation of it may have been made private.
//!
//! A retention cutoff acts on the disk, so it can't be void (`state/creations.rs`). A deletion or a
//! retention policy that may still become void therefore gets its cutoff later. The deleted room is
//! hidden in the meantime. This file also *settles* rooms, which erases their shadows.

use std::collections::BTreeSet;

use super::retention::write_cutoff;
use crate::chat::sessions::rooms::creations::append_without_author;
use crate::chat::{Chat, registers};
use crate::io::Severity;
use crate::node::Node;
use crate::store::register::RegisterKey;
use crate::types::id::{Origin, RoomId};
use crate::types::time::Now;

/// For how long after a room's creation its retention policy waits for servers that are away.
const RETENTION_DELAY_MAX_MS: u64 = 7 * 86_400_000;

impl Chat {
    /// The creation under which a register's effective value was written, if it is marked with one.
    fn creation_of_write(&self, room: RoomId, register: RegisterKey) -> Option<Origin> {
        self.state.creation_under(room, self.state.written_by(&register)?.event())
    }

    /// Whether a room is deleted, but its deletion may still become void.
    pub(super) fn is_deletion_provisional(&self, node: &Node, room: RoomId) -> bool {
        let creation = self.creation_of_write(room, registers::room_deletion(room).raw());
        creation.is_some_and(|creation| self.may_become_void(node, room, creation))
    }

    /// Whether a room's cutoff has to wait, because its deletion or its policy may become void.
    pub(super) fn must_delay_cutoff(&self, node: &mut Node, now: Now, room: RoomId) -> bool {
        if self.state.is_deleted(room) {
            return self.is_deletion_provisional(node, room);
        }

        let Some(creation) = self.creation_of_write(room, RegisterKey::Keep(room)) else {
            return false;
        };
        let created = self.state.written_by(&RegisterKey::Room(room));
        let created_ms = created.map_or(0, |created| created.hlc.ms());
        let age_ms = node.clock.client_time_ms(now).saturating_sub(created_ms);

        // A busy server often lacks a few events. That alone must not cost a whole periodic check.
        age_ms < RETENTION_DELAY_MAX_MS
            && !self.state.has_private_creation(room)
            && !self.is_known_everywhere(node, room, creation)
    }

    /// Writes the cutoffs of the deletions that can no longer become void. Returns whether any
    /// deletion still waits for its cutoff.
    pub(super) fn complete_deletions(&mut self, node: &mut Node, now: Now) -> bool {
        let mut is_any_waiting = false;
        for (room, cutoff_ms) in self.state.deletions_without_cutoff() {
            if self.is_deletion_provisional(node, room) || node.writable().is_err() {
                is_any_waiting = true;
            } else if let Err(error) = write_cutoff(node, now, room, cutoff_ms) {
                node.log(Severity::Error, error.into());
            }
        }
        is_any_waiting
    }

    /// Settles the rooms that have shadows and no longer need them.
    pub(super) fn settle_rooms(&self, node: &mut Node, now: Now) {
        let rooms: BTreeSet<RoomId> = self.state.rooms_with_shadows().collect();
        for room in rooms {
            self.settle_if_possible(node, now, room);
        }
    }

    /// Settles a room that has marks, if its deletion is final or none of its writes can be void.
    pub(super) fn settle_if_possible(&self, node: &mut Node, now: Now, room: RoomId) {
        let marks = self.state.creation_marks(room);
        if marks.is_empty() || self.state.is_settled(room) || node.writable().is_err() {
            return;
        }

        let can_settle = if self.state.is_deleted(room) {
            !self.is_deletion_provisional(node, room)
        } else {
            let stays_valid = |creation: Origin| {
                self.state.voided_by(room, creation).is_none()
                    && self.is_known_everywhere(node, room, creation)
            };
            !node.broadcast.is_behind_any_server()
                && marks.iter().all(|(_, mark)| stays_valid(mark.creation))
        };
        if can_settle {
            append_without_author(node, now, room, &registers::creation_settled(room).change(&()));
        }
    }
}
