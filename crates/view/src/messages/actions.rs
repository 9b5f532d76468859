//! Carries out the user's actions on a message: editing, deleting, pinning and reacting. Votes and
//! reminders are also sent from here, as a [`Change`].
//!
//! A change is shown when the server's update arrives, so the screen never shows a state that no
//! server has. Only a front end that works offline shows it earlier, as pending: see
//! [`crate::offline::changes`].

use chatty_protocol::event::{Identity, Rank, TEXT_BYTES_MAX};
use chatty_protocol::features::timeline::annotations::{DeleteMessage, EditMessage, React};
use chatty_protocol::features::timeline::pins::{Pin, Place};
use chatty_protocol::features::timeline::plans::SetReminder;
use chatty_protocol::features::timeline::polls::Vote;
use chatty_protocol::id::Mid;
use chatty_protocol::types::annotation::check_reaction;
use chatty_protocol::types::message::MessageRef;

use crate::change_queue::{ChangeQueue, QUEUED_MAX};
use crate::conversations::Conversations;
use crate::messages::{Messages, link};
use crate::model::{ConversationId, EntryId, EntryKind};
use crate::preferences::Preferences;
use crate::requests::RequestPurpose;
use crate::requests::messages::{Change, MessageRequest};
use crate::session::Session;
use crate::{emoji, tr};

/// How long a reminder may take to reach a server.
const REMINDER_LEAD_MS: u64 = 5000;

impl Messages {
    fn is_own(&self, message: MessageRef, session: &Session) -> bool {
        message.author == session.me() || self.own_identities.contains(&message.author)
    }

    pub(crate) fn can_edit(
        &self,
        conv: ConversationId,
        message: MessageRef,
        conversations: &Conversations,
        session: &Session,
    ) -> bool {
        let entry =
            || conversations.get(&conv).and_then(|conversation| conversation.message(message));
        self.is_own(message, session)
            && conversations.read_only_reason(conv).is_none()
            && entry().is_none_or(|entry| entry.editable_text().is_some())
    }

    pub(crate) fn can_delete(
        &self,
        conv: ConversationId,
        message: MessageRef,
        conversations: &Conversations,
        session: &Session,
    ) -> bool {
        let is_moderator = conversations
            .get(&conv)
            .is_some_and(|conversation| conversation.rank >= Some(Rank::Op));
        (self.is_own(message, session) || is_moderator)
            && conversations.removal_reason(conv).is_none()
    }

    /// The message that an entry of the active conversation shows, if the user can edit it.
    pub(crate) fn editable(
        &self,
        id: EntryId,
        conversations: &Conversations,
        session: &Session,
    ) -> Option<(ConversationId, MessageRef)> {
        let (conv, message, _) = conversations.target(id)?;
        self.can_edit(conv, message, conversations, session).then_some((conv, message))
    }

    /// The entry of the user's last loaded message in the active conversation, if they can edit it.
    /// While a thread is open, only its messages count.
    pub(crate) fn last_editable(
        &self,
        preferences: &Preferences,
        conversations: &Conversations,
        session: &Session,
    ) -> Option<EntryId> {
        let conv = conversations.active_id()?;
        let entry = conversations.last_message(
            |message, _| self.can_edit(conv, message, conversations, session),
            preferences,
            session,
        )?;
        Some(entry.id)
    }

    /// Edits the message of an entry. Returns whether the text was accepted, and shows an error if
    /// not.
    pub(crate) fn edit_entry(
        &self,
        id: EntryId,
        text: &str,
        conversations: &mut Conversations,
        session: &mut Session,
    ) -> bool {
        let Some((conv, message)) = self.editable(id, conversations, session) else {
            conversations.show_in_active(
                EntryKind::Error,
                tr!("view-cannot-edit", "You can't edit that message: {text}", text),
                session,
            );
            return false;
        };
        edit_message(conv, message, text, conversations, session)
    }
}

/// Replaces the text of a message. Returns whether the text was accepted, and shows an error if
/// not.
pub(crate) fn edit_message(
    conv: ConversationId,
    message: MessageRef,
    text: &str,
    conversations: &mut Conversations,
    session: &mut Session,
) -> bool {
    let text = text.trim_end().trim_start_matches(['\r', '\n']);
    let entry = conversations.get(&conv).and_then(|conversation| conversation.message(message));

    // The label of a message's file counts towards its length.
    let bytes = entry.map_or(text.len(), |entry| entry.labelled(text).len());
    let can_be_empty = entry.is_some_and(|entry| entry.is_kind_fixed);
    let problem = match bytes {
        0 if !can_be_empty => Some(tr!(
            "view-edit-empty",
            "A message can't be empty. To remove it, delete it instead."
        )),
        0..=TEXT_BYTES_MAX => conversations.read_only_reason(conv),
        _ => Some(tr!(
            "view-edit-too-long",
            "An edit can have at most {kilobytes} KB.",
            kilobytes = TEXT_BYTES_MAX / 1000
        )),
    };

    if let Some(problem) = problem {
        conversations.show_note(conv, EntryKind::Error, problem, session);
        return false;
    }

    // An unchanged text is still sent if it has to override a pending edit.
    let is_same = entry.is_some_and(|entry| entry.editable_text().as_deref() == Some(text));
    let is_edit = |change: &Change| matches!(change, Change::Edit(_));
    if !is_same || pending_changes(conv, message, session).any(is_edit) {
        return change(conv, message, Change::Edit(text.to_owned()), conversations, session);
    }
    true
}

