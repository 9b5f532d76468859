//! Count-based retention.

use chatty_protocol::types::alert::AlertContent;
use chatty_protocol::types::event::{Event, TrailingFields};
use chatty_protocol::types::id::{AccountId, Log, Mid};
use chatty_protocol::types::message::MessageDetails;
use chatty_protocol::types::time::Hlc;

use super::disk::*;
use crate::kit::Disk;
use crate::store::{Query, RetentionCount, Rows};

/// Runs a count to completion. Returns the id time from which messages are retained, in
/// milliseconds after [`MS`], and the number of steps.
fn stays_from(disk: &Disk, keep: u64) -> (Option<u64>, usize) {
    let mut count = RetentionCount::new(keep, 0);
    let mut pieces = 0;
    while !count.is_finished {
        let Rows::Counted(next) = disk.read(&Query::Count { room: ROOM, count }) else {
            panic!("not counted")
        };
        count = next;
        pieces += 1;
    }
    (count.retained_from().map(|ms| ms - MS), pieces)
}

/// Message `n`, with a timestamp at or after the time in its id.
fn waited(n: u64, id: u64) -> (Log, Event) {
    let hlc = Hlc::at_ms(MS + n);
    let mid = Mid::at(MS + id, n.into());
    (log(1), Event { hlc, mid, ..message(n, n, n) })
}

#[test]
fn newest_messages_are_retained() {
    let mut disk = Disk::default();
    disk.append(&[1, 2, 3].map(|n| waited(n, n)));
    let from = [1, 2, 3, 4].map(|keep| stays_from(&disk, keep).0);
    assert_eq!(from, [Some(3), Some(2), Some(1), None]);
}

#[test]
fn delayed_message_ages_by_its_id_and_evicts_no_other() {
    let mut disk = Disk::default();
    let messages = [(1, 1), (2, 2), (3, 3), (4, 4), (5, 5), (6, 2), (7, 7)];
    disk.append(&messages.map(|(n, id)| waited(n, id)));
    assert_eq!(stays_from(&disk, 4).0, Some(3), "7, 5, 4 and 3; not 6, which was said before them");
    assert_eq!(stays_from(&disk, 5).0, Some(2), "and both of that millisecond");
    // All messages of an outage arrive at its end.
    let mut disk = Disk::default();
    let outage = |n| Event { hlc: Hlc::at_ms(MS + 100 + n), ..waited(n, n).1 };
    disk.append(&(1..=40).map(|n| (log(1), outage(n))).collect::<Vec<_>>());
    assert_eq!(stays_from(&disk, 10).0, Some(31));
}

/// Like [`waited`], for an alert.
fn alert(n: u64, id: u64) -> (Log, Event) {
    let (log, event) = waited(n, id);
    let mut details = MessageDetails::new([0; 16], None);
    details.extensions.set_alert(&AlertContent::default());
    let body = details.encode_after(&event.body().unwrap(), &TrailingFields::default());
    (log, Event { actor: AccountId::of_webhook(1), body, ..event })
}

#[test]
fn alert_is_retained_while_it_is_among_the_last_posted() {
    let mut disk = Disk::default();
    disk.append(&[1, 2, 3, 4].map(|n| waited(n, n)));
    disk.append(&[alert(5, 1), alert(6, 3), waited(7, 7)]);
    let from = [1, 2, 3].map(|keep| stays_from(&disk, keep).0);
    assert_eq!(from, [Some(7), Some(3), Some(1)]);
}

#[test]
fn count_stops_when_nothing_can_be_newer() {
    let mut disk = Disk::default();
    let id = |n| if n == 5000 { 1 } else { n };
    disk.append(&(1..=5000).map(|n| waited(n, id(n))).collect::<Vec<_>>());
    assert_eq!(stays_from(&disk, 100), (Some(4900), 1));
    assert_eq!(stays_from(&disk, 3000), (Some(2000), 3));
    assert_eq!(stays_from(&disk, 5000), (Some(1), 5), "all of them");
}
