//! Sets and confirms an account's email address, and stores its email preferences.
//!
//! A new address is pending until its user opens the confirmation link that is mailed to it, and it
//! ends with the login that requested it. The secret of a link to confirm or to unsubscribe holds
//! the account and a keyed hash of the stored address, so the link stops working when that address
//! is replaced.

pub(crate) mod forgot;

pub use chatty_protocol::features::account::email::{
    ADDRESS_BYTES_MAX, ConfirmEmail, EmailAddresses, EmailInvitation, EmailPersonalInvitations,
    EmailPreferences, EmailStatus, ForgotPassword, GetEmailAddresses, InvitationsEmailed,
    RECIPIENTS_MAX, SetEmail, SetEmailPreferences, UnsubscribeEmail,
};
use chatty_protocol::features::account::email::{EmailStatusFields, LANGUAGE_BYTES_MAX};
use chatty_protocol::features::admin::account_list::ACCOUNTS_PER_PAGE;

use super::register::password_text;
use crate::chat::access::{Scope, check_active};
use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::notifications::email::letters::Letter;
use crate::chat::notifications::email::limits::Limit;
use crate::chat::registers;
use crate::chat::registers::values::StoredAddress;
use crate::chat::sessions::auth::credentials::PasswordCheck;
use crate::chat::state::ReplicatedState;
use crate::io::PasswordWork;
use crate::node::setting_table::EMAIL_HOST;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::AccountId;
use crate::types::secret::Secret;
use crate::types::secret_link::SECRET_BYTES_MAX;
use crate::types::setting_kind::public_name;
use crate::types::to_bytes;
use crate::types::token::TokenKey;
use crate::wire::session::ErrorReason;

/// How long a link in an email works: one day.
const VALID_MS: u64 = 86_400_000;
/// The maximum length of the part before the `@` (RFC 5321).
const USER_BYTES_MAX: usize = 64;
/// The key derivation contexts of the links' secrets.
pub(crate) const CONFIRMATIONS: &str = "chatty 1 email confirmations";
pub(crate) const UNSUBSCRIPTIONS: &str = "chatty 1 email unsubscriptions";

impl StoredAddress {
    /// The secret of a link for this address. `purpose` is [`CONFIRMATIONS`] or
    /// [`UNSUBSCRIPTIONS`].
    pub(crate) fn secret(&self, key: &TokenKey, purpose: &str, account: AccountId) -> Secret {
        let proof = key.sign(purpose, &to_bytes(&(account, self)));
        Secret::of(&[account.to_bytes(), proof.to_be_bytes()].concat())
    }
}

/// The contents of a link's secret.
struct Link {
    account: AccountId,
    proof: u128,
}

impl Link {
    fn parse(secret: &Secret) -> Option<Self> {
        let bytes = secret.bytes()?;
        let (account, proof) = bytes.split_first_chunk()?;
        let proof = u128::from_be_bytes(proof.try_into().ok()?);
        Some(Self { account: AccountId::from_bytes(*account), proof })
    }

    /// Whether this link was made for this purpose and this stored address.
    fn is_for(&self, key: &TokenKey, purpose: &str, stored: &StoredAddress) -> bool {
        Self::parse(&stored.secret(key, purpose, self.account))
            .is_some_and(|link| link.proof == self.proof)
    }
}

pub(crate) fn is_enabled(state: &ReplicatedState) -> bool {
    state.cluster_setting(EMAIL_HOST).is_some()
}

pub(crate) fn require_email(context: &RequestContext<'_>) -> Result<(), Refusal> {
    if is_enabled(context.state()) && context.listeners().main_web_address().is_some() {
        return Ok(());
    }
    Err((ErrorReason::Forbidden, text!("mail-not-set-up", "this chat doesn't send email")))
}

/// Accepts only plain ASCII addresses, which can't extend a header or an SMTP command, or name a
/// route.
pub(crate) fn parse_address(text: &str) -> Result<String, Refusal> {
    plain_address(text).ok_or_else(|| {
        let reason =
            text!("mail-address-invalid", "{address:?} is not an email address", address = text);
        (ErrorReason::Invalid, reason)
    })
}

/// The address with its domain normalized, or `None` if it is not a plain address.
fn plain_address(text: &str) -> Option<String> {
    let (user, domain) = text.trim().split_once('@')?;
    let domain = public_name(domain).ok()?;
    let is_user_valid = user.len() <= USER_BYTES_MAX && user.split('.').all(is_atom);
    if !is_user_valid || !domain.contains('.') {
        return None;
    }

    let address = format!("{user}@{domain}");
    (address.len() <= ADDRESS_BYTES_MAX).then_some(address)
}

