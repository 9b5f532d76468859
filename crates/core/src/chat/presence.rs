//! Presence: which users are attached to which server, and which rooms they have open. Servers
//! broadcast it to each other, and never write it to a log.
//!
//! Each server reports its own sessions on its links. Receivers group entries by server, and drop
//! them when that server restarts or stays unreachable for the grace period. Room membership is
//! durable and unaffected by link or server failures, so nothing here produces join or part events.
//!
//! When a user's last connection is lost rather than closed, their entries *linger*: they stay
//! visible for a while, in case the user reconnects.
//!
//! `presence/index.rs` holds the same entries by room.

pub(crate) mod away;
mod index;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::chat::accounts::cache::AccountCache;
use crate::types::id::{AccountId, Origin, RoomId, ServerName};
use crate::types::time::{Now, Time};
use crate::wire::frame::PresenceUpdate;

use index::PresenceIndex;

/// One entry: an account and a room that it has open. With `None`, it says only that the account is
/// attached.
pub(super) type PresenceKey = (AccountId, Option<RoomId>);

/// A pseudo-room, whose entry says that the account has a session that gets notifications. Sessions
/// of IRC clients and scripts get none. No session can open this room, so earlier releases show the
/// entry nowhere.
pub(crate) const NOTIFIED: Option<RoomId> = Some(RoomId::cluster());

/// The maximum number of entries per frame. Longer updates are split.
const ENTRIES_PER_FRAME_MAX: usize = 16_384;
/// The maximum number of entries stored per remote server. Further ones are not shown.
const ENTRIES_PER_SERVER_MAX: usize = 1 << 20;

/// The presence of users on all servers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct Presence {
    /// The number of local sessions per entry.
    local: BTreeMap<PresenceKey, u32>,
    /// Entries whose last session was lost. They stay visible until this time.
    lingering: BTreeMap<PresenceKey, Time>,
    /// The lingering entries by deadline.
    linger_ends: BTreeSet<(Time, PresenceKey)>,
    /// Local entries that changed since the last broadcast.
    changed: BTreeSet<PresenceKey>,
    remote: BTreeMap<ServerName, RemotePresence>,
    /// All entries by room.
    index: PresenceIndex,
    /// Offline accounts, with the time they were last seen.
    gone: AccountCache<()>,
}

/// The entries that another server reported.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct RemotePresence {
    origin: Origin,
    entries: BTreeSet<PresenceKey>,
    /// When the link to it went down.
    away_since: Option<Time>,
}

impl Presence {
    /// Adds a local session's presence.
    pub fn enter(&mut self, account: AccountId, room: Option<RoomId>) {
        let key = (account, room);
        let was_lingering = self.end_lingering(key);
        if !was_lingering && !self.local.contains_key(&key) {
            self.changed.insert(key);
            self.index.add(key);
        }
        *self.local.entry(key).or_insert(0) += 1;
    }

    /// Stops an entry from lingering, and returns whether it was.
    fn end_lingering(&mut self, key: PresenceKey) -> bool {
        let until = self.lingering.remove(&key);
        until.is_some_and(|until| self.linger_ends.remove(&(until, key)))
    }

    /// Removes an entry that has no local session and is not lingering.
    fn vacate(&mut self, key: PresenceKey) {
        self.changed.insert(key);
        self.index.remove(key);
    }

    /// Removes a local session's presence. If the connection was lost, not closed, the entry stays
    /// visible until `linger`.
    pub fn leave(&mut self, account: AccountId, room: Option<RoomId>, linger: Option<Time>) {
        let key = (account, room);
        let Some(count) = self.local.get_mut(&key) else { return };
        *count -= 1;
        if *count > 0 {
            return;
        }
        self.local.remove(&key);

        // A user who is already attached elsewhere does not linger here.
        match linger.filter(|_| !self.is_on_linked_server(&key)) {
            Some(until) => {
                if let Some(before) = self.lingering.insert(key, until) {
                    self.linger_ends.remove(&(before, key));
                }
                self.linger_ends.insert((until, key));
            }
            None => self.vacate(key),
        }
    }

