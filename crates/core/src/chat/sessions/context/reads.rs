//! Reading from the disk. The request is answered, or executed again, when the result arrives.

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
    /// Responds with a page of a room, read from disk.
    pub(crate) fn read_page(&mut self, room: Readable, before: Key, limit: usize) {
        let within = self.node.broadcast.durable().clone();
        self.read(room, Query::Page { room: room.room(), before, limit, within });
    }

    /// Responds with those of these messages that are still retained, read from disk.
    pub(crate) fn read_entries(&mut self, room: Readable, messages: Vec<Identity>) {
        self.read(room, Query::Lines(messages));
    }

    /// Responds with some of a room's messages, read from disk.
    pub(crate) fn read_selection(&mut self, room: Readable, selection: Selection) {
        let within = self.node.broadcast.durable().clone();
        self.read(room, Query::Select { room: room.room(), selection, within });
    }

    /// Like [`Self::read_selection`], for a room together with those that hold its earlier history.
    pub(crate) fn read_merged(
        &mut self,
        room: Readable,
        earlier: Vec<Readable>,
        selection: Selection,
    ) {
        let within = self.node.broadcast.durable().clone();
        let earlier = earlier.into_iter().map(Readable::room).collect();
        self.read(room, Query::SelectMerged { room: room.room(), earlier, selection, within });
    }

    /// Responds with the latest message of each conversation that the session receives, read from disk.
    pub(crate) fn read_latest(&mut self) {
        let rooms = self.chat.shown_rooms(self.id).into_iter().map(|room| (room, Vector::new()));
        let query = Query::Waiting {
            // Nobody's messages are left out.
            account: AccountId::new(0),
            rooms: rooms.collect(),
            within: self.chat.withheld.shown(self.node.broadcast.durable()),
            limit: 1,
            bytes_max: PAGE_BYTES_MAX,
            scan_max: self.node.config.limits.waiting_scan,
        };
        self.start_read(ReadPurpose::Latest(self.request), query);
    }

    /// Responds with a page holding the event with this key, read from disk.
    pub(crate) fn read_event(&mut self, room: Readable, at: Key) {
        let EventId { log, seq } = at.event();
        self.read(room, Query::Events { log, from: seq, to: seq, bytes_max: 1 });
    }

    /// Looks up the message that the request refers to. If the result is `Unknown`, a disk read has
    /// started and the request will be executed again, so return for now.
    pub(crate) fn find_message(&mut self, message: Identity) -> MessageLookup {
        if self.lookup == MessageLookup::Unknown {
            self.look_up(Query::Lines(vec![message]));
        }
        self.lookup.clone()
    }

    /// The text of the message that was found.
    pub(crate) fn found_text(&self) -> &str {
        match &self.lookup {
            MessageLookup::Found(event) => event.text().unwrap_or_default(),
            _ => "",
        }
    }

    /// What the message that was found says.
    pub(crate) fn found_content(&self) -> Content<'_> {
        match &self.lookup {
            MessageLookup::Found(event) => Content::new(event.message_kind(), self.found_text()),
            _ => Content::Text(""),
        }
    }

    /// Executes the request again with the first message that a query finds as its `lookup`.
    pub(crate) fn look_up(&mut self, query: Query) {
        let purpose = ReadPurpose::Line(Box::new(self.raw_request.clone()));
        self.start_read(purpose, query);
    }

    /// Executes the request again with all of these messages that are found as its `lookup`.
    pub(crate) fn look_up_all(&mut self, messages: Vec<Identity>) {
        let purpose = ReadPurpose::Lines(Box::new(self.raw_request.clone()));
        self.start_read(purpose, Query::Lines(messages));
    }

    fn read(&mut self, room: Readable, query: Query) {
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

    /// Continues a request about Activity when its query has been answered.
    pub(crate) fn read_activity(&mut self, pending: PendingActivity, query: Query) {
        self.start_read(ReadPurpose::Activity(Box::new(pending)), query);
    }

    fn start_read(&mut self, purpose: ReadPurpose, query: Query) {
        self.chat.sessions.read(self.node, self.id, purpose, query);
    }
}
