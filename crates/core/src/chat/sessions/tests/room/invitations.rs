//! Room invitations, admission and groups: whom they admit, how often, and their limits.

use crate::chat::features::admin::appoint::Appoint;
use crate::chat::features::invite::{InvitationIs, Invite, UseInvitation};
use crate::chat::features::moderation::admit::AdmitUser;
use crate::chat::features::moderation::ban::{Ban, BanAction};
use crate::chat::features::room::group::CreateGroup;
use crate::chat::features::room::naming::RenameRoom;
use crate::chat::features::room::policy::{Door, RoomDetails, SetRoom};
use crate::chat::features::timeline::conversations::FollowAccount;
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{Close, Kick, Role, Tell, moderation::admit};
use crate::chat::sessions::tests::admin::owner::{DAY_MS, ask, once, owned};
use crate::chat::sessions::tests::connect::newcomers::{at_closed_door, newcomer};
use crate::chat::sessions::tests::world::*;
use crate::config::Limits;
use crate::io::{ClientSource, Input};
use crate::store::register::{Register, RegisterKey};
use crate::types::event::{Merge, Rank};
use crate::types::id::{AccountId, RequestId, RoomId, SessionId};
use crate::types::secret::Secret;
use crate::types::secret_link::{LinkPurpose, link};
use crate::types::time::Key;
use crate::wire::session::{CloseMode, Item, Mode, Request};

/// The feature number of admissions to a room.
const INVITED: u16 = 6;
/// The feature number of invitations.
const INVITATION: u16 = 11;

/// Creates an invitation and returns its secret.
pub(crate) fn invite(
    world: &mut World,
    id: SessionId,
    room: Option<RoomId>,
    people: u32,
) -> Secret {
    invitation(world, id, room, people).secret
}

fn invitation(world: &mut World, id: SessionId, room: Option<RoomId>, people: u32) -> InvitationIs {
    let request = world.request();
    let invite = Invite { room, until_ms: WALL_MS + DAY_MS, people };
    world.ask(id, asked(request.0, &invite));
    let told = world.take(id);
    let invitation = told.iter().find_map(|item| match &**item {
        Item::Fact(fact) => InvitationIs::read(fact),
        _ => None,
    });
    invitation.unwrap_or_else(|| panic!("no invitation: {told:?}"))
}

fn den() -> RoomId {
    RoomId::public("den")
}

fn closes() -> SetRoom {
    SetRoom { room: den(), door: Some(Door::Invited), listing: None, writers: None }
}

fn leaves(world: &mut World, id: SessionId) {
    let (room, mode) = ("den".into(), CloseMode::Leave);
    let told = world.asks(id, |n| Request::from(Close { request: RequestId(n), room, mode }));
    assert!(told.iter().any(|told| told.ends_with("done")), "{told:?}");
}

#[test]
fn room_invitation_admits_limited_number_of_users() {
    let (mut world, (ann, _), (bob, _)) = owned();
    world.open(ann, "tea", Mode::Join);
    let secret = invite(&mut world, ann, Some(RoomId::public("tea")), 1);
    let cid = world.guest("cid").0;
    let accept = UseInvitation { secret };
    assert_eq!(ask(&mut world, bob, &accept), "open tea: ");
    assert_eq!(ask(&mut world, bob, &accept), "open tea: ", "bob counts once");
    let told = ask(&mut world, cid, &accept);
    assert!(told.starts_with("Forbidden: this invitation has been used up"), "{told}");
    world.now.wall_ms += DAY_MS;
    let told = ask(&mut world, cid, &accept);
    assert_eq!(told, "Forbidden: this invitation has expired; ask for a new one");
}

#[test]
fn expired_invitations_do_not_count_toward_active_limit() {
    let (mut world, (ann, by), _) = owned();
    let mut invite_after = |good_ms, numbers: std::ops::Range<u128>| {
        let kept = (None::<RoomId>, WALL_MS + good_ms, 1_u32, 0_u8);
        for number in numbers {
            let (key, merge) = (Key::MIN, Merge::Last);
            let value = postcard::to_allocvec(&kept).unwrap();
            let name = RegisterKey::Feature(INVITATION, RoomId::cluster(), number);
            let kept = Register::Feature { key, merge, value, by };
            world.replica.chat.rooms.write_for_tests(name, kept);
        }
        ask(&mut world, ann, &Invite { room: None, until_ms: WALL_MS + DAY_MS, people: 1 })
    };
    assert_eq!(invite_after(0, 0..1000), "done");
    let told = invite_after(DAY_MS, 1000..2000);
    assert!(
        told.starts_with("Forbidden: you have reached the limit of 1000 active invitations"),
        "{told}"
    );
}

