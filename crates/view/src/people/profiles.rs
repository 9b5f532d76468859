//! Loads the profiles that the front end shows, and keeps them current.
//!
//! Besides the *shown* profiles, it holds *pinned* ones, whose names the user may type, and *spare*
//! ones, which were shown earlier.
//!
//! A server sends changes only for the last [`WATCHED_MAX`] profiles that a session has requested.
//! A profile that drops out of those is requested again, so that none stays outdated or outlives
//! its account. One request is pending at a time.

use std::time::Duration;

use chatty_protocol::features::profiles::{GetProfiles, PROFILES_MAX, UserProfile, WATCHED_MAX};
use chatty_protocol::id::AccountId;
use chatty_protocol::time::Time;
use serde::{Deserialize, Serialize};

use super::send;
use crate::requests::PeopleRequest;
use crate::session::Session;

/// The most accounts and nicknames that count as shown.
const ACCOUNTS_MAX: usize = 520;
const NICKS_MAX: usize = 100;
/// The most profiles that are loaded so that their names can be typed.
pub(super) const PINNED_MAX: usize = 200;
/// How many profiles are retained besides those, so that switching conversations shows names at
/// once.
pub(crate) const SPARE_MAX: usize = 170;
const _: () = assert!(ACCOUNTS_MAX + NICKS_MAX + SPARE_MAX + PINNED_MAX < WATCHED_MAX);
/// A longer text can't be a nickname, and a server would refuse the whole request because of it.
const NICK_BYTES_MAX: usize = 128;
/// The pause after a request, which leaves most of the rate limit to the user.
const PAUSE: Duration = Duration::from_millis(200);
/// How long the profiles that are not shown wait after connecting.
const SPARE_DELAY: Duration = Duration::from_secs(5);

/// What the offline cache holds of a profile.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredName {
    account: AccountId,
    nick: String,
    name: String,
    is_ambiguous: bool,
    is_external: bool,
}

/// One account whose profile is loaded or wanted.
#[derive(Clone, Debug, Default)]
struct Entry {
    account: AccountId,
    /// `None` until the profile is loaded, and for an unknown account.
    profile: Option<UserProfile>,
    /// The profile's nickname in lower case.
    nick: String,
    /// The server sends the profile's changes while [`Profiles::requested`] is below this.
    watched_until: usize,
    /// The last [`Profiles::round`] in which the profile was shown or pinned.
    shown_in: u64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Profiles {
    /// Sorted by account.
    entries: Vec<Entry>,
    /// The users that the front end shows and knows by account.
    accounts: Vec<AccountId>,
    /// The users that it shows and knows only by nickname, in lower case.
    nicks: Vec<String>,
    /// Whose profiles are needed whatever the front end shows.
    pinned: Vec<AccountId>,
    /// Those of the nicknames that the current server was asked for.
    requested_nicks: Vec<String>,
    /// How many profiles have been requested.
    requested: usize,
    /// How often the entries have been checked.
    round: u64,
    /// When to look for profiles to request.
    check_at: Option<Time>,
    /// No request is sent before this time.
    paused_until: Time,
    /// No spare profile is requested before this time.
    spare_at: Time,
    is_requesting: bool,
}

impl Profiles {
    /// Forgets everything but whom the front end shows.
    pub(super) fn reset(&mut self) {
        let Self { accounts, nicks, .. } = std::mem::take(self);
        self.accounts = accounts;
        self.nicks = nicks;
    }

    fn position(&self, account: AccountId) -> Result<usize, usize> {
        self.entries.binary_search_by_key(&account, |entry| entry.account)
    }

    /// An account's entry, which is created if there is none.
    fn entry(&mut self, account: AccountId) -> &mut Entry {
        let at = self.position(account).unwrap_or_else(|at| {
            self.entries.insert(at, Entry { account, shown_in: self.round, ..Entry::default() });
            at
        });
        &mut self.entries[at]
    }

    fn insert(&mut self, profile: UserProfile) {
        let entry = self.entry(profile.account);
        entry.nick = profile.nick.to_lowercase();
        entry.profile = Some(profile);
    }

    pub(super) fn get(&self, account: AccountId) -> Option<&UserProfile> {
        self.entries[self.position(account).ok()?].profile.as_ref()
    }

    /// The profiles of users who can be found and messaged, which excludes imported authors.
    pub(super) fn iter(&self) -> impl Iterator<Item = &UserProfile> {
        self.loaded().filter(|profile| !profile.account.is_imported())
    }

    fn loaded(&self) -> impl Iterator<Item = &UserProfile> {
        self.entries
            .iter()
            .filter_map(|entry| entry.profile.as_ref())
            .filter(|profile| !profile.is_deleted)
    }

    fn named(&self, nick: &str) -> Option<AccountId> {
        self.entries
            .iter()
            .find(|entry| entry.nick == nick && !entry.account.is_imported())
            .map(|entry| entry.account)
    }

    /// The accounts that the front end shows, as far as they are known.
    pub(super) fn shown(&self) -> impl Iterator<Item = AccountId> {
        let named = self.nicks.iter().filter_map(|nick| self.named(nick));
        self.accounts
            .iter()
            .copied()
            .chain(named.filter(|account| !self.accounts.contains(account)))
    }

