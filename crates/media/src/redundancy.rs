//! Redundant audio (RFC 2198): each packet to a listener repeats the one before it, so that a single loss is not heard.
//!
//! The speaker's own error correction doesn't help there, because it follows the loss on the speaker's link.

use std::sync::Arc;

use str0m::media::Pt;
use str0m::rtp::{RedEncoder, RedundantBlock};

/// Nothing is repeated if the packet would then be larger. Speech takes under 100 bytes a packet.
const PAYLOAD_BYTES_MAX: usize = 1000;

/// The newest packet of one voice slot.
#[derive(Default)]
pub(crate) struct Redundancy(Option<Sent>);

struct Sent {
    sequence: u64,
    time: u32,
    payload: Arc<[u8]>,
}

impl Redundancy {
    pub(crate) fn wrap(
        &mut self,
        opus: Pt,
        sequence: u64,
        time: u32,
        payload: &Arc<[u8]>,
    ) -> Arc<[u8]> {
        let previous = self.0.as_ref().filter(|previous| {
            previous.sequence + 1 == sequence
                && previous.payload.len() + payload.len() <= PAYLOAD_BYTES_MAX
        });
        let block = previous.map(|previous| RedundantBlock {
            pt: *opus,
            timestamp_offset: time.wrapping_sub(previous.time),
            payload: previous.payload.to_vec(),
        });
        if self.0.as_ref().is_none_or(|newest| newest.sequence < sequence) {
            self.0 = Some(Sent { sequence, time, payload: payload.clone() });
        }
        RedEncoder::encode(*opus, payload, block.as_slice()).into()
    }
}

#[cfg(test)]
mod tests {
    use str0m::rtp::RedDecoder;

    use super::*;

    #[test]
    fn packet_repeats_only_the_one_right_before_it() {
        let mut slot = Redundancy::default();
        let mut blocks = |number: u8| {
            let wrapped =
                slot.wrap(111.into(), number.into(), u32::from(number) * 960, &[number].into());
            let decoded = RedDecoder::decode(&wrapped).unwrap();
            decoded
                .iter()
                .map(|block| (block.payload[0], block.timestamp_offset))
                .collect::<Vec<_>>()
        };
        assert_eq!([blocks(1), blocks(2)], [vec![(1, 0)], vec![(1, 960), (2, 0)]]);
        assert_eq!(
            [blocks(4), blocks(3), blocks(5)],
            [vec![(4, 0)], vec![(3, 0)], vec![(4, 960), (5, 0)]]
        );
    }
}
