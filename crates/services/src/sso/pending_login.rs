//! What a server must remember about a login while the user is at the OpenID Connect provider.
//!
//! Servers don't store this. The server that starts a login *seals* a [`PendingLogin`], which means
//! that it encrypts it with the cluster's token key, and the browser tab keeps the result. The
//! provider later sends the browser back with its *response*, a URL query such as
//! `state=…&code=…`. The browser hands both to any server, which *opens* (decrypts) the login and
//! takes the authorization code from the response. `provider.rs` exchanges that code for the user's
//! identity.

use std::time::{Duration, SystemTime};

use chatty_core::token::TokenKey;
use chatty_core::types::secret::Secret;
use openidconnect::{
    AuthorizationCode, CsrfToken, Nonce, PkceCodeChallenge, PkceCodeVerifier, RedirectUrl,
};
use serde::{Deserialize, Serialize};

use super::error::ErrorKind::{InteractionRequired, InvalidState, InvalidToken, Refused};
use super::error::SsoError;

/// How long a user has to log in at the provider.
const VALID_FOR: Duration = Duration::from_mins(15);
/// The label from which the token key derives a separate key for sealed logins, so that no other
/// encrypted value can pass as one.
const ENCRYPTION_PURPOSE: &str = "chatty 1 pending provider logins";

/// A login that has started and not yet finished. Its three random values tie what the provider
/// sends to this one login.
#[derive(Serialize, Deserialize)]
pub(super) struct PendingLogin {
    /// The URL that identifies the provider at which the login has started.
    issuer: String,
    expires: SystemTime,
    /// The address in this chat to which the provider sends the browser back.
    pub(super) redirect: RedirectUrl,
    /// OAuth's `state` parameter: a random value that the provider must repeat in its response.
    pub(super) state: CsrfToken,
    /// A random value that the provider must repeat in the ID token, its signed statement of who
    /// has logged in.
    pub(super) nonce: Nonce,
    /// The random secret of PKCE (RFC 7636). The provider gets its hash, the challenge, when the
    /// login starts. It then accepts the authorization code only together with the secret.
    pub(super) verifier: PkceCodeVerifier,
}

impl PendingLogin {
    pub(super) fn new(issuer: &str, redirect: RedirectUrl) -> Self {
        let expires = SystemTime::now() + VALID_FOR;
        let state = CsrfToken::new_random();
        let nonce = Nonce::new_random();
        // The challenge is computed again from the verifier when it is needed.
        let (_challenge, verifier) = PkceCodeChallenge::new_random_sha256();
        Self { issuer: issuer.to_owned(), expires, redirect, state, nonce, verifier }
    }

    /// Encrypts the login, and encodes it as a text for the browser to keep.
    pub(super) fn seal(&self, key: &TokenKey) -> Secret {
        let json = serde_json::to_vec(self).unwrap_or_default();
        let encrypted = key.encrypt(ENCRYPTION_PURPOSE, &json);
        Secret::of(&encrypted)
    }

    /// Decrypts a sealed login, and checks that it has not expired and is for this issuer.
    pub(super) fn open(
        sealed: &Secret,
        key: &TokenKey,
        issuer: &str,
        now: SystemTime,
    ) -> Result<Self, SsoError> {
        let json = sealed.bytes().and_then(|encrypted| key.decrypt(ENCRYPTION_PURPOSE, &encrypted));
        let login = json.and_then(|json| serde_json::from_slice::<Self>(&json).ok());
        match login {
            Some(login) if now < login.expires && login.issuer == issuer => Ok(login),
            // A login also counts as expired if the operator has changed the provider meanwhile.
            Some(_) => Err(InvalidState.error("this login has expired; start again")),
            None => {
                Err(InvalidState.error("no login is in progress in this browser tab; start again"))
            }
        }
    }

    /// Returns the authorization code in `query`, which is the provider's response. Fails if the
    /// response is not for this login, or if the provider has refused the login.
    pub(super) fn code_in(&self, query: &str) -> Result<AuthorizationCode, SsoError> {
        let parameter = |name: &str| {
            let pair = form_urlencoded::parse(query.as_bytes()).find(|(key, _)| key == name);
            pair.map(|(_, value)| value.into_owned())
        };

        if parameter("state").as_ref() != Some(self.state.secret()) {
            return Err(
                InvalidState.error("the response has the state of another login; start again")
            );
        }

        // A provider that names itself in the response must be the expected one (RFC 9207).
        if parameter("iss").is_some_and(|issuer| issuer != self.issuer) {
            return Err(InvalidToken.error("the response comes from another issuer"));
        }

        if let Some(error) = parameter("error") {
            // Errors such as `login_required` mean that the provider was asked to show no page, but
            // needs the user's input.
            let kind = if error.ends_with("_required") { InteractionRequired } else { Refused };
            let details = parameter("error_description")
                .map(|description| format!(": {description}"))
                .unwrap_or_default();
            return Err(kind.error(format!("the provider refused the login with {error}{details}")));
        }

        parameter("code")
            .map(AuthorizationCode::new)
            .ok_or_else(|| Refused.error("the provider sent no code"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn login_opens_only_in_time_and_with_its_cluster_and_issuer() {
        let redirect = RedirectUrl::new("https://chat.example.org/sso/callback".into()).unwrap();
        let sealed = PendingLogin::new("a", redirect).seal(&TokenKey::new([1; 32]));
        let opens = |key_byte: u8, issuer: &str, minutes_later: u64| {
            let now = SystemTime::now() + Duration::from_mins(minutes_later);
            PendingLogin::open(&sealed, &TokenKey::new([key_byte; 32]), issuer, now).is_ok()
        };
        assert!(opens(1, "a", 14));

        // Too late, with another cluster's key, and for another issuer.
        assert_eq!([opens(1, "a", 16), opens(2, "a", 0), opens(1, "b", 0)], [false; 3]);
    }
}
