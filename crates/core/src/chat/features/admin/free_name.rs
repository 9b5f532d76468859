//! Handles [`FreeName`], with which the owner releases the nickname of a guest who does not return,
//! so that someone else can take it. A *guest* is a user who has an account but has not registered.
//!
//! Servers release such a name by themselves thirty days after the guest's last visit
//! (`sessions/auth/guest_expiry.rs`). Earlier releases did not record visits, so older guests keep
//! their names until the owner releases them.

pub use chatty_protocol::features::admin::free_name::FreeName;

use crate::chat::accounts::GuestUsage;
use crate::chat::features::admin::audit::Draft;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers;
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::AccountId;
use crate::wire::session::ErrorReason;

impl FeatureHandler for FreeName {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Owner),
        Audit::One(&[AuditAction::NameReleased]),
    );
    const COST: u64 = cost::WRITE;

    fn written_for(&self) -> Option<AccountId> {
        Some(self.account)
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let state = context.state();
        let Some(nick) = state.nick(self.account) else {
            return Err((
                ErrorReason::NoSuchPerson,
                text!("no-such-account", "there is no such account"),
            ));
        };

        if state.has_registered(self.account) {
            let reason = text!(
                "release-registered-name",
                "{nick} is a registered name and can't be released",
                nick
            );
            return Err((ErrorReason::Forbidden, reason));
        }

        if context.presence().is_attached(self.account) {
            return Err((
                ErrorReason::Forbidden,
                text!(
                    "release-online-name",
                    "{nick} is online, so the name can't be released",
                    nick
                ),
            ));
        }

        if !context.has_quorum() {
            // The guest may be attached to an unreachable server.
            let reason = text!(
                "presence-unknown",
                "this server can't reach enough other servers to tell who is online"
            );
            return Err((ErrorReason::NotReady, reason));
        }

        // A server that lags behind can't be sure that the write is redundant.
        if !state.is_freed(self.account) || !context.is_caught_up() {
            release_name(context, self.account)?;
        }
        context.done();
        Ok(())
    }
}

/// Writes the release on the guest's behalf, as if they had given up the name themselves.
fn release_name(context: &mut RequestContext<'_>, guest: AccountId) -> Result<(), Refusal> {
    context.audit(Draft::new(AuditAction::NameReleased, context.account()).target(guest));

    // A release only counts if it is newer than the guest's request for the nickname.
    let must_follow = RegisterKey::Nick(guest);
    context.store_for(guest, registers::guest_usage(guest), &GuestUsage::Freed, must_follow)
}
