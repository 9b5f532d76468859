use std::fs;
use std::path::PathBuf;

use serde_json::json;

use super::*;
use crate::read::tests::{contents, counts, files_of, read, read_with_options, zipped};
use crate::record::{Message, RoomKind, Timestamp};
use crate::{Archive, Format, Limits, Options, Selection};

type Contents = (Catalog, Vec<Message>);

fn fixture() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/fixtures/mattermost-export")
}

fn open(path: &Path) -> Contents {
    contents(&Archive::open(path, Format::Mattermost, Limits::default()).unwrap()).unwrap()
}

fn fixture_lines() -> String {
    fs::read_to_string(fixture().join("import.jsonl")).unwrap()
}

fn line(kind: &str, object: &Value) -> String {
    format!("{}\n", json!({"type": kind, kind: object}))
}

fn post(ms: u64, message: &str) -> Value {
    json!({"team": "ship", "channel": "town-square", "user": "ann", "create_at": ms, "message": message})
}

/// The fixture with these posts instead of its own.
fn with_posts(posts: &[Value]) -> Contents {
    let mut lines: String =
        fixture_lines().split_inclusive('\n').filter(|it| !it.contains("post\":")).collect();
    lines.extend(posts.iter().map(|post| line("post", post)));
    read(lines.as_bytes(), Format::Mattermost)
}

#[test]
fn users_and_channels_are_described() {
    let (catalog, _) = open(&fixture());
    let ann = &catalog.users["ann"];
    assert_eq!([&ann.full_name, &ann.email, &ann.title], ["Ann Lee", "ann@example.org", "Captain"]);
    assert_eq!(ann.photo.as_deref(), Some("data/users/u1/profile.png"));
    assert!(
        catalog.users["cleo.m"].deactivated && catalog.users["lookout"].bot && !ann.deactivated
    );
    assert_eq!(catalog.emoji["parrot_dance"].path, "data/emoji/e1/image");
    let rooms =
        catalog.rooms.values().map(|it| (&*it.name, it.kind, it.members.join(" "), it.archived));
    assert_eq!(
        rooms.collect::<Vec<_>>(),
        [
            ("", RoomKind::Direct, "ann".into(), false),
            ("", RoomKind::Direct, "ann bob".into(), false),
            ("", RoomKind::Direct, "ann bob cleo.m".into(), false),
            ("航海", RoomKind::Public, String::new(), true),
            ("officers", RoomKind::Private, "ann".into(), false),
            ("town-square", RoomKind::Public, "ann bob".into(), false),
        ]
    );
    assert_eq!(catalog.rooms["ship/officers"].owner.as_deref(), Some("ann"));
    assert_eq!(catalog.rooms["ship/town-square"].topic, "Ahoy ⚓ · All hands");
}

#[test]
fn every_post_is_converted_or_counted() {
    let (catalog, messages) = open(&fixture());
    assert_eq!((catalog.entries, catalog.messages), (9, 9));
    assert_eq!(counts(&catalog.skipped), [("notice that someone joined or left", 1)]);
    assert_eq!(
        counts(&catalog.notes),
        [
            ("buttons and menus imported as their labels only", 1),
            ("direct conversation left out, because it has no messages", 1),
            ("role or permission scheme left out", 1),
        ]
    );
    let [question, answer, second_file, webhook, action, ..] = &messages[..] else { panic!() };
    assert_eq!((&*question.text, question.pinned), ("Who has the *tide tables*, @bob? 🌊", true));
    assert_eq!(question.mentions, ["bob"]);
    let reactions =
        question.reactions.iter().map(|it| format!("{} {}", it.emoji, it.users.join(" ")));
    assert_eq!(reactions.collect::<Vec<_>>(), ["👍 cleo.m bob", ":parrot_dance: bob"]);
    assert_eq!((question.edited, answer.edited), (None, Some(Timestamp(1_700_000_180_000))));
    for (part, name) in [(answer, "tides.txt"), (second_file, "winds.txt")] {
        assert_eq!((part.reply_to.as_ref(), part.thread_only), (Some(&question.id), true));
        assert_eq!(part.thread_start, Some(("ann".into(), question.time)));
        assert_eq!(part.file.as_ref().unwrap().name, name);
    }
    assert_eq!((&*webhook.name, catalog.users[&webhook.author].bot), ("Weather-Bot", true));
    assert_eq!(webhook.text, "❌ **Storm**\nIt is *close*\n**Force:** 9\nAcknowledge");
    assert_eq!(action.text, "/me plots a course");
}

