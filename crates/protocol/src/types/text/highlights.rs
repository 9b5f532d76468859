//! Searches a text for the highlight words of many users at once.
//!
//! A *highlight word* is a word or phrase that a user wants to be notified of, as if it were their
//! name. A server puts the words of all users into one [`HighlightIndex`], which numbers them. It
//! then searches each message once, and compares the numbers found with those of each user.
//!
//! The rules are those of the clients' matcher in `mentions.rs`: only whole words match, and links
//! and code are not searched. Words are compared *folded*, which means without regard to case.
//! Unlike that matcher, the index also finds words that overlap: "free beer" contains "free",
//! "beer" and "free beer".

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use super::mentions::{Mentioned, folded, letters_of, word_continues};
use super::{Matcher, SpanParser};

/// The maximum number of characters that the search of one text examines. A text that needs more is
/// not normal conversation, and the rest of it is not searched.
const STEPS_MAX: usize = 5000;
/// The maximum number of words found in one text.
const FOUND_MAX: usize = 64;

/// An index of the highlight words of all users.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
#[doc(hidden)]
pub struct HighlightIndex {
    /// The number of each folded word. Words are numbered from 1 in insertion order.
    numbers: BTreeMap<String, usize>,
}

impl HighlightIndex {
    /// Adds a word, unless it is blank or too long. An existing word keeps its number.
    #[doc(hidden)]
    pub fn insert(&mut self, word: &str) {
        let Some(letters) = letters_of(word) else { return };
        let next_number = self.numbers.len() + 1;
        self.numbers.entry(letters.collect()).or_insert(next_number);
    }

    /// The number of the newest word, or 0 if the index is empty.
    #[doc(hidden)]
    pub fn last(&self) -> usize {
        self.numbers.len()
    }

    /// The number of a word, or `None` if the word is not in the index.
    #[doc(hidden)]
    pub fn number(&self, word: &str) -> Option<usize> {
        let folded_word: String = letters_of(word)?.collect();
        self.numbers.get(&folded_word).copied()
    }

    /// The numbers of the words that occur in a text, in ascending order and without duplicates.
    #[doc(hidden)]
    pub fn find_in(&self, text: &str) -> Vec<usize> {
        if self.numbers.is_empty() {
            return Vec::new();
        }

        // The parser skips links and code, and calls `Search::find` wherever a word can start. The
        // spans that it builds are not needed here.
        let search = Search { index: self, found: BTreeSet::new(), steps: 0 };
        let mut parser = SpanParser::of(text, search);
        parser.parse();
        parser.matcher.found.into_iter().collect()
    }

    /// The alphabetically first word that starts with a folded prefix, and the word's number. If
    /// the prefix itself is in the index, it is that first word.
    fn first_with_prefix(&self, prefix: &str) -> Option<(&str, usize)> {
        let from_prefix: (Bound<&str>, Bound<&str>) = (Bound::Included(prefix), Bound::Unbounded);
        let (word, number) = self.numbers.range::<str, _>(from_prefix).next()?;
        word.starts_with(prefix).then_some((word.as_str(), *number))
    }
}

/// The state of the search in one text.
struct Search<'a> {
    index: &'a HighlightIndex,
    /// The numbers of the words found so far.
    found: BTreeSet<usize>,
    /// How many characters have been examined. See [`STEPS_MAX`].
    steps: usize,
}

impl Matcher for Search<'_> {
    /// Records in `self.found` every word that `text` starts with.
    ///
    /// The result is always `None`. If a match were reported, the parser would continue after it,
    /// and miss the words that start inside it.
    fn find(&mut self, text: &str, _parser_steps: &mut usize) -> Option<(usize, Mentioned)> {
        let mut prefix = String::new();
        for (at, c) in text.char_indices() {
            if self.steps == STEPS_MAX || self.found.len() == FOUND_MAX {
                break;
            }
            self.steps += 1;

            prefix.extend(folded(c));
            let Some((word, number)) = self.index.first_with_prefix(&prefix) else { break };

            let end = at + c.len_utf8();
            if word == prefix.as_str() && !word_continues(c, text[end..].chars()) {
                self.found.insert(number);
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

    fn index_of(words: &[&str]) -> HighlightIndex {
        let mut index = HighlightIndex::default();
        words.iter().for_each(|word| index.insert(word));
        index
    }

    #[test]
    fn all_words_of_a_text_are_found_each_once_and_whole() {
        let index =
            index_of(&["free beer", "Free", " @BEER ", "soup", "beer garden", "free", "王芳"]);
        assert_eq!(index.find_in("free beer garden, FREE soups"), [1, 2, 3, 5]);
        assert_eq!(index.find_in("你好王芳在吗 `soup` https://x.org/soup"), [6]);
        assert_eq!(["fReE", "tea", ""].map(|word| index.number(word)), [Some(2), None, None]);
        assert_eq!((HighlightIndex::default().last(), index.last()), (0, 6));
    }

    #[test]
    fn search_effort_is_bounded() {
        let many: Vec<String> = (0..99).map(|n| format!("w{n}")).collect();
        let index = index_of(&many.iter().map(String::as_str).collect::<Vec<_>>());
        assert_eq!(index.find_in(&many.join(" ")).len(), FOUND_MAX);
        assert!(index.find_in(&format!("{}w1", "x ".repeat(STEPS_MAX))).is_empty());
    }

    proptest! {
        #[test]
        fn index_agrees_with_mention_matcher(
            word in "(a|b|ab|a b|é|王){1,3}",
            text in "(a|b|A| |@|-|é|王|`|http://a|\n){0,12}",
        ) {
            let matcher = MentionMatcher::new("", [word.as_str()], []);
            let is_mention = mentions_me(&spans(&text, &matcher));
            let is_found = !index_of(&[word.as_str()]).find_in(&text).is_empty();
            prop_assert_eq!(is_found, is_mention, "{:?}", word);
        }
    }
}
