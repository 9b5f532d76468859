//! Type-ahead: text typed during a user lookup is meant for that user. It goes into a separate
//! buffer, and is sent to them once they are found, and to nobody else.
//!
//! Text typed during a login is sent by the previous account or not at all.

use chatty_core::chat::features::account::login::Login;
use chatty_core::client::{Failure, Ticket};

use super::View;
use crate::commands::grammar::password_at;
use crate::conversations::state::join_drafts;
use crate::model::{ConversationId, EntryKind};
use crate::requests::RequestPurpose;

/// The maximum number of lines submitted ahead. Further ones stay in the composer.
const ENTERED_MAX: usize = 32;

/// Input that waits for a lookup or login.
#[derive(Clone, Debug)]
pub(crate) struct TypeAhead {
    awaits: Awaits,
    entered: Vec<String>,
    /// The composer's text.
    pub(super) draft: String,
}

/// What the input is waiting for.
#[derive(Clone, Debug)]
enum Awaits {
    /// The lookup of a conversation: its request, and the name being looked up.
    Lookup(Ticket, String),
    /// A login to the account with this name.
    Login(String),
}

impl TypeAhead {
    const fn of(awaits: Awaits) -> Self {
        Self { awaits, entered: Vec::new(), draft: String::new() }
    }
}

impl View {
    /// Directs further input to the user being looked up.
    pub(crate) fn type_ahead(&mut self, whom: String) {
        self.cancel_lookup();
        let ticket = Ticket(self.last_ticket);
        self.type_ahead_buffer.get_or_insert(TypeAhead::of(Awaits::Lookup(ticket, whom)));
    }

    /// Logs in to the named account, if a server accepts the password.
    pub(crate) fn log_in(&mut self, login: Login) -> Result<(), Failure> {
        let name = login.name.clone();
        self.client.log_in(self.now, login)?;
        self.discard_ahead();
        // Without a previous account there is nobody whose input could be waiting.
        self.type_ahead_buffer = self.account.map(|_| TypeAhead::of(Awaits::Login(name)));
        Ok(())
    }

    /// Whether a server is checking a password.
    pub(crate) fn is_logging_in(&self) -> bool {
        self.type_ahead_buffer
            .as_ref()
            .is_some_and(|ahead| matches!(ahead.awaits, Awaits::Login(_)))
    }

    /// Sends the input typed during a login, if the account turned out to be unchanged.
    pub(super) fn resume_after_login(&mut self) {
        let Some(ahead) =
            self.type_ahead_buffer.take_if(|ahead| matches!(ahead.awaits, Awaits::Login(_)))
        else {
            return;
        };
        match self.active {
            Some(front) => self.complete_lookup(front, ahead),
            None => self.not_found(ahead),
        }
    }

    /// Describes what the input is waiting for, if anything.
    pub(crate) fn awaits(&self) -> Option<String> {
        Some(match &self.type_ahead_buffer.as_ref()?.awaits {
            Awaits::Lookup(_, whom) => format!("Looking for {whom}"),
            Awaits::Login(name) => format!("Logging in as {name}"),
        })
    }

    /// Whether any text will be sent as soon as its recipient is known.
    pub fn has_more_to_say(&self) -> bool {
        let begins = |(_, asked): &(ConversationId, RequestPurpose)| {
            matches!(asked, RequestPurpose::Person(Some(_)))
        };
        let is_entered =
            self.type_ahead_buffer.as_ref().is_some_and(|ahead| !ahead.entered.is_empty());
        is_entered || self.requests.values().any(begins)
    }

    /// Submits the draft while a lookup or login is pending.
    pub(crate) fn submit_ahead(&mut self) {
        if let Some(ahead) = &mut self.type_ahead_buffer
            && !ahead.draft.trim().is_empty()
            && ahead.entered.len() < ENTERED_MAX
        {
            ahead.entered.push(std::mem::take(&mut ahead.draft));
        }
    }

