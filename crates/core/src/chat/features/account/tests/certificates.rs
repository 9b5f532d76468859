//! Logging in with a client certificate.

use super::accounts::{PASSWORD, attach_logged_in, log_in, registered};
use crate::chat::features::account::certificate::{AddCertificate, Fingerprint};
use crate::chat::features::account::devices::RevokeDevice;
use crate::chat::features::account::password::ChangePassword;
use crate::chat::tests::world::*;
use crate::types::secret::Secret;

const LAPTOP: Fingerprint = Fingerprint([1; 32]);

#[test]
fn certificate_logs_in_to_its_account_until_it_is_revoked() {
    let (mut world, ann, welcome) = registered();
    let (bob, _) = world.guest("bob");
    assert!(
        world
            .exchange(bob, |n| numbered_request(n, &AddCertificate(LAPTOP)))
            .concat()
            .contains("Forbidden")
    );
    world.exchange(ann, |n| numbered_request(n, &AddCertificate(LAPTOP)));
    assert_eq!(world.replica.certificate_login("bob", LAPTOP), None);
    assert_eq!(world.replica.certificate_login("ann", Fingerprint([2; 32])), None);
    let login = (world.session(), world.replica.certificate_login("Ann", LAPTOP).unwrap());
    assert_eq!(attach_logged_in(&mut world, &login).account, welcome.account);

    world.exchange(ann, |n| numbered_request(n, &RevokeDevice { device: LAPTOP.device() }));
    assert!(world.transcript(login.0).concat().contains("BadToken"));
    assert!(
        world
            .exchange(ann, |n| numbered_request(n, &AddCertificate(LAPTOP)))
            .concat()
            .contains("was revoked")
    );
    assert_eq!(world.replica.certificate_login("ann", LAPTOP), None);
}

#[test]
fn certificate_must_be_added_again_after_a_password_change() {
    let (mut world, ann, _) = registered();
    world.exchange(ann, |n| numbered_request(n, &AddCertificate(LAPTOP)));
    let change = ChangePassword { old: Secret::new(PASSWORD), new: Secret::new("another horse") };
    world.exchange(ann, |n| numbered_request(n, &change));
    assert_eq!(world.replica.certificate_login("ann", LAPTOP), None);
    world.exchange(ann, |n| numbered_request(n, &AddCertificate(LAPTOP)));
    assert!(world.replica.certificate_login("ann", LAPTOP).is_some());
}

#[test]
fn certificates_end_with_the_device_that_they_came_from() {
    let (mut world, ann, welcome) = registered();
    let phone = log_in(&mut world, 1, "ann", PASSWORD).unwrap();
    attach_logged_in(&mut world, &phone);
    world.exchange(phone.0, |n| numbered_request(n, &AddCertificate(LAPTOP)));
    let login = (world.session(), world.replica.certificate_login("ann", LAPTOP).unwrap());
    attach_logged_in(&mut world, &login);
    let both = [LAPTOP, Fingerprint([2; 32])];
    for certificate in both {
        world.exchange(login.0, |n| numbered_request(n, &AddCertificate(certificate)));
        assert!(world.replica.certificate_login("ann", certificate).is_some());
    }

    let device = world.replica.chat.state.device_named(welcome.account, "phone").unwrap();
    world.exchange(ann, |n| numbered_request(n, &RevokeDevice { device }));

    assert!(world.transcript(login.0).concat().contains("BadToken"));
    assert_eq!(both.map(|it| world.replica.certificate_login("ann", it)), [None, None]);
    assert_eq!(world.replica.chat.state.devices(welcome.account).len(), 1);
}
