//! Encodes the frames that a server sends to clients and other servers.
//!
//! ```text
//! length   u32, big-endian   the size of the kind and the body together
//! kind     u8                the type of the frame
//! body     length - 1 bytes
//! ```

use bytes::Bytes;
use chatty_core::wire::Wire;
use chatty_core::wire::framing::{self, LENGTH_BYTES};

/// The capacity that is reserved for a frame. Most frames fit, so the buffer is allocated once
/// instead of growing in steps.
const USUAL_BYTES: usize = 320;
/// The most unused capacity that a buffer may have in a send queue. The queue's limit counts only
/// the used bytes, so it would not bound this memory.
const SPARE_BYTES_MAX: usize = 1024;

/// The error for a frame that exceeds the protocol's size limit. It holds the size of the frame's
/// kind and body, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooLong(pub(crate) usize);

/// Encodes a frame once, so that many streams can share it.
pub fn encode<W: Wire>(frame: &W) -> Result<Bytes, TooLong> {
    let mut bytes = Vec::new();
    append(frame, &mut bytes)?;
    Ok(freeze(bytes))
}

/// Turns a buffer of encoded frames into shareable bytes for a send queue. A buffer that grew by
/// doubling may be half empty, so one with much unused capacity is copied to a tight one.
pub(crate) fn freeze(frames: Vec<u8>) -> Bytes {
    if frames.capacity() - frames.len() <= SPARE_BYTES_MAX {
        return frames.into();
    }
    // `shrink_to_fit` would free nothing, because the allocator (mimalloc) keeps a block that is at
    // least half full.
    Bytes::copy_from_slice(&frames)
}

/// Encodes a frame at the end of `buffer`. If the frame is too long, nothing is appended.
pub(crate) fn append<W: Wire>(frame: &W, buffer: &mut Vec<u8>) -> Result<(), TooLong> {
    let start = buffer.len();
    buffer.reserve(USUAL_BYTES);
    // The length is known only after encoding, so write a placeholder for it.
    buffer.extend([0; LENGTH_BYTES]);
    buffer.push(frame.kind());
    frame.encode_body(buffer);

    let length = buffer.len() - start - LENGTH_BYTES;
    // There is no prefix for a length above the protocol's limit.
    if let Some(prefix) = framing::length_prefix(length)
        && let Some(placeholder) = buffer.get_mut(start..start + LENGTH_BYTES)
    {
        placeholder.copy_from_slice(&prefix);
        return Ok(());
    }
    buffer.truncate(start);
    Err(TooLong(length))
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_core::wire::frame::{Digest, Frame};
    use chatty_net::FrameReader;

    #[tokio::test]
    async fn encoded_frame_round_trips() {
        let frame = Frame::Digest(Digest { hash: 77 });
        let bytes = encode(&frame).unwrap();
        let raw = FrameReader::new(&bytes[..]).next().await.unwrap().unwrap();
        assert_eq!(Frame::decode(raw.kind, &raw.body), Ok(frame));
    }
}
