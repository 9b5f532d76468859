//! Editing, deleting, replying and reacting with the commands, the piped mode and the library.

mod library;
mod released;

use chatty_client::outbox::OutboxFile;
use chatty_client::{Cluster, Level, Target};
use chatty_core::client::JournalRecord;
use chatty_tests::{LONG, Tail, TestCluster, TestUser, eventually, texts};
use serde_json::{Value, json};

const ROOM: &str = "lobby";
const UNKNOWN_MID: &str = "00000000-0000-7000-8000-000000000000";

fn mid(object: &Value) -> String {
    object["mid"].as_str().expect("a mid").to_owned()
}

/// Runs a command without `--json`, and returns its lines without the time in front.
#[track_caller]
fn text_lines(user: &TestUser, arguments: &[&str]) -> Vec<String> {
    let done = user.run_with_input(arguments, b"");
    assert!(done.status.success(), "{done:?}");
    let is_time = |c: char| c.is_ascii_digit() || matches!(c, ':' | '-' | ' ');
    let out = String::from_utf8(done.stdout).expect("UTF-8");
    out.lines().map(|line| line.trim_start_matches(is_time).to_owned()).collect()
}

/// The edits, deletions and reactions that `tail` has printed, as `type room mid nick detail`.
fn changes(tail: &Tail) -> Vec<String> {
    let describe = |object: &Value| {
        let detail = match object["type"].as_str()? {
            "edit" => object["text"].to_string(),
            "delete" => "-".to_owned(),
            "reaction" => format!("{}={}", object["emoji"], object["added"]),
            _ => return None,
        };
        let [kind, room, mid, nick] = ["type", "room", "mid", "nick"].map(|key| &object[key]);
        Some(format!("{kind} {room} {mid} {nick} {detail}").replace('"', ""))
    };
    tail.objects().iter().filter_map(describe).collect()
}

#[track_caller]
fn wait_for_changes(tail: &Tail, wanted: &[String]) {
    eventually("tail reports each change once", LONG, || {
        let seen = changes(tail);
        if seen == wanted { Ok(()) } else { Err(format!("{seen:#?}, not {wanted:#?}")) }
    });
}

