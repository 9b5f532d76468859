//! The web app's serverless tests, type checks and lints. They run in parallel with all others,
//! since they spend half their time waiting.

use chatty_tests::{Browser, run_script};

/// Exit code of `scripts/page` when a prerequisite is missing. `scripts/test` has already reported
/// which one.
const NOT_RUN: i32 = 77;

#[test]
fn web_app_tests_pass() {
    if !Browser::is_available() {
        return;
    }
    let done = run_script("page", &["test"]);
    let said = [done.stdout, done.stderr].concat();
    let said = String::from_utf8_lossy(&said);
    if done.status.code() == Some(NOT_RUN) {
        eprintln!("not tried: {said}");
        return;
    }
    assert!(done.status.success(), "{said}");
}
