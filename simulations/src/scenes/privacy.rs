//! Private messages reach only their readers: not whoever takes a room's name, and not a revoked device.

use std::time::Duration;

use chatty_core::chat::features::History;
use chatty_core::chat::features::devices::TakeBack;
use chatty_core::chat::features::group::Group;
use chatty_core::chat::features::names::{MakeRoom, RenameRoom};
use chatty_core::chat::features::password::ChangePassword;
use chatty_core::chat::features::whom::Whom;
use chatty_core::id::RoomId;
use chatty_core::session::{Attach, CLIENT_MINOR, Direct, Item, Mode, Request, Target};
use chatty_core::types::secret::Secret;
use chatty_core::vector::Vector;

use super::names::{PASSWORD, register};
use super::stage::{News, Stage};
use super::visitors::{Guest, Visitor};
use super::{Played, Stop};

const SECRET: &str = "for members only";
/// Longer than clocks may differ, so that a new message is not taken for one from before a rename.
const CLOCK_SKEW: Duration = Duration::from_secs(5);
/// Enough time for a message on a server's disk to reach its clients.
const DELIVERY: Duration = Duration::from_millis(50);

/// Creates a private room with two members. Returns its id and its name.
fn create_group(
    stage: &mut Stage<'_>,
    founder: &Guest,
    member: &Guest,
) -> Played<(RoomId, String)> {
    let name = format!("hush{}", stage.request_id().0);
    let group = Group { name: Some(name.clone()), people: vec![Whom::Account(member.account)] };
    match stage.ask_feature(founder.id, &group)? {
        Item::RoomOpened(opened) => Ok((opened.room.id, name)),
        _ => Err(Stop::Off),
    }
}

/// Sends a message by name from a new session, as a script does. Returns the room that got it, if any did.
fn script_sends(
    stage: &mut Stage<'_>,
    n: usize,
    user: &Guest,
    name: &str,
) -> Played<Option<RoomId>> {
    stage.pass(CLOCK_SKEW)?;
    let (script, mid) = (attach(stage, n, &user.token)?, stage.mid());
    match stage.says(script, name, SECRET, mid)? {
        Item::Sent(sent) => Ok(Some(sent.room)),
        _ => Ok(None),
    }
}

/// Starts a session that receives direct messages.
fn attach(stage: &mut Stage<'_>, n: usize, token: &[u8]) -> Played<Visitor> {
    let session = stage.visit(n);
    let attach = Attach {
        minor: CLIENT_MINOR,
        token: token.to_vec(),
        nick: None,
        cursor: Vector::new(),
        rooms: Vec::new(),
        direct: Direct::Take,
    };
    stage.request(session, Request::Attach(attach));
    stage.let_in(session)?.map(|_| session).map_err(|_| Stop::Off)
}

/// A private room is renamed. Its former name is refused to an outsider, and keeps working for members.
pub(super) fn an_outsider_wants_a_former_name(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let [ann, bob, eve] = [stage.guest(a)?, stage.guest(a)?, stage.guest(b)?];
    let (room, name) = create_group(stage, &ann, &bob)?;
    stage.does(ann.id, &RenameRoom { room, name: format!("{name}-new") })?;
    stage.all_know(&[a, b])?;
    stage.ask_feature(eve.id, &MakeRoom { name: name.clone() })?;
    stage.all_know(&[a, b])?;
    if script_sends(stage, b, &bob, &name)? != Some(room) {
        return Err(stage.broken("an outsider took the former name of a private room".into()));
    }
    Ok(())
}

