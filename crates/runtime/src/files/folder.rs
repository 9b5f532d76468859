//! The folder `files` in a data folder. It has one file for each attachment, named after its
//! message, so nothing that a user typed reaches the file system.
//!
//! A file holds the content, then the thumbnail, then the hashes of the pieces. It has the suffix
//! `.part` until all of that is synced. Nothing else records which parts have arrived: they are
//! those that match their hashes.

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

/// The name of the folder.
pub const NAME: &str = "files";
const PARTIAL_SUFFIX: &str = ".part";

/// Whether a stored file has all its parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Completeness {
    Whole,
    Partial,
}

/// The folder. It is created with the first file.
#[derive(Clone, Debug)]
pub struct FileFolder(PathBuf);

impl FileFolder {
    pub fn in_data_folder(data: &Path) -> Self {
        Self(data.join(NAME))
    }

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

    /// Lists the stored files. It syncs the folder first, because a process that was killed may
    /// have renamed one without doing so.
    pub(crate) fn list(&self) -> io::Result<Vec<(Identity, Completeness)>> {
        if !self.0.try_exists()? {
            return Ok(Vec::new());
        }
        files::sync_folder(&self.0)?;

        let mut stored = Vec::new();
        for entry in fs::read_dir(&self.0)? {
            let name = entry?.file_name();
            stored.extend(name.to_str().and_then(parse_name));
        }
        Ok(stored)
    }

    /// Opens a message's file, if there is one.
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

    /// Creates a partial file.
    pub fn create(&self, message: &Identity) -> io::Result<File> {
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

    /// Durably marks a file as whole or as partial. Sync its contents before marking it whole.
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
        let mut is_changed = false;
        for completeness in [Completeness::Whole, Completeness::Partial] {
            match fs::remove_file(self.path(message, completeness)) {
                Ok(()) => is_changed = true,
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => return Err(error),
            }
        }
        if is_changed { files::sync_folder(&self.0) } else { Ok(()) }
    }

    /// The free bytes on its volume.
    pub(crate) fn free_bytes(&self) -> Option<u64> {
        crate::store::free_bytes(&self.0)
    }

    /// Opens a whole file to copy it, outside the running server's bookkeeping.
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

/// A stored file that yields only parts that match their hashes.
pub struct VerifiedFile<'a> {
    file: File,
    attachment: &'a Attachment,
    hashes: PieceHashes,
}

impl VerifiedFile<'_> {
    pub fn read(&self, part: Part) -> io::Result<Vec<u8>> {
        let bytes = read_part(&self.file, self.attachment, part)?;
        if self.hashes.matches(self.attachment, part, &bytes) { Ok(bytes) } else { Err(damaged()) }
    }
}

fn damaged() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "it is damaged; run `chatty verify`")
}

/// The inverse of [`FileFolder::path`]. Returns `None` for a name that no attachment has.
fn parse_name(name: &str) -> Option<(Identity, Completeness)> {
    let (name, completeness) = match name.strip_suffix(PARTIAL_SUFFIX) {
        Some(name) => (name, Completeness::Partial),
        None => (name, Completeness::Whole),
    };
    let bytes = hex::decode(name)?;
    let (&[mid, account, room], []) = bytes.as_chunks() else { return None };
    let mid = Mid::from_bytes(mid);
    let account = AccountId::from_bytes(account);
    Some((Identity { room: RoomId::from_bytes(room), account, mid }, completeness))
}

/// Where a part starts in a stored file.
fn offset(attachment: &Attachment, part: Part) -> u64 {
    match part {
        Part::Piece(index) => piece_offset(index),
        Part::Thumbnail => attachment.size,
        Part::Hashes => attachment.stored_bytes(),
    }
}

/// Reads a part of a stored file, without verifying it.
pub(crate) fn read_part(file: &File, attachment: &Attachment, part: Part) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; attachment.part_len(part).ok_or(io::ErrorKind::InvalidInput)?];
    file.read_exact_at(&mut bytes, offset(attachment, part))?;
    Ok(bytes)
}

/// Writes a part that has been verified.
pub fn write_part(
    file: &File,
    attachment: &Attachment,
    part: Part,
    bytes: &[u8],
) -> io::Result<()> {
    file.write_all_at(bytes, offset(attachment, part))
}
