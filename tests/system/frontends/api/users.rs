//! Profiles, as the API, the command line and IRC see them.

use chatty_tests::{Marker, TestCluster, http_request};
use serde_json::{Value, json};

use super::support::Api;

/// A GIF of one pixel with this comment.
fn gif(comment: &str) -> Vec<u8> {
    let head = b"GIF89a\x01\0\x01\0\x80\0\0\0\0\0\xff\xff\xff!\xfe";
    let length = comment.len() as u8;
    [head, &[length][..], comment.as_bytes(), b"\0,\0\0\0\0\x01\0\x01\0\0\x02\x02D\x01\0;"].concat()
}

#[test]
fn profile_is_the_same_in_the_api_the_command_line_and_whois() {
    let cluster = TestCluster::up_with_irc(1);
    let [ann, bob] = ["ann", "bob"].map(|nick| cluster.user(nick));
    for user in [&ann, &bob] {
        user.ok(&["join", "lobby"]);
    }
    let api = Api::of(&cluster, &ann);
    let own = &ann.ok(&["profile", "--name", "Ann\r\n\x1bLee", "--time-zone", "Asia/Tokyo"])[0];
    assert_eq!((&own["name"], &own["time_zone"]), (&"Ann Lee".into(), &"Asia/Tokyo".into()));
    let status = json!({"emoji": "🌴", "text": "<b>Away</b>", "expires_ms": null});
    api.json("PATCH /me/profile", &json!({"title": "Cook", "status": status})).ok();
    let mut listed = api.ok("GET /users/ann");
    let mut printed = bob.ok(&["profile", "@ann"]).remove(0);
    assert_eq!((&listed["name"], &listed["status"]), (&own["name"], &status));
    // Each command's session ends a moment after its process.
    printed["online"] = listed["online"].clone();
    listed["type"] = "profile".into();
    assert_eq!(listed, printed);
    let text = String::from_utf8(bob.run_with_input(&["profile", "ann"], b"").stdout).unwrap();
    assert!(text.contains("Ann Lee") && text.contains("Asia/Tokyo"), "{text}");
    let mut irc = cluster.irc("s1", "cid");
    irc.send("WHOIS ann");
    assert_eq!(irc.expect("311").text(), "Ann Lee");

    let first = api.ok("GET /users?limit=1");
    let last = api.ok(&format!("GET /users?after={}", first["next"].as_str().unwrap()));
    let found = api.ok("GET /users?q=cook");
    assert_eq!([&first, &last, &found].map(|it| &it["users"][0]["nick"]), ["ann", "bob", "ann"]);
    assert_eq!(last["next"], Value::Null);

    assert_eq!(api.call("GET /users/nobody").refusal(), "404 no-such-person");
    assert_eq!(api.call("GET /users?after=1").refusal(), "400 invalid");
    assert_eq!(
        api.json("PATCH /me/profile", &json!({"name": "CI (bot)"})).refusal(),
        "400 invalid"
    );
    assert!(bob.refused(&["profile", "ann", "--name", "Bob"]).contains("only your own"));
    assert_eq!(ann.ok(&["profile", "ann", "--name", "", "--status", ""])[0]["status"], Value::Null);
    assert_eq!(api.ok("GET /users/ann")["name"], "");
}

#[test]
fn photo_is_served_as_an_upload_and_a_deleted_profile_is_in_no_file_after_a_purge() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann").on("s1");
    let api = Api::of(&cluster, &ann);
    let markers = [(); 4].map(|()| Marker::random());
    let [name, title, status, comment] = markers.each_ref().map(Marker::as_str);
    let photo = gif(comment);
    let set_photo = |bytes: &[u8]| api.request("PUT /me/photo", bytes);
    assert_eq!(set_photo(&[0; 16_385]).refusal(), "413 too-large");
    assert_eq!(set_photo(b"<svg onload=").refusal(), "400 invalid");
    assert!(set_photo(&photo[..30]).text().contains("damaged"));
    assert_eq!(api.call("GET /users/ann/photo").refusal(), "404 no-such-file");
    set_photo(&photo).ok();
    let profile = &ann.ok(&["profile", "--name", name, "--title", title, "--status", status])[0];
    markers.iter().for_each(|marker| marker.wait_until_stored(&cluster));
    cluster.wait_converged();
    cluster.ok(&["kill", "s1"]);

    let served = api.on("s2").call("GET /users/ann/photo");
    assert_eq!((&served.body, served.header("content-type")), (&photo, Some("image/gif")));
    assert_eq!(served.header("content-security-policy"), Some("sandbox; default-src 'none'"));
    let cached = api.on("s3").with(&format!("If-None-Match: {}", served.header("etag").unwrap()));
    assert_eq!(cached.call("GET /users/ann/photo").status, 304);
    let url =
        format!("{}/images/00/{}", cluster.web_address("s2"), profile["photo"].as_str().unwrap());
    assert_eq!(http_request("GET", &url, &[], b"").status, 403);

    ann.on("s2").ok(&["delete-account", "--yes"]);
    cluster.start_all();
    cluster.wait_converged();
    cluster.purge();
    markers.iter().for_each(|marker| marker.assert_erased(&cluster));
}
