//! Authentication by certificate, including renewal and rotation of the authority.

use chatty_protocol::id::ServerId;

use super::*;
use crate::pki::SERVER_VALIDITY;
use crate::tls::CredentialsError;

#[tokio::test]
async fn peers_know_each_other_by_their_certificates() {
    let authority = authority(1);
    let (a, _) = server(&authority, 1);
    let (b, b_address) = server(&authority, 2);

    let (dialled, accepted) = tokio::join!(a.dial_peer(b_address, TIMEOUT), soon(b.accept()));

    assert_eq!(dialled.unwrap().1, identity(authority.cluster(), 2));
    let Some(Accepted::Peer { identity: of_a, .. }) = accepted else { panic!("{accepted:?}") };
    assert_eq!(of_a, identity(authority.cluster(), 1));
}

#[tokio::test]
async fn client_connects_to_its_pinned_cluster() {
    let authority = authority(1);
    let (endpoint, address) = server(&authority, 1);
    let client = Endpoint::client().unwrap();
    let pinned = trust(authority.fingerprint());
    for _ in 0..2 {
        attached(&client, &pinned, &endpoint, address).await;
    }
}

#[tokio::test]
async fn a_client_refuses_every_authority_but_the_pinned_one() {
    // The other cluster even has the same id.
    let ours = authority(1);
    let other = authority(1);
    let (_endpoint, address) = server(&other, 1);
    let client = Endpoint::client().unwrap();
    let error = client.dial_server(address, &trust(ours.fingerprint()), TIMEOUT).await.unwrap_err();
    assert!(matches!(error, DialError::WrongCluster { .. }), "{error:?}");
}

#[tokio::test]
async fn client_rejects_a_foreign_certificate_presented_with_the_pinned_authority() {
    let ours = authority(1);
    let other = authority(1);
    let forged = config(&other, 1);
    let chain = crate::tls::tests::accept_showing(&forged.credentials, ours.cert_pem());
    let socket = crate::endpoint::config::bind(forged.listen).unwrap();
    let address = socket.local_addr().unwrap();
    let (quinn, _socket) =
        crate::endpoint::config::endpoint(socket, quinn::EndpointConfig::default(), Some(chain))
            .unwrap();
    let accepting = tokio::spawn(async move { quinn.accept().await.unwrap().await.map(drop) });

    let client = Endpoint::client().unwrap();
    let pinned = trust(ours.fingerprint());
    let error = client.dial_server(address, &pinned, TIMEOUT).await.unwrap_err();

    assert!(matches!(error, DialError::WrongCluster { .. }), "{error:?}");
    accepting.await.unwrap().unwrap_err();
}

#[tokio::test]
async fn a_peer_without_a_certificate_never_reaches_accept() {
    let authority = authority(1);
    let (endpoint, address) = server(&authority, 1);
    let client = Endpoint::client().unwrap();
    let bare = crate::tls::tests::peer_without_certificate(authority.fingerprint());

    let connection = client
        .connect(address, config::dialling(bare), ANY_SERVER, Duration::from_secs(5))
        .await
        .unwrap();
    let error = await_admission(address, &connection).await.unwrap_err();

    let DialError::Refused { code: 2, reason, .. } = error else { panic!("{error:?}") };
    assert!(reason.contains("certificate"), "{reason}");
    // What reaches accept next is the client that came later.
    let pinned = trust(authority.fingerprint());
    attached(&client, &pinned, &endpoint, address).await;
}

#[tokio::test]
async fn peer_with_a_foreign_certificate_learns_why_it_is_refused() {
    let ours = authority(1);
    let foreign = authority(1);
    let (_endpoint, address) = server(&ours, 1);
    let (stranger, _) = server(&foreign, 2);
    let credentials = config(&foreign, 2).credentials;
    // It has our authority's public certificate, so it accepts us as its cluster.
    let dial = crate::tls::tests::dial_as(&credentials, ours.cert_pem());
    let name = crate::pki::dns_name(ours.cluster());

    let error = match stranger
        .connect(address, config::dialling(dial), &name, Duration::from_secs(5))
        .await
    {
        Ok(connection) => await_admission(address, &connection).await.unwrap_err(),
        Err(error) => error,
    };

    assert!(matches!(error, DialError::CertificateRefused { .. }), "{error:?}");
}

