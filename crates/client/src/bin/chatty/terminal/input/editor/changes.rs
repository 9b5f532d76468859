//! The operations that change the [`Editor`]'s text: typing, cutting, pasting, undo, and recalling
//! a text from the *history* of submitted ones. Positions are byte offsets into the text.
//!
//! When the user recalls a history entry, the new text that they were typing is *stashed*. It comes
//! back when they move past the newest entry, as in a shell.
//!
//! A text that contains a password is kept out of the undo steps, the cut text, the stash and the
//! history. Where a method takes `last_edit`, that is what the previous key did.

use std::collections::VecDeque;

use chatty_view::commands::grammar::password_at;

use super::{Editor, LastEdit};

/// The maximum number of history entries.
const HISTORY_MAX: usize = 500;
/// The maximum number of undo steps.
const CHANGES_MAX: usize = 200;
/// The most bytes of text in the history. The same limit applies separately to the undo steps.
const BYTES_MAX: usize = 8 * 1024 * 1024;

const LINE_SEPARATOR: char = '\u{2028}';
const PARAGRAPH_SEPARATOR: char = '\u{2029}';
const BYTE_ORDER_MARK: char = '\u{feff}';

/// An undo step: at the offset `start`, the text `removed` was replaced by `inserted_len` bytes.
#[derive(Debug)]
pub(super) struct Change {
    start: usize,
    removed: String,
    inserted_len: usize,
}

impl Editor {
    /// Inserts a typed character. The characters of a word share one undo step.
    pub(super) fn type_char(&mut self, last_edit: LastEdit, character: char) {
        let mut bytes = [0; 4];
        let typed = character.encode_utf8(&mut bytes);
        let continues_word = last_edit == LastEdit::Typed && !character.is_whitespace();
        if continues_word && let Some(change) = self.changes.back_mut() {
            change.inserted_len += typed.len();
            self.replace_without_undo(self.cursor, self.cursor, typed);
        } else {
            self.replace(self.cursor, self.cursor, typed);
        }
        self.last_edit = LastEdit::Typed;
    }

    /// Removes a range next to the cursor, and keeps it for Ctrl-Y. Consecutive cuts are joined.
    pub(super) fn cut(&mut self, last_edit: LastEdit, from: usize, to: usize) {
        if self.password_start.is_some() {
            return self.replace(from, to, "");
        }

        let removed = self.slice(from, to).to_owned();
        let is_before_cursor = from < self.cursor;
        match last_edit {
            LastEdit::Cut if is_before_cursor => self.cut_text.insert_str(0, &removed),
            LastEdit::Cut => self.cut_text.push_str(&removed),
            // Cutting nothing must not discard the text that was cut earlier.
            _ if removed.is_empty() => return,
            _ => self.cut_text = removed,
        }
        self.replace(from, to, "");
        self.last_edit = LastEdit::Cut;
    }

    /// Inserts the cut text. If the editor then holds a password, the cut text may be part of it,
    /// and is not kept for another paste.
    pub(super) fn paste_cut_text(&mut self) {
        let pasted = std::mem::take(&mut self.cut_text);
        self.replace(self.cursor, self.cursor, &pasted);
        if self.password_start.is_none() {
            self.cut_text = pasted;
        }
    }

    /// Replaces a range and records an undo step.
    pub(super) fn replace(&mut self, from: usize, to: usize, replacement: &str) {
        let removed = self.slice(from, to).to_owned();
        if removed.is_empty() && replacement.is_empty() {
            return;
        }
        self.changes.push_back(Change { start: from, removed, inserted_len: replacement.len() });
        drop_oldest(&mut self.changes, CHANGES_MAX, |change| change.removed.len());
        self.replace_without_undo(from, to, replacement);
    }

