//! Issues, renews and repairs the certificate and key (the "pair") in a server's folder.
//!
//! A server normally gets a pair for the newest identity that was issued for its name. The
//! exception is a server whose data belongs to the pair that it already has. A server opens only
//! its own data, so an operator who ran `reissue` by mistake restores the previous pair, and that
//! pair is left in place. Without such data, an earlier identity is unsafe: the server would start
//! empty, while the others rely on what its old disk held.

use std::io;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use chatty_core::id::ServerName;
use chatty_net::Identity;
use chatty_net::pki::{Authority, SERVER_VALIDITY};
use chatty_runtime::system::files::{self, Readable};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;

use super::{InitError, Layout, ServerLayout, quoted};
use crate::data_dir;
use crate::identity::credentials::identity_of;

/// A certificate with less time left is renewed.
const RENEW_BELOW: Duration = Duration::from_hours(30 * 24);

/// Gives a server a certificate and a key if it lacks valid ones. Returns a note if a restored
/// previous pair was replaced by the newest.
pub(super) fn repair(
    layout: &Layout,
    authority: &Authority,
    newest: &Identity,
) -> Result<Option<String>, InitError> {
    let server = layout.server(&newest.slot);
    if !server.cert().exists() {
        issue(layout, authority, newest)?;
        return Ok(None);
    }

    let cert = files::read(&server.cert())?;
    let (held, validity) = identity_of(&cert)
        .map_err(|source| InitError::Certificate { file: server.cert(), source })?;
    let wanted = if matches_data(&server, &held, newest) { &held } else { newest };
    if held == *wanted && has_key(&server, &cert) {
        if validity.remaining(SystemTime::now()) <= RENEW_BELOW {
            renew(&server, authority, &held, &cert, SERVER_VALIDITY)?;
        }
        return Ok(None);
    }

    let Some(previous_cert) = issue(layout, authority, wanted)? else { return Ok(None) };
    Ok(Some(format!(
        "{} now has its newest certificate and key, because no data here needs the previous ones; \
         those are kept as {} and {}",
        newest.slot,
        previous_cert.display(),
        previous_cert.with_extension("key").display()
    )))
}

/// Whether neither the server's private key nor its data is here, as after restoring a backup of
/// the authority.
///
/// Such a server either runs elsewhere with its own key, or has lost its data and needs a new
/// identity. A new key helps in neither case, and certificates renewed for it would not match the
/// key on the server.
pub(super) fn is_key_elsewhere(
    server: &ServerLayout,
    newest: &Identity,
) -> Result<bool, InitError> {
    let cert = files::read(&server.cert()).ok();
    let held = cert.and_then(|cert| identity_of(&cert).ok()).map(|(held, _)| held);
    let has_data = held.is_some_and(|held| matches_data(server, &held, newest))
        || matches_data(server, newest, newest);
    Ok(!has_data && !files::exists(&server.key())?)
}

/// Restores the certificate of a server whose key is elsewhere, if the authority has a copy.
/// Returns a note for the operator.
pub(super) fn leave_key_elsewhere(layout: &Layout, name: &ServerName) -> Result<String, InitError> {
    let renewal = if restore_copy(layout, name)? {
        "`renew` works without it".to_owned()
    } else {
        let file = layout.server(name).cert();
        format!("before `renew`, copy server.pem from {name} to {}", file.display())
    };
    Ok(format!(
        "{name}: its private key is not here, and no new one was made; {renewal}. If the server has lost its key, \
         run: chatty-server reissue --dir {} {name}",
        quoted(layout.dir())
    ))
}

/// Tells the operator that a server of an existing cluster was given a new key.
pub(super) fn new_key_note(server: &ServerLayout, name: &ServerName) -> String {
    format!(
        "{name} has a new private key. If it runs from another folder, copy both {} and {} there",
        server.key().display(),
        server.cert().display()
    )
}

/// Updates the authority's copy of a server's certificate.
pub(super) fn save_copy(layout: &Layout, name: &ServerName) -> Result<(), InitError> {
    let copy = layout.issued(name);
    let Ok(cert) = files::read(&layout.server(name).cert()) else { return Ok(()) };
    let is_up_to_date = files::read(&copy).is_ok_and(|saved| saved == cert);
    if !is_up_to_date {
        files::write(&copy, &cert, Readable::ByAll)?;
    }
    Ok(())
}

