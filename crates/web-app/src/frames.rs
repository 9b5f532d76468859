//! Framing for one connection: splits incoming bytes into frames, and encodes outgoing ones.
//!
//! A *frame* holds one request or item. It consists of a length prefix, one byte for the kind of
//! request or item, and the body. The length counts the kind and the body.
//!
//! A WebSocket is used as a stream of bytes, so one of its messages may hold several frames, or
//! only part of one.

use chatty_protocol::wire::framing::{self, BadLength, LENGTH_BYTES};
use chatty_protocol::wire::{FRAME_BYTES_MAX, Wire};

/// The maximum size of one WebSocket message to a server. A longer frame is split.
pub(crate) const MESSAGE_BYTES_MAX: usize = 64 * 1024;

/// Collects a connection's received bytes, and returns them frame by frame.
#[derive(Clone, Debug, Default)]
pub(crate) struct FrameBuffer {
    bytes: Vec<u8>,
    /// How many bytes at the start belong to frames that were already returned.
    consumed: usize,
}

impl FrameBuffer {
    /// Appends received bytes, after dropping those of the frames that were already returned.
    pub(crate) fn add(&mut self, bytes: &[u8]) {
        self.bytes.drain(..self.consumed);
        self.consumed = 0;
        self.bytes.extend_from_slice(bytes);
    }

    /// Consumes the next frame, and returns its kind and its body. Returns `None` if that frame is
    /// not complete yet, and an error if its length prefix is invalid.
    pub(crate) fn next(&mut self) -> Result<Option<(u8, &[u8])>, BadLength> {
        let rest = &self.bytes[self.consumed..];
        let Some(length) = framing::complete_frame_len(rest, FRAME_BYTES_MAX)? else {
            return Ok(None);
        };
        let end = LENGTH_BYTES + length;
        self.consumed += end;

        let kind_and_body = rest.get(LENGTH_BYTES..end).and_then(<[u8]>::split_first);
        Ok(kind_and_body.map(|(kind, body)| (*kind, body)))
    }
}

/// Encodes a request (or an item, in tests) as a frame. `None` if it is too long for one.
pub(crate) fn frame(value: &impl Wire) -> Option<Vec<u8>> {
    // Leave room for the length prefix, which is known only once the body is encoded.
    let mut frame = vec![0; LENGTH_BYTES];
    frame.push(value.kind());
    value.encode_body(&mut frame);

    let prefix = framing::length_prefix(frame.len() - LENGTH_BYTES)?;
    frame[..LENGTH_BYTES].copy_from_slice(&prefix);
    Some(frame)
}

#[cfg(test)]
mod tests {
    use chatty_protocol::id::RequestId;
    use chatty_protocol::session::{Plain, Request};

    use super::*;

    fn ping(id: u64) -> Request {
        Request::Ping(Plain { request: RequestId(id) })
    }

    /// Consumes and decodes all complete frames.
    fn take_requests(frames: &mut FrameBuffer) -> Vec<Request> {
        let mut requests = Vec::new();
        while let Some((kind, body)) = frames.next().unwrap() {
            requests.push(Request::decode(kind, body).unwrap());
        }
        requests
    }

    #[test]
    fn frames_round_trip_at_any_split() {
        let bytes = [frame(&ping(1)).unwrap(), frame(&ping(1 << 40)).unwrap()].concat();
        for cut in 0..=bytes.len() {
            let (head, tail) = bytes.split_at(cut);
            let mut frames = FrameBuffer::default();
            frames.add(head);
            let mut requests = take_requests(&mut frames);
            frames.add(tail);
            requests.extend(take_requests(&mut frames));
            assert_eq!(requests, [ping(1), ping(1 << 40)], "cut at {cut}");
        }
    }

    #[test]
    fn consumed_bytes_are_released() {
        let mut frames = FrameBuffer::default();
        for _ in 0..100 {
            frames.add(&frame(&ping(7)).unwrap());
            take_requests(&mut frames);
        }
        assert_eq!(frames.bytes, frame(&ping(7)).unwrap());
    }
}
