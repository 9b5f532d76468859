//! Tracks whether the user is looking at the terminal. Many terminals report focus changes. Others
//! don't, including tmux by default, which keeps drawing after everyone has detached. Those count
//! as unattended after a period without input.

use std::time::{Duration, Instant};

use crossterm::event::Event;

use super::notifications::WindowFocus;

/// The idle time after which a terminal that doesn't report focus counts as unattended.
pub const IDLE_AFTER: Duration = Duration::from_secs(5 * 60);

/// Tracks the terminal's focus. Its methods return the new focus if it has changed.
#[derive(Debug)]
pub struct FocusTracker {
    focus: WindowFocus,
    /// Whether the terminal reports focus changes.
    reports_focus: bool,
    /// The time of the last input.
    last_input_at: Instant,
}

impl FocusTracker {
    /// Starts with the user present.
    pub const fn new(now: Instant) -> Self {
        Self { focus: WindowFocus::Focused, reports_focus: false, last_input_at: now }
    }

    /// Handles an event from the terminal.
    pub fn on_event(&mut self, now: Instant, event: &Event) -> Option<WindowFocus> {
        self.reports_focus |= matches!(event, Event::FocusGained | Event::FocusLost);
        let focus = match event {
            Event::FocusLost => WindowFocus::Unfocused,
            // An unfocused window can still receive wheel events.
            Event::Mouse(_) | Event::Resize(..) if self.reports_focus => self.focus,
            _ => WindowFocus::Focused,
        };
        self.last_input_at = now;
        self.set_focus(focus)
    }

    /// Checks the idle timeout.
    pub fn on_time(&mut self, now: Instant) -> Option<WindowFocus> {
        let is_alone = !self.reports_focus && now.duration_since(self.last_input_at) >= IDLE_AFTER;
        if is_alone { self.set_focus(WindowFocus::Unfocused) } else { None }
    }

    fn set_focus(&mut self, to: WindowFocus) -> Option<WindowFocus> {
        let before = std::mem::replace(&mut self.focus, to);
        (before != to).then_some(to)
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
        assert_eq!(focus.on_time(now + IDLE_AFTER * 2), None, "said once");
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
