//! Splits a message's text into [`Span`]s, which a front end displays in different styles: plain
//! text, links, names and code. Other formatting, such as emphasis, is handled by `markup.rs`.
//!
//! For example, if the reader is ann, the text "ann: see www.example.org" has a [`Span::Me`], a
//! [`Span::Text`] and a [`Span::Link`]. A [`MentionMatcher`] holds the names to look for, and the
//! reader's *highlight words*, which count as mentions of them.
//!
//! The text comes from other users, so it is not trusted. No span contains characters that could
//! affect what is displayed around it: see [`plain`]. Parsing takes linear time for any input.
//!
//! - `mentions.rs` finds the names and highlight words for one reader.
//! - `highlights.rs` uses the same parser to find the highlight words of many users at once.

mod mentions;
mod highlights;

use std::ops::Range;

use super::strings::invisible::{is_invisible, is_layout_control};

#[doc(hidden)]
pub use highlights::HighlightIndex;
pub use mentions::{MENTION_CHARS_MAX, MentionMatcher, PEOPLE_MAX, folded};
use mentions::{Mentioned, word_continues};

/// A span of a text. A front end displays it and never interprets it further.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Span {
    /// Plain text.
    Text(String),
    /// A web address as it was written. It starts with `http://`, `https://` or `www.`. [`url_of`]
    /// gives the URL to open.
    Link(String),
    /// Another user's name as written, including any leading `@`.
    Name(String),
    /// The reader's own name or one of their highlight words, as written, including any leading
    /// `@`.
    Me(String),
    /// Inline code, without its backticks.
    Code(String),
    /// A code block, without its fences. The adjacent line breaks belong to no span.
    Block(String),
}

/// How a link without a scheme starts.
const WWW: &str = "www.";

/// The URL that the text of a [`Span::Link`] leads to.
pub fn url_of(link: &str) -> String {
    if starts_with_ignoring_case(link, WWW) { format!("https://{link}") } else { link.to_owned() }
}

/// Whether the text starts with an ASCII prefix, in any case.
fn starts_with_ignoring_case(text: &str, prefix: &str) -> bool {
    text.get(..prefix.len()).is_some_and(|start| start.eq_ignore_ascii_case(prefix))
}

/// Whether the spans mention the reader.
pub fn mentions_me(spans: &[Span]) -> bool {
    spans.iter().any(|span| matches!(span, Span::Me(_)))
}

/// The plain text of the spans, for tests and simulated users.
#[cfg(any(test, feature = "kit"))]
pub fn plain_of(spans: &[Span]) -> String {
    let mut plain = String::new();
    let mut is_after_block = false;
    for span in spans {
        let is_block = matches!(span, Span::Block(_));
        // A code block is on lines of its own, but the spans lack the line breaks around it.
        if (is_block || is_after_block) && !plain.is_empty() {
            plain.push('\n');
        }

        plain.push_str(match span {
            Span::Text(text) | Span::Link(text) | Span::Name(text) => text,
            Span::Me(text) | Span::Code(text) | Span::Block(text) => text,
        });
        is_after_block = is_block;
    }
    plain
}

/// Sanitizes text so that it cannot control a terminal or reorder surrounding text. Control
/// characters become U+FFFD, tabs become spaces, and bidirectional controls are removed. Joiners
/// within letters and emoji are kept.
pub fn plain(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    let mut chars = text.chars().peekable();
    while let Some(c) = chars.next() {
        match c {
            '\r' if chars.peek() == Some(&'\n') => {}
            '\n' | '\u{2028}' | '\u{2029}' => plain.push('\n'),
            '\t' => plain.push_str("    "),
            c if c.is_control() => plain.push('\u{fffd}'),
            c if is_layout_control(c) => {}
            c => plain.push(c),
        }
    }
    plain
}

/// Parses a text into spans, in linear time for any input.
pub fn spans(text: &str, matcher: &MentionMatcher) -> Vec<Span> {
    let (spans, _steps) = spans_and_steps(text, matcher);
    spans
}

