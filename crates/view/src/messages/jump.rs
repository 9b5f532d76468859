//! Opens a message at its place in the history, however old it is.
//!
//! The message is read first, so that a bad link changes nothing. Then its conversation opens. If the message is not
//! among the loaded entries, the pages around it replace them, and the user pages forward or returns to the newest.

use chatty_core::chat::features::timeline::read_messages::Selection;
use chatty_core::client::{Failure, Ticket};
use chatty_core::event::{Body, Identity};
use chatty_core::session::{Line, Page};

use super::refresh::is_temporary;
use super::{MessageRequest, link};
use crate::conversations::state::ConversationStatus;
use crate::conversations::timeline::{NewerEntries, OlderEntries};
use crate::model::{ConversationId, EntryKind, Focus};
use crate::view::{Following, View};

/// A room's name until the server has opened it.
const UNNAMED: &str = "room";
const DELETED: &str = "That message was deleted.";

/// A message that is being opened.
#[derive(Clone, Debug)]
pub(crate) struct Jump {
    message: Identity,
    stage: Stage,
}

#[derive(Clone, Debug)]
enum Stage {
    /// Waiting for the conversation list.
    Starting,
    /// Reading the message, while this conversation is active.
    Finding(Ticket, ConversationId),
    /// Opening its conversation.
    Opening(ConversationId, Line),
    /// Loading the pages around it.
    Surrounding(ConversationId),
}

impl View {
    pub(crate) fn open_message(&mut self, link: &str) {
        self.jump = link::parse(link).map(|message| Jump { message, stage: Stage::Starting });
        if self.jump.is_none() {
            let text = "That is not a link to a message. Check that you copied all of it.";
            self.show_in_active(EntryKind::Error, text.into());
        }
    }

    /// Whether the message with this link is known to be deleted, as opposed to merely not loaded.
    pub fn is_deleted(&self, link: &str) -> bool {
        link::parse(link).is_some_and(|message| self.deleted.contains(&message))
    }

    /// Whether the active conversation is about to scroll elsewhere, so that what is on screen does not count as read.
    pub(crate) fn is_jumping(&self) -> bool {
        self.jump.as_ref().is_some_and(|jump| !matches!(jump.stage, Stage::Finding(..)))
    }

    /// Takes the next steps of a jump, as far as they are possible.
    pub(crate) fn advance_jump(&mut self) {
        let Some(active) = self.active else { return };
        while let Some(Jump { message, stage }) = self.jump.take() {
            if self.deleted.contains(&message) {
                return self.show_in_active(EntryKind::Error, DELETED.into());
            }
            let next = match stage {
                Stage::Starting
                    if self.following == Following::Requested && !self.holds(message) =>
                {
                    Some(Stage::Starting)
                }
                Stage::Starting => {
                    self.jump = Some(Jump { message, stage: self.start_jump(active, message) });
                    continue;
                }
                Stage::Finding(_, from) => (from == active).then_some(stage),
                // The user has switched conversations.
                Stage::Opening(conv, _) | Stage::Surrounding(conv) if self.active != Some(conv) => {
                    None
                }
                Stage::Opening(conv, line) => match self.load_around(conv, &line) {
                    Some(true) => self.focus(conv, message),
                    Some(false) => Some(Stage::Opening(conv, line)),
                    None => None,
                },
                Stage::Surrounding(conv) => self.focus(conv, message),
            };
            self.jump = next.map(|stage| Jump { message, stage });
            return;
        }
    }

    /// Whether a message is in the timeline of a conversation that needs no opening.
    fn holds(&self, message: Identity) -> bool {
        let conversation =
            self.conversation_in(message.room).and_then(|c| self.conversations.get(&c));
        conversation.is_some_and(|c| {
            c.status == ConversationStatus::Open && c.lines.message(message.into()).is_some()
        })
    }

    fn start_jump(&mut self, active: ConversationId, message: Identity) -> Stage {
        if let Some(conv) = self.conversation_in(message.room).filter(|_| self.holds(message)) {
            if conv != active {
                self.go_to(conv);
            }
            return Stage::Surrounding(conv);
        }
        // A request names a direct conversation by its room ID too.
        let selection = Selection::These(vec![message.into()]);
        self.read_messages(ConversationId::Room(message.room), MessageRequest::Jump, selection);
        Stage::Finding(self.last_ticket(), active)
    }

