use proptest::prelude::*;
use serde_json::json;

use super::*;

fn converted(text: &str) -> String {
    payload_text(&json!({ "text": text }))
}

#[test]
fn mrkdwn_becomes_markdown() {
    for (mrkdwn, markdown) in [
        ("*bold* _italic_ ~gone~", "**bold** _italic_ ~~gone~~"),
        ("*a ~b~ <https://a.test|c>*", "**a ~~b~~ [c](https://a.test)**"),
        ("<https://a.test/?x=1&amp;y=(2)|a &lt; b>", "[a < b](https://a.test/?x=1&y=%282%29)"),
        ("<https://a.test> <mailto:a@b.test|a@b.test>", "https://a.test a@b.test"),
        ("<https://a.test|x](https://b.test)>", "[x)(https://b.test)](https://a.test)"),
        ("<!here> <@U1|ann> <#C1|deck> <#C2|>", "@here @ann #deck #private-channel"),
        ("<!date^1^{date} at {time}|Jan 1> <!subteam^S1|@crew>", "Jan 1 @crew"),
        ("<!group> <!channel|@channel>", "@channel @channel"),
        ("&gt; quoted &amp;lt;", "> quoted &lt;"),
        ("&gt;&gt;&gt; one\ntwo", "> one\n> two"),
        (":tada::+1::skin-tone-6: :thinking_face: :flag-jp:", "🎉👍🏿 🤔 🇯🇵"),
        ("ok:tada::tada: 済:100:です nice:100: :ours::bow:", "ok🎉🎉 済💯です nice💯 :ours:🙇"),
        (":handshake::skin-tone-2-6: :woman-bowing::skin-tone-3:", "🫱🏻‍🫲🏿 🙇🏼‍♀️"),
        (":satellite: <!date^86400^{date}>", "🛰️ 1970-01-02 00:00 UTC"),
        ("`*a* &lt; <http://b.test|b.test> :tada:`", "`*a* < b.test :tada:`"),
        ("run ```a\nb``` now", "run \n```\na\nb\n```\n now"),
    ] {
        assert_eq!(converted(mrkdwn), markdown);
    }
}

#[test]
fn other_text_stays_as_typed() {
    for text in [
        "**bold** and [a link](https://a.test/~x/*/:tada:)",
        "2*3*4, a * b * c, ~/bin or ~/lib, /*/*/",
        "a < b > c, <b>html</b>, Vec<T>, <>, <!-- -->",
        "12:100:30 a:b:c :no_such_emoji: AT&T",
        "*one\ntwo* `open",
        "no route to 2001:db8::a:1",
        "2001:db8:a::1 fe80:100::b:1 std::thread::spawn main.rs:100: root:x:0 arn:aws:cloud::7",
    ] {
        assert_eq!(converted(text), text);
    }
}

#[test]
fn attachments_are_flattened() {
    let payload = json!({"text": null, "attachments": [
        {"title": "[FIRING:1] Disk", "title_link": "http://a.test/#/alerts", "text": "90 % *full*",
         "fallback": "unused", "fields": [{"title": "Count", "value": 3, "short": 1}], "footer": "ops",
         "actions": [{"type": "button", "text": "Runbook", "url": "https://b.test"}]},
        {"fallback": "only a fallback"},
        {"from_url": "https://c.test", "title": "a preview"},
        {"is_share": true, "from_url": "https://c.test", "author_name": "ann", "text": "shared"},
        7,
    ]});
    let lines = [
        "**[[FIRING:1] Disk](http://a.test/#/alerts)**",
        "90 % **full**",
        "**Count:** 3",
        "[Runbook](https://b.test)",
        "ops",
        "only a fallback",
        "**a preview**\nhttps://c.test",
        "> ann\n> shared",
    ];
    assert_eq!(payload_text(&payload), lines.join("\n"));
}

#[test]
fn blocks_replace_the_fallback_text() {
    let plain = |text| json!({"type": "plain_text", "text": text});
    let blocks = json!([
        {"type": "header", "text": plain("Down")},
        {"type": "divider"},
        {"type": "section", "fields": [{"type": "mrkdwn", "text": "*Why*\ntimeout"}]},
        {"type": "actions", "elements": [
            {"type": "button", "text": plain("Open"), "url": "https://a.test"},
            {"type": "button", "text": plain("Acknowledge")},
        ]},
    ]);
    let flattened = "**Down**\n**Why**\ntimeout\n[Open](https://a.test)";
    assert_eq!(payload_text(&json!({"text": "fallback", "blocks": blocks})), flattened);
    assert_eq!(payload_text(&json!({"attachments": [{"blocks": blocks}]})), flattened);
    assert_eq!(payload_text(&json!({"text": "used", "blocks": [{"type": "divider"}]})), "used");
}

