//! Keeps the Activity of connected users current.
//!
//! A session that "watches" is sent its user's unread items, and then an update whenever they
//! change. Clients that know nothing of Activity only send read markers, so the server "clears" the
//! items up to each marker for them, by writing flags.
//!
//! Both jobs need a disk read in the background. An account has at most one read at a time, so its
//! results are in order.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::features::timeline::activity::{
    ActivityUpdate, ITEMS_MAX, MarkedUnread, RoomActivity, UnreadItem,
};

use super::recent::RecentFlags;
use super::{all_read, begin_using, has_begun, query, unmark, write_flags};
use crate::bugs::bug;
use crate::chat::presence::NOTIFIED;
use crate::chat::{Chat, registers as kinds};
use crate::io::{Output, Severity};
use crate::node::Node;
use crate::store::activity::{ActivityKind, Detail, EVERYONE, FoundActivity};
use crate::store::{Batch, Committed, Entry, Rows};
use crate::types::event::{Change, Floor, Identity, Join};
use crate::types::id::{AccountId, Mid, ReadToken, RoomId, SessionId};
use crate::types::message::MessageRef;
use crate::types::time::{Key, Now, Time};
use crate::types::vector::Vector;
use crate::wire::session::Line;

/// The minimum interval between rounds of updates.
const TICK: Duration = Duration::from_millis(200);
/// The maximum number of concurrent reads.
const READS_MAX: usize = 8;
/// The maximum number of read markers that wait to clear items. The items of further markers stay
/// unread.
const CLEARINGS_MAX: usize = 10_000;
/// The maximum number of conversations in one update.
const ROOMS_PER_UPDATE: usize = 16;

/// The sessions that watch their Activity, and the reads for them.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Activity {
    watchers: BTreeMap<AccountId, Watcher>,
    /// The accounts whose Activity has changed since the last round of updates. Each has the
    /// conversation that changed, or `None` if all must be read again.
    stale: BTreeMap<AccountId, Option<RoomId>>,
    /// The stale accounts of the current round whose reads have not started yet.
    due: VecDeque<(AccountId, Option<RoomId>)>,
    /// The earliest time of the next round.
    next_round: Time,
    /// The read markers that wait to clear items: each one's key, and the events that the server
    /// could show when it arrived.
    clearings: BTreeMap<(AccountId, RoomId), (Key, Arc<Vector>)>,
    reads: BTreeMap<ReadToken, Read>,
    recent: RecentFlags,
}

/// The watching sessions of one account.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
struct Watcher {
    sessions: BTreeSet<SessionId>,
    /// The sessions that have not been sent anything yet.
    new: BTreeSet<SessionId>,
    /// The hash of the state that was last sent for each conversation. Empty states are left out.
    sent: BTreeMap<RoomId, u64>,
}

/// A read in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Read {
    account: AccountId,
    room: Option<RoomId>,
    /// The read marker whose items are to be cleared, or `None` if the read is for an update.
    clearing: Option<(Key, Arc<Vector>)>,
}

impl Activity {
    /// The sessions of an account that watch its Activity.
    pub(crate) fn watchers_of(&self, account: AccountId) -> Vec<SessionId> {
        let Some(watcher) = self.watchers.get(&account) else { return Vec::new() };
        watcher.sessions.iter().copied().collect()
    }

