//! Turns a local file into a [`Source`], which is the hashed file that the client library uploads.
//!
//! Most files are sent unchanged. An image is read into memory, its metadata is removed, and its
//! dimensions and a thumbnail are added. A photo whose metadata can't be removed is refused, so
//! that it doesn't reveal where it was taken. With `--original`, the metadata stays.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use bytes::Bytes;
use chatty_archive::images::{self, Preview};
use chatty_client::transfer::Source;
use chatty_protocol::types::file::{SNIFF_BYTES, safe_name, sniff};

/// The largest image that is read into memory.
const IMAGE_BYTES_MAX: u64 = 128 << 20;

/// What happens to a photo's metadata, which often says where it was taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Metadata {
    Strip,
    /// The user asked for `--original`.
    Keep,
}

impl Metadata {
    /// Converts the flag `--original`.
    pub const fn keep_if(is_original: bool) -> Self {
        if is_original { Self::Keep } else { Self::Strip }
    }
}

/// An open regular file, whose size can be checked against the limits before it is prepared.
#[derive(Debug)]
pub struct LocalFile {
    file: File,
    /// The file name that the recipients see.
    pub name: String,
    /// The size in bytes.
    pub size: u64,
}

impl LocalFile {
    /// Opens a regular file. The error is a message for the user.
    pub fn open(path: &Path) -> Result<Self, String> {
        Self::open_regular(path).map_err(|error| format!("can't read {}: {error}", path.display()))
    }

    fn open_regular(path: &Path) -> io::Result<Self> {
        // Check the type first, because opening a named pipe would block.
        let kind = std::fs::metadata(path)?.file_type();
        if kind.is_dir() {
            return Err(io::Error::other("it is a folder; pack it into an archive first"));
        }
        if !kind.is_file() {
            return Err(io::Error::other("it is not a regular file"));
        }
        Self::new(File::open(path)?, &path.to_string_lossy())
    }

    /// Wraps a regular file that is already open. `name` may be a path, whose last part is used.
    pub fn new(file: File, name: &str) -> io::Result<Self> {
        Ok(Self { size: file.metadata()?.len(), file, name: safe_name(name) })
    }

    /// Reads and hashes the file on another thread. The error is a message for the user.
    pub async fn prepare(self, metadata: Metadata) -> Result<Source, String> {
        let name = self.name.clone();
        let task = tokio::task::spawn_blocking(move || self.prepare_blocking(metadata));
        let prepared = task.await.unwrap_or_else(|join_error| Err(io::Error::from(join_error)));
        prepared.map_err(|error| format!("can't upload {name}: {error}"))
    }

    fn prepare_blocking(self, metadata: Metadata) -> io::Result<Source> {
        // The first bytes show the file's type.
        let head = self.read_start(self.size.min(SNIFF_BYTES as u64))?;
        let is_image = sniff(&head).is_some_and(|media_type| media_type.starts_with("image/"));
        if is_image && self.size <= IMAGE_BYTES_MAX {
            let whole_file = self.read_start(self.size)?;
            return prepare_image(&self.name, whole_file.into(), metadata);
        }

        // Any other file is sent unchanged, so refuse a photo that should lose its metadata.
        if metadata == Metadata::Strip {
            if is_image {
                return Err(unstrippable("it is too large"));
            }
            // `sniff` doesn't count formats such as TIFF as images.
            if images::is_unsupported_photo(&head) {
                return Err(unstrippable("that only works for JPEG, PNG and WebP"));
            }
        }
        Source::from_file(&self.name, self.file)
    }

    /// Reads the first `len` bytes of the file.
    fn read_start(&self, len: u64) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; len as usize];
        self.file.read_exact_at(&mut bytes, 0)?;
        Ok(bytes)
    }
}

/// Removes an image's metadata unless it is to be kept, and adds its dimensions and thumbnail where
/// those can be determined.
fn prepare_image(name: &str, original: Bytes, metadata: Metadata) -> io::Result<Source> {
    let image = match metadata {
        Metadata::Strip => {
            images::check_chunks(&original).map_err(unstrippable)?;
            images::without_metadata(&original).ok_or_else(|| unstrippable("it is damaged"))?
        }
        Metadata::Keep => original,
    };

    let Preview { dimensions, thumbnail } = images::preview(image.clone());
    let mut source = Source::from_bytes(name, image.into());
    if let Some(dimensions) = dimensions {
        source = source.with_dimensions(dimensions);
    }
    if let Some(thumbnail) = thumbnail {
        source = source.with_thumbnail(thumbnail);
    }
    Ok(source)
}

/// The error for a photo whose metadata can't be removed.
fn unstrippable(reason: &str) -> io::Error {
    io::Error::other(format!(
        "the photo's location can't be removed, because {reason}; use --original to send it unchanged"
    ))
}
