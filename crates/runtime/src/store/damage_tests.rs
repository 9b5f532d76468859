//! Flipped bits and torn files: wrong data is never read, and no loss goes undetected.

use std::collections::BTreeMap;
use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use chatty_core::event::{Body, Event, Msg};
use chatty_core::id::{AccountId, Log, Mid, Origin, RoomId};
use chatty_core::io::DiskHealth;
use chatty_core::kit::Disk;
use chatty_core::rng::Rng;
use chatty_core::store::scrub;
use chatty_core::store::{Batch, Entry, Query, Reader as _, Rows, Store as _, StoreError};
use chatty_core::time::Hlc;
use chatty_core::vector::Vector;
use tempfile::TempDir;

use super::tables::Tables;
use super::{FjallStore, OpenedStore, note_damage, open_for_run, open_to_read, with_tables};

const LOGS: u128 = 3;
const ROOMS: u64 = 4;
/// More events than fit in the memtable of the logs.
const EVENTS_WITH_TABLES: u64 = 20_000;

/// Events in a batch.
pub(super) const BATCH: u64 = 100;

/// Returns a journal without its preallocated space, which is too large to search byte by byte.
pub(super) fn without_padding(mut journal: &[u8]) -> &[u8] {
    while let Some(rest) = journal.strip_suffix(&[0; 4096]).or(journal.strip_suffix(&[0])) {
        journal = rest;
    }
    journal
}

/// Where each batch of a journal ends.
pub(super) fn batch_ends(journal: &[u8]) -> Vec<usize> {
    let ends = |(_, bytes): &(usize, &[u8])| *bytes == b"FJL\x03";
    without_padding(journal).windows(4).enumerate().filter(ends).map(|(at, _)| at + 4).collect()
}

/// Writes more than fits in the memtables, so that tables exist. Returns the number of events.
pub(super) fn filled_more(folder: &Path) -> u64 {
    filled(folder, EVENTS_WITH_TABLES).len() as u64
}

pub(super) fn log(n: u128) -> Log {
    Log::of(Origin::new(n))
}

/// Messages of some hundred bytes in a few logs and rooms, in batches.
fn batches(events: u64) -> Vec<Batch> {
    let mut rng = Rng::new(7);
    let message = |nth: u64| {
        let text: String = (0..400).map(|_| char::from(b'a' + rng.below(26) as u8)).collect();
        let body = Body::Msg(Msg { nick: "ann".into(), text });
        let event = Event {
            seq: nth / LOGS as u64 + 1,
            hlc: Hlc::at_ms(nth),
            wall_ms: nth,
            room: RoomId::new(u128::from(nth % ROOMS)),
            actor: AccountId::new(1),
            mid: Mid::at(nth, rng.bits128()),
            kind: body.kind(),
            body: body.encode(),
        };
        (log(u128::from(nth) % LOGS), event)
    };
    let events: Vec<_> = (0..events).map(message).collect();
    let entries = Disk::default().batch(&events).entries;
    let batch = |piece: &[Entry]| Batch { entries: piece.to_vec(), ..Batch::default() };
    entries.chunks(BATCH as usize).map(batch).collect()
}

/// A closed database of so many events in `folder/db`.
pub(super) fn filled(folder: &Path, events: u64) -> Vec<Entry> {
    let mut store = open_for_run(&folder.join("db"), Origin::new(99), 0).unwrap().store;
    let batches = batches(events);
    for batch in &batches {
        store.commit(batch).unwrap();
    }
    // A full memtable is flushed in the background, and closing the store does not wait for that.
    let is_flushed = |tables: &Tables| Ok(tables.log.table_count() > 0);
    while events >= EVENTS_WITH_TABLES && !with_tables(&store.shared, is_flushed).unwrap() {
        std::thread::yield_now();
    }
    batches.into_iter().flat_map(|batch| batch.entries).collect()
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let target = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy(&entry.path(), &target);
        } else {
            fs::copy(entry.path(), target).unwrap();
        }
    }
}

/// Copies the database in `folder` and its high-water mark.
fn copied(folder: &Path) -> TempDir {
    let copied = TempDir::new_in(folder).unwrap();
    copy(&folder.join("db"), &copied.path().join("db"));
    fs::copy(folder.join("db.high"), copied.path().join("db.high")).unwrap();
    copied
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() { found.extend(files(&path)) } else { found.push(path) }
    }
    found.sort();
    found
}

