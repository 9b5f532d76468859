//! Tab completion in the composer, the field in which the user types.
//!
//! The first Tab replaces the word before the cursor with the first *candidate*, and each further
//! Tab replaces that with the next one. For example, `t` becomes `Tom: ` and then `Tim: `. The path
//! of `/upload` or `/save` is completed from the file system. For all other words, such as names
//! and commands, the caller supplies the candidates.

use super::editor::Editor;
use crate::transfers::paths;

/// The direction in which to cycle through the candidates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CycleDirection {
    /// Forwards.
    Next,
    /// Backwards.
    Previous,
}

/// The candidates for a word, while one of them is in the composer.
#[derive(Debug)]
pub struct Completion {
    candidates: Vec<String>,
    /// The index of the candidate that is in the composer.
    current: usize,
    /// The byte offset in the composer's text at which the completed word starts.
    word_start: usize,
    /// The text appended after the candidate.
    suffix: &'static str,
}

/// Handles a Tab. `previous` is what the last Tab returned. `find_candidates` gets the text before
/// the cursor, and returns the candidates for its last word.
///
/// Returns the state for the next Tab, or `None` if there are no candidates.
pub fn complete(
    previous: Option<Completion>,
    direction: CycleDirection,
    editor: &mut Editor,
    find_candidates: impl FnOnce(&str) -> Vec<String>,
) -> Option<Completion> {
    // The previous completion is over if the user has typed or moved the cursor since.
    let previous = previous.filter(|previous| previous.ends_at_cursor(editor));
    let path_candidates = paths::complete(editor.before());
    let is_path = path_candidates.is_some();

    // A path with a single candidate is completed anew, so that Tab continues inside a folder.
    let to_cycle = previous.filter(|previous| !is_path || previous.candidates.len() > 1);

    let completion = if let Some(previous) = to_cycle {
        previous.advance(direction)
    } else if let Some((path_start, candidates)) = path_candidates {
        // These candidates already end with a slash or a space.
        Completion::new(candidates, path_start, "")?
    } else {
        Completion::of_word(editor, find_candidates(editor.before()))?
    };
    editor.replace_to_cursor(completion.word_start, &completion.text());
    Some(completion)
}

impl Completion {
    /// Starts at the first candidate. Returns `None` if there are no candidates.
    fn new(candidates: Vec<String>, word_start: usize, suffix: &'static str) -> Option<Self> {
        if candidates.is_empty() {
            return None;
        }
        Some(Self { candidates, current: 0, word_start, suffix })
    }

    /// Starts to complete the word before the cursor. Returns `None` if there are no candidates.
    fn of_word(editor: &Editor, candidates: Vec<String>) -> Option<Self> {
        let word = editor.word();
        let word_start = editor.before().len() - word.len();

        // A bare name at the start of a message addresses that user, and gets a colon. The excluded
        // prefixes start a command, a room, a mention and an emoji.
        let addresses_user = editor.is_first_word() && !word.starts_with(['/', '#', '@', ':']);
        let suffix = if addresses_user { ": " } else { " " };
        Self::new(candidates, word_start, suffix)
    }

    /// Whether the inserted text is unchanged, and directly before the cursor.
    fn ends_at_cursor(&self, editor: &Editor) -> bool {
        editor.before().get(self.word_start..) == Some(self.text().as_str())
    }

    /// Moves to the neighbouring candidate, wrapping around at both ends.
    fn advance(mut self, direction: CycleDirection) -> Self {
        let last = self.candidates.len().saturating_sub(1);
        self.current = match direction {
            CycleDirection::Next if self.current >= last => 0,
            CycleDirection::Next => self.current + 1,
            CycleDirection::Previous => self.current.checked_sub(1).unwrap_or(last),
        };
        self
    }

    /// The text to insert: the current candidate and the suffix.
    fn text(&self) -> String {
        let candidate = self.candidates.get(self.current).map(String::as_str).unwrap_or_default();
        format!("{candidate}{}", self.suffix)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The composer's text after each Tab.
    fn tabs(typed: &str, candidates: &[&str], directions: &[CycleDirection]) -> Vec<String> {
        let mut editor = Editor::default();
        let mut last = None;
        editor.insert(typed);
        let tab = |direction: &CycleDirection| {
            let find = |_: &str| candidates.iter().map(|name| (*name).to_owned()).collect();
            last = complete(last.take(), *direction, &mut editor, find);
            editor.text().to_owned()
        };
        directions.iter().map(tab).collect()
    }

    #[test]
    fn tab_cycles_forwards_and_shift_tab_backwards() {
        let names = ["Tom", "tea_lady", "Tim"];
        let directions = [
            CycleDirection::Next,
            CycleDirection::Next,
            CycleDirection::Next,
            CycleDirection::Next,
            CycleDirection::Previous,
        ];
        let texts = ["Tom: ", "tea_lady: ", "Tim: ", "Tom: ", "Tim: "];
        assert_eq!(tabs("t", &names, &directions), texts);
        assert_eq!(tabs("hi t", &names, &directions[..2]), ["hi Tom ", "hi tea_lady "]);
    }

    #[test]
    fn command_gets_trailing_space_and_unknown_word_stays() {
        assert_eq!(tabs("/jo", &["/join"], &[CycleDirection::Next; 2]), ["/join ", "/join "]);
        assert_eq!(tabs("xy", &[], &[CycleDirection::Next]), ["xy"]);
    }

    #[test]
    fn typing_after_completion_starts_a_new_one() {
        let mut editor = Editor::default();
        editor.insert("t");
        let last =
            complete(None, CycleDirection::Next, &mut editor, |_| vec!["Tom".into(), "Tim".into()]);
        editor.insert("b");
        complete(last, CycleDirection::Next, &mut editor, |_| vec!["bob".into()]);
        assert_eq!(editor.text(), "Tom: bob ");
    }
}
