//! Signals: what the clients of gateways send each other besides messages, such as IRC's tags and
//! CTCP requests. Like typing indicators, signals need the permission to post, are never stored,
//! and are dropped for slow clients.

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

/// The number of the ephemeral event that carries a signal to other servers. Its payload is the
/// signal and the access changes, such as bans, that a server must have before it delivers it.
pub(crate) const SIGNAL_EVENT: u16 = 26;

impl FeatureHandler for SendSignal {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Permit(Permission::Say), Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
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
        let Request::Feature(feature_request) = context.raw_request else { return Ok(()) };

        let nick = context.nick();
        let time_ms = context.clock_ms();
        let signal = self.signal.clone();
        let received =
            SignalReceived { room, from, nick, to, mid: feature_request.mid, time_ms, signal };

        let in_room = to.is_none().then_some(room);
        let access = context.newest_access_changes(in_room);
        let payload = crate::types::to_bytes(&(&received, access));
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

/// Delivers another server's signal, unless this one may not know yet who was removed.
pub(crate) fn on_remote(chat: &mut Chat, node: &mut Node, event: &RawEphemeral) {
    if let Ok((received, access)) = postcard::from_bytes::<(_, Vec<EventId>)>(&event.what)
        && chat.withheld.has_all(node, &access)
    {
        deliver(chat, node, &received);
    }
}

/// Sends a signal to this server's gateway sessions in its conversation, except backlogged ones.
pub(crate) fn deliver(chat: &mut Chat, node: &mut Node, received: &SignalReceived) {
    let audience: BTreeSet<_> = match received.to {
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
