//! Scripted changes of a cluster's servers, each of which would break a simpler protocol.

mod admission;
mod counting;
mod deciding;
mod recovery;
mod sites;
mod steps;

use super::script::{Script, roster_script as script};
use crate::faults::Swarm;

pub(super) use counting::remove_clone;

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
    script("cutoff-while-growing", 3, 4, counting::a_cutoff_meets_a_change).with(retention),
    script("cutoff-while-shrinking", 4, 4, counting::a_cutoff_meets_a_change).with(retention),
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
    script("site-schedules", 4, 4, sites::only_its_site_sends_a_scheduled_message).with_site(),
    script("site-ahead", 4, 4, sites::a_site_returns_ahead).with_site(),
];

const fn retention(swarm: &mut Swarm) {
    swarm.retention.age_ms = 5000;
}
