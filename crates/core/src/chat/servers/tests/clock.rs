//! Clock changes while clients write.

use std::time::Duration;

use super::startup::link_up;
use crate::chat::tests::world::*;
use crate::config::{Config, Limits};
use crate::io::Input;
use crate::kit::{self, Disk};
use crate::node::DateConfirmation;
use crate::store::{LoadedState, SavedTime};
use crate::types::event::{Body, Retention};
use crate::types::id::{LinkId, Mid};
use crate::wire::frame::{Frame, Haves, Ping};
use crate::wire::session::{Code, Level, Request, Send, ServerState};

const DAY_MS: u64 = 86_400_000;

/// A peer with a correct clock answers a ping.
fn report_clock(world: &mut World, n: u64) {
    let sent_micros = world.now.time.as_micros();
    let clock_ms = world.now.wall_ms;
    world.input(Input::Frame(LinkId(n), Frame::Pong(Ping { sent_micros, clock_ms })));
}

/// One of three servers, which knows the others' clocks.
fn one_of_three() -> World {
    let mut world = world_of(Limits::default(), 3, &LoadedState::default());
    for n in [2, 3] {
        link_up(&mut world, n);
        world.input(Input::Frame(LinkId(n), Frame::Vector(Haves { haves: Vec::new() })));
        report_clock(&mut world, n);
    }
    world
}

#[test]
fn smaller_step_of_the_clock_is_absorbed() {
    let mut world = one_of_three();
    let (ann, _) = world.guest("ann");
    let right = world.now.wall_ms;
    world.now.wall_ms += 1500;
    world.send_message(ann, room("lobby"), 1, "by which clock?");
    assert_eq!(refused(&world.take(ann)), []);
    assert_eq!(world.replica.node.clock.last().ms(), right);
}

#[test]
fn changed_clock_is_not_used_before_it_is_checked() {
    for ahead in [DAY_MS, crate::node::clock::HORIZON_MS + 500] {
        let mut world = one_of_three();
        let (ann, _) = world.guest("ann");
        let events = world.written.len();
        let right = world.now.wall_ms;

        // No ping arrives in between.
        world.now.wall_ms = right + ahead;
        world.send_message(ann, room("lobby"), 1, "by which clock?");

        let codes: Vec<_> = refused(&world.take(ann)).into_iter().map(|(_, code)| code).collect();
        assert_eq!(codes, [Code::ClockSkew]);
        assert_eq!(world.written.len(), events, "nothing was stamped");

        // There is also no wait once the clock is right again.
        world.now.wall_ms = right;
        world.send_message(ann, room("lobby"), 2, "by this one");
        assert_eq!(refused(&world.take(ann)), []);
        assert_eq!(world.replica.state(), ServerState::Ready);
    }
}

#[test]
fn pause_of_all_servers_does_not_discredit_clocks() {
    let mut world = one_of_three();
    let (ann, _) = world.guest("ann");
    world.input(Input::LinkDown(LinkId(3)));
    let sent_micros = world.now.time.as_micros();
    let clock_ms = world.now.wall_ms;
    world.now.time = world.now.time + Duration::from_secs(10);
    world.now.wall_ms += 10_000;
    // Sent before, and read now.
    for frame in [Frame::Ping, Frame::Pong] {
        world.input(Input::Frame(LinkId(2), frame(Ping { sent_micros, clock_ms })));
    }
    world.send_message(ann, room("lobby"), 1, "good morning");
    assert_eq!(refused(&world.take(ann)), []);
}

#[test]
fn small_clock_correction_is_accepted_immediately() {
    let mut world = one_of_three();
    let (ann, _) = world.guest("ann");
    world.now.wall_ms += 500;
    world.send_message(ann, room("lobby"), 1, "half a second is nothing");
    assert_eq!(refused(&world.take(ann)), []);
}

#[test]
fn with_an_estimated_time_ids_from_a_right_clock_are_accepted_once() {
    let right = world_of(Limits::default(), 1, &LoadedState::default()).now.wall_ms + 30 * DAY_MS;
    let time = Some(SavedTime { stamped_ms: right - 7 * DAY_MS, ..SavedTime::default() });
    let mut world = world_of(Limits::default(), 1, &LoadedState { time, ..LoadedState::default() });
    let (ann, _) = world.guest("ann");
    let mut send = |ms, certificate_ends_ms| {
        world.input(Input::Certificate(0, certificate_ends_ms));
        let request = world.request();
        let mid = Mid::at(ms, 1);
        let to = room("lobby");
        let text = "ahoy".into();
        let level = Level::Stored;
        world.input(Input::Request(ann, Request::Send(Send { request, to, mid, text, level })));
        world.run_until_idle();
        let codes: Vec<_> = refused(&world.take(ann)).into_iter().map(|(_, code)| code).collect();
        (codes, world.written.len())
    };
    let (codes, events) = send(right, right + DAY_MS);
    assert_eq!(codes, []);
    assert_eq!(send(right, right + DAY_MS), (vec![], events), "a repetition writes nothing");
    assert_eq!(send(right + 2 * DAY_MS, right + DAY_MS), (vec![Code::BadMid], events));
    assert_eq!(send(right + 90 * DAY_MS, u64::MAX), (vec![Code::BadMid], events));
}

