//! Profile photos and custom emoji: images that are small enough to travel in an event.
//!
//! Setting an image writes a `Change` event whose value is an [`ImageChange`]. The image's bytes
//! stay in that event, on disk. The register, which servers keep in memory, holds only a small
//! header with the image's [`digest`]. So an image is replicated, repaired and erased like any
//! other write, without taking memory. Clients ask for an image by its [`ImageId`].

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::text;
use crate::types::event::Event;
use crate::types::file::sniff;
use crate::types::id::AccountId;
use crate::types::translatable::Text;

/// The feature number of profile photos.
pub const PHOTO: u16 = 52;
/// The feature number of custom emoji.
pub const CUSTOM_EMOJI: u16 = 53;
/// The maximum size of an image in bytes.
pub const IMAGE_BYTES_MAX: usize = 16 * 1024;
/// The maximum width and height of an image. A small file can otherwise decode to gigabytes.
pub const IMAGE_PIXELS_MAX: usize = 512;

/// What an image shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ImageSubject {
    /// The profile photo of this user.
    Photo(AccountId),
    /// The custom emoji whose name has this hash.
    Emoji(u128),
}

/// Identifies one version of an image. Its text form is safe in a URL: `photo-ACCOUNT-DIGEST` or
/// `emoji-HASH-DIGEST`, with the numbers in hexadecimal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ImageId {
    /// What the image shows.
    pub subject: ImageSubject,
    /// The [`digest`] of the image's bytes.
    pub digest: u128,
}

impl ImageId {
    /// Creates the ID.
    pub const fn new(subject: ImageSubject, digest: u128) -> Self {
        Self { subject, digest }
    }
}

impl fmt::Display for ImageId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (kind, subject) = match self.subject {
            ImageSubject::Photo(account) => ("photo", account.bits()),
            ImageSubject::Emoji(name_hash) => ("emoji", name_hash),
        };
        write!(f, "{kind}-{subject:x}-{:x}", self.digest)
    }
}

impl FromStr for ImageId {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let parse_hex = |digits| u128::from_str_radix(digits, 16).map_err(|_| ());
        let (subject, digest) = text.rsplit_once('-').ok_or(())?;
        let subject = match subject.split_once('-') {
            Some(("photo", account)) => ImageSubject::Photo(AccountId::new(parse_hex(account)?)),
            Some(("emoji", name_hash)) => ImageSubject::Emoji(parse_hex(name_hash)?),
            _ => return Err(()),
        };
        Ok(Self::new(subject, parse_hex(digest)?))
    }
}

/// The first 128 bits of the BLAKE3 hash of these bytes.
pub fn digest(bytes: &[u8]) -> u128 {
    super::first_sixteen(&blake3::hash(bytes))
}

/// The value of a change that sets an image. If both fields are empty, the change removes the
/// image.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
#[doc(hidden)]
pub struct ImageChange<'a> {
    /// The part that the register holds: the image's encoded digest, after the name for an emoji.
    #[serde(with = "serde_bytes", borrow)]
    #[doc(hidden)]
    pub header: &'a [u8],
    /// The bytes of the image file.
    #[serde(with = "serde_bytes", borrow)]
    #[doc(hidden)]
    pub image: &'a [u8],
}

impl<'a> ImageChange<'a> {
    /// Decodes the value of a change. Returns `None` if `feature` doesn't store images. A malformed
    /// value counts as a removal.
    #[doc(hidden)]
    pub fn decode(feature: u16, value: &'a [u8]) -> Option<Self> {
        if !matches!(feature, PHOTO | CUSTOM_EMOJI) {
            return None;
        }
        Some(postcard::from_bytes(value).unwrap_or_default())
    }
}

impl Event {
    /// The bytes of the image `id`. `None` unless this event holds an image with that digest.
    pub fn image(&self, id: ImageId) -> Option<Vec<u8>> {
        let change = self.change()?;
        let image = ImageChange::decode(change.feature, &change.value)?.image;
        (digest(image) == id.digest).then(|| image.to_vec())
    }
}

