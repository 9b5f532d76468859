//! A server whose disk is slower than those of its peers.

use std::process::Command;

use chatty_tests::{TestCluster, http_request};

#[test]
fn credentials_start_and_end_at_once_on_a_server_with_a_slow_disk() {
    let cluster = TestCluster::up(3);
    cluster.ok(&["kill", "s3"]);
    let mut slow_disk = Command::new("strace");
    slow_disk.args(["-f", "--seccomp-bpf", "-o", "/dev/null", "-e", "trace=fdatasync"]);
    slow_disk.args(["-e", "inject=fdatasync:delay_exit=200ms"]);
    let _s3 = cluster.server("s3").inside(slow_disk).started(&[]);
    let ann = cluster.user("ann").on("s1");
    ann.ok(&["join", "ops"]);
    cluster.wait_converged();
    let server = cluster.web_address("s3");

    let token = ann.ok(&["token", "create", "bot"]).remove(0);
    let header = format!("Authorization: Bearer {}", token["token"].as_str().unwrap());
    let read = || http_request("GET", &format!("{server}/api/v1/me"), &[&header], b"").status;
    let created = read();
    cluster.wait_converged();
    ann.ok(&["token", "revoke", token["id"].as_str().unwrap()]);
    let of_token = [created, read()];

    let webhook = ann.ok(&["webhook", "create", "ops", "--name", "alerts"]).remove(0);
    let (_, secret) = webhook["urls"][0].as_str().unwrap().rsplit_once('/').unwrap();
    let url = format!("{server}/hooks/{secret}");
    let post = || http_request("POST", &url, &[], br#"{"text":"up"}"#).status;
    let created = post();
    cluster.wait_converged();
    ann.ok(&["webhook", "revoke", "ops", webhook["id"].as_str().unwrap()]);
    assert_eq!([of_token, [created, post()]], [[200, 401], [200, 404]]);
}
