//! Sends connected clients their unread items, and clears items for clients that only send read markers.
//!
//! Both are disk reads in the background. An account has at most one at a time, so its results are in order.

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
use crate::store::{Batch, Committed, Rows};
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
/// The maximum number of read markers that wait to clear items. The items of further ones stay unread.
const CLEARINGS_MAX: usize = 10_000;
/// The maximum number of conversations in one update.
const ROOMS_PER_UPDATE: usize = 16;

/// The sessions that watch their Activity, and the reads for them.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Activity {
    watchers: BTreeMap<AccountId, Watcher>,
    /// The accounts whose Activity has changed since the last round, in one conversation or in several.
    stale: BTreeMap<AccountId, Option<RoomId>>,
    /// Those of the current round.
    due: VecDeque<(AccountId, Option<RoomId>)>,
    /// The earliest time of the next round.
    next_round: Time,
    /// Read markers that clear items: the key, and what the server had when it came.
    clearings: BTreeMap<(AccountId, RoomId), (Key, Arc<Vector>)>,
    reads: BTreeMap<ReadToken, Read>,
    recent: RecentFlags,
}

/// An account that is watched.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
struct Watcher {
    sessions: BTreeSet<SessionId>,
    /// Those that have not been sent anything yet.
    new: BTreeSet<SessionId>,
    /// The hash of what was last sent of each conversation that has anything.
    sent: BTreeMap<RoomId, u64>,
}

/// A read in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Read {
    account: AccountId,
    room: Option<RoomId>,
    /// The marker that it is for, if it is not for an update.
    clearing: Option<(Key, Arc<Vector>)>,
}

impl Activity {
    /// The sessions of an account that watch it.
    pub(crate) fn watchers_of(&self, account: AccountId) -> Vec<SessionId> {
        self.watchers
            .get(&account)
            .into_iter()
            .flat_map(|watcher| &watcher.sessions)
            .copied()
            .collect()
    }

    /// All such sessions, each with its account.
    pub(crate) fn watching_sessions(&self) -> impl Iterator<Item = (AccountId, SessionId)> + '_ {
        self.watchers
            .iter()
            .flat_map(|(account, watcher)| watcher.sessions.iter().map(|id| (*account, *id)))
    }

    /// The accounts that have such sessions.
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

    /// Whether a user has recently ended or moved the reminder that was due at this Unix millisecond.
    pub(crate) fn has_ended_reminder(&self, account: AccountId, entry: &Line, due_ms: u64) -> bool {
        entry
            .identity()
            .and_then(|message| self.recent.reminder(account, message))
            .is_some_and(|now| now != Some(due_ms))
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

    fn mark_stale(&mut self, account: AccountId, room: Option<RoomId>) {
        if self.watchers.contains_key(&account) {
            self.stale.entry(account).or_insert(room).take_if(|held| Some(*held) != room);
        }
    }

    /// Handles a change that can only remove an account's items from a conversation, such as a kick.
    pub(crate) fn may_shrink(&mut self, account: AccountId, room: RoomId) {
        if self.watchers.get(&account).is_some_and(|watcher| watcher.sent.contains_key(&room)) {
            self.mark_stale(account, Some(room));
        }
    }

    /// Handles a change that may concern everyone, in one conversation or in all.
    pub(crate) fn changed_for_all(&mut self, room: Option<RoomId>) {
        self.watching_accounts()
            .collect::<Vec<_>>()
            .into_iter()
            .for_each(|account| self.mark_stale(account, room));
    }

    pub(crate) fn next_deadline(&self) -> Option<Time> {
        (self.due.is_empty() && !self.stale.is_empty()).then_some(self.next_round)
    }

    /// Whether a disk query belongs to it.
    pub(crate) fn expects(&self, token: ReadToken) -> bool {
        self.reads.contains_key(&token)
    }

    /// The next read to start, if any can.
    fn next_read(&mut self) -> Option<Read> {
        if self.reads.len() >= READS_MAX {
            return None;
        }

        let is_idle = |account: AccountId| self.reads.values().all(|read| read.account != account);
        if let Some((account, room)) =
            self.clearings.keys().find(|(account, _)| is_idle(*account)).copied()
        {
            return Some(Read {
                account,
                room: Some(room),
                clearing: self.clearings.remove(&(account, room)),
            });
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

    // Until it succeeds, items follow the read markers.
    _ = begin_using(chat, node, now);
    let watcher = chat.activity.watchers.entry(account).or_default();
    if watcher.sessions.insert(id) && !chat.sessions.is_api(id) {
        chat.presence.enter(account, NOTIFIED);
    }
    // Its front end waits for this before it opens a conversation, so it goes ahead of the round.
    if watcher.new.insert(id) {
        chat.activity.due.push_front((account, None));
        start_reads(chat, node);
    }
}

/// Clears the items up to these entries, which a client that knows nothing of Activity has displayed.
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
        if *account == EVERYONE {
            let members = chat
                .activity
                .watching_accounts()
                .filter(|account| chat.state.is_member(*room, *account));
            members
                .collect::<Vec<_>>()
                .into_iter()
                .for_each(|member| chat.activity.mark_stale(member, Some(*room)));
        }
        chat.activity.mark_stale(*account, Some(*room));
    }
    for entry in &batch.entries {
        let event = &entry.event;
        let activity = &mut chat.activity;
        match (
            event.kind,
            if event.kind == Change::KIND { Change::feature_of(&event.body) } else { 0 },
        ) {
            (Join::KIND, _) => activity.mark_stale(event.actor, Some(event.room)),
            (Floor::KIND, _) => {
                activity
                    .watching_accounts()
                    .collect::<Vec<_>>()
                    .into_iter()
                    .for_each(|account| activity.may_shrink(account, event.room));
            }
            (_, kinds::FLAG) => {
                event.flag().into_iter().for_each(|(message, flag)| {
                    activity.recent.record((event.actor, message, flag))
                });
            }
            (_, kinds::SETTINGS) => activity.mark_stale(event.actor, None),
            (_, kinds::ROOM | kinds::BANS | kinds::ROOM_MODES | kinds::ROOM_MASKS) => {
                activity.changed_for_all(Some(event.room))
            }
            (_, kinds::ERASED_ACCOUNT | kinds::OWNER) => activity.changed_for_all(None),
            (_, kinds::ACTIVITY_USED) => {
                activity.changed_for_all(None);
                for room in chat.state.sums().map(|(room, _)| room).collect::<Vec<_>>() {
                    chat.changed(now, room);
                }
                // Compaction indexes the older messages.
                chat.erase_when_replicated(now, event.id(entry.log));
            }
            _ => {}
        }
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
            let waiting = chat
                .activity
                .watchers
                .get_mut(&account)
                .map(|watcher| std::mem::take(&mut watcher.new));
            let nothing = ActivityUpdate::new(true, Vec::new());
            chat.send_update(node, waiting.into_iter().flatten().collect(), &nothing);
        }
        _ => {}
    }
    start_reads(chat, node);
}

