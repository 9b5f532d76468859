//! What simulated users do: send, read, join and leave.

use chatty_core::client::{Ask, Command, Input, Ticket};
use chatty_core::id::RoomId;
use chatty_core::session::{Level, Mode, Target};

use super::{BUSY_ROOM, Words, room_name};
use crate::schedule::Does;
use crate::world::World;

impl World {
    /// Performs a random action as the first edition did, usually sending a message.
    pub(crate) fn act_first(&mut self, p: usize) -> Result<(), String> {
        let all = self.people.len() as u64;
        let rooms = self.swarm.rooms as u64;
        let person = &mut self.people[p];
        let does = match person.rng.below(20) {
            0 => Some(Does::Renames(person.rng.below(4))),
            1 if person.opened.contains(BUSY_ROOM) => Some(Does::Topic(person.rng.below(1000))),
            2 => Some(Does::Kicks(person.rng.below(all) as usize)),
            3 => Some(Does::Enters),
            _ => None,
        };
        if let Some(does) = does {
            return self.act(p, &does);
        }
        let rng = &mut person.rng;
        let direct = rng.one_in(8);
        let to = rng.below(if direct { all } else { rooms }) as usize;
        let level = if rng.one_in(2) { Level::Stored } else { Level::Replicated };
        let length = rng.below(60) as usize;
        let does = if direct {
            Does::Tells { client: to, level, length }
        } else {
            Does::Says { room: to, level, length }
        };
        self.act(p, &does)
    }

    /// Performs an action, if the user's client is running.
    pub(crate) fn act(&mut self, p: usize, does: &Does) -> Result<(), String> {
        if !self.people[p].running || self.uses_face(p, does)? {
            return Ok(());
        }
        let now = self.time;
        let person = &mut self.people[p];
        let ticket = person.ticket();
        let ask = match does {
            Does::Says { room, level, length } => {
                return self.say_as(p, ticket, Target::Room(room_name(*room)), *level, *length);
            }
            Does::Tells { client, level, length } => {
                let to = Target::Nick(format!("person{client}"));
                return self.say_as(p, ticket, to, *level, *length);
            }
            Does::Reads { room, lines } => {
                let name = room_name(*room);
                person.reads.insert(ticket, (RoomId::public(&name), now));
                Ask::History { of: Target::Room(name), before: None, limit: *lines }
            }
            Does::Renames(name) => Ask::Nick { nick: format!("name{name}") },
            Does::Topic(topic) => {
                Ask::Topic { room: BUSY_ROOM.into(), text: Some(format!("topic {topic}")) }
            }
            Does::Kicks(client) => {
                let nick = format!("person{client}");
                Ask::Kick { room: BUSY_ROOM.into(), nick, reason: "out".into() }
            }
            Does::Calls { level, length } => {
                let to = Target::Room(BUSY_ROOM.into());
                return self.say_as(p, ticket, to, *level, *length);
            }
            Does::Looks(lines) => {
                person.reads.insert(ticket, (RoomId::public(BUSY_ROOM), now));
                Ask::History { of: Target::Room(BUSY_ROOM.into()), before: None, limit: *lines }
            }
            Does::Enters => {
                person.rooms.insert(BUSY_ROOM.into());
                person.opens.insert(ticket, BUSY_ROOM.into());
                Ask::Open { room: BUSY_ROOM.into(), last: 5, mode: Mode::Join }
            }
        };
        self.drive(p, Some(Input::Command(Command::Ask { ticket, ask })))
    }

    /// Sends a message of random length.
    pub(crate) fn say(&mut self, p: usize, to: Target, level: Level) -> Result<(), String> {
        let ticket = self.people[p].ticket();
        let length = self.people[p].rng.below(60) as usize;
        self.say_as(p, ticket, to, level, length)
    }

    fn say_as(
        &mut self,
        p: usize,
        ticket: Ticket,
        to: Target,
        level: Level,
        length: usize,
    ) -> Result<(), String> {
        let person = &mut self.people[p];
        let text = format!("{}-{}-{}", person.n, ticket.0, "x".repeat(length));
        let room = match &to {
            Target::Room(name) => Some(RoomId::public(name)),
            Target::Nick(_) | Target::Account(_) => None,
        };
        person.says(ticket, text.clone(), room, Words::Own);
        self.note_dids(p);
        self.drive(p, Some(Input::Command(Command::Send { ticket, to, text, level })))
    }
}
