//! Matches mentions: names and highlight words, as whole words in any script.

use std::collections::BTreeMap;

use super::Matcher;

/// Case-folds a letter for comparison. Both Greek lowercase sigmas are equal, as are the Turkish
/// variants of i.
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

/// The names and highlight words to search for in a text.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct MentionMatcher {
    /// The edges of a trie, by node and letter. The root is node 0.
    next: BTreeMap<(usize, char), usize>,
    /// The nodes at which a name ends.
    ends: BTreeMap<usize, Mentioned>,
}

/// Who is mentioned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mentioned {
    Me,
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

    fn add(&mut self, name: &str, mentioned: Mentioned) {
        let Some(letters) = letters_of(name) else { return };
        let mut node = 0;
        for letter in letters {
            // Every node except the root has one edge that leads to it.
            let new_node = self.next.len() + 1;
            node = *self.next.entry((node, letter)).or_insert(new_node);
        }
        self.ends.entry(node).or_insert(mentioned);
    }
}

/// The folded letters of a name or word, or `None` if it is not searched for.
pub(super) fn letters_of(name: &str) -> Option<impl Iterator<Item = char>> {
    let name = name.trim().trim_start_matches('@');
    let is_wanted = !name.is_empty() && name.chars().count() <= MENTION_CHARS_MAX;
    if !is_wanted {
        return None;
    }
    Some(name.chars().flat_map(folded))
}

impl Matcher for &MentionMatcher {
    /// Finds the longest name or word that the text starts with.
    fn find(&mut self, text: &str, steps: &mut usize) -> Option<(usize, Mentioned)> {
        let mut node = 0;
        let mut found = None;
        for (at, c) in text.char_indices() {
            *steps += 1;
            for letter in folded(c) {
                let Some(next) = self.next.get(&(node, letter)) else { return found };
                node = *next;
            }

            let end = at + c.len_utf8();
            if let Some(mentioned) = self.ends.get(&node)
                && !word_continues(c, text[end..].chars())
            {
                found = Some((end, *mentioned));
            }
        }
        found
    }
}

/// Whether a word continues into the adjacent text. `edge` is the word's first or last letter, and
/// `beside` yields the characters next to it, the nearest first.
pub(super) fn word_continues(edge: char, mut beside: impl Iterator<Item = char>) -> bool {
    let is_letter = |c: char| (c.is_alphanumeric() || c == '_') && !is_unspaced(c);
    match beside.next() {
        // `ann-marie`, `ann@example.org` and `ann~2` are not `ann`.
        Some('-' | '@' | '~') => beside.next().is_some_and(is_letter),
        Some(c) => is_modifier(c) || (is_letter(c) && !is_unspaced(edge)),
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
    // Nukta and virama have the same offsets in the blocks of all Indian scripts.
    let is_indian = matches!(c, '\u{900}'..='\u{d7f}') && matches!(u32::from(c) % 128, 0x3c | 0x4d);
    is_indian
        // Combining accents, Thai marks, joiners, variation selectors and skin tones.
        || matches!(c,
            '\u{300}'..='\u{36f}' | '\u{e47}'..='\u{e4e}' | '\u{200c}'..='\u{200d}'
            | '\u{fe00}'..='\u{fe0f}' | '\u{1f3fb}'..='\u{1f3ff}')
}
