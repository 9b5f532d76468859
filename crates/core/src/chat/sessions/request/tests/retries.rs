//! Retried changes: no state is written twice, and later changes are not undone.

use crate::chat::features::account::devices::{RevokeDevice, Whose};
use crate::chat::features::account::settings::{ChangeSetting, Setting, Switch};
use crate::chat::features::account::tests::accounts::{
    PASSWORD, attach_logged_in, devices, log_in, registered,
};
use crate::chat::features::admin::tests::owner::owned;
use crate::chat::features::invite::UseInvitation;
use crate::chat::features::invite::tests::invitations::invite;
use crate::chat::features::moderation::admit::AdmitUser;
use crate::chat::features::moderation::ban::{Ban, BanAction};
use crate::chat::features::moderation::quiet::SetReadOnly;
use crate::chat::features::moderation::transfer::TransferRoom;
use crate::chat::features::room::naming::{MakeRoom, RenameRoom};
use crate::chat::features::room::policy::{Door, Listing, RoomRules, SetRoom, Writers};
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{
    Close, History, Keep, Kick, LegacyRequest, Nick, Open, Role, Topic, TopicLine,
};
use crate::chat::sessions::delivery::tests::follow::with_disk_of;
use crate::chat::sessions::delivery::tests::withheld::RemoteWriter;
use crate::chat::tests::transcript::show;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::kit::feature_request;
use crate::store::Entry;
use crate::store::register::Membership;
use crate::types::event::{Body, Join, Rank, Retention, RoomCreate};
use crate::types::id::{LinkId, Log, Mid, RequestId, RoomId, SessionId};
use crate::types::time::Hlc;
use crate::wire::frame::{Events, Frame};
use crate::wire::session::{CloseMode, Mode, RawRequest, Request, Welcome};

/// Ann founded the room `tea` and bob joined it. Eve and dan did not.
pub(crate) fn tea() -> (World, SessionId, SessionId) {
    let mut world = with_disk(Limits::default(), 1);
    let [ann, bob, ..] = ["ann", "bob", "eve", "dan"].map(|nick| world.guest(nick).0);
    [ann, bob].into_iter().for_each(|id| drop(world.open(id, "tea", Mode::Join)));
    (world, ann, bob)
}

pub(crate) fn whom(nick: &str) -> UserRef {
    UserRef::Nick(nick.into())
}

/// The changes that ann can make to her room, in order.
fn changes() -> Vec<Request> {
    let request = RequestId(0);
    let mid = Mid::default();
    let room = RoomId::public("tea");
    let tea = || "tea".to_string();
    let bob = || "bob".to_string();
    let text = Some("milk".to_string());
    let keep = Retention { age_ms: 0, messages: 50 };
    let join_policy = Some(Door::Invited);
    let listing = Some(Listing::Listed);
    let writers = Some(Writers::Members);
    let action = BanAction::Banned { for_ms: 0, reason: "spam".into() };
    vec![
        Topic { request, room: tea(), text }.with_mid(request, mid),
        Role { request, room: tea(), nick: bob(), rank: Rank::Op }.with_mid(request, mid),
        Keep { request, room: tea(), keep }.with_mid(request, mid),
        feature_request(request, mid, &SetRoom { room, door: join_policy, listing, writers }),
        feature_request(request, mid, &SetReadOnly { room, whom: whom("bob"), to: Switch::On }),
        feature_request(request, mid, &AdmitUser { room, whom: whom("eve") }),
        feature_request(
            request,
            mid,
            &ChangeSetting { what: Setting::Muted(room), to: Switch::On },
        ),
        feature_request(request, mid, &Ban { room, whom: whom("dan"), sentence: action }),
        Kick { request, room: tea(), nick: bob(), reason: String::new() }.with_mid(request, mid),
        feature_request(request, mid, &RenameRoom { room, name: "cup".into() }),
    ]
}

