//! Tests of the web app's JSON and its generated TypeScript types.

use std::collections::BTreeMap;
use std::path::Path;

use chatty_protocol::id::RoomId;
use chatty_protocol::types::secret::Secret;
use chatty_view::{
    AccountAction, AccountState, Action, ConversationId, EntryId, Notification, PeopleState,
    Snapshot, Viewport,
};
use ts_rs::{Config, TS, TypeVisitor};

use super::*;

/// The TypeScript declarations of the visited types and of all types that they use, by name.
struct Declarations(Config, BTreeMap<String, String>);

impl TypeVisitor for Declarations {
    fn visit<T: TS + 'static + ?Sized>(&mut self) {
        // Only derived types have a path; `String` and `Vec` need no declaration.
        if T::output_path().is_some()
            && self.1.insert(T::ident(&self.0), T::decl(&self.0)).is_none()
        {
            T::visit_dependencies(self);
        }
    }
}

fn types() -> String {
    let mut all = Declarations(Config::default().with_large_int("number"), BTreeMap::new());
    all.visit::<Action>();
    all.visit::<Viewport>();
    all.visit::<Visitor>();
    all.visit::<Snapshot>();
    all.visit::<AccountState>();
    all.visit::<PeopleState>();
    all.visit::<Notification>();
    let mut text =
        "// Generated from crates/view/src/model, which documents each type. To update:\n\
                    // CHATTY_TYPES=write cargo test -p chatty-page\n"
            .to_owned();
    for declaration in all.1.values() {
        text += &format!("\nexport {declaration}\n");
    }
    // One-line comments stay on one line, and each variant gets its own.
    let text = text.replace(" \n", "\n").replace("/**\n * ", "/** ").replace("\n */\n", " */\n");
    text.replace(", };", ",\n};").replace(" | { \"", "\n  | { \"")
}

/// The servers' limits that the web app's forms apply.
fn limits() -> String {
    use chatty_protocol::features::{
        account, admin, invite, members, moderation, profiles, room, timeline,
    };
    use chatty_protocol::{session, types};
    let limits = [
        ("NICK_CHARS_MAX", session::NICK_CHARS_MAX),
        ("TOPIC_BYTES_MAX", session::TOPIC_BYTES_MAX),
        ("FULL_NAME_CHARS_MAX", profiles::update::NAME_CHARS_MAX),
        ("CHAT_NAME_CHARS_MAX", admin::chat_name::CHAT_NAME_CHARS_MAX),
        ("SECTION_CHARS_MAX", room::section::SECTION_CHARS_MAX),
        ("GROUP_MAX", room::group::GROUP_MAX),
        ("INVITED_MAX", invite::PEOPLE_MAX as usize),
        ("MEMBERS_MAX", members::user_groups::MEMBERS_MAX),
        ("EDITORS_MAX", members::user_groups::EDITORS_MAX),
        ("REASON_BYTES_MAX", moderation::reports::REASON_BYTES_MAX),
        ("OFFSETS_MAX", account::notifications::OFFSETS_MAX),
        ("AHEAD_MAX_DAYS", timeline::plans::AHEAD_MAX_DAYS.try_into().unwrap()),
        ("APP_INPUT_CHARS_MAX", types::layout::INPUT_CHARS_MAX),
        ("OPTIONS_MAX", types::poll::OPTIONS_MAX),
        ("EMOJI_NAME_BYTES_MAX", types::annotation::EMOJI_NAME_BYTES_MAX),
        ("IMAGE_BYTES_MAX", types::image::IMAGE_BYTES_MAX),
        ("IMAGE_PIXELS_MAX", types::image::IMAGE_PIXELS_MAX),
    ];
    let lines = limits.map(|(name, value)| format!("export const {name} = {value};\n")).concat();
    format!(
        "// Generated from crates/protocol. To update:\n// CHATTY_TYPES=write cargo test -p chatty-page\n\n{lines}"
    )
}

#[test]
fn the_generated_typescript_is_current() {
    for (name, text) in [("types.ts", types()), ("limits.ts", limits())] {
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../web/src").join(name);
        if std::env::var("CHATTY_TYPES").as_deref() == Ok("write") {
            std::fs::write(&file, &text).unwrap();
        }
        assert_eq!(std::fs::read_to_string(file).unwrap(), text, "see the first lines of {name}");
    }
}

#[test]
fn actions_are_read_as_typescript_writes_them() {
    let room = RoomId::public("deck");
    for (json, action) in [
        (r#""submit""#.to_owned(), Action::Submit),
        (r#""load_first_unread""#.to_owned(), Action::LoadFirstUnread),
        (r#"{"set_draft":"<b>"}"#.to_owned(), Action::SetDraft("<b>".into())),
        (format!(r#"{{"open":{{"room":"{room}"}}}}"#), Action::Open(ConversationId::Room(room))),
        (r#"{"set_utc_offset":-300}"#.to_owned(), Action::SetUtcOffset(-300)),
        (r#"{"edit":[7,"a"]}"#.to_owned(), Action::Edit(EntryId(7), "a".into())),
        (r#"{"mark_read":7}"#.to_owned(), Action::MarkRead(EntryId(7))),
        (
            r#"{"account":{"log_in":["ann","correct horse"]}}"#.to_owned(),
            Action::Account(AccountAction::LogIn("ann".into(), Secret::new("correct horse"))),
        ),
        (
            format!(r#"{{"unmute":{{"room":"{room}"}}}}"#),
            Action::Unmute(ConversationId::Room(room)),
        ),
    ] {
        assert_eq!(read::<Action>(&json).unwrap(), action, "{json}");
        assert!(!format!("{action:?}").contains("horse"));
    }
}

#[test]
fn ids_and_links_are_strings_in_json_and_links_are_hidden_from_debug() {
    let room = RoomId::new(u128::MAX);
    let id = serde_json::to_value(ConversationId::Room(room)).unwrap();
    assert_eq!(id, serde_json::json!({ "room": room.to_string() }));
    let mut account = AccountState::default();
    account.links.push(Secret::new("horse"));
    assert_eq!(serde_json::to_value(&account).unwrap()["links"], serde_json::json!(["horse"]));
    assert!(!format!("{account:?}").contains("horse"));
}

#[test]
fn optional_field_may_be_null_or_missing() {
    let viewport = |last| Viewport::new(9, last);
    assert_eq!(read::<Viewport>(r#"{"count":9,"last":7}"#).unwrap(), viewport(Some(EntryId(7))));
    assert_eq!(read::<Viewport>(r#"{"count":9,"last":null}"#).unwrap(), viewport(None));
    assert_eq!(read::<Viewport>(r#"{"count":9}"#).unwrap(), viewport(None));
}

#[test]
fn invalid_action_is_rejected() {
    let others =
        ["", "submit", "\"submit", "\"resubmit\"", "\"submit\"\"submit\"", "\"set_draft\""];
    let more = [
        r#"{"set_draft":}"#,
        r#"{"set_draft":7}"#,
        r#"{"mark_read":-1}"#,
        r#"{"mark_read":1.5}"#,
        "[]",
    ];
    for json in others.into_iter().chain(more) {
        assert!(read::<Action>(json).is_err(), "{json}");
    }
}
