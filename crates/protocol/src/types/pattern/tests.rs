use proptest::prelude::*;

use super::*;

/// The parts of a text that a query matches.
fn found<'a>(query: &str, text: &'a str) -> Option<Vec<&'a str>> {
    let pattern = Pattern::parse(query);
    let ranges = pattern.find(text);
    assert_eq!(pattern.is_match(text), ranges.is_some());
    Some(ranges?.into_iter().map(|range| &text[range]).collect())
}

#[test]
fn case_width_and_accents_are_ignored() {
    for (query, text) in [
        ("cafe", "Café"),
        ("CAFÉ", "cafe"),
        ("café", "Cafe\u{301}"),
        ("strasse", "Straße"),
        ("lodz", "Łódź"),
        ("istanbul", "İstanbul"),
        ("viet", "Việt"),
        ("abc12", "ＡＢＣ１２"),
        ("fish", "ﬁsh"),
        ("οδος", "ΟΔΌΣ"),
        ("москва", "МОСКВА"),
        ("ガイド", "ｶﾞｲﾄﾞ"),
        ("が", "か\u{3099}"),
        ("한", "\u{1112}\u{1161}\u{11ab}"),
        ("hyphen", "hy\u{ad}phen"),
        ("👍", "👍🏽"),
    ] {
        assert_eq!(found(query, &format!("« {text} »")), Some(vec![text]), "{query}");
    }
}

#[test]
fn marks_that_make_another_letter_are_kept() {
    for (one, other) in [("かき", "がき"), ("ハン", "パン"), ("कम", "काम"), ("мои", "мой")]
    {
        assert_eq!((found(one, other), found(other, one)), (None, None), "{one}");
    }
    assert_eq!(found("किता", "यह किताब है"), Some(vec!["किताब"]));
}

#[test]
fn words_match_by_prefix_in_any_order() {
    let text = "Deploy the release, then redeploy.";
    assert_eq!(found("rel dep", text), Some(vec!["Deploy", "release"]));
    assert_eq!(found("ploy", text), None);
    assert_eq!(found("deploy friday", text), None);
    assert_eq!(found("서울", "서울에서 만나요"), Some(vec!["서울에서"]));
}

#[test]
fn phrases_match_whole_words_in_order() {
    let text = "The **quick** brown fox";
    for query in ["\"quick brown\"", "“quick brown”", "\"quick brown"] {
        assert_eq!(found(query, text), Some(vec!["quick** brown"]), "{query}");
    }
    for query in ["\"brown quick\"", "\"quick bro\"", "\"quick fox\"", "\"qui\""] {
        assert_eq!(found(query, text), None, "{query}");
    }
}

#[test]
fn word_with_punctuation_matches_its_parts_in_a_row() {
    let text = "see https://example.org/snake_case";
    assert_eq!(found("example.o", text), Some(vec!["example.org"]));
    assert_eq!(found("case", text), Some(vec!["case"]));
    assert_eq!(found("org.example", text), None);
}

#[test]
fn unspaced_scripts_match_by_substring() {
    let text = "明日は東京でiPhoneを買います。京、都";
    assert_eq!(found("東京", text), Some(vec!["東京"]));
    assert_eq!(found("京", text), Some(vec!["京", "京"]));
    assert_eq!(found("iphoneを", text), Some(vec!["iPhoneを"]));
    assert_eq!([found("京東", text), found("京都", text)], [None, None]);
    assert_eq!(found("ข้าว", "ฉันกินข้าวแล้ว"), Some(vec!["ข้าว"]));
}

#[test]
fn overlapping_matches_are_merged_and_their_number_is_bounded() {
    assert_eq!(found("\"a b\" \"b c\" b", "a b c d"), Some(vec!["a b c"]));
    assert_eq!(found("a b", &"a b ".repeat(500)).unwrap().len(), MATCHES_MAX);
}

#[test]
fn query_without_words_has_no_phrases() {
    for query in ["", "  ", "\"\"", "?! -", "\u{301}"] {
        assert_eq!(Pattern::parse(query).phrases(), [], "{query:?}");
    }
}

const TEXT: &str = "([a-cÉßıΣ東京かｶﾞकाข้한👍㍿½ .\"\u{301}\u{3099}\u{200d}]|\\PC){0,24}";

proptest! {
    #[test]
    fn ranges_are_ordered_slices_of_the_text(query in "[a-c東京か\" ]{0,4}", text in TEXT) {
        let ranges = Pattern::parse(&query).find(&text).unwrap_or_default();
        prop_assert!(ranges.iter().all(|it| text.get(it.clone()).is_some_and(|it| !it.is_empty())));
        prop_assert!(ranges.windows(2).all(|pair| pair[0].end < pair[1].start));
    }

    #[test]
    fn text_finds_itself(text in TEXT) {
        let text = text.replace(QUOTES, " ");
        let quoted = format!("\"{text}\"");
        prop_assert!(Pattern::parse(&text).is_match(&text));
        prop_assert!(Pattern::parse(&quoted).is_match(&text));
    }
}

#[test]
fn signs_after_a_word_must_match() {
    let text = "cats like C, c++17 and C#";
    assert_eq!(found("C++", text), Some(vec!["c++"]));
    assert_eq!(found("c#", text), Some(vec!["C#"]));
    assert_eq!(found("C++", "cats like C"), None);
}
