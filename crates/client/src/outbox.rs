//! The outbox file, which persists a client's messages until they are replicated.
//!
//! The client state machine describes each change to its pending messages as a [`JournalRecord`],
//! such as "message 3 was submitted" or "message 3 is done". The driver appends these records to an
//! [`OutboxFile`]. The next process replays them into a [`Journal`], and resends the messages that
//! are still pending under the same IDs.
//!
//! The file is a header followed by frames. Each frame holds one batch of records:
//!
//! ```text
//! header: MAGIC, cluster ID, checksum of both
//! frame:  FRAME_MARKER, length of the body, checksum, body (the encoded records)
//! ```
//!
//! A frame's checksum covers its offset in the file, its length and its body. Each frame is fsynced
//! before the next is written, so a crash can only tear the last one. That frame is dropped, which
//! is safe because the client sends no message before its records are on disk. Corruption of the
//! last frame looks the same. But an invalid frame before a valid one is certainly corruption. The
//! file is then rejected, because losing a message's ID could post the message twice.
//!
//! A file lock, released when the process exits, admits one process at a time. The file is
//! compacted whenever it is opened and when it has grown: a new file with only the records that
//! still matter replaces it.

mod owner;

use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use chatty_protocol::client::{Journal, JournalRecord};
use ring::digest::{SHA256, digest};

use crate::cluster::Cluster;
use crate::private_files;
use owner::Contents;
pub(crate) use owner::Owner;

/// Identifies a cluster in the header: the SHA-256 hash of its certificate authority's fingerprint.
type ClusterId = [u8; CLUSTER_ID_BYTES];

/// The first bytes of every outbox file.
const MAGIC: &[u8; 16] = b"chatty outbox 1\n";
const HEADER_BYTES: usize = MAGIC.len() + CLUSTER_ID_BYTES + CHECKSUM_BYTES;
const CLUSTER_ID_BYTES: usize = 32;
const CHECKSUM_BYTES: usize = 8;
/// Precedes each frame, so that valid frames can be found after a corrupt one.
const FRAME_MARKER: &[u8; 4] = b"\xf0\x9fbx";
/// A frame stores the length of its body as a little-endian `u32`.
const LENGTH_BYTES: usize = size_of::<u32>();
/// The size of what precedes a frame's body.
const FRAME_HEAD_BYTES: usize = FRAME_MARKER.len() + LENGTH_BYTES + CHECKSUM_BYTES;
/// A file of up to this size is not compacted while it is open.
const REWRITE_BYTES_MIN: u64 = 64 * 1024;
/// A larger file is compacted once it has grown by this factor since the last compaction.
const REWRITE_GROWTH_FACTOR: u64 = 4;

/// Where sent messages are stored until they are replicated.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub enum OutboxAt {
    /// Only in this process's memory.
    #[default]
    Nowhere,
    /// In a file next to the account file, so there is one for each cluster and nick. If another
    /// process has that file open, the session uses only memory.
    BesideIdentity,
    /// In this file.
    File(PathBuf),
}

/// Why a file cannot be used as the outbox. The file was not modified.
#[derive(Debug, thiserror::Error)]
pub enum OutboxError {
    /// An I/O operation failed.
    #[error("the outbox {}: {source}", file.display())]
    File {
        /// The file's path.
        file: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// Another process has the file open.
    #[error("another chatty has the outbox {} open; quit it, or use another file", file.display())]
    Busy {
        /// The file's path.
        file: PathBuf,
    },
    /// The file is not an outbox.
    #[error("{} is not a chatty outbox; use another file", file.display())]
    Foreign {
        /// The file's path.
        file: PathBuf,
    },
    /// The outbox belongs to another cluster.
    #[error("the outbox {} belongs to another cluster; use another file", file.display())]
    OtherCluster {
        /// The file's path.
        file: PathBuf,
    },
    /// The outbox holds pending messages of another account.
    #[error(
        "the outbox {} holds {} of another account; use that account's --nick or --identity, or another file", file.display(), format_count(*.count)
    )]
    OtherAccount {
        /// The file's path.
        file: PathBuf,
        /// The number of pending messages.
        count: usize,
    },
    /// The file is corrupt.
    #[error(
        "the outbox {} is damaged at byte {at}: sending from it could duplicate messages. Move \
         it away; {} can be read in it", file.display(), format_count(*.count)
    )]
    Damaged {
        /// The file's path.
        file: PathBuf,
        /// The byte offset of the corruption.
        at: usize,
        /// The number of pending messages before that offset.
        count: usize,
    },
}

