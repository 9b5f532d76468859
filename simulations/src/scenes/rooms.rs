//! Scenarios on a room's roles and lifecycle.

use std::time::Duration;

use chatty_core::chat::access::{self, Deed};
use chatty_core::chat::features::appoint::Appoint;
use chatty_core::chat::features::ban::{Ban, Sentence};
use chatty_core::chat::features::doors::{Door, Listing, SetRoom, Writers};
use chatty_core::chat::features::group::Group;
use chatty_core::chat::features::hand_over::HandOver;
use chatty_core::chat::features::let_in::LetIn;
use chatty_core::chat::features::names::{DeleteRoom, MakeRoom, RenameRoom};
use chatty_core::chat::features::quiet::Quiet;
use chatty_core::chat::features::settings::Switch;
use chatty_core::chat::features::whom::Whom;
use chatty_core::chat::features::{Released as _, Role};
use chatty_core::chat::rooms::Rooms;
use chatty_core::event::Rank;
use chatty_core::id::{Log, RequestId, RoomId};
use chatty_core::kit;
use chatty_core::session::{Item, Mode, Request};

use super::doors::ban;
use super::stage::Stage;
use super::visitors::Guest;
use super::{Played, Stop};

/// How many changes are made concurrently.
const CHANGES: usize = 24;
/// How long after a room's deletion its name becomes free, with a margin for clock skew.
const FREE_WITHIN: Duration = Duration::from_secs(10);
/// The interval between attempts to take the name.
const TRY_PERIOD: Duration = Duration::from_millis(500);
/// Longer than the allowed clock skew.
const LONG_AGO: Duration = Duration::from_secs(5);

impl Stage<'_> {
    /// Grants or revokes a moderator role.
    fn appoints(&mut self, who: &Guest, room: &str, whom: &Guest, rank: Rank) -> Played {
        let mid = self.mid();
        let role = |request| {
            let (room, nick) = (room.to_string(), whom.nick.clone());
            Role { request, room, nick, rank }.named(request, mid)
        };
        match self.ask(who.id, role)? {
            Item::Done(_) => Ok(()),
            _ => Err(Stop::Off),
        }
    }

    /// Creates a room with its founder and a moderator at one server, and a second moderator at
    /// another.
    fn with_ops(&mut self, [a, b]: [usize; 2]) -> Played<(RoomId, String, [Guest; 3])> {
        let people = [self.guest(a)?, self.guest(a)?, self.guest(b)?];
        let (room, name) = self.makes_room(&people[0])?;
        self.all_know(&[a, b])?;
        for op in &people[1..] {
            self.opens(op.id, &name, Mode::Join)?;
        }
        self.all_know(&[a, b])?;
        for op in &people[1..] {
            self.appoints(&people[0], &name, op, Rank::Op)?;
        }
        self.all_know(&[a, b])?;
        Ok((room, name, people))
    }

    /// The same, after the two moderators have demoted each other on opposite sides of a partition.
    fn with_former_ops(&mut self, [a, b]: [usize; 2]) -> Played<(RoomId, String, [Guest; 3])> {
        let (room, name, people) = self.with_ops([a, b])?;
        let [_, one, other] = &people;
        self.cut_off(b);
        self.appoints(one, &name, other, Rank::Member)?;
        self.appoints(other, &name, one, Rank::Member)?;
        self.mend();
        self.all_know(&[a, b])?;
        self.have_ranks([a, b], room, &people, [Rank::Founder, Rank::Member, Rank::Member])?;
        Ok((room, name, people))
    }

    /// Checks that these servers give these users these roles in a room.
    fn have_ranks(
        &self,
        servers: [usize; 2],
        room: RoomId,
        people: &[Guest; 3],
        ranks: [Rank; 3],
    ) -> Played {
        for n in servers {
            let rooms = self.rooms(n)?;
            let have = people.each_ref().map(|who| rooms.rank(room, who.account));
            if have != ranks {
                let what = format!("by {} people are {have:?}, not {ranks:?}", self.slot(n));
                return Err(self.broken(what));
            }
        }
        Ok(())
    }
}

/// Two moderators who demote each other concurrently at two servers both lose the role, and the
/// founder remains.
pub(super) fn two_ops_demote_each_other(stage: &mut Stage<'_>) -> Played {
    let servers = stage.servers()?;
    stage.with_former_ops(servers).map(drop)
}

