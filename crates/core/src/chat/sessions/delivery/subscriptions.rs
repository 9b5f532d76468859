//! Subscriptions to a room's member list and state, and the batching of their updates.
//!
//! A change to presence, membership, ranks, names, away status, pins or join policy only marks its
//! room or account. A second later each marked room is evaluated once for all its subscribers, who
//! are updated if the result differs from what they last received. Account-wide state, such as
//! settings, and the server list are sent at the same pace to sessions that follow their account.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_protocol::features::admin::server_list::ServersUpdate;

use crate::chat::features::admin::server_list::servers_update;
use crate::chat::features::admin::sites::sites_update;
use crate::chat::features::profiles::watchers::{self, PeopleWatchers};
use crate::chat::gate::Readable;
use crate::chat::sessions::context::RequestContext;
use crate::chat::state::Refusal;
use crate::chat::{Chat, features};
use crate::node::Node;
use crate::types::id::{AccountId, RoomId, SessionId};
use crate::types::time::{Now, Time};
use crate::wire::session::{Item, RawUpdate};

/// Changes within this interval are batched.
const UPDATE_INTERVAL: Duration = Duration::from_secs(1);
/// A room with more users or subscribers than this is large.
const LARGE_ROOM: usize = 200;
/// The minimum interval between updates of a large room.
const LARGE_ROOM_INTERVAL: Duration = Duration::from_secs(5);
/// The maximum number of changed accounts remembered. Beyond it, every subscribed room is
/// evaluated.
const ACCOUNTS_MAX: usize = 4096;

/// The room subscriptions, and what has changed since the last update.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Subscriptions {
    watched: BTreeMap<RoomId, RoomSubscription>,
    /// Subscribed rooms that changed.
    rooms: BTreeSet<RoomId>,
    /// Accounts that changed. Every subscribed room that contains one is evaluated again.
    accounts: BTreeSet<AccountId>,
    /// Subscribers that were backlogged when the others were updated.
    behind: BTreeSet<(SessionId, RoomId)>,
    /// Local accounts whose account-wide state changed.
    own: BTreeSet<AccountId>,
    /// Whether a server connected or disconnected.
    servers: bool,
    pub(crate) people: PeopleWatchers,
    /// When the next updates are sent.
    flush_at: Option<Time>,
}

/// A room that has subscribers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct RoomSubscription {
    sessions: BTreeSet<SessionId>,
    /// The state that they last received.
    snapshot: RoomSnapshot,
    /// The earliest time of its next update.
    next_at: Time,
}

/// The state of a room as its subscribers see it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct RoomSnapshot {
    /// The number of participants.
    participants: usize,
    /// The updates that features provide for it.
    updates: Vec<RawUpdate>,
}

impl RoomSnapshot {
    const fn is_large(&self) -> bool {
        self.participants > LARGE_ROOM
    }
}

impl Subscriptions {
    /// Marks a room as changed for its subscribers.
    pub(crate) fn room_changed(&mut self, room: RoomId) {
        if self.watched.contains_key(&room) {
            self.rooms.insert(room);
        }
    }

    /// Marks an account as changed in all its rooms.
    pub(crate) fn account_changed(&mut self, account: AccountId) {
        self.people.profile_changed(account);
        if self.watched.is_empty() {
            return;
        }

        if self.accounts.len() >= ACCOUNTS_MAX {
            self.accounts.clear();
            self.rooms = self.watched.keys().copied().collect();
        }
        self.accounts.insert(account);
    }

    /// Marks a local account's account-wide state as changed.
    pub(crate) fn account_state_changed(&mut self, account: AccountId) {
        self.own.insert(account);
    }

    fn watch(&mut self, id: SessionId, room: RoomId, snapshot: RoomSnapshot) {
        let new =
            || RoomSubscription { sessions: BTreeSet::new(), snapshot, next_at: Time::default() };
        self.watched.entry(room).or_insert_with(new).sessions.insert(id);
    }

    /// Unsubscribes a session that closed the room.
    pub(crate) fn unwatch(&mut self, id: SessionId, room: RoomId) {
        self.behind.remove(&(id, room));
        let Some(watched) = self.watched.get_mut(&room) else { return };
        watched.sessions.remove(&id);
        if watched.sessions.is_empty() {
            self.watched.remove(&room);
            self.rooms.remove(&room);
        }
    }

