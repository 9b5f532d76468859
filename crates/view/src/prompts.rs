//! Failed actions and questions, for front ends that show them outside the timeline.

use std::collections::BTreeMap;

use chatty_protocol::client::Ticket;

use crate::conversations::Conversations;
use crate::model::{Action, ConversationId, FailedAction, PromptsState};
use crate::offline::table::Offline;

use crate::tr;

/// How many failures are shown at once.
const FAILURES_MAX: usize = 3;

/// An action, and the conversation that was active.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Attempt {
    pub(crate) action: Action,
    pub(crate) conv: Option<ConversationId>,
}

#[derive(Clone, Debug)]
pub(crate) struct Question {
    pub(crate) text: String,
    pub(crate) conv: ConversationId,
    pub(crate) is_in_thread: bool,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Prompts {
    pub(crate) is_wanted: bool,
    pub(crate) question: Option<Question>,
    /// Whether the draft is being submitted in answer to the question.
    pub(crate) is_confirming: bool,
    /// The action behind each pending request. The client limits their number.
    attempts: BTreeMap<Ticket, Attempt>,
    failures: Vec<(FailedAction, Option<Attempt>)>,
    last_id: u32,
}

pub(crate) fn offline_text() -> String {
    tr!("view-offline", "You're offline. Try again when you are connected.")
}

pub(crate) fn command_failure() -> String {
    tr!("failed-command", "Couldn't run the command.")
}

impl Prompts {
    pub(crate) fn reset(&mut self) {
        *self = Self { is_wanted: self.is_wanted, last_id: self.last_id, ..Self::default() };
    }

    /// Whether submitting the same draft again confirms it.
    pub(crate) const fn accepts_repetition(&self) -> bool {
        !self.is_wanted || self.is_confirming
    }

    pub(crate) fn track(&mut self, ticket: Ticket, attempt: Attempt) {
        self.attempts.insert(ticket, attempt);
    }

    pub(crate) fn take_attempt(&mut self, ticket: Ticket) -> Option<Attempt> {
        self.attempts.remove(&ticket)
    }

    /// Removes the failure of an action that the user is repeating.
    pub(crate) fn forget(&mut self, attempt: &Attempt) {
        let title = match attempt.action.row().offline {
            Offline::Disabled(subject) => Some(subject.failure()),
            Offline::Typed => Some(command_failure()),
            _ => None,
        };
        self.failures.retain(|(shown, failed)| {
            failed.as_ref().map_or(Some(&shown.title) != title.as_ref(), |failed| failed != attempt)
        });
    }

    pub(crate) fn fail(&mut self, title: String, reason: String, retry: Option<Attempt>) {
        self.failures.retain(|(shown, action)| {
            shown.title != title || shown.reason != reason || *action != retry
        });
        self.last_id += 1;

        self.failures.push((
            FailedAction {
                id: self.last_id,
                title,
                reason,
                can_retry: retry.is_some(),
                conversation: None,
            },
            retry,
        ));
        self.failures.drain(..self.failures.len().saturating_sub(FAILURES_MAX));
    }

    /// Points to a failure that a conversation's timeline shows.
    pub(crate) fn fail_in(&mut self, conv: ConversationId, title: String, reason: String) {
        self.on_opened(conv);
        self.fail(title, reason, None);
        if let Some((failure, _)) = self.failures.last_mut() {
            failure.conversation = Some(conv);
        }
    }

    /// Removes the failure that points to a conversation.
    pub(crate) fn on_opened(&mut self, conv: ConversationId) {
        self.failures.retain(|(failure, _)| failure.conversation != Some(conv));
    }

    /// Removes a failure, and returns what can be retried.
    pub(crate) fn dismiss(&mut self, id: u32) -> Option<Attempt> {
        self.failures.extract_if(.., |(failure, _)| failure.id == id).next()?.1
    }

    pub(crate) fn render(&self, conversations: &Conversations) -> PromptsState {
        let active = conversations.active_id();
        let has_unsent_text = conversations.outbox.iter().next().is_some()
            || conversations.iter().any(|(_, conversation)| conversation.has_unsent_text());
        let question = self.question.as_ref().filter(|question| Some(question.conv) == active);
        PromptsState {
            failures: self.failures.iter().map(|(failure, _)| failure.clone()).collect(),
            question: question.map(|question| question.text.clone()),
            has_unconfirmed: !self.attempts.is_empty(),
            has_unsent_text: self.is_wanted && has_unsent_text,
        }
    }
}
