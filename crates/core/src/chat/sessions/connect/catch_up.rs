//! Catch-up: what a client missed is read from memory or disk, and delivered before live events.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::attach::Stage;
use crate::chat::Chat;
use crate::chat::sessions::Phase;
use crate::chat::sessions::delivery::fanout::AddressedEntry;
use crate::chat::sessions::delivery::message_updates::is_private_cancellation;
use crate::chat::sessions::gateway::replay::{self, Replay};
use crate::chat::sessions::request::disk_reads::ReadPurpose;
use crate::io::Severity;
use crate::node::Node;
use crate::store::{Query, Rows};
use crate::types::id::{AccountId, RoomId, SessionId};
use crate::types::time::{Key, Now};
use crate::types::vector::Vector;
use crate::wire::session::{Attach, Direct};

impl Chat {
    /// Fetches what a client missed, from memory if all of it is cached and otherwise from disk.
    pub(crate) fn read_missed(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        account: AccountId,
        attach: &Attach,
        position: u64,
    ) {
        // Withheld messages are read too. After a restart, this is how those behind a withheld one are found.
        let within = node.broadcast.durable().clone();
        let takes_direct = match replay::begin(self, node, now, id) {
            Some(Replay::Since(cursor)) => return self.read_since(node, id, cursor, within),
            Some(Replay::Nothing) => false,
            Some(Replay::Unread) | None => attach.direct == Direct::Take,
        };

        if attach.cursor.is_empty() {
            let rooms: Vec<_> =
                self.state.directs(account).map(|room| (room, self.seen_by(id, room))).collect();
            if !takes_direct || rooms.is_empty() {
                self.go_live(node, now, id, &attach.cursor, position);
                return;
            }

            let limits = &node.config.limits;
            let query = Query::Waiting {
                account,
                rooms,
                within,
                limit: limits.waiting_lines,
                bytes_max: limits.session_queue_bytes,
                scan_max: limits.waiting_scan,
            };
            self.sessions.read(node, id, ReadPurpose::Missed, query);
            return;
        }

        if let Some(from) = self.sessions.recent.entries.since(&attach.cursor) {
            self.go_live(node, now, id, &attach.cursor, from);
            return;
        }
        self.read_since(node, id, attach.cursor.clone(), within);
    }

    fn read_since(&mut self, node: &mut Node, id: SessionId, cursor: Vector, within: Arc<Vector>) {
        let rooms = self.shown_rooms(id);
        let limits = &node.config.limits;
        let scan_max = limits.since_scan;
        let bytes_max = limits.session_queue_bytes;
        let query = Query::Since { cursor, within, rooms, scan_max, bytes_max };
        self.sessions.read(node, id, ReadPurpose::Missed, query);
    }

    /// The rooms whose events a session receives, including direct conversations.
    pub(crate) fn shown_rooms(&self, id: SessionId) -> BTreeSet<RoomId> {
        let Some(session) = self.sessions.all.get(&id) else { return BTreeSet::new() };
        let mut rooms: BTreeSet<RoomId> = session.rooms.keys().copied().collect();
        if session.client.direct {
            rooms.extend(self.state.directs(session.account));
        }
        rooms
    }

    /// Handles the result of the catch-up query.
    pub(crate) fn on_missed_read(&mut self, node: &mut Node, now: Now, id: SessionId, rows: Rows) {
        let Some(session) = self.sessions.all.get(&id) else { return };
        let Phase::Attaching(attaching) = &session.phase else { return };
        let Stage::Reading(position, _) = attaching.stage else { return };
        let cursor = attaching.attach.cursor.clone();

        match rows {
            Rows::Since(mut entries) => {
                entries.retain(|entry| !is_private_cancellation(node, now, &entry.event));
                // A gateway session was just sent each room's state, which old events would undo.
                if session.is_gateway() {
                    entries.retain(|entry| entry.event.subject().is_some());
                }
                self.show_all(node, now, id, entries);
            }
            Rows::Waiting(entries, cut) => {
                self.show_all(node, now, id, entries);
                for (room, since) in cut {
                    self.send_gap(node, id, room, since);
                }
            }
            Rows::TooFar(since) => self.send_gaps(node, id, since),
            Rows::Failed(error) => {
                node.log(
                    Severity::Error,
                    format!("could not read a client's missed messages: {error}"),
                );
                self.send_gaps(node, id, Key::MIN);
            }
            Rows::Events(_)
            | Rows::Page(..)
            | Rows::Message(_)
            | Rows::Counted(_)
            | Rows::Expiring(_)
            | Rows::Audit(_)
            | Rows::Plans(_)
            | Rows::Searched(_)
            | Rows::Activity(_)
            | Rows::Busy
            | Rows::Scrubbed(_) => {}
        }
        self.go_live(node, now, id, &cursor, position);
    }

    fn show_all(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        entries: Vec<crate::wire::session::Line>,
    ) {
        for entry in entries {
            if !self.withheld.withhold(node, &entry, None) {
                self.show_to(node, now, id, &AddressedEntry::of(entry));
            }
        }
    }

    fn send_gaps(&mut self, node: &mut Node, id: SessionId, since: Key) {
        for room in self.shown_rooms(id) {
            self.send_gap(node, id, room, since);
        }
    }

    /// Delivers the entries since `position` that the cursor does not cover, and makes the session
    /// live. If some were already evicted from memory, the disk is queried again from where the
    /// last read ended.
    fn go_live(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        cursor: &Vector,
        position: u64,
    ) {
        if !self.show_from(node, now, id, position, cursor) {
            let position = self.sessions.recent.entries.end();
            let within = self.withheld.shown(node.broadcast.durable());
            let Some(session) = self.sessions.all.get_mut(&id) else { return };
            let Phase::Attaching(attaching) = &mut session.phase else { return };
            let next = Stage::Reading(position, within.clone());
            if let Stage::Reading(_, read) = std::mem::replace(&mut attaching.stage, next) {
                let mut read = (*read).clone();
                read.join(cursor);
                self.read_since(node, id, read, within);
            }
            return;
        }

        if let Some(session) = self.sessions.all.get_mut(&id)
            && matches!(session.phase, Phase::Attaching(_))
        {
            session.phase = Phase::Live;
            let period = node.config.timing.token_period;
            self.sessions.schedule.schedule_token(id, now.time, period);
        }

        self.send_erased_accounts(node, id, cursor);
        let unsafe_yet = node.broadcast.not_everywhere();
        self.send_token(node, id, &unsafe_yet);
        self.pump(node, now, id);
    }
}
