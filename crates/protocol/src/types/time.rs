//! The types for time, and for the order of events.
//!
//! The state machines of servers and clients never read a clock, so that a simulation can control
//! time. Instead, their caller passes [`Now`], which has the wall clock and the monotonic [`Time`].
//!
//! Events are stamped with an [`Hlc`], a timestamp of a *hybrid logical clock* (Kulkarni et al.,
//! 2014). That clock follows the wall clock, but stays later than the timestamps that its server
//! has already seen. So a reply sorts after the message that it answers, even if the servers'
//! clocks differ. A [`Key`] extends the timestamp to a total order, in which every server shows a
//! room.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::types::id::{EventId, Log, Origin};

/// Monotonic time: microseconds since the process or the simulation started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Time(u64);

impl Time {
    /// The time `micros` microseconds after the start.
    pub const fn from_micros(micros: u64) -> Self {
        Self(micros)
    }

    /// Microseconds since the start.
    pub const fn as_micros(self) -> u64 {
        self.0
    }

    /// The time that has passed from `earlier` to `self`, or zero if `earlier` is in fact later.
    pub const fn since(self, earlier: Self) -> Duration {
        Duration::from_micros(self.0.saturating_sub(earlier.0))
    }
}

impl std::ops::Add<Duration> for Time {
    type Output = Self;
    fn add(self, duration: Duration) -> Self {
        let micros = u64::try_from(duration.as_micros()).unwrap_or(u64::MAX);
        Self(self.0.saturating_add(micros))
    }
}

/// The current time by two clocks: the monotonic clock for deadlines, and the wall clock for
/// timestamps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Now {
    /// The monotonic time.
    pub time: Time,
    /// Unix milliseconds by this host's clock, which may jump.
    pub wall_ms: u64,
}

/// How many of the low bits of an [`Hlc`] are its counter.
const COUNTER_BITS: u32 = 16;

/// A hybrid logical clock timestamp: 48 bits of Unix milliseconds, followed by a 16-bit counter
/// that orders the timestamps within one millisecond.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize,
)]
pub struct Hlc(u64);

impl Hlc {
    /// The first timestamp of a millisecond.
    pub const fn at_ms(ms: u64) -> Self {
        Self(ms << COUNTER_BITS)
    }

    /// The timestamp with these bits, as [`Self::bits`] returns them.
    pub const fn from_bits(bits: u64) -> Self {
        Self(bits)
    }

    /// The milliseconds in the upper 48 bits, and the counter in the lower 16.
    pub const fn bits(self) -> u64 {
        self.0
    }

    /// The Unix milliseconds, without the counter.
    pub const fn ms(self) -> u64 {
        self.0 >> COUNTER_BITS
    }

    /// The next timestamp. A full counter carries into the milliseconds.
    #[must_use]
    pub const fn next(self) -> Self {
        Self(self.0.saturating_add(1))
    }
}

/// An event's position in its room's timeline. Keys are ordered by their fields, first to last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Key {
    /// The event's timestamp, from the clock of the server that wrote it.
    pub hlc: Hlc,
    /// The origin of the event's log. It breaks ties between servers.
    pub origin: Origin,
    /// The event's sequence number in its log. With `origin`, it identifies the event. It never
    /// decides the order, since timestamps strictly increase within a log.
    pub seq: u64,
}

impl Key {
    /// A key that sorts before that of every event.
    pub const MIN: Self = Self { hlc: Hlc(0), origin: Origin::new(0), seq: 0 };
    /// A key that sorts after that of every event.
    pub const MAX: Self =
        Self { hlc: Hlc(u64::MAX), origin: Origin::new(u128::MAX), seq: u64::MAX };

    /// The ID of the event that has this key.
    pub const fn event(self) -> EventId {
        EventId { log: Log::of(self.origin), seq: self.seq }
    }
}

/// Formats a key for users and scripts as 65 characters that sort bytewise in timeline order: 16
/// hexadecimal digits of `hlc`, 32 of `origin`, a dash, and 16 of `seq`.
impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}{:032x}-{:016x}", self.hlc.0, self.origin.bits(), self.seq)
    }
}

