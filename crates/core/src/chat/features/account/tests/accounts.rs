//! Accounts with passwords: logins, logouts and name ownership.

use std::sync::Arc;
use std::time::Duration;

use crate::chat::features::account::devices::{
    Device, DeviceList, ListDevices, RevokeDevice, Whose,
};
use crate::chat::features::account::login::{LoggedIn, Login};
use crate::chat::features::account::password::ChangePassword;
use crate::chat::features::account::register::RegisterAccount;
use crate::chat::features::moderation::ban::{Ban, BanAction};
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{FeatureUpdate, Nick, Open};
use crate::chat::sessions::auth::login_cache::LOGIN_EVENT;
use crate::chat::sessions::delivery::tests::withheld::RemoteWriter;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::{ClientSource, Input};
use crate::kit::later;
use crate::types::event::{self, Body, Change, Event};
use crate::types::id::{LinkId, RequestId, RoomId, SessionId};
use crate::types::secret::Secret;
use crate::types::time::Time;
use crate::wire::frame::Frame;
use crate::wire::session::{Attach, Item, Mode, Request, Welcome};

pub(crate) const PASSWORD: &str = "correct horse";
const NO: &str = "wrong name or password";
const DAY_MS: u64 = 86_400_000;

pub(crate) fn register(name: &str) -> impl FnOnce(u64) -> Request + use<> {
    let name = name.to_string();
    let password = Secret::new(PASSWORD);
    let register = RegisterAccount { name, password, device: "laptop".into() };
    move |n| numbered_request(n, &register)
}

fn change(old: &str, new: &str) -> impl FnOnce(u64) -> Request + use<> {
    let change = ChangePassword { old: Secret::new(old), new: Secret::new(new) };
    move |n| numbered_request(n, &change)
}

fn nick(nick: &str) -> impl FnOnce(u64) -> Request + use<> {
    let nick = nick.to_string();
    move |n| Request::from(Nick { request: RequestId(n), nick })
}

/// Advances time by days without any connection changes.
fn days_pass(world: &mut World, days: u64) {
    world.now.time = Time::from_micros(world.now.time.as_micros() + days * DAY_MS * 1000);
    world.now.wall_ms += days * DAY_MS;
    world.pass_ms(1);
}

/// Ann, who has registered.
pub(crate) fn registered() -> (World, SessionId, Welcome) {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, welcome) = world.guest("ann");
    assert_eq!(world.exchange(ann, register("ann")), ["token", "#1 done"]);
    (world, ann, welcome)
}

/// Logs in with a name and password from a phone at this address.
pub(crate) fn log_in(
    world: &mut World,
    address: u8,
    name: &str,
    password: &str,
) -> Result<(SessionId, LoggedIn), String> {
    let id = world.session();
    let from = Some([10, 0, 0, address].into());
    world.input(Input::ClientSource(id, ClientSource { from, ..ClientSource::default() }));
    let name = name.to_string();
    let password = Secret::new(password);
    let login = Login { name, password, device: "phone".into() };
    let request = world.request();
    world.submit(id, numbered_request(request.0, &login));
    match &**world.take(id).last().unwrap() {
        Item::Fact(update) => Ok((id, LoggedIn::read(update).unwrap())),
        Item::Refused(refused) => Err(refused.reason.clone()),
        other => panic!("{other:?}"),
    }
}

/// Attaches with the token from a login.
pub(crate) fn attach_logged_in(world: &mut World, login: &(SessionId, LoggedIn)) -> Welcome {
    let (id, logged_in) = login;
    let token = logged_in.token.clone();
    world.submit(*id, Request::Attach(Attach { token, nick: None, ..guest("x") }));
    world.welcome(*id)
}

pub(crate) fn devices(world: &mut World, id: SessionId) -> Vec<Device> {
    let request = world.request();
    world.submit(id, numbered_request(request.0, &ListDevices {}));
    let received = world.take(id);
    let updates = received.iter().filter_map(|item| match &**item {
        Item::Fact(update) => DeviceList::read(update),
        _ => None,
    });
    updates.flat_map(|received| received.devices).collect()
}

#[test]
fn registered_guest_logs_in_to_same_account() {
    let (mut world, ann, welcome) = registered();
    world.open(ann, "lobby", Mode::Join);
    let phone = log_in(&mut world, 2, "ANN", PASSWORD).unwrap();
    let again = attach_logged_in(&mut world, &phone);
    assert_eq!((again.account, again.nick.as_str()), (welcome.account, "ann"));
    assert_eq!(world.replica.replicated_state().memberships(again.account).count(), 1);
    assert_eq!(log_in(&mut world, 2, "ann", "wrong horse").unwrap_err(), NO);
    assert_eq!(log_in(&mut world, 2, "nobody", PASSWORD).unwrap_err(), NO);
}

