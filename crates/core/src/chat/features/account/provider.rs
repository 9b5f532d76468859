//! Logs users in through a single sign-on provider, and unlinks accounts from it.
//!
//! `crates/services/src/sso` talks to the provider, and describes who logged in with a
//! [`ProviderIdentity`]. It gives the browser a *proof*: that identity and the time, encrypted with
//! the cluster's key. The browser exchanges the proof for a chatty token with [`ProviderLogin`], at
//! any server and within ten minutes. No token of the provider is stored.
//!
//! As in OpenID Connect, the *issuer* identifies the provider, and a *subject* one of its users. An
//! account is *linked* to the subject who logs in to it. The module `accounts` finds or creates a
//! subject's account, and `expiry` pauses accounts whose last login at the provider is too old.

pub(crate) mod accounts;
pub(crate) mod expiry;

pub use chatty_protocol::features::account::provider::{
    AccountChoice, ProviderLogin, UnlinkProvider,
};
use serde::{Deserialize, Serialize};

use self::accounts::{Resolution, check_linkable, confirm, link, resolve};
use super::email::parse_address;
use super::register::{check_device, device_text};
use crate::chat::access::Credential;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::Trailing;
use crate::chat::state::ReplicatedState;
use crate::chat::state::logins::Subject;
use crate::node::setting_table::SSO_ISSUER;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::{AccountId, Mid};
use crate::types::secret::Secret;
use crate::types::token::{Token, TokenKey};
use crate::types::{first_sixteen, to_bytes};
use crate::wire::session::ErrorReason;

/// How long a proof works. The user has this long to create or link an account.
const PROOF_VALID_MS: u64 = 600_000;
/// Longer names and time zones from the provider are cut, so that a proof stays small.
const CLAIM_CHARS_MAX: usize = 64;
/// The key derivation context with which proofs are encrypted.
const PROOF_CONTEXT: &str = "chatty 1 provider proofs";

/// A user whom the provider has authenticated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ProviderIdentity {
    pub(crate) subject: Subject,
    /// Their user name at the provider, from which a nickname is derived. It need not be a valid or
    /// free nickname itself.
    pub user_name: String,
    /// Their full name, or an empty string.
    pub full_name: String,
    /// Their IANA time zone, or an empty string.
    pub time_zone: String,
    /// Whether they are in the administrators' group.
    pub is_admin: bool,
    /// Their verified email address, or an empty string. It is not serialized here. A proof carries
    /// it as its last field instead, where older servers ignore it.
    #[serde(skip)]
    pub email: String,
}

/// Hashes a value to 128 bits, with the same result on every server.
fn hash(value: &impl Serialize) -> u128 {
    first_sixteen(&blake3::derive_key("chatty 1 provider subjects", &to_bytes(value)).into())
}

impl ProviderIdentity {
    /// Creates an identity from the value of `sso.issuer` and the provider's ID of the user.
    pub fn new(issuer: &str, subject: &str) -> Self {
        Self {
            subject: Subject { issuer: hash(&issuer), id: hash(&(issuer, subject)) },
            user_name: String::new(),
            full_name: String::new(),
            time_zone: String::new(),
            is_admin: false,
            email: String::new(),
        }
    }

    /// Builds the encrypted proof that this user logged in at the Unix millisecond `issued_ms`.
    pub fn proof(&self, key: &TokenKey, issued_ms: u64) -> Secret {
        let mut identity = self.clone();
        for claim in [&mut identity.user_name, &mut identity.full_name, &mut identity.time_zone] {
            *claim = claim.chars().take(CLAIM_CHARS_MAX).collect();
        }
        let email = Trailing(parse_address(&self.email).ok());
        let proof = Proof { identity, issued_ms, email };
        Secret::of(&key.encrypt(PROOF_CONTEXT, &to_bytes(&proof)))
    }
}

/// The decrypted contents of a proof.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Proof {
    pub(crate) identity: ProviderIdentity,
    /// When the user logged in at the provider, in Unix milliseconds.
    issued_ms: u64,
    /// The user's verified address, if it is valid. `identity.email` is empty after decoding.
    email: Trailing<String>,
}

impl Proof {
    /// Checks that the account has revoked no device since this proof was issued. A revoked device
    /// could otherwise use the proof to get back in.
    pub(crate) fn check_unrevoked(
        &self,
        context: &RequestContext<'_>,
        account: AccountId,
    ) -> Result<(), Refusal> {
        if context.state().last_revocation_ms(account) < self.issued_ms {
            Ok(())
        } else {
            Err(proof_ended())
        }
    }

    /// Decrypts a proof, and checks that it is recent and from the current provider.
    pub(crate) fn open(context: &RequestContext<'_>, sealed: &Secret) -> Result<Self, Refusal> {
        let encrypted = sealed.bytes().ok_or_else(proof_ended)?;
        let bytes =
            context.token_key().decrypt(PROOF_CONTEXT, &encrypted).ok_or_else(proof_ended)?;
        let proof: Self = postcard::from_bytes(&bytes).map_err(|_| proof_ended())?;

        let is_recent = context.clock_ms().abs_diff(proof.issued_ms) < PROOF_VALID_MS;
        let is_from_current_issuer =
            Some(proof.identity.subject.issuer) == current_issuer(context.state());
        if is_recent && is_from_current_issuer { Ok(proof) } else { Err(proof_ended()) }
    }
}

