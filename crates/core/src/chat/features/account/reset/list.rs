//! Listing and revoking the reset links that still work. Only the owner may.

use chatty_protocol::features::account::reset::list::ResetLinkInfoFields;
pub use chatty_protocol::features::account::reset::list::{
    ListResetLinks, ResetLinkInfo, RevokeResetLink,
};

use super::REVOKED;
use crate::chat::features::{FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::values::StoredLink;
use crate::chat::registers::{RESET_LINK, Trailing};
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::ErrorReason;

/// The maximum number of links in a list. The newest are listed.
const LISTED_MAX: usize = 1000;

impl FeatureHandler for ListResetLinks {
    const ACCESS: Access<Self> =
        Access::new(Scopes::FULL, Needs::Rank(ChatRank::Owner), Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let accounts = context.state().subjects(RESET_LINK, RoomId::cluster()).map(AccountId::new);
        let mut links: Vec<_> = accounts
            .filter_map(|account| {
                let link = StoredLink::of(context.state(), account)?;
                link.check(context.state(), context.clock_ms(), account).ok()?;
                let by = link.by.map(|owner| context.nick_of(owner));
                Some(
                    ResetLinkInfoFields {
                        nick: context.nick_of(account),
                        by,
                        expires_ms: link.expires_ms,
                    }
                    .build(),
                )
            })
            .collect();

        links.sort_by_key(|link| std::cmp::Reverse(link.expires_ms));
        links.iter().take(LISTED_MAX).for_each(|link| context.answer(link.to_item()));
        context.done();
        Ok(())
    }
}

impl FeatureHandler for RevokeResetLink {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Owner),
        Audit::One(&[AuditAction::ResetLinkRevoked]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let link = StoredLink::of(context.state(), self.0);
        let link = link.ok_or((
            ErrorReason::Unknown,
            text!("no-such-reset-link", "That user has no reset link. Check the list."),
        ))?;
        context.change(
            registers::reset_link(self.0),
            &(StoredLink { expires_ms: REVOKED, ..link }, Trailing::ABSENT),
        )?;
        context.done();
        Ok(())
    }
}