pub(crate) fn delete_entry(id: EntryId, conversations: &mut Conversations, session: &mut Session) {
    if let Some((conv, message, _)) = conversations.target(id) {
        change(conv, message, Change::Delete, conversations, session);
    }
}

pub(crate) fn pin_entry(id: EntryId, conversations: &Conversations, session: &mut Session) {
    if let Some((conv @ ConversationId::Room(room), message, _)) = conversations.target(id) {
        let pin = Pin { room, author: message.author, line: message.mid, place: Place::Up };
        session.request_feature(conv, RequestPurpose::Done(pinned_text()), &pin);
    }
}

/// Adds or removes a reaction. If `add` is `None`, toggles it.
pub(crate) fn react(
    id: EntryId,
    typed: &str,
    add: Option<bool>,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    let Some((conv, message, entry)) = conversations.target(id) else { return };
    // The message may have this emoji in a form that is not fully qualified.
    let is_shown = entry.reactions.iter().any(|reaction| reaction.emoji == typed);
    let emoji = if is_shown { typed } else { emoji::lookup(typed).unwrap_or(typed) };
    let emoji = emoji.to_owned();
    if check_reaction(&emoji).is_err() {
        let text = tr!(
            "view-reaction-invalid",
            "A reaction must be one emoji, such as 👍. Type : and a name to find one."
        );
        return conversations.show_note(conv, EntryKind::Error, text, session);
    }

    // The user's latest pending change takes precedence over what the servers have confirmed.
    let pending = pending_changes(conv, message, session).filter_map(|change| match change {
        Change::React { emoji: other, add } if *other == emoji => Some(*add),
        _ => None,
    });
    let has_reacted = pending.last().unwrap_or_else(|| {
        entry.reactions.iter().any(|other| other.emoji == emoji && other.includes(session.me()))
    });
    let add = add.unwrap_or(!has_reacted);
    change(conv, message, Change::React { emoji, add }, conversations, session);
}

pub(crate) fn show_link(id: EntryId, conversations: &mut Conversations, session: &Session) {
    let Some((conv, message, _)) = conversations.target(id) else { return };
    let link = link::format(session.identity(conv, message));
    let text = tr!(
        "view-permalink",
        "To open that message, add this to the web app's address, or pass it to /goto:\n#{link}",
        link
    );
    conversations.show_note(conv, EntryKind::Info, text, session);
}

/// The unanswered changes to a message, oldest first.
pub(crate) fn pending_changes(
    conv: ConversationId,
    message: MessageRef,
    session: &Session,
) -> impl Iterator<Item = &Change> {
    let sent = session.pending().filter_map(move |(of, purpose)| match purpose {
        RequestPurpose::Messages(MessageRequest::Change(changed, change))
            if *of == conv && *changed == message =>
        {
            Some(change)
        }
        _ => None,
    });

    let identity = session.identity(conv, message);
    let queued = session.changes.iter().flat_map(move |queue| queue.of(identity));
    sent.chain(queued)
}

/// Like [`change_in`], but shows an error if the queue is full. Returns whether the change was
/// accepted.
pub(crate) fn change(
    conv: ConversationId,
    message: MessageRef,
    change: Change,
    conversations: &mut Conversations,
    session: &mut Session,
) -> bool {
    if session.changes.as_ref().is_some_and(ChangeQueue::is_full) {
        let text = tr!(
            "view-changes-waiting",
            "{count} changes are waiting. Try again once you are connected.",
            count = QUEUED_MAX
        );
        conversations.show_note(conv, EntryKind::Error, text, session);
        return false;
    }

    change_in(conv, session.identity(conv, message), change, session);
    true
}

/// Queues a change if the front end works offline, and otherwise sends it at once.
pub(crate) fn change_in(
    conv: ConversationId,
    identity: Identity,
    change: Change,
    session: &mut Session,
) {
    let me = session.me();
    match &mut session.changes {
        Some(queue) => queue.push(me, conv, identity, change),
        None => send_change(conv, identity, change, None, session),
    }
}

/// Sends the request that makes a change.
pub(crate) fn send_change(
    conv: ConversationId,
    identity: Identity,
    change: Change,
    id: Option<Mid>,
    session: &mut Session,
) {
    let purpose = MessageRequest::Change(identity.into(), change.clone());
    let purpose = RequestPurpose::Messages(purpose);
    match change {
        Change::Edit(text) => {
            session.request_with_id(conv, purpose, &EditMessage::new(identity, text), id);
        }
        Change::Vote { choices } => {
            session.request_with_id(conv, purpose, &Vote::new(identity, choices), id)
        }
        Change::Remind { at_ms } => {
            // A server would refuse a time that has passed while this was queued.
            let at_ms = at_ms.map(|at_ms| at_ms.max(session.clock_ms() + REMINDER_LEAD_MS));
            session.request_with_id(conv, purpose, &SetReminder::new(identity, at_ms), id);
        }
        Change::Delete => session.request_with_id(conv, purpose, &DeleteMessage::new(identity), id),
        Change::React { emoji, add } => {
            session.request_with_id(conv, purpose, &React::new(identity, emoji, add), id);
        }
    }
}

/// The confirmation of a pin.
pub(crate) fn pinned_text() -> String {
    tr!("view-pinned", "Message pinned. /pins lists all pins.")
}
