//! What operators do: monitoring, backups, upgrades, and moving in and out.

use chatty_tests::system::output;
use chatty_tests::{LONG, Release, Server, TestCluster, eventually, http_get, repository, texts};

#[test]
fn health_fails_without_a_majority() {
    let cluster = TestCluster::up(3);
    let wait_for_status = |expected: u16| {
        eventually("the health changes", LONG, || {
            let (status, body) = http_get(cluster.base_port(), "/health", &[])?;
            (status == expected).then_some(()).ok_or(body)
        });
    };
    wait_for_status(200);
    cluster.user("ann").ok(&["verify"]);

    cluster.ok(&["kill", "s2", "s3"]);

    wait_for_status(503);
}

#[test]
fn backup_brings_the_messages_to_an_empty_machine() {
    let cluster = TestCluster::up(1);
    cluster.user("ann").send("lobby", "before");
    let backup = cluster.folder().join("backup").display().to_string();
    cluster.run_server_command_on("s1", "backup", &["--out", &backup]).unwrap();
    cluster.ok(&["kill", "s1"]);

    let server = Server::in_folder(cluster.folder().join("new"));
    let address = cluster.address("s1");
    let recover = ["recover", "--new-keys", "--from", &backup, "--address", &address];
    output(&mut server.command(&recover)).unwrap();

    let url = output(&mut server.command(&["url"])).unwrap();
    assert_eq!(cluster.user("bob").at(url.trim()).history("lobby"), ["before"]);
}

#[test]
fn slack_history_moves_in_and_on_to_another_cluster() {
    let first = TestCluster::up(1);
    let second = TestCluster::up(1);
    let slack = repository().join("tests/fixtures/slack-export").display().to_string();
    let export = first.folder().join("export").display().to_string();

    output(&mut first.server("s1").command(&["import", "slack", &slack])).unwrap();
    output(&mut first.server("s1").command(&["export", &export])).unwrap();
    output(&mut second.server("s1").command(&["import", "chatty", &export])).unwrap();

    let history = first.history("s1", "general");
    assert!(!history.is_empty());
    assert_eq!(texts(&second.history("s1", "general")), texts(&history));
}

#[test]
fn data_of_the_last_release_opens() {
    let sample = Release::LAST.sample("roster");
    let cluster = TestCluster::from_fixture(sample);
    cluster.start_all();
    cluster.assert_recorded_queries(sample, "s1");
}

#[test]
fn server_has_the_user_guide_with_its_pictures() {
    let cluster = TestCluster::up(1);
    let get = |path: &str| {
        chatty_tests::http_request("GET", &(cluster.web_address("s1") + path), &[], b"")
    };
    let page = get("/help.html").text();
    assert!(page.contains("<h1>User guide</h1>"), "{page}");
    let pictures: Vec<_> = page.split("<img src=\"").skip(1).collect();
    assert!(!pictures.is_empty());
    for picture in pictures {
        let path = picture.split('"').next().unwrap();
        assert_eq!(get(path).header("content-type"), Some("image/png"), "{path}");
    }
}
