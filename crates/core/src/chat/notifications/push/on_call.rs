//! Works out whom a paging webhook's alerts page now, and whether those people can be reached.
//!
//! A webhook pages a user group. That group can have a fallback: a second group, which is paged too
//! if an alert stays unacknowledged. `pages.rs` sends the pages.

use chatty_protocol::features::account::settings::Setting;
use chatty_protocol::features::room::paging::{Fallback, Reach};

use super::Pushes;
use crate::chat::Chat;
use crate::chat::access::{Permission, Scope, check_active};
use crate::chat::features::account::notifications::preferences_of;
use crate::chat::features::account::ntfy;
use crate::chat::features::account::push::subscriptions;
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
    /// Whether pages are sent to them, even if none may arrive.
    pub(super) const fn is_paged(self) -> bool {
        !matches!(self.reach, Reach::NotInRoom | Reach::Silenced)
    }
}

/// The current members of a paged group and of its fallback.
pub(crate) struct OnCallTeam {
    pub(crate) members: Vec<Member>,
    pub(crate) fallback: Option<Fallback>,
    pub(crate) fallback_members: Vec<Member>,
}

/// What decides whether an alert of one webhook reaches someone.
struct Rule<'a> {
    state: &'a ReplicatedState,
    access: &'a LiveAccess<'a>,
    presence: &'a Presence,
    pushes: &'a Pushes,
    now_ms: u64,
    room: RoomId,
    webhook: AccountId,
}

impl Rule<'_> {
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

        let settings = settings_of(state, account).settings;
        let preferences = preferences_of(state, account);
        let is_quiet = preferences.is_quiet(now_ms) || settings.contains(&Setting::Muted(room));
        if settings.contains(&Setting::Ignored(self.webhook))
            || (preferences.silences_urgent && is_quiet)
        {
            return Reach::Silenced;
        }

        let mut usable: Vec<_> = subscriptions(state, account)
            .map(|(_, subscription)| subscription)
            .filter(|subscription| self.pushes.allows(subscription))
            .collect();
        let has_subscription = !usable.is_empty();
        usable.retain(|subscription| !self.pushes.pages.is_failing(account, subscription.id()));

        if usable.iter().any(|subscription| subscription.is_ntfy()) {
            Reach::Ntfy
        } else if !usable.is_empty() {
            Reach::Push
        } else if self.presence.is_notified(account) {
            Reach::Session
        } else if has_subscription {
            Reach::Failing
        } else if ntfy::is_set_up(state, account) {
            Reach::NtfyEnded
        } else {
            Reach::Nothing
        }
    }

    fn members_of(&self, group: &str) -> Vec<Member> {
        let accounts = self.state.user_group_members(group).into_iter();
        accounts.map(|account| Member { account, reach: self.reach(account) }).collect()
    }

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
    pub(crate) fn of(
        chat: &Chat,
        now_ms: u64,
        room: RoomId,
        webhook: AccountId,
        group: &str,
    ) -> Self {
        let Chat { state, presence, pushes, .. } = chat;
        Rule { state, access: &chat.access(), presence, pushes, now_ms, room, webhook }.team(group)
    }

    /// Like [`Self::of`], for a caller that has only borrowed parts of the chat.
    pub(super) fn in_context(
        context: &Context<'_>,
        pushes: &Pushes,
        now_ms: u64,
        source: super::open_alerts::Source<'_>,
    ) -> Self {
        let Context { state, access, presence, .. } = context;
        let super::open_alerts::Source { room, webhook, group } = source;
        Rule { state, access, presence, pushes, now_ms, room, webhook }.team(group)
    }

    pub(crate) fn everyone(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().chain(&self.fallback_members)
    }

    /// Whether anyone in the paged group itself, not counting its fallback, can be reached.
    pub(crate) fn reaches_members(&self) -> bool {
        self.members.iter().any(|member| member.reach.is_reachable())
    }

    pub(crate) fn reaches_nobody(&self) -> bool {
        !self.everyone().any(|member| member.reach.is_reachable())
    }
}