#[tokio::test]
async fn a_peer_of_another_cluster_is_not_dialled() {
    let one = authority(1);
    let two = authority(2);
    let (a, _) = server(&one, 1);
    let (_b, b_address) = server(&two, 1);
    let error = a.dial_peer(b_address, TIMEOUT).await.unwrap_err();
    assert!(matches!(error, DialError::WrongCluster { .. }), "{error:?}");
    let client = Endpoint::client().unwrap();
    assert_eq!(client.dial_peer(b_address, TIMEOUT).await.unwrap_err(), DialError::NotAServer);
}

fn bind_error(config: ServerEndpointConfig) -> BindError {
    Endpoint::server(config).err().expect("it was bound")
}

#[tokio::test]
async fn port_in_use_is_reported() {
    let authority = authority(1);
    let (_endpoint, address) = server(&authority, 1);
    let error = bind_error(ServerEndpointConfig { listen: address, ..config(&authority, 2) });
    assert!(matches!(error, BindError::AddressInUse { address: named } if named == address));
}

#[tokio::test]
async fn each_credential_mismatch_has_its_own_error() {
    let ours = authority(1);
    let same_id = authority(1);
    let other = authority(2);
    let good = config(&ours, 1);
    let refused = |credentials: &Credentials, authority_pem: &str| {
        let credentials = credentials.clone();
        let authority_pem = authority_pem.to_owned();
        match bind_error(ServerEndpointConfig { credentials, authority_pem, ..good.clone() }) {
            BindError::Credentials(error) => error,
            error => panic!("{error:?}"),
        }
    };

    let foreign = refused(&good.credentials, other.cert_pem());
    let certificate = ours.cluster();
    let authority = other.cluster();
    assert_eq!(foreign, CredentialsError::OtherCluster { certificate, authority });

    assert_eq!(refused(&good.credentials, same_id.cert_pem()), CredentialsError::NotSigned);

    let key_pem = config(&ours, 1).credentials.key_pem;
    let mixed = Credentials { key_pem, ..good.credentials.clone() };
    assert_eq!(refused(&mixed, ours.cert_pem()), CredentialsError::KeyMismatch);

    let garbage = Credentials { key_pem: "?".into(), ..good.credentials.clone() };
    assert_eq!(refused(&garbage, ours.cert_pem()), CredentialsError::UnreadableKey);
    assert_eq!(refused(&good.credentials, "?"), CredentialsError::Pki(PkiError::NotACertificate));
}

#[tokio::test]
async fn reloaded_certificate_is_used_in_both_directions() {
    let authority = authority(1);
    let (a, a_address) = server(&authority, 1);
    let (b, b_address) = server(&authority, 2);
    let renewed = Identity { generation: 2, ..identity(authority.cluster(), 1) };
    let credentials = authority.issue_server(&renewed, SERVER_VALIDITY).unwrap();

    a.reload(&credentials, authority.cert_pem()).unwrap();

    let (_, accepted) = tokio::join!(a.dial_peer(b_address, TIMEOUT), soon(b.accept()));
    let Some(Accepted::Peer { identity: shown, .. }) = accepted else { panic!("{accepted:?}") };
    assert_eq!(shown, renewed);
    let (_, shown) = b.dial_peer(a_address, TIMEOUT).await.unwrap();
    assert_eq!(shown, renewed);
    let others = config(&authority, 3).credentials;
    let certificate = ServerId::new(3);
    assert_eq!(
        a.reload(&others, authority.cert_pem()),
        Err(ReloadError::OtherServer { certificate })
    );
}

