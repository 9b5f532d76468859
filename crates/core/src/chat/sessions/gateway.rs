//! Gateway sessions, which serve clients that keep no state, and the visitors who use them.
//!
//! - `session.rs`: a gateway session's attach, synchronization and end
//! - `replay.rs`: what a returning device missed
//! - `visitors.rs`: what local visitors do, and the records of all visitors
//! - `succession.rs`: passing on the rooms of visitors who are gone
//! - `notices.rs`: what servers tell each other about visitors, in order with their logs
//! - `barrier.rs`: waiting until the linked servers have delivered what this one has sent
//! - `users.rs`: profiles, who is online, and who had a name before
//! - `activity.rs`: the updates about users that gateway sessions receive

pub(crate) mod activity;
mod barrier;
pub(crate) mod notices;
pub(crate) mod replay;
mod session;
mod succession;
pub(crate) mod users;
mod visitors;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use super::context::RequestContext;
use crate::chat::Chat;
use crate::node::Node;
use crate::types::id::{RoomId, SessionId};
use crate::types::time::{Now, Time};
use crate::wire::frame::GATEWAYS_FROM;

use barrier::Barriers;
use notices::Inboxes;
pub(crate) use session::{GatewaySession, Progress};
use users::Users;
use visitors::Homes;

/// The state that a server's gateway sessions share.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Gateways {
    /// The gateway sessions that have been welcomed.
    sessions: BTreeSet<SessionId>,
    /// The folded names that they watch.
    watchers: BTreeSet<(String, SessionId)>,
    pub(crate) users: Users,
    homes: Homes,
    inboxes: Inboxes,
    barriers: Barriers,
    /// Rooms whose transfer to a successor is being written.
    transferring: BTreeSet<RoomId>,
}

impl Gateways {
    pub(crate) fn next_deadline(&self) -> Option<Time> {
        let parts = [
            self.homes.next_deadline(),
            self.inboxes.next_deadline(),
            self.barriers.next_deadline(),
        ];
        parts.into_iter().flatten().min()
    }
}

/// The parts of a server that gateway sessions work with.
pub(crate) struct GatewayContext<'a> {
    chat: &'a mut Chat,
    node: &'a mut Node,
    now: Now,
}

impl<'a> GatewayContext<'a> {
    pub(crate) const fn new(chat: &'a mut Chat, node: &'a mut Node, now: Now) -> Self {
        Self { chat, node, now }
    }

    /// Does everything that is due. It runs at the end of each tick, before presence and ephemeral
    /// events are broadcast.
    pub(crate) fn poll(&mut self) {
        self.expire_lost_visitors();
        // Each step can end or resume sessions, which makes work for the others.
        loop {
            self.end_disconnected_visitors();
            self.apply_ready_notices();
            self.announce_presence();
            let has_work = self.resume_synchronized()
                || self.chat.gateways.homes.has_disconnected()
                || self.start_barrier();
            if !has_work {
                break;
            }
        }
    }

    fn clock_ms(&self) -> u64 {
        self.node.clock.client_time_ms(self.now)
    }
}

impl RequestContext<'_> {
    pub(crate) const fn gateway(&mut self) -> GatewayContext<'_> {
        GatewayContext::new(self.chat, self.node, self.now)
    }
}
