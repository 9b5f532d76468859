//! Formats a history as text, one line per operation, for debugging a failed run.

use std::fmt;

use chatty_core::session::Level;
use chatty_core::time::Time;

use super::{ClientOp, History, Op, OpKind, RoomState, SeenMessage, Subject};

/// Formats a time as seconds since the run started.
pub(super) fn seconds(at: Time) -> String {
    let micros = at.as_micros();
    format!("{}.{:06} s", micros / 1_000_000, micros % 1_000_000)
}

/// Displays a session's operation.
struct OpDisplay<'a>(&'a History, &'a ClientOp);

impl fmt::Display for OpDisplay<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.write_did(f, self.1)
    }
}

impl fmt::Display for History {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for Op { at, what } in &self.ops {
            write!(f, "{} ", seconds(*at))?;
            self.write_what(f, what)?;
        }
        Ok(())
    }
}

impl History {
    fn server_name(&self, server: usize) -> &str {
        self.servers.get(server).map_or("?", String::as_str)
    }

    fn room_name(&self, room: chatty_core::id::RoomId) -> String {
        self.rooms.get(&room).cloned().unwrap_or_else(|| room.to_string())
    }

    /// Describes a value that can be set.
    pub(super) fn subject(&self, subject: Subject) -> String {
        match subject {
            Subject::Topic(room) => format!("the topic of {}", self.room_name(room)),
            Subject::Nick(account) => format!("the name of {account}"),
        }
    }

    /// Describes a session's operation.
    pub fn describe(&self, op: &ClientOp) -> String {
        OpDisplay(self, op).to_string().trim_end().to_string()
    }

    fn write_what(&self, f: &mut fmt::Formatter<'_>, what: &OpKind) -> fmt::Result {
        match what {
            OpKind::Client(session, did) => {
                write!(f, "{}: ", self.sessions.get(*session).map_or("?", String::as_str))?;
                self.write_did(f, did)
            }
            OpKind::Cut(sides) => {
                let side = |side: &std::collections::BTreeSet<usize>| {
                    let names: Vec<_> = side.iter().map(|s| self.server_name(*s)).collect();
                    names.join(" ")
                };
                writeln!(f, "cut: {}", sides.iter().map(side).collect::<Vec<_>>().join(" | "))
            }
            OpKind::Healed => writeln!(f, "healed"),
            OpKind::Down(server) => writeln!(f, "{} is down", self.server_name(*server)),
            OpKind::Up(server) => writeln!(f, "{} was started", self.server_name(*server)),
            OpKind::DiskLost(server) => writeln!(f, "{} lost its disk", self.server_name(*server)),
            OpKind::Final(server, room, messages) => {
                let server = self.server_name(*server);
                let room = self.room_name(*room);
                writeln!(
                    f,
                    "the final timeline of {room} on {server}, {} messages",
                    messages.len()
                )?;
                messages.iter().try_for_each(|message| writeln!(f, "  {}", description(message)))
            }
            OpKind::RoomState(server, room, RoomState { topic, members }) => {
                let server = self.server_name(*server);
                let room = self.room_name(*room);
                let who = |(account, nick): (&_, &String)| format!("{nick} ({account})");
                let members: Vec<_> = members.iter().map(who).collect();
                writeln!(f, "{room} on {server}: topic {topic:?}, with {}", members.join(", "))
            }
        }
    }

    fn write_did(&self, f: &mut fmt::Formatter<'_>, op: &ClientOp) -> fmt::Result {
        match op {
            ClientOp::Attached { account, server, stale } => {
                write!(f, "attached to {} as {account}", self.server_name(*server))?;
                for origin in stale {
                    write!(f, ", stale in {origin}")?;
                }
                writeln!(f)
            }
            ClientOp::Lost => writeln!(f, "lost its server"),
            ClientOp::Opened { room, .. } => writeln!(f, "opened {}", self.room_name(*room)),
            ClientOp::Closed(room) => writeln!(f, "is out of {}", self.room_name(*room)),
            ClientOp::Sets { subject, value } => {
                writeln!(f, "sets {} to {value:?}", self.subject(*subject))
            }
            ClientOp::Changed { subject, value, key } => {
                writeln!(f, "learns that {} is {value:?} since {key}", self.subject(*subject))
            }
            ClientOp::Sent { ticket, room } => {
                writeln!(f, "sends {ticket} to {}", self.room_name(*room))
            }
            ClientOp::Answered { ticket, mid, key, level, server } => {
                let level = match level {
                    Level::Stored => "stored",
                    Level::Replicated => "replicated",
                };
                write!(f, "{ticket} is {level}, says {}: {mid}", self.server_name(*server))?;
                match key {
                    Some(key) => writeln!(f, " at {key}"),
                    None => writeln!(f),
                }
            }
            ClientOp::Refused { ticket, reason } => {
                writeln!(f, "{ticket} is refused: {reason}")
            }
            ClientOp::Indeterminate { ticket, reason } => {
                writeln!(f, "{ticket} may have happened: {reason}")
            }
            ClientOp::Saw { room, line: message, late } => {
                let late = if *late { ", late" } else { "" };
                writeln!(f, "is shown in {}{late}: {}", self.room_name(*room), description(message))
            }
            ClientOp::Read {
                room,
                asked: requested_at,
                before,
                lines: messages,
                more,
                complete,
            } => {
                write!(f, "reads {} (asked at {}", self.room_name(*room), seconds(*requested_at))?;
                if let Some(before) = before {
                    write!(f, ", before {before}")?;
                }

                let ends =
                    |message: Option<&SeenMessage>| message.map_or_else(String::new, description);
                let first = ends(messages.first());
                let last = ends(messages.last());
                let more = if *more { "there is more" } else { "from the beginning" };
                let complete = if *complete { "complete" } else { "perhaps not complete" };
                writeln!(f, "): {} messages, {complete}, {more}, {first} to {last}", messages.len())
            }
            ClientOp::Joined { room, account, key } => {
                writeln!(f, "learns that {account} joined {} at {key}", self.room_name(*room))
            }
            ClientOp::Kicked { room, account, key } => {
                writeln!(
                    f,
                    "learns that {account} was kicked from {} at {key}",
                    self.room_name(*room)
                )
            }
            ClientOp::Ended => writeln!(f, "ended"),
        }
    }
}

fn description(message: &SeenMessage) -> String {
    format!("{} {} of {} ({:016x})", message.key, message.mid, message.account, message.body)
}
