//! What stands in a text: links, names, code. What people write stays text, and nothing in it disturbs
//! what stands beside it.

mod callers;
mod words;

use super::visible::{changes_neighbours, is_invisible};

pub use callers::{CALLER_CHARS_MAX, Callers, PEOPLE_MAX, folded};
use callers::{Called, goes_on};
pub(crate) use words::Words;

/// A piece of a text. A face shows it, and never reads it as anything else.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Span {
    /// Plain.
    Text(String),
    /// A web address as it was written, whole. It starts with `http://`, `https://` or `www.`; [`url_of`] gives the
    /// URL to open.
    Link(String),
    /// A name of somebody, as it was written: also with the `@` before it.
    Name(String),
    /// My name, or a word that calls me, written in the same way.
    Me(String),
    /// Code within a line, without its marks.
    Code(String),
    /// Lines of code, without their marks. They stand apart: the line breaks next to them are in no piece.
    Block(String),
}

/// How a link without a scheme starts.
const WWW: &str = "www.";

/// The URL that the text of a [`Span::Link`] leads to.
pub fn url_of(link: &str) -> String {
    if starts_with(link, WWW) { format!("https://{link}") } else { link.to_owned() }
}

/// Whether the text starts with an ASCII prefix, in any case.
fn starts_with(text: &str, prefix: &str) -> bool {
    text.get(..prefix.len()).is_some_and(|start| start.eq_ignore_ascii_case(prefix))
}

/// Whether somebody calls me.
pub fn calls(spans: &[Span]) -> bool {
    spans.iter().any(|span| matches!(span, Span::Me(_)))
}

