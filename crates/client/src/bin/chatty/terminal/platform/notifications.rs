//! Notifies a user who is looking elsewhere: with the bell, a desktop notification, and the number
//! of mentions in the window's title.
//!
//! The terminal does all three when it receives the right escape sequences. [`Notifier`] decides
//! whether a message notifies and builds the sequences, and the event loop writes them.
//!
//! Terminals differ in which OSC (Operating System Command) sequence shows a desktop notification,
//! so the terminal is recognized by its environment variables. An unknown one only rings the bell.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use chatty_client::sanitize;
use chatty_view::{ConversationId, ConversationSummary};

/// The minimum interval between one conversation's notifications.
const MIN_INTERVAL: Duration = Duration::from_secs(2);
/// The maximum length of a notification's text, in characters.
const CHARACTERS_MAX: usize = 200;
const BELL: char = '\x07';

/// The escape sequence with which a terminal shows a desktop notification.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NotificationProtocol {
    /// A single text.
    Osc9,
    /// A title and a text.
    Osc777,
    /// A title and a text, in kitty's protocol.
    Osc99,
}

/// How to recognize terminals. Each entry is an environment variable, the start of its value, and
/// the protocol of a terminal that sets it. An empty start matches any value.
///
/// The first match wins. `TERM` comes first, because every terminal sets it anew. The other
/// variables may be inherited from another terminal, but they are the only clue inside tmux.
const KNOWN_TERMINALS: &[(&str, &str, NotificationProtocol)] = &[
    ("TERM", "xterm-kitty", NotificationProtocol::Osc99),
    ("TERM", "xterm-ghostty", NotificationProtocol::Osc777),
    ("TERM", "foot", NotificationProtocol::Osc777),
    ("TERM", "rxvt-unicode", NotificationProtocol::Osc777),
    ("TERM_PROGRAM", "iTerm.app", NotificationProtocol::Osc9),
    ("TERM_PROGRAM", "WarpTerminal", NotificationProtocol::Osc9),
    ("TERM_PROGRAM", "WezTerm", NotificationProtocol::Osc777),
    ("TERM_PROGRAM", "ghostty", NotificationProtocol::Osc777),
    ("LC_TERMINAL", "iTerm2", NotificationProtocol::Osc9),
    ("KITTY_WINDOW_ID", "", NotificationProtocol::Osc99),
    ("VTE_VERSION", "", NotificationProtocol::Osc777),
];

/// Whether the terminal's window has the focus.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WindowFocus {
    /// The window has the focus, as far as is known.
    Focused,
    /// Another window has the focus, or the terminal doesn't report focus and the user is idle.
    Unfocused,
}

/// A message to notify the user of.
#[derive(Clone, Copy, Debug)]
pub struct Alert<'a> {
    /// The conversation that the message is in.
    pub conv: ConversationId,
    /// The conversation that is on the screen, if any.
    pub active: Option<ConversationId>,
    /// The notification's title, which names the message's author and room.
    pub title: &'a str,
    /// The message's text.
    pub text: &'a str,
    /// Whether this alert is for an urgent message, either the first alert or a reminder.
    pub is_urgent: bool,
}

/// Builds the escape sequences for notifications. Write its results to the terminal unchanged.
#[derive(Debug)]
pub struct Notifier {
    /// How the terminal shows desktop notifications. `None` if the terminal is unknown.
    protocol: Option<NotificationProtocol>,
    is_in_tmux: bool,
    /// Whether the terminal has a window title. The Linux console would print a title as text.
    has_title: bool,
    focus: WindowFocus,
    /// When each conversation last notified, if that was within [`MIN_INTERVAL`].
    notified_at: BTreeMap<ConversationId, Instant>,
    /// The number of mentions that the window's title shows. `None` if the title has yet to be set.
    mentions_in_title: Option<usize>,
}

impl Notifier {
    /// Creates a notifier for the terminal that this program runs in.
    pub fn of_terminal() -> Self {
        Self::from_env(|name| std::env::var(name).ok())
    }

