//! Translates the Markdown that chatty shows as typed into what it formats.

use std::ops::Range;

use pulldown_cmark::{Event, LinkType, Options, Parser, Tag};

pub(crate) fn code_ranges(text: &str) -> impl Iterator<Item = Range<usize>> {
    Parser::new(text).into_offset_iter().filter_map(|(event, range)| {
        matches!(event, Event::Code(_) | Event::Start(Tag::CodeBlock(_))).then_some(range)
    })
}

/// Makes headings bold, draws checkboxes, drops rules and turns images into links. The rest stays as typed.
pub(crate) fn simplify(text: &str) -> String {
    let mut edits: Vec<(Range<usize>, &str)> = Vec::new();
    for (event, range) in Parser::new_ext(text, Options::ENABLE_TASKLISTS).into_offset_iter() {
        let typed = text[range.clone()].trim_end();
        let start = range.start;
        let end = range.start + typed.len();
        match event {
            Event::TaskListMarker(is_ticked) => {
                edits
                    .push((end - typed.trim_start().len()..end, if is_ticked { "☑" } else { "☐" }));
            }
            Event::Rule => edits.push((range, "")),
            Event::Start(Tag::Strong) if typed.starts_with("__") => {
                edits.extend([(start..start + 2, "**"), (end - 2..end, "**")]);
            }
            Event::Start(Tag::Image { link_type: LinkType::Inline, .. }) => {
                edits.push((start..start + 1, ""))
            }
            Event::Start(Tag::Heading { .. }) => {
                let line = typed.lines().next().unwrap_or_default();
                let words = line.trim_start_matches('#').trim_start();
                let words_start = start + line.len() - words.len();
                let words_end = words_start + words.trim_end_matches([' ', '#']).len();
                let mark = if words.is_empty() || words.contains("**") { "" } else { "**" };

                // An underlined heading ends with its line of dashes.
                let is_plain = typed.starts_with('#') || typed.lines().count() == 2;
                edits.extend(
                    [(start..words_start, mark), (words_end..end, mark)]
                        .into_iter()
                        .filter(|_| is_plain),
                );
            }
            _ => {}
        }
    }

    edits.extend(sized_images(text).into_iter().map(|range| (range, "")));
    edits.sort_by_key(|(range, _)| (range.start, range.end));
    let mut out = String::with_capacity(text.len());
    let mut copied = 0;
    for (range, replacement) in edits {
        if let Some(before) = text.get(copied..range.start) {
            out.extend([before, replacement]);
            copied = range.end;
        }
    }
    out + &text[copied..]
}

/// The `!` and the size of each `![label](url =200x100)`, which only Mattermost knows.
fn sized_images(text: &str) -> Vec<Range<usize>> {
    const IMAGE_BYTES_MAX: usize = 4096;
    let mut code = code_ranges(text).peekable();
    let mut ranges = Vec::new();
    for (at, _) in text.match_indices("![") {
        while code.next_if(|range| range.end <= at).is_some() {}
        let near = &text[at..text.floor_char_boundary(at + IMAGE_BYTES_MAX)];
        if let Some((before, rest)) = near.split_once(" =")
            && let Some((size, _)) = rest.split_once(')')
            && before.split_once("](").is_some_and(|(_, url)| !url.contains([' ', '\n', ')']))
            && size.bytes().all(|byte| byte.is_ascii_digit() || byte == b'x')
            && !code.peek().is_some_and(|range| range.contains(&at))
        {
            ranges.extend([at..at + 1, at + before.len()..at + before.len() + 2 + size.len()]);
        }
    }
    ranges
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn what_chatty_would_show_as_typed_is_translated() {
        for (typed, simple) in [
            (
                "#### Rota\n- [x] Monday\n- [ ] Tuesday\n\n---\nend",
                "**Rota**\n- ☑ Monday\n- ☐ Tuesday\n\nend",
            ),
            ("Rota\n===\n## A **b** ##", "**Rota**\nA **b**"),
            (
                "![Chart](https://a.example/c.png =200x100) ![b](https://a.example)",
                "[Chart](https://a.example/c.png) [b](https://a.example)",
            ),
            ("__bold__ #tag", "**bold** #tag"),
        ] {
            assert_eq!(simplify(typed), simple);
        }
        let code = "```\n# a\n---\n![a](b =1x1)\n```\n`__init__`";
        assert_eq!(simplify(code), code);
    }

    proptest! {
        #[test]
        fn every_letter_stays(text in "([#=\\n ]|- |\\[ \\]|__|!\\[|\\]\\(|\\)|é|---){0,30}") {
            prop_assert_eq!(simplify(&text).matches('é').count(), text.matches('é').count());
        }
    }
}
