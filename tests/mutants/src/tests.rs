//! Tests that compare source texts before and after weaving.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use crate::explained::Explained;
use crate::list::{Genre, Mutant};
use crate::test_failures::{nearest, text_of};
use crate::weave::{Constants, replace, weave};

/// Creates a mutant that replaces the first occurrence of `part` in `source` with `replacement`.
fn mutant(id: u32, source: &str, genre: Genre, part: &str, replacement: &str) -> Mutant {
    let start = source.find(part).unwrap();
    Mutant {
        id,
        file: "x.rs".into(),
        name: String::new(),
        genre,
        replacement: replacement.into(),
        range: Range { start, end: start + part.len() },
        returns: String::new(),
        fingerprint: String::new(),
    }
}

fn woven(source: &str, mutants: &[Mutant]) -> String {
    let mutants: Vec<&Mutant> = mutants.iter().collect();
    let woven = weave(source, &mutants, &BTreeSet::new()).unwrap();
    for (place, id) in &woven.ranges {
        let mutant = mutants.iter().find(|mutant| mutant.id == *id).unwrap();
        assert!(woven.text[place.clone()].contains(&mutant.replacement));
    }
    assert_eq!(woven.ranges.len(), mutants.len(), "all are in it");
    woven.text
}

#[test]
fn operator_is_selected_lazily_and_operands_keep_their_mutants() {
    let source = "fn f(a: u8, b: u8) -> bool { a + b > 1 }";
    let mutants = [
        mutant(1, source, Genre::BinaryOperator, "+", "-"),
        mutant(2, source, Genre::BinaryOperator, "> 1", ">= 1"),
    ];
    let text = "fn f(a: u8, b: u8) -> bool { (if crate::woven::on(2) { a + b >= 1 } else { \
                (if crate::woven::on(1) { a - b } else { a + b }) > 1 }) }";
    assert_eq!(woven(source, &mutants), text);
}

#[test]
fn function_mutant_returns_early_and_drops_const() {
    let source = "const fn f() -> u8 { 7 }";
    let one = mutant(1, source, Genre::FnValue, "7", "0");
    let text = " fn f() -> u8 { if crate::woven::on(1) { return 0; } 7 }";
    assert_eq!(woven(source, std::slice::from_ref(&one)), text);
    // A function used in a constant is left unchanged.
    let needed = ["f".to_string()].into();
    assert_eq!(weave(source, &[&one], &needed).map(|woven| woven.text), Ok(source.to_string()));
    assert_eq!(replace(source, &one, &needed).as_deref(), Ok("const fn f() -> u8 { 0 }"));
    assert_eq!(replace(source, &one, &BTreeSet::new()).as_deref(), Ok(" fn f() -> u8 { 0 }"));
}

#[test]
fn function_mutant_can_return_different_iterator_type() {
    let source = "fn f(a: &S) -> impl Iterator<Item = u8> { let b = a.b; b.iter().map(g) }";
    let one = Mutant {
        returns: "-> impl Iterator<Item = u8>".into(),
        ..mutant(1, source, Genre::FnValue, "let b = a.b; b.iter().map(g)", "::std::iter::empty()")
    };
    let text = "fn f(a: &S) -> impl Iterator<Item = u8> { if crate::woven::on(1) { return \
                crate::woven::any(::std::iter::empty()); } crate::woven::any({ let b = a.b; \
                b.iter().map(g) }) }";
    assert_eq!(woven(source, &[one]), text);

    // A function with an early return would have to box that value too.
    let source = "fn f() -> impl Iterator<Item = u8> { if c { return g(); } h() }";
    let other = Mutant {
        returns: "-> impl Iterator<Item = u8>".into(),
        ..mutant(1, source, Genre::FnValue, "if c { return g(); } h()", "::std::iter::empty()")
    };
    let woven = weave(source, &[&other], &BTreeSet::new()).unwrap();
    assert_eq!((woven.text.as_str(), woven.ranges.len()), (source, 0));
}

#[test]
fn constants_depend_on_transitively_called_functions() {
    let mut constants = Constants::default();
    let source = "const A: u8 = f(); const fn f() -> u8 { g() } const fn g() -> u8 { 1 } \
                  const fn h() -> u8 { g() }";
    constants.read(source).unwrap();
    assert_eq!(constants.transitive_closure(), ["f".to_string(), "g".to_string()].into());
}

