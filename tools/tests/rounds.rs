//! A short round of each fault, using the program that runs the long ones. Killing one server is
//! tested at every commit with a partition, and the others before a release.

use std::path::PathBuf;
use std::process::{Command, Output, Stdio};

use chatty_tests::{LONG, eventually, processes_of, programs};

/// Runs the binary in its own directory, which it removes if all guarantees held.
#[track_caller]
fn run(arguments: &[&str]) -> Output {
    // Build first so that build time doesn't count toward the round.
    programs();
    let name = format!("chatty-rounds-{}-{}", arguments[0], std::process::id());
    let folder: PathBuf = std::env::temp_dir().join(name);
    let done = Command::new(env!("CARGO_BIN_EXE_chatty-rounds"))
        .args(arguments)
        .arg("--folder")
        .arg(&folder)
        .stdin(Stdio::null())
        .output()
        .expect("it runs");
    let out = String::from_utf8_lossy(&done.stdout);
    let errors = String::from_utf8_lossy(&done.stderr);
    println!("{errors}{out}");
    assert!(done.status.success(), "see {}", folder.display());
    assert!(!folder.exists(), "nothing stays of a run that kept every promise");
    done
}

/// Returns the total of a table column. Headings are right-aligned.
#[track_caller]
fn total(done: &Output, heading: &str) -> String {
    let out = String::from_utf8_lossy(&done.stdout);
    let headings = out.lines().find(|line| line.contains(heading)).expect("a heading");
    let end = headings.find(heading).expect("it is there") + heading.len();
    let totals = out.lines().find(|line| line.trim_start().starts_with("all ")).expect("totals");
    let column = totals.get(..end).expect("as long as the headings");
    column.rsplit("  ").next().unwrap_or_default().trim().to_owned()
}

#[track_caller]
fn assert_guarantees(done: &Output) {
    for heading in ["  lost", "of these lost", "saved by its sender", "doubled", "other faults"] {
        assert_eq!(total(done, heading), "0", "{heading}");
    }
    let count = |heading| total(done, heading).parse::<usize>().expect("a number");
    let sent = count("sent");
    let replicated = count("replicated");
    assert!(replicated > 100, "only {replicated} messages were replicated");
    let refused = count("refused");
    let not_known = count("not known");
    assert_eq!(sent, replicated + refused + not_known, "all that was taken is replicated");
    // Only users removed from a room are rejected, and the outcome is only unknown if their server
    // dies at that moment.
    assert!(refused + not_known < sent / 10, "{refused} refused, {not_known} not known");
    let out = String::from_utf8_lossy(&done.stdout);
    let idle = out.lines().find_map(|line| line.strip_prefix("rules that had nothing to judge: "));
    // The round is short and has no partitions.
    let may = ["replicated in a minority", "called complete", "not marked late"];
    let idle: Vec<_> = idle.into_iter().flat_map(|idle| idle.split(", ")).collect();
    assert!(idle.iter().all(|rule| may.contains(rule)), "nothing is proven of {idle:?}");
    assert!(out.contains("of all rounds are as they were on every server"), "{out}");
}

#[test]
fn kill_round_keeps_guarantees() {
    let done = run(&["kill", "--rounds", "1", "--seed", "1"]);
    assert_guarantees(&done);
    let stall = total(&done, "of the killed one's");
    assert!(stall.ends_with(" ms") && stall != "0 ms", "a client was attached to it: {stall}");
}

#[test]
fn failover_ends_with_what_was_sent_lost_and_doubled() {
    let done = run(&["failover", "--seconds", "1", "--seed", "1"]);
    let out = String::from_utf8_lossy(&done.stdout);
    let count = |label: &str| -> usize {
        let rest = out.lines().find_map(|line| line.trim_start().strip_prefix(label));
        rest.expect(label).trim().parse().expect("a number")
    };
    assert_eq!(["Servers killed", "Lost", "Doubled"].map(count), [1, 0, 0]);
    assert!((100..=count("Messages sent")).contains(&count("acknowledged")), "{out}");
    assert_eq!(out.lines().last(), Some("PASSED: every guarantee held (seed 1)"));
}

#[test]
fn run_that_is_killed_during_its_setup_leaves_no_server() {
    programs();
    let folder = std::env::temp_dir().join(format!("chatty-rounds-early-{}", std::process::id()));
    let mut command = Command::new(env!("CARGO_BIN_EXE_chatty-rounds"));
    let mut run = command.args(["kill", "--folder"]).arg(&folder).spawn().expect("it runs");
    eventually("the first server runs", LONG, || {
        let processes = processes_of(&folder);
        let is_running = processes.values().any(|line| line.contains("\0run\0--config\0"));
        is_running.then_some(()).ok_or_else(|| format!("{processes:?}"))
    });

    run.kill().expect("it is our child");
    run.wait().expect("it is our child");

    eventually("nothing of it runs", LONG, || {
        let processes = processes_of(&folder);
        processes.is_empty().then_some(()).ok_or_else(|| format!("{processes:?}"))
    });
    std::fs::remove_dir_all(&folder).expect("its folder");
}

#[test]
fn existing_directory_is_rejected_and_untouched() {
    let folder = std::env::temp_dir().join(format!("chatty-rounds-mine-{}", std::process::id()));
    std::fs::create_dir(&folder).expect("a new folder");
    let done = Command::new(env!("CARGO_BIN_EXE_chatty-rounds"))
        .args(["kill", "--rounds", "1", "--folder"])
        .arg(&folder)
        .stdin(Stdio::null())
        .output()
        .expect("it runs");
    assert_eq!(done.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&done.stderr).contains("exists"), "{done:?}");
    std::fs::remove_dir(&folder).expect("it is there, and empty");
}

/// Partitions three servers for this many seconds. It needs root.
fn assert_both_sides_chat(seconds: &str) {
    let done = run(&["partition", "--seconds", seconds, "--seed", "1"]);
    let out = String::from_utf8_lossy(&done.stdout);
    let side = |name: &str| -> Vec<usize> {
        let row = out.lines().find(|line| line.trim_start().starts_with(name)).expect("its row");
        let counts = row.split(") ").nth(1).unwrap_or_default().split_whitespace();
        counts.map_while(|count| count.parse().ok()).collect()
    };
    // Columns: sent, replicated, stored, rejected, unacknowledged before the partition healed.
    let majority = side("majority (s1 s2)");
    let minority = side("minority (s3)");
    assert!(majority[0] > 300 && majority[1] > 300, "the majority keeps chatting: {out}");
    assert!(minority[0] > 150 && minority[2] > 50, "the minority accepts messages: {out}");
    assert_eq!((minority[1], minority[3]), (0, 0), "replicated and refused in a minority");
}

#[test]
fn partition_with_users_on_both_sides_keeps_guarantees() {
    assert_both_sides_chat("15");
}

mod long {
    use super::*;

    mod timing {
        #[test]
        #[ignore = "long"]
        fn both_sides_chat_within_four_seconds_of_a_partition() {
            super::assert_both_sides_chat("4");
        }

        #[test]
        #[ignore = "long"]
        fn nobody_waits_over_ten_seconds_at_a_half_dead_server() {
            super::run(&["half-dead"]);
        }
    }

    #[test]
    #[ignore = "long"]
    fn kill_all_round_keeps_guarantees() {
        assert_guarantees(&run(&["all", "--rounds", "1", "--seed", "1"]));
    }

    #[test]
    #[ignore = "long"]
    fn wipe_round_keeps_guarantees() {
        assert_guarantees(&run(&["wipe", "--rounds", "1", "--seed", "1"]));
    }
}
