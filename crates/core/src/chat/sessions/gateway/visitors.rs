//! Visitors: users without an account, whose name and rooms end with their connection.
//!
//! A visitor's server broadcasts their whole [`Visitor`] record whenever it changes. Every server,
//! including that one, compares it with the previous record to find what its clients must be told.
//!
//! A visitor is "lost" from when the link to their server goes down until that server reports them
//! again. Lost visitors are removed after a grace period.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_protocol::features::members::activity::UserChange;

use super::notices::Notice;
use super::{GatewayContext, Progress};
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::{self, Permission};
use crate::chat::features::admin::suspend;
use crate::chat::sessions::auth::nick_claims::nick_taken;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::request::refuse::{RequestRejection, SESSION, busy, refusal};
use crate::chat::state::visitors::{NameClaim, Visit, Visitor, VisitorTrace};
use crate::chat::state::{Refusal, members};
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::id::{AccountId, EventId, Origin, RoomId, SessionId};
use crate::types::strings::name::fold;
use crate::types::time::{Hlc, Key, Time};
use crate::types::to_bytes;
use crate::wire::session::{ClosedWhy, ErrorReason, ROOMS_OPEN_MAX};

/// How long the visitors of an unreachable server stay. Some clients take five minutes to
/// reconnect.
const LOST_GRACE: Duration = Duration::from_secs(6 * 60);
/// The maximum number of visitors on all servers. Further ones on other servers are not shown.
const VISITORS_MAX: usize = 1 << 20;
/// The reason shown for a visitor who is gone without having quit.
const CONNECTION_LOST: &str = "Connection closed";
/// The context that the token key signs to derive a visitor's host from their address.
const HOST_CONTEXT: &str = "chatty host of a visitor";

/// Where a visitor is connected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Home {
    Local(SessionId),
    /// They were on this server, and stay until their last message is delivered.
    Disconnected,
    Remote(Origin),
    /// They were on a server whose link has gone down since.
    Lost(Origin),
}

/// Where all visitors are connected.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Homes {
    of: BTreeMap<AccountId, Home>,
    /// Local visitors whose sessions ended in this tick, each with the sequence number of their
    /// last event in this server's log.
    disconnected: Vec<(AccountId, u64)>,
    /// When the lost visitors of each server are given up.
    deadlines: BTreeMap<Origin, Time>,
    /// The last server that announced its stop. Notices that it sent earlier can still arrive.
    stopped: Option<Origin>,
    /// Whether this run has had a visitor, whom another server may still show.
    pub(super) has_had_local: bool,
}

impl Homes {
    pub(super) fn next_deadline(&self) -> Option<Time> {
        self.deadlines.values().min().copied()
    }

    /// The visitors who are connected to this server.
    pub(super) fn local(&self) -> impl Iterator<Item = AccountId> + '_ {
        self.of.iter().filter(|(_, home)| matches!(home, Home::Local(_))).map(|(who, _)| *who)
    }

    pub(super) fn disconnect(&mut self, id: SessionId, account: AccountId, last_seq: u64) {
        if let Some(home) = self.of.get_mut(&account).filter(|home| **home == Home::Local(id)) {
            *home = Home::Disconnected;
            self.disconnected.push((account, last_seq));
        }
    }

    pub(super) const fn has_disconnected(&self) -> bool {
        !self.disconnected.is_empty()
    }

    /// Starts the grace period of a server's visitors.
    pub(super) fn lose(&mut self, server: Origin, now: Time) {
        for home in self.of.values_mut().filter(|home| **home == Home::Remote(server)) {
            *home = Home::Lost(server);
            self.deadlines.insert(server, now + LOST_GRACE);
        }
    }

    pub(super) const fn mark_stopped(&mut self, server: Origin) {
        self.stopped = Some(server);
    }

    /// Forgets a visitor who is gone or has become an account.
    pub(super) fn forget(&mut self, account: AccountId) {
        self.of.remove(&account);
    }
}

