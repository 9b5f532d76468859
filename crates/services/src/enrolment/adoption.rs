//! The server's side of `chatty-server adopt`, which converts a cluster with a fixed server list in
//! `server.toml` into one with a roster, a list that the servers maintain themselves.
//!
//! The command inspects each server, and then sends it the roster and the key of the cluster's
//! certificate authority.
//!
//! Normally, a server's certificate shows that the key goes to the right machine. An expired
//! certificate doesn't, because its private key may be on a disk that was thrown away since. Such a
//! server receives the authority's key encrypted with a [`Confirmation`] code, which the operator
//! must first enter on that server's machine.

use std::error::Error;
use std::path::PathBuf;
use std::str::FromStr;

use chatty_core::id::{ClusterId, Generation, ServerName};
use chatty_core::node::membership::Progress;
use chatty_core::types::roster::{ClusterView, SignedRoster, StoredRoster};
use chatty_net::pki::NO_EXPIRY;
use chatty_net::{Authority, SendStream};
use chatty_runtime::inbox::InboxSender;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use serde::{Deserialize, Serialize};

use super::changes::{STOPPING, follow};
use crate::config::Config;
use crate::data_dir;
use crate::identity::certificate::CertificateReloader;
use crate::identity::{authority, credentials};

/// What a server reports before it is adopted. None of it is secret.
#[derive(Serialize, Deserialize)]
pub struct Inspection {
    /// The server's roster, if it has been adopted already.
    pub roster: Option<SignedRoster>,
    /// The names in the server's fixed list, in order.
    pub servers: Vec<ServerName>,
    /// For each server name, the highest certificate generation that the server has seen. A
    /// replacement under the same name has a higher generation.
    pub generations: Vec<(ServerName, Generation)>,
    /// The [`Confirmation::digest`] of the code that was entered on the server's machine, if any.
    pub confirmation: Option<String>,
    /// The cluster that the server's data belongs to. Servers before 0.4.0 omit this.
    #[serde(default)]
    pub cluster: Option<ClusterId>,
}

/// The authority's key in PEM. Sending it also proves that the caller holds it.
#[derive(Clone, Serialize, Deserialize)]
pub enum AuthorityKey {
    Plain(String),
    /// Encrypted by [`Confirmation::seal`].
    Sealed(Vec<u8>),
}

/// The secret code by which an operator vouches for a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Confirmation(u128);

impl Confirmation {
    /// The code of the cluster with this authority. It is derived from the authority's key, so that
    /// a repeated `adopt` expects the same code.
    pub fn of(authority: &Authority) -> Self {
        let hash = blake3::derive_key("chatty 4 adoption code", authority.key_pem().as_bytes());
        Self(u128::from_be_bytes(hash.first_chunk().copied().unwrap_or_default()))
    }

    /// The code as the operator types it.
    pub fn reveal(self) -> String {
        format!("{:032x}", self.0)
    }

    /// A hash of the code, by which `adopt` detects a missing or mistyped code before it hands
    /// anything over.
    pub fn digest(self) -> String {
        blake3::Hash::from(self.derive("chatty 4 adoption code digest")).to_string()
    }

    /// Records the code in a server's data folder.
    pub fn save(self, config: &Config) -> Result<(), FileError> {
        let write = || files::write(&Self::file(config), &self.reveal(), Readable::ByOwner);
        as_owner_of(&config.data, write)
    }

    /// Reads the code that [`Self::save`] recorded. `None` if there is no valid one.
    fn load(config: &Config) -> Option<Self> {
        files::read(&Self::file(config)).ok()?.parse().ok()
    }

    fn file(config: &Config) -> PathBuf {
        config.data.join("confirmation.key")
    }

    /// Derives a key from the code. Each `purpose` gives an unrelated key.
    fn derive(self, purpose: &str) -> [u8; 32] {
        blake3::derive_key(purpose, &self.0.to_be_bytes())
    }

    /// The key and the nonce that encrypt the authority's key. A fixed nonce is safe here, because
    /// a code only ever encrypts the one key that it was derived from.
    fn cipher(self) -> Option<(LessSafeKey, Nonce)> {
        let key = UnboundKey::new(&CHACHA20_POLY1305, &self.derive("chatty 4 adoption cipher"));
        Some((LessSafeKey::new(key.ok()?), Nonce::assume_unique_for_key([0; 12])))
    }

    /// Encrypts the authority's key with the code of that authority. `None` if encryption fails.
    pub fn seal(authority: &Authority) -> Option<AuthorityKey> {
        let (key, nonce) = Self::of(authority).cipher()?;
        let mut bytes = authority.key_pem().into_bytes();
        key.seal_in_place_append_tag(nonce, Aad::empty(), &mut bytes).ok()?;
        Some(AuthorityKey::Sealed(bytes))
    }

    /// Decrypts the authority's key. Returns `None` if this is the wrong code.
    fn open(self, mut sealed: Vec<u8>) -> Option<String> {
        let (key, nonce) = self.cipher()?;
        let plain = key.open_in_place(nonce, Aad::empty(), &mut sealed).ok()?;
        String::from_utf8(plain.to_vec()).ok()
    }
}

