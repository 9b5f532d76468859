//! An in-memory disk that stores rows as written. As in the database, [`plan`] decides what is
//! written and [`answer`] answers queries.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::ops::Bound;
use std::sync::Arc;

use chatty_protocol::types::disk_health::DiskHealth;
use chatty_protocol::types::event::{CHAIN_START, Event, Identity};
use chatty_protocol::types::id::{AccountId, Log, RoomId, ServerId, ServerName};
use chatty_protocol::types::roster::StoredRoster;
use chatty_protocol::types::time::Key;
use chatty_protocol::types::vector::Vector;

use crate::store::activity::ActivityRecord;
use crate::store::annotations::AnnotationRecord;
use crate::store::files::FileRow;
use crate::store::register::{Register, RegisterKey};
use crate::store::{
    Batch, Committed, Entry, LoadedLog, LoadedState, NameHolder, Query, RoomChecksum, Row, Rows,
    SavedTime, StoreReader, Successor, answer, plan,
};

/// The contents of a disk. Tests inspect and corrupt its rows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Disk {
    /// The events of each log, from the first.
    pub logs: BTreeMap<Log, Vec<Entry>>,
    /// The timelines.
    pub places: BTreeMap<RoomId, BTreeSet<Key>>,
    /// All keys of each message, the smallest first.
    pub keys: BTreeMap<Identity, Vec<Key>>,
    /// The merged register values.
    pub registers: BTreeMap<RegisterKey, Register>,
    /// The records of annotated messages.
    pub annotations: BTreeMap<Identity, AnnotationRecord>,
    /// Each user's records of messages.
    pub activity: BTreeMap<(Identity, AccountId), ActivityRecord>,
    /// The rows of files.
    pub files: BTreeMap<Identity, FileRow>,
    /// The events that are to be erased.
    pub lost: BTreeMap<Key, Successor>,
    /// Each room's checksum.
    pub sums: BTreeMap<RoomId, RoomChecksum>,
    /// What other servers have announced to hold.
    pub disks: BTreeMap<(ServerId, Log), u64>,
    /// The holder of each server name.
    pub slots: BTreeMap<ServerName, NameHolder>,
    /// The disk's health.
    pub standing: DiskHealth,
    /// The cluster time at the last write.
    pub time: Option<SavedTime>,
    /// The roster, which is outside the database.
    pub roster: Option<Arc<StoredRoster>>,
}

impl Disk {
    /// Writes and syncs a batch.
    ///
    /// # Panics
    /// If the batch leaves a gap in a log or changes an event, which is a bug in the core.
    pub fn commit(&mut self, batch: &Batch) -> Committed {
        self.roster = batch.roster.clone().or(self.roster.take());
        let Ok((rows, committed)) = plan(self, batch);
        for row in rows {
            self.write(row);
        }
        committed
    }

    /// Appends events to their logs, in one batch.
    pub fn append(&mut self, events: &[(Log, Event)]) -> Committed {
        self.commit(&self.batch(events))
    }

    /// A batch with the next events of some logs.
    pub fn batch(&self, events: &[(Log, Event)]) -> Batch {
        let mut chains: BTreeMap<Log, u64> = BTreeMap::new();
        let entries = events.iter().map(|(log, event)| {
            let chain = chains.entry(*log).or_insert_with(|| self.chain(*log));
            *chain = event.chain(*chain);
            Entry { log: *log, event: Arc::new(event.clone()), chain: *chain }
        });
        Batch { entries: entries.collect(), ..Batch::default() }
    }

    /// The chain at the last event of a log.
    fn chain(&self, log: Log) -> u64 {
        self.logs.get(&log).and_then(|log| log.last()).map_or(CHAIN_START, |last| last.chain)
    }

    fn write(&mut self, row: Row) {
        match row {
            Row::Event(entry) => {
                assert_eq!(entry.event.seq, self.upto(entry.log) + 1, "a log has no holes");
                let chain = entry.event.chain(self.chain(entry.log));
                assert_eq!(entry.chain, chain, "the chain holds on disk");
                self.logs.entry(entry.log).or_default().push(entry);
            }
            Row::Void(entry) => {
                let held = self.logs.get_mut(&entry.log);
                let at = usize::try_from(entry.event.seq - 1).unwrap_or(usize::MAX);
                let held = held.and_then(|log| log.get_mut(at));
                let Some(held) = held else { panic!("what is erased was there") };
                assert_eq!(entry.chain, held.chain, "what is left keeps its place");
                *held = entry;
            }
            Row::AddToTimeline(room, key) => {
                self.places.entry(room).or_default().insert(key);
            }
            Row::RemoveFromTimeline(room, key) => {
                self.places.entry(room).or_default().remove(&key);
            }
            Row::Keys(identity, keys) => {
                self.keys.insert(identity, keys);
            }
            Row::ForgetKey(identity) => {
                self.keys.remove(&identity);
            }
            Row::Register(key, value) => {
                self.registers.insert(key, value);
            }
            Row::ForgetRegister(key) => {
                self.registers.remove(&key);
            }
            Row::Annotations(message, record) => {
                self.annotations.insert(message, record);
            }
            Row::ForgetAnnotations(message) => {
                self.annotations.remove(&message);
            }
            Row::Activity(account, message, Some(record)) => {
                self.activity.insert((message, account), record);
            }
            Row::Activity(account, message, None) => {
                self.activity.remove(&(message, account));
            }
            Row::File(message, Some(row)) => {
                self.files.insert(message, row);
            }
            Row::File(message, None) => {
                self.files.remove(&message);
            }
            Row::Superseded(key, successor) => {
                self.lost.insert(key, successor);
            }
            Row::ForgetSuperseded(key) => {
                self.lost.remove(&key);
            }
            Row::RoomChecksum(room, sum) => {
                self.sums.insert(room, sum);
            }
            Row::Disk(server, log, upto) => {
                self.disks.insert((server, log), upto);
            }
            Row::ForgetDisk(server) => self.disks.retain(|(of, _), _| *of != server),
            Row::Slot(holder) => {
                self.slots.insert(holder.slot.clone(), holder);
            }
            Row::DiskHealth(disk_health) => self.standing = disk_health,
            Row::Time(time) => self.time = Some(time),
        }
    }

