//! A room's *restrictions*: the settings that correspond to IRC's channel modes, such as a key, a
//! member limit and ban masks. They are not the restrictions of the glossary, which apply to one
//! user. Who can join, discover and post in the room is set separately, in its [`RoomRules`].
//!
//! A *key* is a password for joining. A *voiced* member can post even while only moderators can. A
//! *mask* is a `nick!user@host` pattern with wildcards, such as `spam*!*@*`.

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
        let mut restrictions = Self { room, rules, voiced, ..Self::default() };
        for mode in modes {
            match mode {
                RoomMode::Key(key) => restrictions.key = key,
                RoomMode::Limit(limit) => restrictions.limit = limit,
                RoomMode::TopicLocked(is_locked) => restrictions.is_topic_locked = is_locked,
                // The other modes are covered by `rules`, `voiced` and `masks`, or are not
                // restrictions.
                _ => {}
            }
        }

        for entry in masks {
            let list = match entry.list {
                MaskList::Bans => &mut restrictions.ban_masks,
                MaskList::BanExceptions => &mut restrictions.except_masks,
                MaskList::Invited => &mut restrictions.invite_masks,
            };
            list.push(entry.mask);
        }
        restrictions
    }
}

impl RoomRestrictions {
    /// One line of text for each restriction, such as `limit 50`. Each line is the arguments of the
    /// `/room` command that sets that restriction.
    pub fn lines(&self) -> Vec<String> {
        let limit = self.limit.map(|limit| limit.to_string());
        let mut lines = Vec::new();
        if self.is_topic_locked {
            lines.push("topic-lock".to_owned());
        }

        // `as_slice` turns an `Option` into a list of zero or one values.
        let values_by_name = [
            ("key", self.key.as_slice()),
            ("limit", limit.as_slice()),
            ("voice", self.voiced.as_slice()),
            ("ban-mask", self.ban_masks.as_slice()),
            ("except-mask", self.except_masks.as_slice()),
            ("invite-mask", self.invite_masks.as_slice()),
        ];
        for (name, values) in values_by_name {
            for value in values {
                lines.push(format!("{name} {value}"));
            }
        }
        lines
    }
}