/// Restores a missing certificate from the authority's copy. Returns whether the server has a
/// certificate now.
pub(super) fn restore_copy(layout: &Layout, name: &ServerName) -> Result<bool, InitError> {
    let server = layout.server(name);
    let copy = layout.issued(name);
    if files::exists(&server.cert())? {
        return Ok(true);
    }

    // Create the folder even without a copy, because the operator is then told to put the
    // certificate there.
    files::create_folder(&server.dir, Readable::ByOwner)?;
    if !files::exists(&copy)? {
        return Ok(false);
    }
    files::write(&server.cert(), &files::read(&copy)?, Readable::ByAll)?;
    Ok(true)
}

/// Whether the local data belongs to `held`, and `held` is the server's newest identity or an
/// earlier one.
pub(super) fn matches_data(server: &ServerLayout, held: &Identity, newest: &Identity) -> bool {
    is_same_server_name(held, newest) && data_dir::has_data_of(&server.configured_data(), held)
}

fn is_same_server_name(one: &Identity, other: &Identity) -> bool {
    one.cluster == other.cluster && one.slot == other.slot
}

/// Whether the key matches the certificate. After an interrupted call it may not.
fn has_key(server: &ServerLayout, cert: &str) -> bool {
    let key = match files::read(&server.key()) {
        // Only the service may read the key, so this user cannot tell that it is wrong.
        Err(error) if error.source.kind() == io::ErrorKind::PermissionDenied => return true,
        key => key.ok().and_then(|key| PrivateKeyDer::from_pem_slice(key.as_bytes()).ok()),
    };
    let cert = CertificateDer::from_pem_slice(cert.as_bytes()).ok();
    let provider = rustls::crypto::ring::default_provider();
    cert.zip(key)
        .is_some_and(|(cert, key)| CertifiedKey::from_der(vec![cert], key, &provider).is_ok())
}

/// Issues a new certificate for the same key as the `old` certificate. A server on another machine
/// then needs a copy of only the certificate.
pub(super) fn renew(
    server: &ServerLayout,
    authority: &Authority,
    identity: &Identity,
    old: &str,
    validity: Duration,
) -> Result<(), InitError> {
    let file = server.cert();
    let new = authority.renew_server(identity, old, validity);
    let new = new.map_err(|source| InitError::Pki { file: file.clone(), source })?;
    Ok(files::write(&file, &new, Readable::ByAll)?)
}

/// Issues a new pair. If the server had another identity, returns the path at which its certificate
/// is kept.
///
/// The key is written first, because a certificate without its key is detected and issued again.
pub(super) fn issue(
    layout: &Layout,
    authority: &Authority,
    identity: &Identity,
) -> Result<Option<PathBuf>, InitError> {
    let server = layout.server(&identity.slot);
    let file = server.cert();
    let issued = authority.issue_server(identity, SERVER_VALIDITY);
    let credentials = issued.map_err(|source| InitError::Pki { file, source })?;
    files::create_folder(&server.dir, Readable::ByOwner)?;
    let previous_cert = keep_previous(&server, identity)?;
    files::write(&server.key(), &credentials.key_pem, Readable::ByOwner)?;
    files::write(&server.cert(), &credentials.cert_pem, Readable::ByAll)?;
    Ok(previous_cert)
}

