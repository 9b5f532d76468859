//! Message retention: sets each room's cutoff from its policy, and erases what is older.
//!
//! A *cutoff* (or floor) is a time. Messages whose *IDs* predate it are gone, whatever their
//! timestamps, so that all copies of a message that was accepted twice expire together. A cutoff is
//! an ordinary event, so all servers converge on it without agreeing on clocks.
//!
//! 1. One server at a time sets a room's cutoff: the first by rendezvous hash (Thaler and
//!    Ravishankar, 1998) among the linked ones, if its clock is right and it has caught up with a
//!    majority. Older messages are hidden from then on.
//! 2. Once the cutoff is on a majority of disks, a *sweep* erases those messages. Any earlier, the
//!    cutoff could be lost with its disk, leaving a message erased here but shown elsewhere.
//!
//! A *compaction* erases superseded register writes (`store/compaction.rs`). It runs with each
//! periodic check of the rooms, and as soon as a deletion is replicated. A deleted room's topic,
//! key and section, and an expired status, are replaced by empty ones, so that they are compacted
//! too.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::features::profiles::UserStatus;

use crate::bugs::bug;
use crate::chat::author::Author;
use crate::chat::features::admin::audit;
use crate::chat::features::moderation::reports;
use crate::chat::registers::STATUS_FIELD;
use crate::chat::state::{ReplicatedState, modes};
use crate::chat::{Chat, registers};
use crate::io::{Output, Severity};
use crate::node::Node;
use crate::store::register::RegisterKey;
use crate::store::{Compacted, Query, RetentionCount, RetentionCutoffs, Rows, Swept};
use crate::types::audit::AUDIT_ROOM;
use crate::types::event::{Body, Floor, KEEP_MESSAGES_MAX, Retention, Topic, first_eight};
use crate::types::id::{AccountId, EventId, Log, Mid, ReadToken, RoomId, ServerName};
use crate::types::time::{Hlc, Key, Now, Time};
use crate::types::translatable::Text;
use crate::types::vector::Vector;

/// How often to check whether pending cutoffs have reached a majority.
const REPLICATION_CHECK: Duration = Duration::from_secs(1);

/// How often to check whether this server has caught up.
const CATCH_UP_CHECK: Duration = Duration::from_millis(250);

/// A cutoff by age only advances in steps of the age divided by this, and not for every message.
const STEPS_PER_AGE: u64 = 64;

/// A room may exceed its message limit by the limit divided by this, before it is trimmed.
const SLACK_DIVISOR: u64 = 16;

/// The progress of retention work.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct RetentionState {
    /// When the rooms are checked again.
    check_at: Time,
    /// When to check again whether cutoffs are replicated.
    replication_check_at: Option<Time>,
    /// Whether the check waits for this server to catch up.
    is_postponed: bool,
    /// What each linked server held when the check was last postponed.
    awaited: BTreeMap<ServerName, Vector>,
    /// Rooms still to be checked.
    rooms: VecDeque<RoomId>,
    /// The pending disk query that counts a room's messages, to find the cutoff for its limit.
    reading: Option<(ReadToken, RoomId)>,
    /// Whether a message changed position since a count began, so that it may be counted twice.
    pub(crate) moved: bool,
    /// Cutoffs that are on a majority of disks.
    cutoffs: RetentionCutoffs,
    /// Whether messages before those cutoffs are being erased.
    sweeping: bool,
    /// Whether superseded register writes are being erased.
    compacting: bool,
    /// Whether another compaction follows the current one, which may have passed newer deletions.
    compact_again: bool,
    /// The newest deletion in each log whose messages are not erased yet.
    deletions: Vector,
}

impl RetentionState {
    /// Resumes the erasures that a restart may have interrupted.
    pub(crate) fn new(node: &Node, state: &ReplicatedState, now: Now) -> Self {
        let has_remains = state.cutoffs().any(|(room, ..)| needs_clearing(state, room));
        let wait = if has_remains { REPLICATION_CHECK } else { node.config.timing.floor_period };
        Self {
            check_at: now.time + wait,
            replication_check_at: Some(now.time + REPLICATION_CHECK),
            is_postponed: false,
            awaited: BTreeMap::new(),
            rooms: VecDeque::new(),
            reading: None,
            moved: false,
            cutoffs: Arc::new(BTreeMap::new()),
            sweeping: false,
            compacting: false,
            compact_again: false,
            deletions: node.broadcast.durable().iter().collect(),
        }
    }

