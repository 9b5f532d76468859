//! Writes: the alias rule, checksums, retention cutoffs and erasure.

use std::sync::Arc;

use chatty_protocol::types::disk_health::DiskHealth;
use chatty_protocol::types::event::{Body, Event, Identity, Topic, VOID};
use chatty_protocol::types::id::{AccountId, Log, Mid, RoomId, ServerId, ServerName};
use chatty_protocol::types::time::{Hlc, Key};
use proptest::prelude::*;

use super::disk::*;
use crate::kit::Disk;
use crate::store::{
    Batch, Committed, NameHolder, Outcome, Query, RetentionCutoffs, RoomChecksum, Rows, Swept,
    entry_hash,
};

#[test]
fn smallest_key_of_a_message_is_its_entry() {
    let mut disk = Disk::default();
    let done = disk.append(&[(log(1), message(1, 20, 1)), (log(1), message(2, 30, 1))]);
    assert_eq!(done.outcomes, [Outcome::New, Outcome::Alias { of: key(1, 1, 20) }]);
    // A later batch with a smaller key moves the entry.
    let done = disk.append(&[(log(2), message(1, 10, 1)), (log(2), message(2, 25, 2))]);
    assert_eq!(done.outcomes, [Outcome::Moved { from: key(1, 1, 20) }, Outcome::New]);
    let hash = entry_hash(key(2, 1, 10), &message(1, 10, 1));
    let other = entry_hash(key(2, 2, 25), &message(2, 25, 2));
    let sum = RoomChecksum { messages: 2, digest: hash.wrapping_add(other) };
    assert_eq!((done.sums, disk.sums[&ROOM]), (vec![(ROOM, sum)], sum));
    assert_eq!(disk.keys[&identity(1)], [key(2, 1, 10), key(1, 1, 20), key(1, 2, 30)]);
    assert_eq!(page(&disk), ["message 1", "message 2"]);
    let message_query = Query::Message(identity(1));
    assert!(
        matches!(disk.read(&message_query), Rows::Message(Some(hash)) if hash.key() == key(2, 1, 10))
    );
    assert_eq!(disk.read(&Query::Message(identity(9))), Rows::Message(None));
    // The same, inside one batch.
    let mut once = Disk::default();
    let done = once.append(&[
        (log(1), message(1, 20, 1)),
        (log(2), message(1, 10, 1)),
        (log(1), message(2, 30, 1)),
    ]);
    let moved = Outcome::Moved { from: key(1, 1, 20) };
    assert_eq!(done.outcomes, [Outcome::New, moved, Outcome::Alias { of: key(2, 1, 10) }]);
    assert_eq!(once.places, [(ROOM, [key(2, 1, 10)].into())].into());
}

#[test]
fn entry_hash_covers_key_identity_and_content() {
    let event = message(1, 20, 1);
    let position = key(1, 1, 20);
    let other = |change: fn(&mut Event)| {
        let mut event = event.clone();
        change(&mut event);
        entry_hash(position, &event)
    };
    let all = [
        entry_hash(position, &event),
        entry_hash(key(1, 1, 21), &event),
        entry_hash(key(2, 1, 20), &event),
        entry_hash(key(1, 2, 20), &event),
        other(|event| event.actor = AccountId::new(2)),
        other(|event| event.mid = Mid::new(2)),
        other(|event| event.kind = 3),
        other(|event| event.body.push(1)),
    ];
    let different: std::collections::BTreeSet<u64> = all.into_iter().collect();
    assert_eq!(different.len(), all.len());
}

#[test]
fn unknown_event_kind_is_stored_unchanged() {
    let mut disk = Disk::default();
    let newer =
        Event { kind: 60_000, body: b"of a newer server".to_vec(), ..cutoff_event(1, 20, 0) };
    assert_eq!(newer.body(), None);
    disk.append(&[(log(1), newer.clone())]);
    assert_eq!(*disk.logs[&log(1)][0].event, newer);
}

#[test]
fn sixteen_smallest_keys_are_kept_per_message() {
    let mut disk = Disk::default();
    for n in 0..20 {
        disk.append(&[(log(n + 1), message(1, 100 - u64::try_from(n).unwrap(), 1))]);
    }
    disk.append(&[(log(90), message(1, 200, 1))]);
    let keys: Vec<Key> = (0..16).map(|n| key(20 - n, 1, 81 + u64::try_from(n).unwrap())).collect();
    assert_eq!(disk.keys[&identity(1)], keys);
    // Below that limit, every key is kept.
    let mut disk = Disk::default();
    for n in 0..17 {
        disk.append(&[(log(n + 1), message(1, 100 + u64::try_from(n).unwrap(), 1))]);
    }
    assert_eq!(disk.keys[&identity(1)].len(), 16);
    assert_eq!(disk.keys[&identity(1)].last(), Some(&key(16, 1, 115)));
    // A later key that is smaller than some is kept too, so the arrival order is irrelevant.
    let written = disk.append(&[(log(30), message(1, 105, 1))]);
    assert_eq!(written.outcomes, [Outcome::Alias { of: key(1, 1, 100) }]);
    let keys = &disk.keys[&identity(1)];
    assert_eq!((keys.len(), keys[6], keys[15]), (16, key(30, 1, 105), key(15, 1, 114)));
}

