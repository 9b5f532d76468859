//! Orders one certificate from a certificate authority (CA) such as Let's Encrypt, by ACME
//! (RFC 8555). `automatic_https` decides when to order.
//!
//! An order loads or creates an account at the CA, proves control of the host, and then has a new
//! key certified. The proof is the TLS-ALPN-01 challenge (RFC 8737): the CA connects to the host,
//! and expects the certificate that [`challenge_certificate`] creates. Several servers may share
//! the host's name, so the challenge first goes to all servers that this one has a link to.
//!
//! This file also asks the CA when a certificate should be renewed.

use std::error::Error;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use chatty_runtime::system::state_file::StateFile;
use instant_acme::{
    Account, AccountCredentials, AuthorizationStatus, CertificateIdentifier, ChallengeType,
    Identifier, NewAccount, NewOrder, Order, OrderStatus, RetryPolicy,
};
use rcgen::{CertificateParams, CustomExtension, DistinguishedName, KeyPair};
use serde::{Deserialize, Serialize};
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

use super::renewal::Advice;
use super::tls::chain;
use crate::config::Acme;

/// The only certificate profile in which Let's Encrypt certifies IP addresses.
const ADDRESS_PROFILE: &str = "shortlived";
/// The timeout for a whole order.
const ORDER_LIMIT: Duration = Duration::from_mins(5);
/// How long to wait for the linked servers to install the challenge. A server that stays silent is
/// probably down.
const SHARE_LIMIT: Duration = Duration::from_secs(5);
/// How the CA is polled for the state of an order.
const POLLING: RetryPolicy = RetryPolicy::new().backoff(1.5).timeout(Duration::from_mins(2));

/// The SHA-256 hash of a challenge's key authorization.
pub(super) type Challenge = [u8; 32];
/// A request to install a challenge on all linked servers, and the channel on which to confirm that
/// they have it.
pub(super) type ChallengeRequest = (Challenge, oneshot::Sender<()>);

type Failure = Box<dyn Error + Send + Sync>;

/// An account at a CA, as it is saved in the account file.
#[derive(Serialize, Deserialize)]
struct StoredAccount {
    /// The URL of the CA's ACME directory.
    directory: String,
    /// The contact address with which the account was created.
    email: Option<String>,
    credentials: AccountCredentials,
}

/// What is needed for one exchange with the CA: an order, or a request for renewal advice.
pub(super) struct AcmeOrder {
    /// The configuration of the CA to order from.
    pub(super) authority: Acme,
    /// The server's data directory.
    pub(super) data: PathBuf,
    /// The name of the file in `data` that holds the [`StoredAccount`].
    pub(super) account_file: &'static str,
    /// The DNS name or IP address to certify.
    pub(super) host: String,
    /// Where to send each challenge that the servers must be ready to answer.
    pub(super) challenges: mpsc::Sender<ChallengeRequest>,
}

impl AcmeOrder {
    /// Orders the certificate. Returns `(certificate chain, private key)`, both in PEM.
    ///
    /// # Errors
    /// Why the order failed.
    pub(super) async fn place(self) -> Result<(String, String), String> {
        let placed = timeout(ORDER_LIMIT, self.order()).await;
        let result = placed.map_err(|_| "the authority did not answer in time")?;
        result.map_err(|error| describe(&*error))
    }

    /// Asks the CA about the certificate chain `pem`. Returns when to renew it, and how long to
    /// wait before asking again. Returns `None` if the CA does not say.
    pub(super) async fn renewal_advice(self, pem: String) -> Option<Advice> {
        let request = async {
            let leaf = chain(&pem)?.swap_remove(0);
            let (mut file, stored) = StateFile::open(&self.data, self.account_file);
            let account = self.load_or_create_account(&mut file, stored).await?;
            let (info, ask_again_after) =
                account.renewal_info(&CertificateIdentifier::try_from(&leaf)?).await?;
            let start = SystemTime::from(info.suggested_window.start);
            let end = SystemTime::from(info.suggested_window.end);

            // Renew at one of 256 points in the suggested window. The certificate's hash picks the
            // point, so that all servers that share the certificate agree.
            let step = end.duration_since(start)? / 256;
            let point = u32::from(blake3::hash(&leaf).as_bytes()[0]);
            Ok::<_, Failure>((start + step * point, ask_again_after))
        };

        let advice = timeout(ORDER_LIMIT, request).await.ok()?;
        advice
            .inspect_err(|error| tracing::debug!("no advice on renewing the certificate: {error}"))
            .ok()
    }