    /// Whether a disk query belongs to a count.
    pub(crate) fn expects(&self, token: ReadToken) -> bool {
        self.reading.is_some_and(|(pending_token, _)| pending_token == token)
    }

    /// Makes the periodic check due.
    pub(crate) const fn check_now(&mut self, now: Now) {
        self.check_at = now.time;
    }

    pub(crate) fn is_checking(&self) -> bool {
        self.is_postponed || self.reading.is_some() || !self.rooms.is_empty()
    }

    /// Postpones the check while this server could set cutoffs by outdated policies, and returns
    /// whether it did. A busy server always lacks its peers' newest events, so it is enough to have
    /// the events that they held at the previous attempt.
    fn postpone(&mut self, node: &Node, now: Now) -> bool {
        let broadcast = &node.broadcast;
        let mut held: BTreeMap<ServerName, Vector> = BTreeMap::new();
        for (link, peer) in node.links.iter() {
            if broadcast.has_announced(*link) {
                let events: Vector = broadcast
                    .held_by(*link)
                    .filter(|(log, _)| !broadcast.is_forked(*log))
                    .collect();
                held.insert(peer.slot.clone(), events.without_imports());
            }
        }

        let awaited = std::mem::take(&mut self.awaited);
        let is_caught_up = node.members().is_quorum(|server| {
            let mut targets = held.get(server).into_iter().chain(awaited.get(server));
            *server == node.members().me
                || targets.any(|events| broadcast.durable().covers_all(events))
        });
        self.is_postponed = !is_caught_up && node.has_quorum() && node.refuses_writes().is_none();

        if self.is_postponed {
            self.awaited = held;
            self.check_at = now.time + CATCH_UP_CHECK;
        }
        self.is_postponed
    }

    pub(crate) const fn is_erasing(&self) -> bool {
        self.sweeping || self.compacting
    }

    pub(crate) fn next_deadline(&self) -> Option<Time> {
        self.replication_check_at.into_iter().chain([self.check_at]).min()
    }
}

impl Chat {
    /// Does the retention work that is due.
    pub(crate) fn retention_timeout(&mut self, node: &mut Node, now: Now) {
        if self.retention.replication_check_at.is_some_and(|at| at <= now.time) {
            self.adopt_replicated_cutoffs(node, now);
        }
        if self.retention.check_at <= now.time && !self.retention.postpone(node, now) {
            self.run_periodic_check(node, now);
        }
    }

    /// Advances the cutoffs, clears what else has expired, and starts a compaction.
    fn run_periodic_check(&mut self, node: &mut Node, now: Now) {
        self.retention.check_at = now.time + node.config.timing.floor_period;
        self.retention.rooms = self.state.sums().map(|(room, _)| room).collect();
        self.check_rooms(node, now);
        if let Some(cutoff_ms) = audit::due_cutoff_ms(&self.state, node, now)
            && self.is_cutoff_setter(node, now, AUDIT_ROOM)
        {
            self.set_cutoff(node, now, AUDIT_ROOM, cutoff_ms, 0);
        }

        self.free_names(node, now);
        clear_deleted_rooms(self, node, now);
        clear_expired_statuses(self, node, now);
        reports::close_expired(self, node, now);

        if !self.retention.compacting {
            self.retention.compacting = true;
            node.broadcast.compact(None);
        }
    }

    /// Handles a cutoff that has reached this disk.
    pub(crate) fn on_cutoff(&mut self, now: Now) {
        self.retention.replication_check_at.get_or_insert(now.time + REPLICATION_CHECK);
    }

    /// Makes the periodic check due if a deleted room still has a topic, a key or a section.
    pub(crate) fn clear_soon(&mut self, now: Now, room: RoomId) {
        if needs_clearing(&self.state, room) {
            self.retention.check_now(now);
        }
    }

