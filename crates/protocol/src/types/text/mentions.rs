//! Finds mentions in a message, so that a client can show them.
//!
//! A [`MentionMatcher`] is built for one *reader*, the user who sees the message. It looks for the
//! reader's name, for their *highlight words* (words that notify them as their name does), and for
//! the names of other users. Below, "name" covers all three. The parser in `text.rs` calls the
//! matcher at each position where a word can start.
//!
//! Names are compared *folded*, which means without regard to case, and match only as whole words:
//! `ann` is found in "Hi Ann!", but not in "annual". In scripts that don't separate words with
//! spaces, such as Chinese, a name matches anywhere.

use std::collections::BTreeMap;

use super::Matcher;

/// Case-folds a character for comparison, which can give several characters. Both Greek lowercase
/// sigmas fold to the same letter, as do the Turkish variants of i.
pub fn folded(c: char) -> impl Iterator<Item = char> {
    let c = match c {
        'İ' | 'ı' => 'i',
        'ς' => 'σ',
        c => c,
    };
    c.to_lowercase()
}

/// The maximum number of user names searched for in a text.
pub const PEOPLE_MAX: usize = 2000;
/// The maximum length of a name or word, in characters. Longer ones are ignored.
pub const MENTION_CHARS_MAX: usize = 100;

/// The node of the trie at which all names start.
const ROOT: usize = 0;

/// The names to search for in a text, as a trie of their folded letters. The nodes of the trie are
/// just numbers, starting with 0 for the root.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct MentionMatcher {
    /// The edges of the trie: for a node and a letter, the node that follows.
    edges: BTreeMap<(usize, char), usize>,
    /// The nodes at which a name ends, each with who that name mentions.
    ends: BTreeMap<usize, Mentioned>,
}

/// Who is mentioned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mentioned {
    /// The reader, by their name or one of their highlight words.
    Me,
    /// Another user.
    Somebody,
}

impl MentionMatcher {
    /// Creates a matcher from the reader's name, their highlight words and other users' names.
    pub fn new<'w, 'p>(
        me: &str,
        words: impl IntoIterator<Item = &'w str>,
        users: impl IntoIterator<Item = &'p str>,
    ) -> Self {
        let mut matcher = Self::default();
        matcher.add(me, Mentioned::Me);
        for word in words {
            matcher.add(word, Mentioned::Me);
        }
        for name in users.into_iter().take(PEOPLE_MAX) {
            matcher.add(name, Mentioned::Somebody);
        }
        matcher
    }

    /// Adds a name to the trie. A name that is already there keeps its meaning, so the reader's
    /// highlight words take precedence over other users' names.
    fn add(&mut self, name: &str, mentioned: Mentioned) {
        let Some(letters) = letters_of(name) else { return };
        let mut node = ROOT;
        for letter in letters {
            // One edge leads to each node but the root, so this is the first unused node number.
            let new_node = self.edges.len() + 1;
            node = *self.edges.entry((node, letter)).or_insert(new_node);
        }
        self.ends.entry(node).or_insert(mentioned);
    }
}

/// The folded letters of a name, without surrounding whitespace and any leading `@`. Returns `None`
/// if the name is empty or too long to be searched for.
pub(super) fn letters_of(name: &str) -> Option<impl Iterator<Item = char>> {
    let name = name.trim().trim_start_matches('@');
    if name.is_empty() || name.chars().count() > MENTION_CHARS_MAX {
        return None;
    }
    Some(name.chars().flat_map(folded))
}

impl Matcher for &MentionMatcher {
    /// Finds the longest name that `text` starts with as a whole word. Returns its length in bytes
    /// and who it mentions. Adds the number of characters examined to `steps`.
    fn find(&mut self, text: &str, steps: &mut usize) -> Option<(usize, Mentioned)> {
        let mut node = ROOT;
        let mut longest = None;
        for (at, c) in text.char_indices() {
            *steps += 1;
            for letter in folded(c) {
                let Some(next) = self.edges.get(&(node, letter)) else { return longest };
                node = *next;
            }

            let end = at + c.len_utf8();
            if let Some(mentioned) = self.ends.get(&node)
                && !word_continues(c, text[end..].chars())
            {
                longest = Some((end, *mentioned));
            }
        }
        longest
    }
}

/// Whether a possible match is only part of a longer word. This checks one end of the match:
/// `outer_letter` is its first or last letter, and `adjacent` yields the text beyond that letter,
/// the nearest character first.
pub(super) fn word_continues(outer_letter: char, mut adjacent: impl Iterator<Item = char>) -> bool {
    let is_word_char = |c: char| (c.is_alphanumeric() || c == '_') && !is_unspaced(c);
    match adjacent.next() {
        // `ann-marie`, `ann@example.org` and `ann~2` are not `ann`.
        Some('-' | '@' | '~') => adjacent.next().is_some_and(is_word_char),
        // A modifier always belongs to the word. Two letters only join if both their scripts
        // separate words with spaces.
        Some(c) => is_modifier(c) || (is_word_char(c) && !is_unspaced(outer_letter)),
        None => false,
    }
}

/// Whether a letter's script has no spaces between words, so that a name matches anywhere.
fn is_unspaced(c: char) -> bool {
    matches!(c,
        // Thai, Lao, Tibetan, Burmese; Khmer.
        '\u{e00}'..='\u{109f}' | '\u{1780}'..='\u{17ff}'
        // Japanese and Chinese; Korean.
        | '\u{3005}'..='\u{30ff}' | '\u{3400}'..='\u{9fff}' | '\u{f900}'..='\u{faff}'
        | '\u{20000}'..='\u{3ffff}' | '\u{ac00}'..='\u{d7a3}')
}

/// Whether a character modifies the preceding letter or emoji.
fn is_modifier(c: char) -> bool {
    // Each Indian script has a block of 128 code points. Two of its combining marks, the nukta and
    // the virama, are at the same offsets in every block.
    const NUKTA_OFFSET: u32 = 0x3c;
    const VIRAMA_OFFSET: u32 = 0x4d;
    let is_indian_mark = matches!(c, '\u{900}'..='\u{d7f}')
        && matches!(u32::from(c) % 128, NUKTA_OFFSET | VIRAMA_OFFSET);

    is_indian_mark
        // Combining accents, Thai marks, joiners, variation selectors and skin tones.
        || matches!(c,
            '\u{300}'..='\u{36f}' | '\u{e47}'..='\u{e4e}' | '\u{200c}'..='\u{200d}'
            | '\u{fe00}'..='\u{fe0f}' | '\u{1f3fb}'..='\u{1f3ff}')
}
