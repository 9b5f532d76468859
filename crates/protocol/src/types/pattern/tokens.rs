//! Splits a text into the tokens that a search compares.
//!
//! A *token* is either a word, which consists of letters and digits, or one *unspaced* character:
//! an emoji, or a letter of a script that has no spaces between words. Everything else only
//! separates tokens. For example, `Café, 東京!` has the tokens `cafe`, `東` and `京`.
//!
//! Tokens are *folded*: differences of case and width (NFKC) are removed, and so are the accents of
//! Latin and Greek letters. Other combining marks stay, because they make a different letter: か is
//! not が, and कम is not काम.
//!
//! Search indexes hold these tokens. If a change here alters them, raise `VERSION` in
//! `crates/services/src/search/schema.rs`.

use std::ops::Range;

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

/// The tokens of a text.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct Tokens {
    /// All tokens, concatenated.
    folded: String,
    /// Where each token is, in order.
    pub(super) spans: Vec<Span>,
}

/// The position and kind of one token.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Span {
    /// The token's bytes in [`Tokens::folded`].
    folded: Range<usize>,
    /// The token's bytes in the original text.
    pub(super) source: Range<usize>,
    /// Whether the token is one character of a script without spaces, or an emoji.
    pub(super) is_unspaced: bool,
    /// Whether this token and the previous one are both unspaced, with nothing between them.
    pub(super) continues_run: bool,
}

impl Tokens {
    /// Folds a text and splits it into tokens.
    pub fn of(text: &str) -> Self {
        let mut tokens = Self { folded: String::with_capacity(text.len()), spans: Vec::new() };
        let mut chars = text.char_indices().peekable();
        // Whether the last folded character became part of a token.
        let mut is_in_token = false;
        while let Some((start, first)) = chars.next() {
            // A character is folded together with the marks that follow it.
            while chars.next_if(|(_, next)| extends_character(*next)).is_some() {}
            let end = chars.peek().map_or(text.len(), |(next_start, _)| *next_start);
            let source = start..end;

            // A single byte is an ASCII character without marks, which only needs lowercasing.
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

    /// Adds a folded character to the last token or starts a new token with it, and returns `true`.
    /// If the character only separates tokens, it is dropped, and the result is `false`.
    ///
    /// `source` is where the character came from in the original text. `follows_token` is the
    /// result for the previous character.
    fn push(&mut self, c: char, source: &Range<usize>, follows_token: bool) -> bool {
        let is_mark = !c.is_ascii() && is_combining_mark(c);
        let is_unspaced = is_emoji(c) || (is_unspaced_script(c) && c.is_alphabetic());
        // A combining mark is only kept with the character that it belongs to.
        let is_retained = if is_mark { follows_token } else { is_unspaced || c.is_alphanumeric() };
        if !is_retained {
            return false;
        }

        let start = self.folded.len();
        self.folded.push(c);
        let end = self.folded.len();

        // The token that ends directly before this character, if there is one.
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

    /// The folded text of the token that `span` describes.
    pub(super) fn text(&self, span: &Span) -> &str {
        &self.folded[span.folded.clone()]
    }

    /// The token with this index, counted from 0. `None` if there are too few tokens.
    pub fn get(&self, position: usize) -> Option<&str> {
        self.spans.get(position).map(|span| self.text(span))
    }

    /// The tokens, in order.
    pub fn iter(&self) -> impl Iterator<Item = &str> {
        self.spans.iter().map(|span| self.text(span))
    }
}

/// Folds one character with its marks. The result can have several characters, as in `ss` for `ß`.
fn fold(character: &str) -> Vec<char> {
    let mut folded = String::new();
    let mut is_base_latin_or_greek = false;
    // NFKD splits a letter into its *base* and the accents that follow it.
    for c in character.nfkd().flat_map(char::to_lowercase).filter(|c| !is_ignorable(*c)) {
        let is_accent = matches!(c, '\u{300}'..='\u{36f}');
        if is_accent && is_base_latin_or_greek {
            continue;
        }
        if !is_accent {
            is_base_latin_or_greek = matches!(c, 'a'..='z' | 'ß'..='ʯ' | 'α'..='ω');
        }

        // NFKD leaves these letters as they are, so they are folded by hand.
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

    // Join the remaining marks to their bases again.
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

/// Whether folding drops a character: a soft hyphen, a joiner, a variation selector or a skin tone.
const fn is_ignorable(c: char) -> bool {
    matches!(c,
        '\u{ad}' | '\u{200c}' | '\u{200d}' | '\u{2060}' | '\u{fe00}'..='\u{fe0f}'
        | '\u{1f3fb}'..='\u{1f3ff}' | '\u{e0100}'..='\u{e01ef}')
}

/// Whether a character belongs to a script without spaces between words: Thai, Lao, Tibetan,
/// Myanmar, Khmer, kana, Bopomofo, Han or Yi.
const fn is_unspaced_script(c: char) -> bool {
    matches!(c,
        '\u{e00}'..='\u{109f}' | '\u{1780}'..='\u{17ff}' | '\u{3005}'..='\u{312f}'
        | '\u{31a0}'..='\u{a4cf}' | '\u{f900}'..='\u{faff}' | '\u{20000}'..='\u{3ffff}')
}

/// Whether a character is in one of the main Unicode ranges of emoji and similar symbols.
const fn is_emoji(c: char) -> bool {
    matches!(c, '⌚'..='⏿' | '☀'..='➿' | '⬅'..='⭕' | '\u{1f000}'..='\u{1faff}')
}
