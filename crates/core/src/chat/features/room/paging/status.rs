//! Who would be paged now, and what keeps a paging webhook from working.

use super::{GetPaging, OnCall, PagingProblem, PagingStatus, PagingWebhook, PagingWebhookFields};
use crate::chat::access::Permission;
use crate::chat::features::account::ntfy;
use crate::chat::features::room::webhooks::{StoredWebhook, pay_scan};
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::notifications::push::on_call::{Member, OnCallTeam};
use crate::chat::state::ReplicatedState;
use crate::chat::state::rules::is_archived;
use crate::chat::{Chat, registers};

/// An alert that is open for longer than this is a problem.
const UNACKNOWLEDGED_MAX_MS: u64 = 30 * 60_000;

/// What is wrong with paging, as one server sees it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PagingHealth {
    /// Whether a paging webhook or an open alert reaches nobody.
    pub reaches_nobody: bool,
    /// Whether an alert has been open for over 30 minutes.
    pub has_unacknowledged: bool,
    /// Whether a paging webhook refuses alerts, or has lost its group.
    pub has_broken_webhook: bool,
}

/// The first problem that keeps a webhook's alerts from paging `group`, if there is any.
fn problem(
    state: &ReplicatedState,
    now_ms: u64,
    webhook: &StoredWebhook,
    group: &str,
    is_unreachable: bool,
) -> Option<PagingProblem> {
    if webhook.was_revoked(state) {
        Some(PagingProblem::Revoked)
    } else if state.predates_keys(registers::webhook(webhook.account)) {
        Some(PagingProblem::OldKeys)
    } else if state.is_deleted(webhook.room) || is_archived(state, webhook.room) {
        Some(PagingProblem::RoomGone)
    } else if webhook.is_paused(state, now_ms) {
        Some(PagingProblem::Paused)
    } else if state.user_group(group).is_none() {
        Some(PagingProblem::GroupGone)
    } else if is_unreachable {
        Some(PagingProblem::NobodyReachable)
    } else {
        None
    }
}

/// Checks every paging webhook and every open alert.
pub(crate) fn health(chat: &Chat, now_ms: u64) -> PagingHealth {
    let mut health = PagingHealth::default();
    for (webhook, group) in StoredWebhook::paging(&chat.state) {
        let team = OnCallTeam::of(chat, now_ms, webhook.room, webhook.account, group);
        match problem(&chat.state, now_ms, &webhook, group, team.reaches_nobody()) {
            Some(PagingProblem::NobodyReachable) => health.reaches_nobody = true,
            Some(_) => health.has_broken_webhook = true,
            None => {}
        }
    }

    // A revoked webhook's alerts still page.
    for (source, alerts) in chat.pushes.open_alerts.by_webhook() {
        let team = OnCallTeam::of(chat, now_ms, source.room, source.webhook, source.group);
        health.reaches_nobody |= team.reaches_nobody();
        health.has_unacknowledged |= alerts
            .iter()
            .any(|alert| now_ms.saturating_sub(alert.content.fired_ms) >= UNACKNOWLEDGED_MAX_MS);
    }
    health
}

/// Describes a webhook to a requester with this `rank`. Returns `None` if it is none of their
/// concern, or if it was revoked and has no open alerts.
fn describe(
    context: &RequestContext<'_>,
    rank: ChatRank,
    webhook: &StoredWebhook,
    group: &str,
) -> Option<PagingWebhook> {
    let state = context.state();
    let user = context.account();
    let open_in_room = context.pushes().open_alerts.in_room(webhook.room);
    let open = open_in_room.filter(|(message, _)| message.account == webhook.account).count();
    if open == 0 && webhook.was_revoked(state) {
        return None;
    }

    let team = context.on_call_team(webhook.room, webhook.account, group);
    let is_unreachable = team.reaches_nobody();
    let can_read = context.authorize(webhook.room, Permission::Read).is_ok();
    let is_full_member = rank >= ChatRank::Member;

    let edits =
        |group: &str| state.user_group(group).is_some_and(|(_, editors)| editors.contains(&user));
    let is_editor =
        edits(group) || team.fallback.as_ref().is_some_and(|fallback| edits(&fallback.group));
    let is_concerned = team.everyone().any(|member| member.account == user)
        || (is_full_member && is_editor)
        || (is_full_member && context.authorize(webhook.room, Permission::ManageWebhooks).is_ok());
    if !(can_read && is_concerned) && rank < ChatRank::Administrator {
        return None;
    }

    // Like the list of groups, other people are not shown to external members.
    let visible = |members: &[Member]| -> Vec<OnCall> {
        members
            .iter()
            .filter(|member| can_read && (is_full_member || member.account == user))
            .map(|member| OnCall::new(context.nick_of(member.account), member.reach))
            .collect()
    };
    let members = visible(&team.members);
    let fallback_members = visible(&team.fallback_members);

    let described = PagingWebhookFields {
        id: webhook.id(),
        name: if can_read { webhook.name.clone() } else { String::new() },
        creator: if is_full_member { context.nick_of(webhook.creator) } else { String::new() },
        room: state.name(webhook.room).filter(|_| can_read).map(str::to_owned),
        group: group.to_owned(),
        fallback: team.fallback,
        members,
        fallback_members,
        open_alerts: u32::try_from(open).unwrap_or(u32::MAX),
        problem: problem(state, context.clock_ms(), webhook, group, is_unreachable),
    };
    Some(described.build())
}

impl FeatureHandler for GetPaging {
    const ACCESS: Access<Self> = Access::new(Scopes::API, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !pay_scan(context) {
            return Ok(());
        }

        let state = context.state();
        let mut status = PagingStatus::default();
        status.ntfy = ntfy::status(state, context.pushes(), context.account()).unwrap_or_default();

        let rank = context.chat_rank();
        for (webhook, group) in StoredWebhook::ever_paging(state) {
            status.webhooks.extend(describe(context, rank, &webhook, group));
        }

        if rank >= ChatRank::Member {
            for group in state.user_group_names().into_iter().flatten() {
                if let Some(fallback) = state.fallback(group) {
                    status.fallbacks.push((group.to_owned(), fallback));
                }
            }
        }
        context.respond::<Self>(&status);
        Ok(())
    }
}
