//! Executes the user's actions and commands.

mod irc_compat;
pub(crate) mod settings;

use chatty_core::chat::features::account::login::Login;
use chatty_core::chat::features::account::register::RegisterAccount;
use chatty_core::chat::features::account::settings::Switch;
use chatty_core::chat::features::members::away::SetAway;
use chatty_core::chat::features::timeline::pins::{ListPins, Pin, Place};
use chatty_core::client::{Ask, Command, Input};
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::message_style::Manner;

use crate::account::user_commands::AccountCommand;
use crate::commands::grammar::{self, ParsedInput};
use crate::commands::{help, restrictions, typed};
use crate::conversations::state::Conversation;
use crate::conversations::timeline::RawEntry;
use crate::messages::actions::PINNED;
use crate::model::{Action, ConversationId, EntryKind};
use crate::requests::RequestPurpose;
use crate::view::View;

impl View {
    pub(crate) fn act(&mut self, act: Action) {
        match act {
            Action::SetDraft(text) => {
                self.on_draft_typed(&text);
                self.set_draft(text);
            }
            Action::Submit => crate::commands::confirm::submit(self),
            Action::SubmitConfirmed => self.submit_draft(),
            Action::RunCommand(text) => self.run(self.parse(&text)),
            Action::Request(request) => {
                self.run(typed::command(request).unwrap_or_else(ParsedInput::Invalid))
            }
            Action::Account(affair) => self.run_account_action(affair),
            Action::Open(conv) => self.go_to(conv),
            Action::OpenByName(name) => match name.strip_prefix('@') {
                Some(nick) => self.look_up_user(nick, None),
                None => self.go_to_room(name.trim_start_matches('#')),
            },
            Action::NextUnread => self.go_to_unread(),
            Action::Leave(conv) => self.leave(conv),
            Action::Mute(conv) => self.mute(conv, Switch::On),
            Action::Unmute(conv) => self.mute(conv, Switch::Off),
            Action::LoadPushKey => self.load_push_key(),
            Action::SubscribePush(endpoint, p256dh, auth) => {
                self.subscribe_push(&endpoint, &p256dh, &auth);
            }
            Action::UnsubscribePush(endpoint) => self.unsubscribe_push(&endpoint),
            Action::MarkRead(id) => {
                self.mark_shown(id);
                self.load_newer(id);
            }
            Action::LoadOlder => self.load_older(),
            Action::LoadFirstUnread => self.load_first_unread(),
            Action::Retry(id) => self.resend(id),
            Action::Dismiss(id) => {
                let front = self.active.and_then(|front| self.conversations.get_mut(&front));
                if let Some(conversation) = front
                    && conversation.lines.get(id).is_some_and(|entry| entry.key.is_none())
                {
                    conversation.lines.remove(id);
                }
            }
            Action::StartEdit(id) => self.start_edit(id),
            Action::StartEditLast => {
                if let Some(id) = self.last_editable() {
                    self.start_edit(id);
                }
            }
            Action::StartReply(id) => self.start_reply(id),
            Action::CancelComposerMode => self.cancel_composer_mode(),
            Action::Edit(id, text) => _ = self.edit_entry(id, &text),
            Action::Reply(id, text) => _ = self.reply_to_entry(id, &text),
            Action::DeleteMessage(id) => self.delete_entry(id),
            Action::ToggleReaction(id, emoji) => self.react(id, &emoji, None),
            Action::OpenThread(id) => self.open_thread(id),
            Action::CloseThread => self.close_thread(self.active.unwrap_or_default()),
            Action::LoadOlderReplies => self.load_older_replies(),
            Action::ReplyInThread(text) => _ = self.send_reply(self.thread_reply(), &text),
            Action::SubmitInThread => self.submit_in_thread(),
            Action::Typing => self.announce_typing(),
            Action::OpenMessage(link) => self.open_message(&link),
            Action::Pin(id) => self.pin_entry(id),
            Action::ShowLink(id) => self.show_link(id),
            Action::JumpToLatest => self.jump_to_latest(self.active.unwrap_or_default()),
            Action::Search(query) => self.start_search(&query),
            Action::SearchMore => self.search_more(),
            Action::CloseSearch => self.search = None,
            Action::SetUtcOffset(minutes) => self.utc_offset_minutes = minutes,
            Action::CheckUpload(size) => self.check_upload(size),
            Action::SendFile(message) => self.send_prepared(&message),
            Action::ResumeUpload(link, file) => self.resume_upload(&link, &file),
            Action::ReportUpload(id, report) => self.report_upload(id, report),
            Action::RetryUpload(id) => self.retry_upload(id),
            Action::CancelUpload(id) => self.cancel_upload(id),
            Action::Quit => {
                self.send_marks();
                self.client.handle(self.now, Input::Command(Command::Detach));
            }
        }
    }

