//! When no server accepts messages, the client stays attached, holds them and retries other
//! servers.

use super::*;

/// Keeps the server alive for this interval and returns the client's outputs.
fn listen(client: &mut Client, conn: Conn, ms: std::ops::Range<u64>) -> Vec<Output> {
    let mut done = Vec::new();
    for now in ms.step_by(500) {
        client.handle(at(now), Input::Heard(conn));
        client.handle_timeout(at(now));
        done.extend(drain(client).into_iter().filter(|output| match output {
            Output::Request(_, request) => !matches!(request, Request::Ping(_)),
            _ => true,
        }));
    }
    done
}

/// The application's events about its servers.
fn server_events(outputs: &[Output]) -> Vec<String> {
    let emitted = outputs.iter().filter_map(|output| match output {
        Output::Emit(ClientEvent::Lost { why: LostWhy::Looking, .. }) => Some("looks".to_owned()),
        Output::Emit(ClientEvent::Lost { server, .. }) => Some(format!("lost {server}")),
        Output::Emit(ClientEvent::Held { server, .. }) => Some(format!("held at {server}")),
        _ => None,
    });
    emitted.collect()
}

/// Rejects the client's current request. If the client fails over, the next server accepts it.
fn reject(client: &mut Client, conn: &mut Conn, ms: u64, code: Code) -> Vec<String> {
    let request = match &requests(client)[..] {
        [.., Request::Send(send)] => send.request,
        [.., Request::Topic(topic)] => read::<Topic>(topic).request,
        others => panic!("asked at {ms}: {others:?}"),
    };
    client.handle(at(ms), Input::Item(*conn, refuse(request, code)));
    let outputs = drain(client);
    let dial = outputs.iter().find_map(|output| match output {
        Output::Dial(conn, addr) => Some((*conn, addr.clone())),
        _ => None,
    });
    if let Some((dialled, addr)) = dial {
        *conn = dialled;
        accept(client, ms, dialled, welcome(addr.trim_end_matches(":1")));
    }
    server_events(&outputs)
}

/// A client with a message that all three servers rejected.
fn held() -> (Client, Conn) {
    let (mut client, mut conn) = attached();
    send_text(&mut client, 5, "one");
    assert_eq!(reject(&mut client, &mut conn, 1000, Code::Storage), ["lost s1"]);
    assert_eq!(reject(&mut client, &mut conn, 1010, Code::ClockSkew).len(), 1);
    let here = client.server().expect("the third").clone();
    let emitted = reject(&mut client, &mut conn, 1020, Code::Storage);
    assert_eq!(emitted, [format!("held at {here}")]);
    assert_eq!(client.server(), Some(&here), "it stays");
    (client, conn)
}

#[test]
fn client_stays_and_retries() {
    let (mut client, mut conn) = held();
    let again = |client: &mut Client, conn: Conn, ms: std::ops::Range<u64>| {
        let sends = listen(client, conn, ms).into_iter().filter_map(|output| match output {
            Output::Request(_, Request::Send(send)) => Some(send.request),
            _ => None,
        });
        sends.collect::<Vec<_>>()
    };
    let [request] = again(&mut client, conn, 1500..7000)[..] else { panic!("not once") };
    client.handle(at(7000), Input::Item(conn, refuse(request, Code::Storage)));
    assert_eq!(server_events(&drain(&mut client)), [""; 0], "that is known");

    // Later the other servers are retried, without notifying the user.
    let [request] = again(&mut client, conn, 7500..12_000)[..] else { panic!("not once") };
    client.handle(at(12_000), Input::Item(conn, refuse(request, Code::Storage)));
    let outputs = drain(&mut client);
    assert_eq!(server_events(&outputs), ["looks"]);
    let dial = outputs.into_iter().find_map(|output| match output {
        Output::Dial(conn, addr) => Some((conn, addr)),
        _ => None,
    });
    let addr;
    (conn, addr) = dial.expect("another server");
    accept(&mut client, 12_000, conn, welcome(addr.trim_end_matches(":1")));
    let [send] = &sends(&mut client)[..] else { panic!("not said there") };
    client.handle(at(12_100), Input::Item(conn, sent(send, Level::Stored)));
    drain(&mut client);

    // The message was accepted, so the next rejection is reported again.
    send_text(&mut client, 6, "two");
    client.handle_timeout(at(12_150));
    let emitted = reject(&mut client, &mut conn, 12_200, Code::Storage);
    assert_ne!(emitted, ["looks"]);
    assert_eq!(emitted.len(), 1);
}

