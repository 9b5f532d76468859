//! Tells gateway sessions what users do, by comparing the state before and after each change.
//!
//! Comparing states instead of translating events means that a duplicate, late or losing event is
//! not shown, and that a side effect, such as losing a name to an earlier claim, is.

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

/// The state that an event may change, from before it is applied.
pub(crate) enum Before {
    /// Whether its author was a member of its room.
    Membership(bool),
    /// The names, and whether its author had registered one.
    Names(Names, bool),
    /// The account that it deletes, the sessions that know of it, and the names.
    Deletion(Box<User>, Recipients, Names),
    /// It creates a room.
    Creation,
    /// It changes the room setting with this subkey, and the room's name.
    Setting(u128, Option<String>),
    /// It assigns an imported identity, and with it rooms.
    Assignment,
    /// It is a new message in a group conversation or an imported direct conversation.
    GroupDirect,
}

/// The sessions that hear of a change to a user.
pub(crate) struct Recipients {
    neighbors: BTreeSet<SessionId>,
    /// Those that only watch the user's name.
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
        let names = |new: Option<&str>| {
            Before::Names(self.names_before(event.actor, new), state.has_registered(event.actor))
        };
        let (register, value) = match event.kind {
            Join::KIND | Leave::KIND => {
                return Some(Before::Membership(state.is_member(event.room, event.actor)));
            }
            Msg::KIND => return is_group_direct(state, event.room).then_some(Before::GroupDirect),
            RoomCreate::KIND => return Some(Before::Creation),
            Nick::KIND | Change::KIND => write_of(entry.log, event)?,
            _ => return None,
        };

        Some(match (register, &value) {
            (_, Register::Nick { nick, .. }) => names(Some(nick)),
            (RegisterKey::Feature(ACCOUNT, _, about), Register::Feature { value, by, .. }) => {
                names(registers::registered_name(*by).decode(value).filter(|_| about == NAME))
            }
            (RegisterKey::Feature(ROOM | IMPORTED_ROOM, _, about), _) => {
                Before::Setting(about, state.name(event.room).map(str::to_owned))
            }
            (RegisterKey::Feature(ASSIGNMENT, ..), _) => Before::Assignment,
            _ => {
                let deleted =
                    deleted_by(&register).filter(|account| !state.is_account_deleted(*account))?;
                let user = User {
                    nick: state.display_name(deleted),
                    online: false,
                    ..user(self.chat, deleted)
                };
                let recipients = self.recipients(deleted, [user.nick.as_str()]);
                Before::Deletion(Box::new(user), recipients, self.names_before(deleted, None))
            }
        })
    }

    /// Announces what an event has changed, just after it is applied.
    pub(crate) fn after_event(&mut self, entry: &Entry, before: Before) {
        let room = entry.event.room;
        let account = entry.event.actor;
        let is_own = entry.log == self.node.own_log();
        match before {
            Before::Membership(was_in) => {
                match (was_in, self.chat.state.is_member(room, account)) {
                    (false, true) => {
                        self.announce_join(room, account);
                        if is_own {
                            self.pass_on(room);
                        }
                    }
                    (true, false) => {
                        self.announce_leave(room, account, &entry.event.leave_reason())
                    }
                    _ => {}
                }
            }
            Before::Names(names, had_registered) => {
                if !self.chat.state.is_visitor(account) {
                    self.chat.gateways.homes.forget(account);
                }
                self.announce_renames(names);
                self.update_online(account);
                if !had_registered && self.chat.state.has_registered(account) {
                    self.announce(account, UserChange::Registered);
                }
            }
            Before::Deletion(user, recipients, names) => {
                self.forget_account(user.account);
                self.chat.gateways.homes.forget(user.account);
                self.send_change(recipients, *user, UserChange::Quit(ACCOUNT_DELETED.into()));
                self.announce_renames(names);
            }
            Before::Creation => {
                self.chat.gateways.users.public_rooms = None;
                // Joins can be applied before their room.
                let members = self.chat.state.members(room);
                let sessions: Vec<_> =
                    members.flat_map(|member| own_sessions(self.chat, member)).collect();
                sessions.into_iter().for_each(|id| self.enter_missing_rooms(id));
                if is_own {
                    self.on_founder_written(room);
                }
            }
            Before::Setting(about, name) => {
                self.chat.gateways.users.public_rooms = None;
                if self.chat.state.name(room) != name.as_deref() {
                    for id in sessions_in(self.chat, room).into_iter().collect::<Vec<_>>() {
                        self.describe_room(id, room);
                    }
                }

                if is_own && about == FOUNDER {
                    self.on_founder_written(room);
                }
            }
            Before::GroupDirect => {
                if is_own && is_dormant(&self.chat.state, room) {
                    // If this fails, the next message tries again.
                    let by = Author::without_session(AccountId::new(0));
                    _ = self.chat.write_change(
                        self.node,
                        self.now,
                        by,
                        registers::direct_resumed(room),
                        &true,
                    );
                }

                let open: BTreeSet<_> = sessions_in(self.chat, room).into_iter().collect();
                let all = self
                    .chat
                    .state
                    .members(room)
                    .flat_map(|member| own_sessions(self.chat, member));
                for id in all.filter(|id| !open.contains(id)).collect::<Vec<_>>() {
                    self.enter_room(id, room);
                }
            }
            Before::Assignment => {
                for id in self.chat.gateways.sessions.clone() {
                    self.enter_missing_rooms(id);
                }
            }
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
        let renamed = names.into_iter().filter_map(|(account, before)| {
            let after = state.nick(account).filter(|after| *after != before)?;
            // Those who get a suffix come first, and those who lose one last.
            Some(((!after.contains('~'), before.contains('~')), account, before, after))
        });

        for (_, account, before, after) in renamed.collect::<BTreeSet<_>>() {
            if fold(&before) != fold(&after) {
                let former = User { nick: before.clone(), ..user(self.chat, account) };
                let now_ms = self.clock_ms();
                self.chat.gateways.users.remember(former, now_ms);
            }
            self.announce(account, UserChange::Renamed(before));

            // A visitor's name changes without an event, which would do this.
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
        let sees = |id: &SessionId| !chat.state.hides_user(chat.sessions.account(*id), account);
        let watchers =
            watching.map(|(_, id)| *id).filter(|id| !neighbors.contains(id) && sees(id)).collect();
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
        own.into_iter().for_each(|id| self.enter_room(id, room));
    }

    pub(super) fn announce_leave(&mut self, room: RoomId, account: AccountId, reason: &str) {
        // The session that asked to leave has closed the room already.
        let ids = sessions_in(self.chat, room).chain(own_sessions(self.chat, account)).collect();
        self.announce_to(ids, account, UserChange::Left(room, reason.to_owned()));
    }

    /// Tells a user's own sessions that they have closed a group conversation. They remain a member.
    pub(crate) fn announce_closed(&mut self, room: RoomId, account: AccountId) {
        let own: BTreeSet<_> = own_sessions(self.chat, account).collect();
        own.iter().for_each(|id| _ = self.chat.leave_room(*id, room, None));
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
        for room in rooms.filter(|room| !session.rooms.contains_key(room)).collect::<Vec<_>>() {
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

/// The rooms that a user's gateway sessions open at once. An imported direct conversation waits for a new message.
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
