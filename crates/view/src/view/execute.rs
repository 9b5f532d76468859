//! Executes the user's actions and commands.

mod attention;
mod irc_compat;
mod messages;

use chatty_protocol::client::{ClientRequest, Command, Input};
use chatty_protocol::features::account::settings::Switch;
use chatty_protocol::features::members::authors::FindAuthors;
use chatty_protocol::features::timeline::pins::{ListPins, Pin, Place};
use chatty_protocol::id::RoomId;
use chatty_protocol::types::content::Kind;
use chatty_protocol::types::message_style::Manner;
use chatty_protocol::types::summary::Title;

use crate::account::invitations::run_invitations;
use crate::commands::grammar::{self, ParsedInput};
use crate::commands::moderation::run_moderation;
use crate::commands::rooms::{rename_room, run_new_room};
use crate::commands::{help, restrictions, typed};
use crate::conversations::send_options::SendOptions;
use crate::messages::actions::{delete_entry, pin_entry, pinned_text, react, show_link};
use crate::messages::thread::load_older_replies;
use crate::requests::account::AccountCommand;
use crate::{quotations, tr};

use crate::commands::preferences::highlight;
use crate::model::{
    Action, ConversationId, EntryKind, LinkAction, PollAction, Request, group_title,
};
use crate::reading::send_marks;
use crate::requests::RequestPurpose;
use crate::view::View;

impl View {
    pub(super) fn act(&mut self, action: Action) {
        let is_in_thread = match action {
            Action::InThread(_) | Action::ReplyInThread(_) | Action::SubmitInThread => {
                self.conversations.thread_reply().is_some()
            }
            _ => self.attention.is_in_thread,
        };
        let outer = std::mem::replace(&mut self.attention.is_in_thread, is_in_thread);
        self.perform(action);
        self.attention.is_in_thread = outer;
    }