#[test]
fn recently_left_server_is_retried_before_holding() {
    let mut config = config();
    config.servers.pop();
    let mut client = Client::new(config, 1);
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    let two = |name| Welcome { servers: ["s1", "s2"].map(server).to_vec(), ..welcome(name) };
    accept(&mut client, 0, conn, two("s1"));
    client.handle(at(10_000), Input::Disconnected(conn, "restarts".into()));
    let (conn, _) = dialed(&mut client);
    accept(&mut client, 10_000, conn, two("s2"));
    drain(&mut client);
    send_text(&mut client, 5, "one");
    // The other server may be dialled again within a tenth of a second.
    for (ms, expected) in [(10_010, vec![]), (10_100, vec!["lost s2"])] {
        client.handle_timeout(at(ms));
        let [send] = &sends(&mut client)[..] else { panic!("not said at {ms}") };
        client.handle(at(ms), Input::Item(conn, refuse(send.request, Code::Storage)));
        assert_eq!(server_events(&drain(&mut client)), expected, "at {ms}");
    }
}

#[test]
fn held_messages_are_resent_one_by_one() {
    let (mut client, conn) = held();
    for ticket in 6..10 {
        send_text(&mut client, ticket, "more");
    }
    let emitted = listen(&mut client, conn, 1500..7000);
    let [Output::Request(_, Request::Send(send))] = &emitted[..] else { panic!("{emitted:?}") };
    assert_eq!(send.text, "one");
    client.handle(at(7000), Input::Item(conn, sent(send, Level::Stored)));
    assert!(sends(&mut client).len() > 1, "the others after it");
}

#[test]
fn write_request_fails_with_reason() {
    let (mut client, mut conn) = attached();
    submit(
        &mut client,
        1000,
        6,
        ClientRequest::Topic { room: "lobby".into(), text: Some("tea".into()) },
    );
    for ms in [1000, 1010] {
        assert_eq!(reject(&mut client, &mut conn, ms, Code::Storage).len(), 1, "elsewhere");
    }
    let [.., Request::Topic(topic)] = &requests(&mut client)[..] else { panic!("not asked") };
    let request = read::<Topic>(topic).request;
    client.handle(at(1020), Input::Item(conn, refuse(request, Code::Storage)));
    let failure = Failure::Refused(Code::Storage, "because".into());
    let failed = ClientEvent::Failed { ticket: Ticket(6), failure };
    assert_eq!(events(&mut client), [failed], "surely not carried out");
}

#[test]
fn held_messages_go_one_by_one_at_next_server() {
    let (mut client, conn) = held();
    send_text(&mut client, 6, "two");
    client.handle(at(1500), Input::Disconnected(conn, "gone".into()));
    let (conn, addr) = dialed(&mut client);
    accept(&mut client, 1500, conn, welcome(addr.trim_end_matches(":1")));
    let sent: Vec<String> = sends(&mut client).into_iter().map(|send| send.text).collect();
    assert_eq!(sent, ["one"]);
}

#[test]
fn hold_is_reported_once() {
    let (mut client, conn) = held();
    send_text(&mut client, 6, "two");
    let emitted = listen(&mut client, conn, 1500..7000);
    let [Output::Request(_, Request::Send(send))] = &emitted[..] else { panic!("{emitted:?}") };
    client.handle(at(7000), Input::Item(conn, refuse(send.request, Code::Storage)));
    assert_eq!(server_events(&drain(&mut client)), [""; 0]);
}

#[test]
fn reporting_resumes_once_nothing_is_held() {
    let (mut client, mut conn) = held();
    let here = client.server().expect("a server").clone();
    let emitted = listen(&mut client, conn, 1500..7000);
    let [Output::Request(_, Request::Send(send))] = &emitted[..] else { panic!("{emitted:?}") };
    client.handle(at(7000), Input::Item(conn, refuse(send.request, Code::Kicked)));
    drain(&mut client);

    let mut sent_away = client.clone();
    sent_away.handle(at(7010), Input::Item(conn, refuse(RequestId(0), Code::Busy)));
    assert_eq!(server_events(&drain(&mut sent_away)), [format!("lost {here}")]);

    let to = Target::Room("lobby".into());
    let text = "two".to_owned();
    let level = Level::Stored;
    client.handle(at(7010), Input::Command(Command::Send { ticket: Ticket(6), to, text, level }));
    let reported = reject(&mut client, &mut conn, 7020, Code::Storage);
    assert_eq!(reported, [format!("held at {here}")]);
}

#[test]
fn refetch_is_retried_later() {
    let (mut client, conn) = held();
    let bob = AccountId::new(8);
    let gap = Gap { room: RoomId::direct(ME, bob), since: Key::MIN, with: Some(bob) };
    client.handle(at(1020), Input::Item(conn, Item::Gap(gap)));
    let [Request::History(history)] = &requests(&mut client)[..] else { panic!("no page") };
    let request = read::<History>(history).request;
    client.handle(at(1030), Input::Item(conn, refuse(request, Code::Storage)));
    let done = listen(&mut client, conn, 1030..7000);
    let is_page = |output: &&Output| matches!(output, Output::Request(_, Request::History(_)));
    assert_eq!(done.iter().filter(is_page).count(), 1, "{done:?}");
}
