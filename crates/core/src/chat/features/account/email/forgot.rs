//! "Forgot my password": mails a password reset link to an account's confirmed address.
//!
//! Anyone can ask for a link, so nothing is stored. A stranger could otherwise fill the disks, end
//! the link that the real user has, or tell from the response's delay that an account exists. The
//! link's secret holds the minute of its creation and a keyed hash of the account's credentials and
//! address, so it stops working when one of those changes. `reset.rs` handles the use of a link.

use std::collections::BTreeSet;

use super::{ForgotPassword, VALID_MS, address_text, confirmed_address, is_enabled, require_email};
use crate::chat::access::is_removed;
use crate::chat::features::account::reset::ResetTarget;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::notifications::email::letters::Letter;
use crate::chat::notifications::email::limits::Limit;
use crate::chat::registers::EMAIL;
use crate::chat::state::ReplicatedState;
use crate::types::id::AccountId;
use crate::types::secret::Secret;
use crate::types::to_bytes;
use crate::types::token::TokenKey;

const MINUTE_MS: u64 = 60_000;
/// How much of the keyed hash a secret holds. With the 4 bytes of the minute, that makes 16.
const PROOF_BYTES: usize = 12;
const SECRET_CONTEXT: &str = "chatty 1 emailed password reset links";

/// The secret of the link that was requested in this Unix minute, or `None` if that link no longer
/// works.
pub(crate) fn reset_secret(
    replicated: &ReplicatedState,
    key: &TokenKey,
    now_ms: u64,
    target: &ResetTarget,
    minute: u32,
) -> Option<Secret> {
    let account = target.account;
    let is_valid = is_enabled(replicated)
        && now_ms < u64::from(minute) * MINUTE_MS + VALID_MS
        && replicated.password(account).is_some()
        && replicated.owner != Some(account)
        && !replicated.is_provider_managed(account)
        && !is_removed(replicated, now_ms, account);
    if !is_valid {
        return None;
    }

    let address = confirmed_address(replicated, account)?;
    let generation = replicated.generation(account)?;
    let signed = (account, &target.name, minute, generation.id, address);
    let proof = key.sign(SECRET_CONTEXT, &to_bytes(&signed)).to_be_bytes();
    Some(target.secret(&[&minute.to_be_bytes(), &proof[..PROOF_BYTES]].concat()))
}

/// The minute in a secret from [`reset_secret`].
pub(crate) fn minute_of(secret: &Secret) -> Option<u32> {
    // The secret ends with the minute and the proof.
    let [a, b, c, d, ..] = *secret.bytes()?.last_chunk::<16>()?;
    Some(u32::from_be_bytes([a, b, c, d]))
}

/// The accounts that have `name` as their confirmed address, or log in with it.
fn accounts_matching(state: &ReplicatedState, name: &str) -> BTreeSet<AccountId> {
    let has_address = |account: &AccountId| {
        confirmed_address(state, *account)
            .is_some_and(|confirmed| confirmed.address.eq_ignore_ascii_case(name))
    };
    let by_address =
        state.features_everywhere(EMAIL).map(|(.., writer)| writer).filter(has_address);
    by_address.chain(state.login_candidates(name)).collect()
}

impl FeatureHandler for ForgotPassword {
    const ACCESS: Access<Self> = Access::new(Scopes::ANONYMOUS, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![address_text(&self.name)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        require_email(context)?;
        context.pay_emails(&[Limit::Forgotten(context.client_address())], 1)?;

        let minute = u32::try_from(context.clock_ms() / MINUTE_MS).unwrap_or(u32::MAX);
        for account in accounts_matching(context.state(), self.name.trim()) {
            // Exceeding this limit is not reported, which would reveal that the account exists.
            if context.pay_emails(&[Limit::Resets(account)], 1).is_ok() {
                context.queue_email(Letter::Reset { account, minute });
            }
        }
        context.done();
        Ok(())
    }
}