/// Parses the format that `Display` writes.
impl FromStr for Key {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        const HLC_DIGITS: usize = 16;
        const ORIGIN_DIGITS: usize = 32;
        const SEQ_DIGITS: usize = 16;
        let error = || format!("not a key: {text:?}");

        // `from_str_radix` would also accept a sign, so the digits are checked first.
        let (hlc_and_origin, seq) = text.split_once('-').ok_or_else(error)?;
        if !is_hex(hlc_and_origin, HLC_DIGITS + ORIGIN_DIGITS) || !is_hex(seq, SEQ_DIGITS) {
            return Err(error());
        }

        let (hlc, origin) = hlc_and_origin.split_at_checked(HLC_DIGITS).ok_or_else(error)?;
        let hlc = u64::from_str_radix(hlc, 16).map_err(|_| error())?;
        let origin = u128::from_str_radix(origin, 16).map_err(|_| error())?;
        let seq = u64::from_str_radix(seq, 16).map_err(|_| error())?;
        Ok(Self { hlc: Hlc(hlc), origin: Origin::new(origin), seq })
    }
}

/// Whether a text consists of exactly `digits` hexadecimal digits.
fn is_hex(text: &str, digits: usize) -> bool {
    text.len() == digits && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_65_characters_and_has_no_signs() {
        let key = Key { hlc: Hlc::at_ms(7), origin: Origin::new(1 << 100), seq: 9 };
        let text = key.to_string();
        assert_eq!(text.parse(), Ok(key));

        // These are the first digits of `hlc`, `origin` and `seq`.
        for at in [0, 16, 49] {
            let signed: String =
                text.char_indices().map(|(nth, c)| if nth == at { '+' } else { c }).collect();
            assert!(signed.parse::<Key>().is_err(), "{signed}");
        }
        for bad in ["", "-", &text[1..], &text.replace('-', "0"), &"é".repeat(32)] {
            assert!(bad.parse::<Key>().is_err(), "{bad}");
        }
    }

    #[test]
    fn key_round_trips_and_sorts_as_text() {
        let key =
            |hlc, origin, seq| Key { hlc: Hlc::from_bits(hlc), origin: Origin::new(origin), seq };
        let keys = [key(1, 2, 3), key(1, 2, 0x10), key(1, 0x20, 0), key(0xff, 0, 0), Key::MAX];
        let texts = keys.map(|key| key.to_string());
        assert_eq!(texts[0], "000000000000000100000000000000000000000000000002-0000000000000003");
        assert!(texts.is_sorted() && keys.is_sorted());
        for (key, text) in keys.iter().zip(&texts) {
            assert_eq!(text.parse(), Ok(*key));
        }
    }

    #[test]
    fn malformed_key_is_rejected() {
        let good = Key::MIN.to_string();
        let bad = [
            String::new(),
            good[1..].to_string(),
            format!("{good}0"),
            good.replace('-', "0"),
            format!("-{}", good.replace('-', "0").split_off(1)),
            format!("é{}", &good[2..]),
            good.replace("0-", "x-"),
            format!("x{}", &good[1..]),
            format!("{}x", &good[..64]),
        ];
        for text in bad {
            assert_eq!(text.parse::<Key>(), Err(format!("not a key: {text:?}")));
        }
    }

    #[test]
    fn hlc_counter_carries_into_milliseconds() {
        let stamp = Hlc::at_ms(5);
        assert_eq!((stamp.ms(), stamp.bits(), Hlc::from_bits(5 << 16)), (5, 5 << 16, stamp));
        assert_eq!(Hlc::from_bits((5 << 16) | 0xffff).next(), Hlc::at_ms(6));
        assert_eq!(Hlc::from_bits(u64::MAX).next().bits(), u64::MAX);
    }

    #[test]
    fn time_arithmetic_saturates() {
        let early = Time::from_micros(5);
        let late = Time::from_micros(8);
        assert_eq!(
            (late.since(early), early.since(late)),
            (Duration::from_micros(3), Duration::ZERO)
        );
        assert_eq!(early + Duration::from_micros(3), late);
        assert_eq!((late + Duration::MAX).as_micros(), u64::MAX);
    }
}
