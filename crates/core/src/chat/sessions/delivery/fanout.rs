//! Event fan-out: who receives an event, whether it is late, and how slow clients are handled.
//!
//! An entry is delivered once it is on this server's disk. Its item is built once for all sessions
//! that see it identically. A session whose queue is full loses entries, not its connection. Once
//! the queue drains, it is told which rooms are affected ([`Gap`]) and refetches them.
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
    audience: Option<Audience>,
    /// Its previous position, if it moved.
    from: Option<Key>,
}

impl AddressedEntry {
    pub(crate) fn of(entry: Line) -> Self {
        let body = entry.event.body();
        Self::with(entry, body.as_ref())
    }

    /// Like `of`, with the body already decoded.
    fn with(entry: Line, body: Option<&Body>) -> Self {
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
}

impl Sessions {
    /// The sessions of an account that take direct messages.
    pub(crate) fn taking_direct(&self, account: AccountId) -> impl Iterator<Item = SessionId> + '_ {
        let takes = move |id: &SessionId| self.all.get(id).is_some_and(|s| s.client.direct);
        self.index.of(account).filter(takes)
    }
}

impl Chat {
    /// Delivers and caches an event that has reached the disk. If it is a message that is already
    /// annotated, returns it in that state.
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
        if let Some(identity) = event.identity() {
            let content = || body.as_ref().map_or(0, content_hash);
            self.sessions.recent.mids.record(identity, timeline_entry.key(), content);
        }

        if let Some(change) = event.asked_as() {
            self.sessions.recent.mids.record(change, timeline_entry.key(), || 0);
        }

        let is_annotated = timeline_entry.refresh(|message| annotated.get(message));
        let current = is_annotated.then(|| Entry { event: timeline_entry.event.clone(), ..*entry });
        let from = match outcome {
            Outcome::Alias { of } => {
                // The message is already in the timeline.
                self.sessions.recent.entries.alias(of, timeline_entry.key());
                return current;
            }
            Outcome::Expired => return None, // it is gone already
            Outcome::Moved { from } => Some(from),
            // Its sender may have resent it, and gets an update that it is deleted.
            Outcome::New | Outcome::Deleted | Outcome::NoMessage => None,
        };

        let shown = AddressedEntry { from, ..AddressedEntry::with(timeline_entry, body.as_ref()) };
        let news = self.deduplicate(&shown.line, body.as_ref());
        if let DedupOutcome::Repetition { of } = news {
            // A client that got this duplicate from another server does not need the original from
            // this one.
            self.sessions.recent.entries.alias(of, shown.line.key());
            return None;
        }

