//! Decodes, shrinks and encodes images, in bounded time and memory.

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

const JPEG_QUALITY: u8 = 80;
const DEFLATE_LEVEL: u8 = 9;
/// The most pixels of a sequential JPEG, which is decoded at an eighth of its size.
const SEQUENTIAL_PIXELS_MAX: usize = 250_000_000;
/// The most pixels of a progressive JPEG, for which the decoder needs up to six bytes each.
const PROGRESSIVE_PIXELS_MAX: usize = 25_000_000;
/// The most pixels of a PNG or a GIF, for which the decoder needs up to 20 bytes each.
const LOSSLESS_PIXELS_MAX: usize = 9_000_000;
/// Each scan takes a pass over all pixels, however few bytes it has. Encoders write about ten.
const SCANS_MAX: usize = 32;
/// A larger colour profile is left out.
const PROFILE_BYTES_MAX: usize = 16 << 10;
/// The chunks that are decoded. Others can be compressed too, and expand without a useful limit.
const PNG_CHUNKS: [&[u8; 4]; 5] = [b"IHDR", b"PLTE", b"tRNS", b"IDAT", b"IEND"];
/// The number of channels of an image with transparency.
const RGBA: usize = 4;

/// A decoded image, row by row.
pub(super) struct Pixels {
    pub(super) bytes: Vec<u8>,
    /// 1 for grey, 3 for RGB, or [`RGBA`].
    channels: usize,
    /// The width and the height.
    pub(super) size: (usize, usize),
    /// The ICC colour profile of a JPEG.
    profile: Option<Vec<u8>>,
}

/// A size of the same shape whose longer side is at most `side`.
fn within(size: (usize, usize), side: usize) -> (usize, usize) {
    let (width, height) = size;
    let longer = width.max(height).max(side);
    ((width * side).div_ceil(longer), (height * side).div_ceil(longer))
}

/// The rows or columns of the original that row or column `at` covers, when a side of `large`
/// pixels is shrunk to `small`.
fn covered(at: usize, small: usize, large: usize) -> Range<usize> {
    let start = at * large / small;
    let end = ((at + 1) * large).div_ceil(small);
    start..end
}

impl Pixels {
    pub(super) const fn rgba(bytes: Vec<u8>, size: (usize, usize)) -> Self {
        Self { bytes, channels: RGBA, size, profile: None }
    }

