//! Tests of the outbox, observed through what it sends next.

use super::*;
use crate::client::Journal;
use crate::wire::session::{IDS_SINCE, by_id};

const MS: u64 = 1_700_000_000_000;

const fn at(ms: u64) -> Time {
    Time::from_micros(ms * 1000)
}

fn mid(n: u64) -> Mid {
    Mid::at(MS + n, 0)
}

/// Messages 1 to `n`, all of them with ids.
fn with_ids(n: u64) -> Outbox {
    let mut outbox = Outbox::new();
    for n in 1..=n {
        let to = Target::Room("lobby".into());
        outbox
            .submit(
                at(0),
                Ticket(n),
                Destination { to, room: None },
                n.to_string(),
                Level::Stored,
                Extras::default(),
            )
            .unwrap();
        outbox.assign_id(mid(n));
    }
    outbox
}

/// Messages 1 to `n`, each sent with its number as the request id.
fn in_flight(n: u64) -> Outbox {
    let mut outbox = with_ids(n);
    for n in 1..=n {
        assert_eq!(outbox.next(at(0), RequestId(n), 0).map(|send| send.mid), Some(mid(n)));
    }
    outbox
}

fn sent(request: u64, n: u64, level: Level) -> Sent {
    Sent {
        request: RequestId(request),
        mid: mid(n),
        room: RoomId::new(1),
        key: Key::MIN,
        level,
        replicas: 2,
        to: None,
    }
}

#[test]
fn group_message_keeps_its_room_across_restart() {
    let group = RoomId::new(7);
    let to = Target::Room("den".into());
    let mut outbox = Outbox::new();
    let mut next = Outbox::new();
    outbox.restore(at(0), &Journal::default());
    outbox
        .submit(
            at(0),
            Ticket(1),
            Destination { to, room: Some(group) },
            "psst".into(),
            Level::Stored,
            Extras::default(),
        )
        .unwrap();
    let (_, notes) = outbox.take_notes().unwrap();
    next.restore(at(0), &notes.into_iter().collect());
    next.assign_id(mid(1));
    let (batch, _) = next.take_notes().unwrap();
    next.on_persisted(batch);
    let send = next.next(at(0), RequestId(1), IDS_SINCE).unwrap();
    assert_eq!(send.to, Target::Room(by_id(group, "den")));
}

#[test]
fn counts_unacknowledged_and_unreplicated_messages() {
    let mut outbox = in_flight(2);
    let to = Target::Room("lobby".into());
    outbox
        .submit(
            at(0),
            Ticket(3),
            Destination { to, room: None },
            "3".into(),
            Level::Stored,
            Extras::default(),
        )
        .unwrap();
    let counts = |outbox: &Outbox| (outbox.len(), outbox.unanswered());
    assert_eq!(counts(&outbox), (3, 3));
    assert!(outbox.expects(RequestId(1)) && !outbox.expects(RequestId(9)));
    let settled = outbox.sent(&sent(1, 1, Level::Stored)).unwrap();
    assert_eq!((settled.ticket, settled.level, settled.replicas), (Ticket(1), Level::Stored, 2));
    assert_eq!(counts(&outbox), (3, 2));
    assert_eq!(outbox.sent(&sent(1, 1, Level::Stored)), None, "answered once");
    assert_eq!(outbox.replicated(mid(1), 3).map(|s| s.ticket), Some(Ticket(1)));
    assert_eq!(counts(&outbox), (2, 2));
    let rejected = RejectedMessage { ticket: Ticket(2), maybe_accepted: false, was_stored: false };
    assert_eq!(outbox.refused(RequestId(2)), Some(rejected));
    assert_eq!(counts(&outbox), (1, 1));
    assert_eq!(outbox.drain(), [(Ticket(3), false)]);
    assert_eq!(counts(&outbox), (0, 0));
}

#[test]
fn drain_returns_only_unacknowledged_messages() {
    let mut outbox = in_flight(3);
    outbox.sent(&sent(2, 2, Level::Stored));
    assert_eq!(outbox.drain(), [(Ticket(1), true), (Ticket(3), true)]);
}

