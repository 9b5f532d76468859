//! Whom a webhook's alerts page now, and whether those people can be reached.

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

        let all = subscriptions(state, account).map(|(_, subscription)| subscription);
        let mut live: Vec<_> =
            all.filter(|subscription| self.pushes.allows(subscription)).collect();
        let has_subscription = !live.is_empty();
        live.retain(|subscription| !self.pushes.pages.is_failing(account, subscription.id()));

        if live.iter().any(|subscription| subscription.is_ntfy()) {
            Reach::Ntfy
        } else if !live.is_empty() {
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

    fn team(&self, group: &str) -> OnCallTeam {
        let members_of = |group: &str| {
            let accounts = self.state.user_group_members(group).into_iter();
            accounts
                .map(|account| Member { account, reach: self.reach(account) })
                .collect::<Vec<_>>()
        };
        let fallback = self.state.fallback(group);
        let fallback_members =
            fallback.as_ref().map(|to| members_of(&to.group)).unwrap_or_default();
        OnCallTeam { members: members_of(group), fallback, fallback_members }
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

    pub(crate) fn reaches_members(&self) -> bool {
        self.members.iter().any(|member| member.reach.is_reachable())
    }

    pub(crate) fn reaches_nobody(&self) -> bool {
        !self.everyone().any(|member| member.reach.is_reachable())
    }
}
