//! Moving clients to less loaded servers, and the token that a detaching client takes along.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::chat::features::{History, ListRooms};
use crate::chat::sessions::delivery::pending::{PendingOutput, PendingResponse};
use crate::chat::tests::world::{WALL_MS, World, room, world_of};
use crate::config::Limits;
use crate::io::Input;
use crate::store::LoadedState;
use crate::types::id::{ClusterId, LinkId, Log, Mid, RequestId, RoomId, SessionId};
use crate::types::time::{Key, Time};
use crate::types::token::{Token, TokenKey};
use crate::wire::frame::{Frame, Load, Ping};
use crate::wire::session::{Item, Plain, Request, ServerState, Welcome};

/// The other servers' client counts.
type Others = BTreeMap<u8, u32>;

/// `s1` of three linked servers, with this many clients.
fn with_clients(clients: usize) -> (World, Vec<(SessionId, Welcome)>) {
    let mut world = world_of(Limits::default(), 3, &LoadedState::default());
    world.link(2);
    world.link(3);
    let guests = (0..clients).map(|n| world.guest(&format!("g{n}"))).collect();
    (world, guests)
}

/// Advances time with all servers alive and clients moving as asked. Returns who moved where.
fn live(world: &mut World, seconds: u64, others: &mut Others) -> Vec<(SessionId, String)> {
    let mut went = Vec::new();
    for _ in 0..seconds {
        for (n, clients) in others.iter() {
            let link = LinkId((*n).into());
            let clock_ms = world.now.wall_ms;
            world.input(Input::Frame(link, Frame::Ping(Ping { sent_micros: 0, clock_ms })));
            let load = Load { clients: *clients, state: ServerState::Ready };
            world.input(Input::Frame(link, Frame::Load(load)));
        }
        world.pass_ms(1000);
        for (id, item, _) in std::mem::take(&mut world.delivered) {
            let Item::Leaving(moving) = &*item else { continue };
            let [server] = &moving.servers[..] else { panic!("{moving:?}") };
            went.push((id, server.name.to_string()));
            let n = server.name.as_str()[1..].parse().unwrap();
            *others.get_mut(&n).unwrap() += 1;
            world.input(Input::SessionDown(id));
        }
    }
    went
}

fn request_rooms(world: &mut World, id: SessionId) {
    let request = world.request();
    world.submit(id, Request::from(ListRooms { request }));
    world.take(id);
}

#[test]
fn idle_clients_move_to_emptiest_server_until_balanced() {
    let (mut world, guests) = with_clients(30);
    let mut others = Others::from([(2, 5), (3, 0)]);
    // These two have been idle longest but are waiting: one for a disk read, and one for a message
    // to reach a second disk.
    let [reads, waits] = [guests[0].0, guests[1].0];
    let request = world.request();
    let history = History { request, of: room("lobby"), before: None, limit: 1 };
    world.submit(reads, Request::from(history));
    world.send_message(waits, room("lobby"), 1, "on this disk alone");
    assert_eq!(live(&mut world, 119, &mut others), [], "they came only now");
    // Clients that send requests are active.
    let active: Vec<SessionId> = guests[2..12].iter().map(|(id, _)| *id).collect();
    active.iter().for_each(|id| request_rooms(&mut world, *id));

    let went = live(&mut world, 10, &mut others);
    assert_eq!(went.len(), 18, "thirty of thirty-five, and twelve are the mean: {went:?}");
    assert!(went.iter().all(|(id, _)| ![reads, waits].contains(id)), "{went:?}");
    assert!(went.iter().all(|(id, _)| !active.contains(id)), "{went:?}");
    assert!(went[..5].iter().all(|(_, server)| server == "s3"), "it has fewest: {went:?}");
    assert_eq!(others, Others::from([(2, 12), (3, 11)]));
    assert_eq!(live(&mut world, 300, &mut others), [], "it is even");
    let logged = |words: &str| world.logged.iter().filter(|line| line.contains(words)).count();
    assert_eq!((logged("far more clients"), logged("balanced again: 18 were asked")), (1, 1));
}

#[test]
fn client_with_pending_retry_is_not_moved() {
    let (mut world, guests) = with_clients(1);
    live(&mut world, 300, &mut Others::from([(2, 1), (3, 1)]));
    let id = guests[0].0;
    let settled = world.replica.node.config.timing.settled;
    let until = world.now.time + Duration::from_secs(1);
    world.replica.chat.sessions.all.get_mut(&id).unwrap().requests.awaited =
        Some((Mid::at(WALL_MS, 1), until));
    let movable = |at: Time| world.replica.chat.sessions.movable(at, settled, |_| false, 1).len();
    assert_eq!(movable(Time::from_micros(until.as_micros() - 1)), 0);
    assert_eq!(movable(until), 1);
}