/// Ann and bob use every command, and lose their server halfway. Each has their own name for the
/// conversation.
fn every_command_survives_a_kill(anns: &str, bobs: &str) {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann").on("s1");
    let bob = cluster.user("bob").on("s1");
    ann.ok(&["join", ROOM]);
    let tail = bob.tail(ROOM);
    let question = mid(&ann.send(anns, "tee?"));
    let secret = mid(&ann.send(anns, "hunter2"));

    let edited = ann.ok(&["edit", anns, &question, "tea?"]).remove(0);
    let author = edited["author"].clone();
    assert_eq!(edited, json!({"type": "edited", "room": anns, "mid": question, "author": author}));
    assert_eq!(bob.ok(&["react", bobs, &question, ":+1:"])[0]["emoji"], "👍");
    let yes = mid(&bob.ok(&["send", bobs, "yes", "--reply-to", &question])[0]);
    let mut wanted = vec![
        format!("edit {bobs} {question} ann tea?"),
        format!("reaction {bobs} {question} bob 👍=true"),
    ];
    wait_for_changes(&tail, &wanted);

    cluster.ok(&["kill", "s1"]);
    let ann = ann.on("s2");
    let bob = bob.on("s3");
    assert_eq!(ann.ok(&["delete-message", anns, &secret])[0]["type"], "message-deleted");
    wanted.push(format!("delete {bobs} {secret} ann -"));
    wait_for_changes(&tail, &wanted);
    // Both forms of the heart are one reaction.
    for (arguments, change) in [
        (&["👍"][..], "👍=true"),
        (&["\u{2764}"], "\u{2764}\u{fe0f}=true"),
        (&[":heart:", "--remove"], "\u{2764}\u{fe0f}=false"),
    ] {
        ann.ok(&[&["react", anns, &question], arguments].concat());
        wanted.push(format!("reaction {bobs} {question} ann {change}"));
        wait_for_changes(&tail, &wanted);
    }
    match anns.strip_prefix('@') {
        Some(nick) => ann.ok(&["dm", nick, "good", "--reply-to", &yes]),
        None => ann.ok(&["send", anns, "good", "--reply-to", &yes]),
    };
    ann.send(anns, "unrelated");
    tail.wait_for_object("the last message", |object| object["text"] == "unrelated");
    let live = tail.wait_for_object("the reply", |object| object["text"] == "good");
    assert_eq!((&live["reply_to"], &live["thread"]), (&json!(yes), &json!(question)));
    assert_eq!(changes(&tail), wanted);

    cluster.ok(&["start", "s1"]);
    cluster.wait_converged();
    for server in cluster.names() {
        let bob = bob.on(&server);
        let history = bob.ok(&["history", bobs]);
        assert_eq!(texts(&history), ["tea?", "yes", "good", "unrelated"], "{server}");
        let [first, reply, _, plain] = history.as_slice() else { unreachable!() };
        assert_eq!((&first["account"], &first["replies"]), (&author, &json!(2)));
        assert!(first["edited"].as_str() >= first["time"].as_str(), "{first}");
        let reactions = json!([{"emoji": "👍", "count": 2, "nicks": ["bob", "ann"]}]);
        assert_eq!(first["reactions"], reactions, "{server}");
        assert_eq!((&reply["reply_to"], &reply["reply_to_author"]), (&json!(question), &author));
        let details = ["edited", "reply_to", "reactions"].map(|key| plain.get(key).cloned());
        assert_eq!(details, [Some(Value::Null), Some(Value::Null), Some(json!([]))]);
        for any in [&question, &yes] {
            assert_eq!(bob.ok(&["history", bobs, "--thread", any]), history[..3], "{server}");
        }
    }
    let lines = [
        "ann: tea? (edited, 2 replies, 👍 2)",
        "bob: yes (reply to ann)",
        "ann: good (reply to bob)",
        "ann: unrelated",
    ];
    assert_eq!(text_lines(&bob, &["history", bobs]), lines.map(|line| format!("{bobs} {line}")));

    ann.ok(&["delete-message", anns, &question]);
    let thread = ann.ok(&["history", anns, "--thread", &yes, "--last", "1"]);
    assert_eq!(texts(&thread), ["good"]);
}

#[test]
fn every_command_works_in_a_room_across_a_kill() {
    every_command_survives_a_kill(ROOM, ROOM);
}

#[test]
fn every_command_works_in_direct_messages_across_a_kill() {
    every_command_survives_a_kill("@bob", "@ann");
}

#[test]
fn only_authors_edit_and_only_moderators_delete_for_others() {
    let cluster = TestCluster::up(1);
    let [ann, bob, eve] = ["ann", "bob", "eve"].map(|nick| cluster.user(nick));
    let anns = mid(&ann.send(ROOM, "rules"));
    let bobs = mid(&bob.send(ROOM, "spam"));
    let direct = mid(&bob.send("@ann", "psst"));
    ann.ok(&["group", "bob", "--name", "den"]);
    let private = mid(&ann.send("den", "hunter2"));
    ann.ok(&["ban", ROOM, "bob"]);

    for (user, arguments, reason) in [
        (&ann, &["edit", ROOM, &bobs, "x"][..], "you can only edit your own messages"),
        (&eve, &["delete-message", ROOM, &anns], "only moderators"),
        (&ann, &["delete-message", "@bob", &direct], "you can only delete your own messages"),
        (&bob, &["edit", ROOM, &bobs, "x"], "banned"),
        (&bob, &["react", ROOM, &anns, "👍"], "banned"),
        (&bob, &["send", ROOM, "x", "--reply-to", &anns], "banned"),
        (&eve, &["react", "@bob", &direct, "👍"], "@bob has no message"),
    ] {
        let error = user.refused(arguments);
        assert!(error.contains(reason), "{arguments:?}: {error}");
    }
    // An outsider can't tell whether a private room has a message.
    let errors = [private.as_str(), UNKNOWN_MID].map(|id| {
        let thread = eve.refused(&["history", "den", "--thread", id]);
        (thread + &eve.refused(&["react", "den", id, "👍"])).replace(id, "MID")
    });
    assert_eq!(errors[0], errors[1]);

    ann.ok(&["delete-message", ROOM, &bobs]);
    assert_eq!(eve.history(ROOM), ["rules"]);
    assert_eq!(ann.history("@bob"), ["psst"]);
}

