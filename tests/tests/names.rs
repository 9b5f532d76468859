//! Rooms under their names: any spelling, another name, none at all, and what a mistyped one makes.

use chatty_tests::{LONG, Person, Terminal, TestCluster, eventually, released_programs, texts};

/// Joins a room as soon as its name is free.
#[track_caller]
fn joins(person: &Person, room: &str) {
    eventually(&format!("{room} can be joined"), LONG, || {
        let ran = person.run(&["join", room]);
        if ran.status.success() { Ok(()) } else { Err(ran.errors) }
    });
}

#[test]
fn a_name_typed_on_a_mac_and_on_linux_is_one_room_and_one_nick() {
    let cluster = TestCluster::up(3);
    let (mac, linux) = ("cafe\u{301}", "caf\u{e9}");
    cluster.person("ann").on("s1").say(mac, "from a Mac");
    cluster.wait_converged();
    cluster.person("bob").on("s2").say(linux, "from Linux");
    cluster.wait_converged();
    for name in [mac, linux, "CAFÉ"] {
        let history = cluster.person("ann").on("s3").ok(&["history", name]);
        assert_eq!(texts(&history), ["from a Mac", "from Linux"], "{name}");
    }
    cluster.person("ann").ok(&["nick", mac]);
    cluster.wait_converged();
    let why = cluster.person("bob").refused(&["nick", linux]);
    assert!(why.contains("is taken"), "{why}");
}

#[test]
fn a_renamed_room_is_found_by_both_names_on_every_server_and_after_a_restart() {
    let cluster = TestCluster::up(3);
    let ann = cluster.person("ann");
    ann.say("tea", "hello");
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
    ann.say("tea", "another one");
    assert_eq!(texts(&ann.ok(&["history", "tea"])), ["another one"]);
}

#[test]
fn a_deleted_room_is_gone_from_every_server_and_its_name_makes_a_new_one() {
    let cluster = TestCluster::up(3);
    let (ann, bob) = (cluster.person("ann"), cluster.person("bob"));
    ann.say("tea", "old");
    cluster.wait_converged();
    let tail = bob.tail("tea");
    let why = bob.refused(&["delete", "tea"]);
    assert!(why.contains("only the founder of tea can do that"), "{why}");
    cluster.ok(&["stop", "s3"]);
    eventually("s1 knows that s3 is away", LONG, || {
        let status = cluster.status_of("s1");
        let mut links = status["links"].as_array().into_iter().flatten();
        let is_down = links.any(|link| link["server"] == "s3" && link["state"] == "down");
        if is_down { Ok(()) } else { Err(status.to_string()) }
    });
    let why = ann.on("s1").refused(&["delete", "tea"]);
    assert!(why.contains("s3 cannot be reached"), "{why}");
    cluster.ok(&["start", "s3"]);
    cluster.wait_linked();
    ann.ok(&["delete", "tea"]);
    let closed = tail.finds("its end", |object| object["type"] == "closed");
    assert_eq!((&closed["by"], &closed["reason"]), (&"ann".into(), &"the room was deleted".into()));

    let why = bob.refused(&["join", "tea"]);
    assert!(why.contains("tea was just deleted"), "{why}");
    joins(&bob, "tea");
    bob.say("tea", "new");
    cluster.wait_converged();
    for server in cluster.names() {
        assert_eq!(texts(&bob.on(&server).ok(&["history", "tea"])), ["new"], "{server}");
        let people = ann.on(&server).ok(&["who", "tea"]);
        let is_his = people[0]["nick"] == "bob" && people[0]["rank"] == "founder";
        assert!(is_his && people.len() == 1, "{server}: {people:?}");
    }
}

