//! Tab: the word before the cursor becomes the first name that it may mean, and with each Tab more the next one.

use super::editor::Editor;

/// Which way one goes through the names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Turn {
    /// To the next one.
    Next,
    /// To the one before.
    Previous,
}

/// What a word may become, while one of it stands in the box.
#[derive(Debug)]
pub struct Completion {
    found: Vec<String>,
    at: usize,
    /// Where the word begins, in bytes.
    from: usize,
    /// What stands behind it.
    end: &'static str,
}

/// Carries out a Tab. Gives what the next one goes on with.
pub fn complete(
    last: Option<Completion>,
    turn: Turn,
    editor: &mut Editor,
    find: impl FnOnce(&str) -> Vec<String>,
) -> Option<Completion> {
    let completion = match last.filter(|last| last.is_in(editor)) {
        Some(last) => last.turned(turn),
        None => Completion::of(editor, find(editor.before()))?,
    };
    editor.put_from(completion.from, &completion.text());
    Some(completion)
}

impl Completion {
    fn of(editor: &Editor, found: Vec<String>) -> Option<Self> {
        let word = editor.word();
        // Whoever is spoken to at the beginning of a line.
        let is_spoken_to = editor.is_first_word() && !word.starts_with(['/', '#', '@']);
        let end = if is_spoken_to { ": " } else { " " };
        let from = editor.before().len() - word.len();
        (!found.is_empty()).then_some(Self { found, at: 0, from, end })
    }

    /// Whether it stands before the cursor, and nothing was typed behind it.
    fn is_in(&self, editor: &Editor) -> bool {
        editor.before().get(self.from..) == Some(self.text().as_str())
    }

    fn turned(mut self, turn: Turn) -> Self {
        let last = self.found.len().saturating_sub(1);
        self.at = match turn {
            Turn::Next if self.at >= last => 0,
            Turn::Next => self.at + 1,
            Turn::Previous => self.at.checked_sub(1).unwrap_or(last),
        };
        self
    }

    fn text(&self) -> String {
        let name = self.found.get(self.at).map(String::as_str).unwrap_or_default();
        format!("{name}{}", self.end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What stands in the box after each Tab.
    fn tabs(typed: &str, found: &[&str], turns: &[Turn]) -> Vec<String> {
        let (mut editor, mut last) = (Editor::default(), None);
        editor.insert(typed);
        let tab = |turn: &Turn| {
            let find = |_: &str| found.iter().map(|name| (*name).to_owned()).collect();
            last = complete(last.take(), *turn, &mut editor, find);
            editor.text().to_owned()
        };
        turns.iter().map(tab).collect()
    }

    #[test]
    fn each_tab_more_puts_the_next_name_there_and_shift_the_one_before() {
        let names = ["Tom", "tea_lady", "Tim"];
        let turns = [Turn::Next, Turn::Next, Turn::Next, Turn::Next, Turn::Previous];
        let texts = ["Tom: ", "tea_lady: ", "Tim: ", "Tom: ", "Tim: "];
        assert_eq!(tabs("t", &names, &turns), texts);
        assert_eq!(tabs("hi t", &names, &turns[..2]), ["hi Tom ", "hi tea_lady "]);
    }

    #[test]
    fn a_command_has_a_blank_behind_it_and_what_is_nothing_stays() {
        assert_eq!(tabs("/jo", &["/join"], &[Turn::Next; 2]), ["/join ", "/join "]);
        assert_eq!(tabs("xy", &[], &[Turn::Next]), ["xy"]);
    }

    #[test]
    fn whatever_is_typed_behind_a_name_begins_anew() {
        let mut editor = Editor::default();
        editor.insert("t");
        let last = complete(None, Turn::Next, &mut editor, |_| vec!["Tom".into(), "Tim".into()]);
        editor.insert("b");
        complete(last, Turn::Next, &mut editor, |_| vec!["bob".into()]);
        assert_eq!(editor.text(), "Tom: bob ");
    }
}