/// Formats a number of messages for an error text.
fn format_count(count: usize) -> String {
    if count == 1 { "1 message".into() } else { format!("{count} messages") }
}

/// An outbox file that this process has open and locked, together with its decoded contents.
#[derive(Debug)]
pub struct OutboxFile {
    path: PathBuf,
    cluster_id: ClusterId,
    /// The open and locked file. Each compaction replaces it.
    file: File,
    /// The file's length, which is the offset of the next frame.
    length: u64,
    /// The file's length after the last compaction.
    compacted_length: u64,
    /// The result of replaying all records in the file.
    contents: Contents,
}

impl OutboxFile {
    /// Opens or creates the file, readable only by its owner, and loads its contents.
    ///
    /// # Errors
    /// See [`OutboxError`].
    pub fn open(path: &Path, cluster: &Cluster) -> Result<Self, OutboxError> {
        Self::lock_and_read(path, cluster)?.finish_opening()
    }

    /// Like [`Self::open`], but rejects a file with another owner's messages.
    ///
    /// # Errors
    /// See [`OutboxError`].
    pub(crate) fn open_for(
        path: &Path,
        cluster: &Cluster,
        owner: &Owner,
    ) -> Result<Self, OutboxError> {
        let mut outbox = Self::lock_and_read(path, cluster)?;
        let contents = std::mem::take(&mut outbox.contents);
        outbox.contents = contents.claim(owner).map_err(|error| OutboxError::OtherAccount {
            file: outbox.path.clone(),
            count: error.pending_messages,
        })?;
        outbox.finish_opening()
    }

    /// Locks and reads the file without writing to it. The result can't be appended to before
    /// [`Self::finish_opening`].
    fn lock_and_read(path: &Path, cluster: &Cluster) -> Result<Self, OutboxError> {
        let io_error = |source| OutboxError::File { file: path.to_owned(), source };
        let (canonical_path, mut file) = lock(path)?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes).map_err(io_error)?;

