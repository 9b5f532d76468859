//! Stored profiles, and the index for searching them and for finding names that look alike.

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

/// Each field is a register in its account's own room, so that changes to different ones don't compete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ProfileField {
    Name = 0,
    Title = 1,
    TimeZone = 2,
}

/// Derived from the registers. It has every account with a nickname.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct ProfileIndex {
    entries: BTreeMap<AccountId, IndexEntry>,
    by_text: BTreeSet<(Arc<str>, AccountId)>,
    by_appearance: BTreeSet<(u64, AccountId)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct IndexEntry {
    /// The [`searchable`] form of the name, the nickname and the title.
    text: Arc<str>,
    /// The [`appearances`] of the name and the nickname.
    appearances: Box<[u64]>,
}

const fn is_accent(c: char) -> bool {
    matches!(c, '\u{300}'..='\u{36f}')
}

/// A text without case, width and accents.
pub(crate) fn searchable(text: &str) -> String {
    fold(text).replace('ß', "ss").nfd().filter(|c| !is_accent(*c)).collect()
}

/// The letters and digits of a name, with one form for all that look alike (Unicode Technical Standard 39).
pub(crate) fn skeleton(name: &str) -> String {
    let simplify = |text: &str| unicode_security::skeleton(text).into_iter().collect::<String>();
    let simple = simplify(&simplify(&name.nfkc().into_iter().collect::<String>()).to_lowercase());
    // A capital I has already become an l.
    simple.replace('i', "l").replace(|c: char| !c.is_alphanumeric(), "")
}

/// Hashes of a name's skeletons. A capital can resemble another letter than its lower case does.
fn appearances(name: &str) -> [u64; 2] {
    [name, &fold(name)].map(|form| crate::types::image::digest(skeleton(form).as_bytes()) as u64)
}

impl ProfileIndex {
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

    /// The first other account that looks like this.
    fn namesake(&self, account: AccountId, hash: u64) -> Option<AccountId> {
        let all = (hash, AccountId::new(0))..=(hash, AccountId::new(u128::MAX));
        self.by_appearance.range(all).map(|(_, other)| *other).find(|other| *other != account)
    }
}

impl ReplicatedState {
    /// A field of a profile, or its default.
    pub(crate) fn profile_field(&self, account: AccountId, field: ProfileField) -> String {
        self.profile_value(account, |user| registers::profile_text(user, field))
    }

    /// The value of one of the registers of a profile, which the account may have inherited.
    pub(crate) fn profile_value<V: DeserializeOwned + Default>(
        &self,
        account: AccountId,
        register: impl Fn(AccountId) -> TypedKey<V>,
    ) -> V {
        self.profile_source(account, &register)
            .and_then(|source| self.get(register(source)))
            .unwrap_or_default()
    }

    /// Updates the index after an account's nickname or profile has changed, or that of an identity that it holds.
    pub(super) fn reindex_profile(&mut self, account: AccountId) {
        let account = self.identity_holder(account).unwrap_or(account);
        let entry = self.nick_request(account).map(|(_, nick)| {
            let [name, title]: [String; 2] = [ProfileField::Name, ProfileField::Title]
                .map(|field| self.profile_field(account, field));
            let names = [&name, nick].into_iter().filter(|name| !name.is_empty());
            IndexEntry {
                text: searchable(format!("{name}\n{nick}\n{title}").trim()).into(),
                appearances: names
                    .flat_map(appearances)
                    .collect::<BTreeSet<_>>()
                    .into_iter()
                    .collect(),
            }
        });
        self.profiles.replace(account, entry);
    }

    /// The accounts after a position in the order of their names, each with its searchable text.
    pub(crate) fn directory(
        &self,
        after: Option<(&str, AccountId)>,
    ) -> impl Iterator<Item = (&str, AccountId)> {
        let from = after.map_or(Bound::Unbounded, |(text, id)| Bound::Excluded((text.into(), id)));
        self.profiles.by_text.range((from, Bound::Unbounded)).map(|(text, id)| (&**text, *id))
    }

    /// The users whose full name is this one, or else starts with it as a first name.
    pub(crate) fn with_name(&self, name: &str) -> Vec<AccountId> {
        let name = searchable(name);
        let starting_with = |start: String| {
            let from = self.directory(Some((&start, AccountId::new(0))));
            from.take_while(|(text, _)| text.starts_with(&start))
                .map(|(_, account)| account)
                .collect::<Vec<_>>()
        };
        let full = starting_with(format!("{name}\n"));
        if full.is_empty() { starting_with(format!("{name} ")) } else { full }
    }

    /// Whether an account's full name looks like another user's name or nickname.
    pub(crate) fn has_namesake(&self, account: AccountId, name: &str) -> bool {
        appearances(name).into_iter().any(|hash| self.profiles.namesake(account, hash).is_some())
            || self.account(name).is_some_and(|holder| holder != account)
    }

    /// The accounts whose names may have been unique before this one got its names.
    pub(crate) fn namesakes(&self, account: AccountId) -> impl Iterator<Item = AccountId> {
        let hashes = self
            .profiles
            .entries
            .get(&account)
            .into_iter()
            .flat_map(|profile| &profile.appearances);
        hashes.filter_map(move |hash| self.profiles.namesake(account, *hash))
    }
}
