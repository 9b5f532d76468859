//! Answers a peer's `Want`, which is its request for a range of one log's events.
//!
//! Recent events come from memory and older ones from disk, so a cache miss cannot lose a request. (iroh and corrosion
//! drop a request whose events have left their cache.)
//!
//! Each link gets one response at a time, of up to one *window*, which is `Limits::range_window_bytes`. The link's other
//! requests wait in a queue with one entry per log. Nothing is sent while a full window is waiting for the network.

use std::collections::BTreeMap;
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::EVENT_OVERHEAD_BYTES;
use chatty_protocol::types::id::{LinkId, Log, ReadToken};
use chatty_protocol::wire::frame::{Class, EVENTS_BYTES_MAX, Push, Range, Want};

use super::push::chunks;
use super::{Broadcast, Entry, Frame, Output};
use crate::io::Severity;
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
    /// The response that is in progress.
    active: Option<ActiveRange>,
    /// The bytes of responses that are still waiting for the network.
    queued_bytes: usize,
}

/// A request that is being answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct ActiveRange {
    log: Log,
    /// The sequence number of the next event to send.
    next: u64,
    /// The sequence number of the last event to send.
    to: u64,
    sent_bytes: usize,
    /// Whether the response is waiting for a read from disk.
    is_reading: bool,
}

impl ServeQueue {
    /// Records that the network has taken this many bytes of responses.
    pub(super) const fn wrote(&mut self, bytes: usize) {
        self.queued_bytes = self.queued_bytes.saturating_sub(bytes);
    }

    fn has_requests(&self) -> bool {
        self.active.is_some() || !self.queue.is_empty()
    }

    /// Returns the response in progress. If there is none, the next request in the queue starts one.
    fn resume_or_start(&mut self) -> Option<ActiveRange> {
        if self.active.is_none() {
            let (log, (next, to)) = self.queue.pop_first()?;
            self.active = Some(ActiveRange { log, next, to, sent_bytes: 0, is_reading: false });
        }
        self.active
    }
}

