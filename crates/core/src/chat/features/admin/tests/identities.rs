//! Imported rooms and identities in a cluster of three servers.

mod direct;

use std::collections::BTreeSet;
use std::time::Duration;

use crate::chat::features::account::delete::DeleteAccount;
use crate::chat::features::account::favourites::{FAVOURITES_MAX, SetFavourite, is_favourite};
use crate::chat::features::admin::appoint::Appoint;
use crate::chat::features::admin::identities::{
    AssignIdentity, HELD_MAX, IdentityList, ListIdentities, OwnIdentities,
};
use crate::chat::features::moderation::ban::{Ban, BanAction};
use crate::chat::features::room::group::CreateGroup;
use crate::chat::features::room::naming::{DeleteRoom, RenameRoom};
use crate::chat::features::room::policy::{Door, RoomRules, SetRoom};
use crate::chat::features::room::section::SetSection;
use crate::chat::features::timeline::annotations::{DeleteMessage, EditMessage};
use crate::chat::features::timeline::conversations::{ConversationsUpdate, FollowAccount};
use crate::chat::features::timeline::search::{Search, SearchResults};
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{Kick, Open, Topic, Who};
use crate::chat::import::rooms::ImportedRoomKind::{Direct, Private, Public};
use crate::chat::import::rooms::RoomOutcome::{Created, Exists, Skipped};
use crate::chat::import::rooms::{
    ImportError, ImportPreview, ImportedRoom, ImportedRoomKind, ImportedUser, RoomOutcome,
};
use crate::chat::tests::cluster::{Cluster, User, updates_of};
use crate::chat::tests::transcript::show;
use crate::chat::tests::world::{self, with_disk};
use crate::config::Limits;
use crate::kit::with;
use crate::replica::ImportedState;
use crate::types::event::{Body, Identity, Msg, Rank};
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::strings::name::check_direction;
use crate::types::time::Hlc;
use crate::wire::session::{Mode, Target, check_room};

const SOURCE: &str = "slack";

fn user(name: &str) -> ImportedUser {
    ImportedUser::new(format!("U-{name}"), name.into(), false)
}

fn identity(name: &str) -> AccountId {
    AccountId::imported(SOURCE, &user(name).id)
}

/// A room that its first member owns.
fn room(kind: ImportedRoomKind, name: &str, members: &[&str]) -> ImportedRoom {
    let members: Vec<ImportedUser> = members.iter().copied().map(user).collect();
    let owner = members.first().map(|owner| owner.id.clone());
    let room = ImportedRoom::new(format!("{kind:?}-{name}"), kind, name.into());
    ImportedRoom { owner, members, ..room }
}

fn id(room: &ImportedRoom) -> RoomId {
    RoomId::imported(SOURCE, &room.id)
}

fn created(outcome: &RoomOutcome) -> &str {
    let Created(name) = outcome else { panic!("{outcome:?}") };
    name
}

impl Cluster {
    /// Imports rooms and their members without a pause, and checks that a dry run predicts it.
    fn import(&mut self, server: usize, rooms: &[&ImportedRoom]) -> Vec<RoomOutcome> {
        let now = self.servers.now;
        let replica = self.servers.replicas[server].as_mut().unwrap();
        let mut preview = ImportPreview::default();
        let preview = |room: &&_| replica.preview_import_room(now, SOURCE, room, &mut preview);
        let expected: Vec<_> = rooms.iter().map(preview).map(Result::unwrap).collect();
        for member in rooms.iter().flat_map(|room| &room.members) {
            replica.import_user(now, SOURCE, member).unwrap();
        }
        let import = |room: &&_| replica.import_room(now, SOURCE, room).unwrap();
        let outcomes: Vec<_> = rooms.iter().map(import).collect();
        assert_eq!(outcomes, expected);
        self.pass(500);
        outcomes
    }

    /// Writes a message by an identity.
    fn old_message(&mut self, room: &ImportedRoom, author: &str, text: &str) -> Identity {
        let mid = Mid::at(1_000_000, self.next_id().into());
        let now = self.servers.now;
        let message = Identity { room: id(room), account: identity(author), mid };
        let body = Body::Msg(Msg { nick: author.into(), text: text.into() });
        let node = &mut self.servers.replicas[0].as_mut().unwrap().node;
        node.append(now, Hlc::default(), (message.room, message.account, mid), &body).unwrap();
        self.pass(500);
        message
    }

    #[track_caller]
    fn assign(&mut self, owner: &User, name: &str, to: &User) {
        self.succeeds(owner, &AssignIdentity::new(identity(name), Some(to.account)));
    }

