//! The outbox: submitted messages that are not replicated yet.
//!
//! A submitted message starts as a *draft*, which has no ID. It gets its ID only when it can be
//! sent, because an ID is generated from the server's clock. From then on the message is *retained*
//! until it is replicated. After a failover, all retained messages are resent in order under the
//! same IDs, and a server that already knows an ID just responds with that message's state.
//!
//! The client calls [`Outbox::next_step`] in a loop to learn what it can do. Three things limit
//! sending: the *window* of messages that may be in flight, *pacing* to a maximum rate, and a
//! *pause* after a temporary rejection.
//!
//! The child modules handle the rest:
//!
//! - `journaling.rs`: with a journal, a message is sent only once its text and ID are on disk.
//! - `retry.rs`: a rejected message is retried or abandoned.
//! - `hold_back.rs`: a message is kept from a server that lacks a ban which the message relies on.
//! - `nicknames.rs`: a direct message is readdressed from a nickname to an account.

mod retry;
mod hold_back;
mod journaling;
mod nicknames;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use crate::types::content::Kind;
use crate::types::id::{Mid, RequestId, RoomId};
use crate::types::message::Extras;
use crate::types::time::{Key, Time};
use crate::wire::session::{Code, Level, Send, Sent, Target};

use super::io::{Failure, Ticket};
use super::journal::{JournalRecord, journal_target};
use super::room_ref::{RoomRef, encode_target};
use journaling::JournalQueue;
pub(super) use retry::RejectedMessage;

/// The maximum number of sent but unacknowledged messages.
pub const WINDOW_MAX: usize = 256;
/// The maximum number of drafts waiting to be sent. Further messages are rejected as busy.
pub const DRAFTS_MAX: usize = 4096;
/// The maximum number of messages retained until they are replicated. Beyond that, drafts wait. In
/// a cluster without a majority, the outbox holds the only copy besides the one on a server's disk.
const RETAINED_MAX: usize = 65_536;

/// The paced rate, which is a tenth below a server's default limit per session. Staying below that
/// limit preserves the order, because later messages would overtake one that is rejected as busy.
const MESSAGES_PER_SECOND: u32 = 900;
/// The pacing allowance. Each message uses `1 / MESSAGES_PER_SECOND` seconds of it, and it refills
/// in real time. So a second's worth of messages can be sent at once.
const BURST: Duration = Duration::from_secs(1);

/// A message in the outbox, either a draft or a retained one.
#[derive(Clone, Debug, PartialEq, Eq)]
struct OutboxMessage {
    /// The message's number. Messages are numbered from 1 in the order of their submission.
    nth: u64,
    ticket: Ticket,
    to: Target,
    /// The ID of the message's room, if it is known. At first this is the room that was open under
    /// the name in `to`. Once a server has stored the message, it is the room that the server used.
    room: Option<RoomId>,
    text: String,
    /// What the message has besides its text, such as a file.
    extras: Extras,
    /// The durability level that the application asked for.
    wanted_level: Level,
    submitted_at: Time,
    /// The highest durability level that a server has reported. `None` until the first
    /// acknowledgement.
    reached_level: Option<Level>,
    /// The message's position in the timeline, once a server has reported it.
    key: Option<Key>,
    /// Whether a server may have accepted it without acknowledging it.
    maybe_accepted: bool,
    /// When the message was first postponed by [`Outbox::too_early`].
    early_since: Option<Time>,
}

impl OutboxMessage {
    /// Creates a message without a recipient or content, for the caller to fill in.
    fn new(nth: u64, ticket: Ticket, submitted_at: Time, wanted_level: Level) -> Self {
        Self {
            nth,
            ticket,
            to: Target::Room(String::new()),
            room: None,
            text: String::new(),
            extras: Extras::default(),
            wanted_level,
            submitted_at,
            reached_level: None,
            key: None,
            maybe_accepted: false,
            early_since: None,
        }
    }

    /// The name of the message's room, if the client doesn't know which room that is.
    fn unresolved_name(&self) -> Option<&str> {
        if self.room.is_some() { None } else { self.to.room_name() }
    }

    /// Whether the message is addressed to `room`.
    fn is_for(&self, room: RoomRef<'_>) -> bool {
        let Target::Room(name) = &self.to else { return false };
        room.is_same_room(RoomRef { name, room: self.room })
    }
}