    /// Parses a text that was typed in the active conversation.
    fn parse(&self, text: &str) -> ParsedInput {
        match (grammar::parse(text), self.active.and_then(|id| self.conversations.get(&id))) {
            (ParsedInput::Topic(topic), Some(room)) => {
                ParsedInput::Topic(irc_compat::topic_of(&room.name, topic))
            }
            (input, _) => input,
        }
    }

    /// Executes a command that did not come from the composer.
    fn run(&mut self, command: ParsedInput) {
        if let Some(active) = self.active {
            let draft = self.draft().to_owned();
            self.execute(active, command, &draft);
        }
    }

    /// Sends the draft, or executes it as a command. A draft that cannot be sent stays in the
    /// composer.
    pub(crate) fn submit_draft(&mut self) {
        if self.submit_edit() {
            return;
        }
        let draft = self.draft().to_owned();
        let said = match self.parse(&draft) {
            // A second `/away` without a reason ends the away status, as on IRC and in Slack.
            ParsedInput::Away(Some(why)) if why.is_empty() && self.away.is_some() => {
                ParsedInput::Away(None)
            }
            // `#tea` alone opens a room from the list. Any other hashtag is a message.
            ParsedInput::Hashtag(name)
                if self.conversations.contains_key(&self.room_named(&name)) =>
            {
                ParsedInput::Room(name)
            }
            ParsedInput::Hashtag(_) => ParsedInput::Text(draft.trim().to_owned()),
            said => said,
        };
        let Some(front) = self.active else {
            // Until a server has responded there is no conversation to send it to, so it waits.
            if said == ParsedInput::Quit {
                self.act(Action::Quit);
            }
            return;
        };
        if self.awaits().is_some() && said != ParsedInput::Quit {
            return self.submit_ahead();
        }
        if let ParsedInput::Text(_) | ParsedInput::Marked(..) = said
            && let Some(why) = self.read_only_reason(front)
        {
            let text = format!("{why}. Your message was not sent and is saved as a draft.");
            return self.show_note(front, EntryKind::Error, text);
        }
        let message = match &said {
            ParsedInput::Text(text) => Some(text.clone()),
            ParsedInput::Marked(manner, text) => Some(format!("{}{text}", manner.mark())),
            _ => None,
        };
        if message.is_some_and(|text| self.submit_reply(front, &text)) {
            return;
        }
        if !matches!(said, ParsedInput::Invalid(_)) {
            self.set_draft(String::new());
        }
        self.execute(front, said, &draft);
    }

