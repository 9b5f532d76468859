//! Keeps each client's list of conversations current.
//!
//! A session that *follows* its account (a follower) first receives the state of all the account's
//! conversations, and then every change to them.
//!
//! The account's settings and the server list are sent first; `subscriptions.rs` sends their
//! changes.
//!
//! Changes are batched briefly, and then each session receives the current state of its affected
//! conversations. An index from rooms to sessions avoids scanning all accounts. Updates for a
//! backlogged session wait until it drains.
//!
//! Unread counts come from each room's recent history: see `follow/unread.rs`. The initial response
//! waits briefly for that to load from disk. It lists the rooms that are still loading, whose state
//! follows later.

mod unread;
mod updates;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::features::FeatureUpdate;
use chatty_protocol::features::account::settings::Setting;

use crate::chat::Chat;
use crate::chat::features::room::group::is_named_by_members;
use crate::chat::history::cache::Reader;
use crate::chat::sessions::Sessions;
use crate::chat::sessions::context::RequestContext;
use crate::chat::state::masks;
use crate::node::Node;
use crate::store::{Entry, Outcome};
use crate::types::event::{Direct, Floor, Join, Kick, Leave, Mark, Msg, RoomCreate};
use crate::types::id::{AccountId, RequestId, RoomId, SessionId};
use crate::types::time::{Now, Time};
use crate::wire::session::{Item, Line, Plain, RawUpdate};

/// The minimum interval between batches of changes.
const TICK: Duration = Duration::from_millis(250);
/// How long the initial response waits for the disk.
const FIRST_WAIT: Duration = Duration::from_secs(2);

/// The following sessions and their pending updates.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Followers {
    all: BTreeMap<SessionId, Follower>,
    /// The sessions interested in each room.
    in_room: BTreeMap<RoomId, BTreeSet<SessionId>>,
    /// Rooms that changed since the last batch.
    changed: BTreeSet<RoomId>,
    /// Rooms that changed for a single account since the last batch.
    changed_for: BTreeSet<(AccountId, RoomId)>,
    /// Accounts whose settings changed since the last batch.
    settings_changed: BTreeSet<AccountId>,
    /// Sessions that are ready for an update. Ended sessions may still be listed.
    due: VecDeque<SessionId>,
    /// The deadline of each initial response.
    waits: BTreeSet<(Time, SessionId)>,
    /// When the last batch was sent.
    last_flush: Time,
    /// When to send updates next.
    flush_at: Option<Time>,
}

/// A session that follows its account.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
struct Follower {
    /// The account and its settings, which determine what is unread.
    reader: Arc<Reader>,
    /// The session's unanswered request, and the deadline for the response.
    request: Option<(RequestId, Time)>,
    /// All of the account's conversations that are known here.
    rooms: BTreeSet<RoomId>,
    /// The rooms whose state has yet to be sent.
    stale: BTreeSet<RoomId>,
    /// The rooms whose state is sent once their history has loaded.
    loading: BTreeSet<RoomId>,
    /// The rooms whose unread count changed without any new message.
    recounted: BTreeSet<RoomId>,
    /// Recent reasons why a room is read-only. The session has been sent the text code of each.
    explained: BTreeSet<String>,
    /// The `conversation_updates` that the session last received, for the rooms that have any.
    details: BTreeMap<RoomId, Vec<RawUpdate>>,
    /// Whether the session is in `Followers::due`.
    is_due: bool,
}

impl Follower {
    /// Whether its initial response is waiting for the disk.
    fn waits(&self, now: Time) -> bool {
        !self.loading.is_empty() && self.request.is_some_and(|(_, until)| until > now)
    }
}

impl Followers {
    pub(crate) fn next_deadline(&self) -> Option<Time> {
        let wait = self.waits.first().map(|(until, _)| *until);
        wait.into_iter().chain(self.flush_at).min()
    }

    fn insert(&mut self, id: SessionId, follower: Follower) {
        for room in &follower.rooms {
            self.in_room.entry(*room).or_default().insert(id);
        }
        self.waits.extend(follower.request.map(|(_, until)| (until, id)));
        self.all.insert(id, follower);
        self.push(id);
    }

