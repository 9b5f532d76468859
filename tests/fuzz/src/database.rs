//! Fuzzes the database with arbitrary rows or corrupted files. Startup must find it healthy or
//! damaged, and must repair any damage.

use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::fs::FileExt as _;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, Once, OnceLock, PoisonError};

use chatty_core::event::Msg;
use chatty_core::id::{Log, Origin, RoomId};
use chatty_core::kit::Disk;
use chatty_core::store::scrub;
use chatty_core::store::{
    Batch, Entry, Query, Reader as _, RetentionCount, Rows, Store as _, StoreError,
};
use chatty_core::time::Key;
use chatty_core::vector::Vector;
use chatty_server::store::{OpenedStore, Table, note_damage, open_for_run};
use fjall::{Database, KeyspaceCreateOptions, PersistMode};
use tempfile::TempDir;

use crate::input::Input;
use crate::kinds::event_of;
use crate::rows::next_row;

const LOG: Log = Log::of(Origin::new(5));
const EVENTS: u64 = 40;
/// The size of a journal file until the database is reopened.
const JOURNAL_BYTES: u64 = 64 * 1024 * 1024;

/// A panic in the project's own code, even if it was caught.
static OWN_PANIC: Mutex<Option<String>> = Mutex::new(None);

/// Records panics. The database library may panic on damage and be caught, but chatty may not
/// panic.
fn watch_panics() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        // libFuzzer's hook would abort the process even for a panic that is caught.
        std::panic::set_hook(Box::new(move |info| {
            let file = info.location().map_or("", |at| at.file());
            if file.contains("registry/src") {
                return;
            }
            if file.contains("crates/") {
                let mut own = OWN_PANIC.lock().unwrap_or_else(PoisonError::into_inner);
                own.get_or_insert(info.to_string());
            }
            eprintln!("{info}");
        }));
    });
}

fn assert_no_own_panic() {
    let own = OWN_PANIC.lock().unwrap_or_else(PoisonError::into_inner).take();
    assert_eq!(own, None, "chatty's own code gave up");
}

fn room() -> RoomId {
    RoomId::public("lobby")
}

/// Events as a server writes them.
fn written() -> Vec<Entry> {
    let sent = |seq: u64| {
        let message = Msg { nick: "ann".into(), text: format!("line {seq}") };
        (LOG, event_of(seq, message.into()))
    };
    Disk::default().batch(&(1..=EVENTS).map(sent).collect::<Vec<_>>()).entries
}

/// A file of a healthy database, without its trailing zeros. A journal is preallocated to 64 MiB,
/// and copying that would dominate the run time.
struct TemplateFile {
    /// Relative to the database's folder.
    path: PathBuf,
    bytes: Vec<u8>,
    length: u64,
}

impl TemplateFile {
    fn of(folder: &Path, file: &Path) -> Self {
        let mut bytes = fs::read(file).expect("a file");
        let is_journal = file.extension().is_some_and(|extension| extension == "jnl");
        let length = if is_journal { JOURNAL_BYTES } else { bytes.len() as u64 };
        let end = bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
        bytes.truncate(end);
        let path = file.strip_prefix(folder).expect("a file of the folder").to_owned();
        Self { path, bytes, length }
    }

    /// Restores the file.
    fn put(&self, folder: &Path) -> PathBuf {
        let path = folder.join(&self.path);
        fs::create_dir_all(path.parent().expect("a folder")).expect("a folder");
        let mut file = File::create(&path).expect("a file");
        file.write_all(&self.bytes).expect("written");
        file.set_len(self.length).expect("its length");
        path
    }
}

/// The files of a healthy database, created once. The first half of its events is in tables and the
/// rest in the journal.
fn template() -> &'static [TemplateFile] {
    static TEMPLATE: OnceLock<Vec<TemplateFile>> = OnceLock::new();
    TEMPLATE.get_or_init(|| {
        let folder = TempDir::new_in(temp_root()).expect("a folder");
        let db = folder.path().join("db");
        let all = written();
        let (tables, journal) = all.split_at(all.len() / 2);
        put(&db, tables);
        flush(&db);
        put(&db, journal);
        let files = files_in(folder.path());
        files.iter().map(|file| TemplateFile::of(folder.path(), file)).collect()
    })
}

/// Writes events as a server does.
fn put(db: &Path, events: &[Entry]) {
    let mut store = open_for_run(db, Origin::new(99), 0).expect("a database").store;
    for entries in events.chunks(8) {
        let batch = Batch { entries: entries.to_vec(), ..Batch::default() };
        store.commit(&batch).expect("a commit");
    }
}

/// Writes what is in the journal to tables.
fn flush(db: &Path) {
    let database = Database::builder(db).worker_threads(1).open().expect("a database");
    for table in Table::ALL {
        let table = database.keyspace(table.name(), KeyspaceCreateOptions::default);
        table.expect("a table").rotate_memtable_and_wait().expect("flushed");
    }
}

/// Writes a healthy database into a folder and returns its files.
fn write_template(folder: &Path) -> Vec<PathBuf> {
    template().iter().map(|file| file.put(folder)).collect()
}

