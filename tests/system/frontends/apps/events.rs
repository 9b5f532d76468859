//! The events about users and rooms, and the subtypes of messages.

use std::path::PathBuf;

use super::*;

/// An app that writes its events to a file.
struct Recorder {
    _bot: Bot,
    file: PathBuf,
}

impl Recorder {
    fn start(team: &Team, server: &str) -> Self {
        let file = team.cluster.folder().join(format!("events-{server}"));
        let mut command = team.command("python3", "events.py");
        command.env("SLACK_API_URL", format!("{}/api/", team.cluster.web_address(server)));
        command.stdout(std::fs::File::create(&file).unwrap());
        Self { _bot: Bot(command.spawn().unwrap()), file }
    }

    fn output(&self) -> String {
        std::fs::read_to_string(&self.file).unwrap()
    }

    /// Waits for the first event that has these values at these paths, and returns its position.
    fn find(&self, fields: &[(&str, &str)]) -> usize {
        eventually(&format!("{fields:?}"), LONG, || {
            let output = self.output();
            let position = output.lines().position(|line| {
                let event: Value = serde_json::from_str(line).unwrap_or_default();
                fields.iter().all(|(path, value)| event.pointer(path) == Some(&json!(value)))
            });
            position.ok_or(output)
        })
    }

    /// The event at a position that [`Self::find`] has returned.
    fn event(&self, position: usize) -> Value {
        serde_json::from_str(self.output().lines().nth(position).unwrap()).unwrap()
    }

    /// Waits for the message with this text. Returns the subtypes, or else the types, of the earlier
    /// events about its room itself, or about `user` in that room.
    fn room_events_before(&self, text: &str, user: &str) -> Vec<String> {
        let position = self.find(&[("/text", text)]);
        let room = self.event(position)["channel"].clone();

        let mut kinds = Vec::new();
        for line in self.output().lines().take(position) {
            let event: Value = serde_json::from_str(line).unwrap();
            if event["channel"]["id"] == room || (event["channel"] == room && event["user"] == user)
            {
                let kind = event.get("subtype").unwrap_or_else(|| &event["type"]);
                kinds.push(kind.as_str().unwrap().to_owned());
            }
        }
        kinds
    }

    fn team_join(&self, nick: &str) -> usize {
        self.find(&[("/type", "team_join"), ("/user/name", nick)])
    }

    fn im_created(&self, user: &str) -> usize {
        self.find(&[("/type", "im_created"), ("/user", user)])
    }

    /// The ID of the user in the `team_join` for this nickname.
    fn user_id(&self, nick: &str) -> String {
        let event = self.event(self.team_join(nick));
        event["user"]["id"].as_str().unwrap().to_owned()
    }

    fn assert_introduced_before_direct_message(&self, nick: &str, text: &str) {
        let created = self.im_created(&self.user_id(nick));
        assert!(self.team_join(nick) < created && created < self.find(&[("/text", text)]));
    }
}

