//! A process with a stalled loop exits with the watchdog's exit code and report. The test runs its
//! own executable as that process.

use std::process::Command;
use std::time::Duration;

use chatty_server::runtime::watchdog::{Activity, EXIT_CODE, Heartbeat, Watchdog, end_process};

const STALLED: &str = "CHATTY_TEST_STALLED_LOOP";

#[test]
fn a_process_whose_loop_stands_still_ends_itself_and_says_where_it_stood() {
    if std::env::var_os(STALLED).is_some() {
        let heartbeat = Heartbeat::default();
        heartbeat.beat();
        heartbeat.set_activity(Activity::Persist);
        let limit = Duration::from_millis(100);
        let _watchdog = Watchdog::start(heartbeat, limit, end_process).expect("a thread");
        loop {
            std::thread::park();
        }
    }
    let name = "a_process_whose_loop_stands_still_ends_itself_and_says_where_it_stood";
    let ended = Command::new(std::env::current_exe().expect("this program"))
        .args(["--exact", name, "--nocapture"])
        .env(STALLED, "yes")
        .output()
        .expect("it runs again");
    let stderr = String::from_utf8_lossy(&ended.stderr);
    assert_eq!(ended.status.code(), Some(EXIT_CODE.into()), "{stderr}");
    assert!(stderr.contains("it is stuck at: output: a batch to the disk thread"), "{stderr}");
    assert!(stderr.contains("The watchdog is terminating the process"), "{stderr}");
}