/// Sends a request with a new change ID, and returns how many events it writes.
pub(crate) fn written(world: &mut World, id: SessionId, attempt: &Request) -> usize {
    let Request::Feature(attempt) = attempt else { panic!("{attempt:?}") };
    let before = world.written.len();
    let request = world.request();
    let mid = Mid::at(WALL_MS, request.0.into());
    world.submit(id, Request::Feature(RawRequest { request, mid, ..attempt.clone() }));
    assert_eq!(refused(&world.take(id)), [], "{attempt:?}");
    world.written.len() - before
}

#[test]
fn redundant_change_succeeds_without_writing() {
    let (mut world, ann, _) = tea();
    for request in changes() {
        let first = written(&mut world, ann, &request);
        let again = written(&mut world, ann, &request);
        assert!(first > 0 && again == 0, "{request:?} writes {first}, and then {again}");
    }
}

#[test]
fn transfer_to_self_writes_nothing() {
    let (mut world, ann, _) = tea();
    let to_self = TransferRoom { room: RoomId::public("tea"), to: whom("ann") };
    let request = feature_request(RequestId(0), Mid::default(), &to_self);
    assert_eq!(written(&mut world, ann, &request), 0);
}

#[test]
fn revoked_device_is_not_written_again() {
    let (mut world, ann, _) = registered();
    let phone = log_in(&mut world, 2, "ann", PASSWORD).unwrap();
    attach_logged_in(&mut world, &phone);
    let listed = devices(&mut world, ann);
    let device = listed.iter().find(|device| device.whose == Whose::Other).unwrap().id;
    let request = feature_request(RequestId(0), Mid::default(), &RevokeDevice { device });
    let [first, again] = [(); 2].map(|()| written(&mut world, ann, &request));
    assert!(first > 0 && again == 0, "it writes {first}, and then {again}");
}

fn set_bobs_rank(rank: Rank) -> Request {
    let request = RequestId(0);
    Role { request, room: "tea".into(), nick: "bob".into(), rank }.with_mid(request, Mid::default())
}

/// Ann requests a change of this many events. Her server dies after another has received the first,
/// and she retries there. Returns that server and the welcomes of ann and bob, who are in the room
/// `tea`.
fn again_after_a_part(
    make_request: impl FnOnce(RequestId, Mid) -> Request,
    events: usize,
) -> (World, [Welcome; 2]) {
    again_after_a_part_with_rank(Rank::Member, make_request, events)
}

/// The same, where bob starts with this rank.
fn again_after_a_part_with_rank(
    rank: Rank,
    make_request: impl FnOnce(RequestId, Mid) -> Request,
    events: usize,
) -> (World, [Welcome; 2]) {
    let request = make_request(RequestId(50), Mid::at(WALL_MS, 50));
    let (mut other, users) = after_a_part(rank, request.clone(), Some(events));
    let ann = other.again(&users[0], Vec::new());
    other.submit(ann, request);
    (other, users)
}

/// The same, before ann retries. Without `events`, the part is the request's very first event.
fn after_a_part(rank: Rank, request: Request, events: Option<usize>) -> (World, [Welcome; 2]) {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let users = ["ann", "bob"].map(|nick| world.guest(nick));
    users.iter().for_each(|(id, _)| drop(world.open(*id, "tea", Mode::Join)));
    written(&mut world, users[0].0, &set_bobs_rank(rank));
    let mut other = with_disk_of(2, &world);
    let written_before = world.written.len();
    world.submit(users[0].0, request);
    let events = events.unwrap_or(world.written.len() - written_before);
    let log = Log::of(peer(1).origin);
    let Entry { event, chain, .. } =
        world.disk.unwrap().logs[&log].iter().nth_back(events - 1).unwrap().clone();
    let part = Events { log, base: event.seq, hops: 0, events: vec![event], chain };
    other.input(Input::Frame(LinkId(1), Frame::Events(part)));
    (other, users.map(|(_, welcome)| welcome))
}

