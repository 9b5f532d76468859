//! The web app with the sample team's sixty rooms. The steps are in `tests/browser/sixty-rooms.js`.

use std::process::Command;

use chatty_tests::team::{Site, Team};
use chatty_tests::{Browser, TestCluster, programs, repository};

use super::operate;

fn catch_up(width: &str, language: &str) {
    if !Browser::is_available() {
        return;
    }
    let cluster = TestCluster::up(3);
    let site = Site { dir: cluster.dir(), programs: programs().into() };
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let team = Team::create(&site, 1).await.unwrap();
        team.post().await.unwrap();
        team.leave().await;
    });
    let printed = operate(&cluster, &["owner"]).unwrap();
    let secret = printed.trim().rsplit('/').next().unwrap();
    let status = Command::new("node")
        .arg(repository().join("tests/browser/sixty-rooms.js"))
        .args(["--link", &format!("{}/#own/{secret}", cluster.web_address("s1"))])
        .args(["--kill", &cluster.pid("s1").to_string()])
        .args(["--width", width, "--language", language])
        .status()
        .unwrap();
    assert!(status.success(), "the output names the step that failed");
}

#[test]
fn catching_up_in_english_on_a_laptop() {
    catch_up("1360", "en-US");
}

#[test]
fn catching_up_in_german_on_a_phone() {
    catch_up("390", "de");
}
