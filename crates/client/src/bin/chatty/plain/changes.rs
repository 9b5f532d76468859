//! Reports what happens to messages after `chatty --plain` has printed them.
//!
//! Plain mode can't redraw a message, so it prints a new line for each edit, deletion, reaction,
//! vote or step of an upload, such as `bob reacted with 👍 to ann's "tea"`. The snapshots of the
//! view only have each message's current state. So [`Changes`] remembers the previous state and
//! compares the two. It identifies a message by its permanent link.

use std::collections::BTreeMap;
use std::time::Instant;

use chatty_client::sanitize::one_line;
use chatty_protocol::types::attention::ACKNOWLEDGEMENT;
use chatty_view::{AlertState, Author, FileStatus, FileSummary, ReactionSummary, TimelineEntry};

use super::alert_marks::AlertMarks;
use super::details;
use crate::output::clock::format_time;
use crate::transfers::{RESUME_HINT, percent};

/// How many characters of a message identify it in another line.
const EXCERPT_CHARS: usize = 40;
/// The smallest upload whose progress is reported.
const PROGRESS_BYTES_MIN: u64 = 10_000_000;
/// Progress is reported in steps of this many percent.
const PROGRESS_STEP: u64 = 25;

/// The loaded messages of the active conversation, as they were at the last update.
#[derive(Default)]
pub struct Changes {
    /// The messages by their links.
    known: BTreeMap<String, TimelineEntry>,
    alert_marks: AlertMarks,
}

impl Changes {
    /// Returns the lines for what has changed since the last call, and remembers `entries`, which
    /// are the loaded entries of the active conversation.
    ///
    /// A message can disappear because it was deleted, or merely unloaded. `is_deleted` takes the
    /// message's link and tells the two apart.
    pub fn update(
        &mut self,
        entries: &[TimelineEntry],
        is_deleted: impl Fn(&str) -> bool,
        now: Instant,
    ) -> Vec<String> {
        // Each message that is still loaded moves from `previous` back to `known`.
        let mut previous = std::mem::take(&mut self.known);
        let mut lines = Vec::new();
        for entry in entries {
            // Only a message that a server has stored has a link.
            let Some(link) = &entry.link else { continue };
            let (link, current) = match previous.remove_entry(link) {
                // The message is unchanged, so the old copy saves a clone.
                Some((link, old)) if old == *entry => (link, old),
                Some((link, old)) => {
                    describe_changes(&old, entry, &mut lines, &mut self.alert_marks, now);
                    (link, entry.clone())
                }
                // The message is new, and printing it is up to the transcript.
                None => (link.clone(), entry.clone()),
            };
            self.known.insert(link, current);
        }

        // The messages left in `previous` have disappeared. The text of a deleted one is not
        // repeated, because its author wants it gone.
        for (_, deleted) in previous.iter().filter(|(link, _)| is_deleted(link)) {
            let time = format_time(deleted.time_ms);
            lines.push(format!("{}'s message from {time} was deleted.", author_label(deleted)));
        }

        // The lines that were held back must not appear after later ones.
        let is_due = !lines.is_empty() || self.alert_marks.is_settled(now);
        let held_back = if is_due { self.alert_marks.take_lines() } else { Vec::new() };
        held_back.iter().chain(&lines).map(|line| one_line(line)).collect()
    }
}

