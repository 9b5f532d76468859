//! Makes and uses password reset links, with which one account sets a new password.
//!
//! A link's *maker* is the owner, or an operator on a server's command line. Each account has at
//! most one link, so a newer link replaces an older one. Disks hold only a *digest*, a keyed hash
//! of the link's secret. A link ends after a day, and when the account's password changes, which
//! includes using the link. The owner's links also end when the cluster changes owner, or when the
//! device that made them is logged out.
//!
//! Using a link takes a majority of servers, so that a partitioned server cannot accept a link that
//! has ended elsewhere. An *attempt* is one [`ResetPassword`] request with its retries. It first
//! writes a *claim* to the link, of which the earliest counts, and waits for the other servers'
//! claims. Only the winner sets the password, which ends all other tokens as any password change
//! does. It also removes the second factor, which the user may have lost.
//!
//! A link lets its maker take the account over. So every reset leaves a permanent *record*, and is
//! reported both in the account's device list and to each device that it logs out.
//!
//! An *emailed* link comes from "Forgot my password" (`email/forgot.rs`). It is not stored, has the
//! account itself as its maker, and keeps the second factor.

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
/// The value of `expires_ms` that marks a link as revoked.
const REVOKED: u64 = 0;
/// The most links that one account can use. Claims and records are stored permanently.
const RESETS_MAX: usize = 1000;
/// The most resets that an account's device list reports.
const REPORTED_MAX: usize = 20;
/// The maximum length of a secret in base 32, which takes eight characters for five bytes. A secret
/// holds a name, its length (1 byte), the account's ID (16 bytes) and 16 random bytes.
const SECRET_CHARS_MAX: usize = 464;
/// The key derivation context of a secret's stored hash.
const DIGEST_CONTEXT: &str = "chatty 1 password reset links";
/// The key derivation context of the ID of one attempt to use a link.
const ATTEMPT_CONTEXT: &str = "chatty 1 password reset attempts";

impl StoredLink {
    /// Prepares a link for an account, from 16 random bytes. `by` is the owner who makes it, or
    /// `None` for an operator.
    pub(crate) fn new(
        state: &ReplicatedState,
        key: &TokenKey,
        now_ms: u64,
        account: AccountId,
        by: Option<AccountId>,
        random: &[u8],
    ) -> Result<Self, Refusal> {
        let Some(nick) = state.nick(account) else {
            let reason = text!("reset-no-such-account", "There is no such account.");
            return Err((ErrorReason::NoSuchPerson, reason));
        };
        check_resettable(state, now_ms, account, &nick)?;

        let name = state.registered_name(account).map_or(nick, str::to_owned);
        let target = ResetTarget { name, account };
        Ok(Self {
            digest: digest(key, &target.secret(random)),
            name: target.name,
            expires_ms: now_ms.saturating_add(VALID_MS),
            replaces: state.password(account).map(|password| password.event),
            by,
            owners: owner_count(state),
        })
    }

    pub(crate) const fn is_revoked(&self) -> bool {
        self.expires_ms == REVOKED
    }

    /// An account's newest link, even if it has ended.
    fn of(state: &ReplicatedState, account: AccountId) -> Option<Self> {
        state.get(registers::reset_link(account)).map(|(link, _)| link)
    }

    /// Builds the response to the link's maker, with the secret and a complete link for each of
    /// `base_urls`. `random` must be the bytes from which this link was prepared.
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

    /// Checks that this link, which must be the newest one of `account`, can be used now.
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

        // A password is identified by the event that set it.
        let current_password_id = state.password(account).map(|password| password.event);
        if current_password_id != self.replaces && !bug!(ResetLinkReused) {
            return Err(link_ended(text!(
                "reset-link-outdated",
                "This password reset link was already used, or the password has changed since it was made."
            )));
        }

        // Changing the second factor, or replacing the cluster's keys, revokes earlier links too.
        let register = registers::reset_link(account);
        let factor_changed_ms = state.credential_changes(account).factor.since.ms();
        let predates_factor = state.written_ms(register) < factor_changed_ms;
        if self.is_revoked() || predates_factor || state.predates_keys(register) {
            return Err(link_ended(text!(
                "reset-link-revoked",
                "This password reset link was revoked."
            )));
        }

        if self.expires_ms <= now_ms {
            return Err(link_ended(text!(
                "reset-link-expired",
                "This password reset link has expired."
            )));
        }

        let is_from_owner = self.by.is_some();
        if is_from_owner && self.owners != owner_count(state) {
            return Err(link_ended(text!(
                "reset-link-former-owner",
                "This password reset link was made before the chat changed owner."
            )));
        }

        if is_maker_logged_out(state, account) {
            return Err(link_ended(text!(
                "reset-link-logged-out",
                "This password reset link was made on a device that has been logged out."
            )));
        }

