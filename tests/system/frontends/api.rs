//! The HTTP API, with real servers and tokens from `chatty token create`.

mod activity;
mod bots;
mod credentials;
mod events;
mod everyday;
mod privacy;
mod refusals;
pub mod support;
mod users;

use std::fs;

use chatty_tests::{TestCluster, random_file, text, texts};
use serde_json::{Value, json};

use support::{Api, messages};

const LOBBY: &str = "/rooms/lobby/messages";
const THUMBS_UP: &str = "%F0%9F%91%8D";

fn path_of(receipt: &Value) -> String {
    format!("{LOBBY}/{}", receipt["mid"].as_str().unwrap())
}

#[test]
fn messages_are_sent_changed_and_read_as_on_the_command_line() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    bob.ok(&["join", "lobby"]);
    let api = Api::of(&cluster, &ann);
    assert_eq!(api.ok("GET /me")["nick"], "ann");
    assert_eq!(api.ok("GET /rooms")["rooms"][0]["joined"], false);
    api.ok("PUT /rooms/lobby/membership");
    assert_eq!(api.ok("GET /rooms")["rooms"][0]["joined"], true);
    let members = api.ok("GET /rooms/LOBBY/members")["members"].as_array().unwrap().clone();
    let own = members.iter().find(|member| member["nick"] == "ann").unwrap();
    assert_eq!((members.len(), &own["member"], &own["away"]), (2, &json!(true), &json!(true)));

    let first = api.send("lobby", "green tea");
    assert_eq!((&first["level"], first.get("warning")), (&json!("replicated"), None));
    let reply = |to: &Value, text| {
        api.json(&format!("POST {LOBBY}"), &json!({"text": text, "reply_to": to["mid"]})).ok()
    };
    let second = reply(&first, "black tea");
    reply(&second, "coffee");
    let gone = api.send("lobby", "oops");
    api.json(&format!("PATCH {}", path_of(&first)), &json!({"text": "white tea"})).ok();
    for (method, message) in [("PUT", &first), ("PUT", &second), ("DELETE", &second)] {
        api.ok(&format!("{method} {}/reactions/{THUMBS_UP}", path_of(message)));
    }
    api.ok(&format!("DELETE {}", path_of(&gone)));
    assert_eq!(api.call(&format!("GET {}", path_of(&gone))).refusal(), "404 no-such-message");

    let history = messages(&api.ok(&format!("GET {LOBBY}")));
    assert_eq!(history, bob.ok(&["history", "lobby"]));
    assert_eq!(texts(&history), ["white tea", "black tea", "coffee"]);
    assert_eq!(
        [&history[0]["reactions"][0]["count"], &history[1]["reactions"]],
        [&json!(1), &json!([])]
    );
    assert_eq!(api.ok(&format!("GET {}", path_of(&first))), history[0]);
    assert_eq!(messages(&api.ok(&format!("GET {}/replies", path_of(&second)))), history[1..]);

    let page = api.ok(&format!("GET {LOBBY}?limit=2"));
    assert_eq!(messages(&page), history[1..]);
    let page = api.ok(&format!("GET {LOBBY}?before={}", page["next"].as_str().unwrap()));
    assert_eq!((messages(&page), &page["next"]), (history[..1].to_vec(), &Value::Null));
    let page = api.ok(&format!("GET {LOBBY}?limit=1&after={}", first["key"].as_str().unwrap()));
    assert_eq!((messages(&page), &page["next"]), (history[1..2].to_vec(), &history[1]["key"]));

    let found = api.wait_for_search("q=tea&room=lobby&from=ann", 2);
    assert_eq!(texts(&found), ["black tea", "white tea"]);
    api.ok("DELETE /rooms/lobby/membership");
    assert_eq!(api.ok("GET /rooms")["rooms"][0]["joined"], false);
}

