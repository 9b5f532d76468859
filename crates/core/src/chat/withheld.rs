//! Lines that wait until this server knows who may not read them.
//!
//! Logs have no order among each other: a server that catches up may get a line before the ban that its writer's
//! server knew, and would show it to who was banned. So each line of a room that is not open names the newest changes
//! of who may read there ([`Besides::access`](crate::types::event::Besides::access)): the newest of all, and every one
//! that some server may lack. A server that lacks one of them keeps the line back. It is on the disk, passed on and
//! acknowledged as ever, and nobody is shown it or has it counted.
//!
//! A suspension takes reading away in all rooms, and another owner of the cluster does so in those that the old one
//! never joined. Both are kept in the cluster's own room, and lines name them only while some server may lack them.
//!
//! The same goes for revocations, which end tokens: a revoked device, a new password, or a guest's first password.
//! Messages name those of all accounts, because the accepting server may not know every member of the room yet. Direct
//! messages name suspensions and revocations too.
//!
//! All later lines of that log wait behind it, because to a client a line proves that it has those before it. That
//! costs little. The server that wrote the line has all that it names, and passes that on. So only lines of a server
//! that died, whose log has ended, wait for long.
//!
//! What waits is shown when all that it names is here. It is also shown when all servers have been linked for a while
//! and none has the missing change: then nobody was put out by it. After a start nothing is known to wait; each line
//! that is read from the disk is looked at, and waits from then on.
//!
//! A message counts as replicated only together with all that its line names. Otherwise the loss of a few disks could
//! leave it on servers that may not show it.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use super::Chat;
use super::accounts::{ACCOUNT, Access, PASSWORD};
use super::features::devices;
use super::features::doors::{Door, Rules};
use super::rooms::Rooms;
use crate::bugs::bug;
use crate::node::Node;
use crate::store::register::{Register, RegisterKey, write_of};
use crate::store::{Batch, Loaded};
use crate::types::event::{ACCESS_MAX, Change, Direct, Event, Kick, Leave, Msg};
use crate::types::id::{EventId, Log, RoomId};
use crate::types::time::{Key, Now, Time};
use crate::types::vector::Vector;
use crate::wire::session::Line;

/// The most lines that wait. For more, only their rooms are remembered, and read again later.
const LINES_MAX: usize = 10_000;
/// The most rooms whose newest changes are held. For others they are looked up when something is said there.
const ROOMS_MAX: usize = 4096;
/// A change that no server has after all were linked for this long is lost. They tell what they hold within a second.
const LOST_AFTER: Duration = Duration::from_secs(10);
/// The most own lines that wait until what they name is replicated. Beyond that, lines are answered without waiting for
/// that.
const OWN_MAX: usize = 4096;

/// See the module.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Withheld {
    /// The lines that wait, by log and number.
    logs: BTreeMap<Log, BTreeMap<u64, Waiting>>,
    /// How many lines wait in all.
    lines: usize,
    /// Rooms with lines that wait and did not fit, and the least place of those.
    left_out: BTreeMap<RoomId, Key>,
    /// Changes of who may read that are on the disk, and being taken in.
    coming: BTreeSet<EventId>,
    /// What clients were last told that they have, and what was on the disk then. All clients share this one copy.
    told: Option<(Arc<Vector>, Arc<Vector>)>,
    /// What no server has any more.
    lost: Vector,
    /// Since when all servers are linked and have no more than this one, and nothing has come to wait.
    all_here: Option<Time>,
    /// Where each log last changed who may read in a room; for [`RoomId::cluster`], in all rooms.
    changes: BTreeMap<RoomId, BTreeMap<Log, Key>>,
    /// The last revocation in each log.
    revocations: BTreeMap<Log, Key>,
    /// Lines of this server's own log, and what they name that is not replicated yet.
    own: VecDeque<(u64, Vec<EventId>)>,
}

/// A line that waits.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Waiting {
    line: Line,
    /// Where it stood before, if it moved.
    from: Option<Key>,
}

/// Whether an event may end that somebody reads in a room.
const fn changes_access(event: &Event) -> bool {
    matches!(event.kind, Change::KIND | Kick::KIND | Leave::KIND)
}

impl Withheld {
    /// The state after a start, with the revocations that are on the disk.
    pub(crate) fn load(loaded: &Loaded) -> Self {
        let mut withheld = Self::default();
        for (register, value) in &loaded.registers {
            withheld.note_revocation(register, value);
        }
        withheld
    }

