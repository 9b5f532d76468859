//! A member reports messages, and a moderator and the owner handle them. The steps are in
//! `tests/browser/reports.js`.

mod long {
    use std::process::Command;

    use chatty_tests::{Browser, TestCluster, repository};

    fn report_and_handle(width: &str) {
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
        let status = Command::new("node")
            .arg(repository().join("tests/browser/reports.js"))
            .args(["--width", width, "--link", owner_link])
            .status()
            .expect("scripts/check installs node");
        assert!(status.success(), "the output names the step that failed");
    }

    #[test]
    #[ignore = "long"]
    fn reports_on_a_laptop() {
        report_and_handle("1366");
    }

    #[test]
    #[ignore = "long"]
    fn reports_on_a_phone() {
        report_and_handle("320");
    }
}
