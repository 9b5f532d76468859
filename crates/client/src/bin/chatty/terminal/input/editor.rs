//! The composer's text editor. It turns keys and pastes into a multi-line text and does no terminal
//! I/O.
//!
//! The text is one string and the cursor is an offset into it. Movement is by grapheme cluster,
//! such as an emoji with its skin tone or a letter with its accents. The cost of a key depends on
//! the text near the cursor, not on the total length.
//!
//! Key bindings are here, text changes in `changes.rs`, and layout in `rows.rs`.
//!
//! A password is shown as dots, and its line cannot be recovered by undo, Ctrl-Y or Ctrl-Up.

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
    #[default]
    Other,
    /// It typed a character. The next one joins the same undo step.
    Typed,
    /// It cut text. The next cut is added to it.
    Cut,
    /// It moved up or down, starting from this column.
    Row(usize),
}

/// The state of the composer.
#[derive(Debug, Default)]
pub struct Editor {
    text: String,
    /// In bytes.
    cursor: usize,
    /// The offset at which a password starts.
    password: Option<usize>,
    /// The submitted texts, oldest first.
    history: VecDeque<String>,
    /// The index of the history entry being edited. One past the end means a new text.
    at: usize,
    /// The new text, while an older one is being edited.
    draft: String,
    changes: VecDeque<Change>,
    /// The text that Ctrl-Y inserts.
    cut: String,
    last: LastEdit,
    /// Counts changes of the text.
    edits: u64,
    /// The columns and rows of the last view. Up, Down and the mouse follow the visible layout.
    size: Cell<(usize, usize)>,
}

impl Editor {
    /// The current text.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Replaces the text, for another conversation. The undo history is cleared.
    pub fn set(&mut self, text: &str) {
        self.keep_draft();
        self.text = clean(text);
        self.password = password_at(&self.text);
        self.cursor = self.text.len();
        self.at = self.history.len();
        self.changes.clear();
        self.last = LastEdit::Other;
        self.edits += 1;
    }

    /// Clears the text and adds it to the history.
    pub fn finish(&mut self) {
        self.keep_draft();
        let text = std::mem::take(&mut self.text);
        self.remember(text);
        self.set("");
    }

    /// Inserts text at the cursor.
    pub fn insert(&mut self, text: &str) {
        self.replace_to_cursor(self.cursor, text);
    }

    /// Replaces the text from `from` to the cursor.
    pub fn replace_to_cursor(&mut self, from: usize, text: &str) {
        self.last = LastEdit::Other;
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
        let edits = self.edits;
        let last = std::mem::take(&mut self.last);
        let control = key.modifiers.contains(KeyModifiers::CONTROL);
        let alt = key.modifiers.contains(KeyModifiers::ALT);
        let here = self.cursor;
        match (key.code, control, alt) {
            (KeyCode::Home, true, _) => self.cursor = 0,
            (KeyCode::End, true, _) => self.cursor = self.text.len(),
            (KeyCode::Char('a'), true, _) | (KeyCode::Home, ..) => self.cursor = self.line_start(),
            (KeyCode::Char('e'), true, _) | (KeyCode::End, ..) => self.cursor = self.line_end(),
            (KeyCode::Char('b'), true, _) | (KeyCode::Left, false, false) => {
                self.cursor = self.left();
            }
            (KeyCode::Char('f'), true, _) | (KeyCode::Right, false, false) => {
                self.cursor = self.right();
            }
            (KeyCode::Char('b'), _, true) | (KeyCode::Left, ..) => self.cursor = self.word_left(),
            (KeyCode::Char('f'), _, true) | (KeyCode::Right, ..) => self.cursor = self.word_right(),
            (KeyCode::Char('h'), true, _) | (KeyCode::Backspace, false, false) => {
                self.replace(self.left(), here, "");
            }
            (KeyCode::Char('d'), true, _) | (KeyCode::Delete, false, false) => {
                self.replace(here, self.right(), "");
            }
            (KeyCode::Char('w'), true, _) | (KeyCode::Backspace, ..) => {
                self.cut(last, self.word_left(), here);
            }
            (KeyCode::Char('d'), _, true) | (KeyCode::Delete, ..) => {
                self.cut(last, here, self.word_right());
            }
            // At the end of a line, this cuts the line break.
            (KeyCode::Char('k'), true, _) => {
                self.cut(last, here, self.line_end().max(self.right()));
            }
            (KeyCode::Char('u'), true, _) => {
                self.cut(last, self.line_start().min(self.left()), here);
            }
            (KeyCode::Char('y'), true, _) => self.yank(),
            // Ctrl-_ reaches a program as Ctrl-7 from most terminals, and so does Ctrl-/.
            (KeyCode::Char('_' | '7' | '/'), true, _) | (KeyCode::Char('z'), false, true) => {
                self.undo()
            }
            (KeyCode::Char('p') | KeyCode::Up, true, _) => self.recall(self.at.saturating_sub(1)),
            (KeyCode::Char('n') | KeyCode::Down, true, _) => self.recall(self.at + 1),
            (KeyCode::Up, ..) => self.step(last, -1),
            (KeyCode::Down, ..) => self.step(last, 1),
            (KeyCode::Char('j'), true, _) | (KeyCode::Enter, ..) => self.replace(here, here, "\n"),
            (KeyCode::Char(c), false, false) if !c.is_control() => self.type_char(last, c),
            _ => return Edited::Nothing,
        }
        if self.edits == edits { Edited::Cursor } else { Edited::Text }
    }

    fn slice(&self, from: usize, to: usize) -> &str {
        self.text.get(from..to).unwrap_or_default()
    }

    fn left(&self) -> usize {
        let sign = self.slice(0, self.cursor).graphemes(true).next_back();
        self.cursor - sign.map_or(0, str::len)
    }

    fn right(&self) -> usize {
        let sign = self.slice(self.cursor, self.text.len()).graphemes(true).next();
        self.cursor + sign.map_or(0, str::len)
    }

    fn line_start(&self) -> usize {
        self.slice(0, self.cursor).rfind('\n').map_or(0, |at| at + 1)
    }

    fn line_end(&self) -> usize {
        let end = self.slice(self.cursor, self.text.len()).find('\n');
        end.map_or(self.text.len(), |at| self.cursor + at)
    }

    fn word_left(&self) -> usize {
        let before = self.slice(0, self.cursor).trim_end();
        before.len() - before.rsplit(char::is_whitespace).next().map_or(0, str::len)
    }

    fn word_right(&self) -> usize {
        let after = self.slice(self.cursor, self.text.len());
        let word = after.trim_start();
        let length = word.find(char::is_whitespace).unwrap_or(word.len());
        self.cursor + after.len() - word.len() + length
    }
}