    /// Answers a query.
    pub fn read(&self, query: &Query) -> Rows {
        let Ok(rows) = answer(self, query);
        rows
    }

    /// The state that a server loads at startup.
    pub fn load(&self) -> LoadedState {
        let logs = self.logs.iter().filter_map(|(log, entries)| {
            let last = entries.last()?;
            Some(LoadedLog {
                log: *log,
                upto: last.event.seq,
                chain: last.chain,
                hlc: last.event.hlc,
            })
        });
        LoadedState {
            logs: logs.collect(),
            registers: self.registers.iter().map(|(k, v)| (*k, v.clone())).collect(),
            sums: self.sums.iter().map(|(room, sum)| (*room, *sum)).collect(),
            files: self.files.iter().map(|(message, row)| (*message, *row)).collect(),
            disks: self.disks.iter().map(|((server, log), upto)| (*server, *log, *upto)).collect(),
            slots: self.slots.values().cloned().collect(),
            disk_health: self.standing,
            roster: self.roster.clone(),
            time: self.time,
        }
    }

    /// How many events of a log it has.
    pub fn upto(&self, log: Log) -> u64 {
        self.logs.get(&log).map_or(0, |entries| entries.len() as u64)
    }

    /// The number of events in each log.
    pub fn within(&self) -> Arc<Vector> {
        Arc::new(self.logs.keys().map(|log| (*log, self.upto(*log))).collect())
    }
}

impl StoreReader for Disk {
    type Error = Infallible;

    fn events(
        &self,
        log: Log,
        from: u64,
        to: u64,
        bytes_max: usize,
    ) -> Result<Vec<Entry>, Infallible> {
        let mut bytes = 0;
        let entries = self.logs.get(&log).map_or(&[][..], Vec::as_slice);
        let skip = usize::try_from(from.saturating_sub(1)).unwrap_or(usize::MAX);
        let wanted = entries.iter().skip(skip).take_while(|entry| {
            let fits = entry.event.seq <= to && bytes < bytes_max.max(1);
            bytes += entry.event.cost();
            fits
        });
        Ok(wanted.cloned().collect())
    }

    fn keys_before(&self, room: RoomId, below: Key, limit: usize) -> Result<Vec<Key>, Infallible> {
        let keys = self.places.get(&room).into_iter().flat_map(|keys| keys.range(..below).rev());
        Ok(keys.take(limit).copied().collect())
    }

    fn keys_after(&self, room: RoomId, above: Key, limit: usize) -> Result<Vec<Key>, Infallible> {
        let above = (Bound::Excluded(above), Bound::Unbounded);
        let keys = self.places.get(&room).into_iter().flat_map(|keys| keys.range(above));
        Ok(keys.take(limit).copied().collect())
    }

    fn keys(&self, identity: &Identity) -> Result<Vec<Key>, Infallible> {
        Ok(self.keys.get(identity).cloned().unwrap_or_default())
    }

    fn identities(
        &self,
        after: Option<&Identity>,
        upto_ms: u64,
        limit: usize,
    ) -> Result<Vec<(Identity, Vec<Key>)>, Infallible> {
        let sort_key = |identity: &Identity| (identity.mid, identity.account, identity.room);
        let mut found: Vec<(Identity, Vec<Key>)> = self
            .keys
            .iter()
            .filter(|(identity, _)| identity.mid.unix_ms() <= upto_ms)
            .filter(|(identity, _)| after.is_none_or(|after| sort_key(identity) > sort_key(after)))
            .map(|(identity, keys)| (*identity, keys.clone()))
            .collect();
        found.sort_by_key(|(identity, _)| sort_key(identity));
        found.truncate(limit);
        Ok(found)
    }

    fn register(&self, key: &RegisterKey) -> Result<Option<Register>, Infallible> {
        Ok(self.registers.get(key).cloned())
    }

