//! Scripted changes of a cluster's servers, each of which would break a simpler protocol.
//!
//! A script has a world of its own without random faults, and must run to its end. The invariants
//! are checked throughout, and afterwards the world must converge like any other.

mod admission;
mod counting;
mod deciding;
mod recovery;
mod sites;
mod steps;

use std::time::Duration;

use chatty_core::rng::Rng;

use super::context::ScenarioContext;
use super::{ScenarioResult, ScenarioStop};
use crate::faults::{Founding, Swarm};
use crate::schedule::{Redraws, Schedule};
use crate::world::{Failure, World};

pub(super) use counting::remove_clone;

/// The machines, as the scripts call them.
pub(super) const A: usize = 0;
pub(super) const B: usize = 1;
pub(super) const C: usize = 2;
pub(super) const D: usize = 3;
pub(super) const E: usize = 4;
const F: usize = 5;

/// A scripted change of servers.
#[derive(Clone, Copy)]
pub struct Script {
    /// Its name on the command line.
    pub name: &'static str,
    founding: Founding,
    machines: usize,
    configure: fn(&mut Swarm),
    play: fn(&mut ScenarioContext<'_>) -> ScenarioResult,
}

/// All scripts, with the numbers of founders and machines.
pub const SCRIPTS: &[Script] = &[
    script("mutual-removal", 3, 3, deciding::two_servers_remove_each_other),
    script("two-proposers", 3, 3, deciding::a_voter_restarts_between_two_proposers),
    script("newcomer-dies", 1, 2, deciding::the_second_server_dies_while_joining),
    script("wiped-voter", 3, 3, deciding::a_voter_is_wiped_during_a_change),
    script("only-leaver-knows", 2, 2, deciding::only_the_leaver_learns_of_its_removal),
    script("one-link-twice", 3, 6, deciding::two_machines_use_one_link),
    script("first-disk-lost", 1, 3, counting::the_founder_is_lost_after_growing),
    script("holders-removed", 5, 5, counting::the_holders_of_a_message_are_removed),
    script("voter-replaced", 8, 8, counting::a_vote_passes_to_the_eighth_server),
    script("opening-missed", 3, 4, |context| counting::a_writer_misses_the_opening(context, false)),
    script("opening-missed-crash", 3, 4, |context| {
        counting::a_writer_misses_the_opening(context, true)
    }),
    script("adopted-in-part", 3, 4, counting::a_writer_has_a_fixed_list).with_fixed_list(),
    script("marker-dies", 4, 4, counting::the_only_holder_dies_after_marking),
    script("damaged-marker", 3, 3, counting::a_damaged_disk_lacks_a_message),
    script("clone-removed", 3, 3, counting::a_cloned_machine_is_removed),
    script("cutoff-while-growing", 3, 4, counting::a_cutoff_meets_a_change).with_retention(),
    script("cutoff-while-shrinking", 4, 4, counting::a_cutoff_meets_a_change).with_retention(),
    script("sleeper-returns", 3, 5, admission::a_sleeper_meets_only_newcomers),
    script("founders-return", 3, 6, admission::the_replaced_founders_return),
    script("ban-during-join", 3, 4, admission::a_user_is_banned_during_a_join),
    script("stolen-key", 3, 4, admission::strangers_present_a_newer_era),
    script("all-addresses-change", 3, 3, admission::all_addresses_change),
    script("clients-follow", 1, 2, admission::clients_follow_to_a_new_server),
    script("mistaken-recovery", 3, 3, recovery::the_small_side_recovers),
    script("recovery-after-repair", 3, 3, recovery::a_survivor_has_repaired_its_disk),
    script("recovery-after-rollback", 3, 3, recovery::a_survivor_was_rolled_back),
    script("two-recoveries", 5, 6, recovery::two_servers_recover_separately),
    script("site-joins", 3, 5, sites::sites_join_without_a_vote),
    script("site-crosses-once", 4, 4, sites::an_event_crosses_once).with_site(),
    script("site-backlog", 4, 4, sites::a_backlog_locks_nobody_out)
        .with_site()
        .with(|swarm| swarm.limits.attach_lag = 20),
    script("site-away", 4, 4, sites::nothing_waits_for_an_absent_site).with_site(),
    script("site-revocations", 4, 4, sites::many_revocations_precede_a_message).with_site(),
    script("site-ahead", 4, 4, sites::a_site_returns_ahead).with_site(),
];

pub(super) const fn script(
    name: &'static str,
    founders: usize,
    machines: usize,
    play: fn(&mut ScenarioContext<'_>) -> ScenarioResult,
) -> Script {
    let founding = Founding { founders, has_roster: true, has_site: false };
    Script { name, founding, machines, configure: |_| {}, play }
}

impl Script {
    const fn with_fixed_list(mut self) -> Self {
        self.founding.has_roster = false;
        self
    }

    const fn with_site(mut self) -> Self {
        self.founding.has_site = true;
        self
    }

    const fn with_retention(self) -> Self {
        self.with(|swarm| swarm.retention.age_ms = 5000)
    }

    pub(super) const fn with(self, configure: fn(&mut Swarm)) -> Self {
        Self { configure, ..self }
    }

    /// Runs the script, with delays that depend on the seed.
    ///
    /// # Errors
    /// What the script expected and did not happen, or a violated invariant.
    pub fn run(&self, seed: u64) -> Result<(), Failure> {
        let mut swarm = Swarm {
            founding: Some(self.founding),
            // Long enough for a script to act between two steps of the protocol.
            delay_micros: (2000, 1000),
            fsync_micros: (2000, 1000),
            ..Swarm::calm(self.machines, 2)
        };
        (self.configure)(&mut swarm);
        let mut world = World::of(&Schedule {
            swarm,
            seed,
            entries: Vec::new(),
            redraws: Redraws::Never,
            planted_fault: None,
            scenarios: Vec::new(),
        });
        world.wait_for_clients()?;
        world.send_messages(6, Duration::from_millis(100))?;
        let mut context = ScenarioContext { world: &mut world, rng: Rng::new(seed) };
        match (self.play)(&mut context) {
            Ok(()) => {}
            Err(ScenarioStop::Violation(failure)) => return Err(failure),
            Err(ScenarioStop::Inconclusive) => {
                return Err(world.failure("a visitor's request was not served".into()));
            }
        }
        context.heal();
        context.stall(&[]);
        (0..self.machines).for_each(|n| context.start(n));
        world.files.held_back.clear();
        world.end_visits();
        world.settle()?;
        world.check_history()
    }
}
