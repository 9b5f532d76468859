//! Catch-up, the last stage of an attach: delivers what a client missed, before any new events.
//!
//! What a client missed depends on its cursor:
//!
//! - A returning client gets everything after its cursor, in the rooms that it has open and in its
//!   direct conversations. That comes from the cache of recent entries if possible, and otherwise
//!   from disk.
//! - A client with an empty cursor gets only its unread direct messages.
//! - A gateway session has no cursor of its own, so `gateway/replay.rs` decides what it gets.
//!
//! More entries arrive while the disk is being read. The cache numbers its entries in the order of
//! delivery, so the session remembers the *cache position* at which its read began. After the read
//! it gets the cached entries from there on, and then goes *live*: it receives new events directly.
//!
//! If too much was missed, the client is sent a *gap* instead, which tells it to refetch a room.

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
use crate::wire::session::{Attach, Direct, Line};

impl Chat {
    /// Starts the catch-up of a session that has just been welcomed. `cache_position` is where the
    /// cache of recent entries ended at the welcome. If the disk has to be read,
    /// [`Self::on_missed_read`] continues.
    pub(crate) fn read_missed(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        account: AccountId,
        attach: &Attach,
        cache_position: u64,
    ) {
        // The read covers everything on disk, including messages that must be withheld until an
        // earlier ban or the like arrives. A restart forgets what was withheld, and this is how
        // the entries behind such a message are found again.
        let within = node.broadcast.durable().clone();

        // This is `None` unless the session is a gateway session.
        let gateway_replay = replay::begin(self, node, now, id);
        let wants_unread_directs = match gateway_replay {
            Some(Replay::Since(cursor)) => {
                self.read_since(node, id, cursor, within);
                return;
            }
            Some(Replay::Nothing) => false,
            Some(Replay::Unread) | None => attach.direct == Direct::Take,
        };

        if attach.cursor.is_empty() {
            // Each direct conversation, with what the user has already seen of it.
            let rooms: Vec<_> =
                self.state.directs(account).map(|room| (room, self.seen_by(id, room))).collect();
            if !wants_unread_directs || rooms.is_empty() {
                self.go_live(node, now, id, &attach.cursor, cache_position);
                return;
            }

            let limits = &node.config.limits;
            let unread_directs = Query::Waiting {
                account,
                rooms,
                within,
                limit: limits.waiting_lines,
                bytes_max: limits.session_queue_bytes,
                scan_max: limits.waiting_scan,
            };
            self.sessions.read(node, id, ReadPurpose::Missed, unread_directs);
            return;
        }

        // `since` returns a position only if the cache holds everything after the cursor.
        match self.sessions.recent.entries.since(&attach.cursor) {
            Some(cache_start) => self.go_live(node, now, id, &attach.cursor, cache_start),
            None => self.read_since(node, id, attach.cursor.clone(), within),
        }
    }

    /// Starts a disk read of the entries in a session's rooms that `within` covers but `cursor`
    /// does not.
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

    /// Delivers the result of a catch-up's disk read, and then tries to make the session live.
    pub(crate) fn on_missed_read(&mut self, node: &mut Node, now: Now, id: SessionId, rows: Rows) {
        let Some(session) = self.sessions.all.get(&id) else { return };
        let Phase::Attaching(attaching) = &session.phase else { return };
        let Stage::Reading(cache_position, _) = attaching.stage else { return };
        let cursor = attaching.attach.cursor.clone();

        match rows {
            Rows::Since(mut entries) => {
                // Other users must not learn of a scheduled message that was cancelled unsent.
                entries.retain(|entry| !is_private_cancellation(node, now, &entry.event));
                // A gateway session was just sent each room's state, which old events would undo.
                // So it gets only the events with a subject: messages and their updates.
                if session.is_gateway() {
                    entries.retain(|entry| entry.event.subject().is_some());
                }
                self.show_missed(node, now, id, entries);
            }
            Rows::Waiting(entries, truncated_rooms) => {
                self.show_missed(node, now, id, entries);
                for (room, since) in truncated_rooms {
                    self.send_gap(node, id, room, since);
                }
            }
            Rows::TooFar(since) => self.send_gap_for_each_room(node, id, since),
            Rows::Failed(error) => {
                node.log(
                    Severity::Error,
                    format!("could not read a client's missed messages: {error}"),
                );
                self.send_gap_for_each_room(node, id, Key::MIN);
            }
            // These are the results of other kinds of query.
            Rows::Events(_)
            | Rows::Page(..)
            | Rows::Message(_)
            | Rows::Counted(_)
            | Rows::Expiring(_)
            | Rows::Alerts(..)
            | Rows::Audit(_)
            | Rows::Plans(_)
            | Rows::Searched(_)
            | Rows::Activity(_)
            | Rows::Busy
            | Rows::Scrubbed(_) => {}
        }
        self.go_live(node, now, id, &cursor, cache_position);
    }

    /// Delivers entries from the disk to a session, except those that must be withheld for now.
    fn show_missed(&mut self, node: &mut Node, now: Now, id: SessionId, entries: Vec<Line>) {
        for entry in entries {
            let is_withheld = self.withheld.withhold(node, &entry, None);
            if !is_withheld {
                self.show_to(node, now, id, &AddressedEntry::of(entry));
            }
        }
    }

    /// Tells a client to refetch each of its rooms, from the key `since` on.
    fn send_gap_for_each_room(&mut self, node: &mut Node, id: SessionId, since: Key) {
        for room in self.shown_rooms(id) {
            self.send_gap(node, id, room, since);
        }
    }

    /// Delivers the cached entries from `cache_position` on that `cursor` does not cover, and makes
    /// the session live. If the cache has already evicted some of them, starts another disk read
    /// instead.
    fn go_live(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        cursor: &Vector,
        cache_position: u64,
    ) {
        let was_delivered = self.show_from(node, now, id, cache_position, cursor);
        if !was_delivered {
            self.continue_reading(node, id, cursor);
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
        self.send_current_token(node, id);
        // Execute the requests that have waited for the attach to finish.
        self.pump(node, now, id);
    }

    /// Starts another disk read for an attaching session, from where its previous read ended.
    fn continue_reading(&mut self, node: &mut Node, id: SessionId, cursor: &Vector) {
        let cache_position = self.sessions.recent.entries.end();
        // The events on disk, up to each log's first withheld entry.
        let within = self.withheld.shown(node.broadcast.durable());
        let Some(session) = self.sessions.all.get_mut(&id) else { return };
        let Phase::Attaching(attaching) = &mut session.phase else { return };

        let next_stage = Stage::Reading(cache_position, within.clone());
        let previous_stage = std::mem::replace(&mut attaching.stage, next_stage);
        let Stage::Reading(_, already_read) = previous_stage else { return };

        // The client has both what was read for it and what its own cursor covers.
        let mut received = (*already_read).clone();
        received.join(cursor);
        self.read_since(node, id, received, within);
    }
}