    fn read(&mut self, user: &User, room: &str) -> String {
        self.history(user, &world::room(room))
    }

    fn events(&self) -> usize {
        self.servers.disks[0].logs.values().map(Vec::len).sum()
    }
}

#[test]
fn private_room_is_read_only_by_the_holders_of_its_members() {
    let (mut cluster, olga) = Cluster::new();
    let namesake = cluster.guest(1, "ann");
    let anna = cluster.guest(2, "anna");
    let public = room(Public, "plans", &["bob"]);
    let private = room(Private, "plans", &["ann"]);
    let outcomes = cluster.import(0, &[&public, &private]);
    let name = created(&outcomes[1]);
    assert!(created(&outcomes[0]) == "plans" && name.starts_with("plans-"), "{outcomes:?}");
    cluster.old_message(&public, "bob", "open");
    cluster.old_message(&private, "ann", "secret");

    let by_namesake = AssignIdentity::new(identity("ann"), Some(namesake.account));
    assert!(cluster.submit(&namesake, &by_namesake).starts_with("Forbidden"));
    assert!(cluster.submit(&namesake, &ListIdentities::default()).starts_with("Forbidden"));
    assert_eq!(cluster.read(&anna, name), "page ");
    cluster.assign(&olga, "ann", &anna);
    assert_eq!(cluster.read(&anna, name), "page ann: secret");
    for outsider in [&olga, &namesake] {
        assert_eq!(cluster.read(outsider, name), "page ");
        assert_eq!(cluster.read(outsider, "plans"), "page bob: open");
    }
    assert_eq!(cluster.read(&anna, "plans"), "page bob: open");
    assert_eq!(cluster.converged().founder(id(&private)), Some(anna.account));
}

#[test]
fn taken_and_reserved_names_get_suffixes_that_depend_on_no_other_room() {
    let names = |taken: &[&str]| {
        let (mut cluster, olga) = Cluster::new();
        for name in taken {
            cluster.submit(&olga, &CreateGroup { name: Some((*name).into()), people: Vec::new() });
        }
        // The private room keeps its former name reserved.
        let first = cluster.converged().find("plans").unwrap();
        cluster.succeeds(&olga, &RenameRoom { room: first, name: "other".into() });
        let rooms = [room(Public, "Plans", &[]), room(Private, "plans", &[])];
        let outcomes = cluster.import(1, &rooms.each_ref());
        assert_eq!(cluster.converged().find("plans"), Some(first));
        outcomes
    };
    let outcomes = names(&["plans"]);
    assert!(created(&outcomes[0]).starts_with("Plans-"), "{outcomes:?}");
    assert_eq!(names(&["plans", "plans-2", "plans-3"]), outcomes);
}

#[test]
fn every_room_gets_a_valid_name_of_its_own() {
    let (mut cluster, _) = Cluster::new();
    let mut rooms = vec![room(Direct, "", &["bob", "ann"]), room(Direct, "nobody", &[])];
    for name in ["x".repeat(64).as_str(), "שלום", "بيت٢", "שלוםann", "two words"] {
        rooms.extend([room(Public, name, &[]), room(Private, name, &[])]);
    }
    let outcomes = cluster.import(0, &rooms.iter().collect::<Vec<_>>());
    assert!(created(&outcomes[0]).starts_with("ann-bob-"), "{outcomes:?}");
    let all = cluster.converged();
    for (room, name) in rooms.iter().zip(outcomes.iter().map(created)) {
        assert_eq!(check_room(name).and(check_direction(name).map_err(String::from)), Ok(()));
        assert_eq!((all.find(name), all.name(id(room))), (Some(id(room)), Some(name)));
    }
}

#[test]
fn second_import_writes_nothing_and_undoes_nothing() {
    let (mut cluster, olga) = Cluster::new();
    let bob = cluster.guest(1, "bob");
    let tea = ImportedRoom { topic: "green".into(), ..room(Public, "tea", &["ann", "bob"]) };
    let gone = ImportedRoom { topic: "forget me".into(), ..room(Public, "gone", &["ann"]) };
    cluster.import(0, &[&tea, &gone]);
    cluster.assign(&olga, "bob", &bob);
    assert_eq!(cluster.converged().topic(id(&tea)), "green");
    // The cluster's owner moderates public rooms.
    let kick = |request, _| {
        Kick { request, room: "tea".into(), nick: "bob".into(), reason: String::new() }.into()
    };
    assert_eq!(cluster.request(&olga, kick), "done");
    cluster.succeeds(&olga, &RenameRoom { room: id(&tea), name: "coffee".into() });
    cluster.succeeds(&olga, &SetSection::new(id(&gone), "Layoffs".into()));
    assert!(cluster.is_stored("Layoffs"));
    cluster.succeeds(&olga, &DeleteRoom { room: id(&gone) });
    // One hourly pass replaces a deleted room's topic, and the next erases it on the other servers.
    (0..7300).for_each(|_| cluster.servers.advance(Duration::from_secs(1)));
    assert!(!cluster.is_stored("forget me"));
    assert!(!cluster.is_stored("Layoffs"));

    let before = cluster.events();
    let outcomes = cluster.import(2, &[&tea, &gone]);
    assert_eq!(outcomes, [Exists("coffee".into()), Skipped("the room was deleted".into())]);
    assert_eq!(cluster.events(), before);
    assert!(!cluster.converged().is_member(id(&tea), bob.account));
}

