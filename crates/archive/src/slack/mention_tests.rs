//! Tests that a mention by ID reaches exactly whom it names.

use chatty_protocol::types::strings::invisible::is_invisible;
use chatty_protocol::types::text::{MentionMatcher, Span, spans};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

use super::{Directory, markdown_with, message_text, payload_text_with, to_mrkdwn};

fn directory() -> Directory {
    let names = [("U1", "bob"), ("S1", "ops"), ("C1", "general")];
    let names = names.into_iter().map(|(id, name)| (id.to_owned(), name.to_owned())).collect();
    Directory { names, ..Directory::default() }
}

fn text_of(payload: &Value) -> String {
    message_text(payload, &directory()).unwrap()
}

#[test]
fn a_mention_is_separated_only_from_what_would_change_it() {
    // Each `|` stands for a word joiner.
    for (text, expected) in [
        ("<@U1>-please", "@bob|-please"),
        ("cc<@U1>s", "cc|@bob|s"),
        ("<@U1>.smith", "@bob|.smith"),
        ("<@U1><!here>", "@bob|@here"),
        ("https://a.test/<!here>", "https://a.test/|@here"),
        ("cc:<@U1>, (<!here>) *<@U1>*!", "cc:@bob, (@here) **@bob**!"),
        ("`a<@U1>b`", "`a@bobb`"),
    ] {
        assert_eq!(text_of(&json!({ "text": text })), expected.replace('|', "\u{2060}"));
    }
}

#[test]
fn an_app_reads_a_separated_mention_as_it_wrote_it() {
    let written = "cc<@U1>s a<!here>b";
    let stored = text_of(&json!({ "text": written }));
    assert_eq!(to_mrkdwn(&stored, &|name| (name == "bob").then(|| "U1".into())), written);
}

#[test]
fn a_link_ends_before_a_mention_that_touches_it() {
    for has_markup in [true, false] {
        let stored = text_of(&json!({ "text": "https://x.org/<@U1>", "mrkdwn": has_markup }));
        let read = to_mrkdwn(&stored, &|name| (name == "bob").then(|| "U1".into()));
        assert_eq!(read, "<https://x.org/><@U1>");
    }

    let profile = to_mrkdwn("https://x.org/@bob", &|_| Some("U1".into()));
    assert_eq!(profile, "<https://x.org/@bob>");
}

#[test]
fn mentions_are_resolved_in_a_text_without_markup() {
    for (text, expected) in [
        ("<@U1> <#C1> <!subteam^S1> <!here>", "@bob #general @ops @here"),
        ("*a* <https://a.test|b> &lt;@U1&gt; <@U1>", "`*a*` <https://a.test|b> <@U1> @bob"),
        ("*<@U1>*", "`*`@bob`*`"),
        ("cc<@U1>s", "cc\u{2060}@bob\u{2060}s"),
    ] {
        assert_eq!(text_of(&json!({ "text": text, "mrkdwn": false })), expected);
    }

    let blocks = json!([{ "type": "section", "text": { "type": "mrkdwn", "text": "Down" } }]);
    let payload = json!({ "text": "<@U1>", "mrkdwn": false, "blocks": blocks });
    assert_eq!(text_of(&payload), "@bob\nDown");
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(105),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn no_neighbours_hide_or_extend_a_mention(
        before in "[-_~@.,'(/ a7é王\u{301}]{0,3}",
        after in "[-_~@.,')/ a7é王\u{301}]{0,3}",
    ) {
        let names = directory().names;
        let matcher = MentionMatcher::new("", [], ["bob", "ops", "here"]);
        for (reference, span, mention) in [
            ("<@U1>", json!({ "type": "user", "user_id": "U1" }), "@bob"),
            ("<!subteam^S1>", json!({ "type": "usergroup", "usergroup_id": "S1" }), "@ops"),
            ("<!here>", json!({ "type": "broadcast", "range": "here" }), "@here"),
        ] {
            let text = format!("{before}{reference}{after}");
            let elements =
                json!([{ "type": "text", "text": before }, span, { "type": "text", "text": after }]);
            let section = json!({ "type": "rich_text_section", "elements": elements });
            let rich = json!({ "blocks": [{ "type": "rich_text", "elements": [section] }] });
            for converted in [
                text_of(&json!({ "text": text })),
                payload_text_with(&json!({ "text": text }), &names),
                markdown_with(&text, &names),
                text_of(&rich),
                payload_text_with(&rich, &names),
            ] {
                // Groups and rooms are mentioned by what the parser takes for a name.
                let parsed = spans(&converted, &matcher);
                let is_found = parsed.iter().any(|span| matches!(span, Span::Name(name) if name == mention));
                prop_assert!(is_found, "{:?}", converted);

                // A user is mentioned by the longest name after an `@` that follows no letter.
                let (left, right) = converted.split_once(mention).unwrap();
                let rest_of_word = right.split(is_invisible).next().unwrap();
                prop_assert!(!left.ends_with(char::is_alphanumeric), "{:?}", converted);
                prop_assert!(!rest_of_word.contains(char::is_alphanumeric), "{:?}", converted);
            }
        }
    }
}
