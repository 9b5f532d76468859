//! Tells the view what is on the screen, which decides what is read.

use chatty_view::{Action, AttentionAction, ConversationId, EntryId, Snapshot};

use super::state::FrameLayout;

/// What the view was last told about the screen.
#[derive(Debug, Default)]
pub struct ReadReporter {
    conversation: Option<ConversationId>,
    lowest: Option<EntryId>,
    shown: Vec<EntryId>,
    /// Whether a command's output has scrolled the timeline past its unread messages.
    is_paused: bool,
    /// The lowest entry of the last frame in which the user could see the timeline.
    last_seen: Option<EntryId>,
    /// Whether a thread or a panel has covered the timeline since then.
    is_interrupted: bool,
}

impl ReadReporter {
    /// The actions that report a frame, if it differs from the last.
    pub fn report(&mut self, drawn: &FrameLayout, screen: &Snapshot) -> Vec<Action> {
        self.follow(screen);
        let Some(active) = &screen.active else { return Vec::new() };
        let mut actions = Vec::new();
        if screen.activity.is_some() && drawn.shown != self.shown {
            self.shown.clone_from(&drawn.shown);
            actions.push(Action::Attention(AttentionAction::Shown(drawn.shown.clone())));
        }
        self.is_paused &= active.unread > 0;

        // Reading a thread says nothing about the messages around it.
        let lowest = drawn.lowest.filter(|_| active.thread.is_none());
        if !self.is_paused && lowest != self.lowest {
            self.lowest = lowest;
            actions.extend(lowest.map(Action::MarkRead));
        }

        self.is_interrupted = lowest.is_none();
        if !self.is_interrupted {
            self.last_seen = lowest;
        }
        actions
    }

    /// Starts afresh in another conversation, as the view does.
    pub fn follow(&mut self, screen: &Snapshot) {
        let conversation = screen.active.as_ref().map(|active| active.id);
        if self.conversation != conversation {
            *self = Self { conversation, ..Self::default() };
        }
    }

    /// Makes the next frame count as new.
    pub fn report_again(&mut self) {
        self.lowest = None;
        self.shown.clear();
    }

    /// Where the user stopped reading, if the timeline was covered in the last frame.
    pub fn interrupted_at(&self) -> Option<EntryId> {
        self.last_seen.filter(|_| self.is_interrupted)
    }

    /// Keeps the read marker where it is, until [`Self::resume`] or the user leaves the conversation.
    pub const fn pause(&mut self) {
        self.is_paused = true;
    }

    /// See [`Self::pause`].
    pub const fn is_paused(&self) -> bool {
        self.is_paused
    }

    /// Lets the read marker follow the screen, because the user has chosen where to be.
    pub const fn resume(&mut self) {
        self.is_paused = false;
        self.is_interrupted = false;
    }
}

#[cfg(test)]
mod tests {
    use chatty_view::{ActiveConversation, ActivityState, Thread};

    use super::*;

    const LOWEST: EntryId = EntryId(2);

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
