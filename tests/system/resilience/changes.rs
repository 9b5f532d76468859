//! Changes other than messages on a server without a majority.

use chatty_tests::{Terminal, TestCluster, http_request};

const WARNING: &str = "on one server only";

#[test]
fn every_interface_says_when_a_change_is_on_one_server_only() {
    let cluster = TestCluster::up_with_irc(3);
    let ann = cluster.owner("ann").on("s1");
    let [mid, other] =
        ["one", "two"].map(|text| ann.send("tea", text)["mid"].as_str().unwrap().to_owned());
    cluster.user("bob").on("s1").ok(&["join", "tea"]);
    let token = ann.ok(&["token", "create", "bot"]).remove(0);
    let warns = |arguments: &[&str], input: &str| {
        let done = ann.run_with_input(arguments, input.as_bytes());
        assert!(done.status.success(), "{done:?}");
        String::from_utf8_lossy(&done.stderr).contains(WARNING)
    };
    let react = || {
        let url = format!(
            "{}/api/v1/rooms/tea/messages/{other}/reactions/%F0%9F%91%8D",
            cluster.web_address("s1").trim_end_matches('/')
        );
        let header = format!("Authorization: Bearer {}", token["token"].as_str().unwrap());
        http_request("PUT", &url, &[&header], b"").header("chatty-level").unwrap().to_owned()
    };
    assert!(!warns(&["topic", "tea", "green"], ""));
    assert_eq!(react(), "replicated");
    let mut cid = cluster.irc("s1", "cid");
    cid.command("JOIN #coffee");
    let dan = Terminal::start(&cluster.user("dan").on("s1"));
    dan.wait_for_text("lobby");
    ["s2", "s3"].into_iter().for_each(|server| drop(cluster.ok(&["kill", server])));

    assert_eq!(react(), "stored");
    let revoke = ["token", "revoke", token["id"].as_str().unwrap()];
    for command in
        [&["ban", "tea", "bob"][..], &["suspend", "bob"], &["delete-message", "tea", &mid], &revoke]
    {
        assert!(warns(command, ""), "{command:?}");
    }
    assert!(
        warns(&["register"], "correct horse")
            && warns(&["password"], "correct horse\nanother horse")
    );
    assert!(!warns(&["rooms"], ""));
    cid.send("TOPIC #coffee :black");
    cid.read_until("the warning", |line| line.text().contains(WARNING));
    dan.send("/highlight tea");
    dan.wait_for_text(WARNING);
    cluster.start_all();
    dan.wait_for_text("now on a majority");
}
