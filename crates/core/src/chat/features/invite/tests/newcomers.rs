//! Admission by link on a listener that refuses guests.

use super::invitations::invite;
use crate::chat::features::admin::appoint::Appoint;
use crate::chat::features::admin::owner::ClaimOwnership;
use crate::chat::features::admin::tests::owner::{owned, pass, submit};
use crate::chat::features::invite::UseInvitation;
use crate::chat::sessions::delivery::tests::follow::with_disk_of;
use crate::chat::tests::world::*;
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
pub(crate) fn attach_where_guests_are_refused(
    world: &mut World,
    nick: &str,
    shows: Option<&Secret>,
) -> String {
    let id = world.session();
    let source = ClientSource { guests: GuestPolicy::Refused, from: None };
    world.input(Input::ClientSource(id, source));
    if let Some(secret) = shows {
        let shown = UseInvitation { secret: secret.clone() };
        world.submit(id, shown.before_attach(RequestId(1)));
    }
    world.submit(id, Request::Attach(guest(nick)));
    world.transcript(id).first().cloned().unwrap_or_default()
}

/// A user without an account presents a link on a listener that refuses guests.
fn shows(world: &mut World, nick: &str, link: &UseInvitation) -> SessionId {
    let id = world.session();
    world.input(Input::ClientSource(id, ClientSource { guests: GuestPolicy::Refused, from: None }));
    world.submit(id, link.before_attach(RequestId(1)));
    world.submit(id, Request::Attach(guest(nick)));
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
    let response = attach_where_guests_are_refused(&mut world, "eve", None);
    assert!(response.starts_with("Forbidden: guests are not allowed here: log in"), "{response}");
    let secret = invite(&mut world, ann, None, 1);
    assert_eq!(attach_where_guests_are_refused(&mut world, "cid", Some(&secret)), "welcome cid");
    let response = attach_where_guests_are_refused(&mut world, "dan", Some(&secret));
    assert!(response.starts_with("Forbidden: this invitation has been used up"), "{response}");
    assert_eq!(world.guest("eve").1.nick, "eve", "other doors are open");
}

#[test]
fn owner_link_admits_first_owner_where_guests_are_refused() {
    let mut world = with_disk(Limits::default(), 1);
    assert_eq!(attach_where_guests_are_refused(&mut world, "ann", Some(&pass(0))), "welcome ann");
    let (bob, _) = world.guest("bob");
    assert_eq!(submit(&mut world, bob, &ClaimOwnership { secret: pass(0) }), "done");
    let response = attach_where_guests_are_refused(&mut world, "cid", Some(&pass(0)));
    assert!(response.starts_with("Forbidden: someone else opened a link first"), "{response}");
    let other = OwnerPass { made_ms: WALL_MS + 5, number: 5 };
    let other = other.seal(&TokenKey::new([9; 32]), ClusterId::new(1));
    let response = attach_where_guests_are_refused(&mut world, "cid", Some(&other));
    assert!(response.starts_with("Forbidden: guests are not allowed here"), "{response}");
}

#[test]
fn unknown_invitation_refusal_names_unreachable_servers() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let (bob, _) = world.guest("bob");
    let secret = Secret::of(&[7; 16]);
    let received = |world: &mut World| {
        let accept = UseInvitation { secret: secret.clone() };
        [submit(world, bob, &accept), attach_where_guests_are_refused(world, "eve", Some(&secret))]
    };
    let linked = received(&mut world);
    world.input(Input::LinkDown(LinkId(2)));
    let alone = received(&mut world);
    let unknown = "Forbidden: this server has no record of that invitation";
    let copy = format!("{unknown}; copy the whole link, or ask for a new one");
    let wait = format!("{unknown}, and cannot reach s2 to check: try again later");
    assert_eq!([linked, alone], [[copy.clone(), copy], [wait.clone(), wait]]);
}

#[test]
fn room_link_admits_no_newcomers_once_creator_cannot_invite_them() {
    let (mut world, (ann, _), (bob, second)) = owned();
    let appoint = |rank| Appoint { room: RoomId::cluster(), account: second, rank };
    assert_eq!(submit(&mut world, ann, &appoint(Rank::Op)), "done");
    world.open(bob, "tea", Mode::Join);
    let secret = invite(&mut world, bob, Some(RoomId::public("tea")), 5);
    assert_eq!(attach_where_guests_are_refused(&mut world, "cid", Some(&secret)), "welcome cid");
    assert_eq!(submit(&mut world, ann, &appoint(Rank::Member)), "done");
    let over = "Forbidden: this invitation is no longer valid; ask for a new one";
    assert_eq!(attach_where_guests_are_refused(&mut world, "eve", Some(&secret)), over);
}

#[test]
fn single_use_link_admits_one_of_two_concurrent_newcomers() {
    let (mut world, (ann, _), _) = owned();
    let link = UseInvitation { secret: invite(&mut world, ann, None, 1) };
    world.fsync = Fsync::Manual;
    let ids = ["eve", "dan"].map(|nick| shows(&mut world, nick, &link));
    world.persist_all();
    let received = ids.map(|id| world.transcript(id)[0].clone());
    assert_eq!(received, ["welcome eve", USED_UP]);
}

#[test]
fn single_use_link_stays_used_if_server_dies_during_welcome() {
    let (mut world, (ann, _), _) = owned();
    let link = UseInvitation { secret: invite(&mut world, ann, None, 1) };
    world.fsync = Fsync::Manual;
    let eve = shows(&mut world, "eve", &link);
    world.persist();
    world.run_until_idle();
    assert_eq!(world.transcript(eve)[0], "welcome eve");
    let mut again = with_disk_of(1, &world);
    let dan = shows(&mut again, "dan", &link);
    assert_eq!(again.transcript(dan)[0], USED_UP);
}
