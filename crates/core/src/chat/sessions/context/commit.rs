//! The context in which a feature reacts to one of its events once it is persisted.
//!
//! It mostly just marks who is affected. They are sent the then-current state a moment later.

use std::collections::BTreeSet;
use std::sync::Arc;

use chatty_protocol::features::{FeatureUpdate, fixed_texts};
use serde::de::DeserializeOwned;

use crate::bugs::bug;
use crate::chat::features::account::approval::Approvals;
use crate::chat::features::admin::cluster_settings;
use crate::chat::features::profiles::watchers::PeopleWatchers;
use crate::chat::registers::Audience;
use crate::chat::sessions::gateway::{GatewayContext, replay};
use crate::chat::sessions::rooms::dependents::Reach;
use crate::chat::state::ReplicatedState;
use crate::chat::{Chat, features, registers};
use crate::node::Node;
use crate::store::Entry;
use crate::types::event::{Change, Event};
use crate::types::id::{AccountId, Log, RoomId};
use crate::types::time::Now;
use crate::wire::session::{ClosedWhy, Line};

/// A persisted event, and the operations available to its feature.
pub(crate) struct CommitContext<'a, What = Change> {
    chat: &'a mut Chat,
    node: &'a mut Node,
    now: Now,
    /// The log of the server that wrote it.
    log: Log,
    /// The event, with its author and room.
    pub(crate) event: &'a Arc<Event>,
    /// Its decoded body.
    pub(crate) change: What,
}

impl Chat {
    /// Runs the feature's handler, if any, for an event that is persisted and applied to its
    /// register.
    pub(crate) fn feature_changed(&mut self, node: &mut Node, now: Now, entry: &Entry) {
        let log = entry.log;
        let event = &entry.event;
        features::follow_up(CommitContext { chat: self, node, now, log, event, change: () });
        if let Some(reach) = Reach::of(event) {
            self.update_dependents(node, now, reach);
        }
    }
}

impl CommitContext<'_, ()> {
    /// Decodes the event's body and calls the handler with it.
    pub(crate) fn decode_and_run<What: DeserializeOwned>(
        self,
        changed: fn(&mut CommitContext<'_, What>),
    ) {
        let Self { chat, node, now, log, event, change: () } = self;
        if let Ok(change) = postcard::from_bytes(&event.body) {
            changed(&mut CommitContext { chat, node, now, log, event, change });
        }
    }
}

