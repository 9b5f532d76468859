//! The outbox: submitted messages that are not replicated yet.
//!
//! A message is a *draft* until it can be sent. Only then is its id generated, from the server's
//! clock. From then on it is *retained* until it is replicated. After a failover all retained messages
//! are resent in order under the same ids, and a server that knows an id responds with its state.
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
    /// The durability level that the application asked for.
    wanted: Level,
    /// When the message was submitted.
    at: Time,
    /// The highest durability level that a server has reported.
    reached: Option<Level>,
    /// The message's position in the timeline, once a server has reported it.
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

    /// Whether the message is addressed to `room`.
    fn is_for(&self, room: RoomRef<'_>) -> bool {
        let Target::Room(name) = &self.to else { return false };
        room.is_same_room(RoomRef { name, room: self.room })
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
    /// When the message was submitted.
    pub(super) at: Time,
}

#[derive(Clone, Debug)]
pub(super) struct Outbox {
    /// The number of the last submitted message.
    last_nth: u64,
    /// The messages that have no id yet, oldest first.
    drafts: VecDeque<OutboxMessage>,
    /// The messages that have an id. Ids sort in submission order.
    retained: BTreeMap<Mid, OutboxMessage>,
    /// The retained messages that must be sent or resent.
    unsent: BTreeSet<Mid>,
    /// The messages that were sent to the current server and await its response.
    in_flight: BTreeMap<RequestId, Mid>,
    /// Retry times of messages whose id is in the server's future.
    postponed: BTreeMap<Mid, Time>,
    /// The current limit on messages in flight. It is halved when a message is rejected as busy and
    /// grows by one with every response, so that few messages overtake a rejected one.
    window: usize,
    /// Until when nothing is sent, after a temporary rejection.
    paused_until: Option<Time>,
    /// When pacing allows a full burst again. Each message that is sent moves this later.
    burst_ready_at: Time,
    /// When pacing allows the next message, if one is waiting for that.
    paced_until: Option<Time>,
    /// How many retained messages have not reached any level.
    unanswered: usize,
    /// Abandoned messages that a lost server may have accepted. They reappear if it comes back.
    given_up: BTreeMap<Ticket, Mid>,
    /// The records on their way to the journal, and the messages that wait for them.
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

    /// How many messages no server has acknowledged yet, including drafts.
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

    /// Whether the current server has accepted all messages up to number `upto`, including resent ones. With a `room`,
    /// only the messages for that room count.
    pub(super) fn is_flushed(&self, room: Option<RoomRef<'_>>, upto: u64) -> bool {
        let counts = |message: &OutboxMessage| {
            message.nth <= upto && room.is_none_or(|room| message.is_for(room))
        };
        if self.drafts.iter().any(counts) {
            return false;
        }

        let mut unaccepted = unjournaled_ids(&self.notes)
            .chain(&self.unsent)
            .chain(self.in_flight.values())
            .chain(self.postponed.keys());
        !unaccepted.any(|mid| self.retained.get(mid).is_some_and(counts))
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

        // The draft is still meant as the same kind of message, even if its new text looks like another kind.
        let intended_kind = draft.extras.kind.unwrap_or_else(|| Kind::of_form(&draft.text));
        draft.extras.kind = intended_kind.mark_for(&text);
        draft.text.clone_from(&text);

        let to = journal_target(&draft.to, draft.room, &draft.extras);
        self.notes.add(|| JournalRecord::Said { nth: draft.nth, to, text, level: draft.wanted });
    }

    /// Removes a draft.
    pub(super) fn withdraw(&mut self, ticket: Ticket) {
        let Some(index) = self.drafts.iter().position(|draft| draft.ticket == ticket) else {
            return;
        };
        if let Some(draft) = self.drafts.remove(index) {
            self.notes.add(|| JournalRecord::Done { nth: draft.nth });
        }
    }

