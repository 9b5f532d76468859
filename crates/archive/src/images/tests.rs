use bytes::Bytes;
use img_parts::png::{Png, PngChunk};
use jpeg_decoder::Decoder;
use jpeg_encoder::{ColorType, Encoder};
use proptest::prelude::*;

use super::*;

const SECRET: &[u8] = b"51.5N 0.1W";
const PROFILE: &[u8] = b"a colour profile";

fn contains(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|window| window == part)
}

fn exif(orientation: u8) -> Vec<u8> {
    [&Orientation(orientation).to_exif().unwrap_or_default()[..], SECRET].concat()
}

/// A photo whose stored top left quarter is white, with a secret in every kind of block.
fn jpeg(width: u16, height: u16, orientation: u8, is_progressive: bool) -> Bytes {
    let is_white = |x, y| x < width / 2 && y < height / 2;
    let rows = (0..height).flat_map(|y| (0..width).map(move |x| 255 * u8::from(is_white(x, y))));
    let mut image = Vec::new();
    let mut encoder = Encoder::new(&mut image, 90);
    encoder.set_progressive(is_progressive);
    encoder.add_app_segment(1, [&b"Exif\0\0"[..], &exif(orientation)].concat()).unwrap();
    for number in [1, 2, 11, 13, 14] {
        encoder.add_app_segment(number, SECRET.to_vec()).unwrap();
    }
    encoder.add_icc_profile(PROFILE).unwrap();
    encoder.encode(&rows.collect::<Vec<_>>(), width, height, ColorType::Luma).unwrap();
    let end = image.split_off(image.len() - 2);
    let comment = [&[0xff, 0xfe, 0, 2 + SECRET.len() as u8][..], SECRET].concat();
    [&image[..], &comment, &end, b"\xff\xd8", SECRET, &end].concat().into()
}

fn png() -> Bytes {
    let mut png = Png::from_bytes(Bytes::from_static(b"\x89PNG\r\n\x1a\n")).unwrap();
    let chunks: [(&[u8; 4], &[u8]); 9] = [
        (b"IHDR", b"\0\0\0\x02\0\0\0\x01\x08\0\0\0\0"),
        (b"iCCP", PROFILE),
        (b"eXIf", &exif(6)),
        (b"tEXt", SECRET),
        (b"IDAT", b"pixels"),
        (b"iTXt", SECRET),
        (b"zTXt", SECRET),
        (b"caBX", SECRET),
        (b"IEND", b""),
    ];
    let chunks = chunks.map(|(kind, contents)| PngChunk::new(*kind, contents.to_vec().into()));
    png.chunks_mut().extend(chunks);
    [&png.encoder().bytes()[..], SECRET].concat().into()
}

fn webp() -> Bytes {
    let chunk = |id: &[u8], contents: &[u8]| {
        let len = (contents.len() as u32).to_le_bytes();
        [id, &len, contents, &[0][..contents.len() % 2]].concat()
    };
    let chunks = [
        b"WEBP".to_vec(),
        chunk(b"VP8X", b"\x2c\0\0\0\x01\0\0\0\0\0"),
        chunk(b"ICCP", PROFILE),
        chunk(b"VP8L", b"pixels"),
        chunk(b"EXIF", &exif(6)),
        chunk(b"XMP ", SECRET),
        chunk(b"GEO ", SECRET),
    ];
    [&chunk(b"RIFF", &chunks.concat())[..], SECRET].concat().into()
}

#[test]
fn stripping_keeps_only_the_picture_its_colours_and_its_orientation() {
    let jpegs = [false, true].map(|is_progressive| jpeg(32, 16, 6, is_progressive));
    for image in jpegs.iter().chain(&[png(), webp()]) {
        let clean = without_metadata(image).unwrap();
        assert!(!contains(&clean, SECRET) && contains(&clean, PROFILE), "{clean:?}");
        assert_eq!(Orientation::of(&clean), Orientation(6));
        assert_eq!(without_metadata(&clean), Some(clean.clone()));
        if jpegs.contains(image) {
            let [before, after] = [image, &clean].map(|it| Decoder::new(&it[..]).decode().unwrap());
            assert_eq!(before, after);
        } else {
            assert!(contains(&clean, b"pixels"));
        }
    }
    assert_eq!(without_metadata(&webp()).unwrap()[20], 0x28, "XMP is no longer announced");
    assert!(!contains(&without_metadata(&jpeg(8, 8, 1, false)).unwrap(), b"Exif"));
}

#[test]
fn truncated_images_never_keep_their_location() {
    for image in [jpeg(16, 8, 6, true), png(), webp()] {
        for len in 0..image.len() {
            let clean = without_metadata(&image.slice(..len)).unwrap_or_default();
            assert!(!contains(&clean, SECRET), "{len}: {clean:?}");
        }
    }
}

proptest! {
    #[test]
    fn damaged_images_cause_no_panic(kind in 0..3_usize, at: prop::sample::Index, byte: u8) {
        let mut image = [jpeg(16, 8, 6, true), png(), webp()][kind].to_vec();
        *at.get_mut(&mut image) = byte;
        without_metadata(&image.into());
    }
}

