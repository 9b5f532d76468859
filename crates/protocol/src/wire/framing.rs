//! Stream framing for clients and servers: a big-endian `u32` length (of kind and body), a `u8`
//! kind, then the body. The caller does the I/O and buffering.

use super::FRAME_BYTES_MAX;

/// The size of the length prefix.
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

/// Returns the length of the first frame's kind and body once it has arrived completely. A length
/// above `max` is rejected before anything is buffered for it.
///
/// # Errors
/// See [`BadLength`].
pub fn complete_frame_len(bytes: &[u8], max: usize) -> Result<Option<usize>, BadLength> {
    let Some(head) = bytes.first_chunk::<LENGTH_BYTES>() else { return Ok(None) };
    let announced = u32::from_be_bytes(*head);
    match usize::try_from(announced).unwrap_or(usize::MAX) {
        0 => Err(BadLength::Empty),
        length if length > max => Err(BadLength::TooLong { length: announced, max }),
        length => Ok((bytes.len() - LENGTH_BYTES >= length).then_some(length)),
    }
}

/// The prefix for a frame of `length` bytes of kind and body, or `None` if that is too long.
pub fn length_prefix(length: usize) -> Option<[u8; LENGTH_BYTES]> {
    let written = u32::try_from(length).ok().filter(|_| length <= FRAME_BYTES_MAX);
    written.map(u32::to_be_bytes)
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
