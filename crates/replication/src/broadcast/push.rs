//! Pushes new events to all peers that may lack them, and sends control frames.
//!
//! This server pushes both the events that it writes and those that it receives. They are collected
//! during a *tick*, which is one round of inputs, and sent at its end, so that consecutive events
//! of a log share a frame.
//!
//! Pushed events travel on a link's *live* stream (`Class::Live`). The bytes that wait there are
//! counted by `Event::cost` until the driver reports them as written, so that a slow peer's queue
//! stays bounded.

use std::sync::Arc;

use chatty_protocol::types::id::{LinkId, Log};
use chatty_protocol::wire::frame::{Class, EVENTS_BYTES_MAX, Events, Frame};

use super::{Broadcast, SMALL_FRAME_COST};
use crate::io::Output;
use crate::store::Entry;

/// Consecutive events of one log that were applied in this tick, to be pushed at its end.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct PendingPush {
    log: Log,
    entries: Vec<Entry>,
    /// How many servers have relayed the events, including this one. It is 0 for own events.
    hops: u8,
    /// The link on which the events arrived, or `None` if this server wrote them.
    from: Option<LinkId>,
}

impl Broadcast {
    /// Queues an event to be pushed at the end of the tick, in one frame with the previous event if
    /// possible. See [`PendingPush`] for `hops` and `from`.
    pub(super) fn push_later(&mut self, log: Log, entry: Entry, hops: u8, from: Option<LinkId>) {
        if let Some(last) = self.pushing.last_mut()
            && (last.log, last.hops, last.from) == (log, hops, from)
        {
            last.entries.push(entry);
            return;
        }
        self.pushing.push(PendingPush { log, entries: vec![entry], hops, from });
    }

    /// Sends events to the peers that need them, in as many frames as their size requires.
    pub(super) fn push(&mut self, pending: &PendingPush) {
        let links = self.push_targets(pending);
        if links.is_empty() {
            return;
        }

        for chunk in chunks(&pending.entries, EVENTS_BYTES_MAX) {
            let (Some(first), Some(last)) = (chunk.first(), chunk.last()) else { continue };
            let cost = chunk.iter().map(|entry| entry.event.cost()).sum();
            self.counts.payload_sends += (chunk.len() * links.len()) as u64;

            let frame = Frame::Events(Events {
                log: pending.log,
                base: first.event.seq,
                hops: pending.hops,
                events: chunk.iter().map(|entry| entry.event.clone()).collect(),
                chain: last.chain,
            });
            self.send_live(&links, frame, cost);
        }
    }

    /// The links whose peers expect the log from this server, and may lack some of these events.
    fn push_targets(&self, pending: &PendingPush) -> Vec<LinkId> {
        let log = pending.log;
        let Some(last) = pending.entries.last() else { return Vec::new() };
        let Some(state) = self.logs.get(&log) else { return Vec::new() };
        if state.forked {
            return Vec::new();
        }

        let mut targets = Vec::new();
        for (id, link) in &self.links {
            let is_sender = pending.from == Some(*id);
            let is_author = link.is_own(log);
            let has_events = is_sender || is_author || link.has(log) >= last.event.seq;

            // A spare link to another site carries no pushes. A muted peer gets the log elsewhere.
            let expects_pushes = !link.is_spare() && !state.feeding.is_muted(*id);
            if !has_events && expects_pushes {
                targets.push(*id);
            }
        }
        targets
    }

    /// Sends a frame of pushed events. A link whose send queue grows over its limit has that queue
    /// dropped.
    fn send_live(&mut self, links: &[LinkId], frame: Frame, cost: usize) {
        for id in links {
            if let Some(link) = self.links.get_mut(id) {
                link.live_queued += cost;
                link.touched = true; // An announcement can travel with this frame.
            }
        }

        let frame = Arc::new(frame);
        self.out.push_back(Output::Send { links: links.to_vec(), class: Class::Live, frame, cost });

        for id in links {
            let is_over_limit = self
                .links
                .get(id)
                .is_some_and(|link| link.live_queued > self.limits.live_queue_bytes);
            if is_over_limit {
                self.drop_live_queue(*id);
            }
        }
    }

    /// Sends a small frame on a link's control stream, which has priority over events.
    pub(crate) fn send_control(&mut self, link: LinkId, frame: Frame) {
        let frame = Arc::new(frame);
        self.out.push_back(Output::Send {
            links: vec![link],
            class: Class::Control,
            frame,
            cost: SMALL_FRAME_COST,
        });
    }

    /// Records that the driver has written this many bytes of a stream to the network, so that they
    /// no longer count as queued.
    pub fn wrote(&mut self, link: LinkId, class: Class, bytes: usize) {
        let Some(link) = self.links.get_mut(&link) else { return };
        match class {
            Class::Live => link.live_queued = link.live_queued.saturating_sub(bytes),
            Class::CatchUp => link.serving.wrote(bytes),
            Class::Control | Class::Presence => {}
        }
    }
}

/// Splits entries into chunks of at most `bytes_max` bytes. An entry that is larger than that gets
/// a chunk of its own.
pub(super) fn chunks(entries: &[Entry], bytes_max: usize) -> impl Iterator<Item = &[Entry]> {
    let mut rest = entries;
    std::iter::from_fn(move || {
        if rest.is_empty() {
            return None;
        }

        let (chunk, remaining) = rest.split_at(count_fitting(rest, bytes_max).max(1));
        rest = remaining;
        Some(chunk)
    })
}

/// How many of the first entries fit in `bytes_max` bytes.
fn count_fitting(entries: &[Entry], bytes_max: usize) -> usize {
    let mut bytes = 0;
    for (index, entry) in entries.iter().enumerate() {
        bytes += entry.event.cost();
        if bytes > bytes_max {
            return index;
        }
    }
    entries.len()
}
