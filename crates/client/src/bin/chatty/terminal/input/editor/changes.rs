//! The operations that change the [`Editor`]'s text: typing, cutting, pasting, undo, and recalling
//! a text from the history of submitted ones.
//!
//! A text that contains a password is kept out of the undo steps, the cut text and the history.
//! Where a method takes `last`, that is what the previous key did.

use std::collections::VecDeque;

use chatty_view::commands::grammar::password_at;

use super::{Editor, LastEdit};

/// The maximum number of history entries.
const HISTORY_MAX: usize = 500;
/// The maximum number of undo steps.
const CHANGES_MAX: usize = 200;
/// The size limit of the history, and of the undo steps.
const BYTES_MAX: usize = 8 * 1024 * 1024;

/// An undo step: at the offset `at`, the text `removed` was replaced by `inserted_len` bytes.
#[derive(Debug)]
pub(super) struct Change {
    at: usize,
    removed: String,
    inserted_len: usize,
}

impl Editor {
    /// Types a character. A word is one undo step.
    pub(super) fn type_char(&mut self, last: LastEdit, character: char) {
        let mut bytes = [0; 4];
        let typed = character.encode_utf8(&mut bytes);
        let continues_word = last == LastEdit::Typed && !character.is_whitespace();
        if continues_word && let Some(change) = self.changes.back_mut() {
            change.inserted_len += typed.len();
            self.swap(self.cursor, self.cursor, typed);
        } else {
            self.replace(self.cursor, self.cursor, typed);
        }
        self.last = LastEdit::Typed;
    }

    /// Cuts a range for Ctrl-Y. Consecutive cuts are joined.
    pub(super) fn cut(&mut self, last: LastEdit, from: usize, to: usize) {
        if self.password.is_some() {
            return self.replace(from, to, "");
        }

        let piece = self.slice(from, to).to_owned();
        match last {
            LastEdit::Cut if from < self.cursor => self.cut.insert_str(0, &piece),
            LastEdit::Cut => self.cut.push_str(&piece),
            _ if piece.is_empty() => return,
            _ => self.cut = piece,
        }
        self.replace(from, to, "");
        self.last = LastEdit::Cut;
    }

    /// Inserts the cut text. If it became part of a password, it is not kept for another paste.
    pub(super) fn yank(&mut self) {
        let piece = std::mem::take(&mut self.cut);
        self.replace(self.cursor, self.cursor, &piece);
        if self.password.is_none() {
            self.cut = piece;
        }
    }

    /// Replaces a range and records an undo step.
    pub(super) fn replace(&mut self, from: usize, to: usize, with: &str) {
        let removed = self.slice(from, to).to_owned();
        if removed.is_empty() && with.is_empty() {
            return;
        }
        self.changes.push_back(Change { at: from, removed, inserted_len: with.len() });
        bound(&mut self.changes, CHANGES_MAX, |change| change.removed.len());
        self.swap(from, to, with);
    }

    /// Replaces a range without recording an undo step, and puts the cursor after the new text.
    fn swap(&mut self, from: usize, to: usize, with: &str) {
        let had_password = self.password.is_some();
        self.text.replace_range(from..to, "");
        self.text.insert_str(from, with);
        self.cursor = from + with.len();
        self.password = password_at(&self.text);
        if had_password || self.password.is_some() {
            self.changes.clear();
        }
        self.edits += 1;
    }

    pub(super) fn undo(&mut self) {
        if let Some(Change { at, removed, inserted_len }) = self.changes.pop_back() {
            self.swap(at, at + inserted_len, &removed);
            self.at = self.history.len();
        }
    }

    /// Shows the history entry with this index. One past the last entry is the user's draft.
    pub(super) fn recall(&mut self, at: usize) {
        if at > self.history.len() || at == self.at {
            return;
        }

        if self.at == self.history.len() {
            self.draft = if self.password.is_some() { String::new() } else { self.text.clone() };
        }
        let text = self.history.get(at).unwrap_or(&self.draft).clone();
        self.replace(0, self.text.len(), &text);
        self.at = at;
    }

    /// Moves the draft into the history if a history entry is being edited in its place. The draft
    /// would otherwise be lost.
    pub(super) fn keep_draft(&mut self) {
        let draft = std::mem::take(&mut self.draft);
        if self.at < self.history.len() {
            self.remember(draft);
        }
    }

    /// Adds a text to the history, unless it is blank, repeats the last entry or has a password.
    pub(super) fn remember(&mut self, text: String) {
        let is_new = !text.trim().is_empty() && self.history.back() != Some(&text);
        if is_new && password_at(&text).is_none() {
            self.history.push_back(text);
            bound(&mut self.history, HISTORY_MAX, String::len);
        }
    }
}

/// Drops the oldest entries until the rest is within the limits. The newest always stays.
fn bound<T>(entries: &mut VecDeque<T>, count_max: usize, bytes: impl Fn(&T) -> usize) {
    let mut sum: usize = entries.iter().map(&bytes).sum();
    while entries.len() > count_max || (entries.len() > 1 && sum > BYTES_MAX) {
        sum -= entries.pop_front().map_or(0, |oldest| bytes(&oldest));
    }
}

/// Normalizes line endings to `\n`, and removes control characters and byte order marks.
pub(super) fn clean(text: &str) -> String {
    let mut clean = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find(needs_cleaning) {
        let (plain, unclean) = rest.split_at(at);
        clean.push_str(plain);

        let mut characters = unclean.chars();
        let character = characters.next();
        rest = characters.as_str();
        if character == Some('\r') {
            rest = rest.strip_prefix('\n').unwrap_or(rest);
        }
        if matches!(character, Some('\r' | '\u{2028}' | '\u{2029}')) {
            clean.push('\n');
        }
    }
    clean.push_str(rest);
    clean
}

/// Whether [`clean`] replaces or removes this character.
fn needs_cleaning(character: char) -> bool {
    match character {
        '\n' | '\t' => false,
        // The line separator, the paragraph separator and the byte order mark.
        '\u{2028}' | '\u{2029}' | '\u{feff}' => true,
        _ => character.is_control(),
    }
}
