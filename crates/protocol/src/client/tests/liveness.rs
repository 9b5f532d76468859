//! When a client abandons a server: silence, kernel hints, and stalls of the client itself.

use super::*;
use crate::features::account::notifications::Alert;
use crate::types::alert::AlertContent;
use crate::types::event::TrailingFields;
use crate::types::message::MessageDetails;

#[test]
fn silent_server_is_pinged_then_left_after_two_seconds() {
    let (mut client, _) = attached();
    for ms in [500, 1000, 1500] {
        assert_eq!(client.next_deadline(), Some(at(ms)));
        client.handle_timeout(at(ms));
        assert!(matches!(&drain(&mut client)[..], [Output::Request(_, Request::Ping(_))]));
    }
    client.handle_timeout(at(2000));
    let lost = ClientEvent::Lost { server: server_name("s1"), why: LostWhy::Silent };
    let outputs = drain(&mut client);
    assert_eq!(outputs[..2], [Output::Hangup(Conn(1)), Output::Emit(lost)]);
    assert!(matches!(&outputs[2], Output::Dial(..)), "at once: {outputs:?}");
}

#[test]
fn stalled_client_pings_before_failing_over() {
    let (mut client, conn) = attached();
    client.handle_timeout(at(60_000));
    assert!(matches!(&drain(&mut client)[..], [Output::Request(_, Request::Ping(_))]));
    assert!(client.session(conn).is_some());
}

#[test]
fn hint_needs_an_unanswered_probe() {
    let (mut client, conn) = attached();
    client.handle(at(10), Input::Hint(conn));
    let [Output::Request(_, Request::Ping(ping))] = drain(&mut client)[..] else { panic!() };
    let pong = Pong { request: ping.request, clock_ms: CLOCK_MS };
    client.handle(at(30), Input::Item(conn, Item::Pong(pong)));
    client.handle_timeout(at(70));
    assert_eq!(drain(&mut client), [], "a forged hint costs a ping");

    client.handle(at(80), Input::Hint(conn));
    let older = Pong { request: ping.request, clock_ms: CLOCK_MS };
    client.handle(at(81), Input::Item(conn, Item::Pong(older)));
    drain(&mut client);
    client.handle_timeout(at(140));
    let lost = ClientEvent::Lost { server: server_name("s1"), why: LostWhy::Dead };
    assert_eq!(drain(&mut client)[1], Output::Emit(lost));
}

#[test]
fn hint_shortens_handshake_timeout() {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    client.handle(at(10), Input::Hint(conn));
    assert_eq!((drain(&mut client), client.next_deadline()), (vec![], Some(at(260))));
    accept(&mut client, 200, conn, welcome("s1"));
    assert!(client.session(conn).is_some(), "a handshake that completes disproves it");

    let (mut client, conn) = attached();
    client.handle(at(100), Input::Disconnected(conn, "gone".into()));
    let (conn, addr) = dialed(&mut client);
    client.handle(at(110), Input::Hint(conn));
    client.handle_timeout(at(360));
    let unreachable = ClientEvent::Unreachable { addr, why: LostWhy::Dead };
    assert_eq!(events(&mut client), [unreachable]);
}

#[test]
fn any_response_disproves_hint_during_attach() {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    let (conn, addr) = dialed(&mut client);
    client.handle(at(5), Input::Connected(conn));
    drain(&mut client);
    client.handle(at(10), Input::Hint(conn));
    let [Output::Request(_, Request::Ping(ping))] = drain(&mut client)[..] else { panic!() };
    let pong = Pong { request: ping.request, clock_ms: CLOCK_MS };
    client.handle(at(30), Input::Item(conn, Item::Pong(pong)));
    client.handle_timeout(at(1000));
    assert_eq!(drain(&mut client), [], "it waits for events, and lives");

    client.handle(at(1000), Input::Hint(conn));
    client.handle_timeout(at(1250));
    let unreachable = ClientEvent::Unreachable { addr, why: LostWhy::Dead };
    assert_eq!(events(&mut client), [unreachable]);
}

/// A client attached to s1, at the moment when its first ping is answered after `millis`.
fn answered_after(millis: u64) -> (Client, Conn) {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    accept(&mut client, 0, conn, welcome("s1"));
    let request = pinged(&mut client).expect("a ping after the welcome");
    let pong = Pong { request, clock_ms: CLOCK_MS };
    client.handle(at(millis), Input::Item(conn, Item::Pong(pong)));
    (client, conn)
}

#[test]
fn probe_waits_two_smoothed_round_trips() {
    let (mut client, conn) = answered_after(80);
    client.handle_timeout(at(580));
    let request = pinged(&mut client).expect("a ping after half a second");
    let pong = Pong { request, clock_ms: CLOCK_MS + 700 };
    client.handle(at(740), Input::Item(conn, Item::Pong(pong)));
    // Seven eighths of 80 ms and one of 160 ms: 90 ms.
    client.handle(at(750), Input::Hint(conn));
    assert_eq!(client.next_deadline(), Some(at(930)));
    // Another hint does not extend the deadline.
    client.handle(at(760), Input::Hint(conn));
    assert_eq!(client.next_deadline(), Some(at(930)));
    client.handle_timeout(at(929));
    assert!(client.server().is_some());
    client.handle_timeout(at(930));
    assert_eq!(client.server(), None);
}

