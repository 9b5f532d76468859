//! Makes the thumbnail of a JPEG photo. Servers decode nothing, so the sender has to.

use jpeg_decoder::{CodingProcess, Decoder, PixelFormat};
use jpeg_encoder::{ColorType, Encoder};

use super::orientation::Orientation;
use super::strip::count_scans;

/// The length of a thumbnail's longer side in pixels.
const SIDE_MAX: usize = 720;
const QUALITY: u8 = 80;
/// The most pixels of a sequential image, which is decoded at an eighth of its size.
const SEQUENTIAL_PIXELS_MAX: usize = 250_000_000;
/// The most pixels of a progressive image, for which the decoder needs up to six bytes each.
const PROGRESSIVE_PIXELS_MAX: usize = 25_000_000;
/// Each scan takes a pass over all pixels, however few bytes it has. Encoders write about ten.
const SCANS_MAX: usize = 32;
/// A larger colour profile is left out.
const PROFILE_BYTES_MAX: usize = 16 << 10;

/// An upright thumbnail. `None` if the image is not a common kind of JPEG, or is small enough to be
/// shown itself.
pub fn of_jpeg(image: &[u8], orientation: Orientation) -> Option<Vec<u8>> {
    let mut decoder = Decoder::new(image);
    decoder.read_info().ok()?;
    let info = decoder.info()?;
    let (channels, colors) = match info.pixel_format {
        PixelFormat::L8 => (1, ColorType::Luma),
        PixelFormat::RGB24 => (3, ColorType::Rgb),
        PixelFormat::L16 | PixelFormat::CMYK32 => return None,
    };
    let pixels_max = match info.coding_process {
        CodingProcess::DctSequential => SEQUENTIAL_PIXELS_MAX,
        CodingProcess::DctProgressive => PROGRESSIVE_PIXELS_MAX,
        CodingProcess::Lossless => return None,
    };
    let (width, height) = (usize::from(info.width), usize::from(info.height));
    if width.max(height) <= SIDE_MAX
        || width * height > pixels_max
        || count_scans(image) > SCANS_MAX
    {
        return None;
    }
    let shrink = |side: usize| (side * SIDE_MAX).div_ceil(width.max(height));
    let size = (shrink(width), shrink(height));
    let (width, height) = decoder.scale(size.0 as u16, size.1 as u16).ok()?;
    let decoded =
        Pixels { bytes: decoder.decode().ok()?, channels, size: (width.into(), height.into()) };
    let small = decoded.shrunk(size, orientation)?;

    let mut thumbnail = Vec::new();
    let mut encoder = Encoder::new(&mut thumbnail, QUALITY);
    if let Some(profile) = decoder.icc_profile().filter(|it| it.len() <= PROFILE_BYTES_MAX) {
        encoder.add_icc_profile(&profile).ok()?;
    }
    let (width, height) = orientation.upright_size(size.0, size.1);
    encoder.encode(&small, width as u16, height as u16, colors).ok()?;
    Some(thumbnail)
}

/// A decoded image, row by row.
struct Pixels {
    bytes: Vec<u8>,
    channels: usize,
    size: (usize, usize),
}

impl Pixels {
    /// Shrinks the image to `size` by averaging, and then turns it upright.
    fn shrunk(&self, size: (usize, usize), orientation: Orientation) -> Option<Vec<u8>> {
        let covered = |at: usize, small: usize, large: usize| {
            at * large / small..((at + 1) * large).div_ceil(small)
        };
        let (width, height) = orientation.upright_size(size.0, size.1);
        let mut small = Vec::with_capacity(width * height * self.channels);
        for (x, y) in (0..height).flat_map(|y| (0..width).map(move |x| (x, y))) {
            let (x, y) = orientation.stored_position(x, y, size.0, size.1);
            let (columns, rows) =
                (covered(x, size.0, self.size.0), covered(y, size.1, self.size.1));
            for channel in 0..self.channels {
                let mut sum = 0;
                for row in rows.clone() {
                    for column in columns.clone() {
                        let at = (row * self.size.0 + column) * self.channels + channel;
                        sum += usize::from(*self.bytes.get(at)?);
                    }
                }
                small.push(sum.checked_div(rows.len() * columns.len())? as u8);
            }
        }
        Some(small)
    }
}
