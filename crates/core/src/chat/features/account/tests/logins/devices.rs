//! Approved devices and app passwords.

use super::*;
use crate::chat::features::account::app_passwords::{AppPassword, CreateAppPassword};
use crate::chat::features::account::approval::*;
use crate::chat::features::account::devices::RevokeDevice;
use crate::kit::with;
use crate::types::token::Token;

pub(super) fn approved(cluster: &mut Cluster, by: &User, secret: u8) -> User {
    let request = AwaitApproval::new([secret; 32], "tablet".into());
    refused(cluster.enter(by.server, &request), "not been approved");
    cluster.succeeds(by, &ApproveDevice::new(request.code()));
    cluster.enter(by.server, &request).unwrap()
}

pub(super) fn revocation(user: &User) -> RevokeDevice {
    RevokeDevice { device: Token::unverified(&user.token).unwrap().given.unwrap().device }
}

#[test]
fn approval_spans_servers_and_expires() {
    let (mut cluster, _) = Cluster::new();
    let ann = cluster.with_factor("ann");
    let [request, late] = [1, 2].map(|n| AwaitApproval::new([n; 32], "tablet".into()));
    let approval = ApproveDevice::new(request.code());
    assert!(cluster.submit(&ann, &approval).contains("no device is waiting"));
    refused(cluster.enter(1, &request), "not been approved");
    cluster.succeeds(&ann, &FindApproval::new(request.code().to_lowercase().replace('-', "")));
    assert_eq!(cluster.update::<WaitingDevice>().name, "tablet");
    cluster.succeeds(&ann, &approval);
    cluster.servers.kill(1);
    refused(cluster.enter(2, &late), "not been approved");
    assert_eq!(cluster.enter(2, &request).unwrap().account, ann.account);
    cluster.skip(Duration::from_mins(11));
    assert!(
        cluster.submit(&ann, &ApproveDevice::new(late.code())).contains("no device is waiting")
    );
    refused(cluster.enter(2, &request), "not been approved");
}

#[test]
fn approval_counts_unless_its_device_was_already_revoked() {
    let (mut cluster, _) = Cluster::new();
    let phone = cluster.with_password("ann");
    let tablet = approved(&mut cluster, &phone, 1);
    let stolen = cluster.resume(2, &phone).unwrap();
    cluster.isolate_third();
    cluster.succeeds(&tablet, &revocation(&phone));
    let second = approved(&mut cluster, &stolen, 2);
    let third = approved(&mut cluster, &second, 3);
    let replacement = approved(&mut cluster, &tablet, 4);
    cluster.heal();
    let ended = [&second, &third, &tablet, &replacement].map(|it| cluster.was_disconnected(it));
    assert_eq!(ended, [true, true, false, false]);
}

#[test]
fn app_password_replaces_the_code_until_it_is_revoked() {
    let (mut cluster, _) = Cluster::new();
    let ann = cluster.with_factor("ann");
    cluster.with_password("bob");
    cluster.succeeds(&ann, &CreateAppPassword::new("irc".into()));
    let password = cluster.update::<AppPassword>().password;
    assert!(!cluster.is_stored(password.reveal()));
    let as_user = |name| Login { password: password.clone(), ..login(name) };
    refused(cluster.enter(1, &as_user("bob")), "wrong name or password");
    let irc = cluster.enter(1, &as_user("ann")).unwrap();
    assert!(cluster.submit(&irc, &CreateAppPassword::new("more".into())).contains("can't do that"));
    let takeover = with!(cluster.enrolment("ann"), login = as_user("ann"));
    refused(cluster.enter(1, &takeover), "wrong name or password");
    cluster.succeeds(&ann, &revocation(&irc));
    assert!(cluster.was_disconnected(&irc));
    refused(cluster.enter(2, &as_user("ann")), "wrong name or password");
}

#[test]
fn guest_adds_a_device_which_ends_with_their_first_password() {
    let (mut cluster, _) = Cluster::new();
    let ann = cluster.guest(1, "ann");
    let phone = approved(&mut cluster, &ann, 1);
    let phone = cluster.resume(2, &phone).unwrap();
    let tablet = approved(&mut cluster, &phone, 2);
    assert_eq!([phone.account, tablet.account], [ann.account; 2]);
    cluster.succeeds(&phone, &registration("ann"));
    assert!([&ann, &tablet].into_iter().all(|it| cluster.resume(0, it).is_err()));
}
