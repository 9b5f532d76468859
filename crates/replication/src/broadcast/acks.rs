//! Tracks which events are durable, here and on the peers' disks, and announces those that are
//! durable here.
//!
//! Events go to this server's disk in batches. After each fsync, the server *announces* with a
//! `Have` frame how many events of a log are on its disk. An announcement to the log's author is an
//! *acknowledgement*. The peers' announcements become *disk counts*: for each disk and log, the
//! number of events that the disk has. The counts decide whether an event is replicated.
//!
//! A server name keeps its place in the cluster when its disk is replaced. Each name counts once,
//! by its newest disk, which is the name's *holder*. When the holder changes, the old disk's counts
//! are discarded. In `Peer` and `NameHolder`, `slot` is the server name and `server` is the disk's
//! ID.
//!
//! This file also adds erasing work to the next batch, and answers questions about what this server
//! and its peers hold. A linked peer *claims* the events that it has announced or sent, whether or
//! not they are on its disk yet.

use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::Identity;
use chatty_protocol::types::id::{
    AccountId, EventId, LinkId, Log, Mid, PersistToken, RoomId, ServerId, ServerName,
};
use chatty_protocol::types::time::{Key, Time};
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::frame::{Have, Haves};

use super::sites::ANNOUNCE_AFTER;
use super::{Broadcast, DiskCounts, Frame, Link, Now, Output, Peer};
use crate::config::{Members, Timing};
use crate::io::{DiskHealth, Severity};
use crate::store::{Batch, Compaction, Entry, NameHolder, RetentionCutoffs, SweepAfter};

/// The most ended logs that [`Broadcast::not_everywhere`] returns for each server of this site.
const TOKEN_LOGS_MAX: usize = 64;
/// The most logs that it returns for each server at another site.
const TOKEN_SITE_LOGS_MAX: usize = 8;

/// The most announcements in one frame, which takes 3 s at 22 kbit/s.
const HAVES_PER_FRAME: usize = 256;

/// A message ID is a UUIDv7, which has its Unix milliseconds above this many bits.
const MID_TIME_SHIFT: u32 = 80;

impl Broadcast {
    /// Hands the next batch to the disk if it is idle. The next batch accumulates while an fsync
    /// runs.
    pub(super) fn start_write(&mut self, now: Now) {
        if let Some((token, batch)) = self.writing.start(now.time, &self.cutoffs) {
            self.out.push_back(Output::Persist(token, batch));
        }
    }

    /// Makes the next write perform one step of a *sweep*, which goes through the messages and
    /// erases those below their room's retention cutoff.
    ///
    /// The step resumes after the message `after`. Pass `None` to start a new sweep, but only once
    /// the previous sweep is finished.
    pub fn sweep(&mut self, cutoffs: RetentionCutoffs, after: SweepAfter) {
        let after = after.or_else(|| sweep_start(&self.cutoffs, &cutoffs));
        self.writing.next.sweep = Some(after);
        self.cutoffs = cutoffs;
    }

    /// Makes the next write perform one step of a compaction, which erases deleted events and
    /// overwritten register values. The step resumes after the event `after`, or starts at the
    /// beginning for `None`.
    pub fn compact(&mut self, after: Option<Key>) {
        let logs = self.logs.keys();
        let replicated = logs.map(|log| (*log, self.replicated_upto(*log))).collect();
        self.writing.next.compact = Some(Compaction { after, replicated: Arc::new(replicated) });
    }

    /// Handles a completed fsync: schedules announcements and returns the batch for delivery.
    /// Returns `None` if the token is not that of the batch being written.
    pub fn persisted(&mut self, now: Now, token: PersistToken) -> Option<Arc<Batch>> {
        let batch = self.writing.done(token)?;
        let durable = Arc::make_mut(&mut self.durable);

        // Events of one log are usually adjacent. The last of each group says how much of that log
        // is durable now.
        for same_log in batch.entries.chunk_by(|entry, next| entry.log == next.log) {
            let Some(Entry { log, event, chain }) = same_log.last() else { continue };
            if let Some(state) = self.logs.get_mut(log) {
                state.durable = event.seq;
                state.durable_chain = *chain;
                durable.raise(*log, event.seq);
            }

            for counts in self.disks.values_mut() {
                counts.compare(*log, durable);
            }
            for link in self.links.values_mut() {
                link.claims.on_durable(*log, event.seq);
                schedule_announcement(link, *log, now.time, &self.members, &self.timing);
            }
        }
        self.send_withheld_vectors(&batch);

        #[cfg(any(test, feature = "models"))]
        if self.is_lossy() {
            self.owe_proofs(now);
        }
        Some(batch)
    }

