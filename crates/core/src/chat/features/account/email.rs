//! Sets and confirms an account's email address, and stores its email preferences. Other features
//! use this file to validate addresses, and to check that the chat can send email.
//! `chat/notifications/email` writes the emails.
//!
//! A new address is *pending* until its user opens the confirmation link that is mailed to it. It
//! then becomes the *confirmed* address. A pending address is dropped after a day, or when the
//! login that requested it ends.
//!
//! Links to confirm an address or to unsubscribe are not stored. A link's *secret* holds the
//! account and a signature of the stored address, so the link stops working when that address is
//! replaced.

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

/// How long a confirmation link or an emailed reset link works: one day.
const VALID_MS: u64 = 86_400_000;
/// The maximum length of the part before the `@` (RFC 5321).
const USER_BYTES_MAX: usize = 64;
/// The purpose that is signed into a link that confirms an address.
pub(crate) const CONFIRMATIONS: &str = "chatty 1 email confirmations";
/// The purpose that is signed into a link that turns off emails about missed messages.
pub(crate) const UNSUBSCRIPTIONS: &str = "chatty 1 email unsubscriptions";

impl StoredAddress {
    /// The secret of a link for this address. `purpose` is [`CONFIRMATIONS`] or
    /// [`UNSUBSCRIPTIONS`].
    pub(crate) fn secret(&self, key: &TokenKey, purpose: &str, account: AccountId) -> Secret {
        let signature = key.sign(purpose, &to_bytes(&(account, self)));
        Secret::of(&[account.to_bytes(), signature.to_be_bytes()].concat())
    }
}

/// The contents of a secret that [`StoredAddress::secret`] has built.
struct Link {
    account: AccountId,
    signature: u128,
}

impl Link {
    fn parse(secret: &Secret) -> Option<Self> {
        let bytes = secret.bytes()?;
        let (account, signature) = bytes.split_first_chunk()?;
        let signature = u128::from_be_bytes(signature.try_into().ok()?);
        Some(Self { account: AccountId::from_bytes(*account), signature })
    }

    /// Whether this link was made for this purpose and this stored address.
    fn is_for(&self, key: &TokenKey, purpose: &str, stored: &StoredAddress) -> bool {
        Self::parse(&stored.secret(key, purpose, self.account))
            .is_some_and(|link| link.signature == self.signature)
    }
}

/// Whether the chat has a mail server.
pub(crate) fn is_enabled(state: &ReplicatedState) -> bool {
    state.cluster_setting(EMAIL_HOST).is_some()
}

/// Checks that the chat has a mail server, and a web address for the links in its emails.
pub(crate) fn require_email(context: &RequestContext<'_>) -> Result<(), Refusal> {
    if is_enabled(context.state()) && context.listeners().main_web_address().is_some() {
        return Ok(());
    }
    Err((ErrorReason::Forbidden, text!("mail-not-set-up", "this chat doesn't send email")))
}

/// Validates an email address, and returns it with its domain normalized.
///
/// Only plain ASCII addresses such as `ann@example.org` are accepted. Those can't inject a header
/// or an SMTP command, or have the email relayed to another host, as `ann%other@example.org` could.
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

/// Whether a text can stand between the dots of the part before the `@`. This is an *atom* of RFC
/// 5322, without the characters `!`, `%` and `?`.
fn is_atom(atom: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "#$&'*+-/=^_`{|}~".contains(c);
    !atom.is_empty() && atom.chars().all(is_allowed)
}

pub(crate) fn confirmed_address(
    state: &ReplicatedState,
    account: AccountId,
) -> Option<StoredAddress> {
    state.get(registers::email_address(account)).flatten()
}

/// The address that awaits confirmation, as long as its link works.
pub(crate) fn pending_address(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
) -> Option<StoredAddress> {
    let (pending, login) = state.get(registers::pending_email(account)).flatten()?;
    let is_recent = now_ms < pending.requested_ms.saturating_add(VALID_MS);
    // The login that requested the address must still be valid, and the account still active.
    let is_valid = is_recent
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
        // The default status tells clients that email has been turned off.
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

/// Runs on each server once a cluster setting has changed. If the setting is the mail server, sends
/// all connected users their new status.
pub(crate) fn setting_changed(context: &mut CommitContext<'_>) {
    if context.change.about == registers::cluster_setting(EMAIL_HOST).key.about {
        context.changed_for_all_devices();
    }
}

/// Sets the confirmed address, or removes it if `new` is `None`. The previous address gets an email
/// about the change.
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

/// Makes an address that the sign-on provider has verified the account's confirmed address. Does
/// nothing if `verified` is empty or invalid. The owner, who keeps their password under single
/// sign-on, also keeps an address that they have confirmed.
pub(super) fn adopt_verified(context: &mut RequestContext<'_>, account: AccountId, verified: &str) {
    let state = context.state();
    let requested_ms = context.clock_ms();
    let Ok(address) = parse_address(verified) else { return };
    if !is_enabled(state) {
        return;
    }

    let keeps_current = confirmed_address(state, account)
        .is_some_and(|current| current.address == address || state.owner == Some(account));
    if !keeps_current {
        // The write fails if an older server doesn't know email yet. The login goes on anyway.
        _ = replace_address(context, account, Some(StoredAddress { address, requested_ms }));
    }
}

/// An email address as a text field, for the length check.
pub(crate) const fn address_text(text: &str) -> TextField<'_> {
    TextField { what: "address", text, max: ADDRESS_BYTES_MAX }
}

/// The language of emails as a text field, for the length check.
pub(crate) const fn language_text(text: &str) -> TextField<'_> {
    TextField { what: "language", text, max: LANGUAGE_BYTES_MAX }
}

/// A link's secret as a text field, for the length check.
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
        // A request without an address removes both the confirmed and the pending address.
        let address = self.address.as_deref().map(parse_address).transpose()?;

        let stored_hash =
            context.state().password(account).map(|password| password.hash.to_string());
        let hashes: Vec<_> = stored_hash.into_iter().collect();
        let work = PasswordWork::Check { given: self.password.clone(), hashes };
        let password_check = context.check_password(work)?;
        if password_check != PasswordCheck::Correct {
            // The check is under way, and the request runs again with its result. A wrong password
            // is an error in that run.
            return Ok(());
        }

        let requested_ms = context.clock_ms();
        let pending = address.map(|address| StoredAddress { address, requested_ms });
        if pending.is_some() {
            // Count one email against the account's rate limit, and against the chat's limit on
            // emails to addresses that ordinary users choose.
            context.pay_emails(&[Limit::Confirmations(account), Limit::Strangers], 1)?;
        } else if confirmed_address(context.state(), account).is_some() {
            replace_address(context, account, None)?;
        }

        let mut preferences = email_preferences(context.state(), account);
        preferences.language.clone_from(&self.language);
        context.store_own(registers::email_preferences(account), &preferences)?;

        let pending_with_login = pending.clone().map(|address| (address, login));
        context.change(registers::pending_email(account), &pending_with_login)?;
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

        // The pending address may still be on its way here. If this server has not caught up with
        // its peers, it asks them now, and the request runs again.
        if !context.has_caught_up() {
            return Ok(());
        }

        let state = context.state();
        let account = link.account;
        let matches_link =
            |stored: &StoredAddress| link.is_for(context.token_key(), CONFIRMATIONS, stored);

        // Opening the link a second time succeeds, and changes nothing.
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
        if !confirmed_address(state, account).as_ref().is_some_and(matches_link) {
            return Err(link_ended());
        }

        // Unsubscribing turns off the emails about missed messages.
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
