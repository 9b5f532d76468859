//! Tracks how events propagate: when each reached every disk, and over how many hops.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_core::id::Log;
use chatty_core::time::Time;
use serde::{Deserialize, Serialize};

use super::results;

/// The time from sending an event until it is on every disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Times {
    /// The number of events that got there.
    pub events: u64,
    /// The median.
    #[serde(with = "results::micros")]
    pub median: Duration,
    /// The 99th percentile.
    #[serde(with = "results::micros")]
    pub ninety_nine: Duration,
    /// The maximum.
    #[serde(with = "results::micros")]
    pub most: Duration,
}

impl Times {
    /// Summarizes these times.
    pub(super) fn of(mut times: Vec<Duration>) -> Self {
        times.sort_unstable();
        let quantile = |percent: usize| {
            let at = (times.len() * percent).div_ceil(100).saturating_sub(1);
            times.get(at).copied().unwrap_or_default()
        };
        let [median, ninety_nine, most] = [50, 99, 100].map(quantile);
        Self { events: times.len() as u64, median, ninety_nine, most }
    }
}

/// The hop counts of events that first reached a server by a push.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Hops {
    /// The number of such arrivals.
    pub arrivals: u64,
    /// The sum of their hop counts.
    pub links: u64,
    /// The highest hop count.
    pub most: u64,
}

impl Hops {
    /// The mean hop count.
    pub fn mean(&self) -> f64 {
        self.links as f64 / self.arrivals.max(1) as f64
    }
}

/// An event that is not everywhere yet.
#[derive(Clone, Debug)]
struct Track {
    sent_at: Time,
    origin: usize,
    /// The servers that have it, however it arrived.
    reached: Vec<bool>,
    /// Whether it has reached any disk.
    stored: bool,
    /// The servers that have been up since it was sent and don't have it on disk yet.
    waiting: Vec<bool>,
    left: usize,
}

/// The propagation of all events so far.
#[derive(Clone, Debug, Default)]
pub(super) struct Spread {
    open: BTreeMap<(Log, u64), Track>,
    /// For each event, the time from sending until it was on every disk.
    pub(super) times: Vec<Duration>,
    pub(super) hops: Hops,
    /// First copies that arrived because of a repair request, here or upstream.
    pub(super) repaired: u64,
    /// Events whose server crashed before they reached another. They are not waited for.
    pub(super) alone: u64,
}

impl Spread {
    /// Starts tracking an event. `up` marks the running servers.
    pub(super) fn sent(&mut self, now: Time, origin: usize, event: (Log, u64), up: Vec<bool>) {
        let left = up.iter().filter(|up| **up).count();
        let mut reached = vec![false; up.len()];
        reached[origin] = true;
        let track = Track { sent_at: now, origin, reached, stored: false, waiting: up, left };
        self.open.insert(event, track);
    }

    /// Records a push from a server that got the event over `hops` links. Hops are not counted if
    /// it was repaired upstream.
    pub(super) fn pushed(&mut self, to: usize, event: (Log, u64), hops: u8) {
        if hops == u8::MAX {
            self.repaired(to, event);
        } else if self.is_first(to, event) {
            let hops = u64::from(hops) + 1;
            self.hops.arrivals += 1;
            self.hops.links += hops;
            self.hops.most = self.hops.most.max(hops);
        }
    }

    /// Records that an event arrived because it was requested.
    pub(super) fn repaired(&mut self, to: usize, event: (Log, u64)) {
        if self.is_first(to, event) {
            self.repaired += 1;
        }
    }

    fn is_first(&mut self, to: usize, event: (Log, u64)) -> bool {
        let track = self.open.get_mut(&event);
        track.is_some_and(|track| !std::mem::replace(&mut track.reached[to], true))
    }

    /// Records that an event is on a server's disk.
    pub(super) fn stored(&mut self, now: Time, on: usize, event: (Log, u64)) {
        let Some(track) = self.open.get_mut(&event) else { return };
        track.stored = true;
        track.left -= usize::from(std::mem::replace(&mut track.waiting[on], false));
        if track.left == 0 {
            self.times.push(now.since(track.sent_at));
            self.open.remove(&event);
        }
    }

    /// Records a crash. That server's copy is no longer waited for.
    pub(super) fn crashed(&mut self, now: Time, server: usize) {
        let mut over = Vec::new();
        for (event, track) in &mut self.open {
            let mut others = track.reached.iter().enumerate().filter(|(n, _)| *n != track.origin);
            if track.origin == server && others.all(|(_, reached)| !reached) {
                self.alone += 1;
                over.push(*event);
                continue;
            }

            track.left -= usize::from(std::mem::replace(&mut track.waiting[server], false));
            if track.left == 0 {
                self.times.push(now.since(track.sent_at));
                over.push(*event);
            }
        }
        over.iter().for_each(|event| drop(self.open.remove(event)));
    }

    /// Describes an event that is on some disk but missing from another.
    pub(super) fn missing(&self) -> Option<String> {
        let (event, track) = self.open.iter().find(|(_, track)| track.stored)?;
        Some(format!("event {} of {} is missing on {} servers", event.1, event.0, track.left))
    }
}