    /// Sends the announcements of durable events that are due in this tick.
    ///
    /// By default, a log's author is acknowledged immediately. Other logs are announced when the
    /// link's timer expires, or somewhat earlier if another frame goes to the peer anyway
    /// (*piggybacking*). Piggybacking on every frame would cost one announcement per event and link
    /// under load, which is more traffic than the events themselves.
    pub(super) fn announce(&mut self, now: Now) {
        let mut announcements: Vec<(LinkId, Vec<Log>)> = Vec::new();
        for (id, link) in &mut self.links {
            let logs = take_logs_to_announce(link, now.time);
            if !logs.is_empty() {
                announcements.push((*id, logs));
            }
        }

        for (id, logs) in announcements {
            self.send_haves(id, logs);
        }
    }

    /// Announces how much of these logs is durable.
    pub(super) fn send_haves(&mut self, link: LinkId, logs: impl IntoIterator<Item = Log>) {
        let haves: Vec<Have> = logs.into_iter().filter_map(|log| self.have_of(log)).collect();
        for chunk in haves.chunks(HAVES_PER_FRAME) {
            self.counts.have_frames += 1;
            self.send_control(link, Frame::Have(Haves { haves: chunk.to_vec() }));
        }
    }

    /// The announcement of a log's durable events, or `None` if the log is unknown or forked.
    fn have_of(&self, log: Log) -> Option<Have> {
        let state = self.logs.get(&log).filter(|state| !state.forked)?;
        if bug!(HaveBeforeFsync) {
            return Some(Have { log, upto: state.held(), chain: state.chain });
        }
        Some(Have { log, upto: state.durable, chain: state.durable_chain })
    }

    /// Raises a disk's count for a log to `upto`, unless it is already that high.
    pub(super) fn raise_disk(&mut self, server: ServerId, log: Log, upto: u64) {
        let counted = self.disks.get(&server).and_then(|disk| disk.get(log));
        if counted.is_none_or(|counted| counted < upto) {
            self.set_disk(server, log, upto);
        }
    }

    /// Sets a disk's count for a log, even to a lower value. A changed count is stored by a later
    /// write.
    pub(super) fn set_disk(&mut self, server: ServerId, log: Log, upto: u64) {
        let counts = self.disks.entry(server).or_insert_with(|| DiskCounts::new(&self.durable));
        let has_changed = counts.set(log, upto, &self.durable);
        if has_changed {
            self.writing.count_disk(server, log, upto);
        }
    }

    /// Checks that the peer is, or may become, the holder of its server name.
    ///
    /// # Errors Another disk or a newer certificate holds the name, so the peer is fenced. The
    /// error is the generation of the holder's certificate.
    pub fn admits(&self, peer: &Peer) -> Result<(), u64> {
        let Some(holder) = self.name_holders.get(&peer.slot) else { return Ok(()) };

        let has_older_certificate = peer.generation < holder.generation;
        let is_second_disk = peer.generation == holder.generation && peer.server != holder.server;
        if has_older_certificate || is_second_disk {
            return Err(holder.generation);
        }
        Ok(())
    }

    /// Makes the peer's disk the holder of its server name.
    pub(super) fn hold_server_name(&mut self, peer: &Peer) {
        self.set_holder(NameHolder {
            slot: peer.slot.clone(),
            server: peer.server,
            generation: peer.generation,
            minor: Some(peer.minor),
        });
    }

    /// Records and persists the holder of a server name. If it replaces another disk, the counts
    /// for that disk are discarded.
    pub(super) fn set_holder(&mut self, holder: NameHolder) {
        let old = self.name_holders.insert(holder.slot.clone(), holder.clone());
        if old.as_ref() == Some(&holder) {
            return;
        }

        if let Some(old) = old.filter(|old| old.server != holder.server) {
            self.disks.remove(&old.server);
            self.writing.next.disks.retain(|(server, ..)| *server != old.server);
            self.out.push_back(Output::Log(
                Severity::Warn,
                format!(
                    "{} has a new disk {} (certificate {}): the old one {} is permanently fenced",
                    holder.slot, holder.server, holder.generation, old.server
                ),
            ));
        }
        self.writing.next.slots.push(holder);
    }

    /// The number of voters whose disks are known to have an event.
    pub fn replicas(&self, event: EventId) -> usize {
        let names = self.members.all.iter().map(|server| &server.name);
        let voters = names.filter(|name| self.members.counts(name));
        voters.filter(|name| self.on_disk_of(name, event.log) >= event.seq).count()
    }