        let cluster_id = id(cluster);
        let contents = decode(&canonical_path, &cluster_id, &bytes)?;
        Ok(Self {
            path: canonical_path,
            cluster_id,
            file,
            length: 0,
            compacted_length: 0,
            contents,
        })
    }

    /// Compacts the file that was just read, which drops any torn frame and sets both lengths.
    fn finish_opening(mut self) -> Result<Self, OutboxError> {
        match self.rewrite() {
            Ok(()) => Ok(self),
            Err(source) => Err(OutboxError::File { file: self.path, source }),
        }
    }

    /// The file's path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The journal that the file holds.
    pub const fn journal(&self) -> &Journal {
        &self.contents.journal
    }

    /// Appends records, or compacts the file if it has grown too much. Either way, the records are
    /// on disk when this returns.
    ///
    /// # Errors
    /// The I/O error. The file may or may not hold the records then: see [`Self::give_up`].
    pub fn append(&mut self, records: Vec<JournalRecord>) -> io::Result<()> {
        let frame = frame(self.length, &records)?;
        for record in records {
            self.contents.apply(record);
        }

        let grown_length = self.compacted_length.saturating_mul(REWRITE_GROWTH_FACTOR);
        let length_limit = REWRITE_BYTES_MIN.max(grown_length);
        if self.length + frame.len() as u64 > length_limit {
            // The contents already include the new records, so the frame is not needed.
            return self.rewrite();
        }

        self.file.write_all(&frame)?;
        self.length += frame.len() as u64;
        self.file.sync_data()
    }

    /// Empties the file after [`Self::append`] has failed. A journal that lacks some records is
    /// worse than none: a message whose ID is missing would get a new one, and could be posted
    /// twice.
    ///
    /// # Errors
    /// The I/O error. The file must not be used again then.
    pub fn give_up(self) -> io::Result<()> {
        self.file.set_len(0)?;
        self.file.sync_data()
    }

    /// Compacts the file: replaces it with one that has the fewest records for the same contents.
    fn rewrite(&mut self) -> io::Result<()> {
        let mut bytes = header(&self.cluster_id);
        let records = self.contents.minimal_records();
        if !records.is_empty() {
            let frame = frame(bytes.len() as u64, &records)?;
            bytes.extend(frame);
        }

        let temporary = private_files::beside(&self.path, "new");
        self.file = private_files::replace(&self.path, &temporary, |file| {
            // The new file must be locked before it takes the old one's place. The lock is free,
            // because no other process opens the temporary file of a locked outbox.
            file.try_lock()?;
            file.write_all(&bytes)
        })?;
        self.length = bytes.len() as u64;
        self.compacted_length = self.length;
        private_files::sync_parent(&self.path)
    }
}

/// Opens and locks the file at this path, creating it if needed. Returns its canonical path and the
/// locked file.
fn lock(path: &Path) -> Result<(PathBuf, File), OutboxError> {
    let io_error = |source| OutboxError::File { file: path.to_owned(), source };
    loop {
        // Don't open a pipe or a device: that alone could block or have side effects.
        if std::fs::metadata(path).is_ok_and(|metadata| !metadata.is_file()) {
            return Err(OutboxError::Foreign { file: path.to_owned() });
        }
        let Some(file) = private_files::lock(path).map_err(io_error)? else {
            return Err(OutboxError::Busy { file: path.to_owned() });
        };

        // Another process may have compacted the outbox between the open and the lock. The locked
        // file is then no longer the one at the path, so try again.
        let canonical_path = path.canonicalize().map_err(io_error)?;
        let locked = file.metadata().map_err(io_error)?;
        let at_path = canonical_path.metadata().map_err(io_error)?;
        let is_same_file = locked.dev() == at_path.dev() && locked.ino() == at_path.ino();
        if is_same_file {
            return Ok((canonical_path, file));
        }
    }
}

/// Computes a cluster's [`ClusterId`].
fn id(cluster: &Cluster) -> ClusterId {
    let hash = digest(&SHA256, cluster.authority.to_string().as_bytes());
    hash_prefix(hash.as_ref())
}

/// The first `N` bytes of a hash, which must be at least that long.
fn hash_prefix<const N: usize>(hash: &[u8]) -> [u8; N] {
    let mut bytes = [0; N];
    for (to, from) in bytes.iter_mut().zip(hash) {
        *to = *from;
    }
    bytes
}

/// Encodes the header of an outbox for this cluster.
fn header(cluster_id: &ClusterId) -> Vec<u8> {
    let mut bytes = [&MAGIC[..], cluster_id].concat();
    bytes.extend(checksum(&[&bytes]));
    bytes
}

/// Encodes records as a frame for this file offset.
fn frame(offset: u64, records: &Vec<JournalRecord>) -> io::Result<Vec<u8>> {
    frame_of(offset, &JournalRecord::encode(records))
}

/// Wraps encoded records in a frame for this file offset. It is public for the fuzz tests.
///
/// # Errors
/// The records are too long.
#[doc(hidden)]
pub fn frame_of(offset: u64, body: &[u8]) -> io::Result<Vec<u8>> {
    let length = u32::try_from(body.len()).map_err(|_| io::ErrorKind::FileTooLarge)?.to_le_bytes();
    let frame_checksum = checksum(&[&offset.to_le_bytes(), &length, body]);
    Ok([&FRAME_MARKER[..], &length, &frame_checksum, body].concat())
}

