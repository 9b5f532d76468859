//! Interactive `chatty --plain`.

use chatty_tests::{Person, SHORT, Terminal, TestCluster, eventually};

/// Starts a session and waits until the user has joined the lobby.
#[track_caller]
fn plain(person: &Person) -> Terminal {
    let session = Terminal::run(&person.command(&["--plain"]));
    session.shows("Now in #lobby.");
    person.wait_sees(person.nick(), "lobby");
    session
}

#[track_caller]
fn leave(session: Terminal) {
    session.says("/quit");
    session.ends_cleanly();
}

/// Waits for the nth password prompt, and answers it.
#[track_caller]
fn enter_password(session: &Terminal, nth: usize, password: &str) {
    let is_prompt = |line: &&str| line.ends_with("assword:") || line.ends_with("repeat it:");
    session.looks("a password prompt", |screen| screen.lines().filter(is_prompt).count() == nth);
    session.says(password);
}

#[track_caller]
fn wait_for_rooms(person: &Person, expected: &[&str]) {
    eventually("the room list", SHORT, || {
        let rooms: Vec<_> = person.ok(&["rooms"]).iter().map(|room| room["room"].clone()).collect();
        if rooms == expected { Ok(()) } else { Err(format!("{rooms:?}")) }
    });
}

#[test]
fn ctrl_d_and_ctrl_c_quit() {
    let cluster = TestCluster::up(1);
    for (nick, key) in [("ann", "C-d"), ("cyn", "C-c")] {
        let session = plain(&cluster.person(nick));
        cluster.person("bob").say("lobby", key);
        session.shows(&format!("bob: {key}"));
        session.press(key);
        session.ends_cleanly();
    }
}

#[test]
fn each_message_is_printed_once_across_a_failover() {
    let cluster = TestCluster::up(3);
    let (ann, bob) = (plain(&cluster.person("ann").on("s1")), cluster.person("bob").on("s2"));
    ann.says("before");
    bob.reads_soon("lobby", &["before"]);
    cluster.ok(&["kill", "s1"]);
    ann.says("during");
    ann.shows("Connected to s");
    bob.reads_soon("lobby", &["before", "during"]);
    bob.say("lobby", "after");
    ann.shows("bob: after");
    let screen = ann.screen();
    for message in ["ann: before", "ann: during", "bob: after"] {
        assert_eq!(screen.matches(message).count(), 1, "{screen}");
    }
    leave(ann);
}

#[test]
fn invitations_are_listed_and_revoked() {
    let cluster = TestCluster::up(1);
    let person = cluster.person("ann");
    let ann = plain(&person);
    let created = person.ok(&["invite", "lobby"]);
    let id = created[0]["id"].as_str().expect("an invitation ID");
    ann.says("/invitations");
    ann.shows(id);
    ann.says(&format!("/invitations revoke {id}"));
    eventually("the invitation is revoked", SHORT, || {
        let listed = format!("{:?}", person.ok(&["invitations"]));
        if listed.contains(id) { Err(listed) } else { Ok(()) }
    });
}

#[test]
fn passwords_are_prompted_for_without_echo() {
    let cluster = TestCluster::up(1);
    let person = cluster.person("ann");
    let ann = plain(&person);
    ann.says("/register ann");
    enter_password(&ann, 1, "correct horse");
    enter_password(&ann, 2, "correct horse");
    ann.shows("/login ann");
    ann.says("/password");
    for (nth, password) in (3..).zip(["correct horse", "battery horse", "battery horse"]) {
        enter_password(&ann, nth, password);
    }
    ann.shows("Password changed");
    assert!(!ann.screen().contains("horse"), "{}", ann.screen());
    leave(ann);

    let laptop = plain(&cluster.person("guest1").at("laptop"));
    laptop.says("/login ann");
    enter_password(&laptop, 1, "battery horse");
    laptop.shows("You are ann.");
    laptop.says("it is me");
    laptop.shows("ann: it is me");
    assert!(!laptop.screen().contains("horse"), "{}", laptop.screen());
    person.reads_soon("lobby", &["it is me"]);
}

