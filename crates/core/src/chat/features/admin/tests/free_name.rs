//! When the cluster's owner can release a guest's name, and when the guest keeps it.

use super::owner::{once, pass, submit};
use crate::chat::features::admin::free_name::FreeName;
use crate::chat::features::admin::owner::ClaimOwnership;
use crate::chat::sessions::delivery::tests::follow::with_disk_of;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::types::id::LinkId;

#[test]
fn owner_releases_name_of_offline_old_guest() {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, _) = world.guest("ann");
    let (bob, welcome) = world.guest("bob");
    let free = FreeName { account: welcome.account };
    assert!(submit(&mut world, ann, &free).starts_with("Forbidden: this cluster has no owner yet"));
    assert_eq!(submit(&mut world, ann, &ClaimOwnership { secret: pass(0) }), "done");
    assert_eq!(
        submit(&mut world, ann, &free),
        "Forbidden: bob is online, so the name can't be released"
    );
    world.input(Input::SessionDown(bob));
    world.pass_ms(60_000);
    assert_eq!(world.replica.replicated_state().account("bob"), Some(welcome.account));
    assert_eq!(submit(&mut world, ann, &free), "done");
    assert_eq!(world.guest("bob").1.nick, "bob", "another one has it");
    let again = world.again(&welcome, Vec::new());
    assert!(world.welcome(again).nick.starts_with("bob~"));
}

#[test]
fn retry_does_not_release_reclaimed_name() {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, _) = world.guest("ann");
    let (mut bob, welcome) = world.guest("bob");
    assert_eq!(submit(&mut world, ann, &ClaimOwnership { secret: pass(0) }), "done");
    for is_freed in [true, false] {
        world.input(Input::SessionDown(bob));
        world.pass_ms(60_000);
        assert_eq!(once(&mut world, ann, 99, &FreeName { account: welcome.account }), "done");
        assert_eq!(world.replica.replicated_state().is_freed(welcome.account), is_freed);
        bob = world.again(&welcome, Vec::new());
    }
}

#[test]
fn retry_after_restart_does_not_release_reclaimed_name() {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, owner) = world.guest("ann");
    let (bob, guest) = world.guest("bob");
    assert_eq!(submit(&mut world, ann, &ClaimOwnership { secret: pass(0) }), "done");
    world.input(Input::SessionDown(bob));
    world.pass_ms(60_000);
    let free = FreeName { account: guest.account };
    assert_eq!(once(&mut world, ann, 99, &free), "done");
    // The guest returns briefly.
    let bob = world.again(&guest, Vec::new());
    world.input(Input::SessionDown(bob));
    let mut world = with_disk_of(2, &world);
    let ann = world.again(&owner, Vec::new());
    world.take(ann);
    assert_eq!(once(&mut world, ann, 99, &free), "done");
    assert!(!world.replica.replicated_state().is_freed(guest.account));
}

#[test]
fn name_is_not_released_without_quorum() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let (ann, _) = world.guest("ann");
    let (bob, welcome) = world.guest("bob");
    let own = ClaimOwnership { secret: pass(0) };
    once(&mut world, ann, 9, &own);
    world.has(2, 0);
    assert_eq!(once(&mut world, ann, 9, &own), "done");
    for gone in [Input::SessionDown(bob), Input::LinkDown(LinkId(2))] {
        world.input(gone);
    }
    world.pass_ms(60_000);
    let response = submit(&mut world, ann, &FreeName { account: welcome.account });
    assert!(
        response.starts_with("NotReady: this server can't reach enough other servers"),
        "{response}"
    );
}