#[test]
fn import_on_a_server_that_missed_the_first_one_undoes_nothing() {
    let (mut cluster, olga) = Cluster::new();
    cluster.isolate_third();
    let tea = ImportedRoom { topic: "green".into(), ..room(Public, "tea", &["ann"]) };
    cluster.import(0, &[&tea]);
    let topic =
        |request, _| Topic { request, room: "tea".into(), text: Some(String::new()) }.into();
    cluster.request(&olga, topic);
    let join_policy = Some(Door::Invited);
    cluster.succeeds(
        &olga,
        &SetRoom { room: id(&tea), door: join_policy, listing: None, writers: None },
    );
    assert_eq!(cluster.import(2, &[&tea]), [Created("tea".into())]);
    cluster.heal();
    let state = cluster.converged();
    assert_eq!((RoomRules::of(&state, id(&tea)).door, state.topic(id(&tea))), (Door::Invited, ""));
}

#[test]
fn room_that_became_private_on_either_side_leaks_nothing() {
    let (mut cluster, olga) = Cluster::new();
    let tea = room(Public, "tea", &["ann"]);
    cluster.import(0, &[&tea]);
    let closed = ImportedRoom { kind: Private, ..tea.clone() };
    assert!(matches!(cluster.import(0, &[&closed])[..], [Skipped(_)]));
    let join_policy = Some(Door::Invited);
    cluster.succeeds(
        &olga,
        &SetRoom { room: id(&tea), door: join_policy, listing: None, writers: None },
    );
    assert_eq!(cluster.import(0, &[&closed]), [Exists("tea".into())]);
    cluster.import(0, &[&room(Public, "tea", &["ann", "eve"])]);
    assert_eq!(cluster.converged().imported_members(id(&tea)), [identity("ann")].into());
}

#[test]
fn holder_sees_the_rooms_at_once_with_nothing_unread_and_those_of_later_imports() {
    let (mut cluster, olga) = Cluster::new();
    let ann = cluster.guest(1, "ann");
    cluster.succeeds(&ann, &FollowAccount {});
    let den = room(Private, "den", &["ann", "bob"]);
    let other = room(Private, "other", &["bob"]);
    cluster.import(0, &[&den, &other]);
    cluster.old_message(&den, "bob", "hello");
    let listed = |cluster: &mut Cluster| {
        cluster.pass(1500);
        cluster.received = cluster.take(&ann);
        let updates = updates_of::<ConversationsUpdate>(&cluster.received);
        let all = updates.into_iter().flat_map(|update| update.conversations);
        all.map(|it| (it.room, it.unread)).collect::<BTreeSet<_>>()
    };
    assert_eq!(listed(&mut cluster), [].into());
    cluster.assign(&olga, "ann", &ann);
    assert_eq!(listed(&mut cluster), [(id(&den), 0)].into());
    assert_eq!(cluster.update::<OwnIdentities>().identities, [identity("ann")]);

    let new = room(Direct, "", &["bob", "ann"]);
    cluster.import(2, &[&den, &room(Private, "other", &["bob", "ann"]), &new]);
    assert_eq!(listed(&mut cluster), [(id(&other), 0), (id(&new), 0)].into());

    // Identities are nobody's fellow members, and can't be messaged.
    let who = cluster.request(&ann, |request, _| Who { request, room: "den".into() }.into());
    assert!(who.starts_with("in den: ann founder") && !who.contains("bob"), "{who}");
    for to in [Target::Nick("bob".into()), Target::Account(identity("bob"))] {
        assert!(cluster.send(&ann, &to, "hi").starts_with("Unknown"));
    }
    assert_eq!(cluster.converged().accounts(), 2);
}

