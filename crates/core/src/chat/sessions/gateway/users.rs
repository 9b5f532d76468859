//! What gateway sessions are told about users, besides the replicated state: their profiles, who is
//! online, and who had a name before. None of it is persisted.

use std::collections::{BTreeMap, BTreeSet, VecDeque, btree_map};

use chatty_protocol::features::members::activity::UserChange;
use chatty_protocol::features::members::lookup::{User, UserCounts};
use chatty_protocol::features::members::profile::Profile;

use super::GatewayContext;
use crate::chat::accounts::cache::AccountCache;
use crate::chat::presence::Presence;
use crate::chat::{Chat, access};
use crate::types::id::{AccountId, RoomId};
use crate::types::strings::name::fold;
use crate::wire::frame::RawEphemeral;

/// The number of the [`RawEphemeral`] that carries a profile. Its payload is `(u64, Profile)`: when
/// the profile was set, in Unix milliseconds, and the profile. The latest one wins.
pub(crate) const PROFILE_EVENT: u16 = 21;
/// The maximum number of former names remembered. The oldest is forgotten first.
const FORMER_MAX: usize = 1024;

/// The state of users, as last announced to gateway sessions.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Users {
    profiles: AccountCache<Profile>,
    /// Since when each user has been online, in Unix milliseconds.
    online: BTreeMap<AccountId, u64>,
    /// The online users who are invisible.
    invisible: BTreeSet<AccountId>,
    /// Accounts whose presence has changed in this tick.
    pub(crate) moved: BTreeSet<AccountId>,
    /// Users as they were when they gave up a name, with that name folded, oldest first.
    former: VecDeque<(String, User)>,
    /// The most users that have been online at once.
    online_peak: usize,
    /// The number of public rooms, unless a room has changed since they were counted.
    pub(super) public_rooms: Option<usize>,
}

fn profile_event(account: AccountId, since_ms: u64, profile: &Profile) -> RawEphemeral {
    let payload = crate::types::to_bytes(&(since_ms, profile));
    RawEphemeral { account, room: RoomId::new(0), number: PROFILE_EVENT, what: payload }
}

impl Users {
    pub(crate) fn online(&self) -> impl ExactSizeIterator<Item = AccountId> + '_ {
        self.online.keys().copied()
    }

    /// Those who gave up a name, newest first.
    pub(crate) fn former(&self, nick: &str) -> impl Iterator<Item = &User> {
        let name = fold(nick);
        self.former.iter().rev().filter(move |(former, _)| *former == name).map(|(_, user)| user)
    }

    pub(crate) fn is_invisible(&self, account: AccountId) -> bool {
        self.profiles.get(account).is_some_and(|(_, profile)| profile.invisible)
    }

    /// Records that a user has given up their name, for [`Self::former`].
    pub(super) fn remember(&mut self, user: User, now_ms: u64) {
        // One entry for each user and name, so that reconnecting doesn't push out the others.
        let name = fold(&user.nick);
        self.former.retain(|(former, known)| known.account != user.account || *former != name);
        if self.former.len() >= FORMER_MAX {
            self.former.pop_front();
        }
        self.former.push_back((name, User { online: false, since_ms: now_ms, ..user }));
    }

    pub(super) fn forget_profile(&mut self, account: AccountId) {
        self.profiles.forget(account);
    }

    /// Forgets everything about a deleted account.
    pub(super) fn forget(&mut self, account: AccountId) {
        self.forget_profile(account);
        self.former.retain(|(_, user)| user.account != account);
    }

    /// The profiles of the users who are online.
    pub(super) fn events_for_new_link<'a>(
        &'a self,
        presence: &'a Presence,
    ) -> impl Iterator<Item = RawEphemeral> + 'a {
        let attached = self.profiles.iter().filter(|(account, ..)| presence.is_attached(*account));
        attached.map(|(account, since_ms, profile)| profile_event(account, since_ms, profile))
    }

    /// Updates `invisible` after a user's profile or online status has changed.
    fn index_visibility(&mut self, account: AccountId) {
        if self.is_invisible(account) && self.online.contains_key(&account) {
            self.invisible.insert(account);
        } else {
            self.invisible.remove(&account);
        }
    }
}

