//! The outbox: submitted messages that are not replicated yet.
//!
//! A message is a draft until it can be sent. Only then is its id generated, from the server's
//! clock. It stays in the outbox until it is replicated. After a failover all messages are resent
//! in order under the same ids, and a server that knows an id responds with its state.
//!
//! With a journal, a message is sent only after its text and id are persisted
//! (`outbox/journaling.rs`). Rejected messages are retried or abandoned (`outbox/retry.rs`).

mod retry;
mod hold_back;
mod journaling;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use crate::types::content::Kind;
use crate::types::id::{AccountId, Mid, RequestId, RoomId};
use crate::types::message::Extras;
use crate::types::time::{Key, Time};
use crate::wire::session::{Code, Level, Send, Sent, Target};

use super::io::{Failure, Ticket};
use super::journal::{JournalRecord, journal_target};
use super::room_ref::{RoomRef, encode_target};
use journaling::{JournalQueue, Journaling};
pub(super) use retry::RejectedMessage;

/// The maximum number of sent but unacknowledged messages.
pub const WINDOW_MAX: usize = 256;
/// The maximum number of drafts waiting to be sent. Further messages are rejected as busy.
pub const DRAFTS_MAX: usize = 4096;
/// The maximum number of messages retained until they are replicated. Beyond that, drafts wait. In
/// a cluster without a majority, the outbox holds the only copy besides the one on a server's disk.
const RETAINED_MAX: usize = 65_536;

/// The send rate and burst size: a tenth below a server's default limit per session. Messages in
/// flight overtake one that is rejected as busy, so staying below the limit preserves order.
const MESSAGES_PER_SECOND: u32 = 900;
const BURST: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, PartialEq, Eq)]
struct OutboxMessage {
    /// The position in submission order.
    nth: u64,
    ticket: Ticket,
    to: Target,
    /// The room that was open under the name at submission, or the room where a server stored the
    /// message.
    room: Option<RoomId>,
    text: String,
    extras: Extras,
    wanted: Level,
    at: Time,
    reached: Option<Level>,
    key: Option<Key>,
    /// Whether a server may have accepted it without acknowledging it.
    maybe_accepted: bool,
    /// Since when servers have reported that its id is in the future.
    early_since: Option<Time>,
}

impl OutboxMessage {
    fn new(nth: u64, ticket: Ticket, at: Time, wanted: Level) -> Self {
        Self {
            nth,
            ticket,
            to: Target::Room(String::new()),
            room: None,
            text: String::new(),
            extras: Extras::default(),
            wanted,
            at,
            reached: None,
            key: None,
            maybe_accepted: false,
            early_since: None,
        }
    }

    /// Whether it is for that room.
    fn is_for(&self, room: RoomRef<'_>) -> bool {
        matches!(&self.to, Target::Room(name) if room.is_same_room(RoomRef { name, room: self.room }))
    }
}

/// The next action of the outbox.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SendStep {
    /// Give the oldest draft an id.
    AssignId,
    /// Send the next message.
    Send,
}

/// A message that reached a durability level.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct MessageProgress {
    pub(super) ticket: Ticket,
    pub(super) mid: Mid,
    pub(super) room: Option<RoomId>,
    pub(super) key: Option<Key>,
    pub(super) level: Level,
    pub(super) replicas: u16,
    pub(super) at: Time,
}

#[derive(Clone, Debug)]
pub(super) struct Outbox {
    last_nth: u64,
    drafts: VecDeque<OutboxMessage>,
    /// Messages by id, which is submission order.
    retained: BTreeMap<Mid, OutboxMessage>,
    /// The retained messages that must be sent or resent.
    unsent: BTreeSet<Mid>,
    in_flight: BTreeMap<RequestId, Mid>,
    /// Retry times of messages whose id is in the server's future.
    postponed: BTreeMap<Mid, Time>,
    /// The current limit on messages in flight. It is halved when a message is rejected as busy and
    /// grows by one with every response, so that few messages overtake a rejected one.
    window: usize,
    paused_until: Option<Time>,
    /// When pacing allows a full burst again, and when it allows the next waiting message.
    burst_ready_at: Time,
    paced_until: Option<Time>,
    /// How many retained messages have not reached any level.
    unanswered: usize,
    /// Abandoned messages that a lost server may have accepted. They reappear if it comes back.
    given_up: BTreeMap<Ticket, Mid>,
    notes: JournalQueue,
}