#[test]
fn correcting_an_assignment_takes_everything_back() {
    let (mut cluster, olga) = Cluster::new();
    let eve = cluster.guest(1, "eve");
    let ann = cluster.guest(2, "ann");
    let den = room(Private, "den", &["ann"]);
    cluster.import(0, &[&den]);
    let message = cluster.old_message(&den, "ann", "secret");
    cluster.assign(&olga, "ann", &eve);
    cluster.succeeds(&eve, &FollowAccount {});
    let join = |request, _| Open { request, room: "den".into(), last: 0, mode: Mode::Join }.into();
    assert!(cluster.request(&eve, join).starts_with("open den"));

    cluster.assign(&olga, "ann", &ann);
    cluster.pass(1500);
    cluster.received = cluster.take(&eve);
    assert!(cluster.received.iter().any(|item| show(item).starts_with("out of den")));
    assert_eq!(cluster.update::<ConversationsUpdate>().gone, [id(&den)]);
    assert_eq!(cluster.update::<OwnIdentities>().identities, []);
    assert_eq!(cluster.read(&eve, "den"), "page ");
    assert!(cluster.submit(&eve, &DeleteMessage::new(message)).starts_with("Unknown"));
    assert_eq!(cluster.converged().members(id(&den)).collect::<Vec<_>>(), [ann.account]);

    cluster.succeeds(&olga, &AssignIdentity::new(identity("ann"), None));
    assert_eq!(cluster.read(&ann, "den"), "page ");
    assert_eq!(cluster.converged().members(id(&den)).count(), 0);
}

#[test]
fn ban_holds_and_ownerless_room_can_get_a_moderator() {
    let (mut cluster, olga) = Cluster::new();
    let bob = cluster.guest(1, "bob");
    let cleo = cluster.guest(2, "cleo");
    let departed = Some(user("ann").id);
    let den = ImportedRoom { owner: departed, ..room(Private, "den", &["bob", "cleo"]) };
    cluster.import(0, &[&den, &room(Public, "tea", &["ann"])]);
    cluster.old_message(&den, "bob", "secret");
    cluster.assign(&olga, "ann", &olga);
    cluster.assign(&olga, "bob", &bob);
    cluster.succeeds(&olga, &Appoint { room: id(&den), account: bob.account, rank: Rank::Op });
    let action = BanAction::Banned { for_ms: 0, reason: String::new() };
    cluster.succeeds(
        &bob,
        &Ban { room: id(&den), whom: UserRef::Account(cleo.account), sentence: action },
    );
    cluster.assign(&olga, "cleo", &cleo);
    assert!(cluster.read(&cleo, "den").contains("banned"));
    assert_eq!(cluster.read(&olga, "den"), "page ");
    assert_eq!(cluster.converged().members(id(&den)).collect::<Vec<_>>(), [bob.account]);
}

#[test]
fn holder_edits_deletes_and_is_found_as_the_author_of_old_messages() {
    let (mut cluster, olga) = Cluster::new();
    let robert = cluster.guest(1, "robert");
    let tea = room(Public, "tea", &["ann", "bob"]);
    cluster.import(0, &[&tea]);
    let [anns, first, second] = [("ann", "word 1"), ("bob", "word 2"), ("bob", "word 3")]
        .map(|(author, text)| cluster.old_message(&tea, author, text));
    let edit = |message| EditMessage::new(message, "word 4".into());
    assert!(cluster.submit(&robert, &edit(first)).starts_with("Forbidden"));
    cluster.assign(&olga, "bob", &robert);
    cluster.succeeds(&robert, &edit(first));
    cluster.succeeds(&robert, &DeleteMessage::new(second));
    assert!(cluster.submit(&robert, &edit(anns)).starts_with("Forbidden"));
    assert!(cluster.submit(&robert, &DeleteMessage::new(anns)).starts_with("Forbidden"));
    cluster.send(&robert, &world::room("tea"), "word 5");

    cluster.succeeds(&olga, &with!(Search::new("word".into()), from = Some("robert".into())));
    let hits = cluster.update::<SearchResults>().hits;
    let texts: Vec<_> = hits.iter().filter_map(|hit| hit.line.event.text()).collect();
    assert_eq!(texts, ["word 5", "word 4"]);
}

