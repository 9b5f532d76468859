//! Checkpoints, which stand for more access changes than a message can name.
//!
//! A message names every [access change](crate::chat::sessions::delivery::withheld) that some server may lack. While a server is away, each restart of
//! another can add a log to that list. Before it overflows, it is written to a checkpoint, which messages name instead. A server
//! counts a checkpoint as present only together with everything in it.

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

/// How many events one checkpoint names, so that it fits an event.
const EVENTS_MAX: usize = 400;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Checkpoints {
    /// Those on this disk that name events which are not.
    incomplete: BTreeMap<EventId, Vec<EventId>>,
    /// The one that this server's messages name, and all that it stands for.
    current: Option<(EventId, Vector)>,
}

impl Checkpoints {
    /// Continues from the newest complete checkpoint, so that a restart doesn't repeat its contents.
    pub(crate) fn load(loaded: &LoadedState) -> Self {
        let mut checkpoints = Self::default();
        for (register, value) in &loaded.registers {
            checkpoints.note(register, value);
        }

        let mut all = checkpoints.incomplete.clone();
        let durable = Vector::from_iter(loaded.logs.iter().map(|log| (log.log, log.upto)));
        checkpoints.resolve(|event| durable.covers(event));

        if let Some(newest) =
            all.keys().copied().rfind(|checkpoint| !checkpoints.is_incomplete(*checkpoint))
        {
            let mut covered = Vector::new();
            let mut left = vec![newest];
            while let Some(event) = left.pop() {
                covered.raise(event.log, event.seq);
                left.extend(all.remove(&event).unwrap_or_default());
            }
            checkpoints.current = Some((newest, covered));
        }
        checkpoints
    }

    /// Records a write that has reached the disk, if it is a checkpoint.
    pub(crate) fn note(&mut self, register: &RegisterKey, value: &Register) {
        if let (RegisterKey::Feature(CHECKPOINT, _, id), Register::Feature { key, value, .. }) =
            (register, value)
        {
            let named = registers::checkpoint(Mid::new(*id)).decode(value);
            self.incomplete.insert(key.event(), named.unwrap_or_default());
        }
    }

    /// Finds the checkpoints that have become complete.
    pub(crate) fn resolve(&mut self, is_here: impl Fn(EventId) -> bool) {
        while let Some((&complete, _)) = self.incomplete.iter().find(|(_, named)| {
            named.iter().all(|other| is_here(*other) && !self.is_incomplete(*other))
        }) {
            self.incomplete.remove(&complete);
        }
    }

    pub(crate) fn is_incomplete(&self, event: EventId) -> bool {
        self.incomplete.contains_key(&event)
    }

    /// Shortens a list to [`ACCESS_MAX`] events that imply all of it. Servers before 0.3.0 have no checkpoints, so with them the end of
    /// the list is dropped.
    pub(crate) fn shorten(
        &mut self,
        node: &mut Node,
        now: Now,
        mut events: Vec<EventId>,
    ) -> Vec<EventId> {
        while events.len() > ACCESS_MAX && !crate::bugs::bug!(AccessTruncated) {
            let mut covered = Vector::new();
            if let Some((checkpoint, before)) = &self.current {
                events.retain(|event| !before.covers(*event));
                events.insert(0, *checkpoint);
                if events.len() <= ACCESS_MAX {
                    break;
                }
                covered.clone_from(before);
            }

            let named = &events[..events.len().min(EVENTS_MAX)];
            let Some(checkpoint) = write(node, now, named) else { break };
            named.iter().for_each(|event| _ = covered.raise(event.log, event.seq));
            self.current = Some((checkpoint, covered));
        }
        events.truncate(ACCESS_MAX);
        events
    }
}

fn write(node: &mut Node, now: Now, events: &[EventId]) -> Option<EventId> {
    if node.writable().is_err_and(|reason| reason != Unwritable::Behind) {
        return None;
    }

    let mid = Mid::at(now.wall_ms, node.rng.bits128());
    let change = registers::checkpoint(mid).change(&events.to_vec());
    Some(
        node.append_change(
            now,
            Hlc::default(),
            (RoomId::cluster(), AccountId::new(0), mid),
            &change,
        )
        .ok()?
        .event(),
    )
}
