//! Removes metadata from images without re-encoding them.
//!
//! A location can be in Exif, XMP, IPTC, comments, a vendor's own block, or a second image or video
//! after the end. So only the blocks that affect the picture are kept, and the orientation is
//! written anew.

use bytes::{Bytes, BytesMut};
use chatty_protocol::types::file::sniff;
use img_parts::ImageEXIF as _;
use img_parts::jpeg::markers::{APP0, APP1, APP2, APP14, APP15, COM, EOI, JPG0, RST0, RST7, SOS};
use img_parts::png::Png;
use img_parts::riff::RiffContent;
use img_parts::webp::{CHUNK_VP8X, WebP};

use super::orientation::Orientation;

/// The PNG chunks for pixels, transparency, colour and animation.
const PNG_CHUNKS: [&[u8; 4]; 18] = [
    b"IHDR", b"PLTE", b"IDAT", b"IEND", b"tRNS", b"bKGD", b"pHYs", b"sBIT", b"gAMA", b"cHRM",
    b"sRGB", b"iCCP", b"cICP", b"mDCV", b"cLLI", b"acTL", b"fcTL", b"fdAT",
];
/// The WebP chunks for the same (RFC 9649, section 2.7).
const WEBP_CHUNKS: [&[u8; 4]; 7] = [b"VP8X", b"VP8 ", b"VP8L", b"ALPH", b"ICCP", b"ANIM", b"ANMF"];
/// The flag in the `VP8X` chunk that announces XMP.
const WEBP_HAS_XMP: u8 = 0b100;
/// The length of a JFIF header up to the size of its thumbnail.
const JFIF_HEADER_BYTES: usize = 12;

/// See [`super::without_metadata`].
pub fn strip(image: Bytes, orientation: Orientation) -> Option<Bytes> {
    match sniff(&image) {
        Some("image/jpeg") => strip_jpeg(&image, orientation.to_exif()).map(Bytes::from),
        Some("image/png") => strip_png(image, orientation.to_exif()),
        Some("image/webp") => strip_webp(image, orientation.to_exif()),
        _ => Some(image),
    }
}

/// Whether a file starts like a photo whose metadata can't be removed: HEIF, AVIF, JPEG XL, TIFF, or a
/// camera's raw format.
pub fn is_unsupported_photo(head: &[u8]) -> bool {
    let brands: [&[u8]; 7] = [b"hei", b"hev", b"mif", b"msf", b"avif", b"avis", b"crx "];
    let signatures: [&[u8]; 6] =
        [b"II*\0", b"MM\0*", b"IIRO", b"IIU\0", b"FUJIFILMCCD-RAW", b"\0\0\0\x0cJXL "];
    let brand = head.get(4..).and_then(|rest| rest.strip_prefix(b"ftyp")).unwrap_or_default();
    brands.iter().any(|known| brand.starts_with(known))
        || signatures.iter().any(|known| head.starts_with(known))
}

/// Walks the segments itself (ITU-T T.81, annex B), because `img_parts` keeps everything after the
/// first scan's header as one block.
fn strip_jpeg(image: &[u8], mut exif: Option<Bytes>) -> Option<Vec<u8>> {
    let (start, mut rest) = image.split_at_checked(2)?;
    let mut stripped = Vec::with_capacity(image.len());
    stripped.extend(start);

    loop {
        let (&[_, marker], after) = rest[find_marker(rest)?..].split_first_chunk()?;
        if marker == EOI {
            stripped.extend([0xff, EOI]);
            return Some(stripped);
        }

        let (segment, after) =
            after.split_at_checked(u16::from_be_bytes(*after.first_chunk()?).into())?;
        let contents = segment.get(2..)?;
        let retained = match marker {
            APP0 if contents.starts_with(b"JFIF\0") => {
                contents.get(..JFIF_HEADER_BYTES).map(|header| [header, &[0, 0]].concat())
            }
            APP1 if contents.starts_with(b"Exif\0") => {
                exif.take().map(|exif| [&b"Exif\0\0"[..], &exif].concat())
            }
            APP2 if contents.starts_with(b"ICC_PROFILE\0") => Some(contents.to_vec()),
            APP14 if contents.starts_with(b"Adobe") => Some(contents.to_vec()),
            APP0..=APP15 | JPG0..=COM => None,
            _ => Some(contents.to_vec()),
        };

        if let Some(retained) = retained {
            stripped.extend([0xff, marker]);
            stripped.extend(u16::try_from(retained.len() + 2).ok()?.to_be_bytes());
            stripped.extend(retained);
        }

        let (scan, after) = after.split_at(if marker == SOS { find_marker(after)? } else { 0 });
        stripped.extend(scan);
        rest = after;
    }
}

/// The number of scans in a JPEG's main image.
pub fn count_scans(image: &[u8]) -> usize {
    let mut rest = image.get(2..).unwrap_or_default();
    let mut scans = 0;
    while let Some(at) = find_marker(rest)
        && let [_, marker, high, low, ..] = rest[at..]
        && marker != EOI
    {
        scans += usize::from(marker == SOS);
        rest =
            rest.get(at + 2 + usize::from(u16::from_be_bytes([high, low]))..).unwrap_or_default();
    }
    scans
}

/// The position of the next marker, skipping padding and what may occur inside a scan.
fn find_marker(bytes: &[u8]) -> Option<usize> {
    bytes.windows(2).position(|pair| pair[0] == 0xff && !matches!(pair[1], 0 | 0xff | RST0..=RST7))
}

fn strip_png(image: Bytes, exif: Option<Bytes>) -> Option<Bytes> {
    let mut png = Png::from_bytes(image).ok()?;
    png.chunks_mut().retain(|chunk| PNG_CHUNKS.contains(&&chunk.kind()));
    png.set_exif(exif);
    Some(png.encoder().bytes())
}

fn strip_webp(image: Bytes, exif: Option<Bytes>) -> Option<Bytes> {
    let mut webp = WebP::from_bytes(image).ok()?;
    webp.chunks_mut().retain(|chunk| WEBP_CHUNKS.contains(&&chunk.id()));
    let header = webp.chunks_mut().iter_mut().find(|chunk| chunk.id() == CHUNK_VP8X);
    if let Some(RiffContent::Data(header)) = header.map(|chunk| chunk.content_mut()) {
        let mut changed = BytesMut::from(&header[..]);
        *changed.first_mut()? &= !WEBP_HAS_XMP;
        *header = changed.freeze();
    }
    webp.set_exif(exif);
    Some(webp.encoder().bytes())
}
