//! Finds the newest messages that may match a search, in the index and in the events after it.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use chatty_core::id::Origin;
use chatty_core::store::search::{CurrentMessages, SearchQuery};
use chatty_core::time::{Hlc, Key};
use chatty_runtime::store::FjallReader;
use tantivy::columnar::{BytesColumn, Column};
use tantivy::query::{BooleanQuery, EnableScoring, PhraseQuery, Query, TermSetQuery};
use tantivy::{DocId, Index, IndexReader, ReloadPolicy, Searcher, SegmentReader, Term};

use super::IndexError;
use super::folder::guarded;
use super::schema::{Fields, HLC, ORIGIN, SEQ, schema, term_query};
use crate::follower::{Cursor, Follower};

/// The maximum number of candidates that one search checks.
pub(super) const CANDIDATES_MAX: usize = 1000;
/// The maximum number of unindexed events that a search reads.
pub(crate) const UNINDEXED_MAX: u64 = 16_384;
/// The maximum size of those events.
const UNINDEXED_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The maximum number of a query's tokens that are looked up. The check applies the others.
const TOKENS_MAX: usize = 12;

/// The index as of one commit.
pub(super) struct Snapshot {
    searcher: Searcher,
    fields: Fields,
    /// The events that it has indexed.
    pub(super) cursor: Cursor,
}

/// The newest candidates. There is one more than is checked, to show that the list goes on.
#[derive(Default)]
pub(super) struct Candidates(BTreeSet<Key>);

impl Candidates {
    fn insert(&mut self, key: Key) {
        self.0.insert(key);
        if self.0.len() > CANDIDATES_MAX + 1 {
            self.0.pop_first();
        }
    }

    /// Whether a message with this timestamp may be new enough to be added.
    fn has_room_for(&self, hlc: Hlc) -> bool {
        self.0.len() <= CANDIDATES_MAX || self.0.first().is_some_and(|oldest| oldest.hlc <= hlc)
    }

    pub(super) fn newest_first(self) -> impl Iterator<Item = Key> {
        self.0.into_iter().rev()
    }
}

impl Snapshot {
    /// Opens the last commit of an index, which has indexed the events up to `cursor`.
    pub(super) fn of(index: &Index, cursor: Cursor) -> Result<Self, IndexError> {
        let reader: IndexReader =
            index.reader_builder().reload_policy(ReloadPolicy::Manual).try_into()?;
        Ok(Self { searcher: reader.searcher(), fields: schema().1, cursor })
    }

    /// The candidates for a search, or `None` if the index is too far behind.
    pub(super) fn candidates(
        &self,
        store: &FjallReader,
        query: &SearchQuery,
    ) -> Result<Option<Candidates>, IndexError> {
        let Some(mut candidates) = self.unindexed(store, query)? else { return Ok(None) };
        guarded(|| self.add_indexed(query, &mut candidates))?;
        Ok(Some(candidates))
    }

    /// The matching messages among the events that are not indexed, unless there are too many.
    fn unindexed(
        &self,
        store: &FjallReader,
        query: &SearchQuery,
    ) -> Result<Option<Candidates>, IndexError> {
        if query.within.ahead_of(&self.cursor.vector()) > UNINDEXED_MAX {
            return Ok(None);
        }

        let mut follower = Follower::new(store.clone(), self.cursor.clone());
        let mut candidates = Candidates::default();
        let mut bytes = 0;
        while bytes <= UNINDEXED_BYTES_MAX {
            let entries = follower.read(&query.within)?;
            if entries.is_empty() {
                return Ok(Some(candidates));
            }

            bytes += entries.iter().map(|entry| entry.event.cost()).sum::<usize>();
            store.with_view(|view| {
                let mut messages = CurrentMessages::new(view);
                for entry in entries.iter().filter(|entry| query.rooms.contains(&entry.event.room))
                {
                    if let Some(message) =
                        messages.written_by(entry)?.filter(|message| query.is_match(message))
                    {
                        candidates.insert(message.key());
                    }
                }
                Ok(())
            })?;
        }
        Ok(None)
    }

