//! Private messages reach only their readers: not whoever takes a room's name, and not a revoked device.

use std::time::Duration;

use chatty_core::chat::features::History;
use chatty_core::chat::features::account::devices::RevokeDevice;
use chatty_core::chat::features::account::password::ChangePassword;
use chatty_core::chat::features::room::group::CreateGroup;
use chatty_core::chat::features::room::naming::{MakeRoom, RenameRoom};
use chatty_core::chat::features::user_ref::UserRef;
use chatty_core::id::RoomId;
use chatty_core::session::{Attach, CLIENT_MINOR, Direct, Item, Mode, Request, Target};
use chatty_core::types::secret::Secret;
use chatty_core::vector::Vector;

use super::context::{LogPosition, ScenarioContext};
use super::names::{PASSWORD, register};
use super::visitors::{Guest, Visitor};
use super::{ScenarioResult, ScenarioStop};

const SECRET: &str = "for members only";
/// Longer than clocks may differ, so that a new message is not taken for one from before a rename.
const CLOCK_SKEW: Duration = Duration::from_secs(5);
/// Enough time for a message on a server's disk to reach its clients.
const DELIVERY: Duration = Duration::from_millis(50);

/// Creates a private room with two members. Returns its id and its name.
fn create_group(
    stage: &mut ScenarioContext<'_>,
    founder: &Guest,
    member: &Guest,
) -> ScenarioResult<(RoomId, String)> {
    let name = format!("hush{}", stage.request_id().0);
    let group =
        CreateGroup { name: Some(name.clone()), people: vec![UserRef::Account(member.account)] };
    match stage.ask_feature(founder.id, &group)? {
        Item::RoomOpened(opened) => Ok((opened.room.id, name)),
        _ => Err(ScenarioStop::Inconclusive),
    }
}

/// Sends a message by name from a new session, as a script does. Returns the room that got it, if any did.
fn script_sends(
    stage: &mut ScenarioContext<'_>,
    n: usize,
    user: &Guest,
    name: &str,
) -> ScenarioResult<Option<RoomId>> {
    stage.advance(CLOCK_SKEW)?;
    let (script, mid) = (attach(stage, n, &user.token)?, stage.mid());
    match stage.send_to_room(script, name, SECRET, mid)? {
        Item::Sent(sent) => Ok(Some(sent.room)),
        _ => Ok(None),
    }
}

/// Starts a session that receives direct messages.
pub(super) fn attach(
    stage: &mut ScenarioContext<'_>,
    n: usize,
    token: &[u8],
) -> ScenarioResult<Visitor> {
    let session = stage.connect(n);
    let attach = Attach {
        minor: CLIENT_MINOR,
        token: token.to_vec(),
        nick: None,
        cursor: Vector::new(),
        rooms: Vec::new(),
        direct: Direct::Take,
    };
    stage.request(session, Request::Attach(attach));
    stage.attach_result(session)?.map(|_| session).map_err(|_| ScenarioStop::Inconclusive)
}

/// A private room is renamed. Its former name is refused to an outsider, and keeps working for members.
pub(super) fn an_outsider_wants_a_former_name(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let [ann, bob, eve] = [stage.guest(a)?, stage.guest(a)?, stage.guest(b)?];
    let (room, name) = create_group(stage, &ann, &bob)?;
    stage.perform(ann.id, &RenameRoom { room, name: format!("{name}-new") })?;
    stage.wait_for_sync(&[a, b])?;
    stage.ask_feature(eve.id, &MakeRoom { name: name.clone() })?;
    stage.wait_for_sync(&[a, b])?;
    if script_sends(stage, b, &bob, &name)? != Some(room) {
        return Err(stage.violation("an outsider took the former name of a private room".into()));
    }
    Ok(())
}

