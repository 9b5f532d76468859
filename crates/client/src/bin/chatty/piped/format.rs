//! Builds the output lines of piped mode.
//!
//! A line is a `Vec<Span>`, in which each [`Span`] is a piece of text in one colour. The colours
//! are applied when the line is printed, and only on a terminal. There are three kinds of line:
//!
//! ```text
//! 23:31:07 lobby ann: hello    a message
//! · you are in tea             information
//! ! not said: …                an error
//! ```

use chatty_client::{Failure, Message, sanitize};
use chatty_protocol::session::id_and_name;

use crate::output::clock::{format_time, now_ms};
use crate::output::printer::colour_of;

// Colours are SGR parameters, the numbers in ANSI colour sequences.
pub const DIM: &str = "2";
const RED: &str = "31";
const CYAN: &str = "36";
const DEFAULT_COLOUR: &str = "";

/// How many characters of a text [`excerpt`] keeps.
const EXCERPT_CHARS: usize = 30;

/// A piece of a line, in one colour.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Span {
    /// An SGR parameter, or an empty string for the terminal's default colour.
    pub colour: &'static str,
    pub text: String,
}

impl Span {
    pub fn new(colour: &'static str, text: impl Into<String>) -> Self {
        Self { colour, text: text.into() }
    }
}

/// An informational line. The caller must sanitise `text`.
pub fn info(text: impl Into<String>) -> Vec<Span> {
    vec![Span::new(DIM, format!("· {}", text.into()))]
}

/// An error line. The caller must sanitise `text`.
pub fn error(text: impl Into<String>) -> Vec<Span> {
    vec![Span::new(RED, format!("! {}", text.into()))]
}

/// A nickname in its own colour.
pub fn name(nick: &str) -> Span {
    Span::new(colour_of(nick), sanitize::one_line(nick))
}

/// The name to print for a room. `room` is a plain name, or a name that is qualified with the
/// room's ID as `#ID name`.
pub fn room_name(room: &str) -> String {
    let (_, name) = id_and_name(room);
    sanitize::one_line(name)
}

/// The first words of the error for a message that failed. After some failures, such as a timeout,
/// the message may have been sent after all.
pub const fn failure_prefix(failure: &Failure) -> &'static str {
    if failure.is_certain() { "not said" } else { "perhaps not said" }
}

/// The sanitised start of a message's text, by which an error identifies the message.
pub fn excerpt(text: &str) -> String {
    let text = sanitize::one_line(text);
    match text.char_indices().nth(EXCERPT_CHARS) {
        Some((end, _)) => format!("{}…", text.get(..end).unwrap_or_default()),
        None => text,
    }
}

/// Whether a message is printed with its room's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoomLabel {
    Shown,
    Hidden,
}

/// The line for a message that a server delivered.
pub fn message(message: &Message, label: RoomLabel) -> Vec<Span> {
    let mut line = vec![Span::new(DIM, format_time(message.time_ms) + " ")];
    if label == RoomLabel::Shown {
        line.push(Span::new(CYAN, format!("{} ", sanitize::one_line(&message.room))));
    }
    line.push(name(&chatty_view::author_label(message.account, &message.nick)));
    line.push(Span::new(DEFAULT_COLOUR, format!(": {}", sanitize::one_line(&message.text))));
    line
}

/// The line for a message that the user has just typed. `nick` is the user's nickname, which is
/// empty until a server has responded. `recipient` is given for a direct message.
pub fn own_message(nick: &str, recipient: Option<&str>, text: &str) -> Vec<Span> {
    let mut line = vec![Span::new(DIM, format_time(now_ms()) + " ")];
    if let Some(recipient) = recipient {
        line.push(Span::new(CYAN, format!("@{} ", sanitize::one_line(recipient))));
    }
    line.push(name(if nick.is_empty() { "you" } else { nick }));
    line.push(Span::new(DEFAULT_COLOUR, format!(": {}", sanitize::one_line(text))));
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outgoing_message_is_from_you_until_the_nickname_is_known() {
        let shown = |nick, recipient| -> String {
            let line = own_message(nick, recipient, "soup?");
            // The first span is the time.
            line.iter().skip(1).map(|span| span.text.as_str()).collect()
        };
        assert_eq!(shown("", None), "you: soup?");
        assert_eq!(shown("ann", Some("bob")), "@bob ann: soup?");
    }
}
