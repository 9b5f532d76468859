//! Ephemeral events, which servers exchange and never persist: [`EphemeralBatch`].
//!
//! Each kind has a number that is never reused. A server skips the kinds that it does not know.

use crate::chat::features::account::{approval, positions};
use crate::chat::features::apps;
use crate::chat::features::room::entry;
use crate::chat::features::timeline::{signals, typing};
use crate::chat::history::positions::POSITION_EVENT;
use crate::chat::history::read_markers;
use crate::chat::notifications::push::notices::PUSH_EVENT;
use crate::chat::presence::away;
use crate::chat::servers::{availability, listeners, problems};
use crate::chat::sessions::auth::{address_bans, login_cache};
use crate::chat::sessions::gateway::GatewayContext;
use crate::chat::sessions::gateway::notices::NOTICE_EVENT;
use crate::chat::sessions::gateway::users::PROFILE_EVENT;
use crate::chat::{Chat, calls};
use crate::node::Node;
use crate::types::id::{LinkId, ServerName};
use crate::types::time::Now;
use crate::wire::frame::{EPHEMERAL_BATCH_MAX, EphemeralBatch, Frame, RawEphemeral};

/// The maximum size of the events in one frame, unless a single event is larger.
const FRAME_BYTES_MAX: usize = 128 * 1024;
/// The size of an event in bytes, excluding its payload.
const EVENT_OVERHEAD: usize = 40;

impl Chat {
    /// Handles an ephemeral event from another server.
    pub(crate) fn on_ephemeral(
        &mut self,
        node: &mut Node,
        now: Now,
        server_name: &ServerName,
        event: RawEphemeral,
    ) {
        match event.number {
            read_markers::READ_EVENT => self.on_remote_read(node, now, &event),
            away::AWAY_EVENT => {
                if let Ok((since_ms, reason)) = postcard::from_bytes(&event.what) {
                    self.on_remote_away(node, now, event.account, since_ms, reason);
                }
            }
            login_cache::LOGIN_EVENT | address_bans::ADDRESS_EVENT
                if self.state.is_account_deleted(event.account) => {}
            login_cache::LOGIN_EVENT => self.login_cache.record_remote(now.wall_ms, &event),
            address_bans::ADDRESS_EVENT => {
                if let Ok((address, since_ms)) = postcard::from_bytes(&event.what) {
                    self.addresses.record_remote(event.account, address, since_ms);
                }
            }
            approval::WAITING_EVENT => {
                self.logins.approvals.on_remote(node.clock.client_time_ms(now), &event)
            }
            listeners::LISTENERS_EVENT => self.listeners.receive(server_name, &event),
            POSITION_EVENT => positions::on_remote(self, node, now, &event),
            signals::SIGNAL_EVENT => signals::on_remote(self, node, &event),
            typing::TYPING_EVENT => typing::on_remote(self, node, &event),
            entry::INVITATION_EVENT => {
                entry::on_remote(self, node, now, &event);
            }
            calls::CALL_EVENT => self.calls.receive(node, server_name, &event),
            calls::DECLINED_EVENT => calls::show_declined(self, node, event.room, event.account),
            apps::APP_EVENT => apps::deliver(self, node, now, &event),
            availability::PROGRESS_EVENT => availability::on_report(node, server_name, &event),
            problems::PROBLEMS_EVENT => self.problems.receive(server_name, &event),
            problems::FINDINGS_EVENT => self.problems.receive_findings(server_name, &event),
            NOTICE_EVENT => GatewayContext::new(self, node, now).on_notice(server_name, &event),
            PROFILE_EVENT => GatewayContext::new(self, node, now).on_profile(&event),
            PUSH_EVENT => self.pushes.on_notice(node.clock.client_time_ms(now), &event),
            _ => {
                // A kind from a newer server.
            }
        }
    }

    /// Broadcasts the events collected in `Chat::ephemeral_outbox`.
    pub(crate) fn broadcast_ephemeral(&mut self, node: &mut Node, links: &[LinkId]) {
        let events = std::mem::take(&mut self.ephemeral_outbox);
        if !links.is_empty() {
            send(node, links, events);
        }
    }

    /// Sends the current ephemeral state to a newly linked server.
    pub(crate) fn send_ephemeral_state(&self, node: &mut Node, link: LinkId) {
        let users = self
            .marks
            .unwritten()
            .chain(self.positions.events_for_new_link())
            .chain(self.away_statuses.events_for_new_link())
            .chain(self.pushes.notices.events_for_new_link())
            .chain(self.login_cache.events_for_new_link());
        let own = self.listeners.event_for_new_link(&node.config.me.slot);
        let own = own
            .into_iter()
            .chain(self.problems.event_for_new_link())
            .chain(self.problems.findings_event());
        send(node, &[link], users.chain(self.addresses.events_for_new_link()).chain(own).collect());

        if !node.broadcast.is_remote(link) {
            availability::send_report(node, &[link]);
        }
    }
}

pub(crate) fn send(node: &mut Node, links: &[LinkId], events: Vec<RawEphemeral>) {
    for events in frames(events) {
        node.broadcast
            .send_presence(links.to_vec(), Frame::Words(EphemeralBatch { words: events }));
    }
}

/// Splits events into frames.
fn frames(events: Vec<RawEphemeral>) -> Vec<Vec<RawEphemeral>> {
    let mut frames: Vec<Vec<RawEphemeral>> = Vec::new();
    let mut bytes = 0;
    for event in events {
        bytes += EVENT_OVERHEAD + event.what.len();
        match frames.last_mut() {
            Some(frame) if frame.len() < EPHEMERAL_BATCH_MAX && bytes <= FRAME_BYTES_MAX => {
                frame.push(event)
            }
            _ => {
                bytes = EVENT_OVERHEAD + event.what.len();
                frames.push(vec![event]);
            }
        }
    }
    frames
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::id::{AccountId, RoomId};

    #[test]
    fn events_are_split_into_bounded_frames() {
        let event = |bytes: usize| {
            let account = AccountId::new(1);
            let room = RoomId::new(2);
            let payload = vec![0; bytes];
            RawEphemeral { account, room, number: 1, what: payload }
        };
        let lengths = |events: Vec<RawEphemeral>| -> Vec<usize> {
            frames(events).iter().map(Vec::len).collect()
        };
        assert_eq!(lengths(Vec::new()), []);
        assert_eq!(
            lengths(vec![event(0); 2 * EPHEMERAL_BATCH_MAX + 1]),
            [EPHEMERAL_BATCH_MAX, EPHEMERAL_BATCH_MAX, 1]
        );
        let half = FRAME_BYTES_MAX / 2 - EVENT_OVERHEAD;
        assert_eq!(lengths(vec![event(half); 3]), [2, 1]);
        assert_eq!(lengths(vec![event(1), event(3 * half), event(1)]), [1, 1, 1]);
    }
}