    /// Schedules a compaction for when this deletion is replicated.
    pub(crate) fn erase_when_replicated(&mut self, now: Now, deletion: EventId) {
        self.retention.deletions.raise(deletion.log, deletion.seq);
        self.retention.replication_check_at.get_or_insert(now.time + REPLICATION_CHECK);
    }

    /// Starts a compaction if a deletion has reached a majority.
    fn erase_deleted(&mut self, node: &mut Node) {
        let RetentionState { deletions, compacting, .. } = &mut self.retention;
        let is_unreplicated = |(log, seq): &(_, u64)| node.broadcast.replicated_upto(*log) < *seq;
        let waiting: Vector = deletions.iter().filter(is_unreplicated).collect();
        if waiting != *deletions && !*compacting {
            *compacting = true;
            *deletions = waiting;
            node.broadcast.compact(None);
        }
    }

    /// Adopts the cutoffs that have reached a majority, and erases what precedes them.
    fn adopt_replicated_cutoffs(&mut self, node: &mut Node, now: Now) {
        let mut cutoffs = (*self.retention.cutoffs).clone();
        self.erase_deleted(node);
        let mut waiting = !self.retention.deletions.is_empty();
        for (room, ms, key) in self.state.cutoffs() {
            let event = key.event();
            if cutoffs.get(&room).is_some_and(|held| *held >= ms) {
                continue;
            }

            if node.broadcast.replicated_upto(event.log) >= event.seq {
                cutoffs.insert(room, ms);
            } else {
                waiting = true;
            }
        }

        if cutoffs != *self.retention.cutoffs {
            if self.retention.sweeping {
                waiting = true; // another sweep follows the one that is under way
            } else {
                self.retention.cutoffs = Arc::new(cutoffs);
                self.retention.sweeping = true;
                node.broadcast.sweep(self.retention.cutoffs.clone(), None);
            }
        }
        self.retention.replication_check_at = waiting.then(|| now.time + REPLICATION_CHECK);
    }

    /// Handles a completed sweep step.
    pub(crate) fn on_swept(&mut self, node: &mut Node, swept: Swept) {
        match swept {
            Swept::Upto(last) => node.broadcast.sweep(self.retention.cutoffs.clone(), Some(last)),
            Swept::All => self.retention.sweeping = false,
        }
    }

    /// Handles a completed compaction step.
    pub(crate) fn on_compacted(&mut self, node: &mut Node, compacted: Compacted) {
        match compacted {
            Compacted::Upto(last) => node.broadcast.compact(Some(last)),
            Compacted::All if self.retention.compact_again => {
                self.retention.compact_again = false;
                node.broadcast.compact(None);
            }
            Compacted::All => self.retention.compacting = false,
        }
    }

    /// Checks the remaining rooms until one needs a disk query.
    fn check_rooms(&mut self, node: &mut Node, now: Now) {
        if self.retention.reading.is_some() {
            return;
        }
        while let Some(room) = self.retention.rooms.pop_front() {
            let policy = self.retention_of(node, room);
            if policy.is_for_ever() || !self.is_cutoff_setter(node, now, room) {
                continue;
            }

            let Retention { age_ms, messages } = policy;
            if age_ms > 0 {
                let now_ms = node.clock.client_time_ms(now);
                let cutoff = if self.state.is_deleted(room) {
                    now_ms
                } else {
                    spare_backdated(node.expired_upto_ms(now.time, now_ms, age_ms), age_ms)
                };
                self.set_cutoff(node, now, room, cutoff, age_ms / STEPS_PER_AGE);
            }

            let limit_with_slack = messages.saturating_add(messages / SLACK_DIVISOR);
            if messages > 0 && self.state.sum(room).messages > limit_with_slack {
                self.retention.moved = false;
                let ahead_ms = node.config.timing.max_skew_ms;
                return self.count(node, room, RetentionCount::new(messages, ahead_ms));
            }
        }
    }

    /// The retention policy that applies to a room. A deleted room retains nothing.
    pub(crate) fn retention_of(&self, node: &Node, room: RoomId) -> Retention {
        if self.state.is_deleted(room) {
            // Messages that arrived after the deletion are from users who did not know of it.
            return Retention { age_ms: 1, messages: 0 };
        }
        let keep = self.state.retention(room).unwrap_or_else(|| node.default_retention());
        Retention { messages: keep.messages.min(KEEP_MESSAGES_MAX), ..keep }
    }

