//! Creates, lists, checks and revokes API tokens: named credentials with which a program acts as an
//! account over HTTP. Apps (`features/apps`) use the same tokens with other prefixes.
//!
//! A token is a text that holds the account, the token's ID and the cluster's signature of both.
//! That text is never stored. The token's register holds only its name, its creation time and the
//! login that created it, or `None` once the token is revoked. A token also ends with that login,
//! so that a thief can't keep access after the password is changed.
//!
//! `sessions/connect/api.rs` restricts the sessions that attach with an API token.

pub use chatty_protocol::features::account::api_tokens::{
    ACTIVE_MAX, API_TOKEN_PREFIX, ApiToken, ApiTokenId, ApiTokenList, CreateApiToken,
    CreatedApiToken, ListApiTokens, NAME_BYTES_MAX, RevokeApiToken,
};

use crate::bugs::bug;
use crate::chat::features::apps::{APP_TOKEN_PREFIX, BOT_TOKEN_PREFIX};
use crate::chat::features::{
    FeatureHandler, FeatureUpdate, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::API_TOKEN;
use crate::chat::registers::values::StoredApiToken;
use crate::chat::state::ReplicatedState;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::{AccountId, RoomId};
use crate::types::secret::Secret;
use crate::types::token::{LoginClaims, TokenKey};
use crate::wire::session::ErrorReason;

impl StoredApiToken {
    /// Converts the stored token to the description that its user is shown.
    fn info(self, id: ApiTokenId) -> ApiToken {
        ApiToken::new(id, self.name, self.created_ms)
    }
}

/// What a token's register says on this server.
enum TokenRecord {
    /// The token doesn't exist, or has not reached this server yet.
    Missing,
    /// The token was revoked, or was created before the cluster's keys were replaced.
    Revoked,
    /// The token was not revoked. The login that created it may still have ended.
    Stored(StoredApiToken),
}

fn read_token(state: &ReplicatedState, account: AccountId, id: ApiTokenId) -> TokenRecord {
    let register = registers::api_token(account, id);
    // A value that this version can't decode is read as `None`, and so counts as revoked.
    let Some(value) = state.get_or(register, None) else { return TokenRecord::Missing };
    if state.predates_keys(register) {
        return TokenRecord::Revoked;
    }
    value.map_or(TokenRecord::Revoked, TokenRecord::Stored)
}

/// An account's working tokens.
pub(crate) fn active(
    state: &ReplicatedState,
    account: AccountId,
) -> impl Iterator<Item = ApiToken> {
    state.features(API_TOKEN, RoomId::own(account)).filter_map(move |(subkey, ..)| {
        let id = ApiTokenId::of_subkey(subkey);
        check(state, account, id).ok()?;
        let TokenRecord::Stored(stored) = read_token(state, account, id) else { return None };
        Some(stored.info(id))
    })
}

/// Checks that a token has not been revoked, and that the login that created it has not ended.
/// Returns that login, or `None` if the token was created without one, as a guest's is.
pub(crate) fn check(
    state: &ReplicatedState,
    account: AccountId,
    id: ApiTokenId,
) -> Result<Option<LoginClaims>, Refusal> {
    let stored = match read_token(state, account, id) {
        TokenRecord::Stored(stored) => stored,
        TokenRecord::Missing => {
            let reason = "this server has not received that API token yet; try another server";
            return Err((ErrorReason::NotReady, reason.into()));
        }
        TokenRecord::Revoked if bug!(RevokedApiTokenWorks) => return Ok(None),
        TokenRecord::Revoked => {
            let reason = text!("token-revoked", "this API token was revoked; create a new one");
            return Err((ErrorReason::BadToken, reason));
        }
    };

    let has_login_ended = state.accepts_token(account, stored.login.as_ref()).is_err();
    if has_login_ended && !bug!(ApiTokenOutlivesLogin) {
        let reason = text!(
            "token-ended",
            "this API token ended when the account's password was changed, or the device that \
             created it was logged out; create a new one"
        );
        return Err((ErrorReason::BadToken, reason));
    }
    Ok(stored.login)
}

/// What the tokens of users and of apps start with.
pub const PREFIXES: [&str; 3] = [API_TOKEN_PREFIX, BOT_TOKEN_PREFIX, APP_TOKEN_PREFIX];

/// Builds a token: the prefix, followed by the encoded account, ID and signature.
pub(crate) fn seal(key: &TokenKey, prefix: &str, account: AccountId, id: ApiTokenId) -> Secret {
    let mut bytes = [&account.to_bytes()[..], &id.0.to_be_bytes()].concat();
    bytes.extend(key.sign("chatty 1 API tokens", &bytes).to_be_bytes());
    Secret::new(format!("{prefix}{}", Secret::of(&bytes).reveal()))
}

/// The account and ID in a token, or `None` if this cluster did not sign it.
pub(crate) fn open(key: &TokenKey, token: &[u8]) -> Option<(AccountId, ApiTokenId)> {
    let text = str::from_utf8(token).ok()?;
    let (prefix, encoded) =
        PREFIXES.into_iter().find_map(|prefix| Some((prefix, text.strip_prefix(prefix)?)))?;
    let bytes = Secret::new(encoded).bytes()?;
    let (account, rest) = bytes.split_first_chunk()?;
    let account = AccountId::from_bytes(*account);
    let id = ApiTokenId(u64::from_be_bytes(*rest.first_chunk()?));

    // Verify the signature by building the token again. The two tokens are hashed because
    // `blake3::Hash` compares in constant time.
    let expected = blake3::hash(seal(key, prefix, account, id).reveal().as_bytes());
    (expected == blake3::hash(token)).then_some((account, id))
}

/// The ID of the token that a request creates. A retry yields the same one on any server.
pub(crate) fn new_id(context: &RequestContext<'_>) -> ApiTokenId {
    let seed = context.new_secret();
    let signature = context.token_key().sign("chatty 1 API token IDs", seed.reveal().as_bytes());
    ApiTokenId::of_subkey(signature)
}

impl FeatureHandler for CreateApiToken {
    const ACCESS: Access<Self> =
        Access::new(Scopes::FULL, Needs::Nothing, Audit::One(&[AuditAction::TokenCreated]));
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "token name", text: &self.name, max: NAME_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if self.name.trim().is_empty() || self.name.contains(char::is_control) {
            let reason = text!(
                "token-name-invalid",
                "a token's name can't be empty or contain control characters"
            );
            return Err((ErrorReason::Invalid, reason));
        }

        let account = context.account();
        let id = new_id(context);

        // The request runs twice. The first run finds no token and writes it below. The second run,
        // once the linked servers have that write, responds here. So does a retry.
        match read_token(context.state(), account, id) {
            TokenRecord::Missing => {}
            TokenRecord::Revoked => {
                let reason = text!("token-already-revoked", "that token was already revoked");
                return Err((ErrorReason::Conflict, reason));
            }
            TokenRecord::Stored(stored) => {
                let info = stored.info(id);
                let secret = seal(context.token_key(), API_TOKEN_PREFIX, account, id);
                context.answer(CreatedApiToken::new(info, secret).to_item());
                context.done();
                return Ok(());
            }
        }

        let limit_error = text!(
            "limit-tokens",
            "you have reached the limit of {max} API tokens; revoke one",
            max = ACTIVE_MAX
        );
        context.require_capacity(registers::api_token(account, id), ACTIVE_MAX, limit_error)?;

        let name = self.name.clone();
        let created_ms = context.clock_ms();
        let stored = Some(StoredApiToken { name, created_ms, login: context.login() });
        context.change(registers::api_token(account, id), &stored)?;
        context.rerun_when_settled();
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.execute(context)
    }
}

impl FeatureHandler for ListApiTokens {
    const ACCESS: Access<Self> = Access::new(Scopes::FULL, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let mut tokens: Vec<ApiToken> = active(context.state(), context.account()).collect();
        tokens.sort_by_key(|token| (std::cmp::Reverse(token.created_ms), token.id));
        context.respond::<Self>(&ApiTokenList::new(tokens));
        Ok(())
    }
}

impl FeatureHandler for RevokeApiToken {
    const ACCESS: Access<Self> =
        Access::new(Scopes::FULL, Needs::Nothing, Audit::One(&[AuditAction::TokenRevoked]));
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let account = context.account();
        match read_token(context.state(), account, self.id) {
            TokenRecord::Missing => {
                let reason = text!(
                    "no-such-token",
                    "your account has no such API token; check the list of tokens"
                );
                return Err((ErrorReason::Unknown, reason));
            }
            TokenRecord::Revoked => context.done(),
            TokenRecord::Stored(_) => {
                context.change(registers::api_token(account, self.id), &None)?;
                // The request responds in a second run, once the linked servers have the write.
                context.rerun_when_settled();
            }
        }
        Ok(())
    }
}
