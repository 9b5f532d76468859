//! Adds a site, and the faults of its link and its clock, to a schedule.

use std::time::Duration;

use chatty_core::rng::Rng;

use super::{Entry, Injection, Planned};
use crate::faults::{Fault, Founding, Swarm};

/// The faults that assume a full mesh of voters with right clocks. A narrow link replaces them.
const REPLACED: [Fault; 10] = [
    Fault::Wipe,
    Fault::RollBack,
    Fault::Damage,
    Fault::Copy,
    Fault::Clone,
    Fault::Rot,
    Fault::Upgrade,
    Fault::Expired,
    Fault::Clock,
    Fault::Newer,
];

pub(super) fn add(seed: u64, swarm: &mut Swarm, entries: &mut Vec<Entry>) {
    let mut rng = Rng::new(!seed.rotate_left(24));
    let span = u64::try_from(swarm.fault_period.as_micros()).unwrap_or(u64::MAX);
    swarm.servers = 4;
    swarm.founding = Some(Founding { founders: 4, has_roster: true, has_site: true });
    let replace = |fault: &mut Fault| {
        if REPLACED.contains(fault) {
            *fault = Fault::NarrowLink
        }
    };
    swarm.faults.iter_mut().for_each(|(fault, _)| replace(fault));

    for entry in entries.iter_mut() {
        if let Planned::Injection(injection) = &mut entry.what {
            replace(&mut injection.fault);
            injection.pick_targets(&mut rng, swarm);
        }
    }

    for fault in [Fault::Queue, Fault::Drift, Fault::Absence] {
        swarm.faults.push((fault, 100));
        for _ in 0..1 + rng.below(3) {
            swarm.injections += 1;
            let at = Duration::from_micros(rng.below(span - span / 8));
            entries.push(Entry {
                at,
                what: Planned::Injection(Injection::draw(&mut rng, swarm, fault, 100)),
            });
        }
    }
}
