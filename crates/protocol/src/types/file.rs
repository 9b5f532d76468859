//! Attachments: what a message says about its file.
//!
//! A file belongs to exactly one message, which is written first and holds only an [`Attachment`]:
//! the file's name, size and hash. The bytes travel separately. They are cut into *pieces* of
//! [`PIECE_BYTES`]. A *[part](Part)* is anything that is transferred as a unit: a piece, the list
//! of the pieces' hashes, or the thumbnail. Each part can be verified against the attachment.
//!
//! - `file/hashes.rs`: hashing and verifying the parts
//! - `file/name.rs`: making names harmless
//! - `file/media.rs`: recognizing the types that browsers may show

mod hashes;
mod media;
mod name;

use serde::{Deserialize, Serialize};

use crate::types::event::Identity;

pub use hashes::{Hash, PieceHashes, piece_hash};
pub use media::{BINARY_TYPE, SNIFF_BYTES, sniff};
pub use name::safe_name;

/// The size of every piece of a file except the last, and the maximum size of any [`Part`].
pub const PIECE_BYTES: usize = 512 * 1024;
/// The size of the largest possible file, 8 GiB. The hashes of all its pieces just fit in one part.
pub const FILE_BYTES_MAX: u64 = (PIECE_BYTES / size_of::<Hash>()) as u64 * PIECE_BYTES as u64;
/// The maximum length of a media type.
const MEDIA_TYPE_BYTES_MAX: usize = 64;

/// A part of an attachment, which is transferred and verified as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Part {
    /// The hashes of all pieces. A server needs them before it accepts a piece.
    Hashes,
    /// The thumbnail.
    Thumbnail,
    /// The piece with this index.
    Piece(u32),
}

/// The size of an image or a video in pixels, after any rotation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Dimensions {
    /// The width.
    pub width: u32,
    /// The height.
    pub height: u32,
}

/// A small image that the sender made of a photo or a video.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Thumbnail {
    /// Its size in bytes, at most [`PIECE_BYTES`].
    pub size: u32,
    /// Its BLAKE3 hash.
    pub hash: Hash,
}

impl Thumbnail {
    /// The size and hash of a thumbnail with these bytes. `None` if it is larger than one part.
    pub fn of(image: &[u8]) -> Option<Self> {
        if image.len() > PIECE_BYTES {
            return None;
        }
        let size = u32::try_from(image.len()).ok()?;
        Some(Self { size, hash: blake3::hash(image).into() })
    }
}

/// The description of a file, as its message stores it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Attachment {
    /// The file's name, which is a [`safe_name`].
    pub name: String,
    /// The file's size in bytes.
    pub size: u64,
    /// The media type according to the sender. Servers don't trust it, and [`sniff`] the bytes.
    pub media_type: String,
    /// The BLAKE3 hash of the whole file, as `b3sum` computes it.
    pub hash: Hash,
    /// The width and height, if the file is an image or a video.
    pub dimensions: Option<Dimensions>,
    /// The thumbnail, if the sender made one.
    pub thumbnail: Option<Thumbnail>,
}

impl Attachment {
    /// Describes a file, without dimensions or a thumbnail. `head` is the start of the file: at
    /// least [`SNIFF_BYTES`], unless the file is shorter.
    pub fn new(name: &str, size: u64, head: &[u8], hashes: &PieceHashes) -> Self {
        Self {
            name: safe_name(name),
            size,
            media_type: sniff(head).unwrap_or(BINARY_TYPE).to_owned(),
            hash: hashes.file_hash(),
            dimensions: None,
            thumbnail: None,
        }
    }

