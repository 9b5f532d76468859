//! The full-screen terminal client: `chatty` without a command.

use chatty_tests::{
    SHORT, Step, Terminal, TestCluster, TestUser, assert_snapshot, eventually, recorded,
};
use nix::sys::signal::Signal;

mod attention;
mod files;
mod messages;
mod mistakes;
mod unread;
mod window;

/// Placeholder of the empty composer in the default room.
const LOBBY: &str = "Message lobby";

/// Opens a session and waits until it is ready to send.
#[track_caller]
fn opened(user: &TestUser) -> Terminal {
    let session = Terminal::start(user);
    session.wait_for_text(LOBBY);
    session
}

/// Quits a session. It exits once all sent messages are acknowledged.
#[track_caller]
fn leave(session: Terminal) {
    session.send("/quit");
    session.assert_clean_exit();
}

/// Creates an account file for a member of these rooms that hasn't read anything on any device.
#[track_caller]
fn account_in(cluster: &TestCluster, user: &TestUser, rooms: &[&str]) -> String {
    let file = cluster.folder().join("account").display().to_string();
    for room in rooms {
        user.ok(&["join", room, "--identity", &file]);
    }
    file
}

/// Opens a session on a new device that has only the account file.
#[track_caller]
fn device(user: &TestUser, account: &str) -> Terminal {
    Terminal::run(&user.command(&["--identity", account]))
}

/// Selects the last message, then moves the selection up.
#[track_caller]
fn select(session: &Terminal, up: usize) {
    session.press("Tab");
    session.wait_for_text("r reply");
    (0..up).for_each(|_| session.press("Up"));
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
            Step::Join { who, room } => drop(cluster.user(&who).ok(&["join", &room])),
            Step::Send { who, to, text } => drop(cluster.user(&who).ok(&["send", &to, &text])),
            Step::Open { who, server } => {
                // A guest would be offered a password, wherever they are when their first message is acknowledged.
                let user = cluster.user(&who).on(&server);
                assert!(user.run_with_input(&["register"], b"correct horse").status.success());
                face = Some(Terminal::start(&user));
            }
            Step::Type(text) => before().send(&text),
            Step::Press(name) => before().press(&key(&name)),
            Step::Expect(name) => assert_snapshot(&format!("evening-{name}"), || before().screen()),
            Step::Kill(server) => drop(cluster.ok(&["kill", &server])),
        }
    }
}

#[test]
fn message_typed_during_server_crash_is_sent_once() {
    let cluster = TestCluster::up(3);
    let ann = opened(&cluster.user("ann").on("s1"));
    let bob = opened(&cluster.user("bob").on("s2"));
    let talk = |speaks: &Terminal, hears: &Terminal, line: &str| {
        speaks.send(line);
        hears.wait_for_text(line);
    };
    talk(&ann, &bob, "Is anybody here?");
    talk(&bob, &ann, "I am.");
    ann.type_text("And now?");
    cluster.signal("s1", Signal::SIGKILL);
    ann.press("Enter");
    bob.wait_for_text("And now?");
    talk(&bob, &ann, "Still here.");

    let lines = ["Is anybody here?", "I am.", "And now?", "Still here."];
    let once = |screen: &str| lines.iter().all(|line| count(screen, line) == 1);
    [&ann, &bob].iter().for_each(|face| face.wait_until("each line is there once", once));
    leave(ann);
    assert_eq!(cluster.user("cyn").on("s2").history("lobby"), lines);
}

#[test]
fn message_sent_during_server_crash_survives_immediate_quit() {
    let cluster = TestCluster::up(3);
    let ann = opened(&cluster.user("ann").on("s1"));
    ann.type_text("Good night.");
    cluster.signal("s1", Signal::SIGKILL);
    ann.press("Enter");
    leave(ann);
    cluster.user("bob").on("s2").wait_for_history("lobby", &["Good night."]);
}

#[test]
fn direct_message_is_delivered_if_sender_quits_before_lookup() {
    let cluster = TestCluster::up(3);
    cluster.user("bob").ok(&["join", "lobby"]);
    let ann = opened(&cluster.user("ann").on("s1"));
    cluster.wait_converged();
    ann.type_text("/msg bob Good night.");
    cluster.signal("s1", Signal::SIGKILL);
    ann.press("Enter");
    leave(ann);
    cluster.user("bob").on("s2").wait_for_history("@ann", &["Good night."]);
}

