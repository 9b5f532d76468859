//! Who may do what with a room: one table, which `docs/permissions.md` shows, and one question to it.
//!
//! What somebody may do depends on his [`Footing`] and the room's door; whether he may write, also on who may write
//! there. Only the server that takes a request checks this. The others apply the result without checking again: they
//! may know something else, decide otherwise, and show different rooms for ever.
//!
//! What features keep about somebody, such as a ban, is read here too, so that everything that decides is in one place.
//!
//! Somebody outside a hidden room gets the same answer as if there were no such room. Only if he tries to make a room
//! of that name does he learn that the name is in use, and no more than that: see `access/denied.rs`.

mod denied;

use crate::bugs::bug;
use crate::chat::rooms::Rooms;
use crate::chat::rooms::bans::Banned;
use crate::chat::rooms::members;
use crate::chat::rooms::ownership::owner;
use crate::chat::rooms::rules::{Door, Listing, Rules, Writers};
use crate::store::register::Membership;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};

use crate::chat::rooms::Refusal;
pub(crate) use denied::{Denied, Left, Out, not_here, nowhere, unknown};

/// How somebody stands with a room, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Footing {
    /// He was put out, and may not come again yet.
    Banned,
    /// He was put out, and has not joined since.
    PutOut,
    /// He has nothing to do with it.
    Outside,
    /// He was let in, and has not joined yet.
    LetIn,
    /// He joined it.
    Member,
    /// He looks after it.
    Op,
    /// It is his, or he owns the cluster and may know of the room.
    Founder,
}

impl Footing {
    /// Who is on this footing or a better one.
    const fn words(self) -> &'static str {
        match self {
            Self::Banned => "anyone",
            Self::PutOut => "anyone who is not banned",
            Self::Outside => "anyone who was not removed",
            Self::LetIn => "invited users",
            Self::Member => "members",
            Self::Op => "moderators",
            Self::Founder => "the founder",
        }
    }
}

