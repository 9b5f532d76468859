//! Server-side support for the requests that a client can send before it attaches: password resets
//! and name checks. It also makes reset links for operators.
//!
//! The rules for resets are in [`crate::chat::features::reset`].

use chatty_protocol::features::account::reset::ResetLink;
use serde::Serialize;

use crate::chat::author::Author;
use crate::chat::registers::values::StoredLink;
use crate::chat::registers::{Trailing, TypedKey};
use crate::chat::sessions::context::RequestContext;
use crate::chat::state::Refusal;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::types::id::{AccountId, EventId, Mid};
use crate::types::time::Now;
use crate::types::token::AddressHash;
use crate::types::vector::Vector;
use crate::wire::session::{Attach, CLIENT_MINOR, Direct, ErrorReason};

/// The key derivation context that makes the server's pseudo-random numbers unpredictable.
const OPERATOR_LINKS: &str = "chatty 1 password reset links of operators";

impl RequestContext<'_> {
    /// Whether this session could attach without an account: guests are welcome, or it has
    /// presented a valid link.
    pub(crate) fn admits_newcomer(&mut self) -> bool {
        let attach = Attach {
            minor: CLIENT_MINOR,
            token: Vec::new(),
            nick: None,
            cursor: Vector::new(),
            rooms: Vec::new(),
            direct: Direct::Ignore,
        };
        self.chat.check_admission(self.node, self.now, self.id, &attach).is_ok()
    }

    /// Where the requester connects from.
    pub(crate) fn client_address(&self) -> AddressHash {
        let session = self.chat.sessions.all.get(&self.id);
        session.map(|session| session.client.admission.from).unwrap_or_default()
    }

    /// The addresses that go into links.
    pub(crate) fn link_bases(&self) -> Vec<String> {
        link_bases(self.chat)
    }

    /// The client's id for this change, which stays the same in retries.
    pub(crate) const fn change_id(&self) -> Option<Mid> {
        self.mid
    }

    /// Writes a register in an account's own room, as that account.
    pub(crate) fn write_own_of<V: Serialize>(
        &mut self,
        account: AccountId,
        register: TypedKey<V>,
        value: &V,
    ) -> Result<(), Refusal> {
        self.change_as(Author::without_session(account), register, value).map(drop)
    }

    /// Whether this server has everything that the linked servers wrote before they heard of an
    /// event. If not, it asks them, and the request runs again when they have answered.
    pub(crate) fn has_heard_peers(&mut self, event: EventId) -> bool {
        let Some(session) = self.chat.sessions.all.get_mut(&self.id) else { return false };
        let has_asked_peers = session.causal.settling.replace(event) == Some(event);
        if has_asked_peers {
            return true;
        }

        self.node.settle(self.now, event);
        self.rerun_when_durable();
        false
    }

    /// Like [`Self::has_heard_peers`], for everything that this and the linked servers had written
    /// when the request arrived.
    pub(crate) fn has_caught_up(&mut self) -> bool {
        let session = self.chat.sessions.all.get(&self.id);
        let seq = self.node.broadcast.next_seq() - 1;
        let has_asked_peers = session.is_some_and(|session| session.causal.settling.is_some());
        has_asked_peers || self.has_heard_peers(EventId { log: self.node.own_log(), seq })
    }

    /// Whether an event is on the disks of a majority of servers.
    pub(crate) fn is_replicated(&self, event: EventId) -> bool {
        let events: Vector = [(event.log, event.seq)].into_iter().collect();
        self.node.broadcast.not_replicated(&events) == 0
    }
}

/// The cluster's URL and the web app's main address, as in invitations.
fn link_bases(chat: &Chat) -> Vec<String> {
    let web = chat.listeners.main_web_address().map(str::to_owned);
    chat.public_urls.iter().cloned().chain(web).collect()
}

/// Makes a reset link for an operator who is logged in to this server's machine.
pub(crate) fn operator_link(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    nick: &str,
) -> Result<ResetLink, Refusal> {
    Chat::check_ready(node, super::super::request::refuse::SESSION)?;
    let unknown = || (ErrorReason::NoSuchPerson, format!("No account is named {nick:?}.").into());
    let account = chat.state.account(nick).ok_or_else(unknown)?;

    let seed = node.rng.bits128().to_be_bytes();
    let key = &node.config.token_key;
    let now_ms = node.clock.client_time_ms(now);
    let random = key.sign(OPERATOR_LINKS, &seed).to_be_bytes();
    let stored = StoredLink::new(&chat.state, key, now_ms, account, None, &random)?;

    let value = (stored, Trailing::ABSENT);
    let by = Author::without_session(account);
    chat.write_change(node, now, by, registers::reset_link(account), &value)?;

    let (stored, _) = value;
    Ok(stored.reveal(account, &random, &link_bases(chat)))
}
