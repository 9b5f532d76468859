//! A webhook's secret and registers, and whether it can post.
//!
//! Both registers are in the cluster's room, because a secret must not reveal its room. The first
//! write wins and the revocation is a register of its own, so no order of arrival undoes it.

use crate::bugs::bug;
use crate::chat::access::Scope;
use crate::chat::features::room::policy::{Door, RoomRules};
use crate::chat::features::{Refusal, RequestContext};
use crate::chat::registers::{PAGED_GROUP, WEBHOOK};
use crate::chat::rooms::Rooms;
use crate::chat::rooms::rules::is_archived;
use crate::chat::rooms::typed::Written;
use crate::chat::{access, registers};
use crate::types::id::{AccountId, RoomId};
use crate::types::secret::Secret;
use crate::types::token::TokenKey;
use crate::wire::session::ErrorReason;

/// The key derivation contexts of a secret's random part, its tag, and the hash that is stored.
const SECRET_CONTEXT: &str = "chatty 1 webhook secrets";
const TAG_CONTEXT: &str = "chatty 1 webhook tags";
const HASH_CONTEXT: &str = "chatty 1 webhooks";

/// The secret and account of the webhook that this request creates. A retry yields the same ones.
pub(super) fn new_secret(context: &RequestContext<'_>) -> (Secret, AccountId) {
    let key = context.token_key();
    let random = key.sign(SECRET_CONTEXT, context.new_secret().reveal().as_bytes()).to_be_bytes();
    (Secret::of(&[&random[..], &tag(key, &random)].concat()), account(key, &random))
}

/// The end of a secret. It grants nothing, but lets a server tell a mistyped URL from a webhook
/// that it has not received yet.
fn tag(key: &TokenKey, random: &[u8; 16]) -> [u8; 4] {
    let [a, b, c, d, ..] = key.sign(TAG_CONTEXT, random).to_be_bytes();
    [a, b, c, d]
}

fn account(key: &TokenKey, random: &[u8; 16]) -> AccountId {
    AccountId::of_webhook(key.sign(HASH_CONTEXT, random))
}

/// A webhook and what its register says about it.
#[derive(Clone, Debug)]
pub(crate) struct StoredWebhook {
    /// The author of its messages.
    pub(crate) account: AccountId,
    pub(crate) room: RoomId,
    pub(crate) name: String,
    pub(crate) creator: AccountId,
}

impl StoredWebhook {
    pub(super) fn find(rooms: &Rooms, account: AccountId) -> Option<Self> {
        let Written { value: (room, name), by: creator, .. } =
            rooms.written(registers::webhook(account))?;
        Some(Self { account, room, name: name.into(), creator })
    }