#[tokio::test]
async fn an_expired_certificate_is_refused_with_the_reason_on_both_sides() {
    let authority = authority(1);
    let (good, good_address) = server(&authority, 1);
    let (late, late_address) = server(&authority, 2);
    let identity = identity(authority.cluster(), 2);
    // On a slow machine, a certificate may expire before it is loaded.
    let is_loaded = [2, 8, 32].into_iter().any(|seconds| {
        let short = authority.issue_server(&identity, Duration::from_secs(seconds)).unwrap();
        late.reload(&short, authority.cert_pem()).is_ok()
    });
    assert!(is_loaded);
    // Validity has a resolution of one second, and dials succeed until it ends.
    let refused = soon(async {
        loop {
            match late.dial_peer(good_address, TIMEOUT).await {
                Ok((connection, _)) => connection.close(0u32.into(), b""),
                Err(error) => return error,
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    });
    let accepting = async {
        while let Some(accepted) = good.accept().await {
            drop(accepted);
        }
    };
    let error = tokio::select! { error = refused => error, () = accepting => panic!("closed") };
    let DialError::CertificateRefused { reason, .. } = &error else { panic!("{error:?}") };
    assert!(reason.contains("expired"), "{reason}");
    assert!(error.to_string().contains("renew it"), "{error}");

    let error = good.dial_peer(late_address, TIMEOUT).await.unwrap_err();
    assert!(matches!(error, DialError::OutOfTime { .. }), "{error:?}");
    assert!(error.to_string().contains("renew"), "{error}");
}

#[tokio::test]
async fn expired_certificate_does_not_replace_a_valid_one() {
    let authority = authority(1);
    let (endpoint, _) = server(&authority, 1);
    let over = authority.issue_server(&identity(authority.cluster(), 1), Duration::ZERO).unwrap();
    // It expires within this second, so it is invalid by the next.
    let refused = soon(async {
        loop {
            match endpoint.reload(&over, authority.cert_pem()) {
                Err(error) => return error,
                Ok(()) => tokio::time::sleep(Duration::from_millis(20)).await,
            }
            let good = config(&authority, 1).credentials;
            endpoint.reload(&good, authority.cert_pem()).unwrap();
        }
    });
    let refused = refused.await;
    let ReloadError::Credentials(CredentialsError::Expired { .. }) = refused else {
        panic!("{refused:?}")
    };
}

#[tokio::test]
async fn renewed_certificate_keeps_the_key_and_extends_the_validity() {
    let authority = authority(1);
    let (endpoint, address) = server(&authority, 1);
    let identity = identity(authority.cluster(), 1);
    let old = authority.issue_server(&identity, Duration::from_secs(1000)).unwrap();
    let new = authority.renew_server(&identity, &old.cert_pem, SERVER_VALIDITY).unwrap();
    assert_ne!(new, old.cert_pem);

    let both = Credentials { cert_pem: new, key_pem: old.key_pem };
    endpoint.reload(&both, authority.cert_pem()).unwrap();

    let (other, _) = server(&authority, 2);
    assert_eq!(other.dial_peer(address, TIMEOUT).await.unwrap().1, identity);
}

#[tokio::test]
async fn two_authorities_of_one_cluster_are_trusted_while_one_replaces_the_other() {
    let old = authority(1);
    let new = authority(1);
    let both = format!("{}{}", old.cert_pem(), new.cert_pem());
    let bundled = |authority, number| {
        let config =
            ServerEndpointConfig { authority_pem: both.clone(), ..config(authority, number) };
        let endpoint = Endpoint::server(config).unwrap();
        let address = endpoint.local_addr().unwrap();
        (endpoint, address)
    };
    let (a, a_address) = bundled(&old, 1);
    let (b, b_address) = bundled(&new, 2);
    peers(&a, &b).await;
    peers(&b, &a).await;
    // A client that pinned either finds the servers that it signed.
    let client = Endpoint::client().unwrap();
    for (address, authority) in [(a_address, &old), (b_address, &new)] {
        client.dial_server(address, &trust(authority.fingerprint()), TIMEOUT).await.unwrap();
    }
    let error = client.dial_server(a_address, &trust(new.fingerprint()), TIMEOUT).await;
    assert!(matches!(error, Err(DialError::WrongCluster { .. })), "{error:?}");

    // With the old one gone from the file, its servers are refused.
    let credentials = config(&new, 2).credentials;
    b.reload(&credentials, new.cert_pem()).unwrap();
    let error = b.dial_peer(a_address, TIMEOUT).await.unwrap_err();
    assert!(matches!(error, DialError::WrongCluster { .. }), "{error:?}");
}