    fn remove(&mut self, id: SessionId) -> Option<Follower> {
        let follower = self.all.remove(&id)?;
        for room in &follower.rooms {
            self.unindex(id, *room);
        }
        if let Some((_, until)) = follower.request {
            self.waits.remove(&(until, id));
        }
        Some(follower)
    }

    fn unindex(&mut self, id: SessionId, room: RoomId) {
        if let Some(ids) = self.in_room.get_mut(&room) {
            ids.remove(&id);
            if ids.is_empty() {
                self.in_room.remove(&room);
            }
        }
    }

    /// Adds a room to a session's interests.
    fn enter(&mut self, id: SessionId, room: RoomId) {
        if let Some(follower) = self.all.get_mut(&id)
            && follower.rooms.insert(room)
        {
            self.in_room.entry(room).or_default().insert(id);
        }
    }

    /// Removes a room from a session's interests, and returns whether it was there.
    fn leave(&mut self, id: SessionId, room: RoomId) -> bool {
        let Some(follower) = self.all.get_mut(&id) else { return false };
        follower.details.remove(&room);
        let was_known = follower.rooms.remove(&room);
        if was_known {
            self.unindex(id, room);
        }
        was_known
    }

    /// Queues a session for an update, unless it is queued already.
    fn push(&mut self, id: SessionId) {
        if let Some(follower) = self.all.get_mut(&id)
            && !follower.is_due
        {
            follower.is_due = true;
            self.due.push_back(id);
        }
    }

    /// Schedules the next batch.
    fn schedule_flush(&mut self, now: Time) {
        let at = now.max(self.last_flush + TICK);
        self.flush_at = Some(self.flush_at.map_or(at, |before| before.min(at)));
    }

    /// Marks a room's state as needing to be sent to a session.
    fn mark_stale(&mut self, now: Time, id: SessionId, room: RoomId) {
        let Some(follower) = self.all.get_mut(&id) else { return };
        if !follower.loading.contains(&room) {
            follower.stale.insert(room);
        }
        if !follower.waits(now) {
            self.push(id);
        }
    }

    /// Like `mark_stale`, when only the count changed.
    fn mark_recount(&mut self, now: Time, id: SessionId, room: RoomId) {
        if let Some(follower) = self.all.get_mut(&id) {
            follower.recounted.insert(room);
        }
        self.mark_stale(now, id, room);
    }

    fn take_stale(&mut self, id: SessionId) -> Option<RoomId> {
        self.all.get_mut(&id)?.stale.pop_first()
    }

    /// Handles a room's loaded history. Returns whether that unblocked an initial response.
    fn on_loaded(&mut self, now: Time, room: RoomId) -> bool {
        let ids: Vec<SessionId> = self.in_room.get(&room).into_iter().flatten().copied().collect();
        let mut has_unblocked = false;
        for id in ids {
            let Some(follower) = self.all.get_mut(&id) else { continue };
            if !follower.loading.remove(&room) {
                continue;
            }

            follower.stale.insert(room);
            if !follower.waits(now) {
                has_unblocked |= follower.request.is_some();
                self.push(id);
                self.schedule_flush(now);
            }
        }
        has_unblocked
    }

    /// Makes timed-out initial responses due, and returns whether there were any.
    fn end_waits(&mut self, now: Time) -> bool {
        let mut has_timed_out = false;
        while let Some((until, id)) = self.waits.first().copied()
            && until <= now
        {
            self.waits.pop_first();
            self.push(id);
            has_timed_out = true;
        }
        has_timed_out
    }

    /// Notes that a session was updated, and returns the request that this completes, if any.
    fn on_sent(&mut self, now: Time, id: SessionId) -> Option<RequestId> {
        let follower = self.all.get_mut(&id)?;
        if !follower.stale.is_empty() {
            self.push(id);
            return None;
        }
        if follower.waits(now) {
            return None;
        }

        let (request, until) = follower.request.take()?;
        self.waits.remove(&(until, id));
        Some(request)
    }