#[test]
fn resumed_server_accepts_writes_once_majority_confirms_clock() {
    let mut world = one_of_three();
    let (ann, _) = world.guest("ann");
    // The host was suspended: its wall clock advanced correctly, but its monotonic clock did not.
    world.now.wall_ms += 3_600_000;
    for n in [2, 3] {
        world.input(Input::LinkDown(LinkId(n)));
    }
    world.send_message(ann, room("lobby"), 1, "good morning");
    let codes: Vec<_> = refused(&world.take(ann)).into_iter().map(|(_, code)| code).collect();
    assert_eq!(codes, [Code::ClockSkew], "it looks like a clock that was set");

    link_up(&mut world, 2);
    report_clock(&mut world, 2);
    world.send_message(ann, room("lobby"), 2, "now?");
    assert_eq!(refused(&world.take(ann)), []);
}

/// Restarts the first of this many servers, which keep messages for a day, after an outage.
fn restart(world: &mut World, servers: u8, outage_ms: u64) {
    world.now.wall_ms += outage_ms;
    let retention = Retention { age_ms: DAY_MS, messages: 0 };
    let mut config = Config { retention, ..kit::config(1, servers) };
    config.me.origin = crate::types::id::Origin::at(world.now.wall_ms, world.request().0.into());
    world.restart(config);
    world.pass_ms(2000);
}

/// Whether a retention cutoff is written at the next check.
fn applies_retention(world: &mut World) -> bool {
    world.written.clear();
    world.pass_ms(3_600_000);
    world.written.iter().any(|event| matches!(event.body(), Some(Body::Floor(_))))
}

#[test]
fn sole_server_applies_no_retention_after_a_jump_until_the_date_is_confirmed() {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, _) = world.guest("ann");
    world.send_message(ann, room("lobby"), 1, "before");
    restart(&mut world, 1, 365 * DAY_MS);
    assert_eq!(world.replica.state(), ServerState::Ready);
    assert!(!applies_retention(&mut world));
    let (bob, _) = world.guest("bob");
    world.send_message(bob, room("lobby"), 2, "after");
    assert_eq!(refused(&world.take(bob)), []);
    restart(&mut world, 1, 0);
    assert!(!applies_retention(&mut world), "neither a message nor a restart confirms the date");

    let date_ms = world.now.wall_ms;
    assert_eq!(world.replica.confirm_date(world.now), DateConfirmation::Confirmed(date_ms));
    assert!(world.replica.saved_date_ms() < date_ms);
    world.run_until_idle();
    assert_eq!(world.replica.saved_date_ms(), date_ms);
    restart(&mut world, 1, 0);
    assert!(applies_retention(&mut world));
    assert_eq!(world.replica.confirm_date(world.now), DateConfirmation::NotNeeded);
}

#[test]
fn short_runs_without_messages_keep_the_date_confirmed() {
    let mut world = with_disk(Limits::default(), 1);
    world.guest("ann");
    for _ in 0..3 {
        restart(&mut world, 1, 20 * DAY_MS);
        assert!(!world.replica.observe(world.now).is_date_unconfirmed);
    }
    world.now.wall_ms += 31 * DAY_MS;
    assert!(world.replica.observe(world.now).is_date_unconfirmed);
    world.now.wall_ms -= 31 * DAY_MS;
    assert!(!world.replica.observe(world.now).is_date_unconfirmed, "the clock was corrected");
}

#[test]
fn date_is_not_confirmed_while_the_clock_is_behind_the_cluster_time() {
    let mut world = with_disk(Limits::default(), 1);
    world.guest("ann");
    restart(&mut world, 1, 365 * DAY_MS);
    world.guest("bob");
    world.now.wall_ms -= 365 * DAY_MS;
    assert_eq!(world.replica.confirm_date(world.now), DateConfirmation::ClockBehind);
}

#[test]
fn isolated_server_rejects_writes_after_a_jump_until_a_majority_or_the_operator_confirms_it() {
    let isolated = || {
        let mut world = one_of_three();
        world.disk = Some(Disk::default());
        world.guest("ann");
        restart(&mut world, 3, 29 * DAY_MS);
        assert_eq!(world.replica.state(), ServerState::Ready);
        restart(&mut world, 3, 2 * DAY_MS);
        assert_eq!(world.replica.state(), ServerState::Fenced);
        world
    };
    let mut world = isolated();
    world.link(2);
    report_clock(&mut world, 2);
    world.input(Input::LinkDown(LinkId(2)));
    assert_eq!(world.replica.state(), ServerState::Ready);
    restart(&mut world, 3, 0);
    assert_eq!(world.replica.state(), ServerState::Ready, "the agreement was stored");

    let mut world = isolated();
    world.replica.confirm_date(world.now);
    assert_eq!(world.replica.state(), ServerState::Ready);
}
