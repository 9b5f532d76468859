//! An index that finds the *subscribers* whom a message may notify: the accounts that have
//! subscribed to pushes. Without it, `push.rs` would have to check every member of a room for every
//! message.
//!
//! Besides mentions, a subscriber can ask to be notified of *highlight words*, and of all messages
//! in a room. The index maps those words and rooms to accounts.
//!
//! Entries are never removed, so the index may name too many accounts, and `rules.rs` checks their
//! current settings. The index stays bounded, because each entry comes from a stored register.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::features::account::settings::Setting;

use super::rules::Message;
use crate::chat::features::account::push::{notifies_all_by_default, notify_all_rooms};
use crate::chat::features::account::settings::settings_of;
use crate::chat::registers::PUSH_SUBSCRIPTION;
use crate::chat::state::ReplicatedState;
use crate::store::LoadedState;
use crate::store::register::{Register, RegisterKey};
use crate::types::attention::RoomMention;
use crate::types::event::Event;
use crate::types::id::{AccountId, RoomId};
use crate::types::text::HighlightIndex;

/// The accounts that have ever subscribed, with their highlight words and notify-all rooms.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Interests {
    subscribers: BTreeSet<AccountId>,
    /// Gives each highlight word a number, and finds the words in a text.
    words: HighlightIndex,
    /// The subscribers who have chosen each highlight word, by the number of the word.
    by_word: BTreeMap<usize, BTreeSet<AccountId>>,
    /// The subscribers who have asked to be notified of all messages in each room.
    by_room: BTreeMap<RoomId, BTreeSet<AccountId>>,
}

impl Interests {
    /// Builds the index from the stored registers, when the server starts.
    pub(super) fn load(state: &ReplicatedState, loaded: &LoadedState) -> Self {
        let mut interests = Self::default();
        for register in &loaded.registers {
            if let (RegisterKey::Feature(PUSH_SUBSCRIPTION, ..), Register::Feature { by, .. }) =
                register
            {
                // A subscription's register is written by the account that subscribes.
                interests.add_subscriber(state, *by);
            }
        }
        interests
    }

    pub(super) fn is_empty(&self) -> bool {
        self.subscribers.is_empty()
    }

    /// Adds an account with its current settings, unless it is a subscriber already.
    pub(crate) fn add_subscriber(&mut self, state: &ReplicatedState, account: AccountId) {
        let is_new = self.subscribers.insert(account);
        if is_new {
            self.update(state, account);
        }
    }

    /// Adds an account's current settings, if it is a subscriber.
    pub(crate) fn update(&mut self, state: &ReplicatedState, account: AccountId) {
        if !self.subscribers.contains(&account) {
            return;
        }

        for setting in settings_of(state, account).settings {
            let Setting::Word(word) = setting else { continue };
            self.words.insert(&word);
            if let Some(number) = self.words.number(&word) {
                self.by_word.entry(number).or_default().insert(account);
            }
        }

        for room in notify_all_rooms(state, account).unwrap_or_default().rooms {
            self.by_room.entry(room).or_default().insert(account);
        }
    }

    /// The numbers of the highlight words in a message.
    fn words_in(&self, event: &Event) -> Vec<usize> {
        let text = event.text().unwrap_or_default();
        // A message in a special style, such as a `/me` action, has a prefix that is not searched.
        let without_prefix = event.trailing_fields().manner.unmarked(text);
        self.words.find_in(without_prefix.unwrap_or(text))
    }

    /// Whether a message contains one of the highlight words in a user's settings.
    pub(super) fn is_highlighted(&self, event: &Event, settings: &[Setting]) -> bool {
        let mut user_words = settings.iter().filter_map(|setting| match setting {
            Setting::Word(word) => self.words.number(word),
            _ => None,
        });

        // The message is searched at most once, and only if the user has any highlight words.
        let mut message_words = None;
        user_words.any(|word| {
            let message_words = message_words.get_or_insert_with(|| self.words_in(event));
            message_words.contains(&word)
        })
    }

    /// The subscribers whom a message may notify. `followers` are the followers of its thread.
    pub(super) fn candidates(
        &self,
        state: &ReplicatedState,
        message: &Message<'_>,
        followers: &[AccountId],
    ) -> BTreeSet<AccountId> {
        let event = &*message.line.event;
        let mut accounts = BTreeSet::new();
        if let Some(other_party) = state.direct_with(event.room, event.actor) {
            accounts.insert(other_party);
        } else if message.details.attention.room_mention == Some(RoomMention::Channel)
            || notifies_all_by_default(state, event.room)
        {
            accounts.extend(state.members(event.room));
        } else {
            let words = self.words_in(event);
            accounts.extend(words.iter().filter_map(|word| self.by_word.get(word)).flatten());
            accounts.extend(self.by_room.get(&event.room).into_iter().flatten());
            accounts.extend(message.mentions.iter().chain(followers));
            accounts.retain(|account| state.is_member(event.room, *account));
        }

        accounts.retain(|account| self.subscribers.contains(account));
        accounts
    }
}
