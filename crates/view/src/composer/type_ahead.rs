//! Type-ahead: holds what the user types while it is not yet known where that will go.
//!
//! For example, after a command that opens a direct conversation with `bob`, a server must first
//! look that user up. What is typed meanwhile is meant for them, and not for the conversation that
//! is still active. So it goes into a separate buffer, [`TypeAhead`]. The view submits the buffer
//! once the new conversation is active. The same happens while a room is being created or found,
//! which also counts as a *lookup* here.
//!
//! Input also waits during a login. It is sent only if the account turns out to be the same as
//! before.
//!
//! Input that can't go where it was meant to is never sent elsewhere. It is quoted in an error note
//! instead.

use chatty_protocol::client::{ClientRequest, Failure, Ticket};
use chatty_protocol::features::Feature;

use crate::commands::grammar::password_at;
use crate::composer::Composer;
use crate::conversations::Conversations;
use crate::conversations::state::join_drafts;
use crate::model::EntryKind;
use crate::requests::RequestPurpose;
use crate::session::Session;
use crate::tr;

/// The maximum number of submitted texts that can wait. A further one stays in the composer.
const ENTERED_MAX: usize = 32;

/// Input that waits for a lookup or login.
#[derive(Clone, Debug)]
pub(crate) struct TypeAhead {
    awaits: Awaits,
    /// The texts that the user has submitted, oldest first.
    pub(crate) entered: Vec<String>,
    /// The composer's text.
    pub(crate) draft: String,
}

/// What the input is waiting for.
#[derive(Clone, Debug)]
enum Awaits {
    /// The response to the request with this ticket, which finds or creates a conversation.
    /// `target` names that user or room in notes.
    Lookup { ticket: Ticket, target: String },
    /// A login to the account with this name.
    Login(String),
}

impl TypeAhead {
    const fn new(awaits: Awaits) -> Self {
        Self { awaits, entered: Vec::new(), draft: String::new() }
    }
}

impl Composer {
    /// Holds further input until the response to the session's latest request, so call it right
    /// after sending the lookup. `target` names the user or room in notes.
    ///
    /// Input that was already waiting is discarded. If a login is pending, further input goes on
    /// waiting for that instead.
    pub(crate) fn type_ahead(
        &mut self,
        target: String,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        self.cancel_lookup(conversations, session);
        let ticket = session.last_ticket();
        self.type_ahead.get_or_insert(TypeAhead::new(Awaits::Lookup { ticket, target }));
    }

    /// Starts a login to the named account, and holds further input until it has finished. Input
    /// that was already waiting is discarded.
    pub(crate) fn log_in(
        &mut self,
        name: String,
        login: &impl Feature,
        conversations: &mut Conversations,
        session: &mut Session,
    ) -> Result<(), Failure> {
        session.log_in(login)?;
        self.discard_ahead(conversations, session);

        // Input only waits if there is a previous account that could send it.
        self.type_ahead = session.was_attached().then(|| TypeAhead::new(Awaits::Login(name)));
        Ok(())
    }

    /// Whether the input is waiting for a login.
    pub(crate) fn is_logging_in(&self) -> bool {
        self.type_ahead.as_ref().is_some_and(|ahead| matches!(ahead.awaits, Awaits::Login(_)))
    }

    /// Describes to the user what the input is waiting for. `None` if it isn't waiting.
    pub(crate) fn awaits(&self) -> Option<String> {
        Some(match &self.type_ahead.as_ref()?.awaits {
            Awaits::Lookup { target, .. } => {
                tr!("view-looking-for", "Looking for {target}", target)
            }
            Awaits::Login(name) => tr!("view-logging-in", "Logging in as {name}", name),
        })
    }

