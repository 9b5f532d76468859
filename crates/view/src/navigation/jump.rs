//! A *jump* opens a linked message at its position in the history, however old it is.
//!
//! Unless the message is loaded already, it is fetched first, so that a bad link changes nothing.
//! Then its conversation opens. If the message is not among the loaded entries, the pages around it
//! replace them. Finally the message gets the *focus*, which makes the front end scroll to it. From
//! there the user pages forward, or returns to the newest entries.
//!
//! The view drives a jump by calling [`Navigation::poll_jump`], and executes the [`JumpStep`]s that
//! it returns. If Activity (see `attention`) is on, a reply may appear only in its thread. A jump
//! to such a reply opens that thread instead.

use chatty_protocol::client::{Failure, Ticket};
use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::read_messages::Selection;
use chatty_protocol::session::{Line, Page};
use chatty_protocol::types::message::MessageRef;

use crate::conversations::state::ConversationStatus;
use crate::conversations::timeline::{NewerEntries, OlderEntries, RawEntry};
use crate::conversations::{Conversations, entry_text};
use crate::follower::Follower;
use crate::messages::{Messages, link, read_messages};
use crate::model::{ConversationId, EntryKind, Focus};
use crate::navigation::Navigation;
use crate::preferences::Preferences;
use crate::requests::is_temporary;
use crate::requests::messages::MessageRequest;
use crate::session::Session;
use crate::tr;

/// A jump that is under way.
#[derive(Clone, Debug)]
pub(crate) struct Jump {
    /// The message that the link names.
    message: Identity,
    stage: Stage,
    /// Whether the jump opens the message's thread instead of the message itself.
    is_to_thread: bool,
}

/// What a jump is waiting for, in the order in which the stages occur.
#[derive(Clone, Debug)]
enum Stage {
    /// Nothing has been requested yet. If the message is not loaded, the jump stays here until the
    /// server has sent the conversation list.
    Starting,
    /// Fetching the message with the request `ticket`. Leaving the conversation `from`, which was
    /// active when that was sent, cancels the jump.
    Finding { ticket: Ticket, from: ConversationId },
    /// Opening the message's conversation. `line` is the message as the server sent it.
    Opening { conv: ConversationId, line: Line },
    /// The message is in this conversation's timeline, and gets the focus once the pages around it
    /// have loaded.
    Focusing(ConversationId),
}

/// What a jump needs from the rest of the view.
pub(crate) enum JumpStep {
    /// Switch to this conversation.
    Open(ConversationId),
    /// Replace this conversation's entries with the pages around this message.
    LoadAround(ConversationId, Line),
    /// Open the thread of the active conversation that starts with this message. Scroll to the
    /// given reply, or without one to the first unread reply.
    OpenThread(MessageRef, Option<Box<RawEntry>>),
    /// The jump has ended at its message, so the scroll position is outdated.
    Arrived,
}

impl Navigation {
    /// Starts a jump to the message with this link, or shows an error if the link is malformed.
    pub(crate) fn open_message(
        &mut self,
        link: &str,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        self.jump = link::parse(link).map(|message| Jump {
            message,
            stage: Stage::Starting,
            is_to_thread: false,
        });
        if self.jump.is_none() {
            let text = tr!(
                "view-jump-bad-link",
                "That is not a link to a message. Check that you copied all of it."
            );
            conversations.show_in_active(EntryKind::Error, text, session);
        }
    }

    /// Cancels a jump that has not switched to its message's conversation yet, and returns its
    /// link. Returns `None` if there is no such jump.
    pub(crate) fn cancel_switch(&mut self) -> Option<String> {
        let is_early =
            |jump: &mut Jump| matches!(jump.stage, Stage::Starting | Stage::Finding { .. });
        self.jump.take_if(is_early).map(|jump| link::format(jump.message))
    }

    /// Redirects the jump that has just started to its message's thread.
    pub(crate) const fn jump_to_its_thread(&mut self) {
        if let Some(jump) = &mut self.jump {
            jump.is_to_thread = true;
        }
    }

    /// Whether the active conversation is about to scroll elsewhere, so that what is on screen does
    /// not count as read. This is false while the message is being fetched, when the link may still
    /// turn out to be bad.
    pub(crate) fn is_jumping(&self) -> bool {
        self.jump.as_ref().is_some_and(|jump| !matches!(jump.stage, Stage::Finding { .. }))
    }

