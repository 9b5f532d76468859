//! Decodes text files that people write by hand, such as configuration files.
//!
//! Some editors, and the Windows shell, save such files in UTF-16, or start them with a *byte order
//! mark*: the character U+FEFF, whose bytes reveal the encoding.

/// Decodes a file as UTF-16 if it starts with that encoding's byte order mark, and otherwise as
/// UTF-8. Any byte order mark is removed.
///
/// # Errors
/// The file is not valid in that encoding. The message says what to do, and for UTF-8 which line
/// is wrong.
pub fn decode_text(bytes: Vec<u8>) -> Result<String, String> {
    // The byte order marks of UTF-8, little-endian UTF-16 and big-endian UTF-16.
    let decoded = match *bytes.as_slice() {
        [0xef, 0xbb, 0xbf, ref rest @ ..] => String::from_utf8(rest.to_vec()),
        [0xff, 0xfe, ref rest @ ..] => return decode_utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, ref rest @ ..] => return decode_utf16(rest, u16::from_be_bytes),
        _ => String::from_utf8(bytes),
    };
    let text = decoded
        .map_err(|error| not_utf8_error(error.as_bytes(), error.utf8_error().valid_up_to()))?;

    // A NUL is valid UTF-8, but nobody types one. It reveals UTF-16 without a byte order mark.
    match text.find('\0') {
        Some(offset) => Err(not_utf8_error(text.as_bytes(), offset)),
        None => Ok(text),
    }
}

/// The error message for a file whose first wrong byte is at `offset`.
fn not_utf8_error(bytes: &[u8], offset: usize) -> String {
    let line = bytes.iter().take(offset).filter(|byte| **byte == b'\n').count() + 1;
    format!("line {line} is not in UTF-8; save the file in that encoding")
}

/// Decodes UTF-16. `read_unit` converts two bytes to a code unit, in the file's byte order.
fn decode_utf16(bytes: &[u8], read_unit: fn([u8; 2]) -> u16) -> Result<String, String> {
    let (pairs, odd_byte) = bytes.as_chunks::<2>();
    let units: Vec<u16> = pairs.iter().map(|pair| read_unit(*pair)).collect();
    match String::from_utf16(&units) {
        Ok(text) if odd_byte.is_empty() => Ok(text),
        _ => Err("it starts as UTF-16 but is not valid UTF-16; save the file in UTF-8".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn byte_order_marks_are_handled() {
        let text = "name = \"s1\" # für uns\r\n";
        let utf16 = |unit: fn(u16) -> [u8; 2]| {
            let marked = format!("\u{feff}{text}");
            marked.encode_utf16().flat_map(unit).collect::<Vec<u8>>()
        };
        let files = [
            text.as_bytes().to_vec(),
            format!("\u{feff}{text}").into_bytes(),
            utf16(u16::to_le_bytes),
            utf16(u16::to_be_bytes),
        ];
        for file in files {
            assert_eq!(decode_text(file).as_deref(), Ok(text));
        }
    }

    #[test]
    fn wrong_encoding_is_reported_with_its_line() {
        let latin_1 = b"# a\n# f\xfcr uns\n".to_vec();
        let unmarked_utf16: Vec<u8> = "# a\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        for (file, line) in [(latin_1, "line 2"), (unmarked_utf16, "line 1")] {
            let error = decode_text(file).unwrap_err();
            assert!(error.starts_with(line) && error.contains("UTF-8"), "{error}");
        }
        assert!(decode_text(vec![0xff, 0xfe, 0x20]).unwrap_err().contains("UTF-8"));
    }
}
