//! Time-based one-time passwords (RFC 6238) and recovery codes. They are set up and checked during
//! a [login](super::login::LoginWithCode).

use std::collections::BTreeMap;

pub use chatty_protocol::features::account::second_factor::{FactorSetup, WrongCodes};
use chatty_protocol::features::account::second_factor::{RECOVERY_CODES, totp};

use crate::bugs::bug;
use crate::chat::features::{Refusal, RequestContext};
use crate::chat::registers;
use crate::chat::registers::values::CodeUse;
use crate::chat::state::ReplicatedState;
use crate::chat::state::logins::{CURRENT, StoredFactor};
use crate::text;
use crate::types::first_sixteen;
use crate::types::id::{AccountId, Mid};
use crate::types::secret::Secret;
use crate::wire::session::ErrorReason;

/// The length of a one-time code. A code of any other length counts as a recovery code.
const DIGITS: usize = 6;
/// The wrong codes that each server allows an account in a day.
const FAILURES_MAX: usize = 10;
const DAY_MS: u64 = 86_400_000;
/// How long a login that has used up a code can be retried with it.
pub(crate) const RETRY_MS: u64 = 120_000;
/// The subkey under which the last wrong code is stored like a used one.
const WRONG: u128 = u128::MAX;
/// Further wrong codes within this time are not stored.
const WRONG_INTERVAL_MS: u64 = 60_000;
/// A wrong code that a right one follows within this time was the user's own.
const TYPO_MS: u64 = 300_000;
/// How long a user is warned after a wrong code.
const WARNING_MS: u64 = 7 * DAY_MS;
const ENCRYPTION_CONTEXT: &str = "chatty 1 second factors";

/// The stored form of a recovery code. It doesn't depend on the cluster's keys, so the code still
/// works after they are replaced.
fn recovery_hash(account: AccountId, code: &Secret) -> u128 {
    let input = crate::types::to_bytes(&(account, code.as_typed_code()));
    first_sixteen(&blake3::derive_key("chatty 1 recovery code hashes", &input).into())
}

/// What a server remembers about codes. Only a login with the correct password adds to it, so its
/// size is bounded by the number of accounts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct CodeGuard {
    /// The times of each account's wrong codes.
    failures: BTreeMap<AccountId, Vec<u64>>,
    /// The codes that this server has accepted, by account and subkey. They may not be on disk yet.
    used: BTreeMap<(AccountId, u128), CodeUse>,
}

pub(crate) fn recovery_codes_left(state: &ReplicatedState, account: AccountId) -> u32 {
    let Some((enrolment, _)) = state.second_factor(account) else { return 0 };
    let is_unused = |n: u8| {
        let stored = state.get(registers::code_use(account, n.into()));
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
    let at_ms = state.get(registers::code_use(account, WRONG))?.at_ms;
    let mut uses =
        (0..=RECOVERY_CODES).filter_map(|n| state.get(registers::code_use(account, n.into())));
    let is_current = now_ms.saturating_sub(at_ms) < WARNING_MS
        && state.password(account)?.set_at.ms() <= at_ms
        && !uses.any(|used| (at_ms..at_ms.saturating_add(TYPO_MS)).contains(&used.at_ms));
    is_current.then(|| WrongCodes::new(at_ms))
}

/// A login whose password was correct.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Attempt {
    pub(crate) account: AccountId,
    /// The same in each retry. It is also the ID of any change that the login makes.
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

        let typed = code.as_typed_code();
        match typed.reveal().len() {
            0 => {
                let reason = text!(
                    "code-required",
                    "this account also needs a code from its authenticator app; if your client can't ask for one, use an app password"
                );
                Err((ErrorReason::CodeRequired, reason))
            }
            DIGITS => {
                let checked = self.step_of(context, &factor, &typed);
                if checked.is_err() {
                    self.record_wrong(context, enrolment);
                }
                self.use_up(context, CURRENT, enrolment, checked?)
            }
            _ => {
                // The subkeys of recovery codes count from 1, and their time step is always 0.
                let hash = recovery_hash(self.account, code);
                let found = (1..).zip(factor.recovery_hashes).find(|(_, stored)| *stored == hash);
                let Some((subkey, _)) = found else {
                    self.record_wrong(context, enrolment);
                    return Err(wrong_code());
                };
                self.use_up(context, subkey, enrolment, 0)
            }
        }
    }

    /// Stores the time of a wrong code, so that [`wrong_codes`] can warn the user.
    fn record_wrong(self, context: &mut RequestContext<'_>, enrolment: Mid) {
        let register = registers::code_use(self.account, WRONG);
        let at_ms = context.clock_ms();
        let last = wrong_codes(context.state(), at_ms, self.account);
        if last.is_none_or(|last| at_ms.saturating_sub(last.at_ms) >= WRONG_INTERVAL_MS) {
            let record = CodeUse { enrolment, step: 0, attempt: self.id, at_ms };
            // The login is refused whether or not this server can write.
            _ = context.write_own_of(self.account, register, &record);
        }
    }

    /// Checks a one-time code and returns its time step. A wrong code counts towards the daily
    /// limit.
    fn step_of(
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

    /// Records a code as used. Refuses one that was used before, unless by the same login in a
    /// retry.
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
        let own = context.code_guard().used.get(&(account, subkey)).copied();
        let mut records = stored.into_iter().chain(own).filter(|_| !bug!(CodeReused));
        if let Some(earlier) =
            records.find(|record| record.enrolment == enrolment && record.step >= step)
        {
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
        self.use_up(context, CURRENT, self.id, step)?;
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