/// The hash of the issuer that the chat uses now, if it has a provider.
fn current_issuer(state: &ReplicatedState) -> Option<u128> {
    state.cluster_setting(SSO_ISSUER).map(|issuer| hash(&issuer))
}

fn proof_ended() -> Refusal {
    let reason = text!("provider-proof-ended", "that login is no longer valid; start again");
    (ErrorReason::BadLink, reason)
}

/// The account that a login is for. That is the subject's account in `resolution`, unless the user
/// presents the token of a guest's account in order to link that instead.
fn chosen_account(
    request: &ProviderLogin,
    context: &RequestContext<'_>,
    resolution: &Resolution,
) -> Result<AccountId, Refusal> {
    let state = context.state();
    let sealed_token = match &request.choice {
        // An account that has never had a nickname doesn't exist yet.
        AccountChoice::Existing if state.wanted_nick(resolution.account).is_none() => {
            let reason =
                text!("provider-no-account", "you have no account here yet; create or link one");
            return Err((ErrorReason::NoAccountYet, reason));
        }
        AccountChoice::LinkGuest { token } => token,
        _ => return Ok(resolution.account),
    };

    if let Some(token) = Token::open(sealed_token, context.token_key(), context.cluster_id()) {
        let is_subjects_account = token.account == resolution.account;
        let credential = Credential::of_token(&token, sealed_token);
        if is_subjects_account || can_link_without_password(context, token.account, credential) {
            return Ok(token.account);
        }
    }

    let reason = text!("link-needs-password", "log in with that account's password to link it");
    Err((ErrorReason::Forbidden, reason))
}

/// Whether a token's credential is enough to link its account. The token must be valid and have
/// full rights, and the account must exist and have no password.
fn can_link_without_password(
    context: &RequestContext<'_>,
    account: AccountId,
    credential: Credential,
) -> bool {
    let state = context.state();
    let is_admitted = match context.admit_credential(account, credential) {
        Ok(_) => true,
        // An expired sign-on is no obstacle, because signing on is how such an account resumes.
        Err((code, _)) => code == ErrorReason::LoginExpired,
    };
    is_admitted
        && credential.scope(state, account).is_full()
        && state.wanted_nick(account).is_some()
        && state.password(account).is_none()
}

impl FeatureHandler for ProviderLogin {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ANONYMOUS,
        Needs::Secret,
        Audit::Each(&[
            AuditAction::ProviderLinked,
            AuditAction::EmailChanged,
            AuditAction::AdministratorGroupJoined,
            AuditAction::AdministratorGroupLeft,
        ]),
    );
    const COST: u64 = 4 * cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![device_text(&self.device)]
    }

    /// Takes one step in each run: it links the account, or records this login at the provider, or
    /// issues the token. After a write it runs again once this server's peers have that write, so
    /// that they know the account before the token exists.
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_device(&self.device)?;
        let proof = Proof::open(context, &self.proof)?;

        // If this server has not caught up with its peers, it asks them now, and the request runs
        // again.
        if !context.has_caught_up() {
            return Ok(());
        }

        let resolution = resolve(context, proof.identity.subject);
        let account = chosen_account(self, context, &resolution)?;
        let state = context.state();
        proof.check_unrevoked(context, account)?;

        if !resolution.is_linked_to(state, account) {
            check_linkable(context, &resolution, account)?;
            link(context, &resolution, account, &proof)?;
        } else if state.confirmation(account).at_ms < proof.issued_ms {
            // The account's last recorded login at the provider is older than this proof.
            confirm(context, &resolution, account, &proof)?;
        } else {
            let generation = state.generation(account).unwrap_or_default();
            return context.log_in_device(account, generation, &self.device);
        }
        context.rerun_when_settled();
        Ok(())
    }
}

impl FeatureHandler for UnlinkProvider {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Owner),
        Audit::One(&[AuditAction::ProviderUnlinked]),
    );
    const COST: u64 = cost::WRITE;

    fn written_for(&self) -> Option<AccountId> {
        Some(self.account)
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let account = self.account;
        let linked_subject = context.state().link(account).flatten();
        if linked_subject.is_none() {
            let reason = text!("provider-not-linked", "that account doesn't use single sign-on");
            return Err((ErrorReason::Invalid, reason));
        }
        if account == context.account() && context.state().password(account).is_none() {
            let reason =
                text!("unlink-needs-password", "set a password first, or you would be locked out");
            return Err((ErrorReason::Forbidden, reason));
        }

        // A link without a subject unlinks the account. The new change ID ends its tokens.
        let change_id = Mid::at(context.clock_ms(), context.random_bits());
        let keeps_password = context.state().password(account).is_some();
        let value = (change_id, None::<Subject>, keeps_password);
        let register = registers::provider_link(account);
        // The last argument orders this write after the register's current value.
        context.store_for(account, register, &value, register.raw())?;
        context.done();
        Ok(())
    }
}

/// Whether an account is linked under an issuer that has been replaced, so that its user has to
/// link it again.
pub(crate) fn has_former_issuer(state: &ReplicatedState, account: AccountId) -> bool {
    let issuer = current_issuer(state);
    state.link(account).flatten().is_some_and(|subject| Some(subject.issuer) != issuer)
}

/// The refusal of a password for an account that the provider manages.
pub(crate) fn password_refused() -> Refusal {
    let reason = text!(
        "provider-has-no-password",
        "this account uses single sign-on instead of a password; log in with the web app, which can also approve other devices and create app passwords"
    );
    (ErrorReason::Forbidden, reason)
}
