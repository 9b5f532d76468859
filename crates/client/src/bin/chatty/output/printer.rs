//! Prints results to standard output and everything else to standard error.

use std::collections::BTreeSet;
use std::io::{ErrorKind, IsTerminal as _, Write as _};

use chatty_client::Chat;
use chatty_client::sanitize;
use chatty_client::{Attached, DetailedMessage, Event, Happening, LostWhy, Message, Rejoin, What};
use chatty_protocol::event::Retention;
use chatty_protocol::features::cause::Cause;
use chatty_protocol::id::{AccountId, ServerName};
use chatty_protocol::session::{ClosedWhy, RoomClosed};
use chatty_protocol::types::call::Ending;
use chatty_protocol::types::content::Content;
use chatty_protocol::types::summary::{labelled_name, plain, summarize};
use chatty_view::author_label;

use crate::Trouble;
use crate::commands::profile::external_among;
use crate::output::changes::marks;
use crate::output::clock::format_time;
use crate::output::json::{ClosedObject, EventObject, MessageObject};

/// Prints results as text or JSON.
#[derive(Clone, Copy, Debug)]
pub struct Printer {
    form: OutputFormat,
    paint: Paint,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum OutputFormat {
    Json,
    Plain,
}

/// Whether to use colours. They are on for a terminal unless the user opts out
/// (<https://no-color.org>).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Paint {
    Colours,
    None,
}

impl Paint {
    pub fn of_stdout() -> Self {
        let unwanted = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
        if !unwanted && std::io::stdout().is_terminal() { Self::Colours } else { Self::None }
    }

    /// Styles text with an SGR parameter, the number in an ANSI colour sequence. An empty parameter
    /// leaves it unchanged.
    pub fn text(self, sgr: &str, text: &str) -> String {
        match self {
            Self::Colours if !sgr.is_empty() => format!("\x1b[{sgr}m{text}\x1b[0m"),
            Self::Colours | Self::None => text.to_owned(),
        }
    }

    /// A name in its own colour.
    pub fn nick(self, nick: &str) -> String {
        self.text(colour_of(nick), &sanitize::one_line(nick))
    }

    /// Dims text that is not part of a message.
    pub fn dim(self, text: &str) -> String {
        self.text("2", text)
    }
}

/// The SGR parameter of a name's colour, which is always the same for that name.
pub fn colour_of(nick: &str) -> &'static str {
    // Red, green, yellow, blue, magenta and cyan.
    const COLOURS: [&str; 6] = ["31", "32", "33", "34", "35", "36"];
    let hash = nick.bytes().fold(7u32, |hash, byte| hash.wrapping_mul(31) ^ u32::from(byte));
    COLOURS[hash as usize % COLOURS.len()]
}

impl Printer {
    pub fn new(json: bool) -> Self {
        Self {
            form: if json { OutputFormat::Json } else { OutputFormat::Plain },
            paint: Paint::of_stdout(),
        }
    }

    /// Prints an object as JSON, or a line of text, and flushes.
    pub fn print<T: serde::Serialize>(
        self,
        object: &T,
        plain: impl FnOnce(Paint) -> String,
    ) -> Result<(), Trouble> {
        let line = match self.form {
            OutputFormat::Json => sanitize::json(object)?,
            OutputFormat::Plain => plain(self.paint),
        };
        print(&line)
    }

    /// Prints an object that has no text form.
    pub fn print_json<T: serde::Serialize>(self, object: &T) -> Result<(), Trouble> {
        match self.form {
            OutputFormat::Json => self.print(object, |_| String::new()),
            OutputFormat::Plain => Ok(()),
        }
    }

    /// The authors to label as external. A failure must not keep the messages from being printed.
    pub async fn external_authors(
        self,
        chat: &Chat,
        messages: impl Iterator<Item = &DetailedMessage>,
    ) -> Vec<AccountId> {
        let authors: BTreeSet<_> = messages.map(|message| message.account).collect();
        match self.form {
            OutputFormat::Json => Vec::new(),
            OutputFormat::Plain => {
                external_among(chat, authors.into_iter()).await.unwrap_or_default()
            }
        }
    }

