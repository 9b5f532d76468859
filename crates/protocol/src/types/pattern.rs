//! The matcher, which defines what a search finds.
//!
//! A query is a list of words and "quoted phrases", all of which must occur. A word matches the
//! start of a word, and a phrase matches whole words in order. In scripts without spaces, both match
//! anywhere.
//!
//! - `tokens.rs`: folding a text and splitting it into tokens

mod tokens;

use std::ops::Range;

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

/// Tokens that must occur in a row. An unquoted `example.org` is a phrase too.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Phrase {
    tokens: Tokens,
    ends_in_prefix: bool,
    /// The signs that must follow the last token, as in `C++` and `C#`.
    signs: String,
}

impl Pattern {
    /// Parses a query. A quote that is not closed extends to the end.
    pub fn parse(query: &str) -> Self {
        let mut phrases = Vec::new();
        for (nth, part) in query.split(QUOTES).enumerate() {
            let is_quoted = nth % 2 == 1;
            for text in part.split(|c: char| c.is_whitespace() && !is_quoted) {
                let tokens = Tokens::of(text);
                let Some(last) = tokens.spans.last() else { continue };
                let after = text[last.source.end..].chars();
                let signs: String = after.take_while(|c| matches!(c, '+' | '#')).collect();
                let ends_in_prefix = !is_quoted && !last.is_unspaced && signs.is_empty();
                let phrase = Phrase { tokens, ends_in_prefix, signs };
                if !phrases.contains(&phrase) {
                    phrases.push(phrase);
                }
            }
        }
        Self { phrases }
    }

    /// What must occur. If there is nothing, every text matches.
    pub fn phrases(&self) -> &[Phrase] {
        &self.phrases
    }

    /// Whether a text matches.
    pub fn is_match(&self, text: &str) -> bool {
        let tokens = Tokens::of(text);
        self.phrases.iter().all(|phrase| phrase.matches_in(text, &tokens).next().is_some())
    }

    /// If a text matches, the byte ranges of the matching words, in order and without overlaps.
    pub fn find(&self, text: &str) -> Option<Vec<Range<usize>>> {
        let tokens = Tokens::of(text);
        let mut found = Vec::new();
        for phrase in &self.phrases {
            let mut matches = phrase.matches_in(text, &tokens).take(MATCHES_MAX).peekable();
            matches.peek()?;
            found.extend(matches);
        }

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
    /// The tokens that must occur whole and in a row.
    pub fn whole_tokens(&self) -> impl Iterator<Item = &str> {
        self.tokens.iter().take(self.tokens.spans.len() - usize::from(self.ends_in_prefix))
    }

    /// What the token after those must start with, if anything.
    pub fn prefix(&self) -> Option<&str> {
        self.tokens.iter().last().filter(|_| self.ends_in_prefix)
    }

    fn matches_in<'a>(
        &'a self,
        source: &'a str,
        text: &'a Tokens,
    ) -> impl Iterator<Item = Range<usize>> + 'a {
        let length = self.tokens.spans.len();
        text.spans.windows(length).filter_map(move |window| {
            let mut pairs = self.tokens.spans.iter().zip(window).enumerate();
            let is_match = pairs.all(|(nth, (wanted, found))| {
                let is_attached = found.continues_run || !wanted.continues_run;
                let wanted = self.tokens.text(wanted);
                let found = text.text(found);
                let is_prefix = self.ends_in_prefix && nth + 1 == length;
                is_attached && if is_prefix { found.starts_with(wanted) } else { found == wanted }
            });
            let end = window[length - 1].source.end;
            (is_match && source[end..].starts_with(&self.signs))
                .then(|| window[0].source.start..end + self.signs.len())
        })
    }
}

#[cfg(test)]
mod tests;