#[test]
fn client_that_returns_is_exempt_for_an_hour() {
    let (mut world, guests) = with_clients(13);
    let mut others = Others::from([(2, 0), (3, 0)]);
    let went = live(&mut world, 140, &mut others);
    assert_eq!(went.len(), 8);
    // The clients return, so the other servers are as empty as before.
    others = Others::from([(2, 0), (3, 0)]);
    for (id, welcome) in &guests {
        if went.iter().any(|(gone, _)| gone == id) {
            world.again(welcome, Vec::new());
        }
    }
    let again = live(&mut world, 300, &mut others);
    assert_eq!(again.len(), 5, "who was not asked before: {again:?}");
}

#[test]
fn balancing_can_be_disabled() {
    let (mut world, _) = with_clients(30);
    std::sync::Arc::make_mut(&mut world.replica.node.config).timing.settled = Duration::ZERO;
    assert_eq!(live(&mut world, 300, &mut Others::from([(2, 0), (3, 0)])), []);
}

#[test]
fn load_is_broadcast_and_stop_is_announced_immediately() {
    let (mut world, guests) = with_clients(2);
    let loads = |world: &mut World| -> Vec<(LinkId, u32, ServerState)> {
        let sent = std::mem::take(&mut world.sent).into_iter();
        sent.filter_map(|(links, frame)| match *frame {
            Frame::Load(load) => Some((links[0], load.clients, load.state)),
            _ => None,
        })
        .collect()
    };
    let mut others = Others::from([(2, 0), (3, 0)]);
    loads(&mut world);
    live(&mut world, 2, &mut others);
    let two = loads(&mut world);
    assert_eq!(two, [2, 3].map(|n| (LinkId(n), 2, ServerState::Ready)), "once");
    live(&mut world, 2, &mut others);
    assert_eq!(loads(&mut world), [], "nothing changed");
    world.again(&guests[0].1, Vec::new());
    live(&mut world, 2, &mut others);
    assert_eq!(loads(&mut world), [], "many sessions of one account are one client");
    world.input(Input::Drain);
    let now = loads(&mut world);
    assert_eq!(now, [2, 3].map(|n| (LinkId(n), 2, ServerState::Stopping)));
    world.input(Input::Resume);
    assert_eq!(loads(&mut world), [2, 3].map(|n| (LinkId(n), 2, ServerState::Ready)));
}

#[test]
fn detach_token_covers_clients_writes() {
    let (mut world, guests) = with_clients(1);
    let (ann, welcome) = &guests[0];
    let own = Log::of(world.replica.node.config.me.origin);
    let covers = |token: &[u8]| {
        let token = Token::open(token, &TokenKey::new([1; 32]), ClusterId::new(1)).unwrap();
        token.vector.upto(own)
    };
    let before = covers(&welcome.token);
    world.send_message(*ann, room("lobby"), 1, "hello");
    let request = world.request();
    world.submit(*ann, Request::Detach(Plain { request }));
    let received = world.take(*ann);
    let Some(Item::Token(last)) = received.last().map(|item| &**item) else {
        panic!("{received:?}")
    };
    assert!(covers(&last.token) > before);
    assert_eq!(covers(&last.token), world.replica.durable().upto(own));
    assert_eq!(world.closed, [*ann]);
}

#[test]
fn client_with_pending_output_is_not_moved() {
    let owes: [fn(&mut PendingOutput); 3] = [
        |owed| assert_eq!(owed.gapped.insert(RoomId::new(1), Key::MIN), None),
        |owed| assert!(owed.hold_answer(1, PendingResponse::Token) > 0),
        |owed| {
            let done = Item::Done(Plain { request: RequestId(1) });
            assert!(owed.hold_proof(done) > 0);
        },
    ];
    let (mut world, guests) = with_clients(1);
    live(&mut world, 300, &mut Others::from([(2, 1), (3, 1)]));
    let now = world.now.time;
    let settled = world.replica.node.config.timing.settled;
    for owe in owes {
        let mut sessions = world.replica.chat.sessions.clone();
        assert_eq!(sessions.movable(now, settled, |_| false, 1).len(), 1);
        owe(&mut sessions.all.get_mut(&guests[0].0).unwrap().pending);
        assert_eq!(sessions.movable(now, settled, |_| false, 1).len(), 0);
    }
}