/// An outsider gets the name from a server that has not heard of the private room. After the partition, a member's
/// message does not reach the outsider's room, even if the outsider added that member to it.
pub(super) fn a_name_is_taken_across_a_partition(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let [ann, bob, eve] = [stage.guest(a)?, stage.guest(a)?, stage.guest(b)?];
    stage.all_know(&[a, b])?;
    stage.cut_off(b);
    let (room, name) = create_group(stage, &ann, &bob)?;
    if stage.rng.one_in(2) {
        stage.does(ann.id, &RenameRoom { room, name: format!("{name}-new") })?;
    }
    if stage.rng.one_in(2) {
        stage.does(eve.id, &MakeRoom { name: name.clone() })?;
    } else {
        let people = vec![Whom::Account(bob.account)];
        stage.does(eve.id, &Group { name: Some(name.clone()), people })?;
    }
    stage.mend();
    stage.all_know(&[a, b])?;
    if script_sends(stage, a, &bob, &name)?.is_some_and(|reached| reached != room) {
        return Err(stage.broken("a message for a private room reached an outsider's room".into()));
    }
    Ok(())
}

/// Ann revokes her phone.
pub(super) fn a_device_is_revoked(stage: &mut Stage<'_>) -> Played {
    let [a, b, c] = stage.servers()?;
    let (ann, token) = with_phone(stage, a)?;
    let device = stage.phone_of(&ann)?;
    messages_overtake(stage, [a, b, c], &ann, &token, |stage| {
        stage.does(ann.id, &TakeBack { device })
    })
}

/// Ann changes her password, which logs out her phone.
pub(super) fn a_password_is_changed(stage: &mut Stage<'_>) -> Played {
    let [a, b, c] = stage.servers()?;
    let (ann, token) = with_phone(stage, a)?;
    let change = ChangePassword { old: Secret::new(PASSWORD), new: Secret::new("battery staple") };
    messages_overtake(stage, [a, b, c], &ann, &token, |stage| stage.does(ann.id, &change))
}

/// Ann registers, which ends her guest token.
pub(super) fn a_guest_registers(stage: &mut Stage<'_>) -> Played {
    let [a, b, c] = stage.servers()?;
    let ann = stage.guest(a)?;
    let registers = |stage: &mut Stage<'_>| stage.does(ann.id, &register(&ann.nick));
    messages_overtake(stage, [a, b, c], &ann, &ann.token, registers)
}

/// A registered user, and the token of their phone.
fn with_phone(stage: &mut Stage<'_>, n: usize) -> Played<(Guest, Vec<u8>)> {
    let user = stage.guest(n)?;
    stage.does(user.id, &register(&user.nick))?;
    let (_, token) = stage.logs_in(n, &user.nick)?;
    Ok((user, token))
}

/// A token is revoked on server `a`. Server `c` hears of that and then accepts private messages, which may reach `b`
/// first. The token's holder on `b` gets them neither live nor from the history.
fn messages_overtake(
    stage: &mut Stage<'_>,
    [a, b, c]: [usize; 3],
    user: &Guest,
    token: &[u8],
    revoke: impl FnOnce(&mut Stage<'_>) -> Played<News>,
) -> Played {
    let writer = stage.guest(c)?;
    stage.all_know(&[a, b, c])?;
    let (_, name) = create_group(stage, &writer, user)?;
    stage.all_know(&[a, b, c])?;
    let thief = attach(stage, b, token)?;
    let Item::RoomOpened(_) = stage.opens(thief, &name, Mode::Watch)? else {
        return Err(Stop::Off);
    };
    stage.cut(a, b);
    let revoked = revoke(stage)?;
    stage.hears(c, revoked)?;
    let room = Target::Room(name);
    let mut conversations =
        [(room.clone(), room), (Target::Account(user.account), Target::Account(writer.account))];
    // A withheld message also holds back those behind it, so each kind must sometimes be the first.
    if stage.rng.one_in(2) {
        conversations.reverse();
    }
    for (to, of) in conversations {
        let mid = stage.mid();
        let Item::Sent(sent) = stage.sends(writer.id, &to, SECRET, mid)? else {
            return Err(Stop::Off);
        };
        stage.hears(b, News::with(sent.key))?;
        let request = stage.request_id();
        stage.request(thief, History { request, of, before: None, limit: 5 }.into());
        stage.pass(DELIVERY)?;
    }
    stage.mend();
    stage.hears(b, revoked)?;
    stage.pass(DELIVERY)?;
    if stage.was_shown(thief, SECRET) {
        return Err(stage.broken("a revoked token read a later private message".into()));
    }
    Ok(())
}
