//! Decides who holds each nickname.
//!
//! Several users can claim the same name, for example during a partition, but it has one holder:
//! the first to register it, or else the first of its current claimants, accounts before visitors.
//! The others get it with a suffix, as in `bob~3fa9c1`. Names are compared in their folded form
//! (see [`fold`]). A guest is an account without a registered name. A visitor has no account.
//!
//! The name of a long-absent guest is released, or "freed" (`sessions/auth/guest_expiry.rs`). Their
//! claim remains with the lowest priority: it no longer holds the name, but they can still be found
//! by it.

use std::collections::{BTreeMap, BTreeSet};

use crate::bugs::bug;
use crate::chat::accounts::{GuestUsage, LAST_USED, NAME};
use crate::chat::registers;
use crate::chat::state::ReplicatedState;
use crate::chat::state::visitors::Visitor;
use crate::store::register::{Register, RegisterKey};
use crate::types::id::{AccountId, Origin};
use crate::types::small_map::SmallMap;
use crate::types::strings::name::fold;
use crate::types::time::{Hlc, Key};

/// The maximum number of accounts tried for a name at login: its holder, and others who registered
/// it during a partition.
const LOGINS_MAX: usize = 3;

/// How many claims to a name decide its next holder. One user can have two of them.
const DECISIVE_CLAIMS: usize = 3;

/// A visitor whose name this server does not remember is shown under this one, with their suffix.
const VISITOR_NAME: &str = "visitor";

/// Deleted accounts are shown under this name, with their suffix.
const DELETED_NAME: &str = "deleted";

/// Who claims which name. It is derived from the registers, and rebuilt at start.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct NickIndex {
    /// The claims to each folded name. The first one holds it.
    claims: BTreeMap<String, SmallMap<Claim, AccountId>>,
    /// The registered name of each account that has one.
    registered: BTreeMap<AccountId, (Key, String)>,
    /// Each guest's last visit. An unrecorded visit counts as long ago.
    used: BTreeSet<(Hlc, AccountId)>,
    /// Guests whose names were released, with the event that did it.
    freed: BTreeMap<AccountId, Key>,
    /// The deleted accounts, by suffix.
    deleted: BTreeSet<(String, AccountId)>,
    /// The folded names of the user groups. No account holds one, or it would get the group's
    /// alerts.
    groups: BTreeSet<String>,
}

/// The kind of a claim, and the event that made it.
type Claim = (ClaimKind, Key);

/// The kind of a [`Claim`], strongest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum ClaimKind {
    /// The account registered the name.
    Registered,
    /// The account requested the name as its nickname.
    Requested,
    /// A visitor uses or has reserved the name.
    Visiting,
    /// The account requested the name, which was later released.
    Freed,
}

/// An account's last requested nickname, with the event that requested it.
pub(crate) type NickRequest<'a> = Option<(Key, &'a str)>;

impl NickIndex {
    /// Handles a nickname change. Returns the accounts whose names change.
    pub(crate) fn on_nick_change(
        &mut self,
        account: AccountId,
        before: NickRequest<'_>,
        now: NickRequest<'_>,
    ) -> BTreeSet<AccountId> {
        let before = self.claims_of(account, before);
        let now = self.claims_of(account, now);
        self.replace(account, before, now)
    }

    /// Takes the folded names of all user groups. Returns the accounts whose names change.
    pub(crate) fn on_groups_change(&mut self, groups: BTreeSet<String>) -> BTreeSet<AccountId> {
        let changed = groups.symmetric_difference(&self.groups);
        let first_claimant = |name: &String| self.claims.get(name)?.values().next().copied();
        let renamed = changed.filter_map(first_claimant).collect();
        self.groups = groups;
        renamed
    }