    /// Queries the disk to count the next part of a room.
    fn count(&mut self, node: &mut Node, room: RoomId, count: RetentionCount) {
        let token = self.sessions.read_token();
        self.retention.reading = Some((token, room));
        node.emit(Output::Read(token, Query::Count { room, count }));
    }

    /// Handles the result of a counting step.
    pub(crate) fn retention_read(&mut self, node: &mut Node, now: Now, rows: Rows) {
        let Some((_, room)) = self.retention.reading.take() else { return };
        match rows {
            // Discard the count if the clock or links failed meanwhile, this run turned out to be
            // cloned, the room's limit changed, or messages moved. The room is counted again in an
            // hour.
            Rows::Counted(count)
                if self.retention.moved
                    || !self.is_cutoff_setter(node, now, room)
                    || self.retention_of(node, room).messages != count.keep => {}
            Rows::Counted(count) if !count.is_finished => return self.count(node, room, count),
            Rows::Counted(count) => {
                if let Some(ms) = count.retained_from() {
                    self.set_cutoff(node, now, room, ms.saturating_sub(1), 0);
                }
            }
            Rows::Failed(error) => {
                node.log(Severity::Error, format!("could not apply retention in {room}: {error}"));
            }
            _ => {}
        }
        self.check_rooms(node, now);
    }

    /// Whether this server is currently responsible for a room's cutoff.
    pub(crate) fn is_cutoff_setter(&self, node: &Node, now: Now, room: RoomId) -> bool {
        let members = node.members();
        let me = &members.me;
        let reachable = members.voters().filter(|server_name| node.is_reachable(server_name));
        let score = |server_name: &ServerName| {
            let mut hasher = blake3::Hasher::new();
            hasher.update(&room.to_bytes());
            hasher.update(server_name.as_str().as_bytes());
            first_eight(&hasher.finalize())
        };

        node.has_quorum()
            && !node.is_departing()
            && !node.clock.is_fenced()
            && !node.is_expiry_suspended(now.time)
            && node.refuses_writes().is_none()
            && !node.broadcast.is_own_log_forked()
            && reachable.max_by_key(|server_name| score(server_name)) == Some(me)
    }

    /// Sets a room's cutoff, unless it would advance by no more than `step_ms`.
    fn set_cutoff(&mut self, node: &mut Node, now: Now, room: RoomId, ms: u64, step_ms: u64) {
        // Allow for clock skew, so that no message being sent now falls before the cutoff.
        let highest = node.clock.client_time_ms(now).saturating_sub(node.config.timing.max_skew_ms);
        let ms = ms.min(highest);
        if ms <= self.state.cutoff_ms(room).saturating_add(step_ms) {
            return;
        }

        if let Err(error) = write_cutoff(node, now, room, ms) {
            node.log(Severity::Error, error.into());
        }
    }
}

/// Moves a cutoff by age back to the end of a [period](Mid::KEYED_PERIOD_MS), so that it covers no
/// newer message with a backdated ID. Users set ages in days; a shorter one stays exact.
const fn spare_backdated(cutoff_ms: u64, age_ms: u64) -> u64 {
    const DAY_MS: u64 = 86_400_000;
    if age_ms < DAY_MS {
        cutoff_ms
    } else {
        cutoff_ms.saturating_sub(cutoff_ms % Mid::KEYED_PERIOD_MS + 1)
    }
}

/// Starts a sweep and a compaction for everything that is replicated now.
pub(crate) fn erase_now(chat: &mut Chat, node: &mut Node, now: Now) {
    if chat.retention.compacting {
        chat.retention.compact_again = true;
    } else {
        chat.retention.compacting = true;
        node.broadcast.compact(None);
    }
    chat.adopt_replicated_cutoffs(node, now);
}

