//! Visitors as members: private rooms, kicks, bans, and the rooms that they found.

use super::cluster::{Client, Cluster, NOTHING};
use crate::chat::features::Kick;
use crate::chat::features::account::login::{LoggedIn, Login};
use crate::chat::features::account::register::RegisterAccount;
use crate::chat::features::moderation::admit::AdmitUser;
use crate::chat::features::moderation::ban::{Ban, BanAction};
use crate::chat::features::room::flags::SetArchived;
use crate::chat::features::room::group::CreateGroup;
use crate::chat::features::room::leave::LeaveRoom;
use crate::chat::features::room::policy::{Door, SetRoom};
use crate::chat::features::user_ref::UserRef;
use crate::chat::tests::world::room;
use crate::types::id::RoomId;
use crate::types::secret::Secret;
use crate::wire::session::ROOMS_OPEN_MAX;

fn tea() -> RoomId {
    RoomId::public("tea")
}

fn leave(cluster: &mut Cluster, client: Client, room: &str) {
    cluster.submit(client, &LeaveRoom { room: room.into(), reason: String::new() });
}

fn kick(cluster: &mut Cluster, by: Client, nick: &str) {
    let room = "tea".into();
    let nick = nick.into();
    let reason = "out".into();
    cluster.request(by, |request, _| Kick { request, room, nick, reason }.into());
}

fn is_member(cluster: &Cluster, nick: &str) -> bool {
    let on = |n| cluster.state(n).is_member(tea(), cluster.state(n).account(nick).unwrap());
    assert!(on(0) == on(1) && on(1) == on(2), "the servers disagree about {nick}");
    on(0)
}

fn founder(cluster: &Cluster) -> String {
    cluster.state(2).display_name(cluster.state(2).founder(tea()).unwrap())
}

#[test]
fn kicked_visitor_is_out_until_they_rejoin() {
    let (mut cluster, [ann, bob, eve]) = Cluster::in_tea(["ann", "bob", "eve"]);
    kick(&mut cluster, ann, "bob");
    assert_eq!(cluster.shown(bob), ["ann kicks bob: out", "out of tea: ann, out"]);
    assert!(!is_member(&cluster, "bob"));
    cluster.post_nick(bob, "rob");
    cluster.join(bob, "tea");
    assert_eq!(cluster.shown(eve), ["ann kicks bob: out", "rob joined"]);
    assert!(is_member(&cluster, "rob"));
}

#[test]
fn kick_that_lost_to_a_later_join_is_followed_by_that_join() {
    let (mut cluster, [ann, _, eve]) = Cluster::in_tea(["ann", "bob", "eve"]);
    cluster.servers.unlink(2);
    kick(&mut cluster, ann, "eve");
    cluster.pass_ms(100);
    leave(&mut cluster, eve, "tea");
    cluster.join(eve, "tea");
    cluster.take(eve);
    (0..2).for_each(|n| cluster.servers.link(n, 2));
    cluster.pass_ms(2000);
    assert_eq!(cluster.shown(eve), ["ann kicks eve: out", "entered tea: @ann bob eve"]);
    assert!(is_member(&cluster, "eve"));
}

#[test]
fn ban_keeps_out_the_next_visitor_from_that_address() {
    let (mut cluster, [ann, bob]) = Cluster::in_tea(["ann", "bob"]);
    let action = BanAction::Banned { for_ms: 0, reason: String::new() };
    cluster.submit(ann, &Ban { room: tea(), whom: UserRef::Nick("bob".into()), sentence: action });
    cluster.join(bob, "tea");
    assert!(!is_member(&cluster, "bob"));
    for (nick, address, is_admitted) in [("rob", 1, false), ("cat", 9, true)] {
        cluster.set_address(address);
        let next = cluster.visitor(2, nick);
        cluster.join(next, "tea");
        assert_eq!(is_member(&cluster, nick), is_admitted);
    }
}

#[test]
fn admission_to_a_private_room_is_good_for_one_join() {
    let (mut cluster, [ann]) = Cluster::in_tea(["ann"]);
    cluster.submit(
        ann,
        &SetRoom { room: tea(), door: Some(Door::Invited), listing: None, writers: None },
    );
    let bob = cluster.visitor(1, "bob");
    cluster.join(bob, "tea");
    assert!(!is_member(&cluster, "bob"));
    cluster.submit(ann, &AdmitUser { room: tea(), whom: UserRef::Nick("bob".into()) });
    cluster.join(bob, "tea");
    assert!(is_member(&cluster, "bob"));
    leave(&mut cluster, bob, "tea");
    // Enough other rooms that a visit has to be forgotten.
    for n in 0..ROOMS_OPEN_MAX {
        cluster.join(bob, &format!("r{n}"));
        leave(&mut cluster, bob, &format!("r{n}"));
        cluster.servers.advance(std::time::Duration::from_millis(50));
    }
    assert!(!cluster.shown(bob).iter().skip(1).any(|line| line.starts_with("refused")));
    cluster.post_message(ann, room("tea"), "secret");
    assert_eq!(cluster.shown(bob), NOTHING);
    cluster.join(bob, "tea");
    assert!(!is_member(&cluster, "bob"));
}