    /// Schedules an update if anything is marked.
    fn set_timer(&mut self, now: Time) {
        let is_marked = self.servers
            || self.people.has_changes()
            || !self.rooms.is_empty()
            || !self.accounts.is_empty()
            || !self.behind.is_empty()
            || !self.own.is_empty();
        if is_marked && self.flush_at.is_none() {
            self.flush_at = Some(now + UPDATE_INTERVAL);
        }
    }

    pub(crate) const fn next_deadline(&self) -> Option<Time> {
        self.flush_at
    }

    /// `open` lists the sessions that have each room open.
    pub(crate) fn assert_invariants(&self, open: &BTreeMap<RoomId, BTreeSet<SessionId>>) {
        for (room, watched) in &self.watched {
            let has_open = open.get(room).is_some_and(|open| watched.sessions.is_subset(open));
            assert!(has_open, "every subscriber has the room open");
            assert!(!watched.sessions.is_empty(), "a watched room has a watcher");
        }
        assert!(self.accounts.len() <= ACCOUNTS_MAX, "accounts that changed over their bound");
    }
}

impl Chat {
    /// Marks the presence changes since the last tick, and records when users went offline.
    pub(crate) fn collect_presence_changes(&mut self, now: Now) {
        for (account, room) in self.presence.take_moved(now) {
            match room {
                Some(room) => self.sessions.subscriptions.room_changed(room),
                None => {
                    self.sessions.subscriptions.account_changed(account);
                    self.gateways.users.moved.insert(account);
                    if !self.presence.is_attached(account) {
                        self.away_statuses.forget(account);
                    }
                }
            }
        }
        self.sessions.subscriptions.set_timer(now.time);
    }

    /// Marks the server list as changed.
    pub(crate) fn servers_changed(&mut self) {
        // Without followers there is no reason to wake up.
        let is_followed = self.sessions.following().next().is_some();
        self.sessions.subscriptions.servers = is_followed;
    }

    /// Sends the updates for everything marked, when due.
    pub(crate) fn subscriptions_timeout(&mut self, node: &mut Node, now: Now) {
        self.collect_presence_changes(now);
        if self.sessions.subscriptions.flush_at.is_none_or(|at| at > now.time) {
            return;
        }
        self.sessions.subscriptions.flush_at = None;

        for room in self.take_rooms() {
            self.update_subscribers(node, now, room);
        }

        self.update_lagging(node);
        watchers::flush(self, node, node.clock.client_time_ms(now));
        for account in std::mem::take(&mut self.sessions.subscriptions.own) {
            let sessions = self.sessions.followers_of(account);
            if !sessions.is_empty() {
                self.send_account_state(node, now, account, &sessions);
            }
        }

        if std::mem::take(&mut self.sessions.subscriptions.servers) {
            self.send_server_list(node);
        }
        self.sessions.subscriptions.set_timer(now.time);
    }

    /// Sends the cluster's sites and servers to every session that follows its account.
    fn send_server_list(&mut self, node: &mut Node) {
        let sessions: Vec<_> = self.sessions.following().collect();
        let servers = self.servers_update(node);
        let sites = sites_update(node);

        // If the cluster no longer has sites, clients are sent an empty update once.
        let had_sites = std::mem::replace(&mut self.handover.has_sites, sites.is_some());
        if had_sites || sites.is_some() {
            self.send_update(node, sessions.clone(), &sites.unwrap_or_default());
        }
        self.send_update(node, sessions, &servers);
    }

    /// Takes the subscribed rooms that changed or contain a changed account.
    fn take_rooms(&mut self) -> BTreeSet<RoomId> {
        let accounts = std::mem::take(&mut self.sessions.subscriptions.accounts);
        let mut rooms = std::mem::take(&mut self.sessions.subscriptions.rooms);
        for (room, watched) in &self.sessions.subscriptions.watched {
            // Iterate over the smaller set, since either may have thousands of entries.
            let has_changed_account = if watched.snapshot.participants < accounts.len() {
                let mut users = self.state.members(*room).chain(self.presence.in_room(*room));
                users.any(|account| accounts.contains(&account))
            } else {
                accounts.iter().any(|account| self.is_participant(*room, *account))
            };
            if has_changed_account {
                rooms.insert(*room);
            }
        }
        rooms
    }

