//! Taking in what comes: each event of a log in its turn, and those that came too early once their predecessors are
//! here. If a log turns out to have two contents, nothing more of it is taken or given.

use std::sync::Arc;

use super::repair::{Answer, Repair};
use super::{Broadcast, LOGS_MAX, LogState};
use crate::bugs::bug;
use crate::io::{Output, Severity};
use crate::store::Entry;
use crate::types::event::{BODY_BYTES_MAX, Event};
use crate::types::id::{LinkId, Log, SEQ_MAX};
use crate::types::time::Now;
use crate::wire::frame::{Events, Frame, Logs, Range};

/// Events of a frame on their way in.
struct Chunk {
    base: u64,
    events: Vec<Arc<Event>>,
    chain: u64,
    hops: u8,
}

impl Broadcast {
    /// New events that another server pushes.
    pub(super) fn on_events(
        &mut self,
        now: Now,
        link: LinkId,
        frame: Events,
    ) -> Result<(), String> {
        let Events { log, base, hops, events, chain } = frame;
        let last = self.check(log, base, &events)?;
        self.link_has(link, log, last);
        self.feed(now, link, log, hops);
        self.receive(now, link, log, Chunk { base, events, chain, hops: hops.saturating_add(1) });
        Ok(())
    }

    /// Events that were asked for.
    pub(super) fn on_range(&mut self, now: Now, link: LinkId, frame: Range) -> Result<(), String> {
        let Range { log, base, events, chain, done } = frame;
        let answer = match (done, events.is_empty()) {
            (_, true) => Answer::Nothing,
            (true, false) => Answer::Done,
            (false, false) => Answer::Piece,
        };
        if !events.is_empty() {
            let last = self.check(log, base, &events)?;
            self.link_has(link, log, last);
            // A repaired event goes on to those who still lack it, as if pushed from afar.
            self.receive(now, link, log, Chunk { base, events, chain, hops: u8::MAX });
        }
        self.on_range_answer(now, link, log, answer);
        Ok(())
    }

    /// Whether the events of a frame can be events `base..` of a log; the number of the last.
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

    /// Makes the state of a log that was not known; false if there are too many.
    pub(super) fn ensure_log(&mut self, log: Log) -> bool {
        if self.logs.contains_key(&log) {
            return true;
        }
        if self.logs.len() >= LOGS_MAX {
            return false;
        }
        let mut state = LogState::new(None);
        // Whoever dropped its queue may have dropped the first of this log with it, and not push it
        // until it is asked.
        let lagged = self.links.iter().filter(|(_, link)| link.lagged);
        lagged.for_each(|(id, _)| state.feeding.prune(*id));
        self.logs.insert(log, state);
        true
    }

    /// Applies what is new of a chunk, or keeps it until its predecessors come.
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
            self.fork(log, link); // events of this run that this run never made
            return;
        }
        if full {
            self.missing_later(now, log); // the disk is behind: asked for when there is room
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
    }

    /// Takes in the next event of a log.
    fn apply(&mut self, entry: Entry, hops: u8, from: LinkId) {
        let log = entry.log;
        let Some(state) = self.logs.get_mut(&log) else { return };
        state.take(entry.clone(), self.limits.tail_events, &mut self.tails_bytes);
        self.trim_tails();
        self.received.push(entry.event.hlc);
        self.writing.add(entry.clone());
        self.push_later(log, entry, hops, Some(from));
    }

    /// Keeps events that came before their predecessors; full buffers drop them, and they are
    /// asked for later.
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
            // What two peers say under one number need not be the same, nor of one length.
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

    /// Two contents under one name: the same run of a server exists twice (a cloned machine), or
    /// somebody's bits rotted. The log is neither taken nor given until an operator decides.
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
        let what = if log == self.own {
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
        self.out.push_back(Output::Log(Severity::Error, what));
        // Whoever makes its events need not have seen the others.
        let makers = self.links.iter().filter(|(_, link)| link.peer.origin == log.origin);
        for maker in makers.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.send_control(maker, Frame::Forked(Logs { logs: vec![log] }));
        }
    }
}