/// Where a message is sent.
#[derive(Clone, Debug)]
pub(super) struct Destination {
    pub(super) to: Target,
    /// The room that `to` names, if the client knows it.
    pub(super) room: Option<RoomId>,
}

impl Outbox {
    pub(super) fn new() -> Self {
        Self {
            last_nth: 0,
            drafts: VecDeque::new(),
            retained: BTreeMap::new(),
            unsent: BTreeSet::new(),
            in_flight: BTreeMap::new(),
            postponed: BTreeMap::new(),
            window: WINDOW_MAX,
            paused_until: None,
            burst_ready_at: Time::from_micros(0),
            paced_until: None,
            unanswered: 0,
            given_up: BTreeMap::new(),
            notes: JournalQueue::default(),
        }
    }

    pub(super) fn ticket_of(&self, mid: Mid) -> Option<Ticket> {
        self.retained.get(&mid).map(|message| message.ticket)
    }

    /// What a message has besides its text.
    pub(super) fn extras_of(&self, mid: Mid) -> Extras {
        self.retained.get(&mid).map(|message| message.extras.clone()).unwrap_or_default()
    }

    pub(super) fn len(&self) -> usize {
        self.drafts.len() + self.retained.len()
    }

    pub(super) fn unanswered(&self) -> usize {
        self.drafts.len() + self.unanswered
    }

    /// Whether sending is paused.
    pub(super) const fn is_paused(&self) -> bool {
        self.paused_until.is_some()
    }

    /// The number of the last submitted message.
    pub(super) const fn last_submitted(&self) -> u64 {
        self.last_nth
    }

    /// Whether this server has accepted all messages for `room`, or for any room, up to number
    /// `upto`, including resent ones.
    pub(super) fn is_flushed(&self, room: Option<RoomRef<'_>>, upto: u64) -> bool {
        let is_it = |message: &OutboxMessage| {
            message.nth <= upto && room.is_none_or(|room| message.is_for(room))
        };
        let being_stored = self.notes.flushing.values().chain([&self.notes.waits]);
        let waits = being_stored.flat_map(|waits| &waits.named).chain(&self.unsent);
        let mut waits = waits.chain(self.in_flight.values()).chain(self.postponed.keys());
        !self.drafts.iter().any(is_it)
            && !waits.any(|mid| self.retained.get(mid).is_some_and(is_it))
    }

    /// When a waiting message can next be sent.
    pub(super) fn next_deadline(&self) -> Option<Time> {
        self.postponed.values().copied().chain(self.paused_until).chain(self.paced_until).min()
    }

    /// Queues a message, bound to `room` if that is known.
    pub(super) fn submit(
        &mut self,
        at: Time,
        ticket: Ticket,
        destination: Destination,
        text: String,
        wanted: Level,
        extras: Extras,
    ) -> Result<(), Failure> {
        let Destination { to, room } = destination;
        if self.drafts.len() >= DRAFTS_MAX {
            let reason = "too many unsent messages; wait until they are acknowledged".into();
            return Err(Failure::Refused(Code::Busy, reason));
        }

        self.last_nth += 1;
        let nth = self.last_nth;
        if self.notes.wanted == Journaling::Yes {
            let to = journal_target(&to, room, &extras);
            let text = text.clone();
            self.notes.open.push(JournalRecord::Said { nth, to, text, level: wanted });
            self.notes.waits.submitted.push(ticket);
        }

        self.drafts.push_back(OutboxMessage {
            to,
            room,
            text,
            extras,
            ..OutboxMessage::new(nth, ticket, at, wanted)
        });
        Ok(())
    }

