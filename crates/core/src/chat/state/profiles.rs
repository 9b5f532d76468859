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

/// A text field of a profile. Each is a separate register in its account's own room, so that
/// changes to different fields don't compete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ProfileField {
    Name = 0,
    Title = 1,
    TimeZone = 2,
}

/// An index of every account that has a nickname. It is derived from the registers.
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

/// The letters and digits of a name, with one form for all that look alike (Unicode Technical
/// Standard 39).
pub(crate) fn skeleton(name: &str) -> String {
    let simplify = |text: &str| unicode_security::skeleton(text).collect::<String>();
    let normalized: String = name.nfkc().collect();
    let lowercase = simplify(&normalized).to_lowercase();
    let simple = simplify(&lowercase);

    // A capital I has already become an l.
    simple.replace('i', "l").replace(|c: char| !c.is_alphanumeric(), "")
}

/// Hashes of the [`skeleton`] of a name, as written and with its case folded. Both are needed,
/// because a capital and its lower case can resemble different letters.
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

    /// The first other account whose name or nickname has the appearance `hash`.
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

    /// Updates the index after an account's nickname or profile has changed. For an identity that
    /// an account holds, it updates the holder's entry.
    pub(super) fn reindex_profile(&mut self, account: AccountId) {
        let account = self.identity_holder(account).unwrap_or(account);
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

    /// Whether an account's full name looks like another user's name or nickname.
    pub(crate) fn has_namesake(&self, account: AccountId, name: &str) -> bool {
        appearances(name).into_iter().any(|hash| self.profiles.namesake(account, hash).is_some())
            || self.account(name).is_some_and(|holder| holder != account)
    }

    /// For each appearance of this account's names, the first other account that shares it. Their
    /// names may have been unique until this account got its own.
    pub(crate) fn namesakes(&self, account: AccountId) -> impl Iterator<Item = AccountId> {
        let entry = self.profiles.entries.get(&account);
        let hashes = entry.into_iter().flat_map(|entry| &entry.appearances);
        hashes.filter_map(move |hash| self.profiles.namesake(account, *hash))
    }
}
