//! A visitor's admission, name and registration.

use super::cluster::{Cluster, NOTHING};
use crate::chat::features::Mark;
use crate::chat::features::account::api_tokens::CreateApiToken;
use crate::chat::features::account::delete::DeleteAccount;
use crate::chat::features::account::login::{LoggedIn, Login};
use crate::chat::features::account::register::RegisterAccount;
use crate::chat::features::account::reset::MakeResetLink;
use crate::chat::features::admin::appoint::Appoint;
use crate::chat::features::admin::owner::ClaimOwnership;
use crate::chat::features::admin::tests::owner::pass;
use crate::chat::features::members::activity::WatchNicks;
use crate::chat::tests::world::room;
use crate::io::{GuestPolicy, Input};
use crate::types::event::{Boot, Msg, Rank, RoomCreate};
use crate::types::id::RoomId;
use crate::types::mask;
use crate::types::secret::Secret;
use crate::wire::session::{Code, Item, Target};

#[test]
fn visitor_stores_only_rooms_and_messages_and_gets_no_token() {
    let (mut cluster, [ann]) = Cluster::in_tea(["ann"]);
    let bob = cluster.start(1, Some("bob"), &[]);
    assert!(cluster.outcome(bob).unwrap().token.is_empty());
    cluster.join(bob, "tea");
    cluster.post_message(ann, room("tea"), "hello");
    cluster.post_nick(bob, "rob");
    cluster.settle();
    let mut entries = cluster.take(bob).into_iter().filter_map(|item| match &*item {
        Item::Event(shown) => Some((shown.line.event.room, shown.line.key())),
        _ => None,
    });
    let shown = vec![entries.next().unwrap()];
    cluster.request(bob, |request, _| Mark { request, shown }.into());
    cluster.servers.input(1, Input::Drain);
    cluster.servers.input(1, Input::Resume);
    cluster.pass_ms(3000);
    assert!(!cluster.take(bob).iter().any(|item| matches!(**item, Item::Token(_))));
    cluster.submit(bob, &CreateApiToken::new("bot".into()));
    assert_eq!(cluster.shown(bob), ["refused: you need an account for that; register first"]);
    cluster.quit(bob, "");
    let entries = cluster.servers.disks[2].logs.values().flatten();
    let kinds: Vec<_> =
        entries.map(|entry| entry.event.kind).filter(|it| *it != Boot::KIND).collect();
    assert_eq!(kinds, [RoomCreate::KIND, Msg::KIND]);
    assert_eq!(cluster.state(2).accounts(), 0);
}

#[test]
fn visitor_obeys_the_guest_policy() {
    let mut cluster = Cluster::new();
    cluster.source.guests = GuestPolicy::Refused;
    let ann = cluster.start(0, Some("ann"), &[]);
    assert!(cluster.outcome(ann).unwrap_err().reason.contains("guests are not allowed"));
}

#[test]
fn gateway_is_refused_while_a_server_is_older() {
    let mut cluster = Cluster::new();
    cluster.servers.unlink(2);
    cluster.servers.minor = 3;
    cluster.servers.link(0, 2);
    let client = cluster.start(0, Some("ann"), &[]);
    let refused = cluster.outcome(client).unwrap_err();
    assert_eq!(refused.code, Code::Forbidden);
    assert!(refused.reason.contains("s3 runs an older version"), "{refused:?}");
}

#[test]
fn name_is_taken_on_every_server_until_its_visitor_is_gone() {
    let (mut cluster, [ann, bob]) = Cluster::in_tea(["ann", "bob"]);
    cluster.guest(0, "cat");
    for nick in ["ANN", "cat"] {
        let late = cluster.start(2, Some(nick), &[]);
        assert!(cluster.outcome(late).unwrap_err().reason.contains("is taken"));
    }
    let (dan, _) = cluster.guest(2, "dan");
    cluster.post_nick(dan, "ann");
    assert_eq!(cluster.shown(dan), ["refused: \"ann\" is taken; choose another nick"]);
    cluster.quit(ann, "");
    cluster.disconnect(bob);
    cluster.visitor(2, "ann");
    cluster.visitor(2, "bob");
}

#[test]
fn one_of_three_racers_gets_a_name_and_the_others_are_never_seen() {
    let (mut cluster, [eve]) = Cluster::in_tea(["eve"]);
    cluster.submit(eve, &WatchNicks(vec!["ann".into()]));
    let racers = [0, 1, 2].map(|server| cluster.start(server, Some("ann"), &[]));
    let winners: Vec<_> = racers.into_iter().filter_map(|it| cluster.outcome(it).ok()).collect();
    assert_eq!(winners.len(), 1);
    assert!((0..3).all(|n| cluster.state(n).account("ann") == Some(winners[0].account)));
    assert_eq!(cluster.shown(eve), ["watched ann Online"]);
}

#[test]
fn loser_of_a_rename_keeps_their_name() {
    let (mut cluster, [ann, bob, eve]) = Cluster::in_tea(["ann", "bob", "eve"]);
    cluster.post_nick(ann, "new");
    cluster.servers.now.wall_ms += 1;
    cluster.post_nick(bob, "new");
    assert_eq!(cluster.shown(eve), ["new was ann"]);
    assert!(cluster.shown(bob).contains(&"refused: \"new\" is taken; choose another nick".into()));
    cluster.post_nick(bob, "BOB");
    cluster.post_nick(bob, "BOB");
    assert_eq!(cluster.shown(eve), ["BOB was bob"]);
}