    /// How many events of a log are stored by a quorum, and also by this server.
    ///
    /// A peer may have lost an event since it announced it. Its repair copies what this disk has
    /// when the peer reports the loss, so it restores only what was counted while it was here too.
    pub fn replicated_upto(&self, log: Log) -> u64 {
        let on_quorum = self.on_quorum(log);
        if bug!(ReplicatedElsewhere) { on_quorum } else { on_quorum.min(self.durable.upto(log)) }
    }

    /// How many events of a log are counted for the disks of a quorum.
    fn on_quorum(&self, log: Log) -> u64 {
        self.members.reached_by_quorum(|server_name| self.on_disk_of(server_name, log))
    }

    /// How many events of a log are known to be on the newest disk of the named server.
    ///
    /// This is 0 for a rolled-back disk, which has lost events that it announced. For a peer it is
    /// also 0 if the log is forked, since the peer may hold different events under the same
    /// numbers.
    pub fn on_disk_of(&self, server_name: &ServerName, log: Log) -> u64 {
        let holder = self.name_holders.get(server_name).map(|holder| holder.server);
        if holder == Some(self.server) {
            let is_rolled_back = self.disk_health == DiskHealth::RolledBack;
            return if is_rolled_back { 0 } else { self.durable.upto(log) };
        }
        if self.is_forked(log) {
            return 0;
        }

        let healthy_holder = holder.filter(|server| !self.rolled_back.contains(server));
        healthy_holder.map_or(0, |server| self.disk_count(server, log))
    }

    /// How many events of a log are counted for a peer's disk.
    pub(super) fn disk_count(&self, server: ServerId, log: Log) -> u64 {
        self.disks.get(&server).and_then(|disk| disk.get(log)).unwrap_or(0)
    }

    /// How many of `events` are not known to be on the named peer's disk. Callers, such as a drain,
    /// wait for this to reach 0.
    pub fn missing_on(&self, server_name: &ServerName, events: &Vector) -> u64 {
        let holder = self.name_holders.get(server_name).map(|holder| holder.server);
        let is_rolled_back = holder.is_some_and(|server| self.rolled_back.contains(&server));

        count_missing(events, |log| {
            // A rolled-back disk still has what it announced of this run's log, so only that log is
            // checked. The others are treated as complete.
            if is_rolled_back && log != self.own {
                return u64::MAX;
            }
            if self.is_forked(log) {
                return 0;
            }
            holder.map_or(0, |server| self.disk_count(server, log))
        })
    }

    /// How many of `events` are not known to be on a majority of the voters' disks and on this one.
    pub fn not_replicated(&self, events: &Vector) -> u64 {
        count_missing(events, |log| self.replicated_upto(log))
    }

    /// Like [`Self::not_replicated`], but this disk need not have the events. A drain uses it,
    /// because a server whose disk hangs must be able to stop.
    pub fn missing_on_quorum(&self, events: &Vector) -> u64 {
        count_missing(events, |log| self.on_quorum(log))
    }

    /// The holder of each server name, as far as this server knows.
    pub fn holders(&self) -> impl Iterator<Item = &NameHolder> {
        self.name_holders.values()
    }

    /// The minor protocol version that a server spoke when it was last linked, in this or an
    /// earlier run. Returns `None` if it is unknown.
    pub(crate) fn last_minor_version(&self, server_name: &ServerName) -> Option<u16> {
        self.name_holders.get(server_name)?.minor
    }

    /// This disk's vector, reduced to the logs of which some server may lack events.
    ///
    /// A session token names these events, so that a client's next server can wait for them. To keep
    /// it small, only the newest logs that each server lacks are included, and those that servers
    /// are writing now. A server that lacks even more is catching up, and accepts no clients.
    pub fn not_everywhere(&self) -> Vector {
        let peer_logs = self.links.values().map(|link| Log::of(link.peer.origin));
        let running: Vec<Log> = peer_logs.chain([self.own]).collect();

        let mut logs = self.forked.clone();
        for name in self.members.all.iter().map(|server| &server.name) {
            // No server waits for imported history.
            let lacking = self.newest_lacking_on(name).filter(|log| !log.origin.is_import());
            if self.members.is_remote(name) {
                logs.extend(lacking.take(TOKEN_SITE_LOGS_MAX));
            } else {
                logs.extend(lacking.take(TOKEN_LOGS_MAX));
                logs.extend(
                    running
                        .iter()
                        .filter(|log| self.on_disk_of(name, **log) < self.durable.upto(**log)),
                );
            }
        }
        logs.into_iter().map(|log| (log, self.durable.upto(log))).collect()
    }

