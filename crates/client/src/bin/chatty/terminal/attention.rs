//! Whether anybody looks at the terminal. Many tell when their window comes in front and goes. Others do not, tmux
//! among them unless it is set to: there a screen goes on being drawn when everybody has left. So they count as left
//! alone when nothing was pressed for a while.

use std::time::{Duration, Instant};

use crossterm::event::Event;

use super::notify::Focus;

/// Time without a key after which nobody looks, if the terminal does not tell.
pub const ALONE_AFTER: Duration = Duration::from_secs(5 * 60);

/// See the module. Each answer is what has changed, if anything has.
#[derive(Debug)]
pub struct Attention {
    focus: Focus,
    /// Whether the terminal tells.
    is_told: bool,
    /// When something was done last.
    done_at: Instant,
}

impl Attention {
    /// Somebody has just begun.
    pub const fn new(now: Instant) -> Self {
        Self { focus: Focus::Here, is_told: false, done_at: now }
    }

    /// Something was read from the terminal.
    pub fn on_event(&mut self, now: Instant, event: &Event) -> Option<Focus> {
        self.is_told |= matches!(event, Event::FocusGained | Event::FocusLost);
        let focus = match event {
            Event::FocusLost => Focus::Elsewhere,
            // The wheel can turn in a window that is not in front.
            Event::Mouse(_) | Event::Resize(..) if self.is_told => self.focus,
            _ => Focus::Here,
        };
        self.done_at = now;
        self.turn(focus)
    }

    /// Time has passed.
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
    fn a_terminal_that_does_not_tell_is_left_alone_until_the_next_key() {
        let now = Instant::now();
        let mut attention = Attention::new(now);
        assert_eq!(attention.on_time(now + ALONE_AFTER / 2), None);
        assert_eq!(attention.on_time(now + ALONE_AFTER), Some(Focus::Elsewhere));
        assert_eq!(attention.on_time(now + ALONE_AFTER * 2), None, "said once");
        assert_eq!(attention.on_event(now + ALONE_AFTER * 2, &key()), Some(Focus::Here));
        assert_eq!(attention.on_time(now + ALONE_AFTER * 2), None);
    }

    #[test]
    fn a_terminal_that_tells_is_believed() {
        let now = Instant::now();
        let mut attention = Attention::new(now);
        assert_eq!(attention.on_event(now, &Event::FocusGained), None);
        assert_eq!(attention.on_time(now + ALONE_AFTER), None);
        assert_eq!(attention.on_event(now, &Event::FocusLost), Some(Focus::Elsewhere));
        assert_eq!(attention.on_event(now, &Event::Resize(80, 24)), None);
        assert_eq!(attention.on_event(now, &Event::FocusGained), Some(Focus::Here));
    }
}
