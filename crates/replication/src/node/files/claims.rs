//! Tells peers which files this server holds.
//!
//! Claims go through the broadcast layer's control queue, which orders them with rosters and marks.
//! A new link gets the list of all whole files one frame at a time, each when the peer asks for it.
//! The list can have megabytes, and would otherwise delay acknowledgements and pings.
//!
//! Another site first gets hashes of ranges of the list. Where they match its own list of live files, the keys are not sent.

use std::ops::Bound;
use std::time::Duration;

use chatty_protocol::types::file::FileKey;
use chatty_protocol::types::id::LinkId;
use chatty_protocol::types::setting_table::FILES_LIMIT_MAX;
use chatty_protocol::types::time::Time;
use chatty_protocol::wire::frame::{FILE_KEYS_MAX, FILES_FROM, FileClaims, FileRange, Frame};

use super::FileLedger;
use crate::node::Node;

/// The shortest interval between reports of what the fetcher has received.
const FETCH_REPORT_GAP: Duration = Duration::from_secs(1);

/// How many keys one hash covers, and one frame lists for another site.
const RANGE_KEYS: usize = 256;

fn hash(keys: &[FileKey]) -> u64 {
    chatty_protocol::types::event::first_eight(&blake3::hash(&chatty_protocol::types::to_bytes(
        &keys,
    )))
}

impl FileLedger {
    /// Whether a link still lacks a part of the list of whole files.
    pub(crate) fn is_listing(&self, link: LinkId) -> bool {
        self.listings.contains_key(&link)
    }

    /// The next part of a link's list. The newest files are first, since users wait for those.
    fn next_listed(&mut self, link: LinkId) -> Option<FileClaims> {
        let below = self.listings.remove(&link)?;
        let known = self.known_ranges.get(&link).map_or(&[][..], Vec::as_slice);
        let is_known = |key: &FileKey| {
            known
                .get(known.partition_point(|range| range.last < *key))
                .is_some_and(|range| range.first <= *key)
        };
        let mut keys = self
            .own
            .whole
            .range((Bound::Unbounded, below))
            .rev()
            .copied()
            .filter(|key| !is_known(key));
        let count = if self.remote.contains_key(&link) { RANGE_KEYS } else { FILE_KEYS_MAX };
        let whole: Vec<FileKey> = keys.by_ref().take(count).collect();
        let has_more = keys.next().is_some();
        if let Some(last) = whole.last().filter(|_| has_more) {
            self.listings.insert(link, Bound::Excluded(*last));
        }
        Some(FileClaims { whole, has_more, ..FileClaims::default() })
    }

    /// What has changed since the last call.
    fn take_new_claims(&mut self, now: Time) -> Vec<FileClaims> {
        let changed: Vec<_> = std::mem::take(&mut self.unannounced).into_iter().collect();
        let mut claims = in_frames(&changed, |keys| {
            let (whole, gone) = keys.into_iter().partition(|key| self.own.whole.contains(key));
            FileClaims { whole, gone, ..FileClaims::default() }
        });
        let uploads = std::mem::take(&mut self.unannounced_uploads);
        claims.extend(in_frames(&uploads, |receiving| FileClaims {
            receiving,
            ..Default::default()
        }));
        if !self.unannounced_fetches.is_empty() && now >= self.fetch_report_at {
            self.fetch_report_at = now + FETCH_REPORT_GAP;
            let fetches: Vec<_> =
                std::mem::take(&mut self.unannounced_fetches).into_iter().collect();
            claims.extend(in_frames(&fetches, |fetched| FileClaims {
                fetched,
                ..Default::default()
            }));
        }
        claims
    }
}

fn in_frames<T: Clone>(items: &[T], frame: impl Fn(Vec<T>) -> FileClaims) -> Vec<FileClaims> {
    items.chunks(FILE_KEYS_MAX).map(|chunk| frame(chunk.to_vec())).collect()
}

impl Node {
    /// Starts telling a new link which files this server holds.
    pub(in crate::node) fn list_files(&mut self, link: LinkId) {
        let is_remote = self.broadcast.is_remote(link);
        let ledger = &mut self.broadcast.files;
        if is_remote {
            ledger.set_remote(link, false);
        }
        if !ledger.own.whole.is_empty()
            && self.links.get(&link).is_some_and(|peer| peer.minor >= FILES_FROM)
        {
            ledger.listings.insert(link, Bound::Unbounded);
            if !is_remote || ledger.own.whole.len() < RANGE_KEYS {
                return self.continue_listing(link);
            }
            let keys: Vec<_> = ledger.own.whole.iter().copied().collect();
            let ranges = keys.chunks(RANGE_KEYS).filter_map(|keys| {
                Some(FileRange { first: *keys.first()?, last: *keys.last()?, hash: hash(keys) })
            });
            self.broadcast.send_control(link, Frame::FileRanges(ranges.collect()));
        }
    }

    /// Takes the ranges that match the live files as claimed, and confirms them.
    pub(in crate::node) fn on_file_ranges(
        &mut self,
        now: Time,
        link: LinkId,
        mut ranges: Vec<FileRange>,
    ) {
        ranges.truncate(FILES_LIMIT_MAX as usize / RANGE_KEYS + 1);
        ranges.retain(|range| {
            let live = self.broadcast.files.live.range(range.first..).map(|(key, _)| *key);
            let whole: Vec<_> =
                live.take_while(|key| *key <= range.last).take(RANGE_KEYS).collect();
            let matches = hash(&whole) == range.hash;
            if matches {
                self.on_file_claims(now, link, &FileClaims { whole, ..FileClaims::default() });
            }
            matches
        });
        self.broadcast.send_control(link, Frame::KnownFileRanges(ranges));
    }

    pub(in crate::node) fn on_known_file_ranges(&mut self, link: LinkId, ranges: Vec<FileRange>) {
        self.broadcast.files.known_ranges.insert(link, ranges);
        self.continue_listing(link);
    }

    fn continue_listing(&mut self, link: LinkId) {
        if let Some(claims) = self.broadcast.files.next_listed(link) {
            self.broadcast.send_control(link, Frame::Files(claims));
        }
    }

    /// Tells all links what has changed.
    pub(in crate::node) fn send_new_file_claims(&mut self, now: Time) {
        for claims in self.broadcast.files.take_new_claims(now) {
            self.membership.on_files_fetched(now, &claims.fetched);
            for (link, _) in self.links.iter().filter(|(_, peer)| peer.minor >= FILES_FROM) {
                self.broadcast.send_control(*link, Frame::Files(claims.clone()));
            }
        }
    }

    pub(in crate::node) fn on_file_claims(&mut self, now: Time, link: LinkId, claims: &FileClaims) {
        let Some(peer) = self.links.get(&link) else { return };
        self.broadcast.files.receive(now, link, peer, claims);
        self.membership.on_files_fetched(now, &claims.fetched);
        if claims.has_more {
            let request = FileClaims { wants_more: true, ..FileClaims::default() };
            self.broadcast.send_control(link, Frame::Files(request));
        }
        if claims.wants_more {
            self.continue_listing(link);
        }
    }
}
