//! The methods of [`RequestContext`] through which a request handler responds to the requester,
//! charges them for large requests, and sends ephemeral events to other servers.
//!
//! A response is one or more items, and often ends with `Done`. The items are held back until the
//! session's earlier writes are on disk, so a client never gets a response before the effects of
//! its requests.

use chatty_protocol::features::{FeatureUpdate, Open, Query};

use super::RequestContext;
use crate::chat::lists::{ListEntry, split_into_chunks};
use crate::chat::sessions::delivery::pending::PendingResponse;
use crate::store::register::RegisterKey;
use crate::types::translatable::Text;
use crate::wire::frame::RawEphemeral;
use crate::wire::session::{Item, Line, Mode, Plain};

/// How many entries are sent when a feature request opens a room: one page.
const INITIAL_ENTRIES: u32 = 50;

impl RequestContext<'_> {
    /// Charges a list of this many entries to the rate limit that all lists on this server share.
    /// Returns `true` if the handler can go on. Otherwise the request has already been refused.
    pub(crate) fn pay_list(&mut self, entries: usize) -> bool {
        self.chat.pay_list(self.node, self.now, self.id, self.request, entries)
    }

    /// Sends one item of the response, once the session's earlier writes are on disk.
    pub(crate) fn answer(&mut self, item: Item) {
        self.chat.answer(self.node, self.id, item);
    }

    /// Responds with a list, split into chunks that each fit a frame. `to_item` builds an item from
    /// a chunk, and from whether more chunks follow.
    pub(crate) fn answer_list<T: ListEntry>(
        &mut self,
        list: Vec<T>,
        to_item: impl Fn(Vec<T>, bool) -> Item,
    ) {
        for (chunk, has_more) in split_into_chunks(list) {
            self.answer(to_item(chunk, has_more));
        }
    }

    /// Completes a request of type `R`: sends the update that `R` declares as its response, and
    /// then `Done`.
    pub(crate) fn respond<R: Query<Response: FeatureUpdate>>(&mut self, response: &R::Response) {
        self.answer(response.to_item());
        self.done();
    }

    /// Responds with `Done`.
    pub(crate) fn done(&mut self) {
        self.answer(Item::Done(Plain { request: self.request }));
    }

    /// Responds with the requester's nickname as of the time that the response is sent.
    pub(crate) fn answer_with_name(&mut self) {
        self.chat.answer_later(self.node, self.id, PendingResponse::Named(self.request));
    }

    /// Joins the requester to the room with this name, and responds by opening it. This queues an
    /// `Open` request under the same request ID, which runs once their writes are on disk.
    pub(crate) fn open(&mut self, room: String) {
        // A retry must not undo a leave or a kick that followed the original request, so in that
        // case it only watches the room.
        let is_outdated_retry = self.has_membership_changed_since_request(&room)
            || self.was_kicked_since_request(&room);
        let mode = if is_outdated_retry { Mode::Watch } else { Mode::Join };

        let open = Open { request: self.request, room, last: INITIAL_ENTRIES, mode };
        self.chat.sessions.requeue_front(self.id, open.into());
    }

    /// Whether this request is a retry, and the requester has joined or left a room since it was
    /// first executed.
    fn has_membership_changed_since_request(&mut self, name: &str) -> bool {
        let Ok(room) = self.room_of(name) else { return false };
        let Some(first_executed) = self.applied_change() else { return false };

        let membership = RegisterKey::Member(room, self.account());
        self.state().winner(&membership).is_some_and(|last_changed| last_changed > first_executed)
    }

    /// Takes more tokens from the requester's rate limit, for a request that turned out to be
    /// large.
    pub(crate) fn charge_extra(&mut self, cost: u64) {
        self.chat.sessions.charge_extra(self.now, self.id, cost);
    }

    /// Sends the requester an update that is not part of the response.
    pub(crate) fn send_update(&mut self, update: &impl FeatureUpdate) {
        self.chat.send_update(self.node, vec![self.id], update);
    }

    /// Builds the item from which the requester's client can translate an English text. Returns
    /// `None` if there is none for this client or text.
    pub(crate) fn text_code(&self, text: &Text) -> Option<Item> {
        self.chat.text_code(self.id, text)
    }

    /// Sends the requester a new token if theirs does not cover these entries. If they move to
    /// another server, that server then waits until it has the entries too.
    pub(crate) fn cover_with_token(&mut self, entries: &[Line]) {
        self.chat.cover_with_token(self.node, self.id, entries);
    }

    /// Sends the other servers an ephemeral event, which is one that is not stored in any log.
    pub(crate) fn broadcast(&mut self, event: RawEphemeral) {
        self.chat.ephemeral_outbox.push(event);
    }
}
