//! Checks an account's second factor during a [login](super::login::LoginWithCode), and sets up a
//! new one.
//!
//! A factor has two kinds of code, and each code works only once:
//!
//! - A *one-time code* (RFC 6238) comes from an authenticator app. It belongs to a *time step*,
//!   which is the number of a period of 30 seconds.
//! - A *recovery code* is one of a few that the user saved when they set up the factor.
//!
//! An *enrolment* is the ID of the change that set up a factor. Each record of a used code names
//! its enrolment, so that it doesn't apply to a later factor.
//!
//! Those records are an account's `code_use` registers. Subkey 0 holds the last one-time code, and
//! the subkeys from 1 the recovery codes. The highest subkey holds the last wrong code, so that the
//! user can be warned that someone else knows their password.

use std::collections::BTreeMap;

pub use chatty_protocol::features::account::second_factor::{FactorSetup, WrongCodes};
use chatty_protocol::features::account::second_factor::{RECOVERY_CODES, totp};

use crate::bugs::bug;
use crate::chat::features::{Refusal, RequestContext};
use crate::chat::registers;
use crate::chat::registers::values::CodeUse;
use crate::chat::state::ReplicatedState;
use crate::chat::state::logins::{CURRENT as ONE_TIME_SUBKEY, StoredFactor};
use crate::text;
use crate::types::first_sixteen;
use crate::types::id::{AccountId, Mid};
use crate::types::secret::Secret;
use crate::wire::session::ErrorReason;

/// The length of a one-time code. A code of any other length counts as a recovery code.
const DIGITS: usize = 6;
/// How many wrong one-time codes each server allows an account in a day.
const FAILURES_MAX: usize = 10;
const DAY_MS: u64 = 86_400_000;
/// How long a login that has used up a code can be retried with it.
pub(crate) const RETRY_MS: u64 = 120_000;
/// The subkey of the `code_use` register that records the last wrong code.
const WRONG: u128 = u128::MAX;
/// After a wrong code is stored, further ones within this time are not.
const WRONG_INTERVAL_MS: u64 = 60_000;
/// A wrong code counts as the user's own typo if a right code follows within this time.
const TYPO_MS: u64 = 300_000;
/// How long a user is warned after a wrong code.
const WARNING_MS: u64 = 7 * DAY_MS;
/// The time step that is recorded for recovery codes and wrong codes, which have none.
const NO_STEP: u64 = 0;
/// The key derivation context with which the key of an authenticator app is stored encrypted.
const ENCRYPTION_CONTEXT: &str = "chatty 1 second factors";

/// The stored form of a recovery code. It doesn't depend on the cluster's keys, so the code still
/// works after they are replaced.
fn recovery_hash(account: AccountId, code: &Secret) -> u128 {
    let input = crate::types::to_bytes(&(account, code.as_typed_code()));
    first_sixteen(&blake3::derive_key("chatty 1 recovery code hashes", &input).into())
}

/// What one server keeps in memory to stop codes from being guessed or reused. Only a login with
/// the correct password adds to it, so its size is bounded by the number of accounts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct CodeGuard {
    /// The times of each account's recent wrong one-time codes, in Unix milliseconds.
    failures: BTreeMap<AccountId, Vec<u64>>,
    /// The codes that this server has accepted, by account and subkey. They may not be on disk yet.
    used: BTreeMap<(AccountId, u128), CodeUse>,
}

/// How many unused recovery codes an account has. Without a second factor, that is 0.
pub(crate) fn recovery_codes_left(state: &ReplicatedState, account: AccountId) -> u32 {
    let Some((enrolment, _)) = state.second_factor(account) else { return 0 };
    let is_unused = |subkey: u8| {
        let stored = state.get(registers::code_use(account, subkey.into()));
        stored.is_none_or(|used| used.enrolment != enrolment)
    };
    (1..=RECOVERY_CODES).map(is_unused).map(u32::from).sum()
}