#[test]
fn login_after_attach_is_refused() {
    let (mut world, ann, _) = registered();
    let name = "ann".to_string();
    let device = "phone".to_string();
    let login = Login { name, password: Secret::new(PASSWORD), device };
    let expected = "#2 Invalid: send this before attaching, on a new connection";
    assert_eq!(world.exchange(ann, |n| numbered_request(n, &login)), [expected]);
}

#[test]
fn password_appears_in_no_debug_output_or_event() {
    let (mut world, ann, _) = registered();
    world.exchange(ann, change(PASSWORD, "battery staple"));
    let shown = |text: &str, password: &str| {
        let bytes: Vec<String> = password.bytes().map(|byte| byte.to_string()).collect();
        text.contains(password) || text.contains(&bytes.join(", "))
    };
    let requested = register("ann")(1);
    let debug_output = format!("{requested:?} {:?} {:?}", world.written, world.replica);
    assert!(
        debug_output.len() > 1000
            && ![PASSWORD, "battery staple"].iter().any(|one| shown(&debug_output, one))
    );
}

#[test]
fn registering_ends_other_sessions() {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, welcome) = world.guest("ann");
    let other = world.again(&welcome, Vec::new());
    world.take(other);
    world.exchange(ann, register("ann"));
    let reason = "BadToken: this account has a password now; log in with it";
    assert_eq!(world.transcript(other), [reason]);
    let again = world.again(&welcome, Vec::new());
    assert_eq!(world.transcript(again), [reason], "nor does the token of a guest get in");
    assert_eq!(world.closed, [other, again]);
    assert_eq!(world.exchange(ann, nick("ann")), ["#2 named ann"], "she goes on");
}

#[test]
fn password_change_needs_old_password_and_ends_other_sessions() {
    let (mut world, ann, _) = registered();
    let phone = log_in(&mut world, 2, "ann", PASSWORD).unwrap();
    attach_logged_in(&mut world, &phone);
    let expected = "#3 Forbidden: wrong password";
    assert_eq!(world.exchange(ann, change("wrong horse", "battery staple")), [expected]);
    assert_eq!(world.exchange(ann, change(PASSWORD, "battery staple")), ["token", "#4 done"]);
    let reason = "BadToken: this account's password was changed; log in with the new one";
    assert_eq!(world.transcript(phone.0).last().map(String::as_str), Some(reason));
    assert_eq!(log_in(&mut world, 2, "ann", PASSWORD).unwrap_err(), NO);
    assert!(log_in(&mut world, 2, "ann", "battery staple").is_ok());
}

#[test]
fn revoked_device_needs_password_again() {
    let (mut world, ann, _) = registered();
    let phone = log_in(&mut world, 2, "ann", PASSWORD).unwrap();
    attach_logged_in(&mut world, &phone);
    let listed = devices(&mut world, ann);
    let mut names: Vec<&str> = listed.iter().map(|device| device.name.as_str()).collect();
    names.sort_unstable();
    assert_eq!(names, ["laptop", "phone"]);
    let device = listed.iter().find(|device| device.name == "phone").unwrap().id;
    assert_eq!(world.exchange(ann, |n| numbered_request(n, &RevokeDevice { device })), ["#4 done"]);
    let reason = "BadToken: this device was taken back (logged out); log in with the password";
    assert_eq!(world.transcript(phone.0).last().map(String::as_str), Some(reason));
    assert_eq!(devices(&mut world, ann).len(), 1);
    let phone = log_in(&mut world, 2, "ann", PASSWORD).unwrap();
    assert_eq!(attach_logged_in(&mut world, &phone).nick, "ann");
}

#[test]
fn guessing_does_not_slow_owners_token_or_other_address() {
    let (mut world, ann, _) = registered();
    for _ in 0..100 {
        assert!(log_in(&mut world, 1, "ann", "wrong horse").is_err());
        world.pass_ms(10);
    }
    assert!(world.passwords_checked < 15, "{} slow hashes", world.passwords_checked);
    assert!(log_in(&mut world, 1, "ann", PASSWORD).is_err(), "throttled here");
    assert!(log_in(&mut world, 2, "ann", PASSWORD).is_ok());
    assert_eq!(
        world.exchange(ann, nick("anna")).last().map(String::as_str),
        Some("#104 named anna")
    );
}

