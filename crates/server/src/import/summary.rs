//! The summary that `chatty-server import` prints at its end, as text or as JSON.
//!
//! The summary accounts for every *entry*, which is a message as the export lists it. An entry with
//! a very long text or several files is split into several messages, so the counts add up like
//! this:
//!
//! ```text
//! entries + added by splitting = imported + present + skipped
//! ```
//!
//! A *note* reports anything else that was changed or left out. Skipped messages and notes are
//! counted in a [`Tally`], which has a count and one example for each reason. There are two tallies
//! of each: the export's [`Catalog`] has those from reading the export, and the [`Summary`] has
//! those from sending it to the server.

use std::collections::HashSet;
use std::fmt;

use chatty_archive::record::{self, RoomKind};
use chatty_archive::{Catalog, Tally};
use chatty_core::chat::imported_messages::{ImportReport, Unrepaired};
use chatty_core::chat::room_import::RoomOutcome;
use chatty_core::store::imports::ImportOutcome;
use serde_json::{Value, json};

/// What an import has done, or a dry run would do.
pub(super) struct Summary<'a> {
    catalog: &'a Catalog,
    /// The name of the exported chat, from which the imported IDs are derived.
    pub(super) source: &'a str,
    pub(super) is_dry_run: bool,
    /// Whether `--repair` was given, which corrects the messages of an earlier import.
    is_repair: bool,
    /// How many of the export's users the cluster didn't have yet.
    pub(super) new_users: u64,
    /// Each room that was sent, with what the server did with it.
    pub(super) rooms: Vec<(&'a record::Room, RoomOutcome)>,
    /// The export's IDs of the rooms that are imported as public, although the catalog lists them
    /// as private. They are public channels of a Mattermost team that some users can't join.
    pub(super) kept_public: HashSet<&'a str>,
    /// How many messages this run has added.
    imported: u64,
    /// How many messages an earlier import had already added.
    present: u64,
    /// How many of the present messages had their text or reactions corrected.
    repaired: u64,
    pub(super) pins: u64,
    pub(super) archived_rooms: u64,
    pub(super) emoji: u64,
    /// How many files were uploaded.
    pub(super) files: u64,
    /// By how many messages the import exceeds the rooms' retention limits on their number.
    pub(super) over_retention: u64,
    /// The messages that were skipped while sending.
    pub(super) skipped: Tally,
    /// The notes from downloading and sending.
    pub(super) notes: Tally,
}

impl<'a> Summary<'a> {
    pub(super) fn new(catalog: &'a Catalog, is_dry_run: bool, is_repair: bool) -> Self {
        Self {
            catalog,
            source: &catalog.source,
            is_dry_run,
            is_repair,
            new_users: 0,
            rooms: Vec::new(),
            imported: 0,
            present: 0,
            repaired: 0,
            pins: 0,
            archived_rooms: 0,
            emoji: 0,
            files: 0,
            over_retention: 0,
            skipped: Tally::default(),
            notes: Tally::default(),
            kept_public: HashSet::new(),
        }
    }

    /// Counts the server's report on one message. `location` says where the message is in the
    /// export.
    pub(super) fn count(&mut self, report: &ImportReport, location: &str) {
        let example = |outcome: &ImportOutcome| match outcome {
            ImportOutcome::FileRefused(cause) | ImportOutcome::Invalid(cause) => {
                format!("{location}: {cause}")
            }
            _ => location.to_owned(),
        };
        match &report.outcome {
            ImportOutcome::Added => self.imported += 1,
            ImportOutcome::Present => self.present += 1,
            outcome => {
                self.skipped.add(skip_reason(outcome), || example(outcome));
                return;
            }
        }

        // The server has the message, but may have refused its file.
        if let Some((_, outcome)) = &report.file
            && !outcome.is_stored()
        {
            let reason = match outcome {
                ImportOutcome::FileRefused(_) => "it exceeds a storage limit",
                _ => skip_reason(outcome),
            };
            self.notes.add(&format!("file left out: {reason}"), || example(outcome));
        }

        self.repaired += u64::from(report.is_repaired);
        for difference in &report.unrepaired {
            self.notes.add(unrepaired_note(*difference), || location.to_owned());
        }
    }

    /// How many messages were skipped, while either reading or sending.
    fn skipped_total(&self) -> u64 {
        self.catalog.skipped.total() + self.skipped.total()
    }

    /// How many extra messages come from splitting long entries and those with several files.
    fn added_by_splitting(&self) -> u64 {
        let after_splitting = self.catalog.messages + self.catalog.skipped.total();
        after_splitting.saturating_sub(self.catalog.entries)
    }

    /// The kind that a room has after the import.
    fn imported_kind(&self, room: &record::Room) -> RoomKind {
        if self.kept_public.contains(room.id.as_str()) { RoomKind::Public } else { room.kind }
    }

    /// The summary as `--json` prints it.
    pub(super) fn to_json(&self) -> Value {
        let rooms = self.rooms.iter().map(|(room, outcome)| {
            let (status, name, reason) = match outcome {
                RoomOutcome::Created(name) => ("created", Some(name), None),
                RoomOutcome::Exists(name) => ("present", Some(name), None),
                RoomOutcome::Skipped(cause) => ("skipped", None, Some(cause)),
            };
            json!({
                "id": room.id, "kind": self.imported_kind(room), "original_name": room.name,
                "status": status, "name": name, "reason": reason,
            })
        });

        json!({
            "dry_run": self.is_dry_run,
            "source": self.source,
            "entries": self.catalog.entries,
            "added_by_splitting": self.added_by_splitting(),
            "imported": self.imported,
            "present": self.present,
            "skipped": self.skipped_total(),
            "over_retention": self.over_retention,
            "files": self.files,
            "repaired": self.repaired,
            "pins": self.pins,
            "archived_rooms": self.archived_rooms,
            "emoji": self.emoji,
            "users": self.catalog.users.len(),
            "new_users": self.new_users,
            "rooms": Vec::from_iter(rooms),
            "reasons": tallies_to_json([&self.catalog.skipped, &self.skipped]),
            "notes": tallies_to_json([&self.catalog.notes, &self.notes]),
        })
    }

