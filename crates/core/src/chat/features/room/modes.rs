//! A room's modes: its settings and lists, changed one at a time.

mod changes;
mod set;

use serde::{Deserialize, Serialize};

use crate::chat::access::Permission;
use crate::chat::features::{
    Effect, Feature, FeatureHandler, Refusal, RequestContext, Tell, TextField, cost,
};
use crate::chat::register_kinds::BANS;
use crate::chat::rooms::Rooms;
use crate::chat::rooms::bans::StoredBan;
pub use crate::chat::rooms::masks::MaskList;
pub use crate::chat::rooms::modes::TopicDetails;
use crate::chat::rooms::modes::{self, Posting};
use crate::chat::rooms::rules::{Door, Listing, RoomRules};
use crate::chat::{register_kinds::ROOM_MASKS, rooms::masks};
use crate::store::register::RegisterKey;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::Item;
pub(crate) use changes::ModesBefore;
pub(crate) use set::{changed, resume_moderating, voice_changed};

/// The maximum length of a room's key, in bytes.
pub const KEY_BYTES_MAX: usize = 64;
/// The maximum length of a mask, in bytes.
pub const MASK_BYTES_MAX: usize = 200;
/// The maximum number of masks in each of a room's lists.
pub const MASKS_MAX: usize = 100;
/// What users outside a room see instead of its key.
pub const HIDDEN_KEY: &str = "*";
/// The maximum number of banned accounts, and of voiced members, that a response lists.
const LISTED_USERS_MAX: usize = 500;

/// One setting of a room, with its value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RoomMode {
    /// Whether only invited users can join.
    Private(bool),
    /// Whether the room is left out of the directory.
    Hidden(bool),
    /// Whether only moderators and voiced members can post.
    Moderated(bool),
    /// Whether only members can post.
    MembersOnly(bool),
    /// Whether only moderators can set the topic.
    TopicLocked(bool),
    /// The key that users need to join.
    Key(Option<String>),
    /// The maximum number of members.
    Limit(Option<u32>),
    /// Whether the member with this name is a moderator.
    Moderator(String, bool),
    /// Whether the member with this name can post in a moderated room.
    Voice(String, bool),
    /// Whether this mask is in a list.
    Mask(MaskList, String, bool),
}

/// Changes one mode. Answered by done, after the resulting [`ModeChanged`], if anything changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetRoomMode {
    /// The room's name.
    pub room: String,
    /// The new value.
    pub mode: RoomMode,
}

/// Sent to the gateway sessions that have a room open, whichever request changed the mode.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ModeChanged {
    /// The room.
    pub room: RoomId,
    /// Who changed it, and their name.
    pub by: (AccountId, String),
    /// The new value.
    pub mode: RoomMode,
}

impl Tell for ModeChanged {}

/// Asks for the modes of the room with this name. Answered by [`RoomModes`], then done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetRoomModes(pub String);

/// An entry of a [`MaskList`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MaskEntry {
    /// Its list.
    pub list: MaskList,
    /// The pattern.
    pub mask: String,
    /// The name of the moderator who added it.
    pub by: String,
    /// When, in Unix milliseconds.
    pub at_ms: u64,
}

/// A room's modes, as far as the requester can know them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomModes {
    /// The room.
    pub room: RoomId,
    /// Its name.
    pub name: String,
    /// When it was created, in Unix milliseconds.
    pub created_ms: u64,
    /// Its topic, unless that is empty.
    pub topic: Option<TopicDetails>,
    /// The settings that are on, without those about single users or masks.
    pub modes: Vec<RoomMode>,
    /// The entries of all lists.
    pub masks: Vec<MaskEntry>,
    /// Whether a moderator has explicitly allowed users to post without joining.
    pub welcomes_outsiders: bool,
    /// The names of the voiced members.
    pub voiced: Vec<String>,
    /// The settings as they are shown to clients that know no modes.
    pub rules: RoomRules,
}

impl Tell for RoomModes {}

impl Feature for SetRoomMode {
    const EFFECT: Effect = Effect::Changes;
}

impl Feature for GetRoomModes {
    const EFFECT: Effect = Effect::Reads;
}