impl Broadcast {
    /// Queues a request and starts to answer it. An error is a protocol violation by the peer.
    pub(super) fn on_want(&mut self, link: LinkId, want: Want) -> Result<(), String> {
        let Want { log, from, to, push } = want;
        if from == 0 {
            return Err("a request for event 0; events are numbered from 1".into());
        }

        let Some(state) = self.logs.get_mut(&log) else {
            // Either an earlier run of this server claimed the log, or the peer linked to the log's
            // origin before this server did.
            if push == Push::Start {
                self.remember_early_graft(link, log);
            }
            return Ok(());
        };

        if push == Push::Start && !bug!(UnmarkedGraft) {
            state.feeding.unmute(link);
        }

        // A peer that lacks nothing yet names an empty range. A forked log is no longer replicated.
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

    /// Remembers a *graft*, which is a peer's request to have a log pushed, until the log is known here.
    fn remember_early_graft(&mut self, link: LinkId, log: Log) {
        if let Some(requester) = self.links.get_mut(&link)
            && requester.early_grafts.len() < EARLY_GRAFTS_MAX
        {
            requester.early_grafts.insert(log);
        }
    }

    /// Continues serving every link whose window has room.
    pub(super) fn pump_all(&mut self) {
        let requesters: Vec<LinkId> = self
            .links
            .iter()
            .filter(|(_, link)| link.serving.has_requests())
            .map(|(id, _)| *id)
            .collect();
        for link in requesters {
            self.pump(link);
        }
    }

    /// Answers a link's requests until none is left, its window is full, or a response has to wait for the disk.
    pub(super) fn pump(&mut self, id: LinkId) {
        let window = self.limits.range_window_bytes;
        loop {
            let Some(link) = self.links.get_mut(&id) else { return };
            if link.serving.queued_bytes >= window {
                return;
            }
            let Some(active) = link.serving.resume_or_start() else { return };
            if active.is_reading {
                return;
            }

            if active.next > active.to {
                // None of the range is stored here.
                self.send_range(id, active, &[]);
                continue;
            }

            let window_left = window.saturating_sub(active.sent_bytes).max(1);
            let bytes_max = READ_BYTES_MAX.min(window_left);
            match self.in_memory(active, bytes_max) {
                Some(entries) => self.send_range(id, active, &entries),
                None => self.read_range(id, active, bytes_max),
            }
        }
    }

    /// The next events of a response, up to `bytes_max`, or `None` if the first of them is no longer in memory.
    fn in_memory(&self, active: ActiveRange, bytes_max: usize) -> Option<Vec<Entry>> {
        let tail = &self.logs.get(&active.log)?.tail;
        let first_cached = tail.front()?.event.seq;
        let skip = usize::try_from(active.next.checked_sub(first_cached)?).ok()?;

        // Even empty events have a cost, so more than this many can't fit and need not be cloned.
        let events_max = bytes_max / EVENT_OVERHEAD_BYTES + 1;
        let entries: Vec<Entry> = tail
            .iter()
            .skip(skip)
            .take_while(|entry| entry.event.seq <= active.to)
            .take(events_max)
            .cloned()
            .collect();
        chunks(&entries, bytes_max).next().map(<[Entry]>::to_vec)
    }

    /// Asks the disk for the next events of a response. They arrive in [`Self::read_done`].
    fn read_range(&mut self, id: LinkId, active: ActiveRange, bytes_max: usize) {
        // Even tokens tell the core that a read belongs to the broadcast layer.
        self.last_read += 2;
        let token = ReadToken(self.last_read);
        self.reads.insert(token, id);
        if let Some(link) = self.links.get_mut(&id) {
            link.serving.active = Some(ActiveRange { is_reading: true, ..active });
        }

        let ActiveRange { log, next: from, to, .. } = active;
        self.out.push_back(Output::Read(token, Query::Events { log, from, to, bytes_max }));
    }

    /// Handles a completed read of the broadcast layer.
    pub fn read_done(&mut self, token: ReadToken, rows: Rows) {
        let Some(id) = self.reads.remove(&token) else { return };
        let Some(link) = self.links.get_mut(&id) else { return };
        let Some(active) = link.serving.active else { return };
        let active = ActiveRange { is_reading: false, ..active };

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
                self.out.push_back(Output::Log(Severity::Error, message));
                Vec::new()
            }
        };

        self.send_range(id, active, &entries);
        self.pump(id);
    }

    /// Sends entries of a response, one frame per chunk. Without entries, it sends an empty frame that ends the response.
    fn send_range(&mut self, id: LinkId, mut active: ActiveRange, entries: &[Entry]) {
        let window = self.limits.range_window_bytes;
        let mut pieces = chunks(entries, EVENTS_BYTES_MAX);
        let first_or_empty = pieces.next().unwrap_or_default();

        for piece in std::iter::once(first_or_empty).chain(pieces) {
            let cost: usize = piece.iter().map(|entry| entry.event.cost()).sum();
            let base = active.next;
            active.next += piece.len() as u64;
            active.sent_bytes += cost;
            let done = piece.is_empty() || active.next > active.to || active.sent_bytes >= window;

            let Some(link) = self.links.get_mut(&id) else { return };
            link.serving.active = if done { None } else { Some(active) };
            link.serving.queued_bytes += cost;
            link.touched = true;
            self.counts.range_sends += piece.len() as u64;

            let frame = Arc::new(Frame::Range(Range {
                log: active.log,
                base,
                events: piece.iter().map(|entry| entry.event.clone()).collect(),
                chain: piece.last().map_or(0, |entry| entry.chain),
                done,
            }));
            let class = Class::CatchUp;
            self.out.push_back(Output::Send { links: vec![id], class, frame, cost });
            if done {
                return;
            }
        }
    }
}
