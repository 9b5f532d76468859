//! Withholds messages until this server knows who may not read them.
//!
//! Logs are not ordered relative to each other. A server that is catching up may receive a message
//! before a ban that the sender's server knew of, and would show it to the banned user. Each
//! message in a private room therefore names the latest access changes
//! ([`TrailingFields::access`](crate::types::event::TrailingFields::access)): the newest one, and every one that
//! some server may lack. A server that lacks one withholds the message. It is still stored,
//! forwarded and acknowledged, but neither shown nor counted.
//!
//! A room with a key or a ban mask counts as private here.
//!
//! Suspending or deleting an account revokes access to all rooms, and a change of the cluster's owner
//! revokes it for rooms that the old owner never joined. These are stored in the cluster's own room,
//! and messages name them only while some server may lack them.
//!
//! The same goes for revocations, which end tokens: a revoked device or API token, a new password, or a guest's
//! first password. Messages name those of all accounts, because the accepting server may not know
//! every member of the room yet. Direct messages name suspensions and revocations too.
//!
//! All later entries of that log wait behind a withheld one, because a client takes an entry as
//! proof that it has the earlier ones. This is cheap: the server that wrote the message has
//! everything it names and forwards that. Only entries of a crashed server, whose log has ended,
//! wait long.
//!
//! A message is released when everything it names has arrived. It is also released when all servers
//! have been linked for a while and none has the missing change, which then removed nobody. Nothing
//! is known to be withheld after a restart, so each entry read from disk is checked, and withheld
//! from then on.
//!
//! Edits and reactions name access changes in the same way. While one is withheld, its message is
//! shown without any of its annotations.
//!
//! A message counts as replicated only together with everything it names. Otherwise losing a few
//! disks could leave it only on servers that cannot show it.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::is_restricted;
use crate::chat::registers::revocation::Revocation;
use crate::chat::sessions::delivery::checkpoints::Checkpoints;
use crate::chat::state::ReplicatedState;
use crate::node::Node;
use crate::store::register::{Register, RegisterKey, write_of};
use crate::store::{Batch, LoadedState};
use crate::types::event::{ACCESS_MAX, Change, Event, Identity, Kick, Leave};
use crate::types::id::{EventId, Log, RoomId};
use crate::types::message::{Annotations, MessageUpdate, SECOND_UPDATE};
use crate::types::time::{Key, Now, Time};
use crate::types::vector::Vector;
use crate::wire::session::Line;

/// The maximum number of withheld entries. Beyond it only their rooms are remembered, to be reread
/// later.
const ENTRIES_MAX: usize = 10_000;
/// The maximum number of rooms whose latest access changes are cached. For others they are looked
/// up on the next message.
const ROOMS_MAX: usize = 4096;
/// A change that no server has after all were linked this long is lost. Servers report what they
/// hold within a second.
const LOST_AFTER: Duration = Duration::from_secs(10);
/// The maximum number of local messages waiting for their dependencies to replicate. Beyond it,
/// messages are acknowledged without waiting.
const OWN_MAX: usize = 4096;

/// The withheld entries, and the access changes that new messages must name.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Withheld {
    /// The withheld entries, by log and position.
    logs: BTreeMap<Log, BTreeMap<Position, WithheldEntry>>,
    /// The total number of withheld entries.
    entry_count: usize,
    /// Rooms with withheld entries that did not fit, and the lowest key of those.
    overflow: BTreeMap<RoomId, Key>,
    /// Access changes that are on disk but still being applied.
    applying: BTreeSet<EventId>,
    /// The last durable vector, and the vector derived from it for clients. All clients share this
    /// copy.
    shown_cache: Option<(Arc<Vector>, Arc<Vector>)>,
    /// Events that no server has any more.
    lost: Vector,
    /// Since when all servers have been linked with nothing that this one lacks, and no entry was
    /// newly withheld.
    converged_since: Option<Time>,
    /// Each log's last access change per room. [`RoomId::cluster`] stands for all rooms.
    changes: BTreeMap<RoomId, BTreeMap<Log, Key>>,
    /// The last revocation in each log.
    revocations: BTreeMap<Log, Key>,
    checkpoints: Checkpoints,
    /// Messages in this server's log, with their dependencies that are not replicated yet.
    own: VecDeque<(u64, Vec<EventId>)>,
}