/// Checks an image's size, format, dimensions and ending, without decoding it.
///
/// # Errors
/// The image fails one of these checks. The error tells the user what to send instead.
pub fn check_image(image: &[u8]) -> Result<(), Text> {
    if image.len() > IMAGE_BYTES_MAX {
        return Err(text!(
            "image-too-large",
            "the image is larger than {limit} KiB; scale it down first",
            limit = IMAGE_BYTES_MAX / 1024
        ));
    }

    // PNG, JPEG and GIF have an end marker. WebP's 8-byte header ends with the length of the rest.
    // `sniff` recognizes WebP only from 12 bytes on, so that header is there.
    let is_complete = match sniff(image) {
        Some("image/png") => image.ends_with(b"IEND\xae\x42\x60\x82"),
        Some("image/jpeg") => image.ends_with(&[0xff, 0xd9]),
        Some("image/gif") => image.ends_with(b";"),
        Some("image/webp") => image[4..8] == (image.len() as u32 - 8).to_le_bytes(),
        _ => return Err(text!("image-wrong-format", "use a PNG, JPEG, GIF or WebP image")),
    };
    let dimensions = imagesize::blob_size(image).ok();
    let dimensions_if_intact =
        dimensions.filter(|size| is_complete && size.width > 0 && size.height > 0);
    let Some(size) = dimensions_if_intact else {
        return Err(text!("image-damaged", "the image is damaged or incomplete; save it again"));
    };

    if size.width.max(size.height) > IMAGE_PIXELS_MAX {
        return Err(text!(
            "image-too-many-pixels",
            "the image is wider or taller than {limit} pixels; scale it down first",
            limit = IMAGE_PIXELS_MAX
        ));
    }
    Ok(())
}

/// A GIF for tests, which declares a width and height of `side` pixels. `comment` is embedded in
/// it, to vary the file's bytes and size.
#[cfg(any(test, feature = "kit"))]
pub fn sample_gif(side: u16, comment: &[u8]) -> Vec<u8> {
    let side = side.to_le_bytes();
    // The header, a palette of black and white, and the start of a comment.
    let mut gif = [b"GIF89a", &side[..], &side, b"\x80\0\0\0\0\0\xff\xff\xff!\xfe"].concat();
    for block in comment.chunks(255) {
        gif.push(block.len() as u8);
        gif.extend(block);
    }
    // The end of the comment, a frame of one pixel, and the end marker.
    gif.extend(b"\0,\0\0\0\0\x01\0\x01\0\0\x02\x02D\x01\0;");
    gif
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn oversized_and_malformed_images_are_explained() {
        let gif = sample_gif(512, b"");
        assert_eq!(check_image(&gif), Ok(()));
        for (image, expected) in [
            (sample_gif(1, &[0; IMAGE_BYTES_MAX]), "larger than 16 KiB"),
            (sample_gif(513, b""), "512 pixels"),
            (sample_gif(0, b""), "damaged"),
            (b"RIFF\x04\0\0\0WEBP".to_vec(), "damaged"),
            (b"\xff\xd8\xff\xd9".to_vec(), "damaged"),
            (b"<svg xmlns=".to_vec(), "PNG, JPEG"),
        ] {
            let error = check_image(&image).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
        assert!((0..gif.len()).all(|length| check_image(&gif[..length]).is_err()));
    }

    #[test]
    fn id_round_trips_through_text() {
        for subject in [ImageSubject::Photo(AccountId::new(!0)), ImageSubject::Emoji(0)] {
            let id = ImageId::new(subject, 7);
            assert_eq!(id.to_string().parse(), Ok(id));
        }
        assert_eq!(["photo-1", "file-1-2", ""].map(ImageId::from_str), [Err(()); 3]);
    }
}
