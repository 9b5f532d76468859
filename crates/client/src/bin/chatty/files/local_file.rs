//! Prepares a local file for upload, as a [`Source`]. By default a photo loses its metadata. It
//! also gains dimensions and a thumbnail.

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
    pub const fn keep_if(is_original: bool) -> Self {
        if is_original { Self::Keep } else { Self::Strip }
    }
}

/// An open regular file, whose size can be checked against the limits before it is prepared.
#[derive(Debug)]
pub struct LocalFile {
    file: File,
    /// The name that the message gives it.
    pub name: String,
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

    /// Uses a regular file that is already open.
    pub fn new(file: File, name: &str) -> io::Result<Self> {
        Ok(Self { size: file.metadata()?.len(), file, name: safe_name(name) })
    }

    /// Reads and hashes the file on another thread. The error is a message for the user.
    pub async fn prepare(self, metadata: Metadata) -> Result<Source, String> {
        let name = self.name.clone();
        let prepared = tokio::task::spawn_blocking(move || self.prepare_blocking(metadata)).await;
        let prepared = prepared.map_err(io::Error::from).flatten();
        prepared.map_err(|error| format!("can't upload {name}: {error}"))
    }

    fn prepare_blocking(self, metadata: Metadata) -> io::Result<Source> {
        let head = self.read_start(self.size.min(SNIFF_BYTES as u64))?;
        let is_image = sniff(&head).is_some_and(|media_type| media_type.starts_with("image/"));
        if is_image && self.size <= IMAGE_BYTES_MAX {
            return prepare_image(&self.name, self.read_start(self.size)?.into(), metadata);
        }

        if metadata == Metadata::Strip {
            if is_image {
                return Err(unstrippable("it is too large"));
            }
            if images::is_unsupported_photo(&head) {
                return Err(unstrippable("that only works for JPEG, PNG and WebP"));
            }
        }
        Source::from_file(&self.name, self.file)
    }

    fn read_start(&self, len: u64) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; len as usize];
        self.file.read_exact_at(&mut bytes, 0)?;
        Ok(bytes)
    }
}

fn prepare_image(name: &str, original: Bytes, metadata: Metadata) -> io::Result<Source> {
    let image = match metadata {
        Metadata::Strip => {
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