    /// Writes the number of rooms, and a line for each room that was renamed or skipped.
    fn write_rooms(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let outcomes = self.rooms.iter().map(|(_, outcome)| outcome);
        let created = outcomes.filter(|outcome| matches!(outcome, RoomOutcome::Created(_))).count();
        writeln!(f, "Rooms: {} ({created} new)", self.rooms.len())?;

        for (room, outcome) in &self.rooms {
            let original = printable(if room.name.is_empty() { &room.id } else { &room.name });
            match outcome {
                RoomOutcome::Created(name)
                    if room.kind != RoomKind::Direct && *name != room.name =>
                {
                    let is_public = self.imported_kind(room) == RoomKind::Public;
                    let kind = if is_public { "public" } else { "private" };
                    writeln!(f, "  The {kind} room {original} gets the name {name}.")?;
                }
                RoomOutcome::Skipped(reason) => writeln!(f, "  {original} is skipped: {reason}.")?,
                RoomOutcome::Created(_) | RoomOutcome::Exists(_) => {}
            }
        }
        Ok(())
    }
}

/// Describes why the server didn't store a message or its file.
const fn skip_reason(outcome: &ImportOutcome) -> &'static str {
    match outcome {
        ImportOutcome::Deleted => "deleted since an earlier import",
        ImportOutcome::Expired => "older than the room's retention limit",
        ImportOutcome::Future => "dated in the future",
        ImportOutcome::FileRefused(_) => "its file exceeds a storage limit",
        ImportOutcome::Invalid(_) => "not a valid message",
        ImportOutcome::Edited => "its message was edited since an earlier import",
        ImportOutcome::ServerUnreachable => {
            "adding to an earlier import's message needs all servers; import again when they are up"
        }
        _ => "refused by the server",
    }
}

/// Describes a difference between the export and a stored message that a repair couldn't correct.
const fn unrepaired_note(difference: Unrepaired) -> &'static str {
    match difference {
        Unrepaired::EditedByUser => "text not repaired: a user has edited it",
        Unrepaired::OtherVersion => "text not repaired: it was edited between the two exports",
        Unrepaired::NamesFile => "text not repaired: it stands for a file",
        Unrepaired::OutsideThread => "reply stays outside its thread, because messages can't move",
        Unrepaired::ShownInRoom => "reply shows in its room as well as its thread, as in 0.2.0",
        _ => "not repaired",
    }
}

/// Replaces the control characters in a text from the export, which could manipulate a terminal.
fn printable(text: &str) -> String {
    text.replace(char::is_control, " ")
}

/// Returns a JSON object for each reason in the tallies.
fn tallies_to_json(tallies: [&Tally; 2]) -> Vec<Value> {
    let mut objects = Vec::new();
    for (reason, count, example) in tallies.into_iter().flat_map(Tally::iter) {
        objects.push(json!({ "reason": reason, "count": count, "example": example }));
    }
    objects
}

/// Writes a line for each reason in the tallies, with its count and its first case.
fn write_tallies(f: &mut fmt::Formatter<'_>, tallies: [&Tally; 2]) -> fmt::Result {
    for (reason, count, example) in tallies.into_iter().flat_map(Tally::iter) {
        let line = printable(&format!("{reason} (first: {example})"));
        writeln!(f, "  {count:>7} {line}")?;
    }
    Ok(())
}

impl fmt::Display for Summary<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let catalog = self.catalog;
        writeln!(f, "Source: {}", printable(self.source))?;
        writeln!(f, "Users: {} ({} new)", catalog.users.len(), self.new_users)?;
        self.write_rooms(f)?;
        match self.added_by_splitting() {
            0 => writeln!(f, "Messages: {}", catalog.entries)?,
            more => writeln!(f, "Messages: {}, and {more} more from splitting", catalog.entries)?,
        }

        let import_verb = if self.is_dry_run { "to import" } else { "imported" };
        writeln!(f, "{:>7} {import_verb}", self.imported)?;
        writeln!(f, "{:>7} already present", self.present)?;
        writeln!(f, "{:>7} skipped", self.skipped_total())?;
        write_tallies(f, [&catalog.skipped, &self.skipped])?;
        if self.is_repair {
            let repair_verb = if self.is_dry_run { "to repair" } else { "repaired" };
            writeln!(f, "Messages {repair_verb}: {}", self.repaired)?;
        }

        let counts = [
            ("Files", self.files),
            ("Pins", self.pins),
            ("Archived rooms", self.archived_rooms),
            ("Custom emoji", self.emoji),
        ];
        for (label, count) in counts.into_iter().filter(|(_, count)| *count > 0) {
            writeln!(f, "{label} {import_verb}: {count}")?;
        }

        if catalog.notes.total() + self.notes.total() > 0 {
            writeln!(f, "Notes:")?;
            write_tallies(f, [&catalog.notes, &self.notes])?;
        }

        if self.over_retention > 0 {
            let count = self.over_retention;
            writeln!(
                f,
                "Retention limits the number of messages, and will delete the oldest {count}."
            )?;
        }

        f.write_str(if self.is_dry_run {
            "This was a dry run, so nothing has changed."
        } else {
            "Next, as the chat's owner, make a personal invitation for everyone:\n  chatty identity invite > invitations.csv"
        })
    }
}