impl<What> CommitContext<'_, What> {
    /// The stored state of rooms and users, including this change.
    pub(crate) const fn state(&self) -> &ReplicatedState {
        &self.chat.state
    }

    /// The cluster's clock, in Unix milliseconds.
    pub(crate) fn clock_ms(&self) -> u64 {
        self.node.clock.client_time_ms(self.now)
    }

    /// Puts the cluster settings into effect.
    pub(crate) fn apply_settings(&mut self) {
        cluster_settings::apply(self.chat, self.node);
    }

    /// Marks the room as changed for all its members.
    pub(crate) fn changed_for_all(&mut self) {
        self.chat.changed(self.now, self.event.room);
    }

    /// Marks the room as changed for one account.
    pub(crate) fn changed_for(&mut self, account: AccountId) {
        // Its rooms decide who sees its profile.
        self.people_watchers().profile_changed(account);
        self.chat.changed_for(self.now, account, self.event.room);
    }

    /// Marks all of an account's rooms as changed for it.
    pub(crate) fn changed_everywhere(&mut self, account: AccountId) {
        let rooms: Vec<RoomId> = self.chat.state.memberships(account).collect();
        rooms.into_iter().for_each(|room| self.chat.changed_for(self.now, account, room));
    }

    /// Marks the room's member list, pins or settings as changed for its subscribers.
    pub(crate) fn changed_for_subscribers(&mut self) {
        self.chat.sessions.subscriptions.room_changed(self.event.room);
    }

    /// Marks any room's members as changed, for those who follow it or have it open.
    pub(crate) fn members_changed(&mut self, room: RoomId) {
        self.chat.changed(self.now, room);
        self.chat.sessions.subscriptions.room_changed(room);
    }

    /// Sends the author's account-wide state to their devices again.
    pub(crate) fn changed_for_own_devices(&mut self) {
        self.changed_for_devices_of(self.event.actor);
    }

    /// Sends one user's account-wide state to their devices again.
    pub(crate) fn changed_for_devices_of(&mut self, account: AccountId) {
        if self.chat.sessions.index.has(account) {
            self.chat.sessions.subscriptions.account_state_changed(account);
        }
    }

    /// The same for every connected user.
    pub(crate) fn changed_for_all_devices(&mut self) {
        let sessions = &mut self.chat.sessions;
        for (account, _) in sessions.index.all() {
            sessions.subscriptions.account_state_changed(account);
        }
    }

    /// Sends an update now to the followers of the accounts that pass a test.
    pub(crate) fn send_to_followers(
        &mut self,
        update: &impl FeatureUpdate,
        is_for: impl Fn(&ReplicatedState, AccountId) -> bool,
    ) {
        let Chat { sessions, state, .. } = &*self.chat;
        let followers: Vec<_> =
            sessions.following().filter(|id| is_for(state, sessions.account(*id))).collect();
        if !followers.is_empty() {
            self.chat.send_update(self.node, followers, update);
        }
    }

    /// Shows the event to everyone who shares a room with its author.
    pub(crate) fn show_to_neighbours(&mut self) {
        let entry = Line { origin: self.log.origin, event: self.event.clone() };
        self.chat.show_to_neighbours(self.node, self.now, entry);
    }

    /// Closes the room for a user unless they are currently allowed to watch it. A late event
    /// therefore does not close a room that they have rejoined, and the opening time that their
    /// client claims is irrelevant.
    pub(crate) fn evict(&mut self, account: AccountId, reason: &ClosedWhy) {
        let room = self.event.room;
        if self.log == self.node.own_log() {
            // The removal was already in force while it was being written.
            self.chat.sessions.uncommitted.on_kick_persisted((room, account), self.event.seq);
        }
        if !bug!(KickedHears) {
            self.chat.evict_unauthorized(self.node, self.now, room, [account].into(), reason);
        }
    }

    /// Tells gateway sessions that a user is in the room, if a later join has overridden their kick.
    pub(crate) fn announce_if_member(&mut self, account: AccountId) {
        if self.state().is_member(self.event.room, account) {
            GatewayContext::new(self.chat, self.node, self.now)
                .announce_join(self.event.room, account);
        }
    }

    /// Closes the room for everybody.
    pub(crate) fn close(&mut self, by: String, reason: &str) {
        let room = self.event.room;
        let cause = ClosedWhy::Kicked { by, reason: reason.into() };
        for account in self.chat.accounts_in(room) {
            self.chat.close_rooms(self.node, room, account, None, &cause);
        }
    }

    /// Closes a room for everyone who is not allowed to watch it.
    pub(crate) fn evict_unauthorized(&mut self, room: RoomId, by: String, reason: &str) {
        let accounts = self.chat.accounts_in(room);
        let cause = ClosedWhy::Kicked { by, reason: reason.into() };
        self.chat.evict_unauthorized(self.node, self.now, room, accounts, &cause);
    }

    /// Closes the room in the author's sessions that opened it before this event.
    pub(crate) fn close_older(&mut self, reason: &ClosedWhy) {
        let room = self.event.room;
        let account = self.event.actor;
        self.chat.close_rooms(self.node, room, account, Some(self.event.hlc), reason);
    }

    /// The rooms that are open on this server.
    pub(crate) fn open_rooms(&self) -> Vec<RoomId> {
        self.chat.open_rooms()
    }

    /// Ends those of an account's sessions that no longer pass the gate.
    pub(crate) fn review_sessions(&mut self, account: AccountId) {
        self.chat.sessions.password_written(self.event);
        self.chat.review_sessions(self.node, self.clock_ms(), account);
    }

    /// The same for every connected user.
    pub(crate) fn review_all_sessions(&mut self) {
        let accounts: BTreeSet<_> =
            self.chat.sessions.index.all().map(|(account, _)| account).collect();
        accounts.into_iter().for_each(|account| self.review_sessions(account));
    }

    /// Closes the rooms that a user could watch only through a role in the chat that they have lost.
    pub(crate) fn review_open_rooms(&mut self, account: AccountId) {
        let cause =
            ClosedWhy::Kicked { by: String::new(), reason: fixed_texts::CLOSED_BY_MASK.into() };
        let sessions = &self.chat.sessions;
        let own = sessions.index.of(account).filter_map(|id| sessions.all.get(&id));
        for room in own.flat_map(|session| session.rooms.keys().copied()).collect::<BTreeSet<_>>() {
            self.chat.evict_unauthorized(self.node, self.now, room, [account].into(), &cause);
        }
    }

    /// Has the topic, the key and the section of the event's room erased, if that is deleted.
    pub(crate) fn erase_if_room_is_deleted(&mut self) {
        if self.state().is_deleted(self.event.room) {
            self.erase_superseded();
            self.chat.clear_soon(self.now, self.event.room);
        }
    }

    /// The devices that are being approved.
    pub(crate) const fn approvals(&mut self) -> &mut Approvals {
        &mut self.chat.logins.approvals
    }

    /// Drops what is in memory about a deleted account, and updates the member lists.
    pub(crate) fn forget_account(&mut self, account: AccountId) {
        self.chat.addresses.forget(account);
        self.chat.login_cache.forget(account);
        self.chat.away_statuses.forget(account);
        for room in self.open_rooms() {
            self.chat.sessions.subscriptions.room_changed(room);
        }
        self.erase_superseded();
    }

    /// Erases what the event has replaced as soon as it is replicated.
    pub(crate) fn erase_superseded(&mut self) {
        self.chat.erase_when_replicated(self.now, self.event.id(self.log));
    }

    /// The sessions that watch profiles or custom emoji.
    pub(crate) const fn people_watchers(&mut self) -> &mut PeopleWatchers {
        &mut self.chat.sessions.subscriptions.people
    }

    /// Hides an account's messages and reactions, which the event has deleted.
    pub(crate) fn hide_messages_of(&mut self, account: AccountId) {
        self.chat.on_account_erased(self.node, self.now, account);
    }

    /// Records that the author used an invitation.
    pub(crate) fn record_invitation_use(&mut self, invitation: u128) {
        self.chat.invitations.record(invitation, self.event.actor);
    }
}

