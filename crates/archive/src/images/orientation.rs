//! Reads and writes the Exif tag that says how to turn a photo upright (CIPA DC-008, section
//! 4.6.4).
//!
//! A camera stores pixels in the order of its sensor, however it was held. The *stored* image is
//! those pixels. The *upright* image is what a viewer shows, after it has rotated or mirrored them
//! as the tag says. Thumbnails are turned upright, and removing metadata keeps the tag.

use bytes::Bytes;
use chatty_protocol::types::file::sniff;
use img_parts::{DynImage, ImageEXIF as _};

use super::chunks::check_chunks;
use super::strip::jpeg_exif;

/// The number of the orientation tag.
const TAG: usize = 0x0112;
/// The size of a directory's entry: its tag (2 bytes), type (2), count (4) and value (4).
const ENTRY_BYTES: usize = 12;

/// The tag's value, which says what makes the stored image upright:
///
/// ```text
/// 1  nothing                   5  mirror along the diagonal from the top left
/// 2  mirror left to right      6  rotate 90° clockwise
/// 3  rotate 180°               7  mirror along the diagonal from the top right
/// 4  mirror top to bottom      8  rotate 90° anticlockwise
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Orientation(pub(super) u8);

impl Orientation {
    pub const UPRIGHT: Self = Self(1);

    /// The orientation of a JPEG, PNG or WebP image. Without a valid tag, it is upright.
    pub fn of(image: &Bytes) -> Self {
        Self::read_tag(image).unwrap_or(Self::UPRIGHT)
    }

    fn read_tag(image: &Bytes) -> Option<Self> {
        let value = match sniff(image)? {
            "image/jpeg" => orientation_in(jpeg_exif(image)?)?,
            "image/png" | "image/webp" => {
                check_chunks(image).ok()?;
                let container = DynImage::from_bytes(image.clone()).ok()??;
                orientation_in(&container.exif()?)?
            }
            _ => return None,
        };
        u8::try_from(value).ok().filter(|value| (1..=8).contains(value)).map(Self)
    }

    /// Exif data with only this tag, or `None` for an upright image.
    pub fn to_exif(self) -> Option<Bytes> {
        if self == Self::UPRIGHT {
            return None;
        }

        // A big-endian TIFF header, and a directory with one entry: the tag 0x0112, whose value is
        // one 16-bit number. The last zero is that number's high byte.
        let start = b"MM\0\x2a\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0";
        // The zeros pad the value to four bytes, and say that no other directory follows.
        Some([&start[..], &[self.0], &[0; 6]].concat().into())
    }

    /// Whether the stored image's rows are the upright image's columns.
    const fn swaps_axes(self) -> bool {
        self.0 >= 5
    }

    /// The upright image's width and height, given those of the stored image.
    pub const fn upright_size(self, width: usize, height: usize) -> (usize, usize) {
        if self.swaps_axes() { (height, width) } else { (width, height) }
    }

    /// Converts a pixel's `x` and `y` in the upright image to its `(x, y)` in the stored image.
    /// `width` and `height` are those of the stored image.
    pub const fn stored_position(
        self,
        x: usize,
        y: usize,
        width: usize,
        height: usize,
    ) -> (usize, usize) {
        // Every orientation is a combination of swapping the axes and mirroring each of them.
        let mirrors_x = matches!(self.0, 2 | 3 | 7 | 8);
        let mirrors_y = matches!(self.0, 3 | 4 | 6 | 7);

        let (x, y) = if self.swaps_axes() { (y, x) } else { (x, y) };
        let x = if mirrors_x { width - 1 - x } else { x };
        let y = if mirrors_y { height - 1 - y } else { y };
        (x, y)
    }
}

/// The value of the orientation tag in Exif data.
///
/// The tag is in the first *directory*, which is a list of entries. No other directory is read,
/// because they can nest and overlap without limit.
fn orientation_in(exif: &[u8]) -> Option<usize> {
    let is_big_endian = match exif.first_chunk::<4>()? {
        b"MM\0*" => true,
        b"II*\0" => false,
        _ => return None,
    };
    let number_at = |offset: usize, length: usize| {
        let bytes = exif.get(offset..)?.get(..length)?.iter();
        let append = |number: usize, byte: &u8| (number << 8) | usize::from(*byte);
        Some(if is_big_endian { bytes.fold(0, append) } else { bytes.rfold(0, append) })
    };

    let directory = number_at(4, 4)?;
    let entry_count = number_at(directory, 2)?;
    let entry = (0..entry_count)
        .map(|index| directory + 2 + index * ENTRY_BYTES)
        .find(|entry| number_at(*entry, 2) == Some(TAG))?;

    // The type should be SHORT (3), but some cameras write a BYTE (1) or a LONG (4).
    let value_bytes = match number_at(entry + 2, 2)? {
        1 => 1,
        3 => 2,
        4 => 4,
        _ => return None,
    };
    number_at(entry + 8, value_bytes)
}
