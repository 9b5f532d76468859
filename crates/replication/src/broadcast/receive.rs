//! Applies each log's incoming events in order, and buffers those that arrive early.
//!
//! Every frame has the sender's chain value for its last event. If this server computes a different value, two
//! different events have the same sequence number. The log is then *forked*, and is no longer accepted or served.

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

/// The hop count with which requested events are forwarded. A `Range` has none, so the worst is assumed.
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

    /// Skips the first `known` events, and chains the others onto the local value `chain`. Returns `None` if the
    /// result differs from the sender's chain value.
    fn into_new_entries(self, log: Log, known: usize, mut chain: u64) -> Option<Vec<Entry>> {
        let mut entries = Vec::with_capacity(self.events.len().saturating_sub(known));
        for event in self.events.into_iter().skip(known) {
            chain = event.chain(chain);
            entries.push(Entry { log, event, chain });
        }
        (chain == self.chain).then_some(entries)
    }
}

impl Broadcast {
    /// Handles pushed events.
    pub(super) fn on_events(
        &mut self,
        now: Now,
        link: LinkId,
        frame: Events,
    ) -> Result<(), String> {
        let Events { log, base, hops, events, chain } = frame;
        let last = self.admit_events(log, base, &events)?;
        self.link_has(link, log, last);

        // The carrier between two sites has no substitute, so it is never pruned as a surplus feed.
        if !self.is_remote(link) {
            self.feed(now, link, log, hops);
        }
        self.receive(now, link, log, Chunk { base, events, chain, hops: hops.saturating_add(1) });
        Ok(())
    }

    /// Handles requested events.
    pub(super) fn on_range(&mut self, now: Now, link: LinkId, frame: Range) -> Result<(), String> {
        let Range { log, base, events, chain, done } = frame;
        if let Some(source) = self.links.get_mut(&link) {
            source.set_busy(now.time);
        }

        let answer = if events.is_empty() {
            RangeStatus::Empty
        } else if done {
            RangeStatus::Done
        } else {
            RangeStatus::Partial
        };

        if !events.is_empty() {
            let last = self.admit_events(log, base, &events)?;
            self.link_has(link, log, last);
            self.receive(now, link, log, Chunk { base, events, chain, hops: REPAIRED_HOPS });
        }
        self.on_range_answer(now, link, log, answer);
        Ok(())
    }

