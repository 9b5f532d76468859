//! What was seen: a line is read once it was on a screen that somebody looked at, and the servers are told so.

use std::time::Duration;

use chatty_core::client::{self, Command};
use chatty_core::id::RoomId;
use chatty_core::time::Key;

use super::{View, Visibility};
use crate::asked::Asked;
use crate::conversation::room_of;
use crate::model::{ConversationId, EntryId};

/// How soon the servers are told what was seen, all at once.
const MARK_AFTER: Duration = Duration::from_millis(300);
/// Marks that were younger than this when a server was lost are told again to the next one: the lost one may not have
/// told the others.
const MARK_AGAIN: Duration = Duration::from_secs(90);

impl View {
    /// Whether somebody sees the last lines of a conversation now.
    pub(crate) fn is_seen(&self, conv: ConversationId) -> bool {
        self.sees == Visibility::Visible && self.front == Some(conv)
    }

    /// Somebody looks again, or nobody does any more. Lines that came while nobody looked are new.
    pub(super) fn look_up(&mut self, sees: Visibility) {
        let is_back = self.sees == Visibility::Hidden && sees == Visibility::Visible;
        self.sees = sees;
        let front = self.front.filter(|_| is_back);
        if let Some(conversation) = front.and_then(|front| self.conversations.get_mut(&front))
            && let Some(first) = conversation.news.first
            // The servers may not know yet what was seen before.
            && conversation.read.is_none_or(|read| read < first)
        {
            conversation.divider = conversation.beginning_of_news();
        }
    }

    /// The conversation that is seen, and up to which key all of it was on the screen if that line is the lowest.
    fn seen_by(&self, lowest: EntryId) -> Option<(ConversationId, Key)> {
        let front = self.front.filter(|front| self.is_seen(*front))?;
        let lines = &self.conversations.get(&front)?.lines;
        Some((front, lines.seen_upto(lowest, |entry| self.is_wanted(entry))?))
    }

    /// Lines came above the lowest one on the screen, or got their place there.
    pub(super) fn look_on(&mut self) {
        let seen = self.lowest.and_then(|lowest| Some((lowest, self.seen_by(lowest)?)));
        if let Some((lowest, (front, key))) = seen
            && self.conversations.get(&front).is_some_and(|c| c.read < Some(key) || c.has_late(key))
        {
            self.shown(lowest);
        }
    }

    /// That line was the lowest on the screen.
    pub(crate) fn shown(&mut self, id: EntryId) {
        self.lowest = Some(id);
        let Some((front, key)) = self.seen_by(id) else { return };
        let Some(conversation) = self.conversations.get_mut(&front) else { return };
        if conversation.has_late(key) {
            (conversation.late, conversation.marked) = (None, None);
        }
        let is_news =
            conversation.read.is_none_or(|read| read < key) || conversation.marked.is_none();
        conversation.read = conversation.read.max(Some(key));
        if conversation.read >= conversation.news.newest && conversation.news.unread > 0 {
            conversation.news.clear();
            self.changed = true;
        }
        if is_news {
            self.mark_at.get_or_insert(self.now + MARK_AFTER);
        }
    }

    /// Tells the servers what was seen.
    pub(crate) fn mark(&mut self) {
        if self.client.server().is_none() {
            return; // said again at the next one
        }
        let (me, now) = (self.me(), self.now);
        let mut shown = Vec::new();
        for (conv, conversation) in &mut self.conversations {
            let is_told =
                conversation.marked.is_some_and(|(key, _)| Some(key) >= conversation.read);
            // Servers count all lines above a mark as read, so those that came late have to be seen first.
            if is_told || conversation.late.is_some() {
                continue;
            }
            let room = room_of(*conv, me);
            shown.extend(conversation.to_mark().into_iter().map(|key| (room, key)));
            conversation.marked = conversation.read.map(|read| (read, now));
        }
        for shown in shown.chunks(chatty_core::session::MARKS_MAX) {
            let ticket = self.ticket();
            self.asked.insert(ticket, (ConversationId::Room(RoomId::new(0)), Asked::Look));
            let ask = client::Ask::Mark { shown: shown.to_vec() };
            self.client.handle(now, client::Input::Command(Command::Ask { ticket, ask }));
        }
    }

    /// Marks from shortly before the outage are told again: a server that died may not have told the others.
    pub(super) fn mark_again(&mut self, outage: Duration) {
        let now = self.now;
        for conversation in self.conversations.values_mut() {
            conversation.marked.take_if(|(_, at)| now.since(*at) < MARK_AGAIN + outage);
        }
        self.mark_at.get_or_insert(now + MARK_AFTER);
    }
}
