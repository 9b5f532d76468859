//! Tests of the outbox.

use std::os::unix::fs::PermissionsExt as _;

use chatty_protocol::id::{AccountId, Mid};
use chatty_protocol::session::{Level, Target};

use super::*;

fn cluster(letter: char) -> Cluster {
    let hash = letter.to_string().repeat(64);
    Cluster::open(&format!("chatty://localhost:1/#{hash}")).unwrap()
}

/// A temporary folder that is removed on drop.
struct Folder(PathBuf);

impl Folder {
    fn new(name: &str) -> Self {
        let folder =
            std::env::temp_dir().join(format!("chatty-outbox-{}-{name}", std::process::id()));
        let _ = std::fs::remove_dir_all(&folder);
        std::fs::create_dir(&folder).unwrap();
        Self(folder)
    }

    fn file(&self) -> PathBuf {
        self.0.join("ann.outbox")
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

fn sent(nth: u64) -> JournalRecord {
    let to = Target::Room("lobby".into());
    let text = format!("text {nth}");
    JournalRecord::Said { nth, to, text, level: Level::Replicated }
}

fn named(nth: u64) -> JournalRecord {
    JournalRecord::Named { nth, mid: Mid::new(u128::from(nth) << 80) }
}

/// Batches as a client writes them.
fn batches() -> Vec<Vec<JournalRecord>> {
    vec![
        vec![JournalRecord::Account(AccountId::new(7)), sent(1), named(1)],
        vec![sent(2), sent(3)],
        vec![named(2), named(3), JournalRecord::Done { nth: 1 }],
        vec![sent(4), named(4)],
        vec![JournalRecord::Done { nth: 3 }],
    ]
}

/// Writes each batch as a frame. Returns the file's bytes and the journal after each batch.
fn written(path: &Path) -> (Vec<u8>, Vec<Journal>) {
    let mut outbox = OutboxFile::open(path, &cluster('a')).unwrap();
    let mut states = vec![outbox.journal().clone()];
    for batch in batches() {
        outbox.append(batch).unwrap();
        states.push(outbox.journal().clone());
    }
    (std::fs::read(path).unwrap(), states)
}

#[test]
fn outbox_round_trips_and_file_is_private() {
    let folder = Folder::new("again");
    let (_, states) = written(&folder.file());
    let outbox = OutboxFile::open(&folder.file(), &cluster('a')).unwrap();
    assert_eq!(outbox.journal(), states.last().unwrap());
    let texts: Vec<_> = outbox.journal().messages().values().map(|m| m.text.as_str()).collect();
    assert_eq!(texts, ["text 2", "text 4"], "1 and 3 are done");
    let mode = std::fs::metadata(folder.file()).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600);
}

#[test]
fn truncated_file_yields_earlier_batches() {
    let folder = Folder::new("cut");
    let (bytes, states) = written(&folder.file());
    for length in 0..bytes.len() {
        std::fs::write(folder.file(), &bytes[..length]).unwrap();
        match OutboxFile::open(&folder.file(), &cluster('a')) {
            Ok(outbox) => {
                let at = states.iter().position(|state| state == outbox.journal());
                assert!(at.is_some(), "cut at {length}: {:?}", outbox.journal());
            }
            // A header is never torn, because the file is renamed into place only once it is on
            // disk.
            Err(OutboxError::Foreign { .. }) => assert!(0 < length && length < HEADER_BYTES),
            Err(error) => panic!("cut at {length}: {error}"),
        }
    }
}

#[test]
fn bit_flip_is_detected_unless_in_last_batch() {
    let folder = Folder::new("flip");
    let (bytes, states) = written(&folder.file());
    let last = bytes.len() - frame(0, &batches().pop().unwrap()).unwrap().len();
    for at in 0..bytes.len() {
        for bit in 0..8 {
            let mut flipped = bytes.clone();
            flipped[at] ^= 1 << bit;
            std::fs::write(folder.file(), &flipped).unwrap();
            match OutboxFile::open(&folder.file(), &cluster('a')) {
                Ok(outbox) => {
                    assert!(at >= last, "byte {at}, bit {bit}: not found");
                    assert_eq!(outbox.journal(), &states[states.len() - 2]);
                }
                Err(OutboxError::Foreign { .. }) => assert!(at < MAGIC.len()),
                Err(OutboxError::Damaged { at: found, .. }) => assert!(found <= at),
                Err(error) => panic!("byte {at}: {error}"),
            }
            if at < last {
                assert_eq!(std::fs::read(folder.file()).unwrap(), flipped, "it is left alone");
            }
        }
    }
}

#[test]
fn lock_survives_compaction() {
    let folder = Folder::new("lock");
    let mut outbox = OutboxFile::open(&folder.file(), &cluster('a')).unwrap();
    outbox.append(vec![sent(1)]).unwrap();
    let second = OutboxFile::open(&folder.file(), &cluster('a')).unwrap_err();
    assert!(matches!(second, OutboxError::Busy { .. }), "{second}");
    outbox.rewrite().unwrap();
    let second = OutboxFile::open(&folder.file(), &cluster('a')).unwrap_err();
    assert!(matches!(second, OutboxError::Busy { .. }), "{second}");
    drop(outbox);
    assert_eq!(
        OutboxFile::open(&folder.file(), &cluster('a')).unwrap().journal().messages().len(),
        1
    );
}

#[test]
fn foreign_file_is_rejected_and_unmodified() {
    let folder = Folder::new("foreign");
    let text = "a diary, longer than the header of an outbox would be: dear diary, today I …";
    std::fs::write(folder.file(), text).unwrap();
    let error = OutboxFile::open(&folder.file(), &cluster('a')).unwrap_err();
    assert!(matches!(error, OutboxError::Foreign { .. }), "{error}");
    assert_eq!(std::fs::read_to_string(folder.file()).unwrap(), text);

    let error = OutboxFile::open(&folder.0, &cluster('a')).unwrap_err();
    assert!(matches!(error, OutboxError::Foreign { .. }), "{error}");

    std::fs::remove_file(folder.file()).unwrap();
    drop(OutboxFile::open(&folder.file(), &cluster('a')).unwrap());
    let error = OutboxFile::open(&folder.file(), &cluster('b')).unwrap_err();
    assert!(matches!(error, OutboxError::OtherCluster { .. }), "{error}");
}

#[test]
fn completed_messages_do_not_grow_file() {
    let folder = Folder::new("grow");
    let mut outbox = OutboxFile::open(&folder.file(), &cluster('a')).unwrap();
    let text = "x".repeat(1000);
    for nth in 0..500 {
        let to = Target::Room("lobby".into());
        let text = text.clone();
        let note = JournalRecord::Said { nth, to, text, level: Level::Stored };
        outbox.append(vec![note, named(nth)]).unwrap();
        if nth >= 3 {
            outbox.append(vec![JournalRecord::Done { nth: nth - 3 }]).unwrap();
        }
        let length = std::fs::metadata(folder.file()).unwrap().len();
        assert!(length <= REWRITE_BYTES_MIN, "{length} bytes after {nth}");
    }
    let held = outbox.journal().clone();
    drop(outbox);
    let outbox = OutboxFile::open(&folder.file(), &cluster('a')).unwrap();
    assert_eq!((outbox.journal(), held.messages().len()), (&held, 3));
}

fn owner(account: Option<u128>, found_by: &str) -> Owner {
    Owner { account: account.map(AccountId::new), found_by: found_by.into() }
}

/// Opens the file for an owner and appends a message, without a server.
#[track_caller]
fn append_message(file: &Path, owner: &Owner) {
    let mut outbox = OutboxFile::open_for(file, &cluster('a'), owner).unwrap();
    let nth = outbox.journal().messages().len() as u64 + 1;
    outbox.append(vec![sent(nth)]).unwrap();
}

#[test]
fn messages_without_account_are_not_claimed_by_another_nick() {
    let folder = Folder::new("names");
    let ann = owner(None, "nick ann");
    let bob = owner(None, "nick bob");
    append_message(&folder.file(), &ann);
    let before = std::fs::read(folder.file()).unwrap();
    for other in [&bob, &owner(Some(5), "nick bob")] {
        let error = OutboxFile::open_for(&folder.file(), &cluster('a'), other).unwrap_err();
        assert!(matches!(error, OutboxError::OtherAccount { count: 1, .. }), "{error}");
        assert_eq!(std::fs::read(folder.file()).unwrap(), before, "nothing is changed");
    }
    append_message(&folder.file(), &ann);
    // The user has since got an account. From then on it identifies the file's owner, whatever
    // their name.
    append_message(&folder.file(), &owner(Some(7), "nick ann"));
    append_message(&folder.file(), &owner(Some(7), "nick anna"));
    let error = OutboxFile::open_for(&folder.file(), &cluster('a'), &ann).unwrap_err();
    assert!(matches!(error, OutboxError::OtherAccount { count: 4, .. }), "{error}");
}

#[test]
fn empty_outbox_can_be_claimed_by_anyone() {
    let folder = Folder::new("nobodys");
    let ann = owner(Some(7), "nick ann");
    let bob = owner(None, "nick bob");
    let mut outbox = OutboxFile::open_for(&folder.file(), &cluster('a'), &ann).unwrap();
    outbox.append(vec![sent(1), named(1)]).unwrap();
    outbox.append(vec![JournalRecord::Done { nth: 1 }]).unwrap();
    drop(outbox);
    append_message(&folder.file(), &bob);
    let error = OutboxFile::open_for(&folder.file(), &cluster('a'), &ann).unwrap_err();
    assert!(matches!(error, OutboxError::OtherAccount { count: 1, .. }), "bob's: {error}");
}

#[test]
fn format_is_compatible_with_older_versions() {
    let folder = Folder::new("older");
    let mut older = header(&id(&cluster('a')));
    older.extend(frame(older.len() as u64, &vec![sent(1)]).unwrap());
    std::fs::write(folder.file(), older).unwrap();
    append_message(&folder.file(), &owner(None, "nick ann"));

    // Older versions know the records but not the owner.
    let bytes = std::fs::read(folder.file()).unwrap();
    let mut journal = Journal::default();
    let mut at = HEADER_BYTES;
    while let Some((notes, next)) = frame_at(&bytes, at) {
        notes.into_iter().for_each(|note| journal.apply(note));
        at = next;
    }
    assert_eq!(at, bytes.len());
    assert_eq!(journal, [sent(1), sent(2)].into_iter().collect::<Journal>());
}
