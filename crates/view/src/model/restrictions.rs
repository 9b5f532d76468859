//! What restricts a room besides its visibility and writers.

use chatty_protocol::features::room::modes::{MaskList, RoomMode, RoomModes};
use chatty_protocol::features::room::policy::RoomRules;
use chatty_protocol::id::RoomId;
use serde::{Deserialize, Serialize};

/// One of the [`RoomRestrictions`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum RestrictionKind {
    /// The key that users need to join.
    Key,
    /// The maximum number of members.
    Limit,
    /// Only moderators can set the topic. It has no value.
    TopicLock,
    /// A member who can post in a moderated room.
    Voice,
    /// A mask of banned names.
    BanMask,
    /// A mask of names that ban masks don't apply to.
    ExceptMask,
    /// A mask of names that need no invitation.
    InviteMask,
}

/// A room's key, member limit, topic lock, voiced members and masks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct RoomRestrictions {
    /// The room.
    #[cfg_attr(feature = "ts", ts(type = "string"))]
    pub room: RoomId,
    /// Its visibility and writers.
    #[serde(skip)]
    pub rules: RoomRules,
    /// The key that users need to join. Outsiders see `*`.
    pub key: Option<String>,
    /// The maximum number of members.
    pub limit: Option<u32>,
    /// Whether only moderators can set the topic.
    pub is_topic_locked: bool,
    /// The members who can post while only moderators can.
    pub voiced: Vec<String>,
    /// The `nick!user@host` patterns of users who can't join or post, including those of banned accounts.
    pub ban_masks: Vec<String>,
    /// The patterns of users to whom the ban masks don't apply.
    pub except_masks: Vec<String>,
    /// The patterns of users who can join although the room is private.
    pub invite_masks: Vec<String>,
}

impl From<RoomModes> for RoomRestrictions {
    fn from(RoomModes { room, rules, modes, masks, voiced, .. }: RoomModes) -> Self {
        let mut all = Self { room, rules, voiced, ..Self::default() };
        for mode in modes {
            match mode {
                RoomMode::Key(key) => all.key = key,
                RoomMode::Limit(limit) => all.limit = limit,
                RoomMode::TopicLocked(on) => all.is_topic_locked = on,
                _ => {}
            }
        }

        for entry in masks {
            let list = match entry.list {
                MaskList::Bans => &mut all.ban_masks,
                MaskList::BanExceptions => &mut all.except_masks,
                MaskList::Invited => &mut all.invite_masks,
            };
            list.push(entry.mask);
        }
        all
    }
}

impl RoomRestrictions {
    /// A line for each restriction, as the arguments of `/room` that set it.
    pub fn lines(&self) -> Vec<String> {
        let limit = self.limit.map(|limit| limit.to_string());
        let mut lines = Vec::new();
        if self.is_topic_locked {
            lines.push("topic-lock".to_owned());
        }

        for (name, values) in [
            ("key", self.key.as_slice()),
            ("limit", limit.as_slice()),
            ("voice", &self.voiced),
            ("ban-mask", &self.ban_masks),
            ("except-mask", &self.except_masks),
            ("invite-mask", &self.invite_masks),
        ] {
            for value in values {
                lines.push(format!("{name} {value}"));
            }
        }
        lines
    }
}
