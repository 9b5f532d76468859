//! The codes and arguments of recent English texts. Events carry only the English, because their types are frozen.

use std::collections::VecDeque;

use crate::features::text_code::TextCode;
use crate::features::{FeatureUpdate as _, fixed_texts};
use crate::types::translatable::Text;
use crate::wire::session::RawUpdate;

/// The maximum number of texts that are remembered.
const TEXTS_MAX: usize = 256;
/// The size of the largest update that is remembered, in bytes.
const UPDATE_BYTES_MAX: usize = 8192;

/// The texts, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct RecentTexts(VecDeque<Text>);

impl RecentTexts {
    /// Remembers a text, and returns its English.
    pub(super) fn note(&mut self, text: Text) -> String {
        let english = text.to_string();
        self.0.retain(|known| **known != *english);
        if self.0.len() >= TEXTS_MAX {
            self.0.pop_front();
        }
        self.0.push_back(text);
        english
    }

    /// Handles an update if it is a [`TextCode`], and returns whether it was.
    pub(super) fn on_update(&mut self, update: &RawUpdate) -> bool {
        if update.what.len() <= UPDATE_BYTES_MAX
            && let Some(text) = TextCode::read(update).and_then(TextCode::into_text)
        {
            self.note(text);
        }
        update.number == TextCode::NUMBER
    }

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
        let has_code = ["0", "1", &long].map(|english| texts.find(english).code().is_some());
        assert_eq!(has_code, [false, true, false]);
    }
}
