//! The file ledger: which files exist, and which servers hold them whole.
//!
//! The bytes are the driver's business. It reports what is on this disk, and asks what to fetch.
//! Each server tells its peers the same on the control stream: everything on a new link, and then
//! the changes. What a peer has claimed is forgotten with its link.
//!
//! - `files/claims.rs`: telling the peers
//! - `files/copies.rs`: counting copies

mod claims;
mod copies;

pub(crate) use claims::RANGES_MAX;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::time::Duration;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::Identity;
use chatty_protocol::types::file::FileKey;
use chatty_protocol::types::id::{AccountId, EventId, LinkId, Mid, RoomId, ServerName};
use chatty_protocol::types::message::MessageRef;
use chatty_protocol::types::time::Time;
use chatty_protocol::wire::frame::{FileClaims, FileRange};

use crate::io::Peer;
use crate::store::files::FileRow;

/// How often an upload in progress is announced.
const UPLOAD_REPEAT: Duration = Duration::from_secs(2);
/// An upload counts as in progress for this long after a piece arrived. A piece takes a minute at
/// 70 kbit/s.
const UPLOAD_LASTS: Duration = Duration::from_secs(60);

/// How long the server at the carrier has to fetch a piece from another site, before this one does so itself.
const SPARE_AFTER: Duration = Duration::from_mins(10);

/// What one server holds.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
struct Holdings {
    /// The files that are whole on its disk.
    whole: BTreeSet<FileKey>,
    /// When it last announced that a client is uploading each file to it.
    uploads: BTreeMap<FileKey, Time>,
}

impl Holdings {
    fn is_receiving(&self, now: Time, key: FileKey) -> bool {
        self.uploads.get(&key).is_some_and(|at| now.since(*at) < UPLOAD_LASTS)
    }

    fn apply(&mut self, now: Time, claims: &FileClaims) {
        self.whole.extend(&claims.whole);
        claims.gone.iter().for_each(|key| _ = self.whole.remove(key));
        self.uploads.extend(claims.receiving.iter().map(|key| (*key, now)));
        self.uploads.retain(|key, at| now.since(*at) < UPLOAD_LASTS && !self.whole.contains(key));
    }
}

/// A file that this server lacks and can get.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WantedFile {
    /// Its message.
    pub message: Identity,
    /// The linked servers that hold it whole, or else those to which it is being uploaded.
    pub sources: Vec<ServerName>,
    /// Whether the sources hold it whole.
    pub is_whole: bool,
    /// Whether the sources are at another site.
    pub is_remote: bool,
}

/// Totals over the files whose messages this server has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct FileTotals {
    /// The number of files, including incomplete ones.
    pub files: usize,
    /// Their declared size.
    pub bytes: u64,
    /// How many of them this server lacks, although a linked server holds them whole.
    pub to_fetch: usize,
    /// How many of them neither this server nor a linked one holds whole.
    pub incomplete: usize,
    /// How many of them stay at other sites until a user reads them. These are not in `to_fetch`.
    pub elsewhere: usize,
}

/// The number and the declared size of some files.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
#[non_exhaustive]
pub struct Usage {
    pub files: usize,
    pub bytes: u64,
}

/// The files of the cluster, as far as this server knows.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct FileLedger {
    /// The files whose messages are in a timeline on this disk.
    live: BTreeMap<FileKey, (Identity, FileRow)>,
    /// The same files, by conversation and time.
    by_room: BTreeSet<(RoomId, MessageRef)>,
    /// The live files that are not whole here.
    missing: BTreeSet<FileKey>,
    /// Each account's live files in each conversation.
    usage: BTreeMap<(AccountId, RoomId), Usage>,
    total_bytes: u64,
    /// The files in this server's log that are not on disk yet, by sequence number.
    reserved: BTreeMap<u64, (AccountId, u64)>,
    /// The bytes that still fit on this disk, once the driver has reported them.
    #[doc(hidden)]
    pub free_bytes: Option<u64>,
    own: Holdings,
    peers: BTreeMap<LinkId, (Peer, Holdings)>,
    /// The links that lack a part of the list of whole files, and the keys that are left.
    listings: BTreeMap<LinkId, Bound<FileKey>>,
    /// The live files that clients have completed here in this run. Replicated ones may be dropped.
    uploaded: BTreeSet<FileKey>,
    /// The files whose holding changed since it was last announced.
    unannounced: BTreeSet<FileKey>,
    unannounced_uploads: Vec<FileKey>,
    /// The bytes fetched of each file since the last report, and when the next may be sent.
    unannounced_fetches: BTreeMap<FileKey, u64>,
    fetch_report_at: Time,
    /// Files that are no longer live, until the driver takes them.
    removed: Vec<Identity>,
    /// The links to other sites, and whether each is a carrier.
    remote: BTreeMap<LinkId, bool>,
    /// The parts of each link's list that its peer knows already.
    known_ranges: BTreeMap<LinkId, Vec<FileRange>>,
    /// From when files are fetched over spare links.
    spares_from: Time,
    /// Whether files are fetched from other sites only for readers.
    is_on_demand: bool,
    version: u64,
}

