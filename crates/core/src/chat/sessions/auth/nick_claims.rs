//! Nickname claims that are not settled yet.
//!
//! A claim is written immediately. The request waits until all linked servers have responded
//! (`node/settle.rs`), and is then executed again. If two users claimed a name concurrently, both
//! servers have both claims by then, and `chat/accounts/nicknames.rs` gives both the same result.
//! The loser is refused and their account reverts to its former name, so they never get the refused
//! name later.

use std::collections::BTreeMap;

use super::credentials::PasswordCheck;
use crate::bugs::bug;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::request::uncommitted::Uncommitted;
use crate::chat::sessions::request::write::RegisterWrite;
use crate::chat::sessions::{Session, Sessions};
use crate::chat::state::Refusal;
use crate::chat::{Chat, registers};
use crate::io::PasswordDone;
use crate::node::Node;
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::attention::RoomMention;
use crate::types::event::{Body, Nick};
use crate::types::id::{AccountId, EventId, RoomId, SessionId};
use crate::types::strings::name::fold;
use crate::types::time::Now;
use crate::wire::session::ErrorReason;

/// The maximum number of uncommitted claims remembered. At the limit, those that have reached the
/// disk are dropped.
const CLAIMING_MAX: usize = 4096;

/// Names that local clients just claimed, with the sequence number in this server's log and the
/// account.
pub(crate) type UncommittedClaims = BTreeMap<String, (u64, AccountId)>;

/// A session's claim to a name, whose result it has not received yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct NickClaim {
    pub(crate) name: String,
    /// The event that makes the claim.
    pub(crate) event: EventId,
    /// The account's previously requested name, if known.
    pub(crate) before: Option<String>,
}

/// Whether a claim is settled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ClaimStatus {
    /// It is settled, and the request can be answered.
    Settled,
    /// Not yet. Return for now; the request will be executed again.
    Pending,
}

pub(crate) fn nick_taken(name: &str) -> Refusal {
    (ErrorReason::NameTaken, text!("nick-taken", "{name:?} is taken; choose another nick", name))
}

/// Whether a name is reserved for mentioning a whole room. A user with such a name would keep the
/// mention from reaching anyone else.
pub(crate) fn is_room_mention(name: &str) -> bool {
    let name = fold(name);
    RoomMention::NAMES.iter().any(|(reserved, _)| fold(reserved) == name)
}