#[test]
fn bad_input_is_explained_and_changes_nothing() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let id = mid(&ann.send(ROOM, "tea"));
    let before = ann.ok(&["history", ROOM]);
    let long = "x".repeat(16_385);
    for (arguments, code, reason) in [
        (&["edit", ROOM, "7", "x"][..], 2, "not a message ID"),
        (&["edit", ROOM, &id, ""], 1, "empty"),
        (&["edit", ROOM, &id, &long], 1, "16384"),
        (&["edit", ROOM, UNKNOWN_MID, "x"], 1, "lobby has no message"),
        (&["edit", "loby", &id, "x"], 1, "did you mean lobby?"),
        (&["edit", "@nobody", &id, "x"], 1, "nobody"),
        (&["delete-message", ROOM, &id, "--author", "bob"], 1, " by bob"),
        (&["react", ROOM, &id, "yes"], 2, "expected one emoji"),
        (&["react", ROOM, &id, ":no_such:"], 2, "no emoji is named :no_such:"),
        (&["send", ROOM, "x", "--reply-to", UNKNOWN_MID], 1, "the reply was not sent"),
        (&["send", "new-room", "x", "--reply-to", &id], 1, "there is no room new-room"),
        (&["send", ROOM, "x", "--author", "ann"], 2, "--reply-to"),
        (&["history", ROOM, "--author", "ann"], 2, "--thread"),
        (&["search"], 2, "WORDS"),
        (&["search", "tea", "--since", "soon"], 2, "expected a date"),
        (&["search", "tea", "--since", "2026-02-02", "--until", "2026-02-01"], 2, "before --until"),
        (&["search", "tea", "--room", "loby"], 1, "did you mean lobby?"),
    ] {
        let ran = ann.run(arguments);
        let is_explained = ran.errors.contains(reason) && ran.objects.is_empty();
        assert!(ran.status.code() == Some(code) && is_explained, "{reason}: {ran:?}");
    }
    assert_eq!(ann.ok(&["history", ROOM]), before);
    assert_eq!(ann.ok(&["rooms"]).len(), 1);
}