    /// Remembers a write if it ends tokens.
    fn note_revocation(&mut self, register: &RegisterKey, value: &Register) {
        let Register::Feature { key, merge, .. } = value else { return };
        let revokes = match register {
            RegisterKey::Feature(ACCOUNT, _, PASSWORD) => true,
            RegisterKey::Feature(devices::KEPT, ..) => *merge == Access::TakenBack.merge(),
            _ => false,
        };
        if revokes && !bug!(RevocationUnnamed) {
            let last = self.revocations.entry(key.event().log).or_insert(*key);
            *last = (*key).max(*last);
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.logs.is_empty() && self.left_out.is_empty()
    }

    /// Whether that line waits, also if it did not fit.
    pub(crate) fn has(&self, node: &Node, line: &Line) -> bool {
        let event = line.key().event();
        self.logs.get(&event.log).is_some_and(|lines| lines.contains_key(&event.seq))
            || (!self.left_out.is_empty() && self.lacks(node, line))
    }

    /// These events are on the disk. What they change of who may read counts when all of them are taken in.
    pub(crate) fn take_in(&mut self, batch: &Batch) {
        for entry in batch.entries.iter().filter(|entry| changes_access(&entry.event)) {
            self.coming.insert(entry.event.id(entry.log));
            self.changes.remove(&entry.event.room);
            if let Some((register, value)) = write_of(entry.log, &entry.event) {
                self.note_revocation(&register, &value);
            }
        }
    }

    /// The events given to [`Self::take_in`] are taken in now.
    pub(crate) fn was_taken_in(&mut self) {
        self.coming.clear();
    }

    /// Whether a line names something that does not count here yet.
    fn lacks(&self, node: &Node, line: &Line) -> bool {
        if !matches!(line.event.kind, Msg::KIND | Direct::KIND) || bug!(WithheldShown) {
            return false;
        }
        let is_here = |event: &EventId| {
            let is_durable = node.broadcast.durable().covers(*event);
            (is_durable && (!self.coming.contains(event) || bug!(BanTakenInLate)))
                || self.lost.covers(*event)
        };
        !line.event.besides().access.iter().all(is_here)
    }

    /// The first line of a log that waits.
    fn first(&self, log: Log) -> Option<u64> {
        self.logs.get(&log)?.keys().next().copied()
    }

    /// Keeps a line back that is not to be shown yet; tells whether it does.
    pub(crate) fn keep_back(&mut self, node: &Node, line: &Line, from: Option<Key>) -> bool {
        let event = line.key().event();
        let is_behind = self.first(event.log).is_some_and(|first| first < event.seq);
        let waits = self.lacks(node, line) || (is_behind && self.lines < LINES_MAX);
        if waits {
            self.put(line, from);
        }
        waits
    }

    /// Has a line wait, or remembers where it is.
    fn put(&mut self, line: &Line, from: Option<Key>) {
        let key = line.key();
        if self.lines >= LINES_MAX {
            let since = self.left_out.entry(line.event.room).or_insert(key);
            *since = key.min(*since);
            return;
        }
        let log = self.logs.entry(key.event().log).or_default();
        if let Entry::Vacant(vacant) = log.entry(key.seq) {
            vacant.insert(Waiting { line: line.clone(), from });
            self.lines += 1;
            (self.all_here, self.told) = (None, None);
        }
    }

    /// Of lines that were read from the disk, those that may be shown; the others wait.
    pub(crate) fn sift(&mut self, node: &Node, mut lines: Vec<Line>) -> Vec<Line> {
        lines.retain(|line| {
            let lacks = self.lacks(node, line) && !bug!(WithheldRead);
            if lacks {
                self.put(line, None);
            }
            !lacks
        });
        lines
    }

    /// What clients may be told that they have: what is on the disk, up to the first line of each log that waits.
    pub(crate) fn shown(&mut self, durable: &Arc<Vector>) -> Arc<Vector> {
        if self.logs.is_empty() {
            return Arc::clone(durable);
        }
        if let Some((of, shown)) = &self.told
            && Arc::ptr_eq(of, durable)
        {
            return Arc::clone(shown);
        }
        let upto_first = |(log, upto): (Log, u64)| {
            let first = self.first(log).unwrap_or(u64::MAX);
            (log, upto.min(first.saturating_sub(1)))
        };
        let shown: Arc<Vector> = Arc::new(durable.iter().map(upto_first).collect());
        self.told = Some((Arc::clone(durable), Arc::clone(&shown)));
        shown
    }

    /// Takes out the lines that may be shown now, each log's in their order.
    fn take_ready(&mut self, node: &Node, now: Now) -> Vec<(Line, Option<Key>)> {
        let all_here = node.has_all_there_is().then(|| self.all_here.unwrap_or(now.time));
        self.all_here = all_here;
        let has_all = all_here.is_some_and(|since| now.time.since(since) >= LOST_AFTER);
        let (durable, lost) = (node.broadcast.durable(), &mut self.lost);
        let mut ready = Vec::new();
        for lines in self.logs.values_mut() {
            while let Some(first) = lines.first_entry() {
                let mut missing = first.get().line.event.besides().access;
                missing.retain(|event| !durable.covers(*event) && !lost.covers(*event));
                if !missing.is_empty() && !has_all {
                    break;
                }
                for event in missing {
                    lost.raise(event.log, event.seq);
                }
                let Waiting { line, from } = first.remove();
                self.lines -= 1;
                ready.push((line, from));
            }
        }
        self.logs.retain(|_, lines| !lines.is_empty());
        if !ready.is_empty() {
            self.told = None;
        }
        ready
    }

    /// The changes that a new message has to name. `room` is `None` for a direct message.
    pub(crate) fn newest_changes(
        &mut self,
        rooms: &Rooms,
        node: &Node,
        room: Option<RoomId>,
    ) -> Vec<EventId> {
        if room.is_some_and(|room| Rules::of(rooms, room).door == Door::Open) || bug!(AccessUnnamed)
        {
            return Vec::new();
        }
        let mut others =
            room.map_or_else(Vec::new, |room| self.changes_elsewhere(rooms, node, room));
        let newest = others.iter().max().copied();
        if !bug!(SuspensionUnnamed) {
            others.extend(self.changes_elsewhere(rooms, node, RoomId::cluster()));
        }
        others.retain(|key| Some(*key) == newest || !is_everywhere(node, key.event()));
        others.sort_unstable_by(|one, other| other.cmp(one));
        // Revocations come last, so that those of unrelated accounts never displace a change of this room.
        let is_needed = |key: &Key| {
            let event = key.event();
            let is_implied = |other: &Key| other.event().log == event.log && other.seq >= event.seq;
            event.log != node.own_log()
                && !is_everywhere(node, event)
                && !others.iter().any(is_implied)
        };
        let mut revocations: Vec<Key> =
            self.revocations.values().copied().filter(is_needed).collect();
        revocations.sort_unstable_by(|one, other| other.cmp(one));
        others.extend(revocations);
        others.truncate(ACCESS_MAX);
        others.into_iter().map(Key::event).collect()
    }

    /// Where each log last changed who may read in a room. Not this server's own log: whoever has a line also has what
    /// stands before it there.
    fn changes_elsewhere(&mut self, rooms: &Rooms, node: &Node, room: RoomId) -> Vec<Key> {
        if self.changes.len() >= ROOMS_MAX && !self.changes.contains_key(&room) {
            self.changes.pop_first();
        }
        let changes = self.changes.entry(room).or_insert_with(|| rooms.access_changes(room));
        let own = node.own_log();
        changes.iter().filter(|(log, _)| **log != own).map(|(_, key)| *key).collect()
    }

    /// A line of this server's own log names these.
    pub(crate) fn is_said(&mut self, node: &Node, seq: u64, access: Vec<EventId>) {
        if !is_replicated(node, &access) && self.own.len() < OWN_MAX {
            self.own.push_back((seq, access));
        }
    }

    /// Given that this many events of this server's own log are replicated, how many are so with all that they name.
    pub(crate) fn vouched(&mut self, node: &Node, upto: u64) -> u64 {
        while let Some((seq, access)) = self.own.front() {
            if !is_replicated(node, access) {
                return upto.min(seq.saturating_sub(1));
            }
            self.own.pop_front();
        }
        upto
    }

    pub(crate) fn assert_invariants(&self) {
        let lines: usize = self.logs.values().map(BTreeMap::len).sum();
        assert_eq!(lines, self.lines, "lines that wait are counted");
        assert!(lines <= LINES_MAX, "lines that wait over their bound");
        assert!(self.logs.values().all(|lines| !lines.is_empty()), "a log that waits has a line");
        assert!(self.changes.len() <= ROOMS_MAX, "changes of rooms over their bound");
        assert!(self.own.len() <= OWN_MAX, "own lines that wait over their bound");
        assert!(self.coming.is_empty(), "what came is taken in");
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
    /// Shows what waited and need not any more.
    pub(crate) fn show_withheld(&mut self, node: &mut Node, now: Now) {
        if self.withheld.is_empty() {
            return;
        }
        for (line, from) in self.withheld.take_ready(node, now) {
            let room = line.event.room;
            self.show_kept_back(node, now, (line, from));
            self.tails.read_again(room);
            self.changed(now, room);
        }
        if self.withheld.logs.is_empty() {
            for (room, since) in std::mem::take(&mut self.withheld.left_out) {
                for id in self.sessions_in(room) {
                    self.tell_gap(node, id, room, since);
                }
                self.tails.read_again(room);
                self.changed(now, room);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::features::{SINCE, doors};
    use crate::kit::{self, WALL_MS};
    use crate::types::event::{Besides, Body, Merge};
    use crate::types::id::{AccountId, Mid, Origin};
    use crate::types::rng::Rng;
    use crate::types::time::Hlc;

    const LOG: Log = Log::of(Origin::new(1));

    /// That line of a log.
    fn line(seq: u64, body: Vec<u8>) -> Line {
        let (room, actor, mid) = (RoomId::new(1), AccountId::new(1), Mid::new(seq.into()));
        let (hlc, kind) = (Hlc::from_bits(seq), Msg::KIND);
        let event = Event { seq, hlc, wall_ms: 0, room, actor, mid, kind, body };
        Line { origin: LOG.origin, event: Arc::new(event) }
    }

    #[test]
    fn while_a_line_waits_all_clients_are_told_the_same_and_hold_it_once() {
        let (mut withheld, durable) =
            (Withheld::default(), Arc::new([(LOG, 9)].into_iter().collect()));
        let mut told = Vec::new();
        for seq in [5, 3] {
            withheld.put(&line(seq, Vec::new()), None);
            let [one, other] = [withheld.shown(&durable), withheld.shown(&durable)];
            assert!(Arc::ptr_eq(&one, &other));
            told.push(one.upto(LOG));
        }
        assert_eq!(told, [4, 2]);
    }

    fn node() -> (Node, Now) {
        let now = Now { time: Time::default(), wall_ms: WALL_MS };
        (Node::new(kit::config(1, 1), &Loaded::default(), SINCE, Rng::new(1), now), now)
    }

    /// A line that names these.
    fn names(access: Vec<EventId>) -> Line {
        let said = Body::Msg(Msg { nick: "zoe".into(), text: "he is gone".into() });
        let besides = Besides { access, ..Besides::default() };
        line(5, [said.encode(), besides.encode()].concat())
    }

    #[test]
    fn a_line_that_does_not_fit_among_those_that_wait_is_kept_back_and_not_counted() {
        let (node, _) = node();
        let (ban, mut full) =
            (EventId { log: LOG, seq: 4 }, Withheld { lines: LINES_MAX, ..Withheld::default() });
        // One before it in its log waits.
        full.logs.insert(LOG, [(3, Waiting { line: names(vec![ban]), from: None })].into());
        let mut waits = |line: Line| [full.keep_back(&node, &line, None), full.has(&node, &line)];
        assert_eq!(waits(names(vec![ban])), [true; 2]);
        assert_eq!(waits(names(Vec::new())), [false; 2]);
    }

    #[test]
    fn clients_are_told_that_they_have_a_line_as_soon_as_it_waits_no_more() {
        let ((node, now), mut withheld) = (node(), Withheld::default());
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
    fn rooms_are_bounded_of_which_the_changes_are_held() {
        let ((node, _), mut withheld, mut rooms) = (node(), Withheld::default(), Rooms::default());
        let room = RoomId::new(u128::MAX);
        let value = postcard::to_allocvec(&Door::Invited).unwrap();
        let (key, merge, by) = (Key::MIN, Merge::Last, AccountId::new(1));
        let closed = Register::Feature { key, merge, value, by };
        rooms.write_for_tests(RegisterKey::Feature(doors::KEPT, room, 1), closed);
        withheld.changes =
            (0..).take(ROOMS_MAX).map(|n| (RoomId::new(n), BTreeMap::new())).collect();
        withheld.newest_changes(&rooms, &node, Some(room));
        withheld.assert_invariants();
        assert!(withheld.changes.contains_key(&room));
    }

    #[test]
    fn own_lines_are_bounded_that_wait_for_what_they_name() {
        let ((node, _), mut withheld) = (node(), Withheld::default());
        let ban = EventId { log: LOG, seq: 4 };
        (0..).take(OWN_MAX + 1).for_each(|seq| withheld.is_said(&node, seq, vec![ban]));
        withheld.assert_invariants();
        assert_eq!(withheld.own.len(), OWN_MAX);
    }

    #[test]
    #[should_panic(expected = "lines that wait are counted")]
    fn a_line_that_is_counted_and_does_not_wait_breaks_a_rule() {
        Withheld { lines: 1, ..Withheld::default() }.assert_invariants();
    }
}
