//! Revoking invitations. A revocation is permanent, and people who have already joined stay.

use std::collections::BTreeSet;

pub use chatty_protocol::features::invite::revoke::RevokeInvitations;

use super::list::{InvitationId, active, can_manage, pay_scan};
use super::validity::{StoredInvitation, Validator, cutoff_register};
use super::{id, unknown};
use crate::chat::access::Permission;
use crate::chat::features::admin::audit::Draft;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::{INVITATION, PERSONAL_INVITATION};
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::event::Rank;
use crate::types::id::RoomId;
use crate::types::secret::Secret;
use crate::types::secret_link::SECRET_BYTES_MAX;
use crate::wire::session::ErrorReason;

impl FeatureHandler for RevokeInvitations {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::Filtered(Permission::LetIn),
        Audit::One(&[AuditAction::InvitationRevoked, AuditAction::AllInvitationsRevoked]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        let Self::Link(secret) = self else { return Vec::new() };
        vec![TextField { what: "link", text: secret.reveal(), max: SECRET_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !pay_scan(context) {
            return Ok(());
        }

        match self {
            Self::Id(id) => revoke_by_id(context, *id)?,
            Self::Link(secret) => revoke_link(context, secret)?,
            Self::All => {
                context.audit(Draft::new(AuditAction::AllInvitationsRevoked, context.account()));
                revoke_administered(context)?;
                for scope in scopes(context) {
                    cut_off(context, scope)?;
                }
            }
            _ => {
                return Err((
                    ErrorReason::Invalid,
                    "this server does not know that kind of revocation".into(),
                ));
            }
        }
        context.done();
        Ok(())
    }

    /// Finishes the writes of a server that died half-way. A cutoff is not moved: that would revoke newer links.
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if *self != Self::All {
            return self.execute(context);
        }
        if !pay_scan(context) {
            return Ok(());
        }

        if !context.has_written(&cutoff_register(context.account().bits())) {
            revoke_administered(context)?;
        }

        for scope in scopes(context) {
            if !context.has_written(&cutoff_register(scope)) {
                cut_off(context, scope)?;
            }
        }
        context.done();
        Ok(())
    }
}

/// An invitation that the user cannot manage gets the same answer as one that does not exist.
fn revoke_by_id(context: &mut RequestContext<'_>, id: InvitationId) -> Result<(), Refusal> {
    let state = context.state();
    let kinds = [INVITATION, PERSONAL_INVITATION];
    let meant: Vec<StoredInvitation> = kinds
        .into_iter()
        .flat_map(|kind| state.features(kind, RoomId::cluster()))
        .filter(|(hash, ..)| InvitationId::of(*hash) == id)
        .filter_map(|(hash, ..)| StoredInvitation::find(state, hash))
        .filter(|stored| can_manage(context, stored))
        .collect();

    if meant.is_empty() {
        let away = context.unreachable();
        if !away.is_empty() {
            return Err(unknown(&away));
        }

        let reason = text!(
            "no-such-invitation",
            "There is no invitation {id} that you can revoke. Check the list.",
            id = id.to_string()
        );
        return Err((ErrorReason::Unknown, reason));
    }
    meant.iter().try_for_each(|stored| revoke(context, stored))
}

fn revoke_link(context: &mut RequestContext<'_>, secret: &Secret) -> Result<(), Refusal> {
    let stored = StoredInvitation::find(context.state(), id(secret, context.token_key())?);
    let stored = stored.ok_or_else(|| unknown(&context.unreachable()))?;
    if !can_manage(context, &stored) {
        let reason = text!(
            "revoke-not-allowed",
            "Only the invitation's creator, a moderator of its room or the owner can revoke it."
        );
        return Err((ErrorReason::Forbidden, reason));
    }
    revoke(context, &stored)
}

fn revoke(context: &mut RequestContext<'_>, stored: &StoredInvitation) -> Result<(), Refusal> {
    if stored.is_revoked(context.state()) {
        return Ok(());
    }
    context.change(registers::invitation_revocation(stored.id), &())
}

/// Whether an invitation is in the user's list only because they are an administrator.
fn is_administered(context: &RequestContext<'_>, stored: &StoredInvitation) -> bool {
    let state = context.state();
    let user = context.account();
    stored.creator != user
        && context.chat_rank() < ChatRank::Owner
        && stored.terms.room.is_none_or(|room| state.rank(room, user) < Rank::Op)
}

/// Revokes those one by one, because a cutoff would also cover the owner's.
fn revoke_administered(context: &mut RequestContext<'_>) -> Result<(), Refusal> {
    let mut listed = active(context, &Validator::new(context.state(), context.clock_ms()));
    listed.retain(|stored| is_administered(context, stored));
    listed.iter().try_for_each(|stored| revoke(context, stored))
}

/// The cutoffs that together cover the user's list.
fn scopes(context: &RequestContext<'_>) -> BTreeSet<u128> {
    let user = context.account();
    if context.chat_rank() == ChatRank::Owner {
        return [RoomId::cluster().bits()].into();
    }

    let listed = active(context, &Validator::new(context.state(), context.clock_ms()));
    let of_others =
        listed.iter().filter(|stored| stored.creator != user && !is_administered(context, stored));
    let rooms = of_others.filter_map(|stored| stored.terms.room).map(RoomId::bits);
    rooms.chain([user.bits()]).collect()
}

fn cut_off(context: &mut RequestContext<'_>, scope: u128) -> Result<(), Refusal> {
    context.change(registers::invitation_cutoff(scope), &())
}
