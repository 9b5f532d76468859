//! Stretches a random schedule to a minute or two, and adds faults that last for most of that time.

use std::time::Duration;

use chatty_core::rng::Rng;

use super::{Entry, Injection, LASTING_ONE_IN, Planned};
use crate::faults::{Fault, Swarm};

/// The kinds that last. Seeds take turns, so that even a short sweep has all of them.
const KINDS: [Fault; 6] = [
    Fault::Isolate,
    Fault::HungDisk,
    Fault::OneWayIsolate,
    Fault::CrawlingDisk,
    Fault::Flicker,
    Fault::Partition,
];

/// The kinds that may overlap with the first one. They include cuts of a single link.
const SECOND_KINDS: [Fault; 7] = [
    Fault::Isolate,
    Fault::HungDisk,
    Fault::OneWayIsolate,
    Fault::CrawlingDisk,
    Fault::Flicker,
    Fault::Cut,
    Fault::OneWay,
];

/// Users go on chatting for this long after the fault, while the server returns.
const AFTERMATH: Duration = Duration::from_secs(5);

/// Adds the faults. It uses a separate generator, so that the rest of the schedule stays the same.
pub(super) fn add(seed: u64, swarm: &mut Swarm, entries: &mut Vec<Entry>) {
    let mut rng = Rng::new(!seed.rotate_left(40));
    let start = Duration::from_millis(rng.below(8000));
    let duration = Duration::from_secs(60 + rng.below(61));

    // The short faults keep their durations, so they now strike before, during and after the long one.
    let period = start + duration + AFTERMATH;
    let stretch = period.as_millis().div_euclid(swarm.fault_period.as_millis()) as u32;
    for entry in entries.iter_mut() {
        entry.at *= stretch;
    }
    swarm.fault_period = period;

    let first = KINDS[(seed / LASTING_ONE_IN) as usize % KINDS.len()];
    entries.push(draw(&mut rng, swarm, first, start, duration));

    // A second fault may take the majority away, or strike the server that the clients moved to.
    if rng.one_in(2) {
        let second = SECOND_KINDS[rng.below(SECOND_KINDS.len() as u64) as usize];
        let second_start = start + Duration::from_secs(rng.below(duration.as_secs() / 2));
        entries.push(draw(&mut rng, swarm, second, second_start, duration / 2));
    }
}

fn draw(rng: &mut Rng, swarm: &mut Swarm, fault: Fault, at: Duration, duration: Duration) -> Entry {
    let mut injection = Injection::draw(rng, swarm, fault, 100);
    injection.duration = duration;

    // Half have syncs of 5 seconds or cuts of 6, which are just above what the servers tolerate.
    match fault {
        Fault::CrawlingDisk if rng.one_in(2) => injection.strength = 50,
        Fault::Flicker if rng.one_in(2) => injection.strength = 30,
        _ => {}
    }

    swarm.faults.push((fault, injection.strength));
    swarm.injections += 1;
    Entry { at, what: Planned::Injection(injection) }
}
