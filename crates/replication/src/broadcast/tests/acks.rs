//! Which disks count towards replication.

use chatty_protocol::types::id::{EventId, RoomId, ServerId};
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::frame::{Frame, SERVER_MINOR};

use super::harness::*;
use crate::config::Config;
use crate::io::{DiskHealth, Peer};
use crate::store::{LoadedState, NameHolder, RetentionCutoffs};

/// How many of the events held here are missing on that server's disk.
fn missing_on(world: &World, n: u8) -> u64 {
    world.broadcast.missing_on(&nth_name(n), &world.broadcast.held())
}

fn not_replicated(world: &World) -> u64 {
    world.broadcast.not_replicated(&world.broadcast.held())
}

/// s1 of `servers` with two own events on its disk.
fn written(servers: u8) -> World {
    let mut world = World::linked(&config(servers));
    world.append_event();
    world.append_event();
    world.settle();
    world
}

fn replicas(world: &World, seq: u64) -> usize {
    world.broadcast.replicas(EventId { log: log(1), seq })
}

#[test]
fn event_is_replicated_on_a_majority_of_disks() {
    let mut world = written(5);
    let upto = |world: &World| world.broadcast.replicated_upto(log(1));
    assert_eq!((replicas(&world, 1), upto(&world)), (1, 0));
    world.frame(2, have(&[(1, 2)]));
    assert_eq!((replicas(&world, 1), upto(&world)), (2, 0));
    world.frame(3, have(&[(1, 1)]));
    assert_eq!((replicas(&world, 1), replicas(&world, 2), upto(&world)), (3, 2, 1));
    world.frame(4, have(&[(1, 2)]));
    assert_eq!((replicas(&world, 1), replicas(&world, 2), upto(&world)), (4, 3, 2));
    // An older announcement does not lower the count.
    world.frame(4, have(&[(1, 1)]));
    assert_eq!(upto(&world), 2);
    assert_eq!(replicas(&world, 3), 0);
}

#[test]
fn pushed_but_unsynced_events_do_not_count() {
    let mut world = World::linked(&config(3));
    world.frame(2, events(2, 1, 1, 0));
    world.flush();
    let event = EventId { log: log(2), seq: 1 };
    assert_eq!(world.broadcast.replicas(event), 0, "neither here nor there");
    world.persist();
    assert_eq!(world.broadcast.replicas(event), 1);
}

#[test]
fn event_is_not_replicated_before_it_is_on_this_disk() {
    let mut world = World::linked(&config(3));
    world.append_event();
    world.flush();
    world.frame(2, have(&[(1, 1)]));
    world.frame(3, have(&[(1, 1)]));
    assert_eq!((replicas(&world, 1), world.broadcast.replicated_upto(log(1))), (2, 0));

    let held = world.broadcast.held();
    assert_eq!(world.broadcast.missing_on_quorum(&held), 0, "a drain need not wait");

    world.persist();
    assert_eq!(world.broadcast.replicated_upto(log(1)), 1);
}

#[test]
fn held_events_are_known_before_they_are_durable() {
    let mut world = World::linked(&config(3));
    world.frame(2, events(2, 1, 2, 0));
    world.flush();
    let held_by = |n| world.broadcast.held_by(link(n)).collect::<Vec<_>>();
    assert_eq!([held_by(2), held_by(3)], [vec![(log(2), 2)], vec![]]);
    assert_eq!([2, 3].map(|n| world.broadcast.held_of(log(n))), [2, 0]);
}

#[test]
fn only_seven_servers_vote() {
    let mut world = written(9);
    for n in [8, 9, 2, 3] {
        world.frame(n, have(&[(1, 2)]));
    }
    assert_eq!((replicas(&world, 2), world.broadcast.replicated_upto(log(1))), (3, 0));
    world.frame(4, have(&[(1, 2)]));
    assert_eq!((replicas(&world, 2), world.broadcast.replicated_upto(log(1))), (4, 2));
}

