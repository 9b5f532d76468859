//! Clients rebalance automatically.

use std::time::Duration;

use chatty_simulations::experiments::load_balancing::{
    ClientDistribution, calm, repeated_crashes, rolling_restart,
};
use chatty_simulations::world::Failure;

const CLIENTS: usize = 60;
/// A server may exceed the mean by this many clients without rebalancing.
const TOLERANCE: usize = 8;
/// Newly attached clients stay for two minutes. Servers observe an uneven load for ten seconds, and
/// then move five clients per second.
const SPREAD_WITHIN: Duration = Duration::from_secs(150);
const MINUTE: Duration = Duration::from_secs(60);

fn expect_pass<T>(seed: u64, run: impl FnOnce(u64) -> Result<T, Failure>) -> T {
    run(seed).unwrap_or_else(|failure| panic!("{seed}: {} at {:?}", failure.what, failure.at))
}

fn most(spread: &ClientDistribution) -> usize {
    spread.clients.iter().copied().max().unwrap_or_default()
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn clients_rebalance_after_rolling_restart_with_one_move_each() {
        for seed in 1..=3 {
            let run = |seed| rolling_restart(seed, CLIENTS, SPREAD_WITHIN);
            let (left, after) = expect_pass(seed, run);
            assert_eq!(left.clients.last(), Some(&0), "{left:?}");
            assert!(most(&after) <= CLIENTS / 3 + TOLERANCE, "{left:?} became {after:?}");
            assert!(after.clients[2] >= CLIENTS / 3 - TOLERANCE, "{left:?} became {after:?}");
            let too_many = left.clients.iter().map(|here| here.saturating_sub(CLIENTS / 3));
            assert!(after.moves <= too_many.sum(), "{left:?} became {after:?}");
            assert!(after.outage < Duration::from_millis(100), "{after:?}");
            assert!(after.stay >= 2 * MINUTE, "{after:?}");
        }
    }

    #[test]
    #[ignore = "long"]
    fn balanced_clients_do_not_move() {
        for seed in 1..=3 {
            let spread = expect_pass(seed, |seed| calm(seed, CLIENTS, 10 * MINUTE));
            // The dialler spreads them by the hash of their accounts, which is even enough.
            assert!(most(&spread) <= CLIENTS / 3 + TOLERANCE, "{spread:?}");
            assert_eq!(spread.moves, 0, "{spread:?}");
        }
    }

    #[test]
    #[ignore = "long"]
    fn repeated_crashes_move_no_client_twice_in_two_minutes_and_settle() {
        // A server asks an account to move at most once an hour, so balancing can take that long.
        let run = |seed| repeated_crashes(seed, CLIENTS, Duration::from_secs(45), 20, 65 * MINUTE);
        let (going, after) = expect_pass(1, run);
        assert!(going.stay >= 2 * MINUTE, "{going:?}");
        // The count varies by a factor of two with the order of the kills, so the bound is for the mean.
        let short = |seed| repeated_crashes(seed, CLIENTS, Duration::from_secs(45), 20, MINUTE);
        let moves = [going.moves, expect_pass(2, short).0.moves, expect_pass(3, short).0.moves];
        assert!(
            going.moves > 0 && moves.iter().sum::<usize>() / moves.len() <= 3 * CLIENTS,
            "{moves:?}"
        );
        assert_eq!(after.moves, 0, "{after:?}");
        assert!(most(&after) <= CLIENTS / 3 + TOLERANCE, "{after:?}");
    }
}
