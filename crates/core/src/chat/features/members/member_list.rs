//! Builds a room's member list, and handles `WatchMembers`, which subscribes a session to it.
//!
//! The list has the room's *participants*: its members, and the users who have it open without
//! being members. It starts with those who are online, followed by those who are away and those who
//! are offline. Each of these sections is sorted by rank and then by name. Subscribers get a new
//! list when users arrive, leave or go away.

use std::cmp::Reverse;
use std::collections::BTreeSet;

pub use chatty_protocol::features::members::member_list::{
    MEMBERS_SENT_MAX, MembersUpdate, Person, State, WatchMembers,
};

use crate::chat::access::Permission;
use crate::chat::features::room::policy::{Door, RoomRules};
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::presence::Presence;
use crate::chat::presence::away::AwayStatuses;
use crate::chat::state::ReplicatedState;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::ErrorReason;

impl FeatureHandler for WatchMembers {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Permit(Permission::Read), Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Some(room) = context.open_in_session(self.room) else {
            return Err((
                ErrorReason::Forbidden,
                "open the room before watching its member list".into(),
            ));
        };
        // This responds with the current list, and subscribes the session to later ones.
        context.watch(room)
    }
}

/// A section of the member list. The variants are in the order of the list.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ListSection {
    /// Online, and not away.
    Here,
    /// Online, and marked as away.
    Away,
    /// Offline.
    Gone,
}

/// What orders the list before names do. Users with equal keys are sorted by name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct SortKey {
    section: ListSection,
    /// Higher ranks come first.
    rank: Reverse<Rank>,
}

/// A participant whose name has been looked up. The derived order is the order of the list.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct NamedParticipant {
    key: SortKey,
    lowercase_nick: String,
    account: AccountId,
    nick: String,
}

/// Whether a user is online, away or offline. `since_ms` is 0 if no server knows the time.
fn availability(account: AccountId, presence: &Presence, away_statuses: &AwayStatuses) -> State {
    if !presence.is_attached(account) {
        return State::Gone { since_ms: presence.gone_since(account).unwrap_or(0) };
    }
    match away_statuses.of(account) {
        Some((since_ms, reason)) => State::Away { since_ms, why: reason.to_string() },
        None => State::Here,
    }
}

const fn section_of(availability: &State) -> ListSection {
    match availability {
        State::Here => ListSection::Here,
        State::Away { .. } => ListSection::Away,
        State::Gone { .. } => ListSection::Gone,
    }
}

/// The member list of a room. It counts all participants, but names only the first
/// [`MEMBERS_SENT_MAX`].
pub(crate) fn members_update(
    room: RoomId,
    state: &ReplicatedState,
    presence: &Presence,
    away_statuses: &AwayStatuses,
) -> MembersUpdate {
    let sort_key = |account| SortKey {
        section: section_of(&availability(account, presence, away_statuses)),
        rank: Reverse(state.rank(room, account)),
    };
    let mut candidates: Vec<(SortKey, AccountId)> = participants(room, state, presence)
        .into_iter()
        .map(|account| (sort_key(account), account))
        .collect();

    let count = saturating_u32(candidates.len());
    let here_count = candidates.iter().filter(|(key, _)| key.section == ListSection::Here).count();

    // Looking up names is the slowest step, so first drop those who can't be sent whatever their
    // name is. All who have the same key as the last one to be sent stay, because names decide
    // among them.
    if candidates.len() > MEMBERS_SENT_MAX {
        let (_, last_sent, _) = candidates.select_nth_unstable(MEMBERS_SENT_MAX - 1);
        let (last_key, _) = *last_sent;
        candidates.retain(|(key, _)| *key <= last_key);
    }

    let named = candidates.into_iter().map(|(key, account)| {
        let nick = state.nick(account).unwrap_or_else(|| "guest".into());
        NamedParticipant { key, lowercase_nick: nick.to_lowercase(), account, nick }
    });
    let sent = smallest_sorted(named.collect(), MEMBERS_SENT_MAX);

    let people = sent.into_iter().map(|NamedParticipant { key, account, nick, .. }| {
        let Reverse(rank) = key.rank;
        Person { account, nick, rank, state: availability(account, presence, away_statuses) }
    });
    MembersUpdate { room, count, here: saturating_u32(here_count), people: people.collect() }
}

