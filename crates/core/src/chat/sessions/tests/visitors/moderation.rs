//! Ways around being read-only.

use super::cluster::Cluster;
use crate::chat::features::Role;
use crate::chat::features::moderation::quiet::SetReadOnly;
use crate::chat::features::room::leave::LeaveRoom;
use crate::chat::features::user_ref::UserRef;
use crate::chat::rooms::members::Switch;
use crate::types::event::Rank;
use crate::types::id::RoomId;

fn read_only(nick: &str, to: Switch) -> SetReadOnly {
    SetReadOnly { room: RoomId::public("tea"), whom: UserRef::Nick(nick.into()), to }
}

#[test]
fn read_only_user_leaves_and_quits_without_a_reason() {
    for (to, reasons) in [(Switch::Off, 2), (Switch::On, 0)] {
        let (mut cluster, [ann, bob, eve]) = Cluster::in_tea(["ann", "bob", "eve"]);
        ["bob", "eve"].into_iter().for_each(|nick| cluster.submit(ann, &read_only(nick, to)));
        cluster.submit(bob, &LeaveRoom { room: "tea".into(), reason: "spam".into() });
        cluster.quit(eve, "spam");
        let shown = cluster.shown(ann);
        assert_eq!(
            (shown.len(), shown.concat().matches("spam").count()),
            (2, reasons),
            "{shown:?}"
        );
    }
}

#[test]
fn read_only_moderator_cannot_lift_it() {
    let (mut cluster, [ann, bob]) = Cluster::in_tea(["ann", "bob"]);
    cluster.request(ann, |request, _| {
        Role { request, room: "tea".into(), nick: "bob".into(), rank: Rank::Op }.into()
    });
    cluster.submit(ann, &read_only("bob", Switch::On));
    cluster.take(bob);
    cluster.submit(bob, &read_only("bob", Switch::Off));
    assert_eq!(cluster.shown(bob), ["refused: only another moderator can let you post again"]);
}
