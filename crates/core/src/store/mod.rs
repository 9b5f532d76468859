//! What the disk holds, what a write does to it, and how reads are answered: pure functions over
//! a [`View`], so that the database and the simulator's disk share every rule.
//!
//! An event and everything derived from it (timeline place, message identity, register, digest)
//! are rows of one atomic, fsynced batch. The alias rule lives here: of all events of one message
//! identity the smallest [`Key`] is the line, the others are aliases that no timeline shows.

pub mod register;
pub mod scrub;
mod answer;
mod count;
mod plan;
mod query;
mod since;
mod tidy;
mod walk;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use crate::bugs::bug;
use crate::types::event::{Event, Identity, first_eight};
use crate::types::id::{Generation, Log, Mid, RoomId, ServerId, Slot};
use crate::types::standing::Standing;
use crate::types::time::{Hlc, Key};
use crate::types::vector::Vector;
use register::{Register, RegisterKey};

pub use answer::answer;
pub use count::Count;
pub use plan::plan;
pub use query::{Query, Rows};
pub use since::Since;
pub use walk::Walk;

/// An event of a log, with the chain at it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Entry {
    /// Whose.
    pub log: Log,
    /// The event.
    pub event: Arc<Event>,
    /// The chain at the event.
    pub chain: u64,
}

/// What is to be written at once: all of it durable, or none of it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct Batch {
    /// Events; those of one log in order, without holes, right after what the disk holds.
    pub entries: Vec<Entry>,
    /// What other servers said they hold: (server, log, events).
    pub disks: Vec<(ServerId, Log, u64)>,
    /// New holders of slots, and those that speak another version now: what was counted for an old holder
    /// is forgotten.
    pub slots: Vec<SlotHolder>,
    /// How much this disk can be trusted from now on.
    pub standing: Option<Standing>,
    /// The cluster time. It is saved with other writes and causes none by itself.
    pub time: Option<SavedTime>,
    /// Floors that are on a majority of disks: what is below them need not be kept.
    pub floors: Floors,
    /// Go on erasing what is below them after this identity.
    pub sweep: Option<SweepAfter>,
    /// Go on erasing register writes that lost.
    pub tidy: Option<Tidy>,
}

/// Lower bounds of the cluster time for the next run, in unix milliseconds; 0 if unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub struct SavedTime {
    /// The time that a majority of the voters agreed on, advanced by the steady clock.
    pub agreed_ms: u64,
    /// The newest timestamp that this server issued or followed.
    pub stamped_ms: u64,
}

/// A step of erasing register writes that lost.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Tidy {
    /// Those after this one; `None`: from the first.
    pub after: Option<Key>,
    /// What is on a majority of disks: only what lost to one of these may go.
    pub replicated: Arc<Vector>,
}

/// Rooms, and up to which unix millisecond their messages are gone.
pub type Floors = Arc<BTreeMap<RoomId, u64>>;

/// Where a sweep over the message identities goes on; `None`: at the beginning.
pub type SweepAfter = Option<Identity>;

impl Batch {
    /// Whether there is nothing that must be written soon: what other disks hold can wait.
    pub fn can_wait(&self) -> bool {
        self.entries.is_empty()
            && self.slots.is_empty()
            && self.standing.is_none()
            && self.sweep.is_none()
            && self.tidy.is_none()
    }
}

/// Who holds a slot of the configuration, and what it speaks.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SlotHolder {
    /// The slot.
    pub slot: Slot,
    /// The disk.
    pub server: ServerId,
    /// Which certificate of the slot.
    pub generation: Generation,
    /// The minor version that it spoke when it was last linked; `None`: not known.
    pub minor: Option<u16>,
}

/// What a written event turned out to be.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// No message, or a kind that is not known here.
    NoMessage,
    /// A message that was not there before.
    New,
    /// A message that is there with a smaller key.
    Alias {
        /// Its place.
        of: Key,
    },
    /// A message that was there with a larger key, and moves.
    Moved {
        /// Its place until now.
        from: Key,
    },
    /// A message below its room's floor: it is gone already.
    Below,
}

/// What a written batch did.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct Committed {
    /// What each of its events turned out to be, in the batch's order.
    pub outcomes: Vec<Outcome>,
    /// The sums of the rooms it changed.
    pub sums: Vec<(RoomId, Sum)>,
    /// If it swept: where to go on, or that all is done.
    pub swept: Option<Swept>,
    /// If it tidied: where to go on, or that all is done.
    pub tidied: Option<Tidied>,
}

/// How far a step of erasing came.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Erased<T> {
    /// There may be more after this.
    Upto(T),
    /// Everything was looked at.
    All,
}

/// Of messages below the floors.
pub type Swept = Erased<Identity>;