/// The warning that someone else may have an account's password. It is given after a recent wrong
/// code, unless the password has changed since, or a right code followed soon.
pub(crate) fn wrong_codes(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
) -> Option<WrongCodes> {
    let wrong_ms = state.get(registers::code_use(account, WRONG))?.at_ms;
    let is_recent = now_ms.saturating_sub(wrong_ms) < WARNING_MS;
    if !is_recent {
        return None;
    }

    let has_password_changed = state.password(account)?.set_at.ms() > wrong_ms;
    if has_password_changed {
        return None;
    }

    // These subkeys cover the last one-time code and all recovery codes.
    let mut right_codes = (0..=RECOVERY_CODES)
        .filter_map(|subkey| state.get(registers::code_use(account, subkey.into())));
    let soon_after = wrong_ms..wrong_ms.saturating_add(TYPO_MS);
    let was_typo = right_codes.any(|used| soon_after.contains(&used.at_ms));
    (!was_typo).then(|| WrongCodes::new(wrong_ms))
}

/// A login whose password was correct, and whose second factor is still to be checked.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Attempt {
    pub(crate) account: AccountId,
    /// Identifies the login, and is the same in each retry. It is also the ID of a change that the
    /// login makes to the second factor, and thus the enrolment of a new factor.
    pub(crate) id: Mid,
}

impl Attempt {
    /// Checks the account's second factor, if it has one, and uses up the code.
    pub(crate) fn check_code(
        self,
        context: &mut RequestContext<'_>,
        code: &Secret,
    ) -> Result<(), Refusal> {
        let Some((enrolment, factor)) = context.state().second_factor(self.account) else {
            return Ok(());
        };

        // This drops separators and ignores case.
        let normalized = code.as_typed_code();
        match normalized.reveal().len() {
            0 => {
                let reason = text!(
                    "code-required",
                    "this account also needs a code from its authenticator app; if your client can't ask for one, use an app password"
                );
                Err((ErrorReason::CodeRequired, reason))
            }
            DIGITS => match self.check_one_time_code(context, &factor, &normalized) {
                Ok(step) => self.use_up(context, ONE_TIME_SUBKEY, enrolment, step),
                Err(refusal) => {
                    self.record_wrong(context, enrolment);
                    Err(refusal)
                }
            },
            _ => {
                // The subkeys of recovery codes count from 1.
                let hash = recovery_hash(self.account, code);
                let found = (1..).zip(factor.recovery_hashes).find(|(_, stored)| *stored == hash);
                let Some((subkey, _)) = found else {
                    self.record_wrong(context, enrolment);
                    return Err(wrong_code());
                };
                self.use_up(context, subkey, enrolment, NO_STEP)
            }
        }
    }

    /// Stores the time of a wrong code, so that [`wrong_codes`] can warn the user.
    fn record_wrong(self, context: &mut RequestContext<'_>, enrolment: Mid) {
        let register = registers::code_use(self.account, WRONG);
        let at_ms = context.clock_ms();
        let warning = wrong_codes(context.state(), at_ms, self.account);
        if warning.is_none_or(|warning| at_ms.saturating_sub(warning.at_ms) >= WRONG_INTERVAL_MS) {
            let record = CodeUse { enrolment, step: NO_STEP, attempt: self.id, at_ms };
            // The login is refused whether or not this server can write.
            _ = context.write_own_of(self.account, register, &record);
        }
    }

