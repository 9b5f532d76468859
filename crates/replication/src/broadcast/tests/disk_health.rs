//! Disks that hold less than they announced.

use chatty_protocol::wire::frame::{Frame, HAVES_MAX, Haves, RolledBack};

use super::harness::*;
use crate::io::{DiskHealth, Peer};
use crate::store::LoadedState;

const NOTHING: [&str; 0] = [];

fn with(disk_health: DiskHealth) -> Peer {
    Peer { standing: disk_health, ..peer(2) }
}

/// s1 of three with two own events that s2 also has on disk. Then s2 reconnects.
fn again(disk_health: DiskHealth) -> World {
    let mut world = World::linked(&config(3));
    world.append_event();
    world.append_event();
    world.settle();
    world.frame(2, have(&[(1, 2)]));
    world.broadcast.link_down(world.now, link(2));
    world.flush();
    world.broadcast.link_up(with(disk_health), link(2));
    world.flush();
    world
}

fn counted(world: &World) -> u64 {
    world.broadcast.on_disk_of(&nth_name(2), log(1))
}

#[test]
fn rollback_is_detected_and_reported() {
    let mut world = again(DiskHealth::Sound);
    world.frame(2, vector(&[(1, 1)]));
    let lines = ["log Error: ROLLED BACK", "to s2: rolled back: s1 1 not 2"];
    assert_eq!(world.flush()[..2], lines);
    assert_eq!(counted(&world), 0);
    assert!(world.broadcast.has_announced(link(2)));
    // It is logged once, but reported to the server each time.
    world.frame(2, vector(&[]));
    assert_eq!(world.flush(), ["to s2: rolled back: s1 0 not 2"]);
    world.frame(2, have(&[(1, 2)]));
    assert_eq!(counted(&world), 0, "permanently");
}

/// A copy of a disk that holds less is linked first, then the original with everything.
#[test]
fn original_counts_again_after_its_copy_was_accused() {
    let mut world = again(DiskHealth::Sound);
    world.frame(2, vector(&[(1, 1)]));
    world.flush();
    world.frame(2, vector(&[(1, 2)]));
    assert_eq!(counted(&world), 0, "what was accused fetches, and was put back all the same");
    world.broadcast.link_down(world.now, link(2));
    world.broadcast.link_up(with(DiskHealth::RolledBack), link(2));
    world.frame(2, vector(&[(1, 2)]));
    assert_eq!(counted(&world), 0, "it says so itself");
    world.broadcast.link_down(world.now, link(2));
    world.broadcast.link_up(with(DiskHealth::Sound), link(2));
    world.flush();
    assert_eq!(counted(&world), 0, "it has not said what it holds");
    world.frame(2, vector(&[(1, 2)]));
    let counts = |line: &String| line.starts_with("log Info: the disk") && line.contains("again");
    assert!(world.flush().iter().any(counts));
    assert_eq!(counted(&world), 2);
}

#[test]
fn disk_holding_more_than_announced_is_healthy() {
    let mut world = again(DiskHealth::Sound);
    world.frame(2, vector(&[(1, 2), (2, 5)]));
    assert!(!world.flush().iter().any(|line| line.contains("ROLLED")));
    assert_eq!((counted(&world), world.broadcast.on_disk_of(&nth_name(2), log(2))), (2, 5));
}

#[test]
fn disk_reporting_loss_is_recounted() {
    let mut world = again(DiskHealth::Lossy);
    world.frame(2, vector(&[(1, 1)]));
    assert!(!world.flush().iter().any(|line| line.contains("ROLLED")));
    assert_eq!(counted(&world), 1);
    let mut world = again(DiskHealth::Lossy);
    world.frame(2, vector(&[(2, 3)]));
    assert_eq!((counted(&world), world.broadcast.on_disk_of(&nth_name(2), log(2))), (0, 3));
}

#[test]
fn disk_reporting_loss_stops_counting_before_its_vector_arrives() {
    assert_eq!(counted(&again(DiskHealth::Sound)), 2);
    assert_eq!(counted(&again(DiskHealth::Lossy)), 0);
}

#[test]
fn disk_reporting_loss_is_sent_no_vector_until_pending_writes_are_synced() {
    let mut world = World::linked(&config(3));
    world.broadcast.link_down(world.now, link(2));
    world.append_event();
    world.flush();
    let reveals_disk =
        |line: &String| line.starts_with("to s2: vector") || line.starts_with("to s2: digest");

    world.broadcast.link_up(with(DiskHealth::Lossy), link(2));
    world.frame(2, digest(&[]));
    assert!(!world.flush().iter().any(reveals_disk));

    // This write began before the peer reported its loss.
    assert!(world.persist());
    assert!(!world.flush().iter().any(reveals_disk));

    assert!(world.persist());
    let sent: Vec<String> = world.flush().into_iter().filter(reveals_disk).collect();
    assert_eq!(sent, ["to s2: vector s1 1", "to s2: digest"]);
}