macro_rules! deeds {
    ($($(#[$doc:meta])+ $deed:ident = $what:literal: $open:ident, $invited:ident;)+) => {
        /// What somebody may want to do with a room.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        pub enum Deed {
            $($(#[$doc])+ $deed,)+
        }

        impl Deed {
            /// The least footing that it takes.
            const fn least(self, door: Door) -> Footing {
                match (self, door) {
                    $(
                        (Self::$deed, Door::Open) => Footing::$open,
                        (Self::$deed, Door::Invited) => Footing::$invited,
                    )+
                }
            }
        }

        /// The same in words: of an open room, and of one by invitation.
        const TABLE: &[(&str, Footing, Footing)] =
            &[$(($what, Footing::$open, Footing::$invited),)+];
    };
}

deeds! {
    /// Learn that it is there.
    Find = "see that it exists": Banned, LetIn;
    /// Read its history, topic and pins, and who is there.
    Read = "read the history, topic, pins and member list": Banned, Member;
    /// Become a member.
    Join = "join": PutOut, LetIn;
    /// Have it open, and be shown what happens.
    Watch = "receive live updates": Outside, Member;
    /// Write in it.
    Say = "post": Outside, Member;
    /// Set its topic.
    SetTopic = "set the topic": Outside, Member;
    /// Keep lines in sight of everybody.
    Pin = "pin messages": Op, Op;
    /// Put somebody out.
    Kick = "kick a user": Op, Op;
    /// Put somebody out and keep him out.
    Ban = "ban a user": Op, Op;
    /// Have somebody read only.
    Quiet = "make a user read-only": Op, Op;
    /// Let somebody in.
    LetIn = "add a user": Op, Op;
    /// Say how the room is.
    SetRoom = "change who can join, find and post in it": Op, Op;
    /// Give it another name.
    Rename = "rename it": Op, Op;
    /// Make somebody op, or not.
    Appoint = "add or remove moderators": Op, Op;
    /// Say how long messages are kept.
    Keep = "set message retention": Op, Op;
    /// Make somebody else the founder.
    HandOver = "transfer it": Founder, Founder;
    /// Delete it.
    Delete = "delete it": Founder, Founder;
}

/// The tables of `docs/permissions.md`.
pub fn tables() -> String {
    let deeds = TABLE.iter().map(|(what, open, invited)| {
        format!("| {what} | {} | {} |", open.words(), invited.words())
    });
    let writers = [
        ("all", "everyone who can post according to the table above"),
        ("members", "members"),
        ("registered", "registered users and moderators"),
        ("ops", "moderators"),
    ];
    let writers = writers.map(|(writers, who)| format!("| `{writers}` | {who} |"));
    let head = ["| who can … | in a public room | in a private room |", "|---|---|---|"];
    let next = ["", "| `--writers` | who can post |", "|---|---|"];
    let lines = head.into_iter().map(String::from).chain(deeds);
    lines.chain(next.map(String::from)).chain(writers).collect::<Vec<_>>().join("\n")
}

/// Whether somebody may do that with a room that is there.
///
/// # Errors
/// Why not.
pub fn may(
    rooms: &Rooms,
    now_ms: u64,
    by: AccountId,
    room: RoomId,
    deed: Deed,
) -> Result<(), Refusal> {
    rooms.name(room).ok_or_else(nowhere)?;
    judge(rooms, now_ms, (by, room), None, deed)
        .map_err(|denied| denied.words_by_id(rooms, room, deed))
}

/// Whether somebody may do that with a room. `coming` says that he is being put out of it, by a write that is not on
/// the disk yet.
pub(crate) fn judge(
    rooms: &Rooms,
    now_ms: u64,
    (by, room): (AccountId, RoomId),
    coming: Option<Out>,
    deed: Deed,
) -> Result<(), Denied> {
    let rules = Rules::of(rooms, room);
    let out = match coming {
        Some(out) if out.ban.is_some() => Some(out),
        coming => out_of(rooms, now_ms, (by, room)).or(coming),
    };
    // This takes some look-ups, and most requests do not need it.
    let footing = || footing(rooms, (by, room), rules.door, out.as_ref());
    let least = deed.least(rules.door);
    let is_anybodys = out.is_none() && least <= Footing::Outside;
    if !is_anybodys && footing() < least && !bug!(AccessUnasked) {
        let may = match deed {
            // Somebody banned from a room may become its founder later. Then he must be able to lift his ban.
            Deed::Ban => is_founder(rooms, room, by),
            // A room that everybody has left would keep its name for ever. The cluster's owner sees it in his list.
            Deed::Delete => owner(rooms) == Some(by) && rooms.members(room).next().is_none(),
            _ => false,
        };
        if may {
            return Ok(());
        }
        return Err(why(rooms, (by, room), rules, footing(), least, out));
    }
    if !matches!(deed, Deed::Say | Deed::SetTopic) {
        return Ok(());
    }
    // It may have become his room since.
    let is_quiet = members::is_quiet(rooms, room, by) && !is_founder(rooms, room, by);
    if is_quiet && !bug!(QuietWrites) {
        return Err(Denied::Quiet);
    }
    let writes = match rules.writers {
        Writers::All => true,
        Writers::Members => footing() >= Footing::Member,
        Writers::Registered => footing() >= Footing::Op || rooms.has_registered(by),
        Writers::Ops => footing() >= Footing::Op,
    };
    if writes { Ok(()) } else { Err(Denied::Writers(rules.writers)) }
}

/// How somebody was put out, if this server's disk says that he is out.
pub(crate) fn out_of(
    rooms: &Rooms,
    now_ms: u64,
    (account, room): (AccountId, RoomId),
) -> Option<Out> {
    if let Some(ban) = Banned::of(rooms, (room, account)).filter(|ban| !ban.is_over(now_ms)) {
        let left = match ban.until_ms {
            0 => Left::ForGood,
            until_ms => Left::Ms(until_ms.saturating_sub(now_ms)),
        };
        let by = rooms.nick(ban.by).unwrap_or_else(|| "a moderator".into());
        return Some(Out { by, reason: ban.reason, ban: Some(left) });
    }
    match rooms.membership(room, account) {
        Some((_, Membership::Kicked { by, reason })) => {
            Some(Out { by: by.clone(), reason: reason.clone(), ban: None })
        }
        _ => None,
    }
}

/// Whether a room is somebody's: its founder's, and the cluster's owner's if he may know of it. Nobody puts him out or
/// keeps him quiet.
pub(crate) fn is_founder(rooms: &Rooms, room: RoomId, account: AccountId) -> bool {
    let door = Rules::of(rooms, room).door;
    footing(rooms, (account, room), door, None) == Footing::Founder
}

/// The rank that may do as much in a room as this member of it.
pub(crate) fn rank(rooms: &Rooms, room: RoomId, member: AccountId, door: Door) -> Rank {
    match footing(rooms, (member, room), door, None) {
        Footing::Founder => Rank::Founder,
        Footing::Op => Rank::Op,
        _ => Rank::Member,
    }
}

fn footing(
    rooms: &Rooms,
    (by, room): (AccountId, RoomId),
    door: Door,
    out: Option<&Out>,
) -> Footing {
    let is_let_in = || door == Door::Invited && members::is_let_in(rooms, room, by);
    match out {
        Some(Out { ban: Some(_), .. }) => return Footing::Banned,
        Some(_) if is_let_in() => return Footing::LetIn,
        Some(_) => return Footing::PutOut,
        None => {}
    }
    let is_in = rooms.is_member(room, by);
    let own = match (rooms.rank(room, by), door) {
        (Rank::Founder, _) => Footing::Founder,
        (Rank::Op, Door::Open) => Footing::Op,
        (Rank::Op, Door::Invited) if is_in => Footing::Op,
        // An op who left may come again, and reads nothing until then.
        (Rank::Op, Door::Invited) => Footing::LetIn,
        (Rank::Member, _) if is_in => Footing::Member,
        (Rank::Member, _) if is_let_in() => Footing::LetIn,
        (Rank::Member, _) => Footing::Outside,
    };
    // The owner of the cluster looks after every room that he may know of.
    if own >= Deed::Find.least(door) && owner(rooms) == Some(by) { Footing::Founder } else { own }
}

fn why(
    rooms: &Rooms,
    (by, room): (AccountId, RoomId),
    rules: Rules,
    footing: Footing,
    least: Footing,
    out: Option<Out>,
) -> Denied {
    // Somebody who was never in a closed room learns no more about it than a stranger, even if he is banned from it.
    let knows = rules.door == Door::Open || rooms.membership(room, by).is_some();
    match (footing, out) {
        (Footing::Banned | Footing::PutOut, Some(out)) if knows => Denied::Out(out, rules.door),
        (Footing::LetIn, _) => Denied::Unjoined,
        (Footing::Member | Footing::Op | Footing::Founder, _) => Denied::Footing(least),
        _ if rules.door == Door::Open => Denied::Footing(least),
        _ if rules.listing == Listing::Listed => Denied::Uninvited,
        _ => Denied::Unknown,
    }
}

/// What somebody sees of a room in a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Glimpse {
    Nothing,
    Name,
    All,
}

/// What somebody sees of a room in the list of rooms.
pub(crate) fn glimpse(rooms: &Rooms, by: AccountId, room: RoomId) -> Glimpse {
    let Rules { door, listing, .. } = Rules::of(rooms, room);
    match (door, listing) {
        (Door::Open, Listing::Listed) => Glimpse::All,
        _ if rooms.is_member(room, by) || rooms.founder(room) == Some(by) => Glimpse::All,
        (Door::Invited, Listing::Listed) => Glimpse::Name,
        (Door::Invited, Listing::Hidden) if members::is_let_in(rooms, room, by) => Glimpse::Name,
        (_, Listing::Hidden) => Glimpse::Nothing,
    }
}

/// Whether anybody sees in lists what a room is called and how much is said there.
pub(crate) fn is_public(rooms: &Rooms, room: RoomId) -> bool {
    let Rules { door, listing, .. } = Rules::of(rooms, room);
    (door, listing) == (Door::Open, Listing::Listed)
}

/// Refuses a name that leads to `found` if the user may mean a private room instead.
pub(crate) fn check_unambiguous(
    rooms: &Rooms,
    account: AccountId,
    name: &str,
    found: RoomId,
) -> Result<(), Refusal> {
    let may_see = |room| glimpse(rooms, account, room) != Glimpse::Nothing;
    rooms.check_unambiguous(account, name, found, may_see)
}

#[cfg(test)]
mod tests;
