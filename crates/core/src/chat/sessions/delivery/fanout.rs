//! Event fan-out: who receives an event, whether it is late, and how slow clients are handled.
//!
//! A timeline entry is delivered once it is on this server's disk. Its item is built once for all
//! sessions that see it identically. A session whose queue is full loses entries, not its connection.
//! Once the queue drains, the client is told which rooms are affected ([`Gap`]) and refetches them.
//!
//! An event's kind determines how it becomes a timeline entry, here and in `change_dedup.rs`. Other
//! effects of a feature's event are in the feature's file.

use std::collections::BTreeSet;

use super::change_dedup::{DedupOutcome, register_of};
use super::message_updates::{Annotated, update_item};
use super::pending::PendingResponse;
use super::send_queue::Recipients;
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::sessions::messages::recent::Audience;
use crate::chat::sessions::messages::send::content_hash;
use crate::chat::sessions::{OpenRoom, Phase, Sessions};
use crate::io::Severity;
use crate::node::Node;
use crate::store::{Entry, Outcome, is_retained};
use crate::types::event::Body;
use crate::types::id::{AccountId, RequestId, RoomId, SessionId};
use crate::types::time::{Hlc, Key, Now};
use crate::types::vector::Vector;
use crate::wire::session::{ClosedWhy, Gap, Item, Line, Moved, Named, RoomClosed, Shown};

/// An entry this much older than the newest one shown is marked late.
const LATE_MS: u64 = 1000;

/// A timeline entry and its audience.
#[derive(Clone, Debug)]
pub(crate) struct AddressedEntry {
    line: Line,
    /// `None` if the event does not appear in timelines.
    audience: Option<Audience>,
    /// The entry's previous position, if it moved.
    from: Option<Key>,
}

impl AddressedEntry {
    /// Addresses an entry to the audience that its kind has.
    pub(crate) fn of(entry: Line) -> Self {
        let body = entry.event.body();
        Self::with_body(entry, body.as_ref())
    }

    /// Like [`Self::of`], with the body already decoded.
    fn with_body(entry: Line, body: Option<&Body>) -> Self {
        let audience = match body {
            _ if entry.event.is_update() => Some(Audience::Updates),
            Some(
                Body::Msg(_)
                | Body::Join(_)
                | Body::Leave(_)
                | Body::Kick(_)
                | Body::Role(_)
                | Body::Topic(_)
                | Body::Keep(_),
            ) => Some(Audience::Room),
            Some(Body::Direct(body)) => Some(Audience::Direct(entry.event.actor, body.to)),
            Some(
                Body::Boot(_)
                | Body::RoomCreate(_)
                | Body::Nick(_)
                | Body::Mark(_)
                | Body::Floor(_),
            )
            | None => None,
        };
        Self { line: entry, audience, from: None }
    }

    /// The item that puts this entry into a client's timeline.
    fn timeline_item(&self, is_late: bool) -> Item {
        let shown = Shown { line: self.line.clone(), late: is_late };
        match self.from {
            Some(from) if !self.line.event.is_update() => Item::Moved(Moved { shown, from }),
            _ => Item::Event(shown),
        }
    }
}

/// The sessions that receive an entry.
struct Receivers {
    on_time: Vec<SessionId>,
    /// The sessions that have already been sent a much newer entry of the room. See [`LATE_MS`].
    late: Vec<SessionId>,
}

