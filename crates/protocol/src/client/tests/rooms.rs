//! Open rooms and their names across a failover.

use super::*;
use crate::features::Close;
use crate::features::refusal_detail::RefusalDetail;
use crate::wire::session::{FEATURES_SINCE, IDS_SINCE, by_id};

#[test]
fn kick_survives_failover() {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    let reason = ClosedWhy::Kicked { by: "bob".into(), reason: "enough".into() };
    let closed = RoomClosed { room: RoomId::public("lobby"), name: "lobby".into(), why: reason };
    let conn =
        fail_over(&mut client, conn, Welcome { closed: vec![closed.clone()], ..welcome("s2") });
    let outputs = drain(&mut client);
    assert!(outputs.contains(&Output::Emit(ClientEvent::RoomClosed(closed))));
    let open = |output: &Output| matches!(output, Output::Request(_, Request::Open(_)));
    assert!(!outputs.iter().any(open), "only its user may join again");
    client.handle(at(102), Input::Disconnected(conn, "gone".into()));
    let (conn, _) = dialed(&mut client);
    client.handle(at(103), Input::Connected(conn));
    let [Request::Attach(attach)] = &requests(&mut client)[..] else { panic!() };
    assert_eq!(attach.rooms, []);
}

#[test]
fn pending_work_addresses_room_by_id() {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    client.handle(at(3), Input::Disconnected(conn, "gone".into()));
    let (conn, _) = dialed(&mut client);
    send_text(&mut client, 1, "hello");
    submit(&mut client, 3, 2, ClientRequest::Close { room: "Lobby".into(), mode: CloseMode::Keep });
    let rooms = vec![OpenedRoom { name: "hall".into(), ..lobby() }];
    accept(&mut client, 4, conn, Welcome { minor: IDS_SINCE, rooms, ..welcome("s2") });
    let requested = requests(&mut client);
    let [Request::Attach(_), Request::Close(close), Request::Send(send)] = &requested[..] else {
        panic!("{requested:?}")
    };
    let room_ref = |name| by_id(RoomId::public("lobby"), name);
    let close: Close = read(close);
    assert_eq!((&close.room, &send.to), (&room_ref("Lobby"), &Target::Room(room_ref("lobby"))));
}

/// A private group, whose id is not derived from its name.
const GROUP: RoomId = RoomId::new(77);

/// A room named den.
fn den(id: RoomId) -> OpenedRoom {
    OpenedRoom { id, name: "den".into(), ..lobby() }
}

/// A group member fails over to a server that knows a different room with that name. Also returns
/// the client's requests.
fn fail_over_to_unaware_server() -> (Client, Conn, Vec<Request>) {
    let (mut client, conn) = attached();
    submit(
        &mut client,
        1,
        1,
        ClientRequest::Open { room: "den".into(), last: 0, mode: Mode::Join },
    );
    let [Request::Open(open)] = &requests(&mut client)[..] else { panic!("no open") };
    let request = read::<Open>(open).request;
    let entries = vec![];
    let unreachable = vec![];
    let opened =
        RoomOpened { request, room: den(GROUP), lines: entries, complete: true, unreachable };
    client.handle(at(2), Input::Item(conn, Item::RoomOpened(opened)));
    let rooms = vec![den(RoomId::public("den"))];
    let conn = fail_over(&mut client, conn, Welcome { minor: IDS_SINCE, rooms, ..welcome("s2") });
    let requested = requests(&mut client);
    (client, conn, requested)
}

#[test]
fn group_traffic_never_reaches_namesake_room() {
    let (mut client, conn, requested) = fail_over_to_unaware_server();
    let [Request::Attach(_), Request::Close(close), Request::Open(open)] = &requested[..] else {
        panic!("{requested:?}")
    };
    let close: Close = read(close);
    let open: Open = read(open);
    let other = by_id(RoomId::public("den"), "den");
    let group = by_id(GROUP, "den");
    assert_eq!((&close.room, &open.room), (&other, &group));
    let detail = RefusalDetail { request: open.request, why: ErrorReason::NotHere }.to_raw();
    for item in [Item::Fact(detail), refuse(open.request, Code::Unknown)] {
        client.handle(at(101), Input::Item(conn, item));
    }
    assert_eq!(client.room_name(GROUP), None);
    let to = Target::Room("den".into());
    let text = "psst".to_owned();
    let level = Level::Stored;
    client.handle(at(102), Input::Command(Command::Send { ticket: Ticket(2), to, text, level }));
    assert_eq!(sends(&mut client)[0].to, Target::Room(group));
}