#[test]
fn tokens_carry_events_not_known_everywhere() {
    let mut world = written(3);
    let all: Vector = [(log(1), 2)].into_iter().collect();
    assert_eq!(world.broadcast.not_everywhere(), all);
    world.frame(2, have(&[(1, 2)]));
    world.frame(3, have(&[(1, 1)]));
    assert_eq!(world.broadcast.not_everywhere(), all);
    world.frame(3, have(&[(1, 2)]));
    assert_eq!(world.broadcast.not_everywhere(), Vector::new());
    assert_eq!(missing_on(&world, 3), 0);
}

#[test]
fn drain_counts_all_held_events_missing_on_a_disk() {
    let mut world = World::new(&config(3), &loaded(&[(101, 3)]));
    world.link(2);
    world.frame(2, vector(&[]));
    world.frame(2, events(2, 1, 4, 0));
    assert_eq!(missing_on(&world, 2), 7, "of an earlier run, and of another server");
    assert_eq!(not_replicated(&world), 7);
    world.settle();
    world.frame(2, have(&[(2, 4), (101, 1)]));
    assert_eq!(missing_on(&world, 2), 2);
    assert_eq!(not_replicated(&world), 2, "two of three disks have the others");

    let Frame::Have(mut haves) = have(&[(101, 3)]) else { unreachable!() };
    haves.haves[0].chain ^= 1;
    world.frame(2, Frame::Have(haves));
    assert_eq!(missing_on(&world, 2), 3, "it holds something else");
}

#[test]
fn drain_counts_only_this_run_for_rolled_back_disk() {
    let mut world = World::new(&config(3), &loaded(&[(101, 3)]));
    let put_back = Peer { standing: DiskHealth::RolledBack, ..peer(2) };
    world.broadcast.link_up(put_back, link(2));
    world.frame(2, vector(&[(101, 3)]));
    world.append_event();
    assert_eq!(missing_on(&world, 2), 1);
    world.settle();
    world.frame(2, have(&[(1, 1)]));
    assert_eq!(missing_on(&world, 2), 0);
    assert_eq!(not_replicated(&world), 4, "it counts for nothing");
}

#[test]
fn drain_counts_own_events_missing_on_a_disk() {
    let mut world = written(2);
    assert_eq!(missing_on(&world, 2), 2);
    world.frame(2, have(&[(1, 1)]));
    assert_eq!(missing_on(&world, 2), 1);
    world.append_event();
    assert_eq!(missing_on(&world, 2), 2, "also what is not written yet");
    assert_eq!(missing_on(&world, 9), 3, "nobody is there");
}

#[test]
fn claimed_events_come_from_live_links() {
    let mut world = written(3);
    world.frame(2, have(&[(2, 4), (3, 1)]));
    world.frame(3, have(&[(2, 5)]));
    let claimed: Vector = [(log(2), 5), (log(3), 1)].into_iter().collect();
    assert_eq!(world.broadcast.claimed(), claimed);
    assert_eq!((world.broadcast.claims(log(2)), world.broadcast.claims(log(1))), (5, 0));
    world.broadcast.link_down(world.now, link(3));
    assert_eq!(world.broadcast.claims(log(2)), 4);
    world.frame(2, events(2, 1, 1, 0));
    world.frame(2, events(2, 1, 1, 0));
    let chatty_protocol::wire::frame::Frame::Have(mut haves) = have(&[(2, 1)]) else {
        unreachable!()
    };
    haves.haves[0].chain += 1;
    world.frame(2, chatty_protocol::wire::frame::Frame::Have(haves));
    assert_eq!(world.broadcast.claims(log(2)), 0, "two contents under one name");
    assert_eq!(world.broadcast.claimed(), [(log(3), 1)].into_iter().collect());
}

