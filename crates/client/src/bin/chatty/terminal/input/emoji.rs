//! Choosing emoji: the picker for reactions, and `:name:` in the composer.

use chatty_view::commands::grammar::password_at;
use chatty_view::emoji::{NamedEmoji, complete, lookup};
use chatty_view::{Action, EntryId, ReactionSummary, TimelineEntry};

use super::editor::{Edited, Editor};
use super::switcher::SwitcherKey;
use crate::terminal::state::{SwitcherMatch, SwitcherView};
use crate::terminal::widgets::annotations::{reaction_label, reactor_names};

/// What the picker offers before anything is typed.
const COMMON: [&str; 8] =
    ["+1", "heart", "smile", "tada", "eyes", "pray", "white_check_mark", "-1"];
/// The shortest name that is completed, so that `:D` and `:p` are left alone.
const NAME_MIN_LEN: usize = 2;

/// The open emoji picker.
#[derive(Debug)]
pub struct EmojiPicker {
    /// The message to react to.
    entry: EntryId,
    /// The message's reactions when the picker opened, so that its rows don't move.
    reactions: Vec<ReactionSummary>,
    query: Editor,
    /// The index of the selected row.
    at: usize,
}

impl EmojiPicker {
    /// A picker for reacting to this message.
    pub fn new(entry: &TimelineEntry) -> Self {
        Self {
            entry: entry.id,
            reactions: entry.reactions.clone(),
            query: Editor::default(),
            at: 0,
        }
    }

    /// Handles a key. A choice closes the picker and returns an action for the view.
    pub fn on_key(picker: &mut Option<Self>, key: SwitcherKey) -> Option<Action> {
        let open = picker.as_mut()?;
        match key {
            SwitcherKey::Open | SwitcherKey::Close => *picker = None,
            SwitcherKey::Up => open.at = open.at.saturating_sub(1),
            SwitcherKey::Down => open.at = (open.at + 1).min(open.rows().len().saturating_sub(1)),
            SwitcherKey::Edit(key) => {
                if open.query.key(key) == Edited::Text {
                    open.at = 0;
                }
            }
            SwitcherKey::Paste(text) => {
                open.query.insert(text.trim().lines().next().unwrap_or_default());
                open.at = 0;
            }
            SwitcherKey::Confirm | SwitcherKey::Click(_) => {
                let at = if let SwitcherKey::Click(at) = key { at } else { open.at };
                let (emoji, _) = open.rows().into_iter().nth(at)?;
                let entry = picker.take()?.entry;
                return Some(Action::ToggleReaction(entry, emoji));
            }
        }
        None
    }

    /// The picker, ready to draw.
    pub fn view(&self) -> SwitcherView {
        let row = |(_, label)| SwitcherMatch { label, ..SwitcherMatch::default() };
        SwitcherView {
            placeholder: "React: type an emoji's name",
            typed: self.query.text().to_owned(),
            matches: self.rows().into_iter().map(row).collect(),
            at: self.at,
        }
    }

    /// The emoji that match the query, each with its label.
    fn rows(&self) -> Vec<(String, String)> {
        let typed = self.query.text().trim().replace(' ', "_");
        if typed.is_empty() {
            return self.rows_without_query();
        }

        match lookup(&typed) {
            // The query is the emoji itself, not a name.
            Some(emoji) if !typed.is_ascii() => vec![(emoji.to_owned(), emoji.to_owned())],
            _ => complete(&typed).iter().map(|found| named_row(found.emoji, found.name)).collect(),
        }
    }

    /// The message's reactions, followed by the common emoji that are not among them.
    fn rows_without_query(&self) -> Vec<(String, String)> {
        let mut rows = Vec::new();
        for reaction in &self.reactions {
            let label = format!("{}  {}", reaction_label(reaction), reactor_names(reaction));
            rows.push((reaction.emoji.clone(), label));
        }

        for name in COMMON {
            if let Some(emoji) = lookup(name)
                && self.reactions.iter().all(|reaction| reaction.emoji != emoji)
            {
                rows.push(named_row(emoji, name));
            }
        }
        rows
    }
}

/// A row of the picker: the emoji, and a label such as `🎉 :tada:`.
fn named_row(emoji: &str, name: &str) -> (String, String) {
    (emoji.to_owned(), format!("{emoji} :{name}:"))
}

/// The emoji that Tab offers for a `:name` before the cursor.
pub fn completions(editor: &Editor) -> Vec<NamedEmoji> {
    match typed_name(editor) {
        Some(name) if name.len() >= NAME_MIN_LEN => complete(name),
        _ => Vec::new(),
    }
}

/// Replaces a whole `:name:` before the cursor with its emoji.
pub fn expand(editor: &mut Editor) {
    let name = typed_name(editor).and_then(|name| name.strip_suffix(':'));
    if let Some(emoji) = name.and_then(lookup) {
        let word_start = editor.before().len() - editor.word().len();
        editor.replace_to_cursor(word_start, emoji);
    }
}

/// What follows the colon that starts the word before the cursor, except in code and passwords.
fn typed_name(editor: &Editor) -> Option<&str> {
    let name = editor.word().strip_prefix(':').filter(|name| !name.starts_with(':'))?;
    let is_code = editor.before().matches('`').count() % 2 == 1;
    if is_code || password_at(editor.text()).is_some() {
        return None;
    }
    Some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn editor(text: &str) -> Editor {
        let mut editor = Editor::default();
        editor.set(text);
        editor
    }

    #[test]
    fn names_are_expanded_only_as_words_outside_code_and_passwords() {
        let expanded = |text: &str| {
            let mut editor = editor(text);
            expand(&mut editor);
            editor.text().to_owned()
        };
        assert_eq!(expanded("`done` :tada:"), "`done` 🎉");
        for text in ["1:100:", "` :tada:", "```\n:tada:", "/login ann :tada:", ":nil:", "::link:"] {
            assert_eq!(expanded(text), text);
        }
    }

    #[test]
    fn completion_needs_two_letters() {
        assert_eq!(completions(&editor("yes :tad"))[0].emoji, "🎉");
        assert!([":D", ":-)", "tad"].iter().all(|text| completions(&editor(text)).is_empty()));
    }

    #[test]
    fn picker_lists_who_reacted_and_finds_names_and_pasted_emoji() {
        let names = vec!["ann".to_owned(), "bob".to_owned()];
        let reaction = fixture!(ReactionSummary { emoji: "👍".into(), count: 5, names });
        let entry = fixture!(TimelineEntry { id: EntryId(7), reactions: vec![reaction] });
        let rows = EmojiPicker::new(&entry).view().matches;
        assert_eq!(rows[0].label, "👍 5  ann, bob and 3 more");
        assert_eq!(rows.len(), COMMON.len(), "👍 is listed once");
        let choose = |typed: &str| {
            let mut picker = Some(EmojiPicker::new(&entry));
            EmojiPicker::on_key(&mut picker, SwitcherKey::Paste(typed.to_owned()));
            (EmojiPicker::on_key(&mut picker, SwitcherKey::Confirm), picker.is_some())
        };
        for (typed, emoji) in [("", "👍"), ("anchor", "⚓"), ("👍🏽", "👍🏽")] {
            let toggled = Action::ToggleReaction(EntryId(7), emoji.to_owned());
            assert_eq!(choose(typed), (Some(toggled), false));
        }
        assert_eq!(choose("no such emoji"), (None, true));
    }
}