/// A room's members, and the other users who have it open.
pub(super) fn participants(
    room: RoomId,
    state: &ReplicatedState,
    presence: &Presence,
) -> BTreeSet<AccountId> {
    // A server that has not heard of an account's deletion may still report it as present. So may
    // one that has not heard that the user was only in a competing creation of this private room.
    let is_stranger = |user: AccountId| {
        state.has_void_entry(room, user) && RoomRules::of(state, room).door != Door::Open
    };
    let is_watching = |user: &AccountId| {
        !state.is_member(room, *user) && !state.is_account_deleted(*user) && !is_stranger(*user)
    };
    state.members(room).chain(presence.in_room(room).filter(is_watching)).collect()
}

fn saturating_u32(count: usize) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}

/// The smallest `max` items in order, without sorting the rest.
fn smallest_sorted<T: Ord>(mut list: Vec<T>, max: usize) -> Vec<T> {
    if list.len() > max {
        list.select_nth_unstable(max);
        list.truncate(max);
    }
    list.sort_unstable();
    list
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::register::{Membership, Register, RegisterKey};
    use crate::types::time::Key;

    const ROOM: RoomId = RoomId::new(1);

    /// Adds a member with this name and rank.
    fn join(state: &mut ReplicatedState, account: AccountId, nick: &str, rank: Rank) {
        // Each account's events get their own key. If two wanted one name, the lower would win.
        let seq = u64::try_from(account.bits()).unwrap();
        let key = Key { seq, ..Key::MIN };
        let registers = [
            (
                RegisterKey::Member(ROOM, account),
                Register::Member { key, state: Membership::Joined },
            ),
            (RegisterKey::Nick(account), Register::Nick { key, nick: nick.into() }),
            (RegisterKey::Role(ROOM, account), Register::Role { key, rank }),
        ];
        for (register, value) in registers {
            state.write_for_tests(register, value);
        }
    }

    #[test]
    fn list_is_sorted_by_presence_rank_and_name() {
        let mut state = ReplicatedState::default();
        let mut presence = Presence::default();
        let mut away_statuses = AwayStatuses::default();
        let names = ["ann", "bob", "Cid", "dan", "eve", "abe"];
        for (nth, nick) in names.into_iter().enumerate() {
            let account = AccountId::new(nth as u128 + 1);
            let rank = if nick == "eve" || nick == "ann" { Rank::Op } else { Rank::Member };
            join(&mut state, account, nick, rank);
            if nick != "ann" {
                presence.enter(account, None);
            }
        }
        away_statuses.set_local(5, AccountId::new(6), Some("tea".into()));
        let update = members_update(ROOM, &state, &presence, &away_statuses);
        let nicks: Vec<&str> = update.people.iter().map(|user| user.nick.as_str()).collect();
        assert_eq!(nicks, ["eve", "bob", "Cid", "dan", "abe", "ann"]);
        assert_eq!((update.count, update.here), (6, 4));
        assert_eq!(update.people[4].state, State::Away { since_ms: 5, why: "tea".into() });
        assert_eq!(update.people[5].state, State::Gone { since_ms: 0 });
    }

    #[test]
    fn large_room_is_truncated_but_fully_counted() {
        let mut state = ReplicatedState::default();
        let mut presence = Presence::default();
        for n in 1..=300 {
            // Alphabetical order is the reverse of account order.
            let account = AccountId::new(n);
            join(&mut state, account, &format!("p{}", 999 - n), Rank::Member);
            // The last 200 accounts have the room open, and are online.
            if n > 100 {
                presence.enter(account, Some(ROOM));
                presence.enter(account, None);
            }
        }
        let update = members_update(ROOM, &state, &presence, &AwayStatuses::default());
        let nicks: Vec<&str> = update.people.iter().map(|user| user.nick.as_str()).collect();
        let expected: Vec<String> =
            (699..699 + MEMBERS_SENT_MAX).map(|n| format!("p{n}")).collect();
        assert_eq!(nicks, expected);
        assert_eq!((update.count, update.here), (300, 200));
    }

    #[test]
    fn list_holds_at_most_a_hundred_users() {
        for count in [100, 101] {
            let mut state = ReplicatedState::default();
            for n in 1..=count {
                join(&mut state, AccountId::new(n.into()), &format!("p{n}"), Rank::Member);
            }
            let update =
                members_update(ROOM, &state, &Presence::default(), &AwayStatuses::default());
            assert_eq!((update.people.len(), update.count), (100, count));
        }
    }
}
