//! Tells gateway sessions what users do, by comparing the state before and after each change.
//!
//! A gateway session serves a client that keeps no state, such as an IRC client.
//!
//! Comparing states, instead of translating events, hides events that are duplicates, late or
//! overruled. It also reveals side effects, such as losing a name to an earlier claim.

use std::collections::BTreeSet;

use chatty_protocol::features::members::activity::{RoomEntered, UserChange, UserChanged};
use chatty_protocol::features::members::lookup::{Privileges, User};
use chatty_protocol::features::room::policy::{Listing, RoomRules};

use super::GatewayContext;
use super::users::user;
use crate::chat::accounts::NAME;
use crate::chat::author::Author;
use crate::chat::lists::{ListEntry, split_into_chunks};
use crate::chat::registers::{ACCOUNT, ASSIGNMENT, IMPORTED_ROOM, ROOM};
use crate::chat::state::ReplicatedState;
use crate::chat::state::imported_direct::{is_dormant, is_group_direct};
use crate::chat::state::modes::privileges;
use crate::chat::state::rules::FOUNDER;
use crate::chat::{Chat, registers};
use crate::store::Entry;
use crate::store::deleted_accounts::deleted_by;
use crate::store::register::{Register, RegisterKey, write_of};
use crate::types::event::{Change, Join, Leave, Msg, Nick, RoomCreate};
use crate::types::id::{AccountId, RoomId, SessionId};
use crate::types::strings::name::fold;

/// The reason shown for an account that was deleted.
const ACCOUNT_DELETED: &str = "Account deleted";

/// The users whose names a change may affect, with their names before it.
type Names = Vec<(AccountId, String)>;

/// The state that an event may change, captured before the event is applied.
pub(crate) enum Before {
    /// The event is a join or a leave. Holds whether its author was a member of the room.
    Membership(bool),
    /// The event may change users' names.
    Names {
        names: Names,
        /// Whether the event's author had registered a name.
        had_registered: bool,
    },
    /// The event deletes this user's account.
    Deletion { user: Box<User>, recipients: Recipients, names: Names },
    /// The event creates a room.
    Creation,
    /// The event changes the room setting with this subkey.
    Setting { subkey: u128, room_name: Option<String> },
    /// The event assigns an imported identity to an account, which gets the identity's rooms.
    Assignment,
    /// The event is a new message in a group conversation or an imported direct conversation.
    GroupDirect,
}

/// The sessions that are notified of a change to a user.
pub(crate) struct Recipients {
    /// The user's own sessions, and those that have one of the user's rooms open.
    neighbors: BTreeSet<SessionId>,
    /// The sessions that only watch the user's name.
    watchers: BTreeSet<SessionId>,
}

impl ListEntry for (User, Privileges) {
    fn bytes(&self) -> usize {
        self.0.bytes()
    }
}

