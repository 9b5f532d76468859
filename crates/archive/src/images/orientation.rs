//! The Exif tag that says how to turn a photo upright (CIPA DC-008, section 4.6.4).

use bytes::Bytes;
use exif::{In, Tag};
use img_parts::{DynImage, ImageEXIF as _};

/// The tag's value, from 1 to 8. Each stands for one combination of rotating and mirroring.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Orientation(pub(super) u8);

impl Orientation {
    pub const UPRIGHT: Self = Self(1);

    /// The orientation of a JPEG, PNG or WebP image. Without a valid tag, it is upright.
    pub fn of(image: &Bytes) -> Self {
        Self::read_tag(image).unwrap_or(Self::UPRIGHT)
    }

    fn read_tag(image: &Bytes) -> Option<Self> {
        let raw = DynImage::from_bytes(image.clone()).ok()??.exif()?;
        // Cameras often write other tags incorrectly.
        let parsed = exif::Reader::new().continue_on_error(true).read_raw(raw.into());
        let parsed = parsed.or_else(|error| error.distill_partial_result(drop)).ok()?;

        let value = parsed.get_field(Tag::Orientation, In::PRIMARY)?.value.get_uint(0)?;
        u8::try_from(value).ok().filter(|value| (1..=8).contains(value)).map(Self)
    }

    /// Exif data with only this tag, or `None` for an upright image.
    pub fn to_exif(self) -> Option<Bytes> {
        if self == Self::UPRIGHT {
            return None;
        }

        // A big-endian TIFF header, and a directory with one entry of one 16-bit number.
        let start = b"MM\0\x2a\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0";
        // The zeros pad the value to four bytes, and say that no other directory follows.
        Some([&start[..], &[self.0], &[0; 6]].concat().into())
    }

    /// Whether the stored image's rows are the upright image's columns.
    const fn swaps_axes(self) -> bool {
        self.0 >= 5
    }

    /// The width and height after turning.
    pub const fn upright_size(self, width: usize, height: usize) -> (usize, usize) {
        if self.swaps_axes() { (height, width) } else { (width, height) }
    }

    /// Where a pixel of the upright image is in the stored image, which has this size.
    pub const fn stored_position(
        self,
        x: usize,
        y: usize,
        width: usize,
        height: usize,
    ) -> (usize, usize) {
        let mirrors_x = matches!(self.0, 2 | 3 | 7 | 8);
        let mirrors_y = matches!(self.0, 3 | 4 | 6 | 7);

        let (x, y) = if self.swaps_axes() { (y, x) } else { (x, y) };
        let x = if mirrors_x { width - 1 - x } else { x };
        let y = if mirrors_y { height - 1 - y } else { y };
        (x, y)
    }
}
