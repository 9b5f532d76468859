//! Credentials and their scopes.
//!
//! A [`Credential`] is what a client has presented to prove that it acts for an account, such as
//! the token of a login or an API token. Its [`Scope`] is the kind of that credential, and limits
//! what the client can do, whatever the account's roles are. For example, an administrator who
//! connects with an app password can't administer the chat. Each request declares the scopes that
//! may send it, and the gate enforces that.
//!
//! A file ticket, which authorizes a file transfer, and a scheduled message are checked later,
//! outside their session. So they record the session's credential in a shorter form: see
//! [`Credential::to_ticket`].

#![deny(clippy::wildcard_enum_match_arm)]

use chatty_protocol::features::account::api_tokens::ApiTokenId;

use crate::bugs::bug;
use crate::chat::state::ReplicatedState;
use crate::types::id::{AccountId, DeviceId, Mid};
use crate::types::token::{DeviceClaims, DeviceScope, LoginClaims, Token};

/// Marks a device ID in a file ticket as standing for an API token. The mark is the upper 64 bits
/// of the device ID, and the API token's ID is the lower 64.
const API_TOKEN_MARK: u64 = u64::from_be_bytes(*b"apitoken");

/// The kind of credential with which a client acts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// A connection that has not attached.
    Anonymous,
    /// A user without an account.
    Visitor,
    /// A user whose account had neither a password nor single sign-on when their token was issued.
    Guest,
    /// A device that logged in with the password or through single sign-on, or that such a device
    /// approved.
    Login,
    /// An app password or an IRC certificate. A device of unknown kind is treated as one, too.
    Limited,
    /// A user's token for the HTTP API.
    ApiToken,
    /// The API token of an app.
    Bot,
    /// The API token of an app that can post but not read, because its responsible user's account
    /// is deleted or their single sign-on has expired.
    PostingBot,
    /// A webhook, which posts in a room without a session.
    Webhook,
}

impl Scope {
    /// Whether a client with this scope can use its account's role in the whole chat, such as
    /// administrator or owner.
    pub(crate) const fn is_full(self) -> bool {
        match self {
            Self::Guest | Self::Login => true,
            Self::Anonymous
            | Self::Visitor
            | Self::Limited
            | Self::ApiToken
            | Self::Bot
            | Self::PostingBot
            | Self::Webhook => false,
        }
    }
}

/// What a session or a file ticket has presented to prove that it acts for its account.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Credential {
    /// The login that the credential comes from: a device, and the version of the account's
    /// password with which it logged in. For an API token, it is the login that created the token.
    ///
    /// A visitor has no login. A guest has one only on a further device that they have approved.
    pub(crate) login: Option<LoginClaims>,
    /// What the token itself says about its device, above all whether it is an app password or a
    /// certificate.
    pub(crate) device: DeviceClaims,
    /// The API token, if the client has presented one.
    pub(crate) api_token: Option<ApiTokenId>,
}

impl Credential {
    /// The credential of a device that is logging in. This server must have the device's record, or
    /// have just written it, because `now_ms` is noted as a time when that record was seen.
    pub(crate) const fn new(login: LoginClaims, scope: DeviceScope, now_ms: u64) -> Self {
        Self { login: Some(login), device: DeviceClaims::new(scope, now_ms), api_token: None }
    }

    /// The credential that a session token proves. `token_bytes` is the verified encoding of
    /// `token`. The claims about the device are only in those bytes, after the fields of [`Token`].
    pub(crate) fn of_token(token: &Token, token_bytes: &[u8]) -> Self {
        // Tokens without a login, and tokens from before 0.4.0, have no claims about their device.
        let unknown_device = DeviceClaims::new(DeviceScope::Unknown, token.hlc.ms());
        let device = DeviceClaims::in_token(token_bytes).unwrap_or(unknown_device);
        Self { login: token.given, device, api_token: None }
    }

    /// Encodes the credential for a file ticket, which only has a field for a login. An API token's
    /// ID is stored in place of that login's device: see [`API_TOKEN_MARK`].
    pub(crate) fn to_ticket(self) -> Option<LoginClaims> {
        let Some(ApiTokenId(token_id)) = self.api_token else { return self.login };

        let device = DeviceId::new((u128::from(API_TOKEN_MARK) << 64) | u128::from(token_id));
        let (password, set_at) =
            self.login.map(|login| (login.password, login.set_at)).unwrap_or_default();
        Some(LoginClaims { password, set_at, device })
    }

    /// Decodes the result of [`Self::to_ticket`]. The claims about the device are not part of it,
    /// so their scope is unknown.
    pub(crate) fn of_ticket(login: Option<LoginClaims>) -> Self {
        let device_bits = login.map(|login| login.device.bits());
        let api_token = device_bits
            .filter(|bits| bits >> 64 == u128::from(API_TOKEN_MARK))
            .map(|bits| ApiTokenId(bits as u64));
        Self { login, api_token, ..Self::default() }
    }

    /// Whether the device has full access, or is an app password or a certificate. If the token
    /// doesn't say, the device's stored record decides.
    pub(crate) fn device_scope(self, state: &ReplicatedState, account: AccountId) -> DeviceScope {
        match (self.device.scope, self.login) {
            (DeviceScope::Unknown, Some(login)) => state.device_scope(account, login.device),
            (scope, _) => scope,
        }
    }

    /// Whether the credential was issued while the account had neither a password nor single
    /// sign-on.
    pub(crate) fn is_of_guest(self, account: AccountId) -> bool {
        let Some(login) = self.login else { return true };

        // An account that was created through single sign-on has no password either.
        let had_no_password = login.password == Mid::default();
        had_no_password && !account.is_of_provider()
    }

    /// The scope that this credential of `account` has now.
    pub(crate) fn scope(self, state: &ReplicatedState, account: AccountId) -> Scope {
        if self.api_token.is_some() {
            return if state.can_only_post(account) {
                Scope::PostingBot
            } else if account.is_app() {
                Scope::Bot
            } else {
                Scope::ApiToken
            };
        }
        if self.login.is_none() {
            return if account.is_of_visitor() { Scope::Visitor } else { Scope::Guest };
        }

        match self.device_scope(state, account) {
            DeviceScope::Full if self.is_of_guest(account) => Scope::Guest,
            DeviceScope::Full => Scope::Login,
            DeviceScope::Unknown if bug!(UnknownDeviceIsFull) => Scope::Login,
            // Until an unknown device's record arrives, it could be an app password.
            DeviceScope::App | DeviceScope::Unknown => Scope::Limited,
        }
    }
}