/// The founder can then transfer the room. The cluster's owner can appoint a moderator once none is
/// left in it, and not before.
pub(super) fn nobody_is_left(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let (room, name, people) = stage.with_former_ops([a, b])?;
    let [founder, next, member] = &people;
    stage.does(founder.id, &HandOver { room, to: Whom::Account(next.account) })?;
    stage.all_know(&[a, b])?;
    stage.have_ranks([a, b], room, &people, [Rank::Op, Rank::Founder, Rank::Member])?;
    let owner = stage.guest(a)?;
    stage.owns(&owner)?;
    let appoint = Appoint { room, account: member.account, rank: Rank::Op };
    let Item::Refused(_) = stage.ask_feature(owner.id, &appoint)? else {
        return Err(stage.broken("the owner appointed an op where some are left".into()));
    };
    stage.leaves(founder.id, &name)?;
    stage.leaves(next.id, &name)?;
    stage.does(owner.id, &appoint)?;
    stage.all_know(&[a, b])?;
    stage.have_ranks([a, b], room, &people, [Rank::Op, Rank::Founder, Rank::Op])
}

/// A founder and two moderators make random changes at two servers without waiting for answers.
/// After healing, all servers must have the same result.
pub(super) fn much_is_changed_at_once(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let (room, name, people) = stage.with_ops([a, b])?;
    if stage.rng.one_in(2) {
        stage.cut_off(b);
    }
    for nth in 0..CHANGES {
        let (request, who) = (stage.request_id(), &people[nth % 3]);
        let whom = stage.rng.below(3) as usize;
        let change = stage.change(request, room, &name, &people[whom]);
        stage.request(who.id, change);
        stage.pause(10)?;
    }
    stage.mend();
    stage.all_know(&[a, b])
}

impl Stage<'_> {
    /// A random moderation request.
    fn change(&mut self, request: RequestId, room: RoomId, name: &str, guest: &Guest) -> Request {
        let (mid, whom) = (self.mid(), Whom::Account(guest.account));
        let rng = &mut self.rng;
        let to = if rng.one_in(2) { Switch::On } else { Switch::Off };
        match rng.below(8) {
            0 => kit::asked(request, mid, &ban(room, guest)),
            1 => kit::asked(request, mid, &Ban { room, whom, sentence: Sentence::Lifted }),
            2 => kit::asked(request, mid, &Quiet { room, whom, to }),
            3 => kit::asked(request, mid, &LetIn { room, whom }),
            4 => kit::asked(request, mid, &HandOver { room, to: whom }),
            5 => {
                let name = format!("{name}-{}", rng.below(3));
                kit::asked(request, mid, &RenameRoom { room, name })
            }
            _ => {
                let door = Some(if rng.one_in(2) { Door::Open } else { Door::Invited });
                let listing = Some(if rng.one_in(2) { Listing::Listed } else { Listing::Hidden });
                let writers = Some(if rng.one_in(2) { Writers::All } else { Writers::Ops });
                kit::asked(request, mid, &SetRoom { room, door, listing, writers })
            }
        }
    }
}

/// No room can be deleted while a server is unreachable.
pub(super) fn a_room_is_deleted_while_a_server_is_away(stage: &mut Stage<'_>) -> Played {
    let [a, away] = stage.servers()?;
    let host = stage.guest(a)?;
    let (room, _) = stage.makes_room(&host)?;
    stage.unlink(a, away);
    let is_away = |stage: &Stage<'_>| {
        let replica = stage.world.servers[a].replica.as_ref();
        replica.is_some_and(|replica| replica.drain().unreachable.contains(stage.slot(away)))
    };
    stage.until(is_away)?;
    match stage.ask_feature(host.id, &DeleteRoom { room })? {
        Item::Refused(_) => Ok(()),
        _ if !is_away(stage) => Err(Stop::Off),
        _ => {
            let what = format!("a room was deleted, and {} could not know", stage.slot(away));
            Err(stage.broken(what))
        }
    }
}

