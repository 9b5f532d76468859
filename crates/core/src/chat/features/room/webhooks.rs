//! Incoming webhooks: secret URLs that let another program post in one room. This file handles the
//! requests that create, list and revoke them.
//!
//! A webhook posts as an account of its own, whose ID is a keyed hash of the secret. Disks hold
//! nothing else of the secret. That account has no token and no membership, so the secret can't be
//! used to read or attach.
//!
//! A webhook belongs to its room. It keeps working when its creator leaves, stops being a moderator
//! or deletes their account, because alerts must not stop unnoticed. But its creator knows the
//! secret, so it is paused while they are removed from the room or from the chat.
//!
//! A *paging* webhook also alerts the members of a user group: see `paging.rs`.
//!
//! - `webhooks/stored.rs`: secrets, registers, and whether a webhook can post
//! - `webhooks/post.rs`: the requests that post a message

pub(crate) mod post;
pub(crate) mod stored;

use std::collections::BTreeSet;

pub use chatty_protocol::features::room::webhooks::{
    CreateWebhook, CreatedWebhook, DEFAULT_NAME, ListWebhooks, NAME_SUFFIX, PATH_PREFIX,
    RevokeWebhook, WEBHOOKS_PER_ROOM_MAX, WebhookInfo, WebhookList,
};
use chatty_protocol::features::room::webhooks::{CreatedWebhookFields, WebhookInfoFields};

use crate::chat::access::Permission;
use crate::chat::author::Author;
use crate::chat::features::admin::owner::owner;
use crate::chat::features::capacity::RECENT_MS;
use crate::chat::features::{
    FeatureHandler, FeatureUpdate, Refusal, RequestContext, TextField, cost, fixed_texts,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::WEBHOOK;
use crate::chat::state::ReplicatedState;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::{AccountId, RoomId};
use crate::types::secret::Secret;
use crate::types::strings::name::fold;
use crate::wire::session::{ErrorReason, validate_nick};

pub use post::{PostUrgentWebhook, PostWebhook, RetryIds};
pub(crate) use stored::StoredWebhook;

/// The maximum number of *counted* webhooks that one user has created. A webhook is counted while
/// it is active, and in any case for [`RECENT_MS`] after its creation.
const STORED_PER_ACCOUNT_MAX: usize = 1000;
/// Once the cluster has this many counted webhooks, only its owner can create more.
const STORED_MAX: usize = 100_000;

/// Stores a new webhook, which pages the user group `paged_group` if that is given.
///
/// This does not send the URLs. The request runs again once the linked servers have the webhook,
/// and then counts as a retry, so its handler's `execute_retry` responds.
pub(super) fn create(
    request: &CreateWebhook,
    context: &mut RequestContext<'_>,
    paged_group: Option<&str>,
) -> Result<(), Refusal> {
    let name = request.name_or_default();
    validate_nick(name).map_err(|error| {
        (
            ErrorReason::Invalid,
            text!(
                "webhook-name-invalid",
                "a webhook's name follows the rules for nicknames: {error}",
                error
            ),
        )
    })?;

    // An origin is the start of a URL, such as `https://chat.example.com`.
    let (origins, _) = context.listeners().webhook_origins();
    if origins.is_empty() {
        let reason = text!(
            "webhook-needs-address",
            "webhooks need a web address, and no server has one; the operator can set \
                       listen and address in the [web] section of server.toml"
        );
        return Err((ErrorReason::Forbidden, reason));
    }

    if !pay_scan(context) {
        // The request has been refused as busy.
        return Ok(());
    }
    check_capacity(context, request.room)?;

    context.mark_creation(request.room)?;
    let (_, account) = stored::new_secret(context);
    if let Some(group) = paged_group {
        // Only the last write may carry the request's ID, by which a retry is recognised. So this
        // one is written without the session.
        let by = Author::without_session(context.account());
        context.change_as(by, registers::paged_group(account), &group)?;
    }
    let value = (request.room, name);
    context.change(registers::webhook(account), &value)?;

    // The URL must work on every server as soon as the user has it.
    context.rerun_when_settled();
    Ok(())
}

impl FeatureHandler for CreateWebhook {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT,
        Needs::InRoom(Permission::ManageWebhooks, |request| request.room),
        Audit::One(&[AuditAction::WebhookCreated]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.name)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        create(self, context, None)
    }

    /// Responds with the URLs, once [`create`] has stored the webhook.
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        // The secret is derived from the request's ID, so it is the same as in `create`.
        let (secret, account) = stored::new_secret(context);
        let Some(webhook) = StoredWebhook::find(context.state(), account) else {
            return Err((
                ErrorReason::Conflict,
                "another change was already made with this id".into(),
            ));
        };

        let (origins, has_failover) = context.listeners().webhook_origins();
        let url = |origin| Secret::new(format!("{origin}{PATH_PREFIX}{}", secret.reveal()));
        let warning = fixed_texts::WEBHOOK_NO_FAILOVER;
        let created = CreatedWebhookFields {
            room: webhook.room,
            info: describe(context, &webhook),
            urls: origins.into_iter().map(url).collect(),
            warning: if has_failover { None } else { Some(warning.into()) },
        }
        .build();

        context.answer(created.to_item());
        context.done();
        Ok(())
    }
}

