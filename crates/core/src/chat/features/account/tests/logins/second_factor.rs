//! One-time codes and recovery codes.

use super::*;
use crate::chat::features::account::devices::ListDevices;
use crate::chat::features::account::login::{GetLoginStatus, LoginStatus};
use crate::chat::features::account::password::ChangePassword;
use crate::chat::features::account::second_factor::WrongCodes;
use crate::chat::features::admin::cluster_settings::SetClusterSetting;
use crate::kit::with;
use crate::types::token::TokenKey;

fn with_code(code: &str) -> LoginWithCode {
    LoginWithCode::new(login("ann"), Secret::new(code), None)
}

fn next_code(cluster: &Cluster) -> LoginWithCode {
    with_code(SETUP.code_at(cluster.servers.now.wall_ms + 30_000).reveal())
}

fn recovery(n: usize) -> LoginWithCode {
    with_code(&SETUP.recovery_codes()[n])
}

fn password_change() -> ChangePassword {
    ChangePassword { old: Secret::new(PASSWORD), new: Secret::new(PASSWORD) }
}

#[test]
fn each_code_works_once_but_its_login_can_be_retried() {
    let (mut cluster, _) = Cluster::new();
    let before = cluster.with_password("ann");
    let typed = with_code(&SETUP.recovery_codes()[3].to_uppercase().replace('-', " "));
    for request in [cluster.enrolment("ann"), next_code(&cluster), typed] {
        let mid = cluster.fresh_mid();
        cluster.enter_as(mid, 0, &request).unwrap();
        cluster.enter_as(mid, 1, &request).unwrap();
        let expected = if request.change.is_some() { "needs a code" } else { "already used" };
        refused(cluster.enter(2, &request), expected);
    }
    assert!(cluster.was_disconnected(&before));
    refused(cluster.resume(1, &before), "second factor was changed");
    refused(cluster.enter(1, &login("ann")), "needs a code");
    let mid = cluster.fresh_mid();
    let ann = cluster.enter_as(mid, 0, &recovery(0)).unwrap();
    cluster.succeeds(&ann, &GetLoginStatus {});
    assert_eq!(cluster.update::<LoginStatus>().recovery_codes_left, 8);
    cluster.skip(Duration::from_mins(3));
    refused(cluster.enter_as(mid, 0, &recovery(0)), "already used");
}

#[test]
fn ten_wrong_codes_block_the_app_for_a_day_but_not_recovery_codes() {
    let (mut cluster, _) = Cluster::new();
    cluster.with_factor("ann");
    let mut stranger = with_code("000000");
    stranger.login.password = Secret::new("a guess");
    refused(cluster.enter(0, &stranger), "wrong name or password");
    (0..10).for_each(|_| refused(cluster.enter(0, &with_code("000000")), "wrong code;"));
    refused(cluster.enter(0, &next_code(&cluster)), "too many wrong codes");
    cluster.enter(0, &recovery(0)).unwrap();
    cluster.skip(Duration::from_hours(24));
    cluster.enter(0, &next_code(&cluster)).unwrap();
}

#[test]
fn password_change_keeps_the_factor_and_removal_needs_a_code() {
    let (mut cluster, _) = Cluster::new();
    let ann = cluster.with_factor("ann");
    cluster.succeeds(&ann, &password_change());
    cluster.succeeds(&ann, &GetLoginStatus {});
    let removal = |login: LoginWithCode| with!(login, change = Some(LoginChange::RemoveFactor));
    refused(cluster.enter(1, &removal(with_code(""))), "needs a code");
    cluster.enter(1, &removal(next_code(&cluster))).unwrap();
    cluster.enter(2, &login("ann")).unwrap();
}

