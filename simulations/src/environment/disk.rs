//! A simulated disk. Synced data survives a crash. A write in progress survives entirely or not at
//! all, as the database guarantees for its atomic batches. Faults can lose or corrupt the contents.

use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use chatty_core::event::Identity;
use chatty_core::id::{EventId, Log, RoomId};
use chatty_core::io::DiskHealth;
use chatty_core::kit;
use chatty_core::rng::Rng;
use chatty_core::store::Successor;
use chatty_core::store::annotations::AnnotationReader;
use chatty_core::store::register::{Register, RegisterKey};
use chatty_core::store::salvage::{DamagedState, is_gone};
use chatty_core::store::scrub;
use chatty_core::store::{Batch, Entry, RoomChecksum};
use chatty_core::time::Key;
use chatty_core::types::annotation::ERASED_ACCOUNT;

use crate::environment::bit_rot::BitRot;
use crate::files::StoredPieces;

/// The contents of a disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Disk {
    written: kit::Disk,
    /// The events that are silently corrupted.
    pub(crate) rot: BitRot,
    /// The files, which are outside the database.
    pub(crate) pieces: BTreeMap<Identity, StoredPieces>,
    /// The last checkpoint of the buffered read positions, which is outside the database too.
    pub(crate) checkpoint: Vec<u8>,
}

impl Deref for Disk {
    type Target = kit::Disk;

    fn deref(&self) -> &kit::Disk {
        &self.written
    }
}

impl DerefMut for Disk {
    fn deref_mut(&mut self) -> &mut kit::Disk {
        &mut self.written
    }
}

impl Disk {
    /// A seeded bug: a batch's index was written after its events and is lost.
    #[cfg(chatty_bugs)]
    pub(crate) fn lose_index(&mut self, batch: &Batch) {
        for identity in batch.entries.iter().filter_map(|entry| entry.event.identity()) {
            self.keys.remove(&identity);
        }
    }

    /// Whether it holds feature state, which an older release refuses to open.
    pub(crate) fn has_features(&self) -> bool {
        self.registers.keys().any(is_of_feature)
    }

    /// Drops the feature state, as if its changes were stored but never applied.
    pub(crate) fn forget_features(&mut self) {
        self.registers.retain(|key, _| !is_of_feature(key));
        self.lost.retain(|_, by| matches!(by, Successor::Register(key) if !is_of_feature(key)));
        self.annotations.clear();
    }

    /// Builds a new disk from the undamaged prefix of each log. Each log is damaged from a random
    /// position on, or not at all.
    #[must_use]
    pub fn salvage_random_damage(&self, rng: &mut Rng) -> Self {
        let mut retained = self.rebuilt(|log, events| {
            let drawn = match rng.below(3) {
                0 => rng.below(events as u64 + 1) as usize,
                _ => events,
            };
            drawn.min(self.rot.intact_prefix(log))
        });
        retained.standing = DiskHealth::Lossy;
        retained
    }

    /// Treats one event as damaged. Returns a new disk without it and its successors in its log,
    /// and those successors.
    #[must_use]
    pub(crate) fn salvage_before(&self, damaged: EventId) -> (Self, Vec<Entry>) {
        let at = usize::try_from(damaged.seq).unwrap_or(usize::MAX);
        let mut retained = self
            .rebuilt(|log, events| if log == damaged.log { events.min(at - 1) } else { events });
        retained.standing = DiskHealth::Lossy;
        let behind = self.logs.get(&damaged.log).and_then(|log| log.get(at..));
        (retained, behind.unwrap_or_default().to_vec())
    }

    /// The events of a damaged disk that the server would write again to this one. `behind` are
    /// those that follow the damage.
    pub(crate) fn missing_from(&self, damaged: &Self, mut behind: Vec<Entry>) -> Vec<Entry> {
        behind.retain(|entry| entry.event.seq > self.upto(entry.log));
        let mut state =
            DamagedState::new(|message: &Identity| is_gone(&damaged.written, message) == Ok(true));
        behind.iter().for_each(|entry| state.add(entry));
        behind.retain(|entry| state.is_missing(&self.written, entry) == Ok(true));
        behind
    }

    /// Builds a new disk from each log's prefix before its first corrupted event.
    #[must_use]
    pub(crate) fn salvage_rot(&self) -> Self {
        let mut retained = self.rebuilt(|log, events| events.min(self.rot.intact_prefix(log)));
        retained.standing = DiskHealth::Lossy;
        retained
    }

    /// The disk that restoring a backup on another server produces. The logs, the whole files and the
    /// holders of the server names are kept, and everything else is rebuilt from them.
    #[must_use]
    pub fn restored(&self) -> Self {
        let mut restored = self.rebuilt(|_, events| events);
        restored.roster = None;
        restored.checkpoint.clear();
        restored.pieces.retain(|_, stored| stored.is_whole);
        restored
    }

    /// Builds a new disk from the first events of each log. `intact_count` returns how many.
    fn rebuilt(&self, mut intact_count: impl FnMut(Log, usize) -> usize) -> Self {
        let mut disk = Self::default();
        disk.slots.clone_from(&self.slots);
        disk.roster.clone_from(&self.roster);
        disk.pieces.clone_from(&self.pieces);
        disk.checkpoint.clone_from(&self.checkpoint);
        for (log, entries) in &self.logs {
            for entry in &entries[..intact_count(*log, entries.len())] {
                disk.commit(&Batch { entries: vec![entry.clone()], ..Batch::default() });
            }
        }
        disk
    }

