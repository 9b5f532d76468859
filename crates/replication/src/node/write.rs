//! Appends the events that this server writes, and decides when client writes are rejected.
//!
//! The chat layer checks [`Node::writable`] and then appends an event, which gets the next
//! timestamp and sequence number in the log of this run. The event is sent to the peers and written
//! to disk later, together with the others of its batch.
//!
//! Timestamps must increase within a log. Two kinds of events need a timestamp that may not fit
//! into the log of this run, so they go to additional logs:
//!
//! - An *override* repeats a write of a register whose current value is dated far in the future.
//!   It is dated later still, so that it wins.
//! - A *copy* repeats an event that a client has brought from another server, such as a ban that
//!   is not replicated yet. It keeps the original's timestamp.

use chatty_protocol::text;
use chatty_protocol::types::event::{
    BODY_BYTES_MAX, Body, Boot, Change, EncodedBody, Event, Identity,
};
use chatty_protocol::types::id::{AccountId, EventId, Log, Mid, Origin, RoomId};
use chatty_protocol::types::time::{Hlc, Key, Now};
use chatty_protocol::types::translatable::Text;

use super::{Departure, Node};

/// How far a message's ID may be ahead of an estimated cluster time: 90 days. Messages expire by
/// the time in their IDs, so this is also how much longer a client can make its message last.
const OUTAGE_MAX_MS: u64 = 90 * 86_400_000;

/// Why client writes are rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum Unwritable {
    /// This server's clock is wrong.
    Clock,
    /// Another host writes to the log of this run too, so events from here would reach nobody.
    Forked,
    /// The disk is full or failing. The text is the message for clients.
    Disk(&'static str),
    /// Too much is waiting to be written to the disk.
    Behind,
    /// This server is leaving the cluster.
    Leaving,
}

impl Node {
    /// Checks whether client writes are accepted.
    ///
    /// # Errors
    /// The reason why they are not.
    #[doc(hidden)]
    pub fn writable(&self) -> Result<(), Unwritable> {
        if self.departure == Some(Departure::Closed) {
            return Err(Unwritable::Leaving);
        }
        if self.clock.is_fenced() {
            return Err(Unwritable::Clock);
        }
        if self.broadcast.is_own_log_forked() {
            return Err(Unwritable::Forked);
        }
        if let Some(reason) = self.refuses_writes() {
            return Err(Unwritable::Disk(reason));
        }
        if self.broadcast.is_full() {
            return Err(Unwritable::Behind);
        }
        Ok(())
    }

