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
    pub(super) fn reconnect(&mut self, owner: &Guest, n: usize) -> ScenarioResult<Visitor> {
        let who = self.connect(n);
        self.attach(who, None, &owner.token);
        self.attach_result(who)?.map_err(|_| ScenarioStop::Inconclusive)?;
        Ok(who)
    }

    /// Requests a change with this ID.
    fn request_change<A: LegacyRequest>(
        &mut self,
        visitor: Visitor,
        mid: Mid,
        build_request: impl Fn(RequestId) -> A,
    ) -> ScenarioResult<Item> {
        self.call(visitor, |request| build_request(request).with_mid(request, mid))
    }

    fn is_in(&self, n: usize, room: RoomId, guest: &Guest) -> ScenarioResult<bool> {
        Ok(self.state(n)?.is_member(room, guest.account))
    }
}

/// Whether the user is already a member when they ask to join.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum InitialMembership {
    Outside,
    Member,
}

/// A kicked user must not rejoin because their program retries an earlier join.
pub(super) fn a_join_is_asked_for_again(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    joins_again(context, InitialMembership::Outside)
}

/// The same if they were already a member at the first request, so that it wrote nothing.
pub(super) fn a_member_asks_to_join_again(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    joins_again(context, InitialMembership::Member)
}

fn joins_again(context: &mut ScenarioContext<'_>, before: InitialMembership) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let host = context.guest(b)?;
    let guest = context.guest(a)?;
    let (room, name) = context.create_room(&host)?;
    context.wait_for_sync(&[a, b])?;
    if before == InitialMembership::Member {
        context.open_room(guest.id, &name, Mode::Join)?;
    }

    let joined = context.mid();
    let joins = |request| Open { request, room: name.clone(), last: 0, mode: Mode::Join };
    context.request_change(guest.id, joined, joins)?;
    context.wait_for_sync(&[a, b])?;

    // Change IDs carry their time in milliseconds.
    context.advance(Duration::from_millis(2))?;
    let kicked = context.mid();
    let kicks = |request| {
        let room = name.clone();
        let nick = guest.nick.clone();
        let reason = "spam".into();
        Kick { request, room, nick, reason }
    };
    context.request_change(host.id, kicked, kicks)?;
    if context.is_in(b, room, &guest)? {
        return Err(ScenarioStop::Inconclusive);
    }

    let again = context.reconnect(&guest, b)?;
    context.request_change(again, joined, joins)?;
    if context.is_in(b, room, &guest)? {
        return Err(context.violation("a retried request put a user back in a room".into()));
    }
    Ok(())
}

/// A user who rejoined a room stays in it, even if another of their programs retries an earlier
/// leave.
pub(super) fn a_leave_is_asked_for_again(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let guest = context.guest(a)?;
    let (room, name) = context.create_room(&guest)?;
    let left = context.mid();
    let leaves = |request| Close { request, room: name.clone(), mode: CloseMode::Leave };
    context.request_change(guest.id, left, leaves)?;

    let phone = context.reconnect(&guest, a)?;
    context.open_room(phone, &name, Mode::Join)?;
    context.wait_for_sync(&[a, b])?;
    if !context.is_in(b, room, &guest)? {
        return Err(ScenarioStop::Inconclusive);
    }

    let again = context.reconnect(&guest, b)?;
    context.request_change(again, left, leaves)?;
    if !context.is_in(b, room, &guest)? {
        return Err(context.violation("a retried request removed a user from a room".into()));
    }
    Ok(())
}