#[test]
fn change_is_indexed_unless_its_id_time_is_implausible() {
    let body = Body::from(Topic { nick: "ann".into(), text: "tea".into() });
    let named = |seq, n| {
        let kind = body.kind();
        let body = body.encode();
        Event { hlc: Hlc::at_ms(MS + seq), kind, body, ..message(seq, 0, n) }
    };
    let mut disk = Disk::default();
    // Two events of one change, and a message with the same id.
    disk.append(&[(log(1), named(1, 5)), (log(1), named(2, 5)), (log(1), named(3, 2004))]);
    disk.append(&[(log(2), message(1, 9, 5))]);
    let timeless = Mid::at(0, 5);
    disk.append(&[(log(1), Event { mid: timeless, ..named(4, 5) })]);
    let [made, ahead, never] = [5, 2004, 6].map(|n| identity(n).mid);
    let found = [made, ahead, never, timeless].map(|mid| {
        match disk.read(&Query::Message(Identity::of_change(AccountId::new(1), mid))) {
            Rows::Message(found) => found.map(|entry| entry.event.seq),
            other => panic!("{other:?}"),
        }
    });
    assert_eq!(found, [Some(1), None, None, None]);
    assert_eq!(page(&disk), ["message 5"]);
}

#[test]
fn messages_expire_by_id_not_timestamp() {
    let mut disk = Disk::default();
    disk.append(&[(log(1), cutoff_event(1, 50, MS + 2))]);
    let late = Hlc::at_ms(MS + 99).bits();
    let written = disk.append(&[(log(1), message(2, late, 2)), (log(1), message(3, 1, 3))]);
    assert_eq!(written.outcomes, [Outcome::Expired, Outcome::New]);
    assert_eq!(page(&disk), ["message 3"]);
    assert_eq!(disk.sums[&ROOM].messages, 1);
    // An existing message is hidden, but stays until it is erased.
    disk.append(&[(log(1), cutoff_event(4, 70, MS + 3))]);
    assert_eq!(page(&disk), [] as [&str; 0]);
    assert_eq!(disk.sums[&ROOM].messages, 1);
    // Once the cutoff is replicated, only a stub is stored.
    let entries = [message(5, 80, 1)].map(|event| crate::store::Entry {
        log: log(1),
        chain: event.chain(disk.logs[&log(1)][3].chain),
        event: Arc::new(event),
    });
    let cutoffs = RetentionCutoffs::new([(ROOM, MS + 3)].into());
    let done = disk.commit(&Batch { entries: entries.into(), floors: cutoffs, ..Batch::default() });
    assert_eq!(done.outcomes, [Outcome::Expired]);
    assert_eq!(disk.logs[&log(1)][4].event.kind, VOID);
    assert_ne!(disk.logs[&log(1)][1].event.kind, VOID);
    assert_healthy(&disk);
}

fn sweep(disk: &mut Disk, ms: u64) -> Vec<Option<Swept>> {
    let cutoffs = RetentionCutoffs::new([(ROOM, ms)].into());
    let mut after = None;
    let mut messages = Vec::new();
    loop {
        let batch = Batch { floors: cutoffs.clone(), sweep: Some(after), ..Batch::default() };
        let Committed { swept, .. } = disk.commit(&batch);
        messages.push(swept);
        match swept {
            Some(Swept::Upto(last)) => after = Some(last),
            _ => return messages,
        }
    }
}

#[test]
fn sweep_erases_only_expired_messages_in_steps() {
    let mut disk = Disk::default();
    let events: Vec<(Log, Event)> = (1..=600).map(|n| (log(1), message(n, n, n))).collect();
    disk.append(&events);
    disk.append(&[(log(2), message(1, 1000, 5)), (log(2), cutoff_event(2, 1001, MS + 512))]);
    let mut other = message(3, 1002, 1);
    other.room = RoomId::new(8);
    disk.append(&[(log(2), other)]);
    let before = disk.clone();
    assert_eq!(
        sweep(&mut disk, MS + 512),
        [Some(Swept::Upto(identity(255))), Some(Swept::Upto(identity(511))), Some(Swept::All)]
    );
    assert_eq!(disk.sums[&ROOM].messages, 88);
    assert_eq!(disk.sums[&RoomId::new(8)], before.sums[&RoomId::new(8)], "another room");
    assert_eq!(disk.keys.len(), 89);
    let kinds = |disk: &Disk, n: u128| {
        disk.logs[&log(n)].iter().filter(|entry| entry.event.kind == VOID).count()
    };
    assert_eq!((kinds(&disk, 1), kinds(&disk, 2)), (512, 1), "the alias, too");
    assert_eq!(page(&disk).first().map(String::as_str), Some("message 513"));
    assert_healthy(&disk);
    // Without cutoffs there is nothing to do.
    assert_eq!(sweep(&mut disk.clone(), 0), [Some(Swept::All)]);
    let swept = disk.commit(&Batch::default()).swept;
    assert_eq!(swept, None);
}