    /// Advances the jump. Returns a step for the caller to execute before it polls again, or `None`
    /// if the jump has to wait or is over.
    pub(crate) fn poll_jump(
        &mut self,
        follower: &Follower,
        messages: &Messages,
        preferences: &Preferences,
        conversations: &mut Conversations,
        session: &mut Session,
    ) -> Option<JumpStep> {
        let active = conversations.active_id()?;

        // The jump is taken out here, so any return that doesn't put it back ends it.
        let Jump { message, stage, is_to_thread } = self.jump.take()?;
        if messages.deleted().contains(&message) {
            conversations.show_in_active(EntryKind::Error, deleted_text(), session);
            return None;
        }

        // Open a reply's thread if the caller asked for that, or if the reply appears only there.
        if let Some(entry) = target_entry(message, &stage, active, conversations, session)
            && (is_to_thread || entry.attention.is_thread_only)
            && let Some(reply) = entry.reply
        {
            let at_reply = if is_to_thread { None } else { Some(Box::new(entry)) };
            return Some(JumpStep::OpenThread(reply.root, at_reply));
        }

        let (next_stage, step) = match stage {
            // The holder is an open conversation that has the message in its timeline.
            Stage::Starting => match conversations.holder_of(message, session) {
                Some(conv) if conv == active => {
                    return self.focus_or_wait(conv, message, preferences, conversations, session);
                }
                Some(conv) => (Stage::Focusing(conv), Some(JumpStep::Open(conv))),
                // The server has yet to send the conversation list.
                None if follower.is_waiting() => (Stage::Starting, None),
                None => {
                    // A request names a direct conversation by its room ID too.
                    let conv = ConversationId::Room(message.room);
                    let selection = Selection::These(vec![message.into()]);
                    read_messages(conv, MessageRequest::Jump, selection, session);
                    (Stage::Finding { ticket: session.last_ticket(), from: active }, None)
                }
            },
            // The user has switched conversations, which cancels the jump.
            Stage::Finding { from: conv, .. }
            | Stage::Opening { conv, .. }
            | Stage::Focusing(conv)
                if conv != active =>
            {
                return None;
            }
            // `on_jump_target` ends this stage.
            Stage::Finding { .. } => (stage, None),
            Stage::Opening { conv, line } => {
                let conversation = conversations.get(&conv)?;
                let timeline = &conversation.timeline;
                let is_loading = match conversation.status {
                    ConversationStatus::Opening => true,
                    ConversationStatus::Open => timeline.below() == NewerEntries::Loading,
                    // The conversation could not be opened.
                    ConversationStatus::Listed | ConversationStatus::Removed(_) => return None,
                };

                if is_loading {
                    (Stage::Opening { conv, line }, None)
                } else if timeline.message(message.into()).is_some() {
                    return self.focus_or_wait(conv, message, preferences, conversations, session);
                } else {
                    (Stage::Focusing(conv), Some(JumpStep::LoadAround(conv, line)))
                }
            }
            Stage::Focusing(conv) => {
                return self.focus_or_wait(conv, message, preferences, conversations, session);
            }
        };
        self.jump = Some(Jump { message, stage: next_stage, is_to_thread });
        step
    }