#[test]
fn newest_certificate_holds_the_server_name() {
    let mut world = World::linked(&config(2));
    let of =
        |generation, server: u128| Peer { generation, server: ServerId::new(server), ..peer(2) };
    world.broadcast.link_up(of(3, 2), link(2));
    assert_eq!(world.broadcast.admits(&of(3, 2)), Ok(()));
    assert_eq!(world.broadcast.admits(&of(2, 2)), Err(3), "an older certificate");
    assert_eq!(world.broadcast.admits(&of(3, 9)), Err(3), "another disk with an equal one");
    assert_eq!(world.broadcast.admits(&of(4, 9)), Ok(()));
    assert_eq!(world.broadcast.admits(&peer(7)), Ok(()), "nobody held it before");
}

#[test]
fn replaced_disk_loses_its_counts() {
    let mut world = written(2);
    world.frame(2, have(&[(1, 2)]));
    assert_eq!(world.broadcast.replicated_upto(log(1)), 2);
    assert_eq!(world.broadcast.server(), ServerId::new(1));
    let new = Peer { generation: 1, server: ServerId::new(22), ..peer(2) };
    world.broadcast.link_down(world.now, link(2));
    world.broadcast.link_up(new, link(3));
    assert_eq!(world.broadcast.replicated_upto(log(1)), 0);
    let sent = world.flush();
    assert!(sent.iter().any(|line| line.starts_with("log Warn: s2 has a new disk")), "{sent:?}");
    let holders: Vec<&NameHolder> = world.broadcast.holders().collect();
    let holder = |n, server, generation| NameHolder {
        slot: nth_name(n),
        server: ServerId::new(server),
        generation,
        minor: Some(SERVER_MINOR),
    };
    assert_eq!(holders, [&holder(1, 1, 0), &holder(2, 22, 1)]);
    // The holder is written, but the old disk's announcement is not.
    let (_, batch) = world.broadcast.saving().unwrap();
    assert_eq!(batch.slots, [holder(2, 22, 1)]);
    assert_eq!(batch.disks, []);
}

#[test]
fn returning_holder_writes_nothing() {
    let mut world = World::linked(&config(2));
    world.broadcast.link_down(world.now, link(2));
    world.link(2);
    assert_eq!(world.flush(), ["to s2: digest"]);
    assert_eq!(world.broadcast.saving(), None, "nothing to write");
    let renewed = Peer { generation: 1, ..peer(2) };
    world.broadcast.link_up(renewed, link(2));
    assert_eq!(world.flush(), ["to s2: digest"], "the same disk: nothing is forgotten");
    assert_eq!(world.broadcast.saving().map(|(_, batch)| batch.slots.len()), Some(1));
}

#[test]
fn peer_disk_counts_are_persisted_with_next_events() {
    let mut world = written(2);
    world.frame(2, have(&[(1, 1)]));
    world.frame(2, have(&[(1, 2)]));
    world.flush();
    assert_eq!(world.broadcast.saving(), None, "alone it can wait");
    world.append_event();
    world.flush();
    let server = ServerId::new(2);
    let (_, batch) = world.broadcast.saving().unwrap();
    assert_eq!(batch.disks, [(server, log(1), 1), (server, log(1), 2)]);

    let disks = vec![(server, log(1), 2)];
    let name_holders = vec![NameHolder { slot: nth_name(2), server, generation: 0, minor: None }];
    let world =
        World::new(&config(3), &LoadedState { disks, slots: name_holders, ..loaded(&[(1, 2)]) });
    assert_eq!(world.broadcast.replicated_upto(log(1)), 2);
}

#[test]
fn pending_peer_disk_counts_are_bounded() {
    let mut world = World::linked(&config(2));
    for upto in 1..=4097 {
        world.broadcast.set_disk(ServerId::new(2), log(9), upto);
    }
    world.append_event();
    world.flush();
    let (_, batch) = world.broadcast.saving().unwrap();
    assert_eq!(batch.disks, [(ServerId::new(2), log(9), 4097)], "the newest of each");
    let mut world = World::linked(&config(2));
    for upto in 1..=4096 {
        world.broadcast.set_disk(ServerId::new(2), log(9), upto);
        world.broadcast.set_disk(ServerId::new(2), log(9), upto);
    }
    world.append_event();
    world.flush();
    assert_eq!(world.broadcast.saving().map(|(_, batch)| batch.disks.len()), Some(4096));
}