#[test]
fn inviters_invite_to_cluster_and_moderators_to_their_rooms() {
    let (mut world, (ann, _), (bob, second)) = owned();
    let invites = Invite { room: None, until_ms: WALL_MS + DAY_MS, people: 1 };
    let told = ask(&mut world, bob, &invites);
    assert!(told.starts_with("Forbidden: only the owner and inviters"), "{told}");
    world.open(bob, "tea", Mode::Join);
    let to_tea = invite(&mut world, bob, Some(RoomId::public("tea")), 5);
    let told = at_closed_door(&mut world, "eve", Some(&to_tea));
    assert!(told.starts_with("Forbidden: this invitation is for existing accounts only"), "{told}");
    let lets = Appoint { room: RoomId::cluster(), account: second, rank: Rank::Op };
    assert_eq!(ask(&mut world, ann, &lets), "done");
    assert_eq!(ask(&mut world, bob, &invites), "done");
}

#[test]
fn link_stops_working_when_creator_loses_permission() {
    let (mut world, (ann, _), (bob, second)) = owned();
    world.open(ann, "tea", Mode::Join);
    let role = |world: &mut World, rank| {
        let (request, room, nick) = (world.request(), "tea".into(), "bob".into());
        world.ask(ann, Request::from(Role { request, room, nick, rank }));
        world.take(ann);
    };
    role(&mut world, Rank::Op);
    let to_tea = UseInvitation { secret: invite(&mut world, bob, Some(RoomId::public("tea")), 5) };
    let [cid, dan] = ["cid", "dan"].map(|nick| world.guest(nick).0);
    assert_eq!(ask(&mut world, cid, &to_tea), "open tea: ");
    role(&mut world, Rank::Member);
    let over = "Forbidden: this invitation is no longer valid; ask for a new one";
    let told = [cid, dan].map(|id| ask(&mut world, id, &to_tea));
    assert_eq!(told, ["open tea: ", over], "existing members stay");
    let office = |rank| Appoint { room: RoomId::cluster(), account: second, rank };
    assert_eq!(ask(&mut world, ann, &office(Rank::Op)), "done");
    let secret = invite(&mut world, bob, None, 5);
    assert_eq!(ask(&mut world, ann, &office(Rank::Member)), "done");
    assert_eq!(at_closed_door(&mut world, "eve", Some(&secret)), over);
}

#[test]
fn invitation_admits_each_user_once() {
    let (mut world, (ann, _), (bob, second)) = owned();
    world.open(ann, "tea", Mode::Join);
    let tea = RoomId::public("tea");
    let accept = UseInvitation { secret: invite(&mut world, ann, Some(tea), 5) };
    let let_in = |world: &World| {
        let rooms = world.replica.rooms();
        rooms.winner(&RegisterKey::Feature(INVITED, tea, second.bits()))
    };
    assert_eq!(ask(&mut world, bob, &accept), "open tea: ");
    let first = let_in(&world);
    assert!(first.is_some(), "admission precedes the join");
    ask(&mut world, bob, &accept);
    assert_eq!(let_in(&world), first);
}

#[test]
fn joining_by_link_sends_no_admission_notice() {
    let (mut world, (ann, _), (bob, _)) = owned();
    world.open(ann, "tea", Mode::Join);
    let accept = UseInvitation { secret: invite(&mut world, ann, Some(RoomId::public("tea")), 1) };
    assert_eq!(ask(&mut world, bob, &FollowAccount {}), "done");
    let told = world.asks(bob, |n| asked(n, &accept));
    assert!(told.iter().any(|told| told.ends_with("open tea: ")), "{told:?}");
    assert!(!told.contains(&format!("fact {}", RoomDetails::NUMBER)), "{told:?}");
}

#[test]
fn link_does_not_reveal_new_room_name_to_kicked_user() {
    let (mut world, (ann, _), (bob, second)) = owned();
    world.open(ann, "tea", Mode::Join);
    let room = RoomId::public("tea");
    let accept = UseInvitation { secret: invite(&mut world, ann, Some(room), 5) };
    assert_eq!(ask(&mut world, bob, &accept), "open tea: ");
    let close = SetRoom { room, door: Some(Door::Invited), listing: None, writers: None };
    assert_eq!(ask(&mut world, ann, &close), "done");
    let sentence = BanAction::Banned { for_ms: 60_000, reason: "spam".into() };
    let ban = Ban { room, whom: UserRef::Account(second), sentence };
    assert_eq!(ask(&mut world, ann, &ban), "done");
    assert_eq!(ask(&mut world, ann, &RenameRoom { room, name: "soup".into() }), "done");
    let banned =
        "Kicked: you are banned from the room this link is for; ask a moderator to lift the ban";
    assert_eq!(ask(&mut world, bob, &accept), banned);
    world.pass_ms(61_000);
    let out = "Kicked: ann removed you from the room (spam); only a moderator can add you again";
    assert_eq!(ask(&mut world, bob, &accept), out);
}

