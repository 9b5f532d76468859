//! The visitors of a server that dies, stops or is cut off.

use super::cluster::{Cluster, NOTHING};
use crate::io::Input;
use crate::types::id::RoomId;

#[test]
fn visitors_of_a_dead_server_quit_after_six_minutes() {
    let (mut cluster, [_, bob, _]) = Cluster::in_tea(["ann", "bob", "eve"]);
    cluster.servers.kill(0);
    cluster.pass_ms(359_000);
    assert_eq!(cluster.shown(bob), NOTHING);
    cluster.pass_ms(1000);
    assert_eq!(cluster.shown(bob), ["ann quit: Connection closed"]);
    let rooms = cluster.rooms(2);
    assert_eq!(rooms.founder(RoomId::public("tea")), rooms.account("bob"));
}

#[test]
fn visitor_who_reconnects_from_the_same_address_was_never_gone() {
    let (mut cluster, [_, bob, _]) = Cluster::in_tea(["ann", "bob", "eve"]);
    cluster.servers.kill(0);
    let stranger = cluster.start(2, Some("ann"), &[]);
    assert!(cluster.outcome(stranger).is_err());
    cluster.set_address(0);
    let back = cluster.visitor(2, "ann");
    assert_eq!(cluster.shown(back), ["entered tea: @ann bob eve"]);
    cluster.pass_ms(361_000);
    assert_eq!(cluster.shown(bob), NOTHING);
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
fn later_connection_wins_when_both_survive_a_partition() {
    let (mut cluster, [ann, bob]) = Cluster::in_tea(["ann", "bob"]);
    cluster.servers.unlink(1);
    cluster.pass_ms(100);
    let later = cluster.visitor(2, "bob");
    [0, 2].into_iter().for_each(|n| cluster.servers.link(n, 1));
    assert_eq!(
        cluster.shown(bob),
        ["refused: you have connected to another server under this name"]
    );
    assert_eq!(cluster.shown(later), ["entered tea: @ann bob"]);
    assert_eq!(cluster.shown(ann), NOTHING);
}