    /// Handles a change to a visitor's names.
    pub(crate) fn on_visitor_change(
        &mut self,
        account: AccountId,
        before: &Visitor,
        now: &Visitor,
    ) {
        let claims = |visitor: &Visitor| {
            // No event makes the claim, so the ID breaks ties.
            let key = |hlc| Key { hlc, origin: Origin::new(account.bits()), seq: 0 };
            visitor
                .claims()
                .map(|claim| (fold(&claim.nick), (ClaimKind::Visiting, key(claim.at))))
                .collect()
        };
        self.replace(account, claims(before), claims(now));
    }

    /// Adds a guest who got their first name and has no recorded visit yet.
    pub(crate) fn add_guest(&mut self, account: AccountId) {
        self.used.insert((Hlc::default(), account));
    }

    /// Handles a write to one of an account's registers. Returns the accounts whose names change.
    ///
    /// `about` says which register it is. `key` and `value` are those of the new write, and
    /// `before` is the key of the write that it replaces.
    pub(crate) fn on_account_change(
        &mut self,
        account: AccountId,
        requested_nick: NickRequest<'_>,
        about: u128,
        before: Option<Key>,
        key: Key,
        value: &[u8],
    ) -> BTreeSet<AccountId> {
        let old_claims = self.claims_of(account, requested_nick);
        match about {
            NAME => {
                if let Some(name) = registers::registered_name(account).decode(value) {
                    self.registered.insert(account, (key, name.into()));
                }
            }
            LAST_USED => {
                let last_visit = before.map_or(Hlc::default(), |before| before.hlc);
                self.used.remove(&(last_visit, account));
                self.freed.remove(&account);

                match registers::guest_usage(account).decode(value) {
                    Some(GuestUsage::Now) => {
                        self.used.insert((key.hlc, account));
                    }
                    Some(GuestUsage::Freed) => {
                        self.freed.insert(account, key);
                    }
                    None => {}
                }
            }
            _ => {}
        }

        let new_claims = self.claims_of(account, requested_nick);
        if new_claims == old_claims {
            return BTreeSet::new();
        }
        self.replace(account, old_claims, new_claims)
    }

    /// Releases the names of a deleted account. Returns the accounts whose names change.
    pub(crate) fn on_account_deleted(
        &mut self,
        account: AccountId,
        requested_nick: NickRequest<'_>,
        last_used: Option<Hlc>,
    ) -> BTreeSet<AccountId> {
        let claimed = self.claims_of(account, requested_nick);
        self.registered.remove(&account);
        self.freed.remove(&account);
        self.used.remove(&(last_used.unwrap_or_default(), account));
        self.deleted.insert((suffix(account), account));
        self.replace(account, claimed, Vec::new())
    }

    /// The deleted account with this suffix.
    fn deleted_with(&self, end: &str) -> Option<AccountId> {
        let (found, account) = self.deleted.range((end.to_owned(), AccountId::new(0))..).next()?;
        (found == end).then_some(*account)
    }

    /// An account's claims, each with its folded name: one to the nickname that it has requested,
    /// and one to the name that it has registered.
    fn claims_of(
        &self,
        account: AccountId,
        requested_nick: NickRequest<'_>,
    ) -> Vec<(String, Claim)> {
        let requested_nick = requested_nick.map(|(key, nick)| {
            let is_freed = self.freed.get(&account).is_some_and(|freed| *freed > key);
            let kind = if is_freed { ClaimKind::Freed } else { ClaimKind::Requested };
            (fold(nick), (kind, key))
        });

        let kind =
            if bug!(RegisteredIsAsked) { ClaimKind::Requested } else { ClaimKind::Registered };
        let registered = self.registered.get(&account);
        let registered = registered.map(|(key, name)| (fold(name), (kind, *key)));
        requested_nick.into_iter().chain(registered).collect()
    }

