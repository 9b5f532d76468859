//! Checks that the work of a conversion grows linearly with its input.
//!
//! Work is measured in bytes that are written or looked up, never in time. The inputs are small, so
//! that a converter that breaks the rule fails quickly.

use std::cell::Cell;

use chatty_protocol::types::to_bytes;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

use super::{Directory, Surface, draw, payload_text, to_mrkdwn};

/// The most bytes of work for each byte of input. Padding a table's short row costs the most.
const WORK_PER_BYTE_MAX: usize = 64;

/// A few pieces of markup, which are mostly left unclosed, repeated many times.
fn repeated_markup() -> impl Strategy<Value = String> {
    let unit = "([-*~_`<>|&:@#!h\n ]|```|\\[|\\]\\(|<@U1|<#C1>|<!date\\^1>|http://|:a:){1,4}";
    (unit, 1..400_usize).prop_map(|(unit, count)| unit.repeat(count))
}

/// A table with one wide row and many short ones.
fn ragged_table() -> impl Strategy<Value = Value> {
    (1..40_usize, 1..300_usize).prop_map(|(width, height)| {
        let mut rows = vec![json!(0); height];
        rows.push(json!(vec![0; width]));
        json!({ "type": "table", "rows": rows })
    })
}

/// A menu whose options all share the long label of their group.
fn grouped_menu() -> impl Strategy<Value = Value> {
    (1..4000_usize, 1..400_usize).prop_map(|(label_bytes, count)| {
        let options = vec![json!({ "text": "a" }); count];
        let group = json!({ "label": "x".repeat(label_bytes), "options": options });
        let menu = json!({ "type": "static_select", "option_groups": [group] });
        json!({ "type": "actions", "elements": [menu] })
    })
}

/// A block that declares a long emoji once, and uses it many times.
fn declared_emoji() -> impl Strategy<Value = Value> {
    (1..400_usize, 1..400_usize).prop_map(|(length, count)| {
        let unicode = vec!["1f604"; length].join("-");
        let emoji = json!({ "type": "emoji", "name": "own", "unicode": unicode });
        let declaration = json!({ "type": "rich_text_section", "elements": [emoji] });
        json!({ "type": "card", "title": declaration, "body": ":own: ".repeat(count) })
    })
}

fn text_block() -> impl Strategy<Value = Value> {
    let kind = prop::sample::select(vec!["mrkdwn", "plain_text", "markdown"]);
    (kind, repeated_markup()).prop_map(|(kind, text)| json!({ "type": kind, "text": text }))
}

/// Any of the blocks above, inside up to 40 others.
fn nested_block() -> impl Strategy<Value = Value> {
    let inner = prop_oneof![ragged_table(), grouped_menu(), declared_emoji(), text_block()];
    let depth = prop_oneof![Just(0_usize), 1..12_usize, 12..40_usize];
    (inner, depth, 0..4_u8).prop_map(|(inner, depth, wrapper)| {
        (0..depth).fold(inner, |block, _| match wrapper {
            0 | 1 => json!({ "type": "table", "rows": [block] }),
            2 => json!({ "type": "header", "text": block }),
            _ => json!({ "type": "context", "elements": [block] }),
        })
    })
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 128,
        max_shrink_iters: 0,
        rng_seed: RngSeed::Fixed(105),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn text_grows_linearly_with_the_blocks(block in nested_block()) {
        let payload = json!({ "blocks": [block] });
        let input = payload.to_string().len();
        let output = payload_text(&payload).len();
        prop_assert!(output <= WORK_PER_BYTE_MAX * input, "{} bytes became {}", input, output);
    }

    #[test]
    fn layout_grows_linearly_with_the_blocks(block in nested_block()) {
        let payload = json!({ "blocks": [block] });
        let input = payload.to_string().len();
        let parts = draw(&payload, Surface::Message, &Directory::default()).unwrap_or_default();
        let output = to_bytes(&parts).len();
        prop_assert!(output <= WORK_PER_BYTE_MAX * input, "{} bytes became {}", input, output);
    }

    #[test]
    fn mrkdwn_and_its_lookups_grow_linearly_with_the_markdown(
        markdown in prop_oneof![repeated_markup(), "(@|@-|@a\\.){60,100}", "@[-.]{600,900}"],
    ) {
        let looked_up = Cell::new(0);
        let mrkdwn = to_mrkdwn(&markdown, &|name| {
            looked_up.set(looked_up.get() + name.len());
            None
        });
        let input = markdown.len();
        let work = mrkdwn.len() + looked_up.get();
        prop_assert!(work <= WORK_PER_BYTE_MAX * input, "{} bytes cost {}", input, work);
    }
}