#[test]
fn unaccepted_id_is_regenerated_in_order() {
    let mut outbox = with_ids(3);
    for n in 4..=5 {
        let to = Target::Room("lobby".into());
        outbox
            .submit(
                at(0),
                Ticket(n),
                Destination { to, room: None },
                n.to_string(),
                Level::Stored,
                Extras::default(),
            )
            .unwrap();
    }
    for n in 1..=3 {
        outbox.next(at(0), RequestId(n), 0);
    }
    for n in [2, 1, 3] {
        assert_eq!(outbox.too_early(at(10), RequestId(n)), None);
    }
    assert!(outbox.is_paused());
    assert_eq!((outbox.len(), outbox.unanswered()), (5, 5));
    assert_eq!(outbox.next_deadline(), Some(at(110)), "the clock is asked meanwhile");
    assert_eq!(outbox.next_step(at(109)), None);
    for n in 11..=15 {
        assert_eq!(outbox.next_step(at(110)), Some(SendStep::AssignId));
        assert!(!outbox.is_paused());
        outbox.assign_id(mid(n));
        let send = outbox.next(at(110), RequestId(n), 0).unwrap();
        assert_eq!((send.text, send.mid), ((n - 10).to_string(), mid(n)));
    }
}

#[test]
fn possibly_accepted_id_is_retried_for_ten_seconds() {
    let mut outbox = in_flight(1);
    outbox.lost();
    let again = |outbox: &mut Outbox, ms: u64, request: u64| {
        assert_eq!(outbox.next_step(at(ms)), Some(SendStep::Send), "at {ms}");
        outbox.next(at(ms), RequestId(request), 0).unwrap();
        outbox.too_early(at(ms), RequestId(request))
    };
    assert_eq!(again(&mut outbox, 0, 2), None);
    assert_eq!(outbox.next_deadline(), Some(at(500)));
    assert_eq!(outbox.next_step(at(499)), None);
    assert_eq!(again(&mut outbox, 500, 3), None);
    assert_eq!(again(&mut outbox, 10_000, 4), None, "the last time");
    assert_eq!((outbox.len(), outbox.unanswered()), (1, 1));
    assert_eq!(again(&mut outbox, 10_500, 5), Some(Ticket(1)));
    assert_eq!((outbox.len(), outbox.unanswered()), (0, 0));
}

#[test]
fn stored_message_is_retried_forever() {
    let mut outbox = in_flight(1);
    outbox.sent(&sent(1, 1, Level::Stored));
    outbox.lost();
    for nth in 0..100 {
        outbox.next_step(at(nth * 500));
        outbox.next(at(nth * 500), RequestId(nth + 2), 0).unwrap();
        assert_eq!(outbox.too_early(at(nth * 500), RequestId(nth + 2)), None);
    }
    assert_eq!((outbox.len(), outbox.unanswered()), (1, 0));
}

#[test]
fn only_possibly_accepted_id_older_than_a_minute_is_past() {
    let mut outbox = in_flight(1);
    assert!(!outbox.is_past(RequestId(1), u64::MAX), "no server can have taken it");
    outbox.lost();
    outbox.next(at(0), RequestId(2), 0);
    assert!(!outbox.is_past(RequestId(2), MS + 1 + 60_000));
    assert!(outbox.is_past(RequestId(2), MS + 1 + 60_001));
    assert!(!outbox.is_past(RequestId(9), u64::MAX));
}

#[test]
fn halved_window_grows_with_every_response() {
    let mut outbox = in_flight(256);
    let to = Target::Room("lobby".into());
    outbox
        .submit(
            at(0),
            Ticket(257),
            Destination { to, room: None },
            String::new(),
            Level::Stored,
            Extras::default(),
        )
        .unwrap();
    outbox.busy(RequestId(1), at(10));
    // 255 are in flight with a window of 128.
    for n in 2..=64 {
        outbox.sent(&sent(n, n, Level::Stored));
        assert_eq!(outbox.next_step(at(10)), None, "{} under way", 256 - n);
    }
    outbox.sent(&sent(65, 65, Level::Stored));
    assert_eq!(outbox.next_step(at(10)), Some(SendStep::Send), "191 in a window of 192");
}