#[test]
fn zip_folder_and_file_read_the_same() {
    let expected = open(&fixture());
    assert_eq!(open(&fixture().join("import.jsonl")), expected);
    let mut files = files_of(&fixture());
    assert_eq!(read(&zipped(&files), Format::Mattermost), expected);
    files.push(("data/upload/import.jsonl".into(), Vec::new()));
    for (name, _) in &mut files {
        *name = format!("export/{}", if name == "import.jsonl" { "bulk.json" } else { &*name });
    }
    let (catalog, messages) = read(&zipped(&files), Format::Mattermost);
    assert_eq!(messages, expected.1);
    let unused = ("file left out, because nothing refers to it", 1, "data/upload/import.jsonl");
    assert!(catalog.notes.iter().any(|note| note == unused));
}

#[test]
fn markup_is_converted_outside_code_and_addresses() {
    let convert = |text| with_posts(&[post(1, text)]).1.remove(0);
    let message =
        convert("@Cleo.M. 了解:smile::+1_medium_dark_skin_tone: ~k3x9, :parrot_dance::ca:");
    assert_eq!(message.text, "@cleo.m. 了解😄👍🏾 #航海, :parrot_dance:🇨🇦");
    assert_eq!(message.mentions, ["cleo.m"]);
    for text in [
        "`:tada: @bob` and\n~~~\n:tada: @bob\n~~~",
        "https://example.org/@bob/~k3x9/:tada: ann@bob @bobby",
        "2001:db8:a::1 ~~k3x9~~ ~officers :unknown_one: @é ~ @",
    ] {
        let message = convert(text);
        assert_eq!((&*message.text, message.mentions.len()), (text, 0));
    }
}

#[test]
fn identities_survive_edits_and_later_posts() {
    let ids = |messages: Vec<Message>| messages.into_iter().map(|it| it.id).collect::<Vec<_>>();
    let (first, messages) = with_posts(&[post(5, "one"), post(5, "two"), post(5, "one")]);
    assert_eq!(ids(messages), ["5-ann", "5-ann/2"]);
    assert_eq!(counts(&first.skipped), [("repeats an earlier ID", 1)]);
    let (later, messages) = with_posts(&[post(9, "new"), post(5, "uno"), post(5, "dos")]);
    assert_eq!(ids(messages), ["5-ann", "5-ann/2", "9-ann"]);
    assert_eq!(later.source, first.source);
    let mut archived = post(2, "older");
    archived["channel"] = "k3x9".into();
    assert_eq!(with_posts(&[archived, post(5, "one")]).0.other_sources, [first.source]);
}

#[test]
fn servers_with_the_same_names_have_different_sources() {
    let [one, other] = [5, 6].map(|ms| with_posts(&[post(ms, "hello")]).0);
    assert!(one.source != other.source && other.other_sources.is_empty());
    let options = Options { source_name: Some(one.source.clone()), ..Options::default() };
    let named = Archive::open_with(&fixture(), Format::Mattermost, &options).unwrap();
    assert_eq!((&named.catalog().source, named.catalog().other_sources.len()), (&one.source, 0));
}

