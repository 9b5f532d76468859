//! Refetching rooms after gaps, and when the cursor advances.

use super::*;

const ROOM: &str = "lobby";

fn gap_in(room: RoomId, with: Option<AccountId>, since: Key) -> Item {
    Item::Gap(Gap { room, since, with })
}

/// The id of the current history request.
fn history_request(client: &mut Client) -> Option<RequestId> {
    requests(client).into_iter().find_map(|request| match request {
        Request::History(history) => Some(read::<History>(&history).request),
        _ => None,
    })
}

fn page(request: RequestId, entries: Vec<Line>, more: bool) -> Item {
    Item::Page(Page { request, lines: entries, more, complete: true, unreachable: vec![] })
}

/// A client with the lobby open and a gap since entry `since` of run 1.
fn gapped(since: u64) -> (Client, Conn) {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    let gap = gap_in(RoomId::public(ROOM), None, timeline_entry(1, since, since, "").key());
    client.handle(at(3), Input::Item(conn, gap));
    (client, conn)
}

/// Responds with one-entry pages, from entry `from` downwards, until the client stops. Returns the
/// number of pages and whether the client reported that more was missed.
fn pages_from(from: u64, since: u64, more: impl Fn(u64) -> bool) -> (u64, bool) {
    let (mut client, conn) = gapped(since);
    let mut request = history_request(&mut client).expect("the room is read again");
    for nth in 1.. {
        let entries = vec![timeline_entry(1, from - nth, from - nth, "x")];
        client.handle(at(4), Input::Item(conn, page(request, entries, more(nth))));
        let outputs = drain(&mut client);
        let next = outputs.iter().find_map(|output| match output {
            Output::Request(_, Request::History(history)) => Some(read::<History>(history).request),
            _ => None,
        });
        let Some(next) = next else {
            let notice = |output: &Output| matches!(output, Output::Emit(ClientEvent::Notice(_)));
            return (nth, outputs.iter().any(notice));
        };
        request = next;
    }
    unreachable!("pages without end")
}

#[test]
fn refetch_stops_at_gap_start_or_hundred_pages() {
    assert_eq!(pages_from(1000, 990, |_| true), (10, false), "met");
    assert_eq!(pages_from(1000, 1, |nth| nth < 5), (5, false), "the room has no more");
    assert_eq!(pages_from(1000, 1, |_| true), (100, true), "more is missing than that");
    assert_eq!(pages_from(1000, 900, |_| true), (100, false), "met with the last");
    assert_eq!(pages_from(1000, 1, |nth| nth < 100), (100, false), "no more after the last");
}

#[test]
fn cursor_waits_for_all_refetches() {
    let (mut client, conn) = gapped(1);
    let first = history_request(&mut client).expect("the room is read again");
    let bob = AccountId::new(8);
    let gap = gap_in(RoomId::direct(ME, bob), Some(bob), Key::MIN);
    client.handle(at(3), Input::Item(conn, gap));
    let second = history_request(&mut client).expect("and the conversation");
    assert!(client.is_rereading());
    client.handle(at(4), Input::Item(conn, token(&[(1, 9)])));
    client.handle(at(5), Input::Item(conn, page(first, vec![], false)));
    assert_eq!(client.cursor().len(), 0, "lines of the other may be missing still");
    client.handle(at(6), Input::Item(conn, page(second, vec![], false)));
    assert_eq!(client.cursor().upto(Log::of(Origin::new(1))), 9);
    assert!(!client.is_rereading());
}

#[test]
fn refetch_without_token_does_not_end_replay() {
    let (mut client, conn) = gapped(1);
    let request = history_request(&mut client).expect("the room is read again");
    client.handle(at(5), Input::Item(conn, page(request, vec![], false)));
    client.handle(at(6), Input::Item(conn, shown(&timeline_entry(1, 9, 9, "replayed"))));
    assert_eq!(client.cursor().len(), 0, "only a token ends the replay");
}

#[test]
fn closing_room_cancels_refetch() {
    let (mut client, conn) = gapped(1);
    let request = history_request(&mut client).expect("the room is read again");
    client.handle(at(4), Input::Item(conn, token(&[(1, 9)])));
    let room = RoomId::public(ROOM);
    let closed = RoomClosed { room, name: ROOM.into(), why: ClosedWhy::Left };
    client.handle(at(5), Input::Item(conn, Item::RoomClosed(closed)));
    assert_eq!(client.cursor().upto(Log::of(Origin::new(1))), 9);
    drain(&mut client);
    let entries = vec![timeline_entry(1, 5, 5, "x")];
    client.handle(at(6), Input::Item(conn, page(request, entries, true)));
    assert_eq!(drain(&mut client), []);
}

#[test]
fn unseen_direct_conversation_is_refetched() {
    let (mut client, conn) = attached();
    let bob = AccountId::new(8);
    let room = RoomId::direct(ME, bob);
    let with = Some(bob);
    client.handle(at(3), Input::Item(conn, Item::Gap(Gap { room, since: Key::MIN, with })));
    let [Request::History(history)] = &requests(&mut client)[..] else { panic!() };
    assert_eq!(read::<History>(history).of, Target::Account(bob));
}

