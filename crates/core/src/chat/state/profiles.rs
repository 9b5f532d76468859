//! Reads users' profiles, and indexes them for two purposes.
//!
//! - The *directory* lists and searches users. It has one text for each account, which consists of
//!   the full name, the nickname and the title, without case or accents.
//! - Clients warn of *namesakes*, which are users whose names look alike, such as `Bill` and
//!   `BiII`. An *appearance* is a hash that such names have in common.
//!
//! An account inherits the fields that it has never set from its imported identities: see
//! `identities.rs`.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use serde::de::DeserializeOwned;
use unicode_normalization::UnicodeNormalization as _;

use super::ReplicatedState;
use crate::chat::registers;
use crate::chat::registers::TypedKey;
use crate::types::id::AccountId;
use crate::types::strings::name::fold;

/// A text field of a profile. Each is a separate register in its account's own room, so that
/// changes to different fields don't compete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ProfileField {
    /// The full name, as opposed to the nickname.
    Name = 0,
    Title = 1,
    TimeZone = 2,
}

/// An index of every account that has a nickname. It is derived from the registers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct ProfileIndex {
    /// What the two sets below contain for each account.
    entries: BTreeMap<AccountId, IndexEntry>,
    /// The directory: the accounts in the order of their texts.
    by_text: BTreeSet<(Arc<str>, AccountId)>,
    /// The accounts by each appearance of their names.
    by_appearance: BTreeSet<(u64, AccountId)>,
}

/// What is indexed for one account.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct IndexEntry {
    /// The [`searchable`] form of the full name, the nickname and the title, on one line each.
    /// Without a full name, it starts with the nickname.
    text: Arc<str>,
    /// The [`appearances`] of the full name and the nickname.
    appearances: Box<[u64]>,
}

/// Whether a character is in Unicode's block of combining diacritical marks.
const fn is_accent(c: char) -> bool {
    matches!(c, '\u{300}'..='\u{36f}')
}

/// The form in which texts are compared in a search: without case, width and accents.
pub(crate) fn searchable(text: &str) -> String {
    // `nfd` splits an accented letter into the plain letter and the accent.
    fold(text).replace('ß', "ss").nfd().filter(|c| !is_accent(*c)).collect()
}

/// The letters and digits of a name, with one form for all that look alike (Unicode Technical
/// Standard 39).
pub(crate) fn skeleton(name: &str) -> String {
    let unify_look_alikes = |text: &str| unicode_security::skeleton(text).collect::<String>();
    let normalized: String = name.nfkc().collect();

    // Look-alikes are unified twice, because a letter's lower case has other look-alikes.
    let lowercase = unify_look_alikes(&normalized).to_lowercase();
    let unified = unify_look_alikes(&lowercase);

    // A capital I has become an l, so a small i must become one too, or case would matter.
    unified.replace('i', "l").replace(|c: char| !c.is_alphanumeric(), "")
}

/// Hashes of the [`skeleton`] of a name, as written and with its case folded. Both are needed,
/// because a capital and its lower case can resemble different letters.
fn appearances(name: &str) -> [u64; 2] {
    [name, &fold(name)].map(|form| crate::types::image::digest(skeleton(form).as_bytes()) as u64)
}

impl ProfileIndex {
    /// Replaces an account's entry, or removes it if `entry` is `None`.
    fn replace(&mut self, account: AccountId, entry: Option<IndexEntry>) {
        if let Some(old) = self.entries.remove(&account) {
            self.by_text.remove(&(old.text, account));
            for hash in old.appearances {
                self.by_appearance.remove(&(hash, account));
            }
        }
        if let Some(entry) = entry {
            self.by_text.insert((Arc::clone(&entry.text), account));
            self.by_appearance.extend(entry.appearances.iter().map(|hash| (*hash, account)));
            self.entries.insert(account, entry);
        }
    }