    /// Sends a room's subscribers the updates that differ from those that they last received. If it
    /// is too early for the room's next update, the room stays marked.
    fn update_subscribers(&mut self, node: &mut Node, now: Now, room: RoomId) {
        let Some(watched) = self.sessions.subscriptions.watched.get(&room) else { return };
        if watched.next_at > now.time {
            self.sessions.subscriptions.rooms.insert(room);
            return;
        }

        let snapshot = self.room_snapshot(room);
        let Some(watched) = self.sessions.subscriptions.watched.get_mut(&room) else { return };
        if snapshot.is_large() || watched.sessions.len() > LARGE_ROOM {
            watched.next_at = now.time + LARGE_ROOM_INTERVAL;
        }

        let before = std::mem::replace(&mut watched.snapshot, snapshot);
        let is_news = |update: &&RawUpdate| !before.updates.contains(update);
        let news: Vec<RawUpdate> =
            watched.snapshot.updates.iter().filter(is_news).cloned().collect();
        if news.is_empty() {
            return;
        }

        let sessions: Vec<SessionId> = watched.sessions.iter().copied().collect();
        let (behind, ready): (Vec<SessionId>, Vec<SessionId>) =
            sessions.into_iter().partition(|id| self.is_backlogged(node, *id));
        self.sessions.subscriptions.behind.extend(behind.into_iter().map(|id| (id, room)));
        for update in news {
            self.deliver_answer(node, ready.clone(), Item::Fact(update));
        }
    }

    /// Brings lagging subscribers up to date once their backlog has drained.
    fn update_lagging(&mut self, node: &mut Node) {
        let behind = std::mem::take(&mut self.sessions.subscriptions.behind);
        let (still_behind, ready): (BTreeSet<_>, BTreeSet<_>) =
            behind.into_iter().partition(|(id, _)| self.is_backlogged(node, *id));
        self.sessions.subscriptions.behind = still_behind;

        for (id, room) in ready {
            let watched = self.sessions.subscriptions.watched.get(&room);
            let Some(watched) = watched.filter(|watched| watched.sessions.contains(&id)) else {
                continue;
            };
            for update in watched.snapshot.updates.clone() {
                self.deliver_answer(node, vec![id], Item::Fact(update));
            }
        }
    }

    fn room_snapshot(&self, room: RoomId) -> RoomSnapshot {
        let is_absent = |member: &AccountId| !self.presence.is_in(room, *member);
        let absent = self.state.members(room).filter(is_absent).count();
        let users = self.presence.count_in(room) + absent;
        RoomSnapshot { participants: users, updates: features::room_updates(self, room) }
    }

    /// Sends an account's account-wide state to these sessions.
    pub(crate) fn send_account_state(
        &mut self,
        node: &mut Node,
        now: Now,
        account: AccountId,
        sessions: &[SessionId],
    ) {
        for update in features::account_updates(self, node.clock.client_time_ms(now), account) {
            self.deliver_answer(node, sessions.to_vec(), Item::Fact(update));
        }
    }

    /// The servers as this one sees them.
    pub(crate) fn servers_update(&self, node: &Node) -> ServersUpdate {
        servers_update(node.members(), &node.unreachable())
    }
}

impl RequestContext<'_> {
    /// Sends the requester the member list of an open room, and subscribes them to changes.
    pub(crate) fn watch(&mut self, room: Readable) -> Result<(), Refusal> {
        let room = room.room();
        self.chat.collect_presence_changes(self.now);

        // After a server failure thousands subscribe at once. The first pays for the snapshot. The
        // others get the same one, and later changes with the regular update.
        let watched = self.chat.sessions.subscriptions.watched.get(&room);
        let snapshot = match watched {
            Some(watched) => watched.snapshot.clone(),
            None => {
                let entries = self.presence().count_in(room) + self.state().members(room).count();
                if !self.pay_list(entries) {
                    return Ok(());
                }
                self.chat.room_snapshot(room)
            }
        };

        let updates = snapshot.updates.clone();
        self.chat.sessions.subscriptions.watch(self.id, room, snapshot);
        for update in updates {
            self.answer(Item::Fact(update));
        }
        self.done();
        Ok(())
    }

    /// Sets the requester's away status.
    pub(crate) fn set_away(&mut self, reason: Option<String>) {
        let account = self.account();
        self.chat.set_away(self.node, self.now, account, reason);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic(expected = "accounts that changed over their bound")]
    fn too_many_changed_accounts_violate_invariant() {
        let accounts = (0..=ACCOUNTS_MAX as u128).map(AccountId::new).collect();
        Subscriptions { accounts, ..Subscriptions::default() }.assert_invariants(&BTreeMap::new());
    }
}