    pub(crate) fn assert_invariants(&self) {
        let known: usize = self.all.values().map(|follower| follower.rooms.len()).sum();
        let indexed: usize = self.in_room.values().map(BTreeSet::len).sum();
        assert_eq!(known, indexed, "a room knows whom it concerns");
        for (id, follower) in &self.all {
            assert!(!follower.is_due || self.due.contains(id), "who is due has a turn");
        }
    }
}

impl Sessions {
    /// The sessions that follow their account.
    pub(crate) fn following(&self) -> impl Iterator<Item = SessionId> + '_ {
        self.followers.all.keys().copied()
    }

    /// The following sessions of an account.
    pub(crate) fn followers_of(&self, account: AccountId) -> Vec<SessionId> {
        let follows = |id: &SessionId| self.all.get(id).is_some_and(|s| s.follows);
        self.index.of(account).filter(follows).collect()
    }

    /// Removes a session that has ended.
    pub(crate) fn unfollow(&mut self, id: SessionId) {
        self.followers.remove(id);
        if let Some(session) = self.all.get_mut(&id) {
            session.follows = false;
        }
    }
}

impl RequestContext<'_> {
    /// Responds with all of the requester's conversations, and subscribes them to changes.
    pub(crate) fn follow(&mut self) {
        self.chat.follow(self.node, self.now, self.id, self.request);
    }
}

impl Chat {
    /// Sends an update to sessions.
    pub(crate) fn send_update<T: FeatureUpdate>(
        &mut self,
        node: &mut Node,
        sessions: Vec<SessionId>,
        update: &T,
    ) {
        self.deliver_answer(node, sessions, update.to_item());
    }

    fn follow(&mut self, node: &mut Node, now: Now, id: SessionId, request: RequestId) {
        let before = self.sessions.followers.remove(id);
        if let Some((earlier, _)) = before.and_then(|follower| follower.request) {
            // Complete the earlier request, since everything is sent again.
            self.answer(node, id, Item::Done(Plain { request: earlier }));
        }

        let Some(session) = self.sessions.all.get_mut(&id).filter(|s| s.is_live()) else { return };
        session.follows = true;
        let account = session.account;
        let follower = self.new_follower(now, account, request);
        self.sessions.followers.insert(id, follower);

        // Send mute settings before anything that could trigger a notification.
        self.send_account_state(node, now, account, &[id]);
        let servers = self.servers_update(node);
        self.send_update(node, vec![id], &servers);
        self.load_histories(node);
        self.update_followers(node, now);
    }

    /// A follower that has yet to be sent any of its account's conversations.
    fn new_follower(&mut self, now: Now, account: AccountId, request: RequestId) -> Follower {
        let reader = self.reader(account);
        let mut follower = Follower {
            reader: reader.clone(),
            request: Some((request, now.time + FIRST_WAIT)),
            ..Follower::default()
        };

        let rooms = self.state.memberships(account).chain(self.state.directs(account));
        let rooms: Vec<RoomId> =
            rooms.filter(|room| self.has_conversation(account, *room)).collect();
        for room in rooms {
            follower.rooms.insert(room);
            if self.can_count(&reader, room) {
                follower.stale.insert(room);
            } else {
                follower.loading.insert(room);
            }
        }
        follower
    }