#[test]
fn shared_id_is_refused_until_the_author_is_given() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    let id = mid(&ann.send(ROOM, "by ann"));
    // An outbox records its messages' IDs, so this gives bob's message the same one.
    let file = cluster.folder().join("bob.outbox");
    let servers = Cluster::open(cluster.dir().to_str().unwrap()).unwrap();
    let to = Target::Room(ROOM.into());
    let text = "by bob".into();
    let sent = JournalRecord::Said { nth: 1, to, text, level: Level::Stored };
    let named = JournalRecord::Named { nth: 1, mid: id.parse().unwrap() };
    OutboxFile::open(&file, &servers).unwrap().append(vec![sent, named]).unwrap();
    bob.ok(&["send", ROOM, "--stdin", "--outbox", file.to_str().unwrap()]);
    let history = ann.ok(&["history", ROOM]);
    assert_eq!(history.iter().map(mid).collect::<Vec<_>>(), [id.as_str(); 2]);
    let [anns, bobs] = [0, 1].map(|nth| history[nth]["account"].as_str().unwrap());

    for arguments in [
        &["edit", ROOM, &id, "x"][..],
        &["delete-message", ROOM, &id],
        &["react", ROOM, &id, "👍"],
        &["send", ROOM, "x", "--reply-to", &id],
        &["history", ROOM, "--thread", &id],
        &["pin", ROOM, &id],
    ] {
        let error = ann.refused(arguments);
        let authors = format!("ann ({anns}), bob ({bobs})");
        assert!(error.contains(&authors) && error.contains("--author"), "{arguments:?}: {error}");
    }
    assert_eq!(ann.ok(&["history", ROOM]), history);

    ann.ok(&["edit", ROOM, &id, "still by ann", "--author", "ANN"]);
    ann.ok(&["pin", ROOM, &id, "--author", anns]);
    let pins = ann.ok(&["pins", ROOM]);
    assert_eq!(texts(&pins), ["still by ann"]);
    assert!(pins[0]["edited"].is_string(), "{pins:?}");
    ann.ok(&["send", ROOM, "no", "--reply-to", &id, "--author", bobs]);
    let thread = ann.ok(&["history", ROOM, "--thread", &id, "--author", "bob"]);
    assert_eq!(texts(&thread), ["by bob", "no"]);
    bob.ok(&["nick", "rob"]);
    ann.ok(&["delete-message", ROOM, &id, "--author", "rob"]);
    assert_eq!(ann.history(ROOM), ["still by ann", "no"]);
}

#[test]
fn reply_in_an_outbox_is_still_a_reply_after_a_crash() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let parent = mid(&ann.send(ROOM, "tea?"));
    let file = cluster.folder().join("ann.outbox");
    let outbox = ["--outbox", file.to_str().unwrap()];
    let mut sender = ann.sender_with(ROOM, &[&outbox[..], &["--reply-to", &parent]].concat());
    let first = sender.send_line("before");
    sender.acknowledged(first);
    cluster.ok(&["kill", "s1"]);
    let second = sender.send_line("after");
    sender.wait_until_journaled(second);
    sender.kill();

    cluster.ok(&["start", "s1"]);
    ann.ok(&[&["send", ROOM, "plain"], &outbox[..]].concat());
    assert_eq!(ann.history(ROOM), ["tea?", "before", "after", "plain"]);
    let thread = ann.ok(&["history", ROOM, "--thread", &parent]);
    assert_eq!(texts(&thread), ["tea?", "before", "after"]);
}

#[test]
fn tail_names_a_conversation_whose_messages_it_has_not_seen() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    bob.send(ROOM, "hello");
    let id = mid(&ann.send("@bob", "tee"));
    let tail = ann.tail(ROOM);
    assert!(ann.run_with_input(&["edit", "@bob", &id, "-"], b"tea\n").status.success());
    wait_for_changes(&tail, &[format!("edit @bob {id} ann tea")]);
}

#[test]
fn tail_reports_that_an_account_was_deleted_with_its_messages() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    ann.send(ROOM, "hello");
    let tail = ann.tail(ROOM);
    bob.send(ROOM, "spam");
    let account = tail.shows("spam").1["account"].clone();
    bob.ok(&["delete-account", "--messages", "--yes"]);
    let stale = tail.wait_for_object("the notice", |object| object["type"] == "stale");
    assert_eq!(stale, json!({"type": "stale", "room": null, "erased": account}));
}

#[test]
fn text_output_of_tail_keeps_its_message_lines() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let id = mid(&ann.send(ROOM, "pnig"));
    ann.ok(&["edit", ROOM, &id, "ping"]);
    ann.ok(&["send", ROOM, "pong", "--reply-to", &id]);
    let lines = text_lines(&ann, &["tail", ROOM, "--last", "5", "--until-idle", "0"]);
    assert_eq!(lines, ["lobby ann: ping", "lobby ann: pong"]);
}