impl FileLedger {
    pub(crate) fn new(rows: &[(Identity, FileRow)]) -> Self {
        let mut ledger = Self::default();
        rows.iter().for_each(|(message, row)| ledger.set_row(*message, Some(*row)));
        ledger
    }

    /// Applies a committed batch, after which this server's log is on disk up to `own_upto`.
    #[doc(hidden)]
    pub fn committed(&mut self, rows: &BTreeMap<Identity, Option<FileRow>>, own_upto: u64) {
        self.reserved.retain(|seq, _| *seq > own_upto);
        rows.iter().for_each(|(message, row)| self.set_row(*message, *row));
    }

    fn set_row(&mut self, message: Identity, row: Option<FileRow>) {
        let key = FileKey::of(&message);
        let old = match row {
            Some(row) => {
                self.by_room.insert((message.room, message.into()));
                self.live.insert(key, (message, row))
            }
            None => {
                self.removed.push(message);
                self.by_room.remove(&(message.room, message.into()));
                self.live.remove(&key)
            }
        };

        let Usage { files: count, bytes } =
            self.usage.entry((message.account, message.room)).or_default();
        *count = *count + usize::from(row.is_some()) - usize::from(old.is_some());

        let old = old.map_or(0, |(_, row)| row.bytes);
        let new = row.map_or(0, |row| row.bytes);
        for sum in [bytes, &mut self.total_bytes] {
            *sum = sum.saturating_add(new).saturating_sub(old);
        }
        if *count == 0 {
            self.usage.remove(&(message.account, message.room));
        }
        self.changed(key);
    }

    fn changed(&mut self, key: FileKey) {
        let is_live = self.live.contains_key(&key);
        let is_whole = self.is_whole(key);
        if is_live && !is_whole {
            self.missing.insert(key);
        } else {
            self.missing.remove(&key);
        }

        if !is_live || !is_whole {
            self.uploaded.remove(&key);
        }
        self.version += 1;
    }

    /// Counts a file whose message is not on disk yet.
    #[doc(hidden)]
    pub fn reserve(&mut self, seq: u64, account: AccountId, bytes: u64) {
        if !bug!(UnsavedFilesFree) {
            self.reserved.insert(seq, (account, bytes));
        }
    }

    /// The declared bytes of an account's files, or of all files.
    #[doc(hidden)]
    pub fn used_bytes(&self, account: Option<AccountId>) -> u64 {
        let stored =
            account.map_or(self.total_bytes, |account| self.usage_in(account, |_| true).bytes);
        let reserved =
            self.reserved.values().filter(|(of, _)| account.is_none_or(|account| account == *of));
        reserved.map(|(_, bytes)| *bytes).fold(stored, u64::saturating_add)
    }

    /// The number of an account's files.
    #[doc(hidden)]
    pub fn count_of(&self, account: AccountId) -> usize {
        let reserved = self.reserved.values().filter(|(of, _)| *of == account).count();
        self.usage_in(account, |_| true).files + reserved
    }

    /// An account's stored files in some conversations.
    #[doc(hidden)]
    pub fn usage_in(&self, account: AccountId, is_counted: impl Fn(RoomId) -> bool) -> Usage {
        let mut total = Usage::default();
        let own = self.usage.range((account, RoomId::new(0))..=(account, RoomId::new(u128::MAX)));
        for (_, usage) in own.filter(|((_, room), _)| is_counted(*room)) {
            total.files += usage.files;
            total.bytes = total.bytes.saturating_add(usage.bytes);
        }
        total
    }