impl Sessions {
    /// The sessions of an account that take direct messages.
    pub(crate) fn taking_direct(&self, account: AccountId) -> impl Iterator<Item = SessionId> + '_ {
        let ids = self.index.of(account);
        ids.filter(move |id| self.all.get(id).is_some_and(|session| session.client.direct))
    }

    /// Charges an entry of `cost` bytes to the send queues of the sessions `ids`, and sorts them into those for which
    /// it is on time and those for which it is late. Sessions that are not live or have fallen behind are left out.
    fn charge_queues(
        &mut self,
        node: &mut Node,
        now: Now,
        mut ids: Vec<SessionId>,
        entry: &Line,
        cost: usize,
    ) -> Receivers {
        let key = entry.key();
        let room = entry.event.room;
        let is_update = entry.event.is_update();
        let limit = node.config.limits.session_queue_bytes;
        let horizon_ms = now.wall_ms.saturating_add(node.clock.lead_max_ms());
        let recipients = Recipients::of(&ids);
        let traffic = self.traffic;

        let mut late = Vec::new();
        let mut fell_behind = false;
        ids.retain(|id| {
            let Some(session) = self.all.get_mut(id) else { return false };
            if !session.is_live() {
                return false;
            }

            // After one entry is dropped, drop all until the client is told. A later entry of the
            // same log in another room would otherwise advance its cursor past the lost one.
            let is_dropping = !session.pending.gapped.is_empty();
            if session.pending.queue.bytes() + cost > limit || is_dropping {
                fell_behind |= !is_dropping;
                let gap_start = session.pending.gapped.entry(room).or_insert(key);
                *gap_start = key.min(*gap_start);
                return false;
            }

            session.pending.queue.add(traffic, cost, recipients);
            if !is_update
                && let Some(open_room) = session.rooms.get_mut(&room)
                && track_lateness(open_room, key, horizon_ms)
            {
                late.push(*id);
                return false;
            }
            true
        });

        if fell_behind {
            let message = "slow client: send queue full, it will refetch the missed messages";
            node.log(Severity::Info, message.into());
        }
        if !ids.is_empty() || !late.is_empty() {
            self.traffic.add(cost, recipients);
        }
        Receivers { on_time: ids, late }
    }
}

impl Chat {
    /// Delivers and caches an event that has reached the disk. If the event is a message that already
    /// has annotations, returns the message with them applied.
    pub(crate) fn on_durable(
        &mut self,
        node: &mut Node,
        now: Now,
        entry: &Entry,
        outcome: Outcome,
        annotated: &Annotated,
    ) -> Option<Entry> {
        let event = &entry.event;
        let mut timeline_entry = Line { origin: entry.log.origin, event: event.clone() };
        let body = event.body();

        // Remember the IDs of messages and changes, so that a retry is recognized.
        if let Some(identity) = event.identity() {
            let content = || body.as_ref().map_or(0, content_hash);
            self.sessions.recent.mids.record(identity, timeline_entry.key(), content);
        }
        if let Some(change) = event.asked_as() {
            self.sessions.recent.mids.record(change, timeline_entry.key(), || 0);
        }

        let is_annotated = timeline_entry.refresh(|message| annotated.get(message));
        let annotated_entry =
            is_annotated.then(|| Entry { event: timeline_entry.event.clone(), ..*entry });

        let from = match outcome {
            Outcome::Alias { of } => {
                // The message is already in the timeline.
                self.sessions.recent.entries.alias(of, timeline_entry.key());
                return annotated_entry;
            }
            Outcome::Expired => return None,
            Outcome::Moved { from } => Some(from),
            // A deleted message is delivered too, as an update, because its sender may have resent it.
            Outcome::New | Outcome::Deleted | Outcome::NoMessage => None,
        };

        let shown =
            AddressedEntry { from, ..AddressedEntry::with_body(timeline_entry, body.as_ref()) };
        match self.deduplicate(&shown.line, body.as_ref()) {
            DedupOutcome::Change => self.show_to_all(node, now, &shown),
            DedupOutcome::Superseded { by } => {
                self.show_to_all(node, now, &shown);
                self.show_to_all(node, now, &AddressedEntry::of(by));
            }
            DedupOutcome::Repetition { of } => {
                // A client that got this duplicate from another server does not need the original
                // from this one.
                self.sessions.recent.entries.alias(of, shown.line.key());
                return None;
            }
        }
        annotated_entry
    }

    /// Decides what to show for an event, given those already shown.
    fn deduplicate(&mut self, entry: &Line, body: Option<&Body>) -> DedupOutcome {
        let register = body.and_then(|body| register_of(entry.event.room, body));
        let Some(register) = register else { return DedupOutcome::Change };
        let winner = self.state.winner(&register);
        self.sessions.recent.changes.record(register, entry, winner)
    }

    /// Delivers an entry to its audience and caches it for clients that attach later, unless it
    /// must be withheld for now.
    pub(super) fn show_to_all(&mut self, node: &mut Node, now: Now, shown: &AddressedEntry) {
        if shown.audience.is_none() {
            return;
        }

        let is_withheld = self.withheld.withhold(node, &shown.line, shown.from);
        if !is_withheld {
            self.show_now(node, now, shown);
        }
    }

    /// Delivers an entry that was withheld, unless it is an imported message.
    pub(crate) fn show_released(
        &mut self,
        node: &mut Node,
        now: Now,
        entry: Line,
        from: Option<Key>,
    ) {
        let is_imported_message = entry.origin.is_import() && !entry.event.is_update();
        if !is_imported_message || bug!(ImportReleasedLive) {
            self.show_now(node, now, &AddressedEntry { from, ..AddressedEntry::of(entry) });
        }
    }

