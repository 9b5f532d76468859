//! Reports edits, deletions, reactions and uploads in `chatty --plain`, by comparing each message
//! with its previous state.

use std::collections::BTreeMap;

use chatty_client::sanitize::one_line;
use chatty_view::{Author, FileStatus, FileSummary, ReactionSummary, TimelineEntry};

use super::details;
use crate::output::clock::format_time;
use crate::transfers::{RESUME_HINT, percent};

/// How many characters of a message identify it in another line.
const EXCERPT_CHARS: usize = 40;
/// The smallest upload whose progress is reported.
const PROGRESS_BYTES_MIN: u64 = 10_000_000;
/// Progress is reported in steps of this many percent.
const PROGRESS_STEP: u64 = 25;

/// The loaded messages of the active conversation as last seen, by link.
#[derive(Default)]
pub struct Changes {
    known: BTreeMap<String, TimelineEntry>,
}

impl Changes {
    /// The lines for what has changed. A message can also disappear because it was unloaded, so
    /// `is_deleted` is asked about its link.
    pub fn update(
        &mut self,
        entries: &[TimelineEntry],
        is_deleted: impl Fn(&str) -> bool,
    ) -> Vec<String> {
        let mut before = std::mem::take(&mut self.known);
        let mut lines = Vec::new();
        for entry in entries {
            let Some(link) = &entry.link else { continue };
            let (link, known) = match before.remove_entry(link) {
                Some((link, old)) if old == *entry => (link, old),
                Some((link, old)) => {
                    compare(&old, entry, &mut lines);
                    (link, entry.clone())
                }
                None => (link.clone(), entry.clone()),
            };
            self.known.insert(link, known);
        }

        // The text is not repeated, because its author wants it gone.
        for (_, gone) in before.iter().filter(|(link, _)| is_deleted(link)) {
            let time = format_time(gone.time_ms);
            lines.push(format!("{}'s message from {time} was deleted.", nick(gone)));
        }
        lines.iter().map(|line| one_line(line)).collect()
    }
}

/// Adds a line for each difference between two states of a message.
fn compare(old: &TimelineEntry, new: &TimelineEntry, lines: &mut Vec<String>) {
    let text = details::text(new);
    if let Some(poll) = new.poll.as_ref().map(details::poll_text)
        && old.poll.as_ref().map(details::poll_text).as_ref() != Some(&poll)
    {
        lines.push(poll);
    }

    if new.is_edited && old.plain_text() != new.plain_text() {
        lines.push(format!("{} edited a message: {text}", nick(new)));
    }

    if let Some(old_file) = &old.file
        && let Some(new_file) = &new.file
    {
        lines.extend(file_change(old_file, new_file));
    }

    let message = format!("{}'s \"{}\"", nick(new), excerpt(new.summary.as_ref().unwrap_or(&text)));
    let buttons = details::buttons(new);
    if buttons != details::buttons(old) {
        lines.push(format!("{message} now has {}.", buttons.as_deref().unwrap_or("no buttons")));
    }

    for reaction in &new.reactions {
        if let Some(who) = gained(&old.reactions, reaction) {
            lines.push(format!("{who} reacted with {} to {message}", reaction.emoji));
        }
    }

    // With the two states swapped, the users who were gained are those who removed a reaction.
    for reaction in &old.reactions {
        if let Some(who) = gained(&new.reactions, reaction) {
            lines.push(format!("{who} removed {} from {message}", reaction.emoji));
        }
    }
}

fn file_change(old: &FileSummary, new: &FileSummary) -> Option<String> {
    use FileStatus::{Incomplete, Replicated, Stored, Unknown, Uploading};
    let name = &new.name;

    // Without an upload from this client, only the file's state can be reported.
    let Some(before) = &old.upload else {
        return match (old.state, new.state) {
            (Uploading | Incomplete, Stored | Replicated) => {
                Some(format!("{name} is ready. /save saves the latest file."))
            }
            (Unknown | Uploading, Incomplete) => {
                Some(format!("The upload of {name} is not finished."))
            }
            _ => None,
        };
    };

    let Some(upload) = &new.upload else {
        return (new.state == Replicated).then(|| format!("Uploaded {name}."));
    };
    if before.error.is_none()
        && let Some(reason) = &upload.error
    {
        return Some(format!("! The upload of {name} failed: {reason}; {RESUME_HINT}."));
    }

    let progress = rounded_percent(upload.sent_bytes, new.size);
    let has_advanced = rounded_percent(before.sent_bytes, new.size) < progress;
    if has_advanced && new.size >= PROGRESS_BYTES_MIN {
        return Some(format!("Uploading {name} {progress}%"));
    }
    None
}

/// An upload's progress, rounded down to a multiple of [`PROGRESS_STEP`].
fn rounded_percent(sent_bytes: u64, size: u64) -> u64 {
    percent(sent_bytes, size) / PROGRESS_STEP * PROGRESS_STEP
}

/// Names the users who have this `reaction`, but don't have the same emoji in `others`.
fn gained(others: &[ReactionSummary], reaction: &ReactionSummary) -> Option<String> {
    let none = ReactionSummary::default();
    let other = others.iter().find(|other| other.emoji == reaction.emoji).unwrap_or(&none);
    // Only the first users are named, so a name can appear merely because an earlier user left.
    if reaction.count <= other.count && other.names.len() < other.count as usize {
        return None;
    }

    let names = reaction.names.iter().filter(|name| !other.names.contains(name));
    let names: Vec<&str> = names.map(String::as_str).collect();
    if !names.is_empty() {
        Some(names.join(", "))
    } else if reaction.count > other.count {
        Some("Someone".to_owned())
    } else {
        None
    }
}

fn nick(entry: &TimelineEntry) -> String {
    entry.author.as_ref().map(Author::label).unwrap_or_default()
}

/// The start of a message.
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

    /// ann's message, with 👍 from `count` users.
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
        let mut update = |entry| changes.update(&[entry], |_| false).join("\n");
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
            changes.update(&[message("tea", 0, &[])], |_| false);
            let lines = changes.update(&[], |_| is_deleted).concat();
            assert_eq!(lines.ends_with("was deleted."), is_deleted);
            assert!(!lines.contains("tea"), "{lines}");
        }
    }
}
