//! Default rooms and favourites on three servers.

use crate::chat::features::account::delete::DeleteAccount;
use crate::chat::features::account::favourites::{Favourites, SetFavourite, favourites_of};
use crate::chat::features::room::add::AddMember;
use crate::chat::features::room::defaults::{DefaultRooms, SetDefaultRoom};
use crate::chat::features::room::flags::SetArchived;
use crate::chat::features::room::leave::LeaveRoom;
use crate::chat::features::room::naming::{DeleteRoom, RenameRoom};
use crate::chat::features::room::policy::{Door, SetRoom};
use crate::chat::features::timeline::conversations::{ConversationsUpdate, FollowAccount};
use crate::chat::features::user_ref::UserRef;
use crate::chat::tests::cluster::{Cluster, User};
use crate::chat::tests::world::room;
use crate::types::id::RoomId;

fn make_default(cluster: &mut Cluster, owner: &User, name: &str) -> RoomId {
    cluster.send(owner, &room(name), "welcome");
    cluster.succeeds(owner, &SetDefaultRoom::new(RoomId::public(name), true));
    RoomId::public(name)
}

/// A user's rooms after they have loaded their list.
fn rooms_of(cluster: &mut Cluster, user: &User) -> Vec<RoomId> {
    cluster.succeeds(user, &FollowAccount {});
    cluster.converged().memberships(user.account).collect()
}

#[test]
fn only_newcomers_join_a_default_room_and_only_once() {
    let (mut cluster, owner) = Cluster::new();
    let ann = cluster.guest(1, "ann");
    let news = make_default(&mut cluster, &owner, "news");
    assert!(cluster.submit(&ann, &SetDefaultRoom::new(news, false)).starts_with("Forbidden"));
    assert_eq!(rooms_of(&mut cluster, &ann), []);
    let bob = cluster.guest(2, "bob");
    assert_eq!(rooms_of(&mut cluster, &bob), [news]);
    assert_eq!(cluster.update::<ConversationsUpdate>().conversations[0].room, news);
    cluster.succeeds(&bob, &LeaveRoom { room: "news".into(), reason: String::new() });
    assert_eq!(rooms_of(&mut cluster, &bob), []);
}

#[test]
fn default_room_survives_a_rename_but_must_stay_public_and_in_use() {
    let (mut cluster, owner) = Cluster::new();
    let all = ["a", "b", "c", "d", "e"].map(|name| make_default(&mut cluster, &owner, name));
    let ann = cluster.guest(1, "ann");
    cluster.succeeds(&ann, &FollowAccount {});
    assert_eq!(cluster.update::<DefaultRooms>().rooms, all);
    let [renamed, dropped, private, archived, deleted] = all;
    cluster.succeeds(&owner, &SetDefaultRoom::new(dropped, false));
    cluster.pass(1500);
    cluster.succeeds(&owner, &RenameRoom { room: renamed, name: "news".into() });
    cluster.succeeds(
        &owner,
        &SetRoom { room: private, door: Some(Door::Invited), listing: None, writers: None },
    );
    cluster.succeeds(&owner, &SetArchived::new(archived, true));
    cluster.succeeds(&owner, &DeleteRoom { room: deleted });
    for room in [private, archived, deleted] {
        assert!(cluster.submit(&owner, &SetDefaultRoom::new(room, true)).starts_with("Invalid"));
    }
    let bob = cluster.guest(2, "bob");
    assert_eq!(rooms_of(&mut cluster, &bob), [renamed]);
    cluster.received = cluster.take(&ann);
    assert_eq!(cluster.update::<DefaultRooms>().rooms, [renamed]);
}

#[test]
fn deletion_erases_favourites_and_overrides_changes_across_a_partition() {
    let (mut cluster, owner) = Cluster::new();
    let ann = cluster.guest(2, "ann");
    let bob = cluster.guest(2, "bob");
    let [tea, news] = ["tea", "news"].map(RoomId::public);
    cluster.send(&bob, &room("tea"), "hello");
    cluster.succeeds(&ann, &FollowAccount {});
    cluster.succeeds(&ann, &SetFavourite::new(tea, true));
    cluster.succeeds(&ann, &SetFavourite::new(news, true));
    cluster.pass(1500);
    cluster.succeeds(&ann, &SetFavourite::new(news, false));
    assert_eq!(favourites_of(&cluster.converged(), ann.account), Some(Favourites::new(vec![tea])));
    cluster.received = cluster.take(&ann);
    assert_eq!(cluster.update::<Favourites>().rooms, [tea]);

    cluster.isolate_third();
    cluster.succeeds(&owner, &DeleteAccount::new(ann.account, false));
    cluster.succeeds(&ann, &SetFavourite::new(news, true));
    cluster.succeeds(&bob, &AddMember::new(tea, UserRef::Account(ann.account)));
    cluster.heal();
    let state = cluster.converged();
    assert_eq!(
        (favourites_of(&state, ann.account), state.is_member(tea, ann.account)),
        (None, false)
    );
}