#[test]
fn kicked_user_returns_only_by_newer_link() {
    let (mut world, (ann, _), (bob, _)) = owned();
    [ann, bob].into_iter().for_each(|id| drop(world.open(id, "tea", Mode::Join)));
    let room = RoomId::public("tea");
    let older = UseInvitation { secret: invite(&mut world, ann, Some(room), 5) };
    let close = SetRoom { room, door: Some(Door::Invited), listing: None, writers: None };
    assert_eq!(ask(&mut world, ann, &close), "done");
    let (request, nick, reason) = (world.request(), "bob".into(), "spam".into());
    world.ask(ann, Request::from(Kick { request, room: "tea".into(), nick, reason }));
    let out = "Kicked: ann removed you from the room (spam); only a moderator can add you again";
    assert_eq!(ask(&mut world, bob, &older), out);
    let newer = UseInvitation { secret: invite(&mut world, ann, Some(room), 5) };
    assert_eq!(ask(&mut world, bob, &newer), "open tea: ");
}

#[test]
fn banned_user_cannot_reuse_link_with_new_account() {
    let (mut world, (ann, _), _) = owned();
    world.open(ann, "tea", Mode::Join);
    let room = RoomId::public("tea");
    let accept = UseInvitation { secret: invite(&mut world, ann, Some(room), 5) };
    let come = |world: &mut World, nick: &str| {
        let id = world.session();
        let from = Some([10, 0, 0, 1].into());
        world.input(Input::ClientSource(id, ClientSource { from, ..ClientSource::default() }));
        world.ask(id, Request::Attach(guest(nick)));
        ask(world, id, &accept)
    };
    assert_eq!(come(&mut world, "eve"), "open tea: ");
    let sentence = BanAction::Banned { for_ms: 0, reason: "spam".into() };
    assert_eq!(
        ask(&mut world, ann, &Ban { room, whom: UserRef::Nick("eve".into()), sentence }),
        "done"
    );
    world.pass_ms(1);
    let told = come(&mut world, "eva");
    assert!(told.starts_with("Forbidden: someone at your IP address was banned"), "{told}");
}

#[test]
fn retried_invitation_use_opens_room() {
    let (mut world, (ann, _), (bob, _)) = owned();
    world.open(ann, "tea", Mode::Join);
    let accept = UseInvitation { secret: invite(&mut world, ann, Some(RoomId::public("tea")), 1) };
    let told = [once(&mut world, bob, 99, &accept), once(&mut world, bob, 99, &accept)];
    assert_eq!(told, ["open tea: "; 2]);
}

#[test]
fn invitation_has_link_for_each_cluster_address() {
    let (mut world, (ann, _), _) = owned();
    let places = ["chatty://tea.example/#key", "https://tea.example/"];
    world.input(Input::ClusterUrls(places.map(String::from).into()));
    let told = invitation(&mut world, ann, None, 1);
    assert_eq!(told.links, places.map(|place| link(place, LinkPurpose::Join, &told.secret)));
}

#[test]
fn single_use_invitation_admits_one_of_two_concurrent_users() {
    let (mut world, (ann, _), (bob, _)) = owned();
    world.open(ann, "tea", Mode::Join);
    let accept = UseInvitation { secret: invite(&mut world, ann, Some(RoomId::public("tea")), 1) };
    let (cid, _) = world.guest("cid");
    world.fsync = Fsync::Manual;
    let told = [(bob, 98), (cid, 99)].map(|(id, mid)| once(&mut world, id, mid, &accept));
    assert_eq!(told[0], "", "it is on its way to the disk");
    assert!(told[1].starts_with("Forbidden: this invitation has been used up"), "{told:?}");
}

#[test]
fn newcomer_is_admitted_to_private_room_once() {
    let (mut world, (ann, _), _) = owned();
    world.open(ann, "den", Mode::Join);
    assert_eq!(ask(&mut world, ann, &closes()), "done");
    let link = UseInvitation { secret: invite(&mut world, ann, Some(den()), 5) };
    let eve = newcomer(&mut world, &link);
    assert_eq!(ask(&mut world, eve, &link), "open den: ");
    leaves(&mut world, eve);
    assert_eq!(ask(&mut world, eve, &link), "Unknown: there is no such room");
}