#[test]
fn a_password_typed_on_the_command_line_is_erased_and_not_sent() {
    let cluster = TestCluster::up(1);
    let person = cluster.person("ann");
    let ann = plain(&person);
    ann.says(&format!("/identify {}", "hunter2 ".repeat(20)));
    ann.shows("/login NAME");
    let screen = ann.screen();
    assert!(!screen.contains("hunter2") && screen.contains("Now in #lobby."), "{screen}");
    leave(ann);
    assert_eq!(person.reads("lobby").len(), 0);
}

#[test]
fn deleting_a_room_needs_confirmation() {
    let cluster = TestCluster::up(1);
    let person = cluster.person("ann");
    let ann = plain(&person);
    person.ok(&["join", "tea"]);
    person.say("tea", "green");
    ann.says("/join tea");
    ann.shows("ann: green");
    ann.says("/delete tea");
    ann.shows("This deletes tea and all its messages");
    ann.says("no");
    ann.shows("Cancelled.");
    ann.press("Enter");
    ann.says("/delete tea");
    ann.looks("it asks again", |screen| screen.matches("To cancel, type no.").count() == 2);
    wait_for_rooms(&person, &["lobby", "tea"]);
    ann.press("Enter");
    wait_for_rooms(&person, &["lobby"]);
    assert!(!ann.screen().contains("ann: no"), "the answer is not a message");
}

#[test]
fn a_direct_message_is_announced_and_history_loads_older_pages() {
    let cluster = TestCluster::up(1);
    let bob = cluster.person("bob");
    let mut flow = bob.flow("lobby");
    for number in 0..60 {
        flow.line(&format!("message {number}."));
    }
    assert!(flow.finish().success(), "{}", flow.said());
    let ann = Terminal::run(&cluster.person("ann").command(&["--plain"]));
    ann.shows("bob: message 59.");
    ann.resize(112, 200);
    bob.ok(&["dm", "ann", "tea?"]);
    ann.shows("In @bob, bob: tea?");
    ann.rings();
    assert!(!ann.screen().contains("message 0."), "{}", ann.screen());
    ann.says("/history 100");
    ann.shows("bob: message 0.");
    ann.says("/msg bob");
    ann.says("yes");
    bob.reads_soon("@ann", &["tea?", "yes"]);
}

#[test]
fn a_moderator_makes_a_room_private_and_adds_and_bans_a_user() {
    let cluster = TestCluster::up(1);
    let [person, bob] = ["ann", "bob"].map(|nick| cluster.person(nick));
    let ann = plain(&person);
    bob.say("lobby", "hello");
    let bob_can_join = |expected: bool| {
        eventually("bob's access changes", SHORT, || {
            let ran = bob.run(&["join", "den"]);
            if ran.status.success() == expected { Ok(()) } else { Err(format!("{ran:?}")) }
        });
    };
    ann.says("/join den");
    ann.says("/room invited");
    wait_for_rooms(&person, &["den", "lobby"]);
    ann.says("/topic private now");
    ann.shows("opic: private now");
    bob_can_join(false);
    ann.says("/invite bob");
    bob_can_join(true);
    ann.says("/ban bob 2h loud");
    ann.shows("ann banned bob: loud");
    assert!(bob.refused(&["join", "den"]).contains("ann banned you from den"));
}

#[test]
fn joining_is_not_suggested_after_a_ban_or_a_kick_from_a_private_room() {
    let cluster = TestCluster::up(1);
    let (ann, bob) = (cluster.person("ann"), cluster.person("bob"));
    let session = plain(&bob);
    for (room, access, command, notice) in [
        ("work", "--public", "ban", "ann banned you from work"),
        ("den", "--private", "kick", "ann removed you from den"),
    ] {
        ann.ok(&["join", room]);
        session.says(&format!("/join {room}"));
        ann.wait_sees("bob", room);
        ann.ok(&["room", room, access]);
        ann.ok(&[command, room, "bob"]);
        session.shows(notice);
        session.says("hello?");
        session.looks("the message is refused", |screen| screen.matches(notice).count() == 2);
        let screen = session.screen();
        assert_eq!(screen.matches(&format!("/join {room}")).count(), 1, "only typed: {screen}");
        assert_eq!(ann.reads(room).len(), 0);
    }
}
