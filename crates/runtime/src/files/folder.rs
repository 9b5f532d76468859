//! The folder `files` in a server's data folder, which holds the files attached to messages. The
//! file service, backups and exports use it.
//!
//! Each file is named after its message's [`Identity`] (ID, author and room), so nothing that a
//! user typed reaches the file system. The message's [`Attachment`] has the file's size and hash.
//!
//! A file consists of *parts*, in this order: the 512 KiB *pieces* of its content, its thumbnail if
//! it has one, and the list of the pieces' hashes. It is *whole* once all its parts are synced.
//! Until then it is *partial*, and its name ends in `.part`. Nothing records which parts of a
//! partial file have arrived: a part is present if it matches its hash.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use chatty_core::event::Identity;
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::types::file::{Attachment, Part, PieceHashes, piece_offset};
use chatty_core::types::strings::hex;

use crate::system::file_owner::as_owner_of;
use crate::system::files::{self, Readable};

/// The name of the folder inside the data folder.
pub const NAME: &str = "files";
const PARTIAL_SUFFIX: &str = ".part";

/// Whether a stored file has all its parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Completeness {
    Whole,
    Partial,
}

/// The path of the folder of attached files. The folder itself is created with the first file.
#[derive(Clone, Debug)]
pub struct FileFolder(PathBuf);

impl FileFolder {
    pub fn in_data_folder(data: &Path) -> Self {
        Self(data.join(NAME))
    }

    /// The path that a message's file has while it is whole, or while it is partial.
    pub(crate) fn path(&self, message: &Identity, completeness: Completeness) -> PathBuf {
        let Identity { room, account, mid } = message;
        let name =
            hex::encode([mid.to_bytes(), account.to_bytes(), room.to_bytes()].as_flattened());
        let suffix = match completeness {
            Completeness::Whole => "",
            Completeness::Partial => PARTIAL_SUFFIX,
        };
        self.0.join(name + suffix)
    }

    /// Lists the stored files by their messages. The folder is synced first, because a process that
    /// was killed may have renamed a file without syncing it.
    pub(crate) fn list(&self) -> io::Result<Vec<(Identity, Completeness)>> {
        if !self.0.try_exists()? {
            return Ok(Vec::new());
        }
        files::sync_folder(&self.0)?;

        let mut stored = Vec::new();
        for entry in fs::read_dir(&self.0)? {
            let name = entry?.file_name();
            if let Some(file) = name.to_str().and_then(parse_name) {
                stored.push(file);
            }
        }
        Ok(stored)
    }

    /// Opens a message's file for reading and writing. Returns `None` if there is no such file.
    pub(crate) fn open(&self, message: &Identity) -> io::Result<Option<(File, Completeness)>> {
        for completeness in [Completeness::Whole, Completeness::Partial] {
            match File::options().read(true).write(true).open(self.path(message, completeness)) {
                Ok(file) => return Ok(Some((file, completeness))),
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }

    /// Creates a message's partial file. If it exists already, it is opened and keeps its contents.
    pub fn create(&self, message: &Identity) -> io::Result<File> {
        // A command that runs as root must create files that belong to the folder's owner.
        as_owner_of(&self.0, || {
            files::create_folder(&self.0, Readable::ByOwner).map_err(io::Error::other)?;
            let path = self.path(message, Completeness::Partial);
            File::options()
                .read(true)
                .write(true)
                .create(true)
                .truncate(false)
                .mode(0o600)
                .open(path)
        })
    }

    /// Durably renames a partial file to a whole one, or the reverse. Sync a file's contents before
    /// marking it as whole.
    pub fn mark(&self, message: &Identity, new: Completeness) -> io::Result<()> {
        let old = match new {
            Completeness::Whole => Completeness::Partial,
            Completeness::Partial => Completeness::Whole,
        };
        fs::rename(self.path(message, old), self.path(message, new))?;
        files::sync_folder(&self.0)
    }

    /// Durably deletes a message's file, if there is one.
    pub(crate) fn remove(&self, message: &Identity) -> io::Result<()> {
        let mut is_any_removed = false;
        for completeness in [Completeness::Whole, Completeness::Partial] {
            match fs::remove_file(self.path(message, completeness)) {
                Ok(()) => is_any_removed = true,
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => return Err(error),
            }
        }
        if is_any_removed { files::sync_folder(&self.0) } else { Ok(()) }
    }

    /// The free bytes on the folder's volume, or `None` if they can't be determined.
    pub(crate) fn free_bytes(&self) -> Option<u64> {
        crate::store::free_bytes(&self.0)
    }

    /// Opens a whole file for reading, and checks its list of hashes. Backups and exports use this.
    /// It bypasses the file service, so damage is only returned as an error, and is not repaired.
    pub fn open_verified<'a>(
        &self,
        message: &Identity,
        attachment: &'a Attachment,
    ) -> io::Result<VerifiedFile<'a>> {
        let file = match File::open(self.path(message, Completeness::Whole)) {
            Ok(file) => file,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return Err(io::Error::new(error.kind(), "this server doesn't have all of it"));
            }
            Err(error) => return Err(error),
        };

