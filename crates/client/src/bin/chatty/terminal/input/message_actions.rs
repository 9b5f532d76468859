//! Selects a message in the timeline and acts on it, for example to react to it or copy its link.
//!
//! `selection.rs` maps each key to a [`SelectionAction`], and this file executes that action.

use chatty_view::commands::messages::MessageCommand;
use chatty_view::{Action, EntryId, TimelineEntry};

use super::emoji::EmojiPicker;
use super::selection::{SelectionAction, has_failed, is_selectable, needs_acknowledgement};
use crate::Trouble;
use crate::terminal::platform::clipboard;
use crate::terminal::state::Focus;
use crate::terminal::{TerminalApp, write_raw};

/// How many entries are searched for the next one that can be selected.
const SKIPPED_MAX: usize = 100;

impl TerminalApp {
    /// An entry of the timeline or the open thread, if it still exists.
    pub(crate) fn entry(&self, id: EntryId) -> Option<TimelineEntry> {
        self.entries(1, Some(id)).pop().filter(|entry| entry.id == id)
    }

    /// Up to `count` entries that end at `last`, oldest first.
    fn entries(&self, count: usize, last: Option<EntryId>) -> Vec<TimelineEntry> {
        self.snapshot_at(count, last).active.map(|active| active.entries).unwrap_or_default()
    }

    /// Selects a visible message. In order of preference, that is one that failed to send, one to
    /// acknowledge, the one that the user jumped to, or the last.
    pub(crate) fn start_selection(&mut self) {
        let Some(active) = self.snapshot(self.area.height.into()).active else { return };

        // Entries that arrived since the last frame count as visible.
        let top = active.entries.iter().position(|entry| Some(entry.id) == self.drawn.highest);
        let visible = || active.entries.iter().skip(top.unwrap_or_default()).rev();
        let target = active.focus.filter(|focus| !focus.is_first_unread).map(|focus| focus.entry);

        let found = visible()
            .find(|entry| has_failed(entry))
            .or_else(|| visible().find(|entry| needs_acknowledgement(entry)))
            .or_else(|| visible().find(|entry| Some(entry.id) == target))
            .or_else(|| visible().find(|entry| entry.link.is_some() || entry.is_placeholder))
            .or_else(|| visible().find(|entry| is_selectable(entry)));
        self.focus = found.map_or(Focus::Composer, |entry| Focus::Line(entry.id));
    }

    /// Selects a clicked message, or deselects it if it is selected.
    pub(crate) fn toggle_selection(&mut self, id: EntryId) {
        let selects = self.focus.entry() != Some(id)
            && self.entry(id).is_some_and(|entry| is_selectable(&entry));
        self.focus = if selects { Focus::Line(id) } else { Focus::Composer };
    }

    pub(crate) fn act_on_selection(&mut self, action: SelectionAction) -> Result<(), Trouble> {
        let Some(entry) = self.focus.entry().and_then(|id| self.entry(id)) else { return Ok(()) };
        self.focus = Focus::Line(entry.id);
        match action {
            SelectionAction::Stay => {}
            SelectionAction::Previous => self.select_message_above(entry.id),
            SelectionAction::Next => self.select_message_below(entry.id),
            SelectionAction::Leave(action) => {
                self.focus = Focus::Composer;
                if let Some(action) = action {
                    self.view.act(action);
                }
            }
            SelectionAction::ConfirmDelete => self.focus = Focus::ConfirmDelete(entry.id),
            SelectionAction::React => self.picker = Some(EmojiPicker::new(&entry)),
            SelectionAction::Follow(link) => {
                self.open_message(link);
                self.selects_jump_target = true;
            }
            SelectionAction::Save => {
                self.focus = Focus::Composer;
                self.transfer(&MessageCommand::Save(String::new()), Some(entry.id));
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
        self.cleared = None;
        let entries = self.entries(SKIPPED_MAX, Some(id));
        let mut above = entries.iter().rev().skip(1);
        match above.find(|candidate| is_selectable(candidate)) {
            Some(previous) => self.focus = Focus::Line(previous.id),
            None => self.load_older(),
        }
    }

    /// Selects the nearest message below an entry. If there is none, the composer gets the focus.
    fn select_message_below(&mut self, id: EntryId) {
        let last = self.below(Some(id), SKIPPED_MAX);
        let entries = self.entries(SKIPPED_MAX + 1, last);
        let mut below = entries.iter().skip_while(|other| other.id != id).skip(1);
        match below.find(|candidate| is_selectable(candidate)) {
            Some(next) => self.focus = Focus::Line(next.id),
            None => self.focus = Focus::Composer,
        }
    }

    /// Opens a message at its place in the conversation's timeline.
    pub(crate) fn open_message(&mut self, link: String) {
        self.selects_jump_target = false;
        self.view.act(Action::CloseThread);
        self.view.act(Action::OpenMessage(link));
    }
}
