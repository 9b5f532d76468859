//! Input that was read is sent exactly once, whatever happens to the process that read it.

use std::collections::BTreeSet;
use std::io::Write;
use std::path::Path;
use std::process::Stdio;

use chatty_tests::{LONG, SHORT, StreamSender, TestCluster, eventually, files_below, text};
use nix::sys::signal::Signal;
use serde_json::Value;

const ROOM: &str = "lobby";

fn signal_all(cluster: &TestCluster, signal: Signal) {
    cluster.names().iter().for_each(|server| cluster.signal(server, signal));
}

/// Asserts that all servers have the same history and that it contains each line exactly once.
#[track_caller]
fn assert_each_once(cluster: &TestCluster, lines: &[String]) {
    let history = cluster.converged_history(ROOM);
    let mut sent: Vec<_> = history.iter().map(|message| text(message).to_owned()).collect();
    sent.sort();
    let mut lines = lines.to_vec();
    lines.sort();
    assert_eq!(sent, lines);
}

/// Returns the JSON objects about messages resent from an earlier run.
fn resent(objects: &[Value]) -> Vec<&Value> {
    objects.iter().filter(|object| object["type"] == "resent").collect()
}

#[test]
fn lines_read_before_sender_is_killed_are_resent_once() {
    let cluster = TestCluster::up(3);
    let file = cluster.folder().join("ann.outbox");
    let state = ["--state", file.to_str().expect("a readable path")];
    let ann = cluster.user("ann");
    let mut sender = ann.sender_with(ROOM, &state);
    let mut lines: Vec<String> = Vec::new();
    let mut sent = |sender: &mut StreamSender, count: usize| {
        let mut last = 0;
        for _ in 0..count {
            let line = format!("line {}", lines.len() + 1);
            last = sender.send_line(&line);
            lines.push(line);
        }
        (last, lines.clone())
    };

    // Pause with messages in flight: some are stored, some acknowledged and some neither.
    let (last, _) = sent(&mut sender, 50);
    sender.acknowledged(last);
    let (last, _) = sent(&mut sender, 400);
    sender.acknowledged(100);
    signal_all(&cluster, Signal::SIGSTOP);
    let (more, _) = sent(&mut sender, 300);
    assert!(more > last);
    sender.wait_until_journaled(more);
    sender.kill();

    // A second sender reads more lines while offline and is also killed.
    let mut sender = ann.sender_with(ROOM, &state);
    let (_, all) = sent(&mut sender, 100);
    sender.wait_until_journaled(100);
    sender.kill();

    signal_all(&cluster, Signal::SIGCONT);
    // Otherwise they might only be acknowledged as stored, and remain for another run.
    cluster.wait_linked();
    let done = ann.run(&[&["send", ROOM, "--stdin"][..], &state].concat());
    assert!(done.status.success(), "{done:?}");
    let again = resent(&done.objects);
    let texts: BTreeSet<_> = again.iter().map(|object| text(object)).collect();
    assert!(texts.contains("line 750") && texts.contains("line 850"), "{} resent", texts.len());
    assert!(again.iter().all(|object| object["room"] == ROOM && object.get("line").is_none()));
    assert!(done.errors.contains("sent again from last time"), "{}", done.errors);
    assert_each_once(&cluster, &all);

    let idle = ann.run(&[&["send", ROOM, "--stdin"][..], &state].concat());
    assert!(idle.status.success() && idle.objects.is_empty(), "nothing is left: {idle:?}");
}

