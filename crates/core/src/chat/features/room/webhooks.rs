//! Incoming webhooks: secret URLs that let another program post in one room.
//!
//! A webhook posts as an account of its own, whose ID is a keyed hash of the secret. Disks hold
//! nothing else of the secret. That account has no token and no membership, so the secret can't be
//! used to read or attach.
//!
//! A webhook belongs to its room. It keeps working when its creator leaves, stops being a moderator
//! or deletes their account, because alerts must not stop unnoticed. But its creator knows the
//! secret, so it is paused while they are kicked, banned or suspended.
//!
//! - `stored.rs`: secrets, registers, and whether a webhook can post
//! - `post.rs`: the request that posts a message

mod post;
mod stored;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::chat::access::Permission;
use crate::chat::features::admin::owner::owner;
use crate::chat::features::capacity::RECENT_MS;
use crate::chat::features::fixed_texts;
use crate::chat::features::{
    Effect, Feature, FeatureHandler, Refusal, RequestContext, Tell, TextField, cost,
};
use crate::chat::register_kinds::{WEBHOOK, WEBHOOK_REVOKED};
use crate::chat::rooms::Rooms;
use crate::text;
use crate::types::event::Merge;
use crate::types::id::{AccountId, RoomId};
use crate::types::secret::Secret;
use crate::types::strings::name::fold;
use crate::wire::session::{Item, Why, validate_nick};

pub use crate::chat::rooms::authors::NAME_SUFFIX;
pub use post::{PostUrgentWebhook, PostWebhook, RetryIds};
pub(crate) use stored::StoredWebhook;

/// What precedes the secret in the path of a webhook's URL.
pub const PATH_PREFIX: &str = "/hooks/";
/// The name of a webhook that was given none.
pub const DEFAULT_NAME: &str = "webhook";

/// The maximum number of webhooks in a room, not counting revoked ones.
pub const WEBHOOKS_PER_ROOM_MAX: usize = 50;
/// The maximum number of webhooks of an account that work or were created recently.
const STORED_PER_ACCOUNT_MAX: usize = 1000;
/// Once this many are stored, only the cluster's owner can create more.
const STORED_MAX: usize = 100_000;

/// Creates a webhook. Answered by [`CreatedWebhook`], then `Done`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CreateWebhook {
    /// The room that it posts in.
    pub room: RoomId,
    /// Its name, which follows the rules for nicknames. If empty, it is [`DEFAULT_NAME`].
    pub name: String,
}

/// Requests a room's webhooks. Answered by [`WebhookList`], then `Done`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ListWebhooks {
    /// The room.
    pub room: RoomId,
}

/// Revokes a webhook permanently. Its messages stay.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RevokeWebhook {
    /// Its room.
    pub room: RoomId,
    /// Its [`WebhookInfo::id`].
    pub id: String,
}

/// A webhook. Servers don't store its URL, so that is not here.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WebhookInfo {
    /// What to revoke it by: 12 hexadecimal digits.
    pub id: String,
    /// Its name, without [`NAME_SUFFIX`].
    pub name: String,
    /// The nickname of the user who created it.
    pub creator: String,
    /// When it was created, in Unix milliseconds.
    pub created_ms: u64,
    /// Whether it can't post at present, because its creator is kicked, banned or suspended.
    pub is_paused: bool,
}

/// A new webhook. Its URLs can't be requested again.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CreatedWebhook {
    /// Its room.
    pub room: RoomId,
    /// Its entry in the room's list.
    pub info: WebhookInfo,
    /// Its URL under the cluster's public name, or else one for each server.
    pub urls: Vec<Secret>,
    /// What to tell the user if each URL depends on a single server of several.
    pub warning: Option<String>,
}

/// A room's webhooks, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WebhookList {
    /// The room.
    pub room: RoomId,
    /// Those that are not revoked.
    pub webhooks: Vec<WebhookInfo>,
}

impl CreateWebhook {
    /// Creates the request.
    pub const fn new(room: RoomId, name: String) -> Self {
        Self { room, name }
    }

    /// The name that the webhook gets.
    pub fn name_or_default(&self) -> &str {
        if self.name.is_empty() { DEFAULT_NAME } else { &self.name }
    }
}

impl ListWebhooks {
    /// Creates the request.
    pub const fn new(room: RoomId) -> Self {
        Self { room }
    }
}

impl RevokeWebhook {
    /// Creates the request.
    pub const fn new(room: RoomId, id: String) -> Self {
        Self { room, id }
    }
}

impl Feature for CreateWebhook {
    const EFFECT: Effect = Effect::Changes;
}

impl Feature for ListWebhooks {
    const EFFECT: Effect = Effect::Reads;
}

impl Feature for RevokeWebhook {
    const EFFECT: Effect = Effect::Changes;
}

impl Tell for CreatedWebhook {}

impl Tell for WebhookList {}