    /// Prints a list of messages. As text, edits, replies and reactions are marked.
    pub async fn messages(self, chat: &Chat, messages: &[DetailedMessage]) -> Result<(), Trouble> {
        let external = self.external_authors(chat, messages.iter()).await;
        for message in messages {
            let object = MessageObject::of(message);
            self.print(&object, |paint| marked_line(paint, message, messages, &external))?;
        }
        Ok(())
    }

    pub fn pinned(self, message: &DetailedMessage) -> Result<(), Trouble> {
        self.print(&MessageObject::pinned(message), |paint| {
            format!("{} {}", paint.dim("pinned"), marked_line(paint, message, &[], &[]))
        })
    }

    /// Prints a message for `tail`. As text it has no marks, because scripts match these lines.
    pub fn followed(self, message: &DetailedMessage) -> Result<(), Trouble> {
        self.print(&MessageObject::followed(message), |paint| message_line(paint, message))
    }

    pub fn room_event(self, room_event: &Happening, is_ban: bool) -> Result<(), Trouble> {
        let object = EventObject::of(room_event, is_ban);
        self.print(&object, |paint| paint.dim(&room_event_line(room_event, is_ban)))
    }

    pub fn closed(self, closed: &RoomClosed, rejoin: Rejoin) -> Result<(), Trouble> {
        let object = ClosedObject::of(closed, rejoin == Rejoin::Banned);
        self.print(&object, |paint| paint.dim(&closed_line(closed, rejoin)))
    }
}

/// Prints a line to standard output and flushes.
pub fn print(line: &str) -> Result<(), Trouble> {
    let mut stdout = std::io::stdout().lock();
    let written = writeln!(stdout, "{line}").and_then(|()| stdout.flush());
    written.map_err(|error| match error.kind() {
        // A closed pipe ends the program without an error message.
        ErrorKind::BrokenPipe => Trouble::Silent,
        _ => Trouble::Say(format!("can't write to standard output: {error}")),
    })
}

/// Formats a message as `23:31:07 lobby ann: hello`. The date is added unless it is today's.
pub fn message_line(paint: Paint, message: &Message) -> String {
    let time = paint.dim(&format_time(message.time_ms));
    let late = if message.late { paint.dim("(late) ") } else { String::new() };
    let room = sanitize::one_line(&message.room);
    let nick = paint.nick(&author_label(message.account, &message.nick));
    let text = sanitize::one_line(&message.text);
    format!("{time} {room} {late}{nick}: {text}")
}

/// Like [`message_line`], but summarises a poll, forward or call, and labels an author who is among
/// `external`.
pub fn summary_line(paint: Paint, message: &DetailedMessage, external: &[AccountId]) -> String {
    let summary = summarize(&message.content(), None, usize::MAX);
    let text = match message.content() {
        Content::Text(text) => text.to_owned(),
        Content::Poll(_) => summary.into(),
        Content::Alert { .. } => plain(&message.text),
        // The text ends with a link, which here is the only way to reach the original or the call.
        Content::Forward { .. } | Content::Call => {
            // A call that has ended needs no link.
            match Ending::split(&message.text) {
                Some((_, ending)) => ending.added_to(&String::from(summary)),
                None => {
                    let link = message.text.split_whitespace().last().unwrap_or_default();
                    format!("{summary} {link}")
                }
            }
        }
    };

    let mut shown = Message { text, ..message.message.clone() };
    if external.contains(&shown.account) && !shown.account.is_imported() {
        shown.nick = labelled_name(shown.account, &shown.nick, true).into();
    }
    message_line(paint, &shown)
}

