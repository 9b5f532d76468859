//! The index's documents and terms.
//!
//! A document is one version of one message: its tokens, room, author and position. An edit adds a
//! document. Those of edited and deleted messages stay until the next purge, and are rejected when
//! they are checked.

use std::ops::Bound;

use chatty_core::id::{AccountId, RoomId};
use chatty_core::session::Line;
use chatty_core::types::pattern::Tokens;
use tantivy::query::{BooleanQuery, Query, RangeQuery, TermQuery};
use tantivy::schema::{
    FAST, Field, INDEXED, IndexRecordOption, Schema, TextFieldIndexing, TextOptions,
};
use tantivy::tokenizer::{Token, TokenStream, Tokenizer};
use tantivy::{Index, TantivyDocument, Term};

/// Raise this when the fields or the core's tokens change. An index of another version is rebuilt.
pub(super) const VERSION: u32 = 1;

/// Longer tokens are truncated, in documents and in queries.
const TERM_BYTES_MAX: usize = 64;
const TOKENIZER: &str = "chatty";

/// The names of the columns that hold a message's key.
pub(super) const HLC: &str = "hlc";
pub(super) const ORIGIN: &str = "origin";
pub(super) const SEQ: &str = "seq";

/// The fields of a document.
#[derive(Clone, Copy)]
pub(super) struct Fields {
    pub(super) text: Field,
    room: Field,
    author: Field,
    /// The time in the message's ID, by which it expires.
    sent_ms: Field,
    hlc: Field,
    origin: Field,
    seq: Field,
}

/// The schema and its fields.
pub(super) fn schema() -> (Schema, Fields) {
    let indexing = TextFieldIndexing::default()
        .set_tokenizer(TOKENIZER)
        .set_fieldnorms(false)
        .set_index_option(IndexRecordOption::WithFreqsAndPositions);
    let mut schema = Schema::builder();
    let fields = Fields {
        text: schema.add_text_field("text", TextOptions::default().set_indexing_options(indexing)),
        room: schema.add_bytes_field("room", INDEXED),
        author: schema.add_bytes_field("author", INDEXED),
        sent_ms: schema.add_u64_field("sent_ms", FAST),
        hlc: schema.add_u64_field(HLC, FAST),
        origin: schema.add_bytes_field(ORIGIN, FAST),
        seq: schema.add_u64_field(SEQ, FAST),
    };
    (schema.build(), fields)
}

/// Makes an index split texts as the matcher does.
pub(super) fn register_tokenizer(index: &Index) {
    index.tokenizers().register(TOKENIZER, MatcherTokenizer);
}

impl Fields {
    /// The document for a message.
    pub(super) fn document(self, message: &Line) -> TantivyDocument {
        let event = &message.event;
        let mut document = TantivyDocument::new();
        document.add_text(self.text, event.text().unwrap_or_default());
        document.add_bytes(self.room, &event.room.to_bytes());
        document.add_bytes(self.author, &event.actor.to_bytes());
        document.add_u64(self.sent_ms, event.mid.unix_ms());
        document.add_u64(self.hlc, event.hlc.bits());
        document.add_bytes(self.origin, &message.origin.to_bytes());
        document.add_u64(self.seq, event.seq);
        document
    }

    pub(super) fn token_term(self, token: &str) -> Term {
        Term::from_field_text(self.text, truncated(token))
    }

    pub(super) fn room_term(self, room: RoomId) -> Term {
        Term::from_field_bytes(self.room, &room.to_bytes())
    }

    pub(super) fn author_term(self, author: AccountId) -> Term {
        Term::from_field_bytes(self.author, &author.to_bytes())
    }

    /// Matches the documents with a token that starts with this prefix.
    pub(super) fn prefix_query(self, prefix: &str) -> Box<dyn Query> {
        let end = Term::from_field_text(self.text, &format!("{}{}", truncated(prefix), char::MAX));
        Box::new(RangeQuery::new(Bound::Included(self.token_term(prefix)), Bound::Excluded(end)))
    }

    /// Matches the documents of a room up to its retention cutoff.
    pub(super) fn expired_query(self, room: RoomId, cutoff_ms: u64) -> Box<dyn Query> {
        let cutoff = Bound::Included(Term::from_field_u64(self.sent_ms, cutoff_ms));
        let is_old = Box::new(RangeQuery::new(Bound::Unbounded, cutoff));
        Box::new(BooleanQuery::intersection(vec![term_query(self.room_term(room)), is_old]))
    }
}

pub(super) fn term_query(term: Term) -> Box<dyn Query> {
    Box::new(TermQuery::new(term, IndexRecordOption::Basic))
}

fn truncated(token: &str) -> &str {
    &token[..token.floor_char_boundary(TERM_BYTES_MAX)]
}

#[derive(Clone)]
struct MatcherTokenizer;

struct MatcherTokens {
    tokens: Tokens,
    current: Token,
}

impl Tokenizer for MatcherTokenizer {
    type TokenStream<'a> = MatcherTokens;

    fn token_stream<'a>(&'a mut self, text: &'a str) -> MatcherTokens {
        MatcherTokens { tokens: Tokens::of(text), current: Token::default() }
    }
}

impl TokenStream for MatcherTokens {
    fn advance(&mut self) -> bool {
        // The position before the first token is `usize::MAX`.
        self.current.position = self.current.position.wrapping_add(1);
        let token = self.tokens.get(self.current.position);
        token.map(|token| truncated(token).clone_into(&mut self.current.text)).is_some()
    }

    fn token(&self) -> &Token {
        &self.current
    }

    fn token_mut(&mut self) -> &mut Token {
        &mut self.current
    }
}
