//! Prepares images for chat. Servers never decode the images that they are sent, so the terminal
//! client does this work before an upload, and an import does it for the images in an export.
//!
//! - [`preview`] measures an attachment and makes its thumbnail.
//! - [`without_metadata`] removes private details, such as where a photo was taken.
//! - [`fit`] shrinks a profile photo or a custom emoji until servers accept it.
//!
//! A camera often stores a photo rotated or mirrored, with an *orientation* tag that says how to
//! turn it. An image is *upright* once it has been turned that way.

mod chunks;
mod orientation;
mod pixels;
mod strip;

use bytes::Bytes;
use chatty_protocol::types::file::Dimensions;
use chatty_protocol::types::image::check_image;

pub use chunks::check_chunks;
use orientation::Orientation;
use pixels::Pixels;
pub use strip::is_unsupported_photo;

/// The maximum size of an image file that an import reads into memory.
pub const SOURCE_BYTES_MAX: usize = 32 << 20;
/// The length of a thumbnail's longer side in pixels.
const THUMBNAIL_SIDE: usize = 720;
/// The lengths in pixels that [`fit`] tries for a photo's longer side, largest first. At the
/// smallest, an image is within the servers' size limit even without compression.
const PHOTO_SIDES: &[usize] = &[256, 192, 128, 96, 56];
/// Like [`PHOTO_SIDES`], for a custom emoji.
const EMOJI_SIDES: &[usize] = &[128, 96, 56];

/// What an image is used as, which decides how far [`fit`] shrinks it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A user's profile photo.
    Photo,
    /// A custom emoji.
    Emoji,
}

/// What clients show of an attachment before they load it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Preview {
    /// The width and height of the upright image. `None` if the attachment is not an image.
    pub dimensions: Option<Dimensions>,
    /// An upright thumbnail in JPEG format. `None` unless the attachment is a common kind of JPEG,
    /// and larger than a thumbnail.
    pub thumbnail: Option<Vec<u8>>,
}

/// Measures an attachment, and makes a thumbnail if it is a large JPEG.
pub fn preview(image: impl Into<Bytes>) -> Preview {
    let image: Bytes = image.into();
    let orientation = Orientation::of(&image);
    let dimensions = upright_dimensions(&image, orientation);

    let is_large =
        dimensions.is_some_and(|size| size.width.max(size.height) as usize > THUMBNAIL_SIDE);
    let thumbnail = if is_large { jpeg_thumbnail(&image, orientation) } else { None };
    Preview { dimensions, thumbnail }
}

fn jpeg_thumbnail(image: &[u8], orientation: Orientation) -> Option<Vec<u8>> {
    let pixels = Pixels::decode_jpeg(image, THUMBNAIL_SIDE)?;
    pixels.shrunk(THUMBNAIL_SIDE, orientation)?.to_jpeg()
}

fn upright_dimensions(image: &[u8], orientation: Orientation) -> Option<Dimensions> {
    let stored =
        imagesize::blob_size(image).ok().filter(|size| size.width > 0 && size.height > 0)?;
    let (width, height) = orientation.upright_size(stored.width, stored.height);
    Some(Dimensions { width: width.try_into().ok()?, height: height.try_into().ok()? })
}

/// Removes the metadata of a JPEG, PNG or WebP image, except for its orientation. Returns `None` if
/// the image is malformed or fails [`check_chunks`]. Other formats are returned unchanged.
pub fn without_metadata(image: &Bytes) -> Option<Bytes> {
    check_chunks(image).ok()?;
    strip::strip(image.clone(), Orientation::of(image))
}

/// Removes an image's metadata, and shrinks it if servers would refuse it. An animation that is
/// shrunk keeps only its first frame.
///
/// # Errors
/// The image is too large, is damaged, or can't be shrunk. The error is a text for the user.
pub fn fit(image: &[u8], kind: Kind) -> Result<Vec<u8>, &'static str> {
    if image.len() > SOURCE_BYTES_MAX {
        return Err("the image is larger than 32 MiB");
    }
    check_chunks(image)?;
    let image = without_metadata(&Bytes::copy_from_slice(image)).ok_or("the image is damaged")?;
    // Servers apply the same check, which limits an image's bytes and pixels.
    if check_image(&image).is_ok() {
        return Ok(image.into());
    }

    let sides = match kind {
        Kind::Photo => PHOTO_SIDES,
        Kind::Emoji => EMOJI_SIDES,
    };
    // The original is shrunk only once. Every attempt below starts from that smaller image.
    let largest_side = sides[0];
    let upright =
        Pixels::decode(&image, largest_side)?.shrunk(largest_side, Orientation::of(&image));

    for &side in sides {
        if let Some(upright) = &upright
            && let Some(encoded) = encode_shrunk(upright, side)
            && check_image(&encoded).is_ok()
        {
            return Ok(encoded);
        }
    }
    Err("the image can't be made small enough")
}

/// Shrinks an upright image, and encodes it as a JPEG, or as a PNG if it has transparency.
fn encode_shrunk(upright: &Pixels, side: usize) -> Option<Vec<u8>> {
    let small = upright.shrunk(side, Orientation::UPRIGHT)?;
    if small.is_opaque() { small.to_jpeg() } else { Some(small.to_png()) }
}

#[cfg(test)]
mod tests;

#[cfg(test)]
mod budget_tests;