/// Keeps the certificate and key of a server's previous identity. If its data turns up again, only
/// these open it. Returns the path of the saved certificate.
fn keep_previous(server: &ServerLayout, new: &Identity) -> Result<Option<PathBuf>, InitError> {
    let Ok(cert) = files::read(&server.cert()) else { return Ok(None) };
    let Ok((former, _)) = identity_of(&cert) else { return Ok(None) };
    let Ok(key) = files::read(&server.key()) else { return Ok(None) };
    // A pair that was copied from another server still exists there.
    if former.server == new.server || !is_same_server_name(&former, new) {
        return Ok(None);
    }

    let (previous_cert, previous_key) = server.previous_pair(former.generation);
    if !previous_cert.exists() {
        // After an interrupted call, this key may be the new one. The previous key is then already
        // saved.
        if has_key(server, &cert) || !previous_key.exists() {
            files::write(&previous_key, &key, Readable::ByOwner)?;
        }
        files::write(&previous_cert, &cert, Readable::ByAll)?;
    }
    Ok(Some(previous_cert))
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::chown;

    use tempfile::TempDir;

    use super::*;
    use crate::data_dir::DataDir;
    use crate::init::{ClusterSpec, init, load_authority, reissue, renew};
    use chatty_runtime::system::file_owner::as_owner_of;

    /// A cluster, and one of its servers.
    fn create_cluster() -> (TempDir, ServerLayout) {
        let dir = TempDir::new().unwrap();
        init(dir.path(), &ClusterSpec::default()).unwrap();
        let server = Layout::of(dir.path()).server(&ServerName::new("s2").unwrap());
        (dir, server)
    }

    fn read(server: &ServerLayout) -> [String; 2] {
        [server.cert(), server.key()].map(|file| fs::read_to_string(file).unwrap())
    }

    fn identity(server: &ServerLayout) -> Identity {
        identity_of(&read(server)[0]).unwrap().0
    }

    /// Creates a data folder as a first start would.
    fn write_data(server: &ServerLayout) {
        drop(DataDir::open(&server.data(), &identity(server)).unwrap());
        fs::create_dir(server.data().join("db")).unwrap();
    }

    fn bring_back(server: &ServerLayout, kind: &str) {
        let [former, now] = [format!("server.0.{kind}"), format!("server.{kind}")];
        fs::rename(server.dir.join(former), server.dir.join(now)).unwrap();
    }

    #[test]
    fn restored_pair_is_kept_if_it_matches_the_data() {
        let (dir, s2) = create_cluster();
        let first = read(&s2);
        write_data(&s2);
        reissue(dir.path(), "s2").unwrap();
        bring_back(&s2, "pem");
        bring_back(&s2, "key");

        init(dir.path(), &ClusterSpec::default()).unwrap();
        assert_eq!(read(&s2), first);

        let renewed = renew(dir.path(), &["s2".to_owned()], SERVER_VALIDITY).unwrap();
        assert_eq!(renewed, [identity_of(&first[0]).unwrap().0]);
        assert_eq!(read(&s2)[1], first[1]);
    }

    #[test]
    fn restored_certificate_without_its_key_gets_a_new_key() {
        let (dir, s2) = create_cluster();
        let first = identity(&s2);
        write_data(&s2);
        reissue(dir.path(), "s2").unwrap();
        bring_back(&s2, "pem");

        init(dir.path(), &ClusterSpec::default()).unwrap();

        assert_eq!(identity(&s2), first);
        let repaired = read(&s2);
        assert!(has_key(&s2, &repaired[0]));

        reissue(dir.path(), "s2").unwrap();
        let backups = ["server.0.pem", "server.0.key"].map(|file| s2.dir.join(file));
        assert_eq!(backups.map(|file| fs::read_to_string(file).unwrap()), repaired, "of one pair");
    }

    #[test]
    fn second_init_renews_an_expiring_certificate_with_the_same_key() {
        let (dir, s2) = create_cluster();
        let [_, key] = read(&s2);
        renew(dir.path(), &["s2".to_owned()], Duration::from_hours(24)).unwrap();

        init(dir.path(), &ClusterSpec::default()).unwrap();

        let [cert, after] = read(&s2);
        assert!(identity_of(&cert).unwrap().1.remaining(SystemTime::now()) > RENEW_BELOW);
        assert_eq!(after, key, "who copies the certificate to the server copies no key");
    }

    #[test]
    fn unreadable_key_is_left_alone() {
        if !nix::unistd::Uid::effective().is_root() {
            return; // only root can switch users
        }
        let (dir, s2) = create_cluster();
        let layout = Layout::of(dir.path());
        let before = read(&s2);
        let authority = load_authority(&layout).unwrap();
        let newest = identity(&s2);
        for folder in [dir.path(), &layout.servers(), &s2.dir] {
            chown(folder, Some(65534), Some(65534)).unwrap();
        }
        let outcome = as_owner_of(&s2.dir, || repair(&layout, &authority, &newest)).unwrap();
        assert_eq!((outcome, read(&s2)), (None, before));
    }

    #[test]
    fn restored_pair_without_data_is_replaced_and_saved() {
        let (dir, s2) = create_cluster();
        let first = read(&s2);
        let newest = reissue(dir.path(), "s2").unwrap();
        bring_back(&s2, "pem");
        bring_back(&s2, "key");

        let layout = Layout::of(dir.path());
        let outcome = repair(&layout, &load_authority(&layout).unwrap(), &newest).unwrap().unwrap();

        assert_eq!(identity(&s2), newest);
        let backups = ["server.0.pem", "server.0.key"].map(|file| s2.dir.join(file));
        assert!(outcome.ends_with(&format!(
            "kept as {} and {}",
            backups[0].display(),
            backups[1].display()
        )));
        assert_eq!(backups.map(|file| fs::read_to_string(file).unwrap()), first);
    }
}