/// An entry's sequence number, and whether it is the last with that number. A reply follows the
/// update of its thread.
type Position = (u64, bool);

fn position_of(entry: &Line) -> Position {
    (entry.event.seq, entry.event.kind != SECOND_UPDATE)
}

/// A withheld entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct WithheldEntry {
    entry: Line,
    /// Its previous position, if it moved.
    from: Option<Key>,
}

/// Whether an event may revoke a user's read access to a room.
fn changes_access(event: &Event) -> bool {
    matches!(event.kind, Change::KIND | Kick::KIND | Leave::KIND) && event.annotation().is_none()
}

impl Withheld {
    /// The state after a start, with the revocations that are on the disk.
    pub(crate) fn load(loaded: &LoadedState) -> Self {
        let mut withheld = Self { checkpoints: Checkpoints::load(loaded), ..Self::default() };
        for (register, value) in &loaded.registers {
            withheld.note_revocation(register, value);
        }
        withheld
    }

    /// Remembers a write if it ends tokens.
    fn note_revocation(&mut self, register: &RegisterKey, value: &Register) {
        if let Some(Revocation::Tokens(key)) = Revocation::of(register, value)
            && !bug!(RevocationUnnamed)
        {
            let last = self.revocations.entry(key.event().log).or_insert(key);
            *last = key.max(*last);
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.logs.is_empty() && self.overflow.is_empty()
    }

    /// The access changes that are no longer waited for, because no server has them.
    pub(crate) const fn lost(&self) -> &Vector {
        &self.lost
    }

    /// Whether an entry is withheld, including one that did not fit.
    pub(crate) fn has(&self, node: &Node, entry: &Line) -> bool {
        let event = entry.key().event();
        self.logs.get(&event.log).is_some_and(|entries| entries.contains_key(&position_of(entry)))
            || (!self.overflow.is_empty() && self.lacks(node, entry))
    }

    /// Starts applying a persisted batch. Its access changes count once the whole batch is applied.
    pub(crate) fn begin_batch(&mut self, batch: &Batch) {
        for entry in batch.entries.iter().filter(|entry| changes_access(&entry.event)) {
            self.applying.insert(entry.event.id(entry.log));
            self.changes.remove(&entry.event.room);
            if let Some((register, value)) = write_of(entry.log, &entry.event) {
                self.note_revocation(&register, &value);
                self.checkpoints.note(&register, &value);
            }
        }
    }

    /// Completes the batch given to [`Self::begin_batch`].
    pub(crate) fn end_batch(&mut self, node: &Node) {
        self.checkpoints.resolve(|event| node.broadcast.durable().covers(event));
        self.applying.clear();
    }

    /// Whether an entry names a change that is not in effect here yet.
    fn lacks(&self, node: &Node, entry: &Line) -> bool {
        !self.has_all(node, &entry.event.access_dependencies())
    }

    /// Whether these annotations can be shown.
    pub(crate) fn allows(&self, node: &Node, annotations: &Annotations) -> bool {
        annotations.access.as_ref().is_none_or(|(_, access)| self.has_all(node, access))
    }

    /// Whether these access changes are in effect here.
    pub(crate) fn has_all(&self, node: &Node, access: &[EventId]) -> bool {
        let is_here = |event: &EventId| {
            let is_durable =
                node.broadcast.durable().covers(*event) && !self.checkpoints.is_incomplete(*event);
            (is_durable && (!self.applying.contains(event) || bug!(BanTakenInLate)))
                || self.lost.covers(*event)
        };
        access.iter().all(is_here) || bug!(WithheldShown)
    }

    /// The first withheld entry of a log.
    fn first(&self, log: Log) -> Option<u64> {
        self.logs.get(&log)?.keys().next().map(|(seq, _)| *seq)
    }

    /// Withholds an entry if it cannot be shown yet, and returns whether it did.
    pub(crate) fn withhold(&mut self, node: &Node, entry: &Line, from: Option<Key>) -> bool {
        let event = entry.key().event();
        let first = self.logs.get(&event.log).and_then(|entries| entries.keys().next());
        let is_behind = first.is_some_and(|first| *first < position_of(entry));
        if entry.event.is_update() && !is_behind && self.withhold_annotations(node, entry) {
            return true;
        }

        let waits = self.lacks(node, entry) || (is_behind && self.entry_count < ENTRIES_MAX);
        if waits {
            self.put(entry, from);
        }
        waits
    }

    /// If an entry lacks nothing itself but its annotations do, withholds those and returns true.
    /// They wait in the log of the annotation that named the change, so that the entry's own log is
    /// not held up.
    fn withhold_annotations(&mut self, node: &Node, entry: &Line) -> bool {
        let (Some(annotations), own) = entry.event.annotations_and_access() else { return false };
        let (Some(message), Some((key, _))) = (entry.event.subject(), &annotations.access) else {
            return false;
        };
        if self.allows(node, &annotations) || !self.has_all(node, &own) {
            return false;
        }

        let mut waiting =
            self.logs.values().flat_map(BTreeMap::values).map(|held| &held.entry.event);
        if !waiting.any(|event| event.is_update() && event.subject() == Some(message)) {
            let key = *key;
            let event = MessageUpdate::new(message, annotations).to_event(SECOND_UPDATE, key);
            self.put(&Line { origin: key.origin, event }, None);
        }
        true
    }

    /// Applies the annotations that `current` has for the withheld entries.
    pub(crate) fn refresh<'a>(&mut self, current: impl Fn(&Identity) -> Option<&'a Annotations>) {
        for entry in self.logs.values_mut().flat_map(BTreeMap::values_mut) {
            entry.entry.refresh(&current);
        }
    }

