//! Executes commands.

use std::future::Future;
use std::time::Instant;

use chatty_client::{Failure, Target, sanitize};
use chatty_protocol::event::Rank;
use chatty_protocol::session::id_and_name;

use super::{Deferred, Outcome, Session};
use crate::output::printer;
use crate::piped::conversations::Membership;
use crate::piped::format::{RoomLabel, Span, error, info, message, own_message, room_name};
use crate::piped::parser::{self, Command};
use crate::piped::{EXIT_TIMEOUT, files, messages, queries, room_names, users};

/// The number of messages printed on joining a room.
const LAST_ON_JOIN: u32 = 20;

impl Session {
    /// Executes a command. Returns whether the session continues.
    pub fn execute(&mut self, command: Command) -> bool {
        let chat = self.chat.clone();
        match command {
            Command::Empty => {}
            Command::Quit => return false,
            Command::Invalid(reason) => self.line(error(reason)),
            Command::MissingTarget(reason) => {
                self.conversations.deactivate();
                self.line(error(reason));
            }
            Command::Help => self.help(),
            Command::Text(text) => match self.conversations.target() {
                Ok(target) => self.send(target, text),
                Err(reason) => self.reject_without_target(&reason),
            },
            Command::Join(name) => self.switch_to(name),
            Command::Leave(named) => {
                let is_named = named.is_some();
                if let Some(room) = self.target_room(named) {
                    if self.conversations.leave(id_and_name(&room).1) {
                        self.leave(room);
                    } else if is_named {
                        self.find_and_leave(room);
                    }
                }
            }
            Command::Direct(nick, None) => self.open_direct(nick),
            // The nickname means whoever has it when a server accepts the message.
            Command::Direct(nick, Some(text)) => self.send(Target::Nick(nick), text),
            Command::Rooms => self.lines(async move { queries::rooms(&chat).await }),
            Command::Status => {
                let cluster = self.cluster.clone();
                self.lines(async move { Ok(queries::status(&cluster).await) });
            }
            Command::Search(query) => {
                self.lines(async move { messages::search(&chat, query).await })
            }
            Command::Upload(_) if !self.allows_files => self.reject(files::NOT_ALLOWED),
            Command::OnMessage(_, messages::Action::Save(_)) if !self.allows_files => {
                self.line(error(files::NOT_ALLOWED));
            }
            Command::Upload(upload) => {
                self.deferred = Some((Instant::now(), Deferred::Upload(upload)));
            }
            Command::OnMessage(which, action) => {
                self.deferred = Some((Instant::now(), Deferred::OnMessage(which, action)));
            }
            Command::History(count) => self.history(count),
            Command::Nick(nick) => self.lines(async move {
                let named = chat.nick(&nick).await?;
                let now = sanitize::one_line(&named.nick);
                Ok(vec![match named.taken {
                    None => info(format!("you are {now}")),
                    Some(taken) => {
                        let taken = sanitize::one_line(&taken);
                        info(format!("somebody else is called {taken}: you are {now}"))
                    }
                }])
            }),
            command => self.run_room_command(command),
        }
        true
    }

    fn help(&mut self) {
        for (usage, what) in parser::HELP {
            let usage = Span::new("1", format!("{usage:<width$}", width = parser::USAGE_COLUMNS));
            self.line(vec![usage, Span::new("", *what)]);
        }
    }

    /// Asks a server which room has this name, and leaves it: it may be an open room that was renamed. If the
    /// connection is lost meanwhile, the name is used as it is.
    fn find_and_leave(&mut self, room: String) {
        let chat = self.chat.clone();
        self.run(async move {
            let found = tokio::select! { biased;
                found = room_names::resolve(&chat, &room) => Some(found),
                () = chat.lost() => None,
            };
            Outcome::Resolved(found.unwrap_or(Ok(room)))
        });
    }

    /// Leaves a room, given by its qualified name.
    pub(super) fn leave(&mut self, room: String) {
        // A room that was resolved from a new name is still open here.
        if let (Some(id), _) = id_and_name(&room) {
            self.conversations.left(id);
        }

        let chat = self.chat.clone();
        self.run(async move {
            // The lookup gives the name to print.
            let (found, left) = tokio::join!(room_names::resolve(&chat, &room), chat.leave(&room));
            Outcome::Left(found.unwrap_or(room), left)
        });
    }

    /// Switches to the room that has this name now. If a server is connected, first checks whether an open room has
    /// lost the name to another.
    fn switch_to(&mut self, name: String) {
        let known = self.conversations.qualified(&name);
        let is_open = id_and_name(&known).0.is_some();
        if !is_open || self.chat.state().server.is_none() {
            return self.enter(name);
        }

        let chat = self.chat.clone();
        self.run(async move {
            let called = tokio::select! { biased;
                called = room_names::refresh_if_replaced(&chat, &known) => called,
                () = chat.lost() => None,
            };
            Outcome::Refreshed(name, called)
        });
    }

    /// Switches to the open room with this name, or joins it.
    pub(super) fn enter(&mut self, name: String) {
        if self.conversations.switch_to(&name) == Membership::Joined {
            return;
        }
        let chat = self.chat.clone();
        self.run(async move {
            let opened = chat.join(&name, LAST_ON_JOIN).await;
            Outcome::Joined(name, opened)
        });
    }

    /// Switches to direct messages with the account that has this nickname now.
    fn open_direct(&mut self, nick: String) {
        self.conversations.open_direct(&nick);
        let chat = self.chat.clone();
        self.run(async move { Outcome::Found(users::find(&chat, &nick).await) });
    }

