//! Shares a receiver's slots among the streams of a call.
//!
//! A *slot* is one RTP stream towards a receiver. Each receiver has a fixed set of them, so that
//! nobody renegotiates when someone joins, and the participants' streams take turns in them.
//! [`Voices`] decides which voices get a slot. [`Numbering`] renumbers a slot's packets, so that
//! the receiver sees one continuous stream.

use std::time::{Duration, Instant};

use chatty_protocol::types::call::{StreamId, Track, VOICE_SLOTS};

use crate::packet::Packet;

/// A voice gives up its slot after this long without a packet. A silent browser sends one every 400
/// ms.
const VOICE_IDLE: Duration = Duration::from_millis(600);
/// By how many decibels a voice must be louder than another to take its slot.
const LOUDER_BY: u8 = 6;
/// A larger jump of the sequence number means that the sender has started over.
const JUMP_MAX: u32 = 2000;

/// The voice that holds a slot, as of its last packet.
#[derive(Clone, Copy, Debug)]
struct Holder {
    stream: StreamId,
    loudness: u8,
    heard_at: Instant,
}

/// How loud a voice must be to take a slot. A free or idle slot goes to any voice.
fn loudness_to_take(slot: Option<Holder>, now: Instant) -> u8 {
    match slot {
        Some(holder) if now < holder.heard_at + VOICE_IDLE => holder.loudness + LOUDER_BY,
        _ => 0,
    }
}

/// Chooses the loudest voices.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Voices([Option<Holder>; VOICE_SLOTS]);

impl Voices {
    /// Assigns one of the first `count` slots to a packet of this voice. Returns `None` if the
    /// voice has no slot and isn't loud enough to take one.
    pub(crate) fn slot(
        &mut self,
        now: Instant,
        stream: StreamId,
        loudness: u8,
        count: usize,
    ) -> Option<usize> {
        let slots = &self.0[..count.min(VOICE_SLOTS)];
        let own = slots.iter().position(|slot| slot.is_some_and(|holder| holder.stream == stream));

        let index = match own {
            Some(index) => index,
            None => {
                let thresholds = slots.iter().map(|slot| loudness_to_take(*slot, now));
                let (quietest, threshold) =
                    thresholds.enumerate().min_by_key(|(_, threshold)| *threshold)?;
                if loudness < threshold {
                    return None;
                }
                quietest
            }
        };

        self.0[index] = Some(Holder { stream, loudness, heard_at: now });
        Some(index)
    }
}

/// Numbers the packets of one slot as a single RTP stream.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Numbering {
    current: Option<Current>,
    /// The sequence number, timestamp and arrival of the newest packet.
    last: Option<(u64, u32, Instant)>,
}

/// The stream that is in a slot now.
#[derive(Clone, Copy, Debug)]
struct Current {
    stream: StreamId,
    /// The stream's own number of the newest packet.
    sequence: u32,
    /// The slot's number of the stream's first packet.
    first: u64,
    /// What is added to the stream's timestamps to get the slot's.
    time_offset: u32,
    /// Bit N is set if the Nth packet before the newest was left out.
    skipped: u128,
    /// Whether only the base layer of video is passed on.
    is_thinned: bool,
}

impl Current {
    /// Makes the packet that is this far ahead the newest.
    fn advance(&mut self, ahead: u32, is_skipped: bool) {
        self.sequence = self.sequence.wrapping_add(ahead);
        self.skipped = self.skipped.checked_shl(ahead).unwrap_or(0) | u128::from(is_skipped);
    }
}

impl Numbering {
    pub(crate) fn stream(&self) -> Option<StreamId> {
        self.current.map(|current| current.stream)
    }

    /// How many numbers have been used.
    pub(crate) fn count(&self) -> u64 {
        self.last.map_or(0, |(sequence, ..)| sequence)
    }

    pub(crate) const fn clear(&mut self) {
        self.current = None;
    }

    /// Whether a packet belongs to the stream in this slot, and its sender has not started over.
    pub(crate) fn continues(&self, packet: &Packet) -> bool {
        let Some(current) = &self.current else { return false };
        let ahead = packet.sequence.wrapping_sub(current.sequence).cast_signed();
        current.stream == packet.stream && ahead.unsigned_abs() < JUMP_MAX
    }

    /// Puts a packet's stream into this slot, so that the packet follows the slot's last one.
    pub(crate) fn switch(&mut self, now: Instant, packet: &Packet) {
        let (sequence, time, at) = self.last.unwrap_or((0, 0, now));

        // The RTP clock runs at 48 kHz for Opus and at 90 kHz for video.
        let ticks_per_ms = if packet.stream.track() == Track::Voice { 48 } else { 90 };
        let elapsed = ((now - at).as_millis().max(20) as u32).wrapping_mul(ticks_per_ms);
        let time_offset = time.wrapping_add(elapsed).wrapping_sub(packet.time);

        self.current = Some(Current {
            stream: packet.stream,
            sequence: packet.sequence.wrapping_sub(1),
            first: sequence + 1,
            time_offset,
            skipped: 0,
            is_thinned: false,
        });
    }

