//! Imported direct conversations.

use super::*;
use crate::chat::features::Close;
use crate::chat::features::account::push::notifies_all;
use crate::chat::features::room::directory::ListAllRooms;
use crate::chat::features::room::group::GroupMembers;
use crate::chat::features::room::imported_direct::{
    DirectState, ImportedDirect, ReadDirectHistory,
};
use crate::chat::sessions::gateway::activity::channels_of;
use crate::io::{Input, Output};
use crate::kit;
use crate::store::Selection;
use crate::types::id::RequestId;
use crate::types::time::Key;
use crate::wire::session::{CloseMode, Item};

fn newest(cluster: &mut Cluster, user: &User, peer: &User) -> String {
    let selection = Selection::Before { key: Key::MAX, limit: 9 };
    cluster.submit(user, &ReadDirectHistory::new(peer.account, selection))
}

/// The last state that a following user was sent.
fn reported(cluster: &mut Cluster, user: &User) -> DirectState {
    cluster.pass(500);
    cluster.received = cluster.take(user);
    cluster.update::<ImportedDirect>().state
}

#[test]
fn history_follows_assignments_and_members() {
    let (mut cluster, olga) = Cluster::new();
    let [ann, bob, eve] = ["ann", "bob", "eve"].map(|nick| cluster.guest(1, nick));
    let old = room(Direct, "old", &["ann", "bob"]);
    // As 0.2.0 left it.
    cluster.import(0, &[&ImportedRoom { kind: Private, ..old.clone() }]);
    cluster.old_message(&old, "bob", "then");
    cluster.assign(&olga, "ann", &ann);
    cluster.succeeds(&ann, &FollowAccount {});
    assert!(cluster.submit(&ann, &ListAllRooms::default()).contains("old"));
    cluster.import(0, &[&old]);
    assert_eq!(reported(&mut cluster, &ann), DirectState::Waiting);
    assert_eq!(cluster.update::<GroupMembers>().others, [(identity("bob"), "bob".into())]);
    assert!(!cluster.submit(&ann, &ListAllRooms::default()).contains("old"));
    let events = cluster.events();
    cluster.import(2, &[&old]);
    assert_eq!(cluster.events(), events);

    cluster.assign(&olga, "bob", &eve);
    assert_eq!(newest(&mut cluster, &eve, &ann), "page bob: then");
    cluster.assign(&olga, "bob", &bob);
    let state = reported(&mut cluster, &ann);
    assert!(matches!(state, DirectState::History { peer, .. } if peer == bob.account));
    for (user, peer) in [(&eve, &ann), (&ann, &eve), (&olga, &ann)] {
        assert_eq!(newest(&mut cluster, user, peer), "page ");
    }
    let mut search = Search::new("then".into());
    search.within = Some(Target::Nick("ann".into()));
    cluster.succeeds(&bob, &search);
    assert_eq!(cluster.update::<SearchResults>().hits.len(), 1);

    let leave = |request, _| Close { request, room: "old".into(), mode: CloseMode::Leave }.into();
    cluster.request(&bob, leave);
    assert_eq!(reported(&mut cluster, &ann), DirectState::Group);
    assert_eq!(newest(&mut cluster, &bob, &ann), "page ");
}

#[test]
fn imported_conversation_is_no_shared_room_for_an_external_member() {
    let (mut cluster, olga) = Cluster::new();
    let [pia, dad] = ["pia", "dad"].map(|nick| cluster.guest(1, nick));
    let group = room(Direct, "group", &["pia", "dad", "max"]);
    let pair = room(Direct, "pair", &["pia", "dad"]);
    cluster.import(0, &[&group, &pair]);
    cluster.old_message(&group, "pia", "secret");
    cluster.old_message(&pair, "pia", "then");
    cluster.assign(&olga, "dad", &dad);
    let state = cluster.converged();
    let [group, pair] = [false, true].map(|is_pair| {
        let mut all = state.memberships(dad.account);
        let found = all.find(|room| (state.imported_members(*room).len() == 2) == is_pair);
        Target::Room(state.name(found.unwrap()).unwrap().into())
    });
    assert!(cluster.history(&dad, &group).contains("secret"));

    cluster.make_external(&olga, &dad, None);
    for has_pia_joined in [false, true] {
        if has_pia_joined {
            cluster.assign(&olga, "pia", &pia);
        }
        assert!(cluster.history(&dad, &group).starts_with("Forbidden"));
        for to in [&group, &pair] {
            let refusal = cluster.send(&dad, to, "hello");
            assert!(refusal.contains("external members can only"), "{to:?}: {refusal}");
        }
    }
    let refusal = cluster.send(&dad, &Target::Account(pia.account), "hello");
    assert!(refusal.contains("external members can only"), "{refusal}");
    assert!(cluster.send(&pia, &group, "@dad hello").contains("dad can't read this conversation"));
    assert_eq!(newest(&mut cluster, &dad, &pia), "page pia: then");

    let shared = room(Private, "class", &["pia", "dad", "max"]);
    cluster.import(0, &[&shared]);
    assert!(cluster.history(&dad, &group).contains("secret"), "Max need not have joined");
}