impl FeatureHandler for CreateWebhook {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.name)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.authorize(self.room, Permission::ManageWebhooks)?;
        let name = self.name_or_default();
        validate_nick(name).map_err(|error| {
            (
                Why::Invalid,
                text!(
                    "webhook-name-invalid",
                    "a webhook's name follows the rules for nicknames: {error}",
                    error
                ),
            )
        })?;
        if context.chat.listeners.webhook_origins().0.is_empty() {
            let reason = text!(
                "webhook-needs-address",
                "webhooks need a web address, and no server has one; the operator can set \
                       listen and address in the [web] section of server.toml"
            );
            return Err((Why::Forbidden, reason));
        }
        if !pay_scan(context) {
            return Ok(());
        }
        check_capacity(context, self.room)?;
        let (_, account) = stored::new_secret(context);
        let value = (self.room, name);
        context.change(WEBHOOK, RoomId::cluster(), account.bits(), Merge::First, &value)?;
        // The URL must work on every server as soon as the user has it.
        context.rerun_when_settled();
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let (secret, account) = stored::new_secret(context);
        let Some(webhook) = StoredWebhook::find(context.rooms(), account) else {
            return Err((Why::Conflict, "another change was already made with this id".into()));
        };
        let (origins, has_failover) = context.chat.listeners.webhook_origins();
        let url = |origin| Secret::new(format!("{origin}{PATH_PREFIX}{}", secret.reveal()));
        let warning = fixed_texts::WEBHOOK_NO_FAILOVER;
        let created = CreatedWebhook {
            room: webhook.room,
            info: describe(context, &webhook),
            urls: origins.into_iter().map(url).collect(),
            warning: (!has_failover).then(|| warning.into()),
        };
        context.answer(Item::Fact(created.to_fact()));
        context.done();
        Ok(())
    }
}

impl FeatureHandler for ListWebhooks {
    fn cost(&self) -> u64 {
        cost::READ
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.authorize(self.room, Permission::ManageWebhooks)?;
        if !pay_scan(context) {
            return Ok(());
        }
        let active = StoredWebhook::active_in(context.rooms(), self.room);
        let mut webhooks: Vec<_> = active.map(|webhook| describe(context, &webhook)).collect();
        webhooks.sort_by_key(|info| info.created_ms);
        context.answer(Item::Fact(WebhookList { room: self.room, webhooks }.to_fact()));
        context.done();
        Ok(())
    }
}

impl FeatureHandler for RevokeWebhook {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.id)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.authorize(self.room, Permission::ManageWebhooks)?;
        if !pay_scan(context) {
            return Ok(());
        }
        let found = StoredWebhook::all(context.rooms()).find(|webhook| {
            webhook.room == self.room && webhook.id().eq_ignore_ascii_case(&self.id)
        });
        match found {
            Some(webhook) if webhook.is_revoked(context.rooms()) => context.done(),
            Some(webhook) => {
                let about = webhook.account.bits();
                context.change(WEBHOOK_REVOKED, RoomId::cluster(), about, Merge::First, &())?;
                context.rerun_when_settled();
            }
            None if context.is_caught_up() => {
                let reason = text!(
                    "no-such-webhook",
                    "this room has no webhook with that ID; check its list of webhooks"
                );
                return Err((Why::Unknown, reason));
            }
            // The requester may have seen it on another server.
            None => {
                let reason = text!(
                    "syncing-changes",
                    "this server is still syncing recent changes; try again"
                );
                return Err((Why::Busy, reason));
            }
        }
        Ok(())
    }
}

/// The webhooks of these rooms with a folded name such as `alerts` or `alerts~hook`, including revoked ones.
pub(crate) fn authors_named(
    rooms: &Rooms,
    name: &str,
    within: &BTreeSet<RoomId>,
) -> Vec<AccountId> {
    let name = name.strip_suffix(NAME_SUFFIX).unwrap_or(name);
    let named =
        StoredWebhook::all(rooms).filter(|it| within.contains(&it.room) && fold(&it.name) == name);
    named.map(|webhook| webhook.account).collect()
}

fn describe(context: &RequestContext<'_>, webhook: &StoredWebhook) -> WebhookInfo {
    WebhookInfo {
        id: webhook.id(),
        name: webhook.name.clone(),
        creator: context.nick_of(webhook.creator),
        created_ms: webhook.created_ms(context.rooms()),
        is_paused: webhook.is_paused(context.rooms(), context.clock_ms()),
    }
}

/// Charges for a pass over all webhooks. If this returns false, the request was refused as busy.
pub(crate) fn pay_scan(context: &mut RequestContext<'_>) -> bool {
    let entries = context.rooms().features(WEBHOOK, RoomId::cluster()).count();
    context.pay_list(entries)
}

/// Checks that the limits allow another webhook in a room.
fn check_capacity(context: &RequestContext<'_>, room: RoomId) -> Result<(), Refusal> {
    let (rooms, user) = (context.rooms(), context.account());
    let counts = |it: &StoredWebhook| {
        (!it.is_revoked(rooms) && !rooms.is_deleted(it.room))
            || context.clock_ms().saturating_sub(it.created_ms(rooms)) < RECENT_MS
    };
    let creators = || StoredWebhook::all(rooms).filter(counts).map(|webhook| webhook.creator);
    let reason = if StoredWebhook::active_in(rooms, room).count() >= WEBHOOKS_PER_ROOM_MAX {
        text!(
            "limit-room-webhooks",
            "this room has reached the limit of {max} webhooks; revoke one",
            max = WEBHOOKS_PER_ROOM_MAX
        )
    } else if creators().filter(|creator| *creator == user).count() >= STORED_PER_ACCOUNT_MAX {
        text!(
            "limit-own-webhooks",
            "you have reached the limit of {max} active or recent webhooks; ask \
             another moderator to create this one",
            max = STORED_PER_ACCOUNT_MAX
        )
    } else if creators().count() >= STORED_MAX && owner(rooms) != Some(user) {
        text!(
            "limit-webhooks",
            "the cluster has reached the limit of {max} webhooks; only its owner can \
             create more",
            max = STORED_MAX
        )
    } else {
        return Ok(());
    };
    Err((Why::Full, reason))
}