#[test]
fn disk_reporting_rollback_does_not_count() {
    let mut world = World::linked(&config(3));
    world.broadcast.link_down(world.now, link(2));
    world.broadcast.link_up(with(DiskHealth::RolledBack), link(2));
    assert_eq!(world.flush(), ["log Error: ROLLED BACK", "to s2: digest"]);
    world.frame(2, vector(&[(2, 3)]));
    assert_eq!(world.broadcast.on_disk_of(&nth_name(2), log(2)), 0);
    world.broadcast.link_down(world.now, link(2));
    world.broadcast.link_up(with(DiskHealth::RolledBack), link(2));
    assert_eq!(world.flush(), ["to s2: digest"], "it is in the log already");
}

#[test]
fn multipart_vector_ends_at_partial_frame() {
    let mut world = again(DiskHealth::Sound);
    let Frame::Vector(Haves { haves }) = vector(&[(2, 0)]) else { unreachable!() };
    world.frame(2, Frame::Vector(Haves { haves: vec![haves[0]; HAVES_MAX] }));
    assert!(!world.broadcast.has_announced(link(2)));
    assert!(!world.flush().iter().any(|line| line.contains("ROLLED")), "the rest is to come");
    world.frame(2, vector(&[(1, 2)]));
    assert!(world.broadcast.has_announced(link(2)));
    assert!(!world.flush().iter().any(|line| line.contains("ROLLED")));
    assert_eq!(counted(&world), 2);
}

#[test]
fn vector_is_sent_in_full_frames_and_one_partial() {
    let many = |n: u64| {
        let logs = (0..n).map(|nth| crate::store::LoadedLog {
            log: chatty_protocol::types::id::Log::of(chatty_protocol::types::id::Origin::new(
                u128::from(nth) + 1,
            )),
            upto: 1,
            chain: 0,
            hlc: chatty_protocol::types::time::Hlc::default(),
        });
        let loaded = LoadedState { logs: logs.collect(), ..LoadedState::default() };
        let mut world = World::new(&config(2), &loaded);
        // A newer peer would get small parts instead.
        world.broadcast.link_up(Peer { minor: 7, ..peer(2) }, link(2));
        world.flush();
        world.frame(2, digest(&[(9, 9)]));
        world.broadcast.flush(world.now);
        let sent = std::iter::from_fn(|| world.broadcast.poll_output()).filter_map(|output| {
            let crate::io::Output::Send { frame, .. } = output else { return None };
            match &*frame {
                Frame::Vector(haves) => Some(haves.haves.len()),
                _ => None,
            }
        });
        let sent: Vec<usize> = sent.collect();
        assert_eq!(world.broadcast.counts().have_frames, sent.len() as u64);
        sent
    };
    assert_eq!(many(0), [0]);
    assert_eq!(many(8191), [8191]);
    assert_eq!(many(8192), [8192, 0]);
    assert_eq!(many(8193), [8192, 1]);
}

#[test]
fn reported_own_rollback_is_persisted() {
    let mut world = World::linked(&config(3));
    let lost = RolledBack { log: log(1), announced: 2, held: 0 };
    world.frame(2, Frame::RolledBack(lost));
    assert_eq!(world.flush(), ["log Error: ROLLED BACK"]);
    assert_eq!(world.broadcast.disk_health(), DiskHealth::RolledBack);
    let disk_health = world.broadcast.saving().and_then(|(_, batch)| batch.disk_health);
    assert_eq!(disk_health, Some(DiskHealth::RolledBack));
    world.frame(3, Frame::RolledBack(lost));
    assert_eq!(world.flush(), NOTHING);
}

#[test]
fn damaged_disk_is_healthy_after_catching_up() {
    let lossy = LoadedState { disk_health: DiskHealth::Lossy, ..loaded(&[]) };
    let mut world = World::new(&config(3), &lossy);
    world.link(2);
    world.frame(2, vector(&[(2, 1)]));
    world.flush();
    world.broadcast.check_repaired();
    assert_eq!(world.broadcast.disk_health(), DiskHealth::Lossy, "s3 has not told");
    world.link(3);
    world.frame(3, vector(&[]));
    world.broadcast.check_repaired();
    assert_eq!(world.broadcast.disk_health(), DiskHealth::Lossy, "an event of s2 is missing");
    world.frame(2, events(2, 1, 1, 0));
    world.settle();
    world.broadcast.check_repaired();
    let sent = world.flush();
    assert!(sent.iter().any(|line| line.starts_with("log Info: the damaged disk")), "{sent:?}");
    assert_eq!(world.broadcast.disk_health(), DiskHealth::Sound);
    world.broadcast.check_repaired();
    assert_eq!(world.flush(), NOTHING);
    let mut healthy = World::linked(&config(3));
    healthy.broadcast.check_repaired();
    assert_eq!(healthy.flush(), NOTHING);
}