/// Returns the length of a file without a journal's preallocated space.
fn written_bytes(file: &Path) -> u64 {
    without_padding(&fs::read(file).unwrap()).len() as u64
}

/// Scrubs the whole store, and returns the first problem.
fn scrubbed(store: &FjallStore, within: &Arc<Vector>) -> Option<String> {
    let rooms: Arc<[RoomId]> = (0..ROOMS).map(|n| RoomId::new(u128::from(n))).collect();
    let mut at = scrub::start(within, &rooms);
    let reader = store.reader();
    while let Some(here) = at {
        let query = Query::Scrub { at: here, within: within.clone(), rooms: rooms.clone() };
        match catch_unwind(AssertUnwindSafe(|| reader.read(&query))) {
            Ok(Ok(Rows::Scrubbed(piece))) => match piece.problem() {
                Some(reason) => return Some(reason.into()),
                None => at = piece.next,
            },
            Ok(Err(StoreError::Corrupt(reason))) => return Some(reason),
            Ok(other) => panic!("{other:?}"),
            Err(_) => return Some("the database gave up".into()),
        }
    }
    None
}

/// Opens a folder as a server does, scrubbing and repairing it until it is clean.
fn started(folder: &Path) -> OpenedStore {
    let db = folder.join("db");
    for _ in 0..3 {
        let opened = open_for_run(&db, Origin::new(100), 0).unwrap();
        let within = Arc::new(opened.loaded.logs.iter().map(|l| (l.log, l.upto)).collect());
        match scrubbed(&opened.store, &within) {
            None => return opened,
            Some(reason) => {
                drop(opened);
                note_damage(&db, &reason).unwrap();
            }
        }
    }
    panic!("still damaged after three repairs");
}

/// Asserts that the store holds a prefix of what was written, and is marked lossy if it is
/// incomplete. Returns whether something was lost.
fn assert_honest(opened: &OpenedStore, written: &[Entry], what: &str) -> bool {
    let mut short = false;
    for n in 0..LOGS {
        let all: Vec<&Entry> = written.iter().filter(|entry| entry.log == log(n)).collect();
        let held = opened.loaded.logs.iter().find(|held| held.log == log(n));
        let upto = held.map_or(0, |held| held.upto);
        assert!(upto <= all.len() as u64, "{what}: more than was written");
        if let Some(last) = (upto as usize).checked_sub(1) {
            assert_eq!(held.map(|held| held.chain), Some(all[last].chain), "{what}: another log");
        }
        short |= upto < all.len() as u64;
    }
    let lossy = opened.loaded.disk_health == DiskHealth::Lossy;
    assert!(lossy || !short, "{what}: events are missing and the disk does not say so");
    short
}

/// Fetches the lost events again, and asserts that all rooms are as before.
fn fetched_again(opened: OpenedStore, written: &[Entry], what: &str) {
    let OpenedStore { mut store, loaded, .. } = opened;
    let held: BTreeMap<Log, u64> = loaded.logs.iter().map(|held| (held.log, held.upto)).collect();
    let is_held =
        |entry: &&Entry| held.get(&entry.log).is_some_and(|upto| entry.event.seq <= *upto);
    let lost: Vec<Entry> = written.iter().filter(|entry| !is_held(entry)).cloned().collect();
    for entries in lost.chunks(70) {
        store.commit(&Batch { entries: entries.to_vec(), ..Batch::default() }).expect(what);
    }
    let within = (0..LOGS).map(|n| (log(n), written.iter().filter(|e| e.log == log(n)).count()));
    let within = Arc::new(within.map(|(log, upto)| (log, upto as u64)).collect());
    assert_eq!(scrubbed(&store, &within), None, "{what}");
    let mut sums: BTreeMap<RoomId, u64> = BTreeMap::new();
    for entry in written {
        *sums.entry(entry.event.room).or_default() += 1;
    }
    let found = store.load().unwrap().sums.into_iter().map(|(room, sum)| (room, sum.messages));
    assert_eq!(found.collect::<BTreeMap<_, _>>(), sums, "{what}: messages have no place");
}