impl CommitContext<'_> {
    /// The account that the change is about, if its subkey is one.
    pub(crate) const fn subject(&self) -> AccountId {
        AccountId::new(self.change.about)
    }

    /// Marks the state as changed for some of the clients.
    pub(crate) fn notify(&mut self, audience: Audience) {
        match audience {
            Audience::Members => self.changed_for_all(),
            Audience::Subscribers => self.changed_for_subscribers(),
            Audience::Subject => self.changed_for(self.subject()),
            Audience::Author => self.changed_for_own_devices(),
            Audience::Everyone => self.changed_for_all_devices(),
        }
    }

    /// Announces that the author has invited the subject to the room.
    pub(crate) fn announce_invitation(&mut self) {
        let now_ms = self.clock_ms();
        let invited = self.subject();
        let by = (self.event.actor, self.change.nick.clone());
        features::room::entry::announce(self.chat, self.node, now_ms, self.event.room, by, invited);
    }

    /// Considers the author for pushes from now on.
    pub(crate) fn add_push_subscriber(&mut self) {
        self.chat.pushes.on_subscribed(&self.chat.state, self.event.actor);
    }

    /// Applies the author's changed settings to their pushes.
    pub(crate) fn changed_push_settings(&mut self) {
        self.chat.pushes.interests.update(&self.chat.state, self.event.actor);
    }

    /// Tells the author's gateway sessions whom they have blocked.
    pub(crate) fn changed_blocked_users(&mut self) {
        let sessions = &self.chat.sessions;
        let gateways = sessions.index.of(self.event.actor).filter(|id| sessions.is_gateway(*id));
        let gateways: Vec<_> = gateways.into_iter().collect();
        if !gateways.is_empty() {
            let blocked = replay::blocked_users(self.chat, self.event.actor);
            self.chat.send_update(self.node, gateways, &blocked);
        }
    }

    /// Applies a changed setting to the author's unread counts.
    pub(crate) fn changed_unread_settings(&mut self) {
        let user = self.event.actor;
        let change = &self.change;
        let value = registers::setting(user, change.about).decode(&change.value);
        self.chat.follow_settings(self.now, user, value.as_ref().map(|(setting, _)| setting));
    }
}
