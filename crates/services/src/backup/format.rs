//! The backup file format: writing records, and reading them with full verification.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{BufReader, ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use chatty_core::event::{Body, Event, Identity};
use chatty_core::id::{Generation, Log, ServerId, ServerName};
use chatty_core::store::{ChainVerifier, Entry};
use chatty_core::types::file::{Attachment, Part, PieceHashes};
use chatty_runtime::system::files::FileError;

use super::{BackupError, MAGIC, OLDER_MAGIC, Record, Setup, Source};

/// The maximum size of a record: one piece plus one event, with room for the encoding.
const RECORD_BYTES_MAX: u32 = 1024 * 1024;

/// Encodes records and hashes the bytes written.
pub(super) struct RecordWriter<T> {
    /// The consumer, which takes bytes and returns whether it wants more.
    take: T,
    hasher: blake3::Hasher,
    /// The magic bytes, until they are written.
    magic: Option<&'static [u8]>,
}

impl<T: FnMut(Vec<u8>) -> bool> RecordWriter<T> {
    pub(super) fn new(take: T, magic: &'static [u8]) -> Self {
        Self { take, hasher: blake3::Hasher::new(), magic: Some(magic) }
    }

    /// Writes a record. Returns whether the consumer wants more.
    pub(super) fn put(&mut self, record: &Record) -> bool {
        let mut bytes = self.magic.take().map_or_else(Vec::new, <[u8]>::to_vec);
        let body = chatty_core::types::to_bytes(record);
        let length = u32::try_from(body.len()).unwrap_or(u32::MAX);
        bytes.extend_from_slice(&length.to_be_bytes());
        bytes.extend_from_slice(&body);
        self.put_raw(bytes)
    }

    /// Like [`Self::put`], but writes the bytes without a length, because the reader knows it.
    pub(super) fn put_raw(&mut self, bytes: Vec<u8>) -> bool {
        self.hasher.update(&bytes);
        (self.take)(bytes)
    }

    /// Adds the last record.
    pub(super) fn end(&mut self, events: u64) {
        let hash = *self.hasher.finalize().as_bytes();
        self.put(&Record::End { events, hash });
    }
}

/// A summary of a complete backup.
#[derive(Clone, Debug, PartialEq)]
pub struct Summary {
    /// The server's setup. Backups before format 4 have none.
    #[doc(hidden)]
    pub setup: Option<Setup>,
    /// The server that was backed up.
    pub source: Source,
    /// When it was taken, unix milliseconds.
    pub taken_ms: u64,
    /// The identity that held each server name.
    pub holders: Vec<(ServerName, ServerId, Generation)>,
    /// Every server ID that appears in its events.
    pub servers: BTreeSet<ServerId>,
    /// The number of logs.
    pub logs: usize,
    /// The number of events.
    pub events: u64,
    /// The size of the file.
    pub bytes: u64,
    /// The number of whole attachments.
    pub files: u64,
    /// The number of attachments that were incomplete or damaged on the server.
    pub missing_files: u64,
}

impl Summary {
    #[doc(hidden)]
    pub fn has_keys(&self) -> bool {
        self.setup.as_ref().is_some_and(|setup| setup.keys.is_some())
    }

    /// What it holds, as in `12 events of 3 logs and 2 files`.
    #[doc(hidden)]
    pub fn contents(&self) -> String {
        let files = match self.files {
            0 => String::new(),
            1 => " and 1 file".to_owned(),
            count => format!(" and {count} files"),
        };
        format!("{} events of {} logs{files}", self.events, self.logs)
    }
}

/// A verified portion of a backup.
pub(super) enum Content<'a> {
    Events(Vec<Entry>),
    FilePart(FilePart<'a>),
    MissingFile(Identity, Box<Attachment>),
}

/// A part of a message's attachment.
pub(super) struct FilePart<'a> {
    pub(super) message: &'a Identity,
    pub(super) attachment: &'a Attachment,
    pub(super) part: Part,
    pub(super) bytes: &'a [u8],
}

impl FilePart<'_> {
    pub(super) fn is_last(&self) -> bool {
        self.part == Part::Piece(self.attachment.pieces() - 1)
    }
}

/// Reads a whole backup and verifies its lengths, order, chains and hash.
///
/// # Errors
/// Describes the problem and its position.
pub fn verify(file: &Path) -> Result<Summary, BackupError> {
    let opened = File::open(file).map_err(FileError::new(file, "opening"))?;
    scan(file, opened, |_| Ok(()))
}