/// What everyone can know about a user.
pub(crate) fn user(chat: &Chat, account: AccountId) -> User {
    let state = &chat.state;
    let users = &chat.gateways.users;
    let online_since = users.online.get(&account).copied();
    let former_nick = state.former_visitor_nick(account).map(str::to_owned);
    let profile = users.profiles.get(account).map(|(_, profile)| profile.clone());

    User {
        account,
        nick: state.nick(account).or(former_nick).unwrap_or_else(|| state.display_name(account)),
        login: state.registered_name(account).map(str::to_owned),
        profile: profile.unwrap_or_default(),
        away: chat.away_statuses.of(account).map(|(_, reason)| reason.to_owned()),
        online: online_since.is_some(),
        since_ms: online_since.or_else(|| chat.presence.gone_since(account)).unwrap_or(0),
    }
}

impl GatewayContext<'_> {
    /// Sets a local user's profile.
    pub(crate) fn set_profile(&mut self, account: AccountId, profile: Profile) {
        // This must supersede the previous profile even if its server's clock is ahead.
        let held = self.chat.gateways.users.profiles.get(account);
        let earliest_ms = held.map_or(0, |(held_ms, _)| held_ms.saturating_add(1));
        let since_ms = self.now.wall_ms.max(earliest_ms);

        self.chat.ephemeral_outbox.push(profile_event(account, since_ms, &profile));
        self.apply_profile(account, since_ms, profile);
    }

    /// Handles a profile from another server.
    pub(crate) fn on_profile(&mut self, event: &RawEphemeral) {
        let held = self.chat.gateways.users.profiles.get(event.account);
        if let Ok((since_ms, profile)) = postcard::from_bytes::<(u64, Profile)>(&event.what)
            && held.is_none_or(|(held_ms, held)| (held_ms, held) < (since_ms, &profile))
            && !self.chat.state.is_account_deleted(event.account)
        {
            self.apply_profile(event.account, since_ms, profile);
        }
    }

    fn apply_profile(&mut self, account: AccountId, since_ms: u64, profile: Profile) {
        let users = &mut self.chat.gateways.users;
        let previous = users.profiles.get(account);
        let previous_name = previous.map_or("", |(_, previous)| previous.real_name.as_str());
        let is_renamed = previous_name != profile.real_name && users.online.contains_key(&account);

        users.profiles.set(account, since_ms, profile);
        users.index_visibility(account);
        if is_renamed {
            self.announce(account, UserChange::RealName);
        }
    }

    /// Announces the accounts that have come online or gone offline in this tick.
    pub(super) fn announce_presence(&mut self) {
        self.chat.collect_presence_changes(self.now);
        for account in std::mem::take(&mut self.chat.gateways.users.moved) {
            self.update_online(account);
        }
    }

    /// Announces a user who has come online or gone offline. Nobody is online without a name.
    pub(super) fn update_online(&mut self, account: AccountId) {
        let state = &self.chat.state;
        let now_ms = self.clock_ms();
        let is_present = state.is_visitor(account) || self.chat.presence.is_attached(account);
        if !is_present || state.wanted_nick(account).is_none() {
            return self.take_offline(account, UserChange::Offline);
        }

        let users = &mut self.chat.gateways.users;
        if let btree_map::Entry::Vacant(entry) = users.online.entry(account) {
            entry.insert(now_ms);
            users.index_visibility(account);
            users.online_peak = users.online_peak.max(users.online.len());
            self.announce(account, UserChange::Online);
        }
    }

    /// Announces that a user is no longer online, if they were.
    pub(super) fn take_offline(&mut self, account: AccountId, change: UserChange) {
        if self.chat.gateways.users.online.remove(&account).is_some() {
            let user = user(self.chat, account);
            let now_ms = self.clock_ms();
            self.chat.gateways.users.index_visibility(account);
            self.chat.gateways.users.remember(user, now_ms);
            self.announce(account, change);
        }
    }

    /// Records that an account has been deleted, and is no longer online.
    pub(super) fn forget_account(&mut self, account: AccountId) {
        let users = &mut self.chat.gateways.users;
        users.online.remove(&account);
        users.forget(account);
        users.index_visibility(account);
    }

    pub(crate) fn count_users(&mut self) -> UserCounts {
        self.announce_presence();
        let state = &self.chat.state;
        let users = &mut self.chat.gateways.users;
        let count = || state.rooms().filter(|(room, _)| access::is_public(state, *room)).count();
        UserCounts {
            online: users.online.len(),
            invisible: users.invisible.len(),
            online_peak: users.online_peak,
            rooms: *users.public_rooms.get_or_insert_with(count),
            servers: self.node.links.len() + 1,
        }
    }
}
