//! The two ways in which the user chooses an emoji by its name.
//!
//! - To react to a message, they open the [`EmojiPicker`]: a query above a list of matching emoji.
//!   It looks and works like the quick switcher for conversations, and so uses the switcher's types
//!   for its keys and for drawing.
//! - In the text of a message, they type the name between colons. [`completions`] suggests emoji
//!   for an unfinished `:tad`, and [`expand`] turns `:tada:` into 🎉.

use chatty_view::commands::grammar::password_at;
use chatty_view::emoji::{NamedEmoji, complete, lookup};
use chatty_view::{Action, EntryId, ReactionSummary, TimelineEntry};

use super::editor::{Edited, Editor};
use super::switcher::SwitcherKey;
use crate::terminal::state::{SwitcherMatch, SwitcherView};
use crate::terminal::widgets::annotations::{reaction_label, reactor_names};

/// The names of the emoji that the picker offers before anything is typed.
const COMMON_NAMES: [&str; 8] =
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
    selected: usize,
}

/// A row of the picker.
struct PickerRow {
    /// The emoji that the row adds or removes as a reaction.
    emoji: String,
    /// The text that is shown.
    label: String,
}

impl EmojiPicker {
    /// A picker for reacting to this message.
    pub fn new(entry: &TimelineEntry) -> Self {
        Self {
            entry: entry.id,
            reactions: entry.reactions.clone(),
            query: Editor::default(),
            selected: 0,
        }
    }

    /// Handles a key. `open_picker` holds the picker, and is set to `None` when the picker closes.
    /// If the user chooses an emoji, this closes the picker and returns the action to react with
    /// it.
    pub fn on_key(open_picker: &mut Option<Self>, key: SwitcherKey) -> Option<Action> {
        let picker = open_picker.as_mut()?;
        match key {
            // `Open` is the request for the quick switcher. Here it only closes the picker.
            SwitcherKey::Open | SwitcherKey::Close => *open_picker = None,
            SwitcherKey::Up => picker.selected = picker.selected.saturating_sub(1),
            SwitcherKey::Down => {
                let last = picker.rows().len().saturating_sub(1);
                picker.selected = (picker.selected + 1).min(last);
            }
            SwitcherKey::Edit(key) => {
                let edited = picker.query.key(key);
                if edited == Edited::Text {
                    picker.selected = 0;
                }
            }
            SwitcherKey::Paste(text) => {
                let first_line = text.trim().lines().next().unwrap_or_default();
                picker.query.insert(first_line);
                picker.selected = 0;
            }
            SwitcherKey::Confirm => {
                let index = picker.selected;
                return Self::choose(open_picker, index);
            }
            SwitcherKey::Click(index) => return Self::choose(open_picker, index),
        }
        None
    }

    /// Closes the picker, and returns the action that toggles the reaction in the row at `index`.
    /// If there is no such row, the picker stays open.
    fn choose(open_picker: &mut Option<Self>, index: usize) -> Option<Action> {
        let row = open_picker.as_ref()?.rows().into_iter().nth(index)?;
        let picker = open_picker.take()?;
        Some(Action::ToggleReaction(picker.entry, row.emoji))
    }

    /// The picker, ready to draw.
    pub fn view(&self) -> SwitcherView {
        let to_match =
            |row: PickerRow| SwitcherMatch { label: row.label, ..SwitcherMatch::default() };
        SwitcherView {
            placeholder: "React: type an emoji's name",
            typed: self.query.text().to_owned(),
            matches: self.rows().into_iter().map(to_match).collect(),
            at: self.selected,
        }
    }

    /// The rows that match the query.
    fn rows(&self) -> Vec<PickerRow> {
        // Names have underscores between their words.
        let typed = self.query.text().trim().replace(' ', "_");
        if typed.is_empty() {
            return self.rows_without_query();
        }

        // `lookup` accepts a name or an emoji. If the query is not ASCII, it is taken to be the
        // emoji itself, which the user has typed or pasted.
        match lookup(&typed) {
            Some(emoji) if !typed.is_ascii() => {
                vec![PickerRow { emoji: emoji.to_owned(), label: emoji.to_owned() }]
            }
            _ => complete(&typed).iter().map(|found| named_row(found.emoji, found.name)).collect(),
        }
    }

    /// The message's reactions, followed by the common emoji that are not among them.
    fn rows_without_query(&self) -> Vec<PickerRow> {
        let mut rows = Vec::new();
        for reaction in &self.reactions {
            let label = format!("{}  {}", reaction_label(reaction), reactor_names(reaction));
            rows.push(PickerRow { emoji: reaction.emoji.clone(), label });
        }

        for name in COMMON_NAMES {
            if let Some(emoji) = lookup(name)
                && self.reactions.iter().all(|reaction| reaction.emoji != emoji)
            {
                rows.push(named_row(emoji, name));
            }
        }
        rows
    }
}

/// A row with a label such as `🎉 :tada:`.
fn named_row(emoji: &str, name: &str) -> PickerRow {
    PickerRow { emoji: emoji.to_owned(), label: format!("{emoji} :{name}:") }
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

/// The word before the cursor without its leading colon: `tad` for `:tad`, and `tada:` for
/// `:tada:`. Returns `None` unless the word starts with exactly one colon. Also returns `None`
/// within code, or if the text contains a password.
fn typed_name(editor: &Editor) -> Option<&str> {
    let name = editor.word().strip_prefix(':').filter(|name| !name.starts_with(':'))?;

    // After an odd number of backticks, the cursor is in inline code or a code block.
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
        assert_eq!(rows.len(), COMMON_NAMES.len(), "👍 is listed once");

        // Returns the action for a query, and whether the picker stays open.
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
