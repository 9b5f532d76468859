//! A manifest that is too deep or too large is refused. Each input is just large enough for that,
//! so a parser without budgets accepts it instead of exhausting the machine.

use super::{parse, read};

const HEADER: &str = "display_information: {name: a}\n";

#[track_caller]
fn assert_refused(text: &str, reason: &str) {
    let error = parse(text).expect_err("the manifest exceeds a budget");
    assert!(error.contains(reason), "{error}");
}

/// A manifest in which each of `levels` lists repeats the one before it `copies` times.
fn with_aliases(first: &str, levels: usize, copies: usize) -> String {
    let lists = (1..=levels).map(|level| {
        let items = vec![format!("*a{}", level - 1); copies].join(",");
        format!("a{level}: &a{level} [{items}]\n")
    });
    format!("{HEADER}a0: &a0 {first}\n") + &lists.collect::<Vec<_>>().concat()
}

fn json_with(value: &str) -> String {
    format!(r#"{{"display_information":{{}},"a":{value}}}"#)
}

#[test]
fn aliases_count_as_what_they_repeat() {
    assert_refused(&with_aliases("x", 5, 10), "values");
    assert_refused(&with_aliases(&"x".repeat(10_000), 1, 1000), "text");
    assert_refused(&with_aliases("x", 100, 1), "nested");
    assert!(parse(&with_aliases("x", 2, 10)).is_ok());
}

#[test]
fn deep_nesting_is_refused_in_yaml_and_json() {
    // The last depth is only reached if the others are refused, so it can't overflow the stack.
    for depth in [100, 200, 100_000] {
        let lists = "[".repeat(depth) + &"]".repeat(depth);
        assert_refused(&json_with(&lists), "nested");
        assert_refused(&format!("{HEADER}a: {lists}"), "nested");
        assert_refused(&format!("{HEADER}a:\n  {}x", "- ".repeat(depth)), "nested");
    }
}

#[test]
fn many_values_and_large_files_are_refused() {
    let list = format!("[{}0]", "0,".repeat(60_000));
    assert_refused(&json_with(&list), "values");
    assert_refused(&format!("{HEADER}a: {list}"), "values");

    let file = std::env::temp_dir().join(format!("chatty-manifest-{}", std::process::id()));
    std::fs::write(&file, HEADER.to_owned() + &"#".repeat(2 << 20)).unwrap();
    let result = read(&file);
    std::fs::remove_file(&file).unwrap();
    assert!(result.unwrap_err().contains("larger than"));
}

#[test]
fn manifest_with_fifty_long_commands_is_accepted() {
    let description = "x".repeat(2000);
    let commands: Vec<_> =
        (0..50).map(|nth| format!("{{command: /c{nth}, description: {description}}}")).collect();
    let text = format!("{HEADER}features: {{slash_commands: [{}]}}", commands.join(","));
    assert_eq!(parse(&text).unwrap().commands.len(), 50);
}