#[test]
fn match_arms_and_guards_are_instrumented() {
    let source = "fn f(a: u8) { match a { 1 => {} 2 if g() => {} _ => {} } }";
    let mutants = [
        mutant(1, source, Genre::MatchArm, "1 => {}", ""),
        mutant(2, source, Genre::MatchArm, "2 if g() => {}", ""),
        mutant(3, source, Genre::MatchArmGuard, "g()", "true"),
    ];
    let guards: Vec<&Mutant> = mutants.iter().collect();
    let woven = weave(source, &guards, &BTreeSet::new()).unwrap();
    let text = "fn f(a: u8) { match a { 1 if !crate::woven::on(1) => {} \
                2 if !crate::woven::on(2) && ((if crate::woven::on(3) { true } else { g() })) => {} \
                _ => {} } }";
    assert_eq!(woven.text, text);
}

#[test]
fn negations_and_fields_can_be_deleted() {
    let source = "fn f() -> S { S { a: !x, ..b } }";
    let mutants = [mutant(1, source, Genre::StructField, "a: !x,", "")];
    let text = "fn f() -> S { (if crate::woven::on(1) { S {  ..b } } else { S { a: !x, ..b } }) }";
    assert_eq!(woven(source, &mutants), text);
    let mutants = [mutant(1, source, Genre::UnaryOperator, "!", "")];
    let text = "fn f() -> S { S { a: (if crate::woven::on(1) { x } else { !x }), ..b } }";
    assert_eq!(woven(source, &mutants), text);
}

#[test]
fn unsupported_mutants_leave_source_unchanged() {
    let source = "const A: u8 = 1 + 2; fn f() { if let Some(x) = y && z {} }";
    for (genre, part, other) in
        [(Genre::BinaryOperator, "+", "-"), (Genre::BinaryOperator, "&&", "||")]
    {
        let one = mutant(1, source, genre, part, other);
        let woven = weave(source, &[&one], &BTreeSet::new()).unwrap();
        assert_eq!((woven.text.as_str(), woven.ranges.len()), (source, 0));
        let alone = replace(source, &one, &BTreeSet::new()).unwrap();
        assert_eq!(alone, source.replacen(part, other, 1));
    }
}

#[test]
fn surviving_mutants_and_justifications_must_match() {
    let text =
        "# Why.\nx.rs: replace + with - in f — the same\nx.rs: delete ! in g — never asked\n";
    let missed = ["x.rs: delete ! in g", "x.rs: delete ! in h"].map(str::to_string).into();
    let (without, needless) = Explained::parse(text).compare(&missed);
    assert_eq!(without, ["x.rs: delete ! in h"]);
    assert_eq!(needless, ["x.rs: replace + with - in f"]);
}

#[test]
fn related_mutants_and_one_per_function_are_tried_first() {
    let reached = |id, file: &str, function: &str| Mutant {
        file: format!("crates/core/src/{file}"),
        fingerprint: function.into(),
        ..mutant(id, "+", Genre::BinaryOperator, "+", "-")
    };
    let mutants = [
        reached(1, "store/mod.rs", "f"),
        reached(2, "chat/read_markers.rs", "g"),
        reached(3, "chat/read_markers.rs", "g"),
        reached(4, "chat/read_markers.rs", "h"),
        reached(5, "chat/mod.rs", "i"),
    ];
    let tests_of = BTreeMap::from([(1, 1), (2, 9), (3, 9), (4, 2), (5, 1)]);
    let order = nearest("chat::read_markers::tests::one", mutants.iter(), &tests_of);
    assert_eq!(order.iter().map(|mutant| mutant.id).collect::<Vec<u32>>(), [4, 2, 3, 5, 1]);
}

#[test]
fn test_source_is_extracted_by_name_up_to_closing_brace() {
    let sources = ["fn other() {}", "mod tests {\n    fn one() {\n        a();\n    }\n    b\n}\n"];
    let sources = sources.map(str::to_string);
    let text = text_of("x::tests::one", sources.iter());
    assert_eq!(text, "fn one() {\n        a();");
    assert_eq!(text_of("x::tests::two", sources.iter()), "");
}
