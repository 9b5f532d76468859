//! Password resets, password normalisation, and the name check before an attach.

use super::accounts::{PASSWORD, attach_logged_in, log_in, register};
use crate::chat::features::FeatureUpdate;
use crate::chat::features::account::check_name::{CheckName, NAME_IN_USE};
use crate::chat::features::account::devices::{ListDevices, RevokeDevice};
use crate::chat::features::account::login::LoggedIn;
use crate::chat::features::account::password::ChangePassword;
use crate::chat::features::account::register::RegisterAccount;
use crate::chat::features::account::reset::{
    MakeResetLink, PasswordResets, ResetLink, ResetPassword, ResetTarget, link_to, split_link,
};
use crate::chat::features::admin::appoint::Appoint;
use crate::chat::features::admin::owner::ClaimOwnership;
use crate::chat::features::admin::suspend::{Suspend, Term};
use crate::chat::features::admin::tests::owner::{DAY_MS, once, owned, pass, submit};
use crate::chat::sessions::delivery::tests::follow::with_disk_of;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::{ClientSource, GuestPolicy, Input};
use crate::kit;
use crate::types::event::Rank;
use crate::types::id::{AccountId, LinkId, Mid, RequestId, RoomId, SessionId};
use crate::types::secret::Secret;
use crate::types::strings::calendar::utc_minute;
use crate::wire::frame::{Frame, Haves};
use crate::wire::session::{Item, Request};

const NEW: &str = "battery staple";

fn update_of<T: FeatureUpdate>(world: &mut World, id: SessionId) -> Option<T> {
    world.take(id).iter().find_map(|item| match &**item {
        Item::Fact(update) => T::read(update),
        _ => None,
    })
}

fn make_link(world: &mut World, owner: SessionId, account: AccountId) -> Secret {
    let request = world.request();
    world.submit(owner, numbered_request(request.0, &MakeResetLink { account }));
    update_of::<ResetLink>(world, owner).unwrap().secret
}

fn request(attempt: u128, secret: &Secret, password: &str) -> Request {
    let secret = secret.clone();
    let password = Secret::new(password);
    let reset = ResetPassword { secret, password, device: "tablet".into() };
    kit::feature_request(RequestId(1), Mid::new(attempt), &reset)
}

fn outcome(world: &mut World, id: SessionId) -> Result<(SessionId, LoggedIn), String> {
    match &**world.take(id).last().unwrap() {
        Item::Fact(update) => Ok((id, LoggedIn::read(update).unwrap())),
        Item::Refused(refused) => Err(refused.reason.clone()),
        other => panic!("{other:?}"),
    }
}

/// Uses a link on a new connection to a listener that admits no guests.
fn reset(
    world: &mut World,
    attempt: u128,
    secret: &Secret,
    password: &str,
) -> Result<(SessionId, LoggedIn), String> {
    let id = world.session();
    world.input(Input::ClientSource(id, ClientSource { guests: GuestPolicy::Refused, from: None }));
    world.submit(id, request(attempt, secret, password));
    outcome(world, id)
}

#[track_caller]
fn assert_refused(world: &mut World, secret: &Secret, reason: &str) {
    let error = reset(world, 99, secret, "another horse").unwrap_err();
    assert!(error.contains(reason), "{error}");
}

/// The owner ann, the registered user bob, and a reset link for bob.
fn with_link() -> (World, (SessionId, AccountId), (SessionId, AccountId), Secret) {
    let (mut world, ann, bob) = owned();
    world.exchange(bob.0, register("bob"));
    let secret = make_link(&mut world, ann.0, bob.1);
    (world, ann, bob, secret)
}

fn change(old: &str, new: &str) -> ChangePassword {
    ChangePassword { old: Secret::new(old), new: Secret::new(new) }
}