    /// Whether a message has no id yet, so that no server can know it.
    pub(super) fn is_draft(&self, ticket: Ticket) -> bool {
        self.drafts.iter().any(|draft| draft.ticket == ticket)
    }

    /// Replaces a draft's text. It keeps its position.
    pub(super) fn rewrite(&mut self, ticket: Ticket, text: String) {
        let Some(draft) = self.drafts.iter_mut().find(|draft| draft.ticket == ticket) else {
            return;
        };
        draft.extras.kind =
            draft.extras.kind.unwrap_or_else(|| Kind::of_form(&draft.text)).mark_for(&text);
        draft.text.clone_from(&text);
        let to = journal_target(&draft.to, draft.room, &draft.extras);
        self.notes.add(|| JournalRecord::Said { nth: draft.nth, to, text, level: draft.wanted });
    }

    /// Removes a draft.
    pub(super) fn withdraw(&mut self, ticket: Ticket) {
        let at = self.drafts.iter().position(|draft| draft.ticket == ticket);
        if let Some(draft) = at.and_then(|at| self.drafts.remove(at)) {
            self.notes.add(|| JournalRecord::Done { nth: draft.nth });
        }
    }

    /// The action that is possible now.
    pub(super) fn next_step(&mut self, now: Time) -> Option<SendStep> {
        if self.paused_until.is_some_and(|until| until <= now) {
            self.paused_until = None;
        }

        let due = self.postponed.iter().filter(|(_, at)| **at <= now).map(|(mid, _)| *mid);
        for mid in due.collect::<Vec<_>>() {
            self.postponed.remove(&mid);
            self.unsent.insert(mid);
        }

        let waits = !(self.unsent.is_empty() && self.drafts.is_empty());
        let rest = self.burst_ready_at.since(now);
        self.paced_until = (waits && rest > BURST).then(|| now + (rest - BURST));

        let under_way = self.in_flight.len() + self.awaiting_flush();
        let held = self.paused_until.is_some() || self.paced_until.is_some();
        if !waits || held || under_way >= self.window {
            None
        } else if !self.unsent.is_empty() {
            Some(SendStep::Send)
        } else {
            (self.retained.len() < RETAINED_MAX).then_some(SendStep::AssignId)
        }
    }

    /// Assigns `mid` to the oldest draft.
    pub(super) fn assign_id(&mut self, mid: Mid) {
        let Some(draft) = self.drafts.pop_front() else { return };
        let nth = draft.nth;
        self.retained.insert(mid, draft);
        self.unanswered += 1;

        match self.notes.wanted {
            Journaling::Yes => {
                self.notes.open.push(JournalRecord::Named { nth, mid });
                self.notes.waits.named.push(mid);
            }
            Journaling::No => {
                self.unsent.insert(mid);
            }
        }
    }

    /// The next message in order, encoded for a server of version `minor`.
    pub(super) fn next(&mut self, now: Time, request: RequestId, minor: u16) -> Option<Send> {
        let mid = self.unsent.pop_first()?;
        let message = self.retained.get(&mid)?;
        self.burst_ready_at = self.burst_ready_at.max(now) + BURST / MESSAGES_PER_SECOND;
        self.in_flight.insert(request, mid);
        Some(Send {
            request,
            to: encode_target(&message.to, message.room, minor),
            mid,
            text: message.text.clone(),
            level: message.wanted,
        })
    }

    /// Removes a message permanently.
    fn remove(&mut self, mid: Mid) -> Option<OutboxMessage> {
        self.unsent.remove(&mid);
        self.postponed.remove(&mid);
        let message = self.retained.remove(&mid)?;
        self.notes.add(|| JournalRecord::Done { nth: message.nth });
        Some(message)
    }

