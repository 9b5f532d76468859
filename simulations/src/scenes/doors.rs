//! Scenarios on permissions in a room, and on who receives its messages.

use std::time::Duration;

use chatty_core::chat::features::History;
use chatty_core::chat::features::ban::{Ban, Sentence};
use chatty_core::chat::features::doors::{Door, Listing, SetRoom, Writers};
use chatty_core::chat::features::quiet::Quiet;
use chatty_core::chat::features::settings::Switch;
use chatty_core::chat::features::suspend::{Suspend, Term};
use chatty_core::chat::features::whom::Whom;
use chatty_core::id::RoomId;
use chatty_core::session::{Item, Mode, Request, Target};

use super::stage::{News, Stage};
use super::visitors::{Guest, Visitor};
use super::{Played, Stop};

/// A message that the removed user must not receive.
const SECRET: &str = "he is gone";
/// Everything in flight to a client arrives within this time.
const SHOWN_WITHIN: Duration = Duration::from_millis(50);

/// The request that makes a room private.
pub(super) const fn close(room: RoomId) -> SetRoom {
    SetRoom { room, door: Some(Door::Invited), listing: None, writers: None }
}

/// The request for a permanent ban.
pub(super) fn ban(room: RoomId, guest: &Guest) -> Ban {
    let sentence = Sentence::Banned { for_ms: 0, reason: "spam".into() };
    Ban { room, whom: Whom::Account(guest.account), sentence }
}

/// A non-member is refused an action that is reserved for moderators.
pub(super) fn a_stranger_asks(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let (host, stranger) = (stage.guest(a)?, stage.guest(b)?);
    let (room, _) = stage.makes_room(&host)?;
    stage.all_know(&[a, b])?;
    let (door, listing) = (Some(Door::Invited), Some(Listing::Hidden));
    let set = SetRoom { room, door, listing, writers: Some(Writers::Ops) };
    match stage.ask_feature(stranger.id, &set)? {
        Item::Refused(_) => Ok(()),
        _ => Err(stage.broken("a stranger has closed a room".into())),
    }
}

/// Once a server knows that a user is read-only in a room, it refuses their messages there.
pub(super) fn somebody_is_quiet(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let (host, guest) = (stage.guest(a)?, stage.guest(b)?);
    let (room, name) = stage.makes_room(&host)?;
    stage.all_know(&[a, b])?;
    stage.opens(guest.id, &name, Mode::Join)?;
    let whom = Whom::Account(guest.account);
    let quiet = stage.does(host.id, &Quiet { room, whom, to: Switch::On })?;
    stage.hears(b, quiet)?;
    let mid = stage.mid();
    match stage.says(guest.id, &name, "but", mid)? {
        Item::Refused(_) => Ok(()),
        _ => Err(stage.broken("somebody who is to read only has said something".into())),
    }
}

/// A user who joins at a server that doesn't know of their ban is out once all servers know.
pub(super) fn a_ban_meets_a_join(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let (host, guest) = (stage.guest(a)?, stage.guest(b)?);
    let (room, name) = stage.makes_room(&host)?;
    stage.all_know(&[a, b])?;
    stage.cut_off(b);
    let joins = |stage: &mut Stage<'_>| match stage.opens(guest.id, &name, Mode::Join)? {
        Item::RoomOpened(_) => Ok(()),
        _ => Err(Stop::Off),
    };
    let is_first = stage.rng.one_in(2);
    if is_first {
        joins(stage)?;
    }
    stage.does(host.id, &ban(room, &guest))?;
    if !is_first {
        joins(stage)?;
    }
    stage.mend();
    stage.all_know(&[a, b])?;
    for n in [a, b] {
        if stage.rooms(n)?.is_member(room, guest.account) {
            let what =
                format!("by {} somebody is in a room from which he is banned", stage.slot(n));
            return Err(stage.broken(what));
        }
    }
    Ok(())
}

impl Stage<'_> {
    /// Creates a private room, with its founder at the first server and a member at each of the
    /// others.
    fn closed_room(&mut self, servers: [usize; 3]) -> Played<(RoomId, String, [Guest; 3])> {
        let [a, b, c] = servers;
        let people = [self.guest(a)?, self.guest(b)?, self.guest(c)?];
        let (room, name) = self.makes_room(&people[0])?;
        self.all_know(&servers)?;
        for member in &people[1..] {
            let Item::RoomOpened(_) = self.opens(member.id, &name, Mode::Join)? else {
                return Err(Stop::Off);
            };
        }
        self.all_know(&servers)?;
        let closed = self.does(people[0].id, &close(room))?;
        self.hears(b, closed)?;
        self.hears(c, closed)?;
        Ok((room, name, people))
    }

    /// Sends the secret message.
    fn says_secret(&mut self, speaker: Visitor, room: &str) -> Played<News> {
        let mid = self.mid();
        match self.says(speaker, room, SECRET, mid)? {
            Item::Sent(sent) => Ok(News::with(sent.key)),
            _ => Err(Stop::Off),
        }
    }

    /// Sends the secret at a server that knows `out`, the event that removed the listener, and
    /// checks that they don't receive it.
    fn says_secretly(
        &mut self,
        (speaker, room): (Visitor, &str),
        (listener, n): (&Guest, usize),
        out: News,
    ) -> Played {
        let said = self.says_secret(speaker, room)?;
        self.hears(n, said)?;
        self.pass(SHOWN_WITHIN)?;
        self.must_not_know(listener, out)
    }

    fn must_not_know(&self, listener: &Guest, out: News) -> Played {
        self.was_not_told(listener, out)?;
        // If the listener was not connected, that proves nothing.
        if self.is_there(listener.id) { Ok(()) } else { Err(Stop::Off) }
    }

    /// The check for a listener whose session ends when they are removed.
    fn was_not_told(&self, listener: &Guest, out: News) -> Played {
        if self.was_shown(listener.id, SECRET) && self.is_somewhere(out) {
            let what = format!("{} was shown what was said after he was put out", listener.nick);
            return Err(self.broken(what));
        }
        Ok(())
    }
}

