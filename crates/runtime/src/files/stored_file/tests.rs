use std::os::unix::fs::FileExt as _;

use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::file::{PIECE_BYTES, Thumbnail};

use super::*;

const MESSAGE: Identity =
    Identity { room: RoomId::new(1), account: AccountId::new(2), mid: Mid::new(3) };

struct Fixture {
    _data: tempfile::TempDir,
    context: Arc<FileContext>,
    is_whole: Arc<Mutex<bool>>,
    attachment: Arc<Attachment>,
    parts: Vec<(Part, Vec<u8>)>,
}

impl Fixture {
    /// A file of three pieces with a thumbnail.
    fn new() -> Self {
        let content: Vec<u8> = (0..2 * PIECE_BYTES + 5).map(|at| (at % 251) as u8).collect();
        let hashes = PieceHashes::of(&content);
        let mut attachment = Attachment::new("a", content.len() as u64, &content, &hashes);
        attachment.thumbnail = Thumbnail::of(b"small");
        let bytes = [hashes.as_bytes(), b"small"].into_iter().chain(content.chunks(PIECE_BYTES));
        let parts = attachment.parts().zip(bytes.map(<[u8]>::to_vec)).collect();
        let data = tempfile::tempdir().unwrap();
        let is_whole = Arc::new(Mutex::new(false));
        let reported = is_whole.clone();
        let report = Box::new(move |_, is_whole| *lock(&reported) = is_whole);
        let context =
            Arc::new(FileContext { folder: FileFolder::in_data_folder(data.path()), report });
        Self { _data: data, context, is_whole, attachment: Arc::new(attachment), parts }
    }

    /// Opens it as a new process would.
    fn open(&self) -> StoredFile {
        let file = StoredFile::new(MESSAGE, self.context.clone());
        file.load(&self.attachment).unwrap();
        file
    }

    fn write(&self, file: &StoredFile, which: impl IntoIterator<Item = usize>) {
        for (part, bytes) in which.into_iter().map(|nth| &self.parts[nth]) {
            file.write(&self.attachment, *part, bytes).unwrap();
        }
    }

    fn flip(&self, at: u64) {
        let (file, _) = self.context.folder.open(&MESSAGE).unwrap().unwrap();
        let mut byte = [0];
        file.read_exact_at(&mut byte, at).unwrap();
        file.write_all_at(&[byte[0] ^ 1], at).unwrap();
    }

    #[track_caller]
    fn assert_is(&self, expected: Completeness) {
        assert_eq!(self.context.folder.list().unwrap(), [(MESSAGE, expected)]);
        assert_eq!(*lock(&self.is_whole), expected == Completeness::Whole);
    }
}

fn missing(file: &StoredFile) -> Vec<Part> {
    file.missing().borrow().iter().copied().collect()
}

#[test]
fn upload_resumes_after_a_restart() {
    let fixture = Fixture::new();
    fixture.write(&fixture.open(), [0, 4, 2]);
    fixture.assert_is(Completeness::Partial);
    let file = fixture.open();
    assert_eq!(missing(&file), [Part::Thumbnail, Part::Piece(1)]);
    fixture.write(&file, [3, 3, 1]);
    fixture.assert_is(Completeness::Whole);
    let file = fixture.open();
    for (part, bytes) in &fixture.parts {
        assert_eq!(file.read(&fixture.attachment, *part).unwrap().as_ref(), Some(bytes));
    }
}

#[test]
fn wrong_bytes_are_not_stored() {
    let fixture = Fixture::new();
    let file = fixture.open();
    let attachment = &fixture.attachment;
    assert!(matches!(file.write(attachment, Part::Thumbnail, b"small"), Err(WriteError::NoHashes)));
    assert!(matches!(file.write(attachment, Part::Hashes, &[0; 96]), Err(WriteError::Mismatch)));
    assert_eq!(fixture.context.folder.list().unwrap(), []);
    fixture.write(&file, [0]);
    for part in [Part::Thumbnail, Part::Piece(2), Part::Piece(3)] {
        assert!(matches!(file.write(attachment, part, b"other"), Err(WriteError::Mismatch)));
    }
    assert_eq!(missing(&file).len(), 4);
}

#[test]
fn damaged_part_is_never_read_and_only_it_is_needed_again() {
    let fixture = Fixture::new();
    fixture.write(&fixture.open(), 0..5);
    let size = fixture.attachment.size;
    for (at, nth) in [(7, 2), (size - 1, 4), (size, 1), (size + 5, 0)] {
        fixture.flip(at);
        let file = fixture.open();
        assert_eq!(file.read(&fixture.attachment, fixture.parts[nth].0).unwrap(), None);
        fixture.assert_is(Completeness::Partial);
        fixture.write(&file, [nth]);
        fixture.assert_is(Completeness::Whole);
    }
}

#[test]
fn scrub_finds_damage_that_nobody_read() {
    let fixture = Fixture::new();
    let file = fixture.open();
    fixture.write(&file, 0..5);
    assert!(file.scrub(&fixture.attachment, 0..16).unwrap());
    fixture.flip(PIECE_BYTES as u64);
    assert!(file.scrub(&fixture.attachment, 0..3).unwrap());
    assert!(!file.scrub(&fixture.attachment, 3..6).unwrap());
    assert_eq!(missing(&file), [Part::Piece(1)]);
    fixture.assert_is(Completeness::Partial);
}

#[test]
fn scrub_finds_that_an_open_file_has_vanished_unless_its_message_was_deleted() {
    let fixture = Fixture::new();
    let file = fixture.open();
    fixture.write(&file, 0..5);
    fixture.context.folder.remove(&MESSAGE).unwrap();
    assert!(!file.scrub(&fixture.attachment, 0..16).unwrap());
    assert_eq!((missing(&file).len(), *lock(&fixture.is_whole)), (5, false));
    file.delete().unwrap();
    assert!(file.scrub(&fixture.attachment, 0..16).unwrap());
}

#[test]
fn late_part_does_not_bring_a_deleted_file_back() {
    let fixture = Fixture::new();
    let file = fixture.open();
    fixture.write(&file, [0, 1]);
    file.delete().unwrap();
    let (part, bytes) = &fixture.parts[0];
    assert!(matches!(file.write(&fixture.attachment, *part, bytes), Err(WriteError::Deleted)));
    assert_eq!(fixture.context.folder.list().unwrap(), []);
}

#[test]
fn waiting_reader_goes_first_after_the_hashes() {
    let fixture = Fixture::new();
    let file = fixture.open();
    file.prioritize(Part::Piece(2));
    assert_eq!(file.next_to_fetch(|_| true), Some(Part::Hashes));
    fixture.write(&file, [0]);
    assert_eq!(file.next_to_fetch(|_| true), Some(Part::Piece(2)));
    fixture.write(&file, [4]);
    assert_eq!(file.next_to_fetch(|_| true), Some(Part::Thumbnail));
}
