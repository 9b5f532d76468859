//! Type-ahead: text typed during a user lookup is meant for that user. It goes into a separate
//! buffer, and is sent to them once they are found, and to nobody else.
//!
//! Text typed during a login is sent by the previous account or not at all.

use chatty_core::chat::features::login::Login;
use chatty_core::client::{Failure, Ticket};

use super::View;
use crate::asked::Asked;
use crate::conversation::joined;
use crate::grammar::password_at;
use crate::model::{ConversationId, EntryKind};

/// The maximum number of lines submitted ahead. Further ones stay in the composer.
const ENTERED_MAX: usize = 32;

/// Input that waits for a lookup or login.
#[derive(Clone, Debug)]
pub(crate) struct Ahead {
    awaits: Awaits,
    entered: Vec<String>,
    /// The composer's text.
    pub(super) draft: String,
}

/// What the input is waiting for.
#[derive(Clone, Debug)]
enum Awaits {
    /// The lookup of a conversation: its request, and the name being looked up.
    Way(Ticket, String),
    /// A login to the account with this name.
    Login(String),
}

impl Ahead {
    const fn of(awaits: Awaits) -> Self {
        Self { awaits, entered: Vec::new(), draft: String::new() }
    }
}

impl View {
    /// Directs further input to the user being looked up.
    pub(crate) fn type_ahead(&mut self, whom: String) {
        self.give_up_ahead();
        let ticket = Ticket(self.last_ticket);
        self.ahead.get_or_insert(Ahead::of(Awaits::Way(ticket, whom)));
    }

    /// Logs in to the named account, if a server accepts the password.
    pub(crate) fn log_in(&mut self, login: Login) -> Result<(), Failure> {
        let name = login.name.clone();
        self.client.log_in(self.now, login)?;
        self.end_ahead();
        // Without a previous account there is nobody whose input could be waiting.
        self.ahead = self.account.map(|_| Ahead::of(Awaits::Login(name)));
        Ok(())
    }

    /// Whether a server is checking a password.
    pub(crate) fn logs_in(&self) -> bool {
        self.ahead.as_ref().is_some_and(|ahead| matches!(ahead.awaits, Awaits::Login(_)))
    }

    /// Sends the input typed during a login, if the account turned out to be unchanged.
    pub(super) fn go_on(&mut self) {
        let Some(ahead) = self.ahead.take_if(|ahead| matches!(ahead.awaits, Awaits::Login(_)))
        else {
            return;
        };
        match self.front {
            Some(front) => self.arrive(front, ahead),
            None => self.not_found(ahead),
        }
    }

    /// Describes what the input is waiting for, if anything.
    pub(crate) fn awaits(&self) -> Option<String> {
        Some(match &self.ahead.as_ref()?.awaits {
            Awaits::Way(_, whom) => format!("Looking for {whom}"),
            Awaits::Login(name) => format!("Logging in as {name}"),
        })
    }

    /// Whether any text will be sent as soon as its recipient is known.
    pub fn has_more_to_say(&self) -> bool {
        let begins = |(_, asked): &(ConversationId, Asked)| matches!(asked, Asked::Person(Some(_)));
        let is_entered = self.ahead.as_ref().is_some_and(|ahead| !ahead.entered.is_empty());
        is_entered || self.asked.values().any(begins)
    }

    /// Submits the draft while a lookup or login is pending.
    pub(crate) fn enter_ahead(&mut self) {
        if let Some(ahead) = &mut self.ahead
            && !ahead.draft.trim().is_empty()
            && ahead.entered.len() < ENTERED_MAX
        {
            ahead.entered.push(std::mem::take(&mut ahead.draft));
        }
    }

    /// Takes the input that was waiting for this request's response.
    pub(crate) fn take_ahead(&mut self, ticket: Ticket) -> Option<Ahead> {
        self.ahead.take_if(|ahead| matches!(ahead.awaits, Awaits::Way(asked, _) if asked == ticket))
    }

    /// Switches to the conversation that was looked up, and sends the input typed ahead.
    pub(crate) fn arrive(&mut self, conv: ConversationId, ahead: Ahead) {
        self.go(conv);
        if self.front != Some(conv) {
            return self.not_found(ahead);
        }
        for line in ahead.entered {
            // A line may switch to another conversation. The existing draft stays with this one.
            let here = self.front.filter(|_| self.ahead.is_none());
            let half = here.and_then(|here| self.conversations.get_mut(&here));
            let half = half.map(|conversation| std::mem::take(&mut conversation.draft));
            self.set_draft(line);
            crate::confirm::submit(self);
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
            self.tell_front(EntryKind::Info, format!("Unfinished draft: {half}"));
            return self.set_draft(more);
        }
        self.set_draft(joined(half, more));
    }

    /// Handles a failed lookup of a text's recipient.
    pub(crate) fn not_met(&mut self, text: Option<String>, ahead: Option<Ahead>) {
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
                self.tell_front(EntryKind::Error, format!("Not sent: {text}"));
            }
            (None, None) => {}
        }
    }

    /// Discards the input of a failed lookup.
    fn not_found(&mut self, ahead: Ahead) {
        self.ahead = Some(ahead);
        self.end_ahead();
    }

    /// Cancels a pending lookup. A login continues.
    pub(crate) fn give_up_ahead(&mut self) {
        let login = self.ahead.as_ref().map(|ahead| ahead.awaits.clone());
        self.end_ahead();
        self.ahead = login.filter(|awaits| matches!(awaits, Awaits::Login(_))).map(Ahead::of);
    }

    /// Shows the unsent input to the user. It goes into no composer, from which it could be sent to
    /// others or by another account.
    pub(super) fn end_ahead(&mut self) {
        let Some(Ahead { awaits, mut entered, draft }) = self.ahead.take() else { return };
        entered.push(draft);
        let shown = entered.iter().filter(|line| password_at(line).is_none());
        let typed = shown.map(|line| line.trim()).collect::<Vec<_>>().join("\n");
        if !typed.trim().is_empty() {
            let when = match awaits {
                Awaits::Way(_, whom) => format!("to {whom}"),
                Awaits::Login(_) => "while logging in".to_owned(),
            };
            let text = format!("What you typed {when} was not sent: {}", typed.trim());
            self.tell_front(EntryKind::Error, text);
        }
    }
}
