//! Tracks a piped session's open rooms, and its active conversation, to which messages are sent.
//!
//! Only a command changes the active conversation. A room that closed or could not be joined stays
//! active, so that messages for it are rejected and never go elsewhere.

use chatty_client::{Failure, Target, sanitize};
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::by_id;
use chatty_protocol::types::strings::name::fold;

/// The error for a message while no conversation is active.
const NO_ROOM: &str = "you are in no room; /join ROOM first";

/// The active conversation.
#[derive(Debug)]
enum Active {
    None,
    Room(String, Access),
    /// The other user's current nickname, and their account once the lookup has finished.
    Direct(String, Option<Result<AccountId, Failure>>),
}

/// Whether messages can be sent to a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Access {
    /// Open, or being joined.
    Open,
    Closed,
    /// Closed, and the user can't rejoin.
    Forbidden,
}

/// Whether the room that was switched to is already joined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Membership {
    Joined,
    MustJoin,
}

/// The conversations of a session.
#[derive(Debug)]
pub struct Conversations {
    active: Active,
    /// The open rooms with their canonical names, most recently active last.
    rooms: Vec<(RoomId, String)>,
}

impl Conversations {
    pub const fn new() -> Self {
        Self { active: Active::None, rooms: Vec::new() }
    }

    /// The active room, open or not.
    pub fn room(&self) -> Option<&str> {
        match &self.active {
            Active::Room(name, _) => Some(name),
            Active::None | Active::Direct(..) => None,
        }
    }

    pub fn is_active(&self, room: RoomId) -> bool {
        self.room().is_some_and(|name| self.id_of(name) == room)
    }

    /// The ID of the room with this name, which may differ from the ID derived from the name.
    pub fn id_of(&self, name: &str) -> RoomId {
        if let Some(room) = self.find_open(name) {
            return room;
        }
        let mut room = RoomId::public(name);

        // The derived ID may belong to an open room that was renamed.
        while self.is_open(room) {
            room = room.successor();
        }
        room
    }

    /// The open room known by this name. Of two, the more recently active wins: the other must have
    /// been renamed.
    fn find_open(&self, name: &str) -> Option<RoomId> {
        // Prefer a name from which the same ID is derived, as in the first release.
        let derived = RoomId::public(name);
        if let Some(room) = self.latest_open(|known| RoomId::public(known) == derived) {
            return Some(room);
        }

        let folded = fold(name);
        self.latest_open(|known| fold(known) == folded)
    }

    /// The most recently active of the open rooms whose names match.
    fn latest_open(&self, is_match: impl Fn(&str) -> bool) -> Option<RoomId> {
        let (id, _) = self.rooms.iter().rev().find(|(_, name)| is_match(name))?;
        Some(*id)
    }

    /// The name to send to servers. An open room is qualified with its ID, because it may have been
    /// renamed and another room may have its old name.
    pub fn qualified(&self, name: &str) -> String {
        match self.find_open(name) {
            Some(room) => by_id(room, name),
            None => name.to_owned(),
        }
    }

    /// Records the new name of an open room.
    pub fn rename_room(&mut self, room: RoomId, name: &str) {
        let is_active = self.is_active(room);
        let Some((_, known)) = self.rooms.iter_mut().find(|(open, _)| *open == room) else {
            return;
        };

        name.clone_into(known);
        if let Active::Room(active, _) = &mut self.active
            && is_active
        {
            name.clone_into(active);
        }
    }

    /// Replaces the name that was typed with the name of the room that was joined.
    pub fn set_joined_name(&mut self, typed: &str, name: &str) {
        if let Active::Room(active, _) = &mut self.active
            && active == typed
        {
            name.clone_into(active);
        }
    }

    /// The account of the active direct conversation, once known.
    pub fn account(&self) -> Option<AccountId> {
        match &self.active {
            Active::Direct(_, Some(Ok(account))) => Some(*account),
            Active::None | Active::Room(..) | Active::Direct(..) => None,
        }
    }

    /// The nickname of the active direct conversation.
    pub fn nick(&self) -> Option<&str> {
        match &self.active {
            Active::Direct(nick, _) => Some(nick),
            Active::None | Active::Room(..) => None,
        }
    }

    /// Whether the user is in no room and no direct conversation.
    pub const fn is_nowhere(&self) -> bool {
        matches!(self.active, Active::None)
    }

    /// Where messages go, or an error that says what to do.
    pub fn target(&self) -> Result<Target, String> {
        match &self.active {
            Active::None => Err(NO_ROOM.to_owned()),
            Active::Room(name, Access::Open) => Ok(Target::Room(name.clone())),
            Active::Room(name, Access::Closed) => {
                let name = sanitize::one_line(name);
                Err(format!("you are not in {name}; /join {name} to go back, or another room"))
            }
            Active::Room(name, Access::Forbidden) => Err(format!(
                "you are not in {}; go to another room first",
                sanitize::one_line(name)
            )),
            Active::Direct(nick, found) => match found {
                Some(Ok(account)) => Ok(Target::Account(*account)),
                Some(Err(reason)) => Err(format!("{reason} (/dm {nick} asks again)")),
                None => Ok(Target::Nick(nick.clone())),
            },
        }
    }

