//! Adds uploads and deletions of files to a random schedule that has programs.

use std::time::Duration;

use chatty_core::rng::Rng;

use super::{Act, Entry, Planned, UserAction};
use crate::faults::Swarm;
use crate::files::UploadPlan;

/// Adds the actions. It uses a separate generator, so that the rest of the schedule stays the same.
pub(super) fn add(seed: u64, swarm: &mut Swarm, entries: &mut Vec<Entry>) {
    let mut rng = Rng::new(!seed.rotate_left(24));
    let span = u64::try_from(swarm.fault_period.as_micros()).unwrap_or(u64::MAX);
    for _ in 0..5 + rng.below(20) {
        let pieces = 1 + rng.below(6) as u32;
        let action = match rng.below(8) {
            0 => UserAction::Upload(UploadPlan::Abandon, pieces),
            1 | 2 => UserAction::DeleteFile,
            _ => UserAction::Upload(UploadPlan::Finish, pieces),
        };
        let at = rng.below(span);
        let client = rng.below(swarm.programs as u64) as usize;
        let what = Planned::Act(Act { client, action });
        entries.push(Entry { at: Duration::from_micros(at), what });
        swarm.messages += 1;
    }
}
