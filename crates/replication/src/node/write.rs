//! Appends events to this server's own log, and decides when client writes are rejected.

use chatty_protocol::text;
use chatty_protocol::types::event::{
    BODY_BYTES_MAX, Body, Boot, Change, EncodedBody, Event, Identity,
};
use chatty_protocol::types::id::{AccountId, Log, Mid, Origin, RoomId};
use chatty_protocol::types::time::{Hlc, Key, Now};
use chatty_protocol::types::translatable::Text;

use super::{Departure, Node};

/// How far a message's id may be ahead of an estimated cluster time. Retention goes by ids, so this
/// is also how much longer a client can make its message last.
const OUTAGE_MAX_MS: u64 = 90 * 86_400_000;

/// Why client writes are rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum Unwritable {
    /// This server's clock is wrong.
    Clock,
    /// Another host continues the same run.
    Forked,
    /// The disk is full or fails.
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

    /// The message for clients if the disk prevents writes, or else `None`. The server's log has the details.
    #[doc(hidden)]
    pub fn refuses_writes(&self) -> Option<&'static str> {
        match (self.has_disk_space, self.disk_failing) {
            (false, _) => Some("this server's disk is full, so it is not accepting writes"),
            (true, true) => Some("this server's disk is failing, so it is not accepting writes"),
            (true, false) => None,
        }
    }

    /// The latest time that a new message's id may carry.
    ///
    /// An estimated cluster time lags by the length of the outage, so an id that was made before the outage, or from a
    /// right clock, may be far ahead of it. It may then be up to [`OUTAGE_MAX_MS`] ahead, but not beyond
    /// the certificate's expiry.
    #[doc(hidden)]
    pub fn latest_id_ms(&self, now: Now) -> u64 {
        let tolerance_ms = self.config.timing.max_skew_ms + self.drift.client_lead_ms(now.time);
        let latest_ms = self.clock.client_time_ms(now).saturating_add(tolerance_ms);

        let is_estimate = self.time.lead_ms(now.time) > 0;
        match self.certificate_ends_ms {
            Some(expires_ms) if is_estimate => {
                expires_ms.clamp(latest_ms, latest_ms.saturating_add(OUTAGE_MAX_MS))
            }
            _ => latest_ms,
        }
    }

    /// Appends an event with a timestamp later than what its writer has seen. It is pushed and
    /// written at the end of the tick. The first event of a log is preceded by a boot event.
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

    /// Appends an event given as a kind and an encoded body.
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

    /// Appends a copy of a write, with a timestamp later than `winner`, which is when its register was last written.
    ///
    /// This is for a `winner` that is too far ahead for this server's clock to follow. Timestamps increase within a log,
    /// so the copy goes to a log of its own, and the clock is not advanced.
    #[doc(hidden)]
    pub fn append_override(
        &mut self,
        now: Now,
        winner: Hlc,
        identity: Identity,
        body: EncodedBody,
    ) {
        let (log, last) = match self.overrides {
            Some(overrides) => overrides,
            None => (self.new_log(now), Hlc::default()),
        };
        let hlc = winner.max(last).next();
        let seq = self.broadcast.held_of(log) + 1;
        self.overrides = Some((log, hlc));

        let Identity { room, account: actor, mid } = identity;
        let EncodedBody(kind, body) = body;
        let event = Event { seq, hlc, wall_ms: now.wall_ms, room, actor, mid, kind, body };
        self.broadcast.append_to(log, event);
    }

    /// Appends a copy of another server's event. It keeps its timestamp, so that it merges exactly like the original.
    /// Timestamps increase within a log, so copies have a log of their own. A copy that is not newer than the last one
    /// starts another log.
    #[doc(hidden)]
    pub fn append_copy(&mut self, now: Now, original: &Event) -> Key {
        let log = match self.copies {
            Some((log, last)) if last < original.hlc => log,
            _ => self.new_log(now),
        };
        self.copies = Some((log, original.hlc));

        if original.kind == Change::KIND {
            self.use_change(now, &original.body);
        }
        self.clock.observe(now, original.hlc);

        let copy = Event { seq: self.broadcast.held_of(log) + 1, ..original.clone() };
        self.broadcast.append_to(log, copy).event.key(log.origin)
    }

    /// Makes up the ID of an additional log, for events that can't go into the log of this run.
    fn new_log(&mut self, now: Now) -> Log {
        Log::of(Origin::at(now.wall_ms, self.rng.bits128()))
    }

    /// Appends an event that was first created at `wall_ms`.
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
        if self.broadcast.next_seq() == 1 {
            self.append_boot(now)?;
        }
        self.append_one(now, wall_ms, seen, identity, body)
    }

    /// Appends the first event of this run's log, which says whose log it is.
    fn append_boot(&mut self, now: Now) -> Result<Key, Text> {
        let me = &self.config.me;
        let boot = Body::Boot(Boot {
            server: me.server,
            slot: me.slot.clone(),
            generation: me.generation,
            prev: me.prev,
            addr: me.addr.clone(),
        });
        let nobody =
            Identity { room: RoomId::new(0), account: AccountId::new(0), mid: Mid::new(0) };
        self.append_one(now, now.wall_ms, Hlc::default(), nobody, EncodedBody::from(&boot))
    }

    /// Gives an event its timestamp and sequence number, and appends it to this run's log.
    fn append_one(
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
            self.use_change(now, &bytes);
        }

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