/// An outsider gets the name from a server that has not heard of the private room. After the partition, a member's
/// message does not reach the outsider's room, even if the outsider added that member to it.
pub(super) fn a_name_is_taken_across_a_partition(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let [ann, bob, eve] = [stage.guest(a)?, stage.guest(a)?, stage.guest(b)?];
    stage.wait_for_sync(&[a, b])?;
    stage.cut_off(b);
    let (room, name) = create_group(stage, &ann, &bob)?;
    if stage.rng.one_in(2) {
        stage.perform(ann.id, &RenameRoom { room, name: format!("{name}-new") })?;
    }
    if stage.rng.one_in(2) {
        stage.perform(eve.id, &MakeRoom { name: name.clone() })?;
    } else {
        let people = vec![UserRef::Account(bob.account)];
        stage.perform(eve.id, &CreateGroup { name: Some(name.clone()), people })?;
    }
    stage.heal();
    stage.wait_for_sync(&[a, b])?;
    if script_sends(stage, a, &bob, &name)?.is_some_and(|reached| reached != room) {
        return Err(
            stage.violation("a message for a private room reached an outsider's room".into())
        );
    }
    Ok(())
}

/// Ann revokes her phone.
pub(super) fn a_device_is_revoked(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = stage.servers()?;
    let (ann, token) = with_phone(stage, a)?;
    let device = stage.phone_of(&ann)?;
    messages_overtake(stage, [a, b, c], &ann, &token, |stage| {
        stage.perform(ann.id, &RevokeDevice { device })
    })
}

/// Ann changes her password, which logs out her phone.
pub(super) fn a_password_is_changed(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = stage.servers()?;
    let (ann, token) = with_phone(stage, a)?;
    let change = ChangePassword { old: Secret::new(PASSWORD), new: Secret::new("battery staple") };
    messages_overtake(stage, [a, b, c], &ann, &token, |stage| stage.perform(ann.id, &change))
}

/// Ann registers, which ends her guest token.
pub(super) fn a_guest_registers(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = stage.servers()?;
    let ann = stage.guest(a)?;
    let registers = |stage: &mut ScenarioContext<'_>| stage.perform(ann.id, &register(&ann.nick));
    messages_overtake(stage, [a, b, c], &ann, &ann.token, registers)
}

/// A registered user, and the token of their phone.
fn with_phone(stage: &mut ScenarioContext<'_>, n: usize) -> ScenarioResult<(Guest, Vec<u8>)> {
    let user = stage.guest(n)?;
    stage.perform(user.id, &register(&user.nick))?;
    let (_, token) = stage.log_in(n, &user.nick)?;
    Ok((user, token))
}

/// A token is revoked on server `a`. Server `c` hears of that and then accepts private messages, which may reach `b`
/// first. The token's holder on `b` gets them neither live nor from the history.
pub(super) fn messages_overtake(
    stage: &mut ScenarioContext<'_>,
    [a, b, c]: [usize; 3],
    user: &Guest,
    token: &[u8],
    revoke: impl FnOnce(&mut ScenarioContext<'_>) -> ScenarioResult<LogPosition>,
) -> ScenarioResult {
    let writer = stage.guest(c)?;
    stage.wait_for_sync(&[a, b, c])?;
    let (_, name) = create_group(stage, &writer, user)?;
    stage.wait_for_sync(&[a, b, c])?;
    let thief = attach(stage, b, token)?;
    let Item::RoomOpened(_) = stage.open_room(thief, &name, Mode::Watch)? else {
        return Err(ScenarioStop::Inconclusive);
    };
    stage.cut(a, b);
    let revoked = revoke(stage)?;
    stage.wait_for_events(c, revoked)?;
    let room = Target::Room(name);
    let mut conversations =
        [(room.clone(), room), (Target::Account(user.account), Target::Account(writer.account))];
    // A withheld message also holds back those behind it, so each kind must sometimes be the first.
    if stage.rng.one_in(2) {
        conversations.reverse();
    }
    for (to, of) in conversations {
        let mid = stage.mid();
        let Item::Sent(sent) = stage.send_message(writer.id, &to, SECRET, mid)? else {
            return Err(ScenarioStop::Inconclusive);
        };
        stage.wait_for_events(b, LogPosition::at_key(sent.key))?;
        let request = stage.request_id();
        stage.request(thief, History { request, of, before: None, limit: 5 }.into());
        stage.advance(DELIVERY)?;
    }
    stage.heal();
    stage.wait_for_events(b, revoked)?;
    stage.advance(DELIVERY)?;
    if stage.has_received(thief, SECRET) {
        return Err(stage.violation("a revoked token read a later private message".into()));
    }
    Ok(())
}
