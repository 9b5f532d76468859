//! The application's interface: requests, responses, the user's name and the client's state.

use super::*;
use crate::features::Nick;
use crate::wire::session::FEATURES_SINCE;

#[test]
fn multipart_response_is_delivered_whole() {
    let (mut client, conn) = attached();
    submit(&mut client, 1, 5, ClientRequest::Rooms);
    let [Request::Rooms(rooms)] = &requests(&mut client)[..] else { panic!("no ask") };
    let request = read::<ListRooms>(rooms).request;
    let list = |name: &str, more| {
        let id = RoomId::public(name);
        let name = name.to_owned();
        let topic = String::new();
        let rooms = vec![RoomInfo {
            id,
            name,
            topic,
            participants: 0,
            messages: 0,
            keep: Retention::default(),
        }];
        RoomList { request, rooms, more }
    };
    client.handle(at(2), Input::Item(conn, Item::Rooms(list("a", true))));
    assert_eq!(events(&mut client), []);
    client.handle(at(2), Input::Item(conn, Item::Rooms(list("b", false))));
    let [ClientEvent::Answered { answer: Answer::Rooms(list), .. }] = &events(&mut client)[..]
    else {
        panic!()
    };
    let names: Vec<_> = list.rooms.iter().map(|room| room.name.as_str()).collect();
    assert_eq!(names, ["a", "b"]);
}

#[test]
fn taken_name_is_reported_once_and_requested_again() {
    let mut client = Client::new(Config { nick: Some("bob".into()), ..config() }, 1);
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    accept(&mut client, 1, conn, Welcome { nick: "bob~2".into(), ..welcome("s1") });
    let named = ClientEvent::Named { nick: "bob~2".into(), taken: Some("bob".into()) };
    assert_eq!(events(&mut client)[1..], [named]);
    client.handle(at(100), Input::Disconnected(conn, "gone".into()));
    let (conn, _) = dialed(&mut client);
    client.handle(at(100), Input::Connected(conn));
    let [Request::Attach(attach)] = &requests(&mut client)[..] else { panic!() };
    assert_eq!(attach.nick.as_deref(), Some("bob"));
    let again = Welcome { nick: "bob~2".into(), ..welcome("s2") };
    client.handle(at(101), Input::Item(conn, Item::Welcome(again)));
    assert!(matches!(&events(&mut client)[..], [ClientEvent::Attached(_)]));
}

#[test]
fn name_lost_during_failover_is_reported() {
    let (mut client, conn) = attached();
    fail_over(&mut client, conn, Welcome { nick: "ann~2".into(), ..welcome("s2") });
    let named = ClientEvent::Named { nick: "ann~2".into(), taken: Some("ann".into()) };
    assert_eq!(events(&mut client)[1..], [named]);
}

#[test]
fn unanswered_request_fails_over_and_times_out() {
    let (mut client, conn) = attached();
    submit(&mut client, 1, 5, ClientRequest::Rooms);
    assert_eq!(requests(&mut client).len(), 1);
    fail_over(&mut client, conn, welcome("s2"));
    assert!(matches!(&requests(&mut client)[..], [Request::Attach(_), Request::Rooms(_)]));
    client.handle_timeout(at(10_001));
    let failed = ClientEvent::Failed { ticket: Ticket(5), failure: Failure::TimedOut };
    assert!(events(&mut client).contains(&failed));
}

fn sets_topic() -> ClientRequest {
    ClientRequest::Topic { room: "lobby".into(), text: Some("tea".into()) }
}

/// The welcome of a server that supports change ids.
fn newer(name: &str, clock_ms: u64) -> Welcome {
    Welcome { minor: FEATURES_SINCE, clock_ms, ..welcome(name) }
}

/// The id of the change requested right after the attach.
fn change_id(client: &mut Client) -> Mid {
    match &requests(client)[..] {
        [Request::Attach(_), Request::Feature(feature_request)] => feature_request.mid,
        other => panic!("{other:?}"),
    }
}