        match suspension(state, now_ms, account) {
            Some(reason) => Err((ErrorReason::Forbidden, reason)),
            None => Ok(()),
        }
    }
}

/// Checks that a reset link can be made for an account.
fn check_resettable(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
    nick: &str,
) -> Result<(), Refusal> {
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
        let reason =
            text!("reset-user-suspended", "{nick} is suspended. End the suspension first.", nick);
        return Err((ErrorReason::Forbidden, reason));
    }

    let links_used = state.features(RESET_CLAIM, RoomId::own(account)).count();
    if links_used >= RESETS_MAX {
        let reason = text!(
            "limit-resets",
            "{nick} has reached the limit of {max} password resets.",
            nick,
            max = RESETS_MAX
        );
        return Err((ErrorReason::Full, reason));
    }
    Ok(())
}

/// Whether the login with which the owner made an account's link has ended. The link's register
/// holds that login as its last field, except in links that an operator or version 0.2.0 has made.
fn is_maker_logged_out(state: &ReplicatedState, account: AccountId) -> bool {
    let Some((link, login)) = state.get(registers::reset_link(account)) else { return false };
    let Some(maker) = link.by else { return false };
    state.accepts_token(maker, login.or_default().as_ref()).is_err()
}

/// How many times the cluster has been given an owner.
fn owner_count(state: &ReplicatedState) -> usize {
    state.features(registers::OWNER, RoomId::cluster()).count()
}

/// The keyed hash that is stored in place of a secret.
fn digest(key: &TokenKey, secret: &Secret) -> u128 {
    key.sign(DIGEST_CONTEXT, &secret.bytes().unwrap_or_default())
}

/// The refusal for a link that no longer works because of `problem`.
fn link_ended(problem: Text) -> Refusal {
    (
        ErrorReason::BadLink,
        text!("reset-link-ended", "{problem} Ask the owner for a new one.", problem),
    )
}

/// The 16 random bytes of the link that this request makes. A retry gets the same bytes at any
/// server.
fn random_part(context: &RequestContext<'_>) -> Vec<u8> {
    context.new_secret().bytes().unwrap_or_default()
}

/// Responds with the link that this request made. `stored` is the account's newest link. In a retry
/// that may be a later link, and the request is then refused.
fn answer_with_link(
    request: MakeResetLink,
    context: &mut RequestContext<'_>,
    stored: StoredLink,
) -> Result<(), Refusal> {
    let stored_digest = stored.digest;
    let link = stored.reveal(request.account, &random_part(context), &context.link_bases());
    if digest(context.token_key(), &link.secret) != stored_digest {
        let reason = text!("reset-link-replaced", "A newer reset link has replaced this one.");
        return Err((ErrorReason::Conflict, reason));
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

        let (link, _) = value;
        answer_with_link(*self, context, link)
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        match StoredLink::of(context.state(), self.account) {
            Some(link) => answer_with_link(*self, context, link),
            None => self.execute(context),
        }
    }
}

/// The ID of this attempt, which is the same in each retry. It also becomes the ID of the new
/// password, so a retry can tell that the attempt has succeeded.
fn attempt_id(request: &ResetPassword, context: &RequestContext<'_>) -> Mid {
    let bytes = crate::types::to_bytes(&(context.change_id(), &request.secret, &request.device));
    Mid::new(context.token_key().sign(ATTEMPT_CONTEXT, &bytes))
}

/// The link that the request's secret belongs to, if it can still be used.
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

    let given_digest = digest(context.token_key(), &request.secret);
    let link = StoredLink::of(context.state(), account).filter(|link| link.digest == given_digest);

    // An emailed link is not stored, so any unknown secret may be one.
    if link.is_none() && email::is_enabled(context.state()) {
        let reason = text!(
            "mail-reset-ended",
            "This password reset link was already used, or no longer works. Ask for a new one."
        );
        return emailed_link(context, &request.secret).ok_or((ErrorReason::BadLink, reason));
    }

    let link = link.ok_or_else(|| {
        link_ended(text!(
            "reset-link-unknown",
            "This password reset link is unknown, or a newer link has replaced it."
        ))
    })?;
    link.check(context.state(), context.clock_ms(), account)?;
    Ok(link)
}

/// Verifies the secret of an emailed link by deriving it again. Returns a `StoredLink` that stands
/// in for that link, or `None` if the secret is wrong or no longer works.
fn emailed_link(context: &RequestContext<'_>, secret: &Secret) -> Option<StoredLink> {
    let key = context.token_key();
    let target = ResetTarget::of(secret)?;
    let minute = forgot::minute_of(secret)?;
    let expected = forgot::reset_secret(context.state(), key, context.clock_ms(), &target, minute)?;

    let given_digest = digest(key, secret);
    if digest(key, &expected) != given_digest {
        return None;
    }

    // `reset_secret` has checked that the link still works, so only `digest` and `by` matter from
    // here on. The other fields are placeholders.
    Some(StoredLink {
        digest: given_digest,
        name: target.name,
        expires_ms: u64::MAX,
        replaces: None,
        by: Some(target.account),
        owners: 0,
    })
}