    fn perform(&mut self, action: Action) {
        match action {
            Action::Attention(action) => self.act_on_attention(action),
            Action::Prompt(action) => self.act_on_prompt(action),
            Action::Rooms(action) => self.act_on_rooms(action),
            Action::People(action) => self.people.act(action, &mut self.session),
            Action::SetDraft(text) => {
                if text != self.composer.draft(&self.conversations) {
                    self.stay_for_typing();
                }

                if text.starts_with('/')
                    && !self.composer.draft(&self.conversations).starts_with('/')
                {
                    self.apps.load(&mut self.session);
                }

                self.typists.on_draft_typed(
                    &text,
                    &self.composer,
                    &self.conversations,
                    &mut self.session,
                );
                self.composer.set_draft(text, &mut self.conversations, &self.session);
            }
            Action::Submit => self.submit(),
            Action::SubmitConfirmed => self.submit_draft(),
            Action::RunCommand(text) => self.run(self.parse(&text)),
            Action::Request(Request::OpenGroup(nicks))
                if let Some(conv) = self.rooms.group_with(&nicks, &self.conversations) =>
            {
                self.go_to(conv)
            }
            Action::Request(request) => {
                self.run(typed::command(request).unwrap_or_else(ParsedInput::Invalid))
            }
            Action::Account(account_action) => self.account.run_action(
                account_action,
                &mut self.composer,
                &mut self.conversations,
                &mut self.session,
            ),
            Action::Open(conv) => self.go_to(conv),
            Action::OpenByName(name) => match name.strip_prefix('@') {
                Some(nick) => self.composer.look_up_user(
                    nick,
                    None,
                    &mut self.conversations,
                    &mut self.session,
                ),
                None => self.go_to_room(name.trim_start_matches('#')),
            },
            Action::NextUnread => self.go_to_unread(),
            Action::Leave(conv) => self.leave(conv),
            Action::Mute(conv) => {
                self.preferences.mute(conv, Switch::On, &mut self.conversations, &mut self.session)
            }
            Action::Unmute(conv) => {
                self.preferences.mute(conv, Switch::Off, &mut self.conversations, &mut self.session)
            }
            Action::TestPush => self.push.send_test(&mut self.session),
            Action::Apps(action) => {
                self.apps.act(action, &mut self.conversations, &mut self.session)
            }
            Action::Plans(action) => self.act_on_plans(action),
            Action::Poll(PollAction::Create(question, options, is_multiple)) => {
                self.send_poll(&question, &options, is_multiple)
            }
            Action::Poll(action) => {
                crate::polls::act(action, &mut self.conversations, &mut self.session)
            }
            Action::Reports(action) => self.reports.act(action, &mut self.session),
            Action::Link(LinkAction::Load(link)) => quotations::load(&link, &mut self.session),
            Action::Link(LinkAction::Forward(conv, comment, url)) => {
                self.forward(conv, &comment, &url)
            }
            Action::Link(LinkAction::RemovePreview(id)) => {
                quotations::remove_preview(id, &self.conversations, &mut self.session)
            }
            Action::Paging(action) => {
                self.paging.act(action, &self.conversations, &mut self.session)
            }
            Action::UserGroups(action) => self.act_on_user_groups(action),
            Action::Call(action) => {
                if let Some((conv, text)) =
                    self.calls.announcement(&action, &self.conversations, &self.session)
                {
                    self.send_part(
                        conv,
                        &text,
                        SendOptions { kind: Kind::Call, ..SendOptions::default() },
                        None,
                    );
                }
                self.calls.act(action, &mut self.session);
            }
            Action::SetCovered(is_covered) => self.reading.is_covered = is_covered,
            Action::LoadPushKey => self.push.load_key(),
            Action::SubscribePush(endpoint, p256dh, auth) => {
                self.push.subscribe(&endpoint, &p256dh, &auth);
            }
            Action::UnsubscribePush(endpoint) => {
                self.push.unsubscribe(&endpoint, &mut self.session)
            }
            Action::MarkRead(id) => {
                self.reading.mark_shown(
                    id,
                    &self.navigation,
                    &self.preferences,
                    &mut self.conversations,
                    &self.session,
                );
                self.conversations.load_newer(
                    id,
                    &mut self.navigation,
                    &self.preferences,
                    &mut self.session,
                );
            }
            Action::LoadOlder => self.conversations.load_older(&mut self.session),
            Action::LoadFirstUnread if self.session.has_activity() => {
                self.navigation.go_to_divider()
            }
            Action::LoadFirstUnread => self.reading.load_first_unread(
                &self.preferences,
                &mut self.conversations,
                &mut self.session,
            ),
            Action::Retry(id) => self.resend(id),
            Action::Dismiss(id) => {
                let active = self.conversations.active_mut();
                if let Some(conversation) = active
                    && conversation.timeline.get(id).is_some_and(|entry| entry.key.is_none())
                {
                    conversation.timeline.remove(id);
                    self.composer.save_later(&self.session);
                }
            }
            Action::DeleteMessage(id) if self.unsent(id).is_some() => self.withdraw_unsent(id),
            Action::StartEdit(id) => self.start_edit(id),
            Action::StartEditLast => {
                if let Some(id) = self.last_editable() {
                    self.start_edit(id);
                }
            }
            Action::StartReply(id) => {
                self.conversations.start_reply(id);
                self.composer.save_later(&self.session);
            }
            Action::CancelComposerMode => {
                self.conversations.cancel_composer_mode();
                self.composer.save_later(&self.session);
            }
            Action::Edit(id, text) => _ = self.edit(id, &text),
            Action::Reply(id, text) => _ = self.reply_to_entry(id, &text),
            Action::DeleteMessage(id) => {
                delete_entry(id, &mut self.conversations, &mut self.session)
            }
            Action::ToggleReaction(id, emoji) => {
                react(id, &emoji, None, &mut self.conversations, &mut self.session)
            }
            Action::OpenThread(id) => {
                self.messages.open_thread(id, &mut self.conversations, &mut self.session)
            }
            Action::CloseThread => self.messages.close_thread(
                self.conversations.active_id().unwrap_or_default(),
                &mut self.conversations,
            ),
            Action::LoadOlderReplies => {
                load_older_replies(&mut self.conversations, &mut self.session)
            }
            Action::ReplyInThread(text) => {
                _ = self.send_reply(self.conversations.thread_reply(), &text)
            }
            Action::SubmitInThread => self.submit_in_thread(),
            Action::InThread(action) => self.act_in_thread(*action),
            Action::Typing => {
                self.typists.announce(&self.composer, &self.conversations, &mut self.session)
            }
            Action::OpenMessage(link) => {
                self.navigation.open_message(&link, &mut self.conversations, &self.session)
            }
            Action::Pin(id) => pin_entry(id, &self.conversations, &mut self.session),
            Action::ShowLink(id) => show_link(id, &mut self.conversations, &self.session),
            Action::JumpToLatest => self.navigation.jump_to_latest(
                self.conversations.active_id().unwrap_or_default(),
                &mut self.conversations,
                &mut self.session,
            ),
            Action::Search(query) => {
                self.search.start(&query, &self.conversations, &mut self.session)
            }
            Action::SearchMore => self.search.load_more(&mut self.session),
            Action::CloseSearch => self.search.close(),
            Action::SetUtcOffset(minutes) => self.search.set_utc_offset(minutes),
            Action::CheckUpload(size) => {
                self.files.check_upload(size, &self.conversations, &mut self.session)
            }
            Action::SendFile(message) => self.send_prepared(&message),
            Action::ResumeUpload(link, file) => {
                self.files.resume_upload(&link, &file, &mut self.conversations, &self.session)
            }
            Action::ReportUpload(id, report) => {
                self.files.report_upload(id, report, &mut self.conversations, &self.session)
            }
            Action::RetryUpload(id) => {
                if let Some(entry) = self.files.retry_upload(id) {
                    self.resend(entry);
                }
            }
            Action::CancelUpload(id) => self.files.cancel_upload(id, &mut self.conversations),
            Action::Quit => {
                send_marks(&mut self.conversations, &mut self.session);
                self.attention.items.flags.flush(&mut self.session);
                self.session.handle(Input::Command(Command::Detach));
            }
        }
    }