    pub(crate) fn is_thinned(&self) -> bool {
        self.current.is_some_and(|current| current.is_thinned)
    }

    /// Starts or stops thinning, which leaves out all video layers above the base layer. Thinning
    /// can start with any frame, but the upper layers need a keyframe to come back.
    pub(crate) fn thin(&mut self, packet: &Packet, is_wanted: bool) {
        let can_change = if is_wanted { packet.starts_frame() } else { packet.starts_keyframe() };
        if can_change && let Some(current) = &mut self.current {
            current.is_thinned = is_wanted;
        }
    }

    /// Returns the slot's sequence number and timestamp for a packet that continues the stream, or
    /// `None` if the packet precedes the switch or is left out.
    pub(crate) fn number(&mut self, now: Instant, packet: &Packet) -> Option<(u64, u32)> {
        let newest = self.count();
        let current = self.current.as_mut()?;
        let ahead = packet.sequence.wrapping_sub(current.sequence).cast_signed();
        let time = packet.time.wrapping_add(current.time_offset);

        let distance = ahead.unsigned_abs();
        let sequence = if ahead > 0 {
            // A packet that is left out takes no number, but the missing ones before it keep
            // theirs.
            let is_skipped = current.is_thinned && packet.is_above_base_layer();
            let sequence = newest + u64::from(distance) - u64::from(is_skipped);
            current.advance(distance, is_skipped);
            self.last = Some((sequence, time, now));
            if is_skipped {
                return None;
            }
            sequence
        } else if current.skipped == 0 {
            // The packet is late or a duplicate, and no recent packet was left out.
            newest.checked_sub(distance.into())?
        } else {
            // The packets that were left out after this late one took no numbers.
            let from_here = current.skipped.checked_shr(distance)?;
            let was_skipped = from_here & 1 == 1;
            if was_skipped {
                return None;
            }
            let skipped_since = current.skipped.count_ones() - from_here.count_ones();
            newest.checked_sub((distance - skipped_since).into())?
        };

        (sequence >= current.first).then_some((sequence, time))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn loud_voice_takes_the_quietest_slot_and_a_quiet_one_waits_for_silence() {
        let mut voices = Voices::default();
        let now = Instant::now();
        let mut slot = |now, stream, loudness| voices.slot(now, StreamId(stream), loudness, 2);
        assert_eq!(
            [slot(now, 0, 90), slot(now, 4, 60), slot(now, 8, 62)],
            [Some(0), Some(1), None]
        );
        assert_eq!(
            [slot(now, 8, 80), slot(now, 4, 60), slot(now + VOICE_IDLE, 4, 10)],
            [Some(1), None, Some(0)]
        );
    }

    #[test]
    fn thinned_video_has_no_gaps_and_gets_its_layers_back_at_a_keyframe() {
        let mut slot = Numbering::default();
        let now = Instant::now();
        let mut number = |sequence, layer, is_keyframe: bool, is_thinned| {
            let packet = Packet {
                stream: StreamId(1),
                sequence,
                time: 7,
                marker: true,
                loudness: layer,
                payload: [0x10, u8::from(!is_keyframe)].into(),
            };
            if !slot.continues(&packet) {
                slot.switch(now, &packet);
            }
            slot.thin(&packet, is_thinned);
            slot.number(now, &packet).map(|(sequence, _)| sequence)
        };
        // Packet 12 is late, and packet 13 arrives twice.
        let arrivals = [(10, 0), (11, 2), (13, 1), (14, 0), (15, 2), (12, 0), (13, 1)];
        let numbers = arrivals.map(|(sequence, layer)| number(sequence, layer, false, true));
        assert_eq!(numbers, [Some(1), None, None, Some(3), None, Some(2), None]);
        let whole = [(16, 2, false), (17, 0, true), (18, 2, false)];
        let numbers = whole.map(|(sequence, layer, is_key)| number(sequence, layer, is_key, false));
        assert_eq!(numbers, [None, Some(4), Some(5)]);
    }

    #[test]
    fn switch_leaves_no_gap_and_keeps_late_packets_in_their_place() {
        let mut slot = Numbering::default();
        let now = Instant::now();
        let mut number = |stream, sequence| {
            let packet = Packet {
                stream: StreamId(stream),
                sequence,
                time: 7,
                marker: false,
                loudness: 0,
                payload: [].into(),
            };
            if !slot.continues(&packet) {
                slot.switch(now, &packet);
            }
            slot.number(now, &packet).map(|(sequence, _)| sequence)
        };
        assert_eq!([number(0, u32::MAX), number(0, 1), number(0, 0)], [Some(1), Some(3), Some(2)]);
        assert_eq!([number(4, 50), number(4, 49), number(4, 51)], [Some(4), None, Some(5)]);
    }
}
