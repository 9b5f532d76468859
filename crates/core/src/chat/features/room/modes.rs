//! A room's *modes*, which are its settings and lists in the form that IRC presents them. This file
//! answers [`GetRoomModes`], and has the helpers that its submodules share. `set.rs` changes a
//! mode, and `changes.rs` announces changes.
//!
//! The *settings* are the modes with one value per room, such as its key or its member limit. The
//! lists hold the moderators, the *voiced* members, who can post while the room is moderated, and
//! *masks*. A mask is a pattern of the form `nick!user@host`, for example in the list of bans.
//!
//! A ban of an account is stored separately from the masks. IRC only knows masks, so such a ban is
//! presented as the *account mask* `nick!*@*`.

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
/// What follows the nickname in an account mask. It matches any user and any host.
const ACCOUNT_MASK_SUFFIX: &str = "!*@*";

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
        let Self(room_name) = self;
        let room = context.room(room_name)?;
        let state = context.state();

        // The topic and the lists are only filled in below, for a user who can read the room.
        let mut response = RoomModes {
            room,
            name: context.name_of(room)?,
            created_ms: modes::created_ms(state, room),
            topic: None,
            modes: settings(state, room).into_iter().filter(RoomMode::is_on).collect(),
            masks: Vec::new(),
            // `members_only` is `None` until a moderator decides whether non-members can post.
            welcomes_outsiders: Posting::of(state, room).members_only == Some(false),
            voiced: Vec::new(),
            rules: RoomRules::of(state, room),
        };

        if context.authorize(room, Permission::Read).is_ok() {
            response.topic = context.topic_details(room);
            // Masks name people outside the room, whom an external member must not learn of.
            if !state.is_external(context.account()) {
                response.masks = mask_entries(state, context.clock_ms(), room);
            }
            let voiced = modes::voiced_members(state, room).take(LISTED_USERS_MAX);
            response.voiced = voiced.map(|account| context.nick_of(account)).collect();
        } else {
            // The requester learns that there is a key, but not the key. Those who may know it, the
            // members and the moderators, can read the room.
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

/// The current values of a room's settings, whether they are on or off.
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

/// The entries of all of a room's mask lists, including the account masks, oldest first.
fn mask_entries(state: &ReplicatedState, now_ms: u64, room: RoomId) -> Vec<MaskEntry> {
    let stored_masks = masks::listed(state, room).map(|(subkey, stored)| {
        let at_ms = state.written_ms(registers::room_mask(room, subkey));
        MaskEntry { list: stored.list, mask: stored.mask, by: stored.by, at_ms }
    });

    let account_masks = state.features(BANS, room).filter_map(|(subkey, _, moderator)| {
        let account = AccountId::new(subkey);
        let mask = account_mask(state, account)?;
        // The register remains after a ban has ended. An equal stored mask is already listed.
        let needs_entry = is_banned(state, now_ms, room, account)
            && !masks::contains(state, room, MaskList::Bans, &mask);
        let by = state.display_name(moderator);
        let at_ms = state.written_ms(registers::ban(room, account));
        needs_entry.then_some(MaskEntry { list: MaskList::Bans, mask, by, at_ms })
    });

    let mut entries: Vec<_> = stored_masks.chain(account_masks.take(LISTED_USERS_MAX)).collect();
    entries.sort_by_key(|entry| entry.at_ms);
    entries
}

/// The mask that stands for an account's ban, or `None` if the account has no nickname.
fn account_mask(state: &ReplicatedState, account: AccountId) -> Option<String> {
    Some(state.nick(account)? + ACCOUNT_MASK_SUFFIX)
}

/// Whether the account itself is banned from the room now. Masks are not considered.
fn is_banned(state: &ReplicatedState, now_ms: u64, room: RoomId, account: AccountId) -> bool {
    StoredBan::of(state, room, account).is_some_and(|ban| !ban.is_expired(now_ms))
}

/// The banned account that `mask` stands for, if it is an account mask and `list` is the bans.
fn banned_account(
    state: &ReplicatedState,
    now_ms: u64,
    room: RoomId,
    list: MaskList,
    mask: &str,
) -> Option<AccountId> {
    let account = state.account(mask.strip_suffix(ACCOUNT_MASK_SUFFIX)?)?;
    (list == MaskList::Bans && is_banned(state, now_ms, room, account)).then_some(account)
}
