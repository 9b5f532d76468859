//! Read markers: an entry is read once it has been on a visible screen, which is reported to the
//! servers.

use std::time::Duration;

use chatty_core::client::{self, Command};
use chatty_core::id::RoomId;
use chatty_core::time::Key;

use super::{View, Visibility};
use crate::conversations::state::room_of;
use crate::model::{ConversationId, EntryId};
use crate::requests::RequestPurpose;

/// The delay for batching read markers.
const MARK_AFTER: Duration = Duration::from_millis(300);
/// Markers younger than this when a server is lost are sent again to the next, because the lost one
/// may not have broadcast them.
const RESEND_WINDOW: Duration = Duration::from_secs(90);

impl View {
    /// Whether the user is looking at a conversation now.
    pub(crate) fn is_seen(&self, conv: ConversationId) -> bool {
        self.visibility == Visibility::Visible && self.active == Some(conv)
    }

    /// Handles the front end becoming visible or hidden. Messages that arrived while it was hidden
    /// are unread.
    pub(super) fn set_visibility(&mut self, sees: Visibility) {
        let is_back = self.visibility == Visibility::Hidden && sees == Visibility::Visible;
        self.visibility = sees;
        let front = self.active.filter(|_| is_back);
        if let Some(conversation) = front.and_then(|front| self.conversations.get_mut(&front))
            && let Some(first) = conversation.counts.first
            // The servers may not know yet what was read before.
            && conversation.read.is_none_or(|read| read < first)
        {
            conversation.divider = conversation.unread_divider();
        }
    }

    /// The visible conversation, and the key up to which it has been seen if this entry is the
    /// lowest on screen.
    fn seen_by(&self, lowest: EntryId) -> Option<(ConversationId, Key)> {
        let front = self.active.filter(|front| self.is_seen(*front))?;
        let lines = &self.conversations.get(&front)?.lines;
        // A marker covers everything before it, also what the user has jumped over.
        if lines.is_detached() || self.is_jumping() {
            return None;
        }
        Some((front, lines.seen_upto(lowest, |entry| self.is_wanted(entry))?))
    }

    /// Advances the read position after entries were inserted or positioned above the lowest one on
    /// screen.
    pub(super) fn refresh_read_position(&mut self) {
        let seen = self.lowest.and_then(|lowest| Some((lowest, self.seen_by(lowest)?)));
        if let Some((lowest, (front, key))) = seen
            && self.conversations.get(&front).is_some_and(|c| c.read < Some(key) || c.has_late(key))
        {
            self.mark_shown(lowest);
        }
    }

    /// Records that this entry was the lowest on screen.
    pub(crate) fn mark_shown(&mut self, id: EntryId) {
        self.lowest = Some(id);
        let Some((front, key)) = self.seen_by(id) else { return };
        let Some(conversation) = self.conversations.get_mut(&front) else { return };
        if conversation.has_late(key) {
            (conversation.late, conversation.marked) = (None, None);
        }
        let is_news =
            conversation.read.is_none_or(|read| read < key) || conversation.marked.is_none();
        conversation.read = conversation.read.max(Some(key));
        if conversation.read >= conversation.counts.newest && conversation.counts.unread > 0 {
            conversation.counts.clear();
            self.changed = true;
        }
        if is_news {
            self.mark_at.get_or_insert(self.now + MARK_AFTER);
        }
    }

    /// Sends the read markers to the server.
    pub(crate) fn send_marks(&mut self) {
        if self.client.server().is_none() {
            return; // sent on the next connection
        }
        let (me, now) = (self.me(), self.now);
        let mut shown = Vec::new();
        for (conv, conversation) in &mut self.conversations {
            let is_told =
                conversation.marked.is_some_and(|(key, _)| Some(key) >= conversation.read);
            // Servers count everything before a marker as read, so late messages must be seen
            // first.
            if is_told || conversation.late.is_some() || conversation.lines.is_detached() {
                continue;
            }
            let room = room_of(*conv, me);
            shown.extend(conversation.to_mark().into_iter().map(|key| (room, key)));
            conversation.marked = conversation.read.map(|read| (read, now));
        }
        for shown in shown.chunks(chatty_core::session::MARKS_MAX) {
            let ticket = self.ticket();
            self.requests
                .insert(ticket, (ConversationId::Room(RoomId::new(0)), RequestPurpose::Background));
            let ask = client::Ask::Mark { shown: shown.to_vec() };
            self.client.handle(now, client::Input::Command(Command::Ask { ticket, ask }));
        }
    }

    /// Resends the markers from shortly before an outage, because a crashed server may not have
    /// broadcast them.
    pub(super) fn resend_marks(&mut self, outage: Duration) {
        let now = self.now;
        for conversation in self.conversations.values_mut() {
            conversation.marked.take_if(|(_, at)| now.since(*at) < RESEND_WINDOW + outage);
        }
        self.mark_at.get_or_insert(now + MARK_AFTER);
    }
}
