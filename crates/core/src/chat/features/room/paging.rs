//! Setting up paging, and acknowledging alerts. `notifications/push/pages.rs` sends the pages.
//!
//! A *paging webhook* posts the alerts of a monitoring system. An alert is *open*, and notifies
//! (*pages*) a user group, until it is acknowledged or resolved. A group can have a *fallback*:
//! another group that is paged after a delay.
//!
//! - `post.rs`: turning a sender's reports into messages and edits
//! - `status.rs`: who would be paged, and what is broken

mod post;
pub(crate) mod status;

pub use chatty_protocol::features::room::paging::*;
pub use status::PagingHealth;

use std::collections::BTreeMap;

use super::webhooks::{StoredWebhook, pay_scan};
use crate::chat::access::Permission;
use crate::chat::author::Author;
use crate::chat::features::admin::audit::{AuditAction, Draft};
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::message_lookup::MessageLookup;
use crate::chat::registers;
use crate::chat::sessions::messages::format::require_format_7;
use crate::chat::state::ReplicatedState;
use crate::text;
use crate::types::annotation::AnnotationKind;
use crate::types::attention::ACKNOWLEDGEMENT;
use crate::types::event::Identity;
use crate::types::id::{Mid, RoomId};
use crate::types::strings::name::fold;
use crate::wire::session::{ErrorReason, Line};

/// The most paging webhooks that are not revoked. Every server checks each of them all the time.
const WEBHOOKS_MAX: usize = 200;
/// How many alerts are acknowledged between two writes to the disk.
const ACKNOWLEDGED_PER_STEP: usize = 128;

/// Looks up a user group, and returns its name in the stored spelling.
fn group_named(state: &ReplicatedState, name: &str) -> Result<String, Refusal> {
    let found = state.mentioned_group(name).map(str::to_owned);
    found.ok_or_else(|| {
        (ErrorReason::Unknown, text!("no-such-user-group", "no group is named {name:?}", name))
    })
}

/// Refuses a change that would keep a paging webhook from working. `is_affected` is called with
/// each webhook and the group that it pages.
fn refuse_if_used(
    state: &ReplicatedState,
    is_affected: impl Fn(&StoredWebhook, &str) -> bool,
) -> Result<(), Refusal> {
    let mut all = StoredWebhook::paging(state);
    let Some((webhook, _)) = all.find(|(webhook, group)| is_affected(webhook, group)) else {
        return Ok(());
    };

    let reason = text!(
        "paging-would-stop",
        "that would stop the pages of the webhook {id}; revoke it first",
        id = webhook.id()
    );
    Err((ErrorReason::Conflict, reason))
}

/// Checks that a room can be deleted or archived.
pub(super) fn check_room_unused(state: &ReplicatedState, room: RoomId) -> Result<(), Refusal> {
    refuse_if_used(state, |webhook, _| webhook.room == room)
}

/// Checks that a user group can be removed.
pub(crate) fn check_group_unused(context: &RequestContext<'_>, name: &str) -> Result<(), Refusal> {
    let state = context.state();
    let is_this_group = |other: &str| fold(other) == fold(name);
    let pages_this_group = |group: &str| {
        is_this_group(group)
            || state.fallback(group).is_some_and(|fallback| is_this_group(&fallback.group))
    };
    refuse_if_used(state, |_, group| pages_this_group(group))?;

    // A revoked webhook's alerts still page.
    let has_open_alerts = context
        .pushes()
        .open_alerts
        .by_webhook()
        .keys()
        .any(|source| pages_this_group(source.group));
    if has_open_alerts {
        let reason = text!(
            "paging-alerts-open",
            "open alerts still page that group; acknowledge them first"
        );
        return Err((ErrorReason::Conflict, reason));
    }
    Ok(())
}

/// Checks that the requester can acknowledge an alert that pages `group`, which ends its pages for
/// everyone.
pub(crate) fn authorize_acknowledgement(
    context: &RequestContext<'_>,
    room: RoomId,
    group: &str,
) -> Result<(), Refusal> {
    let state = context.state();
    let user = context.account();

    let fallback = state.fallback(group);
    let mut groups = [group].into_iter().chain(fallback.as_ref().map(|to| to.group.as_str()));
    let is_paged = state.is_member(room, user)
        && groups.any(|group| state.user_group_members(group).contains(&user));
    let is_full_member = !state.is_external(user) && !state.is_visitor(user);

    // A revoked webhook's room can be archived while its alerts are open.
    let can_post = context.authorize(room, Permission::Say).is_ok()
        || (crate::chat::state::rules::is_archived(state, room) && state.is_member(room, user));
    if !user.is_bot() && (is_paged || (is_full_member && can_post)) {
        return Ok(());
    }

    let reason = text!(
        "alert-not-yours",
        "only someone who is paged, or a full member who can post here, can acknowledge an alert"
    );
    Err((ErrorReason::Forbidden, reason))
}

fn authorize_creation(
    request: &CreatePagingWebhook,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    context.authorize(request.webhook.room, Permission::ManageWebhooks)?;
    let group = context.state().user_group(&request.group);
    let is_editor = group.is_some_and(|(_, editors)| editors.contains(&context.account()));
    if is_editor || context.chat_rank() >= ChatRank::Administrator {
        return Ok(());
    }

    let reason = text!(
        "paging-forbidden",
        "only an administrator or one of a group's editors can make a webhook page it"
    );
    Err((ErrorReason::Forbidden, reason))
}