/// The bytes of an empty outbox for this cluster. It is public for the fuzz tests.
#[doc(hidden)]
pub fn empty(cluster: &Cluster) -> Vec<u8> {
    header(&id(cluster))
}

/// The checksum of the concatenated parts: the start of their SHA-256 hash.
fn checksum(parts: &[&[u8]]) -> [u8; CHECKSUM_BYTES] {
    hash_prefix(digest(&SHA256, &parts.concat()).as_ref())
}

/// Parses an outbox of this cluster. `path` is only used in errors.
///
/// # Errors
/// See [`OutboxError`].
pub fn parse(path: &Path, cluster: &Cluster, bytes: &[u8]) -> Result<Journal, OutboxError> {
    decode(path, &id(cluster), bytes).map(|contents| contents.journal)
}

/// Decodes a whole file, dropping a torn last frame. `path` is only used in errors.
fn decode(path: &Path, cluster_id: &ClusterId, bytes: &[u8]) -> Result<Contents, OutboxError> {
    // The file has just been created, or was truncated by `give_up`.
    if bytes.is_empty() {
        return Ok(Contents::default());
    }
    check_header(path, cluster_id, bytes)?;

    let mut contents = Contents::default();
    let mut offset = HEADER_BYTES;
    while let Some((records, next_offset)) = frame_at(bytes, offset) {
        for record in records {
            contents.apply(record);
        }
        offset = next_offset;
    }

    // `offset` is now the end of the file, or the start of an invalid frame. A crash can only tear
    // the last frame, so a valid frame anywhere after it means corruption.
    let valid_frame_follows =
        (offset + 1..bytes.len()).any(|later| frame_at(bytes, later).is_some());
    if valid_frame_follows {
        let count = contents.journal.messages().len();
        return Err(OutboxError::Damaged { file: path.to_owned(), at: offset, count });
    }
    Ok(contents)
}

/// Checks that a file starts with the header of an outbox for this cluster.
fn check_header(path: &Path, cluster_id: &ClusterId, bytes: &[u8]) -> Result<(), OutboxError> {
    let stored_header = match bytes.get(..HEADER_BYTES) {
        Some(stored_header) if stored_header.starts_with(MAGIC) => stored_header,
        _ => return Err(OutboxError::Foreign { file: path.to_owned() }),
    };
    if stored_header == header(cluster_id) {
        return Ok(());
    }

    // The header differs from the expected one. If its checksum is right, only the cluster differs.
    let (fields, stored_checksum) = stored_header.split_at(HEADER_BYTES - CHECKSUM_BYTES);
    if checksum(&[fields]) == stored_checksum {
        Err(OutboxError::OtherCluster { file: path.to_owned() })
    } else {
        Err(OutboxError::Damaged { file: path.to_owned(), at: 0, count: 0 })
    }
}

/// Returns the records of the frame at this offset and the offset of the next, or `None` if there
/// is no valid frame.
fn frame_at(bytes: &[u8], offset: usize) -> Option<(Vec<JournalRecord>, usize)> {
    let rest = bytes.get(offset..)?.strip_prefix(FRAME_MARKER)?;
    let (length, rest) = rest.split_first_chunk::<LENGTH_BYTES>()?;
    let (stored_checksum, rest) = rest.split_first_chunk::<CHECKSUM_BYTES>()?;
    let body_length = usize::try_from(u32::from_le_bytes(*length)).ok()?;
    let body = rest.get(..body_length)?;

    if checksum(&[&(offset as u64).to_le_bytes(), length, body]) != *stored_checksum {
        return None;
    }
    Some((JournalRecord::decode(body)?, offset + FRAME_HEAD_BYTES + body.len()))
}

#[cfg(test)]
mod tests;
