//! Messages for denied requests. They reveal no more about a room than the user is allowed to know.

use chatty_protocol::features::room::flags::archived_reason;
use chatty_protocol::features::room::policy::{Door, Writers};

use super::{AccessLevel, Permission};
use crate::chat::state::external::needs_shared_room;
use crate::chat::state::{Refusal, ReplicatedState};
use crate::text;
use crate::types::id::{RoomId, ServerName};
use crate::types::translatable::{Arg, Text, ToArg};
use crate::wire::session::ErrorReason;

/// The details of a kick or ban.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Removal {
    /// The name of the moderator who removed the user.
    pub(crate) by: String,
    /// The reason that the moderator gave, which may be empty.
    pub(crate) reason: String,
    /// `None` for a kick.
    pub(crate) ban: Option<BanRemaining>,
}

impl Removal {
    /// Tells the user who removed them from the room `name`, and how or when they can return.
    fn to_text(&self, name: impl ToArg, join_policy: Door) -> Text {
        let Self { by, reason, ban } = self;
        let reason = if reason.is_empty() { "" } else { &format!(" ({reason})") };

        match (ban, join_policy) {
            (Some(remaining), _) => text!(
                "banned-from-room",
                "{by} banned you from {name} {duration}{reason}",
                by,
                name,
                duration = remaining,
                reason
            ),
            (None, Door::Open) => text!(
                "removed-from-room",
                "{by} removed you from {name}{reason}; rejoin it first",
                by,
                name,
                reason
            ),
            (None, Door::Invited) => text!(
                "removed-from-private-room",
                "{by} removed you from {name}{reason}; only a moderator can add you again",
                by,
                name,
                reason
            ),
        }
    }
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

impl ToArg for BanRemaining {
    fn to_arg(&self) -> Arg {
        const MINUTE_MS: u64 = 60_000;
        const HOUR_MINUTES: u64 = 60;
        const DAY_MINUTES: u64 = 24 * HOUR_MINUTES;

        // Hours are used from two hours on, and days from two days on. Every unit is rounded up.
        Arg::Text(match self {
            Self::Permanent => text!("ban-permanent", "permanently"),
            Self::Ms(ms) => match ms.div_ceil(MINUTE_MS) {
                0 | 1 => text!("ban-last-minute", "for 1 more minute"),
                count @ 2..120 => text!("ban-minutes-left", "for {count} more minutes", count),
                minutes @ 120..2880 => {
                    let count = minutes.div_ceil(HOUR_MINUTES);
                    text!("ban-hours-left", "for {count} more hours", count)
                }
                minutes => {
                    let count = minutes.div_ceil(DAY_MINUTES);
                    text!("ban-days-left", "for {count} more days", count)
                }
            },
        })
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
    /// The user presented the wrong key for the room.
    WrongKey,
    /// The room has reached its member limit.
    Full,
    /// The user is the founder, but has stopped moderating.
    SteppedDown,
    /// The room is archived.
    Archived,
    /// Only the user's role in the chat would allow it, and their app password or certificate can't use that role.
    LimitedLogin,
    /// The room is a group conversation, whose members are equals. It has no moderators.
    Equals,
    /// The user is an external member, and shares no room with someone in this group conversation.
    CutOff,
}

/// The refusal for a room that does not exist.
pub(crate) fn no_such_room(name: &str) -> Refusal {
    let message = text!(
        "no-such-room-name",
        "there is no room {name:?}; join it or send a message to create it",
        name
    );
    (ErrorReason::NoSuchRoom, message)
}

/// The refusal for a room ID that does not exist.
pub(crate) fn no_such_room_id() -> Refusal {
    (ErrorReason::NoSuchRoom, text!("no-such-room", "there is no such room"))
}

/// The refusal for a room whose events this server may lack. `away` lists the unreachable servers, which may know
/// the room.
pub(crate) fn room_not_replicated(name: &str, away: &[ServerName]) -> Refusal {
    let away: Vec<&str> = away.iter().map(ServerName::as_str).collect();
    let reason = if away.is_empty() {
        text!(
            "room-not-synced",
            "this server has no record of room {name} yet: try again in a moment",
            name
        )
    } else {
        text!(
            "room-unreachable",
            "this server has no record of room {name}, and cannot reach {servers} to check: try again later",
            name,
            servers = away.join(", ")
        )
    };
    (ErrorReason::NotHere, reason)
}

impl Denied {
    /// Builds the refusal. `name` is the room name that the requester used.
    pub(crate) fn to_refusal(&self, name: impl ToArg, permission: Permission) -> Refusal {
        let reason = match self {
            Self::Unknown
                if matches!(permission, Permission::Join | Permission::Watch | Permission::Say) =>
            {
                text!(
                    "room-not-allowed",
                    "you may not go to {name}; ask a moderator to add you, or choose another name",
                    name
                )
            }
            Self::Unknown => return no_such_room(&name.to_arg().to_string()),
            Self::Equals => text!(
                "conversation-has-no-moderators",
                "nobody can do that in a group conversation; start a new one, or create a private room"
            ),
            Self::Uninvited => {
                text!("room-is-private", "{name} is private; ask a moderator to add you", name)
            }
            Self::Unjoined => text!("join-first", "join {name} first", name),
            Self::Removal(removal, join_policy) => removal.to_text(name, *join_policy),
            Self::AddressBanned => text!(
                "address-banned",
                "someone at your IP address was banned from {name}; new accounts from that \
                 address must wait a day, unless a moderator adds them",
                name
            ),
            Self::BelowLevel(AccessLevel::Founder) => {
                text!("founder-only", "only the founder of {name} can do that", name)
            }
            Self::BelowLevel(AccessLevel::Op) => {
                text!("moderators-only", "only moderators of {name} can do that", name)
            }
            Self::BelowLevel(level) => text!(
                "members-only",
                "only {who} of {name} can do that",
                who = level.description(),
                name
            ),
            Self::Quiet => text!(
                "you-are-read-only",
                "you can only read in {name}; a moderator can change that",
                name
            ),
            Self::Writers(writers) => who_can_post(*writers, name),
            Self::MaskBanned => {
                text!("mask-banned", "you match a ban in {name}; a moderator can change that", name)
            }
            Self::Silenced => {
                text!(
                    "mask-silenced",
                    "you match a ban in {name}, so you can only read; a moderator can change that",
                    name
                )
            }
            Self::NeedsKey => {
                text!(
                    "room-needs-key",
                    "{name} needs a key; join it with /join {name} KEY, or `chatty join --key`",
                    name
                )
            }
            Self::WrongKey => {
                text!("wrong-room-key", "that is not the key of {name}; ask a member for it", name)
            }
            Self::Full => text!(
                "room-is-full",
                "{name} is full; try again later, or ask a moderator to add you",
                name
            ),
            Self::CutOff => needs_shared_room(),
            Self::Archived => archived_reason(),
            Self::LimitedLogin => limited_login(),
            Self::SteppedDown => {
                text!(
                    "stepped-down",
                    "you stopped moderating {name}; make yourself a moderator again with /op",
                    name
                )
            }
        };
        (self.reason_code(permission), reason)
    }