#[test]
fn notes_to_self_from_two_imports_page_without_gaps() {
    let (mut cluster, olga) = Cluster::new();
    let rooms = [room(Direct, "a", &["olga"]), room(Direct, "b", &["olga"])];
    cluster.import(0, &[&rooms[0], &rooms[1]]);
    cluster.assign(&olga, "olga", &olga);
    for (text, nth) in [0, 1, 1, 1, 2, 0, 0, 0, 2].into_iter().enumerate() {
        match rooms.get(nth) {
            Some(room) => _ = cluster.old_message(room, "olga", &text.to_string()),
            None => _ = cluster.send(&olga, &Target::Account(olga.account), &text.to_string()),
        }
    }
    for (is_forward, expected) in [(true, "012345678"), (false, "876543210")] {
        let mut key = if is_forward { Key::MIN } else { Key::MAX };
        let mut texts = String::new();
        for _ in 0..9 {
            let selection = match is_forward {
                true => Selection::RoomAfter { key, limit: 2 },
                false => Selection::RoomBefore { key, limit: 2 },
            };
            cluster.submit(&olga, &ReadDirectHistory::new(olga.account, selection));
            let page = cluster.received.iter().find_map(|item| match &**item {
                Item::Page(page) => Some(page.clone()),
                _ => None,
            });
            let mut page = page.unwrap();
            if !is_forward {
                page.lines.reverse();
            }
            texts.extend(page.lines.iter().filter_map(|line| line.event.text()));
            if !page.more {
                break;
            }
            key = page.lines.last().unwrap().key();
        }
        assert_eq!(texts, expected);
    }
}

#[test]
fn group_becomes_an_irc_channel_with_its_first_new_message() {
    let (mut cluster, olga) = Cluster::new();
    let group = room(Direct, "", &["olga", "ann", "bob"]);
    let outcomes = cluster.import(0, &[&group]);
    cluster.assign(&olga, "olga", &olga);
    cluster.succeeds(&olga, &FollowAccount {});
    assert_eq!(cluster.update::<ImportedDirect>().state, DirectState::Group);
    assert_eq!(cluster.update::<GroupMembers>().others.len(), 2);
    let state = cluster.converged();
    assert!(notifies_all(&state, olga.account, id(&group)));
    assert_eq!(channels_of(&state, olga.account).count(), 0);
    cluster.send(&olga, &world::room(created(&outcomes[0])), "hello");
    assert_eq!(channels_of(&cluster.converged(), olga.account).collect::<Vec<_>>(), [id(&group)]);
}

#[test]
fn page_omits_history_that_was_taken_away_during_the_read() {
    let (mut cluster, olga) = Cluster::new();
    let eve = cluster.guest(1, "eve");
    let notes = room(Direct, "", &["ann"]);
    cluster.import(0, &[&notes]);
    cluster.old_message(&notes, "ann", "secret");
    cluster.assign(&olga, "ann", &eve);
    assert_eq!(newest(&mut cluster, &eve, &eve), "page ann: secret");
    let read = ReadDirectHistory::new(eve.account, Selection::Before { key: Key::MAX, limit: 9 });
    let request = kit::feature_request(RequestId(99), Mid::default(), &read);
    cluster.servers.input(1, Input::Request(eve.session, request));
    let replica = cluster.servers.replicas[1].as_mut().unwrap();
    let Some(Output::Read(token, query)) = replica.poll_output() else { panic!("no read") };
    cluster.assign(&olga, "ann", &olga);
    let rows = cluster.servers.disks[1].read(&query);
    cluster.servers.input(1, Input::ReadDone(token, rows));
    cluster.pass(100);
    assert!(cluster.take(&eve).iter().any(|item| show(item) == "#99 page "));
}
