//! Every way to learn something of a closed room, tried by people who are not in it, with the programs that they
//! have. Its founder writes its name, its lines, its topic and somebody's nick with `Secret`, the others `secret`: so
//! who is told a capital letter has learnt something.
//!
//! `chatty_core` tries each request there is in the same way.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use chatty_tests::{Person, Terminal, TestCluster, released_programs, text};
use nix::sys::signal::Signal;
use serde_json::Value;

const DEN: &str = "secret-den";

/// What somebody may want to know of a room whose name he guesses, and the command that would tell it. Those that ask by
/// its id work that out of the name.
const WAYS: [(&str, &[&str]); 17] = [
    ("its lines", &["history", DEN]),
    ("its lines as they come", &["tail", DEN, "--last", "9", "--until-idle", "0.2"]),
    ("who is in it", &["who", DEN]),
    ("its topic", &["topic", DEN]),
    ("its pinned lines", &["pins", DEN]),
    ("whether it is listed", &["rooms"]),
    ("its name, by one that is near", &["history", "secret-dem"]),
    ("what is shown to members", &["join", DEN]),
    ("whether one can speak there", &["send", DEN, "hello"]),
    ("a link into it", &["invite", DEN]),
    ("how it is set", &["room", DEN, "--listed"]),
    ("whether one can let oneself in", &["let-in", DEN, "eve"]),
    ("whether ann is in it", &["kick", DEN, "ann"]),
    ("whether it has another name", &["rename", DEN, "tea"]),
    ("whether it can be deleted", &["delete", DEN]),
    ("whether it has ops", &["appoint", DEN, "eve"]),
    ("All rooms in the cluster", &["people", "--rooms"]),
];

/// What the programs answer to all of it, with more options.
fn answers(person: &Person, more: &[&str]) -> String {
    let answer = |(what, command): &(&str, &[&str])| {
        let ran = person.run(&[*command, more].concat());
        format!("{what}: {:?} {}\n", ran.objects, ran.errors)
    };
    WAYS.iter().map(answer).collect()
}

/// Three servers with the room, and ann, who made it.
#[track_caller]
fn den() -> (TestCluster, Person) {
    let cluster = TestCluster::up(3);
    let (ann, other) = (cluster.person("ann"), cluster.person("Secretary"));
    // This is no group: somebody who guesses the name of this room knows its id, too.
    ann.ok(&["join", "Secret-Den"]);
    cluster.wait_converged();
    other.ok(&["join", DEN]);
    ann.ok(&["room", DEN, "--invited"]);
    ann.say(DEN, "Secret words about @eve");
    ann.ok(&["topic", DEN, "Secret topic"]);
    let said = ann.ok(&["history", DEN]);
    ann.ok(&["pin", DEN, said[0]["mid"].as_str().expect("a message has its id")]);
    cluster.wait_converged();
    (cluster, ann)
}

/// What the first server's web door answers.
#[track_caller]
fn get(cluster: &TestCluster, path: &str) -> String {
    let host = format!("127.0.0.1:{}", cluster.base_port());
    let mut door = TcpStream::connect(&host).expect("the server listens there");
    write!(door, "GET {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n").expect("sent");
    let mut answer = String::new();
    door.read_to_string(&mut answer).expect("a text");
    assert!(answer.starts_with("HTTP/1.1 200"), "{path}: {answer}");
    answer
}

#[test]
fn no_command_tells_anybody_outside_of_a_hidden_room_or_that_somebody_speaks_there() {
    let (cluster, ann) = den();
    cluster.person("eve").ok(&["rooms"]);
    cluster.wait_converged();
    for server in cluster.names() {
        let eve = cluster.person("eve").on(&server);
        let before = answers(&eve, &[]);
        assert!(!before.contains("Secret"), "{server}:\n{before}");
        ann.say(DEN, "Secret words, again");
        cluster.wait_converged();
        assert_eq!(answers(&eve, &[]), before, "{server}");
    }
}

#[test]
fn what_servers_tell_of_themselves_does_not_say_that_there_is_a_closed_room() {
    let (cluster, _) = den();
    let eve = cluster.person("eve");
    let mut told =
        ["/live.json", "/cluster.json", "/ready"].map(|path| get(&cluster, path)).concat();
    for command in ["status", "verify"] {
        told += &format!("{:?}", eve.run(&[command]));
    }
    assert!(!told.to_lowercase().contains("secret"), "{told}");
    let status = cluster.status_of("s1");
    let rooms = status["rooms"].as_array().expect("a list").iter();
    assert_eq!(rooms.map(|room| &room["room"]).collect::<Vec<_>>(), ["direct messages"]);
}