    /// Delivers an entry to its audience and caches it, without checking whether it must be withheld.
    fn show_now(&mut self, node: &mut Node, now: Now, shown: &AddressedEntry) {
        let Some(audience) = shown.audience else { return };
        let ids = match audience {
            Audience::Room => self.sessions.index.in_room(shown.line.event.room).collect(),
            Audience::Direct(from, to) => {
                let mut ids: Vec<SessionId> = self.sessions.taking_direct(from).collect();
                if to != from {
                    ids.extend(self.sessions.taking_direct(to));
                }
                ids
            }
            Audience::Updates => self.sessions_in(shown.line.event.room).into_iter().collect(),
        };
        self.show(node, now, ids, shown);
        self.sessions.recent.entries.push(shown.line.clone(), audience, shown.from);
    }

    /// Delivers an entry to everyone who shares a room with its author.
    pub(crate) fn show_to_neighbours(&mut self, node: &mut Node, now: Now, entry: Line) {
        let actor = entry.event.actor;
        let open_rooms = self.sessions.index.rooms.iter();
        let shared_rooms = open_rooms.filter(|(room, _)| self.is_participant(**room, actor));
        let ids: BTreeSet<SessionId> =
            shared_rooms.flat_map(|(_, ids)| ids.iter().copied()).collect();

        let shown = AddressedEntry { line: entry, audience: Some(Audience::Room), from: None };
        self.show(node, now, ids.into_iter().collect(), &shown);
    }

    /// Closes a room in an account's sessions. If `before` is given, sessions that opened the room at that time or
    /// later keep it open.
    pub(crate) fn close_rooms(
        &mut self,
        node: &mut Node,
        room: RoomId,
        account: AccountId,
        before: Option<Hlc>,
        reason: &ClosedWhy,
    ) {
        let ids: Vec<SessionId> = self.sessions.index.of(account).collect();
        for id in ids {
            let Some(session) = self.sessions.all.get(&id) else { continue };
            let Some(open_room) = session.rooms.get(&room) else { continue };
            if before.is_some_and(|before| open_room.since >= before) {
                continue;
            }

            let Some(OpenRoom { name, .. }) = self.leave_room(id, room, None) else { continue };
            let closed = RoomClosed { room, name, why: reason.clone() };
            self.deliver_answer(node, vec![id], Item::RoomClosed(closed));
        }
    }

    /// Sends an account's new nickname to its sessions.
    pub(crate) fn send_nick(&mut self, node: &mut Node, account: AccountId) {
        let nick = self.nick_of(account);
        let ids: Vec<SessionId> = self.sessions.index.of(account).collect();
        for id in ids {
            let Some(session) = self.sessions.all.get_mut(&id) else { continue };

            // A session that has requested a nickname learns the outcome from the response.
            let mut held_responses = session.pending.answers.iter();
            let is_requested = held_responses
                .any(|(_, response)| matches!(response, PendingResponse::Named(_)))
                || session.claim.is_some();
            if session.nick == nick || is_requested || !session.is_live() || bug!(LoserUntold) {
                continue;
            }

            session.nick.clone_from(&nick);
            let item = self.named(RequestId(0), account);
            self.deliver_answer(node, vec![id], item);
        }
    }

    /// The item that reports an account's nickname, and the name that it wanted if that is taken.
    pub(crate) fn named(&self, request: RequestId, account: AccountId) -> Item {
        let nick = self.nick_of(account);
        let wanted = self.state.wanted_nick(account);
        let taken = wanted.filter(|wanted| *wanted != nick).map(str::to_string);
        Item::Named(Named { request, nick, taken })
    }

    pub(crate) fn nick_of(&self, account: AccountId) -> String {
        self.state.display_name(account)
    }

    /// Delivers an entry to those of the sessions `ids` that are live and can take it.
    fn show(&mut self, node: &mut Node, now: Now, mut ids: Vec<SessionId>, shown: &AddressedEntry) {
        let entry = &shown.line;
        if !is_retained(&entry.event, self.state.cutoff_ms(entry.event.room)) {
            return;
        }

        let is_update = entry.event.is_update();
        if is_update {
            ids.retain(|id| self.sessions.takes_message_updates(*id));
        }

        let cost = entry.event.cost();
        let Receivers { mut on_time, late } =
            self.sessions.charge_queues(node, now, ids, entry, cost);

        if is_update {
            // An API session stays in `on_time` and gets the update as an entry, because its event stream resumes
            // from the entry's key.
            let clients: Vec<_> = on_time.extract_if(.., |id| !self.sessions.is_api(*id)).collect();
            if !clients.is_empty() {
                self.output_translated(node, clients, update_item(entry), cost);
            }
        }

        if !on_time.is_empty() {
            self.output_translated(node, on_time, shown.timeline_item(false), cost);
        }
        if !late.is_empty() {
            self.output_translated(node, late, shown.timeline_item(true), cost);
        }
    }

