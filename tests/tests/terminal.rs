//! A person at a terminal: `chatty` without a command, on the full screen.

use chatty_tests::{
    Person, SHORT, Step, Terminal, TestCluster, eventually, recorded, shows_as_kept,
};
use nix::sys::signal::Signal;

mod mistakes;
mod news;
mod window;

/// The box of the room in which everybody begins, while it is empty.
const LOBBY: &str = "Message lobby";

/// Opens a session, and waits until one can talk.
#[track_caller]
fn opened(person: &Person) -> Terminal {
    let session = Terminal::start(person);
    session.shows(LOBBY);
    session
}

/// Leaves a session. It ends once all that was said is acknowledged.
#[track_caller]
fn leave(session: Terminal) {
    session.says("/quit");
    session.ends_cleanly();
}

/// The file of an account that is in these rooms. No device has shown it anything yet.
#[track_caller]
fn account_in(cluster: &TestCluster, person: &Person, rooms: &[&str]) -> String {
    let file = cluster.folder().join("account").display().to_string();
    for room in rooms {
        person.ok(&["join", room, "--identity", &file]);
    }
    file
}

/// A session on a device that knows nothing but the account.
#[track_caller]
fn device(person: &Person, account: &str) -> Terminal {
    Terminal::run(&person.command(&["--identity", account]))
}

/// How many lines on a screen say just that.
fn count(screen: &str, text: &str) -> usize {
    let middle = |row: &str| row.split('│').nth(1).unwrap_or_default().trim_end().to_owned();
    screen.lines().filter(|row| middle(row).ends_with(&format!("  {text}"))).count()
}

/// tmux's name for a key of the help.
fn key(name: &str) -> String {
    match name.split_once('-') {
        Some(("Alt", key)) => format!("M-{}", key.to_lowercase()),
        Some(("Ctrl", key)) => format!("C-{}", key.to_lowercase()),
        _ => name.to_owned(),
    }
}

#[test]
fn a_recorded_evening_looks_as_it_is_kept() {
    let cluster = TestCluster::up(3);
    let mut face: Option<Terminal> = None;
    for step in recorded("evening") {
        let before = || face.as_ref().expect("the face is opened first");
        match step {
            Step::Joins { who, room } => drop(cluster.person(&who).ok(&["join", &room])),
            Step::Says { who, to, text } => drop(cluster.person(&who).ok(&["send", &to, &text])),
            Step::Opens { who, server } => {
                // A guest would be offered a password, wherever they are when their first message is acknowledged.
                let person = cluster.person(&who).on(&server);
                assert!(person.feed(&["register"], b"correct horse").status.success());
                face = Some(Terminal::start(&person));
            }
            Step::Types(text) => before().says(&text),
            Step::Presses(name) => before().press(&key(&name)),
            Step::See(name) => shows_as_kept(&format!("evening-{name}"), || before().screen()),
            Step::Kill(server) => drop(cluster.ok(&["kill", &server])),
        }
    }
}

#[test]
fn what_is_typed_when_the_server_dies_is_said_once_and_nothing_is_missing() {
    let cluster = TestCluster::up(3);
    let ann = opened(&cluster.person("ann").on("s1"));
    let bob = opened(&cluster.person("bob").on("s2"));
    let talk = |speaks: &Terminal, hears: &Terminal, line: &str| {
        speaks.says(line);
        hears.shows(line);
    };
    talk(&ann, &bob, "Is anybody here?");
    talk(&bob, &ann, "I am.");
    ann.types("And now?");
    cluster.signal("s1", Signal::SIGKILL);
    ann.press("Enter");
    bob.shows("And now?");
    talk(&bob, &ann, "Still here.");

    let lines = ["Is anybody here?", "I am.", "And now?", "Still here."];
    let once = |screen: &str| lines.iter().all(|line| count(screen, line) == 1);
    [&ann, &bob].iter().for_each(|face| face.looks("each line is there once", once));
    leave(ann);
    assert_eq!(cluster.person("cyn").on("s2").reads("lobby"), lines);
}

#[test]
fn what_is_said_when_the_server_dies_is_said_though_its_writer_quits_at_once() {
    let cluster = TestCluster::up(3);
    let ann = opened(&cluster.person("ann").on("s1"));
    ann.types("Good night.");
    cluster.signal("s1", Signal::SIGKILL);
    ann.press("Enter");
    leave(ann);
    cluster.person("bob").on("s2").reads_soon("lobby", &["Good night."]);
}

#[test]
fn what_is_said_to_somebody_reaches_him_though_its_writer_quits_before_he_is_found() {
    let cluster = TestCluster::up(3);
    cluster.person("bob").ok(&["join", "lobby"]);
    let ann = opened(&cluster.person("ann").on("s1"));
    cluster.wait_converged();
    ann.types("/msg bob Good night.");
    cluster.signal("s1", Signal::SIGKILL);
    ann.press("Enter");
    leave(ann);
    cluster.person("bob").on("s2").reads_soon("@ann", &["Good night."]);
}

