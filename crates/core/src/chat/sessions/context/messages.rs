//! Messages, and what is added to them or announced about them.

use std::sync::Arc;

use chatty_protocol::features::room::modes::TopicDetails;
use chatty_protocol::features::timeline::signals::SignalReceived;

use super::RequestContext;
use crate::chat::features::admin::cluster_settings;
use crate::chat::features::timeline::{previews, signals, typing};
use crate::chat::scheduler;
use crate::chat::sessions::messages::{attention, format};
use crate::chat::state::Refusal;
use crate::store::Query;
use crate::store::scheduled::FoundScheduled;
use crate::types::annotation::AnnotationKind;
use crate::types::event::{Change, Identity};
use crate::types::id::{AccountId, EventId, Mid, RoomId};
use crate::types::message::Extras;
use crate::types::note::MessageNote;
use crate::types::setting_table::Setting;
use crate::types::time::Hlc;
use crate::types::vector::Vector;
use crate::wire::session::{ErrorReason, Level, Line, Request, Send, Target};

impl RequestContext<'_> {
    /// Handles the request as a message, whose ID is the request's ID for the change.
    pub(crate) fn send_message(&mut self, to: Target, text: String, level: Level, extras: Extras) {
        if let Request::Feature(feature_request) = self.raw_request {
            let send = Send {
                request: feature_request.request,
                to,
                mid: feature_request.mid,
                text,
                level,
            };
            self.chat.send_request(self.node, self.now, self.id, send, extras);
        }
    }

    /// Appends a message that no client sent.
    pub(crate) fn append_message(
        &mut self,
        draft: attention::Draft<'_>,
        mid: Mid,
    ) -> Result<(), Refusal> {
        let key = draft.append(self.chat, self.node, self.now, mid)?;
        self.await_own(key);
        Ok(())
    }

    /// Appends an annotation on an account's behalf. The caller has checked its permission.
    pub(crate) fn append_annotation(
        &mut self,
        by: (AccountId, Mid),
        annotation: (Identity, AnnotationKind),
        trailer: impl FnOnce(usize) -> Vec<u8>,
    ) -> Result<(), Refusal> {
        let key = self.chat.append_annotation(
            self.node,
            self.now,
            Hlc::default(),
            by,
            annotation,
            trailer,
        )?;
        self.await_own(key);
        Ok(())
    }

    /// A value that keeps an edit's text from being guessed from its hash.
    pub(crate) fn next_salt(&mut self) -> [u8; 16] {
        self.chat.salts.next()
    }

    /// The annotation to store for a vote or a closing.
    pub(crate) fn note_annotation(&mut self, note: &MessageNote) -> AnnotationKind {
        if self.begin_format_7() { note.to_lasting_annotation() } else { note.to_annotation() }
    }

    /// See [`format::begin_format_7`].
    pub(crate) fn begin_format_7(&mut self) -> bool {
        format::begin_format_7(self.chat, self.node, self.now)
    }

    /// Appends the change that stores a scheduled message or a reminder, under the request's ID.
    pub(crate) fn append_plan(&mut self, room: RoomId, change: &Change) -> Result<(), Refusal> {
        self.chat.begin_using_plans(self.node, self.now)?;
        self.begin_using_activity()?;

        let account = self.account();
        let mid = self.mid.unwrap_or_default();
        let seen = self.chat.sessions.seen(self.id);
        let key = self
            .node
            .append_change(self.now, seen, (room, account, mid), change)
            .map_err(|error| (ErrorReason::Invalid, error))?;

        self.chat.sessions.record_change(account, mid, key);
        self.await_own(key);
        Ok(())
    }

    /// A scheduled message's text, with today's names in its mentions.
    pub(crate) fn scheduled_text(&self, plan: &FoundScheduled) -> String {
        scheduler::execute::current_text(self.chat, plan)
    }

    /// Checks that a scheduled message's author could send it now.
    pub(crate) fn check_scheduled_author(&self, plan: &FoundScheduled) -> Result<(), Refusal> {
        scheduler::execute::check_author(self.chat, self.clock_ms(), plan)
    }

    /// Checks that writing to a room would not start one direct conversation too many.
    pub(crate) fn check_conversation_limit(&self, room: RoomId) -> Result<(), Refusal> {
        self.chat.check_conversation_limit(self.node, self.id, room)
    }

    /// Has the preview of the first link in a message's text fetched.
    pub(crate) fn request_preview(&mut self, message: Identity, text: &str, cause: Mid) {
        previews::request(self.chat, self.node, message, text, cause);
    }

    pub(crate) fn topic_details(&self, room: RoomId) -> Option<TopicDetails> {
        self.chat.topic_details(room)
    }

    /// The query that counts the messages that a new value of a setting would erase, if it shortens retention.
    pub(crate) fn erasure_query(&self, setting: Setting, value: Option<String>) -> Option<Query> {
        cluster_settings::erasure_query(self.chat, self.node, self.clock_ms(), setting, value)
    }

    /// The events on this server's disk that clients may be shown.
    pub(crate) fn shown_events(&mut self) -> Arc<Vector> {
        self.chat.withheld.shown(self.node.broadcast.durable())
    }

    /// The events that withheld messages no longer wait for.
    pub(crate) const fn lost_events(&self) -> &Vector {
        self.chat.withheld.lost()
    }

    /// Removes the entries that wait for access changes which this server lacks.
    pub(crate) fn without_withheld(&mut self, entries: Vec<Line>) -> Vec<Line> {
        self.chat.withheld.filter_visible(self.node, entries)
    }

    /// Whether this server has the access changes that a message names.
    pub(crate) fn has_access_changes(&self, access: &[EventId]) -> bool {
        self.chat.withheld.has_all(self.node, access)
    }

    /// The access changes that an ephemeral event for a room, or for a direct conversation, has to name. It does not travel in
    /// this server's log, so they include that log's changes.
    pub(crate) fn newest_access_changes(&mut self, room: Option<RoomId>) -> Vec<EventId> {
        self.chat.withheld.newest_changes_except(&self.chat.state, self.node, room, None)
    }

    /// Shows the sessions on this server that the requester is typing.
    pub(crate) fn show_typing(&mut self, room: RoomId, status: Option<String>) {
        let account = self.account();
        typing::show(self.chat, self.node, room, account, status);
    }

    /// Delivers a signal to the gateway sessions on this server.
    pub(crate) fn deliver_signal(&mut self, signal: &SignalReceived) {
        signals::deliver(self.chat, self.node, signal);
    }
}
