//! The full-screen terminal client: `chatty` without a command.

use chatty_tests::{
    Person, SHORT, Step, Terminal, TestCluster, eventually, recorded, shows_as_kept,
};
use nix::sys::signal::Signal;

mod mistakes;
mod news;
mod window;

/// Placeholder of the empty composer in the default room.
const LOBBY: &str = "Message lobby";

/// Opens a session and waits until it is ready to send.
#[track_caller]
fn opened(person: &Person) -> Terminal {
    let session = Terminal::start(person);
    session.shows(LOBBY);
    session
}

/// Quits a session. It exits once all sent messages are acknowledged.
#[track_caller]
fn leave(session: Terminal) {
    session.says("/quit");
    session.ends_cleanly();
}

/// Creates an account file for a member of these rooms that hasn't read anything on any device.
#[track_caller]
fn account_in(cluster: &TestCluster, person: &Person, rooms: &[&str]) -> String {
    let file = cluster.folder().join("account").display().to_string();
    for room in rooms {
        person.ok(&["join", room, "--identity", &file]);
    }
    file
}

/// Opens a session on a new device that has only the account file.
#[track_caller]
fn device(person: &Person, account: &str) -> Terminal {
    Terminal::run(&person.command(&["--identity", account]))
}

/// Counts the screen rows that contain exactly `text`.
fn count(screen: &str, text: &str) -> usize {
    let middle = |row: &str| row.split('│').nth(1).unwrap_or_default().trim_end().to_owned();
    screen.lines().filter(|row| middle(row).ends_with(&format!("  {text}"))).count()
}

/// Converts a key name from the help screen to tmux notation.
fn key(name: &str) -> String {
    match name.split_once('-') {
        Some(("Alt", key)) => format!("M-{}", key.to_lowercase()),
        Some(("Ctrl", key)) => format!("C-{}", key.to_lowercase()),
        _ => name.to_owned(),
    }
}

#[test]
fn recorded_session_matches_snapshot() {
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
fn message_typed_during_server_crash_is_sent_once() {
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
fn message_sent_during_server_crash_survives_immediate_quit() {
    let cluster = TestCluster::up(3);
    let ann = opened(&cluster.person("ann").on("s1"));
    ann.types("Good night.");
    cluster.signal("s1", Signal::SIGKILL);
    ann.press("Enter");
    leave(ann);
    cluster.person("bob").on("s2").reads_soon("lobby", &["Good night."]);
}

#[test]
fn direct_message_is_delivered_if_sender_quits_before_lookup() {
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
fn unreplicated_message_is_marked() {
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
fn reason_for_unreachable_servers_is_shown() {
    let cluster = TestCluster::up(1);
    cluster.ok(&["down"]);
    let ann = Terminal::start(&cluster.person("ann"));
    ann.shows("Messages are queued.");
    ann.shows("nothing is listening on 127.0.0.1");
    ann.press("C-d");
    ann.ends_cleanly();
}

#[test]
fn direct_message_reaches_original_user_after_nick_takeover() {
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
fn draft_stays_in_its_room_after_kick() {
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
fn second_session_warns_that_it_persists_nothing() {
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
fn message_for_unknown_user_is_not_sent() {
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
fn draft_is_restored_at_startup_before_any_input() {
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
fn draft_is_saved_when_window_is_closed() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann");
    let session = opened(&ann);
    session.types("Half a sentence");
    session.shows("▏Half a sentence");
    session.signal(Signal::SIGHUP);
    session.ends_cleanly();
    Terminal::start(&ann).shows("▏Half a sentence");
}
