//! The result of an import, which accounts for every message entry of the archive.

use std::fmt;

use chatty_archive::record::{self, RoomKind};
use chatty_archive::{Catalog, Tally};
use chatty_core::chat::room_import::RoomOutcome;
use chatty_core::store::imports::ImportOutcome;
use serde_json::{Value, json};

/// What an import has done, or a dry run would do.
pub(super) struct Summary<'a> {
    catalog: &'a Catalog,
    is_dry_run: bool,
    pub(super) new_users: u64,
    pub(super) rooms: Vec<(&'a record::Room, RoomOutcome)>,
    imported: u64,
    present: u64,
    /// The files that were uploaded.
    pub(super) files: u64,
    /// Imported messages beyond their room's limit on the number of messages.
    pub(super) over_retention: u64,
    /// In addition to those of the catalog.
    pub(super) skipped: Tally,
    pub(super) notes: Tally,
}

impl<'a> Summary<'a> {
    pub(super) fn new(catalog: &'a Catalog, is_dry_run: bool) -> Self {
        let (new_users, imported, present, files, over_retention) = Default::default();
        let (rooms, skipped, notes) = Default::default();
        Self {
            catalog,
            is_dry_run,
            new_users,
            rooms,
            imported,
            present,
            files,
            over_retention,
            skipped,
            notes,
        }
    }

    /// Counts a message that the server has seen. `location` says where it is in the archive.
    pub(super) fn count(&mut self, outcome: &ImportOutcome, location: &str) {
        let (reason, detail) = match outcome {
            ImportOutcome::Added => return self.imported += 1,
            ImportOutcome::Present => return self.present += 1,
            ImportOutcome::Deleted => ("deleted since an earlier import", None),
            ImportOutcome::Expired => ("older than the room's retention limit", None),
            ImportOutcome::Future => ("dated in the future", None),
            ImportOutcome::FileRefused(cause) => ("its file exceeds a storage limit", Some(cause)),
            ImportOutcome::Invalid(cause) => ("not a valid message", Some(cause)),
            _ => ("refused by the server", None),
        };
        self.skipped
            .add(reason, || detail.map_or(location.into(), |cause| format!("{location}: {cause}")));
    }

    fn skipped_total(&self) -> u64 {
        self.catalog.skipped.total() + self.skipped.total()
    }

    /// The messages that exist in addition, because long entries were split.
    fn added_by_splitting(&self) -> u64 {
        (self.catalog.messages + self.catalog.skipped.total()).saturating_sub(self.catalog.entries)
    }

    /// The form that `--json` prints.
    pub(super) fn to_json(&self) -> Value {
        let list = |tallies: [&Tally; 2]| {
            let lines = tallies.into_iter().flat_map(Tally::iter);
            Vec::from_iter(lines.map(|(reason, count, example)| {
                json!({ "reason": reason, "count": count, "example": example })
            }))
        };
        let rooms = self.rooms.iter().map(|(room, outcome)| {
            let (status, name, reason) = match outcome {
                RoomOutcome::Created(name) => ("created", Some(name), None),
                RoomOutcome::Exists(name) => ("present", Some(name), None),
                RoomOutcome::Skipped(cause) => ("skipped", None, Some(cause)),
            };
            json!({
                "id": room.id, "kind": room.kind, "original_name": room.name,
                "status": status, "name": name, "reason": reason,
            })
        });
        json!({
            "dry_run": self.is_dry_run,
            "entries": self.catalog.entries,
            "added_by_splitting": self.added_by_splitting(),
            "imported": self.imported,
            "present": self.present,
            "skipped": self.skipped_total(),
            "over_retention": self.over_retention,
            "files": self.files,
            "users": self.catalog.users.len(),
            "new_users": self.new_users,
            "rooms": Vec::from_iter(rooms),
            "reasons": list([&self.catalog.skipped, &self.skipped]),
            "notes": list([&self.catalog.notes, &self.notes]),
        })
    }

    fn write_rooms(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_new = |(_, outcome): &&(_, RoomOutcome)| matches!(outcome, RoomOutcome::Created(_));
        let new = self.rooms.iter().filter(is_new).count();
        writeln!(f, "Rooms: {} ({new} new)", self.rooms.len())?;
        for (room, outcome) in &self.rooms {
            let original = printable(if room.name.is_empty() { &room.id } else { &room.name });
            match outcome {
                RoomOutcome::Created(name)
                    if room.kind != RoomKind::Direct && *name != room.name =>
                {
                    let kind = if room.kind == RoomKind::Public { "public" } else { "private" };
                    writeln!(f, "  The {kind} room {original} gets the name {name}.")?;
                }
                RoomOutcome::Skipped(reason) => writeln!(f, "  {original} is skipped: {reason}.")?,
                RoomOutcome::Created(_) | RoomOutcome::Exists(_) => {}
            }
        }
        Ok(())
    }
}

/// An archive's text without the characters that would control a terminal.
fn printable(text: &str) -> String {
    text.replace(char::is_control, " ")
}

fn write_tallies(f: &mut fmt::Formatter<'_>, tallies: [&Tally; 2]) -> fmt::Result {
    tallies.into_iter().flat_map(Tally::iter).try_for_each(|(reason, count, example)| {
        writeln!(f, "  {count:>7} {}", printable(&format!("{reason} (first: {example})")))
    })
}

impl fmt::Display for Summary<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let catalog = self.catalog;
        writeln!(f, "Users: {} ({} new)", catalog.users.len(), self.new_users)?;
        self.write_rooms(f)?;
        match self.added_by_splitting() {
            0 => writeln!(f, "Messages: {}", catalog.entries)?,
            more => writeln!(f, "Messages: {}, and {more} more from splitting", catalog.entries)?,
        }
        let verb = if self.is_dry_run { "to import" } else { "imported" };
        writeln!(f, "{:>7} {verb}", self.imported)?;
        writeln!(f, "{:>7} already present", self.present)?;
        writeln!(f, "{:>7} skipped", self.skipped_total())?;
        write_tallies(f, [&catalog.skipped, &self.skipped])?;
        if self.files > 0 {
            writeln!(f, "Files {verb}: {}", self.files)?;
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
            "The owner can now give users their history: see `chatty identity --help`."
        })
    }
}
