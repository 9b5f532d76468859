//! Tests of cluster time.

use chatty_protocol::types::id::{Log, Origin};

use super::*;
use crate::store::LoadedLog;

const SKEW: u64 = 2000;
const HOUR: u64 = 3_600_000;
const DAY: u64 = 24 * HOUR;
/// The true time when the tests begin.
const T: u64 = 20_000 * DAY;
/// A clock that started in 1970.
const EPOCH: u64 = 30_000;

const fn after(ms: u64) -> Time {
    Time::from_micros(ms * 1000)
}

const START: Time = after(0);

fn boot_with(loaded: &LoadedState, wall_ms: u64) -> ClusterTime {
    ClusterTime::new(loaded, 3, SKEW, Now { time: START, wall_ms })
}

fn boot(wall_ms: u64, agreed_ms: u64, stamped_ms: u64) -> ClusterTime {
    let time = Some(SavedTime { agreed_ms, stamped_ms, ..SavedTime::default() });
    boot_with(&LoadedState { time, ..LoadedState::default() }, wall_ms)
}

/// The servers ping each other for a few rounds. Returns their cluster times.
fn meet<const N: usize>(servers: [&mut ClusterTime; N], time: Time) -> [u64; N] {
    let ping = |server: &ClusterTime| Ping { sent_micros: 0, clock_ms: server.now(time).wall_ms };
    for _ in 0..3 {
        for (a, b) in (0..N).flat_map(|a| (0..N).map(move |b| (a, b))).filter(|(a, b)| a != b) {
            let pong = ping(servers[b]);
            let answer = servers[b].answer(time, LinkId(a as u64), ping(servers[a]), pong);
            servers[a].report(time, LinkId(b as u64), true, answer.unwrap_or(pong.into()));
            servers[a].agree(time, 3);
        }
    }
    servers.map(|server| server.now(time).wall_ms)
}

#[test]
fn a_clock_that_is_behind_resumes_from_the_saved_time() {
    assert_eq!(boot(EPOCH, T, T - HOUR).now(after(500)).wall_ms, T + 500);
    assert_eq!(boot(EPOCH, T - HOUR, T).now(after(500)).wall_ms, T + 500);
    assert_eq!(boot(T - SKEW - 1, T, T).now(START).wall_ms, T);
    assert_eq!(boot(T - SKEW, T, T).now(START).wall_ms, T - SKEW, "clocks may differ this much");
    assert_eq!(boot(T + DAY, T, T).now(START).wall_ms, T + DAY);
}

#[test]
fn without_a_saved_time_a_clock_is_behind_if_all_logs_end_in_its_future() {
    let log = |ms: u64| LoadedLog {
        log: Log::of(Origin::new(ms.into())),
        upto: 1,
        chain: 0,
        hlc: Hlc::at_ms(ms),
    };
    let loaded = LoadedState { logs: vec![log(T - DAY), log(T)], ..LoadedState::default() };
    assert_eq!(boot_with(&loaded, EPOCH).now(START).wall_ms, T);
    assert_eq!(boot_with(&loaded, T - HOUR).now(START).wall_ms, T - HOUR, "one log may be wrong");
}

#[test]
fn old_clocks_converge_on_the_newest_disk() {
    let mut old = boot(EPOCH, T - DAY, T - DAY);
    let mut wiped = boot(EPOCH + 9000, 0, 0);
    assert_eq!(meet([&mut old, &mut wiped, &mut boot(EPOCH, T, T)], START), [T; 3]);
    // This one was restarted alone, with a right clock, and took messages.
    let mut isolated = boot(EPOCH, T - DAY, T);
    assert_eq!(meet([&mut boot(EPOCH, T - DAY, T - DAY), &mut isolated], START), [T; 2]);
}

#[test]
fn wall_clocks_before_the_certificate_overrule_nothing() {
    let mut servers = [boot(EPOCH, 0, 0), boot(EPOCH, 0, 0), boot(EPOCH, T, T)];
    for server in &mut servers {
        server.certified(T - DAY);
    }
    assert_eq!(meet(servers.each_mut(), START), [T; 3]);
}

