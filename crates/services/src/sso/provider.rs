//! Speaks OpenID Connect with the identity provider, such as Keycloak or Microsoft Entra. The
//! *client* is this chat, as it is registered at the provider with an ID and a secret.
//!
//! [`Provider::discover`] fetches the provider's metadata, which lists its endpoints. A login then
//! follows the authorization code flow with PKCE (RFC 7636):
//!
//! 1. The browser opens [`Provider::login_url`], which requests *scopes*: kinds of information
//!    about the user, such as `email`. In a *silent* login, the provider shows no page there.
//! 2. The provider sends the browser back to a *redirect address* of this chat, with a one-time
//!    *code*.
//! 3. [`Provider::authenticate`] *redeems* the code: it exchanges it for an access token and a
//!    signed *ID token*. It returns the user's *claims*, such as their name and groups.
//!
//! [`Provider::check_client`] imitates parts of a login without a user, to test the settings.

use std::borrow::Cow;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use openidconnect::core::{
    CoreAuthPrompt, CoreAuthenticationFlow, CoreClient, CoreClientAuthMethod,
    CoreErrorResponseType, CoreGenderClaim, CoreJweContentEncryptionAlgorithm,
    CoreJwsSigningAlgorithm, CoreProviderMetadata, CoreRequestTokenError, CoreTokenResponse,
};
use openidconnect::{
    AccessToken, AdditionalClaims, AuthType, AuthorizationCode, CsrfToken, EndpointMaybeSet,
    EndpointNotSet, EndpointSet, IdTokenClaims, IdTokenVerifier, JsonWebKeySet, LoginHint,
    OAuth2TokenResponse as _, PkceCodeChallenge, PkceCodeVerifier, RedirectUrl, RequestTokenError,
    Scope, TokenResponse as _,
};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::claims::Claims;
use super::error::ErrorKind::{CodeRejected, InvalidToken, Misconfigured, Unavailable};
use super::error::{SsoError, with_causes};
use super::http::parse_secure_url;
use super::pending_login::PendingLogin;
use super::settings::SsoSettings;
use super::signing_key::SigningKey;

/// The library's client, as it is built from a provider's metadata. The type parameters say which
/// endpoints it knows.
type Client = CoreClient<
    EndpointSet,      // authorization
    EndpointNotSet,   // device authorization
    EndpointNotSet,   // introspection
    EndpointNotSet,   // revocation
    EndpointMaybeSet, // token
    EndpointMaybeSet, // UserInfo
>;

/// An ID token that keeps its non-standard claims, which the library's default type discards.
type IdToken = openidconnect::IdToken<
    OtherClaims,
    CoreGenderClaim,
    CoreJweContentEncryptionAlgorithm,
    CoreJwsSigningAlgorithm,
>;

/// The claims that the standard doesn't define, such as groups.
#[derive(Debug, Serialize, Deserialize)]
struct OtherClaims {
    #[serde(flatten)]
    all: Map<String, Value>,
}

impl AdditionalClaims for OtherClaims {}

/// An identity provider whose metadata has been fetched, with the settings for using it.
pub(super) struct Provider {
    pub(super) settings: Arc<SsoSettings>,
    metadata: CoreProviderMetadata,
    /// Whether logins must leave out the scope `groups`, even if the metadata lists it. Keycloak
    /// lists the scopes of all its clients, and refuses a login with a scope that this client
    /// lacks. [`Self::check_client`] finds this out.
    pub(super) refuses_groups_scope: bool,
}

impl Provider {
    /// Fetches the provider's metadata, and checks that logins could work with it.
    pub(super) async fn discover(settings: Arc<SsoSettings>) -> Result<Self, SsoError> {
        let issuer = &settings.issuer;
        let url = format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/'));
        let metadata: CoreProviderMetadata =
            settings.http.get_json(&url, "check the issuer").await?;

        // The issuer is the URL that identifies the provider. At the URLs that all organizations
        // share, Entra announces an issuer with this literal placeholder.
        let announced = metadata.issuer().as_str();
        if announced.contains("{tenantid}") {
            return Err(Misconfigured.error(
                "this issuer stands for many Entra tenants; replace `common` or `organizations` \
                 with your tenant ID",
            ));
        }

        if announced != issuer {
            return Err(Misconfigured.error(format!(
                "the provider's issuer is {announced:?}, not {issuer:?}; they must match exactly"
            )));
        }

        // The login page must have a secure URL, and there must be signing keys. Both are only
        // checked here, so the results are not kept.
        parse_secure_url(metadata.authorization_endpoint().as_str())?;
        let provider = Self { settings, metadata, refuses_groups_scope: false };
        provider.fetch_signing_keys().await?;
        Ok(provider)
    }

