//! Tab completion: replaces the word before the cursor with the first candidate, and with the next
//! one on each further Tab.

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
    at: usize,
    /// The byte offset of the word.
    from: usize,
    /// The text appended after the candidate.
    suffix: &'static str,
}

/// Handles a Tab. Returns the state for the next one.
pub fn complete(
    last: Option<Completion>,
    direction: CycleDirection,
    editor: &mut Editor,
    find: impl FnOnce(&str) -> Vec<String>,
) -> Option<Completion> {
    let completion =
        match (last.filter(|last| last.is_in(editor)), paths::complete(editor.before())) {
            // After the only matching folder, Tab continues inside it.
            (Some(last), paths) if last.candidates.len() > 1 || paths.is_none() => {
                last.advance(direction)
            }
            (_, Some((_, candidates))) if candidates.is_empty() => return None,
            (_, Some((from, candidates))) => Completion { candidates, at: 0, from, suffix: "" },
            (_, None) => Completion::of(editor, find(editor.before()))?,
        };
    editor.replace_to_cursor(completion.from, &completion.text());
    Some(completion)
}

impl Completion {
    fn of(editor: &Editor, found: Vec<String>) -> Option<Self> {
        let word = editor.word();
        // A name at the start of a message addresses that user.
        let is_spoken_to = editor.is_first_word() && !word.starts_with(['/', '#', '@', ':']);
        let end = if is_spoken_to { ": " } else { " " };
        let from = editor.before().len() - word.len();
        (!found.is_empty()).then_some(Self { candidates: found, at: 0, from, suffix: end })
    }

    /// Whether the current candidate is directly before the cursor.
    fn is_in(&self, editor: &Editor) -> bool {
        editor.before().get(self.from..) == Some(self.text().as_str())
    }

    fn advance(mut self, direction: CycleDirection) -> Self {
        let last = self.candidates.len().saturating_sub(1);
        self.at = match direction {
            CycleDirection::Next if self.at >= last => 0,
            CycleDirection::Next => self.at + 1,
            CycleDirection::Previous => self.at.checked_sub(1).unwrap_or(last),
        };
        self
    }

    fn text(&self) -> String {
        let name = self.candidates.get(self.at).map(String::as_str).unwrap_or_default();
        format!("{name}{}", self.suffix)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The composer's text after each Tab.
    fn tabs(typed: &str, found: &[&str], directions: &[CycleDirection]) -> Vec<String> {
        let mut editor = Editor::default();
        let mut last = None;
        editor.insert(typed);
        let tab = |direction: &CycleDirection| {
            let find = |_: &str| found.iter().map(|name| (*name).to_owned()).collect();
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
