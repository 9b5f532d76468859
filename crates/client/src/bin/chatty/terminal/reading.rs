//! Reports what is on the screen to the view (`chatty_view`, which holds the chat's state), so that
//! the view can mark it as read. After each frame, [`ReadReporter`] makes up to two reports:
//!
//! - All visible entries. This marks items of Activity (the user's list of mentions and thread
//!   replies) and threads as read.
//! - The lowest visible entry of the timeline. This moves the conversation's read marker.
//!
//! Two cases would mark messages as read that the user never saw. When the timeline jumps to its
//! end to show a command's output, the second report is *paused*. And while a thread or a panel
//! *covers* the timeline, the reporter remembers where the user was, so that they can return there.

use chatty_view::{Action, AttentionAction, ConversationId, EntryId, Snapshot};

use super::state::FrameLayout;

/// Turns frames into actions for the view, and remembers its last reports so as not to repeat them.
#[derive(Debug, Default)]
pub struct ReadReporter {
    /// The conversation that the other fields are about.
    conversation: Option<ConversationId>,
    /// The timeline's lowest visible entry, as last reported.
    reported_lowest: Option<EntryId>,
    /// The visible entries, as last reported.
    reported_shown: Vec<EntryId>,
    /// Whether a command's output has scrolled the timeline past its unread messages.
    is_paused: bool,
    /// The lowest entry of the last frame in which the user could see the timeline.
    last_seen: Option<EntryId>,
    /// Whether a thread or a panel covered the timeline in the last frame.
    is_covered: bool,
}

impl ReadReporter {
    /// Records a frame that was drawn from `screen`. Returns the actions that report what changed.
    pub fn report(&mut self, drawn: &FrameLayout, screen: &Snapshot) -> Vec<Action> {
        self.follow(screen);
        let Some(active) = &screen.active else { return Vec::new() };
        let mut actions = Vec::new();

        let supports_activity = screen.activity.is_some();
        if supports_activity && drawn.shown != self.reported_shown {
            self.reported_shown.clone_from(&drawn.shown);
            actions.push(Action::Attention(AttentionAction::Shown(drawn.shown.clone())));
        }

        // A pause only protects unread messages.
        if active.unread == 0 {
            self.is_paused = false;
        }

        // Reading a thread says nothing about the messages around it.
        let lowest = if active.thread.is_some() { None } else { drawn.lowest };
        if !self.is_paused && lowest != self.reported_lowest {
            self.reported_lowest = lowest;
            if let Some(entry) = lowest {
                actions.push(Action::MarkRead(entry));
            }
        }

        self.is_covered = lowest.is_none();
        if !self.is_covered {
            self.last_seen = lowest;
        }
        actions
    }

    /// Resets the reporter if another conversation has become active.
    pub fn follow(&mut self, screen: &Snapshot) {
        let conversation = screen.active.as_ref().map(|active| active.id);
        if self.conversation != conversation {
            *self = Self { conversation, ..Self::default() };
        }
    }

    /// Forgets the last reports, so that the next frame is reported even if it is unchanged.
    pub fn report_again(&mut self) {
        self.reported_lowest = None;
        self.reported_shown.clear();
    }

    /// Where the user stopped reading, if the timeline was covered in the last frame.
    pub fn interrupted_at(&self) -> Option<EntryId> {
        if self.is_covered { self.last_seen } else { None }
    }

    /// Keeps the read marker where it is. The pause ends with [`Self::resume`], when the user
    /// leaves the conversation, or when nothing in it is unread.
    pub const fn pause(&mut self) {
        self.is_paused = true;
    }

    /// Whether the read marker is being kept where it is.
    pub const fn is_paused(&self) -> bool {
        self.is_paused
    }

    /// Ends a pause, and cancels the return to where the user stopped reading. Call this when they
    /// choose a position themselves, by scrolling or by sending a message.
    pub const fn resume(&mut self) {
        self.is_paused = false;
        self.is_covered = false;
    }
}

#[cfg(test)]
mod tests {
    use chatty_view::{ActiveConversation, ActivityState, Thread};

    use super::*;

    const LOWEST: EntryId = EntryId(2);

    /// A frame that shows only `LOWEST`. In contrast, a default frame shows no entries.
    fn frame() -> FrameLayout {
        FrameLayout { lowest: Some(LOWEST), shown: vec![LOWEST], ..FrameLayout::default() }
    }

    fn screen(thread: Option<Thread>) -> Snapshot {
        let active = Some(fixture!(ActiveConversation { thread, unread: 60 }));
        fixture!(Snapshot { active, activity: Some(ActivityState::default()) })
    }

    fn shown(entries: &[EntryId]) -> Action {
        Action::Attention(AttentionAction::Shown(entries.to_vec()))
    }

    #[test]
    fn each_change_is_reported_once() {
        let mut reporter = ReadReporter::default();
        let screen = screen(None);
        let both = [shown(&[LOWEST]), Action::MarkRead(LOWEST)];
        assert_eq!(reporter.report(&frame(), &screen), both);
        assert_eq!(reporter.report(&frame(), &screen), []);
        reporter.report_again();
        assert_eq!(reporter.report(&frame(), &screen), both);
        assert_eq!(reporter.report(&FrameLayout::default(), &screen), [shown(&[])]);
    }

    #[test]
    fn user_returns_to_the_last_entry_that_they_saw() {
        let mut reporter = ReadReporter::default();
        let screen = screen(None);
        reporter.report(&frame(), &screen);
        assert_eq!(reporter.interrupted_at(), None);
        reporter.report(&FrameLayout::default(), &screen);
        assert_eq!(reporter.interrupted_at(), Some(LOWEST));
    }

    #[test]
    fn read_marker_stays_in_a_thread_and_while_paused() {
        let in_thread = ReadReporter::default().report(&frame(), &screen(Some(Thread::default())));
        assert_eq!(in_thread, [shown(&[LOWEST])]);

        let mut reporter = ReadReporter::default();
        reporter.follow(&screen(None));
        reporter.pause();
        assert_eq!(reporter.report(&frame(), &screen(None)), [shown(&[LOWEST])]);
        reporter.resume();
        assert_eq!(reporter.report(&frame(), &screen(None)), [Action::MarkRead(LOWEST)]);
    }
}
