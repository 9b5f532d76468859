//! The scope of a credential, which limits what it can do whatever its account's roles are.

#![deny(clippy::wildcard_enum_match_arm)]

use chatty_protocol::features::account::api_tokens::ApiTokenId;

use crate::bugs::bug;
use crate::chat::state::ReplicatedState;
use crate::types::id::{AccountId, DeviceId, Mid};
use crate::types::token::{DeviceClaims, DeviceScope, LoginClaims, Token};

/// The first half of the device ID with which a file ticket names an API token. The second half is the token's ID.
const API_TOKEN_DEVICE: u64 = u64::from_be_bytes(*b"apitoken");

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// A connection that has not attached.
    Anonymous,
    Visitor,
    Guest,
    /// A device that logged in with the password or at the provider, or that such a device approved.
    Login,
    /// An app password or an IRC certificate.
    Limited,
    ApiToken,
    /// The token of an app.
    Bot,
    /// The same, while the person behind the app can't read.
    PostingBot,
    Webhook,
}

impl Scope {
    /// Whether roles in the chat count in full.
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

/// What a session or a ticket has proved.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Credential {
    /// Visitors have none, and guests only on a device that they approved. That of an API token is the one that created it.
    pub(crate) login: Option<LoginClaims>,
    pub(crate) device: DeviceClaims,
    pub(crate) api_token: Option<ApiTokenId>,
}

impl Credential {
    /// For a device that is logging in, and whose record this server has or has just written.
    pub(crate) const fn new(login: LoginClaims, scope: DeviceScope, now_ms: u64) -> Self {
        Self { login: Some(login), device: DeviceClaims::new(scope, now_ms), api_token: None }
    }

    /// Of a token that was opened from these bytes.
    pub(crate) fn of_token(token: &Token, bytes: &[u8]) -> Self {
        let released = DeviceClaims::new(DeviceScope::Unknown, token.hlc.ms());
        let device = DeviceClaims::in_token(bytes).unwrap_or(released);
        Self { login: token.given, device, api_token: None }
    }

    /// The login for a file ticket, which has no field for an API token.
    pub(crate) fn to_ticket(self) -> Option<LoginClaims> {
        let Some(ApiTokenId(id)) = self.api_token else { return self.login };
        let device = DeviceId::new(u128::from(API_TOKEN_DEVICE) << 64 | u128::from(id));
        let (password, set_at) =
            self.login.map(|login| (login.password, login.set_at)).unwrap_or_default();
        Some(LoginClaims { password, set_at, device })
    }

    pub(crate) fn of_ticket(login: Option<LoginClaims>) -> Self {
        let bits = login.map(|login| login.device.bits());
        let bits = bits.filter(|bits| bits >> 64 == u128::from(API_TOKEN_DEVICE));
        Self { login, api_token: bits.map(|bits| ApiTokenId(bits as u64)), ..Self::default() }
    }

    /// The sealed scope, or else that of the device's record.
    pub(crate) fn device_scope(self, state: &ReplicatedState, account: AccountId) -> DeviceScope {
        match (self.device.scope, self.login) {
            (DeviceScope::Unknown, Some(login)) => state.device_scope(account, login.device),
            (scope, _) => scope,
        }
    }

    /// Whether it was issued while the account had neither a password nor a provider.
    pub(crate) fn is_of_guest(self, account: AccountId) -> bool {
        self.login.is_none_or(|login| login.password == Mid::default() && !account.is_of_provider())
    }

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
            DeviceScope::App | DeviceScope::Unknown => Scope::Limited,
        }
    }
}