    fn add_indexed(&self, query: &SearchQuery, found: &mut Candidates) -> Result<(), IndexError> {
        let scoring = EnableScoring::disabled_from_searcher(&self.searcher);
        let weight = self.index_query(query).weight(scoring)?;
        let segments = self.searcher.segment_readers().iter().map(KeyColumns::of);
        let mut segments = segments.collect::<Result<Vec<_>, _>>()?;

        // Newest first, so that a common word needs only the first segments.
        segments.sort_by_key(|columns| Reverse(columns.hlc.max_value()));
        let wanted = query.keys.start.hlc..=query.keys.end.hlc;
        for columns in segments {
            let [oldest, newest] =
                [columns.hlc.min_value(), columns.hlc.max_value()].map(Hlc::from_bits);
            if oldest > *wanted.end() || newest < *wanted.start() || !found.has_room_for(newest) {
                continue;
            }

            let mut documents = Vec::new();
            weight.for_each_no_score(columns.segment, &mut |some| {
                documents.extend_from_slice(some)
            })?;

            for document in documents.into_iter().rev() {
                let hlc = Hlc::from_bits(columns.hlc.first(document).unwrap_or_default());
                if !wanted.contains(&hlc)
                    || !found.has_room_for(hlc)
                    || columns.segment.is_deleted(document)
                {
                    continue;
                }

                let key = columns.key(document, hlc).ok_or(NO_KEY)?;
                if query.keys.contains(&key) {
                    found.insert(key);
                }
            }
        }
        Ok(())
    }

    /// A query that matches at least the documents whose text matches. It has only the permitted
    /// rooms, so that other rooms' messages never take the place of a candidate.
    fn index_query(&self, query: &SearchQuery) -> BooleanQuery {
        let fields = self.fields;
        let rooms = TermSetQuery::new(query.rooms.iter().map(|room| fields.room_term(*room)));
        let mut all: Vec<Box<dyn Query>> = vec![Box::new(rooms)];
        if !query.authors.is_empty() {
            let authors = query.authors.iter().map(|author| fields.author_term(*author));
            all.push(Box::new(TermSetQuery::new(authors)));
        }

        let mut left = TOKENS_MAX;
        for phrase in query.pattern.phrases() {
            let terms = phrase.whole_tokens().take(left).map(|token| fields.token_term(token));
            let mut terms: Vec<Term> = terms.collect();
            left -= terms.len();
            if terms.len() > 1 {
                all.push(Box::new(PhraseQuery::new(terms)));
            } else {
                all.extend(terms.pop().map(term_query));
            }

            if let Some(prefix) = phrase.prefix().filter(|_| left > 0) {
                left -= 1;
                all.push(fields.prefix_query(prefix));
            }
        }
        BooleanQuery::intersection(all)
    }
}

const NO_KEY: IndexError = IndexError::Invalid("a document has no position");

/// The keys of a segment's documents.
struct KeyColumns<'a> {
    segment: &'a SegmentReader,
    hlc: Column<u64>,
    origin: BytesColumn,
    seq: Column<u64>,
}

impl<'a> KeyColumns<'a> {
    fn of(segment: &'a SegmentReader) -> Result<Self, IndexError> {
        let columns = segment.fast_fields();
        let origin = columns.bytes(ORIGIN)?.ok_or(NO_KEY)?;
        Ok(Self { segment, hlc: columns.u64(HLC)?, origin, seq: columns.u64(SEQ)? })
    }

    fn key(&self, document: DocId, hlc: Hlc) -> Option<Key> {
        let mut origin = Vec::new();
        self.origin.ord_to_bytes(self.origin.ords().first(document)?, &mut origin).ok()?;
        let origin = Origin::from_bytes(origin.try_into().ok()?);
        Some(Key { hlc, origin, seq: self.seq.first(document)? })
    }
}
