//! Decides how much to leave out on a path that falls behind, and when to try more again.

use std::time::{Duration, Instant};

use chatty_protocol::types::call::Throttle;

/// How long a step takes to show its effect.
const STEP_TIME: Duration = Duration::from_millis(700);
/// How long a step takes to show in a browser's reports, since lost packets are sent again first.
const REPORT_DELAY: Duration = Duration::from_secs(3);
/// How long a path must keep up before it gets more. This doubles whenever more was too much.
const CALM_MIN: Duration = Duration::from_secs(5);
const CALM_HURRIED: Duration = Duration::from_secs(8);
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

    /// A browser has reported heavy loss. Soon after a change, that is about what was sent before it.
    pub(crate) fn on_reported_loss(&mut self, now: Instant) {
        if self.is_probing || now >= self.changed_at + REPORT_DELAY {
            self.on_late_video(now);
        }
    }

    /// Many packets have been sent again. That shows sooner than a report, but only justifies the mildest step.
    pub(crate) fn on_many_resends(&mut self, now: Instant) {
        self.step_to(now, Throttle::NoLargeCameras as usize);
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
            self.level = level;
            self.changed_at = now;
        }
    }

    /// Tries again soon, however often that has failed. A browser without video has little to lose by it.
    pub(crate) fn hurry(&mut self) {
        self.calm = self.calm.min(CALM_HURRIED);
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

/// Finds out what share of a slot's packets is sent again.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Resends {
    sent: u64,
    new: u64,
}

impl Resends {
    /// Fewer packets say too little.
    const SAMPLE_MIN: u64 = 50;
    const PERCENT_MAX: u64 = 14;

    /// Takes the totals of all packets and of new ones. Returns whether too many were sent again since the last sample.
    pub(crate) fn are_many(&mut self, sent: u64, new: u64) -> bool {
        let more_sent = sent.saturating_sub(self.sent);
        let more_new = new.saturating_sub(self.new);
        if more_new < Self::SAMPLE_MIN {
            return false;
        }
        *self = Self { sent, new };
        more_sent.saturating_sub(more_new) * 100 > more_new * Self::PERCENT_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn browser_loses_its_video_only_if_loss_goes_on_and_soon_tries_again() {
        let start = Instant::now();
        let mut pace = Pace::new(start);
        let at = |seconds| start + Duration::from_secs(seconds);
        let mut resends = Resends::default();
        let samples = [(20, 10), (105, 100), (230, 200)];
        assert_eq!(samples.map(|(sent, new)| resends.are_many(sent, new)), [false, false, true]);
        for second in 1..4 {
            pace.on_many_resends(at(second));
            pace.on_reported_loss(at(second));
        }
        assert_eq!(pace.throttle(), Throttle::NoLargeCameras);
        (4..8).for_each(|second| pace.on_reported_loss(at(second)));
        for second in [15, 23, 31, 39] {
            assert_eq!(pace.throttle(), Throttle::NoVideo);
            pace.hurry();
            pace.recover(at(second));
            assert_eq!(pace.throttle(), Throttle::NoCameras);
            pace.on_reported_loss(at(second));
        }
    }

    #[test]
    fn video_goes_before_audio_and_a_failed_probe_waits_longer() {
        let start = Instant::now();
        let mut pace = Pace::new(start);
        let at = |seconds| start + Duration::from_secs(seconds);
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
