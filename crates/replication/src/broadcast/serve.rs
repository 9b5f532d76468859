//! Answers a peer's `Want`, which requests a range of one log's events. A `Want` can also ask this
//! server to push the log from now on, which is called a *graft*.
//!
//! The response is a series of `Range` frames. Recent events come from memory and older ones from
//! disk, so a request is answered even if its events have left the cache.
//!
//! Each link gets one response at a time, and its other requests wait in a queue. A response ends
//! after about one *window* of bytes (`Limits::range_window_bytes`), and the peer must then ask for
//! the rest. Nothing more is sent while a full window is waiting for the network. To *pump* a link
//! is to send it as much as these limits allow.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::EVENT_OVERHEAD_BYTES;
use chatty_protocol::types::id::{LinkId, Log, ReadToken};
use chatty_protocol::wire::frame::{Class, EVENTS_BYTES_MAX, Push, Range, Want};

use super::push::chunks;
use super::{Broadcast, Entry, Frame, Output};
use crate::io::Severity;
use crate::store::{Query, Rows};

/// The maximum number of grafts that are remembered per link for logs that are not known here yet.
/// Further grafts are ignored. The peer requests those logs again once they are announced.
const EARLY_GRAFTS_MAX: usize = 1024;
/// The maximum bytes of events read from disk or memory at once, for several frames.
const READ_BYTES_MAX: usize = 256 * 1024;

/// The requests that one link's peer has sent, and the progress of answering them.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct ServeQueue {
    /// The sequence numbers that are requested of each log. A new request for a log replaces the
    /// queued one.
    pub(super) queue: BTreeMap<Log, RangeInclusive<u64>>,
    /// The response that is in progress.
    active: Option<Response>,
    /// The bytes of responses that are still waiting for the network.
    queued_bytes: usize,
}