/// What the client can do next to get messages out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SendStep {
    /// Give the oldest draft an ID, with [`Outbox::assign_id`].
    AssignId,
    /// Send the message that [`Outbox::next`] returns.
    Send,
}

/// The report, for the application, that a message has reached a new durability level.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct MessageProgress {
    pub(super) ticket: Ticket,
    pub(super) mid: Mid,
    pub(super) room: Option<RoomId>,
    pub(super) key: Option<Key>,
    pub(super) level: Level,
    /// How many voters are known to have the message on disk.
    pub(super) replicas: u16,
    /// When the message was submitted.
    pub(super) at: Time,
}

/// The unreplicated messages, and the state of sending them to the current server.
#[derive(Clone, Debug)]
pub(super) struct Outbox {
    /// The number of the last submitted message.
    last_nth: u64,
    /// The messages that have no ID yet, oldest first.
    drafts: VecDeque<OutboxMessage>,
    /// The messages that have an ID. IDs sort in submission order.
    retained: BTreeMap<Mid, OutboxMessage>,
    /// The retained messages that must be sent or resent.
    unsent: BTreeSet<Mid>,
    /// The messages that were sent to the current server and await its response.
    in_flight: BTreeMap<RequestId, Mid>,
    /// The messages that wait for a retry after [`Self::too_early`], each with its retry time.
    postponed: BTreeMap<Mid, Time>,
    /// The current limit on messages in flight. It is halved when a message is rejected as busy and
    /// grows by one with every response, so that few messages overtake a rejected one.
    window: usize,
    /// Until when nothing is sent, after a temporary rejection.
    paused_until: Option<Time>,
    /// When the pacing allowance, [`BURST`], will be full again. Each message moves this later.
    burst_ready_at: Time,
    /// When pacing allows the next message, if one is waiting for that.
    paced_until: Option<Time>,
    /// How many retained messages no server has acknowledged yet.
    unanswered: usize,
    /// The IDs of abandoned messages that a lost server may have accepted. If that server comes
    /// back, those messages appear in their rooms after all.
    given_up: BTreeMap<Ticket, Mid>,
    /// The records on their way to the journal, and the messages that wait for them.
    journal_queue: JournalQueue,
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
            journal_queue: JournalQueue::default(),
        }
    }

    /// The ticket of the message with this ID, if it is still in the outbox.
    pub(super) fn ticket_of(&self, mid: Mid) -> Option<Ticket> {
        self.retained.get(&mid).map(|message| message.ticket)
    }

    /// The room name in the message with this ID, if the client doesn't know which room that is.
    pub(super) fn unresolved_name_of(&self, mid: Mid) -> Option<&str> {
        self.retained.get(&mid)?.unresolved_name()
    }

    /// Those names for all messages, including drafts.
    pub(super) fn unresolved_names(&self) -> BTreeSet<String> {
        let messages = self.drafts.iter().chain(self.retained.values());
        messages.filter_map(OutboxMessage::unresolved_name).map(str::to_owned).collect()
    }

    /// The extras of the message with this ID. They are empty if it is not in the outbox.
    pub(super) fn extras_of(&self, mid: Mid) -> Extras {
        self.retained.get(&mid).map(|message| message.extras.clone()).unwrap_or_default()
    }

    /// How many messages are not replicated yet, including drafts.
    pub(super) fn len(&self) -> usize {
        self.drafts.len() + self.retained.len()
    }

    /// How many messages no server has acknowledged yet, including drafts.
    pub(super) fn unanswered(&self) -> usize {
        self.drafts.len() + self.unanswered
    }

    /// Whether messages are written to a journal, from which a later client may resend them.
    pub(super) const fn has_journal(&self) -> bool {
        self.journal_queue.is_enabled
    }

    /// Whether sending is paused.
    pub(super) const fn is_paused(&self) -> bool {
        self.paused_until.is_some()
    }

    /// The number of the last submitted message.
    pub(super) const fn last_submitted(&self) -> u64 {
        self.last_nth
    }

    /// Whether the current server has accepted all messages up to number `last_nth`, including
    /// resent ones. With a `room`, only the messages for that room are considered.
    pub(super) fn is_flushed(&self, room: Option<RoomRef<'_>>, last_nth: u64) -> bool {
        let is_relevant = |message: &OutboxMessage| {
            message.nth <= last_nth && room.is_none_or(|room| message.is_for(room))
        };
        if self.drafts.iter().any(is_relevant) {
            return false;
        }

        let unjournaled = self.journal_queue.unpersisted_ids();
        let mut unaccepted = unjournaled
            .chain(&self.unsent)
            .chain(self.in_flight.values())
            .chain(self.postponed.keys());
        !unaccepted.any(|mid| self.retained.get(mid).is_some_and(is_relevant))
    }

    /// The earliest time at which a postponement, a pause or a pacing delay ends.
    pub(super) fn next_deadline(&self) -> Option<Time> {
        self.postponed.values().copied().chain(self.paused_until).chain(self.paced_until).min()
    }

    /// Adds a message as a draft. Fails if there are too many drafts.
    pub(super) fn submit(
        &mut self,
        now: Time,
        ticket: Ticket,
        destination: Destination,
        text: String,
        level: Level,
        extras: Extras,
    ) -> Result<(), Failure> {
        let Destination { to, room } = destination;
        if self.drafts.len() >= DRAFTS_MAX {
            let reason = "too many unsent messages; wait until they are acknowledged".into();
            return Err(Failure::Refused(Code::Busy, reason));
        }

        self.last_nth += 1;
        let nth = self.last_nth;
        if self.journal_queue.is_enabled {
            let to = journal_target(&to, room, &extras);
            let text = text.clone();
            self.journal_queue.next_records.push(JournalRecord::Said { nth, to, text, level });
            self.journal_queue.next_waiters.new_tickets.push(ticket);
        }

        self.drafts.push_back(OutboxMessage {
            to,
            room,
            text,
            extras,
            ..OutboxMessage::new(nth, ticket, now, level)
        });
        Ok(())
    }

    /// Whether a message has no ID yet, so that no server can know it.
    pub(super) fn is_draft(&self, ticket: Ticket) -> bool {
        self.drafts.iter().any(|draft| draft.ticket == ticket)
    }

    /// Replaces a draft's text. It keeps its position.
    pub(super) fn rewrite(&mut self, ticket: Ticket, text: String) {
        let Some(draft) = self.drafts.iter_mut().find(|draft| draft.ticket == ticket) else {
            return;
        };

        // A text can look like a special kind of message, such as a poll. `extras.kind` says how it
        // is meant, and is `None` if the text alone decides. Rewriting must not turn the draft into
        // another special kind, so compute `extras.kind` again for the new text.
        let intended_kind = draft.extras.kind.unwrap_or_else(|| Kind::of_form(&draft.text));
        draft.extras.kind = intended_kind.mark_for(&text);
        draft.text.clone_from(&text);

        let to = journal_target(&draft.to, draft.room, &draft.extras);
        let level = draft.wanted_level;
        self.journal_queue.add(|| JournalRecord::Said { nth: draft.nth, to, text, level });
    }

    /// Removes a draft.
    pub(super) fn withdraw(&mut self, ticket: Ticket) {
        let Some(index) = self.drafts.iter().position(|draft| draft.ticket == ticket) else {
            return;
        };
        if let Some(draft) = self.drafts.remove(index) {
            self.journal_queue.add(|| JournalRecord::Done { nth: draft.nth });
        }
    }

    /// Updates the timers, and returns the action that is possible now, if any.
    pub(super) fn next_step(&mut self, now: Time) -> Option<SendStep> {
        self.expire_delays(now);

        // The time until the allowance is full again is also how much of it is used. If that is
        // more than `BURST`, the next message waits until the excess has been refilled.
        let has_waiting = !self.unsent.is_empty() || !self.drafts.is_empty();
        let burst_used = self.burst_ready_at.since(now);
        let must_pace = has_waiting && burst_used > BURST;
        self.paced_until = must_pace.then(|| now + (burst_used - BURST));

        // Messages that only wait for the journal are about to be sent, so they count as in flight.
        let window_used = self.in_flight.len() + self.journal_queue.unpersisted_id_count();
        let is_window_full = window_used >= self.window;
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

    /// Assigns `mid` to the oldest draft. With a journal, the message can only be sent once that ID
    /// is persisted.
    pub(super) fn assign_id(&mut self, mid: Mid) {
        let Some(draft) = self.drafts.pop_front() else { return };
        let nth = draft.nth;
        self.retained.insert(mid, draft);
        self.unanswered += 1;

        if self.journal_queue.is_enabled {
            self.journal_queue.next_records.push(JournalRecord::Named { nth, mid });
            self.journal_queue.next_waiters.new_ids.push(mid);
        } else {
            self.unsent.insert(mid);
        }
    }

    /// Marks the oldest unsent message as in flight, and returns the request that sends it. `minor`
    /// is the server's protocol version.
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
            level: message.wanted_level,
        })
    }

    /// Removes a retained message permanently. The caller must keep the `unanswered` count right.
    fn remove(&mut self, mid: Mid) -> Option<OutboxMessage> {
        self.unsent.remove(&mid);
        self.postponed.remove(&mid);
        let message = self.retained.remove(&mid)?;
        self.journal_queue.add(|| JournalRecord::Done { nth: message.nth });
        Some(message)
    }

    /// Whether `request` sent a message and has not been answered.
    pub(super) fn expects(&self, request: RequestId) -> bool {
        self.in_flight.contains_key(&request)
    }

    /// Handles the server's acknowledgement of a message. Returns the progress to report, or `None`
    /// if the application has nothing new to learn.
    pub(super) fn sent(&mut self, sent: &Sent) -> Option<MessageProgress> {
        let mid = self.in_flight.remove(&sent.request)?;
        self.window = (self.window + 1).min(WINDOW_MAX);

        let message = self.retained.get_mut(&mid)?;
        let has_new_room_id = message.room != Some(sent.room) && message.to.room_name().is_some();
        message.room = Some(sent.room);
        message.key = Some(sent.key);

        // After a restart, the client must resend the message to this room, even if the name leads
        // to another room at its next server. So record the message again, with the room's ID. A
        // new `Said` record clears the message's ID, so `Named` follows in the same batch.
        if has_new_room_id && sent.level < Level::Replicated {
            let OutboxMessage { nth, wanted_level: level, .. } = *message;
            let to = journal_target(&message.to, message.room, &message.extras);
            let queue = &mut self.journal_queue;
            queue.add(|| JournalRecord::Said { nth, to, text: message.text.clone(), level });
            queue.add(|| JournalRecord::Named { nth, mid });
        }
        self.reached(mid, sent.level, sent.replicas)
    }

    /// Removes a message that the server reports as replicated, and returns the progress to report.
    pub(super) fn replicated(&mut self, mid: Mid, replicas: u16) -> Option<MessageProgress> {
        self.reached(mid, Level::Replicated, replicas)
    }

    /// Records that a message has reached `level`, and removes it if it is replicated. Returns the
    /// progress to report, or `None` if the message is unknown or had reached that level before.
    fn reached(&mut self, mid: Mid, level: Level, replicas: u16) -> Option<MessageProgress> {
        let message = self.retained.get_mut(&mid)?;
        if message.reached_level.is_some_and(|reached| reached >= level) {
            return None;
        }

        if message.reached_level.is_none() {
            self.unanswered -= 1;
        }
        message.reached_level = Some(level);

        let OutboxMessage { ticket, room, key, submitted_at, .. } = *message;
        if level == Level::Replicated {
            self.remove(mid);
        }
        Some(MessageProgress { ticket, mid, room, key, level, replicas, at: submitted_at })
    }

    /// Handles a lost connection by queueing all unreplicated messages again.
    pub(super) fn lost(&mut self) {
        self.forget_in_flight();
        self.postponed.clear();
        self.paused_until = None;

        // Everything is sent again, except for the messages whose IDs are not in the journal yet.
        self.unsent = self.retained.keys().copied().collect();
        for mid in self.journal_queue.unpersisted_ids() {
            self.unsent.remove(mid);
        }

        // The next server has its own rate limit, so pacing and the window start afresh. But a
        // window of 1 is kept: `hold` sets it while no server accepts writes, to keep the order.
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

    /// Empties the outbox, but leaves the messages in the journal for the next client. Returns the
    /// ticket of each unacknowledged message, and whether a server may have accepted that message.
    pub(super) fn drain(&mut self) -> Vec<(Ticket, bool)> {
        self.forget_in_flight();

        let retained = std::mem::take(&mut self.retained).into_values();
        let drafts = std::mem::take(&mut self.drafts);
        let unanswered = retained.filter(|message| message.reached_level.is_none()).chain(drafts);
        let tickets = unanswered.map(|message| (message.ticket, message.maybe_accepted)).collect();

        let journal_queue = std::mem::take(&mut self.journal_queue);
        *self = Self { journal_queue, ..Self::new() };
        tickets
    }
}

#[cfg(test)]
mod tests;
