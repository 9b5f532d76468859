//! Each entry is delivered once, and the cursor covers only what is proven.

use super::*;

/// A client with the lobby open that remembers only one entry, and has delivered and forgotten the
/// entries of run 2 up to `upto`.
fn forgetful(upto: u64) -> (Client, Conn) {
    let (mut client, conn) = attached_with(Config { remembered: 1, ..config() });
    open_lobby(&mut client, conn, vec![]);
    for seq in 1..=upto {
        client.handle(at(3), Input::Item(conn, shown(&timeline_entry(2, seq, seq, "told"))));
        client.handle(at(3), Input::Item(conn, token(&[(2, seq)])));
    }
    drain(&mut client);
    (client, conn)
}

#[test]
fn moved_message_is_delivered_once_although_forgotten() {
    let (mut client, conn) = forgetful(10);
    let reported = timeline_entry(2, 3, 3, "told");
    // The server that accepted it first is back, so the same message has a smaller key.
    let event = Event { seq: 7, hlc: Hlc::at_ms(CLOCK_MS), ..(*reported.event).clone() };
    let first = Line { origin: Origin::new(9), event: Arc::new(event) };
    let moved =
        |from| Item::Moved(Moved { shown: Shown { line: first.clone(), late: true }, from });
    client.handle(at(20), Input::Item(conn, moved(reported.key())));
    assert_eq!(events(&mut client), [], "it was told as event 3 of the other log");

    // A message whose old position this client never saw, as after a gap, is new.
    client.handle(at(20), Input::Item(conn, moved(timeline_entry(2, 11, 11, "lost").key())));
    assert!(matches!(&events(&mut client)[..], [ClientEvent::Line { .. }]));
}

#[test]
fn entries_reaching_stale_server_later_are_not_redelivered() {
    let (mut client, conn) = forgetful(10);
    // The new server lacked them at the attach and has them now.
    let conn = fail_over(&mut client, conn, welcome("s2"));
    drain(&mut client);
    for seq in 1..=11 {
        client.handle(at(120), Input::Item(conn, shown(&timeline_entry(2, seq, seq, "told"))));
    }
    let emitted = events(&mut client);
    let [ClientEvent::Line { line: entry, .. }] = &emitted[..] else { panic!("{emitted:?}") };
    assert_eq!(entry.event.seq, 11, "that one is new");
}

#[test]
fn replayed_entries_are_delivered_once() {
    let (mut client, conn) = attached();
    let old = timeline_entry(1, 1, 0, "old");
    let new = timeline_entry(1, 2, 10, "new");
    open_lobby(&mut client, conn, vec![old.clone()]);
    client.handle(at(3), Input::Item(conn, shown(&new)));
    assert_eq!(events(&mut client), [entry_event(&new)]);
    let rooms = vec![lobby()];
    let conn = fail_over(&mut client, conn, Welcome { rooms, ..welcome("s2") });
    drain(&mut client);
    // The sender resent `new` to s2, whose log gives it another key.
    let mut alias = (*new.event).clone();
    alias.seq = 40;
    let alias = Line { origin: Origin::new(2), event: Arc::new(alias) };
    let newest = timeline_entry(2, 41, 30, "newest");
    for entry in [&old, &alias, &new, &newest] {
        client.handle(at(101), Input::Item(conn, shown(entry)));
    }
    assert_eq!(events(&mut client), [entry_event(&newest)]);
}

#[test]
fn cursor_advances_with_tokens_and_live_entries() {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    client.handle(at(3), Input::Item(conn, shown(&timeline_entry(1, 5, 0, "replayed"))));
    assert_eq!(client.cursor().len(), 0, "other rooms' lines below 5 may still be coming");
    client.handle(at(4), Input::Item(conn, token(&[(1, 6)])));
    client.handle(at(4), Input::Item(conn, shown(&timeline_entry(1, 7, 1, "live"))));
    let cursor: Vector = [(Log::of(Origin::new(1)), 7)].into_iter().collect();
    assert_eq!(client.cursor(), &cursor);
    assert_eq!(client.token(), [2]);
}

#[test]
fn gap_rolls_back_cursor() {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    let log = Log::of(Origin::new(1));
    client.handle(at(3), Input::Item(conn, token(&[(1, 5)])));
    client.handle(at(4), Input::Item(conn, shown(&timeline_entry(1, 9, 1, "live"))));
    assert_eq!(client.cursor().upto(log), 9);
    let room = RoomId::public("lobby");
    client.handle(at(5), Input::Item(conn, Item::Gap(Gap { room, since: Key::MIN, with: None })));
    assert_eq!(client.cursor().upto(log), 5, "line 8 may have been dropped in another room");
}

#[test]
fn delayed_entry_does_not_advance_cursor() {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    client.handle(at(3), Input::Item(conn, token(&[(1, 5)])));
    client.handle(at(1400), Input::Item(conn, shown(&timeline_entry(1, 9, 1, "slow"))));
    assert_eq!(client.cursor().upto(Log::of(Origin::new(1))), 5);
}

