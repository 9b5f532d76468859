//! Hourly compaction, and the message counting for retention.

use crate::chat::features::Topic;
use crate::chat::sessions::delivery::tests::withheld::RemoteWriter;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::store::register::{Register, RegisterKey};
use crate::store::{LoadedState, Query, RoomChecksum};
use crate::types::event::{Body, Msg, Retention};
use crate::types::id::{LinkId, RoomId};
use crate::types::time::Key;
use crate::wire::session::{Mode, Request};

const HOUR_MS: u64 = 3_600_000;

#[test]
fn superseded_topics_are_erased_hourly() {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, _) = world.guest("ann");
    world.open(ann, "tea", Mode::Join);
    let lost = |world: &World| world.disk.as_ref().unwrap().lost.len();
    for hour in 1..=2 {
        for text in ["milk", "lemon"] {
            let request = world.request();
            let text = Some(format!("{text} {hour}"));
            world.submit(ann, Request::from(Topic { request, room: "tea".into(), text }));
        }
        assert!(lost(&world) > 0);
        world.pass_ms(HOUR_MS + 1000);
        assert_eq!(lost(&world), 0, "hour {hour}");
    }
}

#[test]
fn message_count_is_capped_at_retention_maximum() {
    let room = RoomId::new(1);
    let key = Key::MIN;
    let keep = Retention { age_ms: 0, messages: 2_000_000 };
    let loaded = LoadedState {
        registers: vec![(RegisterKey::Keep(room), Register::Keep { key, keep })],
        sums: vec![(room, RoomChecksum { messages: 3_000_000, digest: 1 })],
        ..LoadedState::default()
    };
    let mut world = world_of(Limits::default(), 1, &loaded);
    world.pass_ms(HOUR_MS + 1000);
    let Some((_, Query::Count { count, .. })) = world.reads.front() else {
        panic!("{:?}", world.reads)
    };
    assert_eq!(count.keep, 1_000_000);
}

#[test]
fn message_moving_during_count_forces_recount() {
    let mut world = with_disk(Limits::default(), 3);
    [2, 3].into_iter().for_each(|n| world.link(n));
    let (ann, _) = world.guest("ann");
    world.open(ann, "tea", Mode::Join);
    let body = Body::Msg(Msg { nick: "zoe".into(), text: "hello".into() });
    // Both servers accepted it concurrently, and the earlier key wins.
    let moved = [3, 2].map(|n: u8| {
        let frame = RemoteWriter::new(n.into()).writes((body.kind(), body.encode()));
        world.input(Input::Frame(LinkId(n.into()), frame));
        world.replica.chat.retention.moved
    });
    assert_eq!(moved, [false, true]);
}
