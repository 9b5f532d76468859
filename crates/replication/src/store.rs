//! The storage model: what a disk holds, what a write does and how queries are answered.
//!
//! The rules are pure functions over the lookups of a [`StoreReader`], so the real database and the
//! simulator's disk share all of them. This file has the types and traits that connect the two
//! sides:
//!
//! - To write, a server passes a [`Batch`] to its [`Store`]. [`plan`] turns the batch into [`Row`]s
//!   for its events and all that is derived from them. The store writes those rows atomically.
//! - To read, the server passes a [`Query`] to a [`Reader`], which calls [`answer`].
//! - At startup, the server gets a [`LoadedState`].
//!
//! A message's *identity* is its room, its author and its ID. A message that was resent to another
//! server has several events with one identity. The one with the smallest [`Key`] is the timeline
//! entry. The others are *aliases*, which no timeline shows.
//!
//! To *erase* an event is to replace it with a *stub*, which has its hash but not its contents. Two
//! background jobs do that, one step in a batch:
//!
//! - The *sweep* erases expired messages. A message has expired if the time in its ID is at or
//!   before its room's *retention cutoff*, which some names call the "floor".
//! - *Compaction* erases *superseded* events, such as an old topic or a deleted message. They wait
//!   in a queue on disk until the event that superseded them is replicated.

pub mod activity;
pub mod annotations;
pub mod audit;
#[doc(hidden)]
pub mod creations;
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
    /// The new roster, or this server's vote on the next one. It is stored outside the database,
    /// and synced before the rest of the batch.
    pub roster: Option<Arc<StoredRoster>>,
    /// The events to append. Those of one log are in order, have no gaps, and continue what the
    /// disk holds.
    pub entries: Vec<Entry>,
    /// How much of each log other servers have on their disks, as `(server, log, event count)`.
    pub disks: Vec<(ServerId, Log, u64)>,
    /// New holders of server names, and holders whose version changed. If a holder is replaced,
    /// its stored event counts (see [`Self::disks`]) are dropped.
    pub slots: Vec<NameHolder>,
    /// The disk's new health state.
    pub disk_health: Option<DiskHealth>,
    /// The cluster time. It is saved with other writes and causes none by itself.
    pub time: Option<SavedTime>,
    /// The retention cutoffs that are replicated. A message that has expired by one of these is
    /// stored only as a stub.
    pub floors: RetentionCutoffs,
    /// Where to run a step of the sweep, or `None` to run none.
    pub sweep: Option<SweepAfter>,
    /// The step of compaction to run, if any.
    pub compact: Option<Compaction>,
}

/// What a server saves about the time, so that its next run can tell if the host's clock is wrong.
/// The first three fields are in Unix milliseconds, and 0 if unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub struct SavedTime {
    /// The time that a majority of the voters agreed on, advanced by the monotonic clock.
    pub agreed_ms: u64,
    /// The newest timestamp that this server issued, or that its clock adopted from another server.
    pub stamped_ms: u64,
    /// The date that the operator confirmed, or that a sole voter's clock reached without jumping.
    /// It is advanced by the monotonic clock.
    pub confirmed_ms: u64,
    /// The correction that this server adds to its host's wall clock, in milliseconds.
    pub offset_ms: i64,
}

impl SavedTime {
    /// The last date that a majority or the operator vouched for.
    pub fn vouched_ms(self) -> u64 {
        self.agreed_ms.max(self.confirmed_ms)
    }
}

/// Why an event is in the compaction queue.
///
/// `Register` and `Event` name what has superseded the queued event, which is erased once that is
/// replicated. With `Account` and `Activity`, the queued event is not erased. It has started a long
/// job, which compaction continues in steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub enum Successor {
    /// The queued event is an outdated write of this register. The register's current winner has
    /// superseded it.
    Register(RegisterKey),
    /// This event has superseded the queued one. It is, for example, a tombstone, a newer edit or
    /// reaction, or a retention cutoff.
    Event(EventId),
    /// The queued event has deleted this account with its messages and reactions. The search for
    /// those continues after the given identity.
    Account(AccountId, SweepAfter),
    /// The queued event marks the first use of [Activity](activity). Adding the older messages to
    /// that index continues after the given identity.
    Activity(SweepAfter),
}

/// A request for one step of compaction.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Compaction {
    /// The key in the compaction queue after which to resume. `None` starts at the beginning.
    pub after: Option<Key>,
    /// The replicated events. Only an event that one of these has superseded may be erased.
    pub replicated: Arc<Vector>,
}

/// For each room, the Unix millisecond up to which its messages have expired.
pub type RetentionCutoffs = Arc<BTreeMap<RoomId, u64>>;

/// The identity after which a scan of all message identities resumes. `None` starts at the
/// beginning.
pub type SweepAfter = Option<Identity>;