    /// Stores a withheld entry, or only its position if it does not fit.
    fn put(&mut self, entry: &Line, from: Option<Key>) {
        let key = entry.key();
        if self.entry_count >= ENTRIES_MAX {
            let since = self.overflow.entry(entry.event.room).or_insert(key);
            *since = key.min(*since);
            return;
        }

        let log = self.logs.entry(key.event().log).or_default();
        if let Entry::Vacant(vacant) = log.entry(position_of(entry)) {
            vacant.insert(WithheldEntry { entry: entry.clone(), from });
            self.entry_count += 1;
            self.converged_since = None;
            self.shown_cache = None;
        }
    }

    /// Filters entries read from disk down to those that can be shown, and withholds the rest.
    pub(crate) fn filter_visible(&mut self, node: &Node, mut entries: Vec<Line>) -> Vec<Line> {
        entries.retain_mut(|entry| {
            if self.withhold_annotations(node, entry) {
                entry.event = Arc::new(entry.event.with_annotations_withheld());
            }
            let lacks = self.lacks(node, entry) && !bug!(WithheldRead);
            if lacks {
                self.put(entry, None);
            }
            !lacks
        });
        entries
    }

    /// The vector that clients can be told they have: the durable one, up to each log's first
    /// withheld entry.
    pub(crate) fn shown(&mut self, durable: &Arc<Vector>) -> Arc<Vector> {
        if self.logs.is_empty() {
            return Arc::clone(durable);
        }
        if let Some((of, shown)) = &self.shown_cache
            && Arc::ptr_eq(of, durable)
        {
            return Arc::clone(shown);
        }

        let upto_first = |(log, upto): (Log, u64)| {
            let first = self.first(log).unwrap_or(u64::MAX);
            (log, upto.min(first.saturating_sub(1)))
        };
        let shown: Arc<Vector> = Arc::new(durable.iter().map(upto_first).collect());
        self.shown_cache = Some((Arc::clone(durable), Arc::clone(&shown)));
        shown
    }

