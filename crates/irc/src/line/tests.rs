use proptest::prelude::*;

use super::*;

fn read(chunks: &[&[u8]]) -> Vec<Result<Line, BadLine>> {
    let mut reader = LineReader::default();
    let mut lines = Vec::new();
    for chunk in chunks {
        reader.push(chunk);
        lines.extend(std::iter::from_fn(|| reader.next_line()));
    }
    lines
}

fn line(command: &str, params: &[&str]) -> Line {
    let params = params.iter().map(ToString::to_string).collect();
    Line { tags: Vec::new(), command: command.into(), params }
}

#[test]
fn parses_tags_source_and_parameters() {
    let tags = vec![("+a".into(), "x; y\\q".into()), ("b".into(), String::new())];
    assert_eq!(
        read(&[b"@+a=x\\:\\sy\\\\\\q\\;b :me  privmsg  #a : :b \r\n\r\nPING\nAWAY :\r"]),
        [
            Ok(Line { tags, ..line("PRIVMSG", &["#a", " :b "]) }),
            Ok(line("PING", &[])),
            Ok(line("AWAY", &[""]))
        ]
    );
}

#[test]
fn bad_line_is_reported_once_and_never_split() {
    let long = vec![b'x'; 5000];
    let bad =
        |problem, label: Option<&str>| Err(BadLine { problem, label: label.map(String::from) });
    assert_eq!(
        read(&[&long, &long, b" QUIT\r\n@label=1 A \xff\r\nA \0\r\nPI", b"NG\r\n"]),
        [
            bad(Problem::TooLong, None),
            bad(Problem::NotText, Some("1")),
            bad(Problem::NotText, None),
            Ok(line("PING", &[]))
        ]
    );
}

#[test]
fn tags_and_text_may_be_as_long_as_their_limits() {
    let fits = |tags: usize, text: usize| {
        Line::parse(format!("@{} {}", "t".repeat(tags - 2), "X".repeat(text)).as_bytes()).is_ok()
    };
    assert_eq!([fits(4096, 510), fits(4097, 510), fits(4096, 511)], [true, false, false]);
}

#[test]
fn long_text_is_cut_between_characters() {
    let mut out = Vec::new();
    Message::new("", "PONG").text("x".to_owned() + &"ä".repeat(300)).render(&mut out);
    assert_eq!(String::from_utf8(out).unwrap(), format!("PONG :x{}\r\n", "ä".repeat(251)));
}

proptest! {
    #[test]
    fn any_parts_render_as_one_line(parts in prop::array::uniform4("[a: ;=@\\\\\r\n\0ä]{0,8}")) {
        let [source, value, param, text] = &parts;
        let mut out = Vec::new();
        Message::new(source, "TOPIC").tag("k", value).param(param).text(text).render(&mut out);
        let [Ok(line)] = &read(&[&out])[..] else { panic!("{out:?}") };
        prop_assert_eq!((line.command.as_str(), line.params.len()), ("TOPIC", 2));
        prop_assert_eq!(line.tag("k"), Some(&*value.replace('\0', "")));
        prop_assert_eq!(line.param(1), text.replace(['\r', '\n', '\0'], " "));
    }
}
