//! Exactly which events a power cut or damage may lose.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use chatty_core::event::{
    Body, Change, Event, Identity, Join, Leave, Merge, Msg, Nick, RoomCreate, Topic,
};
use chatty_core::id::{AccountId, Log, Mid, Origin, RoomId};
use chatty_core::io::DiskHealth;
use chatty_core::store::annotations::AnnotationReader;
use chatty_core::store::register::{Membership, Register, RegisterKey};
use chatty_core::store::{
    Batch, Compacted, Compaction, Entry, Query, Reader as _, Rows, Store as _, StoreError,
};
use chatty_core::time::{Hlc, Key};
use chatty_core::types::annotation::{Annotation, AnnotationKind, ERASED_ACCOUNT};
use chatty_core::wire::frame::SERVER_MINOR;
use tempfile::TempDir;

use super::damage_tests::{BATCH, batch_ends, filled, filled_more, log};
use super::{
    FjallStore, OpenedStore, SnapshotReader, Tables, mark_recovered, note_damage, open_for_run,
    salvage_events, store_error, tag, unrecovered, with_tables,
};

const JOURNAL: &str = "db/0.jnl";

fn start(folder: &Path) -> OpenedStore {
    open_for_run(&folder.join("db"), Origin::new(100), 0).unwrap()
}

fn held(opened: &OpenedStore) -> u64 {
    opened.loaded.logs.iter().map(|log| log.upto).sum()
}

/// Overwrites bytes of the journal.
fn corrupt_journal(folder: &Path, at: usize, with: &[u8]) {
    let path = folder.join(JOURNAL);
    let mut content = fs::read(&path).unwrap();
    content[at..at + with.len()].copy_from_slice(with);
    fs::write(path, content).unwrap();
}

/// Rewrites the events that only the quarantined database has into this run's log, and returns
/// their number.
fn rewrite_salvaged(opened: &mut OpenedStore, aside: &Path) -> u64 {
    let anew = Log::of(Origin::new(100));
    let reader = opened.store.reader();
    let mut seq = 0;
    let mut chain = 0;
    let outcome = salvage_events(aside, &reader, |events| {
        let entries = events.into_iter().map(|Entry { event, .. }| {
            seq += 1;
            // It keeps its wall time but gets a new position in the order.
            let event = Event { seq, hlc: Hlc::at_ms(9_000_000 + seq), ..(*event).clone() };
            chain = event.chain(chain);
            Entry { log: anew, event: event.into(), chain }
        });
        let batch = Batch { entries: entries.collect(), ..Batch::default() };
        opened.store.commit(&batch).unwrap();
    });
    outcome.unwrap()
}

#[test]
fn torn_write_loses_only_itself() {
    for lost in 0..3 {
        let folder = TempDir::new().unwrap();
        filled(folder.path(), 3 * BATCH);
        let ends = batch_ends(&fs::read(folder.path().join(JOURNAL)).unwrap());
        let [.., before, end] = ends[..] else { panic!("fewer batches than were written") };
        // Its start, middle or end did not reach the disk, and it was not counted either.
        let third = (end - before).div_ceil(3);
        let from = before + third * lost;
        corrupt_journal(folder.path(), from, &vec![0; third.min(end - from)]);
        fs::remove_file(folder.path().join("db.high")).unwrap();
        let opened = start(folder.path());
        assert_eq!(
            (held(&opened), opened.loaded.disk_health),
            (2 * BATCH, DiskHealth::Sound),
            "{lost}"
        );
        assert_eq!(unrecovered(&folder.path().join("db")), [] as [&Path; 0]);
    }
}

#[test]
fn damaged_batch_loses_only_its_events_and_later_ones_are_salvaged() {
    // A letter of a text, and a row's length, after which the rest cannot be parsed.
    for at in [2000, 13 + 16] {
        let folder = TempDir::new().unwrap();
        filled(folder.path(), 4 * BATCH);
        let ends = batch_ends(&fs::read(folder.path().join(JOURNAL)).unwrap());
        let second = ends[ends.len() - 4];
        corrupt_journal(folder.path(), second + at, &[0xff]);
        let mut opened = start(folder.path());
        assert_eq!((held(&opened), opened.loaded.disk_health), (BATCH, DiskHealth::Lossy));
        let aside = unrecovered(&folder.path().join("db")).pop().unwrap();
        assert_eq!(rewrite_salvaged(&mut opened, &aside), 2 * BATCH, "byte {at}");
        assert_eq!(
            salvage_events(&aside, &opened.store.reader(), |_| {}),
            Ok(0),
            "all of it is there"
        );
    }
}

