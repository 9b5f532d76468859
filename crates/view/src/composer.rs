//! Drafts, which belong to their conversations and survive a restart.

pub(crate) mod markup;
pub(crate) mod modes;
pub(crate) mod type_ahead;

use std::borrow::Cow;
use std::time::Duration;

use chatty_protocol::features::timeline::flags::FlagChange;
use chatty_protocol::id::AccountId;
use chatty_protocol::time::Time;
use chatty_protocol::types::id::RoomId;
use chatty_protocol::types::message::MessageRef;

use crate::commands::grammar::password_at;
use crate::composer::type_ahead::TypeAhead;
use crate::conversations::Conversations;
use crate::conversations::state::Conversation;
use crate::conversations::state::join_drafts;
use crate::model::ConversationId;
use crate::saved_state::{SavedNames, SavedReplies, SavedState};
use crate::session::Session;

/// The delay before a changed draft is saved.
const SAVE_DELAY: Duration = Duration::from_secs(1);
/// The maximum number of conversation partners whose names are saved.
const PEOPLE_MAX: usize = 100;

/// See [`View::composers`](crate::View::composers).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Composers<'a> {
    pub(crate) conversation: Option<ConversationId>,
    pub(crate) thread: Option<MessageRef>,
    pub(crate) draft: Cow<'a, str>,
    pub(crate) thread_draft: Cow<'a, str>,
}

impl Composers<'_> {
    /// A copy to compare with later.
    pub fn into_owned(self) -> Composers<'static> {
        Composers {
            conversation: self.conversation,
            thread: self.thread,
            draft: self.draft.into_owned().into(),
            thread_draft: self.thread_draft.into_owned().into(),
        }
    }
}

/// Decides which draft the user's input goes to, and when drafts are saved.
#[derive(Clone, Debug, Default)]
pub(crate) struct Composer {
    /// The draft typed before there is a conversation.
    initial_draft: String,
    /// Input typed during a user lookup or login.
    type_ahead: Option<TypeAhead>,
    dropped: usize,
    save_at: Option<Time>,
}

impl Composer {
    /// When [`Self::save`] is due.
    pub(crate) const fn deadline(&self) -> Option<Time> {
        self.save_at
    }

    /// The number of texts whose recipient was still being looked up when the session ended.
    pub(crate) const fn dropped(&self) -> usize {
        self.dropped
    }

    /// Gives the draft typed before there was a conversation to one that has none.
    pub(crate) fn hand_over_draft(&mut self, conversation: &mut Conversation) {
        if conversation.draft.is_empty() {
            conversation.draft = std::mem::take(&mut self.initial_draft);
        }
    }

    /// The composer's text, even while there is no conversation yet.
    pub(crate) fn draft<'a>(&'a self, conversations: &'a Conversations) -> &'a str {
        if let Some(ahead) = &self.type_ahead {
            return &ahead.draft;
        }
        let active = conversations.active();
        active.map_or(&self.initial_draft, |conversation| &conversation.draft)
    }

    pub(crate) fn set_draft(
        &mut self,
        text: String,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        if let Some(ahead) = &mut self.type_ahead {
            ahead.draft = text;
            return;
        }

        let conversation = conversations.active_mut();
        let draft = conversation.map_or(&mut self.initial_draft, |conversation| {
            conversation.is_confirming &= conversation.draft == text;
            &mut conversation.draft
        });
        if *draft != text {
            *draft = text;
            self.save_later(session);
        }
    }

    pub(crate) fn save_later(&mut self, session: &Session) {
        self.save_at.get_or_insert(session.now() + SAVE_DELAY);
    }