/// Like [`verify`], for any reader. `file` is only used in errors.
///
/// # Errors
/// What is wrong, and where.
pub fn verify_from(file: &Path, from: impl Read) -> Result<Summary, BackupError> {
    scan_records(RecordReader::new(file, from)?, |_| Ok(()))
}

/// The names of the files that are missing in one backup, and whole in an earlier one.
pub(super) fn lost_files(new: &Path, earlier: &Path) -> Result<Vec<String>, BackupError> {
    let open = |file| File::open(file).map_err(FileError::new(file, "opening"));
    let mut missing = BTreeSet::new();
    scan(new, open(new)?, |content| {
        if let Content::MissingFile(message, _) = content {
            missing.insert(message);
        }
        Ok(())
    })?;

    // Ignore an error, because a damaged backup still has what precedes the damage.
    let mut lost = Vec::new();
    _ = scan(earlier, open(earlier)?, |content| {
        if let Content::FilePart(part) = content
            && part.is_last()
            && missing.contains(part.message)
        {
            lost.push(part.attachment.name.clone());
        }
        Ok(())
    });
    Ok(lost)
}

/// Reads a backup; `take` is given its contents as they are verified.
pub(super) fn scan(
    file: &Path,
    opened: File,
    take: impl FnMut(Content<'_>) -> Result<(), BackupError>,
) -> Result<Summary, BackupError> {
    scan_records(RecordReader::new(file, BufReader::new(opened))?, take)
}

fn scan_records<R: Read>(
    mut from: RecordReader<R>,
    mut take: impl FnMut(Content<'_>) -> Result<(), BackupError>,
) -> Result<Summary, BackupError> {
    let (source, taken_ms, holders) = match from.next()? {
        Some(Record::Head { source, taken_ms, holders }) => (source, taken_ms, holders),
        Some(_) => return Err(from.damaged("the header is missing")),
        None => return Err(from.truncated()),
    };
    let mut servers: BTreeSet<ServerId> = holders.iter().map(|(_, server, _)| *server).collect();
    servers.insert(source.server);

    let mut chains: BTreeMap<Log, ChainVerifier> = BTreeMap::new();
    let mut setup = None;
    let mut event_count = 0_u64;
    let mut files = 0;
    let mut missing_files = 0;
    loop {
        // The hash in the last record covers everything before that record.
        let hash_so_far = *from.hasher.finalize().as_bytes();
        match from.next()? {
            Some(Record::Piece { log, base, events, chain }) => {
                let walk = chains.entry(log).or_insert(ChainVerifier::START);
                let entries = verify_piece(walk, log, base, events, chain)
                    .map_err(|what| from.damaged(what))?;
                for entry in &entries {
                    if let Some(Body::Boot(boot)) = entry.event.body() {
                        servers.insert(boot.server);
                    }
                }

                event_count += entries.len() as u64;
                take(Content::Events(entries))?;
            }
            Some(Record::File { message, attachment }) => {
                let is_whole = scan_file(&mut from, &message, &attachment, &mut take)?;
                if is_whole {
                    files += 1;
                } else {
                    missing_files += 1;
                    take(Content::MissingFile(message, attachment))?;
                }
            }
            Some(Record::FilePart | Record::FileMissing) => {
                return Err(from.damaged("a part belongs to no attachment"));
            }
            Some(Record::End { events, hash }) => {
                if hash != hash_so_far || events != event_count {
                    return Err(from.damaged("checksum mismatch"));
                }
                if !from.is_at_end()? {
                    return Err(from.damaged("unexpected data after the end"));
                }

                let logs = chains.len();
                let bytes = from.at;
                return Ok(Summary {
                    setup,
                    source,
                    taken_ms,
                    holders,
                    servers,
                    logs,
                    events,
                    bytes,
                    files,
                    missing_files,
                });
            }
            Some(Record::Setup(json)) => {
                let parsed = serde_json::from_str(&json);
                setup = Some(parsed.map_err(|_| from.damaged("the settings do not parse"))?);
            }
            Some(Record::Failed(reason)) => return Err(BackupError::Unfinished(reason)),
            Some(Record::Head { .. }) => return Err(from.damaged("duplicate header")),
            None => return Err(from.truncated()),
        }
    }
}

/// Checks that the events of a [`Record::Piece`] continue their log and end at `chain`, and
/// advances `walk` past them. An error names the damage.
fn verify_piece(
    walk: &mut ChainVerifier,
    log: Log,
    base: u64,
    events: Vec<Arc<Event>>,
    chain: u64,
) -> Result<Vec<Entry>, &'static str> {
    if events.is_empty() || base != walk.next {
        return Err("part of a log is missing");
    }

    let mut entries = Vec::with_capacity(events.len());
    for event in events {
        entries.push(walk.follow(log, event).ok_or("an event is missing")?);
    }

    if walk.chain != chain {
        return Err("events do not match their hash chain");
    }
    Ok(entries)
}

/// Reads the parts of an attachment, and returns whether all of them are there.
fn scan_file<R: Read>(
    from: &mut RecordReader<R>,
    message: &Identity,
    attachment: &Attachment,
    take: &mut impl FnMut(Content<'_>) -> Result<(), BackupError>,
) -> Result<bool, BackupError> {
    // This also bounds the length of its parts.
    attachment.validate().map_err(|what| from.damaged(what))?;
    let mut hashes = None;
    for part in attachment.parts() {
        match from.next()? {
            Some(Record::FilePart) => {}
            Some(Record::FileMissing) => return Ok(false),
            Some(_) => return Err(from.damaged("part of an attachment is missing")),
            None => return Err(from.truncated()),
        }

        let mut bytes = vec![0; attachment.part_len(part).unwrap_or(0)];
        if from.fill(&mut bytes)? != bytes.len() {
            return Err(from.truncated());
        }

        if part == Part::Hashes {
            hashes = PieceHashes::verified(attachment, &bytes);
        }
        if !hashes.as_ref().is_some_and(|hashes| hashes.matches(attachment, part, &bytes)) {
            return Err(from.damaged("an attachment does not match its hash"));
        }
        take(Content::FilePart(FilePart { message, attachment, part, bytes: &bytes }))?;
    }
    Ok(true)
}

/// Reads the records of a file in order.
struct RecordReader<R> {
    file: PathBuf,
    from: R,
    hasher: blake3::Hasher,
    /// How many bytes have been read.
    at: u64,
}

impl<R: Read> RecordReader<R> {
    fn new(file: &Path, from: R) -> Result<Self, BackupError> {
        let mut records =
            Self { file: file.to_owned(), from, hasher: blake3::Hasher::new(), at: 0 };
        let mut magic = [0; MAGIC.len()];
        let is_whole = records.fill(&mut magic)? == magic.len();
        let is_known = magic == *MAGIC || OLDER_MAGIC.contains(&&magic);
        if !is_whole || !is_known {
            return Err(BackupError::NotABackup { file: file.to_owned() });
        }
        Ok(records)
    }

    /// The next record; `None` at the end of the file.
    fn next(&mut self) -> Result<Option<Record>, BackupError> {
        let mut length = [0; 4];
        match self.fill(&mut length)? {
            0 => return Ok(None),
            4 => {}
            _ => return Err(self.truncated()),
        }

        let length = u32::from_be_bytes(length);
        if length > RECORD_BYTES_MAX {
            return Err(self.damaged("a record is too long"));
        }

        let mut body = vec![0; length as usize];
        if self.fill(&mut body)? != body.len() {
            return Err(self.truncated());
        }

        match postcard::take_from_bytes(&body) {
            Ok((record, [])) => Ok(Some(record)),
            _ => Err(self.damaged("a record does not parse")),
        }
    }

    /// Reads and hashes bytes until `to` is full or the file ends. Returns how many it has read.
    fn fill(&mut self, to: &mut [u8]) -> Result<usize, BackupError> {
        let mut filled = 0;
        while let Some(rest) = to.get_mut(filled..).filter(|rest| !rest.is_empty()) {
            match self.from.read(rest) {
                Ok(0) => break,
                Ok(more) => filled += more,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(FileError::new(&self.file, "reading")(error).into()),
            }
        }

        self.hasher.update(to.get(..filled).unwrap_or_default());
        self.at += filled as u64;
        Ok(filled)
    }

    fn is_at_end(&mut self) -> Result<bool, BackupError> {
        Ok(self.fill(&mut [0])? == 0)
    }

    fn damaged(&self, what: &'static str) -> BackupError {
        BackupError::Damaged { file: self.file.clone(), at: self.at, what }
    }

    fn truncated(&self) -> BackupError {
        BackupError::Truncated { file: self.file.clone(), at: self.at }
    }
}