#[test]
fn late_expired_message_is_erased_by_next_sweep() {
    let mut disk = Disk::default();
    disk.append(&[(log(1), cutoff_event(1, 10, MS + 5))]);
    // Three events of one message get no timeline entry, and their content stays for now.
    let done = disk.append(&[(log(1), message(2, 50, 3)), (log(2), message(1, 20, 3))]);
    assert_eq!(done.outcomes, [Outcome::Expired, Outcome::Expired]);
    disk.append(&[(log(2), message(2, 40, 3))]);
    assert!(disk.places.is_empty());
    assert_eq!(disk.keys[&identity(3)], [key(2, 1, 20), key(2, 2, 40), key(1, 2, 50)]);
    let kinds = |disk: &Disk| {
        let events = disk.logs.values().flatten();
        events.filter(|entry| entry.event.kind == VOID).count()
    };
    assert_eq!(kinds(&disk), 0);
    sweep(&mut disk, MS + 5);
    assert_eq!((kinds(&disk), disk.keys.len()), (3, 0));
    assert_healthy(&disk);
}

#[test]
fn new_holder_drops_counts_of_old_disk() {
    let mut disk = Disk::default();
    let holder = |server| NameHolder {
        slot: ServerName::new("s2").unwrap(),
        server: ServerId::new(server),
        generation: 0,
        minor: None,
    };
    let of = |server| Batch { slots: vec![holder(server)], ..Batch::default() };
    disk.commit(&Batch { disks: vec![(ServerId::new(2), log(1), 5)], ..of(2) });
    disk.commit(&of(2));
    assert_eq!(disk.disks.len(), 1);
    disk.commit(&Batch { disk_health: Some(DiskHealth::Lossy), ..of(3) });
    assert_eq!(disk.disks.len(), 0);
    assert_eq!(disk.slots[&ServerName::new("s2").unwrap()], holder(3));
    assert_eq!(disk.standing, DiskHealth::Lossy);
}

proptest! {
    /// Any arrival order and batching of the logs gives the same timeline and checksum.
    #[test]
    fn arrival_order_does_not_matter(
        sent in prop::collection::vec((1u128..4, 1u64..200, 1u64..6), 1..40),
        cuts in prop::collection::vec(1usize..6, 40),
        order in prop::collection::vec(0u128..4, 40),
    ) {
        let mut logs: std::collections::BTreeMap<u128, Vec<Event>> = Default::default();
        for (origin, step, n) in &sent {
            let log = logs.entry(*origin).or_default();
            let at = log.last().map_or(0, |event: &Event| event.hlc.bits()) + step;
            log.push(message(log.len() as u64 + 1, at, *n));
        }
        let whole: Vec<(Log, Event)> = logs
            .iter()
            .flat_map(|(origin, events)| events.iter().map(|e| (log(*origin), e.clone())))
            .collect();
        let mut straight = Disk::default();
        straight.append(&whole);
        // Interleave the logs in small batches.
        let mut mixed = Disk::default();
        let mut rest = logs.clone();
        let mut schedule = order.iter().cycle().zip(cuts.iter().cycle());
        while rest.values().any(|events| !events.is_empty()) {
            let Some((n, cut)) = schedule.next() else { break };
            let origin = rest.keys().copied().filter(|o| !rest[o].is_empty());
            let origins: Vec<u128> = origin.collect();
            let origin = origins[usize::try_from(*n).unwrap() % origins.len()];
            let events = rest.get_mut(&origin).unwrap();
            let piece: Vec<(Log, Event)> =
                events.drain(..(*cut).min(events.len())).map(|e| (log(origin), e)).collect();
            mixed.append(&piece);
        }
        prop_assert_eq!(&mixed, &straight);
        let messages: std::collections::BTreeSet<u64> = sent.iter().map(|(.., n)| *n).collect();
        prop_assert_eq!(page(&mixed).len(), messages.len());
        prop_assert_eq!(scrubbed(&mixed).1, None);
    }
}
