//! What simulated users do: send, read, join and leave.

use chatty_core::chat::features::account::delete::DeleteAccount;
use chatty_core::chat::features::moderation::ban::{Ban, BanAction};
use chatty_core::chat::features::user_ref::UserRef;
use chatty_core::client::{ClientRequest, Command, Input, Ticket};
use chatty_core::id::RoomId;
use chatty_core::session::{Level, Mode, Target};

use super::{AwaitedRequest, BUSY_ROOM, PRIVATE_ROOM, TextOrigin, room_name};
use crate::scenarios::make_private;
use crate::schedule::UserAction;
use crate::world::World;

impl World {
    /// Performs a random action as the first edition did, usually sending a message.
    pub(crate) fn act_first(&mut self, p: usize) -> Result<(), String> {
        let all = self.users.len() as u64;
        let rooms = self.swarm.rooms as u64;
        let user = &mut self.users[p];
        let user_action = match user.rng.below(20) {
            0 => Some(UserAction::Rename(user.rng.below(4))),
            1 if user.opened.contains(BUSY_ROOM) => Some(UserAction::Topic(user.rng.below(1000))),
            2 => Some(UserAction::Kick(user.rng.below(all) as usize)),
            3 => Some(UserAction::JoinBusy),
            _ => None,
        };
        if let Some(user_action) = user_action {
            return self.act(p, &user_action);
        }

        let rng = &mut user.rng;
        let direct = rng.one_in(8);
        let to = rng.below(if direct { all } else { rooms }) as usize;
        let level = if rng.one_in(2) { Level::Stored } else { Level::Replicated };
        let length = rng.below(60) as usize;
        let user_action = if direct {
            UserAction::SendDirect { client: to, level, length }
        } else {
            UserAction::Send { room: to, level, length }
        };
        self.act(p, &user_action)
    }

    /// Performs an action, if the user's client is running.
    pub(crate) fn act(&mut self, p: usize, user_action: &UserAction) -> Result<(), String> {
        if !self.users[p].running || self.try_ui_action(p, user_action)? {
            return Ok(());
        }

        let now = self.time;
        let user = &mut self.users[p];
        let ticket = user.ticket();
        let request = match user_action {
            UserAction::Send { room, level, length } => {
                return self.send_with_ticket(
                    p,
                    ticket,
                    Target::Room(room_name(*room)),
                    *level,
                    *length,
                );
            }
            UserAction::SendDirect { client, level, length } => {
                let to = Target::Nick(format!("person{client}"));
                return self.send_with_ticket(p, ticket, to, *level, *length);
            }
            UserAction::Read { room, lines } => {
                let name = room_name(*room);
                user.reads.insert(ticket, (RoomId::public(&name), now));
                ClientRequest::History { of: Target::Room(name), before: None, limit: *lines }
            }
            UserAction::Rename(name) => ClientRequest::Nick { nick: format!("name{name}") },
            UserAction::Topic(topic) => ClientRequest::Topic {
                room: BUSY_ROOM.into(),
                text: Some(format!("topic {topic}")),
            },
            UserAction::Kick(client) => {
                let nick = format!("person{client}");
                ClientRequest::Kick { room: BUSY_ROOM.into(), nick, reason: "out".into() }
            }
            UserAction::SendBusy { level, length } => {
                let to = Target::Room(BUSY_ROOM.into());
                return self.send_with_ticket(p, ticket, to, *level, *length);
            }
            UserAction::ReadBusy(lines) => {
                user.reads.insert(ticket, (RoomId::public(BUSY_ROOM), now));
                ClientRequest::History {
                    of: Target::Room(BUSY_ROOM.into()),
                    before: None,
                    limit: *lines,
                }
            }
            UserAction::JoinBusy => {
                user.rooms.insert(BUSY_ROOM.into());
                user.opens.insert(ticket, BUSY_ROOM.into());
                ClientRequest::Open { room: BUSY_ROOM.into(), last: 5, mode: Mode::Join }
            }
            UserAction::JoinPrivate => {
                user.rooms.insert(PRIVATE_ROOM.into());
                user.opens.insert(ticket, PRIVATE_ROOM.into());
                let request =
                    ClientRequest::Open { room: PRIVATE_ROOM.into(), last: 5, mode: Mode::Join };
                self.drive(p, Some(Input::Command(Command::Ask { ticket, ask: request })))?;
                return self.open_initial_room(p, PRIVATE_ROOM.into());
            }
            UserAction::SendPrivate(length) => {
                let to = Target::Room(PRIVATE_ROOM.into());
                return self.send_with_ticket(p, ticket, to, Level::Stored, *length);
            }
            UserAction::MakePrivate => {
                return self.request_feature(p, &make_private(RoomId::public(PRIVATE_ROOM)));
            }
            UserAction::Ban(client) => {
                let Some(account) = self.users[*client].account() else { return Ok(()) };
                let room = RoomId::public(PRIVATE_ROOM);
                let target = UserRef::Account(account);
                let sentence = BanAction::Banned { for_ms: 0, reason: "spam".into() };
                let ban = Ban { room, whom: target, sentence };
                return self.request_awaited(p, &ban, AwaitedRequest::Ban(account)).map(drop);
            }
            UserAction::DeleteAccount => {
                let Some(account) = user.account() else { return Ok(()) };
                return self.request_feature(p, &DeleteAccount::new(account, true));
            }
            UserAction::Upload(plan, pieces) => return self.send_file(p, *plan, *pieces),
            UserAction::DeleteFile => return self.delete_file(p),
            UserAction::Annotate { nth, action } => return self.annotate(p, *nth, *action),
        };
        self.drive(p, Some(Input::Command(Command::Ask { ticket, ask: request })))
    }

    /// Sends a message of random length.
    pub(crate) fn send_message(
        &mut self,
        p: usize,
        to: Target,
        level: Level,
    ) -> Result<(), String> {
        let ticket = self.users[p].ticket();
        let length = self.users[p].rng.below(60) as usize;
        self.send_with_ticket(p, ticket, to, level, length)
    }

    fn send_with_ticket(
        &mut self,
        p: usize,
        ticket: Ticket,
        to: Target,
        level: Level,
        length: usize,
    ) -> Result<(), String> {
        let text = format!("{p}-{}-{}", ticket.0, "x".repeat(length));
        self.send_text(p, ticket, to, level, text)
    }

    /// Sends a message with this text, which no other message may have.
    pub(crate) fn send_text(
        &mut self,
        p: usize,
        ticket: Ticket,
        to: Target,
        level: Level,
        text: String,
    ) -> Result<(), String> {
        let user = &mut self.users[p];
        let room = match &to {
            Target::Room(name) => Some(RoomId::public(name)),
            Target::Nick(_) | Target::Account(_) => None,
        };
        user.record_sent(ticket, text.clone(), room, TextOrigin::Unique);
        self.record_client_ops(p);
        self.drive(p, Some(Input::Command(Command::Send { ticket, to, text, level })))
    }
}