#[test]
fn rolled_back_disk_does_not_count() {
    let rolled_back = LoadedState { disk_health: DiskHealth::RolledBack, ..loaded(&[(1, 2)]) };
    let world = World::new(&config(1), &rolled_back);
    assert_eq!(world.broadcast.on_disk_of(&nth_name(1), log(1)), 0);
    assert_eq!(world.broadcast.replicated_upto(log(1)), 0);
    assert_eq!(world.broadcast.disk_health(), DiskHealth::RolledBack);
}

#[test]
fn sweep_alone_triggers_a_write() {
    let mut world = World::linked(&Config { ..config(1) });
    let cutoffs = RetentionCutoffs::new([(RoomId::new(7), 5)].into());
    world.broadcast.sweep(cutoffs.clone(), None);
    world.flush();
    let (_, batch) = world.broadcast.saving().map(|(t, b)| (t, b.clone())).unwrap();
    assert_eq!((batch.sweep, &batch.floors), (Some(None), &cutoffs));
    world.persist();
    world.append_event();
    world.flush();
    let (_, batch) = world.broadcast.saving().unwrap();
    assert_eq!((batch.sweep, &batch.floors), (None, &cutoffs), "floors stay, a sweep is one");
}

#[test]
fn sweep_covers_only_newly_expired_range() {
    let mut world = World::linked(&config(1));
    let mut begins_at = |cutoffs: &[(u128, u64)]| {
        let cutoffs = cutoffs.iter().map(|(room, ms)| (RoomId::new(*room), *ms));
        world.broadcast.sweep(RetentionCutoffs::new(cutoffs.collect()), None);
        world.flush();
        let after = world.broadcast.saving().and_then(|(_, batch)| batch.sweep.flatten());
        world.persist();
        after.map(|after| after.mid.unix_ms())
    };
    assert_eq!(begins_at(&[(7, 5), (8, 20)]), None, "nothing is known to be erased");
    assert_eq!(begins_at(&[(7, 9), (8, 20)]), Some(6));
    assert_eq!(begins_at(&[(7, 9), (8, 30)]), Some(21));
    assert_eq!(begins_at(&[(7, 12), (8, 40)]), Some(10));
    assert_eq!(begins_at(&[(7, 12), (8, 40), (9, 3)]), None, "a room that kept all till now");
}

#[test]
fn announcement_is_not_postponed_by_the_next() {
    let mut world = World::linked(&config(3));
    world.frame(2, events(2, 1, 1, 0));
    world.settle();
    world.pass_ms(60);
    world.frame(2, have(&[(2, 1)]));
    world.frame(2, events(2, 2, 2, 0));
    world.flush();
    world.persist();
    let sent = world.pass_ms(1000);
    let lines = ["60 ms: to s2: have s2 2", "160 ms: to s3: have s2 2"];
    assert_eq!(sent, lines, "the push took the older one along");
    let mut world = World::linked(&config(4));
    for (at, n) in [(0, 2), (60, 3)] {
        world.now.time = chatty_protocol::types::time::Time::from_micros(at * 1000);
        world.frame(4, have(&[(n, 1)]));
        world.frame(n, events(n, 1, 1, 0));
        world.flush();
        world.persist();
    }
    let sent = world.pass_ms(1000);
    let lines = [
        "60 ms: to s3: have s2 1, s3 1",
        "100 ms: to s4: have s2 1, s3 1",
        "160 ms: to s2: have s3 1",
    ];
    assert_eq!(sent, lines);
}

#[test]
fn compaction_uses_current_replication_state() {
    let mut world = written(3);
    world.frame(2, have(&[(1, 1)]));
    let after = Some(chatty_protocol::types::time::Key::MAX);
    world.broadcast.compact(after);
    world.flush();
    let (_, batch) = world.broadcast.saving().unwrap();
    let tidy = batch.compact.as_ref().unwrap();
    let replicated = |n| tidy.replicated.upto(log(n));
    assert_eq!((tidy.after, replicated(1), replicated(2)), (after, 1, 0));
}