#[test]
fn only_the_winning_register_write_is_salvaged() {
    let folder = TempDir::new().unwrap();
    filled(folder.path(), BATCH);
    // After the damage, a user joins a room and leaves it much later.
    let mut log = LogWriter::of(50, 1_000_000);
    {
        let mut store = start(folder.path()).store;
        log.append(&mut store, Body::Topic(Topic { nick: "ann".into(), text: "damaged".into() }));
        log.append(&mut store, Body::Join(Join { nick: "ann".into() }));
        for nth in 0..600 {
            log.append(&mut store, Body::Msg(Msg { nick: "ann".into(), text: nth.to_string() }));
        }
        log.append(&mut store, Body::Leave(Leave { nick: "ann".into() }));
    }
    let (mut opened, aside) = start_damaged(folder.path());
    assert_eq!(rewrite_salvaged(&mut opened, &aside), 601);
    let member = RegisterKey::Member(RoomId::new(77), AccountId::new(7));
    let registers = opened.store.load().unwrap().registers;
    let state = registers.into_iter().find(|(key, _)| *key == member).map(|(_, state)| state);
    assert!(matches!(state, Some(Register::Member { state: Membership::Left, .. })), "{state:?}");
}

/// Corrupts the event that contains "damaged" and opens the store. Also returns the quarantined
/// database.
fn start_damaged(folder: &Path) -> (OpenedStore, PathBuf) {
    let journal = fs::read(folder.join(JOURNAL)).unwrap();
    let at = journal.windows(7).position(|bytes| bytes == b"damaged").unwrap();
    corrupt_journal(folder, at, b"x");
    (start(folder), unrecovered(&folder.join("db")).pop().unwrap())
}

fn room_created() -> Body {
    Body::RoomCreate(RoomCreate { name: "lobby".into() })
}

/// Sets up a room that was created after the damage.
fn room_created_after_damage(folder: &Path) -> (OpenedStore, PathBuf) {
    filled(folder, BATCH);
    let mut log = LogWriter::of(50, 1_000_000);
    let mut store = start(folder).store;
    log.append(&mut store, Body::Topic(Topic { nick: "ann".into(), text: "damaged".into() }));
    log.append(&mut store, room_created());
    drop(store);
    start_damaged(folder)
}

#[test]
fn room_creation_is_salvaged_once() {
    let folder = TempDir::new().unwrap();
    let (mut opened, aside) = room_created_after_damage(folder.path());
    assert_eq!(rewrite_salvaged(&mut opened, &aside), 1);
    assert_eq!(salvage_events(&aside, &opened.store.reader(), |_| {}), Ok(0));
}

#[test]
fn room_creation_is_not_salvaged_if_the_room_was_recreated() {
    let folder = TempDir::new().unwrap();
    let (mut opened, aside) = room_created_after_damage(folder.path());
    LogWriter::of(51, 2_000_000).append(&mut opened.store, room_created());
    assert_eq!(salvage_events(&aside, &opened.store.reader(), |_| {}), Ok(0));
}

/// Writes the events of one log from a start time, each in its own commit.
pub(super) struct LogWriter {
    log: Log,
    from_ms: u64,
    seq: u64,
    chain: u64,
}

impl LogWriter {
    pub(super) const fn of(origin: u128, from_ms: u64) -> Self {
        Self { log: Log::of(Origin::new(origin)), from_ms, seq: 0, chain: 0 }
    }

    fn append(&mut self, store: &mut FjallStore, body: Body) -> Mid {
        self.append_to(store, RoomId::new(77), body.kind(), body.encode())
    }

    pub(super) fn send(&mut self, store: &mut FjallStore, text: &str) -> Mid {
        self.append(store, Msg { nick: "ann".into(), text: text.into() }.into())
    }

    fn annotate(&mut self, store: &mut FjallStore, message: Mid, kind: AnnotationKind) {
        let annotation =
            Annotation { author: AccountId::new(7), peer: None, access: Vec::new(), kind };
        let change = annotation.to_change("ann".into(), message);
        self.append_to(store, RoomId::new(77), Change::KIND, change.encode());
    }

    pub(super) fn delete(&mut self, store: &mut FjallStore, message: Mid) {
        self.annotate(store, message, AnnotationKind::Tombstone { root: None });
    }

    fn edit(&mut self, store: &mut FjallStore, message: Mid, text: &str) {
        self.annotate(store, message, AnnotationKind::Edit { text: text.into(), salt: [0; 16] });
    }

    fn react(&mut self, store: &mut FjallStore, message: Mid, emoji: &str, added: bool) {
        self.annotate(store, message, AnnotationKind::Reaction { emoji: emoji.into(), added });
    }

    fn erase_account(&mut self, store: &mut FjallStore) {
        let nick = "ann".into();
        let value = Vec::new();
        let change = Change { nick, feature: ERASED_ACCOUNT, about: 7, merge: Merge::First, value };
        self.append_to(store, RoomId::cluster(), Change::KIND, change.encode());
    }