#[test]
fn a_person_sees_that_a_line_is_on_one_server_only() {
    let cluster = TestCluster::up(3);
    let ann = opened(&cluster.person("ann").on("s1"));
    cluster.ok(&["kill", "s2", "s3"]);
    ann.says("Who has this?");
    ann.shows("Who has this?  on one server only");
    cluster.ok(&["start", "s2"]);
    ann.hides("on one server only");
    leave(ann);
}

#[test]
fn a_person_is_told_why_no_server_answers() {
    let cluster = TestCluster::up(1);
    cluster.ok(&["down"]);
    let ann = Terminal::start(&cluster.person("ann"));
    ann.shows("Messages are queued.");
    ann.shows("nothing is listening on 127.0.0.1");
    ann.press("C-d");
    ann.ends_cleanly();
}

#[test]
fn a_line_reaches_its_person_when_somebody_else_takes_the_name_meanwhile() {
    let cluster = TestCluster::up(1);
    let (bob, cyn) = (cluster.person("bob"), cluster.person("cyn"));
    bob.ok(&["join", "lobby"]);
    cyn.ok(&["join", "lobby"]);
    let ann = opened(&cluster.person("ann"));
    ann.says("/msg bob");
    ann.shows("Message bob");
    ann.types("For you ");
    bob.ok(&["nick", "rob"]);
    cyn.ok(&["nick", "bob"]);
    ann.says("alone.");
    leave(ann);
    assert_eq!(cluster.person("rob").reads("@ann"), ["For you alone."]);
    assert_eq!(cyn.reads("@ann"), [] as [&str; 0]);
}

#[test]
fn half_a_sentence_stays_in_its_room_while_its_writer_is_put_out() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann");
    ann.ok(&["join", "work"]); // she is its founder
    let bob = opened(&cluster.person("bob"));
    bob.says("/join work");
    ann.wait_sees("bob", "work");
    bob.types("Half a sentence");
    ann.ok(&["kick", "work", "bob"]);
    bob.shows("ann removed you from work. Use /join work to rejoin.");
    bob.press("Enter");
    bob.shows("is saved as a draft");
    bob.press("M-1");
    bob.shows(LOBBY);

    bob.says("/join work");
    bob.shows("▏Half a sentence");
    ann.wait_sees("bob", "work");
    bob.says(", and the rest.");
    leave(bob);
    assert_eq!(ann.reads("work"), ["Half a sentence, and the rest."]);
    assert_eq!(ann.reads("lobby"), [] as [&str; 0]);
}

#[test]
fn a_second_session_says_that_it_keeps_nothing_for_the_next_start() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann");
    let _first = opened(&ann);
    let second = opened(&ann);
    second.shows("another chatty of yours is running");
    cluster.ok(&["down"]);
    second.says("Is anybody here?");
    second.press("C-d");
    second.looks("what was said is not promised", |screen| {
        screen.contains("1 of your messages were not acknowledged\n")
    });
}

#[test]
fn what_is_typed_for_somebody_who_is_not_found_is_said_to_nobody() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.person("ann"));
    cluster.ok(&["kill", "s1"]); // until then nobody can say who kook is
    ann.says("/msg kook");
    ann.types("psst");
    cluster.ok(&["start", "s1"]);
    ann.shows("was not sent: psst");
    ann.shows(LOBBY);
    ann.press("Enter");
    leave(ann);
    assert_eq!(cluster.person("bob").reads("lobby"), [] as [&str; 0]);
}

#[test]
fn what_was_half_said_is_there_at_the_next_start_before_any_key_is_pressed() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann");
    let account = account_in(&cluster, &ann, &["lobby"]);
    let session = device(&ann, &account);
    session.shows(LOBBY);
    session.types("Half a sentence");
    eventually("it is kept", SHORT, || {
        let kept = std::fs::read(format!("{account}.drafts")).unwrap_or_default();
        let has_it = kept.windows(15).any(|bytes| bytes == b"Half a sentence");
        has_it.then_some(()).ok_or_else(String::new)
    });
    drop(session);
    device(&ann, &account).shows("▏Half a sentence");
}

#[test]
fn what_stands_in_the_box_when_the_window_is_closed_is_there_at_the_next_start() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann");
    let session = opened(&ann);
    session.types("Half a sentence");
    session.shows("▏Half a sentence");
    session.signal(Signal::SIGHUP);
    session.ends_cleanly();
    Terminal::start(&ann).shows("▏Half a sentence");
}
