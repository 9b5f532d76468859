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
use chatty_core::io::DiskHealth;
use chatty_core::store::{Batch, ChainVerifier, Entry, Store as _, StoreError, StoreReader as _};
use fjall::Readable as _;

use crate::system::files;

use super::quarantine::quarantine;
use crate::store::encoding::{
    event_key, log_of_event_key, read_health, read_log, read_name_holder, read_time, tag,
};
use crate::store::integrity::journal;
use crate::store::snapshot_reader::SnapshotReader;
use crate::store::tables::Tables;
use crate::store::{FjallStore, event_count, meta_rows, read_run};

/// The most events copied in one batch.
const COPY_EVENTS: u64 = 1024;
/// The most bytes of events copied in one batch.
const COPY_BYTES: usize = 1024 * 1024;

/// The result of a repair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RepairSummary {
    /// The number of events that were verified and kept.
    pub kept: u64,
    /// Whether the damaged database could be opened at all.
    pub opened: bool,
    /// The path of the quarantined database.
    pub quarantined: PathBuf,
}

/// Records that the database in `folder` is damaged and must be repaired before its next use.
///
/// # Errors
/// The note could not be written.
pub fn note_damage(folder: &Path, reason: &str) -> io::Result<()> {
    let mut file = File::create(note_path(folder))?;
    writeln!(file, "{reason}")?;
    file.sync_all()?;
    files::sync_parent(folder)
}

/// Returns the recorded damage, if it has not been repaired yet.
pub fn needs_repair(folder: &Path) -> Option<String> {
    // The contents are only informative, so a damaged note still counts.
    let bytes = fs::read(note_path(folder)).ok()?;
    Some(String::from_utf8_lossy(&bytes).trim().to_owned())
}

/// Rebuilds the database in `folder` from what can be verified. For `stagger`, see
/// [`FjallStore::open_staggered`].
///
/// # Errors
/// The new database cannot be written. The note stays, and the next start tries again.
pub fn repair(folder: &Path, stagger: usize) -> Result<RepairSummary, StoreError> {
    let fresh = folder.with_extension("new");
    let io = |error: io::Error| StoreError::Io(format!("{}: {error}", folder.display()));
    let quarantined = quarantine(folder).map_err(io)?;
    rebuild(folder, &quarantined, &fresh, stagger).map_err(|error| {
        // A partial copy is useless and takes up space.
        let _ = files::remove_folder(&fresh);
        match error {
            StoreError::Io(reason) => StoreError::Io(format!(
                "{reason} (a repair needs as much free space as {} uses)",
                quarantined.display()
            )),
            error => error,
        }
    })
}

/// Copies the quarantined database to a new one in `fresh`, and then moves that to `folder`.
fn rebuild(
    folder: &Path,
    quarantined: &Path,
    fresh: &Path,
    stagger: usize,
) -> Result<RepairSummary, StoreError> {
    let io = |error: io::Error| StoreError::Io(format!("{}: {error}", folder.display()));
    files::remove_folder(fresh).map_err(io)?;
    let (mut store, _) = FjallStore::open_unchecked(fresh, stagger)?;

    // The database may panic on damaged files.
    let copied = catch_unwind(AssertUnwindSafe(|| copy(quarantined, &mut store)));
    let opened = copied.unwrap_or(Ok(false))?;
    let disk_health = Some(DiskHealth::Lossy.max(store.load()?.disk_health));
    store.commit(&Batch { disk_health, ..Batch::default() })?;

    let retained = event_count(&store.heads);
    store.high_water.lower(retained).map_err(io)?;
    drop(store);

    fs::rename(fresh, folder).map_err(io)?;
    files::sync_parent(folder).map_err(io)?;
    files::remove(&note_path(folder)).map_err(io)?;
    Ok(RepairSummary { kept: retained, opened, quarantined: quarantined.to_owned() })
}

/// Copies what can be verified, and returns whether the damaged database could be opened. A read
/// error only ends the part in which it occurs.
///
/// # Errors
/// Writing the new database failed.
fn copy(from: &Path, to: &mut FjallStore) -> Result<bool, StoreError> {
    journal::drop_broken_batches(from)?;
    let tables = match Tables::open(from, 0) {
        Ok(tables) => tables,
        // A failing or full disk says nothing about the data on it. Data from a later release is
        // not damaged either, and that release can repair it.
        Err(error @ (StoreError::Io(_) | StoreError::Unusable(_))) => return Err(error),
        Err(StoreError::Corrupt(_)) => return Ok(false),
    };

    let name_holders = meta_rows(&tables, tag::NAME_HOLDER, read_name_holder).map_while(Result::ok);
    let disk_health = tables.meta.get(tag::HEALTH).ok().flatten();
    let disk_health = disk_health.and_then(|row| read_health(&row).ok());
    let time = tables.meta.get(tag::TIME).ok().flatten().and_then(|row| read_time(&row).ok());
    to.commit(&Batch { slots: name_holders.collect(), disk_health, time, ..Batch::default() })?;

    if let Ok(Some(run)) = tables.meta.get(tag::RUN)
        && read_run(&run).is_ok()
    {
        to.put_run(&run)?;
    }

    let snapshot = SnapshotReader::now(&tables);
    for log in logs(&tables) {
        copy_log(&snapshot, log, to)?;
    }
    Ok(true)
}

/// How far each log goes, by the rows that can be read.
pub(crate) fn heads(tables: &Tables) -> BTreeMap<Log, u64> {
    let heads = meta_rows(tables, tag::LOG, read_log).map_while(Result::ok);
    heads.map(|head| (head.log, head.upto)).collect()
}

/// Every log that some readable row names.
pub(crate) fn logs(tables: &Tables) -> BTreeSet<Log> {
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
        // Appending a zero gives the smallest key after `from`.
        from.push(0);
    }
    logs
}

/// Copies a log up to its first event that is unreadable or breaks the hash chain.
fn copy_log(
    snapshot: &SnapshotReader<'_>,
    log: Log,
    to: &mut FjallStore,
) -> Result<(), StoreError> {
    let mut verifier = ChainVerifier::START;
    loop {
        let next = verifier.next;
        let read = snapshot.events(log, next, next.saturating_add(COPY_EVENTS - 1), COPY_BYTES);

        // If the range cannot be read, read one event at a time up to the damage.
        let read = read.or_else(|_| snapshot.events(log, next, next, COPY_BYTES));
        let entries = match read {
            Ok(entries) => entries,
            Err(error @ StoreError::Io(_)) => return Err(error),
            Err(_) => return Ok(()),
        };
        let verified: Vec<Entry> =
            entries.into_iter().take_while(|entry| verifier.verify(entry)).collect();
        if verified.is_empty() {
            return Ok(());
        }
        to.commit(&Batch { entries: verified, ..Batch::default() })?;
    }
}

fn note_path(folder: &Path) -> PathBuf {
    folder.with_extension("damage-noted")
}
