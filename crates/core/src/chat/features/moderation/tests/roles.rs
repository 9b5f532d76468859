//! Who can be given a role, and what ends with a user's full membership.

use crate::chat::features::Role;
use crate::chat::features::admin::tests::administrators::{ban, team};
use crate::chat::tests::cluster::{Cluster, User};
use crate::types::event::Rank;
use crate::types::id::RoomId;

fn promote_cid(cluster: &mut Cluster, moderator: &User, room: &str) -> String {
    cluster.request(moderator, |request, _| {
        Role { request, room: room.into(), nick: "cid".into(), rank: Rank::Op }.into()
    })
}

#[test]
fn banned_user_or_outsider_of_a_private_room_cannot_become_a_moderator() {
    let (mut cluster, [_, _, bob]) = team();
    let cid = cluster.guest(0, "cid");
    cluster.succeeds(&bob, &ban("lobby", "cid"));

    let response = promote_cid(&mut cluster, &bob, "lobby");
    assert!(response.ends_with("cid is banned; lift the ban first"), "{response}");
    let response = promote_cid(&mut cluster, &bob, "den");
    assert!(response.contains("cid is not a member of den"), "{response}");

    let state = cluster.converged();
    for room in ["lobby", "den"] {
        assert_eq!(state.rank(RoomId::public(room), cid.account), Rank::Member);
    }
}