#[test]
fn lines_read_offline_are_sent_after_crash_and_restart() {
    let cluster = TestCluster::up(3);
    let file = cluster.folder().join("ann.outbox");
    let state = ["--state", file.to_str().expect("a readable path")];
    let ann = cluster.user("ann");
    let mut sender = ann.sender_with(ROOM, &state);
    let mut lines: Vec<String> = (1..=200).map(|n| format!("line {n}")).collect();
    for line in &lines[..100] {
        sender.send_line(line);
    }
    sender.acknowledged(20);
    signal_all(&cluster, Signal::SIGKILL);
    for line in &lines[100..] {
        sender.send_line(line);
    }
    sender.wait_until_journaled(200);
    sender.kill();

    cluster.start_all();
    lines.push("and one".into());
    let done = ann.run(&[&["send", ROOM, "and one"][..], &state].concat());
    assert!(done.status.success(), "{done:?}");
    assert!(!resent(&done.objects).is_empty());
    assert_each_once(&cluster, &lines);
}

#[test]
fn locked_or_foreign_outbox_file_gives_one_line_error() {
    let cluster = TestCluster::up(1);
    let file = cluster.folder().join("ann.outbox");
    let state = ["--state", file.to_str().expect("a readable path")];
    let ann = cluster.user("ann");
    let mut sender = ann.sender_with(ROOM, &state);
    let line = sender.send_line("first");
    sender.acknowledged(line);

    let reason = ann.refused(&[&["send", ROOM, "second"][..], &state].concat());
    assert!(
        reason.contains("another chatty has the outbox") && reason.lines().count() == 1,
        "{reason}"
    );
    assert!(sender.finish().success());

    std::fs::write(&file, "dear diary").expect("a file");
    let reason = ann.refused(&[&["send", ROOM, "second"][..], &state].concat());
    assert!(reason.contains("is not a chatty outbox") && reason.lines().count() == 1, "{reason}");
    assert_eq!(std::fs::read_to_string(&file).expect("a file"), "dear diary");

    let reason = ann.run(&[&["rooms"][..], &state].concat());
    assert_eq!(reason.status.code(), Some(2), "{reason:?}");
}

#[test]
fn outbox_of_one_account_is_not_sent_by_another() {
    let cluster = TestCluster::up(1);
    let file = cluster.folder().join("ann.outbox");
    let state = ["--state", file.to_str().expect("a readable path")];
    let mut sender = cluster.user("ann").sender_with(ROOM, &state);
    let line = sender.send_line("hello");
    sender.acknowledged(line);
    signal_all(&cluster, Signal::SIGSTOP);
    let line = sender.send_line("ann's words");
    sender.wait_until_journaled(line);
    sender.kill();
    signal_all(&cluster, Signal::SIGCONT);

    cluster.user("bob").send(ROOM, "bob's words");
    let reason = cluster.user("bob").refused(&[&["send", ROOM, "more"][..], &state].concat());
    assert!(reason.contains("another account"), "{reason}");
    cluster.user("ann").ok(&[&["send", ROOM, "--stdin"][..], &state].concat());
    let history = cluster.converged_history(ROOM);
    let sent: Vec<_> = history.iter().map(|m| (m["nick"].as_str(), text(m))).collect();
    assert!(sent.contains(&(Some("ann"), "ann's words")), "{sent:?}");
    assert_eq!(sent.len(), 3, "{sent:?}");
}

/// Ann sends "before", then "alone" while only s1 is running. Returns that line's number and its
/// receipt.
#[track_caller]
fn send_alone(cluster: &TestCluster) -> (StreamSender, usize, Value) {
    let mut sender = cluster.user("ann").on("s1").sender(ROOM);
    let line = sender.send_line("before");
    sender.replicated(line);
    cluster.ok(&["stop", "s2"]);
    cluster.ok(&["stop", "s3"]);
    let line = sender.send_line("alone");
    let (_, receipt) = sender.acknowledged(line);
    assert_eq!((&receipt["level"], &receipt["replicas"]), (&"stored".into(), &1.into()));
    (sender, line, receipt)
}

