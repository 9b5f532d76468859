//! Editing, deleting, replying, reacting and searching.

use chatty_tests::{SHORT, TestCluster, eventually};
use nix::sys::signal::Signal;

use super::{LOBBY, leave, opened, select};

#[test]
fn edit_reaction_reply_and_deletion_reach_others_while_a_server_is_killed() {
    let cluster = TestCluster::up(3);
    let [ann, bob] = [("ann", "s1"), ("bob", "s2")].map(|(nick, server)| {
        // A guest would be offered a password, in a note that the selection would stop at.
        let user = cluster.user(nick).on(server);
        assert!(user.run_with_input(&["register"], b"correct horse").status.success());
        opened(&user)
    });
    let both_see = |text: &str| [&ann, &bob].map(|session| session.wait_for_text(text));
    bob.type_text("Who has the **anchor** watch?");
    eventually("ann sees that bob is typing", SHORT, || {
        // Typing is announced only by a key press, and at most every few seconds.
        bob.type_text(" ");
        bob.press("BSpace");
        let screen = ann.screen();
        if screen.contains("bob is typing…") { Ok(()) } else { Err(screen) }
    });
    bob.press("Enter");
    both_see("Who has the anchor watch?");
    ann.send("My password is hunter2");
    ann.send("I do, from eigth.");
    both_see("from eigth.");

    ann.press("Up");
    ann.wait_for_text("Editing your message");
    ann.press("C-w");
    cluster.signal("s1", Signal::SIGKILL);
    ann.send("eight.");
    both_see("I do, from eight.  (edited)");

    select(&ann, 2);
    ann.press("+");
    ann.send("anchor");
    ann.wait_for_text("[⚓ 1]");
    bob.wait_for_text("  ⚓ 1");

    select(&ann, 2);
    ann.press("r");
    ann.wait_for_text("Replying to bob: Who has");
    ann.type_text("With cid :tad");
    ann.press("Tab");
    ann.press("Enter");
    both_see("╭ bob: Who has the anchor watch?");
    both_see("1 reply");

    select(&ann, 2);
    ann.press("d");
    ann.wait_for_text("Delete this message for everyone?");
    ann.press("Enter");
    ann.wait_for_absence("hunter2");
    bob.wait_for_absence("hunter2");

    select(&bob, 0);
    bob.press("t");
    bob.wait_for_text("start of thread");
    bob.send("Good.");
    bob.wait_for_text("bob  Good.");
    assert!(!bob.screen().contains("from eight"), "{}", bob.screen());
    ann.wait_for_text("2 replies");
    bob.press("Escape");
    bob.wait_for_text("from eight.");
    leave(ann);
    let history = cluster.user("cyn").on("s2").history("lobby");
    let expected = ["Who has the **anchor** watch?", "I do, from eight.", "With cid 🎉", "Good."];
    assert_eq!(history.iter().map(|text| text.trim_end()).collect::<Vec<_>>(), expected);
}

#[test]
fn cancelled_edit_restores_the_draft_and_an_edit_is_never_a_command() {
    let cluster = TestCluster::up(1);
    let user = cluster.user("ann");
    let ann = opened(&user);
    ann.send("Good evening.");
    user.wait_for_history("lobby", &["Good evening."]);
    ann.type_text("Half a sentence");
    let start_edit = || {
        ann.press("M-s");
        ann.wait_for_text("e edit");
        ann.press("e");
        ann.wait_for_text("▏Good evening.");
        ann.press("C-u");
    };
    start_edit();
    ann.press("Escape");
    ann.wait_for_text("▏Half a sentence");
    start_edit();
    ann.send("/quit");
    ann.wait_for_text("/quit  (edited)");
    ann.wait_for_text("▏Half a sentence");
}

#[test]
fn search_result_opens_in_old_history_and_end_returns_to_the_newest() {
    let cluster = TestCluster::up(1);
    let bob = cluster.user("bob");
    let mut sender = bob.sender("lobby");
    for number in 0..200 {
        let topic = if number == 20 { "about the Café" } else { "" };
        sender.send_line(&format!("message {number}. {topic}"));
    }
    assert!(sender.finish().success(), "{}", sender.stderr());
    let ann = opened(&cluster.user("ann"));
    ann.wait_for_text("message 199.");
    ann.press("C-s");
    ann.send("cafe");
    ann.wait_for_text("› bob in #lobby");
    ann.press("Enter");
    ann.wait_for_text(LOBBY);
    ann.wait_until("the result is shown between its neighbours", |screen| {
        let is_marked = |row: &str| row.contains('▌') && row.contains("message 20. about the Café");
        screen.lines().any(is_marked)
            && ["message 19.", "message 21."].iter().all(|text| screen.contains(text))
    });

    // The selection scrolls the timeline when it leaves the screen.
    select(&ann, 15);
    ann.wait_for_text("message 5.");
    ann.press("End");
    ann.wait_for_text("message 199.");
    ann.press("C-s");
    ann.wait_for_text("1 result.");
}