    /// Erases what this log has deleted.
    pub(super) fn compact(&self, store: &mut FjallStore) {
        let replicated = Arc::new([(self.log, self.seq)].into_iter().collect());
        let compact = Some(Compaction { after: None, replicated });
        let done = store.commit(&Batch { compact, ..Batch::default() }).unwrap();
        assert_eq!(done.compacted, Some(Compacted::All));
    }

    fn append_to(&mut self, store: &mut FjallStore, room: RoomId, kind: u16, body: Vec<u8>) -> Mid {
        self.seq += 1;
        let event = Event {
            seq: self.seq,
            hlc: Hlc::at_ms(self.from_ms + self.seq),
            wall_ms: 0,
            room,
            actor: AccountId::new(7),
            mid: Mid::at(self.from_ms + self.seq, 1),
            kind,
            body,
        };
        let mid = event.mid;
        self.chain = event.chain(self.chain);
        let entry = Entry { log: self.log, event: event.into(), chain: self.chain };
        store.commit(&Batch { entries: vec![entry], ..Batch::default() }).unwrap();
        mid
    }
}

/// The messages of the writers' room with their reactions.
fn history(store: &mut FjallStore) -> Vec<String> {
    let within =
        Arc::new(store.load().unwrap().logs.iter().map(|log| (log.log, log.upto)).collect());
    let page = Query::Page { room: RoomId::new(77), before: Key::MAX, limit: 50, within };
    let Rows::Page(entries, _) = store.reader().read(&page).unwrap() else { panic!("no page") };
    let describe = |event: &Event| {
        let reactions = event.details().annotations.unwrap_or_default().reactions;
        let emoji: String = reactions.into_iter().map(|reaction| reaction.emoji).collect();
        format!("{}{emoji}", event.text().unwrap())
    };
    entries.iter().map(|message| describe(&message.event)).collect()
}

#[test]
fn edits_reactions_and_tombstones_after_the_damage_are_salvaged_once() {
    let folder = TempDir::new().unwrap();
    let mut store = start(folder.path()).store;
    let mut log = LogWriter::of(50, 1_000_000);
    let [edited, deleted] = ["helo", "secret"].map(|text| log.send(&mut store, text));
    log.send(&mut store, "damaged");
    log.edit(&mut store, edited, "hello");
    log.react(&mut store, edited, "👍", true);
    log.react(&mut store, edited, "👎", true);
    log.react(&mut store, edited, "👎", false);
    log.edit(&mut store, deleted, "another secret");
    log.delete(&mut store, deleted);
    drop(store);
    let (mut opened, aside) = start_damaged(folder.path());
    assert_eq!(history(&mut opened.store), ["helo", "secret"]);

    assert_eq!(rewrite_salvaged(&mut opened, &aside), 5, "all but the deleted message's edit");

    assert_eq!(history(&mut opened.store), ["hello👍"]);
    assert_eq!(salvage_events(&aside, &opened.store.reader(), |_| {}), Ok(0));
}

#[test]
fn edit_is_not_salvaged_over_a_newer_one() {
    let folder = TempDir::new().unwrap();
    let mut store = start(folder.path()).store;
    let mut log = LogWriter::of(50, 1_000_000);
    let message = log.send(&mut store, "first");
    log.send(&mut store, "damaged");
    log.edit(&mut store, message, "second");
    drop(store);
    let (mut opened, aside) = start_damaged(folder.path());
    LogWriter::of(51, 2_000_000).edit(&mut opened.store, message, "third");
    assert_eq!(salvage_events(&aside, &opened.store.reader(), |_| {}), Ok(0));
}

#[test]
fn only_copy_of_a_deleted_message_is_not_salvaged() {
    let deletions: [fn(&mut LogWriter, &mut FjallStore, Mid); 2] =
        [LogWriter::delete, |log, store, _| log.erase_account(store)];
    for (delete, is_on_damaged_disk) in deletions.into_iter().flat_map(|f| [(f, true), (f, false)])
    {
        let folder = TempDir::new().unwrap();
        let mut store = start(folder.path()).store;
        let mut log = LogWriter::of(50, 1_000_000);
        log.send(&mut store, "damaged");
        let secret = log.send(&mut store, "secret");
        log.edit(&mut store, secret, "another secret");
        log.react(&mut store, secret, "👀", true);
        if is_on_damaged_disk {
            delete(&mut log, &mut store, secret);
        }
        drop(store);
        let (mut opened, aside) = start_damaged(folder.path());
        if !is_on_damaged_disk {
            delete(&mut LogWriter::of(51, 2_000_000), &mut opened.store, secret);
        }

        let salvaged = rewrite_salvaged(&mut opened, &aside);

        assert_eq!(salvaged, u64::from(is_on_damaged_disk), "at most the deletion");
        let message = Identity { room: RoomId::new(77), account: AccountId::new(7), mid: secret };
        let deletion = |tables: &Tables| {
            AnnotationReader::new(&SnapshotReader::now(tables)).deletion(&message)
        };
        assert!(with_tables(&opened.store.shared, deletion).unwrap().is_some());
        assert_eq!(salvage_events(&aside, &opened.store.reader(), |_| {}), Ok(0));
    }
}

