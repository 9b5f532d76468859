//! Converts between bytes and hexadecimal text, such as `[0x1f, 0xa5]` and `1fa5`.

/// Encodes bytes as two lowercase digits each.
pub fn encode(bytes: &[u8]) -> String {
    let nibbles = bytes.iter().flat_map(|byte| [byte >> 4, byte & 0x0f]);
    // A nibble is below 16, so `from_digit` never returns `None`.
    nibbles.filter_map(|nibble| char::from_digit(nibble.into(), 16)).collect()
}

/// Decodes pairs of digits in either case. Returns `None` if the text has any other character, or
/// an odd length.
pub fn decode(text: &str) -> Option<Vec<u8>> {
    let (pairs, unpaired_digit) = text.as_bytes().as_chunks::<2>();
    if !unpaired_digit.is_empty() {
        return None;
    }
    pairs.iter().map(|[high, low]| decode_pair(*high, *low)).collect()
}

/// Decodes one byte from two ASCII digits. `None` if either is not hexadecimal.
fn decode_pair(high: u8, low: u8) -> Option<u8> {
    let high = char::from(high).to_digit(16)?;
    let low = char::from(low).to_digit(16)?;
    u8::try_from(high * 16 + low).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn round_trips_in_either_case() {
        let bytes = [0, 0x1f, 0xa5, 0xff];
        assert_eq!(encode(&bytes), "001fa5ff");
        for text in ["001fa5ff", "001FA5fF"] {
            assert_eq!(decode(text).as_deref(), Some(&bytes[..]), "{text}");
        }
        for bad in ["0", "0g", "+1", "é", "00 "] {
            assert_eq!(decode(bad), None, "{bad}");
        }
    }
}
