//! Tests what happens at each budget, and that Slack's largest payloads stay below them.

use serde_json::{Value, json};

use super::budget::{DEPTH_MAX, NODES_MAX, OUTPUT_BYTES_MAX};
use super::{Directory, Surface, draw, payload_text};

fn nested(text: &str, depth: usize) -> Value {
    (0..depth).fold(json!({ "text": text }), |inner, _| json!({ "type": "card", "body": inner }))
}

#[test]
fn excess_names_its_limit_and_an_import_keeps_the_words() {
    let wide = json!({ "type": "table", "title": "word", "rows": vec![0; NODES_MAX] });
    let long = format!("word{}", "x".repeat(OUTPUT_BYTES_MAX / 30));
    for (block, limit) in [
        (nested("word", DEPTH_MAX), DEPTH_MAX),
        (wide, NODES_MAX),
        (nested(&long, 32), OUTPUT_BYTES_MAX),
    ] {
        let payload = json!({ "text": "*Report*", "blocks": [block] });
        let error = draw(&payload, Surface::Message, &Directory::default()).unwrap_err();
        assert!(error.to_string().contains(&format!("more than {limit} ")), "{error}");
        assert!(payload_text(&payload).starts_with("**Report**\nword"), "{limit}");
    }
}

#[test]
fn slacks_largest_blocks_are_within_the_budgets() {
    let span = json!({ "type": "text", "text": "cell", "style": { "bold": true } });
    let paragraph = json!({ "type": "rich_text_section", "elements": [span] });
    let cell = json!({ "type": "rich_text", "elements": [paragraph] });
    let text = json!({ "type": "mrkdwn", "text": "x".repeat(3000) });
    let mut blocks = vec![json!({ "type": "section", "text": text }); 49];
    blocks.push(json!({ "type": "table", "rows": vec![vec![cell; 20]; 100] }));

    // Data of the sender's own is not converted, and so doesn't count.
    let payload = json!({ "blocks": blocks, "own": nested("", DEPTH_MAX) });
    let parts = draw(&payload, Surface::Message, &Directory::default()).unwrap();
    assert_eq!(parts[0].blocks.len(), 50);
}
