//! Sending messages: ids, order, pacing and resending after a failover.

use super::*;

#[test]
fn failover_resends_in_order_with_same_ids() {
    let (mut client, conn) = attached();
    for n in 0..5 {
        send_text(&mut client, n, &n.to_string());
    }
    let first = sends(&mut client);
    client.handle(at(5), Input::Item(conn, sent(&first[0], Level::Stored)));
    client.handle(at(5), Input::Item(conn, sent(&first[1], Level::Replicated)));
    fail_over(&mut client, conn, welcome("s2"));
    let again = sends(&mut client);
    let mids = |sends: &[Send]| sends.iter().map(|send| send.mid).collect::<Vec<_>>();
    let want = [&first[..1], &first[2..]].concat();
    assert_eq!(mids(&again), mids(&want), "the replicated one is safe, the stored one is not");
    assert!(mids(&first).is_sorted(), "ids rise strictly");
}

#[test]
fn each_level_is_reported_once_and_each_rejected_resend_fails() {
    let (mut client, conn) = attached();
    for n in 1..=3 {
        send_text(&mut client, n, "hello");
    }
    for send in sends(&mut client) {
        client.handle(at(4), Input::Item(conn, sent(&send, Level::Stored)));
    }
    let [ClientEvent::Message(state), _, _] = &events(&mut client)[..] else { panic!() };
    assert_eq!((state.ticket, state.level), (Ticket(1), Level::Stored));
    assert_eq!(state.elapsed, Duration::from_millis(3));
    let conn = fail_over(&mut client, conn, welcome("s2"));
    let again = sends(&mut client);
    let refuse = |nth: usize, code| {
        let request = again[nth].request;
        let refused = Refused { request, code, reason: "kicked".into(), retry_ms: 0 };
        Input::Item(conn, Item::Refused(refused))
    };
    client.handle(at(101), refuse(0, Code::Expired));
    assert_eq!(events(&mut client), [], "gone everywhere");
    for (nth, ticket) in [(1, Ticket(2)), (2, Ticket(3))] {
        client.handle(at(101), refuse(nth, Code::Kicked));
        let failure = Failure::Unsure(Code::Kicked, "kicked".into());
        assert_eq!(events(&mut client), [ClientEvent::Failed { ticket, failure }]);
    }
    assert_eq!(client.outstanding(), (0, 0));
}

#[test]
fn window_limits_in_flight_messages_and_drafts_are_bounded() {
    let (mut client, conn) = attached();
    for n in 0..WINDOW_MAX as u64 + 10 {
        send_text(&mut client, n, "x");
    }
    let first = sends(&mut client);
    assert_eq!((first.len(), client.sends_free()), (WINDOW_MAX, 0));
    client.handle(at(2), Input::Item(conn, sent(&first[0], Level::Stored)));
    assert_eq!(sends(&mut client).len(), 1);
    for n in 0..5000 {
        send_text(&mut client, 1000 + n, "x");
    }
    let failed = |event: &ClientEvent| {
        matches!(event, ClientEvent::Failed { failure: Failure::Refused(Code::Busy, _), .. })
    };
    assert!(events(&mut client).iter().any(failed));
}

#[test]
fn flood_is_paced_below_server_limit() {
    let (mut client, conn) = attached();
    let mut sent_at = Vec::new();
    let mut ms = 1;
    for n in 0..1200 {
        send_text(&mut client, n, "x");
    }
    while sent_at.len() < 1200 && ms < 10_000 {
        for send in sends(&mut client) {
            sent_at.push(ms);
            client.handle(at(ms), Input::Item(conn, sent(&send, Level::Stored)));
        }
        ms += 1;
        client.handle_timeout(at(ms));
    }
    let within = |from: u64| sent_at.iter().filter(|ms| (from..from + 1000).contains(*ms)).count();
    assert_eq!(sent_at.len(), 1200);
    assert!(within(100) <= 910, "{}", within(100));
    assert!(ms < 600, "the first burst goes at once: {ms}");
}

#[test]
fn busy_server_is_retried_in_order_after_its_delay() {
    let (mut client, conn) = attached();
    for n in 0..3 {
        send_text(&mut client, n, "x");
    }
    let first = sends(&mut client);
    for send in &first[..2] {
        let request = send.request;
        let code = Code::Busy;
        let refused = Refused { request, code, reason: "slow".into(), retry_ms: 50 };
        client.handle(at(5), Input::Item(conn, Item::Refused(refused)));
    }
    send_text(&mut client, 9, "later");
    assert_eq!(sends(&mut client), []);
    client.handle_timeout(at(55));
    let again: Vec<_> = sends(&mut client).into_iter().map(|send| send.mid).collect();
    assert_eq!(again[..2], [first[0].mid, first[1].mid]);
}

