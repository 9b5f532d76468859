//! Works out who is on call for a paging webhook, and whether those people can be reached. A paging
//! webhook posts *alerts*, which report problems. A *page* is an urgent notification about them.
//!
//! A webhook pages a user group. That group can have a *fallback*: a second group, which is paged
//! too if an alert stays unacknowledged. `pages.rs` sends the pages to the resulting
//! [`OnCallTeam`], and the requests that show the state of paging list it.

use chatty_protocol::features::account::settings::Setting;
use chatty_protocol::features::room::paging::{Fallback, Reach};

use super::Pushes;
use super::destination::Destination;
use super::open_alerts::Source;
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::{Permission, Scope, check_active};
use crate::chat::features::account::notifications::preferences_of;
use crate::chat::features::account::ntfy;
use crate::chat::features::account::settings::settings_of;
use crate::chat::notifications::Context;
use crate::chat::presence::Presence;
use crate::chat::sessions::rooms::live_access::LiveAccess;
use crate::chat::state::ReplicatedState;
use crate::chat::state::account_kinds::Ability;
use crate::types::id::{AccountId, RoomId};

/// A member of a paged group, and how a page would reach them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Member {
    pub(crate) account: AccountId,
    pub(crate) reach: Reach,
}

impl Member {
    /// Whether the member should be paged. This can be `true` although they can't be reached, for
    /// example while their subscriptions keep failing.
    pub(crate) const fn is_paged(self) -> bool {
        !matches!(self.reach, Reach::NotInRoom | Reach::Silenced)
    }
}

/// The current members of a paged group and of its fallback.
pub(crate) struct OnCallTeam {
    pub(crate) members: Vec<Member>,
    pub(crate) fallback: Option<Fallback>,
    /// Empty if the group has no fallback.
    pub(crate) fallback_members: Vec<Member>,
}

/// The state that decides whom one webhook's pages can reach.
struct TeamLookup<'a> {
    state: &'a ReplicatedState,
    access: &'a LiveAccess<'a>,
    presence: &'a Presence,
    pushes: &'a Pushes,
    now_ms: u64,
    /// The room in which the webhook posts.
    room: RoomId,
    webhook: AccountId,
}

impl TeamLookup<'_> {
    /// The best way to reach a user, or the reason why there is none.
    fn reach(&self, account: AccountId) -> Reach {
        let Self { state, now_ms, room, .. } = *self;
        let is_in_room = state.account_kind(account).can(Ability::BePaged)
            && check_active(state, now_ms, account, Scope::Login).is_ok()
            && state.is_member(room, account)
            && self.access.check(now_ms, account, room, Permission::Watch).is_ok();
        if !is_in_room {
            return Reach::NotInRoom;
        }

        // Quiet hours and a muted room only stop pages if the user has chosen to silence urgent
        // messages too.
        let settings = settings_of(state, account).settings;
        let preferences = preferences_of(state, account);
        let is_quiet = preferences.is_quiet(now_ms) || settings.contains(&Setting::Muted(room));
        if settings.contains(&Setting::Ignored(self.webhook))
            || (preferences.silences_urgent && is_quiet)
        {
            return Reach::Silenced;
        }

        let mut usable = Destination::all(state, account);
        usable.retain(|destination| self.pushes.allows(&destination.subscription));
        let has_subscription = !usable.is_empty();
        usable.retain(|destination| self.pushes.failure(destination).is_none());

        // A session only counts for a user who has set up nothing else. Someone who relies on their
        // phone isn't watching the tab that they have left open.
        let has_session = self.presence.is_notified(account);
        if usable.iter().any(|destination| destination.subscription.is_ntfy()) {
            Reach::Ntfy
        } else if !usable.is_empty() {
            Reach::Push
        } else if has_session && bug!(IdleTabHidesFailure) {
            Reach::Session
        } else if has_subscription {
            Reach::Failing
        } else if ntfy::is_set_up(state, account) {
            // The user has set up ntfy, but that subscription can no longer be used.
            Reach::NtfyEnded
        } else if has_session {
            Reach::Session
        } else {
            Reach::Nothing
        }
    }

    fn members_of(&self, group: &str) -> Vec<Member> {
        let accounts = self.state.user_group_members(group).into_iter();
        accounts.map(|account| Member { account, reach: self.reach(account) }).collect()
    }

    /// Looks up the members of the group with this name, and of its fallback.
    fn team(&self, group: &str) -> OnCallTeam {
        let fallback = self.state.fallback(group);
        let fallback_members = match &fallback {
            Some(fallback) => self.members_of(&fallback.group),
            None => Vec::new(),
        };
        OnCallTeam { members: self.members_of(group), fallback, fallback_members }
    }
}

impl OnCallTeam {
    /// The team of a webhook that posts in `room` and pages the user group named `group`.
    pub(crate) fn of(
        chat: &Chat,
        now_ms: u64,
        room: RoomId,
        webhook: AccountId,
        group: &str,
    ) -> Self {
        let Chat { state, presence, pushes, .. } = chat;
        TeamLookup { state, access: &chat.access(), presence, pushes, now_ms, room, webhook }
            .team(group)
    }

    /// Like [`Self::of`], for a caller that has only borrowed parts of the chat.
    pub(super) fn in_context(
        context: &Context<'_>,
        pushes: &Pushes,
        now_ms: u64,
        source: Source<'_>,
    ) -> Self {
        let Context { state, access, presence, .. } = context;
        let Source { room, webhook, group } = source;
        TeamLookup { state, access, presence, pushes, now_ms, room, webhook }.team(group)
    }

    /// The members of the group, and then those of its fallback. A user who is in both appears
    /// twice.
    pub(crate) fn everyone(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().chain(&self.fallback_members)
    }

    /// Whether anyone in the paged group itself, not counting its fallback, can be reached.
    pub(crate) fn reaches_members(&self) -> bool {
        self.members.iter().any(|member| member.reach.is_reachable())
    }

    /// Whether nobody can be reached, either in the group or in its fallback.
    pub(crate) fn reaches_nobody(&self) -> bool {
        !self.everyone().any(|member| member.reach.is_reachable())
    }
}
