//! The credentials of a release, during and after an upgrade.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use chatty_tests::{LONG, Release, TestCluster, TestUser, eventually, http_request};
use serde_json::Value;

const PASSWORD: &str = "correct-horse";

#[track_caller]
fn with_password(user: &TestUser, arguments: &[&str], password: &str) {
    let done = user.run_with_input(arguments, password.as_bytes());
    assert!(done.status.success(), "{done:?}");
}

fn field(objects: &[Value], key: &str) -> String {
    objects[0][key].as_str().unwrap().to_owned()
}

#[test]
fn released_credentials_keep_their_documented_rights_during_a_rolling_upgrade() {
    assert_credentials_keep_their_rights(Release::LAST);
}

fn assert_credentials_keep_their_rights(release: Release) {
    let cluster = TestCluster::down(3);
    let released = release.programs();
    cluster.start_with_roster_of(&released);
    let device = |name: &str, nick| {
        TestUser::new(&cluster.folder().join(name), &cluster.dir().to_string_lossy(), nick)
            .with_programs(&released)
    };
    let link = cluster.server("s1").with(&released).command(&["owner"]).output().unwrap().stdout;
    let [desk, phone, irc] = ["desk", "phone", "irc"].map(|name| device(name, "ann"));
    desk.ok(&["own", String::from_utf8(link).unwrap().lines().next().unwrap()]);
    with_password(&desk, &["register"], PASSWORD);
    let app_password = field(&desk.ok(&["app-password", "irssi"]), "password");
    let api_token = field(&desk.ok(&["token", "create", "bot"]), "token");
    let guest = device("guest", "bob");
    guest.ok(&["join", "ops"]);
    cluster.wait_converged();
    with_password(&phone, &["login", "ann"], PASSWORD);
    with_password(&irc, &["login", "ann"], &app_password);
    irc.ok(&["join", "deck"]);
    cluster.wait_converged();

    let check = |server: &str, is_upgraded: bool| {
        let [phone, irc, guest] = [&phone, &irc, &guest].map(|user| user.on(server));
        guest.ok(&["topic", "ops", server]);
        phone.ok(&["invite"]);
        assert_eq!(phone.ok(&["devices"]).len(), 3);
        irc.ok(&["room", "deck", "--topic-lock"]);
        irc.refused(&["suspend", "bob"]);
        irc.refused(&["app-password", "another"]);
        if is_upgraded {
            irc.refused(&["invite"]);
        }
        let url = format!("{}/api/v1/me", cluster.web_address(server));
        http_request("GET", &url, &[&format!("Authorization: Bearer {api_token}")], b"").ok();
    };
    // Each check stores a token that this server issued, which the next one has to accept.
    cluster.ok(&["stop", "s2"]);
    cluster.ok(&["start", "s2"]);
    cluster.wait_linked();
    for (server, is_upgraded) in [("s2", true), ("s3", false), ("s2", true)] {
        check(server, is_upgraded);
    }
    cluster.ok(&["rolling-restart"]);
    check("s3", true);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn credentials_of_fourth_release_keep_their_documented_rights() {
        assert_credentials_keep_their_rights(Release::Fourth);
    }

    #[test]
    #[ignore = "long"]
    fn credentials_of_fifth_release_keep_their_documented_rights() {
        assert_credentials_keep_their_rights(Release::Fifth);
    }

    #[test]
    #[ignore = "long"]
    fn device_that_an_app_password_approved_at_a_released_server_ends_with_the_upgrade() {
        let cluster = TestCluster::down(3);
        let released = Release::Fourth.programs();
        cluster.start_with_roster_of(&released);
        let [desk, irc, stolen] = ["desk", "irc", "stolen"].map(|name| {
            TestUser::new(&cluster.folder().join(name), &cluster.dir().to_string_lossy(), "ann")
                .with_programs(&released)
        });
        with_password(&desk, &["register"], PASSWORD);
        cluster.wait_converged();
        cluster.ok(&["stop", "s3"]);
        let app_password = field(&desk.on("s1").ok(&["app-password", "irssi"]), "password");
        with_password(&irc.on("s1"), &["login", "ann"], &app_password);
        cluster.ok(&["stop", "s1", "s2"]);

        let mut behind = cluster.server("s3").with(&released).started(&[]);
        let mut login = stolen.on("s3").command(&["login", "--approve"]);
        let mut login = login.stdout(Stdio::piped()).spawn().unwrap();
        let mut printed = BufReader::new(login.stdout.take().unwrap()).lines();
        let code = printed.next().unwrap().unwrap();
        eventually("0.3.0 accepts the approval", LONG, || {
            let ran = irc.on("s3").run(&["approve", &code, "--yes"]);
            ran.status.success().then_some(()).ok_or(ran.errors)
        });
        assert!(login.wait().unwrap().success());
        behind.stop().unwrap();

        cluster.start_all();
        cluster.wait_converged();
        stolen.refused(&["rooms"]);
        irc.ok(&["rooms"]);
        assert_eq!(desk.ok(&["devices"]).len(), 2);
    }
}