    /// The first other account whose name or nickname has the appearance `hash`.
    fn namesake(&self, account: AccountId, hash: u64) -> Option<AccountId> {
        let with_hash = (hash, AccountId::new(0))..=(hash, AccountId::new(u128::MAX));
        self.by_appearance.range(with_hash).map(|(_, other)| *other).find(|other| *other != account)
    }
}

impl ReplicatedState {
    /// A text field of an account's profile. It is empty if it is not set.
    pub(crate) fn profile_field(&self, account: AccountId, field: ProfileField) -> String {
        self.profile_value(account, |user| registers::profile_text(user, field))
    }

    /// One part of an account's profile: its own value, an inherited one, or else the default.
    /// `register` gives the key of that part for a user.
    pub(crate) fn profile_value<V: DeserializeOwned + Default>(
        &self,
        account: AccountId,
        register: impl Fn(AccountId) -> TypedKey<V>,
    ) -> V {
        self.profile_source(account, &register)
            .and_then(|source| self.get(register(source)))
            .unwrap_or_default()
    }

    /// Updates the index after an account's nickname or profile has changed. If `account` is an
    /// imported identity that another account has taken over, that account's entry is updated.
    pub(super) fn reindex_profile(&mut self, account: AccountId) {
        let account = self.identity_holder(account).unwrap_or(account);
        // An account without a nickname has no entry.
        let entry = self.nick_request(account).map(|(_, nick)| {
            let name = self.profile_field(account, ProfileField::Name);
            let title = self.profile_field(account, ProfileField::Title);
            let text = searchable(format!("{name}\n{nick}\n{title}").trim());

            let names = [&name, nick].into_iter().filter(|name| !name.is_empty());
            let hashes: BTreeSet<u64> = names.flat_map(appearances).collect();
            IndexEntry { text: text.into(), appearances: hashes.into_iter().collect() }
        });
        self.profiles.replace(account, entry);
    }

    /// The directory's entries in order, each a searchable text and its account. They start after
    /// the entry `after`, or at the beginning if that is `None`.
    pub(crate) fn directory(
        &self,
        after: Option<(&str, AccountId)>,
    ) -> impl Iterator<Item = (&str, AccountId)> {
        let from = after.map_or(Bound::Unbounded, |(text, id)| Bound::Excluded((text.into(), id)));
        self.profiles.by_text.range((from, Bound::Unbounded)).map(|(text, id)| (&**text, *id))
    }

    /// The users whose full name is `name`. If there are none, the users whose first name it is.
    pub(crate) fn with_name(&self, name: &str) -> Vec<AccountId> {
        let name = searchable(name);
        // In a searchable text, a line break ends the full name, and a space ends a first name.
        let by_full_name = self.accounts_with_text_prefix(&format!("{name}\n"));
        if !by_full_name.is_empty() {
            return by_full_name;
        }
        self.accounts_with_text_prefix(&format!("{name} "))
    }

    /// The accounts whose searchable text starts with `prefix`.
    fn accounts_with_text_prefix(&self, prefix: &str) -> Vec<AccountId> {
        self.directory(Some((prefix, AccountId::new(0))))
            .take_while(|(text, _)| text.starts_with(prefix))
            .map(|(_, account)| account)
            .collect()
    }

    /// Whether `name`, which is the account's full name, looks like another user's full name or
    /// nickname.
    pub(crate) fn has_namesake(&self, account: AccountId, name: &str) -> bool {
        appearances(name).into_iter().any(|hash| self.profiles.namesake(account, hash).is_some())
            || self.account(name).is_some_and(|holder| holder != account)
    }

    /// For each appearance of an account's names, the first other account that shares it. These are
    /// the users whose names may have been unique until this account got its own.
    pub(crate) fn namesakes(&self, account: AccountId) -> impl Iterator<Item = AccountId> {
        let entry = self.profiles.entries.get(&account);
        let hashes = entry.into_iter().flat_map(|entry| &entry.appearances);
        hashes.filter_map(move |hash| self.profiles.namesake(account, *hash))
    }
}
