//! A superseded write is erased once its winner is replicated, and not before.

use std::sync::Arc;

use chatty_protocol::types::event::{Body, Event, RoomCreate, Topic, VOID};
use chatty_protocol::types::id::{AccountId, Log, Mid, Origin, RoomId};
use chatty_protocol::types::time::{Hlc, Key};

use super::COMPACTION_STEP;
use crate::kit::Disk;
use crate::store::{Batch, Compacted, Compaction};

const LOG: Log = Log::of(Origin::new(1));

fn write(disk: &mut Disk, stamp: u64, body: &Body) {
    let event = Event {
        seq: disk.upto(LOG) + 1,
        hlc: Hlc::from_bits(stamp),
        wall_ms: 0,
        room: RoomId::new(1),
        actor: AccountId::new(1),
        mid: Mid::new(0),
        kind: body.kind(),
        body: body.encode(),
    };
    disk.append(&[(LOG, event)]);
}

fn tidy(disk: &mut Disk, replicated: u64, after: Option<Key>) -> Option<Compacted> {
    let replicated = Arc::new([(LOG, replicated)].into_iter().collect());
    disk.commit(&Batch { compact: Some(Compaction { after, replicated }), ..Batch::default() })
        .compacted
}

fn erased(disk: &Disk) -> Vec<u64> {
    let void = disk.logs[&LOG].iter().filter(|entry| entry.event.kind == VOID);
    void.map(|entry| entry.event.seq).collect()
}

fn topic(text: &str) -> Body {
    Topic { nick: "ann".into(), text: text.into() }.into()
}

#[test]
fn superseded_write_is_erased_once_winner_is_replicated() {
    let mut disk = Disk::default();
    write(&mut disk, 1, &topic("old"));
    write(&mut disk, 2, &topic("new"));

    assert_eq!(tidy(&mut disk, 1, None), Some(Compacted::All));
    assert_eq!(erased(&disk), [], "the winner is on one disk");

    let chains: Vec<u64> = disk.logs[&LOG].iter().map(|entry| entry.chain).collect();
    tidy(&mut disk, 2, None);
    assert_eq!(erased(&disk), [1]);
    assert!(disk.lost.is_empty(), "nothing is left to remember");
    let still = disk.logs[&LOG].iter().scan(0, |chain, entry| {
        *chain = entry.event.chain(*chain);
        Some(*chain)
    });
    assert_eq!(still.collect::<Vec<_>>(), chains, "the chain can be checked as before");
}

#[test]
fn late_superseded_write_is_erased() {
    let mut disk = Disk::default();
    write(&mut disk, 5, &topic("new"));
    write(&mut disk, 4, &topic("old, from a server that was cut off"));
    tidy(&mut disk, 2, None);
    assert_eq!(erased(&disk), [2]);
}

#[test]
fn earliest_room_creation_is_kept() {
    let mut disk = Disk::default();
    for stamp in [7, 3, 9] {
        write(&mut disk, stamp, &RoomCreate { name: "lobby".into() }.into());
    }
    tidy(&mut disk, 3, None);
    assert_eq!(erased(&disk), [1, 3]);
}

#[test]
fn compaction_resumes_in_bounded_steps() {
    let mut disk = Disk::default();
    let all = COMPACTION_STEP as u64 + 3;
    for stamp in 1..=all {
        write(&mut disk, stamp, &topic("again"));
    }
    let Some(Compacted::Upto(last)) = tidy(&mut disk, all, None) else { panic!("more was lost") };
    assert_eq!(erased(&disk).len(), COMPACTION_STEP);
    assert_eq!(tidy(&mut disk, all, Some(last)), Some(Compacted::All));
    assert_eq!(erased(&disk), (1..all).collect::<Vec<_>>(), "all but the winner");
}
