//! Checkpoints, which let a message depend on more access changes than it has space to name.
//!
//! An *access change* is an event that may end someone's access, such as a ban. A message names
//! those that some server may lack, and a server shows it only once it has them all
//! (`withheld.rs`). Naming an event also names the earlier ones in its log, so the list has about
//! one event per log. But while a server is away, each restart of another can add a log to the
//! list, and a message can name only [`ACCESS_MAX`] events.
//!
//! A longer list is therefore written to a register, the *checkpoint*, and messages name the
//! checkpoint's event instead. A checkpoint can name an earlier checkpoint. It is *complete* on a
//! server that has everything that it names, directly or through other checkpoints. Only then does
//! it count as present there.

use std::collections::BTreeMap;

use crate::chat::registers;
use crate::chat::registers::CHECKPOINT;
use crate::node::{Node, Unwritable};
use crate::store::LoadedState;
use crate::store::register::{Register, RegisterKey};
use crate::types::event::ACCESS_MAX;
use crate::types::id::{AccountId, EventId, Mid, RoomId};
use crate::types::time::{Hlc, Now};
use crate::types::vector::Vector;

/// The maximum number of events that one checkpoint names, so that it fits in an event itself.
const EVENTS_MAX: usize = 400;

/// What this server knows about checkpoints.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Checkpoints {
    /// The checkpoints on this disk that are not known to be complete, with the events they name.
    incomplete: BTreeMap<EventId, Vec<EventId>>,
    /// The checkpoint that this server's messages name when their lists are too long.
    current: Option<CurrentCheckpoint>,
}

/// A checkpoint that new messages can name.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct CurrentCheckpoint {
    /// The event that wrote the checkpoint.
    event: EventId,
    /// All events that the checkpoint stands for, including those of the checkpoints that it names.
    covered: Vector,
}

impl Checkpoints {
    /// Builds the state from the stored checkpoints. The newest complete one becomes the current
    /// one, so that a restart doesn't write its contents again.
    pub(crate) fn load(loaded: &LoadedState) -> Self {
        let mut checkpoints = Self::default();
        for (register, value) in &loaded.registers {
            checkpoints.note(register, value);
        }

        // Until `resolve` removes the complete ones, `incomplete` holds every checkpoint.
        let all = checkpoints.incomplete.clone();
        let durable = Vector::from_iter(loaded.logs.iter().map(|log| (log.log, log.upto)));
        checkpoints.resolve(|event| durable.covers(event));

        let newest_complete =
            all.keys().copied().rfind(|checkpoint| !checkpoints.is_incomplete(*checkpoint));
        if let Some(event) = newest_complete {
            checkpoints.current =
                Some(CurrentCheckpoint { event, covered: covered_by(event, all) });
        }
        checkpoints
    }

    /// Records a register's write that has reached the disk, if it is a checkpoint. The checkpoint
    /// counts as incomplete until [`Self::resolve`] finds otherwise.
    pub(crate) fn note(&mut self, register: &RegisterKey, value: &Register) {
        let RegisterKey::Feature(CHECKPOINT, _, checkpoint_id) = register else { return };
        let Register::Feature { key, value: encoded, .. } = value else { return };

        let named = registers::checkpoint(Mid::new(*checkpoint_id)).decode(encoded);
        self.incomplete.insert(key.event(), named.unwrap_or_default());
    }

    /// Removes the checkpoints that have become complete from the incomplete ones.
    pub(crate) fn resolve(&mut self, is_on_disk: impl Fn(EventId) -> bool) {
        // One checkpoint can complete another that names it, so search again after each removal.
        while let Some(checkpoint) = self.find_complete(&is_on_disk) {
            self.incomplete.remove(&checkpoint);
        }
    }

    /// Finds a checkpoint that is listed as incomplete, although everything that it names is
    /// present.
    fn find_complete(&self, is_on_disk: &impl Fn(EventId) -> bool) -> Option<EventId> {
        let is_present = |event: EventId| is_on_disk(event) && !self.is_incomplete(event);
        for (checkpoint, named) in &self.incomplete {
            if named.iter().all(|event| is_present(*event)) {
                return Some(*checkpoint);
            }
        }
        None
    }

    /// Whether an event is a checkpoint that is on this disk, but is not complete.
    pub(crate) fn is_incomplete(&self, event: EventId) -> bool {
        self.incomplete.contains_key(&event)
    }

    /// Shortens a list of access changes to at most [`ACCESS_MAX`] events that imply all of it, and
    /// writes checkpoints as needed. If no checkpoint can be written, for example because a server
    /// is older than 0.3.0, the end of the list is dropped.
    pub(crate) fn shorten(
        &mut self,
        node: &mut Node,
        now: Now,
        mut events: Vec<EventId>,
    ) -> Vec<EventId> {
        while events.len() > ACCESS_MAX && !crate::bugs::bug!(AccessTruncated) {
            // Replace what the current checkpoint stands for with that checkpoint.
            let mut covered = Vector::new();
            if let Some(current) = &self.current {
                events.retain(|event| !current.covered.covers(*event));
                events.insert(0, current.event);
                if events.len() <= ACCESS_MAX {
                    break;
                }
                covered.clone_from(&current.covered);
            }

            // The list is still too long, so write its start to a new checkpoint. The next
            // iteration replaces those events.
            let named = &events[..events.len().min(EVENTS_MAX)];
            let Some(checkpoint) = write_checkpoint(node, now, named) else { break };
            for event in named {
                covered.raise(event.log, event.seq);
            }
            self.current = Some(CurrentCheckpoint { event: checkpoint, covered });
        }

        events.truncate(ACCESS_MAX);
        events
    }
}

/// A vector of a checkpoint and everything that it names, directly or through other checkpoints.
/// `named_by` has the events that each checkpoint names.
fn covered_by(checkpoint: EventId, mut named_by: BTreeMap<EventId, Vec<EventId>>) -> Vector {
    let mut covered = Vector::new();
    let mut to_visit = vec![checkpoint];
    while let Some(event) = to_visit.pop() {
        covered.raise(event.log, event.seq);
        to_visit.extend(named_by.remove(&event).unwrap_or_default());
    }
    covered
}

/// Appends a checkpoint that names these events. Returns its own event, or `None` if it can't be
/// written.
fn write_checkpoint(node: &mut Node, now: Now, events: &[EventId]) -> Option<EventId> {
    // `Behind` only means that the disk is slow, which doesn't stop a checkpoint.
    if node.writable().is_err_and(|reason| reason != Unwritable::Behind) {
        return None;
    }

    let mid = Mid::at(now.wall_ms, node.rng.bits128());
    let change = registers::checkpoint(mid).change(&events.to_vec());

    // The server writes this by itself, so there is no author, and no timestamp to exceed.
    let nobody = AccountId::new(0);
    let seen = Hlc::default();
    let key = node.append_change(now, seen, (RoomId::cluster(), nobody, mid), &change).ok()?;
    Some(key.event())
}
