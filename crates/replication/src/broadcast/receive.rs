//! Applies each log's incoming events in order, and buffers those that arrive early.
//!
//! Events arrive in `Events` frames, which peers push, and in `Range` frames, which this server has
//! requested. To *apply* an event is to append it to the local copy of its log, and to queue it for
//! the disk and for pushing to other peers. An event whose predecessors are missing leaves a
//! *hole*, and waits in a buffer. `repair.rs` requests the events in a hole, and any events that
//! are dropped here.
//!
//! Every frame has the sender's chain value for its last event. If this server computes a different
//! value, two different events have the same sequence number. The log is then *forked*, and is no
//! longer accepted or served.

use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::{BODY_BYTES_MAX, Event};
use chatty_protocol::types::id::{LinkId, Log, SEQ_MAX};
use chatty_protocol::types::time::Now;
use chatty_protocol::wire::frame::{Events, Frame, Logs, Range};

use super::repair::{RangeStatus, Repair};
use super::{Broadcast, LOGS_MAX, LogState};
use crate::io::{Output, Severity};
use crate::store::Entry;

/// The hop count with which requested events are forwarded. A hop count says how many servers have
/// relayed an event, and peers prefer feeds with fewer hops. A `Range` has no hop count, so the
/// worst is assumed.
const REPAIRED_HOPS: u8 = u8::MAX;

/// The events of one incoming frame. There is at least one.
struct Chunk {
    /// The sequence number of the first event.
    base: u64,
    events: Vec<Arc<Event>>,
    /// The sender's chain value at the last event.
    chain: u64,
    /// The hop count with which the events are forwarded.
    hops: u8,
}

impl Chunk {
    /// The sequence number of the last event.
    fn last_seq(&self) -> u64 {
        self.base + self.events.len() as u64 - 1
    }

    /// Turns the events into entries, without the first `already_held` of them. `chain` is the
    /// local chain value before the first new event. Returns `None` if the resulting chain value
    /// differs from the sender's, which means that the log is forked.
    fn into_new_entries(self, log: Log, already_held: usize, mut chain: u64) -> Option<Vec<Entry>> {
        let mut entries = Vec::with_capacity(self.events.len().saturating_sub(already_held));
        for event in self.events.into_iter().skip(already_held) {
            chain = event.chain(chain);
            entries.push(Entry { log, event, chain });
        }
        (chain == self.chain).then_some(entries)
    }
}

impl Broadcast {
    /// Handles pushed events. An error is a protocol violation by the peer.
    pub(super) fn on_events(
        &mut self,
        now: Now,
        link: LinkId,
        frame: Events,
    ) -> Result<(), String> {
        let Events { log, base, hops, events, chain } = frame;
        let last_seq = self.admit_events(log, base, &events)?;
        self.link_has(link, log, last_seq);

        // Only links within this site compete to be feeds. The link that carries events from
        // another site has no substitute, so it is never told to stop pushing.
        if !self.is_remote(link) {
            self.record_push(now, link, log, hops);
        }
        self.receive(now, link, log, Chunk { base, events, chain, hops: hops.saturating_add(1) });
        Ok(())
    }

    /// Handles a frame of the response to a request. An error is a protocol violation by the peer.
    pub(super) fn on_range(&mut self, now: Now, link: LinkId, frame: Range) -> Result<(), String> {
        let Range { log, base, events, chain, done } = frame;
        if let Some(source) = self.links.get_mut(&link) {
            source.expect_frame(now.time);
        }

        let status = if events.is_empty() {
            RangeStatus::Empty
        } else if done {
            RangeStatus::Done
        } else {
            RangeStatus::Partial
        };

        if !events.is_empty() {
            let last_seq = self.admit_events(log, base, &events)?;
            self.link_has(link, log, last_seq);
            self.receive(now, link, log, Chunk { base, events, chain, hops: REPAIRED_HOPS });
        }
        self.update_pending_want(now, link, log, status);
        Ok(())
    }