    /// The messages and events of a conversation's files, newest first.
    #[doc(hidden)]
    pub fn newest_in(
        &self,
        room: RoomId,
        before: Option<MessageRef>,
    ) -> impl Iterator<Item = (MessageRef, EventId)> {
        let limit = |bits: u128| MessageRef::new(AccountId::new(bits), Mid::new(bits));
        let files =
            self.by_room.range((room, limit(0))..(room, before.unwrap_or(limit(u128::MAX))));
        files.rev().filter_map(|(room, message)| {
            let (_, row) = self.live.get(&FileKey::of(&message.in_room(*room)))?;
            Some((*message, row.event))
        })
    }

    /// The number of files.
    #[doc(hidden)]
    pub fn count(&self) -> usize {
        self.live.len() + self.reserved.len()
    }

    /// Records whether a file is whole and synced on this disk.
    #[doc(hidden)]
    pub fn set_whole(&mut self, message: &Identity, is_whole: bool) {
        let key = FileKey::of(message);
        let whole = &mut self.own.whole;
        if if is_whole { whole.insert(key) } else { whole.remove(&key) } {
            self.own.uploads.remove(&key);
            self.unannounced.insert(key);
            self.changed(key);
        }
    }

    /// Records that a client has uploaded a part of a file to this server.
    #[doc(hidden)]
    pub fn on_upload(&mut self, now: Time, message: &Identity) {
        let key = FileKey::of(message);
        let is_due = self.own.uploads.get(&key).is_none_or(|at| now.since(*at) >= UPLOAD_REPEAT);
        if is_due && self.missing.contains(&key) {
            self.own.apply(now, &FileClaims { receiving: vec![key], ..FileClaims::default() });
            self.unannounced_uploads.push(key);
        } else if self.is_whole(key) && self.live.contains_key(&key) {
            self.uploaded.insert(key);
        }
    }

    /// Records that this server has fetched this many more bytes of a file.
    #[doc(hidden)]
    pub fn on_fetch(&mut self, message: &Identity, bytes: u64) {
        let fetched = self.unannounced_fetches.entry(FileKey::of(message)).or_default();
        *fetched = fetched.saturating_add(bytes);
    }

    pub(crate) fn receive(&mut self, now: Time, link: LinkId, peer: &Peer, claims: &FileClaims) {
        let (_, held) =
            self.peers.entry(link).or_insert_with(|| (peer.clone(), Holdings::default()));
        held.apply(now, claims);
        let is_carrier_busy = match self.remote.get(&link) {
            Some(_) => claims.whole.iter().chain(&claims.receiving).any(|key| !self.is_whole(*key)),
            None => !claims.fetched.is_empty() && !self.remote.is_empty(),
        };
        if is_carrier_busy {
            self.spares_from = now + SPARE_AFTER;
        }
        self.version += 1;
    }

    /// Records that a link leads to another site.
    pub(crate) fn set_remote(&mut self, link: LinkId, is_carrier: bool) {
        self.remote.insert(link, is_carrier);
        self.version += 1;
    }

    pub(crate) fn set_on_demand(&mut self, is_on_demand: bool) {
        self.version +=
            u64::from(std::mem::replace(&mut self.is_on_demand, is_on_demand) != is_on_demand);
    }

    /// Whether files are fetched from other sites only for readers.
    pub const fn is_on_demand(&self) -> bool {
        self.is_on_demand
    }

    /// Whether only servers at other sites hold a message's file.
    pub fn is_elsewhere(&self, message: &Identity) -> bool {
        self.is_only_remote(FileKey::of(message))
    }

    fn is_only_remote(&self, key: FileKey) -> bool {
        self.is_held(key)
            && !self.is_whole(key)
            && self.peers.iter().all(|(link, (_, held))| {
                self.remote.contains_key(link) || !held.whole.contains(&key)
            })
    }

    pub(crate) fn link_down(&mut self, link: LinkId) {
        self.remote.remove(&link);
        self.known_ranges.remove(&link);
        self.listings.remove(&link);
        if !bug!(ClaimsOutliveLinks) {
            self.version += u64::from(self.peers.remove(&link).is_some());
        }
    }

    /// The linked servers of which something is true.
    fn peers_where(&self, test: impl Fn(&Holdings) -> bool) -> impl Iterator<Item = &ServerName> {
        self.peers.values().filter(move |(_, held)| test(held)).map(|(peer, _)| &peer.slot)
    }

