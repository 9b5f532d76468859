//! Plans the rows that a batch writes: its events, everything derived from them, and the erasure of
//! expired data.

use std::collections::{BTreeMap, btree_map};
use std::sync::Arc;

use super::{
    Batch, Committed, Entry, Outcome, RetentionCutoffs, RoomChecksum, Row, SweepAfter, Swept, View,
    cutoff_of, entry_hash, indexes_change_id, is_before_cutoff,
};
use crate::bugs::bug;
use crate::store::register::{Register, RegisterKey, write_of};
use crate::types::event::{Event, Identity};
use crate::types::id::{Mid, RoomId};
use crate::types::time::Key;

/// The maximum number of keys recorded per message. A sender resends a message only when a server
/// fails, and no server accepts it twice. If there are more, the smallest are kept.
const ALIASES_MAX: usize = 16;
/// The maximum number of keys recorded per expired message, so that all are erased later. Beyond
/// that, the content at the greatest keys remains.
const ERASED_MAX: usize = 256;

/// Returns the rows that a batch writes and its results.
///
/// # Errors
/// Any error of the view. Nothing must be written then.
pub fn plan<V: View>(view: &V, batch: &Batch) -> Result<(Vec<Row>, Committed), V::Error> {
    let mut planned = Plan {
        view,
        // A message writes an event, a timeline key, an identity and a checksum.
        rows: Vec::with_capacity(batch.entries.len() * 4),
        first: BTreeMap::new(),
        sums: BTreeMap::new(),
        registers: BTreeMap::new(),
    };
    let mut outcomes = Vec::with_capacity(batch.entries.len());
    for entry in &batch.entries {
        let outcome = planned.message(entry)?;
        outcomes.push(outcome);
        let mut kept = entry.clone();
        if outcome == Outcome::Expired {
            if is_below(&batch.floors, &entry.event) {
                kept = void(entry);
            } else {
                planned.erase_later(entry)?;
            }
        }
        if bug!(UnknownErased)
            && entry.event.kind != crate::types::event::VOID
            && entry.event.body().is_none()
        {
            kept = void(entry);
        }
        planned.rows.push(Row::Event(kept));
        planned.change(entry)?;
        planned.write(entry)?;
    }
    let swept = match batch.sweep {
        Some(after) => Some(planned.sweep(after, &batch.floors)?),
        None => None,
    };
    let tidied = match &batch.compact {
        Some(tidy) => Some(planned.compact(tidy)?),
        None => None,
    };
    let Plan { mut rows, first, sums, registers, .. } = planned;
    rows.extend(first.into_iter().map(|((_, identity), (keys, _))| Row::Keys(identity, keys)));
    rows.extend(sums.iter().map(|(room, sum)| Row::RoomChecksum(*room, *sum)));
    let written = registers.into_iter().filter_map(|(key, value)| Some((key, value?)));
    rows.extend(written.map(|(key, value)| Row::Register(key, value)));
    rows.extend(batch.disks.iter().map(|(server, log, upto)| Row::Disk(*server, *log, *upto)));
    for holder in &batch.slots {
        if let Some(old) = view.slot(&holder.slot)?
            && old.server != holder.server
        {
            rows.push(Row::ForgetDisk(old.server));
        }
        rows.push(Row::Slot(holder.clone()));
    }
    rows.extend(batch.disk_health.map(Row::DiskHealth));
    rows.extend(batch.time.map(Row::Time));
    Ok((rows, Committed { outcomes, sums: sums.into_iter().collect(), swept, compacted: tidied }))
}

/// How many message identities one batch of a sweep scans.
const SWEEP_STEP: usize = 256;

/// Whether a message is before its room's retention cutoff.
fn is_below(floors: &RetentionCutoffs, event: &Event) -> bool {
    floors.get(&event.room).is_some_and(|floor| is_before_cutoff(event.mid, *floor))
}

pub(super) fn void(entry: &Entry) -> Entry {
    Entry { event: Arc::new(entry.event.void()), ..entry.clone() }
}

/// An identity, sorted by its id first: that begins with its time, so a new one goes to the end.
type ByMid = (Mid, Identity);

/// A batch being planned. Its later events see the changes of earlier ones.
pub(super) struct Plan<'a, V> {
    pub(super) view: &'a V,
    pub(super) rows: Vec<Row>,
    /// The keys of messages and changes, with the event at the smallest key.
    first: BTreeMap<ByMid, (Vec<Key>, Arc<Event>)>,
    sums: BTreeMap<RoomId, RoomChecksum>,
    /// The registers including this batch. `None` means that the register does not exist.
    registers: BTreeMap<RegisterKey, Option<Register>>,
}

