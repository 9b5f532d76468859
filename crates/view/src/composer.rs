//! The composer is the field in which the user types a message. This module decides which draft the
//! input goes to, and collects the drafts for saving.
//!
//! Each conversation has its own draft, and drafts survive a restart.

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
    /// See [`Self::dropped`].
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

    /// Moves the draft that was typed before there was any conversation into this conversation,
    /// unless it has a draft of its own.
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

        let draft = match conversations.active_mut() {
            Some(conversation) => {
                // Changing the draft cancels a pending confirmation.
                conversation.is_confirming &= conversation.draft == text;
                &mut conversation.draft
            }
            None => &mut self.initial_draft,
        };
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

        let active = match (conversations.active_id(), conversations.active()) {
            (Some(conv), Some(conversation)) if !conversation.was_never_opened() => {
                Some((conv, conversation.name.clone()))
            }
            _ => None,
        };

        let mut drafts = Vec::new();
        for (conv, conversation) in conversations.iter() {
            if let Some(text) = draft_to_save(*conv, conversation, session) {
                drafts.push((*conv, conversation.name.clone(), text));
            }
        }

        let rooms = conversations.iter().filter_map(|(conv, conversation)| {
            let ConversationId::Room(room) = *conv else { return None };
            let is_in_use = conversations.active_id() == Some(*conv)
                || draft_to_save(*conv, conversation, session).is_some()
                || !conversation.thread_drafts.is_empty();
            (is_in_use && conversation.has_its_id).then_some(room)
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
        let replies = replies_to_save(conversations);
        let urgent = conversations.iter().filter(|(_, conversation)| {
            conversation.is_draft_urgent && should_save(conversation.lasting_draft())
        });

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

/// Whether a draft is saved. A password that is being typed never is.
fn should_save(draft: &str) -> bool {
    !draft.is_empty() && password_at(draft).is_none()
}

/// The draft that a conversation should have after a restart. It includes any text that is being
/// scheduled and that no server has yet.
fn draft_to_save(
    conv: ConversationId,
    conversation: &Conversation,
    session: &Session,
) -> Option<String> {
    let pending = session
        .pending()
        .filter(|(of, _)| *of == conv)
        .filter_map(|(_, purpose)| purpose.unsaved_text());
    pending
        .chain([conversation.lasting_draft()])
        .filter(|text| should_save(text))
        .map(str::to_owned)
        .reduce(join_drafts)
}

/// The replies that are being written, in conversations and in their threads.
fn replies_to_save(conversations: &Conversations) -> Vec<SavedReplies> {
    let mut replies = Vec::new();
    for (conv, conversation) in conversations.iter() {
        let reply = conversation.lasting_reply();
        let threads = conversation.thread_drafts.filter(should_save);
        if reply.is_some() || !threads.is_empty() {
            let name = conversation.name.clone();
            replies.push(SavedReplies { conversation: (*conv).into(), name, reply, threads });
        }
    }
    replies
}

/// The most recent direct conversation partners, with their names.
fn recent_partners(conversations: &Conversations) -> Vec<(AccountId, String)> {
    let all = conversations.iter().map(|(conv, conversation)| (conversation.visited, *conv));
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