/// Corrupts each file of a database (a large one in four places), each time in a fresh copy.
/// Asserts that valid data is kept and the rest can be fetched again. `corrupt` receives the file,
/// its written length and the attempt number, and describes what it did.
fn corrupt_each(seed: u64, corrupt: impl Fn(&Path, u64, u32, &mut Rng) -> Option<String>) {
    let folder = TempDir::new().unwrap();
    let written = filled(folder.path(), EVENTS_WITH_TABLES);
    let whole = folder.path().join("db");
    let all = files(&whole);
    assert!(all.iter().any(|file| file.to_string_lossy().contains("tables")), "{all:?}");
    let mut rng = Rng::new(seed);
    let mut lost = 0;
    for file in &all {
        let name = file.strip_prefix(&whole).unwrap();
        let bytes = written_bytes(file);
        for nth in 0..if bytes > 100_000 { 4 } else { 1 } {
            let struck = copied(folder.path());
            let target = struck.path().join("db").join(name);
            let Some(how) = corrupt(&target, bytes, nth, &mut rng) else { continue };
            let what = format!("{} of {bytes} bytes, {how}", name.display());
            let opened = started(struck.path());
            if assert_honest(&opened, &written, &what) {
                lost += 1;
                fetched_again(opened, &written, &what);
            }
        }
    }
    assert!(lost > 0, "nothing was lost: the test strikes nothing");
}

#[test]
fn interrupted_repair_is_repeated() {
    let folder = TempDir::new().unwrap();
    let written = filled(folder.path(), 300);
    let db = folder.path().join("db");
    note_damage(&db, "a test").unwrap();
    // As after a crash between quarantining and creating the new database.
    fs::rename(&db, db.with_extension("damaged")).unwrap();
    fs::create_dir(db.with_extension("new")).unwrap();
    let opened = open_for_run(&db, Origin::new(100), 0).unwrap();
    assert!(!assert_honest(&opened, &written, "all of it could be proved"));
    assert_eq!(opened.loaded.disk_health, DiskHealth::Lossy);
    assert_eq!(opened.prev.map(|(run, _)| run), None, "the run before wrote nothing");
}

#[test]
fn writes_of_clients_are_refused_in_the_reserve_and_all_in_its_last_quarter() {
    let folder = TempDir::new().unwrap();
    let store = FjallStore::open(&folder.path().join("db")).unwrap();
    let free = super::free_bytes(&store.folder).unwrap();
    let [first, second, third] = &batches(300)[..] else { unreachable!() };
    let mut store = store.with_reserve(0);
    assert_eq!(store.check_space(), Ok(()));
    store.commit(first).unwrap();
    let mut store = store.with_reserve(free.saturating_mul(2));
    assert!(store.check_space().unwrap_err().contains("the disk is full"));
    store.commit(second).unwrap();
    let mut store = store.with_reserve(free.saturating_mul(8));
    let refused = store.commit(third).unwrap_err();
    assert!(refused.to_string().contains("the disk is full"), "{refused}");
}

#[test]
fn oversized_table_of_contents_is_damage_and_does_not_abort() {
    let folder = TempDir::new().unwrap();
    let written = filled(folder.path(), 300);
    let mut changed = 0;
    for path in files(folder.path()) {
        let mut content = fs::read(&path).unwrap();
        let Some(at) = without_padding(&content).windows(4).rposition(|bytes| bytes == b"TOC!")
        else {
            continue;
        };
        if content.ends_with(&[0; 8]) || !content[at..].windows(4).any(|bytes| bytes == b"SFA!") {
            continue; // a journal
        }
        content[at + 7] = 0x7f; // about two billion entries
        fs::write(&path, content).unwrap();
        changed += 1;
    }
    assert!(changed > 0, "the database's files look otherwise");
    let opened = started(folder.path());
    assert!(assert_honest(&opened, &written, "contents"), "nothing of it could be opened");
}

#[test]
fn damaged_run_row_is_not_copied() {
    let folder = TempDir::new().unwrap();
    let written = filled(folder.path(), 300);
    {
        let tables = Tables::open(&folder.path().join("db"), 0).unwrap();
        super::put_run(&tables, b"x").unwrap();
    }
    let opened = started(folder.path());
    assert!(!assert_honest(&opened, &written, "run"), "no event was damaged");
}