    /// All watching sessions, each with its account.
    pub(crate) fn watching_sessions(&self) -> impl Iterator<Item = (AccountId, SessionId)> + '_ {
        self.watchers
            .iter()
            .flat_map(|(account, watcher)| watcher.sessions.iter().map(|id| (*account, *id)))
    }

    /// The accounts that have watching sessions.
    pub(crate) fn watching_accounts(&self) -> impl Iterator<Item = AccountId> + '_ {
        self.watchers.keys().copied()
    }

    pub(crate) fn is_watching(&self, account: AccountId, id: SessionId) -> bool {
        self.watchers.get(&account).is_some_and(|watcher| watcher.sessions.contains(&id))
    }

    /// Whether a user has recently seen a message, or read its thread that far.
    pub(crate) fn has_seen(&self, account: AccountId, entry: &Line) -> bool {
        self.recent.has_seen(account, entry)
    }

    /// Whether a user has recently ended or moved the reminder that was due at `due_ms`.
    pub(crate) fn has_ended_reminder(&self, account: AccountId, entry: &Line, due_ms: u64) -> bool {
        let Some(message) = entry.identity() else { return false };
        let Some(latest_due_ms) = self.recent.reminder(account, message) else { return false };
        latest_due_ms != Some(due_ms)
    }

    /// Removes a session that has ended.
    pub(crate) fn forget(&mut self, account: AccountId, id: SessionId) {
        let Some(watcher) = self.watchers.get_mut(&account) else { return };
        watcher.sessions.remove(&id);
        watcher.new.remove(&id);
        if watcher.sessions.is_empty() {
            self.watchers.remove(&account);
        }
    }

    /// Plans to read a watching account's Activity again, in one conversation or in all.
    fn mark_stale(&mut self, account: AccountId, room: Option<RoomId>) {
        if !self.watchers.contains_key(&account) {
            return;
        }

        // If more than one conversation is stale, all are read.
        let stale_room = self.stale.entry(account).or_insert(room);
        if *stale_room != room {
            *stale_room = None;
        }
    }

    /// Handles a change, such as a kick, that can only remove an account's items in a conversation.
    pub(crate) fn may_shrink(&mut self, account: AccountId, room: RoomId) {
        if self.watchers.get(&account).is_some_and(|watcher| watcher.sent.contains_key(&room)) {
            self.mark_stale(account, Some(room));
        }
    }

    /// Handles a change that may concern everyone, in one conversation or in all.
    pub(crate) fn changed_for_all(&mut self, room: Option<RoomId>) {
        let accounts: Vec<_> = self.watching_accounts().collect();
        for account in accounts {
            self.mark_stale(account, room);
        }
    }

    pub(crate) fn next_deadline(&self) -> Option<Time> {
        (self.due.is_empty() && !self.stale.is_empty()).then_some(self.next_round)
    }

    /// Whether this module started the disk read with this token.
    pub(crate) fn expects(&self, token: ReadToken) -> bool {
        self.reads.contains_key(&token)
    }

    /// The next read to start, if any can.
    fn next_read(&mut self) -> Option<Read> {
        if self.reads.len() >= READS_MAX {
            return None;
        }

        let is_idle = |account: AccountId| self.reads.values().all(|read| read.account != account);
        let next_clearing = self.clearings.keys().find(|(account, _)| is_idle(*account)).copied();
        if let Some((account, room)) = next_clearing {
            let clearing = self.clearings.remove(&(account, room));
            return Some(Read { account, room: Some(room), clearing });
        }

        let index = self.due.iter().position(|(account, _)| is_idle(*account))?;
        self.due.remove(index).map(|(account, room)| Read { account, room, clearing: None })
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.reads.len() <= READS_MAX, "too many reads of Activity");
        assert!(self.clearings.len() <= CLEARINGS_MAX, "too many markers wait to clear items");
        assert!(
            self.watchers.values().all(|watcher| !watcher.sessions.is_empty()),
            "a watcher has a session"
        );
    }
}

/// Subscribes the requester's session.
pub(crate) fn watch(chat: &mut Chat, node: &mut Node, now: Now, id: SessionId) {
    let account = chat.sessions.account(id);

    // A failure is ignored: until the cluster uses Activity, read markers decide what is unread.
    _ = begin_using(chat, node, now);

    let watcher = chat.activity.watchers.entry(account).or_default();
    if watcher.sessions.insert(id) && !chat.sessions.is_api(id) {
        chat.presence.enter(account, NOTIFIED);
    }

    // A front end waits for its first update before it opens a conversation, so this read goes
    // ahead of the current round.
    if watcher.new.insert(id) {
        chat.activity.due.push_front((account, None));
        start_reads(chat, node);
    }
}

/// Clears the items up to the entries that a client without support for Activity has displayed.
pub(crate) fn clear_upto(
    chat: &mut Chat,
    node: &mut Node,
    account: AccountId,
    shown: &[(RoomId, Key)],
) {
    if !has_begun(chat) {
        return;
    }

    let within = chat.withheld.shown(node.broadcast.durable());
    for (room, key) in shown.iter().filter(|(_, key)| within.covers(key.event())) {
        let clearings = &mut chat.activity.clearings;
        let upto = clearings.remove(&(account, *room)).map_or(*key, |(held, _)| held.max(*key));
        if clearings.len() < CLEARINGS_MAX {
            clearings.insert((account, *room), (upto, Arc::clone(&within)));
        }
    }
    start_reads(chat, node);
}