impl Batch {
    /// Whether the batch has nothing urgent. The event counts of other servers, the time and the
    /// retention cutoffs can wait for the next write.
    pub fn can_wait(&self) -> bool {
        self.entries.is_empty()
            && self.roster.is_none()
            && self.slots.is_empty()
            && self.disk_health.is_none()
            && self.sweep.is_none()
            && self.compact.is_none()
    }
}

/// The server that currently has a server name, and its version. A server is identified by its
/// disk, so a name gets a new holder when the disk is replaced.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NameHolder {
    /// The server name.
    pub slot: ServerName,
    /// The ID of the holder's disk.
    pub server: ServerId,
    /// The generation of the holder's certificate.
    pub generation: Generation,
    /// The minor protocol version that the holder used when it was last connected, if known.
    pub minor: Option<u16>,
}

/// How a written event affected the timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// The event is not a message, or its kind is unknown.
    NoMessage,
    /// A new message.
    New,
    /// The message already exists with a smaller key, so this event is only an alias.
    Alias {
        /// The existing key.
        of: Key,
    },
    /// The message existed with a larger key, and moves to this event's key.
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
    /// The new checksums of the rooms that the batch changed.
    pub sums: Vec<(RoomId, RoomChecksum)>,
    /// The progress of the sweep, if the batch ran a step of it.
    pub swept: Option<Swept>,
    /// The progress of the compaction, if the batch ran a step of it.
    pub compacted: Option<Compacted>,
    /// The new state of each annotated message that the batch's events concern.
    pub annotated: BTreeMap<Identity, Annotations>,
    /// The messages with a file that entered a timeline (`Some`) or left it (`None`).
    pub files: BTreeMap<Identity, Option<FileRow>>,
    /// For the first message of each thread that has a new reply, the users who follow the thread.
    /// Some of them may have lost access to it.
    pub thread_followers: BTreeMap<Identity, Vec<AccountId>>,
    /// The users and conversations whose [Activity](activity) may have changed.
    /// [`activity::EVERYONE`] stands for all members.
    pub activity: BTreeSet<(AccountId, RoomId)>,
    /// The users whose reminders or scheduled messages have changed.
    pub plans: BTreeSet<AccountId>,
    /// The earliest position that the batch added to the list of reminders and of scheduled
    /// messages that could not be sent. See [`scheduled::PlanQuery::Due`].
    pub first_alert: Option<Key>,
}

/// How far a step of the sweep or of compaction has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum EraseProgress<T> {
    /// There may be more to do. The next step resumes after this position.
    Upto(T),
    /// The scan is complete.
    All,
}

/// The progress of the sweep.
pub type Swept = EraseProgress<Identity>;

/// The progress of compaction.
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
    /// Adds a message, given its [`entry_hash`].
    pub(crate) const fn add(&mut self, hash: u64) {
        self.messages = self.messages.wrapping_add(1);
        self.digest = self.digest.wrapping_add(hash);
    }

    /// Removes a message, given its [`entry_hash`].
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

/// The retention cutoff in a room's [`Register::Floor`], in Unix milliseconds, or 0 if it has none.
fn cutoff_of(register: Option<&Register>) -> u64 {
    match register {
        Some(Register::Floor { ms, .. }) => *ms,
        _ => 0,
    }
}

/// Whether the time in a message's ID is at or before a retention cutoff, so that the message has
/// expired. A cutoff of 0 means none.
#[doc(hidden)]
pub const fn is_before_cutoff(mid: Mid, cutoff_ms: u64) -> bool {
    cutoff_ms > 0 && mid.unix_ms() <= cutoff_ms
}

/// How far the time in an indexed change's ID may be ahead of the change's timestamp. This is the
/// allowed clock skew.
const CHANGE_ID_AHEAD_MS: u64 = 2000;

/// Whether the disk indexes a change with this ID and timestamp, so that a retry finds it.
///
/// The index is sorted by the time in the IDs, but a client may put any time there. Two kinds of
/// IDs are left out, because they would slow the database down. An ID with the time 0 would sort
/// first, and make the database rewrite tables that it can leave alone while rows arrive in order.
/// An ID far in the future would force a lookup for every message, since only an ID that is newer
/// than all others is certainly new.
#[doc(hidden)]
pub fn indexes_change_id(mid: Mid, timestamp: Hlc) -> bool {
    let latest_ms = timestamp.ms().saturating_add(CHANGE_ID_AHEAD_MS);
    (1..=latest_ms).contains(&mid.unix_ms())
}

/// Whether an event is still shown under a retention cutoff. Only an expired message and the
/// updates about it are not.
#[doc(hidden)]
pub fn is_retained(event: &Event, cutoff_ms: u64) -> bool {
    if bug!(FloorOnStamp) {
        return event.identity().is_none() || event.hlc.ms() > cutoff_ms;
    }
    event.subject().is_none_or(|identity| !is_before_cutoff(identity.mid, cutoff_ms))
}

