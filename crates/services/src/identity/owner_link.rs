//! The cluster's URL, and owner links, which make whoever opens them first the owner of the
//! cluster.
//!
//! Anyone with the cluster's token key can create an owner link, even while no server runs. It is
//! signed, so no server needs to know about it in advance.

use chatty_core::chat::features::admin::owner::FIRST_OWNER_NUMBER;
use chatty_core::config::Members;
use chatty_core::id::{ClusterId, ServerName};
use chatty_core::session::ServerAddr;
use chatty_core::token::TokenKey;
use chatty_core::types::roster::ClusterView;
use chatty_core::types::secret::Secret;
use chatty_core::types::secret_link::{LinkPurpose, OwnerPass, link, parts};
use chatty_net::Fingerprint;
use chatty_runtime::system::random::{self, NoRandomness};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

use crate::config::Config;
use crate::identity::credentials::ServerCredentials;

/// Builds the cluster's URL from its servers' addresses and its authority's fingerprint.
pub fn url(servers: &[ServerAddr], authority: Fingerprint) -> String {
    let addresses: Vec<&str> = servers.iter().map(|server| server.addr.as_str()).collect();
    format!("chatty://{}/#{authority}", addresses.join(","))
}

/// Builds the current URL of a cluster with a roster: its public name, then its serving members.
/// The URL that a server gives out leads only to its own site.
pub fn cluster_url(view: &ClusterView, me: &ServerName, authority: Fingerprint) -> String {
    let members = Members::of(me.clone(), view);
    let mut addresses: Vec<String> = members.serving().map(|server| server.addr.clone()).collect();
    let port = addresses.first().and_then(|address| address.rsplit_once(':'));
    if let (Some(name), Some((_, port))) = (&view.roster.public_name, port)
        && members.site(me).is_none()
    {
        let public = format!("{name}:{port}");
        addresses.retain(|address| *address != public);
        addresses.insert(0, public);
    }
    format!("chatty://{}/#{authority}", addresses.join(","))
}

/// Creates owner links for one cluster.
#[derive(Clone, Debug)]
pub(crate) struct OwnerLinks {
    /// Its URL.
    pub(crate) url: Option<String>,
    pub(crate) cluster: ClusterId,
    pub(crate) key: TokenKey,
}

impl OwnerLinks {
    /// Uses the cluster that a server belongs to.
    pub(crate) fn of(config: &Config, credentials: &ServerCredentials) -> Self {
        let authority = CertificateDer::from_pem_slice(credentials.authority_pem.as_bytes()).ok();
        let url = authority.map(|authority| url(&config.servers, Fingerprint::of(&authority)));
        Self { url, cluster: credentials.identity.cluster, key: credentials.token_key.clone() }
    }

    /// Creates a link that works once, for a day after `made_ms`, and only while there is no owner.
    pub(crate) fn for_first_owner(&self, made_ms: u64) -> Secret {
        self.link(OwnerPass { made_ms, number: FIRST_OWNER_NUMBER })
    }

    /// Creates a link that also replaces an owner.
    ///
    /// # Errors
    /// See [`NoRandomness`].
    pub(crate) fn for_new_owner(&self, made_ms: u64) -> Result<Secret, NoRandomness> {
        Ok(self.link(OwnerPass { made_ms, number: random::bits64()? % FIRST_OWNER_NUMBER }))
    }

    fn link(&self, pass: OwnerPass) -> Secret {
        let url = self.url.as_deref().unwrap_or_default();
        link(url, LinkPurpose::Own, &pass.seal(&self.key, self.cluster))
    }
}

/// The instructions printed with a link, for a cluster whose web app has that address.
pub(crate) fn instructions(link: &Secret, web_address: Option<&str>) -> String {
    let how = match web_address.and_then(|address| for_browsers(link, address)) {
        Some(web) => format!("open this link in a browser:\n  {}\nOr run", web.reveal()),
        None => "run".to_owned(),
    };
    format!(
        "To become the owner of the chat, {how} `chatty own` in a terminal, and paste this link:\n  {}\n\
         The link works once, for a day. Keep it secret.\n",
        link.reveal()
    )
}

/// The same link at the address of a web app.
pub(crate) fn for_browsers(for_programs: &Secret, web_address: &str) -> Option<Secret> {
    let (_, purpose, secret) = parts(for_programs.reveal())?;
    Some(link(web_address, purpose, &secret))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn link_names_the_cluster_and_has_a_valid_pass() {
        let url = format!("chatty://127.0.0.1:7400/#{}", "0".repeat(64));
        let cluster = ClusterId::new(5);
        let key = TokenKey::new([1; 32]);
        let links = OwnerLinks { url: Some(url.clone()), cluster, key: key.clone() };
        let first = links.for_new_owner(1000).unwrap();
        let second = links.for_new_owner(1000).unwrap();
        assert_ne!(first, second);
        let (there, purpose, secret) = parts(first.reveal()).unwrap();
        assert_eq!((there, purpose), (url.as_str(), LinkPurpose::Own));
        let pass = OwnerPass::open(&secret, &key, cluster).unwrap();
        assert!(pass.is_valid(1000));
    }
}
