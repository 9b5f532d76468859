//! A frame as bytes: `u32` length (big-endian, of kind and body), `u8` kind, body.

use bytes::Bytes;
use chatty_core::wire::Wire;
use chatty_core::wire::framing::{self, LENGTH_BYTES};

/// A capacity that fits most frames, for one allocation instead of four.
const USUAL_BYTES: usize = 320;
/// The most unused capacity that a buffer takes into a queue, whose limit does not count it.
const SPARE_BYTES_MAX: usize = 1024;

/// The frame was too long to be sent; it would have been this many bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooLong(pub(crate) usize);

/// Encodes a frame once, so that many streams can share it.
pub fn encode<W: Wire>(frame: &W) -> Result<Bytes, TooLong> {
    let mut bytes = Vec::new();
    append(frame, &mut bytes)?;
    Ok(freeze(bytes))
}

/// Prepares encoded frames for a queue. A buffer that grew by doubling may be half empty.
pub(crate) fn freeze(frames: Vec<u8>) -> Bytes {
    if frames.capacity() - frames.len() <= SPARE_BYTES_MAX {
        return frames.into();
    }
    // Shrinking would free nothing: mimalloc keeps a block that is at least half full.
    Bytes::copy_from_slice(&frames)
}

/// Appends an encoded frame. If it is too long, the buffer is unchanged.
pub(crate) fn append<W: Wire>(frame: &W, to: &mut Vec<u8>) -> Result<(), TooLong> {
    let start = to.len();
    to.reserve(USUAL_BYTES);
    to.extend([0; LENGTH_BYTES]);
    to.push(frame.kind());
    frame.encode_body(to);

    let length = to.len() - start - LENGTH_BYTES;
    match (framing::length_prefix(length), to.get_mut(start..start + LENGTH_BYTES)) {
        (Some(announced), Some(head)) => {
            head.copy_from_slice(&announced);
            Ok(())
        }
        _ => {
            to.truncate(start);
            Err(TooLong(length))
        }
    }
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