#[test]
fn change_before_first_attach_gets_first_server_time() {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    submit(&mut client, 0, 5, sets_topic());
    accept(&mut client, 0, conn, newer("s1", CLOCK_MS));
    let first = change_id(&mut client);
    fail_over(&mut client, conn, newer("s2", CLOCK_MS + 100));
    assert_eq!((first.unix_ms(), change_id(&mut client)), (CLOCK_MS, first));
}

#[test]
fn change_during_outage_gets_next_server_time() {
    let (mut client, conn) = attached();
    client.handle(at(100), Input::Disconnected(conn, "gone".into()));
    let (conn, _) = dialed(&mut client);
    submit(&mut client, 101, 5, sets_topic());
    accept(&mut client, 150, conn, newer("s2", CLOCK_MS + 150));
    assert_eq!(change_id(&mut client).unix_ms(), CLOCK_MS + 150);
}

#[test]
fn change_of_an_earlier_client_keeps_its_id() {
    use crate::features::timeline::annotations::DeleteMessage;

    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    let deletion = DeleteMessage::new(timeline_entry(1, 1, 1, "tea").identity().unwrap());
    let id = Mid::at(CLOCK_MS - 5000, 7);
    client.ask_with_id(at(0), Ticket(5), &deletion, Some(id));
    accept(&mut client, 0, conn, newer("s1", CLOCK_MS));
    assert_eq!(change_id(&mut client), id);
}

#[test]
fn read_request_has_no_change_id() {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    accept(&mut client, 0, conn, newer("s1", CLOCK_MS));
    drain(&mut client);
    submit(&mut client, 1, 5, ClientRequest::Topic { room: "lobby".into(), text: None });
    let requested = requests(&mut client);
    assert!(matches!(requested[..], [Request::Topic(_)]), "{requested:?}");
}

#[test]
fn client_exposes_its_state() {
    let mut client = Client::new(config(), 1);
    assert_eq!((client.server(), client.account(), client.is_ended()), (None, None, false));
    assert_eq!((client.sends_free(), client.clock_ms(at(7))), (WINDOW_MAX, 0));
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    accept(&mut client, 0, conn, welcome("s1"));
    assert_eq!((client.server(), client.account()), (Some(&server_name("s1")), Some(ME)));
    assert_eq!(client.clock_ms(at(7)), CLOCK_MS + 7);
    let names: Vec<ServerName> = client.servers().into_iter().map(|server| server.name).collect();
    assert_eq!(names, ["s1", "s2", "s3"].map(server_name));
    drain(&mut client);
    send_text(&mut client, 1, "one");
    send_text(&mut client, 2, "two");
    let sends = sends(&mut client);
    assert_eq!((client.sends_free(), client.outstanding()), (WINDOW_MAX - 2, (2, 2)));
    client.handle(at(2), Input::Item(conn, sent(&sends[0], Level::Stored)));
    assert_eq!((client.sends_free(), client.outstanding()), (WINDOW_MAX - 1, (1, 2)));
    client.handle(at(2), Input::Item(conn, sent(&sends[0], Level::Replicated)));
    client.handle(at(2), Input::Item(conn, sent(&sends[1], Level::Replicated)));
    let notice = Item::Replicated(Replicated { mids: vec![(sends[0].mid, 2)] });
    client.handle(at(2), Input::Item(conn, notice));
    assert_eq!((client.sends_free(), client.outstanding()), (WINDOW_MAX, (0, 0)));
}

#[test]
fn name_change_survives_failover() {
    let nick_entry = |seq: u64, ms: u64, actor: AccountId, nick: &str| {
        let body =
            Body::from(crate::types::event::Nick { nick: nick.into(), before: "ann".into() });
        let event = Event {
            actor,
            kind: body.kind(),
            body: body.encode(),
            ..(*timeline_entry(2, seq, ms, "").event).clone()
        };
        shown(&Line { origin: Origin::new(2), event: Arc::new(event) })
    };
    let wanted = |entries: &[(u64, u64, AccountId, &str)]| {
        let (mut client, conn) = attached();
        for (seq, ms, actor, nick) in entries {
            client.handle(at(3), Input::Item(conn, nick_entry(*seq, *ms, *actor, nick)));
        }
        client.handle(at(100), Input::Disconnected(conn, "gone".into()));
        let (conn, _) = dialed(&mut client);
        client.handle(at(100), Input::Connected(conn));
        let [Request::Attach(attach)] = &requests(&mut client)[..] else { panic!("no attach") };
        attach.nick.clone().unwrap()
    };
    assert_eq!(wanted(&[]), "ann");
    assert_eq!(wanted(&[(1, 1, ME, "anna")]), "anna");
    assert_eq!(wanted(&[(1, 1, AccountId::new(8), "bob")]), "ann", "another user's");
    assert_eq!(wanted(&[(2, 9, ME, "new"), (1, 1, ME, "old")]), "new", "by its stamp");
    assert_eq!(wanted(&[(1, 1, ME, "old"), (2, 9, ME, "new")]), "new");
}

