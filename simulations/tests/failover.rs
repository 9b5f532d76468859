//! The scripts on half-dead servers. Random lasting faults are among the seeds of `seeds.rs`.

use chatty_simulations::scenarios::failover::SCRIPTS;

fn play(name: &str) {
    let Some(script) = SCRIPTS.iter().find(|script| script.name == name) else {
        panic!("no script is named {name}");
    };
    if let Err(failure) = script.run(1) {
        panic!("{name}: {} at {:?}", failure.what, failure.at);
    }
}

/// Makes a test of each script, so that the guarantees can cite it.
macro_rules! script_tests {
    ($($test:ident: $script:literal,)+) => {
        $(
            #[test]
            fn $test() {
                play($script);
            }
        )+

        #[test]
        fn every_failover_script_has_a_test() {
            let scripts: Vec<&str> = SCRIPTS.iter().map(|script| script.name).collect();
            assert_eq!(scripts, [$($script),+]);
        }
    };
}

script_tests! {
    clients_leave_a_server_that_is_cut_off_from_its_peers: "cut-off",
    clients_leave_a_cut_off_server_of_a_fixed_list: "cut-off-fixed-list",
    clients_leave_a_server_that_cannot_send_to_its_peers: "cut-outbound",
    clients_leave_a_server_that_cannot_hear_its_peers: "cut-inbound",
    clients_leave_a_flapping_server_with_one_move: "flapping",
    writers_leave_a_server_whose_disk_hangs: "hung-disk",
    readers_leave_a_server_whose_disk_hangs: "hung-disk-reader",
    clients_leave_a_server_whose_syncs_take_five_seconds: "slow-disk",
    clients_of_two_cut_off_servers_move_to_the_other_three: "minority-of-five",
    message_that_only_the_old_server_has_is_resent_and_appears_once: "resent-once",
    upload_survives_the_move_from_a_cut_off_server: "upload",
    nobody_moves_when_all_disks_are_slow: "all-slow",
    nobody_moves_to_overloaded_servers: "overload",
    slow_uplink_of_one_server_withdraws_no_other: "slow-uplink",
    withdrawn_server_serves_again_when_its_peers_die: "withdrawn-then-alone",
    nobody_dials_when_two_servers_lose_each_other: "two-servers",
    clients_back_off_after_two_of_three_servers_have_died: "two-of-three-dead",
    nobody_moves_when_no_server_has_a_majority: "all-apart",
    partition_leaves_both_sides_chatting_with_the_notice_on_the_smaller: "partition",
    cut_off_site_without_a_vote_keeps_its_clients: "site-without-vote",
    rebalancing_sends_nobody_to_a_flapping_server: "flapping-rebalanced",
    ban_outlives_the_only_disk_that_had_it: "ban-lost-disk",
    ban_travels_ahead_of_its_authors_messages: "ban-moves",
    kick_travels_and_appears_once_after_the_merge: "kick-moves",
    suspension_travels_ahead_of_its_authors_messages: "suspension-moves",
    revocation_travels_ahead_of_its_authors_messages: "revocation-moves",
    ban_travels_with_another_users_message: "others-ban-moves",
    later_lift_by_another_moderator_beats_a_resent_ban: "later-lift",
    later_lift_by_the_same_user_beats_a_resent_ban: "own-later-lift",
    lift_of_a_ban_is_never_resent: "lift-stays",
    client_that_made_a_room_private_stays_at_its_cut_off_server: "private-pins",
    forced_move_holds_back_messages_until_the_room_is_private: "private-holds-back",
    lost_access_change_is_named_and_its_messages_fail: "private-lost",
    ban_pins_its_client_if_the_other_servers_are_too_old: "older-target",
    ban_pins_its_client_if_its_server_is_too_old: "older-source",
    read_messages_stay_read_after_all_servers_lose_power: "power-cut",
    resent_direct_message_never_reaches_the_next_holder_of_a_nickname: "nickname-changes-hands",
}
