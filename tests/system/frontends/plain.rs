//! Interactive `chatty --plain`.

use chatty_tests::{SHORT, Terminal, TestCluster, TestUser, eventually};

/// Starts a session and waits until the user has joined the lobby.
#[track_caller]
fn plain(user: &TestUser) -> Terminal {
    let session = Terminal::run(&user.command(&["--plain"]));
    session.wait_for_text("Now in #lobby.");
    user.wait_sees(user.nick(), "lobby");
    session
}

#[track_caller]
fn leave(session: Terminal) {
    session.send("/quit");
    session.assert_clean_exit();
}

/// Waits for the nth password prompt, and answers it.
#[track_caller]
fn enter_password(session: &Terminal, nth: usize, password: &str) {
    let is_prompt = |line: &&str| line.ends_with("assword:") || line.ends_with("repeat it:");
    session
        .wait_until("a password prompt", |screen| screen.lines().filter(is_prompt).count() == nth);
    session.send(password);
}

#[track_caller]
fn wait_for_rooms(user: &TestUser, expected: &[&str]) {
    eventually("the room list", SHORT, || {
        let rooms: Vec<_> = user.ok(&["rooms"]).iter().map(|room| room["room"].clone()).collect();
        if rooms == expected { Ok(()) } else { Err(format!("{rooms:?}")) }
    });
}

#[test]
fn ctrl_d_and_ctrl_c_quit() {
    let cluster = TestCluster::up(1);
    for (nick, key) in [("ann", "C-d"), ("cyn", "C-c")] {
        let session = plain(&cluster.user(nick));
        cluster.user("bob").send("lobby", key);
        session.wait_for_text(&format!("bob: {key}"));
        session.press(key);
        session.assert_clean_exit();
    }
}

#[test]
fn each_message_is_printed_once_across_a_failover() {
    let cluster = TestCluster::up(3);
    let ann = plain(&cluster.user("ann").on("s1"));
    let bob = cluster.user("bob").on("s2");
    ann.send("before");
    bob.wait_for_history("lobby", &["before"]);
    cluster.ok(&["kill", "s1"]);
    ann.send("during");
    ann.wait_for_text("Connected to s");
    bob.wait_for_history("lobby", &["before", "during"]);
    bob.send("lobby", "after");
    ann.wait_for_text("bob: after");
    let screen = ann.screen();
    for message in ["ann: before", "ann: during", "bob: after"] {
        assert_eq!(screen.matches(message).count(), 1, "{screen}");
    }
    leave(ann);
}

#[test]
fn invitations_are_listed_and_revoked() {
    let cluster = TestCluster::up(1);
    let user = cluster.user("ann");
    let ann = plain(&user);
    let created = user.ok(&["invite", "lobby"]);
    let id = created[0]["id"].as_str().expect("an invitation ID");
    ann.send("/invitations");
    ann.wait_for_text(id);
    ann.send(&format!("/invitations revoke {id}"));
    eventually("the invitation is revoked", SHORT, || {
        let listed = format!("{:?}", user.ok(&["invitations"]));
        if listed.contains(id) { Err(listed) } else { Ok(()) }
    });
}

#[test]
fn passwords_are_prompted_for_without_echo() {
    let cluster = TestCluster::up(1);
    let user = cluster.user("ann");
    let ann = plain(&user);
    ann.send("/register ann");
    enter_password(&ann, 1, "correct horse");
    enter_password(&ann, 2, "correct horse");
    ann.wait_for_text("/login ann");
    ann.send("/password");
    for (nth, password) in (3..).zip(["correct horse", "battery horse", "battery horse"]) {
        enter_password(&ann, nth, password);
    }
    ann.wait_for_text("Password changed");
    assert!(!ann.screen().contains("horse"), "{}", ann.screen());
    leave(ann);

    let laptop = plain(&cluster.user("guest1").on_computer("laptop"));
    laptop.send("/login ann");
    enter_password(&laptop, 1, "battery horse");
    laptop.wait_for_text("You are ann.");
    laptop.send("it is me");
    laptop.wait_for_text("ann: it is me");
    assert!(!laptop.screen().contains("horse"), "{}", laptop.screen());
    user.wait_for_history("lobby", &["it is me"]);
}

#[test]
fn a_password_typed_on_the_command_line_is_erased_and_not_sent() {
    let cluster = TestCluster::up(1);
    let user = cluster.user("ann");
    let ann = plain(&user);
    ann.send(&format!("/identify {}", "hunter2 ".repeat(20)));
    ann.wait_for_text("/login NAME");
    let screen = ann.screen();
    assert!(!screen.contains("hunter2") && screen.contains("Now in #lobby."), "{screen}");
    leave(ann);
    assert_eq!(user.history("lobby").len(), 0);
}

#[test]
fn deleting_a_room_needs_confirmation() {
    let cluster = TestCluster::up(1);
    let user = cluster.user("ann");
    let ann = plain(&user);
    user.ok(&["join", "tea"]);
    user.send("tea", "green");
    ann.send("/join tea");
    ann.wait_for_text("ann: green");
    ann.send("/delete tea");
    ann.wait_for_text("This deletes tea and all its messages");
    ann.send("no");
    ann.wait_for_text("Cancelled.");
    ann.press("Enter");
    ann.send("/delete tea");
    ann.wait_until("it asks again", |screen| screen.matches("To cancel, type no.").count() == 2);
    wait_for_rooms(&user, &["lobby", "tea"]);
    ann.press("Enter");
    wait_for_rooms(&user, &["lobby"]);
    assert!(!ann.screen().contains("ann: no"), "the answer is not a message");
}

