//! Handles the user submitting the draft: asks for confirmation if that is needed, and then sends
//! it as a message, an edit or a reply, or executes it as a command.
//!
//! Input that is typed during a login, or while a conversation is being looked up, waits, and is
//! submitted from here afterwards.

use crate::commands::confirm::{is_confirmed, warning};
use crate::commands::grammar::{ParsedInput, password_at};
use crate::commands::messages::MessageCommand;
use crate::composer::type_ahead::TypeAhead;
use crate::conversations::composer_mode::Mode;
use crate::messages::actions::edit_message;
use crate::model::{Action, ConversationId, EntryKind};
use crate::prompts::Question;
use crate::requests::RequestPurpose;
use crate::thread_drafts::ThreadDraft;
use crate::tr;
use crate::view::View;
use chatty_protocol::features::profiles::{UpdateProfile, UserStatus};
use chatty_protocol::types::annotation::check_reaction;

impl View {
    /// Submits the draft, or asks for confirmation first.
    pub(super) fn submit(&mut self) {
        if let Some(active) = self.conversations.active_id()
            && let Some(warning) = self.warning_before_submit(active)
            && !self.is_submit_confirmed(active)
        {
            return self.ask_to_confirm(active, warning);
        }
        self.submit_draft();
    }

    /// The warning that the user must confirm before the draft is submitted, if there is one.
    fn warning_before_submit(&self, active: ConversationId) -> Option<String> {
        if self.composer.awaits().is_some()
            || matches!(self.composer.mode(&self.conversations), Some(Mode::Edit(_)))
        {
            return None;
        }

        warning(
            active,
            &self.composer,
            &self.messages,
            &self.preferences,
            &self.conversations,
            &self.session,
        )
        .or_else(|| self.room_mention_warning(active))
        .or_else(|| self.name_question(active))
    }

    /// Whether this submission confirms an earlier warning. It also records that the user has been
    /// asked about this draft.
    fn is_submit_confirmed(&mut self, active: ConversationId) -> bool {
        let was_asked = is_confirmed(
            active,
            &self.composer,
            &self.messages,
            &self.preferences,
            &mut self.conversations,
            &self.session,
        );
        was_asked && self.prompts.accepts_repetition()
    }

    /// Shows a warning as a prompt if the front end has prompts, and otherwise in the timeline.
    fn ask_to_confirm(&mut self, active: ConversationId, warning: String) {
        if self.prompts.is_wanted {
            self.prompts.question = Some(Question {
                text: warning,
                conv: active,
                is_in_thread: self.attention.is_in_thread,
            });
            return;
        }

        // The question appears at the end of the timeline, where sending would have jumped too.
        if !self.attention.is_in_thread && self.room_mention_warning(active).is_some() {
            self.navigation.jump_to_latest(active, &mut self.conversations, &mut self.session);
        }

        let question = tr!(
            "view-confirm-with-enter",
            "{warning} Press Enter again to confirm, or clear the text to cancel.",
            warning
        );
        self.show_note(active, EntryKind::Error, question);
    }

    /// The warning about a name after `@` that may mean several users, if the draft has one.
    fn name_question(&self, active: ConversationId) -> Option<String> {
        match self.parse(self.composer.draft(&self.conversations)) {
            ParsedInput::Text(text)
            | ParsedInput::Marked(_, text)
            | ParsedInput::Message(MessageCommand::Reply { text, .. }) => {
                self.prepare(active, &text).warning
            }
            _ => None,
        }
    }

    fn room_mention_warning(&self, active: ConversationId) -> Option<String> {
        let input = self.parse(self.composer.draft(&self.conversations));
        let warning = self.attention.rules.warning(active, input, &self.conversations);
        warning.filter(|_| self.session.has_activity())
    }