#[test]
fn programs_of_the_first_release_talk_in_a_renamed_and_in_a_refounded_room() {
    let cluster = TestCluster::up(3);
    let Some(released) = released_programs(cluster.folder()) else { return };
    let (ann, old) = (cluster.person("ann"), cluster.person("old").with(&released));
    for room in ["tea", "work"] {
        ann.say(room, "before");
    }
    cluster.wait_linked();
    ann.ok(&["rename", "tea", "soup"]);
    ann.ok(&["delete", "work"]);
    joins(&ann, "work");
    cluster.wait_converged();

    // By the old name and by the new one; its own line is no stranger's.
    for room in ["tea", "soup", "work"] {
        // Somebody else each time: who was cut off a moment ago still seems to have the room open.
        let old = cluster.person(&format!("old-{room}")).with(&released);
        let tail = old.tail(room);
        ann.say(room, &format!("to {room}"));
        old.say(room, &format!("back from {room}"));
        tail.shows(&format!("to {room}"));
        let (_, line) = tail.shows(&format!("back from {room}"));
        assert_eq!(line["room"], room);
    }
    let all = ["before", "to tea", "back from tea", "to soup", "back from soup"];
    assert_eq!(texts(&ann.ok(&["history", "soup"])), all);
    assert_eq!(texts(&old.ok(&["history", "work"])), ["to work", "back from work"]);
}

#[test]
fn a_program_of_the_first_release_goes_on_in_a_renamed_room_when_its_server_dies() {
    let cluster = TestCluster::up(3);
    let Some(released) = released_programs(cluster.folder()) else { return };
    let (ann, old) = (cluster.person("ann").on("s2"), cluster.person("old").with(&released));
    ann.say("tea", "before");
    ann.ok(&["rename", "tea", "soup"]);
    cluster.wait_converged();
    let tail = old.on("s1").tail("soup");
    ann.say("soup", "one");
    tail.shows("one");
    cluster.ok(&["kill", "s1"]);
    ann.say("soup", "two");
    tail.shows("two");
    assert_eq!(texts(&tail.messages()), ["one", "two"], "each once");
}

#[test]
fn whoever_mistypes_a_room_at_a_terminal_is_told_how_to_take_it_back() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann");
    ann.say("lobby", "hello");
    let ran = ann.run(&["send", "lobby2", "from a script"]);
    assert!(ran.status.success() && ran.errors.is_empty(), "scripts go on as they did: {ran:?}");

    let typed = Terminal::run(&ann.command(&["send", "lobyb", "hello"]));
    typed.shows("lobyb is a new room. Did you mean lobby? To undo: `chatty delete lobyb`");
    ann.ok(&["delete", "lobyb"]);
    let rooms = ann.ok(&["rooms"]);
    let names: Vec<_> = rooms.iter().filter_map(|room| room["room"].as_str()).collect();
    assert_eq!(names, ["lobby", "lobby2"]);

    let session = Terminal::start(&ann);
    session.shows("lobby");
    session.says("/join lobbby");
    session.shows("Created the room lobbby. Use /delete lobbby");
    session.says("/delete lobbby");
    session.hides("lobbby");
}

#[test]
fn an_outsider_cannot_capture_a_private_room_by_taking_its_former_name() {
    let cluster = TestCluster::up(1);
    let [ann, bob, eve] = ["ann", "bob", "eve"].map(|nick| cluster.person(nick));
    bob.ok(&["rooms"]);
    ann.ok(&["group", "bob", "--name", "hush"]);
    ann.ok(&["rename", "hush", "hush2"]);
    let ran = eve.run(&["new", "hush"]);
    assert_eq!(ran.status.code(), Some(1), "{ran:?}");
    assert!(ran.errors.contains("the name hush is taken"), "{ran:?}");
    bob.say("hush", "secret");
    assert_eq!(texts(&eve.run(&["history", "hush"]).objects), [""; 0]);
    assert_eq!(texts(&ann.ok(&["history", "hush2"])), ["secret"]);

    ann.ok(&["delete", "hush2"]);
    for name in ["hush", "hush2"] {
        let why = eve.refused(&["join", name]);
        assert!(why.contains("is taken"), "{why}");
    }
}