impl GatewayContext<'_> {
    /// Chooses the ID of a visitor who attaches.
    ///
    /// If a lost visitor has this name and the same address, the new one takes over their name and
    /// their public rooms. An address proves nothing, so the ID is always new.
    pub(crate) fn admit_visitor(
        &mut self,
        id: SessionId,
        nick: Option<&str>,
    ) -> Result<AccountId, RequestRejection> {
        let nick =
            nick.ok_or_else(|| refusal(SESSION, ErrorReason::Invalid, "a visitor needs a nick"))?;
        let admission = self.chat.sessions.all.get(&id).map(|session| session.client.admission);
        let admission = admission.unwrap_or_default();
        let address = admission.identifying_address;

        let lost = self.lost_holder(nick).filter(|lost| self.chat.addresses.of(*lost) == address);
        if lost.is_none() {
            let is_free = self.chat.require_free_nick(self.node, AccountId::new(0), nick);
            is_free.map_err(|(code, reason)| refusal(SESSION, code, reason))?;
        }

        if let Err(retry_ms) = self.chat.sessions.rates.guests.take(self.now.time, 1) {
            let reason = text!("newcomers-busy", "too many new guests are joining at once");
            return Err(busy(SESSION, reason, retry_ms));
        }

        let host = self.node.config.token_key.sign(HOST_CONTEXT, &to_bytes(&admission.from));
        let account = AccountId::of_visitor(self.now.wall_ms, host, self.node.rng.bits128());
        if let Some(reason) = suspend::inherited(&self.chat.state, self.clock_ms(), account, nick) {
            return Err(refusal(SESSION, ErrorReason::Forbidden, reason));
        }

        if let Some(lost) = lost {
            let state = &self.chat.state;
            let is_restored = |room: &RoomId| {
                address.is_some()
                    && access::is_public(state, *room)
                    && !members::is_quiet(state, *room, lost)
            };
            let restored = state.memberships(lost).filter(is_restored).collect();
            if let Some(session) = self.session(id) {
                session.rooms_to_rejoin = restored;
            }
            self.end_lost_visitor(lost);
        }
        Ok(account)
    }

    /// Joins the rooms that [`Self::admit_visitor`] chose, as far as any newcomer could.
    pub(super) fn rejoin_rooms(&mut self, id: SessionId) -> Result<(), Refusal> {
        let rooms = self.session(id).map(|session| std::mem::take(&mut session.rooms_to_rejoin));
        for room in rooms.unwrap_or_default() {
            let Some(name) = self.chat.state.name(room) else { continue };
            if self.chat.authorize(self.node, self.now, id, room, name, Permission::Join).is_ok() {
                self.join_as_visitor(id, room)?;
            }
        }
        Ok(())
    }

    /// The holder of a name, if that is a visitor whose server is unreachable.
    fn lost_holder(&self, nick: &str) -> Option<AccountId> {
        let holder = self.chat.state.account(nick)?;
        let Home::Lost(server) = self.chat.gateways.homes.of.get(&holder)? else { return None };
        self.node.links.values().all(|peer| peer.origin != *server).then_some(holder)
    }

    /// Makes an attaching session the home of its visitor.
    pub(super) fn add_visitor(&mut self, id: SessionId) {
        let account = self.chat.sessions.account(id);
        self.chat.gateways.homes.of.insert(account, Home::Local(id));
        self.chat.gateways.homes.has_had_local = true;

        let before = self.chat.state.visitor(account).cloned().unwrap_or_default();
        let connected = self.node.clock.stamp(self.now, before.connected);
        let visitor = Visitor { connected, reserved: None, ..before };
        self.publish(id, visitor, Vec::new(), "");
    }

    /// Gives a local visitor a name. It is reserved first, so that nobody sees the loser of a race
    /// under that name.
    pub(crate) fn name_visitor(&mut self, id: SessionId, nick: &str) -> Result<Progress, Refusal> {
        let account = self.chat.sessions.account(id);
        let Some(mut visitor) = self.chat.state.visitor(account).cloned() else {
            return Ok(Progress::Done);
        };

        let is_free = self.chat.require_free_nick(self.node, account, nick);
        let claim = match (visitor.reserved.take(), &visitor.name) {
            // An earlier call has reserved the name.
            (Some(reserved), _) => reserved,
            // Only the spelling changes, so the claim keeps its time.
            (None, Some(own)) if fold(&own.nick) == fold(nick) && is_free.is_ok() => {
                NameClaim { nick: nick.to_owned(), at: own.at }
            }
            // Reserve the name, and start again once the other servers know of that.
            (None, _) => {
                is_free?;
                let at = self.node.clock.stamp(self.now, Hlc::default());
                visitor.reserved = Some(NameClaim { nick: nick.to_owned(), at });
                self.publish(id, visitor, Vec::new(), "");
                if !bug!(VisitorNameUnconfirmed) && self.await_peers(id) == Progress::Waiting {
                    return Ok(Progress::Waiting);
                }
                return self.name_visitor(id, nick);
            }
        };

        if is_free.is_ok() {
            visitor.name = Some(claim);
        }
        self.publish(id, visitor, Vec::new(), "");

        match is_free {
            Ok(()) => Ok(Progress::Done),
            Err(_) => Err(nick_taken(nick)),
        }
    }

    /// Makes a local visitor a member of a room, which may still be being created.
    pub(crate) fn join_as_visitor(&mut self, id: SessionId, room: RoomId) -> Result<(), Refusal> {
        // The notice follows the session's events. Make those include the room's creation.
        if self.chat.state.name(room).is_none() {
            let last = self.end_of_log();
            if let Some(session) = self.chat.sessions.all.get_mut(&id) {
                session.causal.barrier = last.seq;
            }
        }

        self.visit(id, room, true, "")?;
        self.pass_on(room);
        Ok(())
    }

    pub(crate) fn leave_as_visitor(
        &mut self,
        id: SessionId,
        room: RoomId,
        reason: &str,
    ) -> Result<(), Refusal> {
        self.visit(id, room, false, reason)?;
        let account = self.chat.sessions.account(id);
        self.chat.close_rooms(self.node, room, account, None, &ClosedWhy::Left);
        Ok(())
    }

    /// Records that a local visitor joins or leaves a room, and tells the other servers.
    fn visit(
        &mut self,
        id: SessionId,
        room: RoomId,
        is_join: bool,
        reason: &str,
    ) -> Result<(), Refusal> {
        let account = self.chat.sessions.account(id);
        let state = &self.chat.state;
        let last = state.membership(room, account).map_or_else(Hlc::default, |(key, _)| key.hlc);
        let member = RegisterKey::Member(room, account);
        let seen = self.chat.min_timestamp(self.node, self.now, last, member)?;
        let visit = Visit { room, at: self.node.clock.stamp(self.now, seen), is_join };

        let Some(visitor) = state.with_visit(account, visit) else {
            let error = format!("a visitor can be in at most {ROOMS_OPEN_MAX} rooms");
            return Err((ErrorReason::Full, error.into()));
        };
        let after = state.join_dependencies(room, account).into_iter().map(Key::event).collect();
        self.publish(id, visitor, after, reason);
        Ok(())
    }

    /// Changes a local visitor here, and on the other servers after the visitor's own events.
    fn publish(&mut self, id: SessionId, visitor: Visitor, mut after: Vec<EventId>, reason: &str) {
        let Some(session) = self.chat.sessions.all.get(&id) else { return };
        let account = session.account;
        after.push(EventId { log: self.node.own_log(), seq: session.causal.barrier });
        self.broadcast(account, &after, &Notice::Visitor(visitor.clone(), reason.to_owned()));
        self.replace_visitor(account, visitor, reason);
    }

    /// Ends a local user, if they are a visitor. Their events must have been delivered here.
    pub(super) fn quit_visitor(&mut self, account: AccountId, reason: &str) {
        if self.chat.state.is_visitor(account) {
            self.broadcast(account, &[self.end_of_log()], &Notice::Gone(reason.to_owned()));
            for room in self.remove_visitor(account, reason) {
                self.pass_on(room);
            }
        }
    }

    /// Ends the visitors whose sessions have closed, each once their last message is delivered.
    pub(super) fn end_disconnected_visitors(&mut self) {
        for (account, seq) in std::mem::take(&mut self.chat.gateways.homes.disconnected) {
            let after = vec![EventId { log: self.node.own_log(), seq }];
            let gone = Notice::Gone(CONNECTION_LOST.into());
            self.broadcast(account, &after, &gone);
            self.enqueue(self.node.config.me.origin, account, after, gone);
        }
    }

    /// The server whose notices about a visitor count.
    fn server_of(&self, account: AccountId) -> Option<Origin> {
        Some(match self.chat.gateways.homes.of.get(&account)? {
            Home::Local(_) | Home::Disconnected => self.node.config.me.origin,
            Home::Remote(server) | Home::Lost(server) => *server,
        })
    }

    /// Whether to ignore what a server reports about a visitor who connected at this time.
    fn ignores_visitor(&self, sender: Origin, account: AccountId, connected: Hlc) -> bool {
        let state = &self.chat.state;
        let homes = &self.chat.gateways.homes;

        // A server that runs 0.2.0 gives a visitor their ID back, even if their first connection
        // survives behind a partition. The later connection wins.
        let known_since = state.visitor(account).map(|visitor| visitor.connected);
        let known_connection = known_since.zip(self.server_of(account));
        let is_superseded = known_connection > Some((connected, sender));

        let is_account = state.nick_request(account).is_some() || state.is_account_deleted(account);
        let is_surplus = known_connection.is_none() && homes.of.len() >= VISITORS_MAX;
        is_superseded || is_account || is_surplus || homes.stopped == Some(sender)
    }

    /// Handles the state of another server's visitor.
    pub(super) fn on_visitor(
        &mut self,
        sender: Origin,
        account: AccountId,
        visitor: Visitor,
        reason: &str,
    ) {
        if self.ignores_visitor(sender, account, visitor.connected) {
            return;
        }

        let visit_times = visitor.visits.iter().map(|visit| visit.at);
        let claim_times = visitor.claims().map(|claim| claim.at);
        for at in visit_times.chain(claim_times).chain([visitor.connected]) {
            self.node.clock.observe(self.now, at);
        }

        let before = self.chat.gateways.homes.of.insert(account, Home::Remote(sender));
        if let Some(Home::Local(id)) = before {
            let cause = "you have connected to another server under this name";
            let rejection = refusal(SESSION, ErrorReason::NameTaken, cause);
            self.chat.reject_session(self.node, id, rejection);
        }

        // If the sender has reserved a lost visitor's name, it has given that visitor up, or it has
        // restarted and never knew them.
        if let Some(reserved) = &visitor.reserved
            && let Some(lost) = self.lost_holder(&reserved.nick)
        {
            self.end_lost_visitor(lost);
        }
        self.replace_visitor(account, visitor, reason);
    }

    pub(super) fn on_gone(&mut self, sender: Origin, account: AccountId, reason: &str) {
        if self.server_of(account) == Some(sender) {
            let rooms = self.remove_visitor(account, reason);
            if sender == self.node.config.me.origin {
                for room in rooms {
                    self.pass_on(room);
                }
            }
        }
    }

    pub(super) fn expire_lost_visitors(&mut self) {
        let deadlines = self.chat.gateways.homes.deadlines.iter();
        let due = deadlines.filter(|(_, at)| **at <= self.now.time).map(|(server, _)| *server);
        for server in due.collect::<Vec<_>>() {
            self.end_lost_visitors(server);
        }
    }

    /// Ends the visitors that a server has not reported since its link went down.
    pub(super) fn end_lost_visitors(&mut self, server: Origin) {
        let homes = &mut self.chat.gateways.homes;
        if homes.deadlines.remove(&server).is_none() {
            return;
        }

        let lost = homes.of.iter().filter(|(_, home)| **home == Home::Lost(server));
        let mut rooms = BTreeSet::new();
        for account in lost.map(|(account, _)| *account).collect::<Vec<_>>() {
            rooms.extend(self.remove_visitor(account, CONNECTION_LOST));
        }

        for room in rooms {
            self.pass_on(room);
        }
    }

    fn end_lost_visitor(&mut self, account: AccountId) {
        for room in self.remove_visitor(account, CONNECTION_LOST) {
            self.pass_on(room);
        }
    }

    /// Applies a visitor's new state, and tells the sessions what has changed.
    fn replace_visitor(&mut self, account: AccountId, visitor: Visitor, reason: &str) {
        let state = &self.chat.state;
        let names = self.names_before(account, visitor.claims().map(|claim| claim.nick.as_str()));

        // For each room that may be affected, note whether the visitor was in it.
        let visited = visitor.visits.iter().map(|visit| visit.room);
        let mut were_in: BTreeMap<RoomId, bool> = visited.map(|room| (room, false)).collect();
        were_in.extend(state.memberships(account).map(|room| (room, true)));

        self.chat.state.set_visitor(account, Some(visitor));
        self.announce_renames(names);
        self.update_online(account);

        for (room, was_in) in were_in {
            match (was_in, self.chat.state.is_member(room, account)) {
                (false, true) => self.announce_join(room, account),
                (true, false) => self.announce_leave(room, account, reason),
                _ => continue,
            }
            self.chat.sessions.subscriptions.room_changed(room);
        }
    }

    /// Removes a visitor, and returns the rooms that they have been in.
    fn remove_visitor(&mut self, account: AccountId, reason: &str) -> Vec<RoomId> {
        self.chat.gateways.homes.forget(account);
        let Some(visitor) = self.chat.state.visitor(account) else { return Vec::new() };
        let rooms: Vec<_> = visitor.visits.iter().map(|visit| visit.room).collect();
        let names = self.names_before(account, None);

        self.take_offline(account, UserChange::Quit(reason.to_owned()));
        self.chat.state.set_visitor(account, None);
        self.chat.gateways.users.forget_profile(account);
        self.announce_renames(names);

        for room in &rooms {
            self.chat.sessions.subscriptions.room_changed(*room);
        }
        self.chat.follow_name(self.now, account);
        rooms
    }
}