    /// Validates a frame's events as events `base..` of a log, and creates the log's state if it is
    /// new. Returns the sequence number of the last event.
    fn admit_events(&mut self, log: Log, base: u64, events: &[Arc<Event>]) -> Result<u64, String> {
        let last_seq = base.saturating_sub(1).saturating_add(events.len() as u64);
        if base == 0 || events.is_empty() || last_seq > SEQ_MAX {
            return Err("events with an invalid log position".into());
        }

        let is_consecutive = events.iter().zip(base..).all(|(event, seq)| event.seq == seq);
        if !is_consecutive {
            return Err("events with a gap in their sequence numbers".into());
        }
        if events.iter().any(|event| event.body.len() > BODY_BYTES_MAX) {
            return Err(format!("an event with a body over {BODY_BYTES_MAX} bytes"));
        }
        if !self.ensure_log(log) {
            return Err(format!("more than {LOGS_MAX} logs"));
        }
        Ok(last_seq)
    }

    /// Creates the state of a log if it is new. Returns whether the log has a state now, which
    /// fails only if there are too many logs.
    pub(super) fn ensure_log(&mut self, log: Log) -> bool {
        if self.logs.contains_key(&log) {
            return true;
        }
        if self.logs.len() >= LOGS_MAX {
            return false;
        }

        let mut state = LogState::new(None);

        // A peer that has dropped its send queue may have dropped the start of this log, and will
        // not push the log until it is asked. Record that by marking the link as pruned.
        for (id, link) in &self.links {
            if link.lagged {
                state.feeding.prune(*id);
            }
        }

        self.logs.insert(log, state);
        true
    }

    /// Applies the new events of a chunk, or buffers them until their predecessors arrive.
    fn receive(&mut self, now: Now, link: LinkId, log: Log, chunk: Chunk) {
        let Some(state) = self.logs.get(&log) else { return };
        if state.forked {
            return;
        }

        // A chunk without new events can still reveal a fork.
        let last_seq = chunk.last_seq();
        if last_seq < state.next {
            self.counts.duplicates += chunk.events.len() as u64;
            if state.chain_at(last_seq).is_some_and(|own_chain| own_chain != chunk.chain) {
                self.fork(log, link);
            }
            return;
        }

        if log == self.own {
            // The peer has events of this run that this server never wrote.
            self.fork(log, link);
            return;
        }
        if self.is_full() {
            // Too much is waiting for the disk, so the events are dropped.
            self.request_later(now, log);
            return;
        }
        if chunk.base > state.next {
            self.buffer(now, link, log, chunk);
            return;
        }

        // The chunk continues the log, but may begin with events that are held already.
        let already_held = usize::try_from(state.next - chunk.base).unwrap_or(usize::MAX);
        self.counts.duplicates += already_held as u64;
        let hops = chunk.hops;
        match chunk.into_new_entries(log, already_held, state.chain) {
            Some(entries) => self.extend_log(now, link, log, entries, hops),
            None => self.fork(log, link),
        }
    }

    /// Applies verified entries that continue a log, and then the buffered events that were waiting
    /// for them.
    fn extend_log(&mut self, now: Now, link: LinkId, log: Log, entries: Vec<Entry>, hops: u8) {
        for entry in entries {
            self.apply(entry, hops, link);
        }
        self.drain_buffer(now, log, hops, link);

        self.update_repair_timers(now, log);
        self.postpone_repair(now, link, log);

        // Spare links to another site are asked only when requested events stop arriving over the
        // other links. Record that some have just arrived.
        let were_requested = hops == REPAIRED_HOPS;
        if were_requested && self.members.has_sites() && !self.is_spare(link) {
            self.repaired_at = now.time;
        }
    }

    /// Applies the next event of a log, which arrived on the link `from`.
    fn apply(&mut self, entry: Entry, hops: u8, from: LinkId) {
        let log = entry.log;
        let Some(state) = self.logs.get_mut(&log) else { return };
        state.append(entry.clone(), self.limits.tail_events, &mut self.tails_bytes);
        self.trim_caches();

        // The clock follows the timestamps in `received`. Imported events have their original
        // timestamps, so they are left out.
        if !log.origin.is_import() || bug!(ImportMovesClock) {
            self.received.push(entry.event.hlc);
        }

        self.writing.add(entry.clone());
        self.push_later(log, entry, hops, Some(from));
    }