    pub(super) fn on_jump_target(&mut self, ticket: Ticket, page: Result<&Page, Option<&Failure>>) {
        let is_awaited = |jump: &mut Jump| matches!(jump.stage, Stage::Finding(of, from) if of == ticket && self.active == Some(from));
        let Some(Jump { message, .. }) = self.jump.take_if(is_awaited) else { return };
        let line = page.ok().and_then(|page| page.lines.first());
        if let Some(line) = line.filter(|line| line.identity() == Some(message))
            && let Some(conv) = self.conversation_of(line)
        {
            let name = self.name_for(conv, line);
            let conversation = self.conversation(conv, &name);
            conversation.has_its_id = true;
            // The user can read it, whatever closed it before.
            if matches!(conversation.status, ConversationStatus::Removed(_)) {
                conversation.status = ConversationStatus::Listed;
            }
            self.go_to(conv);
            self.jump = Some(Jump { message, stage: Stage::Opening(conv, line.clone()) });
            return;
        }
        let text = match page {
            _ if self.deleted.contains(&message) => DELETED.to_owned(),
            Ok(page) if page.complete => "That message has expired, or does not exist.".to_owned(),
            Ok(_) => "That message has expired, or has not reached this server yet.".to_owned(),
            Err(Some(failure)) if is_temporary(failure) || !self.has_annotations() => {
                format!("That message could not be opened: {failure}")
            }
            Err(_) => "That message is in a conversation that you can't read, or that was deleted."
                .to_owned(),
        };
        self.show_in_active(EntryKind::Error, text);
    }

    /// The best known name of a message's conversation.
    pub(super) fn name_for(&self, conv: ConversationId, line: &Line) -> String {
        match (self.conversations.get(&conv), line.event.body()) {
            (Some(conversation), _) => conversation.name.clone(),
            (None, Some(Body::Direct(direct))) if line.event.actor == self.me() => direct.to_nick,
            (None, Some(Body::Direct(direct))) => direct.nick,
            (None, _) => self.client.known_room_name(line.event.room).unwrap_or(UNNAMED).to_owned(),
        }
    }

    /// Puts a message into the timeline once its conversation is open. Returns whether it is there now, or `None` if
    /// the conversation did not open.
    fn load_around(&mut self, conv: ConversationId, line: &Line) -> Option<bool> {
        let (message, conversation) = (line.identity()?.into(), self.conversations.get(&conv)?);
        match conversation.status {
            ConversationStatus::Open if conversation.lines.below() != NewerEntries::Loading => {}
            ConversationStatus::Open | ConversationStatus::Opening => return Some(false),
            ConversationStatus::Listed | ConversationStatus::Removed(_) => return None,
        }
        if conversation.lines.message(message).is_none() {
            // Markers name loaded entries, so pending ones go out first.
            self.send_marks();
            let entry = self.entry_of(conv, line)?;
            let conversation = self.conversations.get_mut(&conv)?;
            conversation.lines.detach_at(line.key(), entry);
            // It may have changed while the conversation opened.
            conversation.staleness.insert(message);
            self.refresher.check(conv);
            self.seeking_unread = None;
            self.load_older();
            self.load_next_page(conv);
        }
        Some(true)
    }

    /// Focuses a message, unless pages are still loading, in which case it returns the stage that waits for them.
    fn focus(&mut self, conv: ConversationId, message: Identity) -> Option<Stage> {
        let conversation = self.conversations.get(&conv)?;
        let lines = &conversation.lines;
        if lines.above() == OlderEntries::Loading
            || matches!(lines.below(), NewerEntries::Paging(_))
        {
            return Some(Stage::Surrounding(conv));
        }
        let entry = lines.message(message.into())?;
        if !self.is_wanted(entry) {
            self.show_note(
                conv,
                EntryKind::Error,
                "That message is from a user you blocked.".into(),
            );
            return None;
        }
        let entry = entry.id;
        self.focus = Some(Focus { entry, serial: self.next_entry_id().0 });
        (self.lowest, self.changed) = (None, true);
        None
    }

    /// Returns to the newest entries, loading them if necessary.
    pub(crate) fn jump_to_latest(&mut self, conv: ConversationId) {
        if self.active == Some(conv) {
            self.focus = None;
            self.jump
                .take_if(|jump| matches!(jump.stage, Stage::Opening(..) | Stage::Surrounding(_)));
        }
        let Some(conversation) = self.conversations.get_mut(&conv) else { return };
        if conversation.lines.has_unloaded_newer() {
            conversation.lines.clear();
            conversation.lines.set_below(NewerEntries::Loading);
            self.load_page(conv, None);
        }
    }
}
