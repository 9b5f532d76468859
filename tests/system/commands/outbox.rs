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
    let mut said: Vec<_> = history.iter().map(|message| text(message).to_owned()).collect();
    said.sort();
    let mut lines = lines.to_vec();
    lines.sort();
    assert_eq!(said, lines);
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
    let ann = cluster.person("ann");
    let mut flow = ann.flow_with(ROOM, &state);
    let mut lines: Vec<String> = Vec::new();
    let mut said = |flow: &mut StreamSender, count: usize| {
        let mut last = 0;
        for _ in 0..count {
            let line = format!("line {}", lines.len() + 1);
            last = flow.send_line(&line);
            lines.push(line);
        }
        (last, lines.clone())
    };

    // Pause with messages in flight: some are stored, some acknowledged and some neither.
    let (last, _) = said(&mut flow, 50);
    flow.acknowledged(last);
    let (last, _) = said(&mut flow, 400);
    flow.acknowledged(100);
    signal_all(&cluster, Signal::SIGSTOP);
    let (more, _) = said(&mut flow, 300);
    assert!(more > last);
    flow.wait_until_journaled(more);
    flow.kill();

    // A second sender reads more lines while offline and is also killed.
    let mut flow = ann.flow_with(ROOM, &state);
    let (_, all) = said(&mut flow, 100);
    flow.wait_until_journaled(100);
    flow.kill();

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
    let ann = cluster.person("ann");
    let mut flow = ann.flow_with(ROOM, &state);
    let mut lines: Vec<String> = (1..=200).map(|n| format!("line {n}")).collect();
    for line in &lines[..100] {
        flow.send_line(line);
    }
    flow.acknowledged(20);
    signal_all(&cluster, Signal::SIGKILL);
    for line in &lines[100..] {
        flow.send_line(line);
    }
    flow.wait_until_journaled(200);
    flow.kill();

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
    let ann = cluster.person("ann");
    let mut flow = ann.flow_with(ROOM, &state);
    let line = flow.send_line("first");
    flow.acknowledged(line);

    let why = ann.refused(&[&["send", ROOM, "second"][..], &state].concat());
    assert!(why.contains("another chatty has the outbox") && why.lines().count() == 1, "{why}");
    assert!(flow.finish().success());

    std::fs::write(&file, "dear diary").expect("a file");
    let why = ann.refused(&[&["send", ROOM, "second"][..], &state].concat());
    assert!(why.contains("is not a chatty outbox") && why.lines().count() == 1, "{why}");
    assert_eq!(std::fs::read_to_string(&file).expect("a file"), "dear diary");

    let why = ann.run(&[&["rooms"][..], &state].concat());
    assert_eq!(why.status.code(), Some(2), "{why:?}");
}

#[test]
fn outbox_of_one_account_is_not_sent_by_another() {
    let cluster = TestCluster::up(1);
    let file = cluster.folder().join("ann.outbox");
    let state = ["--state", file.to_str().expect("a readable path")];
    let mut flow = cluster.person("ann").flow_with(ROOM, &state);
    let line = flow.send_line("hello");
    flow.acknowledged(line);
    signal_all(&cluster, Signal::SIGSTOP);
    let line = flow.send_line("ann's words");
    flow.wait_until_journaled(line);
    flow.kill();
    signal_all(&cluster, Signal::SIGCONT);

    cluster.person("bob").say(ROOM, "bob's words");
    let why = cluster.person("bob").refused(&[&["send", ROOM, "more"][..], &state].concat());
    assert!(why.contains("another account"), "{why}");
    cluster.person("ann").ok(&[&["send", ROOM, "--stdin"][..], &state].concat());
    let history = cluster.converged_history(ROOM);
    let said: Vec<_> = history.iter().map(|m| (m["nick"].as_str(), text(m))).collect();
    assert!(said.contains(&(Some("ann"), "ann's words")), "{said:?}");
    assert_eq!(said.len(), 3, "{said:?}");
}

/// Ann sends "before", then "alone" while only s1 is running. Returns that line's number and its
/// receipt.
#[track_caller]
fn says_alone(cluster: &TestCluster) -> (StreamSender, usize, Value) {
    let mut flow = cluster.person("ann").on("s1").flow(ROOM);
    let line = flow.send_line("before");
    flow.replicated(line);
    cluster.ok(&["stop", "s2"]);
    cluster.ok(&["stop", "s3"]);
    let line = flow.send_line("alone");
    let (_, receipt) = flow.acknowledged(line);
    assert_eq!((&receipt["level"], &receipt["replicas"]), (&"stored".into(), &1.into()));
    (flow, line, receipt)
}

#[test]
fn message_is_acknowledged_as_stored_then_replicated() {
    let cluster = TestCluster::up(3);
    let (mut flow, line, receipt) = says_alone(&cluster);
    cluster.ok(&["start", "s2"]);
    cluster.ok(&["start", "s3"]);
    let (_, later) = flow.replicated(line);
    assert!(later["replicas"].as_u64() >= Some(2), "{later}");
    assert_eq!((&later["mid"], &later["line"]), (&receipt["mid"], &receipt["line"]));
    assert!(flow.finish().success());
}

#[test]
fn message_on_lost_disk_is_resent_exactly_once() {
    let cluster = TestCluster::up(3);
    let (mut flow, line, receipt) = says_alone(&cluster);
    cluster.ok(&["kill", "s1"]);
    cluster.wipe("s1");
    cluster.start_all();
    let (_, later) = flow.replicated(line);
    assert_eq!(later["mid"], receipt["mid"]);
    assert!(flow.finish().success());
    let there = cluster.converged_history(ROOM);
    assert_eq!(there.iter().map(text).collect::<Vec<_>>(), ["before", "alone"]);
}

#[test]
fn replicated_message_survives_sudden_disk_loss() {
    let cluster = TestCluster::up(3);
    cluster.ok(&["kill", "s3"]);
    cluster.person("ann").on("s1").say(ROOM, "on two disks");
    // Kill both at once, to prove that the other server has the message on disk and not just in
    // memory.
    for server in ["s1", "s2"] {
        cluster.signal(server, Signal::SIGKILL);
    }
    cluster.wipe("s1");
    cluster.start_all();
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
    let ann = cluster.person("ann");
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
    assert!(said_again.iter().any(|told| shown.contains(told)), "{shown}");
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
