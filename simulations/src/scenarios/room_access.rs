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
pub(super) fn a_stranger_asks(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let host = context.guest(a)?;
    let stranger = context.guest(b)?;
    let (room, _) = context.create_room(&host)?;
    context.wait_for_sync(&[a, b])?;

    let join_policy = Some(Door::Invited);
    let listing = Some(Listing::Hidden);
    let set = SetRoom { room, door: join_policy, listing, writers: Some(Writers::Ops) };
    match context.request_feature(stranger.id, &set)? {
        Item::Refused(_) => Ok(()),
        _ => Err(context.violation("a stranger has closed a room".into())),
    }
}

/// Once a server knows that a user is read-only in a room, it refuses their messages there.
pub(super) fn somebody_is_quiet(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let host = context.guest(a)?;
    let guest = context.guest(b)?;
    let (room, name) = context.create_room(&host)?;
    context.wait_for_sync(&[a, b])?;
    context.open_room(guest.id, &name, Mode::Join)?;

    let user = UserRef::Account(guest.account);
    let quiet = context.perform(host.id, &SetReadOnly { room, whom: user, to: Switch::On })?;
    context.wait_for_events(b, quiet)?;
    let mid = context.mid();
    match context.send_to_room(guest.id, &name, "but", mid)? {
        Item::Refused(_) => Ok(()),
        _ => Err(context.violation("a read-only user sent a message".into())),
    }
}

/// A user who joins at a server that doesn't know of their ban is out once all servers know.
pub(super) fn a_ban_meets_a_join(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let host = context.guest(a)?;
    let guest = context.guest(b)?;
    let (room, name) = context.create_room(&host)?;
    context.wait_for_sync(&[a, b])?;
    context.cut_off(b);

    let joins =
        |context: &mut ScenarioContext<'_>| match context.open_room(guest.id, &name, Mode::Join)? {
            Item::RoomOpened(_) => Ok(()),
            _ => Err(ScenarioStop::Inconclusive),
        };
    let is_first = context.rng.one_in(2);
    if is_first {
        joins(context)?;
    }

    context.perform(host.id, &ban(room, &guest))?;
    if !is_first {
        joins(context)?;
    }

    context.heal();
    context.wait_for_sync(&[a, b])?;
    for n in [a, b] {
        if context.state(n)?.is_member(room, guest.account) {
            let what = format!("on {}, a banned user is in the room", context.server_name(n));
            return Err(context.violation(what));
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
        let users = [self.guest(a)?, self.guest(b)?, self.guest(c)?];
        let (room, name) = self.create_room(&users[0])?;
        self.wait_for_sync(&servers)?;
        for member in &users[1..] {
            let Item::RoomOpened(_) = self.open_room(member.id, &name, Mode::Join)? else {
                return Err(ScenarioStop::Inconclusive);
            };
        }

        self.wait_for_sync(&servers)?;
        let closed = self.perform(users[0].id, &make_private(room))?;
        self.wait_for_events(b, closed)?;
        self.wait_for_events(c, closed)?;
        Ok((room, name, users))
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
        speaker: Visitor,
        room: &str,
        listener: &Guest,
        n: usize,
        out: LogPosition,
    ) -> ScenarioResult {
        let secret = self.send_secret(speaker, room)?;
        self.wait_for_events(n, secret)?;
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
pub(super) fn an_onlooker_is_put_out(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let host = context.guest(a)?;
    let guest = context.guest(b)?;
    let (room, name) = context.create_room(&host)?;
    context.wait_for_sync(&[a, b])?;
    let Item::RoomOpened(_) = context.open_room(guest.id, &name, Mode::Watch)? else {
        return Err(ScenarioStop::Inconclusive);
    };

    let out = if context.rng.one_in(2) {
        context.perform(host.id, &make_private(room))?
    } else {
        context.perform(host.id, &ban(room, &guest))?
    };
    context.wait_for_events(b, out)?;
    context.send_secret_and_check(host.id, &name, &guest, b, out)
}

/// A message reaches a server before a ban that its sender's server already knew. The banned user
/// must not receive it there.
pub(super) fn a_line_comes_before_a_ban(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = context.servers()?;
    let (room, name, [host, guest, writer]) = context.private_room([a, b, c])?;
    context.cut(a, b);
    let out = context.perform(host.id, &ban(room, &guest))?;
    context.wait_for_events(c, out)?;
    context.send_secret_and_check(writer.id, &name, &guest, b, out)?;
    context.heal();
    context.wait_for_events(b, out)?;
    context.advance(SHOWN_WITHIN)?;
    context.expect_secret_withheld(&guest, out)
}

/// Nor may the banned user find it in the history, although it is on that server's disk.
pub(super) fn a_page_is_read_before_a_ban(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = context.servers()?;
    let (room, name, [host, guest, writer]) = context.private_room([a, b, c])?;
    context.cut(a, b);
    let out = context.perform(host.id, &ban(room, &guest))?;
    context.wait_for_events(c, out)?;
    let secret = context.send_secret(writer.id, &name)?;
    context.wait_for_events(b, secret)?;

    let page = |request| {
        let of = Target::Room(name.clone());
        Request::from(History { request, of, before: None, limit: 5 })
    };
    match context.call(guest.id, page)? {
        Item::Page(_) => context.expect_secret_withheld(&guest, out),
        _ => Err(ScenarioStop::Inconclusive),
    }
}

/// A server that was cut off gets the ban and the message together, possibly the message first. The
/// banned user must not receive it.
pub(super) fn a_server_catches_up_with_a_ban(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = context.servers()?;
    let (room, name, [host, guest, writer]) = context.private_room([a, b, c])?;
    context.cut_off(b);
    let out = context.perform(host.id, &ban(room, &guest))?;
    context.wait_for_events(c, out)?;
    let secret = context.send_secret(writer.id, &name)?;

    // By then both are held by the partition, so they arrive together.
    context.advance(SHOWN_WITHIN)?;
    context.heal();
    context.wait_for_events(b, out)?;
    context.wait_for_events(b, secret)?;
    context.advance(SHOWN_WITHIN)?;
    context.expect_secret_withheld(&guest, out)
}

/// A message reaches a server before a suspension that its sender's server already knew. The
/// suspended user must not receive it.
pub(super) fn a_line_comes_before_a_suspension(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let [a, b, c] = context.servers()?;
    let (_, name, [owner, guest, writer]) = context.private_room([a, b, c])?;
    context.claim_ownership(&owner)?;
    context.cut(a, b);
    let account = guest.account;
    let term = Term::ForGood;
    let reason = "spam".into();
    let out = context.perform(owner.id, &Suspend { account, term, reason })?;
    context.wait_for_events(c, out)?;

    let secret = context.send_secret(writer.id, &name)?;
    context.wait_for_events(b, secret)?;
    context.heal();
    context.wait_for_events(b, out)?;
    context.advance(SHOWN_WITHIN)?;
    context.expect_secret_not_received(&guest, out)
}