    /// The machine-readable reason.
    fn reason_code(&self, permission: Permission) -> ErrorReason {
        match self {
            Self::Removal(Removal { ban: None, .. }, _) => ErrorReason::Kicked,
            Self::Removal(..) => ErrorReason::Banned,
            _ if permission == Permission::Say => ErrorReason::CannotWrite,
            Self::Unknown | Self::Uninvited => ErrorReason::ByInvitation,
            Self::Unjoined => ErrorReason::JoinFirst,
            Self::AddressBanned => ErrorReason::AddressBanned,
            Self::BelowLevel(_) | Self::Writers(Writers::Ops) | Self::SteppedDown => {
                ErrorReason::OpsOnly
            }
            Self::Archived
            | Self::CutOff
            | Self::Equals
            | Self::LimitedLogin
            | Self::Quiet
            | Self::Silenced
            | Self::Writers(_) => ErrorReason::Forbidden,
            Self::MaskBanned => ErrorReason::Banned,
            Self::NeedsKey | Self::WrongKey => ErrorReason::WrongKey,
            Self::Full => ErrorReason::RoomFull,
        }
    }

    /// Builds the refusal for a room that was requested by ID. If the user was removed from the room, the refusal
    /// does not reveal the room's name.
    pub(crate) fn to_refusal_by_id(
        &self,
        state: &ReplicatedState,
        room: RoomId,
        permission: Permission,
    ) -> Refusal {
        match (self, state.name(room)) {
            (Self::Unknown, _) => no_such_room_id(),
            (Self::Removal(..), _) | (_, None) => {
                self.to_refusal(text!("unnamed-room", "the room"), permission)
            }
            (_, Some(name)) => self.to_refusal(name, permission),
        }
    }
}

/// Tells a user that only `writers` can post in the room `name`.
fn who_can_post(writers: Writers, name: impl ToArg) -> Text {
    match writers {
        Writers::All => text!("cannot-post", "you can't post in {name}", name),
        Writers::Members => {
            text!("only-members-post", "only members can post in {name}; join it first", name)
        }
        Writers::Registered => {
            text!("only-registered-post", "only registered users can post in {name}", name)
        }
        Writers::Ops => {
            text!("only-moderators-post", "only the founder and ops write in {name}", name)
        }
    }
}

/// The error for an app password or a certificate that tries something which only a full login can do.
pub(crate) fn limited_login() -> Text {
    text!(
        "app-login-restricted",
        "an app password or a certificate can't do that; use a device on which you logged in"
    )
}