    /// Removes the entries that can be shown now, in order within each log.
    fn take_ready(&mut self, node: &Node, now: Now) -> Vec<(Line, Option<Key>)> {
        let all_here = node.is_fully_synced().then(|| self.converged_since.unwrap_or(now.time));
        self.converged_since = all_here;
        let has_all = all_here.is_some_and(|since| now.time.since(since) >= LOST_AFTER);

        let durable = node.broadcast.durable();
        let lost = &mut self.lost;
        let mut ready = Vec::new();
        for entries in self.logs.values_mut() {
            while let Some(first) = entries.first_entry() {
                let mut missing = first.get().entry.event.access_dependencies();
                missing.retain(|event| {
                    (!durable.covers(*event) || self.checkpoints.is_incomplete(*event))
                        && !lost.covers(*event)
                });
                if !missing.is_empty() && !has_all {
                    break;
                }

                for event in missing {
                    lost.raise(event.log, event.seq);
                }
                let WithheldEntry { entry, from } = first.remove();
                self.entry_count -= 1;
                ready.push((entry, from));
            }
        }

        self.logs.retain(|_, entries| !entries.is_empty());
        if !ready.is_empty() {
            self.shown_cache = None;
        }
        ready
    }

    /// The changes that a new message has to name. `room` is `None` for a direct message.
    pub(crate) fn newest_changes(
        &mut self,
        state: &ReplicatedState,
        node: &mut Node,
        room: Option<RoomId>,
    ) -> Vec<EventId> {
        // A server that has an event also has its predecessors in the same log.
        let own = node.own_log();
        self.newest_changes_except(state, node, room, Some(own))
    }

    /// Like [`Self::newest_changes`], omitting the changes in the log `implied`.
    pub(crate) fn newest_changes_except(
        &mut self,
        state: &ReplicatedState,
        node: &mut Node,
        room: Option<RoomId>,
        implied: Option<Log>,
    ) -> Vec<EventId> {
        if room.is_some_and(|room| !is_restricted(state, room)) || bug!(AccessUnnamed) {
            return Vec::new();
        }

        let mut others =
            room.map_or_else(Vec::new, |room| self.changes_elsewhere(state, implied, room));
        let newest = others.iter().max().copied();
        if !bug!(SuspensionUnnamed) {
            others.extend(self.changes_elsewhere(state, implied, RoomId::cluster()));
        }
        others.retain(|key| Some(*key) == newest || !is_everywhere(node, key.event()));
        others.sort_unstable_by(|one, other| other.cmp(one));

        // Revocations come last, so that those of unrelated accounts never displace a change of this room.
        let is_needed = |key: &Key| {
            let event = key.event();
            let is_implied = |other: &Key| other.event().log == event.log && other.seq >= event.seq;
            Some(event.log) != implied
                && !is_everywhere(node, event)
                && !others.iter().any(is_implied)
        };
        let mut revocations: Vec<Key> =
            self.revocations.values().copied().filter(is_needed).collect();
        revocations.sort_unstable_by(|one, other| other.cmp(one));
        others.extend(revocations);

        let events: Vec<_> = others.into_iter().map(Key::event).collect();
        if events.len() > ACCESS_MAX {
            // The message is replicated only together with what its checkpoint names.
            self.record_own(node, node.broadcast.next_seq(), events.clone());
        }
        let now = node.last_tick();
        self.checkpoints.shorten(node, now, events)
    }

    /// Each log's last access change in a room, except for the log `implied`.
    fn changes_elsewhere(
        &mut self,
        state: &ReplicatedState,
        implied: Option<Log>,
        room: RoomId,
    ) -> Vec<Key> {
        if self.changes.len() >= ROOMS_MAX && !self.changes.contains_key(&room) {
            self.changes.pop_first();
        }
        let changes = self.changes.entry(room).or_insert_with(|| state.access_changes(room));
        changes.iter().filter(|(log, _)| Some(**log) != implied).map(|(_, key)| *key).collect()
    }

