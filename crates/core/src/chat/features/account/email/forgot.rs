//! "Forgot my password": mails a password reset link to an account's confirmed address.
//! `account/reset.rs` handles the use of that link.
//!
//! Anyone can ask for a link, so nothing is stored. A stranger could otherwise fill the disks, end
//! the link that the real user has, or tell from the response's delay that an account exists.
//!
//! A server verifies a link by deriving its secret again. The secret starts like that of any reset
//! link, with the account's name and ID (a [`ResetTarget`]). In place of the usual 16 random bytes,
//! it ends with the minute of the request and a signature. The signature covers the account's
//! credentials and address, so the link stops working when one of those changes.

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
/// The length of a secret's tail, which consists of the minute and the signature.
const TAIL_BYTES: usize = 16;
/// How much of the signature fits in the tail after the minute.
const SIGNATURE_BYTES: usize = TAIL_BYTES - size_of::<u32>();
/// The key derivation context of the signature.
const SECRET_CONTEXT: &str = "chatty 1 emailed password reset links";

/// Derives the secret of the link that was requested in `minute`, counted from 1970. Returns `None`
/// if that link has expired, or if the account can't reset its password by email.
pub(crate) fn reset_secret(
    state: &ReplicatedState,
    key: &TokenKey,
    now_ms: u64,
    target: &ResetTarget,
    minute: u32,
) -> Option<Secret> {
    let account = target.account;
    let expires_ms = u64::from(minute) * MINUTE_MS + VALID_MS;
    let is_valid = is_enabled(state)
        && now_ms < expires_ms
        && state.password(account).is_some()
        && state.owner != Some(account)
        && !state.is_provider_managed(account)
        && !is_removed(state, now_ms, account);
    if !is_valid {
        return None;
    }

    let address = confirmed_address(state, account)?;
    // The generation changes with the password, the second factor and the link to a provider.
    let generation = state.generation(account)?;
    let signed = (account, &target.name, minute, generation.id, address);
    let signature = key.sign(SECRET_CONTEXT, &to_bytes(&signed)).to_be_bytes();
    let tail = [&minute.to_be_bytes(), &signature[..SIGNATURE_BYTES]].concat();
    Some(target.secret(&tail))
}

/// Reads the minute from a secret that [`reset_secret`] has derived.
pub(crate) fn minute_of(secret: &Secret) -> Option<u32> {
    let bytes = secret.bytes()?;
    let tail = bytes.last_chunk::<TAIL_BYTES>()?;
    Some(u32::from_be_bytes(*tail.first_chunk()?))
}

/// The accounts that have `name_or_address` as their confirmed address, or log in with it.
fn accounts_matching(state: &ReplicatedState, name_or_address: &str) -> BTreeSet<AccountId> {
    let has_address = |account: &AccountId| {
        confirmed_address(state, *account)
            .is_some_and(|confirmed| confirmed.address.eq_ignore_ascii_case(name_or_address))
    };

    // Each account is the writer of its own email registers.
    let accounts_with_email = state.features_everywhere(EMAIL).map(|(.., writer)| writer);
    accounts_with_email.filter(has_address).chain(state.login_candidates(name_or_address)).collect()
}

impl FeatureHandler for ForgotPassword {
    const ACCESS: Access<Self> = Access::new(Scopes::ANONYMOUS, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![address_text(&self.name)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        require_email(context)?;
        // Count one email against the rate limit of the client's network address.
        context.pay_emails(&[Limit::Forgotten(context.client_address())], 1)?;

        let minute = u32::try_from(context.clock_ms() / MINUTE_MS).unwrap_or(u32::MAX);
        for account in accounts_matching(context.state(), self.name.trim()) {
            // Each account has a rate limit too. Exceeding it is not reported, because that would
            // reveal that the account exists.
            let is_within_limit = context.pay_emails(&[Limit::Resets(account)], 1).is_ok();
            if is_within_limit {
                context.queue_email(Letter::Reset { account, minute });
            }
        }
        context.done();
        Ok(())
    }
}
