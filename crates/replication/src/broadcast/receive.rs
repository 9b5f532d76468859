//! Applies each log's incoming events in order and buffers those that arrive early. A log that
//! turns out to be forked is no longer accepted or served.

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

/// The events of one incoming frame.
struct Chunk {
    base: u64,
    events: Vec<Arc<Event>>,
    chain: u64,
    hops: u8,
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
        let last = self.check(log, base, &events)?;
        self.link_has(link, log, last);
        if !self.is_remote(link) {
            self.feed(now, link, log, hops);
        }
        self.receive(now, link, log, Chunk { base, events, chain, hops: hops.saturating_add(1) });
        Ok(())
    }

    /// Handles requested events.
    pub(super) fn on_range(&mut self, now: Now, link: LinkId, frame: Range) -> Result<(), String> {
        let Range { log, base, events, chain, done } = frame;
        self.links.entry(link).and_modify(|link| link.set_busy(now.time));
        let answer = match (done, events.is_empty()) {
            (_, true) => RangeStatus::Empty,
            (true, false) => RangeStatus::Done,
            (false, false) => RangeStatus::Partial,
        };

        if !events.is_empty() {
            let last = self.check(log, base, &events)?;
            self.link_has(link, log, last);
            // A repaired event is forwarded to peers that still lack it, with the maximum hop
            // count.
            self.receive(now, link, log, Chunk { base, events, chain, hops: u8::MAX });
        }
        self.on_range_answer(now, link, log, answer);
        Ok(())
    }

    /// Validates a frame's events as events `base..` of a log and returns the number of the last
    /// one.
    fn check(&mut self, log: Log, base: u64, events: &[Arc<Event>]) -> Result<u64, String> {
        let last = base.saturating_sub(1).saturating_add(events.len() as u64);
        if base == 0 || events.is_empty() || last > SEQ_MAX {
            return Err("events with an invalid log position".into());
        }

        let numbered = events.iter().zip(base..).all(|(event, seq)| event.seq == seq);
        if !numbered {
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
        let lagged = self.links.iter().filter(|(_, link)| link.lagged);
        lagged.for_each(|(id, _)| state.feeding.prune(*id));
        self.logs.insert(log, state);
        true
    }

    /// Applies the new events of a chunk, or buffers them until their predecessors arrive.
    fn receive(&mut self, now: Now, link: LinkId, log: Log, chunk: Chunk) {
        let full = self.is_full();
        let Some(state) = self.logs.get_mut(&log) else { return };
        if state.forked {
            return;
        }

        let last = chunk.base + chunk.events.len() as u64 - 1;
        if last < state.next {
            self.counts.duplicates += chunk.events.len() as u64;
            if state.chain_at(last).is_some_and(|held| held != chunk.chain) {
                self.fork(log, link);
            }
            return;
        }

        if log == self.own {
            self.fork(log, link); // events that this run never wrote
            return;
        }

        if full {
            self.missing_later(now, log); // the disk is behind: request them later
            return;
        }
        if chunk.base > state.next {
            self.buffer(now, link, log, chunk);
            return;
        }

        let known = usize::try_from(state.next - chunk.base).unwrap_or(usize::MAX);
        self.counts.duplicates += known as u64;
        let Chunk { events, chain, hops, .. } = chunk;
        let mut end = state.chain;
        let new = events.into_iter().skip(known).map(|event| {
            end = event.chain(end);
            Entry { log, event, chain: end }
        });
        let new: Vec<Entry> = new.collect();

        if end != chain {
            self.fork(log, link);
            return;
        }

        for entry in new {
            self.apply(entry, hops, link);
        }

        self.drain_buffer(now, log, hops, link);
        self.progressed(now, log);
        self.postpone_repair(now, link, log);
        if hops == u8::MAX && self.members.has_sites() && !self.is_spare(link) {
            self.repaired_at = now.time;
        }
    }

    /// Applies the next event of a log.
    fn apply(&mut self, entry: Entry, hops: u8, from: LinkId) {
        let log = entry.log;
        let Some(state) = self.logs.get_mut(&log) else { return };
        state.append(entry.clone(), self.limits.tail_events, &mut self.tails_bytes);
        self.trim_caches();
        if !log.origin.is_import() || bug!(ImportMovesClock) {
            self.received.push(entry.event.hlc);
        }
        self.writing.add(entry.clone());
        self.push_later(log, entry, hops, Some(from));
    }

    /// Buffers out-of-order events. If the buffers are full, they are dropped and requested later.
    fn buffer(&mut self, now: Now, link: LinkId, log: Log, chunk: Chunk) {
        let Some(state) = self.logs.get_mut(&log) else { return };
        let last = chunk.base + chunk.events.len() as u64 - 1;
        for (event, seq) in chunk.events.into_iter().zip(chunk.base..) {
            let cost = event.cost();
            let fits = seq - state.next < self.limits.buffer_events as u64
                && state.buffer_bytes + cost <= self.limits.buffer_bytes
                && self.buffers_bytes + cost <= self.limits.buffers_bytes;
            if !fits {
                break;
            }

            let chain = (seq == last).then_some(chunk.chain);
            // Two peers may send different events, of different sizes, under one number.
            let other =
                state.buffer.insert(seq, (event, chain)).map_or(0, |(event, _)| event.cost());
            state.buffer_bytes = state.buffer_bytes + cost - other;
            self.buffers_bytes = self.buffers_bytes + cost - other;
        }
        self.hole(now, link, log);
    }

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
                continue;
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
        let peer = self.links.get(&link).map_or_else(String::new, |l| l.peer.slot.to_string());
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

        // The log's origin may not have seen the conflicting events.
        let makers = self.links.iter().filter(|(_, link)| link.peer.origin == log.origin);
        for maker in makers.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.send_control(maker, Frame::Forked(Logs { logs: vec![log] }));
        }
    }
}
