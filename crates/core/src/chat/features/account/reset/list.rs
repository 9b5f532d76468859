//! Lets the owner list the password reset links that still work, and revoke one.
//!
//! An account has at most one stored link, so a link is identified by its account. Links from
//! "Forgot my password" are not stored, and can't be listed or revoked here.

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

/// Describes an account's link, or returns `None` if it has no link that still works.
fn working_link_info(context: &RequestContext<'_>, account: AccountId) -> Option<ResetLinkInfo> {
    let link = StoredLink::of(context.state(), account)?;
    link.check(context.state(), context.clock_ms(), account).ok()?;

    // `None` means that an operator made the link on a server.
    let maker_nick = link.by.map(|owner| context.nick_of(owner));
    let info = ResetLinkInfoFields {
        nick: context.nick_of(account),
        by: maker_nick,
        expires_ms: link.expires_ms,
    };
    Some(info.build())
}

impl FeatureHandler for ListResetLinks {
    const ACCESS: Access<Self> =
        Access::new(Scopes::FULL, Needs::Rank(ChatRank::Owner), Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        // These are all the accounts that have ever had a link.
        let accounts = context.state().subjects(RESET_LINK, RoomId::cluster()).map(AccountId::new);
        let mut links: Vec<_> =
            accounts.filter_map(|account| working_link_info(context, account)).collect();

        // All links last equally long, so this puts the newest first.
        links.sort_by_key(|link| std::cmp::Reverse(link.expires_ms));
        for link in links.iter().take(LISTED_MAX) {
            context.answer(link.to_item());
        }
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
        let account = self.0;
        let Some(link) = StoredLink::of(context.state(), account) else {
            let reason =
                text!("no-such-reset-link", "That user has no reset link. Check the list.");
            return Err((ErrorReason::Unknown, reason));
        };

        let revoked = StoredLink { expires_ms: REVOKED, ..link };
        // The second field is the login that made the link, which no longer matters.
        context.change(registers::reset_link(account), &(revoked, Trailing::ABSENT))?;
        context.done();
        Ok(())
    }
}
