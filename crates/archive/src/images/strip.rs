//! Removes metadata from JPEG, PNG and WebP images without re-encoding them, so that a photo
//! doesn't reveal where it was taken.
//!
//! A location can be in Exif, XMP, IPTC, comments, a vendor's own block, or a second image or video
//! after the end. So only the blocks that affect the picture are kept. Exif data is replaced with
//! new data that holds only the orientation, the tag that says how to turn the photo upright.
//!
//! PNG and WebP call their blocks *chunks*. JPEG calls them *segments* (ITU-T T.81, annex B):
//!
//! ```text
//! 0xff, marker | length: 2 bytes, which count themselves | contents
//! ```
//!
//! The marker gives the segment's type. Metadata is in the application segments `APP0` to `APP15`,
//! and in comments (`COM`). A start-of-scan segment (`SOS`) is followed by a *scan*: compressed
//! pixels that run up to the next marker. The markers for the image's start and end (`EOI`) have no
//! length and no contents.

use bytes::{Bytes, BytesMut};
use chatty_protocol::types::file::sniff;
use img_parts::ImageEXIF as _;
use img_parts::jpeg::markers::{APP0, APP1, APP2, APP14, APP15, COM, EOI, JPG0, RST0, RST7, SOS};
use img_parts::png::Png;
use img_parts::riff::RiffContent;
use img_parts::webp::{CHUNK_VP8X, WebP};

use super::orientation::Orientation;

/// The PNG chunks that are kept: those for pixels, transparency, colour and animation.
const PNG_CHUNKS: [&[u8; 4]; 18] = [
    b"IHDR", b"PLTE", b"IDAT", b"IEND", b"tRNS", b"bKGD", b"pHYs", b"sBIT", b"gAMA", b"cHRM",
    b"sRGB", b"iCCP", b"cICP", b"mDCV", b"cLLI", b"acTL", b"fcTL", b"fdAT",
];
/// The WebP chunks that are kept, which have the same purposes (RFC 9649, section 2.7).
const WEBP_CHUNKS: [&[u8; 4]; 7] = [b"VP8X", b"VP8 ", b"VP8L", b"ALPH", b"ICCP", b"ANIM", b"ANMF"];
/// The flag in the `VP8X` chunk that announces XMP.
const WEBP_HAS_XMP: u8 = 0b100;
/// The length of the fields that precede the thumbnail's width and height in a JPEG's JFIF segment.
const JFIF_HEADER_BYTES: usize = 12;
/// The size of a JPEG marker, with the `0xff` before it.
const MARKER_BYTES: usize = 2;
/// The size of a JPEG segment's length field.
const LENGTH_BYTES: usize = 2;

/// Removes all metadata from a JPEG, PNG or WebP image, and writes `orientation` back. Returns
/// `None` if the image is malformed. Other formats are returned unchanged.
pub fn strip(image: Bytes, orientation: Orientation) -> Option<Bytes> {
    match sniff(&image) {
        Some("image/jpeg") => strip_jpeg(&image, orientation.to_exif()).map(Bytes::from),
        Some("image/png") => strip_png(image, orientation.to_exif()),
        Some("image/webp") => strip_webp(image, orientation.to_exif()),
        _ => Some(image),
    }
}

/// Whether a file that starts with `head` is a photo whose metadata can't be removed: HEIF, AVIF,
/// JPEG XL, TIFF, or a camera's raw format.
pub fn is_unsupported_photo(head: &[u8]) -> bool {
    // HEIF, AVIF and Canon's raw files start with a 4-byte length, `ftyp`, and one of these brands.
    let brands: [&[u8]; 7] = [b"hei", b"hev", b"mif", b"msf", b"avif", b"avis", b"crx "];
    // TIFF in both byte orders, the raw files of Olympus, Panasonic and Fujifilm, and JPEG XL.
    let signatures: [&[u8]; 6] =
        [b"II*\0", b"MM\0*", b"IIRO", b"IIU\0", b"FUJIFILMCCD-RAW", b"\0\0\0\x0cJXL "];

    let brand = head.get(4..).and_then(|rest| rest.strip_prefix(b"ftyp")).unwrap_or_default();
    brands.iter().any(|known| brand.starts_with(known))
        || signatures.iter().any(|known| head.starts_with(known))
}

