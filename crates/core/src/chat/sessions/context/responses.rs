//! Responding to the requester, and telling others.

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
    /// Charges this many entries to the server-wide list limit. If that is exhausted, refuses the
    /// request and returns false.
    pub(crate) fn pay_list(&mut self, entries: usize) -> bool {
        self.chat.pay_list(self.node, self.now, self.id, self.request, entries)
    }

    /// Sends a response, after this session's earlier effects.
    pub(crate) fn answer(&mut self, item: Item) {
        self.chat.answer(self.node, self.id, item);
    }

    /// Responds with a list, split into as many items as needed.
    pub(crate) fn answer_list<T: ListEntry>(
        &mut self,
        list: Vec<T>,
        item: impl Fn(Vec<T>, bool) -> Item,
    ) {
        for (piece, more) in split_into_chunks(list) {
            self.answer(item(piece, more));
        }
    }

    /// Completes a request of type `R` with the update that it declares as its response.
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

    /// Joins the requester to a room once their writes are on disk, and responds by opening it. If
    /// this request already joined them once, they only watch, because they may have been kicked
    /// since.
    pub(crate) fn open(&mut self, room: String) {
        let is_over = self.has_joined_since_request(&room) || self.was_kicked_since_request(&room);
        let mode = if is_over { Mode::Watch } else { Mode::Join };
        let open = Open { request: self.request, room, last: INITIAL_ENTRIES, mode };
        self.chat.sessions.requeue_front(self.id, open.into());
    }

    /// Whether the requester joined or left a room after this request was first executed.
    fn has_joined_since_request(&mut self, name: &str) -> bool {
        let Ok(room) = self.room_of(name) else { return false };
        let member = RegisterKey::Member(room, self.account());
        self.applied_change().is_some_and(|begun| self.state().winner(&member) > Some(begun))
    }

    /// Takes more tokens from the requester's rate limit, for a request that turned out to be large.
    pub(crate) fn charge_extra(&mut self, cost: u64) {
        self.chat.sessions.charge_extra(self.now, self.id, cost);
    }

    /// Sends the requester an update that is not part of the response.
    pub(crate) fn send_update(&mut self, update: &impl FeatureUpdate) {
        self.chat.send_update(self.node, vec![self.id], update);
    }

    /// The item from which the requester's client can translate a text, if it takes such items.
    pub(crate) fn text_code(&self, text: &Text) -> Option<Item> {
        self.chat.text_code(self.id, text)
    }

    /// Renews the requester's token, so that another server waits for these entries before it serves them.
    pub(crate) fn cover_with_token(&mut self, entries: &[Line]) {
        self.chat.cover_with_token(self.node, self.id, entries);
    }

    /// Sends an ephemeral event to the other servers.
    pub(crate) fn broadcast(&mut self, event: RawEphemeral) {
        self.chat.ephemeral_outbox.push(event);
    }
}