    /// Checks the fields of an attachment that a client has sent.
    ///
    /// # Errors
    /// A field is malformed or exceeds its limit. The error says which.
    pub fn validate(&self) -> Result<(), &'static str> {
        if self.name != safe_name(&self.name) {
            return Err("the file's name contains a path or unsafe characters, or is too long");
        }
        if self.size > FILE_BYTES_MAX {
            return Err("files can't be larger than 8 GiB");
        }
        if !is_well_formed_media_type(&self.media_type) {
            return Err("the file's media type is malformed");
        }
        if self.dimensions.is_some_and(|size| size.width == 0 || size.height == 0) {
            return Err("the file's width and height must not be 0");
        }
        if self.thumbnail.is_some_and(|thumbnail| thumbnail.size as usize > PIECE_BYTES) {
            return Err("the thumbnail is larger than 512 KiB");
        }
        Ok(())
    }

    /// The number of pieces. An empty file has one empty piece.
    pub fn pieces(&self) -> u32 {
        piece_count(self.size)
    }

    /// All parts, in the order in which they are best transferred.
    pub fn parts(&self) -> impl Iterator<Item = Part> + use<> {
        let pieces = (0..self.pieces()).map(Part::Piece);
        let thumbnail = self.thumbnail.map(|_| Part::Thumbnail);
        [Part::Hashes].into_iter().chain(thumbnail).chain(pieces)
    }

    /// The length of a part, or `None` if the file has no such part.
    pub fn part_len(&self, part: Part) -> Option<usize> {
        match part {
            Part::Hashes => Some(self.pieces() as usize * size_of::<Hash>()),
            Part::Thumbnail => self.thumbnail.map(|thumbnail| thumbnail.size as usize),
            Part::Piece(index) if index >= self.pieces() => None,
            Part::Piece(index) => {
                let bytes_left = self.size - piece_offset(index);
                Some(usize::try_from(bytes_left).unwrap_or(usize::MAX).min(PIECE_BYTES))
            }
        }
    }

    /// The size of the file and its thumbnail together, which counts towards storage limits.
    pub fn stored_bytes(&self) -> u64 {
        self.size.saturating_add(self.thumbnail.map_or(0, |thumbnail| thumbnail.size.into()))
    }

    /// The text of the file's message: a label such as `[file: deck.jpg, 1.2 MB]`, and then the
    /// caption. The label is for clients that don't know attachments. [`Self::caption`] must find
    /// it in stored messages, so its form must never change.
    pub fn text_with(&self, caption: &str) -> String {
        let space = if caption.is_empty() { "" } else { " " };
        format!("[file: {}, {}]{space}{caption}", self.name, format_size(self.size))
    }

    /// The caption in the text of the file's message, which is the text without the label.
    pub fn caption<'a>(&self, text: &'a str) -> &'a str {
        let label = self.text_with("");
        let Some(rest) = text.strip_prefix(&label) else { return text };
        rest.strip_prefix(' ').unwrap_or(rest)
    }
}

fn is_well_formed_media_type(media_type: &str) -> bool {
    media_type.len() <= MEDIA_TYPE_BYTES_MAX
        && media_type.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/+-.".contains(&byte))
}

/// The number of pieces of a file with this size.
pub fn piece_count(size: u64) -> u32 {
    u32::try_from(size.div_ceil(PIECE_BYTES as u64)).unwrap_or(u32::MAX).max(1)
}

/// Where a piece starts in its file.
pub const fn piece_offset(index: u32) -> u64 {
    index as u64 * PIECE_BYTES as u64
}

/// A size in decimal units, such as `1.2 MB`.
pub fn format_size(bytes: u64) -> String {
    let mut unit_bytes: u64 = 1;
    for unit in ["B", "kB", "MB", "GB", "TB"] {
        // Adding half a unit before dividing rounds to the nearest value.
        let half_unit = unit_bytes / 2;
        let tenths = bytes.saturating_mul(10).saturating_add(half_unit) / unit_bytes;
        let whole = bytes.saturating_add(half_unit) / unit_bytes;

        // Only numbers below 10 get a decimal place, and only if it isn't 0.
        if tenths < 100 && !tenths.is_multiple_of(10) {
            return format!("{}.{} {unit}", tenths / 10, tenths % 10);
        }
        if whole < 1000 || unit == "TB" {
            return format!("{whole} {unit}");
        }
        unit_bytes *= 1000;
    }
    // Not reached, because the loop always returns at the last unit.
    String::new()
}

