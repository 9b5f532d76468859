//! Finds the messages that match a search.
//!
//! Candidates come from the server's index, or from a [`scan`] of the timelines. Either way, each
//! one is read and checked here, so an outdated index can't produce a wrong hit.

use std::collections::{BTreeMap, BTreeSet, BinaryHeap, btree_map};
use std::ops::Range;
use std::sync::Arc;

use chatty_protocol::types::annotation::AnnotationKind;
use chatty_protocol::types::event::{Body, Direct, Msg};
use chatty_protocol::types::id::{AccountId, RoomId};
use chatty_protocol::types::pattern::Pattern;
use chatty_protocol::types::strings::name::fold;
use chatty_protocol::types::time::Key;
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::session::Line;

use super::annotations::AnnotationReader;
use super::execute_query::{cutoff_ms, entry_at};
use super::{Entry, StoreReader, is_retained};
use crate::store::timeline::Timeline;

/// The maximum number of messages that one scan reads.
const SCANNED_MAX: usize = 10_000;
/// The maximum number of bytes that one search reads.
const CHECKED_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The maximum number of keys that a scan reads from a timeline at once.
const KEYS_STEP: usize = 256;

/// What to search for, and where.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct SearchQuery {
    /// What the text must match.
    pub pattern: Pattern,
    /// The rooms and direct conversations to search.
    pub rooms: BTreeSet<RoomId>,
    /// Only messages of these accounts, unless there are none.
    pub authors: Vec<AccountId>,
    /// Only messages that were sent under this folded name.
    pub author_name: Option<String>,
    /// Only messages at these positions.
    pub keys: Range<Key>,
    /// The maximum number of hits.
    pub limit: usize,
    /// The durable events.
    pub within: Arc<Vector>,
    /// Access changes that no server has any more. A message is withheld if it names a change that is
    /// neither durable nor among these.
    pub lost: Vector,
}

impl SearchQuery {
    /// Whether a message passes the filters and matches.
    pub fn is_match(&self, entry: &Line) -> bool {
        let event = &entry.event;
        self.rooms.contains(&event.room)
            && self.keys.contains(&entry.key())
            && (self.authors.is_empty() || self.authors.contains(&event.actor))
            && self.author_name.as_ref().is_none_or(|name| match event.body() {
                Some(Body::Msg(Msg { nick, .. }) | Body::Direct(Direct { nick, .. })) => {
                    fold(&nick) == *name
                }
                _ => false,
            })
            && event.searchable_text().is_some_and(|text| self.pattern.is_match(text))
    }

    fn is_withheld(&self, entry: &Line) -> bool {
        let mut named = entry.event.access_dependencies().into_iter();
        named.any(|change| !self.within.covers(change) && !self.lost.covers(change))
    }
}

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct Found {
    /// The hits in their current state, newest first.
    pub lines: Vec<Line>,
    /// Where to continue, if there is another hit or the search was cut short.
    pub next: Option<Key>,
    /// Whether the search ended because it had read as much as it may.
    pub is_cut: bool,
}

/// Reads messages in their current state.
pub struct CurrentMessages<'a, S> {
    store: &'a S,
    annotations: AnnotationReader<'a, S>,
    /// The retention cutoffs looked up so far.
    cutoffs: BTreeMap<RoomId, u64>,
}

impl<'a, S: StoreReader> CurrentMessages<'a, S> {
    /// Reads what is on a disk.
    pub const fn new(store: &'a S) -> Self {
        Self { store, annotations: AnnotationReader::new(store), cutoffs: BTreeMap::new() }
    }

    /// The message whose text an event sets: the event itself, or the message of an edit that is
    /// still the latest. `None` if that message is deleted, has expired or has not arrived.
    ///
    /// # Errors
    /// The read failed.
    pub fn written_by(&mut self, entry: &Entry) -> Result<Option<Line>, S::Error> {
        let Some((message, _, annotation)) = entry.event.annotation() else {
            return self
                .current(Line { origin: entry.log.origin, event: Arc::clone(&entry.event) });
        };
        if !matches!(annotation.kind, AnnotationKind::Edit { .. }) {
            return Ok(None);
        }

        let latest = self.store.annotations(&message)?.and_then(|record| record.edit);
        if latest.is_none_or(|(_, key)| key != entry.event.key(entry.log.origin)) {
            return Ok(None);
        }
        self.store.keys(&message)?.first().map_or(Ok(None), |key| self.at(*key))
    }

