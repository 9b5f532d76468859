//! Activity, urgent messages and replies that stay in their thread.

use chatty_tests::{LONG, TestCluster, eventually, texts};
use serde_json::{Value, json};

use super::support::{Api, messages};
use super::{LOBBY, path_of};

/// Waits until a page of Activity has these texts, and returns it.
#[track_caller]
fn wait_for_page(api: &Api<'_>, query: &str, expected: &[&str]) -> Value {
    eventually(&format!("{query} lists {expected:?}"), LONG, || {
        let page = api.ok(&format!("GET /activity?{query}"));
        let is_expected = texts(page["items"].as_array().unwrap()) == expected;
        if is_expected { Ok(page) } else { Err(page.to_string()) }
    })
}

#[test]
fn activity_is_listed_as_on_the_command_line_and_marked_on_every_server() {
    let cluster = TestCluster::up(3);
    let [ann, bob] = ["ann", "bob"].map(|nick| cluster.user(nick).on("s1"));
    for user in [&ann, &bob] {
        user.ok(&["join", "lobby"]);
    }
    let [api, sender] = [&ann, &bob].map(|user| Api::of(&cluster, user));
    let root = api.send("lobby", "tea?");
    let [cake, _] = ["@ann cake?", "@ann cups?"].map(|text| sender.send("lobby", text));
    let reply = json!({"text": "green", "reply_to": root["mid"], "thread_only": true});
    let reply = sender.json(&format!("POST {LOBBY}"), &reply).ok();
    cluster.wait_converged();

    let all = ["green", "@ann cups?", "@ann cake?"];
    for server in cluster.names() {
        let page = wait_for_page(&api.on(&server), "filter=unread", &all);
        assert_eq!(page["items"], Value::from(ann.ok(&["activity"])));
    }
    wait_for_page(&api, "filter=threads", &all[..1]);
    wait_for_page(&api, "filter=mentions", &all[1..]);
    wait_for_page(&api, "filter=saved", &[]);
    wait_for_page(&sender, "", &[]);
    let first = wait_for_page(&api, "limit=2", &all[..2]);
    let last =
        wait_for_page(&api, &format!("before={}", first["next"].as_str().unwrap()), &all[2..]);
    assert_eq!(last["next"], Value::Null);
    for query in ["filter=new", "limit=101", "before=1", "unread=true"] {
        assert_eq!(api.call(&format!("GET /activity?{query}")).refusal(), "400 invalid", "{query}");
    }

    for message in [&cake, &reply] {
        api.ok(&format!("PUT {}/read", path_of(message)));
    }
    wait_for_page(&api.on("s2"), "filter=unread", &["@ann cups?"]);
    api.on("s2").ok("PUT /activity/read");
    wait_for_page(&api.on("s3"), "filter=unread", &[]);
    wait_for_page(&api.on("s3"), "filter=all", &all);
}

#[test]
fn urgent_messages_and_thread_replies_are_sent_and_read_like_any_other() {
    let cluster = TestCluster::up(1);
    let [ann, bob] = ["ann", "bob"].map(|nick| cluster.user(nick));
    for user in [&ann, &bob] {
        user.ok(&["join", "lobby"]);
    }
    let api = Api::of(&cluster, &ann);
    let mut events = api.events(None);
    let post = |body| api.json(&format!("POST {LOBBY}"), &body);
    assert_eq!(post(json!({"text": "fire", "urgent": true})).refusal(), "404 no-such-person");
    assert_eq!(post(json!({"text": "@bob fire", "urgent": "yes"})).refusal(), "400 invalid");
    let upload =
        |query: &str| api.request(&format!("POST /rooms/lobby/files?name=a&{query}"), b"log");
    assert_eq!(upload("urgent=yes").refusal(), "400 invalid");

    let root = post(json!({"text": "@bob fire", "urgent": true})).ok();
    let mid = root["mid"].as_str().unwrap();
    post(json!({"text": "in the galley", "reply_to": mid, "thread_only": true})).ok();
    upload(&format!("reply_to={mid}&thread_only=true&urgent=true&caption=@bob")).ok();
    post(json!({"text": "@here it is out", "reply_to": mid})).ok();
    let all = ["@bob fire", "in the galley", "[file: a, 3 B] @bob", "@here it is out"];
    assert_eq!(texts(&all.map(|_| events.expect("message"))), all);
    bob.ok(&["react", "lobby", mid, "✅"]);

    let history = messages(&api.ok(&format!("GET {LOBBY}")));
    assert_eq!(history, bob.ok(&["history", "lobby"]));
    let keys = history.iter().map(|it| {
        json!([
            it["thread_only"],
            it["room_mention"],
            it["urgent"],
            it["urgent_for"][0]["acknowledged"]
        ])
    });
    let expected = json!([
        [null, null, true, true],
        [true, null, null, null],
        [true, null, true, false],
        [null, "here", null, null],
    ]);
    assert_eq!(Value::from_iter(keys), expected);
    let room =
        |query: &str| messages(&api.ok(&format!("GET {LOBBY}?skip_thread_only=true{query}")));
    assert_eq!(texts(&room("")), [all[0], all[3]]);
    assert_eq!(room(&format!("&after={}", root["key"].as_str().unwrap())), history[3..]);
}