#[test]
fn pacing_delays_sends_and_reports_deadline() {
    let mut outbox = with_ids(1000);
    let mut gone = 0;
    while outbox.next_step(at(0)) == Some(SendStep::Send) {
        gone += 1;
        outbox.next(at(0), RequestId(gone), 0).unwrap();
        outbox.sent(&sent(gone, gone, Level::Replicated));
    }
    assert_eq!(gone, 901, "a second's worth, and the one that passes it");
    let until = outbox.next_deadline().unwrap();
    assert!((1..=3).contains(&(until.as_micros() / 1000)), "{until:?}");
    assert_eq!(outbox.next_step(until), Some(SendStep::Send));
}

#[test]
fn at_limit_new_messages_wait_and_stored_ones_are_retained() {
    let mut outbox = with_ids(0);
    for n in 1..=RETAINED_MAX as u64 {
        outbox.retained.insert(mid(n), OutboxMessage::new(n, Ticket(n), at(0), Level::Stored));
        outbox.unanswered += 1;
        outbox.reached(mid(n), Level::Stored, 1);
    }
    let post = |outbox: &mut Outbox| {
        let to = Target::Room("lobby".into());
        outbox.submit(
            at(0),
            Ticket(0),
            Destination { to, room: None },
            String::new(),
            Level::Stored,
            Extras::default(),
        )
    };
    (0..DRAFTS_MAX).for_each(|_| post(&mut outbox).unwrap());
    assert!(matches!(post(&mut outbox), Err(Failure::Refused(Code::Busy, _))));
    assert_eq!(outbox.next_step(at(0)), None);
    // All are resent to another server, and free space once replicated.
    outbox.lost();
    assert_eq!(outbox.next_step(at(0)), Some(SendStep::Send));
    assert_eq!(outbox.unsent.len(), RETAINED_MAX);
    outbox.unsent.clear();
    outbox.replicated(mid(5), 2);
    assert_eq!(outbox.next_step(at(0)), Some(SendStep::AssignId));
    outbox.assign_id(mid(100_000));
    assert_eq!(outbox.retained.len(), RETAINED_MAX);
}

#[test]
fn ids_awaiting_journal_count_towards_window() {
    let mut outbox = Outbox::new();
    outbox.restore(at(0), &Journal::default());
    for n in 1..=WINDOW_MAX as u64 + 1 {
        let to = Target::Room("lobby".into());
        outbox
            .submit(
                at(0),
                Ticket(n),
                Destination { to, room: None },
                String::new(),
                Level::Stored,
                Extras::default(),
            )
            .unwrap();
    }
    for n in 1..=WINDOW_MAX as u64 {
        assert_eq!(outbox.next_step(at(0)), Some(SendStep::AssignId));
        outbox.assign_id(mid(n));
        if n == 9 {
            assert_eq!(outbox.take_notes().map(|(batch, _)| batch), Some(1));
        }
    }
    assert_eq!(outbox.next_step(at(0)), None, "handed over or not");
    assert_eq!(outbox.on_persisted(1).len(), WINDOW_MAX + 1, "all that was said");
    for n in 1..=9 {
        assert_eq!(outbox.next_step(at(0)), Some(SendStep::Send));
        outbox.next(at(0), RequestId(n), 0).unwrap();
    }
    assert_eq!(outbox.next_step(at(0)), None, "asked or being kept");
    outbox.sent(&sent(1, 1, Level::Replicated));
    assert_eq!(outbox.next_step(at(0)), Some(SendStep::AssignId));
}

#[test]
fn halved_window_resets_at_next_server() {
    let mut outbox = in_flight(256);
    outbox.busy(RequestId(1), at(10));
    outbox.lost();
    for n in 1..=256 {
        assert_eq!(outbox.next_step(at(10)), Some(SendStep::Send), "{n}");
        outbox.next(at(10), RequestId(256 + n), 0).unwrap();
    }
}