impl GatewayContext<'_> {
    /// Captures what [`Self::after_event`] needs, if the event matters to gateway sessions.
    pub(crate) fn before_event(&self, entry: &Entry) -> Option<Before> {
        let event = &entry.event;
        let state = &self.chat.state;

        let (register, value) = match event.kind {
            Join::KIND | Leave::KIND => {
                return Some(Before::Membership(state.is_member(event.room, event.actor)));
            }
            Msg::KIND if is_group_direct(state, event.room) => return Some(Before::GroupDirect),
            RoomCreate::KIND => return Some(Before::Creation),
            Nick::KIND | Change::KIND => write_of(entry.log, event)?,
            _ => return None,
        };

        match (register, &value) {
            (_, Register::Nick { nick, .. }) => {
                Some(self.before_name_change(event.actor, Some(nick)))
            }
            (RegisterKey::Feature(ACCOUNT, _, subkey), Register::Feature { value, by, .. }) => {
                let name = registers::registered_name(*by).decode(value);
                let claimed = name.filter(|_| subkey == NAME);
                Some(self.before_name_change(event.actor, claimed))
            }
            (RegisterKey::Feature(ROOM | IMPORTED_ROOM, _, subkey), _) => {
                let room_name = state.name(event.room).map(str::to_owned);
                Some(Before::Setting { subkey, room_name })
            }
            (RegisterKey::Feature(ASSIGNMENT, ..), _) => Some(Before::Assignment),
            _ => self.before_account_deletion(deleted_by(&register)?),
        }
    }

    fn before_name_change(&self, account: AccountId, claimed: Option<&str>) -> Before {
        Before::Names {
            names: self.names_before(account, claimed),
            had_registered: self.chat.state.has_registered(account),
        }
    }

    fn before_account_deletion(&self, account: AccountId) -> Option<Before> {
        let state = &self.chat.state;
        if state.is_account_deleted(account) {
            return None;
        }

        let nick = state.display_name(account);
        let user = User { nick, online: false, ..user(self.chat, account) };
        let recipients = self.recipients(account, [user.nick.as_str()]);
        let names = self.names_before(account, None);
        Some(Before::Deletion { user: Box::new(user), recipients, names })
    }

    /// Announces what an event has changed, just after it is applied.
    pub(crate) fn after_event(&mut self, entry: &Entry, before: Before) {
        let room = entry.event.room;
        let account = entry.event.actor;
        let is_own = entry.log == self.node.own_log();

        match before {
            Before::Membership(was_member) => {
                let is_member = self.chat.state.is_member(room, account);
                if is_member && !was_member {
                    self.announce_join(room, account);
                    if is_own {
                        self.pass_on(room);
                    }
                } else if was_member && !is_member {
                    self.announce_leave(room, account, &entry.event.leave_reason());
                }
            }
            Before::Names { names, had_registered } => {
                self.after_name_change(account, names, had_registered);
            }
            Before::Deletion { user, recipients, names } => {
                self.forget_account(user.account);
                self.chat.gateways.homes.forget(user.account);
                self.send_change(recipients, *user, UserChange::Quit(ACCOUNT_DELETED.into()));
                self.announce_renames(names);
            }
            Before::Creation => {
                self.after_room_creation(room);
                if is_own {
                    self.on_founder_written(room);
                }
            }
            Before::Setting { subkey, room_name } => {
                self.after_room_setting(room, room_name.as_deref());
                if is_own && subkey == FOUNDER {
                    self.on_founder_written(room);
                }
            }
            Before::GroupDirect => {
                if is_own && is_dormant(&self.chat.state, room) {
                    self.mark_conversation_resumed(room);
                }
                self.reopen_for_members(room);
            }
            Before::Assignment => {
                for id in self.chat.gateways.sessions.clone() {
                    self.enter_missing_rooms(id);
                }
            }
        }
    }

    fn after_name_change(&mut self, account: AccountId, names: Names, had_registered: bool) {
        if !self.chat.state.is_visitor(account) {
            self.chat.gateways.homes.forget(account);
        }

        self.announce_renames(names);
        self.update_online(account);
        if !had_registered && self.chat.state.has_registered(account) {
            self.announce(account, UserChange::Registered);
        }
    }

    fn after_room_creation(&mut self, room: RoomId) {
        self.chat.gateways.users.public_rooms = None;

        // Joins can be applied before their room, so it may have members already.
        let members = self.chat.state.members(room);
        let sessions: Vec<_> = members.flat_map(|member| own_sessions(self.chat, member)).collect();
        for id in sessions {
            self.enter_missing_rooms(id);
        }
    }

    fn after_room_setting(&mut self, room: RoomId, former_name: Option<&str>) {
        self.chat.gateways.users.public_rooms = None;

        if self.chat.state.name(room) != former_name {
            let sessions: Vec<_> = sessions_in(self.chat, room).collect();
            for id in sessions {
                self.describe_room(id, room);
            }
        }
    }

    /// Records that someone has written in an imported direct conversation since the import.
    fn mark_conversation_resumed(&mut self, room: RoomId) {
        let nobody = Author::without_session(AccountId::new(0));
        let register = registers::direct_resumed(room);

        // If this fails, the next message tries again.
        _ = self.chat.write_change(self.node, self.now, nobody, register, &true);
    }

    /// Opens a conversation in those of its members' sessions that don't have it open.
    fn reopen_for_members(&mut self, room: RoomId) {
        let open: BTreeSet<_> = sessions_in(self.chat, room).collect();
        let members = self.chat.state.members(room);
        let sessions = members.flat_map(|member| own_sessions(self.chat, member));
        let closed: Vec<_> = sessions.filter(|id| !open.contains(id)).collect();
        for id in closed {
            self.enter_room(id, room);
        }
    }

    /// The names that can change when a user gives up their names or claims these.
    pub(super) fn names_before<'a>(
        &'a self,
        account: AccountId,
        claimed: impl IntoIterator<Item = &'a str>,
    ) -> Names {
        let state = &self.chat.state;
        let reserved = state.visitor(account).and_then(|visitor| visitor.reserved.as_ref());
        let reserved = reserved.map(|claim| claim.nick.as_str());
        let own = [state.wanted_nick(account), state.registered_name(account), reserved];
        let names = own.into_iter().flatten().chain(claimed);

        let users: BTreeSet<AccountId> =
            names.flat_map(|name| state.first_claimants(name)).chain([account]).collect();
        users.into_iter().filter_map(|user| Some((user, state.nick(user)?))).collect()
    }

    /// Announces the names that have changed, so that no two users ever seem to have the same one.
    pub(super) fn announce_renames(&mut self, names: Names) {
        let state = &self.chat.state;
        let mut renamed = BTreeSet::new();
        for (account, before) in names {
            if let Some(after) = state.nick(account)
                && after != before
            {
                // Those who get a suffix come first, and those who lose one last.
                let order = (!after.contains('~'), before.contains('~'));
                renamed.insert((order, account, before, after));
            }
        }

        for (_, account, before, after) in renamed {
            if fold(&before) != fold(&after) {
                let former = User { nick: before.clone(), ..user(self.chat, account) };
                let now_ms = self.clock_ms();
                self.chat.gateways.users.remember(former, now_ms);
            }
            self.announce(account, UserChange::Renamed(before));

            // An event would trigger these updates, but a visitor's name changes without one.
            self.chat.sessions.subscriptions.account_changed(account);
            self.chat.follow_name(self.now, account);
        }
    }

    /// Sends a change to the user's own sessions, their neighbors and those who watch their name.
    pub(crate) fn announce(&mut self, account: AccountId, change: UserChange) {
        if self.chat.gateways.sessions.is_empty() {
            return;
        }

        let user = user(self.chat, account);
        let former = match &change {
            UserChange::Renamed(before) => Some(before.as_str()),
            _ => None,
        };
        let recipients = self.recipients(account, former.into_iter().chain([user.nick.as_str()]));
        self.send_change(recipients, user, change);
    }

    /// Finds the sessions to notify about a user, including the watchers of any of `nicks`.
    fn recipients<'a>(
        &self,
        account: AccountId,
        nicks: impl IntoIterator<Item = &'a str>,
    ) -> Recipients {
        let chat = &*self.chat;
        let shared = chat.state.memberships(account).flat_map(|room| sessions_in(chat, room));
        let neighbors: BTreeSet<SessionId> = shared.chain(own_sessions(chat, account)).collect();

        let watching = nicks.into_iter().map(fold).flat_map(|name| {
            chat.gateways.watchers.range((name.clone(), SessionId(0))..=(name, SessionId(u64::MAX)))
        });
        let mut watchers = BTreeSet::new();
        for &(_, id) in watching {
            if !neighbors.contains(&id)
                && !chat.state.hides_user(chat.sessions.account(id), account)
            {
                watchers.insert(id);
            }
        }

        Recipients { neighbors, watchers }
    }

    fn send_change(&mut self, recipients: Recipients, user: User, change: UserChange) {
        let mut update = UserChanged { user, change, is_neighbor: true };
        for (ids, is_neighbor) in [(recipients.neighbors, true), (recipients.watchers, false)] {
            if !ids.is_empty() {
                update.is_neighbor = is_neighbor;
                self.chat.send_update(self.node, ids.into_iter().collect::<Vec<_>>(), &update);
            }
        }
    }

    /// Announces a new member, and opens the room in their own sessions.
    pub(crate) fn announce_join(&mut self, room: RoomId, account: AccountId) {
        let own: Vec<_> = own_sessions(self.chat, account).collect();
        let others = sessions_in(self.chat, room).filter(|id| !own.contains(id)).collect();
        let change = UserChange::Joined(room, privileges(&self.chat.state, room, account));
        self.announce_to(others, account, change);

        for id in own {
            self.enter_room(id, room);
        }
    }

    pub(super) fn announce_leave(&mut self, room: RoomId, account: AccountId, reason: &str) {
        // The session that asked to leave has closed the room already.
        let ids = sessions_in(self.chat, room).chain(own_sessions(self.chat, account)).collect();
        self.announce_to(ids, account, UserChange::Left(room, reason.to_owned()));
    }

    /// Tells a user's own sessions that they have closed a group conversation. The user remains
    /// a member.
    pub(crate) fn announce_closed(&mut self, room: RoomId, account: AccountId) {
        let own: BTreeSet<_> = own_sessions(self.chat, account).collect();
        for id in &own {
            _ = self.chat.leave_room(*id, room, None);
        }
        self.announce_to(own, account, UserChange::Left(room, String::new()));
    }

    fn announce_to(&mut self, ids: BTreeSet<SessionId>, account: AccountId, change: UserChange) {
        if !ids.is_empty() {
            let recipients = Recipients { neighbors: ids, watchers: BTreeSet::new() };
            self.send_change(recipients, user(self.chat, account), change);
        }
    }

    fn enter_missing_rooms(&mut self, id: SessionId) {
        let Some(session) = self.chat.sessions.all.get(&id) else { return };
        let rooms = channels_of(&self.chat.state, session.account);
        let missing: Vec<_> = rooms.filter(|room| !session.rooms.contains_key(room)).collect();
        for room in missing {
            self.enter_room(id, room);
        }
    }

    /// Opens one of its user's rooms in a session, and sends its topic and members.
    pub(crate) fn enter_room(&mut self, id: SessionId, room: RoomId) {
        if self.chat.state.name(room).is_some() && self.chat.stream_room(self.clock_ms(), id, room)
        {
            self.describe_room(id, room);
        }
    }

    /// Sends a room's name, topic and members to a session, in as many updates as they need.
    fn describe_room(&mut self, id: SessionId, room: RoomId) {
        let Some(name) = self.chat.state.name(room).map(str::to_owned) else { return };
        let chat = &*self.chat;
        let state = &self.chat.state;
        let member = |account| (user(chat, account), privileges(state, room, account));
        let members: Vec<_> = state.members(room).map(member).collect();
        let hidden = RoomRules::of(state, room).listing == Listing::Hidden;
        let topic = chat.topic_details(room);

        for (members, more) in split_into_chunks(members) {
            let name = name.clone();
            let topic = topic.clone();
            let entered = RoomEntered { room, name, hidden, topic, members, more };
            self.chat.send_update(self.node, vec![id], &entered);
        }
    }
}

/// The rooms that a user's gateway sessions open at once. An imported direct conversation is left
/// out until it has a new message.
pub(crate) fn channels_of(
    state: &ReplicatedState,
    account: AccountId,
) -> impl Iterator<Item = RoomId> + '_ {
    state.memberships(account).filter(|room| !is_dormant(state, *room))
}

/// The gateway sessions that have a room open.
pub(crate) fn sessions_in(chat: &Chat, room: RoomId) -> impl Iterator<Item = SessionId> + '_ {
    let open = chat.sessions.index.rooms.get(&room).into_iter();
    open.flat_map(|ids| ids.intersection(&chat.gateways.sessions)).copied()
}

/// A user's gateway sessions.
pub(crate) fn own_sessions(
    chat: &Chat,
    account: AccountId,
) -> impl Iterator<Item = SessionId> + '_ {
    chat.sessions.index.of(account).filter(|id| chat.gateways.sessions.contains(id))
}