    fn execute(&mut self, front: ConversationId, said: ParsedInput, draft: &str) {
        if !matches!(said, ParsedInput::Account(AccountCommand::Password(_))) {
            // Any other input cancels a password change in progress.
            self.account_state.begun = Default::default();
        }
        let name = self.conversations.get(&front).map(|c| c.name.clone()).unwrap_or_default();
        let room = match front {
            ConversationId::Room(_) => Some(name),
            ConversationId::Person(_) => None,
        };
        // For commands that concern a room.
        let here = |asked: Option<String>| asked.or_else(|| room.clone());
        match said {
            ParsedInput::Nothing => {}
            ParsedInput::Text(text) => {
                if !self.send_message(front, &text) {
                    self.set_draft(draft.to_owned());
                }
            }
            ParsedInput::Marked(Manner::Notice, text)
                if let Some((nick, text)) = self.notice_to_user(&text) =>
            {
                self.look_up_user(&nick, Some(format!("{}{text}", Manner::Notice.mark())));
            }
            ParsedInput::Marked(Manner::Notice, text)
                if let Some((room, text)) = self.notice_to_room(&text) =>
            {
                self.send_to_room(&room, format!("{}{text}", Manner::Notice.mark()), draft);
            }
            ParsedInput::Marked(manner, text) => {
                if !self.send_message(front, &format!("{}{text}", manner.mark())) {
                    self.set_draft(draft.to_owned());
                }
            }
            ParsedInput::Room(name) | ParsedInput::Hashtag(name) => self.go_to_room(&name),
            ParsedInput::RoomWithKey(name, key) => {
                restrictions::join_with_key(self, front, name, key)
            }
            ParsedInput::Leave(None) => self.leave(front),
            ParsedInput::Leave(Some(name)) => self.leave(self.conversation_named(&name)),
            ParsedInput::Close => self.close(front),
            ParsedInput::Person(nick, text) => self.look_up_user(&nick, text),
            ParsedInput::In(room, text) => self.send_to_room(&room, text, draft),
            ParsedInput::Away(why) => {
                let text = if why.is_some() {
                    "You are marked as away. Type /back when you return."
                } else {
                    "You are no longer marked as away."
                };
                self.away.clone_from(&why);
                self.is_seen_away = false;
                self.request_feature(front, RequestPurpose::Done(text.into()), &SetAway { why });
            }
            ParsedInput::Nick(nick) => {
                self.request(front, RequestPurpose::Nick, Ask::Nick { nick })
            }
            ParsedInput::Who(name) => match here(name) {
                Some(room) => self.request(front, RequestPurpose::Who, Ask::Who { room }),
                None => self.show_needs_room(front),
            },
            ParsedInput::Rooms => self.request(front, RequestPurpose::Rooms, Ask::Rooms),
            ParsedInput::Status => self.request(front, RequestPurpose::Status, Ask::Status),
            // The help is laid out in columns, so show it preformatted.
            ParsedInput::Help(about) => {
                let text = match about.as_deref() {
                    None => help::text(&help::for_rank(self.rank_in_active())),
                    Some(about) => help::about(about),
                };
                self.show_note(front, EntryKind::Info, format!("```\n{text}\n```"));
            }
            ParsedInput::Moderation(order) => self.run_moderation(front, order),
            ParsedInput::Message(command) => self.run_message_command(front, command, draft),
            ParsedInput::Account(errand) => self.run_account_command(front, errand),
            ParsedInput::SwitchTo(name) => self.go_in_list(&name),
            ParsedInput::Clear => self.clear(front),
            ParsedInput::Admit(nick, room) => self.admit_to_room(front, &room, nick),
            ParsedInput::Register(name, Some(password)) => {
                let text = format!("You registered {name}. Use /login {name} on other devices.");
                let register = RegisterAccount { name, password, device: self.device.clone() };
                self.request_feature(front, RequestPurpose::Renewed(text), &register);
            }
            ParsedInput::Login(name, Some(password)) => {
                let login = Login { name, password, device: self.device.clone() };
                if let Err(failure) = self.log_in(login) {
                    self.show_note(front, EntryKind::Error, failure.to_string());
                }
            }
            ParsedInput::Register(_, None) | ParsedInput::Login(_, None) => {
                let text =
                    "Type your name, then your password. The password is hidden as you type.";
                self.show_note(front, EntryKind::Error, text.into());
            }
            ParsedInput::Quit => self.act(Action::Quit),
            ParsedInput::Invalid(why) => self.show_note(front, EntryKind::Error, why),
            ParsedInput::Mute(name, switch) => {
                self.mute(name.map_or(front, |name| self.conversation_named(&name)), switch);
            }
            ParsedInput::Ignore(None, _) => self.show_ignored(front),
            ParsedInput::Ignore(Some(nick), switch) => {
                let ask = Ask::Who { room: format!("@{nick}") };
                self.request(front, RequestPurpose::Ignore(switch), ask);
            }
            ParsedInput::Highlight(None, _) => self.show_highlights(front),
            ParsedInput::Highlight(Some(word), switch) => self.highlight(front, word, switch),
            ParsedInput::CreateRoom(name) => self.run_new_room(front, name),
            ParsedInput::Delete(name) => self.delete_room(&name),
            ParsedInput::Invitations(arguments) => self.run_invitations(front, &arguments),
            ParsedInput::ChatName(name) => self.run_chat_name(front, name),
            ParsedInput::Own(_)
            | ParsedInput::Accept(_)
            | ParsedInput::Link(_)
            | ParsedInput::ClusterLink(_)
            | ParsedInput::ClusterUsers
            | ParsedInput::ClusterRooms
            | ParsedInput::Suspend(..) => self.execute_for_cluster(front, said),
            ParsedInput::Topic(_)
            | ParsedInput::Kick(..)
            | ParsedInput::Role(..)
            | ParsedInput::Pins
            | ParsedInput::Pin(..)
            | ParsedInput::Rename(_) => match (front, room) {
                (ConversationId::Room(id), Some(room)) => {
                    self.execute_in_room(front, id, room, said)
                }
                _ => self.show_needs_room(front),
            },
        }
    }

