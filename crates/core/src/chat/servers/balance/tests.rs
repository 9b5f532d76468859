//! Tests of the balancing rule alone, with clients that always move when asked.

use super::*;
use crate::types::rng::Rng;

/// A server as the balancing rule sees it.
struct Server {
    balance: Balance,
    clients: u32,
    state: ServerState,
    /// The total number of clients asked to move.
    asked: u64,
}

/// Fully linked servers.
struct Servers {
    all: Vec<Server>,
    ms: u64,
}

const READY: ServerState = ServerState::Ready;

impl Servers {
    fn with(clients: &[u32]) -> Self {
        let server = |clients: &u32| Server {
            balance: Balance::default(),
            clients: *clients,
            state: READY,
            asked: 0,
        };
        Self { all: clients.iter().map(server).collect(), ms: 0 }
    }

    /// The link to a server, which is the same for all peers.
    const fn link(n: usize) -> LinkId {
        LinkId(n as u64)
    }

    fn counts(&self) -> Vec<u32> {
        self.all.iter().map(|server| server.clients).collect()
    }

    fn asked(&self) -> u64 {
        self.all.iter().map(|server| server.asked).sum()
    }

    /// Advances half a second: servers exchange loads and decide, and clients move as asked.
    fn step(&mut self) {
        self.ms += 500;
        let loads: Vec<Load> =
            self.all.iter().map(|s| Load { clients: s.clients, state: s.state }).collect();
        let now = Time::from_micros(self.ms * 1000);
        for n in 0..self.all.len() {
            let others = || (0..loads.len()).filter(|other| *other != n);
            let server = &mut self.all[n];
            others().for_each(|other| server.balance.record_load(Self::link(other), loads[other]));
            let links: Vec<_> = others().map(|o| (Self::link(o), LinkState::Up)).collect();
            let BalanceStep::RequestMoves(targets) =
                server.balance.next_step(now, loads[n], &links)
            else {
                continue;
            };
            assert!(targets.len() as u64 <= STEP_CLIENTS);
            server.asked += targets.len() as u64;
            server.clients -= targets.len() as u32;
            for LinkId(target) in targets {
                self.all[target as usize].clients += 1;
            }
        }
    }

    fn pass(&mut self, seconds: u64) {
        (0..seconds * 2).for_each(|_| self.step());
    }
}

#[test]
fn clients_spread_from_two_servers_to_three_with_one_move_each() {
    let mut servers = Servers::with(&[60, 60, 0]);
    servers.pass(9);
    assert_eq!(servers.counts(), [60, 60, 0], "it may be over in a moment");
    servers.pass(6);
    assert!(servers.asked() > 0 && servers.asked() <= 60, "a few per second");
    servers.pass(5);
    assert_eq!(servers.counts(), [40, 40, 40]);
    assert_eq!(servers.asked(), 40, "what the third lacked, and no more");
    servers.pass(600);
    assert_eq!(servers.asked(), 40);
}

#[test]
fn nearly_even_load_is_left_alone() {
    for counts in [[28, 28, 4], [120, 100, 80], [0, 0, 0], [8, 0, 0], [1000, 1000, 601]] {
        let mut servers = Servers::with(&counts);
        servers.pass(300);
        assert_eq!(servers.counts(), counts);
    }
    let mut servers = Servers::with(&[13, 0, 0]);
    servers.pass(60);
    assert_eq!(servers.counts(), [5, 4, 4], "more than eight above the mean");
}

#[test]
fn threshold_is_a_quarter_above_the_mean() {
    let mut servers = Servers::with(&[50, 30]);
    servers.pass(60);
    assert_eq!(servers.counts(), [50, 30]);
    let mut servers = Servers::with(&[51, 30]);
    servers.pass(60);
    assert_eq!(servers.counts(), [41, 40]);
}

#[test]
fn moves_start_after_ten_seconds_and_continue_each_second() {
    let mut balance = Balance::default();
    let load = |clients| Load { clients, state: READY };
    balance.record_load(LinkId(2), load(0));
    let mut moves_at = |ms: u64| {
        let now = Time::from_micros(ms * 1000);
        balance.next_step(now, load(60), &[(LinkId(2), LinkState::Up)]) != BalanceStep::Idle
    };
    let looks = [0, 9_999, 10_000, 10_999, 11_000, 11_999, 12_000];
    assert_eq!(
        looks.map(|ms| (ms, moves_at(ms))),
        looks.map(|ms| (ms, ms >= 10_000 && ms % 1000 == 0))
    );
}

#[test]
#[should_panic(expected = "remembered within a bound")]
fn too_many_remembered_accounts_violate_invariant() {
    let mut balance = Balance::default();
    for n in 0..=COOLDOWNS_MAX as u128 {
        balance.cooldowns.insert(AccountId::new(n), Time::from_micros(1));
    }
    balance.assert_invariants();
}