    /// Handles a new link. Entries from an earlier run of that server are dropped.
    pub fn link_up(&mut self, server_name: &ServerName, origin: Origin) {
        match self.remote.get_mut(server_name) {
            Some(remote) if remote.origin == origin => remote.away_since = None,
            _ => {
                let remote = RemotePresence { origin, entries: BTreeSet::new(), away_since: None };
                let before = self.remote.insert(server_name.clone(), remote);
                for key in before.into_iter().flat_map(|remote| remote.entries) {
                    self.index.remove(key);
                }
            }
        }
    }

    /// Handles a lost link. Its users stay visible for the grace period.
    pub fn link_down(&mut self, now: Now, server_name: &ServerName) {
        if let Some(remote) = self.remote.get_mut(server_name) {
            remote.away_since = Some(now.time);
        }
    }

    /// Applies another server's update.
    pub fn apply_remote(&mut self, server_name: &ServerName, update: PresenceUpdate) {
        let Some(remote) = self.remote.get_mut(server_name) else { return };
        if update.full {
            // Entries that remain must not count as changed.
            let here: BTreeSet<&PresenceKey> = update.here.iter().collect();
            for key in &remote.entries {
                if !here.contains(key) {
                    self.index.remove(*key);
                }
            }
            remote.entries.retain(|key| here.contains(key));
        }

        for key in &update.gone {
            if remote.entries.remove(key) {
                self.index.remove(*key);
            }
        }

        for key in &update.here {
            if remote.entries.len() < ENTRIES_PER_SERVER_MAX && remote.entries.insert(*key) {
                self.index.add(*key);
            }
        }

        for key in update.here {
            // A user who is attached elsewhere stops lingering here.
            if self.end_lingering(key) {
                self.vacate(key);
            }
        }
    }

    /// Removes expired entries.
    pub fn expire(&mut self, now: Now, grace: Duration) {
        while let Some((until, key)) = self.linger_ends.first().copied()
            && until <= now.time
        {
            self.end_lingering(key);
            self.vacate(key);
        }

        let index = &mut self.index;
        self.remote.retain(|_, remote| {
            let stays = remote.away_since.is_none_or(|since| now.time.since(since) < grace);
            if !stays {
                for key in &remote.entries {
                    index.remove(*key);
                }
            }
            stays
        });
    }

    /// When [`Self::expire`] has something to do.
    pub fn next_deadline(&self, grace: Duration) -> Option<Time> {
        let linger_end = self.linger_ends.first().map(|(until, _)| *until);
        let links_lost_at = self.remote.values().filter_map(|remote| remote.away_since);
        let grace_ends = links_lost_at.map(|since| since + grace);
        linger_end.into_iter().chain(grace_ends).min()
    }

    /// The updates to broadcast since the last call.
    pub fn changes(&mut self) -> Vec<PresenceUpdate> {
        let changed = std::mem::take(&mut self.changed);
        let (here, gone): (Vec<PresenceKey>, Vec<PresenceKey>) =
            changed.into_iter().partition(|key| self.is_local(key));
        updates(&here, &gone, false)
    }

    /// The full state, for a new link.
    pub fn full_state(&self) -> Vec<PresenceUpdate> {
        let here: Vec<PresenceKey> =
            self.local.keys().chain(self.lingering.keys()).copied().collect();
        updates(&here, &[], true)
    }

    /// The entries that appeared or disappeared since the last call. Call this every tick: it also
    /// records when users go offline.
    pub fn take_moved(&mut self, now: Now) -> BTreeSet<(AccountId, Option<RoomId>)> {
        let moved = self.index.take_moved();
        for (account, _) in moved.iter().filter(|(_, room)| room.is_none()) {
            if self.is_attached(*account) {
                self.gone.forget(*account);
            } else {
                self.gone.set(*account, now.wall_ms, ());
            }
        }
        moved
    }

    /// Whether an account is attached to any server, or was within the grace period.
    pub fn is_attached(&self, account: AccountId) -> bool {
        self.index.has((account, None))
    }

    /// Whether one of its sessions on any server gets notifications.
    pub(crate) fn is_notified(&self, account: AccountId) -> bool {
        self.index.has((account, NOTIFIED))
    }

    /// Since when an account has been offline, in Unix milliseconds, if known.
    pub fn gone_since(&self, account: AccountId) -> Option<u64> {
        self.gone.get(account).map(|(since_ms, ())| since_ms)
    }