#[test]
fn history_before_opening_is_not_delivered() {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    let rooms = vec![lobby()];
    let conn = fail_over(&mut client, conn, Welcome { rooms, ..welcome("s2") });
    drain(&mut client);
    let mut ancient = (*timeline_entry(3, 1, 0, "ancient").event).clone();
    ancient.hlc = Hlc::at_ms(CLOCK_MS - 60_000);
    let ancient = Line { origin: Origin::new(3), event: Arc::new(ancient) };
    client.handle(at(101), Input::Item(conn, shown(&ancient)));
    assert_eq!(events(&mut client), []);
}

#[test]
fn entry_over_a_second_older_than_newest_is_late() {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    let newest = timeline_entry(1, 1, 1500, "newest");
    let close = timeline_entry(2, 1, 600, "close");
    let late = timeline_entry(2, 2, 499, "late");
    let mad = timeline_entry(3, 1, 3_600_000, "clock an hour ahead");
    for entry in [&newest, &mad, &close, &late] {
        client.handle(at(1500), Input::Item(conn, shown(entry)));
    }
    let late = ClientEvent::Line { line: late, late: true };
    assert_eq!(
        events(&mut client),
        [entry_event(&newest), entry_event(&mad), entry_event(&close), late]
    );
}

/// Which of three entries are late at `now_ms`: one from that moment, one from a clock that is an
/// hour ahead, and one that is 1.5 s old.
fn lateness_at(client: &mut Client, conn: Conn, now_ms: u64) -> Vec<bool> {
    drain(client);
    for (origin, ms) in [(1, now_ms), (2, 3_600_000), (3, now_ms - 1500)] {
        let entry = timeline_entry(origin, 1, ms, "text");
        client.handle(at(now_ms), Input::Item(conn, shown(&entry)));
    }
    let is_late = |event| matches!(event, ClientEvent::Line { late: true, .. });
    events(client).into_iter().map(is_late).collect()
}

#[test]
fn entry_is_late_although_the_servers_time_waited_in_a_queue() {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    client.handle_timeout(at(1000));
    let [Output::Request(_, Request::Ping(ping))] = drain(&mut client)[..] else { panic!() };
    let pong = Pong { request: ping.request, clock_ms: CLOCK_MS + 1000 };
    // While the items ahead of the pong arrive, the client sends no other ping.
    for ms in (1400..7000).step_by(400) {
        client.handle(at(ms), Input::Item(conn, token(&[])));
    }
    client.handle(at(7000), Input::Item(conn, Item::Pong(pong)));
    assert_eq!(lateness_at(&mut client, conn, 7000), [false, false, true], "after a slow pong");

    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    client.handle(at(100), Input::Disconnected(conn, "gone".into()));
    let (conn, _) = dialed(&mut client);
    client.handle(at(100), Input::Connected(conn));
    let slow = Welcome { rooms: vec![lobby()], clock_ms: CLOCK_MS + 100, ..welcome("s2") };
    client.handle(at(2500), Input::Item(conn, Item::Welcome(slow)));
    assert_eq!(lateness_at(&mut client, conn, 2500), [false, false, true], "after a slow welcome");
}

#[test]
fn second_old_entry_does_not_advance_cursor() {
    let log = Log::of(Origin::new(1));
    let covered = |ms: u64| {
        let (mut client, conn) = attached();
        open_lobby(&mut client, conn, vec![]);
        client.handle(at(3), Input::Item(conn, token(&[(1, 5)])));
        client.handle(at(ms), Input::Item(conn, shown(&timeline_entry(1, 9, 400, "x"))));
        client.cursor().upto(log)
    };
    assert_eq!((covered(1399), covered(1400)), (9, 5));
}

#[test]
fn first_token_confirms_the_cursor_of_the_attach_unless_the_server_lacks_it() {
    let confirmed_after = |stale| {
        let (mut client, conn) = forgetful(1);
        client.handle(at(3), Input::Item(conn, shown(&timeline_entry(2, 2, 3, "fresh"))));
        let conn = fail_over(&mut client, conn, Welcome { stale, ..welcome("s2") });
        client.handle(at(120), Input::Item(conn, token(&[])));
        client.base.upto(Log::of(Origin::new(2)))
    };
    assert_eq!(confirmed_after(vec![]), 2);
    assert_eq!(confirmed_after(vec![(Origin::new(2), 1)]), 1);
}

#[test]
fn attach_fits_in_its_frame_however_many_logs_there_are() {
    let (mut client, _) = attached();
    let log = |run| Log::of(Origin::at(CLOCK_MS + run, u128::MAX));
    client.cursor = (0..40_000).map(|run| (log(run), 10_000)).collect();

    let attach = client.attach();
    assert_eq!(attach.cursor.upto(log(39_999)), 10_000);
    let bytes_for_rooms_and_token = 40 * 1024;
    assert!(crate::types::to_bytes(&attach).len() + bytes_for_rooms_and_token < 512 * 1024);
}
