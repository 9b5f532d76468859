//! Splits a byte stream into frames, for both clients and servers. The caller does the I/O and the
//! buffering.
//!
//! Each frame starts with a *length prefix*: a big-endian `u32` that counts the bytes after it.
//! Those are one byte for the frame's kind, and then its body. For example, `00 00 00 03 01 68 69`
//! is a frame of kind 1 with the body "hi".

use super::FRAME_BYTES_MAX;

/// The size of the length prefix, in bytes.
pub const LENGTH_BYTES: usize = 4;

/// An invalid length prefix. This is a protocol violation, so close the connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BadLength {
    /// The length exceeds the limit.
    TooLong {
        /// The announced length.
        length: u32,
        /// The limit.
        max: usize,
    },
    /// The length is 0, which leaves no room for a kind.
    Empty,
}

/// Checks whether `bytes` starts with a complete frame. Returns the frame's length without its
/// prefix, or `None` if more bytes must arrive first.
///
/// # Errors
/// The announced length is 0 or above `max`. This is reported as soon as the prefix has arrived, so
/// that the caller never buffers an oversized body.
pub fn complete_frame_len(bytes: &[u8], max: usize) -> Result<Option<usize>, BadLength> {
    let Some(prefix) = bytes.first_chunk::<LENGTH_BYTES>() else { return Ok(None) };
    let announced = u32::from_be_bytes(*prefix);
    let length = usize::try_from(announced).unwrap_or(usize::MAX);
    if length == 0 {
        return Err(BadLength::Empty);
    }
    if length > max {
        return Err(BadLength::TooLong { length: announced, max });
    }

    let arrived = bytes.len() - LENGTH_BYTES;
    Ok((arrived >= length).then_some(length))
}

/// The prefix for a frame whose kind and body have `length` bytes, or `None` if that exceeds
/// [`FRAME_BYTES_MAX`].
pub fn length_prefix(length: usize) -> Option<[u8; LENGTH_BYTES]> {
    if length > FRAME_BYTES_MAX {
        return None;
    }
    u32::try_from(length).ok().map(u32::to_be_bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frame_is_whole_with_its_last_byte() {
        let bytes = [&length_prefix(3).unwrap()[..], b"\x01hi", b"next"].concat();
        for end in 0..7 {
            assert_eq!(complete_frame_len(&bytes[..end], 3), Ok(None), "{end} bytes");
        }
        assert_eq!(
            (complete_frame_len(&bytes[..7], 3), complete_frame_len(&bytes, 3)),
            (Ok(Some(3)), Ok(Some(3)))
        );
    }

    #[test]
    fn invalid_length_is_rejected_before_the_body_arrives() {
        assert_eq!(
            complete_frame_len(&[0, 0, 0, 9], 8),
            Err(BadLength::TooLong { length: 9, max: 8 })
        );
        assert_eq!(complete_frame_len(&[0; 4], 8), Err(BadLength::Empty));
        assert_eq!(length_prefix(FRAME_BYTES_MAX + 1), None);
    }
}