#[test]
fn thumbnails_are_small_and_upright() {
    // Where the stored top left corner belongs, as (right, bottom).
    let corners = [(0, 0), (1, 0), (1, 1), (0, 1), (0, 0), (1, 0), (1, 1), (0, 1)];
    for (orientation, white) in (1..).zip(corners) {
        let thumbnail = preview(jpeg(1600, 80, orientation, false)).thumbnail.unwrap();
        assert!(!contains(&thumbnail, SECRET) && contains(&thumbnail, PROFILE));
        let mut decoder = Decoder::new(&thumbnail[..]);
        let pixels = decoder.decode().unwrap();
        let info = decoder.info().unwrap();
        let width = usize::from(info.width);
        let height = usize::from(info.height);
        assert_eq!((width, height), if orientation < 5 { (720, 36) } else { (36, 720) });
        for (x, y) in [(0, 0), (1, 0), (0, 1), (1, 1)] {
            let pixel = pixels[y * (height - 1) * width + x * (width - 1)];
            assert_eq!(pixel > 128, (x, y) == white, "{orientation}: {x}, {y}");
        }
    }
    assert_eq!(preview(jpeg(720, 8, 1, false)).thumbnail, None);
}

#[test]
fn photo_with_very_many_scans_gets_no_thumbnail() {
    for (scans, has_thumbnail) in [(10, true), (40, false)] {
        let mut photo = Vec::new();
        let mut encoder = Encoder::new(&mut photo, 80);
        encoder.set_progressive_scans(scans);
        encoder.encode(&[0; 800 * 8], 800, 8, ColorType::Luma).unwrap();
        assert_eq!(super::strip::count_scans(&photo), usize::from(scans));
        assert_eq!(preview(photo).thumbnail.is_some(), has_thumbnail);
    }
}

/// Alternating columns of opaque red and transparent black.
fn striped_png() -> Vec<u8> {
    Pixels::rgba([255, 0, 0, 255, 0, 0, 0, 0].repeat(512 * 8), (1024, 8)).to_png()
}

fn red_gif() -> Vec<u8> {
    let mut encoder = gif::Encoder::new(Vec::new(), 1024, 8, &[255, 0, 0]).unwrap();
    encoder.write_frame(&gif::Frame::from_indexed_pixels(1024, 8, vec![0; 8192], None)).unwrap();
    encoder.into_inner().unwrap()
}

#[test]
fn fitting_keeps_shape_colours_and_transparency() {
    let fitted = |image: &[u8], kind| {
        let small = fit(image, kind).unwrap();
        assert!(check_image(&small).is_ok() && !contains(&small, SECRET));
        Pixels::decode(&small.into(), 512).unwrap()
    };
    assert_eq!(fitted(&jpeg(1024, 64, 6, false), Kind::Photo).size, (16, 256));
    assert_eq!(fitted(&jpeg(300, 8, 1, false), Kind::Photo).size, (300, 8));
    assert_eq!(fitted(&striped_png(), Kind::Emoji).bytes, [255, 0, 0, 127].repeat(128));
    assert!(matches!(fitted(&red_gif(), Kind::Emoji).bytes[..3], [250..=255, 0..5, 0..5]));

    let mut noise = vec![0; 128 * 128 * 4];
    blake3::Hasher::new().finalize_xof().fill(&mut noise);
    assert_eq!(fitted(&Pixels::rgba(noise, (128, 128)).to_png(), Kind::Emoji).size, (56, 56));
}

#[test]
fn fitting_refuses_huge_images_and_other_files() {
    let mut huge = Png::from_bytes(Bytes::from_static(b"\x89PNG\r\n\x1a\n")).unwrap();
    // 4,096 by 4,096 black pixels of one bit.
    let header = b"\0\0\x10\0\0\0\x10\0\x01\0\0\0\0".to_vec();
    let data = miniz_oxide::deflate::compress_to_vec_zlib(&vec![0; 513 * 4096], 1);
    let chunks = [(b"IHDR", header), (b"IDAT", data), (b"IEND", Vec::new())];
    huge.chunks_mut().extend(chunks.map(|(kind, it)| PngChunk::new(*kind, it.into())));
    assert!(fit(&huge.encoder().bytes(), Kind::Photo).unwrap_err().contains("too many pixels"));
    assert!(fit(b"<svg/>", Kind::Emoji).unwrap_err().contains("only PNG"));
}

proptest! {
    #[test]
    fn fitting_a_damaged_image_yields_a_valid_one_or_none(
        in_header: bool, at: prop::sample::Index, byte in 0..20_u8,
    ) {
        let damaged = |mut bytes: Vec<u8>| {
            *at.get_mut(&mut bytes) = byte;
            bytes
        };
        let mut png = Png::from_bytes(striped_png().into()).unwrap();
        let chunk = &mut png.chunks_mut()[usize::from(!in_header)];
        *chunk = PngChunk::new(chunk.kind(), damaged(chunk.contents().to_vec()).into());
        for image in [png.encoder().bytes().to_vec(), damaged(red_gif())] {
            prop_assert!(fit(&image, Kind::Emoji).iter().all(|it| check_image(it).is_ok()));
        }
    }
}
