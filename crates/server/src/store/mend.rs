//! Cutting damage out: what can be proved is copied to a new database, and the rest comes from the
//! other servers again.
//!
//! A flipped bit makes a block of the database unreadable, for compaction too, so a single row cannot
//! be mended in its place. The damaged database is set aside as a whole (`aside.rs`) and each log is
//! copied as far as its chain proves it; timelines, registers and sums are made anew from that. The new
//! disk is `Lossy`: it says so in every hello, is counted by what it holds now, and is sound when it has
//! fetched what it lost. What is behind the damage and on no other server is said again (`rest.rs`).
//!
//! Every step can be repeated, so a crash in between costs a second try: the note of the damage
//! goes last.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};

use chatty_core::id::Log;
use chatty_core::io::Standing;
use chatty_core::store::{Batch, Entry, Store as _, StoreError, View as _, Walk};
use fjall::Readable as _;

use crate::files;

use super::aside::set_aside;
use super::journal;
use super::rows::{
    event_key, log_of_event_key, read_log, read_slot, read_standing, read_time, tag,
};
use super::tables::Tables;
use super::view::Frozen;
use super::{FjallStore, events_of, meta_rows, read_run};

/// The most events copied in one batch.
const COPY_EVENTS: u64 = 1024;
/// The most bytes of events copied in one batch.
const COPY_BYTES: usize = 1024 * 1024;

/// What mending came to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mended {
    /// Events that were proved and kept.
    pub kept: u64,
    /// Whether the damaged database could be opened at all.
    pub opened: bool,
    /// Where it is.
    pub aside: PathBuf,
}

/// Notes that the database in `folder` is damaged and must be mended before it is used again.
///
/// # Errors
/// The note could not be written.
pub fn note_damage(folder: &Path, why: &str) -> io::Result<()> {
    let mut file = File::create(note(folder))?;
    writeln!(file, "{why}")?;
    file.sync_all()?;
    files::sync_name(folder)
}

/// Whether damage was noted and not mended yet; what was noted.
pub fn needs_mending(folder: &Path) -> Option<String> {
    // The note's content is for people; a damaged note is a note all the same.
    let bytes = fs::read(note(folder)).ok()?;
    Some(String::from_utf8_lossy(&bytes).trim().to_owned())
}

/// Makes the database in `folder` anew from what of it can be proved; of `turn` see
/// [`FjallStore::open_in_turn`].
///
/// # Errors
/// The new database cannot be written; the note stays, and the next start tries again.
pub fn mend(folder: &Path, turn: usize) -> Result<Mended, StoreError> {
    let fresh = folder.with_extension("new");
    let io = |error: io::Error| StoreError::Io(format!("{}: {error}", folder.display()));
    let aside = set_aside(folder).map_err(io)?;
    make_anew(folder, &aside, &fresh, turn).map_err(|error| {
        // A part of it is of no use, and takes room.
        let _ = files::remove_folder(&fresh);
        match error {
            StoreError::Io(why) => StoreError::Io(format!(
                "{why} (a repair needs as much free space as {} uses)",
                aside.display()
            )),
            error => error,
        }
    })
}

fn make_anew(folder: &Path, aside: &Path, fresh: &Path, turn: usize) -> Result<Mended, StoreError> {
    let io = |error: io::Error| StoreError::Io(format!("{}: {error}", folder.display()));
    files::remove_folder(fresh).map_err(io)?;
    let mut store = FjallStore::open_as_it_is(fresh, turn)?.0;
    // The database is not made for damaged files: it may give up in the middle.
    let copied = catch_unwind(AssertUnwindSafe(|| copy(aside, &mut store)));
    let opened = copied.unwrap_or(Ok(false))?;
    let standing = Some(Standing::Lossy.max(store.load()?.standing));
    store.commit(&Batch { standing, ..Batch::default() })?;
    let kept = events_of(&store.heads);
    store.high.lower(kept).map_err(io)?;
    drop(store);
    fs::rename(fresh, folder).map_err(io)?;
    files::sync_name(folder).map_err(io)?;
    files::remove(&note(folder)).map_err(io)?;
    Ok(Mended { kept, opened, aside: aside.to_owned() })
}

/// Copies what can be proved; tells whether the damaged database could be opened. Its errors end
/// only what they are found in.
///
/// # Errors
/// The new database's.
fn copy(from: &Path, to: &mut FjallStore) -> Result<bool, StoreError> {
    journal::leave_out_broken(from)?;
    let tables = match Tables::open(from, 0) {
        Ok(tables) => tables,
        // The disk itself fails, or has no room: that proves nothing about what is on it. Nor is it damage if a later
        // release wrote it: that one can mend it.
        Err(error @ (StoreError::Io(_) | StoreError::Unusable(_))) => return Err(error),
        Err(StoreError::Corrupt(_)) => return Ok(false),
    };
    let slots = meta_rows(&tables, tag::SLOT, read_slot).map_while(Result::ok);
    let standing = tables.meta.get(tag::STANDING).ok().flatten();
    let standing = standing.and_then(|row| read_standing(&row).ok());
    let time = tables.meta.get(tag::TIME).ok().flatten().and_then(|row| read_time(&row).ok());
    to.commit(&Batch { slots: slots.collect(), standing, time, ..Batch::default() })?;
    if let Ok(Some(run)) = tables.meta.get(tag::RUN)
        && read_run(&run).is_ok()
    {
        to.put_run(&run)?;
    }
    let view = Frozen::now(&tables);
    for log in logs(&tables) {
        copy_log(&view, log, to)?;
    }
    Ok(true)
}

/// How far each log goes, by the rows that can be read.
pub(super) fn heads(tables: &Tables) -> BTreeMap<Log, u64> {
    let heads = meta_rows(tables, tag::LOG, read_log).map_while(Result::ok);
    heads.map(|head| (head.log, head.upto)).collect()
}

/// Every log that some readable row names.
pub(super) fn logs(tables: &Tables) -> BTreeSet<Log> {
    let snapshot = tables.db.snapshot();
    let mut logs: BTreeSet<Log> = heads(tables).into_keys().collect();
    // Rows of `meta` may be what is damaged: one look at the beginning of each log. A key of another
    // length than ours is stepped over by itself, wherever it sorts.
    let mut from = Vec::new();
    while let Some(row) = snapshot.range(&tables.log, from..).next()
        && let Ok(key) = row.key()
    {
        from = key.to_vec();
        if let Some(log) = log_of_event_key(&key) {
            logs.insert(log);
            from = from.max(event_key(log, u64::MAX).to_vec());
        }
        from.push(0);
    }
    logs
}

fn copy_log(view: &Frozen<'_>, log: Log, to: &mut FjallStore) -> Result<(), StoreError> {
    let mut walk = Walk::START;
    loop {
        let next = walk.next;
        let read = view.events(log, next, next.saturating_add(COPY_EVENTS - 1), COPY_BYTES);
        // One at a time up to the damage, if a whole piece cannot be read.
        let read = read.or_else(|_| view.events(log, next, next, COPY_BYTES));
        let entries = match read {
            Ok(entries) => entries,
            Err(error @ StoreError::Io(_)) => return Err(error),
            Err(_) => return Ok(()),
        };
        let proved: Vec<Entry> = entries.into_iter().take_while(|entry| walk.pass(entry)).collect();
        if proved.is_empty() {
            return Ok(());
        }
        to.commit(&Batch { entries: proved, ..Batch::default() })?;
    }
}

fn note(folder: &Path) -> PathBuf {
    folder.with_extension("damage-noted")
}