    /// Decodes the first frame of an image that will be shrunk to `side`.
    pub(super) fn decode(image: &Bytes, side: usize) -> Result<Self, &'static str> {
        let decoded = match sniff(image) {
            Some("image/jpeg") => Self::of_jpeg(image, side),
            Some("image/png") => Self::of_png(image),
            Some("image/gif") => Self::of_gif(image),
            _ => return Err("only PNG, JPEG and GIF images can be scaled down"),
        };
        decoded.ok_or("the image is damaged, is of an unusual kind, or has too many pixels")
    }

    pub(super) fn of_jpeg(image: &[u8], side: usize) -> Option<Self> {
        let mut decoder = Decoder::new(image);
        decoder.read_info().ok()?;
        let info = decoder.info()?;
        let channels = match info.pixel_format {
            PixelFormat::L8 => 1,
            PixelFormat::RGB24 => 3,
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

        let (width, height) = within((width, height), side);
        let (width, height) = decoder.scale(width as u16, height as u16).ok()?;
        let bytes = decoder.decode().ok()?;
        let profile = decoder.icc_profile().filter(|profile| profile.len() <= PROFILE_BYTES_MAX);
        Some(Self { bytes, channels, size: (width.into(), height.into()), profile })
    }

    fn of_png(image: &Bytes) -> Option<Self> {
        let mut png = Png::from_bytes(image.clone()).ok()?;
        png.chunks_mut().retain(|chunk| PNG_CHUNKS.contains(&&chunk.kind()));
        let options = DecoderOptions::default().png_set_strip_to_8bit(true);
        let mut decoder =
            PngDecoder::new_with_options(ZCursor::new(png.encoder().bytes()), options);
        decoder.decode_headers().ok()?;

        let size = decoder.dimensions().filter(|size| size.0 * size.1 <= LOSSLESS_PIXELS_MAX)?;
        let bytes = decoder.decode_raw().ok()?;
        let channels = decoder.colorspace()?.num_components();
        if channels == 2 {
            // The encoders here can't write grey with transparency, so it becomes RGBA.
            let pixels = bytes.as_chunks().0.iter();
            let rgba = pixels.flat_map(|&[grey, alpha]| [grey, grey, grey, alpha]).collect();
            return Some(Self::rgba(rgba, size));
        }
        Some(Self { bytes, channels, size, profile: None })
    }

    fn of_gif(image: &[u8]) -> Option<Self> {
        let mut options = gif::DecodeOptions::new();
        options.set_color_output(gif::ColorOutput::RGBA);
        let limit = ((LOSSLESS_PIXELS_MAX * RGBA) as u64).try_into().ok()?;
        options.set_memory_limit(gif::MemoryLimit::Bytes(limit));
        let mut decoder = options.read_info(image).ok()?;
        let frame = decoder.read_next_frame().ok()??;
        Some(Self::rgba(frame.buffer.to_vec(), (frame.width.into(), frame.height.into())))
    }

    /// Shrinks the longer side to at most `side` by averaging, and turns the image upright.
    pub(super) fn shrunk(&self, side: usize, orientation: Orientation) -> Option<Self> {
        let (small_width, small_height) = within(self.size, side);
        let (width, height) = orientation.upright_size(small_width, small_height);
        let channels = self.channels;

        let mut bytes = Vec::with_capacity(width * height * channels);
        for upright_y in 0..height {
            for upright_x in 0..width {
                let (x, y) =
                    orientation.stored_position(upright_x, upright_y, small_width, small_height);
                let columns = covered(x, small_width, self.size.0);
                let rows = covered(y, small_height, self.size.1);
                self.push_average(columns, rows, &mut bytes)?;
            }
        }
        Some(Self { bytes, channels, size: (width, height), profile: self.profile.clone() })
    }

    /// Appends one pixel to `out`: the average of a rectangle. Returns `None` if the image lacks
    /// those pixels.
    fn push_average(
        &self,
        columns: Range<usize>,
        rows: Range<usize>,
        out: &mut Vec<u8>,
    ) -> Option<()> {
        let channels = self.channels;
        let mut sums = [0_u64; 3];
        let mut weight = 0_u64;
        for row in rows.clone() {
            let start = (row * self.size.0 + columns.start) * channels;
            let end = (row * self.size.0 + columns.end) * channels;
            for pixel in self.bytes.get(start..end)?.chunks(channels) {
                // The colour of a transparent pixel must not darken its neighbours.
                let alpha = pixel.get(RGBA - 1).map_or(1, |alpha| u64::from(*alpha));
                weight += alpha;
                for (sum, value) in sums.iter_mut().zip(pixel) {
                    *sum += u64::from(*value) * alpha;
                }
            }
        }

        out.extend(sums.iter().take(channels).map(|sum| (sum / weight.max(1)) as u8));
        if channels == RGBA {
            let area = (rows.len() * columns.len()) as u64;
            out.push(weight.checked_div(area)? as u8);
        }
        Some(())
    }

    pub(super) fn is_opaque(&self) -> bool {
        self.channels != RGBA || self.bytes.chunks(RGBA).all(|pixel| pixel.ends_with(&[u8::MAX]))
    }

    pub(super) fn to_jpeg(&self) -> Option<Vec<u8>> {
        let colors = match self.channels {
            1 => ColorType::Luma,
            RGBA => ColorType::Rgba,
            _ => ColorType::Rgb,
        };
        let mut image = Vec::new();
        let mut encoder = Encoder::new(&mut image, JPEG_QUALITY);
        if let Some(profile) = &self.profile {
            encoder.add_icc_profile(profile).ok()?;
        }
        encoder.encode(&self.bytes, self.size.0 as u16, self.size.1 as u16, colors).ok()?;
        Some(image)
    }

    /// Encodes an RGBA image. `zune_png` has an encoder too, but it doesn't compress.
    pub(super) fn to_png(&self) -> Vec<u8> {
        let [width, height] = [self.size.0, self.size.1].map(|side| (side as u32).to_be_bytes());
        // Eight bits per channel, colour type 6 (RGBA), default compression and filters, and no
        // interlacing.
        let header = [&width[..], &height, &[8, 6, 0, 0, 0]].concat();

        // Each row starts with a zero, which selects the filter "none".
        let rows = self.bytes.chunks(self.size.0 * RGBA).flat_map(|row| [&[0], row].concat());
        let data =
            miniz_oxide::deflate::compress_to_vec_zlib(&rows.collect::<Vec<_>>(), DEFLATE_LEVEL);

        let mut image = b"\x89PNG\r\n\x1a\n".to_vec();
        for (kind, contents) in [(b"IHDR", header), (b"IDAT", data), (b"IEND", Vec::new())] {
            image.extend(PngChunk::new(*kind, contents.into()).encoder().bytes());
        }
        image
    }
}