    /// Makes a room active.
    pub fn switch_to(&mut self, room: &str) -> Membership {
        let id = self.id_of(room);
        match self.remove(id) {
            Some(name) => {
                self.active = Active::Room(name.clone(), Access::Open);
                self.rooms.push((id, name));
                Membership::Joined
            }
            None => {
                self.active = Active::Room(room.to_owned(), Access::Open);
                Membership::MustJoin
            }
        }
    }

    /// Makes a direct conversation active.
    pub fn open_direct(&mut self, nick: &str) {
        self.active = Active::Direct(nick.to_owned(), None);
    }

    /// Stores the result of the lookup that follows [`Self::open_direct`].
    pub fn set_account(&mut self, result: Result<AccountId, Failure>) {
        if let Active::Direct(_, found) = &mut self.active {
            *found = Some(result);
        }
    }

    /// Records a user's new nickname.
    pub fn renamed(&mut self, account: AccountId, nick: &str) {
        if self.account() == Some(account)
            && let Active::Direct(name, _) = &mut self.active
            && name != nick
        {
            nick.clone_into(name);
        }
    }

    /// Leaves no conversation active.
    pub fn deactivate(&mut self) {
        self.active = Active::None;
    }

    /// Leaves a room and reactivates the previous one. Returns whether the room was open.
    pub fn leave(&mut self, room: &str) -> bool {
        self.leave_room(self.id_of(room))
    }

    fn leave_room(&mut self, id: RoomId) -> bool {
        let is_active = self.is_active(id);
        let mut was_open = self.remove(id).is_some();
        if is_active {
            // A room that is still being joined is not in `rooms` yet, but counts as open.
            was_open |= matches!(self.active, Active::Room(_, Access::Open));
            self.active = match self.rooms.last() {
                Some((_, name)) => Active::Room(name.clone(), Access::Open),
                None => Active::None,
            };
        }
        was_open
    }

    /// Records that a room is open, without making it active.
    pub fn opened(&mut self, id: RoomId, name: &str) {
        let is_active = self.is_active(id) || self.room() == Some(name);
        self.remove(id);
        let room = (id, name.to_owned());
        if is_active {
            self.active = Active::Room(name.to_owned(), Access::Open);
            self.rooms.push(room);
        } else {
            self.rooms.insert(0, room);
        }
    }

    /// Records that a room closed or could not be opened.
    pub fn closed(&mut self, id: RoomId) {
        self.close_with(id, Access::Closed);
    }

    /// Like [`Self::closed`], when the user can't rejoin.
    pub fn forbid(&mut self, id: RoomId) {
        self.close_with(id, Access::Forbidden);
    }

    fn close_with(&mut self, id: RoomId, state: Access) {
        let is_active = self.is_active(id);
        self.remove(id);
        if let Active::Room(_, access) = &mut self.active
            && is_active
        {
            *access = state;
        }
    }

    /// Leaves a room by ID, if it is open.
    pub fn left(&mut self, id: RoomId) {
        if self.is_open(id) {
            self.leave_room(id);
        }
    }

    pub fn is_open(&self, id: RoomId) -> bool {
        self.rooms.iter().any(|(room, _)| *room == id)
    }