#[test]
fn receipt_warns_of_too_many_mentions() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    ann.ok(&["join", "lobby"]);
    let api = Api::of(&cluster, &ann);
    let names: Vec<_> = (1..=17).map(|number| format!("@kid{number}")).collect();
    let receipt = api.send("lobby", &names.join(" "));
    assert!(receipt["warning"].as_str().unwrap().contains("only the first 16"), "{receipt}");
}

#[test]
fn direct_messages_stay_unread() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    bob.ok(&["join", "lobby"]);
    let api = Api::of(&cluster, &ann);
    assert!(messages(&api.ok("GET /rooms/@bob/messages")).is_empty());
    let body = json!({"text": "hello"});
    api.with("Idempotency-Key: 1").json("POST /rooms/@bob/messages", &body).ok();
    let mut stream = api.events(None);
    bob.ok(&["dm", "ann", "hello yourself"]);
    let received = stream.expect("message");
    assert_eq!([&received["room"], &received["to"]], ["@bob", "ann"]);
    let conversation = &api.ok("GET /dms")["conversations"][0];
    let by_id = format!("GET /rooms/@{}/messages", conversation["account"].as_str().unwrap());
    assert_eq!(texts(&messages(&api.ok(&by_id))), ["hello", "hello yourself"]);

    let waiting = ann.ok(&["tail", "lobby", "--until-idle", "0.5"]);
    assert!(waiting.iter().any(|it| it["text"] == "hello yourself"), "{waiting:?}");
}

#[test]
fn idempotency_key_holds_across_servers_edits_and_deletions() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann");
    ann.ok(&["join", "lobby"]);
    let api = Api::of(&cluster, &ann).with("Idempotency-Key: deploy-7");
    let post = |server, text| api.on(server).json(&format!("POST {LOBBY}"), &json!({"text": text}));
    let first = post("s1", "deployed").ok();
    assert_eq!(post("s2", "deployed").ok()["mid"], first["mid"]);
    cluster.wait_converged();
    assert_eq!(post("s3", "something else").refusal(), "409 conflict");
    assert_eq!(ann.history("lobby"), ["deployed"]);
    api.json(&format!("PATCH {}", path_of(&first)), &json!({"text": "edited"})).ok();
    assert_eq!(post("s3", "deployed").ok()["mid"], first["mid"]);
    api.ok(&format!("DELETE {}", path_of(&first)));
    assert_eq!(post("s2", "deployed").ok()["mid"], first["mid"]);
    assert!(cluster.converged_history("lobby").is_empty());
}

#[test]
fn retry_to_a_nickname_stays_with_its_first_recipient() {
    let cluster = TestCluster::up(1);
    let [ann, bob, cid] = ["ann", "bob", "cid"].map(|nick| cluster.user(nick));
    for user in [&ann, &bob, &cid] {
        user.ok(&["join", "lobby"]);
    }
    let api = Api::of(&cluster, &ann);
    let post = |key, to: &str| {
        api.with(key).json(&format!("POST /rooms/{to}/messages"), &json!({"text": "hello"})).ok()
    };
    let first = post("Idempotency-Key: 1", "@bob");
    bob.ok(&["nick", "rob"]);

    // The same key for another nickname is no retry.
    assert_eq!(post("Idempotency-Key: 1", "@cid")["room"], "@cid");

    // The retry finds its message although nobody has the nickname.
    let retry = post("Idempotency-Key: 1", "@bob");
    assert_eq!((&retry["room"], &retry["key"]), (&json!("@rob"), &first["key"]));
}

