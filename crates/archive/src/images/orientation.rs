//! Reads and writes the Exif tag that says how to turn a photo upright (CIPA DC-008, section
//! 4.6.4).
//!
//! A camera stores pixels in the order of its sensor, however it was held. The *stored* image is
//! those pixels. The *upright* image is what a viewer shows, after it has rotated or mirrored them
//! as the tag says. Thumbnails are turned upright, and removing metadata keeps the tag.

use bytes::Bytes;
use exif::{In, Tag};
use img_parts::{DynImage, ImageEXIF as _};

use super::chunks::check_chunks;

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
        check_chunks(image).ok()?;

        // An unknown format is `Ok(None)`.
        let container = DynImage::from_bytes(image.clone()).ok()??;
        let raw_exif = container.exif()?;

        // Cameras often write other tags incorrectly, so use whatever can be parsed.
        let parsed = exif::Reader::new().continue_on_error(true).read_raw(raw_exif.into());
        let parsed = parsed.or_else(|error| error.distill_partial_result(|_errors| {})).ok()?;

        let value = parsed.get_field(Tag::Orientation, In::PRIMARY)?.value.get_uint(0)?;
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
