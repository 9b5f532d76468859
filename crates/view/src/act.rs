//! Executes the user's actions and commands.

mod habits;
pub(crate) mod settings;

use chatty_core::chat::features::away::Away;
use chatty_core::chat::features::login::Login;
use chatty_core::chat::features::pins::{Pin, Pins, Place};
use chatty_core::chat::features::register::Register;
use chatty_core::chat::features::settings::Switch;
use chatty_core::client::{Ask, Command, Input};
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::manner::Manner;

use crate::affairs::errands::Errand;
use crate::asked::Asked;
use crate::conversation::Conversation;
use crate::grammar::{self, Said};
use crate::help;
use crate::model::{Action, ConversationId, EntryKind};
use crate::timeline::Entry;
use crate::view::View;

impl View {
    pub(crate) fn act(&mut self, act: Action) {
        match act {
            Action::SetDraft(text) => self.set_draft(text),
            Action::Submit => crate::confirm::submit(self),
            Action::SubmitConfirmed => self.enter(),
            Action::RunCommand(text) => {
                if let Some(front) = self.front {
                    let draft = self.draft().to_owned();
                    self.carry_out(front, grammar::parse(&text), &draft);
                }
            }
            Action::Account(affair) => self.settle(affair),
            Action::Open(conv) => self.go_to(conv),
            Action::OpenByName(name) => match name.strip_prefix('@') {
                Some(nick) => self.find_person(nick, None),
                None => self.go_room(name.trim_start_matches('#')),
            },
            Action::NextUnread => self.go_to_news(),
            Action::Leave(conv) => self.leave(conv),
            Action::Mute(conv) => self.mute(conv, Switch::On),
            Action::Unmute(conv) => self.mute(conv, Switch::Off),
            Action::MarkRead(id) => {
                self.shown(id);
                self.read_below(id);
            }
            Action::LoadOlder => self.read_above(),
            Action::LoadFirstUnread => self.read_to_new(),
            Action::Retry(id) => self.say_again(id),
            Action::Dismiss(id) => {
                let front = self.front.and_then(|front| self.conversations.get_mut(&front));
                if let Some(conversation) = front
                    && conversation.lines.get(id).is_some_and(|entry| entry.key.is_none())
                {
                    conversation.lines.remove(id);
                }
            }
            Action::Quit => {
                self.mark();
                self.client.handle(self.now, Input::Command(Command::Detach));
            }
        }
    }

    /// Sends the draft, or executes it as a command. A draft that cannot be sent stays in the
    /// composer.
    pub(crate) fn enter(&mut self) {
        let draft = self.draft().to_owned();
        let said = match grammar::parse(&draft) {
            // A second `/away` without a reason ends the away status, as on IRC and in Slack.
            Said::Away(Some(why)) if why.is_empty() && self.away.is_some() => Said::Away(None),
            // `#tea` alone opens a room from the list. Any other hashtag is a message.
            Said::Hashtag(name) if self.conversations.contains_key(&self.room_called(&name)) => {
                Said::Room(name)
            }
            Said::Hashtag(_) => Said::Text(draft.trim().to_owned()),
            said => said,
        };
        let Some(front) = self.front else {
            // Until a server has responded there is no conversation to send it to, so it waits.
            if said == Said::Quit {
                self.act(Action::Quit);
            }
            return;
        };
        if self.awaits().is_some() && said != Said::Quit {
            return self.enter_ahead();
        }
        if let Said::Text(_) | Said::Marked(..) = said
            && let Some(why) = self.silence(front)
        {
            let text = format!("{why}. Your message was not sent and is saved as a draft.");
            return self.tell(front, EntryKind::Error, text);
        }
        if !matches!(said, Said::Wrong(_)) {
            self.set_draft(String::new());
        }
        self.carry_out(front, said, &draft);
    }

