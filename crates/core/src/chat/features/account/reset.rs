//! Password resets: the owner, or an operator on a server, makes a link with which one account sets a new password.
//!
//! Each account has at most one link, so a newer link replaces an older one. A link ends after a day, when the
//! account's password changes (which includes using the link), and when the cluster changes owner or the device that
//! made it is logged out, unless an operator made it. Disks hold only a keyed hash of its secret.
//!
//! Using a link takes a majority of servers, so that a partitioned server cannot accept a link that has ended
//! elsewhere. The server first writes a claim, of which the earliest counts, and waits for the other servers' claims.
//! Only the winner sets the password. That writes the same registers as a password change, and so ends all other tokens
//! in the same way. It also removes the second factor, which the user may have lost.
//!
//! A link lets its maker take the account over. So every reset is recorded permanently, and reported both in the
//! account's device list and to each device that it logs out.
//!
//! A link from "Forgot my password" (`email/forgot.rs`) has the account itself as its maker, and keeps the second factor.

pub(crate) mod list;

use chatty_protocol::features::account::reset::ResetLinkFields;
pub use chatty_protocol::features::account::reset::{
    MakeResetLink, PasswordReset, PasswordResets, ResetLink, ResetPassword, ResetTarget, link_to,
    split_link,
};

use super::email::{self, forgot};
use super::provider;
use super::register::{check_device, device_text, password_text};
use crate::bugs::bug;
use crate::chat::access::suspension;
use crate::chat::accounts::{DeviceAccess, StoredDevice, device_name_exhausted};
use crate::chat::features::{
    FeatureHandler, FeatureUpdate, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::values::StoredLink;
use crate::chat::registers::{RESET_CLAIM, RESET_RECORD, Trailing};
use crate::chat::sessions::auth::credentials::PasswordCheck;
use crate::chat::state::ReplicatedState;
use crate::chat::state::account_kinds::{Ability, not_a_person};
use crate::chat::state::typed::Written;
use crate::io::PasswordWork;
use crate::node::setting_table::EMAIL_FROM;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::{AccountId, EventId, Mid, RoomId};
use crate::types::secret::Secret;
use crate::types::time::Hlc;
use crate::types::token::{DeviceScope, LoginClaims, TokenKey};
use crate::types::translatable::Text;
use crate::wire::session::ErrorReason;

pub use list::{ListResetLinks, ResetLinkInfo, RevokeResetLink};

/// How long a link works.
const VALID_MS: u64 = 86_400_000;
/// The expiry time of a revoked link.
const REVOKED: u64 = 0;
/// The most links that one account can use. Claims and records are stored permanently.
const RESETS_MAX: usize = 1000;
/// The most resets that an account's device list reports.
const REPORTED_MAX: usize = 20;
/// The longest secret: 33 bytes and a name, at eight characters for five bytes.
const SECRET_CHARS_MAX: usize = 464;
/// The key derivation contexts of a secret's stored hash, and of the id of one attempt to use it.
const DIGESTS: &str = "chatty 1 password reset links";
const ATTEMPTS: &str = "chatty 1 password reset attempts";

impl StoredLink {
    /// Prepares a link for an account, from 16 random bytes.
    pub(crate) fn new(
        state: &ReplicatedState,
        key: &TokenKey,
        now_ms: u64,
        account: AccountId,
        by: Option<AccountId>,
        random: &[u8],
    ) -> Result<Self, Refusal> {
        let Some(nick) = state.nick(account) else {
            return Err((
                ErrorReason::NoSuchPerson,
                text!("reset-no-such-account", "There is no such account."),
            ));
        };

        state.require_account(account)?;
        if !state.account_kind(account).can(Ability::LogIn) {
            return Err(not_a_person());
        }

        if state.is_provider_managed(account) {
            let reason = text!(
                "reset-user-linked",
                "{nick} uses single sign-on. To give them a password, unlink their account first.",
                nick
            );
            return Err((ErrorReason::Forbidden, reason));
        }

        if suspension(state, now_ms, account).is_some() {
            return Err((
                ErrorReason::Forbidden,
                text!(
                    "reset-user-suspended",
                    "{nick} is suspended. End the suspension first.",
                    nick
                ),
            ));
        }

        if state.features(RESET_CLAIM, RoomId::own(account)).count() >= RESETS_MAX {
            let reason = text!(
                "limit-resets",
                "{nick} has reached the limit of {max} password resets.",
                nick,
                max = RESETS_MAX
            );
            return Err((ErrorReason::Full, reason));
        }

        let name = state.registered_name(account).map_or(nick, str::to_owned);
        let target = ResetTarget { name, account };
        Ok(Self {
            digest: digest(key, &target.secret(random)),
            name: target.name,
            expires_ms: now_ms.saturating_add(VALID_MS),
            replaces: state.password(account).map(|password| password.event),
            by,
            owners: owners(state),
        })
    }

    pub(crate) const fn is_revoked(&self) -> bool {
        self.expires_ms == REVOKED
    }

    fn of(state: &ReplicatedState, account: AccountId) -> Option<Self> {
        state.get(registers::reset_link(account)).map(|(link, _)| link)
    }

    /// The response to the link's creator, with a link to each of `base_urls`.
    pub(crate) fn reveal(
        self,
        account: AccountId,
        random: &[u8],
        base_urls: &[String],
    ) -> ResetLink {
        let target = ResetTarget { name: self.name, account };
        let secret = target.secret(random);
        let links = base_urls.iter().map(|base_url| link_to(base_url, &secret)).collect();
        ResetLinkFields { name: target.name, links, secret, expires_ms: self.expires_ms }.build()
    }

    fn check(
        &self,
        state: &ReplicatedState,
        now_ms: u64,
        account: AccountId,
    ) -> Result<(), Refusal> {
        if state.is_account_deleted(account) {
            let reason = text!(
                "reset-account-deleted",
                "This password reset link is for an account that was deleted."
            );
            return Err((ErrorReason::BadLink, reason));
        }
        if state.is_provider_managed(account) {
            return Err(provider::password_refused());
        }

        let current = state.password(account).map(|password| password.event);
        if current != self.replaces && !bug!(ResetLinkReused) {
            return Err(ended(text!(
                "reset-link-outdated",
                "This password reset link was already used, or the password has changed since it was made."
            )));
        }

        let made_ms = state.written_ms(registers::reset_link(account));
        if self.is_revoked()
            || made_ms < state.credential_changes(account).factor.since.ms()
            || state.predates_keys(registers::reset_link(account))
        {
            return Err(ended(text!(
                "reset-link-revoked",
                "This password reset link was revoked."
            )));
        }

        if self.expires_ms <= now_ms {
            return Err(ended(text!(
                "reset-link-expired",
                "This password reset link has expired."
            )));
        }

        if self.by.is_some() && self.owners != owners(state) {
            return Err(ended(text!(
                "reset-link-former-owner",
                "This password reset link was made before the chat changed owner."
            )));
        }

        if is_maker_logged_out(state, account) == Some(true) {
            return Err(ended(text!(
                "reset-link-logged-out",
                "This password reset link was made on a device that has been logged out."
            )));
        }

        suspension(state, now_ms, account)
            .map_or(Ok(()), |reason| Err((ErrorReason::Forbidden, reason)))
    }
}

/// Checks the owner's login that is stored after a link. Links of operators and of 0.2.0 have none.
fn is_maker_logged_out(state: &ReplicatedState, account: AccountId) -> Option<bool> {
    let (link, login) = state.get(registers::reset_link(account))?;
    Some(state.accepts_token(link.by?, login.or_default().as_ref()).is_err())
}

fn owners(state: &ReplicatedState) -> usize {
    state.features(registers::OWNER, RoomId::cluster()).count()
}

fn digest(key: &TokenKey, secret: &Secret) -> u128 {
    key.sign(DIGESTS, &secret.bytes().unwrap_or_default())
}

fn ended(problem: Text) -> Refusal {
    (
        ErrorReason::BadLink,
        text!("reset-link-ended", "{problem} Ask the owner for a new one.", problem),
    )
}

/// The random part of the requester's link. A retry gets the same bytes at any server.
fn random_part(context: &RequestContext<'_>) -> Vec<u8> {
    context.new_secret().bytes().unwrap_or_default()
}

fn answer_with_link(
    request: MakeResetLink,
    context: &mut RequestContext<'_>,
    link: StoredLink,
) -> Result<(), Refusal> {
    let stored = link.digest;
    let link = link.reveal(request.account, &random_part(context), &context.link_bases());
    if digest(context.token_key(), &link.secret) != stored {
        return Err((
            ErrorReason::Conflict,
            text!("reset-link-replaced", "A newer reset link has replaced this one."),
        ));
    }

    context.answer(link.to_item());
    context.done();
    Ok(())
}

impl FeatureHandler for MakeResetLink {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Owner),
        Audit::One(&[AuditAction::ResetLinkCreated]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        // Otherwise an unattended session would be enough to take the owner's account.
        if self.account == context.account() {
            let reason = text!(
                "reset-own-password",
                "To reset your own password, run `chatty-server reset-password NICK` on a server."
            );
            return Err((ErrorReason::Forbidden, reason));
        }

        let key = context.token_key();
        let by = Some(context.account());
        let random = random_part(context);
        let link =
            StoredLink::new(context.state(), key, context.clock_ms(), self.account, by, &random)?;
        let value = (link, Trailing::of(context.login()));
        context.change(registers::reset_link(self.account), &value)?;
        answer_with_link(*self, context, value.0)
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        match StoredLink::of(context.state(), self.account) {
            Some(link) => answer_with_link(*self, context, link),
            None => self.execute(context),
        }
    }
}

