//! An owner and two newcomers use the whole web app without a slash command, while a server is
//! killed. The steps are in `tests/browser/team`.

use std::process::Command;

use chatty_tests::{Browser, TestCluster, repository};

fn first_day(browser: &str, width: &str) {
    if !Browser::is_available() {
        return;
    }
    let cluster = TestCluster::down(3);
    let port = cluster.base_port().to_string();
    let started = cluster.script(&["up", "--port", &port, "--guests", "no"]);
    let printed = String::from_utf8_lossy(&started.stderr);
    assert!(started.status.success(), "{printed}");
    let is_owner_link = |word: &&str| word.starts_with("http") && word.contains("#own/");
    let owner_link = printed.split_whitespace().find(is_owner_link).expect("the owner's link");
    assert!(owner_link.starts_with(&cluster.web_address("s1")), "{owner_link}");
    let status = Command::new("node")
        .arg(repository().join("tests/browser/team/main.js"))
        .args(["--browser", browser, "--width", width, "--link", owner_link])
        .args(["--kill", &cluster.pid("s1").to_string()])
        .status()
        .expect("scripts/check installs node");
    assert!(status.success(), "the output names the step that failed");
}

mod long {
    use super::first_day;

    #[test]
    #[ignore = "long"]
    fn first_day_in_chromium_on_a_phone() {
        first_day("chromium", "320");
    }

    #[test]
    #[ignore = "long"]
    fn first_day_in_chromium_on_a_laptop() {
        first_day("chromium", "1366");
    }

    #[test]
    #[ignore = "long"]
    fn first_day_in_firefox_on_a_laptop() {
        first_day("firefox", "1366");
    }

    #[test]
    #[ignore = "long"]
    fn first_day_in_firefox_on_a_phone() {
        first_day("firefox", "320");
    }
}