    /// Handles an event that is persisted and applied to its register. The effects of a feature's
    /// event are in the feature's file.
    pub(crate) fn follow_event(&mut self, node: &Node, now: Now, entry: &Entry, outcome: Outcome) {
        let event = &entry.event;
        let room = event.room;
        let actor = event.actor;
        match event.kind {
            Msg::KIND => {
                self.count_message(node, entry, outcome);
                self.changed(now, room);
            }
            Direct::KIND => {
                self.count_message(node, entry, outcome);
                // This may be the first message, in which case no session is indexed for the room
                // yet.
                let other = self.state.direct_with(room, actor);
                for account in [Some(actor), other].into_iter().flatten() {
                    self.changed_for(now, account, room);
                }
            }
            // A group conversation is listed with its members.
            Join::KIND | Leave::KIND | Kick::KIND if is_named_by_members(&self.state, room) => {
                self.changed(now, room)
            }
            Mark::KIND => self.mark_written(node, now, (actor, room)),
            Floor::KIND => {
                self.on_cutoff(now);
                self.tails.apply_cutoff(room, self.state.cutoff_ms(room));
                self.changed(now, room);
                self.sessions.subscriptions.room_changed(room);
            }
            RoomCreate::KIND => {
                self.sessions.uncommitted.creating.remove(&room);
                self.sessions.uncommitted.importing.remove(&room);
                // A membership may have arrived before the room's name.
                self.changed(now, room);
                self.sessions.subscriptions.room_changed(room);
            }
            _ => {}
        }
    }

    /// Handles a changed setting, which may alter the account's unread counts.
    pub(crate) fn follow_settings(
        &mut self,
        now: Now,
        account: AccountId,
        setting: Option<&Setting>,
    ) {
        if let Some(setting) = setting {
            self.tails.learn_highlight(setting);
        }

        if !self.sessions.followers_of(account).is_empty() {
            let followers = &mut self.sessions.followers;
            followers.settings_changed.insert(account);
            followers.schedule_flush(now.time);
        }
    }

    /// Counts a message as unread from now on, unless it is withheld.
    fn count_message(&mut self, node: &Node, entry: &Entry, outcome: Outcome) {
        let timeline_entry = Line { origin: entry.log.origin, event: entry.event.clone() };
        if !self.withheld.has(node, &timeline_entry) {
            self.tails.apply(entry, outcome);
        }
    }

    /// Updates the direct and group conversations of an account whose nickname changed.
    pub(crate) fn follow_name(&mut self, now: Now, account: AccountId) {
        if self.sessions.followers.all.is_empty() {
            return;
        }

        // A deleted account is no longer a member, so also look at its imported identities' rooms.
        let identities = self.state.identities_of(account);
        let identity_rooms = identities.flat_map(|identity| self.state.identity_rooms(identity));
        let groups = self
            .state
            .memberships(account)
            .chain(identity_rooms)
            .filter(|room| is_named_by_members(&self.state, *room));
        let rooms: Vec<RoomId> = self.state.directs(account).chain(groups).collect();
        for room in rooms {
            self.changed(now, room);
        }

        // The name decides whether a ban mask keeps the user from posting.
        let has_bans = |room: &RoomId| masks::has_bans(&self.state, *room);
        let with_bans: Vec<RoomId> = self.state.memberships(account).filter(has_bans).collect();
        for room in with_bans {
            self.changed_for(now, account, room);
        }
    }

    /// Marks a room as changed.
    pub(crate) fn changed(&mut self, now: Now, room: RoomId) {
        let followers = &mut self.sessions.followers;
        if followers.in_room.contains_key(&room) {
            followers.changed.insert(room);
            followers.schedule_flush(now.time);
        }
    }

    /// Marks a room as changed for one account.
    pub(crate) fn changed_for(&mut self, now: Now, account: AccountId, room: RoomId) {
        self.extend_streams(now, account, room);
        self.activity.may_shrink(account, room);
        if !self.sessions.followers_of(account).is_empty() {
            let followers = &mut self.sessions.followers;
            followers.changed_for.insert((account, room));
            followers.schedule_flush(now.time);
        }
    }

    /// Handles a room's recent history once it has loaded.
    pub(crate) fn on_history_loaded(&mut self, node: &mut Node, now: Now, room: RoomId) {
        if self.sessions.followers.on_loaded(now.time, room) {
            self.update_followers(node, now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic(expected = "a room knows whom it concerns")]
    fn follower_missing_from_room_index_violates_invariant() {
        let mut followers = Followers::default();
        let rooms = [RoomId::new(1)].into();
        followers.all.insert(SessionId(1), Follower { rooms, ..Follower::default() });
        followers.assert_invariants();
    }
}