    pub(super) fn expects(&self, request: RequestId) -> bool {
        self.in_flight.contains_key(&request)
    }

    /// The server answered with a message's state.
    pub(super) fn sent(&mut self, sent: &Sent) -> Option<MessageProgress> {
        let mid = self.in_flight.remove(&sent.request)?;
        self.window = (self.window + 1).min(WINDOW_MAX);
        let message = self.retained.get_mut(&mid)?;
        let is_newly_bound = message.room != Some(sent.room) && message.to.room_name().is_some();
        message.room = Some(sent.room);
        message.key = Some(sent.key);

        // A later run must resend it to this room, wherever the name leads at its server. Both records are written at
        // once, and replace the earlier ones.
        if is_newly_bound && sent.level < Level::Replicated {
            let OutboxMessage { nth, wanted: level, .. } = *message;
            let to = journal_target(&message.to, message.room, &message.extras);
            self.notes.add(|| JournalRecord::Said { nth, to, text: message.text.clone(), level });
            self.notes.add(|| JournalRecord::Named { nth, mid });
        }
        self.reached(mid, sent.level, sent.replicas)
    }

    pub(super) fn replicated(&mut self, mid: Mid, replicas: u16) -> Option<MessageProgress> {
        self.reached(mid, Level::Replicated, replicas)
    }

    /// Records a durability level. Each is reported once, and the last one removes the message.
    fn reached(&mut self, mid: Mid, level: Level, replicas: u16) -> Option<MessageProgress> {
        let message = self.retained.get_mut(&mid)?;
        if message.reached.is_some_and(|reached| reached >= level) {
            return None;
        }

        if message.reached.is_none() {
            self.unanswered -= 1;
        }

        message.reached = Some(level);
        let ticket = message.ticket;
        let room = message.room;
        let key = message.key;
        let at = message.at;
        if level == Level::Replicated {
            self.remove(mid);
        }
        Some(MessageProgress { ticket, mid, room, key, level, replicas, at })
    }

    /// Handles a lost connection by queueing all unreplicated messages again.
    pub(super) fn lost(&mut self) {
        for mid in std::mem::take(&mut self.in_flight).into_values() {
            if let Some(message) = self.retained.get_mut(&mid) {
                message.maybe_accepted = true;
            }
        }

        self.postponed.clear();
        self.unsent = self.retained.keys().copied().collect();
        for waits in self.notes.flushing.values().chain([&self.notes.waits]) {
            for mid in &waits.named {
                self.unsent.remove(mid);
            }
        }
        self.paused_until = None;

        // The next server has its own rate limit. Keep the window at 1 if no server accepts writes:
        // see `hold`.
        self.burst_ready_at = Time::default();
        if self.window > 1 {
            self.window = WINDOW_MAX;
        }
    }

    /// Resolves a message's nick to an account, so that a retry does not go to the nick's next
    /// holder.
    pub(super) fn resolve(&mut self, mid: Mid, account: AccountId) {
        if let Some(message) = self.retained.get_mut(&mid)
            && matches!(message.to, Target::Nick(_))
        {
            message.to = Target::Account(account);
            let nth = message.nth;
            self.notes.add(|| JournalRecord::Meant { nth, account });
        }
    }

    /// Empties the outbox and returns the tickets that have not been answered.
    pub(super) fn drain(&mut self) -> Vec<(Ticket, bool)> {
        for mid in self.in_flight.values() {
            if let Some(message) = self.retained.get_mut(mid) {
                message.maybe_accepted = true;
            }
        }

        let retained = std::mem::take(&mut self.retained).into_values();
        let drafts = std::mem::take(&mut self.drafts);
        let owed = retained.filter(|message| message.reached.is_none()).chain(drafts);
        let tickets = owed.map(|message| (message.ticket, message.maybe_accepted)).collect();
        let notes = std::mem::take(&mut self.notes);
        *self = Self { notes, ..Self::new() };
        tickets
    }
}

#[cfg(test)]
mod tests;