    /// Replaces an account's claims. Returns the accounts whose names change, and the account
    /// itself.
    fn replace(
        &mut self,
        account: AccountId,
        before: Vec<(String, Claim)>,
        now: Vec<(String, Claim)>,
    ) -> BTreeSet<AccountId> {
        let names: BTreeSet<String> =
            before.iter().chain(&now).map(|(name, _)| name.clone()).collect();
        let holders = |index: &Self| -> Vec<Option<AccountId>> {
            names.iter().map(|name| index.holder_of(name)).collect()
        };
        let old_holders = holders(self);

        for (name, claim) in before {
            if let Some(claims) = self.claims.get_mut(&name) {
                claims.remove(&claim);
                if claims.is_empty() {
                    self.claims.remove(&name);
                }
            }
        }

        for (name, claim) in now {
            self.claims.entry(name).or_default().insert(claim, account);
        }

        let mut renamed = BTreeSet::from([account]);
        for (old_holder, new_holder) in old_holders.into_iter().zip(holders(self)) {
            if old_holder != new_holder {
                renamed.extend(old_holder);
                renamed.extend(new_holder);
            }
        }
        renamed
    }

    fn holder(&self, nick: &str) -> Option<AccountId> {
        self.holder_of(&fold(nick))
    }

    /// Like [`Self::holder`], for a name that is already folded.
    fn holder_of(&self, folded: &str) -> Option<AccountId> {
        if self.groups.contains(folded) && !bug!(GroupLosesName) {
            return None;
        }
        let claims = self.claims.get(folded)?;
        let first = if bug!(LaterKeeps) { claims.iter().next_back() } else { claims.iter().next() };
        let ((kind, _), account) = first?;
        (*kind != ClaimKind::Freed).then_some(*account)
    }
}

impl ReplicatedState {
    /// An account's nickname: the requested one if it holds that, or else the same with the
    /// account's suffix.
    pub fn nick(&self, account: AccountId) -> Option<String> {
        let nick = self.wanted_nick(account)?;
        if self.names.holder(nick) == Some(account) {
            return Some(nick.to_string());
        }
        Some(format!("{nick}~{}", suffix(account)))
    }

    /// The name to show for an account, even if it has none.
    pub(crate) fn display_name(&self, account: AccountId) -> String {
        match self.nick(account) {
            Some(nick) => nick,
            None if self.is_account_deleted(account) => {
                format!("{DELETED_NAME}~{}", suffix(account))
            }
            None if account.is_of_visitor() => {
                let nick = self.former_visitor_nick(account).unwrap_or(VISITOR_NAME);
                format!("{nick}~{}", suffix(account))
            }
            None => self.author_name(account).unwrap_or_else(|| "guest".into()),
        }
    }

    /// How many accounts were deleted.
    pub(crate) fn deleted_accounts(&self) -> usize {
        self.names.deleted.len()
    }

    /// The nickname that an account or a visitor last requested.
    pub fn wanted_nick(&self, account: AccountId) -> Option<&str> {
        let visiting = || Some(self.visitor(account)?.name.as_ref()?.nick.as_str());
        self.nick_request(account).map(|(_, nick)| nick).or_else(visiting)
    }