/// Like [`summary_line`], followed by the message's [`marks`], such as `(edited)`.
fn marked_line(
    paint: Paint,
    message: &DetailedMessage,
    listed: &[DetailedMessage],
    external: &[AccountId],
) -> String {
    let line = summary_line(paint, message, external);
    match marks(message, listed) {
        Some(marks) => format!("{line} {}", paint.dim(&marks)),
        None => line,
    }
}

/// Describes a room event, such as a join. With `is_ban`, a kick is described as a ban.
pub fn room_event_line(room_event: &Happening, is_ban: bool) -> String {
    let nick = sanitize::one_line(&author_label(room_event.account, &room_event.nick));
    let what = match &room_event.what {
        What::Joined => format!("{nick} joined"),
        What::Left => format!("{nick} left"),
        What::Kicked { nick: user, reason, .. } => {
            let verb = if is_ban { "banned" } else { "kicked" };
            format!("{nick} {verb} {}{}", sanitize::one_line(user), because(reason))
        }
        What::Role { nick: user, rank } => {
            format!("{nick} made {} {rank}", sanitize::one_line(user))
        }
        What::Topic(topic) if topic.is_empty() => format!("{nick} cleared the topic"),
        What::Topic(topic) => format!("{nick} set the topic: {}", sanitize::one_line(topic)),
        What::Kept(keep) => format!("{nick} set what is kept: {}", describe_retention(*keep)),
        What::Created => "the room was made".to_owned(),
        What::Renamed { before } => format!("{} is now {nick}", sanitize::one_line(before)),
    };

    match &room_event.room {
        Some(room) => format!("{}: {what}", sanitize::one_line(room)),
        None => what,
    }
}

/// Describes why a room was closed.
pub fn closed_line(closed: &RoomClosed, rejoin: Rejoin) -> String {
    let room = sanitize::one_line(&closed.name);
    match &closed.why {
        ClosedWhy::Kicked { by, reason }
            if Cause::from_english(reason) == Some(Cause::RoomDeleted) && !by.is_empty() =>
        {
            format!("{} deleted {room}", sanitize::one_line(by))
        }
        ClosedWhy::Kicked { by, reason } if by.is_empty() => {
            format!("you are out of {room}{}", because(reason))
        }
        ClosedWhy::Kicked { by, reason } if rejoin == Rejoin::Banned => {
            format!("{} banned you from {room}{}", sanitize::one_line(by), because(reason))
        }
        ClosedWhy::Kicked { by, reason } => {
            format!("{} kicked you out of {room}{}", sanitize::one_line(by), because(reason))
        }
        ClosedWhy::Left => format!("you left {room}"),
    }
}

/// The reason in parentheses, or nothing if there is none.
fn because(reason: &str) -> String {
    if reason.is_empty() { String::new() } else { format!(" ({})", sanitize::one_line(reason)) }
}

/// Formats a count with its singular or plural noun.
pub fn count(count: u64, one: &str, many: &str) -> String {
    format!("{count} {}", if count == 1 { one } else { many })
}

/// Formats a number of messages.
pub fn messages(many: u64) -> String {
    count(many, "message", "messages")
}

/// Prints an error to standard error.
pub fn print_error(text: &str) {
    note(&format!("chatty: {text}"));
}

/// Prints a line to standard error. A failure is ignored, because there is nowhere left to report
/// it.
pub fn note(text: &str) {
    let _ = writeln!(std::io::stderr().lock(), "{}", sanitize::one_line(text));
}

/// Reports the session events that the user of a command should know about.
pub fn note_event(event: &Event) {
    match event {
        // This was already reported as `Event::Held`.
        Event::Lost { why: LostWhy::Looking, .. } => {}
        Event::Lost { server, why: reason } => {
            note(&format!("{server}: {reason}; switching servers"))
        }
        Event::Attached(attached) => {
            if attached.outage.is_some() {
                note(&format!("connected to {}", attached.server));
            }
            if let Some(stale) = stale_line(attached) {
                note(&stale);
            }
        }
        Event::Named { nick, taken: Some(taken) } => {
            note(&format!("the name {taken} is taken: you are {nick}"));
        }
        Event::Held { server, why: reason } => note(&held_line(server, reason)),
        Event::Notice(text) => note(text),
        Event::Unkept(reason) => {
            print_error(&format!("unsent messages are no longer saved to disk: {reason}"))
        }
        _ => {}
    }
}