/// Writes the reset's record, a guest's registered name, the requesting device, the new password
/// and the removal of the second factor, as far as each applies. The record comes first, so that no
/// server has the new password without it.
fn write_reset(
    request: &ResetPassword,
    context: &mut RequestContext<'_>,
    account: AccountId,
    link: &StoredLink,
    password_hash: &str,
) -> Result<(), Refusal> {
    let state = context.state();
    let password_id = attempt_id(request, context);
    let Some(device_id) = state.device_named(account, &request.device) else {
        return Err((ErrorReason::Forbidden, device_name_exhausted()));
    };
    let guest_name = name_to_register(state, account);

    let is_emailed = link.by == Some(account);
    let has_factor = state.has_second_factor(account);
    let keeps_factor = has_factor && is_emailed;
    let removes_factor = has_factor && !is_emailed;

    // Tokens name the account's *generation*: the XOR of the IDs of the last change to each of its
    // credentials. The removal needs another ID than the password, or the two would cancel out.
    let factor_removal_id = Mid::new(password_id.bits().rotate_left(1));

    // The device is stored with the generation that the account will have after these writes.
    let mut credentials = state.credential_changes(account);
    credentials.password.id = password_id;
    if removes_factor {
        credentials.factor.id = factor_removal_id;
    }

    // Refuse before the first write if the password can't be overwritten now.
    context.require_writable(registers::password(account).raw())?;
    context.write_own_of(account, registers::reset_record(account, password_id), &link.by)?;
    if let Some(name) = guest_name {
        context.write_own_of(account, registers::registered_name(account), &name.as_str())?;
    }

    // If the second factor stays, the device has to log in with a code instead.
    if !keeps_factor {
        let device = StoredDevice {
            name: request.device.clone(),
            password: credentials.generation().id,
            access: DeviceAccess::Open,
        };
        // No other device has added or approved this one, so those two fields are absent.
        let value = (device, Trailing::ABSENT, Trailing::ABSENT);
        context.write_own_of(account, registers::device(account, device_id), &value)?;
    }
    context.write_own_of(account, registers::password(account), &(password_id, password_hash))?;

    // The factor is removed last, so that the old password never works alone.
    if removes_factor {
        let value = (factor_removal_id, None);
        context.write_own_of(account, registers::second_factor(account), &value)?;
    }
    Ok(())
}

/// The name that a reset registers for a guest, whose nickname would otherwise be freed after a
/// month away. Returns `None` if the account has a registered name, or another holds the nickname.
fn name_to_register(state: &ReplicatedState, account: AccountId) -> Option<String> {
    if state.has_registered(account) {
        return None;
    }
    state.wanted_nick(account).filter(|name| state.is_free_for(account, name)).map(str::to_owned)
}

/// The contents of the token for the requesting device, if this attempt has already set the
/// account's password. `None` means that the request must go on to use the link.
fn completed_login(
    request: &ResetPassword,
    context: &RequestContext<'_>,
    account: AccountId,
) -> Result<Option<LoginClaims>, Refusal> {
    let state = context.state();
    let attempt = attempt_id(request, context);
    let has_set_password =
        state.password(account).is_some_and(|password| password.event == attempt);
    if !has_set_password {
        return Ok(None);
    }

    // No token is issued while the account has a second factor. Either an emailed link has kept the
    // factor, or it was set up after the reset, and repeating the request must not bypass it.
    if state.has_second_factor(account) {
        let maker = state.get(registers::reset_record(account, attempt)).flatten();
        let was_emailed = maker == Some(account);
        if !was_emailed {
            return Ok(None);
        }

        let reason = text!(
            "reset-needs-code",
            "Your password was changed. Log in with it and a code from your authenticator app."
        );
        return Err((ErrorReason::CodeRequired, reason));
    }

    let mut devices = state.devices(account).into_iter();
    let own_device = devices.find(|(.., device)| device.name == request.device);
    Ok(own_device.and_then(|(id, ..)| state.claims_of(account, id)))
}

