//! Tells a client which of its cached messages are out of date. The ranges are read from disk one after another.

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

impl FeatureHandler for CompareMessages {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Filtered(Permission::Read), Audit::None);
    const COST: u64 = cost::READ;

    fn cost(&self) -> u64 {
        // Four ranges are as long as the longest page.
        Self::COST * (self.ranges.len().clamp(1, RANGES_MAX) as u64).div_ceil(4)
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if self.ranges.len() > RANGES_MAX {
            let reason = format!("compare at most {RANGES_MAX} ranges at once");
            return Err((ErrorReason::Invalid, reason.into()));
        }

        let readable = self.ranges.iter().enumerate().filter_map(|(position, range)| {
            let room = context.readable(range.room).ok()?.room();
            let earlier = readable_history(context, room).into_iter().map(Readable::room).collect();
            Some(RangeRead { position, range: *range, earlier })
        });
        let comparison = Comparison {
            request: context.request,
            reads: readable.collect(),
            is_changed: vec![true; self.ranges.len()],
        };
        context.compare_messages(comparison);
        Ok(())
    }
}

/// A range that the requester could read when they asked.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct RangeRead {
    /// Where it is in the request.
    position: usize,
    range: MessageRange,
    /// The imported rooms that hold a direct conversation's earlier history.
    earlier: Vec<RoomId>,
}

/// A [`CompareMessages`] that waits for the disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Comparison {
    pub(crate) request: RequestId,
    /// The first one is being read.
    reads: VecDeque<RangeRead>,
    is_changed: Vec<bool>,
}

impl Comparison {
    /// Reads the next range, or responds if there is none.
    pub(crate) fn advance(self: Box<Self>, chat: &mut Chat, node: &mut Node, session: SessionId) {
        let Some(RangeRead { range, earlier, .. }) = self.reads.front() else {
            chat.answer(node, session, ChangedRanges::new(self.is_changed).to_item());
            return chat.answer(node, session, Item::Done(Plain { request: self.request }));
        };

        let key = Key { seq: range.from.seq.saturating_sub(1), ..range.from };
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

    /// Compares the range that was read. `page` is its entries and whether there are newer ones, or `None` if they
    /// changed during the read.
    pub(crate) fn on_read(
        mut self: Box<Self>,
        chat: &mut Chat,
        node: &mut Node,
        now: Now,
        session: SessionId,
        page: Option<(Vec<Line>, bool)>,
    ) {
        if let Some(RangeRead { position, range, .. }) = self.reads.pop_front()
            && let Some((mut entries, has_newer)) = page
            // The user may have been removed during the read.
            && chat.authorize_read(node, now, session, range.room).is_ok()
        {
            let count = entries.len();
            entries.retain(|entry| range.before.is_none_or(|before| entry.key() < before));
            let is_whole = !has_newer || entries.len() < count;
            let visible = chat.withheld.filter_visible(node, entries);
            self.is_changed[position] = !is_whole || digest(&visible) != range.digest;
        }
        self.advance(chat, node, session);
    }
}