/// Parses a text, and returns its spans and the number of steps that this took. A *step* is one
/// examined character. Tests use the number to check that parsing takes linear time.
fn spans_and_steps(text: &str, matcher: &MentionMatcher) -> (Vec<Span>, usize) {
    let mut parser = SpanParser::of(text, matcher);
    parser.parse();
    let after_last_span = &text[parser.consumed..];
    parser.push_text(after_last_span);
    (parser.spans, parser.steps)
}

/// Finds names and highlight words in a text.
trait Matcher {
    /// Matches a whole name or word at the start of `text`, and returns its length in bytes and who
    /// is mentioned. `None` if no such span starts there. Adds the number of examined characters to
    /// `steps`.
    fn find(&mut self, text: &str, steps: &mut usize) -> Option<(usize, Mentioned)>;
}

/// The fewest backticks in a *fence*, which opens or closes a code block. Fewer mark inline code.
const FENCE_BACKTICKS: usize = 3;
/// The characters that end a line.
const LINE_BREAKS: [char; 3] = ['\n', '\u{2028}', '\u{2029}'];
/// Characters that are not part of a URL when they come last, because they end a sentence or start
/// something else.
const TRAILING_PUNCTUATION: [char; 14] =
    ['.', ',', ';', ':', '!', '?', '\'', '’', '…', '*', '|', '(', '[', '{'];

/// What the parser has found at one position of the text.
enum Scanned {
    /// A span starts there, and the text that it stands for ends at `end`.
    Span { span: Span, end: usize },
    /// The text from there up to `end` is plain.
    PlainText { end: usize },
}

/// Scans a text from left to right, and tries to start a span at each character. All positions are
/// byte offsets.
struct SpanParser<'a, M> {
    text: &'a str,
    matcher: M,
    /// The spans that have been found so far.
    spans: Vec<Span>,
    /// The text up to this position is in `spans`. Plain text after it is only added when the next
    /// span is found.
    consumed: usize,
    /// How many characters have been examined.
    steps: usize,
}

impl<'a, M: Matcher> SpanParser<'a, M> {
    const fn of(text: &'a str, matcher: M) -> Self {
        Self { text, matcher, spans: Vec::new(), consumed: 0, steps: 0 }
    }

    /// Parses the text into `spans`, except for the plain text after the last span.
    fn parse(&mut self) {
        let text = self.text;
        let mut at = 0;
        while let Some(c) = text[at..].chars().next() {
            self.steps += 1;
            let scanned = if c == '`' {
                self.scan_code(at)
            } else {
                let link_or_name = self.scan_link(at).or_else(|| self.scan_name(at));
                link_or_name.unwrap_or(Scanned::PlainText { end: at + c.len_utf8() })
            };

            match scanned {
                Scanned::Span { span, end } => {
                    self.push_span(span, at, end);
                    at = self.consumed;
                }
                Scanned::PlainText { end } => at = end,
            }
        }
    }

    /// Adds the span at `from..to` and the plain text before it, and moves `consumed` past them.
    fn push_span(&mut self, span: Span, from: usize, to: usize) {
        let text = self.text;
        let mut before = &text[self.consumed..from];
        self.consumed = to;

        // The line breaks around a code block belong to no span.
        if matches!(span, Span::Block(_)) {
            before = without_last_break(before);
            let after = without_first_break(&text[to..]);
            self.consumed = text.len() - after.len();
        }

        self.push_text(before);
        self.spans.push(span);
    }

    /// Sanitizes a text and adds it as a [`Span::Text`], unless nothing is left of it.
    fn push_text(&mut self, text: &str) {
        let text = plain(text);
        if !text.is_empty() {
            self.spans.push(Span::Text(text));
        }
    }

