//! The outbox file, which persists a client's messages until they are replicated.
//!
//! A header identifies the file and its cluster. It is followed by frames, each a batch of records
//! ([`chatty_protocol::client::JournalRecord`]) with a checksum over its offset and bytes. Each frame is fsynced
//! before the next is written, so a crash can only tear the last one. That frame is dropped, and
//! nothing that it recorded has left the process. An invalid frame before a valid one is
//! corruption, and the file is rejected, because losing an ID from the middle could post a message
//! twice. Corruption of the last frame is indistinguishable from a torn write.
//!
//! A file lock, released when the process exits, admits one process at a time. The file is
//! compacted, by writing a new file and renaming it, whenever it is opened and when it has grown.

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

const MAGIC: &[u8; 16] = b"chatty outbox 1\n";
/// The size of the header: the magic bytes, the cluster's ID and a checksum of both.
const HEADER_BYTES: usize = 16 + 32 + CHECKSUM_BYTES;
const CHECKSUM_BYTES: usize = 8;
/// Precedes each frame, so that valid frames can be found after a corrupt one.
const MARKER: &[u8; 4] = b"\xf0\x9fbx";
/// The size of what precedes a frame's records: the marker, their length and the checksum.
const FRAME_HEAD_BYTES: usize = 4 + 4 + CHECKSUM_BYTES;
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
    /// In a file next to the account's, one per cluster and nick. Falls back to memory while
    /// another process holds that file.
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
    /// Another process has it open.
    #[error("another chatty has the outbox {} open; quit it, or use another file", file.display())]
    Busy {
        /// The file's path.
        file: PathBuf,
    },
    /// It is not an outbox.
    #[error("{} is not a chatty outbox; use another file", file.display())]
    Foreign {
        /// The file's path.
        file: PathBuf,
    },
    /// It belongs to another cluster.
    #[error("the outbox {} belongs to another cluster; use another file", file.display())]
    OtherCluster {
        /// The file's path.
        file: PathBuf,
    },
    /// It holds pending messages of another account.
    #[error(
        "the outbox {} holds {} of another account; use that account's --nick or --identity, or another file", file.display(), messages(*.count)
    )]
    OtherAccount {
        /// The file's path.
        file: PathBuf,
        /// How many messages.
        count: usize,
    },
    /// It is corrupt.
    #[error(
        "the outbox {} is damaged at byte {at}: sending from it could duplicate messages. Move \
         it away; {} can be read in it", file.display(), messages(*.count)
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

fn messages(count: usize) -> String {
    if count == 1 { "1 message".into() } else { format!("{count} messages") }
}

/// An outbox that this process has open.
#[derive(Debug)]
pub struct OutboxFile {
    path: PathBuf,
    /// The cluster's ID, as it appears in the header.
    cluster: [u8; 32],
    /// The file that is currently at `path`, locked.
    file: File,
    /// The file's length, which is the offset of the next frame.
    length: u64,
    /// The file's length after the last compaction.
    compacted_length: u64,
    contents: Contents,
}

impl OutboxFile {
    /// Opens or creates the file, readable only by its owner, and loads its contents.
    ///
    /// # Errors
    /// See [`OutboxError`].
    pub fn open(path: &Path, cluster: &Cluster) -> Result<Self, OutboxError> {
        Self::lock_and_read(path, cluster)?.compact()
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
        outbox.contents = std::mem::take(&mut outbox.contents)
            .claim(owner)
            .map_err(|count| OutboxError::OtherAccount { file: outbox.path.clone(), count })?;
        outbox.compact()
    }

    /// Locks and reads the file without writing to it. The result can't be appended to until [`Self::compact`] has
    /// dropped any torn frame and set the lengths.
    fn lock_and_read(path: &Path, cluster: &Cluster) -> Result<Self, OutboxError> {
        let error = |source| OutboxError::File { file: path.to_owned(), source };
        let (path, mut file) = lock(path)?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes).map_err(error)?;

        let cluster = id(cluster);
        let contents = decode(&path, &cluster, &bytes)?;
        Ok(Self { path, cluster, file, length: 0, compacted_length: 0, contents })
    }

    fn compact(mut self) -> Result<Self, OutboxError> {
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

    /// Appends records. They are on disk when this returns.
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

    /// Truncates the file after a failure. A partial journal is worse than none, because a message
    /// without its ID would be posted again.
    ///
    /// # Errors
    /// The I/O error. The file must not be used again then.
    pub fn give_up(self) -> io::Result<()> {
        self.file.set_len(0)?;
        self.file.sync_data()
    }

    /// Replaces the file with one that holds the minimal equivalent records.
    fn rewrite(&mut self) -> io::Result<()> {
        let mut bytes = header(&self.cluster);
        let records = self.contents.notes();
        if !records.is_empty() {
            let frame = frame(bytes.len() as u64, &records)?;
            bytes.extend(frame);
        }

        let temporary = private_files::beside(&self.path, "new");
        self.file = private_files::replace(&self.path, &temporary, |file| {
            // The new file must be locked before it takes the old one's place. The lock is free, because no other
            // process opens the temporary file of a locked outbox.
            file.try_lock()?;
            file.write_all(&bytes)
        })?;
        self.length = bytes.len() as u64;
        self.compacted_length = self.length;
        private_files::sync_parent(&self.path)
    }
}