#[test]
fn application_can_query_name_and_pending_ticket() {
    let (mut client, _) = attached();
    send_text(&mut client, 1, "tea");
    let mid = sends(&mut client)[0].mid;
    assert_eq!((client.called(), client.ticket_of(mid)), ("ann", Some(Ticket(1))));
}

#[test]
fn requested_name_is_answered_and_assigned_name_is_reported() {
    let named = |request, nick: &str, taken: Option<&str>| {
        let taken = taken.map(str::to_string);
        Item::Named(crate::wire::session::Named { request, nick: nick.into(), taken })
    };
    let wanted = |client: &mut Client, conn| {
        client.handle(at(100), Input::Disconnected(conn, "gone".into()));
        let (conn, _) = dialed(client);
        client.handle(at(100), Input::Connected(conn));
        let [Request::Attach(attach)] = &requests(client)[..] else { panic!("no attach") };
        attach.nick.clone()
    };
    let (mut client, conn) = attached();
    submit(&mut client, 1, 4, ClientRequest::Nick { nick: "anna".into() });
    let [Request::Nick(nick)] = &requests(&mut client)[..] else { panic!("no ask") };
    client.handle(at(2), Input::Item(conn, named(read::<Nick>(nick).request, "anna", None)));
    let [ClientEvent::Answered { ticket: Ticket(4), answer: Answer::Named(answer) }] =
        &events(&mut client)[..]
    else {
        panic!("no answer")
    };
    assert_eq!((answer.nick.as_str(), &answer.taken), ("anna", &None));
    assert_eq!(wanted(&mut client, conn).as_deref(), Some("anna"));
    // A user with an older claim to the name has appeared.
    let (mut client, conn) = attached();
    client.handle(at(2), Input::Item(conn, named(RequestId(0), "ann~2", Some("ann"))));
    let expected = ClientEvent::Named { nick: "ann~2".into(), taken: Some("ann".into()) };
    assert_eq!(events(&mut client), [expected]);
    assert_eq!(wanted(&mut client, conn).as_deref(), Some("ann"), "it may come free");
}

#[test]
fn name_changed_elsewhere_is_reported_once_and_kept() {
    let (mut client, conn) = attached();
    let anna = || "anna".to_string();
    let conn = fail_over(&mut client, conn, Welcome { nick: anna(), ..welcome("s2") });
    let request = RequestId(0);
    let nick = anna();
    let taken = None;
    let named = Item::Named(crate::wire::session::Named { request, nick, taken });
    client.handle(at(101), Input::Item(conn, named));
    let expected = ClientEvent::Named { nick: anna(), taken: None };
    assert_eq!(events(&mut client)[1..], [expected]);
    assert_eq!(client.attach().nick, Some(anna()));
}

#[test]
fn unsupported_request_fails_with_reason() {
    let (mut client, _) = attached();
    client.ask(at(1), Ticket(5), &UseInvitation { secret: Secret::of(&[5; 16]) });
    let emitted = events(&mut client);
    let [ClientEvent::Failed { ticket: Ticket(5), failure }] = &emitted[..] else {
        panic!("{emitted:?}")
    };
    let reason = "s1 does not support that: it runs an older version; upgrade it";
    assert_eq!(failure.to_string(), reason);
    assert_eq!(client.refusals().why(Ticket(5), failure), Some(ErrorReason::UnknownRequest));
}
