//! Typing ahead: what is typed while somebody is still looked for is meant for him. It stands in a box of its own, and
//! is said once he is found, and to nobody else.
//!
//! What is typed while a server checks a password is said by the account from before, or not at all.

use chatty_core::chat::features::login::Login;
use chatty_core::client::{Failure, Ticket};

use super::View;
use crate::asked::Asked;
use crate::conversation::joined;
use crate::grammar::password_at;
use crate::model::{ConversationId, EntryKind};

/// Most lines that are entered ahead. Others stay in the box.
const ENTERED_MAX: usize = 32;

/// See the module.
#[derive(Clone, Debug)]
pub(crate) struct Ahead {
    awaits: Awaits,
    entered: Vec<String>,
    /// What stands in the box.
    pub(super) draft: String,
}

/// What has to be known first.
#[derive(Clone, Debug)]
enum Awaits {
    /// Where to go: the request for that, and who or what is looked for.
    Way(Ticket, String),
    /// Whether I am the account of that name now.
    Login(String),
}

impl Ahead {
    const fn of(awaits: Awaits) -> Self {
        Self { awaits, entered: Vec::new(), draft: String::new() }
    }
}

impl View {
    /// What is typed from now on is for the person who is being looked for.
    pub(crate) fn type_ahead(&mut self, whom: String) {
        self.give_up_ahead();
        let ticket = Ticket(self.last_ticket);
        self.ahead.get_or_insert(Ahead::of(Awaits::Way(ticket, whom)));
    }

    /// Becomes the account of that name, if a server takes its password.
    pub(crate) fn log_in(&mut self, login: Login) -> Result<(), Failure> {
        let name = login.name.clone();
        self.client.log_in(self.now, login)?;
        self.end_ahead();
        // Before that there was no account that could have meant to say something.
        self.ahead = self.account.map(|_| Ahead::of(Awaits::Login(name)));
        Ok(())
    }

    /// Whether a server is checking a password.
    pub(crate) fn logs_in(&self) -> bool {
        self.ahead.as_ref().is_some_and(|ahead| matches!(ahead.awaits, Awaits::Login(_)))
    }

    /// The account is the one from before, whatever came of the password: what was typed meanwhile is said.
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

    /// What the typed text waits for, if it waits.
    pub(crate) fn awaits(&self) -> Option<String> {
        Some(match &self.ahead.as_ref()?.awaits {
            Awaits::Way(_, whom) => format!("Looking for {whom}"),
            Awaits::Login(name) => format!("Logging in as {name}"),
        })
    }

    /// Whether something will be said as soon as its receiver is known.
    pub fn has_more_to_say(&self) -> bool {
        let begins = |(_, asked): &(ConversationId, Asked)| matches!(asked, Asked::Person(Some(_)));
        let is_entered = self.ahead.as_ref().is_some_and(|ahead| !ahead.entered.is_empty());
        is_entered || self.asked.values().any(begins)
    }

    /// Enter, while something is waited for.
    pub(crate) fn enter_ahead(&mut self) {
        if let Some(ahead) = &mut self.ahead
            && !ahead.draft.trim().is_empty()
            && ahead.entered.len() < ENTERED_MAX
        {
            ahead.entered.push(std::mem::take(&mut ahead.draft));
        }
    }

    /// What was typed ahead for that request, whose answer has come.
    pub(crate) fn take_ahead(&mut self, ticket: Ticket) -> Option<Ahead> {
        self.ahead.take_if(|ahead| matches!(ahead.awaits, Awaits::Way(asked, _) if asked == ticket))
    }

    /// What was asked for is there: its person is taken to it, and what was typed ahead is said.
    pub(crate) fn arrive(&mut self, conv: ConversationId, ahead: Ahead) {
        self.go(conv);
        if self.front != Some(conv) {
            return self.not_found(ahead);
        }
        for line in ahead.entered {
            // A line may lead on to other conversations. The draft that is here stays here.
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

    /// Puts a text into the box, behind what is half said there.
    fn add_to_draft(&mut self, more: String) {
        let half = self.draft().to_owned();
        if !half.is_empty() && password_at(&more).is_some() {
            // Behind other text the password would be said.
            self.tell_front(EntryKind::Info, format!("Unfinished draft: {half}"));
            return self.set_draft(more);
        }
        self.set_draft(joined(half, more));
    }

    /// The person to whom that was to be said first was not found.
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
            // He went elsewhere, and typed nothing ahead.
            (None, Some(text)) => {
                self.tell_front(EntryKind::Error, format!("Not sent: {text}"));
            }
            (None, None) => {}
        }
    }

    /// Nobody was found.
    fn not_found(&mut self, ahead: Ahead) {
        self.ahead = Some(ahead);
        self.end_ahead();
    }

    /// The person who was looked for does not matter any more. A login goes on.
    pub(crate) fn give_up_ahead(&mut self) {
        let login = self.ahead.as_ref().map(|ahead| ahead.awaits.clone());
        self.end_ahead();
        self.ahead = login.filter(|awaits| matches!(awaits, Awaits::Login(_))).map(Ahead::of);
    }

    /// What was typed ahead is shown to its writer. It stands in no box, from which it could be said to others, or by
    /// another account.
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