#[test]
fn any_distribution_converges_without_overshoot() {
    let mut rng = Rng::new(7);
    for _ in 0..300 {
        let servers = 2 + rng.below(8) as usize;
        let counts: Vec<u32> = (0..servers).map(|_| rng.below(200) as u32).collect();
        let mut world = Servers::with(&counts);
        let all = u64::from(counts.iter().sum::<u32>());
        let n = servers as u64;
        let mean = all.div_ceil(n);
        let excess: u64 = counts.iter().map(|c| u64::from(*c).saturating_sub(mean)).sum();
        world.pass(120);
        let after = world.counts();
        assert!(world.asked() <= excess, "{counts:?} became {after:?} with {}", world.asked());
        for (before, after) in counts.iter().zip(after.iter().map(|c| u64::from(*c))) {
            let clearly = after * n * 4 > all * 5 && after * n > all + 8 * n;
            assert!(!clearly, "{counts:?} became {:?}", world.counts());
            // A share is rounded up.
            assert!(after <= (mean + n).max(u64::from(*before)), "{counts:?}: {after}");
        }
        let moves = world.asked();
        world.pass(120);
        assert_eq!(world.asked(), moves, "it ends");
    }
}

#[test]
fn no_moves_unless_all_servers_are_ready_and_linked() {
    use ServerState::{CatchingUp, Fenced, ReadOnly, Stopping};
    for state in [CatchingUp, Fenced, ReadOnly, Stopping] {
        for n in 0..3 {
            let mut servers = Servers::with(&[60, 60, 0]);
            servers.all[n].state = state;
            servers.pass(60);
            assert_eq!(servers.counts(), [60, 60, 0], "s{} is {state}", n + 1);
            servers.all[n].state = READY;
            servers.pass(9);
            assert_eq!(servers.asked(), 0, "the time begins anew");
            servers.pass(15);
            assert_eq!(servers.counts(), [40, 40, 40]);
        }
    }
    let mut balance = Balance::default();
    let load = |clients| Load { clients, state: READY };
    balance.record_load(LinkId(2), load(0));
    let mut look = |ms: u64, links: &[(LinkId, LinkState)]| {
        balance.next_step(Time::from_micros(ms * 1000), load(60), links)
    };
    let silent = [(LinkId(2), LinkState::Suspect)];
    let unannounced = [(LinkId(2), LinkState::Up), (LinkId(3), LinkState::Up)];
    for links in [&silent[..], &unannounced[..]] {
        assert_eq!(
            (look(0, links), look(60_000, links)),
            (BalanceStep::Idle, BalanceStep::Idle),
            "{links:?}"
        );
    }
}

#[test]
fn flapping_server_restarts_the_timer() {
    let mut servers = Servers::with(&[60, 60, 0]);
    for _ in 0..50 {
        servers.pass(9);
        servers.all.iter_mut().for_each(|server| server.balance.link_down(Servers::link(2)));
    }
    assert_eq!(servers.asked(), 0);
    servers.pass(13);
    let moves = servers.asked();
    assert!(moves > 0);
    servers.all.iter_mut().for_each(|server| server.balance.link_down(Servers::link(2)));
    servers.pass(9);
    assert_eq!(servers.asked(), moves, "what was under way stops, too");
}

#[test]
fn account_is_asked_once_an_hour_and_table_is_bounded() {
    let mut balance = Balance::default();
    let at = |seconds: u64| Time::from_micros(seconds * 1_000_000);
    let ann = AccountId::new(1);
    assert!(!balance.is_in_cooldown(at(0), ann));
    assert!(balance.record_request(at(0), ann));
    assert!(balance.is_in_cooldown(at(3599), ann));
    assert!(!balance.is_in_cooldown(at(3600), ann));
    for n in 1..COOLDOWNS_MAX as u128 {
        assert!(balance.record_request(at(1), AccountId::new(1 + n)));
    }
    assert!(!balance.record_request(at(3599), AccountId::new(0)), "full");
    balance.assert_invariants();
    assert!(balance.record_request(at(3600), AccountId::new(0)), "the first is forgotten");
    balance.assert_invariants();
}

#[test]
fn load_is_sent_only_when_changed() {
    let mut balance = Balance::default();
    let load = |clients| Load { clients, state: READY };
    assert!(balance.should_send(LinkId(1), load(0)), "the first, also when nobody is here");
    assert!(!balance.should_send(LinkId(1), load(0)));
    assert!(balance.should_send(LinkId(1), load(1)));
    assert!(balance.should_send(LinkId(2), load(1)));
    balance.link_down(LinkId(1));
    assert!(balance.should_send(LinkId(1), load(1)));
}