/// The events of the cutoffs for which no sweep has started.
pub(crate) fn pending_cutoffs(chat: &Chat) -> impl Iterator<Item = (Log, u64)> {
    let is_pending = |(room, ms, _): &(RoomId, u64, Key)| {
        chat.retention.cutoffs.get(room).is_none_or(|adopted| adopted < ms)
    };
    chat.state.cutoffs().filter(is_pending).map(|(.., key)| (key.event().log, key.seq))
}

fn needs_clearing(state: &ReplicatedState, room: RoomId) -> bool {
    state.is_deleted(room)
        && (has_topic(state, room) || modes::key(state, room).is_some() || has_section(state, room))
}

fn has_topic(state: &ReplicatedState, room: RoomId) -> bool {
    !(state.topic(room).is_empty() && state.imported_topic(room).is_empty())
}

fn has_section(state: &ReplicatedState, room: RoomId) -> bool {
    state.get(registers::section(room)).is_some_and(|name| !name.is_empty())
}

/// Replaces expired statuses by empty ones. This waits while a server is unreachable, because a
/// newer status that was set there would lose to the empty one.
fn clear_expired_statuses(chat: &mut Chat, node: &mut Node, now: Now) {
    if !node.unreachable().is_empty() || bug!(StatusOutlastsPurge) {
        return;
    }

    let now_ms = node.clock.client_time_ms(now);
    let is_expired = |(room, about, value, by): &(RoomId, u128, &[u8], AccountId)| {
        if *about != u128::from(STATUS_FIELD) {
            return false;
        }
        let expires_ms = registers::status(*by).decode(value).and_then(|status| status.expires_ms);
        expires_ms.is_some_and(|ms| ms <= now_ms) && chat.is_cutoff_setter(node, now, *room)
    };

    let expired = chat.state.features_everywhere(registers::PROFILE).filter(is_expired);
    let users: Vec<_> = expired.map(|(.., by)| by).collect();
    for user in users {
        let by = Author::without_session(user);
        let status = registers::status(user);
        // After a failure, the next check tries again.
        _ = chat.write_change(node, now, by, status, &UserStatus::default());
    }
}

/// Replaces the topics, keys and sections of deleted rooms by empty ones, as events with no author.
fn clear_deleted_rooms(chat: &mut Chat, node: &mut Node, now: Now) {
    // Deleting a room sets its cutoff.
    let rooms: Vec<RoomId> = (chat.state.cutoffs().map(|(room, ..)| room))
        .filter(|room| needs_clearing(&chat.state, *room))
        .filter(|room| chat.is_cutoff_setter(node, now, *room))
        .collect();
    for room in rooms {
        clear_deleted_room(chat, node, now, room);
    }
}

fn clear_deleted_room(chat: &mut Chat, node: &mut Node, now: Now, room: RoomId) {
    let nobody = AccountId::new(0);
    let by = Author::without_session(nobody);
    let had_topic = has_topic(&chat.state, room);

    let mut changes = Vec::new();
    if !chat.state.imported_topic(room).is_empty() {
        changes.push(chat.write_change(node, now, by, registers::imported_topic(room), &""));
    }
    if modes::key(&chat.state, room).is_some() {
        changes.push(chat.write_change(node, now, by, registers::room_key(room), &None));
    }
    if has_section(&chat.state, room) {
        changes.push(chat.write_change(node, now, by, registers::section(room), &""));
    }

    let mut writes: Vec<_> =
        changes.into_iter().map(|change| change.map_err(|(_, reason)| reason)).collect();
    if had_topic && let Some(old) = chat.state.written_by(&RegisterKey::Topic(room)) {
        let empty = Body::Topic(Topic { nick: String::new(), text: String::new() });
        writes.push(node.append(now, old.hlc, (room, nobody, Mid::new(0)), &empty));
    }

    for write in writes {
        match write {
            Ok(key) => chat.erase_when_replicated(now, key.event()),
            Err(reason) => node.log(Severity::Error, reason.into()),
        }
    }
}

/// Writes a room's cutoff, as an event with no author.
pub(crate) fn write_cutoff(node: &mut Node, now: Now, room: RoomId, ms: u64) -> Result<Key, Text> {
    let nobody = (room, AccountId::new(0), Mid::new(0));
    node.append(now, Hlc::default(), nobody, &Body::Floor(Floor { ms }))
}