#[test]
fn partly_replicated_change_is_completed_by_next_server() {
    let room = RoomId::public("tea");
    let join_policy = Door::Invited;
    let listing = Listing::Listed;
    let writers = Writers::Members;
    let all =
        SetRoom { room, door: Some(join_policy), listing: Some(listing), writers: Some(writers) };
    let (world, _) = again_after_a_part(|request, mid| feature_request(request, mid, &all), 3);
    assert_eq!(
        RoomRules::of(world.replica.replicated_state(), room),
        RoomRules { door: join_policy, listing, writers }
    );
}

#[test]
fn recipient_of_interrupted_transfer_stays_moderator_after_next_transfer() {
    let room = RoomId::public("tea");
    let to_bob = TransferRoom { room, to: whom("bob") };
    let (mut world, users) =
        again_after_a_part(|request, mid| feature_request(request, mid, &to_bob), 2);
    let bob = world.again(&users[1], Vec::new());
    let back = TransferRoom { room, to: whom("ann") };
    world.submit(bob, feature_request(RequestId(51), Mid::at(WALL_MS, 51), &back));
    assert_eq!(refused(&world.take(bob)), [], "it was bob's");
    let ranks = users.map(|who| world.replica.replicated_state().rank(room, who.account));
    assert_eq!(ranks, [Rank::Founder, Rank::Op]);
}

#[test]
fn interrupted_ban_is_still_shown_to_room() {
    let room = RoomId::public("tea");
    let by = "ann".to_string();
    let reason = "spam".to_string();
    let action = BanAction::Banned { for_ms: 0, reason: reason.clone() };
    let ban = Ban { room, whom: whom("bob"), sentence: action };
    let (world, [_, bob]) =
        again_after_a_part(|request, mid| feature_request(request, mid, &ban), 2);
    let membership = world.replica.replicated_state().membership(room, bob.account);
    let membership = membership.map(|(_, membership)| membership);
    assert_eq!(membership, Some(&Membership::Kicked { by, reason }));
}

fn kick_bob(request: RequestId, mid: Mid) -> Request {
    Kick { request, room: "tea".into(), nick: "bob".into(), reason: String::new() }
        .with_mid(request, mid)
}

fn ban_bob(request: RequestId, mid: Mid) -> Request {
    let sentence = BanAction::Banned { for_ms: 0, reason: String::new() };
    feature_request(request, mid, &Ban { room: RoomId::public("tea"), whom: whom("bob"), sentence })
}

#[test]
fn interrupted_kick_or_ban_still_ends_the_role() {
    let kicked = again_after_a_part_with_rank(Rank::Op, kick_bob, 2);
    let banned = again_after_a_part_with_rank(Rank::Op, ban_bob, 3);
    for (world, [_, bob]) in [kicked, banned] {
        let state = world.replica.replicated_state();
        assert_eq!(state.rank(RoomId::public("tea"), bob.account), Rank::Member);
        assert!(!state.is_member(RoomId::public("tea"), bob.account));
    }
}

#[test]
fn first_event_of_a_removal_ends_the_role_without_a_retry() {
    let request = RequestId(50);
    let mid = Mid::at(WALL_MS, 50);
    for removal in [kick_bob(request, mid), ban_bob(request, mid)] {
        let (world, [_, bob]) = after_a_part(Rank::Op, removal, None);
        let rank = world.replica.replicated_state().rank(RoomId::public("tea"), bob.account);
        assert_eq!(rank, Rank::Member);
    }
}

#[test]
fn removed_moderator_is_told_the_reason_of_the_removal() {
    let (mut world, ann, bob) = tea();
    written(&mut world, ann, &set_bobs_rank(Rank::Op));
    world.take(bob);

    let request = RequestId(0);
    let kick = Kick { request, room: "tea".into(), nick: "bob".into(), reason: "spam".into() };
    written(&mut world, ann, &kick.with_mid(request, Mid::default()));
    let received = world.transcript(bob);
    assert!(received.iter().any(|line| line == "out of tea: ann, spam"), "{received:?}");
}

