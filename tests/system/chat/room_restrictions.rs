//! A room's key, limit and masks, set and enforced through different servers.

use chatty_tests::TestCluster;
use serde_json::json;

#[test]
fn restrictions_hold_on_every_server() {
    let cluster = TestCluster::up(3);
    let [ann, bob, eve] = ["ann", "bob", "eve"].map(|nick| cluster.user(nick));
    ann.ok(&["join", "vault"]);
    ann.send("vault", "the plan");
    let flags = ["--key", "hardtack", "--limit", "2", "--topic-lock", "--ban-mask", "ev*"];
    let expected = json!({
        "type": "room", "room": "vault", "door": "open", "listing": "listed", "writers": "all",
        "key": "hardtack", "limit": 2, "topic_lock": true, "voiced": [],
        "ban_masks": ["ev*!*@*"], "except_masks": [], "invite_masks": [],
    });
    assert_eq!(ann.ok(&[&["room", "vault"][..], &flags].concat()), std::slice::from_ref(&expected));
    cluster.wait_converged();
    for server in cluster.names() {
        let bob = bob.on(&server);
        let eve = eve.on(&server);
        for command in [
            &["join", "vault"][..],
            &["send", "vault", "hello"],
            &["history", "vault"],
            &["room", "vault"],
        ] {
            assert!(bob.refused(command).contains("vault needs a key"), "{server}: {command:?}");
            assert!(eve.refused(command).contains("you match a ban"), "{server}: {command:?}");
        }
    }
    assert!(bob.refused(&["join", "vault", "--key", "tea"]).contains("not the key of vault"));
    bob.ok(&["join", "vault", "--key", "hardtack"]);
    cluster.wait_converged();
    assert_eq!(bob.history("vault"), ["the plan"]);
    assert_eq!(bob.ok(&["room", "vault"]), [expected]);

    ann.ok(&[
        "room",
        "vault",
        "--no-key",
        "--no-ban-mask",
        "ev*",
        "--voice",
        "bob",
        "--writers",
        "ops",
    ]);
    cluster.wait_converged();
    assert!(eve.refused(&["join", "vault"]).contains("vault is full"));
    bob.send("vault", "thanks");
}