    /// The number of events on the disk.
    pub fn events(&self) -> usize {
        self.logs.values().map(Vec::len).sum()
    }

    /// Checks that the indexes, registers and sums follow from the logs, in whatever order those
    /// arrived.
    ///
    /// # Panics
    /// If one of them doesn't, which means that a batch was not written atomically.
    pub fn assert_derived(&self) {
        let mut created = Self::default();
        for entries in self.logs.values() {
            created.commit(&Batch { entries: entries.clone(), ..Batch::default() });
        }

        // A direct conversation stays known after all its messages are erased.
        let registers = |disk: &Self| {
            let mut registers = disk.registers.clone();
            registers.retain(|key, _| !matches!(key, RegisterKey::Direct(_)));
            registers
        };
        assert_eq!(registers(self), registers(&created), "registers are what the logs say");

        // Expired messages and those of erased accounts are removed gradually.
        let is_retained = |identity: &Identity| {
            let erasure =
                RegisterKey::Feature(ERASED_ACCOUNT, RoomId::cluster(), identity.account.bits());
            !self.has_expired(identity) && !self.registers.contains_key(&erasure)
        };

        // A change stays in the index after it is gone from the logs, and so does a message that
        // only an erased reply or annotation referred to.
        let keys = |disk: &Self| {
            let mut keys = disk.keys.clone();
            keys.retain(|of, keys| is_retained(of) && !of.is_of_change() && !keys.is_empty());
            keys
        };
        assert_eq!(keys(self), keys(&created), "every message in the logs is in the index");

        let messages = |disk: &Self| -> Vec<(RoomId, Key)> {
            let all = disk.rooms().flat_map(|room| disk.timeline(room));
            let is_retained =
                all.filter(|entry| entry.event.identity().is_some_and(|id| is_retained(&id)));
            is_retained.map(|entry| (entry.event.room, entry.event.key(entry.log.origin))).collect()
        };
        assert_eq!(messages(self), messages(&created), "every line of a timeline is in its place");

        let rooms: Vec<RoomId> = self.rooms().collect();
        let within = Arc::default();
        for room in &rooms {
            let mut at = scrub::RoomPosition::start_of(*room);
            while at.room == *room {
                let Ok(piece) =
                    scrub::step(&self.written, &scrub::ScrubPosition::Room(at), &within, &rooms);
                assert_eq!(piece.problem(), None, "the sum of a room is that of its lines");
                let Some(scrub::ScrubPosition::Room(next)) = piece.next else { break };
                at = next;
            }
        }
    }

    /// Whether it records what other disks hold.
    pub fn knows_peer_disks(&self) -> bool {
        !self.disks.is_empty()
    }

    /// Drops the records of what other disks hold. Use this only if no server will start from the
    /// disk.
    pub fn forget_disks(&mut self) {
        self.disks.clear();
    }

    /// The disk's health.
    pub const fn health(&self) -> DiskHealth {
        self.written.standing
    }

    /// All logs.
    pub const fn logs(&self) -> &BTreeMap<Log, Vec<Entry>> {
        &self.written.logs
    }

    /// A room's retention cutoff: messages with IDs up to this Unix millisecond are gone.
    pub fn floor_ms(&self, room: RoomId) -> u64 {
        match self.registers.get(&RegisterKey::Floor(room)) {
            Some(Register::Floor { ms, .. }) => *ms,
            _ => 0,
        }
    }

    /// The hash chain of every log. Equal logs have equal chains, even if one has erased more.
    pub fn chains(&self) -> BTreeMap<Log, Vec<u64>> {
        let chains = |entries: &Vec<Entry>| entries.iter().map(|entry| entry.chain).collect();
        self.logs.iter().map(|(log, entries)| (*log, chains(entries))).collect()
    }

    /// Whether it still holds a message below its room's retention cutoff.
    pub fn has_expired_messages(&self) -> bool {
        let below = |identity: &Identity| identity.mid.unix_ms() <= self.floor_ms(identity.room);
        self.keys.keys().filter(|identity| !identity.is_of_change()).any(below)
    }

    /// A room's messages in order.
    pub fn timeline(&self, room: RoomId) -> Vec<Entry> {
        let keys = self.places.get(&room);
        keys.into_iter()
            .flatten()
            .filter_map(|key| {
                let entries = self.logs.get(&key.event().log)?;
                entries.get(usize::try_from(key.seq).ok()?.checked_sub(1)?).cloned()
            })
            .collect()
    }

    /// The rooms that hold messages. Threads are timelines too, but have no checksum.
    pub fn rooms(&self) -> impl Iterator<Item = RoomId> + '_ {
        self.places.keys().copied().filter(|room| self.sums.contains_key(room))
    }

    /// The value of every register.
    pub const fn registers(&self) -> &BTreeMap<RegisterKey, Register> {
        &self.written.registers
    }

    /// The checksum of each room that has messages.
    pub fn sums(&self) -> BTreeMap<RoomId, RoomChecksum> {
        let full = self.sums.iter().filter(|(_, sum)| sum.messages > 0);
        full.map(|(room, sum)| (*room, *sum)).collect()
    }

    /// Whether it holds this message or its deletion.
    pub fn has(&self, identity: &Identity) -> bool {
        self.keys.get(identity).is_some_and(|keys| !keys.is_empty())
            || matches!(AnnotationReader::new(&self.written).deletion(identity), Ok(Some(_)))
    }
}

const fn is_of_feature(key: &RegisterKey) -> bool {
    matches!(key, RegisterKey::Feature(..))
}
