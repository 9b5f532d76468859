//! Framing for one connection: splits incoming bytes into frames and encodes outgoing ones.

use chatty_protocol::wire::framing::{self, BadLength, LENGTH_BYTES};
use chatty_protocol::wire::{FRAME_BYTES_MAX, Wire};

/// The maximum size of one message to a server, in bytes. A longer frame is split.
pub(crate) const MESSAGE_BYTES_MAX: usize = 64 * 1024;

/// Received bytes that have not been consumed yet.
#[derive(Clone, Debug, Default)]
pub(crate) struct FrameBuffer {
    bytes: Vec<u8>,
    /// The offset up to which frames were consumed.
    taken: usize,
}

impl FrameBuffer {
    /// Appends received bytes.
    pub(crate) fn add(&mut self, bytes: &[u8]) {
        self.bytes.drain(..std::mem::take(&mut self.taken));
        self.bytes.extend_from_slice(bytes);
    }

    /// The kind and body of the next frame, if it is complete.
    pub(crate) fn next(&mut self) -> Result<Option<(u8, &[u8])>, BadLength> {
        let rest = &self.bytes[self.taken..];
        let Some(length) = framing::complete_frame_len(rest, FRAME_BYTES_MAX)? else {
            return Ok(None);
        };
        self.taken += LENGTH_BYTES + length;
        let frame = rest.get(LENGTH_BYTES..LENGTH_BYTES + length).and_then(<[u8]>::split_first);
        Ok(frame.map(|(kind, body)| (*kind, body)))
    }
}

/// A request (or an item, in tests) as a frame; `None` if it is too long for one.
pub(crate) fn frame(of: &impl Wire) -> Option<Vec<u8>> {
    let mut frame = vec![0; LENGTH_BYTES];
    frame.push(of.kind());
    of.encode_body(&mut frame);
    let head = framing::length_prefix(frame.len() - LENGTH_BYTES)?;
    frame[..LENGTH_BYTES].copy_from_slice(&head);
    Some(frame)
}

#[cfg(test)]
mod tests {
    use chatty_protocol::id::RequestId;
    use chatty_protocol::session::{Plain, Request};

    use super::*;

    fn ping(nth: u64) -> Request {
        Request::Ping(Plain { request: RequestId(nth) })
    }

    fn taken(frames: &mut FrameBuffer) -> Vec<Request> {
        let mut all = Vec::new();
        while let Some((kind, body)) = frames.next().unwrap() {
            all.push(Request::decode(kind, body).unwrap());
        }
        all
    }

    #[test]
    fn frames_round_trip_at_any_split() {
        let bytes = [frame(&ping(1)).unwrap(), frame(&ping(1 << 40)).unwrap()].concat();
        for cut in 0..=bytes.len() {
            let (head, tail) = bytes.split_at(cut);
            let mut frames = FrameBuffer::default();
            frames.add(head);
            let mut all = taken(&mut frames);
            frames.add(tail);
            all.extend(taken(&mut frames));
            assert_eq!(all, [ping(1), ping(1 << 40)], "cut at {cut}");
        }
    }

    #[test]
    fn consumed_bytes_are_released() {
        let mut frames = FrameBuffer::default();
        for _ in 0..100 {
            frames.add(&frame(&ping(7)).unwrap());
            taken(&mut frames);
        }
        assert_eq!(frames.bytes, frame(&ping(7)).unwrap());
    }
}