#[test]
fn retried_kick_or_ban_keeps_a_later_role() {
    for remove in [kick_bob, ban_bob] {
        let (mut world, ann, bob) = tea();
        let bob = world.replica.chat.sessions.account(bob);
        let mid = Mid::at(WALL_MS, 60);
        world.submit(ann, remove(RequestId(60), mid));

        // A server that had not heard of the removal made bob a moderator.
        let promotion = Body::Role(crate::types::event::Role {
            nick: "ann".into(),
            account: bob,
            account_nick: "bob".into(),
            role: Rank::Op,
        });
        let about = (RoomId::public("tea"), world.replica.chat.sessions.account(ann), Mid::new(1));
        world.replica.node.append(world.now, Hlc::default(), about, &promotion).unwrap();
        world.run_until_idle();

        world.submit(ann, remove(RequestId(61), mid));
        assert_eq!(world.replica.replicated_state().rank(RoomId::public("tea"), bob), Rank::Op);
    }
}

#[test]
fn interrupted_create_and_join_still_joins() {
    let joins = |request, mid| {
        let open = Open { request, room: "cup".into(), last: 0, mode: Mode::Join };
        open.with_mid(request, mid)
    };
    let (world, [ann, _]) = again_after_a_part(joins, 2);
    assert!(world.replica.replicated_state().is_member(RoomId::public("cup"), ann.account));
}

#[test]
fn fake_retry_cannot_kick_user() {
    let (mut world, ann, bob) = tea();
    let room = RoomId::public("tea");
    let bob = world.replica.chat.sessions.account(bob);
    let action = BanAction::Banned { for_ms: 0, reason: "spam".into() };
    let ban = Ban { room, whom: whom("bob"), sentence: action };
    written(&mut world, ann, &feature_request(RequestId(0), Mid::default(), &ban));
    // Bob joined concurrently on another server.
    let join = Body::Join(Join { nick: "bob".into() });
    let about = (room, bob, Mid::new(1));
    world.replica.node.append(world.now, Hlc::default(), about, &join).unwrap();
    world.run_until_idle();
    let zoe = world.guest("zoe").0;
    let mid = Mid::at(WALL_MS, 60);
    let topic = Topic { request: RequestId(60), room: "tea".into(), text: Some("milk".into()) };
    world.submit(zoe, topic.with_mid(RequestId(60), mid));
    let written = world.written.len();
    world.submit(zoe, feature_request(RequestId(61), mid, &ban));
    assert_eq!(world.written.len(), written);
}

#[test]
fn repeated_ban_updates_reason() {
    let (mut world, ann, bob) = tea();
    for reason in ["spam", "rude"] {
        let action = BanAction::Banned { for_ms: 0, reason: reason.into() };
        let ban = Ban { room: RoomId::public("tea"), whom: whom("bob"), sentence: action };
        written(&mut world, ann, &feature_request(RequestId(0), Mid::default(), &ban));
    }
    world.take(bob);
    let received: String = world.open(bob, "tea", Mode::Join).iter().map(show).collect();
    assert!(received.ends_with("Kicked: ann banned you from tea permanently (rude)"), "{received}");
}

#[test]
fn retried_topic_or_nick_undoes_nothing() {
    let (mut world, ann, bob) = tea();
    let topic = |request: u64, text: &str, mid: u128| {
        let request = RequestId(request);
        let text = Some(text.to_string());
        Topic { request, room: "tea".into(), text }.with_mid(request, Mid::at(WALL_MS, mid))
    };
    let nick = |request: u64| {
        let request = RequestId(request);
        Nick { request, nick: "anna".into() }.with_mid(request, Mid::at(WALL_MS, 90))
    };
    world.submit(ann, topic(91, "milk", 80));
    world.submit(bob, topic(92, "soup", 81));
    world.submit(ann, nick(93));
    world.take(ann);
    let written = world.written.len();
    world.submit(ann, topic(94, "milk", 80));
    world.submit(ann, nick(95));
    let received: Vec<String> =
        world.transcript(ann).into_iter().filter(|received| received != "token").collect();
    assert_eq!(received, ["#94 topic of tea: soup", "#95 named anna"]);
    assert_eq!(world.written.len(), written);
}