    /// Scans the code that starts with the backticks at `at`. Unmatched backticks and a blank block
    /// remain plain text.
    fn scan_code(&mut self, at: usize) -> Scanned {
        let text = self.text;
        let opening_count = count_leading_backticks(&text[at..]);
        let code_start = at + opening_count;
        let after_opening = &text[code_start..];
        let Some(closing) = self.find_closing(after_opening, opening_count) else {
            return Scanned::PlainText { end: code_start };
        };

        let code = &after_opening[..closing.start];
        let end = code_start + closing.end;
        // Fences around a single line mark inline code.
        let span = if opening_count >= FENCE_BACKTICKS && code.contains('\n') {
            let lines = block_content(code);
            if lines.trim().is_empty() {
                return Scanned::PlainText { end };
            }
            Span::Block(plain(lines))
        } else {
            Span::Code(plain(code))
        };
        Scanned::Span { span, end }
    }

    /// Finds the backticks that close `opening_count` opening ones, and returns their range in
    /// `after_opening`. `None` if the code is not closed.
    ///
    /// A failed search reads the rest of the line, or for a fence the rest of the text. Parsing
    /// still takes linear time, because the failure shows that no backticks follow there that could
    /// start the same search again.
    fn find_closing(&mut self, after_opening: &str, opening_count: usize) -> Option<Range<usize>> {
        let is_inline = opening_count < FENCE_BACKTICKS;
        let mut at = 0;
        loop {
            let rest = &after_opening[at..];
            let offset = rest.find(|c: char| c == '`' || (is_inline && LINE_BREAKS.contains(&c)));
            self.steps += offset.unwrap_or(rest.len()) + 1;
            let start = at + offset?;

            let count = count_leading_backticks(&after_opening[start..]);
            if count == 0 {
                // The search stopped at a line break, which inline code can't contain.
                return None;
            }
            // Inline code needs as many backticks as opened it, but any fence closes any other.
            let is_closing =
                if is_inline { count == opening_count } else { count >= FENCE_BACKTICKS };
            if is_closing {
                return Some(start..start + count);
            }

            self.steps += count;
            at = start + count;
        }
    }

    /// Scans the link that starts at `at`. `None` if no link starts there.
    fn scan_link(&mut self, at: usize) -> Option<Scanned> {
        let text = self.text;
        let (before, rest) = text.split_at(at);
        // `www.` is treated like a scheme.
        let scheme = ["https://", "http://", WWW]
            .into_iter()
            .find(|start| starts_with_ignoring_case(rest, start))?;
        let after_scheme = &rest[scheme.len()..];

        let is_inside_word = before.ends_with(|c: char| c.is_ascii_alphanumeric());
        // A bracket starts an IPv6 address.
        let has_host = after_scheme.starts_with(|c: char| c.is_alphanumeric() || c == '[');
        if is_inside_word || !has_host {
            return None;
        }
        if scheme == WWW && !self.check_www_domain(before, after_scheme) {
            return None;
        }

        let length = scheme.len() + self.url_length(after_scheme);
        let link = rest[..length].trim_end_matches(TRAILING_PUNCTUATION);
        let is_only_scheme = link.len() <= scheme.len();
        if is_only_scheme {
            return None;
        }
        Some(Scanned::Span { span: Span::Link(link.to_owned()), end: at + link.len() })
    }

    /// How many bytes of the text after a scheme can belong to its URL, including any trailing
    /// punctuation.
    fn url_length(&mut self, after_scheme: &str) -> usize {
        // The closing brackets that the URL still needs, with the innermost last.
        let mut expected_brackets: Vec<char> = Vec::new();
        let mut length = 0;
        for c in after_scheme.chars() {
            self.steps += 1;
            if ends_link(c) {
                break;
            }

            match c {
                '(' => expected_brackets.push(')'),
                '[' => expected_brackets.push(']'),
                '{' => expected_brackets.push('}'),
                ')' | ']' | '}' => {
                    // Any other closing bracket belongs to the surrounding text.
                    let expected = expected_brackets.pop();
                    if expected != Some(c) {
                        break;
                    }
                }
                _ => {}
            }
            length += c.len_utf8();
        }
        length
    }

