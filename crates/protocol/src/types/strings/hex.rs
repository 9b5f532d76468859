//! Hexadecimal encoding.

/// Encodes bytes as two lowercase digits each.
pub fn encode(bytes: &[u8]) -> String {
    let digits = bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]);
    digits.filter_map(|digit| char::from_digit(digit.into(), 16)).collect()
}

/// Decodes digits in either case. Returns `None` for invalid input.
pub fn decode(text: &str) -> Option<Vec<u8>> {
    let digit = |byte: u8| char::from(byte).to_digit(16);
    let (pairs, odd) = text.as_bytes().as_chunks::<2>();
    if !odd.is_empty() {
        return None;
    }
    pairs.iter().map(|[a, b]| u8::try_from(digit(*a)? * 16 + digit(*b)?).ok()).collect()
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