#[test]
fn file_is_uploaded_to_one_server_and_downloaded_from_another() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann");
    ann.ok(&["join", "lobby"]);
    assert!(ann.run_with_input(&["register"], b"correct horse").status.success());
    let api = Api::of(&cluster, &ann);
    let mut bytes = fs::read(random_file(cluster.folder(), "report.bin", 1_200_000)).unwrap();

    let upload = "POST /rooms/lobby/files?name=report.bin&caption=for+you";
    let keyed = api.with("Idempotency-Key: report");
    let receipt = keyed.request(upload, &bytes).ok();
    cluster.wait_converged();
    assert_eq!(keyed.on("s2").request(upload, &bytes).ok()["mid"], receipt["mid"]);
    let download = format!("GET {}/file", path_of(&receipt));
    let whole = api.on("s3").call(&download);
    assert!(whole.status == 200 && whole.body == bytes);
    assert_eq!(whole.header("content-security-policy"), Some("sandbox; default-src 'none'"));
    let part = api.with("Range: bytes=600000-600009").call(&download);
    assert_eq!((part.status, &part.body[..]), (206, &bytes[600_000..600_010]));
    bytes[0] ^= 1;
    assert_eq!(keyed.request(upload, &bytes).refusal(), "409 conflict");

    let empty = api.request("POST /rooms/lobby/files?name=empty", b"").ok();
    let whole = api.call(&format!("GET {}/file", path_of(&empty)));
    assert_eq!((whole.status, whole.body.len()), (200, 0));
    let cut_short =
        api.with("Content-Length: 10").start("POST /rooms/lobby/files?name=half", b"12345");
    assert_eq!(cut_short.hang_up().status, 400);
    let history = messages(&api.ok(&format!("GET {LOBBY}")));
    assert_eq!(history, ann.on("s1").ok(&["history", "lobby"]));
    assert_eq!((history.len(), text(&history[0])), (2, "[file: report.bin, 1.2 MB] for you"));
}

#[test]
fn token_ends_on_every_server_when_revoked_or_its_account_changes() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    ann.ok(&["own", &cluster.owner_link()]);
    let ends = |expected: &str, action: &dyn Fn()| {
        let api = Api::of(&cluster, &bob);
        let mut streams = ["s1", "s2", "s3"].map(|server| api.on(server).events(None));
        action();
        for (stream, server) in streams.iter_mut().zip(cluster.names()) {
            assert_eq!(stream.expect("end")["code"], expected[4..]);
            assert_eq!(api.on(&server).call("GET /me").refusal(), expected);
        }
    };
    ends("401 bad-token", &|| {
        let listed = bob.ok(&["token", "list"]);
        assert!(
            listed.len() == 1 && listed[0]["name"] == "test" && listed[0].get("token").is_none()
        );
        bob.ok(&["token", "revoke", listed[0]["id"].as_str().unwrap()]);
        assert!(bob.ok(&["token", "list"]).is_empty());
    });
    ends("401 bad-token", &|| {
        assert!(bob.run_with_input(&["register"], b"correct horse").status.success());
    });
    ends("403 forbidden", &|| drop(ann.ok(&["suspend", "bob"])));
    ann.ok(&["suspend", "bob", "--end"]);
    cluster.wait_converged();
    ends("401 bad-token", &|| drop(bob.ok(&["delete-account", "--yes"])));
}

mod long {
    use std::process::Command;

    use super::*;

    /// No schema can say what a valid image, name, poll or future time is, whether a message is a poll, or that an upload
    /// needs a name in either its query or its form. Nor can it say what a well-formed search is.
    /// As for other operations, an `Idempotency-Key` that is reused for other content gives 409.
    const OPERATIONS: &str = r#"
[[operations]]
include-operation-id = ["setPhoto", "updateProfile", "uploadFile", "createPoll", "listVoters", "vote", "closePoll",
  "scheduleMessage", "setReminder", "search"]
checks.positive_data_acceptance.expected-statuses = ["2xx", "400", "404", "409", "429"]
"#;