#[test]
fn repeated_or_unrelated_hint_keeps_deadline() {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    let other = Conn(conn.0 + 7);
    client.handle(at(10), Input::Hint(other));
    assert_eq!(client.next_deadline(), Some(at(1000)), "dialing");
    client.handle(at(10), Input::Hint(conn));
    for conn in [conn, other] {
        client.handle(at(20), Input::Hint(conn));
        assert_eq!(client.next_deadline(), Some(at(260)));
    }
    client.handle(at(100), Input::Connected(conn));
    drain(&mut client);
    client.handle(at(110), Input::Hint(other));
    assert_eq!((pinged(&mut client), client.next_deadline()), (None, Some(at(2600))), "attaching");
    client.handle(at(110), Input::Hint(conn));
    assert!(pinged(&mut client).is_some());
    for conn in [conn, other] {
        client.handle(at(120), Input::Hint(conn));
        assert_eq!((pinged(&mut client), client.next_deadline()), (None, Some(at(360))));
    }
}

#[test]
fn client_stalled_over_half_the_timeout_pings_again() {
    let (mut client, _) = answered_after(10);
    drain(&mut client);
    client.handle(at(1010), Input::Kept(0));
    assert_eq!(drain(&mut client), [], "half of two seconds is no standstill");
    client.handle(at(2011), Input::Kept(0));
    assert!(pinged(&mut client).is_some());
    client.handle_timeout(at(3900));
    assert!(client.server().is_some(), "the silence counts from there");
}

/// Runs the client every `every` milliseconds and returns whether it is still attached.
fn run_ticks(
    client: &mut Client,
    every: u64,
    mut from: u64,
    to: u64,
    input: impl Fn() -> Option<Input>,
) -> bool {
    while from + every <= to {
        from += every;
        if let Some(input) = input() {
            client.handle(at(from), input);
        }
        client.handle_timeout(at(from));
        drain(client);
    }
    client.server().is_some()
}

#[test]
fn packet_acks_keep_slow_server_alive() {
    let (mut client, conn) = answered_after(0);
    let lives = || Some(Input::Acknowledged(conn));
    assert!(run_ticks(&mut client, 100, 0, 29_900, lives));
    assert!(!run_ticks(&mut client, 100, 29_900, 30_000, lives), "half a minute without any");
}

#[test]
fn server_times_out_two_seconds_after_last_packet_ack() {
    let (mut client, conn) = answered_after(0);
    assert!(run_ticks(&mut client, 100, 0, 3000, || Some(Input::Acknowledged(conn))));
    assert!(run_ticks(&mut client, 100, 3000, 4900, || None));
    assert!(!run_ticks(&mut client, 100, 4900, 5000, || None));
}

#[test]
fn late_client_grants_bounded_grace() {
    let (mut client, _) = answered_after(0);
    assert!(run_ticks(&mut client, 900, 0, 9000, || None), "each turn is some 400 ms late");
    assert!(
        !run_ticks(&mut client, 900, 9000, 10_800, || None),
        "ten seconds are enough for anybody"
    );
}

#[test]
fn timer_jitter_grants_no_grace() {
    let (mut client, _) = answered_after(0);
    let left = loop {
        let due = client.next_deadline().expect("it is attached") + ms(20);
        client.handle_timeout(due);
        drain(&mut client);
        if client.server().is_none() {
            break due;
        }
    };
    assert!(left <= at(2020), "left at {left:?}");
}

#[test]
fn background_client_pings_rarely_until_it_is_looked_at() {
    let (mut client, _) = attached();
    client.set_background(at(0), true);
    assert_eq!(client.next_deadline(), Some(at(25_000)));
    client.set_background(at(20_000), false);
    assert_eq!(client.next_deadline(), Some(at(20_500)));
}

#[test]
fn background_client_still_leaves_a_silent_server() {
    let (mut client, _) = attached();
    client.set_background(at(0), true);
    [25_000, 35_000].into_iter().for_each(|ms| client.handle_timeout(at(ms)));
    assert_eq!(
        events(&mut client),
        [ClientEvent::Lost { server: server_name("s1"), why: LostWhy::Silent }]
    );
}

fn count_pings(client: &mut Client) -> usize {
    let outputs = drain(client);
    outputs.iter().filter(|output| matches!(output, Output::Request(_, Request::Ping(_)))).count()
}

/// The update that pages a user for an alert.
fn page() -> Item {
    let body = Body::from(Msg { nick: "monitor".into(), text: "disk".into() });
    let mut details = MessageDetails::new([0; 16], None);
    details.extensions.set_alert(&AlertContent::default());

    let mut line = timeline_entry(1, 1, 0, "disk");
    let event = Arc::make_mut(&mut line.event);
    event.actor = AccountId::of_webhook(2);
    event.body = details.encode_after(&body, &TrailingFields::default());
    Alert::new(line, None, 0).to_item()
}

#[test]
fn page_is_answered_without_waiting_for_a_timer() {
    let (mut client, conn) = attached();
    let mention = Alert::new(timeline_entry(1, 1, 0, "@ann"), None, 0);
    client.handle(at(10), Input::Item(conn, mention.to_item()));
    assert_eq!(count_pings(&mut client), 0);

    client.handle(at(20), Input::Item(conn, page()));
    assert_eq!(count_pings(&mut client), 1);
}

#[test]
fn server_that_is_never_quiet_is_pinged_once_a_minute() {
    let (mut client, conn) = attached();
    let mut pinged_ms = Vec::new();
    for seq in 1..=1300 {
        let now_ms = seq * 100;
        let entry = timeline_entry(1, seq, now_ms, "busy");
        client.handle(at(now_ms), Input::Item(conn, shown(&entry)));
        if count_pings(&mut client) > 0 {
            pinged_ms.push(now_ms);
        }
    }
    assert_eq!(pinged_ms, [60_000, 120_000]);
}