#[test]
fn unchecked_password_costs_no_attempt() {
    let (mut world, ann, _) = registered();
    world.passwords_to_reject = 40;
    for _ in 0..20 {
        let received = log_in(&mut world, 2, "ann", PASSWORD).unwrap_err();
        assert_eq!(received, "too many users are logging in right now");
        let received = world.exchange(ann, change(PASSWORD, "battery staple"));
        assert!(
            received.last().unwrap().ends_with("the server is busy checking passwords"),
            "{received:?}"
        );
        world.pass_ms(100);
    }
    assert!(log_in(&mut world, 2, "ann", PASSWORD).is_ok());
}

#[test]
fn name_without_password_behaves_like_wrong_password() {
    let (mut world, ..) = registered();
    world.guest("bob");
    let received = ["ann", "bob", "nobody"].map(|name| {
        let before = world.passwords_checked;
        let tries = (0..12).map(|_| log_in(&mut world, 1, name, "wrong horse").unwrap_err());
        let tries: Vec<String> = tries.collect();
        (tries, world.passwords_checked - before)
    });
    assert_eq!((&received[1], &received[2]), (&received[0], &received[0]));
    assert_eq!(received[0].1, 10, "then throttled");
}

#[test]
fn recent_login_skips_slow_hash_and_is_broadcast() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let (ann, _) = world.guest("ann");
    world.exchange(ann, register("ann"));
    log_in(&mut world, 2, "ann", PASSWORD).unwrap();
    let looked_at = world.passwords_checked;
    log_in(&mut world, 3, "ann", PASSWORD).unwrap();
    assert_eq!(world.passwords_checked, looked_at);
    let events = world.sent.iter().filter_map(|(_, frame)| match &**frame {
        Frame::Words(events) => {
            Some(events.words.iter().filter(|event| event.number == LOGIN_EVENT))
        }
        _ => None,
    });
    assert_eq!(events.flatten().count(), 2, "another address is news");
}

#[test]
fn registered_name_is_reserved_under_another_nick() {
    let (mut world, ann, _) = registered();
    let (bob, _) = world.guest("bob");
    world.exchange(ann, nick("away"));
    let taken = "Conflict: \"Ann\" is taken; choose another nick";
    assert_eq!(world.exchange(bob, nick("Ann")), [format!("#3 {taken}")]);
    assert_eq!(world.exchange(bob, register("Ann")), [format!("#4 {taken}")]);
    assert_eq!(world.exchange(ann, nick("ann")), ["#5 named ann"]);
}

#[test]
fn reregistering_own_name_reports_nick_change() {
    let (mut world, ann, _) = registered();
    assert_eq!(world.exchange(ann, nick("away")), ["#2 named away"]);
    assert_eq!(world.exchange(ann, register("ann")), ["named ann", "#3 done"]);
}

#[test]
fn respelling_cannot_lose_name_to_another_guest() {
    let mut world = with_disk(Limits::default(), 1);
    let (bob, of_bob) = world.guest("bob");
    let (_, other) = world.guest("bob");
    assert!(other.nick.starts_with("bob~"));
    let expected = "Conflict: someone else is waiting for your name \"bob\" and would get it if you \
              changed it to \"Bob\"; register \"bob\" first";
    assert_eq!(world.exchange(bob, nick("Bob")), [format!("#1 {expected}")]);
    assert_eq!(world.exchange(bob, register("Bob")), [format!("#2 {expected}")]);
    let again = world.attach(Attach { token: of_bob.token, ..guest("Bob") });
    assert_eq!(world.welcome(again).nick, "bob", "nor by attaching with that name");
    assert_eq!(world.replica.replicated_state().account("bob"), Some(of_bob.account));
    assert_eq!(world.exchange(bob, register("bob")), ["token", "#3 done"]);
    assert_eq!(world.exchange(bob, nick("Bob")), ["#4 named Bob"], "the name is permanently bob's");
}

#[test]
fn second_of_concurrent_claims_is_refused() {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, _) = world.guest("ann");
    let (bob, _) = world.guest("bob");
    world.fsync = Fsync::Manual;
    assert_eq!(world.exchange(ann, nick("zoe")), [] as [&str; 0]);
    let taken = "#2 Conflict: \"zoe\" is taken; choose another nick";
    assert_eq!(world.exchange(bob, nick("zoe")), [taken]);
    world.fsync = Fsync::Immediate;
    world.persist_all();
    world.take(ann);
    assert_eq!(world.exchange(ann, nick("ann")), ["#3 named ann"]);
    assert_eq!(world.transcript(bob), [] as [&str; 0], "bob did not wait for it");
}