impl<V: View> Plan<'_, V> {
    fn register(&mut self, key: RegisterKey) -> Result<&mut Option<Register>, V::Error> {
        let held = match self.registers.entry(key) {
            btree_map::Entry::Occupied(held) => held.into_mut(),
            btree_map::Entry::Vacant(none) => none.insert(self.view.register(&key)?),
        };
        Ok(held)
    }

    /// Merges an event's register write, if it has one, and records which write was superseded.
    fn write(&mut self, entry: &Entry) -> Result<(), V::Error> {
        let Some((name, value)) = write_of(entry.log, &entry.event) else { return Ok(()) };
        let lost = match self.register(name)? {
            Some(held) => {
                let before = held.winner();
                if held.merge(&value) { before } else { value.winner() }
            }
            none => {
                *none = Some(value);
                None
            }
        };
        self.rows.extend(lost.map(|key| Row::Superseded(key, name)));
        Ok(())
    }

    /// The room's retention cutoff: messages with ids up to this Unix millisecond have expired.
    fn floor_ms(&mut self, room: RoomId) -> Result<u64, V::Error> {
        Ok(cutoff_of(self.register(RegisterKey::Floor(room))?.as_ref()))
    }

    /// Erases some expired messages: their timeline keys, identities and contents. The events
    /// remain as stubs, so that the log has no holes and its chain can be verified.
    fn sweep(&mut self, after: SweepAfter, floors: &RetentionCutoffs) -> Result<Swept, V::Error> {
        let highest = floors.values().copied().max().unwrap_or(0);
        let found = self.view.identities(after.as_ref(), highest, SWEEP_STEP)?;
        let end = found.len() < SWEEP_STEP;
        let last = found.last().map(|(identity, _)| *identity);
        for (identity, keys) in found {
            let room = identity.room;
            if floors.get(&room).is_none_or(|floor| !is_before_cutoff(identity.mid, *floor)) {
                continue;
            }
            self.rows.push(Row::ForgetKey(identity));
            for key in keys {
                let entries = self.view.events(key.event().log, key.seq, key.seq, 1)?;
                let Some(entry) = entries.first() else { continue };
                if self.is_in_timeline(room, key)? {
                    self.rows.push(Row::RemoveFromTimeline(room, key));
                    self.sum(room)?.remove(entry_hash(key, &entry.event));
                }
                self.rows.push(Row::Void(void(entry)));
            }
        }
        Ok(last.filter(|_| !end).map_or(Swept::All, Swept::Upto))
    }

    /// Whether a key is in its room's timeline.
    fn is_in_timeline(&self, room: RoomId, key: Key) -> Result<bool, V::Error> {
        let above = Key { seq: key.seq.saturating_add(1), ..key };
        Ok(self.view.keys_before(room, above, 1)?.first() == Some(&key))
    }

    /// Records an expired message whose cutoff is not replicated yet. It gets no timeline entry,
    /// but a later sweep finds it by its identity.
    fn erase_later(&mut self, entry: &Entry) -> Result<(), V::Error> {
        let identity = entry.event.identity();
        identity.map_or(Ok(()), |identity| self.remember(identity, entry, ERASED_MAX))
    }

    /// Indexes a change by its id, so that a retry finds it even after it was superseded and
    /// erased. The first event written for it counts.
    fn change(&mut self, entry: &Entry) -> Result<(), V::Error> {
        let stamp = entry.event.hlc;
        let asked = entry.event.asked_as().filter(|change| indexes_change_id(change.mid, stamp));
        asked.map_or(Ok(()), |change| self.remember(change, entry, 1))
    }

    /// Records an event's key under its identity, keeping the `most` smallest keys.
    fn remember(&mut self, identity: Identity, entry: &Entry, most: usize) -> Result<(), V::Error> {
        let key = entry.event.key(entry.log.origin);
        let by_mid = (identity.mid, identity);
        let (mut keys, first) = match self.first.remove(&by_mid) {
            Some(held) => held,
            None => (self.view.keys(&identity)?, entry.event.clone()),
        };
        let at = keys.partition_point(|held| *held < key);
        keys.insert(at, key);
        keys.truncate(most);
        self.first.insert(by_mid, (keys, first));
        Ok(())
    }

    /// Applies the alias rule: the smallest key of an identity is its timeline entry.
    fn message(&mut self, entry: &Entry) -> Result<Outcome, V::Error> {
        let Some(identity) = entry.event.identity() else { return Ok(Outcome::NoMessage) };
        let key = entry.event.key(entry.log.origin);
        let room = identity.room;
        let floor_ms = self.floor_ms(room)?;
        let by_stamp = bug!(FloorOnStamp) && entry.event.hlc.ms() > floor_ms;
        if is_before_cutoff(identity.mid, floor_ms) && !by_stamp {
            return Ok(Outcome::Expired);
        }
        let by_mid = (identity.mid, identity);
        let held = match self.first.get(&by_mid) {
            Some(held) => Some(held.clone()),
            None => {
                let keys = self.view.keys(&identity)?;
                match keys.first() {
                    Some(first) => self.event(*first)?.map(|event| (keys, event)),
                    None => None,
                }
            }
        };
        let (mut keys, first) = match held {
            Some((keys, event)) => {
                let first = keys.first().map(|first| (*first, event));
                (keys, first)
            }
            None => (Vec::new(), None),
        };
        let at = keys.partition_point(|held| *held < key || bug!(AliasByArrival));
        keys.insert(at, key);
        keys.truncate(ALIASES_MAX);
        let outcome = match first {
            Some((first, event)) if first <= key || bug!(AliasByArrival) => {
                self.first.insert(by_mid, (keys, event));
                return Ok(Outcome::Alias { of: first });
            }
            Some((first, event)) => {
                self.rows.push(Row::RemoveFromTimeline(room, first));
                self.sum(room)?.remove(entry_hash(first, &event));
                Outcome::Moved { from: first }
            }
            None => Outcome::New,
        };
        self.rows.push(Row::AddToTimeline(room, key));
        self.sum(room)?.add(entry_hash(key, &entry.event));
        self.first.insert(by_mid, (keys, entry.event.clone()));
        Ok(outcome)
    }

    fn sum(&mut self, room: RoomId) -> Result<&mut RoomChecksum, V::Error> {
        let held = match self.sums.get(&room) {
            Some(sum) => *sum,
            None => self.view.sum(room)?,
        };
        Ok(self.sums.entry(room).or_insert(held))
    }

    fn event(&self, key: Key) -> Result<Option<Arc<Event>>, V::Error> {
        let log = key.event().log;
        let entries = self.view.events(log, key.seq, key.seq, 1)?;
        Ok(entries.into_iter().next().map(|entry| entry.event))
    }
}
