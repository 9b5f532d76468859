//! Messages for denied requests. They reveal no more about a room than the user is allowed to know.

use super::{AccessLevel, Permission};
use crate::chat::rooms::Refusal;
use crate::chat::rooms::Rooms;
use crate::chat::rooms::rules::{Door, Writers};
use crate::types::id::{RoomId, Slot};
use crate::wire::session::Why;

/// The details of a kick or ban.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Removal {
    pub(crate) by: String,
    pub(crate) reason: String,
    pub(crate) ban: Option<BanRemaining>,
}

/// How much longer a ban lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum BanRemaining {
    Ms(u64),
    Permanent,
}

impl BanRemaining {
    /// Converts from milliseconds; 0 means permanent.
    pub(crate) const fn of(ms: u64) -> Self {
        if ms == 0 { Self::Permanent } else { Self::Ms(ms) }
    }
}

impl std::fmt::Display for BanRemaining {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        const MINUTE: u64 = 60_000;
        let (count, unit) = match self {
            Self::Permanent => return f.write_str("permanently"),
            Self::Ms(ms) => match ms.div_ceil(MINUTE) {
                minutes @ 0..120 => (minutes.max(1), "minute"),
                minutes @ 120..2880 => (minutes.div_ceil(60), "hour"),
                minutes => (minutes.div_ceil(1440), "day"),
            },
        };
        write!(f, "for {count} more {unit}{}", if count == 1 { "" } else { "s" })
    }
}

/// The reason that a permission is denied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Denied {
    /// The user must not learn that the room exists.
    Unknown,
    /// The user sees only the room's name in the directory.
    Uninvited,
    /// The user can join, but has not.
    Unjoined,
    /// The user was removed from a room with this join policy.
    Removal(Removal, Door),
    /// The account is new, and a user at the same address was banned.
    AddressBanned,
    /// The user needs at least this access level.
    BelowLevel(AccessLevel),
    /// The user is read-only.
    Quiet,
    /// Only this group can post.
    Writers(Writers),
    /// The user is not a member, and matches a ban mask.
    MaskBanned,
    /// The user is a member, and matches a ban mask.
    Silenced,
    /// The room has a key, and the user has not presented one.
    NeedsKey,
    /// The user presented another key.
    WrongKey,
    /// The room has reached its member limit.
    Full,
    /// The user is the founder, but has stopped moderating.
    SteppedDown,
}

/// The refusal for a room that does not exist.
pub(crate) fn no_such_room(name: &str) -> Refusal {
    let message = format!("there is no room {name:?}; join it or send a message to create it");
    (Why::NoSuchRoom, message)
}

/// The refusal for a room ID that does not exist.
pub(crate) fn no_such_room_id() -> Refusal {
    (Why::NoSuchRoom, "there is no such room".into())
}

/// The refusal for a room whose events this server may lack. The unreachable servers in `away` may
/// know it.
pub(crate) fn room_not_replicated(name: &str, away: &[Slot]) -> Refusal {
    let away: Vec<&str> = away.iter().map(Slot::as_str).collect();
    let then = if away.is_empty() {
        " yet: try again in a moment".to_owned()
    } else {
        format!(", and cannot reach {} to check: try again later", away.join(", "))
    };
    (Why::NotHere, format!("this server has no record of room {name}{then}"))
}

impl Denied {
    /// Builds the refusal. `name` is the room name that the requester used.
    pub(crate) fn to_refusal(&self, name: &str, permission: Permission) -> Refusal {
        let reason = match self {
            Self::Unknown
                if matches!(permission, Permission::Join | Permission::Watch | Permission::Say) =>
            {
                format!(
                    "you may not go to {name}; ask a moderator to add you, or choose another name"
                )
            }
            Self::Unknown => return no_such_room(name),
            Self::Uninvited => format!("{name} is private; ask a moderator to add you"),
            Self::Unjoined => format!("join {name} first"),
            Self::Removal(Removal { by, reason, ban }, join_policy) => {
                let reason = if reason.is_empty() { "" } else { &format!(" ({reason})") };
                match (ban, join_policy) {
                    (Some(left), _) => format!("{by} banned you from {name} {left}{reason}"),
                    (None, Door::Open) => {
                        format!("{by} removed you from {name}{reason}; rejoin it first")
                    }
                    (None, Door::Invited) => {
                        format!(
                            "{by} removed you from {name}{reason}; only a moderator can add you again"
                        )
                    }
                }
            }
            Self::AddressBanned => format!(
                "someone at your IP address was banned from {name}; new accounts from that \
                 address must wait a day, unless a moderator adds them"
            ),
            Self::BelowLevel(level) => {
                format!("only {} of {name} can do that", level.description())
            }
            Self::Quiet => format!("you can only read in {name}; a moderator can change that"),
            Self::Writers(Writers::All) => format!("you can't post in {name}"),
            Self::Writers(Writers::Members) => {
                format!("only members can post in {name}; join it first")
            }
            Self::Writers(Writers::Registered) => {
                format!("only registered users can post in {name}")
            }
            Self::Writers(Writers::Ops) => format!("only the founder and ops write in {name}"),
            Self::MaskBanned => format!("you match a ban in {name}; a moderator can change that"),
            Self::Silenced => {
                format!(
                    "you match a ban in {name}, so you can only read; a moderator can change that"
                )
            }
            Self::NeedsKey => {
                format!("{name} needs a key; join it with /join {name} KEY, or `chatty join --key`")
            }
            Self::WrongKey => format!("that is not the key of {name}; ask a member for it"),
            Self::Full => format!("{name} is full; try again later, or ask a moderator to add you"),
            Self::SteppedDown => {
                format!("you stopped moderating {name}; make yourself a moderator again with /op")
            }
        };
        (self.reason_code(permission), reason)
    }

    /// The machine-readable reason.
    fn reason_code(&self, permission: Permission) -> Why {
        match self {
            Self::Removal(Removal { ban: None, .. }, _) => Why::Kicked,
            Self::Removal(..) => Why::Banned,
            _ if permission == Permission::Say => Why::CannotWrite,
            Self::Unknown | Self::Uninvited => Why::ByInvitation,
            Self::Unjoined => Why::JoinFirst,
            Self::AddressBanned => Why::AddressBanned,
            Self::BelowLevel(_) | Self::Writers(Writers::Ops) | Self::SteppedDown => Why::OpsOnly,
            Self::Quiet | Self::Silenced | Self::Writers(_) => Why::Forbidden,
            Self::MaskBanned => Why::Banned,
            Self::NeedsKey | Self::WrongKey => Why::WrongKey,
            Self::Full => Why::RoomFull,
        }
    }

    /// Builds the refusal for a room requested by ID. A removed user does not learn its name from
    /// it.
    pub(crate) fn to_refusal_by_id(
        &self,
        rooms: &Rooms,
        room: RoomId,
        permission: Permission,
    ) -> Refusal {
        match self {
            Self::Unknown => no_such_room_id(),
            Self::Removal(..) => self.to_refusal("the room", permission),
            _ => self.to_refusal(rooms.name(room).unwrap_or("the room"), permission),
        }
    }
}
