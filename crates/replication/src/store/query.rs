//! Disk queries and their results.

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

/// A disk query. `within` limits the result to what the caller knows to be durable.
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
    /// Counts what a retention would erase.
    Expiring {
        /// The rooms, each with the number of its messages above the limit.
        rooms: Vec<(RoomId, u64)>,
        /// Messages from before this Unix millisecond expire too.
        before_ms: u64,
    },
    /// A page of a timeline.
    Page {
        /// The room.
        room: RoomId,
        /// Only entries before this key.
        before: Key,
        /// The maximum number of entries.
        limit: usize,
        /// Only events covered by this.
        within: Arc<Vector>,
    },
    /// Everything in some rooms after a cursor, for a reconnecting client.
    Since {
        /// What the client has.
        cursor: Vector,
        /// The durable events.
        within: Arc<Vector>,
        /// Its rooms and direct messages.
        rooms: BTreeSet<RoomId>,
        /// Give up after scanning this many events.
        scan_max: usize,
        /// Give up after finding this many bytes (by
        /// [`Event::cost`](chatty_protocol::types::event::Event::cost)).
        bytes_max: usize,
    },
    /// These messages, if they are still retained. The result is a page, in which a deleted message
    /// is an entry without an identity.
    Lines(Vec<Identity>),
    /// Some of a room's messages. The result is a page.
    Select {
        /// The room.
        room: RoomId,
        /// Which messages.
        selection: Selection,
        /// The durable events.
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
        /// The durable events.
        within: Arc<Vector>,
    },
    /// A user's Activity.
    Activity(Arc<ActivityQuery>),
    /// Reminders and scheduled messages.
    Plans(PlanQuery),
    /// Like [`Self::Lines`], for a poll with the names of more voters.
    Voters(Identity),
    /// A page of the audit log.
    Audit(Box<AuditQuery>),
    /// The newest urgent messages and open alerts of all conversations, in their current state. The result is a page.
    Urgent {
        /// Only those from this Unix millisecond on.
        since_ms: u64,
        /// The durable events.
        within: Arc<Vector>,
    },
    /// The messages that match a search.
    Search(Arc<SearchQuery>),
    /// Direct messages that an account has not seen.
    Waiting {
        /// The recipient. Their own messages are excluded.
        account: AccountId,
        /// The account's direct conversations, and what it has seen of each.
        rooms: Vec<(RoomId, Vector)>,
        /// Only events covered by this.
        within: Arc<Vector>,
        /// The maximum number of entries per room. The newest are preferred.
        limit: usize,
        /// The maximum total size (by [`Event::cost`](chatty_protocol::types::event::Event::cost)), shared
        /// equally among the rooms.
        bytes_max: usize,
        /// The maximum number of timeline keys to scan, across all rooms.
        scan_max: usize,
    },
    /// A message as it was sent or a change, by its identity.
    Message(Identity),
    /// One step of counting a room's newest messages.
    Count {
        /// The room.
        room: RoomId,
        /// The progress so far.
        count: RetentionCount,
    },
    /// One step of a scrub.
    Scrub {
        /// Where to resume.
        at: scrub::ScrubPosition,
        /// What is durable.
        within: Arc<Vector>,
        /// The rooms with messages, ascending.
        rooms: Arc<[RoomId]>,
    },
}

/// The result of a [`Query`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Rows {
    /// The result of [`Query::Events`].
    Events(Vec<Entry>),
    /// The result of [`Query::Page`], oldest first, and whether there may be older entries.
    Page(Vec<Line>, bool),
    /// The result of [`Query::Since`], in key order.
    Since(Vec<Line>),
    /// The result of [`Query::Since`] if too much was missed. Nothing before this key is missing.
    TooFar(Key),
    /// The result of [`Query::Waiting`] in key order, and the rooms with omitted entries, each with
    /// a lower bound of their keys.
    Waiting(Vec<Line>, Vec<(RoomId, Key)>),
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
    /// The read failed. Carries a description of the damage.
    Failed(String),
}
