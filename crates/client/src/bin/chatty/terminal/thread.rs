//! Shows an open thread in place of its conversation's timeline.
//!
//! The view (`chatty_view`) holds the chat's state, and decides whether a thread is open. Its
//! snapshots have the conversation's entries and the thread side by side, but the terminal shows
//! only one of them. So [`TerminalApp::snapshot_at`] rewrites each snapshot to make the thread look
//! like the conversation's timeline. Drawing, scrolling and selection then work on it unchanged.
//!
//! A thread consists of its *root*, which is the message that started it, and the replies. The view
//! puts errors and command output, here called *notes*, in the conversation's timeline. Notes that
//! appear while the thread is open are shown in the thread too, or the user would miss them.

use chatty_view::{
    Action, ActiveConversation, EntryId, EntryKind, HistoryState, Snapshot, TimelineEntry, Viewport,
};

use super::TerminalApp;
use super::state::{Focus, ScrollPosition};

/// The part of the conversation that is searched for notes: its 30 newest entries.
const RECENT_ENTRIES: Viewport = Viewport::new(30, None);

/// The terminal's state for an open thread.
#[derive(Clone, Copy, Debug, Default)]
pub struct ThreadView {
    /// The conversation's scroll position, to restore when the thread closes.
    return_to: Option<ScrollPosition>,
    /// The highest ID among the conversation's recent entries when the thread opened, or `None` if
    /// there were no entries. Notes that appear later have higher IDs.
    opened_after: Option<EntryId>,
    /// The view asks the terminal to jump to a reply, for example when the user follows a link, and
    /// numbers these requests. This is the number of the last one that the terminal has followed.
    pub last_jump: Option<u64>,
}

impl ThreadView {
    /// Rewrites `active` so that its timeline is the part of its thread that is in the viewport.
    /// Does nothing if `active` has no open thread.
    pub fn show(self, active: &mut ActiveConversation, viewport: &Viewport) {
        let Some(thread) = &mut active.thread else { return };

        // The root appears only once the oldest replies are loaded, so that no gap follows it.
        let has_oldest_replies = thread.history == HistoryState::Complete;
        let mut root = thread.root.take().filter(|_| has_oldest_replies);
        if let Some(root) = &mut root {
            // The replies follow the root here, so it needs no summary of them.
            root.reply_count = 0;
            root.thread = None;
        }
        let mut entries: Vec<_> = root.into_iter().chain(thread.replies.drain(..)).collect();

        // Insert each new note after the last entry that is not newer.
        for note in active.entries.drain(..).filter(|entry| self.is_new_note(entry)) {
            let previous = entries.iter().rposition(|entry| entry.time_ms <= note.time_ms);
            entries.insert(previous.map_or(0, |index| index + 1), note);
        }

        // The viewport holds `entries[start..end]`. It ends with the entry that it names, or else
        // with the newest.
        let last = entries.iter().position(|entry| Some(entry.id) == viewport.last);
        let end = last.map_or(entries.len(), |index| index + 1);
        let start = end.saturating_sub(viewport.count);

        // `history` says what precedes the viewport, and `newer` counts the entries that follow it.
        active.history = if start > 0 { HistoryState::Loaded } else { thread.history };
        active.newer = entries.len() - end;

        let first_unread = entries.iter().position(|entry| entry.is_first_unread);
        active.first_unread = first_unread.map(|index| entries[index].id);
        active.has_unread_above = first_unread.is_some_and(|index| index < start);

        active.entries = entries.drain(start..end).collect();
        active.has_unloaded_newer = thread.has_unloaded_newer;
        // This `focus` is the view's latest request to jump to an entry.
        active.focus = thread.focus;
        // The conversation's unread messages are not in this timeline.
        active.unread = 0;
    }

    /// Whether an entry is a note that appeared after the thread was opened.
    fn is_new_note(self, entry: &TimelineEntry) -> bool {
        let is_note = matches!(entry.kind, EntryKind::Info | EntryKind::Error);
        is_note && self.opened_after.is_none_or(|opened_after| entry.id > opened_after)
    }
}

impl TerminalApp {
    /// Switches between the timeline and the thread, if the view has opened or closed a thread.
    pub(super) fn sync_thread(&mut self) {
        let active = self.view.snapshot(&Viewport::default()).active;
        let is_open_in_view = active.is_some_and(|active| active.thread.is_some());
        let is_open_in_terminal = self.thread.is_some();
        if is_open_in_view == is_open_in_terminal {
            return;
        }

        self.focus = Focus::Composer;
        if is_open_in_view {
            self.enter_thread();
        } else {
            self.leave_thread();
        }
    }

    /// Shows the end of the thread that the view has opened.
    fn enter_thread(&mut self) {
        let recent = self.view.snapshot(&RECENT_ENTRIES).active.map(|active| active.entries);
        let opened_after = recent.unwrap_or_default().iter().map(|entry| entry.id).max();
        let return_to = self.scroll_position.take();
        self.thread = Some(ThreadView { return_to, opened_after, last_jump: None });
    }

    /// Returns to where the user was in the conversation's timeline.
    fn leave_thread(&mut self) {
        let Some(closed) = self.thread.take() else { return };
        self.scroll_position = closed.return_to;
    }

    /// A snapshot to draw from. It has up to `count` entries of the timeline or the open thread,
    /// which end with `last`, or with the newest if that is `None`.
    pub(super) fn snapshot_at(&self, count: usize, last: Option<EntryId>) -> Snapshot {
        let viewport = Viewport::new(count, last);
        // With a thread open, the conversation's own entries are only needed for their notes.
        let requested = if self.thread.is_some() { &RECENT_ENTRIES } else { &viewport };

        // Name group conversations after their members, and hide archived conversations.
        let mut screen = self.view.snapshot(requested).with_member_names();
        screen
            .conversations
            .retain(|conversation| conversation.is_active || !conversation.is_archived);

        if let (Some(thread), Some(active)) = (self.thread, &mut screen.active) {
            thread.show(active, &viewport);
        }
        screen
    }

    /// The entry that is `by` entries after `from` in the timeline or the open thread. Without
    /// `from`, it counts from the top. Returns `None` if too few entries are loaded.
    pub(super) fn below(&self, from: Option<EntryId>, by: usize) -> Option<EntryId> {
        if self.thread.is_none() {
            return self.view.below(from, by);
        }
        let entries = self.snapshot_at(usize::MAX, None).active?.entries;
        let from_index = entries.iter().position(|entry| Some(entry.id) == from).unwrap_or(0);
        entries.get(from_index + by).map(|entry| entry.id)
    }

    /// Fetches older entries of the timeline or the open thread.
    pub(super) fn load_older(&mut self) {
        self.view.act(match self.thread {
            Some(_) => Action::LoadOlderReplies,
            None => Action::LoadOlder,
        });
    }
}
