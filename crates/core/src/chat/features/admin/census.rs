//! Handles [`GetCensus`], which lists the cluster's users or rooms for its owner and
//! administrators. The lists contain no messages.
//!
//! A user's entry is a [`Resident`], and a room's entry is a [`Place`]. One request returns up to
//! [`LIST_ENTRIES_MAX`] entries in the order of their IDs, split into several [`CensusPage`]s.
//!
//! The owner sees private rooms too. An administrator sees only the rooms whose details the room
//! directory shows them.

pub use chatty_protocol::features::admin::census::{
    CensusPage, GetCensus, Kind, LIST_ENTRIES_MAX, Place, Resident, Seen,
};

use super::owner::cluster_role;
use crate::chat::access::{DirectoryVisibility, directory_visibility, suspension};
use crate::chat::features::room::group::generated_name;
use crate::chat::features::{FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::lists::ListEntry;
use crate::chat::presence::Presence;
use crate::chat::state::ReplicatedState;
use crate::text;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::types::translatable::Text;
use crate::wire::session::Item;

/// The bytes that an entry counts for when a list is split into pages, excluding its strings.
const ENTRY_BYTES: usize = 64;

/// When a user was last online, as far as this server knows.
pub(super) fn last_seen(presence: &Presence, account: AccountId) -> Seen {
    if presence.is_attached(account) {
        Seen::Now
    } else {
        presence.gone_since(account).map_or(Seen::Unknown, Seen::Until)
    }
}

/// Why a user is locked out of the chat: they are suspended, or the sign-on provider has refused
/// them. Returns `None` if neither is the case.
fn lockout_reason(context: &RequestContext<'_>, account: AccountId) -> Option<Text> {
    suspension(context.state(), context.clock_ms(), account).or_else(|| {
        let is_refused = context.state().is_refused_by_provider(account);
        is_refused.then(|| text!("refused-by-provider", "refused by the sign-on provider"))
    })
}

fn user_entry(context: &RequestContext<'_>, account: AccountId) -> Resident {
    let state = context.state();
    Resident {
        account,
        nick: context.nick_of(account),
        kind: if state.has_registered(account) { Kind::Registered } else { Kind::Guest },
        seen: last_seen(context.presence(), account),
        rooms: saturating_u32(state.memberships(account).count()),
        rank: cluster_role(state, account),
        suspended: lockout_reason(context, account).map(String::from),
    }
}

/// A room's entry as `reader` may see it.
fn room_entry(state: &ReplicatedState, room: RoomId, name: &str, reader: AccountId) -> Place {
    let is_moderator = |account: &AccountId| state.rank(room, *account) > Rank::Member;
    let members = saturating_u32(state.member_count(room));
    let moderators = saturating_u32(state.members(room).filter(is_moderator).count());

    // A private group that was created without a name is named after its members. A reader from
    // whom the group is hidden must not learn who they are, and gets the top 32 bits of its ID.
    let is_named_after_members =
        generated_name(state, room).is_some_and(|generated| name.starts_with(&generated));
    let must_hide_name = is_named_after_members
        && directory_visibility(state, reader, room) == DirectoryVisibility::Nothing;
    let name =
        if must_hide_name { format!("group-{:08x}", room.bits() >> 96) } else { name.to_owned() };
    Place { room, name, members, ops: moderators }
}

impl ListEntry for Resident {
    fn bytes(&self) -> usize {
        ENTRY_BYTES + self.nick.len() + self.suspended.as_ref().map_or(0, String::len)
    }
}

impl ListEntry for Place {
    fn bytes(&self) -> usize {
        ENTRY_BYTES + self.name.len()
    }
}

fn saturating_u32(count: usize) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}

impl FeatureHandler for GetCensus {
    const ACCESS: Access<Self> =
        Access::new(Scopes::FULL, Needs::Rank(ChatRank::Administrator), Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let cost_in_entries = match self {
            Self::People(_) => LIST_ENTRIES_MAX,
            // Listing rooms scans all of them, so the cost is the number of rooms.
            Self::Rooms(_) => context.state().count(),
        };
        // If the server is over its limit for lists, `pay_list` refuses the request itself.
        if !context.pay_list(cost_in_entries) {
            return Ok(());
        }

        match *self {
            Self::People(after) => answer_users(context, after),
            Self::Rooms(after) => answer_rooms(context, after),
        }
        context.done();
        Ok(())
    }
}

/// Responds with the users whose IDs follow `after`.
fn answer_users(context: &mut RequestContext<'_>, after: AccountId) {
    let accounts = context.state().accounts_after(after).take(LIST_ENTRIES_MAX);
    let users: Vec<Resident> = accounts.map(|account| user_entry(context, account)).collect();

    // The list has the reasons for lockouts only in English. Each reason's text code is sent
    // first, so that the client can translate it.
    let reasons = users.iter().filter_map(|user| lockout_reason(context, user.account));
    let codes: Vec<Item> = reasons.filter_map(|text| context.text_code(&text)).collect();
    for code in codes {
        context.answer(code);
    }

    context.answer_list(users, |users, _has_more| page_item(users, Vec::new()));
}

/// Responds with the rooms whose IDs follow `after`. Direct and group conversations are left out.
fn answer_rooms(context: &mut RequestContext<'_>, after: RoomId) {
    let state = context.state();
    let reader = context.account();
    let is_owner = context.chat_rank() == ChatRank::Owner;
    let is_visible = |room: RoomId| {
        is_owner || directory_visibility(state, reader, room) == DirectoryVisibility::All
    };

    let rooms: Vec<Place> = state
        .rooms_after(Some(after))
        .filter(|(room, _)| !room.is_conversation() && is_visible(*room))
        .take(LIST_ENTRIES_MAX)
        .map(|(room, name)| room_entry(state, room, name, reader))
        .collect();
    context.answer_list(rooms, |rooms, _has_more| page_item(Vec::new(), rooms));
}

fn page_item(users: Vec<Resident>, rooms: Vec<Place>) -> Item {
    CensusPage { people: users, rooms }.to_item()
}
