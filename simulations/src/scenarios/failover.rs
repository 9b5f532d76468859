//! Scripts in which a server is only half dead: its clients reach it, but its peers or its disk fail.
//!
//! The actors are real clients, because it is they that must move. The rules of
//! `invariants/failover.rs` apply throughout, and each script asserts what is particular to its case.

mod leaving;
mod power_cut;
mod recipients;
mod restraint;
mod restrictions;
mod steps;

use super::ScenarioResult;
use super::context::ScenarioContext;
use super::script::{Script, roster_script};
use crate::faults::Swarm;

/// A script on this many servers, with two programs and two front ends that share a room.
const fn script(
    name: &'static str,
    servers: usize,
    play: fn(&mut ScenarioContext<'_>) -> ScenarioResult,
) -> Script {
    roster_script(name, servers, servers, play).with(four_users)
}

const fn four_users(swarm: &mut Swarm) {
    swarm.clients = 4;
    swarm.programs = 2;
}

const fn only_programs(swarm: &mut Swarm) {
    swarm.clients = 2;
    swarm.programs = 2;
}

/// All scripts.
pub const SCRIPTS: &[Script] = &[
    script("cut-off", 3, leaving::server_is_cut_off),
    script("cut-off-fixed-list", 3, leaving::server_is_cut_off).with_fixed_list(),
    script("cut-outbound", 3, leaving::server_cannot_send),
    script("cut-inbound", 3, leaving::server_cannot_hear),
    script("flapping", 3, leaving::server_flaps),
    script("hung-disk", 3, leaving::disk_hangs),
    script("hung-disk-reader", 3, leaving::disk_hangs_under_readers),
    script("slow-disk", 3, leaving::disk_crawls),
    script("minority-of-five", 5, leaving::two_of_five_are_cut_off),
    script("resent-once", 3, leaving::stored_messages_are_resent_once),
    script("upload", 3, leaving::upload_continues_elsewhere),
    script("all-slow", 3, restraint::all_disks_are_slow),
    script("overload", 3, restraint::peers_are_overloaded),
    script("slow-uplink", 3, restraint::one_uplink_is_slow),
    script("withdrawn-then-alone", 3, restraint::peers_of_a_withdrawn_server_die),
    script("two-servers", 2, restraint::two_servers_lose_each_other),
    script("two-of-three-dead", 3, restraint::two_of_three_die),
    script("all-apart", 3, restraint::no_server_has_a_majority),
    script("partition", 3, restraint::partition_divides_the_users),
    script("site-without-vote", 4, restraint::site_is_cut_off).with_site(),
    // Rebalancing tolerates eight clients above the mean.
    script("flapping-rebalanced", 3, restraint::rebalancing_meets_a_flapping_server)
        .with(|swarm| swarm.clients = 18),
    script("ban-lost-disk", 3, restrictions::ban_outlives_its_disk),
    script("ban-moves", 3, restrictions::ban_moves_with_its_author),
    script("kick-moves", 3, restrictions::kick_moves_and_appears_once),
    script("suspension-moves", 3, restrictions::suspension_moves_with_its_author),
    // A front end may be Ann's second device, which would be logged out when she sets a password.
    script("revocation-moves", 3, restrictions::revocation_moves_with_its_author)
        .with(only_programs),
    script("others-ban-moves", 3, restrictions::ban_moves_with_another_users_message),
    script("later-lift", 3, restrictions::later_lift_by_another_moderator_wins),
    script("own-later-lift", 3, restrictions::later_lift_by_the_same_user_wins),
    script("lift-stays", 3, restrictions::lift_is_never_resent),
    script("private-pins", 3, restrictions::making_a_room_private_pins_the_client),
    script("private-holds-back", 3, restrictions::forced_move_holds_messages_back),
    script("private-lost", 3, restrictions::lost_change_is_named),
    script("older-target", 3, restrictions::new_server_is_too_old),
    script("older-source", 3, restrictions::old_server_is_too_old),
    roster_script("power-cut", 3, 3, power_cut::read_messages_stay_read),
    script("nickname-changes-hands", 3, recipients::nickname_changes_hands),
];
