//! Formats output lines as coloured spans.

use chatty_client::{Failure, Message, sanitize};
use chatty_protocol::session::id_and_name;

use crate::output::clock::{format_time, now_ms};
use crate::output::printer::colour_of;

pub const DIM: &str = "2";
const RED: &str = "31";

/// Text in one colour, given as an SGR parameter. An empty one means the default colour.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Span {
    pub colour: &'static str,
    pub text: String,
}

impl Span {
    pub fn new(colour: &'static str, text: impl Into<String>) -> Self {
        Self { colour, text: text.into() }
    }
}

/// An informational line.
pub fn info(text: impl Into<String>) -> Vec<Span> {
    vec![Span::new(DIM, format!("· {}", text.into()))]
}

pub fn error(text: impl Into<String>) -> Vec<Span> {
    vec![Span::new(RED, format!("! {}", text.into()))]
}

/// A nickname in its own colour.
pub fn name(nick: &str) -> Span {
    Span::new(colour_of(nick), sanitize::one_line(nick))
}

/// The display name of a room, without the ID that may qualify it.
pub fn room_name(room: &str) -> String {
    sanitize::one_line(id_and_name(room).1)
}

/// How an error about a message starts.
pub const fn failure_prefix(failure: &Failure) -> &'static str {
    if failure.is_certain() { "not said" } else { "perhaps not said" }
}

/// The start of a text.
pub fn excerpt(text: &str) -> String {
    let text = sanitize::one_line(text);
    match text.char_indices().nth(30) {
        Some((at, _)) => format!("{}…", text.get(..at).unwrap_or_default()),
        None => text,
    }
}

/// Whether a message is printed with its room's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoomLabel {
    Shown,
    Hidden,
}

pub fn message(message: &Message, label: RoomLabel) -> Vec<Span> {
    let mut line = vec![Span::new(DIM, format_time(message.time_ms) + " ")];
    if label == RoomLabel::Shown {
        line.push(Span::new("36", format!("{} ", sanitize::one_line(&message.room))));
    }
    line.push(name(&chatty_view::author_label(message.account, &message.nick)));
    line.push(Span::new("", format!(": {}", sanitize::one_line(&message.text))));
    line
}

/// An outgoing message. The nickname is empty until a server has responded.
pub fn own_message(nick: &str, recipient: Option<&str>, text: &str) -> Vec<Span> {
    let mut line = vec![Span::new(DIM, format_time(now_ms()) + " ")];
    line.extend(
        recipient.map(|recipient| Span::new("36", format!("@{} ", sanitize::one_line(recipient)))),
    );
    line.push(name(if nick.is_empty() { "you" } else { nick }));
    line.push(Span::new("", format!(": {}", sanitize::one_line(text))));
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outgoing_message_is_from_you_until_the_nickname_is_known() {
        let shown = |nick, recipient| -> String {
            let line = own_message(nick, recipient, "soup?");
            line.iter().skip(1).map(|span| span.text.as_str()).collect()
        };
        assert_eq!(shown("", None), "you: soup?");
        assert_eq!(shown("ann", Some("bob")), "@bob ann: soup?");
    }
}
