//! A packet of media apart from its transport, and its encoding between servers.

use std::sync::Arc;

use bytes::{Buf as _, BufMut as _, Bytes};
use chatty_protocol::types::call::StreamId;

const PACKET: u8 = 0;
const KEYFRAME_REQUEST: u8 = 1;
/// In a VP8 payload descriptor (RFC 7741, section 4.2): more bytes follow.
const VP8_EXTENDED: u8 = 0x80;
/// The bits that say where in a frame the packet starts, and their value at its beginning.
const VP8_POSITION: (u8, u8) = (0x17, 0x10);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Packet {
    pub(crate) stream: StreamId,
    pub(crate) sequence: u32,
    pub(crate) time: u32,
    pub(crate) marker: bool,
    /// Decibels above silence, up to 127. Video has its temporal layer here, which servers of 0.4.0 pass on unchanged.
    pub(crate) loudness: u8,
    /// Opus, or VP8 after [`without_picture_id`].
    pub(crate) payload: Arc<[u8]>,
}

impl Packet {
    /// Whether it is video that can be left out, because the frames of the base layer don't depend on it.
    pub(crate) const fn is_above_base_layer(&self) -> bool {
        self.loudness > 0
    }

    pub(crate) fn starts_frame(&self) -> bool {
        self.payload.first().is_some_and(|descriptor| descriptor & VP8_POSITION.0 == VP8_POSITION.1)
    }

    pub(crate) fn starts_keyframe(&self) -> bool {
        self.starts_frame() && self.payload.get(1).is_some_and(|header| header & 1 == 0)
    }
}

/// Removes the optional fields of a VP8 payload, and returns it with its temporal layer. They would jump when a slot changes
/// its stream, and browsers order frames by their sequence numbers without them.
pub(crate) fn without_picture_id(payload: &[u8]) -> Option<(Arc<[u8]>, u8)> {
    let (&first, mut rest) = payload.split_first()?;
    let mut layer = 0;
    if first & VP8_EXTENDED != 0 {
        let (&fields, after) = rest.split_first()?;
        let picture_id = if fields & 0x80 == 0 { 0 } else { 1 + usize::from(after.first()? >> 7) };
        let layer_at = picture_id + usize::from(fields & 0x40 != 0);
        if fields & 0x20 != 0 {
            layer = after.get(layer_at)? >> 6;
        }
        rest = after.get(layer_at + usize::from(fields & 0x30 != 0)..)?;
    }
    Some(([&[first & !VP8_EXTENDED], rest].concat().into(), layer))
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum LinkMessage {
    Packet(Packet),
    KeyframeRequest(StreamId),
}

impl LinkMessage {
    pub(crate) fn encode(&self) -> Bytes {
        let mut bytes = Vec::new();
        match self {
            Self::KeyframeRequest(stream) => {
                bytes.put_u8(KEYFRAME_REQUEST);
                bytes.put_u64(stream.0);
            }
            Self::Packet(packet) => {
                bytes.put_u8(PACKET);
                bytes.put_u64(packet.stream.0);
                bytes.put_u32(packet.sequence);
                bytes.put_u32(packet.time);
                bytes.put_u8(u8::from(packet.marker) << 7 | packet.loudness);
                bytes.put_slice(&packet.payload);
            }
        }
        bytes.into()
    }

    pub(crate) fn decode(mut bytes: &[u8]) -> Option<Self> {
        let kind = bytes.try_get_u8().ok()?;
        let stream = StreamId(bytes.try_get_u64().ok()?);
        if kind != PACKET {
            return (kind == KEYFRAME_REQUEST).then_some(Self::KeyframeRequest(stream));
        }

        let sequence = bytes.try_get_u32().ok()?;
        let time = bytes.try_get_u32().ok()?;
        let bits = bytes.try_get_u8().ok()?;
        let marker = bits >> 7 == 1;
        let loudness = bits & 0x7f;
        Some(Self::Packet(Packet {
            stream,
            sequence,
            time,
            marker,
            loudness,
            payload: bytes.into(),
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn optional_fields_of_vp8_are_removed_and_truncated_ones_refused() {
        let payload = [0x90, 0xe0, 0x81, 0x02, 0x03, 0x40, 0x50];
        assert_eq!(without_picture_id(&payload), Some(([0x10, 0x50].into(), 1)));
        assert!((0..6).all(|length| without_picture_id(&payload[..length]).is_none()));
    }
}