/// A request about the room `tea`, with a stable change ID if the client is a current one.
fn again<A: LegacyRequest>(
    is_named: bool,
    make_request: impl Fn(RequestId) -> A,
) -> impl Fn(u64) -> Request {
    move |n| {
        let request = make_request(RequestId(n));
        if is_named { request.with_mid(RequestId(n), Mid::at(WALL_MS, 80)) } else { request.into() }
    }
}

fn joins(request: RequestId) -> Open {
    Open { request, room: "tea".into(), last: 0, mode: Mode::Join }
}

fn leaves(request: RequestId) -> Close {
    Close { request, room: "tea".into(), mode: CloseMode::Leave }
}

fn kicks(nick: &str) -> impl FnOnce(u64) -> Request {
    let room = "tea".into();
    let nick = nick.to_string();
    let reason = "spam".into();
    move |n| Kick { request: RequestId(n), room, nick, reason }.into()
}

#[test]
fn retried_join_does_not_undo_kick() {
    for is_named in [true, false] {
        let (mut world, ann, _) = tea();
        let (zoe, welcome) = world.guest("zoe");
        let joins = again(is_named, joins);
        world.exchange(zoe, &joins);
        world.exchange(ann, kicks("zoe"));
        let zoe = world.again(&welcome, Vec::new());
        world.take(zoe);
        let received = world.exchange(zoe, &joins).concat();
        let is_in =
            world.replica.replicated_state().is_member(RoomId::public("tea"), welcome.account);
        assert_eq!((is_in, received.contains("ann removed you from tea")), (!is_named, is_named));
    }
}

#[test]
fn members_redundant_join_retry_does_not_undo_kick() {
    let (mut world, ann, _) = tea();
    let (zoe, welcome) = world.guest("zoe");
    world.open(zoe, "tea", Mode::Join);
    let joins = again(true, joins);
    world.exchange(zoe, &joins);
    world.pass_ms(1);
    world.exchange(ann, kicks("zoe"));
    let zoe = world.again(&welcome, Vec::new());
    world.take(zoe);
    let received = world.exchange(zoe, &joins).concat();
    assert!(received.contains("ann removed you from tea"), "{received}");
    let received: String = world.open(zoe, "tea", Mode::Join).iter().map(show).collect();
    assert!(received.contains("open tea"), "a new request: {received}");
}

#[test]
fn retried_leave_does_not_undo_rejoin() {
    for is_named in [true, false] {
        let (mut world, ..) = tea();
        let (zoe, welcome) = world.guest("zoe");
        let leaves = again(is_named, leaves);
        world.open(zoe, "tea", Mode::Join);
        world.exchange(zoe, &leaves);
        let [phone, zoe] = [(); 2].map(|()| world.again(&welcome, Vec::new()));
        world.open(phone, "tea", Mode::Join);
        world.take(zoe);
        let received = world.exchange(zoe, &leaves).concat();
        assert!(received.contains("done"), "{received}");
        let is_in =
            world.replica.replicated_state().is_member(RoomId::public("tea"), welcome.account);
        assert_eq!(is_in, is_named);
    }
}

#[test]
fn retried_leave_still_closes_room() {
    let (mut world, ann, _) = tea();
    let (zoe, _) = world.guest("zoe");
    let leaves = again(true, leaves);
    world.open(zoe, "tea", Mode::Join);
    world.exchange(zoe, &leaves);
    world.open(zoe, "tea", Mode::Watch);
    world.exchange(zoe, &leaves);
    world.send_message(ann, room("tea"), 1, "hello");
    assert_eq!(world.transcript(zoe), [] as [&str; 0]);
}

