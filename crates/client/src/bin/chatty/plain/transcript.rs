//! Turns successive snapshots of the view into the append-only output of `chatty --plain`, by
//! returning lines only for what has changed. It does no I/O.
//!
//! A jump is a `/goto` to an old message. It loads the entries around that message, which must not
//! be printed as new ones.

use std::collections::{BTreeMap, BTreeSet};

use chatty_client::sanitize::one_line;
use chatty_protocol::features::majority::CUT_OFF_NOTICE;
use chatty_view::commands::grammar::password_at;
use chatty_view::connection::CONTACT_RESTORED_NOTICE;
use chatty_view::{
    ActiveConversation, ConnectionState, ConversationId, DeliveryState, EntryId, EntryKind,
    Notification, Snapshot, TimelineEntry,
};

use super::changes::excerpt;
use super::details;
use crate::output::clock::{format_time, now_ms};
use crate::output::printer::{Paint, count};
use crate::terminal::widgets::annotations::reactor_names;

/// An outage is reported after this long. Most failovers are quicker.
const OUTAGE_REPORT_MS: u64 = 2000;
/// The most distinct connection errors reported in one outage.
const OUTAGE_ERRORS_MAX: usize = 32;
const BELL: char = '\x07';

/// What has been printed so far.
pub struct Transcript {
    paint: Paint,
    conversations: BTreeMap<ConversationId, Printed>,
    active: Option<Heading>,
    /// The user's last known nickname, which changes on logging in.
    nick: String,
    /// The last server that the session was connected to.
    server: Option<String>,
    /// The errors reported in the current outage, once it has been announced.
    outage: Option<BTreeSet<String>>,
    /// Whether the user was last told that the server is cut off from the others.
    is_cut_off: bool,
    /// Whether `/goto` is loading old messages, which are not printed as new ones.
    pub is_jumping: bool,
    /// The serial number of the last jump that has ended.
    last_jump: Option<u64>,
}

/// What has been printed of one conversation.
#[derive(Default)]
struct Printed {
    /// Entry IDs grow in order of arrival, so every entry with a higher one is new.
    newest: Option<EntryId>,
    /// The time of the latest entry.
    latest_ms: u64,
    /// Whether a jump has replaced the entries, so that the printed ones come back with new IDs.
    is_reloading: bool,
    /// The user's messages whose failure has been reported.
    failed: BTreeSet<EntryId>,
    had_unread: bool,
    /// Whether the unread messages have been announced. A notification can arrive before they are
    /// counted.
    is_unread_announced: bool,
}

impl Printed {
    /// Records that all the loaded entries have been handled.
    fn advance(&mut self, active: &ActiveConversation) {
        let stored = active.entries.iter().filter(|entry| is_stored(entry));
        let latest_ms = stored.map(|entry| entry.time_ms).max();
        if let Some(latest_ms) = latest_ms
            && !active.has_unloaded_newer
        {
            self.latest_ms = self.latest_ms.max(latest_ms);
            self.is_reloading = false;
        }

        let newest = active.entries.iter().map(|entry| entry.id).max();
        self.newest = self.newest.max(newest);
    }
}

/// What has been announced about the active conversation. Its topic and pins arrive after it opens.
struct Heading {
    id: ConversationId,
    name: String,
    has_topic: bool,
    has_pins: bool,
}

impl Transcript {
    pub const fn new(paint: Paint) -> Self {
        Self {
            paint,
            conversations: BTreeMap::new(),
            active: None,
            nick: String::new(),
            server: None,
            outage: None,
            is_cut_off: false,
            is_jumping: false,
            last_jump: None,
        }
    }

    /// Returns the lines to print. With `history`, they include that many recent entries, even if
    /// printed before.
    pub fn update(
        &mut self,
        snapshot: &Snapshot,
        notifications: &[Notification],
        history: Option<usize>,
    ) -> Vec<String> {
        let listed: BTreeSet<_> = snapshot.conversations.iter().map(|summary| summary.id).collect();
        self.conversations.retain(|id, _| listed.contains(id));
        let mut lines = Vec::new();
        self.connection(snapshot, &mut lines);
        lines.extend(self.cut_off_change(snapshot));
        if !snapshot.me.is_empty() && snapshot.me != self.nick {
            self.nick.clone_from(&snapshot.me);
            lines.push(format!("You are {}.", one_line(&self.nick)));
        }

        if let Some(active) = &snapshot.active {
            self.heading(active, &mut lines);
            self.entries(active, history, &mut lines);
        }

        self.other_conversations(snapshot, notifications, &mut lines);
        if !notifications.is_empty()
            && let Some(last) = lines.last_mut()
        {
            last.push(BELL);
        }
        lines
    }

