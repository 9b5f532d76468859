//! Pushes new events to all peers that may lack them, and sends control frames.

use std::sync::Arc;

use chatty_protocol::types::id::{LinkId, Log};
use chatty_protocol::wire::frame::{Class, EVENTS_BYTES_MAX, Events, Frame};

use super::Broadcast;
use crate::io::Output;
use crate::store::Entry;

/// Events applied in this tick, to be pushed at its end.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct PendingPush {
    log: Log,
    entries: Vec<Entry>,
    hops: u8,
    from: Option<LinkId>,
}

impl Broadcast {
    pub(super) fn push_later(&mut self, log: Log, entry: Entry, hops: u8, from: Option<LinkId>) {
        if let Some(last) = self.pushing.last_mut()
            && (last.log, last.hops, last.from) == (log, hops, from)
        {
            last.entries.push(entry);
            return;
        }
        self.pushing.push(PendingPush { log, entries: vec![entry], hops, from });
    }

    pub(super) fn push(&mut self, pushing: &PendingPush) {
        let PendingPush { log, entries, hops, from } = pushing;
        let Some(last) = entries.last() else { return };
        let Some(state) = self.logs.get(log) else { return };
        if state.forked {
            return;
        }

        let links: Vec<LinkId> = self
            .links
            .iter()
            .filter(|(id, link)| {
                Some(**id) != *from
                    && !state.feeding.is_muted(**id)
                    && !link.is_spare()
                    && link.peer.origin != log.origin
                    && link.has(*log) < last.event.seq
            })
            .map(|(id, _)| *id)
            .collect();

        if links.is_empty() {
            return;
        }

        for chunk in chunks(entries, EVENTS_BYTES_MAX) {
            let (Some(first), Some(last)) = (chunk.first(), chunk.last()) else { continue };
            let cost = chunk.iter().map(|entry| entry.event.cost()).sum();
            self.counts.payload_sends += (chunk.len() * links.len()) as u64;
            let frame = Frame::Events(Events {
                log: *log,
                base: first.event.seq,
                hops: *hops,
                events: chunk.iter().map(|entry| entry.event.clone()).collect(),
                chain: last.chain,
            });
            self.send_live(&links, frame, cost);
        }
    }

    fn send_live(&mut self, links: &[LinkId], frame: Frame, cost: usize) {
        for id in links {
            if let Some(link) = self.links.get_mut(id) {
                link.live_queued += cost;
                link.touched = true;
            }
        }

        let frame = Arc::new(frame);
        self.out.push_back(Output::Send { links: links.to_vec(), class: Class::Live, frame, cost });
        for id in links {
            let full = self
                .links
                .get(id)
                .is_some_and(|link| link.live_queued > self.limits.live_queue_bytes);
            if full {
                self.overflow(*id);
            }
        }
    }

    pub(crate) fn send_control(&mut self, link: LinkId, frame: Frame) {
        let frame = Arc::new(frame);
        self.out.push_back(Output::Send {
            links: vec![link],
            class: Class::Control,
            frame,
            cost: 64,
        });
    }

    /// Records that this many bytes of a class were written to the network.
    pub fn wrote(&mut self, link: LinkId, class: Class, bytes: usize) {
        let Some(link) = self.links.get_mut(&link) else { return };
        match class {
            Class::Live => link.live_queued = link.live_queued.saturating_sub(bytes),
            Class::CatchUp => link.serving.wrote(bytes),
            Class::Control | Class::Presence => {}
        }
    }
}

/// Splits entries into chunks of at most `bytes_max` bytes, with at least one entry each.
pub(super) fn chunks(entries: &[Entry], bytes_max: usize) -> impl Iterator<Item = &[Entry]> {
    let mut rest = entries;
    std::iter::from_fn(move || {
        let mut bytes = 0;
        let fits = rest
            .iter()
            .take_while(|entry| {
                bytes += entry.event.cost();
                bytes <= bytes_max
            })
            .count();
        if rest.is_empty() {
            return None;
        }

        let (piece, more) = rest.split_at(fits.max(1));
        rest = more;
        Some(piece)
    })
}
