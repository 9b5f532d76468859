//! Admission by link on a listener that refuses guests.

use crate::chat::features::admin::appoint::Appoint;
use crate::chat::features::admin::owner::ClaimOwnership;
use crate::chat::features::invite::UseInvitation;
use crate::chat::sessions::tests::admin::owner::{ask, owned, pass};
use crate::chat::sessions::tests::delivery::follow::with_disk_of;
use crate::chat::sessions::tests::room::invitations::invite;
use crate::chat::sessions::tests::world::*;
use crate::config::Limits;
use crate::io::{ClientSource, GuestPolicy, Input};
use crate::types::event::Rank;
use crate::types::id::{ClusterId, LinkId, RequestId, RoomId, SessionId};
use crate::types::secret::Secret;
use crate::types::secret_link::OwnerPass;
use crate::types::token::TokenKey;
use crate::wire::session::{Mode, Request};

/// The refusal for a used-up invitation.
const USED_UP: &str = "Forbidden: this invitation has been used up; ask for a new one";

/// The response to a new user on a listener that refuses guests.
pub(crate) fn at_closed_door(world: &mut World, nick: &str, shows: Option<&Secret>) -> String {
    let id = world.session();
    let came = ClientSource { guests: GuestPolicy::Refused, from: None };
    world.input(Input::ClientSource(id, came));
    if let Some(secret) = shows {
        let shown = UseInvitation { secret: secret.clone() };
        world.ask(id, shown.before_attach(RequestId(1)));
    }
    world.ask(id, Request::Attach(guest(nick)));
    world.heard(id).first().cloned().unwrap_or_default()
}

/// A user without an account presents a link on a listener that refuses guests.
fn shows(world: &mut World, nick: &str, link: &UseInvitation) -> SessionId {
    let id = world.session();
    world.input(Input::ClientSource(id, ClientSource { guests: GuestPolicy::Refused, from: None }));
    world.ask(id, link.before_attach(RequestId(1)));
    world.ask(id, Request::Attach(guest(nick)));
    id
}

/// Eve joins by a link on such a listener.
pub(crate) fn newcomer(world: &mut World, link: &UseInvitation) -> SessionId {
    let id = shows(world, "eve", link);
    world.welcome(id);
    id
}

#[test]
fn invitation_admits_its_limit_where_guests_are_refused() {
    let (mut world, (ann, _), _) = owned();
    let told = at_closed_door(&mut world, "eve", None);
    assert!(told.starts_with("Forbidden: guests are not allowed here: log in"), "{told}");
    let secret = invite(&mut world, ann, None, 1);
    assert_eq!(at_closed_door(&mut world, "cid", Some(&secret)), "welcome cid");
    let told = at_closed_door(&mut world, "dan", Some(&secret));
    assert!(told.starts_with("Forbidden: this invitation has been used up"), "{told}");
    assert_eq!(world.guest("eve").1.nick, "eve", "other doors are open");
}

#[test]
fn owner_link_admits_first_owner_where_guests_are_refused() {
    let mut world = with_disk(Limits::default(), 1);
    assert_eq!(at_closed_door(&mut world, "ann", Some(&pass(0))), "welcome ann");
    let (bob, _) = world.guest("bob");
    assert_eq!(ask(&mut world, bob, &ClaimOwnership { secret: pass(0) }), "done");
    let told = at_closed_door(&mut world, "cid", Some(&pass(0)));
    assert!(told.starts_with("Forbidden: someone else opened this link first"), "{told}");
    let other = OwnerPass { made_ms: WALL_MS + 5, number: 5 };
    let other = other.seal(&TokenKey::new([9; 32]), ClusterId::new(1));
    let told = at_closed_door(&mut world, "cid", Some(&other));
    assert!(told.starts_with("Forbidden: guests are not allowed here"), "{told}");
}

#[test]
fn unknown_invitation_refusal_names_unreachable_servers() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let (bob, _) = world.guest("bob");
    let secret = Secret::of(&[7; 16]);
    let told = |world: &mut World| {
        let accept = UseInvitation { secret: secret.clone() };
        [ask(world, bob, &accept), at_closed_door(world, "eve", Some(&secret))]
    };
    let linked = told(&mut world);
    world.input(Input::LinkDown(LinkId(2)));
    let alone = told(&mut world);
    let unknown = "Forbidden: this server has no record of that invitation";
    let copy = format!("{unknown}; copy the whole link, or ask for a new one");
    let wait = format!("{unknown}, and cannot reach s2 to check: try again later");
    assert_eq!([linked, alone], [[copy.clone(), copy], [wait.clone(), wait]]);
}

#[test]
fn room_link_admits_no_newcomers_once_creator_cannot_invite_them() {
    let (mut world, (ann, _), (bob, second)) = owned();
    let office = |rank| Appoint { room: RoomId::cluster(), account: second, rank };
    assert_eq!(ask(&mut world, ann, &office(Rank::Op)), "done");
    world.open(bob, "tea", Mode::Join);
    let secret = invite(&mut world, bob, Some(RoomId::public("tea")), 5);
    assert_eq!(at_closed_door(&mut world, "cid", Some(&secret)), "welcome cid");
    assert_eq!(ask(&mut world, ann, &office(Rank::Member)), "done");
    let over = "Forbidden: this invitation is no longer valid; ask for a new one";
    assert_eq!(at_closed_door(&mut world, "eve", Some(&secret)), over);
}

#[test]
fn single_use_link_admits_one_of_two_concurrent_newcomers() {
    let (mut world, (ann, _), _) = owned();
    let link = UseInvitation { secret: invite(&mut world, ann, None, 1) };
    world.fsync = Fsync::Manual;
    let ids = ["eve", "dan"].map(|nick| shows(&mut world, nick, &link));
    world.persist_all();
    let told = ids.map(|id| world.heard(id)[0].clone());
    assert_eq!(told, ["welcome eve", USED_UP]);
}

#[test]
fn single_use_link_stays_used_if_server_dies_during_welcome() {
    let (mut world, (ann, _), _) = owned();
    let link = UseInvitation { secret: invite(&mut world, ann, None, 1) };
    world.fsync = Fsync::Manual;
    let eve = shows(&mut world, "eve", &link);
    world.persist();
    world.run_until_idle();
    assert_eq!(world.heard(eve)[0], "welcome eve");
    let mut again = with_disk_of(1, &world);
    let dan = shows(&mut again, "dan", &link);
    assert_eq!(again.heard(dan)[0], USED_UP);
}