#[test]
fn link_does_not_readmit_user_who_joined_without_it_and_left() {
    let (mut world, (ann, _), _) = owned();
    world.open(ann, "den", Mode::Join);
    let link = UseInvitation { secret: invite(&mut world, ann, Some(den()), 5) };
    let eve = newcomer(&mut world, &link);
    world.open(eve, "den", Mode::Join);
    leaves(&mut world, eve);
    assert_eq!(ask(&mut world, ann, &closes()), "done");
    assert_eq!(ask(&mut world, eve, &link), "Unknown: there is no such room");
}

/// Fills a room with this many registers of a feature.
fn fill(world: &mut World, (feature, room): (u16, RoomId), by: AccountId, what: &[u8], many: u128) {
    for about in 0..many {
        let (key, merge, value) = (Key::MIN, Merge::Last, what.to_vec());
        let kept = Register::Feature { key, merge, value, by };
        let name = RegisterKey::Feature(feature, room, about);
        world.replica.chat.rooms.write_for_tests(name, kept);
    }
}

/// A single-use cluster invitation that expires at this time.
fn good_until(ms: u64) -> Vec<u8> {
    postcard::to_allocvec(&(None::<RoomId>, ms, 1_u32, 0_u8)).unwrap()
}

fn invites(room: Option<RoomId>) -> Invite {
    Invite { room, until_ms: WALL_MS + DAY_MS, people: 1 }
}

#[test]
fn stored_invitations_per_account_are_bounded() {
    let (mut world, (ann, by), _) = owned();
    let ends_now = good_until(world.now.wall_ms);
    fill(&mut world, (INVITATION, RoomId::cluster()), by, &ends_now, 9999);
    assert_eq!(ask(&mut world, ann, &invites(None)), "done", "none of them is good");
    let told = ask(&mut world, ann, &invites(None));
    assert!(
        told.starts_with("Forbidden: you have reached the limit of 10000 invitations"),
        "{told}"
    );
}

#[test]
fn owner_can_invite_beyond_room_invitation_limit() {
    let (mut world, (ann, _), (bob, _)) = owned();
    world.open(bob, "den", Mode::Join);
    let (all, by) = ((INVITATION, RoomId::cluster()), AccountId::new(9));
    fill(&mut world, all, by, &good_until(0), 100_000);
    let told = ask(&mut world, bob, &invites(Some(den())));
    assert!(told.starts_with("Forbidden: the limit of 100000 room invitations"), "{told}");
    assert_eq!(ask(&mut world, ann, &invites(None)), "done");
}

#[test]
fn admissions_per_room_are_bounded() {
    let (mut world, (ann, by), (_, bob)) = owned();
    world.open(ann, "den", Mode::Join);
    fill(&mut world, (admit::FEATURE_ID, den()), by, &[], 100_000);
    let told = ask(&mut world, ann, &AdmitUser { room: den(), whom: UserRef::Account(bob) });
    assert_eq!(told, "Forbidden: this room has reached the limit of 100000 invited users");
}

#[test]
fn group_starts_with_at_most_thirty_others() {
    let mut world = with_disk(Limits { session_rate: 1_000_000, ..Limits::default() }, 1);
    let (ann, _) = world.guest("ann");
    let others: Vec<UserRef> =
        (0..31).map(|_| UserRef::Account(world.guest("p").1.account)).collect();
    let told = [31, 30].map(|count| {
        let (name, people) = (Some("den".into()), others[..count].to_vec());
        ask(&mut world, ann, &CreateGroup { name, people })
    });
    assert_eq!(told, ["Invalid: a group needs you and 1 to 30 other users", "open den: "]);
}

#[test]
fn existing_group_is_reused_only_with_same_members() {
    let mut world = with_disk(Limits::default(), 1);
    let [ann, bob, _] = ["ann", "bob", "eve"].map(|nick| world.guest(nick).0);
    // A public room with ann and bob.
    [ann, bob].into_iter().for_each(|id| drop(world.open(id, "tea", Mode::Join)));
    let mut group = |name: &str, nick: &str| {
        let people = vec![UserRef::Nick(nick.into())];
        ask(&mut world, ann, &CreateGroup { name: Some(name.into()), people })
    };
    assert_eq!([group("den", "bob"), group("den", "bob")], ["open den: "; 2]);
    let taken = ["den", "tea"]
        .map(|name| format!("Conflict: {name} can't be created; choose another name"));
    assert_eq!([group("den", "eve"), group("tea", "bob")], taken);
}