    /// Fetches the public keys with which ID tokens are verified. Every login fetches them again,
    /// so that a rotation of the keys takes effect at once.
    async fn fetch_signing_keys(&self) -> Result<JsonWebKeySet<SigningKey>, SsoError> {
        let advice = "choose a signing key at the provider";
        let keys: JsonWebKeySet<SigningKey> =
            self.settings.http.get_json(self.metadata.jwks_uri().as_str(), advice).await?;
        if keys.keys().is_empty() {
            return Err(Misconfigured.error(format!("the provider publishes no keys; {advice}")));
        }
        Ok(keys)
    }

    fn client(&self) -> Client {
        let SsoSettings { client_id, client_secret, .. } = &*self.settings;
        CoreClient::from_provider_metadata(
            self.metadata.clone(),
            client_id.clone(),
            client_secret.clone(),
        )
    }

    /// Returns the scopes that a login requests, except `openid`, which the library adds.
    pub(super) fn scopes(&self) -> Vec<String> {
        let mut scopes = self.settings.extra_scopes.clone();

        // Some providers refuse a scope that they don't list. Without a list, the standard scopes
        // are assumed to work.
        for scope in ["profile", "email"] {
            if self.lists_scope(scope).unwrap_or(true) {
                scopes.push(scope.to_owned());
            }
        }

        // Some providers only send a user's groups with this scope. It is not standard, so it is
        // requested only if it is listed.
        let requests_groups = self.settings.admission.uses_groups()
            && self.lists_scope("groups") == Some(true)
            && !self.refuses_groups_scope;
        if requests_groups {
            scopes.push("groups".to_owned());
        }

        scopes.sort();
        scopes.dedup();
        scopes
    }

    /// Whether the provider lists a scope as supported, or `None` if it publishes no list.
    fn lists_scope(&self, scope: &str) -> Option<bool> {
        let listed = self.metadata.scopes_supported()?;
        Some(listed.iter().any(|supported| supported.as_str() == scope))
    }

    /// Builds the URL at the provider that the browser opens to log in. `hint` is a user name for
    /// the provider to suggest. A silent login returns to this chat at once, with an error if the
    /// provider needs the user's input.
    pub(super) fn login_url(
        &self,
        login: &PendingLogin,
        is_silent: bool,
        hint: Option<String>,
    ) -> String {
        let state = login.state.clone();
        let nonce = login.nonce.clone();
        let client = self.client();
        let mut request = client
            .authorize_url(CoreAuthenticationFlow::AuthorizationCode, || state, || nonce)
            .set_redirect_uri(Cow::Borrowed(&login.redirect))
            .set_pkce_challenge(PkceCodeChallenge::from_code_verifier_sha256(&login.verifier))
            .add_scopes(self.scopes().into_iter().map(Scope::new));

        if is_silent {
            // This is the parameter `prompt=none`.
            request = request.add_prompt(CoreAuthPrompt::None);
        }
        if let Some(hint) = hint.filter(|hint| !hint.is_empty()) {
            request = request.set_login_hint(LoginHint::new(hint));
        }

        let (url, _state, _nonce) = request.url();
        url.into()
    }

    /// Returns the *auth methods*, the ways of sending the client secret, in the order in which to
    /// try them. The secret goes in a header (HTTP Basic) or in the body of the `POST`. A provider
    /// that supports both may still allow this client only one. The result is never empty.
    fn auth_methods(&self) -> Vec<AuthType> {
        // A provider without a list is assumed to support both methods.
        let listed = self.metadata.token_endpoint_auth_methods_supported();
        let supports = |method| listed.is_none_or(|methods| methods.contains(&method));
        if !supports(CoreClientAuthMethod::ClientSecretBasic) {
            vec![AuthType::RequestBody]
        } else if supports(CoreClientAuthMethod::ClientSecretPost) {
            vec![AuthType::BasicAuth, AuthType::RequestBody]
        } else {
            vec![AuthType::BasicAuth]
        }
    }

    /// Exchanges a code for tokens. If the provider rejects the client, this tries the next auth
    /// method.
    async fn redeem(
        &self,
        login: &PendingLogin,
        code: &AuthorizationCode,
    ) -> Result<CoreTokenResponse, SsoError> {
        let mut first_rejection = None;
        for method in self.auth_methods() {
            match self.redeem_with(method, login, code.clone()).await {
                Ok(tokens) => return Ok(tokens),
                Err(error) if error.kind == Misconfigured => {
                    first_rejection.get_or_insert(error);
                }
                // A rejected attempt may have used up the code. So if there was one, its error is
                // the real cause of this failure.
                Err(error) => return Err(first_rejection.unwrap_or(error)),
            }
        }

        let no_method = || Misconfigured.error("the provider takes no client secret");
        Err(first_rejection.unwrap_or_else(no_method))
    }