    /// Handles the response to the request for a link's message. `page` is `Err(None)` if the
    /// response was neither a page nor a failure.
    ///
    /// Returns the conversation to switch to. Returns `None` if no jump awaits this response, or if
    /// the message was not found, in which case it shows an error.
    pub(crate) fn on_jump_target(
        &mut self,
        ticket: Ticket,
        page: Result<&Page, Option<&Failure>>,
        messages: &Messages,
        conversations: &mut Conversations,
        session: &Session,
    ) -> Option<ConversationId> {
        let active = conversations.active_id();
        let is_awaited = |jump: &mut Jump| match jump.stage {
            Stage::Finding { ticket: awaited, from } => awaited == ticket && active == Some(from),
            _ => false,
        };
        let Jump { message, is_to_thread, .. } = self.jump.take_if(is_awaited)?;

        let line = page.ok().and_then(|page| page.lines.first());
        if let Some(line) = line.filter(|line| line.identity() == Some(message))
            && let Some(conv) = session.conversation_of(line)
        {
            let name = conversations.name_for(conv, line, session);
            let conversation = conversations.get_or_insert(conv, &name);
            // The ID came from the server, and is not a guess from the name.
            conversation.has_its_id = true;

            // The server sent the message, so an earlier removal no longer applies.
            if matches!(conversation.status, ConversationStatus::Removed(_)) {
                conversation.status = ConversationStatus::Listed;
            }

            let stage = Stage::Opening { conv, line: line.clone() };
            self.jump = Some(Jump { message, stage, is_to_thread });
            return Some(conv);
        }

        let text = match page {
            _ if messages.deleted().contains(&message) => deleted_text(),
            // A complete page includes everything that any server has stored.
            Ok(page) if page.complete => {
                tr!("view-jump-missing", "That message has expired, or does not exist.")
            }
            Ok(_) => tr!(
                "view-jump-not-synced",
                "That message has expired, or has not reached this server yet."
            ),
            // A server without annotations is too old for this request, so its refusal says nothing
            // about access.
            Err(Some(failure)) if is_temporary(failure) || !session.has_annotations() => {
                tr!("view-jump-failed", "That message could not be opened: {failure}", failure)
            }
            Err(_) => tr!(
                "view-jump-forbidden",
                "That message is in a conversation that you can't read, or that was deleted."
            ),
        };
        conversations.show_in_active(EntryKind::Error, text, session);
        None
    }

    /// Gives a loaded message the focus, and returns [`JumpStep::Arrived`]. While the pages around
    /// the message are loading, it puts the jump back instead. The jump ends without a step if the
    /// message is gone or its author is blocked.
    fn focus_or_wait(
        &mut self,
        conv: ConversationId,
        message: Identity,
        preferences: &Preferences,
        conversations: &mut Conversations,
        session: &Session,
    ) -> Option<JumpStep> {
        let conversation = conversations.get(&conv)?;
        let timeline = &conversation.timeline;
        if timeline.above() == OlderEntries::Loading
            || matches!(timeline.below(), NewerEntries::Paging(_))
        {
            // If the jump led to a thread, `poll_jump` would have opened that already.
            self.jump = Some(Jump { message, stage: Stage::Focusing(conv), is_to_thread: false });
            return None;
        }

        let entry = timeline.message(message.into())?;
        if !preferences.is_wanted(entry) {
            conversations.show_note(
                conv,
                EntryKind::Error,
                tr!("view-jump-blocked", "That message is from a user you blocked."),
                session,
            );
            return None;
        }

        let entry_id = entry.id;
        // The counter of entry IDs also serves as a number that grows with each focus.
        let serial = conversations.next_entry_id().0;
        self.focus = Some(Focus { entry: entry_id, serial, is_first_unread: false });
        self.first_unread.hold_for_scrolling();
        Some(JumpStep::Arrived)
    }

    /// Returns to the newest entries, loading them if necessary.
    pub(crate) fn jump_to_latest(
        &mut self,
        conv: ConversationId,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        if conversations.active_id() == Some(conv) {
            self.focus = None;
            self.first_unread.on_latest();

            // Cancel a jump that has already reached this conversation.
            self.jump
                .take_if(|jump| matches!(jump.stage, Stage::Opening { .. } | Stage::Focusing(_)));
        }

        let Some(conversation) = conversations.get_mut(&conv) else { return };
        if conversation.timeline.has_unloaded_newer() {
            conversation.timeline.clear();
            conversation.timeline.set_below(NewerEntries::Loading);
            // Without a key, this requests the newest page.
            conversations.load_page(conv, None, session);
        }
    }
}

/// A copy of the jump's message with a new entry ID, for showing it in its thread. `None` until the
/// message is known and its conversation is active, and always if Activity is off.
fn target_entry(
    message: Identity,
    stage: &Stage,
    active: ConversationId,
    conversations: &mut Conversations,
    session: &Session,
) -> Option<RawEntry> {
    if !session.has_activity() {
        return None;
    }

    match stage {
        Stage::Opening { conv, line } if *conv == active => {
            entry_text::entry(conversations.next_entry_id(), line, Some(session.me()))
        }
        Stage::Starting | Stage::Focusing(_)
            if conversations.holder_of(message, session) == Some(active) =>
        {
            let entry = conversations.active()?.timeline.message(message.into())?.clone();
            Some(RawEntry { id: conversations.next_entry_id(), ..entry })
        }
        _ => None,
    }
}

fn deleted_text() -> String {
    tr!("view-jump-deleted", "That message was deleted.")
}