    /// The users who hold a name or would be the next to.
    pub(crate) fn first_claimants(&self, nick: &str) -> impl Iterator<Item = AccountId> + use<'_> {
        let claims = self.names.claims.get(&fold(nick)).into_iter().flat_map(SmallMap::values);
        claims.take(DECISIVE_CLAIMS).copied()
    }

    /// The last requested nickname, with the event that requested it.
    pub(crate) fn nick_request(&self, account: AccountId) -> NickRequest<'_> {
        match self.register(&RegisterKey::Nick(account)) {
            Some(Register::Nick { key, nick }) => Some((*key, nick.as_str())),
            _ => None,
        }
    }

    /// Looks up an account by nickname, including any suffix, or a deleted one by its display name.
    pub fn account(&self, nick: &str) -> Option<AccountId> {
        let Some((nick, end)) = nick.rsplit_once('~') else { return self.names.holder(nick) };
        let name = fold(nick);
        if name == DELETED_NAME
            && let Some(deleted) = self.names.deleted_with(end)
        {
            return Some(deleted);
        }

        let holder = self.names.holder_of(&name);
        let mut claims = self.names.claims.get(&name)?.values().copied();
        claims.find(|account| Some(*account) != holder && suffix(*account) == end)
    }

    /// Whether any nick, not counting its suffix, starts with this text.
    pub(crate) fn has_nick_prefix(&self, prefix: &str) -> bool {
        let prefix = fold(prefix);
        let first_candidate = self.names.claims.range(prefix.clone()..).next();
        first_candidate.is_some_and(|(nick, _)| nick.starts_with(&prefix))
    }

    /// Whether no other account holds a name. A registered name stays reserved while its holder is
    /// offline or uses another.
    pub(crate) fn is_free_for(&self, account: AccountId, nick: &str) -> bool {
        self.names.holder(nick).is_none_or(|holder| holder == account)
    }

    /// Whether the holder would lose a name to another claimant by requesting it again, since the
    /// earliest claim wins. A registered name is never lost.
    pub(crate) fn is_contested(&self, holder: AccountId, nick: &str) -> bool {
        let Some(claims) = self.names.claims.get(&fold(nick)) else { return false };
        let is_registered = claims.keys().any(|(kind, _)| *kind == ClaimKind::Registered);
        if is_registered {
            return false;
        }
        claims.iter().any(|((kind, _), who)| *kind == ClaimKind::Requested && *who != holder)
    }

    /// The name that an account has registered.
    pub(crate) fn registered_name(&self, account: AccountId) -> Option<&str> {
        self.names.registered.get(&account).map(|(_, name)| name.as_str())
    }

    /// Whether an account has a registered name, and so is not a guest.
    pub(crate) fn has_registered(&self, account: AccountId) -> bool {
        self.names.registered.contains_key(&account)
    }

    /// The accounts that a name may refer to at login, most likely first.
    pub(crate) fn login_candidates(&self, name: &str) -> Vec<AccountId> {
        if name.contains('~') {
            return self.account(name).into_iter().collect();
        }

        let claims = self.names.claims.get(&fold(name)).into_iter().flat_map(SmallMap::iter);
        let registered = claims.take_while(|((kind, _), _)| *kind == ClaimKind::Registered);
        let mut accounts = Vec::new();
        for account in registered.map(|(_, account)| *account).chain(self.names.holder(name)) {
            if accounts.len() < LOGINS_MAX && !accounts.contains(&account) {
                accounts.push(account);
            }
        }
        accounts
    }

    /// Whether an account's last requested nickname was released.
    pub(crate) fn is_freed(&self, account: AccountId) -> bool {
        let Some(freed) = self.names.freed.get(&account) else { return false };
        self.nick_request(account).is_none_or(|(requested, _)| *freed > requested)
    }

    /// Unregistered guests whose last visit was before this time or was never recorded.
    pub(crate) fn guests_idle_before(&self, last: Hlc) -> impl Iterator<Item = AccountId> + '_ {
        let idle = self.names.used.range(..(last, AccountId::new(0))).map(|(_, account)| *account);
        idle.filter(move |account| !self.has_registered(*account))
    }
}

/// Six characters that distinguish accounts claiming the same name.
fn suffix(account: AccountId) -> String {
    // This is Crockford's base 32 alphabet. Five bits of each byte choose a character.
    const LETTERS: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";
    let hash = blake3::hash(&account.to_bytes());
    hash.as_bytes().iter().take(6).map(|b| char::from(LETTERS[usize::from(b & 31)])).collect()
}

#[cfg(test)]
mod tests {
    use serde::Serialize;

    use super::*;
    use crate::chat::accounts::ACCOUNT;
    use crate::types::event::Merge;
    use crate::types::id::{Origin, RoomId};

    fn claim(
        state: &mut ReplicatedState,
        account: u128,
        nick: &str,
        at: u64,
    ) -> BTreeSet<AccountId> {
        let value = Register::Nick { key: key(at), nick: nick.into() };
        state.write_for_tests(RegisterKey::Nick(AccountId::new(account)), value).renamed
    }

