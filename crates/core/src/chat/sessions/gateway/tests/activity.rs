//! The updates that gateway sessions receive about users, and their order.

use super::cluster::{Cluster, NOTHING};
use crate::chat::features::account::delete::DeleteAccount;
use crate::chat::features::members::activity::{WATCHED_NICKS_MAX, WatchNicks};
use crate::chat::features::members::away::SetAway;
use crate::chat::features::members::profile::{Profile, SetProfile};
use crate::chat::features::room::leave::LeaveRoom;
use crate::chat::features::room::policy::{Door, SetRoom};
use crate::chat::tests::world::room;
use crate::io::Input;
use crate::types::id::RoomId;

#[test]
fn neighbors_hear_of_each_change_once() {
    let (mut cluster, [ann]) = Cluster::in_tea(["ann"]);
    let bob = cluster.visitor(1, "bob");
    let stranger = cluster.visitor(0, "eve");
    cluster.join(ann, "cake");
    cluster.take(ann);
    for room in ["tea", "cake", "cake"] {
        cluster.join(bob, room);
    }
    assert_eq!(cluster.shown(bob), ["entered tea: @ann bob", "entered cake: @ann bob"]);
    cluster.post_nick(bob, "rob");
    for reason in [Some("lunch"), Some("lunch"), None] {
        cluster.submit(bob, &SetAway { why: reason.map(String::from) });
    }
    cluster.submit(bob, &SetProfile(Profile { real_name: "Robert".into(), ..Profile::default() }));
    cluster.submit(bob, &LeaveRoom { room: "cake".into(), reason: "full".into() });
    cluster.quit(bob, "bye");
    let expected = [
        "bob joined",
        "bob joined",
        "rob was bob",
        "rob away: Some(\"lunch\")",
        "rob away: None",
        "rob is Robert",
        "rob left: full",
        "rob quit: bye",
    ];
    assert_eq!(cluster.shown(ann), expected);
    assert_eq!(cluster.shown(stranger), NOTHING);
}

#[test]
fn account_has_its_rooms_on_every_device_and_never_quits() {
    let (mut cluster, [ann]) = Cluster::in_tea(["ann"]);
    let (web, welcome) = cluster.guest(1, "bob");
    let irc = cluster.start(2, None, &welcome.token);
    cluster.outcome(irc).unwrap();
    cluster.join(web, "tea");
    cluster.post_nick(web, "rob");
    cluster.settle();
    cluster.submit(irc, &LeaveRoom { room: "tea".into(), reason: "later".into() });
    assert_eq!(cluster.shown(irc), ["entered tea: @ann bob", "rob was bob", "rob left: later"]);
    assert_eq!(cluster.shown(ann), ["bob joined", "rob was bob", "rob left: later"]);
    cluster.submit(irc, &LeaveRoom { room: "tea".into(), reason: String::new() });
    assert_eq!(cluster.shown(irc), ["refused: you are not in tea"]);

    cluster.join(irc, "tea");
    cluster.disconnect(web);
    cluster.disconnect(irc);
    cluster.pass_ms(29_000);
    assert_eq!(cluster.shown(ann), ["rob joined"]);
    cluster.pass_ms(2000);
    assert_eq!(cluster.shown(ann), ["rob Offline"]);
}

#[test]
fn deleted_account_quits() {
    let (mut cluster, [ann]) = Cluster::in_tea(["ann"]);
    let (bob, welcome) = cluster.guest(0, "bob");
    cluster.join(bob, "tea");
    cluster.submit(bob, &DeleteAccount::new(welcome.account, false));
    assert_eq!(cluster.shown(ann), ["bob joined", "bob quit: Account deleted"]);
}

#[test]
fn watcher_hears_of_a_name_and_nothing_of_its_rooms() {
    let mut cluster = Cluster::new();
    let eve = cluster.visitor(0, "eve");
    cluster.submit(eve, &WatchNicks(vec!["ANN".into(), "bob".into()]));
    let ann = cluster.visitor(1, "ann");
    cluster.join(ann, "den");
    let room = RoomId::public("den");
    let join_policy = Some(Door::Invited);
    cluster.submit(ann, &SetRoom { room, door: join_policy, listing: None, writers: None });
    cluster.submit(ann, &LeaveRoom { room: "den".into(), reason: String::new() });
    cluster.post_nick(ann, "amy");
    cluster.quit(ann, "");
    cluster.guest(2, "bob");
    assert_eq!(
        cluster.shown(eve),
        ["watched ann Online", "watched amy was ann", "watched bob Online"]
    );
    cluster.submit(eve, &WatchNicks(Vec::new()));
    cluster.visitor(1, "ann");
    cluster.submit(eve, &WatchNicks(vec!["x".into(); WATCHED_NICKS_MAX + 1]));
    assert_eq!(cluster.shown(eve), ["refused: you can watch at most 100 names"]);
}

#[test]
fn lost_connection_quits_after_its_last_message() {
    let (mut cluster, [ann, bob, _, eve]) = Cluster::in_tea(["ann", "bob", "cat", "eve"]);
    cluster.post_message(eve, room("tea"), "last words");
    cluster.servers.input(eve.0, Input::SessionDown(eve.1));
    for neighbor in [ann, bob] {
        assert_eq!(cluster.shown(neighbor), ["eve: last words", "eve quit: Connection closed"]);
    }
}

#[test]
fn synchronize_waits_for_linked_servers_but_not_for_long() {
    let (mut cluster, [ann]) = Cluster::in_tea(["ann"]);
    assert!(cluster.synchronizes(ann));
    cluster.servers.is_partitioned = true;
    assert!(cluster.synchronizes(ann), "nothing is new");
    cluster.post_message(ann, room("tea"), "hello");
    assert!(!cluster.synchronizes(ann));
    cluster.pass_ms(500);
    assert!(!cluster.is_done(ann));
    cluster.pass_ms(100);
    assert!(cluster.is_done(ann));

    cluster.post_message(ann, room("tea"), "again");
    assert!(!cluster.synchronizes(ann));
    cluster.servers.unlink(0);
    assert!(cluster.is_done(ann));
    cluster.post_message(ann, room("tea"), "alone");
    assert!(cluster.synchronizes(ann));
}
