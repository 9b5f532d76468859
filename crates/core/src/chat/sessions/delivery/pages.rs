//! Sends *pages* of history to clients. A page is a list of timeline entries, within a size limit.
//!
//! Each page says whether it is *complete*: this server has no reason to think that it lacks
//! messages that another server has. The checks for that are here too. Other responses, such as
//! search results, use them as well.

use std::time::Duration;

use super::message_updates::update_item;
use crate::chat::Chat;
use crate::node::Node;
use crate::store::Entry;
use crate::types::id::{LinkId, RequestId, RoomId, SessionId};
use crate::types::time::Now;
use crate::wire::session::{Item, Line, LinkState, Page};

/// The maximum total size of a page's entries, in bytes. Older entries need another request.
pub(crate) const PAGE_BYTES_MAX: usize = 512 * 1024;

/// While a disk write has taken this long, pages are incomplete, because events are shown only once
/// they are on disk.
const DISK_LAG_MAX: Duration = Duration::from_secs(1);

/// While a link within this site has such a long round trip, pages are incomplete, because what the
/// peer has reported is outdated.
const ROUND_TRIP_MAX: Duration = Duration::from_secs(1);

impl Chat {
    /// Whether this server shows everything that any server had on disk a few seconds ago. For a
    /// server at another site, it is a minute ago.
    pub(crate) fn is_complete(&self, node: &Node, now: Now) -> bool {
        node.unreachable().is_empty() && self.is_level_with_peers(node, now)
    }

    /// Like [`Self::is_complete`], but only for replicated events. Links to a majority are enough
    /// for that, because every majority includes a server that has such an event.
    pub(crate) fn has_all_replicated(&self, node: &Node, now: Now) -> bool {
        node.has_quorum() && self.is_level_with_peers(node, now)
    }

    /// Whether this server shows everything that its linked peers had on disk a few seconds ago.
    fn is_level_with_peers(&self, node: &Node, now: Now) -> bool {
        // Every peer must have reported which events it holds, and must still be responding.
        let is_responsive = |link: &LinkId| {
            let (state, _) = node.health.link(*link);
            let is_at_other_site = node.broadcast.is_remote(*link);
            state == LinkState::Up && (node.round_trip(*link) < ROUND_TRIP_MAX || is_at_other_site)
        };
        let knows_what_peers_hold =
            node.links.keys().all(|link| node.broadcast.has_announced(*link))
                && node.links.keys().all(is_responsive);
        if !knows_what_peers_hold {
            return false;
        }

        // All those events must have arrived. In a forked log, peers hold other events than this
        // server does at the same positions.
        if node.broadcast.missing() > 0 || node.broadcast.has_forks() {
            return false;
        }

        // What has arrived must be shown, or about to be.
        let write_started_at = node.broadcast.saving_since();
        let is_disk_prompt = write_started_at.is_none_or(|at| now.time.since(at) < DISK_LAG_MAX);
        self.withheld.is_empty() && !node.disk_failing && is_disk_prompt
    }

    /// Responds to a request with the newest of `entries` that the session may see and that fit in
    /// a page. `entries` are sorted oldest first, and `more` says that the read left out others.
    pub(crate) fn page(
        &mut self,
        node: &mut Node,
        id: SessionId,
        request: RequestId,
        complete: bool,
        entries: Vec<Line>,
        more: bool,
    ) {
        // An entry is withheld until this server knows who may read it.
        let mut entries = self.withheld.filter_visible(node, entries);
        let reader = self.sessions.account(id);
        if self.state.can_only_post(reader) {
            // An account that can only post still needs its own messages, to update them and to
            // post in their threads.
            entries
                .retain(|entry| entry.identity().is_some_and(|message| message.account == reader));
            entries.iter_mut().for_each(remove_responses);
        }

        // For a deleted message, the disk returns an update that reports the deletion. Such updates
        // are sent ahead of the page, not in it.
        let deleted: Vec<Line> = entries.extract_if(.., |entry| entry.event.is_update()).collect();
        if self.sessions.takes_message_updates(id) {
            for update in &deleted {
                self.answer(node, id, update_item(update));
            }
        }

        let (entries, is_cut) = newest_entries(entries);

        // The client's token records what it has read, so that its next server waits for the same
        // entries.
        self.cover_with_token(node, id, &entries);

        let unreachable = node.unreachable();
        let page = Page { request, lines: entries, more: more || is_cut, complete, unreachable };
        self.answer(node, id, Item::Page(page));
    }
}

/// Removes a message's reactions, votes and number of replies.
fn remove_responses(entry: &mut Line) {
    let (Some(mut annotations), _) = entry.event.annotations_and_access() else { return };
    annotations.reactions.clear();
    annotations.replies = 0;
    annotations.notes.votes.clear();
    annotations.notes.voters = 0;
    *entry = entry.refreshed(&annotations);
}

/// Converts events that were read by their log positions into a room's timeline entries. Events of
/// other rooms are left out: in a forked log, a position may hold another event than expected.
pub(crate) fn entries_in(room: RoomId, entries: Vec<Entry>) -> Vec<Line> {
    let in_room = entries.into_iter().filter(|entry| entry.event.room == room);
    in_room.map(|entry| Line { origin: entry.log.origin, event: entry.event }).collect()
}

/// Shortens a list, sorted oldest first, to the newest entries that fit a page. Also returns
/// whether any were removed.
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

    let excess = entries.len() - fitting;
    entries.drain(..excess);
    (entries, excess > 0)
}
