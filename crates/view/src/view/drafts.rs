//! Drafts, which belong to their conversations and survive a restart.

use std::time::Duration;

use chatty_core::client::{Journal, Ticket, named};
use chatty_core::id::AccountId;
use chatty_core::session::Target;
use chatty_core::types::sort;

use super::{Output, View};
use crate::commands::grammar::password_at;
use crate::model::ConversationId;
use crate::saved_state::{SavedNames, SavedState};

/// The delay before a changed draft is saved.
const SAVE_DELAY: Duration = Duration::from_secs(1);
/// The maximum number of conversation partners whose names are saved.
const PEOPLE_MAX: usize = 100;

impl View {
    /// The composer's text, even while there is no conversation yet.
    pub fn draft(&self) -> &str {
        if let Some(ahead) = &self.type_ahead_buffer {
            return &ahead.draft;
        }
        let front = self.active.and_then(|front| self.conversations.get(&front));
        front.map_or(&self.initial_draft, |conversation| &conversation.draft)
    }

    pub(crate) fn set_draft(&mut self, text: String) {
        if let Some(ahead) = &mut self.type_ahead_buffer {
            ahead.draft = text;
            return;
        }
        let conversation = self.active.and_then(|front| self.conversations.get_mut(&front));
        let draft = conversation.map_or(&mut self.initial_draft, |conversation| {
            conversation.is_confirming &= conversation.draft == text;
            &mut conversation.draft
        });
        if *draft != text {
            *draft = text;
            self.save_later();
        }
    }

    /// Restores the previous run's state and its unsent messages.
    pub(super) fn restore_state(&mut self, kept: SavedState, journal: &Journal) {
        self.previous_nick = kept.names.me;
        self.closed_directs.extend(kept.closed_directs);
        self.opened_groups.extend(kept.opened_groups);
        for (conv, name, draft) in kept.drafts {
            self.conversation(conv, &name).draft = draft;
        }
        if let Some((conv, name)) = kept.active {
            self.conversation(conv, &name);
            self.active = Some(conv);
        }
        for room in kept.names.rooms {
            if let Some(conversation) = self.conversations.get_mut(&ConversationId::Room(room)) {
                conversation.has_its_id = true;
            }
        }
        for (&nth, message) in journal.messages() {
            let to = match (&message.to, journal.room(nth)) {
                (Target::Room(name), Some(room)) => Target::Room(named(room, name)),
                (to, _) => to.clone(),
            };
            self.restore(Ticket::restored(nth), &to, &message.text, journal.extras(nth));
        }
        for (account, name) in kept.names.people {
            if let Some(conversation) = self.conversations.get_mut(&ConversationId::Person(account))
            {
                conversation.name = name;
            }
        }
    }

    pub(crate) fn save_later(&mut self) {
        self.save_at.get_or_insert(self.now + SAVE_DELAY);
    }

    /// Saves all drafts immediately, for a program that is exiting.
    pub fn keep(&mut self) {
        self.save_at = None;
        let name = |conv: &ConversationId| self.conversations.get(conv).map(|c| c.name.clone());
        let front = self.active.and_then(|front| Some((front, name(&front)?)));
        // Never save a password that is being typed.
        let is_kept = |draft: &str| !draft.is_empty() && password_at(draft).is_none();
        let drafts = self.conversations.iter().filter(|(_, c)| is_kept(c.lasting_draft()));
        let drafts =
            drafts.map(|(conv, c)| (*conv, c.name.clone(), c.lasting_draft().to_owned())).collect();
        let rooms = self.conversations.iter().filter_map(|(conv, c)| match conv {
            ConversationId::Room(room)
                if self.active == Some(*conv) || is_kept(c.lasting_draft()) =>
            {
                c.has_its_id.then_some(*room)
            }
            _ => None,
        });
        let rooms = rooms.collect();
        let (me, people) = (self.my_name().to_owned(), self.recent_partners());
        let names = SavedNames { me, people, rooms };
        let taken_off = self.closed_directs.iter().copied().collect();
        let opened_groups = self.opened_groups.iter().copied().collect();
        let kept =
            SavedState { active: front, drafts, names, closed_directs: taken_off, opened_groups };
        self.outputs.push_back(Output::Keep(kept.write()));
    }

    /// The most recent direct conversation partners, with their names.
    fn recent_partners(&self) -> Vec<(AccountId, String)> {
        let all = self.conversations.iter().map(|(conv, c)| (c.visited, *conv));
        let mut all: Vec<(u64, ConversationId)> = all.collect();
        sort::by(&mut all, Ord::cmp);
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
        let Some(from) = self.active.filter(|from| is_on && *from != to) else { return };
        let draft = self.conversations.get_mut(&from).map(|c| std::mem::take(&mut c.draft));
        let draft = draft.filter(|draft| !draft.is_empty());
        if let (Some(draft), Some(next)) = (draft, self.conversations.get_mut(&to)) {
            next.draft = draft;
        }
    }
}
