//! Journeys that start their own servers. The steps are in the scripts in `tests/browser`.

use std::process::Command;

use chatty_tests::{Browser, programs, repository};

fn journey(script: &str, width: &str, language: &str) {
    if !Browser::is_available() {
        return;
    }
    let status = Command::new("unshare")
        .args(["--map-root-user", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"])
        .arg("node")
        .arg(repository().join("tests/browser").join(script))
        .args(["--width", width, "--language", language])
        .env("CHATTY_BUILT", programs())
        .status()
        .expect("unshare runs");
    assert!(status.success(), "the output names the step that failed");
}

#[test]
fn first_week_in_english_on_a_laptop() {
    journey("everyday.js", "1366", "en");
}

mod long {
    use super::journey;

    #[test]
    #[ignore = "long"]
    fn email_in_english_on_a_laptop() {
        journey("email.js", "1366", "en");
    }

    #[test]
    #[ignore = "long"]
    fn email_in_german_on_a_phone() {
        journey("email.js", "320", "de");
    }

    #[test]
    #[ignore = "long"]
    fn external_member_in_english_on_a_laptop() {
        journey("external.js", "1366", "en");
    }

    #[test]
    #[ignore = "long"]
    fn external_member_in_german_on_a_phone() {
        journey("external.js", "320", "de");
    }

    #[test]
    #[ignore = "long"]
    fn first_week_in_german_on_a_phone() {
        journey("everyday.js", "320", "de");
    }
}