    /// Updates the timers, and returns the action that is possible now, if any.
    pub(super) fn next_step(&mut self, now: Time) -> Option<SendStep> {
        self.expire_delays(now);

        // Each message uses up a share of `BURST`. Pacing starts when all of it is used.
        let has_waiting = !self.unsent.is_empty() || !self.drafts.is_empty();
        let burst_used = self.burst_ready_at.since(now);
        let must_pace = has_waiting && burst_used > BURST;
        self.paced_until = must_pace.then(|| now + (burst_used - BURST));

        let is_window_full = self.in_flight.len() + self.awaiting_flush() >= self.window;
        if !has_waiting || must_pace || self.is_paused() || is_window_full {
            return None;
        }

        if !self.unsent.is_empty() {
            Some(SendStep::Send)
        } else if self.retained.len() < RETAINED_MAX {
            Some(SendStep::AssignId)
        } else {
            None
        }
    }

    /// Ends a pause that is over, and queues the postponed messages that are due.
    fn expire_delays(&mut self, now: Time) {
        if self.paused_until.is_some_and(|until| until <= now) {
            self.paused_until = None;
        }

        for (mid, _) in self.postponed.extract_if(.., |_, retry_at| *retry_at <= now) {
            self.unsent.insert(mid);
        }
    }

    /// Assigns `mid` to the oldest draft. With a journal, the message can only be sent once that id is persisted.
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

    /// Takes the next unsent message in order, as a request for a server of version `minor`.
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

    /// Whether `request` sent a message and has not been answered.
    pub(super) fn expects(&self, request: RequestId) -> bool {
        self.in_flight.contains_key(&request)
    }

    /// Handles the server's response with a message's state. Returns the progress to report, if there is any.
    pub(super) fn sent(&mut self, sent: &Sent) -> Option<MessageProgress> {
        let mid = self.in_flight.remove(&sent.request)?;
        self.window = (self.window + 1).min(WINDOW_MAX);

        let message = self.retained.get_mut(&mid)?;
        let is_newly_bound = message.room != Some(sent.room) && message.to.room_name().is_some();
        message.room = Some(sent.room);
        message.key = Some(sent.key);

        // After a restart, the client must resend the message to this room, even if the name leads to another room at
        // its next server. Both records are written at once, and replace the earlier ones.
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

        let OutboxMessage { ticket, room, key, at, .. } = *message;
        if level == Level::Replicated {
            self.remove(mid);
        }
        Some(MessageProgress { ticket, mid, room, key, level, replicas, at })
    }

    /// Handles a lost connection by queueing all unreplicated messages again.
    pub(super) fn lost(&mut self) {
        self.forget_in_flight();
        self.postponed.clear();
        self.paused_until = None;

        // Everything is sent again, except for the messages whose ids are not in the journal yet.
        self.unsent = self.retained.keys().copied().collect();
        for mid in unjournaled_ids(&self.notes) {
            self.unsent.remove(mid);
        }

        // The next server has its own rate limit. Keep the window at 1 if no server accepts writes:
        // see `hold`.
        self.burst_ready_at = Time::default();
        if self.window > 1 {
            self.window = WINDOW_MAX;
        }
    }

    /// Stops waiting for responses. The server may have accepted any of the messages in flight.
    fn forget_in_flight(&mut self) {
        for mid in std::mem::take(&mut self.in_flight).into_values() {
            if let Some(message) = self.retained.get_mut(&mid) {
                message.maybe_accepted = true;
            }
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

    /// Empties the outbox. Returns the ticket of each unacknowledged message, and whether a server may have accepted it.
    pub(super) fn drain(&mut self) -> Vec<(Ticket, bool)> {
        self.forget_in_flight();

        let retained = std::mem::take(&mut self.retained).into_values();
        let drafts = std::mem::take(&mut self.drafts);
        let unanswered = retained.filter(|message| message.reached.is_none()).chain(drafts);
        let tickets = unanswered.map(|message| (message.ticket, message.maybe_accepted)).collect();

        let notes = std::mem::take(&mut self.notes);
        *self = Self { notes, ..Self::new() };
        tickets
    }
}

/// The messages that can't be sent yet, because their ids have not been persisted in the journal.
fn unjournaled_ids(notes: &JournalQueue) -> impl Iterator<Item = &Mid> {
    let batches = notes.flushing.values().chain([&notes.waits]);
    batches.flat_map(|waits| &waits.named)
}

#[cfg(test)]
mod tests;