#[test]
fn refused_claim_reverts_and_never_takes_effect() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let (ann, _) = world.guest("ann");
    let (bob, of_bob) = world.guest("bob");
    world.pass_ms(1100);
    world.fsync = Fsync::Manual;
    // Both claims queue up behind this write.
    world.send_message(ann, room("lobby"), 1, "wait");
    world.exchange(bob, nick("zoe"));
    let claim = Body::Nick(event::Nick { nick: "zoe".into(), before: "eve".into() });
    let earlier = RemoteWriter::new(2).writes((claim.kind(), claim.encode()));
    world.input(Input::Frame(LinkId(2), earlier));
    world.fsync = Fsync::Immediate;
    world.persist_all();
    let taken = "#2 Conflict: \"zoe\" is taken; choose another nick";
    assert!(world.transcript(bob).iter().any(|line| line == taken));
    assert_eq!(world.replica.replicated_state().wanted_nick(of_bob.account), Some("bob"));
}

#[test]
fn guest_name_is_released_after_thirty_days_until_return() {
    let (mut world, ann, _) = registered();
    let (eve, of_eve) = world.guest("eve");
    for id in [ann, eve] {
        world.input(Input::SessionDown(id));
    }
    let wait = |world: &mut World, days: u64| {
        days_pass(world, days);
        world.replica.replicated_state().account("eve")
    };
    assert_eq!(wait(&mut world, 29), Some(of_eve.account));
    assert_eq!(wait(&mut world, 2), None);
    let again = world.again(&of_eve, Vec::new());
    assert_eq!(world.welcome(again).nick, "eve", "nobody has taken it");
    assert_eq!(wait(&mut world, 31), Some(of_eve.account), "she never left");
    assert!(world.replica.replicated_state().account("ann").is_some(), "who has registered stays");
}

#[test]
fn expiry_of_earlier_guests_starts_when_changes_are_enabled() {
    let mut world = with_disk(Limits::default(), 1);
    let (eve, of_eve) = world.guest("eve");
    let (ann, _) = world.guest("ann");
    world.input(Input::SessionDown(eve));
    days_pass(&mut world, 60);
    world.exchange(ann, register("ann"));
    let named = [1, 29, 2].map(|days| {
        days_pass(&mut world, days);
        world.replica.replicated_state().account("eve")
    });
    assert_eq!(named, [Some(of_eve.account), Some(of_eve.account), None]);
}

#[test]
fn returning_guest_does_not_take_released_name_back() {
    let (mut world, ..) = registered();
    let (eve, of_eve) = world.guest("eve");
    world.input(Input::SessionDown(eve));
    // Eve goes offline, and then her name is released.
    [1, 30].into_iter().for_each(|days| days_pass(&mut world, days));
    let (_, other) = world.guest("eve");
    assert_eq!(other.nick, "eve");
    // A visit would now be due to be recorded.
    days_pass(&mut world, 8);
    let again = world.again(&of_eve, Vec::new());
    assert!(world.welcome(again).nick.starts_with("eve~"));
    world.input(Input::SessionDown(again));
    assert_eq!(world.replica.replicated_state().account("eve"), Some(other.account));
}

#[test]
fn next_name_of_released_guest_also_expires() {
    let (mut world, ..) = registered();
    let (eve, of_eve) = world.guest("eve");
    world.input(Input::SessionDown(eve));
    [1, 30].into_iter().for_each(|days| days_pass(&mut world, days));
    world.guest("eve");
    let again = world.again(&of_eve, Vec::new());
    world.take(again);
    assert_eq!(world.exchange(again, nick("eva")), ["#2 named eva"]);
    world.input(Input::SessionDown(again));
    let named = [29, 2].map(|days| {
        days_pass(&mut world, days);
        world.replica.replicated_state().account("eva")
    });
    assert_eq!(named, [Some(of_eve.account), None]);
}

#[test]
fn guest_visit_is_written_once_a_week() {
    let (mut world, ..) = registered();
    let (eve, of_eve) = world.guest("eve");
    world.input(Input::SessionDown(eve));
    for _ in 0..20 {
        days_pass(&mut world, 1);
        let again = world.again(&of_eve, Vec::new());
        world.take(again);
        world.input(Input::SessionDown(again));
    }
    assert_eq!(notes(&world, &of_eve), 3, "at first, and twice since");
}

/// How many visits of a guest were written.
fn notes(world: &World, guest: &Welcome) -> usize {
    let is_note = |event: &&Arc<Event>| event.kind == Change::KIND && event.actor == guest.account;
    world.written.iter().filter(is_note).count()
}

