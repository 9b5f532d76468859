//! The storage model: what a disk holds, what a write does and how queries are answered. These are
//! pure functions over a [`StoreReader`], so the database and the simulator's disk share every rule.
//!
//! An event and everything derived from it (timeline entry, message identity, register, checksum)
//! are rows of one atomic, fsynced batch. The alias rule lives here: of all events with one message
//! identity, the one with the smallest [`Key`] is the timeline entry. The others are aliases that
//! no timeline shows.

pub mod activity;
pub mod annotations;
pub mod audit;
pub mod deleted_accounts;
pub mod files;
pub mod imports;
pub mod scheduled;
pub mod redact;
pub mod register;
pub mod salvage;
pub mod scrub;
pub mod search;
mod execute_query;
pub mod expiring;
mod count;
mod write_batch;
mod query;
mod selection;
mod feature_versions;
mod compaction;
mod chain;
mod timeline;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::disk_health::DiskHealth;
use chatty_protocol::types::event::{Event, Identity, first_eight};
use chatty_protocol::types::id::{
    AccountId, EventId, Generation, Log, Mid, RoomId, ServerId, ServerName,
};
use chatty_protocol::types::message::Annotations;
use chatty_protocol::types::roster::StoredRoster;
use chatty_protocol::types::time::{Hlc, Key};
use chatty_protocol::types::vector::Vector;

use activity::{ActivityList, ActivityRecord};
use annotations::AnnotationRecord;
use files::FileRow;
use register::{Register, RegisterKey};

pub use chain::ChainVerifier;
pub use count::RetentionCount;
pub use execute_query::answer;
pub use feature_versions::FeatureVersions;
pub use query::{Query, Rows};
#[doc(hidden)]
pub use scheduled as plans;
pub use selection::Selection;
pub use write_batch::plan;

/// An event of a log, with its hash chain value.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Entry {
    /// The log that the event belongs to.
    pub log: Log,
    /// The event.
    pub event: Arc<Event>,
    /// The hash chain up to and including the event.
    pub chain: u64,
}

/// An atomic write: either all of it becomes durable or none of it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct Batch {
    /// The new roster or vote. It is stored outside the database, and synced before the rest.
    pub roster: Option<Arc<StoredRoster>>,
    /// Events; those of one log in order, without holes, right after what the disk holds.
    pub entries: Vec<Entry>,
    /// What other servers have announced to hold, as `(server, log, events)`.
    pub disks: Vec<(ServerId, Log, u64)>,
    /// New holders of server names, and holders whose version changed. The counts for a replaced
    /// holder are dropped.
    pub slots: Vec<NameHolder>,
    /// The disk's new health state.
    pub disk_health: Option<DiskHealth>,
    /// The cluster time. It is saved with other writes and causes none by itself.
    pub time: Option<SavedTime>,
    /// The retention cutoffs that are replicated. Messages before them need not be stored.
    pub floors: RetentionCutoffs,
    /// Continue erasing expired messages after this identity.
    pub sweep: Option<SweepAfter>,
    /// Continue erasing superseded and deleted events.
    pub compact: Option<Compaction>,
}

/// What the next run needs to know of the time, in Unix milliseconds, or 0 if unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub struct SavedTime {
    /// The time that a majority of the voters agreed on, advanced by the monotonic clock.
    pub agreed_ms: u64,
    /// The newest timestamp that this server issued or followed.
    pub stamped_ms: u64,
    /// The date that the operator confirmed or a sole voter reached without a jump, advanced by the
    /// monotonic clock.
    pub confirmed_ms: u64,
    /// What this server adds to its host's wall clock.
    pub offset_ms: i64,
}

impl SavedTime {
    /// The last date that a majority or the operator vouched for.
    pub fn vouched_ms(self) -> u64 {
        self.agreed_ms.max(self.confirmed_ms)
    }
}

/// What made an event obsolete. The event is erased once that is replicated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub enum Successor {
    /// The current winner of this register.
    Register(RegisterKey),
    /// A tombstone, a newer edit or reaction, or a retention cutoff.
    Event(EventId),
    /// Nothing: the event itself stays, but has deleted this account's messages and reactions. Those
    /// after this identity are not queued yet.
    Account(AccountId, SweepAfter),
    /// Nothing: the event is the first use of Activity. Older messages after this identity are not indexed yet.
    Activity(SweepAfter),
}

/// One step of erasing superseded and deleted events.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Compaction {
    /// Where to resume. `None` starts at the first.
    pub after: Option<Key>,
    /// The replicated events. Only writes superseded by one of these may be erased.
    pub replicated: Arc<Vector>,
}