    /// Removes a room from the open ones, and returns its name.
    fn remove(&mut self, id: RoomId) -> Option<String> {
        let at = self.rooms.iter().position(|(room, _)| *room == id)?;
        let (_, name) = self.rooms.remove(at);
        Some(name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn open(conversations: &mut Conversations, room: &str) {
        conversations.switch_to(room);
        conversations.opened(RoomId::public(room), room);
    }

    fn target(conversations: &Conversations) -> Option<Target> {
        conversations.target().ok()
    }

    fn room(name: &str) -> Option<Target> {
        Some(Target::Room(name.to_owned()))
    }

    #[test]
    fn messages_for_a_closed_room_go_nowhere_else() {
        let mut conversations = Conversations::new();
        open(&mut conversations, "lobby");
        open(&mut conversations, "work");
        conversations.closed(RoomId::public("work"));
        assert!(conversations.target().is_err_and(|reason| reason.contains("/join work")));
        assert_eq!(conversations.room(), Some("work"));

        open(&mut conversations, "lobby");
        assert_eq!(target(&conversations), room("lobby"), "the user switched");
        conversations.closed(RoomId::public("tea"));
        assert_eq!(target(&conversations), room("lobby"), "another room closed");
    }

    #[test]
    fn a_room_that_cannot_be_joined_stays_active() {
        let mut conversations = Conversations::new();
        open(&mut conversations, "lobby");
        assert_eq!(conversations.switch_to("work"), Membership::MustJoin);
        assert_eq!(target(&conversations), room("work"), "also before the answer");
        conversations.closed(RoomId::public("work"));
        assert!(conversations.target().is_err());
        assert_eq!(conversations.switch_to("work"), Membership::MustJoin, "it can be tried again");
    }

    #[test]
    fn opening_a_room_does_not_activate_it() {
        let mut conversations = Conversations::new();
        conversations.switch_to("work");
        conversations.switch_to("lobby");
        conversations.opened(RoomId::public("lobby"), "Lobby");
        conversations.opened(RoomId::public("work"), "work");
        assert_eq!(target(&conversations), room("Lobby"), "as its founder wrote it");
        conversations.leave("lobby");
        conversations.leave("work");
        conversations.opened(RoomId::public("tea"), "tea");
        assert!(conversations.target().is_err(), "nobody went there");
    }

    #[test]
    fn a_renamed_room_is_active_under_its_current_name() {
        let mut conversations = Conversations::new();
        let id = RoomId::new(7);
        conversations.switch_to("tea");
        conversations.set_joined_name("tea", "soup");
        conversations.opened(id, "soup");
        assert_eq!((target(&conversations), conversations.is_active(id)), (room("soup"), true));
        conversations.closed(id);
        assert!(conversations.target().is_err_and(|reason| reason.contains("/join soup")));
    }

    #[test]
    fn an_open_room_is_qualified_with_its_id() {
        let mut conversations = Conversations::new();
        let id = RoomId::new(7);
        conversations.switch_to("tea");
        assert_eq!(conversations.qualified("tea"), "tea", "servers find it");
        conversations.opened(id, "tea");
        assert_eq!(
            ["tea", "Tea"].map(|name| conversations.qualified(name)),
            ["tea", "Tea"].map(|name| by_id(id, name))
        );
    }

    #[test]
    fn the_old_name_of_an_open_room_must_be_joined() {
        let mut conversations = Conversations::new();
        conversations.opened(RoomId::public("tea"), "soup");
        assert_eq!(conversations.switch_to("tea"), Membership::MustJoin);
        conversations.closed(conversations.id_of("tea"));
        assert_eq!(conversations.switch_to("soup"), Membership::Joined, "it stays open");
    }

    #[test]
    fn renaming_keeps_a_room_active_and_frees_its_old_name() {
        let mut conversations = Conversations::new();
        let tea = RoomId::public("tea");
        open(&mut conversations, "tea");
        conversations.rename_room(tea, "soup");
        assert_eq!((target(&conversations), conversations.is_active(tea)), (room("soup"), true));
        assert_eq!(
            [conversations.qualified("soup"), conversations.qualified("tea")],
            [by_id(tea, "soup"), "tea".into()]
        );
        assert_eq!(conversations.switch_to("tea"), Membership::MustJoin);
    }

    #[test]
    fn the_active_room_wins_a_name_conflict() {
        let mut conversations = Conversations::new();
        let tea = RoomId::public("tea");
        open(&mut conversations, "soup");
        open(&mut conversations, "tea");
        conversations.rename_room(tea, "soup");
        assert_eq!(
            (conversations.qualified("soup"), conversations.is_active(tea)),
            (by_id(tea, "soup"), true)
        );
    }

    #[test]
    fn leaving_by_id_deactivates_the_room() {
        let mut conversations = Conversations::new();
        open(&mut conversations, "lobby");
        open(&mut conversations, "tea");
        conversations.left(RoomId::public("tea"));
        assert_eq!(target(&conversations), room("lobby"));
    }

    #[test]
    fn leaving_reactivates_the_previous_room() {
        let mut conversations = Conversations::new();
        for name in ["tea", "lobby", "work"] {
            open(&mut conversations, name);
        }
        assert_eq!(conversations.switch_to("TEA"), Membership::Joined);
        assert!(conversations.leave("tea"));
        assert_eq!(target(&conversations), room("work"));
        assert!(conversations.leave("lobby"));
        assert_eq!(target(&conversations), room("work"), "the active room stays");
        assert!(conversations.leave("work"));
        assert!(conversations.target().is_err());
        assert!(!conversations.leave("work"));
    }

    #[test]
    fn leave_reports_whether_the_room_was_open() {
        let mut conversations = Conversations::new();
        open(&mut conversations, "lobby");
        open(&mut conversations, "work");
        conversations.closed(RoomId::public("work"));
        assert!(!conversations.leave("work"));
        assert_eq!(target(&conversations), room("lobby"));
        conversations.switch_to("work");
        assert!(conversations.leave("work"));
    }

    #[test]
    fn a_direct_conversation_follows_the_account_when_the_name_moves() {
        let bob = AccountId::new(1);
        let cyn = AccountId::new(2);
        let mut conversations = Conversations::new();
        conversations.open_direct("bob");
        conversations.set_account(Ok(bob));
        conversations.renamed(bob, "rob");
        conversations.renamed(cyn, "bob");
        assert_eq!(conversations.nick(), Some("rob"));
        assert_eq!(target(&conversations), Some(Target::Account(bob)));
    }

    #[test]
    fn nothing_is_sent_after_a_failed_lookup() {
        let mut conversations = Conversations::new();
        open(&mut conversations, "lobby");
        conversations.open_direct("bob");
        conversations.set_account(Err(Failure::TimedOut));
        assert!(conversations.target().is_err_and(|reason| reason.contains("/dm bob")));
    }
}
