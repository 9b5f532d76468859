//! Lists all users and rooms of the cluster for its owner and administrators, without any message
//! content.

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

/// The size of an entry in bytes, excluding its strings.
const ENTRY_BYTES: usize = 64;

pub(super) fn last_seen(presence: &Presence, account: AccountId) -> Seen {
    if presence.is_attached(account) {
        Seen::Now
    } else {
        presence.gone_since(account).map_or(Seen::Unknown, Seen::Until)
    }
}

/// Why a user can't use the chat, if they can't change that themselves.
fn removal(context: &RequestContext<'_>, account: AccountId) -> Option<Text> {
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
        rooms: bounded(state.memberships(account).count()),
        rank: cluster_role(state, account),
        suspended: removal(context, account).map(String::from),
    }
}

fn room_entry(state: &ReplicatedState, room: RoomId, name: &str, reader: AccountId) -> Place {
    let is_moderator = |account: &AccountId| state.rank(room, *account) > Rank::Member;
    let members = bounded(state.members(room).count());
    let moderators = bounded(state.members(room).filter(is_moderator).count());

    // A generated name consists of the members' nicknames, so hide it from an outsider.
    let reveals_members = generated_name(state, room)
        .is_some_and(|generated| name.starts_with(&generated))
        && directory_visibility(state, reader, room) == DirectoryVisibility::Nothing;
    let name =
        if reveals_members { format!("group-{:08x}", room.bits() >> 96) } else { name.to_owned() };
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

fn bounded(count: usize) -> u32 {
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
        let entries = match self {
            Self::People(_) => LIST_ENTRIES_MAX,
            // This scans all rooms, and the members of those listed.
            Self::Rooms(_) => context.state().count(),
        };
        if !context.pay_list(entries) {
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

fn answer_users(context: &mut RequestContext<'_>, after: AccountId) {
    let accounts = context.state().accounts_after(after).take(LIST_ENTRIES_MAX);
    let users: Vec<Resident> = accounts.map(|account| user_entry(context, account)).collect();

    // These items let the client translate the reasons in the list that follows.
    let reasons = users.iter().filter_map(|user| removal(context, user.account));
    let codes: Vec<Item> = reasons.filter_map(|text| context.text_code(&text)).collect();
    for code in codes {
        context.answer(code);
    }

    context.answer_list(users, |users, _| page_item(users, Vec::new()));
}

fn answer_rooms(context: &mut RequestContext<'_>, after: RoomId) {
    let state = context.state();
    let reader = context.account();
    let is_owner = context.chat_rank() == ChatRank::Owner;
    let is_visible = |room: RoomId| {
        is_owner || directory_visibility(state, reader, room) == DirectoryVisibility::All
    };

    let rooms: Vec<Place> = state
        .rooms()
        .filter(|(room, _)| *room > after && !room.is_conversation() && is_visible(*room))
        .take(LIST_ENTRIES_MAX)
        .map(|(room, name)| room_entry(state, room, name, reader))
        .collect();
    context.answer_list(rooms, |rooms, _| page_item(Vec::new(), rooms));
}

fn page_item(users: Vec<Resident>, rooms: Vec<Place>) -> Item {
    CensusPage { people: users, rooms }.to_item()
}