impl FromStr for Confirmation {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let code = u128::from_str_radix(text, 16).ok().filter(|_| text.len() == 32);
        code.map(Self).ok_or("use the 32 digits that `chatty-server adopt` printed")
    }
}

/// Answers an `Inspect` request. Returns an [`Inspection`] in JSON.
pub(super) async fn inspect(config: &Config, inbox: &InboxSender) -> Result<String, String> {
    let servers = config.servers.iter().map(|server| server.name.clone()).collect();
    let confirmation = Confirmation::load(config).map(Confirmation::digest);
    let cluster = data_dir::owner(&config.data).ok().flatten().map(|(cluster, _)| cluster);
    let inspection = inbox.request(move |replica, _| {
        // A holder is the server that last had a name. `slot` is that name.
        let holders = replica.broadcast().holders();
        let generations = holders.map(|holder| (holder.slot.clone(), holder.generation)).collect();
        let roster = replica.membership().announced().cloned();
        Inspection { roster, servers, generations, confirmation, cluster }
    });
    let inspection = inspection.await.ok_or(STOPPING)?;
    serde_json::to_string(&inspection).map_err(|error| error.to_string())
}

/// Executes an `Adopt` request. It stores the authority's key, switches to a certificate that does
/// not expire, and then stores the roster in `view`. The roster comes last, so that a server that
/// has a roster also has the rest.
pub(super) async fn adopt(
    key: AuthorityKey,
    view: ClusterView,
    reloader: &CertificateReloader,
    inbox: &InboxSender,
    caller: &mut SendStream,
) -> Result<String, String> {
    let config = reloader.config();
    // Syncing files blocks.
    let storing = tokio::task::spawn_blocking(move || {
        let authority = load_authority(key, &config)?;
        store_authority(&config, &authority, view).map_err(|error| error.to_string())
    });
    let roster = storing.await.map_err(|panic| format!("internal error: {panic}"))??;

    // Start using the new certificate. A failure is only logged, because this also reloads the web
    // app's certificate, which may have a problem of its own.
    if let Err(error) = reloader.reload_now().await {
        tracing::warn!("{error}");
    }

    // Repeat this step until the roster is on disk. Only the first `adopt` has an effect.
    follow(inbox, caller, move |replica, now| {
        replica.adopt(now, roster.clone());
        match replica.membership().saved() {
            Some(_) => Progress::Done,
            None => Progress::Working("saving the server list".into()),
        }
    })
    .await?;
    tracing::info!("adopted: this server now holds the authority's key");

    // The code only protected the authority's key, which is now in the same folder.
    let _ = files::remove(&Confirmation::file(&reloader.config()));
    Ok(String::new())
}

/// Decrypts the key that a caller sent, if necessary, and checks it against this server's copy of
/// the authority's certificate.
fn load_authority(key: AuthorityKey, config: &Config) -> Result<Authority, String> {
    let key_pem = match key {
        AuthorityKey::Plain(pem) => pem,
        AuthorityKey::Sealed(bytes) => Confirmation::load(config)
            .and_then(|confirmation| confirmation.open(bytes))
            .ok_or("the confirmation code is missing or wrong")?,
    };
    let certificate = files::read(&config.authority).map_err(|error| error.to_string())?;
    Authority::load(&certificate, &key_pem)
        .map_err(|_| "this is not the key of this cluster's authority".to_owned())
}

/// Writes the authority's key and a certificate that does not expire into a member's data folder.
/// Returns the roster to store next.
///
/// # Errors
/// The server is not in the roster, or a file cannot be used.
pub fn store_authority(
    config: &Config,
    authority: &Authority,
    view: ClusterView,
) -> Result<StoredRoster, Box<dyn Error + Send + Sync>> {
    let own = credentials::load(config)?;
    // In an identity, `server` is the ID of the server's disk, and `slot` is its name.
    let me = &own.identity;
    let member = view.roster.member(me.server);
    let is_listed =
        member.is_some_and(|member| member.name == me.slot && member.generation == me.generation);
    if !is_listed {
        return Err(format!("this identity of {} is not in the server list", me.slot).into());
    }

    let certificate = authority.renew_server(me, &own.credentials.cert_pem, NO_EXPIRY)?;
    // The key comes second: once it exists, the server uses the certificate in its data folder.
    files::write(&authority::certificate_file(&config.data), &certificate, Readable::ByAll)?;
    files::write(&authority::key_file(&config.data), &authority.key_pem(), Readable::ByOwner)?;
    Ok(StoredRoster::new(authority.roster_key(), view))
}

#[cfg(test)]
mod tests {
    use chatty_core::id::ClusterId;

    use super::*;

    #[test]
    fn only_the_code_of_that_authority_opens_its_sealed_key() {
        // The two authorities have the same cluster ID, but different keys.
        let [ours, other] = [1, 1].map(|id| Authority::generate(ClusterId::new(id)).unwrap());
        let Some(AuthorityKey::Sealed(sealed)) = Confirmation::seal(&ours) else { panic!() };
        let typed: Confirmation = Confirmation::of(&ours).reveal().parse().unwrap();
        assert_eq!(typed.open(sealed.clone()), Some(ours.key_pem()));
        assert_eq!(Confirmation::of(&other).open(sealed), None);
    }
}
