//! Decides how much to leave out on a path that falls behind, and when to try more again.

use std::time::{Duration, Instant};

use chatty_protocol::types::call::Throttle;

/// How long a step takes to show its effect.
const STEP_TIME: Duration = Duration::from_millis(700);
/// How long a path must keep up before it gets more. This doubles whenever more was too much.
const CALM_MIN: Duration = Duration::from_secs(5);
const CALM_MAX: Duration = Duration::from_secs(80);

#[derive(Clone, Copy, Debug)]
pub(crate) struct Pace {
    level: usize,
    changed_at: Instant,
    calm: Duration,
    /// Whether the last change let more through.
    is_probing: bool,
}

impl Pace {
    pub(crate) const fn new(now: Instant) -> Self {
        Self { level: 0, changed_at: now, calm: CALM_MIN, is_probing: false }
    }

    pub(crate) const fn throttle(&self) -> Throttle {
        Throttle::ALL[self.level]
    }

    pub(crate) fn on_late_video(&mut self, now: Instant) {
        self.step_to(now, (self.level + 1).min(Throttle::NoVideo as usize));
    }

    pub(crate) fn on_late_audio(&mut self, now: Instant) {
        self.step_to(
            now,
            (self.level + 1).clamp(Throttle::NoVideo as usize, Throttle::NoAudio as usize),
        );
    }

    fn step_to(&mut self, now: Instant, level: usize) {
        if level > self.level && (self.is_probing || now >= self.changed_at + STEP_TIME) {
            if std::mem::take(&mut self.is_probing) {
                self.calm = (self.calm * 2).min(CALM_MAX);
            }
            (self.level, self.changed_at) = (level, now);
        }
    }

    pub(crate) fn recover(&mut self, now: Instant) {
        if now >= self.changed_at + self.calm {
            match self.level.checked_sub(1) {
                Some(level) => (self.level, self.changed_at, self.is_probing) = (level, now, true),
                None => (self.calm, self.is_probing) = (CALM_MIN, false),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn video_goes_before_audio_and_a_failed_probe_waits_longer() {
        let start = Instant::now();
        let (mut pace, at) = (Pace::new(start), |seconds| start + Duration::from_secs(seconds));
        (1..6).for_each(|second| pace.on_late_video(at(second)));
        assert_eq!(pace.throttle(), Throttle::NoVideo);
        (6..9).for_each(|second| pace.on_late_audio(at(second)));
        assert_eq!(pace.throttle(), Throttle::NoAudio);
        pace.recover(at(12));
        assert_eq!(pace.throttle(), Throttle::OneVoice);
        pace.on_late_audio(at(12));
        pace.recover(at(21));
        assert_eq!(pace.throttle(), Throttle::NoAudio);
    }
}
