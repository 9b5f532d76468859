//! Tells gateway sessions which modes an event has changed. Modes are a room's settings as IRC
//! presents them, such as its key, its moderators and its ban list.
//!
//! `Chat` calls [`ModesBefore::of`] before it applies an event, and [`ModesBefore::announce`]
//! afterwards. Each takes a snapshot of the modes, and the differences are sent. So it does not
//! matter which request wrote the event. An event that loses to a newer write, or repeats a value,
//! announces nothing.

use std::collections::BTreeSet;

use super::{MaskList, ModeChanged, RoomMode, account_mask, banned_account, settings};
use crate::chat::registers::{
    BANS, DELETED_ACCOUNT, ERASED_ACCOUNT, PRIVATE_CREATION, QUIET, ROOM, ROOM_MASKS, ROOM_MODES,
    VOICED,
};
use crate::chat::state::modes::Posting;
use crate::chat::state::{ReplicatedState, masks, modes};
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::types::event::{Change, Event, Kick, Leave, Role, RoomCreate};
use crate::types::id::{AccountId, RoomId};

/// The modes that an event may change, as they were before it was applied.
pub(crate) struct ModesBefore<'a> {
    event: &'a Event,
    /// The event's decoded body, if it is a `Change`.
    change: Option<Change>,
    /// Both snapshots use this time, so that a ban can't expire between them.
    now_ms: u64,
    /// The affected rooms that some session on this server has open.
    rooms: Vec<(RoomId, Snapshot)>,
}

/// A room's modes at one moment.
struct Snapshot {
    /// The settings. Of the voiced members and the masks, only the entry that the event is about is
    /// included.
    modes: Vec<RoomMode>,
    /// Whether posting by non-members was explicitly allowed, and is not just the default.
    welcomes_outsiders: bool,
    moderators: BTreeSet<AccountId>,
}

impl<'a> ModesBefore<'a> {
    /// Takes the first snapshots. Returns `None` for an event that can't change modes, such as a
    /// message.
    pub(crate) fn of(chat: &Chat, now_ms: u64, event: &'a Event) -> Option<Self> {
        let affected_rooms = match event.kind {
            // These can change the moderators, who include the founder. A room gets another founder
            // after a race to create it, or when the member who inherited it leaves or is kicked.
            Role::KIND | RoomCreate::KIND | Leave::KIND | Kick::KIND => vec![event.room],
            Change::KIND => match Change::feature_of(&event.body) {
                ROOM | ROOM_MODES | ROOM_MASKS | VOICED | BANS | QUIET | PRIVATE_CREATION => {
                    vec![event.room]
                }
                // The account may have moderated any room.
                DELETED_ACCOUNT | ERASED_ACCOUNT => chat.open_rooms(),
                _ => return None,
            },
            _ => return None,
        };

        let change = event.change();
        let rooms = affected_rooms
            .into_iter()
            .filter(|room| chat.is_open(*room))
            .map(|room| (room, Snapshot::of(&chat.state, now_ms, room, change.as_ref())))
            .collect();
        Some(Self { event, change, now_ms, rooms })
    }

    /// Sends the differences, once the event has been applied.
    pub(crate) fn announce(self, chat: &mut Chat, node: &mut Node) {
        let author = self.event.actor;
        let author_nick = match &self.change {
            Some(change) => change.nick.clone(),
            None => chat.nick_of(author),
        };
        let by = (author, author_nick);

        for (room, before) in self.rooms {
            let after = Snapshot::of(&chat.state, self.now_ms, room, self.change.as_ref());
            for mode in after.changes_since(&before, &chat.state, room) {
                // The filter accepts every member.
                let sessions = chat.gateways_of_members(room, |_| true);
                chat.send_update(node, sessions, &ModeChanged { room, by: by.clone(), mode });
            }
        }
    }
}

impl Snapshot {
    fn of(state: &ReplicatedState, now_ms: u64, room: RoomId, change: Option<&Change>) -> Self {
        let entry = change.and_then(|change| list_entry(state, now_ms, room, change));
        Self {
            modes: settings(state, room).into_iter().chain(entry).collect(),
            welcomes_outsiders: Posting::of(state, room).members_only == Some(false),
            moderators: modes::moderators(state, room),
        }
    }

    /// The modes to announce, given the room's snapshot from before the event.
    fn changes_since(self, before: &Self, state: &ReplicatedState, room: RoomId) -> Vec<RoomMode> {
        // Explicitly letting outsiders post is announced, although the mode equals its default.
        let newly_welcomes_outsiders = self.welcomes_outsiders && !before.welcomes_outsiders;
        let mut changes = self.modes;
        changes.retain(|mode| {
            let is_changed = !before.modes.contains(mode);
            is_changed || (newly_welcomes_outsiders && *mode == RoomMode::MembersOnly(false))
        });

        // These users have gained or lost the role. It is only announced for those in the room.
        for account in self.moderators.symmetric_difference(&before.moderators) {
            if state.is_member(room, *account) {
                let is_moderator = self.moderators.contains(account);
                changes.push(RoomMode::Moderator(state.display_name(*account), is_moderator));
            }
        }
        changes
    }
}

/// The current state of the list entry that a change is about: a member's voice, an account's ban
/// or a mask. Returns `None` if the change is about no such entry.
fn list_entry(
    state: &ReplicatedState,
    now_ms: u64,
    room: RoomId,
    change: &Change,
) -> Option<RoomMode> {
    // `about` is the register's subkey. It is an account for `VOICED` and `BANS`, but the hash of a
    // mask for `ROOM_MASKS`.
    let account = AccountId::new(change.about);
    let (list, mask) = match change.feature {
        VOICED if state.is_member(room, account) => {
            let is_voiced = modes::is_voiced(state, room, account);
            return Some(RoomMode::Voice(state.display_name(account), is_voiced));
        }
        BANS => (MaskList::Bans, account_mask(state, account)?),
        ROOM_MASKS => {
            let stored = registers::room_mask(room, change.about).decode(&change.value)?;
            (stored.list, stored.mask)
        }
        _ => return None,
    };

    // The ban list also shows each banned account, as the mask `nick!*@*`.
    let is_listed = masks::contains(state, room, list, &mask)
        || banned_account(state, now_ms, room, list, &mask).is_some();
    Some(RoomMode::Mask(list, mask, is_listed))
}