#[test]
fn closed_team_stays_closed_to_other_teams() {
    for (is_open, kind) in [(true, RoomKind::Public), (false, RoomKind::Private)] {
        let lines = fixture_lines()
            + &line("team", &json!({"name": "port", "type": "O", "allow_open_invite": is_open}))
            + &line("channel", &json!({"team": "port", "name": "town-square", "type": "O"}))
            + &line(
                "user",
                &json!({"username": "dan", "teams": [{"name": "port"}, {"name": "ship"}]}),
            );
        let rooms = read(lines.as_bytes(), Format::Mattermost).0.rooms;
        assert_eq!(
            ["port/town-square", "ship/town-square"].map(|id| (&*rooms[id].name, rooms[id].kind)),
            [("port-town-square", kind), ("ship-town-square", RoomKind::Public)]
        );
    }
}

#[test]
fn bad_lines_and_replies_cost_only_themselves() {
    let mut thread = post(1, "root");
    thread["replies"] = json!([7, {"user": "bob", "create_at": 2, "message": []}, post(3, "fine")]);
    let lines = fixture_lines() + &line("post", &thread) + &line("board", &json!({})) + "[]\n{\"ty";
    let (catalog, messages) = read(lines.as_bytes(), Format::Mattermost);
    assert_eq!([&messages[0].text, &messages[1].text], ["root", "fine"]);
    assert_eq!(
        counts(&catalog.skipped)[..2],
        [("its time is missing or malformed", 1), ("malformed", 3)]
    );
    assert!(counts(&catalog.notes).contains(&("line of an unknown type left out", 1)));
}

#[test]
fn long_thread_is_sorted_among_other_posts() {
    let mut posts: Vec<_> = (0..20).map(|n| post(2 * n + 1, "post")).collect();
    posts[0]["replies"] = (1..=20).rev().map(|n| post(2 * n, "reply")).collect();
    assert!(with_posts(&posts).1.iter().map(|it| it.time.0).eq(1..=40));
}

#[test]
fn time_in_seconds_is_pointed_out() {
    let (catalog, _) = with_posts(&[post(1_700_000_000, "hello")]);
    assert!(catalog.notes.iter().any(|(note, ..)| note.contains("not seconds")));
}

#[test]
fn wrong_input_gets_advice() {
    for (text, advice) in [
        ("", "its first line must"),
        (r#"{"type":"export","version":1,"source":"x"}"#, "`import chatty`"),
        (r#"{"type":"version","version":2}"#, "upgrade chatty"),
        (r#"{"type":"version","version":1}"#, "--source"),
        (&fixture_lines().repeat(2), "one by one"),
    ] {
        let error = read_with_options(text.as_bytes(), Format::Mattermost, &Options::default())
            .unwrap_err();
        assert!(error.to_string().contains(advice), "{error}");
    }
}

#[test]
fn channels_are_chosen_by_name() {
    let choose = |include: &[&str], exclude: &[&str], without_direct| {
        let [include, exclude] =
            [include, exclude].map(|it| it.iter().map(ToString::to_string).collect());
        let options = Options {
            selection: Selection { include, exclude, without_direct },
            ..Options::default()
        };
        let (catalog, messages) =
            contents(&Archive::open_with(&fixture(), Format::Mattermost, &options)?)?;
        assert!(messages.iter().all(|it| catalog.rooms.contains_key(&it.room)));
        assert!(catalog.notes.iter().all(|(note, ..)| !note.contains("nothing refers")));
        Ok::<_, Error>((
            catalog.rooms.into_keys().collect::<Vec<_>>().join(" "),
            catalog.skipped.total(),
        ))
    };
    assert_eq!(choose(&["#Town Square"], &[], false).unwrap(), ("ship/town-square".into(), 6));
    assert_eq!(
        choose(&[], &["k3x9", "ship/town-square"], true).unwrap(),
        ("ship/officers".into(), 8)
    );
    let error = choose(&[], &["oficers"], false).unwrap_err().to_string();
    assert!(error.contains("no channel named \"oficers\""), "{error}");
}