/// Identifies this attempt across retries. It also names the new password in tokens.
fn attempt_id(request: &ResetPassword, context: &RequestContext<'_>) -> Mid {
    let bytes = crate::types::to_bytes(&(context.change_id(), &request.secret, &request.device));
    Mid::new(context.token_key().sign(ATTEMPTS, &bytes))
}

/// Returns the link if it can still be used.
fn valid_link(
    request: &ResetPassword,
    context: &RequestContext<'_>,
    account: AccountId,
) -> Result<StoredLink, Refusal> {
    if !context.has_quorum() {
        let reason = text!(
            "reset-needs-majority",
            "a password reset needs a majority of the servers; try again later"
        );
        return Err((ErrorReason::NotReady, reason));
    }

    let digest = digest(context.token_key(), &request.secret);
    let link = StoredLink::of(context.state(), account).filter(|link| link.digest == digest);
    if link.is_none() && email::is_enabled(context.state()) {
        let reason = text!(
            "mail-reset-ended",
            "This password reset link was already used, or no longer works. Ask for a new one."
        );
        return emailed_link(context, &request.secret).ok_or((ErrorReason::BadLink, reason));
    }

    let link = link.ok_or_else(|| {
        ended(text!(
            "reset-link-unknown",
            "This password reset link is unknown, or a newer link has replaced it."
        ))
    })?;
    link.check(context.state(), context.clock_ms(), account)?;
    Ok(link)
}