    /// Whether the `www.` between `before` and `after` starts a domain name. Two more labels must
    /// follow, as in `www.example.org`, and it must not be part of an email address, a path or a
    /// longer name. The examined characters are added to `steps`.
    fn check_www_domain(&mut self, before: &str, after: &str) -> bool {
        if before.ends_with(['@', '/', '.', '-', '_']) {
            return false;
        }
        let after_label = after.trim_start_matches(|c: char| c.is_alphanumeric() || c == '-');
        self.steps += after.len() - after_label.len();
        after_label.strip_prefix('.').is_some_and(|next| next.starts_with(char::is_alphanumeric))
    }

    /// Scans the name or highlight word that starts at `at`. `None` if none starts there.
    fn scan_name(&mut self, at: usize) -> Option<Scanned> {
        let text = self.text;
        let (before, rest) = text.split_at(at);
        let first = rest.chars().next()?;
        let is_inside_word = word_continues(first, before.chars().rev());
        if is_inside_word {
            return None;
        }

        // A leading `@` is part of the span, but not of the name to match.
        let name_start = if first == '@' { at + 1 } else { at };
        let (length, mentioned) = self.matcher.find(&text[name_start..], &mut self.steps)?;
        let end = name_start + length;
        let name = plain(&text[at..end]);
        let span = match mentioned {
            Mentioned::Me => Span::Me(name),
            Mentioned::Somebody => Span::Name(name),
        };
        Some(Scanned::Span { span, end })
    }
}

fn count_leading_backticks(text: &str) -> usize {
    text.len() - text.trim_start_matches('`').len()
}

/// The language tags of code blocks, separated by spaces. Any other word after the opening fence is
/// part of the code.
const LANGUAGES: &str = "bash bat c c# c++ clojure console cpp cs csharp css csv dart diff dockerfile elixir erlang go \
    golang graphql haskell hcl html http ini java javascript js json jsonc jsx julia kotlin latex lua makefile markdown md \
    nginx nix ocaml perl php plaintext powershell protobuf ps1 py python r rb rs ruby rust scala scss sh shell sql swift tex \
    text toml ts tsx txt typescript xml yaml yml zig zsh";

/// The lines of a code block, given all the text between its fences. The language tag and the line
/// breaks next to the fences are removed.
fn block_content(code: &str) -> &str {
    let lines = match code.split_once('\n') {
        Some((first_line, rest)) if is_blank_or_language(first_line) => rest,
        _ => code,
    };
    without_last_break(lines)
}

fn is_blank_or_language(line: &str) -> bool {
    let word = line.trim();
    word.is_empty() || LANGUAGES.split(' ').any(|name| name.eq_ignore_ascii_case(word))
}

/// The text without one line break at its start, if it has one there.
fn without_first_break(text: &str) -> &str {
    text.strip_prefix("\r\n").or_else(|| text.strip_prefix('\n')).unwrap_or(text)
}

/// The text without one line break at its end, if it has one there.
fn without_last_break(text: &str) -> &str {
    text.strip_suffix("\r\n").or_else(|| text.strip_suffix('\n')).unwrap_or(text)
}