    /// Checks a one-time code and returns its time step. A wrong code counts towards the daily
    /// limit.
    fn check_one_time_code(
        self,
        context: &mut RequestContext<'_>,
        factor: &StoredFactor,
        code: &Secret,
    ) -> Result<u64, Refusal> {
        let Some(key) = context.token_key().decrypt(ENCRYPTION_CONTEXT, &factor.encrypted_key)
        else {
            let reason = text!(
                "code-unreadable",
                "your authenticator app stopped working when the chat's keys were replaced; use a recovery code and set it up again, or ask the owner for a reset link"
            );
            return Err((ErrorReason::WrongCode, reason));
        };

        let now_ms = context.clock_ms();
        let failures = context.code_guard().failures.entry(self.account).or_default();
        failures.retain(|at_ms| now_ms.saturating_sub(*at_ms) < DAY_MS);
        if failures.len() >= FAILURES_MAX {
            let reason = text!(
                "codes-throttled",
                "too many wrong codes; use a recovery code, or try again tomorrow. If they weren't yours, change your password"
            );
            return Err((ErrorReason::WrongCode, reason));
        }

        let Some(step) = totp(key).check(code.reveal(), now_ms / 1000) else {
            failures.push(now_ms);
            return Err(wrong_code());
        };
        Ok(step)
    }

    /// Records a code as used, in the `code_use` register with this subkey. Refuses a code that was
    /// used before, unless by the same login in a retry.
    fn use_up(
        self,
        context: &mut RequestContext<'_>,
        subkey: u128,
        enrolment: Mid,
        step: u64,
    ) -> Result<(), Refusal> {
        let account = self.account;
        let at_ms = context.clock_ms();

        let stored = context.state().get(registers::code_use(account, subkey));
        let in_memory = context.code_guard().used.get(&(account, subkey)).copied();
        let mut records = stored.into_iter().chain(in_memory).filter(|_| !bug!(CodeReused));

        // A one-time code uses up its own time step and all earlier ones. For a recovery code both
        // steps are `NO_STEP`, so any record of the same enrolment matches.
        let earlier_use =
            records.find(|record| record.enrolment == enrolment && record.step >= step);
        if let Some(earlier) = earlier_use {
            let is_retry =
                earlier.attempt == self.id && at_ms.saturating_sub(earlier.at_ms) < RETRY_MS;
            let reason = text!("code-used", "that code was already used; use the next one");
            return if is_retry { Ok(()) } else { Err((ErrorReason::WrongCode, reason)) };
        }

        let record = CodeUse { enrolment, step, attempt: self.id, at_ms };
        context.write_own_of(account, registers::code_use(account, subkey), &record)?;
        context.code_guard().used.insert((account, subkey), record);
        Ok(())
    }

    /// Checks `new_code` against the factor that is being set up, and then `current_code` against
    /// the existing factor, if there is one. Returns the new factor to store.
    pub(crate) fn confirm_setup(
        self,
        context: &mut RequestContext<'_>,
        setup: &FactorSetup,
        new_code: &Secret,
        current_code: &Secret,
    ) -> Result<StoredFactor, Refusal> {
        let seconds = context.clock_ms() / 1000;
        let step = totp(setup.key_bytes()).check(new_code.as_typed_code().reveal(), seconds);
        let Some(step) = step else {
            let reason = text!(
                "setup-code-wrong",
                "that code doesn't match the new key; check the app and your device's clock"
            );
            return Err((ErrorReason::WrongCode, reason));
        };

        self.check_code(context, current_code)?;

        // The code that proved the new factor must not work again for a login.
        let new_enrolment = self.id;
        self.use_up(context, ONE_TIME_SUBKEY, new_enrolment, step)?;
        context.code_guard().failures.remove(&self.account);

        let hash = |code| recovery_hash(self.account, &Secret::new(code));
        Ok(StoredFactor {
            encrypted_key: context.token_key().encrypt(ENCRYPTION_CONTEXT, &setup.key_bytes()),
            recovery_hashes: setup.recovery_codes().into_iter().map(hash).collect(),
        })
    }
}

fn wrong_code() -> Refusal {
    (ErrorReason::WrongCode, text!("code-wrong", "wrong code; check it and your device's clock"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_stay_text_in_the_address() {
        let setup = FactorSetup::new([1; 32]);
        let expected =
            format!("otpauth://totp/A%26B_%20C:%C3%A4%3F?secret={}&issuer=A%26B_%20C", setup.key());
        assert_eq!(setup.uri("A&B: C", "ä?"), expected);
    }
}
