//! An index of the subscribers whom a message may notify, so that only `@channel` considers them all.
//!
//! Entries are only added, which the registers bound. `rules.rs` checks the current settings.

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
    words: HighlightIndex,
    by_word: BTreeMap<usize, BTreeSet<AccountId>>,
    by_room: BTreeMap<RoomId, BTreeSet<AccountId>>,
}

impl Interests {
    pub(super) fn load(state: &ReplicatedState, loaded: &LoadedState) -> Self {
        let mut interests = Self::default();
        for register in &loaded.registers {
            if let (RegisterKey::Feature(PUSH_SUBSCRIPTION, ..), Register::Feature { by, .. }) =
                register
            {
                interests.add_subscriber(state, *by);
            }
        }
        interests
    }

    pub(super) fn is_empty(&self) -> bool {
        self.subscribers.is_empty()
    }

    pub(crate) fn add_subscriber(&mut self, state: &ReplicatedState, account: AccountId) {
        if self.subscribers.insert(account) {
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
    fn words_in(&self, message: &Event) -> Vec<usize> {
        let text = message.text().unwrap_or_default();
        self.words.find_in(message.trailing_fields().manner.unmarked(text).unwrap_or(text))
    }

    /// Whether a message contains one of these settings' highlight words.
    pub(super) fn is_highlighted(&self, message: &Event, settings: &[Setting]) -> bool {
        let mut words = settings.iter().filter_map(|setting| match setting {
            Setting::Word(word) => self.words.number(word),
            _ => None,
        });
        let mut found = None;
        words.any(|word| found.get_or_insert_with(|| self.words_in(message)).contains(&word))
    }

    /// The subscribers whom a message may notify.
    pub(super) fn candidates(
        &self,
        state: &ReplicatedState,
        decoded: &Message<'_>,
        followers: &[AccountId],
    ) -> BTreeSet<AccountId> {
        let message = &*decoded.line.event;
        let mut accounts = BTreeSet::new();
        if let Some(other) = state.direct_with(message.room, message.actor) {
            accounts.insert(other);
        } else if decoded.details.attention.room_mention == Some(RoomMention::Channel)
            || notifies_all_by_default(state, message.room)
        {
            accounts.extend(state.members(message.room));
        } else {
            let words = self.words_in(message);
            let lists = words.iter().filter_map(|word| self.by_word.get(word));
            accounts.extend(lists.chain(self.by_room.get(&message.room)).flatten());
            accounts.extend(decoded.mentions.iter().chain(followers));
            accounts.retain(|account| state.is_member(message.room, *account));
        }
        accounts.retain(|account| self.subscribers.contains(account));
        accounts
    }
}
