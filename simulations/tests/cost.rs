//! The gates on the broadcast's cost, one test each.

use chatty_simulations::scale::gates::{GATES, Gate};

/// Checks a gate with these numbers of servers.
fn holds(name: &str, servers: fn(&Gate) -> &'static [usize]) {
    let Some(gate) = GATES.iter().find(|gate| gate.name == name) else {
        panic!("there is no gate {name}")
    };
    if let Err(found) = gate.run(servers(gate)) {
        panic!("{name} ({}): {found}", gate.rule);
    }
}

macro_rules! gates {
    ($servers:ident: $($(#[$marker:meta])? $test:ident = $name:literal,)+) => {
        $(#[test]
        $(#[$marker])?
        fn $test() {
            holds($name, |gate| gate.$servers);
        })+

        pub(super) const TESTED: &[&str] = &[$($name),+];
    };
}

#[test]
fn every_gate_is_a_test() {
    let few = GATES.iter().filter(|gate| !gate.few.is_empty());
    assert_eq!(few.map(|gate| gate.name).collect::<Vec<_>>(), TESTED);
    let many = GATES.iter().filter(|gate| !gate.many.is_empty());
    assert_eq!(many.map(|gate| gate.name).collect::<Vec<_>>(), long::TESTED);
}

gates! {
    few:
    one_feed_costs_a_copy_for_each_other_server = "one-feed",
    two_feeds_cost_at_most_two = "two-feeds",
    all_feeds_cost_at_most_a_flood = "all-feeds",
    a_known_mesh_floods_nothing = "begin-pruned",
    nothing_is_asked_for_without_a_fault = "repair",
    announcements_go_by_the_tick = "have-frames",
    an_event_costs_so_many_bytes = "bytes",
    servers_hold_no_more_after_many_events = "memory",
    servers_hold_no_more_when_everybody_has_gone_and_come_again = "memory-guests",
    a_start_of_a_server_costs_the_others_little = "memory-runs",
}

mod long {
    use super::*;

    gates! {
        many:
        #[ignore = "long"]
        one_feed_costs_a_copy_for_each_of_24_other_servers = "one-feed",
        #[ignore = "long"]
        two_feeds_cost_at_most_two_in_a_mesh_of_25 = "two-feeds",
        #[ignore = "long"]
        all_feeds_cost_at_most_a_flood_in_a_mesh_of_25 = "all-feeds",
        #[ignore = "long"]
        a_known_mesh_of_25_floods_nothing = "begin-pruned",
        #[ignore = "long"]
        a_tree_over_few_links_stays_whole = "few-links",
        #[ignore = "long"]
        nothing_is_asked_for_without_a_fault_by_25_servers_or_80 = "repair",
        #[ignore = "long"]
        announcements_of_10_servers_go_by_the_tick = "have-frames",
        #[ignore = "long"]
        an_event_costs_so_many_bytes_in_a_mesh_of_25 = "bytes",
        #[ignore = "long"]
        twelve_servers_hold_no_more_after_many_events = "memory",
    }
}