#[test]
fn visitor_who_is_added_to_a_group_leaves_no_membership_behind() {
    let mut cluster = Cluster::new();
    let (ann, _) = cluster.guest(0, "ann");
    let bob = cluster.visitor(1, "bob");
    cluster.submit(
        ann,
        &CreateGroup { name: Some("den".into()), people: vec![UserRef::Nick("bob".into())] },
    );
    cluster.join(bob, "den");
    assert_eq!(cluster.shown(bob), ["entered den: @ann bob"]);
    cluster.quit(bob, "");
    assert_eq!(cluster.state(0).members(cluster.state(0).find("den").unwrap()).count(), 1);
}

#[test]
fn registered_visitor_creates_a_group_at_a_server_that_missed_the_registration() {
    let mut cluster = Cluster::new();
    cluster.guest(0, "bob");
    let ann = cluster.visitor(1, "ann");
    cluster.servers.is_partitioned = true;
    let password = || Secret::new("correct horse");
    let device = || String::from("IRC");
    cluster.submit(
        ann,
        &RegisterAccount { name: "ann".into(), password: password(), device: device() },
    );
    cluster.pass_ms(5_000);
    let login = cluster.connect(1);
    cluster.submit(login, &Login { name: "ann".into(), password: password(), device: device() });
    cluster.pass_ms(5_000);
    let token = cluster.updates::<LoggedIn>(login).remove(0).token;
    let ann = cluster.start(0, None, &token);
    let people = vec![UserRef::Nick("bob".into())];
    cluster.submit(ann, &CreateGroup { name: Some("den".into()), people });
    cluster.pass_ms(5_000);
    assert_eq!(cluster.state(0).members(cluster.state(0).find("den").unwrap()).count(), 2);
}

#[test]
fn room_passes_to_an_account_then_to_whoever_joined_first() {
    let (mut cluster, [ann, bob, eve]) = Cluster::in_tea(["ann", "bob", "eve"]);
    cluster.quit(ann, "");
    assert_eq!(founder(&cluster), "bob");
    let (cat, _) = cluster.guest(0, "cat");
    cluster.join(cat, "tea");
    cluster.disconnect(bob);
    assert_eq!(founder(&cluster), "cat");
    leave(&mut cluster, cat, "tea");
    cluster.disconnect(cat);
    cluster.quit(eve, "");
    assert_eq!(founder(&cluster), "cat", "an account keeps its rooms");
}

#[test]
fn empty_room_passes_to_the_next_user_who_joins() {
    let (mut cluster, [ann]) = Cluster::in_tea(["ann"]);
    cluster.quit(ann, "");
    let bob = cluster.visitor(1, "bob");
    cluster.join(bob, "tea");
    assert_eq!(founder(&cluster), "bob");
    cluster.quit(bob, "");
    let (cat, _) = cluster.guest(0, "cat");
    cluster.join(cat, "tea");
    assert_eq!(founder(&cluster), "cat");
}

#[test]
fn synchronize_waits_for_a_transfer_on_a_slow_local_disk() {
    for is_linked in [true, false] {
        let (mut cluster, [ann]) = Cluster::in_tea(["ann"]);
        cluster.quit(ann, "");
        let bob = cluster.visitor(2, "bob");
        cluster.servers.stalled_disk = Some(2);
        cluster.join(bob, "tea");
        if !is_linked {
            cluster.servers.unlink(2);
        }
        assert!(!cluster.synchronizes(bob));
        cluster.servers.stalled_disk = None;
        assert!(cluster.is_done(bob));
        assert_eq!(founder(&cluster), "bob");
    }
}

#[test]
fn archived_rooms_do_not_count_towards_a_gateways_open_rooms() {
    let mut cluster = Cluster::new();
    let (ann, welcome) = cluster.guest(0, "ann");
    let irc = cluster.start(0, None, &welcome.token);
    cluster.outcome(irc).unwrap();
    let is_refused = |cluster: &mut Cluster, room: &str| {
        cluster.servers.advance(std::time::Duration::from_secs(2));
        cluster.join(irc, room);
        cluster.shown(irc).iter().any(|line| line.starts_with("refused"))
    };
    assert!((0..ROOMS_OPEN_MAX).all(|n| !is_refused(&mut cluster, &format!("r{n}"))));
    assert!(is_refused(&mut cluster, "tea"));
    cluster.submit(ann, &SetArchived::new(RoomId::public("r0"), true));
    assert!(!is_refused(&mut cluster, "tea"));
}
