//! Non-members try every way to learn about a private room with the real programs. The founder
//! writes the room's name, messages, topic and a nick with `Secret`, and the others write `secret`,
//! so any capital letter in their output is a leak.
//!
//! `chatty_core` tests every request in the same way.

use std::fs;

use chatty_tests::{Release, Terminal, TestCluster, TestUser, http_request, text};
use nix::sys::signal::Signal;
use serde_json::Value;

const DEN: &str = "secret-den";

/// What an outsider might try to learn about a room by guessing its name, and the command for each.
/// Commands that use the room ID derive it from the name.
const WAYS: [(&str, &[&str]); 21] = [
    ("its lines", &["history", DEN]),
    ("its lines as they come", &["tail", DEN, "--last", "9", "--until-idle", "0.2"]),
    ("its words", &["search", "secret"]),
    ("its words since a removal", &["search", "later", "--limit", "1"]),
    ("its words, by naming it", &["search", "words", "--room", DEN]),
    ("what its founder writes", &["search", "--from", "ann"]),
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

/// Collects the output of all those commands, run with the extra options `more`.
fn answers(user: &TestUser, more: &[&str]) -> String {
    let answer = |(what, command): &(&str, &[&str])| {
        let ran = user.run(&[*command, more].concat());
        format!("{what}: {:?} {}\n", ran.objects, ran.errors)
    };
    WAYS.iter().map(answer).collect()
}

/// Starts three servers and has ann create the room.
#[track_caller]
fn den() -> (TestCluster, TestUser) {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann");
    let other = cluster.user("Secretary");
    // This isn't a group, so anyone who guesses the room's name also knows its ID.
    ann.ok(&["join", "Secret-Den"]);
    cluster.wait_converged();
    other.ok(&["join", DEN]);
    ann.ok(&["room", DEN, "--invited"]);
    ann.send(DEN, "Secret words about @eve");
    ann.ok(&["topic", DEN, "Secret topic"]);
    let sent = ann.ok(&["history", DEN]);
    ann.ok(&["pin", DEN, sent[0]["mid"].as_str().expect("a message has its id")]);
    cluster.wait_converged();
    (cluster, ann)
}

/// Returns the first server's HTTP response for `path`.
#[track_caller]
fn get(cluster: &TestCluster, path: &str) -> String {
    let response = http_request("GET", &(cluster.web_address("s1") + path), &[], b"");
    assert_eq!(response.status, 200, "{path}: {}", response.text());
    response.head.join("\n") + &response.text()
}

#[test]
fn no_command_reveals_hidden_room_or_its_activity() {
    let (cluster, ann) = den();
    cluster.user("eve").ok(&["rooms"]);
    cluster.wait_converged();
    for server in cluster.names() {
        let eve = cluster.user("eve").on(&server);
        let before = answers(&eve, &[]);
        assert!(!before.contains("Secret"), "{server}:\n{before}");
        ann.send(DEN, "Secret words, again");
        cluster.wait_converged();
        assert_eq!(answers(&eve, &[]), before, "{server}");
    }
}

#[test]
fn server_status_does_not_reveal_private_room() {
    let (cluster, _) = den();
    let eve = cluster.user("eve");
    let mut reported =
        ["/live.json", "/cluster.json", "/ready"].map(|path| get(&cluster, path)).concat();
    for command in ["status", "verify"] {
        reported += &format!("{:?}", eve.run(&[command]));
    }
    assert!(!reported.to_lowercase().contains("secret"), "{reported}");
    let status = cluster.status_of("s1");
    let rooms = status["rooms"].as_array().expect("a list").iter();
    assert_eq!(rooms.map(|room| &room["room"]).collect::<Vec<_>>(), ["direct messages"]);
}

#[test]
fn mention_in_private_room_does_not_notify_outsiders() {
    let (cluster, ann) = den();
    // Both go through one server, so they arrive in order.
    let ann = ann.on("s1");
    let eve = cluster.user("eve");
    for room in ["lobby", "work"] {
        eve.ok(&["join", room]);
    }
    let face = Terminal::start(&eve);
    face.wait_for_text("▏Message ");
    face.press("M-1");
    face.wait_for_text("Message lobby");
    ann.send(DEN, "eve, this is Secret");
    ann.send("work", "eve, are you there?");
    face.wait_for_unread("work", "@1");
    assert!(!face.screen().contains("Secret"), "{}", face.screen());
}

#[test]
fn invitation_link_hides_room_name_and_cannot_be_reused() {
    let (cluster, ann) = den();
    let created = ann.ok(&["invite", DEN]);
    let links: Vec<&Value> = created[0]["links"].as_array().expect("links").iter().collect();
    assert!(!format!("{links:?}").to_lowercase().contains("secret"), "{links:?}");
    let link = links[0].as_str().expect("a text");
    cluster.wait_converged();
    cluster.user("bob").ok(&["accept", link]);
    cluster.wait_converged();
    for server in cluster.names() {
        let reason = cluster.user("eve").on(&server).refused(&["accept", link]);
        assert!(!reason.to_lowercase().contains("secret"), "{server}: {reason}");
    }
}

/// Kicks a user. All subsequent content is labeled `Later`.
#[track_caller]
fn kick(ann: &TestUser, nick: &str) {
    ann.ok(&["kick", DEN, nick]);
    ann.send(DEN, "Later words");
    ann.ok(&["topic", DEN, "Later topic"]);
    ann.ok(&["rename", DEN, "Later-Den"]);
}

#[test]
fn old_token_and_cursor_reveal_nothing_after_removal() {
    let (cluster, ann) = den();
    let [file, old] = ["zoe.id", "zoe.old"].map(|name| cluster.folder().join(name));
    let zoe = cluster.user("zoe");
    let account = ["--identity", file.to_str().expect("a readable path")];
    let created = ann.ok(&["invite", DEN]);
    let link = created[0]["links"][0].as_str().expect("a link");
    cluster.wait_converged();
    zoe.ok(&[&["accept", link], &account[..]].concat());
    cluster.wait_converged();
    fs::copy(&file, &old).expect("the account is kept");
    // The user disconnects with their rooms open, then reconnects to another server.
    let arguments = [&[DEN, "--last", "9"], &account[..]].concat();
    let mut tail = zoe.on("s1").tail_with(&arguments);
    tail.shows("Secret words about @eve");
    tail.signal(Signal::SIGSTOP);
    // Do this first. Otherwise s1 reports the removal and the client doesn't try another server.
    cluster.ok(&["kill", "s1"]);
    kick(&ann.on("s2"), "zoe");
    tail.signal(Signal::SIGCONT);
    assert!(!tail.wait_end().success(), "{:?}", tail.objects());
    let seen = tail.messages();
    assert_eq!(seen.iter().map(text).collect::<Vec<_>>(), ["Secret words about @eve"]);
    assert!(!format!("{:?}{}", tail.objects(), tail.stderr()).contains("Later"));

    cluster.ok(&["start", "s1"]);
    cluster.wait_converged();
    for server in cluster.names() {
        fs::copy(&old, &file).expect("the folder is ours");
        let mut reported = answers(&zoe.on(&server), &account);
        reported += &zoe.on(&server).refused(&[&["accept", link], &account[..]].concat());
        assert!(!reported.contains("Later"), "{server}:\n{reported}");
    }
}

#[test]
fn account_from_released_client_reveals_nothing_after_removal() {
    let cluster = TestCluster::up(3);
    let released = Release::First.programs();
    let ann = cluster.user("ann");
    let old = cluster.user("old");
    ann.send("Secret-Den", "Welcome.");
    cluster.wait_converged();
    old.with_programs(&released).ok(&["join", DEN]);
    cluster.wait_converged();
    ann.ok(&["room", DEN, "--invited"]);
    kick(&ann, "old");
    cluster.wait_converged();
    for server in cluster.names() {
        // Run the released client, then the current one with the same account file.
        for old in [old.with_programs(&released), old.clone()] {
            let reported = answers(&old.on(&server), &[]);
            assert!(!reported.contains("Later"), "{server}:\n{reported}");
        }
    }
}
