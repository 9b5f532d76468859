//! Incoming webhooks on real servers.

mod senders;

use chatty_tests::{HttpConnection, HttpResponse, TestCluster, TestUser, http_request, texts};
use serde_json::{Value, json};

trait Outcome {
    /// The status and the first word of the body, such as `404 no_service`.
    fn outcome(&self) -> String;
}

impl Outcome for HttpResponse {
    fn outcome(&self) -> String {
        format!("{} {}", self.status, self.text().split(':').next().unwrap_or_default())
    }
}

/// Sends a request with exactly these header lines, and writes the whole body before reading.
#[track_caller]
fn request(method: &str, url: &str, headers: &[&str], body: &[u8]) -> HttpResponse {
    HttpConnection::send(method, url, headers, body).finish()
}

#[track_caller]
fn post(url: &str, headers: &[&str], body: &str) -> HttpResponse {
    http_request("POST", url, headers, body.as_bytes())
}

#[track_caller]
fn post_text(url: &str, text: &str) -> String {
    post(url, &[], &json!({"text": text}).to_string()).outcome()
}

/// Ann, who founded `ops`, and the output of creating its webhook `alerts`.
#[track_caller]
fn webhook(cluster: &TestCluster) -> (TestUser, Value) {
    let ann = cluster.user("ann");
    ann.ok(&["join", "ops"]);
    let created = ann.ok(&["webhook", "create", "ops", "--name", "alerts"]).remove(0);
    (ann, created)
}

fn urls(created: &Value) -> Vec<&str> {
    created["urls"].as_array().expect("URLs").iter().filter_map(Value::as_str).collect()
}

fn secret(url: &str) -> &str {
    url.rsplit_once('/').expect("a URL").1
}

#[test]
fn a_webhook_posts_once_through_any_server_until_it_is_revoked() {
    let cluster = TestCluster::up(3);
    cluster.wait_linked();
    let (ann, created) = webhook(&cluster);
    let urls = urls(&created);
    let id = created["id"].as_str().expect("an ID");
    let expected =
        |name: &String| format!("{}/hooks/{}", cluster.web_address(name), secret(urls[0]));
    assert_eq!(urls, cluster.names().iter().map(expected).collect::<Vec<_>>());
    assert!(created["warning"].as_str().is_some_and(|warning| warning.contains("public name")));
    let listed = ann.ok(&["webhook", "list", "ops"]);
    let entry = json!({
        "type": "webhook", "id": id, "room": "ops", "name": "alerts", "creator": "ann",
        "created": created["created"], "paused": false,
    });
    assert_eq!(listed, [entry]);

    // Without a key, equal bodies are separate messages.
    for (url, text) in urls.iter().zip(["down", "up", "down"]) {
        cluster.wait_converged();
        assert_eq!(post_text(url, text), "200 ok");
        for key in ["Idempotency-Key: 1", "X-Gitea-Delivery: 2"] {
            assert_eq!(post(url, &[key], &json!({"text": key}).to_string()).outcome(), "200 ok");
        }
    }
    let history = cluster.converged_history("ops");
    assert_eq!(
        texts(&history),
        ["down", "Idempotency-Key: 1", "X-Gitea-Delivery: 2", "up", "down"]
    );
    assert_eq!(history[0]["nick"], "alerts~hook");

    cluster.ok(&["kill", "s3"]);
    assert_eq!(post_text(urls[0], "without s3"), "200 ok");
    let revoked = ann.ok(&["webhook", "revoke", "ops", id]);
    assert_eq!(revoked, [json!({"type": "webhook-revoked", "id": id, "room": "ops"})]);
    assert_eq!(ann.ok(&["webhook", "list", "ops"]), [] as [Value; 0]);
    cluster.start_all();
    cluster.wait_converged();
    for url in &urls {
        assert_eq!(post_text(url, "too late"), "404 no_service");
    }
    for server in cluster.names() {
        assert!(!cluster.log_of(&server).contains(secret(urls[0])));
    }
}

