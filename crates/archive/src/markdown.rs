//! Rewrites other programs' Markdown for chatty, which formats only part of Markdown and shows the
//! rest as it was typed. It is used for Mattermost's posts and for Slack's `markdown` blocks.
//!
//! For example, the heading `## Rota` becomes `**Rota**`. The parser only locates such constructs.
//! They are then edited in the original text, so everything else stays exactly as it was.

use std::ops::Range;

use pulldown_cmark::{Event, LinkType, Options, Parser, Tag};

/// Replaces a range of bytes in the original text.
struct Edit {
    range: Range<usize>,
    replacement: &'static str,
}

impl Edit {
    const fn replace(range: Range<usize>, replacement: &'static str) -> Self {
        Self { range, replacement }
    }

    const fn remove(range: Range<usize>) -> Self {
        Self::replace(range, "")
    }
}

/// The byte ranges of a text's code spans and code blocks, in order.
pub(crate) fn code_ranges(text: &str) -> impl Iterator<Item = Range<usize>> {
    Parser::new(text).into_offset_iter().filter_map(|(event, range)| {
        matches!(event, Event::Code(_) | Event::Start(Tag::CodeBlock(_))).then_some(range)
    })
}

/// Makes headings bold, draws checkboxes, removes horizontal rules, turns `__bold__` into
/// `**bold**`, and turns images into links.
pub(crate) fn simplify(text: &str) -> String {
    let mut edits = Vec::new();
    for (event, range) in Parser::new_ext(text, Options::ENABLE_TASKLISTS).into_offset_iter() {
        // The whole construct as it was typed, without the whitespace after it.
        let typed = text[range.clone()].trim_end();
        let start = range.start;
        let end = start + typed.len();

        match event {
            Event::TaskListMarker(is_ticked) => {
                let bracket_start = end - typed.trim_start().len();
                let checkbox = if is_ticked { "☑" } else { "☐" };
                edits.push(Edit::replace(bracket_start..end, checkbox));
            }
            Event::Rule => edits.push(Edit::remove(range)),
            Event::Start(Tag::Strong) if typed.starts_with("__") => {
                edits.push(Edit::replace(start..start + "__".len(), "**"));
                edits.push(Edit::replace(end - "__".len()..end, "**"));
            }
            Event::Start(Tag::Image { link_type: LinkType::Inline, .. }) => {
                edits.push(Edit::remove(start..start + "!".len()));
            }
            Event::Start(Tag::Heading { .. }) => push_heading_edits(typed, start, &mut edits),
            _ => {}
        }
    }

    push_sized_image_edits(text, &mut edits);
    apply_edits(text, edits)
}

/// Adds the edits that make a heading bold. The `heading` is at byte `start` of the text.
fn push_heading_edits(heading: &str, start: usize, edits: &mut Vec<Edit>) {
    // A heading either starts with `#`, or is underlined with `===` or `---`. An underlined heading
    // with several lines of words stays as it is.
    let has_one_line_of_words = heading.starts_with('#') || heading.lines().count() == 2;
    if !has_one_line_of_words {
        return;
    }

    let first_line = heading.lines().next().unwrap_or_default();
    let words = first_line.trim_start_matches('#').trim_start();
    let words_start = start + first_line.len() - words.len();
    let words_end = words_start + words.trim_end_matches([' ', '#']).len();

    // The marks replace everything around the words. Words that have bold marks get no more.
    let mark = if words.is_empty() || words.contains("**") { "" } else { "**" };
    edits.push(Edit::replace(start..words_start, mark));
    edits.push(Edit::replace(words_end..start + heading.len(), mark));
}

/// Adds the edits that turn each `![label](url =200x100)` into `[label](url)`. The size is an
/// extension of Mattermost's, so the parser doesn't recognize such an image.
fn push_sized_image_edits(text: &str, edits: &mut Vec<Edit>) {
    let mut code = code_ranges(text).peekable();
    for (start, _) in text.match_indices("![") {
        // Drop the code ranges that end before this image.
        while code.next_if(|range| range.end <= start).is_some() {}
        let is_in_code = code.peek().is_some_and(|range| range.contains(&start));

        // The search ends at the next image, so that no part of the text is searched twice.
        let next_image = text[start + 1..].find("![").map_or(text.len(), |at| start + 1 + at);
        let candidate = &text[start..next_image];
        if !is_in_code
            && let Some((label_and_url, rest)) = candidate.split_once(" =")
            && let Some((size, _)) = rest.split_once(')')
            && let Some((_, url)) = label_and_url.split_once("](")
            && !url.contains([' ', '\n', ')'])
            && size.bytes().all(|byte| byte.is_ascii_digit() || byte == b'x')
        {
            let url_end = start + label_and_url.len();
            edits.push(Edit::remove(start..start + "!".len()));
            edits.push(Edit::remove(url_end..url_end + " =".len() + size.len()));
        }
    }
}

/// Applies edits from the start of the text to its end. An edit that overlaps an earlier one is
/// ignored.
fn apply_edits(text: &str, mut edits: Vec<Edit>) -> String {
    edits.sort_by_key(|edit| (edit.range.start, edit.range.end));

    let mut edited = String::with_capacity(text.len());
    let mut copied_up_to = 0;
    for Edit { range, replacement } in edits {
        // After an overlap, this range ends before it starts, so `get` returns `None`.
        if let Some(unchanged) = text.get(copied_up_to..range.start) {
            edited.extend([unchanged, replacement]);
            copied_up_to = range.end;
        }
    }
    edited + &text[copied_up_to..]
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn what_chatty_would_show_as_typed_is_translated() {
        for (typed, expected) in [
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
            assert_eq!(simplify(typed), expected);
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
