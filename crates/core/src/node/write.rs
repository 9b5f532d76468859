//! What this server writes into its own log, and when it takes nothing that clients write.

use super::Node;
use crate::types::event::{BODY_BYTES_MAX, Body, Boot, Change, Event};
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::time::{Hlc, Key, Now};

/// Why nothing that clients write is taken here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unwritable {
    /// This server's clock is off.
    Clock,
    /// Another machine goes on with the same run.
    Twice,
    /// The disk is full or fails.
    Disk(&'static str),
    /// The disk is behind.
    Behind,
}

impl Node {
    /// Whether what clients write is taken.
    ///
    /// # Errors
    /// Why not.
    pub(crate) fn writable(&self) -> Result<(), Unwritable> {
        if self.clock.is_fenced() {
            return Err(Unwritable::Clock);
        }
        if self.broadcast.runs_twice() {
            return Err(Unwritable::Twice);
        }
        if let Some(why) = self.refuses_writes() {
            return Err(Unwritable::Disk(why));
        }
        if self.broadcast.is_full() {
            return Err(Unwritable::Behind);
        }
        Ok(())
    }

    /// Why no writes are taken from clients, if it is the disk's fault: for them, the log says more.
    pub(crate) fn refuses_writes(&self) -> Option<&'static str> {
        match (self.has_room, self.refusing) {
            (false, _) => Some("this server's disk is full, so it is not accepting writes"),
            (true, true) => Some("this server's disk is failing, so it is not accepting writes"),
            (true, false) => None,
        }
    }

    /// The latest time that a new message's id may carry.
    ///
    /// An estimated cluster time lags by the length of the outage, so an id that was made before the outage, or from a
    /// right clock, may be far ahead of it. Then only the end of the certificate is a limit.
    pub(crate) fn latest_id_ms(&self, now: Now) -> u64 {
        let latest = self.clock.told_ms(now).saturating_add(self.config.timing.max_skew_ms);
        let is_estimate = self.time.lead_ms(now.time) > 0;
        self.certificate_ends_ms.filter(|_| is_estimate).map_or(latest, |ends| ends.max(latest))
    }

    /// Accepts an event: stamped above what its writer has seen, pushed and written at the end of
    /// the tick. The log begins with its boot.
    ///
    /// # Errors
    /// Its body is longer than other servers take; nothing is appended.
    pub(crate) fn append(
        &mut self,
        now: Now,
        seen: Hlc,
        about: (RoomId, AccountId, Mid),
        body: &Body,
    ) -> Result<Key, String> {
        self.append_kind(now, seen, about, (body.kind(), body.encode()))
    }

    /// Accepts an event by its kind and the bytes of its body.
    ///
    /// # Errors
    /// Its body is longer than other servers take; nothing is appended.
    pub fn append_kind(
        &mut self,
        now: Now,
        seen: Hlc,
        about: (RoomId, AccountId, Mid),
        what: (u16, Vec<u8>),
    ) -> Result<Key, String> {
        self.append_of(now, now.wall_ms, seen, about, what)
    }

    /// The same for what was first said at some other time.
    ///
    /// # Errors
    /// As for [`Self::append_kind`].
    pub(crate) fn append_of(
        &mut self,
        now: Now,
        wall_ms: u64,
        seen: Hlc,
        about: (RoomId, AccountId, Mid),
        what: (u16, Vec<u8>),
    ) -> Result<Key, String> {
        if self.broadcast.next_seq() == 1 {
            let me = &self.config.me;
            let boot = Body::Boot(Boot {
                server: me.server,
                slot: me.slot.clone(),
                generation: me.generation,
                prev: me.prev,
                addr: me.addr.clone(),
            });
            let nobody = (RoomId::new(0), AccountId::new(0), Mid::new(0));
            let boot = (boot.kind(), boot.encode());
            self.append_one(now, now.wall_ms, Hlc::default(), nobody, boot)?;
        }
        self.append_one(now, wall_ms, seen, about, what)
    }

    fn append_one(
        &mut self,
        now: Now,
        wall_ms: u64,
        seen: Hlc,
        (room, actor, mid): (RoomId, AccountId, Mid),
        (kind, bytes): (u16, Vec<u8>),
    ) -> Result<Key, String> {
        if bytes.len() > BODY_BYTES_MAX {
            let long = bytes.len();
            return Err(format!("it is {long} bytes long in total; the limit is {BODY_BYTES_MAX}"));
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