/// The state of each conversation that has anything.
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
        saved.extend((saved.len() < ITEMS_MAX).then_some(MessageRef::from(*message)));
    }

    // The oldest comes last, and counts.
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
        rooms
            .values_mut()
            .for_each(|state| state.unread.retain(|item| item.kind != ActivityKind::Mention));
    }

    rooms.retain(|room, _| {
        chat.access().may_read(now_ms, account, *room) || bug!(ActivityWithoutAccess)
    });

    let Some(watcher) = chat.activity.watchers.get_mut(&account) else { return };
    let is_emptied = |held: &RoomId, _: &mut u64| {
        room.is_none_or(|room| room == *held) && !rooms.contains_key(held)
    };
    let mut changed: Vec<_> = watcher
        .sent
        .extract_if(.., is_emptied)
        .map(|(room, _)| RoomActivity::empty(room))
        .collect();

    for state in rooms.values() {
        let mut hasher = DefaultHasher::new();
        state.hash(&mut hasher);
        if watcher.sent.insert(state.room, hasher.finish()) != Some(hasher.finish()) {
            changed.push(state.clone());
        }
    }

    let old: Vec<_> = watcher.sessions.difference(&watcher.new).copied().collect();
    let new = if room.is_none() {
        std::mem::take(&mut watcher.new).into_iter().collect::<Vec<_>>()
    } else {
        Vec::new()
    };
    for rooms in changed.chunks(ROOMS_PER_UPDATE).filter(|_| !old.is_empty()) {
        chat.send_update(node, old.clone(), &ActivityUpdate::new(false, rooms.to_vec()));
    }

    if !new.is_empty() {
        let all: Vec<_> = rooms.into_values().collect();
        let mut parts = all.chunks(ROOMS_PER_UPDATE);
        chat.send_update(
            node,
            new.clone(),
            &ActivityUpdate::new(true, parts.next().unwrap_or_default().to_vec()),
        );
        parts.for_each(|rooms| {
            chat.send_update(node, new.clone(), &ActivityUpdate::new(false, rooms.to_vec()))
        });
    }
}