    /// Makes one attempt to exchange a code for tokens. The error has the kind `Misconfigured` if
    /// the provider rejects the client, and `CodeRejected` if it only rejects the code.
    async fn redeem_with(
        &self,
        method: AuthType,
        login: &PendingLogin,
        code: AuthorizationCode,
    ) -> Result<CoreTokenResponse, SsoError> {
        let client = self.client().set_auth_type(method);
        let request = client
            .exchange_code(code)
            .map_err(|_| Misconfigured.error("the provider has no token endpoint"))?
            .set_redirect_uri(Cow::Borrowed(&login.redirect))
            .set_pkce_verifier(PkceCodeVerifier::new(login.verifier.secret().clone()));
        request.request_async(&self.settings.http).await.map_err(classify_token_error)
    }

    /// Checks that the provider accepts the client and its scopes. This may set
    /// `refuses_groups_scope`.
    ///
    /// The check redeems a made-up code. A working provider that knows the client objects only to
    /// that code. Some providers also reject the client for a redirect address that isn't
    /// registered, so each of `redirects` is tried, with each auth method, until one is accepted.
    pub(super) async fn check_client(
        &mut self,
        redirects: Vec<RedirectUrl>,
    ) -> Result<(), SsoError> {
        // This first error is only returned if `redirects` is empty.
        let mut last_error =
            Misconfigured.error("no server has a web address; set up the web app first");
        for redirect in redirects {
            let login = PendingLogin::new(&self.settings.issuer, redirect);
            for method in self.auth_methods() {
                // `CsrfToken` only serves as a source of random text here.
                let made_up_code = AuthorizationCode::new(CsrfToken::new_random().into_secret());
                match self.redeem_with(method, &login, made_up_code).await {
                    // The client is rejected, but another method or address may work.
                    Err(error) if error.kind == Misconfigured => last_error = error,
                    // The provider is unreachable or failing.
                    Err(error) if error.kind != CodeRejected => return Err(error),
                    // The client is accepted, since at most the code is rejected.
                    _ => return self.check_scopes(&login).await,
                }
            }
        }
        Err(last_error)
    }

    /// Checks that the client may request its scopes. At the first refusal, this sets
    /// `refuses_groups_scope` and tries again. A second refusal is an error.
    async fn check_scopes(&mut self, login: &PendingLogin) -> Result<(), SsoError> {
        while self.are_scopes_refused(login).await {
            if self.refuses_groups_scope {
                return Err(Misconfigured.error(format!(
                    "the provider refuses the scopes `openid {}`; allow them for this client, or \
                     change `sso.scopes`",
                    self.scopes().join(" ")
                )));
            }
            self.refuses_groups_scope = true;
        }
        Ok(())
    }

    /// Starts a silent login, and returns whether the provider redirects back with the error
    /// `invalid_scope`. Any other outcome gives `false`, even a failed request.
    async fn are_scopes_refused(&self, login: &PendingLogin) -> bool {
        let is_silent = true;
        let hint = None;
        let login_url = self.login_url(login, is_silent, hint);
        let Some(return_url) = self.settings.http.get_redirect_target(&login_url).await else {
            return false;
        };
        return_url.query_pairs().any(|(key, value)| key == "error" && value == "invalid_scope")
    }

    /// Redeems the code of a login, and returns the verified claims about the user. The provider's
    /// tokens are not kept.
    pub(super) async fn authenticate(
        &self,
        login: &PendingLogin,
        code: AuthorizationCode,
    ) -> Result<Claims, SsoError> {
        let tokens = self.redeem(login, &code).await?;
        let token_claims = self.verify_id_token(&tokens, login).await?;
        let user_info =
            self.fetch_user_info(tokens.access_token(), token_claims.subject()).await.map_err(
                |error| error.kind.error(format!("the UserInfo request failed: {error}")),
            )?;

        let mut sources = vec![json!(token_claims)];
        sources.extend(user_info);
        Ok(Claims { sources })
    }