#[test]
fn a_mention_in_a_closed_room_calls_nobody_outside() {
    let (cluster, ann) = den();
    // By one server: what was said first is there first.
    let ann = ann.on("s1");
    let eve = cluster.person("eve");
    for room in ["lobby", "work"] {
        eve.ok(&["join", room]);
    }
    let face = Terminal::start(&eve);
    face.shows("▏Message ");
    face.press("M-1");
    face.shows("Message lobby");
    ann.say(DEN, "eve, this is Secret");
    ann.say("work", "eve, are you there?");
    face.has_news("work", "@1");
    assert!(!face.screen().contains("Secret"), "{}", face.screen());
}

#[test]
fn a_link_does_not_name_its_room_and_one_that_was_used_opens_nothing() {
    let (cluster, ann) = den();
    let made = ann.ok(&["invite", DEN]);
    let links: Vec<&Value> = made[0]["links"].as_array().expect("links").iter().collect();
    assert!(!format!("{links:?}").to_lowercase().contains("secret"), "{links:?}");
    let link = links[0].as_str().expect("a text");
    cluster.wait_converged();
    cluster.person("bob").ok(&["accept", link]);
    cluster.wait_converged();
    for server in cluster.names() {
        let why = cluster.person("eve").on(&server).refused(&["accept", link]);
        assert!(!why.to_lowercase().contains("secret"), "{server}: {why}");
    }
}

/// Puts somebody out. What is said and done after that is all called `Later`.
#[track_caller]
fn puts_out(ann: &Person, nick: &str) {
    ann.ok(&["kick", DEN, nick]);
    ann.say(DEN, "Later words");
    ann.ok(&["topic", DEN, "Later topic"]);
    ann.ok(&["rename", DEN, "Later-Den"]);
}

#[test]
fn an_old_token_and_an_old_cursor_bring_nothing_that_was_said_after_their_owner_was_out() {
    let (cluster, ann) = den();
    let [file, old] = ["zoe.id", "zoe.old"].map(|name| cluster.folder().join(name));
    let zoe = cluster.person("zoe");
    let account = ["--identity", file.to_str().expect("a readable path")];
    let made = ann.ok(&["invite", DEN]);
    let link = made[0]["links"][0].as_str().expect("a link");
    cluster.wait_converged();
    zoe.ok(&[&["accept", link], &account[..]].concat());
    cluster.wait_converged();
    fs::copy(&file, &old).expect("the account is kept");
    // She is away with all that she had open, and comes back to another server.
    let arguments = [&[DEN, "--last", "9"], &account[..]].concat();
    let mut tail = zoe.on("s1").tail_with(&arguments);
    tail.shows("Secret words about @eve");
    tail.signal(Signal::SIGSTOP);
    // First, or s1 tells her that she is out, and she asks no other one.
    cluster.ok(&["kill", "s1"]);
    puts_out(&ann.on("s2"), "zoe");
    tail.signal(Signal::SIGCONT);
    assert!(!tail.wait_end().success(), "{:?}", tail.objects());
    let seen = tail.messages();
    assert_eq!(seen.iter().map(text).collect::<Vec<_>>(), ["Secret words about @eve"]);
    assert!(!format!("{:?}{}", tail.objects(), tail.said()).contains("Later"));

    cluster.ok(&["start", "s1"]);
    cluster.wait_converged();
    for server in cluster.names() {
        fs::copy(&old, &file).expect("the folder is ours");
        let mut told = answers(&zoe.on(&server), &account);
        told += &zoe.on(&server).refused(&[&["accept", link], &account[..]].concat());
        assert!(!told.contains("Later"), "{server}:\n{told}");
    }
}

#[test]
fn the_account_of_a_released_program_brings_nothing_either() {
    let cluster = TestCluster::up(3);
    let Some(released) = released_programs(cluster.folder()) else { return };
    let (ann, old) = (cluster.person("ann"), cluster.person("old"));
    ann.say("Secret-Den", "Welcome.");
    cluster.wait_converged();
    old.with(&released).ok(&["join", DEN]);
    cluster.wait_converged();
    ann.ok(&["room", DEN, "--invited"]);
    puts_out(&ann, "old");
    cluster.wait_converged();
    for server in cluster.names() {
        // His program, and then one of today, which finds the same file.
        for old in [old.with(&released), old.clone()] {
            let told = answers(&old.on(&server), &[]);
            assert!(!told.contains("Later"), "{server}:\n{told}");
        }
    }
}