#[test]
fn a_wall_clock_that_is_ahead_is_not_adopted() {
    let mut a = boot(EPOCH, T, T);
    let mut b = boot(EPOCH, T, T);
    let mut ahead = boot(T + DAY, T, T);
    assert_eq!(meet([&mut a, &mut ahead], START), [T, T + DAY]);
    assert_eq!(meet([&mut a, &mut ahead, &mut b], START), [T, T + DAY, T]);
}

#[test]
fn timestamps_of_an_isolated_clock_that_was_ahead_are_not_adopted() {
    let mut right = boot(T, T, T);
    let mut corrected = boot(T, T, T + DAY);
    assert_eq!(corrected.now(START).wall_ms, T + DAY, "alone it cannot tell");
    assert_eq!(meet([&mut right, &mut corrected], START), [T; 2]);
    let saved = corrected.to_save(START, Hlc::at_ms(T + DAY));
    assert_eq!(saved, SavedTime { agreed_ms: T, stamped_ms: T + SKEW, ..SavedTime::default() });

    let mut wrong_again = boot(EPOCH, T, T + DAY);
    assert_eq!(meet([&mut boot(T, T, T), &mut wrong_again], START), [T, T + DAY]);
}

#[test]
fn a_majority_of_wall_clocks_overrules_an_agreed_time_that_is_ahead() {
    let mut a = boot(T, T, T);
    let mut b = boot(T, T, T);
    let mut ahead = boot(T, T + DAY, T + DAY);
    meet([&mut a, &mut b], START);
    a.link_down(LinkId(1));
    assert_eq!(meet([&mut a, &mut ahead], START), [T, T + DAY]);
    assert_eq!(meet([&mut a, &mut ahead, &mut b], START), [T; 3]);
    assert_eq!(ahead.basis(), Basis::WallClocks);
}

#[test]
fn time_goes_on_when_all_running_clocks_are_set_back() {
    let mut servers = [(); 3].map(|()| boot(T, 0, 0));
    meet(servers.each_mut(), START);
    for server in &mut servers {
        server.tick(Now { time: after(400), wall_ms: EPOCH });
    }
    assert_eq!(meet(servers.each_mut(), after(400)), [T + 400; 3]);
    assert_eq!(servers[0].estimate_ms(after(400)), Some(T + 400));
}

#[test]
fn a_single_server_keeps_a_jump_ahead_only_if_it_issued_a_timestamp() {
    for (stamps, expected) in [(false, T), (true, T + DAY)] {
        let mut server = boot(T + DAY, 0, T);
        if stamps {
            server.stamping(START);
        }
        server.tick(Now { time: START, wall_ms: T });
        assert_eq!(server.now(START).wall_ms, expected);
    }
}

#[test]
fn messages_with_an_estimated_time_are_kept_for_their_full_age() {
    let mut server = boot(EPOCH, T, T);
    server.stamping(START);
    assert_eq!(server.expired_upto_ms(START, T, DAY), 0, "nothing is erased on an estimate");
    // The outage turns out to have lasted for a week.
    let right = T + 7 * DAY;
    server.tick(Now { time: START, wall_ms: right });
    assert_eq!(server.expired_upto_ms(after(DAY - 1), right + DAY - 1, DAY), T - SKEW);
    assert_eq!(server.expired_upto_ms(after(DAY), right + DAY, DAY), right);
}

#[test]
fn a_date_far_beyond_the_last_agreed_one_is_unconfirmed_until_a_majority_shares_it() {
    let limit = T + DATE_JUMP_MAX_MS;
    assert!(!boot(limit, T, T).is_date_unconfirmed(START));
    assert!(!boot(limit + 1, 0, T).is_date_unconfirmed(START), "nothing to compare with");
    let mut renewed = boot(limit + 1, T, T);
    renewed.certified(T + 1);
    assert!(!renewed.is_date_unconfirmed(START));

    let mut a = boot(limit + 1, T, T);
    let mut b = boot(limit + 1, T, T);
    assert!(a.is_date_unconfirmed(START));
    meet([&mut a, &mut boot(T, T, T)], START);
    assert!(a.is_date_unconfirmed(START), "the other clock differs");
    meet([&mut a, &mut b], START);
    assert!(!a.is_date_unconfirmed(START));
    assert!(!a.is_date_unconfirmed(after(3650 * DAY)), "running for years is no jump");
}