/// Notes whose Activity a persisted batch may have changed.
pub(crate) fn on_persisted(chat: &mut Chat, now: Now, batch: &Batch, committed: &Committed) {
    for (account, room) in &committed.activity {
        // This pseudo-account stands for a mention of the whole room.
        if *account == EVERYONE {
            let members: Vec<_> = chat
                .activity
                .watching_accounts()
                .filter(|account| chat.state.is_member(*room, *account))
                .collect();
            for member in members {
                chat.activity.mark_stale(member, Some(*room));
            }
        }
        chat.activity.mark_stale(*account, Some(*room));
    }

    for entry in &batch.entries {
        let event = &entry.event;
        match event.kind {
            Join::KIND => chat.activity.mark_stale(event.actor, Some(event.room)),
            Floor::KIND => {
                let accounts: Vec<_> = chat.activity.watching_accounts().collect();
                for account in accounts {
                    chat.activity.may_shrink(account, event.room);
                }
            }
            Change::KIND => on_change_persisted(chat, now, entry),
            _ => {}
        }
    }
}

/// Handles a persisted [`Change`], according to the feature that it belongs to.
fn on_change_persisted(chat: &mut Chat, now: Now, entry: &Entry) {
    let event = &entry.event;
    let activity = &mut chat.activity;
    match Change::feature_of(&event.body) {
        kinds::FLAG => {
            if let Some((message, flag)) = event.flag() {
                activity.recent.record((event.actor, message, flag));
            }
        }
        kinds::SETTINGS => activity.mark_stale(event.actor, None),
        kinds::ROOM | kinds::BANS | kinds::ROOM_MODES | kinds::ROOM_MASKS => {
            activity.changed_for_all(Some(event.room));
        }
        kinds::ERASED_ACCOUNT | kinds::OWNER => activity.changed_for_all(None),
        kinds::ACTIVITY_USED => {
            activity.changed_for_all(None);
            let rooms: Vec<_> = chat.state.sums().map(|(room, _)| room).collect();
            for room in rooms {
                chat.changed(now, room);
            }
            // Compaction indexes the older messages.
            chat.erase_when_replicated(now, event.id(entry.log));
        }
        _ => {}
    }
}

/// Starts the next round of updates, if it is due.
pub(crate) fn handle_timeout(chat: &mut Chat, node: &mut Node, now: Now) {
    let activity = &mut chat.activity;
    if activity.next_deadline().is_some_and(|at| at <= now.time) {
        activity.due.extend(std::mem::take(&mut activity.stale));
        activity.next_round = now.time + TICK;
        start_reads(chat, node);
    }
}

fn start_reads(chat: &mut Chat, node: &mut Node) {
    while let Some(read) = chat.activity.next_read() {
        let (within, detail) = match &read.clearing {
            Some((_, within)) => (Arc::clone(within), Detail::Clearing),
            None => (chat.withheld.shown(node.broadcast.durable()), Detail::Unread(ITEMS_MAX)),
        };
        let token = chat.sessions.read_token();
        node.emit(Output::Read(
            token,
            query(&chat.state, &chat.marks, read.account, read.room, within, detail),
        ));
        chat.activity.reads.insert(token, read);
    }
}

/// Handles the result of a read.
pub(crate) fn on_read(chat: &mut Chat, node: &mut Node, now: Now, token: ReadToken, rows: Rows) {
    let Some(Read { account, room, clearing }) = chat.activity.reads.remove(&token) else { return };
    match (rows, clearing) {
        (Rows::Activity(found), Some((upto, within))) => {
            let mut flags = all_read(&found, upto, &within);
            flags.extend(unmark(&found, Mid::at(node.clock.client_time_ms(now), 0)));
            // If the server can't write, the items stay unread until the next marker.
            _ = write_flags(chat, node, now, account, &flags);
        }
        (Rows::Activity(found), None) => send_updates(chat, node, now, account, room, &found),
        (Rows::Failed(error), _) => {
            node.log(Severity::Error, format!("could not read a user's Activity: {error}"));
            send_empty_activity(chat, node, account);
        }
        _ => {}
    }
    start_reads(chat, node);
}