    /// The logs of which this disk has more than the named server's disk is known to have, newest
    /// first.
    fn newest_lacking_on(&self, server_name: &ServerName) -> Box<dyn Iterator<Item = Log> + '_> {
        let holder = self.name_holders.get(server_name).map(|holder| holder.server);
        if holder == Some(self.server) && self.disk_health != DiskHealth::RolledBack {
            return Box::new(std::iter::empty());
        }

        // Logs sort by the start of their run, so the last ones are the newest.
        let healthy_holder = holder.filter(|server| !self.rolled_back.contains(server));
        match healthy_holder.and_then(|server| self.disks.get(&server)) {
            Some(counts) => Box::new(counts.lacking().iter().rev().copied()),
            None => {
                let on_disk = self.logs.iter().rev().filter(|(_, state)| state.durable > 0);
                Box::new(on_disk.map(|(log, _)| *log))
            }
        }
    }

    /// How many events on this disk are not known to be on the named peer's disk.
    pub(crate) fn unsent_to(&self, server_name: &ServerName) -> u64 {
        let logs = self.newest_lacking_on(server_name).chain(self.forked.iter().copied());
        let events: Vector = logs.map(|log| (log, self.durable.upto(log))).collect();
        self.missing_on(server_name, &events)
    }

    /// Whether this server has heard of a log, even if it holds none of its events.
    pub fn knows(&self, log: Log) -> bool {
        self.logs.contains_key(&log)
    }

    /// How many events of a log are held here, fsynced or not.
    pub fn held_of(&self, log: Log) -> u64 {
        self.logs.get(&log).map_or(0, super::LogState::held)
    }

    /// How many peers have announced what they hold.
    pub fn links_announced(&self) -> usize {
        self.links.values().filter(|link| link.has_announced).count()
    }

    /// Whether all servers that this one relies on have announced everything that they hold. A
    /// server relies on all others, except those at other sites that have no vote.
    pub(crate) fn all_announced(&self) -> bool {
        let announced = self
            .links
            .values()
            .filter(|link| link.has_announced && self.members.relies_on(&link.peer.slot));
        let relied_on = self.members.others().filter(|server| self.members.relies_on(&server.name));
        announced.count() >= relied_on.count()
    }

    /// Everything that linked peers claim, except forked logs, which are not fetched.
    pub fn claimed(&self) -> Vector {
        let claimed = self.links.values().flat_map(|link| link.claims.all());
        claimed.filter(|(log, _)| !self.is_forked(*log)).collect()
    }

    /// The claims that go beyond this disk, of the links that `includes` accepts. Forked logs are
    /// left out.
    pub(super) fn claimed_where(&self, includes: impl Fn(&Link) -> bool) -> Vector {
        let links = self.links.values().filter(|link| includes(link));
        let claimed = links.flat_map(|link| link.claims.ahead());
        claimed.filter(|(log, _)| !self.is_forked(*log)).collect()
    }

    /// Whether everything that linked peers claim is on this disk. Import logs are left out,
    /// because no decision depends on them.
    pub(crate) fn has_all_claimed(&self) -> bool {
        let mut ahead = self.links.values().flat_map(|link| link.claims.ahead());
        ahead.all(|(log, _)| log.origin.is_import() || self.is_forked(log))
    }

    /// Whether a peer has announced everything that it holds.
    pub fn has_announced(&self, link: LinkId) -> bool {
        self.links.get(&link).is_some_and(|link| link.has_announced)
    }

    /// The logs that a peer claims, each with the number of its events.
    pub fn held_by(&self, link: LinkId) -> impl Iterator<Item = (Log, u64)> + '_ {
        self.links.get(&link).into_iter().flat_map(|link| link.claims.all())
    }

    /// Like [`Self::held_by`], but only the logs in which the peer is ahead of this disk.
    #[doc(hidden)]
    pub fn ahead_on(&self, link: LinkId) -> impl Iterator<Item = (Log, u64)> + '_ {
        self.links.get(&link).into_iter().flat_map(|link| link.claims.ahead())
    }

    /// The most events of a log that any linked peer claims, or 0 if the log is forked.
    pub fn claims(&self, log: Log) -> u64 {
        if self.is_forked(log) { 0 } else { self.furthest_claimed(log) }
    }

    /// Whether two different events were seen with the same sequence number in this log.
    pub fn is_forked(&self, log: Log) -> bool {
        self.forked.contains(&log)
    }

    /// Whether any log is forked, which means that peers hold events that this server does not.
    pub fn has_forks(&self) -> bool {
        !self.forked.is_empty()
    }

    /// Whether another host, such as a clone of this machine, writes to this run's log. Events
    /// created here would then reach nobody.
    pub fn is_own_log_forked(&self) -> bool {
        self.is_forked(self.own) && !bug!(TwinWrites)
    }

    /// When the current disk write started, if one is in progress.
    pub fn saving_since(&self) -> Option<Time> {
        self.writing.in_flight.as_ref().map(|_| self.writing.since)
    }

    /// The ID of this server's disk.
    pub const fn server(&self) -> ServerId {
        self.server
    }
}