#[test]
fn a_server_that_missed_the_creation_asks_for_a_retry_and_alone_still_stores() {
    let cluster = TestCluster::up(3);
    cluster.wait_linked();
    cluster.ok(&["kill", "s3"]);
    let (_, created) = webhook(&cluster);
    let url = format!("{}/hooks/{}", cluster.web_address("s3"), secret(urls(&created)[0]));
    ["s1", "s2"].into_iter().for_each(|server| drop(cluster.ok(&["kill", server])));
    cluster.ok(&["start", "s3"]);
    cluster.wait_state("s3", "ready");
    let response = post(&url, &[], r#"{"text":"early"}"#);
    assert_eq!(response.outcome(), "503 service_unavailable");
    assert_eq!(response.header("retry-after"), Some("1"), "{response:?}");
    assert_eq!(post_text(&format!("{url}0"), "mistyped"), "404 no_service");

    cluster.start_all();
    cluster.wait_converged();
    ["s1", "s2"].into_iter().for_each(|server| drop(cluster.ok(&["kill", server])));
    assert_eq!(post_text(&url, "alone"), "200 ok");
    assert_eq!(texts(&cluster.history("s3", "ops")), ["alone"]);
}

#[test]
fn bad_requests_are_refused_with_a_reason_and_post_nothing() {
    let cluster = TestCluster::up(1);
    let (ann, created) = webhook(&cluster);
    let url = urls(&created)[0];
    assert_eq!(created.get("warning"), None);
    let huge = json!({"text": "x".repeat(4 << 20)}).to_string();
    let chunked = format!("{:x}\r\n{huge}\r\n0\r\n\r\n", huge.len());
    let base = url.trim_end_matches(secret(url));
    let refusals = [
        (post(url, &[], "hello"), "400 invalid_payload"),
        (post(url, &[], ""), "400 invalid_payload"),
        (post(url, &[], r#"{"channel":"ops"}"#), "400 no_text"),
        (post(url, &[], &huge), "413 payload_too_large"),
        (
            request("POST", url, &["Transfer-Encoding: chunked"], chunked.as_bytes()),
            "413 payload_too_large",
        ),
        // These two never send their body.
        (request("POST", url, &["Content-Length: 999999999"], b""), "413 payload_too_large"),
        (request("POST", &format!("{base}wrong"), &["Content-Length: 9"], b""), "404 no_service"),
        (post(base, &[], "{}"), "404 no_service"),
        (post(&format!("{url}/more"), &[], "{}"), "404 no_service"),
        (post(&format!("{base}{}", "a".repeat(5000)), &[], "{}"), "404 no_service"),
        (request("GET", url, &[], b""), "405 method_not_allowed"),
    ];
    for (response, outcome) in refusals {
        assert_eq!(response.outcome(), outcome);
        assert!(
            response.text().len() > outcome.len() + 10 && !response.text().contains(secret(url))
        );
    }
    assert_eq!(ann.history("ops"), [] as [&str; 0]);

    assert_eq!(post_text(&format!("{url}/?from=test"), &"long ".repeat(20_000)), "200 ok");
    assert!(ann.history("ops")[0].ends_with("\n… (message shortened)"));

    let flood = || {
        let mut responses = (0..1000).map(|_| post(url, &[], r#"{"text":"flood"}"#));
        responses.find(|response| response.status != 200).expect("a refusal")
    };
    std::thread::scope(|scope| {
        for sender in [(); 8].map(|()| scope.spawn(flood)) {
            let response = sender.join().expect("no panic");
            assert_eq!(response.outcome(), "429 rate_limited");
            assert_eq!(response.header("retry-after"), Some("1"), "{response:?}");
        }
    });
    ann.ok(&["delete", "ops"]);
    assert_eq!(post_text(url, "gone"), "410 channel_is_archived");
}

#[test]
fn a_private_rooms_webhook_reveals_nothing_and_posts_nowhere_else() {
    let cluster = TestCluster::up(1);
    let (ann, created) = webhook(&cluster);
    let url = urls(&created)[0];
    let id = created["id"].as_str().expect("an ID");
    ann.ok(&["room", "ops", "--private"]);
    let eve = cluster.user("eve");
    eve.send("lobby", "hello");
    let payload = json!({"text": "@ann @eve look", "channel": "#lobby", "username": "ann"});
    assert_eq!(post(url, &[], &payload.to_string()).text(), "ok");
    let message = ann.ok(&["history", "ops"]).pop().expect("a message");
    assert_eq!((&message["nick"], &message["bot"]), (&json!("alerts~hook"), &json!(true)));
    assert_eq!(eve.history("lobby"), ["hello"]);

    ann.send("ops", "I will look");
    let search = |user: &TestUser, from| user.ok(&["search", "look", "--from", from]);
    assert_eq!(texts(&search(&ann, "Alerts~hook")), ["@ann @eve look"]);
    assert_eq!(search(&ann, "other~hook"), [] as [Value; 0]);
    assert_eq!(search(&eve, "alerts~hook"), [] as [Value; 0]);
    for command in [&["create"][..], &["list"], &["revoke", id]] {
        let refusal = |room: &str| {
            eve.refused(&[&["webhook", command[0], room], &command[1..]].concat())
                .replace(room, "ROOM")
        };
        assert_eq!(refusal("ops"), refusal("xyz"));
    }
    ann.ok(&["delete-message", "ops", message["mid"].as_str().expect("an ID")]);
    assert_eq!(ann.history("ops"), ["I will look"]);
}

#[test]
fn a_webhook_mentions_the_room_and_sends_urgent_messages() {
    let cluster = TestCluster::up(1);
    let (ann, created) = webhook(&cluster);
    let post = |payload: Value| post(urls(&created)[0], &[], &payload.to_string());
    assert_eq!(post(json!({"text": "down", "urgent": true})).outcome(), "200 ok");
    for text in ["<!channel> <!here> down", "<!everyone> down", "<!here> down", "`<!here>`"] {
        assert_eq!(post(json!({"text": text})).outcome(), "200 ok");
    }
    assert_eq!(post(json!({"text": "@ann down", "urgent": true})).outcome(), "200 ok");

    let column = |command: &[&str], key: &str| {
        Value::from_iter(ann.ok(command).iter().map(|message| message[key].clone()))
    };
    let mentions = json!([null, "channel", "channel", "here", null, null]);
    assert_eq!(column(&["history", "ops"], "room_mention"), mentions);
    assert_eq!(column(&["activity"], "kind"), json!(["urgent", "channel", "channel"]));
    assert_eq!(column(&["activity"], "urgent_for")[0][0]["nick"], "ann");
}

#[test]
fn webhooks_and_departed_users_can_be_named_as_authors() {
    let cluster = TestCluster::up_with_irc(1);
    cluster.owner("ann");
    let (ann, created) = webhook(&cluster);
    post_text(urls(&created)[0], "from alerts");
    let mut bob = cluster.irc("s1", "bob");
    bob.command("JOIN #ops\r\nPRIVMSG #ops :from bob");
    let alert = ann.ok(&["search", "--from", "alerts"]).remove(0);
    ann.ok(&["send", "ops", "seen", "--reply-to", alert["mid"].as_str().unwrap()]);
    assert!(bob.expect("PRIVMSG").text().starts_with("alerts"));
    bob.send("QUIT");
    bob.read_to_end();
    // Only the history has the visitor's name now.
    cluster.ok(&["kill", "s1"]);
    cluster.start_all();
    let screen = chatty_tests::Terminal::start(&ann);

    for name in ["alerts", "bob"] {
        let text = format!("from {name}");
        assert_eq!(texts(&ann.ok(&["search", "--from", name])), [&text]);
        screen.wait_for_text(&text);
        screen.send(&format!("/block {name}"));
        screen.wait_for_absence(&text);
        ann.ok(&["delete-account", name, "--messages", "--yes"]);
    }
    assert_eq!(ann.history("ops"), ["seen"]);
    assert_ne!(post_text(urls(&created)[0], "again"), "200 ok");
    assert!(ann.refused(&["search", "--from", "nobody"]).contains("no user is named"));
}
