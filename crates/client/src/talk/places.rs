//! Where what is typed goes.
//!
//! What is in front changes only when its person does something. Somebody who was put out of a room, or never got in,
//! still has it in front, closed: what he types there is refused, and sent nowhere else.
//!
//! A person is an account. Which one a name means is asked once, when his conversation comes in front;
//! what is typed before the answer waits for it.

use chatty_client::{Failure, Target, safe};
use chatty_core::id::{AccountId, RoomId};
use chatty_core::session::by_id;
use chatty_core::types::name::fold;
use tokio::sync::watch;

/// Why a line goes nowhere before its writer has gone anywhere.
pub const NOWHERE: &str = "you are in no room; /join ROOM first";

/// Whose name it is, once that is known.
type Found = Option<Result<AccountId, Failure>>;

/// What is in front.
#[derive(Debug)]
enum Front {
    Nowhere,
    Room(String, Door),
    /// By the name he goes by now.
    Person(String, watch::Receiver<Found>),
}

/// Where a line goes.
#[derive(Clone, Debug)]
pub enum To {
    Known(Target),
    /// To the person who is being asked for.
    Asked(watch::Receiver<Found>),
}

impl To {
    /// Waits until it is known.
    ///
    /// # Errors
    /// Why nobody was found.
    pub async fn target(self) -> Result<Target, Failure> {
        match self {
            Self::Known(target) => Ok(target),
            Self::Asked(mut found) => match found.wait_for(Option::is_some).await.as_deref() {
                Ok(Some(Ok(account))) => Ok(Target::Account(*account)),
                Ok(Some(Err(failure))) => Err(failure.clone()),
                Ok(None) | Err(_) => Err(Failure::Ended),
            },
        }
    }
}

/// Whether a room can be talked in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Door {
    /// It is open, or being opened: what is said meanwhile goes to this room or is refused.
    Open,
    Closed,
    /// Closed, and joining it would be refused.
    Barred,
}

/// Whether a room that was gone to has to be joined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Entry {
    Joined,
    ToJoin,
}

/// See the module.
#[derive(Debug)]
pub struct Places {
    front: Front,
    /// Open rooms as their founders wrote them; the one that was in front last stands last.
    rooms: Vec<(RoomId, String)>,
}

impl Places {
    pub const fn new() -> Self {
        Self { front: Front::Nowhere, rooms: Vec::new() }
    }

    /// The room in front, open or not.
    pub fn room(&self) -> Option<&str> {
        match &self.front {
            Front::Room(name, _) => Some(name),
            Front::Nowhere | Front::Person(..) => None,
        }
    }

    pub fn is_in_front(&self, room: RoomId) -> bool {
        self.room().is_some_and(|name| self.id_of(name) == room)
    }

    /// The id of the room with that name. It need not be the id that follows from the name.
    pub fn id_of(&self, name: &str) -> RoomId {
        if let Some(room) = self.open_as(name) {
            return room;
        }
        let mut room = RoomId::public(name);
        // For an open room with another name this is the old one, and may be the new name of another room.
        while self.is_open(room) {
            room = room.successor();
        }
        room
    }

    /// The open room that has that name here. If there are two, it is the one that was in front last: the other one
    /// must have another name by now, which is not known here.
    fn open_as(&self, name: &str) -> Option<RoomId> {
        let (released, folded) = (RoomId::public(name), fold(name));
        let find = |is_it: &dyn Fn(&str) -> bool| {
            self.rooms.iter().rev().find(|(_, known)| is_it(known)).map(|(id, _)| *id)
        };
        let found = find(&|known| RoomId::public(known) == released);
        found.or_else(|| find(&|known| fold(known) == folded))
    }

    /// A room as servers are told it, for all that is said or asked there. An open one is named with its id: it may
    /// have been renamed, which nobody is told here, and another room may have its old name.
    pub fn meant(&self, name: &str) -> String {
        self.open_as(name).map_or_else(|| name.to_owned(), |room| by_id(room, name))
    }

    /// An open room has that name now.
    pub fn called(&mut self, room: RoomId, name: &str) {
        let is_in_front = self.is_in_front(room);
        let Some((_, known)) = self.rooms.iter_mut().find(|(open, _)| *open == room) else {
            return;
        };
        name.clone_into(known);
        if let Front::Room(front, _) = &mut self.front
            && is_in_front
        {
            name.clone_into(front);
        }
    }