    #[test]
    fn earliest_claim_holds_nick_in_any_arrival_order() {
        let a = AccountId::new(1);
        let b = AccountId::new(2);
        let mut late = ReplicatedState::default();
        claim(&mut late, 2, "Bob", 20);
        assert_eq!(late.nick(b).as_deref(), Some("Bob"));
        let renamed = claim(&mut late, 1, "bob", 10);
        assert_eq!(renamed, [a, b].into(), "the later holder is told");
        let mut early = ReplicatedState::default();
        claim(&mut early, 1, "bob", 10);
        claim(&mut early, 2, "Bob", 20);
        for rooms in [&early, &late] {
            assert_eq!(rooms.nick(a).as_deref(), Some("bob"));
            let suffixed = rooms.nick(b).unwrap();
            assert!(suffixed.starts_with("Bob~"));
            assert_eq!(rooms.account(&suffixed), Some(b));
            assert_eq!(rooms.account("BOB"), Some(a));
        }
    }

    #[test]
    fn released_nick_goes_to_next_claimant() {
        let mut state = ReplicatedState::default();
        claim(&mut state, 1, "bob", 10);
        claim(&mut state, 2, "bob", 20);
        let renamed = claim(&mut state, 1, "robert", 30);
        assert_eq!(renamed, [AccountId::new(1), AccountId::new(2)].into());
        assert_eq!(state.nick(AccountId::new(2)).as_deref(), Some("bob"));
        assert_eq!(state.account("robert"), Some(AccountId::new(1)));
    }

    #[test]
    fn suffixes_tell_accounts_apart() {
        let mut state = ReplicatedState::default();
        for n in 1..=50 {
            claim(&mut state, n, "bob", 10 + u64::try_from(n).unwrap());
        }
        let nicks: BTreeSet<String> =
            (1..=50).filter_map(|n| state.nick(AccountId::new(n))).collect();
        assert_eq!(nicks.len(), 50);
        assert!(nicks.iter().all(|nick| nick == "bob" || nick.len() == "bob~".len() + 6));
        for n in 1..=50 {
            let account = AccountId::new(n);
            assert_eq!(state.account(&state.nick(account).unwrap()), Some(account));
            assert_eq!(state.wanted_nick(account), Some("bob"));
        }
        assert_eq!((state.accounts(), state.wanted_nick(AccountId::new(99))), (50, None));
        assert_eq!((state.account("bob~zzzzzz"), state.account("eve")), (None, None));
    }

    fn key(at: u64) -> Key {
        Key { hlc: Hlc::from_bits(at), origin: Origin::new(1), seq: at }
    }

    /// Writes one of an account's registers.
    fn keep(
        state: &mut ReplicatedState,
        account: u128,
        about: u128,
        value: &impl Serialize,
        at: u64,
    ) {
        let by = AccountId::new(account);
        let name = RegisterKey::Feature(ACCOUNT, RoomId::own(by), about);
        let value = postcard::to_allocvec(value).unwrap();
        state.write_for_tests(
            name,
            Register::Feature { key: key(at), merge: Merge::Last, value, by },
        );
    }

    #[test]
    fn earliest_registration_beats_guests_and_later_registrations() {
        let guest = AccountId::new(1);
        let late = AccountId::new(2);
        let early = AccountId::new(3);
        let mut state = ReplicatedState::default();
        claim(&mut state, 1, "bob", 10);
        claim(&mut state, 2, "bob", 20);
        keep(&mut state, 2, NAME, &"Bob", 21);
        assert_eq!((state.account("bob"), state.nick(late).as_deref()), (Some(late), Some("bob")));
        claim(&mut state, 3, "bob", 15);
        keep(&mut state, 3, NAME, &"bob", 16);
        assert_eq!(
            (state.account("bob"), state.login_candidates("BOB")),
            (Some(early), vec![early, late])
        );
        let suffixed = state.nick(late).unwrap();
        assert_eq!(state.login_candidates(&suffixed), [late]);
        assert!(!state.is_free_for(guest, "Bob") && state.is_free_for(early, "Bob"));
    }