/// The text alone, as tests and simulated people read it.
#[cfg(any(test, feature = "kit"))]
pub fn plain_of(spans: &[Span]) -> String {
    let mut plain = String::new();
    let mut is_after_block = false;
    for span in spans {
        let is_block = matches!(span, Span::Block(_));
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

/// A text that steers no terminal and turns no neighbour around: control characters become U+FFFD, a tab
/// becomes blanks, and what changes the direction of writing is left out. Marks that join letters or parts
/// of an emoji stay.
pub fn plain(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    let mut chars = text.chars().peekable();
    while let Some(c) = chars.next() {
        match c {
            '\r' if chars.peek() == Some(&'\n') => {}
            '\n' | '\u{2028}' | '\u{2029}' => plain.push('\n'),
            '\t' => plain.push_str("    "),
            c if c.is_control() => plain.push('\u{fffd}'),
            c if changes_neighbours(c) => {}
            c => plain.push(c),
        }
    }
    plain
}

/// The pieces of a text. The work grows with the text alone, whatever stands in it.
pub fn spans(text: &str, callers: &Callers) -> Vec<Span> {
    read(text, callers).0
}

/// The pieces, and how many characters were looked at for them.
fn read(text: &str, callers: &Callers) -> (Vec<Span>, usize) {
    let mut reader = Reader::of(text, callers);
    reader.go_through();
    reader.take_text(&text[reader.taken..]);
    (reader.spans, reader.steps)
}

/// The names and words that are looked for in a text.
trait Wanted {
    /// What of them the text begins with, as a whole word: its length, and who is called. It counts the letters that
    /// it looks at.
    fn find(&mut self, text: &str, steps: &mut usize) -> Option<(usize, Called)>;
}

/// Backticks around lines of code; fewer stand around code within a line.
const FENCE: usize = 3;
/// Where a line ends.
const BREAKS: [char; 3] = ['\n', '\u{2028}', '\u{2029}'];
/// Characters that do not belong to an address when they stand at its end: they end a sentence, or begin something
/// else.
const TRAILING: [char; 14] =
    ['.', ',', ';', ':', '!', '?', '\'', '’', '…', '*', '|', '(', '[', '{'];

struct Reader<'a, W> {
    text: &'a str,
    wanted: W,
    spans: Vec<Span>,
    /// The text up to here is in the spans.
    taken: usize,
    steps: usize,
}

impl<'a, W: Wanted> Reader<'a, W> {
    const fn of(text: &'a str, wanted: W) -> Self {
        Self { text, wanted, spans: Vec::new(), taken: 0, steps: 0 }
    }

    /// Takes all pieces but the text behind the last of them.
    fn go_through(&mut self) {
        let text = self.text;
        let mut at = 0;
        while let Some(c) = text[at..].chars().next() {
            self.steps += 1;
            let (end, span) = match c {
                '`' => self.code(at),
                _ => match self.link(at).or_else(|| self.name(at)) {
                    Some((end, span)) => (end, Some(span)),
                    None => (at + c.len_utf8(), None),
                },
            };
            at = match span {
                Some(span) => self.take(span, at, end),
                None => end,
            };
        }
    }

    /// Adds a piece, and before it the text that led there. Tells where to go on.
    fn take(&mut self, span: Span, from: usize, to: usize) -> usize {
        let text = self.text;
        let mut before = &text[self.taken..from];
        self.taken = to;
        if matches!(span, Span::Block(_)) {
            before = without_last_break(before);
            let after = &text[to..];
            let next = after.strip_prefix("\r\n").or_else(|| after.strip_prefix('\n'));
            self.taken = text.len() - next.unwrap_or(after).len();
        }
        self.take_text(before);
        self.spans.push(span);
        self.taken
    }

    fn take_text(&mut self, text: &str) {
        let text = plain(text);
        if !text.is_empty() {
            self.spans.push(Span::Text(text));
        }
    }

    /// The code that begins at these backticks, and its end. Without code: the end of the marks that hold none.
    fn code(&mut self, at: usize) -> (usize, Option<Span>) {
        let text = self.text;
        let marks = backticks(&text[at..]);
        let from = at + marks;
        let Some((length, closing)) = self.closing(&text[from..], marks) else {
            return (from, None);
        };
        let end = from + length + closing;
        let code = &text[from..from + length];
        let span = if marks >= FENCE && code.contains('\n') {
            let lines = lines_of(code);
            if lines.trim().is_empty() {
                return (end, None);
            }
            Span::Block(plain(lines))
        } else {
            Span::Code(plain(code))
        };
        (end, Some(span))
    }

    /// Where the backticks stand that close this many, and how many they are. A search in vain happens only once for
    /// each line, or for each text if it looks for a fence: nothing is left there that would begin another one.
    fn closing(&mut self, inner: &str, marks: usize) -> Option<(usize, usize)> {
        let mut at = 0;
        loop {
            let found =
                inner[at..].find(|c: char| c == '`' || (marks < FENCE && BREAKS.contains(&c)));
            self.steps += found.unwrap_or(inner.len() - at) + 1;
            let start = at + found?;
            let closing = backticks(&inner[start..]);
            if closing == 0 {
                return None;
            }
            if closing.min(FENCE) == marks.min(FENCE) {
                return Some((start, closing));
            }
            self.steps += closing;
            at = start + closing;
        }
    }

    /// The address that begins here, and its end.
    fn link(&mut self, at: usize) -> Option<(usize, Span)> {
        let text = self.text;
        let (before, rest) = text.split_at(at);
        let scheme =
            ["https://", "http://", WWW].into_iter().find(|start| starts_with(rest, start))?;
        let host = &rest[scheme.len()..];
        if before.ends_with(|c: char| c.is_ascii_alphanumeric())
            || !host.starts_with(|c: char| c.is_alphanumeric() || c == '[')
        {
            return None;
        }
        if scheme == WWW && !self.is_domain(before, host) {
            return None;
        }
        let mut end = scheme.len();
        // What closes the brackets that were opened in it: others close what stands around it.
        let mut open: Vec<char> = Vec::new();
        for c in host.chars() {
            self.steps += 1;
            if ends_link(c) || (matches!(c, ')' | ']' | '}') && open.pop() != Some(c)) {
                break;
            }
            match c {
                '(' => open.push(')'),
                '[' => open.push(']'),
                '{' => open.push('}'),
                _ => {}
            }
            end += c.len_utf8();
        }
        let link = rest[..end].trim_end_matches(TRAILING);
        (link.len() > scheme.len()).then(|| (at + link.len(), Span::Link(link.to_owned())))
    }

    /// Whether a `www.` between these texts starts a domain name. Two more labels must follow, and it must not be part
    /// of an email address, a path or a longer name.
    fn is_domain(&mut self, before: &str, host: &str) -> bool {
        if before.ends_with(['@', '/', '.', '-', '_']) {
            return false;
        }
        let rest = host.trim_start_matches(|c: char| c.is_alphanumeric() || c == '-');
        self.steps += host.len() - rest.len();
        rest.strip_prefix('.').is_some_and(|next| next.starts_with(char::is_alphanumeric))
    }

    /// The name or the word that begins here, and its end.
    fn name(&mut self, at: usize) -> Option<(usize, Span)> {
        let text = self.text;
        let (before, rest) = text.split_at(at);
        let first = rest.chars().next()?;
        if goes_on(first, before.chars().rev()) {
            return None;
        }
        let bare = rest.strip_prefix('@').unwrap_or(rest);
        let (length, called) = self.wanted.find(bare, &mut self.steps)?;
        let end = text.len() - bare.len() + length;
        let name = plain(&text[at..end]);
        let span = match called {
            Called::Me => Span::Me(name),
            Called::Somebody => Span::Name(name),
        };
        Some((end, span))
    }
}

/// How many backticks the text begins with.
fn backticks(text: &str) -> usize {
    text.len() - text.trim_start_matches('`').len()
}

/// Lines of code without the word for their language and the line breaks next to their marks.
fn lines_of(code: &str) -> &str {
    let is_language = |word: &str| {
        word.trim().chars().all(|c| c.is_alphanumeric() || matches!(c, '+' | '-' | '#' | '.' | '_'))
    };
    without_last_break(match code.split_once('\n') {
        Some((word, lines)) if is_language(word) => lines,
        _ => code,
    })
}

fn without_last_break(text: &str) -> &str {
    text.strip_suffix("\r\n").or_else(|| text.strip_suffix('\n')).unwrap_or(text)
}

/// Whether an address ends before that character.
fn ends_link(c: char) -> bool {
    is_invisible(c)
        || matches!(c, '<' | '>' | '"' | '`' | '“' | '”' | '„' | '«' | '»')
        // Chinese and Japanese sentences put no blank after an address, but these.
        || matches!(c,
            '\u{3001}'..='\u{3003}' | '\u{3008}'..='\u{3011}' | '\u{3014}'..='\u{301b}'
            | '！' | '（' | '）' | '，' | '：' | '；' | '？')
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn callers() -> Callers {
        Callers::new("Ann", ["soup", "free beer"], ["bob", "王芳", "Νίκος", "free"])
    }

    /// The pieces in a row, each but plain text in braces after the first letter of its kind.
    fn seen(text: &str) -> String {
        let seen = |span: &Span| match span {
            Span::Text(text) => text.clone(),
            Span::Link(text) => format!("L{{{text}}}"),
            Span::Name(text) => format!("N{{{text}}}"),
            Span::Me(text) => format!("M{{{text}}}"),
            Span::Code(text) => format!("C{{{text}}}"),
            Span::Block(text) => format!("B{{{text}}}"),
        };
        spans(text, &callers()).iter().map(seen).collect()
    }

    #[test]
    fn a_link_is_whole_and_leaves_the_sentence_around_it() {
        for (text, expected) in [
            ("see https://x.org/a_(b), ok", "see L{https://x.org/a_(b)}, ok"),
            ("(http://x.org/?q=[1]&r={2}&s).", "(L{http://x.org/?q=[1]&r={2}&s})."),
            ("<HTTPS://x.org/a.>", "<L{HTTPS://x.org/a}.>"),
            ("[soup](https://x.org/soup)", "[M{soup}](L{https://x.org/soup})"),
            ("http://[::1]:80/ http://x...", "L{http://[::1]:80/} L{http://x}..."),
            ("看https://x.cn/王芳，好", "看L{https://x.cn/王芳}，好"),
        ] {
            assert_eq!(seen(text), expected);
        }
    }

    #[test]
    fn a_www_address_is_a_link_that_opens_with_https() {
        assert_eq!(seen("see www.example.org."), "see L{www.example.org}.");
        assert_eq!(seen("(WWW.my-ship.org/a?b=1)"), "(L{WWW.my-ship.org/a?b=1})");
        for text in
            ["www.", "www.no", "www.no. Yes", "awww.so.cute", "x@www.x.org", "ftp://www.x.org"]
        {
            assert_eq!(seen(text), text);
        }
        let urls = ["Www.x.org/a", "http://www.x.org"].map(url_of);
        assert_eq!(urls, ["https://Www.x.org/a", "http://www.x.org"]);
    }

    #[test]
    fn what_only_looks_like_a_link_stays_text() {
        for text in
            ["javascript:alert(1)", "xhttp://a", "http:// a", "https://.", "http://[", "ftp://a"]
        {
            assert_eq!(seen(text), text);
        }
        assert_eq!(seen("https://x.org\u{202e}gro.y"), "L{https://x.org}gro.y");
        assert_eq!(seen("https://x.org\u{200b}.y.org"), "L{https://x.org}.y.org");
    }

    #[test]
    fn names_are_found_as_whole_words_in_any_script() {
        for (text, expected) in [
            ("ann: ANN's soup, Bob?", "M{ann}: M{ANN}'s M{soup}, N{Bob}?"),
            ("hi @ann and @carl, <ann>", "hi M{@ann} and @carl, <M{ann}>"),
            ("free beers, Free Beer", "N{free} beers, M{Free Beer}"),
            ("你好王芳在吗 ΝΊΚΟΣ", "你好N{王芳}在吗 N{ΝΊΚΟΣ}"),
        ] {
            assert_eq!(seen(text), expected);
        }
        for text in ["anna hann ann_ ann2", "ann-marie ann~2", "me@ann.org ann@x.org", "ann\u{301}"]
        {
            assert_eq!(seen(text), text);
        }
    }

    #[test]
    fn only_my_name_and_my_words_call_me() {
        let calls = |text| calls(&spans(text, &callers()));
        assert!(calls("hey ann") && calls("SOUP!"));
        assert!(!calls("hey bob") && !calls("`ann`") && !calls("https://x.org/ann"));
        assert!(!super::calls(&spans("hey", &Callers::new("", [""], [" "]))));
    }

    #[test]
    fn a_name_may_be_as_long_as_its_bound() {
        let is_found = |length| {
            let name = "a".repeat(length);
            calls(&spans(&name, &Callers::new(&name, [], [])))
        };
        assert_eq!([CALLER_CHARS_MAX, CALLER_CHARS_MAX + 1].map(is_found), [true, false]);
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
            assert_eq!(seen(text), expected);
        }
    }

    #[test]
    fn lines_of_code_stand_apart_without_their_language() {
        let text = "see:\r\n```rust\r\nlet a;\n\tb `c`\r\n```\r\nthanks";
        assert_eq!(seen(text), "see:B{let a;\n    b `c`}thanks");
        assert_eq!(plain_of(&spans(text, &callers())), "see:\nlet a;\n    b `c`\nthanks");
        assert_eq!(seen("```let a;\nb```"), "B{let a;\nb}");
    }

    #[test]
    fn a_text_disturbs_nothing_beside_it_and_keeps_its_joining_marks() {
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
            let (shown, whole) = (plain_of(&spans(&text, &callers())), plain(&text));
            prop_assert_eq!(&shown, &whole);
            let visible = |text: &str| {
                text.chars().filter(|c| !is_invisible(*c) && *c != '\u{fffd}').collect::<String>()
            };
            prop_assert_eq!(visible(&shown), visible(&text));
        }

        #[test]
        fn a_long_text_takes_no_more_steps_for_each_character(
            begin in "[`ahn:/. (\n]{0,8}",
            again in "(`|``|```|ann|http://|www\\.|free|[ (@.\n-]|\\PC){1,6}",
        ) {
            let text = begin + &again.repeat(200);
            let (_, steps) = read(&text, &callers());
            prop_assert!(steps <= 20 * text.len(), "{} steps for {} bytes", steps, text.len());
        }
    }

    /// The bound above says nothing unless they are counted.
    #[test]
    fn each_look_at_a_letter_is_a_step() {
        let steps = |text| read(text, &Callers::new("ann", [], [])).1;
        // Once as the beginning of something, and once within it.
        assert_eq!(["", "ann", "http://a.b"].map(steps), [0, 1 + 3, 1 + 3]);
        // Marks that are closed by none, and behind them a text of a letter and a mark.
        assert_eq!(steps("``a`"), 10);
    }
}