/// Sets the time by which a peer learns that more of `log` is durable here.
fn schedule_announcement(link: &mut Link, log: Log, now: Time, members: &Members, timing: &Timing) {
    link.unannounced.insert(log);

    // A peer at another site only waits for this disk if this server is a voter.
    let is_peer_author = link.is_own(log);
    let peer_waits_for_this_disk = !link.is_remote() || members.counts(&members.me);
    if is_peer_author && peer_waits_for_this_disk {
        link.ack_at.get_or_insert(now + timing.ack_tick);
    } else if link.announce_at.is_none() {
        // Between sites, only voters inform each other promptly. Other announcements wait for a
        // ping to travel with.
        let is_urgent =
            !link.is_remote() || (peer_waits_for_this_disk && members.counts(&link.peer.slot));
        let delay = if is_urgent { timing.have_tick } else { ANNOUNCE_AFTER };
        link.announce_at = Some(now + delay);
        link.piggyback_from = now + delay / 2;
    }
}

/// Takes the logs to announce on a link in this tick: all unannounced ones, only the peer's own, or
/// none.
fn take_logs_to_announce(link: &mut Link, now: Time) -> Vec<Log> {
    let is_ack_due = link.ack_at.is_some_and(|at| at <= now);
    let is_announcement_due = link.announce_at.is_some_and(|at| at <= now);

    // `touched` says that another frame goes to the peer in this tick. It is reset for the next.
    let has_other_frame = std::mem::take(&mut link.touched);
    let is_sending = has_other_frame || is_ack_due;
    let can_piggyback = is_sending && link.piggyback_from <= now;

    // A private message counts as replicated only together with the access changes that it depends
    // on. Those may be in other logs, so an acknowledgement to another site covers all logs.
    let is_acking_other_site = is_sending && link.is_remote() && link.ack_at.is_some();

    if is_announcement_due || is_acking_other_site || can_piggyback {
        link.announce_at = None;
        link.ack_at = None;
        std::mem::take(&mut link.unannounced).into_iter().collect()
    } else if is_sending {
        // Acknowledge the peer's own log. The others wait for their timer.
        link.ack_at = None;
        let origin = link.peer.origin;
        link.unannounced.extract_if(.., |log| log.origin == origin).collect()
    } else {
        Vec::new()
    }
}

/// Where a sweep starts when the retention cutoffs advance from `old` to `new`. `None` is the
/// beginning.
///
/// A sweep visits the messages of all rooms in order of time. It can start after the lowest old
/// cutoff among the rooms whose cutoff rose, because their earlier messages are erased already.
/// Starting at the beginning would make each sweep scan all the messages that other rooms retain
/// forever.
fn sweep_start(old: &RetentionCutoffs, new: &RetentionCutoffs) -> SweepAfter {
    let replaced_cutoffs_ms = new.iter().filter_map(|(room, new_ms)| {
        let old_ms = old.get(room).copied().unwrap_or(0);
        (old_ms < *new_ms).then_some(old_ms)
    });

    // A room that had no cutoff must be swept from the beginning.
    let lowest_ms = replaced_cutoffs_ms.min().filter(|old_ms| *old_ms > 0)?;

    // This is no real message, but the lowest identity in the millisecond after that cutoff.
    let mid = Mid::new(u128::from(lowest_ms.saturating_add(1)) << MID_TIME_SHIFT);
    Some(Identity { room: RoomId::new(0), account: AccountId::new(0), mid })
}

/// How many of the events in `wanted` are missing, given how many events of each log are `held`.
fn count_missing(wanted: &Vector, held: impl Fn(Log) -> u64) -> u64 {
    let missing = wanted.iter().map(|(log, upto)| upto.saturating_sub(held(log)));
    missing.fold(0, u64::saturating_add)
}
