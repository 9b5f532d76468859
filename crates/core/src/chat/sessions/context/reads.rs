//! The methods of [`RequestContext`] through which a request handler reads from the disk.
//!
//! A handler never waits for the disk. It starts a [`Query`] and returns, and the session's later
//! requests wait. The read's [`ReadPurpose`] says what happens when the result arrives:
//!
//! - For a method that "responds", the result is sent to the client as the response.
//! - For a *lookup*, the request is executed again from the start, with the result in the context's
//!   `lookup` field.
//!
//! A [`Readable`] is a room together with the proof that the requester may read it. In a query,
//! `within` limits the result to the events that are known to be on disk.

use chatty_protocol::features::admin::audit::ReadAuditLog;

use super::RequestContext;
use crate::chat::features::timeline::compare::Comparison;
use crate::chat::gate::Readable;
use crate::chat::message_lookup::MessageLookup;
use crate::chat::notifications::activity::requests::PendingActivity;
use crate::chat::sessions::PAGE_BYTES_MAX;
use crate::chat::sessions::request::disk_reads::ReadPurpose;
use crate::store::audit::AuditQuery;
use crate::store::{Query, Selection};
use crate::types::content::Content;
use crate::types::event::Identity;
use crate::types::id::{AccountId, EventId};
use crate::types::image::ImageId;
use crate::types::time::Key;
use crate::types::vector::Vector;

impl RequestContext<'_> {
    /// Responds with up to `limit` of a room's entries that precede the key `before`.
    pub(crate) fn read_page(&mut self, room: Readable, before: Key, limit: usize) {
        let within = self.node.broadcast.durable().clone();
        self.respond_with_page(room, Query::Page { room: room.room(), before, limit, within });
    }

    /// Responds with those of the given messages that are still retained.
    pub(crate) fn read_entries(&mut self, room: Readable, messages: Vec<Identity>) {
        self.respond_with_page(room, Query::Lines(messages));
    }

    /// Responds with the messages of a room that `selection` describes.
    pub(crate) fn read_selection(&mut self, room: Readable, selection: Selection) {
        let within = self.node.broadcast.durable().clone();
        self.respond_with_page(room, Query::Select { room: room.room(), selection, within });
    }

    /// Like [`Self::read_selection`], but also includes the `earlier` rooms, which hold the
    /// imported history of the same conversation.
    pub(crate) fn read_merged(
        &mut self,
        room: Readable,
        earlier: Vec<Readable>,
        selection: Selection,
    ) {
        let within = self.node.broadcast.durable().clone();
        let earlier = earlier.into_iter().map(Readable::room).collect();
        self.respond_with_page(
            room,
            Query::SelectMerged { room: room.room(), earlier, selection, within },
        );
    }

    /// Responds with the latest message of each conversation that the session receives.
    pub(crate) fn read_latest(&mut self) {
        // This reuses the query for a user's unread messages, with a limit of one per room. An
        // empty vector says that nothing in a room has been read.
        let rooms = self.chat.shown_rooms(self.id).into_iter().map(|room| (room, Vector::new()));
        let query = Query::Waiting {
            // The query leaves out this account's own messages, so it is one that belongs to
            // nobody.
            account: AccountId::new(0),
            rooms: rooms.collect(),
            within: self.chat.withheld.shown(self.node.broadcast.durable()),
            limit: 1,
            bytes_max: PAGE_BYTES_MAX,
            scan_max: self.node.config.limits.waiting_scan,
        };
        self.start_read(ReadPurpose::Latest(self.request), query);
    }

    /// Responds with a page that holds the one event with the key `at`.
    pub(crate) fn read_event(&mut self, room: Readable, at: Key) {
        let EventId { log, seq } = at.event();
        // A query stops after the event that reaches `bytes_max`, so it returns at least one.
        self.respond_with_page(room, Query::Events { log, from: seq, to: seq, bytes_max: 1 });
    }

    /// Looks up the message that the request refers to. If the result is `Unknown`, a disk read has
    /// started and the request will be executed again, so the handler should return.
    pub(crate) fn find_message(&mut self, message: Identity) -> MessageLookup {
        if self.lookup == MessageLookup::Unknown {
            self.look_up(Query::Lines(vec![message]));
        }
        self.lookup.clone()
    }

    /// The text of the message that the lookup found, or an empty one if it found none.
    pub(crate) fn found_text(&self) -> &str {
        match &self.lookup {
            MessageLookup::Found(event) => event.text().unwrap_or_default(),
            _ => "",
        }
    }

    /// Like [`Self::found_text`], together with the kind of message.
    pub(crate) fn found_content(&self) -> Content<'_> {
        match &self.lookup {
            MessageLookup::Found(event) => Content::new(event.message_kind(), self.found_text()),
            _ => Content::Text(""),
        }
    }

    /// Starts a lookup whose result is the first message that a query finds.
    pub(crate) fn look_up(&mut self, query: Query) {
        let purpose = ReadPurpose::Line(Box::new(self.raw_request.clone()));
        self.start_read(purpose, query);
    }

    /// Starts a lookup whose result is all of the given messages that are found.
    pub(crate) fn look_up_all(&mut self, messages: Vec<Identity>) {
        let purpose = ReadPurpose::Lines(Box::new(self.raw_request.clone()));
        self.start_read(purpose, Query::Lines(messages));
    }

    /// Starts a query whose result is sent as a page of a room. The page says whether this server's
    /// history was complete at the time of the request.
    fn respond_with_page(&mut self, room: Readable, query: Query) {
        let complete = self.chat.is_complete(self.node, self.now);
        let purpose = ReadPurpose::Page { request: self.request, room: room.room(), complete };
        self.start_read(purpose, query);
    }

    /// Responds with a page of the audit log.
    pub(crate) fn read_audit_log(&mut self, request: ReadAuditLog, query: AuditQuery) {
        self.start_read(ReadPurpose::Audit(self.request, request), Query::Audit(Box::new(query)));
    }

    /// Responds with the image in the event that a query finds.
    pub(crate) fn read_image(&mut self, image: ImageId, query: Query) {
        self.start_read(ReadPurpose::Image(self.request, image), query);
    }

    /// Responds with a warning about the messages that a query counts as expiring.
    pub(crate) fn count_expiring(&mut self, query: Query) {
        self.start_read(ReadPurpose::Expiring(self.request), query);
    }

    /// Responds with the ranges in which a client's cached messages differ from this server's.
    pub(crate) fn compare_messages(&mut self, comparison: Comparison) {
        Box::new(comparison).advance(self.chat, self.node, self.id);
    }

    /// Starts the query of a request about Activity. `pending` continues the request with the
    /// result.
    pub(crate) fn read_activity(&mut self, pending: PendingActivity, query: Query) {
        self.start_read(ReadPurpose::Activity(Box::new(pending)), query);
    }

    /// Starts a disk query for the requesting session.
    fn start_read(&mut self, purpose: ReadPurpose, query: Query) {
        self.chat.sessions.read(self.node, self.id, purpose, query);
    }
}