fn emailed_link(context: &RequestContext<'_>, secret: &Secret) -> Option<StoredLink> {
    let state = context.state();
    let key = context.token_key();
    let target = ResetTarget::of(secret)?;
    let valid =
        forgot::reset_secret(state, key, context.clock_ms(), &target, forgot::minute_of(secret)?)?;
    (digest(key, &valid) == digest(key, secret)).then(|| StoredLink {
        digest: digest(key, secret),
        name: target.name,
        expires_ms: u64::MAX,
        replaces: None,
        by: Some(target.account),
        owners: 0,
    })
}

/// Writes the record first, so that no server has the new password without it.
fn write_reset(
    request: &ResetPassword,
    context: &mut RequestContext<'_>,
    account: AccountId,
    link: &StoredLink,
    hash: &str,
) -> Result<(), Refusal> {
    let state = context.state();
    let password = attempt_id(request, context);
    let id = state.device_named(account, &request.device);
    let id = id.ok_or_else(|| (ErrorReason::Forbidden, device_name_exhausted()))?;

    // A guest's name is registered too, or it would be freed after a month away.
    let name = state.wanted_nick(account).filter(|_| !state.has_registered(account));
    let name = name.filter(|name| state.is_free_for(account, name)).map(str::to_owned);
    let mut changes = state.credential_changes(account);
    let has_factor = state.has_second_factor(account);
    let keeps_factor = has_factor && link.by == Some(account);
    let removal = (has_factor && !keeps_factor).then(|| Mid::new(password.bits().rotate_left(1)));
    changes.password.id = password;
    changes.factor.id = removal.unwrap_or(changes.factor.id);
    context.require_writable(registers::password(account).raw())?;
    context.write_own_of(account, registers::reset_record(account, password), &link.by)?;
    if let Some(name) = name {
        context.write_own_of(account, registers::registered_name(account), &name.as_str())?;
    }

    let device = StoredDevice {
        name: request.device.clone(),
        password: changes.generation().id,
        access: DeviceAccess::Open,
    };
    if !keeps_factor {
        let value = (device, Trailing::ABSENT, Trailing::ABSENT);
        context.write_own_of(account, registers::device(account, id), &value)?;
    }
    context.write_own_of(account, registers::password(account), &(password, hash))?;

    // After the password, so that the old one never works alone.
    if let Some(id) = removal {
        context.write_own_of(account, registers::second_factor(account), &(id, None))?;
    }
    Ok(())
}

/// The credentials of this device, once this attempt's password is the account's.
fn completed_login(
    request: &ResetPassword,
    context: &RequestContext<'_>,
    account: AccountId,
) -> Result<Option<LoginClaims>, Refusal> {
    let state = context.state();
    if state.password(account).is_none_or(|set| set.event != attempt_id(request, context)) {
        return Ok(None);
    }

    // An emailed link keeps the second factor, and a repeated reset must not bypass one that was set up since.
    if state.has_second_factor(account) {
        let maker = state.get(registers::reset_record(account, attempt_id(request, context)));
        let reason = text!(
            "reset-needs-code",
            "Your password was changed. Log in with it and a code from your authenticator app."
        );
        return if maker.flatten() == Some(account) {
            Err((ErrorReason::CodeRequired, reason))
        } else {
            Ok(None)
        };
    }

    let mut devices = state.devices(account).into_iter();
    let found = devices.find(|(.., device)| device.name == request.device);
    Ok(found.and_then(|(device, ..)| state.claims_of(account, device)))
}

