//! The OpenID Connect exchanges with the identity provider: discovering its endpoints, and the
//! authorization code flow with PKCE.
//!
//! A login starts at [`Provider::login_url`]. The provider sends the browser back with a code,
//! which [`Provider::authenticate`] redeems for the user's claims. "The client" is this chat, as it
//! is registered at the provider.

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
    EndpointNotSet, EndpointSet, IdTokenVerifier, JsonWebKeySet, LoginHint,
    OAuth2TokenResponse as _, PkceCodeChallenge, PkceCodeVerifier, RedirectUrl, RequestTokenError,
    Scope, TokenResponse as _,
};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::claims::Claims;
use super::error::ErrorKind::{CodeRejected, InvalidToken, Misconfigured, Unavailable};
use super::error::{SsoError, with_causes};
use super::http::secure_url;
use super::pending_login::PendingLogin;
use super::settings::SsoSettings;
use super::signing_key::SigningKey;

type Client = CoreClient<
    EndpointSet,
    EndpointNotSet,
    EndpointNotSet,
    EndpointNotSet,
    EndpointMaybeSet,
    EndpointMaybeSet,
>;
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

/// A provider that has responded to discovery.
pub(super) struct Provider {
    pub(super) settings: Arc<SsoSettings>,
    metadata: CoreProviderMetadata,
    /// Keycloak lists the scopes of all its clients, and refuses a login with one that this client
    /// lacks.
    pub(super) refuses_groups_scope: bool,
}

impl Provider {
    /// Fetches the provider's metadata, and checks that logins could work with it.
    pub(super) async fn discover(settings: Arc<SsoSettings>) -> Result<Self, SsoError> {
        let issuer = &settings.issuer;
        let url = format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/'));
        let metadata: CoreProviderMetadata = settings.http.get(&url, "check the issuer").await?;
        let announced = metadata.issuer().as_str();
        if announced.contains("{tenantid}") {
            return Err(Misconfigured.error(
                "this issuer stands for many Entra tenants; replace `common` or `organizations` with your tenant ID",
            ));
        }

        if announced != issuer {
            return Err(Misconfigured.error(format!(
                "the provider's issuer is {announced:?}, not {issuer:?}; they must match exactly"
            )));
        }

        secure_url(metadata.authorization_endpoint().as_str())?;
        let provider = Self { settings, metadata, refuses_groups_scope: false };
        provider.signing_keys().await?;
        Ok(provider)
    }

    /// Fetches the keys that sign ID tokens. Each login does so, so that a rotation of the keys
    /// takes effect at once.
    async fn signing_keys(&self) -> Result<JsonWebKeySet<SigningKey>, SsoError> {
        let advice = "choose a signing key at the provider";
        let keys: JsonWebKeySet<SigningKey> =
            self.settings.http.get(self.metadata.jwks_uri().as_str(), advice).await?;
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

    /// The scopes besides `openid`. Some providers need `groups`, and others refuse a scope that
    /// they don't list.
    pub(super) fn scopes(&self) -> Vec<String> {
        let mut scopes = self.settings.extra_scopes.clone();
        for scope in ["profile", "email"] {
            if self.lists_scope(scope) != Some(false) {
                scopes.push(scope.to_owned());
            }
        }

        let needs_groups = self.settings.admission.uses_groups()
            && self.lists_scope("groups") == Some(true)
            && !self.refuses_groups_scope;
        if needs_groups {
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

    /// Where the user logs in. A silent login comes straight back, with an error if it needs the
    /// user.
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
            request = request.add_prompt(CoreAuthPrompt::None);
        }
        if let Some(hint) = hint.filter(|hint| !hint.is_empty()) {
            request = request.set_login_hint(LoginHint::new(hint));
        }
        request.url().0.into()
    }

    /// The ways of sending the client secret, in the order in which to try them. A client may be
    /// limited to one of those that the provider lists.
    fn auth_methods(&self) -> Vec<AuthType> {
        let listed = self.metadata.token_endpoint_auth_methods_supported();
        let lists = |method| listed.is_none_or(|all| all.contains(&method));
        if !lists(CoreClientAuthMethod::ClientSecretBasic) {
            vec![AuthType::RequestBody]
        } else if lists(CoreClientAuthMethod::ClientSecretPost) {
            vec![AuthType::BasicAuth, AuthType::RequestBody]
        } else {
            vec![AuthType::BasicAuth]
        }
    }

    /// Exchanges a code for tokens. If the provider rejects the client, the next way of sending the
    /// secret is tried.
    async fn redeem(
        &self,
        login: &PendingLogin,
        code: &AuthorizationCode,
    ) -> Result<CoreTokenResponse, SsoError> {
        let mut rejection = None;
        for method in self.auth_methods() {
            match self.redeem_with(method, login, code.clone()).await {
                Ok(tokens) => return Ok(tokens),
                Err(error) if error.kind == Misconfigured => _ = rejection.get_or_insert(error),
                // An earlier rejection is the real cause, since it may have used up the code.
                Err(error) => return Err(rejection.unwrap_or(error)),
            }
        }
        Err(rejection.unwrap_or_else(|| Misconfigured.error("the provider takes no client secret")))
    }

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
        request.request_async(&self.settings.http).await.map_err(token_error)
    }