#[test]
fn piped_mode_edits_replies_reacts_and_deletes() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    let question = mid(&bob.send(ROOM, "tea?"));
    let input = format!(
        "/join lobby\n/react last :tea:\n/react last 👍\n/unreact last 👍\n/reply {question} yse\n\
         /edit last yes\noops\n/delete-message last\n/edit 7 x\n/history\n"
    );
    let done = ann.run_with_input(&[], input.as_bytes());
    let out = String::from_utf8_lossy(&done.stdout);
    assert!(done.status.success(), "{done:?}");
    for line in [
        "· lobby: ann reacted with 🍵",
        "· lobby: ann removed the reaction 👍",
        "· lobby: ann edited a message to \"yes\"",
        "! usage: /edit MID|last TEXT",
    ] {
        assert!(out.contains(line), "{line}: {out}");
    }
    let history = text_lines(&bob, &["history", ROOM]);
    assert_eq!(
        history,
        ["lobby bob: tea? (1 reply, 🍵 1)", "lobby ann: yes (reply to bob, edited)"]
    );

    let input = format!("/join lobby\n/reply {UNKNOWN_MID} x\n");
    assert_eq!(ann.run_with_input(&[], input.as_bytes()).status.code(), Some(1));
}

#[test]
fn search_filters_and_pages() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    let lines: String = (0..60).map(|nth| format!("tea {nth}\n")).collect();
    assert!(ann.run_with_input(&["send", ROOM, "--stdin"], lines.as_bytes()).status.success());
    let id = mid(&bob.send("garden", "tea, green"));
    bob.ok(&["edit", "garden", &id, "green tea"]);
    bob.send("@ann", "tea for two");
    let search = |arguments: &[&str]| ann.ok(&[&["search"], arguments].concat());

    let all = eventually("all messages are found", LONG, || {
        let all = search(&["tea", "--limit", "100"]);
        if all.len() == 62 { Ok(all) } else { Err(format!("{all:?}")) }
    });
    assert_eq!(all[..1], ann.ok(&["history", "@bob"]));
    assert_eq!(all[1..2], ann.ok(&["history", "garden"]));
    let first = ann.run(&["search", "tea"]);
    assert_eq!(first.objects, all[..50]);
    let (_, next) = first.errors.split_once("--before ").expect("where to continue");
    assert_eq!(search(&["tea", "--before", next.lines().next().unwrap()]), all[50..]);

    let last_time = all[0]["time"].as_str().unwrap();
    for (arguments, wanted) in [
        (&["tea", "green"][..], &all[1..2]),
        (&["\"tea green\""], &[]),
        (&["tea", "--from", "bob"], &all[..2]),
        (&["tea", "--room", "garden"], &all[1..2]),
        (&["--room", "@bob"], &all[..1]),
        (&["tea", "--since", last_time], &all[..1]),
        (&["tea", "--until", last_time, "--limit", "1"], &all[1..2]),
        (&["tea", "--until", "2001-01-01"], &[]),
    ] {
        assert_eq!(search(arguments), wanted, "{arguments:?}");
    }
}

#[test]
fn moderator_clears_a_reaction() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    ann.ok(&["join", "tea"]);
    let id = mid(&ann.send("tea", "hello"));
    ["👍", "🎉", "🍵"].into_iter().for_each(|emoji| drop(bob.ok(&["react", "tea", &id, emoji])));
    bob.refused(&["react", "tea", &id, "👍", "--clear"]);
    ann.ok(&["react", "tea", &id, "👍", "--clear"]);
    let screen = chatty_tests::Terminal::start(&ann);

    screen.wait_for_text("hello");
    screen.send("/unreact all 🎉");
    eventually("one reaction is left", LONG, || {
        let history = json!(bob.ok(&["history", "tea"])).to_string();
        (["👍", "🎉", "🍵"].map(|it| history.contains(it)) == [false, false, true])
            .then_some(())
            .ok_or(history)
    });
}