#[test]
fn a_link_sets_a_new_password_once_and_logs_other_devices_out_with_who_and_when() {
    let (mut world, _, (bob, account), secret) = with_link();
    assert_eq!(ResetTarget::of(&secret).unwrap().name, "bob");
    assert!(log_in(&mut world, 2, "bob", PASSWORD).is_ok(), "making a link changes nothing");
    let tablet = reset(&mut world, 1, &secret, NEW).unwrap();
    assert_eq!(attach_logged_in(&mut world, &tablet).account, account);
    let at = utc_minute(WALL_MS);
    let reason = format!("BadToken: Your password was reset on {at} with a link from ann.");
    assert!(world.transcript(bob).last().unwrap().starts_with(&reason));
    assert!(log_in(&mut world, 2, "bob", PASSWORD).is_err());
    assert!(log_in(&mut world, 2, "bob", NEW).is_ok());
    assert_refused(&mut world, &secret, "already used");
    let stored = format!("{:?} {:?}", world.written, world.replica);
    assert!(!stored.contains(secret.reveal()));
}

#[test]
fn changing_the_password_after_a_reset_hides_nothing() {
    let (mut world, (ann, _), (_, account), secret) = with_link();
    let phone = log_in(&mut world, 2, "bob", PASSWORD).unwrap();
    let old = attach_logged_in(&mut world, &phone);
    let tablet = reset(&mut world, 1, &secret, NEW).unwrap();
    let since_reset = attach_logged_in(&mut world, &tablet);
    assert_eq!(submit(&mut world, tablet.0, &change(NEW, "third password")), "done");
    let returning = world.again(&old, Vec::new());
    assert!(world.transcript(returning)[0].contains("with a link from ann"));
    let returning = world.again(&since_reset, Vec::new());
    assert!(
        world.transcript(returning)[0].contains("was changed"),
        "a change is not called a reset"
    );

    world.pass_ms(60_000);
    let second = make_link(&mut world, ann, account);
    let tablet = reset(&mut world, 2, &second, NEW).unwrap();
    attach_logged_in(&mut world, &tablet);
    world.submit(tablet.0, numbered_request(50, &ListDevices {}));
    let resets = update_of::<PasswordResets>(&mut world, tablet.0).unwrap().resets;
    let listed: Vec<_> = resets.iter().map(|it| (it.maker(), it.at_ms / 60_000)).collect();
    assert_eq!(listed, [("ann", WALL_MS / 60_000 + 1), ("ann", WALL_MS / 60_000)]);
}

#[test]
fn only_the_owner_makes_links_and_not_for_their_own_account() {
    let (mut world, (ann, of_ann), (bob, _)) = owned();
    let response = submit(&mut world, bob, &MakeResetLink { account: of_ann });
    assert!(response.starts_with("Forbidden: only the owner"), "{response}");
    let response = submit(&mut world, ann, &MakeResetLink { account: of_ann });
    assert!(response.contains("chatty-server reset-password"), "{response}");
    let response = submit(&mut world, ann, &MakeResetLink { account: AccountId::new(77) });
    assert!(response.contains("no such account"), "{response}");
}

#[test]
fn a_link_ends_after_a_day_with_a_newer_link_and_with_a_password_change() {
    let (mut world, (ann, _), (bob, account), first) = with_link();
    let second = make_link(&mut world, ann, account);
    assert_refused(&mut world, &first, "a newer link has replaced it");
    assert_eq!(submit(&mut world, bob, &change(PASSWORD, NEW)), "done");
    assert_refused(&mut world, &second, "the password has changed");
    let third = make_link(&mut world, ann, account);
    world.advance(std::time::Duration::from_millis(DAY_MS));
    assert_refused(&mut world, &third, "has expired");
}