#[test]
fn message_moves_on_from_server_that_cannot_write() {
    let (mut client, conn) = attached();
    send_text(&mut client, 1, "x");
    let first = sends(&mut client);
    let request = first[0].request;
    let refused =
        Refused { request, code: Code::ClockSkew, reason: "clock off".into(), retry_ms: 0 };
    client.handle(at(5), Input::Item(conn, Item::Refused(refused)));
    let (conn, _) = dialed(&mut client);
    accept(&mut client, 6, conn, welcome("s2"));
    assert_eq!(sends(&mut client)[0].mid, first[0].mid);
}

#[test]
fn ids_wait_for_server_clock() {
    let mut client = Client::new(config(), 1);
    send_text(&mut client, 1, "early");
    client.handle_timeout(at(1));
    let (conn, _) = dialed(&mut client);
    accept(&mut client, 5, conn, welcome("s1"));
    assert_eq!(sends(&mut client)[0].mid.unix_ms(), CLOCK_MS);
    client.handle(at(5), Input::Item(conn, token(&[])));
    client.handle_timeout(at(505));
    drain(&mut client);
    let to = Target::Room("lobby".into());
    let send = Command::Send { ticket: Ticket(2), to, text: "y".into(), level: Level::Stored };
    client.handle(at(705), Input::Command(send));
    assert_eq!(sends(&mut client)[0].mid.unix_ms(), CLOCK_MS + 700);
}

#[test]
fn resolved_nick_is_kept_after_failover() {
    let (mut client, conn) = attached();
    let to = Target::Nick("bob".into());
    let text = "hi".to_owned();
    let level = Level::Stored;
    client.handle(at(1), Input::Command(Command::Send { ticket: Ticket(1), to, text, level }));
    let [send] = &sends(&mut client)[..] else { panic!() };
    let bob = AccountId::new(8);
    let request = send.request;
    let mid = send.mid;
    let room = RoomId::direct(ME, bob);
    let level = Level::Stored;
    let to = Some(bob);
    let sent = Sent { request, mid, room, key: Key::MIN, level, replicas: 1, to };
    client.handle(at(2), Input::Item(conn, Item::Sent(sent)));
    fail_over(&mut client, conn, welcome("s2"));
    let [again] = &sends(&mut client)[..] else { panic!() };
    assert_eq!((again.mid, &again.to), (mid, &Target::Account(bob)));
}

#[test]
fn burst_of_busy_rejections_counts_once() {
    let (mut client, conn) = attached();
    for n in 0..200 {
        send_text(&mut client, n, "x");
    }
    for send in sends(&mut client) {
        let request = send.request;
        let code = Code::Busy;
        let refused = Refused { request, code, reason: "slow".into(), retry_ms: 50 };
        client.handle(at(5), Input::Item(conn, Item::Refused(refused)));
    }
    client.handle_timeout(at(56));
    assert_eq!(sends(&mut client).len(), 128, "half of 256, once");
}

#[test]
fn expired_message_is_rejected_permanently() {
    let mid = Mid::at(CLOCK_MS - 3_600_000, 1);
    let to = Target::Room("lobby".into());
    let text = "old".to_owned();
    let notes = [
        JournalRecord::Said { nth: 1, to, text, level: Level::Stored },
        JournalRecord::Named { nth: 1, mid },
    ];
    let journal = Some(notes.into_iter().collect());
    let mut client = Client::new(Config { journal, ..config() }, 1);
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    accept(&mut client, 0, conn, welcome("s1"));
    let [send] = &sends(&mut client)[..] else { panic!() };
    let request = send.request;
    let code = Code::BadMid;
    let refused = Refused { request, code, reason: "below the floor".into(), retry_ms: 0 };
    client.handle(at(5), Input::Item(conn, Item::Refused(refused)));
    let outputs = drain(&mut client);
    let reported = |output: &Output| {
        matches!(output, Output::Emit(ClientEvent::Failed { failure: Failure::Unsure(..), .. }))
    };
    assert!(outputs.iter().any(reported), "{outputs:?}");
    let done = vec![JournalRecord::Done { nth: 1 }];
    assert!(
        outputs.iter().any(|output| matches!(output, Output::Keep(_, notes) if *notes == done))
    );
}

#[test]
fn future_id_triggers_one_clock_check() {
    let (mut client, conn) = attached();
    for n in 0..2 {
        send_text(&mut client, n, "x");
    }
    for (nth, send) in sends(&mut client).into_iter().enumerate() {
        client.handle(at(3), Input::Item(conn, refuse(send.request, Code::BadMid)));
        assert_eq!(pinged(&mut client).is_some(), nth == 0, "{nth}");
    }
    submit(&mut client, 4, 7, ClientRequest::Rooms);
    let [Request::Rooms(rooms)] = &requests(&mut client)[..] else { panic!("no ask") };
    let request = read::<ListRooms>(rooms).request;
    client.handle(at(5), Input::Item(conn, refuse(request, Code::BadMid)));
    let failure = Failure::Refused(Code::BadMid, "because".into());
    assert_eq!(events(&mut client), [ClientEvent::Failed { ticket: Ticket(7), failure }]);
}
