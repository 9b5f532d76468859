//! Type-ahead: text typed during a user lookup is meant for that user. It goes into a separate
//! buffer, and is sent to them once they are found, and to nobody else.
//!
//! Text typed during a login is sent by the previous account or not at all.

use chatty_protocol::client::{ClientRequest, Failure, Ticket};
use chatty_protocol::features::Feature;

use crate::commands::grammar::password_at;
use crate::composer::Composer;
use crate::conversations::Conversations;
use crate::conversations::state::join_drafts;
use crate::model::{ConversationId, EntryKind};
use crate::requests::RequestPurpose;
use crate::session::Session;
use crate::tr;

/// The maximum number of lines submitted ahead. Further ones stay in the composer.
const ENTERED_MAX: usize = 32;

/// Input that waits for a lookup or login.
#[derive(Clone, Debug)]
pub(crate) struct TypeAhead {
    awaits: Awaits,
    /// The lines that the user has submitted, oldest first.
    pub(crate) entered: Vec<String>,
    /// The composer's text.
    pub(crate) draft: String,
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

impl Composer {
    /// Directs further input to the user being looked up.
    pub(crate) fn type_ahead(
        &mut self,
        target: String,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        self.cancel_lookup(conversations, session);
        let ticket = session.last_ticket();
        self.type_ahead.get_or_insert(TypeAhead::of(Awaits::Lookup(ticket, target)));
    }

    /// Logs in to the named account, if a server accepts the password.
    pub(crate) fn log_in(
        &mut self,
        name: String,
        login: &impl Feature,
        conversations: &mut Conversations,
        session: &mut Session,
    ) -> Result<(), Failure> {
        session.log_in(login)?;
        self.discard_ahead(conversations, session);
        // Without a previous account there is nobody whose input could be waiting.
        self.type_ahead = session.was_attached().then(|| TypeAhead::of(Awaits::Login(name)));
        Ok(())
    }

    /// Whether a server is checking a password.
    pub(crate) fn is_logging_in(&self) -> bool {
        self.type_ahead.as_ref().is_some_and(|ahead| matches!(ahead.awaits, Awaits::Login(_)))
    }

    /// Describes what the input is waiting for, if anything.
    pub(crate) fn awaits(&self) -> Option<String> {
        Some(match &self.type_ahead.as_ref()?.awaits {
            Awaits::Lookup(_, target) => tr!("view-looking-for", "Looking for {target}", target),
            Awaits::Login(name) => tr!("view-logging-in", "Logging in as {name}", name),
        })
    }

    /// Whether any text will be sent as soon as its recipient is known.
    pub(crate) fn has_waiting_text(&self, session: &Session) -> bool {
        let is_lookup_with_text = |(_, purpose): &(ConversationId, RequestPurpose)| {
            matches!(purpose, RequestPurpose::Person(Some(_)))
        };
        let is_entered = self.type_ahead.as_ref().is_some_and(|ahead| !ahead.entered.is_empty());
        is_entered || session.pending().any(is_lookup_with_text)
    }

    /// Queues the draft until the pending lookup or login has finished.
    pub(crate) fn submit_ahead(&mut self) {
        if let Some(ahead) = &mut self.type_ahead
            && !ahead.draft.trim().is_empty()
            && ahead.entered.len() < ENTERED_MAX
        {
            ahead.entered.push(std::mem::take(&mut ahead.draft));
        }
    }

    /// Takes the input that was waiting for this request's response.
    pub(crate) fn take_ahead(&mut self, ticket: Ticket) -> Option<TypeAhead> {
        self.type_ahead.take_if(
            |ahead| matches!(ahead.awaits, Awaits::Lookup(awaited, _) if awaited == ticket),
        )
    }

    /// Appends a text to the draft.
    pub(crate) fn add_to_draft(
        &mut self,
        more: String,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let existing = self.draft(conversations).to_owned();
        if !existing.is_empty() && password_at(&more).is_some() {
            // After other text, the password would be sent as a message.
            let note = tr!("view-unfinished-draft", "Unfinished draft: {text}", text = existing);
            conversations.show_in_active(EntryKind::Info, note, session);
            return self.set_draft(more, conversations, session);
        }
        self.set_draft(join_drafts(existing, more), conversations, session);
    }

    /// Handles a failed lookup of a text's recipient.
    pub(crate) fn on_lookup_failed(
        &mut self,
        text: Option<String>,
        ahead: Option<TypeAhead>,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        if session.client().is_ended() {
            let entered = ahead.as_ref().map_or(0, |ahead| ahead.entered.len());
            self.dropped += usize::from(text.is_some()) + entered;
        }

        match (ahead, text) {
            (Some(mut ahead), text) => {
                if let Some(text) = text {
                    ahead.entered.insert(0, text);
                }
                self.not_found(ahead, conversations, session);
            }
            // The user has switched conversations, and typed nothing ahead.
            (None, Some(text)) => {
                let note = tr!("view-not-sent", "Not sent: {text}", text);
                conversations.show_in_active(EntryKind::Error, note, session);
            }
            (None, None) => {}
        }
    }

    /// Discards the input of a failed lookup.
    pub(crate) fn not_found(
        &mut self,
        ahead: TypeAhead,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        self.type_ahead = Some(ahead);
        self.discard_ahead(conversations, session);
    }

    /// Cancels a pending lookup. A login continues.
    pub(crate) fn cancel_lookup(&mut self, conversations: &mut Conversations, session: &Session) {
        let awaits = self.type_ahead.as_ref().map(|ahead| ahead.awaits.clone());
        self.discard_ahead(conversations, session);
        if let Some(login @ Awaits::Login(_)) = awaits {
            self.type_ahead = Some(TypeAhead::of(login));
        }
    }

    /// Shows the unsent input to the user in a note. It is not put back into a composer, because
    /// from there it could be sent to the wrong people or by another account.
    pub(crate) fn discard_ahead(&mut self, conversations: &mut Conversations, session: &Session) {
        let Some(TypeAhead { awaits, mut entered, draft }) = self.type_ahead.take() else {
            return;
        };

        entered.push(draft);
        let shown = entered.iter().filter(|line| password_at(line).is_none());
        let typed = shown.map(|line| line.trim()).collect::<Vec<_>>().join("\n");
        let typed = typed.trim();
        if !typed.is_empty() {
            let text = match awaits {
                Awaits::Lookup(_, target) => tr!(
                    "view-typed-not-sent-to",
                    "What you typed to {target} was not sent: {typed}",
                    target,
                    typed
                ),
                Awaits::Login(_) => tr!(
                    "view-typed-not-sent-login",
                    "What you typed while logging in was not sent: {typed}",
                    typed
                ),
            };
            conversations.show_in_active(EntryKind::Error, text, session);
        }
    }

    /// Takes the input that was waiting for a login.
    pub(crate) fn take_after_login(&mut self) -> Option<TypeAhead> {
        self.type_ahead.take_if(|ahead| matches!(ahead.awaits, Awaits::Login(_)))
    }

    /// Looks up a user to open a direct conversation, and to send them `text` if there is one.
    pub(crate) fn look_up_user(
        &mut self,
        nick: &str,
        text: Option<String>,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let Some(active) = conversations.active_id() else { return };
        let request = ClientRequest::Who { room: format!("@{nick}") };
        session.request(active, RequestPurpose::Person(text), request);
        self.type_ahead(nick.to_owned(), conversations, session);
    }
}