    /// Delivers an entry to one attached or attaching session, if it is in the audience.
    pub(crate) fn show_to(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        shown: &AddressedEntry,
    ) {
        let Some(session) = self.sessions.all.get_mut(&id) else { return };
        let room = shown.line.event.room;
        let is_in_audience = match shown.audience {
            Some(Audience::Room) => session.rooms.contains_key(&room),
            Some(Audience::Direct(from, to)) => {
                session.client.direct && [from, to].contains(&session.account)
            }
            Some(Audience::Updates) => {
                let is_direct = self.state.direct_with(room, session.account).is_some();
                session.rooms.contains_key(&room) || (session.client.direct && is_direct)
            }
            None => false,
        };
        if !is_in_audience {
            return;
        }

        // `show` skips sessions that are not live, so an attaching one counts as live for this call.
        let phase = std::mem::replace(&mut session.phase, Phase::Live);
        self.show(node, now, vec![id], shown);
        if let Some(session) = self.sessions.all.get_mut(&id) {
            session.phase = phase;
        }
    }

    /// Delivers the cached entries from `position` on, except those that the session's cursor covers.
    /// Returns false, and delivers nothing, if some of them have been evicted from the cache.
    pub(crate) fn show_from(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        position: u64,
        cursor: &Vector,
    ) -> bool {
        let Some(entries) = self.sessions.recent.entries.from(position) else { return false };
        let entries: Vec<AddressedEntry> = entries
            .filter(|cached| !cached.is_covered(cursor))
            .map(|cached| AddressedEntry {
                line: cached.entry.clone(),
                audience: Some(cached.audience),
                from: cached.from,
            })
            .collect();
        for entry in entries {
            self.show_to(node, now, id, &entry);
        }
        true
    }

    /// Accounts for bytes sent to a client, and reports any gaps once its queue has space.
    pub(crate) fn on_drained(&mut self, node: &mut Node, id: SessionId, bytes: usize) {
        let limit = node.config.limits.session_queue_bytes;
        let traffic = self.sessions.traffic;
        let Some(session) = self.sessions.all.get_mut(&id) else { return };
        session.pending.queue.take(traffic, bytes);
        let has_space = session.pending.queue.bytes() <= limit / 2;
        if session.pending.gapped.is_empty() || !has_space {
            return;
        }

        let gaps = std::mem::take(&mut session.pending.gapped);
        for (room, since) in gaps {
            self.send_gap(node, id, room, since);
        }

        // Proofs imply that the client has everything before them, so they had to wait until it knew of the gaps.
        while let Some(session) = self.sessions.all.get_mut(&id)
            && let Some(proof) = session.pending.take_proof()
        {
            self.deliver_answer(node, vec![id], proof);
        }
    }

    /// Reports that entries of a room were dropped, and how to refetch them.
    pub(crate) fn send_gap(&mut self, node: &mut Node, id: SessionId, room: RoomId, since: Key) {
        let Some(account) = self.sessions.all.get(&id).map(|session| session.account) else {
            return;
        };
        let with = self.state.direct_with(room, account);
        self.deliver_answer(node, vec![id], Item::Gap(Gap { room, since, with }));
        self.send_updates_missed(node, id, room);
    }
}

/// Records an entry's position in its room, and returns whether it is late. Timestamps after `horizon_ms` are too far
/// ahead of the clock to be trusted.
fn track_lateness(room: &mut OpenRoom, key: Key, horizon_ms: u64) -> bool {
    if room.newest.hlc.ms() > horizon_ms {
        // This server's clock was ahead, and has been corrected.
        room.newest = Key::MIN;
    }
    let is_late = key.hlc.ms().saturating_add(LATE_MS) < room.newest.hlc.ms();

    // A timestamp far ahead of the clock must not make everything after it late.
    if key > room.newest && key.hlc.ms() <= horizon_ms {
        room.newest = key;
    }
    is_late
}
