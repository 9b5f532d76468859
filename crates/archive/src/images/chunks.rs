//! Limits the number of *chunks*, the blocks of which a PNG or WebP file consists.
//!
//! An empty chunk takes a few bytes in the file, but many times that once it is parsed. So chunks
//! are counted before the file is parsed.

use chatty_protocol::types::file::sniff;

/// The most chunks of an image. A PNG of 128 MiB usually has up to 16,384, and an animation one or
/// two for each frame.
const CHUNKS_MAX: usize = 200_000;
/// The size of the signature before a PNG's first chunk.
const PNG_HEADER_BYTES: usize = 8;
/// The size of a PNG chunk's length, type and checksum.
const PNG_OVERHEAD_BYTES: usize = 12;
/// The size of the header before a WebP image's first chunk.
const WEBP_HEADER_BYTES: usize = 12;
/// The size of a WebP chunk's type and length.
const WEBP_OVERHEAD_BYTES: usize = 8;

const TOO_MANY: &str = "the image has too many chunks or frames";

/// Checks that an image has few enough chunks to be parsed. Formats without chunks pass.
///
/// # Errors
/// The image has too many chunks, or nested ones. The error is a text for the user.
pub fn check_chunks(image: &[u8]) -> Result<(), &'static str> {
    match sniff(image) {
        Some("image/png") => check_png(image),
        Some("image/webp") => check_webp(image),
        _ => Ok(()),
    }
}

fn check_png(image: &[u8]) -> Result<(), &'static str> {
    let mut rest = image.get(PNG_HEADER_BYTES..).unwrap_or_default();
    for _ in 0..=CHUNKS_MAX {
        let ([length, kind, ..], _) = rest.as_chunks::<4>() else { return Ok(()) };
        if kind == b"IEND" {
            return Ok(());
        }

        let length = u32::from_be_bytes(*length) as usize;
        rest = rest.get(length.saturating_add(PNG_OVERHEAD_BYTES)..).unwrap_or_default();
    }
    Err(TOO_MANY)
}

fn check_webp(image: &[u8]) -> Result<(), &'static str> {
    // The file is itself one chunk, and whatever follows that is not parsed.
    let ([_, file_length, ..], _) = image.as_chunks::<4>() else { return Ok(()) };
    let end = (u32::from_le_bytes(*file_length) as usize).saturating_add(WEBP_OVERHEAD_BYTES);
    let mut rest = image.get(WEBP_HEADER_BYTES..end).unwrap_or_default();

    for _ in 0..=CHUNKS_MAX {
        let ([kind, length, ..], _) = rest.as_chunks::<4>() else { return Ok(()) };
        // WebP has no lists of chunks, but other RIFF formats do, so the parser would enter them.
        if matches!(kind, b"RIFF" | b"LIST" | b"seqt") {
            return Err("the image has nested chunks");
        }

        let length = u32::from_le_bytes(*length) as usize;
        let padding = length % 2;
        rest = rest.get(length.saturating_add(WEBP_OVERHEAD_BYTES + padding)..).unwrap_or_default();
    }
    Err(TOO_MANY)
}