    /// Reports an outage, its end, and a move to another server.
    fn connection(&mut self, snapshot: &Snapshot, lines: &mut Vec<String>) {
        match &snapshot.connection {
            ConnectionState::Connected => {
                let current = snapshot.servers.iter().find(|server| server.is_current);
                let Some(name) = current.map(|server| server.name.to_string()) else { return };
                let previous = self.server.replace(name.clone());
                let has_moved = previous.is_some_and(|previous| previous != name);
                let had_outage = self.outage.take().is_some();
                if had_outage || has_moved {
                    lines.push(format!("Connected to {name}."));
                }
            }
            ConnectionState::Connecting { elapsed_ms, errors }
                if *elapsed_ms >= OUTAGE_REPORT_MS =>
            {
                let reported = self.outage.get_or_insert_with(|| {
                    lines.push("! No server is responding. Still trying.".to_owned());
                    BTreeSet::new()
                });
                for error in errors {
                    if reported.len() < OUTAGE_ERRORS_MAX && reported.insert(error.clone()) {
                        lines.push(format!("! {}", one_line(error)));
                    }
                }
            }
            _ => {}
        }
    }

    fn cut_off_change(&mut self, snapshot: &Snapshot) -> Option<String> {
        // Losing the server altogether doesn't restore its contact with the others.
        let is_connected = snapshot.connection == ConnectionState::Connected;
        if !is_connected || snapshot.is_cut_off == self.is_cut_off {
            return None;
        }

        self.is_cut_off = snapshot.is_cut_off;
        Some(if self.is_cut_off {
            format!("! {CUT_OFF_NOTICE}")
        } else {
            CONTACT_RESTORED_NOTICE.to_owned()
        })
    }

    /// Announces a newly active conversation, and its topic and pins once they are known.
    fn heading(&mut self, active: &ActiveConversation, lines: &mut Vec<String>) {
        // Compare labels, because a room that is joined by name may turn out to have another ID.
        self.active
            .take_if(|heading| label(heading.id, &heading.name) != label(active.id, &active.name));

        let heading = self.active.get_or_insert_with(|| {
            lines.push(format!("Now in {}.", label(active.id, &active.name)));
            // The next line that the user enters replaces the draft.
            if !active.draft.is_empty() && password_at(&active.draft).is_none() {
                lines.push(format!("Unsent draft: {}", one_line(&active.draft)));
            }
            Heading { id: active.id, name: active.name.clone(), has_topic: false, has_pins: false }
        });

        if !active.topic.is_empty() && !heading.has_topic {
            heading.has_topic = true;
            lines.push(format!("Topic: {}", one_line(&active.topic)));
        }
        if active.pins > 0 && !heading.has_pins {
            heading.has_pins = true;
            lines.push(format!("Pinned messages: {}. Type /pins to read them.", active.pins));
        }
    }

    /// Prints the active conversation's new entries, and reports messages that failed to send.
    fn entries(
        &mut self,
        active: &ActiveConversation,
        history: Option<usize>,
        lines: &mut Vec<String>,
    ) {
        let printed = self.conversations.entry(active.id).or_default();
        let mut entries = active.entries.as_slice();
        if let Some(count) = history {
            match start_of_last_messages(entries, count) {
                Some(start) => {
                    entries = &entries[start..];
                    lines.push("History:".to_owned());
                }
                None => lines.push("No messages yet.".to_owned()),
            }
        }

        let mut failed = BTreeSet::new();
        let is_in_past = active.has_unloaded_newer && (self.is_jumping || active.focus.is_some());
        printed.is_reloading |= self.is_jumping;

        for entry in entries {
            let is_old = is_in_past || (printed.is_reloading && entry.time_ms <= printed.latest_ms);
            let is_new = Some(entry.id) > printed.newest && !(is_old && is_stored(entry));

            // A jump that fails ends with an error.
            if is_new && entry.kind == EntryKind::Error {
                self.is_jumping = false;
            }
            if is_new || (history.is_some() && entry.author.is_some()) {
                lines.extend(render(entry, self.paint));
            }

            let (status, reason) = match &entry.delivery {
                DeliveryState::Rejected(reason) => ("Not sent", reason),
                DeliveryState::Unconfirmed(reason) => ("May not have been sent", reason),
                _ => continue,
            };
            failed.insert(entry.id);
            if !printed.failed.contains(&entry.id) {
                lines.push(one_line(&format!("! {status}: {reason} (\"{}\")", entry.plain_text())));
            }
        }

        printed.failed = failed;
        printed.advance(active);

        // A jump that succeeds ends when the view focuses on its message.
        let jump = active.focus.map(|focus| focus.serial);
        if self.is_jumping && jump > self.last_jump {
            self.last_jump = jump;
            self.is_jumping = false;
        }
    }