/// For each room, the Unix millisecond up to which its messages have expired.
pub type RetentionCutoffs = Arc<BTreeMap<RoomId, u64>>;

/// Where a sweep over message identities resumes. `None` starts at the beginning.
pub type SweepAfter = Option<Identity>;

impl Batch {
    /// Whether the batch has nothing urgent. Counts of peer disks can wait.
    pub fn can_wait(&self) -> bool {
        self.entries.is_empty()
            && self.roster.is_none()
            && self.slots.is_empty()
            && self.disk_health.is_none()
            && self.sweep.is_none()
            && self.compact.is_none()
    }
}

/// The disk that currently holds a configured server name, and its version.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NameHolder {
    /// The server name.
    pub slot: ServerName,
    /// The disk.
    pub server: ServerId,
    /// The generation of its certificate.
    pub generation: Generation,
    /// The minor version that it spoke when it was last linked, if known.
    pub minor: Option<u16>,
}

/// How a written event affected the timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// It is not a message, or its kind is unknown.
    NoMessage,
    /// A new message.
    New,
    /// A message that already exists with a smaller key.
    Alias {
        /// The existing key.
        of: Key,
    },
    /// A message that existed with a larger key and now moves.
    Moved {
        /// Its previous key.
        from: Key,
    },
    /// A message before its room's retention cutoff, which has already expired.
    Expired,
    /// A message that was deleted before it arrived.
    Deleted,
}

/// The results of a committed batch.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct Committed {
    /// The outcome of each event, in batch order.
    pub outcomes: Vec<Outcome>,
    /// The checksums of the rooms that it changed.
    pub sums: Vec<(RoomId, RoomChecksum)>,
    /// The progress of the sweep, if it ran one.
    pub swept: Option<Swept>,
    /// The progress of the compaction, if it ran one.
    pub compacted: Option<Compacted>,
    /// The state after the batch of every annotated message that its events concern.
    pub annotated: BTreeMap<Identity, Annotations>,
    /// The files whose messages entered a timeline, or left it (`None`).
    pub files: BTreeMap<Identity, Option<FileRow>>,
    /// The users who follow each thread that has a new reply, by its first message. They may have lost access.
    pub thread_followers: BTreeMap<Identity, Vec<AccountId>>,
    /// The users and conversations whose Activity may have changed. [`activity::EVERYONE`] stands for all members.
    pub activity: BTreeSet<(AccountId, RoomId)>,
    /// The users whose reminders or scheduled messages have changed.
    pub plans: BTreeSet<AccountId>,
    /// The earliest position that was added to the list of due notifications: see [`scheduled::PlanQuery::Due`].
    pub first_alert: Option<Key>,
}

/// The progress of an incremental erase.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum EraseProgress<T> {
    /// There may be more after this.
    Upto(T),
    /// The scan is complete.
    All,
}

/// The progress of erasing expired messages.
pub type Swept = EraseProgress<Identity>;

/// The progress of erasing superseded register writes.
pub type Compacted = EraseProgress<Key>;

/// The number of messages in a room's timeline, and an order-independent hash of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub struct RoomChecksum {
    /// The number of messages.
    pub messages: u64,
    /// The wrapping sum of their hashes.
    pub digest: u64,
}

impl RoomChecksum {
    pub(crate) const fn add(&mut self, hash: u64) {
        self.messages = self.messages.wrapping_add(1);
        self.digest = self.digest.wrapping_add(hash);
    }

    const fn remove(&mut self, hash: u64) {
        self.messages = self.messages.wrapping_sub(1);
        self.digest = self.digest.wrapping_sub(hash);
    }
}