#[test]
fn rich_text_is_used_unless_the_text_repeats_it() {
    let item = json!({"elements": [{"type": "text", "text": "a ", "style": {"bold": true}}, {"type": "emoji", "name": "tada"}]});
    let blocks = json!([{"type": "rich_text", "elements": [{"type": "rich_text_list", "style": "ordered", "elements": [item]}]}]);
    assert_eq!(payload_text(&json!({"blocks": blocks})), "1. **a** 🎉");
    assert_eq!(payload_text(&json!({"text": "1) a:tada:b", "blocks": blocks})), "1) a🎉b");
    assert_eq!(payload_text(&json!({"text": "New report", "blocks": blocks})), "1. **a** 🎉");
}

#[test]
fn tables_colours_links_and_plain_text_are_kept() {
    let cell = |text| json!({"type": "raw_text", "text": text});
    let rows = [["suite", "failed"].map(cell), ["login", "3"].map(cell)];
    let typed = "rm *old* a_b in _tmp_ :tada:";
    let shown = "rm `*old*` a_b in `_tmp_` 🎉";
    let alert = json!({"title": "Down (https://a.test)", "title_link": "https://b.test/7"});
    for (payload, expected) in [
        (json!({"blocks": [{"type": "table", "rows": rows}]}), "suite | failed\nlogin | 3"),
        (json!({"attachments": [{"color": "danger", "text": "Build 7"}]}), "❌ Build 7"),
        (json!({"attachments": [{"color": "#36a64f", "text": "Build 8"}]}), "✅ Build 8"),
        (json!({"attachments": [{"color": "#345", "text": "Pushed"}]}), "Pushed"),
        (json!({"attachments": [alert]}), "**Down (https://a.test)** https://b.test/7"),
        (json!({"text": typed, "mrkdwn": false}), shown),
        (json!({"blocks": [{"text": {"type": "plain_text", "text": typed}}]}), shown),
    ] {
        assert_eq!(payload_text(&payload), expected);
    }
}

#[test]
fn every_name_in_the_table_is_a_valid_reaction() {
    let rows = include_str!("emoji-names.txt").lines().filter(|line| !line.starts_with("//"));
    for name in rows.flat_map(|row| row.split(' ').skip(1)) {
        let emoji = converted(&format!(":{name}:"));
        assert_eq!(chatty_protocol::types::annotation::check_emoji(&emoji), Ok(()), "{name}");
    }
}

#[test]
fn every_block_is_shown_or_noted() {
    let rich = |span| json!({"type": "rich_text", "elements": [{"type": "rich_text_section", "elements": [span]}]});
    let done = json!({"text": "done"});
    let number = json!({"type": "raw_number", "value": 3});
    for (block, shown, note) in [
        (
            json!({"type": "table", "rows": [["a|b", "c\nd"], [null, number], ["e"]]}),
            "a\\|b | c d\n | 3\ne |",
            "",
        ),
        (
            json!({"type": "checkboxes", "options": [done, {"text": "open"}], "initial_options": [done]}),
            "☑ done\n☐ open",
            "",
        ),
        (
            json!({"type": "call", "call": {"v1": {"join_url": "https://a.test"}}}),
            "📞 https://a.test",
            "",
        ),
        (
            json!({"type": "input", "label": "Day", "element": {"type": "datepicker"}}),
            "Day",
            "input field",
        ),
        (json!({"type": "card", "title": "One", "body": "Two"}), "One\nTwo", "unknown type"),
        (json!({"type": "hologram"}), "fallback", "without text"),
        (rich(json!({"type": "emoji", "name": "newest", "unicode": "1f604"})), "😄", ""),
        (rich(json!({"type": "emoji", "name": "ours"})), ":ours:", "lacks its image"),
        (rich(json!({"type": "color", "value": "#102030"})), "#102030", ""),
        (rich(json!({"type": "usergroup", "usergroup_id": "S1"})), "@group", "user group"),
        (rich(json!({"type": "canvas", "file_id": "F1"})), "fallback", "without text"),
    ] {
        let names = mrkdwn::Names::default();
        let mut converter = mrkdwn::Converter::new(&names);
        assert_eq!(converter.message(&json!({"text": "fallback", "blocks": [block]})), shown);
        let notes: String = converter.notes.into_iter().collect();
        assert!(notes.contains(note) && notes.is_empty() == note.is_empty(), "{block}: {notes}");
    }
}

#[test]
fn rich_text_names_a_known_user_group() {
    let mut names = mrkdwn::Names::default();
    names.users.insert("S1".into(), "crew".into());
    let group = json!({"type": "usergroup", "usergroup_id": "S1"});
    let section = json!({"type": "rich_text_section", "elements": [group]});
    let message = json!({"blocks": [{"type": "rich_text", "elements": [section]}]});
    assert_eq!(mrkdwn::Converter::new(&names).message(&message), "@crew");
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn conversion_keeps_every_word(text in "([*~_`<>|&:\n 東]|```|::skin-tone-|&lt;|http://|語){0,30}") {
        prop_assert_eq!(converted(&text).matches('語').count(), text.matches('語').count());
    }
}
