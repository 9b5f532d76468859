//! Logging in with a client certificate.

use super::accounts::{PASSWORD, attach_logged_in, registered};
use crate::chat::features::account::certificate::{AddCertificate, Fingerprint};
use crate::chat::features::account::devices::RevokeDevice;
use crate::chat::features::account::password::ChangePassword;
use crate::chat::sessions::tests::world::*;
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
