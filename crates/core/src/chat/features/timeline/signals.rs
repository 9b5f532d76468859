//! *Signals*: what the clients of gateways send each other besides messages, such as IRC's tags and
//! client-to-client (CTCP) requests. Like typing indicators, signals need the permission to post,
//! are never stored, and are dropped for slow clients.
//!
//! The sender's server delivers a signal to its own gateway sessions, and broadcasts it to the
//! other servers as an ephemeral event. That event names the latest *access changes*, such as bans.
//! A server that lacks one of them drops the signal, because it might reach someone who was
//! removed.

use std::collections::BTreeSet;

pub use chatty_protocol::features::timeline::signals::{SendSignal, Signal, SignalReceived};

use super::replies::message_texts;
use crate::chat::Chat;
use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::node::Node;
use crate::types::id::EventId;
use crate::wire::frame::RawEphemeral;
use crate::wire::session::Request;

/// The number of the ephemeral event that carries a signal to other servers. Its payload is a
/// [`SignalReceived`], followed by the IDs of the access changes.
pub(crate) const SIGNAL_EVENT: u16 = 26;

impl FeatureHandler for SendSignal {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Permit(Permission::Say), Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        // Every kind of signal has one text, which has the same limit as that of a message.
        let (Signal::Tags(text) | Signal::Ctcp { text, .. } | Signal::DeletionReason(_, text)) =
            &self.signal;
        message_texts(&self.to, text)
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.require_gateway()?;
        let from = context.account();
        let permit = context.writable(&self.to)?;
        let room = permit.room();
        let to = permit.recipient();
        // This always matches. The signal needs the request's ID, and `context.mid` is not set for
        // a request that stores nothing.
        let Request::Feature(feature_request) = context.raw_request else { return Ok(()) };

        let nick = context.nick();
        let time_ms = context.clock_ms();
        let signal = self.signal.clone();
        let received =
            SignalReceived { room, from, nick, to, mid: feature_request.mid, time_ms, signal };

        let room_unless_direct = to.is_none().then_some(room);
        let access_changes = context.newest_access_changes(room_unless_direct);
        let payload = crate::types::to_bytes(&(&received, access_changes));
        context.broadcast(RawEphemeral {
            account: from,
            room,
            number: SIGNAL_EVENT,
            what: payload,
        });

        context.deliver_signal(&received);
        context.done();
        Ok(())
    }
}

/// Delivers a signal from another server, if this server has all the access changes that it names.
pub(crate) fn on_remote(chat: &mut Chat, node: &mut Node, event: &RawEphemeral) {
    let payload = postcard::from_bytes::<(SignalReceived, Vec<EventId>)>(&event.what);
    if let Ok((received, access_changes)) = payload
        && chat.withheld.has_all(node, &access_changes)
    {
        deliver(chat, node, &received);
    }
}

/// Sends a signal to this server's gateway sessions in its conversation, except to those that have
/// a backlog of unsent items.
pub(crate) fn deliver(chat: &mut Chat, node: &mut Node, received: &SignalReceived) {
    let audience: BTreeSet<_> = match received.to {
        // A direct signal goes to the sessions of both users that receive direct messages.
        Some(to) => [received.from, to]
            .iter()
            .flat_map(|account| chat.sessions.taking_direct(*account))
            .collect(),
        None => chat.sessions_in(received.room),
    };

    let can_receive = |id: &_| chat.sessions.is_live_gateway(*id) && !chat.is_backlogged(node, *id);
    let sessions = audience.into_iter().filter(can_receive).collect();
    chat.send_update(node, sessions, received);
}