impl FeatureHandler for GetRoomModes {
    fn cost(&self) -> u64 {
        cost::READ
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.0)]
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let room = context.room(&self.0)?;
        let rooms = context.rooms();
        let mut response = RoomModes {
            room,
            name: context.name_of(room)?,
            created_ms: modes::created_ms(rooms, room),
            topic: None,
            modes: settings(rooms, room).into_iter().filter(RoomMode::is_on).collect(),
            masks: Vec::new(),
            welcomes_outsiders: Posting::of(rooms, room).members_only == Some(false),
            voiced: Vec::new(),
            rules: RoomRules::of(rooms, room),
        };
        if context.authorize(room, Permission::Read).is_ok() {
            response.topic = context.chat.topic_details(room);
            response.masks = entries(rooms, context.clock_ms(), room);
            let voiced = modes::voiced_members(rooms, room).take(LISTED_USERS_MAX);
            response.voiced = voiced.map(|account| context.nick_of(account)).collect();
        } else {
            // In a room with a key, only members and moderators can read.
            for mode in &mut response.modes {
                if let RoomMode::Key(key) = mode {
                    *key = Some(HIDDEN_KEY.into());
                }
            }
        }
        context.answer(Item::Fact(response.to_fact()));
        context.done();
        Ok(())
    }
}

impl RoomMode {
    /// Whether it turns its setting on.
    pub const fn is_on(&self) -> bool {
        match self {
            Self::Key(key) => key.is_some(),
            Self::Limit(limit) => limit.is_some(),
            Self::Private(on)
            | Self::Hidden(on)
            | Self::Moderated(on)
            | Self::MembersOnly(on)
            | Self::TopicLocked(on)
            | Self::Moderator(_, on)
            | Self::Voice(_, on)
            | Self::Mask(_, _, on) => *on,
        }
    }
}

/// The values of the modes that are not about single users or masks.
fn settings(rooms: &Rooms, room: RoomId) -> [RoomMode; 7] {
    let (rules, posting) = (RoomRules::of(rooms, room), Posting::of(rooms, room));
    [
        RoomMode::Private(rules.door == Door::Invited),
        RoomMode::Hidden(rules.listing == Listing::Hidden),
        RoomMode::Moderated(posting.moderated),
        RoomMode::MembersOnly(posting.members_only == Some(true)),
        RoomMode::TopicLocked(modes::is_topic_locked(rooms, room)),
        RoomMode::Key(modes::key(rooms, room)),
        RoomMode::Limit(modes::limit(rooms, room)),
    ]
}

/// A room's masks and banned accounts, oldest first.
fn entries(rooms: &Rooms, now_ms: u64, room: RoomId) -> Vec<MaskEntry> {
    let written_ms = |kind, subkey| {
        rooms.written_by(&RegisterKey::Feature(kind, room, subkey)).map_or(0, |key| key.hlc.ms())
    };
    let listed = masks::listed(rooms, room).map(|(subkey, stored)| {
        let at_ms = written_ms(ROOM_MASKS, subkey);
        MaskEntry { list: stored.list, mask: stored.mask, by: stored.by, at_ms }
    });
    let banned = rooms.features(BANS, room).filter_map(|(subkey, _, by)| {
        let account = AccountId::new(subkey);
        let mask = account_mask(rooms, account)?;
        let is_listed = is_banned(rooms, now_ms, room, account)
            && !masks::contains(rooms, room, MaskList::Bans, &mask);
        let (by, at_ms) = (rooms.display_name(by), written_ms(BANS, subkey));
        is_listed.then_some(MaskEntry { list: MaskList::Bans, mask, by, at_ms })
    });
    let mut entries = Vec::from_iter(listed.chain(banned.take(LISTED_USERS_MAX)));
    entries.sort_by_key(|entry| entry.at_ms);
    entries
}

/// What follows the name in the entry that stands for an account's ban.
const ANY_HOST: &str = "!*@*";

/// The entry that stands for an account's ban.
fn account_mask(rooms: &Rooms, account: AccountId) -> Option<String> {
    Some(rooms.nick(account)? + ANY_HOST)
}

fn is_banned(rooms: &Rooms, now_ms: u64, room: RoomId, account: AccountId) -> bool {
    StoredBan::of(rooms, room, account).is_some_and(|ban| !ban.is_expired(now_ms))
}

/// The banned account that an entry stands for, if any.
fn banned_account(
    rooms: &Rooms,
    now_ms: u64,
    room: RoomId,
    list: MaskList,
    mask: &str,
) -> Option<AccountId> {
    let account = rooms.account(mask.strip_suffix(ANY_HOST)?)?;
    (list == MaskList::Bans && is_banned(rooms, now_ms, room, account)).then_some(account)
}
