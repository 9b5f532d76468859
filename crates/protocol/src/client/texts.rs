//! Remembers recent translatable texts, so that an application can translate the English in an
//! event.
//!
//! A [`Text`] has a code and arguments, from which it is translated, and its English wording. The
//! client's events carry only the English, because their types are part of a released API. A server
//! therefore sends the whole text in a [`TextCode`] update, just before the item that contains the
//! English. The client stores those texts here, along with its own, and `Client::text_of` looks
//! them up by their English.

use std::collections::VecDeque;

use crate::features::text_code::TextCode;
use crate::features::{FeatureUpdate as _, fixed_texts};
use crate::types::translatable::Text;
use crate::wire::session::RawUpdate;

/// The maximum number of texts that are remembered.
const TEXTS_MAX: usize = 256;
/// The size of the largest update that is remembered, in bytes.
const UPDATE_BYTES_MAX: usize = 8192;

/// The most recent texts, oldest first. No two have the same English.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct RecentTexts(VecDeque<Text>);

impl RecentTexts {
    /// Remembers a text, and returns its English.
    pub(super) fn note(&mut self, text: Text) -> String {
        let english = text.to_string();
        // A `Text` dereferences to its English.
        self.0.retain(|known| **known != *english);
        if self.0.len() >= TEXTS_MAX {
            self.0.pop_front();
        }
        self.0.push_back(text);
        english
    }

    /// Remembers the text in a [`TextCode`] update, unless it is too large or malformed. Returns
    /// whether the update was a `TextCode`, which needs no further handling.
    pub(super) fn on_update(&mut self, update: &RawUpdate) -> bool {
        if update.what.len() <= UPDATE_BYTES_MAX
            && let Some(text) = TextCode::read(update).and_then(TextCode::into_text)
        {
            self.note(text);
        }
        update.number == TextCode::NUMBER
    }

    /// Finds the text with this English, among the recent texts and then among the fixed ones that
    /// every client knows. If it is neither, the result has no code and can't be translated.
    pub(super) fn find(&self, english: &str) -> Text {
        let recent = self.0.iter().rfind(|known| **known == english).cloned();
        recent.or_else(|| fixed_texts::find(english)).unwrap_or_else(|| english.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::text;

    #[test]
    fn oldest_and_oversized_texts_lose_their_code() {
        let mut texts = RecentTexts::default();
        let long = "x".repeat(UPDATE_BYTES_MAX);
        for name in (0..=TEXTS_MAX).map(|n| n.to_string()).chain([long.clone()]) {
            assert!(texts.on_update(&TextCode::of(&text!("c", "{name}", name)).to_raw()));
        }

        // The text "0" was evicted, and the long one was never stored.
        let has_code = ["0", "1", &long].map(|english| texts.find(english).code().is_some());
        assert_eq!(has_code, [false, true, false]);
    }
}