impl RequestContext<'_> {
    /// Whether the requester has a pending claim to this name.
    fn is_claiming(&self, name: &str) -> bool {
        let session = self.chat.sessions.all.get(&self.id);
        session.and_then(|session| session.claim.as_ref()).is_some_and(|claim| claim.name == name)
    }

    /// Refuses a name that another account holds.
    pub(crate) fn require_free_nick(&mut self, name: &str) -> Result<(), Refusal> {
        if self.is_claiming(name) {
            return Ok(()); // `claim_nick` reports the outcome
        }
        let account = self.account();
        self.chat.require_free_nick(self.node, account, name)
    }

    /// Changes the requester's nickname, if it is free.
    pub(crate) fn claim_nick(&mut self, name: &str) -> Result<ClaimStatus, Refusal> {
        let claim = self.chat.sessions.take_claim(self.id);
        if let Some(claim) = claim.filter(|claim| claim.name == name) {
            self.chat.resolve_claim(self.node, self.now, self.id, claim)?;
            return Ok(ClaimStatus::Settled);
        }

        self.require_free_nick(name)?;
        let account = self.account();
        let state = self.state();
        let before = state.wanted_nick(account).map(str::to_string);
        let last_request = state.nick_request(account).map(|(key, _)| key.event());

        let is_freed = state.is_freed(account);
        let is_change = before.as_deref() != Some(name) || is_freed;
        let event = match last_request {
            // The account has already requested this name, so that event serves as the claim.
            Some(event) if !is_change && self.is_caught_up() => event,
            _ => {
                let body = Nick { nick: name.to_string(), before: self.nick() };
                self.write(RegisterKey::Nick(account), RoomId::new(0), &Body::Nick(body))?;
                let session = self.chat.sessions.all.get(&self.id);
                let seq = session.map_or(0, |session| session.causal.barrier);
                if is_freed {
                    // Otherwise the name would never expire again.
                    self.chat.start_guest_expiry(self.node, self.now, account);
                }
                EventId { log: self.node.own_log(), seq }
            }
        };
        Ok(self.wait_for(NickClaim { name: name.to_string(), event, before }))
    }

    /// Handles a retry of a claim, perhaps first made on another server, without writing it again.
    pub(crate) fn claim_nick_retry(&mut self, name: &str) -> Result<ClaimStatus, Refusal> {
        if self.is_claiming(name) {
            return self.claim_nick(name);
        }

        match self.state().nick_request(self.account()) {
            Some((key, requested)) if requested == name => {
                let event = key.event();
                Ok(self.wait_for(NickClaim { name: name.to_string(), event, before: None }))
            }
            // It was refused, or the user has changed their name since.
            _ => {
                self.require_free_nick(name)?;
                Ok(ClaimStatus::Settled)
            }
        }
    }

    /// Executes the request again once the claim is settled.
    fn wait_for(&mut self, claim: NickClaim) -> ClaimStatus {
        self.chat.claim(self.node, self.now, self.id, claim);
        self.rerun_when_durable();
        ClaimStatus::Pending
    }

    /// Registers a name that stays the requester's even under another nickname. `proved` is kept
    /// while the claim is pending.
    pub(crate) fn register_name(
        &mut self,
        name: &str,
        proved: &PasswordCheck,
    ) -> Result<ClaimStatus, Refusal> {
        self.persist_visitor()?;
        // A retry after a failover is recognised by the password, which is written last. So
        // the claim is written without the change ID.
        let mid = self.mid.take();
        let status = self.claim_nick(name);
        self.mid = mid;

        let account = self.account();
        if status? == ClaimStatus::Pending {
            let event = self.state().password(account).map(|password| password.event);
            let done = match proved {
                PasswordCheck::NewHash(hash) => PasswordDone::Hashed(hash.clone()),
                PasswordCheck::Correct | PasswordCheck::Pending => PasswordDone::Matched(0),
            };
            if let Some(session) = self.chat.sessions.all.get_mut(&self.id) {
                session.credentials.proved = Some((event, done));
            }
            return Ok(ClaimStatus::Pending);
        }

        // The response does not include the nickname. If the user already had the name, nothing
        // more needs to be written.
        self.chat.send_nick(self.node, account);

        // The user may hold it only with a suffix.
        self.require_free_nick(name)?;
        if self.state().registered_name(account) != Some(name) || !self.is_caught_up() {
            self.store_own(registers::registered_name(self.account()), &name)?;
        }
        Ok(ClaimStatus::Settled)
    }
}

impl Chat {
    /// Refuses a name that another account holds, has just claimed, or would gain from this
    /// request. Every way of claiming a name checks this. A refused claim is not written, so it
    /// cannot take effect later.
    pub(crate) fn require_free_nick(
        &mut self,
        node: &Node,
        account: AccountId,
        name: &str,
    ) -> Result<(), Refusal> {
        let durable = node.broadcast.durable().upto(node.own_log());
        let is_uncommitted = self.sessions.uncommitted.is_claimed(durable, account, name);
        let is_group = self.state.mentioned_group(name).is_some();
        let is_reserved = is_room_mention(name) && self.state.account(name) != Some(account);
        let is_taken =
            is_uncommitted || is_group || is_reserved || !self.state.is_free_for(account, name);
        if is_taken && !bug!(ClaimedTwice) {
            return Err(nick_taken(name));
        }

        // Respelling one's own name is a new claim, which sorts after those of users who have it
        // with a suffix.
        if let Some(own) = self.state.wanted_nick(account)
            && own != name
            && fold(own) == fold(name)
            && self.state.is_contested(account, name)
        {
            let reason = text!(
                "nick-awaited",
                "someone else is waiting for your name {own:?} and would get it if you changed \
                 it to {name:?}; register {own:?} first",
                own,
                name
            );
            return Err((ErrorReason::NameTaken, reason));
        }
        Ok(())
    }

