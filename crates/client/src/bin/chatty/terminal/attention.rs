//! Tracks whether the user is looking at the terminal. Many terminals report focus changes. Others
//! don't, including tmux by default, which keeps drawing after everyone has detached. Those count
//! as unattended after a period without input.

use std::time::{Duration, Instant};

use crossterm::event::Event;

use super::notify::Focus;

/// The idle time after which a terminal that doesn't report focus counts as unattended.
pub const ALONE_AFTER: Duration = Duration::from_secs(5 * 60);

/// Tracks the terminal's focus. Its methods return the new focus if it has changed.
#[derive(Debug)]
pub struct Attention {
    focus: Focus,
    /// Whether the terminal reports focus changes.
    is_told: bool,
    /// The time of the last input.
    done_at: Instant,
}

impl Attention {
    /// Starts with the user present.
    pub const fn new(now: Instant) -> Self {
        Self { focus: Focus::Here, is_told: false, done_at: now }
    }

    /// Handles an event from the terminal.
    pub fn on_event(&mut self, now: Instant, event: &Event) -> Option<Focus> {
        self.is_told |= matches!(event, Event::FocusGained | Event::FocusLost);
        let focus = match event {
            Event::FocusLost => Focus::Elsewhere,
            // An unfocused window can still receive wheel events.
            Event::Mouse(_) | Event::Resize(..) if self.is_told => self.focus,
            _ => Focus::Here,
        };
        self.done_at = now;
        self.turn(focus)
    }

    /// Checks the idle timeout.
    pub fn on_time(&mut self, now: Instant) -> Option<Focus> {
        let is_alone = !self.is_told && now.duration_since(self.done_at) >= ALONE_AFTER;
        if is_alone { self.turn(Focus::Elsewhere) } else { None }
    }

    fn turn(&mut self, to: Focus) -> Option<Focus> {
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
        let mut attention = Attention::new(now);
        assert_eq!(attention.on_time(now + ALONE_AFTER / 2), None);
        assert_eq!(attention.on_time(now + ALONE_AFTER), Some(Focus::Elsewhere));
        assert_eq!(attention.on_time(now + ALONE_AFTER * 2), None, "said once");
        assert_eq!(attention.on_event(now + ALONE_AFTER * 2, &key()), Some(Focus::Here));
        assert_eq!(attention.on_time(now + ALONE_AFTER * 2), None);
    }

    #[test]
    fn focus_events_override_idle_timeout() {
        let now = Instant::now();
        let mut attention = Attention::new(now);
        assert_eq!(attention.on_event(now, &Event::FocusGained), None);
        assert_eq!(attention.on_time(now + ALONE_AFTER), None);
        assert_eq!(attention.on_event(now, &Event::FocusLost), Some(Focus::Elsewhere));
        assert_eq!(attention.on_event(now, &Event::Resize(80, 24)), None);
        assert_eq!(attention.on_event(now, &Event::FocusGained), Some(Focus::Here));
    }
}