/// Adds a line for each difference between two states of a message. A ✅ on an alert goes to
/// `alert_marks` instead.
fn describe_changes(
    old: &TimelineEntry,
    new: &TimelineEntry,
    lines: &mut Vec<String>,
    alert_marks: &mut AlertMarks,
    now: Instant,
) {
    let text = details::text(new);

    // A poll is printed again whenever its description changes, such as after a vote.
    if let Some(new_poll) = new.poll.as_ref().map(details::poll_text) {
        let old_poll = old.poll.as_ref().map(details::poll_text);
        if old_poll.as_ref() != Some(&new_poll) {
            lines.push(new_poll);
        }
    }

    if new.is_edited && old.plain_text() != new.plain_text() {
        lines.push(format!("{} edited a message: {text}", author_label(new)));
    }

    // An alert's new state doesn't count as an edit. An acknowledgement is reported as a reaction.
    if let Some(old_alert) = &old.alert
        && let Some(new_alert) = &new.alert
    {
        let is_resolved = new_alert.state == AlertState::Resolved;
        if is_resolved != (old_alert.state == AlertState::Resolved) {
            let state = if is_resolved { "Resolved" } else { "Firing again" };
            lines.push(format!("{state}: {}", new_alert.title));
        }
    }

    if let Some(old_file) = &old.file
        && let Some(new_file) = &new.file
    {
        lines.extend(file_change(old_file, new_file));
    }

    // The remaining lines refer to the message as in `ann's "tea"`. A message that is not ordinary
    // text, such as a poll, has a summary for that.
    let quoted = excerpt(new.summary.as_ref().unwrap_or(&text));
    let message = format!("{}'s \"{quoted}\"", author_label(new));

    let buttons = details::buttons(new);
    if buttons != details::buttons(old) {
        lines.push(format!("{message} now has {}.", buttons.as_deref().unwrap_or("no buttons")));
    }

    let mut report = |reaction: &ReactionSummary, action: String, line: String| {
        if new.alert.is_some() && reaction.emoji == ACKNOWLEDGEMENT {
            alert_marks.add(action, line, now);
        } else {
            lines.push(line);
        }
    };

    // Users who are only in the new state have added a reaction.
    for reaction in &new.reactions {
        if let Some(users) = reactors_missing_from(reaction, &old.reactions) {
            let line = format!("{users} reacted with {} to {message}", reaction.emoji);
            report(reaction, format!("{users} acknowledged"), line);
        }
    }

    // Users who are only in the old state have removed one.
    for reaction in &old.reactions {
        if let Some(users) = reactors_missing_from(reaction, &new.reactions) {
            let action = format!("{users} removed {} from", reaction.emoji);
            let line = format!("{action} {message}");
            report(reaction, action, line);
        }
    }
}

/// The line for a change in a message's file, if the change is worth reporting.
fn file_change(old: &FileSummary, new: &FileSummary) -> Option<String> {
    use FileStatus::{Incomplete, Lost, Replicated, Stored, Unknown, Unreachable, Uploading};
    let name = &new.name;

    // `upload` is set only while this client uploads the file. Without it, there is no progress to
    // report, but only the file's state.
    let Some(old_upload) = &old.upload else {
        return match (old.state, new.state) {
            (Uploading | Incomplete | Unreachable | Lost, Stored | Replicated) => {
                Some(format!("{name} is ready. /save saves the latest file."))
            }
            (Unknown | Uploading, Incomplete) => {
                Some(format!("The upload of {name} is not finished."))
            }
            (Unknown | Uploading, Unreachable) => {
                Some(format!("{name} is not available right now."))
            }
            (old_state, Lost) if old_state != Lost => Some(format!("{name} is lost.")),
            _ => None,
        };
    };

    let Some(new_upload) = &new.upload else {
        // This client's upload has just ended.
        return (new.state == Replicated).then(|| format!("Uploaded {name}."));
    };
    if old_upload.error.is_none()
        && let Some(reason) = &new_upload.error
    {
        return Some(format!("! The upload of {name} failed: {reason}; {RESUME_HINT}."));
    }

    let old_percent = rounded_percent(old_upload.sent_bytes, new.size);
    let new_percent = rounded_percent(new_upload.sent_bytes, new.size);
    if old_percent < new_percent && new.size >= PROGRESS_BYTES_MIN {
        return Some(format!("Uploading {name} {new_percent}%"));
    }
    None
}

/// An upload's progress, rounded down to a multiple of [`PROGRESS_STEP`].
fn rounded_percent(sent_bytes: u64, size: u64) -> u64 {
    percent(sent_bytes, size) / PROGRESS_STEP * PROGRESS_STEP
}