    fn carry_out(&mut self, front: ConversationId, said: Said, draft: &str) {
        if !matches!(said, Said::Errand(Errand::Password(_))) {
            // Any other input cancels a password change in progress.
            self.affairs.begun = Default::default();
        }
        let name = self.conversations.get(&front).map(|c| c.name.clone()).unwrap_or_default();
        let room = match front {
            ConversationId::Room(_) => Some(name),
            ConversationId::Person(_) => None,
        };
        // For commands that concern a room.
        let here = |asked: Option<String>| asked.or_else(|| room.clone());
        match said {
            Said::Nothing => {}
            Said::Text(text) => {
                if !self.say(front, &text) {
                    self.set_draft(draft.to_owned());
                }
            }
            Said::Marked(Manner::Notice, text) if let Some((nick, text)) = self.noticed(&text) => {
                self.find_person(&nick, Some(format!("{}{text}", Manner::Notice.mark())));
            }
            Said::Marked(Manner::Notice, text)
                if let Some((room, text)) = self.noticed_in(&text) =>
            {
                self.say_in(&room, format!("{}{text}", Manner::Notice.mark()), draft);
            }
            Said::Marked(manner, text) => {
                if !self.say(front, &format!("{}{text}", manner.mark())) {
                    self.set_draft(draft.to_owned());
                }
            }
            Said::Room(name) | Said::Hashtag(name) => self.go_room(&name),
            Said::Leave(None) => self.leave(front),
            Said::Leave(Some(name)) => self.leave(self.named(&name)),
            Said::Close => self.close(front),
            Said::Person(nick, text) => self.find_person(&nick, text),
            Said::In(room, text) => self.say_in(&room, text, draft),
            Said::Away(why) => {
                let text = if why.is_some() {
                    "You are marked as away. Type /back when you return."
                } else {
                    "You are no longer marked as away."
                };
                self.away.clone_from(&why);
                self.is_seen_away = false;
                self.ask_feature(front, Asked::Done(text.into()), &Away { why });
            }
            Said::Nick(nick) => self.ask(front, Asked::Nick, Ask::Nick { nick }),
            Said::Who(name) => match here(name) {
                Some(room) => self.ask(front, Asked::Who, Ask::Who { room }),
                None => self.no_room(front),
            },
            Said::Rooms => self.ask(front, Asked::Rooms, Ask::Rooms),
            Said::Status => self.ask(front, Asked::Status, Ask::Status),
            // The help is laid out in columns, so show it preformatted.
            Said::Help(about) => {
                let text = match about.as_deref() {
                    None => help::text(&help::here(self.rank_in_front())),
                    Some(about) => help::about(about),
                };
                self.tell(front, EntryKind::Info, format!("```\n{text}\n```"));
            }
            Said::Order(order) => self.order(front, order),
            Said::Errand(errand) => self.run_errand(front, errand),
            Said::Listed(name) => self.go_in_list(&name),
            Said::Clear => self.clear(front),
            Said::LetIn(nick, room) => self.let_into(front, &room, nick),
            Said::Register(name, Some(password)) => {
                let text = format!("You registered {name}. Use /login {name} on other devices.");
                let register = Register { name, password, device: self.device.clone() };
                self.ask_feature(front, Asked::Renewed(text), &register);
            }
            Said::Login(name, Some(password)) => {
                let login = Login { name, password, device: self.device.clone() };
                if let Err(failure) = self.log_in(login) {
                    self.tell(front, EntryKind::Error, failure.to_string());
                }
            }
            Said::Register(_, None) | Said::Login(_, None) => {
                let text =
                    "Type your name, then your password. The password is hidden as you type.";
                self.tell(front, EntryKind::Error, text.into());
            }
            Said::Quit => self.act(Action::Quit),
            Said::Wrong(why) => self.tell(front, EntryKind::Error, why),
            Said::Mute(name, switch) => {
                self.mute(name.map_or(front, |name| self.named(&name)), switch);
            }
            Said::Ignore(None, _) => self.tell_ignored(front),
            Said::Ignore(Some(nick), switch) => {
                let ask = Ask::Who { room: format!("@{nick}") };
                self.ask(front, Asked::Ignore(switch), ask);
            }
            Said::Word(None, _) => self.tell_words(front),
            Said::Word(Some(word), switch) => self.highlight(front, word, switch),
            Said::Make(name) => self.make_room(front, name),
            Said::Delete(name) => self.delete_room(&name),
            Said::Invitations(arguments) => self.run_invitations(front, &arguments),
            Said::ChatName(name) => self.run_chat_name(front, name),
            Said::Own(_)
            | Said::Accept(_)
            | Said::Link(_)
            | Said::ClusterLink(_)
            | Said::Residents
            | Said::Places
            | Said::Suspend(..) => self.carry_out_for_cluster(front, said),
            Said::Topic(_)
            | Said::Kick(..)
            | Said::Role(..)
            | Said::Pins
            | Said::Pin(..)
            | Said::Rename(_) => match (front, room) {
                (ConversationId::Room(id), Some(room)) => self.carry_out_in(front, id, room, said),
                _ => self.no_room(front),
            },
        }
    }