    /// Returns the state for the next run, and stops the timer.
    pub(crate) fn save(
        &mut self,
        flags: Vec<(RoomId, FlagChange)>,
        conversations: &Conversations,
        session: &Session,
    ) -> SavedState {
        self.save_at = None;
        let active = conversations.active_id().zip(conversations.active());
        let active = active.filter(|(_, c)| !c.was_never_opened());
        let active = active.map(|(conv, c)| (conv, c.name.clone()));
        // Never save a password that is being typed.
        let is_saved = |draft: &str| !draft.is_empty() && password_at(draft).is_none();

        // Until a server has a text that is being scheduled, a restart brings it back as a draft.
        let draft_of = |conv: ConversationId, conversation: &Conversation| {
            let pending = session
                .pending()
                .filter(|(of, _)| *of == conv)
                .filter_map(|(_, purpose)| purpose.unsaved_text());
            pending
                .chain([conversation.lasting_draft()])
                .filter(|text| is_saved(text))
                .map(str::to_owned)
                .reduce(join_drafts)
        };

        let drafts = conversations
            .iter()
            .filter_map(|(conv, c)| draft_of(*conv, c).map(|text| (*conv, c.name.clone(), text)))
            .collect();

        let rooms = conversations.iter().filter_map(|(conv, c)| match conv {
            ConversationId::Room(room)
                if conversations.active_id() == Some(*conv)
                    || draft_of(*conv, c).is_some()
                    || !c.thread_drafts.is_empty() =>
            {
                c.has_its_id.then_some(*room)
            }
            _ => None,
        });

        let rooms = rooms.collect();
        let me = session.my_name().to_owned();
        let people = recent_partners(conversations);
        let names = SavedNames { me, people, rooms };
        let mut closed_directs = Vec::new();
        let mut closed_groups = Vec::new();
        for conv in conversations.closed() {
            match *conv {
                ConversationId::Person(account) => closed_directs.push(account),
                ConversationId::Room(room) => closed_groups.push(room),
            }
        }

        let opened_groups = conversations.opened_groups().iter().copied().collect();
        let replies = conversations.iter().filter_map(|(conv, c)| {
            let reply = c.lasting_reply();
            let threads = c.thread_drafts.filter(is_saved);
            let is_needed = reply.is_some() || !threads.is_empty();
            is_needed.then(|| SavedReplies {
                conversation: (*conv).into(),
                name: c.name.clone(),
                reply,
                threads,
            })
        });

        let replies = replies.collect();
        let urgent =
            conversations.iter().filter(|(_, c)| c.is_draft_urgent && is_saved(c.lasting_draft()));
        SavedState {
            active,
            drafts,
            names,
            closed_directs,
            opened_groups,
            replies,
            closed_groups,
            flags,
            refused: Vec::new(),
            urgent: urgent.map(|(conv, _)| (*conv).into()).collect(),
            notified_reminders: Vec::new(),
        }
    }
}

/// The most recent direct conversation partners, with their names.
fn recent_partners(conversations: &Conversations) -> Vec<(AccountId, String)> {
    let all = conversations.iter().map(|(conv, c)| (c.visited, *conv));
    let mut all: Vec<(u64, ConversationId)> = all.collect();
    all.sort();
    let people = all.into_iter().rev().filter_map(|(_, conv)| match conv {
        ConversationId::Person(account) => Some((account, conversations.get(&conv)?.name.clone())),
        ConversationId::Room(_) => None,
    });
    people.take(PEOPLE_MAX).collect()
}

/// Carries the active draft over to the next conversation.
/// A deliberately injected bug: see `chatty_protocol::bugs`.
#[cfg(chatty_bugs)]
pub(crate) fn take_draft_along(to: ConversationId, conversations: &mut Conversations) {
    let is_on = chatty_protocol::bugs::is_on(chatty_protocol::bugs::Bug::DraftFollows);
    let Some(from) = conversations.active_id().filter(|from| is_on && *from != to) else { return };
    let draft = conversations.get_mut(&from).map(|c| std::mem::take(&mut c.draft));
    let draft = draft.filter(|draft| !draft.is_empty());
    if let (Some(draft), Some(next)) = (draft, conversations.get_mut(&to)) {
        next.draft = draft;
    }
}