/// One row to write or remove. The store decides the layout on disk.
///
/// Besides the rooms' timelines there are other lists of keys, such as a thread's replies. Each is
/// stored as a timeline too, under a made-up room ID.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Row {
    /// Append an event to its log.
    Event(Entry),
    /// Replace an event of a log with its stub.
    Void(Entry),
    /// Add a message to a room's timeline.
    AddToTimeline(RoomId, Key),
    /// Remove a message from a room's timeline.
    RemoveFromTimeline(RoomId, Key),
    /// Set all keys of a message identity, in ascending order. The first is its timeline entry.
    Keys(Identity, Vec<Key>),
    /// Remove a message identity.
    ForgetKey(Identity),
    /// Set a register's merged value.
    Register(RegisterKey, Register),
    /// Remove a register.
    ForgetRegister(RegisterKey),
    /// Set the record of an annotated message.
    Annotations(Identity, AnnotationRecord),
    /// Remove the record of an annotated message.
    ForgetAnnotations(Identity),
    /// Set a user's Activity record of a message, or remove it (`None`).
    Activity(AccountId, Identity, Option<ActivityRecord>),
    /// Set the row of a message's file, or remove it (`None`).
    File(Identity, Option<FileRow>),
    /// Add an event to the compaction queue.
    Superseded(Key, Successor),
    /// Remove an event from the compaction queue.
    ForgetSuperseded(Key),
    /// Set a room's checksum.
    RoomChecksum(RoomId, RoomChecksum),
    /// Set how many events of a log another server has on its disk.
    Disk(ServerId, Log, u64),
    /// Remove all [`Row::Disk`]s of a server.
    ForgetDisk(ServerId),
    /// Set the holder of a server name.
    Slot(NameHolder),
    /// Set this disk's health.
    DiskHealth(DiskHealth),
    /// Save the cluster time.
    Time(SavedTime),
}

/// The lookups that a store provides. They see everything written by earlier batches.
pub trait StoreReader {
    /// Why a lookup failed.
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

    /// Up to `limit` identities of messages and changes after `after`, in the order of their IDs.
    /// Only IDs with a time up to `upto_ms` are included. Each identity comes with all its keys in
    /// ascending order.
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

    /// The record of a message's edits, reactions and replies, or `None` if it has no record.
    ///
    /// # Errors
    /// The read failed.
    fn annotations(&self, message: &Identity) -> Result<Option<AnnotationRecord>, Self::Error>;

    /// A user's Activity record of a message.
    ///
    /// # Errors
    /// The read failed.
    fn activity(
        &self,
        account: AccountId,
        message: &Identity,
    ) -> Result<Option<ActivityRecord>, Self::Error>;

    /// Up to `limit` of a user's Activity records, each with its message. They are from `room`, or
    /// from all conversations if that is `None`. Within a conversation, the newest come first.
    ///
    /// # Errors
    /// The read failed.
    fn activity_of(
        &self,
        account: AccountId,
        room: Option<RoomId>,
        limit: usize,
    ) -> Result<Vec<(Identity, ActivityRecord)>, Self::Error>;

    /// Up to `limit` entries of an Activity list before a key, newest first. Each is a position in
    /// the list and a message. By default, the list is computed from the records.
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

    /// The users who have an Activity record of a message, each with whether they follow its
    /// thread.
    ///
    /// # Errors
    /// The read failed.
    fn activity_accounts(&self, message: &Identity) -> Result<Vec<(AccountId, bool)>, Self::Error>;

    /// Up to `limit` entries of the compaction queue after `after`, in key order.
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
    /// How much of each log other servers have on their disks, as `(server, log, event count)`.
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
    /// The last timestamp of each log. The logs of imports are left out, because their timestamps
    /// don't come from a server's clock.
    pub fn last_stamps(&self) -> impl Iterator<Item = Hlc> {
        self.logs.iter().filter(|loaded| !loaded.log.origin.is_import()).map(|loaded| loaded.hlc)
    }

    /// The feature number of every feature register, with repetitions.
    pub fn features(&self) -> impl Iterator<Item = u16> {
        self.registers.iter().filter_map(|(register, _)| match register {
            RegisterKey::Feature(feature, ..) => Some(*feature),
            _ => None,
        })
    }

    /// Whether any feature has written a register. Servers of the first release cannot read the
    /// `Change` events that do that.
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

/// A handle that answers queries from a [`Store`], on any thread.
pub trait Reader: Clone + Send + 'static {
    /// Answers a query. The answer reflects every batch whose commit has returned.
    ///
    /// # Errors
    /// The disk failed or is damaged.
    fn read(&self, query: &Query) -> Result<Rows, StoreError>;
}

#[cfg(test)]
mod tests;