/// A response that is being sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Response {
    log: Log,
    /// The sequence number of the next event to send.
    next: u64,
    /// The sequence number of the last event to send.
    to: u64,
    /// The size of the events that this response has sent so far.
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

    /// Returns a copy of the response in progress, after starting one for a queued request if
    /// necessary. Returns `None` if there is nothing to answer.
    fn resume_or_start(&mut self) -> Option<Response> {
        if self.active.is_none() {
            let (log, requested) = self.queue.pop_first()?;
            let (next, to) = requested.into_inner();
            self.active = Some(Response { log, next, to, sent_bytes: 0, is_reading: false });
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
            // The log is unknown here. Either an earlier run of this server announced it, or the
            // peer linked to the log's author before this server did.
            if push == Push::Start {
                self.remember_early_graft(link, log);
            }
            return Ok(());
        };

        if push == Push::Start && !bug!(UnmarkedGraft) {
            // Push the log to this peer from now on.
            state.feeding.unmute(link);
        }

        // A request with an empty range is only a graft. A forked log is not served.
        if to < from || state.forked {
            return Ok(());
        }

        let to = to.min(state.held());
        if let Some(requester) = self.links.get_mut(&link) {
            requester.serving.queue.insert(log, from..=to);
        }
        self.pump(link);
        Ok(())
    }

    /// Remembers a peer's graft of a log that is not known here yet.
    fn remember_early_graft(&mut self, link: LinkId, log: Log) {
        if let Some(requester) = self.links.get_mut(&link)
            && requester.early_grafts.len() < EARLY_GRAFTS_MAX
        {
            requester.early_grafts.insert(log);
        }
    }

    /// Pumps every link that has unanswered requests.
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

    /// Answers a link's requests until none is left, its window is full, or a response has to wait
    /// for the disk.
    pub(super) fn pump(&mut self, id: LinkId) {
        let window = self.limits.range_window_bytes;
        loop {
            let Some(link) = self.links.get_mut(&id) else { return };
            if link.serving.queued_bytes >= window {
                return;
            }
            let Some(response) = link.serving.resume_or_start() else { return };
            if response.is_reading {
                return;
            }

            if response.next > response.to {
                // This server holds none of the requested events, so it sends an empty response.
                self.send_range(id, response, &[]);
                continue;
            }

            let window_left = window.saturating_sub(response.sent_bytes).max(1);
            let bytes_max = READ_BYTES_MAX.min(window_left);
            match self.cached_entries(response, bytes_max) {
                Some(entries) => self.send_range(id, response, &entries),
                // This sets `is_reading`, which ends the loop.
                None => self.read_range(id, response, bytes_max),
            }
        }
    }

    /// The next events of a response, up to `bytes_max`, or `None` if the first of them is no
    /// longer in memory.
    fn cached_entries(&self, response: Response, bytes_max: usize) -> Option<Vec<Entry>> {
        let tail = &self.logs.get(&response.log)?.tail;
        let first_cached_seq = tail.front()?.event.seq;
        let start_index = usize::try_from(response.next.checked_sub(first_cached_seq)?).ok()?;

        // Every event counts as at least `EVENT_OVERHEAD_BYTES`, so more than this many can't fit
        // and need not be cloned.
        let events_max = bytes_max / EVENT_OVERHEAD_BYTES + 1;
        let entries: Vec<Entry> = tail
            .iter()
            .skip(start_index)
            .take_while(|entry| entry.event.seq <= response.to)
            .take(events_max)
            .cloned()
            .collect();

        let fitting = chunks(&entries, bytes_max).next()?;
        Some(fitting.to_vec())
    }

    /// Asks the disk for the next events of a response. They arrive in [`Self::read_done`].
    fn read_range(&mut self, id: LinkId, response: Response, bytes_max: usize) {
        // The broadcast layer's tokens are even numbers, which is how the core routes their results
        // here.
        self.last_read += 2;
        let token = ReadToken(self.last_read);
        self.reads.insert(token, id);
        if let Some(link) = self.links.get_mut(&id) {
            link.serving.active = Some(Response { is_reading: true, ..response });
        }

        let Response { log, next: from, to, .. } = response;
        self.out.push_back(Output::Read(token, Query::Events { log, from, to, bytes_max }));
    }

    /// Continues the response that was waiting for this read from disk. If the read failed, the
    /// response ends with an empty frame.
    pub fn read_done(&mut self, token: ReadToken, rows: Rows) {
        let Some(id) = self.reads.remove(&token) else { return };
        let Some(link) = self.links.get_mut(&id) else { return };
        let Some(response) = link.serving.active else { return };
        let response = Response { is_reading: false, ..response };

        let entries = match rows {
            Rows::Events(entries) => entries,
            // These are the results of other kinds of queries, or have no events.
            Rows::Page(..)
            | Rows::Since(_)
            | Rows::TooFar(_)
            | Rows::Waiting(..)
            | Rows::Message(_)
            | Rows::Counted(_)
            | Rows::Expiring(_)
            | Rows::Alerts(..)
            | Rows::Audit(_)
            | Rows::Plans(_)
            | Rows::Searched(_)
            | Rows::Activity(_)
            | Rows::Busy
            | Rows::Scrubbed(_) => Vec::new(),
            Rows::Failed(error) => {
                let message =
                    format!("could not read log {} from {}: {error}", response.log, response.next);
                self.out.push_back(Output::Log(Severity::Error, message));
                Vec::new()
            }
        };

        self.send_range(id, response, &entries);
        self.pump(id);
    }

    /// Sends entries of a response, one frame per chunk. Without entries, it sends an empty frame
    /// that ends the response.
    fn send_range(&mut self, id: LinkId, mut response: Response, entries: &[Entry]) {
        let window = self.limits.range_window_bytes;
        let mut remaining = chunks(entries, EVENTS_BYTES_MAX);
        let first_or_empty = remaining.next().unwrap_or_default();

        for chunk in std::iter::once(first_or_empty).chain(remaining) {
            let cost: usize = chunk.iter().map(|entry| entry.event.cost()).sum();
            let base = response.next;
            response.next += chunk.len() as u64;
            response.sent_bytes += cost;
            let done =
                chunk.is_empty() || response.next > response.to || response.sent_bytes >= window;

            let Some(link) = self.links.get_mut(&id) else { return };
            link.serving.active = if done { None } else { Some(response) };
            link.serving.queued_bytes += cost;
            link.touched = true; // An announcement can travel with this frame.
            self.counts.range_sends += chunk.len() as u64;

            let frame = Arc::new(Frame::Range(Range {
                log: response.log,
                base,
                events: chunk.iter().map(|entry| entry.event.clone()).collect(),
                chain: chunk.last().map_or(0, |entry| entry.chain),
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
