//! Long responses: their cost, their content and their chunking.

use crate::chat::features::members::member_list::WatchMembers;
use crate::chat::features::{ListRooms, Who};
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::store::register::{Register, RegisterKey};
use crate::store::{LoadedLog, LoadedState, RoomChecksum};
use crate::types::id::{AccountId, LinkId, Log, Mid, Origin, RequestId, RoomId, SessionId};
use crate::types::time::{Hlc, Key};
use crate::wire::session::{Code, Item, LinkState, Mode, Plain, Request, Status};

/// How many requests are accepted at once before the server responds as busy.
fn taken(world: &mut World, id: SessionId, make_request: fn(RequestId) -> Request) -> usize {
    for times in 0.. {
        let request = world.request();
        world.submit(id, make_request(request));
        if refused(&world.take(id)).contains(&(request, Code::Busy)) {
            return times;
        }
    }
    unreachable!("for ever")
}

#[test]
fn list_costs_the_entries_scanned() {
    // Ten entries a second, plus one of slack.
    let limits = Limits { list_rate: 10, ..Limits::default() };
    let lobby = |mode| {
        let mut world = world(limits.clone());
        let (ann, _) = world.guest("ann");
        world.open(ann, "lobby", mode);
        (world, ann)
    };
    let rooms = |request| Request::from(ListRooms { request });
    let who = |request| Request::from(Who { request, room: "lobby".into() });
    // A session in a room has two presence entries: attached, and in the room.
    let (mut world, ann) = lobby(Mode::Watch);
    assert_eq!(taken(&mut world, ann, rooms), 5, "two places and no room");
    let (mut world, ann) = lobby(Mode::Watch);
    assert_eq!(taken(&mut world, ann, who), 11, "one who is there and no member");
    let (mut world, ann) = lobby(Mode::Join);
    assert_eq!(taken(&mut world, ann, rooms), 3, "two places and a room");
    let (mut world, ann) = lobby(Mode::Join);
    assert_eq!(taken(&mut world, ann, who), 5, "one who is there and a member");
}

#[test]
fn member_subscription_costs_as_much_as_a_list() {
    let mut world = world(Limits { list_rate: 10, ..Limits::default() });
    let (ann, _) = world.guest("ann");
    world.open(ann, "lobby", Mode::Join);
    let request = world.request();
    let watch = WatchMembers { room: RoomId::public("lobby") };
    world.submit(ann, crate::kit::feature_request(request, Mid::default(), &watch));
    world.take(ann);
    let who = |request| Request::from(Who { request, room: "lobby".into() });
    assert_eq!(taken(&mut world, ann, who), 4, "five, if she had not watched");
}

#[test]
fn status_reports_peers_and_session_count() {
    let mut world = world_of(Limits::default(), 3, &LoadedState::default());
    world.link(3);
    world.input(Input::Frame(
        LinkId(3),
        crate::wire::frame::Frame::Have(crate::wire::frame::Haves { haves: Vec::new() }),
    ));
    world.pass_ms(2000); // long enough for s2 not to be waited for
    world.input(Input::Frame(
        LinkId(3),
        crate::wire::frame::Frame::Have(crate::wire::frame::Haves { haves: Vec::new() }),
    ));
    let (ann, _) = world.guest("ann");
    world.guest("bob");
    world.session();
    let status = world.status(ann);
    let links: Vec<(&str, LinkState)> =
        status.links.iter().map(|link| (link.server.as_str(), link.state)).collect();
    assert_eq!(links, [("s2", LinkState::Down), ("s3", LinkState::Up)]);
    assert_eq!(status.sessions, 2, "one has not said who it is");
}

#[test]
fn short_status_counts_all_events_without_listing_all_logs() {
    let ended_log = |number| LoadedLog {
        log: Log::of(Origin::new(number)),
        upto: 3,
        chain: 1,
        hlc: Hlc::at_ms(5),
    };
    let loaded =
        LoadedState { logs: (1001..=2000).map(ended_log).collect(), ..LoadedState::default() };
    let mut world = world_of(Limits::default(), 1, &loaded);
    let caller = world.session();
    let whole = world.status(caller).vector;
    assert!(whole.len() >= 1000);

    world.submit(caller, Request::Status(Plain { request: Status::SHORT_REQUEST }));
    let received = world.take(caller);
    let Some(Item::Status(short)) = received.first().map(|item| &**item) else {
        panic!("no status: {received:?}")
    };
    assert_eq!(short.vector.len(), 17);
    let events: u64 = whole.iter().map(|(_, upto)| upto).sum();
    assert_eq!(short.vector.iter().map(|(_, upto)| upto).sum::<u64>(), events);
}

#[test]
fn status_with_many_rooms_is_chunked() {
    let rooms = (1..=3000).map(RoomId::new);
    let key = Key { hlc: Hlc::default(), origin: Origin::new(1), seq: 1 };
    let founder = AccountId::new(1);
    let register = |room: RoomId| {
        let name = format!("{:060}", room.bits());
        (RegisterKey::Room(room), Register::Room { key, founder, name })
    };
    let loaded = LoadedState {
        registers: rooms.clone().map(register).collect(),
        sums: rooms.map(|room| (room, RoomChecksum { messages: 1, digest: 1 })).collect(),
        ..LoadedState::default()
    };
    let mut world = world_of(Limits::default(), 1, &loaded);
    let (ann, _) = world.guest("ann");
    let request = world.request();
    world.submit(ann, Request::Status(Plain { request }));
    let received = world.take(ann);
    let pieces: Vec<(usize, bool)> = received
        .iter()
        .filter_map(|item| match &**item {
            Item::Status(status) => Some((status.rooms.len(), status.more)),
            _ => None,
        })
        .collect();
    // 124 bytes each, of 256 KiB.
    assert_eq!(pieces, [(2114, true), (886, false)]);
}

#[test]
fn who_resolves_nick_and_account_both_ways() {
    let mut world = world(Limits::default());
    let (ann, _) = world.guest("ann");
    let (_, bob) = world.guest("bob");
    for room in ["@BOB".to_string(), format!("@{}", bob.account)] {
        let request = world.request();
        world.submit(ann, Request::from(Who { request, room }));
        let received = world.take(ann);
        let Some(Item::Participants(received)) = received.first().map(|item| &**item) else {
            panic!("{received:?}")
        };
        let user = &received.people[0];
        assert_eq!((user.account, user.nick.as_str()), (bob.account, "bob"));
    }
    let request = world.request();
    world.submit(ann, Request::from(Who { request, room: "@nobody".into() }));
    assert_eq!(refused(&world.take(ann)), [(request, Code::Unknown)]);
}