    /// The room that was gone to under that name has another one.
    pub fn found(&mut self, typed: &str, name: &str) {
        if let Front::Room(front, _) = &mut self.front
            && front == typed
        {
            name.clone_into(front);
        }
    }

    /// The person in front, once he is found.
    pub fn person(&self) -> Option<AccountId> {
        match &self.front {
            Front::Person(_, found) => found.borrow().as_ref()?.as_ref().ok().copied(),
            Front::Nowhere | Front::Room(..) => None,
        }
    }

    /// The name that the person in front goes by.
    pub fn nick(&self) -> Option<&str> {
        match &self.front {
            Front::Person(nick, _) => Some(nick),
            Front::Nowhere | Front::Room(..) => None,
        }
    }

    /// Where a line goes that is typed now, for its writer; `None`: nowhere.
    pub fn whereabouts(&self) -> Option<String> {
        match &self.front {
            Front::Room(name, Door::Open) => Some(format!("you are in {}", safe::one_line(name))),
            Front::Person(nick, _) => Some(format!("you talk to {}", safe::one_line(nick))),
            Front::Nowhere | Front::Room(_, Door::Closed | Door::Barred) => None,
        }
    }

    /// Where a line goes.
    ///
    /// # Errors
    /// Why it goes nowhere, and what to do.
    pub fn to(&self) -> Result<To, String> {
        match &self.front {
            Front::Nowhere => Err(NOWHERE.to_owned()),
            Front::Room(name, Door::Open) => Ok(To::Known(Target::Room(name.clone()))),
            Front::Room(name, Door::Closed) => {
                let name = safe::one_line(name);
                Err(format!("you are not in {name}; /join {name} to go back, or another room"))
            }
            Front::Room(name, Door::Barred) => {
                Err(format!("you are not in {}; go to another room first", safe::one_line(name)))
            }
            Front::Person(nick, found) => match &*found.borrow() {
                Some(Ok(account)) => Ok(To::Known(Target::Account(*account))),
                Some(Err(why)) => Err(format!("{why} (/dm {nick} asks again)")),
                None => Ok(To::Asked(found.clone())),
            },
        }
    }

    /// Its person goes to a room.
    pub fn go_to(&mut self, room: &str) -> Entry {
        let id = self.id_of(room);
        match self.remove(id) {
            Some(name) => {
                self.front = Front::Room(name.clone(), Door::Open);
                self.rooms.push((id, name));
                Entry::Joined
            }
            None => {
                self.front = Front::Room(room.to_owned(), Door::Open);
                Entry::ToJoin
            }
        }
    }

    /// Its person talks to whoever has that name now: to be answered with whose it is.
    pub fn talk_to(&mut self, nick: &str) -> watch::Sender<Found> {
        let (answer, found) = watch::channel(None);
        self.front = Front::Person(nick.to_owned(), found);
        answer
    }

    /// Somebody goes by another name.
    pub fn renamed(&mut self, account: AccountId, nick: &str) {
        if self.person() == Some(account)
            && let Front::Person(name, _) = &mut self.front
            && name != nick
        {
            nick.clone_into(name);
        }
    }

    /// Its person went somewhere, and nobody knows where.
    pub fn go_astray(&mut self) {
        self.front = Front::Nowhere;
    }

    /// Its person leaves a room: the one that was in front before comes back. Tells whether there is
    /// anything to leave: nobody leaves a room that was closed to him.
    pub fn leave(&mut self, room: &str) -> bool {
        self.leave_room(self.id_of(room))
    }

    fn leave_room(&mut self, id: RoomId) -> bool {
        let is_in_front = self.is_in_front(id);
        let mut was_open = self.remove(id).is_some();
        if is_in_front {
            was_open |= matches!(self.front, Front::Room(_, Door::Open));
            self.front = match self.rooms.last() {
                Some((_, name)) => Front::Room(name.clone(), Door::Open),
                None => Front::Nowhere,
            };
        }
        was_open
    }

    /// A room is open. That does not bring it in front: the person who asked for it may have gone on.
    pub fn opened(&mut self, id: RoomId, name: &str) {
        let is_in_front = self.is_in_front(id) || self.room() == Some(name);
        self.remove(id);
        let room = (id, name.to_owned());
        if is_in_front {
            self.front = Front::Room(name.to_owned(), Door::Open);
            self.rooms.push(room);
        } else {
            self.rooms.insert(0, room);
        }
    }

