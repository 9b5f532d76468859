use std::io::Write as _;
use std::path::PathBuf;

use bytes::Bytes;
use img_parts::png::{Png, PngChunk};
use jpeg_decoder::Decoder;
use jpeg_encoder::{ColorType, Encoder};
use proptest::prelude::*;

use super::orientation::Orientation;
use super::strip::strip;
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
    encoder.encode(&Vec::from_iter(rows), width, height, ColorType::Luma).unwrap();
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

fn stripped(image: &Bytes) -> Option<Bytes> {
    strip(image.clone(), Orientation::of(image))
}

#[test]
fn stripping_keeps_only_the_picture_its_colours_and_its_orientation() {
    let jpegs = [false, true].map(|is_progressive| jpeg(32, 16, 6, is_progressive));
    for image in jpegs.iter().chain(&[png(), webp()]) {
        let clean = stripped(image).unwrap();
        assert!(!contains(&clean, SECRET) && contains(&clean, PROFILE), "{clean:?}");
        assert_eq!(Orientation::of(&clean), Orientation(6));
        assert_eq!(stripped(&clean), Some(clean.clone()));
        if jpegs.contains(image) {
            let [before, after] = [image, &clean].map(|it| Decoder::new(&it[..]).decode().unwrap());
            assert_eq!(before, after);
        } else {
            assert!(contains(&clean, b"pixels"));
        }
    }
    assert_eq!(stripped(&webp()).unwrap()[20], 0x28, "XMP is no longer announced");
    assert!(!contains(&stripped(&jpeg(8, 8, 1, false)).unwrap(), b"Exif"));
}

#[test]
fn truncated_images_never_keep_their_location() {
    for image in [jpeg(16, 8, 6, true), png(), webp()] {
        for len in 0..image.len() {
            let clean = stripped(&image.slice(..len)).unwrap_or_default();
            assert!(!contains(&clean, SECRET), "{len}: {clean:?}");
        }
    }
}

proptest! {
    #[test]
    fn damaged_images_cause_no_panic(kind in 0..3_usize, at: prop::sample::Index, byte: u8) {
        let mut image = [jpeg(16, 8, 6, true), png(), webp()][kind].to_vec();
        *at.get_mut(&mut image) = byte;
        stripped(&image.into());
    }
}

#[test]
fn thumbnails_are_small_and_upright() {
    // Where the stored top left corner belongs, as (right, bottom).
    let corners = [(0, 0), (1, 0), (1, 1), (0, 1), (0, 0), (1, 0), (1, 1), (0, 1)];
    let photo = jpeg(1600, 80, 1, false);
    for (orientation, white) in (1..).zip(corners) {
        let thumbnail = thumbnail::of_jpeg(&photo, Orientation(orientation)).unwrap();
        assert!(!contains(&thumbnail, SECRET) && contains(&thumbnail, PROFILE));
        let mut decoder = Decoder::new(&thumbnail[..]);
        let (pixels, info) = (decoder.decode().unwrap(), decoder.info().unwrap());
        let (width, height) = (usize::from(info.width), usize::from(info.height));
        assert_eq!((width, height), if orientation < 5 { (720, 36) } else { (36, 720) });
        for (x, y) in [(0, 0), (1, 0), (0, 1), (1, 1)] {
            let pixel = pixels[y * (height - 1) * width + x * (width - 1)];
            assert_eq!(pixel > 128, (x, y) == white, "{orientation}: {x}, {y}");
        }
    }
    assert_eq!(thumbnail::of_jpeg(&jpeg(720, 8, 1, false), Orientation::UPRIGHT), None);
}

#[tokio::test]
async fn downloads_replace_nothing_unasked_and_leave_nothing_behind() {
    let folder = std::env::temp_dir().join(format!("chatty-save-{}", std::process::id()));
    std::fs::create_dir_all(&folder).unwrap();
    let start = |wanted: &PathBuf, overwrite, content: &str| {
        let destination = Destination::create(Some(wanted), "../a.tar.gz", overwrite)?;
        destination.writer()?.write_all(content.as_bytes()).map(|()| destination)
    };
    let [first, second, late, link] =
        ["a.tar.gz", "a (2).tar.gz", "late", "link"].map(|name| folder.join(name));

    for (path, content) in [(&first, "1"), (&second, "2")] {
        assert_eq!(
            &start(&folder, Overwrite::Never, content).unwrap().finish().await.unwrap(),
            path
        );
    }
    start(&first, Overwrite::Never, "refused").unwrap_err();
    drop(start(&first, Overwrite::Allowed, "cancelled").unwrap());
    let overtaken = start(&late, Overwrite::Never, "overtaken").unwrap();
    std::fs::write(&late, "3").unwrap();
    overtaken.finish().await.unwrap_err();
    std::os::unix::fs::symlink(&second, &link).unwrap();
    start(&link, Overwrite::Allowed, "replaced").unwrap().finish().await.unwrap();

    let contents = [first, second, late].map(|path| std::fs::read_to_string(path).unwrap());
    assert_eq!(contents, ["1", "replaced", "3"]);
    assert_eq!(std::fs::read_dir(&folder).unwrap().count(), 4);
    std::fs::remove_dir_all(folder).unwrap();
}

#[test]
fn photo_with_very_many_scans_gets_no_thumbnail() {
    for (scans, has_thumbnail) in [(10, true), (40, false)] {
        let mut photo = Vec::new();
        let mut encoder = Encoder::new(&mut photo, 80);
        encoder.set_progressive_scans(scans);
        encoder.encode(&[0; 800 * 8], 800, 8, ColorType::Luma).unwrap();
        assert_eq!(super::strip::count_scans(&photo), usize::from(scans));
        assert_eq!(thumbnail::of_jpeg(&photo, Orientation::UPRIGHT).is_some(), has_thumbnail);
    }
}