    /// Returns the claims of the ID token in `tokens`, after checking that the provider has signed
    /// the token, that it has not expired, and that it is for this client and this login.
    async fn verify_id_token(
        &self,
        tokens: &CoreTokenResponse,
        login: &PendingLogin,
    ) -> Result<IdTokenClaims<OtherClaims, CoreGenderClaim>, SsoError> {
        let invalid =
            |reason: &str| InvalidToken.error(format!("the ID token is not valid: {reason}"));

        // The library has parsed the token without its non-standard claims, so parse it again.
        let standard_token =
            tokens.id_token().ok_or_else(|| invalid("it is missing; allow the scope openid"))?;
        let token = standard_token
            .to_string()
            .parse::<IdToken>()
            .map_err(|error| invalid(&error.to_string()))?;

        let keys = self.fetch_signing_keys().await?;
        let client_id = &self.settings.client_id;
        // A "public client" verifier has no client secret, so it accepts only signatures by the
        // published keys, whatever the algorithm.
        let verifier = IdTokenVerifier::new_public_client(
            client_id.clone(),
            self.metadata.issuer().clone(),
            keys,
        )
        .allow_any_alg()
        // The token may be for other clients too. That case is checked below.
        .set_other_audience_verifier_fn(|_| true);
        let claims = token
            .into_claims(&verifier, &login.nonce)
            .map_err(|error| invalid(&with_causes(&error)))?;

        // The audiences are the clients that may use the token, and the authorized party is the one
        // to which it was issued. Only a token with a single audience may leave that party out.
        let is_for_this_client = match claims.authorized_party() {
            Some(party) => party == client_id,
            None => claims.audiences().len() <= 1,
        };
        if !is_for_this_client {
            return Err(invalid("this client is in its audience, but is not its authorized party"));
        }

        // The subject is the provider's ID of the user.
        if claims.subject().is_empty() {
            return Err(invalid("its subject is empty"));
        }

        Ok(claims)
    }

    /// Fetches further claims about the user from the provider's UserInfo endpoint, as a JSON
    /// object. Returns `None` if the provider has no such endpoint. The claims must be about
    /// `subject`, the user whom the ID token names.
    async fn fetch_user_info(
        &self,
        token: &AccessToken,
        subject: &str,
    ) -> Result<Option<Value>, SsoError> {
        let Some(url) = self.metadata.userinfo_endpoint() else { return Ok(None) };
        let body = self.settings.http.get_with_token(url, token).await?;

        // The body is plain JSON, or a signed JSON Web Token. A signature is not verified, because
        // the response comes straight from the provider, over TLS.
        let parsed: Option<Value> =
            serde_json::from_slice(&body).ok().or_else(|| unverified_jwt_payload(&body));
        let mut info = parsed.ok_or_else(|| {
            InvalidToken.error("its response is not JSON; turn off its encryption at the provider")
        })?;
        if info["sub"] != subject {
            return Err(InvalidToken.error("Invalid subject: it differs from the ID token's"));
        }

        // Some providers send this boolean as a string.
        if info["email_verified"] == "true" {
            info["email_verified"] = true.into();
        }
        Ok(Some(info))
    }
}

/// Decodes the payload of a signed JSON Web Token, without checking the signature. Returns `None`
/// if the bytes are not such a token.
fn unverified_jwt_payload(jwt: &[u8]) -> Option<Value> {
    let parts: Vec<&[u8]> = jwt.split(|byte| *byte == b'.').collect();
    let [_header, payload, _signature] = parts[..] else { return None };
    let json = URL_SAFE_NO_PAD.decode(payload).ok()?;
    serde_json::from_slice(&json).ok()
}

/// Converts the library's error for a failed attempt to redeem a code. The kind of the result says
/// what is at fault: the settings, the provider or the code.
fn classify_token_error(error: CoreRequestTokenError<SsoError>) -> SsoError {
    use CoreErrorResponseType::{InvalidClient, UnauthorizedClient};
    match error {
        // This error comes from our own HTTP client, which has already classified it.
        RequestTokenError::Request(error) => error,
        RequestTokenError::ServerResponse(response) => match response.error() {
            InvalidClient | UnauthorizedClient => Misconfigured.error(format!(
                "the provider rejects this client; check the client ID, the secret and the \
                 redirect addresses ({response})"
            )),
            other if matches!(other.as_ref(), "server_error" | "temporarily_unavailable") => {
                Unavailable.error(format!("the provider is failing ({response})"))
            }
            _ => CodeRejected.error(format!(
                "this login was already used or has expired; start again ({response})"
            )),
        },
        RequestTokenError::Parse(_, body) if has_encrypted_id_token(&body) => Misconfigured.error(
            "the ID token is encrypted; remove this client's encryption key at the provider",
        ),
        other => Unavailable
            .error(format!("the token endpoint's response is not valid: {}", with_causes(&other))),
    }
}

/// Whether the body of the token endpoint's response contains an encrypted ID token. Such a token
/// has five parts (RFC 7516), while one that is only signed has three.
fn has_encrypted_id_token(body: &[u8]) -> bool {
    let response: Value = serde_json::from_slice(body).unwrap_or_default();
    response["id_token"].as_str().is_some_and(|token| token.split('.').count() == 5)
}
