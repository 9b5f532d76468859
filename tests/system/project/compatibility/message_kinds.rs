//! Polls, forwards, buttons and scheduled messages before, during and after an upgrade.

use chatty_tests::{
    HttpResponse, LONG, Release, Terminal, TestCluster, eventually, http_request, text,
};
use serde_json::{Value, json};

const CHECKLIST: &str = "📊 Status\n☐ build\n☐ deploy";

#[test]
fn released_messages_have_their_kinds() {
    assert_messages_have_their_kinds(Release::LAST);
}

fn assert_messages_have_their_kinds(release: Release) {
    let cluster = TestCluster::from_fixture(release.sample("extras"));
    let _servers = super::start_a_minute_after_the_recording(&cluster);
    let ann = cluster.user("ann");
    let messages =
        ["lobby", "@bob"].map(|room| ann.ok(&["history", room, "--last", "1000"])).concat();
    let first = |key| messages.iter().find_map(|message| message.get(key)).expect(key);
    assert_eq!(
        [0, 1, 2].map(|option| first("poll")["options"][option]["votes"].clone()),
        [1, 0, 1]
    );
    assert_eq!(first("poll")["closed"], true);
    assert_eq!(first("forward")["comment"], "see this");
    assert_eq!(first("buttons")[0], "Approve");
    assert_eq!(first("call"), true);
}

#[test]
fn released_scheduled_message_waits_and_checklist_in_an_outbox_stays_text() {
    let cluster = TestCluster::from_fixture(Release::LAST.sample("format-7"));
    let _servers = super::start_a_minute_after_the_recording(&cluster);
    let ann = cluster.user("ann");
    let scheduled = format!("{CHECKLIST} @bob");
    assert_eq!(ann.ok(&["scheduled"]).iter().map(text).collect::<Vec<_>>(), [&scheduled]);

    let outbox = cluster.folder().join("ann.outbox");
    ann.ok(&["send", "lobby", "--stdin", "--outbox", super::path(&outbox)]);
    let resent = cluster.converged_history("lobby").pop().expect("a message");
    assert_eq!((text(&resent), &resent["poll"]), (CHECKLIST, &Value::Null));
}

/// Version 0.4.0 is the last release without marks.
mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn messages_of_fifth_release_have_their_kinds() {
        assert_messages_have_their_kinds(Release::Fifth);
    }

    #[test]
    #[ignore = "long"]
    fn scheduled_message_of_fifth_release_is_sent_after_the_upgrade() {
        let cluster = TestCluster::down(1);
        let released = Release::Fifth.programs();
        let servers = cluster.start_all_of(&released);
        let ann = cluster.user("ann");
        ann.ok(&["join", "lobby"]);
        ann.ok(&["send", "lobby", CHECKLIST, "--at", "3s"]);
        drop(servers);
        cluster.start_all();
        ann.ok(&["send", "lobby", CHECKLIST, "--at", "3s"]);
        ann.wait_for_history("lobby", &[CHECKLIST; 2]);
        let are_polls: Vec<_> = ann
            .ok(&["history", "lobby"])
            .iter()
            .map(|message| message["poll"].is_object())
            .collect();
        assert_eq!(are_polls, [true, false]);
    }

    #[test]
    #[ignore = "long"]
    fn both_versions_agree_and_a_released_client_votes_throughout_an_upgrade() {
        let cluster = TestCluster::down(3);
        let released = Release::Fifth.programs();
        cluster.start_with_roster_of(&released);
        let ann = cluster.user("ann").on("s1");
        ann.ok(&["join", "lobby"]);
        let token = ann.ok(&["token", "create", "polls"]).remove(0);
        let header = format!("Authorization: Bearer {}", token["token"].as_str().unwrap());
        let call = |server: &str, method, path: &str, body: &str| -> HttpResponse {
            let url = format!("{}/api/v1/rooms/lobby{path}", cluster.web_address(server));
            http_request(
                method,
                &url,
                &[&header, "Content-Type: application/json"],
                body.as_bytes(),
            )
        };
        let change = |method, path: &str, body: &str| {
            eventually(path, LONG, || {
                let response = call("s1", method, path, body);
                (response.status < 300).then_some(()).ok_or(response.summary())
            })
        };
        let agreed_polls = || -> Vec<Value> {
            cluster.wait_converged();
            let [first, second, third] = ["s1", "s2", "s3"].map(|server| {
                call(server, "GET", "/messages", "").ok()["messages"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .map(|message| message["poll"].clone())
                    .collect::<Vec<_>>()
            });
            assert!(first == second && first == third, "{first:?}\n{second:?}\n{third:?}");
            first
        };
        let old_client = Terminal::start(&cluster.user("bob").with_programs(&released));
        old_client.wait_for_text("no messages yet");

        let mut polls = Vec::new();
        for (stage, upgraded) in [&[][..], &["s1"], &["s2", "s3"]].into_iter().enumerate() {
            for server in upgraded {
                cluster.ok(&["stop", server]);
                cluster.ok(&["start", server]);
                cluster.wait_linked();
            }
            let checklist = ann.send("lobby", CHECKLIST);
            let poll = json!({ "question": format!("Stage {stage}?"), "options": ["no", format!("yes {stage}")] });
            let poll = format!(
                "/messages/{}",
                call("s1", "POST", "/polls", &poll.to_string()).ok()["mid"].as_str().unwrap()
            );
            old_client.wait_for_text(&format!("Stage {stage}?"));
            old_client.send("/vote 2");
            old_client.wait_for_text(&format!("yes {stage} · 1"));
            cluster.wait_converged();
            change("PUT", &format!("{poll}/votes"), r#"{"options":[2]}"#);
            change("PUT", &format!("{poll}/closed"), "");
            old_client.wait_for_text(&format!("yes {stage} · 2"));

            let all = agreed_polls();
            let is_upgraded = stage == 2;
            assert_eq!(all[2 * stage].is_null(), is_upgraded);
            assert_eq!(all[2 * stage + 1]["voters"], 2);
            let edit = ann.run(&["edit", "lobby", checklist["mid"].as_str().unwrap(), "all done"]);
            assert_eq!(edit.status.success(), is_upgraded, "{edit:?}");
            polls.push(poll);
        }

        // 0.4.0 closed the first poll.
        for emoji in ('😀'..).take(66) {
            let encoded: String =
                emoji.to_string().bytes().map(|byte| format!("%{byte:X}")).collect();
            change("DELETE", &format!("{}/reactions/{encoded}", polls[0]), "");
        }
        assert_eq!(agreed_polls()[1]["closed"], true);
    }
}
