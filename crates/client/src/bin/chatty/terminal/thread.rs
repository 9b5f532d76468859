//! The thread view. An open thread takes the place of the conversation's entries in each snapshot,
//! so drawing, scrolling and selection work on it unchanged.

use chatty_view::{
    Action, ActiveConversation, EntryId, EntryKind, HistoryState, Snapshot, TimelineEntry, Viewport,
};

use super::TerminalApp;
use super::state::{Focus, ScrollPosition};

/// How many of the conversation's newest entries are searched for errors and command output.
const RECENT: Viewport = Viewport::new(30, None);

/// The terminal's state for an open thread.
#[derive(Clone, Copy, Debug, Default)]
pub struct ThreadView {
    /// Where the conversation's timeline was scrolled to.
    return_to: Option<ScrollPosition>,
    /// Errors and command output that are newer than this entry are shown in the thread.
    opened_after: Option<EntryId>,
    /// The serial number of the last jump to a reply that was scrolled to.
    pub last_jump: Option<u64>,
}

impl ThreadView {
    /// Replaces the conversation's entries with the part of the thread that is in the viewport.
    pub fn show(self, active: &mut ActiveConversation, viewport: &Viewport) {
        let Some(thread) = &mut active.thread else { return };

        // The root appears once all replies after it are loaded.
        let mut root = thread.root.take().filter(|_| thread.history == HistoryState::Complete);
        if let Some(root) = &mut root {
            // The replies follow it here, so it needs no summary of them.
            root.reply_count = 0;
            root.thread = None;
        }
        let mut entries: Vec<_> = root.into_iter().chain(thread.replies.drain(..)).collect();

        // Errors and command output arrive in the conversation. Merge the new ones in by time.
        for note in active.entries.drain(..).filter(|entry| self.is_new_note(entry)) {
            let before = entries.iter().rposition(|entry| entry.time_ms <= note.time_ms);
            entries.insert(before.map_or(0, |index| index + 1), note);
        }

        let last = entries.iter().position(|entry| Some(entry.id) == viewport.last);
        let end = last.map_or(entries.len(), |index| index + 1);
        let start = end.saturating_sub(viewport.count);
        active.history = if start > 0 { HistoryState::Loaded } else { thread.history };
        active.newer = entries.len() - end;

        let first_unread = entries.iter().position(|entry| entry.is_first_unread);
        active.first_unread = first_unread.map(|index| entries[index].id);
        active.has_unread_above = first_unread.is_some_and(|index| index < start);
        active.entries = entries.drain(start..end).collect();
        active.has_unloaded_newer = thread.has_unloaded_newer;
        active.focus = thread.focus;
        active.unread = 0;
    }

    /// Whether an entry is an error or command output that appeared after the thread was opened.
    fn is_new_note(self, entry: &TimelineEntry) -> bool {
        matches!(entry.kind, EntryKind::Info | EntryKind::Error)
            && Some(entry.id) > self.opened_after
    }
}

impl TerminalApp {
    /// Follows the view when it opens or closes a thread.
    pub(super) fn sync_thread(&mut self) {
        let active = self.view.snapshot(&Viewport::default()).active;
        let is_open_in_view = active.is_some_and(|active| active.thread.is_some());
        if is_open_in_view == self.thread.is_some() {
            return;
        }

        self.focus = Focus::Composer;
        if let Some(closed) = self.thread.take() {
            self.scroll_position = closed.return_to;
            return;
        }

        let recent = self.view.snapshot(&RECENT).active.map(|active| active.entries);
        let opened_after = recent.unwrap_or_default().iter().map(|entry| entry.id).max();
        let return_to = self.scroll_position.take();
        self.thread = Some(ThreadView { return_to, opened_after, last_jump: None });
    }

    /// A snapshot with up to `count` entries of the timeline or the open thread, ending at `last`.
    pub(super) fn snapshot_at(&self, count: usize, last: Option<EntryId>) -> Snapshot {
        let viewport = Viewport::new(count, last);
        // With a thread open, only the conversation's recent errors and command output are needed.
        let requested = if self.thread.is_some() { &RECENT } else { &viewport };
        let mut screen = self.view.snapshot(requested).with_member_names();

        screen
            .conversations
            .retain(|conversation| conversation.is_active || !conversation.is_archived);
        if let (Some(thread), Some(active)) = (self.thread, &mut screen.active) {
            thread.show(active, &viewport);
        }
        screen
    }

    /// Like [`chatty_view::View::below`], for the timeline or the open thread.
    pub(super) fn below(&self, from: Option<EntryId>, by: usize) -> Option<EntryId> {
        if self.thread.is_none() {
            return self.view.below(from, by);
        }
        let entries = self.snapshot_at(usize::MAX, None).active?.entries;
        let from = entries.iter().position(|entry| Some(entry.id) == from).unwrap_or_default();
        entries.get(from + by).map(|entry| entry.id)
    }

    /// Fetches older entries of the timeline or the open thread.
    pub(super) fn load_older(&mut self) {
        self.view.act(match self.thread {
            Some(_) => Action::LoadOlderReplies,
            None => Action::LoadOlder,
        });
    }
}
