//! Reads and validates the `sso.*` cluster settings, which configure single sign-on.
//!
//! The operator sets them with `chatty-server sso setup`, and the cluster stores each as text. They
//! name the OpenID Connect provider, identify this chat as a *client* of that provider, and say who
//! is *admitted*, that is, allowed to log in. Nothing here contacts the provider.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use chatty_core::node::setting_table::{
    SSO_ADMIN_GROUP, SSO_CA, SSO_CLIENT_ID, SSO_CLIENT_SECRET, SSO_DOMAINS, SSO_EVERYONE,
    SSO_GROUPS, SSO_GROUPS_CLAIM, SSO_ISSUER, SSO_SCOPES, Setting, SettingValues,
};
use chatty_core::token::TokenKey;
use openidconnect::{ClientId, ClientSecret};
use rustls::pki_types::CertificateDer;

use super::admission::Admission;
use super::error::ErrorKind::Misconfigured;
use super::error::SsoError;
use super::http::{HttpClient, parse_secure_url};
use crate::system::http_client::Tls;

const GOOGLE_ISSUER: &str = "https://accounts.google.com";

/// Validated settings, with everything that a login needs.
pub(super) struct SsoSettings {
    /// The URL that identifies the provider.
    pub(super) issuer: String,
    pub(super) client_id: ClientId,
    /// The decrypted secret with which this chat authenticates itself to the provider, if one is
    /// set.
    pub(super) client_secret: Option<ClientSecret>,
    /// The scopes (kinds of information about the user) that logins request besides the usual ones.
    pub(super) extra_scopes: Vec<String>,
    /// The rules for who may log in.
    pub(super) admission: Admission,
    /// Sends the requests to the provider. It also trusts the root certificates in `sso.ca`.
    pub(super) http: HttpClient,
}

impl SsoSettings {
    /// Reads the settings from the cluster's stored `values`. `key` is the cluster's token key,
    /// which decrypts the client secret. Fails if single sign-on is off or a setting is invalid.
    pub(super) fn read(values: &SettingValues, key: &TokenKey) -> Result<Self, SsoError> {
        let (Some(issuer), Some(client_id)) = (values.get(SSO_ISSUER), values.get(SSO_CLIENT_ID))
        else {
            return Err(setup_error("single sign-on is not set up", "--issuer and --client-id"));
        };

        // The URL is only checked. The issuer is kept as text, because it must match exactly.
        parse_secure_url(issuer)?;
        let admission = read_admission(values, issuer)?;
        let client_secret = read_client_secret(values, key)?;

        let extra_roots = read_list(values, SSO_CA)
            .into_iter()
            .filter_map(|base64_certificate| STANDARD.decode(base64_certificate).ok())
            .map(CertificateDer::from)
            .collect();
        Ok(Self {
            issuer: issuer.to_owned(),
            client_id: ClientId::new(client_id.to_owned()),
            client_secret,
            extra_scopes: read_list(values, SSO_SCOPES),
            admission,
            http: HttpClient { tls: Tls::with_extra_roots(extra_roots) },
        })
    }
}

/// Reads the rules for who may log in. Fails if they admit nobody, or can't work with this issuer.
fn read_admission(values: &SettingValues, issuer: &str) -> Result<Admission, SsoError> {
    let admission = Admission {
        admits_everyone: values.switch(SSO_EVERYONE) == Some(true),
        groups: read_list(values, SSO_GROUPS),
        domains: read_list(values, SSO_DOMAINS),
        admin_group: values.get(SSO_ADMIN_GROUP).map(str::to_owned),
        groups_claim: values.get_or_default(SSO_GROUPS_CLAIM).to_owned(),
        is_google: issuer == GOOGLE_ISSUER,
    };

    if !admission.admits_everyone && admission.groups.is_empty() && admission.domains.is_empty() {
        return Err(setup_error("nobody is admitted", "--group, --domain or --everyone"));
    }
    if admission.is_google && admission.uses_groups() {
        return Err(setup_error("Google sends no groups", "--domain, and without groups"));
    }
    Ok(admission)
}

/// Decrypts the stored client secret. Returns `None` if no secret is set.
fn read_client_secret(
    values: &SettingValues,
    key: &TokenKey,
) -> Result<Option<ClientSecret>, SsoError> {
    let Some(encrypted) = values.get(SSO_CLIENT_SECRET) else { return Ok(None) };
    let Some(secret) = SSO_CLIENT_SECRET.decrypt(key, encrypted) else {
        let problem = "the client secret was encrypted with the cluster's previous keys";
        return Err(setup_error(problem, "--secret-file"));
    };
    Ok(Some(ClientSecret::new(secret.reveal().into())))
}

/// Reads a setting whose items are separated by commas. A comma after a backslash is part of its
/// item, so `a, b\,c` has the two items `a` and `b,c`.
fn read_list(values: &SettingValues, setting: Setting) -> Vec<String> {
    // This character stands in for each escaped comma while the text is split.
    const PLACEHOLDER: &str = "\0";

    let text = values.get_or_default(setting).replace("\\,", PLACEHOLDER);
    let items = text.split(',').map(str::trim).filter(|item| !item.is_empty());
    items.map(|item| item.replace(PLACEHOLDER, ",")).collect()
}

/// Creates an error that tells the operator which command-line `options` fix the `problem`.
fn setup_error(problem: &str, options: &str) -> SsoError {
    Misconfigured.error(format!("{problem}; run `chatty-server sso setup` with {options}"))
}

#[cfg(test)]
mod tests {
    use chatty_core::types::secret::Secret;
    use serde_json::json;

    use super::*;
    use crate::sso::claims::Claims;

    /// Reads settings that admit the domain `example.org`, with a token key that consists of
    /// `key_byte`. The client secret was encrypted with the key for the byte 1.
    fn read(issuer: &str, key_byte: u8) -> Result<SsoSettings, SsoError> {
        let secret = SSO_CLIENT_SECRET.encrypt(&TokenKey::new([1; 32]), &Secret::new("hunter2"));
        let mut values = SettingValues::default();
        values.set(SSO_ISSUER, Some(issuer.into()));
        values.set(SSO_CLIENT_ID, Some("chatty".into()));
        values.set(SSO_CLIENT_SECRET, Some(secret));
        values.set(SSO_DOMAINS, Some("example.org".into()));
        SsoSettings::read(&values, &TokenKey::new([key_byte; 32]))
    }

    #[test]
    fn new_cluster_keys_need_the_secret_again() {
        assert_eq!(read(GOOGLE_ISSUER, 1).unwrap().client_secret.unwrap().secret(), "hunter2");
        assert!(read(GOOGLE_ISSUER, 2).err().unwrap().message.ends_with("--secret-file"));
    }

    #[test]
    fn only_a_local_provider_can_use_plain_http() {
        let issuers =
            ["http://localhost:9000", "http://id.example.org", "id.example.org", "javascript:1"];
        assert_eq!(issuers.map(|issuer| read(issuer, 1).is_ok()), [true, false, false, false]);
    }

    #[test]
    fn google_account_must_belong_to_the_workspace() {
        let admission = read(GOOGLE_ISSUER, 1).unwrap().admission;

        // Google's claim `hd` names the domain of the Google Workspace that manages the account.
        let is_admitted = |hd: Option<&str>| {
            let token = json!({"email": "ann@example.org", "email_verified": true, "hd": hd});
            admission.check(&Claims { sources: vec![token] }).is_ok()
        };
        assert_eq!(
            [Some("example.org"), Some("example.com"), None].map(is_admitted),
            [true, false, false]
        );
    }
}