/// Whether text can stand between the dots of the part before the `@`.
fn is_atom(atom: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "#$&'*+-/=^_`{|}~".contains(c);
    !atom.is_empty() && atom.chars().all(is_allowed)
}

pub(crate) fn confirmed_address(
    state: &ReplicatedState,
    account: AccountId,
) -> Option<StoredAddress> {
    state.get(registers::email_address(account))?
}

/// The address that awaits confirmation, as long as its link works.
pub(crate) fn pending_address(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
) -> Option<StoredAddress> {
    let (pending, login) = state.get(registers::pending_email(account))??;
    let is_valid = now_ms < pending.requested_ms.saturating_add(VALID_MS)
        && state.accepts_token(account, Some(&login)).is_ok()
        && check_active(state, now_ms, account, Scope::Login).is_ok();
    is_valid.then_some(pending)
}

pub(crate) fn email_preferences(state: &ReplicatedState, account: AccountId) -> EmailPreferences {
    state.get(registers::email_preferences(account)).unwrap_or_default()
}

/// What a user is shown about their email, or `None` if the chat never had email set up.
pub(crate) fn email_status(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
) -> Option<EmailStatus> {
    if !is_enabled(state) {
        return state.was_ever_set(EMAIL_HOST).then(EmailStatus::default);
    }

    let status = EmailStatusFields {
        is_enabled: true,
        address: confirmed_address(state, account).map(|confirmed| confirmed.address),
        pending: pending_address(state, now_ms, account).map(|pending| pending.address),
        is_from_provider: state.is_provider_managed(account),
        preferences: email_preferences(state, account),
    };
    Some(status.build())
}

/// Updates all devices if the changed cluster setting is the mail server.
pub(crate) fn setting_changed(context: &mut CommitContext<'_>) {
    if context.change.about == registers::cluster_setting(EMAIL_HOST).key.about {
        context.changed_for_all_devices();
    }
}

/// Sets or removes the confirmed address, and notifies the previous one.
fn replace_address(
    context: &mut RequestContext<'_>,
    account: AccountId,
    new: Option<StoredAddress>,
) -> Result<(), Refusal> {
    let old = confirmed_address(context.state(), account);
    context.write_own_of(account, registers::email_address(account), &new)?;
    if let Some(old) = old
        && new.is_none_or(|new| new.address != old.address)
    {
        context.queue_email(Letter::AddressChanged { account, old });
    }
    Ok(())
}

/// Adopts the address that the sign-on provider has verified. The owner, who keeps a password,
/// also keeps their address.
pub(super) fn adopt_verified(context: &mut RequestContext<'_>, account: AccountId, claim: &str) {
    let state = context.state();
    let requested_ms = context.clock_ms();
    let Ok(address) = parse_address(claim) else { return };
    let is_kept = |old: StoredAddress| old.address == address || state.owner == Some(account);
    if is_enabled(state) && !confirmed_address(state, account).is_some_and(is_kept) {
        // The login goes on even if an older server prevents this.
        _ = replace_address(context, account, Some(StoredAddress { address, requested_ms }));
    }
}

pub(crate) const fn address_text(text: &str) -> TextField<'_> {
    TextField { what: "address", text, max: ADDRESS_BYTES_MAX }
}

pub(crate) const fn language_text(text: &str) -> TextField<'_> {
    TextField { what: "language", text, max: LANGUAGE_BYTES_MAX }
}

pub(crate) fn link_text(secret: &Secret) -> TextField<'_> {
    TextField { what: "link", text: secret.reveal(), max: SECRET_BYTES_MAX }
}

fn link_ended() -> Refusal {
    (ErrorReason::BadLink, text!("mail-link-ended", "This link is incomplete, or no longer works."))
}