    /// Executes a command about the active room.
    fn execute_in_room(
        &mut self,
        front: ConversationId,
        id: RoomId,
        room: String,
        said: ParsedInput,
    ) {
        match said {
            ParsedInput::Topic(text) => {
                let asked =
                    if text.is_none() { RequestPurpose::Topic } else { RequestPurpose::Nothing };
                self.request(front, asked, Ask::Topic { room, text });
            }
            ParsedInput::Kick(nick, reason) => {
                self.request(front, RequestPurpose::Nothing, Ask::Kick { room, nick, reason });
            }
            ParsedInput::Role(nick, rank) => {
                self.request(front, RequestPurpose::Nothing, Ask::Role { room, nick, rank })
            }
            ParsedInput::Rename(name) => self.rename_room(front, id, &name),
            ParsedInput::Pins => {
                self.request_feature(front, RequestPurpose::Pins, &ListPins { room: id })
            }
            ParsedInput::Pin(text, switch) => {
                let Some((author, line)) = self.find_message(front, text.as_deref(), switch) else {
                    let text = "No loaded message contains that text. Scroll up to it first.";
                    return self.show_note(front, EntryKind::Error, text.into());
                };
                let (place, text) = match switch {
                    Switch::On => (Place::Up, PINNED),
                    Switch::Off => (Place::Down, "Message unpinned."),
                };
                let pin = Pin { room: id, author, line, place };
                self.request_feature(front, RequestPurpose::Done(text.into()), &pin);
            }
            _ => {}
        }
    }

    pub(crate) fn show_needs_room(&mut self, front: ConversationId) {
        let text = "That command only works in a room. Open one first (Ctrl-K, or /join ROOM).";
        self.show_note(front, EntryKind::Error, text.into());
    }

    /// The latest message that contains these words, if any are given. Ignored users' messages are
    /// skipped, except for unpinning by their text, because `/pins` shows them.
    fn find_message(
        &self,
        conv: ConversationId,
        words: Option<&str>,
        switch: Switch,
    ) -> Option<(AccountId, Mid)> {
        let words = words.unwrap_or_default().to_lowercase();
        let lines = &self.conversations.get(&conv)?.lines;
        let has = |text: &str| text.to_lowercase().contains(&words);
        let is_said = |entry: &RawEntry| entry.mid.is_some() && entry.key.is_some();
        let is_named = switch == Switch::Off && !words.is_empty();
        let found = lines.newest_first().find(|entry| {
            is_said(entry)
                && has(&entry.labelled(&entry.text))
                && (is_named || self.is_wanted(entry))
        })?;
        Some((found.who.as_ref()?.0, found.mid?))
    }

    /// The conversation with this name. With `@`, it is the direct conversation with that user, if
    /// listed.
    pub(crate) fn conversation_named(&self, name: &str) -> ConversationId {
        let Some(nick) = name.strip_prefix('@') else { return self.room_named(name) };
        let is_his = |(conv, c): &(&ConversationId, &Conversation)| {
            matches!(conv, ConversationId::Person(_))
                && c.name.to_lowercase() == nick.to_lowercase()
        };
        let found = self.conversations.iter().find(is_his);
        found.map_or(ConversationId::Person(AccountId::new(0)), |(conv, _)| *conv)
    }
}