    /// The message for clients if the disk prevents writes, or else `None`. The details are only
    /// logged for the operator.
    #[doc(hidden)]
    pub fn refuses_writes(&self) -> Option<&'static str> {
        match (self.has_disk_space, self.disk_failing) {
            (false, _) => Some("this server's disk is full, so it is not accepting writes"),
            (true, true) => Some("this server's disk is failing, so it is not accepting writes"),
            (true, false) => None,
        }
    }

    /// The latest time that a new message's ID may carry, in Unix milliseconds.
    ///
    /// Normally that is the current time plus a tolerance. But if the host's clock is behind after
    /// an outage, the cluster time is an *estimate*: it continues from the last time that was
    /// saved, and so lags by the length of the outage. An ID that was made before the outage, or
    /// from a correct clock, may be far ahead of that estimate. The limit then extends to the
    /// expiry of this server's certificate, but by at most [`OUTAGE_MAX_MS`].
    #[doc(hidden)]
    pub fn latest_id_ms(&self, now: Now) -> u64 {
        // If this server's time was just set back, its clients may still go by the old time.
        let tolerance_ms = self.config.timing.max_skew_ms + self.drift.client_lead_ms(now.time);
        let latest_ms = self.clock.client_time_ms(now).saturating_add(tolerance_ms);

        // The cluster time is ahead of the host's clock only while it is an estimate.
        let is_estimate = self.time.lead_ms(now.time) > 0;
        match self.certificate_ends_ms {
            Some(expires_ms) if is_estimate => {
                expires_ms.clamp(latest_ms, latest_ms.saturating_add(OUTAGE_MAX_MS))
            }
            _ => latest_ms,
        }
    }

    /// Appends an event to the log of this run, and returns its key. The first event of the log is
    /// preceded by a boot event.
    ///
    /// `seen` is the newest timestamp that the event's author has seen. The event gets a later one,
    /// unless `seen` is too far ahead. `about` has the event's room, its author and its ID.
    ///
    /// # Errors
    /// The body is longer than other servers accept. Nothing is appended.
    #[doc(hidden)]
    pub fn append(
        &mut self,
        now: Now,
        seen: Hlc,
        about: (RoomId, AccountId, Mid),
        body: &Body,
    ) -> Result<Key, Text> {
        self.append_kind(now, seen, about, (body.kind(), body.encode()))
    }

    /// Like [`Self::append`], for a body that is already encoded. `payload` has the number of its
    /// kind and its bytes.
    ///
    /// # Errors
    /// The body is longer than other servers accept. Nothing is appended.
    pub fn append_kind(
        &mut self,
        now: Now,
        seen: Hlc,
        about: (RoomId, AccountId, Mid),
        payload: (u16, Vec<u8>),
    ) -> Result<Key, Text> {
        let (room, account, mid) = about;
        let (kind, bytes) = payload;
        let identity = Identity { room, account, mid };
        self.append_with_time(now, now.wall_ms, seen, identity, EncodedBody(kind, bytes))
    }

    /// Appends an override: a repetition of a register write, with a timestamp later than `winner`.
    ///
    /// `winner` is the timestamp of the register's current value, which is too far ahead for this
    /// server's clock to follow. The override goes to a separate log, and the clock is not
    /// advanced. Returns the override's ID.
    #[doc(hidden)]
    pub fn append_override(
        &mut self,
        now: Now,
        winner: Hlc,
        identity: Identity,
        body: EncodedBody,
    ) -> EventId {
        let (log, last_hlc) = match self.overrides {
            Some(overrides) => overrides,
            None => (self.new_log(now), Hlc::default()),
        };
        let hlc = winner.max(last_hlc).next();
        let seq = self.broadcast.held_of(log) + 1;
        self.overrides = Some((log, hlc));

        let Identity { room, account: actor, mid } = identity;
        let EncodedBody(kind, body) = body;
        let event = Event { seq, hlc, wall_ms: now.wall_ms, room, actor, mid, kind, body };
        self.broadcast.append_to(log, event);
        EventId { log, seq }
    }

    /// Appends a copy of another server's event, and returns the copy's key. The copy keeps the
    /// timestamp, so that it merges exactly like the original.
    ///
    /// Copies go to a separate log. A copy that is not newer than the previous one starts another
    /// log.
    #[doc(hidden)]
    pub fn append_copy(&mut self, now: Now, original: &Event) -> Key {
        let log = match self.copies {
            Some((log, last_hlc)) if last_hlc < original.hlc => log,
            _ => self.new_log(now),
        };
        self.copies = Some((log, original.hlc));

        if original.kind == Change::KIND {
            // Disconnect the peers that are too old for the change's feature.
            self.use_change(now, &original.body);
        }
        self.clock.observe(now, original.hlc);

        let copy = Event { seq: self.broadcast.held_of(log) + 1, ..original.clone() };
        let entry = self.broadcast.append_to(log, copy);
        entry.event.key(log.origin)
    }

    /// Makes up the ID of an additional log, for events that can't go into the log of this run.
    fn new_log(&mut self, now: Now) -> Log {
        Log::of(Origin::at(now.wall_ms, self.rng.bits128()))
    }

    /// Like [`Self::append_kind`], with the event's time of creation in `wall_ms`. That is earlier
    /// than `now` for an event that was recovered from a damaged disk and is written again.
    ///
    /// # Errors
    /// As for [`Self::append_kind`].
    pub(crate) fn append_with_time(
        &mut self,
        now: Now,
        wall_ms: u64,
        seen: Hlc,
        identity: Identity,
        body: EncodedBody,
    ) -> Result<Key, Text> {
        let is_log_empty = self.broadcast.next_seq() == 1;
        if is_log_empty {
            self.append_boot(now)?;
        }
        self.stamp_and_append(now, wall_ms, seen, identity, body)
    }

    /// Appends the *boot event*: the first event of this run's log, which says whose log it is.
    fn append_boot(&mut self, now: Now) -> Result<Key, Text> {
        let me = &self.config.me;
        let boot = Body::Boot(Boot {
            server: me.server,
            slot: me.slot.clone(),
            generation: me.generation,
            prev: me.prev,
            addr: me.addr.clone(),
        });

        // A boot event has no room, author or ID.
        let nobody =
            Identity { room: RoomId::new(0), account: AccountId::new(0), mid: Mid::new(0) };
        self.stamp_and_append(now, now.wall_ms, Hlc::default(), nobody, EncodedBody::from(&boot))
    }

    /// Gives an event its timestamp and sequence number, and appends it to this run's log.
    fn stamp_and_append(
        &mut self,
        now: Now,
        wall_ms: u64,
        seen: Hlc,
        identity: Identity,
        body: EncodedBody,
    ) -> Result<Key, Text> {
        let Identity { room, account: actor, mid } = identity;
        let EncodedBody(kind, bytes) = body;
        if bytes.len() > BODY_BYTES_MAX {
            let length = bytes.len();
            return Err(text!(
                "event-too-long",
                "it is {length} bytes long in total; the limit is {max}",
                length = length,
                max = BODY_BYTES_MAX
            ));
        }

        if kind == Change::KIND {
            // Disconnect the peers that are too old for the change's feature.
            self.use_change(now, &bytes);
        }

        // The cluster time keeps track of issued timestamps, and of whether they were estimates.
        self.time.stamping(now.time);
        let event = Event {
            seq: self.broadcast.next_seq(),
            hlc: self.clock.stamp(now, seen),
            wall_ms,
            room,
            actor,
            mid,
            kind,
            body: bytes,
        };
        let entry = self.broadcast.append(event);
        Ok(entry.event.key(entry.log.origin))
    }
}
