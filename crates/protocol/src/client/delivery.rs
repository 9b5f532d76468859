//! Delivers each timeline entry to the application once, even if servers repeat it, and advances
//! the cursor.

use super::session::StreamPhase;
use super::{Client, Phase};
use crate::types::event::{Body, Event};
use crate::types::time::{Key, Time};
use crate::wire::session::{Gap, Line, Moved, Shown, Target};

/// An entry that took longer than this to arrive has waited in a queue.
const FRESH_MS: u64 = 1000;

impl Client {
    /// Handles a server's notice that it has skipped entries of a conversation, by refetching them.
    pub(super) fn on_gap(&mut self, now: Time, gap: Gap) {
        let target = self.rooms.target(gap.room).or(gap.with.map(Target::Account));
        let Some(target) = target else {
            return; // The room was just closed.
        };

        // Roll the cursor back to what tokens prove, because entries that it covers may be missing.
        self.cursor.clone_from(&self.base);
        self.rereads.start(gap.room, target, gap.since);
        self.pump(now);
    }

    /// Handles a timeline entry that the server has pushed.
    pub(super) fn on_shown(&mut self, now: Time, shown: Shown) {
        let entry = shown.line;
        let key = entry.key();

        self.note_direct(&entry.event);
        self.note_name(&entry.event, key);
        self.note_kick(now, &entry);

        self.deliver(now, entry);
        self.advance_cursor(now, key);
    }

    /// Handles a message that moved in the timeline. It is delivered only if this client can't have received it at its
    /// old position. The usual check for duplicates is not enough, because the client may have forgotten its ID.
    pub(super) fn on_moved(&mut self, now: Time, moved: Moved) {
        if self.base.covers(moved.from.event()) {
            self.advance_cursor(now, moved.shown.line.key());
        } else {
            self.on_shown(now, moved.shown);
        }
    }

    /// Advances the cursor to `key`. A server sends a log's events in order, so one event implies those before it.
    ///
    /// The cursor stays where it is if entries may have been skipped: during the room-by-room replay of missed entries,
    /// during a refetch, or when the event is so late that this client must be slow.
    pub(super) fn advance_cursor(&mut self, now: Time, key: Key) {
        let is_live =
            matches!(&self.phase, Phase::Attached(session) if session.stream == StreamPhase::Live);
        let is_fresh = key.hlc.ms().saturating_add(FRESH_MS) > self.tip.clock_ms(now);

        if is_live && is_fresh && self.rereads.is_empty() {
            let id = key.event();
            self.cursor.raise(id.log, id.seq);
        }
    }

    /// Delivers an entry unless it is a duplicate, deleted or imported.
    pub(super) fn deliver(&mut self, now: Time, entry: Line) {
        // An earlier server may have delivered an event that this one only received after the client attached.
        let was_delivered =
            self.rooms.was_delivered(entry.event.room, entry.key().event(), &self.attached_with);
        if was_delivered || self.updates.is_deleted(&entry) {
            return;
        }

        // A refetch reads the history, which includes imported messages. Those are not news.
        if entry.origin.is_import() {
            return;
        }

        if let Some(event) = self.rooms.deliver(entry, self.tip.horizon_ms(now), &self.base) {
            self.emit(event);
        }
    }

    /// Learns the other party of a direct conversation, and resolves nicks in the outbox.
    fn note_direct(&mut self, event: &Event) {
        let (Some(me), Some(Body::Direct(body))) = (self.account, direct_body(event)) else {
            return;
        };

        let is_own = event.actor == me;
        let other_party = if is_own { body.to } else { event.actor };
        self.rooms.note_direct(event.room, other_party);
        if is_own {
            self.outbox.resolve(event.mid, body.to);
        }
    }
}

/// Decodes only direct messages. Other bodies are left to the application.
fn direct_body(event: &Event) -> Option<Body> {
    if event.kind == super::rooms::KIND_DIRECT { event.body() } else { None }
}