/// A directory for temporary files, in memory if possible.
fn temp_root() -> PathBuf {
    let memory = Path::new("/dev/shm");
    if memory.is_dir() { memory.to_owned() } else { std::env::temp_dir() }
}

fn files_in(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).expect("a folder").flatten() {
        if entry.path().is_dir() {
            found.extend(files_in(&entry.path()));
        } else {
            found.push(entry.path());
        }
    }
    found.sort();
    found
}

/// Inserts arbitrary rows for startup, a client or a repair to encounter.
pub(crate) fn rows(bytes: &[u8]) {
    watch_panics();
    let folder = TempDir::new_in(temp_root()).expect("a folder");
    write_template(folder.path());
    let db = folder.path().join("db");
    {
        let database = Database::builder(&db).worker_threads(1).open().expect("a database");
        let mut input = Input::new(bytes);
        while !input.is_empty() {
            let (table, key, value) = next_row(&mut input);
            if key.is_empty() {
                continue;
            }
            let table = database.keyspace(table.name(), KeyspaceCreateOptions::default);
            table.expect("a table").insert(key, value).expect("a row");
        }
        database.persist(PersistMode::SyncAll).expect("written");
    }
    check_recovery(&db);
}

/// Corrupts the database's files.
pub(crate) fn files(bytes: &[u8]) {
    watch_panics();
    let folder = TempDir::new_in(temp_root()).expect("a folder");
    let all = write_template(folder.path());
    let mut input = Input::new(bytes);
    while !input.is_empty() {
        damage(&input.one(&all), &mut input);
    }
    check_recovery(&folder.path().join("db"));
}

/// Truncates, removes or partly overwrites a file.
fn damage(path: &Path, input: &mut Input<'_>) {
    // Journals are mostly empty, so choose either near the start or anywhere.
    let at = u64::from(u32::from_be_bytes([0, input.byte(), input.byte(), input.byte()]));
    let at = if at.is_multiple_of(2) { at / 2 % 16_384 } else { at };
    let how = input.byte() % 4;
    if how == 1 {
        let _ = fs::remove_file(path);
        return;
    }
    let file = File::options().create(true).truncate(false).write(true).open(path).expect("a file");
    let length = file.metadata().expect("its length").len();
    if how == 0 {
        file.set_len(length.min(at)).expect("cut");
    } else {
        let at = at % length.max(1);
        let room = usize::try_from(length - at).unwrap_or(usize::MAX);
        let piece = input.piece();
        file.write_all_at(&piece[..piece.len().min(room)], at).expect("written");
    }
}

/// Starts as a server does, reads everything and repairs any damage. Afterwards nothing may be
/// wrong, and nothing may exist that was not written unless its chain proves it.
fn check_recovery(db: &Path) {
    for _ in 0..3 {
        let opened = match open_for_run(db, Origin::new(100), 0) {
            Ok(opened) => opened,
            // Another version's database is reported and left alone.
            Err(StoreError::Unusable(_)) => {
                assert_no_own_panic();
                return;
            }
            // The underlying disk never fails here.
            Err(StoreError::Corrupt(reason) | StoreError::Io(reason)) => {
                panic!("a start does not mend: {reason}")
            }
        };
        let found = find_damage(&opened);
        assert_no_own_panic();
        let Some(reason) = found else { return };
        drop(opened);
        note_damage(db, &reason).expect("noted");
    }
    panic!("still damaged after three repairs");
}

/// Reads everything and describes any damage.
fn find_damage(opened: &OpenedStore) -> Option<String> {
    let within: Arc<Vector> =
        Arc::new(opened.loaded.logs.iter().map(|held| (held.log, held.upto)).collect());
    let rooms: Arc<[RoomId]> = opened.loaded.sums.iter().map(|(room, _)| *room).collect();
    let mut at = scrub::start(&within, &rooms);
    while let Some(piece) = at {
        let query = Query::Scrub { at: piece, within: within.clone(), rooms: rooms.clone() };
        match run_query(opened, &query) {
            Ok(Rows::Scrubbed(piece)) => match piece.problem() {
                Some(reason) => return Some(reason.into()),
                None => at = piece.next,
            },
            Ok(other) => panic!("{other:?}"),
            Err(reason) => return Some(reason),
        }
    }
    let page = Query::Page { room: room(), before: Key::MAX, limit: 50, within: within.clone() };
    let message = written().first().and_then(|entry| entry.event.identity()).map(Query::Message);
    let count = Query::Count { room: room(), count: RetentionCount::new(10, 0) };
    let since = Query::Since {
        cursor: Vector::new(),
        within,
        rooms: [room()].into(),
        scan_max: 10_000,
        bytes_max: 1 << 20,
    };
    [Some(page), message, Some(count), Some(since)]
        .into_iter()
        .flatten()
        .find_map(|query| run_query(opened, &query).err())
}

fn run_query(opened: &OpenedStore, query: &Query) -> Result<Rows, String> {
    let reader = opened.store.reader();
    match catch_unwind(AssertUnwindSafe(|| reader.read(query))) {
        Ok(Ok(rows)) => Ok(rows),
        Ok(Err(error)) => Err(error.to_string()),
        Err(_) => Err("the database gave up".into()),
    }
}
