//! Reads and validates the `sso.*` cluster settings, which configure single sign-on.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use chatty_core::node::setting_table::{
    SSO_ADMIN_GROUP, SSO_CA, SSO_CLIENT_ID, SSO_CLIENT_SECRET, SSO_DOMAINS, SSO_EVERYONE,
    SSO_GROUPS, SSO_GROUPS_CLAIM, SSO_ISSUER, SSO_SCOPES, Setting, SettingValues,
};
use chatty_core::token::TokenKey;
use openidconnect::{ClientId, ClientSecret};

use super::admission::Admission;
use super::error::ErrorKind::Misconfigured;
use super::error::SsoError;
use super::http::{HttpClient, secure_url};
use crate::system::http_client::Tls;

const GOOGLE: &str = "https://accounts.google.com";

/// Validated settings, with everything that a login needs.
pub(super) struct SsoSettings {
    pub(super) issuer: String,
    pub(super) client_id: ClientId,
    pub(super) client_secret: Option<ClientSecret>,
    pub(super) extra_scopes: Vec<String>,
    pub(super) admission: Admission,
    pub(super) http: HttpClient,
}

/// Splits at commas, except those after a backslash, which are part of an item.
fn split_list(text: &str) -> Vec<String> {
    const INNER_COMMA: &str = "\0";
    let text = text.replace("\\,", INNER_COMMA);
    let items = text.split(',').map(str::trim).filter(|item| !item.is_empty());
    items.map(|item| item.replace(INNER_COMMA, ",")).collect()
}

impl SsoSettings {
    pub(super) fn read(values: &SettingValues, key: &TokenKey) -> Result<Self, SsoError> {
        let incomplete = |problem: &str, options: &str| {
            Misconfigured.error(format!("{problem}; run `chatty-server sso setup` with {options}"))
        };
        let list = |setting: Setting| split_list(values.get_or_default(setting));
        let (Some(issuer), Some(client_id)) = (values.get(SSO_ISSUER), values.get(SSO_CLIENT_ID))
        else {
            return Err(incomplete("single sign-on is not set up", "--issuer and --client-id"));
        };

        secure_url(issuer)?;
        // A secret that can't be decrypted is reported last, after the checks of the admission.
        let client_secret = values.get(SSO_CLIENT_SECRET).map(|stored| {
            SSO_CLIENT_SECRET.decrypt(key, stored).ok_or_else(|| {
                incomplete(
                    "the client secret was encrypted with the cluster's previous keys",
                    "--secret-file",
                )
            })
        });

        let admission = Admission {
            is_open: values.switch(SSO_EVERYONE) == Some(true),
            groups: list(SSO_GROUPS),
            domains: list(SSO_DOMAINS),
            admin_group: values.get(SSO_ADMIN_GROUP).map(str::to_owned),
            groups_claim: values.get_or_default(SSO_GROUPS_CLAIM).to_owned(),
            is_google: issuer == GOOGLE,
        };
        if !admission.is_open && admission.groups.is_empty() && admission.domains.is_empty() {
            return Err(incomplete("nobody is admitted", "--group, --domain or --everyone"));
        }
        if admission.is_google && admission.uses_groups() {
            return Err(incomplete("Google sends no groups", "--domain, and without groups"));
        }

        let roots =
            list(SSO_CA).into_iter().filter_map(|root| Some(STANDARD.decode(root).ok()?.into()));
        let client_secret = client_secret.transpose()?;
        Ok(Self {
            issuer: issuer.to_owned(),
            client_id: ClientId::new(client_id.to_owned()),
            client_secret: client_secret.map(|secret| ClientSecret::new(secret.reveal().into())),
            extra_scopes: list(SSO_SCOPES),
            admission,
            http: HttpClient(Tls::with_extra_roots(roots.collect())),
        })
    }
}

#[cfg(test)]
mod tests {
    use chatty_core::types::secret::Secret;
    use serde_json::json;

    use super::*;
    use crate::sso::claims::Claims;

    /// Reads settings whose secret was encrypted with key 1.
    fn read(issuer: &str, key: u8) -> Result<SsoSettings, SsoError> {
        let secret = SSO_CLIENT_SECRET.encrypt(&TokenKey::new([1; 32]), &Secret::new("hunter2"));
        let mut values = SettingValues::default();
        values.set(SSO_ISSUER, Some(issuer.into()));
        values.set(SSO_CLIENT_ID, Some("chatty".into()));
        values.set(SSO_CLIENT_SECRET, Some(secret));
        values.set(SSO_DOMAINS, Some("example.org".into()));
        SsoSettings::read(&values, &TokenKey::new([key; 32]))
    }

    #[test]
    fn new_cluster_keys_need_the_secret_again() {
        assert_eq!(read(GOOGLE, 1).unwrap().client_secret.unwrap().secret(), "hunter2");
        assert!(read(GOOGLE, 2).err().unwrap().message.ends_with("--secret-file"));
    }

    #[test]
    fn only_a_local_provider_can_use_plain_http() {
        let issuers =
            ["http://localhost:9000", "http://id.example.org", "id.example.org", "javascript:1"];
        assert_eq!(issuers.map(|issuer| read(issuer, 1).is_ok()), [true, false, false, false]);
    }

    #[test]
    fn google_account_must_belong_to_the_workspace() {
        let admission = read(GOOGLE, 1).unwrap().admission;
        let is_admitted = |hd: Option<&str>| {
            let token = json!({"email": "ann@example.org", "email_verified": true, "hd": hd});
            admission.check(&Claims(vec![token])).is_ok()
        };
        assert_eq!(
            [Some("example.org"), Some("example.com"), None].map(is_admitted),
            [true, false, false]
        );
    }
}