    /// `scripts/release-check` installs `schemathesis`.
    #[test]
    #[ignore = "long"]
    fn schemathesis_finds_no_server_error_and_no_departure_from_the_description() {
        let cluster = TestCluster::up(1);
        let ann = cluster.user("ann");
        ann.ok(&["join", "lobby"]);
        let api = Api::of(&cluster, &ann);
        let file = api.request("POST /rooms/lobby/files?name=a.txt", b"tea").ok();
        let description = format!("{}/api/v1/openapi.json", cluster.web_address("s1"));
        // Random names never find anything, so the second run uses a real room and message.
        let mid = file["mid"].as_str().unwrap();
        let real = format!(
            "\"path.room\" = \"lobby\"\n\"path.mid\" = \"{mid}\"\n\"path.emoji\" = \"👍\"\n"
        );
        let keep_message = ["--exclude-operation-id", "deleteMessage"];
        for (parameters, options) in [("", &[][..]), (real.as_str(), &keep_message[..])] {
            let config = format!("[parameters]\n\"query.duration\" = 0\n{parameters}{OPERATIONS}");
            fs::write(cluster.folder().join("schemathesis.toml"), config).unwrap();
            let output = Command::new("schemathesis")
                .args(["run", &description, "--checks", "all", "--max-examples", "25"])
                .args(["--seed", "1", "--header", &api.headers[0]])
                .args(options)
                .current_dir(cluster.folder())
                .output()
                .expect("schemathesis is installed; run this test with scripts/release-check");
            let report = String::from_utf8_lossy(&output.stdout);
            assert!(output.status.success(), "{report}{}", String::from_utf8_lossy(&output.stderr));
        }
    }
}

#[test]
fn form_upload_stores_only_its_file() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    ann.ok(&["join", "tea"]);
    let api = Api::of(&cluster, &ann);
    let form = api.with("Content-Type: multipart/form-data; boundary=\"edge\"");
    let head =
        "--edge\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a b.txt\"\r\n\r\n";
    let piece = chatty_core::types::file::PIECE_BYTES;
    for size in [0, 5, piece - 3, piece, piece + 1, 2 * piece] {
        let file: String = "\r\n--edg".chars().cycle().take(size).collect();
        let receipt = form
            .request("POST /rooms/tea/files", format!("{head}{file}\r\n--edge--\r\n").as_bytes())
            .ok();
        let stored =
            api.call(&format!("GET /rooms/tea/messages/{}/file", receipt["mid"].as_str().unwrap()));
        assert!(stored.text() == file, "{size}: {}", stored.status);
    }
    for end in [format!("\r\n{head}two\r\n--edge--"), String::new()] {
        assert_eq!(
            form.request("POST /rooms/tea/files", format!("{head}one{end}").as_bytes()).status,
            400
        );
    }
    assert_eq!(ann.history("tea").iter().filter(|it| it.contains("a b.txt")).count(), 6);
}

#[test]
fn search_has_operators_and_word_forms_only_with_an_order() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    for text in ["green tea", "teapots and milk", "die Rechnung"] {
        ann.send("lobby", text);
    }
    let api = Api::of(&cluster, &ann);
    api.wait_for_search("q=Rechnung", 1);

    let cases: [(&str, &[&str]); 6] = [
        ("q=tea%20-milk", &["teapots and milk"]),
        ("q=tea%20-milk&order=newest", &["green tea"]),
        ("q=tea&order=newest", &["teapots and milk", "green tea"]),
        ("q=tea&order=best", &["green tea", "teapots and milk"]),
        ("q=Rechnungen&order=best", &[]),
        ("q=Rechnungen&order=best&language=de", &["die Rechnung"]),
    ];
    for (query, expected) in cases {
        let found = messages(&api.ok(&format!("GET /search?{query}")));
        assert_eq!(texts(&found), expected, "{query}");
    }
    assert_eq!(api.ok("GET /search?q=tea&order=best&limit=1")["next"], Value::Null);

    for (filter, parameter) in [("from:ann", "`from`"), ("in:lobby", "`room`")] {
        let request = format!("GET /search?q=tea%20{filter}");
        assert!(messages(&api.ok(&request)).is_empty(), "{filter}");
        let refused = api.call(&format!("{request}&order=best"));
        assert_eq!(refused.status, 400, "{filter}");
        assert!(refused.text().contains(parameter), "{filter}");
    }

    for query in
        ["q=tea%20OR&order=best", "q=has:tea&order=newest", "q=a&order=x", "q=a&language=de"]
    {
        assert_eq!(api.call(&format!("GET /search?{query}")).status, 400, "{query}");
    }
}