/// Of register writes that lost.
pub type Tidied = Erased<Key>;

/// How many messages a room's timeline has, and a hash over them in any order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub struct Sum {
    /// Messages.
    pub messages: u64,
    /// The wrapping sum of a hash of each.
    pub digest: u64,
}

impl Sum {
    pub(crate) const fn add(&mut self, line: u64) {
        self.messages = self.messages.wrapping_add(1);
        self.digest = self.digest.wrapping_add(line);
    }

    const fn remove(&mut self, line: u64) {
        self.messages = self.messages.wrapping_sub(1);
        self.digest = self.digest.wrapping_sub(line);
    }
}

/// The hash of one line in a [`Sum`]: its place, its identity and its content.
pub(crate) fn line_hash(key: Key, event: &Event) -> u64 {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&key.hlc.bits().to_be_bytes());
    hasher.update(&key.origin.to_bytes());
    hasher.update(&key.seq.to_be_bytes());
    hasher.update(&event.actor.to_bytes());
    hasher.update(&event.mid.to_bytes());
    hasher.update(&event.kind.to_be_bytes());
    hasher.update(&event.body);
    first_eight(&hasher.finalize())
}

/// The floor that a register says.
fn floor_of(register: Option<&Register>) -> u64 {
    match register {
        Some(Register::Floor { ms, .. }) => *ms,
        _ => 0,
    }
}

/// Whether a message of that id is below a room's floor; 0: there is none.
pub(crate) const fn is_below_floor(mid: Mid, floor_ms: u64) -> bool {
    floor_ms > 0 && mid.unix_ms() <= floor_ms
}

/// The most milliseconds by which the name of a change may be ahead of its stamp, as clocks may be.
const AHEAD_MS: u64 = 2000;

/// Whether the disk keeps the name of a change with that stamp. Like those of messages, names are sorted by the times
/// in them, but the name of a change may say any time. A name without a time would come before all others, and the
/// database would have to write tables again that it can leave alone while rows come in order. After a name far ahead,
/// it would have to look for every message, because only what is newer than all names is certainly new.
pub(crate) fn keeps_name(name: Mid, stamp: Hlc) -> bool {
    (1..=stamp.ms().saturating_add(AHEAD_MS)).contains(&name.unix_ms())
}

/// Whether a line is to be shown: an event of its room that is no message, or one above the floor.
pub(crate) fn is_kept(event: &Event, floor_ms: u64) -> bool {
    if bug!(FloorOnStamp) {
        return event.identity().is_none() || event.hlc.ms() > floor_ms;
    }
    event.identity().is_none_or(|identity| !is_below_floor(identity.mid, floor_ms))
}

/// One row to write. How keys are laid out is the store's affair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Row {
    /// Append to a log.
    Event(Entry),
    /// Replace an event of a log by what is left of it.
    Void(Entry),
    /// A message has a place in a room's timeline.
    Place(RoomId, Key),
    /// It has it no longer.
    Unplace(RoomId, Key),
    /// All keys of a message identity, the smallest first: that one is its line.
    Keys(Identity, Vec<Key>),
    /// A message identity is forgotten.
    ForgetKey(Identity),
    /// A register's merged value.
    Register(RegisterKey, Register),
    /// A write of that register lost to another one.
    Lost(Key, RegisterKey),
    /// What is to be remembered of a write that lost is done.
    ForgetLost(Key),
    /// A room's sum.
    Sum(RoomId, Sum),
    /// What another server holds of a log.
    Disk(ServerId, Log, u64),
    /// Forget all [`Row::Disk`]s of that server.
    ForgetDisk(ServerId),
    /// Who holds a slot.
    Slot(SlotHolder),
    /// How much this disk can be trusted.
    Standing(Standing),
    /// The cluster time.
    Time(SavedTime),
}

/// What a store can look up. Everything written by an earlier batch is seen.
pub trait View {
    /// Why a look-up failed.
    type Error;

    /// Events `from..=to` of a log, in order, until `bytes_max` (by [`Event::cost`]) is passed;
    /// at least one if there is one.
    ///
    /// # Errors
    /// The disk's.
    fn events(
        &self,
        log: Log,
        from: u64,
        to: u64,
        bytes_max: usize,
    ) -> Result<Vec<Entry>, Self::Error>;

    /// Up to `limit` places of a room's timeline below `below`, newest first.
    ///
    /// # Errors
    /// The disk's.
    fn places(&self, room: RoomId, below: Key, limit: usize) -> Result<Vec<Key>, Self::Error>;

    /// Up to `limit` places of a room's timeline above `above`, oldest first.
    ///
    /// # Errors
    /// The disk's.
    fn places_above(&self, room: RoomId, above: Key, limit: usize)
    -> Result<Vec<Key>, Self::Error>;

