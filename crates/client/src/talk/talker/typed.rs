//! What was typed becomes calls.

use std::future::Future;
use std::time::Instant;

use chatty_client::{Failure, Target, safe};
use chatty_core::event::Rank;
use chatty_core::session::id_and_name;
use chatty_view::{confirm, grammar};

use super::{Outcome, Talker};
use crate::out;
use crate::talk::look::{Piece, Place, alarm, called, message, own_message, quiet};
use crate::talk::places::{Entry, To};
use crate::talk::words::{self, Said};
use crate::talk::{asks, names, orders, people};

/// Lines shown when a room is joined.
const LAST_ON_JOIN: u32 = 20;

impl Talker {
    /// Carries out what was typed; tells whether the session goes on.
    pub fn said(&mut self, said: Said) -> bool {
        self.reading.typed(Instant::now());
        let chat = self.chat.clone();
        let unconfirmed = self.unconfirmed.take();
        match said {
            Said::Nothing => {}
            Said::Also(command)
                if unconfirmed.as_ref() != Some(&command)
                    && let Some(warning) = confirm::irreversible(&command) =>
            {
                let warning = safe::one_line(&warning);
                self.line(alarm(format!("{warning} Enter the same command again to confirm.")));
                self.unconfirmed = Some(command);
            }
            Said::Quit => return false,
            Said::Wrong(why) | Said::Astray(why) => self.line(alarm(why)),
            Said::Help => self.help(words::HELP),
            Said::Also(grammar::Said::Help(_)) => {
                self.help(words::HELP);
                self.help(words::ORDERS);
            }
            Said::Also(said) => {
                let room = match orders::is_about_room(&said) {
                    true => self.here(orders::named(&said).map(str::to_owned)),
                    false => Some(String::new()),
                };
                if let Some(room) = room {
                    self.run(async move {
                        let renames = matches!(said, grammar::Said::Rename(_));
                        let told = orders::carry_out(&chat, &room, said).await;
                        let called = match &told {
                            Ok(_) if renames => names::news_of(&chat, &room).await,
                            _ => None,
                        };
                        Outcome::Lines(told, called)
                    });
                }
            }
            Said::Text(text) => match self.places.to() {
                Ok(to) => self.say(to, text),
                Err(why) => self.turned_away(&why),
            },
            Said::Join(name) => self.go_to(name),
            Said::Leave(named) => {
                let is_named = named.is_some();
                if let Some(room) = self.here(named) {
                    if self.places.leave(id_and_name(&room).1) {
                        self.leave(room);
                    } else if is_named {
                        self.find_and_leave(room);
                    } else {
                        // It was closed to him. What he types next goes to the room before it.
                        self.tell_whereabouts();
                    }
                }
            }
            Said::Direct(nick, None) => self.talk_to(nick),
            // The name stands in the line itself: it means whoever has it when a server takes that.
            Said::Direct(nick, Some(text)) => self.say(To::Known(Target::Nick(nick)), text),
            Said::Rooms => self.lines(async move { asks::rooms(&chat).await }),
            Said::Status => {
                let cluster = self.cluster.clone();
                self.lines(async move { Ok(asks::status(&cluster).await) });
            }
            Said::History(count) => self.history(count),
            Said::Nick(nick) => self.lines(async move {
                let named = chat.nick(&nick).await?;
                let now = safe::one_line(&named.nick);
                Ok(vec![match named.taken {
                    None => quiet(format!("you are {now}")),
                    Some(taken) => {
                        let taken = safe::one_line(&taken);
                        quiet(format!("somebody else is called {taken}: you are {now}"))
                    }
                }])
            }),
            said => self.said_of_room(said),
        }
        true
    }

    fn help(&mut self, commands: &[(&str, &str)]) {
        for (usage, what) in commands {
            let usage = Piece::new("1", format!("{usage:<width$}", width = words::USAGE_COLUMNS));
            self.line(vec![usage, Piece::new("", *what)]);
        }
    }

    /// Leaves the room of that name, which may be the new name of a room that is open here. A server says so, and what
    /// is typed next waits for that, or it would be said there. If the server is lost, it no longer waits.
    fn find_and_leave(&mut self, room: String) {
        self.seeks_way = true;
        let chat = self.chat.clone();
        self.run(async move {
            let found = tokio::select! { biased;
                found = names::found(&chat, &room) => Some(found),
                () = chat.lost() => None,
            };
            Outcome::Leaving(found.unwrap_or(Ok(room)))
        });
    }

    /// Leaves a room, as servers are told it.
    pub(super) fn leave(&mut self, room: String) {
        // One that was named as it is not called here is still open.
        if let (Some(id), _) = id_and_name(&room) {
            self.places.left(id);
        }
        self.goes(&room);
        let chat = self.chat.clone();
        self.run(async move {
            // Both at once, or a join that is typed next would be asked for before the leaving.
            let (found, left) = tokio::join!(names::found(&chat, &room), chat.leave(&room));
            Outcome::Left(found.unwrap_or(room), left)
        });
    }

