//! Finding and counting users.

use super::cluster::{Client, Cluster, NOTHING};
use crate::chat::features::members::lookup::{CountUsers, FindUsers, UserCounts, UserList};
use crate::chat::features::members::profile::{Profile, SetProfile};
use crate::chat::features::room::policy::{Door, Listing, SetRoom};
use crate::types::id::RoomId;

/// The names that a lookup finds, each followed by its rooms.
fn find(cluster: &mut Cluster, client: Client, lookup: FindUsers) -> Vec<String> {
    cluster.submit(client, &lookup);
    let found = cluster.updates::<UserList>(client).into_iter().flat_map(|list| list.users);
    let mut found: Vec<_> = found
        .map(|found| {
            found.rooms.iter().fold(found.user.nick, |line, (room, _)| format!("{line} {room}"))
        })
        .collect();
    found.sort();
    found
}

fn hide(cluster: &mut Cluster, client: Client) {
    cluster.submit(client, &SetProfile(Profile { invisible: true, ..Profile::default() }));
}

#[test]
fn invisible_user_is_found_by_neighbors_and_by_name() {
    let (mut cluster, [ann, bob]) = Cluster::in_tea(["ann", "bob"]);
    let eve = cluster.visitor(2, "eve");
    hide(&mut cluster, bob);
    let in_tea = FindUsers::InRoom("tea".into());
    let all = FindUsers::Matching("*".into());
    assert_eq!(find(&mut cluster, ann, in_tea.clone()), ["ann tea", "bob tea"]);
    assert_eq!(find(&mut cluster, eve, in_tea), ["ann tea"]);
    assert_eq!(find(&mut cluster, ann, all.clone()), ["ann", "bob", "eve"]);
    assert_eq!(find(&mut cluster, eve, all), ["ann", "eve"]);
    assert_eq!(find(&mut cluster, eve, FindUsers::Matching("A?n".into())), ["ann"]);
    let named = FindUsers::Named(["ANN", "bob", "nobody"].map(String::from).into());
    assert_eq!(find(&mut cluster, eve, named), ["ann tea", "bob"]);
}

#[test]
fn hidden_and_private_rooms_show_only_to_their_members() {
    let settings = [
        (Door::Open, Listing::Hidden),
        (Door::Invited, Listing::Hidden),
        (Door::Invited, Listing::Listed),
    ];
    for (join_policy, listing) in settings {
        let (mut cluster, [ann, bob]) = Cluster::in_tea(["ann", "bob"]);
        let eve = cluster.visitor(2, "eve");
        let room = RoomId::public("tea");
        let join_policy = Some(join_policy);
        let listing = Some(listing);
        cluster.submit(ann, &SetRoom { room, door: join_policy, listing, writers: None });
        let named = FindUsers::Named(vec!["ann".into()]);
        assert_eq!(find(&mut cluster, eve, FindUsers::InRoom("tea".into())), NOTHING);
        assert_eq!(find(&mut cluster, eve, named.clone()), ["ann"]);
        assert_eq!(find(&mut cluster, bob, named), ["ann tea"]);
    }
}

#[test]
fn former_holders_of_a_name_are_listed_newest_first() {
    let (mut cluster, [ann, bob]) = Cluster::in_tea(["ann", "bob"]);
    let first = cluster.state(0).account("bob");
    cluster.post_nick(bob, "rob");
    cluster.settle();
    let next = cluster.visitor(2, "Bob");
    cluster.submit(next, &SetProfile(Profile { real_name: "Robert".into(), ..Profile::default() }));
    cluster.quit(next, "");
    cluster.submit(ann, &FindUsers::Former("BOB".into()));
    let found = cluster.updates::<UserList>(ann).remove(0).users;
    let names = found.iter().map(|it| (it.user.nick.as_str(), it.user.profile.real_name.as_str()));
    assert_eq!(names.collect::<Vec<_>>(), [("Bob", "Robert"), ("bob", "")]);
    assert_eq!(Some(found[1].user.account), first);
}

#[test]
fn counts_cover_all_servers_and_drop_at_once() {
    let (mut cluster, [ann, bob, eve, dan]) = Cluster::in_tea(["ann", "bob", "eve", "dan"]);
    cluster.guest(1, "cat");
    hide(&mut cluster, bob);
    hide(&mut cluster, eve);
    cluster.quit(eve, "");
    cluster.quit(dan, "");
    cluster.submit(ann, &CountUsers);
    let expected = UserCounts { online: 3, invisible: 1, online_peak: 5, rooms: 1, servers: 3 };
    assert_eq!(cluster.updates::<UserCounts>(ann), [expected]);
    cluster.join(bob, "cake");
    cluster.submit(ann, &CountUsers);
    assert_eq!(cluster.updates::<UserCounts>(ann)[0].rooms, 2);
}