    /// All keys of a message identity, the smallest first.
    ///
    /// # Errors
    /// The disk's.
    fn keys(&self, identity: &Identity) -> Result<Vec<Key>, Self::Error>;

    /// Up to `limit` message identities after one, in the order of their message ids, of ids up to a unix millisecond.
    /// Each comes with all its keys, the smallest first.
    ///
    /// # Errors
    /// The disk's.
    fn identities(
        &self,
        after: Option<&Identity>,
        upto_ms: u64,
        limit: usize,
    ) -> Result<Vec<(Identity, Vec<Key>)>, Self::Error>;

    /// A register.
    ///
    /// # Errors
    /// The disk's.
    fn register(&self, key: &RegisterKey) -> Result<Option<Register>, Self::Error>;

    /// Up to `limit` register writes that lost and are not erased, by key, after one of them.
    ///
    /// # Errors
    /// The disk's.
    fn lost(
        &self,
        after: Option<Key>,
        limit: usize,
    ) -> Result<Vec<(Key, RegisterKey)>, Self::Error>;

    /// A room's sum.
    ///
    /// # Errors
    /// The disk's.
    fn sum(&self, room: RoomId) -> Result<Sum, Self::Error>;

    /// The slot's holder.
    ///
    /// # Errors
    /// The disk's.
    fn slot(&self, slot: &Slot) -> Result<Option<SlotHolder>, Self::Error>;
}

/// What a start needs of the disk.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Loaded {
    /// Every log: events held, chain at the last, stamp of the last.
    pub logs: Vec<LoadedLog>,
    /// Every register.
    pub registers: Vec<(RegisterKey, Register)>,
    /// Every room's sum.
    pub sums: Vec<(RoomId, Sum)>,
    /// What other servers said they hold.
    pub disks: Vec<(ServerId, Log, u64)>,
    /// Who holds each slot.
    pub slots: Vec<SlotHolder>,
    /// How much this disk can be trusted.
    pub standing: Standing,
    /// The cluster time at the last write. Older releases and backups have none.
    pub time: Option<SavedTime>,
}

impl Loaded {
    /// The features that have changed anything, as often as they did.
    pub fn features(&self) -> impl Iterator<Item = u16> {
        self.registers.iter().filter_map(|(name, _)| match name {
            RegisterKey::Feature(feature, ..) => Some(*feature),
            _ => None,
        })
    }

    /// Whether features have changed anything, which servers of the first release cannot read.
    pub fn uses_changes(&self) -> bool {
        self.features().next().is_some()
    }
}

/// A log as the disk holds it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LoadedLog {
    /// Which.
    pub log: Log,
    /// How many events.
    pub upto: u64,
    /// The chain at the last.
    pub chain: u64,
    /// The stamp of the last.
    pub hlc: Hlc,
}

/// Why a store refuses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StoreError {
    /// The disk refused or failed: what was being written is not durable.
    Io(String),
    /// What is on the disk contradicts itself.
    Corrupt(String),
    /// It must not be used as it is, and nothing here can mend it: another version wrote it, or the
    /// disk did not confirm a write.
    Unusable(String),
}

impl fmt::Display for StoreError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Io(what) => write!(f, "the disk failed: {what}"),
            Self::Corrupt(what) => write!(f, "the data folder is damaged: {what}"),
            Self::Unusable(what) => f.write_str(what),
        }
    }
}

impl std::error::Error for StoreError {}

/// A disk: written by one thread, read by any.
pub trait Store {
    /// A handle to read with, beside the writer.
    type Reader: Reader;

    /// Everything a start needs.
    ///
    /// # Errors
    /// The folder cannot be read, or contradicts itself.
    fn load(&mut self) -> Result<Loaded, StoreError>;

    /// Writes a batch, all or nothing; durable (fsynced) when it returns.
    ///
    /// # Errors
    /// Nothing of the batch is on the disk; it may be offered again.
    fn commit(&mut self, batch: &Batch) -> Result<Committed, StoreError>;

    /// Whether there is room for what clients write. What other servers have may find room after that:
    /// it is on their disks anyway, and must come to this one to be safe.
    ///
    /// # Errors
    /// Why not, and what to do.
    fn room(&self) -> Result<(), String> {
        Ok(())
    }

    /// A handle to read with.
    fn reader(&self) -> Self::Reader;
}

/// Reads a disk.
pub trait Reader: Clone + Send + 'static {
    /// Answers a query; sees every batch whose commit returned.
    ///
    /// # Errors
    /// The disk failed or is damaged.
    fn read(&self, query: &Query) -> Result<Rows, StoreError>;
}

#[cfg(test)]
mod tests;