#[test]
fn deleting_an_account_with_its_messages_erases_its_identities_and_passes_on_their_rooms() {
    let (mut cluster, olga) = Cluster::new();
    let ann = cluster.guest(1, "ann");
    let bob = cluster.guest(2, "bob");
    let den = room(Private, "den", &["ann-in-slack", "bob"]);
    cluster.import(0, &[&den]);
    cluster.old_message(&den, "ann-in-slack", "hunter2");
    cluster.old_message(&den, "bob", "stays");
    cluster.assign(&olga, "ann-in-slack", &ann);
    cluster.assign(&olga, "bob", &bob);
    cluster.succeeds(&olga, &DeleteAccount::new(ann.account, false));
    assert_eq!(cluster.read(&bob, "den"), "page ann-in-slack: hunter2 | bob: stays");
    cluster.succeeds(&olga, &DeleteAccount::new(ann.account, true));
    assert_eq!(cluster.read(&bob, "den"), "page bob: stays");

    cluster.import(1, &[&den]);
    cluster.pass(10_000);
    assert!(!cluster.is_stored("hunter2") && !cluster.is_stored("ann-in-slack"));
    cluster.succeeds(&olga, &ListIdentities::default());
    let [listed] = &cluster.update::<IdentityList>().identities[..] else { panic!("not one") };
    assert_eq!((&listed.profile.source_id[..], listed.private_rooms), ("U-bob", 1));
    assert_eq!(listed.holder, Some((bob.account, "bob".into())));
    assert_eq!(cluster.converged().founder(id(&den)), Some(bob.account));
}

#[test]
fn assignment_needs_a_known_identity_and_a_real_account_with_space() {
    let (mut cluster, olga) = Cluster::new();
    let names: Vec<_> = (0..=HELD_MAX).map(|n| format!("u{n}")).collect();
    let names: Vec<_> = names.iter().map(String::as_str).collect();
    cluster.import(0, &[&room(Public, "tea", &names)]);
    for (identity, to) in [(olga.account, olga.account), (identity("u0"), identity("u1"))] {
        assert!(
            cluster.submit(&olga, &AssignIdentity::new(identity, Some(to))).starts_with("Unknown")
        );
    }
    names[1..].iter().for_each(|name| cluster.assign(&olga, name, &olga));
    let answer = cluster.submit(&olga, &AssignIdentity::new(identity("u0"), Some(olga.account)));
    assert!(answer.ends_with("olga has reached the limit of 64 imported identities"), "{answer}");
}

#[test]
fn inherited_favourite_can_be_removed_at_the_limit() {
    let (mut cluster, olga) = Cluster::new();
    let tea = room(Public, "tea", &["ann"]);
    cluster.import(0, &[&tea]);
    let own = (0..FAVOURITES_MAX).map(|n| (olga.account, RoomId::public(&format!("r{n}"))));
    for (user, room) in own.chain([(identity("ann"), id(&tea))]) {
        let now = cluster.servers.now;
        let replica = cluster.servers.replicas[0].as_mut().unwrap();
        replica.import_state(now, &ImportedState::Favourite(user, room)).unwrap();
        cluster.servers.settle();
    }
    cluster.assign(&olga, "ann", &olga);
    assert!(is_favourite(&cluster.converged(), olga.account, id(&tea)));

    cluster.succeeds(&olga, &SetFavourite::new(id(&tea), false));
    assert!(!is_favourite(&cluster.converged(), olga.account, id(&tea)));
    let answer = cluster.submit(&olga, &SetFavourite::new(id(&tea), true));
    assert!(answer.ends_with("remove one first"), "{answer}");
}

#[test]
fn large_import_waits_for_the_disk_and_stops_at_the_limit_of_rooms() {
    let mut world = with_disk(Limits { rooms: 2, ..Limits::default() }, 1);
    let names: Vec<_> = (0..2500).map(|n| format!("u{n}")).collect();
    let all = room(Public, "all", &names.iter().map(String::as_str).collect::<Vec<_>>());
    let mut pauses = 0;
    for member in &all.members {
        if world.replica.import_user(world.now, SOURCE, member) == Err(ImportError::Busy) {
            pauses += 1;
            world.run_until_idle();
            assert_eq!(world.replica.import_user(world.now, SOURCE, member), Ok(true));
        }
    }
    let mut import = |room| world.replica.import_room(world.now, SOURCE, room);
    let [second, third] = ["second", "third"].map(|name| room(Public, name, &[]));
    assert_eq!([import(&all), import(&all)], [Ok(Created("all".into())), Ok(Exists("all".into()))]);
    assert!(import(&second).is_ok());
    assert!(
        matches!(import(&third), Err(ImportError::Refused(reason)) if reason.contains("of 2 rooms"))
    );
    world.run_until_idle();
    let state = world.replica.replicated_state();
    assert_eq!((pauses, state.identity_count()), (2, 2500));
    assert_eq!(state.imported_members(id(&all)).len(), 2500);
}
