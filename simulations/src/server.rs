//! A simulated server: the real core on a simulated disk, and its driver (`drive.rs`).

mod drive;
pub(crate) mod hello;

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use chatty_core::event::Identity;
use chatty_core::event::Retention;
use chatty_core::id::{
    EventId, Generation, Log, Origin, PersistToken, RoomId, ServerId, ServerName,
};
use chatty_core::io::{DiskHealth, Input};
use chatty_core::replica::Replica;
use chatty_core::rng::Rng;
use chatty_core::session::ServerAddr;
use chatty_core::store::{Batch, Committed, Entry};
use chatty_core::time::Time;
use chatty_core::wire::frame::{CHANGES_FROM, SERVER_MINOR};

use crate::environment::disk::Disk;
use crate::injection::certificates::Expired;
use crate::injection::effects::Cause;
use crate::injection::lasting::DiskStall;
use crate::injection::newer_version::NewerVersion;

/// The port of a server that has not moved.
const FIRST_PORT: u16 = 7;

/// A simulated server.
pub(crate) struct Server {
    /// Its index in the configuration. A copy has the index of its original.
    pub(crate) index: usize,
    pub(crate) server_name: ServerName,
    /// Its port, which changes when it moves.
    pub(crate) port: u16,
    pub(crate) generation: Generation,
    pub(crate) id: ServerId,
    pub(crate) origin: Origin,
    /// The health of its disk when its run started.
    pub(crate) disk_health: DiskHealth,
    /// How many times it started.
    pub(crate) run: u64,
    pub(crate) disk: Disk,
    /// The disks that this server name had before.
    lost_disks: Vec<Disk>,
    /// Whether an older state of its disk was ever restored.
    pub(crate) was_rolled_back: bool,
    pub(crate) replica: Option<Replica>,
    /// The files on its disk whose messages are not known to be live.
    pub(crate) orphaned_files: BTreeSet<Identity>,
    last_origin: Option<Origin>,
    inbox: VecDeque<Input>,
    tick_at: Option<Time>,
    paused_until: Option<Time>,
    /// When it next saves its buffered read positions.
    checkpoint_due: Time,
    /// Its clock's baseline offset, and the additional offset from faults.
    pub(crate) drift_ms: i64,
    pub(crate) skew_ms: i64,
    pub(crate) skewed_by: Cause,
    /// How much longer a write takes.
    pub(crate) slow_micros: u64,
    pub(crate) full: bool,
    /// The last fault that made its disk hang or crawl.
    pub(crate) stall: Option<DiskStall>,
    /// How late its loop runs, and until when.
    pub(crate) sluggish: (u64, Time),
    /// The injection that will crash it during its next write.
    pub(crate) torn_write: Option<usize>,
    /// The minor version of its release.
    pub(crate) minor: u16,
    /// Whether it speaks the client protocol of a release that knows nothing of majorities.
    pub(crate) has_older_protocol: bool,
    /// Its retention setting, if that is not the swarm's.
    pub(crate) retention: Option<Retention>,
    /// Set if it runs a newer version than the others.
    pub(crate) newer: Option<NewerVersion>,
    /// The injection that corrupted its disk, and whether its run has noticed.
    pub(crate) rot_cause: Cause,
    pub(crate) damaged: bool,
    /// Its certificate, if expired, and its next sequence number when it became isolated with it.
    pub(crate) expired: Option<Expired>,
    pub(crate) outside_from: Option<u64>,
    /// Its next sequence number when it noticed that its run is forked.
    pub(crate) forked_from: Option<u64>,
    /// Since when it has been reported as rolled back, which the operator reads.
    pub(crate) accused_at: Option<Time>,
    saving: Option<(PersistToken, Arc<Batch>)>,
    /// The disk's contents before the last write, if disks lie about syncing.
    unsynced: Option<Box<Disk>>,
    cluster: Vec<ServerAddr>,
    life: Lifecycle,
}

/// What happens to a server after it stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Lifecycle {
    /// It restarts.
    Restarts,
    /// It has not joined the cluster, or has left it.
    Outside,
    /// It was a copy and has been stopped permanently.
    Retired,
}

pub(crate) fn name_of_server(n: usize) -> ServerName {
    ServerName::new(format!("s{}", n + 1)).unwrap_or_else(|name| panic!("{name} is no slot"))
}

pub(crate) fn addr_of(n: usize) -> String {
    format!("s{}:{FIRST_PORT}", n + 1)
}

/// Whether a crash can leave a part of this batch on the disk.
fn can_tear(batch: &Batch) -> bool {
    !batch.entries.is_empty() || batch.roster.is_some()
}