/// Sends an empty Activity to an account's new sessions, which wait for their first update.
fn send_empty_activity(chat: &mut Chat, node: &mut Node, account: AccountId) {
    let waiting: Vec<SessionId> = match chat.activity.watchers.get_mut(&account) {
        Some(watcher) => std::mem::take(&mut watcher.new).into_iter().collect(),
        None => Vec::new(),
    };
    chat.send_update(node, waiting, &ActivityUpdate::new(true, Vec::new()));
}

/// Groups the unread items, the saved messages and the "Mark as unread" marks by conversation.
fn by_room(found: &FoundActivity) -> BTreeMap<RoomId, RoomActivity> {
    fn state_of<'a>(
        rooms: &'a mut BTreeMap<RoomId, RoomActivity>,
        message: &Identity,
    ) -> &'a mut RoomActivity {
        rooms.entry(message.room).or_insert_with(|| RoomActivity::empty(message.room))
    }

    let mut rooms = BTreeMap::new();
    let count = |count: usize| u8::try_from(count).unwrap_or(u8::MAX);
    for item in &found.items {
        let unread =
            UnreadItem::new(item.kind, item.message.into(), item.key, count(item.new_replies));
        state_of(&mut rooms, &item.message).unread.push(unread);
    }

    for message in &found.saved {
        let saved = &mut state_of(&mut rooms, message).saved;
        if saved.len() < ITEMS_MAX {
            saved.push(MessageRef::from(*message));
        }
    }

    // A conversation's oldest mark comes last, so it overwrites the others.
    for (message, key, later) in &found.marked_unread {
        state_of(&mut rooms, message).marked_unread =
            Some(MarkedUnread::new((*message).into(), *key, count(*later)));
    }
    rooms
}

/// Sends an account's sessions what was read of one conversation or of all.
fn send_updates(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    account: AccountId,
    room: Option<RoomId>,
    found: &FoundActivity,
) {
    let now_ms = node.clock.client_time_ms(now);
    let mut rooms = by_room(found);
    if !has_begun(chat) {
        for state in rooms.values_mut() {
            state.unread.retain(|item| item.kind != ActivityKind::Mention);
        }
    }

    rooms.retain(|room, _| {
        chat.access().may_read(now_ms, account, *room) || bug!(ActivityWithoutAccess)
    });

    let Some(watcher) = chat.activity.watchers.get_mut(&account) else { return };
    let changed = record_changes(watcher, room, &rooms);
    let old: Vec<_> = watcher.sessions.difference(&watcher.new).copied().collect();
    // New sessions need the whole Activity, so they wait for a read of all conversations.
    let new = if room.is_none() {
        std::mem::take(&mut watcher.new).into_iter().collect::<Vec<_>>()
    } else {
        Vec::new()
    };

    if !old.is_empty() {
        for part in changed.chunks(ROOMS_PER_UPDATE) {
            chat.send_update(node, old.clone(), &ActivityUpdate::new(false, part.to_vec()));
        }
    }

    if !new.is_empty() {
        let all: Vec<_> = rooms.into_values().collect();
        let mut parts = all.chunks(ROOMS_PER_UPDATE);
        // The first update is sent even if it is empty, and replaces whatever the client had.
        let first = parts.next().unwrap_or_default();
        chat.send_update(node, new.clone(), &ActivityUpdate::new(true, first.to_vec()));
        for part in parts {
            chat.send_update(node, new.clone(), &ActivityUpdate::new(false, part.to_vec()));
        }
    }
}

/// Records `rooms` as sent, and returns the states that differ from those sent before. `read_room`
/// is the conversation that was read, or `None` if all were.
fn record_changes(
    watcher: &mut Watcher,
    read_room: Option<RoomId>,
    rooms: &BTreeMap<RoomId, RoomActivity>,
) -> Vec<RoomActivity> {
    let is_emptied = |sent_room: &RoomId, _: &mut u64| {
        read_room.is_none_or(|room| room == *sent_room) && !rooms.contains_key(sent_room)
    };
    let mut changed: Vec<_> = watcher
        .sent
        .extract_if(.., is_emptied)
        .map(|(room, _)| RoomActivity::empty(room))
        .collect();

    for state in rooms.values() {
        let mut hasher = DefaultHasher::new();
        state.hash(&mut hasher);
        let hash = hasher.finish();
        if watcher.sent.insert(state.room, hash) != Some(hash) {
            changed.push(state.clone());
        }
    }
    changed
}
