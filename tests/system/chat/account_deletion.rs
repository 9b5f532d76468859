//! Deleting accounts with the real programs.

use std::fs;
use std::path::PathBuf;
use std::process::Output;

use chatty_tests::{LONG, Marker, Terminal, TestCluster, eventually, files_below, texts};
use serde_json::json;

const PASSWORD: &[u8] = b"correct horse\n";

#[track_caller]
fn succeeded(output: Output) -> String {
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

/// The account files, outboxes and drafts stored under a nick, on all computers.
fn files_of(cluster: &TestCluster, nick: &str) -> Vec<PathBuf> {
    let names = ["id", "outbox", "drafts"].map(|extension| format!("{nick}.{extension}"));
    let files = files_below(cluster.folder()).into_iter();
    files.filter(|file| names.iter().any(|name| file.ends_with(name))).collect()
}

#[test]
fn deleted_account_is_refused_everywhere_and_leaves_its_name_and_rooms_to_others() {
    let cluster = TestCluster::up(3);
    let [ann, bob, cid] = ["ann", "bob", "cid"].map(|nick| cluster.user(nick).on("s1"));
    succeeded(ann.run_with_input(&["register"], PASSWORD));
    for user in [&ann, &bob, &cid] {
        user.ok(&["join", "plans"]);
    }
    ann.ok(&["room", "plans", "--private"]);
    ann.send("plans", "this stays");
    let token = fs::read(&files_of(&cluster, "ann")[0]).expect("an account file");
    cluster.wait_converged();
    let mut listener = ann.on("s2").tail("lobby");
    cluster.ok(&["kill", "s3"]);

    let unconfirmed = ann.run_with_input(&["delete-account"], b"");
    assert_eq!(unconfirmed.status.code(), Some(2), "{unconfirmed:?}");
    let deleted = ann.ok(&["delete-account", "--yes"]);
    assert_eq!(deleted, [json!({"type": "account-deleted", "nick": "ann", "messages": false})]);
    assert!(!listener.wait_end().success());
    assert!(listener.stderr().contains("this account was deleted"), "{}", listener.stderr());
    assert_eq!(files_of(&cluster, "ann"), [] as [PathBuf; 0]);
    assert!(ann.refused(&["delete-account", "--yes"]).contains("no account is stored here"));

    cluster.start_all();
    cluster.wait_converged();
    let copy = cluster.folder().join("copy.id");
    for server in cluster.names() {
        fs::write(&copy, &token).expect("a writable folder");
        let identity = copy.to_str().expect("a readable path");
        let reason = ann.on(&server).refused(&["rooms", "--identity", identity]);
        assert!(
            reason.contains("this account was deleted") && !copy.exists(),
            "{server}: {reason}"
        );
        let login = ann.on(&server).run_with_input(&["login", "ann"], PASSWORD);
        assert!(String::from_utf8_lossy(&login.stderr).contains("wrong name or password"));
    }

    cluster.ok(&["kill", "s1"]);
    let namesake = ann.on_computer("another").on("s3");
    let bob = bob.on("s3");
    succeeded(namesake.run_with_input(&["register", "ann"], b"battery staple\n"));
    assert!(namesake.refused(&["join", "plans"]).contains("ask a moderator"));
    bob.ok(&["kick", "plans", "cid"]);
    let members = bob.ok(&["who", "plans"]);
    assert_eq!(members.len(), 1, "{members:?}");
    assert_eq!((&members[0]["nick"], &members[0]["rank"]), (&"bob".into(), &"founder".into()));
    assert_eq!(bob.history("plans"), ["this stays"]);
}

#[test]
fn messages_and_personal_data_are_in_no_file_after_a_purge() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann").on("s1");
    let bob = cluster.user("bob").on("s2");
    let [sent, edited, direct, highlight, retained] = [(); 5].map(|()| Marker::random());
    succeeded(ann.run_with_input(&["register"], PASSWORD));
    let mid = |message: serde_json::Value| message["mid"].as_str().expect("an ID").to_owned();
    let of_bob = mid(bob.send("lobby", retained.as_str()));
    let of_ann = mid(ann.send("lobby", sent.as_str()));
    cluster.wait_converged();
    ann.ok(&["edit", "lobby", &of_ann, edited.as_str()]);
    ann.ok(&["react", "lobby", &of_bob, "👀"]);
    ann.send("@bob", direct.as_str());
    let session = Terminal::start(&ann);
    session.wait_for_text(direct.as_str());
    session.send(&format!("/highlight {}", highlight.as_str()));
    let erased = [sent, edited, direct, highlight, Marker::of("$argon2")];
    erased.iter().for_each(|marker| marker.wait_until_stored(&cluster));

    cluster.ok(&["kill", "s3"]);
    ann.ok(&["delete-account", "--messages", "--yes"]);
    session.wait_for_text("this account and its messages were deleted");
    cluster.start_all();
    cluster.wait_converged();
    cluster.purge();

    erased.iter().for_each(|marker| marker.assert_erased(&cluster));
    let history = cluster.converged_history("lobby");
    assert_eq!(texts(&history), [retained.as_str()]);
    assert!(!history[0].to_string().contains('👀'), "{history:?}");
    bob.ok(&["verify"]);
}

#[test]
fn owner_deletes_others_and_transfers_ownership_before_deleting_their_own() {
    let cluster = TestCluster::up(1);
    let olga = cluster.owner("olga");
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    let id = ann.send("lobby", "spam")["mid"].clone();
    bob.send("lobby", "hello");
    assert!(bob.refused(&["delete-account", "ann", "--yes"]).contains("only the owner"));
    assert!(olga.refused(&["delete-account", "--yes"]).contains("transfer ownership first"));
    let users = olga.ok(&["people"]);
    let account = users.iter().find(|user| user["nick"] == "ann").expect("ann")["account"].clone();

    olga.ok(&["delete-account", "ann", "--yes"]);
    assert_eq!((olga.ok(&["people"]).len(), &cluster.history("s1", "lobby")[0]["mid"]), (2, &id));
    olga.ok(&["delete-account", account.as_str().expect("an ID"), "--messages", "--yes"]);
    assert_eq!(texts(&cluster.history("s1", "lobby")), ["hello"]);
    olga.ok(&["appoint", "bob", "--as", "owner"]);
    olga.ok(&["delete-account", "olga", "--yes"]);
    assert_eq!(files_of(&cluster, "olga"), [] as [PathBuf; 0]);
}

#[test]
fn terminal_asks_before_deleting() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    ann.send("lobby", "from ann");
    for (answer, result) in [("n", "nothing was deleted"), ("y", "Deleted the account ann and")] {
        let terminal = Terminal::run(&ann.command(&["delete-account", "--messages"]));
        terminal.wait_for_text("This deletes the account ann and all its messages.");
        terminal.send(answer);
        terminal.wait_for_text(result);
    }

    let session = Terminal::start(&bob);
    bob.wait_sees("bob", "lobby");
    session.send("from bob");
    bob.wait_for_history("lobby", &["from bob"]);
    session.send("/delete-account");
    session.wait_for_text("This deletes your account but keeps its messages.");
    session.press("Enter");
    session.wait_for_text("this account was deleted");
    eventually("bob's files are removed", LONG, || {
        let files = files_of(&cluster, "bob");
        if files.is_empty() { Ok(()) } else { Err(format!("{files:?}")) }
    });
}
