//! Administrators and the audit log, from the command line.

use chatty_tests::{TestCluster, system};
use serde_json::Value;

fn column<'a>(objects: &'a [Value], key: &str) -> Vec<&'a str> {
    objects.iter().map(|object| object[key].as_str().unwrap_or("-")).collect()
}

#[test]
fn administrator_is_appointed_audited_and_removed() {
    let cluster = TestCluster::up(1);
    let olga = cluster.owner("olga");
    let ada = cluster.user("ada");
    let bob = cluster.user("bob");
    bob.send("lobby", "hello");
    assert!(ada.refused(&["audit"]).contains("only the owner"));
    olga.ok(&["admin", "add", "ada"]);
    assert_eq!(column(&ada.ok(&["admin", "list"]), "role"), ["administrator", "owner"]);
    assert!(column(&ada.ok(&["people"]), "office").contains(&"administrator"));
    ada.ok(&["suspend", "bob", "spam"]);
    for command in [&["config", "set", "guests", "no"][..], &["invite"], &["invite", "--revoke"]] {
        system::succeed(&mut cluster.server("s1").command(command)).unwrap();
    }
    olga.ok(&["admin", "remove", "ada"]);
    assert!(ada.refused(&["audit"]).contains("only the owner"));

    cluster.ok(&["kill", "s1"]);
    cluster.start_all();
    assert_eq!(
        column(&olga.ok(&["audit", "--last", "6"]), "text"),
        [
            "olga removed ada as an administrator",
            "A server operator revoked all links for adding servers",
            "A server operator created a link for adding servers",
            "A server operator changed a setting",
            "ada suspended bob",
            "olga made ada an administrator",
        ]
    );
    assert_eq!(column(&olga.ok(&["audit", "--user", "bob"]), "detail"), ["spam"]);
    assert_eq!(column(&olga.ok(&["audit", "--category", "settings"]), "detail"), ["guests = no"]);
}
