//! What the owner of a cluster gives and takes, up to the last bound.

use super::owner::{ask, owned, pass};
use super::world::*;
use crate::chat::features::appoint::Appoint;
use crate::chat::features::free::FreeName;
use crate::chat::features::owner::{KEPT, Own};
use crate::config::Limits;
use crate::io::Input;
use crate::kit::Disk;
use crate::store::Loaded;
use crate::store::register::{Register, RegisterKey};
use crate::types::event::{Merge, Rank};
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;

const CLUSTER: RoomId = RoomId::cluster();

#[test]
fn what_the_owner_has_done_already_is_written_no_second_time() {
    let (mut world, (ann, first), (bob, second)) = owned();
    let written = world.written.len();
    let appoint = Appoint { room: CLUSTER, account: first, rank: Rank::Founder };
    assert_eq!(ask(&mut world, ann, &appoint), "done");
    assert_eq!(world.written.len(), written, "it is hers");
    world.give(Input::SessionDown(bob));
    world.pass_ms(60_000);
    let freed = [1, 2].map(|_| {
        let before = world.written.len();
        assert_eq!(ask(&mut world, ann, &FreeName { account: second }), "done");
        world.written.len() - before
    });
    assert!(freed[0] > 0 && freed[1] == 0, "{freed:?}");
}

#[test]
fn a_cluster_goes_to_and_fro_as_often_as_its_owners_want() {
    let (mut world, mut owner, mut other) = owned();
    for _ in 0..24 {
        let appoint = Appoint { room: CLUSTER, account: other.1, rank: Rank::Founder };
        assert_eq!(ask(&mut world, owner.0, &appoint), "done");
        std::mem::swap(&mut owner, &mut other);
    }
}

/// What the last of so many owners is told who hands the cluster over.
fn hands_over_after(owners: u64) -> String {
    let by = AccountId::new(5);
    let granted = |n: u64| {
        let (key, merge) = (Key { seq: n, ..Key::MIN }, Merge::First);
        let value = postcard::to_allocvec(&(n, by)).unwrap();
        (RegisterKey::Feature(KEPT, CLUSTER, n.into()), Register::Feature { key, merge, value, by })
    };
    let loaded = Loaded { registers: (1..owners).map(granted).collect(), ..Loaded::default() };
    let mut world = world_of(Limits::default(), 1, &loaded);
    world.disk = Some(Disk::default());
    let ((ann, _), (_, bob)) = (world.guest("ann"), world.guest("bob"));
    assert_eq!(ask(&mut world, ann, &Own { secret: pass(0) }), "done");
    ask(&mut world, ann, &Appoint { room: CLUSTER, account: bob.account, rank: Rank::Founder })
}

#[test]
fn a_cluster_is_handed_over_until_it_has_had_a_thousand_owners() {
    assert_eq!(hands_over_after(999), "done");
    let full = "Forbidden: this cluster has reached the limit of 1000 owners";
    assert_eq!(hands_over_after(1000), full);
}
