//! Limits the number of registers of one kind, such as a room's bans or pins. A limit counts only
//! the registers that are in effect now.
//!
//! A register that has *ended*, such as a lifted ban, stays stored, or a delayed older write would
//! restore it. Ended registers count towards a separate limit for a while, which bounds how fast
//! they accumulate.

use super::account::api_tokens;
use super::account::settings::Switch;
use super::timeline::pins;
use super::{Refusal, RequestContext};
use crate::chat::access::suspension;
use crate::chat::registers as kinds;
use crate::chat::registers::TypedKey;
use crate::chat::state::bans::StoredBan;
use crate::chat::state::{ReplicatedState, members, modes};
use crate::store::register::{FeatureKey, RegisterKey};
use crate::text;
use crate::types::id::{AccountId, DeviceId, Mid, RoomId};
use crate::types::translatable::Text;
use crate::wire::session::ErrorReason;

/// How long an ended register counts.
pub(crate) const RECENT_MS: u64 = 30 * 86_400_000;
/// The maximum number of recently ended registers of one kind in a room, or by one account.
pub(crate) const ENDED_MAX: usize = 10_000;

/// Whether a register has not ended. `by` is the account that wrote its value.
fn is_in_effect(
    state: &ReplicatedState,
    now_ms: u64,
    register: FeatureKey,
    value: &[u8],
    by: AccountId,
) -> bool {
    let FeatureKey { feature, room, about } = register;
    let account = AccountId::new(about);
    match feature {
        kinds::PINS => pins::pinned_message(state, room, Mid::new(about)).is_some(),
        kinds::API_TOKEN => {
            api_tokens::check(state, by, api_tokens::ApiTokenId::of_subkey(about)).is_ok()
        }
        kinds::DEVICE => state.active_device(by, DeviceId::new(about)).is_some(),
        kinds::NOTIFY_ALL => {
            kinds::notify_all(by, RoomId::new(about)).decode(value) == Some(Switch::On)
        }
        kinds::QUIET => {
            matches!(kinds::read_only(room, account).decode(value), Some((Switch::On, _)))
        }
        kinds::FAVOURITE => kinds::favourite(by, RoomId::new(about)).decode(value) == Some(true),
        kinds::SETTINGS => matches!(kinds::setting(by, about).decode(value), Some((_, Switch::On))),
        kinds::SUSPENDED => suspension(state, now_ms, account).is_some(),
        kinds::INVITED => {
            members::has_unused_admission(state, room, account) || state.is_member(room, account)
        }
        kinds::BANS => {
            StoredBan::of(state, room, account).is_some_and(|ban| !ban.is_expired(now_ms))
        }
        kinds::VOICED => modes::is_voiced(state, room, account) && state.is_member(room, account),
        kinds::ROOM_MASKS => {
            kinds::room_mask(room, about).decode(value).is_some_and(|mask| mask.is_listed)
        }
        kinds::CUSTOM_EMOJI => !value.is_empty(),
        kinds::USER_GROUP => matches!(kinds::user_group("").decode(value), Some(Some(_))),
        _ => true,
    }
}

/// Checks that a register can be written while at most `max` of its kind are in effect in its room.
/// An existing one can always be changed.
///
/// # Errors
/// `full`, if the limit is reached.
pub(crate) fn check(
    state: &ReplicatedState,
    now_ms: u64,
    requester: AccountId,
    register: FeatureKey,
    max: usize,
    full: Text,
) -> Result<(), Refusal> {
    let FeatureKey { feature, room, about } = register;
    if state.feature(feature, room, about).is_some()
        || state.features(feature, room).count() < max.min(ENDED_MAX)
    {
        return Ok(());
    }

    let written_ms = |about| {
        state.written_by(&RegisterKey::Feature(feature, room, about)).map_or(0, |key| key.hlc.ms())
    };
    let mut active = 0;
    let mut ended = 0;
    for (about, value, by) in state.features(feature, room) {
        if is_in_effect(state, now_ms, FeatureKey::new(feature, room, about), value, by) {
            active += 1;
        } else if now_ms.saturating_sub(written_ms(about)) < RECENT_MS {
            // Of the cluster's registers, count only the requester's own, so that one user can't
            // use up what the whole chat shares.
            let is_counted = by == requester || room != RoomId::cluster();
            ended += usize::from(is_counted);
        }
    }

    if ended >= ENDED_MAX {
        return Err(too_many_changes(ENDED_MAX));
    }
    if active >= max { Err((ErrorReason::Full, full)) } else { Ok(()) }
}

pub(crate) fn too_many_changes(max: usize) -> Refusal {
    let reason = text!(
        "limit-recent-changes",
        "{max} of these were added and removed within 30 days; try again later",
        max
    );
    (ErrorReason::Full, reason)
}

impl RequestContext<'_> {
    /// See [`check`].
    pub(crate) fn require_capacity<V>(
        &self,
        register: TypedKey<V>,
        max: usize,
        full: Text,
    ) -> Result<(), Refusal> {
        check(self.state(), self.clock_ms(), self.account(), register.key, max, full)
    }
}
