//! Drafts, which belong to their conversations and survive a restart.

use std::time::Duration;

use chatty_core::client::{Note, Ticket};
use chatty_core::id::AccountId;

use super::{Output, View};
use crate::grammar::password_at;
use crate::kept::{Kept, Names};
use crate::model::ConversationId;

/// The delay before a changed draft is saved.
const KEEP_AFTER: Duration = Duration::from_secs(1);
/// The maximum number of conversation partners whose names are saved.
const PEOPLE_MAX: usize = 100;

impl View {
    /// The composer's text, even while there is no conversation yet.
    pub fn draft(&self) -> &str {
        if let Some(ahead) = &self.ahead {
            return &ahead.draft;
        }
        let front = self.front.and_then(|front| self.conversations.get(&front));
        front.map_or(&self.homeless, |conversation| &conversation.draft)
    }

    pub(crate) fn set_draft(&mut self, text: String) {
        if let Some(ahead) = &mut self.ahead {
            ahead.draft = text;
            return;
        }
        let conversation = self.front.and_then(|front| self.conversations.get_mut(&front));
        let draft = conversation.map_or(&mut self.homeless, |conversation| {
            conversation.is_confirming &= conversation.draft == text;
            &mut conversation.draft
        });
        if *draft != text {
            *draft = text;
            self.keep_later();
        }
    }

    /// Restores the previous run's state and its unsent messages.
    pub(super) fn take_up(&mut self, kept: Kept, left: Vec<Note>) {
        self.called_before = kept.names.me;
        self.taken_off.extend(kept.taken_off);
        self.opened_groups.extend(kept.opened_groups);
        for (conv, name, draft) in kept.drafts {
            self.conversation(conv, &name).draft = draft;
        }
        if let Some((conv, name)) = kept.front {
            self.conversation(conv, &name);
            self.front = Some(conv);
        }
        for room in kept.names.rooms {
            if let Some(conversation) = self.conversations.get_mut(&ConversationId::Room(room)) {
                conversation.has_its_id = true;
            }
        }
        for note in left {
            if let Note::Said { nth, to, text, .. } = note {
                self.restore(Ticket::restored(nth), &to, &text);
            }
        }
        for (account, name) in kept.names.people {
            if let Some(conversation) = self.conversations.get_mut(&ConversationId::Person(account))
            {
                conversation.name = name;
            }
        }
    }

    pub(crate) fn keep_later(&mut self) {
        self.keep_at.get_or_insert(self.now + KEEP_AFTER);
    }

    /// Saves all drafts immediately, for a program that is exiting.
    pub fn keep(&mut self) {
        self.keep_at = None;
        let name = |conv: &ConversationId| self.conversations.get(conv).map(|c| c.name.clone());
        let front = self.front.and_then(|front| Some((front, name(&front)?)));
        // Never save a password that is being typed.
        let is_kept = |draft: &str| !draft.is_empty() && password_at(draft).is_none();
        let drafts = self.conversations.iter().filter(|(_, c)| is_kept(&c.draft));
        let drafts = drafts.map(|(conv, c)| (*conv, c.name.clone(), c.draft.clone())).collect();
        let rooms = self.conversations.iter().filter_map(|(conv, c)| match conv {
            ConversationId::Room(room) if self.front == Some(*conv) || is_kept(&c.draft) => {
                c.has_its_id.then_some(*room)
            }
            _ => None,
        });
        let rooms = rooms.collect();
        let (me, people) = (self.my_name().to_owned(), self.people_kept());
        let names = Names { me, people, rooms };
        let taken_off = self.taken_off.iter().copied().collect();
        let opened_groups = self.opened_groups.iter().copied().collect();
        let kept = Kept { front, drafts, names, taken_off, opened_groups };
        self.outputs.push_back(Output::Keep(kept.write()));
    }

    /// The most recent direct conversation partners, with their names.
    fn people_kept(&self) -> Vec<(AccountId, String)> {
        let all = self.conversations.iter().map(|(conv, c)| (c.visited, *conv));
        let mut all: Vec<(u64, ConversationId)> = all.collect();
        all.sort_unstable();
        let people = all.into_iter().rev().filter_map(|(_, conv)| match conv {
            ConversationId::Person(account) => {
                Some((account, self.conversations.get(&conv)?.name.clone()))
            }
            ConversationId::Room(_) => None,
        });
        people.take(PEOPLE_MAX).collect()
    }
}

/// A deliberately injected bug: see `chatty_core::bugs`.
#[cfg(chatty_bugs)]
impl View {
    /// Carries the active draft over to the next conversation.
    pub(super) fn take_draft_along(&mut self, to: ConversationId) {
        let is_on = chatty_core::bugs::is_on(chatty_core::bugs::Bug::DraftFollows);
        let Some(from) = self.front.filter(|from| is_on && *from != to) else { return };
        let draft = self.conversations.get_mut(&from).map(|c| std::mem::take(&mut c.draft));
        let draft = draft.filter(|draft| !draft.is_empty());
        if let (Some(draft), Some(next)) = (draft, self.conversations.get_mut(&to)) {
            next.draft = draft;
        }
    }
}
