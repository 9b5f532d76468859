//! Prepares images for chat: measures them, makes thumbnails, removes metadata, and shrinks profile
//! photos and custom emoji. Servers never decode images, so uploads and imports do this work.

mod orientation;
mod pixels;
mod strip;

use bytes::Bytes;
use chatty_protocol::types::file::Dimensions;
use chatty_protocol::types::image::check_image;

use orientation::Orientation;
use pixels::Pixels;
pub use strip::is_unsupported_photo;

/// The largest image that an import reads into memory.
pub const SOURCE_BYTES_MAX: usize = 32 << 20;
/// The length of a thumbnail's longer side in pixels.
const THUMBNAIL_SIDE: usize = 720;
/// The longer sides that [`fit`] tries. The smallest fits even without compression.
const PHOTO_SIDES: &[usize] = &[256, 192, 128, 96, 56];
const EMOJI_SIDES: &[usize] = &[128, 96, 56];

/// What a small image is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A user's profile.
    Photo,
    /// A custom emoji.
    Emoji,
}

/// What clients show of an attachment before they load it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Preview {
    /// The width and height once the image is turned upright. `None` if it is not an image.
    pub dimensions: Option<Dimensions>,
    /// An upright thumbnail, if it is a common kind of JPEG that is too large to be shown itself.
    pub thumbnail: Option<Vec<u8>>,
}

/// Measures an attachment, and makes a thumbnail if it is a large JPEG.
pub fn preview(image: impl Into<Bytes>) -> Preview {
    let image: Bytes = image.into();
    let orientation = Orientation::of(&image);
    let dimensions = dimensions(&image, orientation);

    let is_large =
        dimensions.is_some_and(|size| size.width.max(size.height) as usize > THUMBNAIL_SIDE);
    let thumbnail = if is_large { jpeg_thumbnail(&image, orientation) } else { None };
    Preview { dimensions, thumbnail }
}

fn jpeg_thumbnail(image: &[u8], orientation: Orientation) -> Option<Vec<u8>> {
    let pixels = Pixels::of_jpeg(image, THUMBNAIL_SIDE)?;
    pixels.shrunk(THUMBNAIL_SIDE, orientation)?.to_jpeg()
}

fn dimensions(image: &[u8], orientation: Orientation) -> Option<Dimensions> {
    let stored =
        imagesize::blob_size(image).ok().filter(|size| size.width > 0 && size.height > 0)?;
    let (width, height) = orientation.upright_size(stored.width, stored.height);
    Some(Dimensions { width: width.try_into().ok()?, height: height.try_into().ok()? })
}

/// A JPEG, PNG or WebP image without metadata, or `None` if it is malformed. Other formats are
/// returned unchanged.
pub fn without_metadata(image: &Bytes) -> Option<Bytes> {
    strip::strip(image.clone(), Orientation::of(image))
}

/// Removes an image's metadata, and shrinks it if servers would refuse it. An animation that is
/// shrunk keeps only its first frame.
///
/// # Errors
/// What is wrong with the image.
pub fn fit(image: &[u8], kind: Kind) -> Result<Vec<u8>, &'static str> {
    if image.len() > SOURCE_BYTES_MAX {
        return Err("the image is larger than 32 MiB");
    }
    let image = without_metadata(&Bytes::copy_from_slice(image)).ok_or("the image is damaged")?;
    if check_image(&image).is_ok() {
        return Ok(image.into());
    }

    let sides = match kind {
        Kind::Photo => PHOTO_SIDES,
        Kind::Emoji => EMOJI_SIDES,
    };
    let largest = Pixels::decode(&image, sides[0])?.shrunk(sides[0], Orientation::of(&image));

    for &side in sides {
        if let Some(largest) = &largest
            && let Some(small) = encode_shrunk(largest, side)
            && check_image(&small).is_ok()
        {
            return Ok(small);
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
