//! Changes that reach a server late do not undo what someone else did since.

use super::retries::{tea, whom, written};
use crate::chat::features::moderation::ban::{Ban, BanAction};
use crate::chat::features::room::policy::{SetRoom, Writers};
use crate::chat::features::{Keep, LegacyRequest, Role, Topic};
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::kit::feature_request;
use crate::types::event::{Rank, Retention};
use crate::types::id::{Mid, RequestId, RoomId};
use crate::wire::session::{Mode, RawRequest, Request};

/// Pairs of a redundant change by ann and the change with which bob undoes it.
fn undone() -> [[Request; 2]; 5] {
    let request = RequestId(0);
    let mid = Mid::default();
    let room = RoomId::public("tea");
    let topic = |text: &str| {
        let text = Some(text.to_string());
        Topic { request, room: "tea".into(), text }.with_mid(request, mid)
    };
    let role = |rank| {
        let room = "tea".into();
        let nick = "eve".into();
        Role { request, room, nick, rank }.with_mid(request, mid)
    };
    let keep = |messages| {
        let keep = Retention { age_ms: 0, messages };
        Keep { request, room: "tea".into(), keep }.with_mid(request, mid)
    };
    let writers = |writers| {
        let set = SetRoom { room, door: None, listing: None, writers: Some(writers) };
        feature_request(request, mid, &set)
    };
    let ban =
        |action| feature_request(request, mid, &Ban { room, whom: whom("dan"), sentence: action });
    let banned = BanAction::Banned { for_ms: 0, reason: "spam".into() };
    [
        ["milk", "soup"].map(topic),
        [Rank::Op, Rank::Member].map(role),
        [50, 500].map(keep),
        [Writers::Members, Writers::All].map(writers),
        [banned, BanAction::Lifted].map(ban),
    ]
}

#[test]
fn stale_retry_does_not_override_another_users_change() {
    let mut world = with_disk(Limits::default(), 1);
    let users = ["ann", "bob", "eve", "dan"].map(|nick| world.guest(nick));
    let [(ann, welcome), (bob, _), ..] = users;
    [ann, bob].into_iter().for_each(|id| drop(world.open(id, "tea", Mode::Join)));
    let request = RequestId(0);
    let room = "tea".to_string();
    let nick = "bob".to_string();
    let op = Role { request, room, nick, rank: Rank::Op }.with_mid(request, Mid::default());
    written(&mut world, ann, &op);
    for [change, undoes] in undone() {
        written(&mut world, ann, &change);
        let Request::Feature(attempt) = &change else { panic!("{change:?}") };
        let again = |n| {
            let request = RequestId(n);
            let mid = Mid::at(WALL_MS, 80);
            Request::Feature(RawRequest { request, mid, ..attempt.clone() })
        };
        world.take(ann);
        world.exchange(ann, again);
        world.pass_ms(1);
        written(&mut world, bob, &undoes);
        let next = world.again(&welcome, Vec::new());
        world.take(next);
        let before = world.written.len();
        let received = world.exchange(next, again).concat();
        assert!(received.contains("someone else changed that in the meantime"), "{received}");
        assert_eq!(world.written.len(), before, "{change:?}");
        assert!(written(&mut world, ann, &change) > 0, "she asks anew");
    }
}

/// Sets the topic of the room `tea` with this change ID.
fn sets_topic(text: &'static str, mid: Mid) -> impl Fn(u64) -> Request {
    move |n| {
        let request = RequestId(n);
        let text = Some(text.to_string());
        Topic { request, room: "tea".into(), text }.with_mid(request, mid)
    }
}

#[test]
fn users_own_latest_change_wins_even_if_late() {
    let (mut world, ..) = tea();
    let (zoe, welcome) = world.guest("zoe");
    world.pass_ms(1);
    world.exchange(zoe, sets_topic("milk", Mid::at(WALL_MS, 80)));
    let zoe = world.again(&welcome, Vec::new());
    world.take(zoe);
    let received = world.exchange(zoe, sets_topic("soup", Mid::at(WALL_MS, 81))).concat();
    assert!(received.contains("topic of tea: soup"), "{received}");
}

#[test]
fn clock_minutes_behind_does_not_make_change_stale() {
    let (mut world, _, bob) = tea();
    world.pass_ms(1);
    world.exchange(bob, sets_topic("milk", Mid::at(WALL_MS, 80)));
    let (zoe, _) = world.guest("zoe");
    let behind = Mid::at(WALL_MS - 2 * 60_000, 81);
    let received = world.exchange(zoe, sets_topic("soup", behind)).concat();
    assert!(received.contains("topic of tea: soup"), "{received}");
}