    /// Whether any text will be sent as soon as its recipient is known.
    pub(crate) fn has_waiting_text(&self, session: &Session) -> bool {
        let has_entered = self.type_ahead.as_ref().is_some_and(|ahead| !ahead.entered.is_empty());
        // The lookup of a user can carry a first message to them.
        let has_first_message = session
            .pending()
            .any(|(_, purpose)| matches!(purpose, RequestPurpose::Person(Some(_))));
        has_entered || has_first_message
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
        self.type_ahead.take_if(|ahead| match ahead.awaits {
            Awaits::Lookup { ticket: awaited, .. } => awaited == ticket,
            Awaits::Login(_) => false,
        })
    }

    /// Appends a text to the draft, on a new line. A command with a password replaces the draft
    /// instead, and the old draft is shown in a note.
    pub(crate) fn add_to_draft(
        &mut self,
        addition: String,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let existing = self.draft(conversations).to_owned();
        if !existing.is_empty() && password_at(&addition).is_some() {
            // After other text, the password would be sent as a message.
            let note = tr!("view-unfinished-draft", "Unfinished draft: {text}", text = existing);
            conversations.show_in_active(EntryKind::Info, note, session);
            return self.set_draft(addition, conversations, session);
        }
        self.set_draft(join_drafts(existing, addition), conversations, session);
    }

    /// Handles a failed lookup by showing what was not sent. `text` is the message that came with
    /// the command itself, and `ahead` is what the user typed afterwards.
    pub(crate) fn on_lookup_failed(
        &mut self,
        text: Option<String>,
        ahead: Option<TypeAhead>,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        if session.client().is_ended() {
            let entered_count = ahead.as_ref().map_or(0, |ahead| ahead.entered.len());
            self.dropped += usize::from(text.is_some()) + entered_count;
        }

        match (ahead, text) {
            (Some(mut ahead), text) => {
                if let Some(text) = text {
                    ahead.entered.insert(0, text);
                }
                self.not_found(ahead, conversations, session);
            }
            // No input waits for this lookup any more, as when the user has switched conversations.
            (None, Some(text)) => {
                let note = tr!("view-not-sent", "Not sent: {text}", text);
                conversations.show_in_active(EntryKind::Error, note, session);
            }
            (None, None) => {}
        }
    }

    /// Discards input that was taken from the composer but can't go to its conversation, and shows
    /// it in a note.
    pub(crate) fn not_found(
        &mut self,
        ahead: TypeAhead,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        self.type_ahead = Some(ahead);
        self.discard_ahead(conversations, session);
    }

    /// Discards the waiting input and shows it in a note. Further input no longer waits for a
    /// lookup, but it still waits for a pending login.
    pub(crate) fn cancel_lookup(&mut self, conversations: &mut Conversations, session: &Session) {
        let awaits = self.type_ahead.as_ref().map(|ahead| ahead.awaits.clone());
        self.discard_ahead(conversations, session);
        if let Some(login @ Awaits::Login(_)) = awaits {
            self.type_ahead = Some(TypeAhead::new(login));
        }
    }

    /// Ends the type-ahead, and shows the unsent input in a note, apart from passwords. The input
    /// is not put back into a composer, because from there it could be sent to the wrong people or
    /// by another account.
    pub(crate) fn discard_ahead(&mut self, conversations: &mut Conversations, session: &Session) {
        let Some(TypeAhead { awaits, mut entered, draft }) = self.type_ahead.take() else {
            return;
        };

        entered.push(draft);
        let without_passwords = entered.iter().filter(|line| password_at(line).is_none());
        let typed = without_passwords.map(|line| line.trim()).collect::<Vec<_>>().join("\n");
        let typed = typed.trim();
        if !typed.is_empty() {
            let text = match awaits {
                Awaits::Lookup { target, .. } => tr!(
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
        // With a leading `@`, the name is that of a user and not of a room.
        let request = ClientRequest::Who { room: format!("@{nick}") };
        session.request(active, RequestPurpose::Person(text), request);
        self.type_ahead(nick.to_owned(), conversations, session);
    }
}