#[test]
fn resent_message_addresses_room_per_server_version() {
    let (mut client, mut conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    send_text(&mut client, 1, "hello");
    let mut sent = sends(&mut client);
    for minor in [IDS_SINCE, FEATURES_SINCE] {
        let rooms = vec![lobby()];
        conn = fail_over(&mut client, conn, Welcome { minor, rooms, ..welcome("s2") });
        sent.extend(sends(&mut client));
    }
    let to: Vec<Target> = sent.into_iter().map(|send| send.to).collect();
    let by_name = "lobby".to_owned();
    let by_id = by_id(RoomId::public("lobby"), "lobby");
    assert_eq!(to, [by_name.clone(), by_id, by_name].map(Target::Room));
}

#[test]
fn unopened_room_is_addressed_by_name_until_acknowledged() {
    for is_taken in [false, true] {
        let (mut client, conn) = attached();
        send_text(&mut client, 1, "hello");
        let first = sends(&mut client).remove(0);
        if is_taken {
            client.handle(at(2), Input::Item(conn, sent(&first, Level::Stored)));
        }
        fail_over(&mut client, conn, Welcome { minor: IDS_SINCE, ..welcome("s2") });
        let again = sends(&mut client).remove(0).to;
        let by_id = by_id(RoomId::public("lobby"), "lobby");
        assert_eq!(again, Target::Room(if is_taken { by_id } else { "lobby".to_owned() }));
    }
}

#[test]
fn leaving_renamed_room_waits_for_earlier_messages() {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    send_text(&mut client, 1, "bye");
    let rooms = vec![OpenedRoom { name: "hall".into(), ..lobby() }];
    let conn = fail_over(&mut client, conn, Welcome { rooms, ..welcome("s2") });
    let send = sends(&mut client).remove(0);
    submit(
        &mut client,
        101,
        2,
        ClientRequest::Close { room: "hall".into(), mode: CloseMode::Leave },
    );
    assert_eq!(requests(&mut client), []);
    client.handle(at(102), Input::Item(conn, sent(&send, Level::Stored)));
    assert!(matches!(requests(&mut client)[..], [Request::Close(_)]));
}

#[test]
fn leave_and_rejoin_wait_for_earlier_messages() {
    let (mut client, conn) = attached();
    send_text(&mut client, 1, "good");
    send_text(&mut client, 2, "bye");
    submit(
        &mut client,
        2,
        3,
        ClientRequest::Close { room: "Lobby".into(), mode: CloseMode::Leave },
    );
    submit(
        &mut client,
        2,
        4,
        ClientRequest::Open { room: "lobby".into(), last: 0, mode: Mode::Join },
    );
    let conn = fail_over(&mut client, conn, welcome("s2"));
    let requested = requests(&mut client);
    let [Request::Attach(_), Request::Send(good), Request::Send(bye)] = &requested[..] else {
        panic!("{requested:?}")
    };
    client.handle(at(101), Input::Item(conn, sent(good, Level::Stored)));
    assert_eq!(requests(&mut client), []);
    client.handle(at(101), Input::Item(conn, sent(bye, Level::Stored)));
    let requested = requests(&mut client);
    assert!(matches!(&requested[..], [Request::Close(_), Request::Open(_)]), "{requested:?}");
}

#[test]
fn messages_do_not_delay_requests_for_other_rooms() {
    let (mut client, _) = attached();
    send_text(&mut client, 1, "bye");
    let to = Target::Room("attic".into());
    let text = "hello".to_owned();
    let level = Level::Stored;
    client.handle(at(1), Input::Command(Command::Send { ticket: Ticket(2), to, text, level }));
    drain(&mut client);
    let leave = |room: &str| ClientRequest::Close { room: room.into(), mode: CloseMode::Leave };
    submit(&mut client, 2, 3, leave("lobby"));
    submit(
        &mut client,
        2,
        4,
        ClientRequest::Open { room: "attic".into(), last: 0, mode: Mode::Join },
    );
    submit(&mut client, 2, 5, leave("cellar"));
    let requested = requests(&mut client);
    assert!(matches!(&requested[..], [Request::Open(_), Request::Close(_)]), "{requested:?}");
}

#[test]
fn leave_is_sent_before_detach() {
    let (mut client, _) = attached();
    send_text(&mut client, 1, "bye");
    submit(
        &mut client,
        2,
        2,
        ClientRequest::Close { room: "lobby".into(), mode: CloseMode::Leave },
    );
    client.handle(at(3), Input::Command(Command::Detach));
    let requested = requests(&mut client);
    let order = matches!(&requested[..], [Request::Send(_), Request::Close(_), Request::Detach(_)]);
    assert!(order, "{requested:?}");
}

#[test]
fn leave_at_dead_server_takes_effect() {
    let left = |name: &str| {
        let room = RoomId::public(name);
        let name = name.to_owned();
        let reason = ClosedWhy::Left;
        RoomClosed { room, name, why: reason }
    };
    for (requested, by_another) in [("Lobby", false), ("attic", true)] {
        let (mut client, conn) = attached();
        open_lobby(&mut client, conn, vec![]);
        submit(
            &mut client,
            3,
            5,
            ClientRequest::Close { room: requested.into(), mode: CloseMode::Leave },
        );
        fail_over(&mut client, conn, Welcome { closed: vec![left("lobby")], ..welcome("s2") });
        let outputs = drain(&mut client);
        let reported = |event: ClientEvent| outputs.contains(&Output::Emit(event));
        assert_eq!(reported(ClientEvent::RoomClosed(left("lobby"))), by_another);
        let again = |output: &Output| matches!(output, Output::Request(_, Request::Close(_)));
        assert!(outputs.iter().any(again), "the response informs the user");
    }
}

#[test]
fn closed_room_keeps_its_name() {
    let (mut client, conn) = attached();
    let lobby = RoomId::public("lobby");
    open_lobby(&mut client, conn, vec![]);
    let reason = ClosedWhy::Kicked { by: "bob".into(), reason: String::new() };
    let closed = RoomClosed { room: lobby, name: "lobby".into(), why: reason };
    client.handle(at(5), Input::Item(conn, Item::RoomClosed(closed)));
    assert_eq!((client.room_name(lobby), client.known_room_name(lobby)), (None, Some("lobby")));
}

#[test]
fn room_that_cannot_be_reopened_is_closed() {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    let conn = fail_over(&mut client, conn, welcome("s2"));
    let [.., Request::Open(open)] = &requests(&mut client)[..] else { panic!("no open") };
    client.handle(at(101), Input::Item(conn, refuse(read::<Open>(open).request, Code::Forbidden)));
    let closed = |event: &ClientEvent| matches!(event, ClientEvent::RoomClosed(_));
    assert!(events(&mut client).iter().any(closed));
    assert_eq!(client.room_name(RoomId::public("lobby")), None);
}

/// A client that had the lobby open and asks the next server to reopen it.
fn opens_again() -> (Client, Conn, RoomOpened) {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    let conn = fail_over(&mut client, conn, welcome("s2"));
    let [.., Request::Open(open)] = &requests(&mut client)[..] else { panic!("no open") };
    let request = read::<Open>(open).request;
    let entries = vec![];
    let unreachable = vec![];
    (
        client,
        conn,
        RoomOpened { request, room: lobby(), lines: entries, complete: true, unreachable },
    )
}

#[test]
fn slowly_reopened_room_stays_open() {
    let (mut client, conn, opened) = opens_again();
    client.handle_timeout(at(20_000));
    client.handle(at(20_001), Input::Item(conn, Item::RoomOpened(opened)));
    assert_eq!(requests(&mut client), [], "it is not closed again");
}

#[test]
fn room_closed_during_reopen_is_closed_on_server() {
    let (mut client, conn, opened) = opens_again();
    submit(
        &mut client,
        101,
        5,
        ClientRequest::Close { room: "lobby".into(), mode: CloseMode::Keep },
    );
    let [Request::Close(close)] = &requests(&mut client)[..] else { panic!("not closed") };
    let request = read::<Close>(close).request;
    client.handle(at(102), Input::Item(conn, Item::Done(Plain { request })));
    client.handle(at(103), Input::Item(conn, Item::RoomOpened(opened)));
    assert!(matches!(requests(&mut client)[..], [Request::Close(_)]));
    assert_eq!(client.room_name(RoomId::public("lobby")), None);
}

#[test]
fn late_open_is_undone_unless_requested_again() {
    for is_retried in [false, true] {
        let (mut client, conn) = attached();
        let open = || ClientRequest::Open { room: "lobby".into(), last: 10, mode: Mode::Watch };
        submit(&mut client, 1, 5, open());
        let [Request::Open(first)] = &requests(&mut client)[..] else { panic!("no open") };
        let request = read::<Open>(first).request;
        let entries = vec![];
        let unreachable = vec![];
        client.handle_timeout(at(10_001));
        if is_retried {
            submit(&mut client, 10_001, 6, open());
        }
        drain(&mut client);
        let opened =
            RoomOpened { request, room: lobby(), lines: entries, complete: true, unreachable };
        client.handle(at(10_002), Input::Item(conn, Item::RoomOpened(opened)));
        let closes = |request: &Request| matches!(request, Request::Close(_));
        assert_eq!(requests(&mut client).iter().any(closes), !is_retried);
    }
}

#[test]
fn joined_room_is_rejoined_where_unknown() {
    let (mut client, conn) = attached();
    submit(
        &mut client,
        1,
        1,
        ClientRequest::Open { room: "lobby".into(), last: 5, mode: Mode::Join },
    );
    let [Request::Open(open)] = &requests(&mut client)[..] else { panic!("no open") };
    let opened = RoomOpened {
        request: read::<Open>(open).request,
        room: lobby(),
        lines: vec![],
        complete: true,
        unreachable: vec![],
    };
    client.handle(at(2), Input::Item(conn, Item::RoomOpened(opened)));
    fail_over(&mut client, conn, welcome("s2"));
    let [.., Request::Open(open)] = &requests(&mut client)[..] else { panic!("no open") };
    let open: Open = read(open);
    assert_eq!((open.room.as_str(), open.mode), ("lobby", Mode::Join));
}

#[test]
fn room_opened_by_invitation_is_rejoined() {
    let modern = |name| Welcome { minor: FEATURES_SINCE, ..welcome(name) };
    let (mut client, conn) = attached();
    let conn = fail_over(&mut client, conn, modern("s2"));
    drain(&mut client);
    client.ask(at(101), Ticket(1), &UseInvitation { secret: Secret::of(&[5; 16]) });
    let [Request::Feature(feature_request)] = &requests(&mut client)[..] else {
        panic!("not asked")
    };
    let request = feature_request.request;
    let entries = vec![];
    let unreachable = vec![];
    let opened = RoomOpened { request, room: lobby(), lines: entries, complete: true, unreachable };
    client.handle(at(102), Input::Item(conn, Item::RoomOpened(opened)));
    client.handle(at(103), Input::Disconnected(conn, "gone".into()));
    let (conn, _) = dialed(&mut client);
    accept(&mut client, 103, conn, modern("s3"));
    let [.., Request::Open(open)] = &requests(&mut client)[..] else { panic!("no open") };
    let open: Open = read(open);
    assert_eq!((open.room.as_str(), open.mode), ("lobby", Mode::Join));
}

#[test]
fn older_server_is_not_asked_to_close_by_id() {
    let (mut client, conn) = attached();
    let rooms = vec![den(GROUP)];
    fail_over(&mut client, conn, Welcome { minor: FEATURES_SINCE, rooms, ..welcome("s2") });
    let requested = requests(&mut client);
    assert!(matches!(&requested[..], [Request::Attach(_)]), "{requested:?}");
}
