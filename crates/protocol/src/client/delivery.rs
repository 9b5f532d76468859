//! Delivers each timeline entry to the application once, even if servers repeat it, and advances
//! the cursor.
//!
//! The client has three vectors of the events that it has seen:
//!
//! - `base` is certain. It advances only with the *tokens* that the server sends regularly, each of
//!   which says up to where the client has been sent everything.
//! - `cursor` runs ahead of `base`, because it also advances with each entry that arrives.
//! - `attached_with` is what `base` was when the client attached to its current server.
//!
//! A server drops entries rather than wait for a slow client, and then reports a *gap*. The client
//! *refetches* the missing entries from the history (`refetch.rs`). `rereads` holds the refetches
//! that are in progress.

use super::session::StreamPhase;
use super::{Client, Phase};
use crate::types::event::{Body, Event};
use crate::types::time::{Key, Time};
use crate::wire::session::{Gap, Line, Moved, Shown, Target};

/// An event is fresh if it is younger than this when it arrives. An older one has waited in a
/// queue, so the server may have dropped others before it.
const FRESH_MS: u64 = 1000;

impl Client {
    /// Starts to refetch the entries that the server has dropped from a conversation.
    pub(super) fn on_gap(&mut self, now: Time, gap: Gap) {
        // A direct conversation may be new to this client. The gap then names the other party.
        let target = self.rooms.target(gap.room).or(gap.with.map(Target::Account));
        let Some(target) = target else {
            return; // The room was just closed.
        };

        // Roll the cursor back to what is certain, because it may have passed the dropped entries.
        self.cursor.clone_from(&self.base);
        self.rereads.start(gap.room, target, gap.since);
        self.pump(now);
    }

    /// Handles a timeline entry that the server has pushed.
    pub(super) fn on_shown(&mut self, now: Time, shown: Shown) {
        let entry = shown.line;
        let key = entry.key();

        // The client itself learns from direct messages, name changes and kicks.
        self.note_direct(&entry.event);
        self.note_name(&entry.event, key);
        self.note_kick(now, &entry);

        self.deliver(now, entry);
        self.advance_cursor(now, key);
    }

    /// Handles a message that has moved to another position in the timeline. It is delivered only
    /// if the client has not seen its old position. The usual check for duplicates is not enough,
    /// because the client may have forgotten the message's ID.
    pub(super) fn on_moved(&mut self, now: Time, moved: Moved) {
        let has_seen_old_position = self.base.covers(moved.from.event());
        if has_seen_old_position {
            self.advance_cursor(now, moved.shown.line.key());
        } else {
            self.on_shown(now, moved.shown);
        }
    }

    /// Advances the cursor to the event at `key`. A server sends a log's events in order, so one
    /// event implies those before it.
    ///
    /// The cursor stays where it is if earlier events may be missing. That is the case while the
    /// server replays missed entries room by room, if the event is not fresh, and during a refetch.
    pub(super) fn advance_cursor(&mut self, now: Time, key: Key) {
        let is_live =
            matches!(&self.phase, Phase::Attached(session) if session.stream == StreamPhase::Live);
        let server_time_ms = self.tip.clock_ms(now);
        let is_fresh = key.hlc.ms().saturating_add(FRESH_MS) > server_time_ms;

        if is_live && is_fresh && self.rereads.is_empty() {
            let id = key.event();
            self.cursor.raise(id.log, id.seq);
        }
    }

    /// Delivers an entry unless it is a duplicate, deleted or imported.
    pub(super) fn deliver(&mut self, now: Time, entry: Line) {
        // A server that was behind at the attach pushes events as it catches up. An earlier server
        // may have delivered them already.
        let was_delivered =
            self.rooms.was_delivered(entry.event.room, entry.key().event(), &self.attached_with);
        if was_delivered || self.updates.is_deleted(&entry) {
            return;
        }

        // A refetch reads the history, which includes imported messages. Those are not news.
        if entry.origin.is_import() {
            return;
        }

        // `rooms` drops the remaining duplicates. It also marks entries that arrive late, for which
        // it must know the latest timestamp that a correct clock can have issued.
        let latest_plausible_ms = self.tip.horizon_ms(now);
        if let Some(event) = self.rooms.deliver(entry, latest_plausible_ms, &self.base) {
            self.emit(event);
        }
    }

    /// If `event` is a direct message, records the other party of its conversation. If this account
    /// sent it, also tells the outbox which account the recipient's nickname led to.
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

/// Decodes the body of a direct message. Returns `None` for any other event, without decoding it.
fn direct_body(event: &Event) -> Option<Body> {
    if event.kind == super::rooms::KIND_DIRECT { event.body() } else { None }
}
