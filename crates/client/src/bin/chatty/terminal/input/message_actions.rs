//! Selects a message in the timeline and acts on it, for example to react to it or copy its link.
//!
//! `selection.rs` maps each key to a [`SelectionAction`], and this file executes that action. The
//! selection is stored in `self.focus`: [`Focus::Line`] names the selected timeline entry, and
//! [`Focus::Composer`] means that nothing is selected and the keys go to the text field.
//!
//! The entries come from the *view*, which holds the chat's state. While a thread is open, its
//! entries take the place of the timeline's.

use chatty_view::commands::messages::MessageCommand;
use chatty_view::{Action, EntryId, TimelineEntry};

use super::emoji::EmojiPicker;
use super::selection::{SelectionAction, has_failed, is_selectable, needs_acknowledgement};
use crate::Trouble;
use crate::terminal::platform::clipboard;
use crate::terminal::state::Focus;
use crate::terminal::{TerminalApp, write_raw};

/// How many entries are searched for the next one that can be selected.
const SEARCHED_ENTRIES_MAX: usize = 100;

impl TerminalApp {
    /// An entry of the timeline or the open thread, if it still exists.
    pub(crate) fn entry(&self, id: EntryId) -> Option<TimelineEntry> {
        self.entries(1, Some(id)).pop().filter(|entry| entry.id == id)
    }

    /// Up to `count` entries, oldest first. They end with `last`, or with the newest entry if
    /// `last` is `None`.
    fn entries(&self, count: usize, last: Option<EntryId>) -> Vec<TimelineEntry> {
        self.snapshot_at(count, last).active.map(|active| active.entries).unwrap_or_default()
    }

    /// Selects a visible entry. It takes the newest entry of the first of these kinds that it
    /// finds:
    ///
    /// 1. A message that failed to send.
    /// 2. An urgent message that the user must acknowledge.
    /// 3. The message that the user jumped to, for example from a link.
    /// 4. A stored message, which has a link, or the placeholder for a thread's missing first
    ///    message.
    /// 5. Any other entry that can be selected, such as a command's output.
    pub(crate) fn start_selection(&mut self) {
        let Some(active) = self.snapshot(self.area.height.into()).active else { return };

        // Everything from the top entry of the last frame on counts as visible, including the
        // entries that have arrived since.
        let top = active.entries.iter().position(|entry| Some(entry.id) == self.drawn.highest);
        let visible = || active.entries.iter().skip(top.unwrap_or_default()).rev();

        // The view's `focus` is its latest jump. One to the first unread entry doesn't count.
        let jump_target = active.focus.filter(|jump| !jump.is_first_unread).map(|jump| jump.entry);

        let chosen = visible()
            .find(|entry| has_failed(entry))
            .or_else(|| visible().find(|entry| needs_acknowledgement(entry)))
            .or_else(|| visible().find(|entry| Some(entry.id) == jump_target))
            .or_else(|| visible().find(|entry| entry.link.is_some() || entry.is_placeholder))
            .or_else(|| visible().find(|entry| is_selectable(entry)));
        self.focus = chosen.map_or(Focus::Composer, |entry| Focus::Line(entry.id));
    }

    /// Selects a clicked message, or deselects it if it is selected.
    pub(crate) fn toggle_selection(&mut self, id: EntryId) {
        let is_selected = self.focus.entry() == Some(id);
        let should_select =
            !is_selected && self.entry(id).is_some_and(|entry| is_selectable(&entry));
        self.focus = if should_select { Focus::Line(id) } else { Focus::Composer };
    }

    /// Executes an action on the selected message. Does nothing if no message is selected.
    pub(crate) fn act_on_selection(&mut self, action: SelectionAction) -> Result<(), Trouble> {
        let Some(entry) = self.focus.entry().and_then(|id| self.entry(id)) else { return Ok(()) };

        // Every action dismisses the question whether to delete, or the note about a copied link.
        self.focus = Focus::Line(entry.id);

        match action {
            SelectionAction::Stay => {}
            SelectionAction::Previous => self.select_message_above(entry.id),
            SelectionAction::Next => self.select_message_below(entry.id),
            SelectionAction::Leave(view_action) => {
                self.focus = Focus::Composer;
                if let Some(view_action) = view_action {
                    self.view.act(view_action);
                }
            }
            SelectionAction::ConfirmDelete => self.focus = Focus::ConfirmDelete(entry.id),
            SelectionAction::React => self.emoji_picker = Some(EmojiPicker::new(&entry)),
            SelectionAction::Follow(link) => {
                self.jump_to_message(link);
                self.should_select_jump_target = true;
            }
            SelectionAction::Save => {
                self.focus = Focus::Composer;
                // `/save` without a path saves the file in the current folder.
                let save_without_path = MessageCommand::Save(String::new());
                self.run_transfer_command(&save_without_path, Some(entry.id));
            }
            SelectionAction::CopyLink => {
                self.focus = Focus::LinkCopied(entry.id);
                if let Some(link) = &entry.link {
                    write_raw(&clipboard::copy(&format!("#{link}")))?;
                }
                // A terminal does not report whether it has copied the text, so show the link too.
                self.view.act(Action::ShowLink(entry.id));
            }
        }
        Ok(())
    }

    /// Selects the nearest message above an entry. If there is none, older entries are fetched.
    fn select_message_above(&mut self, id: EntryId) {
        // Moving up brings back the entries that `/clear` has hidden.
        self.cleared = None;

        // The last of these entries is `id` itself.
        let entries = self.entries(SEARCHED_ENTRIES_MAX, Some(id));
        let mut above = entries.iter().rev().skip(1);
        match above.find(|candidate| is_selectable(candidate)) {
            Some(previous) => self.focus = Focus::Line(previous.id),
            None => self.load_older(),
        }
    }

    /// Selects the nearest message below an entry. If there is none, the composer gets the focus.
    fn select_message_below(&mut self, id: EntryId) {
        // Take the entry `id` and those after it. Near the end of the timeline, `last` is `None`,
        // and `entries` starts before `id`.
        let last = self.below(Some(id), SEARCHED_ENTRIES_MAX);
        let entries = self.entries(SEARCHED_ENTRIES_MAX + 1, last);
        let mut below = entries.iter().skip_while(|other| other.id != id).skip(1);
        match below.find(|candidate| is_selectable(candidate)) {
            Some(next) => self.focus = Focus::Line(next.id),
            None => self.focus = Focus::Composer,
        }
    }

    /// Opens a message at its place in the conversation's timeline, without selecting it.
    pub(crate) fn open_message(&mut self, link: String) {
        self.should_select_jump_target = false;
        self.jump_to_message(link);
    }

    /// Closes any open thread, and has the view jump to the message with this link.
    fn jump_to_message(&mut self, link: String) {
        self.view.act(Action::CloseThread);
        self.view.act(Action::OpenMessage(link));
    }
}
