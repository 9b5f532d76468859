//! Tells a client which of its cached messages are out of date.
//!
//! The client sends some ranges of messages, each with a digest of what it holds there. The server
//! reads the ranges from disk one after another, and compares their digests with the client's. A
//! `Comparison` carries the request from one read to the next.
//!
//! A range counts as changed unless it is shown to be equal. So a range that the requester can't
//! read, or that is too long, is reported as changed.

use std::collections::VecDeque;

pub use chatty_protocol::features::timeline::compare::{
    ChangedRanges, CompareMessages, MessageRange, RANGE_ENTRIES_MAX, RANGES_MAX, digest,
};

use crate::chat::Chat;
use crate::chat::access::Permission;
use crate::chat::features::room::imported_direct::readable_history;
use crate::chat::features::{FeatureHandler, FeatureUpdate as _, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Readable, Scopes};
use crate::chat::sessions::request::disk_reads::ReadPurpose;
use crate::node::Node;
use crate::store::{Query, Selection};
use crate::types::id::{RequestId, RoomId, SessionId};
use crate::types::time::{Key, Now};
use crate::wire::session::{ErrorReason, Item, Line, Plain};

/// How many ranges cost as much as one read. Together they are as long as the longest page of
/// history.
const RANGES_PER_READ: u64 = 4;

impl FeatureHandler for CompareMessages {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Filtered(Permission::Read), Audit::None);
    const COST: u64 = cost::READ;

    fn cost(&self) -> u64 {
        let range_count = self.ranges.len().clamp(1, RANGES_MAX) as u64;
        Self::COST * range_count.div_ceil(RANGES_PER_READ)
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if self.ranges.len() > RANGES_MAX {
            let reason = format!("compare at most {RANGES_MAX} ranges at once");
            return Err((ErrorReason::Invalid, reason.into()));
        }

        let readable_ranges = self.ranges.iter().enumerate().filter_map(|(index, range)| {
            let room = context.readable(range.room).ok()?.room();
            let earlier = readable_history(context, room).into_iter().map(Readable::room).collect();
            Some(RangeRead { index, range: *range, earlier })
        });
        let comparison = Comparison {
            request: context.request,
            reads: readable_ranges.collect(),
            is_changed: vec![true; self.ranges.len()],
        };
        context.compare_messages(comparison);
        Ok(())
    }
}

/// A range that is still to be read from disk. The requester had access to it when they asked.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct RangeRead {
    /// The range's index in the request, and so in the response.
    index: usize,
    range: MessageRange,
    /// The imported rooms that hold a direct conversation's earlier history.
    earlier: Vec<RoomId>,
}

/// A [`CompareMessages`] that waits for the disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Comparison {
    pub(crate) request: RequestId,
    /// The ranges that are left to compare. The first one is being read.
    reads: VecDeque<RangeRead>,
    /// The response so far. Each range of the request is `true` until it is found to be equal.
    is_changed: Vec<bool>,
}

impl Comparison {
    /// Reads the next range, or responds if there is none.
    pub(crate) fn advance(self: Box<Self>, chat: &mut Chat, node: &mut Node, session: SessionId) {
        let Some(RangeRead { range, earlier, .. }) = self.reads.front() else {
            chat.answer(node, session, ChangedRanges::new(self.is_changed).to_item());
            return chat.answer(node, session, Item::Done(Plain { request: self.request }));
        };

        // A selection starts after its key, but the range includes `from`. So start just before it.
        let key = Key { seq: range.from.seq.saturating_sub(1), ..range.from };
        // `RoomAfter` leaves out the replies that are shown only in their threads.
        let selection = if range.has_threads {
            Selection::After { key, limit: RANGE_ENTRIES_MAX }
        } else {
            Selection::RoomAfter { key, limit: RANGE_ENTRIES_MAX }
        };
        let query = Query::SelectMerged {
            room: range.room,
            earlier: earlier.clone(),
            selection,
            within: node.broadcast.durable().clone(),
        };
        chat.sessions.read(node, session, ReadPurpose::Compare(self), query);
    }

    /// Compares the range that was read, and goes on to the next.
    ///
    /// `page` holds the entries from the start of the range on, and whether newer ones follow. It
    /// is `None` if the entries changed during the read.
    pub(crate) fn on_read(
        mut self: Box<Self>,
        chat: &mut Chat,
        node: &mut Node,
        now: Now,
        session: SessionId,
        page: Option<(Vec<Line>, bool)>,
    ) {
        if let Some(RangeRead { index, range, .. }) = self.reads.pop_front()
            && let Some((mut entries, has_newer)) = page
            // The user may have been removed during the read.
            && chat.authorize_read(node, now, session, range.room).is_ok()
        {
            let read_count = entries.len();
            entries.retain(|entry| range.before.is_none_or(|before| entry.key() < before));

            // The page has the whole range if it reached the newest entry, or passed the range's
            // end.
            let is_whole_range = !has_newer || entries.len() < read_count;
            let visible = chat.withheld.filter_visible(node, entries);
            self.is_changed[index] = !is_whole_range || digest(&visible) != range.digest;
        }
        self.advance(chat, node, session);
    }
}
