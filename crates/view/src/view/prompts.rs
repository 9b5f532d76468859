//! Decides what happens to an action while there is no server, by the
//! [table of actions](crate::offline::table), and turns failures into prompts.
//!
//! A prompt is a failure or a question that the front end shows outside the timeline. The user can
//! dismiss it, and often retry or confirm the action.

use std::time::Duration;

use chatty_protocol::client::{Failure, Ticket};
use chatty_protocol::session::Code;

use super::View;
use crate::model::{Action, CallAction, ConversationId, EntryKind, PromptAction};
use crate::offline::table::{Offline, Subject};
use crate::prompts::{Attempt, command_failure, offline_text};
use crate::requests::is_temporary;
use crate::tr;
use crate::translation::translate;

/// For this long, a view that has just started counts as connecting rather than as offline.
const START_GRACE: Duration = Duration::from_secs(2);

impl View {
    /// Performs an action of the user's, unless it needs a server and there is none.
    pub(super) fn attempt(&mut self, action: Action) {
        let rule = action.row().offline;
        if !self.prompts.is_wanted
            || matches!(rule, Offline::Local | Offline::Waits | Offline::Queued)
        {
            return self.act(action);
        }

        let is_offline = self.session.is_offline()
            && (self.session.was_attached() || self.session.outage() >= START_GRACE);
        let attempt = Attempt { action: action.clone(), conv: self.conversations.active_id() };
        let first = self.session.next_ticket();
        self.prompts.forget(&attempt);

        match rule {
            _ if only_hides_conversation(&action) => self.act(action),
            Offline::Disabled(subject) if is_offline => {
                let retry = (subject != Subject::Schedule).then(|| attempt.clone());
                self.prompts.fail(subject.failure(), offline_text(), retry);
            }
            Offline::Disabled(subject) => {
                if let Some(reason) = self.catch_errors(|view| view.act(action)) {
                    self.prompts.fail(subject.failure(), reason, None);
                }
            }
            _ if is_offline => self.act_without_requests(action),
            _ => self.act(action),
        }

        for ticket in self.session.single_attempts_from(first) {
            self.prompts.track(ticket, attempt.clone());
        }
    }

    /// Performs an action while offline. Its requests are withheld, and then fail as if a server
    /// had refused them, so that its form or its command shows the reason.
    fn act_without_requests(&mut self, action: Action) {
        let first = self.session.next_ticket();
        let conv = self.conversations.active_id().unwrap_or_default();
        let typed = self
            .conversations
            .active()
            .map(|active| (active.draft.clone(), active.thread_drafts.clone()));
        self.session.withholds_requests = true;
        self.act(action);
        self.session.withholds_requests = false;

        let refused = self.session.single_attempts_from(first);
        let failure = Failure::Refused(Code::Busy, offline_text());
        let errors = self.catch_errors(|view| {
            for ticket in &refused {
                view.on_failed(*ticket, &failure);
            }
        });
        if errors.is_some() {
            self.prompts.fail(command_failure(), offline_text(), None);
        }

        // A command that failed stays in the composer.
        if !refused.is_empty()
            && let Some((draft, thread_drafts)) = typed
            && let Some(conversation) = self.conversations.get_mut(&conv)
        {
            conversation.draft = draft;
            conversation.thread_drafts = thread_drafts;
        }
    }

    /// Handles a failed request, and shows a prompt if the action behind it calls for one.
    pub(super) fn on_attempt_failed(&mut self, ticket: Ticket, failure: &Failure) {
        let Some(attempt) =
            self.prompts.take_attempt(ticket).filter(|_| *failure != Failure::Ended)
        else {
            return self.on_failed(ticket, failure);
        };

        if let Offline::Disabled(subject) = attempt.action.row().offline {
            let shown = self.catch_errors(|view| view.on_failed(ticket, failure));
            let may_succeed = is_temporary(failure) || !failure.is_certain();
            // A message that was not scheduled is back in the composer, where the user may have
            // written more.
            let retry = (may_succeed && subject != Subject::Schedule).then_some(attempt);
            if let Some(reason) = shown.or_else(|| may_succeed.then(|| translate(failure))) {
                self.prompts.fail(subject.failure(), reason, retry);
            }
            return;
        }

        self.on_failed(ticket, failure);
        // By now the user may have closed the form, or left the conversation.
        if *failure == Failure::TimedOut {
            self.prompts.fail(Subject::Change.failure(), translate(failure), None);
        }
    }

    /// Cancels the links that are still being opened. Otherwise the rest of a sentence would go to
    /// another conversation.
    pub(super) fn stay_for_typing(&mut self) {
        if !self.prompts.is_wanted {
            return;
        }

        let message = self.navigation.cancel_switch().map(Action::OpenMessage);
        let call = self.calls.cancel_link().map(|room| CallAction::Open(room.to_string()));
        if let Some(action) = message.or(call.map(Action::Call)) {
            let reason =
                tr!("failed-while-typing", "The link was not opened, because you started typing.");
            self.prompts.fail(String::new(), reason, Some(Attempt { action, conv: None }));
            self.changed = true;
        }
    }

    /// Shows an error that names its action, wherever the user is.
    pub(super) fn report_failure(&mut self, text: String) {
        if self.prompts.is_wanted && self.conversations.diverted_errors.is_none() {
            self.prompts.fail(String::new(), text, None);
        } else {
            self.show_in_active(EntryKind::Error, text);
        }
    }

    /// Runs `work`, and returns the errors that it would otherwise have put in a timeline.
    fn catch_errors(&mut self, work: impl FnOnce(&mut Self)) -> Option<String> {
        self.conversations.diverted_errors = Some(Vec::new());
        work(self);

        let errors = self.conversations.diverted_errors.take()?;
        if errors.is_empty() { None } else { Some(errors.join(" ")) }
    }

    pub(super) fn act_on_prompt(&mut self, action: PromptAction) {
        let active = self.conversations.active_id();
        match action {
            PromptAction::Confirm => {
                let Some(question) = self.prompts.question.take() else { return };
                if Some(question.conv) != active {
                    return;
                }

                let submit = if question.is_in_thread {
                    Action::InThread(Box::new(Action::Submit))
                } else {
                    Action::Submit
                };
                self.prompts.is_confirming = true;
                self.attempt(submit);
                self.prompts.is_confirming = false;
            }
            PromptAction::Cancel => self.prompts.question = None,
            PromptAction::Dismiss(id) => _ = self.prompts.dismiss(id),
            PromptAction::Retry(id) => {
                let Some(Attempt { action, conv }) = self.prompts.dismiss(id) else { return };
                if let Some(conv) = conv.filter(|conv| Some(*conv) != active) {
                    self.go_to(conv);
                }

                // Many actions apply to the active conversation, so another must not take its
                // place.
                if conv.is_none() || self.conversations.active_id() == conv {
                    self.attempt(action);
                } else {
                    self.report_failure(Subject::Change.failure());
                }
            }
        }
    }
}

/// Whether an action closes a direct or group conversation, which only hides it on this device.
fn only_hides_conversation(action: &Action) -> bool {
    let Action::Leave(conv) = action else { return false };
    matches!(conv, ConversationId::Person(_)) || conv.is_group_conversation()
}