#[test]
fn name_of_a_deleted_account_is_not_salvaged() {
    let folder = TempDir::new().unwrap();
    let mut store = start(folder.path()).store;
    let mut log = LogWriter::of(50, 1_000_000);
    log.send(&mut store, "damaged");
    log.append(&mut store, Nick { nick: "ann".into(), before: String::new() }.into());
    log.send(&mut store, "later");
    drop(store);
    let (mut opened, aside) = start_damaged(folder.path());
    LogWriter::of(51, 2_000_000).erase_account(&mut opened.store);
    assert_eq!(rewrite_salvaged(&mut opened, &aside), 0);
}

#[test]
fn quarantined_database_is_kept_until_it_is_recovered() {
    let folder = TempDir::new().unwrap();
    let db = folder.path().join("db");
    filled(folder.path(), BATCH);
    let repair = || {
        note_damage(&db, "a test").unwrap();
        drop(start(folder.path()));
    };
    repair();
    repair();
    let asides = unrecovered(&db);
    assert_eq!(asides, [db.with_extension("damaged"), db.with_extension("damaged-2")]);
    mark_recovered(&asides[0]).unwrap();
    repair();
    assert_eq!(unrecovered(&db), [db.with_extension("damaged-2"), db.with_extension("damaged-3")]);
    assert!(!asides[0].exists());
}

#[test]
fn a_database_of_another_version_is_refused_by_name_and_left_as_it_is() {
    let folder = TempDir::new().unwrap();
    let db = folder.path().join("db");
    filled(folder.path(), BATCH);
    fs::write(db.join("version"), b"FJL\x04").unwrap();
    let keyspaces = fs::read_dir(db.join("keyspaces")).unwrap();
    let versions = keyspaces.flat_map(|keyspace| fs::read_dir(keyspace.unwrap().path()).unwrap());
    for file in versions.map(|file| file.unwrap().path()) {
        if file.file_name().unwrap().to_string_lossy().starts_with('v') {
            let mut content = fs::read(&file).unwrap();
            content[0] = 4;
            fs::write(&file, content).unwrap();
        }
    }
    let refused = open_for_run(&db, Origin::new(100), 0).map(|_| ()).unwrap_err();
    assert!(matches!(refused, StoreError::Unusable(_)), "{refused}");
    assert!(refused.to_string().contains("format 4"), "{refused}");
    assert!(db.join("version").exists() && !db.with_extension("damaged").exists());
}

#[test]
fn a_damaged_database_of_a_later_release_waits_for_that_one() {
    let folder = TempDir::new().unwrap();
    let db = folder.path().join("db");
    filled(folder.path(), BATCH);
    let store = FjallStore::open(&db).unwrap();
    let later = (u32::from(SERVER_MINOR) + 1).to_be_bytes();
    let give = |tables: &Tables| tables.meta.insert(tag::FORMAT, later).map_err(store_error);
    with_tables(&store.shared, give).unwrap();
    drop(store);
    note_damage(&db, "a test").unwrap();
    for _ in 0..2 {
        let refused = open_for_run(&db, Origin::new(100), 0).map(|_| ()).unwrap_err();
        assert!(matches!(refused, StoreError::Unusable(_)), "{refused}");
        assert_eq!((unrecovered(&db), db.exists()), (vec![db.with_extension("damaged")], false));
    }
}

#[test]
fn events_after_an_unreadable_table_block_are_salvaged() {
    let folder = TempDir::new().unwrap();
    let all = filled_more(folder.path());
    let tables = folder.path().join("db/keyspaces/1/tables");
    let table = fs::read_dir(&tables).unwrap().next().unwrap().unwrap().path();
    let mut content = fs::read(&table).unwrap();
    content[60_000] ^= 1;
    fs::write(&table, content).unwrap();
    note_damage(&folder.path().join("db"), "a test").unwrap();
    let mut opened = start(folder.path());
    let retained = held(&opened);
    let aside = unrecovered(&folder.path().join("db")).pop().unwrap();
    let outcome = rewrite_salvaged(&mut opened, &aside);
    let lost = all - retained - outcome;
    assert!(
        outcome > 0 && (1..=100).contains(&lost),
        "{retained} kept, {outcome} said again, {lost} lost"
    );
    assert!(opened.loaded.logs.iter().all(|held| held.log != log(9)), "no other logs");
}