#[test]
fn later_password_from_the_other_side_does_not_outlast_enrolment() {
    let (mut cluster, _) = Cluster::new();
    cluster.with_password("ann");
    cluster.isolate_third();
    cluster.enter(0, &cluster.enrolment("ann")).unwrap();
    let other = cluster.enter(2, &login("ann")).unwrap();
    cluster.succeeds(&other, &password_change());
    let other = cluster.enter(2, &login("ann")).unwrap();
    let crossed = User { server: 0, session: cluster.connect(0).session, ..other.clone() };
    let attach =
        Attach { minor: CLIENT_MINOR, token: other.token.clone(), nick: None, ..guest("") };
    cluster.request(&crossed, |_, _| Request::Attach(attach.clone()));
    cluster.pass(5000);
    assert!(cluster.submit(&crossed, &password_change()).contains("has not received"));
    cluster.heal();
    assert!(cluster.was_disconnected(&other) && cluster.was_disconnected(&crossed));
    refused(cluster.enter(2, &login("ann")), "needs a code");
}

#[test]
fn reset_removes_the_factor_once() {
    let (mut cluster, owner) = Cluster::new();
    let ann = cluster.with_factor("ann");
    let reset = cluster.reset_of(&owner, &ann);
    let mid = cluster.fresh_mid();
    cluster.enter_as(mid, 1, &reset).unwrap();
    cluster.enter(0, &cluster.enrolment("ann")).unwrap();
    refused(cluster.enter_as(mid, 1, &reset), "already used");
}

#[test]
fn only_recovery_codes_outlast_the_keys() {
    let (mut cluster, _) = Cluster::new();
    cluster.with_factor("ann");
    assert!(!cluster.is_stored(&SETUP.recovery_codes()[0].replace('-', "")));
    for n in 0..3 {
        cluster.servers.configs[n].token_key = TokenKey::new([99; 32]);
        cluster.servers.restart(n);
    }
    cluster.servers.link_all();
    cluster.pass(3000);
    refused(cluster.enter(0, &login("ann")), "needs a code");
    refused(cluster.enter(0, &next_code(&cluster)), "use a recovery code");
    cluster.enter(0, &recovery(0)).unwrap();
}

#[test]
fn requirement_leaves_only_enrolment() {
    let (mut cluster, owner) = Cluster::new();
    let ann = cluster.with_password("ann");
    let guest = cluster.guest(1, "bob");
    let require = SetClusterSetting::new("require_second_factor".into(), Some("on".into()), false);
    cluster.succeeds(&owner, &registration("olga"));
    assert!(cluster.submit(&owner, &require).contains("your own second factor first"));
    let owner = cluster.enter(1, &cluster.enrolment("olga")).unwrap();
    cluster.succeeds(&owner, &require);
    assert!(cluster.was_disconnected(&ann) && !cluster.was_disconnected(&guest));
    refused(cluster.resume(2, &ann), "requires a second factor");
    refused(cluster.enter(2, &login("ann")), "requires a second factor");
    cluster.enter(2, &cluster.enrolment("ann")).unwrap();
    let removal = with!(recovery(0), change = Some(LoginChange::RemoveFactor));
    refused(cluster.enter(2, &removal), "not turn it off");
}

#[test]
fn wrong_code_warns_the_user_unless_a_right_one_follows_or_the_password_changes() {
    let (mut cluster, _) = Cluster::new();
    let ann = cluster.with_factor("ann");
    let is_warned = |cluster: &mut Cluster| {
        cluster.succeeds(&ann, &ListDevices {});
        !updates_of::<WrongCodes>(&cluster.received).is_empty()
    };
    cluster.skip(Duration::from_mins(10));
    refused(cluster.enter(1, &with_code("000000")), "wrong code;");
    cluster.enter(1, &next_code(&cluster)).unwrap();
    assert!(!is_warned(&mut cluster));
    cluster.skip(Duration::from_mins(10));
    refused(cluster.enter(1, &with_code("000000")), "wrong code;");
    assert!(is_warned(&mut cluster));
    cluster.skip(Duration::from_mins(1));
    cluster.succeeds(&ann, &password_change());
    assert!(!is_warned(&mut cluster));
}