    /// Detects the terminal from its environment, which `variable` reads.
    fn from_env(variable: impl Fn(&str) -> Option<String>) -> Self {
        let starts_with = |name: &str, prefix: &str| {
            variable(name).is_some_and(|value| value.starts_with(prefix))
        };
        let terminal = KNOWN_TERMINALS.iter().find(|(name, prefix, _)| starts_with(name, prefix));
        Self {
            protocol: terminal.map(|(_, _, protocol)| *protocol),
            is_in_tmux: variable("TMUX").is_some(),
            has_title: !starts_with("TERM", "linux") && !starts_with("TERM", "dumb"),
            focus: WindowFocus::Focused,
            notified_at: BTreeMap::new(),
            mentions_in_title: None,
        }
    }

    /// Records a change of focus.
    pub fn on_focus(&mut self, focus: WindowFocus) {
        self.focus = focus;
    }

    /// Returns the sequence that notifies the user, or `None` if they are looking at the
    /// conversation or were just notified of it. An urgent message always notifies.
    pub fn notify(&mut self, now: Instant, alert: &Alert<'_>) -> Option<String> {
        self.notified_at.retain(|_, last| now.duration_since(*last) < MIN_INTERVAL);

        let is_looking = self.focus == WindowFocus::Focused && alert.active == Some(alert.conv);
        let is_too_soon = self.notified_at.contains_key(&alert.conv);
        if !alert.is_urgent && (is_looking || is_too_soon) {
            return None;
        }
        self.notified_at.insert(alert.conv, now);

        let sequence = self.desktop_notification(alert);
        if self.is_in_tmux && !sequence.is_empty() {
            // Wrap the sequence, with each escape doubled. tmux then forwards it to the real
            // terminal, if `allow-passthrough` is on.
            let escaped = sequence.replace('\x1b', "\x1b\x1b");
            return Some(format!("{BELL}\x1bPtmux;{escaped}\x1b\\"));
        }
        Some(format!("{BELL}{sequence}"))
    }

    /// The sequence for a desktop notification. It is empty if the terminal's protocol is unknown.
    fn desktop_notification(&self, alert: &Alert<'_>) -> String {
        // A semicolon separates a sequence's fields. In OSC 777 it would end the title, and in
        // OSC 9 a title that starts like `4;` would be taken for another command.
        let title = clean(alert.title).replace(';', ",");
        let text = clean(alert.text);

        match self.protocol {
            None => String::new(),
            Some(NotificationProtocol::Osc9) => format!("\x1b]9;{title}: {text}\x07"),
            Some(NotificationProtocol::Osc777) => format!("\x1b]777;notify;{title};{text}\x07"),
            // Two sequences with the same ID (`i`) form one notification. `d=1` marks the last.
            Some(NotificationProtocol::Osc99) => format!(
                "\x1b]99;i=chatty:d=0;{title}\x1b\\\x1b]99;i=chatty:d=1:p=body;{text}\x1b\\"
            ),
        }
    }

    /// Returns the sequence that puts the number of mentions in the window's title, as in
    /// `(3) chatty`. Returns `None` if the last call did that already, or the window has no title.
    pub fn title(&mut self, conversations: &[ConversationSummary]) -> Option<String> {
        let mentions: usize =
            conversations.iter().map(|conversation| usize::from(conversation.mentions)).sum();
        if !self.has_title || self.mentions_in_title == Some(mentions) {
            return None;
        }
        self.mentions_in_title = Some(mentions);

        let count = if mentions == 0 { String::new() } else { format!("({mentions}) ") };
        Some(format!("\x1b]2;{count}chatty\x07"))
    }

    /// Forces a title update, because the shell may have set its own while the program was stopped.
    pub fn on_resume(&mut self) {
        self.mentions_in_title = None;
    }
}

