//! Decodes, shrinks and encodes images, to make thumbnails, profile photos and custom emoji.
//!
//! A small file can describe a huge image, so each format has limits that bound the time and the
//! memory that decoding takes.
//!
//! A *size* is a `(width, height)` in pixels. An image is shrunk to fit a square, whose side is
//! `side_max` pixels long.

use std::num::NonZeroU64;
use std::ops::Range;

use bytes::Bytes;
use chatty_protocol::types::file::sniff;
use img_parts::png::{Png, PngChunk};
use jpeg_decoder::{CodingProcess, Decoder, PixelFormat};
use jpeg_encoder::{ColorType, Encoder};
use zune_png::PngDecoder;
use zune_png::zune_core::bytestream::ZCursor;
use zune_png::zune_core::options::DecoderOptions;

use super::orientation::Orientation;
use super::strip::count_scans;

/// The quality of the JPEGs that are written, out of 100.
const JPEG_QUALITY: u8 = 80;
/// The compression level of the PNGs that are written.
const DEFLATE_LEVEL: u8 = 9;
/// The most pixels of a sequential JPEG, which is decoded at an eighth of its size.
const SEQUENTIAL_PIXELS_MAX: usize = 250_000_000;
/// The most pixels of a progressive JPEG, for which the decoder needs up to six bytes each.
const PROGRESSIVE_PIXELS_MAX: usize = 25_000_000;
/// The most pixels of a PNG or a GIF, for which the decoder needs up to 20 bytes each.
const LOSSLESS_PIXELS_MAX: usize = 9_000_000;
/// The most scans of a JPEG. A scan is a block of compressed data that costs the decoder a pass
/// over all pixels, however few bytes it has. Encoders write about ten.
const SCANS_MAX: usize = 32;
/// The maximum size of a JPEG's colour profile. A larger one is left out.
const PROFILE_BYTES_MAX: usize = 16 << 10;
/// The chunks of a PNG that are decoded: its header, palette, transparency, pixels and end. Other
/// chunks can be compressed too, and would expand without a useful limit.
const PNG_CHUNKS: [&[u8; 4]; 5] = [b"IHDR", b"PLTE", b"tRNS", b"IDAT", b"IEND"];

// The number of channels in each kind of pixel. Alpha, the opacity, is the last channel.
const GREY: usize = 1;
const GREY_ALPHA: usize = 2;
const RGB: usize = 3;
const RGBA: usize = 4;

/// A decoded image.
pub(super) struct Pixels {
    /// The pixels, row by row, with one byte for each channel.
    pub(super) bytes: Vec<u8>,
    /// [`GREY`], [`RGB`] or [`RGBA`].
    channels: usize,
    /// The width and the height.
    pub(super) size: (usize, usize),
    /// The ICC colour profile of a JPEG.
    profile: Option<Vec<u8>>,
}

/// Scales a size down until its longer side is at most `side_max`, and keeps its aspect ratio.
fn shrunk_size(size: (usize, usize), side_max: usize) -> (usize, usize) {
    let (width, height) = size;
    // Both sides are multiplied by `side_max / divisor`, which is 1 if the size already fits.
    let divisor = width.max(height).max(side_max);
    ((width * side_max).div_ceil(divisor), (height * side_max).div_ceil(divisor))
}

/// The columns of the original that become column `index`, when a width of `original_length` is
/// shrunk to `shrunk_length`. It works the same for rows.
fn original_range(index: usize, shrunk_length: usize, original_length: usize) -> Range<usize> {
    let start = index * original_length / shrunk_length;
    let end = ((index + 1) * original_length).div_ceil(shrunk_length);
    start..end
}

impl Pixels {
    pub(super) const fn rgba(bytes: Vec<u8>, size: (usize, usize)) -> Self {
        Self { bytes, channels: RGBA, size, profile: None }
    }