#[test]
fn app_learns_of_users_and_rooms_before_it_needs_them() {
    let team = Team::new();
    let first = Recorder::start(&team, "s1");
    team.wait_connected();

    let bob = team.cluster.user("bob").on("s3");
    bob.ok(&["join", "ops"]);
    bob.ok(&["dm", "deploy", "first from bob"]);
    let bobs_id = first.user_id("bob");
    let joined = first.find(&[("/type", "member_joined_channel"), ("/user", bobs_id.as_str())]);
    assert!(first.team_join("bob") < joined);
    first.find(&[("/subtype", "channel_join"), ("/user", bobs_id.as_str())]);
    first.assert_introduced_before_direct_message("bob", "first from bob");

    team.ann.ok(&["group", "bob", "--name", "hidden-den"]);
    team.ann.ok(&["rename", "hidden-den", "hidden-cave"]);
    team.ann.ok(&["join", "tea"]);
    first.find(&[("/type", "channel_created"), ("/channel/name", "tea")]);
    team.ann.ok(&["rename", "tea", "soup"]);
    first.find(&[("/type", "channel_rename"), ("/channel/name", "soup")]);
    bob.ok(&["nick", "rob"]);
    first.find(&[("/type", "user_change"), ("/user/name", "rob")]);

    users_have_roles(&team, &first);
    bots_and_joins_have_subtypes(&team, &first);
    own_joins_precede_messages(&team, &first);
    assert!(!first.output().contains("hidden-"), "{}", first.output());
    drop(first);

    // The app catches up at another server.
    let cid = team.cluster.user("cid").on("s3");
    cid.ok(&["dm", "deploy", "first from cid"]);
    team.ann.ok(&["rename", "soup", "stew"]);
    team.ann.ok(&["join", "cake"]);
    team.cluster.wait_converged();

    let second = Recorder::start(&team, "s2");
    second.assert_introduced_before_direct_message("cid", "first from cid");
    second.find(&[("/channel/name", "stew")]);
    second.find(&[("/type", "channel_created"), ("/channel/name", "cake")]);
    let output = second.output();
    assert!(!output.contains("hidden-") && !output.contains(r#""name": "ann""#), "{output}");
}

fn bots_and_joins_have_subtypes(team: &Team, recorder: &Recorder) {
    let token = team.app["bot_token"].as_str().unwrap();
    team.call("chat.postMessage", token, "channel=ops&text=plain");
    team.call("chat.postMessage", token, "channel=ops&text=named&username=robot");
    let webhook = team.ann.ok(&["webhook", "create", "ops", "--name", "alerts"]).remove(0);
    team.cluster.wait_converged();
    let url = webhook["urls"][0].as_str().unwrap();
    http_request("POST", url, &["Content-Type: application/json"], br#"{"text":"hooked"}"#);

    recorder.find(&[("/text", "named"), ("/subtype", "bot_message")]);
    recorder.find(&[
        ("/text", "hooked"),
        ("/subtype", "bot_message"),
        ("/username", "alerts~hook"),
    ]);

    let history = team.call("conversations.history", token, "channel=ops");
    let messages = history["messages"].as_array().unwrap();
    let subtypes: Value = messages[..4].iter().map(|message| message["subtype"].clone()).collect();
    assert_eq!(subtypes, json!(["bot_message", "bot_message", null, "channel_join"]));

    // A program that polls from the newest timestamp must not get the join again.
    let after_join = format!("channel=ops&oldest={}", messages[3]["ts"].as_str().unwrap());
    let newer = team.call("conversations.history", token, &after_join);
    assert_eq!(newer["messages"], json!(messages[..3]));

    // The join has the same timestamp as its event, by which it can be selected.
    let join_ts = messages[3]["ts"].as_str().unwrap();
    recorder.find(&[("/subtype", "channel_join"), ("/ts", join_ts)]);
    let only_join = format!("channel=ops&oldest={join_ts}&latest={join_ts}&inclusive=true");
    let selected = team.call("conversations.history", token, &only_join);
    assert_eq!(selected["messages"], json!([messages[3]]));

    // Pages neither skip nor repeat a join.
    let mut cursor = String::new();
    for (nth, message) in messages.iter().enumerate() {
        let page =
            team.call("conversations.history", token, &format!("channel=ops&limit=1{cursor}"));
        assert_eq!(page["messages"], json!([message]));
        assert_eq!(page["has_more"], nth + 1 < messages.len());
        cursor = format!("&cursor={}", page["response_metadata"]["next_cursor"].as_str().unwrap());
    }
}

fn own_joins_precede_messages(team: &Team, recorder: &Recorder) {
    const JOIN: &str = "member_joined_channel channel_join";
    let token = team.app["bot_token"].as_str().unwrap();
    let identity = team.call("auth.test", token, "");
    let app = identity["user_id"].as_str().unwrap();
    let events_before_message = |room: &str, text: &str| {
        team.ann.send(room, text);
        recorder.room_events_before(text, app).join(" ")
    };

    team.ann.ok(&["new", "den", "--private"]);
    team.ann.ok(&["app", "add", "deploy", "den"]);
    assert_eq!(events_before_message("den", "first in den"), JOIN);

    team.ann.ok(&["new", "hall"]);
    team.ann.ok(&["app", "add", "deploy", "hall"]);
    assert_eq!(events_before_message("hall", "first in hall"), format!("channel_created {JOIN}"));

    team.ann.ok(&["kick", "hall", "deploy"]);
    team.ann.ok(&["app", "add", "deploy", "hall"]);
    assert_eq!(
        events_before_message("hall", "back in hall"),
        format!("channel_created {JOIN} member_left_channel {JOIN}")
    );

    team.ann.ok(&["new", "yard"]);
    let created = recorder.find(&[("/type", "channel_created"), ("/channel/name", "yard")]);
    let created = recorder.event(created);
    let yard = created["channel"]["id"].as_str().unwrap();
    team.call("conversations.join", token, &format!("channel={yard}"));
    team.cluster.wait_converged();
    assert_eq!(events_before_message("yard", "first in yard"), format!("channel_created {JOIN}"));
}

fn users_have_roles(team: &Team, recorder: &Recorder) {
    let joined = recorder.event(recorder.team_join("bob"));
    assert_eq!([&joined["user"]["is_admin"], &joined["user"]["is_owner"]], [false, false]);

    team.ann.ok(&["admin", "add", "rob"]);
    eventually("the new administrator", LONG, || {
        let output = recorder.output();
        let is_announced = output.lines().any(|line| {
            let event: Value = serde_json::from_str(line).unwrap_or_default();
            let user = &event["user"];
            event["type"] == "user_change" && user["name"] == "rob" && user["is_admin"] == true
        });
        is_announced.then_some(()).ok_or(output)
    });
}