impl FeatureHandler for ListWebhooks {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::ManageWebhooks, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !pay_scan(context) {
            return Ok(());
        }

        let active = StoredWebhook::active_in(context.state(), self.room);
        let mut webhooks: Vec<_> = active.map(|webhook| describe(context, &webhook)).collect();
        webhooks.sort_by_key(|info| info.created_ms);
        context.respond::<Self>(&WebhookList::new(self.room, webhooks));
        Ok(())
    }
}

impl FeatureHandler for RevokeWebhook {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::ManageWebhooks, |request| request.room),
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

        let found = StoredWebhook::all(context.state()).find(|webhook| {
            webhook.room == self.room && webhook.id().eq_ignore_ascii_case(&self.id)
        });

        match found {
            Some(webhook) if webhook.was_revoked(context.state()) => context.done(),
            Some(webhook) => {
                context.require_authority_over(webhook.creator, Some(self.room))?;
                context.change(registers::webhook_revocation(webhook.account), &())?;
                context.rerun_when_settled();
            }
            // This server has everything that the requester has seen on other servers.
            None if context.is_caught_up() => {
                let reason = text!(
                    "no-such-webhook",
                    "this room has no webhook with that ID; check its list of webhooks"
                );
                return Err((ErrorReason::Unknown, reason));
            }
            // The requester may have seen the webhook on another server.
            None => {
                let reason = text!(
                    "syncing-changes",
                    "this server is still syncing recent changes; try again"
                );
                return Err((ErrorReason::Busy, reason));
            }
        }
        Ok(())
    }
}

/// The accounts of the webhooks in `rooms` that have this name, including revoked ones. `name` must
/// be case-folded, and may end with [`NAME_SUFFIX`]: both `alerts` and `alerts~hook` work.
pub(crate) fn authors_named(
    state: &ReplicatedState,
    name: &str,
    rooms: &BTreeSet<RoomId>,
) -> Vec<AccountId> {
    let name = name.strip_suffix(NAME_SUFFIX).unwrap_or(name);
    let named = StoredWebhook::all(state)
        .filter(|webhook| rooms.contains(&webhook.room) && fold(&webhook.name) == name);
    named.map(|webhook| webhook.account).collect()
}

/// What a room's moderators are shown about a webhook.
fn describe(context: &RequestContext<'_>, webhook: &StoredWebhook) -> WebhookInfo {
    WebhookInfoFields {
        id: webhook.id(),
        name: webhook.name.clone(),
        creator: context.nick_of(webhook.creator),
        created_ms: webhook.created_ms(context.state()),
        is_paused: webhook.is_paused(context.state(), context.clock_ms()),
    }
    .build()
}

/// Charges a pass over all webhooks to the server's rate limit for lists. Returns false if that is
/// exhausted. The request has then been refused as busy, and its handler must only return.
pub(crate) fn pay_scan(context: &mut RequestContext<'_>) -> bool {
    let entries = context.state().features(WEBHOOK, RoomId::cluster()).count();
    context.pay_list(entries)
}

/// Checks that the limits allow another webhook in a room.
fn check_capacity(context: &RequestContext<'_>, room: RoomId) -> Result<(), Refusal> {
    let state = context.state();
    let user = context.account();
    let is_counted = |webhook: &StoredWebhook| {
        let is_active = !webhook.is_revoked(state) && !state.is_deleted(webhook.room);
        is_active || context.clock_ms().saturating_sub(webhook.created_ms(state)) < RECENT_MS
    };
    let counted = || StoredWebhook::all(state).filter(is_counted);

    let reason = if StoredWebhook::active_in(state, room).count() >= WEBHOOKS_PER_ROOM_MAX {
        text!(
            "limit-room-webhooks",
            "this room has reached the limit of {max} webhooks; revoke one",
            max = WEBHOOKS_PER_ROOM_MAX
        )
    } else if counted().filter(|webhook| webhook.creator == user).count() >= STORED_PER_ACCOUNT_MAX
    {
        text!(
            "limit-own-webhooks",
            "you have reached the limit of {max} active or recent webhooks; ask \
             another moderator to create this one",
            max = STORED_PER_ACCOUNT_MAX
        )
    } else if counted().count() >= STORED_MAX && owner(state) != Some(user) {
        text!(
            "limit-webhooks",
            "the cluster has reached the limit of {max} webhooks; only its owner can \
             create more",
            max = STORED_MAX
        )
    } else {
        return Ok(());
    };
    Err((ErrorReason::Full, reason))
}
