//! A receiver has a fixed set of slots, so that nobody renegotiates when someone joins. Streams take turns in them.

use std::time::{Duration, Instant};

use chatty_protocol::types::call::{StreamId, Track, VOICE_SLOTS};

use crate::packet::Packet;

/// A voice gives up its slot after this long without a packet. A silent browser sends one every 400 ms.
const VOICE_IDLE: Duration = Duration::from_millis(600);
/// By how many decibels a voice must be louder than another to take its slot.
const LOUDER_BY: u8 = 6;
/// A larger jump of the sequence number means that the sender has started over.
const JUMP_MAX: u32 = 2000;

/// Chooses the loudest voices.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Voices([Option<(StreamId, u8, Instant)>; VOICE_SLOTS]);

impl Voices {
    /// The slot among the first `count` for a packet of this voice, unless louder ones have them all.
    pub(crate) fn slot(
        &mut self,
        now: Instant,
        stream: StreamId,
        loudness: u8,
        count: usize,
    ) -> Option<usize> {
        let slots = self.0.iter().take(count).enumerate();
        let own = slots.clone().find(|(_, slot)| slot.is_some_and(|(holder, ..)| holder == stream));
        let price = |slot: &Option<(StreamId, u8, Instant)>| match slot {
            Some((_, loudness, at)) if now < *at + VOICE_IDLE => loudness + LOUDER_BY,
            _ => 0,
        };
        let (at, _) = own.or_else(|| {
            slots.min_by_key(|(_, slot)| price(slot)).filter(|(_, slot)| price(slot) <= loudness)
        })?;
        self.0[at] = Some((stream, loudness, now));
        Some(at)
    }
}

/// Numbers the packets of one slot as a single RTP stream.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Numbering {
    current: Option<Current>,
    /// The sequence number, timestamp and arrival of the newest packet.
    last: Option<(u64, u32, Instant)>,
}

#[derive(Clone, Copy, Debug)]
struct Current {
    stream: StreamId,
    /// The stream's own number of the newest packet.
    sequence: u32,
    /// The slot's number of the stream's first packet.
    first: u64,
    time_offset: u32,
}

impl Numbering {
    pub(crate) fn stream(&self) -> Option<StreamId> {
        self.current.map(|current| current.stream)
    }

    pub(crate) const fn clear(&mut self) {
        self.current = None;
    }

    pub(crate) fn continues(&self, packet: &Packet) -> bool {
        let is_near = |current: Current| {
            (packet.sequence.wrapping_sub(current.sequence).cast_signed()).unsigned_abs() < JUMP_MAX
        };
        self.current.is_some_and(|current| current.stream == packet.stream && is_near(current))
    }

    /// Makes this packet follow the slot's last one.
    pub(crate) fn switch(&mut self, now: Instant, packet: &Packet) {
        let (sequence, time, at) = self.last.unwrap_or((0, 0, now));
        let ticks_per_ms = if packet.stream.track() == Track::Voice { 48 } else { 90 };
        let elapsed = ((now - at).as_millis().max(20) as u32).wrapping_mul(ticks_per_ms);
        let time_offset = time.wrapping_add(elapsed).wrapping_sub(packet.time);
        self.current = Some(Current {
            stream: packet.stream,
            sequence: packet.sequence.wrapping_sub(1),
            first: sequence + 1,
            time_offset,
        });
    }

    /// The sequence number and timestamp of a packet that continues the stream, unless it precedes the switch.
    pub(crate) fn number(&mut self, now: Instant, packet: &Packet) -> Option<(u64, u32)> {
        let current = self.current.as_mut()?;
        let ahead = packet.sequence.wrapping_sub(current.sequence).cast_signed();
        let newest = self.last.map_or(0, |(sequence, ..)| sequence);
        let sequence = newest
            .checked_add_signed(ahead.into())
            .filter(|sequence| *sequence >= current.first)?;
        let time = packet.time.wrapping_add(current.time_offset);
        if ahead > 0 {
            (current.sequence, self.last) = (packet.sequence, Some((sequence, time, now)));
        }
        Some((sequence, time))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn loud_voice_takes_the_quietest_slot_and_a_quiet_one_waits_for_silence() {
        let (mut voices, now) = (Voices::default(), Instant::now());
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
    fn switch_leaves_no_gap_and_keeps_late_packets_in_their_place() {
        let (mut slot, now) = (Numbering::default(), Instant::now());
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