#[test]
fn gap_is_refetched_before_cursor_advances() {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![timeline_entry(1, 1, 0, "a")]);
    client.handle(at(3), Input::Item(conn, token(&[(1, 1)])));
    let room = RoomId::public("lobby");
    client.handle(at(4), Input::Item(conn, Item::Gap(Gap { room, since: Key::MIN, with: None })));
    let live = timeline_entry(1, 5, 50, "e");
    client.handle(at(5), Input::Item(conn, shown(&live)));
    client.handle(at(5), Input::Item(conn, token(&[(1, 5)])));
    let outputs = drain(&mut client);
    assert!(outputs.contains(&Output::Emit(entry_event(&live))), "live lines do not wait");
    assert_eq!(client.cursor().upto(Log::of(Origin::new(1))), 1);

    let requested = |outputs: &[Output]| {
        outputs.iter().find_map(|output| match output {
            Output::Request(_, Request::History(history)) => Some(read::<History>(history)),
            _ => None,
        })
    };
    let history = requested(&outputs).expect("the room is read again");
    let page = |history: &History, entries, more| {
        let request = history.request;
        Item::Page(Page { request, lines: entries, more, complete: true, unreachable: vec![] })
    };
    let b = timeline_entry(1, 2, 10, "b");
    let c = timeline_entry(1, 3, 20, "c");
    let d = timeline_entry(1, 4, 30, "d");
    let entries = vec![d.clone(), live];
    client.handle(at(6), Input::Item(conn, page(&history, entries, true)));
    let history = requested(&drain(&mut client)).expect("the page before");
    assert_eq!(history.before, Some(d.key()));
    let entries = vec![timeline_entry(1, 1, 0, "a"), b.clone(), c.clone()];
    client.handle(at(7), Input::Item(conn, page(&history, entries, false)));
    assert_eq!(events(&mut client), [entry_event(&b), entry_event(&c), entry_event(&d)]);
    assert_eq!(client.cursor().upto(Log::of(Origin::new(1))), 5);
}

#[test]
fn held_first_token_ends_replay_after_refetch() {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    let room = RoomId::public("lobby");
    client.handle(at(3), Input::Item(conn, Item::Gap(Gap { room, since: Key::MIN, with: None })));
    client.handle(at(3), Input::Item(conn, token(&[(1, 5)])));
    let request = drain(&mut client).into_iter().find_map(|output| match output {
        Output::Request(_, Request::History(history)) => Some(read::<History>(&history).request),
        _ => None,
    });
    let request = request.expect("the room is read again");
    let entries = vec![timeline_entry(1, 5, 0, "missed")];
    let page = Page { request, lines: entries, more: false, complete: true, unreachable: vec![] };
    client.handle(at(4), Input::Item(conn, Item::Page(page)));
    assert_eq!(client.cursor().upto(Log::of(Origin::new(1))), 5);
    client.handle(at(5), Input::Item(conn, shown(&timeline_entry(1, 6, 1, "live"))));
    assert_eq!(client.cursor().upto(Log::of(Origin::new(1))), 6, "the next server must have it");
}

#[test]
fn failed_refetch_is_reported_and_cursor_resumes() {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    let gap = Gap { room: RoomId::public("lobby"), since: Key::MIN, with: None };
    client.handle(at(3), Input::Item(conn, Item::Gap(gap)));
    let [Request::History(history)] = &requests(&mut client)[..] else { panic!("no page") };
    client.handle(at(4), Input::Item(conn, token(&[(1, 9)])));
    assert_eq!(client.cursor().len(), 0, "not before the gap is read");
    let request = read::<History>(history).request;
    client.handle(at(5), Input::Item(conn, refuse(request, Code::Storage)));
    drain(&mut client);
    let (mut client, conn) = only();
    open_lobby(&mut client, conn, vec![]);
    client.handle(at(3), Input::Item(conn, Item::Gap(gap)));
    let [Request::History(history)] = &requests(&mut client)[..] else { panic!("no page") };
    client.handle(at(4), Input::Item(conn, token(&[(1, 9)])));
    let request = read::<History>(history).request;
    client.handle(at(5), Input::Item(conn, refuse(request, Code::Storage)));
    let [ClientEvent::Notice(notice)] = &events(&mut client)[..] else { panic!("no notice") };
    assert!(notice.starts_with("some messages in lobby could not be reloaded:"), "{notice}");
    assert_eq!(client.cursor().len(), 1);
}

#[test]
fn busy_refetch_is_retried() {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    let gap = Gap { room: RoomId::public("lobby"), since: Key::MIN, with: None };
    client.handle(at(3), Input::Item(conn, Item::Gap(gap)));
    let [Request::History(history)] = &requests(&mut client)[..] else { panic!("no page") };
    let busy = Refused {
        request: read::<History>(history).request,
        code: Code::Busy,
        reason: "later".into(),
        retry_ms: 300,
    };
    client.handle(at(4), Input::Item(conn, Item::Refused(busy)));
    client.handle_timeout(at(303));
    assert_eq!(requests(&mut client), []);
    assert!(client.next_deadline().is_some_and(|at| at <= self::at(304)));
    client.handle_timeout(at(304));
    assert!(matches!(requests(&mut client)[..], [Request::History(_)]));
}

#[test]
fn refetch_delivers_no_imported_messages() {
    let (mut client, conn) = gapped(1);
    let request = history_request(&mut client).expect("the room is read again");
    let origin = crate::types::id::Origin::of_import(1);
    let entries = vec![
        timeline_entry(1, 9000, 9000, "missed"),
        Line { origin, ..timeline_entry(1, 9001, 9001, "old") },
    ];
    client.handle(at(4), Input::Item(conn, page(request, entries, false)));
    let delivered = drain(&mut client).into_iter().filter_map(|output| match output {
        Output::Emit(ClientEvent::Line { line: entry, .. }) => {
            entry.event.text().map(str::to_owned)
        }
        _ => None,
    });
    assert_eq!(delivered.collect::<Vec<_>>(), ["missed"]);
}
