//! Whole servers whose clocks drift for months.

use std::time::Duration;

use crate::kit::{self, Disk, Servers};
use crate::node::Node;
use crate::node::drift::{DEAD_BAND_MS, FAR_MS};
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::time::{Hlc, Key, Now};
use crate::wire::frame::SITES_FROM;

const MINUTE_MS: i64 = 60_000;
const SHIP: usize = 3;

/// Three voters and, as the fourth server, a site.
fn cluster(count: u8) -> Servers {
    let roster = Some(kit::roster_with_site(count));
    let mut servers = Servers::new(
        (1..=count).map(|n| kit::config(n, count)).collect(),
        &Disk { roster, ..Disk::default() },
    );
    servers.link_all();
    servers.advance(Duration::from_secs(1));
    servers
}

fn node(servers: &mut Servers, n: usize) -> (&mut Node, Now) {
    let host = servers.now_of(n);
    let node = &mut servers.replicas[n].as_mut().unwrap().node;
    let now = node.tick(host);
    (node, now)
}

/// How far a server's time is from the true one.
fn error_ms(servers: &Servers, n: usize) -> i64 {
    servers.replicas[n].as_ref().unwrap().time_ms(servers.now_of(n)) as i64
        - servers.now.wall_ms as i64
}

#[track_caller]
fn advance(servers: &mut Servers, time: Duration) {
    servers.advance(time);
    for (n, replica) in servers.replicas.iter().enumerate() {
        assert!(
            replica.as_ref().is_none_or(|it| it.node.writable().is_ok()),
            "server {n} refuses writes"
        );
    }
}

#[track_caller]
fn run(servers: &mut Servers, seconds: u64) {
    for _ in 0..2 * seconds {
        advance(servers, Duration::from_millis(500));
    }
}

#[track_caller]
fn drift(servers: &mut Servers, days: u64, ppm: &[i64]) {
    for _ in 0..days * 12 {
        for (n, ppm) in ppm.iter().enumerate() {
            *servers.drift_ms.entry(n).or_default() += ppm * 72 / 10;
        }
        advance(servers, Duration::from_hours(2));
    }
}

fn write(servers: &mut Servers, n: usize) -> Key {
    let (node, now) = node(servers, n);
    let about = (RoomId::new(1), AccountId::new(1), Mid::at(now.wall_ms, n as u128));
    let key = node
        .append_kind(now, Hlc::default(), about, (kit::unknown_event().kind, Vec::new()))
        .unwrap();
    servers.settle();
    key
}

#[track_caller]
fn assert_right(servers: &Servers, which: &[usize]) {
    let errors: Vec<_> = which.iter().map(|n| error_ms(servers, *n)).collect();
    assert!(errors.iter().all(|ms| ms.abs() <= 1000), "{errors:?}");
}

#[test]
fn three_clocks_drift_for_a_year_and_then_get_ntp() {
    let mut servers = cluster(3);
    drift(&mut servers, 365, &[100, 0, -100]);
    assert_right(&servers, &[0, 1, 2]);
    for n in [0, 2] {
        servers.restart(n);
    }
    assert!(
        [0, 2].iter().all(|n| error_ms(&servers, *n).abs() <= FAR_MS as i64),
        "the offset is stored"
    );
    servers.link_all();
    run(&mut servers, 2);
    // One clock is set while its server runs, and the other while it is stopped.
    for n in [0, 2] {
        servers.step_ms.insert(n, -servers.drift_ms[&n]);
    }
    servers.restart(2);
    (0..2).for_each(|n| servers.link(n, 2));
    run(&mut servers, 2);
    assert_eq!([0, 1, 2].map(|n| node(&mut servers, n).0.drift.offset_ms()), [0; 3]);
}

#[test]
fn two_survivors_seven_seconds_apart_agree_on_a_time() {
    for is_restarted in [false, true] {
        let mut servers = cluster(3);
        servers.kill(2);
        servers.unlink(1);
        drift(&mut servers, 1, &[0, 81]);
        if is_restarted {
            servers.restart(1);
        }
        let question = write(&mut servers, 1);
        servers.link(0, 1);
        run(&mut servers, 3);
        assert!(error_ms(&servers, 0).abs_diff(error_ms(&servers, 1)) <= DEAD_BAND_MS);
        assert!(write(&mut servers, 0) > question);
    }
}

#[test]
fn site_returns_after_sixty_days_ahead_or_behind() {
    for ppm in [197, -197] {
        let mut servers = cluster(4);
        write(&mut servers, SHIP);
        servers.unlink(SHIP);
        for _ in 0..2 {
            drift(&mut servers, 30, &[0, 0, 0, ppm]);
            servers.restart(SHIP);
        }
        assert_eq!(error_ms(&servers, SHIP).abs() / MINUTE_MS, 17);
        let questions = [0, SHIP].map(|n| write(&mut servers, n));
        let dated_ms = servers.now_of(SHIP).wall_ms;
        (0..3).for_each(|n| servers.link(n, SHIP));
        run(&mut servers, 3);
        assert_right(&servers, &[0, 1, 2, SHIP]);
        for n in [1, SHIP] {
            assert!(
                write(&mut servers, n) > questions[0].max(questions[1]),
                "a reply sorts after its question"
            );
        }
        let (ship, now) = node(&mut servers, SHIP);
        assert!(ship.latest_id_ms(now) >= dated_ms, "its clients are not refused");
        let (main, now) = node(&mut servers, 0);
        let hour_ms = 3_600_000;
        assert!(
            main.expired_upto_ms(now.time, now.wall_ms + hour_ms - 5000, hour_ms) < dated_ms,
            "nothing expires early"
        );
    }
}

#[test]
fn ntp_steps_one_clock_and_then_all() {
    for step_ms in [MINUTE_MS, -MINUTE_MS] {
        let mut servers = cluster(3);
        servers.step_ms.insert(0, step_ms);
        run(&mut servers, 5);
        assert_right(&servers, &[0, 1, 2]);
        servers.step_ms.extend([(1, step_ms), (2, step_ms)]);
        for _ in 0..700 {
            let before = error_ms(&servers, 1);
            run(&mut servers, 2);
            assert!(error_ms(&servers, 1) > before - 2000, "time keeps advancing");
        }
        assert_eq!([0, 1, 2].map(|n| error_ms(&servers, n)), [step_ms; 3]);
    }
}

#[test]
fn clock_is_fenced_beyond_the_horizon_or_beside_an_older_server() {
    for (minor, step_ms) in [(SITES_FROM, 31 * MINUTE_MS), (SITES_FROM - 1, 7000)] {
        let mut servers = cluster(3);
        servers.unlink(2);
        servers.minor = minor;
        (0..2).for_each(|n| servers.link(n, 2));
        run(&mut servers, 1);
        servers.step_ms.insert(0, step_ms);
        servers.advance(Duration::from_secs(1));
        assert_eq!([0, 1, 2].map(|n| servers.is_ready(n)), [false, true, true]);
    }
}