/// Changes the last byte of a part of every version of a keyspace; how many were changed.
fn change_versions(keyspace: &Path, part: &[u8], to: u8) -> usize {
    let mut changed = 0;
    for path in files(keyspace) {
        let mut content = fs::read(&path).unwrap();
        // In the table of contents, the name follows the offset, the length and the name's length.
        let name = content.windows(part.len()).rposition(|bytes| bytes == part);
        let Some(entry) = name.and_then(|name| name.checked_sub(18)) else { continue };
        let number = |at: usize| u64::from_le_bytes(content[at..at + 8].try_into().unwrap());
        let end = (number(entry) + number(entry + 8)) as usize;
        content[end - 1] = to;
        fs::write(&path, content).unwrap();
        changed += 1;
    }
    changed
}

#[test]
fn corrupt_version_file_is_damage_and_does_not_abort() {
    // A count of about two billion for empty lists, and a value that the database assumes without
    // checking.
    for (part, to) in
        [(&b"blob_files"[..], 0x7f), (b"blob_gc_stats", 0x7f), (b"filter_hash_type", 1)]
    {
        let folder = TempDir::new().unwrap();
        let written = filled(folder.path(), 300);
        let changed = change_versions(&folder.path().join("db/keyspaces/1"), part, to);
        assert_eq!(changed, 1, "the database's files look otherwise");
        let opened = started(folder.path());
        assert!(assert_honest(&opened, &written, "a version"), "nothing of it could be opened");
    }
}

#[test]
fn journal_is_cut_before_an_oversized_row() {
    let folder = TempDir::new().unwrap();
    let written = filled(folder.path(), 300);
    let db = folder.path().join("db");
    let path = db.join("0.jnl");
    let intact = fs::read(&path).unwrap();
    super::integrity::journal::check(&db).unwrap();
    assert_eq!(fs::read(&path).unwrap(), intact, "a sound one is left alone");

    // The first row of the last batch comes after the previous batch's end and its own start
    // marker.
    let ends = |bytes: &[u8]| bytes == b"FJL\x03";
    let last = without_padding(&intact).windows(4).rposition(ends).unwrap();
    let batch = intact[..last].windows(4).rposition(ends).unwrap() + 4;
    let row = batch + 13;
    assert_eq!(intact[row], 2, "the database's journal looks otherwise");
    // A length of 2 GiB, either uncompressed or as stored.
    for (compression, length) in [(1, row + 16), (0, row + 20)] {
        let mut content = intact.clone();
        content[row + 2] = compression;
        content[length] = 0x7f;
        fs::write(&path, &content).unwrap();
        super::integrity::journal::check(&db).unwrap();
        assert_eq!(fs::read(&path).unwrap(), intact[..batch]);
    }
    let opened = started(folder.path());
    assert!(assert_honest(&opened, &written, "a journal"), "a batch is gone");
    let held: u64 = opened.loaded.logs.iter().map(|log| log.upto).sum();
    assert_eq!(held, 200, "the batches before it are there");
}

#[test]
fn keys_of_the_wrong_length_neither_stall_a_repair_nor_hide_a_log() {
    let folder = TempDir::new().unwrap();
    let written = filled(folder.path(), 300);
    let db = folder.path().join("db");
    {
        let tables = Tables::open(&db, 0).unwrap();
        let behind = [&super::encoding::event_key(log(0), u64::MAX)[..], &[1]].concat();
        for key in [vec![0], behind] {
            tables.log.insert(key, b"x").unwrap();
        }
        // Only the rows themselves say which logs there are.
        for n in 0..LOGS {
            tables.meta.remove(super::encoding::log_key(log(n))).unwrap();
        }
        tables.db.persist(fjall::PersistMode::SyncAll).unwrap();
    }
    note_damage(&db, "a test").unwrap();
    let opened = started(folder.path());
    assert!(!assert_honest(&opened, &written, "long keys"), "no event was damaged");
}

