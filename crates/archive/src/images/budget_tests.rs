//! An image's metadata and its number of chunks can't make a parser use much stack or memory.

use bytes::Bytes;
use img_parts::png::PngChunk;

use super::orientation::Orientation;
use super::{Kind, fit, without_metadata};

fn png_chunk(kind: [u8; 4], contents: Vec<u8>) -> Vec<u8> {
    PngChunk::new(kind, contents.into()).encoder().bytes().to_vec()
}

fn png(chunks: &[u8]) -> Bytes {
    let header = png_chunk(*b"IHDR", b"\0\0\0\x02\0\0\0\x01\x08\0\0\0\0".to_vec());
    let end = png_chunk(*b"IEND", Vec::new());
    [&b"\x89PNG\r\n\x1a\n"[..], &header, chunks, &end].concat().into()
}

fn riff_chunk(id: &[u8], contents: &[u8]) -> Vec<u8> {
    [id, &(contents.len() as u32).to_le_bytes(), contents].concat()
}

#[test]
fn images_with_very_many_chunks_are_refused() {
    let png_chunks = png_chunk(*b"IDAT", Vec::new()).repeat(250_000);
    let webp_chunks = riff_chunk(b"ANMF", b"").repeat(250_000);
    let list = riff_chunk(b"LIST", &[&b"INFO"[..], &webp_chunks].concat());
    let webp = |chunks: &[u8]| Bytes::from(riff_chunk(b"RIFF", &[&b"WEBP"[..], chunks].concat()));

    for image in [png(&png_chunks), webp(&webp_chunks), webp(&list)] {
        assert!(without_metadata(&image).is_none());
        assert!(fit(&image, Kind::Photo).unwrap_err().contains("chunks"));
    }
}

#[test]
fn orientation_is_read_without_following_nested_exif_directories() {
    // The first directory has the orientation 6. It and each later one point to the next.
    let mut exif = b"MM\0\x2a\0\0\0\x08\0\x02\x01\x12\0\x03\0\0\0\x01\0\x06\0\0".to_vec();
    for _ in 0..100_000 {
        let next_directory = exif.len() as u32 + 16;
        exif.extend(b"\x87\x69\0\x04\0\0\0\x01");
        exif.extend(next_directory.to_be_bytes());
        exif.extend([0, 0, 0, 0, 0, 1]);
    }
    assert_eq!(Orientation::of(&png(&png_chunk(*b"eXIf", exif))), Orientation(6));
}

#[test]
fn orientation_is_read_in_little_endian_order_too() {
    let exif = b"II\x2a\0\x08\0\0\0\x01\0\x12\x01\x03\0\x01\0\0\0\x08\0\0\0\0\0\0\0".to_vec();
    assert_eq!(Orientation::of(&png(&png_chunk(*b"eXIf", exif))), Orientation(8));
}