impl Server {
    pub(crate) fn new(n: usize, all: usize, rng: &mut Rng) -> Self {
        let cluster =
            (0..all).map(|n| ServerAddr { name: name_of_server(n), addr: addr_of(n) }).collect();
        Self {
            index: n,
            server_name: name_of_server(n),
            port: FIRST_PORT,
            generation: 1,
            id: ServerId::new(rng.bits128()),
            origin: Origin::new(0),
            disk_health: DiskHealth::Sound,
            run: 0,
            disk: Disk::default(),
            lost_disks: Vec::new(),
            was_rolled_back: false,
            replica: None,
            orphaned_files: BTreeSet::new(),
            last_origin: None,
            inbox: VecDeque::new(),
            tick_at: None,
            paused_until: None,
            checkpoint_due: Time::default(),
            drift_ms: 0,
            skew_ms: 0,
            skewed_by: None,
            slow_micros: 0,
            full: false,
            stall: None,
            sluggish: (0, Time::default()),
            torn_write: None,
            minor: SERVER_MINOR,
            has_older_protocol: false,
            retention: None,
            newer: None,
            rot_cause: None,
            damaged: false,
            expired: None,
            outside_from: None,
            forked_from: None,
            accused_at: None,
            saving: None,
            unsynced: None,
            cluster,
            life: Lifecycle::Restarts,
        }
    }

    /// A server started from a copy of the original's data folder.
    pub(crate) fn copy_of(original: &Self) -> Self {
        let mut copy = Self::new(original.index, 0, &mut Rng::new(0));
        copy.expired = original.expired;
        copy.generation = original.generation;
        copy.port = original.port;
        copy.minor = original.minor;
        copy.id = original.id;
        copy.disk = original.disk.clone();
        copy.last_origin = original.last_origin;
        copy.cluster.clone_from(&original.cluster);
        copy
    }

    /// A clone of the original's machine, including its memory.
    pub(crate) fn clone_of(original: &Self) -> Option<Self> {
        let mut clone = Self::copy_of(original);
        clone.replica = Some(original.replica.clone()?);
        clone.origin = original.origin;
        clone.disk_health = original.disk_health;
        clone.run = original.run;
        clone.inbox = original.inbox.clone();
        clone.tick_at = original.tick_at;
        clone.saving = original.saving.clone();
        clone.unsynced = original.unsynced.clone();
        clone.drift_ms = original.drift_ms;
        clone.forked_from = original.forked_from;
        clone.orphaned_files.clone_from(&original.orphaned_files);
        Some(clone)
    }

    /// Whether it was a copy that has been stopped permanently.
    pub(crate) fn is_retired(&self) -> bool {
        self.life == Lifecycle::Retired
    }

    /// Its current address.
    pub(crate) fn addr(&self) -> String {
        format!("{}:{}", self.server_name, self.port)
    }

    /// Whether it has not joined the cluster, or has left it.
    pub(crate) fn is_outside(&self) -> bool {
        self.life == Lifecycle::Outside
    }

    /// Prepares its folder for joining: the logs stay, under a new disk ID.
    pub(crate) fn leave(&mut self, rng: &mut Rng) {
        self.life = Lifecycle::Outside;
        self.id = ServerId::new(rng.bits128());
        self.last_origin = None;
        self.disk.roster = None;
        self.disk.standing = DiskHealth::Sound;
    }

    /// Lets it start again, with a certificate of this generation.
    pub(crate) const fn enter(&mut self, generation: Generation) {
        self.life = Lifecycle::Restarts;
        self.generation = generation;
    }

    /// How many events of a log were on a disk that it has lost.
    pub(crate) fn lost_upto(&self, log: Log) -> u64 {
        self.lost_disks.iter().map(|disk| disk.upto(log)).max().unwrap_or(0)
    }

    /// Whether a file was whole on a disk that it has lost.
    pub(crate) fn has_lost_file(&self, message: &Identity) -> bool {
        self.lost_disks.iter().any(|disk| disk.has_whole(message))
    }

    /// Stops a copy permanently and returns its disk.
    pub(crate) fn retire(&mut self) -> Disk {
        self.life = Lifecycle::Retired;
        std::mem::take(&mut self.disk)
    }

    /// Whether it has lost a disk, or a part of one.
    pub(crate) const fn has_lost_a_disk(&self) -> bool {
        !self.lost_disks.is_empty()
    }

    /// Its disk, and those that it has lost.
    pub(crate) fn all_disks(&self) -> impl Iterator<Item = &Disk> {
        self.lost_disks.iter().chain([&self.disk])
    }

    /// Records a disk that this server name once had.
    pub(crate) fn add_lost_disk(&mut self, disk: Disk) {
        self.lost_disks.push(disk);
    }

