//! Resetting a forgotten password with the real programs.

use std::process::Output;

use chatty_tests::{TestCluster, TestUser};

/// Runs a `chatty-server` command on the cluster's folder.
fn operate(cluster: &TestCluster, arguments: &[&str]) -> Output {
    let dir = cluster.dir();
    cluster.run_server_command(
        &[arguments, &["--dir", dir.to_str().expect("a readable path")]].concat(),
    )
}

#[track_caller]
fn first_line(done: &Output) -> String {
    assert!(done.status.success(), "{done:?}");
    String::from_utf8_lossy(&done.stdout).lines().next().expect("a line").to_owned()
}

/// Makes ann the owner, and registers them and bob.
#[track_caller]
fn owner_and_user(cluster: &TestCluster) -> (TestUser, TestUser) {
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    ann.ok(&["own", &first_line(&operate(cluster, &["owner"]))]);
    for user in [&ann, &bob] {
        first_line(&user.run_with_input(&["register"], b"correct horse\n"));
    }
    cluster.wait_converged();
    (ann, bob)
}

/// Pastes a link and a new password into `chatty accept`.
fn accept(user: &TestUser, link: &str, password: &str) -> Output {
    user.run_with_input(&["accept", "--json"], format!("{link}\n{password}\n").as_bytes())
}

#[test]
fn reset_link_works_once_while_server_is_down_and_names_issuer() {
    let cluster = TestCluster::up(3);
    let (ann, bob) = owner_and_user(&cluster);
    assert!(bob.refused(&["reset-password", "ann"]).contains("only the owner"));
    let revoked = ann.ok(&["reset-password", "bob"]).remove(0);
    assert_eq!(ann.ok(&["reset-password", "--list"])[0]["nick"], "bob");
    ann.ok(&["reset-password", "bob", "--revoke"]);
    assert!(ann.ok(&["reset-password", "--list"]).is_empty());
    cluster.wait_converged();
    assert!(
        !accept(&bob, revoked["links"][0].as_str().unwrap(), "battery staple").status.success()
    );
    let created = ann.ok(&["reset-password", "bob"]);
    assert_eq!((&created[0]["type"], &created[0]["nick"]), (&"reset-link".into(), &"bob".into()));
    let link = created[0]["links"][0].as_str().expect("a link");
    cluster.wait_converged();
    cluster.ok(&["kill", "s1"]);

    let laptop = bob.on_computer("laptop");
    let done = first_line(&accept(&laptop, link, "battery staple"));
    assert_eq!(done, r#"{"type":"password-reset","nick":"bob"}"#);
    let devices = laptop.ok(&["devices"]);
    assert_eq!((devices.len(), &devices[0]["resets"][0]["by"]), (1, &"ann".into()), "{devices:?}");
    let reason = bob.refused(&["rooms"]);
    assert!(
        reason.contains("Your password was reset on 2") && reason.contains("from ann"),
        "{reason}"
    );

    let again = accept(&bob, link, "another horse");
    assert!(String::from_utf8_lossy(&again.stderr).contains("already used"), "{again:?}");
    first_line(&bob.run_with_input(&["login", "bob"], b"battery staple\n"));
    let (_, secret) = link.rsplit_once('/').expect("a link");
    assert!(cluster.names().iter().all(|name| !cluster.log_of(name).contains(secret)));
}

#[test]
fn owner_can_get_reset_link_on_server() {
    let cluster = TestCluster::up(1);
    let (ann, _) = owner_and_user(&cluster);
    assert!(ann.refused(&["reset-password", "ann"]).contains("chatty-server reset-password"));
    let unknown = operate(&cluster, &["reset-password", "nobody"]);
    assert!(
        String::from_utf8_lossy(&unknown.stderr).contains("No account is named"),
        "{unknown:?}"
    );

    let link = first_line(&operate(&cluster, &["reset-password", "ann"]));
    // This computer is still logged in.
    first_line(&accept(&ann, &link, "battery staple"));
    ann.ok(&["people"]);
    let devices = ann.run_with_input(&["devices"], b"");
    assert!(String::from_utf8_lossy(&devices.stdout).contains("from a server operator"));

    let link = first_line(&operate(&cluster, &["reset-password", "bob"]));
    first_line(&operate(&cluster, &["config", "set", "require_second_factor", "yes"]));
    assert_eq!(
        first_line(&accept(&cluster.user("bob"), &link, "battery staple")),
        r#"{"type":"password-reset","nick":"bob"}"#
    );
}