impl FeatureHandler for ResetPassword {
    const ACCESS: Access<Self> =
        Access::new(Scopes::ANONYMOUS, Needs::Secret, Audit::One(&[AuditAction::PasswordReset]));
    const COST: u64 = 4 * cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        let link = TextField { what: "link", text: self.secret.reveal(), max: SECRET_CHARS_MAX };
        vec![link, password_text(&self.password), device_text(&self.device)]
    }

    /// Runs again after each wait: for the claim, the other servers, the hash, and the disk.
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Some(ResetTarget { account, .. }) = ResetTarget::of(&self.secret) else {
            let reason = text!(
                "reset-link-incomplete",
                "This password reset link is incomplete. Copy all of it."
            );
            return Err((ErrorReason::BadLink, reason));
        };

        self.password
            .check_new_with(context.limits().password_chars)
            .map_err(|reason| (ErrorReason::Invalid, reason))?;
        check_device(&self.device)?;
        if let Some(given) = completed_login(self, context, account)? {
            context.answer_logged_in(account, given, DeviceScope::Full);
            return Ok(());
        }

        // The link may have been made a moment ago, and still be on its way to this disk.
        if !context.has_caught_up() {
            return Ok(());
        }

        let link = valid_link(self, context, account)?;
        let attempt = attempt_id(self, context);
        let Some((claim, winner)) = claim(context.state(), account, &link) else {
            context.write_own_of(
                account,
                registers::reset_claim(account, link.digest),
                &attempt,
            )?;
            context.rerun_when_settled();
            return Ok(());
        };

        if winner != attempt && !bug!(ResetLinkReused) {
            return Err(ended(text!(
                "reset-link-used",
                "This password reset link was already used."
            )));
        }
        if !context.has_heard_peers(claim) {
            return Ok(());
        }

        let PasswordCheck::NewHash(hash) =
            context.check_password(PasswordWork::Hash(self.password.clone()))?
        else {
            return Ok(());
        };

        // A server that was cut off a moment ago still counts its links.
        if !context.is_replicated(claim) && !bug!(ResetWithoutQuorum) {
            return Err((
                ErrorReason::Busy,
                text!("reset-pending", "the reset has not reached a majority of servers yet"),
            ));
        }

        write_reset(self, context, account, &link, &hash)?;
        context.rerun_when_durable();
        Ok(())
    }
}

/// The earliest claim of a link: its event, and the attempt that wrote it.
fn claim(state: &ReplicatedState, account: AccountId, link: &StoredLink) -> Option<(EventId, Mid)> {
    state
        .written(registers::reset_claim(account, link.digest))
        .map(|claim| (claim.key.event(), claim.value))
}

/// All resets of an account, newest first.
fn history(state: &ReplicatedState, account: AccountId) -> Vec<(Hlc, PasswordReset)> {
    let records = state.subjects(RESET_RECORD, RoomId::own(account)).filter_map(|password| {
        let Written { value: by, key, .. } =
            state.written(registers::reset_record(account, Mid::new(password)))?;
        let at = key.hlc;
        let sender = state.cluster_setting(EMAIL_FROM).filter(|_| by == Some(account));
        let by = by.map(|author| {
            sender.or_else(|| state.nick(author)).unwrap_or_else(|| author.to_string())
        });
        Some((at, PasswordReset::new(by, at.ms())))
    });
    let mut records: Vec<_> = records.collect();
    records.sort_by_key(|(at, _)| std::cmp::Reverse(*at));
    records
}

/// Returns `None` if the account's password was never reset.
pub(crate) fn password_resets(
    state: &ReplicatedState,
    account: AccountId,
) -> Option<PasswordResets> {
    let latest = history(state, account).into_iter().take(REPORTED_MAX);
    let resets: Vec<PasswordReset> = latest.map(|(_, reset)| reset).collect();
    (!resets.is_empty()).then_some(PasswordResets::new(resets))
}

/// The reason to give a device whose token was rejected: the first reset since it logged in, or else `otherwise`.
/// Changing the password again after a reset does not hide it.
pub(crate) fn logout_reason(
    state: &ReplicatedState,
    account: AccountId,
    given: Option<&LoginClaims>,
    otherwise: Text,
) -> Text {
    let mut resets = history(state, account).into_iter();
    match resets.rfind(|(at, _)| given.is_none_or(|given| given.set_at < *at)) {
        Some((_, reset)) => text!(
            "password-reset-log-in",
            "{notice} Log in with the new password. If you did not ask for this, someone else may have \
             your account.",
            notice = reset.to_text()
        ),
        None => otherwise,
    }
}