#[test]
fn a_link_stays_dead_when_its_maker_loses_ownership_and_gets_it_back() {
    let (mut world, (ann, of_ann), _, secret) = with_link();
    let (cid, _) = world.guest("cid");
    assert_eq!(submit(&mut world, cid, &ClaimOwnership { secret: pass(5) }), "done");
    assert_refused(&mut world, &secret, "changed owner");
    let back = Appoint { room: RoomId::cluster(), account: of_ann, rank: Rank::Founder };
    assert_eq!(submit(&mut world, cid, &back), "done");
    assert_eq!(
        submit(&mut world, ann, &ClaimOwnership { secret: pass(0) }),
        "done",
        "ann is the owner again"
    );
    assert_refused(&mut world, &secret, "changed owner");
}

#[test]
fn a_suspended_user_gets_no_link_and_cannot_use_one() {
    let (mut world, (ann, _), (_, account), secret) = with_link();
    let suspend = Suspend { account, term: Term::ForGood, reason: String::new() };
    assert_eq!(submit(&mut world, ann, &suspend), "done");
    assert_refused(&mut world, &secret, "suspended");
    assert!(submit(&mut world, ann, &MakeResetLink { account }).contains("bob is suspended"));
}

#[test]
fn a_guest_who_lost_their_device_gets_a_password_and_keeps_the_name() {
    let (mut world, (ann, _), (bob, account)) = owned();
    let secret = make_link(&mut world, ann, account);
    assert_eq!(reset(&mut world, 1, &secret, NEW).unwrap().1.account, account);
    assert!(world.transcript(bob).last().unwrap().contains("with a link from ann"));
    assert!(world.replica.replicated_state().has_registered(account));
    assert_eq!(log_in(&mut world, 2, "bob", NEW).unwrap().1.account, account);
}

#[test]
fn a_short_password_or_a_damaged_link_does_not_use_the_link_up() {
    let (mut world, _, _, secret) = with_link();
    assert!(reset(&mut world, 1, &secret, "short").unwrap_err().contains("at least 8"));
    assert_refused(&mut world, &Secret::new(&secret.reveal()[..40]), "incomplete");
    let mut forged = secret.bytes().unwrap();
    *forged.last_mut().unwrap() ^= 1;
    assert_refused(&mut world, &Secret::of(&forged), "unknown");
    assert!(reset(&mut world, 2, &secret, NEW).is_ok());
}

#[test]
fn of_two_simultaneous_uses_only_the_first_sets_a_password() {
    let (mut world, _, _, secret) = with_link();
    world.fsync = Fsync::Manual;
    let sessions = [(1, NEW), (2, "another horse")].map(|(attempt, password)| {
        let id = world.session();
        world.submit(id, request(attempt, &secret, password));
        id
    });
    world.fsync = Fsync::Immediate;
    world.run_until_idle();
    assert_eq!(sessions.map(|id| outcome(&mut world, id).is_ok()), [true, false]);
    assert!(log_in(&mut world, 2, "bob", NEW).is_ok());
}

#[test]
fn retries_at_another_server_get_the_same_link_and_a_token_without_a_second_reset() {
    let (mut world, (ann, _), (_, account)) = owned();
    let links = [1, 2].map(|n| {
        world.submit(
            ann,
            kit::feature_request(RequestId(n), Mid::at(WALL_MS, 40), &MakeResetLink { account }),
        );
        update_of::<ResetLink>(&mut world, ann).unwrap().secret
    });
    assert_eq!(links[0], links[1]);
    reset(&mut world, 1, &links[0], NEW).unwrap();
    let mut other = with_disk_of(2, &world);
    let again = reset(&mut other, 1, &links[0], NEW).unwrap();
    assert_eq!(
        (attach_logged_in(&mut other, &again).account, other.passwords_checked),
        (account, 0)
    );

    make_link(&mut world, ann, account);
    let late = once(&mut world, ann, 40, &MakeResetLink { account });
    assert!(late.contains("A newer reset link has replaced this one"), "{late}");
}

#[test]
fn a_server_without_a_majority_accepts_no_link() {
    let (world, _, _, secret) = with_link();
    let mut other = with_disk_of(2, &world);
    other.input(Input::LinkDown(LinkId(1)));
    assert_refused(&mut other, &secret, "needs a majority");
}