/// Names the users who are part of `reaction`, but have not reacted with the same emoji in
/// `other_state`, which has the same message's reactions at another time. Returns `None` if there
/// are no such users.
///
/// A [`ReactionSummary`] counts all its users, but names only the first few. An unnamed user is
/// called "Someone".
fn reactors_missing_from(
    reaction: &ReactionSummary,
    other_state: &[ReactionSummary],
) -> Option<String> {
    let nobody = ReactionSummary::default();
    let other = other_state.iter().find(|other| other.emoji == reaction.emoji).unwrap_or(&nobody);

    // If `other` has unnamed users, a name that it lacks may be one of them. Then only a higher
    // count proves that there is an additional user.
    let has_more_users = reaction.count > other.count;
    let other_has_unnamed_users = other.names.len() < other.count as usize;
    if other_has_unnamed_users && !has_more_users {
        return None;
    }

    let missing = reaction.names.iter().filter(|name| !other.names.contains(name));
    let missing: Vec<&str> = missing.map(String::as_str).collect();
    if !missing.is_empty() {
        Some(missing.join(", "))
    } else if has_more_users {
        Some("Someone".to_owned())
    } else {
        None
    }
}

/// The name to print for an entry's author. It is empty if the entry has no author.
fn author_label(entry: &TimelineEntry) -> String {
    entry.author.as_ref().map(Author::label).unwrap_or_default()
}

/// The start of a message's text, by which another line refers to the message.
pub fn excerpt(text: &str) -> String {
    match text.char_indices().nth(EXCERPT_CHARS) {
        Some((end, _)) => format!("{}…", text[..end].trim_end()),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use chatty_view::TextSpan;

    use super::*;

    /// A message from ann, with 👍 from `count` users, of whom `names` are named. Its original text
    /// is "tea", so any other text counts as edited.
    fn message(text: &str, count: u32, names: &[&str]) -> TimelineEntry {
        let mut entry = TimelineEntry::default();
        let mut author = Author::default();
        author.nick = "ann".into();
        entry.author = Some(author);
        entry.link = Some("message/a".into());
        entry.text = vec![TextSpan::Text(text.into())];
        entry.is_edited = text != "tea";
        let mut reaction = ReactionSummary::default();
        reaction.emoji = "👍".into();
        reaction.count = count;
        reaction.names = names.iter().map(ToString::to_string).collect();
        entry.reactions.extend((count > 0).then_some(reaction));
        entry
    }

    #[test]
    fn each_change_is_one_line() {
        let mut changes = Changes::default();
        let mut update = |entry| changes.update(&[entry], |_| false, Instant::now()).join("\n");
        assert_eq!(update(message("tea", 1, &["bob"])), "");
        assert_eq!(
            update(message("tea", 2, &["bob", "cid"])),
            "cid reacted with 👍 to ann's \"tea\""
        );
        assert_eq!(
            update(message("tea", 3, &["bob", "cid"])),
            "Someone reacted with 👍 to ann's \"tea\""
        );
        assert_eq!(update(message("tea", 2, &["cid", "dan"])), "bob removed 👍 from ann's \"tea\"");
        assert_eq!(update(message("tea", 0, &[])), "cid, dan removed 👍 from ann's \"tea\"");
        assert_eq!(update(message("a\n\x1b", 0, &[])), "ann edited a message: a ⏎ \u{fffd}");
        assert_eq!(update(message("a\n\x1b", 0, &[])), "");
    }

    #[test]
    fn only_a_deleted_message_is_reported_as_deleted() {
        for is_deleted in [true, false] {
            let mut changes = Changes::default();
            changes.update(&[message("tea", 0, &[])], |_| false, Instant::now());
            let lines = changes.update(&[], |_| is_deleted, Instant::now()).concat();
            assert_eq!(lines.ends_with("was deleted."), is_deleted);
            assert!(!lines.contains("tea"), "{lines}");
        }
    }
}
