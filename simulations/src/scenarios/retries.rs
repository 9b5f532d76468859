//! Scenarios in which a program retries a request at another server, because its own crashed before
//! answering.

use std::time::Duration;

use chatty_core::chat::features::{Close, Kick, LegacyRequest, Open};
use chatty_core::id::{Mid, RequestId, RoomId};
use chatty_core::session::{CloseMode, Item, Mode};

use super::context::ScenarioContext;
use super::visitors::{Guest, Visitor};
use super::{ScenarioResult, ScenarioStop};

impl ScenarioContext<'_> {
    /// Opens another session for a user at this server.
    fn reconnect(&mut self, whose: &Guest, n: usize) -> ScenarioResult<Visitor> {
        let who = self.connect(n);
        self.attach(who, None, &whose.token);
        self.attach_result(who)?.map_err(|_| ScenarioStop::Inconclusive)?;
        Ok(who)
    }

    /// Requests a change with this ID.
    fn request_change<A: LegacyRequest>(
        &mut self,
        who: Visitor,
        mid: Mid,
        ask: impl Fn(RequestId) -> A,
    ) -> ScenarioResult<Item> {
        self.ask(who, |request| ask(request).with_mid(request, mid))
    }

    fn is_in(&self, n: usize, room: RoomId, guest: &Guest) -> ScenarioResult<bool> {
        Ok(self.rooms(n)?.is_member(room, guest.account))
    }
}

/// Whether the user is already a member when they ask to join.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum InitialMembership {
    Outside,
    Member,
}

/// A kicked user must not rejoin because their program retries an earlier join.
pub(super) fn a_join_is_asked_for_again(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    joins_again(stage, InitialMembership::Outside)
}

/// The same if they were already a member at the first request, so that it wrote nothing.
pub(super) fn a_member_asks_to_join_again(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    joins_again(stage, InitialMembership::Member)
}

fn joins_again(stage: &mut ScenarioContext<'_>, before: InitialMembership) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let (host, guest) = (stage.guest(b)?, stage.guest(a)?);
    let (room, name) = stage.create_room(&host)?;
    stage.wait_for_sync(&[a, b])?;
    if before == InitialMembership::Member {
        stage.open_room(guest.id, &name, Mode::Join)?;
    }
    let joined = stage.mid();
    let joins = |request| Open { request, room: name.clone(), last: 0, mode: Mode::Join };
    stage.request_change(guest.id, joined, joins)?;
    stage.wait_for_sync(&[a, b])?;
    // Change IDs carry their time in milliseconds.
    stage.advance(Duration::from_millis(2))?;
    let kicked = stage.mid();
    let kicks = |request| {
        let (room, nick, reason) = (name.clone(), guest.nick.clone(), "spam".into());
        Kick { request, room, nick, reason }
    };
    stage.request_change(host.id, kicked, kicks)?;
    if stage.is_in(b, room, &guest)? {
        return Err(ScenarioStop::Inconclusive);
    }
    let again = stage.reconnect(&guest, b)?;
    stage.request_change(again, joined, joins)?;
    if stage.is_in(b, room, &guest)? {
        return Err(stage.violation("a retried request put a user back in a room".into()));
    }
    Ok(())
}

/// A user who rejoined a room stays in it, even if another of their programs retries an earlier
/// leave.
pub(super) fn a_leave_is_asked_for_again(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let guest = stage.guest(a)?;
    let (room, name) = stage.create_room(&guest)?;
    let left = stage.mid();
    let leaves = |request| Close { request, room: name.clone(), mode: CloseMode::Leave };
    stage.request_change(guest.id, left, leaves)?;
    let phone = stage.reconnect(&guest, a)?;
    stage.open_room(phone, &name, Mode::Join)?;
    stage.wait_for_sync(&[a, b])?;
    if !stage.is_in(b, room, &guest)? {
        return Err(ScenarioStop::Inconclusive);
    }
    let again = stage.reconnect(&guest, b)?;
    stage.request_change(again, left, leaves)?;
    if !stage.is_in(b, room, &guest)? {
        return Err(stage.violation("a retried request removed a user from a room".into()));
    }
    Ok(())
}