/// Explains why messages can't be sent right now.
pub fn held_line(server: &ServerName, reason: &LostWhy) -> String {
    chatty_view::connection::held(server.as_str(), reason)
}

/// Warns that a server lacks events that the client has seen elsewhere.
pub fn stale_line(attached: &Attached) -> Option<String> {
    let missing: u64 = attached.stale.iter().map(|(_, missing)| missing).sum();
    let server = &attached.server;
    match missing {
        0 => None,
        1 => Some(format!(
            "{server} is missing 1 event that was seen elsewhere; \
             if it doesn't arrive, run `chatty health`"
        )),
        _ => Some(format!(
            "{server} is missing {missing} events that were seen elsewhere; \
             if they don't arrive, run `chatty health`"
        )),
    }
}

/// Explains why an answer may be incomplete.
pub fn incomplete_line(complete: bool, unreachable: &[ServerName]) -> Option<String> {
    if !unreachable.is_empty() {
        let names: Vec<_> = unreachable.iter().map(|server_name| server_name.as_str()).collect();
        return Some(format!("unreachable: {}; there may be more", names.join(", ")));
    }
    if complete {
        return None;
    }
    Some("incomplete: this server may be missing data that the others have".into())
}

/// Warns on standard error if an answer may be incomplete.
pub fn note_complete(complete: bool, unreachable: &[ServerName]) {
    if let Some(reason) = incomplete_line(complete, unreachable) {
        note(&reason);
    }
}

/// Explains what happens to `count` unacknowledged messages, of which `saved` are in the outbox.
pub fn unacknowledged(count: usize, saved: usize) -> String {
    let lost = count.saturating_sub(saved);
    let next = if saved == 0 {
        String::new()
    } else if lost == 0 {
        "; they are sent at the next start".to_owned()
    } else {
        format!("; all but {lost} are sent at the next start, resend the last {lost}")
    };
    format!("{count} of your messages were not acknowledged{next}")
}

/// Describes a retention policy.
pub fn describe_retention(retention: Retention) -> String {
    const DAY_MS: u64 = 86_400_000;
    let age = match retention.age_ms {
        0 => None,
        ms if ms % DAY_MS == 0 => Some(count(ms / DAY_MS, "day", "days")),
        ms => Some(format!("{} s", ms / 1000)),
    };

    let count = match retention.messages {
        0 => None,
        1 => Some("the last message".into()),
        many => Some(format!("the last {many} messages")),
    };
    match (age, count) {
        (None, None) => "everything".into(),
        (Some(age), Some(count)) => format!("{age}, and {count} at most"),
        (Some(limit), None) | (None, Some(limit)) => limit,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_use_singular_for_one() {
        let keep = |days: u64, messages| {
            describe_retention(Retention { age_ms: days * 86_400_000, messages })
        };
        assert_eq!(
            [messages(0), messages(1), messages(2)],
            ["0 messages", "1 message", "2 messages"]
        );
        assert_eq!(keep(1, 1), "1 day, and the last message at most");
        assert_eq!(keep(2, 2), "2 days, and the last 2 messages at most");
    }

    #[test]
    fn only_what_is_in_the_outbox_is_promised_for_the_next_start() {
        let describe = |saved| unacknowledged(3, saved);
        assert!(describe(3).ends_with("; they are sent at the next start"));
        assert!(describe(2).ends_with("; all but 1 are sent at the next start, resend the last 1"));
        assert_eq!(describe(0), "3 of your messages were not acknowledged");
    }
}