impl FeatureHandler for SetEmail {
    const ACCESS: Access<Self> =
        Access::new(Scopes::LOGIN, Needs::Secret, Audit::One(&[AuditAction::EmailChanged]));
    const COST: u64 = 2 * cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        let address = address_text(self.address.as_deref().unwrap_or_default());
        vec![address, password_text(&self.password), language_text(&self.language)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        require_email(context)?;
        context.require_own_password()?;
        let account = context.account();
        let login = context.require_login()?;
        let address = self.address.as_deref().map(parse_address).transpose()?;

        let stored_hash =
            context.state().password(account).map(|password| password.hash.to_string());
        let hashes: Vec<_> = stored_hash.into_iter().collect();
        let work = PasswordWork::Check { given: self.password.clone(), hashes };
        if context.check_password(work)? != PasswordCheck::Correct {
            return Ok(());
        }

        let requested_ms = context.clock_ms();
        let pending = address.map(|address| StoredAddress { address, requested_ms });
        if pending.is_some() {
            context.pay_emails(&[Limit::Confirmations(account), Limit::Strangers], 1)?;
        } else if confirmed_address(context.state(), account).is_some() {
            replace_address(context, account, None)?;
        }

        let mut preferences = email_preferences(context.state(), account);
        preferences.language.clone_from(&self.language);
        context.store_own(registers::email_preferences(account), &preferences)?;

        let with_login = pending.clone().map(|address| (address, login));
        context.change(registers::pending_email(account), &with_login)?;
        if let Some(pending) = pending {
            context.queue_email(Letter::Confirmation { account, pending });
        }
        context.done();
        Ok(())
    }
}

impl FeatureHandler for SetEmailPreferences {
    const ACCESS: Access<Self> = Access::new(Scopes::ACCOUNT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![language_text(&self.preferences.language)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        require_email(context)?;
        context.change(registers::email_preferences(context.account()), &self.preferences)?;
        context.done();
        Ok(())
    }
}

impl FeatureHandler for ConfirmEmail {
    const ACCESS: Access<Self> =
        Access::new(Scopes::ANONYMOUS, Needs::Secret, Audit::One(&[AuditAction::EmailChanged]));
    const COST: u64 = 2 * cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![link_text(&self.secret)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        require_email(context)?;
        let link = Link::parse(&self.secret).ok_or_else(link_ended)?;
        if !context.has_caught_up() {
            return Ok(());
        }

        let state = context.state();
        let account = link.account;
        let matches_link =
            |stored: &StoredAddress| link.is_for(context.token_key(), CONFIRMATIONS, stored);
        let is_confirmed = confirmed_address(state, account).as_ref().is_some_and(matches_link);
        if !is_confirmed {
            let pending = pending_address(state, context.clock_ms(), account).filter(matches_link);
            let pending = pending.ok_or_else(link_ended)?;
            replace_address(context, account, Some(pending))?;
            context.write_own_of(account, registers::pending_email(account), &None)?;
        }
        context.done();
        Ok(())
    }
}

impl FeatureHandler for UnsubscribeEmail {
    const ACCESS: Access<Self> = Access::new(Scopes::ANONYMOUS, Needs::Secret, Audit::None);
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![link_text(&self.secret)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        require_email(context)?;
        let link = Link::parse(&self.secret).ok_or_else(link_ended)?;
        let state = context.state();
        let account = link.account;
        let matches_link =
            |stored: &StoredAddress| link.is_for(context.token_key(), UNSUBSCRIPTIONS, stored);
        confirmed_address(state, account).filter(matches_link).ok_or_else(link_ended)?;

        let mut preferences = email_preferences(state, account);
        if preferences.sends_missed {
            preferences.sends_missed = false;
            context.write_own_of(account, registers::email_preferences(account), &preferences)?;
        }
        context.done();
        Ok(())
    }
}

impl FeatureHandler for GetEmailAddresses {
    const ACCESS: Access<Self> =
        Access::new(Scopes::FULL, Needs::Rank(ChatRank::Administrator), Audit::None);
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        require_email(context)?;
        let accounts = self.accounts.iter().take(ACCOUNTS_PER_PAGE);
        let addresses = accounts.filter_map(|account| {
            let confirmed = confirmed_address(context.state(), *account)?;
            Some((*account, confirmed.address))
        });
        context.respond::<Self>(&EmailAddresses::new(addresses.collect()));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_plain_addresses_are_accepted() {
        assert_eq!(
            parse_address(" Ann.O'Neil+tea@Example.ORG ").unwrap(),
            "Ann.O'Neil+tea@example.org"
        );
        for text in [
            "ann",
            "ann@localhost",
            "ann@example.org\r\nBcc: bob@example.org",
            "ann@example.org, bob@example.org",
            "Ann <ann@example.org>",
            "ann%other.example@example.org",
            "ann..b@example.org",
            "änn@example.org",
            "@example.org",
        ] {
            assert!(parse_address(text).is_err(), "{text}");
        }
    }
}
