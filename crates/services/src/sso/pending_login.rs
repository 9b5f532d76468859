//! The state of a login while the user is at the identity provider. The browser tab holds that
//! state, encrypted, so that any server can finish the login.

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
const PURPOSE: &str = "chatty 1 pending provider logins";

#[derive(Serialize, Deserialize)]
pub(super) struct PendingLogin {
    issuer: String,
    expires: SystemTime,
    pub(super) redirect: RedirectUrl,
    pub(super) state: CsrfToken,
    pub(super) nonce: Nonce,
    pub(super) verifier: PkceCodeVerifier,
}

impl PendingLogin {
    pub(super) fn new(issuer: &str, redirect: RedirectUrl) -> Self {
        Self {
            issuer: issuer.to_owned(),
            expires: SystemTime::now() + VALID_FOR,
            redirect,
            state: CsrfToken::new_random(),
            nonce: Nonce::new_random(),
            verifier: PkceCodeChallenge::new_random_sha256().1,
        }
    }

    /// Encrypts the login for the browser to keep.
    pub(super) fn seal(&self, key: &TokenKey) -> Secret {
        Secret::of(&key.encrypt(PURPOSE, &serde_json::to_vec(self).unwrap_or_default()))
    }

    /// Decrypts a sealed login, and checks that it has not expired and is for this issuer.
    pub(super) fn open(
        sealed: &Secret,
        key: &TokenKey,
        issuer: &str,
        now: SystemTime,
    ) -> Result<Self, SsoError> {
        let bytes = sealed.bytes().and_then(|encrypted| key.decrypt(PURPOSE, &encrypted));
        match bytes.and_then(|json| serde_json::from_slice::<Self>(&json).ok()) {
            Some(login) if now < login.expires && login.issuer == issuer => Ok(login),
            Some(_) => Err(InvalidState.error("this login has expired; start again")),
            None => {
                Err(InvalidState.error("no login is in progress in this browser tab; start again"))
            }
        }
    }

    /// Takes the code from the query with which the provider sent the browser back.
    pub(super) fn code_in(&self, query: &str) -> Result<AuthorizationCode, SsoError> {
        let field = |name: &str| {
            let found = form_urlencoded::parse(query.as_bytes()).find(|(key, _)| key == name);
            found.map(|(_, value)| value.into_owned())
        };
        if field("state").as_ref() != Some(self.state.secret()) {
            return Err(
                InvalidState.error("the response has the state of another login; start again")
            );
        }

        // A provider that names itself in the response must be the expected one (RFC 9207).
        if field("iss").is_some_and(|issuer| issuer != self.issuer) {
            return Err(InvalidToken.error("the response comes from another issuer"));
        }

        if let Some(error) = field("error") {
            // Errors such as `login_required` mean that a silent login needs the user after all.
            let kind = if error.ends_with("_required") { InteractionRequired } else { Refused };
            let details = field("error_description")
                .map(|description| format!(": {description}"))
                .unwrap_or_default();
            return Err(kind.error(format!("the provider refused the login with {error}{details}")));
        }

        field("code")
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
        let opens = |key: u8, issuer: &str, minutes: u64| {
            let now = SystemTime::now() + Duration::from_mins(minutes);
            PendingLogin::open(&sealed, &TokenKey::new([key; 32]), issuer, now).is_ok()
        };
        assert!(opens(1, "a", 14));
        assert_eq!([opens(1, "a", 16), opens(2, "a", 0), opens(1, "b", 0)], [false; 3]);
    }
}