#[test]
fn message_is_acknowledged_as_stored_then_replicated() {
    let cluster = TestCluster::up(3);
    let (mut sender, line, receipt) = send_alone(&cluster);
    cluster.ok(&["start", "s2"]);
    cluster.ok(&["start", "s3"]);
    let (_, later) = sender.replicated(line);
    assert!(later["replicas"].as_u64() >= Some(2), "{later}");
    assert_eq!((&later["mid"], &later["line"]), (&receipt["mid"], &receipt["line"]));
    assert!(sender.finish().success());
}

#[test]
fn message_on_lost_disk_is_resent_exactly_once() {
    let cluster = TestCluster::up(3);
    let (mut sender, line, receipt) = send_alone(&cluster);
    cluster.ok(&["kill", "s1"]);
    cluster.ok(&["start", "s2", "s3"]);
    cluster.wipe("s1");
    let (_, later) = sender.replicated(line);
    assert_eq!(later["mid"], receipt["mid"]);
    assert!(sender.finish().success());
    let there = cluster.converged_history(ROOM);
    assert_eq!(there.iter().map(text).collect::<Vec<_>>(), ["before", "alone"]);
}

#[test]
fn replicated_message_survives_sudden_disk_loss() {
    let cluster = TestCluster::up(3);
    cluster.ok(&["kill", "s3"]);
    cluster.user("ann").on("s1").send(ROOM, "on two disks");
    // Kill both at once, to prove that the other server has the message on disk and not just in
    // memory.
    for server in ["s1", "s2"] {
        cluster.signal(server, Signal::SIGKILL);
    }
    cluster.ok(&["start", "s2", "s3"]);
    cluster.wipe("s1");
    cluster.wait_converged();
    assert_eq!(
        cluster.converged_history(ROOM).iter().map(text).collect::<Vec<_>>(),
        ["on two disks"]
    );
}

/// Returns whether any `*.outbox` file under `folder` contains `words`.
fn is_in_an_outbox(folder: &Path, words: &str) -> bool {
    let mut files = files_below(folder);
    files.retain(|file| file.extension().is_some_and(|extension| extension == "outbox"));
    files.iter().any(|file| {
        let content = std::fs::read(file).unwrap_or_default();
        content.windows(words.len()).any(|part| part == words.as_bytes())
    })
}

#[test]
fn pending_messages_of_killed_session_are_sent_by_next_session() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann");
    let mut session =
        ann.command(&[]).stdin(Stdio::piped()).stdout(Stdio::null()).spawn().expect("chatty runs");
    let mut keys = session.stdin.take().expect("a pipe");
    writeln!(keys, "/join {ROOM}\nheard").expect("it reads");
    eventually("the first words are heard", SHORT, || {
        let history = cluster.history("s1", ROOM);
        (history.len() == 1).then_some(()).ok_or_else(|| format!("{history:?}"))
    });
    signal_all(&cluster, Signal::SIGSTOP);
    writeln!(keys, "not heard").expect("it reads");
    eventually("they are in the outbox", SHORT, || {
        is_in_an_outbox(cluster.folder(), "not heard").then_some(()).ok_or_else(String::new)
    });
    session.kill().expect("our child");
    session.wait().expect("our child");
    signal_all(&cluster, Signal::SIGCONT);

    let next = ann.command(&[]).output().expect("chatty runs");
    let shown = String::from_utf8_lossy(&next.stdout);
    // This includes the first message if it wasn't acknowledged as replicated.
    let said_again = ["1 message from last time is", "2 messages from last time are"];
    assert!(said_again.iter().any(|reported| shown.contains(reported)), "{shown}");
    assert!(next.status.success(), "{next:?}");
    assert_each_once(&cluster, &["heard".to_owned(), "not heard".to_owned()]);
    // A session that exits with messages stored but not yet replicated leaves them to the next
    // session.
    eventually("nothing is left", LONG, || {
        let later = ann.command(&[]).output().expect("chatty runs");
        let shown = String::from_utf8_lossy(&later.stdout).into_owned();
        if shown.contains("from last time") { Err(shown) } else { Ok(()) }
    });
}