#[test]
fn events_lost_from_the_journal_are_refetched_despite_flushed_tables() {
    let folder = TempDir::new().unwrap();
    let written = filled(folder.path(), 20_000);
    // The log's memtable was flushed meanwhile, so its table has more than the start of the
    // journal.
    let journal = folder.path().join("db/0.jnl");
    let cut = written_bytes(&journal) / 2;
    fs::File::options().write(true).open(&journal).unwrap().set_len(cut).unwrap();
    let opened = open_for_run(&folder.path().join("db"), Origin::new(100), 0).unwrap();
    assert!(assert_honest(&opened, &written, "half a journal"));
    fetched_again(opened, &written, "half a journal");
}

#[test]
fn a_broken_journal_that_newer_ones_follow_is_damage() {
    let folder = TempDir::new().unwrap();
    let written = filled(folder.path(), 300);
    let db = folder.path().join("db");
    // As after the database began another journal: the last batch is in it.
    let whole = fs::read(db.join("0.jnl")).unwrap();
    let [.., first, second, last] = batch_ends(&whole)[..] else {
        panic!("the database's journal looks otherwise")
    };
    let older = &whole[..second];
    let newer = &whole[second..last];
    fs::write(db.join("0.jnl"), [older, &[0; 10_000]].concat()).unwrap();
    fs::write(db.join("1.jnl"), newer).unwrap();
    let struck = copied(folder.path());

    let opened = open_for_run(&db, Origin::new(100), 0).unwrap();
    assert_eq!(opened.loaded.disk_health, DiskHealth::Sound, "both are whole");
    assert!(!assert_honest(&opened, &written, "two journals"));

    // A missing page, an invalid end marker, and an unknown row kind.
    let changes: [(_, &[u8]); 3] =
        [(older.len() / 2, &[0; 4096]), (first - 3, b"K"), (first + 13 + 1, &[9])];
    for (at, bytes) in changes {
        let what = format!("the older one has {} others from {at}", bytes.len());
        let again = TempDir::new_in(folder.path()).unwrap();
        copy(struck.path(), again.path());
        let mut content = older.to_vec();
        content[at..][..bytes.len()].copy_from_slice(bytes);
        fs::write(again.path().join("db/0.jnl"), content).unwrap();
        let opened = open_for_run(&again.path().join("db"), Origin::new(100), 0).unwrap();
        assert!(assert_honest(&opened, &written, &what));
        fetched_again(opened, &written, &what);
    }
    // The remains of a write that ran out of space in the last non-empty journal are not damage.
    fs::write(struck.path().join("db/2.jnl"), [0; 10_000]).unwrap();
    let torn = [newer, &newer[..newer.len() / 2], &[0; 10_000]].concat();
    fs::write(struck.path().join("db/1.jnl"), torn).unwrap();
    let opened = open_for_run(&struck.path().join("db"), Origin::new(100), 0).unwrap();
    assert_eq!(opened.loaded.disk_health, DiskHealth::Sound, "a torn end");
    assert!(!assert_honest(&opened, &written, "a torn end"));
}

#[test]
fn index_rows_of_lost_events_are_dropped_with_them() {
    let folder = TempDir::new().unwrap();
    let written = filled(folder.path(), 300);
    let db = folder.path().join("db");
    let short = TempDir::new().unwrap();
    filled(short.path(), 200);
    // The log and its heads are at 200, while the keyspaces flushed at another time are at 300.
    {
        let from = Tables::open(&db, 0).unwrap();
        let to = Tables::open(&short.path().join("db"), 0).unwrap();
        for (from, to) in [(&from.tl, &to.tl), (&from.mid, &to.mid)] {
            for row in from.iter() {
                let (key, value) = row.into_inner().unwrap();
                to.insert(key, value).unwrap();
            }
        }
        to.db.persist(fjall::PersistMode::SyncAll).unwrap();
    }
    fs::copy(db.with_extension("high"), short.path().join("db.high")).unwrap();
    let opened = open_for_run(&short.path().join("db"), Origin::new(100), 0).unwrap();
    assert!(assert_honest(&opened, &written, "100 lost"));
    let held = Arc::new(opened.loaded.logs.iter().map(|log| (log.log, log.upto)).collect());
    assert_eq!(scrubbed(&opened.store, &held), None);
    let mut positions = 0;
    super::with_tables(&opened.store.shared, |tables| {
        positions = tables.tl.iter().count();
        Ok(())
    })
    .unwrap();
    assert_eq!(positions, 200, "lines that no event stands for");
    fetched_again(opened, &written, "100 lost");
}

