//! What a server knows about users for its gateway sessions, such as those of IRC clients, besides
//! the replicated state. None of it is persisted.
//!
//! - **Profiles.** A gateway's client supplies a [`Profile`], with a real name and some flags.
//!   Servers send each other profiles as ephemeral events, which are in no log. The latest wins.
//! - **Who is online.** This follows presence and the list of *visitors*, who are users without an
//!   account. Each change is *announced* to the gateway sessions that it concerns (`activity.rs`).
//! - **Who had a name before**, and the numbers of users and rooms. Clients can look these up.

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

/// The type number of a [`RawEphemeral`] that carries a profile. Its payload is `(u64, Profile)`:
/// when the profile was set, in Unix milliseconds, and the profile.
pub(crate) const PROFILE_EVENT: u16 = 21;
/// The maximum number of former names remembered. The oldest is forgotten first.
const FORMER_NAMES_MAX: usize = 1024;

/// The state of users, as last announced to gateway sessions.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Users {
    /// Each user's profile, with the time at which it was set.
    profiles: AccountCache<Profile>,
    /// The users who are online, each with the time at which they came online, in Unix
    /// milliseconds.
    online: BTreeMap<AccountId, u64>,
    /// Those of the online users whose profile makes them invisible. It is kept to count them.
    invisible: BTreeSet<AccountId>,
    /// The accounts whose presence has changed in this tick, and has yet to be announced.
    pub(crate) presence_changed: BTreeSet<AccountId>,
    /// The names that users have given up, oldest first.
    former_names: VecDeque<FormerName>,
    /// The most users that have been online at once.
    online_peak: usize,
    /// The cached number of public rooms. `None` if they have to be counted again.
    pub(super) public_room_count: Option<usize>,
}

/// A name that a user gave up, by taking another or by going offline.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct FormerName {
    /// The name, case-folded for comparing.
    folded: String,
    /// The user as they were at the time.
    user: User,
}

/// Encodes a profile that was set at `since_ms`, for other servers.
fn profile_event(account: AccountId, since_ms: u64, profile: &Profile) -> RawEphemeral {
    let payload = crate::types::to_bytes(&(since_ms, profile));
    let no_room = RoomId::new(0);
    RawEphemeral { account, room: no_room, number: PROFILE_EVENT, what: payload }
}

impl Users {
    pub(crate) fn online(&self) -> impl ExactSizeIterator<Item = AccountId> + '_ {
        self.online.keys().copied()
    }

    /// The users who gave up this nickname, newest first.
    pub(crate) fn former(&self, nick: &str) -> impl Iterator<Item = &User> {
        let folded = fold(nick);
        let newest_first = self.former_names.iter().rev();
        newest_first.filter(move |former| former.folded == folded).map(|former| &former.user)
    }

    /// Whether a user has chosen to be left out of searches by those who share no room with them.
    pub(crate) fn is_invisible(&self, account: AccountId) -> bool {
        self.profiles.get(account).is_some_and(|(_, profile)| profile.invisible)
    }

    /// Records that a user has given up the name `user.nick`, for [`Self::former`].
    pub(super) fn remember_former_name(&mut self, user: User, now_ms: u64) {
        // Keep one entry for each user and name, so that reconnecting doesn't push out the others.
        let folded = fold(&user.nick);
        self.former_names
            .retain(|former| former.user.account != user.account || former.folded != folded);
        if self.former_names.len() >= FORMER_NAMES_MAX {
            self.former_names.pop_front();
        }

        let user = User { online: false, since_ms: now_ms, ..user };
        self.former_names.push_back(FormerName { folded, user });
    }

    pub(super) fn forget_profile(&mut self, account: AccountId) {
        self.profiles.forget(account);
    }

    /// Forgets the profile and the former names of a deleted account.
    pub(super) fn forget(&mut self, account: AccountId) {
        self.forget_profile(account);
        self.former_names.retain(|former| former.user.account != account);
    }

    /// The events that tell a newly linked server the profiles of the users who are connected.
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

/// Collects what everyone can know about a user.
pub(crate) fn user(chat: &Chat, account: AccountId) -> User {
    let state = &chat.state;
    let users = &chat.gateways.users;
    let online_since = users.online.get(&account).copied();
    let profile = users.profiles.get(account).map(|(_, profile)| profile.clone());

    // A visitor who is gone has no name any more, but this server may remember their last one.
    let former_nick = state.former_visitor_nick(account).map(str::to_owned);
    let nick = state.nick(account).or(former_nick).unwrap_or_else(|| state.display_name(account));

    // This is when the user came online or went offline. 0 means that it is unknown.
    let since_ms = online_since.or_else(|| chat.presence.gone_since(account)).unwrap_or(0);

    User {
        account,
        nick,
        login: state.registered_name(account).map(str::to_owned),
        profile: profile.unwrap_or_default(),
        away: chat.away_statuses.of(account).map(|(_, reason)| reason.to_owned()),
        online: online_since.is_some(),
        since_ms,
    }
}