    /// Parses a text that was typed in the active conversation.
    pub(super) fn parse(&self, text: &str) -> ParsedInput {
        if let Some(name) =
            text.trim().strip_prefix("/join ").and_then(|title| self.name_behind_title(title))
        {
            return ParsedInput::Room(name);
        }
        match (grammar::parse(text), self.conversations.active()) {
            (ParsedInput::Topic(topic), Some(room)) => {
                ParsedInput::Topic(irc_compat::topic_of(&room.name, topic))
            }
            (input, _) => input,
        }
    }

    /// The generated name of the conversation that is shown under its members' names.
    fn name_behind_title(&self, typed: &str) -> Option<String> {
        let typed = typed.trim().trim_start_matches('#').to_lowercase();
        // No room's name has a space.
        let has_title = |conv| {
            typed.contains(' ')
                && self.rooms.group(conv, &self.session).is_some_and(|others| {
                    let without_labels =
                        Title::Group(others.iter().map(|other| other.nick.clone()).collect())
                            .text();
                    [group_title(&others), without_labels.into()]
                        .iter()
                        .any(|title| title.to_lowercase() == typed)
                })
        };

        self.conversations
            .iter()
            .find(|(conv, _)| has_title(**conv))
            .map(|(_, conversation)| conversation.name.clone())
    }

    /// Executes a command that did not come from the composer.
    fn run(&mut self, command: ParsedInput) {
        if let Some(active) = self.conversations.active_id() {
            let draft = self.composer.draft(&self.conversations).to_owned();
            self.execute(active, command, &draft);
        }
    }

