//! Counts the web app's bytes and renders. `tests/browser/costs.js` measures them, also for `scripts/bench rooms`.

use std::process::{Command, Stdio};

use chatty_tests::team::{Site, Team};
use chatty_tests::{Browser, TestCluster, programs, repository};
use serde_json::Value;

use super::logged_in;

/// What a reconnection may transfer for each conversation: 100 kB for 300, and some more for the open room.
const BYTES_PER_CONVERSATION: f64 = 300.0;
const BYTES_OF_OPEN_ROOM: f64 = 6000.0;

#[test]
fn reconnecting_fetches_no_page_and_a_message_renders_once() {
    if !Browser::is_available() {
        return;
    }
    let cluster = TestCluster::up(1);
    let site = Site { dir: cluster.dir(), programs: programs().into() };
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let team = Team::create(&site, 1).await.unwrap();
        team.post().await.unwrap();
        team.leave().await;
    });
    let token = logged_in(&cluster, "ann").ok(&["token", "create", "costs"]).remove(0);
    let output = Command::new("node")
        .arg(repository().join("tests/browser/costs.js"))
        .args(["--address", &cluster.web_address("s1")])
        .args(["--token", token["token"].as_str().unwrap()])
        .stderr(Stdio::inherit())
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
    let costs: Value = serde_json::from_slice(&output.stdout).unwrap();
    let number = |path: &str| costs.pointer(path).and_then(Value::as_f64).unwrap();
    let allowed = BYTES_OF_OPEN_ROOM + BYTES_PER_CONVERSATION * number("/rooms");
    assert!(number("/reconnection/bytes") < allowed, "{costs}");
    assert_eq!(costs["message"]["renders"], 1, "{costs}");
    assert!(number("/cached_messages") > 0.0, "{costs}");
}
