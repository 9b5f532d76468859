//! Calls in real browsers, in a network namespace. The steps are in `tests/browser/calls`.

use std::process::Command;

use chatty_tests::{Browser, programs, repository};

fn run(arguments: &[&str]) {
    let can_isolate = Command::new(repository().join("tests/machines.sh"))
        .arg("probe")
        .status()
        .unwrap()
        .success();
    if !can_isolate || !Browser::is_available() {
        return eprintln!("skipped: this needs root and a browser");
    }
    let status = Command::new("unshare")
        .args(["--net", "--pid", "--fork", "--kill-child", "--mount-proc", "node"])
        .arg(repository().join("tests/browser/calls/main.js"))
        .arg("--programs")
        .arg(programs())
        .args(arguments)
        .status()
        .unwrap();
    assert!(status.success(), "the output names the step that failed");
}

#[test]
fn chromium_calls_in_a_local_cluster() {
    run(&["--browser", "chromium", "--part", "local"]);
}

mod long {
    use super::run;

    #[test]
    #[ignore = "long"]
    fn chromium_and_firefox_talk_while_servers_fail() {
        run(&["--browser", "firefox", "--part", "failures"]);
    }

    /// A benchmark: the silence at each failure, without the load of video.
    #[test]
    #[ignore = "long"]
    fn voices_return_after_each_failure() {
        run(&["--browser", "firefox", "--part", "voices"]);
    }

    #[test]
    #[ignore = "long"]
    fn common_complaints_do_not_apply() {
        run(&["--browser", "chromium", "--part", "complaints"]);
    }
}