    /// Does the work of [`Self::place`], without its timeout.
    async fn order(&self) -> Result<(String, String), Failure> {
        let host = &self.host;
        let identifier = match host.parse() {
            Ok(address) => Identifier::Ip(address),
            Err(_) => Identifier::Dns(host.clone()),
        };
        let identifiers = [identifier];
        let mut new_order = NewOrder::new(&identifiers);

        let (mut file, stored) = StateFile::open(&self.data, self.account_file);
        let account = self.load_or_create_account(&mut file, stored).await?;
        if matches!(identifiers, [Identifier::Ip(_)])
            && account.profiles().any(|profile| profile.name == ADDRESS_PROFILE)
        {
            new_order = new_order.profile(ADDRESS_PROFILE);
        }

        let mut order = match account.new_order(&new_order).await {
            // The CA has forgotten the stored account, so create a new one and try once more.
            Err(error) if is_unknown_account(&error) => {
                self.load_or_create_account(&mut file, None).await?.new_order(&new_order).await?
            }
            order => order?,
        };
        self.validate(&mut order).await?;

        // Have a new key certified. The signing request names only the host, so it must not have
        // the default subject of `rcgen`.
        let key = KeyPair::generate()?;
        let mut params = CertificateParams::new([host.clone()])?;
        params.distinguished_name = DistinguishedName::new();
        let signing_request = params.serialize_request(&key)?;
        order.finalize_csr(signing_request.der()).await?;
        Ok((order.poll_certificate(&POLLING).await?, key.serialize_pem()))
    }

    /// Returns the `stored` account if it is for the configured CA and contact address. Otherwise
    /// creates an account, and saves it in `file`.
    async fn load_or_create_account(
        &self,
        file: &mut StateFile,
        stored: Option<StoredAccount>,
    ) -> Result<Account, Failure> {
        let Acme { directory, authority: trusted_root, email } = self.authority.clone();
        let builder = match trusted_root {
            Some(root) => Account::builder_with_root(&root)
                .map_err(|error| format!("acme_authority {}: {error}", root.display()))?,
            None => Account::builder()?,
        };
        if let Some(stored) =
            stored.filter(|stored| stored.directory == directory && stored.email == email)
        {
            return Ok(builder.from_credentials(stored.credentials).await?);
        }

        let contact = email.as_ref().map(|email| format!("mailto:{email}"));
        let contact = contact.as_deref();
        let new_account = NewAccount {
            contact: contact.as_slice(),
            terms_of_service_agreed: true,
            only_return_existing: false,
        };
        let (account, credentials) = builder.create(&new_account, directory.clone(), None).await?;
        file.save(&StoredAccount { directory, email, credentials }).await;
        Ok(account)
    }

    /// Proves control of the host, unless the CA remembers an earlier proof.
    async fn validate(&self, order: &mut Order) -> Result<(), Failure> {
        let mut authorizations = order.authorizations();
        while let Some(authorization) = authorizations.next().await {
            let mut authorization = authorization?;
            if authorization.status == AuthorizationStatus::Valid {
                continue;
            }

            let challenge = authorization.challenge(ChallengeType::TlsAlpn01);
            let mut challenge = challenge.ok_or("the authority does not offer TLS-ALPN-01")?;
            let digest = Challenge::try_from(challenge.key_authorization().digest().as_ref())?;

            // Have the servers install the challenge before the CA is told to check it.
            let (confirm, confirmation) = oneshot::channel();
            self.challenges.send((digest, confirm)).await?;
            let _ = timeout(SHARE_LIMIT, confirmation).await;
            challenge.set_ready().await?;
        }

        if order.poll_ready(&POLLING).await? == OrderStatus::Ready {
            return Ok(());
        }

        // The proof has failed. The CA records the reason in the challenge that it checked.
        let mut authorizations = order.authorizations();
        while let Some(authorization) = authorizations.next().await {
            let mut authorization = authorization?;
            let challenges = &authorization.refresh().await?.challenges;
            if let Some(problem) = challenges.iter().find_map(|challenge| challenge.error.clone()) {
                return Err(problem.into());
            }
        }
        Err("the authority rejected the order".into())
    }
}

/// Whether the CA has answered that the account does not exist.
fn is_unknown_account(error: &instant_acme::Error) -> bool {
    let instant_acme::Error::Api(problem) = error else { return false };
    problem.r#type.as_deref() == Some("urn:ietf:params:acme:error:accountDoesNotExist")
}

/// Formats an error and its causes, separated by colons.
fn describe(error: &(dyn Error + 'static)) -> String {
    let causes = std::iter::successors(Some(error), |&error| error.source());
    causes.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}

/// Creates the self-signed certificate that answers a challenge. Returns `(certificate, private
/// key)`, both in PEM.
pub(super) fn challenge_certificate(
    host: &str,
    challenge: Challenge,
) -> Result<(String, String), rcgen::Error> {
    let key = KeyPair::generate()?;
    let mut params = CertificateParams::new([host.to_owned()])?;
    params.custom_extensions = vec![CustomExtension::new_acme_identifier(&challenge)];
    Ok((params.self_signed(&key)?.pem(), key.serialize_pem()))
}