        let hash_bytes = read_part(&file, attachment, Part::Hashes)?;
        let hashes = PieceHashes::verified(attachment, &hash_bytes).ok_or_else(damaged)?;
        Ok(VerifiedFile { file, attachment, hashes })
    }
}

/// A whole file that is open for reading. Every part that is read is checked against its hash.
pub struct VerifiedFile<'a> {
    file: File,
    attachment: &'a Attachment,
    hashes: PieceHashes,
}

impl VerifiedFile<'_> {
    /// Reads a part. Fails with `InvalidData` if the part does not match its hash.
    pub fn read(&self, part: Part) -> io::Result<Vec<u8>> {
        let bytes = read_part(&self.file, self.attachment, part)?;
        if self.hashes.matches(self.attachment, part, &bytes) { Ok(bytes) } else { Err(damaged()) }
    }
}

fn damaged() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "it is damaged; run `chatty verify`")
}

/// Parses a file name that [`FileFolder::path`] has made. Returns `None` for any other name.
fn parse_name(name: &str) -> Option<(Identity, Completeness)> {
    let (stem, completeness) = match name.strip_suffix(PARTIAL_SUFFIX) {
        Some(stem) => (stem, Completeness::Partial),
        None => (name, Completeness::Whole),
    };

    // The stem must be exactly three IDs, with no bytes left over.
    let bytes = hex::decode(stem)?;
    let (&[mid, account, room], []) = bytes.as_chunks() else { return None };
    let message = Identity {
        room: RoomId::from_bytes(room),
        account: AccountId::from_bytes(account),
        mid: Mid::from_bytes(mid),
    };
    Some((message, completeness))
}

/// Where a part starts in a stored file.
fn offset(attachment: &Attachment, part: Part) -> u64 {
    match part {
        Part::Piece(index) => piece_offset(index),
        Part::Thumbnail => attachment.size,
        // `stored_bytes` is the size of the content and the thumbnail together.
        Part::Hashes => attachment.stored_bytes(),
    }
}

/// Reads a part of a stored file, without verifying it.
pub(crate) fn read_part(file: &File, attachment: &Attachment, part: Part) -> io::Result<Vec<u8>> {
    let length = attachment.part_len(part).ok_or(io::ErrorKind::InvalidInput)?;
    let mut bytes = vec![0; length];
    file.read_exact_at(&mut bytes, offset(attachment, part))?;
    Ok(bytes)
}

/// Writes a part into a stored file, without syncing it. The caller must have verified the bytes.
pub fn write_part(
    file: &File,
    attachment: &Attachment,
    part: Part,
    bytes: &[u8],
) -> io::Result<()> {
    file.write_all_at(bytes, offset(attachment, part))
}