/// Using a deleted room's name creates a new room, with neither the members nor the messages of the
/// old one.
pub(super) fn a_room_is_made_again(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let [founder, member, next] = [stage.guest(a)?, stage.guest(b)?, stage.guest(b)?];
    let (room, name) = stage.makes_room(&founder)?;
    stage.all_know(&[a, b])?;
    stage.opens(member.id, &name, Mode::Join)?;
    let mid = stage.mid();
    let Item::Sent(_) = stage.says(member.id, &name, "hello", mid)? else { return Err(Stop::Off) };
    stage.all_know(&[a, b])?;
    stage.hears_all(a)?;
    stage.does(founder.id, &DeleteRoom { room })?;
    stage.all_know(&[a, b])?;
    let again = stage.is_free_again(&next, &name)?;
    stage.all_know(&[a, b])?;
    let is_repeated = matches!(stage.says(member.id, &name, "hello", mid)?, Item::Sent(_));
    if !stage.is_timely() {
        return Err(Stop::Off);
    }
    if is_repeated {
        return Err(stage.broken("a line for a deleted room stands in the next one".into()));
    }
    for n in [a, b] {
        let rooms = stage.rooms(n)?;
        if rooms.members(again).ne([next.account]) || rooms.founder(again) != Some(next.account) {
            let what = format!("by {} a new room has people of the old one", stage.slot(n));
            return Err(stage.broken(what));
        }
    }
    Ok(())
}

/// A message reaches the room that it was written for, even if that was renamed and another room
/// now has its old name.
pub(super) fn a_name_is_given_on(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let [founder, next, writer] = [stage.guest(a)?, stage.guest(a)?, stage.guest(b)?];
    let (room, name) = stage.makes_room(&founder)?;
    let mid = stage.mid();
    stage.pass(LONG_AGO)?;
    stage.does(founder.id, &RenameRoom { room, name: format!("{name}-old") })?;
    stage.does(next.id, &MakeRoom { name: name.clone() })?;
    stage.all_know(&[a, b])?;
    let Item::Sent(sent) = stage.says(writer.id, &name, "hello", mid)? else {
        return Err(Stop::Off);
    };
    if sent.room != room && stage.is_timely() {
        return Err(stage.broken("a line stands in the next room of the name it was for".into()));
    }
    Ok(())
}

impl Stage<'_> {
    /// A server may crash when its peers have only a prefix of its log. Checks that no prefix lets
    /// an outsider join a private group.
    fn had_closed_groups(&self, n: usize, stranger: &Guest) -> Played {
        let server = &self.world.servers[n];
        let (log, mut heard) = (Log::of(server.origin), Rooms::default());
        for entry in server.disk.logs.get(&log).into_iter().flatten() {
            heard.apply(log, &entry.event);
            let room = entry.event.room;
            let joins = access::may(&heard, self.wall_ms(), stranger.account, room, Deed::Join);
            if room.is_group() && joins.is_ok() {
                let what =
                    format!("by a part of what {} says a private group is open", server.slot);
                return Err(self.broken(what));
            }
        }
        Ok(())
    }
}

/// A user who joins by a private group's name, at a server that doesn't know of the group yet, ends
/// up in a different room.
pub(super) fn a_group_is_made_across_a_cut(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let [founder, friend, stranger] = [stage.guest(a)?, stage.guest(a)?, stage.guest(b)?];
    stage.all_know(&[a, b])?;
    stage.cut_off(b);
    let name = format!("vault{}", stage.request_id().0);
    let people = vec![Whom::Account(friend.account)];
    stage.does(founder.id, &Group { name: Some(name.clone()), people })?;
    stage.had_closed_groups(a, &stranger)?;
    let Item::RoomOpened(_) = stage.opens(stranger.id, &name, Mode::Join)? else {
        return Err(Stop::Off);
    };
    stage.mend();
    stage.all_know(&[a, b])?;
    for n in [a, b] {
        let rooms = stage.rooms(n)?;
        let mut shared = rooms.memberships(founder.account);
        if shared.any(|room| rooms.is_member(room, stranger.account)) {
            let what = format!("by {} a stranger is in a private group", stage.slot(n));
            return Err(stage.broken(what));
        }
    }
    Ok(())
}

impl Stage<'_> {
    /// Joins a room with this name as soon as the name is free.
    fn is_free_again(&mut self, who: &Guest, name: &str) -> Played<RoomId> {
        let until = self.world.time + FREE_WITHIN;
        while self.world.time < until {
            if let Item::RoomOpened(opened) = self.opens(who.id, name, Mode::Join)? {
                return Ok(opened.room.id);
            }
            self.pass(TRY_PERIOD)?;
        }
        Err(Stop::Off)
    }
}
