//! Room names: spelling variants, renaming, unnamed rooms and typos.

use chatty_tests::{LONG, Release, Terminal, TestCluster, TestUser, eventually, texts};

/// Joins a room as soon as its name is free.
#[track_caller]
fn joins(user: &TestUser, room: &str) {
    eventually(&format!("{room} can be joined"), LONG, || {
        let ran = user.run(&["join", room]);
        if ran.status.success() { Ok(()) } else { Err(ran.errors) }
    });
}

#[test]
fn nfc_and_nfd_names_are_same_room_and_nick() {
    let cluster = TestCluster::up(3);
    let mac = "cafe\u{301}";
    let linux = "caf\u{e9}";
    cluster.user("ann").on("s1").send(mac, "from a Mac");
    cluster.wait_converged();
    cluster.user("bob").on("s2").send(linux, "from Linux");
    cluster.wait_converged();
    for name in [mac, linux, "CAFÉ"] {
        let history = cluster.user("ann").on("s3").ok(&["history", name]);
        assert_eq!(texts(&history), ["from a Mac", "from Linux"], "{name}");
    }
    cluster.user("ann").ok(&["nick", mac]);
    cluster.wait_converged();
    let reason = cluster.user("bob").refused(&["nick", linux]);
    assert!(reason.contains("is taken"), "{reason}");
}

#[test]
fn renamed_room_resolves_by_both_names_everywhere_and_after_restart() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann");
    ann.send("tea", "hello");
    let renamed = ann.ok(&["rename", "tea", "soup"]);
    assert_eq!((&renamed[0]["type"], &renamed[0]["room"]), (&"renamed".into(), &"soup".into()));
    cluster.wait_converged();
    cluster.ok(&["rolling-restart"]);
    for server in cluster.names() {
        for name in ["tea", "soup"] {
            let history = ann.on(&server).ok(&["history", name]);
            assert_eq!(texts(&history), ["hello"], "{server}, {name}");
            assert_eq!(history[0]["room"], "soup", "{server}, {name}");
        }
    }
    ann.ok(&["new", "tea"]);
    cluster.wait_converged();
    ann.send("tea", "another one");
    assert_eq!(texts(&ann.ok(&["history", "tea"])), ["another one"]);
}

#[test]
fn deleted_room_is_removed_everywhere_and_name_is_reusable() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    ann.send("tea", "old");
    cluster.wait_converged();
    let tail = bob.tail("tea");
    let reason = bob.refused(&["delete", "tea"]);
    assert!(reason.contains("only the founder of tea can do that"), "{reason}");
    cluster.ok(&["stop", "s3"]);
    eventually("s1 knows that s3 is away", LONG, || {
        let status = cluster.status_of("s1");
        let mut links = status["links"].as_array().into_iter().flatten();
        let is_down = links.any(|link| link["server"] == "s3" && link["state"] == "down");
        if is_down { Ok(()) } else { Err(status.to_string()) }
    });
    let reason = ann.on("s1").refused(&["delete", "tea"]);
    assert!(reason.contains("s3 cannot be reached"), "{reason}");
    cluster.ok(&["start", "s3"]);
    cluster.wait_linked();
    ann.ok(&["delete", "tea"]);
    let closed = tail.wait_for_object("its end", |object| object["type"] == "closed");
    assert_eq!((&closed["by"], &closed["reason"]), (&"ann".into(), &"the room was deleted".into()));

    let reason = bob.refused(&["join", "tea"]);
    assert!(reason.contains("tea was just deleted"), "{reason}");
    joins(&bob, "tea");
    bob.send("tea", "new");
    cluster.wait_converged();
    for server in cluster.names() {
        assert_eq!(texts(&bob.on(&server).ok(&["history", "tea"])), ["new"], "{server}");
        let people = ann.on(&server).ok(&["who", "tea"]);
        let is_his = people[0]["nick"] == "bob" && people[0]["rank"] == "founder";
        assert!(is_his && people.len() == 1, "{server}: {people:?}");
    }
}