    /// Records the dependencies of a message in this server's log.
    pub(crate) fn record_own(&mut self, node: &Node, seq: u64, access: Vec<EventId>) {
        if !is_replicated(node, &access) && self.own.len() < OWN_MAX {
            self.own.push_back((seq, access));
        }
    }

    /// Given that this server's log is replicated up to `upto`, how far it is replicated together
    /// with all dependencies.
    pub(crate) fn replicated_with_dependencies(&mut self, node: &Node, upto: u64) -> u64 {
        while let Some((seq, access)) = self.own.front() {
            if !is_replicated(node, access) {
                return upto.min(seq.saturating_sub(1));
            }
            self.own.pop_front();
        }
        upto
    }

    pub(crate) fn assert_invariants(&self) {
        let count: usize = self.logs.values().map(BTreeMap::len).sum();
        assert_eq!(count, self.entry_count, "lines that wait are counted");
        assert!(count <= ENTRIES_MAX, "lines that wait over their bound");
        assert!(
            self.logs.values().all(|entries| !entries.is_empty()),
            "a log that waits has a line"
        );
        assert!(self.changes.len() <= ROOMS_MAX, "changes of rooms over their bound");
        assert!(self.own.len() <= OWN_MAX, "own lines that wait over their bound");
        assert!(self.applying.is_empty(), "what came is taken in");
    }
}

fn is_replicated(node: &Node, events: &[EventId]) -> bool {
    events.iter().all(|event| node.broadcast.replicated_upto(event.log) >= event.seq)
}

/// Whether every server is known to have that event.
fn is_everywhere(node: &Node, event: EventId) -> bool {
    let mut all = node.members().all.iter();
    all.all(|server| node.broadcast.on_disk_of(&server.name, event.log) >= event.seq)
}