    /// Sends the draft, or executes it as a command. A draft that cannot be sent stays in the
    /// composer.
    pub(super) fn submit_draft(&mut self) {
        if self.submit_edit() {
            return;
        }

        let draft = self.composer.draft(&self.conversations).to_owned();
        let input = self.parse_submitted(&draft);

        let Some(active) = self.conversations.active_id() else {
            // Until a server has responded there is no conversation to send it to, so it waits.
            if input == ParsedInput::Quit {
                self.act(Action::Quit);
            }
            return;
        };
        if self.composer.awaits().is_some() && input != ParsedInput::Quit {
            return self.composer.submit_ahead();
        }

        if self.apps.submit(
            active,
            &draft,
            &mut self.composer,
            &mut self.conversations,
            &mut self.session,
        ) {
            return;
        }

        if let ParsedInput::Text(_) | ParsedInput::Marked(..) = input
            && let Some(reason) = self.conversations.read_only_reason(active)
        {
            let text = tr!(
                "view-read-only-draft",
                "{reason}. Your message was not sent and is saved as a draft.",
                reason
            );
            return self.show_note(active, EntryKind::Error, text);
        }

        let message = match &input {
            ParsedInput::Text(text) => Some(text.clone()),
            ParsedInput::Marked(manner, text) => Some(format!("{}{text}", manner.mark())),
            _ => None,
        };
        if let Some(text) = message
            && self.submit_reply(active, &text)
        {
            return;
        }

        if !matches!(input, ParsedInput::Invalid(_)) {
            self.composer.set_draft(String::new(), &mut self.conversations, &self.session);
        }
        match draft.trim().split_once(char::is_whitespace) {
            Some((_, text)) if input == ParsedInput::Status => self.set_status(active, text.trim()),
            _ => self.execute(active, input, &draft),
        }
    }

    /// Parses a draft, and resolves the input whose meaning depends on the view's state.
    fn parse_submitted(&self, draft: &str) -> ParsedInput {
        match self.parse(draft) {
            // A second `/away` without a reason ends the away status, as on IRC and in Slack.
            ParsedInput::Away(Some(reason)) if reason.is_empty() && self.account.is_away() => {
                ParsedInput::Away(None)
            }
            // `#tea` alone opens a room from the list. Any other hashtag is a message.
            ParsedInput::Hashtag(name)
                if self.conversations.contains_key(&self.conversations.room_named(&name)) =>
            {
                ParsedInput::Room(name)
            }
            ParsedInput::Hashtag(_) => ParsedInput::Text(draft.trim().to_owned()),
            ParsedInput::Invalid(_) if draft.split_whitespace().next() == Some("/remind") => {
                ParsedInput::Invalid(tr!(
                    "view-remind-hint",
                    "To set a reminder, open a message's menu in the web app and choose Remind me. You can also schedule a message to yourself."
                ))
            }
            input => input,
        }
    }

    /// Executes `/status` with a text, which may start with an emoji.
    fn set_status(&mut self, conv: ConversationId, typed: &str) {
        let line = typed.split_whitespace().collect::<Vec<_>>().join(" ");
        let typed = crate::emoji::replace_shortcodes(if line == "clear" { "" } else { &line });
        let (first, rest) = typed.split_once(' ').unwrap_or((&typed, ""));
        let is_emoji = !first.starts_with(':') && check_reaction(first).is_ok();
        let (emoji, text) = if is_emoji { (first, rest) } else { ("", typed.as_str()) };
        let mut update = UpdateProfile::default();
        update.status = Some(UserStatus::new(emoji.to_owned(), text.to_owned(), None));

        let done = if typed.is_empty() {
            tr!("view-status-cleared", "Your status is cleared.")
        } else {
            tr!("view-status-set", "Your status is set. /status clear removes it.")
        };
        self.session.request_feature(conv, RequestPurpose::Done(done), &update);
    }

    /// Saves the draft if it is an edit, and returns whether it is. An edit that can't be saved
    /// stays in the composer.
    fn submit_edit(&mut self) -> bool {
        let Some(conv) = self.conversations.active_id() else { return false };
        let Some(Mode::Edit(editing)) = self.composer.mode(&self.conversations) else {
            return false;
        };

        let entry = editing.entry;
        let message = editing.message;
        let text = self.composer.draft(&self.conversations).to_owned();
        if password_at(&text).is_some() {
            let reason = tr!(
                "view-edit-looks-like-password",
                "Not saved, because that looks like a password. Cancel the edit to use a command."
            );
            self.show_note(conv, EntryKind::Error, reason);
            return true;
        }

        let text = self.prepare_and_warn(conv, &text);
        let is_saved = match message {
            Some(message) => {
                edit_message(conv, message, &text, &mut self.conversations, &mut self.session)
            }
            None => self.edit_unsent(entry, &text),
        };
        if is_saved {
            self.conversations.cancel_composer_mode();
        }
        true
    }

    /// Sends a text as a reply if the draft is one, and returns whether it is. A reply that can't
    /// be sent stays in the composer.
    fn submit_reply(&mut self, conv: ConversationId, text: &str) -> bool {
        let Some(&Mode::Reply(reply)) = self.composer.mode(&self.conversations) else {
            return false;
        };
        if self.send(conv, text, Some(reply)) {
            self.conversations.cancel_composer_mode();
            self.composer.set_draft(String::new(), &mut self.conversations, &self.session);
        }
        true
    }