/// Copies a JPEG without its metadata. `new_exif` replaces the first Exif segment.
///
/// This function walks the segments itself, because `img_parts` keeps everything after the first
/// scan's header as one block.
fn strip_jpeg(image: &[u8], mut new_exif: Option<Bytes>) -> Option<Vec<u8>> {
    let (start_marker, mut rest) = image.split_at_checked(MARKER_BYTES)?;
    let mut stripped = Vec::with_capacity(image.len());
    stripped.extend(start_marker);

    loop {
        let marker_start = find_marker(rest)?;
        let (&[_, marker], after_marker) = rest[marker_start..].split_first_chunk()?;
        if marker == EOI {
            stripped.extend([0xff, EOI]);
            return Some(stripped);
        }

        let length = u16::from_be_bytes(*after_marker.first_chunk()?);
        let (segment, after_segment) = after_marker.split_at_checked(usize::from(length))?;
        let contents = segment.get(LENGTH_BYTES..)?;
        let retained = match marker {
            // The two zeros replace the thumbnail with an empty one.
            APP0 if contents.starts_with(b"JFIF\0") => {
                contents.get(..JFIF_HEADER_BYTES).map(|header| [header, &[0, 0]].concat())
            }
            APP1 if contents.starts_with(b"Exif\0") => {
                new_exif.take().map(|exif| [&b"Exif\0\0"[..], &exif].concat())
            }
            // These two say how to interpret the colours.
            APP2 if contents.starts_with(b"ICC_PROFILE\0") => Some(contents.to_vec()),
            APP14 if contents.starts_with(b"Adobe") => Some(contents.to_vec()),
            // All other application segments, the reserved extensions, and comments.
            APP0..=APP15 | JPG0..=COM => None,
            _ => Some(contents.to_vec()),
        };

        if let Some(retained) = retained {
            stripped.extend([0xff, marker]);
            stripped.extend(u16::try_from(LENGTH_BYTES + retained.len()).ok()?.to_be_bytes());
            stripped.extend(retained);
        }

        let scan_length = if marker == SOS { find_marker(after_segment)? } else { 0 };
        let (scan, after_scan) = after_segment.split_at(scan_length);
        stripped.extend(scan);
        rest = after_scan;
    }
}

/// The number of scans in a JPEG's main image. Each one costs a decoder a pass over all pixels.
pub fn count_scans(image: &[u8]) -> usize {
    let mut rest = image.get(MARKER_BYTES..).unwrap_or_default();
    let mut scans = 0;
    while let Some(marker_start) = find_marker(rest)
        && let [_, marker, length_high, length_low, ..] = rest[marker_start..]
        && marker != EOI
    {
        if marker == SOS {
            scans += 1;
        }
        let length = usize::from(u16::from_be_bytes([length_high, length_low]));
        rest = rest.get(marker_start + MARKER_BYTES + length..).unwrap_or_default();
    }
    scans
}

/// The position of the `0xff` that starts the next JPEG marker.
fn find_marker(bytes: &[u8]) -> Option<usize> {
    // A second `0xff` is padding. Inside a scan, a zero marks the `0xff` as data, and `RST0` to
    // `RST7` are restart points that don't end the scan.
    bytes.windows(2).position(|pair| pair[0] == 0xff && !matches!(pair[1], 0 | 0xff | RST0..=RST7))
}

fn strip_png(image: Bytes, new_exif: Option<Bytes>) -> Option<Bytes> {
    let mut png = Png::from_bytes(image).ok()?;
    png.chunks_mut().retain(|chunk| PNG_CHUNKS.contains(&&chunk.kind()));
    png.set_exif(new_exif);
    Some(png.encoder().bytes())
}

fn strip_webp(image: Bytes, new_exif: Option<Bytes>) -> Option<Bytes> {
    let mut webp = WebP::from_bytes(image).ok()?;
    webp.chunks_mut().retain(|chunk| WEBP_CHUNKS.contains(&&chunk.id()));

    // The header chunk starts with a byte of flags, which must not announce the removed XMP.
    let header_chunk = webp.chunks_mut().iter_mut().find(|chunk| chunk.id() == CHUNK_VP8X);
    if let Some(RiffContent::Data(header)) = header_chunk.map(|chunk| chunk.content_mut()) {
        let mut new_header = BytesMut::from(&header[..]);
        let flags = new_header.first_mut()?;
        *flags &= !WEBP_HAS_XMP;
        *header = new_header.freeze();
    }

    webp.set_exif(new_exif);
    Some(webp.encoder().bytes())
}
