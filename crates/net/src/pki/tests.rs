//! Tests of certificates and the cluster authority.

use super::*;

fn identity(cluster: u128) -> Identity {
    Identity {
        cluster: ClusterId::new(cluster),
        slot: ServerName::new("s1").unwrap(),
        generation: u64::MAX,
        server: ServerId::new(7),
    }
}

fn der(pem: &str) -> CertificateDer<'static> {
    CertificateDer::from_pem_slice(pem.as_bytes()).unwrap()
}

#[test]
fn identity_and_validity_round_trip_through_a_certificate() {
    let authority = Authority::generate(ClusterId::new(1)).unwrap();
    let issued = authority.issue_server(&identity(1), SERVER_VALIDITY).unwrap();

    let (read, validity) = Identity::from_certificate(&der(&issued.cert_pem)).unwrap();

    assert_eq!(read, identity(1));
    let left = validity.remaining(SystemTime::now());
    let expected = SERVER_VALIDITY - Duration::from_secs(60)..=SERVER_VALIDITY;
    assert!(expected.contains(&left), "{left:?}");
}

#[test]
fn a_loaded_authority_is_the_one_that_was_saved() {
    let created = Authority::generate(ClusterId::new(1)).unwrap();
    let loaded = Authority::load(created.cert_pem(), &created.key_pem()).unwrap();
    assert_eq!(
        (loaded.cluster(), loaded.fingerprint()),
        (ClusterId::new(1), created.fingerprint())
    );
    loaded.issue_server(&identity(1), SERVER_VALIDITY).unwrap();
}

#[test]
fn an_authority_is_not_loaded_with_the_key_of_another() {
    let one = Authority::generate(ClusterId::new(1)).unwrap();
    let other = Authority::generate(ClusterId::new(1)).unwrap();
    let error = Authority::load(one.cert_pem(), &other.key_pem()).unwrap_err();
    assert_eq!(error, PkiError::KeyMismatch);
}

#[test]
fn authority_issues_only_for_its_own_cluster() {
    let authority = Authority::generate(ClusterId::new(1)).unwrap();
    let error = authority.issue_server(&identity(2), SERVER_VALIDITY).unwrap_err();
    let authority = ClusterId::new(1);
    let requested = ClusterId::new(2);
    assert_eq!(error, PkiError::OtherCluster { authority, asked: requested });
}

#[test]
fn an_authority_is_not_a_server_and_a_server_not_an_authority() {
    let authority = Authority::generate(ClusterId::new(1)).unwrap();
    let server = authority.issue_server(&identity(1), SERVER_VALIDITY).unwrap();
    assert_eq!(
        Identity::from_certificate(&der(authority.cert_pem())),
        Err(PkiError::NotOfChatty { expected: "server" })
    );
    assert_eq!(
        authority_cluster(&der(&server.cert_pem)),
        Err(PkiError::NotOfChatty { expected: "authority" })
    );
}

#[test]
fn fingerprint_round_trips_and_rejects_other_text() {
    let fingerprint = Authority::generate(ClusterId::new(1)).unwrap().fingerprint();
    let text = fingerprint.to_string();
    assert_eq!(text.len(), 64);
    assert_eq!(text.parse(), Ok(fingerprint));
    assert_eq!(text.to_uppercase().parse(), Ok(fingerprint));
    let blank = format!(" {}", &text[1..]);
    let sign = format!("+{}", &text[1..]);
    let longer = format!("{text}00");
    let accents = "é".repeat(32);
    for bad in ["", &text[1..], &text[2..], &longer, &blank, &sign, &accents] {
        assert_eq!(bad.parse::<Fingerprint>(), Err(NotAFingerprint), "{bad}");
    }
}

#[test]
fn the_name_in_a_certificate_has_four_parts_and_no_more() {
    let path = identity(1).uri().strip_prefix(SCHEME).unwrap().to_owned();
    assert_eq!(Identity::from_path(&path), Some(identity(1)));
    for bad in [format!("{path}/x"), path.replace("s1", "S 1"), path.replace("/s1", "")] {
        assert_eq!(Identity::from_path(&bad), None, "{bad}");
    }
}