/// A user only watches a room. A server that knows that the room is now private, or that they are
/// banned, delivers nothing more to them.
pub(super) fn an_onlooker_is_put_out(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let (host, guest) = (stage.guest(a)?, stage.guest(b)?);
    let (room, name) = stage.makes_room(&host)?;
    stage.all_know(&[a, b])?;
    let Item::RoomOpened(_) = stage.opens(guest.id, &name, Mode::Watch)? else {
        return Err(Stop::Off);
    };
    let out = if stage.rng.one_in(2) {
        stage.does(host.id, &close(room))?
    } else {
        stage.does(host.id, &ban(room, &guest))?
    };
    stage.hears(b, out)?;
    stage.says_secretly((host.id, &name), (&guest, b), out)
}

/// A message reaches a server before a ban that its sender's server already knew. The banned user
/// must not receive it there.
pub(super) fn a_line_comes_before_a_ban(stage: &mut Stage<'_>) -> Played {
    let [a, b, c] = stage.servers()?;
    let (room, name, [host, guest, writer]) = stage.closed_room([a, b, c])?;
    stage.cut(a, b);
    let out = stage.does(host.id, &ban(room, &guest))?;
    stage.hears(c, out)?;
    stage.says_secretly((writer.id, &name), (&guest, b), out)?;
    stage.mend();
    stage.hears(b, out)?;
    stage.pass(SHOWN_WITHIN)?;
    stage.must_not_know(&guest, out)
}

/// Nor may the banned user find it in the history, although it is on that server's disk.
pub(super) fn a_page_is_read_before_a_ban(stage: &mut Stage<'_>) -> Played {
    let [a, b, c] = stage.servers()?;
    let (room, name, [host, guest, writer]) = stage.closed_room([a, b, c])?;
    stage.cut(a, b);
    let out = stage.does(host.id, &ban(room, &guest))?;
    stage.hears(c, out)?;
    let said = stage.says_secret(writer.id, &name)?;
    stage.hears(b, said)?;
    let page = |request| {
        let of = Target::Room(name.clone());
        Request::from(History { request, of, before: None, limit: 5 })
    };
    match stage.ask(guest.id, page)? {
        Item::Page(_) => stage.must_not_know(&guest, out),
        _ => Err(Stop::Off),
    }
}

/// A server that was cut off gets the ban and the message together, possibly the message first. The
/// banned user must not receive it.
pub(super) fn a_server_catches_up_with_a_ban(stage: &mut Stage<'_>) -> Played {
    let [a, b, c] = stage.servers()?;
    let (room, name, [host, guest, writer]) = stage.closed_room([a, b, c])?;
    stage.cut_off(b);
    let out = stage.does(host.id, &ban(room, &guest))?;
    stage.hears(c, out)?;
    let said = stage.says_secret(writer.id, &name)?;
    // By then both are held by the partition, so they arrive together.
    stage.pass(SHOWN_WITHIN)?;
    stage.mend();
    stage.hears(b, out)?;
    stage.hears(b, said)?;
    stage.pass(SHOWN_WITHIN)?;
    stage.must_not_know(&guest, out)
}

/// A message reaches a server before a suspension that its sender's server already knew. The
/// suspended user must not receive it.
pub(super) fn a_line_comes_before_a_suspension(stage: &mut Stage<'_>) -> Played {
    let [a, b, c] = stage.servers()?;
    let (_, name, [owner, guest, writer]) = stage.closed_room([a, b, c])?;
    stage.owns(&owner)?;
    stage.cut(a, b);
    let (account, term, reason) = (guest.account, Term::ForGood, "spam".into());
    let out = stage.does(owner.id, &Suspend { account, term, reason })?;
    stage.hears(c, out)?;
    let said = stage.says_secret(writer.id, &name)?;
    stage.hears(b, said)?;
    stage.mend();
    stage.hears(b, out)?;
    stage.pass(SHOWN_WITHIN)?;
    stage.was_not_told(&guest, out)
}