impl FeatureHandler for ResetPassword {
    const ACCESS: Access<Self> =
        Access::new(Scopes::ANONYMOUS, Needs::Secret, Audit::One(&[AuditAction::PasswordReset]));
    const COST: u64 = 4 * cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        let link = TextField { what: "link", text: self.secret.reveal(), max: SECRET_CHARS_MAX };
        vec![link, password_text(&self.password), device_text(&self.device)]
    }

    /// Runs several times, because it waits for the other servers, for the claim, for the hash and
    /// for the disk. Each step that starts a wait returns `Ok` without a response, and arranges the
    /// next run. The last run finds the password set, and responds with a token.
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

        if let Some(login) = completed_login(self, context, account)? {
            context.answer_logged_in(account, login, DeviceScope::Full);
            return Ok(());
        }

        // The link may have been made a moment ago, and still be on its way to this disk. If this
        // server has not caught up with its peers, it asks them now.
        if !context.has_caught_up() {
            return Ok(());
        }

        let link = valid_link(self, context, account)?;
        let Some(claim) = win_claim(self, context, account, &link)? else { return Ok(()) };

        let hashing = context.check_password(PasswordWork::Hash(self.password.clone()))?;
        let PasswordCheck::NewHash(hash) = hashing else { return Ok(()) };

        // The quorum check in `valid_link` is not enough: a server that was cut off a moment ago
        // still counts its peers as connected.
        if !context.is_replicated(claim) && !bug!(ResetWithoutQuorum) {
            let reason =
                text!("reset-pending", "the reset has not reached a majority of servers yet");
            return Err((ErrorReason::Busy, reason));
        }

        write_reset(self, context, account, &link, &hash)?;
        context.rerun_when_durable();
        Ok(())
    }
}

/// Claims the link for this attempt, and refuses if another attempt was first. Returns the claim's
/// event once this server's peers have answered without an earlier claim. `None` means that the
/// request is waiting, and runs again.
fn win_claim(
    request: &ResetPassword,
    context: &mut RequestContext<'_>,
    account: AccountId,
    link: &StoredLink,
) -> Result<Option<EventId>, Refusal> {
    let attempt = attempt_id(request, context);
    let register = registers::reset_claim(account, link.digest);
    let Some(Written { value: winner, key, .. }) = context.state().written(register) else {
        // Nobody has claimed the link yet, as far as this server knows.
        context.write_own_of(account, register, &attempt)?;
        context.rerun_when_settled();
        return Ok(None);
    };

    if winner != attempt && !bug!(ResetLinkReused) {
        let problem = text!("reset-link-used", "This password reset link was already used.");
        return Err(link_ended(problem));
    }

    let claim = key.event();
    // If the peers have not been asked for their claims yet, this asks them.
    let have_peers_answered = context.has_heard_peers(claim);
    Ok(have_peers_answered.then_some(claim))
}

/// All resets of an account with their times, newest first.
fn reset_history(state: &ReplicatedState, account: AccountId) -> Vec<(Hlc, PasswordReset)> {
    let mut resets = Vec::new();
    for password_id in state.subjects(RESET_RECORD, RoomId::own(account)) {
        let register = registers::reset_record(account, Mid::new(password_id));
        let Some(Written { value: maker, key, .. }) = state.written(register) else { continue };
        let by = maker.map(|maker| maker_name(state, account, maker));
        resets.push((key.hlc, PasswordReset::new(by, key.hlc.ms())));
    }

    resets.sort_by_key(|(at, _)| std::cmp::Reverse(*at));
    resets
}

/// The name to report for the maker of an account's link. For an emailed link, that is the chat's
/// sender address.
fn maker_name(state: &ReplicatedState, account: AccountId, maker: AccountId) -> String {
    if maker == account
        && let Some(sender) = state.cluster_setting(EMAIL_FROM)
    {
        return sender;
    }
    state.nick(maker).unwrap_or_else(|| maker.to_string())
}

/// The latest resets, for the account's device list. Returns `None` if there were none.
pub(crate) fn password_resets(
    state: &ReplicatedState,
    account: AccountId,
) -> Option<PasswordResets> {
    let latest = reset_history(state, account).into_iter().take(REPORTED_MAX);
    let resets: Vec<PasswordReset> = latest.map(|(_, reset)| reset).collect();
    (!resets.is_empty()).then_some(PasswordResets::new(resets))
}

/// The reason to give a device whose token was rejected. That is the first reset since the device
/// logged in, even if the password has changed again. Without such a reset, it is `otherwise`.
///
/// `login` is the login that the token names, or `None` for a guest's token, which is older than
/// every reset.
pub(crate) fn logout_reason(
    state: &ReplicatedState,
    account: AccountId,
    login: Option<&LoginClaims>,
    otherwise: Text,
) -> Text {
    let mut oldest_first = reset_history(state, account).into_iter().rev();
    // `set_at` is when the credentials that the device logged in with were set.
    let first_since_login =
        oldest_first.find(|(reset_at, _)| login.is_none_or(|login| login.set_at < *reset_at));
    match first_since_login {
        Some((_, reset)) => text!(
            "password-reset-log-in",
            "{notice} Log in with the new password. If you did not ask for this, someone else may have \
             your account.",
            notice = reset.to_text()
        ),
        None => otherwise,
    }
}