    /// Buffers out-of-order events. If the buffers are full, they are dropped and requested later.
    fn buffer(&mut self, now: Now, link: LinkId, log: Log, chunk: Chunk) {
        let Some(state) = self.logs.get_mut(&log) else { return };
        let last_seq = chunk.last_seq();
        for (event, seq) in chunk.events.into_iter().zip(chunk.base..) {
            let cost = event.cost();
            let is_near_enough = seq - state.next < self.limits.buffer_events as u64;
            let fits_log_limit = state.buffer_bytes + cost <= self.limits.buffer_bytes;
            let fits_total_limit = self.buffers_bytes + cost <= self.limits.buffers_bytes;
            if !(is_near_enough && fits_log_limit && fits_total_limit) {
                break;
            }

            let sender_chain = (seq == last_seq).then_some(chunk.chain);
            let replaced = state.buffer.insert(seq, (event, sender_chain));

            // Two peers may send different events, of different sizes, under one number.
            let replaced_cost = replaced.map_or(0, |(event, _)| event.cost());
            state.buffer_bytes = state.buffer_bytes + cost - replaced_cost;
            self.buffers_bytes = self.buffers_bytes + cost - replaced_cost;
        }

        self.record_hole(now, link, log);
    }

    /// Applies the buffered events that now continue the log, up to the next hole. The buffer
    /// doesn't record where they came from, so `hops` and `from` are those of the frame that filled
    /// the hole.
    fn drain_buffer(&mut self, now: Now, log: Log, hops: u8, from: LinkId) {
        loop {
            let Some(state) = self.logs.get_mut(&log) else { return };
            let Some(first) = state.buffer.first_entry() else { return };
            let seq = *first.key();
            if seq > state.next {
                self.record_hole(now, from, log);
                return;
            }

            let (event, sender_chain) = first.remove();
            state.buffer_bytes -= event.cost();
            self.buffers_bytes -= event.cost();
            if seq < state.next {
                continue; // The event has arrived again in the meantime, and was applied then.
            }

            let entry = Entry { log, chain: event.chain(state.chain), event };
            if sender_chain.is_some_and(|chain| entry.chain != chain) {
                self.fork(log, from);
                return;
            }
            self.apply(entry, hops, from);
        }
    }

    /// Marks a log as forked, because `link` has revealed two different events with the same
    /// sequence number. That happens if a host was cloned or data was corrupted. The log is neither
    /// accepted nor served until an operator intervenes.
    pub(super) fn fork(&mut self, log: Log, link: LinkId) {
        let Some(state) = self.logs.get_mut(&log) else { return };
        if state.forked || bug!(ForkIgnored) {
            return;
        }

        state.forked = true;
        self.forked.insert(log);

        // Drop the buffered events, and stop requesting the missing ones.
        self.buffers_bytes -= state.buffer_bytes;
        state.buffer_bytes = 0;
        state.buffer.clear();
        state.repair = Repair::default();
        self.waiting.remove(&log);

        let held = state.held();
        self.report_fork(log, link, held);

        // The log's author may not have seen the conflicting events.
        let links_to_author = self.links.iter().filter(|(_, link)| link.is_own(log));
        let authors: Vec<LinkId> = links_to_author.map(|(id, _)| *id).collect();
        for author in authors {
            self.send_control(author, Frame::Forked(Logs { logs: vec![log] }));
        }
    }

    /// Tells the operator what to do about a fork that `link` has revealed. This server holds
    /// `held` events of the log.
    fn report_fork(&mut self, log: Log, link: LinkId, held: u64) {
        let peer =
            self.links.get(&link).map_or_else(String::new, |link| link.peer.slot.to_string());
        let message = if log == self.own {
            format!(
                "FORK: {peer} has events of this run ({log}) that this server never created, as \
                 if the machine had been cloned. This server no longer accepts writes (reads \
                 continue). Stop the clone, then restart this server: each start is a new run."
            )
        } else {
            format!(
                "FORK: log {log} differs from the copy of {peer} at or before event {held}; it \
                 is no longer accepted or served. If a machine was cloned, stop the clone; then \
                 wipe the server whose copy is wrong."
            )
        };
        self.out.push_back(Output::Log(Severity::Error, message));
    }
}
