//! Builds the *claims* by which this server tells its peers which files it holds *whole*, with all
//! bytes on disk. `node/files.rs` sends them.
//!
//! A new link gets a *listing* of the keys of all whole files, and from then on only the changes.
//! The listing is sent one frame at a time, each when the peer asks for it. It can have megabytes,
//! and would otherwise delay the acknowledgements and pings that share the link's control stream.
//!
//! A peer at another site can skip most of the listing. This server splits its sorted keys into
//! *ranges*, and first sends only a hash of each. The peer knows the keys of its own *live* files,
//! whose messages it has. It confirms each range in which those keys have the same hash, and the
//! listing leaves the confirmed ranges out.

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

/// The shortest interval between reports of how many bytes this server has fetched. The reports
/// show its peers that copying makes progress.
const FETCH_REPORT_GAP: Duration = Duration::from_secs(1);

/// The number of keys in a range. A frame of a listing for another site has at most this many too.
const RANGE_KEYS: usize = 256;

/// The most ranges that a server can have, with the highest possible limit on the number of files.
pub(crate) const RANGES_MAX: usize = FILES_LIMIT_MAX as usize / RANGE_KEYS + 1;

/// The 8-byte hash by which two servers compare the keys in a range.
fn hash_keys(keys: &[FileKey]) -> u64 {
    first_eight(&blake3::hash(&to_bytes(&keys)))
}

impl FileLedger {
    /// Starts a link's listing, unless this server has no whole files. Returns whether it started.
    pub(crate) fn start_listing(&mut self, link: LinkId) -> bool {
        let has_files = !self.own.whole.is_empty();
        if has_files {
            self.listings.insert(link, Bound::Unbounded);
        }
        has_files
    }

    /// Splits the keys of the whole files into hashed ranges. Returns `None` if there are too few
    /// files to fill one range.
    pub(crate) fn whole_ranges(&self) -> Option<Vec<FileRange>> {
        if self.own.whole.len() < RANGE_KEYS {
            return None;
        }

        let all_keys: Vec<_> = self.own.whole.iter().copied().collect();
        let ranges = all_keys.chunks(RANGE_KEYS).filter_map(|keys| {
            Some(FileRange { first: *keys.first()?, last: *keys.last()?, hash: hash_keys(keys) })
        });
        Some(ranges.collect())
    }

    /// Returns the keys of the live files in a peer's range if they match its hash, which means
    /// that the peer holds exactly those files whole. Returns `None` otherwise.
    pub(crate) fn matching_files(&self, range: &FileRange) -> Option<Vec<FileKey>> {
        let live = self.live.range(range.first..).map(|(key, _)| *key);
        let keys: Vec<_> = live.take_while(|key| *key <= range.last).take(RANGE_KEYS).collect();
        (hash_keys(&keys) == range.hash).then_some(keys)
    }

    /// Records the ranges that a peer has confirmed. Its listing leaves them out.
    pub(crate) fn set_known_ranges(&mut self, link: LinkId, ranges: Vec<FileRange>) {
        self.known_ranges.insert(link, ranges);
    }

    /// Whether a link still lacks a part of the list of whole files.
    pub(crate) fn is_listing(&self, link: LinkId) -> bool {
        self.listings.contains_key(&link)
    }

    /// Takes the next frame of a link's listing, or returns `None` if the link has no listing in
    /// progress. The newest files, which have the highest keys, come first, since users wait for
    /// those.
    pub(crate) fn next_listed(&mut self, link: LinkId) -> Option<FileClaims> {
        let upper_bound = self.listings.remove(&link)?;
        let known = self.known_ranges.get(&link).map(Vec::as_slice).unwrap_or_default();
        let newest_first = self.own.whole.range((Bound::Unbounded, upper_bound)).rev().copied();
        let mut keys = newest_first.filter(|key| !is_in_ranges(known, *key));

        let is_remote = self.remote_routes.contains_key(&link);
        let keys_max = if is_remote { RANGE_KEYS } else { FILE_KEYS_MAX };
        let whole: Vec<FileKey> = keys.by_ref().take(keys_max).collect();

        // The listing was removed above. If keys remain, it continues below the last one sent.
        let has_more = keys.next().is_some();
        if has_more && let Some(last) = whole.last() {
            self.listings.insert(link, Bound::Excluded(*last));
        }
        Some(FileClaims { whole, has_more, ..FileClaims::default() })
    }

    /// Takes the frames that announce what has changed since the last call: whole files, uploads
    /// and fetched bytes.
    pub(crate) fn take_new_claims(&mut self, now: Time) -> Vec<FileClaims> {
        // Each changed file is announced by its current state: as whole, or else as gone.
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
    // Only the first range that doesn't end before `key` can contain it.
    let index = ranges.partition_point(|range| range.last < key);
    ranges.get(index).is_some_and(|range| range.first <= key)
}

/// Splits `items` into chunks that fit in a frame, and turns each chunk into a frame with `build`.
fn in_frames<T: Clone>(items: &[T], build: impl Fn(Vec<T>) -> FileClaims) -> Vec<FileClaims> {
    items.chunks(FILE_KEYS_MAX).map(|chunk| build(chunk.to_vec())).collect()
}
