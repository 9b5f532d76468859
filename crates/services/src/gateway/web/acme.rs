//! Orders one certificate by ACME (RFC 8555), with the TLS-ALPN-01 challenge (RFC 8737).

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

/// The only profile in which Let's Encrypt certifies IP addresses.
const ADDRESS_PROFILE: &str = "shortlived";
/// The timeout for a whole order.
const ORDER_LIMIT: Duration = Duration::from_mins(5);
/// How long to wait for the linked servers to take the challenge. A silent one is probably down.
const SHARE_LIMIT: Duration = Duration::from_secs(5);
/// How the authority is polled.
const POLLING: RetryPolicy = RetryPolicy::new().backoff(1.5).timeout(Duration::from_mins(2));

/// The SHA-256 hash of a challenge's key authorization.
pub(super) type Challenge = [u8; 32];
/// Asks to install a challenge on all linked servers. The answer says that they have it.
pub(super) type ChallengeRequest = (Challenge, oneshot::Sender<()>);

type Failure = Box<dyn Error + Send + Sync>;

#[derive(Serialize, Deserialize)]
struct StoredAccount {
    directory: String,
    email: Option<String>,
    credentials: AccountCredentials,
}

/// One attempt to get a certificate.
pub(super) struct AcmeOrder {
    pub(super) authority: Acme,
    /// The data folder.
    pub(super) data: PathBuf,
    /// The file of the account in it.
    pub(super) account_file: &'static str,
    /// The DNS name or IP address to certify.
    pub(super) host: String,
    pub(super) challenges: mpsc::Sender<ChallengeRequest>,
}

impl AcmeOrder {
    /// Returns the certificate chain and its key in PEM.
    ///
    /// # Errors
    /// Why the order failed.
    pub(super) async fn place(self) -> Result<(String, String), String> {
        let placed = timeout(ORDER_LIMIT, self.order()).await;
        placed
            .map_err(|_| "the authority did not answer in time")?
            .map_err(|error| describe(&*error))
    }

    /// Asks when to renew a certificate. `None` if the authority does not say.
    pub(super) async fn renewal_advice(self, pem: String) -> Option<Advice> {
        let request = async {
            let leaf = chain(&pem)?.swap_remove(0);
            let (mut file, stored) = StateFile::open(&self.data, self.account_file);
            let account = self.account(&mut file, stored).await?;
            let (info, wait) =
                account.renewal_info(&CertificateIdentifier::try_from(&leaf)?).await?;
            let start = SystemTime::from(info.suggested_window.start);
            let end = SystemTime::from(info.suggested_window.end);

            // The point in the window is arbitrary, but the same on all servers that share the certificate.
            let step = end.duration_since(start)? / 256;
            Ok::<_, Failure>((start + step * blake3::hash(&leaf).as_bytes()[0].into(), wait))
        };

        let advice = timeout(ORDER_LIMIT, request).await.ok()?;
        advice
            .inspect_err(|error| tracing::debug!("no advice on renewing the certificate: {error}"))
            .ok()
    }

    async fn order(&self) -> Result<(String, String), Failure> {
        let host = &self.host;
        let identifiers =
            [host.parse().map_or_else(|_| Identifier::Dns(host.clone()), Identifier::Ip)];
        let mut wanted = NewOrder::new(&identifiers);
        let (mut file, stored) = StateFile::open(&self.data, self.account_file);
        let account = self.account(&mut file, stored).await?;
        if matches!(identifiers, [Identifier::Ip(_)])
            && account.profiles().any(|profile| profile.name == ADDRESS_PROFILE)
        {
            wanted = wanted.profile(ADDRESS_PROFILE);
        }

        let mut order = match account.new_order(&wanted).await {
            Err(error) if is_unknown_account(&error) => {
                self.account(&mut file, None).await?.new_order(&wanted).await?
            }
            order => order?,
        };
        self.validate(&mut order).await?;

        let key = KeyPair::generate()?;
        let mut params = CertificateParams::new([host.clone()])?;
        params.distinguished_name = DistinguishedName::new();
        let request = params.serialize_request(&key)?;
        order.finalize_csr(request.der()).await?;
        Ok((order.poll_certificate(&POLLING).await?, key.serialize_pem()))
    }

    /// Uses the stored account if it fits the configuration, and otherwise creates one.
    async fn account(
        &self,
        file: &mut StateFile,
        stored: Option<StoredAccount>,
    ) -> Result<Account, Failure> {
        let Acme { directory, authority, email } = self.authority.clone();
        let builder = match authority {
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
        let new = NewAccount {
            contact: contact.as_slice(),
            terms_of_service_agreed: true,
            only_return_existing: false,
        };
        let (account, credentials) = builder.create(&new, directory.clone(), None).await?;
        file.save(&StoredAccount { directory, email, credentials }).await;
        Ok(account)
    }

    /// Proves control of the host, unless the authority remembers an earlier proof.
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
            let (installed, is_installed) = oneshot::channel();
            self.challenges.send((digest, installed)).await?;
            let _ = timeout(SHARE_LIMIT, is_installed).await;
            challenge.set_ready().await?;
        }

        if order.poll_ready(&POLLING).await? == OrderStatus::Ready {
            return Ok(());
        }

        // The reason is in the challenge.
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

fn is_unknown_account(error: &instant_acme::Error) -> bool {
    let instant_acme::Error::Api(problem) = error else { return false };
    problem.r#type.as_deref() == Some("urn:ietf:params:acme:error:accountDoesNotExist")
}

/// An error with its causes.
fn describe(error: &(dyn Error + 'static)) -> String {
    let causes = std::iter::successors(Some(error), |&error| error.source());
    causes.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}

/// Creates the certificate that answers a challenge, and returns it with its key.
pub(super) fn challenge_certificate(
    host: &str,
    challenge: Challenge,
) -> Result<(String, String), rcgen::Error> {
    let key = KeyPair::generate()?;
    let mut params = CertificateParams::new([host.to_owned()])?;
    params.custom_extensions = vec![CustomExtension::new_acme_identifier(&challenge)];
    Ok((params.self_signed(&key)?.pem(), key.serialize_pem()))
}