/// The hash of one entry in a [`RoomChecksum`]: its key, identity and content.
pub(crate) fn entry_hash(key: Key, event: &Event) -> u64 {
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

/// The retention cutoff stored in a register.
fn cutoff_of(register: Option<&Register>) -> u64 {
    match register {
        Some(Register::Floor { ms, .. }) => *ms,
        _ => 0,
    }
}

/// Whether a message id is before a room's retention cutoff. A cutoff of 0 means none.
#[doc(hidden)]
pub const fn is_before_cutoff(mid: Mid, cutoff_ms: u64) -> bool {
    cutoff_ms > 0 && mid.unix_ms() <= cutoff_ms
}

/// How far the id of a change may be ahead of its timestamp, in milliseconds. This is the allowed
/// clock skew.
const AHEAD_MS: u64 = 2000;

/// Whether the disk indexes the id of a change with this timestamp. Ids are sorted by their time,
/// but a change's id may contain any time. One without a time would sort first and make the
/// database rewrite tables that it can leave alone while rows arrive in order. One far ahead would
/// force a lookup for every message, since only an id newer than all others is certainly new.
#[doc(hidden)]
pub fn indexes_change_id(name: Mid, stamp: Hlc) -> bool {
    (1..=stamp.ms().saturating_add(AHEAD_MS)).contains(&name.unix_ms())
}

/// Whether an event is still shown: it is about no message, or one after the retention cutoff.
#[doc(hidden)]
pub fn is_retained(event: &Event, cutoff_ms: u64) -> bool {
    if bug!(FloorOnStamp) {
        return event.identity().is_none() || event.hlc.ms() > cutoff_ms;
    }
    event.subject().is_none_or(|identity| !is_before_cutoff(identity.mid, cutoff_ms))
}

/// One row to write. The store decides the key layout.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Row {
    /// Append to a log.
    Event(Entry),
    /// Replace an event of a log with its stub.
    Void(Entry),
    /// Add a message to a room's timeline.
    AddToTimeline(RoomId, Key),
    /// Remove a message from a room's timeline.
    RemoveFromTimeline(RoomId, Key),
    /// All keys of a message identity, in ascending order. The first is its timeline entry.
    Keys(Identity, Vec<Key>),
    /// Remove a message identity.
    ForgetKey(Identity),
    /// A register's merged value.
    Register(RegisterKey, Register),
    /// Remove a register.
    ForgetRegister(RegisterKey),
    /// The record of an annotated message.
    Annotations(Identity, AnnotationRecord),
    /// Remove that record.
    ForgetAnnotations(Identity),
    /// Write or remove a user's record of a message.
    Activity(AccountId, Identity, Option<ActivityRecord>),
    /// Add or remove the row of a message's file.
    File(Identity, Option<FileRow>),
    /// Queue an event to be erased.
    Superseded(Key, Successor),
    /// Remove an event from that queue.
    ForgetSuperseded(Key),
    /// A room's checksum.
    RoomChecksum(RoomId, RoomChecksum),
    /// What another server holds of a log.
    Disk(ServerId, Log, u64),
    /// Forget all [`Row::Disk`]s of that server.
    ForgetDisk(ServerId),
    /// The holder of a server name.
    Slot(NameHolder),
    /// The disk's health.
    DiskHealth(DiskHealth),
    /// The cluster time.
    Time(SavedTime),
}

/// The lookups that a store provides. They see everything written by earlier batches.
pub trait StoreReader {
    /// Why a look-up failed.
    type Error;

    /// Events `from..=to` of a log, in order, until `bytes_max` (by [`Event::cost`]) is exceeded.
    /// Returns at least one if any exists.
    ///
    /// # Errors
    /// The read failed.
    fn events(
        &self,
        log: Log,
        from: u64,
        to: u64,
        bytes_max: usize,
    ) -> Result<Vec<Entry>, Self::Error>;

    /// Up to `limit` keys of one stored timeline before `below`, newest first.
    ///
    /// # Errors
    /// The read failed.
    fn keys_before(&self, room: RoomId, below: Key, limit: usize) -> Result<Vec<Key>, Self::Error>;

    /// Up to `limit` keys of one stored timeline after `above`, oldest first.
    ///
    /// # Errors
    /// The read failed.
    fn keys_after(&self, room: RoomId, above: Key, limit: usize) -> Result<Vec<Key>, Self::Error>;

    /// All keys of a message identity, in ascending order.
    ///
    /// # Errors
    /// The read failed.
    fn keys(&self, identity: &Identity) -> Result<Vec<Key>, Self::Error>;

    /// Up to `limit` message identities after `after`, in message id order, with id times up to
    /// `upto_ms`. Each comes with all its keys in ascending order.
    ///
    /// # Errors
    /// The read failed.
    fn identities(
        &self,
        after: Option<&Identity>,
        upto_ms: u64,
        limit: usize,
    ) -> Result<Vec<(Identity, Vec<Key>)>, Self::Error>;

    /// A register's value.
    ///
    /// # Errors
    /// The read failed.
    fn register(&self, key: &RegisterKey) -> Result<Option<Register>, Self::Error>;

    /// The keys of all registers of a feature in a room.
    ///
    /// # Errors
    /// The read failed.
    fn feature_keys(&self, feature: u16, room: RoomId) -> Result<Vec<RegisterKey>, Self::Error>;

    /// The record of a message, if it is annotated.
    ///
    /// # Errors
    /// The read failed.
    fn annotations(&self, message: &Identity) -> Result<Option<AnnotationRecord>, Self::Error>;

    /// A user's record of a message.
    ///
    /// # Errors
    /// The read failed.
    fn activity(
        &self,
        account: AccountId,
        message: &Identity,
    ) -> Result<Option<ActivityRecord>, Self::Error>;

