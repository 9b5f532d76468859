//! Answers `Want` from memory for recent events and from disk otherwise, so a cache miss cannot
//! lose a request (iroh and corrosion drop a graft whose payload has left their cache).
//!
//! Each link gets one response at a time, of up to one window of bytes. Its other requests wait in
//! a queue with one entry per log. Nothing is sent while a full window is waiting for the network.

use std::collections::BTreeMap;
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, Log, ReadToken};
use chatty_protocol::wire::frame::{Class, EVENTS_BYTES_MAX, Push, Range, Want};

use super::push::chunks;
use super::{Broadcast, Entry, Frame, Output};
use crate::store::{Query, Rows};

/// The maximum number of unknown logs that one link may ask to have pushed: as many as a mesh has
/// servers. Further logs are requested again once they are announced.
const EARLY_GRAFTS_MAX: usize = 1024;
/// The maximum bytes of events read from disk or memory at once, for several frames.
const READ_BYTES_MAX: usize = 256 * 1024;

/// The requests of one link.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct ServeQueue {
    /// Unanswered requests, as `(from, to)`.
    pub(super) queue: BTreeMap<Log, (u64, u64)>,
    active: Option<ActiveRange>,
    /// Bytes of ranges that are still queued.
    queued: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct ActiveRange {
    log: Log,
    next: u64,
    to: u64,
    sent: usize,
    reading: bool,
}

impl ServeQueue {
    pub(super) const fn wrote(&mut self, bytes: usize) {
        self.queued = self.queued.saturating_sub(bytes);
    }
}

impl Broadcast {
    pub(super) fn on_want(&mut self, link: LinkId, want: Want) -> Result<(), String> {
        let Want { log, from, to, push } = want;
        if from == 0 {
            return Err("a request for event 0; events are numbered from 1".into());
        }

        let Some(state) = self.logs.get_mut(&log) else {
            // Either an earlier run of this server claimed the log, or the peer linked to the log's
            // origin before this server did.
            let requester = self
                .links
                .get_mut(&link)
                .filter(|requester| requester.early_grafts.len() < EARLY_GRAFTS_MAX);
            if let Some(requester) = requester.filter(|_| push == Push::Start) {
                requester.early_grafts.insert(log);
            }
            return Ok(());
        };

        if push == Push::Start && !bug!(UnmarkedGraft) {
            state.feeding.unmute(link);
        }
        if to < from || state.forked {
            return Ok(());
        }

        let to = to.min(state.held());
        if let Some(requester) = self.links.get_mut(&link) {
            requester.serving.queue.insert(log, (from, to));
        }
        self.pump(link);
        Ok(())
    }

    /// Continues serving every link whose window has room.
    pub(super) fn pump_all(&mut self) {
        let requesters: Vec<LinkId> = self
            .links
            .iter()
            .filter(|(_, l)| l.serving.active.is_some() || !l.serving.queue.is_empty())
            .map(|(id, _)| *id)
            .collect();
        for link in requesters {
            self.pump(link);
        }
    }

    pub(super) fn pump(&mut self, id: LinkId) {
        let window = self.limits.range_window_bytes;
        loop {
            let Some(link) = self.links.get_mut(&id) else { return };
            let serving = &mut link.serving;
            if serving.queued >= window {
                return;
            }

            let active = match serving.active {
                Some(active) => active,
                None => match serving.queue.pop_first() {
                    Some((log, (next, to))) => {
                        ActiveRange { log, next, to, sent: 0, reading: false }
                    }
                    None => return,
                },
            };
            serving.active = Some(active);
            if active.reading {
                return;
            }

            if active.next > active.to {
                self.send_range(id, active, &[]); // none of the range is stored here
                continue;
            }

            let bytes_max = READ_BYTES_MAX.min(window.saturating_sub(active.sent).max(1));
            match self.in_memory(active, bytes_max) {
                Some(entries) => self.send_range(id, active, &entries),
                None => self.read_range(id, active, bytes_max),
            }
        }
    }

    /// The wanted events, if the first is still in memory.
    fn in_memory(&self, active: ActiveRange, bytes_max: usize) -> Option<Vec<Entry>> {
        let tail = &self.logs.get(&active.log)?.tail;
        let first = tail.front()?.event.seq;
        let skip = usize::try_from(active.next.checked_sub(first)?).ok()?;
        let entries: Vec<Entry> = tail
            .iter()
            .skip(skip)
            .take_while(|entry| entry.event.seq <= active.to)
            .take(bytes_max / chatty_protocol::types::event::EVENT_OVERHEAD_BYTES + 1)
            .cloned()
            .collect();
        chunks(&entries, bytes_max).next().map(<[Entry]>::to_vec)
    }

    fn read_range(&mut self, id: LinkId, active: ActiveRange, bytes_max: usize) {
        self.last_read += 2; // even: the broadcast's reads
        let token = ReadToken(self.last_read);
        self.reads.insert(token, id);
        if let Some(link) = self.links.get_mut(&id) {
            link.serving.active = Some(ActiveRange { reading: true, ..active });
        }
        let ActiveRange { log, next: from, to, .. } = active;
        self.out.push_back(Output::Read(token, Query::Events { log, from, to, bytes_max }));
    }

    /// Handles a completed read of the broadcast layer.
    pub fn read_done(&mut self, token: ReadToken, rows: Rows) {
        let Some(id) = self.reads.remove(&token) else { return };
        let Some(link) = self.links.get_mut(&id) else { return };
        let Some(active) = link.serving.active else { return };
        let active = ActiveRange { reading: false, ..active };
        let entries = match rows {
            Rows::Events(entries) => entries,
            Rows::Page(..)
            | Rows::Since(_)
            | Rows::TooFar(_)
            | Rows::Waiting(..)
            | Rows::Message(_)
            | Rows::Counted(_)
            | Rows::Expiring(_)
            | Rows::Audit(_)
            | Rows::Plans(_)
            | Rows::Searched(_)
            | Rows::Activity(_)
            | Rows::Busy
            | Rows::Scrubbed(_) => Vec::new(),
            Rows::Failed(error) => {
                let message =
                    format!("could not read log {} from {}: {error}", active.log, active.next);
                self.out.push_back(Output::Log(crate::io::Severity::Error, message));
                Vec::new()
            }
        };
        self.send_range(id, active, &entries);
        self.pump(id);
    }

    /// Sends the entries found, one frame per chunk. An empty frame ends the response.
    fn send_range(&mut self, id: LinkId, mut active: ActiveRange, entries: &[Entry]) {
        let window = self.limits.range_window_bytes;
        let mut pieces = chunks(entries, EVENTS_BYTES_MAX);
        let mut next = Some(pieces.next().unwrap_or_default());
        while let Some(piece) = next {
            let cost: usize = piece.iter().map(|entry| entry.event.cost()).sum();
            let base = active.next;
            active.next += piece.len() as u64;
            active.sent += cost;
            let done = piece.is_empty() || active.next > active.to || active.sent >= window;
            let Some(link) = self.links.get_mut(&id) else { return };
            link.serving.active = (!done).then_some(active);
            link.serving.queued += cost;
            link.touched = true;
            self.counts.range_sends += piece.len() as u64;

            let frame = Arc::new(Frame::Range(Range {
                log: active.log,
                base,
                events: piece.iter().map(|entry| entry.event.clone()).collect(),
                chain: piece.last().map_or(0, |entry| entry.chain),
                done,
            }));
            let links = vec![id];
            let class = Class::CatchUp;
            self.out.push_back(Output::Send { links, class, frame, cost });
            next = pieces.next().filter(|_| !done);
        }
    }
}
