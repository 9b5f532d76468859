//! Sends pages of history to clients, within a size limit.
//!
//! Each page says whether it is *complete*, which means that this server has no reason to think
//! that it lacks messages that another server has.

use std::time::Duration;

use super::message_updates::update_item;
use crate::chat::Chat;
use crate::node::Node;
use crate::store::Entry;
use crate::types::id::{LinkId, RequestId, RoomId, SessionId};
use crate::types::time::Now;
use crate::wire::session::{Item, Line, LinkState, Page};

/// The maximum size of a page's entries, in bytes. Older ones need another request.
pub(crate) const PAGE_BYTES_MAX: usize = 512 * 1024;

/// A disk write that takes this long counts as lagging, because newer events are not shown yet.
const DISK_LAG_MAX: Duration = Duration::from_secs(1);

/// A link with this round-trip time counts as lagging, because the peer's state is not known here.
const ROUND_TRIP_MAX: Duration = Duration::from_secs(1);

impl Chat {
    /// Whether this server shows everything that any server had on disk a few seconds ago. That
    /// requires all servers to be linked and live, to have reported what they hold, and to answer
    /// pings promptly. Nothing may be missing except what this disk is about to write, and no log
    /// may be forked. For other sites, it is a minute instead of seconds.
    pub(crate) fn is_complete(&self, node: &Node, now: Now) -> bool {
        node.unreachable().is_empty() && self.has_all_of_linked(node, now)
    }

    /// Like [`Self::is_complete`], but only for replicated events, so a majority of the servers is
    /// enough.
    pub(crate) fn has_all_replicated(&self, node: &Node, now: Now) -> bool {
        node.has_quorum() && self.has_all_of_linked(node, now)
    }

    /// Whether this server shows everything that its linked peers had on disk a few seconds ago.
    fn has_all_of_linked(&self, node: &Node, now: Now) -> bool {
        let is_up = |link: &LinkId| {
            let (state, _) = node.health.link(*link);
            state == LinkState::Up
                && (node.round_trip(*link) < ROUND_TRIP_MAX || node.broadcast.is_remote(*link))
        };
        let saving_since = node.broadcast.saving_since();
        node.links.keys().all(|link| node.broadcast.has_announced(*link))
            && node.links.keys().all(is_up)
            && node.broadcast.missing() == 0
            && !node.broadcast.has_forks()
            && self.withheld.is_empty()
            && !node.disk_failing
            && saving_since.is_none_or(|since| now.time.since(since) < DISK_LAG_MAX)
    }

    /// Responds to a request with the newest of these entries that the session may see and that fit
    /// in a page. `more` says that there are further entries besides these.
    pub(crate) fn page(
        &mut self,
        node: &mut Node,
        id: SessionId,
        request: RequestId,
        complete: bool,
        entries: Vec<Line>,
        more: bool,
    ) {
        let mut entries = self.withheld.filter_visible(node, entries);
        let reader = self.sessions.account(id);
        if self.state.can_only_post(reader) {
            // An account that can only post still needs its own messages, to update them and to
            // post in their threads.
            entries
                .retain(|entry| entry.identity().is_some_and(|message| message.account == reader));
        }

        // A deleted message is read as an update, and is sent apart from the page.
        let deleted: Vec<Line> = entries.extract_if(.., |entry| entry.event.is_update()).collect();
        if self.sessions.takes_message_updates(id) {
            for update in &deleted {
                self.answer(node, id, update_item(update));
            }
        }

        let (entries, is_cut) = newest_entries(entries);
        self.cover_with_token(node, id, &entries);
        let unreachable = node.unreachable();
        let page = Page { request, lines: entries, more: more || is_cut, complete, unreachable };
        self.answer(node, id, Item::Page(page));
    }
}

/// The events that belong to this room. If a log is forked, the event at a position may be a
/// different one.
pub(crate) fn entries_in(room: RoomId, entries: Vec<Entry>) -> Vec<Line> {
    let in_room = entries.into_iter().filter(|entry| entry.event.room == room);
    in_room.map(|entry| Line { origin: entry.log.origin, event: entry.event }).collect()
}

/// The newest entries that fit a page, and whether older ones were cut off.
pub(crate) fn newest_entries(mut entries: Vec<Line>) -> (Vec<Line>, bool) {
    let mut bytes = 0;
    let mut fitting = 0;
    for entry in entries.iter().rev() {
        bytes += entry.event.cost();
        if bytes > PAGE_BYTES_MAX {
            break;
        }
        fitting += 1;
    }

    let cut = entries.len() - fitting;
    entries.drain(..cut);
    (entries, cut > 0)
}