    #[test]
    fn login_tries_at_most_three_accounts_per_name() {
        let mut state = ReplicatedState::default();
        for (account, at) in (1..=5).zip([50, 40, 30, 20, 10]) {
            claim(&mut state, account, "bob", at);
            keep(&mut state, account, NAME, &"bob", at + 1);
        }
        assert_eq!(state.login_candidates("bob"), [5, 4, 3].map(AccountId::new));
    }

    #[test]
    fn registered_name_stays_reserved_under_another_nick() {
        let bob = AccountId::new(1);
        let mut state = ReplicatedState::default();
        claim(&mut state, 1, "bob", 10);
        keep(&mut state, 1, NAME, &"bob", 11);
        claim(&mut state, 1, "away", 12);
        assert_eq!((state.nick(bob).as_deref(), state.account("bob")), (Some("away"), Some(bob)));
        assert!(!state.is_free_for(AccountId::new(2), "bob"));
        keep(&mut state, 1, NAME, &"robert", 13);
        assert!(state.is_free_for(AccountId::new(2), "bob"), "the user registered another name");
    }

    #[test]
    fn name_is_contested_only_between_guests() {
        let bob = AccountId::new(1);
        let mut state = ReplicatedState::default();
        claim(&mut state, 1, "bob", 10);
        assert!(!state.is_contested(bob, "Bob"), "no other account has the name");
        claim(&mut state, 2, "bob", 20);
        assert!(state.is_contested(bob, "Bob"));
        keep(&mut state, 2, LAST_USED, &GuestUsage::Freed, 21);
        assert!(!state.is_contested(bob, "Bob"), "the other one was away for long");
        claim(&mut state, 2, "bob", 30);
        assert!(state.is_contested(bob, "Bob"));
        keep(&mut state, 1, NAME, &"bob", 31);
        assert!(!state.is_contested(bob, "Bob"));
    }

    #[test]
    fn released_guest_is_found_by_suffix_and_can_reclaim_name() {
        let bob = AccountId::new(1);
        let other = AccountId::new(2);
        let mut state = ReplicatedState::default();
        claim(&mut state, 1, "bob", 10);
        keep(&mut state, 1, LAST_USED, &GuestUsage::Now, 11);
        assert_eq!(state.guests_idle_before(Hlc::from_bits(12)).collect::<Vec<_>>(), [bob]);
        keep(&mut state, 1, LAST_USED, &GuestUsage::Freed, 20);
        let suffixed = state.nick(bob).unwrap();
        assert!(state.is_freed(bob) && state.is_free_for(other, "bob"));
        assert_eq!((suffixed.len(), state.account(&suffixed)), (10, Some(bob)));
        claim(&mut state, 1, "bob", 30);
        assert_eq!((state.is_freed(bob), state.account("bob")), (false, Some(bob)));
        assert_eq!(state.guests_idle_before(Hlc::from_bits(99)).count(), 0);
    }

    #[test]
    fn last_visit_converges_in_any_order() {
        let guest = AccountId::of_guest(1, 2).bits();
        let mut one = ReplicatedState::default();
        let mut other = ReplicatedState::default();
        claim(&mut one, guest, "bob", 10);
        keep(&mut one, guest, LAST_USED, &GuestUsage::Now, 11);
        keep(&mut other, guest, LAST_USED, &GuestUsage::Now, 11);
        claim(&mut other, guest, "bob", 10);
        assert_eq!(one, other);
        // Older accounts have no recorded visit and keep their names.
        let mut older = ReplicatedState::default();
        claim(&mut older, 5, "ann", 10);
        assert_eq!(older.guests_idle_before(Hlc::from_bits(99)).count(), 0);
    }
}