#[test]
fn change_retried_after_restart_is_applied_once() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let [(ann, welcome), (bob, _)] = ["ann", "bob"].map(|nick| world.guest(nick));
    [ann, bob].into_iter().for_each(|id| drop(world.open(id, "tea", Mode::Join)));
    let topic = |text: &'static str, mid| {
        move |n| {
            let request = RequestId(n);
            let text = Some(text.to_string());
            Topic { request, room: "tea".into(), text }.with_mid(request, Mid::at(WALL_MS, mid))
        }
    };
    world.exchange(ann, topic("milk", 80));
    world.exchange(bob, topic("soup", 81));
    let mut world = with_disk_of(2, &world);
    let ann = world.again(&welcome, Vec::new());
    world.take(ann);
    let received = world.exchange(ann, topic("milk", 80)).concat();
    assert!(received.contains("topic of tea: soup") && world.written.is_empty(), "{received}");
    let received = world.exchange(ann, topic("cocoa", 82)).concat();
    assert!(received.contains("topic of tea: cocoa"), "it is asked for the first time: {received}");
}

#[test]
fn retried_creation_does_not_recreate_renamed_room() {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, welcome) = world.guest("ann");
    let makes =
        |n| feature_request(RequestId(n), Mid::at(WALL_MS, 80), &MakeRoom { name: "cup".into() });
    world.exchange(ann, makes);
    let renames = RenameRoom { room: RoomId::public("cup"), name: "mug".into() };
    assert!(written(&mut world, ann, &feature_request(RequestId(0), Mid::default(), &renames)) > 0);
    let after_a_restart = with_disk_of(2, &world);
    for mut world in [world, after_a_restart] {
        let ann = world.again(&welcome, Vec::new());
        world.take(ann);
        let received = world.exchange(ann, makes).concat();
        assert!(
            received.contains("done") && world.replica.replicated_state().count() == 1,
            "{received}"
        );
    }
}

#[test]
fn retried_creation_reports_earlier_creator() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let (ann, _) = world.guest("ann");
    // The other server's first event is older than this.
    world.pass_ms(1500);
    let makes =
        |n| feature_request(RequestId(n), Mid::at(WALL_MS, 80), &MakeRoom { name: "tea".into() });
    assert!(world.exchange(ann, makes).concat().contains("done"));
    let earlier = Body::RoomCreate(RoomCreate { name: "tea".into() });
    let earlier = RemoteWriter::new(2).writes((earlier.kind(), earlier.encode()));
    world.input(Input::Frame(LinkId(2), earlier));
    let received = world.exchange(ann, makes).concat();
    assert!(received.contains("a room named tea already exists"), "{received}");
}

#[test]
fn read_request_is_answered_despite_reused_change_id() {
    let (mut world, ann, _) = tea();
    let mid = Mid::at(WALL_MS, 80);
    let sets = |n| {
        let request = RequestId(n);
        let text = Some("milk".to_string());
        Topic { request, room: "tea".into(), text }.with_mid(request, mid)
    };
    let reads = |n| {
        let request = RequestId(n);
        let of = room("tea");
        History { request, of, before: None, limit: 1 }.with_mid(request, mid)
    };
    let who_set_it = TopicLine { room: RoomId::public("tea") };
    world.exchange(ann, sets);
    let received = [
        world.exchange(ann, reads),
        world.exchange(ann, |n| feature_request(RequestId(n), mid, &who_set_it)),
    ];
    assert!(received.iter().all(|received| received.concat().contains("page")), "{received:?}");
}

#[test]
fn kicked_user_cannot_return_by_original_link() {
    let (mut world, (ann, _), _) = owned();
    world.open(ann, "tea", Mode::Join);
    let link = &UseInvitation { secret: invite(&mut world, ann, Some(RoomId::public("tea")), 5) };
    let accept = |mid| move |n| feature_request(RequestId(n), Mid::at(WALL_MS, mid), link);
    let (zoe, welcome) = world.guest("zoe");
    // The second time, the user is already a member.
    for mid in [80, 81] {
        assert!(world.exchange(zoe, accept(mid)).concat().contains("open tea"));
    }
    world.pass_ms(1);
    world.exchange(ann, kicks("zoe"));
    let zoe = world.again(&welcome, Vec::new());
    world.take(zoe);
    for mid in [80, 81] {
        let received = world.exchange(zoe, accept(mid)).concat();
        assert!(received.contains("ann removed you from tea"), "{received}");
    }
}