    /// The number of entries, which is the cost of a full scan.
    pub fn entry_count(&self) -> usize {
        let remote = self.remote.values().map(|remote| remote.entries.len()).sum::<usize>();
        self.local.len() + self.lingering.len() + remote
    }

    /// Panics unless the local entries match this server's sessions exactly.
    pub fn assert_invariants(&self, sessions: impl Iterator<Item = (AccountId, Option<RoomId>)>) {
        let mut counted: BTreeMap<PresenceKey, u32> = BTreeMap::new();
        for key in sessions {
            *counted.entry(key).or_insert(0) += 1;
        }

        assert_eq!(self.local, counted, "who is here is who has a session");
        let ends = self.linger_ends.iter().map(|(until, key)| (*key, *until));
        assert_eq!(ends.collect::<BTreeMap<_, _>>(), self.lingering, "who lingers has an end");
        let here = self.local.keys().chain(self.lingering.keys());
        let remote = self.remote.values().flat_map(|remote| remote.entries.iter());
        self.index.assert_is(here.chain(remote).copied());
        self.gone.assert_invariants();
    }

    fn is_local(&self, key: &PresenceKey) -> bool {
        self.local.contains_key(key) || self.lingering.contains_key(key)
    }

    /// Whether a linked server reports this entry.
    fn is_on_linked_server(&self, key: &PresenceKey) -> bool {
        self.remote
            .values()
            .any(|remote| remote.away_since.is_none() && remote.entries.contains(key))
    }

    /// The servers on which an account has a room open, or is attached; `me` is this one. An
    /// unreachable server counts only for users who have not reconnected elsewhere.
    pub fn servers(
        &self,
        account: AccountId,
        room: Option<RoomId>,
        me: &ServerName,
    ) -> Vec<ServerName> {
        let key = (account, room);
        let is_connected = self.is_local(&key) || self.is_on_linked_server(&key);
        let mut servers: Vec<ServerName> = self
            .remote
            .iter()
            .filter(|(_, remote)| remote.away_since.is_none() || !is_connected)
            .filter(|(_, remote)| remote.entries.contains(&key))
            .map(|(server_name, _)| server_name.clone())
            .collect();
        if self.is_local(&key) {
            servers.push(me.clone());
        }
        servers.sort();
        servers
    }

    /// All users who have a room open on any server.
    pub fn in_room(&self, room: RoomId) -> impl Iterator<Item = AccountId> + '_ {
        self.index.accounts(room)
    }

    /// The number of users who have a room open.
    pub fn count_in(&self, room: RoomId) -> usize {
        self.index.count(room)
    }

    /// Whether a user has a room open on any server.
    pub fn is_in(&self, room: RoomId, account: AccountId) -> bool {
        self.index.has((account, Some(room)))
    }

    /// The users who have each room open, except those for whom `known` returns true because the
    /// caller has already counted them. Rooms with no other users are left out.
    pub fn room_counts(
        &self,
        known: impl Fn(RoomId, AccountId) -> bool,
    ) -> BTreeMap<RoomId, BTreeSet<AccountId>> {
        let mut by_room = BTreeMap::new();
        for room in self.index.rooms() {
            let uncounted: BTreeSet<AccountId> =
                self.in_room(room).filter(|account| !known(room, *account)).collect();
            if !uncounted.is_empty() {
                by_room.insert(room, uncounted);
            }
        }
        by_room
    }
}

/// Splits entries into updates that each fit in a frame. Only the first update can be `full`,
/// because a full update replaces all earlier ones.
pub(super) fn updates(
    here: &[PresenceKey],
    gone: &[PresenceKey],
    full: bool,
) -> Vec<PresenceUpdate> {
    let mut updates: Vec<PresenceUpdate> = Vec::new();
    if full || !here.is_empty() {
        let mut pieces = here.chunks(ENTRIES_PER_FRAME_MAX);
        let first = pieces.next().unwrap_or_default().to_vec();
        updates.push(PresenceUpdate { full, here: first, gone: Vec::new() });
        updates.extend(pieces.map(|piece| PresenceUpdate {
            full: false,
            here: piece.to_vec(),
            gone: Vec::new(),
        }));
    }

    updates.extend(gone.chunks(ENTRIES_PER_FRAME_MAX).map(|piece| PresenceUpdate {
        full: false,
        here: Vec::new(),
        gone: piece.to_vec(),
    }));
    updates
}