    /// Takes the input that was waiting for this request's response.
    pub(crate) fn take_ahead(&mut self, ticket: Ticket) -> Option<TypeAhead> {
        self.type_ahead_buffer
            .take_if(|ahead| matches!(ahead.awaits, Awaits::Lookup(asked, _) if asked == ticket))
    }

    /// Switches to the conversation that was looked up, and sends the input typed ahead.
    pub(crate) fn complete_lookup(&mut self, conv: ConversationId, ahead: TypeAhead) {
        self.activate(conv);
        if self.active != Some(conv) {
            return self.not_found(ahead);
        }
        // The input is neither an edit nor a reply.
        while self.composer_mode().is_some()
            && !(ahead.entered.is_empty() && ahead.draft.is_empty())
        {
            self.cancel_composer_mode();
        }
        for line in ahead.entered {
            // A line may switch to another conversation. The existing draft stays with this one.
            let here = self.active.filter(|_| self.type_ahead_buffer.is_none());
            let half = here.and_then(|here| self.conversations.get_mut(&here));
            let half = half.map(|conversation| std::mem::take(&mut conversation.draft));
            self.set_draft(line);
            crate::commands::confirm::submit(self);
            if let Some(conversation) = here.and_then(|here| self.conversations.get_mut(&here)) {
                let unsaid = std::mem::replace(&mut conversation.draft, half.unwrap_or_default());
                self.add_to_draft(unsaid);
            }
        }
        self.add_to_draft(ahead.draft);
    }

    /// Appends a text to the draft.
    fn add_to_draft(&mut self, more: String) {
        let half = self.draft().to_owned();
        if !half.is_empty() && password_at(&more).is_some() {
            // After other text, the password would be sent as a message.
            self.show_in_active(EntryKind::Info, format!("Unfinished draft: {half}"));
            return self.set_draft(more);
        }
        self.set_draft(join_drafts(half, more));
    }

    /// Handles a failed lookup of a text's recipient.
    pub(crate) fn on_lookup_failed(&mut self, text: Option<String>, ahead: Option<TypeAhead>) {
        if self.client.is_ended() {
            let entered = ahead.as_ref().map_or(0, |ahead| ahead.entered.len());
            self.unsaid += usize::from(text.is_some()) + entered;
        }
        match (ahead, text) {
            (Some(mut ahead), text) => {
                if let Some(text) = text {
                    ahead.entered.insert(0, text);
                }
                self.not_found(ahead);
            }
            // The user has switched conversations, and typed nothing ahead.
            (None, Some(text)) => {
                self.show_in_active(EntryKind::Error, format!("Not sent: {text}"));
            }
            (None, None) => {}
        }
    }

    /// Discards the input of a failed lookup.
    fn not_found(&mut self, ahead: TypeAhead) {
        self.type_ahead_buffer = Some(ahead);
        self.discard_ahead();
    }

    /// Cancels a pending lookup. A login continues.
    pub(crate) fn cancel_lookup(&mut self) {
        let login = self.type_ahead_buffer.as_ref().map(|ahead| ahead.awaits.clone());
        self.discard_ahead();
        self.type_ahead_buffer =
            login.filter(|awaits| matches!(awaits, Awaits::Login(_))).map(TypeAhead::of);
    }

    /// Shows the unsent input to the user. It goes into no composer, from which it could be sent to
    /// others or by another account.
    pub(super) fn discard_ahead(&mut self) {
        let Some(TypeAhead { awaits, mut entered, draft }) = self.type_ahead_buffer.take() else {
            return;
        };
        entered.push(draft);
        let shown = entered.iter().filter(|line| password_at(line).is_none());
        let typed = shown.map(|line| line.trim()).collect::<Vec<_>>().join("\n");
        if !typed.trim().is_empty() {
            let when = match awaits {
                Awaits::Lookup(_, whom) => format!("to {whom}"),
                Awaits::Login(_) => "while logging in".to_owned(),
            };
            let text = format!("What you typed {when} was not sent: {}", typed.trim());
            self.show_in_active(EntryKind::Error, text);
        }
    }
}