    /// Checks the client's settings by redeeming a made-up code. A working provider that knows the
    /// client objects only to the code. Some also reject the client for an address that isn't
    /// registered, so each address is tried.
    pub(super) async fn check_client(
        &mut self,
        redirects: Vec<RedirectUrl>,
    ) -> Result<(), SsoError> {
        let mut failure =
            Misconfigured.error("no server has a web address; set up the web app first");
        for redirect in redirects {
            let login = PendingLogin::new(&self.settings.issuer, redirect);
            for method in self.auth_methods() {
                let code = AuthorizationCode::new(CsrfToken::new_random().into_secret());
                match self.redeem_with(method, &login, code).await {
                    Err(error) if error.kind == Misconfigured => failure = error,
                    Err(error) if error.kind != CodeRejected => return Err(error),
                    _ => return self.check_scopes(&login).await,
                }
            }
        }
        Err(failure)
    }

    /// Starts a silent login, to learn whether the client may use its scopes. If it may not, this
    /// tries once more without the `groups` scope.
    async fn check_scopes(&mut self, login: &PendingLogin) -> Result<(), SsoError> {
        loop {
            let is_silent = true;
            let login_url = self.login_url(login, is_silent, None);
            let back = self.settings.http.redirect_of(&login_url).await;
            let is_refusal = |(key, value): (Cow<'_, str>, Cow<'_, str>)| {
                key == "error" && value == "invalid_scope"
            };
            if !back.is_some_and(|url| url.query_pairs().any(is_refusal)) {
                return Ok(());
            }

            if self.refuses_groups_scope {
                return Err(Misconfigured.error(format!(
                    "the provider refuses the scopes `openid {}`; allow them for this client, or change `sso.scopes`",
                    self.scopes().join(" ")
                )));
            }
            self.refuses_groups_scope = true;
        }
    }

    /// Redeems a code, and verifies who logged in. The provider's tokens are then dropped.
    pub(super) async fn authenticate(
        &self,
        login: &PendingLogin,
        code: AuthorizationCode,
    ) -> Result<Claims, SsoError> {
        let invalid =
            |reason: &str| InvalidToken.error(format!("the ID token is not valid: {reason}"));
        let tokens = self.redeem(login, &code).await?;
        let token =
            tokens.id_token().ok_or_else(|| invalid("it is missing; allow the scope openid"))?;
        let token =
            token.to_string().parse::<IdToken>().map_err(|error| invalid(&error.to_string()))?;

        let keys = self.signing_keys().await?;
        let client_id = &self.settings.client_id;
        // A verifier without the client secret accepts only signatures by the published keys.
        let verifier = IdTokenVerifier::new_public_client(
            client_id.clone(),
            self.metadata.issuer().clone(),
            keys,
        )
        .allow_any_alg()
        .set_other_audience_verifier_fn(|_| true);
        let claims = token
            .into_claims(&verifier, &login.nonce)
            .map_err(|error| invalid(&with_causes(&error)))?;

        // A token for several audiences must name this client as the party that it was issued to.
        let is_for_this_client = match claims.authorized_party() {
            Some(party) => party == client_id,
            None => claims.audiences().len() <= 1,
        };
        if !is_for_this_client {
            return Err(invalid("this client is in its audience, but is not its authorized party"));
        }
        if claims.subject().is_empty() {
            return Err(invalid("its subject is empty"));
        }

        let info = self
            .user_info(tokens.access_token(), claims.subject())
            .await
            .map_err(|error| error.kind.error(format!("the UserInfo request failed: {error}")))?;
        Ok(Claims([json!(claims)].into_iter().chain(info).collect()))
    }

    /// Fetches further claims from the UserInfo endpoint, if the provider has one. A signature on
    /// the response is not verified, because the response comes straight from the provider, over
    /// TLS.
    async fn user_info(
        &self,
        token: &AccessToken,
        subject: &str,
    ) -> Result<Option<Value>, SsoError> {
        let Some(url) = self.metadata.userinfo_endpoint() else { return Ok(None) };
        let body = self.settings.http.get_as_bearer(url, token).await?;
        let info: Option<Value> = serde_json::from_slice(&body).ok().or_else(|| jwt_payload(&body));
        let mut info = info.ok_or_else(|| {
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

/// The payload of a signed JWT, whose signature is not checked.
fn jwt_payload(jwt: &[u8]) -> Option<Value> {
    let parts: Vec<&[u8]> = jwt.split(|byte| *byte == b'.').collect();
    let [_header, payload, _signature] = parts[..] else { return None };
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(payload).ok()?).ok()
}

/// Classifies a failed request to the token endpoint.
fn token_error(error: CoreRequestTokenError<SsoError>) -> SsoError {
    use CoreErrorResponseType::{InvalidClient, UnauthorizedClient};
    match error {
        RequestTokenError::Request(error) => error,
        RequestTokenError::ServerResponse(response) => match response.error() {
            InvalidClient | UnauthorizedClient => Misconfigured.error(format!(
                "the provider rejects this client; check the client ID, the secret and the redirect addresses ({response})"
            )),
            other if matches!(other.as_ref(), "server_error" | "temporarily_unavailable") => {
                Unavailable.error(format!("the provider is failing ({response})"))
            }
            _ => CodeRejected.error(format!("this login was already used or has expired; start again ({response})")),
        },
        RequestTokenError::Parse(_, body) if has_encrypted_token(&body) => Misconfigured
            .error("the ID token is encrypted; remove this client's encryption key at the provider"),
        other => Unavailable.error(format!("the token endpoint's response is not valid: {}", with_causes(&other))),
    }
}

/// An encrypted token has five parts (RFC 7516).
fn has_encrypted_token(response: &[u8]) -> bool {
    let response: Value = serde_json::from_slice(response).unwrap_or_default();
    response["id_token"].as_str().is_some_and(|token| token.split('.').count() == 5)
}