    /// Executes a command about the active room.
    fn carry_out_in(&mut self, front: ConversationId, id: RoomId, room: String, said: Said) {
        match said {
            Said::Topic(text) => {
                let text = habits::topic_of(&room, text);
                let asked = if text.is_none() { Asked::Topic } else { Asked::Nothing };
                self.ask(front, asked, Ask::Topic { room, text });
            }
            Said::Kick(nick, reason) => {
                self.ask(front, Asked::Nothing, Ask::Kick { room, nick, reason });
            }
            Said::Role(nick, rank) => {
                self.ask(front, Asked::Nothing, Ask::Role { room, nick, rank })
            }
            Said::Rename(name) => self.rename_room(front, id, &name),
            Said::Pins => self.ask_feature(front, Asked::Pins, &Pins { room: id }),
            Said::Pin(text, switch) => {
                let Some((author, line)) = self.find_line(front, text.as_deref(), switch) else {
                    let text = "No loaded message contains that text. Scroll up to it first.";
                    return self.tell(front, EntryKind::Error, text.into());
                };
                let (place, text) = match switch {
                    Switch::On => (Place::Up, "Message pinned. /pins lists all pins."),
                    Switch::Off => (Place::Down, "Message unpinned."),
                };
                let pin = Pin { room: id, author, line, place };
                self.ask_feature(front, Asked::Done(text.into()), &pin);
            }
            _ => {}
        }
    }

    pub(crate) fn no_room(&mut self, front: ConversationId) {
        let text = "That command only works in a room. Open one first (Ctrl-K, or /join ROOM).";
        self.tell(front, EntryKind::Error, text.into());
    }

    /// The latest message that contains these words, if any are given. Ignored users' messages are
    /// skipped, except for unpinning by their text, because `/pins` shows them.
    fn find_line(
        &self,
        conv: ConversationId,
        words: Option<&str>,
        switch: Switch,
    ) -> Option<(AccountId, Mid)> {
        let words = words.unwrap_or_default().to_lowercase();
        let lines = &self.conversations.get(&conv)?.lines;
        let has = |text: &str| text.to_lowercase().contains(&words);
        let is_said = |entry: &Entry| entry.mid.is_some() && entry.key.is_some();
        let is_named = switch == Switch::Off && !words.is_empty();
        let found = lines.upwards().find(|entry| {
            is_said(entry) && has(&entry.text) && (is_named || self.is_wanted(entry))
        })?;
        Some((found.who.as_ref()?.0, found.mid?))
    }

    /// The conversation with this name. With `@`, it is the direct conversation with that user, if
    /// listed.
    fn named(&self, name: &str) -> ConversationId {
        let Some(nick) = name.strip_prefix('@') else { return self.room_called(name) };
        let is_his = |(conv, c): &(&ConversationId, &Conversation)| {
            matches!(conv, ConversationId::Person(_))
                && c.name.to_lowercase() == nick.to_lowercase()
        };
        let found = self.conversations.iter().find(is_his);
        found.map_or(ConversationId::Person(AccountId::new(0)), |(conv, _)| *conv)
    }
}
