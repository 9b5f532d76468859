//! Repairs a damaged database by copying what can be verified to a new one. The rest is fetched
//! from the other servers.
//!
//! A flipped bit makes a whole block unreadable, even for compaction, so a single row cannot be
//! repaired in place. The damaged database is quarantined (`quarantine.rs`), and each log is copied
//! as far as its hash chain verifies. Timelines, registers and sums are rebuilt from that. The new
//! disk is `Lossy`: it announces that in every hello, is counted by what it holds now, and becomes
//! healthy once it has fetched what it lost. Events after the damage that no other server has are
//! rewritten (`salvage.rs`).
//!
//! Every step can be repeated, so a crash only costs another attempt. The damage note is removed
//! last.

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

/// The result of a repair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mended {
    /// The number of events that were verified and kept.
    pub kept: u64,
    /// Whether the damaged database could be opened at all.
    pub opened: bool,
    /// The path of the quarantined database.
    pub aside: PathBuf,
}

/// Records that the database in `folder` is damaged and must be repaired before its next use.
///
/// # Errors
/// The note could not be written.
pub fn note_damage(folder: &Path, why: &str) -> io::Result<()> {
    let mut file = File::create(note(folder))?;
    writeln!(file, "{why}")?;
    file.sync_all()?;
    files::sync_name(folder)
}

/// Returns the recorded damage, if it has not been repaired yet.
pub fn needs_mending(folder: &Path) -> Option<String> {
    // The contents are only informative, so a damaged note still counts.
    let bytes = fs::read(note(folder)).ok()?;
    Some(String::from_utf8_lossy(&bytes).trim().to_owned())
}

/// Rebuilds the database in `folder` from what can be verified. For `turn`, see
/// [`FjallStore::open_staggered`].
///
/// # Errors
/// The new database cannot be written. The note stays, and the next start tries again.
pub fn mend(folder: &Path, turn: usize) -> Result<Mended, StoreError> {
    let fresh = folder.with_extension("new");
    let io = |error: io::Error| StoreError::Io(format!("{}: {error}", folder.display()));
    let aside = set_aside(folder).map_err(io)?;
    make_anew(folder, &aside, &fresh, turn).map_err(|error| {
        // A partial copy is useless and takes up space.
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
    // The database may panic on damaged files.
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

/// Copies what can be verified, and returns whether the damaged database could be opened. A read
/// error only ends the part in which it occurs.
///
/// # Errors
/// Writing the new database failed.
fn copy(from: &Path, to: &mut FjallStore) -> Result<bool, StoreError> {
    journal::leave_out_broken(from)?;
    let tables = match Tables::open(from, 0) {
        Ok(tables) => tables,
        // A failing or full disk says nothing about the data on it. Data from a later release is
        // not damaged either, and that release can repair it.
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
    // The `meta` rows may be the damaged ones, so also seek to the start of each log. A key of
    // unexpected length is skipped individually, wherever it sorts.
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
        // If the range cannot be read, read one event at a time up to the damage.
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