        self.show_to_all(node, now, &shown);
        if let DedupOutcome::Superseded { by } = news {
            self.show_to_all(node, now, &AddressedEntry::of(by));
        }
        current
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
        if shown.audience.is_some() && !self.withheld.withhold(node, &shown.line, shown.from) {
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
        if !entry.origin.is_import() || entry.event.is_update() || bug!(ImportReleasedLive) {
            self.show_now(node, now, &AddressedEntry { from, ..AddressedEntry::of(entry) });
        }
    }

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
        let open = self.sessions.index.rooms.iter();
        let shared = open.filter(|(room, _)| self.is_participant(**room, actor));
        let ids: BTreeSet<SessionId> = shared.flat_map(|(_, ids)| ids.iter().copied()).collect();
        let shown = AddressedEntry { line: entry, audience: Some(Audience::Room), from: None };
        self.show(node, now, ids.into_iter().collect(), &shown);
    }

    /// Closes a room in the sessions of an account: all, or those that opened it before `before`.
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
            let view = self.sessions.all.get(&id).and_then(|s| s.rooms.get(&room));
            let stays = |view: &OpenRoom| before.is_some_and(|before| view.since >= before);
            if view.is_none_or(stays) {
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
            let is_requested =
                session.pending.answers.iter().any(|(_, a)| matches!(a, PendingResponse::Named(_)))
                    || session.claim.is_some();
            if session.nick == nick || is_requested || !session.is_live() || bug!(LoserUntold) {
                continue;
            }

            session.nick.clone_from(&nick);
            let item = self.named(RequestId(0), account);
            self.deliver_answer(node, vec![id], item);
        }
    }

    pub(crate) fn named(&self, request: RequestId, account: AccountId) -> Item {
        let nick = self.nick_of(account);
        let wanted = self.state.wanted_nick(account);
        let taken = wanted.filter(|wanted| *wanted != nick).map(str::to_string);
        Item::Named(Named { request, nick, taken })
    }

    pub(crate) fn nick_of(&self, account: AccountId) -> String {
        self.state.display_name(account)
    }

    /// Delivers an entry to live sessions.
    fn show(&mut self, node: &mut Node, now: Now, mut ids: Vec<SessionId>, shown: &AddressedEntry) {
        let key = shown.line.key();
        let room = shown.line.event.room;
        if !is_retained(&shown.line.event, self.state.cutoff_ms(room)) {
            return;
        }

        let is_update = shown.line.event.is_update();
        if is_update {
            ids.retain(|id| self.sessions.takes_message_updates(*id));
        }

        let limit = node.config.limits.session_queue_bytes;
        let cost = shown.line.event.cost();
        let to = Recipients::of(&ids);
        let traffic = self.sessions.traffic;
        let horizon = now.wall_ms.saturating_add(node.clock.lead_max_ms());
        let mut late = Vec::new();
        let mut fell_behind = false;
        ids.retain(|id| {
            let Some(session) = self.sessions.all.get_mut(id) else { return false };
            if !session.is_live() {
                return false;
            }

            // After one entry is dropped, drop all until the client is told. A later entry of the
            // same log in another room would otherwise advance its cursor past the lost one.
            if session.pending.queue.bytes() + cost > limit || !session.pending.gapped.is_empty() {
                fell_behind |= session.pending.gapped.is_empty();
                let least = session.pending.gapped.entry(room).or_insert(key);
                *least = key.min(*least);
                return false;
            }

            session.pending.queue.add(traffic, cost, to);
            let is_late = !is_update
                && session
                    .rooms
                    .get_mut(&room)
                    .is_some_and(|view| track_lateness(view, key, horizon));
            if is_late {
                late.push(*id);
            }
            !is_late
        });

        if fell_behind {
            let message = "slow client: send queue full, it will refetch the missed messages";
            node.log(Severity::Info, message.into());
        }

        if !(ids.is_empty() && late.is_empty()) {
            self.sessions.traffic.add(cost, to);
        }

        if is_update {
            // An event stream gets the update as an entry, because it resumes from the entry's key.
            let clients: Vec<_> = ids.extract_if(.., |id| !self.sessions.is_api(*id)).collect();
            if !clients.is_empty() {
                self.output_translated(node, clients, update_item(&shown.line), cost);
            }
        }

        for (sessions, late) in [(ids, false), (late, true)] {
            if !sessions.is_empty() {
                let copy = Shown { line: shown.line.clone(), late };
                let item = match shown.from.filter(|_| !is_update) {
                    Some(from) => Item::Moved(Moved { shown: copy, from }),
                    None => Item::Event(copy),
                };
                self.output_translated(node, sessions, item, cost);
            }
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
        let sees = match shown.audience {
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

        if !sees {
            return;
        }

        let phase = std::mem::replace(&mut session.phase, Phase::Live);
        self.show(node, now, vec![id], shown);
        if let Some(session) = self.sessions.all.get_mut(&id) {
            session.phase = phase;
        }
    }

    /// Delivers the cached entries from a position on that the session's cursor does not cover.
    /// Returns false if some have been evicted.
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
        if session.pending.gapped.is_empty() || session.pending.queue.bytes() > limit / 2 {
            return;
        }

        let rooms = std::mem::take(&mut session.pending.gapped);
        for (room, since) in rooms {
            self.send_gap(node, id, room, since);
        }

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

/// Records an entry's position in its room, and returns whether it is late.
fn track_lateness(view: &mut OpenRoom, key: Key, horizon_ms: u64) -> bool {
    if view.newest.hlc.ms() > horizon_ms {
        view.newest = Key::MIN; // this server's clock was ahead and has been corrected
    }
    let late = key.hlc.ms().saturating_add(LATE_MS) < view.newest.hlc.ms();

    // A timestamp far ahead of the clock must not make everything after it late.
    if key > view.newest && key.hlc.ms() <= horizon_ms {
        view.newest = key;
    }
    late
}