/// Locks the file that is currently at this path. Returns its canonical path too.
fn lock(path: &Path) -> Result<(PathBuf, File), OutboxError> {
    let error = |source| OutboxError::File { file: path.to_owned(), source };
    loop {
        // Don't open a pipe or a device: that alone could block or have side effects.
        if std::fs::metadata(path).is_ok_and(|metadata| !metadata.is_file()) {
            return Err(OutboxError::Foreign { file: path.to_owned() });
        }
        let Some(file) = private_files::lock(path).map_err(error)? else {
            return Err(OutboxError::Busy { file: path.to_owned() });
        };

        let path = path.canonicalize().map_err(error)?;
        // Another process may have replaced the file between the open and the lock. If so, try again.
        let locked = file.metadata().map_err(error)?;
        let at_path = path.metadata().map_err(error)?;
        if locked.dev() == at_path.dev() && locked.ino() == at_path.ino() {
            return Ok((path, file));
        }
    }
}

/// A 32-byte cluster ID: the hash of its authority's fingerprint.
fn id(cluster: &Cluster) -> [u8; 32] {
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

fn header(cluster: &[u8; 32]) -> Vec<u8> {
    let mut bytes = [&MAGIC[..], cluster].concat();
    bytes.extend(checksum(&[&bytes]));
    bytes
}

/// Encodes records as a frame for this file offset.
fn frame(offset: u64, records: &Vec<JournalRecord>) -> io::Result<Vec<u8>> {
    frame_of(offset, &JournalRecord::encode(records))
}

/// Wraps encoded records in a frame for this file offset.
///
/// # Errors
/// The records are too long.
#[doc(hidden)]
pub fn frame_of(at: u64, body: &[u8]) -> io::Result<Vec<u8>> {
    let length = u32::try_from(body.len()).map_err(|_| io::ErrorKind::FileTooLarge)?.to_le_bytes();
    let sum = checksum(&[&at.to_le_bytes(), &length, body]);
    Ok([&MARKER[..], &length, &sum, body].concat())
}

/// The bytes of an empty outbox for this cluster.
#[doc(hidden)]
pub fn empty(cluster: &Cluster) -> Vec<u8> {
    header(&id(cluster))
}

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
fn decode(path: &Path, cluster: &[u8; 32], bytes: &[u8]) -> Result<Contents, OutboxError> {
    // The file has just been created, or was truncated by `give_up`.
    if bytes.is_empty() {
        return Ok(Contents::default());
    }
    check_header(path, cluster, bytes)?;

    let mut contents = Contents::default();
    let mut offset = HEADER_BYTES;
    while let Some((records, next_offset)) = frame_at(bytes, offset) {
        for record in records {
            contents.apply(record);
        }
        offset = next_offset;
    }

    // A crash can only tear the last frame, so a valid frame after an invalid one means corruption.
    let valid_frame_follows =
        (offset + 1..bytes.len()).any(|later| frame_at(bytes, later).is_some());
    if valid_frame_follows {
        let count = contents.journal.messages().len();
        return Err(OutboxError::Damaged { file: path.to_owned(), at: offset, count });
    }
    Ok(contents)
}

/// Checks that a file starts with the header of an outbox for this cluster.
fn check_header(path: &Path, cluster: &[u8; 32], bytes: &[u8]) -> Result<(), OutboxError> {
    let stored_header = match bytes.get(..HEADER_BYTES) {
        Some(stored_header) if stored_header.starts_with(MAGIC) => stored_header,
        _ => return Err(OutboxError::Foreign { file: path.to_owned() }),
    };
    if stored_header == header(cluster) {
        return Ok(());
    }

    let (fields, stored_checksum) = stored_header.split_at(HEADER_BYTES - CHECKSUM_BYTES);
    if checksum(&[fields]) == stored_checksum {
        Err(OutboxError::OtherCluster { file: path.to_owned() })
    } else {
        Err(OutboxError::Damaged { file: path.to_owned(), at: 0, count: 0 })
    }
}

/// Returns the records of the frame at this offset and the offset of the next, or `None` if there is no valid
/// frame.
fn frame_at(bytes: &[u8], offset: usize) -> Option<(Vec<JournalRecord>, usize)> {
    let rest = bytes.get(offset..)?.strip_prefix(MARKER)?;
    let (length, rest) = rest.split_first_chunk::<4>()?;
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