    /// Replaces the users that the front end shows.
    pub(super) fn show(&mut self, accounts: impl Iterator<Item = AccountId>, nicks: &[String]) {
        self.accounts =
            accounts.filter(|account| !account.is_webhook()).take(ACCOUNTS_MAX).collect();
        let nicks = nicks.iter().map(|nick| nick.to_lowercase());
        let nicks = nicks.filter(|nick| (1..=NICK_BYTES_MAX).contains(&nick.len()));
        self.nicks = nicks.take(NICKS_MAX).collect();
        self.requested_nicks.retain(|nick| self.nicks.contains(nick));
        self.check_soon();
    }

    const fn check_soon(&mut self) {
        self.check_at = Some(self.paused_until);
    }

    /// Fetches one profile again.
    pub(super) fn invalidate(&mut self, account: AccountId) {
        self.entry(account).watched_until = 0;
        self.check_soon();
    }

    /// Fetches all profiles again, starting at this time.
    pub(super) fn fetch_again(&mut self, at: Time) {
        self.entries.iter_mut().for_each(|entry| entry.watched_until = 0);
        self.requested_nicks.clear();
        self.paused_until = at;
        self.spare_at = at + SPARE_DELAY;
        self.check_soon();
    }

    pub(super) fn on_profiles(&mut self, profiles: Vec<UserProfile>) {
        for profile in profiles {
            // A profile without an entry is only wanted if it is shown by nickname.
            if self.position(profile.account).is_err() {
                if !self.nicks.contains(&profile.nick.to_lowercase()) {
                    continue;
                }
                // Its position in the request is unknown, so assume the earliest.
                self.entry(profile.account).watched_until =
                    self.requested + WATCHED_MAX - PROFILES_MAX;
            }
            self.insert(profile);
        }
    }

    pub(super) fn on_response(&mut self, retry_at: Option<Time>) {
        self.is_requesting = false;
        match retry_at {
            Some(at) => self.fetch_again(at),
            None => self.check_soon(),
        }
    }

    pub(super) fn deadline(&self) -> Option<Time> {
        self.check_at.filter(|_| !self.is_requesting)
    }

    /// Builds a request, which the caller must send, and counts its profiles as watched.
    pub(super) fn request(&mut self, accounts: Vec<AccountId>, nicks: Vec<String>) -> GetProfiles {
        for account in &accounts {
            self.requested += 1;
            self.entry(*account).watched_until = self.requested + WATCHED_MAX;
        }
        self.requested += nicks.len();
        self.requested_nicks.extend_from_slice(&nicks);
        GetProfiles::new(accounts, nicks)
    }

    /// Whether a shown profile has yet to be requested, which may wait for the pause after the
    /// previous request.
    pub(crate) fn has_unrequested(&self) -> bool {
        self.accounts.iter().any(|account| self.position(*account).is_err())
    }

    /// Sends the next batch, if one is due.
    pub(super) fn advance(&mut self, pinned: Vec<AccountId>, session: &mut Session) {
        if self.pinned != pinned {
            self.pinned = pinned;
            self.check_soon();
        }

        let now = session.now();
        if self.deadline().is_none_or(|at| now < at) {
            return;
        }

        self.start_round();
        let is_new =
            |nick: &&String| !self.requested_nicks.contains(nick) && self.named(nick).is_none();
        let nicks: Vec<_> = self.nicks.iter().filter(is_new).take(PROFILES_MAX).cloned().collect();

        let outdated = self.entries.iter().filter(|entry| entry.watched_until <= self.requested);
        let (shown, spare): (Vec<_>, Vec<_>) =
            outdated.partition(|entry| entry.shown_in == self.round);
        self.check_at = if spare.is_empty() { None } else { Some(self.spare_at) };

        let due = shown.iter().chain(spare.iter().filter(|_| self.spare_at <= now));
        let accounts: Vec<_> =
            due.map(|entry| entry.account).take(PROFILES_MAX - nicks.len()).collect();
        if !(accounts.is_empty() && nicks.is_empty()) {
            self.is_requesting = true;
            self.paused_until = now + PAUSE;
            send(PeopleRequest::Profiles, &self.request(accounts, nicks), session);
        }
    }

    /// Makes entries for everyone who is shown, and drops those that were shown longest ago.
    fn start_round(&mut self) {
        self.round += 1;
        let needed: Vec<_> = self.shown().chain(self.pinned.iter().copied()).collect();
        for account in needed {
            self.entry(account).shown_in = self.round;
        }

        let spare = self.entries.iter().filter(|entry| entry.shown_in < self.round).count();
        let excess = spare.saturating_sub(SPARE_MAX);
        for _ in 0..excess {
            let oldest = (0..self.entries.len()).min_by_key(|at| self.entries[*at].shown_in);
            if let Some(oldest) = oldest {
                self.entries.remove(oldest);
            }
        }
    }

    /// The full names and the external members, for the offline cache.
    pub(crate) fn stored_names(&self) -> Vec<StoredName> {
        let stored = |profile: &UserProfile| StoredName {
            account: profile.account,
            nick: profile.nick.clone(),
            name: profile.name.clone(),
            is_ambiguous: profile.is_name_ambiguous,
            is_external: profile.is_external,
        };
        self.loaded()
            .filter(|profile| !profile.name.is_empty() || profile.is_external)
            .map(stored)
            .collect()
    }

    pub(crate) fn restore(&mut self, names: Vec<StoredName>) {
        for StoredName { account, nick, name, is_ambiguous, is_external } in names {
            let mut profile = UserProfile::new(account, nick);
            profile.name = name;
            profile.is_name_ambiguous = is_ambiguous;
            profile.is_external = is_external;
            self.insert(profile);
        }
    }
}
