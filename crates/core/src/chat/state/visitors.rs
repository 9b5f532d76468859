//! The names and rooms of visitors, who have no account.
//!
//! Unlike the rest of the room state, this is broadcast and not stored. It feeds the same indexes as
//! the registers do, so the rest of the core sees a visitor as a member with a name.

use serde::{Deserialize, Serialize};

use super::bans::ADDRESS_BAN_MS;
use super::typed::Written;
use super::{Refusal, ReplicatedState, members};
use crate::chat::registers;
use crate::chat::registers::TypedKey;
use crate::store::register::{FeatureKey, Membership, RegisterKey};
use crate::text;
use crate::types::id::{AccountId, Origin, RoomId};
use crate::types::strings::name::fold;
use crate::types::time::{Hlc, Key};
use crate::wire::session::{ErrorReason, ROOMS_OPEN_MAX};

/// Everything that the servers share about a visitor. Only the visitor's own server changes it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub(crate) struct Visitor {
    /// When their current connection attached.
    pub(crate) connected: Hlc,
    /// Their name, once they have one.
    pub(crate) name: Option<NameClaim>,
    /// A name that they take unless a linked server knows of an earlier claim.
    pub(crate) reserved: Option<NameClaim>,
    /// Their last join or leave in each room, oldest first.
    pub(crate) visits: Vec<Visit>,
}

/// A visitor's claim to a name. The earliest one wins.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct NameClaim {
    pub(crate) nick: String,
    pub(crate) at: Hlc,
}

/// A join or a leave. It competes with the membership register by its timestamp.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Visit {
    pub(crate) room: RoomId,
    pub(crate) at: Hlc,
    pub(crate) is_join: bool,
}

/// What identifies a restricted visitor when they reconnect under a new ID. It is stored after the
/// restriction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct VisitorTrace {
    pub(crate) nick: String,
    /// Whether their address is not known to be shared, so that it counts under any name for a day.
    pub(crate) has_own_address: bool,
}

impl Visitor {
    pub(crate) fn claims(&self) -> impl Iterator<Item = &NameClaim> {
        self.name.iter().chain(&self.reserved)
    }
}

impl ReplicatedState {
    pub(crate) fn visitor(&self, account: AccountId) -> Option<&Visitor> {
        self.visitors.get(&account)
    }

    /// Whether a user is a visitor who has not left or registered.
    pub fn is_visitor(&self, account: AccountId) -> bool {
        self.visitors.contains_key(&account)
    }

    /// The earlier visitors whose restriction also applies to `visitor`, because they are probably
    /// the same person: they had the same address, and either the same nick or a recent restriction
    /// at an address that is not known to be shared.
    ///
    /// `restriction` gives a user's register for one kind of restriction, and `trace_in` extracts
    /// the trace from that register's value.
    pub(crate) fn restricted_predecessors<'a, V: Deserialize<'a>>(
        &'a self,
        restriction: impl Fn(AccountId) -> TypedKey<V>,
        trace_in: impl Fn(V) -> Option<VisitorTrace>,
        visitor: AccountId,
        nick: &str,
    ) -> Vec<AccountId> {
        let FeatureKey { feature, room, .. } = restriction(visitor).key;
        let restricted = self.subjects(feature, room).map(AccountId::new);
        let same_host = restricted.filter(|account| account.host_bits() == visitor.host_bits());

        let predecessors = same_host.filter_map(|account| {
            let Written { value, key, .. } = self.written(restriction(account))?;
            let trace = trace_in(value)?;
            let age_ms = visitor.made_ms().checked_sub(key.hlc.ms());
            let is_recent = age_ms.is_some_and(|ms| ms < ADDRESS_BAN_MS);
            let applies = fold(&trace.nick) == fold(nick) || (trace.has_own_address && is_recent);
            applies.then_some(account)
        });
        predecessors.collect()
    }

    /// Refuses to give a visitor something that must outlast their connection.
    pub(crate) fn require_account(&self, account: AccountId) -> Result<(), Refusal> {
        if self.is_visitor(account) {
            let nick = self.display_name(account);
            let reason = text!(
                "user-has-no-account",
                "{nick} has no account; ask them to register first",
                nick
            );
            return Err((ErrorReason::Forbidden, reason));
        }
        Ok(())
    }

    /// Adds, replaces or removes a visitor.
    pub(crate) fn set_visitor(&mut self, account: AccountId, visitor: Option<Visitor>) {
        let before = self.visitors.remove(&account).unwrap_or_default();
        let after = visitor.clone().unwrap_or_default();

        if let Some(visitor) = visitor {
            self.former_visitors.forget(account);
            self.visitors.insert(account, visitor);
        } else if let Some(name) = &before.name
            && self.nick_request(account).is_none()
        {
            // The visitor has left without registering, so no register holds their name.
            self.former_visitors.set(account, account.made_ms(), name.nick.clone());
        }

        self.names.on_visitor_change(account, &before, &after);
        for visit in before.visits.iter().chain(&after.visits) {
            self.reindex_member(visit.room, account);
        }
    }

    /// The last name of a visitor who is gone, if this server remembers it.
    pub(crate) fn former_visitor_nick(&self, account: AccountId) -> Option<&str> {
        self.former_visitors.get(account).map(|(_, nick)| nick.as_str())
    }

    /// A visitor's last join or leave in a room, in the form of a membership register.
    pub(super) fn visit(&self, room: RoomId, account: AccountId) -> Option<(Key, &Membership)> {
        let visit = self.visitor(account)?.visits.iter().find(|visit| visit.room == room)?;
        let state = if visit.is_join { &Membership::Joined } else { &Membership::Left };
        Some((Key { hlc: visit.at, origin: Origin::new(0), seq: 0 }, state))
    }

    /// A visitor's state after a join or a leave, or `None` if they are in too many rooms.
    pub(crate) fn with_visit(&self, account: AccountId, visit: Visit) -> Option<Visitor> {
        let mut visitor = self.visitor(account)?.clone();
        visitor.visits.retain(|earlier| earlier.room != visit.room);
        if visitor.visits.len() >= ROOMS_OPEN_MAX {
            // Forgetting a visit must not make a used admission valid again.
            let is_disposable = |Visit { room, .. }: &Visit| {
                !self.is_member(*room, account) && !members::was_admitted(self, *room, account)
            };
            let oldest = visitor.visits.iter().position(is_disposable)?;
            visitor.visits.remove(oldest);
        }
        visitor.visits.push(visit);
        Some(visitor)
    }

    /// Who takes over a room whose founder was a visitor and is gone.
    pub(crate) fn successor(&self, room: RoomId) -> Option<AccountId> {
        let founder = self.founder(room)?;
        if !founder.is_of_visitor() || self.wanted_nick(founder).is_some() {
            return None;
        }
        self.next_founder(room, |_| false)
    }

    /// The events that other servers need before they show a visitor joining a room.
    pub(crate) fn join_dependencies(&self, room: RoomId, account: AccountId) -> Vec<Key> {
        let founder = registers::founder(room).raw();
        let registers = [RegisterKey::Room(room), RegisterKey::Member(room, account), founder];
        registers.iter().filter_map(|register| self.written_by(register)).collect()
    }
}
