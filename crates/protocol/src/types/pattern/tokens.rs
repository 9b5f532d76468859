//! Folds a text and splits it into tokens: words, and single characters of scripts without spaces.
//!
//! Folding removes differences of case and width (NFKC) and the accents of Latin and Greek letters.
//! Other marks stay, because they make a different letter: か is not が, and कम is not काम.
//!
//! Search indexes hold these tokens. If they change, raise the index's version in the server.

use std::ops::Range;

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

/// The tokens of a text.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct Tokens {
    /// All tokens, concatenated.
    folded: String,
    pub(super) spans: Vec<Span>,
}

/// One token.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Span {
    /// The token's bytes in [`Tokens::folded`].
    folded: Range<usize>,
    /// The token's bytes in the original text.
    pub(super) source: Range<usize>,
    /// Whether it is one character of a script without spaces, or an emoji.
    pub(super) is_unspaced: bool,
    /// Whether it and the previous token are unspaced, with nothing between them.
    pub(super) continues_run: bool,
}

impl Tokens {
    /// Splits a text.
    pub fn of(text: &str) -> Self {
        let mut tokens = Self { folded: String::with_capacity(text.len()), spans: Vec::new() };
        let mut chars = text.char_indices().peekable();
        let mut is_in_token = false;
        while let Some((start, first)) = chars.next() {
            // A character is folded together with the marks that follow it.
            while chars.next_if(|(_, next)| extends_character(*next)).is_some() {}
            let source = start..chars.peek().map_or(text.len(), |(end, _)| *end);

            let is_plain_ascii = source.len() == 1;
            if is_plain_ascii {
                is_in_token = tokens.push(first.to_ascii_lowercase(), &source, is_in_token);
                continue;
            }

            for folded in fold(&text[source.clone()]) {
                is_in_token = tokens.push(folded, &source, is_in_token);
            }
        }
        tokens
    }

    /// Adds a folded character, and returns whether it is part of a token. `follows_token` says
    /// whether the previous character was.
    fn push(&mut self, c: char, source: &Range<usize>, follows_token: bool) -> bool {
        let is_mark = !c.is_ascii() && is_combining_mark(c);
        let is_unspaced = is_emoji(c) || (is_unspaced_script(c) && c.is_alphabetic());
        let is_retained = if is_mark { follows_token } else { is_unspaced || c.is_alphanumeric() };
        if !is_retained {
            return false;
        }

        let start = self.folded.len();
        self.folded.push(c);
        let end = self.folded.len();

        let adjacent = if follows_token { self.spans.last_mut() } else { None };
        match adjacent {
            // A mark extends any token, but a letter or digit only extends a word.
            Some(token) if is_mark || (!is_unspaced && !token.is_unspaced) => {
                token.folded.end = end;
                token.source.end = source.end;
            }
            adjacent => {
                let continues_run = is_unspaced && adjacent.is_some_and(|token| token.is_unspaced);
                let folded = start..end;
                let source = source.clone();
                self.spans.push(Span { folded, source, is_unspaced, continues_run });
            }
        }
        true
    }

    pub(super) fn text(&self, span: &Span) -> &str {
        &self.folded[span.folded.clone()]
    }

    /// The token at a position.
    pub fn get(&self, position: usize) -> Option<&str> {
        self.spans.get(position).map(|span| self.text(span))
    }

    /// The tokens, in order.
    pub fn iter(&self) -> impl Iterator<Item = &str> {
        self.spans.iter().map(|span| self.text(span))
    }
}

/// Folds one character with its marks.
fn fold(character: &str) -> Vec<char> {
    let mut folded = String::new();
    let mut is_base_latin_or_greek = false;
    for c in character.nfkd().flat_map(char::to_lowercase).filter(|c| !is_ignorable(*c)) {
        let is_accent = matches!(c, '\u{300}'..='\u{36f}');
        if !is_accent {
            is_base_latin_or_greek = matches!(c, 'a'..='z' | 'ß'..='ʯ' | 'α'..='ω');
        } else if is_base_latin_or_greek {
            continue;
        }

        // These letters have no decomposition.
        match c {
            'ß' => folded.push_str("ss"),
            'æ' => folded.push_str("ae"),
            'œ' => folded.push_str("oe"),
            'ø' => folded.push('o'),
            'ł' => folded.push('l'),
            'đ' | 'ð' => folded.push('d'),
            'ħ' => folded.push('h'),
            'ı' => folded.push('i'),
            'ς' => folded.push('σ'),
            c => folded.push(c),
        }
    }
    folded.as_str().nfc().collect()
}

/// Whether a code point belongs to the character before it: a mark, a half-width voicing mark, or
/// the vowel or final consonant of a decomposed Hangul syllable.
fn extends_character(c: char) -> bool {
    !c.is_ascii()
        && (matches!(c, '\u{ff9e}' | '\u{ff9f}' | '\u{1160}'..='\u{11ff}')
            || is_ignorable(c)
            || is_combining_mark(c))
}

/// Soft hyphens, joiners, variation selectors and skin tones.
const fn is_ignorable(c: char) -> bool {
    matches!(c,
        '\u{ad}' | '\u{200c}' | '\u{200d}' | '\u{2060}' | '\u{fe00}'..='\u{fe0f}'
        | '\u{1f3fb}'..='\u{1f3ff}' | '\u{e0100}'..='\u{e01ef}')
}

/// Thai, Lao, Tibetan, Myanmar, Khmer, kana, Bopomofo, Han and Yi.
const fn is_unspaced_script(c: char) -> bool {
    matches!(c,
        '\u{e00}'..='\u{109f}' | '\u{1780}'..='\u{17ff}' | '\u{3005}'..='\u{312f}'
        | '\u{31a0}'..='\u{a4cf}' | '\u{f900}'..='\u{faff}' | '\u{20000}'..='\u{3ffff}')
}

const fn is_emoji(c: char) -> bool {
    matches!(c, '⌚'..='⏿' | '☀'..='➿' | '⬅'..='⭕' | '\u{1f000}'..='\u{1faff}')
}
