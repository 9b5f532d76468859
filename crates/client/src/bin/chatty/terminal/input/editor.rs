//! A text editor with the keys of a shell. It turns keys and pastes into a multi-line text, and
//! does no terminal I/O. It serves the composer, in which the user types messages and commands, and
//! the query fields of the quick switcher, the emoji picker and the search panel.
//!
//! The text is one string, and all positions are byte offsets into it. The cursor moves by
//! grapheme, such as an emoji with its skin tone or a letter with its accents. The cost of a key
//! depends on the text near the cursor, not on the total length. A *line* ends at a line break, and
//! is wrapped into one or more *rows* for display.
//!
//! This file has the key bindings and the cursor movements. Changes to the text are in
//! `changes.rs`, and the rows are in `rows.rs`.
//!
//! A password in a command such as `/login` is shown as dots. A text that contains one cannot be
//! brought back by undo, by pasting cut text, or from the history of submitted texts.

mod changes;
mod rows;
#[cfg(test)]
mod tests;

use std::cell::Cell;
use std::collections::VecDeque;

use chatty_view::commands::grammar::password_at;
use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use unicode_segmentation::UnicodeSegmentation as _;

use changes::{Change, clean};

/// What a key did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Edited {
    /// The text changed.
    Text,
    /// At most the cursor moved.
    Cursor,
    /// The editor does not know this key.
    Nothing,
}

/// What the previous key did, if that affects the next one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum LastEdit {
    /// Nothing that affects the next key.
    #[default]
    Other,
    /// The key typed a character. The next character of the word joins the same undo step.
    Typed,
    /// The key cut text. Another cut is added to that text.
    Cut,
    /// The key moved up or down. Another such move aims for the same column.
    MovedVertically { column: usize },
}

/// The size of the area in which the text is shown.
#[derive(Clone, Copy, Debug, Default)]
struct ViewSize {
    columns: usize,
    rows_max: usize,
}

/// A text that is being edited, with its cursor, its undo steps and the history of submitted texts.
#[derive(Debug, Default)]
pub struct Editor {
    text: String,
    /// The cursor's byte offset in `text`.
    cursor: usize,
    /// The offset from which the rest of `text` is a password, if it contains one.
    password_start: Option<usize>,
    /// The submitted texts, oldest first.
    history: VecDeque<String>,
    /// The index of the history entry that was recalled into `text`. It is `history.len()` while
    /// the user is typing a new text.
    history_index: usize,
    /// The new text, which is set aside while a history entry is recalled.
    stashed_text: String,
    /// The undo steps, oldest first.
    changes: VecDeque<Change>,
    /// The text that was last cut, and that Ctrl-Y inserts.
    cut_text: String,
    last_edit: LastEdit,
    /// How often the text has changed. This shows whether a key changed it, without comparing
    /// texts.
    edit_count: u64,
    /// The size last passed to [`Self::view`], so that Up, Down and clicks follow the visible rows.
    view_size: Cell<ViewSize>,
}

impl Editor {
    /// The current text.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Replaces the whole text, for example with another conversation's draft. The cursor goes to
    /// the end, and the undo steps are discarded.
    pub fn set(&mut self, text: &str) {
        self.move_stash_to_history();
        self.text = clean(text);
        self.password_start = password_at(&self.text);
        self.cursor = self.text.len();
        self.history_index = self.history.len();
        self.changes.clear();
        self.last_edit = LastEdit::Other;
        self.edit_count += 1;
    }

    /// Moves the text into the history, and leaves the editor empty.
    pub fn finish(&mut self) {
        self.move_stash_to_history();
        let text = std::mem::take(&mut self.text);
        self.add_to_history(text);
        self.set("");
    }

    /// Inserts text at the cursor.
    pub fn insert(&mut self, text: &str) {
        self.replace_to_cursor(self.cursor, text);
    }

    /// Replaces the text between the offset `from` and the cursor.
    pub fn replace_to_cursor(&mut self, from: usize, text: &str) {
        self.last_edit = LastEdit::Other;
        self.replace(from, self.cursor, &clean(text));
    }

    /// The text before the cursor.
    pub fn before(&self) -> &str {
        self.slice(0, self.cursor)
    }

    /// The word that ends at the cursor. It is empty after a space.
    pub fn word(&self) -> &str {
        self.slice(0, self.cursor).rsplit(char::is_whitespace).next().unwrap_or_default()
    }

    /// Whether the cursor is in the first word.
    pub fn is_first_word(&self) -> bool {
        self.word().len() == self.cursor
    }

    /// Whether nothing follows the cursor.
    pub fn is_at_end(&self) -> bool {
        self.cursor == self.text.len()
    }