    /// Goes to the room that has that name now. The room that is open here by that name may have lost it to another
    /// one. A server says so, if there is one, and what is typed next waits for that.
    fn go_to(&mut self, name: String) {
        let known = self.places.meant(&name);
        let is_open = id_and_name(&known).0.is_some();
        if !is_open || self.chat.state().server.is_none() {
            return self.enter(name);
        }
        self.seeks_way = true;
        let chat = self.chat.clone();
        self.run(async move {
            let called = tokio::select! { biased;
                called = names::news_of_replaced(&chat, &known) => called,
                () = chat.lost() => None,
            };
            Outcome::Sought(name, called)
        });
    }

    /// Goes to the room that is called so here, or joins it.
    pub(super) fn enter(&mut self, name: String) {
        if self.places.go_to(&name) == Entry::Joined {
            return self.tell_whereabouts();
        }
        self.goes(&name);
        let chat = self.chat.clone();
        self.run(async move {
            let opened = chat.join(&name, LAST_ON_JOIN).await;
            Outcome::Joined(name, opened)
        });
    }

    /// Brings the conversation with a person in front: with the account that has the name now.
    fn talk_to(&mut self, nick: String) {
        let answer = self.places.talk_to(&nick);
        let chat = self.chat.clone();
        self.run(async move {
            let found = people::find(&chat, &nick).await;
            // An error means that he went elsewhere and said nothing here.
            let _ = answer.send(Some(found.clone().map(|person| person.account)));
            Outcome::Found(found)
        });
    }

    /// Commands about the room one is in.
    fn said_of_room(&mut self, said: Said) {
        let chat = self.chat.clone();
        let named = match &said {
            Said::Who(room) => room.clone(),
            _ => None,
        };
        let Some(room) = self.here(named) else { return };
        match said {
            Said::Who(_) => self.lines(async move { asks::who(&chat, &room).await }),
            Said::Pins => self.lines(async move { asks::pins(&chat, &room).await }),
            Said::Topic(text) => self.lines(async move {
                let topic = chat.topic(&room, text.as_deref()).await?;
                let room = called(&room);
                Ok(match (topic.as_str(), text) {
                    // Setting it is seen by everybody in the room.
                    (_, Some(_)) => Vec::new(),
                    ("", None) => vec![quiet(format!("{room} has no topic"))],
                    (topic, None) => vec![quiet(format!("{room}: {}", safe::one_line(topic)))],
                })
            }),
            Said::Kick(nick, reason) => self
                .lines(async move { chat.kick(&room, &nick, &reason).await.map(|()| Vec::new()) }),
            Said::Op(nick) => self
                .lines(async move { chat.role(&room, &nick, Rank::Op).await.map(|()| Vec::new()) }),
            Said::Deop(nick) => self.lines(async move {
                chat.role(&room, &nick, Rank::Member).await.map(|()| Vec::new())
            }),
            _ => {}
        }
    }

    /// The room named, or the one in front, as servers are told it: all that is asked of a room comes by here.
    fn here(&mut self, named: Option<String>) -> Option<String> {
        let room = named.or_else(|| self.places.room().map(str::to_owned));
        if room.is_none() {
            self.line(alarm("which room? Go to one: /join ROOM"));
        }
        room.map(|room| self.places.meant(&room))
    }

    fn run(&mut self, task: impl Future<Output = Outcome> + Send + 'static) {
        self.busy += 1;
        let to = self.outcomes.0.clone();
        tokio::spawn(async move {
            // An error means that the session is over.
            let _ = to.send(task.await);
        });
    }

    pub(super) fn lines<F>(&mut self, task: F)
    where
        F: Future<Output = Result<Vec<Vec<Piece>>, Failure>> + Send + 'static,
    {
        self.run(async move { Outcome::Lines(task.await, None) });
    }

    fn history(&mut self, count: u64) {
        let room = self.places.room().map(|room| self.places.meant(room));
        let room = room.map(|room| To::Known(Target::Room(room)));
        let of = match room.map_or_else(|| self.places.to(), Ok) {
            Ok(of) => of,
            Err(why) => return self.line(alarm(safe::one_line(&why))),
        };
        let chat = self.chat.clone();
        self.lines(async move {
            let history = chat.history(of.target().await?, count).await?;
            let mut lines: Vec<_> =
                history.messages.iter().map(|m| message(m, Place::Hidden)).collect();
            let incomplete = out::incomplete_line(history.complete, &history.unreachable);
            lines.extend(incomplete.map(quiet));
            Ok(lines)
        });
    }

    fn say(&mut self, mut to: To, text: String) {
        if let Err(why) = chatty_core::session::check_text(&text) {
            return self.turned_away(&why);
        }
        self.last_own += 1;
        let own = self.last_own;
        let (room, nick) = match &mut to {
            To::Known(Target::Room(room)) => {
                let id = self.places.id_of(room);
                *room = self.places.meant(room);
                (Some(id), None)
            }
            To::Known(Target::Nick(nick)) => (None, Some(nick.as_str())),
            To::Known(Target::Account(_)) | To::Asked(_) => (None, self.places.nick()),
        };
        let line = own_message(&self.chat.state().nick, nick, &text);
        self.line(line);
        self.unanswered.insert(own);
        self.echoes.shown(own, room, text.clone());
        // The task lives as long as the session.
        let _ = self.outgoing.send((own, to, text));
    }

    /// A line is not said, and never was on its way.
    fn turned_away(&mut self, why: &str) {
        let why = safe::one_line(why);
        self.line(alarm(format!("not said: {why}")));
        self.unsaid.add(why);
    }
}