    /// Prints mentions and direct messages in full. Other unread messages are announced once per
    /// conversation.
    fn other_conversations(
        &mut self,
        snapshot: &Snapshot,
        notifications: &[Notification],
        lines: &mut Vec<String>,
    ) {
        let active = snapshot.active.as_ref().map(|active| active.id);
        for Notification { conversation, name, author, text, .. } in notifications {
            if Some(*conversation) != active {
                let location = label(*conversation, name);
                let author = self.paint.nick(author);
                lines.push(format!("In {location}, {author}: {}", one_line(text)));
                self.conversations.entry(*conversation).or_default().is_unread_announced = true;
            }
        }

        for summary in &snapshot.conversations {
            let printed = self.conversations.entry(summary.id).or_default();
            let has_unread = summary.unread > 0 || summary.mentions > 0 || summary.is_new;
            let had_unread = std::mem::replace(&mut printed.had_unread, has_unread);
            if summary.is_active || (had_unread && !has_unread) {
                printed.is_unread_announced = false;
            } else if summary.id.is_group_conversation() && summary.group.is_none() {
                // Wait until the group's members have loaded, because it is named after them.
            } else if has_unread && !printed.is_unread_announced {
                printed.is_unread_announced = true;
                let location = label(summary.id, &summary.name);
                lines
                    .push(format!("New activity in {location}. Type /join {location} to read it."));
            }
        }
    }
}

/// The index at which the last `count` messages start, or `None` if there are no messages.
fn start_of_last_messages(entries: &[TimelineEntry], count: usize) -> Option<usize> {
    let messages = entries.iter().enumerate().filter(|(_, entry)| entry.author.is_some());
    let (index, _) = messages.rev().take(count).last()?;
    Some(index)
}

/// Whether the entry is a message that is no longer being sent.
fn is_stored(entry: &TimelineEntry) -> bool {
    entry.author.is_some() && entry.delivery != DeliveryState::Sending
}

/// Names a conversation: `#room`, `@nick`, or a group's title.
pub fn label(id: ConversationId, name: &str) -> String {
    match id {
        // No room's name has a space, but the title of an imported group does.
        ConversationId::Room(_) if id.is_group_conversation() || name.contains(' ') => {
            one_line(name)
        }
        ConversationId::Room(_) => format!("#{}", one_line(name)),
        ConversationId::Person(_) => format!("@{}", one_line(name)),
    }
}

/// The lines for an entry. A user's message is always one line, so that it can't imitate other
/// output.
pub fn render(entry: &TimelineEntry, paint: Paint) -> Vec<String> {
    let text = details::text(entry) + &notes(entry);
    let time_ms = if entry.time_ms == 0 { now_ms() } else { entry.time_ms };
    let time = paint.dim(&format_time(time_ms));
    let nick = entry.author.as_ref().map(chatty_view::Author::label);
    let nick = paint.nick(nick.as_deref().filter(|nick| !nick.is_empty()).unwrap_or("you"));

    let line = match entry.kind {
        EntryKind::Info => return text.lines().map(one_line).collect(),
        EntryKind::Error => format!("! {}", one_line(&text)),
        EntryKind::Event => format!("{time} {}", paint.dim(&one_line(&text))),
        EntryKind::Emote => format!("{time} * {nick} {}", one_line(&text)),
        EntryKind::Notice => format!("{time} Notice from {nick}: {}", one_line(&text)),
        _ => format!("{time} {nick}{}: {}", one_line(&replying_to(entry)), one_line(&text)),
    };
    vec![line]
}

/// What follows the author's name in a reply.
fn replying_to(entry: &TimelineEntry) -> String {
    let Some(quote) = &entry.quote else { return String::new() };
    match &quote.author {
        Some(author) => format!(", replying to {}'s \"{}\"", author.label(), excerpt(&quote.text)),
        None => ", replying to an earlier message".to_owned(),
    }
}

/// What follows a message: ` (edited) (👍 ann, bob) (2 replies)`.
fn notes(entry: &TimelineEntry) -> String {
    let mut text = String::new();
    for note in details::notes(entry) {
        text += &format!(" ({note})");
    }
    if entry.is_edited {
        text += " (edited)";
    }
    for reaction in &entry.reactions {
        text += &format!(" ({} {})", reaction.emoji, reactor_names(reaction));
    }
    if entry.reply_count > 0 {
        text += &format!(" ({})", count(entry.reply_count.into(), "reply", "replies"));
    }
    text
}

