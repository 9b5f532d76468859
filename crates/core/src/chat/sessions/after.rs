//! What a feature wrote and is on the disk by now, and all that the feature may do about it.
//!
//! This only notes for whom something has changed. They are told a moment later, as things are by then.

use std::sync::Arc;

use serde::de::DeserializeOwned;

use super::refuse::{SESSION, refusal};
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::Deed;
use crate::chat::features::{self, Refusal, Tell};
use crate::chat::rooms::Rooms;
use crate::node::Node;
use crate::store::Entry;
use crate::types::event::{Change, Event};
use crate::types::id::{AccountId, Log, RoomId};
use crate::types::time::Now;
use crate::wire::session::{ClosedWhy, Line};

/// See the module.
pub(crate) struct After<'a, What = Change> {
    chat: &'a mut Chat,
    node: &'a mut Node,
    now: Now,
    /// The log of the server that wrote it.
    log: Log,
    /// Who made the change, and in which room.
    pub(crate) event: &'a Arc<Event>,
    /// What it says.
    pub(crate) change: What,
}

impl Chat {
    /// An event is on the disk, and its register is written. If a feature wrote it, that does the rest.
    pub(crate) fn feature_changed(&mut self, node: &mut Node, now: Now, entry: &Entry) {
        let (log, event) = (entry.log, &entry.event);
        features::follow_up(After { chat: self, node, now, log, event, change: () });
    }
}

impl After<'_, ()> {
    /// Has that done about the change, by what it says.
    pub(crate) fn read<What: DeserializeOwned>(self, changed: fn(&mut After<'_, What>)) {
        let Self { chat, node, now, log, event, change: () } = self;
        if let Ok(change) = postcard::from_bytes(&event.body) {
            changed(&mut After { chat, node, now, log, event, change });
        }
    }
}

impl<What> After<'_, What> {
    /// The rooms and people as they are on this server's disk, with the change.
    pub(crate) const fn rooms(&self) -> &Rooms {
        &self.chat.rooms
    }

    /// The servers' clock, unix milliseconds.
    pub(crate) fn clock_ms(&self) -> u64 {
        self.node.clock.told_ms(self.now)
    }

    /// Whether somebody may do that with the room.
    pub(crate) fn may(&self, account: AccountId, deed: Deed) -> bool {
        self.chat.judge(self.clock_ms(), (account, self.event.room), deed).is_ok()
    }

    /// Something has changed in the room for all who are in it.
    pub(crate) fn changed_for_all(&mut self) {
        self.chat.changed(self.now, self.event.room);
    }

    /// Something has changed in the room for one account alone.
    pub(crate) fn changed_for(&mut self, account: AccountId) {
        self.chat.changed_for(self.now, account, self.event.room);
    }

    /// Something has changed for an account in all rooms that it is a member of.
    pub(crate) fn changed_everywhere(&mut self, account: AccountId) {
        let rooms: Vec<RoomId> = self.chat.rooms.memberships(account).collect();
        rooms.into_iter().for_each(|room| self.chat.changed_for(self.now, account, room));
    }

    /// Something has changed that everybody sees beside the room's lines: its people, its pins, or how it is.
    pub(crate) fn changed_for_watchers(&mut self) {
        self.chat.sessions.crowds.room_changed(self.event.room);
    }

    /// Something has changed that the devices of whoever made the change see, and nobody else.
    pub(crate) fn changed_for_own_devices(&mut self) {
        self.changed_for_devices_of(self.event.actor);
    }

    /// Sends one user's account-wide state to their devices again.
    pub(crate) fn changed_for_devices_of(&mut self, account: AccountId) {
        if self.chat.sessions.here.has(account) {
            self.chat.sessions.crowds.own_sight_changed(account);
        }
    }

    /// The same for every connected user.
    pub(crate) fn changed_for_all_devices(&mut self) {
        let sessions = &mut self.chat.sessions;
        for (account, _) in sessions.here.all() {
            sessions.crowds.own_sight_changed(account);
        }
    }

    /// Tells somebody something at once, if he is here.
    pub(crate) fn tell(&mut self, account: AccountId, fact: &impl Tell) {
        let sessions = self.chat.sessions.followers_of(account);
        if !sessions.is_empty() {
            self.chat.tell(self.node, sessions, fact);
        }
    }

    /// Shows the change to everybody who shares a room with whoever made it.
    pub(crate) fn show_to_neighbours(&mut self) {
        let line = Line { origin: self.log.origin, event: self.event.clone() };
        self.chat.show_to_neighbours(self.node, self.now, line);
    }

    /// Closes the room for somebody, unless he may be shown what happens there now. So a change that arrives late
    /// closes nothing that he has joined since, and it does not count when his client says that it opened the room.
    pub(crate) fn put_out(&mut self, account: AccountId, why: &ClosedWhy) {
        let room = self.event.room;
        if self.log == self.node.own_log() {
            // He counted as out while it was on its way to the disk.
            self.chat.sessions.coming.was_put_out((room, account), self.event.seq);
        }
        if !bug!(KickedHears) {
            self.chat.put_out_strangers(self.node, self.now, room, [account].into(), why);
        }
    }

    /// Closes the room for everybody.
    pub(crate) fn close(&mut self, by: String, reason: &str) {
        let (room, why) = (self.event.room, ClosedWhy::Kicked { by, reason: reason.into() });
        for account in self.chat.accounts_in(room) {
            self.chat.close_rooms(self.node, room, account, None, &why);
        }
    }

    /// Closes a room for everybody who may not be shown what happens there.
    pub(crate) fn put_out_strangers(&mut self, room: RoomId, by: String, reason: &str) {
        let accounts = self.chat.accounts_in(room);
        let why = ClosedWhy::Kicked { by, reason: reason.into() };
        self.chat.put_out_strangers(self.node, self.now, room, accounts, &why);
    }

    /// Closes the room for whoever made the change, where he had opened it before that.
    pub(crate) fn close_older(&mut self, why: &ClosedWhy) {
        let (room, account) = (self.event.room, self.event.actor);
        self.chat.close_rooms(self.node, room, account, Some(self.event.hlc), why);
    }

    /// The rooms that somebody has open at this server.
    pub(crate) fn open_rooms(&self) -> Vec<RoomId> {
        self.chat.sessions.here.rooms.keys().copied().collect()
    }

    /// Ends the sessions of an account.
    pub(crate) fn end_sessions(&mut self, account: AccountId, (why, reason): Refusal) {
        let no = refusal(SESSION, why, reason);
        let sessions = Vec::from_iter(self.chat.sessions.here.of(account));
        for id in sessions {
            self.chat.turn_away(self.node, id, no.clone());
        }
    }

    /// Ends the sessions of the account that made the change if their password or device is no longer good.
    pub(crate) fn end_old_logins(&mut self) {
        self.chat.credentials_changed(self.node, self.event);
    }

    /// Whoever made the change has used an invitation.
    pub(crate) fn note_use(&mut self, invitation: u128) {
        self.chat.invitations.note(invitation, self.event.actor);
    }
}

impl After<'_> {
    /// Whom the change is about, if it is about somebody.
    pub(crate) const fn whom(&self) -> AccountId {
        AccountId::new(self.change.about)
    }

    /// The change is a setting, by which it is counted what is new to whoever made it.
    pub(crate) fn changed_what_is_new(&mut self) {
        self.chat.follow_settings(self.now, self.event.actor, &self.change.value);
    }
}
