//! Keeps the names and rooms of visitors.
//!
//! A *visitor* is a user who connects through a gateway, such as IRC, without logging in. They get
//! an `AccountId` that lasts only as long as their connection, unless they register.
//!
//! Unlike the rest of the state, visitors are not stored. Their server broadcasts a [`Visitor`]
//! record whenever it changes. That feeds the same indexes as the registers do, so the rest of the
//! core sees a visitor as a member with a name.
//!
//! A suspension or a read-only state must survive a visitor's reconnection under a new ID. So it is
//! stored with a [`VisitorTrace`], by which the same person is recognised.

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
    /// A name that they are about to take, unless a linked server knows of an earlier claim to it.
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

/// A visitor's join or leave. A stored membership, such as a kick, overrides it if that is later.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Visit {
    pub(crate) room: RoomId,
    pub(crate) at: Hlc,
    /// `true` for a join, and `false` for a leave.
    pub(crate) is_join: bool,
}

/// What identifies a restricted visitor when they reconnect under a new ID. It is stored at the end
/// of the restriction's register.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct VisitorTrace {
    pub(crate) nick: String,
    /// `false` if their IP address is known to be shared, like a proxy's. If it is `true`, the
    /// restriction applies for a day to every visitor from that address, under any name.
    pub(crate) has_own_address: bool,
}

impl Visitor {
    /// The visitor's claims to their current name and to their reserved one.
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
        // The registers of this restriction differ only in their subject, which is the user's ID.
        let FeatureKey { feature, room, .. } = restriction(visitor).key;
        let restricted = self.subjects(feature, room).map(AccountId::new);
        // A visitor's ID contains a hash of their address, and the time of its creation.
        let same_host = restricted.filter(|account| account.host_bits() == visitor.host_bits());

        let predecessors = same_host.filter_map(|account| {
            let Written { value, key, .. } = self.written(restriction(account))?;
            let trace = trace_in(value)?;

            // The restriction's age when `visitor` connected, or `None` if they connected first.
            let age_ms = visitor.made_ms().checked_sub(key.hlc.ms());
            let is_recent = age_ms.is_some_and(|ms| ms < ADDRESS_BAN_MS);
            let applies = fold(&trace.nick) == fold(nick) || (trace.has_own_address && is_recent);
            applies.then_some(account)
        });
        predecessors.collect()
    }

    /// Refuses if the user is a visitor. Call it before giving a user something that must outlast
    /// their connection.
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

    /// Adds or replaces a visitor's record, or removes it if `visitor` is `None`. This also updates
    /// the indexes of names and members.
    pub(crate) fn set_visitor(&mut self, account: AccountId, visitor: Option<Visitor>) {
        // An empty record, without names or rooms, stands for a missing one.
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

    /// The nickname that a visitor who is gone had last, if this server remembers it.
    pub(crate) fn former_visitor_nick(&self, account: AccountId) -> Option<&str> {
        self.former_visitors.get(account).map(|(_, nick)| nick.as_str())
    }

    /// A visitor's last join or leave in a room, in the form of a membership register.
    pub(super) fn visit(&self, room: RoomId, account: AccountId) -> Option<(Key, &Membership)> {
        let visit = self.visitor(account)?.visits.iter().find(|visit| visit.room == room)?;
        let state = if visit.is_join { &Membership::Joined } else { &Membership::Left };
        // A visit is not an event, so only the timestamp of its key is real.
        Some((Key { hlc: visit.at, origin: Origin::new(0), seq: 0 }, state))
    }

    /// A copy of a visitor's record with a join or a leave added. Returns `None` if the user is not
    /// a visitor, or if the record is full and no earlier visit can be forgotten.
    pub(crate) fn with_visit(&self, account: AccountId, visit: Visit) -> Option<Visitor> {
        let mut visitor = self.visitor(account)?.clone();
        visitor.visits.retain(|earlier| earlier.room != visit.room);
        if visitor.visits.len() >= ROOMS_OPEN_MAX {
            // Make space by forgetting a room that they have left. But keep a room to which they
            // were admitted, because only the visit shows that the admission has been used.
            let is_disposable = |Visit { room, .. }: &Visit| {
                !self.is_member(*room, account) && !members::was_admitted(self, *room, account)
            };
            let oldest = visitor.visits.iter().position(is_disposable)?;
            visitor.visits.remove(oldest);
        }
        visitor.visits.push(visit);
        Some(visitor)
    }

    /// The member to whom a room should be transferred because its founder was a visitor and is
    /// gone. Returns `None` for any other room, and if no member can take it.
    pub(crate) fn successor(&self, room: RoomId) -> Option<AccountId> {
        let founder = self.founder(room)?;
        // A visitor who is still connected, or has registered, has a nickname.
        let is_gone = founder.is_of_visitor() && self.wanted_nick(founder).is_none();
        if !is_gone {
            return None;
        }

        // No member is passed over for being inactive.
        self.next_founder(room, |_| false)
    }

    /// The events that other servers need before they show a visitor joining a room: the room's
    /// creation, the visitor's stored membership, and the room's last transfer.
    pub(crate) fn join_dependencies(&self, room: RoomId, account: AccountId) -> Vec<Key> {
        let transfer = registers::founder(room).raw();
        let registers = [RegisterKey::Room(room), RegisterKey::Member(room, account), transfer];
        registers.iter().filter_map(|register| self.written_by(register)).collect()
    }
}
