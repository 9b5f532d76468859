//! Scenarios in which a program retries a request at another server, because its own crashed before
//! answering.

use std::time::Duration;

use chatty_core::chat::features::{Close, Kick, Open, Released};
use chatty_core::id::{Mid, RequestId, RoomId};
use chatty_core::session::{CloseMode, Item, Mode};

use super::stage::Stage;
use super::visitors::{Guest, Visitor};
use super::{Played, Stop};

impl Stage<'_> {
    /// Opens another session for a user at this server.
    fn comes_again(&mut self, whose: &Guest, n: usize) -> Played<Visitor> {
        let who = self.visit(n);
        self.attaches(who, None, &whose.token);
        self.let_in(who)?.map_err(|_| Stop::Off)?;
        Ok(who)
    }

    /// Requests a change with this ID.
    fn changes<A: Released>(
        &mut self,
        who: Visitor,
        mid: Mid,
        ask: impl Fn(RequestId) -> A,
    ) -> Played<Item> {
        self.ask(who, |request| ask(request).named(request, mid))
    }

    fn is_in(&self, n: usize, room: RoomId, guest: &Guest) -> Played<bool> {
        Ok(self.rooms(n)?.is_member(room, guest.account))
    }
}

/// Whether the user is already a member when they ask to join.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Before {
    Outside,
    Member,
}

/// A kicked user must not rejoin because their program retries an earlier join.
pub(super) fn a_join_is_asked_for_again(stage: &mut Stage<'_>) -> Played {
    joins_again(stage, Before::Outside)
}

/// The same if they were already a member at the first request, so that it wrote nothing.
pub(super) fn a_member_asks_to_join_again(stage: &mut Stage<'_>) -> Played {
    joins_again(stage, Before::Member)
}

fn joins_again(stage: &mut Stage<'_>, before: Before) -> Played {
    let [a, b] = stage.servers()?;
    let (host, guest) = (stage.guest(b)?, stage.guest(a)?);
    let (room, name) = stage.makes_room(&host)?;
    stage.all_know(&[a, b])?;
    if before == Before::Member {
        stage.opens(guest.id, &name, Mode::Join)?;
    }
    let joined = stage.mid();
    let joins = |request| Open { request, room: name.clone(), last: 0, mode: Mode::Join };
    stage.changes(guest.id, joined, joins)?;
    stage.all_know(&[a, b])?;
    // Change IDs carry their time in milliseconds.
    stage.pass(Duration::from_millis(2))?;
    let kicked = stage.mid();
    let kicks = |request| {
        let (room, nick, reason) = (name.clone(), guest.nick.clone(), "spam".into());
        Kick { request, room, nick, reason }
    };
    stage.changes(host.id, kicked, kicks)?;
    if stage.is_in(b, room, &guest)? {
        return Err(Stop::Off);
    }
    let again = stage.comes_again(&guest, b)?;
    stage.changes(again, joined, joins)?;
    if stage.is_in(b, room, &guest)? {
        return Err(stage.broken("somebody is back in a room for his program asked twice".into()));
    }
    Ok(())
}

/// A user who rejoined a room stays in it, even if another of their programs retries an earlier
/// leave.
pub(super) fn a_leave_is_asked_for_again(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let guest = stage.guest(a)?;
    let (room, name) = stage.makes_room(&guest)?;
    let left = stage.mid();
    let leaves = |request| Close { request, room: name.clone(), mode: CloseMode::Leave };
    stage.changes(guest.id, left, leaves)?;
    let phone = stage.comes_again(&guest, a)?;
    stage.opens(phone, &name, Mode::Join)?;
    stage.all_know(&[a, b])?;
    if !stage.is_in(b, room, &guest)? {
        return Err(Stop::Off);
    }
    let again = stage.comes_again(&guest, b)?;
    stage.changes(again, left, leaves)?;
    if !stage.is_in(b, room, &guest)? {
        return Err(stage.broken("somebody is out of a room for his program asked twice".into()));
    }
    Ok(())
}