    /// Every webhook that was ever created.
    pub(super) fn all(rooms: &Rooms) -> impl Iterator<Item = Self> + '_ {
        rooms
            .subjects(WEBHOOK, RoomId::cluster())
            .filter_map(|id| Self::find(rooms, AccountId::new(id)))
    }

    /// A room's webhooks that are not revoked.
    pub(super) fn active_in(rooms: &Rooms, room: RoomId) -> impl Iterator<Item = Self> + '_ {
        Self::all(rooms).filter(move |webhook| webhook.room == room && !webhook.is_revoked(rooms))
    }

    /// The paging webhooks that nobody has revoked, each with its group. This includes those that new keys have ended.
    pub(crate) fn paging(rooms: &Rooms) -> impl Iterator<Item = (Self, &str)> {
        Self::ever_paging(rooms).filter(|(webhook, _)| !webhook.was_revoked(rooms))
    }

    /// The same, with those that were revoked.
    pub(crate) fn ever_paging(rooms: &Rooms) -> impl Iterator<Item = (Self, &str)> {
        let accounts = rooms.subjects(PAGED_GROUP, RoomId::cluster()).map(AccountId::new);
        accounts.filter_map(|account| {
            Some((Self::find(rooms, account)?, rooms.get(registers::paged_group(account))?))
        })
    }

    /// Finds the webhook with this secret, if it can post.
    ///
    /// # Errors
    /// `NotReady` if this server has not received it yet, so that the sender retries.
    pub(crate) fn authenticate(
        rooms: &Rooms,
        key: &TokenKey,
        now_ms: u64,
        secret: &Secret,
    ) -> Result<Self, Refusal> {
        let bytes = secret.bytes().unwrap_or_default();
        let (random, _) = bytes
            .split_first_chunk()
            .filter(|(random, given)| **given == tag(key, random))
            .ok_or_else(|| {
                (ErrorReason::Unknown, "there is no such webhook; check the URL".into())
            })?;
        let (code, reason) = match Self::find(rooms, account(key, random)) {
            Some(webhook) if webhook.is_revoked(rooms) && !bug!(RevokedWebhookPosts) => {
                (ErrorReason::BadLink, "this webhook was revoked")
            }
            Some(webhook) if rooms.is_deleted(webhook.room) => {
                (ErrorReason::NoSuchRoom, "this webhook's room was deleted")
            }
            Some(webhook) if is_archived(rooms, webhook.room) => {
                (ErrorReason::Forbidden, "this webhook's room is archived")
            }
            Some(webhook) if webhook.is_paused(rooms, now_ms) && !bug!(PausedWebhookPosts) => (
                ErrorReason::Forbidden,
                "this webhook is paused, because its creator was removed from the room, made read-only or suspended, or is an external member",
            ),
            Some(webhook) if rooms.name(webhook.room).is_some() => return Ok(webhook),
            _ if bug!(MissingWebhookUnknown) => (ErrorReason::Unknown, ""),
            // The tag proves that a server created it, and this one may be cut off without knowing.
            _ => (
                ErrorReason::NotReady,
                "this server has not received this webhook yet; try again, or create a new one if \
                 the cluster was restored from an older backup",
            ),
        };
        Err((code, reason.into()))
    }

    /// The first 48 bits of its account.
    pub(crate) fn id(&self) -> String {
        format!("{:012x}", self.account.bits() >> 80)
    }

    /// The author's name in its messages.
    pub(crate) fn nick(&self) -> String {
        format!("{}{}", self.name, super::NAME_SUFFIX)
    }

    pub(super) fn created_ms(&self, rooms: &Rooms) -> u64 {
        rooms.written_ms(registers::webhook(self.account))
    }

    pub(super) fn is_revoked(&self, rooms: &Rooms) -> bool {
        self.was_revoked(rooms) || rooms.predates_keys(registers::webhook(self.account))
    }

    /// Whether someone has ended it on purpose.
    pub(crate) fn was_revoked(&self, rooms: &Rooms) -> bool {
        rooms.has(registers::webhook_revocation(self.account))
            || rooms.is_account_deleted(self.account)
    }

    pub(crate) fn is_paused(&self, rooms: &Rooms, now_ms: u64) -> bool {
        access::removal_of(rooms, now_ms, self.creator, self.room).is_some()
            || access::is_silenced(rooms, self.room, self.creator)
            || access::check_active(rooms, now_ms, self.creator, Scope::Webhook).is_err()
            || self.has_lost_identity(rooms)
            || rooms.is_external(self.creator)
    }

    /// Whether its creator was in a private room only through an imported identity, which has been reassigned since.
    fn has_lost_identity(&self, rooms: &Rooms) -> bool {
        let created = rooms.written_by(&registers::webhook(self.account).raw());
        let is_reassigned =
            |identity| rooms.written_by(&registers::assignment(identity).raw()) > created;
        rooms.membership(self.room, self.creator).is_none()
            && RoomRules::of(rooms, self.room).door == Door::Invited
            && !rooms.is_account_deleted(self.creator)
            && rooms.imported_members(self.room).into_iter().any(is_reassigned)
    }
}
