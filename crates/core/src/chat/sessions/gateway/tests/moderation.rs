//! Ways around being read-only or suspended.

use chatty_protocol::features::account::settings::Switch;

use super::cluster::Cluster;
use crate::chat::features::Role;
use crate::chat::features::admin::owner::ClaimOwnership;
use crate::chat::features::admin::suspend::{Suspend, Term};
use crate::chat::features::admin::tests::owner::pass;
use crate::chat::features::moderation::quiet::SetReadOnly;
use crate::chat::features::room::leave::LeaveRoom;
use crate::chat::features::user_ref::UserRef;
use crate::types::event::Rank;
use crate::types::id::RoomId;
use crate::wire::session::Target;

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

#[test]
fn visitor_stays_read_only_after_reconnecting_until_it_is_lifted() {
    let (mut cluster, [ann, bob]) = Cluster::in_tea(["ann", "bob"]);
    cluster.submit(ann, &read_only("bob", Switch::On));
    cluster.disconnect(bob);
    cluster.pass_ms(1000);
    for (address, nick, can_post) in [(9, "eve", true), (1, "rob", false), (1, "bob", true)] {
        cluster.set_address(address);
        let visitor = cluster.visitor(2, nick);
        cluster.join(visitor, "tea");
        cluster.post_message(visitor, Target::Room("tea".into()), "spam");
        assert_eq!(cluster.shown(ann).concat().contains("spam"), can_post, "{nick}");
        cluster.submit(ann, &read_only(nick, Switch::Off));
    }
}

#[test]
fn visitor_stays_suspended_on_every_server_until_it_is_lifted() {
    let (mut cluster, [_]) = Cluster::in_tea(["bob"]);
    let (owner, _) = cluster.guest(0, "ann");
    cluster.submit(owner, &ClaimOwnership { secret: pass(0) });
    cluster.pass_ms(2000);
    let account = cluster.state(0).account("bob").unwrap();
    for (term, expected) in [(Term::ForGood, [false, false, true]), (Term::Over, [true; 3])] {
        cluster.submit(owner, &Suspend { account, term, reason: String::new() });
        cluster.pass_ms(1000);
        let admitted = [(0, "bob"), (0, "rob"), (9, "bob")].map(|(address, nick)| {
            cluster.set_address(address);
            let visitor = cluster.start(1, Some(nick), &[]);
            let outcome = cluster.outcome(visitor);
            cluster.disconnect(visitor);
            outcome.is_ok()
        });
        assert_eq!(admitted, expected);
    }
}