    /// Replaces a range without recording an undo step, and puts the cursor after the new text.
    fn replace_without_undo(&mut self, from: usize, to: usize, replacement: &str) {
        let had_password = self.password_start.is_some();
        self.text.replace_range(from..to, "");
        self.text.insert_str(from, replacement);
        self.cursor = from + replacement.len();

        // The undo steps could bring back a password, or a part of it.
        self.password_start = password_at(&self.text);
        if had_password || self.password_start.is_some() {
            self.changes.clear();
        }
        self.edit_count += 1;
    }

    /// Reverts the last undo step. The result counts as a new text, not as a history entry.
    pub(super) fn undo(&mut self) {
        if let Some(Change { start, removed, inserted_len }) = self.changes.pop_back() {
            self.replace_without_undo(start, start + inserted_len, &removed);
            self.history_index = self.history.len();
        }
    }

    /// Replaces the text with the history entry at `index`. The index `history.len()` stands for
    /// the stashed text.
    pub(super) fn recall(&mut self, index: usize) {
        if index > self.history.len() || index == self.history_index {
            return;
        }

        let is_leaving_new_text = self.history_index == self.history.len();
        if is_leaving_new_text {
            let has_password = self.password_start.is_some();
            self.stashed_text = if has_password { String::new() } else { self.text.clone() };
        }

        let recalled = self.history.get(index).unwrap_or(&self.stashed_text).clone();
        self.replace(0, self.text.len(), &recalled);
        self.history_index = index;
    }

    /// Empties the stash, before the text is submitted or replaced. If a history entry is recalled,
    /// the stashed text would be lost, so it is added to the history.
    pub(super) fn move_stash_to_history(&mut self) {
        let stashed = std::mem::take(&mut self.stashed_text);
        let is_entry_recalled = self.history_index < self.history.len();
        if is_entry_recalled {
            self.add_to_history(stashed);
        }
    }

    /// Adds a text to the history, unless it is blank, repeats the last entry or has a password.
    pub(super) fn add_to_history(&mut self, text: String) {
        let is_new = !text.trim().is_empty() && self.history.back() != Some(&text);
        if is_new && password_at(&text).is_none() {
            self.history.push_back(text);
            drop_oldest(&mut self.history, HISTORY_MAX, String::len);
        }
    }
}

/// Drops the oldest entries until at most `count_max` entries and [`BYTES_MAX`] bytes are left. The
/// newest entry stays, however large it is.
fn drop_oldest<T>(entries: &mut VecDeque<T>, count_max: usize, bytes_of: impl Fn(&T) -> usize) {
    let mut total_bytes: usize = entries.iter().map(&bytes_of).sum();
    while entries.len() > count_max || (entries.len() > 1 && total_bytes > BYTES_MAX) {
        total_bytes -= entries.pop_front().map_or(0, |oldest| bytes_of(&oldest));
    }
}

/// Normalizes line endings to `\n`, and removes control characters and byte order marks.
pub(super) fn clean(text: &str) -> String {
    let mut cleaned = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(offset) = rest.find(needs_cleaning) {
        let (plain, from_unwanted) = rest.split_at(offset);
        cleaned.push_str(plain);

        // Skip the unwanted character, or both characters of `\r\n`.
        let mut characters = from_unwanted.chars();
        let unwanted = characters.next();
        rest = characters.as_str();
        if unwanted == Some('\r') {
            rest = rest.strip_prefix('\n').unwrap_or(rest);
        }

        let is_line_ending = matches!(unwanted, Some('\r' | LINE_SEPARATOR | PARAGRAPH_SEPARATOR));
        if is_line_ending {
            cleaned.push('\n');
        }
    }
    cleaned.push_str(rest);
    cleaned
}

/// Whether [`clean`] replaces or removes this character.
fn needs_cleaning(character: char) -> bool {
    match character {
        '\n' | '\t' => false,
        LINE_SEPARATOR | PARAGRAPH_SEPARATOR | BYTE_ORDER_MARK => true,
        _ => character.is_control(),
    }
}