    /// Validates a frame's events as events `base..` of a log, and creates the log's state if it is new. Returns the
    /// sequence number of the last event.
    fn admit_events(&mut self, log: Log, base: u64, events: &[Arc<Event>]) -> Result<u64, String> {
        let last = base.saturating_sub(1).saturating_add(events.len() as u64);
        if base == 0 || events.is_empty() || last > SEQ_MAX {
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
        Ok(last)
    }

    /// Creates the state of a log if it is new. Returns false if there are too many logs.
    pub(super) fn ensure_log(&mut self, log: Log) -> bool {
        if self.logs.contains_key(&log) {
            return true;
        }
        if self.logs.len() >= LOGS_MAX {
            return false;
        }

        let mut state = LogState::new(None);
        // A peer that dropped its queue may have dropped the start of this log, and will not push
        // it until asked.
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
        let last = chunk.last_seq();
        if last < state.next {
            self.counts.duplicates += chunk.events.len() as u64;
            if state.chain_at(last).is_some_and(|own_chain| own_chain != chunk.chain) {
                self.fork(log, link);
            }
            return;
        }

        if log == self.own {
            self.fork(log, link); // The peer has events of this run that this server never wrote.
            return;
        }
        if self.is_full() {
            self.missing_later(now, log); // The disk is behind, so drop the events and request them later.
            return;
        }
        if chunk.base > state.next {
            self.buffer(now, link, log, chunk);
            return;
        }

        let known = usize::try_from(state.next - chunk.base).unwrap_or(usize::MAX);
        self.counts.duplicates += known as u64;
        let hops = chunk.hops;
        match chunk.into_new_entries(log, known, state.chain) {
            Some(entries) => self.extend_log(now, link, log, entries, hops),
            None => self.fork(log, link),
        }
    }

    /// Applies verified entries that continue a log, and then the buffered events that were waiting for them.
    fn extend_log(&mut self, now: Now, link: LinkId, log: Log, entries: Vec<Entry>, hops: u8) {
        for entry in entries {
            self.apply(entry, hops, link);
        }
        self.drain_buffer(now, log, hops, link);

        self.progressed(now, log);
        self.postpone_repair(now, link, log);

        // While requested events keep arriving over other links, no spare link is asked.
        if hops == REPAIRED_HOPS && self.members.has_sites() && !self.is_spare(link) {
            self.repaired_at = now.time;
        }
    }

    /// Applies the next event of a log.
    fn apply(&mut self, entry: Entry, hops: u8, from: LinkId) {
        let log = entry.log;
        let Some(state) = self.logs.get_mut(&log) else { return };
        state.append(entry.clone(), self.limits.tail_events, &mut self.tails_bytes);
        self.trim_caches();

        // Imported events have their original timestamps, which the clock must not follow.
        if !log.origin.is_import() || bug!(ImportMovesClock) {
            self.received.push(entry.event.hlc);
        }

        self.writing.add(entry.clone());
        self.push_later(log, entry, hops, Some(from));
    }

    /// Buffers out-of-order events. If the buffers are full, they are dropped and requested later.
    fn buffer(&mut self, now: Now, link: LinkId, log: Log, chunk: Chunk) {
        let Some(state) = self.logs.get_mut(&log) else { return };
        let last = chunk.last_seq();
        for (event, seq) in chunk.events.into_iter().zip(chunk.base..) {
            let cost = event.cost();
            let fits = seq - state.next < self.limits.buffer_events as u64
                && state.buffer_bytes + cost <= self.limits.buffer_bytes
                && self.buffers_bytes + cost <= self.limits.buffers_bytes;
            if !fits {
                break;
            }

            let chain = (seq == last).then_some(chunk.chain);
            let replaced = state.buffer.insert(seq, (event, chain));

            // Two peers may send different events, of different sizes, under one number.
            let replaced_cost = replaced.map_or(0, |(event, _)| event.cost());
            state.buffer_bytes = state.buffer_bytes + cost - replaced_cost;
            self.buffers_bytes = self.buffers_bytes + cost - replaced_cost;
        }

        self.hole(now, link, log);
    }

    /// Applies the buffered events that now continue the log, up to the next hole.
    fn drain_buffer(&mut self, now: Now, log: Log, hops: u8, from: LinkId) {
        loop {
            let Some(state) = self.logs.get_mut(&log) else { return };
            let Some(first) = state.buffer.first_entry() else { return };
            let seq = *first.key();
            if seq > state.next {
                self.hole(now, from, log);
                return;
            }

            let (event, chain) = first.remove();
            state.buffer_bytes -= event.cost();
            self.buffers_bytes -= event.cost();
            if seq < state.next {
                continue; // The event has arrived again in the meantime, and was applied then.
            }

            let entry = Entry { log, chain: event.chain(state.chain), event };
            if chain.is_some_and(|chain| entry.chain != chain) {
                self.fork(log, from);
                return;
            }
            self.apply(entry, hops, from);
        }
    }

    /// Marks a log as forked: two different events have one id, because a host was cloned or data
    /// was corrupted. The log is neither accepted nor served until an operator intervenes.
    pub(super) fn fork(&mut self, log: Log, link: LinkId) {
        let Some(state) = self.logs.get_mut(&log) else { return };
        if state.forked || bug!(ForkIgnored) {
            return;
        }

        state.forked = true;
        self.buffers_bytes -= state.buffer_bytes;
        state.buffer_bytes = 0;
        state.buffer.clear();
        state.repair = Repair::default();
        self.waiting.remove(&log);

        let held = state.held();
        self.log_fork(log, link, held);

        // The log's author may not have seen the conflicting events.
        let authors = self.links.iter().filter(|(_, link)| link.is_own(log));
        let authors: Vec<LinkId> = authors.map(|(id, _)| *id).collect();
        for author in authors {
            self.send_control(author, Frame::Forked(Logs { logs: vec![log] }));
        }
    }

    /// Logs what the operator must do about a fork that `link` has revealed, with `held` events of the log here.
    fn log_fork(&mut self, log: Log, link: LinkId, held: u64) {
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