impl GatewayContext<'_> {
    /// Sets the profile of a user on this server, and has it sent to the other servers.
    pub(crate) fn set_profile(&mut self, account: AccountId, profile: Profile) {
        // This must supersede the previous profile even if its server's clock is ahead.
        let previous = self.chat.gateways.users.profiles.get(account);
        let earliest_ms = previous.map_or(0, |(previous_ms, _)| previous_ms.saturating_add(1));
        let since_ms = self.now.wall_ms.max(earliest_ms);

        self.chat.ephemeral_outbox.push(profile_event(account, since_ms, &profile));
        self.apply_profile(account, since_ms, profile);
    }

    /// Handles a profile from another server, and keeps it if it is the latest.
    pub(crate) fn on_profile(&mut self, event: &RawEphemeral) {
        let account = event.account;
        let Ok((since_ms, profile)) = postcard::from_bytes::<(u64, Profile)>(&event.what) else {
            return;
        };

        // If the times are equal, the profiles themselves are compared, so that all servers agree.
        let previous = self.chat.gateways.users.profiles.get(account);
        let is_latest = previous.is_none_or(|(previous_ms, previous_profile)| {
            (previous_ms, previous_profile) < (since_ms, &profile)
        });
        if is_latest && !self.chat.state.is_account_deleted(account) {
            self.apply_profile(account, since_ms, profile);
        }
    }

    /// Stores a profile. If the user is online and their real name has changed, announces that.
    fn apply_profile(&mut self, account: AccountId, since_ms: u64, profile: Profile) {
        let users = &mut self.chat.gateways.users;
        let previous = users.profiles.get(account);
        let previous_name = previous.map_or("", |(_, previous)| previous.real_name.as_str());
        let must_announce =
            previous_name != profile.real_name && users.online.contains_key(&account);

        users.profiles.set(account, since_ms, profile);
        users.index_visibility(account);
        if must_announce {
            self.announce(account, UserChange::RealName);
        }
    }

    /// Announces the accounts that have come online or gone offline in this tick.
    pub(super) fn announce_presence(&mut self) {
        self.chat.collect_presence_changes(self.now);
        for account in std::mem::take(&mut self.chat.gateways.users.presence_changed) {
            self.update_online(account);
        }
    }

    /// Determines whether a user is online, and records and announces it if that has changed. A
    /// user is online if they are connected to any server and have a name.
    pub(super) fn update_online(&mut self, account: AccountId) {
        let state = &self.chat.state;
        let now_ms = self.clock_ms();
        // A visitor exists only while connected.
        let is_connected = state.is_visitor(account) || self.chat.presence.is_attached(account);
        let has_name = state.wanted_nick(account).is_some();
        if !is_connected || !has_name {
            self.take_offline(account, UserChange::Offline);
            return;
        }

        let users = &mut self.chat.gateways.users;
        if let btree_map::Entry::Vacant(entry) = users.online.entry(account) {
            entry.insert(now_ms);
            users.index_visibility(account);
            users.online_peak = users.online_peak.max(users.online.len());
            self.announce(account, UserChange::Online);
        }
    }

    /// If a user is online, records that they are no longer, and announces that as `change`.
    pub(super) fn take_offline(&mut self, account: AccountId, change: UserChange) {
        let was_online = self.chat.gateways.users.online.remove(&account).is_some();
        if !was_online {
            return;
        }

        let user = user(self.chat, account);
        let now_ms = self.clock_ms();
        self.chat.gateways.users.index_visibility(account);
        self.chat.gateways.users.remember_former_name(user, now_ms);
        self.announce(account, change);
    }

    /// Forgets everything about a deleted account, without announcing it.
    pub(super) fn forget_account(&mut self, account: AccountId) {
        let users = &mut self.chat.gateways.users;
        users.online.remove(&account);
        users.forget(account);
        users.index_visibility(account);
    }

    /// Counts the online users, the public rooms and the servers. Pending changes of presence are
    /// announced first, so that the counts include them.
    pub(crate) fn count_users(&mut self) -> UserCounts {
        self.announce_presence();

        let state = &self.chat.state;
        let users = &mut self.chat.gateways.users;
        let count_public_rooms =
            || state.rooms().filter(|(room, _)| access::is_public(state, *room)).count();
        UserCounts {
            online: users.online.len(),
            invisible: users.invisible.len(),
            online_peak: users.online_peak,
            rooms: *users.public_room_count.get_or_insert_with(count_public_rooms),
            // The linked servers and this one.
            servers: self.node.links.len() + 1,
        }
    }
}
