//! The spans and the plain form of a text grow linearly with it, whatever markup it repeats.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::{Markup, Tables};
use crate::types::summary;
use crate::types::text::MentionMatcher;

const PIECES: &[&str] = &[
    "> ",
    "- ",
    "1. ",
    "*",
    "**",
    "_",
    "~~",
    "[",
    "](https://a.example)",
    "`",
    "```",
    "|",
    "-|-",
    "\n",
    " ",
    "a",
];

/// The size of everything that is derived from a table of 32 columns, followed by this text.
fn output_bytes(rest: &str) -> usize {
    let text = format!("{}\n{}\n{rest}", "a|".repeat(32), "-|".repeat(32));
    let names = MentionMatcher::default();
    let trees = Markup::parse(&text, Tables::Flattened)
        .map(|markup| (markup.spans(&names), markup.rich_spans(&names)));
    format!("{trees:?}").len() + summary::plain(&text).len()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 100,
        rng_seed: RngSeed::Fixed(105),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn output_grows_linearly(
        opening in prop::collection::vec(prop::sample::select(PIECES), 1..6),
        closing in prop::collection::vec(prop::sample::select(PIECES), 0..4),
    ) {
        let nested = |count: usize| opening.concat().repeat(count) + &closing.concat().repeat(count);
        let short = output_bytes(&nested(60));
        let long = output_bytes(&nested(240));
        // Quadratic growth would give a factor of 16.
        prop_assert!(long <= 6 * short, "{} bytes became {}", short, long);
    }
}