    /// Starts a session's claim to a name that is free as far as this server knows.
    pub(crate) fn claim(&mut self, node: &mut Node, now: Now, id: SessionId, claim: NickClaim) {
        let account = self.sessions.account(id);
        if claim.event.log == node.own_log() {
            self.sessions
                .uncommitted
                .claiming
                .insert(fold(&claim.name), (claim.event.seq, account));
        }

        node.settle(now, claim.event);
        if let Some(session) = self.sessions.all.get_mut(&id) {
            session.claim = Some(claim);
        }
    }

    /// Resolves a session's settled claim. If another account won, the session's account reverts to
    /// its former name.
    ///
    /// # Errors
    /// Another account holds the name.
    pub(crate) fn resolve_claim(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        claim: NickClaim,
    ) -> Result<(), Refusal> {
        let account = self.sessions.account(id);
        let name = &claim.name;
        // The user may have changed their name on another device since.
        let is_current = self.state.wanted_nick(account) == Some(name.as_str());
        if !is_current || self.state.is_free_for(account, name) || bug!(ClaimedTwice) {
            return Ok(());
        }

        // An account with no other name keeps this one, with a suffix.
        let Some(nick) = claim.before.filter(|before| before != name) else { return Ok(()) };
        let body = Body::Nick(Nick { nick, before: self.nick_of(account) });
        let write =
            RegisterWrite { register: RegisterKey::Nick(account), room: RoomId::new(0), mid: None };
        self.write(node, now, id, write, &body)?;
        Err(nick_taken(name))
    }
}

impl Uncommitted {
    /// Whether another account has an uncommitted claim to a name. `durable` is how much of this
    /// server's log is on disk.
    fn is_claimed(&mut self, durable: u64, account: AccountId, name: &str) -> bool {
        if self.claiming.len() >= CLAIMING_MAX {
            self.claiming.retain(|_, (seq, _)| *seq > durable);
        }
        let claimed = self.claiming.get(&fold(name));
        claimed.is_some_and(|(seq, other)| *seq > durable && *other != account)
    }
}

impl Sessions {
    pub(crate) fn take_claim(&mut self, id: SessionId) -> Option<NickClaim> {
        self.all.get_mut(&id)?.claim.take()
    }
}

impl Session {
    /// Whether all the session's writes are within the `durable` part of this server's log, and the
    /// other servers have received those that must settle first, such as a name claim.
    pub(crate) fn has_settled(&self, node: &Node, durable: u64) -> bool {
        let claimed = self.claim.as_ref().map(|claim| claim.event);
        let mut settling = self.causal.settling.into_iter().chain(claimed);
        self.causal.barrier <= durable
            && !self.is_synchronizing()
            && settling.all(|event| node.is_settled(event))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANN: AccountId = AccountId::new(1);
    const BOB: AccountId = AccountId::new(2);

    #[test]
    fn claim_is_pending_until_persisted() {
        let mut uncommitted = Uncommitted::default();
        uncommitted.claiming.insert("tea".into(), (5, ANN));
        let claimed = [(4, BOB), (5, BOB), (4, ANN)];
        let claimed = claimed.map(|(durable, by)| uncommitted.is_claimed(durable, by, "Tea"));
        assert_eq!(claimed, [true, false, false]);
    }

    #[test]
    fn persisted_claims_are_dropped_at_the_limit() {
        let claim = |seq: u64| (format!("name-{seq}"), (seq, ANN));
        let claiming = (1..CLAIMING_MAX as u64).map(claim).collect();
        let mut uncommitted = Uncommitted { claiming, ..Uncommitted::default() };
        uncommitted.is_claimed(7, BOB, "tea");
        assert_eq!(uncommitted.claiming.len(), CLAIMING_MAX - 1);
        uncommitted.claiming.extend([claim(0)]);
        uncommitted.is_claimed(7, BOB, "tea");
        assert_eq!(uncommitted.claiming.len(), CLAIMING_MAX - 8);
    }
}
