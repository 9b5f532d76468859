//! Non-members try every route to learn about a private room. Its members write `Secret`, and the
//! others write `secret`, so any capital letter in a response is a leak.

use chatty_tests::{TestCluster, text};
use serde_json::{Value, json};

use super::THUMBS_UP;
use super::support::Api;

/// The responses of every route in the description that names a room.
fn responses(api: &Api<'_>, room: &str, message: &Value) -> Vec<String> {
    let mid = message["mid"].as_str().unwrap();
    let mut requests = vec![format!("GET /search?q=secret&room={room}")];
    for (path, operations) in api.ok("GET /openapi.json")["paths"].as_object().unwrap() {
        if path.contains("{room}") {
            let query = if path.ends_with("/files") { "?name=a" } else { "" };
            let path =
                path.replace("{room}", room).replace("{mid}", mid).replace("{emoji}", THUMBS_UP);
            let methods = operations.as_object().unwrap().keys();
            requests
                .extend(methods.map(|method| format!("{} {path}{query}", method.to_uppercase())));
        }
    }
    assert!(requests.len() >= 14, "{requests:?}");
    let at = "2100-01-01T00:00:00Z";
    let body = |request: &str| match request.rsplit('/').next().unwrap() {
        "forward" => json!({"to": "lobby"}),
        "polls" => json!({"question": "Which?", "options": ["a", "b"]}),
        "votes" => json!({"options": [1]}),
        "reminder" => json!({"at": at}),
        "scheduled" => json!({"text": "hello", "at": at}),
        _ => json!({"text": "hello"}),
    };
    requests.iter().map(|request| api.json(request, &body(request)).summary()).collect()
}

#[test]
fn private_room_looks_like_a_missing_one_to_outsiders_and_former_members() {
    let cluster = TestCluster::up(1);
    let [ann, bob, eve] = ["ann", "bob", "eve"].map(|nick| cluster.user(nick));
    ann.ok(&["join", "Secret-Den"]);
    bob.ok(&["join", "secret-den"]);
    ann.ok(&["room", "secret-den", "--private"]);
    ann.ok(&["topic", "secret-den", "Secret topic"]);
    for user in [&ann, &bob, &eve] {
        user.ok(&["join", "lobby"]);
    }
    let [member, removed, outsider] = [&ann, &bob, &eve].map(|user| Api::of(&cluster, user));
    member.send("secret-den", "@bob Secret mention");
    assert!(removed.ok("GET /activity").to_string().contains("Secret"));
    let mut streams = [&removed, &outsider].map(|api| api.events(None));
    let starts = streams.each_ref().map(|stream| stream.last_id.clone());
    ann.ok(&["kick", "secret-den", "bob"]);
    let message =
        member.request("POST /rooms/secret-den/files?name=Secret&caption=@eve", b"Secret").ok();
    let path = format!("/rooms/secret-den/messages/{}", message["mid"].as_str().unwrap());
    member.json(&format!("PATCH {path}"), &json!({"text": "Secret words"})).ok();
    member.ok(&format!("PUT {path}/reactions/{THUMBS_UP}"));
    member.send("@ann", "Secret note");
    member.wait_for_search("q=secret", 3);

    let missing = responses(&outsider, "no-den", &message);
    assert!(missing.iter().all(|response| response.starts_with("404")), "{missing:?}");
    assert_eq!(responses(&outsider, "secret-den", &message), missing);
    for (nth, api) in [&removed, &outsider].into_iter().enumerate() {
        let mut seen = responses(api, "secret-den", &message);
        assert!(seen.iter().all(|response| response.starts_with('4')), "{seen:?}");
        // The message's ID doesn't find it through another conversation either.
        seen.extend(["lobby", "@ann"].iter().flat_map(|room| {
            let path = path.replace("secret-den", room);
            ["", "/file", "/replies"].map(|rest| api.call(&format!("GET {path}{rest}")).summary())
        }));
        let lists = [
            "/rooms",
            "/dms",
            "/activity",
            "/search?q=secret",
            "/search?q=&from=ann",
            "/rooms/@ann/messages",
        ];
        seen.extend(lists.map(|path| api.ok(&format!("GET {path}")).to_string()));
        assert!(!seen.concat().contains("Secret"), "{seen:?}");
        assert_eq!(api.events_with("?duration=0", Some(&starts[nth])).next(), None);
    }
    member.send("lobby", "public");
    for stream in &mut streams {
        assert_eq!(text(&stream.expect("message")), "public");
    }
}