    /// Executes a command that applies to a room.
    fn run_room_command(&mut self, command: Command) {
        let chat = self.chat.clone();
        let named = match &command {
            Command::Who(room) => room.clone(),
            _ => None,
        };
        let Some(room) = self.target_room(named) else { return };

        match command {
            Command::Who(_) => self.lines(async move { queries::who(&chat, &room).await }),
            Command::Pins => self.lines(async move { queries::pins(&chat, &room).await }),
            Command::Topic(text) => self.lines(async move {
                let topic = chat.topic(&room, text.as_deref()).await?;
                let room = room_name(&room);
                Ok(match (topic.as_str(), text) {
                    // The change is printed when its event arrives.
                    (_, Some(_)) => Vec::new(),
                    ("", None) => vec![info(format!("{room} has no topic"))],
                    (topic, None) => vec![info(format!("{room}: {}", sanitize::one_line(topic)))],
                })
            }),
            Command::Kick(nick, reason) => self
                .lines(async move { chat.kick(&room, &nick, &reason).await.map(|()| Vec::new()) }),
            Command::Op(nick) => self
                .lines(async move { chat.role(&room, &nick, Rank::Op).await.map(|()| Vec::new()) }),
            Command::Deop(nick) => self.lines(async move {
                chat.role(&room, &nick, Rank::Member).await.map(|()| Vec::new())
            }),
            _ => {}
        }
    }

    /// The qualified name of the given room, or of the active one. Prints an error if there is neither.
    fn target_room(&mut self, named: Option<String>) -> Option<String> {
        let room = named.or_else(|| self.conversations.room().map(str::to_owned));
        if room.is_none() {
            self.line(error("which room? Go to one: /join ROOM"));
        }
        room.map(|room| self.conversations.qualified(&room))
    }

    pub(super) fn run(&mut self, task: impl Future<Output = Outcome> + Send + 'static) {
        self.pending += 1;
        let outcomes = self.outcomes.0.clone();
        tokio::spawn(async move {
            // This fails only if the session is over.
            let _ = outcomes.send(task.await);
        });
    }

    pub(super) fn lines<F>(&mut self, task: F)
    where
        F: Future<Output = Result<Vec<Vec<Span>>, Failure>> + Send + 'static,
    {
        self.run(async move { Outcome::Lines(task.await) });
    }

    /// Runs the deferred command once all earlier messages are acknowledged, or fails it after a timeout.
    pub fn resume(&mut self) {
        let is_ready = self.unacknowledged() == 0;
        let due = self.deferred.take_if(|(since, ..)| is_ready || since.elapsed() >= EXIT_TIMEOUT);
        let Some((_, command)) = due else { return };
        let sends_message = command.sends_message();
        let conversation = match self.conversations.target() {
            _ if !is_ready => Err("earlier messages are still waiting for a server".to_owned()),
            Ok(Target::Room(room)) => Ok(Target::Room(self.conversations.qualified(&room))),
            other => other,
        };

        let conversation = match conversation {
            Ok(conversation) => conversation,
            Err(reason) if sends_message && is_ready => return self.reject_without_target(&reason),
            Err(reason) if sends_message => return self.reject(&reason),
            Err(reason) => return self.line(error(sanitize::one_line(&reason))),
        };
        let chat = self.chat.clone();

        // A message or a change is printed when it comes back from the server.
        self.run(async move {
            match command {
                Deferred::Upload(upload) => match upload.announce(&chat, conversation).await {
                    Ok((message, source)) => Outcome::Announced(message, source),
                    Err(failure) => Outcome::SendFailed(failure),
                },
                Deferred::OnMessage(which, action) => {
                    match messages::act(&chat, conversation, which, action).await {
                        Err(failure) if sends_message => Outcome::SendFailed(failure),
                        done => Outcome::Lines(done.map(Vec::from_iter)),
                    }
                }
            }
        });
    }

    fn history(&mut self, count: u64) {
        let room = self.conversations.room().map(|room| self.conversations.qualified(room));
        let room = room.map(Target::Room);
        let of = match room.map_or_else(|| self.conversations.target(), Ok) {
            Ok(of) => of,
            Err(reason) => return self.line(error(sanitize::one_line(&reason))),
        };
        let chat = self.chat.clone();
        self.lines(async move {
            let history = chat.history(of, count).await?;
            let mut lines: Vec<_> =
                history.messages.iter().map(|m| message(m, RoomLabel::Hidden)).collect();
            let incomplete = printer::incomplete_line(history.complete, &history.unreachable);
            lines.extend(incomplete.map(info));
            Ok(lines)
        });
    }

    fn send(&mut self, mut target: Target, text: String) {
        if let Err(reason) = chatty_protocol::session::check_text(&text) {
            return self.reject(&reason);
        }

        self.last_id += 1;
        let id = self.last_id;
        let (room, nick) = match &mut target {
            Target::Room(room) => {
                let room_id = self.conversations.id_of(room);
                *room = self.conversations.qualified(room);
                (Some(room_id), None)
            }
            Target::Nick(nick) => (None, Some(nick.as_str())),
            Target::Account(_) => (None, self.conversations.nick()),
        };

        let line = own_message(&self.chat.state().nick, nick, &text);
        self.line(line);
        self.unacknowledged.insert(id);
        self.echoes.expect(id, room, text.clone());

        // The receiver lives as long as the session.
        let _ = self.outgoing.send((id, target, text));
    }

    /// Rejects a message because no conversation can take it.
    fn reject_without_target(&mut self, reason: &str) {
        if self.rejected.count == 0 {
            self.rejected.lacked_room = self.conversations.is_nowhere();
        }
        self.reject(reason);
    }

    /// Rejects a message without sending it.
    fn reject(&mut self, reason: &str) {
        let reason = sanitize::one_line(reason);
        self.line(error(format!("not said: {reason}")));
        self.rejected.add(reason);
    }
}
