//! The index's files: creating, verifying and deleting them.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::{fs, io};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use chatty_core::types::to_bytes;
use chatty_runtime::store::FjallReader;
use chatty_runtime::system::files;
use serde::{Deserialize, Serialize};
use tantivy::{Index, IndexSettings, SegmentReader};

use super::IndexError;
use super::schema::{VERSION, register_tokenizer, schema};
use crate::follower::Cursor;

/// What an index holds. It is committed atomically with the documents.
#[derive(Serialize, Deserialize)]
pub(super) struct Checkpoint {
    version: u32,
    /// The events that are indexed.
    cursor: Cursor,
    /// The end of the database at the commit. Documents reflect edits and deletions up to here.
    seen: Cursor,
}

impl Checkpoint {
    /// The payload of a commit that indexes the events up to a cursor.
    pub(super) fn encode(cursor: &Cursor, store: &FjallReader) -> Result<String, IndexError> {
        let cursor = cursor.clone();
        let seen = Cursor::end_of(store)?;
        Ok(BASE64.encode(to_bytes(&Self { version: VERSION, cursor, seen })))
    }

    fn of(index: &Index) -> Result<Self, IndexError> {
        let payload = index.load_metas()?.payload.and_then(|text| BASE64.decode(text).ok());
        let checkpoint: Option<Self> = payload.and_then(|bytes| postcard::from_bytes(&bytes).ok());
        checkpoint
            .filter(|checkpoint| checkpoint.version == VERSION && index.schema() == schema().0)
            .ok_or(IndexError::Invalid("it is unfinished or from another version"))
    }
}

/// Runs an operation on an index. The library may panic on damaged files.
pub(super) fn guarded<T>(run: impl FnOnce() -> Result<T, IndexError>) -> Result<T, IndexError> {
    catch_unwind(AssertUnwindSafe(run)).unwrap_or(Err(IndexError::Invalid("it is unreadable")))
}

/// Opens an index, if it is intact and matches the database. Also returns what it has indexed.
pub(super) fn open(folder: &Path, store: &FjallReader) -> Result<(Index, Cursor), IndexError> {
    guarded(|| {
        let index = Index::open_in_dir(folder)?;
        let Checkpoint { cursor, seen, .. } = Checkpoint::of(&index)?;
        if !index.validate_checksum()?.is_empty() {
            return Err(IndexError::Invalid("a file is damaged"));
        }
        if !cursor.is_valid_in(store)? || !seen.is_valid_in(store)? {
            return Err(IndexError::Invalid("it does not match the database"));
        }

        for segment in index.searchable_segments()? {
            SegmentReader::open(&segment)?;
        }
        delete_leftovers(folder, &index)?;
        register_tokenizer(&index);
        Ok((index, cursor))
    })
}

/// Deletes what an interrupted commit or merge has written. Those files take space, and may have a
/// name that the next commit needs.
fn delete_leftovers(folder: &Path, index: &Index) -> Result<(), IndexError> {
    let mut used = index.load_metas()?.list_segment_files();
    used.extend(["meta.json", ".managed.json"].map(Into::into));
    for file in fs::read_dir(folder)? {
        let file = file?;
        if !used.contains(Path::new(&file.file_name())) {
            fs::remove_file(file.path())?;
        }
    }
    Ok(())
}

/// Creates an empty index in place of whatever is in the folder.
pub(super) fn create(folder: &Path) -> Result<Index, IndexError> {
    delete(folder)?;
    fs::create_dir(folder)?;
    let settings =
        IndexSettings { docstore_compress_dedicated_thread: false, ..Default::default() };
    let index = Index::builder().schema(schema().0).settings(settings).create_in_dir(folder)?;
    register_tokenizer(&index);
    Ok(index)
}

/// Durably deletes an index. Snapshots of it keep working, because they have mapped its files.
pub(super) fn delete(folder: &Path) -> io::Result<()> {
    files::remove_folder(folder)?;
    files::sync_parent(folder)
}

/// The size of an index in bytes.
pub(super) fn size(folder: &Path) -> u64 {
    let files = fs::read_dir(folder).into_iter().flatten().flatten();
    files.filter_map(|file| file.metadata().ok()).map(|file| file.len()).sum()
}