    /// Submits the draft, as a reply to the open thread's root if it is an ordinary message.
    pub(super) fn submit_in_thread(&mut self) {
        let Some((conv, reply)) = self.conversations.thread_reply() else {
            return self.submit();
        };
        if self.composer.awaits().is_some() || self.composer.mode(&self.conversations).is_some() {
            return self.submit();
        }

        if let Some(conversation) = self.conversations.get_mut(&conv) {
            conversation.composer_mode = Some(Mode::Reply(reply));
        }

        self.submit();

        // The reply mode was only for this submission.
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        match &mut conversation.composer_mode {
            // The draft was `/edit`.
            Some(Mode::Edit(editing)) => editing.reply = None,
            mode => _ = mode.take_if(|mode| *mode == Mode::Reply(reply)),
        }
    }

    /// Performs an action while the open thread's draft takes the place of the conversation's, so
    /// that both composers treat commands, passwords and confirmations alike.
    pub(super) fn act_in_thread(&mut self, action: Action) {
        let Some((conv, to_root)) = self.conversations.thread_reply() else { return };
        let notes_after = (action == Action::Submit).then(|| self.conversations.next_entry_id());
        let Some(active) = self.conversations.get_mut(&conv) else { return };
        if let Some(thread) = &mut active.thread {
            thread.notes_after = notes_after.or(thread.notes_after);
        }

        // Swap the thread's draft in.
        let own = active.thread_drafts.get(to_root.root).cloned().unwrap_or_default();
        let draft = std::mem::replace(&mut active.draft, own.text);
        let mode = active.composer_mode.replace(Mode::Reply(own.reply.unwrap_or(to_root)));
        let is_confirming = std::mem::replace(&mut active.is_confirming, own.is_confirming);

        self.act(action);

        // Store what is left of the thread's draft, and restore the conversation's.
        let Some(active) = self.conversations.get_mut(&conv) else { return };
        let own = ThreadDraft {
            text: active.lasting_draft().to_owned(),
            reply: active.lasting_reply().filter(|reply| *reply != to_root),
            is_confirming: active.is_confirming,
        };
        active.thread_drafts.set(to_root.root, own);
        active.draft = draft;
        active.is_confirming = is_confirming;
        // An edit always uses the conversation's draft, also after `/edit` in a thread.
        if let Some(Mode::Edit(editing)) = std::mem::replace(&mut active.composer_mode, mode) {
            self.act(Action::StartEdit(editing.entry));
        }
    }

    /// Sends the input typed during a login, if the account turned out to be unchanged.
    pub(super) fn resume_after_login(&mut self) {
        let Some(ahead) = self.composer.take_after_login() else {
            return;
        };
        match self.conversations.active_id() {
            Some(active) => self.complete_lookup(active, ahead),
            None => self.composer.not_found(ahead, &mut self.conversations, &self.session),
        }
    }

    /// Switches to the conversation that was looked up, and sends the input typed ahead.
    pub(super) fn complete_lookup(&mut self, conv: ConversationId, ahead: TypeAhead) {
        self.activate(conv);
        if self.conversations.active_id() != Some(conv) {
            return self.composer.not_found(ahead, &mut self.conversations, &self.session);
        }

        // What was typed ahead is neither an edit nor a reply, so leave those modes first.
        let has_input = !ahead.entered.is_empty() || !ahead.draft.is_empty();
        while has_input && self.composer.mode(&self.conversations).is_some() {
            self.conversations.cancel_composer_mode();
        }

        for line in ahead.entered {
            self.submit_typed_ahead(line);
        }
        self.composer.add_to_draft(ahead.draft, &mut self.conversations, &self.session);
    }

    /// Submits one line that was typed ahead. The line may switch to another conversation, but the
    /// existing draft stays with the current one.
    fn submit_typed_ahead(&mut self, line: String) {
        let here = self.conversations.active_id().filter(|_| self.composer.awaits().is_none());
        let conversation = here.and_then(|here| self.conversations.get_mut(&here));
        let existing = conversation.map(|conversation| std::mem::take(&mut conversation.draft));

        self.composer.set_draft(line, &mut self.conversations, &self.session);
        self.submit();

        if let Some(conversation) = here.and_then(|here| self.conversations.get_mut(&here)) {
            let unsent = std::mem::replace(&mut conversation.draft, existing.unwrap_or_default());
            self.composer.add_to_draft(unsent, &mut self.conversations, &self.session);
        }
    }
}