    pub(super) fn execute(&mut self, active: ConversationId, input: ParsedInput, draft: &str) {
        self.account.login_step.on_input(&input);
        if !matches!(input, ParsedInput::Account(AccountCommand::Password(_))) {
            // Any other input cancels a password change in progress.
            self.account.cancel_password_change();
        }

        let name = self.conversations.get(&active).map(|c| c.name.clone()).unwrap_or_default();
        let room = match active {
            ConversationId::Room(_) => Some(name),
            ConversationId::Person(_) => None,
        };

        // For commands that concern a room.
        let here = |purpose: Option<String>| purpose.or_else(|| room.clone());
        match input {
            ParsedInput::Nothing => {}
            ParsedInput::Text(text) => {
                if !self.send_message(active, &text) {
                    self.composer.set_draft(
                        draft.to_owned(),
                        &mut self.conversations,
                        &self.session,
                    );
                }
            }
            ParsedInput::Marked(Manner::Notice, text)
                if let Some((nick, text)) = self.notice_to_user(&text) =>
            {
                self.composer.look_up_user(
                    &nick,
                    Some(format!("{}{text}", Manner::Notice.mark())),
                    &mut self.conversations,
                    &mut self.session,
                );
            }
            ParsedInput::Marked(Manner::Notice, text)
                if let Some((room, text)) = self.notice_to_room(&text) =>
            {
                self.send_to_room(&room, format!("{}{text}", Manner::Notice.mark()), draft);
            }
            ParsedInput::Marked(manner, text) => {
                if !self.send_message(active, &format!("{}{text}", manner.mark())) {
                    self.composer.set_draft(
                        draft.to_owned(),
                        &mut self.conversations,
                        &self.session,
                    );
                }
            }
            ParsedInput::Room(name) | ParsedInput::Hashtag(name) => self.go_to_room(&name),
            ParsedInput::RoomWithKey(name, key) => restrictions::join_with_key(
                active,
                name,
                key,
                &mut self.composer,
                &mut self.conversations,
                &mut self.session,
            ),
            ParsedInput::Leave(None) => self.leave(active),
            ParsedInput::Leave(Some(name)) => self.leave(self.conversations.named(&name)),
            ParsedInput::Close => self.close(active),
            ParsedInput::Person(nick, text) => {
                self.composer.look_up_user(&nick, text, &mut self.conversations, &mut self.session)
            }
            ParsedInput::In(room, text) => self.send_to_room(&room, text, draft),
            ParsedInput::Away(reason) => self.account.set_away(active, reason, &mut self.session),
            ParsedInput::Nick(nick) => {
                self.session.request(active, RequestPurpose::Nick, ClientRequest::Nick { nick })
            }
            ParsedInput::Who(name) => match here(name) {
                Some(room) => {
                    self.session.request(active, RequestPurpose::Who, ClientRequest::Who { room })
                }
                None => self.conversations.show_needs_room(active, &self.session),
            },
            ParsedInput::Rooms => {
                self.session.request(active, RequestPurpose::Rooms, ClientRequest::Rooms)
            }
            ParsedInput::Status => {
                self.session.request(active, RequestPurpose::Status, ClientRequest::Status)
            }
            // The help is laid out in columns, so show it preformatted.
            ParsedInput::Help(about) => {
                let text = match about.as_deref() {
                    None => help::text(&help::for_rank(self.conversations.rank_in_active())),
                    Some(about) => help::about(about),
                };
                self.show_note(active, EntryKind::Info, format!("```\n{text}\n```"));
            }
            ParsedInput::Moderation(moderation) => run_moderation(
                active,
                moderation,
                &mut self.composer,
                &mut self.conversations,
                &mut self.session,
            ),
            ParsedInput::Message(command) => self.run_message_command(active, command, draft),
            ParsedInput::Attention(command) => self.run_attention_command(active, command, draft),
            ParsedInput::Account(request) => self.account.run_command(
                active,
                request,
                &mut self.composer,
                &mut self.conversations,
                &mut self.session,
            ),
            ParsedInput::SwitchTo(name) => self.go_in_list(&name),
            ParsedInput::Clear => self.conversations.clear_notes(active),
            ParsedInput::Admit(nick, room) => self.admit_to_room(active, &room, nick),
            ParsedInput::Register(name, Some(password)) => {
                self.account.run_register(active, name, password, &mut self.session)
            }
            ParsedInput::Login(name, Some(password)) => self.account.run_login(
                active,
                name,
                password,
                &mut self.composer,
                &mut self.conversations,
                &mut self.session,
            ),
            ParsedInput::Register(_, None) | ParsedInput::Login(_, None) => {
                let text = tr!(
                    "view-enter-name-and-password",
                    "Type your name, then your password. The password is hidden as you type."
                );
                self.show_note(active, EntryKind::Error, text);
            }
            ParsedInput::Quit => self.act(Action::Quit),
            ParsedInput::Invalid(reason) => self.show_note(active, EntryKind::Error, reason),
            ParsedInput::Mute(name, switch) => {
                self.preferences.mute(
                    name.map_or(active, |name| self.conversations.named(&name)),
                    switch,
                    &mut self.conversations,
                    &mut self.session,
                );
            }
            ParsedInput::Ignore(None, _) => {
                self.preferences.show_ignored(active, &mut self.conversations, &mut self.session)
            }
            ParsedInput::Ignore(Some(nick), switch) => {
                self.session.request_feature(
                    active,
                    RequestPurpose::Ignore(switch),
                    &FindAuthors::all(&nick),
                );
            }
            ParsedInput::Highlight(None, _) => {
                self.preferences.show_highlights(active, &mut self.conversations, &self.session)
            }
            ParsedInput::Highlight(Some(word), switch) => {
                highlight(active, word, switch, &mut self.session)
            }
            ParsedInput::CreateRoom(name) => run_new_room(
                active,
                name,
                &mut self.composer,
                &mut self.conversations,
                &mut self.session,
            ),
            ParsedInput::Delete(name) => {
                self.account.delete_room(&name, &self.conversations, &mut self.session)
            }
            ParsedInput::Invitations(arguments) => {
                run_invitations(active, &arguments, &mut self.conversations, &mut self.session)
            }
            ParsedInput::ChatName(name) => {
                self.account.run_chat_name(active, name, &mut self.conversations, &mut self.session)
            }
            ParsedInput::Own(_)
            | ParsedInput::Accept(_)
            | ParsedInput::Link(_)
            | ParsedInput::ClusterLink(_)
            | ParsedInput::ClusterUsers
            | ParsedInput::ClusterRooms
            | ParsedInput::Suspend(..) => self.account.execute_for_cluster(
                active,
                input,
                &mut self.conversations,
                &mut self.session,
            ),
            ParsedInput::Topic(_)
            | ParsedInput::Kick(..)
            | ParsedInput::Role(..)
            | ParsedInput::Pins
            | ParsedInput::Pin(..)
            | ParsedInput::Rename(_) => match (active, room) {
                (ConversationId::Room(id), Some(room)) => {
                    self.execute_in_room(active, id, room, input)
                }
                _ => self.conversations.show_needs_room(active, &self.session),
            },
        }
    }