    /// Decodes an image, or the first frame of an animation. `side_max` is what the caller will
    /// shrink it to, which saves work for a JPEG. The error is a text for the user.
    pub(super) fn decode(image: &Bytes, side_max: usize) -> Result<Self, &'static str> {
        let decoded = match sniff(image) {
            Some("image/jpeg") => Self::decode_jpeg(image, side_max),
            Some("image/png") => Self::decode_png(image),
            Some("image/gif") => Self::decode_gif(image),
            _ => return Err("only PNG, JPEG and GIF images can be scaled down"),
        };
        decoded.ok_or("the image is damaged, is of an unusual kind, or has too many pixels")
    }

    /// Decodes a JPEG at the smallest scale that can still be shrunk to `side_max`. Returns `None`
    /// if the JPEG is damaged, is of an unusual kind, or exceeds a limit.
    pub(super) fn decode_jpeg(image: &[u8], side_max: usize) -> Option<Self> {
        let mut decoder = Decoder::new(image);
        decoder.read_info().ok()?;
        let info = decoder.info()?;
        let channels = match info.pixel_format {
            PixelFormat::L8 => GREY,
            PixelFormat::RGB24 => RGB,
            PixelFormat::L16 | PixelFormat::CMYK32 => return None,
        };

        let pixels_max = match info.coding_process {
            CodingProcess::DctSequential => SEQUENTIAL_PIXELS_MAX,
            CodingProcess::DctProgressive => PROGRESSIVE_PIXELS_MAX,
            CodingProcess::Lossless => return None,
        };
        let width = usize::from(info.width);
        let height = usize::from(info.height);
        if width * height > pixels_max || count_scans(image) > SCANS_MAX {
            return None;
        }

        // The decoder can only scale by 1/2, 1/4 or 1/8, so the result may be larger than wanted.
        let (wanted_width, wanted_height) = shrunk_size((width, height), side_max);
        let (scaled_width, scaled_height) =
            decoder.scale(wanted_width as u16, wanted_height as u16).ok()?;
        let size = (usize::from(scaled_width), usize::from(scaled_height));

        let bytes = decoder.decode().ok()?;
        let profile = decoder.icc_profile().filter(|profile| profile.len() <= PROFILE_BYTES_MAX);
        Some(Self { bytes, channels, size, profile })
    }

    fn decode_png(image: &Bytes) -> Option<Self> {
        let mut png = Png::from_bytes(image.clone()).ok()?;
        png.chunks_mut().retain(|chunk| PNG_CHUNKS.contains(&&chunk.kind()));
        let options = DecoderOptions::default().png_set_strip_to_8bit(true);
        let mut decoder =
            PngDecoder::new_with_options(ZCursor::new(png.encoder().bytes()), options);
        decoder.decode_headers().ok()?;

        let size = decoder
            .dimensions()
            .filter(|&(width, height)| width * height <= LOSSLESS_PIXELS_MAX)?;
        let bytes = decoder.decode_raw().ok()?;
        let channels = decoder.colorspace()?.num_components();
        if channels == GREY_ALPHA {
            // The encoders here can't write grey with transparency, so it becomes RGBA.
            let (pixels, _) = bytes.as_chunks::<GREY_ALPHA>();
            let rgba = pixels.iter().flat_map(|&[grey, alpha]| [grey, grey, grey, alpha]).collect();
            return Some(Self::rgba(rgba, size));
        }
        Some(Self { bytes, channels, size, profile: None })
    }

    fn decode_gif(image: &[u8]) -> Option<Self> {
        let mut options = gif::DecodeOptions::new();
        options.set_color_output(gif::ColorOutput::RGBA);
        let bytes_max = NonZeroU64::new((LOSSLESS_PIXELS_MAX * RGBA) as u64)?;
        options.set_memory_limit(gif::MemoryLimit::Bytes(bytes_max));

        let mut decoder = options.read_info(image).ok()?;
        let frame = decoder.read_next_frame().ok()??;
        Some(Self::rgba(frame.buffer.to_vec(), (frame.width.into(), frame.height.into())))
    }

    /// A copy whose longer side is at most `side_max`, and which is turned upright, that is,
    /// rotated and mirrored as `orientation` says. Each of its pixels is the average of a rectangle
    /// of the original. Returns `None` if the original has fewer pixels than its size says.
    pub(super) fn shrunk(&self, side_max: usize, orientation: Orientation) -> Option<Self> {
        let (original_width, original_height) = self.size;
        let (small_width, small_height) = shrunk_size(self.size, side_max);
        let (upright_width, upright_height) = orientation.upright_size(small_width, small_height);
        let channels = self.channels;

        let mut bytes = Vec::with_capacity(upright_width * upright_height * channels);
        for upright_y in 0..upright_height {
            for upright_x in 0..upright_width {
                // Undo the turning, and then the shrinking.
                let (small_x, small_y) =
                    orientation.stored_position(upright_x, upright_y, small_width, small_height);
                let columns = original_range(small_x, small_width, original_width);
                let rows = original_range(small_y, small_height, original_height);
                self.push_average(columns, rows, &mut bytes)?;
            }
        }

        let size = (upright_width, upright_height);
        Some(Self { bytes, channels, size, profile: self.profile.clone() })
    }

    /// Appends one pixel to `out`: the average of a rectangle. Returns `None` if the image lacks
    /// those pixels.
    fn push_average(
        &self,
        columns: Range<usize>,
        rows: Range<usize>,
        out: &mut Vec<u8>,
    ) -> Option<()> {
        let (width, _) = self.size;
        let channels = self.channels;

        // A pixel's weight is its alpha, so that the colour of a transparent pixel doesn't darken
        // its neighbours. Without an alpha channel, every pixel has the weight 1.
        let mut colour_sums = [0_u64; RGB];
        let mut total_weight = 0_u64;
        for row in rows.clone() {
            let start = (row * width + columns.start) * channels;
            let end = (row * width + columns.end) * channels;
            for pixel in self.bytes.get(start..end)?.chunks(channels) {
                let weight = pixel.get(RGBA - 1).map_or(1, |alpha| u64::from(*alpha));
                total_weight += weight;
                for (sum, value) in colour_sums.iter_mut().zip(pixel) {
                    *sum += u64::from(*value) * weight;
                }
            }
        }

        // A grey image uses only the first sum.
        out.extend(colour_sums.iter().take(channels).map(|sum| (sum / total_weight.max(1)) as u8));
        if channels == RGBA {
            let area = (rows.len() * columns.len()) as u64;
            let average_alpha = total_weight.checked_div(area)?;
            out.push(average_alpha as u8);
        }
        Some(())
    }

    pub(super) fn is_opaque(&self) -> bool {
        self.channels != RGBA || self.bytes.chunks(RGBA).all(|pixel| pixel.ends_with(&[u8::MAX]))
    }

    /// Encodes the image as a JPEG, which loses any transparency.
    pub(super) fn to_jpeg(&self) -> Option<Vec<u8>> {
        let (width, height) = self.size;
        let color_type = match self.channels {
            GREY => ColorType::Luma,
            RGBA => ColorType::Rgba,
            _ => ColorType::Rgb,
        };

        let mut image = Vec::new();
        let mut encoder = Encoder::new(&mut image, JPEG_QUALITY);
        if let Some(profile) = &self.profile {
            encoder.add_icc_profile(profile).ok()?;
        }
        encoder.encode(&self.bytes, width as u16, height as u16, color_type).ok()?;
        Some(image)
    }

    /// Encodes an RGBA image as a PNG. `zune_png` has an encoder too, but it doesn't compress.
    pub(super) fn to_png(&self) -> Vec<u8> {
        let (width, height) = self.size;
        let width_bytes = (width as u32).to_be_bytes();
        let height_bytes = (height as u32).to_be_bytes();
        // Eight bits per channel, colour type 6 (RGBA), default compression and filters, and no
        // interlacing.
        let header = [&width_bytes[..], &height_bytes, &[8, 6, 0, 0, 0]].concat();

        // Each row starts with a zero, which selects the filter "none".
        let rows = self.bytes.chunks(width * RGBA).flat_map(|row| [&[0], row].concat());
        let data =
            miniz_oxide::deflate::compress_to_vec_zlib(&rows.collect::<Vec<_>>(), DEFLATE_LEVEL);

        // The file is PNG's signature, followed by the chunks.
        let mut image = b"\x89PNG\r\n\x1a\n".to_vec();
        for (kind, contents) in [(b"IHDR", header), (b"IDAT", data), (b"IEND", Vec::new())] {
            image.extend(PngChunk::new(*kind, contents.into()).encoder().bytes());
        }
        image
    }
}