#[test]
fn account_beats_a_visitor_who_races_it() {
    let mut cluster = Cluster::new();
    let (bob, welcome) = cluster.guest(1, "bob");
    let ann = cluster.start(0, Some("ann"), &[]);
    cluster.post_nick(bob, "ann");
    assert!(cluster.outcome(ann).is_err());
    assert_eq!(cluster.state(0).account("ann"), Some(welcome.account));
}

#[test]
fn later_visitor_gets_a_suffix_after_a_partition() {
    let mut cluster = Cluster::new();
    cluster.servers.unlink(2);
    let first = cluster.visitor(2, "ann");
    cluster.pass_ms(100);
    let second = cluster.start(0, Some("ann"), &[]);
    let account = cluster.outcome(second).unwrap().account;
    (0..2).for_each(|n| cluster.servers.link(n, 2));
    assert_eq!(cluster.shown(first), NOTHING);
    let suffixed = cluster.state(1).nick(account).unwrap();
    assert!(suffixed.starts_with("ann~"), "{suffixed}");
    assert_eq!(cluster.shown(second), [format!("{suffixed} was ann")]);
    cluster.quit(first, "");
    assert_eq!(cluster.shown(second), [format!("ann was {suffixed}")]);
}

#[test]
fn next_holder_of_a_name_has_the_same_host_and_nothing_else() {
    let (mut cluster, [ann, bob]) = Cluster::in_tea(["ann", "bob"]);
    let [of_ann, before] = ["ann", "bob"].map(|nick| cluster.state(0).account(nick).unwrap());
    cluster.post_message(ann, Target::Nick("bob".into()), "psst");
    assert_eq!(cluster.shown(bob), ["ann to bob: psst"]);
    cluster.quit(bob, "");
    let again = cluster.visitor(2, "bob");
    let after = cluster.state(0).account("bob").unwrap();
    assert_eq!(cluster.shown(again), NOTHING);
    assert_ne!(before, after);
    assert_eq!(mask::host(before), mask::host(after));
    assert_ne!(mask::host(of_ann), mask::host(after));
    assert!(cluster.state(0).display_name(before).starts_with("bob~"));
    cluster.take(ann);
    cluster.post_message(ann, Target::Account(before), "still there?");
    assert_eq!(cluster.shown(ann), ["refused: there is no such account"]);
}

#[test]
fn owner_can_erase_visitors_but_not_hand_them_the_chat() {
    let (mut cluster, [ann, bob, eve]) = Cluster::in_tea(["ann", "bob", "eve"]);
    let (owner, _) = cluster.guest(0, "olga");
    cluster.submit(owner, &ClaimOwnership { secret: pass(0) });
    cluster.take(owner);
    let ids = ["bob", "eve"].map(|nick| cluster.state(0).account(nick).unwrap());
    cluster
        .submit(owner, &Appoint { room: RoomId::cluster(), account: ids[0], rank: Rank::Founder });
    cluster.submit(owner, &MakeResetLink { account: ids[0] });
    assert_eq!(
        cluster.shown(owner),
        ["refused: bob has no account; ask them to register first"; 2]
    );
    for spammer in [bob, eve] {
        cluster.post_message(spammer, room("tea"), "spam");
    }
    cluster.quit(eve, "");
    cluster.take(ann);
    for account in ids {
        cluster.submit(owner, &DeleteAccount::new(account, true));
    }
    cluster.pass_ms(3000);
    assert_eq!(cluster.shown(ann), ["bob quit: Account deleted"]);
    assert_eq!(cluster.state(2).sum(RoomId::public("tea")).messages, 0);
    cluster.visitor(2, "bob");
}

#[test]
fn registration_keeps_the_id_rooms_and_session() {
    let (mut cluster, [ann, bob]) = Cluster::in_tea(["ann", "bob"]);
    let account = cluster.state(0).account("ann").unwrap();
    let tea = RoomId::public("tea");
    let name = String::from("ann");
    let password = Secret::new("correct horse");
    let device = String::from("IRC");
    cluster.submit(
        ann,
        &RegisterAccount { name: name.clone(), password: password.clone(), device: device.clone() },
    );
    assert!(cluster.is_done(ann));
    cluster.post_message(ann, room("tea"), "hello");
    cluster.quit(ann, "bye");
    assert_eq!(cluster.shown(bob), ["ann Registered", "ann: hello", "ann Offline"]);
    let restarted = crate::chat::state::ReplicatedState::load(&cluster.servers.disks[2].load());
    assert!(restarted.is_member(tea, account) && restarted.founder(tea) == Some(account));

    let login = cluster.connect(2);
    cluster.submit(login, &Login { name, password, device });
    let token = cluster.updates::<LoggedIn>(login).remove(0).token;
    let back = cluster.start(2, None, &token);
    assert_eq!(cluster.outcome(back).unwrap().account, account);
    assert_eq!(cluster.shown(back), ["entered tea: @ann bob"]);
    assert_eq!(cluster.shown(bob), ["ann Online"]);
}
