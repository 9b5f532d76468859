//! A member uses reminders, scheduled messages, a user group, a poll, a link preview and
//! forwarding, while their server is killed. The steps are in `tests/browser/everyday.js`.

use std::process::Command;

use chatty_tests::{Browser, programs, repository};

fn first_week(width: &str, language: &str) {
    if !Browser::is_available() {
        return;
    }
    let status = Command::new("unshare")
        .args(["--map-root-user", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"])
        .arg("node")
        .arg(repository().join("tests/browser/everyday.js"))
        .args(["--width", width, "--language", language])
        .env("CHATTY_BUILT", programs())
        .env("CARGO_TARGET_DIR", programs().parent().expect("they are in a target folder"))
        .status()
        .expect("unshare runs");
    assert!(status.success(), "the output names the step that failed");
}

#[test]
fn first_week_in_english_on_a_laptop() {
    first_week("1366", "en");
}

#[test]
fn first_week_in_german_on_a_phone() {
    first_week("320", "de");
}