/// Truncates a text and removes its control characters.
fn clean(text: &str) -> String {
    // `one_line` leaves a replacement character where a control character was.
    let safe = sanitize::one_line(text);
    safe.chars().filter(|c| *c != char::REPLACEMENT_CHARACTER).take(CHARACTERS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use chatty_protocol::id::RoomId;

    use super::*;

    const DECK: ConversationId = ConversationId::Room(RoomId::new(1));
    const GALLEY: ConversationId = ConversationId::Room(RoomId::new(2));

    /// A notifier in a terminal with these variables.
    fn notifier(variables: &[(&str, &str)]) -> Notifier {
        let find = |name: &str| variables.iter().find(|(known, _)| *known == name);
        Notifier::from_env(|name| find(name).map(|(_, value)| (*value).to_owned()))
    }

    /// An alert for a message in `conv` while `DECK` is on the screen. Its texts need sanitizing.
    fn alert_in(conv: ConversationId) -> Alert<'static> {
        let title = "cook;galley";
        let text = "soup\x1b[2J\u{9b}!";
        Alert { conv, active: Some(DECK), title, text, is_urgent: false }
    }

    fn sequence_for(variables: &[(&str, &str)]) -> Option<String> {
        notifier(variables).notify(Instant::now(), &alert_in(GALLEY))
    }

    #[test]
    fn each_terminal_gets_its_protocol_with_sanitized_text() {
        let bell_then = |text: &str| Some(format!("\x07{text}"));
        assert_eq!(sequence_for(&[("TERM", "xterm-256color")]), bell_then(""));
        let iterm = sequence_for(&[("TERM", "xterm-256color"), ("TERM_PROGRAM", "iTerm.app")]);
        assert_eq!(iterm, bell_then("\x1b]9;cook,galley: soup[2J!\x07"));
        let foot = sequence_for(&[("KITTY_WINDOW_ID", "1"), ("TERM", "foot")]);
        assert_eq!(foot, bell_then("\x1b]777;notify;cook,galley;soup[2J!\x07"));
        let kitty =
            "\x1b]99;i=chatty:d=0;cook,galley\x1b\\\x1b]99;i=chatty:d=1:p=body;soup[2J!\x1b\\";
        assert_eq!(sequence_for(&[("TERM", "xterm-kitty")]), bell_then(kitty));
    }

    #[test]
    fn tmux_gets_passthrough_sequence() {
        let variables = [("TERM", "tmux-256color"), ("TMUX", "/tmp/x"), ("LC_TERMINAL", "iTerm2")];
        let wrapped = "\x07\x1bPtmux;\x1b\x1b]9;cook,galley: soup[2J!\x07\x1b\\";
        assert_eq!(sequence_for(&variables).as_deref(), Some(wrapped));
    }

    #[test]
    fn visible_conversation_does_not_notify() {
        let mut notifier = notifier(&[]);
        let now = Instant::now();
        assert_eq!(notifier.notify(now, &alert_in(DECK)), None);
        notifier.on_focus(WindowFocus::Unfocused);
        assert_eq!(notifier.notify(now, &alert_in(DECK)).as_deref(), Some("\x07"));
    }

    #[test]
    fn notifications_are_two_seconds_apart() {
        let mut notifier = notifier(&[]);
        let now = Instant::now();
        let mut notifies_at =
            |ms| notifier.notify(now + Duration::from_millis(ms), &alert_in(GALLEY)).is_some();
        assert_eq!([0, 1999, 2000, 3999].map(&mut notifies_at), [true, false, true, false]);
    }

    #[test]
    fn one_conversation_does_not_silence_another() {
        let mut notifier = notifier(&[]);
        let now = Instant::now();
        notifier.on_focus(WindowFocus::Unfocused);
        assert!([DECK, GALLEY].iter().all(|conv| notifier.notify(now, &alert_in(*conv)).is_some()));
    }

    #[test]
    fn every_reminder_rings_even_in_the_visible_conversation() {
        let mut notifier = notifier(&[]);
        let now = Instant::now();
        let urgent = Alert { is_urgent: true, ..alert_in(DECK) };
        for _ in 0..2 {
            assert_eq!(notifier.notify(now, &urgent).as_deref(), Some("\x07"));
        }
    }

    #[test]
    fn title_shows_mention_count_and_updates_on_change() {
        let conversation = |mentions| {
            fixture!(ConversationSummary {
                id: DECK,
                name: String::new(),
                is_private: false,
                unread: 9,
                mentions,
                is_muted: false,
                is_active: false,
                has_draft: false,
            })
        };
        let mut notifier = notifier(&[]);
        assert_eq!(notifier.title(&[conversation(0)]).as_deref(), Some("\x1b]2;chatty\x07"));
        assert_eq!(
            notifier.title(&[conversation(2), conversation(1)]).as_deref(),
            Some("\x1b]2;(3) chatty\x07")
        );
        assert_eq!(notifier.title(&[conversation(3)]), None);
        notifier.on_resume();
        assert_eq!(notifier.title(&[conversation(3)]).as_deref(), Some("\x1b]2;(3) chatty\x07"));
    }
}
