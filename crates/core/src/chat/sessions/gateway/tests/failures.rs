//! The visitors of a server that dies, stops or is cut off.

use super::cluster::{Cluster, NOTHING};
use crate::chat::features::room::policy::{Door, SetRoom};
use crate::chat::state::ReplicatedState;
use crate::io::Input;
use crate::types::id::RoomId;
use crate::wire::session::Target;

#[test]
fn visitors_of_a_dead_server_quit_after_six_minutes() {
    let (mut cluster, [_, bob, _]) = Cluster::in_tea(["ann", "bob", "eve"]);
    cluster.servers.kill(0);
    cluster.pass_ms(359_000);
    assert_eq!(cluster.shown(bob), NOTHING);
    cluster.pass_ms(1000);
    assert_eq!(cluster.shown(bob), ["ann quit: Connection closed"]);
    let rooms = cluster.state(2);
    assert_eq!(rooms.founder(RoomId::public("tea")), rooms.account("bob"));
}

#[test]
fn same_address_gets_back_only_the_name_and_the_public_rooms() {
    let (mut cluster, [ann, bob, _]) = Cluster::in_tea(["ann", "bob", "eve"]);
    cluster.join(ann, "club");
    let room = RoomId::public("club");
    cluster.submit(ann, &SetRoom { room, door: Some(Door::Invited), listing: None, writers: None });
    cluster.post_message(bob, Target::Nick("ann".into()), "a secret");
    cluster.settle();
    cluster.take(bob);
    let conversations =
        |state: &ReplicatedState| state.directs(state.account("ann").unwrap()).count();
    assert_eq!(conversations(cluster.state(2)), 1);
    cluster.servers.kill(0);
    let stranger = cluster.start(2, Some("ann"), &[]);
    assert!(cluster.outcome(stranger).is_err());
    cluster.set_address(0);
    let back = cluster.visitor(2, "ann");
    assert_eq!(cluster.shown(back), ["entered tea: @bob ann eve"]);
    assert_eq!(conversations(cluster.state(2)), 0);
    cluster.pass_ms(361_000);
    assert_eq!(cluster.shown(bob), ["ann quit: Connection closed", "ann joined"]);
}

#[test]
fn shared_address_frees_the_name_and_passes_on_nothing() {
    let (mut cluster, [ann]) = Cluster::in_tea(["ann"]);
    cluster.source.from = None;
    let bob = cluster.visitor(1, "bob");
    cluster.join(bob, "tea");
    cluster.servers.kill(1);
    let next = cluster.visitor(2, "bob");
    assert_eq!(cluster.shown(next), NOTHING);
    assert_eq!(cluster.shown(ann), ["bob joined", "bob quit: Connection closed"]);
}

#[test]
fn visitor_who_returns_to_the_restarted_server_replaces_their_ghost() {
    let (mut cluster, [ann, _]) = Cluster::in_tea(["ann", "bob"]);
    cluster.servers.restart(1);
    [0, 2].into_iter().for_each(|n| cluster.servers.link(n, 1));
    cluster.pass_ms(2000);
    assert_eq!(cluster.shown(ann), NOTHING);
    cluster.visitor(1, "bob");
    assert_eq!(cluster.shown(ann), ["bob quit: Connection closed"]);
}

#[test]
fn stopping_server_ends_its_visitors_at_once() {
    let (mut cluster, [ann, _]) = Cluster::in_tea(["ann", "bob"]);
    cluster.servers.input(1, Input::Stop);
    assert_eq!(cluster.shown(ann), ["bob quit: Connection closed"]);
}

#[test]
fn healed_link_shows_only_what_changed() {
    let (mut cluster, [ann, bob, _, _, eve]) = Cluster::in_tea(["ann", "bob", "cat", "dan", "eve"]);
    cluster.servers.unlink(1);
    cluster.quit(eve, "bye");
    cluster.post_nick(bob, "rob");
    cluster.pass_ms(60_000);
    assert_eq!(cluster.shown(ann), NOTHING);
    [0, 2].into_iter().for_each(|n| cluster.servers.link(n, 1));
    assert_eq!(cluster.shown(ann), ["rob was bob", "eve quit: Connection closed"]);
}

#[test]
fn first_connection_keeps_its_name_when_both_survive_a_partition() {
    let (mut cluster, [_, bob]) = Cluster::in_tea(["ann", "bob"]);
    let first = cluster.state(0).account("bob");
    // Once all servers know that the others have the room, the partition causes no writes.
    cluster.pass_ms(200);
    cluster.servers.unlink(1);
    cluster.pass_ms(100);
    cluster.visitor(2, "bob");
    [0, 2].into_iter().for_each(|n| cluster.servers.link(n, 1));
    assert!(cluster.synchronizes(bob));
    for n in 0..3 {
        assert_eq!(cluster.state(n).account("bob"), first);
        assert_eq!(cluster.state(n).members(RoomId::public("tea")).count(), 3);
    }
}