/// A short ID of a message's file. Servers use it to tell each other which files they have. Newer
/// files have greater keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct FileKey([u8; 16]);

impl FileKey {
    /// The key of this message's file: the 48-bit time in the message's ID, followed by 80 bits of
    /// a hash of its identity.
    pub fn of(message: &Identity) -> Self {
        let hash = super::first_sixteen(&blake3::hash(&super::to_bytes(message)));
        let time_bits = u128::from(message.mid.unix_ms()) << 80;
        let hash_bits = hash >> 48;
        Self((time_bits | hash_bits).to_be_bytes())
    }
}

/// How far a file's upload and replication have got.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum FileState {
    /// No reachable server has the whole file, and nobody is uploading it.
    Incomplete,
    /// The file is being uploaded.
    Uploading,
    /// At least one reachable server has the whole file on disk.
    Stored,
    /// The file's message is replicated, and a majority of the servers have the whole file on disk.
    Replicated,
}

/// Why a file that was once uploaded in full can't be downloaded. Its state is then
/// [`FileState::Incomplete`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Absence {
    /// No reachable server has a good copy, but another server may have one.
    Unreachable,
    /// No server of the cluster has a good copy.
    Lost,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn attachment(name: &str, size: u64) -> Attachment {
        Attachment::new(name, size, b"", &PieceHashes::of(b""))
    }

    #[test]
    fn sizes_have_two_or_three_digits() {
        let sizes = [0, 999, 1000, 1249, 9_949, 9_950, 999_499, 999_500, 100_000_000, 8 << 30];
        let expected = [
            "0 B", "999 B", "1 kB", "1.2 kB", "9.9 kB", "10 kB", "999 kB", "1 MB", "100 MB",
            "8.6 GB",
        ];
        assert_eq!(sizes.map(format_size), expected);
    }

    #[test]
    fn label_precedes_the_caption_and_can_be_removed() {
        let file = attachment("deck.jpg", 1_200_000);
        assert_eq!(file.text_with(""), "[file: deck.jpg, 1.2 MB]");
        assert_eq!(file.text_with("at dawn"), "[file: deck.jpg, 1.2 MB] at dawn");
        for caption in ["", " ", "at dawn", &file.text_with("twice")] {
            assert_eq!(file.caption(&file.text_with(caption)), caption);
        }
    }

    #[test]
    fn parts_cover_the_file_exactly() {
        let piece = PIECE_BYTES as u64;
        for (size, pieces) in [(0, 1), (1, 1), (piece, 1), (piece + 1, 2), (FILE_BYTES_MAX, 16_384)]
        {
            let file = attachment("a", size);
            let lengths = file.parts().skip(1).map(|part| file.part_len(part).unwrap() as u64);
            assert_eq!((file.pieces(), lengths.sum::<u64>()), (pieces, size));
            assert!(file.part_len(Part::Hashes).unwrap() <= PIECE_BYTES);
            assert_eq!(
                [Part::Piece(pieces), Part::Thumbnail].map(|part| file.part_len(part)),
                [None; 2]
            );
        }
    }

    #[test]
    fn false_claims_are_invalid() {
        let file = || attachment("a.txt", 5);
        assert_eq!(file().validate(), Ok(()));
        for wrong in [
            Attachment { name: "../a".into(), ..file() },
            Attachment { size: FILE_BYTES_MAX + 1, ..file() },
            Attachment { media_type: "text/html\r\nx: y".into(), ..file() },
            Attachment { dimensions: Some(Dimensions { width: 1, height: 0 }), ..file() },
            Attachment { thumbnail: Some(Thumbnail { size: u32::MAX, hash: [0; 32] }), ..file() },
        ] {
            assert!(wrong.validate().is_err(), "{wrong:?}");
        }
    }
}