    /// Up to `limit` of a user's records in one conversation or in all, the newest of each conversation first.
    ///
    /// # Errors
    /// The read failed.
    fn activity_of(
        &self,
        account: AccountId,
        room: Option<RoomId>,
        limit: usize,
    ) -> Result<Vec<(Identity, ActivityRecord)>, Self::Error>;

    /// Up to `limit` entries of a list before a key, newest first. By default, this scans the records.
    ///
    /// # Errors
    /// The read failed.
    fn activity_list(
        &self,
        list: ActivityList,
        before: Key,
        limit: usize,
    ) -> Result<Vec<(Key, Identity)>, Self::Error> {
        list.scan(self, before, limit)
    }

    /// The users who have a record of a message, and whether each follows its thread.
    ///
    /// # Errors
    /// The read failed.
    fn activity_accounts(&self, message: &Identity) -> Result<Vec<(AccountId, bool)>, Self::Error>;

    /// Up to `limit` superseded events that are not erased yet, in key order, starting after
    /// `after`.
    ///
    /// # Errors
    /// The read failed.
    fn superseded(
        &self,
        after: Option<Key>,
        limit: usize,
    ) -> Result<Vec<(Key, Successor)>, Self::Error>;

    /// A room's checksum.
    ///
    /// # Errors
    /// The read failed.
    fn sum(&self, room: RoomId) -> Result<RoomChecksum, Self::Error>;

    /// The holder of a server name.
    ///
    /// # Errors
    /// The read failed.
    fn slot(&self, server_name: &ServerName) -> Result<Option<NameHolder>, Self::Error>;
}

#[doc(hidden)]
pub use StoreReader as View;

/// The state that a server loads from disk at startup.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct LoadedState {
    /// A summary of every log.
    pub logs: Vec<LoadedLog>,
    /// Every register.
    pub registers: Vec<(RegisterKey, Register)>,
    /// Every room's checksum.
    pub sums: Vec<(RoomId, RoomChecksum)>,
    /// Every file whose message is in a timeline.
    pub files: Vec<(Identity, FileRow)>,
    /// What other servers have announced to hold.
    pub disks: Vec<(ServerId, Log, u64)>,
    /// The holder of each server name.
    pub slots: Vec<NameHolder>,
    /// The disk's health.
    pub disk_health: DiskHealth,
    /// The cluster time at the last write. Older releases and backups have none.
    pub time: Option<SavedTime>,
    /// The roster, unless the server has a fixed list.
    pub roster: Option<Arc<StoredRoster>>,
}

impl LoadedState {
    /// The last timestamp of each log that a server's clock has stamped.
    pub fn last_stamps(&self) -> impl Iterator<Item = Hlc> {
        self.logs.iter().filter(|log| !log.log.origin.is_import()).map(|log| log.hlc)
    }

    /// The feature number of every feature register, with repetitions.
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

/// A summary of a log on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LoadedLog {
    /// The log.
    pub log: Log,
    /// The number of events.
    pub upto: u64,
    /// The hash chain at the last event.
    pub chain: u64,
    /// The timestamp of the last event.
    pub hlc: Hlc,
}

/// An error of a store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StoreError {
    /// An I/O operation failed. Whatever was being written is not durable.
    Io(String),
    /// The data on disk is inconsistent.
    Corrupt(String),
    /// The store must not be used and cannot be repaired here: another version wrote it, or the
    /// disk did not confirm a write.
    Unusable(String),
}

impl fmt::Display for StoreError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Io(error) => write!(f, "the disk failed: {error}"),
            Self::Corrupt(error) => write!(f, "the data folder is damaged: {error}"),
            Self::Unusable(error) => f.write_str(error),
        }
    }
}

impl std::error::Error for StoreError {}

/// A persistent store, written by one thread and read by any.
pub trait Store {
    /// A handle for reading concurrently with the writer.
    type Reader: Reader;

    /// Loads the state needed at startup.
    ///
    /// # Errors
    /// The data folder is unreadable or inconsistent.
    fn load(&mut self) -> Result<LoadedState, StoreError>;

    /// Writes a batch atomically. It is durable (fsynced) on return.
    ///
    /// # Errors
    /// None of the batch was stored, and it can be retried.
    fn commit(&mut self, batch: &Batch) -> Result<Committed, StoreError>;

    /// Checks whether there is space for client writes. Replicated events may still fit beyond that
    /// point: they are on other disks already and must reach this one to be safe.
    ///
    /// # Errors
    /// Why there is no space, and what to do.
    fn check_space(&self) -> Result<(), String> {
        Ok(())
    }

    /// Frees the memory that only speeds up heavy writing. It is called while little is written.
    fn release_memory(&self) {}

    /// Returns a read handle.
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