    fn feature_keys(&self, feature: u16, room: RoomId) -> Result<Vec<RegisterKey>, Infallible> {
        Ok(self.registers.range(RegisterKey::all_of(feature, room)).map(|(key, _)| *key).collect())
    }

    fn annotations(&self, message: &Identity) -> Result<Option<AnnotationRecord>, Infallible> {
        Ok(self.annotations.get(message).cloned())
    }

    fn activity(
        &self,
        account: AccountId,
        message: &Identity,
    ) -> Result<Option<ActivityRecord>, Infallible> {
        Ok(self.activity.get(&(*message, account)).cloned())
    }

    fn activity_of(
        &self,
        account: AccountId,
        room: Option<RoomId>,
        limit: usize,
    ) -> Result<Vec<(Identity, ActivityRecord)>, Infallible> {
        let all = self.activity.iter().rev();
        let own = all.filter(|((message, of), _)| {
            *of == account && room.is_none_or(|room| room == message.room)
        });
        Ok(own.take(limit).map(|((message, _), record)| (*message, record.clone())).collect())
    }

    fn activity_accounts(&self, message: &Identity) -> Result<Vec<(AccountId, bool)>, Infallible> {
        let all = self
            .activity
            .range((*message, AccountId::new(0))..=(*message, AccountId::new(u128::MAX)));
        Ok(all.map(|((_, account), record)| (*account, record.follows())).collect())
    }

    fn superseded(
        &self,
        after: Option<Key>,
        limit: usize,
    ) -> Result<Vec<(Key, Successor)>, Infallible> {
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        let lost = self.lost.range((from, Bound::Unbounded));
        Ok(lost.take(limit).map(|(key, successor)| (*key, *successor)).collect())
    }

    fn sum(&self, room: RoomId) -> Result<RoomChecksum, Infallible> {
        Ok(self.sums.get(&room).copied().unwrap_or_default())
    }

    fn slot(&self, server_name: &ServerName) -> Result<Option<NameHolder>, Infallible> {
        Ok(self.slots.get(server_name).cloned())
    }
}

/// A disk whose event reads pass through a function that counts, corrupts or fails them.
pub struct InterceptedDisk<'a, F> {
    /// The underlying disk.
    pub disk: &'a Disk,
    /// Maps the result of each read of a log.
    pub events: F,
}

fn infallible<T, E>(read: Result<T, Infallible>) -> Result<T, E> {
    let Ok(read) = read;
    Ok(read)
}

impl<E, F: Fn(Vec<Entry>) -> Result<Vec<Entry>, E>> StoreReader for InterceptedDisk<'_, F> {
    type Error = E;

    fn events(&self, log: Log, from: u64, to: u64, max: usize) -> Result<Vec<Entry>, E> {
        let Ok(entries) = self.disk.events(log, from, to, max);
        (self.events)(entries)
    }

    fn keys_before(&self, room: RoomId, below: Key, limit: usize) -> Result<Vec<Key>, E> {
        infallible(self.disk.keys_before(room, below, limit))
    }

    fn keys_after(&self, room: RoomId, above: Key, limit: usize) -> Result<Vec<Key>, E> {
        infallible(self.disk.keys_after(room, above, limit))
    }

    fn keys(&self, identity: &Identity) -> Result<Vec<Key>, E> {
        infallible(self.disk.keys(identity))
    }

    fn identities(
        &self,
        after: Option<&Identity>,
        upto_ms: u64,
        limit: usize,
    ) -> Result<Vec<(Identity, Vec<Key>)>, E> {
        infallible(self.disk.identities(after, upto_ms, limit))
    }

    fn register(&self, key: &RegisterKey) -> Result<Option<Register>, E> {
        infallible(self.disk.register(key))
    }

    fn feature_keys(&self, feature: u16, room: RoomId) -> Result<Vec<RegisterKey>, E> {
        infallible(self.disk.feature_keys(feature, room))
    }

    fn annotations(&self, message: &Identity) -> Result<Option<AnnotationRecord>, E> {
        infallible(self.disk.annotations(message))
    }

    fn activity(
        &self,
        account: AccountId,
        message: &Identity,
    ) -> Result<Option<ActivityRecord>, E> {
        infallible(self.disk.activity(account, message))
    }

    fn activity_of(
        &self,
        account: AccountId,
        room: Option<RoomId>,
        limit: usize,
    ) -> Result<Vec<(Identity, ActivityRecord)>, E> {
        infallible(self.disk.activity_of(account, room, limit))
    }

    fn activity_accounts(&self, message: &Identity) -> Result<Vec<(AccountId, bool)>, E> {
        infallible(self.disk.activity_accounts(message))
    }

    fn superseded(&self, after: Option<Key>, limit: usize) -> Result<Vec<(Key, Successor)>, E> {
        infallible(self.disk.superseded(after, limit))
    }

    fn sum(&self, room: RoomId) -> Result<RoomChecksum, E> {
        infallible(self.disk.sum(room))
    }

    fn slot(&self, server_name: &ServerName) -> Result<Option<NameHolder>, E> {
        infallible(self.disk.slot(server_name))
    }
}