/// Whether a URL ends before this character.
fn ends_link(c: char) -> bool {
    is_invisible(c)
        || matches!(c, '<' | '>' | '"' | '`' | '“' | '”' | '„' | '«' | '»')
        // Chinese and Japanese text puts these after a URL instead of a space.
        || matches!(c,
            '\u{3001}'..='\u{3003}' | '\u{3008}'..='\u{3011}' | '\u{3014}'..='\u{301b}'
            | '！' | '（' | '）' | '，' | '：' | '；' | '？')
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// The reader is Ann, who has two highlight words. The last list has the names of other users.
    fn matcher_for_ann() -> MentionMatcher {
        MentionMatcher::new("Ann", ["soup", "free beer"], ["bob", "王芳", "Νίκος", "free"])
    }

    /// Parses a text for Ann, and writes each span as the first letter of its kind followed by its
    /// text in braces. Plain text is unmarked.
    fn rendered(text: &str) -> String {
        let render_span = |span: &Span| match span {
            Span::Text(text) => text.clone(),
            Span::Link(text) => format!("L{{{text}}}"),
            Span::Name(text) => format!("N{{{text}}}"),
            Span::Me(text) => format!("M{{{text}}}"),
            Span::Code(text) => format!("C{{{text}}}"),
            Span::Block(text) => format!("B{{{text}}}"),
        };
        spans(text, &matcher_for_ann()).iter().map(render_span).collect()
    }

    #[test]
    fn link_excludes_surrounding_punctuation() {
        for (text, expected) in [
            ("see https://x.org/a_(b), ok", "see L{https://x.org/a_(b)}, ok"),
            ("(http://x.org/?q=[1]&r={2}&s).", "(L{http://x.org/?q=[1]&r={2}&s})."),
            ("<HTTPS://x.org/a.>", "<L{HTTPS://x.org/a}.>"),
            ("[soup](https://x.org/soup)", "[M{soup}](L{https://x.org/soup})"),
            ("http://[::1]:80/ http://x...", "L{http://[::1]:80/} L{http://x}..."),
            ("看https://x.cn/王芳，好", "看L{https://x.cn/王芳}，好"),
        ] {
            assert_eq!(rendered(text), expected);
        }
    }

    #[test]
    fn a_www_address_is_a_link_that_opens_with_https() {
        assert_eq!(rendered("see www.example.org."), "see L{www.example.org}.");
        assert_eq!(rendered("(WWW.my-ship.org/a?b=1)"), "(L{WWW.my-ship.org/a?b=1})");
        for text in
            ["www.", "www.no", "www.no. Yes", "awww.so.cute", "x@www.x.org", "ftp://www.x.org"]
        {
            assert_eq!(rendered(text), text);
        }
        let urls = ["Www.x.org/a", "http://www.x.org"].map(url_of);
        assert_eq!(urls, ["https://Www.x.org/a", "http://www.x.org"]);
    }

    #[test]
    fn what_only_looks_like_a_link_stays_text() {
        for text in
            ["javascript:alert(1)", "xhttp://a", "http:// a", "https://.", "http://[", "ftp://a"]
        {
            assert_eq!(rendered(text), text);
        }
        assert_eq!(rendered("https://x.org\u{202e}gro.y"), "L{https://x.org}gro.y");
        assert_eq!(rendered("https://x.org\u{200b}.y.org"), "L{https://x.org}.y.org");
    }

    #[test]
    fn names_are_found_as_whole_words_in_any_script() {
        for (text, expected) in [
            ("ann: ANN's soup, Bob?", "M{ann}: M{ANN}'s M{soup}, N{Bob}?"),
            ("hi @ann and @carl, <ann>", "hi M{@ann} and @carl, <M{ann}>"),
            ("free beers, Free Beer", "N{free} beers, M{Free Beer}"),
            ("你好王芳在吗 ΝΊΚΟΣ", "你好N{王芳}在吗 N{ΝΊΚΟΣ}"),
        ] {
            assert_eq!(rendered(text), expected);
        }
        for text in ["anna hann ann_ ann2", "ann-marie ann~2", "me@ann.org ann@x.org", "ann\u{301}"]
        {
            assert_eq!(rendered(text), text);
        }
    }

    #[test]
    fn only_own_name_and_highlight_words_mention_me() {
        let mentions = |text| mentions_me(&spans(text, &matcher_for_ann()));
        assert!(mentions("hey ann") && mentions("SOUP!"));
        assert!(!mentions("hey bob") && !mentions("`ann`") && !mentions("https://x.org/ann"));
        assert!(!super::mentions_me(&spans("hey", &MentionMatcher::new("", [""], [" "]))));
    }

    #[test]
    fn a_name_may_be_as_long_as_its_bound() {
        let is_found = |length| {
            let name = "a".repeat(length);
            mentions_me(&spans(&name, &MentionMatcher::new(&name, [], [])))
        };
        assert_eq!([MENTION_CHARS_MAX, MENTION_CHARS_MAX + 1].map(is_found), [true, false]);
    }

    #[test]
    fn code_is_left_alone_and_an_unclosed_mark_is_text() {
        for (text, expected) in [
            ("run `ann https://x.org` now", "run C{ann https://x.org} now"),
            ("``a`b`` and ```c```", "C{a`b} and C{c}"),
            ("a ` b\n` `` c", "a ` b\n` `` c"),
            ("```\nsoup", "```\nM{soup}"),
            ("```\n\n``` soup ```", "```\n\n``` M{soup} ```"),
        ] {
            assert_eq!(rendered(text), expected);
        }
    }

    #[test]
    fn code_block_drops_fences_and_language() {
        let text = "see:\r\n```rust\r\nlet a;\n\tb `c`\r\n```\r\nthanks";
        assert_eq!(rendered(text), "see:B{let a;\n    b `c`}thanks");
        assert_eq!(plain_of(&spans(text, &matcher_for_ann())), "see:\nlet a;\n    b `c`\nthanks");
        assert_eq!(rendered("```let a;\nb```"), "B{let a;\nb}");
        assert_eq!(rendered("```SELECT\nb```"), "B{SELECT\nb}");
    }

    #[test]
    fn sanitizing_removes_controls_and_keeps_joiners() {
        assert_eq!(plain("a\tb\r\nc\rd\u{1b}[2J\u{9b}"), "a    b\nc\u{fffd}d\u{fffd}[2J\u{fffd}");
        assert_eq!(plain("\u{202e}a\u{2066}b\u{2069}\u{200f}\u{feff}c\u{2028}d"), "abc\nd");
        for text in ["👩\u{200d}🚀 ❤\u{fe0f}", "क\u{94d}\u{200d}ष", "می\u{200c}خواهم"]
        {
            assert_eq!(plain(text), text);
        }
    }

    proptest! {
        #[test]
        fn every_visible_character_stays(
            text in "(ann|@bob|free |https://|http://x|[a-z().,<>\r\n\t\u{202e}\u{200b}-]|\\PC){0,40}",
        ) {
            let text = text.replace('`', "'");
            let shown = plain_of(&spans(&text, &matcher_for_ann()));
            let sanitized = plain(&text);
            prop_assert_eq!(&shown, &sanitized);
            let visible = |text: &str| {
                text.chars().filter(|c| !is_invisible(*c) && *c != '\u{fffd}').collect::<String>()
            };
            prop_assert_eq!(visible(&shown), visible(&text));
        }

        #[test]
        fn parsing_takes_linear_time(
            start in "[`ahn:/. (\n]{0,8}",
            repeated in "(`|``|```|ann|http://|www\\.|free|[ (@.\n-]|\\PC){1,6}",
        ) {
            let text = start + &repeated.repeat(200);
            let (_, steps) = spans_and_steps(&text, &matcher_for_ann());
            prop_assert!(steps <= 20 * text.len(), "{} steps for {} bytes", steps, text.len());
        }
    }

    /// The bound in `parsing_takes_linear_time` is meaningless unless steps are counted.
    #[test]
    fn each_examined_character_is_a_step() {
        let steps = |text| spans_and_steps(text, &MentionMatcher::new("ann", [], [])).1;
        // A span takes one step for its start, and one for each character of `ann` or `a.b`.
        assert_eq!(["", "ann", "http://a.b"].map(steps), [0, 1 + 3, 1 + 3]);
        // Unclosed backticks, followed by a letter and another backtick.
        assert_eq!(steps("``a`"), 10);
    }
}