impl RequestContext<'_> {
    /// What to store with a user's restriction, if they are a visitor.
    pub(crate) fn visitor_trace(&self, account: AccountId) -> Option<VisitorTrace> {
        let nick = self.state().visitor(account)?.name.as_ref()?.nick.clone();
        Some(VisitorTrace { nick, has_own_address: self.chat.addresses.of(account).is_some() })
    }

    /// If the requester is a visitor, writes their memberships to the log. Call this before writing
    /// the name that makes them an account.
    pub(crate) fn persist_visitor(&mut self) -> Result<(), Refusal> {
        let account = self.account();
        if !self.state().is_visitor(account) {
            return Ok(());
        }

        Chat::check_writable(self.node, self.request)?;
        if self.state().accounts() >= self.node.config.limits.accounts {
            let reason = text!(
                "limit-accounts",
                "this cluster has reached its account limit; log in with an existing account"
            );
            return Err((ErrorReason::Full, reason));
        }

        let rooms: Vec<_> = self.state().memberships(account).collect();
        for room in rooms {
            if !self.chat.sessions.uncommitted.kicking.contains_key(&(room, account)) {
                self.write_join(room, account)?;
            }
        }

        // If the registration goes no further, the name expires as a guest's does.
        self.chat.start_guest_expiry(self.node, self.now, account);
        Ok(())
    }
}