#[test]
fn first_release_clients_work_in_renamed_and_recreated_rooms() {
    let cluster = TestCluster::up(3);
    let released = Release::First.programs();
    let ann = cluster.user("ann");
    let old = cluster.user("old").with_programs(&released);
    for room in ["tea", "work"] {
        ann.send(room, "before");
    }
    cluster.wait_linked();
    ann.ok(&["rename", "tea", "soup"]);
    ann.ok(&["delete", "work"]);
    joins(&ann, "work");
    cluster.wait_converged();

    // Use both the old and the new name. The client must recognize its own message.
    for room in ["tea", "soup", "work"] {
        // Use a different user each time, because one who just disconnected still appears to have
        // the room open.
        let old = cluster.user(&format!("old-{room}")).with_programs(&released);
        let tail = old.tail(room);
        ann.send(room, &format!("to {room}"));
        old.send(room, &format!("back from {room}"));
        tail.shows(&format!("to {room}"));
        let (_, line) = tail.shows(&format!("back from {room}"));
        assert_eq!(line["room"], room);
    }
    let all = ["before", "to tea", "back from tea", "to soup", "back from soup"];
    assert_eq!(texts(&ann.ok(&["history", "soup"])), all);
    assert_eq!(texts(&old.ok(&["history", "work"])), ["to work", "back from work"]);
}

#[test]
fn first_release_client_fails_over_in_renamed_room() {
    let cluster = TestCluster::up(3);
    let released = Release::First.programs();
    let ann = cluster.user("ann").on("s2");
    let old = cluster.user("old").with_programs(&released);
    ann.send("tea", "before");
    ann.ok(&["rename", "tea", "soup"]);
    cluster.wait_converged();
    let tail = old.on("s1").tail("soup");
    ann.send("soup", "one");
    tail.shows("one");
    cluster.ok(&["kill", "s1"]);
    ann.send("soup", "two");
    tail.shows("two");
    assert_eq!(texts(&tail.messages()), ["one", "two"], "each once");
}

#[test]
fn terminal_explains_how_to_undo_mistyped_room() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    ann.send("lobby", "hello");
    let ran = ann.run(&["send", "lobby2", "from a script"]);
    assert!(ran.status.success() && ran.errors.is_empty(), "scripts go on as they did: {ran:?}");

    let typed = Terminal::run(&ann.command(&["send", "lobyb", "hello"]));
    typed.wait_for_text("lobyb is a new room. Did you mean lobby? To undo: `chatty delete lobyb`");
    ann.ok(&["delete", "lobyb"]);
    let rooms = ann.ok(&["rooms"]);
    let names: Vec<_> = rooms.iter().filter_map(|room| room["room"].as_str()).collect();
    assert_eq!(names, ["lobby", "lobby2"]);

    let session = Terminal::start(&ann);
    session.wait_for_text("lobby");
    session.send("/join lobbby");
    session.wait_for_text("Created the room lobbby. Use /delete lobbby");
    session.send("/delete lobbby");
    session.wait_for_absence("lobbby");
}

#[test]
fn new_private_room_is_closed_to_outsiders_from_the_start() {
    let cluster = TestCluster::up(1);
    let [ann, eve] = ["ann", "eve"].map(|nick| cluster.user(nick));
    let made = ann.ok(&["new", "payroll", "--private"]);
    assert_eq!((&made[0]["type"], &made[0]["room"]), (&"made".into(), &"payroll".into()));

    ann.send("payroll", "secret");
    assert_eq!(texts(&ann.ok(&["history", "payroll"])), ["secret"]);
    let ran = eve.run(&["join", "payroll"]);
    assert!(!ran.status.success(), "{ran:?}");
}

#[test]
fn new_says_that_a_room_already_exists() {
    let cluster = TestCluster::up(1);
    let [ann, eve] = ["ann", "eve"].map(|nick| cluster.user(nick));
    for command in [&["new", "tea"][..], &["new", "payroll", "--private"][..]] {
        for is_repeated in [false, true] {
            let ran = ann.run(command);
            assert!(ran.status.success(), "{ran:?}");
            assert_eq!(ran.errors.contains("already exists"), is_repeated, "{ran:?}");
        }
        assert!(eve.refused(command).contains("already exists"));
    }
}

#[test]
fn outsider_cannot_capture_private_room_via_former_name() {
    let cluster = TestCluster::up(1);
    let [ann, bob, eve] = ["ann", "bob", "eve"].map(|nick| cluster.user(nick));
    bob.ok(&["rooms"]);
    ann.ok(&["group", "bob", "--name", "hush"]);
    ann.ok(&["rename", "hush", "hush2"]);
    let ran = eve.run(&["new", "hush"]);
    assert_eq!(ran.status.code(), Some(1), "{ran:?}");
    assert!(ran.errors.contains("the name hush is taken"), "{ran:?}");
    bob.send("hush", "secret");
    assert_eq!(texts(&eve.run(&["history", "hush"]).objects), [""; 0]);
    assert_eq!(texts(&ann.ok(&["history", "hush2"])), ["secret"]);

    ann.ok(&["delete", "hush2"]);
    for name in ["hush", "hush2"] {
        let reason = eve.refused(&["join", name]);
        assert!(reason.contains("is taken"), "{reason}");
    }
}