    /// A room is closed, or could not be opened.
    pub fn closed(&mut self, id: RoomId) {
        self.shut(id, Door::Closed);
    }

    /// The same when the user cannot join it.
    pub fn barred(&mut self, id: RoomId) {
        self.shut(id, Door::Barred);
    }

    fn shut(&mut self, id: RoomId, state: Door) {
        let is_in_front = self.is_in_front(id);
        self.remove(id);
        if let Front::Room(_, door) = &mut self.front
            && is_in_front
        {
            *door = state;
        }
    }

    /// Its person leaves a room by a name that is not known here, or a server has closed one that he left. If he goes
    /// there again by then, he is joining it anew.
    pub fn left(&mut self, id: RoomId) {
        if self.is_open(id) {
            self.leave_room(id);
        }
    }

    /// Whether a room is open.
    pub fn is_open(&self, id: RoomId) -> bool {
        self.rooms.iter().any(|(room, _)| *room == id)
    }

    fn remove(&mut self, id: RoomId) -> Option<String> {
        let at = self.rooms.iter().position(|(room, _)| *room == id)?;
        Some(self.rooms.remove(at).1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn open(places: &mut Places, room: &str) {
        places.go_to(room);
        places.opened(RoomId::public(room), room);
    }

    /// Where a line goes that is typed now.
    fn goes(places: &Places) -> Option<Target> {
        match places.to() {
            Ok(To::Known(target)) => Some(target),
            Ok(To::Asked(_)) | Err(_) => None,
        }
    }

    fn room(name: &str) -> Option<Target> {
        Some(Target::Room(name.to_owned()))
    }

    #[test]
    fn whoever_is_put_out_of_a_room_says_nothing_in_another_one() {
        let mut places = Places::new();
        open(&mut places, "lobby");
        open(&mut places, "work");
        places.closed(RoomId::public("work"));
        assert!(places.to().is_err_and(|why| why.contains("/join work")));
        assert_eq!(places.room(), Some("work"));

        open(&mut places, "lobby");
        assert_eq!(goes(&places), room("lobby"), "he went there himself");
        places.closed(RoomId::public("tea"));
        assert_eq!(goes(&places), room("lobby"), "another room's end changes nothing");
    }

    #[test]
    fn a_room_that_cannot_be_joined_stays_in_front_and_takes_nothing() {
        let mut places = Places::new();
        open(&mut places, "lobby");
        assert_eq!(places.go_to("work"), Entry::ToJoin);
        assert_eq!(goes(&places), room("work"), "also before the answer");
        places.closed(RoomId::public("work"));
        assert!(places.to().is_err());
        assert_eq!(places.go_to("work"), Entry::ToJoin, "it can be tried again");
    }

    #[test]
    fn a_room_that_opens_late_does_not_push_itself_in_front() {
        let mut places = Places::new();
        places.go_to("work");
        places.go_to("lobby");
        places.opened(RoomId::public("lobby"), "Lobby");
        places.opened(RoomId::public("work"), "work");
        assert_eq!(goes(&places), room("Lobby"), "as its founder wrote it");
        places.leave("lobby");
        places.leave("work");
        places.opened(RoomId::public("tea"), "tea");
        assert!(places.to().is_err(), "nobody went there");
    }

    #[test]
    fn a_room_that_was_renamed_is_in_front_under_the_name_it_has() {
        let (mut places, id) = (Places::new(), RoomId::new(7));
        places.go_to("tea");
        places.found("tea", "soup");
        places.opened(id, "soup");
        assert_eq!((goes(&places), places.is_in_front(id)), (room("soup"), true));
        places.closed(id);
        assert!(places.to().is_err_and(|why| why.contains("/join soup")));
    }

    #[test]
    fn what_is_said_or_asked_is_for_the_room_that_was_opened_whichever_has_its_name_by_then() {
        let (mut places, id) = (Places::new(), RoomId::new(7));
        places.go_to("tea");
        assert_eq!(places.meant("tea"), "tea", "servers find it");
        places.opened(id, "tea");
        assert_eq!(
            ["tea", "Tea"].map(|name| places.meant(name)),
            ["tea", "Tea"].map(|name| by_id(id, name))
        );
    }

    #[test]
    fn whoever_goes_to_an_old_name_of_an_open_room_may_find_another_one() {
        let mut places = Places::new();
        places.opened(RoomId::public("tea"), "soup");
        assert_eq!(places.go_to("tea"), Entry::ToJoin);
        places.closed(places.id_of("tea"));
        assert_eq!(places.go_to("soup"), Entry::Joined, "it stays open");
    }

    #[test]
    fn a_room_with_another_name_stays_in_front_and_its_old_name_leads_elsewhere() {
        let mut places = Places::new();
        let tea = RoomId::public("tea");
        open(&mut places, "tea");
        places.called(tea, "soup");
        assert_eq!((goes(&places), places.is_in_front(tea)), (room("soup"), true));
        assert_eq!([places.meant("soup"), places.meant("tea")], [by_id(tea, "soup"), "tea".into()]);
        assert_eq!(places.go_to("tea"), Entry::ToJoin);
    }

    #[test]
    fn what_is_typed_goes_to_the_room_in_front_though_another_open_one_was_called_so() {
        let mut places = Places::new();
        let tea = RoomId::public("tea");
        open(&mut places, "soup");
        open(&mut places, "tea");
        places.called(tea, "soup");
        assert_eq!((places.meant("soup"), places.is_in_front(tea)), (by_id(tea, "soup"), true));
    }

    #[test]
    fn whoever_leaves_a_room_by_a_name_not_known_here_says_nothing_more_there() {
        let mut places = Places::new();
        open(&mut places, "lobby");
        open(&mut places, "tea");
        places.left(RoomId::public("tea"));
        assert_eq!(goes(&places), room("lobby"));
    }

    #[test]
    fn leaving_a_room_brings_back_the_one_before() {
        let mut places = Places::new();
        for name in ["tea", "lobby", "work"] {
            open(&mut places, name);
        }
        assert_eq!(places.go_to("TEA"), Entry::Joined);
        assert!(places.leave("tea"));
        assert_eq!(goes(&places), room("work"));
        assert!(places.leave("lobby"));
        assert_eq!(goes(&places), room("work"), "the one in front stays");
        assert!(places.leave("work"));
        assert!(places.to().is_err());
        assert!(!places.leave("work"));
    }

    #[test]
    fn whoever_goes_back_to_a_room_before_it_is_left_can_talk_there() {
        let mut places = Places::new();
        open(&mut places, "tea");
        places.leave("tea");
        assert_eq!(places.go_to("tea"), Entry::ToJoin);
        places.left(RoomId::public("tea"));
        assert_eq!(goes(&places), room("tea"));
    }

    #[test]
    fn a_closed_room_is_turned_away_from_and_one_that_is_being_joined_is_left() {
        let mut places = Places::new();
        open(&mut places, "lobby");
        open(&mut places, "work");
        places.closed(RoomId::public("work"));
        assert!(!places.leave("work"));
        assert_eq!(goes(&places), room("lobby"));
        places.go_to("work");
        assert!(places.leave("work"));
    }

    #[tokio::test]
    async fn a_conversation_stays_with_its_person_when_somebody_else_takes_the_name() {
        let (bob, cyn) = (AccountId::new(1), AccountId::new(2));
        let mut places = Places::new();
        open(&mut places, "lobby");
        let answer = places.talk_to("bob");
        let early = places.to().expect("it waits for the answer");
        answer.send(Some(Ok(bob))).expect("it is waited for");
        assert_eq!(early.target().await, Ok(Target::Account(bob)));

        places.renamed(bob, "rob");
        places.renamed(cyn, "bob");
        assert_eq!(places.nick(), Some("rob"));
        assert_eq!(goes(&places), Some(Target::Account(bob)));
    }

    #[tokio::test]
    async fn what_is_typed_for_somebody_who_is_not_found_goes_nowhere() {
        let mut places = Places::new();
        open(&mut places, "lobby");
        let answer = places.talk_to("bob");
        let early = places.to().expect("it waits for the answer");
        answer.send(Some(Err(Failure::TimedOut))).expect("it is waited for");
        assert_eq!(early.target().await, Err(Failure::TimedOut));
        assert!(places.to().is_err_and(|why| why.contains("/dm bob")));

        let early = {
            let _answer = places.talk_to("bob");
            places.to().expect("it waits for the answer")
        };
        assert_eq!(early.target().await, Err(Failure::Ended), "nobody will answer");
    }
}