impl FeatureHandler for CreatePagingWebhook {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT,
        Needs::Rule(
            "Can manage the room's webhooks, and is an administrator or an editor of the group",
            authorize_creation,
        ),
        Audit::One(&[AuditAction::WebhookCreated]),
    );
    const COST: u64 = 2 * cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.webhook.name), TextField::name(&self.group)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let group = group_named(context.state(), &self.group)?;
        if StoredWebhook::paging(context.state()).count() >= WEBHOOKS_MAX {
            let reason = text!(
                "limit-paging-webhooks",
                "this chat has reached the limit of {max} paging webhooks; revoke one",
                max = WEBHOOKS_MAX
            );
            return Err((ErrorReason::Full, reason));
        }

        require_format_7(context)?;
        super::webhooks::create(&self.webhook, context, Some(&group))
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.webhook.execute_retry(context)
    }
}

impl FeatureHandler for RevokePagingWebhook {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Administrator),
        Audit::One(&[AuditAction::WebhookRevoked]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.id)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !pay_scan(context) {
            return Ok(());
        }

        let found = StoredWebhook::paging(context.state())
            .find(|(webhook, _)| webhook.id().eq_ignore_ascii_case(&self.id));
        let Some((webhook, _)) = found else {
            let reason = text!("no-such-paging-webhook", "no paging webhook has that ID");
            return Err((ErrorReason::Unknown, reason));
        };

        context.change(registers::webhook_revocation(webhook.account), &())?;
        context.rerun_when_settled();
        Ok(())
    }
}

impl FeatureHandler for SetFallback {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Administrator),
        Audit::One(&[AuditAction::UserGroupChanged]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        let fallback = self.fallback.iter().map(|fallback| TextField::name(&fallback.group));
        fallback.chain([TextField::name(&self.group)]).collect()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let group = group_named(context.state(), &self.group)?;
        let mut fallback = self.fallback.clone();
        if let Some(fallback) = &mut fallback {
            fallback.group = group_named(context.state(), &fallback.group)?;
            if fallback.group == group {
                let reason = text!("fallback-is-same", "a group can't be its own fallback");
                return Err((ErrorReason::Invalid, reason));
            }
            if !FALLBACK_MINUTES.contains(&fallback.after_minutes) {
                return Err((
                    ErrorReason::Invalid,
                    "the delay must be 5, 10, 15, 20, 25 or 30 minutes".into(),
                ));
            }
        }

        require_format_7(context)?;
        context.audit(Draft::new(AuditAction::UserGroupChanged, context.account()).detail(&group));
        context.change(registers::user_group_fallback(&group), &fallback)?;
        context.done();
        Ok(())
    }
}

/// Removes the fallback of a group that is being removed, so that a new group of that name doesn't
/// inherit it.
pub(crate) fn forget_fallback(
    context: &mut RequestContext<'_>,
    group: &str,
) -> Result<(), Refusal> {
    let register = registers::user_group_fallback(group);
    if context.state().get(register).flatten().is_some() {
        context.change_as(Author::without_session(context.account()), register, &None)?;
    }
    Ok(())
}

/// The latest state of a room's alerts that may be open. `None` means that some must be read from
/// disk first, after which the request runs again.
fn current_alerts(
    context: &mut RequestContext<'_>,
    room: RoomId,
) -> Option<BTreeMap<Identity, Line>> {
    let open = &context.pushes().open_alerts;
    let unread: Vec<_> = open.unread_in_room(room).collect();
    let lines = match &context.lookup {
        MessageLookup::Several(lines) => lines.as_slice(),
        _ if unread.is_empty() => &[],
        _ => {
            context.look_up_all(unread);
            return None;
        }
    };

    let known = open.in_room(room).map(|(message, alert)| (message, alert.line.clone()));
    let mut alerts: BTreeMap<_, _> = known.into_iter().collect();
    for line in lines {
        if let Some(message) = line.event.subject() {
            alerts.insert(message, line.clone());
        }
    }
    Some(alerts)
}

/// Refuses the request while this server may lack alerts that the requester has seen.
fn require_all_alerts_known(context: &RequestContext<'_>) -> Result<(), Refusal> {
    // After a restore, what the user saw earlier never arrives.
    let may_lack_some = !context.is_caught_up() && !context.has_all_replicated();
    if context.pushes().open_alerts.is_loading() || may_lack_some {
        let reason =
            text!("syncing-messages", "this server is still syncing recent messages; try again");
        return Err((ErrorReason::Busy, reason));
    }
    Ok(())
}

impl FeatureHandler for AcknowledgeAlerts {
    const ACCESS: Access<Self> = Access::new(
        Scopes::API,
        Needs::InRoom(Permission::Read, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::WRITE;

    /// Acknowledges one batch of alerts, and runs again until none are left.
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Some(alerts) = current_alerts(context, self.room) else { return Ok(()) };

        let mut messages = Vec::new();
        let mut rejection = None;
        for (message, line) in alerts.into_iter().filter(|(_, line)| line.key() <= self.upto) {
            let details = line.event.details();
            let is_new = !details.is_acknowledged_by(context.account());
            let Some(alert) = details.open_alert().filter(|_| is_new) else { continue };
            match authorize_acknowledgement(context, self.room, &alert.group) {
                Ok(()) => messages.push(message),
                Err(error) => rejection = Some(error),
            }

            if messages.len() == ACKNOWLEDGED_PER_STEP {
                break;
            }
        }

        if messages.is_empty() {
            if let Some(refusal) = rejection {
                return Err(refusal);
            }
            require_all_alerts_known(context)?;
            context.done();
            return Ok(());
        }

        context.require_writable_server()?;
        for message in messages {
            let mid = Mid::at(context.clock_ms(), context.random_bits());
            let reaction = AnnotationKind::Reaction { emoji: ACKNOWLEDGEMENT.into(), added: true };
            context.annotate_as(context.account(), mid, message, reaction)?;
            context.pushes_mut().open_alerts.on_acknowledged(message);
        }
        context.rerun_when_settled();
        Ok(())
    }
}