#[test]
fn read_only_open_creates_nothing_and_does_not_block_a_repair() {
    let folder = TempDir::new().unwrap();
    let db = folder.path().join("db");
    assert!(matches!(open_to_read(&db), Err(StoreError::Unusable(_))), "nothing is there");
    let written = filled(folder.path(), 300);
    drop(open_to_read(&db).unwrap());

    // As after a crash in the middle of a repair.
    note_damage(&db, "a test").unwrap();
    fs::rename(&db, db.with_extension("damaged")).unwrap();
    let Err(StoreError::Corrupt(reason)) = open_to_read(&db) else { panic!("it was opened") };
    assert!(reason.contains("start the server"), "{reason}");
    assert!(!db.exists(), "a database was made");
    let opened = open_for_run(&db, Origin::new(100), 0).unwrap();
    assert!(!assert_honest(&opened, &written, "all of it could be proved"));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn database_with_any_file_missing_is_repaired() {
        let folder = TempDir::new().unwrap();
        let written = filled(folder.path(), 300);
        let whole = folder.path().join("db");
        // The other keyspaces have the same files as the log's.
        let others: Vec<PathBuf> =
            (2..=6).map(|nth| whole.join(format!("keyspaces/{nth}"))).collect();
        let once = |file: &PathBuf| !others.iter().any(|other| file.starts_with(other));
        for file in files(&whole).into_iter().filter(once) {
            let name = file.strip_prefix(&whole).unwrap();
            let struck = copied(folder.path());
            fs::remove_file(struck.path().join("db").join(name)).unwrap();
            let opened = started(struck.path());
            assert_honest(&opened, &written, &format!("without {}", name.display()));
        }
    }

    #[test]
    #[ignore = "long"]
    fn any_flipped_bit_is_detected_and_only_valid_data_is_kept() {
        corrupt_each(11, |file, bytes, _, rng| {
            if bytes == 0 {
                return None;
            }
            let at = rng.below(bytes) as usize;
            let bit = rng.below(8);
            let mut content = fs::read(file).unwrap();
            content[at] ^= 1 << bit;
            fs::write(file, content).unwrap();
            Some(format!("bit {bit} of byte {at} flipped"))
        });
    }

    #[test]
    #[ignore = "long"]
    fn any_truncated_or_torn_file_is_detected_and_only_valid_data_is_kept() {
        corrupt_each(12, |file, bytes, nth, rng| {
            let at = rng.below(bytes + 1);
            if nth % 2 == 0 {
                fs::File::options().write(true).open(file).unwrap().set_len(at).unwrap();
                return Some(format!("cut at {at}"));
            }
            let mut content = fs::read(file).unwrap();
            let end = (at as usize + 4096).min(content.len());
            content[at as usize..end].fill(0);
            fs::write(file, content).unwrap();
            Some(format!("torn at {at}"))
        });
    }
}

#[test]
fn scrub_finds_damage_in_blocks_that_are_cached() {
    let folder = TempDir::new().unwrap();
    let written = filled(folder.path(), BATCH);
    let OpenedStore { store, loaded, .. } = started(folder.path());
    with_tables(&store.shared, |tables| Ok(tables.log.rotate_memtable_and_wait()))
        .unwrap()
        .unwrap();
    let within = Arc::new(loaded.logs.iter().map(|log| (log.log, log.upto)).collect());
    assert_eq!(scrubbed(&store, &within), None);

    let is_table = |file: &PathBuf| file.parent().is_some_and(|folder| folder.ends_with("tables"));
    let tables = files(folder.path()).into_iter().filter(is_table);
    let table = tables.max_by_key(|file| written_bytes(file)).unwrap();
    let mut bytes = fs::read(&table).unwrap();
    let at = bytes.len() / 3;
    bytes[at] ^= 1;
    fs::write(&table, bytes).unwrap();

    for Entry { log, event, .. } in written {
        let query = Query::Events { log, from: event.seq, to: event.seq, bytes_max: 1 };
        assert!(store.reader().read(&query).is_ok(), "the cache hides the damage");
    }
    assert!(scrubbed(&store, &within).unwrap().ends_with("does not match its checksum"));
}
