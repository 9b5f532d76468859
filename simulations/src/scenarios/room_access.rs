//! Scenarios on permissions in a room, and on who receives its messages.

use std::time::Duration;

use chatty_core::chat::features::History;
use chatty_core::chat::features::account::settings::Switch;
use chatty_core::chat::features::admin::suspend::{Suspend, Term};
use chatty_core::chat::features::moderation::ban::{Ban, BanAction};
use chatty_core::chat::features::moderation::quiet::SetReadOnly;
use chatty_core::chat::features::room::policy::{Door, Listing, SetRoom, Writers};
use chatty_core::chat::features::user_ref::UserRef;
use chatty_core::id::RoomId;
use chatty_core::session::{Item, Mode, Request, Target};

use super::context::{LogPosition, ScenarioContext};
use super::visitors::{Guest, Visitor};
use super::{ScenarioResult, ScenarioStop};

/// A message that the removed user must not receive.
const SECRET: &str = "he is gone";
/// Everything in flight to a client arrives within this time.
pub(super) const SHOWN_WITHIN: Duration = Duration::from_millis(50);

/// The request that makes a room private.
pub(crate) const fn make_private(room: RoomId) -> SetRoom {
    SetRoom { room, door: Some(Door::Invited), listing: None, writers: None }
}

/// The request for a permanent ban.
pub(super) fn ban(room: RoomId, guest: &Guest) -> Ban {
    let sentence = BanAction::Banned { for_ms: 0, reason: "spam".into() };
    Ban { room, whom: UserRef::Account(guest.account), sentence }
}

/// A non-member is refused an action that is reserved for moderators.
pub(super) fn a_stranger_asks(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let (host, stranger) = (stage.guest(a)?, stage.guest(b)?);
    let (room, _) = stage.create_room(&host)?;
    stage.wait_for_sync(&[a, b])?;
    let (door, listing) = (Some(Door::Invited), Some(Listing::Hidden));
    let set = SetRoom { room, door, listing, writers: Some(Writers::Ops) };
    match stage.ask_feature(stranger.id, &set)? {
        Item::Refused(_) => Ok(()),
        _ => Err(stage.violation("a stranger has closed a room".into())),
    }
}

/// Once a server knows that a user is read-only in a room, it refuses their messages there.
pub(super) fn somebody_is_quiet(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let (host, guest) = (stage.guest(a)?, stage.guest(b)?);
    let (room, name) = stage.create_room(&host)?;
    stage.wait_for_sync(&[a, b])?;
    stage.open_room(guest.id, &name, Mode::Join)?;
    let whom = UserRef::Account(guest.account);
    let quiet = stage.perform(host.id, &SetReadOnly { room, whom, to: Switch::On })?;
    stage.wait_for_events(b, quiet)?;
    let mid = stage.mid();
    match stage.send_to_room(guest.id, &name, "but", mid)? {
        Item::Refused(_) => Ok(()),
        _ => Err(stage.violation("a read-only user sent a message".into())),
    }
}

/// A user who joins at a server that doesn't know of their ban is out once all servers know.
pub(super) fn a_ban_meets_a_join(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let (host, guest) = (stage.guest(a)?, stage.guest(b)?);
    let (room, name) = stage.create_room(&host)?;
    stage.wait_for_sync(&[a, b])?;
    stage.cut_off(b);
    let joins =
        |stage: &mut ScenarioContext<'_>| match stage.open_room(guest.id, &name, Mode::Join)? {
            Item::RoomOpened(_) => Ok(()),
            _ => Err(ScenarioStop::Inconclusive),
        };
    let is_first = stage.rng.one_in(2);
    if is_first {
        joins(stage)?;
    }
    stage.perform(host.id, &ban(room, &guest))?;
    if !is_first {
        joins(stage)?;
    }
    stage.heal();
    stage.wait_for_sync(&[a, b])?;
    for n in [a, b] {
        if stage.rooms(n)?.is_member(room, guest.account) {
            let what = format!("on {}, a banned user is in the room", stage.server_name(n));
            return Err(stage.violation(what));
        }
    }
    Ok(())
}