#[test]
fn each_link_tried_on_a_connection_is_looked_for_at_the_other_servers() {
    let (world, _, _, secret) = with_link();
    let mut other = with_disk_of(2, &world);
    let id = other.session();
    let mut unknown = secret.bytes().unwrap();
    *unknown.last_mut().unwrap() ^= 1;

    for attempt in [1, 2] {
        let secret = Secret::of(&unknown);
        let reset = ResetPassword { secret, password: Secret::new(NEW), device: "tablet".into() };
        other.sent.clear();
        other
            .submit(id, kit::feature_request(RequestId(attempt), Mid::new(attempt.into()), &reset));

        assert!(outcome(&mut other, id).unwrap_err().contains("unknown"));
        let asked = other.sent.iter().filter(|(_, frame)| matches!(**frame, Frame::Settle(_)));
        assert_eq!(asked.count(), 1, "attempt {attempt}");
    }
}

#[test]
fn a_link_is_split_as_it_was_built() {
    let secret = Secret::of(b"tea");
    for base_url in ["chatty://127.0.0.1:7400/#00ff", "https://chat.example.org/"] {
        assert_eq!(
            split_link(link_to(base_url, &secret).reveal()),
            Some((base_url, secret.clone()))
        );
    }
    for other in ["https://chat.example.org/reset/ehjp2", "https://a.org/#join/ehjp2", ""] {
        assert_eq!(split_link(other), None, "{other}");
    }
}

#[test]
fn a_new_password_is_hashed_in_normal_form_once_all_servers_can_check_that() {
    let decomposed = "cafe\u{301}\u{a0}horse";
    let composed = "caf\u{e9} horse";
    for (peer_minor, stored) in [(4, composed), (3, decomposed)] {
        let mut world = with_disk(Limits::default(), 2);
        world.input(Input::LinkUp(LinkId(2), crate::io::Peer { minor: peer_minor, ..peer(2) }));
        world.input(Input::Frame(LinkId(2), Frame::Vector(Haves { haves: Vec::new() })));
        let (ann, _) = world.guest("ann");
        let name = "ann".into();
        let device = "laptop".into();
        let register = RegisterAccount { name, password: Secret::new(decomposed), device };
        assert_eq!(submit(&mut world, ann, &register), "done");
        // The test's password checker compares bytes, as an older server does.
        assert!(log_in(&mut world, 2, "ann", stored).is_ok(), "beside version {peer_minor}");
    }
}

#[test]
fn a_taken_name_is_reported_only_to_clients_that_could_make_an_account() {
    let (mut world, ..) = owned();
    let mut check = |name: &str, guests| {
        let id = world.session();
        world.input(Input::ClientSource(id, ClientSource { guests, from: None }));
        world.submit(id, CheckName { name: name.into() }.before_attach(RequestId(1)));
        world.transcript(id).pop().unwrap()
    };
    assert_eq!(check("BOB", GuestPolicy::Allowed), format!("#1 Conflict: {NAME_IN_USE}"));
    assert_eq!(check("cid", GuestPolicy::Allowed), "#1 done");
    assert_eq!(check("bob", GuestPolicy::Refused), "#1 done");
}

#[test]
fn link_ends_with_the_device_that_made_it() {
    let (mut world, ann, bob) = owned();
    world.exchange(ann.0, register("ann"));
    let phone = log_in(&mut world, 1, "ann", PASSWORD).unwrap();
    attach_logged_in(&mut world, &phone);
    let secret = make_link(&mut world, phone.0, bob.1);
    let device = world.replica.chat.state.device_named(ann.1, "phone").unwrap();
    assert_eq!(submit(&mut world, ann.0, &RevokeDevice { device }), "done");
    assert_refused(&mut world, &secret, "has been logged out");
    let secret = make_link(&mut world, ann.0, bob.1);
    assert!(reset(&mut world, 1, &secret, NEW).is_ok());
}