#[cfg(test)]
mod tests {
    use chatty_view::{ConversationSummary, TextSpan};

    use super::*;

    /// A snapshot of one room with these messages.
    fn snapshot(messages: &[(u64, &str, DeliveryState)]) -> Snapshot {
        let mut active = ActiveConversation::default();
        active.name = "tea".into();
        for (id, text, delivery) in messages {
            let mut entry = TimelineEntry::default();
            entry.id = EntryId(*id);
            entry.delivery = delivery.clone();
            entry.text = vec![TextSpan::Text((*text).into())];
            active.entries.push(entry);
        }
        let mut snapshot = Snapshot::default();
        snapshot.conversations = vec![ConversationSummary::default()];
        snapshot.active = Some(active);
        snapshot
    }

    /// The new lines, without the time and author of messages.
    fn update(transcript: &mut Transcript, snapshot: &Snapshot) -> Vec<String> {
        let lines = transcript.update(snapshot, &[], None);
        lines.iter().filter_map(|line| line.split(" you: ").last().map(str::to_owned)).collect()
    }

    #[test]
    fn each_message_is_printed_once_even_if_it_arrives_late() {
        let mut transcript = Transcript::new(Paint::None);
        let first = (1, "first", DeliveryState::Replicated);
        let before = snapshot(std::slice::from_ref(&first));
        assert_eq!(update(&mut transcript, &before), ["Now in #tea.", "first"]);
        let after = snapshot(&[(2, "late\n\x1b[2J", DeliveryState::Replicated), first]);
        assert_eq!(update(&mut transcript, &after), ["late ⏎ \u{fffd}[2J"]);
        assert_eq!(update(&mut transcript, &after), [""; 0]);
    }

    #[test]
    fn a_rejected_message_is_reported_once() {
        let mut transcript = Transcript::new(Paint::None);
        update(&mut transcript, &snapshot(&[(1, "hi", DeliveryState::Sending)]));
        let rejected = snapshot(&[(1, "hi", DeliveryState::Rejected("read-only".into()))]);
        assert_eq!(update(&mut transcript, &rejected), ["! Not sent: read-only (\"hi\")"]);
        assert_eq!(update(&mut transcript, &rejected), [""; 0]);
    }

    #[test]
    fn a_stored_message_that_fails_is_reported_with_its_text() {
        let mut transcript = Transcript::new(Paint::None);
        update(&mut transcript, &snapshot(&[(1, "hi", DeliveryState::Stored)]));
        let held = snapshot(&[(1, "hi", DeliveryState::Unconfirmed("held back".into()))]);
        assert_eq!(
            update(&mut transcript, &held),
            ["! May not have been sent: held back (\"hi\")"]
        );
    }

    #[test]
    fn a_cut_off_server_is_reported_when_that_starts_and_when_it_ends() {
        let mut transcript = Transcript::new(Paint::None);
        let mut cut_off = Snapshot::default();
        cut_off.is_cut_off = true;
        let mut offline = Snapshot::default();
        offline.connection = ConnectionState::Connecting { elapsed_ms: 0, errors: vec![] };

        assert_eq!(update(&mut transcript, &cut_off), [format!("! {CUT_OFF_NOTICE}")]);
        assert_eq!(update(&mut transcript, &offline), [""; 0]);
        assert_eq!(update(&mut transcript, &cut_off), [""; 0]);
        assert_eq!(update(&mut transcript, &Snapshot::default()), [CONTACT_RESTORED_NOTICE]);
        assert_eq!(update(&mut transcript, &Snapshot::default()), [""; 0]);
    }

    #[test]
    fn an_outage_is_reported_after_a_delay_and_each_error_once() {
        let mut transcript = Transcript::new(Paint::None);
        let mut after = |elapsed_ms, errors: &[&str]| {
            let errors = errors.iter().map(ToString::to_string).collect();
            let mut snapshot = Snapshot::default();
            snapshot.connection = ConnectionState::Connecting { elapsed_ms, errors };
            update(&mut transcript, &snapshot)
        };
        assert_eq!(after(1000, &["a"]), [""; 0]);
        assert_eq!(after(2000, &["a"]), ["! No server is responding. Still trying.", "! a"]);
        assert_eq!(after(3000, &["a", "b"]), ["! b"]);
    }
}
