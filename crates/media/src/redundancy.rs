//! Redundant audio (RED, RFC 2198). Each audio packet to a browser also carries a copy of the
//! packet before it, so that the listener doesn't hear a single loss.
//!
//! The speaker's browser has error correction of its own. That doesn't help the listener, because
//! it adapts only to the loss between the speaker and their server.

use std::sync::Arc;

use str0m::media::Pt;
use str0m::rtp::{RedEncoder, RedundantBlock};

/// The previous packet is not repeated if the two payloads together would be larger than this.
/// Speech takes under 100 bytes a packet.
const PAYLOAD_BYTES_MAX: usize = 1000;

/// Adds redundancy to one *voice slot*, which is one of the RTP streams in which a browser receives
/// audio.
#[derive(Default)]
pub(crate) struct Redundancy {
    /// The packet with the highest sequence number so far. `None` before the first packet.
    newest: Option<SentPacket>,
}

/// An audio packet that is remembered so that the next packet can repeat it.
struct SentPacket {
    sequence: u64,
    /// The RTP timestamp.
    time: u32,
    payload: Arc<[u8]>,
}

impl Redundancy {
    /// Wraps an Opus payload in the RED format, together with the previous payload if possible, and
    /// remembers it for the next call.
    ///
    /// `opus` is the RTP payload type that the browser uses for Opus. `sequence` and `time` are the
    /// sequence number and the timestamp with which the packet will be sent.
    pub(crate) fn wrap(
        &mut self,
        opus: Pt,
        sequence: u64,
        time: u32,
        payload: &Arc<[u8]>,
    ) -> Arc<[u8]> {
        let previous = self.newest.as_ref().filter(|newest| {
            let is_right_before = newest.sequence + 1 == sequence;
            let both_fit = newest.payload.len() + payload.len() <= PAYLOAD_BYTES_MAX;
            is_right_before && both_fit
        });
        let repeated = previous.map(|previous| RedundantBlock {
            pt: *opus,
            timestamp_offset: time.wrapping_sub(previous.time),
            payload: previous.payload.to_vec(),
        });

        // A packet that arrives late doesn't replace a newer one.
        if self.newest.as_ref().is_none_or(|newest| newest.sequence < sequence) {
            self.newest = Some(SentPacket { sequence, time, payload: payload.clone() });
        }

        RedEncoder::encode(*opus, payload, repeated.as_slice()).into()
    }
}

#[cfg(test)]
mod tests {
    use str0m::rtp::RedDecoder;

    use super::*;

    #[test]
    fn packet_repeats_only_the_one_right_before_it() {
        let mut slot = Redundancy::default();

        // Wraps a packet whose payload is its own number. Returns the number and the age of each
        // payload in the result. One packet lasts 960 ticks of the RTP clock.
        let mut blocks = |number: u8| {
            let opus: Pt = 111.into();
            let time = u32::from(number) * 960;
            let wrapped = slot.wrap(opus, number.into(), time, &[number].into());
            let decoded = RedDecoder::decode(&wrapped).unwrap();
            decoded
                .iter()
                .map(|block| (block.payload[0], block.timestamp_offset))
                .collect::<Vec<_>>()
        };

        assert_eq!([blocks(1), blocks(2)], [vec![(1, 0)], vec![(1, 960), (2, 0)]]);
        // Packet 3 is late.
        assert_eq!(
            [blocks(4), blocks(3), blocks(5)],
            [vec![(4, 0)], vec![(3, 0)], vec![(4, 960), (5, 0)]]
        );
    }
}