#[test]
fn due_visit_is_written_on_disconnect() {
    let (mut world, ..) = registered();
    let (eve, of_eve) = world.guest("eve");
    // The server has not checked its sessions in the meantime.
    world.now = later(world.now, Duration::from_hours(8 * 24));
    world.input(Input::SessionDown(eve));
    assert_eq!(notes(&world, &of_eve), 2);
}

#[test]
fn visits_are_written_for_guest_who_never_disconnects() {
    let (mut world, ..) = registered();
    let (_, of_eve) = world.guest("eve");
    (0..20).for_each(|_| days_pass(&mut world, 1));
    assert_eq!(notes(&world, &of_eve), 3);
}

/// The response to a new user at this address who registers and joins the room `tea`.
fn newcomer(world: &mut World, nick: &str, address: u8) -> String {
    let id = world.session();
    let from = Some([10, 0, 0, address].into());
    world.input(Input::ClientSource(id, ClientSource { from, ..ClientSource::default() }));
    world.submit(id, Request::Attach(guest(nick)));
    world.welcome(id);
    assert!(world.exchange(id, register(nick)).concat().ends_with("done"));
    let open = |n| Open { request: RequestId(n), room: "tea".into(), last: 0, mode: Mode::Join };
    world.exchange(id, |n| Request::from(open(n))).concat()
}

#[test]
fn address_ban_applies_regardless_of_registration() {
    let (mut world, ..) = registered();
    let (bob, _) = world.guest("bob");
    world.open(bob, "tea", Mode::Join);
    let phone = log_in(&mut world, 2, "ann", PASSWORD).unwrap();
    attach_logged_in(&mut world, &phone);
    let room = RoomId::public("tea");
    let whom = UserRef::Nick("ann".into());
    let action = BanAction::Banned { for_ms: 0, reason: "spam".into() };
    world.exchange(bob, |n| numbered_request(n, &Ban { room, whom, sentence: action }));
    world.pass_ms(1);
    let received = [("eva", 2), ("cid", 3)].map(|(nick, from)| newcomer(&mut world, nick, from));
    assert!(received[0].contains("someone at your IP address was banned from tea"), "{received:?}");
    assert!(received[1].contains("open tea: "), "{received:?}");
}

#[test]
fn registering_same_name_again_writes_nothing() {
    let (mut world, ann, _) = registered();
    let written = world.written.len();
    let received = world.exchange(ann, register("ann"));
    assert!(received.iter().any(|received| received == "#2 done"), "{received:?}");
    assert_eq!(world.written.len(), written);
}

#[test]
fn guessing_from_open_session_is_throttled() {
    let (mut world, ann, _) = registered();
    let before = world.passwords_checked;
    let mut guess = || world.exchange(ann, change("wrong horse", "battery staple")).concat();
    let received: Vec<String> = (0..12).map(|_| guess()).collect();
    assert!(received[11].contains("too many wrong passwords; try again in "), "{received:?}");
    assert_eq!(world.passwords_checked - before, 10);
}

#[test]
fn password_change_keeps_device_name() {
    let (mut world, ann, _) = registered();
    world.exchange(ann, change(PASSWORD, "battery staple"));
    let listed = devices(&mut world, ann);
    let listed = listed.iter().map(|device| (device.name.as_str(), device.whose));
    assert_eq!(listed.collect::<Vec<_>>(), [("laptop", Whose::This)]);
}

#[test]
fn no_password_is_hashed_before_it_can_be_stored() {
    let mut world = with_disk(Limits::default(), 2);
    world.pass_ms(1600); // past the wait for the other server
    let (ann, _) = world.guest("ann");
    let reason = "#1 Forbidden: s2 has not been seen yet; start it";
    assert_eq!(world.exchange(ann, register("ann")), [reason]);
    assert_eq!(world.passwords_checked, 0);
}

#[test]
fn guest_expiry_starts_at_disconnect() {
    let (mut world, ..) = registered();
    let (eve, of_eve) = world.guest("eve");
    days_pass(&mut world, 20);
    world.input(Input::SessionDown(eve));
    let named = [29, 2].map(|days| {
        days_pass(&mut world, days);
        world.replica.replicated_state().account("eve")
    });
    assert_eq!(named, [Some(of_eve.account), None]);
}

#[test]
fn visits_of_registered_users_are_not_written() {
    let (mut world, ..) = registered();
    let (eve, _) = world.guest("eve");
    world.exchange(eve, register("eve"));
    let written = world.written.len();
    days_pass(&mut world, 20);
    world.input(Input::SessionDown(eve));
    assert_eq!(world.written.len(), written);
}