#[test]
fn unreplicated_message_is_marked() {
    let cluster = TestCluster::up(3);
    let ann = opened(&cluster.user("ann").on("s1"));
    cluster.ok(&["kill", "s2", "s3"]);
    ann.send("Who has this?");
    ann.wait_for_text("Who has this?  on one server only");
    cluster.ok(&["start", "s2"]);
    ann.wait_for_absence("on one server only");
    leave(ann);
}

#[test]
fn reason_for_unreachable_servers_is_shown() {
    let cluster = TestCluster::up(1);
    cluster.ok(&["down"]);
    let ann = Terminal::start(&cluster.user("ann"));
    ann.wait_for_text("Messages are queued.");
    ann.wait_for_text("nothing is listening on 127.0.0.1");
    ann.press("C-d");
    ann.assert_clean_exit();
}

#[test]
fn direct_message_reaches_original_user_after_nick_takeover() {
    let cluster = TestCluster::up(1);
    let bob = cluster.user("bob");
    let cyn = cluster.user("cyn");
    bob.ok(&["join", "lobby"]);
    cyn.ok(&["join", "lobby"]);
    let ann = opened(&cluster.user("ann"));
    ann.send("/msg bob");
    ann.wait_for_text("Message bob");
    ann.type_text("For you ");
    bob.ok(&["nick", "rob"]);
    cyn.ok(&["nick", "bob"]);
    ann.send("alone.");
    leave(ann);
    assert_eq!(cluster.user("rob").history("@ann"), ["For you alone."]);
    assert_eq!(cyn.history("@ann"), [] as [&str; 0]);
}

#[test]
fn draft_stays_in_its_room_after_kick() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    ann.ok(&["join", "work"]); // ann is its founder
    let bob = opened(&cluster.user("bob"));
    bob.send("/join work");
    ann.wait_sees("bob", "work");
    bob.type_text("Half a sentence");
    ann.ok(&["kick", "work", "bob"]);
    bob.wait_for_text("ann removed you from work. Use /join work to rejoin.");
    bob.press("Enter");
    bob.wait_for_text("is saved as a draft");
    bob.press("M-1");
    bob.wait_for_text(LOBBY);

    bob.send("/join work");
    bob.wait_for_text("▏Half a sentence");
    ann.wait_sees("bob", "work");
    bob.send(", and the rest.");
    leave(bob);
    assert_eq!(ann.history("work"), ["Half a sentence, and the rest."]);
    assert_eq!(ann.history("lobby"), [] as [&str; 0]);
}

#[test]
fn second_session_warns_that_it_persists_nothing() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let _first = opened(&ann);
    let second = opened(&ann);
    second.wait_for_text("another chatty of yours is running");
    cluster.ok(&["down"]);
    second.send("Is anybody here?");
    second.press("C-d");
    second.wait_until("what was said is not promised", |screen| {
        screen.contains("1 of your messages were not acknowledged\n")
    });
}

#[test]
fn message_for_unknown_user_is_not_sent() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.user("ann"));
    cluster.ok(&["kill", "s1"]); // until then, no server can resolve kook
    ann.send("/msg kook");
    ann.type_text("psst");
    cluster.ok(&["start", "s1"]);
    ann.wait_for_text("was not sent: psst");
    ann.wait_for_text(LOBBY);
    ann.press("Enter");
    leave(ann);
    assert_eq!(cluster.user("bob").history("lobby"), [] as [&str; 0]);
}

#[test]
fn draft_is_restored_at_startup_before_any_input() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let account = account_in(&cluster, &ann, &["lobby"]);
    let session = device(&ann, &account);
    session.wait_for_text(LOBBY);
    session.type_text("Half a sentence");
    eventually("it is kept", SHORT, || {
        let retained = std::fs::read(format!("{account}.drafts")).unwrap_or_default();
        let has_it = retained.windows(15).any(|bytes| bytes == b"Half a sentence");
        has_it.then_some(()).ok_or_else(String::new)
    });
    drop(session);
    device(&ann, &account).wait_for_text("▏Half a sentence");
}

#[test]
fn draft_is_saved_when_window_is_closed() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let session = opened(&ann);
    session.type_text("Half a sentence");
    session.wait_for_text("▏Half a sentence");
    session.signal(Signal::SIGHUP);
    session.assert_clean_exit();
    Terminal::start(&ann).wait_for_text("▏Half a sentence");
}
