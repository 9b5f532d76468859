//! Parses a search query into a [`Pattern`], and matches that against texts. This defines what a
//! search finds.
//!
//! A query is a list of words and "quoted phrases", all of which must occur. An unquoted word
//! matches the start of a word, so `deploy` finds "deployment". A quoted phrase matches whole words
//! in order. In scripts without spaces, such as Chinese, both match anywhere.
//!
//! Both the query and the text are first split into [`Tokens`], by `tokens.rs`. A *token* is a word
//! without differences of case, width and accents, or one character of a script without spaces.
//! Each part of the query, quoted or not, then becomes a [`Phrase`].

mod tokens;

use std::ops::Range;

use tokens::Span;
pub use tokens::Tokens;

/// The maximum number of matches that are reported for one text.
const MATCHES_MAX: usize = 100;

/// The characters that begin and end a phrase. Phone keyboards type the curly ones.
const QUOTES: [char; 5] = ['"', '“', '”', '„', '＂'];

/// A parsed query.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct Pattern {
    phrases: Vec<Phrase>,
}

/// One part of a query: tokens that must occur in a row. An unquoted word usually has one token,
/// but `example.org` has two.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Phrase {
    /// The tokens, of which there is at least one.
    tokens: Tokens,
    /// Whether the last token also matches a longer token that starts with it.
    ends_in_prefix: bool,
    /// The `+` and `#` signs that must follow the last token, as in `C++` and `C#`.
    signs: String,
}

impl Pattern {
    /// Parses a query. A quote that is not closed extends to the end.
    pub fn parse(query: &str) -> Self {
        let mut phrases = Vec::new();
        for (nth, part) in query.split(QUOTES).enumerate() {
            // Splitting at the quotes yields unquoted and quoted parts in turn.
            let is_quoted = nth % 2 == 1;

            // A quoted part is one phrase. In an unquoted part, each word is a phrase.
            for text in part.split(|c: char| c.is_whitespace() && !is_quoted) {
                let Some(phrase) = Phrase::parse(text, is_quoted) else { continue };
                if !phrases.contains(&phrase) {
                    phrases.push(phrase);
                }
            }
        }
        Self { phrases }
    }

    /// The phrases that must all occur. If there are none, every text matches.
    pub fn phrases(&self) -> &[Phrase] {
        &self.phrases
    }

    /// Whether a text matches.
    pub fn is_match(&self, text: &str) -> bool {
        let tokens = Tokens::of(text);
        self.phrases.iter().all(|phrase| phrase.matches_in(text, &tokens).next().is_some())
    }

    /// The byte ranges of the matching words in a text, in order and without overlaps. `None` if
    /// the text does not match.
    pub fn find(&self, text: &str) -> Option<Vec<Range<usize>>> {
        let tokens = Tokens::of(text);
        let mut found = Vec::new();
        for phrase in &self.phrases {
            let mut matches = phrase.matches_in(text, &tokens).take(MATCHES_MAX).peekable();
            // Every phrase must occur at least once.
            matches.peek()?;
            found.extend(matches);
        }

        // Merge ranges that touch or overlap. When the closure returns `true`, `dedup_by` removes
        // `next` and keeps `previous`, which has been extended to cover it.
        found.sort_unstable_by_key(|range| range.start);
        found.dedup_by(|next, previous| {
            let touches = next.start <= previous.end;
            if touches {
                previous.end = previous.end.max(next.end);
            }
            touches
        });
        found.truncate(MATCHES_MAX);
        Some(found)
    }
}

impl Phrase {
    /// Parses one unquoted word, or the text between two quotes. `None` if it has no tokens.
    fn parse(text: &str, is_quoted: bool) -> Option<Self> {
        let tokens = Tokens::of(text);
        let last = tokens.spans.last()?;
        let after_last = &text[last.source.end..];
        let signs: String = after_last.chars().take_while(|c| matches!(c, '+' | '#')).collect();
        let ends_in_prefix = !is_quoted && !last.is_unspaced && signs.is_empty();
        Some(Self { tokens, ends_in_prefix, signs })
    }

    /// The tokens that must occur whole and in a row: all except a [`Self::prefix`].
    pub fn whole_tokens(&self) -> impl Iterator<Item = &str> {
        let whole_count = self.tokens.spans.len() - usize::from(self.ends_in_prefix);
        self.tokens.iter().take(whole_count)
    }

    /// The last token, if it only has to match the start of a token. `None` if all must be whole.
    pub fn prefix(&self) -> Option<&str> {
        self.tokens.iter().last().filter(|_| self.ends_in_prefix)
    }

    /// The byte ranges at which this phrase occurs in `text`, whose tokens are `text_tokens`.
    fn matches_in<'a>(
        &'a self,
        text: &'a str,
        text_tokens: &'a Tokens,
    ) -> impl Iterator<Item = Range<usize>> + 'a {
        let length = self.tokens.spans.len();
        text_tokens.spans.windows(length).filter_map(move |window| {
            if !self.matches_window(text_tokens, window) {
                return None;
            }

            let start = window[0].source.start;
            let end = window[length - 1].source.end;
            if !text[end..].starts_with(&self.signs) {
                return None;
            }
            Some(start..end + self.signs.len())
        })
    }

    /// Whether this phrase's tokens match `window`, which is as many consecutive `text_tokens`.
    fn matches_window(&self, text_tokens: &Tokens, window: &[Span]) -> bool {
        let length = self.tokens.spans.len();
        for (nth, (wanted_span, found_span)) in self.tokens.spans.iter().zip(window).enumerate() {
            // Characters that are adjacent in the query must be adjacent in the text: `東京` does
            // not match `東、京`.
            if wanted_span.continues_run && !found_span.continues_run {
                return false;
            }

            let wanted = self.tokens.text(wanted_span);
            let found = text_tokens.text(found_span);
            let is_prefix = self.ends_in_prefix && nth + 1 == length;
            let is_match = if is_prefix { found.starts_with(wanted) } else { found == wanted };
            if !is_match {
                return false;
            }
        }
        true
    }
}

#[cfg(test)]
mod tests;
