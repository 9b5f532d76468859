//! Tracks whether the user is looking at the terminal, which affects notifications and what counts
//! as read.
//!
//! Many terminals report when their window gains or loses the focus. Others don't, such as tmux by
//! default, where the program goes on drawing after the user has detached. Until a terminal has
//! sent its first focus event, it counts as unfocused after [`IDLE_AFTER`] without input.

use std::time::{Duration, Instant};

use crossterm::event::Event;

use super::notifications::WindowFocus;

/// The idle time after which a terminal that doesn't report focus counts as unfocused.
pub const IDLE_AFTER: Duration = Duration::from_secs(5 * 60);

/// Derives the window's focus from the terminal's events and the time between them.
#[derive(Debug)]
pub struct FocusTracker {
    focus: WindowFocus,
    /// Whether the terminal has ever sent a focus event.
    reports_focus: bool,
    /// When the terminal last sent an event of any kind.
    last_input_at: Instant,
}

impl FocusTracker {
    /// Creates a tracker that assumes that the window has the focus.
    pub const fn new(now: Instant) -> Self {
        Self { focus: WindowFocus::Focused, reports_focus: false, last_input_at: now }
    }

    /// Handles an event from the terminal. Returns the new focus, or `None` if it is unchanged.
    pub fn on_event(&mut self, now: Instant, event: &Event) -> Option<WindowFocus> {
        self.reports_focus |= matches!(event, Event::FocusGained | Event::FocusLost);
        let focus = match event {
            Event::FocusLost => WindowFocus::Unfocused,
            // An unfocused window can still be scrolled or resized.
            Event::Mouse(_) | Event::Resize(..) if self.reports_focus => self.focus,
            _ => WindowFocus::Focused,
        };
        self.last_input_at = now;
        self.set_focus(focus)
    }

    /// Applies the idle timeout. Returns the new focus, or `None` if it is unchanged.
    pub fn on_time(&mut self, now: Instant) -> Option<WindowFocus> {
        let is_idle = !self.reports_focus && now.duration_since(self.last_input_at) >= IDLE_AFTER;
        if is_idle { self.set_focus(WindowFocus::Unfocused) } else { None }
    }

    /// Stores the focus, and returns it if it has changed.
    fn set_focus(&mut self, focus: WindowFocus) -> Option<WindowFocus> {
        let previous = std::mem::replace(&mut self.focus, focus);
        (previous != focus).then_some(focus)
    }
}

#[cfg(test)]
mod tests {
    use crossterm::event::KeyCode;

    use super::*;

    fn key() -> Event {
        Event::Key(KeyCode::Char('x').into())
    }

    #[test]
    fn terminal_without_focus_events_goes_idle_until_next_key() {
        let now = Instant::now();
        let mut focus = FocusTracker::new(now);
        assert_eq!(focus.on_time(now + IDLE_AFTER / 2), None);
        assert_eq!(focus.on_time(now + IDLE_AFTER), Some(WindowFocus::Unfocused));
        assert_eq!(focus.on_time(now + IDLE_AFTER * 2), None, "a change is reported only once");
        assert_eq!(focus.on_event(now + IDLE_AFTER * 2, &key()), Some(WindowFocus::Focused));
        assert_eq!(focus.on_time(now + IDLE_AFTER * 2), None);
    }

    #[test]
    fn focus_events_override_idle_timeout() {
        let now = Instant::now();
        let mut focus = FocusTracker::new(now);
        assert_eq!(focus.on_event(now, &Event::FocusGained), None);
        assert_eq!(focus.on_time(now + IDLE_AFTER), None);
        assert_eq!(focus.on_event(now, &Event::FocusLost), Some(WindowFocus::Unfocused));
        assert_eq!(focus.on_event(now, &Event::Resize(80, 24)), None);
        assert_eq!(focus.on_event(now, &Event::FocusGained), Some(WindowFocus::Focused));
    }
}