    /// Writes a batch as its release would. An older release stores feature changes without
    /// applying them.
    fn commit(&mut self, batch: &Batch) -> Result<Committed, String> {
        self.save_roster(batch);
        let committed = self.disk.try_commit(batch)?;
        if self.minor < CHANGES_FROM {
            self.disk.forget_features();
        }
        Ok(committed)
    }

    /// Syncs a batch's roster, which has its own files and precedes the rest.
    fn save_roster(&mut self, batch: &Batch) {
        self.disk.roster = batch.roster.clone().or(self.disk.roster.take());
    }

    /// Saves the buffered read positions, if that is due and the disk works.
    fn save_checkpoint(&mut self, now: Time) {
        if now < self.checkpoint_due || self.full || self.disk_stall(now).is_some() {
            return;
        }
        let Some(replica) = &self.replica else { return };

        let checkpoint = replica.checkpoint();
        self.checkpoint_due = now + checkpoint.pause();
        self.disk.checkpoint = checkpoint.encode();
    }

    /// Commits only a prefix of the write in progress. Returns `false` if there is none.
    pub(crate) fn tear_write(&mut self, rng: &mut Rng) -> bool {
        let Some((_, batch)) = self.saving.take_if(|(_, batch)| can_tear(batch)) else {
            return false;
        };

        let whole = rng.below(batch.entries.len().max(1) as u64) as usize;
        if !self.full {
            self.save_roster(&batch);
            let entries = batch.entries[..whole].to_vec();
            self.disk.commit(&Batch { entries, ..Batch::default() });
        }
        true
    }

    pub(crate) const fn is_alive(&self) -> bool {
        self.replica.is_some()
    }

    pub(crate) fn is_paused(&self, now: Time) -> bool {
        self.paused_until.is_some_and(|until| until > now)
    }

    /// The fault that makes its disk hang or crawl now.
    pub(crate) fn disk_stall(&self, now: Time) -> Option<DiskStall> {
        self.stall.filter(|stall| stall.is_active(now))
    }

    pub(crate) const fn pause(&mut self, until: Time) {
        self.paused_until = Some(until);
    }

    pub(crate) const fn resume(&mut self) {
        self.paused_until = None;
    }

    /// Whether this server has the message on its disk, or had it on one that was lost.
    pub(crate) fn ever_had(&self, identity: &Identity) -> bool {
        self.disk.has(identity)
            || identity.mid.unix_ms() <= self.disk.floor_ms(identity.room)
            || self.lost_disks.iter().any(|disk| disk.has(identity))
    }

    /// The highest retention cutoff of a room on any disk that this server has had.
    pub(crate) fn highest_cutoff_ms(&self, room: RoomId) -> u64 {
        self.all_disks().map(|disk| disk.floor_ms(room)).max().unwrap_or_default()
    }

    /// Loses the disk. The authority issues the server's next certificate.
    pub(crate) fn lose_disk(&mut self, rng: &mut Rng) {
        self.lost_disks.push(std::mem::take(&mut self.disk));
        self.generation += 1;
        self.id = ServerId::new(rng.bits128());
        self.last_origin = None;
    }

    /// Damages some logs at random positions. The intact prefixes are kept, everything else is
    /// rebuilt from them, and the disk is marked as lossy.
    pub(crate) fn salvage_random_damage(&mut self, rng: &mut Rng) {
        let salvaged = self.disk.salvage_random_damage(rng);
        self.lost_disks.push(std::mem::replace(&mut self.disk, salvaged));
    }

    /// Damages one event and truncates its log there. Returns the events that followed it.
    pub(crate) fn salvage_before(&mut self, damaged: EventId) -> Vec<Entry> {
        let (salvaged, behind) = self.disk.salvage_before(damaged);
        self.lost_disks.push(std::mem::replace(&mut self.disk, salvaged));
        behind
    }

    /// The input that salvages those events, once the disk has caught up with the others.
    pub(crate) fn salvaged(&self, behind: Vec<Entry>) -> Input {
        let damaged = self.lost_disks.last().unwrap_or(&self.disk);
        Input::Recovered(self.disk.missing_from(damaged, behind))
    }

    /// Truncates the logs at their corrupted events, as for damage.
    pub(crate) fn salvage_rot(&mut self) {
        let salvaged = self.disk.salvage_rot();
        self.lost_disks.push(std::mem::replace(&mut self.disk, salvaged));
    }

    /// Restores an older state of the disk.
    pub(crate) fn roll_back(&mut self, snapshot: Disk) {
        self.was_rolled_back = true;
        self.lost_disks.push(std::mem::replace(&mut self.disk, snapshot));
    }
}
