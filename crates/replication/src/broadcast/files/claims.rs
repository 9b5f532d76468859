//! Announces to peers which files this server holds.
//!
//! Claims go through the broadcast layer's control queue, which orders them with rosters and marks.
//! A new link gets a *listing* of all whole files, one frame at a time, each when the peer asks for it.
//! The list can have megabytes, and would otherwise delay acknowledgements and pings.
//!
//! A server at another site first gets a hash for each range of the list. It confirms the ranges that match its own
//! list of live files, and the listing leaves those out.

use std::ops::Bound;
use std::time::Duration;

use chatty_protocol::types::event::first_eight;
use chatty_protocol::types::file::FileKey;
use chatty_protocol::types::id::LinkId;
use chatty_protocol::types::setting_table::FILES_LIMIT_MAX;
use chatty_protocol::types::time::Time;
use chatty_protocol::types::to_bytes;
use chatty_protocol::wire::frame::{FILE_KEYS_MAX, FileClaims, FileRange};

use super::FileLedger;

/// The shortest interval between reports of what the fetcher has received.
const FETCH_REPORT_GAP: Duration = Duration::from_secs(1);

/// How many keys one hash covers, and one frame lists for another site.
const RANGE_KEYS: usize = 256;

/// The most ranges that a server can have.
pub(crate) const RANGES_MAX: usize = FILES_LIMIT_MAX as usize / RANGE_KEYS + 1;

fn hash(keys: &[FileKey]) -> u64 {
    first_eight(&blake3::hash(&to_bytes(&keys)))
}

impl FileLedger {
    /// Starts listing the whole files for a link. Returns false if there are none.
    pub(crate) fn start_listing(&mut self, link: LinkId) -> bool {
        let has_files = !self.own.whole.is_empty();
        if has_files {
            self.listings.insert(link, Bound::Unbounded);
        }
        has_files
    }

    /// The whole files as hashed ranges, which spare a slow link most of the list. `None` if the list is short anyway.
    pub(crate) fn whole_ranges(&self) -> Option<Vec<FileRange>> {
        if self.own.whole.len() < RANGE_KEYS {
            return None;
        }

        let keys: Vec<_> = self.own.whole.iter().copied().collect();
        let ranges = keys.chunks(RANGE_KEYS).filter_map(|keys| {
            Some(FileRange { first: *keys.first()?, last: *keys.last()?, hash: hash(keys) })
        });
        Some(ranges.collect())
    }

    /// The live files in a peer's range, if they are exactly those that the peer has hashed.
    pub(crate) fn matching_files(&self, range: &FileRange) -> Option<Vec<FileKey>> {
        let live = self.live.range(range.first..).map(|(key, _)| *key);
        let keys: Vec<_> = live.take_while(|key| *key <= range.last).take(RANGE_KEYS).collect();
        (hash(&keys) == range.hash).then_some(keys)
    }

    /// Records the ranges that a peer has confirmed. Its listing leaves them out.
    pub(crate) fn set_known_ranges(&mut self, link: LinkId, ranges: Vec<FileRange>) {
        self.known_ranges.insert(link, ranges);
    }

    /// Whether a link still lacks a part of the list of whole files.
    pub(crate) fn is_listing(&self, link: LinkId) -> bool {
        self.listings.contains_key(&link)
    }

    /// The next part of a link's listing, or `None` if it has none in progress. The newest files are first, since
    /// users wait for those.
    pub(crate) fn next_listed(&mut self, link: LinkId) -> Option<FileClaims> {
        let upper_bound = self.listings.remove(&link)?;
        let known = self.known_ranges.get(&link).map_or(&[][..], Vec::as_slice);
        let newest_first = self.own.whole.range((Bound::Unbounded, upper_bound)).rev().copied();
        let mut keys = newest_first.filter(|key| !is_in_ranges(known, *key));

        let count = if self.remote.contains_key(&link) { RANGE_KEYS } else { FILE_KEYS_MAX };
        let whole: Vec<FileKey> = keys.by_ref().take(count).collect();
        let has_more = keys.next().is_some();
        if has_more && let Some(last) = whole.last() {
            self.listings.insert(link, Bound::Excluded(*last));
        }
        Some(FileClaims { whole, has_more, ..FileClaims::default() })
    }

    /// Takes the frames that announce what has changed since the last call: whole files, uploads and fetched bytes.
    pub(crate) fn take_new_claims(&mut self, now: Time) -> Vec<FileClaims> {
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

/// Whether one of `ranges`, which are in ascending order, contains `key`.
fn is_in_ranges(ranges: &[FileRange], key: FileKey) -> bool {
    let index = ranges.partition_point(|range| range.last < key);
    ranges.get(index).is_some_and(|range| range.first <= key)
}

/// Splits `items` into pieces that fit in a frame, and builds each frame with `frame`.
fn in_frames<T: Clone>(items: &[T], frame: impl Fn(Vec<T>) -> FileClaims) -> Vec<FileClaims> {
    items.chunks(FILE_KEYS_MAX).map(|chunk| frame(chunk.to_vec())).collect()
}