    fn at(&mut self, key: Key) -> Result<Option<Line>, S::Error> {
        let stored = entry_at(self.store, key)?.filter(|entry| entry.key() == key);
        stored.map_or(Ok(None), |entry| self.current(entry))
    }

    fn current(&mut self, timeline_entry: Line) -> Result<Option<Line>, S::Error> {
        let Some(message) = timeline_entry.identity() else { return Ok(None) };
        let cutoff_ms = match self.cutoffs.entry(message.room) {
            btree_map::Entry::Occupied(known) => *known.get(),
            btree_map::Entry::Vacant(entry) => *entry.insert(cutoff_ms(self.store, message.room)?),
        };
        if !is_retained(&timeline_entry.event, cutoff_ms) {
            return Ok(None);
        }

        Ok(Some(self.annotations.current(timeline_entry)?)
            .filter(|timeline_entry| !timeline_entry.event.is_update()))
    }
}

/// Checks up to `checked_max` candidates, which must be ordered newest first.
///
/// It looks for one hit more than the limit, so that `next` never reveals a candidate that is not a
/// hit, such as a deleted message.
///
/// # Errors
/// Any error of the view or of `candidates`.
pub fn check<S: StoreReader>(
    store: &S,
    query: &SearchQuery,
    candidates: impl Iterator<Item = Result<Key, S::Error>>,
    checked_max: usize,
) -> Result<Found, S::Error> {
    let mut messages = CurrentMessages::new(store);
    let mut entries = Vec::new();
    let mut bytes = 0;
    let mut last_checked = None;
    for (nth, key) in candidates.enumerate() {
        if nth >= checked_max || bytes >= CHECKED_BYTES_MAX {
            return Ok(Found { lines: entries, next: last_checked, is_cut: true });
        }

        let key = key?;
        last_checked = Some(key);
        let Some(entry) = messages.at(key)? else { continue };
        bytes += entry.event.cost();
        if !query.is_match(&entry) || query.is_withheld(&entry) || !is_first(store, query, &entry)?
        {
            continue;
        }

        if entries.len() >= query.limit {
            return Ok(Found {
                next: entries.last().map(Line::key),
                lines: entries,
                is_cut: false,
            });
        }
        entries.push(entry);
    }
    Ok(Found { lines: entries, next: None, is_cut: false })
}

/// Whether a message is durable, and is not a duplicate of one with a smaller key.
fn is_first<S: StoreReader>(
    store: &S,
    query: &SearchQuery,
    entry: &Line,
) -> Result<bool, S::Error> {
    let keys = entry.identity().map_or(Ok(Vec::new()), |message| store.keys(&message))?;
    Ok(keys.into_iter().find(|key| query.within.covers(key.event())) == Some(entry.key()))
}

/// Searches the newest messages without an index.
///
/// # Errors
/// Any error of the view.
pub fn scan<S: StoreReader>(store: &S, query: &SearchQuery) -> Result<Found, S::Error> {
    let step = (SCANNED_MAX / query.rooms.len().max(1)).clamp(1, KEYS_STEP);
    let mut timelines = MergedTimelines { store, step, keys: BinaryHeap::new() };
    for room in &query.rooms {
        timelines.read(*room, query.keys.end)?;
    }
    let keys = std::iter::from_fn(|| timelines.pop().transpose());
    let keys = keys.take_while(|key| !matches!(key, Ok(key) if *key < query.keys.start));
    check(store, query, keys, SCANNED_MAX)
}

/// The keys of several timelines, newest first.
struct MergedTimelines<'a, S> {
    store: &'a S,
    /// How many keys to read at once.
    step: usize,
    /// The keys read so far. The oldest of each read names its room, if that may have more.
    keys: BinaryHeap<(Key, Option<RoomId>)>,
}

impl<S: StoreReader> MergedTimelines<'_, S> {
    fn read(&mut self, room: RoomId, below: Key) -> Result<(), S::Error> {
        let keys = Timeline::whole(room).before(self.store, below, self.step)?.into_iter().zip(1..);
        let step = self.step;
        self.keys.extend(keys.map(|(key, nth)| (key, (nth == step).then_some(room))));
        Ok(())
    }

    fn pop(&mut self) -> Result<Option<Key>, S::Error> {
        let Some((key, room)) = self.keys.pop() else { return Ok(None) };
        room.map_or(Ok(()), |room| self.read(room, key))?;
        Ok(Some(key))
    }
}