impl Chat {
    /// Delivers the entries that no longer need to be withheld.
    pub(crate) fn show_withheld(&mut self, node: &mut Node, now: Now) {
        if self.withheld.is_empty() {
            return;
        }

        let mut has_released = false;
        for (entry, from) in self.withheld.take_ready(node, now) {
            let room = entry.event.room;
            self.on_update_released(&entry);
            self.show_released(node, now, entry, from);
            has_released = true;
            self.tails.invalidate(room);
            self.changed(now, room);
        }

        if self.withheld.logs.is_empty() {
            for (room, since) in std::mem::take(&mut self.withheld.overflow) {
                for id in self.sessions_in(room) {
                    self.send_gap(node, id, room, since);
                }
                self.tails.invalidate(room);
                self.changed(now, room);
                has_released = true;
            }
        }

        // Activity leaves out everything behind a withheld entry, in any room.
        if has_released {
            self.activity.changed_for_all(None);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::features::SINCE;
    use crate::chat::registers;
    use crate::kit::{self, WALL_MS};
    use crate::types::event::{Body, Merge, Msg, TrailingFields};
    use crate::types::id::{AccountId, Mid, Origin};
    use crate::types::rng::Rng;
    use crate::types::time::Hlc;

    const LOG: Log = Log::of(Origin::new(1));

    /// The entry with this sequence number.
    fn timeline_entry(seq: u64, body: Vec<u8>) -> Line {
        let room = RoomId::new(1);
        let actor = AccountId::new(1);
        let mid = Mid::new(seq.into());
        let hlc = Hlc::from_bits(seq);
        let kind = Msg::KIND;
        let event = Event { seq, hlc, wall_ms: 0, room, actor, mid, kind, body };
        Line { origin: LOG.origin, event: Arc::new(event) }
    }

    #[test]
    fn clients_share_one_vector_while_an_entry_is_withheld() {
        let mut withheld = Withheld::default();
        let durable = Arc::new([(LOG, 9)].into_iter().collect());
        let mut shown = Vec::new();
        for seq in [5, 3] {
            withheld.put(&timeline_entry(seq, Vec::new()), None);
            let [one, other] = [withheld.shown(&durable), withheld.shown(&durable)];
            assert!(Arc::ptr_eq(&one, &other));
            shown.push(one.upto(LOG));
        }
        assert_eq!(shown, [4, 2]);
    }

    fn node() -> (Node, Now) {
        let now = Now { time: Time::default(), wall_ms: WALL_MS };
        (Node::new(kit::config(1, 1), &LoadedState::default(), SINCE, Rng::new(1), now), now)
    }

    /// A message with these dependencies.
    fn names(access: Vec<EventId>) -> Line {
        let body = Body::Msg(Msg { nick: "zoe".into(), text: "he is gone".into() });
        let trailing_fields = TrailingFields { access, ..TrailingFields::default() };
        timeline_entry(5, [body.encode(), trailing_fields.encode()].concat())
    }

    #[test]
    fn overflowing_entry_is_still_withheld() {
        let (node, _) = node();
        let ban = EventId { log: LOG, seq: 4 };
        let mut full = Withheld { entry_count: ENTRIES_MAX, ..Withheld::default() };
        // An earlier entry of its log is withheld.
        full.logs.insert(
            LOG,
            [((3, true), WithheldEntry { entry: names(vec![ban]), from: None })].into(),
        );
        let mut waits = |entry: Line| [full.withhold(&node, &entry, None), full.has(&node, &entry)];
        assert_eq!(waits(names(vec![ban])), [true; 2]);
        assert_eq!(waits(names(Vec::new())), [false; 2]);
    }

    #[test]
    fn shown_vector_advances_on_release() {
        let (node, now) = node();
        let mut withheld = Withheld::default();
        let [ban, kick] = [8, 9].map(|n| EventId { log: Log::of(Origin::new(n)), seq: 1 });
        withheld.put(&names(vec![ban]), None);
        withheld.put(&Line { origin: Origin::new(2), ..names(vec![kick]) }, None);
        let durable = Arc::new([(LOG, 9)].into_iter().collect());
        assert_eq!(withheld.shown(&durable).upto(LOG), 4);
        withheld.lost.raise(ban.log, ban.seq);
        assert_eq!(withheld.take_ready(&node, now).len(), 1);
        assert_eq!(withheld.shown(&durable).upto(LOG), 9);
    }

    #[test]
    fn access_change_cache_is_bounded() {
        let (mut node, _) = node();
        let mut withheld = Withheld::default();
        let mut state = ReplicatedState::default();
        let room = RoomId::new(u128::MAX);
        let value =
            postcard::to_allocvec(&crate::chat::features::room::policy::Door::Invited).unwrap();
        let key = Key::MIN;
        let merge = Merge::Last;
        let by = AccountId::new(1);
        let closed = Register::Feature { key, merge, value, by };
        state.write_for_tests(RegisterKey::Feature(registers::ROOM, room, 1), closed);
        withheld.changes =
            (0..).take(ROOMS_MAX).map(|n| (RoomId::new(n), BTreeMap::new())).collect();
        withheld.newest_changes(&state, &mut node, Some(room));
        withheld.assert_invariants();
        assert!(withheld.changes.contains_key(&room));
    }

    #[test]
    fn own_pending_messages_are_bounded() {
        let (node, _) = node();
        let mut withheld = Withheld::default();
        let ban = EventId { log: LOG, seq: 4 };
        (0..).take(OWN_MAX + 1).for_each(|seq| withheld.record_own(&node, seq, vec![ban]));
        withheld.assert_invariants();
        assert_eq!(withheld.own.len(), OWN_MAX);
    }

    #[test]
    #[should_panic(expected = "lines that wait are counted")]
    fn miscounted_entries_violate_invariant() {
        Withheld { entry_count: 1, ..Withheld::default() }.assert_invariants();
    }
}