    /// Executes a command about the active room.
    fn execute_in_room(
        &mut self,
        active: ConversationId,
        id: RoomId,
        room: String,
        input: ParsedInput,
    ) {
        match input {
            ParsedInput::Topic(text) => {
                let purpose =
                    if text.is_none() { RequestPurpose::Topic } else { RequestPurpose::Nothing };
                self.session.request(active, purpose, ClientRequest::Topic { room, text });
            }
            ParsedInput::Kick(nick, reason) => {
                self.session.request(
                    active,
                    RequestPurpose::Nothing,
                    ClientRequest::Kick { room, nick, reason },
                );
            }
            ParsedInput::Role(nick, rank) => self.session.request(
                active,
                RequestPurpose::Nothing,
                ClientRequest::Role { room, nick, rank },
            ),
            ParsedInput::Rename(name) => rename_room(active, id, &name, &mut self.session),
            ParsedInput::Pins => {
                self.session.request_feature(active, RequestPurpose::Pins, &ListPins { room: id })
            }
            ParsedInput::Pin(text, switch) => {
                let Some((author, mid)) = self.conversations.find_message(
                    active,
                    text.as_deref(),
                    switch,
                    &self.preferences,
                ) else {
                    let text = tr!(
                        "view-pin-no-match",
                        "No loaded message contains that text. Scroll up to it first."
                    );
                    return self.show_note(active, EntryKind::Error, text);
                };

                let (position, text) = match switch {
                    Switch::On => (Place::Up, pinned_text()),
                    Switch::Off => (Place::Down, tr!("view-unpinned", "Message unpinned.")),
                };
                let pin = Pin { room: id, author, line: mid, place: position };
                self.session.request_feature(active, RequestPurpose::Done(text), &pin);
            }
            _ => {}
        }
    }
}
