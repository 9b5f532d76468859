//! A file to upload, on disk or in memory.
//!
//! The message that announces a file is sent before the file's contents, and its [`Attachment`]
//! states their hash. So creating a [`Source`] reads the whole file once, and hashes each *piece*
//! of 512 KiB. The upload later reads the source one [`Part`] at a time. The parts are the list of
//! the pieces' hashes, the thumbnail, and the pieces themselves.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::sync::Arc;

use chatty_protocol::types::file::{
    Attachment, Dimensions, FILE_BYTES_MAX, PIECE_BYTES, Part, PieceHashes, SNIFF_BYTES, Thumbnail,
    piece_count, piece_hash, piece_offset,
};

/// A file that is ready to upload. Its bytes are sent exactly as they are, including any metadata.
/// Clones share the contents.
#[derive(Clone)]
pub struct Source {
    attachment: Attachment,
    content: Arc<Content>,
    hashes: Arc<PieceHashes>,
    /// The encoded preview image, or empty if none was given.
    thumbnail: Arc<[u8]>,
}

/// Where the file's bytes are.
enum Content {
    File(File),
    Memory(Vec<u8>),
}

impl Source {
    /// Hashes a regular file, which must not change until the upload has finished. `name` is the
    /// file name that the message shows. This blocks while it reads the whole file.
    ///
    /// # Errors
    /// The file can't be read, is not a regular file, or is larger than 8 GiB.
    pub fn from_file(name: &str, file: File) -> io::Result<Self> {
        let metadata = file.metadata()?;
        let size = metadata.len();
        if !metadata.is_file() {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, "it is not a regular file"));
        }
        if size > FILE_BYTES_MAX {
            return Err(io::Error::new(io::ErrorKind::FileTooLarge, "it is larger than 8 GiB"));
        }

        let content = Content::File(file);
        // Reads `limit` bytes, or fewer at the end of the file.
        let read_up_to = |offset: u64, limit: usize| {
            let len = (size - offset).min(limit as u64);
            content.read(offset, len as usize)
        };
        let hash_piece = |index| {
            let piece = read_up_to(piece_offset(index), PIECE_BYTES)?;
            Ok(piece_hash(size, index, &piece))
        };
        let hashes: PieceHashes =
            (0..piece_count(size)).map(hash_piece).collect::<io::Result<_>>()?;

        // The first bytes determine the file's media type.
        let first_bytes = read_up_to(0, SNIFF_BYTES)?;
        let attachment = Attachment::new(name, size, &first_bytes, &hashes);
        Ok(Self::new(attachment, content, hashes))
    }

    /// Hashes a file that is in memory.
    pub fn from_bytes(name: &str, bytes: Vec<u8>) -> Self {
        let hashes = PieceHashes::of(&bytes);
        let attachment = Attachment::new(name, bytes.len() as u64, &bytes, &hashes);
        Self::new(attachment, Content::Memory(bytes), hashes)
    }

    fn new(attachment: Attachment, content: Content, hashes: PieceHashes) -> Self {
        let content = Arc::new(content);
        let hashes = Arc::new(hashes);
        Self { attachment, content, hashes, thumbnail: Arc::default() }
    }

    /// Declares the width and height of an image or a video, so that clients can reserve space for
    /// it on screen.
    #[must_use]
    pub const fn with_dimensions(mut self, dimensions: Dimensions) -> Self {
        self.attachment.dimensions = Some(dimensions);
        self
    }

    /// Adds a small JPEG, PNG or WebP preview. A preview that is larger than 512 KiB is left out of
    /// the attachment, and so is never uploaded.
    #[must_use]
    pub fn with_thumbnail(mut self, image: Vec<u8>) -> Self {
        self.attachment.thumbnail = Thumbnail::of(&image);
        self.thumbnail = image.into();
        self
    }

    /// The description of the file that its message carries, such as its name, size and hash.
    pub const fn attachment(&self) -> &Attachment {
        &self.attachment
    }

    /// Reads a part that a server has asked for. This blocks.
    ///
    /// It fails if the file has no such part, which means that the server expects another file.
    pub(super) fn read(&self, part: Part) -> io::Result<Vec<u8>> {
        let wrong_file = || io::Error::other("it is not the file that the message describes");
        let len = self.attachment.part_len(part).ok_or_else(wrong_file)?;
        match part {
            Part::Hashes => Ok(self.hashes.as_bytes().to_vec()),
            Part::Thumbnail => Ok(self.thumbnail.to_vec()),
            Part::Piece(index) => self.content.read(piece_offset(index), len),
        }
    }
}

impl std::fmt::Debug for Source {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Source").field(&self.attachment).finish()
    }
}

impl Content {
    /// Reads a range that was within the file when it was opened.
    fn read(&self, offset: u64, len: usize) -> io::Result<Vec<u8>> {
        match self {
            Self::Memory(bytes) => {
                let start = offset as usize;
                Ok(bytes[start..start + len].to_vec())
            }
            Self::File(file) => {
                let mut bytes = vec![0; len];
                file.read_exact_at(&mut bytes, offset).map_err(|error| match error.kind() {
                    io::ErrorKind::UnexpectedEof => io::Error::other("it has become shorter"),
                    _ => error,
                })?;
                Ok(bytes)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_and_memory_give_the_same_parts_until_the_file_shrinks() {
        let path = std::env::temp_dir().join(format!("chatty-source-{}", std::process::id()));
        for len in [0, 5, PIECE_BYTES, 2 * PIECE_BYTES + 1] {
            // The period is a prime, so that the pieces differ from each other.
            let bytes: Vec<u8> = (0..len).map(|offset| (offset % 251) as u8).collect();
            std::fs::write(&path, &bytes).unwrap();
            let on_disk = Source::from_file("a", File::open(&path).unwrap()).unwrap();
            let in_memory = Source::from_bytes("a", bytes);
            assert_eq!(on_disk.attachment(), in_memory.attachment());
            for part in on_disk.attachment().parts() {
                assert!(on_disk.read(part).unwrap() == in_memory.read(part).unwrap(), "{part:?}");
            }

            // None of the files has a fourth piece.
            on_disk.read(Part::Piece(3)).unwrap_err();

            // After truncation, only the file that was already empty can still be read.
            std::fs::write(&path, b"").unwrap();
            assert_eq!(on_disk.read(Part::Piece(0)).is_ok(), len == 0);
        }
        std::fs::remove_file(path).unwrap();
    }
}
