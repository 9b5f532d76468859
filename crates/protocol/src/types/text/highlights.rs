//! Searches a text for the highlight words of many users at once. A word is found exactly where it
//! would mention its user.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use super::mentions::{Mentioned, folded, letters_of, word_continues};
use super::{Matcher, SpanParser};

/// The maximum number of letters compared per text. A text that needs more is not normal
/// conversation.
const STEPS_MAX: usize = 5000;
/// The maximum number of words found in one text.
const FOUND_MAX: usize = 64;

/// An index of the highlight words of all users.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
#[doc(hidden)]
pub struct HighlightIndex {
    /// The folded words, numbered from 1 in insertion order.
    numbers: BTreeMap<String, usize>,
}

impl HighlightIndex {
    /// Adds a word. An existing word keeps its number.
    #[doc(hidden)]
    pub fn insert(&mut self, word: &str) {
        let Some(letters) = letters_of(word) else { return };
        let next = self.numbers.len() + 1;
        self.numbers.entry(letters.collect()).or_insert(next);
    }

    /// The highest number assigned, or 0 if there is none.
    #[doc(hidden)]
    pub fn last(&self) -> usize {
        self.numbers.len()
    }

    /// The number of a word.
    #[doc(hidden)]
    pub fn number(&self, word: &str) -> Option<usize> {
        self.numbers.get(&letters_of(word)?.collect::<String>()).copied()
    }

    /// The numbers of the words that occur in a text.
    #[doc(hidden)]
    pub fn find_in(&self, text: &str) -> Vec<usize> {
        if self.numbers.is_empty() {
            return Vec::new();
        }
        let search = Search { words: self, found: BTreeSet::new(), looks: 0 };
        let mut reader = SpanParser::of(text, search);
        reader.parse();
        reader.matcher.found.into_iter().collect()
    }
}

/// A search in one text.
struct Search<'a> {
    words: &'a HighlightIndex,
    found: BTreeSet<usize>,
    looks: usize,
}

impl Matcher for Search<'_> {
    /// Records all words that start here. Others may start inside them, so the search continues
    /// after the first letter.
    fn find(&mut self, text: &str, _: &mut usize) -> Option<(usize, Mentioned)> {
        let mut begun = String::new();
        for (at, c) in text.char_indices() {
            if self.looks == STEPS_MAX || self.found.len() == FOUND_MAX {
                return None;
            }

            self.looks += 1;
            begun.extend(folded(c));
            let from: (Bound<&str>, Bound<&str>) = (Bound::Included(&begun), Bound::Unbounded);
            let (word, number) = self.words.numbers.range::<str, _>(from).next()?;
            if !word.starts_with(&begun) {
                return None;
            }

            if *word == begun && !word_continues(c, text[at + c.len_utf8()..].chars()) {
                self.found.insert(*number);
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::text::{MentionMatcher, mentions_me, spans};
    use proptest::prelude::*;

    fn words(all: &[&str]) -> HighlightIndex {
        let mut words = HighlightIndex::default();
        all.iter().for_each(|word| words.insert(word));
        words
    }

    #[test]
    fn all_words_of_a_text_are_found_each_once_and_whole() {
        let words = words(&["free beer", "Free", " @BEER ", "soup", "beer garden", "free", "王芳"]);
        assert_eq!(words.find_in("free beer garden, FREE soups"), [1, 2, 3, 5]);
        assert_eq!(words.find_in("你好王芳在吗 `soup` https://x.org/soup"), [6]);
        assert_eq!(["fReE", "tea", ""].map(|word| words.number(word)), [Some(2), None, None]);
        assert_eq!((HighlightIndex::default().last(), words.last()), (0, 6));
    }

    #[test]
    fn search_effort_is_bounded() {
        let many: Vec<String> = (0..99).map(|n| format!("w{n}")).collect();
        let words = words(&many.iter().map(String::as_str).collect::<Vec<_>>());
        assert_eq!(words.find_in(&many.join(" ")).len(), FOUND_MAX);
        assert!(words.find_in(&format!("{}w1", "x ".repeat(STEPS_MAX))).is_empty());
    }

    proptest! {
        #[test]
        fn index_agrees_with_mention_matcher(
            word in "(a|b|ab|a b|é|王){1,3}",
            text in "(a|b|A| |@|-|é|王|`|http://a|\n){0,12}",
        ) {
            let mentions = mentions_me(&spans(&text, &MentionMatcher::new("", [word.as_str()], [])));
            prop_assert_eq!(!words(&[word.as_str()]).find_in(&text).is_empty(), mentions, "{:?}", word);
        }
    }
}
