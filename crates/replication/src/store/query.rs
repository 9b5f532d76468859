//! The reads that a server can request from its disk, and their results.
//!
//! The event loop never waits for the disk. It sends a [`Query`] to a reader thread, and later gets
//! [`Rows`] back. `execute_query.rs` computes the results.
//!
//! Many queries have a version vector `within`, and return only the events that it covers. The
//! caller passes the events that it knows to be *durable*, which means synced to this disk, or a
//! part of them.

use std::collections::BTreeSet;
use std::sync::Arc;

use chatty_protocol::types::event::Identity;
use chatty_protocol::types::id::{AccountId, Log, RoomId};
use chatty_protocol::types::time::Key;
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::session::Line;

use super::activity::{ActivityQuery, FoundActivity};
use super::audit::{AuditQuery, FoundRecords};
use super::expiring::Expiring;
use super::scheduled::{FoundPlans, PlanQuery};
use super::search::{Found, SearchQuery};
use super::{Entry, RetentionCount, Selection, scrub};

/// A request to read from the disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Query {
    /// A range of a log.
    Events {
        /// Which log.
        log: Log,
        /// The first event's number.
        from: u64,
        /// The last event's number.
        to: u64,
        /// Stop after this many bytes.
        bytes_max: usize,
    },
    /// An estimate of how many messages a stricter retention policy would erase.
    Expiring {
        /// The rooms, each with how many more messages it has than the policy retains.
        rooms: Vec<(RoomId, u64)>,
        /// Messages from before this Unix millisecond expire too. 0 means no age limit.
        before_ms: u64,
    },
    /// A page of a room's messages, including the replies in its threads.
    Page {
        /// The room.
        room: RoomId,
        /// Only entries before this key.
        before: Key,
        /// The maximum number of entries.
        limit: usize,
        /// The events that may be returned.
        within: Arc<Vector>,
    },
    /// Everything in some rooms after a cursor, for a reconnecting client.
    Since {
        /// The events that the client has already seen.
        cursor: Vector,
        /// The events that may be returned.
        within: Arc<Vector>,
        /// The client's rooms and direct conversations.
        rooms: BTreeSet<RoomId>,
        /// Give up if the cursor is behind by more than this many events, in any rooms.
        scan_max: usize,
        /// Give up after finding this many bytes (by
        /// [`Event::cost`](chatty_protocol::types::event::Event::cost)).
        bytes_max: usize,
    },
    /// These messages in their current state, except those that have expired. The result is a
    /// [`Rows::Page`]. A deleted message appears there as the update that reports its deletion.
    Lines(Vec<Identity>),
    /// Some of a room's messages. The result is a [`Rows::Page`].
    Select {
        /// The room.
        room: RoomId,
        /// Which messages.
        selection: Selection,
        /// The events that may be returned.
        within: Arc<Vector>,
    },
    /// Like [`Self::Select`], for several rooms that form one timeline.
    SelectMerged {
        /// The room that gets new messages.
        room: RoomId,
        /// The rooms with its earlier history.
        earlier: Vec<RoomId>,
        /// Which messages.
        selection: Selection,
        /// The events that may be returned.
        within: Arc<Vector>,
    },
    /// A user's Activity: their mentions, followed threads and saved messages.
    Activity(Arc<ActivityQuery>),
    /// Reminders and scheduled messages.
    Plans(PlanQuery),
    /// Like [`Self::Lines`] for one message with a poll, but more of the voters are listed by name.
    Voters(Identity),
    /// A page of the audit log.
    Audit(Box<AuditQuery>),
    /// The newest urgent messages of all conversations, in their current state. Alerts are not
    /// among them. The result is a [`Rows::Page`].
    Urgent {
        /// Only messages from this Unix millisecond on.
        since_ms: u64,
        /// The events that may be returned.
        within: Arc<Vector>,
    },
    /// A page of the alerts that paging webhooks have posted in any room, in their current state.
    Alerts {
        /// Only messages before this key.
        before: Key,
        /// Only messages from this Unix millisecond on.
        since_ms: u64,
        /// The maximum number of messages to scan. Urgent messages count too.
        limit: usize,
        /// The events that may be returned.
        within: Arc<Vector>,
    },
    /// The messages that match a search.
    Search(Arc<SearchQuery>),
    /// The newest messages that an account has not seen in some conversations, such as the direct
    /// messages that arrived while it was offline.
    Waiting {
        /// The recipient. Their own messages are excluded.
        account: AccountId,
        /// The conversations, each with the events that the account has seen of it.
        rooms: Vec<(RoomId, Vector)>,
        /// The events that may be returned.
        within: Arc<Vector>,
        /// The maximum number of entries per room. The newest are preferred.
        limit: usize,
        /// The maximum total size (by [`Event::cost`](chatty_protocol::types::event::Event::cost)),
        /// shared equally among the rooms.
        bytes_max: usize,
        /// The maximum number of timeline keys to scan, across all rooms.
        scan_max: usize,
    },
    /// One message or change, by its identity. A message is returned as it was sent, without its
    /// edits. For a deleted message, the result is the update that reports its deletion.
    Message(Identity),
    /// One step of finding the retention cutoff for a room that retains a certain number of
    /// messages.
    Count {
        /// The room.
        room: RoomId,
        /// The progress so far.
        count: RetentionCount,
    },
    /// One step of a scrub, which checks the whole disk for damage.
    Scrub {
        /// Where to resume.
        at: scrub::ScrubPosition,
        /// The durable events.
        within: Arc<Vector>,
        /// The rooms that have messages, in ascending order.
        rooms: Arc<[RoomId]>,
    },
}

/// The result of a [`Query`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Rows {
    /// The result of [`Query::Events`].
    Events(Vec<Entry>),
    /// The result of [`Query::Page`]: the entries, oldest first, and whether there may be more.
    /// Other queries for messages have this result too.
    Page(Vec<Line>, bool),
    /// The result of [`Query::Since`], in key order.
    Since(Vec<Line>),
    /// The result of [`Query::Since`] if the client has missed too much. It has missed nothing
    /// before this key.
    TooFar(Key),
    /// The result of [`Query::Waiting`]: the entries in key order, and the rooms whose entries did
    /// not all fit into `bytes_max`. Each such room comes with the oldest key that was left out.
    Waiting(Vec<Line>, Vec<(RoomId, Key)>),
    /// The result of [`Query::Alerts`]: the alerts, newest first, and the next page's `before` if
    /// there may be one. A page without alerts need not be the last.
    Alerts(Vec<Line>, Option<Key>),
    /// The result of [`Query::Message`].
    Message(Option<Line>),
    /// The progress after a [`Query::Count`].
    Counted(RetentionCount),
    /// The result of [`Query::Expiring`].
    Expiring(Expiring),
    /// The result of [`Query::Scrub`].
    Scrubbed(scrub::ScrubStep),
    /// The result of [`Query::Activity`].
    Activity(Box<FoundActivity>),
    /// The result of [`Query::Plans`].
    Plans(Box<FoundPlans>),
    /// The result of [`Query::Audit`].
    Audit(FoundRecords),
    /// The result of [`Query::Search`].
    Searched(Found),
    /// The result of [`Query::Search`] if too many searches are waiting.
    Busy,
    /// The read failed. The text describes the error.
    Failed(String),
}
