//! A room's modes: its settings and lists, changed one at a time.

pub(crate) mod changes;
pub(crate) mod set;

pub use chatty_protocol::features::room::modes::{
    GetRoomModes, HIDDEN_KEY, KEY_BYTES_MAX, MASK_BYTES_MAX, MASKS_MAX, MaskEntry, MaskList,
    ModeChanged, RoomMode, RoomModes, SetRoomMode, TopicDetails,
};
use chatty_protocol::features::room::policy::{Door, Listing, RoomRules};

use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::BANS;
use crate::chat::state::bans::StoredBan;
use crate::chat::state::modes::Posting;
use crate::chat::state::{ReplicatedState, masks, modes};
use crate::types::id::{AccountId, RoomId};

pub(crate) use changes::ModesBefore;
pub(crate) use set::{changed, resume_moderating};

/// The maximum number of banned accounts, and of voiced members, that a response lists.
const LISTED_USERS_MAX: usize = 500;

impl FeatureHandler for GetRoomModes {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InNamedRoom(Permission::Find, |request| &request.0),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.0)]
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let room = context.room(&self.0)?;
        let state = context.state();
        let mut response = RoomModes {
            room,
            name: context.name_of(room)?,
            created_ms: modes::created_ms(state, room),
            topic: None,
            modes: settings(state, room).into_iter().filter(RoomMode::is_on).collect(),
            masks: Vec::new(),
            welcomes_outsiders: Posting::of(state, room).members_only == Some(false),
            voiced: Vec::new(),
            rules: RoomRules::of(state, room),
        };

        if context.authorize(room, Permission::Read).is_ok() {
            response.topic = context.topic_details(room);
            // They name people who are not in the room.
            if !state.is_external(context.account()) {
                response.masks = entries(state, context.clock_ms(), room);
            }
            let voiced = modes::voiced_members(state, room).take(LISTED_USERS_MAX);
            response.voiced = voiced.map(|account| context.nick_of(account)).collect();
        } else {
            // In a room with a key, only members and moderators can read.
            for mode in &mut response.modes {
                if let RoomMode::Key(key) = mode {
                    *key = Some(HIDDEN_KEY.into());
                }
            }
        }
        context.respond::<Self>(&response);
        Ok(())
    }
}

/// The values of the modes that are not about single users or masks.
fn settings(state: &ReplicatedState, room: RoomId) -> [RoomMode; 7] {
    let rules = RoomRules::of(state, room);
    let posting = Posting::of(state, room);
    [
        RoomMode::Private(rules.door == Door::Invited),
        RoomMode::Hidden(rules.listing == Listing::Hidden),
        RoomMode::Moderated(posting.moderated),
        RoomMode::MembersOnly(posting.members_only == Some(true)),
        RoomMode::TopicLocked(modes::is_topic_locked(state, room)),
        RoomMode::Key(modes::key(state, room)),
        RoomMode::Limit(modes::limit(state, room)),
    ]
}

/// A room's masks and banned accounts, oldest first.
fn entries(state: &ReplicatedState, now_ms: u64, room: RoomId) -> Vec<MaskEntry> {
    let listed = masks::listed(state, room).map(|(subkey, stored)| {
        let at_ms = state.written_ms(registers::room_mask(room, subkey));
        MaskEntry { list: stored.list, mask: stored.mask, by: stored.by, at_ms }
    });

    let banned = state.features(BANS, room).filter_map(|(subkey, _, by)| {
        let account = AccountId::new(subkey);
        let mask = account_mask(state, account)?;
        let is_listed = is_banned(state, now_ms, room, account)
            && !masks::contains(state, room, MaskList::Bans, &mask);
        let by = state.display_name(by);
        let at_ms = state.written_ms(registers::ban(room, account));
        is_listed.then_some(MaskEntry { list: MaskList::Bans, mask, by, at_ms })
    });
    let mut entries: Vec<_> = listed.chain(banned.take(LISTED_USERS_MAX)).collect();
    entries.sort_by_key(|entry| entry.at_ms);
    entries
}

/// What follows the name in the entry that stands for an account's ban.
const ANY_HOST: &str = "!*@*";

/// The entry that stands for an account's ban.
fn account_mask(state: &ReplicatedState, account: AccountId) -> Option<String> {
    Some(state.nick(account)? + ANY_HOST)
}

fn is_banned(state: &ReplicatedState, now_ms: u64, room: RoomId, account: AccountId) -> bool {
    StoredBan::of(state, room, account).is_some_and(|ban| !ban.is_expired(now_ms))
}

/// The banned account that an entry stands for, if any.
fn banned_account(
    state: &ReplicatedState,
    now_ms: u64,
    room: RoomId,
    list: MaskList,
    mask: &str,
) -> Option<AccountId> {
    let account = state.account(mask.strip_suffix(ANY_HOST)?)?;
    (list == MaskList::Bans && is_banned(state, now_ms, room, account)).then_some(account)
}
