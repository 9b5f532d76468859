//! Decodes hand-written text files. Some editors, and the Windows shell, prepend a byte order mark.

/// Decodes a file as UTF-8, or as UTF-16 if it has a byte order mark. The mark is removed.
///
/// # Errors
/// The file has another encoding. The message gives the line and what to do.
pub fn decode_text(bytes: Vec<u8>) -> Result<String, String> {
    let text = match *bytes.as_slice() {
        [0xef, 0xbb, 0xbf, ref rest @ ..] => String::from_utf8(rest.to_vec()),
        [0xff, 0xfe, ref rest @ ..] => return utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, ref rest @ ..] => return utf16(rest, u16::from_be_bytes),
        _ => String::from_utf8(bytes),
    };

    let (text, wrong_from) = match text {
        // Nobody types a NUL: this is UTF-16 without a byte order mark.
        Ok(text) => match text.find('\0') {
            None => return Ok(text),
            Some(at) => (text.into_bytes(), at),
        },
        Err(error) => {
            let at = error.utf8_error().valid_up_to();
            (error.into_bytes(), at)
        }
    };
    let line = text.iter().take(wrong_from).filter(|byte| **byte == b'\n').count() + 1;
    Err(format!("line {line} is not in UTF-8; save the file in that encoding"))
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, String> {
    let (units, rest) = bytes.as_chunks::<2>();
    let units: Vec<u16> = units.iter().map(|bytes| unit(*bytes)).collect();
    match String::from_utf16(&units) {
        Ok(text) if rest.is_empty() => Ok(text),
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
        let latin = b"# a\n# f\xfcr uns\n".to_vec();
        let unmarked: Vec<u8> = "# a\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        for (file, line) in [(latin, "line 2"), (unmarked, "line 1")] {
            let error = decode_text(file).unwrap_err();
            assert!(error.starts_with(line) && error.contains("UTF-8"), "{error}");
        }
        assert!(decode_text(vec![0xff, 0xfe, 0x20]).unwrap_err().contains("UTF-8"));
    }
}
