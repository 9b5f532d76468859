//! What remains on a disk of messages below a retention cutoff.

use std::sync::Arc;

use chatty_core::event::{Body, Event, Floor, Msg, VOID};
use chatty_core::id::{AccountId, Log, Mid, Origin, RoomId};
use chatty_core::store::{Batch, Outcome, RetentionCutoffs, Swept};
use chatty_core::time::Hlc;
use chatty_simulations::environment::disk::Disk;
use chatty_simulations::experiments::retention::limit_applies_once_all_servers_have_it;

const CUTOFF_MS: u64 = 100;

fn room() -> RoomId {
    RoomId::public("lobby")
}

/// Commits the next event of a log.
fn receive(
    disk: &mut Disk,
    log: u128,
    mid: Mid,
    body: &Body,
    cutoffs: &RetentionCutoffs,
) -> (Outcome, u64) {
    let log = Log::of(Origin::new(log));
    let seq = disk.upto(log) + 1;
    let event = Event {
        seq,
        hlc: Hlc::at_ms(1000 + seq),
        wall_ms: 1000,
        room: room(),
        actor: AccountId::new(1),
        mid,
        kind: body.kind(),
        body: body.encode(),
    };
    let batch = Batch { floors: cutoffs.clone(), ..disk.batch(&[(log, event)]) };
    (disk.commit(&batch).outcomes[0], seq)
}

fn receive_message(
    disk: &mut Disk,
    log: u128,
    mid: Mid,
    cutoffs: &RetentionCutoffs,
) -> (Outcome, u64) {
    receive(disk, log, mid, &Msg { nick: "ann".into(), text: "secret".into() }.into(), cutoffs)
}

fn is_erased(disk: &Disk, log: u128, seq: u64) -> bool {
    disk.logs()[&Log::of(Origin::new(log))][seq as usize - 1].event.kind == VOID
}

#[test]
fn message_arriving_below_unreplicated_cutoff_is_erased_later() {
    let mut disk = Disk::default();
    let none: RetentionCutoffs = RetentionCutoffs::default();
    let cutoffs: RetentionCutoffs = Arc::new([(room(), CUTOFF_MS)].into());
    let old = Mid::at(50, 1);
    let alone = Mid::at(60, 2);
    let retained = Mid::at(200, 3);
    assert_eq!(receive_message(&mut disk, 1, old, &none).0, Outcome::New);
    assert_eq!(receive_message(&mut disk, 1, retained, &none).0, Outcome::New);
    let nobody = Mid::new(0);
    receive(&mut disk, 1, nobody, &Floor { ms: CUTOFF_MS }.into(), &none);

    // The cutoff is known but only on one disk. A resend with a smaller key arrives, and so does a
    // message that is new here.
    assert_eq!(receive_message(&mut disk, 0, old, &none), (Outcome::Expired, 1));
    assert_eq!(receive_message(&mut disk, 2, alone, &none), (Outcome::Expired, 1));
    assert!(!is_erased(&disk, 0, 1) && !is_erased(&disk, 2, 1), "the floor may still be lost");
    let before = disk.sums();
    assert_eq!(before[&room()].messages, 2);

    // A majority has the cutoff.
    let sweep = Batch { floors: cutoffs.clone(), sweep: Some(None), ..Batch::default() };
    assert_eq!(disk.commit(&sweep).swept, Some(Swept::All));
    assert!(is_erased(&disk, 1, 1), "what had a place");
    assert!(is_erased(&disk, 0, 1) && is_erased(&disk, 2, 1), "what had none");
    assert!(!is_erased(&disk, 1, 2), "what is above the floor");
    assert!(!disk.has_expired_messages());
    assert_eq!(disk.sums()[&room()].messages, 1);
    assert_eq!(disk.timeline(room()).len(), 1);
    assert_eq!(
        receive_message(&mut disk, 2, alone, &cutoffs).0,
        Outcome::Expired,
        "and it does not come back"
    );
    assert!(is_erased(&disk, 2, 2));
}

#[test]
fn servers_that_disagree_erase_nothing() {
    for seed in 1..=3 {
        limit_applies_once_all_servers_have_it(seed)
            .unwrap_or_else(|failure| panic!("seed {seed}: {}", failure.what));
    }
}