impl ScenarioContext<'_> {
    /// Creates a private room, with its founder at the first server and a member at each of the
    /// others.
    pub(super) fn private_room(
        &mut self,
        servers: [usize; 3],
    ) -> ScenarioResult<(RoomId, String, [Guest; 3])> {
        let [a, b, c] = servers;
        let people = [self.guest(a)?, self.guest(b)?, self.guest(c)?];
        let (room, name) = self.create_room(&people[0])?;
        self.wait_for_sync(&servers)?;
        for member in &people[1..] {
            let Item::RoomOpened(_) = self.open_room(member.id, &name, Mode::Join)? else {
                return Err(ScenarioStop::Inconclusive);
            };
        }
        self.wait_for_sync(&servers)?;
        let closed = self.perform(people[0].id, &make_private(room))?;
        self.wait_for_events(b, closed)?;
        self.wait_for_events(c, closed)?;
        Ok((room, name, people))
    }

    /// Sends the secret message.
    pub(super) fn send_secret(
        &mut self,
        speaker: Visitor,
        room: &str,
    ) -> ScenarioResult<LogPosition> {
        let mid = self.mid();
        match self.send_to_room(speaker, room, SECRET, mid)? {
            Item::Sent(sent) => Ok(LogPosition::at_key(sent.key)),
            _ => Err(ScenarioStop::Inconclusive),
        }
    }

    /// Sends the secret at a server that knows `out`, the event that removed the listener, and
    /// checks that they don't receive it.
    pub(super) fn send_secret_and_check(
        &mut self,
        (speaker, room): (Visitor, &str),
        (listener, n): (&Guest, usize),
        out: LogPosition,
    ) -> ScenarioResult {
        let said = self.send_secret(speaker, room)?;
        self.wait_for_events(n, said)?;
        self.advance(SHOWN_WITHIN)?;
        self.expect_secret_withheld(listener, out)
    }

    pub(super) fn expect_secret_withheld(
        &self,
        listener: &Guest,
        out: LogPosition,
    ) -> ScenarioResult {
        self.expect_secret_not_received(listener, out)?;
        // If the listener was not connected, that proves nothing.
        if self.is_connected(listener.id) { Ok(()) } else { Err(ScenarioStop::Inconclusive) }
    }

    /// The check for a listener whose session ends when they are removed.
    pub(super) fn expect_secret_not_received(
        &self,
        listener: &Guest,
        out: LogPosition,
    ) -> ScenarioResult {
        if self.has_received(listener.id, SECRET) && self.is_somewhere(out) {
            let what = format!("{} was shown a message sent after their kick", listener.nick);
            return Err(self.violation(what));
        }
        Ok(())
    }
}

/// A user only watches a room. A server that knows that the room is now private, or that they are
/// banned, delivers nothing more to them.
pub(super) fn an_onlooker_is_put_out(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let (host, guest) = (stage.guest(a)?, stage.guest(b)?);
    let (room, name) = stage.create_room(&host)?;
    stage.wait_for_sync(&[a, b])?;
    let Item::RoomOpened(_) = stage.open_room(guest.id, &name, Mode::Watch)? else {
        return Err(ScenarioStop::Inconclusive);
    };
    let out = if stage.rng.one_in(2) {
        stage.perform(host.id, &make_private(room))?
    } else {
        stage.perform(host.id, &ban(room, &guest))?
    };
    stage.wait_for_events(b, out)?;
    stage.send_secret_and_check((host.id, &name), (&guest, b), out)
}

/// A message reaches a server before a ban that its sender's server already knew. The banned user
/// must not receive it there.
pub(super) fn a_line_comes_before_a_ban(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = stage.servers()?;
    let (room, name, [host, guest, writer]) = stage.private_room([a, b, c])?;
    stage.cut(a, b);
    let out = stage.perform(host.id, &ban(room, &guest))?;
    stage.wait_for_events(c, out)?;
    stage.send_secret_and_check((writer.id, &name), (&guest, b), out)?;
    stage.heal();
    stage.wait_for_events(b, out)?;
    stage.advance(SHOWN_WITHIN)?;
    stage.expect_secret_withheld(&guest, out)
}

/// Nor may the banned user find it in the history, although it is on that server's disk.
pub(super) fn a_page_is_read_before_a_ban(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = stage.servers()?;
    let (room, name, [host, guest, writer]) = stage.private_room([a, b, c])?;
    stage.cut(a, b);
    let out = stage.perform(host.id, &ban(room, &guest))?;
    stage.wait_for_events(c, out)?;
    let said = stage.send_secret(writer.id, &name)?;
    stage.wait_for_events(b, said)?;
    let page = |request| {
        let of = Target::Room(name.clone());
        Request::from(History { request, of, before: None, limit: 5 })
    };
    match stage.ask(guest.id, page)? {
        Item::Page(_) => stage.expect_secret_withheld(&guest, out),
        _ => Err(ScenarioStop::Inconclusive),
    }
}

/// A server that was cut off gets the ban and the message together, possibly the message first. The
/// banned user must not receive it.
pub(super) fn a_server_catches_up_with_a_ban(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = stage.servers()?;
    let (room, name, [host, guest, writer]) = stage.private_room([a, b, c])?;
    stage.cut_off(b);
    let out = stage.perform(host.id, &ban(room, &guest))?;
    stage.wait_for_events(c, out)?;
    let said = stage.send_secret(writer.id, &name)?;
    // By then both are held by the partition, so they arrive together.
    stage.advance(SHOWN_WITHIN)?;
    stage.heal();
    stage.wait_for_events(b, out)?;
    stage.wait_for_events(b, said)?;
    stage.advance(SHOWN_WITHIN)?;
    stage.expect_secret_withheld(&guest, out)
}

/// A message reaches a server before a suspension that its sender's server already knew. The
/// suspended user must not receive it.
pub(super) fn a_line_comes_before_a_suspension(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = stage.servers()?;
    let (_, name, [owner, guest, writer]) = stage.private_room([a, b, c])?;
    stage.claim_ownership(&owner)?;
    stage.cut(a, b);
    let (account, term, reason) = (guest.account, Term::ForGood, "spam".into());
    let out = stage.perform(owner.id, &Suspend { account, term, reason })?;
    stage.wait_for_events(c, out)?;
    let said = stage.send_secret(writer.id, &name)?;
    stage.wait_for_events(b, said)?;
    stage.heal();
    stage.wait_for_events(b, out)?;
    stage.advance(SHOWN_WITHIN)?;
    stage.expect_secret_not_received(&guest, out)
}
