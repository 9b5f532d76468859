//! A webhook's secret and registers, and whether it can post.
//!
//! A secret consists of 16 random bytes and a 4-byte tag. The webhook's account ID is a keyed hash of the random bytes,
//! so a server can find the webhook without storing the secret.
//!
//! One register holds the webhook, and another its revocation. Both are in the cluster's room, because a secret must not
//! reveal the webhook's room. The first write to each wins, so no order of arrival undoes a revocation.

use crate::bugs::bug;
use crate::chat::access::Scope;
use crate::chat::features::room::policy::{Door, RoomRules};
use crate::chat::features::{Refusal, RequestContext};
use crate::chat::registers::{PAGED_GROUP, WEBHOOK};
use crate::chat::state::ReplicatedState;
use crate::chat::state::rules::is_archived;
use crate::chat::state::typed::Written;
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
    let secret = Secret::of(&[&random[..], &tag(key, &random)].concat());
    (secret, account_of(key, &random))
}

/// The end of a secret. It grants nothing, but lets a server tell a mistyped URL from a webhook
/// that it has not received yet.
fn tag(key: &TokenKey, random: &[u8; 16]) -> [u8; 4] {
    let [a, b, c, d, ..] = key.sign(TAG_CONTEXT, random).to_be_bytes();
    [a, b, c, d]
}

/// The account of the webhook whose secret has this random part.
fn account_of(key: &TokenKey, random: &[u8; 16]) -> AccountId {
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
    pub(super) fn find(state: &ReplicatedState, account: AccountId) -> Option<Self> {
        let Written { value: (room, name), by: creator, .. } =
            state.written(registers::webhook(account))?;
        Some(Self { account, room, name: name.into(), creator })
    }

    /// Every webhook that was ever created.
    pub(super) fn all(state: &ReplicatedState) -> impl Iterator<Item = Self> + '_ {
        state
            .subjects(WEBHOOK, RoomId::cluster())
            .filter_map(|id| Self::find(state, AccountId::new(id)))
    }

    /// A room's webhooks that are not revoked.
    pub(super) fn active_in(
        state: &ReplicatedState,
        room: RoomId,
    ) -> impl Iterator<Item = Self> + '_ {
        Self::all(state).filter(move |webhook| webhook.room == room && !webhook.is_revoked(state))
    }

    /// The paging webhooks that nobody has revoked, each with the user group that it pages. This includes webhooks that
    /// ended because the cluster's keys were replaced.
    pub(crate) fn paging(state: &ReplicatedState) -> impl Iterator<Item = (Self, &str)> {
        Self::ever_paging(state).filter(|(webhook, _)| !webhook.was_revoked(state))
    }

    /// Like [`Self::paging`], but including the revoked ones.
    pub(crate) fn ever_paging(state: &ReplicatedState) -> impl Iterator<Item = (Self, &str)> {
        let accounts = state.subjects(PAGED_GROUP, RoomId::cluster()).map(AccountId::new);
        accounts.filter_map(|account| {
            let webhook = Self::find(state, account)?;
            let group = state.get(registers::paged_group(account))?;
            Some((webhook, group))
        })
    }

    /// Finds the webhook with this secret, if it can post.
    ///
    /// # Errors
    /// `NotReady` if this server has not received it yet, so that the sender retries.
    pub(crate) fn authenticate(
        state: &ReplicatedState,
        key: &TokenKey,
        now_ms: u64,
        secret: &Secret,
    ) -> Result<Self, Refusal> {
        let bytes = secret.bytes().unwrap_or_default();
        let (random, _) = bytes
            .split_first_chunk()
            .filter(|(random, given_tag)| **given_tag == tag(key, random))
            .ok_or_else(|| {
                (ErrorReason::Unknown, "there is no such webhook; check the URL".into())
            })?;

        let (code, reason) = match Self::find(state, account_of(key, random)) {
            Some(webhook) if webhook.is_revoked(state) && !bug!(RevokedWebhookPosts) => {
                (ErrorReason::BadLink, "this webhook was revoked")
            }
            Some(webhook) if state.is_deleted(webhook.room) => {
                (ErrorReason::NoSuchRoom, "this webhook's room was deleted")
            }
            Some(webhook) if is_archived(state, webhook.room) => {
                (ErrorReason::Forbidden, "this webhook's room is archived")
            }
            Some(webhook) if webhook.is_paused(state, now_ms) && !bug!(PausedWebhookPosts) => (
                ErrorReason::Forbidden,
                "this webhook is paused, because its creator was removed from the room, made read-only or suspended, or is an external member",
            ),
            Some(webhook) if state.name(webhook.room).is_some() => return Ok(webhook),
            _ if bug!(MissingWebhookUnknown) => (ErrorReason::Unknown, ""),
            // The tag proves that some server created the webhook. This server may be cut off without knowing it.
            _ => (
                ErrorReason::NotReady,
                "this server has not received this webhook yet; try again, or create a new one if \
                 the cluster was restored from an older backup",
            ),
        };
        Err((code, reason.into()))
    }

    /// The webhook's short ID: the first 48 bits of its account ID, in hexadecimal.
    pub(crate) fn id(&self) -> String {
        format!("{:012x}", self.account.bits() >> 80)
    }

    /// The author's name in its messages.
    pub(crate) fn nick(&self) -> String {
        format!("{}{}", self.name, super::NAME_SUFFIX)
    }

    pub(super) fn created_ms(&self, state: &ReplicatedState) -> u64 {
        state.written_ms(registers::webhook(self.account))
    }

    /// Whether the webhook has ended, either on purpose or because the cluster's keys were replaced.
    pub(super) fn is_revoked(&self, state: &ReplicatedState) -> bool {
        self.was_revoked(state) || state.predates_keys(registers::webhook(self.account))
    }

    /// Whether someone has ended the webhook on purpose, by revoking it or deleting its account.
    pub(crate) fn was_revoked(&self, state: &ReplicatedState) -> bool {
        state.has(registers::webhook_revocation(self.account))
            || state.is_account_deleted(self.account)
    }

    /// Whether the webhook can't post for now because of its creator's status. It resumes if that status changes back.
    pub(crate) fn is_paused(&self, state: &ReplicatedState, now_ms: u64) -> bool {
        access::removal_of(state, now_ms, self.creator, self.room).is_some()
            || access::is_silenced(state, self.room, self.creator)
            || access::check_active(state, now_ms, self.creator, Scope::Webhook).is_err()
            || self.has_lost_identity(state)
            || state.is_external(self.creator)
    }

    /// Whether its creator was in a private room only through an imported identity, which has been reassigned since.
    fn has_lost_identity(&self, state: &ReplicatedState) -> bool {
        let created = state.written_by(&registers::webhook(self.account).raw());
        let is_reassigned =
            |identity| state.written_by(&registers::assignment(identity).raw()) > created;
        state.membership(self.room, self.creator).is_none()
            && RoomRules::of(state, self.room).door == Door::Invited
            && !state.is_account_deleted(self.creator)
            && state.imported_members(self.room).into_iter().any(is_reassigned)
    }
}