#[test]
fn a_direct_message_is_announced_and_history_loads_older_pages() {
    let cluster = TestCluster::up(1);
    let bob = cluster.user("bob");
    let mut sender = bob.sender("lobby");
    for number in 0..60 {
        sender.send_line(&format!("message {number}."));
    }
    assert!(sender.finish().success(), "{}", sender.stderr());
    let ann = Terminal::run(&cluster.user("ann").command(&["--plain"]));
    ann.wait_for_text("bob: message 59.");
    ann.resize(112, 200);
    bob.ok(&["dm", "ann", "tea?"]);
    ann.wait_for_text("In @bob, bob: tea?");
    ann.wait_for_bell();
    assert!(!ann.screen().contains("message 0."), "{}", ann.screen());
    ann.send("/history 100");
    ann.wait_for_text("bob: message 0.");
    ann.send("/msg bob");
    ann.send("yes");
    bob.wait_for_history("@ann", &["tea?", "yes"]);
}

#[test]
fn a_moderator_makes_a_room_private_and_adds_and_bans_a_user() {
    let cluster = TestCluster::up(1);
    let [user, bob] = ["ann", "bob"].map(|nick| cluster.user(nick));
    let ann = plain(&user);
    bob.send("lobby", "hello");
    let bob_can_join = |expected: bool| {
        eventually("bob's access changes", SHORT, || {
            let ran = bob.run(&["join", "den"]);
            if ran.status.success() == expected { Ok(()) } else { Err(format!("{ran:?}")) }
        });
    };
    ann.send("/join den");
    ann.send("/room invited");
    wait_for_rooms(&user, &["den", "lobby"]);
    ann.send("/topic private now");
    ann.wait_for_text("opic: private now");
    bob_can_join(false);
    ann.send("/invite bob");
    bob_can_join(true);
    ann.send("/ban bob 2h loud");
    ann.wait_for_text("ann banned bob: loud");
    assert!(bob.refused(&["join", "den"]).contains("ann banned you from den"));
}

#[test]
fn joining_is_not_suggested_after_a_ban_or_a_kick_from_a_private_room() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    let session = plain(&bob);
    for (room, access, command, notice) in [
        ("work", "--public", "ban", "ann banned you from work"),
        ("den", "--private", "kick", "ann removed you from den"),
    ] {
        ann.ok(&["join", room]);
        session.send(&format!("/join {room}"));
        ann.wait_sees("bob", room);
        ann.ok(&["room", room, access]);
        ann.ok(&[command, room, "bob"]);
        session.wait_for_text(notice);
        session.send("hello?");
        session.wait_until("the message is refused", |screen| screen.matches(notice).count() == 2);
        let screen = session.screen();
        assert_eq!(screen.matches(&format!("/join {room}")).count(), 1, "only typed: {screen}");
        assert_eq!(ann.history(room).len(), 0);
    }
}

#[test]
fn edits_reactions_replies_and_deletions_are_printed() {
    let cluster = TestCluster::up(1);
    let [ann, bob] = ["ann", "bob"].map(|nick| plain(&cluster.user(nick)));
    let step = |session: &Terminal, line: &str, printed: &str| {
        session.send(line);
        [&ann, &bob].iter().for_each(|session| session.wait_for_text(printed));
    };
    step(&ann, "**tea** at five", "ann: tea at five");
    step(&bob, "/react :+1:", "bob reacted with 👍 to ann's \"tea at five\"");
    step(&bob, "/reply yes", "bob, replying to ann's \"tea at five\": yes");
    ann.send("/edit");
    ann.wait_for_text("Editing: **tea** at five");
    step(&ann, "tea at six", "ann edited a message: tea at six");
    bob.send("/thread");
    bob.wait_for_text("ann: tea at six (edited) (👍 bob) (1 reply)");
    step(&bob, "even better", "bob, replying to ann's \"tea at six\": even better");

    // A command that finds no message must not wait for a confirmation.
    ann.send("/delete-message coffee");
    ann.wait_for_text("No loaded message fits.");
    step(&ann, "oops", "ann: oops");
    ann.send("/delete-message");
    ann.wait_for_text("To cancel, type no.");
    step(&ann, "", "was deleted.");
}

#[test]
fn a_search_result_opens_among_its_neighbours_and_nothing_is_printed_twice() {
    let cluster = TestCluster::up(1);
    let bob = cluster.user("bob");
    let mut sender = bob.sender("lobby");
    for number in 0..200 {
        sender.send_line(&format!("message {number}.{}", if number == 20 { " soup" } else { "" }));
    }
    assert!(sender.finish().success(), "{}", sender.stderr());
    let ann = Terminal::run(&cluster.user("ann").command(&["--plain"]));
    ann.resize(112, 200);
    ann.wait_for_text("bob: message 199.");
    ann.send("/search soup");
    ann.wait_for_text("bob in #lobby: message 20. soup");
    ann.send("/goto 1");
    ann.wait_for_text("Type /goto to return");
    bob.send("lobby", "meanwhile");
    ann.send("/goto");
    ann.wait_for_text("bob: meanwhile");
    let screen = ann.screen();
    let times = [16, 17, 23, 24, 199].map(|n| screen.matches(&format!("message {n}.")).count());
    assert_eq!(times, [0, 1, 1, 0, 1], "{screen}");
}