    /// The files that a peer has claimed to hold whole, or with `None` those on this disk.
    pub(crate) fn whole_on(&self, link: Option<LinkId>) -> impl Iterator<Item = FileKey> {
        let held = link.map_or(Some(&self.own), |link| self.peers.get(&link).map(|(_, held)| held));
        held.into_iter().flat_map(|held| &held.whole).copied()
    }

    /// Whether a file is whole on this disk.
    pub(crate) fn is_whole(&self, key: FileKey) -> bool {
        self.own.whole.contains(&key)
    }

    /// Whether this server or a linked one holds a file whole.
    pub(crate) fn is_held(&self, key: FileKey) -> bool {
        self.is_whole(key) || self.peers.values().any(|(_, held)| held.whole.contains(&key))
    }

    /// The event of a live file's message.
    pub(crate) fn event_of(&self, key: FileKey) -> Option<EventId> {
        self.live.get(&key).map(|(_, row)| row.event)
    }

    /// A number that changes whenever the result of another method may have.
    pub const fn version(&self) -> u64 {
        self.version
    }

    /// Whether the message is in a timeline on this disk, and has a file.
    pub fn is_live(&self, message: &Identity) -> bool {
        self.live.contains_key(&FileKey::of(message))
    }

    /// The next live file that is whole on this disk, or the first.
    #[doc(hidden)]
    pub fn next_whole(&self, after: Option<&Identity>) -> Option<Identity> {
        let from = after.map_or(Bound::Unbounded, |after| Bound::Excluded(FileKey::of(after)));
        let mut whole = self.own.whole.range((from, Bound::Unbounded));
        whole.find_map(|key| self.live.get(key)).map(|(message, _)| *message)
    }

    /// Takes the files whose messages were deleted or have expired since the last call.
    #[doc(hidden)]
    pub fn take_removed(&mut self) -> Vec<Identity> {
        std::mem::take(&mut self.removed)
    }

    /// Where this server can get a file, if it lacks it.
    pub fn wanted(&self, now: Time, message: &Identity) -> Option<WantedFile> {
        self.wanted_by_key(now, *self.missing.get(&FileKey::of(message))?)
    }

    /// The files that this server lacks and can get, newest first.
    pub fn all_wanted(&self, now: Time) -> impl Iterator<Item = WantedFile> {
        let has_source =
            !self.is_on_demand || self.peers.keys().any(|link| !self.remote.contains_key(link));
        let missing = self.missing.iter().rev().take_while(move |_| has_source);
        missing
            .filter_map(move |key| self.wanted_by_key(now, *key))
            .filter(|wanted| !wanted.is_remote || !self.is_on_demand)
    }

    fn wanted_by_key(&self, now: Time, key: FileKey) -> Option<WantedFile> {
        let (message, _) = *self.live.get(&key)?;
        // This site first, then the carrier, then spare links.
        let uses_spares = self.is_on_demand || now >= self.spares_from;
        let kinds =
            [None, Some(&true), Some(&false)].into_iter().take(2 + usize::from(uses_spares));
        kinds.flat_map(|kind| [(kind, true), (kind, false)]).find_map(|(kind, is_whole)| {
            let has = |held: &Holdings| {
                if is_whole { held.whole.contains(&key) } else { held.is_receiving(now, key) }
            };
            let peers = self
                .peers
                .iter()
                .filter(|(link, (_, held))| self.remote.get(link) == kind && has(held));
            let sources: Vec<_> = peers.map(|(_, (peer, _))| peer.slot.clone()).collect();
            (!sources.is_empty()).then_some(WantedFile {
                message,
                sources,
                is_whole,
                is_remote: kind.is_some(),
            })
        })
    }

    /// Counts the files.
    pub fn totals(&self) -> FileTotals {
        let held = self.missing.iter().filter(|key| self.is_held(**key)).count();
        let elsewhere = self
            .missing
            .iter()
            .filter(|key| self.is_on_demand && self.is_only_remote(**key))
            .count();

        let files = self.live.len();
        let bytes = self.total_bytes;
        FileTotals {
            files,
            bytes,
            to_fetch: held - elsewhere,
            incomplete: self.missing.len() - held,
            elsewhere,
        }
    }
}
