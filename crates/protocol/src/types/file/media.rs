//! Recognizes images, video and audio by a file's first bytes.
//!
//! These are the media types that a browser may safely show in the web app's origin, because none
//! of them can contain a script. Compare the WHATWG MIME Sniffing standard, section 6.

/// The media type of a file that [`sniff`] doesn't recognize.
pub const BINARY_TYPE: &str = "application/octet-stream";
/// How many bytes [`sniff`] needs.
pub const SNIFF_BYTES: usize = 64;

/// The media type of a file that starts with these bytes, if it is a common image, video or audio
/// format.
pub fn sniff(head: &[u8]) -> Option<&'static str> {
    let head = &head[..head.len().min(SNIFF_BYTES)];
    let has_at = |offset: usize, signature: &[u8]| {
        head.get(offset..).is_some_and(|rest| rest.starts_with(signature))
    };

    let media_type = match head {
        [0x89, b'P', b'N', b'G', b'\r', b'\n', 0x1a, b'\n', ..] => "image/png",
        [0xff, 0xd8, 0xff, ..] => "image/jpeg",
        _ if has_at(0, b"GIF87a") || has_at(0, b"GIF89a") => "image/gif",
        _ if has_at(0, b"RIFF") && has_at(8, b"WEBP") => "image/webp",
        _ if has_at(0, b"RIFF") && has_at(8, b"WAVE") => "audio/wav",
        // An MP4 container. The first three letters of its brand say what it holds.
        _ if has_at(4, b"ftyp") => match head.get(8..11)? {
            b"M4A" | b"M4B" => "audio/mp4",
            // Browsers play QuickTime files from phones as MP4.
            b"iso" | b"mp4" | b"avc" | b"M4V" | b"das" | b"3gp" | b"qt " => "video/mp4",
            _ => return None,
        },
        // A Matroska container whose header names WebM as its document type.
        [0x1a, 0x45, 0xdf, 0xa3, ..] if head.windows(4).any(|window| window == b"webm") => {
            "video/webm"
        }
        _ if has_at(0, b"OggS\0") => "audio/ogg",
        _ if has_at(0, b"fLaC") => "audio/flac",
        // MP3 starts with an ID3v2 tag, or directly with a frame.
        [b'I', b'D', b'3', 2..=4, 0, ..] | [0xff, 0xe2 | 0xe3 | 0xf2 | 0xf3 | 0xfa | 0xfb, ..] => {
            "audio/mpeg"
        }
        // The header of an ADTS frame.
        [0xff, 0xf1 | 0xf9, ..] => "audio/aac",
        _ => return None,
    };
    Some(media_type)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn media_is_recognized_and_documents_are_not() {
        let files: [(&[u8], _); 10] = [
            (b"\x89PNG\r\n\x1a\n", Some("image/png")),
            (b"\xff\xd8\xff\xe1", Some("image/jpeg")),
            (b"RIFF\0\0\0\0WEBPVP8", Some("image/webp")),
            (b"\0\0\0\x20ftypisom", Some("video/mp4")),
            (b"\0\0\0\x20ftypM4A ", Some("audio/mp4")),
            (b"\0\0\0\x20ftypheic", None),
            (b"<!doctype html><script>", None),
            (b"<svg xmlns=", None),
            (b"\xff\xfe<\0h\0", None),
            (b"", None),
        ];
        for (head, expected) in files {
            assert_eq!(sniff(head), expected, "{head:?}");
        }
    }
}
