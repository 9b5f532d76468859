//! Creates, opens and deletes the folder that holds the search index. The indexer's thread calls
//! these functions.
//!
//! Each commit of the index includes a [`Checkpoint`], which says how far the database's logs are
//! indexed. [`open`] accepts an index only if its files are intact, and the database still has the
//! events that the checkpoint names. After a restore from a backup, for example, it may not. The
//! indexer then builds a new index.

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

/// Records which events an index was built from. It is committed atomically with the documents, as
/// the commit's *payload*: a string that tantivy stores for its user.
#[derive(Serialize, Deserialize)]
pub(super) struct Checkpoint {
    /// The schema's [`VERSION`] when the index was written.
    version: u32,
    /// How far each log is indexed.
    cursor: Cursor,
    /// The end of the database at the commit, which may be beyond `cursor`. Messages are indexed in
    /// their current state, so the index also depends on edits and deletions up to here.
    seen: Cursor,
}

impl Checkpoint {
    /// Returns the payload for a commit that indexes the events up to `cursor`.
    pub(super) fn encode(cursor: &Cursor, store: &FjallReader) -> Result<String, IndexError> {
        let cursor = cursor.clone();
        let seen = Cursor::end_of(store)?;
        Ok(BASE64.encode(to_bytes(&Self { version: VERSION, cursor, seen })))
    }

    /// Reads the checkpoint of an index's last commit. Fails if there is none, or if the index has
    /// another version or schema than this program writes.
    fn read(index: &Index) -> Result<Self, IndexError> {
        let payload = index.load_metas()?.payload.and_then(|text| BASE64.decode(text).ok());
        let checkpoint: Option<Self> = payload.and_then(|bytes| postcard::from_bytes(&bytes).ok());

        let (current_schema, _) = schema();
        checkpoint
            .filter(|checkpoint| checkpoint.version == VERSION && index.schema() == current_schema)
            .ok_or(IndexError::Invalid("it is unfinished or from another version"))
    }
}

/// Runs an operation on an index, and turns a panic into an error. tantivy may panic on damaged
/// files.
pub(super) fn catch_index_panic<T>(
    operation: impl FnOnce() -> Result<T, IndexError>,
) -> Result<T, IndexError> {
    catch_unwind(AssertUnwindSafe(operation))
        .unwrap_or(Err(IndexError::Invalid("it is unreadable")))
}

/// Opens an index, if it is intact and matches the database. The returned cursor says how far each
/// log is indexed.
pub(super) fn open(folder: &Path, store: &FjallReader) -> Result<(Index, Cursor), IndexError> {
    catch_index_panic(|| {
        let index = Index::open_in_dir(folder)?;
        let Checkpoint { cursor, seen, .. } = Checkpoint::read(&index)?;

        let damaged_files = index.validate_checksum()?;
        if !damaged_files.is_empty() {
            return Err(IndexError::Invalid("a file is damaged"));
        }
        if !cursor.is_valid_in(store)? || !seen.is_valid_in(store)? {
            return Err(IndexError::Invalid("it does not match the database"));
        }

        // Check that each segment, a part of the index with its own files, can be opened.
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
    // Keep the segments of the last commit, and the two files in which tantivy describes the index.
    let mut files_to_keep = index.load_metas()?.list_segment_files();
    files_to_keep.extend(["meta.json", ".managed.json"].map(Into::into));

    for file in fs::read_dir(folder)? {
        let file = file?;
        if !files_to_keep.contains(Path::new(&file.file_name())) {
            fs::remove_file(file.path())?;
        }
    }
    Ok(())
}

/// Creates an empty index in place of whatever is in the folder.
pub(super) fn create(folder: &Path) -> Result<Index, IndexError> {
    delete(folder)?;
    fs::create_dir(folder)?;

    // The schema puts no field into tantivy's document store, so that needs no thread of its own.
    let settings =
        IndexSettings { docstore_compress_dedicated_thread: false, ..Default::default() };
    let (current_schema, _) = schema();
    let index = Index::builder().schema(current_schema).settings(settings).create_in_dir(folder)?;
    register_tokenizer(&index);
    Ok(index)
}

/// Durably deletes an index. Searches that have it open keep working, because its files stay mapped
/// into memory.
pub(super) fn delete(folder: &Path) -> io::Result<()> {
    files::remove_folder(folder)?;
    files::sync_parent(folder)
}

/// The total size of an index's files in bytes. Whatever can't be read counts as empty.
pub(super) fn size(folder: &Path) -> u64 {
    let Ok(entries) = fs::read_dir(folder) else { return 0 };
    let file_metadata = entries.flatten().filter_map(|entry| entry.metadata().ok());
    file_metadata.map(|metadata| metadata.len()).sum()
}