    /// Handles a key. Enter inserts a line break: sending is up to the caller.
    pub fn key(&mut self, key: KeyEvent) -> Edited {
        let edit_count_before = self.edit_count;
        let last_edit = std::mem::take(&mut self.last_edit);
        let control = key.modifiers.contains(KeyModifiers::CONTROL);
        let alt = key.modifiers.contains(KeyModifiers::ALT);
        let cursor = self.cursor;

        match key.code {
            // Moving the cursor.
            KeyCode::Home if control => self.cursor = 0,
            KeyCode::End if control => self.cursor = self.text.len(),
            KeyCode::Home => self.cursor = self.line_start(),
            KeyCode::End => self.cursor = self.line_end(),
            KeyCode::Left if control || alt => self.cursor = self.word_left(),
            KeyCode::Right if control || alt => self.cursor = self.word_right(),
            KeyCode::Left => self.cursor = self.grapheme_left(),
            KeyCode::Right => self.cursor = self.grapheme_right(),
            KeyCode::Up if !control => self.move_vertically(last_edit, -1),
            KeyCode::Down if !control => self.move_vertically(last_edit, 1),
            KeyCode::Char('a') if control => self.cursor = self.line_start(),
            KeyCode::Char('e') if control => self.cursor = self.line_end(),
            KeyCode::Char('b') if control => self.cursor = self.grapheme_left(),
            KeyCode::Char('f') if control => self.cursor = self.grapheme_right(),
            KeyCode::Char('b') if alt => self.cursor = self.word_left(),
            KeyCode::Char('f') if alt => self.cursor = self.word_right(),

            // Deleting a grapheme, and cutting a word.
            KeyCode::Backspace if control || alt => self.cut(last_edit, self.word_left(), cursor),
            KeyCode::Delete if control || alt => self.cut(last_edit, cursor, self.word_right()),
            KeyCode::Backspace => self.replace(self.grapheme_left(), cursor, ""),
            KeyCode::Delete => self.replace(cursor, self.grapheme_right(), ""),
            KeyCode::Char('h') if control => self.replace(self.grapheme_left(), cursor, ""),
            KeyCode::Char('d') if control => self.replace(cursor, self.grapheme_right(), ""),
            KeyCode::Char('w') if control => self.cut(last_edit, self.word_left(), cursor),
            KeyCode::Char('d') if alt => self.cut(last_edit, cursor, self.word_right()),

            // Cutting to the end or the start of the line. If the cursor is there already, the
            // `max` and the `min` take in the line break.
            KeyCode::Char('k') if control => {
                self.cut(last_edit, cursor, self.line_end().max(self.grapheme_right()));
            }
            KeyCode::Char('u') if control => {
                self.cut(last_edit, self.line_start().min(self.grapheme_left()), cursor);
            }

            // Bringing text back. Most terminals send Ctrl-_ and Ctrl-/ as Ctrl-7.
            KeyCode::Char('y') if control => self.paste_cut_text(),
            KeyCode::Char('_' | '7' | '/') if control => self.undo(),
            KeyCode::Char('z') if alt && !control => self.undo(),
            KeyCode::Char('p') | KeyCode::Up if control => {
                self.recall(self.history_index.saturating_sub(1));
            }
            KeyCode::Char('n') | KeyCode::Down if control => self.recall(self.history_index + 1),

            // Typing.
            KeyCode::Enter => self.replace(cursor, cursor, "\n"),
            KeyCode::Char('j') if control => self.replace(cursor, cursor, "\n"),
            KeyCode::Char(character) if !control && !alt && !character.is_control() => {
                self.type_char(last_edit, character);
            }
            _ => return Edited::Nothing,
        }

        if self.edit_count == edit_count_before { Edited::Cursor } else { Edited::Text }
    }

    /// The text between two offsets, or an empty string if they are not a valid range.
    fn slice(&self, from: usize, to: usize) -> &str {
        self.text.get(from..to).unwrap_or_default()
    }

    /// The offset one grapheme before the cursor, or 0 at the start of the text.
    fn grapheme_left(&self) -> usize {
        let grapheme = self.slice(0, self.cursor).graphemes(true).next_back();
        self.cursor - grapheme.map_or(0, str::len)
    }

    /// The offset one grapheme after the cursor, or the cursor's offset at the end of the text.
    fn grapheme_right(&self) -> usize {
        let grapheme = self.slice(self.cursor, self.text.len()).graphemes(true).next();
        self.cursor + grapheme.map_or(0, str::len)
    }

    /// The offset at which the cursor's line starts.
    fn line_start(&self) -> usize {
        self.slice(0, self.cursor).rfind('\n').map_or(0, |line_break| line_break + 1)
    }

    /// The offset at which the cursor's line ends, before its line break.
    fn line_end(&self) -> usize {
        let distance_to_break = self.slice(self.cursor, self.text.len()).find('\n');
        distance_to_break.map_or(self.text.len(), |distance| self.cursor + distance)
    }

    /// The offset of the nearest start of a word before the cursor.
    fn word_left(&self) -> usize {
        let up_to_word_end = self.slice(0, self.cursor).trim_end();
        let word = up_to_word_end.rsplit(char::is_whitespace).next().unwrap_or_default();
        up_to_word_end.len() - word.len()
    }

    /// The offset of the nearest end of a word after the cursor.
    fn word_right(&self) -> usize {
        let after_cursor = self.slice(self.cursor, self.text.len());
        let from_word_start = after_cursor.trim_start();
        let whitespace_len = after_cursor.len() - from_word_start.len();
        let word_len = from_word_start.find(char::is_whitespace).unwrap_or(from_word_start.len());
        self.cursor + whitespace_len + word_len
    }
}
