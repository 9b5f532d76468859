//! Imported rooms and identities with the real programs, on the Slack fixture.

use chatty_tests::{Terminal, TestCluster, TestUser, repository, texts};
use serde_json::{Value, json};

const PRIVATE_PLANS: [&str; 2] = ["The cake is hidden in the galley", "Dan suspects nothing"];
const DIRECT: [&str; 2] = ["Can you take my watch?", "Yes, until four"];
const GROUP: [&str; 1] = ["I ordered the present"];

/// A cluster into which the fixture was imported, and its owner.
fn imported(servers: usize) -> (TestCluster, TestUser) {
    let cluster = TestCluster::up(servers);
    let succeeds = |arguments: &[&str]| {
        let output = cluster.run_server_command(arguments);
        assert!(output.status.success(), "{output:?}");
        String::from_utf8_lossy(&output.stdout).trim().to_owned()
    };
    let export = repository().join("tests/fixtures/slack-export");
    let [dir, config, export] = [cluster.dir(), cluster.server("s1").config(), export]
        .map(|path| path.to_str().expect("a readable path").to_owned());
    let owner = cluster.user("olga").on("s1");
    owner.ok(&["own", &succeeds(&["owner", "--dir", &dir])]);
    succeeds(&["import", "slack", &export, "--config", &config]);
    (cluster, owner)
}

fn strings(objects: &[Value], key: &str) -> Vec<String> {
    let mut all: Vec<_> =
        objects.iter().filter_map(|it| Some(it[key].as_str()?.to_owned())).collect();
    all.sort();
    all
}

/// The rooms in which a user finds messages. Unlike the room list, these include imported direct conversations.
fn searched_rooms(user: &TestUser) -> Vec<String> {
    let mut rooms = strings(&user.ok(&["search", "--since", "2020-01-01"]), "room");
    rooms.dedup();
    rooms
}

#[test]
fn only_members_read_private_rooms_also_beside_a_public_room_of_the_same_name() {
    let (cluster, olga) = imported(3);
    // The account named ann is a stranger, and annie is the real one.
    let [ann, annie, cleo, dan] = ["ann", "annie", "cleo", "dan"].map(|nick| cluster.user(nick));
    for user in [&ann, &annie, &cleo, &dan] {
        assert_eq!(strings(&user.ok(&["rooms"]), "room"), ["general", "plans"]);
    }
    cluster.wait_converged();
    for (identity, nick) in [("ann", "annie"), ("U0CLEO", "cleo"), ("dan", "dan")] {
        olga.ok(&["identity", "assign", identity, nick, "--yes"]);
    }
    cluster.wait_converged();

    let rooms = searched_rooms(&annie);
    let [direct, group, _, _, private] = &rooms[..] else { panic!("{rooms:?}") };
    assert!(group.starts_with("ann-bob-cleo-") && private.starts_with("plans-"), "{rooms:?}");
    let readers: [(&str, &[&str], &[&str]); 3] = [
        (private, &PRIVATE_PLANS, &["annie"]),
        (direct, &DIRECT, &["annie"]),
        (group, &GROUP, &["annie", "cleo"]),
    ];
    for (user, server) in [(&olga, "s1"), (&ann, "s2"), (&annie, "s3"), (&cleo, "s2"), (&dan, "s3")]
    {
        let user = user.on(server);
        assert_eq!(user.history("plans"), ["We sail on Friday"]);
        let found = user.ok(&["search", "--since", "2020-01-01"]);
        let listed = strings(&user.ok(&["rooms"]), "room");
        for (room, messages, members) in readers {
            let is_member = members.contains(&user.nick());
            let is_listed = is_member && room == private;
            assert_eq!(listed.iter().any(|name| name == room), is_listed, "{}", user.nick());
            assert_eq!(texts(&found).contains(&messages[0]), is_member, "{}", user.nick());
            if is_member {
                assert_eq!(user.history(room), messages);
            } else {
                let [hidden, missing] = [room, "nowhere"].map(|name| {
                    let result = user.run(&["history", name]);
                    (result.status, result.objects, result.errors.replace(name, "it"))
                });
                assert_eq!(hidden, missing);
            }
        }
    }
    assert_eq!(strings(&annie.ok(&["who", private]), "nick"), ["annie"]);
}

#[test]
fn owner_confirms_and_corrects_an_assignment_and_the_holder_owns_the_old_messages() {
    let (cluster, olga) = imported(1);
    let [eve, robert] = ["eve", "robert"].map(|nick| cluster.user(nick));
    for user in [&eve, &robert] {
        assert!(user.refused(&["identity", "list"]).contains("only the owner"));
    }
    assert!(eve.refused(&["dm", "bob", "hi"]).contains("no user is named"));
    let unconfirmed = olga.run_with_input(&["identity", "assign", "bob", "eve"], b"");
    assert_eq!(unconfirmed.status.code(), Some(2), "{unconfirmed:?}");
    assert!(olga.refused(&["identity", "assign", "bob", "bob", "--yes"]).contains("join first"));
    for (answer, result) in [("n", "nothing was assigned"), ("y", "identity-assigned")] {
        let terminal =
            Terminal::run(&olga.command(&["identity", "assign", "bob", "eve", "--json"]));
        terminal.wait_for_text("eve will take the place of the imported bob");
        terminal.send(answer);
        terminal.wait_for_text(result);
    }
    assert_eq!((eve.ok(&["rooms"]).len(), searched_rooms(&eve).len()), (3, 5));

    olga.ok(&["identity", "assign", "bob", "robert", "--yes"]);
    assert_eq!((eve.ok(&["rooms"]).len(), searched_rooms(&eve).len()), (2, 2));
    let listed = olga.ok(&["identity", "list"]);
    let bob = listed.iter().find(|identity| identity["name"] == "bob").expect("bob is listed");
    let keys = ["source_id", "nick", "public_rooms", "private_rooms"];
    assert_eq!(json!(keys.map(|key| &bob[key])), json!(["U0BOB", "robert", 1, 3]));

    let found = robert.ok(&["search", "suspects", "--from", "robert"]);
    assert_eq!(texts(&found), [PRIVATE_PLANS[1]]);
    let [room, mid] = ["room", "mid"].map(|key| found[0][key].as_str().expect("a string"));
    robert.ok(&["edit", room, mid, "Dan knows"]);
    assert_eq!(robert.history(room), [PRIVATE_PLANS[0], "Dan knows"]);

    olga.ok(&["identity", "assign", "ann", "eve", "--yes"]);
    robert.ok(&["delete-account", "--messages", "--yes"]);
    assert_eq!(eve.history(room), [PRIVATE_PLANS[0]]);
    assert_eq!(olga.ok(&["identity", "unassign", "ann"])[0]["nick"], Value::Null);
    assert_eq!((eve.ok(&["rooms"]).len(), searched_rooms(&eve).len()), (2, 2));
}
